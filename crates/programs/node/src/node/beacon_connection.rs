//! Connects to the beacon nodes, and then monitors their health and events.
//!
//! If no beacon node responds at startup, the node can go ahead with the chain spec that it cached
//! in an earlier run (the *known chain*). Such a connection is *unconfirmed* until a beacon node
//! agrees.

use std::time::Duration;

use hearth_beacon::{BeaconNodes, ChainEvent, NodeUrl, Progress, Proposals, Timeouts};
use hearth_home::clock;
use hearth_monitor::status::{StatusEvent, StatusSender};
use hearth_settings::{Settings, SettingsHandle};
use hearth_types::ChainSpec;
use tokio_util::sync::CancellationToken;

use crate::fork_restart;
use crate::known_chain::{self, KnownChain};
use crate::run_error::RunError;

/// Time between two health checks of the beacon nodes.
const HEALTH_CHECK_INTERVAL: Duration = Duration::from_secs(6);
/// How long to wait for a beacon node before falling back to the chain spec from an earlier run.
const FIRST_RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The beacon nodes, and the spec of the chain that they follow.
pub(super) struct Connection {
    pub(super) beacon: BeaconNodes,
    pub(super) spec: ChainSpec,
    /// Whether `spec` came from a beacon node. Otherwise it's the cached one.
    pub(super) is_confirmed: bool,
}

/// Waits for a beacon node. If the chain is `known` from an earlier run, this only waits briefly,
/// and then returns an unconfirmed connection. Returns `None` if the node is stopped first.
pub(super) async fn connect(
    settings: &Settings,
    events: &StatusSender,
    stop: &CancellationToken,
    known: Option<&KnownChain>,
) -> Result<Option<Connection>, RunError> {
    let urls =
        settings.beacon_nodes.iter().map(|url| url.parse()).collect::<Result<Vec<NodeUrl>, _>>()?;
    let proposals = Proposals::with_graffiti(&settings.graffiti, settings.builders)
        .ok_or(RunError::Graffiti)?;

    let connecting = connect_or_resume(&urls, events, known);
    let connection = tokio::select! {
        () = stop.cancelled() => return Ok(None),
        connection = connecting => connection?,
    };
    Ok(Some(Connection { beacon: connection.beacon.with_proposals(proposals), ..connection }))
}

/// Whether all the settings that [`connect`] reads are the same in both.
pub(super) fn connects_alike(one: &Settings, other: &Settings) -> bool {
    one.beacon_nodes == other.beacon_nodes
        && one.graffiti == other.graffiti
        && one.builders == other.builders
}

async fn connect_or_resume(
    urls: &[NodeUrl],
    events: &StatusSender,
    known: Option<&KnownChain>,
) -> Result<Connection, RunError> {
    let on_progress = |progress| report_progress(progress, events);
    let connecting = hearth_beacon::connect(urls, Timeouts::default(), on_progress);
    let (mut beacon, mut spec) = match known.and_then(KnownChain::spec) {
        None => connecting.await?,
        Some(spec) => match tokio::time::timeout(FIRST_RESPONSE_TIMEOUT, connecting).await {
            Ok(connected) => connected?,
            Err(_) => {
                tracing::info!("no beacon node responds, using known chain");
                let beacon = hearth_beacon::resume(urls, Timeouts::default(), spec.clone()).await?;
                return Ok(Connection { beacon, spec: spec.clone(), is_confirmed: false });
            }
        },
    };

    // The spec may have come from a beacon node that is still syncing, with a different fork
    // schedule from the usable ones. Adopt theirs now, or it would cause a restart later.
    let change = fork_restart::announced_fork_change(&spec, &beacon.status().borrow());
    if let Some(change) = change {
        spec.forks = change.forks;
        beacon = hearth_beacon::resume(urls, Timeouts::default(), spec.clone()).await?;
    }

    if let Some(known) = known {
        known.store(&spec).await;
    }
    Ok(Connection { beacon, spec, is_confirmed: true })
}

fn report_progress(progress: Progress, events: &StatusSender) {
    match &progress {
        Progress::Waiting { node, error } => {
            tracing::warn!(%node, reason = error.describe(), "waiting for beacon node");
        }
        Progress::Found { node, version } => {
            tracing::info!(
                %node,
                version = version.as_deref().unwrap_or("unknown"),
                "connected to beacon node"
            );
        }
    }
    events.send(StatusEvent::Beacon(progress));
}

/// Checks and compares the beacon nodes, and forwards their events. Never returns; drop it to stop.
pub(super) async fn monitor_beacon_nodes(beacon: &BeaconNodes, on_event: impl Fn(ChainEvent)) {
    tokio::join!(
        beacon.keep_checking(HEALTH_CHECK_INTERVAL),
        beacon.keep_comparing(clock::now),
        beacon.keep_listening(clock::now, on_event)
    );
}

/// Waits until a beacon node describes its chain, and returns whether that matches the known chain.
/// If it does, the node is reported as running, and changes to its settings need a restart.
pub(super) async fn confirm_cached_spec(
    beacon: &BeaconNodes,
    settings: &SettingsHandle,
    events: &StatusSender,
) -> bool {
    let is_right = known_chain::matches_beacon_nodes(beacon.status()).await;
    if is_right {
        settings.set_waiting(false);
        events.send(StatusEvent::Running);
    }
    is_right
}
