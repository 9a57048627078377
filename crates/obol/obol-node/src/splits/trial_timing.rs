//! When trial signatures are made. Each takes about 20 ms of the signer, which duties wait for.

use std::collections::BTreeMap;

use hearth_types::{ChainSpec, OperatorIndex, Root, Slot, UnixMillis};

/// An honest peer makes up to two trials in a slot.
const MAX_ROUNDS_PER_SLOT: u8 = 4;

/// What the event loop is doing, as of its latest turn.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DutyLoad {
    /// A duty of the last slot hasn't been submitted yet.
    pub(crate) is_busy: bool,
    pub(crate) next_due: Option<UnixMillis>,
    /// The node isn't signing, because of a drill or a duplicate.
    pub(crate) is_silent: bool,
}

impl DutyLoad {
    /// Whether the signer has time for a trial. No duty begins in the last sixth of a slot, and one
    /// that's still unfinished by then mustn't hold up trials forever.
    pub(super) fn is_quiet(self, spec: &ChainSpec, now: UnixMillis) -> bool {
        let slot_ms = spec.slot_ms();
        let is_duty_near = self.next_due.is_some_and(|due| due.millis_since(now) < slot_ms / 8);
        !is_duty_near && (!self.is_busy || ms_into_slot(spec, now) >= slot_ms - slot_ms / 6)
    }
}

pub(super) fn ms_into_slot(spec: &ChainSpec, now: UnixMillis) -> u64 {
    now.millis_since(spec.slot_start(spec.slot_at(now).unwrap_or_default()))
}

/// Takes splits in turn, one per epoch. After a failure, it waits one slot, and then twice as long
/// each time.
#[derive(Default)]
pub(super) struct TrialTimer {
    /// The latest trial's slot, and how many slots to wait after it.
    latest: Option<(Slot, u64)>,
    failures: u32,
    turn: usize,
}

impl TrialTimer {
    /// Makes the next trial due at once.
    pub(super) const fn hurry(&mut self) {
        self.latest = None;
        self.failures = 0;
    }

    pub(super) fn due_split(&self, splits: &[Root], now: Slot) -> Option<Root> {
        if self.latest.is_some_and(|(at, wait)| at.get().abs_diff(now.get()) < wait) {
            return None;
        }
        splits.get(self.turn.checked_rem(splits.len())?).copied()
    }

    pub(super) fn finish(&mut self, spec: &ChainSpec, now: Slot, has_succeeded: bool) {
        let wait = if has_succeeded { u64::MAX } else { 2_u64.saturating_pow(self.failures) };
        self.latest = Some((now, wait.min(spec.slots_per_epoch())));
        self.failures = if has_succeeded { 0 } else { self.failures.saturating_add(1) };
        self.turn = self.turn.wrapping_add(1);
    }
}

/// Limits the work that each peer can give the signer.
#[derive(Default)]
pub(super) struct RoundBudget(BTreeMap<OperatorIndex, (Slot, u8)>);

impl RoundBudget {
    pub(super) fn admit(&mut self, peer: OperatorIndex, now: Slot) -> bool {
        let (slot, rounds) = self.0.entry(peer).or_default();
        *rounds = if *slot == now { rounds.saturating_add(1) } else { 1 };
        *slot = now;
        *rounds <= MAX_ROUNDS_PER_SLOT
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    #[test]
    fn trial_waits_for_a_running_duty_and_never_starts_just_before_one() {
        let spec = chain_spec(ForkName::Heze, 32);
        let at = |twelfths: u64| {
            spec.slot_start(Slot::new(5)).saturating_add(twelfths * spec.slot_ms() / 12)
        };
        for (is_busy, due, expected) in [
            (false, None, "............"),
            (true, None, "xxxxxxxxxx.."),
            (false, Some(12), "...........x"),
            (true, Some(12), "xxxxxxxxxx.x"),
        ] {
            let load = DutyLoad { is_busy, next_due: due.map(at), is_silent: false };
            let mark = |time| if load.is_quiet(&spec, at(time)) { '.' } else { 'x' };
            assert_eq!(String::from_iter((0..12).map(mark)), expected);
        }
    }

    #[test]
    fn splits_take_turns_once_per_epoch_and_sooner_after_a_failure() {
        let spec = chain_spec(ForkName::Heze, 8);
        let splits = [Root::new([1; 32]), Root::new([2; 32])];
        let mut timer = TrialTimer::default();

        let mut trials = Vec::new();
        for slot in 0..50 {
            if slot == 43 {
                timer.hurry();
            }
            if let Some(split) = timer.due_split(&splits, Slot::new(slot)) {
                timer.finish(&spec, Slot::new(slot), !(8..30).contains(&slot));
                trials.push((slot, split.as_bytes()[0]));
            }
        }

        let expected =
            [(0, 1), (8, 2), (9, 1), (11, 2), (15, 1), (23, 2), (31, 1), (39, 2), (43, 1)];
        assert_eq!(trials, expected);
        assert_eq!(timer.due_split(&[], Slot::new(99)), None);
        assert!(timer.due_split(&splits, Slot::new(1)).is_some(), "the clock was set back");
    }

    #[test]
    fn each_peer_gets_four_rounds_per_slot() {
        let mut budget = RoundBudget::default();
        for (peer, slot) in [(0, 7), (1, 7), (0, 8)] {
            let peer = OperatorIndex::new(peer).unwrap();
            assert_eq!((0..300).filter(|_| budget.admit(peer, Slot::new(slot))).count(), 4);
        }
    }
}
