//! Tracks whether validators are attesting, for the doppelganger check before SSV operators start.
//!
//! The facts come from the block reader in `hearth_beacon`, which looks for attestations ("votes")
//! in blocks, and falls back on attestation rewards for epochs whose blocks it can't read. A
//! validator is "silent" in an epoch if it has no attestation there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_beacon::{
    AttestationQuery, AttestationReport, BeaconNodes, BlockReadRequest, BlockReadResponse,
    REWARDS_FINAL_AFTER, SearchDepth,
};
use hearth_home::clock;
use hearth_types::{Activity, Epoch, ValidatorPubkey};

use crate::commands::handover::SILENT_EPOCHS;

/// The most reads in one update. Each continues the previous read, and requests the rewards of one
/// epoch.
const MAX_READS: usize = 4;

/// Keeps the block reader's state between updates, because the reader can only use the blocks of
/// epochs whose duties it fetched in time.
#[derive(Default)]
pub(super) struct Observer {
    response: Option<BlockReadResponse>,
    pub(super) seen: Observations,
}

/// Everything that the reports so far show.
#[derive(Clone, Default)]
pub(super) struct Observations {
    /// The latest report. Only this one counts as evidence of silence, because a reorg can
    /// invalidate earlier ones.
    pub(super) report: AttestationReport,
    /// The target epoch of each validator's latest attestation, across all reports.
    pub(super) last_attested: BTreeMap<ValidatorPubkey, Epoch>,
}

/// Epochs that must be silent: the latest ones whose attestations can no longer be included. Newest
/// first.
pub(super) fn required_epochs(now: Epoch) -> impl Iterator<Item = Epoch> {
    (0..SILENT_EPOCHS).map(move |back| now.saturating_sub(REWARDS_FINAL_AFTER + back))
}

impl Observer {
    /// Reads the new blocks, and the rewards of any required epochs that the blocks don't cover.
    pub(super) async fn update(
        &mut self,
        nodes: &BeaconNodes,
        validators: &BTreeSet<ValidatorPubkey>,
    ) {
        if validators.is_empty() {
            return;
        }

        let spec = nodes.spec();
        for _ in 0..MAX_READS {
            let now = spec.slot_at(clock::now()).unwrap_or_default();
            let epoch = spec.epoch_of(now);
            let awaited =
                validators.iter().map(|key| (*key, self.seen.wanted_rewards(key, epoch))).collect();
            let query = AttestationQuery {
                now,
                doppelganger_checks: awaited,
                validators: Arc::new(validators.clone()),
                search_depth: SearchDepth::FirstInclusion,
            };
            let request = match self.response.take() {
                Some(earlier) => earlier.followed_by(query),
                None => BlockReadRequest::new(query),
            };

            let response = nodes.read_recent_attestations(request).await;
            self.seen.add(response.report().clone());
            self.response = Some(response);

            // Stop at the first attestation, or once there's nothing left to fetch or retry.
            let has_attested =
                validators.iter().any(|key| self.seen.last_attested.contains_key(key));
            let wants_rewards =
                validators.iter().any(|key| self.seen.wanted_rewards(key, epoch).is_some());
            if has_attested || (!wants_rewards && self.seen.report.blocks_failure.is_none()) {
                return;
            }
        }
    }
}

impl Observations {
    /// Records the attestations in `report`, and makes it the latest report.
    pub(super) fn add(&mut self, mut report: AttestationReport) {
        for (validator, data) in &report.attestations {
            self.add_attestation(*validator, data.target.epoch);
        }
        for (validator, past) in &report.doppelganger_evidence {
            for (epoch, activity) in &past.activity_by_epoch {
                if *activity == Some(Activity::Attested) {
                    self.add_attestation(*validator, *epoch);
                }
            }
        }

        // Rewards that failed aren't requested again until the next epoch, so carry the failure
        // over while the epoch (`asked`) is the same.
        if report.requested_in_epoch == self.report.requested_in_epoch
            && report.rewards_failure.is_none()
        {
            report.rewards_failure = self.report.rewards_failure.take();
        }
        self.report = report;
    }

    fn add_attestation(&mut self, validator: ValidatorPubkey, target: Epoch) {
        let latest = self.last_attested.entry(validator).or_default();
        *latest = target.max(*latest);
    }

    /// Whether an active validator was silent in all required epochs, and has been ever since.
    pub(super) fn is_silent(&self, validator: &ValidatorPubkey) -> bool {
        self.is_silent_in_required_epochs(validator) && self.is_silent_up_to_head(validator)
    }

    /// Whether the blocks show no attestation from the start of the previous epoch up to the head.
    pub(super) fn is_silent_up_to_head(&self, validator: &ValidatorPubkey) -> bool {
        let previous = self.report.requested_in_epoch.saturating_sub(1);
        self.report.read_until_slot.is_some()
            && self.report.activity(validator, previous) == Some(Activity::Silent)
            && self.last_attested.get(validator).is_none_or(|target| *target < previous)
    }

    /// Whether an active validator was silent in all required epochs.
    pub(super) fn is_silent_in_required_epochs(&self, validator: &ValidatorPubkey) -> bool {
        let Some(past) = self.report.doppelganger_evidence.get(validator) else { return false };
        // The reader calls a validator silent if its beacon node doesn't list it as active. We know
        // that this validator is active, so such a report proves nothing.
        if past.duties_from > Some(self.report.requested_in_epoch) {
            return false;
        }

        required_epochs(self.report.requested_in_epoch).all(|epoch| {
            if Some(epoch) < past.duties_from {
                // This epoch is before the validator's first duty. It may have attested since its
                // activation, and only the blocks can show that.
                self.is_silent_up_to_head(validator)
            } else {
                self.report.activity(validator, epoch) == Some(Activity::Silent)
            }
        })
    }

    /// The epoch whose rewards the next read should request, unless the blocks cover it. `None` if
    /// all required epochs are known, or if rewards have already failed in this epoch.
    fn wanted_rewards(&self, validator: &ValidatorPubkey, now: Epoch) -> Option<Epoch> {
        if self.report.requested_in_epoch != now {
            return required_epochs(now).next();
        }
        if self.report.rewards_failure.is_some() {
            return None;
        }
        required_epochs(now).find(|epoch| self.report.activity(validator, *epoch).is_none())
    }
}
