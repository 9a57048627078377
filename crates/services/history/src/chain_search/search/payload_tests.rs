//! How the search judges a Gloas proposal by its payload.

use hearth_api::duty::PayloadOnChain;
use hearth_beacon::{BlockPayload, PayloadBid};
use hearth_testkit::{chain_spec, seeds};
use hearth_types::{ClusterId, ForkSchedule, ForkVersion, ScheduledFork, UnixMillis};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::*;

const OURS: ValidatorIndex = ValidatorIndex::new(7);
const STRANGER: ValidatorIndex = ValidatorIndex::new(8);
/// The fee recipient in every bid. It only counts in a builder's.
const IN_BID: ExecutionAddress = ExecutionAddress::new([1; 20]);
const IN_PAYLOAD: ExecutionAddress = ExecutionAddress::new([2; 20]);

/// What happens in a slot.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Outcome {
    Empty,
    /// A self-built block whose payload the chain builds on.
    Full,
    /// A self-built block whose payload the chain skips.
    Lost,
    /// A builder's block whose payload the chain builds on.
    Delivered,
    /// A builder's block whose payload the chain skips.
    Withheld,
}
use Outcome::{Delivered, Empty, Full, Lost, Withheld};

/// A chain as a beacon node shows it.
struct TestChain {
    blocks: BTreeMap<Slot, Block>,
    /// The slots whose payload the beacon node has.
    payloads: BTreeSet<Slot>,
    payload_requests: usize,
    /// The slots for which the search has stopped requesting the payload.
    given_up: Vec<Slot>,
}

impl TestChain {
    /// Builds a chain from slot 1 on. Our validator proposes all of its blocks.
    fn new(outcomes: &[Outcome]) -> Self {
        let mut blocks = BTreeMap::new();
        let mut payloads = BTreeSet::new();
        let (mut parent_root, mut parent_block_hash) = (Root::new([0; 32]), Root::new([0; 32]));
        for (number, outcome) in (1_u8..).zip(outcomes).filter(|(_, outcome)| **outcome != Empty) {
            let (slot, hash) = (Slot::new(number.into()), Root::new([number; 32]));
            let is_self_built = matches!(outcome, Full | Lost);
            let bid = PayloadBid {
                parent_block_hash,
                block_hash: hash,
                builder_index: if is_self_built { PayloadBid::SELF_BUILT } else { 3 },
                fee_recipient: IN_BID,
            };
            let block = Block {
                slot,
                proposer_index: OURS,
                parent_root,
                attestations: Vec::new(),
                sync_bits: None,
                leaf: None,
                payload: Some(BlockPayload::Bid(bid)),
            };
            blocks.insert(slot, block);

            parent_root = hash;
            if matches!(outcome, Full | Delivered) {
                parent_block_hash = hash;
                payloads.insert(slot);
            }
        }
        Self { blocks, payloads, payload_requests: 0, given_up: Vec::new() }
    }

    fn block_mut(&mut self, slot: u64) -> &mut Block {
        self.blocks.get_mut(&Slot::new(slot)).unwrap()
    }

    /// Runs one round of the search, up to the block of `newest`.
    fn answer(&mut self, search: &mut Search, newest: u64) -> Vec<FoundDuty> {
        self.answer_unless(search, newest, || false)
    }

    /// Like [`Self::answer`], but each request fails if `fails` says so.
    fn answer_unless(
        &mut self,
        search: &mut Search,
        newest: u64,
        mut fails: impl FnMut() -> bool,
    ) -> Vec<FoundDuty> {
        let mut found = Vec::new();
        search.begin_round(Slot::new(newest + 1));
        while let Some(request) = search.next_request(Slot::new(newest)) {
            match request {
                ChainRequest::Block(slot) if !fails() => {
                    found.extend(search.block(slot, self.blocks.get(&slot)))
                }
                _ => search.unanswered(request),
            }
        }

        while let Some((slot, _)) = search.missing_payload() {
            self.payload_requests += 1;
            if !self.payloads.contains(&slot) || fails() {
                self.given_up.extend(search.payload_unanswered(slot).then_some(slot));
                break;
            }
            found.extend(search.payload(slot, IN_PAYLOAD));
        }
        found
    }
}

fn query(slot: u64) -> DutyQuery {
    DutyQuery {
        owner: DutyOwner::Cluster(ClusterId::new([1; 32])),
        duty: Duty { slot: Slot::new(slot), kind: DutyKind::Proposer },
        validators: vec![OURS],
        is_ours: true,
    }
}

fn search() -> Search {
    Search::new(Arc::new(chain_spec(ForkName::Gloas, 4)))
}

fn search_for(slot: u64) -> Search {
    let mut search = search();
    search.add(query(slot));
    search
}

/// The final result of a proposal with this outcome.
fn result_of(outcome: Outcome) -> OnChain {
    let payload = |from_builder, included, fee_recipient| {
        Some(PayloadOnChain { from_builder, included: Some(included), fee_recipient })
    };
    let (delay, payload) = match outcome {
        Empty => (None, None),
        Full => (Some(0), payload(false, true, Some(IN_PAYLOAD))),
        Lost => (None, payload(false, false, None)),
        Delivered => (Some(0), payload(true, true, Some(IN_BID))),
        Withheld => (Some(0), payload(true, false, Some(IN_BID))),
    };
    OnChain { delays: vec![delay], best: Some(0), settled: true, network: None, payload }
}

fn latest(mut found: Vec<FoundDuty>) -> OnChain {
    found.pop().expect("the search has a result").on_chain
}

fn finalize(search: &mut Search, slot: u64) {
    search.finalize(Slot::new(slot));
    search.finalize(Slot::new(slot));
}

#[test]
fn next_block_decides_about_the_payload_even_after_empty_slots() {
    for outcome in [Full, Lost, Delivered, Withheld] {
        let mut chain = TestChain::new(&[Full, outcome, Empty, Empty, Full]);
        let mut search = search_for(2);
        let open = latest(chain.answer(&mut search, 4));
        assert!(!open.settled && !open.has_lost_payload(), "{outcome:?}");
        assert_eq!(latest(chain.answer(&mut search, 5)), result_of(outcome), "{outcome:?}");
        assert_eq!(chain.payload_requests == 0, matches!(outcome, Delivered | Withheld));
    }
}

#[test]
fn late_payload_is_lost_even_if_the_beacon_node_has_it() {
    let mut chain = TestChain::new(&[Lost, Full]);
    chain.payloads.insert(Slot::new(1));
    let found = latest(chain.answer(&mut search_for(1), 2));
    assert!(found.has_lost_payload());
    assert_eq!(found.payload.unwrap().fee_recipient, Some(IN_PAYLOAD));
}

#[test]
fn unavailable_payload_is_not_lost_and_its_recipient_stays_unknown() {
    for (outcome, requests, given_up) in [(Full, 32, vec![Slot::new(1)]), (Lost, 3, vec![])] {
        let mut chain = TestChain::new(&[outcome, Full]);
        chain.payloads.clear();
        let mut search = search_for(1);
        let found = latest((0..40).flat_map(|_| chain.answer(&mut search, 2)).collect());
        assert_eq!(found.has_lost_payload(), outcome == Lost);
        assert_eq!(found.payload.unwrap().fee_recipient, None);
        assert_eq!((chain.payload_requests, chain.given_up), (requests, given_up));
    }
}

#[test]
fn recipient_of_a_finalized_block_is_added_later_and_downloaded_once() {
    let mut chain = TestChain::new(&[Full, Full]);
    let payloads = std::mem::take(&mut chain.payloads);
    let mut search = search();
    finalize(&mut search, 4);
    search.add_unseen(query(1));
    let first = latest(chain.answer(&mut search, 2));

    chain.payloads = payloads;
    let found = chain.answer(&mut search, 2).remove(0);
    assert_eq!((found.on_chain, found.replaces), (result_of(Full), Some(first)));

    finalize(&mut search, 4);
    assert_eq!(chain.answer(&mut search, 8), []);
    assert_eq!((chain.payload_requests, search.awaits_finality()), (2, false));
}

#[test]
fn block_that_is_replaced_between_two_reads_is_missing_as_a_whole() {
    let mut search = search_for(2);
    TestChain::new(&[Full, Full]).answer(&mut search, 2);
    let mut other = TestChain::new(&[Full, Empty, Full]);
    assert_eq!(other.answer(&mut search, 3), []);
    assert_eq!(latest(other.answer(&mut search, 3)), result_of(Empty));
}

#[test]
fn finality_corrects_a_result_after_the_next_block_is_replaced() {
    for (before, after) in [(Lost, Full), (Full, Lost)] {
        let mut search = search_for(1);
        TestChain::new(&[before, Full]).answer(&mut search, 2);
        finalize(&mut search, 4);
        let found = TestChain::new(&[after, Empty, Full]).answer(&mut search, 8);
        assert_eq!(found[0].replaces, Some(result_of(before)));
        assert_eq!(latest(found).delays, result_of(after).delays);
    }
}

#[test]
fn blocks_that_do_not_fit_together_settle_nothing() {
    let mut unrelated = TestChain::new(&[Lost, Full]);
    let Some(BlockPayload::Bid(bid)) = &mut unrelated.block_mut(2).payload else { panic!() };
    bid.parent_block_hash = Root::new([0xee; 32]);
    let without_bid = |slot| {
        let mut chain = TestChain::new(&[Lost, Full]);
        chain.block_mut(slot).payload = None;
        chain
    };

    for mut chain in [unrelated, without_bid(1), without_bid(2)] {
        let mut search = search_for(1);
        for _ in 0..=MAX_FAILURES {
            assert!(chain.answer(&mut search, 2).iter().all(|found| !found.on_chain.settled));
        }
        assert!(search.duties.is_empty(), "the search gives up");
    }
}

#[test]
fn payload_of_another_proposer_is_ignored() {
    let mut chain = TestChain::new(&[Lost, Full]);
    chain.block_mut(1).proposer_index = STRANGER;
    assert_eq!(latest(chain.answer(&mut search_for(1), 1)), result_of(Empty));
}

#[test]
fn last_block_before_gloas_needs_no_later_block() {
    let forks = [(ForkName::Fulu, 0), (ForkName::Gloas, 1)].map(|(name, epoch)| ScheduledFork {
        name,
        epoch: Epoch::new(epoch.into()),
        version: ForkVersion::new([epoch; 4]),
    });
    let forks = ForkSchedule::new(forks.to_vec(), Epoch::FAR_FUTURE).unwrap();
    let spec = ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 12_000, 4, forks).unwrap();
    let mut search = Search::new(Arc::new(spec));
    let mut chain = TestChain::new(&[Empty, Empty, Full, Lost, Full]);
    chain.block_mut(3).payload = Some(BlockPayload::Included(Vec::new()));

    search.add(query(3));
    let done = OnChain { payload: None, ..result_of(Full) };
    assert_eq!(latest(chain.answer(&mut search, 3)), done);
    search.add(query(4));
    assert_eq!(latest(chain.answer(&mut search, 5)), result_of(Lost));
}

/// A quarter of the requests fail, and the search sometimes starts over, as after a restart.
#[test]
fn seeded_search_never_settles_on_a_wrong_result() {
    const PROPOSALS: u64 = 24;
    for seed in seeds(200) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let draw = |_| [Empty, Full, Full, Lost, Delivered, Withheld][random.random_range(0..6)];
        let outcomes: Vec<_> = (0..PROPOSALS).map(draw).chain([Full]).collect();
        let mut chain = TestChain::new(&outcomes);
        let mut search = search();
        let mut results = BTreeMap::new();

        for newest in 1..PROPOSALS + 100 {
            if newest <= PROPOSALS {
                search.add(query(newest));
                if random.random_ratio(1, 12) {
                    search = self::search();
                    (1..=newest).for_each(|slot| search.add(query(slot)));
                }
            }
            if newest % 4 == 0 {
                search.finalize(Slot::new(newest.saturating_sub(8)));
            }

            let found = chain.answer_unless(&mut search, newest, || random.random_ratio(1, 4));
            for FoundDuty { duty, on_chain, .. } in found {
                let truth = result_of(outcomes[duty.slot.get() as usize - 1]);
                assert!(
                    !on_chain.settled || on_chain.delays == truth.delays,
                    "seed {seed}: {duty}"
                );
                results.insert(duty.slot, on_chain);
            }
        }

        let truth = outcomes.iter().take(PROPOSALS as usize).copied().map(result_of);
        assert_eq!(Vec::from_iter(results.into_values()), Vec::from_iter(truth), "seed {seed}");
    }
}
