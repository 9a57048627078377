use hearth_testkit::operator;
use hearth_types::{HOUR_MS, LockHash};
use proptest::prelude::*;

use super::*;
use crate::month::DAY_HOURS;

const CLUSTER: ClusterSize = ClusterSize {
    id: LockHash::new([7; 32]),
    operators: 4,
    needed: 3,
    genesis: UnixMillis::new(0),
    epoch_ms: HOUR_MS,
};
const MAYA: u8 = 0;
const PRIYA: u8 = 1;
const SAM: u8 = 2;
const TOMAS: u8 = 3;

/// Start of a day, counted from 1 October 2026.
fn day(day: u64) -> UnixMillis {
    Month::containing(UnixMillis::new(1_791_000_000_000))
        .start()
        .saturating_add((day - 1) * DAY_HOURS * HOUR_MS)
}

fn month(text: &str) -> Month {
    text.parse().unwrap()
}

/// Operators that exchange their notes at once.
struct World {
    notes: Vec<(OperatorIndex, CharterNote)>,
    hearths: BTreeSet<OperatorIndex>,
}

impl World {
    fn new(hearths: &[u8]) -> Self {
        Self { notes: Vec::new(), hearths: hearths.iter().copied().map(operator).collect() }
    }

    fn sign(&mut self, position: u8, charter: &Charter, at: UnixMillis) {
        let me = operator(position);
        let signatures = BTreeMap::from([(me, CharterSignature { signed: at, left: None })]);
        let hearths = self.hearths.clone();
        self.notes.push((me, CharterNote { charter: charter.clone(), signatures, hearths }));
        self.exchange(at);
    }

    fn leave(&mut self, position: u8, at: UnixMillis) {
        let me = operator(position);
        for (author, note) in &mut self.notes {
            if let (true, Some(own)) = (*author == me, note.signatures.get_mut(&me)) {
                own.left = Some(at);
            }
        }
        self.exchange(at);
    }

    fn exchange(&mut self, now: UnixMillis) {
        let all = self.notes.clone();
        for (author, note) in &mut self.notes {
            if let Some(next) = with_known_signatures(note, *author, &all, now) {
                *note = next;
            }
        }
    }

    fn charters(&self) -> Charters {
        let notes: Vec<_> =
            self.notes.iter().map(|(by, note)| (*by, note.note(&CLUSTER.id, day(1)))).collect();
        Charters::read(&CLUSTER, notes.iter().map(|(author, note)| (*author, note)))
    }
}

/// A charter, and one with another share of duties that replaces it.
fn two_charters() -> (Charter, Charter) {
    let first = Charter::default();
    let second =
        Charter { before: Some(first.hash(&CLUSTER.id)), signed_duties: 9_000, ..first.clone() };
    (first, second)
}

/// Share of duties that applies to each operator in a month, in percent.
fn shares(charters: &Charters, month: Month) -> Vec<u32> {
    let share = |operator| {
        let hash = charters.for_operator(operator, month);
        hash.and_then(|hash| charters.get(hash))
            .map_or(0, |signed| signed.charter.signed_duties / 100)
    };
    OperatorIndex::all(4).map(share).collect()
}

#[test]
fn charter_applies_from_the_month_after_enough_operators_signed() {
    let (charter, _) = two_charters();
    for (name, hearths, signed, expected) in [
        ("two of four", vec![0, 1, 2, 3], vec![(MAYA, 1), (PRIYA, 2)], [0, 0, 0, 0]),
        (
            "three of four",
            vec![0, 1, 2, 3],
            vec![(MAYA, 1), (PRIYA, 2), (SAM, 31)],
            [97, 97, 97, 0],
        ),
        (
            "the third a day later",
            vec![0, 1, 2, 3],
            vec![(MAYA, 1), (PRIYA, 2), (SAM, 32)],
            [0, 0, 0, 0],
        ),
        (
            "the fourth a day later",
            vec![],
            vec![(MAYA, 1), (PRIYA, 2), (SAM, 3), (TOMAS, 32)],
            [97, 97, 97, 0],
        ),
        ("all that run Hearth", vec![0, 1], vec![(MAYA, 1), (PRIYA, 2)], [97, 97, 0, 0]),
    ] {
        let mut world = World::new(&hearths);
        signed.iter().for_each(|(by, at)| world.sign(*by, &charter, day(*at)));
        assert_eq!(shares(&world.charters(), month("2026-11")), expected, "{name}");
        assert_eq!(shares(&world.charters(), month("2026-10")), [0; 4], "{name}, before");
    }
}

#[test]
fn old_charter_applies_until_enough_operators_signed_the_new_one() {
    let (first, second) = two_charters();
    let mut world = World::new(&[0, 1, 2, 3]);
    for by in 0..4 {
        world.sign(by, &first, day(1));
    }
    world.sign(SAM, &second, day(33));
    let december = month("2026-12");
    assert_eq!(shares(&world.charters(), december), [97; 4], "a proposal");
    assert_eq!(world.charters().get(&second.hash(&CLUSTER.id)).unwrap().signatures.len(), 1);
    world.sign(MAYA, &second, day(34));
    world.sign(PRIYA, &second, day(35));
    let charters = world.charters();
    assert_eq!(shares(&charters, month("2026-11")), [97; 4]);
    assert_eq!(shares(&charters, december), [90, 90, 90, 97]);
    assert_eq!(charters.for_cluster(&CLUSTER, december), Some(&second.hash(&CLUSTER.id)));
}

#[test]
fn operator_that_leaves_is_bound_until_the_end_of_the_month() {
    let (charter, _) = two_charters();
    let mut world = World::new(&[0, 1, 2, 3]);
    for by in 0..4 {
        world.sign(by, &charter, day(1));
    }
    world.leave(SAM, day(40));
    let charters = world.charters();
    assert_eq!(
        charters.get(&charter.hash(&CLUSTER.id)).unwrap().signatures[&operator(SAM)].left,
        Some(day(40))
    );
    assert_eq!(shares(&charters, month("2026-11")), [97; 4]);
    assert_eq!(shares(&charters, month("2026-12")), [97, 97, 0, 97]);
}

/// Notes of a hostile operator about both charters: any times, also for the others.
fn hostile_notes() -> impl Strategy<Value = Vec<CharterNote>> {
    let time = (1..70_u64).prop_map(day);
    let signature = (time.clone(), prop::option::of(time))
        .prop_map(|(signed, left)| CharterSignature { signed, left });
    let signatures = prop::collection::btree_map((0..4_u8).prop_map(operator), signature, 0..5);
    let hearths = prop::collection::btree_set((0..4_u8).prop_map(operator), 0..5);
    let note = (any::<bool>(), signatures, hearths).prop_map(|(is_first, signatures, hearths)| {
        let (first, second) = two_charters();
        CharterNote { charter: if is_first { first } else { second }, signatures, hearths }
    });
    prop::collection::vec(note, 0..3)
}

proptest! {
    #[test]
    fn one_operator_cannot_change_the_charter_of_the_others(hostile in hostile_notes()) {
        let (charter, _) = two_charters();
        let mut world = World::new(&[0, 1, 2, 3]);
        // Exactly as many as needed, one of which is hostile later.
        for by in [MAYA, PRIYA, SAM] {
            world.sign(by, &charter, day(1 + u64::from(by)));
        }
        let before = world.charters();
        let november = month("2026-11");
        world.notes.retain(|(author, _)| *author != operator(SAM));
        world.notes.extend(hostile.into_iter().map(|note| (operator(SAM), note)));
        let after = world.charters();
        prop_assert_eq!(shares(&after, november), shares(&before, november));
        prop_assert_eq!(after.for_cluster(&CLUSTER, november), before.for_cluster(&CLUSTER, november));
    }
}
