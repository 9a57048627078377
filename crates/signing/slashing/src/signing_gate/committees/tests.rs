//! Starts and pauses of an operator with two validators.

use super::*;
use crate::RollbackMarker;

const FIRST: ValidatorPubkey = ValidatorPubkey::new([1; 48]);
const SECOND: ValidatorPubkey = ValidatorPubkey::new([2; 48]);

/// Start in an epoch with a history in which both have signed until another one.
fn start(gap: Option<StoredGap>, signed: u64, now: u64) -> SigningGate {
    let mark = RollbackMarker::new(String::new(), 1, Epoch::new(now));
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
        check.see_connectivity(*now, true);
        if let Some(update) = check.pending_fence_update(*now, true) {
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
    for (stored, bound) in
        [(StoredGap::Fenced(lost_in(12)), 12), (StoredGap::Open(lost_in(20)), 20)]
    {
        let mut check = start(Some(stored), 10, 20);
        assert_eq!(wait_from(&mut check, 20), 22);
        check.see_blocks_read(Epoch::new(22));
        assert_eq!(bounds(&check), [bound; 2]);
    }
}

/// Earlier versions stored a pause, also in place of a new history.
#[test]
fn stored_pause_keeps_its_bound() {
    let mut check =
        start(Some(StoredGap::Open(Gap::new(HistoryGap::Paused, Epoch::new(20)))), 10, 20);
    assert_eq!(wait_from(&mut check, 20), 22);
    check.see_blocks_read(Epoch::new(22));
    assert_eq!(bounds(&check), [20; 2]);
}

#[test]
fn only_a_vote_from_after_the_wait_ends_a_bound_and_only_that_of_its_validator() {
    let mut check = start(Some(StoredGap::Open(lost_in(20))), 10, 20);
    wait_from(&mut check, 20);
    check.see_attestation_in_block(&FIRST, Epoch::new(21));
    check.see_attestation_in_block(&SECOND, Epoch::new(22));
    assert_eq!(bounds(&check), [20, 0]);
}

#[test]
fn owner_ends_only_a_bound_that_refuses_and_no_later_one() {
    let mut check = start(Some(StoredGap::Open(lost_in(20))), 10, 20);
    let now = Epoch::new(wait_from(&mut check, 20));
    report(&mut check, 22, 10);
    check.see_source_of(&FIRST, AttestationEpochs { source: Epoch::new(9), target: now });
    [FIRST, SECOND].iter().for_each(|validator| check.lift_bound_of(validator, now));
    assert_eq!(bounds(&check), [0, 20]);
    check.see_duplicate_node(now);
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

/// Operator that has run without a pause until epoch 20, in which the second validator gets a new
/// key share.
fn with_new_share() -> SigningGate {
    let mut check = start(None, 19, 20);
    check.see_blocks_read(Epoch::new(20));
    check.set_validators([(FIRST, Epoch::new(2)), (SECOND, Epoch::new(21))]);
    check.see_quorum_of(&FIRST, Epoch::new(20));
    check
}

/// Reports the two epochs before `now`, for a second validator that has attested until an epoch.
/// The committee keeps signing for the first. Returns whether both validators may sign.
fn report(check: &mut SigningGate, now: u64, attested_until: u64) -> [bool; 2] {
    check.see_quorum_of(&FIRST, Epoch::new(now - 1));
    for past in now - 2..now {
        let activity = if past <= attested_until { Activity::Attested } else { Activity::Silent };
        check.see_activity_of(&SECOND, Epoch::new(past), Epoch::new(now), Some(activity));
    }
    [FIRST, SECOND].map(|validator| check.may_sign_for(&validator, Epoch::new(now)))
}

fn awaited(check: &SigningGate, now: u64) -> Vec<(ValidatorPubkey, Option<u64>)> {
    check
        .validators_awaiting_reports(Epoch::new(now))
        .map(|(validator, wanted)| (validator, wanted.map(Epoch::get)))
        .collect()
}

// Shows: committee-earlier-program
#[test]
fn new_key_share_signs_after_two_silent_epochs_and_its_bound_rises_to_them() {
    let mut check = with_new_share();
    let readiness = |check: &SigningGate, now| check.readiness_of(&SECOND, Epoch::new(now));
    assert_eq!(readiness(&check, 20), SigningReadiness::Ready, "it has no duty");
    assert_eq!(readiness(&check, 21), SigningReadiness::Watching { attested: false });
    assert_eq!(awaited(&check, 21), [(SECOND, Some(20))]);

    for now in 21..=26 {
        assert_eq!(report(&mut check, now, 24), [true, false], "{now}");
        assert_eq!(readiness(&check, now), SigningReadiness::Watching { attested: true });
    }
    assert_eq!((report(&mut check, 27, 24), bounds(&check)), ([true, true], vec![0, 24]));
    assert_eq!(awaited(&check, 27), [(SECOND, None)]);
    assert!(!check.may_sign_for(&SECOND, Epoch::new(28)), "each epoch needs its own report");
    assert_eq!((report(&mut check, 28, 24), bounds(&check)), ([true, true], vec![0, 24]));
}

// Shows: committee-earlier-program
#[test]
fn quorum_counts_only_from_the_registration_or_reactivation_on() {
    let mut check = with_new_share();
    check.see_quorum_of(&SECOND, Epoch::new(20));
    assert_eq!(report(&mut check, 21, 99), [true, false]);
    check.see_quorum_of(&SECOND, Epoch::new(21));
    assert_eq!((report(&mut check, 22, 99), awaited(&check, 22)), ([true, true], vec![]));

    check.set_validators([(FIRST, Epoch::new(2)), (SECOND, Epoch::new(21))]);
    assert_eq!(report(&mut check, 22, 99), [true, true], "the same roster");
    check.see_quorum_of(&SECOND, Epoch::new(22));
    check.set_validators([(FIRST, Epoch::new(2)), (SECOND, Epoch::new(23))]);
    assert_eq!(report(&mut check, 23, 99), [true, false], "a reactivation");
}

#[test]
fn only_the_first_epoch_after_an_activation_needs_no_evidence() {
    let mut check = with_new_share();
    for (duties_from, expected) in
        [(u64::MAX, [true, true]), (20, [false, false]), (21, [true, false])]
    {
        check.see_first_duty_of(&SECOND, Epoch::new(duties_from));
        assert_eq!(
            [21, 22].map(|now| check.may_sign_for(&SECOND, Epoch::new(now))),
            expected,
            "{duties_from}"
        );
    }
}

// Shows: committee-outage
#[test]
fn every_epoch_since_the_last_quorum_must_be_silent_up_to_the_latest_two() {
    for (name, now, attested_until, may_sign) in [
        ("no missed epoch", 20, 19, true),
        ("one missed epoch", 21, 19, true),
        ("someone else attested in it", 21, 20, false),
        ("one silent epoch since then", 22, 20, false),
        ("two silent epochs since then", 23, 20, true),
    ] {
        let mut check = start(None, 19, 20);
        check.see_own_signature_of(&SECOND, Epoch::new(20));
        assert_eq!(
            check.may_sign_for(&SECOND, Epoch::new(now)),
            now == 20,
            "{name}, without a report"
        );
        assert_eq!(report(&mut check, now, attested_until), [true, may_sign], "{name}");
        assert_eq!(bounds(&check), [0, 0], "{name}");
    }
}

#[test]
fn later_quorum_is_no_evidence_for_a_duty_that_has_outlasted_its_epoch() {
    let mut check = start(None, 19, 20);
    check.see_quorum_of(&SECOND, Epoch::new(22));
    assert_eq!(
        [20, 21, 22].map(|epoch| check.may_sign_for(&SECOND, Epoch::new(epoch))),
        [true, false, true]
    );
}

#[test]
fn doppelganger_is_confirmed_by_a_stalled_consensus_until_that_wait_ends() {
    use DoppelgangerWait::{AttestedWhileOff, Confirmed, Suspected};

    let mut check = start(None, 19, 20);
    check.see_stalled_consensus_of(&SECOND, Epoch::new(22));
    for (now, attested_until, expected) in [
        (21, 23, Some(AttestedWhileOff)),
        (22, 23, Some(Suspected)),
        (23, 23, Some(Confirmed)),
        (24, 23, Some(Confirmed)),
        (25, 23, Some(Confirmed)),
        (26, 23, None),
        (27, 26, Some(Suspected)),
    ] {
        report(&mut check, now, attested_until);
        assert_eq!(check.doppelganger_wait(&SECOND, Epoch::new(now)), expected, "epoch {now}");
    }
}

#[test]
fn late_decision_withdraws_the_evidence_of_a_stalled_consensus() {
    let mut check = start(None, 20, 20);
    check.see_stalled_consensus_of(&SECOND, Epoch::new(21));
    check.see_decision_of(&SECOND, Epoch::new(21));
    report(&mut check, 22, 21);
    assert_eq!(check.doppelganger_wait(&SECOND, Epoch::new(22)), Some(DoppelgangerWait::Suspected));
}

#[test]
fn restart_ends_only_the_handover_of_a_key_share_that_has_signed() {
    let signs = |signed| start(None, signed, 3).may_sign_for(&FIRST, Epoch::new(3));
    assert_eq!([1, 2].map(signs), [false, true]);
    assert!(
        !start(None, 19, 20).may_sign_for(&ValidatorPubkey::new([3; 48]), Epoch::new(20)),
        "it has no share"
    );
}

#[test]
fn key_share_whose_signatures_may_be_pruned_needs_silence_and_gets_a_bound_only_after_an_attestation()
 {
    for (attested_until, bound) in [(0, 0), (4_998, 4_998)] {
        let mark = RollbackMarker::new(String::new(), 1, Epoch::new(5_000));
        let history = OpenedHistory { gap: None, slashed: 0, mark };
        let mut check =
            SigningGate::for_committees(&history, [].into(), Epoch::new(5_000), Epoch::new(5_000));
        check.see_blocks_read(Epoch::new(5_000));
        check.set_validators([(SECOND, Epoch::new(2))]);
        assert!(!check.may_sign_for(&SECOND, Epoch::new(5_000)));
        report(&mut check, 5_000, attested_until);
        assert_eq!(
            (report(&mut check, 5_001, attested_until)[1], bounds(&check)),
            (true, vec![bound])
        );
    }
}

#[test]
fn watermark_is_the_bound_of_an_unused_key_share_only_until_pruning_may_have_raised_it() {
    let bounds = [2, 3].map(|after| {
        let now = Epoch::new(RETENTION_EPOCHS + after);
        let mark = RollbackMarker::new(String::new(), 1, now);
        let history = OpenedHistory { gap: None, slashed: 0, mark };
        let pasts = [(FIRST, ValidatorPast { signed: None, fence: Epoch::new(30) })].into();
        let mut check = SigningGate::for_committees(&history, pasts, now, now);
        check.see_blocks_read(now);
        check.set_validators([(FIRST, Epoch::new(2))]);
        bounds(&check)
    });
    assert_eq!(bounds, [[28], [0]]);
}

#[test]
fn epoch_without_peers_does_not_count_for_a_wait() {
    let ends = [20, 21].map(|unheard| {
        let mut check = start(Some(StoredGap::Open(lost_in(20))), 20, 20);
        check.see_connectivity(Epoch::new(unheard), false);
        (check.committees.pause.is_some(), wait_from(&mut check, 21))
    });
    assert_eq!(ends, [(false, 22), (true, 23)]);
}

#[test]
fn clock_that_goes_back_more_than_an_epoch_causes_a_pause() {
    let pauses = [19, 18].map(|now| {
        let mut check = start(None, 20, 20);
        check.see_connectivity(Epoch::new(now), true);
        check.committees.pause.is_some()
    });
    assert_eq!(pauses, [false, true]);
}

#[test]
fn refused_source_is_a_reason_for_its_validator_alone() {
    let mut check = start(None, 19, 20);
    let source = Epoch::new(17);
    let now = Epoch::new(20);
    for validator in [FIRST, SECOND] {
        check.see_source_of(&validator, AttestationEpochs { source, target: now });
    }
    check.see_refused_source_of(&FIRST, source);
    let is_ready =
        [FIRST, SECOND].map(|it| check.readiness_of(&it, now) == SigningReadiness::Ready);
    assert_eq!(is_ready, [false, true]);
}

#[test]
fn attestation_is_only_suspicious_if_this_node_was_online_in_its_epoch() {
    use DoppelgangerWait::{AttestedWhileOff, Suspected};

    for (offline, expected) in [(20, Suspected), (21, AttestedWhileOff)] {
        let mut check = start(None, 19, 20);
        check.see_offline(Epoch::new(offline));

        report(&mut check, 22, 21);
        assert_eq!(check.doppelganger_wait(&SECOND, Epoch::new(22)), Some(expected), "{offline}");
    }
}

/// The key share starts in epoch 21 with a bound of 19, and the validator attests until epoch 24.
#[test]
fn bound_rises_to_the_silence_unless_the_new_key_share_has_signed() {
    for (signed, bound) in [(20, 24), (21, 19)] {
        let mut check = with_new_share();
        check.see_own_signature_of(&SECOND, Epoch::new(signed));

        report(&mut check, 27, 24);
        assert_eq!(bounds(&check), [0, bound], "signed in epoch {signed}");
    }
}

#[test]
fn bound_rises_to_the_silence_only_if_the_validator_was_active_before_its_key_share() {
    for (first_duty, bound) in [(20, 24), (21, 19)] {
        let mut check = with_new_share();
        check.see_first_duty_of(&SECOND, Epoch::new(first_duty));

        report(&mut check, 27, 24);
        assert_eq!(bounds(&check), [0, bound], "first duty in epoch {first_duty}");
    }
}

#[test]
fn reports_are_needed_from_the_second_epoch_after_a_quorum() {
    let mut check = start(None, 19, 20);
    check.set_validators([(FIRST, Epoch::new(2))]);
    check.see_quorum_of(&FIRST, Epoch::new(22));

    assert_eq!(awaited(&check, 22), []);
    assert_eq!(awaited(&check, 23), []);
    assert_eq!(awaited(&check, 24), [(FIRST, Some(23))]);
}

#[test]
fn refused_source_stops_being_a_reason_two_epochs_after_its_duty() {
    let mut check = start(None, 19, 20);
    let source = Epoch::new(17);
    check.see_source_of(&FIRST, AttestationEpochs { source, target: Epoch::new(20) });
    check.see_refused_source_of(&FIRST, source);
    check.see_quorum_of(&FIRST, Epoch::new(21));

    let readiness = [21, 22].map(|now| check.readiness_of(&FIRST, Epoch::new(now)));
    assert_eq!(readiness, [SigningReadiness::SourceBehind, SigningReadiness::Ready]);
}
