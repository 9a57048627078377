use hearth_api::cluster::{ValidatorDetail, ValidatorStage};
use hearth_api::duty::{DutyOutcome, Mark, OnChain, PLANNED_PAUSE};
use hearth_api::self_report::SelfReport;
use hearth_duties::{DutyEvent, Failure, FailureCode, Stage, ValidatorRecord};
use hearth_slashing::DoppelgangerWait;
use hearth_types::{Duty, DutyKind, Slot, ValidatorIndex, ValidatorPubkey};

use super::super::tests::spec;
use super::*;
use crate::status::membership::tests::{FEATURES, facts, operator};
use crate::status::{ClusterEvent, Finding, Membership, SigningObstacle};

const SLOTS: u64 = 32;
/// Slot in which the node starts: the second one of epoch 10.
const START: u64 = 10 * SLOTS + 1;
const ASKING: SigningReadiness =
    SigningReadiness::Asking { heard: 0, needed: 3, last: Epoch::new(11) };
const ATTESTED: SigningReadiness = SigningReadiness::Watching { attested: true };

const fn waiting(gap: HistoryGap, last: u64) -> SigningReadiness {
    SigningReadiness::Waiting { gap, last: Epoch::new(last) }
}

/// The signing gate's report from a slot.
fn gate(slot: u64, readiness: SigningReadiness) -> ClusterEvent {
    ClusterEvent::SigningReadiness(readiness, spec().slot_start(Slot::new(slot)))
}

fn key(number: u8) -> ValidatorPubkey {
    ValidatorPubkey::new([number; 48])
}

struct Node {
    state: ClusterState,
    view: ClusterView,
}

impl Node {
    fn new(features: &'static [Feature]) -> Self {
        let me = operator(0);
        let nickname = "Maya".into();
        let membership = Membership {
            me,
            operators: 4,
            nickname,
            facts: facts(),
            features,
            signer_in_node: None,
        };
        let view = ClusterView { stage: ClusterStage::Active, ..membership.view() };
        Self { state: ClusterState::new(membership), view }
    }

    /// Updates the view in a slot. Returns whether it shows a calm wait.
    fn is_calm(&mut self, slot: u64, readiness: SigningReadiness) -> bool {
        let spec = spec();
        let now = spec.slot_start(Slot::new(slot));
        self.state.apply_event(
            &mut self.view,
            ClusterEvent::SigningReadiness(readiness, now),
            Some(&spec),
            now,
        );
        self.state.show_wait(&mut self.view, Some(&spec), now);
        self.view.pause.is_some()
    }

    /// The chain shows the result of a vote in which this node took no part.
    fn find_vote(&mut self, slot: u64, is_included: bool) {
        let delays = vec![is_included.then_some(1)];
        let on_chain =
            OnChain { delays, best: Some(1), settled: true, network: None, payload: None };
        let found = Finding::Unseen(
            Duty::attester(Slot::new(slot)),
            vec![ValidatorIndex::new(7)],
            on_chain,
        );
        self.state.apply_finding(&mut self.view, found, Some(&spec()));
    }

    fn apply(&mut self, slot: u64, event: ClusterEvent) {
        let spec = spec();
        self.state.apply_event(
            &mut self.view,
            event,
            Some(&spec),
            spec.slot_start(Slot::new(slot)),
        );
    }

    /// A duty of validator 7 ends on this node without a decision.
    fn fail(&mut self, duty: Duty) {
        let failure =
            Failure { stage: Stage::Agree, code: FailureCode::NoConsensus, detail: String::new() };
        let finished = DutyEvent::Finished {
            duty,
            validators: vec![ValidatorIndex::new(7)],
            failure: Some(failure),
            signers: Vec::new(),
            unheard: Vec::new(),
            fetched_ms: None,
            after_ms: None,
            other_chain: false,
        };
        self.apply(duty.slot.get() + 1, ClusterEvent::Duty(finished));
    }

    /// The registry has these validators in a slot, each with its first epoch.
    fn register(&mut self, slot: u64, members: &[(u8, u64)]) {
        let detail = |(number, _): &(u8, u64)| ValidatorDetail {
            pubkey: key(*number),
            index: None,
            stage: ValidatorStage::Unknown,
            activation_ms: None,
            exit_ms: None,
            paid_out: false,
            fee_recipient: String::new(),
            withdrawal_address: String::new(),
            exit: None,
        };
        let record = |(number, _): &(u8, u64)| ValidatorRecord {
            pubkey: key(*number),
            index: ValidatorIndex::new((*number).into()),
            active: true,
            slashed: false,
            pending_activation: None,
            exit_epoch: None,
            paid_out: false,
        };
        let first_epochs = members.iter().map(|(number, first)| (key(*number), Epoch::new(*first)));
        self.apply(slot, ClusterEvent::Members(members.iter().map(detail).collect()));
        self.apply(slot, ClusterEvent::FirstEpochs(first_epochs.collect()));
        self.apply(slot, ClusterEvent::Validators(members.iter().map(record).collect()));
    }

    fn missed(&self) -> Vec<u64> {
        self.view
            .strip
            .iter()
            .filter(|duty| duty.mark == Mark::Missed)
            .map(|duty| duty.slot.get())
            .collect()
    }

    fn listed(&self) -> Vec<u64> {
        self.view.strip.iter().map(|duty| duty.slot.get()).collect()
    }
}

#[test]
fn wait_after_a_split_has_one_sentence_and_no_duties() {
    let mut node = Node::new(FEATURES);
    assert!(!node.is_calm(START, ASKING), "each start asks for a moment");
    assert!(node.is_calm(START + 2, ASKING));
    let announced = node.view.pause.clone();
    node.find_vote(START - SLOTS, true);
    node.find_vote(START - 1, true);
    for (epoch, readiness) in [(12, ATTESTED), (13, SigningReadiness::Watching { attested: false })]
    {
        assert!(node.is_calm(epoch * SLOTS, readiness));
        assert_eq!((&node.view.pause, node.view.another_signs), (&announced, false));
    }

    assert!(!node.is_calm(13 * SLOTS + 1, SigningReadiness::Ready));
    node.find_vote(12 * SLOTS, false);
    node.find_vote(13 * SLOTS + 2, false);
    assert_eq!(node.listed(), [13 * SLOTS + 2]);
    let spec = spec();
    assert_eq!(node.state.take_results(&spec, start_of(&spec, Epoch::new(14))).len(), 1);
}

#[test]
fn first_wait_is_shown_as_soon_as_another_operator_reports_it() {
    for (reason, is_shown) in [(IdleReason::SlashingProtection, true), (IdleReason::Fault, false)] {
        let mut node = Node::new(FEATURES);
        node.view.seats[1].self_report = Some(reason.into());
        assert_eq!(node.is_calm(START, ASKING), is_shown, "{reason:?}");
    }
}

#[test]
fn program_that_keeps_signing_ends_the_calm_and_its_votes_never_count() {
    for (name, is_found, slot, readiness) in [
        ("in a block", true, 11 * SLOTS + 5, ASKING),
        ("by the signing gate", false, 14 * SLOTS, ATTESTED),
    ] {
        let mut node = Node::new(FEATURES);
        node.is_calm(START, ASKING);
        assert!(node.is_calm(slot - 1, readiness), "{name}");
        node.find_vote(11 * SLOTS, is_found);
        assert!(!node.is_calm(slot, readiness) && node.view.another_signs, "{name}");
        assert!(
            node.view.refuses.as_ref().is_some_and(|it| it.starts_with("the cluster is waiting")),
            "{name}"
        );
        node.is_calm(20 * SLOTS, ATTESTED);
        node.find_vote(19 * SLOTS, true);
        assert!(node.listed().is_empty(), "{name}");
    }
}

#[test]
fn duty_of_a_handover_never_counts_even_if_it_ends_before_the_view_is_updated() {
    let mut node = Node::new(FEATURES);
    node.apply(START, gate(START, ASKING));
    node.fail(Duty::attester(Slot::new(START + 1)));

    node.is_calm(START + 3, ASKING);
    node.fail(Duty::attester(Slot::new(START + SLOTS)));
    assert_eq!(node.listed(), [0; 0]);
}

#[test]
fn handover_ends_when_the_gate_opened_however_late_the_view_is_updated() {
    const OPENS: u64 = 13 * SLOTS;
    for (name, last_update, handled) in [
        ("the view is old", START + 2, OPENS),
        ("the gate's report is old", OPENS + 9, OPENS + 9),
        ("both are", START + 2, OPENS + 9),
    ] {
        let mut node = Node::new(FEATURES);
        node.is_calm(START, ASKING);
        let updated_at = spec().slot_start(Slot::new(last_update));
        node.state.show_wait(&mut node.view, Some(&spec()), updated_at);
        node.apply(handled, gate(OPENS, SigningReadiness::Ready));

        [OPENS - 1, OPENS + 1].into_iter().for_each(|slot| node.find_vote(slot, false));
        assert_eq!(node.missed(), [OPENS + 1], "{name}");
    }
}

#[test]
fn wait_is_calm_only_until_its_announced_end_and_hides_no_miss() {
    for features in [FEATURES, &[Feature::OperatorKey]] {
        let mut node = Node::new(features);
        node.find_vote(1, true);
        assert!(node.is_calm(START, waiting(HistoryGap::Paused, 11)));
        let names_key =
            node.view.pause.as_ref().is_some_and(|pause| pause.contains("operator key"));
        assert_eq!(names_key, features != FEATURES);
        assert!(node.is_calm(12 * SLOTS - 1, waiting(HistoryGap::Paused, 12)));
        assert!(!node.is_calm(12 * SLOTS + REPORT_SLOTS, waiting(HistoryGap::Paused, 13)));
        assert!(node.view.refuses.is_some());
        for slot in [START - 1, START + 1, 12 * SLOTS + 1] {
            node.find_vote(slot, false);
        }
        assert_eq!(node.listed(), [1, START - 1, START + 1, 12 * SLOTS + 1]);
    }
}

#[test]
fn duties_that_the_chain_lacks_in_the_wait_after_a_restart_are_missed() {
    let mut node = Node::new(FEATURES);
    node.find_vote(1, true);
    node.is_calm(START, ASKING);
    assert!(node.is_calm(START + 9, ASKING));
    let block = Duty { slot: Slot::new(START + 4), kind: DutyKind::Proposer };
    let [lost, done] = [3, 5].map(|slots| Duty::attester(Slot::new(START + slots)));
    [lost, block, done].into_iter().for_each(|duty| node.fail(duty));
    node.find_vote(START + 5, true);
    node.find_vote(START - 1, false);

    assert_eq!(node.missed(), [START - 1, START + 3, START + 4]);
    let log = node.state.duty_log();
    let is_planned = |outcome: &DutyOutcome| matches!(outcome, DutyOutcome::Missed { code, .. } if code == PLANNED_PAUSE);
    assert_eq!(log.newest_first().filter(|duty| is_planned(&duty.outcome)).count(), 3);
    assert!(!log.skips_duty(&spec(), block) && !log.skips_epoch(&spec(), Epoch::new(10)));
}

#[test]
fn restart_is_no_handover_although_the_history_loads_late() {
    let mut earlier = Node::new(FEATURES);
    earlier.find_vote(1, true);
    let past = earlier.state.duty_log().newest_first().cloned().collect();

    let mut node = Node::new(FEATURES);
    node.is_calm(START, ASKING);
    node.state.apply_finding(&mut node.view, Finding::Past(past), Some(&spec()));
    node.is_calm(START + 9, ASKING);
    node.find_vote(START - 1, false);
    node.fail(Duty::attester(Slot::new(START + 3)));
    assert_eq!(node.missed(), [START - 1, START + 3]);
}

#[test]
fn suspicion_of_another_program_hides_misses_only_after_its_vote_in_a_block() {
    for (has_voted, expected) in [(false, &[START + 1, START + 40][..]), (true, &[])] {
        let mut node = Node::new(FEATURES);
        node.find_vote(1, true);
        node.is_calm(START, ATTESTED);
        node.find_vote(START + 1, has_voted);
        node.state.show_wait(
            &mut node.view,
            Some(&spec()),
            spec().slot_start(Slot::new(START + 41)),
        );
        assert!(node.view.another_signs);
        node.fail(Duty::attester(Slot::new(START + 40)));
        assert_eq!(node.missed(), expected);
    }
}

#[test]
fn first_wait_that_outlasts_its_end_without_another_program_has_misses() {
    let mut node = Node::new(FEATURES);
    for slot in [START, 14 * SLOTS, 15 * SLOTS + 1] {
        node.is_calm(slot, SigningReadiness::Watching { attested: false });
    }
    [13 * SLOTS, 15 * SLOTS].into_iter().for_each(|slot| node.find_vote(slot, false));
    assert_eq!(node.missed(), [15 * SLOTS]);
}

#[test]
fn wait_says_until_when_the_cluster_does_not_sign_if_the_others_are_too_few() {
    let at = |epoch| start_of(&spec(), Epoch::new(epoch));
    let now = spec().slot_start(Slot::new(START));
    // The wait of this node ends with epoch 12. Each peer that waits may name its end.
    for (name, features, peers, resumes, start) in [
        ("alone", FEATURES, &[][..], None, "This node is waiting until {time} as a precaution"),
        (
            "with one peer",
            FEATURES,
            &[Some(14)],
            Some(12),
            "The cluster can't sign until {time} and",
        ),
        (
            "with two",
            FEATURES,
            &[Some(14), Some(13)],
            Some(13),
            "The cluster can't sign until {time} and",
        ),
        (
            "they end early",
            FEATURES,
            &[Some(11); 3],
            Some(12),
            "The cluster can't sign until {time} and",
        ),
        ("no end", FEATURES, &[None; 2], Some(12), "The cluster can't sign until {time} or later"),
        (
            "committee",
            &[Feature::OperatorKey],
            &[None],
            Some(12),
            "The committee can't sign until {time} and",
        ),
    ] {
        let mut node = Node::new(features);
        node.find_vote(1, true);
        for (seat, end) in node.view.seats.iter_mut().rev().zip(peers) {
            let until_ms = end.map(|epoch| at(epoch).get());
            seat.state = OperatorState::NotSigning;
            seat.self_report =
                Some(SelfReport { until_ms, ..IdleReason::SlashingProtection.into() });
        }
        assert!(node.is_calm(START, waiting(HistoryGap::Paused, 11)), "{name}");
        assert_eq!(node.view.resumes_ms, resumes.map(|epoch| at(epoch).get()), "{name}");
        let start = start.replace("{time}", &format_time_of_day(at(resumes.unwrap_or(12)), now));
        assert!(
            node.view.pause.as_ref().is_some_and(|it| it.starts_with(&start)),
            "{name}: {:?}",
            node.view.pause
        );
    }
}

#[test]
fn reactivated_committee_shows_its_wait_for_the_next_epoch() {
    for (members, waits) in [(&[(1, 11), (2, 11)], true), (&[(1, 2), (2, 11)], false)] {
        let mut node = Node::new(&[Feature::OperatorKey]);
        node.register(START, members);
        assert_eq!(node.is_calm(START, SigningReadiness::Ready), waits);
        assert_eq!(node.view.resumes_ms, waits.then(|| start_of(&spec(), Epoch::new(11)).get()));
        assert!(!node.is_calm(11 * SLOTS, SigningReadiness::Ready));
    }
}

#[test]
fn committee_names_a_validator_that_waits_for_its_old_client_and_counts_the_duties_of_the_others() {
    let mut node = Node::new(&[Feature::OperatorKey]);
    node.register(START, &[(1, 2), (7, 2)]);
    for (wait, is_confirmed) in [
        (DoppelgangerWait::AwaitingReport, None),
        (DoppelgangerWait::AttestedWhileOff, None),
        (DoppelgangerWait::Suspected, Some(false)),
        (DoppelgangerWait::Confirmed, Some(true)),
    ] {
        node.apply(START, ClusterEvent::DoppelgangerWaits([(key(7), wait)].into()));
        assert!(!node.is_calm(START, ATTESTED));
        assert_eq!(
            (&node.view.refuses, node.view.another_signs, node.view.waiting_validators),
            (&None, false, 1)
        );
        let shown =
            node.view.doppelganger.as_ref().map(|it| (it.validator.as_str(), it.is_confirmed));
        assert_eq!(shown, is_confirmed.map(|is_confirmed| ("7", is_confirmed)), "{wait:?}");

        let counted = [1, 7]
            .map(|index| node.state.tenures().covers(ValidatorIndex::new(index), Slot::new(START)));
        assert_eq!(counted, [true, is_confirmed.is_none()], "{wait:?}");
    }
    assert_eq!(node.state.duty_log.foreign_period, None);
}

#[test]
fn committee_that_keeps_waiting_for_its_beacon_node_says_so() {
    let mut node = Node::new(&[Feature::OperatorKey]);
    node.register(START, &[(1, 2)]);
    for slot in START..START + 3 {
        assert_eq!(node.view.refuses, None);
        node.is_calm(slot, SigningReadiness::Watching { attested: false });
    }
    assert_eq!(node.view.refuses, Some(text!("refuses.watching")));
}

#[test]
fn validator_misses_no_duty_before_its_first_epoch_with_another_program_or_after_it_has_left() {
    let mut node = Node::new(&[Feature::OperatorKey]);
    node.register(START, &[(1, 2), (2, 11), (3, 2), (7, 2)]);
    node.apply(
        START + 4,
        ClusterEvent::DoppelgangerWaits([(key(3), DoppelgangerWait::Suspected)].into()),
    );
    node.apply(START + 5, ClusterEvent::DoppelgangerWaits([].into()));
    node.register(START + 8, &[(1, 2), (2, 11), (3, 2)]);

    // Validator 9 left before this start.
    let all = [1, 2, 3, 7, 9].map(ValidatorIndex::new);
    for (slot, expected) in [
        (START + 4, &[1, 7][..]),
        (START + 7, &[1, 3, 7]),
        (START + 8, &[1, 3]),
        (11 * SLOTS, &[1, 2, 3]),
    ] {
        let on_chain = OnChain {
            delays: vec![None; all.len()],
            best: Some(1),
            settled: true,
            network: None,
            payload: None,
        };
        let found = Finding::Unseen(Duty::sync_message(Slot::new(slot)), all.to_vec(), on_chain);
        node.state.apply_finding(&mut node.view, found, Some(&spec()));
        let record = node.state.duty_log().newest_first().next().unwrap();
        assert_eq!(
            Vec::from_iter(record.validators.iter().map(|index| index.get())),
            expected,
            "slot {slot}"
        );
    }
    node.fail(Duty::attester(Slot::new(START + 9)));
    node.find_vote(START + 10, false);
    assert_eq!(node.missed(), [START + 4, START + 7, START + 8, 11 * SLOTS]);

    let owes = |epoch| {
        all.map(|index| node.state.tenures().covers_epoch(&spec(), index, Epoch::new(epoch)))
    };
    assert_eq!(
        [10, 11].map(owes),
        [[true, false, false, false, false], [true, true, true, false, false]]
    );
}

#[test]
fn wait_with_a_sign_of_a_fault_is_not_calm() {
    let restored = waiting(HistoryGap::Restored, 13);
    for (name, readiness, offline, is_disk_full, expected) in [
        ("restored", restored, 0, false, true),
        ("restored, and the others are too few", restored, 1, false, false),
        ("restored on a full disk", restored, 0, true, false),
        ("restored while the clock was ahead", waiting(HistoryGap::Restored, 900), 0, false, false),
        ("split, and one is offline", ATTESTED, 1, false, true),
        ("split, and two are offline", ATTESTED, 2, false, false),
        ("lost history", waiting(HistoryGap::Gone, 11), 0, false, false),
        ("second signer", waiting(HistoryGap::Shared, 11), 0, false, false),
        ("switch without a plan", waiting(HistoryGap::Renewed, 11), 0, false, false),
        ("slashed", SigningReadiness::Halted { slashed: 1 }, 0, false, false),
    ] {
        let mut node = Node::new(FEATURES);
        node.view
            .seats
            .iter_mut()
            .rev()
            .take(offline)
            .for_each(|seat| seat.state = OperatorState::Offline);
        node.state
            .obstacles
            .extend(is_disk_full.then(|| (SigningObstacle::Record, "full".to_owned())));
        assert_eq!(node.is_calm(START, readiness), expected, "{name}");
        assert!(node.view.refuses.is_some() && !node.view.another_signs, "{name}");
    }
}

#[test]
fn wait_after_a_restore_is_not_calm_while_a_needed_operator_cannot_sign() {
    for (reason, expected) in [
        (None, false),
        (Some(IdleReason::Syncing), false),
        (Some(IdleReason::Fault), false),
        (Some(IdleReason::SlashingProtection), true),
    ] {
        let mut node = Node::new(FEATURES);
        node.view.seats[3].state = OperatorState::NotSigning;
        node.view.seats[3].self_report = reason.map(Into::into);
        assert_eq!(node.is_calm(START, waiting(HistoryGap::Restored, 13)), expected, "{reason:?}");
    }
}
