//! Decides whether a node is signing, and if it isn't, whether it should be. The exit codes of
//! `hearth status` and `hearth doctor` both follow from this.

use hearth_api::alerts::{Alert, AlertKind};
use hearth_api::feature::Feature;
use hearth_api::health::HealthState;
use hearth_api::ssv_operator::OwnPart;
use hearth_api::view::{ClusterStage, ClusterView, NodeState, NodeView, OperatorState};

use crate::affected::undisturbed_pause;
use crate::checks::no_beacon_node;
use crate::operator_state::missed_latest_attestations;
use crate::own_part::assess_operator;

/// Whether a node does its job, from best to worst.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum NodeVerdict {
    /// The node signs whatever is due.
    Ready,
    /// The node isn't signing, and isn't expected to: it has no active validator, or the wait is
    /// planned.
    Waiting,
    /// The node should be signing, but isn't, for at least one validator.
    Failing,
}

impl NodeVerdict {
    /// The verdict's name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ready => "ready",
            Self::Waiting => "waiting",
            Self::Failing => "failing",
        }
    }
}

/// Returns the worst verdict of the owner's clusters and SSV operator. Customers' committees don't
/// count, because any account can create one.
pub fn node_verdict(view: &NodeView) -> NodeVerdict {
    if view.node.state != NodeState::Running || !view.left_out.is_empty() {
        return NodeVerdict::Failing;
    }
    let clusters = view.without_customers().map(|cluster| cluster_verdict(view, cluster));
    clusters.chain(operator_verdict(view)).max().unwrap_or(NodeVerdict::Waiting)
}

fn cluster_verdict(view: &NodeView, cluster: &ClusterView) -> NodeVerdict {
    // The health can look fine while this node isn't signing, because the other operators may keep
    // the validators running.
    let can_sign = cluster.health.state <= HealthState::NeedsYou
        && cluster.refuses.is_none()
        && !is_left_behind(cluster)
        && !keeps_missing(view, cluster)
        && !fails_with_splits(view, cluster);
    if matches!(cluster.stage, ClusterStage::Queued | ClusterStage::Exited) {
        return if can_sign { NodeVerdict::Ready } else { NodeVerdict::Waiting };
    }

    let has_doppelganger = cluster.signed_elsewhere > 0
        || cluster.doppelganger.as_ref().is_some_and(|found| found.is_confirmed);
    if has_doppelganger {
        return NodeVerdict::Failing;
    }

    let lacks_beacon_node = no_beacon_node(&view.beacons) == Some(true);
    if can_sign && !lacks_beacon_node {
        return NodeVerdict::Ready;
    }

    // A pause doesn't end without a beacon node.
    let is_paused =
        !lacks_beacon_node && undisturbed_pause(&view.node.state, cluster, &view.alerts).is_some();
    if is_paused || is_excused(view, cluster) || awaits_first_duty(cluster) {
        NodeVerdict::Waiting
    } else {
        NodeVerdict::Failing
    }
}

/// Whether the others are signing without this node, because its beacon nodes follow another branch.
fn is_left_behind(cluster: &ClusterView) -> bool {
    cluster.other_chain > 0
        && cluster.seats.iter().any(|seat| seat.me && seat.state == OperatorState::NotSigning)
}

/// Whether the cluster is still missing attestations. The alert rules out misses in a planned wait,
/// and the latest attestations rule out an alert about a single block.
fn keeps_missing(view: &NodeView, cluster: &ClusterView) -> bool {
    let is_about_it = |alert: &Alert| {
        matches!(alert.kind, AlertKind::DutiesMissed { .. })
            && alert.cluster == Some(cluster.id)
            && alert.resolved_ms.is_none()
    };
    missed_latest_attestations(cluster) && view.alerts.iter().any(is_about_it)
}

/// Whether an alert says that this node can't sign with the splits that the cluster needs now.
fn fails_with_splits(view: &NodeView, cluster: &ClusterView) -> bool {
    let is_about_it = |alert: &Alert| {
        matches!(alert.kind, AlertKind::SplitsUnavailable { .. })
            && alert.cluster == Some(cluster.id)
            && alert.is_open()
    };
    cluster.signs_with_splits() && view.alerts.iter().any(is_about_it)
}

/// Whether the other operators have agreed to this node's downtime, and are signing without it.
fn is_excused(view: &NodeView, cluster: &ClusterView) -> bool {
    let is_own = |number| cluster.seats.iter().any(|seat| seat.me && seat.number == number);
    let mut absences = cluster.absences.current.iter();
    cluster.health.state != HealthState::NotSigning
        && absences.any(|absence| absence.covers(view.at_ms) && is_own(absence.operator))
}

/// Whether an SSV committee's health is only unknown because it has had no duty since this node
/// started. Its operators send no messages between duties.
fn awaits_first_duty(cluster: &ClusterView) -> bool {
    cluster.has(Feature::OperatorKey)
        && cluster.health.state == HealthState::Unknown
        && cluster.refuses.is_none()
}

/// The verdict on what the node provides as an SSV operator. `None` if it has no such duties.
fn operator_verdict(view: &NodeView) -> Option<NodeVerdict> {
    let operator = view.node.ssv_operator.as_ref()?;
    if operator.part == OwnPart::Unregistered && view.without_customers().next().is_some() {
        return None;
    }

    let (state, _) = assess_operator(operator, view);
    Some(match state {
        HealthState::Healthy | HealthState::Degraded | HealthState::NeedsYou => NodeVerdict::Ready,
        HealthState::Working | HealthState::Unknown => NodeVerdict::Waiting,
        HealthState::NotSigning => NodeVerdict::Failing,
    })
}

#[cfg(test)]
mod tests {
    use hearth_api::beacons::{BeaconState, BeaconView};
    use hearth_api::duty::{DutyMark, Mark};
    use hearth_api::view::{DoppelgangerView, FailedCluster, OperatorStatus};
    use hearth_testkit::cluster_view;
    use hearth_types::ClusterId;
    use serde_json::{from_value, json};

    use super::NodeVerdict::{Failing, Ready, Waiting};
    use super::*;
    use crate::judge;

    type Change = fn(&mut NodeView);

    /// The verdict on a node with one healthy cluster of four, after these changes.
    fn verdict_after(changes: &[Change]) -> NodeVerdict {
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            state: OperatorState::Here,
            ..OperatorStatus::default()
        };
        let mut view = NodeView {
            clusters: vec![ClusterView { seats: (1..=4).map(seat).collect(), ..cluster_view() }],
            beacons: vec![BeaconView { state: BeaconState::Ready, ..BeaconView::default() }],
            ..NodeView::default()
        };
        view.node.state = NodeState::Running;
        for change in changes {
            change(&mut view);
        }
        node_verdict(&judge(view).into_view())
    }

    fn one_offline(view: &mut NodeView) {
        view.clusters[0].seats[3].state = OperatorState::Offline;
    }

    fn two_offline(view: &mut NodeView) {
        one_offline(view);
        view.clusters[0].seats[2].state = OperatorState::Offline;
    }

    fn unheard(view: &mut NodeView) {
        for seat in &mut view.clusters[0].seats[1..] {
            seat.state = OperatorState::Unknown;
        }
    }

    fn refuses(view: &mut NodeView) {
        view.clusters[0].refuses = Some("its signing history is missing".into());
    }

    fn paused(view: &mut NodeView) {
        refuses(view);
        view.clusters[0].pause = Some("Signing will start by 14:00.".into());
    }

    fn beacon_down(view: &mut NodeView) {
        view.beacons[0].state = BeaconState::Silent;
    }

    fn away(view: &mut NodeView) {
        let absence = json!({"operator": 1, "from_ms": 0, "until_ms": 9, "reason": "announced", "agreed": true});
        view.clusters[0].absences.current = vec![from_value(absence).unwrap()];
    }

    fn queued(view: &mut NodeView) {
        view.clusters[0].stage = ClusterStage::Queued;
    }

    fn exited(view: &mut NodeView) {
        view.clusters[0].stage = ClusterStage::Exited;
    }

    fn no_cluster(view: &mut NodeView) {
        view.clusters.clear();
    }

    fn second_cluster(view: &mut NodeView) {
        view.clusters.push(ClusterView { id: ClusterId::new([2; 32]), ..view.clusters[0].clone() });
    }

    fn left_out(view: &mut NodeView) {
        view.left_out =
            vec![FailedCluster { folder: "f".into(), reason: "r".into(), cluster: None }];
    }

    fn skipped(view: &mut NodeView) {
        view.clusters[0].seats[0].state = OperatorState::NotSigning;
    }

    fn misses(view: &mut NodeView) {
        let missed = json!({"slot": "1", "kind": "attester", "mark": Mark::Missed});
        view.clusters[0].strip = vec![from_value::<DutyMark>(missed).unwrap(); 2];
    }

    fn miss_alert(view: &mut NodeView) {
        let kind = AlertKind::DutiesMissed { missed: 3, lost_payload: None };
        let alert = json!({
            "kind": kind, "cluster": view.clusters[0].id, "severity": "warning", "since_ms": 0,
            "title": "", "text": "", "why": "",
        });
        view.alerts.push(from_value(alert).unwrap());
    }

    fn operator(view: &mut NodeView, part: OwnPart) {
        view.node.ssv_operator.get_or_insert_default().part = part;
    }

    fn committee(view: &mut NodeView) {
        operator(view, OwnPart::Works);
        view.clusters[0].features = vec![Feature::OperatorKey, Feature::SigningHistory];
    }

    #[test]
    fn only_a_cluster_that_should_be_signing_fails() {
        let cases: [(&str, &[Change], NodeVerdict); 24] = [
            ("healthy", &[], Ready),
            ("one operator offline", &[one_offline], Ready),
            ("two operators offline", &[two_offline], Failing),
            ("not connected yet", &[unheard], Failing),
            ("the others sign without it", &[refuses], Failing),
            ("no beacon node", &[beacon_down], Failing),
            ("starting", &[|view| view.node.state = NodeState::default()], Failing),
            ("stolen key", &[|view| view.clusters[0].signed_elsewhere = 1], Failing),
            ("every duty fails", &[misses, miss_alert], Failing),
            ("a block was lost", &[miss_alert], Ready),
            ("a wait has just ended", &[misses], Ready),
            ("on another branch", &[skipped, |view| view.clusters[0].other_chain = 2], Failing),
            ("sat out the duties of new validators", &[skipped], Ready),
            ("no cluster", &[no_cluster], Waiting),
            ("pending deposit", &[queued], Ready),
            ("pending deposit, operators offline", &[queued, two_offline], Waiting),
            ("exited", &[exited, two_offline, beacon_down], Ready),
            ("planned wait", &[paused], Waiting),
            ("planned wait without a beacon node", &[paused, beacon_down], Failing),
            ("agreed downtime", &[away, beacon_down], Waiting),
            ("agreed downtime in an outage", &[away, two_offline], Failing),
            ("one of two doesn't load", &[left_out], Failing),
            ("one of two waits", &[second_cluster, paused], Waiting),
            ("one is queued, one is down", &[two_offline, second_cluster, queued], Failing),
        ];
        for (name, changes, expected) in cases {
            assert_eq!(verdict_after(changes), expected, "{name}");
        }
    }

    #[test]
    fn ssv_operator_fails_for_its_own_part_and_its_own_validators() {
        let fails: Change = |view| operator(view, OwnPart::Fails { reason: "r".into() });
        let waits: Change = |view| operator(view, OwnPart::Waits { reason: "r".into() });
        let unregistered: Change = |view| operator(view, OwnPart::Unregistered);
        let customers: Change = |view| view.clusters[0].for_customers = true;
        let doppelganger: Change = |view| {
            let found = DoppelgangerView { is_confirmed: true, ..DoppelgangerView::default() };
            view.clusters[0].doppelganger = Some(found);
        };
        let cases: [(&str, &[Change], NodeVerdict); 10] = [
            ("healthy", &[committee], Ready),
            ("own committee is down", &[committee, two_offline], Failing),
            ("customers' committee is down", &[committee, customers, two_offline], Ready),
            ("no duty yet", &[committee, unheard], Waiting),
            ("no duty yet, no beacon node", &[committee, unheard, beacon_down], Failing),
            ("doppelganger", &[committee, doppelganger], Failing),
            ("operator waits", &[no_cluster, waits], Waiting),
            ("operator fails beside a queued cluster", &[queued, two_offline, fails], Failing),
            ("not registered", &[no_cluster, unregistered], Waiting),
            ("not registered, beside a cluster", &[unregistered], Ready),
        ];
        for (name, changes, expected) in cases {
            assert_eq!(verdict_after(changes), expected, "{name}");
        }
    }
}
