//! Tracks the clusters that failed to start, so that the app and the CLI can show them, and sets
//! the delay between retries.
//!
//! An *attempt* is one pass of the node's main loop, which tries to start all clusters. A cluster
//! is identified by its folder, because it may have failed before its ID was read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use hearth_api::view::FailedCluster;
use hearth_monitor::status::{StatusEvent, StatusSender};
use hearth_types::ClusterId;

const MIN_RETRY_DELAY: Duration = Duration::from_secs(60);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(600);

/// Returns the delay after this many failed attempts. It doubles each time, up to a limit.
pub(crate) fn retry_delay(attempts: u32) -> Duration {
    let factor = 2_u32.saturating_pow(attempts.saturating_sub(1));
    MIN_RETRY_DELAY.saturating_mul(factor).min(MAX_RETRY_DELAY)
}

/// Reports why clusters aren't running. An entry stays until the next attempt ends, so that its
/// alert isn't raised again on every retry.
pub(crate) struct FailedClusters {
    events: StatusSender,
    /// The error message for each failed cluster.
    reasons: BTreeMap<PathBuf, String>,
    /// Clusters that failed in the current attempt.
    failed_in_attempt: BTreeSet<PathBuf>,
    /// The failed clusters whose files are fine, so that they can still be backed up.
    intact: BTreeMap<PathBuf, ClusterId>,
}

impl FailedClusters {
    pub(crate) const fn new(events: StatusSender) -> Self {
        Self {
            events,
            reasons: BTreeMap::new(),
            failed_in_attempt: BTreeSet::new(),
            intact: BTreeMap::new(),
        }
    }

    /// Records the cluster's ID if it can still be backed up, or `None` if it can't. Call this
    /// before reporting the failure.
    pub(crate) fn set_intact(&mut self, path: &Path, cluster: Option<ClusterId>) {
        if let Some(cluster) = cluster {
            self.intact.insert(path.to_owned(), cluster);
        } else {
            self.intact.remove(path);
        }
    }

    /// Records a failure of the current attempt.
    pub(crate) fn add(&mut self, path: &Path, reason: String) {
        self.failed_in_attempt.insert(path.to_owned());
        self.reasons.insert(path.to_owned(), reason);
        self.publish();
    }

    /// Ends the current attempt. Clears the clusters that didn't fail again, because they're either
    /// running or gone.
    pub(crate) fn finish_attempt(&mut self) {
        let failed_in_attempt = std::mem::take(&mut self.failed_in_attempt);
        self.reasons.retain(|path, _| failed_in_attempt.contains(path));
        self.publish();
    }

    /// Records the outcome of retrying a single cluster. `reason` is `None` if it's now running, or
    /// has been removed.
    pub(crate) fn update(&mut self, path: &Path, reason: Option<String>) {
        if let Some(reason) = reason {
            self.reasons.insert(path.to_owned(), reason);
        } else {
            self.reasons.remove(path);
        }
        self.publish();
    }

    fn publish(&self) {
        let entry = |(path, reason): (&PathBuf, &String)| FailedCluster {
            folder: folder_name(path),
            reason: reason.clone(),
            cluster: self.intact.get(path).copied(),
        };
        self.events.send(StatusEvent::LeftOut(self.reasons.iter().map(entry).collect()));
    }
}

/// Name of a cluster's folder.
fn folder_name(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_between_attempts_grows_to_ten_minutes() {
        let seconds = [1, 2, 3, 4, 5, 6, 99].map(|attempts| retry_delay(attempts).as_secs());
        assert_eq!(seconds, [60, 120, 240, 480, 600, 600, 600]);
    }

    #[test]
    fn failed_cluster_is_shown_until_an_attempt_succeeds() {
        let (events, mut received) = StatusSender::new();
        let mut failed = FailedClusters::new(events);
        let mut shown = || {
            let mut last = None;
            while let Ok(StatusEvent::LeftOut(left_out)) = received.try_recv() {
                last = Some(
                    left_out
                        .into_iter()
                        .map(|one| format!("{}: {}", one.folder, one.reason))
                        .collect(),
                );
            }
            last.unwrap_or_else(|| vec!["unchanged".to_owned()])
        };
        failed.add(Path::new("clusters/a"), "no lock".into());
        failed.add(Path::new("clusters/b"), "no keys".into());
        failed.finish_attempt();
        assert_eq!(shown(), ["a: no lock", "b: no keys"]);
        assert_eq!(shown(), ["unchanged"], "the next attempt has not ended");
        failed.add(Path::new("clusters/b"), "port taken".into());
        assert_eq!(shown(), ["a: no lock", "b: port taken"]);
        failed.finish_attempt();
        assert_eq!(shown(), ["b: port taken"]);
        failed.update(Path::new("clusters/b"), Some("no keys".into()));
        assert_eq!(shown(), ["b: no keys"]);
        failed.update(Path::new("clusters/b"), None);
        assert_eq!(shown(), Vec::<String>::new(), "it runs, so the next attempt begins without it");
        failed.finish_attempt();
        assert_eq!(shown(), Vec::<String>::new());
    }
}
