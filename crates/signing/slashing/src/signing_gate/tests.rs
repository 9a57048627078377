//! Starts of one operator.

use hearth_testkit::operator;

use super::*;
use crate::RollbackMarker;

/// Start in an epoch of a history that has signed until another one, in a cluster that always has a
/// recent decision.
fn start_of(
    operators: u8,
    threshold: u64,
    gap: Option<StoredGap>,
    (signed, now): (u64, u64),
) -> SigningGate {
    let mark = RollbackMarker::new(String::new(), 1, Epoch::new(signed));
    let history = OpenedHistory { gap, slashed: 0, mark };
    let threshold = Threshold::new(threshold, operators).unwrap();
    let mut check = SigningGate::new(operators, threshold, &history, Epoch::new(now));
    check.see_decision(Epoch::FAR_FUTURE);
    check
}

fn gap(reason: HistoryGap, since: u64) -> Gap {
    Gap::new(reason, Epoch::new(since))
}

/// Start of one of four operators in epoch 9.
fn start(reason: Option<HistoryGap>) -> SigningGate {
    start_of(4, 3, reason.map(|reason| StoredGap::Open(gap(reason, 9))), (9, 9))
}

/// Stores what is due in an epoch, and returns the readiness.
fn poll(check: &mut SigningGate, now: u64) -> SigningReadiness {
    if let Some(update) = check.pending_fence_update(Epoch::new(now), true) {
        check.confirm_stored(update, Epoch::new(now));
    }
    check.readiness(Epoch::new(now))
}

fn ready(check: &SigningGate, now: u64) -> bool {
    poll(&mut check.clone(), now) == SigningReadiness::Ready
}

/// Whether the node signs a decision of an epoch.
fn signs(check: &SigningGate, epoch: u64) -> bool {
    let mut check = check.clone();
    check.see_decision(Epoch::new(epoch));
    check.may_sign(Epoch::new(epoch))
}

fn waiting(gap: HistoryGap, last: u64) -> SigningReadiness {
    SigningReadiness::Waiting { gap, last: Epoch::new(last) }
}

fn answer(check: &mut SigningGate, from: impl IntoIterator<Item = u8>, certain: bool) {
    let statement = PeerStatement {
        storing_since: Epoch::new(0),
        is_history_settled: certain,
        latest_lost_epoch: None,
    };
    from.into_iter().for_each(|from| check.record_answer(operator(from), statement, Epoch::new(9)));
}

fn prove_signature(check: &mut SigningGate, signed: u64, now: u64) {
    let statement = PeerStatement {
        storing_since: Epoch::new(0),
        is_history_settled: true,
        latest_lost_epoch: Some(Epoch::new(signed)),
    };
    check.record_answer(operator(1), statement, Epoch::new(now));
}

/// First epoch, and the provisional bound on sources.
fn limits(check: &SigningGate) -> (u64, Option<u64>) {
    (check.stored.fence.epoch.get(), check.stored.fenced.map(|gap| gap.source_bound().get()))
}

/// Answers the questions of an epoch as a beacon node with these reports.
fn watch(check: &mut SigningGate, now: u64, chain: impl Fn(u64) -> Activity) -> SigningReadiness {
    for _ in 0..3 {
        if let Some(past) = check.epoch_needing_report(Epoch::new(now)) {
            check.see_activity(past, Epoch::new(now), Some(chain(past.get())));
        }
    }
    poll(check, now)
}

// Shows: restart
#[test]
fn used_history_needs_one_cosigner_and_a_new_one_needs_more() {
    for (operators, threshold, known, new) in
        [(3, 2, 2, 2), (4, 3, 2, 3), (5, 4, 2, 3), (6, 4, 3, 4), (7, 5, 3, 5), (10, 7, 4, 7)]
    {
        for (gap, needed) in [(None, known), (Some(StoredGap::Open(gap(HistoryGap::New, 9))), new)]
        {
            let mut check = start_of(operators, threshold, gap, (9, 9));
            for other in 1..operators {
                assert_eq!(
                    ready(&check, 9),
                    other > needed,
                    "{operators} operators, {gap:?}, {other}"
                );
                answer(&mut check, [other], true);
            }
            assert_eq!((poll(&mut check, 9), limits(&check)), (SigningReadiness::Ready, (0, None)));
        }
    }
}

// Shows: power-cut-everywhere
#[test]
fn operators_with_gaps_count_only_if_all_have_answered() {
    let mut check = start(None);
    answer(&mut check, 1..3, false);
    assert!(matches!(poll(&mut check, 9), SigningReadiness::Asking { heard: 0, .. }));
    assert!(check.wants_answer_from(operator(1)));
    answer(&mut check, [3], false);
    assert!(ready(&check, 9));
}

#[test]
fn all_answers_are_awaited_before_some_are_enough() {
    let mut check = start(None);
    answer(&mut check, 1..3, true);
    assert_eq!(check.pending_fence_update(Epoch::new(9), false), None);
    assert!(ready(&check, 9));
}

#[test]
fn possible_gap_requires_a_wait_whatever_others_answer() {
    for (reason, last) in [
        (HistoryGap::Gone, 10),
        (HistoryGap::Moved, 10),
        (HistoryGap::Older, 10),
        (HistoryGap::Restored, 12),
    ] {
        let mut check = start(Some(reason));
        answer(&mut check, 1..4, true);
        assert!(!check.wants_answer_from(operator(1)));
        assert_eq!(
            check.readiness(Epoch::new(99)),
            waiting(reason, last),
            "before the fence is stored"
        );
        assert_eq!(
            (poll(&mut check, 9), limits(&check)),
            (waiting(reason, last), (last + 1, Some(last - 1)))
        );
        assert_eq!(poll(&mut check, last), waiting(reason, last));
        assert_eq!(
            (poll(&mut check, last + 1), limits(&check)),
            (SigningReadiness::Ready, (last + 1, None))
        );
    }
}

#[test]
fn restart_continues_a_wait_whose_fence_is_stored() {
    let fenced = Some(StoredGap::Fenced(gap(HistoryGap::Restored, 9)));
    let mut check = start_of(4, 3, fenced, (12, 10));
    assert_eq!(poll(&mut check, 12), waiting(HistoryGap::Restored, 12));
    assert_eq!((poll(&mut check, 13), limits(&check)), (SigningReadiness::Ready, (13, Some(11))));
}

// Shows: unflushed-disk
#[test]
fn unrecorded_signature_requires_a_wait_whenever_it_is_found() {
    for now in [9, 500] {
        let mut check = start(None);
        answer(&mut check, 2..4, true);
        assert_eq!(poll(&mut check, 9), SigningReadiness::Ready);
        prove_signature(&mut check, now - 1, now);
        assert!(!signs(&check, now));
        assert_eq!(poll(&mut check, now), waiting(HistoryGap::Forgotten, now + 1));
    }
}

#[test]
fn outdated_update_leaves_the_gap_open() {
    let mut check = start(None);
    answer(&mut check, 1..4, true);
    let update = check.pending_fence_update(Epoch::new(9), true).unwrap();
    check.restart_after_clock_jump(Epoch::new(9), Epoch::new(9));
    check.confirm_stored(update, Epoch::new(9));
    assert!(!signs(&check, 9));
}

// Shows: restart
#[test]
fn without_answers_a_restart_closes_its_epoch_and_a_pause_one_more() {
    for (signed, last) in [(9, 9), (8, 9), (7, 10)] {
        let mut check = start_of(4, 3, None, (signed, 9));
        assert!(
            matches!(poll(&mut check, last), SigningReadiness::Asking { heard: 0, .. }),
            "{signed}"
        );
        assert_eq!(poll(&mut check, last + 1), SigningReadiness::Ready, "{signed}");
        assert_eq!(limits(&check), (last + 1, Some(9)), "{signed}");
    }
}

#[test]
fn source_from_before_the_end_of_a_wait_is_asked_for_again_and_blames_no_chain() {
    for (source, expected, asks_again) in
        [(9, SigningReadiness::Ready, false), (8, SigningReadiness::SourceUnconfirmed, true)]
    {
        let mut check = start_of(4, 3, None, (9, 9));
        check.see_source(Epoch::new(8), Epoch::new(9));
        assert!(!check.wants_source(Epoch::new(9)), "it still waits");
        assert_eq!(poll(&mut check, 10), SigningReadiness::Ready);
        assert!(check.wants_source(Epoch::new(10)));

        check.see_source(Epoch::new(source), Epoch::new(10));
        assert_eq!(poll(&mut check, 10), expected);
        assert!(!check.wants_source(Epoch::new(10)));
        assert_eq!(poll(&mut check, 11), expected);
        assert_eq!(check.wants_source(Epoch::new(11)), asks_again);
    }
}

/// The chain does not justify, an operator restarts after a pause, and the fourth one is offline.
fn unconfirmed() -> SigningGate {
    let mut check = start_of(4, 3, None, (5, 9));
    answer(&mut check, 1..3, true);
    check.see_source(Epoch::new(2), Epoch::new(11));
    assert_eq!(
        (poll(&mut check, 11), limits(&check)),
        (SigningReadiness::SourceUnconfirmed, (11, Some(9)))
    );
    check
}

// Shows: unjustified-chain
#[test]
fn one_offline_operator_of_four_closes_the_sources_after_a_pause_until_it_answers() {
    let mut check = unconfirmed();
    assert!(check.wants_answer_from(operator(3)));
    answer(&mut check, [3], true);
    assert_eq!((poll(&mut check, 40), limits(&check)), (SigningReadiness::Ready, (11, None)));
}

// Shows: unjustified-chain
#[test]
fn owner_lifts_the_bound_on_sources_only_while_it_is_the_reason() {
    let mut check = unconfirmed();
    check.see_source(Epoch::new(10), Epoch::new(11));
    check.resume(Epoch::new(11));
    assert_eq!((poll(&mut check, 11), limits(&check)), (SigningReadiness::Ready, (11, Some(9))));
    let mut check = unconfirmed();
    check.resume(Epoch::new(11));
    assert_eq!((poll(&mut check, 11), limits(&check)), (SigningReadiness::Ready, (11, None)));
}

// Shows: pause
#[test]
fn after_a_pause_as_many_answers_are_needed_as_when_new() {
    for (signed, needed) in [(9, 2), (8, 2), (7, 3), (0, 3)] {
        let mut check = start_of(4, 3, None, (signed, 9));
        for other in 1..4 {
            assert_eq!(ready(&check, 9), other > needed, "last vote in epoch {signed}, {other}");
            answer(&mut check, [other], true);
        }
        assert!(ready(&check, 9));
    }
}

/// Start in epoch 9 with all answers, whose latest decision is of this epoch.
fn answered(decided: Option<u64>) -> SigningGate {
    let mut check = SigningGate {
        decided: LatestEpochs::new(decided.map(Epoch::new)),
        ..start_of(4, 3, None, (0, 9))
    };
    answer(&mut check, 1..4, false);
    check
}

// Shows: long-power-cut
#[test]
fn operators_that_were_away_together_sign_once_the_chain_shows_the_silence() {
    for (decided, at_once) in [(9, true), (8, true), (7, false), (6, false)] {
        let mut check = answered(Some(decided));
        assert_eq!(ready(&check, 9), at_once, "last decision in epoch {decided}");
        assert_eq!(check.epoch_needing_report(Epoch::new(9)).is_none(), at_once);
        assert!(!ready(&check, 900), "time is no evidence");
        assert_eq!(watch(&mut check, 9, |_| Activity::Silent), SigningReadiness::Ready);
    }
}

// Shows: earlier-program
#[test]
fn last_operator_of_a_cluster_that_never_signed_does_not_sign_at_once() {
    let mut check = answered(None);
    answer(&mut check, [1], true);
    assert_eq!(poll(&mut check, 9), SigningReadiness::Watching { attested: false });
    let until_20 = |epoch| if epoch <= 20 { Activity::Attested } else { Activity::Silent };
    for now in 9..=22 {
        assert_eq!(
            watch(&mut check, now, until_20),
            SigningReadiness::Watching { attested: true },
            "{now}"
        );
    }
    assert_eq!(watch(&mut check, 23, until_20), SigningReadiness::Ready);
}

// Shows: earlier-program
#[test]
fn end_of_the_wait_permits_no_open_duty_of_a_silent_epoch() {
    let mut check = answered(None);
    let until_7 = |epoch| if epoch <= 7 { Activity::Attested } else { Activity::Silent };
    assert_eq!(watch(&mut check, 9, until_7), SigningReadiness::Watching { attested: true });
    assert_eq!(watch(&mut check, 10, until_7), SigningReadiness::Ready);
    check.see_decision(Epoch::new(10));
    assert_eq!([9, 10].map(|epoch| check.may_sign(Epoch::new(epoch))), [false, true]);
    assert!(signs(&check, 9), "a quorum of others has decided it");
}

#[test]
fn decision_in_the_future_does_not_replace_the_silence() {
    let mut check = answered(Some(500));
    poll(&mut check, 9);
    assert!(!check.may_sign(Epoch::new(9)));
    watch(&mut check, 9, |_| Activity::Silent);
    assert!(check.may_sign(Epoch::new(9)));
}

#[test]
fn open_duty_of_a_running_cluster_is_supported_after_a_decision_of_the_next_epoch() {
    let mut check = answered(Some(8));
    poll(&mut check, 9);
    for decided in [10, 10, 3] {
        check.see_decision(Epoch::new(decided));
        assert!(check.may_sign(Epoch::new(9)), "{decided}");
    }
}

// Shows: later-program
#[test]
fn node_that_could_sign_stops_when_another_program_attests() {
    let mut check = answered(None);
    let from_12 = |epoch| if epoch >= 12 { Activity::Attested } else { Activity::Silent };
    assert_eq!(watch(&mut check, 12, from_12), SigningReadiness::Ready);
    assert!(!ready(&check, 13), "each epoch needs its own report");
    assert_eq!(watch(&mut check, 13, from_12), SigningReadiness::Watching { attested: true });
    check.see_decision(Epoch::new(13));
    assert!(ready(&check, 13), "the attestations are those of the other operators");
}

// Shows: later-program
#[test]
fn epochs_after_the_latest_decision_must_be_silent() {
    let until =
        |last| move |epoch| if epoch <= last { Activity::Attested } else { Activity::Silent };
    assert_eq!(watch(&mut answered(Some(7)), 9, until(7)), SigningReadiness::Ready);
    assert_eq!(
        watch(&mut answered(Some(7)), 9, until(8)),
        SigningReadiness::Watching { attested: true }
    );
}

// Shows: earlier-program
#[test]
fn attestation_that_a_later_block_includes_ends_the_silence() {
    let mut check = answered(None);
    for now in 9..12 {
        let late = |epoch| if epoch + 1 == now { Activity::Silent } else { Activity::Attested };
        assert_eq!(
            watch(&mut check, now, late),
            SigningReadiness::Watching { attested: true },
            "{now}"
        );
    }
}

#[test]
fn clock_that_was_behind_at_the_start_does_not_shorten_the_wait() {
    let mut check = start(Some(HistoryGap::Restored));
    poll(&mut check, 9);
    check.restart_after_clock_jump(Epoch::new(9), Epoch::new(500));
    answer(&mut check, 1..4, true);
    assert_eq!(poll(&mut check, 500), waiting(HistoryGap::Restored, 503));
}

#[test]
fn restart_with_new_key_shares_is_like_any_other() {
    let mut check = start(None);
    check.set_first_epoch(Some(Epoch::new(5)));
    assert!(matches!(poll(&mut check, 9), SigningReadiness::Asking { heard: 0, .. }));
}

/// Gives the gate these reports about the three epochs before `now`, oldest first.
fn report(check: &mut SigningGate, now: u64, reports: [Option<Activity>; 3]) -> SigningReadiness {
    for (past, activity) in (now - 3..).zip(reports) {
        check.see_activity(Epoch::new(past), Epoch::new(now), activity);
    }
    poll(check, now)
}

#[test]
fn two_epochs_must_be_silent_and_only_unreadable_blocks_leave_out_the_previous_one() {
    let [silent, attested, unknown] =
        [Activity::Silent, Activity::Attested, Activity::Unknown].map(Some);
    let waits = |attested| SigningReadiness::Watching { attested };
    for (name, reports, expected) in [
        ("blocks", [attested, silent, silent], SigningReadiness::Ready),
        ("only rewards", [silent, silent, unknown], SigningReadiness::Ready),
        ("only rewards, with one silent epoch", [attested, silent, unknown], waits(true)),
        ("blocks have failed once", [silent, silent, None], waits(false)),
        ("only the previous epoch", [None, None, silent], waits(false)),
        ("neither blocks nor rewards", [None, None, unknown], waits(false)),
    ] {
        assert_eq!(report(&mut answered(None), 9, reports), expected, "{name}");
    }
}

// Shows: later-program
#[test]
fn one_missed_epoch_that_no_block_shows_needs_its_rewards() {
    let [silent, unknown] = [Activity::Silent, Activity::Unknown].map(Some);
    let mut check = answered(Some(7));
    assert_eq!(
        report(&mut check, 9, [silent, silent, unknown]),
        SigningReadiness::Watching { attested: false }
    );
    assert_eq!(report(&mut check, 10, [None, silent, unknown]), SigningReadiness::Ready);
}

// Shows: earlier-program
#[test]
fn reorg_voids_a_silence_and_never_an_attestation() {
    let [silent, attested] = [Activity::Silent, Activity::Attested].map(Some);
    let mut check = answered(None);
    assert_eq!(report(&mut check, 9, [None, silent, silent]), SigningReadiness::Ready);
    assert_eq!(
        report(&mut check, 9, [None, silent, None]),
        SigningReadiness::Watching { attested: false }
    );
    assert_eq!(check.epoch_needing_report(Epoch::new(9)), Some(Epoch::new(8)));
    for later in [attested, silent, None] {
        assert_eq!(
            report(&mut check, 9, [None, silent, later]),
            SigningReadiness::Watching { attested: true }
        );
    }
}

#[test]
fn silence_is_awaited_from_the_second_epoch_after_a_decision() {
    let awaits = |decided| [8, 9, 10].map(|now| answered(decided).awaits_silence(Epoch::new(now)));
    assert_eq!(
        [Some(8), Some(500), None].map(awaits),
        [[false, false, true], [true; 3], [true; 3]]
    );
}

#[test]
fn clock_that_was_ahead_at_the_start_does_not_extend_the_wait() {
    for reason in [None, Some(HistoryGap::Moved)] {
        let mut check =
            start_of(4, 3, reason.map(|reason| StoredGap::Open(gap(reason, 500))), (9, 500));
        check.restart_after_clock_jump(Epoch::new(500), Epoch::new(9));
        assert!(!ready(&check, 10), "{reason:?}");
        assert_eq!(
            (poll(&mut check, 11), limits(&check)),
            (SigningReadiness::Ready, (11, Some(9))),
            "{reason:?}"
        );
    }
}

#[test]
fn wait_lasts_while_another_program_uses_the_key_shares() {
    for reason in [None, Some(HistoryGap::Moved), Some(HistoryGap::Restored)] {
        let mut check = start(reason);
        for epoch in 12..20 {
            prove_signature(&mut check, epoch, epoch);
            assert!(
                matches!(poll(&mut check, epoch + 1), SigningReadiness::Waiting { .. }),
                "{reason:?}"
            );
        }
        assert_eq!(poll(&mut check, 20), waiting(HistoryGap::Shared, 20), "{reason:?}");
        assert!(ready(&check, 21), "{reason:?}: the other program was stopped");
    }
}

#[test]
fn slashed_validator_stops_the_others_until_they_resume() {
    let mut check = start(None);
    answer(&mut check, 1..4, true);
    check.see_slashed(0);
    assert!(ready(&check, 9));
    check.see_slashed(1);
    for epoch in [9, 100] {
        assert_eq!(poll(&mut check, epoch), SigningReadiness::Halted { slashed: 1 });
    }
    assert_eq!(check.resume(Epoch::new(9)), 1);
    check.see_slashed(1);
    assert!(ready(&check, 9), "the owner knows of that one");
    check.see_slashed(2);
    assert!(!ready(&check, 9));
}

// Shows: agreed-switch
#[test]
fn new_key_shares_wait_for_the_earlier_ones_whatever_others_answer() {
    for reason in [None, Some(HistoryGap::New), Some(HistoryGap::Renewed)] {
        let mut check = start(reason);
        answer(&mut check, 1..4, true);
        check.set_first_epoch(None);
        assert_eq!(poll(&mut check, 9), waiting(HistoryGap::Renewed, 10), "{reason:?}");
        assert_eq!(poll(&mut check, 900), waiting(HistoryGap::Renewed, 901), "{reason:?}");
        // A dishonest operator names a late epoch, before an honest one names an earlier one.
        for first in [908, 902] {
            check.set_first_epoch(Some(Epoch::new(first)));
            assert!(!ready(&check, 901), "{reason:?}");
        }
        assert!(!signs(&check, 902), "the fence is not stored");
        assert_eq!(poll(&mut check, 902), SigningReadiness::Ready, "{reason:?}");
        assert_eq!(limits(&check), (902, Some(898)), "{reason:?}");
    }
}

#[test]
fn bound_of_new_key_shares_ends_by_the_owner_or_by_a_proven_vote_of_their_own() {
    let mut check = start(Some(HistoryGap::Renewed));
    check.set_first_epoch(Some(Epoch::new(20)));
    check.see_source(Epoch::new(2), Epoch::new(20));
    answer_all(&mut check, 9, Some(15));
    assert_eq!(
        poll(&mut check, 20),
        SigningReadiness::SourceUnconfirmed,
        "a vote of the earlier key shares"
    );

    let mut resumed = check.clone();
    resumed.resume(Epoch::new(20));
    answer_all(&mut check, 9, Some(20));
    assert_eq!([ready(&resumed, 21), ready(&check, 21)], [true; 2]);
}

#[test]
fn restart_brings_that_bound_back_only_until_the_new_key_shares_have_signed() {
    for (signed, bound) in [(5, Some(4)), (8, None)] {
        let mut check = start(None);
        check.see_signed_decision(Epoch::new(signed));
        check.set_first_epoch(Some(Epoch::new(8)));
        answer_all(&mut check, 5, None);
        poll(&mut check, 9);
        assert_eq!(limits(&check), (8, bound), "signed in {signed}");
    }
}

#[test]
fn source_that_the_history_refuses_is_shown_only_while_the_own_beacon_node_has_it() {
    let mut check = start(None);
    answer(&mut check, 1..4, true);
    check.see_refused_source(Epoch::new(4));
    for (own, readiness) in [(4, SigningReadiness::SourceBehind), (5, SigningReadiness::Ready)] {
        check.see_source(Epoch::new(own), Epoch::new(9));
        assert_eq!(poll(&mut check, 9), readiness);
        assert!(signs(&check, 9), "the history judges each message");
    }
}

#[test]
fn answer_without_two_epochs_of_signatures_does_not_count() {
    let mut check = start(None);
    for other in 1..4 {
        let statement = PeerStatement {
            storing_since: Epoch::new(6 + u64::from(other)),
            is_history_settled: true,
            latest_lost_epoch: None,
        };
        check.record_answer(operator(other), statement, Epoch::new(9));
    }
    assert!(matches!(poll(&mut check, 9), SigningReadiness::Asking { heard: 1, needed: 2, .. }));
}

/// All others answer. They store signatures since an epoch, and prove a vote of the cluster.
fn answer_all(check: &mut SigningGate, watching: u64, voted: Option<u64>) {
    let statement = PeerStatement {
        storing_since: Epoch::new(watching),
        is_history_settled: true,
        latest_lost_epoch: None,
    };
    (1..4).for_each(|from| check.record_answer(operator(from), statement, Epoch::new(9)));
    voted.into_iter().for_each(|target| check.see_proven_attestation(Epoch::new(target)));
}

/// Start in epoch 20 after a pause, with the bound of a history that was lost in epoch 9. The wait
/// passes without answers.
fn merged() -> SigningGate {
    let mut check = start_of(4, 3, Some(StoredGap::Fenced(gap(HistoryGap::Gone, 9))), (10, 20));
    assert_eq!((poll(&mut check, 22), limits(&check)), (SigningReadiness::Ready, (22, Some(20))));
    check
}

// Shows: split-bound
#[test]
fn answers_must_cover_the_earliest_of_merged_gaps() {
    for (name, watching, voted, bound) in [
        ("they lost their histories too", 9, 5, Some(20)),
        ("they cover both gaps", 7, 5, None),
        ("the cluster has attested since they began", 9, 15, None),
        ("they began after that", 14, 15, Some(20)),
    ] {
        let mut check = merged();
        answer_all(&mut check, watching, Some(voted));
        poll(&mut check, 22);
        assert_eq!(limits(&check).1, bound, "{name}");
    }
}

#[test]
fn open_gap_keeps_its_earliest_epoch_after_a_restart_and_after_a_sleep() {
    let stored =
        StoredGap::at_start(Some(StoredGap::Open(gap(HistoryGap::New, 9))), None, Epoch::new(20));
    let mut slept = start(None);
    slept.restart_after_clock_jump(Epoch::new(9), Epoch::new(20));
    for (name, mut check) in [("restart", start_of(4, 3, stored, (0, 20))), ("sleep", slept)] {
        answer_all(&mut check, 9, Some(5));
        assert!(
            matches!(poll(&mut check, 20), SigningReadiness::Asking { heard: 0, .. }),
            "{name}"
        );
    }
}

// Shows: split-bound
#[test]
fn no_answer_ends_a_bound_before_the_cluster_has_attested() {
    for reason in [HistoryGap::New, HistoryGap::Gone, HistoryGap::Moved, HistoryGap::Restored] {
        let mut check = start(Some(reason));
        answer_all(&mut check, 3, None);
        poll(&mut check, 9);
        check.see_source(Epoch::new(2), Epoch::new(20));
        assert_eq!(poll(&mut check, 20), SigningReadiness::SourceUnconfirmed, "{reason:?}");
        check.accept_slashed();
        assert_eq!(poll(&mut check, 20), SigningReadiness::SourceUnconfirmed, "{reason:?}");
        check.see_source(Epoch::new(19), Epoch::new(20));
        assert_eq!(
            poll(&mut check, 20),
            SigningReadiness::Ready,
            "{reason:?}: the chain justifies"
        );
    }
}

// Shows: restart
#[test]
fn restart_before_the_first_vote_needs_no_wait_and_keeps_the_bound() {
    let mut check = start_of(4, 3, Some(StoredGap::Fenced(gap(HistoryGap::New, 9))), (10, 20));
    answer_all(&mut check, 9, None);
    assert_eq!((poll(&mut check, 20), limits(&check)), (SigningReadiness::Ready, (11, Some(9))));
}

// Shows: split-bound
#[test]
fn bound_rises_to_the_last_vote_of_a_program_that_stopped_late() {
    let mut check =
        SigningGate { decided: LatestEpochs::default(), ..start(Some(HistoryGap::New)) };
    let until_20 = |epoch| if epoch <= 20 { Activity::Attested } else { Activity::Silent };
    assert_eq!(watch(&mut check, 11, until_20), SigningReadiness::Watching { attested: true });
    for past in [22, 21] {
        check.see_activity(Epoch::new(past), Epoch::new(23), Some(Activity::Silent));
    }
    assert!(!check.may_sign(Epoch::new(23)), "the bound is not stored");
    assert_eq!((poll(&mut check, 23), limits(&check)), (SigningReadiness::Ready, (21, Some(20))));
    check.see_decision(Epoch::new(23));
    assert_eq!(watch(&mut check, 40, until_20), SigningReadiness::Ready);
    assert_eq!(limits(&check), (21, Some(20)), "it stays from the first decision on");
}

// Shows: split-bound
#[test]
fn bound_stays_through_a_watched_silence_and_rises_after_a_break() {
    for (name, unwatched, attested, bound) in
        [("unbroken", 0..0, 0, 9), ("no reports", 14..18, 0, 15), ("another program", 0..0, 15, 15)]
    {
        let mut check =
            SigningGate { decided: LatestEpochs::default(), ..start(Some(HistoryGap::New)) };
        let chain = |epoch| if epoch == attested { Activity::Attested } else { Activity::Silent };
        for now in (9..30).filter(|now| !unwatched.contains(now)) {
            watch(&mut check, now, chain);
        }
        check.see_source(Epoch::new(bound), Epoch::new(29));
        assert_eq!(
            (poll(&mut check, 29), limits(&check).1),
            (SigningReadiness::Ready, Some(bound)),
            "{name}"
        );
    }
}

#[test]
fn answers_count_for_others_only_after_the_gap_is_fenced_and_its_wait_is_over() {
    let mut check = start(Some(HistoryGap::Older));
    assert_eq!(check.open_gap(), Some(gap(HistoryGap::Older, 9)));
    assert!(!check.is_history_settled(Epoch::new(11)));
    poll(&mut check, 9);
    assert_eq!([10, 11].map(|now| check.is_history_settled(Epoch::new(now))), [false, true]);
}

#[test]
fn old_answers_are_asked_for_again() {
    let mut check = start(None);
    answer(&mut check, 1..4, true);
    check.discard_answers();
    assert!(check.wants_answer_from(operator(1)));
}

#[test]
fn signature_shows_a_copy_only_if_it_was_made_during_a_wait_that_lasts() {
    let reason = |signed, now| {
        let mut check = start(Some(HistoryGap::Older));
        poll(&mut check, 9);
        prove_signature(&mut check, signed, now);
        check.open_gap().map(|gap| gap.reason)
    };
    let expected = [HistoryGap::Forgotten, HistoryGap::Shared, HistoryGap::Forgotten].map(Some);
    assert_eq!([reason(9, 10), reason(10, 10), reason(10, 11)], expected);
}

#[test]
fn clock_jump_continues_only_a_wait_that_had_not_ended() {
    let reasons = [10, 11].map(|before| {
        let mut check = start(Some(HistoryGap::Older));
        poll(&mut check, 9);
        check.restart_after_clock_jump(Epoch::new(before), Epoch::new(30));
        check.open_gap().map(|gap| gap.reason)
    });
    assert_eq!(reasons, [Some(HistoryGap::Older), Some(HistoryGap::Paused)]);
}

#[test]
fn reports_about_other_validators_are_requested_again() {
    let mut check = start(None);
    check.decided = LatestEpochs::default();
    watch(&mut check, 9, |_| Activity::Silent);
    assert_eq!(check.epoch_needing_report(Epoch::new(9)), None);
    check.forget_activity();
    assert_eq!(check.epoch_needing_report(Epoch::new(9)), Some(Epoch::new(8)));
}

#[test]
fn ended_bound_of_new_key_shares_does_not_return_when_answers_are_discarded() {
    let mut check = start(Some(HistoryGap::Renewed));
    check.set_first_epoch(Some(Epoch::new(20)));
    poll(&mut check, 20);
    assert_eq!(limits(&check), (20, Some(16)));

    answer_all(&mut check, 9, Some(20));
    poll(&mut check, 21);
    assert_eq!(limits(&check), (20, None));

    check.discard_answers();
    poll(&mut check, 21);
    assert_eq!(limits(&check), (20, None));
}

#[test]
fn sleep_before_the_answers_arrive_turns_a_restart_into_a_pause_if_it_skips_an_epoch() {
    for (now, needed, last) in [(10, 2, 10), (11, 3, 12)] {
        let mut check = start(None);
        check.restart_after_clock_jump(Epoch::new(9), Epoch::new(now));

        let expected = SigningReadiness::Asking { heard: 0, needed, last: Epoch::new(last) };
        assert_eq!(poll(&mut check, now), expected, "woke up in epoch {now}");
    }
}

/// Start of one of four operators, whose last decision is as old as its last attestation. Izar
/// begins in epoch 20.
fn start_with_izar(signed: u64, used_until: u64, now: u64) -> SigningGate {
    let mut mark = RollbackMarker::new(String::new(), 1, Epoch::new(signed));
    mark.used_until = Epoch::new(used_until);
    let history = OpenedHistory { gap: None, slashed: 0, mark };
    let mut check = SigningGate::new(4, Threshold::default_for(4), &history, Epoch::new(now));
    check.set_izar(Epoch::new(20));
    check.see_signed_decision(Epoch::new(signed));
    check
}

// Shows: idle-restart
#[test]
fn idle_cluster_needs_answers_but_no_silence_after_izar() {
    for (name, used_until, answers, first) in [
        ("restart", 899, 2, 900),
        ("restart with one answer", 900, 1, 901),
        ("outage of the whole cluster", 898, 3, 900),
        ("outage, and one operator stays off", 898, 2, 902),
    ] {
        let mut check = start_with_izar(25, used_until, 900);
        answer(&mut check, 1..=answers, true);
        for now in 900..905 {
            poll(&mut check, now);
            let epoch = Epoch::new(now);
            assert_eq!(check.may_sign(epoch), now >= first, "{name}, epoch {now}");
            assert!(!check.awaits_silence(epoch), "{name}");
            assert_eq!(check.epoch_needing_report(epoch), None, "{name}");
        }
    }
}

#[test]
fn only_a_doppelganger_that_was_seen_closes_the_gate_at_izar() {
    for (chain, before, first) in [
        (Activity::Silent, SigningReadiness::Ready, 20),
        (Activity::Attested, SigningReadiness::Watching { attested: true }, 21),
    ] {
        let mut check = start_with_izar(10, 0, 19);
        answer(&mut check, 1..4, true);
        assert_eq!(poll(&mut check, 19), SigningReadiness::Watching { attested: false });
        assert_eq!(watch(&mut check, 19, |_| chain), before);
        for now in 20..24 {
            assert_eq!(check.may_sign(Epoch::new(now)), now >= first, "{chain:?}, epoch {now}");
        }
    }
}

#[test]
fn refused_source_is_checked_again_without_a_duty_after_izar() {
    let mut check = start_with_izar(30, 30, 30);
    answer(&mut check, 1..4, true);
    check.see_source(Epoch::new(27), Epoch::new(30));
    check.see_refused_source(Epoch::new(27));
    assert_eq!(poll(&mut check, 30), SigningReadiness::SourceBehind);
    assert_eq!([30, 31].map(|now| check.wants_source(Epoch::new(now))), [false, true]);

    check.see_source(Epoch::new(30), Epoch::new(31));
    assert!(ready(&check, 31) && !check.wants_source(Epoch::new(32)));
}

#[test]
fn marker_keeps_its_last_use_across_starts_unless_that_is_in_the_future() {
    for (used_until, kept) in [(0, 0), (30, 30), (31, 0)] {
        let mut db = crate::SlashingDb::in_memory(hearth_types::Root::new([7; 32])).unwrap();
        let mut mark = db.open_history(None, Epoch::new(9)).unwrap().mark;
        mark.used_until = Epoch::new(used_until);
        let json = serde_json::to_string(&mark).unwrap();
        assert_eq!(json.contains("used_until"), used_until > 0);

        let stored = serde_json::from_str(&json).unwrap();
        let opened = db.open_history(Some(&stored), Epoch::new(30)).unwrap();
        assert_eq!(opened.mark.used_until, Epoch::new(kept));
    }
}
