//! Updates a cluster's metrics as its duties progress, succeed or fail.

use std::sync::PoisonError;

use hearth_api::duty::{DUTY_UNKNOWN, is_judged_by_chain};
use hearth_duties::{DutyEvent, Stage};
use hearth_types::DutyKind;

use super::{ContributionLabel, DutyLabel, FailureLabel, Metrics, peer};

/// Maximum number of duties that can wait for their on-chain result. The oldest are dropped.
const MAX_AWAITED: usize = 4_096;

impl Metrics {
    /// Updates the metrics for an event of a duty.
    pub fn record_duty_event(&self, report: &DutyEvent) {
        match report {
            DutyEvent::Decided { duty, round, after_ms, .. } => {
                let label = DutyLabel { duty: duty.kind.name() };
                self.consensus_duration.get_or_create(&label).observe(secs(*after_ms));
                let round = i64::try_from(round.get()).unwrap_or(i64::MAX);
                self.consensus_decided_rounds.get_or_create(&label).set(round);
            }
            DutyEvent::Submitted { duty, after_ms, .. } => {
                let label = DutyLabel { duty: duty.kind.name() };
                self.broadcast_delay.get_or_create(&label).observe(secs(*after_ms));
            }
            DutyEvent::Finished { duty, failure, signers, .. } => {
                for share in signers {
                    let label = ContributionLabel { duty: duty.kind.name(), peer: share.get() };
                    self.contributions.get_or_create(&label).inc();
                }
                if duty.kind == DutyKind::Attester && !signers.is_empty() {
                    self.record_signers(signers);
                }
                self.expected.get_or_create(&DutyLabel { duty: duty.kind.name() }).inc();

                // Some results have to wait for the chain. A block or payload that was accepted can
                // still be lost, and the other operators may have completed a duty that failed
                // here.
                let code = failure.as_ref().map(|failure| failure.code.name());
                let awaits_chain = matches!(duty.kind, DutyKind::Proposer | DutyKind::Payload)
                    || (code.is_some() && is_judged_by_chain(duty.kind));
                let failed_to_submit =
                    failure.as_ref().is_some_and(|failure| failure.stage == Stage::Submit);
                if awaits_chain {
                    let mut awaited = self.awaited.lock().unwrap_or_else(PoisonError::into_inner);
                    awaited.insert(*duty, code);
                    if awaited.len() > MAX_AWAITED {
                        awaited.pop_first();
                    }
                } else if !failed_to_submit {
                    self.count_duty_result(duty.kind, code);
                }
            }
            DutyEvent::Refused { .. } => {
                self.refused.inc();
            }
            DutyEvent::PrepareWithheld { leader, .. } => {
                self.withheld.get_or_create(&peer(*leader)).inc();
            }
            DutyEvent::Misbehaved { operator, .. } | DutyEvent::Equivocated { operator, .. } => {
                self.misbehaved.get_or_create(&peer(*operator)).inc();
            }
            DutyEvent::Signed { .. }
            | DutyEvent::Completed { .. }
            | DutyEvent::BuildersNotNotified { .. }
            | DutyEvent::OtherPreferences { .. }
            | DutyEvent::PreferencesMissing { .. }
            | DutyEvent::WrongFeeRecipient { .. }
            | DutyEvent::Leaving { .. }
            | DutyEvent::ChainTrouble { .. } => {}
        }
    }

    /// Counts a duty as succeeded, or as failed with the given code.
    pub(super) fn count_duty_result(&self, kind: DutyKind, failure: Option<&'static str>) {
        let duty = kind.name();
        match failure {
            None => self.success.get_or_create(&DutyLabel { duty }).inc(),
            Some(reason) => self.failed.get_or_create(&FailureLabel { duty, reason }).inc(),
        };
    }

    /// Counts a duty in which this node took no part.
    pub(crate) fn count_unseen_duty(&self, kind: DutyKind, is_missed: bool) {
        self.expected.get_or_create(&DutyLabel { duty: kind.name() }).inc();
        self.count_duty_result(kind, is_missed.then_some(DUTY_UNKNOWN));
    }
}

fn secs(millis: u64) -> f64 {
    std::time::Duration::from_millis(millis).as_secs_f64()
}
