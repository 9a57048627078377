//! Who publishes a payload that stays out of consensus, and who gets its envelope.

use std::sync::Arc;

use hearth_duties::{BeaconRequest, BeaconResponse, DutyEvent, DutyMessage, Failure, SignedDuty};
use hearth_obol_duties::{Alarm, ClientWork, ConsensusMessage, Input, Output, PayloadHandover};
use hearth_qbft::{Message, MessageKind};
use hearth_types::{
    BlockHeader, BlockSizes, DutyKind, ExecutionAddress, NonSlashableMessage, Proposal, Root,
    SignatureBytes,
};

use crate::gloas::{proposing, spec};
use crate::service::{PAID, SLOT, about_block, complete_with_peers, duty_of_kind, value_of};
use crate::support::{
    self, Operator, alarms, group_signature_of, index, misbehaved, operator, queries, slot,
};

const SIZES: BlockSizes = BlockSizes { block_bytes: 100, payload_bytes: 5_000, blobs: 1 };

/// A block that pays [`PAID`]. Each beacon node builds its own.
pub(crate) fn block(beacon_node: u8) -> Arc<Proposal> {
    block_paying(beacon_node, PAID)
}

pub(crate) fn block_paying(beacon_node: u8, fee_recipient: ExecutionAddress) -> Arc<Proposal> {
    let header = BlockHeader {
        slot: slot(SLOT),
        proposer_index: index(0),
        parent_root: Root::new([1; 32]),
        state_root: Root::new([beacon_node; 32]),
        body_root: Root::new([0; 32]),
    };
    let minimal = Proposal::minimal_gloas(&spec(), &header, fee_recipient).unwrap();
    Arc::new(minimal.padded(&spec(), SIZES).unwrap())
}

pub(crate) fn short(block: &Proposal) -> Arc<Proposal> {
    Arc::new(block.shortened(&spec().preset).unwrap())
}

/// An operator whose beacon node has built `block(1)`. Operator 2 leads.
pub(crate) fn with_own_block() -> Operator {
    let mut us = proposing();
    let _proposed = us.receive(BeaconResponse::Block { slot: slot(SLOT), proposal: Ok(block(1)) });
    us
}

pub(crate) fn decide(us: &mut Operator, block: &Proposal) -> Vec<Output> {
    let value = value_of(&short(block));
    let commit = |from| about_block(MessageKind::Commit, from, &value);
    [2, 3, 4].into_iter().flat_map(|from| us.step(commit(from))).collect()
}

pub(crate) fn sign_block(us: &mut Operator, decided: &[Output], block: &Proposal) -> Vec<Output> {
    let root = block.header.signing_root(&spec()).unwrap();
    let message = DutyMessage::Block(short(block));
    complete_with_peers(us, decided, DutyKind::Proposer, &message, &root)
}

pub(crate) fn sign_payload(us: &mut Operator, decided: &[Output], block: &Proposal) -> Vec<Output> {
    let root = block.payload.unwrap().root;
    let signed = NonSlashableMessage::Payload { slot: slot(SLOT), root };
    let message = DutyMessage::Payload { slot: slot(SLOT), root };
    let root = signed.signing_root(&spec()).unwrap();
    complete_with_peers(us, decided, DutyKind::Payload, &message, &root)
}

fn request(us: &mut Operator, from: u8) -> Vec<Output> {
    us.step(Input::EnvelopeRequested { from: operator(from), slot: slot(SLOT) })
}

pub(crate) fn published(outputs: &[Output]) -> Vec<Arc<Proposal>> {
    let payload = |query| match query {
        BeaconRequest::Submit { finished: SignedDuty::Payload(block, _), .. } => Some(block),
        _ => None,
    };
    queries(outputs).into_iter().filter_map(payload).collect()
}

/// The failure in the only result that the outputs report.
pub(crate) fn failure(outputs: &[Output]) -> Option<Failure> {
    let results = outputs.iter().filter_map(|output| match output {
        Output::Report(DutyEvent::Finished { failure, .. }) => Some(failure),
        _ => None,
    });
    let [failure] = Vec::from_iter(results)[..] else { panic!("{outputs:?}") };
    failure.clone()
}

/// The operators that get the envelope once the requests have waited.
fn served(us: &mut Operator) -> Vec<u8> {
    let recipient = |output| match output {
        Output::SendEnvelope(to, _) => Some(to.share().get()),
        _ => None,
    };
    let outputs = us.fire(Alarm::Recheck(duty_of_kind(DutyKind::Payload)));
    outputs.into_iter().filter_map(recipient).collect()
}

#[test]
fn only_the_holder_publishes_the_payload_even_if_it_did_not_lead() {
    for (decided_block, holds) in [(block(1), true), (block(2), false)] {
        let mut us = with_own_block();
        let decided = decide(&mut us, &decided_block);
        sign_block(&mut us, &decided, &decided_block);
        let published = published(&sign_payload(&mut us, &decided, &decided_block));
        assert!(published == if holds { vec![block(1)] } else { vec![] }, "holds: {holds}");

        // The holder's beacon node hasn't responded, but the others have nothing left to do.
        let outputs = us.fire(Alarm::Expired(duty_of_kind(DutyKind::Payload)));
        assert_eq!(failure(&outputs).is_some(), holds);
    }
}

#[test]
fn payload_waits_until_its_block_is_signed_or_on_chain() {
    let signed_here = |us: &mut Operator, decided: &[Output]| sign_block(us, decided, &block(1));
    let seen =
        |us: &mut Operator, _: &[Output]| us.step(Input::Head(slot(SLOT), Root::new([9; 32])));
    for block_appears in [signed_here, seen] {
        let mut us = with_own_block();
        let decided = decide(&mut us, &block(1));
        assert!(published(&sign_payload(&mut us, &decided, &block(1))).is_empty());
        assert!(published(&block_appears(&mut us, &decided)) == [block(1)]);
    }
}

#[test]
fn payload_of_a_missed_block_is_missed_for_the_same_reason() {
    for decided_block in [block(1), block(2)] {
        let mut us = with_own_block();
        let decided = decide(&mut us, &decided_block);
        let of_block = failure(&us.fire(Alarm::Expired(duty_of_kind(DutyKind::Proposer))));
        assert!(published(&sign_payload(&mut us, &decided, &decided_block)).is_empty());

        let of_payload = failure(&us.fire(Alarm::Expired(duty_of_kind(DutyKind::Payload))));
        assert_eq!(of_payload.as_ref().unwrap().detail, "our signer hasn't responded");
        assert_eq!(of_payload, of_block);
    }
}

/// The holder of `block(1)`, which has submitted its payload. Operators 2 and 3 have signed it.
fn submitting() -> (Operator, Vec<Output>) {
    let mut us = with_own_block();
    let decided = decide(&mut us, &block(1));
    sign_block(&mut us, &decided, &block(1));
    let outputs = sign_payload(&mut us, &decided, &block(1));
    (us, outputs)
}

pub(crate) fn handover(block: &Proposal) -> PayloadHandover {
    let signed =
        NonSlashableMessage::Payload { slot: slot(SLOT), root: block.payload.unwrap().root };
    let signature = group_signature_of(0, &signed.signing_root(&spec()).unwrap());
    PayloadHandover {
        slot: slot(SLOT),
        contents: Arc::clone(&block.bytes),
        signature: signature.into(),
    }
}

/// The operators that get `block(1)` to publish.
fn handed_to(outputs: Vec<Output>) -> Vec<u8> {
    let recipient = |output| match output {
        Output::HandOverPayload(to, sent) if sent == handover(&block(1)) => Some(to.share().get()),
        _ => None,
    };
    outputs.into_iter().filter_map(recipient).collect()
}

#[test]
fn refused_payload_goes_to_one_connected_peer_that_has_signed_it() {
    for (disconnected, expected) in [(vec![], vec![2]), (vec![2], vec![3]), (vec![2, 3], vec![])] {
        let (mut us, _) = submitting();
        for number in &disconnected {
            us.step(Input::Disconnected(operator(*number)));
        }

        let outputs = us.step(Input::PayloadRefused(slot(SLOT)));
        assert_eq!(handed_to(outputs), expected, "without {disconnected:?}");
        assert_eq!(handed_to(us.fire(Alarm::HandOverPayload(slot(SLOT)))), [0; 0], "only once");
    }
}

#[test]
fn unanswered_payload_goes_to_a_peer_while_it_can_still_be_on_time() {
    let alarm = Alarm::HandOverPayload(slot(SLOT));
    let after = |ms| spec().slot_start(slot(SLOT)).saturating_add(ms);
    for (name, is_accepted, after_ms, expected) in [
        ("no answer", false, 4_500, vec![2]),
        ("accepted", true, 4_500, vec![]),
        ("too late", false, 6_000, vec![]),
    ] {
        let (mut us, submitted) = submitting();
        assert_eq!(alarms(&submitted)[&alarm], after(4_500));
        if is_accepted {
            let duty = duty_of_kind(DutyKind::Payload);
            us.receive(BeaconResponse::Submitted { duty, validators: 1, outcome: Ok(()) });
        }

        us.now = after(after_ms);
        assert_eq!(handed_to(us.fire(alarm)), expected, "{name}");
    }
}

#[test]
fn peer_only_publishes_the_decided_payload_with_its_signature_and_blobs() {
    let valid = handover(&block(2));
    let receive = |us: &mut Operator, from, handover| {
        us.step(Input::PayloadHandedOver { from: operator(from), handover })
    };
    let decided_block = block(2);
    let (bare_block, envelope) = decided_block.block_and_envelope();
    let without_blobs = Proposal::with_payload(bare_block, envelope.unwrap()).into();

    for (name, invalid) in [
        ("another payload", PayloadHandover { contents: block(3).bytes.clone(), ..valid.clone() }),
        ("no blobs", PayloadHandover { contents: without_blobs, ..valid.clone() }),
        ("no block", PayloadHandover { contents: [7; 9].into(), ..valid.clone() }),
        (
            "another signature",
            PayloadHandover { signature: handover(&block(3)).signature, ..valid.clone() },
        ),
        (
            "no signature",
            PayloadHandover { signature: SignatureBytes::new([0; 96]).into(), ..valid.clone() },
        ),
    ] {
        let mut us = with_own_block();
        assert!(receive(&mut us, 2, valid.clone()).is_empty(), "nothing was decided");
        decide(&mut us, &block(2));

        let outputs = receive(&mut us, 3, invalid);
        assert!(published(&outputs).is_empty(), "{name}");
        assert_eq!(misbehaved(&outputs).len(), 1, "{name}");
        assert!(receive(&mut us, 3, valid.clone()).is_empty(), "each peer gets one try");
        assert!(published(&receive(&mut us, 2, valid.clone())) == [block(2)], "{name}");
    }
}

#[test]
fn new_connection_repeats_the_request_for_an_envelope_and_its_answer() {
    let is_request = |output: &Output| matches!(output, Output::RepeatEnvelopeRequest(..));
    let mut us = with_own_block();
    let decided = decide(&mut us, &block(1));
    sign_block(&mut us, &decided, &block(1));
    request(&mut us, 2);
    assert_eq!(served(&mut us), [2]);

    assert!(us.step(Input::Connected(operator(2))).iter().any(is_request));
    assert_eq!(served(&mut us), [2]);

    sign_payload(&mut us, &decided, &block(1));
    assert!(!us.step(Input::Connected(operator(2))).iter().any(is_request), "we have signed");
    assert_eq!(served(&mut us), [0; 0]);
}

#[test]
fn commits_without_their_block_wait_for_it() {
    let mut us = with_own_block();
    let value = value_of(&short(&block(2)));
    let is_decision = |output: &Output| matches!(output, Output::Report(DutyEvent::Decided { .. }));

    for from in [2, 3, 4] {
        let signed = support::signed(support::vote(MessageKind::Commit, from, 1, Some(&value)));
        let message = ConsensusMessage {
            duty: duty_of_kind(DutyKind::Proposer),
            message: Message { signed, justification: Vec::new() },
            values: Vec::new(),
        };
        assert!(!us.step(support::consensus(from, message)).iter().any(is_decision));
    }
    assert!(us.step(about_block(MessageKind::PrePrepare, 2, &value)).iter().any(is_decision));
}

#[test]
fn envelope_is_served_once_per_peer_and_only_while_it_lacks_its_signature() {
    let mut us = with_own_block();
    let alarm = Alarm::Recheck(duty_of_kind(DutyKind::Payload));
    assert!(alarms(&request(&mut us, 2)).contains_key(&alarm));

    let decided = decide(&mut us, &block(1));
    assert_eq!(served(&mut us), [0; 0], "the block goes first");
    sign_block(&mut us, &decided, &block(1));
    assert_eq!(served(&mut us), [2]);

    assert!(request(&mut us, 2).is_empty());
    request(&mut us, 3);
    assert_eq!(served(&mut us), [3]);

    request(&mut us, 4);
    sign_payload(&mut us, &decided, &block(1));
    assert_eq!(served(&mut us), [0; 0], "the others were enough");
}

#[test]
fn validator_client_only_gets_the_decided_envelope() {
    let envelope = |block: &Proposal| block.block_and_envelope().1.unwrap().to_vec();
    let mut work = ClientWork::default();
    let offer = |work: &mut ClientWork, from, block: &Proposal| {
        work.offer_envelope(&spec(), operator(from), slot(SLOT), envelope(block));
        work.envelope(slot(SLOT)).map(|bytes| bytes.to_vec())
    };

    assert_eq!(offer(&mut work, 2, &block(1)), None, "nothing was decided");
    work.expect_envelope(&short(&block(1)));
    assert_eq!(offer(&mut work, 2, &block(2)), None, "another envelope");
    assert_eq!(offer(&mut work, 2, &block(1)), None, "each peer gets one try");
    assert_eq!(offer(&mut work, 3, &block(1)), Some(envelope(&block(1))));
}
