//! Alerts about the splits with which a cluster signs after Izar. Every operator gets them, whoever
//! owns the validators. A key that no split covers at all has its alert in `registrations.rs`.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::view::{ClusterView, NodeView};
use hearth_api::xmss_splits::{SplitView, SplitsView, TableState};
use hearth_types::{DAY_MS, MINUTE_MS};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};
use super::upgrades::urgency;
use crate::fork_support::unique_name;
use crate::izar_plans::{IzarPlans, Plan};
use crate::split_cover::Cover;

/// The owner is reminded this long before a split ends, because their keystore may be hard to reach.
pub(super) const RENEWAL_DAYS: u64 = 90;
/// A table is stuck once no piece has arrived for this long.
pub(super) const STUCK_MINUTES: u64 = 15;

/// Identifies one of these alerts within its cluster.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) enum SplitCause {
    Ending,
    Offered(u8),
    TableMissing,
    Unavailable,
    KeyDiffers,
    TrialFails,
}

/// Checks one cluster's splits.
pub(super) struct SplitCheck<'a> {
    pub(super) now_ms: u64,
    pub(super) view: &'a NodeView,
    pub(super) cluster: &'a ClusterView,
    pub(super) plans: &'a IzarPlans,
    /// For how long a trial signature counts.
    pub(super) proof_ms: u64,
}

impl SplitCheck<'_> {
    /// `is_down` is set if another problem explains a failed trial signature.
    pub(super) fn findings(&self, is_down: bool) -> Vec<Finding> {
        let Some(splits) = self.cluster.splits.as_deref() else { return Vec::new() };

        let mut findings = vec![
            self.ending(),
            self.table_missing(),
            self.unavailable(splits),
            self.key_differs(),
            Finding { explained: is_down, ..self.trial_fails(splits) },
        ];
        findings.extend(self.offers(splits));
        findings
    }

    fn ending(&self) -> Finding {
        let ends_early = |plan: &Plan| {
            let Cover::Until(until_ms) = plan.cover else { return None };
            let is_near = until_ms.saturating_sub(self.now_ms) < RENEWAL_DAYS * DAY_MS;
            let exits_first = plan.exit_ms.is_some_and(|exit_ms| exit_ms <= until_ms);
            if is_near && !exits_first { Some(until_ms) } else { None }
        };
        let groups = self.plans.groups.iter().filter(|it| it.cluster == Some(self.cluster.id));
        let ends = Vec::from_iter(groups.flat_map(|it| &it.validators).filter_map(ends_early));
        let until_ms = ends.iter().copied().min().unwrap_or_default();

        // The key of a practice run only has leaves for a few hours.
        let is_due = !ends.is_empty() && !self.view.node.practice;
        let kind = AlertKind::SplitEnding { validators: count(ends.len()), until_ms };
        self.finding(SplitCause::Ending, kind, urgency(self.now_ms, until_ms), Some(is_due))
    }

    fn offers(&self, splits: &SplitsView) -> Vec<Finding> {
        let seats = &self.cluster.seats;
        let includes_me =
            |numbers: &[u8]| seats.iter().any(|it| it.me && numbers.contains(&it.number));

        let mut findings = Vec::new();
        for offer in &splits.offers {
            let is_answered = includes_me(&offer.accepted_by) || includes_me(&offer.declined_by);
            if let Some(from) = seats.iter().find(|seat| seat.number == offer.from && !seat.me) {
                let kind = AlertKind::SplitOffered { seat: from.number, name: unique_name(from) };
                let cause = SplitCause::Offered(from.number);
                findings.push(self.finding(cause, kind, Severity::Warning, Some(!is_answered)));
            }
        }
        findings
    }

    fn table_missing(&self) -> Finding {
        let mut is_missing = false;
        let mut reason = None;
        for split in self.current_splits() {
            let TableState::Fetching { progress_ms, problem } = &split.table else { continue };
            let is_stuck = self.now_ms.saturating_sub(*progress_ms) >= STUCK_MINUTES * MINUTE_MS;
            if is_stuck || problem.is_some() {
                is_missing = true;
                reason = reason.or_else(|| problem.clone());
            }
        }

        let kind = AlertKind::SplitTableMissing { reason };
        self.finding(SplitCause::TableMissing, kind, Severity::Warning, Some(is_missing))
    }

    fn unavailable(&self, splits: &SplitsView) -> Finding {
        let kind = AlertKind::SplitsUnavailable { reason: splits.problems.join(" ") };
        let is_needed = self.plans.is_kept_in(self.cluster.id) || !splits.splits.is_empty();
        let severity = if is_needed { self.urgency_of_izar() } else { Severity::Info };
        self.finding(SplitCause::Unavailable, kind, severity, Some(!splits.problems.is_empty()))
    }

    /// A split of a replaced key is harmless once the validator has a split of the current one.
    fn key_differs(&self) -> Finding {
        let has_current_key = |split: &SplitView| {
            self.current_splits().any(|other| {
                other.summary.validator == split.summary.validator
                    && other.has_registered_key == Some(true)
            })
        };
        let doubtful = Vec::from_iter(self.current_splits().filter(|it| !has_current_key(it)));
        let differing = doubtful.iter().filter(|split| split.has_registered_key == Some(false));
        let mut validators = Vec::from_iter(differing.map(|split| split.summary.index));
        validators.dedup();

        let differs = match (validators.is_empty(), doubtful.is_empty()) {
            (false, _) => Some(true),
            (true, false) => None,
            (true, true) => Some(false),
        };
        let kind = AlertKind::SplitKeyDiffers { validators: count(validators.len()) };
        self.finding(SplitCause::KeyDiffers, kind, Severity::Critical, differs)
    }

    fn trial_fails(&self, splits: &SplitsView) -> Finding {
        // Without its table, this node can't verify a trial signature.
        let is_expected = self.current_splits().any(|split| {
            split.signing.is_ready
                && split.signs_in().is_some()
                && split.table == TableState::Checked
        });
        let is_proven = splits.last_trial.as_ref().is_some_and(|trial| {
            let proven = trial.operators.iter().filter(|operator| operator.proven).count();
            self.now_ms.abs_diff(trial.at_ms) <= self.proof_ms
                && proven >= usize::from(self.cluster.threshold)
        });

        let fails = Some(is_expected && !is_proven);
        let severity = self.urgency_of_izar();
        Finding {
            delays: Delays { raise_ms: self.proof_ms.next_multiple_of(MINUTE_MS), clear_ms: 0 },
            ..self.finding(SplitCause::TrialFails, AlertKind::SplitTrialFails, severity, fails)
        }
    }

    /// The accepted splits whose lifetime isn't over.
    fn current_splits(&self) -> impl Iterator<Item = &SplitView> {
        let splits = self.cluster.accepted_splits().iter();
        splits.filter(|split| split.summary.until_ms > self.now_ms)
    }

    fn urgency_of_izar(&self) -> Severity {
        urgency(self.now_ms, self.plans.izar_ms.unwrap_or(u64::MAX))
    }

    fn finding(
        &self,
        cause: SplitCause,
        kind: AlertKind,
        severity: Severity,
        is_bad: Option<bool>,
    ) -> Finding {
        Finding {
            cause: Cause::Split(self.cluster.id, cause),
            cluster: Some(self.cluster.id),
            kind,
            severity,
            verdict: AlertVerdict::bad_if(is_bad),
            delays: AT_ONCE,
            explained: false,
        }
    }
}

fn count(validators: usize) -> u32 {
    u32::try_from(validators).unwrap_or(u32::MAX)
}
