//! The query that a runner (the Obol or SSV duty loop) gives the block reader, and the report that
//! it gets back.
//!
//! A *doppelganger check* holds a validator back until it has been *silent*, which means that the
//! chain has no attestation from it in an epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_duties::BeaconFailure;
use hearth_types::{Activity, AttestationData, Duty, Epoch, Slot, ValidatorPubkey};
use thiserror::Error;

use crate::inclusion::NotCounted;

/// A query about the recent attestations of some validators.
#[derive(Clone, Debug)]
pub struct AttestationQuery {
    /// The current slot, by the caller's clock.
    pub now: Slot,
    /// Validators whose attestations are reported.
    pub validators: Arc<BTreeSet<ValidatorPubkey>>,
    /// How far to search for each of their attestations.
    pub search_depth: SearchDepth,
    /// The validators under a doppelganger check. Each maps to the newest epoch for which its
    /// activity is still needed, or to `None` if nothing is missing.
    pub doppelganger_checks: BTreeMap<ValidatorPubkey, Option<Epoch>>,
}

/// How many blocks to read for each duty.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SearchDepth {
    /// Stop at the first block that includes the validator's attestation. For a validator that
    /// attests normally, that is one block per epoch.
    FirstInclusion,
    /// Every block that could contain its attestation.
    EveryBlock,
}

/// Result of a read.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct AttestationReport {
    /// The epoch in which the query was made. A silence in this report only counts in that epoch,
    /// because a later block can still include an attestation.
    pub requested_in_epoch: Epoch,
    /// Attestations in the blocks that no earlier read has covered.
    pub attestations: Vec<(ValidatorPubkey, AttestationData)>,
    /// From Izar on, the leaves of those attestations, and of the blocks that the validators have
    /// proposed since the last read. The first read goes back to the start of its epoch.
    pub leaves: Vec<UsedLeaf>,
    /// The slot of the head up to which blocks have been read, for all duties in this epoch and the
    /// previous one. `None` if the read failed.
    pub read_until_slot: Option<Slot>,
    /// Everything that is known about the validators under a doppelganger check. It replaces
    /// earlier reports, which a reorg may have invalidated.
    pub doppelganger_evidence: BTreeMap<ValidatorPubkey, DoppelgangerEvidence>,
    /// Set if no beacon node served all the blocks that were needed.
    pub blocks_failure: Option<ReadFailure>,
    /// Set if attestation rewards were needed in place of blocks, and no beacon node served them.
    pub rewards_failure: Option<ReadFailure>,
}

/// The leaf of a signature in a block. One that this cluster wouldn't use proves that another client
/// has the key, as far as the beacon node can be trusted.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct UsedLeaf {
    pub validator: ValidatorPubkey,
    /// An attestation or a block.
    pub duty: Duty,
    pub leaf: u32,
}

/// What the chain shows about a validator that is under a doppelganger check.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct DoppelgangerEvidence {
    /// The validator has no duty before this epoch that could still be signed. `None` if its state
    /// on the chain is unknown.
    pub duties_from: Option<Epoch>,
    /// Its activity in each of the three epochs before the current one, oldest first. `None` if
    /// that isn't known yet.
    pub activity_by_epoch: Vec<(Epoch, Option<Activity>)>,
}

/// Reason why a read is incomplete.
#[derive(Clone, Debug, Eq, Error, PartialEq)]
pub enum ReadFailure {
    /// A request has failed.
    #[error(transparent)]
    Request(#[from] BeaconFailure),
    /// The head is too old or in the future.
    #[error("the beacon node's head is at slot {head}, but the current slot is {now}")]
    HeadFarFromClock {
        /// Slot of the head.
        head: Slot,
        /// Slot of the query.
        now: Slot,
    },
    /// The beacon node lacks a block of its own chain, as after a checkpoint sync.
    #[error("the beacon node doesn't have the block before slot {0}")]
    NoParent(Slot),
    /// The response about an epoch leaves out an active validator.
    #[error("the beacon node omitted an active validator in epoch {0}")]
    ValidatorOmitted(Epoch),
    /// The beacon node's committees still don't confirm the duties that it reported, even after
    /// several attempts.
    #[error("the beacon node's committees don't match the duties it reported")]
    CommitteeMismatch,
    /// The bits of an attestation do not fit its committees.
    #[error("the block of slot {0} has an invalid attestation: {1}")]
    InvalidAttestation(Slot, NotCounted),
    /// The block has an attestation whose source or target epoch is impossible for its slot.
    #[error("the block of slot {0} has an attestation with impossible checkpoints")]
    ImpossibleCheckpoints(Slot),
}

impl AttestationReport {
    /// Returns the activity of these validators as a group, oldest epoch first. The group has
    /// attested if any of them has, and was silent only if all of them were.
    pub fn group_activity_by_epoch(
        &self,
        validators: &BTreeSet<ValidatorPubkey>,
    ) -> Vec<(Epoch, Option<Activity>)> {
        reported_epochs(self.requested_in_epoch)
            .map(|epoch| (epoch, self.group_activity(validators, epoch)))
            .collect()
    }

    fn group_activity(
        &self,
        validators: &BTreeSet<ValidatorPubkey>,
        epoch: Epoch,
    ) -> Option<Activity> {
        let activities: Vec<_> =
            validators.iter().map(|validator| self.activity(validator, epoch)).collect();

        if activities.contains(&Some(Activity::Attested)) {
            Some(Activity::Attested)
        } else if activities.contains(&None) {
            None
        } else if activities.contains(&Some(Activity::Unknown)) {
            Some(Activity::Unknown)
        } else {
            Some(Activity::Silent)
        }
    }

    /// Returns a validator's activity in a past epoch. `None` if that isn't known yet, or if the
    /// validator isn't under a doppelganger check.
    pub fn activity(&self, validator: &ValidatorPubkey, epoch: Epoch) -> Option<Activity> {
        let evidence = self.doppelganger_evidence.get(validator)?;
        let (_, activity) = evidence.activity_by_epoch.iter().find(|(past, _)| *past == epoch)?;
        *activity
    }

    /// Both failures in one text, for a status or a log.
    pub fn failure_message(&self) -> Option<String> {
        let failures = [&self.blocks_failure, &self.rewards_failure];
        let mut failures: Vec<String> =
            failures.into_iter().flatten().map(ToString::to_string).collect();
        failures.dedup();
        if failures.is_empty() { None } else { Some(failures.join("; ")) }
    }
}

/// Oldest epoch in a report. A validator needs two silent epochs, and if blocks can't be read, the
/// previous epoch can't be one of them. So a report goes back three.
pub(super) const fn oldest_reported(now: Epoch) -> Epoch {
    now.saturating_sub(3)
}

/// Epochs of a report, oldest first.
pub(super) fn reported_epochs(now: Epoch) -> impl Iterator<Item = Epoch> {
    (oldest_reported(now).get()..now.get()).map(Epoch::new)
}
