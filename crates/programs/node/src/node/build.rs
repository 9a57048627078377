//! Starts the parts of a node and connects them, in the order of the diagram in `ARCHITECTURE.md`.

use std::sync::{Arc, Weak};

use hearth_api::incidents::UnavailableFeature;
use hearth_beacon::BeaconNodes;
use hearth_monitor::Observer;
use hearth_monitor::status::StatusEvent;
use hearth_obol_node::{Contacts, ObolServices};
use hearth_runtime::Tasks;
use hearth_ssv_owner::RegistrationCheck;
use hearth_stake::StakeService;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::socket::Socket;
use crate::cluster_handles::ClusterHandles;
use crate::control::Updates;
use crate::parts::{Base, Monitor, Parts, Setup, Ssv, Upkeep};
use crate::runner::{ObolKind, SsvKind};
use crate::service_manager;
use crate::stake::StakeHost;

/// A node that accepts commands, but hasn't opened its clusters yet.
pub(super) struct Node {
    pub(super) parts: Parts,
    pub(super) obol: ObolKind,
    pub(super) ssv: SsvKind,
    /// The node's background tasks.
    pub(super) tasks: Tasks,
    /// The task that forms new clusters.
    pub(super) lobby: JoinHandle<()>,
    pub(super) socket: Socket,
}

/// Starts everything except the clusters. `waits_for_setup` is true if the node has no cluster yet
/// and keeps running until the owner sets one up.
pub(super) async fn build(
    base: Base,
    updates: Option<Updates>,
    log_failure: Option<watch::Receiver<Option<UnavailableFeature>>>,
    observer: Arc<dyn Observer>,
    waits_for_setup: bool,
) -> Node {
    let mut tasks = Tasks::new(&base.task_monitor);

    // The basic services, which everything else builds on.
    let (setup, lobby) = Setup::start(&base, waits_for_setup).await;
    let monitor = Monitor::start(&base, &mut tasks);
    let clusters = ClusterHandles::new(setup.keys.clone());
    let beacons = watch::Sender::new(Weak::new());

    // The features that use those services.
    let contacts = Contacts::open(base.path(), monitor.channels.clone());
    let ssv = Ssv::start(&base, &monitor, &mut tasks);
    let stake = start_stake(&base, &monitor, &clusters, &ssv, beacons.subscribe(), &mut tasks);
    let upkeep = Upkeep::start(&base, &setup, &monitor, &clusters, updates, &mut tasks);
    let parts = Parts { base, setup, monitor, clusters, beacons, contacts, ssv, stake, upkeep };

    // The two protocols. Each opens a runner per folder later, to perform the duties.
    let obol = obol_runners(&parts, Arc::clone(&observer));
    let ssv = ssv_runner(&parts, observer);

    // The node's outside interfaces. The socket must come first, because the first report to the
    // service manager says that the node accepts commands.
    let socket = Socket::open(&parts);
    report_to_service_manager(&parts, &mut tasks);
    if let Some(failure) = log_failure {
        report_log_failure(failure, &parts, &mut tasks);
    }
    Node { parts, obol, ssv, tasks, lobby, socket }
}

fn start_stake(
    base: &Base,
    monitor: &Monitor,
    clusters: &ClusterHandles,
    ssv: &Ssv,
    beacons: watch::Receiver<Weak<BeaconNodes>>,
    tasks: &mut Tasks,
) -> Arc<StakeService<StakeHost>> {
    let host = StakeHost {
        home: base.path().to_owned(),
        publisher: monitor.view.publisher.clone(),
        events: monitor.view.events.clone(),
        status_queries: monitor.view.questions.clone(),
        settings: base.settings.clone(),
        clusters: clusters.clone(),
        copy_watch: Arc::clone(&ssv.copy_watch),
        registration: RegistrationCheck::new(base.settings.clone(), Arc::clone(&base.installation)),
        lido_in_ssv_network: ssv.lido.clone(),
        ssv_validators: ssv.validators.clone(),
        test_network: base.test_network(),
        beacons,
    };

    let stake = Arc::new(StakeService::new(base.path(), host));
    tasks.start("the watch for stake requests", Arc::clone(&stake), |stake| {
        Box::pin(Arc::clone(stake).run())
    });
    stake
}

fn obol_runners(parts: &Parts, observer: Arc<dyn Observer>) -> ObolKind {
    ObolKind {
        signer: parts.base.signer.clone(),
        node: ObolServices {
            settings: parts.settings().clone(),
            contacts: parts.contacts.clone(),
            requests: parts.setup.forming.requests(),
            update_trial: parts.upkeep.update_trial.clone(),
            observer,
        },
        cluster_handles: parts.clusters.clone(),
        stake: Arc::clone(&parts.stake),
        copy_watch: Arc::clone(&parts.ssv.copy_watch),
    }
}

fn ssv_runner(parts: &Parts, observer: Arc<dyn Observer>) -> SsvKind {
    SsvKind {
        signer: parts.base.signer.clone(),
        home_seat: parts.ssv.home_seat.clone(),
        registry: parts.ssv.registry.clone(),
        observer,
        cluster_handles: parts.clusters.clone(),
    }
}

/// Raises an alert for as long as the log file can't be opened.
fn report_log_failure(
    failure: watch::Receiver<Option<UnavailableFeature>>,
    parts: &Parts,
    tasks: &mut Tasks,
) {
    let state = (failure, parts.events().clone());
    tasks.start("the check of the log file", state, |(failure, events)| {
        Box::pin(async move {
            loop {
                let current = failure.borrow_and_update().clone();
                events.send(StatusEvent::OptionalFeature("log", current));
                if failure.changed().await.is_err() {
                    return;
                }
            }
        })
    });
}

fn report_to_service_manager(parts: &Parts, tasks: &mut Tasks) {
    tasks.start(
        "the reports to the service manager",
        (parts.base.task_monitor.clone(), parts.watch()),
        |(monitor, view)| Box::pin(service_manager::report(monitor.clone(), view.clone())),
    );
}
