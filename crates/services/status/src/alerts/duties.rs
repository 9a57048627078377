//! Tracks a cluster's recent duties, to tell an occasional miss from a pattern that needs an alert.
//!
//! An alert starts when one validator misses several duties in a row, when the success rate is too
//! low, or when a single block or its self-built payload is lost. Misses don't count during a
//! planned pause, or for a *stopped* validator, which the cluster deliberately doesn't sign for
//! because another client does.
//!
//! From Izar on, most validators rarely have a duty, and each is worth that much more. A miss without
//! a success near it then starts the alert, which ends after a day if no duty follows.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use hearth_api::duty::{DutyRecord, DutyStage, OnChain};
use hearth_types::{DAY_MS, DutyKind, Slot, ValidatorIndex};

use super::engine::AlertVerdict;

/// This many misses in a row by one validator start an alert.
const MISSES_TO_START: u32 = 3;
/// This many successes in a row end a validator's streak of misses.
const SUCCESSES_TO_END: u32 = 2;
/// A success rate below this percentage starts an alert.
const TOO_FEW_PERCENT: usize = 90;
/// A success rate of at least this percentage ends the alert.
const ENOUGH_PERCENT: usize = 95;
/// The success rate only starts an alert with at least this many misses. Otherwise, one miss in two
/// duties would count as 50%.
const MIN_MISSES: usize = 3;
/// Maximum duties to look back on: two epochs of a cluster with a duty in every slot.
const MAX_RECENT_DUTIES: usize = 1_024;
/// The most validators whose streaks are tracked. Any others only count toward the success rate.
const MAX_VALIDATORS: usize = 10_000;

/// How many of the latest misses [`MissedStages`] remembers.
const MAX_STAGES: usize = 32;

/// Stages at which the latest missed duties of a cluster stopped.
#[derive(Debug, Default)]
pub(super) struct MissedStages(VecDeque<DutyStage>);

impl MissedStages {
    pub(super) fn add(&mut self, stage: DutyStage) {
        if self.0.len() == MAX_STAGES {
            self.0.pop_front();
        }
        self.0.push_back(stage);
    }

    /// The stage at which most duties stopped. In a tie, the stage that comes earliest in a duty
    /// wins.
    pub(super) fn most_frequent(&self) -> Option<DutyStage> {
        let mut counts = BTreeMap::<DutyStage, usize>::new();
        for stage in &self.0 {
            *counts.entry(*stage).or_default() += 1;
        }
        // `max_by_key` returns the last of several equal elements, hence `rev`.
        counts.into_iter().rev().max_by_key(|(_, count)| *count).map(|(stage, _)| stage)
    }
}

/// One validator's current run of misses or successes.
#[derive(Debug, Default)]
struct Streak {
    /// Due time of the latest duty.
    due_ms: u64,
    missed: u32,
    good: u32,
    /// Set after [`MISSES_TO_START`] misses in a row, and cleared after [`SUCCESSES_TO_END`]
    /// successes.
    is_bad: bool,
}

/// The results of one cluster's recent duties.
#[derive(Debug, Default)]
pub(super) struct DutyTracker {
    /// Each validator's streak. Duties whose validators are unknown share the key `None`.
    streaks: BTreeMap<Option<ValidatorIndex>, Streak>,
    /// Due time of each duty, and whether it was done.
    recent: VecDeque<(u64, bool)>,
    /// The due time of the latest missed block proposal. A single one is enough for an alert.
    lost_block_ms: Option<u64>,
    /// The due time and slot of the latest proposal whose block is on chain without its payload.
    lost_payload: Option<(u64, Slot)>,
    /// Misses since the problem started.
    missed: u32,
    /// Successful duties in a row.
    good: u32,
    /// Misses that are held back while another problem might explain them. They only count if that
    /// problem goes away without an alert of its own.
    deferred: Vec<(u64, DutyKind, Vec<ValidatorIndex>)>,
    /// The end of the latest planned pause. Duties that were due by then don't count as missed,
    /// even if their results arrive later.
    excused_until_ms: Option<u64>,
    /// The stopped validators, which miss their duties on purpose.
    stopped: BTreeSet<ValidatorIndex>,
    /// Whether most epochs may have no duty, as after Izar.
    has_rare_duties: bool,
}

impl DutyTracker {
    pub(super) const fn set_rare_duties(&mut self, are_rare: bool) {
        self.has_rare_duties = are_rare;
    }

    /// Whether this kind of duty counts. After Izar, the others earn nothing, and a split skips some
    /// of them by design.
    pub(super) const fn counts(&self, kind: DutyKind) -> bool {
        !self.has_rare_duties || matches!(kind, DutyKind::Attester | DutyKind::Proposer)
    }

    /// Until when a problem is known to have lasted. Silence only counts if duties were due in it.
    pub(super) fn observed_until(&self, now_ms: u64) -> u64 {
        if self.has_rare_duties { self.latest_ms() } else { now_ms }
    }

    fn latest_ms(&self) -> u64 {
        self.recent.back().map_or(0, |(due, _)| *due)
    }

    /// Records the result of a duty. `validators` is empty if they are unknown.
    pub(super) fn record(
        &mut self,
        due_ms: u64,
        kind: DutyKind,
        validators: &[ValidatorIndex],
        done: bool,
    ) {
        if !done && self.excused_until_ms.is_some_and(|until| due_ms <= until) {
            return;
        }

        if !done && kind == DutyKind::Proposer {
            self.lost_block_ms = self.lost_block_ms.max(Some(due_ms));
        }
        if self.recent.len() == MAX_RECENT_DUTIES {
            self.recent.pop_front();
        }
        self.recent.push_back((due_ms, done));
        self.good = if done { self.good.saturating_add(1) } else { 0 };
        self.missed = self.missed.saturating_add(u32::from(!done));

        let known = validators.iter().copied().map(Some);
        let unknown = validators.is_empty().then_some(None);
        for validator in known.chain(unknown) {
            if self.streaks.len() >= MAX_VALIDATORS && !self.streaks.contains_key(&validator) {
                continue;
            }
            let streak = self.streaks.entry(validator).or_default();
            streak.due_ms = due_ms;
            if done {
                streak.missed = 0;
                streak.good = streak.good.saturating_add(1);
                streak.is_bad &= streak.good < SUCCESSES_TO_END;
            } else {
                streak.missed = streak.missed.saturating_add(1);
                streak.good = 0;
                streak.is_bad |= streak.missed >= MISSES_TO_START;
            }
        }
    }

    /// Remembers a missed duty if its cause is a lost payload.
    pub(super) fn note_lost_payload(&mut self, duty: &DutyRecord) {
        if duty.on_chain.as_ref().is_some_and(OnChain::has_lost_payload) {
            self.lost_payload = self.lost_payload.max(Some((duty.due_ms, duty.slot)));
        }
    }

    /// The slot of the latest missed proposal, if only its payload was lost.
    pub(super) fn lost_payload(&self) -> Option<u64> {
        let (due_ms, slot) = self.lost_payload?;
        (self.lost_block_ms == Some(due_ms)).then_some(slot.get())
    }

    /// Excuses all misses up to `now_ms` if the cluster is in a planned pause.
    ///
    /// Call this in every update, even without a pause. If the clock was ahead during a pause, the
    /// stored end lies in the future, and this pulls it back so that it doesn't excuse later
    /// misses.
    pub(super) fn track_pause(&mut self, now_ms: u64, is_pausing: bool) {
        let before = self.excused_until_ms.map(|until| until.min(now_ms));
        self.excused_until_ms = if is_pausing { Some(now_ms) } else { before };
    }

    /// Sets the stopped validators, and forgets their streaks. A stopped validator has no
    /// successful duties that could end a streak of misses.
    pub(super) fn set_stopped(&mut self, stopped: BTreeSet<ValidatorIndex>) {
        if stopped != self.stopped {
            self.streaks.retain(|validator, _| {
                validator.is_none_or(|validator| !stopped.contains(&validator))
            });
            // If no other validator is missing duties, the earlier misses came from the stopped
            // ones.
            if self.streaks.values().all(|streak| streak.missed == 0) {
                self.recent.retain(|(_, done)| *done);
            }
            self.stopped = stopped;
        }
    }

    /// Returns the validators for which a duty that failed at `stage` counts as missed, or `None`
    /// if the failure was intended.
    ///
    /// One missing signature is enough to mark a whole duty as missed, so a stopped validator
    /// normally explains the miss for all of the duty's validators. The exception is an attestation
    /// that failed outside the signing stages: a stopped validator doesn't keep the other
    /// validators' attestations from being decided or submitted.
    pub(super) fn unintended_misses(
        &self,
        duty: &DutyRecord,
        stage: DutyStage,
    ) -> Option<Vec<ValidatorIndex>> {
        let missed =
            duty.validators.iter().enumerate().filter(|(at, _)| duty.was_done(*at) == Some(false));
        let (stopped, others): (Vec<_>, Vec<_>) = missed
            .map(|(_, validator)| *validator)
            .partition(|validator| self.stopped.contains(validator));

        let has_stopped = !stopped.is_empty();
        let needs_signatures = duty.kind != DutyKind::Attester
            || matches!(stage, DutyStage::Sign | DutyStage::Collect);
        let is_intended = has_stopped && (others.is_empty() || needs_signatures);
        (!is_intended).then_some(others)
    }

    /// Holds back a miss that another problem may explain.
    pub(super) fn defer_miss(
        &mut self,
        due_ms: u64,
        kind: DutyKind,
        validators: &[ValidatorIndex],
    ) {
        if self.deferred.len() < MAX_RECENT_DUTIES {
            self.deferred.push((due_ms, kind, validators.to_vec()));
        }
    }

    /// Drops the deferred misses, because the other problem has its own alert or was planned.
    pub(super) fn discard_deferred(&mut self) {
        self.deferred.clear();
    }

    /// Counts the deferred misses, because the other problem ended without an alert.
    pub(super) fn count_deferred(&mut self) {
        for (due_ms, kind, validators) in std::mem::take(&mut self.deferred) {
            self.record(due_ms, kind, &validators, false);
        }
    }

    /// Successful duties in a row, up to the latest.
    pub(super) fn good_in_a_row(&self) -> u32 {
        self.good
    }

    /// Resets the count of successful duties in a row.
    pub(super) fn reset_good_in_a_row(&mut self) {
        self.good = 0;
    }

    /// Misses since the problem started.
    pub(super) fn missed(&self) -> u32 {
        self.missed
    }

    /// Drops old results, and decides whether the remaining ones need an alert.
    ///
    /// The window ends at the latest duty and not at the current time, so the result can't improve
    /// without new duties, unless those are rare.
    pub(super) fn verdict(&mut self, now_ms: u64, window_ms: u64) -> AlertVerdict {
        let latest_ms = self.latest_ms();
        if self.has_rare_duties && now_ms.saturating_sub(latest_ms) > DAY_MS {
            self.recent.clear();
            self.streaks.clear();
            self.lost_block_ms = None;
            self.missed = 0;
            return AlertVerdict::Good;
        }

        while self.recent.front().is_some_and(|(due, _)| due.saturating_add(window_ms) < latest_ms)
        {
            self.recent.pop_front();
        }

        // An active validator has a duty in every epoch. A validator without any has exited, and no
        // success would ever end its streak.
        let oldest_ms = latest_ms.saturating_sub(window_ms.saturating_mul(2));
        self.streaks.retain(|_, streak| streak.due_ms >= oldest_ms);

        let all = self.recent.len();
        let missed = self.recent.iter().filter(|(_, done)| !done).count();
        let success_percent = (all - missed).saturating_mul(100).checked_div(all).unwrap_or(100);
        let has_bad_streak = self.streaks.values().any(|streak| streak.is_bad);
        self.lost_block_ms.take_if(|due| due.saturating_add(window_ms) < latest_ms);

        let is_rare_miss = self.has_rare_duties && missed > 0 && missed == all;
        let verdict = if has_bad_streak
            || is_rare_miss
            || self.lost_block_ms.is_some()
            || (missed >= MIN_MISSES && success_percent < TOO_FEW_PERCENT)
        {
            AlertVerdict::Bad
        } else if all == 0 {
            AlertVerdict::Unknown
        } else if missed <= 1 || success_percent >= ENOUGH_PERCENT {
            AlertVerdict::Good
        } else {
            AlertVerdict::Between
        };

        // There is no ongoing problem, so start counting again from the misses in the window.
        if verdict == AlertVerdict::Good {
            self.missed = u32::try_from(missed).unwrap_or(u32::MAX);
        }
        verdict
    }
}
