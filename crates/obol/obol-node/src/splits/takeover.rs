//! How the operators agree on the epoch at which a new split takes over.
//!
//! An operator that has seen every quorum sign the trial *votes* for an epoch at least three ahead.
//! With f operators that may be dishonest, f + 1 votes for an epoch or an earlier one include an
//! honest vote, so every operator joins them. 2f + 1 such votes decide it. That's Bracha's reliable
//! broadcast, for each epoch at once.
//!
//! Invariants:
//! - Votes and takeovers only ever move to earlier epochs, and never below the earliest honest vote.
//! - Once the honest operators have each other's votes, they all have the same takeover.

use std::collections::BTreeMap;

use hearth_cluster::{SplitProgress, SplitsProgress};
use hearth_types::{Epoch, OperatorIndex, Root, faulty_tolerated};

/// A signer sits out this long after it accepts its first split.
const NOTICE_EPOCHS: u64 = 3;

pub(super) struct Takeovers {
    tolerated: usize,
    /// What this node stores.
    own: SplitsProgress,
    /// Each peer's earliest vote. The peers repeat them after a restart.
    peer_votes: BTreeMap<Root, BTreeMap<OperatorIndex, Epoch>>,
}

impl Takeovers {
    pub(super) fn new(operators: u8, stored: SplitsProgress) -> Self {
        Self { tolerated: faulty_tolerated(operators), own: stored, peer_votes: BTreeMap::new() }
    }

    pub(super) const fn progress(&self) -> &SplitsProgress {
        &self.own
    }

    /// Records that every quorum has signed the trial in epoch `now`.
    pub(super) fn record_ready(&mut self, split: Root, first_epoch: Epoch, now: Epoch) {
        let own = self.entry(split);
        own.is_ready = true;
        lower(&mut own.vote, Some(first_epoch.max(now.saturating_add(NOTICE_EPOCHS))));
        self.count_votes(split);
    }

    /// Counts a peer's vote, and returns whether it's that peer's first. Only call this for a split
    /// that this node has.
    pub(super) fn record_vote(&mut self, split: Root, from: OperatorIndex, vote: Epoch) -> bool {
        let votes = self.peer_votes.entry(split).or_default();
        let known = votes.get(&from).copied();
        votes.insert(from, known.map_or(vote, |known| known.min(vote)));
        self.count_votes(split);
        known.is_none()
    }

    pub(super) fn retire(&mut self, split: Root) {
        *self.entry(split) = SplitProgress { is_retired: true, ..SplitProgress::default() };
        self.peer_votes.remove(&split);
    }

    fn count_votes(&mut self, split: Root) {
        let joined = self.nth_earliest_vote(split, self.tolerated + 1);
        lower(&mut self.entry(split).vote, joined);

        let decided = self.nth_earliest_vote(split, 2 * self.tolerated + 1);
        lower(&mut self.entry(split).takeover, decided);
    }

    /// `n` counts from 1.
    fn nth_earliest_vote(&self, split: Root, n: usize) -> Option<Epoch> {
        let of_peers = self.peer_votes.get(&split).into_iter().flat_map(BTreeMap::values);
        let mut votes = Vec::from_iter(of_peers.copied().chain(self.own.of(split).vote));
        votes.sort_unstable();
        votes.get(n - 1).copied()
    }

    fn entry(&mut self, split: Root) -> &mut SplitProgress {
        self.own.0.entry(split).or_default()
    }
}

fn lower(known: &mut Option<Epoch>, new: Option<Epoch>) {
    *known = known.iter().copied().chain(new).min();
}

#[cfg(test)]
mod tests {
    use rand::rngs::StdRng;
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    const SPLIT: Root = Root::new([1; 32]);

    fn operator(position: usize) -> OperatorIndex {
        OperatorIndex::new(position.try_into().unwrap()).unwrap()
    }

    fn deliver(nodes: &mut [Takeovers], from: usize, to: usize) {
        if let Some(vote) = nodes[from].own.of(SPLIT).vote
            && from != to
        {
            nodes[to].record_vote(SPLIT, operator(from), vote);
        }
    }

    /// Exchanges the honest operators' votes, and returns each one's takeover.
    fn settle(nodes: &mut [Takeovers]) -> Vec<Option<u64>> {
        let count = nodes.len();
        for pair in 0..3 * count * count {
            deliver(nodes, pair / count % count, pair % count);
        }
        nodes.iter().map(|node| node.own.of(SPLIT).takeover.map(Epoch::get)).collect()
    }

    fn new_nodes(operators: u8, count: usize) -> Vec<Takeovers> {
        (0..count).map(|_| Takeovers::new(operators, SplitsProgress::default())).collect()
    }

    // Shows: split-renewal
    #[test]
    fn takeover_is_in_the_split_three_epochs_after_the_trial_and_reaches_a_restored_node() {
        for (first_epoch, expected) in [(5, 14), (40, 40)] {
            let mut nodes = new_nodes(4, 3);
            nodes[0].record_ready(SPLIT, Epoch::new(first_epoch), Epoch::new(10));
            assert_eq!(settle(&mut nodes), [None; 3], "one vote may be a lie");

            nodes[1].record_ready(SPLIT, Epoch::new(first_epoch), Epoch::new(11));
            assert_eq!(settle(&mut nodes), [Some(expected); 3]);
            assert!(!nodes[2].own.of(SPLIT).is_ready, "it hasn't seen a trial itself");

            nodes[0] = Takeovers::new(4, nodes[0].own.clone());
            nodes[1] = Takeovers::new(4, SplitsProgress::default());
            nodes[1].record_ready(SPLIT, Epoch::new(first_epoch), Epoch::new(90));
            assert_eq!(settle(&mut nodes), [Some(expected); 3]);
        }
    }

    // Shows: split-renewal
    #[test]
    fn liars_cannot_divide_the_others_or_move_a_takeover_too_early_or_later() {
        let mut decided = 0;
        for seed in 0..400 {
            let mut rng = StdRng::seed_from_u64(seed);
            let operators = rng.random_range(4..=7_u8);
            let honest = usize::from(operators) - faulty_tolerated(operators);
            let mut nodes = new_nodes(operators, honest);

            let mut trials = Vec::new();
            for _ in 0..rng.random_range(0..60) {
                let (node, epoch) = (rng.random_range(0..honest), rng.random_range(0..20));
                let before = nodes[node].own.of(SPLIT).takeover;
                match rng.random_range(0..10) {
                    0 => {
                        nodes[node].record_ready(SPLIT, Epoch::new(0), Epoch::new(epoch));
                        trials.push(epoch);
                    }
                    1 => nodes[node] = Takeovers::new(operators, nodes[node].own.clone()),
                    2..6 => deliver(&mut nodes, rng.random_range(0..honest), node),
                    _ => {
                        let liar = operator(rng.random_range(honest..operators.into()));
                        nodes[node].record_vote(SPLIT, liar, Epoch::new(epoch));
                    }
                }
                let after = nodes[node].own.of(SPLIT).takeover;
                assert!(before.is_none() || (after.is_some() && after <= before), "seed {seed}");
            }

            let takeovers = settle(&mut nodes);
            assert_eq!(takeovers, vec![takeovers[0]; honest], "seed {seed}");
            if let Some(takeover) = takeovers[0] {
                assert!(trials.iter().any(|trial| trial + 3 <= takeover), "seed {seed}");
                decided += 1;
            }
        }
        assert!(decided > 100, "{decided}");
    }
}
