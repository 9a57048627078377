//! All steps of an attestation duty, one by one.

use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse, DutyEvent, NoSignature};
use hearth_obol_duties::{Alarm, Input, Output, PartialSet};
use hearth_qbft::MessageKind;
use hearth_types::{AttestationData, CommitteeIndex, SingleAttestation, Slot, ValidatorIndex};

use crate::support::{
    Operator, PartialAttestation, alarms, attester, cluster, data, drafts, duty, group_signature,
    index, jobs, misbehaved, own_vote, partial, partials, queries, refused, requests, sent_kinds,
    set, sign, slot, spec, submissions, validator, value, vote_from,
};

/// Operator 1 leads slot 8.
const OURS: u64 = 8;
/// Operator 2 leads slot 9.
const THEIRS: u64 = 9;

fn fetched(number: u64, head: u8) -> BeaconResponse {
    BeaconResponse::AttestationData { slot: slot(number), data: Ok(data(number, head)) }
}

fn attestation(position: usize, number: u64, head: u8) -> SingleAttestation {
    let data = data(number, head);
    SingleAttestation {
        committee_index: attester(position, number).committee_index,
        attester_index: index(position),
        data,
        signature: group_signature(position, &data),
    }
}

#[test]
fn duty_begins_with_a_request_and_alarms_for_its_end() {
    let mut operator = Operator::new(cluster(1));
    operator.load_duties(THEIRS, 1);
    let outputs = operator.begin(THEIRS);
    assert_eq!(queries(&outputs), [BeaconRequest::AttestationData { slot: slot(THEIRS) }]);
    let alarms = alarms(&outputs);
    let due = spec().attestation_due(slot(THEIRS));
    assert_eq!(
        alarms[&Alarm::ReportResult(duty(THEIRS))],
        due.saturating_add(spec().slot_ms() * 11 / 12)
    );
    let expired = spec().slot_start(slot(THEIRS + 4)).saturating_add(1_000);
    assert_eq!(alarms[&Alarm::Expired(duty(THEIRS))], expired);
    let first_round =
        alarms.iter().find(|(alarm, _)| matches!(alarm, Alarm::RoundEnd(..))).unwrap();
    assert_eq!(*first_round.1, due.saturating_add(1_000));
}

#[test]
fn attestation_begins_with_the_block_or_when_it_is_due() {
    let asked = [BeaconRequest::AttestationData { slot: slot(THEIRS) }];
    for (name, came, at_once) in
        [("its block", THEIRS, true), ("the block before", THEIRS - 1, false)]
    {
        let mut operator = Operator::new(cluster(1));
        operator.load_duties(THEIRS, 1);
        operator.now = spec().slot_start(slot(THEIRS)).saturating_add(700);
        let early = operator.step(Input::HeadReceived(slot(came)));
        let late = operator.begin(THEIRS);
        let (begun, other) = if at_once { (early, late) } else { (late, early) };
        assert_eq!((queries(&begun), queries(&other)), (asked.to_vec(), vec![]), "{name}: once");
        // The leader has as much time as usual.
        let end = spec().attestation_due(slot(THEIRS)).saturating_add(1_000);
        assert!(
            alarms(&begun)
                .iter()
                .any(|(alarm, at)| matches!(alarm, Alarm::RoundEnd(..)) && *at == end)
        );
    }
}

#[test]
fn leader_proposes_data_of_its_beacon_node_and_submits() {
    let mut operator = Operator::on_duty(OURS, 2);

    let proposed = operator.receive(fetched(OURS, 1));
    let expected = value(OURS, 1, 2);
    assert_eq!(sent_kinds(&proposed), [MessageKind::PrePrepare]);
    assert_eq!(drafts(&proposed)[0].values, std::slice::from_ref(&expected));

    let prepared = operator.step(own_vote(&drafts(&proposed)[0]));
    assert_eq!(sent_kinds(&prepared), [MessageKind::Prepare]);
    let mut outputs = operator.step(own_vote(&drafts(&prepared)[0]));
    for from in [2, 3] {
        outputs.extend(operator.step(vote_from(OURS, MessageKind::Prepare, from, 1, &expected)));
    }
    assert_eq!(sent_kinds(&outputs), [MessageKind::Commit]);
    let mut outputs = operator.step(own_vote(&drafts(&outputs)[0]));
    for from in [2, 3] {
        outputs.extend(operator.step(vote_from(OURS, MessageKind::Commit, from, 1, &expected)));
    }
    assert!(
        matches!(&outputs[0], Output::Report(DutyEvent::Decided { leader, .. }) if leader.share().get() == 1)
    );
    let [request] = &requests(&outputs)[..] else { panic!("{outputs:?}") };
    assert_eq!(
        request.messages.iter().map(|(key, _)| *key).collect::<Vec<_>>(),
        [validator(0), validator(1)]
    );

    let signed = operator.step(Input::Signed(sign(request)));
    let ours = PartialSet {
        duty: duty(OURS),
        partials: vec![partial(1, 0, data(OURS, 1)).into(), partial(1, 1, data(OURS, 1)).into()],
    };
    assert!(matches!(&signed[0], Output::SendPartials(set) if *set == ours), "{signed:?}");
    assert!(jobs(&signed).is_empty(), "one of three");
    assert!(jobs(&operator.step(partials(3, &[0, 1], data(OURS, 1)))).is_empty(), "two of three");
    let enough = operator.step(partials(2, &[0, 1], data(OURS, 1)));
    assert_eq!(jobs(&enough).len(), 1, "one combination for all validators");
    let whole = operator.combine_all(enough);
    assert_eq!(submissions(&whole), [attestation(0, OURS, 1), attestation(1, OURS, 1)]);

    assert!(operator.workflow.is_busy(operator.now));
    let taken = operator.taken(OURS, 2);
    assert!(matches!(&taken[..], [Output::Report(DutyEvent::Submitted { validators: 2, .. })]));
    assert!(!operator.workflow.is_busy(operator.now));
    let (failure, signers) = operator.verdict(OURS);
    assert_eq!((failure, signers.len()), (None, 3));
}

// Shows: own-view
#[test]
fn operator_signs_decision_while_its_beacon_node_is_offline() {
    let mut operator = Operator::on_duty(THEIRS, 1);
    let down = BeaconFailure::Unreachable("connection refused".into());
    let events = operator
        .receive(BeaconResponse::AttestationData { slot: slot(THEIRS), data: Err(down.clone()) });
    let [trouble, Output::SendBeaconRequest(again)] = &events[..] else { panic!("{events:?}") };
    assert!(matches!(
        trouble,
        Output::Report(DutyEvent::ChainTrouble { about: "attestation data", failure }) if *failure == down
    ));
    assert_eq!(again.query, BeaconRequest::AttestationData { slot: slot(THEIRS) });
    let expected = value(THEIRS, 1, 1);
    assert!(
        sent_kinds(&operator.step(vote_from(THEIRS, MessageKind::PrePrepare, 2, 1, &expected)))
            .is_empty()
    );
    let mut outputs = operator.decide_and_sign(THEIRS, &expected);
    for from in [2, 3] {
        outputs.extend(operator.step(partials(from, &[0], data(THEIRS, 1))));
    }
    let outputs = operator.combine_all(outputs);
    assert_eq!(submissions(&outputs), [attestation(0, THEIRS, 1)]);
    let _ = operator.taken(THEIRS, 1);
    assert_eq!(operator.verdict(THEIRS).0, None);
}

#[test]
fn committee_comes_from_our_beacon_node_not_from_peers() {
    let mut operator = Operator::on_duty(THEIRS, 1);
    let mut outputs = operator.decide_and_sign(THEIRS, &value(THEIRS, 1, 1));
    for from in [2, 3] {
        let lie = PartialAttestation {
            committee_index: CommitteeIndex::new(60),
            validator_index: ValidatorIndex::new(1),
            ..partial(from, 0, data(THEIRS, 1))
        };
        outputs.extend(operator.step(set(from, THEIRS, vec![lie])));
    }
    let outputs = operator.combine_all(outputs);
    assert_eq!(submissions(&outputs), [attestation(0, THEIRS, 1)]);
}

#[test]
fn invalid_attestation_data_is_not_proposed() {
    let good = data(OURS, 1);
    let with = |change: fn(&mut AttestationData)| {
        let mut data = good;
        change(&mut data);
        data
    };
    for (name, data) in [
        ("another slot", with(|data| data.slot = Slot::new(OURS + 1))),
        ("another target", with(|data| data.target.epoch = data.target.epoch.next())),
        ("a source after the target", with(|data| data.source.epoch = data.target.epoch.next())),
        ("a committee", with(|data| data.index = CommitteeIndex::new(1))),
    ] {
        let mut operator = Operator::on_duty(OURS, 1);
        let outputs =
            operator.receive(BeaconResponse::AttestationData { slot: slot(OURS), data: Ok(data) });
        assert!(drafts(&outputs).is_empty(), "{name}");
        let unusable = |output: &Output| {
            matches!(
                output,
                Output::Report(DutyEvent::ChainTrouble { failure: BeaconFailure::Unusable(_), .. })
            )
        };
        assert!(outputs.iter().any(unusable), "{name}");
    }
}

#[test]
fn only_first_response_of_the_beacon_node_is_proposed() {
    let mut operator = Operator::on_duty(OURS, 1);
    assert_eq!(sent_kinds(&operator.receive(fetched(OURS, 1))), [MessageKind::PrePrepare]);
    assert!(sent_kinds(&operator.receive(fetched(OURS, 2))).is_empty());
}

#[test]
fn signer_refusal_is_reported_and_others_are_signed() {
    let mut operator = Operator::on_duty(THEIRS, 2);
    let decided = operator.decide(THEIRS, &value(THEIRS, 1, 2));
    let mut reply = sign(&requests(&decided)[0]);
    reply.signatures[0].1 =
        Err(NoSignature::refused("slashable: another vote for this target is signed"));
    let outputs = operator.step(Input::Signed(reply));
    assert_eq!(
        refused(&outputs),
        [(validator(0), "slashable: another vote for this target is signed")]
    );
    let sent = |output: &Output| match output {
        Output::SendPartials(set) => set.partials.iter().map(|partial| partial.validator).collect(),
        _ => Vec::new(),
    };
    assert_eq!(outputs.iter().flat_map(sent).collect::<Vec<_>>(), [validator(1)]);
}

#[test]
fn repeated_response_of_the_signer_is_sent_once() {
    let mut operator = Operator::on_duty(THEIRS, 1);
    let decided = operator.decide(THEIRS, &value(THEIRS, 1, 1));
    let reply = sign(&requests(&decided)[0]);
    assert!(!operator.step(Input::Signed(reply.clone())).is_empty());
    assert!(operator.step(Input::Signed(reply)).is_empty());
}

#[test]
fn expired_duty_is_removed() {
    let mut operator = Operator::on_duty(THEIRS, 1);
    let decided = operator.decide(THEIRS, &value(THEIRS, 1, 1));
    let reply = sign(&requests(&decided)[0]);
    let _ = operator.verdict(THEIRS);
    assert!(operator.fire(Alarm::Expired(duty(THEIRS))).is_empty(), "its result was reported");
    operator.now = spec().slot_start(slot(THEIRS + 5));
    for (name, input) in [
        ("a late signature", Input::Signed(reply)),
        ("a late partial", partials(2, &[0], data(THEIRS, 1))),
        ("a late vote", vote_from(THEIRS, MessageKind::Commit, 2, 1, &value(THEIRS, 1, 1))),
        ("a late answer", Input::BeaconResponse(fetched(THEIRS, 1))),
        ("a late verdict", Input::Alarm(Alarm::ReportResult(duty(THEIRS)))),
    ] {
        assert!(operator.step(input).is_empty(), "{name}");
    }
}

#[test]
fn operator_is_busy_from_due_time_for_at_most_one_slot() {
    let mut operator = Operator::new(cluster(2));
    operator.load_duties(THEIRS, 2);
    assert!(!operator.workflow.is_busy(operator.now), "not due");
    let _ = operator.begin(THEIRS);
    assert!(operator.workflow.is_busy(operator.now), "due");
    let mut outputs = operator.decide_and_sign(THEIRS, &value(THEIRS, 1, 2));
    for from in [2, 3] {
        outputs.extend(operator.step(partials(from, &[0, 1], data(THEIRS, 1))));
    }
    let outputs = operator.combine_all(outputs);
    assert!(misbehaved(&outputs).is_empty());
    assert!(operator.workflow.is_busy(operator.now), "the beacon node has not responded");
    let _ = operator.taken(THEIRS, 1);
    assert!(operator.workflow.is_busy(operator.now), "it accepted one of two");
    let later = operator.now.saturating_add(spec().slot_ms());
    assert!(!operator.workflow.is_busy(later), "a missed duty does not keep the operator busy");
    let _ = operator.taken(THEIRS, 1);
    assert!(!operator.workflow.is_busy(operator.now), "done");
}
