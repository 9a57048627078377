//! Starts clusters that failed, while others of the node run.

use hearth_monitor::status::StatusSender;
use tokio::sync::mpsc;

use super::{ClusterSet, Shared, Work, log_failure};
use crate::run_error::RunError;
use crate::runner::RunnerFolder;

impl ClusterSet<'_> {
    /// Tries to start the failed clusters, with growing pauses, and sends those that run. Returns after a stop,
    /// or when none is left.
    pub(super) async fn try_again(mut self, mut shared: Shared, starts: mpsc::Sender<Work>) {
        let mut attempts = 0_u32;
        while !self.failures.is_empty() {
            attempts = attempts.saturating_add(1);
            tokio::select! {
                () = shared.stop.cancelled() => return,
                () = tokio::time::sleep((self.pause)(attempts)) => {}
            }
            for (folder, error) in std::mem::take(&mut self.failures) {
                if folder.kind.folders(self.home.path()).is_ok_and(|existing| !existing.contains(&folder.path))
                {
                    self.failed.update(&folder.path, None);
                    continue;
                }
                if error.lasts_until_restart() {
                    self.failures.push((folder, error));
                    continue;
                }
                let Some(outcome) = self.start_one(&folder, &mut shared).await else { return };
                match outcome {
                    Ok(work) => {
                        self.failed.update(&folder.path, None);
                        // The receiver waits for this sender.
                        let _received = starts.send(work).await;
                    }
                    Err(error) => {
                        log_failure(&folder.path, &error);
                        self.failed.update(&folder.path, Some(error.to_string()));
                        self.failures.push((folder, error));
                    }
                }
            }
        }
    }

    /// Opens and starts a cluster. `None`: the node stops.
    async fn start_one(
        &mut self,
        folder: &RunnerFolder,
        shared: &mut Shared,
    ) -> Option<Result<Work, RunError>> {
        // The other clusters run, so the view must not show that the node starts.
        let (hidden, _unread) = StatusSender::new();
        let cluster = match shared.stop.run_until_cancelled(self.open(folder, &hidden)).await? {
            Ok(cluster) => cluster,
            Err(error) => return Some(Err(error)),
        };
        self.status.add_cluster(&*cluster.runner);
        Some(shared.start(cluster, self.status).await)
    }
}
