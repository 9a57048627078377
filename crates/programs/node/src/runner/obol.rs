//! Adapts `hearth-obol-node` to the [`Runner`] interface. Each Obol cluster is one runner.
//!
//! Alongside the duties, the runner starts the tasks that watch the cluster's deposits and its
//! shared stake (a stake that several people have paid into).

mod offline_split;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::future::BoxFuture;
use hearth_api::publish::Watcher;
use hearth_cluster::VerifyOptions;
use hearth_home::folder::cluster_folders;
use hearth_monitor::Services;
use hearth_monitor::status::ClusterStatusSender;
use hearth_obol_node::{ObolServices, OpenCluster, SharedNotes, SignerPlace};
use hearth_runtime::{DriverError, Tasks};
use hearth_ssv_owner::CopyWatch;
use hearth_stake::{DepositWatch, StakeFolder, StakeService, StartedCluster};
use hearth_types::{ChainSpec, ClusterId};
use tokio_util::sync::CancellationToken;

use super::{Clusters, Duties, Opening, Runner, RunnerKind};
use crate::cluster_handles::ClusterHandles;
use crate::run_error::RunError;
use crate::stake::StakeHost;

/// Opens a runner for each Obol cluster in the data directory.
pub(crate) struct ObolKind {
    pub(crate) signer: SignerPlace,
    /// The node's services that every Obol cluster uses.
    pub(crate) node: ObolServices,
    /// Where a cluster registers its handles, to receive commands from the app and the CLI.
    pub(crate) cluster_handles: ClusterHandles,
    pub(crate) stake: Arc<StakeService<StakeHost>>,
    pub(crate) copy_watch: Arc<CopyWatch>,
}

impl RunnerKind for ObolKind {
    fn folders(&self, home: &Path) -> io::Result<Vec<PathBuf>> {
        cluster_folders(home)
    }

    fn open<'a>(
        &'a self,
        opening: Opening<'a>,
    ) -> BoxFuture<'a, Result<Box<dyn Runner>, RunError>> {
        let Opening { path, home, settings, events } = opening;
        Box::pin(async move {
            let cluster = OpenCluster::open(home, path, settings, &self.signer, events).await?;
            Ok(Box::new(ObolRunner {
                cluster,
                path: path.to_owned(),
                node: self.node.clone(),
                cluster_handles: self.cluster_handles.clone(),
                stake: Arc::clone(&self.stake),
                copy_watch: Arc::clone(&self.copy_watch),
            }) as _)
        })
    }
}

/// An Obol cluster that has been opened, but hasn't started its duties yet.
struct ObolRunner {
    cluster: OpenCluster,
    path: PathBuf,
    node: ObolServices,
    cluster_handles: ClusterHandles,
    stake: Arc<StakeService<StakeHost>>,
    copy_watch: Arc<CopyWatch>,
}

impl Runner for ObolRunner {
    fn clusters(&self) -> Clusters {
        Clusters::One(Box::new(self.cluster.membership()), self.cluster.network())
    }

    fn admitted(&self) {
        let Self { cluster, path, node, cluster_handles: commands, stake, .. } = self;
        let settings = cluster.settings(&node.settings);
        let options = VerifyOptions::from_settings(&settings.in_effect());
        stake.add_folder(cluster.id(), StakeFolder { path: path.clone(), options });
        commands.set_opened(cluster.id(), cluster.keys(), settings);
    }

    fn failed(&self) -> BoxFuture<'_, DriverError> {
        Box::pin(self.cluster.signer_ended())
    }

    fn stand_by(
        &self,
        events: ClusterStatusSender,
        view: Watcher,
        stop: CancellationToken,
    ) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let peers = Box::pin(self.cluster.stand_by(events, view, stop.clone()));
            let shared_stake = Box::pin(self.stake.watch_shared_in_standby(self.cluster.id()));
            tokio::join!(peers, stop.run_until_cancelled(shared_stake));
        })
    }

    fn start(
        self: Box<Self>,
        services: Services,
        stop: CancellationToken,
    ) -> BoxFuture<'static, Result<Duties, RunError>> {
        let id = self.cluster.id();
        Box::pin(async move {
            let validators = self.cluster.membership().facts.validators;
            let keys = Vec::from_iter(validators.iter().map(|validator| validator.pubkey));
            offline_split::check(&self.path, self.cluster.network(), &keys, &self.copy_watch)
                .await?;

            let Self { cluster, node, cluster_handles: commands, stake, .. } = *self;
            let mut tasks = Tasks::new(&services.task_monitor);
            let beacon = Arc::clone(&services.beacon);
            let spec = Arc::clone(&services.spec);
            let (running, handles) = Box::pin(cluster.start(services, node)).await?;

            let shared = SharedStakeWatch {
                stake: Arc::clone(&stake),
                id,
                spec: Arc::clone(&spec),
                notes: handles.shared.clone(),
            };
            let started = StartedCluster {
                id,
                me: handles.me.share().get(),
                plan: handles.stake_plan.clone(),
                notes: handles.deposits.notes(),
                beacon,
                spec,
            };

            // Start following the deposits before the cluster accepts commands. Otherwise, a
            // payment could be prepared without seeing that another operator has announced one.
            tasks.start("the watch of the deposits", DepositWatch::new(stake, started), |watch| {
                Box::pin(watch.run())
            });
            commands.set_running(id, handles);
            tasks.start("the watch of the shared stake", shared, |watch| Box::pin(watch.run()));

            let listener = running.listener();
            let duties = Box::pin(running.run(stop));
            let work = async move {
                let outcome = duties.await;
                tasks.shutdown().await;
                outcome
            };
            Ok(Duties { listener, work: Box::pin(work) })
        })
    }
}

/// The task that follows a cluster's shared stake.
struct SharedStakeWatch {
    stake: Arc<StakeService<StakeHost>>,
    id: ClusterId,
    spec: Arc<ChainSpec>,
    /// The signed statements (*notes*) that the operators exchange about the shared stake.
    notes: SharedNotes,
}

impl SharedStakeWatch {
    /// Follows the shared stake, and checks it again whenever an operator's note changes. That also
    /// covers a stake plan that arrives from a peer, because this node then offers the plan in its
    /// own note.
    async fn run(&self) {
        let mut notes = self.notes.clone();
        let mut watch = Box::pin(self.stake.watch_shared(self.id, &self.spec));
        loop {
            tokio::select! {
                () = &mut watch => return,
                () = notes.changed() => self.stake.wake_shared(self.id),
            }
        }
    }
}
