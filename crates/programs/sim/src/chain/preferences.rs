//! Proposer preferences. From Gloas on, they are a beacon node's only source for a block's fee
//! recipient.
//!
//! Gossip takes new preferences to every beacon node, once. A node that restarts loses them, and
//! only gets them back if its own validator client submits them again.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{Epoch, NonSlashableMessage, ProposerPreferences, Root, SignedObject, Slot};

use super::{Chain, Rejection};

/// Identifies a beacon node: its port, or the number in its [`super::ChainView`].
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct BeaconNodeId(pub u16);

#[derive(Debug, Default)]
pub(super) struct PreferencesPool {
    /// The first preferences for each proposal slot and dependent root.
    entries: BTreeMap<(Slot, Root), Entry>,
    /// The gas limit in the chain's `GAS_LIMIT_SCHEDULE`, if there is one.
    scheduled_gas_limit: Option<u64>,
}

#[derive(Debug)]
struct Entry {
    signed: SignedObject<ProposerPreferences>,
    /// The beacon nodes that have restarted since, and haven't been sent these preferences again.
    forgotten_by: BTreeSet<BeaconNodeId>,
}

impl Chain {
    /// Puts this gas limit into the chain's `GAS_LIMIT_SCHEDULE`, from genesis on.
    #[must_use]
    pub const fn with_gas_limit(mut self, gas_limit: u64) -> Self {
        self.preferences.scheduled_gas_limit = Some(gas_limit);
        self
    }

    pub(crate) const fn scheduled_gas_limit(&self) -> Option<u64> {
        self.preferences.scheduled_gas_limit
    }

    /// Root of the last block that influenced the choice of an epoch's proposers.
    pub fn dependent_root(&self, epoch: Epoch) -> Root {
        self.root_at(self.dependent_slot(epoch))
    }

    fn dependent_slot(&self, epoch: Epoch) -> Slot {
        self.spec.first_slot(epoch.saturating_sub(1)).saturating_sub(1)
    }

    /// Accepts preferences at a beacon node, or returns why they were rejected.
    pub fn submit_preferences(
        &mut self,
        node: BeaconNodeId,
        signed: &SignedObject<ProposerPreferences>,
    ) -> Result<(), Rejection> {
        let slot = signed.message.proposal_slot;
        let key = (slot, signed.message.dependent_root);

        // An exact repeat needs no checks, unless this beacon node has forgotten the preferences.
        let known = self.preferences.entries.get(&key);
        if known.is_some_and(|entry| entry.signed == *signed && !entry.forgotten_by.contains(&node))
        {
            return Ok(());
        }

        self.check_preferences(signed)?;

        let new = Entry { signed: signed.clone(), forgotten_by: BTreeSet::new() };
        let first = self.preferences.entries.entry(key).or_insert(new);
        if first.signed != *signed {
            return Err(Rejection::ConflictingPreferences(slot));
        }
        first.forgotten_by.remove(&node);
        Ok(())
    }

    fn check_preferences(
        &self,
        signed: &SignedObject<ProposerPreferences>,
    ) -> Result<(), Rejection> {
        let ProposerPreferences { proposal_slot: slot, validator_index: validator, .. } =
            signed.message;
        if !self.spec.is_gloas(slot) {
            return Err(Rejection::Elsewhere("fork"));
        }

        // Proposers are known one epoch ahead. The caller's clock may already be in the next slot.
        let epoch = self.spec.epoch_of(slot);
        if slot <= self.head || epoch > self.spec.epoch_of(self.head.next()).next() {
            return Err(Rejection::OutOfTime(slot));
        }
        if self.proposer(slot).map(|duty| duty.validator_index) != Some(validator) {
            return Err(Rejection::NotItsTurn { validator, slot });
        }
        if !self.branches().any(|branch| {
            branch.root_at(self.dependent_slot(epoch)) == signed.message.dependent_root
        }) {
            return Err(Rejection::Elsewhere("dependent root"));
        }

        self.check_non_slashable(
            validator,
            NonSlashableMessage::ProposerPreferences(signed.message),
            &signed.signature,
        )
    }

    /// Makes a beacon node forget all preferences that it has received so far.
    pub(super) fn forget_preferences(&mut self, node: BeaconNodeId) {
        for entry in self.preferences.entries.values_mut() {
            entry.forgotten_by.insert(node);
        }
    }

    /// The preferences that the network has accepted for the block of `slot`.
    pub fn preferences(&self, slot: Slot) -> Option<ProposerPreferences> {
        self.preferences_entry(slot).map(|entry| entry.signed.message)
    }

    /// Same as [`Self::preferences`], but `None` if this beacon node has forgotten them.
    pub fn preferences_at(&self, node: BeaconNodeId, slot: Slot) -> Option<ProposerPreferences> {
        let entry = self.preferences_entry(slot)?;
        if entry.forgotten_by.contains(&node) { None } else { Some(entry.signed.message) }
    }

    fn preferences_entry(&self, slot: Slot) -> Option<&Entry> {
        self.preferences.entries.get(&(slot, self.dependent_root(self.spec.epoch_of(slot))))
    }
}
