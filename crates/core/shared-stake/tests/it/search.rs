//! Seeded lives of a shared stake with one dishonest member.
//!
//! ```text
//! honest   members who make mistakes, ignore warnings, and answer questions truthfully
//! liar     the dishonest member
//! oracle   judges each honest signature and the end, by the true amounts on the chain
//! ending   the honest members deposit and get their money without the liar
//! ```

mod ending;
mod honest;
mod liar;
mod oracle;

use std::collections::{BTreeMap, BTreeSet};

use hearth_shared_stake::*;
use hearth_testkit::seeds;
use hearth_types::{ExecutionAddress, Root};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::chain::{ETH, account};
use crate::world::World;

struct Search {
    world: World,
    rng: ChaCha8Rng,
    liar: usize,
    honest: Vec<usize>,
    /// Whether every client keeps all logs and blocks.
    has_history: bool,
    /// Each honest signature ever made. The liar knows them all.
    signed: BTreeMap<Root, (Proposal, BTreeMap<ExecutionAddress, Signature>)>,
    /// Kinds of proposals that honest members have signed.
    kinds: BTreeSet<String>,
}

impl Search {
    fn new(seed: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let (count, threshold) = [(3, 2), (4, 3), (4, 3), (5, 4)][rng.random_range(0..4)];
        let most = 32_000_000_000 / count as u64;
        let least = if rng.random_bool(0.3) { most } else { 500_000_000 };
        let mut parts = Vec::from_iter((1..count).map(|_| rng.random_range(least..=most)));
        parts.push(32_000_000_000 - parts.iter().sum::<u64>());
        let liar = rng.random_range(0..count);
        let honest = (0..count).filter(|member| *member != liar).collect();
        let mut world = World::new(&parts, threshold).opened();
        world.chain.finalize();

        let has_history = rng.random();
        world.nodes.iter_mut().for_each(|node| node.has_blocks = has_history);
        Self {
            world,
            rng,
            liar,
            honest,
            has_history,
            signed: BTreeMap::new(),
            kinds: BTreeSet::new(),
        }
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.rng.random_range(0..choices.len())].clone()
    }

    fn any_honest(&mut self) -> usize {
        self.honest[self.rng.random_range(0..self.honest.len())]
    }

    fn wallet(&self, member: usize) -> ExecutionAddress {
        self.world.chain.head().safe.contract.as_ref().unwrap().owners[member]
    }

    fn live(&mut self) {
        let stall = self.rng.random_range(0..150);
        for step in 0..self.rng.random_range(20..150) {
            match self.rng.random_range(0..10) {
                0..3 => self.honest_step(),
                3..7 => self.liar_step(),
                7 | 8 if !(stall..stall + 20).contains(&step) => {
                    let chain = &mut self.world.chain;
                    let behind = self.rng.random_range(0..4) / 3;
                    chain.finalized = chain.finalized.max(chain.blocks.len() - 1 - behind);
                }
                _ => self.incident(),
            }
        }
    }

    fn incident(&mut self) {
        let member = self.any_honest();
        let World { chain, nodes } = &mut self.world;
        match self.rng.random_range(0..10) {
            0 => nodes[member].restart(),
            1 => {
                nodes[member].restore();
                nodes[member].prove(account(member, 0));
            }
            2 if !self.has_history => nodes[member].pruned = chain.finalized + 1,
            9 => {
                nodes[member].mislead();
                nodes[member].state.reread_chain();
            }
            3..6 => chain.reorganize(self.rng.random_range(1..4)),
            _ => {
                chain.process_deposits();
                if chain.settled().is_complete() {
                    // A reorg only delays a withdrawal, but this model would lose it.
                    chain.reward(self.rng.random_range(1..ETH));
                    chain.finalize();
                }
            }
        }
    }
}

#[test]
fn dishonest_member_takes_and_freezes_nothing() {
    search_seeds(0..3);
}

#[test]
fn thorough_dishonest_member_takes_and_freezes_nothing() {
    search_seeds(seeds(100));
}

fn search_seeds(seeds: std::ops::Range<u64>) {
    let mut kinds = BTreeSet::new();
    for seed in seeds.clone() {
        let result = std::panic::catch_unwind(|| {
            let mut search = Search::new(seed);
            search.live();
            let kinds = search.kinds.clone();
            search.end();
            search.judge_end();
            kinds
        });
        kinds.extend(result.unwrap_or_else(|_| panic!("HEARTH_SEEDS={seed}..{}", seed + 1)));
    }
    assert!(seeds.count() < 100 || kinds.len() == 9, "the search has reached only {kinds:?}");
}
