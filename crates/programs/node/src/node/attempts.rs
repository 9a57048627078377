//! The node's main loop, which runs its clusters until the node stops.
//!
//! Each pass through the loop is an *attempt*: it finds the cluster folders and runs them as a
//! [`ClusterSet`]. Another attempt follows when the clusters have to restart, when the power comes
//! back, or after a delay if none of them could start.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use hearth_cluster::{PreviousCluster, left_clusters, previous_clusters, start_changed_clusters};
use hearth_history::ClusterReplacement;
use hearth_monitor::status::StatusEvent;
use hearth_obol_node::ObolError;
use tokio_util::sync::CancellationToken;

use super::cluster_set::{Claims, ClusterSet, OwnerChanges, StopReason};
use super::waiting::{wait_for_cluster, wait_for_power};
use crate::left_out::FailedClusters;
use crate::parts::Parts;
use crate::run_error::RunError;
use crate::runner::{RunnerFolder, RunnerKind, runner_folders};

/// The inputs of the main loop, which stay the same across all attempts.
pub(super) struct Attempts<'a> {
    /// Obol's protocol.
    pub(super) obol: Arc<dyn RunnerKind>,
    /// Protocols other than Obol's, starting with SSV.
    pub(super) other_protocols: Vec<Arc<dyn RunnerKind>>,
    pub(super) node: &'a Parts,
    /// Whether the node keeps running without a working cluster.
    pub(super) stays_without_cluster: bool,
    /// Gives the delay before the next attempt, from the number of failed attempts.
    pub(super) retry_delay: &'a (dyn Fn(u32) -> Duration + Send + Sync),
}

/// What is left after applying cluster changes, such as new key shares or different operators.
#[derive(Default)]
struct ChangeOutcome {
    /// The folder of a cluster that this operator has left, if there is one.
    replaced_folder: Option<PathBuf>,
    /// Whether a changed cluster failed to start, which a later attempt may fix.
    needs_retry: bool,
}

impl Attempts<'_> {
    /// Applies the cluster changes that have taken effect. A *change* replaces a cluster with a
    /// successor that has new key shares or different operators.
    ///
    /// This sets up each successor whose old key shares have stopped signing, and reports the
    /// clusters that this operator has left.
    async fn apply_cluster_changes(&self, failed: &mut FailedClusters) -> ChangeOutcome {
        let home = self.node.base.path().to_owned();
        let installation = Arc::clone(&self.node.base.installation);
        let read = tokio::task::spawn_blocking(move || {
            let started = start_changed_clusters(&home, &installation);
            (started, previous_clusters(&home), left_clusters(&home))
        });
        let Ok((started, previous, left)) = read.await else { return ChangeOutcome::default() };

        let mut needs_retry = false;
        for (folder, outcome) in started {
            match outcome {
                Ok(PreviousCluster { lock: old, next: new, .. }) => {
                    tracing::info!(
                        %old,
                        %new,
                        "cluster was changed, continuing with new key shares"
                    );
                }
                Err(error) => {
                    tracing::error!(
                        folder = %folder.display(),
                        %error,
                        "cannot start changed cluster"
                    );
                    failed.add(&folder, error.to_string());
                    needs_retry = true;
                }
            }
        }

        // Carry each replaced cluster's duty history over to its successor. This repeats earlier
        // changes too, because the last attempt may have ended before it stored one.
        for cluster in &previous {
            self.node.follow_replacement(describe_replacement(cluster));
        }

        if !needs_retry {
            for folder in &left {
                failed.add(folder, ObolError::Replaced(folder.clone()).to_string());
            }
        }
        ChangeOutcome { replaced_folder: left.into_iter().next(), needs_retry }
    }

    /// Runs the clusters until `stop`. `waits_for_setup` is true if the node started without any.
    pub(super) async fn run(
        self,
        waits_for_setup: bool,
        stop: CancellationToken,
    ) -> Result<(), RunError> {
        let node = self.node;
        let folder = &node.base.folder;
        let importer = &node.setup.importer;
        let settings_handle = node.settings();
        let kinds: Vec<_> =
            std::iter::once(&self.obol).chain(&self.other_protocols).cloned().collect();
        let mut failed = FailedClusters::new(node.events().clone());

        // A setting that was changed without a restart may be wrong. The node then has to stay up,
        // so that the owner can correct it.
        let mut stays_without_cluster = self.stays_without_cluster;
        let mut first_change = settings_handle.changed().boxed().fuse();

        let mut attempts = 0_u32;
        loop {
            let ChangeOutcome { replaced_folder, needs_retry } =
                self.apply_cluster_changes(&mut failed).await;
            let list = || runner_folders(&kinds, folder.path());

            // Until a beacon node responds, nothing is signed, so changes to the settings take
            // effect immediately.
            settings_handle.set_waiting(true);
            stays_without_cluster |= (&mut first_change).now_or_never().is_some();
            if waits_for_setup && !needs_retry {
                wait_for_cluster(list, importer, node, &stop).await?;
            }

            // Listen twice for changed settings and for new clusters. The first pair of futures
            // goes to the cluster set. The second pair cuts the retry delay short if this attempt
            // fails.
            let changed = settings_handle.changed().boxed();
            let arrived = importer.arrived().boxed();
            let retry_on_settings = settings_handle.changed().boxed();
            let retry_on_new_cluster = importer.arrived().boxed();

            let mut clusters = list()?;
            if stop.is_cancelled() {
                return Ok(());
            }
            if clusters.is_empty() {
                // There's nothing to run, but trying to open the folder gives the most useful
                // error.
                let path = replaced_folder.unwrap_or_else(|| folder.path().to_owned());
                clusters.push(RunnerFolder { path, kind: Arc::clone(&self.obol) });
            }

            // While the clusters are open, restoring a backup must not replace them.
            importer.set_open(true);
            let set = ClusterSet {
                home: folder,
                settings: settings_handle.in_effect(),
                node,
                stays_without_cluster,
                retry_delay: self.retry_delay,
                owner_changes: OwnerChanges { cluster_added: arrived, importer, kinds: &kinds },
                failed: &mut failed,
                awaiting_retry: Vec::new(),
                claims: Claims::default(),
            };
            match Box::pin(set.run(&clusters, changed, stop.clone())).await {
                Ok(StopReason::Stopped) => return Ok(()),
                Ok(StopReason::Restart) => {
                    attempts = 0;
                    continue;
                }
                Ok(StopReason::LowBattery(clusters)) => {
                    attempts = 0;
                    wait_for_power(clusters, node, &node.base.lifetime, &stop).await;
                    continue;
                }
                Err(error) if error.lets_node_wait(stays_without_cluster) => {
                    attempts = attempts.saturating_add(1);
                    tracing::warn!(
                        %error,
                        next_try_s = (self.retry_delay)(attempts).as_secs(),
                        "no cluster runs, waiting"
                    );
                }
                // A part of the running node has failed, or the node can't stay up without a
                // cluster.
                Err(error) => return Err(error),
            }

            failed.finish_attempt();
            // No cluster is signing, so changes to the settings can take effect immediately.
            settings_handle.set_waiting(true);
            importer.set_open(false);
            // Report this last, because the owner can make a change as soon as the status shows it.
            // `Running` also covers a node that is up without a cluster.
            node.events().send(StatusEvent::Running);
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                () = retry_on_settings => attempts = 0,
                () = retry_on_new_cluster => attempts = 0,
                () = tokio::time::sleep((self.retry_delay)(attempts)) => {}
            }
        }
    }
}

/// Describes a cluster change for the duty history, which maps old operator numbers to new ones.
fn describe_replacement(previous: &PreviousCluster) -> ClusterReplacement {
    let numbers = (1..)
        .zip(&previous.operators)
        .filter_map(|(old_number, operator)| Some((old_number, operator.number?)))
        .collect();
    ClusterReplacement { old: previous.lock, new: previous.next, numbers }
}
