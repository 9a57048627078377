//! One branch of the chain: its blocks, the attestations (*votes*) in them, and the epochs that it
//! never justified.

use std::collections::BTreeMap;
use std::ops::Range;

use hearth_crypto::k1::keccak256;
use hearth_types::{
    AttestationData, ChainSpec, Checkpoint, CommitteeIndex, Epoch, Root, Slot, ValidatorIndex,
};

use super::Vote;

/// Number of a branch, in the order of their creation. The chain begins with number 0.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct BranchId(pub u64);

/// One version of the chain, from genesis on.
#[derive(Clone, Debug, Default)]
pub(super) struct Branch {
    pub(super) id: BranchId,
    /// The root of each block. Empty slots have no entry.
    blocks: BTreeMap<Slot, Root>,
    unjustified: Vec<Range<Epoch>>,
    /// How many extra slots the attester duties are rotated by, from each of these epochs on.
    rotations: BTreeMap<Epoch, u64>,
    /// Attestations that the branch has accepted, by the slot and validator of their duty.
    pub(super) accepted: BTreeMap<(Slot, ValidatorIndex), Vote>,
    /// Accepted attestations that are waiting for a block.
    pub(super) pool: BTreeMap<(Slot, ValidatorIndex), Vote>,
    /// For each included attestation, the slot of the block that included it.
    pub(super) included: BTreeMap<(Slot, ValidatorIndex), Slot>,
}

impl Branch {
    pub(super) fn genesis() -> Self {
        let blocks = BTreeMap::from([(Slot::new(0), Root::new(keccak256(b"genesis")))]);
        Self { blocks, ..Self::default() }
    }

    /// Creates a branch that shares this one's blocks up to `last`, and has its own from there up
    /// to `now`. Unless `justifies` is set, it doesn't justify the epochs that have ended since
    /// `last`. Attestations from the replaced blocks return to the pool if the new branch can
    /// include them.
    pub(super) fn split(
        &self,
        id: BranchId,
        spec: &ChainSpec,
        last: Slot,
        now: Slot,
        justifies: bool,
    ) -> Self {
        let mut other = Self { id, ..self.clone() };
        other.blocks.retain(|slot, _| *slot <= last);
        if !justifies {
            other.leave_unjustified(spec.epoch_of(last)..spec.epoch_of(now));
        }
        ((last.get() + 1)..=now.get()).for_each(|slot| other.add_block(Slot::new(slot)));

        other.included.retain(|_, block| *block <= last);
        let waiting = self.accepted.iter().filter(|(key, _)| !other.included.contains_key(key));
        let fitting = waiting.filter(|(_, vote)| other.can_include(spec, vote));
        other.pool = fitting.map(|(key, vote)| (*key, vote.clone())).collect();
        other
    }

    /// Adds the block of the next slot, with the attestations from `oldest` on that arrived before
    /// it.
    pub(super) fn grow(&mut self, slot: Slot, oldest: Slot) {
        self.add_block(slot);
        self.pool.retain(|(voted, _), _| *voted >= oldest);
        for (key, _) in self.pool.extract_if(.., |(voted, _), _| *voted < slot) {
            self.included.entry(key).or_insert(slot);
        }
    }

    fn add_block(&mut self, slot: Slot) {
        // The root is made up. It depends on the branch's ID, so that branches get different roots.
        let parent = self.root_at(slot);
        let seed =
            [parent.as_bytes().as_slice(), &slot.get().to_le_bytes(), &self.id.0.to_le_bytes()];
        self.blocks.insert(slot, Root::new(keccak256(&seed.concat())));
    }

    /// Adds an attestation to the pool, if this branch can include it and it's the first one for
    /// its duty.
    pub(super) fn offer(&mut self, spec: &ChainSpec, vote: &Vote) {
        let key = (vote.data.slot, vote.attester_index);
        if self.can_include(spec, vote) && !self.included.contains_key(&key) {
            let first = self.pool.entry(key).or_insert_with(|| vote.clone());
            self.accepted.insert(key, first.clone());
        }
    }

    /// Whether this branch can include an attestation: the validator's duty is in that slot, and
    /// the source and target match.
    fn can_include(&self, spec: &ChainSpec, vote: &Vote) -> bool {
        let honest = self.vote(spec, vote.data.slot);
        let has_duty =
            self.duty_slot(spec, vote.attester_index, honest.target.epoch) == honest.slot;
        has_duty && (vote.data.source, vote.data.target) == (honest.source, honest.target)
    }

    /// Marks epochs as not justified, because too few validators voted.
    pub(super) fn leave_unjustified(&mut self, epochs: Range<Epoch>) {
        self.unjustified.push(epochs);
    }

    /// Justifies this epoch and all later ones.
    pub(super) fn justify_from(&mut self, epoch: Epoch) {
        self.unjustified.iter_mut().for_each(|epochs| epochs.end = epochs.end.min(epoch));
    }

    /// Gives the branch attester duties of its own, from this epoch on.
    pub(super) fn reshuffle_from(&mut self, epoch: Epoch) {
        self.rotations.insert(epoch, self.id.0);
    }

    /// Slot in which a validator attests. It changes with each epoch.
    pub(super) fn duty_slot(
        &self,
        spec: &ChainSpec,
        validator: ValidatorIndex,
        epoch: Epoch,
    ) -> Slot {
        let offset = validator.get().wrapping_add(self.rotation(epoch)) % spec.slots_per_epoch();
        spec.first_slot(epoch).saturating_add(offset)
    }

    /// Slots by which the attester duties of an epoch are rotated.
    pub(super) fn rotation(&self, epoch: Epoch) -> u64 {
        let own = self.rotations.range(..=epoch).next_back().map_or(0, |(_, slots)| *slots);
        epoch.get().wrapping_add(own)
    }

    /// Attestation data of an honest validator.
    pub(super) fn vote(&self, spec: &ChainSpec, slot: Slot) -> AttestationData {
        let epoch = spec.epoch_of(slot);
        AttestationData {
            slot,
            index: CommitteeIndex::new(0),
            beacon_block_root: self.root_at(slot),
            source: self.source(spec, epoch),
            target: self.checkpoint(spec, epoch),
        }
    }

    /// Root of the newest block at or before `slot`.
    pub(super) fn root_at(&self, slot: Slot) -> Root {
        self.blocks.range(..=slot).next_back().map_or(Root::new([0; 32]), |(_, root)| *root)
    }

    /// Slot of the newest block at or before `slot`.
    pub(super) fn block_slot_at(&self, slot: Slot) -> Slot {
        self.blocks.range(..=slot).next_back().map_or(Slot::new(0), |(slot, _)| *slot)
    }

    /// Slot of a block of this branch.
    pub(super) fn slot_of(&self, root: Root) -> Option<Slot> {
        self.blocks.iter().rev().find(|(_, known)| **known == root).map(|(slot, _)| *slot)
    }

    /// Checkpoint of `epoch`.
    pub(super) fn checkpoint(&self, spec: &ChainSpec, epoch: Epoch) -> Checkpoint {
        Checkpoint { epoch, root: self.root_at(spec.first_slot(epoch)) }
    }

    /// Source of attestations in `epoch`: the last justified checkpoint before it.
    fn source(&self, spec: &ChainSpec, epoch: Epoch) -> Checkpoint {
        let mut source = epoch.saturating_sub(1);
        while source > Epoch::new(0)
            && let Some(stall) = self.unjustified.iter().find(|epochs| epochs.contains(&source))
        {
            source = stall.start.saturating_sub(1);
        }
        self.checkpoint(spec, source)
    }
}
