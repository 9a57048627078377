//! Alerts about the Ethereum clients that Hearth itself installs and runs for the user.

use std::collections::BTreeMap;

use hearth_api::alerts::AlertKind;
use hearth_api::beacons::BeaconExcuse;
use hearth_api::clients::{ClientsProblem, ClientsTopic};
use hearth_api::view::{ClusterStage, ClusterView, NodeState, NodeView};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Finding};

/// Returns one finding for each topic that has a problem, based on the topic's most severe problem.
pub(super) fn findings(view: &NodeView) -> impl Iterator<Item = Finding> {
    // The problems are listed most severe first. They are reversed because the last entry for each
    // topic wins in the map.
    let problems = view.node.clients.iter().flat_map(|clients| clients.problems.iter().rev());
    let worst = BTreeMap::from_iter(problems.map(|problem| (problem.topic, problem.clone())));

    worst.into_values().map(|ClientsProblem { topic, severity, reason, exit }| Finding {
        cause: Cause::Clients(topic),
        cluster: None,
        kind: match topic {
            ClientsTopic::Program => AlertKind::ClientFails { reason, exit },
            ClientsTopic::Disk => AlertKind::ClientsDisk { reason },
            ClientsTopic::Folder => AlertKind::ClientsExposed { reason },
            ClientsTopic::Checkpoint => AlertKind::CheckpointUnconfirmed { reason },
            ClientsTopic::Version => AlertKind::ClientVersion { reason },
        },
        severity,
        verdict: AlertVerdict::Bad,
        delays: AT_ONCE,
        explained: false,
    })
}

/// Returns the reason, if there is one, why having no working beacon node isn't critical right now.
pub(super) fn beacon_excuse(view: &NodeView) -> Option<BeaconExcuse> {
    let syncing = view.node.clients.as_ref().filter(|clients| clients.first_sync);
    // The first sync only excuses the beacon node that Hearth runs, and not any other beacon node.
    let is_planned = syncing.is_some_and(|clients| {
        view.beacons.iter().all(|beacon| beacon.url.trim_end_matches('/') == clients.beacon_node)
    });
    if is_planned && !view.clusters.iter().any(lacks_signers) {
        return Some(BeaconExcuse::FirstSync);
    }

    // A node that is still starting may not have opened its clusters yet, so it only seems to have
    // no duties.
    (view.node.state == NodeState::Running && !has_duties(view)).then_some(BeaconExcuse::NoCluster)
}

/// Whether a cluster has active validators and too few operators to sign for them. The beacon node
/// alert suppresses the alert about their missed duties, so it may be the only alert that the user
/// gets.
fn lacks_signers(cluster: &ClusterView) -> bool {
    let signers = cluster.seats.iter().filter(|seat| seat.may_sign()).count();
    // Without a synced beacon node, only the stored balance shows that the validators are on the
    // chain.
    let may_be_active =
        cluster.stage == ClusterStage::Unknown && cluster.earnings.balance.is_some();
    (cluster.stage == ClusterStage::Active || may_be_active)
        && signers < usize::from(cluster.needed)
}

/// Whether the node has a cluster (even one that failed to start), or is an SSV operator, which can
/// be added to a committee at any time.
pub(super) const fn has_duties(view: &NodeView) -> bool {
    !view.clusters.is_empty() || !view.left_out.is_empty() || view.node.ssv_operator.is_some()
}

#[cfg(test)]
mod tests {
    use hearth_api::alerts::Severity::{Critical, Warning};
    use hearth_api::beacons::{BeaconState, BeaconView};
    use hearth_api::clients::ClientsView;
    use hearth_api::self_report::IdleReason;
    use hearth_api::view::{OperatorState, OperatorStatus};
    use hearth_testkit::cluster_view;
    use hearth_types::MINUTE_MS;

    use super::super::engine::AlertEngine;
    use super::*;

    const OWN: &str = "http://127.0.0.1:5052";

    #[test]
    fn lack_of_a_beacon_node_is_critical_only_with_duties_and_after_the_first_sync() {
        for (name, has_cluster, first_sync, url, expected) in [
            ("first sync, no cluster", false, true, OWN, None),
            ("first sync", true, true, OWN, Some((Warning, false))),
            ("later, no cluster", false, false, OWN, Some((Warning, false))),
            ("later", true, false, OWN, Some((Critical, true))),
            ("another one fails meanwhile", true, true, "http://other", Some((Critical, true))),
        ] {
            let view = syncing(has_cluster.then(cluster), first_sync, url);
            let mut engine = AlertEngine::default();
            for minute in 0..10 {
                engine.update(minute * MINUTE_MS, &view);
            }
            let alert = engine
                .current()
                .into_iter()
                .find(|alert| alert.kind.code().contains("beacon_node"));
            let found = alert.map(|alert| (alert.severity, alert.text.contains("other operators")));
            assert_eq!(found, expected, "{name}");
        }
    }

    #[test]
    fn first_sync_becomes_critical_if_active_validators_lose_another_operator() {
        let stored = Some(hearth_types::Gwei::new(32_000_000_000));
        for (stage, balance, expected) in [
            (ClusterStage::Active, None, Critical),
            (ClusterStage::Queued, stored, Warning),
            (ClusterStage::Unknown, stored, Critical),
            (ClusterStage::Unknown, None, Warning),
        ] {
            let mut view = syncing(Some(ClusterView { stage, ..cluster() }), true, OWN);
            view.clusters[0].earnings.balance = balance;
            let mut engine = AlertEngine::default();
            for minute in 0..20 {
                if minute == 10 {
                    view.clusters[0].seats[3].state = OperatorState::Offline;
                }
                engine.update(minute * MINUTE_MS, &view);
            }
            let alert =
                engine.current().into_iter().find(|alert| alert.kind.code() == "no_beacon_node");
            assert_eq!(alert.map(|alert| alert.severity), Some(expected), "{stage:?}");
        }
    }

    /// Cluster in which this node waits for its clients, and the three other operators sign.
    fn cluster() -> ClusterView {
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            state: if number == 1 { OperatorState::NotSigning } else { OperatorState::Here },
            self_report: (number == 1).then(|| IdleReason::Syncing.into()),
            ..OperatorStatus::default()
        };
        ClusterView { seats: (1..=4).map(seat).collect(), ..cluster_view() }
    }

    /// Node with its own clients, whose only beacon node syncs at `url`.
    fn syncing(cluster: Option<ClusterView>, first_sync: bool, url: &str) -> NodeView {
        let mut view = NodeView {
            beacons: vec![BeaconView {
                url: url.into(),
                state: BeaconState::Syncing,
                ..BeaconView::default()
            }],
            clusters: Vec::from_iter(cluster),
            ..NodeView::default()
        };
        view.node.state = NodeState::Running;
        view.node.clients =
            Some(ClientsView { first_sync, beacon_node: OWN.into(), ..ClientsView::default() });
        view
    }
}
