//! Starts and pauses of an operator with two validators.

use super::*;
use crate::RollbackMarker;

const FIRST: ValidatorPubkey = ValidatorPubkey::new([1; 48]);
const SECOND: ValidatorPubkey = ValidatorPubkey::new([2; 48]);

/// Start in an epoch with a history in which both have signed until another one.
fn start(gap: Option<StoredGap>, signed: u64, now: u64) -> SigningGate {
    let mark = RollbackMarker { line: String::new(), starts: 1, signed: Epoch::new(now) };
    let past = ValidatorPast { signed: Some(Epoch::new(signed)), fence: Epoch::new(2) };
    let history = OpenedHistory { gap, slashed: 0, mark };
    let pasts = [(FIRST, past), (SECOND, past)].into();
    let mut check = SigningGate::for_committees(&history, pasts, Epoch::new(0), Epoch::new(now));
    check.set_validators([(FIRST, Epoch::new(2)), (SECOND, Epoch::new(2))]);
    check
}

/// Runs with peers from this epoch on. Returns the first one in which it may sign.
fn wait_from(check: &mut SigningGate, from: u64) -> u64 {
    let signs = |now: &Epoch| {
        check.listen(*now, true);
        if let Some(update) = check.update(*now, true) {
            check.confirm_stored(update, *now);
        }
        check.may_sign(*now)
    };
    (from..from + 9).map(Epoch::new).find(signs).unwrap().get()
}

fn bounds(check: &SigningGate) -> Vec<u64> {
    check.source_bounds().map(|(_, bound)| bound.get()).collect()
}

fn lost_in(epoch: u64) -> Gap {
    Gap::new(HistoryGap::Older, Epoch::new(epoch))
}

#[test]
fn healthy_restart_needs_no_wait_no_block_and_no_justified_epoch() {
    let check = start(None, 19, 20);
    assert!(check.may_sign(Epoch::new(20)));
    assert_eq!(bounds(&check), [0, 0]);
}

#[test]
fn pause_needs_its_wait_and_has_a_bound_until_the_blocks_of_that_wait_are_read() {
    let mut check = start(None, 10, 20);
    check.see_blocks_read(Epoch::new(20));
    assert_eq!(wait_from(&mut check, 20), 22);
    assert_eq!((check.fence_epoch(), bounds(&check)), (Epoch::new(22), vec![20, 20]));
    check.see_blocks_read(Epoch::new(21));
    assert_eq!(bounds(&check), [0, 0]);
}

#[test]
fn no_pause_and_no_read_ends_the_bound_of_a_lost_history() {
    for (stored, bound) in [(StoredGap::Fenced(lost_in(12)), 12), (StoredGap::Open(lost_in(20)), 20)] {
        let mut check = start(Some(stored), 10, 20);
        assert_eq!(wait_from(&mut check, 20), 22);
        check.see_blocks_read(Epoch::new(22));
        assert_eq!(bounds(&check), [bound; 2]);
    }
}

/// Earlier versions stored a pause, also in place of a new history.
#[test]
fn stored_pause_keeps_its_bound() {
    let mut check = start(Some(StoredGap::Open(Gap::new(HistoryGap::Paused, Epoch::new(20)))), 10, 20);
    assert_eq!(wait_from(&mut check, 20), 22);
    check.see_blocks_read(Epoch::new(22));
    assert_eq!(bounds(&check), [20; 2]);
}

#[test]
fn only_a_vote_from_after_the_wait_ends_a_bound_and_only_that_of_its_validator() {
    let mut check = start(Some(StoredGap::Open(lost_in(20))), 10, 20);
    wait_from(&mut check, 20);
    check.see_vote_in_block(&FIRST, Epoch::new(21));
    check.see_vote_in_block(&SECOND, Epoch::new(22));
    assert_eq!(bounds(&check), [20, 0]);
}

#[test]
fn owner_ends_only_a_bound_that_refuses_and_no_later_one() {
    let mut check = start(Some(StoredGap::Open(lost_in(20))), 10, 20);
    let now = Epoch::new(wait_from(&mut check, 20));
    check.see_source_of(&FIRST, RecordedVote { source: Epoch::new(9), target: now });
    [FIRST, SECOND].iter().for_each(|validator| check.lift_bound_of(validator, now));
    assert_eq!(bounds(&check), [0, 20]);
    check.see_copy(now);
    assert_eq!((wait_from(&mut check, 22), bounds(&check)), (24, vec![22; 2]));
}

#[test]
fn new_key_share_has_its_own_bound_which_never_falls() {
    let mut check = start(None, 19, 20);
    for first in [21, 2] {
        check.set_validators([(FIRST, Epoch::new(2)), (SECOND, Epoch::new(first))]);
        assert_eq!(bounds(&check), [0, 19]);
    }
}

#[test]
fn clock_that_was_ahead_does_not_extend_the_wait() {
    for stored in [None, Some(StoredGap::Open(lost_in(500)))] {
        let mut check = start(stored, 19, 500);
        assert_eq!((wait_from(&mut check, 20), bounds(&check)), (22, vec![20; 2]));
    }
}
