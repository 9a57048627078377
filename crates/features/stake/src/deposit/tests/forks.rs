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
fn first_deposit_is_refused_only_if_too_few_operators_survive_until_activation() {
    for (peers, gloas_ms, unknown_ms, expected) in [
        ("111", None, None, "pay"),
        ("HHH", ACTIVE, None, "pay"),
        ("HH1", ACTIVE, None, "pay"),
        ("HH?", ACTIVE, None, "pay"),
        ("222", ACTIVE, None, "pay"),
        ("H11", ACTIVE, None, "refuse"),
        ("?11", BEFORE_ACTIVATION, None, "refuse"),
        ("H11", AFTER_ACTIVATION, None, "warn"),
        ("H22", ACTIVE, None, "warn"),
        ("H1?", ACTIVE, None, "warn"),
        ("???", ACTIVE, None, "warn"),
        // All three are needed, but the refusal would rest on one claim.
        ("H1", ACTIVE, None, "warn"),
        ("HHH", ACTIVE, BEFORE_ACTIVATION, "refuse"),
        ("HHH", ACTIVE, AFTER_ACTIVATION, "warn"),
        ("NNN", ACTIVE, BEFORE_ACTIVATION, "pay"),
        ("NNH", ACTIVE, BEFORE_ACTIVATION, "warn"),
        ("222", ACTIVE, BEFORE_ACTIVATION, "warn"),
        ("NN", ACTIVE, BEFORE_ACTIVATION, "refuse"),
        ("NNN", ACTIVE, ACTIVE, "refuse"),
        // SSV operators only.
        ("", None, None, "pay"),
        ("", ACTIVE, None, "warn"),
        ("", None, BEFORE_ACTIVATION, "warn"),
        ("", None, ACTIVE, "refuse"),
        // This node's beacon node lacks the fork.
        ("RHH", ACTIVE, None, "warn"),
        ("RRH", ACTIVE, None, "refuse"),
        ("RRR", None, None, "warn"),
        // No later date hides an earlier one.
        ("RRH", ACTIVE, AFTER_ACTIVATION, "refuse"),
        ("RRLLL", ACTIVE, None, "refuse"),
        ("ERL", ACTIVE, None, "refuse"),
        ("RLL", ACTIVE, None, "warn"),
    ] {
        let times = ForkTimes {
            now_ms: 100,
            activation_ms: Some(200),
            gloas_ms,
            unknown_ms: Vec::from_iter(unknown_ms),
        };
        let risks = fork_risks(&times, operators(peers).as_ref());
        let case = format!("{peers} {times:?}");
        assert_eq!(outcome(&risks, true, &[]), expected, "{case}");
        assert_eq!(outcome(&risks, true, &[DepositCheck::Checklist]), expected, "{case}");

        let softened = expected.replace("refuse", "warn");
        assert_eq!(outcome(&risks, true, &[DepositCheck::Fork]), softened, "override: {case}");
        assert_eq!(outcome(&risks, false, &[]), softened, "second deposit: {case}");
    }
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
        ForkTimes { now_ms: 100, activation_ms, gloas_ms: ACTIVE, unknown_ms: vec![u64::MAX] };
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
            now_ms: 100,
            activation_ms: start(activation),
            gloas_ms: ACTIVE,
            unknown_ms,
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

/// This node and its peers, of which three are needed. `H`: this Hearth. `R`: the same, and it
/// reports a fork before the activation. `E`, `L`: an earlier or a later date. `N`: a newer Hearth.
/// `1`, `2`: Charon. `?`: unknown.
fn operators(peers: &str) -> Option<Operators> {
    if peers.is_empty() {
        return None;
    }

    let mut seats = vec![OperatorStatus { number: 1, me: true, ..OperatorStatus::default() }];
    let mut other_blocks = Vec::new();
    for (number, kind) in (2..).zip(peers.chars()) {
        let latest_fork = match kind {
            'H' | 'R' | 'E' | 'L' => Some(ForkName::LATEST.number()),
            'N' => Some(ForkName::LATEST.number() + 1),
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
        if kind == '2' {
            other_blocks.push(number);
        }
    }
    Some(Operators { seats, threshold: 3, incompatible_block_operators: other_blocks })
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
