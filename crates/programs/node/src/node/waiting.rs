//! What the node does while no cluster can run: it waits for the owner to set one up, or for the
//! power to come back.

use std::sync::{Arc, Weak};

use hearth_history::chain_search::ChainSearch;
use hearth_home::clock;
use hearth_home::folder::FolderError;
use hearth_monitor::inclusion::{ClusterReceivers, ResultReceivers, run_searches};
use hearth_monitor::lifetime::Lifetime;
use hearth_monitor::status::{FollowedChain, StatusEvent};
use hearth_setup::ClusterImporter;
use hearth_types::ClusterId;
use tokio_util::sync::CancellationToken;

use super::beacon_connection::{Connection, connect, connects_alike, monitor_beacon_nodes};
use crate::parts::Parts;
use crate::run_error::RunError;
use crate::runner::RunnerFolder;

/// Waits until `list` finds a cluster, or the node is stopped.
///
/// In the meantime, the node reports the state of its beacon nodes, and tracks the validators that
/// the owner watches for comparison. New settings take effect immediately.
pub(super) async fn wait_for_cluster(
    list: impl Fn() -> Result<Vec<RunnerFolder>, FolderError>,
    importer: &ClusterImporter,
    node: &Parts,
    stop: &CancellationToken,
) -> Result<(), RunError> {
    let events = node.events();
    let settings_handle = node.settings();
    if !list()?.is_empty() {
        return Ok(());
    }

    tracing::info!("no cluster yet, waiting for setup");
    loop {
        // Subscribe before reading, so that no change is missed in between.
        let changed = settings_handle.changed();
        let arrived = importer.arrived();
        let settings = settings_handle.in_effect();

        let clusters = list()?;
        let has_no_beacon_node = settings.beacon_nodes.is_empty();
        // The previous pass's connection is over, even if a read in progress still holds it.
        node.beacons.send_replace(Weak::new());
        events.send(StatusEvent::NoChain);
        if !clusters.is_empty() {
            tracing::info!("found a cluster, starting its duties");
            return Ok(());
        }
        events.send(StatusEvent::Running);

        let follow_chain = async {
            let connected = if has_no_beacon_node {
                None
            } else {
                connect(&settings, events, stop, None).await.unwrap_or_else(|error| {
                    tracing::warn!(%error, "cannot connect to beacon node");
                    None
                })
            };
            let Some(Connection { beacon, spec, .. }) = connected else {
                return std::future::pending().await;
            };

            let spec = Arc::new(spec);
            let statuses = beacon.status();
            let beacon = Arc::new(beacon);
            node.beacons.send_replace(Arc::downgrade(&beacon));
            events.send(StatusEvent::Chain(FollowedChain {
                spec: Arc::clone(&spec),
                statuses,
                chain_search: None,
            }));

            // Without duties, nothing requests a search. Only the watched validators are looked up.
            let (_no_duties, search_requests) = ChainSearch::new();
            let result_receivers = ResultReceivers {
                events: events.clone(),
                clusters: ClusterReceivers::default(),
                history: node.history(),
            };
            tokio::join!(
                monitor_beacon_nodes(&beacon, |_| {}),
                Box::pin(run_searches(
                    &beacon,
                    spec,
                    search_requests,
                    node.monitor.watch_list.subscribe(),
                    &result_receivers
                ))
            );
        };

        // A change of another setting, such as the nickname, must not interrupt a connection.
        let needs_new_pass = async {
            let mut changed = changed;
            loop {
                changed.await;
                changed = settings_handle.changed();
                let is_connected = node.beacons.borrow().strong_count() > 0;
                let has_no_cluster = list().is_ok_and(|clusters| clusters.is_empty());
                let is_same = connects_alike(&settings, &settings_handle.in_effect());
                if !(is_connected && has_no_cluster && is_same) {
                    break;
                }
            }
        };

        // Follow the chain until something changes, and then start over with the new settings.
        tokio::select! {
            () = stop.cancelled() => return Ok(()),
            () = needs_new_pass => {}
            () = arrived => {}
            () = follow_chain => {}
        }
    }
}

/// Waits until the power is back or the node is stopped. The stopped `clusters` stay visible in the
/// view in the meantime.
pub(super) async fn wait_for_power(
    clusters: Vec<ClusterId>,
    node: &Parts,
    lifetime: &Lifetime,
    stop: &CancellationToken,
) {
    for id in &clusters {
        node.stop_accepting_requests(*id);
    }
    node.events().send(StatusEvent::Running);

    // Record a clean stop, so that it doesn't count as a crash if the battery runs out now.
    let by_owner = false;
    lifetime.save(|record| record.stop(clock::now().get(), by_owner)).await;
    tokio::select! {
        () = node.monitor.battery.wait_until_recovered() => {}
        () = stop.cancelled() => return,
    }

    tracing::info!("power is back, starting clusters");
    lifetime.save(|record| record.begin(clock::now().get())).await;
    for id in clusters {
        node.remove_cluster(id);
    }
}
