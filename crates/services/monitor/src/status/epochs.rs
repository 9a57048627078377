//! Checks that every active validator has an attestation result in every epoch. Does no I/O.
//!
//! An active validator attests once per epoch. If it has no result when the epoch is over, this
//! node didn't know about the duty or was offline, and the caller has to search the chain for it.
//! From Izar on, most validators have no duty in an epoch, and that search has to find out which do.
//!
//! A *pause* is a time in which this node wasn't running or the computer was asleep. In a *wait*,
//! the node is running, but doesn't sign on purpose.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use hearth_api::duty::{DutyOutcome, DutyRecord};
use hearth_duties::ValidatorRecord;
use hearth_history::CheckedEpochs;
use hearth_history::chain_search::DETAILED_EPOCHS;
use hearth_home::clock::SLEEP_THRESHOLD_MS;
use hearth_types::{ChainSpec, DutyKind, Epoch, UnixMillis, ValidatorIndex};

use super::tenures::Tenures;

/// After an epoch or a pause ends, the results of its last duties can take this many slots to
/// arrive.
const LATE_SLOTS: u64 = 2;

/// Validators without a result in all of these epochs.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct UncheckedEpochs {
    pub(super) epochs: RangeInclusive<Epoch>,
    pub(super) validators: Vec<ValidatorIndex>,
    /// The pause that explains the missing results. `None` if the node was running.
    pub(super) away: Option<Pause>,
}

/// A period in which this node wasn't running, or the computer was asleep.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct Pause {
    pub(super) from: UnixMillis,
    pub(super) until: UnixMillis,
    /// Whether the computer slept. Otherwise the node was not running.
    pub(super) asleep: bool,
}

/// Tracks which of a cluster's validators have an attestation result in each epoch.
#[derive(Debug, Default)]
pub(super) struct EpochCheck {
    /// The progress that the previous run stored. `None` until it's loaded, and `Some(None)` if
    /// there is none or it has been used.
    before: Option<Option<CheckedEpochs>>,
    /// First unchecked epoch.
    next: Option<Epoch>,
    /// The active validators, by the epoch in which the beacon node reported them. An entry applies
    /// until the next one.
    active: BTreeMap<Epoch, BTreeSet<ValidatorIndex>>,
    /// For each validator that is exiting or slashed, its first epoch without duties.
    left: BTreeMap<ValidatorIndex, Epoch>,
    /// Validators with a result, by epoch.
    with_result: BTreeMap<Epoch, BTreeSet<ValidatorIndex>>,
    /// The validators that had no result in recent epochs, until the chain search has looked them
    /// up.
    unsearched: BTreeMap<Epoch, Vec<ValidatorIndex>>,
    /// Due time of the last duty with a result.
    last_result: Option<UnixMillis>,
    /// When [`Self::poll`] was last called. A long gap means that the computer was asleep.
    polled: Option<UnixMillis>,
    /// Last pause of this node.
    pause: Option<Pause>,
    /// Last epoch in which this node does not sign on purpose.
    waited: Option<Epoch>,
    /// Epochs in which all attestations have a result, although this node missed some of the slots.
    /// It may have missed a block or sync committee messages in them.
    incomplete: Vec<Epoch>,
}

impl EpochCheck {
    /// Notes that this node does not sign until the end of this epoch.
    pub(super) const fn wait_until(&mut self, last: Epoch) {
        self.waited = Some(last);
    }

    /// Whether a wait explains the missing results of this epoch.
    pub(super) fn has_waited(&self, epoch: Epoch) -> bool {
        Some(epoch) <= self.waited
    }

    /// Whether there was no check yet.
    pub(super) const fn is_new(&self) -> bool {
        self.next.is_none()
    }

    /// Sets the progress that the previous run stored. No epoch is checked before this is called.
    pub(super) fn restore(&mut self, before: Option<CheckedEpochs>) {
        self.before.get_or_insert(before);
    }

    /// Takes the searches that a restart has interrupted.
    pub(super) fn take_interrupted(&mut self) -> BTreeMap<Epoch, Vec<ValidatorIndex>> {
        let before = self.before.as_mut().and_then(Option::as_mut);
        let interrupted =
            before.map(|before| std::mem::take(&mut before.unsearched)).unwrap_or_default();
        self.unsearched.extend(interrupted.clone());
        interrupted
    }

    /// Takes the epochs in which only blocks and sync committee messages can lack a result.
    pub(super) fn take_incomplete(&mut self) -> Vec<Epoch> {
        std::mem::take(&mut self.incomplete)
    }

    /// Records that the chain search has looked up these validators in these epochs. `None` means
    /// all validators.
    pub(super) fn mark_searched(
        &mut self,
        epochs: &RangeInclusive<Epoch>,
        validators: Option<&[ValidatorIndex]>,
    ) {
        self.unsearched.retain(|epoch, open| {
            open.retain(|validator| {
                let is_searched = epochs.contains(epoch)
                    && validators.is_none_or(|searched| searched.contains(validator));
                !is_searched
            });
            !open.is_empty()
        });
    }

    /// Adds the state of the validators on the chain.
    pub(super) fn set_validators(&mut self, epoch: Epoch, records: &[ValidatorRecord]) {
        let active = records.iter().filter(|record| record.active && !record.slashed);
        self.active.insert(epoch, active.map(|record| record.index).collect());
        for record in records {
            let left = if record.slashed { Some(epoch) } else { record.exit_epoch };
            if let Some(left) = left {
                self.left.entry(record.index).or_insert(left);
            }
        }
    }

    /// Adds a duty if it has a result.
    pub(super) fn add_result(&mut self, spec: &ChainSpec, duty: &DutyRecord) {
        if duty.kind == DutyKind::Attester && duty.outcome != DutyOutcome::Waiting {
            self.with_result.entry(spec.epoch_of(duty.slot)).or_default().extend(&duty.validators);
            self.last_result = self.last_result.max(Some(UnixMillis::new(duty.due_ms)));
        }
    }

    /// Drops and returns the last pause if it was really a clock jump: the clock ran ahead, which
    /// looked like sleep, and has now been set back by about as much.
    ///
    /// Call this before [`Self::poll`], which then skips the current epoch, because some of its
    /// duties never began on this node.
    pub(super) fn drop_false_pause(&mut self, now: UnixMillis) -> Option<Pause> {
        let set_back_ms = self.polled?.millis_since(now);
        let longest_ms = set_back_ms.saturating_add(SLEEP_THRESHOLD_MS);
        let dropped = self
            .pause
            .take_if(|pause| pause.asleep && pause.until.millis_since(pause.from) <= longest_ms);
        if dropped.is_some() {
            self.next = None;
        }
        dropped
    }

    /// Checks the epochs that have ended since the last call, and returns the validators without a
    /// result in them. Call it every few seconds while the node performs duties.
    pub(super) fn poll(
        &mut self,
        spec: &ChainSpec,
        now: UnixMillis,
        tenures: &Tenures,
    ) -> Vec<UncheckedEpochs> {
        let current = spec.epoch_of(spec.slot_at(now).unwrap_or_default());
        let previous_poll = self.polled.replace(now);
        if self.before.is_none() {
            return Vec::new();
        }

        let next = match self.next {
            Some(next) if next <= current.next() => next,
            // This is the first check, or the clock has been set back. Continue from the stored
            // progress if there is any, and otherwise start with the next epoch.
            _ => {
                let before = self.before.as_mut().and_then(Option::take);
                let checked = before.filter(|checked| checked.next <= current);
                let next = match &checked {
                    Some(checked) => checked.next,
                    None => current.next(),
                };
                if let Some(CheckedEpochs { next, validators, .. }) = checked {
                    self.active.entry(next).or_insert_with(|| validators.into_iter().collect());
                }

                // The time between the node's last known activity and now counts as a pause.
                let last_activity =
                    self.last_result.max(Some(spec.slot_start(spec.first_slot(next))));
                let from = last_activity.unwrap_or(now).min(now);
                self.pause = Some(Pause { from, until: now, asleep: false });
                next
            }
        };

        if let Some(from) = previous_poll
            && now.millis_since(from) > SLEEP_THRESHOLD_MS
        {
            self.pause = Some(Pause { from, until: now, asleep: true });
        }

        let mut found: Vec<UncheckedEpochs> = Vec::new();
        let late = LATE_SLOTS.saturating_mul(spec.slot_ms());
        let is_over = |epoch: Epoch| {
            let running_since = self.pause.map_or(now, |pause| pause.until);
            let end = spec.slot_start(spec.first_slot(epoch.next())).max(running_since);
            end.saturating_add(late) <= now
        };

        let mut epoch = next;
        while epoch < current && is_over(epoch) {
            if !spec.has_duties_in(epoch) {
                epoch = epoch.next();
                continue;
            }

            let away =
                self.pause.filter(|pause| spec.slot_start(spec.first_slot(epoch)) < pause.until);
            let mut validators = self.without_result(epoch);
            validators.retain(|validator| tenures.covers_epoch(spec, *validator, epoch));

            let is_recent = current.saturating_sub(DETAILED_EPOCHS) <= epoch;
            if validators.is_empty() && is_recent && self.has_missed_slots(spec, epoch) {
                self.incomplete.push(epoch);
            }
            if !validators.is_empty() {
                self.unsearched.insert(epoch, validators.clone());
            }
            self.unsearched = self.unsearched.split_off(&current.saturating_sub(DETAILED_EPOCHS));

            // Consecutive epochs of one pause, with the same validators, become one range.
            match found.last_mut() {
                Some(last)
                    if last.epochs.end().next() == epoch
                        && epoch != spec.bls_horizon()
                        && last.validators == validators
                        && last.away == away
                        && away.is_some() =>
                {
                    last.epochs = *last.epochs.start()..=epoch;
                }
                _ if validators.is_empty() => {}
                _ => found.push(UncheckedEpochs { epochs: epoch..=epoch, validators, away }),
            }
            epoch = epoch.next();
        }

        // Forget what only the checked epochs needed.
        self.next = Some(epoch);
        self.with_result = self.with_result.split_off(&epoch);
        if let Some(latest) = self.active.range(..=epoch).next_back().map(|(epoch, _)| *epoch) {
            self.active = self.active.split_off(&latest);
        }
        found
    }

    /// Progress to store for the next start.
    pub(super) fn progress(&self) -> Option<CheckedEpochs> {
        let next = self.next?;
        let validators = self.active_in(next).into_iter().flatten().copied().collect();
        Some(CheckedEpochs { next, validators, unsearched: self.unsearched.clone() })
    }

    /// Whether a pause or a wait overlaps an epoch's duties. These begin one slot early, with the
    /// first sync committee message.
    fn has_missed_slots(&self, spec: &ChainSpec, epoch: Epoch) -> bool {
        let first = spec.first_slot(epoch).saturating_sub(1);
        self.has_waited(spec.epoch_of(first))
            || self.pause.is_some_and(|pause| spec.slot_start(first) < pause.until)
    }

    fn active_in(&self, epoch: Epoch) -> Option<&BTreeSet<ValidatorIndex>> {
        self.active.range(..=epoch).next_back().map(|(_, validators)| validators)
    }

    fn without_result(&self, epoch: Epoch) -> Vec<ValidatorIndex> {
        let with_result = self.with_result.get(&epoch);
        let has_result = |validator: &ValidatorIndex| {
            with_result.is_some_and(|with_result| with_result.contains(validator))
        };
        let has_left = |validator: &ValidatorIndex| {
            self.left.get(validator).is_some_and(|left| *left <= epoch)
        };
        let active = self.active_in(epoch).into_iter().flatten();
        active.filter(|validator| !has_result(validator) && !has_left(validator)).copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{ClusterId, ForkName, ForkSchedule, Slot, ValidatorPubkey};

    use super::*;

    const SLOT_MS: u64 = 12_000;
    const EPOCH_MS: u64 = 32 * SLOT_MS;

    fn spec() -> ChainSpec {
        chain_spec(ForkName::Fulu, 32)
    }

    fn record(index: u64, leaves: Option<u64>) -> ValidatorRecord {
        ValidatorRecord {
            pubkey: ValidatorPubkey::new([index as u8; 48]),
            index: ValidatorIndex::new(index),
            active: true,
            slashed: false,
            pending_activation: None,
            exit_epoch: leaves.map(Epoch::new),
            paid_out: false,
        }
    }

    fn result(slot: u64, validators: &[u64]) -> DutyRecord {
        DutyRecord {
            cluster: ClusterId::new([1; 32]),
            slot: Slot::new(slot),
            kind: DutyKind::Attester,
            due_ms: slot * SLOT_MS + 4_000,
            validator_count: 1,
            validators: validators.iter().copied().map(ValidatorIndex::new).collect(),
            trace: hearth_api::duty::Trace::default(),
            leader: None,
            round: None,
            signers: Vec::new(),
            outcome: DutyOutcome::Sent,
            on_chain: None,
        }
    }

    /// Checks every second between these times.
    fn simulate(check: &mut EpochCheck, from: u64, to: u64) -> Vec<UncheckedEpochs> {
        (from..to)
            .step_by(1_000)
            .flat_map(|now| check.poll(&spec(), UnixMillis::new(now), &Tenures::default()))
            .collect()
    }

    /// First and last epoch, validators, and whether the computer slept if the node was offline.
    type Summary = (u64, u64, Vec<u64>, Option<bool>);

    fn summary(found: &[UncheckedEpochs]) -> Vec<Summary> {
        let summary = |UncheckedEpochs { epochs, validators, away }: &UncheckedEpochs| {
            let validators = validators.iter().map(|validator| validator.get()).collect();
            (epochs.start().get(), epochs.end().get(), validators, away.map(|pause| pause.asleep))
        };
        found.iter().map(summary).collect()
    }

    #[test]
    fn active_validator_without_a_result_is_reported_once() {
        let mut check = EpochCheck::default();
        check.restore(None);
        check.set_validators(
            Epoch::new(10),
            &[record(1, None), record(2, None), record(3, Some(12))],
        );
        let start = 10 * EPOCH_MS + 100_000;
        assert_eq!(
            simulate(&mut check, start, 11 * EPOCH_MS + 60_000),
            [],
            "the node started in that epoch"
        );
        check.add_result(&spec(), &result(11 * 32 + 5, &[1, 3]));
        check.add_result(&spec(), &result(12 * 32 + 31, &[1, 2]));
        let found = simulate(&mut check, 11 * EPOCH_MS + 60_000, 13 * EPOCH_MS + 60_000);
        assert_eq!(summary(&found), [(11, 11, vec![2], None)], "the third exits in epoch 12");
    }

    #[test]
    fn epochs_from_an_unknown_fork_on_lack_no_result() {
        let mut spec = spec();
        spec.forks = ForkSchedule::new(spec.forks.forks().to_vec(), Epoch::new(12)).unwrap();
        let mut check = EpochCheck::default();
        check.restore(None);
        check.set_validators(Epoch::new(10), &[record(1, None)]);
        let poll = |now| check.poll(&spec, UnixMillis::new(now), &Tenures::default());
        let found: Vec<_> = (10 * EPOCH_MS..16 * EPOCH_MS).step_by(1_000).flat_map(poll).collect();
        assert_eq!(summary(&found), [(11, 11, vec![1], None)]);
        assert_eq!(check.progress().unwrap().next, Epoch::new(15));
    }

    #[test]
    fn epoch_of_a_wait_is_searched_like_any_other() {
        let mut check = EpochCheck::default();
        check.restore(None);
        check.set_validators(Epoch::new(10), &[record(1, None)]);
        check.wait_until(Epoch::new(11));
        let found = simulate(&mut check, 10 * EPOCH_MS + 100_000, 13 * EPOCH_MS + 60_000);
        assert_eq!(summary(&found), [(11, 11, vec![1], None), (12, 12, vec![1], None)]);
    }

    #[test]
    fn epoch_of_a_restart_is_searched_although_it_has_all_attestations() {
        for (name, start_slot, expected) in
            [("early", 5, &[20][..]), ("in the last slot", 31, &[20, 21])]
        {
            let mut check = EpochCheck::default();
            let validators = vec![ValidatorIndex::new(1)];
            check.restore(Some(CheckedEpochs {
                next: Epoch::new(20),
                validators,
                unsearched: BTreeMap::new(),
            }));
            (20..23).for_each(|epoch| check.add_result(&spec(), &result(epoch * 32 + 1, &[1])));
            let start = 20 * EPOCH_MS + start_slot * SLOT_MS + 6_000;
            assert_eq!(simulate(&mut check, start, 23 * EPOCH_MS + 60_000), [], "{name}");
            assert_eq!(
                Vec::from_iter(check.take_incomplete().into_iter().map(Epoch::get)),
                expected,
                "{name}"
            );
        }
    }

    #[test]
    fn epochs_of_a_night_asleep_are_reported_together() {
        let mut check = EpochCheck::default();
        check.restore(None);
        check.set_validators(Epoch::new(1), &[record(1, None), record(2, None)]);
        let asleep = 2 * EPOCH_MS + 200_000;
        let awake = 77 * EPOCH_MS + 200_000;
        for epoch in 1..=2 {
            check.add_result(&spec(), &result(epoch * 32 + 1, &[1]));
        }
        check.add_result(&spec(), &result(32 + 3, &[2]));
        assert_eq!(simulate(&mut check, EPOCH_MS, asleep), []);
        check.add_result(&spec(), &result(77 * 32 + 30, &[1]));
        let found = simulate(&mut check, awake, 79 * EPOCH_MS);
        let night = Some(true);
        assert_eq!(
            summary(&found),
            [(2, 2, vec![2], night), (3, 76, vec![1, 2], night), (77, 77, vec![2], night)]
        );
        let pause = found[1].away.unwrap();
        assert_eq!(
            (pause.from, pause.until),
            (UnixMillis::new(asleep - 1_000), UnixMillis::new(awake))
        );
    }

    #[test]
    fn clock_that_was_ahead_is_no_sleep() {
        // Two minutes of the second epoch are skipped, and the clock is set back in the same epoch
        // or a later one.
        for (name, back) in [("soon", 2 * EPOCH_MS + 120_000), ("later", 5 * EPOCH_MS + 120_000)] {
            let mut check = EpochCheck::default();
            let jump = 2 * EPOCH_MS + 60_000;
            check.restore(None);
            check.set_validators(Epoch::new(1), &[record(1, None)]);
            assert_eq!(simulate(&mut check, EPOCH_MS, jump), [], "{name}");
            (3..8).for_each(|epoch| check.add_result(&spec(), &result(epoch * 32 + 1, &[1])));
            let found = simulate(&mut check, jump + 120_000, back + 120_000);
            assert_eq!(found.len(), usize::from(name == "later"), "{name}: it looks like sleep");
            assert_eq!(check.drop_false_pause(UnixMillis::new(back + 120_000)), None, "{name}");
            let dropped = check.drop_false_pause(UnixMillis::new(back)).unwrap();
            assert_eq!(dropped.from, UnixMillis::new(jump - 1_000), "{name}");
            assert_eq!(simulate(&mut check, back, 8 * EPOCH_MS), [], "{name}");
        }
    }

    #[test]
    fn night_counts_although_the_clock_is_set_back_after_it() {
        let mut check = EpochCheck::default();
        check.restore(None);
        check.set_validators(Epoch::new(1), &[record(1, None)]);
        let asleep = 2 * EPOCH_MS;
        let awake = 70 * EPOCH_MS + 200_000;
        let _found = simulate(&mut check, EPOCH_MS, asleep);
        let _found = simulate(&mut check, awake, awake + 5_000);
        assert_eq!(check.drop_false_pause(UnixMillis::new(awake - 90_000)), None);
    }

    #[test]
    fn searches_without_a_result_continue_after_a_restart() {
        let both = [1, 2].map(ValidatorIndex::new);
        let mut check = EpochCheck::default();
        check.restore(Some(CheckedEpochs {
            next: Epoch::new(17),
            validators: both.into(),
            unsearched: BTreeMap::new(),
        }));
        let _found = simulate(&mut check, 20 * EPOCH_MS, 20 * EPOCH_MS + 60_000);
        check.mark_searched(&(Epoch::new(19)..=Epoch::new(19)), None);
        check.mark_searched(&(Epoch::new(18)..=Epoch::new(18)), Some(&both[..1]));
        let mut restarted = EpochCheck::default();
        restarted.restore(check.progress());
        let expected = [(Epoch::new(17), both.to_vec()), (Epoch::new(18), both[1..].to_vec())];
        assert_eq!(restarted.take_interrupted(), expected.into());
        assert_eq!(restarted.take_interrupted(), BTreeMap::new());
    }

    #[test]
    fn restarted_node_continues_after_the_last_checked_epoch() {
        let checked = |next: u64| CheckedEpochs {
            next: Epoch::new(next),
            validators: vec![ValidatorIndex::new(1)],
            unsearched: BTreeMap::new(),
        };
        let now = 20 * EPOCH_MS + 1_000;
        for (name, before, expected) in [
            ("never checked", None, vec![]),
            ("off for some epochs", Some(checked(15)), vec![(15, 19, vec![1], Some(false))]),
            ("restarted at once", Some(checked(20)), vec![]),
            ("the clock was ahead", Some(checked(900)), vec![]),
        ] {
            let mut check = EpochCheck::default();
            assert_eq!(
                simulate(&mut check, now - 5_000, now),
                [],
                "{name}: the history is not loaded yet"
            );
            check.restore(before);
            check.set_validators(Epoch::new(20), &[record(1, None), record(2, None)]);
            assert_eq!(summary(&simulate(&mut check, now, now + 60_000)), expected, "{name}");
            assert_eq!(
                check.progress().map(|checked| checked.next.get() >= 20),
                Some(true),
                "{name}"
            );
        }
    }
}
