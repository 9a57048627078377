//! Alerts about network upgrades (forks) that this version of Hearth, or the cluster's other
//! operators, aren't ready for. Each alert starts as soon as the upgrade is scheduled.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::view::{ClusterView, NetworkView, NodeView, OperatorStatus};
use hearth_types::{DAY_MS, ForkName, IZAR, MINUTE_MS, fork_title, operators_needed};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};
use crate::fork_support::supports_fork;
use crate::izar_plans::IzarPlans;

/// An alert becomes critical this many days before the upgrade.
pub(super) const NEW_RULES_CRITICAL_DAYS: u64 = 7;
/// An update check that is older than this no longer shows whether a suitable release exists.
const MAX_UPDATE_CHECK_AGE_MS: u64 = 2 * DAY_MS;
/// For alerts that name operators with another client. Claiming one changes the form of a block, so
/// the alert outlasts a claim that is only made just before a proposal.
pub(super) const CLIENT_DELAYS: Delays = Delays { raise_ms: 0, clear_ms: 5 * MINUTE_MS };

/// The finding for the first network upgrade that this version doesn't support, or else for Izar.
pub(super) fn new_rules_finding(now_ms: u64, view: &NodeView, network: &NetworkView) -> Finding {
    // Each validator that needs something for Izar has its own alert, so that one is only a notice,
    // until the upgrade.
    let izar_ms = network.izar_from_ms.filter(|from_ms| now_ms < *from_ms);
    let is_notice = network.unknown_from_ms.is_none() && izar_ms.is_some();
    let updates = &view.node.updates;
    let release = updates.release.as_ref().filter(|release| release.has_next_fork && !is_notice);
    let start_ms = network.unknown_from_ms.or(izar_ms);
    let from_ms = start_ms.unwrap_or(u64::MAX);
    let days = from_ms.saturating_sub(now_ms) / DAY_MS;

    // Only a signed manifest says which forks a release supports.
    let is_signed = updates.signed_by.is_some();
    let is_recent = updates
        .checked_ms
        .is_some_and(|at_ms| now_ms.saturating_sub(at_ms) < MAX_UPDATE_CHECK_AGE_MS);

    let upgrade = if is_notice { Some(IZAR.to_owned()) } else { view.fork_name(from_ms) };

    Finding {
        cause: Cause::NewRules,
        cluster: None,
        kind: AlertKind::NewRules {
            days: days.try_into().unwrap_or(u32::MAX),
            from_ms,
            release: release.map(|release| release.version.clone()),
            checked: is_signed && is_recent,
            provisional: false,
            upgrade,
        },
        severity: if is_notice { Severity::Info } else { urgency(now_ms, from_ms) },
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

/// Checks for operators whose distributed validator clients lack a scheduled fork. Reports the
/// first fork that would stop the cluster, or else the first that any operator lacks.
///
/// Izar is only checked if the cluster is to keep a validator, because it exits the others whichever
/// versions their operators run.
///
/// Source: obol-gloas.md 3.
pub(super) fn not_ready_finding(
    view: &NodeView,
    cluster: &ClusterView,
    plans: &IzarPlans,
) -> Finding {
    let izar_ms = if plans.is_kept_in(cluster.id) { plans.izar_ms } else { None };
    let weight = |finding: &Finding| match finding.verdict {
        AlertVerdict::Bad => Some(finding.severity),
        _ => None,
    };

    let mut worst = fork_finding(cluster, ForkName::Gloas, cluster.gloas.from_ms);
    for (fork, from_ms) in
        [(ForkName::Heze, view.fork_start_ms(ForkName::Heze)), (ForkName::Izar, izar_ms)]
    {
        let finding = fork_finding(cluster, fork, from_ms);
        if weight(&finding) > weight(&worst) {
            worst = finding;
        }
    }
    worst
}

/// The finding for one fork. `from_ms` is its start, if it's scheduled.
fn fork_finding(cluster: &ClusterView, fork: ForkName, from_ms: Option<u64>) -> Finding {
    let lacking =
        cluster.seats.iter().filter(|seat| supports_fork(cluster, seat, Some(fork)) == Some(false));
    let outdated = Vec::from_iter(lacking.map(OperatorStatus::called));

    let operators = u8::try_from(cluster.seats.len()).unwrap_or(u8::MAX);
    let needed = usize::from(operators_needed(operators, cluster.threshold));
    // A split only becomes ready with all operators.
    let awaits_split =
        fork == ForkName::Izar && !cluster.accepted_splits().iter().any(|it| it.signing.is_ready);
    let attests = cluster.seats.len().saturating_sub(outdated.len()) >= needed && !awaits_split;

    Finding {
        cause: Cause::OperatorsNotReady(cluster.id),
        cluster: Some(cluster.id),
        verdict: AlertVerdict::bad_if(Some(from_ms.is_some() && !outdated.is_empty())),
        kind: AlertKind::OperatorsNotReady {
            from_ms: from_ms.unwrap_or_default(),
            upgrade: fork_title(fork.as_str()),
            outdated,
            attests,
        },
        severity: if attests { Severity::Warning } else { Severity::Critical },
        delays: CLIENT_DELAYS,
        explained: false,
    }
}
