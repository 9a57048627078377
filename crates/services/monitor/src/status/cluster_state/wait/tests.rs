use hearth_api::cluster::{ValidatorDetail, ValidatorStage};
use hearth_api::duty::OnChain;
use hearth_types::{Duty, Slot, ValidatorIndex, ValidatorPubkey};

use super::super::tests::spec;
use super::*;
use crate::status::membership::tests::{FEATURES, facts, operator};
use crate::status::{ClusterEvent, Finding, Membership, SigningObstacle};

const SLOTS: u64 = 32;
/// Slot in which the node starts: the second one of epoch 10.
const START: u64 = 10 * SLOTS + 1;
const ASKING: SigningReadiness = SigningReadiness::Asking { heard: 0, needed: 3, last: Epoch::new(11) };
const ATTESTED: SigningReadiness = SigningReadiness::Watching { attested: true };

const fn waiting(gap: HistoryGap, last: u64) -> SigningReadiness {
    SigningReadiness::Waiting { gap, last: Epoch::new(last) }
}

struct Node {
    state: ClusterState,
    view: ClusterView,
}

impl Node {
    fn new(features: &'static [Feature]) -> Self {
        let me = operator(0);
        let nickname = "Maya".into();
        let membership =
            Membership { me, operators: 4, nickname, facts: facts(), features, signer_in_node: None };
        let view = ClusterView { stage: ClusterStage::Active, ..membership.view() };
        Self { state: ClusterState::new(membership), view }
    }

    /// Updates the view in a slot. Returns whether it shows a calm wait.
    fn is_calm(&mut self, slot: u64, readiness: SigningReadiness) -> bool {
        let spec = spec();
        let now = spec.slot_start(Slot::new(slot));
        self.state.apply(&mut self.view, ClusterEvent::SigningReadiness(readiness), Some(&spec), now);
        self.state.show_wait(&mut self.view, Some(&spec), now);
        self.view.pause.is_some()
    }

    /// The chain shows the result of a vote in which this node took no part.
    fn find_vote(&mut self, slot: u64, is_included: bool) {
        let delays = vec![is_included.then_some(1)];
        let on_chain = OnChain { delays, best: Some(1), settled: true, network: None };
        let found = Finding::Unseen(Duty::attester(Slot::new(slot)), vec![ValidatorIndex::new(7)], on_chain);
        self.state.add(&mut self.view, found, Some(&spec()));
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
    for (epoch, readiness) in [(12, ATTESTED), (13, SigningReadiness::Watching { attested: false })] {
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
fn program_that_keeps_signing_ends_the_calm_and_its_votes_never_count() {
    for (name, is_found, slot, readiness) in
        [("in a block", true, 11 * SLOTS + 5, ASKING), ("by the signing gate", false, 14 * SLOTS, ATTESTED)]
    {
        let mut node = Node::new(FEATURES);
        node.is_calm(START, ASKING);
        assert!(node.is_calm(slot - 1, readiness), "{name}");
        node.find_vote(11 * SLOTS, is_found);
        assert!(!node.is_calm(slot, readiness) && node.view.another_signs, "{name}");
        assert!(node.view.refuses.as_ref().is_some_and(|it| it.starts_with("the cluster waits")), "{name}");
        node.is_calm(20 * SLOTS, ATTESTED);
        node.find_vote(19 * SLOTS, true);
        assert!(node.listed().is_empty(), "{name}");
    }
}

#[test]
fn wait_is_calm_only_until_its_announced_end_and_hides_no_other_miss() {
    for features in [FEATURES, &[Feature::OperatorKey]] {
        let mut node = Node::new(features);
        node.find_vote(1, true);
        assert!(node.is_calm(START, waiting(HistoryGap::Paused, 11)));
        let names_key = node.view.pause.as_ref().is_some_and(|pause| pause.contains("operator key"));
        assert_eq!(names_key, features != FEATURES);
        assert!(node.is_calm(12 * SLOTS - 1, waiting(HistoryGap::Paused, 12)));
        assert!(!node.is_calm(12 * SLOTS + REPORT_SLOTS, waiting(HistoryGap::Paused, 13)));
        assert!(node.view.refuses.is_some());
        for slot in [START - 1, START + 1, 12 * SLOTS + 1] {
            node.find_vote(slot, false);
        }
        assert_eq!(node.listed(), [1, START - 1, 12 * SLOTS + 1]);
    }
}

#[test]
fn operator_owes_no_vote_in_its_wait_or_for_a_new_or_removed_validator() {
    let key = |number: u8| ValidatorPubkey::new([number; 48]);
    let validator = |number: u8| ValidatorDetail {
        pubkey: key(number),
        index: Some(ValidatorIndex::new(number.into())),
        stage: ValidatorStage::Unknown,
        activation_ms: None,
        exit_ms: None,
        paid_out: false,
        fee_recipient: String::new(),
        withdrawal_address: String::new(),
        exit: None,
    };
    let mut node = Node::new(&[Feature::OperatorKey]);
    node.state.facts.validators = vec![validator(1), validator(2)];
    node.state.first_epochs = [(key(1), Epoch::new(2)), (key(2), Epoch::new(14))].into();
    node.is_calm(START, waiting(HistoryGap::Paused, 11));

    let unseen = [1, 2, 3].map(ValidatorIndex::new);
    assert_eq!([11, 12].map(|epoch| node.state.epochs().has_waited(Epoch::new(epoch))), [true, false]);
    assert_eq!([12, 13, 14].map(|epoch| node.state.owed_votes(Epoch::new(epoch), &unseen)), [1, 1, 2]);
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
        node.view.seats.iter_mut().rev().take(offline).for_each(|seat| seat.state = OperatorState::Offline);
        node.state.obstacles.extend(is_disk_full.then(|| (SigningObstacle::Record, "full".to_owned())));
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
