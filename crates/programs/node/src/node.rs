//! Starts a node and all its tasks from a data directory, and shuts them down in order.
//!
//! `build` starts the long-lived services and `socket` serves requests. `attempts` is the main
//! loop. Each attempt runs a `cluster_set`, and `waiting` covers the times when nothing can run.

mod attempts;
mod beacon_connection;
mod build;
mod cluster_set;
mod socket;
#[cfg(test)]
mod tests;
mod waiting;

use std::panic::AssertUnwindSafe;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use hearth_files::data_format;
use hearth_files::state::check_needed;
use hearth_home::folder::{DataFolder, FolderError, cluster_folders};
use hearth_home::{Installation, clock};
use hearth_monitor::Observer;
use hearth_monitor::channels::send_exit_alert;
use hearth_monitor::lifetime::Lifetime;
use hearth_obol_node::SignerPlace;
use hearth_runtime::{DriverError, TaskMonitor};
use hearth_settings::{Settings, SettingsHandle, check_settings};
use hearth_ssv_node::folder::operator_folder;
use tokio_util::sync::CancellationToken;

use self::attempts::Attempts;
use self::build::{Node, build};
use crate::control::Control;
use crate::parts::Base;
pub use crate::run_error::RunError;
use crate::runner::{RunnerKind, runner_folders};
use crate::{heap, left_out, service_manager};

/// Runs the node of `folder` with all its clusters until it is stopped or updated, then finishes
/// the last duties and closes the databases.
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
        outcome = run_with(
            folder,
            settings,
            installation,
            observer,
            control,
            &left_out::retry_delay,
            TaskMonitor::default(),
        ) => outcome,
        never = heap::trim_periodically() => match never {},
    }
}

/// The body of [`run`], with the inputs that tests replace. `retry_delay` gives the delay before
/// the next attempt to start the clusters, from the number of failed attempts.
async fn run_with(
    folder: &Path,
    settings: Settings,
    installation: Installation,
    observer: Arc<dyn Observer>,
    Control { stop, updates, signer, signer_in_node, is_automatic, log_failure, mut runners }: Control,
    retry_delay: &(dyn Fn(u32) -> Duration + Send + Sync),
    task_monitor: TaskMonitor,
) -> Result<(), RunError> {
    // This locks the data directory against other processes.
    let folder = Arc::new(DataFolder::open(folder)?);
    if let Err(error) = data_format::record_format(folder.path(), env!("CARGO_PKG_VERSION")) {
        tracing::warn!(%error, "older versions may misread the data folder");
    }
    // Refuse to start if a file that says whether it's safe to start is unreadable.
    check_needed(folder.path()).map_err(RunError::Unreadable)?;

    // `lifetime` is the record on disk of how earlier runs ended.
    let lifetime = Lifetime::load_for_running_node(folder.path(), task_monitor.clone());
    if is_automatic && lifetime.stop_reason().is_some() {
        tracing::info!(
            remedy = "start it in the app or with hearth run",
            "owner stopped the node, not starting"
        );
        // Without this report, the service manager would start the node again.
        service_manager::report_start();
        return Ok(());
    }

    let clusters = count_clusters(folder.path(), &runners)?;
    check_start(&settings, folder.path(), clusters)?;
    let stays_without_cluster = settings.wait_for_cluster;
    let waits_for_setup = stays_without_cluster && clusters == 0;

    if let Some(reason) = lifetime.stop_reason() {
        reason.warn_of_start();
    }
    lifetime.save(|record| record.begin(clock::now().get())).await;

    let installation = Arc::new(installation);
    let base = Base {
        settings: SettingsHandle::new(folder.path(), settings),
        signer: SignerPlace {
            installation: Arc::clone(&installation),
            binary: signer,
            force_in_process: signer_in_node,
        },
        stopped_by_owner: CancellationToken::new(),
        shutdown: stop.child_token(),
        close_socket: CancellationToken::new(),
        folder,
        installation,
        lifetime,
        task_monitor,
    };
    let restart = match &updates {
        Some(updates) => updates.restart.clone(),
        None => CancellationToken::new(),
    };
    let Node { parts, obol, ssv, tasks, lobby, socket } =
        Box::pin(build(base.clone(), updates, log_failure, observer, waits_for_setup)).await;

    // Order matters: if two runners share a validator, the earlier one gets it.
    runners.insert(0, Arc::new(ssv));

    let attempts = Attempts {
        node: &parts,
        obol: Arc::new(obol),
        other_protocols: runners,
        stays_without_cluster,
        retry_delay,
    };
    let outcome =
        supervise(Box::pin(attempts.run(waits_for_setup, base.shutdown.clone())), &base, &restart)
            .await;
    tasks.shutdown().await;

    // The duties have ended. Work out whether that was a crash, and shut down the rest.
    let by_owner = base.stopped_by_owner.is_cancelled();
    let stop_was_requested = stop.is_cancelled() || by_owner || restart.is_cancelled();
    let crash = match &outcome {
        Err(error @ RunError::Broken(_)) if !stop_was_requested => Some(error),
        _ => None,
    };
    if crash.is_none() {
        // Record the stop before the socket closes. A process that is waiting for the socket to
        // close may read the record or restart the node right away.
        base.lifetime.save(|record| record.stop(clock::now().get(), by_owner)).await;
    }

    // This ends the lobby's task. If a key ceremony is running, it tells its peers that it's
    // stopping.
    base.shutdown.cancel();
    let _ended = lobby.await;
    socket.close().await;
    parts.close().await;

    if let Some(crash) = crash {
        base.lifetime
            .save(|record| record.exit(clock::now().get(), Some(&crash.to_string())))
            .await;
        send_exit_alert(base.path(), &base.installation, &base.lifetime).await;
    }

    // This releases the data directory, so it must wait until every part of the node has stopped.
    drop(base);
    outcome
}

/// Counts the folders in the data directory that have something to run: each Obol cluster, the SSV
/// operator, and the folders of any `others` protocols.
fn count_clusters(folder: &Path, others: &[Arc<dyn RunnerKind>]) -> Result<usize, RunError> {
    let obol_folders = cluster_folders(folder)
        .map_err(|source| FolderError::Unlisted { path: folder.to_owned(), source })?;
    let ssv_count = usize::from(operator_folder(folder).is_some());
    Ok(obol_folders.len() + ssv_count + runner_folders(others, folder)?.len())
}

/// Checks that the settings allow the node to start. If they're valid, this also saves a copy of
/// the file, in case a power cut empties it.
fn check_start(settings: &Settings, folder: &Path, clusters: usize) -> Result<(), RunError> {
    match check_settings(settings, folder) {
        // Invalid settings aren't fatal if the owner can fix them in the app while the node waits,
        // or if other clusters may still be able to run.
        Err(error) if settings.wait_for_cluster || clusters > 1 => {
            tracing::warn!(%error, "invalid settings")
        }
        checked => {
            checked?;
            Settings::keep_copy(folder);
        }
    }

    if settings.beacon_nodes.is_empty() && !settings.wait_for_cluster {
        return Err(RunError::NoBeaconNode);
    }
    Ok(())
}

/// Runs the clusters to completion. Tells them to finish when the owner stops the node, when a
/// restart is due, or when an essential task has died.
async fn supervise(
    clusters: impl Future<Output = Result<(), RunError>> + Unpin,
    base: &Base,
    restart: &CancellationToken,
) -> Result<(), RunError> {
    let Base { shutdown: ending, stopped_by_owner, task_monitor, .. } = base;
    let mut work = AssertUnwindSafe(clusters).catch_unwind();
    let mut dead_task = None;

    let outcome = loop {
        tokio::select! {
            // The outer error means that the clusters' future panicked.
            outcome = &mut work => break outcome.unwrap_or(Err(DriverError::Fault.into())),
            () = stopped_by_owner.cancelled(), if !ending.is_cancelled() => ending.cancel(),
            () = restart.cancelled(), if !ending.is_cancelled() => ending.cancel(),
            part = task_monitor.ended(), if dead_task.is_none() => {
                tracing::error!(part, "part of the node ended unexpectedly, stopping");
                dead_task = Some(part);
                ending.cancel();
            }
        }
    };

    match dead_task {
        Some(part) => Err(DriverError::Part(part).into()),
        None => outcome,
    }
}
