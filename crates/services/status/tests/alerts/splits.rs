//! A cluster that signs with splits after Izar: what its owner is reminded of, and its health.

use hearth_api::alerts::Severity::{self, Critical, Warning};
use hearth_api::duty::DutyRecord;
use hearth_api::health::HealthState::{self, Degraded, Healthy, NotSigning};
use hearth_api::izar::IzarChoice::{Keep, NotOwner};
use hearth_api::key_registration::{KeyOrigin, KeyStage};
use hearth_api::readiness::Readiness;
use hearth_api::tasks::TaskSubject;
use hearth_api::xmss_splits::{
    OfferView, SigningEpochs, SplitCode, SplitSigning, SplitSummary, SplitView, SplitsView,
    TableState, TrialOperator, TrialView,
};
use hearth_status::{FeeEvent, NodeVerdict, node_verdict};
use hearth_types::{DAY_MS, DutyKind, Epoch, ForkName, MINUTE_MS, Root, Slot, ValidatorIndex};

use super::izar::{IZAR_MS, KEY, NOW_MS, Staker};
use super::{CLUSTER, SLOT_MS, record};

const EPOCH_MS: u64 = 32 * SLOT_MS;
const AFTER_MS: u64 = IZAR_MS + DAY_MS;

/// A ready split that signs from this day after Izar until that one.
fn split(from_day: u64, until_day: u64) -> SplitView {
    let [from_ms, until_ms] = [from_day, until_day].map(|day| IZAR_MS + day * DAY_MS);
    let [from, until] = [from_ms, until_ms].map(|ms| Epoch::new(ms / EPOCH_MS));
    SplitView {
        hash: Root::new([from_day as u8; 32]),
        summary: SplitSummary {
            validator: KEY,
            index: ValidatorIndex::new(7),
            first_epoch: from,
            epochs: (until.get() - from.get()) as u32,
            from_ms,
            until_ms,
            table_bytes: 1,
        },
        has_registered_key: Some(true),
        operators: Vec::new(),
        table: TableState::Checked,
        signing: SplitSigning {
            is_ready: true,
            epochs: Some(SigningEpochs { from, until, from_ms, until_ms }),
        },
    }
}

fn unready(split: SplitView) -> SplitView {
    SplitView { signing: SplitSigning { is_ready: false, ..split.signing.clone() }, ..split }
}

impl Staker {
    fn with_splits(splits: Vec<SplitView>) -> Self {
        let mut staker = Self::with_izar(Some(Keep), KeyStage::Finalized);
        let view = &mut staker.owner.view;
        view.network.as_mut().unwrap().unknown_from_ms = None;
        view.clusters[0].splits = Some(Box::new(SplitsView { splits, ..SplitsView::default() }));
        for seat in &mut view.clusters[0].seats {
            seat.latest_fork = Some(ForkName::Izar.number());
        }
        staker
    }

    fn splits(&mut self) -> &mut SplitsView {
        self.owner.view.clusters[0].splits.as_mut().unwrap()
    }

    /// Reports a trial signature that these operators answered, and in which those were proven.
    fn try_signing(&mut self, at_ms: u64, answered: &[u8], proven: &[u8]) -> &mut TrialView {
        let operator = |number: &u8| TrialOperator {
            number: *number,
            proven: proven.contains(number),
            ..TrialOperator::default()
        };
        let operators = answered.iter().map(operator).collect();
        self.splits().last_trial.insert(TrialView { at_ms, can_sign: proven.len() >= 3, operators })
    }

    /// Updates the view as the status task does, and returns the open alerts.
    fn open_at(&mut self, now_ms: u64) -> Vec<(String, Severity)> {
        self.splits().is_signing = now_ms >= IZAR_MS;
        self.owner.view.node.stake.is_after_izar = now_ms >= IZAR_MS;
        self.owner.view.at_ms = now_ms;
        self.owner.engine.set_izar_plans(self.plans());
        self.owner.engine.set_operator_states(now_ms, &mut self.owner.view);
        let _told = self.owner.engine.update(now_ms, &self.owner.view);

        let open = self.owner.engine.current().into_iter().filter(|alert| alert.is_open());
        open.map(|alert| (alert.kind.code(), alert.severity)).collect()
    }

    /// Like [`Self::open_at`], after a successful trial signature.
    fn open_after_trial(&mut self, now_ms: u64) -> Vec<(String, Severity)> {
        self.try_signing(now_ms, &ALL, &ALL);
        self.open_at(now_ms)
    }

    fn health(&self) -> (HealthState, String) {
        let health = self.owner.published().health;
        (health.state, health.sentence)
    }
}

const ALL: [u8; 4] = [1, 2, 3, 4];

fn alert(code: &str, severity: Severity) -> Vec<(String, Severity)> {
    vec![(code.to_owned(), severity)]
}

#[test]
fn reminders_follow_the_first_epoch_that_no_ready_split_covers() {
    let no_signer = |severity| alert("izar_no_signer", severity);
    let ending = |severity| alert("split_ending", severity);
    let year = || split(0, 365);
    let day = |day| IZAR_MS + day * DAY_MS;
    for (splits, now_ms, expected, words) in [
        (vec![], NOW_MS, no_signer(Warning), "has no split"),
        (vec![], IZAR_MS - 6 * DAY_MS, no_signer(Critical), "has no split"),
        (vec![], AFTER_MS, no_signer(Critical), "has no split"),
        (vec![unready(year())], NOW_MS, no_signer(Warning), "isn't ready"),
        (vec![split(1, 365)], NOW_MS, no_signer(Warning), "only starts on 2027-02-08 08:00"),
        (vec![year()], NOW_MS, vec![], "default fee recipient"),
        (vec![year()], day(275), vec![], "until 2028-02-07 08:00"),
        (vec![year()], day(276), ending(Warning), "until 2028-02-07"),
        (vec![year()], day(359), ending(Critical), "until 2028-02-07"),
        (vec![year()], day(365), no_signer(Critical), "has no split"),
        (vec![year(), unready(split(365, 730))], day(300), ending(Warning), "until 2028-02-07"),
        (vec![year(), split(366, 730)], day(300), ending(Warning), "until 2028-02-07"),
        (vec![split(365, 730), year()], day(300), vec![], "until 2029-02-06"),
    ] {
        let mut staker = Staker::with_splits(splits);
        assert_eq!(staker.open_after_trial(now_ms), expected, "{words}");
        let shown = staker.shown();
        assert!(shown.text.contains(words), "{}", shown.text);

        let lacks_signer = expected.iter().any(|(code, _)| code == "izar_no_signer");
        assert_eq!(shown.state == Readiness::NotReady, lacks_signer, "{words}");
        assert_eq!(staker.task_about(&TaskSubject::Split).is_some(), !expected.is_empty());
    }
}

#[test]
fn every_operator_hears_of_the_end_of_a_split_unless_the_validator_exits_first() {
    let mut staker = Staker::with_splits(vec![split(0, 30)]);
    staker.choice = Some(NotOwner);
    assert_eq!(staker.open_after_trial(AFTER_MS), alert("split_ending", Warning));

    staker.validator.exit_ms = Some(IZAR_MS + 30 * DAY_MS);
    assert_eq!(staker.open_after_trial(AFTER_MS + 1), []);
}

#[test]
fn each_problem_with_a_split_has_its_alert() {
    fn fetching(minutes: u64, problem: Option<&str>) -> TableState {
        let problem = problem.map(str::to_owned);
        TableState::Fetching { progress_ms: NOW_MS - minutes * MINUTE_MS, problem }
    }
    fn offer(declined_by: Vec<u8>) -> Vec<OfferView> {
        let code = SplitCode { hash: Root::new([1; 32]), words: Vec::new() };
        let accepted_by = vec![2];
        vec![OfferView { from: 2, is_own: false, code, splits: vec![], accepted_by, declined_by }]
    }

    type Change = fn(&mut Staker);
    let cases: [(Change, &[(&str, Severity)]); 10] = [
        (|it| it.splits().splits[0].table = fetching(14, None), &[]),
        (
            |it| it.splits().splits[0].table = fetching(15, None),
            &[("split_table_missing", Warning)],
        ),
        (
            |it| it.splits().splits[0].table = fetching(0, Some("the disk is full")),
            &[("split_table_missing", Warning)],
        ),
        (|it| it.splits().offers = offer(vec![]), &[("split_offered", Warning)]),
        (|it| it.splits().offers = offer(vec![1]), &[]),
        (|it| it.splits().problems = vec!["damaged".into()], &[("splits_unavailable", Warning)]),
        (
            |it| {
                it.splits().splits[0].has_registered_key = Some(false);
                it.status().origin = Some(KeyOrigin::Foreign);
            },
            &[("izar_foreign_key", Critical), ("split_key_differs", Critical)],
        ),
        // The user has compared the words of a split with this key.
        (|it| it.status().origin = Some(KeyOrigin::Foreign), &[]),
        (
            |it| {
                it.status().origin = Some(KeyOrigin::Foreign);
                it.status().stage = KeyStage::Queued;
            },
            &[("izar_foreign_key", Critical)],
        ),
        (
            |it| it.owner.view.clusters[0].seats[3].latest_fork = Some(ForkName::Heze.number()),
            &[("operators_not_ready", Warning)],
        ),
    ];
    for (case, (change, expected)) in cases.into_iter().enumerate() {
        let mut staker = Staker::with_splits(vec![split(0, 365)]);
        change(&mut staker);
        let found = staker.open_after_trial(NOW_MS);
        let found = Vec::from_iter(found.iter().map(|(code, severity)| (code.as_str(), *severity)));
        assert_eq!(found, expected, "case {case}");
    }
}

#[test]
fn idle_cluster_is_only_healthy_after_a_recent_trial_signature() {
    let mut staker = Staker::with_splits(vec![split(0, 365)]);
    let unproven =
        "4 of 4 operators are connected. The next trial signature will show who can sign.";
    staker.open_at(AFTER_MS);
    assert_eq!(staker.health(), (Degraded, unproven.to_owned()));

    let mut now_ms = AFTER_MS;
    for _ in 0..20 {
        now_ms += EPOCH_MS;
        assert_eq!(staker.open_after_trial(now_ms), []);
        assert_eq!(staker.health(), (Healthy, "4 of 4 operators online.".to_owned()));
    }

    // The trials stop. The last one counts for 65 slots, and the alert waits for 13 minutes more.
    for minute in 1..=26 {
        assert_eq!(staker.open_at(now_ms + minute * MINUTE_MS), [], "minute {minute}");
        assert_eq!(staker.health().0, if minute <= 13 { Healthy } else { Degraded });
    }
    assert_eq!(staker.open_at(now_ms + 27 * MINUTE_MS), alert("split_trial_fails", Critical));
    assert_eq!(staker.health().0, NotSigning);
    assert_eq!(node_verdict(&staker.owner.published()), NodeVerdict::Failing);
    assert_eq!(staker.open_after_trial(now_ms + 28 * MINUTE_MS), []);
}

#[test]
fn operator_is_blamed_for_silence_but_not_for_parts_that_did_not_fit() {
    for (answered, expected) in
        [(&ALL[..], vec![]), (&ALL[..3], alert("operator_not_signing", Critical))]
    {
        let mut staker = Staker::with_splits(vec![split(0, 365)]);
        staker.open_after_trial(AFTER_MS);

        let mut open = Vec::new();
        for minute in 1..=20 {
            staker.try_signing(AFTER_MS + minute * MINUTE_MS, answered, &ALL[..3]);
            open = staker.open_at(AFTER_MS + minute * MINUTE_MS);
        }
        assert_eq!(open, expected);
        assert_eq!(staker.owner.published().health.here, 3);
    }
}

#[test]
fn operators_that_sit_out_do_not_count_until_their_floor() {
    // The numbers of operators that sit out, and that only attest.
    for (sitting_out, attesting, state, words) in [
        (1, 0, Degraded, "3 of 4 operators online, none to spare."),
        (2, 0, NotSigning, "2 of 4 operators online, 3 needed."),
        (0, 1, Healthy, "operator 4 will only attest"),
        (0, 2, Degraded, "too few operators can sign a block."),
    ] {
        let mut staker = Staker::with_splits(vec![split(0, 365)]);
        let trial = staker.try_signing(AFTER_MS, &ALL, &ALL);
        for (position, operator) in trial.operators.iter_mut().rev().enumerate() {
            operator.sits_out = position < sitting_out;
            operator.until_ms = Some(AFTER_MS + EPOCH_MS);
            operator.only_attests = position < attesting;
        }
        staker.open_at(AFTER_MS);
        let (found, sentence) = staker.health();
        assert!(found == state && sentence.contains(words), "{found:?}: {sentence}");

        staker.open_at(AFTER_MS + EPOCH_MS);
        assert_eq!(staker.owner.published().health.here, 4);
    }
}

#[test]
fn one_rare_miss_is_reported_for_a_day_but_not_if_the_duty_earns_nothing() {
    for (kind, expected) in [
        (DutyKind::Attester, alert("duties_missed", Warning)),
        (DutyKind::Proposer, alert("duties_missed", Warning)),
        (DutyKind::PayloadAttestation, vec![]),
    ] {
        let mut staker = Staker::with_splits(vec![split(0, 365)]);
        staker.open_after_trial(AFTER_MS);
        let missed = record(AFTER_MS / SLOT_MS, vec![ValidatorIndex::new(7)], true);
        staker.owner.engine.record_duty(&DutyRecord { kind, ..missed });

        for later_ms in [SLOT_MS, DAY_MS] {
            assert_eq!(staker.open_after_trial(AFTER_MS + later_ms), expected, "{kind:?}");
        }
        assert_eq!(staker.open_after_trial(AFTER_MS + DAY_MS + SLOT_MS), []);
    }
}

#[test]
fn block_that_does_not_fit_is_reported_until_one_does() {
    let mut staker = Staker::with_splits(vec![split(0, 365)]);
    for (fits, expected) in [(false, alert("block_unfit", Warning)), (true, vec![])] {
        let event = FeeEvent::BlockBuilt { fits };
        staker.owner.engine.record_fee_event(AFTER_MS, CLUSTER, Slot::new(9), event);
        assert_eq!(staker.open_after_trial(AFTER_MS), expected);
    }
}
