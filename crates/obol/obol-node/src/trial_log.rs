//! Remembers one trial signature for each recent epoch. From Izar on (a draft), most epochs have no
//! duty, so drills and the charter's observations count these as duties.

use std::collections::BTreeMap;

use hearth_status::TrialPresence;
use hearth_types::{DAY_MS, UnixMillis};

/// A day's observations are final two hours after it ends.
const RETENTION_MS: u64 = 2 * DAY_MS;

/// The trial signatures since this node started.
#[derive(Debug)]
pub(crate) struct TrialLog {
    genesis: UnixMillis,
    epoch_ms: u64,
    by_epoch: BTreeMap<u64, TrialPresence>,
}

impl TrialLog {
    pub(crate) fn new(genesis: UnixMillis, epoch_ms: u64) -> Self {
        Self { genesis, epoch_ms: epoch_ms.max(1), by_epoch: BTreeMap::new() }
    }

    /// Keeps the latest trial of each epoch. Returns whether this is the first in its epoch.
    pub(crate) fn record(&mut self, trial: &TrialPresence) -> bool {
        self.by_epoch.retain(|_, known| known.at.get().abs_diff(trial.at.get()) < RETENTION_MS);
        let epoch = trial.at.millis_since(self.genesis) / self.epoch_ms;
        self.by_epoch.insert(epoch, trial.clone()).is_none()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &TrialPresence> {
        self.by_epoch.values()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.by_epoch.is_empty()
    }

    /// A log with these times and attesting operators, and epochs of a second.
    #[cfg(test)]
    pub(crate) fn of(trials: &[(u64, &[u8])]) -> Self {
        let mut log = Self::new(UnixMillis::new(0), 1_000);
        for (at_ms, numbers) in trials {
            let attesting = numbers.iter().copied().filter_map(hearth_types::ShareIndex::new);
            log.record(&TrialPresence {
                at: UnixMillis::new(*at_ms),
                attesting: attesting.collect(),
                is_below_own_floor: false,
            });
        }
        log
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn latest_trial_of_each_epoch_is_kept_for_two_days() {
        let times = [0, 1_000, 1_999, 2_000, RETENTION_MS];
        let log = TrialLog::of(&times.map(|at_ms| (at_ms, &[1_u8][..])));
        let kept = Vec::from_iter(log.iter().map(|trial| trial.at.get()));
        assert_eq!(kept, [1_999, 2_000, RETENTION_MS]);
    }
}
