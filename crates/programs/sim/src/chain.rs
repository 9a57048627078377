//! A small beacon chain that judges simulations. It assigns duties, verifies the messages that a
//! cluster submits, and records which ones were included and which are slashable.
//!
//! The chain has no clock: [`Chain::advance`] creates its blocks. It can split into *branches*, and
//! the methods here are about the canonical one. A *vote* is an attestation.

mod answers;
mod bids;
mod branch;
mod full_blocks;
#[cfg(test)]
mod gloas_tests;
mod imports;
mod izar;
#[cfg(test)]
pub(crate) mod izar_tests;
mod network;
mod newcomers;
mod node_memory;
mod payloads;
mod preferences;
mod rates;
mod senders;
mod service;
mod signatures;
mod slashed;
mod slashing_detector;
mod splits;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

pub use answers::ChainView;
pub use bids::BidSource;
use branch::Branch;
pub use branch::BranchId;
use hearth_crypto::PublicKey;
use hearth_types::{
    AttestationData, AttesterDuty, ChainSpec, Checkpoint, CommitteeIndex, Epoch, ForkSchedule,
    Root, SignatureBytes, SigningRoot, SingleAttestation, Slot, ValidatorIndex, ValidatorPubkey,
    ValidatorSignature,
};
pub use imports::Import;
pub use izar::Orbit;
pub use preferences::BeaconNodeId;
pub(crate) use rates::Rates;
use serde::Serialize;
pub use service::DutyCounts;
pub(crate) use service::bytes_of;
pub use slashing_detector::SlashableMessage;
use slashing_detector::SlashingDetector;
use thiserror::Error;

/// Slots after which an attestation can no longer be included.
const INCLUSION_WINDOW: u64 = 32;

/// An attestation with the signature of its fork.
type Vote = SingleAttestation<ValidatorSignature>;

/// Reason why the chain rejects a message.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum Rejection {
    /// Unknown validator.
    #[error("validator {0} does not exist")]
    NoSuchValidator(ValidatorIndex),
    /// The validator attests in another slot or committee.
    #[error("validator {validator} has no duty in slot {slot} and committee {committee}")]
    NotItsDuty {
        validator: ValidatorIndex,
        /// The slot of the attestation.
        slot: Slot,
        /// The committee of the attestation.
        committee: CommitteeIndex,
    },
    /// The validator is not in the sync committee.
    #[error("validator {0} is not in the sync committee")]
    NotAMember(ValidatorIndex),
    /// The validator has no payload attestation duty in this slot.
    #[error("validator {validator} is not in the payload timeliness committee of slot {slot}")]
    NotInPayloadCommittee { validator: ValidatorIndex, slot: Slot },
    /// Only the first preferences for a slot and dependent root count.
    #[error("slot {0} has other proposer preferences")]
    ConflictingPreferences(Slot),
    /// Another validator proposes in this slot.
    #[error("validator {validator} does not propose in slot {slot}")]
    NotItsTurn { validator: ValidatorIndex, slot: Slot },
    /// The selection proof does not select the validator.
    #[error("validator {0} is not an aggregator")]
    NoAggregator(ValidatorIndex),
    /// The validator cannot exit before its partial withdrawal is paid.
    #[error("validator {0} must have no pending balance to withdraw")]
    PendingWithdrawal(ValidatorIndex),
    /// The beacon node has queued an envelope for this slot.
    #[error("already received an envelope for slot {0}")]
    DuplicateEnvelope(Slot),
    /// The beacon node neither received nor built the blobs that the block's bid commits to.
    #[error("the envelope's blobs are missing")]
    MissingBlobs,
    /// The bytes are not a block.
    #[error("not a block: {0}")]
    ShapeError(#[from] hearth_types::ShapeError),
    /// The named part of the message, such as its target or parent, doesn't match this chain.
    #[error("the {0} does not belong to this chain")]
    Elsewhere(&'static str),
    /// The duties of this epoch are only drawn at the fork.
    #[error("duties for epoch {0} are not available until the Izar fork")]
    BeforeIzar(Epoch),
    /// The slot is in the future or too old.
    #[error("slot {0} is in the future or too far in the past")]
    OutOfTime(Slot),
    /// The signature is not from the validator.
    #[error("invalid signature of validator {0}")]
    BadSignature(ValidatorIndex),
}

/// Two messages of one validator that are slashable together, or that give away its key because
/// they open the same leaf.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct SlashablePair {
    pub validator: ValidatorIndex,
    /// Target epochs of the two attestations, or epochs of the two blocks.
    pub targets: (Epoch, Epoch),
    /// The slashing condition that they meet, such as "double vote".
    pub rule: &'static str,
}

/// Result of an attester duty.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
pub struct Inclusion {
    /// Slot of the duty.
    pub slot: Slot,
    /// Slot of the block that included the attestation.
    pub included_in: Option<Slot>,
}

/// Simulated beacon chain.
#[derive(Debug)]
pub struct Chain {
    spec: ChainSpec,
    /// The validators' public keys, by index.
    validators: Vec<PublicKey>,
    /// The same keys as bytes. They're cached because encoding a key takes longer than the rest of
    /// a request.
    pubkeys: Vec<ValidatorPubkey>,
    /// The index of each key. If a key is repeated at genesis, its first index counts.
    indexes: BTreeMap<ValidatorPubkey, ValidatorIndex>,
    /// For validators that were added after genesis, the epochs in which they have duties. A
    /// validator that isn't listed has duties in every epoch.
    newcomers: BTreeMap<ValidatorIndex, Range<Epoch>>,
    /// The canonical branch.
    branch: Branch,
    /// The other branches, which keep growing too.
    side_branches: Vec<Branch>,
    /// Canonical branch before the last reorg.
    before_reorg: Option<BranchId>,
    /// Slots without a block.
    empty: BTreeSet<Slot>,
    head: Slot,
    detector: SlashingDetector,
    /// Signatures that are known to be valid, and so aren't verified again.
    proven: BTreeSet<(ValidatorIndex, SigningRoot, SignatureBytes)>,
    /// The validator that has a doppelganger, and the slot from which the doppelganger attests.
    stolen_key: Option<(ValidatorIndex, Slot)>,
    /// The first slot in which the doppelganger no longer attests. `None` if it hasn't been
    /// stopped.
    other_program_ends: Option<Slot>,
    /// The rest of the network's validators.
    network: network::Network,
    /// What each beacon node has been told since its start.
    nodes: BTreeMap<BeaconNodeId, node_memory::NodeMemory>,
    /// Blocks, aggregates, the sync committee and exits.
    service: service::Service,
    bids: bids::Bids,
    full_blocks: full_blocks::FullBlocks,
    imports: imports::Imports,
    izar: izar::Izar,
    payloads: payloads::Payloads,
    preferences: preferences::PreferencesPool,
    slashed: slashed::Slashed,
    /// The slot and sender of each transaction.
    senders: Vec<(Slot, hearth_types::ExecutionAddress)>,
    /// Contract event logs that the execution client serves, such as SSV's. The two request
    /// contracts keep their own.
    pub logs: Vec<hearth_types::ContractLog>,
}

impl Chain {
    /// Creates a chain at genesis. All validators are active from the start.
    pub fn new(spec: ChainSpec, validators: Vec<PublicKey>) -> Self {
        let pubkeys: Vec<_> =
            validators.iter().map(|key| ValidatorPubkey::new(key.to_bytes())).collect();
        let mut indexes = BTreeMap::new();
        for (index, pubkey) in (0..).map(ValidatorIndex::new).zip(&pubkeys) {
            indexes.entry(*pubkey).or_insert(index);
        }
        Self {
            spec,
            validators,
            pubkeys,
            indexes,
            newcomers: BTreeMap::new(),
            branch: Branch::genesis(),
            side_branches: Vec::new(),
            before_reorg: None,
            empty: BTreeSet::new(),
            head: Slot::new(0),
            detector: SlashingDetector::default(),
            proven: BTreeSet::new(),
            stolen_key: None,
            other_program_ends: None,
            network: network::Network::default(),
            nodes: BTreeMap::new(),
            service: service::Service::default(),
            bids: bids::Bids::default(),
            full_blocks: full_blocks::FullBlocks::default(),
            imports: imports::Imports::default(),
            izar: izar::Izar::default(),
            payloads: payloads::Payloads::default(),
            preferences: preferences::PreferencesPool::default(),
            slashed: slashed::Slashed::default(),
            senders: Vec::new(),
            logs: Vec::new(),
        }
    }

    /// Adds a doppelganger, which attests with the full key of validator `of` from slot `from` on.
    /// It attests to a head that is one slot old, and its attestations are included in preference
    /// to any others for the same duty.
    #[must_use]
    pub fn with_stolen_key(self, of: ValidatorIndex, from: Slot) -> Self {
        Self { stolen_key: Some((of, from)), ..self }
    }

    /// Starts a doppelganger in the next slot. See [`Self::with_stolen_key`].
    pub const fn steal_key(&mut self, of: ValidatorIndex) {
        self.stolen_key = Some((of, self.head.next()));
    }

    /// Stops the doppelganger after the newest block. See [`Self::with_stolen_key`].
    pub const fn stop_other_program(&mut self) {
        self.other_program_ends = Some(self.head);
    }

    /// Parameters of the chain.
    pub fn spec(&self) -> &ChainSpec {
        &self.spec
    }

    /// Replaces the fork schedule, as after an update of the beacon nodes.
    pub fn plan(&mut self, forks: ForkSchedule) {
        self.spec.forks = forks;
    }

    /// Leaves these slots without a block.
    pub fn leave_empty(&mut self, slots: impl IntoIterator<Item = u64>) {
        self.empty.extend(slots.into_iter().map(Slot::new));
    }

    /// Creates the blocks of all slots up to `now`, each with the attestations that arrived before
    /// it.
    pub fn advance(&mut self, now: Slot) {
        while self.head < now {
            let slot = self.head.next();
            let oldest = self.oldest_vote_for(slot);
            self.side_branches.iter_mut().for_each(|branch| branch.grow(slot, oldest));

            if self.empty.contains(&slot) {
                self.head = slot;
                continue;
            }

            self.branch.grow(slot, oldest);

            // Include the doppelganger's attestation if it had a duty in the previous slot, which
            // is still `self.head` here.
            if let Some((stolen, from)) = self.stolen_key
                && (from.max(oldest)..slot).contains(&self.head)
                && self.other_program_ends.is_none_or(|end| self.head < end)
                && self.committee(self.head).contains(&stolen)
            {
                self.branch.included.insert((self.head, stolen), slot);
            }
            self.head = slot;
        }
    }

    /// The first slot whose attestations fit into the block of `slot`. Izar's blocks can't have any
    /// with a BLS signature.
    fn oldest_vote_for(&self, slot: Slot) -> Slot {
        match self.izar() {
            Some(izar) if self.is_izar(slot) => self.spec.first_slot(izar),
            _ => Slot::new(0),
        }
    }

    /// Newest slot.
    pub const fn head(&self) -> Slot {
        self.head
    }

    /// Root of the newest block at or before `slot`.
    pub fn root_at(&self, slot: Slot) -> Root {
        self.branch.root_at(slot)
    }

    /// Root of the parent of the block in `slot`. The genesis block's parent root is zero.
    pub fn parent_root(&self, slot: Slot) -> Root {
        if slot.get() == 0 { Root::new([0; 32]) } else { self.root_at(slot.saturating_sub(1)) }
    }

    /// Slot of a block.
    pub fn slot_of(&self, root: Root) -> Option<Slot> {
        self.branch.slot_of(root)
    }

    /// Whether `slot` has a block. The genesis block doesn't count.
    pub fn has_block(&self, slot: Slot) -> bool {
        self.root_at(slot) != self.root_at(slot.saturating_sub(1))
    }

    /// Index of the validator with this public key.
    pub fn index_of(&self, pubkey: &ValidatorPubkey) -> Option<ValidatorIndex> {
        self.indexes.get(pubkey).copied()
    }

    /// Public key of a validator.
    pub fn pubkey_of(&self, validator: ValidatorIndex) -> Option<ValidatorPubkey> {
        self.pubkeys.get(usize::try_from(validator.get()).ok()?).copied()
    }

    /// All validators.
    pub fn validators(&self) -> impl Iterator<Item = ValidatorIndex> + use<> {
        (0..self.validators.len() as u64).map(ValidatorIndex::new)
    }

    /// The attester duty of `validator` in `epoch`. Its slot within the epoch changes from one
    /// epoch to the next. `None` if the validator is unknown, or has no duties in that epoch.
    pub fn duty(&self, validator: ValidatorIndex, epoch: Epoch) -> Option<AttesterDuty> {
        let pubkey = self.key_in(validator, epoch)?;
        let slot = self.branch.duty_slot(&self.spec, validator, epoch);
        let committee = self.committee(slot);
        Some(AttesterDuty {
            pubkey,
            slot,
            validator_index: validator,
            committee_index: CommitteeIndex::new(0),
            committee_length: self.committee_length(committee.len()),
            committees_at_slot: 1,
            position_in_committee: committee.iter().position(|other| *other == validator)? as u64,
        })
    }

    /// The only committee of `slot`, in the order of its aggregation bits.
    pub fn committee(&self, slot: Slot) -> Vec<ValidatorIndex> {
        let per_epoch = self.spec.slots_per_epoch();
        let epoch = self.spec.epoch_of(slot);
        let rotation = self.branch.rotation(epoch);
        let offset = slot.get() % per_epoch;

        let here = |validator: &ValidatorIndex| {
            validator.get().wrapping_add(rotation) % per_epoch == offset
        };
        self.validators()
            .filter(here)
            .filter(|validator| self.has_duties(*validator, epoch))
            .collect()
    }

    /// The data that an honest validator attests to in `slot`. `None` if the slot is in the future.
    pub fn attestation_data(&self, slot: Slot) -> Option<AttestationData> {
        (slot <= self.head).then(|| self.honest_vote(slot))
    }

    fn honest_vote(&self, slot: Slot) -> AttestationData {
        AttestationData {
            index: self.attestation_index(slot, slot),
            ..self.branch.vote(&self.spec, slot)
        }
    }

    /// The data of the attestation by validator `of` for `slot`, as blocks show it. While a
    /// doppelganger is active, this is the doppelganger's data.
    pub(crate) fn vote_in_block(&self, slot: Slot, of: ValidatorIndex) -> Option<AttestationData> {
        if self.is_stolen(slot, of) {
            let beacon_block_root = self.root_at(slot.saturating_sub(1));
            return Some(AttestationData { beacon_block_root, ..self.attestation_data(slot)? });
        }

        self.branch.accepted.get(&(slot, of)).map(|vote| vote.data)
    }

    /// The signature of that attestation. A doppelganger's is made up, except for its leaf.
    pub fn vote_signature(&self, slot: Slot, of: ValidatorIndex) -> Option<ValidatorSignature> {
        if self.is_stolen(slot, of) {
            return Some(self.foreign_signature(&self.attestation_data(slot)?));
        }
        self.branch.accepted.get(&(slot, of)).map(|vote| vote.signature.clone())
    }

    fn is_stolen(&self, slot: Slot, validator: ValidatorIndex) -> bool {
        self.stolen_key.is_some_and(|(stolen, from)| stolen == validator && slot >= from)
            && self.other_program_ends.is_none_or(|end| slot < end)
    }

    /// Adds an attestation to the pool, or returns why it was rejected. Each valid signature is
    /// checked against everything else that its validator signed.
    pub fn submit(&mut self, attestation: impl Into<Vote>) -> Result<(), Rejection> {
        let attestation = attestation.into();
        let SingleAttestation { committee_index, attester_index: validator, data, .. } =
            attestation;
        let slot = data.slot;

        // Each operator submits the same attestation, so only verify it once. The slashing detector
        // sees it first, because it's slashable even if the checks below reject it.
        if self.branch.accepted.get(&(slot, validator)) != Some(&attestation) {
            let vote =
                SlashableMessage::vote(&self.spec, &data).ok_or(Rejection::Elsewhere("fork"))?;
            self.check_duty(validator, slot, SigningRoot::new(vote.root), &attestation.signature)?;
            self.detector.record(&self.spec, validator, vote);
        }

        if slot > self.head || slot.saturating_add(INCLUSION_WINDOW) < self.head {
            return Err(Rejection::OutOfTime(slot));
        }
        let duty = self.duty(validator, self.spec.epoch_of(slot));
        if !duty.is_some_and(|duty| duty.slot == slot && duty.committee_index == committee_index) {
            return Err(Rejection::NotItsDuty { validator, slot, committee: committee_index });
        }

        let honest = self.branch.vote(&self.spec, slot);
        if data.target != honest.target {
            return Err(Rejection::Elsewhere("target"));
        }
        if data.source != honest.source {
            return Err(Rejection::Elsewhere("source"));
        }

        self.gossip(&attestation);
        Ok(())
    }

    /// Adds an attestation from a doppelganger that has the validator's full key. It needs no
    /// signature.
    pub fn add_foreign_vote(&mut self, validator: ValidatorIndex, data: AttestationData) {
        let Some(vote) = SlashableMessage::vote(&self.spec, &data) else { return };
        self.detector.record(&self.spec, validator, vote);
        self.gossip(&SingleAttestation {
            committee_index: CommitteeIndex::new(0),
            attester_index: validator,
            data,
            signature: self.foreign_signature(&data),
        });
    }

    /// Passes an attestation to every branch that can include it.
    fn gossip(&mut self, attestation: &Vote) {
        for branch in std::iter::once(&mut self.branch).chain(&mut self.side_branches) {
            branch.offer(&self.spec, attestation);
        }
    }

    /// Attester duties of `validator` in `slots`, each with the block that included it.
    pub fn inclusions(
        &self,
        validator: ValidatorIndex,
        slots: std::ops::RangeInclusive<Slot>,
    ) -> Vec<Inclusion> {
        let first = self.spec.epoch_of(*slots.start());
        let last = self.spec.epoch_of(*slots.end());
        (first.get()..=last.get())
            .filter_map(|epoch| self.duty(validator, Epoch::new(epoch)))
            .filter(|duty| slots.contains(&duty.slot))
            .map(|duty| Inclusion {
                slot: duty.slot,
                included_in: self.branch.included.get(&(duty.slot, validator)).copied(),
            })
            .collect()
    }

    /// Whether a block includes an attestation of `validator` for `epoch`.
    pub fn has_attested(&self, validator: ValidatorIndex, epoch: Epoch) -> bool {
        self.duty(validator, epoch)
            .is_some_and(|duty| self.branch.included.contains_key(&(duty.slot, validator)))
    }

    /// The attestations that are first included in the block of `slot`, each as the slot of its
    /// duty and its validator.
    pub fn included_in(&self, slot: Slot) -> Vec<(Slot, ValidatorIndex)> {
        self.branch
            .included
            .iter()
            .filter(|(_, block)| **block == slot)
            .map(|(vote, _)| *vote)
            .collect()
    }

    /// Whether the chain accepted an attestation of `validator` for `slot`.
    pub fn has_vote(&self, slot: Slot, validator: ValidatorIndex) -> bool {
        self.branch.accepted.contains_key(&(slot, validator))
    }

    /// Number of accepted attestations of `slot` that vote for its head.
    pub fn head_votes(&self, slot: Slot) -> usize {
        let votes = self.branch.accepted.values().filter(|vote| vote.data.slot == slot);
        votes.filter(|vote| vote.data.beacon_block_root == self.root_at(slot)).count()
    }

    /// The attestations in the block of `slot`, grouped by their data.
    pub fn votes_in(&self, slot: Slot) -> Vec<(AttestationData, Vec<ValidatorIndex>)> {
        let mut votes: Vec<(AttestationData, Vec<ValidatorIndex>)> = Vec::new();
        for (voted, validator) in self.included_in(slot) {
            let Some(data) = self.vote_in_block(voted, validator) else { continue };
            match votes.iter_mut().find(|(other, _)| *other == data) {
                Some((_, validators)) => validators.push(validator),
                None => votes.push((data, vec![validator])),
            }
        }
        votes
    }

    /// Slashable pairs among all messages that this chain received.
    pub fn slashable_pairs(&self) -> &[SlashablePair] {
        &self.detector.pairs
    }

    /// Gives the slashing detector a message that was never published. Use this when enough key
    /// shares have signed it for anyone to create the group signature.
    pub fn add_unpublished(&mut self, validator: ValidatorIndex, signed: SlashableMessage) {
        self.detector.record(&self.spec, validator, signed);
    }

    /// Checkpoint of `epoch`.
    pub fn checkpoint(&self, epoch: Epoch) -> Checkpoint {
        self.branch.checkpoint(&self.spec, epoch)
    }
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_testkit::chain_spec;
    use hearth_types::{ForkName, unsigned_attestation};

    use super::*;

    fn secret(n: u8) -> SecretKey {
        SecretKey::from_bytes(&[n; 32]).unwrap()
    }

    fn chain(validators: u8, slots_per_epoch: u64) -> Chain {
        let spec = chain_spec(ForkName::Gloas, slots_per_epoch);
        Chain::new(spec, (1..=validators).map(|n| secret(n).public_key()).collect())
    }

    fn attest(
        chain: &Chain,
        validator: u64,
        slot: u64,
        change: impl Fn(&mut AttestationData),
    ) -> SingleAttestation {
        let mut data = chain.attestation_data(Slot::new(slot)).unwrap();
        change(&mut data);
        let root = unsigned_attestation(chain.spec(), &data).unwrap().root;
        let signature = secret(validator as u8 + 1).sign(&root).to_bytes();
        let attester_index = ValidatorIndex::new(validator);
        SingleAttestation {
            committee_index: CommitteeIndex::new(0),
            attester_index,
            data,
            signature,
        }
    }

    #[test]
    fn every_validator_attests_exactly_once_an_epoch() {
        let chain = chain(7, 4);
        for epoch in 0..9 {
            for validator in chain.validators() {
                let duty = chain.duty(validator, Epoch::new(epoch)).unwrap();
                assert_eq!(chain.spec().epoch_of(duty.slot), Epoch::new(epoch));
                assert!(duty.position_in_committee < duty.committee_length);
            }
        }
    }

    #[test]
    fn attestation_is_included_in_the_next_block() {
        let mut chain = chain(1, 1);
        chain.advance(Slot::new(3));
        chain.submit(attest(&chain, 0, 3, |_| {})).unwrap();
        chain.advance(Slot::new(5));
        let seen = chain.inclusions(ValidatorIndex::new(0), Slot::new(2)..=Slot::new(3));
        assert_eq!(
            seen,
            [
                Inclusion { slot: Slot::new(2), included_in: None },
                Inclusion { slot: Slot::new(3), included_in: Some(Slot::new(4)) }
            ]
        );
    }

    #[test]
    fn chain_rejects_invalid_attestations() {
        let mut chain = chain(2, 4);
        chain.advance(Slot::new(40));
        let duty = chain.duty(ValidatorIndex::new(0), Epoch::new(9)).unwrap().slot.get();
        let good = attest(&chain, 0, duty, |_| {});
        let elsewhere = Root::new([9; 32]);
        for (name, attestation) in [
            (
                "another validator's signature",
                SingleAttestation { attester_index: ValidatorIndex::new(1), ..good },
            ),
            (
                "no such validator",
                SingleAttestation { attester_index: ValidatorIndex::new(2), ..good },
            ),
            (
                "another committee",
                SingleAttestation { committee_index: CommitteeIndex::new(1), ..good },
            ),
            ("a slot without duty", attest(&chain, 0, duty + 1, |_| {})),
            ("another target", attest(&chain, 0, duty, |data| data.target.root = elsewhere)),
            ("another source", attest(&chain, 0, duty, |data| data.source.root = elsewhere)),
            (
                "the future",
                SingleAttestation {
                    data: AttestationData { slot: Slot::new(99), ..good.data },
                    ..good
                },
            ),
        ] {
            assert!(chain.submit(attestation).is_err(), "{name}");
        }
        assert_eq!(chain.submit(good), Ok(()));
    }

    #[test]
    fn slashable_votes_are_detected_even_if_rejected() {
        for (name, first, second, convicted) in [
            ("the same vote twice", (5, 6), (5, 6), false),
            ("one after the other", (4, 5), (5, 6), false),
            ("double", (5, 6), (4, 6), true),
            ("surrounding", (3, 4), (2, 5), true),
            ("surrounded", (2, 5), (3, 4), true),
        ] {
            let mut chain = chain(1, 1);
            chain.advance(Slot::new(9));
            for (source, target) in [first, second] {
                let attestation =
                    attest(&chain, 0, target, |data| data.source.epoch = Epoch::new(source));
                let _verdict = chain.submit(attestation);
            }
            assert_eq!(!chain.slashable_pairs().is_empty(), convicted, "{name}");
        }
    }

    #[test]
    fn source_is_the_last_justified_checkpoint_after_a_reorg() {
        let mut chain = chain(1, 4);
        chain.leave_unjustified(3..5);
        chain.leave_empty([20]);
        let source = |chain: &Chain, slot| {
            chain.attestation_data(Slot::new(slot)).unwrap().source.epoch.get()
        };
        chain.advance(Slot::new(30));
        assert_eq!([11, 12, 16, 20, 24].map(|slot| source(&chain, slot)), [1, 2, 2, 2, 5]);
        assert_eq!(chain.root_at(Slot::new(20)), chain.root_at(Slot::new(19)), "no block");

        let before = chain.attestation_data(Slot::new(30)).unwrap();
        assert_eq!(before.source.epoch, Epoch::new(6));
        chain.reorg(3, true);
        let after = chain.attestation_data(Slot::new(30)).unwrap();
        assert_eq!((after.source, after.target.epoch), (before.source, before.target.epoch));
        assert_ne!(
            (after.target.root, after.beacon_block_root),
            (before.target.root, before.beacon_block_root)
        );
        let late = chain.on(Some(BranchId(0)), |chain| chain.attestation_data(Slot::new(30)));
        assert_eq!(late, Some(before), "some beacon nodes are late");

        chain.reorg(7, false);
        assert_eq!(
            source(&chain, 30),
            2,
            "neither the fifth nor the sixth is justified in this history"
        );
    }

    #[test]
    fn attestation_lost_in_a_reorg_is_included_later() {
        let mut chain = chain(1, 4);
        let duty = chain.duty(ValidatorIndex::new(0), Epoch::new(2)).unwrap().slot;
        chain.advance(duty);
        chain.submit(attest(&chain, 0, duty.get(), |_| {})).unwrap();
        let included =
            |chain: &Chain| chain.inclusions(ValidatorIndex::new(0), duty..=duty)[0].included_in;
        chain.advance(duty.next());
        assert_eq!(included(&chain), Some(duty.next()));
        chain.reorg(1, true);
        assert_eq!(included(&chain), None);
        chain.advance(duty.saturating_add(2));
        assert_eq!(included(&chain), Some(duty.saturating_add(2)));
    }

    #[test]
    fn each_branch_has_its_own_sources_duties_and_votes() {
        let mut chain = chain(1, 4);
        let validator = ValidatorIndex::new(0);
        chain.advance(Slot::new(12));
        let side = Some(chain.split(1, true));
        chain.on(side, Chain::reshuffle);
        chain.set_justifying(false);
        chain.skip_to(Slot::new(4_000_001));
        chain.on(side, |chain| chain.submit(attest(chain, 0, 4_000_001, |_| {}))).unwrap();
        chain.advance(Slot::new(4_000_002));

        let seen = |chain: &mut Chain| {
            let data = chain.attestation_data(chain.head()).unwrap();
            let duty = chain.duty(validator, data.target.epoch).unwrap();
            (data.source.epoch.get(), duty.slot.get(), chain.votes_in(chain.head()).len())
        };
        assert_eq!(chain.on(side, seen), (999_999, 4_000_001, 1));
        assert_eq!(chain.on(None, seen), (2, 4_000_000, 0));
    }

    #[test]
    fn convicted_validators_are_slashed() {
        let mut chain = chain(2, 1);
        chain.advance(Slot::new(9));
        let slashed =
            |chain: &Chain| chain.validators().map(|one| chain.is_slashed(one)).collect::<Vec<_>>();
        chain.slash(ValidatorIndex::new(1));
        assert_eq!(slashed(&chain), [false, true]);
        for head in [1, 2] {
            let vote = attest(&chain, 0, 8, |data| data.beacon_block_root = Root::new([head; 32]));
            let _verdict = chain.submit(vote);
        }
        assert_eq!(slashed(&chain), [true, true]);
    }
}
