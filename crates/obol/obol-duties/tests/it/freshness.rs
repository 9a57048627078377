//! Proposals of operators whose beacon nodes are behind.

use hearth_duties::BeaconResponse;
use hearth_obol_duties::{Alarm, ConsensusMessage, Input, Output};
use hearth_qbft::{Message, MessageKind};
use hearth_types::{DutyKind, Root};

use crate::service::{SLOT, about_block, before_proposal_of, block, duty_of_kind, value_of};
use crate::support::{
    Operator, alarms, cluster, consensus, data, duty, misbehaved, sent_kinds, signed, slot, spec,
    value, vote, vote_from, withheld,
};

const EARLY_MS: u64 = 1_000;
const LATE_MS: u64 = 3_500;

/// Heads of our beacon node: slot, root, and time after the start of that slot.
type Seen = &'static [(u64, u8, u64)];

fn see(operator: &mut Operator, heads: Seen) {
    for (number, root, after_ms) in heads {
        let now = spec().slot_start(slot(*number)).saturating_add(*after_ms);
        let outputs =
            operator.workflow.step(now, Input::Head(slot(*number), Root::new([*root; 32])));
        assert!(outputs.is_empty());
    }
}

fn own_data(operator: &mut Operator, number: u64, head: u8) -> Vec<Output> {
    operator.receive(BeaconResponse::AttestationData {
        slot: slot(number),
        data: Ok(data(number, head)),
    })
}

fn ends_round(operator: &Operator, outputs: &[Output]) -> bool {
    alarms(outputs)
        .into_iter()
        .any(|(alarm, at)| matches!(alarm, Alarm::RoundEnd(..)) && at == operator.now)
}

/// Whether the proposal has our PREPARE. Without it, the round must end at once, and no operator is
/// blamed.
fn is_supported(operator: &Operator, outputs: &[Output]) -> bool {
    assert!(misbehaved(outputs).is_empty());
    let is_supported = sent_kinds(outputs) == [MessageKind::Prepare];
    assert_eq!(ends_round(operator, outputs), !is_supported);
    assert_eq!(
        withheld(outputs).iter().any(|(_, reason)| reason.contains("is behind")),
        !is_supported
    );
    is_supported
}

/// The proposal has the head 1, and our own value has the last head that we saw.
#[test]
fn vote_for_a_clearly_older_head_is_not_supported() {
    let cases: [(&str, Seen, bool); 7] = [
        ("the same head", &[(8, 5, EARLY_MS), (9, 1, EARLY_MS)], true),
        ("empty slots", &[(6, 1, EARLY_MS)], true),
        ("a head that we never had", &[(8, 5, EARLY_MS), (9, 6, EARLY_MS)], true),
        ("it lacks one late block", &[(8, 1, EARLY_MS), (9, 6, LATE_MS)], true),
        ("it lacks one early block", &[(8, 1, EARLY_MS), (9, 6, EARLY_MS)], false),
        ("it lacks two late blocks", &[(7, 1, EARLY_MS), (8, 5, LATE_MS), (9, 6, LATE_MS)], false),
        (
            "our beacon node went back to it",
            &[(7, 1, EARLY_MS), (8, 5, EARLY_MS), (7, 1, LATE_MS)],
            true,
        ),
    ];
    for (name, heads, expected) in cases {
        let mut operator = Operator::on_duty(SLOT, 1);
        see(&mut operator, heads);
        let _waits = own_data(&mut operator, SLOT, heads.last().unwrap().1);
        let outputs =
            operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
        assert_eq!(is_supported(&operator, &outputs), expected, "{name}");
    }
}

/// The block has the parent 1.
#[test]
fn block_on_a_clearly_older_parent_is_not_supported() {
    let cases: [(&str, Seen, bool); 6] = [
        ("on our head", &[(7, 5, EARLY_MS), (8, 1, EARLY_MS)], true),
        ("after empty slots", &[(4, 1, EARLY_MS)], true),
        ("on a parent that we never had", &[(7, 5, EARLY_MS), (8, 6, EARLY_MS)], true),
        ("it replaces a late block", &[(7, 1, EARLY_MS), (8, 6, LATE_MS)], true),
        ("it replaces an early block", &[(7, 1, EARLY_MS), (8, 6, EARLY_MS)], false),
        ("it replaces two blocks", &[(6, 1, EARLY_MS), (7, 5, LATE_MS), (8, 6, LATE_MS)], false),
    ];
    for (name, heads, expected) in cases {
        let (mut operator, _) = before_proposal_of(cluster(1));
        see(&mut operator, heads);
        let _started = operator.start_slot(SLOT);
        let _begun = operator.fire(Alarm::Due(duty_of_kind(DutyKind::Proposer)));
        let outputs =
            operator.step(about_block(MessageKind::PrePrepare, 2, &value_of(&block(SLOT, 1))));
        assert_eq!(is_supported(&operator, &outputs), expected, "{name}");
    }
}

/// Operator 1 leads slot 12. Its beacon node had the head 1 in slot 11.
#[test]
fn operator_does_not_lead_while_it_has_the_head_that_the_others_left() {
    let cases: [(&str, Seen, u8, u8, bool); 4] = [
        ("it was right", &[(9, 1, EARLY_MS)], 1, 1, true),
        ("it is still behind", &[(9, 1, EARLY_MS)], 6, 1, false),
        ("it has caught up", &[(9, 1, EARLY_MS)], 6, 7, true),
        ("it has had no block for long", &[(4, 1, EARLY_MS)], 1, 1, false),
    ];
    for (name, heads, decided, next, leads) in cases {
        let mut operator = Operator::on_duty(11, 1);
        see(&mut operator, heads);
        let _waits = own_data(&mut operator, 11, 1);
        let _signs = operator.decide(11, &value(11, decided, 1));
        operator.load_duties(12, 1);
        let _begun = operator.begin(12);
        let outputs = own_data(&mut operator, 12, next);
        assert_eq!(sent_kinds(&outputs).contains(&MessageKind::PrePrepare), leads, "{name}");
        assert_eq!(ends_round(&operator, &outputs), !leads, "{name}");
    }
}

/// Operator 2 leads slot 9.
#[test]
fn first_round_ends_when_its_leader_leaves_it_without_a_proposal() {
    for (from, has_proposed, ends) in [(2, false, true), (3, false, false), (2, true, false)] {
        let mut operator = Operator::on_duty_with_own_data(SLOT, 1);
        if has_proposed {
            let _supports =
                operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
        }
        let message = Message {
            signed: signed(vote(MessageKind::RoundChange, from, 2, None)),
            justification: Vec::new(),
        };
        let outputs = operator.step(consensus(
            from,
            ConsensusMessage { duty: duty(SLOT), message, values: Vec::new() },
        ));
        assert_eq!(ends_round(&operator, &outputs), ends, "{from} {has_proposed}");
    }
}
