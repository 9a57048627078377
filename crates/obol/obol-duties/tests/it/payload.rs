//! Who publishes a payload that stays out of consensus, and who gets its envelope.

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_duties::{BeaconRequest, BeaconResponse, DutyEvent, DutyMessage, SignedDuty};
use hearth_obol_duties::{Alarm, ClientWork, ConsensusMessage, Input, Output};
use hearth_qbft::{Message, MessageKind};
use hearth_types::{BlockHeader, BlockSizes, DutyKind, NonSlashableMessage, Proposal, Root};

use crate::gloas::{proposing, spec};
use crate::service::{PAID, SLOT, about_block, complete_with_peers, duty_of_kind, value_of};
use crate::support::{self, Operator, alarms, index, operator, queries, slot};

const SIZES: BlockSizes = BlockSizes { block_bytes: 100, payload_bytes: 5_000, blobs: 1 };

/// A block that pays [`PAID`]. Each beacon node builds its own.
fn block(beacon_node: u8) -> Arc<Proposal> {
    let header = BlockHeader {
        slot: slot(SLOT),
        proposer_index: index(0),
        parent_root: Root::new([1; 32]),
        state_root: Root::new([beacon_node; 32]),
        body_root: Root::new([0; 32]),
    };
    let minimal = Proposal::minimal_gloas(&spec(), &header, PAID).unwrap();
    Arc::new(minimal.padded(&spec(), SIZES).unwrap())
}

fn short(block: &Proposal) -> Arc<Proposal> {
    Arc::new(block.shortened(&spec().preset).unwrap())
}

/// An operator whose beacon node has built `block(1)`. Operator 2 leads.
fn with_own_block() -> Operator {
    let mut us = proposing();
    us.workflow.set_short_form_readers(&BTreeSet::from([2, 3, 4].map(operator)));
    let _proposed = us.receive(BeaconResponse::Block { slot: slot(SLOT), proposal: Ok(block(1)) });
    us
}

fn decide(us: &mut Operator, block: &Proposal) -> Vec<Output> {
    let value = value_of(&short(block));
    let commit = |from| about_block(MessageKind::Commit, from, &value);
    [2, 3, 4].into_iter().flat_map(|from| us.step(commit(from))).collect()
}

fn sign_block(us: &mut Operator, decided: &[Output], block: &Proposal) {
    let root = block.header.signing_root(&spec()).unwrap();
    let message = DutyMessage::Block(short(block));
    complete_with_peers(us, decided, DutyKind::Proposer, &message, &root);
}

fn sign_payload(us: &mut Operator, decided: &[Output], block: &Proposal) -> Vec<Output> {
    let root = block.payload.unwrap().root;
    let signed = NonSlashableMessage::Payload { slot: slot(SLOT), root };
    let message = DutyMessage::Payload { slot: slot(SLOT), root };
    let root = signed.signing_root(&spec()).unwrap();
    complete_with_peers(us, decided, DutyKind::Payload, &message, &root)
}

fn request(us: &mut Operator, from: u8) -> Vec<Output> {
    us.step(Input::EnvelopeRequested { from: operator(from), slot: slot(SLOT) })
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
        let outputs = sign_payload(&mut us, &decided, &decided_block);

        let published = |query| match query {
            BeaconRequest::Submit { finished: SignedDuty::Payload(block, _), .. } => Some(block),
            _ => None,
        };
        let published = Vec::from_iter(queries(&outputs).into_iter().filter_map(published));
        assert!(published == if holds { vec![block(1)] } else { vec![] }, "holds: {holds}");

        // The holder's beacon node hasn't responded, but the others have nothing left to do.
        let outputs = us.fire(Alarm::Expired(duty_of_kind(DutyKind::Payload)));
        let [Output::Report(DutyEvent::Finished { failure, .. })] = &outputs[..] else {
            panic!("{outputs:?}")
        };
        assert_eq!(failure.is_some(), holds);
    }
}

#[test]
fn votes_repeat_the_block_only_while_a_connected_peer_needs_that() {
    for (readers, disconnected, repeats) in
        [(vec![2, 3, 4], None, false), (vec![2, 3], None, true), (vec![2, 3], Some(4), false)]
    {
        let mut us = proposing();
        us.workflow.set_short_form_readers(&readers.iter().copied().map(operator).collect());
        if let Some(number) = disconnected {
            let _skipped = us.step(Input::Disconnected(operator(number)));
        }

        let outputs = us.step(about_block(MessageKind::PrePrepare, 2, &value_of(&block(2))));
        let [prepare] = &support::drafts(&outputs)[..] else { panic!("{outputs:?}") };
        assert_eq!(!prepare.values.is_empty(), repeats, "{readers:?} {disconnected:?}");
    }
}

#[test]
fn peer_that_only_needs_whole_blocks_during_a_proposal_is_named_for_five_minutes() {
    let mut us = proposing();
    us.workflow.set_short_form_readers(&BTreeSet::from([2, 3].map(operator)));
    let _proposed = us.receive(BeaconResponse::Block { slot: slot(SLOT), proposal: Ok(block(1)) });
    us.workflow.set_short_form_readers(&BTreeSet::from([2, 3, 4].map(operator)));

    let start = spec().slot_start(slot(SLOT));
    let named_after = |ms| us.workflow.peers_risking_large_blocks(start.saturating_add(ms));
    assert_eq!(named_after(299_000), [operator(4)]);
    assert_eq!(named_after(300_000), []);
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
