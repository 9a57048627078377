//! Waits for a beacon node on the clusters' network.
//!
//! The clusters are already open at this point, so the owner can see them and back them up. If the
//! wait is long, they go on *standby*: they connect to their peers to show that they're waiting.

use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, join_all, select_all};
use hearth_api::view::StartStep;
use hearth_monitor::status::{StatusEvent, StatusSender};
use hearth_settings::Settings;
use hearth_types::ChainSpec;
use tokio_util::sync::CancellationToken;

use super::super::beacon_connection::{Connection, connect};
use super::{AdmittedRunner, ClusterSet, OwnerChanges};
use crate::known_chain::KnownChain;
use crate::run_error::RunError;

/// How long to wait for a beacon node before going on standby. The delay means that a normal start
/// only connects to the peers once.
const STANDBY_AFTER: Duration = Duration::from_secs(5);

impl ClusterSet<'_> {
    /// Connects to the beacon nodes. Once one has responded, changes to the settings need a restart.
    ///
    /// Returns `None` if the node is stopping, or if the attempt has to start over because a
    /// setting changed or a cluster was added.
    pub(super) async fn connect(
        &mut self,
        opened: &[AdmittedRunner],
        changed: &mut BoxFuture<'_, ()>,
        stop: &CancellationToken,
    ) -> Result<Option<Connection>, RunError> {
        let Self {
            settings,
            node,
            stays_without_cluster,
            retry_delay,
            home,
            owner_changes: OwnerChanges { cluster_added: arrived, .. },
            ..
        } = self;
        let events = node.events();
        let fits = |spec: &ChainSpec| {
            opened.iter().all(|cluster| cluster.check_network(spec, settings).is_ok())
        };
        let known = KnownChain::read(home.path(), fits);

        // Connect, and try again for as long as `needs_other_beacon_node` says so. Without any
        // beacon node in the settings, this never finishes.
        let connecting = async {
            if settings.beacon_nodes.is_empty() {
                events.send(StatusEvent::Starting(StartStep::NoBeaconNode));
                return std::future::pending::<Result<_, RunError>>().await;
            }
            events.send(StatusEvent::Starting(StartStep::BeaconNode));
            loop {
                let connection = connect(settings, events, stop, Some(&known)).await?;
                let keep_waiting = match &connection {
                    Some(Connection { spec, .. }) if *stays_without_cluster => {
                        needs_other_beacon_node(opened, spec, settings, events)
                    }
                    _ => false,
                };
                if !keep_waiting {
                    return Ok(connection);
                }
                // Always use the shortest retry delay.
                tokio::time::sleep(retry_delay(1)).await;
            }
        };

        // The wait ends with a connection, a runner's failure, a stop, or a change by the owner.
        let wait_is_over = CancellationToken::new();
        let waiting = async {
            let _ends_standby = wait_is_over.clone().drop_guard();
            let failures = select_all(opened.iter().map(|cluster| cluster.runner.failed()));
            tokio::select! {
                connected = connecting => connected,
                (failure, ..) = failures => Err(failure.into()),
                () = stop.cancelled() => Ok(None),
                () = &mut *changed => Ok(None),
                () = &mut *arrived => Ok(None),
            }
        };

        // Alongside the wait, put the clusters on standby if it takes too long.
        let view = node.publisher().watch();
        let standby = async {
            let is_still_waiting =
                tokio::time::timeout(STANDBY_AFTER, wait_is_over.cancelled()).await.is_err();
            if is_still_waiting {
                let mut clusters = Vec::new();
                for AdmittedRunner { id, runner, .. } in opened {
                    clusters.push(runner.stand_by(
                        events.for_cluster(*id),
                        view.clone(),
                        wait_is_over.clone(),
                    ));
                }
                join_all(clusters).await;
            }
        };

        let (connection, ()) = tokio::join!(Box::pin(waiting), standby);
        let connection = connection?;
        if stop.is_cancelled() {
            return Ok(None);
        }

        if let Some(Connection { is_confirmed, .. }) = &connection {
            if *is_confirmed {
                // From here on, settings no longer take effect immediately.
                node.settings().set_waiting(false);
            }
            // If a setting changed just before that, this connection may be out of date.
            let settings_changed = changed.now_or_never().is_some();
            if !settings_changed {
                return Ok(connection);
            }
        }

        events.send(StatusEvent::NoChain);
        Ok(None)
    }
}

/// Whether to keep waiting because this beacon node is on the wrong network for every cluster. If
/// so, the reason is shown in the view.
fn needs_other_beacon_node(
    opened: &[AdmittedRunner],
    spec: &ChainSpec,
    settings: &Settings,
    events: &StatusSender,
) -> bool {
    let mut errors = Vec::new();
    for cluster in opened {
        match cluster.check_network(spec, settings) {
            Ok(()) => return false,
            Err(error) => errors.push(error),
        }
    }
    let Some(error) = errors.first() else {
        return false;
    };

    tracing::warn!(%error, "waiting for beacon node");
    events.send(StatusEvent::OtherNetwork(error.to_string()));
    true
}
