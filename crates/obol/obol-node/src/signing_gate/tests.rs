//! Timing of one node's signing gate.

use hearth_slashing::{Gap, HistoryGap, RollbackMarker, StoredGap};
use hearth_testkit::{chain_spec, operator};
use hearth_types::{
    Activity, ForkName, ForkSchedule, ForkVersion, ScheduledFork, SigningRoot, Threshold,
    UnsignedAttestation, ValidatorPubkey,
};

use super::*;

const SLOT_MS: u64 = 12_000;

fn spec() -> ChainSpec {
    chain_spec(ForkName::Fulu, 32)
}

/// Time in the second half of the first slot of an epoch, when no duty is due.
fn start_of(epoch: u64) -> UnixMillis {
    spec().slot_start(spec().first_slot(Epoch::new(epoch))).saturating_add(SLOT_MS / 2)
}

/// Check of a node that starts in an epoch, and has a decision of it.
fn started(epoch: u64, reason: Option<HistoryGap>) -> SigningGateScheduler {
    started_on(&spec(), epoch, reason)
}

fn started_on(spec: &ChainSpec, epoch: u64, reason: Option<HistoryGap>) -> SigningGateScheduler {
    let threshold = Threshold::default_for(4);
    let epoch_now = Epoch::new(epoch);
    let cluster = Cluster { me: operator(0), operators: 4, threshold, validators: BTreeMap::new() };
    let gap = reason.map(|reason| StoredGap::Open(Gap::new(reason, epoch_now)));
    let mark = RollbackMarker::new(String::new(), 1, epoch_now);
    let history = OpenedHistory { gap, slashed: 0, mark };
    let last_agreed = Some(spec.first_slot(epoch_now));
    SigningGateScheduler::new(
        &cluster,
        spec,
        &history,
        last_agreed,
        ClockReading { now: start_of(epoch), monotonic_ms: 0 },
    )
}

/// The same after all peers have answered.
fn signing(epoch: u64) -> SigningGateScheduler {
    let mut task = started(epoch, None);
    task.answer(None);
    task.pass(0);
    assert_eq!(task.take_readiness_change(), Some(SigningReadiness::Ready));
    task
}

impl SigningGateScheduler {
    /// Checks after some time, with a clock that others confirm. Returns whether it has jumped.
    fn pass(&mut self, ms: u64) -> bool {
        let now = self.last_poll.now.saturating_add(ms);
        self.check_at(now, ms, now)
    }

    fn check_at(&mut self, now: UnixMillis, passed_ms: u64, elsewhere: UnixMillis) -> bool {
        let has_jumped = self.poll(
            ClockReading { now, monotonic_ms: self.last_poll.monotonic_ms + passed_ms },
            elsewhere,
        );
        if self.begin_fence_write().is_some() {
            self.end_fence_write(true);
        }
        has_jumped
    }

    /// Checks in each slot until this time. The others show a time that is `behind_ms` earlier.
    fn run_until(&mut self, end: UnixMillis, behind_ms: u64) {
        while self.last_poll.now < end {
            let now = self.last_poll.now.saturating_add(SLOT_MS);
            assert!(!self.check_at(now, SLOT_MS, now.saturating_sub(behind_ms)));
        }
    }

    /// Answers all due queries, and returns them.
    fn answer(&mut self, forgotten: Option<u64>) -> Vec<Vec<u8>> {
        let statement = PeerStatement {
            storing_since: Epoch::new(0),
            is_history_settled: true,
            latest_lost_epoch: forgotten.map(Epoch::new),
        };
        let (peers, questions): (Vec<_>, Vec<_>) = self.begin_due_queries().into_iter().unzip();
        peers.into_iter().for_each(|peer| self.end_query(peer, Some(statement)));
        questions
    }

    fn signs(&self) -> bool {
        self.rules.may_sign(self.epoch())
    }
}

#[test]
fn signing_node_queries_its_peers_a_slot_after_the_start_and_then_once_an_epoch() {
    let mut task = signing(9);
    assert!(task.answer(None).is_empty());
    for (until, after) in
        [(start_of(9).saturating_add(SLOT_MS), 7), (start_of(10), 8), (start_of(11), 9)]
    {
        task.run_until(until, 0);
        assert_eq!(task.answer(None), vec![encode_history_query(Slot::new(after * 32)); 3]);
        task.pass(SLOT_MS);
        assert!(task.answer(None).is_empty(), "once");
    }
}

#[test]
fn history_with_a_gap_asks_for_everything() {
    assert_eq!(started(9, None).answer(None), vec![encode_history_query(Slot::new(8 * 32)); 3]);
    assert_eq!(
        started(9, Some(HistoryGap::Moved)).answer(None),
        vec![encode_history_query(Slot::new(0)); 3]
    );
}

#[test]
fn clock_drift_is_no_jump_and_a_step_of_a_minute_is_one() {
    let mut task = signing(9);
    for _ in 0..40 * 24 * 60 {
        let now = task.last_poll.now.saturating_add(60_003); // 50 ppm.
        assert!(!task.check_at(now, 60_000, now));
    }
    assert!(task.rules.is_history_settled(task.epoch()));
    let now = task.last_poll.now.saturating_add(61_000);
    assert!(
        task.check_at(now, GATE_POLL_INTERVAL_MS, now)
            && !task.rules.is_history_settled(task.epoch())
    );
}

#[test]
fn sleep_is_noticed_even_if_the_elapsed_time_includes_it() {
    for (name, seconds, noticed) in [("slow computer", 59, false), ("sleep", 61, true)] {
        let mut task = signing(9);
        assert_eq!((task.pass(seconds * 1_000), task.signs()), (noticed, !noticed), "{name}");
    }
}

#[test]
fn repeated_replies_are_stored_once_and_queries_slow_down() {
    let mut task = started(9, Some(HistoryGap::New));
    let mut asked = 0;
    for _ in 0..600 {
        if task.begin_query(operator(1)).is_some() {
            asked += 1;
            assert_eq!(task.begin_reply(operator(1), Agreements::default()), None);
            task.end_query(operator(1), None);
        }
        task.pass(1_000);
    }
    assert_eq!(task.pending_decisions.len(), 1);
    assert!((20..40).contains(&asked), "{asked} questions in ten minutes");
}

#[test]
fn only_decisions_from_before_the_start_or_the_end_of_the_wait_are_closed() {
    for (reason, last) in [(None, 9 * 32), (Some(HistoryGap::Moved), 11 * 32 - 1)] {
        let mut task = started(9, reason);
        task.answer(None);
        task.pass(0);
        let blocks =
            (0..400).map(|slot| (ValidatorPubkey::new([1; 48]), Slot::new(slot))).collect();
        let closed = task.begin_reply(operator(1), Agreements { votes: Vec::new(), blocks });
        assert_eq!(closed.unwrap().last_slot(), Some(Slot::new(last)), "{reason:?}");
    }
}

// Shows: split-bound
#[test]
fn new_history_is_confirmed_only_by_answers_with_a_stored_vote_of_the_cluster() {
    let validator = ValidatorPubkey::new([1; 48]);
    let voted = |epoch: u64| {
        let source = Epoch::new(epoch - 1);
        let target = Epoch::new(epoch);
        let slot = spec().first_slot(target);
        let vote = UnsignedAttestation { slot, source, target, root: SigningRoot::new([1; 32]) };
        Agreements { votes: vec![(validator, vote)], blocks: Vec::new() }
    };
    let proposed = Agreements { votes: Vec::new(), blocks: vec![(validator, Slot::new(8 * 32))] };
    for (name, agreed, signs) in [
        ("no decision", Agreements::default(), false),
        ("a block", proposed, false),
        ("a vote after the start, which is not stored", voted(10), false),
        ("a vote", voted(8), true),
    ] {
        let mut task = started(9, Some(HistoryGap::New));
        let statement = PeerStatement {
            storing_since: Epoch::new(3),
            is_history_settled: true,
            latest_lost_epoch: None,
        };
        for peer in (1..4).map(operator) {
            task.begin_reply(peer, agreed.clone());
            task.end_query(peer, Some(statement));
        }
        task.pass(0);
        assert_eq!(task.signs(), signs, "{name}");
    }
}

#[test]
fn gap_stays_open_while_a_reply_is_stored() {
    let mut task = started(9, None);
    task.answer(None);
    task.begin_reply(operator(1), Agreements::default());
    assert!(task.begin_fence_write().is_none());
    task.end_query(operator(1), None);
    assert!(task.begin_fence_write().is_some());
}

#[test]
fn fence_waits_while_the_clock_may_be_ahead() {
    // The true epoch is 9.
    let mut task = started(500, Some(HistoryGap::Moved));
    let ahead_ms = start_of(500).millis_since(start_of(9));
    task.run_until(start_of(501), ahead_ms);
    assert!(!task.is_blocked_by_clock(), "it waits in any case");
    task.run_until(start_of(600), ahead_ms);
    assert!(
        task.is_blocked_by_clock() && task.rules.fence_epoch() == Epoch::new(0),
        "however long it lasts"
    );
    assert!(task.check_at(start_of(109), GATE_POLL_INTERVAL_MS, start_of(109)), "corrected");
    assert!(!task.is_blocked_by_clock() && task.rules.fence_epoch() == Epoch::new(111));

    let mut task = started(9, None);
    task.run_until(start_of(30), u64::MAX);
    assert!(task.is_blocked_by_clock(), "no connection");
    task.check_at(start_of(30), 0, start_of(9).saturating_sub(MAX_CLOCK_LEAD_MS + SLOT_MS / 2));
    assert_eq!(task.rules.fence_epoch(), Epoch::new(10), "blocks were missing");
    assert_eq!(
        task.unrecorded_until(Epoch::new(10)),
        Slot::new(30 * 32 - 1),
        "a copy may have signed"
    );
}

#[test]
fn clock_that_was_ahead_at_the_start_restarts_the_queries() {
    for (name, mut task) in [("waiting", started(500, None)), ("signing", signing(500))] {
        task.rules.see_decision(Epoch::new(9));
        assert!(task.check_at(start_of(9), SLOT_MS, start_of(9)) && !task.signs(), "{name}");
        let statement = PeerStatement {
            storing_since: Epoch::new(0),
            is_history_settled: true,
            latest_lost_epoch: None,
        };
        (1..3).for_each(|peer| task.end_query(operator(peer), Some(statement)));
        task.pass(GATE_POLL_INTERVAL_MS);
        assert!(!task.signs(), "{name}: the third peer has half a slot to reply");
        task.pass(SLOT_MS / 2);
        assert!(task.signs(), "{name}");
    }
}

// Shows: running-charon
#[test]
fn signing_copy_found_before_the_end_extends_the_wait() {
    let mut task = started(9, None);
    let waiting = |gap, last| Some(SigningReadiness::Waiting { gap, last: Epoch::new(last) });
    task.answer(Some(9));
    task.pass(SLOT_MS);
    assert_eq!(task.take_readiness_change(), waiting(HistoryGap::Forgotten, 10));
    assert!(task.answer(None).is_empty(), "all have replied");
    task.run_until(start_of(11).saturating_sub(SLOT_MS), 0);
    assert_eq!(task.answer(Some(10)).len(), 3, "the replies are outdated");
    task.pass(SLOT_MS);
    assert_eq!(task.take_readiness_change(), waiting(HistoryGap::Shared, 11));
    task.run_until(start_of(12).saturating_sub(SLOT_MS), 0);
    assert_eq!(task.answer(None).len(), 3);
    task.rules.see_decision(Epoch::new(11));
    task.pass(SLOT_MS);
    assert_eq!(task.take_readiness_change(), Some(SigningReadiness::Ready), "the copy has stopped");
}

#[test]
fn idle_cluster_needs_a_report_in_each_epoch_and_shows_only_a_late_one() {
    let mut task = signing(9);
    let report = |task: &mut SigningGateScheduler| {
        let now = task.epoch();
        let asked = std::iter::from_fn(|| {
            let past = task.rules.epoch_needing_report(now)?;
            task.rules.see_activity(past, now, Some(Activity::Silent));
            Some(past.get())
        });
        asked.collect::<Vec<_>>()
    };
    for (epoch, asked) in [(10, &[][..]), (11, &[10]), (12, &[11, 10]), (13, &[12, 11])] {
        task.run_until(start_of(epoch), 0);
        assert_eq!(task.take_readiness_change(), None);
        assert_eq!((report(&mut task).as_slice(), task.signs()), (asked, true));
    }
    task.run_until(start_of(14).saturating_add(REPORT_GRACE_SLOTS * SLOT_MS), 0);
    assert_eq!(task.take_readiness_change(), Some(SigningReadiness::Watching { attested: false }));
}

/// A chain that crosses Izar in epoch 12.
fn izar_spec() -> ChainSpec {
    let forks = [(ForkName::Heze, 0), (ForkName::Izar, 12)].map(|(name, epoch)| ScheduledFork {
        name,
        epoch: Epoch::new(epoch.into()),
        version: ForkVersion::new([epoch; 4]),
    });
    let forks = ForkSchedule::new(forks.into(), Epoch::FAR_FUTURE).unwrap();
    ChainSpec::new(spec().genesis_time, spec().genesis_validators_root, SLOT_MS, 32, forks).unwrap()
}

// Shows: idle-restart
#[test]
fn gate_stays_open_across_izar_and_reopens_after_a_sleep_without_any_report() {
    let mut task = started_on(&izar_spec(), 11, None);
    task.answer(None);
    task.pass(0);
    assert_eq!(task.take_readiness_change(), Some(SigningReadiness::Ready));
    assert_eq!(task.take_epoch_in_use(), None, "before the fork");

    let mut in_use = Vec::new();
    while task.last_poll.now < start_of(15) {
        task.pass(SLOT_MS);
        assert!(task.signs() && task.take_readiness_change().is_none());
        in_use.extend(task.take_epoch_in_use().map(Epoch::get));
    }
    assert_eq!(in_use, [12, 13, 14, 15]);

    assert!(task.check_at(start_of(700), GATE_POLL_INTERVAL_MS, start_of(700)) && !task.signs());
    assert_eq!(task.take_epoch_in_use(), None, "a restart would end the pause");
    assert_eq!(task.answer(None).len(), 3);
    task.pass(0);
    assert_eq!((task.signs(), task.take_epoch_in_use()), (true, Some(Epoch::new(700))));
}
