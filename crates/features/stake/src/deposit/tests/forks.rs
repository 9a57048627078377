//! The fork check, the overrides, and validators whose key has left the state.

use hearth_api::deposit::DepositCheck;
use hearth_api::disclosure::NodeCondition;
use hearth_api::payment::DepositVerdict;
use hearth_api::view::OperatorStatus;
use hearth_types::{ForkName, GWEI_PER_ETH};

use super::*;
use crate::concern::{Concern, ForkRisk, ForkTimes, Operators, fork_risks, unknown_fork_starts};

const ACTIVE: Option<u64> = Some(100);
const BEFORE_ACTIVATION: Option<u64> = Some(200);
const AFTER_ACTIVATION: Option<u64> = Some(201);

// Shows: deposit-checks-forks
#[test]
fn first_deposit_is_refused_unless_enough_operators_are_known_to_survive_until_activation() {
    for (peers, gloas_ms, unknown_ms, expected) in [
        ("111", None, None, "pay"),
        ("HHH", ACTIVE, None, "pay"),
        ("HH1", ACTIVE, None, "pay"),
        ("HH?", ACTIVE, None, "pay"),
        ("222", ACTIVE, None, "pay"),
        ("H11", ACTIVE, None, "refuse"),
        ("?11", BEFORE_ACTIVATION, None, "refuse"),
        ("H11", AFTER_ACTIVATION, None, "warn"),
        ("H22", ACTIVE, None, "pay"),
        ("H2C", ACTIVE, None, "pay"),
        ("H1?", ACTIVE, None, "refuse"),
        ("H??", ACTIVE, None, "refuse"),
        ("???", AFTER_ACTIVATION, None, "warn"),
        // All three are needed, but the refusal would rest on one operator.
        ("H1", ACTIVE, None, "warn"),
        ("H?", ACTIVE, None, "warn"),
        ("HHH", ACTIVE, BEFORE_ACTIVATION, "refuse"),
        ("HHH", ACTIVE, AFTER_ACTIVATION, "warn"),
        ("NNN", ACTIVE, BEFORE_ACTIVATION, "pay"),
        ("NNH", ACTIVE, BEFORE_ACTIVATION, "warn"),
        ("222", ACTIVE, BEFORE_ACTIVATION, "refuse"),
        ("NN", ACTIVE, BEFORE_ACTIVATION, "refuse"),
        ("NNN", ACTIVE, ACTIVE, "refuse"),
        // SSV operators only.
        ("", None, None, "pay"),
        ("", ACTIVE, None, "warn"),
        ("", None, BEFORE_ACTIVATION, "warn"),
        ("", None, ACTIVE, "refuse"),
    ] {
        let times = ForkTimes { gloas_ms, unknown_ms: Vec::from_iter(unknown_ms), ..no_forks() };
        assert_outcome(peers, &times, expected);
    }
}

#[test]
fn operators_must_support_heze() {
    for (peers, heze_ms, expected) in [
        ("HHG", ACTIVE, "pay"),
        ("HGG", None, "pay"),
        ("HGG", AFTER_ACTIVATION, "warn"),
        ("HGG", BEFORE_ACTIVATION, "refuse"),
        ("222", BEFORE_ACTIVATION, "refuse"),
        ("H22", BEFORE_ACTIVATION, "refuse"),
        ("H22", AFTER_ACTIVATION, "warn"),
        ("HH2", BEFORE_ACTIVATION, "pay"),
        ("HCC", BEFORE_ACTIVATION, "refuse"),
    ] {
        assert_outcome(peers, &ForkTimes { gloas_ms: ACTIVE, heze_ms, ..no_forks() }, expected);
    }
}

#[test]
fn fork_that_only_other_operators_report_blocks_once_one_of_them_must_be_honest() {
    for (peers, heze_ms, unknown_ms, expected) in [
        ("RHH", ACTIVE, None, "warn"),
        ("RRH", ACTIVE, None, "refuse"),
        // They report Heze, which this node's beacon node has or lacks.
        ("RRR", BEFORE_ACTIVATION, None, "pay"),
        ("RRR", None, None, "refuse"),
        // No later date hides an earlier one.
        ("RRH", ACTIVE, AFTER_ACTIVATION, "refuse"),
        ("RRLLL", ACTIVE, None, "refuse"),
        ("ERL", ACTIVE, None, "refuse"),
        ("RLL", ACTIVE, None, "warn"),
    ] {
        let unknown_ms = Vec::from_iter(unknown_ms);
        let times = ForkTimes { gloas_ms: ACTIVE, heze_ms, unknown_ms, ..no_forks() };
        assert_outcome(peers, &times, expected);
    }
}

#[test]
fn nobody_is_asked_to_update_for_izar() {
    let times = ForkTimes { izar_ms: BEFORE_ACTIVATION, gloas_ms: ACTIVE, ..no_forks() };
    assert_outcome("GGG", &times, "pay");
    // The others report Izar's date, and a later fork changes nothing for an exited validator.
    assert_outcome("RRR", &times, "pay");
    assert_outcome("HHH", &ForkTimes { unknown_ms: vec![200], ..times }, "pay");
}

// Shows: deposit-before-izar
#[test]
fn deposit_is_refused_if_it_comes_too_late_for_izar() {
    use Answer::{FirstIsFinal, Nothing};
    const NEVER: u64 = u64::MAX;

    // Each beacon node has an epoch for Izar, counted from now, and a number of queued deposits.
    for (answer, nodes, expected) in [
        (Nothing, vec![(NEVER, 800)], "A refund is likely"),
        (FirstIsFinal, vec![(NEVER, 0)], "A refund is likely"),
        (Nothing, vec![(14, 0)], "processed in time"),
        (Nothing, vec![(13, 0)], "refused: before the validator is fully funded and active"),
        (Nothing, vec![(112, 800)], "processed in time"),
        (Nothing, vec![(111, 800)], "refused: before the validator is fully funded and active"),
        (FirstIsFinal, vec![(4, 0)], "processed in time"),
        (FirstIsFinal, vec![(3, 0)], "refused: still be queued"),
        (FirstIsFinal, vec![(102, 800)], "processed in time"),
        (FirstIsFinal, vec![(101, 800)], "refused: still be queued"),
        // The earliest date and the longest queue count.
        (FirstIsFinal, vec![(NEVER, 0), (3, 0)], "refused: still be queued"),
        (FirstIsFinal, vec![(500, 800), (50, 0)], "refused: still be queued"),
    ] {
        let states = Vec::from_iter(nodes.iter().map(|&(epochs, queued)| {
            let mut state = state(answer).unwrap();
            state.limits.izar = NOW.saturating_add(epochs);
            state.deposits.amounts = vec![Gwei::new(32 * GWEI_PER_ETH); queued];
            state
        }));
        let due = due(&[answer], &Book::default()).unwrap();
        let concern = izar_concern(&due, &states);

        let case = format!("{answer:?} {nodes:?}: {concern}");
        let words = expected.trim_start_matches("refused: ");
        assert!(concern.to_string().contains(words), "{case}");
        let finding = |overrides| concern.clone().into_finding(due.is_first_deposit(), overrides);
        assert_eq!(finding(&[]).is_err(), expected.starts_with("refused"), "{case}");
        assert_eq!(finding(&[DepositCheck::Fork]), Ok(Some(concern.to_string())), "{case}");
    }
}

#[test]
fn no_override_allows_a_deposit_after_izar() {
    let mut state = state(Answer::FirstIsFinal).unwrap();
    state.limits.izar = NOW;
    let due = due(&[Answer::FirstIsFinal], &Book::default()).unwrap();
    assert_eq!(
        izar_concern(&due, &[state]).into_finding(false, &[DepositCheck::Fork]),
        Err(Objection::Refuse(Refusal::EndedByIzar))
    );
}

#[test]
fn top_up_must_leave_the_queue_before_izar_with_its_whole_amount() {
    let mut state = hoodi();
    state.limits.izar = NOW.saturating_add(6);
    let top_up = |eth: u64| {
        let mut due = due(&[Answer::FirstIsFinal], &Book::default()).unwrap();
        due.batch = None;
        due.subject.action = crate::transaction::Action::Add(Gwei::new(eth * GWEI_PER_ETH));
        due
    };
    let is_refused = |eth, state: &ChainState| {
        izar_concern(&top_up(eth), std::slice::from_ref(state)).blocks(false)
    };

    assert!(!is_refused(1, &state));
    assert!(is_refused(2_000, &state), "the queue takes 256 ETH per epoch");
    state.finalized = state.spec.first_slot(NOW.saturating_sub(5));
    assert!(is_refused(1, &state), "the queue is stuck without finality");
}

#[test]
fn activation_waits_for_the_deposit_queue_even_if_its_speed_is_unknown() {
    let due = due(&[Answer::Nothing], &Book::default()).unwrap();
    let epochs = |state: &ChainState| {
        (estimate_activation_ms(&due, state).unwrap() - state.start_ms(NOW).unwrap())
            / state.epoch_ms()
    };

    let mut state = hoodi();
    assert_eq!(epochs(&state), 13);
    state.deposits.amounts = vec![Gwei::new(32 * GWEI_PER_ETH); 800];
    assert_eq!(epochs(&state), 111);
    state.active_count_and_pace = None;
    assert_eq!(epochs(&state), 211);
}

#[test]
fn any_scheduled_fork_may_precede_the_activation_while_finality_stalls() {
    let mut state = hoodi();
    state.finalized = state.spec.first_slot(NOW.saturating_sub(5));
    let activation_ms =
        estimate_activation_ms(&due(&[Answer::Nothing], &Book::default()).unwrap(), &state);

    let times =
        ForkTimes { activation_ms, gloas_ms: ACTIVE, unknown_ms: vec![u64::MAX], ..no_forks() };
    for (peers, expected) in [("HHH", "refuse"), ("NNN", "pay")] {
        assert_eq!(
            outcome(&fork_risks(&times, operators(peers).as_ref()), true, &[]),
            expected,
            "{peers}"
        );
    }
}

#[test]
fn operators_must_also_support_the_second_unknown_fork() {
    let start = |epochs| hoodi().start_ms(NOW.saturating_add(epochs));
    let states = [[10, u64::MAX], [11, 20]].map(|epochs| {
        let mut state = hoodi();
        state.limits.unknown_forks = epochs.map(|epochs| NOW.saturating_add(epochs)).into();
        state
    });

    for (activation, expected) in [(19, "warn"), (20, "refuse")] {
        let unknown_ms = unknown_fork_starts(states.iter(), start(10));
        let times = ForkTimes {
            activation_ms: start(activation),
            gloas_ms: ACTIVE,
            unknown_ms,
            ..no_forks()
        };
        assert_eq!(outcome(&fork_risks(&times, operators("NNN").as_ref()), true, &[]), expected);
    }
}

#[test]
fn override_is_offered_only_when_nothing_else_is_in_the_way() {
    let offered = |answer, other: Finding| {
        let due = due(&[answer], &Book::default()).map(|due| (due, Controller::Account));
        let verdict = PaymentVerdict::decide(
            due,
            &[Concern::ChecklistUnknown.into_finding(true, &[]), other],
        );
        matches!(verdict.into_reply(), DepositVerdict::Refuse { overridable: Some(_), .. })
    };

    assert!(offered(Answer::Nothing, Ok(None)));
    assert!(!offered(Answer::Nothing, copied()));
    assert!(!offered(Answer::Nothing, Err(Objection::Unknown(Refusal::CheckTimedOut))));
    assert!(!offered(Answer::OtherAddress, Ok(None)));
}

#[test]
fn files_for_lido_come_with_the_warnings() {
    let due = due(&[Answer::Nothing], &Book::default());
    let mut reply = DepositReply::default();
    verdict(due, Controller::Lido, Ok(Some("fork".into()))).into_reply().withhold(&mut reply);
    assert_eq!(reply.warnings, ["fork".to_owned(), hearth_text::text!("stake.warning.izar")]);
}

// Shows: funded-stays-funded
#[test]
fn validator_that_all_beacon_nodes_have_shown_never_needs_a_first_deposit_again() {
    let [with, without] =
        [Answer::FirstIsFinal, Answer::Nothing].map(|answer| state(answer).unwrap());
    let mut book = Book::default();
    book.record_funded(&[&with, &without]);
    assert!(due(&[Answer::Nothing], &book).is_ok(), "one faulty beacon node leaves no mark");

    book.record_funded(&[&with, &with]);
    book.record_funded(&[&without]);
    assert_eq!(due(&[Answer::Nothing], &book), Err(Objection::Refuse(Refusal::ValidatorVanished)));
    assert_eq!(unpaid_validators(&PLAN, &book, &without), Err(Refusal::ValidatorVanished));
    assert!(due(&[Answer::FirstIsFinal], &book).is_ok(), "the rest is due once it is found again");
}

fn no_forks() -> ForkTimes {
    ForkTimes {
        now_ms: 100,
        activation_ms: BEFORE_ACTIVATION,
        gloas_ms: None,
        heze_ms: None,
        izar_ms: None,
        unknown_ms: Vec::new(),
    }
}

/// Checks the outcome for a first deposit, and that an override or a second deposit only warns.
fn assert_outcome(peers: &str, times: &ForkTimes, expected: &str) {
    let risks = fork_risks(times, operators(peers).as_ref());
    let case = format!("{peers} {times:?}");
    assert_eq!(outcome(&risks, true, &[]), expected, "{case}");
    assert_eq!(outcome(&risks, true, &[DepositCheck::Checklist]), expected, "{case}");

    let softened = expected.replace("refuse", "warn");
    assert_eq!(outcome(&risks, true, &[DepositCheck::Fork]), softened, "override: {case}");
    assert_eq!(outcome(&risks, false, &[]), softened, "second deposit: {case}");
}

fn izar_concern(due: &DueDeposit, states: &[ChainState]) -> Concern {
    let now_ms = states[0].start_ms(NOW).unwrap();
    Concern::Izar(izar_risk(Some(due), &Vec::from_iter(states), now_ms))
}

/// This node and its peers, of which three are needed. `H`: this Hearth. `R`: the same, and it
/// reports a fork before the activation. `E`, `L`: an earlier or a later date. `N`: a newer Hearth.
/// `G`: one that only supports Gloas. `1`, `2`: Charon 1.11 and 2.0. `C`: a later Charon. `?`:
/// unknown.
fn operators(peers: &str) -> Option<Operators> {
    if peers.is_empty() {
        return None;
    }

    let mut seats = vec![OperatorStatus { number: 1, me: true, ..OperatorStatus::default() }];
    let mut with_charon_2 = Vec::new();
    for (number, kind) in (2..).zip(peers.chars()) {
        let latest_fork = match kind {
            'H' | 'R' | 'E' | 'L' => Some(ForkName::LATEST.number()),
            'N' => Some(ForkName::LATEST.number() + 1),
            'G' | '2' => Some(ForkName::Gloas.number()),
            '1' => Some(ForkName::Fulu.number()),
            _ => None,
        };
        let newest_fork_ms = match kind {
            'E' => Some(150),
            'R' => BEFORE_ACTIVATION,
            'L' => AFTER_ACTIVATION,
            _ => ACTIVE,
        };
        let condition = Some(NodeCondition { newest_fork_ms, ..NodeCondition::default() });
        seats.push(OperatorStatus { number, latest_fork, condition, ..OperatorStatus::default() });
        if matches!(kind, '2' | 'C') {
            with_charon_2.push(number);
        }
    }
    Some(Operators { seats, threshold: 3, with_charon_2 })
}

fn outcome(risks: &[ForkRisk], is_first: bool, overrides: &[DepositCheck]) -> &'static str {
    if risks
        .iter()
        .any(|risk| Concern::Fork(risk.clone()).into_finding(is_first, overrides).is_err())
    {
        return "refuse";
    }
    if risks.is_empty() { "pay" } else { "warn" }
}
