//! Alert about unknown computers that keep connecting.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_types::{ClusterId, MINUTE_MS};

use super::AlertEngine;
use super::engine::{AlertVerdict, Cause, Delays, Finding};

/// This many rejected connections in a minute count as a flood. That's far more than a node that
/// isn't in the cluster causes, which is a few a minute for each of its addresses. A port scan ends
/// before the alert's delay is over.
pub(super) const FLOOD_CONNECTIONS_PER_MINUTE: u32 = 300;
/// The delay before the alert is short, because the first count already covers a minute.
const CONNECTION_FLOOD: Delays = Delays { raise_ms: 2 * MINUTE_MS, clear_ms: 10 * MINUTE_MS };

/// Connections to one cluster that the node rejected within a minute.
#[derive(Debug)]
pub(super) struct Rejected {
    connections: u32,
    /// Address from which most of them came.
    source: Option<String>,
}

impl AlertEngine {
    /// Stores how many connections to a cluster the node rejected within the last minute, and the
    /// address from which most of them came.
    pub fn store_rejections(
        &mut self,
        cluster: ClusterId,
        connections: u32,
        source: Option<String>,
    ) {
        self.rejected.insert(cluster, Rejected { connections, source });
    }

    pub(super) fn flood_finding(&self) -> Finding {
        let connections = self
            .rejected
            .values()
            .map(|rejected| rejected.connections)
            .fold(0, u32::saturating_add);
        let busiest = self.rejected.values().max_by_key(|rejected| rejected.connections);
        Finding {
            cause: Cause::ConnectionFlood,
            cluster: None,
            kind: AlertKind::ConnectionFlood {
                address: busiest.and_then(|rejected| rejected.source.clone()),
            },
            severity: Severity::Info,
            verdict: AlertVerdict::bad_if(Some(connections >= FLOOD_CONNECTIONS_PER_MINUTE)),
            delays: CONNECTION_FLOOD,
            explained: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::view::{NodeState, NodeView};
    use hearth_testkit::cluster_view;

    use super::super::Transition;
    use super::*;

    /// Start and end of the alerts within three hours, in minutes. The node rejects `connections` a
    /// minute in the first minutes of each period.
    fn changes(
        connections: u32,
        (first, period): (u64, u64),
        restart: Option<u64>,
    ) -> Vec<(&'static str, u64)> {
        let mut view = NodeView { clusters: vec![cluster_view()], ..NodeView::default() };
        view.node.state = NodeState::Running;
        let mut engine = AlertEngine::default();
        let mut changes = Vec::new();
        for minute in 0..180 {
            if restart == Some(minute) {
                let alerts = engine.current();
                engine = AlertEngine::default();
                engine.recall(minute * MINUTE_MS, alerts);
            }
            let rejected = if minute % period < first { connections } else { 0 };
            engine.store_rejections(cluster_view().id, rejected, Some("192.168.1.7".into()));
            for transition in engine.update(minute * MINUTE_MS, &view) {
                let (what, alert) = match transition {
                    Transition::Raised(alert) => ("raised", alert),
                    Transition::Changed(alert) => ("changed", alert),
                    Transition::Resolved(alert) => ("resolved", alert),
                };
                if alert.kind.code() == "connection_flood" {
                    assert!(
                        alert.severity == Severity::Info && alert.text.contains("192.168.1.7"),
                        "{alert:?}"
                    );
                    changes.push((what, minute));
                }
            }
        }
        changes
    }

    #[test]
    fn only_a_lasting_flood_has_an_alert() {
        let once = |end| vec![("raised", 2), ("resolved", end)];
        let waves =
            vec![("raised", 2), ("resolved", 15), ("raised", 22), ("resolved", 35), ("raised", 42)];
        for (name, connections, minutes, restart, expected) in [
            ("an operator who is not in the cluster", 60, (180, 180), None, vec![]),
            ("a port scan", 9_000, (2, 180), None, vec![]),
            ("a flood", 900, (30, 180), None, once(40)),
            ("a flood over a restart", 900, (30, 180), Some(10), once(40)),
            ("a flood that ends before a restart", 900, (30, 180), Some(35), once(45)),
            ("a recurring flood", 900, (5, 20), None, waves),
        ] {
            assert_eq!(changes(connections, minutes, restart), expected, "{name}");
        }
    }
}
