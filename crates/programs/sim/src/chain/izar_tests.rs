//! The duties after Izar, signed with a whole small key.

use hearth_crypto::SecretKey;
use hearth_duties::{BeaconRequest, BeaconResponse};
use hearth_testkit::chain_spec;
use hearth_types::{
    ExecutionAddress, ForkName, ForkVersion, NonSlashableMessage, Proposal, ProposerPreferences,
    ScheduledFork, SignedObject, UnixMillis,
};
use hearth_xmss::testing::TestKey;

use super::*;

/// An epoch has two slots, and validator 0 proposes in the first of them.
const IZAR: Epoch = Epoch::new(2);
const FORK: Slot = Slot::new(4);
const REGISTERED: ValidatorIndex = ValidatorIndex::new(0);
const UNREGISTERED: ValidatorIndex = ValidatorIndex::new(1);
const NODE: BeaconNodeId = BeaconNodeId(1);

fn secret(validator: ValidatorIndex) -> SecretKey {
    SecretKey::from_bytes(&[validator.get() as u8 + 1; 32]).unwrap()
}

pub(crate) fn chain_at(slot: Slot) -> (Chain, TestKey) {
    let mut spec = chain_spec(ForkName::Heze, 2);
    let izar =
        ScheduledFork { name: ForkName::Izar, epoch: IZAR, version: ForkVersion::new([9; 4]) };
    let forks = [spec.forks.forks(), &[izar]].concat();
    spec.forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).unwrap();

    let keys = [REGISTERED, UNREGISTERED].map(|validator| secret(validator).public_key());
    let mut chain = Chain::new(spec, keys.to_vec()).with_all_duties();
    let key = TestKey::new(1, 12345);
    chain.register_izar_key(REGISTERED, key.record());
    chain.advance(slot);
    (chain, key)
}

fn sign(key: &TestKey, leaf: u32, root: &[u8; 32]) -> ValidatorSignature {
    key.sign(leaf, &[root.as_slice(), &[0; 8]].concat().try_into().unwrap()).into()
}

/// The attestation of the registered validator in the head slot.
pub(crate) fn vote(chain: &Chain, key: &TestKey, leaf: u32) -> Vote {
    let data = chain.attestation_data(chain.head()).unwrap();
    let signature = sign(key, leaf, &SlashableMessage::vote(chain.spec(), &data).unwrap().root);
    Vote { committee_index: CommitteeIndex::new(0), attester_index: REGISTERED, data, signature }
}

fn bls_vote(chain: &Chain, validator: ValidatorIndex) -> SingleAttestation {
    let data = chain.attestation_data(chain.head()).unwrap();
    let root = SigningRoot::new(SlashableMessage::vote(chain.spec(), &data).unwrap().root);
    let signature = secret(validator).sign(&root).to_bytes();
    let committee_index = CommitteeIndex::new(0);
    SingleAttestation { committee_index, attester_index: validator, data, signature }
}

fn produce(
    chain: &mut Chain,
    key: &TestKey,
    node: BeaconNodeId,
    slot: Slot,
    revealed: Slot,
) -> Proposal {
    let reveal = key.randao_proof(revealed).into();
    chain.produce(node, slot, slot.saturating_sub(1), &reveal, false).unwrap()
}

#[test]
fn duties_are_drawn_at_the_fork_and_only_for_registered_validators() {
    let (mut chain, key) = chain_at(Slot::new(3));
    let ask = |chain: &mut Chain| {
        let validators = vec![REGISTERED, UNREGISTERED];
        let query = BeaconRequest::AttesterDuties { epoch: IZAR, validators };
        match chain.answer(query, ChainView::default(), UnixMillis::new(0)) {
            BeaconResponse::AttesterDuties { duties, .. } => duties.ok(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(ask(&mut chain), None);

    chain.advance(FORK);
    let keys = Vec::from_iter(ask(&mut chain).unwrap().iter().map(|duty| duty.pubkey));
    assert_eq!(keys, [key.record().key.request_key()]);
    assert_eq!(chain.proposers(IZAR).len(), 1);

    let due = chain.served(FORK, false).into_iter().filter(|(_, counts)| counts.due > 0);
    let names = Vec::from_iter(due.map(|(name, _)| name));
    assert_eq!(names, ["block", "payload envelope", "payload attestation"]);
}

#[test]
fn validator_outside_the_core_attests_in_few_epochs() {
    let attestations = |core| {
        let chain = chain_at(FORK).0.with_orbit(Orbit { core, one_in: 8, seed: 1 });
        assert!(chain.duty(REGISTERED, Epoch::new(1)).is_some());
        (2..802).filter_map(|epoch| chain.duty(REGISTERED, Epoch::new(epoch))).count()
    };
    assert_eq!(attestations(1), 800);
    assert!((70..130).contains(&attestations(0)));
}

#[test]
fn blocks_from_the_fork_on_only_include_new_signatures() {
    let (mut chain, key) = chain_at(Slot::new(3));
    chain.submit(bls_vote(&chain, REGISTERED)).unwrap();
    chain.advance(FORK);
    assert_eq!(chain.included_in(FORK), []);

    let invalid = Err(Rejection::BadSignature(REGISTERED));
    assert_eq!(chain.submit(bls_vote(&chain, REGISTERED)), invalid);
    assert_eq!(chain.submit(vote(&chain, &TestKey::new(2, 12345), 9)), invalid);

    let good = vote(&chain, &key, 9);
    chain.submit(good.clone()).unwrap();
    chain.advance(FORK.next());
    assert_eq!(chain.included_in(FORK.next()), [(FORK, REGISTERED)]);
    assert_eq!(chain.vote_signature(FORK, REGISTERED), Some(good.signature));
}

#[test]
fn leaf_that_signs_a_second_message_is_reported() {
    let (mut chain, key) = chain_at(FORK);
    for _repeat in 0..2 {
        chain.submit(vote(&chain, &key, 9)).unwrap();
    }
    assert_eq!(chain.slashable_pairs(), []);

    chain.advance(Slot::new(7));
    chain.submit(vote(&chain, &key, 9)).unwrap();
    let targets = (IZAR, IZAR.next());
    let pair = SlashablePair { validator: REGISTERED, targets, rule: "leaf opened twice" };
    assert_eq!(chain.slashable_pairs(), [pair]);
}

#[test]
fn block_needs_its_reveal_and_its_whole_body() {
    let (chain, key) = chain_at(FORK);
    let mut chain = chain.with_izar_signatures(10);
    let now = chain.spec().payload_due(FORK);
    let publish = |chain: &mut Chain, block: &Proposal, leaf| {
        let root = SlashableMessage::block(chain.spec(), &block.header).unwrap().root;
        chain.publish_block(block, &sign(&key, leaf, &root), chain.spec().slot_start(FORK))
    };

    let wrong = produce(&mut chain, &key, NODE, FORK, FORK.next());
    assert_eq!(publish(&mut chain, &wrong, 1), Err(Rejection::Elsewhere("RANDAO proof")));

    let block = produce(&mut chain, &key, NODE, FORK, FORK);
    assert!(block.bytes.len() > 10 * ValidatorSignature::XMSS_BYTES);
    let short = block.shortened(&chain.spec().preset).unwrap();
    assert_eq!(publish(&mut chain, &short, 2), Err(Rejection::Elsewhere("short form")));
    publish(&mut chain, &block, 2).unwrap();
    assert_eq!(chain.block_signature(FORK).unwrap().leaf(), Some(2));

    let message = NonSlashableMessage::Payload { slot: FORK, root: block.payload.unwrap().root };
    let signature = sign(&key, 3, message.signing_root(chain.spec()).unwrap().as_bytes());
    let envelope = block.signed_payload(&signature).unwrap();
    chain.submit_envelope(NODE, &envelope.bytes, envelope.with_blobs, now).unwrap();
    assert_eq!(chain.paid_in(FORK), Some(ExecutionAddress::new([0; 20])));
}

#[test]
fn preferences_of_the_first_epoch_stay_with_the_beacon_node_that_got_them() {
    let [preferred, default] = [1, 2].map(|byte| ExecutionAddress::new([byte; 20]));
    let other = BeaconNodeId(2);

    for (slot, at_other) in [(Slot::new(5), default), (Slot::new(6), preferred)] {
        let (mut chain, key) = chain_at(FORK);
        chain.register_izar_key(UNREGISTERED, key.record());
        chain.set_default_fee_recipient(other, default);
        let message = ProposerPreferences {
            dependent_root: chain.dependent_root(chain.spec().epoch_of(slot)),
            proposal_slot: slot,
            validator_index: chain.proposer(slot).unwrap().validator_index,
            fee_recipient: preferred,
            target_gas_limit: 1,
        };

        let wrong = SignedObject { message, signature: sign(&key, 4, &[0; 32]) };
        assert_eq!(
            (chain.receive_preferences(NODE, &wrong), chain.preferences(slot)),
            (Ok(()), None)
        );

        let root = NonSlashableMessage::ProposerPreferences(message).signing_root(chain.spec());
        let signed = SignedObject { message, signature: sign(&key, 5, root.unwrap().as_bytes()) };
        chain.receive_preferences(NODE, &signed).unwrap();
        let paid =
            [NODE, other].map(|node| produce(&mut chain, &key, node, slot, slot).fee_recipient);
        assert_eq!(paid, [preferred, at_other], "slot {slot}");
    }
}
