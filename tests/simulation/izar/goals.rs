//! The figures for Izar in docs/internals/performance.md, next to their goals.

use hearth_types::{Epoch, Gwei, Slot};
use hearth_world::world::{Disturbance, IZAR_EPOCH, World};
use hearth_xmss::UsedLeaves;
use hearth_xmss::split::{
    CombinerLoader, CommitmentReader, Description, Lifetime, Reservation, SplitSigner, XmssShare,
};
use hearth_xmss::testing::{TestKey, TestSplit, context};
use rand::SeedableRng as _;
use rand_chacha::ChaCha20Rng;

use super::blocks::{BlockFigures, GOAL_BYTES, propose_largest_block, run_until_true};
use crate::IZAR_SLOT;

const LATENCY_MS: u64 = 25;
/// Three for consensus, and one for each round.
const HOPS: u64 = 5;
const GOAL_MEMORY_BYTES: u64 = 5_000_000;

#[test]
#[ignore = "takes minutes, and needs Linux: docs/internals/performance.md has the command"]
fn figures_for_izar() {
    let memory = memory_per_validator();
    let attestation_ms = median_attestation_ms();
    let BlockFigures { bytes, block_ms, payload_ms } = propose_largest_block(0);

    println!("| Figure | Hearth | Reference | Ratio |\n| --- | ---: | ---: | ---: |");
    for (name, figure, reference) in [
        ("Attestation, median, ms", attestation_ms, HOPS * LATENCY_MS),
        ("Sent for a block, bytes", bytes, GOAL_BYTES),
        ("Block at 2 Mbit/s, ms", block_ms, 2_700),
        ("Its payload, ms", payload_ms, 4_500),
        ("Memory per validator, bytes", memory, GOAL_MEMORY_BYTES),
    ] {
        println!("| {name} | {figure} | {reference} | {:.2} |", figure as f64 / reference as f64);
    }
    assert!(attestation_ms < (HOPS + 2) * LATENCY_MS && memory < GOAL_MEMORY_BYTES);
}

/// From when an attestation is due until the first beacon node has it.
fn median_attestation_ms() -> u64 {
    const EPOCHS: u64 = 50;

    let plan = World::seeded(0).validators(4).split_until(IZAR_EPOCH + EPOCHS);
    let mut world = plan.with_measured_timing().start();
    let slots = IZAR_SLOT..IZAR_SLOT + 4 * EPOCHS;
    world.disturb(slots.clone(), Disturbance::DelayMs(LATENCY_MS));

    let mut times = Vec::from_iter(slots.map(Slot::new).map(|slot| {
        let (spec, validator) = (world.chain().spec(), world.chain().committee(slot)[0]);
        let due_ms = spec.attestation_due(slot).millis_since(spec.slot_start(slot));
        run_until_true(&mut world, slot, |it| it.chain().has_vote(slot, validator)) - due_ms
    }));
    times.sort_unstable();
    times[times.len() / 2]
}

/// What a signer and its node keep of a year's split for 32 ETH.
fn memory_per_validator() -> u64 {
    let mut rng = ChaCha20Rng::seed_from_u64(0);
    let [balance, stake] = [32, 36_000_000].map(|eth| Gwei::new(eth * 1_000_000_000));
    let year = Lifetime::usual(Epoch::new(0), Epoch::new(100), 32, balance, stake);
    let reservation = Reservation::choose(year, 32, &mut UsedLeaves::default(), &mut rng).unwrap();
    let context = context(4, 3);
    let (key, [_, vrf_cache]) = TestKey::full_size([1; 32], context.chain_id, reservation.leaves());
    let dealt = TestSplit::deal(key, Some(&vrf_cache), context, reservation, &mut rng).unwrap();

    let description = || Description::parse(dealt.description.as_bytes()).unwrap();
    let mut reader = CommitmentReader::new(&description());
    reader.update(&dealt.table).unwrap();
    let commitments = reader.finish(&description()).unwrap();

    let load = |share: &XmssShare| {
        let share = XmssShare::from_bytes(&share.to_bytes()).unwrap();
        let mut signer = SplitSigner::new(share, description()).unwrap();
        signer.set_commitments(&commitments).unwrap();
        let mut loader = CombinerLoader::new(description());
        dealt.table.chunks(1 << 20).for_each(|piece| loader.update(piece).unwrap());
        (signer, loader.finish().unwrap(), description())
    };
    let measure = || {
        let before = private_bytes();
        let loaded = Vec::from_iter(dealt.shares.iter().map(load));
        (private_bytes() - before) / loaded.len() as u64
    };
    // A new thread gets its own heap, so it can't reuse what the dealer has freed.
    std::thread::scope(|scope| scope.spawn(measure).join().unwrap())
}

fn private_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:")).unwrap();
    line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() * 1_024
}
