//! Alerts about the owner's validators and their new keys for Izar. Each covers one cluster, or the
//! validators on SSV Network.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_types::{DAY_MS, MINUTE_MS};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};
use super::upgrades::urgency;
use crate::izar_plans::{Group, IzarPlans, Outlook, Plan};

/// Long enough for the node to read the chain after a start, and for a wallet to send a transaction.
const GRACE: Delays = Delays { raise_ms: 10 * MINUTE_MS, clear_ms: 0 };

/// Identifies one of these alerts within its cluster.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum KeyCause {
    Deadline,
    NoAddress,
    ForeignKey,
    NoSigner,
    Outstanding,
}

pub(super) fn findings(now_ms: u64, plans: &IzarPlans) -> impl Iterator<Item = Finding> {
    plans.groups.iter().flat_map(move |group| {
        let check = Check { now_ms, plans, group };
        [
            check.deadline(),
            check.no_address(),
            check.foreign_key(),
            check.no_signer(),
            check.outstanding(),
        ]
    })
}

struct Check<'a> {
    now_ms: u64,
    plans: &'a IzarPlans,
    group: &'a Group,
}

impl Check<'_> {
    /// Starts as soon as Izar has a date. A validator that can't be read counts too, after a delay.
    fn deadline(&self) -> Finding {
        let deadline_ms = self.plans.deadline_ms.or(self.plans.izar_ms);
        let is_due = deadline_ms.is_some() && !self.plans.has_begun;
        let is_open = |plan: &Plan| is_due && (plan.is_open() || plan.is_unread);
        let kind = |validators| AlertKind::IzarDeadline {
            validators,
            deadline_ms: self.plans.deadline_ms,
            has_passed: self.plans.is_past_deadline,
        };

        let mut finding =
            self.finding(KeyCause::Deadline, is_open, kind, self.urgency(deadline_ms));
        if self.count(Plan::is_open) == 0 {
            finding.delays = GRACE;
        }
        finding
    }

    fn no_address(&self) -> Finding {
        let can_be_fixed = self.plans.is_expected && !self.plans.has_begun;
        self.finding(
            KeyCause::NoAddress,
            |plan| can_be_fixed && plan.outlook == Outlook::NoAddress,
            |validators| AlertKind::IzarNoAddress { validators },
            self.urgency(self.plans.izar_ms),
        )
    }

    /// An operator's claim to have registered the key makes it a warning, but never ends it.
    fn foreign_key(&self) -> Finding {
        let claims = self.group.validators.iter().filter_map(|plan| match &plan.outlook {
            Outlook::ForeignKey(names) => Some(names),
            _ => None,
        });
        let is_claimed = claims.clone().all(|names| !names.is_empty());
        let mut names = Vec::from_iter(claims.filter(|_| is_claimed).flatten().cloned());
        names.sort_unstable();
        names.dedup();

        self.finding(
            KeyCause::ForeignKey,
            |plan| matches!(plan.outlook, Outlook::ForeignKey(_)),
            |validators| AlertKind::IzarForeignKey { validators, names },
            if is_claimed { Severity::Warning } else { Severity::Critical },
        )
    }

    fn no_signer(&self) -> Finding {
        let lacks_signer = |plan: &Plan| plan.outlook == Outlook::NoSigner;
        let first = self.group.validators.iter().find(|plan| lacks_signer(plan));
        let reason = first.map(|plan| self.group.describe_missing_signer(plan)).unwrap_or_default();
        let can_split = first.is_some_and(|plan| self.group.can_split(plan));

        // A split starts at Izar, so there's nothing to do until that has a date.
        let can_wait = self.group.obstacle.is_none() && self.plans.izar_ms.is_none();
        self.finding(
            KeyCause::NoSigner,
            lacks_signer,
            |validators| AlertKind::IzarNoSigner { validators, reason, can_split },
            if can_wait { Severity::Info } else { self.urgency(self.plans.izar_ms) },
        )
    }

    fn outstanding(&self) -> Finding {
        let deadline_ms = self.plans.deadline_ms;
        let is_late = self.count(|plan| plan.is_outstanding && plan.is_too_late_to_replace) > 0;
        let mut finding = self.finding(
            KeyCause::Outstanding,
            |plan| plan.is_outstanding,
            |validators| AlertKind::IzarTransactionPending { validators, is_late },
            self.urgency(deadline_ms),
        );
        let is_last_day = deadline_ms.is_some_and(|ms| ms.saturating_sub(self.now_ms) < DAY_MS);
        if !is_last_day {
            finding.delays = GRACE;
        }
        finding
    }

    /// The finding about the validators that `is_affected`. An open alert about a key doesn't end
    /// while a registration can't be read.
    fn finding(
        &self,
        cause: KeyCause,
        is_affected: impl Fn(&Plan) -> bool,
        kind: impl FnOnce(u32) -> AlertKind,
        severity: Severity,
    ) -> Finding {
        let affected = self.count(is_affected);
        let is_about_key = matches!(cause, KeyCause::ForeignKey | KeyCause::NoSigner);
        let verdict = if affected > 0 {
            AlertVerdict::Bad
        } else if is_about_key && self.count(|plan| plan.is_unread) > 0 {
            AlertVerdict::Unknown
        } else {
            AlertVerdict::Good
        };
        let cluster = self.group.cluster;
        Finding {
            cause: Cause::Key(cluster, cause),
            cluster,
            kind: kind(affected),
            severity,
            verdict,
            delays: AT_ONCE,
            explained: false,
        }
    }

    fn count(&self, is_meant: impl Fn(&Plan) -> bool) -> u32 {
        let count = self.group.validators.iter().filter(|plan| is_meant(plan)).count();
        u32::try_from(count).unwrap_or(u32::MAX)
    }

    fn urgency(&self, due_ms: Option<u64>) -> Severity {
        urgency(self.now_ms, due_ms.unwrap_or(u64::MAX))
    }
}
