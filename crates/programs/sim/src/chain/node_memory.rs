//! What a single beacon node has been told, and forgets when it restarts: fee recipients, subnet
//! subscriptions, and the messages that were submitted to it.
//!
//! A beacon node only receives the gossip of the subnets that it has subscribed to. Without a
//! subscription, it can only aggregate the messages that were submitted to it directly.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{Epoch, ExecutionAddress, Slot, SyncCommitteeMessage, ValidatorIndex};

use super::{BeaconNodeId, Chain, INCLUSION_WINDOW, Rejection, Vote};

#[derive(Debug, Default)]
pub(super) struct NodeMemory {
    /// The fee recipient of each validator, before Gloas.
    pub(super) fee_recipients: BTreeMap<ValidatorIndex, ExecutionAddress>,
    /// The slots whose committee has an aggregator at this beacon node.
    aggregated_slots: BTreeSet<Slot>,
    /// For each sync subcommittee, the first epoch that its subscription doesn't cover.
    sync_subscriptions: BTreeMap<u64, Epoch>,
    attestations: Submitted,
    sync_votes: Submitted,
}

/// The slot and validator of recently submitted messages.
#[derive(Debug, Default)]
struct Submitted(BTreeSet<(Slot, ValidatorIndex)>);

impl Submitted {
    fn insert(&mut self, slot: Slot, validator: ValidatorIndex) {
        self.0.insert((slot, validator));
        let oldest = slot.saturating_sub(INCLUSION_WINDOW);
        while self.0.first().is_some_and(|(first, _)| *first < oldest) {
            self.0.pop_first();
        }
    }
}

impl Chain {
    /// Makes a beacon node forget its subscriptions, fee recipients and proposer preferences, and
    /// the messages that it could aggregate without a subscription.
    pub fn restart_beacon_node(&mut self, node: BeaconNodeId) {
        self.nodes.remove(&node);
        self.forget_preferences(node);
    }

    /// Sets the fee recipient of the blocks that a beacon node builds for a validator before Gloas.
    pub fn prepare(&mut self, node: BeaconNodeId, of: ValidatorIndex, paid: ExecutionAddress) {
        self.memory(node).fee_recipients.insert(of, paid);
    }

    /// Subscribes a beacon node to the attestations of `slot`, for an aggregator.
    pub(crate) fn subscribe_aggregator(&mut self, node: BeaconNodeId, slot: Slot) {
        self.memory(node).aggregated_slots.insert(slot);
    }

    /// Subscribes a beacon node to the subcommittees that have these places in the sync committee,
    /// until the epoch `until` begins.
    pub(crate) fn subscribe_sync_member(
        &mut self,
        node: BeaconNodeId,
        places: &[u64],
        until: Epoch,
    ) {
        let size = self.spec.preset.sync_subcommittee_size().max(1);
        for place in places {
            let end = self.memory(node).sync_subscriptions.entry(place / size).or_default();
            *end = until.max(*end);
        }
    }

    /// Same as [`Self::submit`], through a beacon node.
    pub(crate) fn submit_at(
        &mut self,
        node: BeaconNodeId,
        attestation: Vote,
    ) -> Result<(), Rejection> {
        let slot = attestation.data.slot;
        let attester = attestation.attester_index;
        self.submit(attestation)?;
        self.memory(node).attestations.insert(slot, attester);
        Ok(())
    }

    /// Same as [`Self::submit_sync_vote`], through a beacon node.
    pub(crate) fn submit_sync_vote_at(
        &mut self,
        node: BeaconNodeId,
        vote: &SyncCommitteeMessage,
    ) -> Result<(), Rejection> {
        self.submit_sync_vote(vote)?;
        self.memory(node).sync_votes.insert(vote.slot, vote.validator_index);
        Ok(())
    }

    /// Whether an attestation that the network has accepted reaches this beacon node.
    pub(super) fn receives_attestation(
        &self,
        node: BeaconNodeId,
        slot: Slot,
        attester: ValidatorIndex,
    ) -> bool {
        self.nodes.get(&node).is_some_and(|memory| {
            memory.aggregated_slots.contains(&slot)
                || memory.attestations.0.contains(&(slot, attester))
        })
    }

    /// The same for a sync committee message in the subnet of `subcommittee`.
    pub(super) fn receives_sync_vote(
        &self,
        node: BeaconNodeId,
        subcommittee: u64,
        slot: Slot,
        member: ValidatorIndex,
    ) -> bool {
        self.nodes.get(&node).is_some_and(|memory| {
            let until = memory.sync_subscriptions.get(&subcommittee);
            until.is_some_and(|until| self.spec.epoch_of(slot) < *until)
                || memory.sync_votes.0.contains(&(slot, member))
        })
    }

    fn memory(&mut self, node: BeaconNodeId) -> &mut NodeMemory {
        self.nodes.entry(node).or_default()
    }
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_testkit::chain_spec;
    use hearth_types::{CommitteeIndex, ForkName, NonSlashableMessage, unsigned_attestation};

    use super::*;

    const SLOT: Slot = Slot::new(5);
    const VALIDATOR: ValidatorIndex = ValidatorIndex::new(0);
    const NODES: [BeaconNodeId; 3] = [BeaconNodeId(1), BeaconNodeId(2), BeaconNodeId(3)];

    fn chain_and_key() -> (Chain, SecretKey) {
        let key = SecretKey::from_bytes(&[1; 32]).unwrap();
        let spec = chain_spec(ForkName::Fulu, 4);
        let mut chain = Chain::new(spec, vec![key.public_key()]).with_all_duties();
        chain.advance(SLOT);
        (chain, key)
    }

    #[test]
    fn block_pays_nobody_if_its_beacon_node_lacks_the_fee_recipient() {
        let (mut chain, key) = chain_and_key();
        let randao = NonSlashableMessage::Randao { epoch: Epoch::new(1) };
        let reveal = key.sign(&randao.signing_root(chain.spec()).unwrap()).to_bytes();
        let [recipient, nobody] = [0xfe, 0].map(|byte| ExecutionAddress::new([byte; 20]));

        let [told, restarted, _never_told] = NODES;
        chain.prepare(told, VALIDATOR, recipient);
        chain.prepare(restarted, VALIDATOR, recipient);
        chain.restart_beacon_node(restarted);

        let blocks =
            NODES.map(|node| chain.produce(node, SLOT, Slot::new(4), &reveal.into(), false));
        assert_eq!(blocks.map(|block| block.unwrap().fee_recipient), [recipient, nobody, nobody]);
    }

    #[test]
    fn beacon_node_only_aggregates_its_subnets_and_what_was_submitted_to_it() {
        let (mut chain, key) = chain_and_key();
        let [submitter, subscriber, expired] = NODES;
        chain.subscribe_aggregator(subscriber, SLOT);
        chain.subscribe_sync_member(subscriber, &[0], Epoch::new(2));
        chain.subscribe_aggregator(expired, Slot::new(4));
        chain.subscribe_sync_member(expired, &[0], Epoch::new(1));

        let data = chain.attestation_data(SLOT).unwrap();
        let attestation = hearth_types::SingleAttestation {
            committee_index: CommitteeIndex::new(0),
            attester_index: VALIDATOR,
            data,
            signature: key
                .sign(&unsigned_attestation(chain.spec(), &data).unwrap().root)
                .to_bytes(),
        };
        chain.submit_at(submitter, attestation.into()).unwrap();

        let head = data.beacon_block_root;
        let message =
            NonSlashableMessage::SyncCommitteeMessage { slot: SLOT, beacon_block_root: head };
        let vote = SyncCommitteeMessage {
            slot: SLOT,
            beacon_block_root: head,
            validator_index: VALIDATOR,
            signature: key.sign(&message.signing_root(chain.spec()).unwrap()).to_bytes(),
        };
        chain.submit_sync_vote_at(submitter, &vote).unwrap();

        let assert_aggregates = |chain: &Chain, expected: [bool; 3]| {
            let aggregates = NODES.map(|node| chain.aggregate(node, data.root(), SLOT).is_some());
            let contributions = NODES.map(|node| chain.contribution(node, SLOT, 0, head).is_some());
            assert_eq!([aggregates, contributions], [expected; 2]);
        };
        assert_aggregates(&chain, [true, true, false]);
        assert_eq!(chain.contribution(subscriber, SLOT, 1, head), None, "another subnet");

        chain.restart_beacon_node(subscriber);
        assert_aggregates(&chain, [true, false, false]);
    }
}
