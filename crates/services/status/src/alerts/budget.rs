//! Alerts when late or missed attestations are quickly using up the cluster's monthly error budget.
//! The budget comes from the *charter*, the service-level agreement between the operators.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::charter::VoteBudget;
use hearth_api::view::ClusterView;
use hearth_types::DAY_MS;

use super::engine::{AT_ONCE, AlertVerdict, Cause, Finding};

/// The alert starts when one day has used a quarter of the month's budget, and has at least this
/// many late or missed attestations.
pub(super) const BUDGET_VOTES: u64 = 8;
/// One attestation in the unit of a budget, which is thousandths of an attestation.
const VOTE: u64 = 1_000;

/// Checks how much of the budget the last 24 hours have used. `explained` is set if another problem
/// explains the missed attestations.
pub(super) fn finding(cluster: &ClusterView, epoch_ms: u64, explained: bool) -> Finding {
    let day = cluster.budget.map(|budget| budget.day).unwrap_or_default();
    // A validator that was stopped because another client signs for it misses one attestation per
    // epoch on purpose. Those misses don't count.
    let intended =
        u64::from(cluster.signed_elsewhere).saturating_mul(DAY_MS / epoch_ms.max(1) * VOTE);
    let votes = |thousandths: u64| u32::try_from(thousandths / VOTE).unwrap_or(u32::MAX);
    Finding {
        cause: Cause::BudgetUsed(cluster.id),
        cluster: Some(cluster.id),
        kind: AlertKind::BudgetUsed { used: votes(day.used), allowed: votes(day.allowed) },
        severity: Severity::Warning,
        verdict: verdict(VoteBudget { used: day.used.saturating_sub(intended), ..day }),
        delays: AT_ONCE,
        explained,
    }
}

/// The alert only ends below half of the thresholds that start it, so that the next miss doesn't
/// immediately start it again.
fn verdict(VoteBudget { allowed, used }: VoteBudget) -> AlertVerdict {
    let start_minimum = BUDGET_VOTES * VOTE;
    if used >= allowed / 4 && used >= start_minimum {
        AlertVerdict::Bad
    } else if used >= allowed / 8 && used >= start_minimum / 2 {
        AlertVerdict::Between
    } else {
        AlertVerdict::Good
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quarter_of_the_budget_within_a_day_starts_an_alert() {
        for (name, allowed, used, expected) in [
            ("without a charter", 0, 0, AlertVerdict::Good),
            ("one validator, 17 votes", 67_500, 17_000, AlertVerdict::Bad),
            ("one validator, 16 votes", 67_500, 16_000, AlertVerdict::Between),
            ("one validator, 8 votes", 67_500, 8_000, AlertVerdict::Good),
            ("a strict charter, 7 votes", 6_750, 7_000, AlertVerdict::Between),
            ("a strict charter, 8 votes", 6_750, 8_000, AlertVerdict::Bad),
            ("100 validators, 1,687 votes", 6_750_000, 1_687_000, AlertVerdict::Between),
            ("100 validators, 1,688 votes", 6_750_000, 1_688_000, AlertVerdict::Bad),
        ] {
            assert_eq!(verdict(VoteBudget { allowed, used }), expected, "{name}");
        }
    }
}
