//! Restarts, power cuts and lost or restored leaf records, in the middle of signing.

use hearth_types::{Duty, DutyKind, Slot};
use hearth_world::world::{FEE_RECIPIENT, IZAR_EPOCH, Loss, World};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha20Rng;

use super::{BLOCK_SLOT, decided_rounds, with_one_block};
use crate::{IZAR_SLOT, assert_safe, seeds};

/// Consensus and both rounds take about this long.
const SIGNING_MS: u64 = 300;
const LAST_ACCIDENT: u64 = IZAR_SLOT + 7;

/// Starts a cluster, and has an accident befall the operator that `choose` picks in each slot of two
/// epochs. That's while it signs a block or preferences, or an attestation.
fn with_accidents(seed: u64, end: u64, choose: impl Fn(&mut ChaCha20Rng) -> u8) -> World {
    let mut rng = ChaCha20Rng::seed_from_u64(seed);
    let plan = World::seeded(seed).validators(2).with_history_queries().with_blocks_every(7);
    let mut world = plan.split_until(end.div_ceil(4)).start();

    for slot in (IZAR_SLOT..=LAST_ACCIDENT).map(Slot::new) {
        let spec = world.chain().spec();
        let attests = !world.chain().committee(slot).is_empty() && rng.random_ratio(2, 3);
        let kind = if attests { DutyKind::Attester } else { DutyKind::Proposer };
        let due_ms = spec.due(Duty { slot, kind }).millis_since(spec.slot_start(slot));
        let (slot, after_ms) = (slot.get(), due_ms + rng.random_range(0..SIGNING_MS));

        let number = choose(&mut rng);
        match rng.random_range(0..8) {
            0 => world.forget(number, (slot, after_ms), Loss::Record),
            1 => {
                world.forget(number, (slot, after_ms), Loss::Folder(slot - rng.random_range(0..6)))
            }
            2 => world.forget(number, (slot, after_ms), Loss::Computer),
            3 => world.restart(number, slot, after_ms, 60_000),
            _ => world.restart(number, slot, after_ms, rng.random_range(10..2_000)),
        }
    }
    world
}

// Shows: izar-accidents
#[test]
fn seeded_accidents_of_one_operator_cost_no_attestation() {
    for seed in seeds(1) {
        let mut world = with_accidents(seed, LAST_ACCIDENT + 1, |_| (seed % 4) as u8 + 1);
        world.run_until(LAST_ACCIDENT + 2);

        assert_safe(&world);
        world.assert_every_attestation_included(IZAR_SLOT..=LAST_ACCIDENT);
    }
}

// Shows: izar-accidents
#[test]
fn seeded_accidents_of_all_operators_open_no_leaf_twice_and_signing_recovers() {
    // The last power cut ends five slots later, and a floor is three epochs ahead.
    const RECOVERED: u64 = LAST_ACCIDENT + 5 + 3 * 4;

    for seed in seeds(1) {
        let mut world = with_accidents(seed, RECOVERED + 8, |rng| rng.random_range(1..=4));
        world.run_until(RECOVERED + 8);

        assert_safe(&world);
        world.assert_all_operators_sign();
        world.assert_every_attestation_included(RECOVERED + 1..=RECOVERED + 6);
        world.assert_everything_served(RECOVERED + 6..=RECOVERED + 6);
    }
}

/// All operators forget that they have signed, and now want another gas limit.
// Shows: preferences-once
#[test]
fn seeded_preferences_are_not_signed_again_after_a_restart_with_other_settings() {
    let duty = Duty { kind: DutyKind::ProposerPreferences, slot: Slot::new(BLOCK_SLOT + 5) };
    let begins = duty.slot.get() - 2;

    for seed in seeds(1) {
        let mut world = with_one_block(seed).split_until(IZAR_EPOCH + 3).start();
        // Even seeds have finished signing, and the others are anywhere in the middle.
        let after_ms = if seed % 2 == 0 { 5_000 } else { seed * 37 % SIGNING_MS + 100 };
        (1..=4).for_each(|number| world.restart(number, begins, after_ms, 100));
        world.run_into(begins, after_ms + 101);
        let first = world.chain().preferences(duty.slot);
        world.set_proposer_config(FEE_RECIPIENT, 77_000_000);
        world.run_until(duty.slot.get() + 2);

        assert_safe(&world);
        if seed % 2 == 0 {
            assert!(first.is_some() && !decided_rounds(&world, duty).is_empty(), "seed {seed}");
            assert_eq!(world.chain().preferences(duty.slot), first, "seed {seed}");
            world.assert_everything_served(duty.slot.get()..=duty.slot.get());
        }
    }
}
