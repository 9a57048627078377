//! Starts a node from its data directory with all its tasks, and ends them in order.

mod attempts;
mod beacon_connection;
mod cluster_set;
#[cfg(test)]
mod tests;
mod waiting;

use std::panic::AssertUnwindSafe;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use attempts::Attempts;
use futures::FutureExt;
use hearth_api::view::Mode;
use hearth_clients::{ClientsHandle, Places};
use hearth_cluster::VerifyOptions;
use hearth_files::data_format;
use hearth_files::state::check_needed;
use hearth_home::folder::{DataFolder, FolderError, cluster_folders};
use hearth_home::{Installation, clock};
use hearth_monitor::Observer;
use hearth_monitor::channels::{AlertDispatcher, send_exit_alert};
use hearth_monitor::lifetime::{Lifetime, RebootCheck};
use hearth_obol_node::{ObolServices, SignerPlace};
use hearth_runtime::{DriverError, TaskMonitor, Tasks};
use hearth_settings::{Settings, SettingsHandle, check_settings};
use hearth_setup::forming::{FormingHandle, LobbyResources, settle_formed};
use hearth_setup::{ClusterImporter, KeysHandle};
use hearth_ssv_node::HomeSeat;
use hearth_ssv_node::folder::operator_folder;
use hearth_ssv_owner::SsvFollow;
use tokio_util::sync::CancellationToken;

use crate::control::Control;
use crate::restart::{RestartHandle, RestartTask};
pub use crate::run_error::RunError;
use crate::runner::{ObolKind, SsvKind, runner_folders};
use crate::status_service::{SetupHandles, StatusService};
use crate::updates::{UpdateTask, UpdatesHandle};
use crate::{heap, left_out, service_manager};

/// Runs the node of `folder` with all its clusters until it is stopped or updated, then finishes the last duties
/// and closes the databases.
///
/// A node that fails sends an alert through the notification channels before it ends.
pub async fn run(
    folder: &Path,
    settings: Settings,
    installation: Installation,
    observer: Arc<dyn Observer>,
    control: impl Into<Control>,
) -> Result<(), RunError> {
    heap::limit();
    let control = control.into();
    let settings = settings.isolated_in_practice();
    tokio::select! {
        outcome = run_with(folder, settings, installation, observer, control, &left_out::pause, TaskMonitor::default()) => outcome,
        never = heap::keep_small() => match never {},
    }
}

/// `pause`: time until the next attempt, by the number of failed ones.
async fn run_with(
    folder: &Path,
    settings: Settings,
    installation: Installation,
    observer: Arc<dyn Observer>,
    Control { stop, updates, signer, signer_in_node, is_automatic, mut runners }: Control,
    pause: &(dyn Fn(u32) -> Duration + Send + Sync),
    task_monitor: TaskMonitor,
) -> Result<(), RunError> {
    let folder = Arc::new(DataFolder::open(folder)?);
    if let Err(error) = data_format::mark(folder.path(), env!("CARGO_PKG_VERSION")) {
        tracing::warn!(%error, "older versions may misread the data folder");
    }
    check_needed(folder.path()).map_err(RunError::Unreadable)?;
    let lifetime = Lifetime::of_running(folder.path(), task_monitor.clone());
    if is_automatic && lifetime.stop_reason().is_some() {
        tracing::info!(
            remedy = "start it in the app or with hearth run",
            "owner stopped the node, not starting"
        );
        service_manager::report_start();
        return Ok(());
    }
    let installation = Arc::new(installation);
    let place = SignerPlace {
        installation: Arc::clone(&installation),
        program: signer.clone(),
        in_node: signer_in_node,
    };
    let stays_without_cluster = settings.wait_for_cluster;
    let of_obol = cluster_folders(folder.path())
        .map_err(|source| FolderError::Unlisted { path: folder.path().to_owned(), source })?;
    let of_ssv = usize::from(operator_folder(folder.path()).is_some());
    let clusters = of_obol.len() + of_ssv + runner_folders(&runners, folder.path())?.len();
    match check_settings(&settings, folder.path()) {
        // The owner can correct the settings in the window, and the other clusters still run.
        Err(error) if stays_without_cluster || clusters > 1 => tracing::warn!(%error, "invalid settings"),
        checked => {
            checked?;
            Settings::keep_copy(folder.path());
        }
    }
    if settings.beacon_nodes.is_empty() && !stays_without_cluster {
        return Err(RunError::NoBeaconNode);
    }
    let waits = stays_without_cluster && clusters == 0;
    let settings_handle = SettingsHandle::new(folder.path(), settings);
    let verify = VerifyOptions::of(&settings_handle.in_effect());
    let keys = KeysHandle::new(folder.path(), None, verify.clone(), Arc::clone(&installation));
    let importer = ClusterImporter::new(folder.path(), verify, Arc::clone(&installation));
    importer.set_open(!waits);
    if let Some(reason) = lifetime.stop_reason() {
        reason.warn_of_start();
    }
    lifetime.save(|record| record.begin(clock::now().get())).await;
    let (dispatcher, channels) =
        AlertDispatcher::new(folder.path(), Arc::clone(&installation), lifetime.clone());
    // Tells a stop by the owner over the socket from one by the process that started this node.
    let ending = stop.child_token();
    let by_owner = CancellationToken::new();
    let lobby_stop = ending.child_token();
    let resources = LobbyResources {
        home: folder.path().to_owned(),
        settings: settings_handle.clone(),
        installation: Arc::clone(&installation),
        importer: importer.clone(),
    };
    settle_formed(&resources).await;
    let (forming, lobby) = FormingHandle::open(resources, &task_monitor, lobby_stop.clone());
    let (updating, orders) = UpdatesHandle::new();
    let (restarting, restart_orders) = RestartHandle::new();
    let (clients, manager) = ClientsHandle::open();
    let restarting = updates.is_some().then_some(restarting);
    let handles = SetupHandles {
        settings: settings_handle.clone(),
        keys,
        importer: importer.clone(),
        forming: forming.clone(),
        updates: updates.is_some().then_some(updating),
        restart: restarting.clone(),
        clients,
        home_seat: HomeSeat::new(folder.path(), settings_handle.clone(), place.clone()),
        program: signer.clone(),
    };
    let status = StatusService::open(
        folder.path(),
        handles,
        dispatcher,
        channels,
        by_owner.clone(),
        task_monitor.clone(),
        RebootCheck { mode: settings_handle.in_effect().mode, installation: Arc::clone(&installation) },
    );
    let mut tasks = start_tasks(&folder, &lifetime, &status);
    let places = clients_places(&folder, &installation, settings_handle.in_effect().mode, signer);
    let has_updates = updates.as_ref().is_some_and(|updates| !updates.is_off);
    let host = status.clients_host(folder.path(), forming.clone(), restarting, has_updates);
    tasks.start("the management of the Ethereum clients", manager(host, places), |manager| {
        Box::pin(manager.run())
    });
    let requests = forming.requests();
    let restart = updates.as_ref().map(|updates| updates.restart.clone()).unwrap_or_default();
    if let Some(updates) = updates {
        let restarting = RestartTask {
            orders: restart_orders,
            view: status.watch(),
            absences: status.clusters.absences.clone(),
            forming: forming.clone(),
            restart: updates.restart.clone(),
        };
        tasks.start("the planning of restarts", restarting, |task| Box::pin(task.run()));
        let updating = UpdateTask::new(updates, status.update_handles(forming), orders);
        tasks.start("the updates", updating, |task| Box::pin(task.run()));
    }

    let ssv = SsvKind {
        signer: place.clone(),
        home_seat: status.home_seat.clone(),
        registry: status.ssv_registry.clone(),
        observer: Arc::clone(&observer),
        commands: status.clusters.clone(),
    };
    runners.insert(0, Arc::new(ssv));
    let obol = ObolKind {
        signer: place,
        node: ObolServices {
            settings: settings_handle.clone(),
            contacts: status.contacts.clone(),
            requests,
            update_trial: status.update_trial.clone(),
            observer,
        },
        commands: status.clusters.clone(),
        stake: Arc::clone(&status.stake),
    };
    let attempts = Attempts {
        folder: &folder,
        installation: &installation,
        lifetime: &lifetime,
        importer: &importer,
        obol: Arc::new(obol),
        others: runners,
        status: &status,
        stays_without_cluster,
        pause,
    };
    let mut work = Box::pin(AssertUnwindSafe(attempts.run(waits, ending.clone())).catch_unwind());
    let mut dead = None;
    let outcome = loop {
        tokio::select! {
            outcome = &mut work => break outcome.unwrap_or(Err(DriverError::Fault.into())),
            () = by_owner.cancelled(), if !ending.is_cancelled() => ending.cancel(),
            () = restart.cancelled(), if !ending.is_cancelled() => ending.cancel(),
            part = task_monitor.ended(), if dead.is_none() => {
                tracing::error!(part, "part of the node ended unexpectedly, stopping");
                dead = Some(part);
                ending.cancel();
            }
        }
    };
    drop(work);
    tasks.shutdown().await;
    let outcome = dead.map_or(outcome, |part| Err(DriverError::Part(part).into()));

    let requested = stop.is_cancelled() || by_owner.is_cancelled() || restart.is_cancelled();
    let broken = outcome.as_ref().err().filter(|error| !requested && matches!(error, RunError::Broken(_)));
    if broken.is_none() {
        // Before the socket closes, because a program that waits for this may then read the file or restart the
        // node.
        lifetime.save(|record| record.stop(clock::now().get(), by_owner.is_cancelled())).await;
    }
    // A running key ceremony tells its peers that it stops.
    lobby_stop.cancel();
    let _ended = lobby.await;
    status.close().await;
    if let Some(broken) = broken {
        lifetime.save(|record| record.exit(clock::now().get(), Some(&broken.to_string()))).await;
        send_exit_alert(folder.path(), &installation, &lifetime).await;
    }
    // Last, because no other process may use the folder while a part of this node runs.
    drop(folder);
    outcome
}

/// `program`: this one.
fn clients_places(
    folder: &DataFolder,
    installation: &Installation,
    mode: Mode,
    program: Option<PathBuf>,
) -> Places {
    let absolute = |path: &Path| std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    // Clients would inherit the limits of the node's service, and end with it.
    let has_service = cfg!(target_os = "linux") && mode == Mode::AlwaysOn;
    Places {
        data_folder: absolute(folder.path()),
        state_folder: absolute(installation.folder()),
        hearth: program.filter(|_| !has_service),
        publisher: hearth_clients::publisher(),
    }
}

/// Starts the tasks that run next to the clusters.
fn start_tasks(folder: &DataFolder, lifetime: &Lifetime, status: &StatusService) -> Tasks {
    let StatusService { task_monitor, events, .. } = status;
    let mut tasks = Tasks::new(task_monitor);
    tasks
        .start("the record of the node's runs", lifetime.clone(), |lifetime| Box::pin(lifetime.clone().keep()));
    tasks.start(
        "the reports to the service manager",
        (task_monitor.clone(), status.watch()),
        |(monitor, view)| Box::pin(service_manager::report(monitor.clone(), view.clone())),
    );
    tasks.start("the metrics of the status", (status.metrics.clone(), status.watch()), |(metrics, view)| {
        Box::pin(metrics.clone().follow(view.clone()))
    });
    tasks.start("the watch for stake requests", Arc::clone(&status.stake), |stake| {
        Box::pin(Arc::clone(stake).run())
    });

    let following = SsvFollow {
        folder: folder.path().to_owned(),
        settings: status.settings.clone(),
        events: events.clone(),
        runway: status.ssv_runway.clone(),
        lido: status.lido_in_ssv_network.clone(),
    };
    tasks.start("the watch of accounts in SSV Network", following, |following| Box::pin(following.run()));
    tasks.start("the names of SSV operators", (status.ssv_names.clone(), events.clone()), |(names, events)| {
        Box::pin(names.clone().run(events.clone()))
    });
    tasks.start(
        "the search for copied key shares",
        (Arc::clone(&status.copies), events.clone()),
        |(copies, events)| Box::pin(Arc::clone(copies).run(events.clone())),
    );
    tasks
}
