//! Progress and results of duties.

use std::sync::PoisonError;

use hearth_api::duty::DUTY_UNKNOWN;
use hearth_duties::DutyEvent;
use hearth_history::chain_search::EpochsQuery;
use hearth_types::DutyKind;

use super::{ContributionLabel, DutyLabel, FailureLabel, Metrics, peer};

impl Metrics {
    pub(crate) fn duty(&self, report: &DutyEvent) {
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
                    self.signed_by(signers);
                }
                self.expected.get_or_create(&DutyLabel { duty: duty.kind.name() }).inc();
                if failure.is_none() && duty.kind == DutyKind::Proposer {
                    self.proposed.lock().unwrap_or_else(PoisonError::into_inner).insert(duty.slot);
                } else {
                    self.ended(duty.kind, failure.as_ref().map(|failure| failure.code));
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
            | DutyEvent::Leaving { .. }
            | DutyEvent::ChainTrouble { .. } => {}
        }
    }

    pub(super) fn ended(&self, kind: DutyKind, failure: Option<&'static str>) {
        let duty = kind.name();
        match failure {
            None => self.success.get_or_create(&DutyLabel { duty }).inc(),
            Some(reason) => self.failed.get_or_create(&FailureLabel { duty, reason }).inc(),
        };
    }

    /// Counts epochs with unknown duties, or during an absence of this node.
    pub(crate) fn without_result(&self, query: &EpochsQuery) {
        let (first, last) = (query.epochs.start().get(), query.epochs.end().get());
        let (duty, epochs) = (DutyKind::Attester.name(), last.saturating_sub(first).saturating_add(1));
        let reason = if query.stands_for.is_some() { DUTY_UNKNOWN } else { "node_away" };
        self.expected.get_or_create(&DutyLabel { duty }).inc_by(epochs);
        self.failed.get_or_create(&FailureLabel { duty, reason }).inc_by(epochs);
    }
}

fn secs(millis: u64) -> f64 {
    std::time::Duration::from_millis(millis).as_secs_f64()
}
