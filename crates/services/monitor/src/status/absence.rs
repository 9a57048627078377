//! Accounts for attestations that this node has no result for, because it was off or had no beacon
//! node. They count as unknown until a search of the chain finds out whether they were included.
//!
//! [`super::epochs`] finds these attestations. This module requests the searches, and keeps count
//! in the history and in an [`Absence`], which is the summary of one downtime for the alert about
//! it.
//!
//! From Izar on, an epoch without a result needn't have had a duty. So only the attestations that
//! the chain has assigned are counted, and the summary says how many epochs couldn't be checked.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use hearth_api::duty::DutyRecord;
use hearth_api::view::NodeState;
use hearth_history::AbsenceHour;
use hearth_history::chain_search::{EpochsQuery, EpochsResult};
use hearth_status::Absence;
use hearth_types::{ChainSpec, ClusterId, Epoch, HOUR_MS, MINUTE_MS, UnixMillis, ValidatorIndex};

use super::epochs::{Pause, UncheckedEpochs};
use super::{FollowedChain, StatusTask};

/// Downtime further back than this isn't counted. The history doesn't reach further either.
const MAX_COUNTED_MS: u64 = 31 * 24 * HOUR_MS;
/// Only this many epochs at the end of an absence are looked up on chain. It's a day on mainnet.
const MAX_SEARCHED_EPOCHS: u64 = 225;
/// Absences of a node's clusters that end within this time count as one.
const SAME_ABSENCE_MS: u64 = MINUTE_MS;

impl StatusTask {
    /// Finds the past attestations that have no result on this node, counts them as unknown, and
    /// asks the chain search about them.
    pub(super) fn check_epochs(&mut self, now: UnixMillis) {
        let Some(FollowedChain { spec, chain_search: Some(chain_search), .. }) = &self.followed
        else {
            return;
        };
        if self.view.node.state != NodeState::Running {
            return;
        }

        for (id, state) in &mut self.states {
            if state.drop_false_pause(now) {
                self.alerts.drop_absence();
            }

            // Resume the searches that the last restart interrupted.
            for (epoch, validators) in state.epoch_check().take_interrupted() {
                chain_search.search_epochs(EpochsQuery {
                    cluster: *id,
                    epochs: epoch..=epoch,
                    validators,
                });
            }

            let progress_before = state.epoch_check().progress();
            for UncheckedEpochs { epochs, validators, away } in state.unchecked_epochs(spec, now) {
                let (first, last) = epochs.into_inner();
                let oldest_counted =
                    spec.slot_at(now.saturating_sub(MAX_COUNTED_MS)).unwrap_or_default();
                let first = first.max(spec.epoch_of(oldest_counted));
                let is_izar = !spec.has_bls_duties_in(last);
                if !is_izar {
                    let hours = missing_duties_by_hour(spec, first..=last, validators.len());
                    self.committees.count_absence(*id, &hours);
                    if let Some(history) = &self.history {
                        history.add_absence((*id, state.operator_number()), hours);
                    }
                }

                let searched_from = first.max(last.saturating_sub(MAX_SEARCHED_EPOCHS - 1));
                let is_requested = chain_search.search_epochs(EpochsQuery {
                    cluster: *id,
                    epochs: searched_from..=last,
                    validators: validators.clone(),
                });

                // If the node was running, there is no absence to add the attestations to.
                let Some(pause) = away else {
                    if !is_izar && !state.epoch_check().has_waited(first) {
                        tracing::warn!(
                            epoch = %first,
                            validators = validators.len(),
                            "attester duties unknown"
                        );
                    }
                    continue;
                };

                if is_izar {
                    let absence = state.absence_of(pause);
                    absence.unknown_epochs =
                        absence.unknown_epochs.saturating_add(count_epochs(&(first..=last)));
                    continue;
                }

                // Attestations that are being searched for are `open`, and the rest stay `unknown`.
                let attestations = |first: Epoch, end: Epoch| {
                    let epochs = usize::try_from(end.get().saturating_sub(first.get()))
                        .unwrap_or(usize::MAX);
                    u32::try_from(epochs.saturating_mul(validators.len())).unwrap_or(u32::MAX)
                };
                let too_old = attestations(first, searched_from);
                let open = attestations(searched_from, last.next());
                let absence = state.absence_of(pause);
                if is_requested {
                    absence.open = absence.open.saturating_add(open);
                    absence.unknown = absence.unknown.saturating_add(too_old);
                } else {
                    absence.unknown = absence.unknown.saturating_add(too_old).saturating_add(open);
                }
            }

            // A query without validators only looks for blocks and sync committee messages.
            for epoch in state.epoch_check().take_incomplete() {
                let query =
                    EpochsQuery { cluster: *id, epochs: epoch..=epoch, validators: Vec::new() };
                chain_search.search_epochs(query);
            }

            // Store the progress, so that the next run continues from here.
            if let Some(checked) = state.epoch_check().progress()
                && Some(&checked) != progress_before.as_ref()
                && let Some(history) = &self.history
            {
                history.set_checked(*id, checked);
            }
        }

        if let Some(absence) =
            merge_absences(self.states.values().filter_map(|state| state.absence()))
        {
            self.alerts.record_absence(absence);
        }
    }

    /// Handles an attestation duty that the search has found on chain. It now has a record of its
    /// own, so it no longer counts as open or unknown.
    pub(super) fn settle_unseen(&mut self, record: &DutyRecord) {
        let Some(FollowedChain { spec, .. }) = &self.followed else { return };
        let epoch = spec.epoch_of(record.slot);

        let absence = self.states.get_mut(&record.cluster).and_then(|state| state.absence_mut());
        let is_izar = spec.is_izar(record.slot);
        let is_awaited = |absence: &&mut Absence| {
            if is_izar { includes_epoch(absence, spec, epoch) } else { absence.open > 0 }
        };
        if let Some(absence) = absence.filter(is_awaited) {
            let missed =
                (0..record.validators.len()).filter(|at| record.was_done(*at) == Some(false));
            absence.missed =
                absence.missed.saturating_add(u32::try_from(missed.count()).unwrap_or(u32::MAX));
            if !is_izar {
                absence.open = absence.open.saturating_sub(record.validator_count);
            }
        }
        if is_izar {
            return;
        }

        if let Some(history) = &self.history {
            let hour = hour_of(spec, epoch);
            history.settle_absence((record.cluster, hour), record.validator_count, BTreeMap::new());
        }

        self.end_search(record.cluster, &(epoch..=epoch), Some(&record.validators));
    }

    /// Marks the search for these validators' attestations as finished, and stores the progress.
    /// `None` means all validators.
    fn end_search(
        &mut self,
        cluster: ClusterId,
        epochs: &RangeInclusive<Epoch>,
        validators: Option<&[ValidatorIndex]>,
    ) {
        let Some(check) = self.states.get_mut(&cluster).map(|state| state.epoch_check()) else {
            return;
        };
        check.mark_searched(epochs, validators);
        if let (Some(history), Some(checked)) = (&self.history, check.progress()) {
            history.set_checked(cluster, checked);
        }
    }

    /// Handles the search's result for whole epochs: which validators attested in them, or that
    /// this couldn't be found out.
    pub(super) fn handle_attested(&mut self, cluster: ClusterId, attested: EpochsResult) {
        let EpochsResult { epochs, asked, results } = attested;
        self.end_search(cluster, &epochs, None);

        let Some(FollowedChain { spec, .. }) = &self.followed else { return };
        let absence = self.states.get_mut(&cluster).and_then(|state| state.absence_mut());
        if !spec.has_bls_duties_in(*epochs.start()) {
            if let Some(absence) = absence
                && results.is_some()
                && includes_epoch(absence, spec, *epochs.start())
            {
                absence.unknown_epochs = absence.unknown_epochs.saturating_sub(1);
            }
            return;
        }

        if let Some(absence) = absence {
            let attestations = asked.saturating_mul(count_epochs(&epochs));
            absence.open = absence.open.saturating_sub(attestations);
            match &results {
                None => absence.unknown = absence.unknown.saturating_add(attestations),
                Some(results) => {
                    let missed = results.values().filter(|done| !**done).count();
                    absence.missed =
                        absence.missed.saturating_add(u32::try_from(missed).unwrap_or(u32::MAX));
                }
            }
        }

        if let (Some(history), Some(results)) = (&self.history, results) {
            history.settle_absence((cluster, hour_of(spec, *epochs.start())), asked, results);
        }
    }
}

fn count_epochs(epochs: &RangeInclusive<Epoch>) -> u32 {
    let count = epochs.end().next().get().saturating_sub(epochs.start().get());
    u32::try_from(count).unwrap_or(u32::MAX)
}

/// Whether an absence overlaps an epoch.
fn includes_epoch(absence: &Absence, spec: &ChainSpec, epoch: Epoch) -> bool {
    let start_ms = |epoch| spec.slot_start(spec.first_slot(epoch)).get();
    start_ms(epoch) < absence.until_ms && absence.from_ms < start_ms(epoch.next())
}

/// The hour in which an epoch starts, counted from 1970.
fn hour_of(spec: &ChainSpec, epoch: Epoch) -> u64 {
    spec.slot_start(spec.first_slot(epoch)).get() / HOUR_MS
}

/// Returns, for each hour, an upper bound on what this many validators missed in these epochs. Each
/// validator attests once per epoch, and the attestations in one slot make up one duty.
fn missing_duties_by_hour(
    spec: &ChainSpec,
    epochs: RangeInclusive<Epoch>,
    validators: usize,
) -> BTreeMap<u64, AbsenceHour> {
    let attestations = u32::try_from(validators).unwrap_or(u32::MAX);
    let duties = u32::try_from(spec.slots_per_epoch()).unwrap_or(u32::MAX).min(attestations);
    let mut hours = BTreeMap::<u64, AbsenceHour>::new();
    for epoch in epochs.start().get()..=epochs.end().get() {
        let missing = hours.entry(hour_of(spec, Epoch::new(epoch))).or_default();
        missing.duties = missing.duties.saturating_add(duties);
        missing.attestations = missing.attestations.saturating_add(attestations);
    }
    hours
}

/// Combines the clusters' latest absences into the node's latest absence.
fn merge_absences(absences: impl Iterator<Item = Absence> + Clone) -> Option<Absence> {
    let latest = absences.clone().max_by_key(|absence| absence.until_ms)?;
    let simultaneous = absences
        .filter(|absence| latest.until_ms.saturating_sub(absence.until_ms) <= SAME_ABSENCE_MS);
    simultaneous.reduce(|merged, absence| Absence {
        from_ms: merged.from_ms.min(absence.from_ms),
        until_ms: merged.until_ms.max(absence.until_ms),
        asleep: merged.asleep || absence.asleep,
        missed: merged.missed.saturating_add(absence.missed),
        unknown: merged.unknown.saturating_add(absence.unknown),
        open: merged.open.saturating_add(absence.open),
        unknown_epochs: merged.unknown_epochs.max(absence.unknown_epochs),
    })
}

/// Creates the absence for a pause, with all its counts at zero.
pub(super) fn absence_from_pause(Pause { from, until, asleep }: Pause) -> Absence {
    Absence { from_ms: from.get(), until_ms: until.get(), asleep, ..Absence::default() }
}
