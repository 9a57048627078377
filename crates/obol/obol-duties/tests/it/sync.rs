//! Sync committee messages, which need no consensus.

use hearth_duties::{
    BeaconFailure, BeaconRequest, BeaconResponse, DutyEvent, DutyMessage, SignedDuty,
};
use hearth_obol_duties::{Alarm, Input, Output, Partial, PartialSet, SignRequest};
use hearth_types::{
    Duty, DutyKind, NonSlashableMessage, Root, ShareIndex, SignatureBytes, SigningRoot,
    SyncCommitteeMessage, SyncDuty, ValidatorPubkey,
};

use crate::support::{
    self, Operator, SLOTS_PER_EPOCH, alarms, cluster, group_signature_of, index, jobs, misbehaved,
    operator, queries, record, share, signature_of, slot, spec, validator,
};

/// In the middle of an epoch.
const SLOT: u64 = 9;

fn root(head: u8) -> Root {
    Root::new([head; 32])
}

fn vote(number: u64, head: u8) -> DutyMessage {
    let slot = slot(number);
    let beacon_block_root = root(head);
    DutyMessage::SyncMessage { slot, beacon_block_root, validator_index: index(0) }
}

/// Signing root of such a message.
fn signed_for(message: &DutyMessage) -> SigningRoot {
    let DutyMessage::SyncMessage { slot, beacon_block_root, .. } = *message else {
        panic!("{message:?}")
    };
    NonSlashableMessage::SyncCommitteeMessage { slot, beacon_block_root }
        .signing_root(&spec())
        .unwrap()
}

fn members(positions: usize) -> Vec<SyncDuty> {
    let member = |position| SyncDuty {
        pubkey: validator(position),
        validator_index: index(position),
        places: vec![position as u64],
    };
    (0..positions).map(member).collect()
}

/// Operator 1 when its validators sign the head, and its outputs.
fn on_duty(number: u64, validators: usize) -> (Operator, Vec<Output>) {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(validators)) };
    let _asked = operator.start_slot(number);
    let _asked =
        operator.receive(BeaconResponse::Validators(Ok((0..validators).map(record).collect())));
    let epoch = spec().epoch_of(slot(number + 1));
    let _planned =
        operator.receive(BeaconResponse::SyncDuties { epoch, duties: Ok(members(validators)) });
    operator.now = spec().attestation_due(slot(number));
    let begun = operator.fire(Alarm::Due(Duty::sync_message(slot(number))));
    (operator, begun)
}

fn head_is(number: u64, head: u8) -> BeaconResponse {
    BeaconResponse::HeadRoot { slot: slot(number), root: Ok(root(head)) }
}

fn requests(outputs: &[Output]) -> Vec<SignRequest> {
    let of_duty = |request: &SignRequest| request.duty.kind == DutyKind::SyncMessage;
    support::requests(outputs).into_iter().filter(of_duty).collect()
}

fn partial(number: u8, position: usize, message: DutyMessage) -> Partial {
    let message = match message {
        DutyMessage::SyncMessage { slot, beacon_block_root, .. } => {
            DutyMessage::SyncMessage { slot, beacon_block_root, validator_index: index(position) }
        }
        other => other,
    };
    let signature = match &message {
        DutyMessage::SyncMessage { .. } => signature_of(number, position, &signed_for(&message)),
        _ => SignatureBytes::new([1; 96]),
    };
    Partial { validator: validator(position), share: share(number), message, signature }
}

fn sent(from: u8, number: u64, partials: Vec<Partial>) -> Input {
    Input::Partials {
        from: operator(from),
        set: PartialSet { duty: Duty::sync_message(slot(number)), partials },
    }
}

/// Operator `from` signs `head` for the first `validators` validators.
pub(crate) fn votes(from: u8, number: u64, head: u8, validators: usize) -> Input {
    sent(from, number, (0..validators).map(|at| partial(from, at, vote(number, head))).collect())
}

/// Our head is known, and our signer signs.
fn vote_ourselves(operator: &mut Operator, number: u64, head: u8) -> Vec<Output> {
    let asked = operator.receive(head_is(number, head));
    let [request] = &requests(&asked)[..] else { panic!("{asked:?}") };
    operator.step(Input::Signed(support::sign(request)))
}

fn submitted(outputs: &[Output]) -> Vec<SyncCommitteeMessage> {
    let messages = |query| match query {
        BeaconRequest::Submit { finished: SignedDuty::SyncMessages(votes), .. } => votes,
        _ => Vec::new(),
    };
    queries(outputs).into_iter().flat_map(messages).collect()
}

fn group_message(position: usize, number: u64, head: u8) -> SyncCommitteeMessage {
    let root_signed = signed_for(&vote(number, head));
    SyncCommitteeMessage {
        slot: slot(number),
        beacon_block_root: root(head),
        validator_index: index(position),
        signature: group_signature_of(position, &root_signed),
    }
}

/// The reported result: the failure code and the signers.
fn verdict(operator: &mut Operator, number: u64) -> (Option<&'static str>, Vec<ShareIndex>) {
    let outputs = operator.fire(Alarm::Expired(Duty::sync_message(slot(number))));
    match &outputs[..] {
        [Output::Report(DutyEvent::Finished { failure, signers, .. })] => {
            (failure.as_ref().map(|failure| failure.code.name()), signers.clone())
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn members_sign_the_head_and_submit_group_signatures() {
    let (mut operator, begun) = on_duty(SLOT, 2);
    assert_eq!(queries(&begun), [BeaconRequest::HeadRoot { slot: slot(SLOT) }]);
    let signed = vote_ourselves(&mut operator, SLOT, 1);
    let ours = vec![partial(1, 0, vote(SLOT, 1)), partial(1, 1, vote(SLOT, 1))];
    assert!(matches!(&signed[0], Output::SendPartials(set) if set.partials == ours), "{signed:?}");
    assert!(jobs(&operator.step(votes(3, SLOT, 1, 2))).is_empty(), "two of three");
    let enough = operator.step(votes(2, SLOT, 1, 2));
    let done = operator.combine_all(enough);
    assert_eq!(submitted(&done), [group_message(0, SLOT, 1), group_message(1, SLOT, 1)]);
    assert!(operator.workflow.is_busy(operator.now));
    let taken = operator.receive(BeaconResponse::Submitted {
        duty: Duty::sync_message(slot(SLOT)),
        validators: 2,
        outcome: Ok(()),
    });
    assert!(
        matches!(&taken[..], [Output::Report(DutyEvent::Submitted { validators: 2, .. })]),
        "{taken:?}"
    );
    assert!(!operator.workflow.is_busy(operator.now));
    assert_eq!(verdict(&mut operator, SLOT), (None, vec![share(1), share(2), share(3)]));
}

#[test]
fn many_members_sign_once_after_the_attestation_or_a_twelfth_of_a_slot_and_few_at_once() {
    let wait = Alarm::Recheck(Duty::sync_message(slot(SLOT)));
    for (validators, is_submitted) in [(4, true), (5, true), (5, false)] {
        let (mut operator, _) = on_duty(SLOT, validators);
        let due = operator.now;
        let duties = Ok(vec![support::attester(0, SLOT)]);
        let _planned = operator
            .receive(BeaconResponse::AttesterDuties { epoch: spec().epoch_of(slot(SLOT)), duties });
        let _begun = operator.fire(Alarm::Due(support::duty(SLOT)));
        let first = operator.receive(head_is(SLOT, 1));
        let submitted =
            BeaconResponse::Submitted { duty: support::duty(SLOT), validators: 1, outcome: Ok(()) };
        let second = if is_submitted { operator.receive(submitted) } else { Vec::new() };
        operator.now = due.saturating_add(spec().slot_ms() / 12);
        assert_eq!(alarms(&first).get(&wait), (validators > 4).then_some(&operator.now));
        let signed = [first, second, operator.fire(wait)].map(|outputs| requests(&outputs).len());
        let expected = [validators == 4, validators > 4 && is_submitted, !is_submitted];
        assert_eq!(signed, expected.map(usize::from));
    }
}

#[test]
fn head_with_enough_signers_is_submitted_even_if_not_ours() {
    let (mut operator, _) = on_duty(SLOT, 1);
    let mut outputs = vote_ourselves(&mut operator, SLOT, 9);
    for from in [2, 3, 4] {
        outputs.extend(operator.step(votes(from, SLOT, 1, 1)));
    }
    let outputs = operator.combine_all(outputs);
    assert_eq!(submitted(&outputs), [group_message(0, SLOT, 1)]);
    assert_eq!(misbehaved(&outputs), [], "another head is no violation");
}

#[test]
fn different_heads_give_no_group_signature_and_are_reported() {
    let (mut operator, _) = on_duty(SLOT, 1);
    let mut outputs = vote_ourselves(&mut operator, SLOT, 9);
    outputs.extend(operator.step(votes(2, SLOT, 9, 1)));
    for from in [3, 4] {
        outputs.extend(operator.step(votes(from, SLOT, 1, 1)));
    }
    assert!(jobs(&outputs).is_empty());
    assert_eq!(verdict(&mut operator, SLOT).0, Some("par_sig_db_inconsistent_sync"));
}

#[test]
fn peers_complete_signature_while_our_beacon_node_is_offline() {
    let (mut operator, _) = on_duty(SLOT, 1);
    let down = BeaconFailure::Unreachable("connection refused".into());
    let events = operator.receive(BeaconResponse::HeadRoot { slot: slot(SLOT), root: Err(down) });
    assert!(matches!(
        &events[..],
        [Output::Report(DutyEvent::ChainTrouble { about: "head of the chain", .. })]
    ));
    let outputs: Vec<Output> =
        [2, 3, 4].into_iter().flat_map(|from| operator.step(votes(from, SLOT, 1, 1))).collect();
    let outputs = operator.combine_all(outputs);
    assert_eq!(submitted(&outputs), [group_message(0, SLOT, 1)]);
    let (mut alone, _) = on_duty(SLOT, 1);
    assert_eq!(verdict(&mut alone, SLOT).0, Some("fetch_bn_error"), "it never responded");
}

#[test]
fn member_signs_once_in_a_slot() {
    let (mut operator, _) = on_duty(SLOT, 1);
    let _signed = vote_ourselves(&mut operator, SLOT, 1);
    assert!(
        requests(&operator.receive(head_is(SLOT, 2))).is_empty(),
        "a second response is ignored"
    );
    assert!(
        operator.fire(Alarm::Due(Duty::sync_message(slot(SLOT)))).is_empty(),
        "a second alarm is ignored"
    );
}

// Shows: other-operators-share
#[test]
fn invalid_partial_is_refused_and_its_sender_reported() {
    let good = || partial(2, 0, vote(SLOT, 1));
    for (name, partials, reason) in [
        ("good", vec![good()], None),
        ("twice", vec![good(), good()], None),
        ("another share", vec![Partial { share: share(3), ..good() }], Some("under share 3")),
        (
            "a foreign validator",
            vec![Partial { validator: ValidatorPubkey::new([8; 48]), ..good() }],
            Some("unknown validator"),
        ),
        ("two heads", vec![good(), partial(2, 0, vote(SLOT, 2))], Some("two different messages")),
        (
            "two signatures",
            vec![good(), Partial { signature: SignatureBytes::new([1; 96]), ..good() }],
            Some("two different signatures"),
        ),
        ("another slot", vec![partial(2, 0, vote(SLOT + 1, 1))], Some("doesn't belong to")),
        (
            "something else",
            vec![partial(
                2,
                0,
                DutyMessage::Selection { slot: slot(SLOT), validator_index: index(0) },
            )],
            Some("doesn't belong to"),
        ),
    ] {
        let (mut operator, _) = on_duty(SLOT, 1);
        let outputs = operator.step(sent(2, SLOT, partials));
        let reported = misbehaved(&outputs);
        match reason {
            None => assert!(reported.is_empty(), "{name}: {reported:?}"),
            Some(reason) => {
                assert!(
                    matches!(&reported[..], [(2, told)] if told.contains(reason)),
                    "{name}: {reported:?}"
                );
            }
        }
    }
}

#[test]
fn invalid_partial_signature_is_reported_and_replaced() {
    let (mut operator, _) = on_duty(SLOT, 1);
    let mut outputs = vote_ourselves(&mut operator, SLOT, 1);
    let forged = Partial {
        signature: partial(2, 0, vote(SLOT, 7)).signature,
        ..partial(2, 0, vote(SLOT, 1))
    };
    outputs.extend(operator.step(sent(2, SLOT, vec![forged])));
    for from in [3, 4] {
        outputs.extend(operator.step(votes(from, SLOT, 1, 1)));
    }
    let outputs = operator.combine_all(outputs);
    assert_eq!(submitted(&outputs), [group_message(0, SLOT, 1)]);
    let reported = misbehaved(&outputs);
    assert!(
        matches!(&reported[..], [(2, told)] if told.contains("invalid partial signature")),
        "{reported:?}"
    );
}

#[test]
fn early_messages_count_unless_their_slot_is_far_away() {
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let _asked = operator.start_slot(SLOT);
    for number in [SLOT, SLOT + 50] {
        for from in [2, 3, 4] {
            assert!(operator.step(votes(from, number, 1, 1)).is_empty());
        }
    }
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let epoch = spec().epoch_of(slot(SLOT + 1));
    let planned = operator.receive(BeaconResponse::SyncDuties { epoch, duties: Ok(members(1)) });
    let duty = Duty::sync_message(slot(SLOT));
    assert_eq!(alarms(&planned)[&Alarm::Due(duty)], spec().attestation_due(slot(SLOT)));
    operator.now = spec().attestation_due(slot(SLOT));
    let begun = operator.fire(Alarm::Due(duty));
    let done = operator.combine_all(begun);
    assert_eq!(submitted(&done), [group_message(0, SLOT, 1)]);
    assert!(operator.fire(Alarm::Due(Duty::sync_message(slot(SLOT + 50)))).is_empty());
}

#[test]
fn slot_is_signed_by_the_committee_of_the_next_slot() {
    let last = SLOTS_PER_EPOCH * 3 - 1;
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let _asked = operator.start_slot(last);
    let _asked = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    let of = |slots| spec().epoch_of(slot(slots));
    let duty = Alarm::Due(Duty::sync_message(slot(last)));
    let before =
        operator.receive(BeaconResponse::SyncDuties { epoch: of(last), duties: Ok(members(1)) });
    assert!(
        !alarms(&before).contains_key(&duty),
        "the committee of the ending epoch has signed its last slot"
    );
    let after = operator
        .receive(BeaconResponse::SyncDuties { epoch: of(last + 1), duties: Ok(members(1)) });
    assert!(alarms(&after).contains_key(&duty));
}

#[test]
fn members_are_requested_once_per_epoch_and_after_errors() {
    let asks = |outputs: &[Output]| {
        let sync = |query: &BeaconRequest| matches!(query, BeaconRequest::SyncDuties { .. });
        queries(outputs).iter().filter(|query| sync(query)).count()
    };
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    assert_eq!(asks(&operator.start_slot(SLOT)), 0, "the validators are not known yet");
    let known = operator.receive(BeaconResponse::Validators(Ok(vec![record(0)])));
    assert_eq!(asks(&known), 1);
    let epoch = spec().epoch_of(slot(SLOT));
    let failure = BeaconFailure::Refused("not now".into());
    let _told = operator.receive(BeaconResponse::SyncDuties { epoch, duties: Err(failure) });
    assert_eq!(asks(&operator.start_slot(SLOT + 1)), 2, "again, and those of the next epoch");
    let _none = operator
        .receive(BeaconResponse::SyncDuties { epoch: epoch.next(), duties: Ok(Vec::new()) });
    let no_members = operator.receive(BeaconResponse::SyncDuties { epoch, duties: Ok(Vec::new()) });
    assert!(
        !alarms(&no_members).keys().any(|alarm| matches!(alarm, Alarm::Due(_))),
        "no validator is a member"
    );
    assert_eq!(asks(&operator.start_slot(SLOT + 1)), 0);
}

#[test]
fn selection_proof_of_each_slot_is_sent_before_the_slot() {
    let first = 2 * SLOTS_PER_EPOCH;
    let end = first + 3 * SLOTS_PER_EPOCH;
    let mut operator = Operator { all_outputs: true, ..Operator::new(cluster(1)) };
    let mut sent_in = std::collections::BTreeMap::new();
    for number in first..end {
        let mut outputs = operator.start_slot(number);
        while let Some(output) = outputs.pop() {
            let input = match output {
                Output::SendBeaconRequest(request) => Input::BeaconResponse(match request.query {
                    BeaconRequest::Validators { .. } => {
                        BeaconResponse::Validators(Ok(vec![record(0)]))
                    }
                    BeaconRequest::SyncDuties { epoch, .. } => {
                        BeaconResponse::SyncDuties { epoch, duties: Ok(members(1)) }
                    }
                    _ => continue,
                }),
                Output::Sign(request) => Input::Signed(crate::support::sign(&request)),
                Output::SendPartials(set) => {
                    sent_in.insert(set.duty, number);
                    continue;
                }
                _ => continue,
            };
            outputs.extend(operator.step(input));
        }
    }
    for number in first + 1..end {
        let sent = sent_in[&Duty { slot: slot(number), kind: DutyKind::PrepareSyncContribution }];
        assert!(sent < number, "that of slot {number} is sent in slot {sent}");
    }
}
