//! What the chain accepts and rejects of the duties that Gloas adds.

use hearth_crypto::SecretKey;
use hearth_testkit::chain_spec;
use hearth_types::{
    BlockSizes, ExecutionAddress, ForkName, NonSlashableMessage, PayloadAttestationMessage,
    PayloadStatus, Proposal, ProposerPreferences, SignedExecutionPayloadEnvelope, SignedObject,
};

use super::*;

/// In this slot, `PROPOSER` also has the payload attestation.
const SLOT: Slot = Slot::new(10);
const PROPOSER: ValidatorIndex = ValidatorIndex::new(0);
const OTHER: ValidatorIndex = ValidatorIndex::new(1);
const NODE: BeaconNodeId = BeaconNodeId(1);
const RECIPIENT: ExecutionAddress = ExecutionAddress::new([0xfe; 20]);
const NOBODY: ExecutionAddress = ExecutionAddress::new([0; 20]);
const UNKNOWN_ROOT: Root = Root::new([9; 32]);

#[test]
fn wrong_preferences_are_rejected() {
    let mut chain = chain_before_proposal();
    let good = preferences(&chain);
    let for_slot = |proposal_slot| ProposerPreferences { proposal_slot, ..good };
    let [past, distant] = [8, 16].map(Slot::new);

    for (message, signer, expected) in [
        (good, OTHER, Err(Rejection::BadSignature(PROPOSER))),
        (for_slot(past), PROPOSER, Err(Rejection::OutOfTime(past))),
        (for_slot(distant), PROPOSER, Err(Rejection::OutOfTime(distant))),
        (
            ProposerPreferences { validator_index: OTHER, ..good },
            OTHER,
            Err(Rejection::NotItsTurn { validator: OTHER, slot: SLOT }),
        ),
        (
            ProposerPreferences { dependent_root: UNKNOWN_ROOT, ..good },
            PROPOSER,
            Err(Rejection::Elsewhere("dependent root")),
        ),
        (good, PROPOSER, Ok(())),
        (good, PROPOSER, Ok(())),
        (
            ProposerPreferences { fee_recipient: NOBODY, ..good },
            PROPOSER,
            Err(Rejection::ConflictingPreferences(SLOT)),
        ),
    ] {
        assert_eq!(submit_preferences(&mut chain, message, signer), expected);
    }
    assert_eq!(chain.preferences(SLOT), Some(good));
}

#[test]
fn fee_recipient_comes_only_from_preferences_that_the_beacon_node_has() {
    let mut chain = chain_before_proposal();
    let good = preferences(&chain);
    let paid =
        |chain: &mut Chain| [NODE, BeaconNodeId(2)].map(|node| produce(chain, node).fee_recipient);

    chain.prepare(NODE, PROPOSER, RECIPIENT);
    assert_eq!(paid(&mut chain), [NOBODY, NOBODY]);

    submit_preferences(&mut chain, good, PROPOSER).unwrap();
    assert_eq!(paid(&mut chain), [RECIPIENT, RECIPIENT]);

    chain.restart_beacon_node(NODE);
    assert_eq!(paid(&mut chain), [NOBODY, RECIPIENT]);

    chain.restart_beacon_node(BeaconNodeId(2));
    submit_preferences(&mut chain, good, PROPOSER).unwrap();
    assert_eq!(paid(&mut chain), [RECIPIENT, NOBODY], "gossip doesn't repeat them");

    chain.reorg(7, true);
    assert_eq!(paid(&mut chain), [NOBODY, NOBODY], "the dependent root has changed");
}

#[test]
fn block_pays_only_with_its_own_envelope_signed_by_the_proposer() {
    let mut chain = chain_before_proposal();
    let other_block = produce(&mut chain, NODE);
    let good = preferences(&chain);
    submit_preferences(&mut chain, good, PROPOSER).unwrap();
    chain.advance(SLOT);
    let block = produce(&mut chain, NODE);
    assert_eq!(
        submit_envelope(&mut chain, &block, PROPOSER),
        Err(Rejection::Elsewhere("envelope's block"))
    );

    publish_block(&mut chain, &block);
    assert_eq!(
        submit_envelope(&mut chain, &other_block, PROPOSER),
        Err(Rejection::Elsewhere("payload"))
    );
    assert_eq!(submit_envelope(&mut chain, &block, OTHER), Err(Rejection::BadSignature(PROPOSER)));
    assert_eq!(chain.paid_in(SLOT), None);
    assert!(!chain.payload_status(SLOT).unwrap().payload_present);

    assert_eq!(submit_envelope(&mut chain, &block, PROPOSER), Ok(()));
    assert_eq!(chain.paid_in(SLOT), Some(RECIPIENT));
    assert!(chain.payload_status(SLOT).unwrap().payload_present);

    chain.advance(SLOT.next());
    assert_eq!(submit_envelope(&mut chain, &block, PROPOSER), Err(Rejection::OutOfTime(SLOT)));
}

#[test]
fn payload_counts_only_between_the_import_and_its_deadline() {
    for (after_ms, expected, is_paid) in [
        (299, Err(Chain::UNKNOWN_BLOCK), false),
        (300, Ok(()), true),
        (6_000, Ok(()), true),
        (6_001, Ok(()), false),
    ] {
        let (mut chain, envelope) = chain_with_block(BlockSizes::default());
        let now = chain.spec().slot_start(SLOT).saturating_add(after_ms);
        assert_eq!(chain.submit_envelope(NODE, &envelope.bytes, true, now), expected);
        assert_eq!(chain.paid_in(SLOT).is_some(), is_paid, "after {after_ms} ms");
    }
}

#[test]
fn early_envelope_can_be_sent_again_unless_the_beacon_node_has_queued_it() {
    for (queues, expected) in [(false, Ok(())), (true, Err(Rejection::DuplicateEnvelope(SLOT)))] {
        let (mut chain, envelope) = chain_with_block(BlockSizes::default());
        if queues {
            chain.queue_early_envelopes(NODE);
        }

        let outcomes = [chain.spec().slot_start(SLOT), chain.spec().payload_due(SLOT)]
            .map(|now| chain.submit_envelope(NODE, &envelope.bytes, true, now));
        assert_eq!(outcomes, [Err(Chain::UNKNOWN_BLOCK), expected]);
        assert_eq!(chain.paid_in(SLOT).is_some(), !queues);
    }
}

#[test]
fn beacon_node_that_only_keeps_its_last_payload_loses_an_earlier_one() {
    for (published, is_paid) in [(0, false), (1, true)] {
        let mut chain = chain_before_proposal();
        chain.advance(SLOT);
        chain.keep_only_last_payload(NODE);
        let blocks = [produce(&mut chain, NODE), produce(&mut chain, NODE)];

        publish_block(&mut chain, &blocks[published]);
        assert_eq!(submit_envelope(&mut chain, &blocks[published], PROPOSER), Ok(()));
        assert_eq!(chain.paid_in(SLOT).is_some(), is_paid, "block {published}");
    }
}

#[test]
fn envelope_needs_its_blobs_except_at_the_beacon_node_that_built_it() {
    let (mut chain, full) = chain_with_block(BlockSizes { blobs: 1, ..BlockSizes::default() });
    let offset = |at: usize| u32::from_le_bytes(full.bytes[at..at + 4].try_into().unwrap());
    let bare = &full.bytes[offset(0) as usize..offset(4) as usize];
    let mut damaged = full.bytes.clone();
    *damaged.last_mut().unwrap() ^= 1;

    let other_node = BeaconNodeId(2);
    let now = chain.spec().payload_due(SLOT);
    for (node, bytes, with_blobs, expected) in [
        (other_node, bare, false, Err(Rejection::MissingBlobs)),
        (other_node, &damaged[..], true, Err(Rejection::MissingBlobs)),
        (other_node, &full.bytes[..], true, Ok(())),
        (NODE, bare, false, Ok(())),
    ] {
        assert_eq!(chain.submit_envelope(node, bytes, with_blobs, now), expected);
        assert_eq!(chain.paid_in(SLOT).is_some(), expected.is_ok());
    }
}

#[test]
fn wrong_payload_attestations_are_rejected() {
    let mut chain = chain_before_proposal();
    chain.advance(SLOT);
    let good = chain.payload_status(SLOT).unwrap();
    let old = chain.payload_status(Slot::new(5)).unwrap();
    let for_block = |beacon_block_root| PayloadStatus { beacon_block_root, ..good };

    for (data, validator_index, signer, expected) in [
        (good, PROPOSER, OTHER, Err(Rejection::BadSignature(PROPOSER))),
        (
            good,
            OTHER,
            OTHER,
            Err(Rejection::NotInPayloadCommittee { validator: OTHER, slot: SLOT }),
        ),
        (old, OTHER, OTHER, Err(Rejection::OutOfTime(old.slot))),
        (for_block(UNKNOWN_ROOT), PROPOSER, PROPOSER, Err(Rejection::Elsewhere("block"))),
        (for_block(old.beacon_block_root), PROPOSER, PROPOSER, Err(Rejection::Elsewhere("block"))),
        (good, PROPOSER, PROPOSER, Ok(())),
    ] {
        let signature = sign(&chain, NonSlashableMessage::PayloadAttestation(data), signer);
        let message = PayloadAttestationMessage { validator_index, data, signature };
        assert_eq!(chain.submit_payload_attestation(&message.into()), expected);
        assert_eq!(
            chain.payload_attestation_counts(SLOT),
            DutyCounts::single(true, expected.is_ok())
        );
    }
}

#[test]
fn attestation_in_an_empty_slot_says_whether_the_last_block_has_its_payload() {
    let mut chain = Chain::new(chain_spec(ForkName::Gloas, 4), Vec::new());
    chain.leave_empty([3, 5]);
    chain.advance(SLOT);

    // The payload of slot 4 is withheld.
    let indexes =
        [2, 3, 5].map(|slot| chain.attestation_data(Slot::new(slot)).unwrap().index.get());
    assert_eq!(indexes, [0, 1, 0]);
}

fn chain_before_proposal() -> Chain {
    let keys = [PROPOSER, OTHER].map(|validator| secret(validator).public_key());
    let mut chain = Chain::new(chain_spec(ForkName::Gloas, 4), keys.into()).with_all_duties();
    chain.advance(SLOT.saturating_sub(1));
    chain
}

/// A chain on which [`NODE`] has published its block at the start of [`SLOT`], and that block's
/// signed envelope.
fn chain_with_block(sizes: BlockSizes) -> (Chain, SignedExecutionPayloadEnvelope) {
    let mut chain = chain_before_proposal().with_block_sizes(sizes);
    chain.advance(SLOT);
    let block = produce(&mut chain, NODE);
    publish_block(&mut chain, &block);
    let envelope = signed_envelope(&chain, &block, PROPOSER);
    (chain, envelope)
}

fn secret(validator: ValidatorIndex) -> SecretKey {
    SecretKey::from_bytes(&[validator.get() as u8 + 1; 32]).unwrap()
}

fn sign(chain: &Chain, message: NonSlashableMessage, signer: ValidatorIndex) -> SignatureBytes {
    secret(signer).sign(&message.signing_root(chain.spec()).unwrap()).to_bytes()
}

fn preferences(chain: &Chain) -> ProposerPreferences {
    ProposerPreferences {
        dependent_root: chain.root_at(Slot::new(3)),
        proposal_slot: SLOT,
        validator_index: PROPOSER,
        fee_recipient: RECIPIENT,
        target_gas_limit: 200_000_000,
    }
}

fn submit_preferences(
    chain: &mut Chain,
    message: ProposerPreferences,
    signer: ValidatorIndex,
) -> Result<(), Rejection> {
    let signature = sign(chain, NonSlashableMessage::ProposerPreferences(message), signer);
    chain.submit_preferences(NODE, &SignedObject { message, signature }.into())
}

fn produce(chain: &mut Chain, node: BeaconNodeId) -> Proposal {
    let reveal =
        sign(chain, NonSlashableMessage::Randao { epoch: chain.spec().epoch_of(SLOT) }, PROPOSER);
    chain.produce(node, SLOT, SLOT.saturating_sub(1), &reveal.into(), false).unwrap()
}

fn publish_block(chain: &mut Chain, block: &Proposal) {
    let signature = secret(PROPOSER).sign(&block.header.signing_root(chain.spec()).unwrap());
    let now = chain.spec().slot_start(SLOT);
    chain.publish_block(block, &signature.to_bytes().into(), now).unwrap();
}

fn signed_envelope(
    chain: &Chain,
    block: &Proposal,
    signer: ValidatorIndex,
) -> SignedExecutionPayloadEnvelope {
    let message = NonSlashableMessage::Payload { slot: SLOT, root: block.payload.unwrap().root };
    block.signed_payload(&sign(chain, message, signer).into()).unwrap()
}

fn submit_envelope(
    chain: &mut Chain,
    block: &Proposal,
    signer: ValidatorIndex,
) -> Result<(), Rejection> {
    let envelope = signed_envelope(chain, block, signer);
    let now = chain.spec().payload_due(SLOT);
    chain.submit_envelope(NODE, &envelope.bytes, envelope.with_blobs, now)
}
