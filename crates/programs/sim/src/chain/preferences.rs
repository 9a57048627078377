//! Proposer preferences. From Gloas on, they are a beacon node's only source for a block's fee
//! recipient.
//!
//! Gossip takes new preferences to every beacon node, once. A node that restarts loses them, and
//! only gets them back if its own validator client submits them again. Preferences for Izar's
//! first epoch aren't passed on, because peers ignore them.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{
    Epoch, ExecutionAddress, NonSlashableMessage, ProposerPreferences, Root, SignedObject, Slot,
    ValidatorSignature,
};

use super::{Chain, Rejection};

type SignedPreferences = SignedObject<ProposerPreferences, ValidatorSignature>;

/// Identifies a beacon node: its port, or the number in its [`super::ChainView`].
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct BeaconNodeId(pub u16);

#[derive(Debug, Default)]
pub(super) struct PreferencesPool {
    /// The first preferences for each proposal slot and dependent root.
    entries: BTreeMap<(Slot, Root), Entry>,
    /// The gas limit in the chain's `GAS_LIMIT_SCHEDULE`, if there is one.
    scheduled_gas_limit: Option<u64>,
    /// Whom a beacon node's payloads pay if it has no preferences. That's the zero address otherwise.
    defaults: BTreeMap<BeaconNodeId, ExecutionAddress>,
}

#[derive(Debug)]
struct Entry {
    signed: SignedPreferences,
    /// The beacon nodes that have restarted since these preferences were new.
    restarted: BTreeSet<BeaconNodeId>,
    /// The beacon nodes that were sent them after their last start.
    submitted_to: BTreeSet<BeaconNodeId>,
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

    /// Sets whom a beacon node's payloads pay without preferences. This survives its restarts.
    pub fn set_default_fee_recipient(&mut self, node: BeaconNodeId, paid: ExecutionAddress) {
        self.preferences.defaults.insert(node, paid);
    }

    /// Whom the payload pays that a beacon node builds for `slot`, if it has been told.
    pub(super) fn fee_recipient_at(
        &self,
        node: BeaconNodeId,
        slot: Slot,
    ) -> Option<ExecutionAddress> {
        let preferred = self.preferences_at(node, slot).map(|it| it.fee_recipient);
        preferred.or_else(|| self.preferences.defaults.get(&node).copied())
    }

    /// Same as [`Self::submit_preferences`], with a beacon node's response. From Izar on, Prysm
    /// doesn't report a wrong signature.
    pub(crate) fn receive_preferences(
        &mut self,
        node: BeaconNodeId,
        signed: &SignedPreferences,
    ) -> Result<(), Rejection> {
        match self.submit_preferences(node, signed) {
            Err(Rejection::BadSignature(_)) if self.is_izar(signed.message.proposal_slot) => Ok(()),
            outcome => outcome,
        }
    }

    /// Accepts preferences at a beacon node, or returns why they were rejected.
    pub fn submit_preferences(
        &mut self,
        node: BeaconNodeId,
        signed: &SignedPreferences,
    ) -> Result<(), Rejection> {
        let slot = signed.message.proposal_slot;
        let key = (slot, signed.message.dependent_root);

        // An exact repeat needs no checks, unless this beacon node has forgotten the preferences.
        let known = self.preferences.entries.get(&key);
        if known.is_some_and(|entry| entry.signed == *signed && self.has_entry(node, entry)) {
            return Ok(());
        }

        self.check_preferences(signed)?;

        let new = Entry {
            signed: signed.clone(),
            restarted: BTreeSet::new(),
            submitted_to: BTreeSet::new(),
        };
        let first = self.preferences.entries.entry(key).or_insert(new);
        if first.signed != *signed {
            return Err(Rejection::ConflictingPreferences(slot));
        }
        first.submitted_to.insert(node);
        Ok(())
    }

    fn check_preferences(&mut self, signed: &SignedPreferences) -> Result<(), Rejection> {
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
        self.check_duties_are_drawn(epoch)?;
        if self.proposer(slot).map(|duty| duty.validator_index) != Some(validator) {
            return Err(Rejection::NotItsTurn { validator, slot });
        }
        if !self.branches().any(|branch| {
            branch.root_at(self.dependent_slot(epoch)) == signed.message.dependent_root
        }) {
            return Err(Rejection::Elsewhere("dependent root"));
        }

        let message = NonSlashableMessage::ProposerPreferences(signed.message);
        self.check_message(validator, slot, message, &signed.signature)
    }

    /// Makes a beacon node forget all preferences that it has received so far.
    pub(super) fn forget_preferences(&mut self, node: BeaconNodeId) {
        for entry in self.preferences.entries.values_mut() {
            entry.restarted.insert(node);
            entry.submitted_to.remove(&node);
        }
    }

    /// The preferences that the network has accepted for the block of `slot`.
    pub fn preferences(&self, slot: Slot) -> Option<ProposerPreferences> {
        self.preferences_entry(slot).map(|entry| entry.signed.message)
    }

    /// Same as [`Self::preferences`], but `None` if this beacon node doesn't have them.
    pub fn preferences_at(&self, node: BeaconNodeId, slot: Slot) -> Option<ProposerPreferences> {
        let entry = self.preferences_entry(slot)?;
        if self.has_entry(node, entry) { Some(entry.signed.message) } else { None }
    }

    fn has_entry(&self, node: BeaconNodeId, entry: &Entry) -> bool {
        let epoch = self.spec.epoch_of(entry.signed.message.proposal_slot);
        let has_gossip = self.izar() != Some(epoch) && !entry.restarted.contains(&node);
        has_gossip || entry.submitted_to.contains(&node)
    }

    fn preferences_entry(&self, slot: Slot) -> Option<&Entry> {
        self.preferences.entries.get(&(slot, self.dependent_root(self.spec.epoch_of(slot))))
    }
}
