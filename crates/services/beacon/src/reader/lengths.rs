//! Lengths of all committees of a slot, from a few of them. Pure.
//!
//! The number of active validators determines each length, but no small response has that number. So each known
//! length excludes numbers, until all that remain give the same lengths.
//!
//! Source: consensus-specs, phase0/beacon-chain.md, `get_beacon_committee` and `compute_committee`.

use hearth_types::{ChainSpec, CommitteeIndex, Slot};

/// Committees in a slot of a large network. Source: consensus-specs, `MAX_COMMITTEES_PER_SLOT`.
pub(super) const MAX_COMMITTEES: u64 = 64;
/// Only a slot with all committees has it.
pub(super) const LAST_COMMITTEE: CommitteeIndex = CommitteeIndex::new(MAX_COMMITTEES - 1);
/// Longest epoch for a search, which limits its work.
const MAX_SLOTS: u64 = 32;

/// All layouts of a slot that fit the known lengths.
pub(super) struct LengthSearch(Vec<Layout>);

/// Lengths of the committees of a slot. They differ by at most one.
#[derive(Clone, Copy)]
struct Layout {
    least: usize,
    /// A bit for each committee with one more member.
    longer: u64,
}

impl Layout {
    fn length(self, index: u64) -> usize {
        self.least + usize::from(self.longer >> index & 1 == 1)
    }
}

impl LengthSearch {
    /// `last`: length of [`LAST_COMMITTEE`]. `None`: it is empty, or epochs are too long.
    pub(super) fn new(spec: &ChainSpec, slot: Slot, last: usize) -> Option<Self> {
        let slots = spec.slots_per_epoch();
        if last == 0 || slots > MAX_SLOTS {
            return None;
        }
        let in_epoch = slots * MAX_COMMITTEES;
        let earlier = slot.get() % slots * MAX_COMMITTEES;

        // `rest`: active validators modulo the committees of the epoch.
        let layout = |rest: u64| {
            let mut carried = rest * earlier % in_epoch;
            let mut longer = 0;
            for index in 0..MAX_COMMITTEES {
                carried += rest;
                if carried >= in_epoch {
                    carried -= in_epoch;
                    longer |= 1 << index;
                }
            }
            Layout { least: last - usize::from(longer >> LAST_COMMITTEE.get() == 1_u64), longer }
        };
        Some(Self((0..in_epoch).map(layout).collect()))
    }

    /// Excludes the layouts in which a committee has another length.
    pub(super) fn add(&mut self, index: CommitteeIndex, length: usize) {
        self.0.retain(|layout| index <= LAST_COMMITTEE && layout.length(index.get()) == length);
    }

    /// Committee whose length divides the layouts most evenly. `None`: they agree on each length.
    pub(super) fn next_request(&self) -> Option<CommitteeIndex> {
        let first = self.0.first()?;
        let minority = |index: u64| {
            let equal = self.0.iter().filter(|layout| layout.length(index) == first.length(index)).count();
            equal.min(self.0.len() - equal)
        };
        let (excluded, index) = (0..MAX_COMMITTEES).map(|index| (minority(index), index)).max()?;
        (excluded > 0).then_some(CommitteeIndex::new(index))
    }

    /// Length of each committee. `None`: one is open, or no number of validators gives the known lengths.
    pub(super) fn lengths(&self) -> Option<Vec<usize>> {
        let layout = self.0.first()?;
        self.next_request().is_none().then(|| (0..MAX_COMMITTEES).map(|index| layout.length(index)).collect())
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;
    use proptest::prelude::*;

    use super::*;

    /// Compares a search with the formula of `compute_committee`. Returns the number of requested committees.
    fn check(active: u64, slots: u64, slot: u64, own: u64) -> usize {
        let start = |index: u64| active * (slot % slots * 64 + index) / (slots * 64);
        let length = |index: u64| usize::try_from(start(index + 1) - start(index)).unwrap();

        let mut search =
            LengthSearch::new(&chain_spec(ForkName::Fulu, slots), Slot::new(slot), length(63)).unwrap();
        search.add(CommitteeIndex::new(own), length(own));
        let mut asked = std::collections::BTreeSet::from([63, own]);
        while let Some(index) = search.next_request() {
            assert!(asked.insert(index.get()));
            search.add(index, length(index.get()));
        }
        assert_eq!(search.lengths(), Some((0..64).map(length).collect()), "{active} validators, slot {slot}");
        asked.len()
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn lengths_are_those_of_the_specification(
            active in 262_144..4_194_304_u64, slots in 1..=32_u64, slot: u64, own in 0..64_u64,
        ) {
            check(active, slots, slot, own);
        }
    }

    #[test]
    fn single_committee_of_another_length_is_found() {
        for active in 2_047_998..=2_048_002 {
            for slot in [0, 15, 16, 31] {
                check(active, 32, slot, 5);
            }
        }
    }

    #[test]
    fn mainnet_takes_less_than_a_quarter_of_the_committees() {
        let asked: usize =
            (0..121).map(|step| check(1_000_003 + 17 * step, 32, 7 * step, 11 * step % 64)).sum();
        assert!(asked < 121 * 16, "{asked}");
    }

    #[test]
    fn open_or_impossible_lengths_give_no_result() {
        for (index, length) in [(0, 500), (0, 502), (64, 500)] {
            let mut search = LengthSearch::new(&chain_spec(ForkName::Fulu, 32), Slot::new(9), 500).unwrap();
            search.add(CommitteeIndex::new(index), length);
            assert_eq!(search.lengths(), None);
        }
    }
}
