//! Results of duties. All runs of one kind in one slot have one result.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::{DutyEvent, Failure, FailureCode, Stage};
use hearth_types::{ChainSpec, Duty, ShareIndex, UnixMillis, ValidatorIndex};

/// Progress of a duty.
#[derive(Debug)]
pub(crate) struct Outcome {
    /// When it was due, or began if that was earlier.
    from: UnixMillis,
    validators: BTreeSet<ValidatorIndex>,
    stage: Stage,
    /// Cause of a failure in that stage.
    error: Option<String>,
    pub(crate) signers: BTreeSet<ShareIndex>,
    /// Whether a block still waits for its RANDAO reveal.
    pub(crate) lacks_reveal: bool,
    pub(crate) fetched_ms: Option<u64>,
    /// Number of objects that the beacon nodes have accepted.
    accepted: usize,
    /// Time of the last one.
    accepted_after_ms: Option<u64>,
    is_reported: bool,
}

impl Outcome {
    /// Time since it was due or began.
    pub(crate) fn after_ms(&mut self, now: UnixMillis) -> u64 {
        self.from = self.from.min(now);
        now.millis_since(self.from)
    }

    /// Records that it has reached a stage, or has failed in it.
    pub(crate) fn reach(&mut self, stage: Stage, error: Option<String>) {
        // Without an own value, the proposal of a leader may still succeed.
        let keeps_cause = stage == Stage::Agree && self.error.is_some();
        if stage >= self.stage && !keeps_cause {
            self.stage = stage;
            self.error = error;
        }
    }

    /// Records objects that the beacon nodes have accepted.
    pub(crate) fn accept(&mut self, count: usize, after_ms: u64) {
        self.accepted += count;
        self.accepted_after_ms = Some(after_ms);
    }

    fn failure(&self) -> Option<Failure> {
        let (code, usual) = match self.stage {
            _ if self.accepted >= self.validators.len() => return None,
            Stage::Fetch if self.lacks_reveal => {
                (FailureCode::ProposerInsufficientRandaos, "too few operators signed the RANDAO reveal")
            }
            Stage::Fetch => (FailureCode::FetchBnError, "the beacon node has not answered"),
            Stage::Agree => (FailureCode::NoConsensus, "the operators did not agree in time"),
            Stage::Sign => (FailureCode::NoLocalVcSignature, "our signer has not answered"),
            Stage::Submit if self.error.is_some() || self.accepted == 0 => {
                (FailureCode::BroadcastBnError, "the beacon node has not answered")
            }
            // Some validators have a quorum, and others have none.
            Stage::Collect | Stage::Submit => {
                let detail =
                    format!("too few partial signatures arrived, from {} operators", self.signers.len());
                return Some(Failure {
                    stage: Stage::Collect,
                    code: FailureCode::InsufficientPeerSignatures,
                    detail,
                });
            }
        };
        Some(Failure {
            stage: self.stage,
            code,
            detail: self.error.clone().unwrap_or_else(|| usual.to_owned()),
        })
    }
}

/// Results of the recent duties of a committee.
#[derive(Debug, Default)]
pub(crate) struct Outcomes(BTreeMap<Duty, Outcome>);

impl Outcomes {
    /// Adds validators that have a duty.
    pub(crate) fn expect(
        &mut self,
        spec: &ChainSpec,
        duty: Duty,
        validators: Vec<ValidatorIndex>,
    ) -> &mut Outcome {
        let outcome = self.0.entry(duty).or_insert_with(|| Outcome {
            from: spec.due(duty),
            validators: BTreeSet::new(),
            stage: Stage::Fetch,
            error: None,
            signers: BTreeSet::new(),
            lacks_reveal: false,
            fetched_ms: None,
            accepted: 0,
            accepted_after_ms: None,
            is_reported: false,
        });
        outcome.validators.extend(validators);
        outcome
    }

    pub(crate) fn get(&mut self, duty: Duty) -> Option<&mut Outcome> {
        self.0.get_mut(&duty)
    }

    /// Time of the next result.
    pub(crate) fn next_result(&self, spec: &ChainSpec) -> Option<UnixMillis> {
        self.0.iter().filter(|(_, outcome)| !outcome.is_reported).map(|(duty, _)| result_at(spec, *duty)).min()
    }

    /// Results of the duties that were due a slot ago. Each stays for an epoch, for a late submission.
    pub(crate) fn finish(&mut self, spec: &ChainSpec, now: UnixMillis) -> Vec<DutyEvent> {
        let is_due =
            |(duty, outcome): &(&Duty, &mut Outcome)| !outcome.is_reported && now >= result_at(spec, **duty);
        let finished = self.0.iter_mut().filter(is_due).map(|(duty, outcome)| {
            outcome.is_reported = true;
            DutyEvent::Finished {
                duty: *duty,
                validators: outcome.validators.iter().copied().collect(),
                failure: outcome.failure(),
                signers: outcome.signers.iter().copied().collect(),
                unheard: Vec::new(),
                fetched_ms: outcome.fetched_ms,
                after_ms: outcome.accepted_after_ms,
                other_chain: false,
            }
        });
        let finished = finished.collect();
        self.0.retain(|duty, _| now < spec.slot_start(duty.slot.saturating_add(spec.slots_per_epoch() + 2)));
        finished
    }
}

fn result_at(spec: &ChainSpec, duty: Duty) -> UnixMillis {
    spec.due(duty).saturating_add(spec.slot_ms())
}
