//! Incremental updates of the view, the snapshot of a node's state. A subscriber first gets the
//! whole view, and then only the parts that change.
//!
//! Views are numbered, and each update says which view it applies to. A subscriber that has any
//! other view has missed an update, and requests the whole view again, so an update is never
//! applied to the wrong view. The node computes each update against the view that it last sent to
//! that subscriber, so there's no queue that could fill up.

use hearth_types::Slot;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::alerts::Alert;
use crate::beacons::BeaconView;
use crate::channels::{ChannelView, NotificationSettings};
use crate::checks::Check;
use crate::health::Health;
use crate::view::{ClusterView, FailedCluster, NetworkView, NodeInfo, NodeView};

/// Event of a subscription.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ViewEvent {
    /// The whole view, which replaces any earlier one.
    Snapshot(Box<NodeView>),
    /// Changes of the previous view.
    Update(Update),
}

/// Changes from one view to a later one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Update {
    /// [`NodeView::seq`] of the view that this update applies to.
    pub after: u64,
    /// [`NodeView::seq`] of the resulting view.
    pub seq: u64,
    /// [`NodeView::at_ms`] of the resulting view.
    pub at_ms: u64,
    /// [`NodeView::slot`] of the resulting view.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub slot: Option<Slot>,
    /// Parts that differ; none if only time has passed.
    pub changes: Vec<Change>,
}

/// Part of a view with its new value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "part", content = "now", rename_all = "snake_case")]
pub enum Change {
    /// The node itself.
    Node(Box<NodeInfo>),
    Network(Option<NetworkView>),
    /// The beacon nodes.
    Beacons(Vec<BeaconView>),
    /// One cluster, which replaces the cluster with the same ID.
    Cluster(Box<ClusterView>),
    /// All clusters, because some were added, removed or moved.
    Clusters(Vec<ClusterView>),
    /// Clusters that do not run.
    LeftOut(Vec<FailedCluster>),
    Checks(Vec<Check>),
    /// The notification channels.
    Channels(Vec<ChannelView>),
    /// The settings for notifications.
    Telling(NotificationSettings),
    Alerts(Vec<Alert>),
    Health(Health),
}

/// Error for an update that applies to another view.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("the update applies to view {after}, not to view {have}")]
pub struct Gap {
    /// View that the update applies to.
    pub after: u64,
    /// Current view.
    pub have: u64,
}

/// Returns the update that turns `old` into `new`.
pub fn difference(old: &NodeView, new: &NodeView) -> Update {
    /// Returns the change that sets a part to `new`, or `None` if the part is unchanged.
    fn differs<T: PartialEq + Clone>(
        old: &T,
        new: &T,
        change: impl FnOnce(T) -> Change,
    ) -> Option<Change> {
        (old != new).then(|| change(new.clone()))
    }

    // Name every field, so that adding one to `NodeView` without handling it here doesn't compile.
    let NodeView {
        seq,
        at_ms,
        slot,
        node,
        network,
        beacons,
        clusters,
        left_out,
        checks,
        channels,
        telling,
        alerts,
        health,
    } = new;
    let same_clusters = old.clusters.len() == clusters.len()
        && old.clusters.iter().zip(clusters).all(|(old, new)| old.id == new.id);

    let mut changes = Vec::new();
    changes.extend(differs(&old.node, node, |node| Change::Node(Box::new(node))));
    changes.extend(differs(&old.network, network, Change::Network));
    changes.extend(differs(&old.beacons, beacons, Change::Beacons));

    // Send only the changed clusters, unless the list itself has changed.
    if same_clusters {
        let pairs = old.clusters.iter().zip(clusters);
        changes.extend(
            pairs.filter_map(|(old, new)| differs(old, new, |new| Change::Cluster(Box::new(new)))),
        );
    } else {
        changes.push(Change::Clusters(clusters.clone()));
    }

    changes.extend(differs(&old.left_out, left_out, Change::LeftOut));
    changes.extend(differs(&old.checks, checks, Change::Checks));
    changes.extend(differs(&old.channels, channels, Change::Channels));
    changes.extend(differs(&old.telling, telling, Change::Telling));
    changes.extend(differs(&old.alerts, alerts, Change::Alerts));
    changes.extend(differs(&old.health, health, Change::Health));

    Update { after: old.seq, seq: *seq, at_ms: *at_ms, slot: *slot, changes }
}

/// Applies an update to a view.
///
/// Errors: [`Gap`] if the update applies to another view. `view` is unchanged then.
pub fn apply(view: &mut NodeView, update: Update) -> Result<(), Gap> {
    if update.after != view.seq {
        return Err(Gap { after: update.after, have: view.seq });
    }

    view.seq = update.seq;
    view.at_ms = update.at_ms;
    view.slot = update.slot;
    for change in update.changes {
        match change {
            Change::Node(now) => view.node = *now,
            Change::Network(now) => view.network = now,
            Change::Beacons(now) => view.beacons = now,
            Change::Cluster(now) => {
                if let Some(place) = view.clusters.iter_mut().find(|cluster| cluster.id == now.id) {
                    *place = *now;
                }
            }
            Change::Clusters(now) => view.clusters = now,
            Change::LeftOut(now) => view.left_out = now,
            Change::Checks(now) => view.checks = now,
            Change::Channels(now) => view.channels = now,
            Change::Telling(now) => view.telling = now,
            Change::Alerts(now) => view.alerts = now,
            Change::Health(now) => view.health = now,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use hearth_types::ClusterId;
    use proptest::prelude::*;

    use super::*;
    use crate::beacons::BeaconState;
    use crate::checks::{Grade, Measured};
    use crate::view::{OperatorState, OperatorStatus, cluster_view};

    fn any_cluster() -> impl Strategy<Value = ClusterView> {
        let state = prop_oneof![
            Just(OperatorState::Here),
            Just(OperatorState::Offline),
            Just(OperatorState::Unknown)
        ];
        (0_u8..4, prop::collection::vec(state, 0..4), any::<u32>()).prop_map(
            |(id, states, validators)| {
                let seat =
                    |(number, state)| OperatorStatus { number, state, ..OperatorStatus::default() };
                ClusterView {
                    id: ClusterId::new([id; 32]),
                    name: format!("cluster {id}"),
                    needed: 2,
                    threshold: 2,
                    seats: (1..).zip(states).map(seat).collect(),
                    validators,
                    ..cluster_view()
                }
            },
        )
    }

    fn any_view() -> impl Strategy<Value = NodeView> {
        let clusters = prop::collection::vec(any_cluster(), 0..3).prop_map(|mut clusters| {
            clusters.sort_by_key(|cluster| cluster.id);
            clusters.dedup_by_key(|cluster| cluster.id);
            clusters
        });
        let beacon = |state| BeaconView {
            url: "http://localhost".into(),
            version: None,
            execution_client: None,
            peer_id: None,
            state,
            head_slot: Some(Slot::new(u64::MAX)),
            latency_ms: None,
            head_delay_ms: None,
            last_error: None,
            unexpected: None,
            address_problem: None,
            blocks_error: None,
            forks_ms: Vec::new(),
            fork_names: Default::default(),
            unknown_fork_ms: None,
            dissents: false,
        };
        let state = prop_oneof![Just(BeaconState::Ready), Just(BeaconState::Silent)];
        let beacons = prop::collection::vec(state.prop_map(beacon), 0..2);
        (any::<u64>(), prop::option::of(any::<u64>()), clusters, beacons).prop_map(
            |(seq, slot, clusters, beacons)| {
                let mut view = NodeView {
                    seq,
                    at_ms: seq / 2,
                    slot: slot.map(Slot::new),
                    clusters,
                    beacons,
                    left_out: seq
                        .is_multiple_of(2)
                        .then(|| FailedCluster {
                            folder: "f".into(),
                            reason: seq.to_string(),
                            cluster: None,
                        })
                        .into_iter()
                        .collect(),
                    ..NodeView::default()
                };
                view.checks.push(Check {
                    measured: Measured::Memory { available_mib: Some(seq) },
                    grade: Grade::Good,
                    title: "Memory".into(),
                    found: format!("{seq} MiB available."),
                    why: String::new(),
                    remedy: None,
                });
                view.health.sentence = format!("{} clusters.", view.clusters.len());
                view
            },
        )
    }

    proptest! {
        #[test]
        fn update_turns_the_old_view_into_the_new_one(old in any_view(), new in any_view()) {
            let sent = serde_json::to_vec(&ViewEvent::Update(difference(&old, &new))).unwrap();
            let ViewEvent::Update(update) = serde_json::from_slice(&sent).unwrap() else { panic!("not an update") };
            let mut view = old;
            apply(&mut view, update).unwrap();
            prop_assert_eq!(view, new);
        }

        #[test]
        fn an_update_for_another_view_changes_nothing(old in any_view(), new in any_view(), held in any_view()) {
            prop_assume!(held.seq != old.seq);
            let mut view = held.clone();
            let gap = apply(&mut view, difference(&old, &new)).unwrap_err();
            prop_assert_eq!(gap, Gap { after: old.seq, have: held.seq });
            prop_assert_eq!(view, held);
        }
    }
}
