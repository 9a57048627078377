//! Limits of what a leader can make us sign, and of the cost that a peer can cause.

use hearth_duties::DutyEvent;
use hearth_obol_duties::{ConsensusMessage, Input, Output, Value};
use hearth_qbft::{Message, MessageKind};
use hearth_types::{AttestationData, CommitteeIndex, Epoch, Slot};

use crate::support::{
    HORIZON, Operator, SLOTS_PER_EPOCH, cluster, consensus, data, drafts, duty, misbehaved,
    own_vote, raw_value, refused, requests, sent_kinds, signed, validator, value, value_of, vote,
    vote_from,
};

/// Operator 2 leads slot 9.
const SLOT: u64 = 9;

fn altered(change: fn(&mut AttestationData)) -> AttestationData {
    let mut data = data(SLOT, 1);
    change(&mut data);
    data
}

fn bad_votes() -> Vec<(&'static str, AttestationData)> {
    vec![
        ("the slot before", altered(|data| data.slot = Slot::new(SLOT - 1))),
        ("the slot after", altered(|data| data.slot = Slot::new(SLOT + 1))),
        ("the largest slot", altered(|data| data.slot = Slot::new(u64::MAX))),
        ("a committee", altered(|data| data.index = CommitteeIndex::new(1))),
        (
            "the target before",
            altered(|data| data.target.epoch = data.target.epoch.saturating_sub(1)),
        ),
        ("the target after", altered(|data| data.target.epoch = data.target.epoch.next())),
        ("the largest target", altered(|data| data.target.epoch = Epoch::FAR_FUTURE)),
        ("a source after the target", altered(|data| data.source.epoch = data.target.epoch.next())),
        ("the largest source", altered(|data| data.source.epoch = Epoch::FAR_FUTURE)),
    ]
}

#[test]
fn malformed_attestation_never_reaches_the_signer() {
    for (name, data) in bad_votes() {
        let mut operator = Operator::on_duty(SLOT, 1);
        let outputs = operator.decide(SLOT, &value_of(&[(0, data)]));
        assert!(requests(&outputs).is_empty(), "{name}");
        assert_eq!(refused(&outputs).len(), 1, "{name}");
    }
}

#[test]
fn malformed_attestation_does_not_affect_other_validators() {
    for (name, bad) in bad_votes() {
        let mut operator = Operator::on_duty(SLOT, 2);
        let outputs = operator.decide(SLOT, &value_of(&[(0, bad), (1, data(SLOT, 1))]));
        let asked: Vec<_> = requests(&outputs)[0].messages.iter().map(|(key, _)| *key).collect();
        assert_eq!(asked, [validator(1)], "{name}");
        assert_eq!(refused(&outputs)[0].0, validator(0), "{name}");
    }
}

#[test]
fn attestation_after_unknown_fork_never_reaches_the_signer() {
    let number = HORIZON * SLOTS_PER_EPOCH;
    let mut operator = Operator::on_duty(number, 1);
    let outputs = operator.decide(number, &value_of(&[(0, data(number, 1))]));
    // The schedule doesn't even keep such a duty, so it never begins.
    assert!(outputs.is_empty(), "{outputs:?}");
    assert!(!operator.workflow.attests_in(&validator(0), Slot::new(number)));
}

#[test]
fn validators_without_a_known_duty_are_not_signed_for() {
    let mut operator = Operator::new(cluster(3));
    operator.load_duties(SLOT, 1);
    let _ = operator.begin(SLOT);
    let outputs = operator.decide(SLOT, &value(SLOT, 1, 3));
    let asked: Vec<_> = requests(&outputs)[0].messages.iter().map(|(key, _)| *key).collect();
    assert_eq!(asked, [validator(0)]);
    assert!(refused(&outputs).is_empty());
}

#[test]
fn omitted_validator_is_reported_and_others_are_signed() {
    let mut operator = Operator::on_duty(SLOT, 2);
    let outputs = operator.decide(SLOT, &value(SLOT, 1, 1));
    assert_eq!(refused(&outputs), [(validator(1), "the decided value omits this validator")]);
    assert_eq!(requests(&outputs)[0].messages.len(), 1);
}

fn is_equivocation(output: &Output) -> bool {
    matches!(output, Output::Report(DutyEvent::Equivocated { .. }))
}

#[test]
fn undecodable_decision_fails_only_this_duty() {
    let mut operator = Operator::on_duty(SLOT, 1);
    let outputs = operator.decide(SLOT, &raw_value(b"no attestations"));
    assert!(requests(&outputs).is_empty());
    let again = operator.decide(SLOT, &value(SLOT, 1, 1));
    assert!(again.iter().all(is_equivocation), "nothing is decided twice: {again:?}");
    let failure = operator.verdict(SLOT).0.unwrap();
    assert_eq!(failure.code.name(), "bug_duty_db_error");
}

// Shows: invalid-proposal
#[test]
fn invalid_proposal_gets_no_prepare_and_is_reported() {
    let mut proposals: Vec<(&str, Value)> =
        bad_votes().into_iter().map(|(name, data)| (name, value_of(&[(0, data)]))).collect();
    proposals.push(("nothing that decodes", raw_value(b"no attestations")));
    proposals.push(("an empty set", value_of(&[])));
    proposals.push(("a validator of another cluster", value(SLOT, 1, 3)));
    proposals.push((
        "one bad vote of two",
        value_of(&[(0, data(SLOT, 1)), (1, altered(|d| d.slot = Slot::new(1)))]),
    ));
    for (name, proposed) in proposals {
        let mut operator = Operator::on_duty(SLOT, 2);
        let outputs = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &proposed));
        assert!(sent_kinds(&outputs).is_empty(), "{name}");
        assert_eq!(
            misbehaved(&outputs).iter().map(|(who, _)| *who).collect::<Vec<_>>(),
            [2],
            "{name}"
        );
    }
}

#[test]
fn leader_may_know_more_or_fewer_duties_than_we_do() {
    for (name, proposed) in
        [("fewer", value(SLOT, 1, 1)), ("as many", value(SLOT, 1, 2)), ("more", value(SLOT, 1, 3))]
    {
        let mut operator = Operator::new(cluster(3));
        operator.load_duties(SLOT, 2);
        let _ = operator.begin(SLOT);
        operator.receive_own_data(SLOT);
        let outputs = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &proposed));
        assert_eq!(sent_kinds(&outputs), [MessageKind::Prepare], "{name}");
        assert!(misbehaved(&outputs).is_empty(), "{name}");
    }
}

// Shows: two-proposals
#[test]
fn only_first_proposal_of_a_leader_gets_our_prepare() {
    let mut operator = Operator::on_duty_with_own_data(SLOT, 1);
    assert_eq!(
        sent_kinds(&operator.step(vote_from(
            SLOT,
            MessageKind::PrePrepare,
            2,
            1,
            &value(SLOT, 1, 1)
        ))),
        [MessageKind::Prepare]
    );
    assert!(
        sent_kinds(&operator.step(vote_from(
            SLOT,
            MessageKind::PrePrepare,
            2,
            1,
            &value(SLOT, 2, 1)
        )))
        .is_empty()
    );
}

// Shows: missing-value
#[test]
fn message_without_its_value_is_dropped() {
    let mut operator = Operator::on_duty(SLOT, 1);
    let named = value(SLOT, 1, 1);
    for from in 2..=4 {
        let message = Message {
            signed: signed(vote(MessageKind::Commit, from, 1, Some(&named))),
            justification: vec![],
        };
        let bare = ConsensusMessage { duty: duty(SLOT), message, values: vec![] };
        assert!(operator.step(consensus(from, bare)).is_empty());
    }
    assert_eq!(requests(&operator.decide(SLOT, &named)).len(), 1);
}

/// A PREPARE of `author` that `via` delivers with its own votes attached, which refer to `junk`.
fn poisoned(via: u8, author: u8, proposed: &Value, junk: &[Value]) -> Input {
    let justification =
        junk.iter().map(|junk| signed(vote(MessageKind::Prepare, via, 1, Some(junk)))).collect();
    let message = Message {
        signed: signed(vote(MessageKind::Prepare, author, 1, Some(proposed))),
        justification,
    };
    let values = junk.iter().chain([proposed]).cloned().collect();
    consensus(via, ConsensusMessage { duty: duty(SLOT), message, values })
}

#[test]
fn peer_that_attaches_junk_values_blocks_only_itself() {
    let mut operator = Operator::on_duty_with_own_data(SLOT, 1);
    let junk: Vec<Value> = (0..100_u8).map(|byte| raw_value(&[byte])).collect();
    let agreed = value(SLOT, 1, 1);
    for (at, junk) in junk.chunks(7).enumerate() {
        let author = [2, 3][at % 2];
        let _ = operator.step(poisoned(4, author, &agreed, junk));
    }
    let ignored = operator.step(vote_from(SLOT, MessageKind::Commit, 4, 1, &raw_value(b"new")));
    assert!(ignored.is_empty());
    // Honest peers still count: with our own COMMIT they are a quorum.
    let mut outputs = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &agreed));
    for from in [2, 3] {
        outputs.extend(operator.step(vote_from(SLOT, MessageKind::Prepare, from, 1, &agreed)));
    }
    for _ in 0..2 {
        for draft in drafts(&outputs) {
            outputs.extend(operator.step(own_vote(&draft)));
        }
    }
    for from in [2, 3] {
        outputs.extend(operator.step(vote_from(SLOT, MessageKind::Commit, from, 1, &agreed)));
    }
    assert_eq!(requests(&outputs).len(), 1);
}

#[test]
fn too_long_value_is_not_stored() {
    let padded = |spaces: usize| {
        let mut bytes = value(SLOT, 1, 1).bytes.to_vec();
        bytes.resize(bytes.len() + spaces, b' ');
        raw_value(&bytes)
    };
    for (name, proposed, accepted) in
        [("as usual", padded(0), true), ("a megabyte", padded(1 << 20), false)]
    {
        let mut operator = Operator::on_duty_with_own_data(SLOT, 1);
        let outputs = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &proposed));
        assert_eq!(!sent_kinds(&outputs).is_empty(), accepted, "{name}");
    }
}

#[test]
fn operator_sends_the_decision_to_peers_that_missed_it() {
    let mut operator = Operator::on_duty(SLOT, 1);
    let agreed = value(SLOT, 1, 1);
    let _ = operator.decide(SLOT, &agreed);
    // Later values are not stored. An operator with many values in one round is reported once.
    let prepares =
        (0..50).map(|byte| vote_from(SLOT, MessageKind::Prepare, 3, 1, &raw_value(&[byte])));
    let outputs: Vec<_> = prepares.flat_map(|prepare| operator.step(prepare)).collect();
    assert!(outputs.len() == 1 && outputs.iter().all(is_equivocation), "{outputs:?}");
    let outputs = operator.step(vote_from(SLOT, MessageKind::RoundChange, 4, 2, &agreed));
    assert_eq!(sent_kinds(&outputs), [MessageKind::Decided]);
    assert_eq!(drafts(&outputs)[0].values, [agreed]);
}

#[test]
fn decision_is_reported_with_round_and_leader() {
    let mut operator = Operator::on_duty(SLOT, 1);
    operator.now = operator.now.saturating_add(250);
    let outputs = operator.decide(SLOT, &value(SLOT, 1, 1));
    let decided = outputs.iter().find_map(|output| match output {
        Output::Report(DutyEvent::Decided { round, leader, after_ms, .. }) => {
            Some((round.get(), leader.share().get(), *after_ms))
        }
        _ => None,
    });
    assert_eq!(decided, Some((1, 2, 250)));
}
