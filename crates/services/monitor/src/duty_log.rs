//! Writes the events of duties to the log, with the same messages and fields for both protocols.

use hearth_duties::DutyEvent;

/// Logs events that matter to the user at `info` or above, and all others at `debug`.
pub fn log_duty_event(report: &DutyEvent) {
    match report {
        DutyEvent::Decided { duty, round, leader, after_ms } => {
            tracing::debug!(%duty, %round, %leader, after_ms, "decided");
        }
        DutyEvent::Signed { duty, validators, after_ms } => {
            tracing::debug!(%duty, validators, after_ms, "signed")
        }
        DutyEvent::Completed { duty, validators, after_ms } => {
            tracing::debug!(%duty, validators, after_ms, "group signatures complete")
        }
        DutyEvent::Submitted { duty, validators, after_ms } => {
            tracing::info!(%duty, validators, after_ms, "submitted to beacon node");
        }
        DutyEvent::Refused { duty, validator, reason } => {
            tracing::warn!(%duty, %validator, reason, "not signed");
        }
        DutyEvent::PrepareWithheld { duty, leader, reason } => {
            tracing::warn!(%duty, %leader, reason, "proposal not supported, withholding PREPARE");
        }
        DutyEvent::Equivocated { operator, duty, .. } => {
            tracing::error!(peer = %operator, %duty, "peer equivocated");
        }
        DutyEvent::Misbehaved { operator, reason } => {
            tracing::warn!(peer = %operator, reason, "rejected message")
        }
        DutyEvent::Finished { duty, validators, failure: Some(failure), .. } => {
            let validators = validators.len();
            tracing::warn!(
                %duty,
                validators,
                code = failure.code.name(),
                reason = failure.detail,
                "duty missed"
            );
        }
        DutyEvent::Finished { duty, signers, .. } => {
            tracing::debug!(%duty, signers = signers.len(), "duty done")
        }
        DutyEvent::PreferencesMissing { duty } => {
            tracing::warn!(%duty, "no proposer preferences for upcoming block")
        }
        DutyEvent::WrongFeeRecipient { duty, paid, expected } => {
            tracing::warn!(%duty, %paid, %expected, "block paid wrong fee recipient")
        }
        DutyEvent::OtherPreferences { duty, operator, reason, .. } => {
            tracing::warn!(
                %duty,
                peer = %operator,
                reason,
                "peer signed other proposer preferences"
            );
        }
        DutyEvent::BuildersNotNotified { validators } => {
            tracing::warn!(validators, "too few signed validator registrations, not using builders")
        }
        DutyEvent::Leaving { validator, signers, stage } => {
            let operators: Vec<u8> = signers.iter().map(|share| share.get()).collect();
            tracing::info!(
                validator = %validator.abbreviated(),
                ?operators,
                ?stage,
                "operators signed a voluntary exit"
            );
        }
        DutyEvent::ChainTrouble { about, failure } => {
            tracing::warn!(about, %failure, "beacon node request failed")
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::logs::LogsRequest;
    use hearth_duties::{Failure, FailureCode, Stage};
    use hearth_types::{Duty, Slot, ValidatorIndex, ValidatorPubkey};
    use tracing_subscriber::layer::SubscriberExt;

    use super::*;
    use crate::recent_log::{RecentLog, answer};

    #[test]
    fn missed_duty_has_its_code_and_refusal_has_the_whole_public_key() {
        let duty = Duty::attester(Slot::new(70));
        let validator = ValidatorPubkey::new([7; 48]);
        let code = FailureCode::NoConsensus;
        let missed = DutyEvent::Finished {
            duty,
            validators: vec![ValidatorIndex::new(4), ValidatorIndex::new(9)],
            failure: Some(Failure { stage: Stage::Agree, code, detail: "late".into() }),
            signers: Vec::new(),
            unheard: Vec::new(),
            fetched_ms: None,
            after_ms: None,
            other_chain: false,
        };

        let log = tracing_subscriber::registry().with(RecentLog::default());
        let lines = tracing::subscriber::with_default(log, || {
            log_duty_event(&missed);
            log_duty_event(&DutyEvent::Refused { duty, validator, reason: "waiting".into() });
            answer(&LogsRequest::default()).unwrap().lines
        });

        let lines = lines.iter().map(|line| format!("{} {}", line.message, line.fields));
        let code = code.name();
        assert_eq!(
            Vec::from_iter(lines),
            [
                format!(r#"duty missed duty=70/attester validators=2 code="{code}" reason="late""#),
                format!(r#"not signed duty=70/attester validator={validator} reason="waiting""#),
            ]
        );
    }
}
