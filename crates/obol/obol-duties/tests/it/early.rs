//! Messages for a duty that has not begun here.

use hearth_duties::BeaconResponse;
use hearth_obol_duties::{Alarm, ConsensusMessage, Input, PartialSet, Value};
use hearth_qbft::{Message, MessageKind};
use hearth_types::{Duty, DutyKind};

use crate::support::{
    Operator, cluster, consensus, data, jobs, misbehaved, partial, partials, raw_value, requests,
    sent_kinds, set, share, signed, slot, submissions, value, vote, vote_from,
};

const SLOT: u64 = 9;

/// An operator that knows of the duty, at the start of its slot.
fn waiting(validators: usize) -> Operator {
    let mut operator = Operator::new(cluster(validators));
    operator.load_duties(SLOT, validators);
    operator
}

#[test]
fn earlier_decision_is_signed_when_the_duty_begins() {
    let mut operator = waiting(1);
    assert!(operator.decide(SLOT, &value(SLOT, 1, 1)).is_empty());
    let outputs = operator.begin(SLOT);
    assert_eq!(requests(&outputs).len(), 1);
}

#[test]
fn early_proposal_gets_a_prepare_when_the_duty_begins() {
    let mut operator = waiting(1);
    let _ = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
    assert!(sent_kinds(&operator.begin(SLOT)).is_empty(), "our beacon node has not responded");
    let sees = BeaconResponse::AttestationData { slot: slot(SLOT), data: Ok(data(SLOT, 1)) };
    assert!(sent_kinds(&operator.receive(sees)).contains(&MessageKind::Prepare));
}

#[test]
fn early_partials_are_combined_when_the_duty_begins() {
    let mut operator = waiting(3);
    for from in 2..=4 {
        for position in 0..3 {
            // Twice, as in real networks.
            let _ = operator.step(partials(from, &[position], data(SLOT, 1)));
            let _ = operator.step(partials(from, &[position], data(SLOT, 1)));
        }
    }
    let outputs = operator.begin(SLOT);
    assert!(misbehaved(&outputs).is_empty());
    assert!(!jobs(&outputs).is_empty());
    let outputs = operator.combine_all(outputs);
    assert_eq!(submissions(&outputs).len(), 3);
}

// Shows: other-operators-share
#[test]
fn early_partial_of_another_share_is_refused() {
    let mut operator = waiting(1);
    let _ = operator.step(set(2, SLOT, vec![partial(3, 0, data(SLOT, 1))]));
    assert_eq!(misbehaved(&operator.begin(SLOT)).len(), 1);
}

#[test]
fn messages_are_stored_from_two_slots_behind_to_one_ahead() {
    for (name, clock, kept) in [
        ("two ahead", 7, false),
        ("one ahead", 8, true),
        ("now", 9, true),
        ("two behind", 11, true),
        ("three", 12, false),
    ] {
        let mut operator = Operator::new(cluster(1));
        operator.load_duties(SLOT, 1);
        let _ = operator.start_slot(clock);
        let _ = operator.decide(SLOT, &value(SLOT, 1, 1));
        assert_eq!(!requests(&operator.begin(SLOT)).is_empty(), kept, "{name}");
    }
}

#[test]
fn old_early_messages_are_removed() {
    let mut operator = waiting(1);
    let _ = operator.decide(SLOT, &value(SLOT, 1, 1));
    let _ = operator.start_slot(SLOT + 3);
    let _ = operator.start_slot(SLOT);
    assert!(requests(&operator.begin(SLOT)).is_empty());
}

// Shows: far-slot
#[test]
fn messages_of_other_duties_and_far_slots_are_not_stored() {
    let agreed = value(SLOT, 1, 1);
    for kind in DutyKind::ALL {
        for number in [0, SLOT, SLOT + 10, u64::MAX] {
            let duty = Duty { slot: slot(number), kind };
            let mut operator = waiting(1);
            for from in 2..=4 {
                let message = Message {
                    signed: signed(vote(MessageKind::Commit, from, 1, Some(&agreed))),
                    justification: vec![],
                };
                let values = vec![agreed.clone()];
                assert!(
                    operator
                        .step(consensus(from, ConsensusMessage { duty, message, values }))
                        .is_empty()
                );
                let set =
                    PartialSet { duty, partials: vec![partial(from, 0, data(SLOT, 1)).into()] };
                // They do not fit a selection that has begun or an exit, so their sender is
                // reported.
                let heard = operator.step(Input::Partials { from: share(from).operator(), set });
                let named =
                    kind == DutyKind::Exit || kind == DutyKind::PrepareAggregator && number == SLOT;
                assert_eq!(
                    (heard.len(), misbehaved(&heard).len()),
                    if named { (1, 1) } else { (0, 0) },
                    "{duty}"
                );
            }
            let begun = operator.fire(Alarm::Due(duty));
            let expected = kind == DutyKind::Attester && number == SLOT;
            assert_eq!(!begun.is_empty(), expected, "{duty}");
        }
    }
}

#[test]
fn flood_of_one_peer_does_not_affect_others() {
    let mut flooded = waiting(1);
    for round in 2..500 {
        let _ = flooded.step(vote_from(
            SLOT,
            MessageKind::Prepare,
            4,
            round,
            &raw_value(&round.to_le_bytes()),
        ));
        let _ = flooded.step(set(
            4,
            SLOT,
            vec![partial(4, 0, data(SLOT, u8::try_from(round % 200).unwrap()))],
        ));
    }
    let agreed = value(SLOT, 1, 1);
    for from in [2, 3] {
        let _ = flooded.step(vote_from(SLOT, MessageKind::Commit, from, 1, &agreed));
        let _ = flooded.step(partials(from, &[0], data(SLOT, 1)));
    }
    let _ = flooded.begin(SLOT);
    // The third COMMIT is usually our own. Here it comes from the flooding peer and refers to a
    // known value.
    let outputs = flooded.step(vote_from(SLOT, MessageKind::Commit, 4, 1, &agreed));
    assert_eq!(requests(&outputs).len(), 1);
}

#[test]
fn excess_messages_of_one_peer_are_dropped() {
    let commits = |values: &[Value], repeated: usize| {
        let mut operator = waiting(1);
        for value in values {
            for _ in 0..repeated {
                let _ = operator.step(vote_from(SLOT, MessageKind::Prepare, 2, 1, value));
            }
        }
        let agreed = value(SLOT, 1, 1);
        for from in 2..=4 {
            let _ = operator.step(vote_from(SLOT, MessageKind::Commit, from, 1, &agreed));
        }
        !requests(&operator.begin(SLOT)).is_empty()
    };
    let junk: Vec<Value> = (0..9).map(|byte| raw_value(&[byte])).collect();
    for (name, values, repeated, heard) in [
        ("23 messages before", &junk[..1], 23, true),
        ("24 messages before", &junk[..1], 24, false),
        ("seven values before", &junk[..7], 1, true),
        // The value itself is new when this peer names it first.
        ("eight values before", &junk[..8], 1, false),
    ] {
        assert_eq!(commits(values, repeated), heard, "{name}");
    }
}
