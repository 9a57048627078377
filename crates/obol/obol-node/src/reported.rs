//! Puts the facts that operators share about their nodes into words, for the app and the command
//! line.
//!
//! A [`StateNote`] is an operator's signed report on its node's health, or *condition*. Each
//! [`NodeFact`] is one item that an operator can choose to share.

use std::collections::BTreeSet;

use hearth_api::disclosure::{NodeCondition, NodeFact, ReportedFact};
use hearth_monitor::status::ReportedState;
use hearth_obol::wire::state_note::{ExecutionState, StateNote};
use hearth_status::utc_date;
use hearth_text::text;
use hearth_types::{DAY_MS, OperatorIndex, UnixMillis};

/// The severity number that a [`StateNote`] uses for a critical alert.
const CRITICAL_SEVERITY: u32 = 3;

/// Returns the display name of a fact.
pub(crate) fn fact_title(fact: NodeFact) -> String {
    match fact {
        NodeFact::ConsensusClient => text!("fact.consensusClient"),
        NodeFact::ExecutionClient => text!("fact.executionClient"),
        NodeFact::BeaconFingerprints => text!("fact.beaconFingerprints"),
        NodeFact::Signer => text!("fact.signer"),
        NodeFact::System => text!("fact.system"),
        NodeFact::Provider => text!("fact.provider"),
        NodeFact::Country => text!("fact.country"),
        NodeFact::Connection => text!("fact.connection"),
        NodeFact::Wake => text!("fact.wake"),
        NodeFact::OldKeyShares => text!("fact.oldKeyShares"),
        NodeFact::Builders => text!("fact.builders"),
        NodeFact::Program => text!("fact.program"),
        NodeFact::Alerts => text!("fact.alerts"),
        NodeFact::Checks => text!("fact.checks"),
        NodeFact::BeaconNodes => text!("fact.beaconNodes"),
        NodeFact::Disk => text!("fact.disk"),
        NodeFact::Backup => text!("fact.backup"),
        NodeFact::Unseen => text!("fact.unseen"),
    }
}

/// Describes one fact about a node's health in full. Returns `None` if the operator doesn't share
/// it, or if it's a fact about the node's setup instead.
pub(crate) fn describe_condition(
    fact: NodeFact,
    state: &StateNote,
    now: UnixMillis,
) -> Option<String> {
    match fact {
        NodeFact::Program => state.program.as_ref().map(|(version, started)| {
            let days = now.millis_since(*started) / DAY_MS;
            if days == 0 {
                text!("factText.startedToday", version)
            } else {
                text!("factText.started", version, n = days)
            }
        }),
        NodeFact::Alerts => state.alerts.as_deref().map(describe_alerts),
        NodeFact::Checks => state
            .checks
            .map(|[good, unknown, amber, red]| text!("factText.checks", good, amber, red, unknown)),
        NodeFact::BeaconNodes => {
            let (usable, all) = state.beacon_nodes?;
            let working = text!("factText.beaconNodes", usable, all);
            let date = |start: UnixMillis| utc_date(start.get());
            Some(match (state.execution_client, state.newest_fork) {
                (ExecutionState::Outdated { beacon_fork }, _) => {
                    text!("factText.executionOutdated", working, date = date(beacon_fork))
                }
                (ExecutionState::Ready, Some(start)) => {
                    text!("factText.newestFork", working, date = date(start))
                }
                (ExecutionState::Unknown, Some(start)) => {
                    text!("factText.executionUnknown", working, date = date(start))
                }
                (_, None) => working,
            })
        }
        NodeFact::Disk => state.disk_full_in_days.map(|days| match days {
            None => text!("factText.diskOk"),
            Some(days) => text!("factText.diskFull", n = days),
        }),
        NodeFact::Backup => state.backup.map(|(made, tested)| match made {
            None => text!("factText.noBackup"),
            Some(made) => {
                text!("factText.backup", made = ago(made, now), tested = tested_ago(tested, now))
            }
        }),
        NodeFact::Unseen => {
            state.unseen.as_deref().map(|operators| describe_unseen(operators, &state.informed))
        }
        _ => None,
    }
}

fn ago(at: UnixMillis, now: UnixMillis) -> String {
    match now.millis_since(at) / DAY_MS {
        0 => text!("factText.today"),
        days => text!("factText.daysAgo", n = days),
    }
}

fn tested_ago(tested: Option<UnixMillis>, now: UnixMillis) -> String {
    tested.map_or_else(
        || text!("factText.neverTested"),
        |tested| text!("factText.tested", ago = ago(tested, now)),
    )
}

/// Lists alerts, which are given as their code and severity.
fn describe_alerts(alerts: &[(String, u32)]) -> String {
    let name = |(code, severity): &(String, u32)| {
        let code = code.replace('_', " ");
        if *severity >= CRITICAL_SEVERITY { text!("factText.criticalAlert", code) } else { code }
    };
    if alerts.is_empty() {
        return text!("factText.noAlerts");
    }
    alerts.iter().map(name).collect::<Vec<_>>().join(", ")
}

/// Lists the `operators` that a node can't reach, and the `informed` ones that it has notified.
fn describe_unseen(operators: &[OperatorIndex], informed: &[OperatorIndex]) -> String {
    if operators.is_empty() {
        return text!("factText.seesAll");
    }
    let numbers = |operators: &[OperatorIndex]| {
        operators.iter().map(|operator| operator.share().to_string()).collect::<Vec<_>>().join(", ")
    };
    let unseen = text!("factText.unseen", n = operators.len(), numbers = numbers(operators));
    if informed.is_empty() {
        unseen
    } else {
        text!("factText.informed", unseen, numbers = numbers(informed))
    }
}

/// Builds the status entry for a report that was written at time `at`. Returns `None` if the report
/// shares no facts.
pub(crate) fn node_condition(
    state: &StateNote,
    at: UnixMillis,
    now: UnixMillis,
) -> Option<NodeCondition> {
    let reported = |fact| {
        Some(ReportedFact {
            fact,
            title: fact_title(fact),
            text: describe_condition(fact, state, now)?,
        })
    };
    let facts: Vec<_> = NodeFact::ALL.into_iter().filter_map(reported).collect();
    if facts.is_empty() {
        return None;
    }

    let unseen = state.unseen.as_ref().map(|operators| {
        let sorted: BTreeSet<u8> =
            operators.iter().map(|operator| operator.share().get()).collect();
        sorted.into_iter().collect()
    });
    let backup_tested = state.backup.map(|(_, tested)| tested.is_some());
    let newest_fork_ms = state.newest_fork.map(UnixMillis::get);
    Some(NodeCondition { at_ms: at.get(), facts, unseen, backup_tested, newest_fork_ms })
}

/// Like [`node_condition`], with the rest of what the view shows of a report.
pub(crate) fn reported_state(
    state: &StateNote,
    at: UnixMillis,
    now: UnixMillis,
) -> Option<ReportedState> {
    Some(ReportedState {
        condition: node_condition(state, at, now)?,
        beacon_only_fork_ms: state.execution_client.beacon_only_fork_ms(),
        execution_ready: state.execution_client == ExecutionState::Ready,
    })
}

#[cfg(test)]
mod tests {
    use hearth_api::diversity::{Dependency, DependencySource, KnownDependency};
    use hearth_api::view::{ClusterView, NodeView, OperatorStatus};
    use hearth_status::judge;
    use hearth_testkit::{cluster_view, operator};

    use super::*;

    const NOW: UnixMillis = UnixMillis::new(100 * DAY_MS);

    fn texts(state: &StateNote) -> Vec<String> {
        let facts =
            node_condition(state, NOW, NOW).map(|condition| condition.facts).unwrap_or_default();
        facts.into_iter().map(|fact| fact.text).collect()
    }

    #[test]
    fn texts_of_an_operator_cannot_control_a_screen() {
        let text = "\u{1b}[2Jhostile\u{202e}".to_owned();
        let state = StateNote {
            program: Some((text.clone(), NOW)),
            alerts: Some(vec![(text.clone(), 3)]),
            ..StateNote::default()
        };
        let provider = KnownDependency {
            on: Dependency::Provider,
            values: vec![Some(text)],
            source: DependencySource::Reported,
        };
        let seat = OperatorStatus {
            condition: node_condition(&state, NOW, NOW),
            dependencies: vec![provider],
            ..OperatorStatus::default()
        };
        let cluster = ClusterView { seats: vec![seat], ..cluster_view() };
        let view = judge(NodeView { clusters: vec![cluster], ..NodeView::default() }).into_view();
        let shown = serde_json::to_string(&view).unwrap();
        assert!(shown.matches("[2Jhostile").count() >= 3, "{shown}");
        assert!(!shown.contains("\\u001b") && !shown.contains('\u{202e}'), "{shown}");
    }

    #[test]
    fn operator_is_not_called_ready_unless_its_execution_client_is() {
        let outdated = ExecutionState::Outdated { beacon_fork: NOW.saturating_add(DAY_MS) };
        for (execution_client, expected) in [
            (
                ExecutionState::Unknown,
                "1 of 1 working, with network upgrades up to 1970-04-11 00:00 UTC, but the execution client's are unknown",
            ),
            (
                outdated,
                "1 of 1 working, but the execution client isn't ready for the network upgrade on 1970-04-12 00:00 UTC",
            ),
        ] {
            let state = StateNote {
                beacon_nodes: Some((1, 1)),
                newest_fork: Some(NOW),
                execution_client,
                ..StateNote::default()
            };
            assert_eq!(texts(&state), [expected]);
        }
    }

    #[test]
    fn condition_has_only_the_reported_facts() {
        let ago = |days: u64| NOW.saturating_sub(days * DAY_MS);
        let well = StateNote {
            program: Some(("v1".into(), ago(0))),
            alerts: Some(Vec::new()),
            checks: Some([9, 0, 1, 0]),
            beacon_nodes: Some((2, 2)),
            newest_fork: Some(NOW),
            execution_client: ExecutionState::Ready,
            disk_full_in_days: Some(None),
            backup: Some((Some(ago(3)), Some(ago(1)))),
            unseen: Some(Vec::new()),
            informed: Vec::new(),
        };
        let expected = [
            "v1, started today",
            "none",
            "9 passed, 1 with warnings, 0 failed, 0 unknown",
            "2 of 2 working, ready for network upgrades up to 1970-04-11 00:00 UTC",
            "not filling up",
            "3 days ago, tested 1 day ago",
            "none",
        ];
        assert_eq!(texts(&well), expected);
        let ill = StateNote {
            program: Some(("v1".into(), ago(2))),
            alerts: Some(vec![("disk_low".into(), 2), ("not_signing".into(), 3)]),
            disk_full_in_days: Some(Some(1)),
            backup: Some((None, None)),
            unseen: Some(vec![operator(1), operator(3)]),
            informed: vec![operator(3)],
            ..StateNote::default()
        };
        let expected = [
            "v1, started 2 days ago",
            "disk low, not signing (critical)",
            "full in 1 day",
            "no backup",
            "operators 2, 4; notified 4",
        ];
        assert_eq!(texts(&ill), expected);
        assert_eq!(
            node_condition(&ill, NOW, NOW).and_then(|condition| condition.unseen),
            Some(vec![2, 4])
        );
        assert_eq!(node_condition(&StateNote::default(), NOW, NOW), None);
    }
}
