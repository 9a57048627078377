//! Tracks whether validators have been *silent*: whether the chain has no attestations from them
//! in recent epochs. This is the evidence for doppelganger protection.
//!
//! A *report* is the beacon node's answer about one past epoch. A cluster has one [`SilenceWatch`]
//! for all its validators, and an SSV operator has one for each validator.

use std::collections::BTreeMap;

use hearth_types::{Activity, Epoch};

/// How many past epochs must be silent.
pub(super) const REQUIRED_SILENT_EPOCHS: u64 = 2;
/// For how many epochs a report is kept. This is one more than must be silent, because an older
/// epoch stands in when the previous one can't be checked.
const REPORT_RETENTION_EPOCHS: u64 = 3;

/// Recent reports about a set of validators.
///
/// The queries take `explained_until`, the latest epoch whose attestations are known to come from
/// the validators' own operators. Only later epochs must be silent.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub(super) struct SilenceWatch {
    /// The reports, keyed by the epoch that they describe. Each is stored with the epoch in which
    /// it was requested.
    reports: BTreeMap<Epoch, (Activity, Epoch)>,
    /// The first and last epoch of the latest run of consecutive silent epochs.
    latest_silent_run: Option<(Epoch, Epoch)>,
}

impl SilenceWatch {
    /// Records the report about epoch `past`, which was requested in epoch `requested_in`.
    ///
    /// An `activity` of `None` withdraws the earlier report about `past`, because a reorg has
    /// voided it. A reported attestation is never withdrawn, even if its block is orphaned.
    pub(super) fn record_report(
        &mut self,
        past: Epoch,
        requested_in: Epoch,
        activity: Option<Activity>,
    ) {
        let earlier = self.report(past, requested_in);
        if earlier == Some(Activity::Attested) {
            return;
        }

        match activity {
            Some(activity) => _ = self.reports.insert(past, (activity, requested_in)),
            None => _ = self.reports.remove(&past),
        }
        self.reports
            .retain(|known, _| known.get().abs_diff(requested_in.get()) <= REPORT_RETENTION_EPOCHS);

        self.latest_silent_run = match activity {
            Some(Activity::Silent) => match self.latest_silent_run {
                // The epoch lies within the known silence, or next to it.
                Some((first, last)) if first <= past.next() && past <= last.next() => {
                    Some((first.min(past), last.max(past)))
                }
                _ => Some((past, past)),
            },
            Some(Activity::Attested) => None,
            // A report that the silence relied on no longer holds.
            _ if earlier == Some(Activity::Silent) => None,
            _ => self.latest_silent_run,
        };
    }

    /// Forgets when the silence began.
    pub(super) const fn forget_start(&mut self) {
        self.latest_silent_run = None;
    }

    /// Forgets the reports, and keeps the start of the silence.
    #[cfg(test)]
    pub(super) fn forget_reports(&mut self) {
        self.reports.clear();
    }

    /// Whether every epoch that must be silent has been reported as silent, as of epoch `now`.
    pub(super) fn is_silent(&self, explained_until: Option<Epoch>, now: Epoch) -> bool {
        // If the only epoch that needs evidence had to be skipped, nothing shows a silence.
        let needs_evidence = first_unexplained_epoch(explained_until) < now;
        let mut required = self.required_epochs(explained_until, now).peekable();
        if needs_evidence && required.peek().is_none() {
            return false;
        }

        required.all(|epoch| self.report(epoch, now) == Some(Activity::Silent))
    }

    /// The newest epoch that must be silent, but has an attestation.
    pub(super) fn latest_attested(
        &self,
        explained_until: Option<Epoch>,
        now: Epoch,
    ) -> Option<Epoch> {
        self.required_epochs(explained_until, now)
            .find(|epoch| self.report(*epoch, now) == Some(Activity::Attested))
    }

    /// The newest epoch that must be silent, but has no report yet.
    pub(super) fn epoch_needing_report(
        &self,
        explained_until: Option<Epoch>,
        now: Epoch,
    ) -> Option<Epoch> {
        self.required_epochs(explained_until, now).find(|epoch| self.report(*epoch, now).is_none())
    }

    /// The first epoch of the observed silence that lasts until `now`, or `None` if the validators
    /// aren't silent. For validators whose operators haven't signed for them yet.
    pub(super) fn silent_since(&self, now: Epoch) -> Option<Epoch> {
        if !self.is_silent(None, now) {
            return None;
        }

        let oldest = self.required_epochs(None, now).last()?;
        match self.latest_silent_run {
            Some((first, last)) if (first..=last).contains(&oldest) => Some(first),
            _ => Some(oldest),
        }
    }

    /// The report about epoch `past`, if it's still valid in epoch `now`. A report of an
    /// attestation stays valid. Any other must be requested again in each epoch, because a later
    /// block can still include an attestation.
    fn report(&self, past: Epoch, now: Epoch) -> Option<Activity> {
        let (report, requested_in) = *self.reports.get(&past)?;
        if requested_in == now || report == Activity::Attested { Some(report) } else { None }
    }

    /// The epochs that must be silent, newest first.
    ///
    /// The previous epoch is skipped if no block could be read. Attestation rewards are the only
    /// evidence then, and they don't cover that epoch yet.
    fn required_epochs(
        &self,
        explained_until: Option<Epoch>,
        now: Epoch,
    ) -> impl Iterator<Item = Epoch> + use<> {
        let skipped = self.report(now.saturating_sub(1), now) == Some(Activity::Unknown);
        let past =
            (first_unexplained_epoch(explained_until).get()..now.get()).rev().map(Epoch::new);
        past.skip(usize::from(skipped)).take(REQUIRED_SILENT_EPOCHS as usize)
    }
}

/// The first epoch whose attestations aren't known to come from the validators' own operators.
fn first_unexplained_epoch(explained_until: Option<Epoch>) -> Epoch {
    explained_until.map(Epoch::next).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attestation_or_reorg_ends_the_watched_silence_and_an_unknown_epoch_does_not() {
        for (past, report, lasts) in [
            (7, Some(Activity::Attested), false),
            (6, None, false),
            (7, Some(Activity::Unknown), true),
        ] {
            let mut watch = SilenceWatch::default();
            (5..=6).for_each(|past| {
                watch.record_report(Epoch::new(past), Epoch::new(8), Some(Activity::Silent))
            });
            watch.record_report(Epoch::new(past), Epoch::new(8), report);
            assert_eq!(
                watch.latest_silent_run,
                lasts.then_some((Epoch::new(5), Epoch::new(6))),
                "{report:?}"
            );
        }
    }

    #[test]
    fn silence_does_not_reach_back_across_an_epoch_without_a_report() {
        let now = Epoch::new(9);
        let mut watch = SilenceWatch::default();
        for past in [8, 7, 5] {
            watch.record_report(Epoch::new(past), now, Some(Activity::Silent));
        }

        assert_eq!(watch.silent_since(now), Some(Epoch::new(7)));
    }
}
