//! Blocks with many signatures, which only their holder has.

use std::collections::BTreeSet;

use hearth_types::{BlockSizes, Duty, DutyKind, Slot};
use hearth_world::world::{Disturbance, FEE_RECIPIENT, Loss, World};

use super::{BLOCK_SLOT, HOLDER, assert_nothing_lost, decided_rounds, with_one_block};
use crate::seeds;

/// What an operator may send for a block, while its holder's beacon node works.
pub(super) const GOAL_BYTES: u64 = 50_000;

/// The figures of one block. Its times are from the start of its slot.
pub(super) struct BlockFigures {
    /// The most that any operator has sent.
    pub(super) bytes: u64,
    pub(super) block_ms: u64,
    pub(super) payload_ms: u64,
}

/// Proposes a block with 1.3 MB of signatures and 21 blobs, on uplinks of 2 Mbit/s that are 25 ms
/// apart. One operator claims to run Charon.
pub(super) fn propose_largest_block(seed: u64) -> BlockFigures {
    const SLOT: u64 = BLOCK_SLOT - 1;

    let sizes = BlockSizes { payload_bytes: 1_000, ..BlockSizes::FULL_IZAR };
    let plan = with_one_block(seed).with_blocks_every(SLOT).block_sizes(sizes).upload_mbit(2);
    let mut world = plan.with_measured_timing().start();
    world.claim_other_client((seed % 4) as u8 + 1);
    world.disturb(0..SLOT + 1, Disturbance::DelayMs(25));

    world.run_until(SLOT);
    let before = world.uploaded();
    let slot = Slot::new(SLOT);
    let block_ms = run_until_true(&mut world, slot, |world| world.chain().has_proposal(slot));
    let is_paid = |world: &World| world.chain().paid_in(slot) == Some(FEE_RECIPIENT);
    let payload_ms = run_until_true(&mut world, slot, is_paid).max(block_ms);
    assert_eq!(world.chain().committee(slot), [], "the bytes would include an attestation");

    world.run_until(SLOT + 1);
    let sent = world.uploaded().into_iter().zip(before).map(|(now, before)| now - before);
    BlockFigures { bytes: sent.max().unwrap(), block_ms, payload_ms }
}

/// Returns the millisecond of `slot` in which a condition comes true.
pub(super) fn run_until_true(world: &mut World, slot: Slot, holds: impl Fn(&World) -> bool) -> u64 {
    let found = (0..12_000).find(|after_ms| {
        world.run_into(slot.get(), after_ms + 1);
        holds(world)
    });
    found.unwrap_or_else(|| panic!("it didn't happen in slot {slot}"))
}

// Shows: short-blocks
#[test]
fn largest_block_is_on_time_at_2_mbit_whatever_client_a_peer_claims() {
    let BlockFigures { bytes, block_ms, payload_ms } = propose_largest_block(0);
    assert!((20_000..GOAL_BYTES).contains(&bytes), "{bytes} bytes");
    assert!(block_ms < 1_000 && payload_ms < 1_500, "{block_ms} and {payload_ms} ms");
}

// Shows: refused-block
#[test]
fn seeded_one_peer_publishes_a_block_that_the_holder_cannot() {
    for seed in seeds(1) {
        for fault in [Disturbance::RefusedBlocks, Disturbance::StalledBlocks] {
            let mut world = with_one_block(seed).izar_signatures(192).upload_mbit(10).start();
            world.disturb(BLOCK_SLOT..BLOCK_SLOT + 1, fault(BTreeSet::from([HOLDER])));
            let slot = Slot::new(BLOCK_SLOT);
            let block_ms = run_until_true(&mut world, slot, |it| it.chain().has_proposal(slot));
            world.run_until(BLOCK_SLOT + 2);

            assert_nothing_lost(&world);
            assert!(block_ms < 2_700, "seed {seed}: {block_ms} ms");
            let uploaded = world.traffic().payloads;
            assert!((435_000..460_000).contains(&uploaded), "one copy, not {uploaded} bytes");
        }
    }
}

// Shows: holder-sits-out
#[test]
fn seeded_holder_that_sits_out_publishes_the_others_signature() {
    for seed in seeds(1) {
        let mut world = with_one_block(seed).start();
        world.forget(HOLDER, (5, 9_000), Loss::Record);
        world.run_until(BLOCK_SLOT + 2);

        assert_nothing_lost(&world);
        let signers = (1..=4).filter(|number| world.proposed(*number).contains(&BLOCK_SLOT));
        assert_eq!(Vec::from_iter(signers), [1, 3, 4], "seed {seed}");
        let duty = Duty { kind: DutyKind::Proposer, slot: Slot::new(BLOCK_SLOT) };
        assert_eq!(decided_rounds(&world, duty), BTreeSet::from([1]), "seed {seed}");
        assert_eq!(world.traffic().payloads, 0, "seed {seed}");
    }
}
