//! Alerts about the node's own process: a slow start, crashes, failed background tasks, and updates
//! that were rolled back.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::incidents::{NodeIncidents, UnexpectedExit};
use hearth_api::view::{NodeState, NodeView, StartStep};
use hearth_types::MINUTE_MS;

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};

/// How long the alert about a past incident is shown.
const SHOWN_MS: u64 = 60 * MINUTE_MS;
/// This many unexpected exits within an hour count as a crash loop.
pub(super) const KEEPS_EXITING: u32 = 3;
/// Generous, because decrypting the key shares of hundreds of validators takes several minutes.
const SLOW_START: Delays = Delays { raise_ms: 15 * MINUTE_MS, clear_ms: 0 };

/// Identifies an incident. `Exited` holds the time of the exit, so that each exit gets its own
/// alert.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum NodeCause {
    Exited(u64),
    KeepsExiting,
    AlertsNotSent,
    SocketFailed,
    FeatureUnavailable,
    SignerInNode,
    TaskRestarted,
    UpdateUndone,
    SlowStart,
}

/// Checks for a node that is stuck starting up, for example because its disk hangs. The finding is
/// suppressed if no beacon node works: the node may be waiting for one, and that has its own alert.
pub(super) fn start_finding(view: &NodeView, step: StartStep, beacons_are_down: bool) -> Finding {
    let (verdict, waiting_for) = match &view.node.state {
        // The start continues once the owner has set a beacon node.
        NodeState::Starting { .. } if step == StartStep::NoBeaconNode => {
            (AlertVerdict::Good, String::new())
        }
        NodeState::Starting { waiting_for } => (AlertVerdict::Bad, waiting_for.clone()),
        NodeState::Running => (AlertVerdict::Good, String::new()),
        NodeState::Stopping => (AlertVerdict::Unknown, String::new()),
    };
    Finding {
        cause: Cause::Node(NodeCause::SlowStart),
        cluster: None,
        kind: AlertKind::SlowStart { waiting_for },
        severity: Severity::Critical,
        verdict,
        delays: SLOW_START,
        explained: beacons_are_down,
    }
}

/// Returns a finding for each of the node's incidents. A single exit isn't reported if the node
/// then stayed down for long, because the alert about that absence already covers it.
pub(super) fn findings(now_ms: u64, view: &NodeView) -> impl Iterator<Item = Finding> {
    let NodeIncidents {
        exit,
        absence,
        channels_unreadable,
        socket_failed,
        signer_in_node,
        restarted_tasks,
        unavailable,
    } = &view.node.incidents;
    let finding = |cause, severity, kind| Finding {
        cause: Cause::Node(cause),
        cluster: None,
        kind,
        severity,
        verdict: AlertVerdict::Bad,
        delays: AT_ONCE,
        explained: false,
    };
    let is_recent = |at_ms: u64| now_ms.saturating_sub(at_ms) < SHOWN_MS;
    // Without a cluster there were no duties to miss.
    let has_duties = !view.clusters.is_empty() || !view.left_out.is_empty();

    let mut findings = Vec::new();

    let was_away = has_duties && absence.as_ref().is_some_and(|absence| is_recent(absence.to_ms));
    if let Some(UnexpectedExit { at_ms, at, times, reason, .. }) = exit
        && (is_recent(*at_ms) || was_away)
    {
        let at = at.clone();
        let reason = reason.clone();
        if *times >= KEEPS_EXITING {
            let kind = AlertKind::NodeKeepsExiting { times: *times, latest: at, reason };
            findings.push(finding(NodeCause::KeepsExiting, Severity::Critical, kind));
        } else if has_duties && !was_away {
            let kind = AlertKind::NodeExited { at, reason };
            findings.push(finding(NodeCause::Exited(*at_ms), Severity::Warning, kind));
        }
    }

    if let Some(reason) = channels_unreadable {
        let kind = AlertKind::AlertsNotSent { reason: reason.clone() };
        findings.push(finding(NodeCause::AlertsNotSent, Severity::Warning, kind));
    }
    if let Some(reason) = socket_failed {
        let kind = AlertKind::LocalSocketFailed { reason: reason.clone() };
        findings.push(finding(NodeCause::SocketFailed, Severity::Warning, kind));
    }
    if !unavailable.is_empty() {
        let kind = AlertKind::FeatureUnavailable { features: unavailable.clone() };
        findings.push(finding(NodeCause::FeatureUnavailable, Severity::Warning, kind));
    }
    if let Some(reason) = signer_in_node {
        let kind = AlertKind::SignerInNode { reason: reason.clone() };
        findings.push(finding(NodeCause::SignerInNode, Severity::Warning, kind));
    }
    if !restarted_tasks.is_empty() {
        let kind = AlertKind::TaskRestarted { tasks: restarted_tasks.clone() };
        findings.push(finding(NodeCause::TaskRestarted, Severity::Warning, kind));
    }

    let updates = &view.node.updates;
    if let Some(version) = &updates.undone {
        let reason = updates.problem.clone().unwrap_or_default();
        let kind = AlertKind::UpdateUndone { version: version.clone(), reason };
        findings.push(finding(NodeCause::UpdateUndone, Severity::Warning, kind));
    }

    findings.into_iter()
}

#[cfg(test)]
mod tests {
    use hearth_api::beacons::{BeaconState, BeaconView};
    use hearth_api::incidents::{Downtime, UnavailableFeature};
    use hearth_api::view::FailedCluster;
    use hearth_types::HOUR_MS;

    use super::*;
    use crate::alerts::AlertEngine;

    fn exit(at_ms: u64, times: u32) -> Option<UnexpectedExit> {
        Some(UnexpectedExit { at_ms, at: "14:03".into(), times, reason: None, told: false })
    }

    fn absence(from_ms: u64, to_ms: u64) -> Option<Downtime> {
        Some(Downtime { from_ms, from: "22:14".into(), to_ms, told: false })
    }

    /// A node that has a cluster.
    fn view(incidents: NodeIncidents) -> NodeView {
        let left_out =
            vec![FailedCluster { folder: "f".into(), reason: "r".into(), cluster: None }];
        let mut view = NodeView { left_out, ..NodeView::default() };
        view.node.incidents = incidents;
        view
    }

    #[test]
    fn each_incident_is_one_alert_for_an_hour() {
        let none = NodeIncidents::default;
        let unreadable = Some("channels.sealed cannot be opened".to_owned());
        let taken = Some("another program already answers at hearth.sock".to_owned());
        for (name, incidents, now_ms, expected) in [
            ("none", none(), 9 * HOUR_MS, vec![]),
            (
                "an exit",
                NodeIncidents { exit: exit(HOUR_MS, 2), ..none() },
                HOUR_MS,
                vec!["node_exited"],
            ),
            (
                "an exit an hour ago",
                NodeIncidents { exit: exit(HOUR_MS, 2), ..none() },
                2 * HOUR_MS,
                vec![],
            ),
            (
                "a third",
                NodeIncidents { exit: exit(HOUR_MS, 3), ..none() },
                HOUR_MS,
                vec!["node_keeps_exiting"],
            ),
            (
                "a night asleep",
                NodeIncidents { absence: absence(0, 9 * HOUR_MS), ..none() },
                9 * HOUR_MS,
                vec![],
            ),
            (
                "a power cut in the evening",
                NodeIncidents { exit: exit(0, 1), absence: absence(0, 9 * HOUR_MS), ..none() },
                9 * HOUR_MS,
                vec![],
            ),
            (
                "channels of another computer",
                NodeIncidents { channels_unreadable: unreadable, ..none() },
                HOUR_MS,
                vec!["alerts_not_sent"],
            ),
            (
                "a socket that another program has",
                NodeIncidents { socket_failed: taken, ..none() },
                HOUR_MS,
                vec!["local_socket_failed"],
            ),
            (
                "a metrics port that another program has",
                NodeIncidents { unavailable: vec![UnavailableFeature::default()], ..none() },
                HOUR_MS,
                vec!["feature_unavailable"],
            ),
            (
                "a signer that cannot start",
                NodeIncidents { signer_in_node: Some("no such file".into()), ..none() },
                HOUR_MS,
                vec!["signer_in_node"],
            ),
            (
                "two tasks that have panicked",
                NodeIncidents {
                    restarted_tasks: vec!["the watch".into(), "the search".into()],
                    ..none()
                },
                HOUR_MS,
                vec!["task_restarted"],
            ),
        ] {
            let mut engine = AlertEngine::default();
            engine.update(now_ms, &view(incidents));
            let codes = engine.current().into_iter().map(|alert| alert.kind.code());
            let codes: Vec<_> = codes.filter(|code| code != "left_out").collect();
            assert_eq!(codes, expected, "{name}");
        }
    }

    #[test]
    fn failed_update_is_an_alert_until_the_owner_decides() {
        let mut view = view(NodeIncidents::default());
        for (undone, expected) in [(None, 0), (Some("0.2.0"), 1), (None, 0)] {
            view.node.updates.undone = undone.map(str::to_owned);
            assert_eq!(findings(HOUR_MS, &view).count(), expected, "{undone:?}");
        }
    }

    #[test]
    fn start_that_hangs_has_an_alert_unless_the_beacon_node_has_one() {
        for (state, code) in
            [(BeaconState::Ready, "slow_start"), (BeaconState::Silent, "no_beacon_node")]
        {
            let beacons = vec![BeaconView { state, ..BeaconView::default() }];
            let mut engine = AlertEngine::default();
            let mut view = NodeView { beacons, ..NodeView::default() };
            for minute in 0..60 {
                engine.update(minute * MINUTE_MS, &view);
                let codes: Vec<_> =
                    engine.current().iter().map(|alert| alert.kind.code()).collect();
                let is_raised = minute >= if state == BeaconState::Ready { 15 } else { 2 };
                assert_eq!(codes, Vec::from_iter(is_raised.then_some(code)), "minute {minute}");
            }
            view.beacons = Vec::new();
            view.node.state = NodeState::Running;
            engine.update(60 * MINUTE_MS, &view);
            assert!(engine.current().iter().all(|alert| alert.kind.code() != "slow_start"));
        }
    }

    #[test]
    fn start_is_not_slow_while_the_owner_has_set_no_beacon_node() {
        let mut engine = AlertEngine::default();
        let mut view = NodeView::default();
        view.node.state = NodeState::Starting { waiting_for: "in any language".into() };
        for minute in 0..70 {
            engine.set_start_step(if minute < 60 {
                StartStep::NoBeaconNode
            } else {
                StartStep::KeyShares
            });
            engine.update(minute * MINUTE_MS, &view);
            assert_eq!(engine.current(), [], "minute {minute}");
        }
    }

    #[test]
    fn node_without_a_cluster_reports_only_crash_loops() {
        let mut view = NodeView::default();
        view.node.incidents = NodeIncidents {
            exit: exit(0, 1),
            absence: absence(0, HOUR_MS),
            ..NodeIncidents::default()
        };
        let found = |view: &NodeView| {
            findings(HOUR_MS, view).map(|finding| finding.kind.code()).collect::<Vec<_>>()
        };
        assert_eq!(found(&view), Vec::<String>::new());
        view.node.incidents.exit = exit(HOUR_MS, 3);
        assert_eq!(found(&view), ["node_keeps_exiting"]);
    }

    #[test]
    fn crash_loop_is_one_alert_across_restarts() {
        let key = |now_ms, at: &str, times| {
            let exit = exit(now_ms, times).map(|exit| UnexpectedExit { at: at.into(), ..exit });
            let mut engine = AlertEngine::default();
            engine.update(now_ms, &view(NodeIncidents { exit, ..NodeIncidents::default() }));
            engine.current().into_iter().find(|alert| alert.kind.is_event()).unwrap().key()
        };
        assert_eq!(key(HOUR_MS, "14:03", 3), key(HOUR_MS + 1, "14:05", 4));
        assert_ne!(key(HOUR_MS, "14:03", 1), key(HOUR_MS + 1, "14:05", 2));
    }
}
