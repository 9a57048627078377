//! Which of a validator's splits signs in which epoch, and when a split is no longer needed.
//!
//! In each epoch, the newest split that has taken over signs. If none has, the oldest one that
//! covers the epoch does, and those that a quorum has signed with go first. So every covered epoch
//! has exactly one split, and an abandoned one doesn't keep a node from the others' split.

use std::collections::BTreeSet;
use std::ops::Range;

use hearth_types::{Epoch, Root};
use hearth_xmss::split::Description;

#[derive(Clone, Debug)]
pub(super) struct PlannedSplit {
    name: Root,
    /// A later split lists the leaves of the earlier ones as used, so it has more of them. That
    /// gives all nodes the same order, whichever split they accepted first.
    used_leaves: u64,
    lifetime: Range<Epoch>,
    takeover: Option<Epoch>,
    /// This node has seen a quorum make the trial signature.
    has_signed: bool,
}

impl PlannedSplit {
    pub(super) fn new(
        description: &Description,
        takeover: Option<Epoch>,
        has_signed: bool,
    ) -> Self {
        let lifetime = description.lifetime();
        let end = lifetime.first_epoch.saturating_add(lifetime.epochs.into());
        Self {
            name: description.sha256(),
            used_leaves: description.used_leaves().count(),
            lifetime: lifetime.first_epoch..end,
            takeover,
            has_signed,
        }
    }

    fn has_taken_over(&self, epoch: Epoch) -> bool {
        self.lifetime.contains(&epoch) && self.takeover.is_some_and(|takeover| takeover <= epoch)
    }
}

/// One validator's splits, from the oldest to the newest.
pub(super) struct SplitPlan(Vec<PlannedSplit>);

impl SplitPlan {
    pub(super) fn new(mut splits: Vec<PlannedSplit>) -> Self {
        splits.sort_by_key(|split| (split.used_leaves, split.lifetime.start, split.name));
        Self(splits)
    }

    /// The epochs of each split, in the order of time. A split can appear more than once.
    pub(super) fn turns(&self) -> Vec<(Root, Range<Epoch>)> {
        let changes = Vec::from_iter(self.changes());
        let mut turns: Vec<(Root, Range<Epoch>)> = Vec::new();
        for &[start, end] in changes.array_windows() {
            let Some(split) = self.signing_in(start) else { continue };
            match turns.last_mut() {
                Some((last, epochs)) if *last == split => epochs.end = end,
                _ => turns.push((split, start..end)),
            }
        }
        turns
    }

    /// The splits that will never sign from `first` on. A takeover never moves to a later epoch, so
    /// that's final. A split that's still waiting for its own takeover isn't among them.
    pub(super) fn obsolete_from(&self, first: Epoch) -> Vec<Root> {
        let epochs = Vec::from_iter(self.changes().into_iter().map(|epoch| epoch.max(first)));
        let mut obsolete = Vec::new();
        let mut splits = self.0.as_slice();
        while let [split, newer @ ..] = splits {
            let mut covered = epochs.iter().filter(|epoch| split.lifetime.contains(*epoch));
            if covered.all(|epoch| newer.iter().any(|newer| newer.has_taken_over(*epoch))) {
                obsolete.push(split.name);
            }
            splits = newer;
        }
        obsolete
    }

    fn signing_in(&self, epoch: Epoch) -> Option<Root> {
        let newest = self.0.iter().rfind(|split| split.has_taken_over(epoch));
        let mut covering = self.0.iter().filter(|split| split.lifetime.contains(&epoch));
        let oldest_signed = covering.clone().find(|split| split.has_signed);
        newest.or(oldest_signed).or_else(|| covering.next()).map(|split| split.name)
    }

    /// The epochs at which another split may begin to sign.
    fn changes(&self) -> BTreeSet<Epoch> {
        let limits = self.0.iter().flat_map(|split| [split.lifetime.start, split.lifetime.end]);
        limits.chain(self.0.iter().filter_map(|split| split.takeover)).collect()
    }
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    fn split(age: u8, lifetime: Range<u64>, takeover: Option<u64>) -> PlannedSplit {
        PlannedSplit {
            name: Root::new([age; 32]),
            used_leaves: age.into(),
            lifetime: Epoch::new(lifetime.start)..Epoch::new(lifetime.end),
            takeover: takeover.map(Epoch::new),
            has_signed: false,
        }
    }

    /// The split of each epoch up to 40 as a digit, or `-`.
    fn chart(splits: &[PlannedSplit]) -> String {
        let turns = SplitPlan::new(splits.to_vec()).turns();
        let digit = |epoch| {
            let mut found = turns.iter().filter(|(_, epochs)| epochs.contains(&Epoch::new(epoch)));
            let digit = found.next().map_or(b'-', |(name, _)| b'0' + name.as_bytes()[0]);
            assert_eq!(found.next(), None, "epoch {epoch}");
            char::from(digit)
        };
        (0..40).map(digit).collect()
    }

    #[test]
    fn first_split_signs_at_once_and_a_renewal_from_its_takeover() {
        let old = split(1, 2..10, None);
        for (new, expected, obsolete_from) in [
            (split(2, 4..12, None), "--1111111122", 10),
            (split(2, 4..12, Some(7)), "--1111122222", 7),
            (split(2, 2..12, Some(2)), "--2222222222", 0),
            (split(2, 4..8, Some(5)), "--11122211", 10),
            (split(2, 4..8, Some(9)), "--11111111", 10),
            (split(2, 11..12, Some(11)), "--11111111-2", 10),
        ] {
            let splits = vec![new, old.clone()];
            assert_eq!(chart(&splits).trim_end_matches('-'), expected);

            let plan = SplitPlan::new(splits);
            let is_obsolete =
                |epoch: &u64| plan.obsolete_from(Epoch::new(*epoch)).contains(&old.name);
            assert_eq!((0..40).find(is_obsolete), Some(obsolete_from), "{expected}");
        }
    }

    // Shows: split-renewal
    #[test]
    fn covered_epoch_has_one_split_and_an_obsolete_split_is_never_needed_again() {
        for seed in 0..500 {
            let mut rng = StdRng::seed_from_u64(seed);
            let mut splits = Vec::from_iter((1..=3).map(|age| {
                let start = rng.random_range(0..20);
                let takeover = Some(rng.random_range(start..50)).filter(|epoch| *epoch < 30);
                let lifetime = start..start + rng.random_range(1..20);
                PlannedSplit { has_signed: rng.random(), ..split(age, lifetime, takeover) }
            }));
            for (epoch, digit) in (0..).map(Epoch::new).zip(chart(&splits).chars()) {
                let is_covered = splits.iter().any(|split| split.lifetime.contains(&epoch));
                assert_eq!(digit != '-', is_covered, "seed {seed}");
            }

            let now = rng.random_range(0..40_u8);
            let obsolete = SplitPlan::new(splits.clone()).obsolete_from(Epoch::new(now.into()));

            // Takeovers can still be agreed, or move to an earlier epoch.
            for split in &mut splits {
                let agreed = Some(Epoch::new(rng.random_range(0..50)));
                split.takeover = split.takeover.into_iter().chain(agreed).min();
            }
            let with_all = chart(&splits).split_off(now.into());
            splits.retain(|split| !obsolete.contains(&split.name));
            assert_eq!(chart(&splits).split_off(now.into()), with_all, "seed {seed}");
        }
    }
}
