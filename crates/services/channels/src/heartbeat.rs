//! The heartbeat: regular requests to the user's monitoring service, as a dead man's switch. The
//! service raises an alarm when they stop, so this works even if the computer has failed.

use hearth_api::alerts::{Alert, AlertKind};
use hearth_api::health::HealthState;
use hearth_api::ssv_operator::OwnPart;
use hearth_api::view::{ClusterStage, ClusterView, NodeState, NodeView};
use hearth_text::text;
use hearth_types::MINUTE_MS;

/// Time between two calls to the monitoring service.
const HEARTBEAT_INTERVAL_MS: u64 = 5 * MINUTE_MS;
/// Time between a failed call and the next one.
const HEARTBEAT_RETRY_MS: u64 = MINUTE_MS;

/// Decides when to call the monitoring service. It does no I/O, and callers pass in the time.
#[derive(Debug, Default)]
pub struct Heartbeat {
    /// When the next call is due.
    due_ms: u64,
    is_calling: bool,
}

impl Heartbeat {
    /// Returns whether the caller should make a call now. After returning `true`, it returns
    /// `false` until the result is passed to [`Heartbeat::finish_call`].
    pub fn start_call_if_due(&mut self, now_ms: u64, view: &NodeView) -> bool {
        // Limit the wait to one interval, in case the clock was set back.
        self.due_ms = self.due_ms.min(now_ms.saturating_add(HEARTBEAT_INTERVAL_MS));

        let is_due =
            !self.is_calling && now_ms >= self.due_ms && heartbeat_skip_reason(view).is_none();
        self.is_calling |= is_due;
        is_due
    }

    /// Records the result of a call, and schedules the next one.
    pub fn finish_call(&mut self, now_ms: u64, succeeded: bool) {
        self.is_calling = false;
        self.due_ms = now_ms.saturating_add(if succeeded {
            HEARTBEAT_INTERVAL_MS
        } else {
            HEARTBEAT_RETRY_MS
        });
    }
}

/// Returns the reason to skip the heartbeat, as a sentence without its full stop. `None` while this
/// node is signing as expected.
///
/// The heartbeat is skipped while the node is starting, stopping or crashing repeatedly, while it
/// has no cluster, while one of its clusters isn't running or signing, and while duties are missed.
/// Lesser problems don't stop it, such as a slow beacon node or an offline operator. For SSV
/// committees, it only matters whether this node itself works as an operator.
pub fn heartbeat_skip_reason(view: &NodeView) -> Option<String> {
    match view.node.state {
        NodeState::Starting { .. } => return Some(text!("withheld.starting")),
        NodeState::Stopping => return Some(text!("withheld.stopping")),
        NodeState::Running => {}
    }

    if let Some(left_out) = view.left_out.first() {
        return Some(text!("withheld.clusterFailed", folder = left_out.folder));
    }
    if let Some(reason) = view.monitored_part().obstacle() {
        return Some(text!("withheld.operator", reason));
    }
    let has_cluster = view.without_committees().next().is_some();
    if !has_cluster && *view.monitored_part() != OwnPart::Works {
        return Some(text!("withheld.noCluster"));
    }

    if let Some(cluster) = view.without_committees().find(|cluster| is_not_signing(cluster)) {
        let sentence = cluster.health.sentence.trim_end_matches('.');
        return Some(text!("cluster.sentence", name = cluster.name, sentence));
    }

    let alert = view.alerts.iter().find(|alert| stops_heartbeat(view, alert))?;
    Some(view.title_of(alert))
}

/// Whether a cluster that hasn't exited isn't signing, or isn't known to be.
fn is_not_signing(cluster: &ClusterView) -> bool {
    if cluster.stage == ClusterStage::Exited {
        return false;
    }
    cluster.refuses.is_some()
        || matches!(cluster.health.state, HealthState::NotSigning | HealthState::Unknown)
}

/// Whether an alert is serious enough that the monitoring service should raise its alarm.
fn stops_heartbeat(view: &NodeView, alert: &Alert) -> bool {
    let is_recovering = alert.recovering_since_ms.is_some();
    if is_recovering || view.committees().any(|committee| Some(committee.id) == alert.cluster) {
        return false;
    }

    // Whether the node works as an SSV operator is checked separately, with `monitored_part`.
    let is_about_ssv_operator = view.node.ssv_operator.is_some()
        && alert.cluster.is_none()
        && matches!(alert.kind, AlertKind::NotSigning { .. });
    if is_about_ssv_operator {
        return false;
    }

    matches!(
        alert.kind,
        AlertKind::NotSigning { .. }
            | AlertKind::DutiesMissed { .. }
            | AlertKind::NoBeaconNode { .. }
            | AlertKind::Slashed { .. }
            | AlertKind::SignedElsewhere { .. }
            | AlertKind::NodeKeepsExiting { .. }
    )
}

#[cfg(test)]
mod tests {
    use hearth_api::view::FailedCluster;
    use serde_json::json;

    use super::*;
    use crate::message::tests::alert;

    fn signing() -> NodeView {
        let cluster = json!({"id": format!("0x{}", "1".repeat(64)), "name": "Family", "stage": "active", "refuses": null,
            "needed": 3, "seats": [], "validators": 1, "next_duty": null, "strip": [],
            "effectiveness": {"day": null, "week": null, "month": null},
            "health": {"flame": "lit", "sentence": "4 of 4 operators online.", "here": 4, "spare": 1}});
        let mut view = NodeView {
            clusters: vec![hearth_testkit::cluster_with(&cluster)],
            ..NodeView::default()
        };
        view.node.state = NodeState::Running;
        view
    }

    #[test]
    fn calls_are_made_only_while_the_node_signs() {
        let missed = |recovering_since_ms| Alert {
            kind: AlertKind::DutiesMissed { missed: 3, lost_payload: None },
            title: "Duties are missed".into(),
            recovering_since_ms,
            ..alert(0)
        };
        let change = |change: fn(&mut NodeView)| {
            let mut view = signing();
            change(&mut view);
            view
        };
        for (name, view, reason) in [
            ("all is well", signing(), None),
            ("a full disk", NodeView { alerts: vec![alert(0)], ..signing() }, None),
            (
                "an operator offline",
                change(|view| view.clusters[0].health.state = HealthState::Degraded),
                None,
            ),
            (
                "missed duties",
                NodeView { alerts: vec![missed(None)], ..signing() },
                Some("Duties are missed"),
            ),
            ("they are over", NodeView { alerts: vec![missed(Some(1))], ..signing() }, None),
            (
                "starting",
                change(|view| view.node.state = NodeState::default()),
                Some("the node is starting"),
            ),
            (
                "stopping",
                change(|view| view.node.state = NodeState::Stopping),
                Some("the node is stopping"),
            ),
            (
                "no cluster",
                change(|view| view.clusters.clear()),
                Some("this node has no cluster yet"),
            ),
            (
                "a cluster that does not run",
                change(|view| {
                    view.left_out.push(FailedCluster {
                        folder: "office".into(),
                        reason: String::new(),
                        cluster: None,
                    })
                }),
                Some("the cluster in office isn't running"),
            ),
            (
                "too few operators",
                change(|view| {
                    view.clusters[0].health.state = HealthState::NotSigning;
                    view.clusters[0].health.sentence =
                        "Not signing: 2 of 4 operators online, 3 needed.".into();
                }),
                Some("Family: Not signing: 2 of 4 operators online, 3 needed"),
            ),
            (
                "a paused node, while the others sign",
                change(|view| {
                    view.clusters[0].refuses = Some("the battery is empty".into());
                    view.clusters[0].health.sentence =
                        "This node does not sign: the battery is empty.".into();
                }),
                Some("Family: This node does not sign: the battery is empty"),
            ),
            (
                "a cluster whose validators have exited",
                change(|view| {
                    view.clusters[0].health.state = HealthState::NotSigning;
                    view.clusters[0].stage = ClusterStage::Exited;
                }),
                None,
            ),
        ] {
            assert_eq!(heartbeat_skip_reason(&view).as_deref(), reason, "{name}");
        }
    }

    #[test]
    fn calls_follow_every_five_minutes_and_sooner_after_a_failure() {
        let mut heartbeat = Heartbeat::default();
        let view = signing();
        assert!(heartbeat.start_call_if_due(0, &view));
        assert!(!heartbeat.start_call_if_due(HEARTBEAT_INTERVAL_MS, &view), "one at a time");
        heartbeat.finish_call(1_000, true);
        assert!(!heartbeat.start_call_if_due(HEARTBEAT_INTERVAL_MS, &view));
        assert!(
            !heartbeat.start_call_if_due(1_000 + HEARTBEAT_INTERVAL_MS, &NodeView::default()),
            "nothing is signed"
        );
        assert!(heartbeat.start_call_if_due(1_000 + HEARTBEAT_INTERVAL_MS, &view));
        heartbeat.finish_call(HEARTBEAT_INTERVAL_MS, false);
        assert!(
            !heartbeat.start_call_if_due(HEARTBEAT_INTERVAL_MS + HEARTBEAT_RETRY_MS - 1, &view)
        );
        assert!(heartbeat.start_call_if_due(HEARTBEAT_INTERVAL_MS + HEARTBEAT_RETRY_MS, &view));
        heartbeat.finish_call(1_000 * HEARTBEAT_INTERVAL_MS, true);
        assert!(!heartbeat.start_call_if_due(0, &view), "the clock was set back");
        assert!(heartbeat.start_call_if_due(HEARTBEAT_INTERVAL_MS, &view));
    }
}
