//! Decides when a live drill ends.
//!
//! In a drill, this operator stays silent for a few duties, to test whether the cluster copes
//! without it. The drill ends at once if the validators need this operator. From Izar on, most
//! epochs have no duty, so each epoch's trial signature counts as one.

use hearth_duties::DutyEvent;
use hearth_types::{DutyKind, HOUR_MS, OperatorIndex, ShareIndex, UnixMillis};

/// The longest that a drill may last.
pub const DRILL_MS: u64 = HOUR_MS;
/// The number of attestation duties after which a drill is complete.
const DRILL_DUTIES: u32 = 8;
/// The number of consecutive missed duties that ends a drill early.
const MAX_CONSECUTIVE_MISSES: u32 = 2;

/// Reason for the end of a drill.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DrillEnd {
    /// The drill has lasted for its full number of duties.
    Complete,
    /// The cluster had too few duties within an hour.
    TimeOver,
    /// A validator of the cluster proposes a block soon.
    BlockAhead,
    /// The other operators have missed two duties in a row.
    DutiesMissed,
    /// Another operator is offline, or does not sign.
    OperatorOffline(OperatorIndex),
    /// An operator asked to end the drill.
    Requested,
}

/// A drill in progress. It never reads the clock, so callers pass in the time.
#[derive(Clone, Debug)]
pub struct Drill {
    me: ShareIndex,
    began: UnixMillis,
    /// The number of attestation duties that have finished since the drill began.
    duties: u32,
    missed_in_a_row: u32,
    /// These are counted apart, because a trial can succeed between two duties that fail.
    failed_trials_in_a_row: u32,
    /// The other operators that are expected to sign, which are the ones that signed at the start
    /// of the drill.
    expected_signers: Vec<ShareIndex>,
    /// The expected signers that didn't sign the latest duty.
    missing_from_last_duty: Vec<ShareIndex>,
    /// The first expected signer that has stopped signing.
    stopped_signer: Option<ShareIndex>,
}

impl Drill {
    /// Begins a drill in which the operator `me` is silent.
    pub fn new(me: OperatorIndex, now: UnixMillis) -> Self {
        let signers = Vec::new();
        let absent = Vec::new();
        let me = me.share();
        Self {
            me,
            began: now,
            duties: 0,
            missed_in_a_row: 0,
            failed_trials_in_a_row: 0,
            expected_signers: signers,
            missing_from_last_duty: absent,
            stopped_signer: None,
        }
    }

    /// Number of attestation duties so far.
    pub const fn duties(&self) -> u32 {
        self.duties
    }

    /// Counts the result of an attestation duty that was due at `due`. Ignores other events, and
    /// duties that were due before the drill began.
    pub fn record(&mut self, event: &DutyEvent, due: UnixMillis) {
        let DutyEvent::Finished { duty, failure, signers, .. } = event else { return };
        if duty.kind != DutyKind::Attester || due < self.began {
            return;
        }

        self.missed_in_a_row =
            if failure.is_some() { self.missed_in_a_row.saturating_add(1) } else { 0 };

        self.count(signers, failure.is_some());
    }

    /// Counts a trial signature that was made at `at`. `attesting` are the operators that it has
    /// shown to be able to attest, and `needed` of them must be other operators.
    pub fn record_trial(&mut self, attesting: &[ShareIndex], needed: usize, at: UnixMillis) {
        if at < self.began {
            return;
        }

        let has_failed = attesting.iter().filter(|share| **share != self.me).count() < needed;
        self.failed_trials_in_a_row =
            if has_failed { self.failed_trials_in_a_row.saturating_add(1) } else { 0 };
        self.count(attesting, has_failed);
    }

    fn count(&mut self, signers: &[ShareIndex], has_failed: bool) {
        self.duties = self.duties.saturating_add(1);
        if self.expected_signers.is_empty() {
            self.expected_signers =
                signers.iter().copied().filter(|share| *share != self.me).collect();
        }
        let absent: Vec<ShareIndex> = self
            .expected_signers
            .iter()
            .copied()
            .filter(|share| !signers.contains(share))
            .collect();

        // A single signature may just be late. An operator has stopped if the duty failed without
        // it, or if it was also absent from the previous duty.
        if self.stopped_signer.is_none() {
            self.stopped_signer = absent
                .iter()
                .copied()
                .find(|share| has_failed || self.missing_from_last_duty.contains(share));
        }
        self.missing_from_last_duty = absent;
    }

    /// Returns the reason to end the drill now, if there is one. `has_block` says whether one of
    /// the cluster's validators has an upcoming block proposal. `offline` is another operator that
    /// has lost its connection.
    pub fn reason_to_end(
        &self,
        now: UnixMillis,
        has_block: bool,
        offline: Option<OperatorIndex>,
    ) -> Option<DrillEnd> {
        if has_block {
            Some(DrillEnd::BlockAhead)
        } else if self.missed_in_a_row.max(self.failed_trials_in_a_row) >= MAX_CONSECUTIVE_MISSES {
            Some(DrillEnd::DutiesMissed)
        } else if let Some(operator) = offline.or(self.stopped_signer.map(ShareIndex::operator)) {
            Some(DrillEnd::OperatorOffline(operator))
        } else if self.duties >= DRILL_DUTIES {
            Some(DrillEnd::Complete)
        } else if now.millis_since(self.began) >= DRILL_MS {
            Some(DrillEnd::TimeOver)
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_duties::{Failure, FailureCode, Stage};
    use hearth_types::{Duty, Slot};

    use super::*;

    const ME: OperatorIndex = OperatorIndex::new(0).unwrap();
    const BEGAN: UnixMillis = UnixMillis::new(1_000_000);
    const EPOCH_MS: u64 = 384_000;

    /// Result of an attestation duty with these signers.
    fn duty(signers: &[u8]) -> DutyEvent {
        let failure =
            Failure { stage: Stage::Agree, code: FailureCode::NoConsensus, detail: String::new() };
        DutyEvent::Finished {
            duty: Duty::attester(Slot::new(1)),
            validators: Vec::new(),
            failure: (signers.len() < 3).then_some(failure),
            signers: signers.iter().filter_map(|share| ShareIndex::new(*share)).collect(),
            unheard: Vec::new(),
            fetched_ms: None,
            after_ms: None,
            other_chain: false,
        }
    }

    #[test]
    fn drill_ends_after_eight_duties_or_with_the_first_problem() {
        let all: &[u8] = &[2, 3, 4, 5];
        let without_fourth: &[u8] = &[2, 3, 5];
        let two: &[u8] = &[2, 3];
        let none: &[u8] = &[];
        let fourth = ShareIndex::new(4).map(ShareIndex::operator);
        let offline = |operator: Option<OperatorIndex>| operator.map(DrillEnd::OperatorOffline);
        for (name, duties, expected) in [
            ("seven duties", vec![all; 7], None),
            ("eight duties", vec![all; 8], Some(DrillEnd::Complete)),
            ("a late signature", vec![all, all, without_fourth, all], None),
            ("an operator stops", vec![all, without_fourth, without_fourth], offline(fourth)),
            (
                "a duty fails without it",
                vec![without_fourth, two],
                offline(ShareIndex::new(5).map(ShareIndex::operator)),
            ),
            ("no duty succeeds", vec![none; 2], Some(DrillEnd::DutiesMissed)),
        ] {
            let mut drill = Drill::new(ME, BEGAN);
            duties.into_iter().for_each(|signers| drill.record(&duty(signers), BEGAN));
            assert_eq!(
                drill.reason_to_end(BEGAN.saturating_add(EPOCH_MS), false, None),
                expected,
                "{name}"
            );
        }
    }

    #[test]
    fn trial_signatures_stand_in_for_duties() {
        let all: &[u8] = &[1, 2, 3, 4];
        let fourth = DrillEnd::OperatorOffline(OperatorIndex::new(3).unwrap());
        for (name, trials, expected) in [
            ("seven trials", vec![all; 7], None),
            ("eight trials", vec![all; 8], Some(DrillEnd::Complete)),
            ("an operator begins to sit out", vec![all, &[1, 2, 3]], Some(fourth)),
            ("they need this operator", vec![&[1, 2, 3][..]; 2], Some(DrillEnd::DutiesMissed)),
        ] {
            let mut drill = Drill::new(ME, BEGAN);
            drill.record_trial(&[], 3, BEGAN.saturating_sub(1));
            for trial in trials {
                let attesting = Vec::from_iter(trial.iter().copied().filter_map(ShareIndex::new));
                drill.record_trial(&attesting, 3, BEGAN);
            }
            assert_eq!(drill.reason_to_end(BEGAN, false, None), expected, "{name}");
        }

        let mut drill = Drill::new(ME, BEGAN);
        let others = [2, 3].map(|share| ShareIndex::new(share).unwrap());
        for _ in 0..2 {
            drill.record(&duty(&[2, 3]), BEGAN);
            drill.record_trial(&others, 2, BEGAN);
        }
        assert_eq!(drill.reason_to_end(BEGAN, false, None), Some(DrillEnd::DutiesMissed));
    }

    #[test]
    fn known_block_and_lost_connection_end_the_drill_at_once() {
        let drill = Drill::new(ME, BEGAN);
        let other = OperatorIndex::new(2);
        assert_eq!(drill.reason_to_end(BEGAN, true, other), Some(DrillEnd::BlockAhead));
        assert_eq!(drill.reason_to_end(BEGAN, false, other), other.map(DrillEnd::OperatorOffline));
        assert_eq!(
            drill.reason_to_end(BEGAN.saturating_add(DRILL_MS), false, None),
            Some(DrillEnd::TimeOver)
        );
    }

    #[test]
    fn duties_before_the_drill_do_not_count() {
        let mut drill = Drill::new(ME, BEGAN);
        drill.record(&duty(&[]), BEGAN.saturating_sub(1));
        assert_eq!((drill.duties(), drill.reason_to_end(BEGAN, false, None)), (0, None));
    }
}
