//! Beacon nodes on two branches of a chain, on virtual time.

use std::sync::atomic::{AtomicU32, Ordering};

use hearth_types::{Checkpoint, CommitteeIndex, Epoch, Root};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::*;
use crate::fallback::tests::{busy, error, nodes_marked_healthy};

const SLOTS_PER_EPOCH: u64 = 8;
const SLOT_MS: u64 = 6_000;
/// When the attestation is due in its slot.
const DUE_MS: u64 = 2_000;
/// The slot in which each test starts.
const START: u64 = 26;
/// The last block that both branches share.
const FORK: u64 = 28;
/// The first slot of the first epoch in which the branches have different targets.
const BOUNDARY: u64 = 32;
/// Longer than any request may take.
const HANGS: u64 = 60_000;

// Shows: beacon-node-majority
#[tokio::test(start_paused = true)]
async fn fast_node_on_a_wrong_chain_is_outvoted_by_two_slow_ones() {
    let world = World::new(&[wrong(10), right(700), right(700)]);
    for slot in BOUNDARY..BOUNDARY + 4 {
        assert_eq!(world.attest(slot).await, (Ok(right(0).sees(slot).data), 700), "slot {slot}");
    }
    assert_eq!(world.dissenters(), [0]);
}

// Shows: beacon-node-majority
#[tokio::test(start_paused = true)]
async fn majority_that_always_misses_the_wait_still_decides() {
    for slots in [&[BOUNDARY][..], &[BOUNDARY + 3], &[BOUNDARY - 1, BOUNDARY, BOUNDARY + 8]] {
        let world = World::new(&[wrong(10), right(2_500), right(2_500)]);
        let duties = async {
            for &slot in slots {
                let (data, _) = world.attest(slot).await;
                assert_eq!(data.unwrap().target, right(0).sees(slot).data.target, "slot {slot}");
            }
        };
        world.in_background(duties).await;
        assert_eq!(world.dissenters(), [0]);
    }
}

#[tokio::test(start_paused = true)]
async fn slow_nodes_on_the_same_chain_delay_no_duty() {
    let world = World::new(&[right(10), right(2_500), right(2_500)]);
    let duties = async {
        for slot in BOUNDARY - 1..BOUNDARY + 2 {
            let (data, after_ms) = world.attest(slot).await;
            assert_eq!(data, Ok(right(0).sees(slot).data));
            // In the epoch's first slot, their last heads are looked up on the fast node's chain.
            assert_eq!(after_ms, if slot == BOUNDARY { 20 } else { 10 }, "slot {slot}");
        }
    };
    world.in_background(duties).await;
    assert_eq!(world.dissenters(), [0; 0]);
}

// Shows: beacon-node-disagreement
#[tokio::test(start_paused = true)]
async fn node_that_is_only_behind_does_not_vote_but_one_on_another_chain_does() {
    let stuck = |node: Node, head| Node { last_block: head, ..node };
    for (name, nodes, is_attested) in [
        ("the first block is late", vec![stuck(right(10), BOUNDARY - 1), right(50)], true),
        ("two have stalled", vec![stuck(right(10), 12), stuck(right(10), 12), right(50)], true),
        ("stalled before the fork", vec![stuck(wrong(10), FORK), right(50)], true),
        ("stalled after the fork", vec![stuck(wrong(10), FORK + 1), right(50)], false),
        ("a tie", vec![wrong(10), right(50)], false),
        ("a tie of four", vec![wrong(10), wrong(10), right(50), right(900)], false),
        ("a tie and a stalled node", vec![stuck(right(10), 12), wrong(10), right(50)], false),
    ] {
        let world = World::new(&nodes);
        let (data, _) = world.attest(BOUNDARY).await;
        if is_attested {
            assert_eq!(data, Ok(right(0).sees(BOUNDARY).data), "{name}");
        } else {
            assert!(matches!(data, Err(BeaconFailure::Split(_))), "{name}: {data:?}");
        }
        assert_eq!(world.dissenters().is_empty(), is_attested, "{name}");
    }
}

#[tokio::test(start_paused = true)]
async fn reorg_replaces_the_earlier_answers() {
    let world = World::new(&[wrong(10), wrong(2_500), wrong(2_500)]);
    let duties = async {
        assert_eq!(world.attest(BOUNDARY + 1).await.0, Ok(wrong(0).sees(BOUNDARY + 1).data));
        world.sleep_until(BOUNDARY + 2, 0).await;
        world.change(|nodes| nodes.iter_mut().for_each(|node| node.is_wrong = false));
        assert_eq!(world.attest(BOUNDARY + 2).await, (Ok(right(0).sees(BOUNDARY + 2).data), 2_500));
    };
    world.in_background(duties).await;
}

#[tokio::test(start_paused = true)]
async fn node_that_missed_the_last_wait_is_not_waited_for_until_it_is_in_time_again() {
    let world = World::new(&[right(100), right(200)]);
    let duties = async {
        let mut waits_ms = Vec::new();
        for (slot, delay_ms) in (BOUNDARY + 1..).zip([200, 1_500, 1_500, 1_500, 200, 200]) {
            world.sleep_until(slot, DUE_MS - 1).await;
            world.change(|nodes| nodes[1].delay_ms = delay_ms);
            waits_ms.push(world.attest(slot).await.1);
            // It's only busy when attestations are due.
            world.change(|nodes| nodes[1].delay_ms = 200);
        }
        assert_eq!(waits_ms, [200, 1_100, 100, 100, 100, 200]);
    };
    world.in_background(duties).await;
}

#[tokio::test(start_paused = true)]
async fn dead_fallback_costs_nothing() {
    for dead in [right(HANGS), Node { failures: u32::MAX, ..right(10) }] {
        let world = World::new(&[dead, right(100), dead]);
        let duties = async {
            for slot in BOUNDARY - 1..BOUNDARY + 2 {
                assert_eq!(world.attest(slot).await, (Ok(right(0).sees(slot).data), 100));
            }
        };
        world.in_background(duties).await;
    }
}

#[tokio::test(start_paused = true)]
async fn node_that_dies_on_another_chain_stops_voting() {
    let world = World::new(&[wrong(10), right(100)]);
    let duties = async {
        world.sleep_until(BOUNDARY + 1, 0).await;
        assert_eq!(world.dissenters(), [0, 1], "it shows without a duty");
        world.change(|nodes| nodes[0].failures = u32::MAX);
        assert!(matches!(world.attest(BOUNDARY + 4).await.0, Err(BeaconFailure::Split(_))));
        assert_eq!(world.attest(BOUNDARY + 5).await, (Ok(right(0).sees(BOUNDARY + 5).data), 100));
    };
    world.in_background(duties).await;
    assert_eq!(world.dissenters(), [0; 0]);
}

#[tokio::test(start_paused = true)]
async fn single_node_gets_one_request_per_duty() {
    let world = World::new(&[right(100)]);
    let duties = async {
        for slot in [BOUNDARY - 1, BOUNDARY] {
            assert_eq!(world.attest(slot).await, (Ok(right(0).sees(slot).data), 100));
        }
    };
    world.in_background(duties).await;
    assert_eq!(world.requests.load(Ordering::Relaxed), 2);
}

#[tokio::test(start_paused = true)]
async fn duty_waits_a_second_for_silent_nodes_unless_most_agree() {
    for (name, delays_ms, after_ms) in [
        ("one of two is frozen", &[100, HANGS][..], 1_100),
        ("two of three are", &[HANGS, 100, HANGS], 1_100),
        ("one of three is, and the others agree", &[100, HANGS, 200], 200),
    ] {
        let world = World::new(&Vec::from_iter(delays_ms.iter().copied().map(right)));
        let expected = right(0).sees(BOUNDARY).data;
        assert_eq!(world.attest(BOUNDARY).await, (Ok(expected), after_ms), "{name}");
    }
}

// Shows: retry-until-deadline
#[tokio::test(start_paused = true)]
async fn fallback_that_hangs_does_not_delay_a_retry() {
    let world = World::new(&[Node { failures: 1, ..right(0) }, right(HANGS)]);
    world.nodes.stop_waiting_for(&[1]);
    let (data, after_ms) = world.attest(BOUNDARY).await;
    assert!(data.is_ok() && after_ms < 140, "one pause: {data:?} after {after_ms} ms");
}

// Shows: beacon-node-disagreement
#[tokio::test(start_paused = true)]
async fn nodes_that_are_all_slow_or_all_retried_still_have_to_agree() {
    for (delay_ms, failures) in [(2_500, 0), (10, 1), (10, 3)] {
        let nodes = [wrong(delay_ms), right(delay_ms + 50)].map(|node| Node { failures, ..node });
        let (data, _) = World::new(&nodes).attest(BOUNDARY).await;
        assert!(matches!(data, Err(BeaconFailure::Split(_))), "{failures}: {data:?}");
    }
}

/// An attestation for an old head earns less.
#[tokio::test(start_paused = true)]
async fn node_that_is_behind_does_not_decide_the_head() {
    let slot = BOUNDARY + 6;
    let behind = |slots| Node { last_block: slot - slots, ..right(10) };
    for (name, nodes, stalled) in [
        ("the first is behind", vec![behind(1), right(50)], 0),
        ("the second is", vec![right(50), behind(1)], 0),
        ("two have stalled", vec![behind(5), behind(5), right(50)], 2),
    ] {
        let world = World::new(&nodes);
        for index in 0..stalled {
            world.nodes.update_status(index, |status| status.stalled = true);
        }
        assert_eq!(world.attest(slot).await.0, Ok(right(0).sees(slot).data), "{name}");
    }
}

// Shows: beacon-node-majority
#[tokio::test(start_paused = true)]
async fn seeded_duties_follow_the_majority_however_slow_its_nodes_are() {
    for seed in hearth_testkit::seeds(200) {
        let mut rng = StdRng::seed_from_u64(seed);
        let count = rng.random_range(1..=5);
        let random_node = |_| Node {
            is_wrong: rng.random_bool(0.4),
            last_block: if rng.random_bool(0.2) { rng.random_range(9..=FORK) } else { u64::MAX },
            delay_ms: [10, 300, 700, 1_500, 4_000, HANGS][rng.random_range(0..6_usize)],
            failures: 0,
        };
        let nodes: Vec<Node> = (0..count).map(random_node).collect();
        let is_voter = |node: &&Node| node.delay_ms != HANGS && node.last_block > FORK;
        let voters: Vec<Node> = nodes.iter().filter(is_voter).copied().collect();
        if voters.is_empty() {
            continue;
        }

        let world = World::new(&nodes);
        let duties = async {
            for slot in (BOUNDARY + rng.random_range(0..2_u64)..BOUNDARY + 20).step_by(2) {
                let targets = voters.iter().map(|node| node.sees(slot).data.target);
                let votes = |target| targets.clone().filter(|other| *other == target).count();
                let majority = targets.clone().find(|target| votes(*target) * 2 > voters.len());

                let (data, _) = world.attest(slot).await;
                let attested = data.ok().map(|data| data.target);
                assert_eq!(attested, majority, "seed {seed}, slot {slot}: {nodes:?}");
            }
        };
        world.in_background(duties).await;
    }
}

/// One beacon node. Its branch has a block in every slot.
#[derive(Clone, Copy, Debug)]
struct Node {
    is_wrong: bool,
    /// The slot after which it gets no more blocks.
    last_block: u64,
    delay_ms: u64,
    /// How many more requests it refuses.
    failures: u32,
}

const fn right(delay_ms: u64) -> Node {
    Node { is_wrong: false, last_block: u64::MAX, delay_ms, failures: 0 }
}

const fn wrong(delay_ms: u64) -> Node {
    Node { is_wrong: true, ..right(delay_ms) }
}

impl Node {
    fn block(&self, slot: u64) -> Root {
        let slot = slot.min(self.last_block);
        let mut root = [u8::from(self.is_wrong && slot > FORK); 32];
        root[0] = u8::try_from(slot).unwrap();
        Root::new(root)
    }

    fn sees(&self, slot: u64) -> Answer {
        let head_slot = slot.min(self.last_block);
        let checkpoint = |epoch| Checkpoint {
            epoch: Epoch::new(epoch),
            root: self.block(epoch * SLOTS_PER_EPOCH),
        };
        let epoch = slot / SLOTS_PER_EPOCH;
        // An epoch is justified with the blocks of its first two thirds.
        let justified = ((head_slot + 2) / SLOTS_PER_EPOCH).min(epoch) - 1;
        let data = AttestationData {
            slot: Slot::new(slot),
            index: CommitteeIndex::new(0),
            beacon_block_root: self.block(slot),
            source: checkpoint(justified),
            target: checkpoint(epoch),
        };
        Answer { data, head_slot: Slot::new(head_slot) }
    }
}

struct World {
    nodes: BeaconNodes,
    mocks: Mutex<Vec<Node>>,
    /// When slot [`START`] began.
    started: Instant,
    requests: AtomicU32,
}

impl World {
    fn new(mocks: &[Node]) -> Self {
        let nodes = nodes_marked_healthy(u16::try_from(mocks.len()).unwrap());
        assert_eq!(
            (nodes.spec.slots_per_epoch(), nodes.spec.slot_ms()),
            (SLOTS_PER_EPOCH, SLOT_MS)
        );
        Self {
            nodes,
            mocks: Mutex::new(mocks.to_vec()),
            started: Instant::now(),
            requests: 0.into(),
        }
    }

    /// Runs `duties` while the nodes are asked in the background.
    async fn in_background(&self, duties: impl Future<Output = ()>) {
        let start = self.nodes.spec.slot_start(Slot::new(START));
        let now = || start.saturating_add(milliseconds_since(self.started));
        tokio::select! {
            biased;
            () = self.nodes.keep_polling(self, &now) => unreachable!("it never ends"),
            () = duties => {}
        }
    }

    /// Requests attestation data when it's due, and returns it with the milliseconds that it took.
    async fn attest(&self, slot: u64) -> (Result<AttestationData, BeaconFailure>, u64) {
        self.sleep_until(slot, DUE_MS).await;
        let started = Instant::now();
        let deadline = started + Duration::from_millis(SLOT_MS);
        let data = self.nodes.compare_data(self, deadline, Slot::new(slot)).await;
        (data, milliseconds_since(started))
    }

    async fn sleep_until(&self, slot: u64, into_slot_ms: u64) {
        sleep_until(self.started + Duration::from_millis((slot - START) * SLOT_MS + into_slot_ms))
            .await;
    }

    fn change(&self, change: impl FnOnce(&mut Vec<Node>)) {
        change(&mut lock(&self.mocks));
    }

    fn dissenters(&self) -> Vec<usize> {
        let statuses = self.nodes.statuses.borrow();
        (0..statuses.len()).filter(|index| statuses[*index].dissents).collect()
    }

    /// Takes as long as the node does, up to `limit_ms`. Returns the node as it was when asked.
    async fn request(&self, client: &BeaconNode, limit_ms: u64) -> Result<Node, BeaconError> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        let index = self.nodes.nodes.iter().position(|it| it.name() == client.name()).unwrap();
        let node = lock(&self.mocks)[index];
        lock(&self.mocks)[index].failures = node.failures.saturating_sub(1);

        sleep(Duration::from_millis(node.delay_ms.min(limit_ms))).await;
        if node.failures > 0 || node.delay_ms == HANGS {
            Err(error(client, busy()))
        } else {
            Ok(node)
        }
    }
}

impl ChainQueries for World {
    async fn answer(&self, client: Arc<BeaconNode>, slot: Slot) -> Result<Answer, BeaconError> {
        Ok(self.request(&client, SLOT_MS).await?.sees(slot.get()))
    }

    /// Even a slow node finds a header quickly.
    async fn confirms(&self, client: Arc<BeaconNode>, ancestry: Ancestry) -> bool {
        let Ok(node) = self.request(&client, 200).await else { return false };
        let head_slot = ancestry.head_slot.get();
        head_slot <= node.last_block && node.block(head_slot) == ancestry.head
    }
}

fn milliseconds_since(start: Instant) -> u64 {
    u64::try_from(start.elapsed().as_millis()).unwrap()
}
