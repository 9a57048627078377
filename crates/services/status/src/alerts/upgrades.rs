//! Alerts about network upgrades (forks) that this version of Hearth, or the cluster's other
//! operators, aren't ready for. Each alert starts as soon as the upgrade is scheduled.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::view::{ClusterView, GloasView, NetworkView, NodeView, OperatorStatus};
use hearth_types::{DAY_MS, MINUTE_MS, operators_needed};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};

/// An alert becomes critical this many days before the upgrade.
pub(super) const NEW_RULES_CRITICAL_DAYS: u64 = 7;
/// An update check that is older than this no longer shows whether a suitable release exists.
const MAX_UPDATE_CHECK_AGE_MS: u64 = 2 * DAY_MS;
/// A peer counts as needing whole blocks until its peerinfo arrives, which is requested again every
/// minute. It also stops counting while it restarts.
const LARGE_BLOCK_DELAYS: Delays = Delays { raise_ms: 2 * MINUTE_MS, clear_ms: 2 * MINUTE_MS };

/// The finding for the first network upgrade that this version doesn't support.
pub(super) fn new_rules_finding(now_ms: u64, view: &NodeView, network: &NetworkView) -> Finding {
    let updates = &view.node.updates;
    let release = updates.release.as_ref().filter(|release| release.has_next_fork);
    let start_ms = network.unknown_from_ms;
    let from_ms = start_ms.unwrap_or(u64::MAX);
    let days = from_ms.saturating_sub(now_ms) / DAY_MS;

    // Only a signed manifest says which forks a release supports.
    let is_signed = updates.signed_by.is_some();
    let is_recent = updates
        .checked_ms
        .is_some_and(|at_ms| now_ms.saturating_sub(at_ms) < MAX_UPDATE_CHECK_AGE_MS);
    Finding {
        cause: Cause::NewRules,
        cluster: None,
        kind: AlertKind::NewRules {
            days: days.try_into().unwrap_or(u32::MAX),
            from_ms,
            release: release.map(|release| release.version.clone()),
            checked: is_signed && is_recent,
            provisional: false,
            upgrade: view.fork_name(from_ms),
        },
        severity: urgency(now_ms, from_ms),
        verdict: AlertVerdict::bad_if(Some(start_ms.is_some())),
        delays: AT_ONCE,
        explained: false,
    }
}

/// The severity of a problem with an upgrade that starts at `from_ms`. It's at least a warning,
/// however distant the upgrade is, because notification channels skip informational alerts by
/// default, and an exit can take weeks.
pub(super) const fn urgency(now_ms: u64, from_ms: u64) -> Severity {
    if from_ms.saturating_sub(now_ms) < NEW_RULES_CRITICAL_DAYS * DAY_MS {
        Severity::Critical
    } else {
        Severity::Warning
    }
}

/// Checks what a cluster would lose at the Gloas fork: operators whose software is outdated, or the
/// ability to propose blocks or large blocks.
///
/// Source: obol-gloas.md 3.
pub(super) fn gloas_findings(cluster: &ClusterView) -> [Finding; 2] {
    let GloasView { from_ms, outdated, other_blocks, need_whole_blocks, .. } = &cluster.gloas;
    let names = |numbers: &[u8]| -> Vec<String> {
        cluster
            .seats
            .iter()
            .filter(|seat| numbers.contains(&seat.number))
            .map(OperatorStatus::called)
            .collect()
    };

    let operators = u8::try_from(cluster.seats.len()).unwrap_or(u8::MAX);
    let needed = usize::from(operators_needed(operators, cluster.threshold));
    let remaining = cluster.seats.len().saturating_sub(outdated.len());
    // The operators in `other_blocks` use a different block format than the rest. The cluster can
    // still propose if either group is large enough on its own.
    let proposes = remaining.saturating_sub(other_blocks.len()).max(other_blocks.len()) >= needed;

    let finding = |cause, kind, severity, is_bad: bool| Finding {
        cause,
        cluster: Some(cluster.id),
        kind,
        severity,
        verdict: AlertVerdict::bad_if(Some(is_bad && from_ms.is_some())),
        delays: AT_ONCE,
        explained: false,
    };
    let from_ms = from_ms.unwrap_or_default();
    let not_ready = AlertKind::OperatorsNotReady {
        from_ms,
        outdated: names(outdated),
        other_blocks: names(other_blocks),
        attests: remaining >= needed,
        proposes,
    };
    let severity = if proposes { Severity::Warning } else { Severity::Critical };
    let is_mixed = !outdated.is_empty() || !other_blocks.is_empty();

    // The alert above already names the operators whose clients have a bigger problem.
    let mut must_update = need_whole_blocks.clone();
    must_update.retain(|number| !outdated.contains(number) && !other_blocks.contains(number));
    let large_blocks = finding(
        Cause::LargeBlocksAtRisk(cluster.id),
        AlertKind::LargeBlocksAtRisk { names: names(&must_update) },
        Severity::Warning,
        !must_update.is_empty(),
    );
    [
        finding(Cause::OperatorsNotReady(cluster.id), not_ready, severity, is_mixed),
        Finding { delays: LARGE_BLOCK_DELAYS, ..large_blocks },
    ]
}
