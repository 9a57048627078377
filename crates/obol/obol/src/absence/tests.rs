use std::collections::BTreeMap;

use hearth_testkit::operator;
use hearth_types::MINUTE_MS;

use super::*;

const EPOCH_MS: u64 = 384_000;
const START_MS: u64 = 1_000 * EPOCH_MS;
/// Epoch at the start.
const NOW: u64 = 1_000;
const RESTART: AbsenceRequest = AbsenceRequest { reason: AbsenceReason::Restart, last: None };

/// Operators of a cluster, with their nodes.
struct Group {
    planners: Vec<AbsencePlanner>,
    online: BTreeSet<OperatorIndex>,
    /// Those of them that run Hearth.
    partners: BTreeSet<OperatorIndex>,
    now_ms: u64,
    epoch_ms: u64,
    next_block: Option<Epoch>,
    signed: BTreeMap<u8, Epoch>,
}

impl Group {
    fn new(operators: u8, needed: u8) -> Self {
        Self::with_epochs((operators, needed), EPOCH_MS)
    }

    fn with_epochs((operators, needed): (u8, u8), epoch_ms: u64) -> Self {
        let all: BTreeSet<_> = OperatorIndex::all(operators).collect();
        let planner = |me: &OperatorIndex| AbsencePlanner::new(*me, operators, needed, epoch_ms);
        Self {
            planners: all.iter().map(planner).collect(),
            online: all.clone(),
            partners: all,
            now_ms: START_MS,
            epoch_ms,
            next_block: None,
            signed: BTreeMap::new(),
        }
    }

    fn with_four_operators() -> Self {
        Self::new(4, 3)
    }

    fn situation(&self, me: u8) -> AbsenceContext<'_> {
        AbsenceContext {
            now: UnixMillis::new(self.now_ms),
            epoch: Epoch::new(self.now_ms / self.epoch_ms),
            present: &self.online,
            reliable: &self.online,
            partners: &self.partners,
            has_duties: true,
            next_block: self.next_block,
            signed: self.signed.get(&me).copied(),
            random: 0,
        }
    }

    /// Steps one operator, without sending its notes.
    fn step(&mut self, me: u8) -> Vec<Output> {
        let mut planner = self.planners[usize::from(me)].clone();
        let outputs = planner.step(&self.situation(me));
        self.planners[usize::from(me)] = planner;
        outputs
    }

    /// Sends the notes of an operator to some others.
    fn send(&mut self, from: u8, to: &[u8]) {
        let notes = self.planners[usize::from(from)].board().clone();
        to.iter().for_each(|to| self.planners[usize::from(*to)].receive(&notes));
    }

    /// Lets all nodes of Hearth step and exchange their notes until nothing is new.
    fn settle(&mut self) {
        let all = self.online.intersection(&self.partners);
        let all: Vec<u8> = all.map(|operator| u8::from(*operator)).collect();
        for _ in 0..4 {
            for me in &all {
                let _sent = self.step(*me);
                self.send(*me, &all);
            }
        }
    }

    fn pass(&mut self, ms: u64) {
        self.now_ms += ms;
        self.settle();
    }

    fn turn(&self, me: u8) -> AbsenceProgress {
        self.planners[usize::from(me)].progress(&self.situation(me))
    }

    /// The newest absence of an operator, as another one knows it.
    fn seen(&self, by: u8) -> AbsenceNote {
        let board = self.planners[if by == 0 { 1 } else { 0 }].board();
        *board.all().filter(|known| known.by == operator(by)).last().unwrap().note
    }
}

#[test]
fn two_operators_who_ask_at_once_restart_one_after_the_other() {
    let maya = 0;
    let sam = 1;
    let priya = 2;
    let tomas = 3;
    let mut group = Group::with_four_operators();
    for me in [maya, sam] {
        group.planners[usize::from(me)].request(RESTART);
        assert!(matches!(group.step(me)[..], [Output::Publish(_)]));
    }
    group.send(maya, &[priya]);
    group.send(sam, &[tomas]);
    assert!(matches!(group.step(priya)[..], [Output::Permit(_)]));
    assert!(matches!(group.step(tomas)[..], [Output::Permit(_)]));
    group.settle();
    assert_eq!(
        [maya, sam].map(|me| group.turn(me)),
        [AbsenceProgress::Asking(2); 2],
        "one permission each"
    );
    group.pass(MINUTE_MS);
    assert_eq!([maya, sam].map(|me| group.seen(me).stage), [AbsenceStage::Withdrawn; 2]);
    group.planners[usize::from(maya)].pause_until = UnixMillis::new(u64::MAX);
    group.pass(3 * MINUTE_MS);
    assert_eq!(group.turn(sam), AbsenceProgress::Granted);
    assert!(matches!(group.turn(maya), AbsenceProgress::Waiting(_)));
}

#[test]
fn node_permits_an_absence_only_if_the_others_can_sign() {
    let without = |mut group: Group, offline: u8| {
        group.online.remove(&operator(offline));
        group
    };
    let with_block =
        |epoch: u64| Group { next_block: Some(Epoch::new(epoch)), ..Group::with_four_operators() };
    for (name, mut group, expected) in [
        ("all are online", Group::with_four_operators(), AbsenceProgress::Granted),
        (
            "another operator is offline",
            without(Group::with_four_operators(), 3),
            AbsenceProgress::Asking(1),
        ),
        ("a block is due in the next epoch", with_block(NOW + 1), AbsenceProgress::Asking(1)),
        ("a block is due later", with_block(NOW + 2), AbsenceProgress::Granted),
        ("two of seven may be offline", without(Group::new(7, 5), 3), AbsenceProgress::Granted),
    ] {
        group.planners[0].request(RESTART);
        group.settle();
        assert_eq!(group.turn(0), expected, "{name}");
    }
}

#[test]
fn restart_needs_no_permission_while_nothing_can_be_signed() {
    let mut group = Group::with_four_operators();
    group.online = [0, 1].map(operator).into();
    group.planners[0].request(RESTART);
    assert_eq!((group.step(0), group.turn(0)), (vec![], AbsenceProgress::Granted));
}

#[test]
fn absence_ends_with_the_epoch_in_which_the_node_signs_again() {
    let mut group = Group::with_four_operators();
    group.planners[0].request(RESTART);
    group.settle();
    assert_eq!(group.turn(0), AbsenceProgress::Granted);
    // The started node has its notes, and no request.
    let mut started = AbsencePlanner::new(operator(0), 4, 3, EPOCH_MS);
    started.receive(group.planners[0].board());
    group.planners[0] = started;
    group.pass(2 * MINUTE_MS);
    assert_eq!(group.seen(0).end(), Some(Epoch::new(NOW + 1)), "it has not signed");
    group.signed.insert(0, Epoch::new(NOW));
    group.planners[1].request(RESTART);
    group.settle();
    assert_eq!(group.seen(0).end(), Some(Epoch::new(NOW)));
    assert!(matches!(group.turn(1), AbsenceProgress::Waiting(_)), "the epoch is not over");
    group.pass(EPOCH_MS);
    assert_eq!(group.turn(1), AbsenceProgress::Granted);
}

/// Seed 515 of the simulation `two_agreed_absences_never_share_an_epoch`. Priya misses most
/// messages, and Tomás permits everything.
#[test]
fn late_permission_shares_no_epoch_with_an_absence_that_is_over() {
    let maya = 0;
    let sam = 1;
    let priya = 2;
    let tomas = 3;
    for asks_again in [false, true] {
        let mut group = Group::with_four_operators();
        group.planners[usize::from(maya)].request(RESTART);
        for (from, to) in [(maya, sam), (sam, tomas), (tomas, maya)] {
            let _sent = group.step(from);
            group.send(from, &[to]);
        }
        assert_eq!(group.turn(maya), AbsenceProgress::Granted);
        // Maya signs in the last epoch of the absence. In the same epoch, Priya asks.
        group.planners[usize::from(maya)].request = None;
        group.now_ms += 2 * EPOCH_MS - MINUTE_MS / 2;
        group.signed.insert(maya, Epoch::new(NOW + 1));
        group.planners[usize::from(priya)].request(RESTART);
        for me in [maya, priya] {
            assert!(matches!(group.step(me)[..], [Output::Publish(_)]));
        }
        group.now_ms += MINUTE_MS / 2;
        if asks_again {
            // A newer request, which is withdrawn, does not replace the absence.
            group.planners[usize::from(maya)].request(RESTART);
            let _asked = group.step(maya);
            group.planners[usize::from(maya)].cancel();
            let _withdrawn = group.step(maya);
        }
        group.send(maya, &[sam]);
        group.send(priya, &[maya, sam]);
        assert_eq!(
            [maya, sam].map(|me| group.step(me)),
            [vec![], vec![]],
            "asks again: {asks_again}"
        );
    }
}

#[test]
fn restart_has_two_minutes_even_if_epochs_are_short() {
    for (name, epoch_ms, epochs) in
        [("Mainnet", EPOCH_MS, 2), ("Gnosis", 80_000, 3), ("demo", 3_000, 51)]
    {
        let mut group = Group::with_epochs((4, 3), epoch_ms);
        group.planners[0].request(RESTART);
        assert!(matches!(group.step(0)[..], [Output::Publish(_)]), "{name}");
        // The notes need some time.
        group.pass(10_000);
        assert_eq!(group.turn(0), AbsenceProgress::Granted, "{name}");
        let AbsenceNote { first, last, .. } = group.seen(0);
        assert_eq!(last.get() - first.get() + 1, epochs, "{name}");
        assert!(last.next().get() * epoch_ms >= group.now_ms + 2 * MINUTE_MS, "{name}");
    }
}

#[test]
fn announced_absence_lasts_until_the_operator_is_back() {
    let mut group = Group::with_four_operators();
    let last = Epoch::new(NOW + 20);
    group.planners[0]
        .request(AbsenceRequest { reason: AbsenceReason::Announced, last: Some(last) });
    group.settle();
    assert_eq!((group.turn(0), group.seen(0).end()), (AbsenceProgress::Idle, Some(last)));
    group.signed.insert(0, Epoch::new(NOW + 1));
    group.pass(2 * EPOCH_MS);
    assert_eq!(group.seen(0).end(), Some(last), "a duty does not end it");
    group.planners[0].cancel();
    group.settle();
    assert_eq!(group.seen(0).end(), Some(Epoch::new(NOW + 2)));
}

#[test]
fn endless_absences_are_not_permitted() {
    for (reason, epochs, expected) in [
        (AbsenceReason::Announced, 676, true),
        (AbsenceReason::Announced, 677, false),
        (AbsenceReason::Announced, u64::MAX, false),
        (AbsenceReason::Update, 4, true),
        (AbsenceReason::Update, 5, false),
    ] {
        let mut group = Group::with_four_operators();
        let last = Some(Epoch::new(NOW - 1).saturating_add(epochs));
        group.planners[0].request(AbsenceRequest { reason, last });
        group.settle();
        let is_agreed = group.planners[1]
            .board()
            .all()
            .any(|known| known.by == operator(0) && known.is_agreed(3));
        assert_eq!(is_agreed, expected, "{reason:?} for {epochs} epochs");
    }
}

#[test]
fn chance_keeps_absences_apart_next_to_charon() {
    let mut group = Group::with_four_operators();
    group.partners = [0, 1].map(operator).into();
    for me in [0, 1] {
        group.planners[me].request(RESTART);
    }
    group.settle();
    // Both draw this epoch, and the second one sees the request of the first.
    assert_eq!(group.turn(0), AbsenceProgress::Granted);
    assert!(matches!(group.turn(1), AbsenceProgress::Waiting(_)));
    assert_eq!(group.seen(0).last, Epoch::new(NOW + 3), "a started node waits next to Charon");
    group.online.remove(&operator(3));
    assert_eq!(group.turn(0), AbsenceProgress::Drawn(Epoch::new(NOW)), "all others are needed");
}

#[test]
fn cluster_without_duties_draws_no_time_next_to_charon() {
    let mut group = Group::with_four_operators();
    group.partners = [operator(0)].into();
    for (has_duties, expected) in
        [(true, AbsenceProgress::Drawn(Epoch::new(NOW + 5))), (false, AbsenceProgress::Granted)]
    {
        let situation = AbsenceContext { has_duties, random: 5, ..group.situation(0) };
        let mut planner = group.planners[0].clone();
        planner.request(RESTART);
        let _notes = planner.step(&situation);
        assert_eq!(planner.progress(&situation), expected);
    }
}

#[test]
fn operator_that_takes_no_part_permits_nothing_and_restarts_by_chance() {
    let group = || {
        let mut group = Group::with_four_operators();
        group.planners[3].set_abstains(true);
        group
    };
    let mut asked = group();
    asked.planners[0].request(RESTART);
    asked.settle();
    assert_eq!(
        *asked.planners[0].own_absence(Epoch::new(NOW)).unwrap().permitted_by,
        [1, 2].map(operator).into()
    );
    assert_eq!(asked.turn(0), AbsenceProgress::Granted, "the other two are enough");

    let mut asking = group();
    asking.planners[3].request(RESTART);
    assert!(matches!(asking.step(3)[..], [Output::Publish(_)]));
    assert_eq!(asking.turn(3), AbsenceProgress::Granted, "without an answer of the others");
    asking.online.remove(&operator(0));
    assert_eq!(asking.turn(3), AbsenceProgress::Drawn(Epoch::new(NOW)), "all others are needed");
}

#[test]
fn drill_needs_the_owners_of_the_other_nodes() {
    let mut group = Group::with_four_operators();
    let now = UnixMillis::new(START_MS);
    let epoch = Epoch::new(NOW);
    let _proposal = group.planners[0].propose_drill(AbsenceReason::DrillProposal, now, epoch);
    group.settle();
    let agree = |group: &Group| {
        group.planners[0].drill_proposal(operator(0), epoch).unwrap().permitted_by.len()
    };
    assert_eq!(agree(&group), 0, "no node agrees by itself");
    let drill = AbsenceRequest { reason: AbsenceReason::Drill, last: None };
    group.planners[0].request(drill);
    group.settle();
    assert_eq!(group.turn(0), AbsenceProgress::Asking(1));
    for me in [1, 2] {
        assert!(group.planners[me].agree_to_drill(operator(0), epoch).is_some());
        assert_eq!(group.planners[me].agree_to_drill(operator(3), epoch), None, "not proposed");
    }
    group.settle();
    assert_eq!((agree(&group), group.turn(0)), (2, AbsenceProgress::Granted));
    // A started node continues no drill.
    let mut started = AbsencePlanner::new(operator(0), 4, 3, EPOCH_MS);
    started.receive(group.planners[0].board());
    group.planners[0] = started;
    group.settle();
    assert_eq!(group.seen(0).stage, AbsenceStage::Over(epoch));
}

#[test]
fn order_to_end_drills_applies_in_the_next_epoch_as_well() {
    let mut group = Group::with_four_operators();
    let _stop = group.planners[0].stop_drills(UnixMillis::new(START_MS), Epoch::new(NOW));
    group.pass(EPOCH_MS);
    let mut absences = group.planners[1].board().current_and_upcoming(Epoch::new(NOW + 1));
    assert!(absences.any(|known| known.note.reason == AbsenceReason::DrillStop));
}
