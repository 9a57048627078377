//! Doppelganger protection from Izar on (a draft).
//!
//! A leanXMSS signature names the one-time key that made it, its *leaf*. The cluster only has the
//! leaves of its *splits*, so a block with any other leaf proves that another client has the key.

use std::collections::BTreeSet;
use std::ops::Range;

use hearth_beacon::UsedLeaf;
use hearth_types::{ChainSpec, Epoch, ValidatorPubkey};
use hearth_xmss::{LeafRange, UsedLeaves};

use crate::splits::active::ActiveSplit;

/// Another client must have stopped this long before a split begins to sign. Leaves are kept for as
/// long, which is as far back as the block reader looks.
const HANDOVER_EPOCHS: u64 = 2;

/// The leaves in recent blocks. They're judged after every read, because the splits may have
/// changed, and a request to stop a validator may have failed.
#[derive(Debug, Default)]
pub(super) struct RecentLeaves(BTreeSet<(Epoch, ValidatorPubkey, u32)>);

/// What is needed of a split to judge a leaf.
pub(super) struct SplitLeaves {
    validator: ValidatorPubkey,
    epochs: Range<Epoch>,
    own: LeafRange,
    /// Those of all splits that this node has held, even if it has destroyed them.
    cluster_leaves: Vec<LeafRange>,
    /// Includes the leaves of all earlier splits.
    used: UsedLeaves,
}

impl From<&ActiveSplit> for SplitLeaves {
    fn from(split: &ActiveSplit) -> Self {
        Self {
            validator: split.description.context().validator,
            epochs: split.epochs.clone(),
            own: split.description.leaves(),
            cluster_leaves: split.cluster_leaves.clone(),
            used: split.description.used_leaves(),
        }
    }
}

impl RecentLeaves {
    pub(super) fn add(&mut self, spec: &ChainSpec, found: &[UsedLeaf], now: Epoch) {
        for used in found {
            self.0.insert((spec.epoch_of(used.duty.slot), used.validator, used.leaf));
        }
        self.0.retain(|(epoch, ..)| epoch.get().abs_diff(now.get()) <= HANDOVER_EPOCHS);
    }

    /// The validators that another client has signed for, in an epoch after `acknowledged_until`.
    pub(super) fn signed_elsewhere(
        &self,
        splits: &[SplitLeaves],
        acknowledged_until: Option<Epoch>,
    ) -> BTreeSet<ValidatorPubkey> {
        let mut validators = BTreeSet::new();
        for &(epoch, validator, leaf) in &self.0 {
            let mut splits = splits.iter().filter(|split| split.validator == validator);
            let is_ours = splits.clone().any(|split| split.is_ours(leaf));
            let is_acknowledged = Some(epoch) <= acknowledged_until;
            if !is_ours && !is_acknowledged && splits.any(|split| split.objects_to(leaf, epoch)) {
                validators.insert(validator);
            }
        }
        validators
    }
}

impl SplitLeaves {
    fn is_ours(&self, leaf: u32) -> bool {
        self.cluster_leaves.iter().any(|range| contains(*range, leaf))
    }

    /// Whether a leaf that isn't this split's must not have signed in `epoch`.
    fn objects_to(&self, leaf: u32, epoch: Epoch) -> bool {
        if self.epochs.is_empty() {
            return false;
        }

        let handover = self.epochs.start.saturating_sub(HANDOVER_EPOCHS)..self.epochs.start;
        self.epochs.contains(&epoch) || (handover.contains(&epoch) && !self.may_follow(leaf))
    }

    /// Whether `leaf` may be that of an earlier split, which this node never had.
    /// The key's lower half counts as used too, but no split lies there.
    fn may_follow(&self, leaf: u32) -> bool {
        let is_in_upper_half = leaf.checked_ilog2() >= self.own.first().checked_ilog2();
        is_in_upper_half && self.used.ranges().iter().any(|range| contains(*range, leaf))
    }
}

fn contains(range: LeafRange, leaf: u32) -> bool {
    (range.first()..=range.last()).contains(&leaf)
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{Duty, ForkName};

    use super::*;

    const VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([1; 48]);

    /// A split with 100 leaves, of a key with 4,096. Another cluster's had the leaves from 2,500,
    /// and this node has destroyed one with those from 2,700.
    fn split(first: u32, from: u64, until: u64) -> SplitLeaves {
        let own = LeafRange::new(first, first + 99).unwrap();
        let destroyed = LeafRange::new(2_700, 2_799).unwrap();
        let mut used = UsedLeaves::default();
        used.add_lower_half(12);
        used.add([own, destroyed, LeafRange::new(2_500, 2_599).unwrap()]);
        let (epochs, cluster_leaves) = (Epoch::new(from)..Epoch::new(until), vec![own, destroyed]);
        SplitLeaves { validator: VALIDATOR, epochs, own, cluster_leaves, used }
    }

    fn seen(validator: ValidatorPubkey, epoch: u64, leaf: u32) -> RecentLeaves {
        let (spec, epoch) = (chain_spec(ForkName::Izar, 32), Epoch::new(epoch));
        let duty = Duty::attester(spec.first_slot(epoch));
        let mut recent = RecentLeaves::default();
        recent.add(&spec, &[UsedLeaf { validator, duty, leaf }], epoch);
        recent
    }

    // Shows: foreign-leaf
    #[test]
    fn leaf_outside_the_splits_shows_another_client() {
        let splits = [split(3_000, 10, 50), split(3_500, 0, 0)];
        for (name, epoch, leaf, is_foreign) in [
            ("the first leaf", 10, 3_000, false),
            ("the last leaf", 49, 3_099, false),
            ("a renewal whose takeover this node has missed", 20, 3_510, false),
            ("a client that counts from zero", 20, 20, true),
            ("a client that has imported the used leaves", 20, 3_100, true),
            ("a split that this node has destroyed", 20, 2_710, false),
            ("another cluster's split that signs on", 10, 2_510, true),
            ("an earlier split, before the takeover", 9, 2_510, false),
            ("a client just before the first epoch", 8, 8, true),
            ("the same with the used leaves", 9, 3_100, true),
            ("a client that has stopped in time", 7, 7, false),
            ("a client after the last epoch", 50, 50, false),
        ] {
            let found = seen(VALIDATOR, epoch, leaf).signed_elsewhere(&splits, None);
            assert_eq!(found.contains(&VALIDATOR), is_foreign, "{name}");
        }

        let without_split = seen(ValidatorPubkey::new([2; 48]), 20, 20);
        assert_eq!(without_split.signed_elsewhere(&splits, None), BTreeSet::new());
    }

    #[test]
    fn leaf_counts_for_two_epochs_unless_the_owner_has_resumed_since() {
        let (spec, splits) = (chain_spec(ForkName::Izar, 32), [split(3_000, 10, 50)]);
        let mut recent = seen(VALIDATOR, 20, 20);
        for (now, resumed, stopped) in [(22, 19, 1), (22, 20, 0), (23, 19, 0)] {
            recent.add(&spec, &[], Epoch::new(now));
            let found = recent.signed_elsewhere(&splits, Some(Epoch::new(resumed)));
            assert_eq!(found.len(), stopped, "epoch {now}, resumed in {resumed}");
        }
    }
}
