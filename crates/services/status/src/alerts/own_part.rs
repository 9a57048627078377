//! Alerts about this node's work as an SSV operator. Its *own part* is what the node itself has to
//! provide in all its committees: an up-to-date registry, peers and a signer. An outage of that
//! raises one alert, however many committees it stops.
//!
//! A *customer* is a validator owner other than this node's user.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::duty::Mark;
use hearth_api::ssv_operator::OwnPart;
use hearth_api::view::{ClusterStage, ClusterView, NodeView};
use hearth_types::{DutyKind, MINUTE_MS};

use super::AlertEngine;
use super::engine::{AlertVerdict, Cause, Delays, Finding};
use super::findings::key_findings;
use super::ssv::{SsvCause, ssv_finding};

/// Long enough that a beacon node that fails for the same reason gets its alert first. Duties can
/// continue for two epochs without the registry.
const OUTAGE_DELAYS: Delays = Delays { raise_ms: 5 * MINUTE_MS, clear_ms: 2 * MINUTE_MS };
/// A wait is overdue after this many epochs. A planned wait takes less than two, and the next duty
/// comes within one more.
const OVERDUE_EPOCHS: u64 = 3;
/// A committee counts as failing if it has missed this many of its latest duties in a row.
const MISSES_IN_A_ROW: usize = 2;

impl AlertEngine {
    /// Adds the findings about this node's SSV operator. Returns whether the operator is down,
    /// which explains any failures in its committees.
    ///
    /// `beacons_are_down` suppresses these findings, because that problem has its own alert.
    pub(super) fn add_ssv_operator_findings(
        &self,
        view: &NodeView,
        beacons_are_down: bool,
        epoch_ms: u64,
        findings: &mut Vec<Finding>,
    ) -> bool {
        let Some(operator) = &view.node.ssv_operator else { return false };
        let overdue = Delays {
            raise_ms: OVERDUE_EPOCHS.saturating_mul(epoch_ms).max(OUTAGE_DELAYS.raise_ms),
            ..OUTAGE_DELAYS
        };
        let obstacle = operator.part.obstacle();

        // The registry can't be read.
        let severity = if operator.part == OwnPart::Unregistered {
            Severity::Warning
        } else {
            Severity::Critical
        };
        let kind = AlertKind::SsvRegistry { reason: operator.problem.clone().unwrap_or_default() };
        let registry = Finding {
            verdict: AlertVerdict::bad_if(Some(operator.problem.is_some())),
            delays: OUTAGE_DELAYS,
            ..ssv_finding(SsvCause::Registry, severity, kind)
        };
        let has_outage_alert = self.has_alert(&Cause::Ssv(SsvCause::Outage));
        findings.push(registry.suppressed_if(beacons_are_down || has_outage_alert));

        // The operator can't sign in any committee.
        let kind = AlertKind::NotSigning {
            here: 0,
            needed: 0,
            missing: Vec::new(),
            reason: obstacle.map(Into::into),
        };
        let is_waiting = matches!(operator.part, OwnPart::Waits { .. });
        let outage = Finding {
            verdict: AlertVerdict::bad_if(Some(obstacle.is_some())),
            delays: if is_waiting { overdue } else { OUTAGE_DELAYS },
            // The pause after restoring from a backup is planned, and takes longer than `overdue`.
            explained: is_waiting && view.committees().any(|committee| committee.pause.is_some()),
            ..ssv_finding(SsvCause::Outage, Severity::Critical, kind)
        };
        findings.push(outage.suppressed_if(beacons_are_down || operator.problem.is_some()));
        let is_down = beacons_are_down || obstacle.is_some() || has_outage_alert;

        // All active committees are failing. Committees with the user's own validators have their
        // own alerts, so this only applies if all of them belong to customers.
        let mut active = view
            .committees()
            .filter(|committee| committee.stage == ClusterStage::Active)
            .peekable();
        let all_fail = active.peek().is_some()
            && active.all(|committee| {
                committee.for_customers
                    && (is_failing(committee) || lacks_own_attestations(committee))
            });
        let committees = Finding {
            verdict: AlertVerdict::bad_if(Some(all_fail)),
            delays: overdue,
            ..ssv_finding(SsvCause::CommitteesFail, Severity::Warning, AlertKind::SsvCommitteesFail)
        };
        findings.push(committees.suppressed_if(is_down));

        if operator.unusable > 0 {
            let kind = AlertKind::SsvLeftOut { validators: operator.unusable };
            findings.push(ssv_finding(SsvCause::LeftOut, Severity::Warning, kind));
        }
        is_down
    }
}

impl Finding {
    /// Keeps a bad finding from starting an alert while another problem explains it.
    ///
    /// Unlike setting `explained`, this also restarts the delay, so the problem gets its full
    /// `raise_ms` to recover once the other problem is over.
    pub(super) fn suppressed_if(self, is_explained: bool) -> Self {
        if is_explained && self.verdict == AlertVerdict::Bad {
            Self { verdict: AlertVerdict::Between, ..self }
        } else {
            self
        }
    }
}

/// Checks a customer's committee for slashed validators, and for validators that another client
/// signs for. A customer can trigger these at will, so they are only warnings, which can be muted.
pub(super) fn customer_findings(committee: &ClusterView) -> [Finding; 2] {
    key_findings(committee).map(|finding| Finding { severity: Severity::Warning, ..finding })
}

/// Whether this node must not sign for a committee, or the committee has missed its latest duties.
fn is_failing(committee: &ClusterView) -> bool {
    let results = committee
        .strip
        .iter()
        .rev()
        .filter(|duty| duty.mark != Mark::Waiting)
        .take(MISSES_IN_A_ROW);
    committee.refuses.is_some()
        || results.filter(|duty| duty.mark == Mark::Missed).count() == MISSES_IN_A_ROW
}

/// Whether this node has signed none of the committee's latest attestations, even if the other
/// operators completed them.
fn lacks_own_attestations(committee: &ClusterView) -> bool {
    let attestations = committee
        .strip
        .iter()
        .filter(|duty| duty.kind == DutyKind::Attester && duty.mark != Mark::Waiting);
    // `absences.signed` is the latest slot in which this node signed.
    attestations.filter(|attestation| Some(attestation.slot) > committee.absences.signed).count()
        >= MISSES_IN_A_ROW
}
