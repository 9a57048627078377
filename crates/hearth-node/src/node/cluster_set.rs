//! Runs all clusters of a node in parallel, without those that fail to start.

mod retry;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::select_all;
use hearth_api::view::StartStep;
use hearth_beacon::{BeaconNodes, ChainEvent};
use hearth_cluster::settings::Settings;
use hearth_duties::Input;
use hearth_history::chain_search::ChainSearch;
use hearth_home::folder::{DataFolder, FolderError, cluster_folders};
use hearth_types::{ChainSpec, LockHash, ValidatorPubkey};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use super::beacon_connection::{Connection, confirm, connect, watch};
use crate::cluster_runtime::{OpenCluster, RunningCluster};
use crate::driver_error::DriverError;
use crate::event::Observer;
use crate::fork_restart;
use crate::inclusion::{ClusterReceivers, ResultReceivers, run_searches};
use crate::known_chain::KnownChain;
use crate::left_out::FailedClusters;
use crate::metrics::{Metrics, Registered};
use crate::recent_log::CLUSTER_SPAN;
use crate::run_error::RunError;
use crate::signing::SignerPlace;
use crate::status::{Followed, StatusEvent};
use crate::status_service::StatusService;
use crate::task_result::TaskResult;

pub(super) fn clusters_of(folder: &DataFolder) -> Result<Vec<PathBuf>, FolderError> {
    cluster_folders(folder.path())
        .map_err(|source| FolderError::Unlisted { path: folder.path().to_owned(), source })
}

/// Reason for the end of running clusters.
pub(super) enum Ended {
    /// The node was stopped.
    Stopped,
    /// A restart is needed to learn a new fork.
    Restart,
    /// The battery is nearly empty. These clusters are still in the view.
    LowBattery(Vec<LockHash>),
}

/// Runs several clusters in parallel. A cluster that fails to start is skipped and shown, and tried again.
pub(super) struct ClusterSet<'a> {
    pub(super) home: Arc<DataFolder>,
    pub(super) settings: Settings,
    pub(super) signer: SignerPlace,
    pub(super) status: &'a StatusService,
    pub(super) pause: &'a (dyn Fn(u32) -> Duration + Send + Sync),
    /// Clusters shown as failed.
    pub(super) failed: &'a mut FailedClusters,
    /// Clusters that failed to start, with their errors.
    pub(super) failures: Vec<(PathBuf, RunError)>,
    /// Folders with the key shares of these validators.
    pub(super) key_share_folders: BTreeMap<ValidatorPubkey, PathBuf>,
}

/// Parts shared by the clusters that run at the same time.
struct Shared {
    chain: (Arc<BeaconNodes>, Arc<ChainSpec>),
    observer: Arc<dyn Observer>,
    registered: Registered,
    receivers: ClusterReceivers,
}

impl Shared {
    /// Starts the duties of an opened cluster, which the view already has.
    async fn start(
        &self,
        cluster: OpenCluster,
        metrics: Metrics,
        status: &StatusService,
    ) -> Result<RunningCluster, RunError> {
        let id = cluster.id();
        let observed = (Arc::clone(&self.observer), metrics.clone());
        // Large, and awaited once for each cluster.
        let started = Box::pin(cluster.start(self.chain.clone(), observed, status)).await;
        match &started {
            Ok(running) => self.receivers.add(id, (running.driver.results.sender.clone(), metrics)),
            Err(_) => status.remove_cluster(id),
        }
        started
    }
}

impl ClusterSet<'_> {
    pub(super) async fn run(
        mut self,
        clusters: &[PathBuf],
        observer: Arc<dyn Observer>,
        stop: CancellationToken,
    ) -> Result<Ended, RunError> {
        let (status, events) = (self.status, &self.status.events);
        events.send(StatusEvent::Starting(StartStep::KeyShares));
        let mut opened = Vec::new();
        for path in clusters {
            // Key derivation takes long. After a stop, the end of the process closes what it has opened.
            let cluster = tokio::select! {
                cluster = OpenCluster::open(&self.home, path, &self.settings, &self.signer, events) => cluster,
                () = stop.cancelled() => return Ok(Ended::Stopped),
            };
            match cluster.and_then(|cluster| refuse_duplicates(cluster, &mut self.key_share_folders)) {
                Ok(cluster) => {
                    status.add_cluster(
                        cluster.membership(),
                        cluster.keys(),
                        cluster.settings(&status.settings),
                    );
                    opened.push(cluster);
                }
                Err(error) => self.leave_out(path, error),
            }
        }
        if opened.is_empty() {
            return Err(self.first_error());
        }

        let mut registered = Registered::default();
        registered.ssv(&status.ssv_runway);
        registered.diversity(status.publisher());
        registered.status(&status.metrics);
        // Ends with this attempt, because the next one needs the address again.
        let serving = stop.child_token();
        let _ends = serving.clone().drop_guard();
        // Before the beacon nodes, so that a health check does not end a node that waits for them.
        if let Some(address) = self.settings.metrics {
            let failed = |source| RunError::System { what: format!("serving metrics on {address}"), source };
            if let Err(error) = registered.serve(address, status.publisher(), serving).await.map_err(failed) {
                return Err(self.give_up(&opened, error));
            }
            tracing::info!(%address, path = "/metrics", "serving metrics");
        }

        events.send(StatusEvent::Starting(StartStep::BeaconNode));
        let fits = |spec: &ChainSpec| opened.iter().all(|cluster| cluster.check_network(spec).is_ok());
        let known = KnownChain::read(self.home.path(), fits);
        let connected = tokio::select! {
            connected = connect(&self.settings, events, &stop, Some(&known)) => connected,
            _ = select_all(opened.iter().map(|cluster| Box::pin(cluster.signer_ended()))) => {
                Err(DriverError::Signer.into())
            }
        };
        let connected = match connected {
            Ok(connected) => connected,
            Err(error) => return Err(self.give_up(&opened, error)),
        };
        let Some(Connection { beacon, spec, is_confirmed }) = connected else { return Ok(Ended::Stopped) };
        let (beacon, spec) = (Arc::new(beacon), Arc::new(spec));
        let mut ready = Vec::new();
        for cluster in opened {
            match cluster.check_network(&spec) {
                Ok(()) => ready.push((registered.cluster(cluster.id(), cluster.name()), cluster)),
                Err(error) => {
                    status.remove_cluster(cluster.id());
                    self.leave_out(cluster.path(), error);
                }
            }
        }
        let (chain, receivers) = ((Arc::clone(&beacon), Arc::clone(&spec)), ClusterReceivers::default());
        let shared = Shared { chain, observer, registered, receivers: receivers.clone() };
        let mut running = Vec::new();
        for (metrics, cluster) in ready {
            let path = cluster.path().to_owned();
            match shared.start(cluster, metrics, status).await {
                Ok(cluster) => running.push(cluster),
                Err(error) => self.leave_out(&path, error),
            }
        }
        let Some(local) = running.first().map(|RunningCluster { driver, .. }| &driver.local) else {
            return Err(self.first_error());
        };
        let place_in_line = (local.me(), local.cluster().operators);
        let (chain_search, wanted) = ChainSearch::new();
        let wanted = (wanted, status.watch_list.subscribe());
        let (statuses, watched) = (beacon.status(), Arc::clone(&beacon));
        let (chain, finds) = (
            Arc::clone(&spec),
            ResultReceivers { events: events.clone(), clusters: receivers.clone(), history: status.history() },
        );
        events.send(StatusEvent::Chain(Followed { spec, statuses, chain_search: Some(chain_search) }));
        self.failed.settle();
        if is_confirmed {
            events.send(StatusEvent::Running);
        }
        let ending = stop.child_token();
        let (ends, of) = (ending.clone(), receivers.clone());
        let view = (events.clone(), status.watch());
        let saving = status.battery.clone().stop_clusters(move || of.ids(), view, ending.clone());
        let watching = status.task_monitor.spawn("the connection to the beacon nodes", async move {
            let renewal = async {
                if is_confirmed || confirm(&watched, &finds.events).await {
                    fork_restart::is_due(watched.status(), &chain, place_in_line).await;
                }
                ends.cancel();
            };
            let on_event = |event: ChainEvent| {
                // A cluster whose queue is full attests at the deadline, and gets new duties in the next epoch.
                finds.clusters.send(|| {
                    TaskResult::Input(match event {
                        ChainEvent::BlockCame(slot) => Input::HeadReceived(slot),
                        ChainEvent::Head(slot, root) => Input::Head(slot, root),
                        ChainEvent::ProposersChanged => Input::Reorganised,
                    })
                });
            };
            tokio::join!(
                watch(&watched, on_event),
                run_searches(&watched, Arc::clone(&chain), wanted, &finds),
                renewal,
                saving
            );
        });
        let (starts, started) = mpsc::channel(1);
        let retries = Box::pin(self.try_again(shared, starts, ending.clone()));
        let (outcome, ()) = tokio::join!(work(running, (clusters.len() > 1, started), &ending), retries);
        watching.abort();
        beacon.finish().await;
        outcome?;
        if stop.is_cancelled() {
            return Ok(Ended::Stopped);
        }
        let ids = receivers.ids();
        if status.battery.is_low() {
            return Ok(Ended::LowBattery(ids));
        }
        ids.into_iter().for_each(|id| status.remove_cluster(id));
        Ok(Ended::Restart)
    }

    fn leave_out(&mut self, path: &Path, error: RunError) {
        log_failure(path, &error);
        self.failed.add(path, error.to_string());
        self.failures.push((path.to_owned(), error));
    }

    /// Marks all these clusters as failed with one error.
    fn give_up(self, opened: &[OpenCluster], error: RunError) -> RunError {
        for cluster in opened {
            self.status.remove_cluster(cluster.id());
            self.failed.add(cluster.path(), error.to_string());
        }
        error
    }

    /// First error of the clusters that failed to start.
    fn first_error(mut self) -> RunError {
        self.failures.swap_remove(0).1
    }
}

fn log_failure(path: &Path, error: &RunError) {
    tracing::error!(folder = %path.display(), %error, "cluster failed to start");
}

/// Rejects a cluster whose key shares another folder of this node has as well.
fn refuse_duplicates(
    cluster: OpenCluster,
    folders: &mut BTreeMap<ValidatorPubkey, PathBuf>,
) -> Result<OpenCluster, RunError> {
    let is_another = |folder: &&PathBuf| folder.as_path() != cluster.path();
    if let Some(other) = cluster.validators().filter_map(|validator| folders.get(validator)).find(is_another) {
        return Err(RunError::Twice { one: cluster.path().to_owned(), other: other.clone() });
    }
    folders.extend(cluster.validators().map(|validator| (*validator, cluster.path().to_owned())));
    Ok(cluster)
}

/// Performs the duties of all clusters until `stop`, also of those that start `later`. If one of them fails,
/// the others finish their duties and the node ends, so that the service manager restarts it.
async fn work(
    clusters: Vec<RunningCluster>,
    (several, mut later): (bool, mpsc::Receiver<RunningCluster>),
    stop: &CancellationToken,
) -> Result<(), DriverError> {
    let (mut working, mut outcome) = (JoinSet::new(), Ok(()));
    for cluster in clusters {
        working.spawn(perform(cluster, several, stop.clone()));
    }
    loop {
        tokio::select! {
            Some(ended) = working.join_next() => {
                stop.cancel();
                outcome = outcome.and(ended.unwrap_or(Err(DriverError::Fault)));
            }
            Some(cluster) = later.recv() => {
                working.spawn(perform(cluster, several, stop.clone()));
            }
            else => return outcome,
        }
    }
}

/// Performs the duties of a cluster until `stop`. `several`: the log names the cluster.
fn perform(
    RunningCluster { driver, name, guards }: RunningCluster,
    several: bool,
    stop: CancellationToken,
) -> impl Future<Output = Result<(), DriverError>> + Send + 'static {
    let span = if several { tracing::info_span!(CLUSTER_SPAN, name) } else { tracing::Span::none() };
    let cluster = async move {
        let outcome = driver.run(stop).await;
        if outcome == Err(DriverError::Disk) {
            // The signer still has the database open, so the folder stays locked until the process ends.
            std::mem::forget(guards);
        }
        outcome
    };
    cluster.instrument(span)
}
