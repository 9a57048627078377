//! Live drills: an operator is silent, and the others do the duties.

use std::ops::Range;

use hearth_obol_duties::DrillEnd;
use hearth_testkit::operator;
use hearth_world::world::World;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha20Rng;

use super::{assert_safe, seeds};

/// Slots of an epoch, in which the validator attests once.
const EPOCH: u64 = 4;
/// First epoch of the drill. It begins with the slot after the operator has asked for it.
const FIRST_DRILL_EPOCH: u64 = 2;

fn begin_drill(mut world: World) -> World {
    world.begin_drill(1, FIRST_DRILL_EPOCH * EPOCH - 1);
    world
}

/// Whether an operator attests in these epochs.
fn attests(world: &World, number: u8, epochs: Range<u64>) -> bool {
    world.voted(number).range(epochs.start * EPOCH..epochs.end * EPOCH).next().is_some()
}

// Shows: live-drill
#[test]
fn eight_duties_are_done_without_the_silent_operator() {
    for seed in seeds(3) {
        let mut world = begin_drill(World::seeded(seed).start());
        let end = FIRST_DRILL_EPOCH + 8;
        world.run_until((end + 3) * EPOCH);
        assert_safe(&world);
        world.assert_every_attestation_included(0..=(end + 2) * EPOCH);
        assert_eq!(world.drill_ends(1), [DrillEnd::Complete], "seed {seed}");
        assert!(
            !attests(&world, 1, FIRST_DRILL_EPOCH..end) && attests(&world, 1, end..end + 3),
            "seed {seed}"
        );
    }
}

// Shows: live-drill
#[test]
fn silent_operator_returns_if_another_one_fails() {
    for seed in seeds(3) {
        let mut world = begin_drill(World::seeded(seed).start());
        let third = FIRST_DRILL_EPOCH + 2;
        world.crash(2, third * EPOCH..100);
        world.run_until((third + 3) * EPOCH);
        assert_safe(&world);
        world.assert_every_attestation_included((third + 1) * EPOCH..=(third + 2) * EPOCH);
        assert_eq!(world.drill_ends(1), [DrillEnd::OperatorOffline(operator(1))], "seed {seed}");
        assert!(attests(&world, 1, third + 1..third + 2), "seed {seed}: it signs the fourth duty");
    }
}

// Shows: live-drill
#[test]
fn known_block_ends_the_drill_before_it_is_due() {
    for seed in seeds(3) {
        // The block of epoch 5 is known in epoch 4, the third one of the drill.
        let block = 5 * EPOCH;
        let mut world = begin_drill(World::seeded(seed).with_blocks_every(block).start());
        world.run_until(block + EPOCH + 2);
        assert_safe(&world);
        assert_eq!(world.drill_ends(1), [DrillEnd::BlockAhead], "seed {seed}");
        for number in 1..=4 {
            assert!(
                world.proposed(number).contains(&block),
                "seed {seed}: operator {number} signs the block"
            );
            assert!(attests(&world, number, 5..6), "seed {seed}: operator {number} attests");
        }
    }
}

#[test]
fn restarted_node_continues_no_drill() {
    let mut world = begin_drill(World::seeded(1).start());
    world.restart(1, (FIRST_DRILL_EPOCH + 1) * EPOCH, 2_000, 3_000);
    world.run_until((FIRST_DRILL_EPOCH + 4) * EPOCH);
    assert_safe(&world);
    assert_eq!(world.drill_ends(1), []);
    assert!(attests(&world, 1, FIRST_DRILL_EPOCH + 2..FIRST_DRILL_EPOCH + 4));
}

/// Notes of other operators can begin and end drills, and have no other effect on duties. Here
/// hostile ones make several operators silent at any time.
#[test]
fn seeded_drills_change_no_signed_message() {
    for seed in seeds(10) {
        let mut rng = ChaCha20Rng::seed_from_u64(seed);
        let mut run = |drills: usize| {
            let mut world = World::seeded(seed).validators(4).start();
            for _ in 0..drills {
                world.begin_drill(rng.random_range(1..=4), rng.random_range(1..4 * EPOCH));
            }
            world.run_until(6 * EPOCH);
            assert_safe(&world);
            world.signed()
        };
        let without = run(0);
        let with = run(3);
        assert_ne!(with, without, "seed {seed}: the drills have no effect");
        for ((validator, root), signers) in &with {
            let known = without.get(&(*validator, *root));
            let is_same = known.is_some_and(|known| signers.is_subset(known));
            assert!(
                is_same,
                "seed {seed}: {signers:?} signed another message for validator {validator}"
            );
        }
    }
}
