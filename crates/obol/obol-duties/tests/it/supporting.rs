//! Proposals that this operator supports with its PREPARE.

use hearth_duties::{
    BeaconFailure, BeaconRequest, BeaconResponse, DutyEvent, LeaderMismatchPolicy, Round,
};
use hearth_obol_duties::{Alarm, CheckRequest, Input, Output};
use hearth_qbft::MessageKind;
use hearth_types::{AttestationData, Epoch, Root};

use crate::support::{
    Operator, SLOTS_PER_EPOCH, alarms, attester, checks, cluster, data, duty, objects, queries,
    record, sent_kinds, slot, spec, value, value_of, vote_from, withheld,
};

/// Operator 2 leads slot 9.
const SLOT: u64 = 9;

/// Attestation data of our beacon node.
fn beacon_node_has(data: AttestationData) -> Input {
    Input::BeaconResponse(BeaconResponse::AttestationData { slot: slot(SLOT), data: Ok(data) })
}

fn changed(change: fn(&mut AttestationData)) -> AttestationData {
    let mut data = data(SLOT, 1);
    change(&mut data);
    data
}

// Shows: slashable-proposal
#[test]
fn slashable_proposal_is_not_supported_nor_one_that_must_wait() {
    for (name, against, supported) in [
        ("nothing", vec![], true),
        ("one of two has to wait", vec![(0, false)], true),
        ("both have to wait", vec![(0, false), (1, false)], false),
        ("one of two would be slashed", vec![(1, true)], false),
        ("one waits, one would be slashed", vec![(0, false), (1, true)], false),
    ] {
        let mut operator = Operator::on_duty_with_own_data(SLOT, 2);
        let asked =
            operator.one_step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 2)));
        assert!(sent_kinds(&asked).is_empty(), "{name}: no message before the signer has checked");
        let check = checks(&asked).remove(0);
        assert_eq!(check.messages.len(), 2, "{name}");
        let outputs = operator.one_step(objects(&check, &against));
        assert_eq!(sent_kinds(&outputs) == [MessageKind::Prepare], supported, "{name}");
        let named: Vec<u8> = withheld(&outputs).into_iter().map(|(leader, _)| leader).collect();
        assert_eq!(named, if supported { vec![] } else { vec![2] }, "{name}");
    }
}

// Shows: checkpoint-check, other-chain-proposal
#[test]
fn other_checkpoint_is_not_supported_but_other_head_is() {
    let another_root: fn(&mut AttestationData) = |data| data.target.root = Root::new([9; 32]);
    let another_source: fn(&mut AttestationData) = |data| data.source.epoch = Epoch::new(0);
    let another_head: fn(&mut AttestationData) = |data| data.beacon_block_root = Root::new([9; 32]);
    for (name, proposed, which) in [
        ("the same", changed(|_| ()), None),
        ("another head", changed(another_head), None),
        ("another target", changed(another_root), Some("target")),
        ("another source", changed(another_source), Some("source")),
    ] {
        for policy in [LeaderMismatchPolicy::Refuse, LeaderMismatchPolicy::Follow] {
            let mut operator = after_votes(policy, Some((SLOT - SLOTS_PER_EPOCH, 2)));
            let _ = operator.step(beacon_node_has(data(SLOT, 1)));
            let proposal =
                vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value_of(&[(0, proposed)]));
            let outputs = operator.step(proposal);
            let refused = if policy == LeaderMismatchPolicy::Refuse { which } else { None };
            assert_eq!(sent_kinds(&outputs).is_empty(), refused.is_some(), "{name} {policy:?}");
            match (refused, withheld(&outputs).first()) {
                (Some(which), Some((2, reason))) => {
                    assert!(reason.contains(which), "{name}: {reason}")
                }
                (None, None) => {}
                other => panic!("{name} {policy:?}: {other:?}"),
            }
        }
    }
}

// Shows: checkpoint-check
#[test]
fn decision_against_our_beacon_nodes_is_not_signed() {
    for (name, seen, is_signed) in [
        ("another head", changed(|data| data.beacon_block_root = Root::new([9; 32])), true),
        ("another target", changed(|data| data.target.root = Root::new([9; 32])), false),
        ("another source", changed(|data| data.source.epoch = Epoch::new(0)), false),
    ] {
        let mut operator = Operator::on_duty(SLOT, 1);
        let _ = operator.step(beacon_node_has(seen));
        let outputs = operator.decide(SLOT, &value(SLOT, 1, 1));
        let signs = outputs.iter().any(|output| matches!(output, Output::Sign(_)));
        assert_eq!(signs, is_signed, "{name}");
    }
}

// Shows: votes-without-duty
#[test]
fn proposal_with_validator_of_another_slot_is_not_supported() {
    for (name, attests_in, supported) in [
        ("this slot", Some(SLOT), true),
        ("another one", Some(SLOT - 1), false),
        ("we do not know", None, true),
    ] {
        let mut operator = Operator::new(cluster(2));
        let _asked = operator.start_slot(SLOT);
        let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0), record(1)])));
        let duties = [Some(attester(0, SLOT)), attests_in.map(|slot| attester(1, slot))];
        let epoch = spec().epoch_of(slot(SLOT));
        let duties = Ok(duties.into_iter().flatten().collect());
        let _planned = operator.receive(BeaconResponse::AttesterDuties { epoch, duties });
        let _begun = operator.begin(SLOT);
        operator.receive_own_data(SLOT);
        let outputs =
            operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 2)));
        assert_eq!(sent_kinds(&outputs) == [MessageKind::Prepare], supported, "{name}");
        let named: Vec<u8> = withheld(&outputs).into_iter().map(|(leader, _)| leader).collect();
        assert_eq!(named, if supported { vec![] } else { vec![2] }, "{name}");
    }
}

// Shows: own-view
#[test]
fn failing_beacon_node_is_asked_again_and_no_proposal_is_supported_until_it_responds() {
    let fails = || BeaconResponse::AttestationData {
        slot: slot(SLOT),
        data: Err(BeaconFailure::Refused("status 500".into())),
    };
    let mut operator = Operator::on_duty(SLOT, 1);
    let _reported = operator.receive(fails());
    let mut outputs =
        operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
    for _ in 0..3 {
        assert!(sent_kinds(&outputs).is_empty());
        operator.now = alarms(&outputs)[&Alarm::Recheck(duty(SLOT))];
        let asked = operator.fire(Alarm::Recheck(duty(SLOT)));
        assert!(sent_kinds(&asked).is_empty());
        assert_eq!(queries(&asked), [BeaconRequest::AttestationData { slot: slot(SLOT) }]);
        outputs = operator.receive(fails());
        assert_eq!(outputs.len(), 1, "the failure is reported once: {outputs:?}");
    }
    assert_eq!(sent_kinds(&operator.step(beacon_node_has(data(SLOT, 1)))), [MessageKind::Prepare]);
}

// Shows: other-chain-proposal, own-view
#[test]
fn slow_beacon_node_does_not_make_its_operator_support_an_old_source() {
    let old_source = changed(|data| data.source.epoch = Epoch::new(0));
    for (name, proposed, supported) in
        [("the same", data(SLOT, 1), true), ("an old one", old_source, false)]
    {
        let mut operator = Operator::on_duty(SLOT, 1);
        let mut early = operator.step(vote_from(
            SLOT,
            MessageKind::PrePrepare,
            2,
            1,
            &value_of(&[(0, proposed)]),
        ));
        operator.now = operator.now.saturating_add(1_500);
        early.extend(operator.fire(Alarm::Recheck(duty(SLOT))));
        assert!(
            sent_kinds(&early).is_empty(),
            "{name}: no message before our beacon nodes have responded"
        );
        let outputs = operator.step(beacon_node_has(data(SLOT, 1)));
        assert_eq!(sent_kinds(&outputs).contains(&MessageKind::Prepare), supported, "{name}");
        assert_eq!(withheld(&outputs).is_empty(), supported, "{name}");
    }
}

/// Operator with this policy and two validators, whose duty in [`SLOT`] has begun. Before that, it
/// has signed the attestations of the first validators in a slot.
fn after_votes(policy: LeaderMismatchPolicy, signed: Option<(u64, usize)>) -> Operator {
    let mut operator = Operator::new(cluster(2));
    operator.workflow = operator.workflow.with_mismatch_policy(policy);
    if let Some((number, validators)) = signed {
        operator.load_duties(number, 2);
        let _begun = operator.begin(number);
        let _signed = operator.decide_and_sign(number, &value(number, 1, validators));
    }
    operator.load_duties(SLOT, 2);
    let _begun = operator.begin(SLOT);
    operator
}

// Shows: own-view
#[test]
fn leader_is_followed_except_for_the_first_vote_after_a_gap() {
    let old_source = changed(|data| data.source.epoch = Epoch::new(0));
    let proposal = value_of(&[(0, old_source), (1, old_source)]);
    for (name, signed, supported) in [
        ("both have attested in the previous epoch", Some((SLOT - SLOTS_PER_EPOCH, 2)), true),
        ("one has missed it", Some((SLOT - SLOTS_PER_EPOCH, 1)), false),
        ("both have missed it", Some((SLOT - 2 * SLOTS_PER_EPOCH, 2)), false),
        ("after a start", None, false),
    ] {
        for own in [Some(data(SLOT, 1)), None] {
            let mut operator = after_votes(LeaderMismatchPolicy::Follow, signed);
            let _waits = own.map(|own| operator.step(beacon_node_has(own)));
            let outputs = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &proposal));
            assert_eq!(
                sent_kinds(&outputs) == [MessageKind::Prepare],
                supported,
                "{name}, {own:?}"
            );
        }
    }
}

// Shows: own-view
#[test]
fn leader_of_an_open_duty_is_not_followed_after_a_first_vote_in_the_next_epoch() {
    let old_source = changed(|data| data.source.epoch = Epoch::new(0));
    for (proposed, supported) in [(data(SLOT, 1), true), (old_source, false)] {
        let mut operator = after_votes(LeaderMismatchPolicy::Follow, None);
        operator.receive_own_data(SLOT);
        let later = SLOT.next_multiple_of(SLOTS_PER_EPOCH);
        operator.load_duties(later, 2);
        let _begun = operator.begin(later);
        let _signed = operator.decide_and_sign(later, &value(later, 1, 2));
        let outputs = operator.step(vote_from(
            SLOT,
            MessageKind::PrePrepare,
            2,
            1,
            &value_of(&[(0, proposed)]),
        ));
        assert_eq!(sent_kinds(&outputs) == [MessageKind::Prepare], supported);
    }
}

// Shows: other-chain-proposal
#[test]
fn disagreeing_beacon_nodes_block_support_until_they_agree() {
    let disagreement = || BeaconResponse::AttestationData {
        slot: slot(SLOT),
        data: Err(BeaconFailure::Split("two targets".into())),
    };
    let mut operator = Operator::on_duty(SLOT, 1);
    let _ = operator.receive(disagreement());
    let outputs = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
    assert!(sent_kinds(&outputs).is_empty());
    assert_eq!(withheld(&outputs).len(), 1);
    let refused = Err(BeaconFailure::Refused("not the current slot".into()));
    for still in [
        disagreement(),
        BeaconResponse::AttestationData { slot: slot(SLOT), data: refused },
        disagreement(),
    ] {
        let asked = operator.fire(Alarm::Recheck(duty(SLOT)));
        assert_eq!(queries(&asked), [BeaconRequest::AttestationData { slot: slot(SLOT) }]);
        let still = operator.receive(still);
        assert!(
            sent_kinds(&still).is_empty() && withheld(&still).is_empty(),
            "it is reported once"
        );
        assert!(alarms(&still).contains_key(&Alarm::Recheck(duty(SLOT))));
    }
    assert!(
        sent_kinds(&operator.step(beacon_node_has(data(SLOT, 1)))).contains(&MessageKind::Prepare)
    );
}

#[test]
fn result_shows_whether_operators_follow_another_chain() {
    let other = changed(|data| data.target.root = Root::new([9; 32]));
    let another_head = changed(|data| data.beacon_block_root = Root::new([9; 32]));
    let disagreement = || Err(BeaconFailure::Split("two targets".into()));
    let down = || Err(BeaconFailure::Unreachable("offline".into()));
    for (name, seen, decided, expected) in [
        ("the same", Ok(data(SLOT, 1)), true, false),
        ("another head", Ok(another_head), true, false),
        ("another target", Ok(other), true, true),
        ("another target, and nothing decided", Ok(other), false, true),
        ("two targets", disagreement(), true, true),
        ("none", down(), true, false),
        ("none, and nothing decided", down(), false, false),
    ] {
        let mut operator = Operator::on_duty(SLOT, 1);
        let _ = operator.receive(BeaconResponse::AttestationData { slot: slot(SLOT), data: seen });
        let _ = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
        if decided {
            let _ = operator.decide(SLOT, &value(SLOT, 1, 1));
        }
        let [Output::Report(DutyEvent::Finished { other_chain, .. })] =
            operator.fire(Alarm::ReportResult(duty(SLOT)))[..]
        else {
            panic!("{name}: no result")
        };
        assert_eq!(other_chain, expected, "{name}");
    }
}

#[test]
fn check_of_another_round_does_not_allow_a_proposal() {
    let mut operator = Operator::on_duty_with_own_data(SLOT, 1);
    let first = checks(&operator.one_step(vote_from(
        SLOT,
        MessageKind::PrePrepare,
        2,
        1,
        &value(SLOT, 1, 1),
    )))
    .remove(0);
    let later = CheckRequest { round: Round::new(2).unwrap(), ..first };
    assert!(sent_kinds(&operator.step(objects(&later, &[]))).is_empty());
}

// Shows: other-chain-proposal
#[test]
fn late_beacon_node_is_asked_until_it_agrees_with_leader() {
    let late = changed(|data| data.target.root = Root::new([9; 32]));
    let mut operator = Operator::on_duty(SLOT, 1);
    let _ = operator.step(beacon_node_has(late));
    let outputs = operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
    assert_eq!(withheld(&outputs).len(), 1);
    for _ in 0..2 {
        let again = alarms(&operator.step(beacon_node_has(late)));
        assert!(again[&Alarm::Recheck(duty(SLOT))] > operator.now, "with a delay");
        let asked = operator.fire(Alarm::Recheck(duty(SLOT)));
        assert_eq!(queries(&asked), [BeaconRequest::AttestationData { slot: slot(SLOT) }]);
    }
    let outputs = operator.step(beacon_node_has(data(SLOT, 1)));
    assert_eq!(sent_kinds(&outputs), [MessageKind::Prepare]);
    assert!(withheld(&outputs).is_empty());
    assert!(operator.fire(Alarm::Recheck(duty(SLOT))).is_empty(), "the proposal is supported");
}

#[test]
fn held_back_prepare_is_not_sent_after_its_round_or_decision() {
    let late = changed(|data| data.target.root = Root::new([9; 32]));
    for decided in [false, true] {
        let mut operator = Operator::on_duty(SLOT, 1);
        let _ = operator.step(beacon_node_has(late));
        let outputs =
            operator.step(vote_from(SLOT, MessageKind::PrePrepare, 2, 1, &value(SLOT, 1, 1)));
        if decided {
            let _ = operator.decide(SLOT, &value(SLOT, 1, 1));
        } else {
            for alarm in alarms(&outputs).into_keys() {
                let _ = operator.fire(alarm);
            }
        }
        assert!(
            !sent_kinds(&operator.step(beacon_node_has(data(SLOT, 1))))
                .contains(&MessageKind::Prepare),
            "decided: {decided}"
        );
    }
}

#[test]
fn infosync_ends_a_known_epoch() {
    let starts_infosync = |outputs: &[Output]| {
        outputs.iter().any(|output| matches!(output, Output::StartInfosync(_)))
    };
    let last = SLOT / SLOTS_PER_EPOCH * SLOTS_PER_EPOCH + SLOTS_PER_EPOCH - 1;
    let mut operator = Operator::new(cluster(1));
    assert!(
        !starts_infosync(&operator.start_slot(last)),
        "the duties of this epoch are unknown, so the clock may be wrong"
    );
    operator.load_duties(SLOT, 1);
    for number in SLOT..=last {
        let outputs = operator.start_slot(number);
        assert_eq!(starts_infosync(&outputs), number == last, "slot {number}");
    }
}
