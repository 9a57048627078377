//! Epochs without justification, reorgs, slashings, failing beacon nodes and wrong clocks.

use std::collections::BTreeSet;

use hearth_world::world::{Disturbance, World};

use crate::{assert_safe, maybe_across_izar, seeds};

#[test]
fn seeded_duties_continue_without_justification_and_after_a_reorg() {
    for seed in seeds(2) {
        let mut world = World::seeded(seed).validators(4).with_history_queries().start();
        world.leave_unjustified(3..13);
        for epoch in 3..13 {
            let number = u8::try_from((seed + epoch) % 4).expect("below four") + 1;
            world.restart(number, epoch * 4 + seed % 4, seed * 977 % 12_000, 400);
        }
        // Removes the two epochs that were justified since.
        world.reorg((61, 10_000), 9, false);
        world.run_until(60);
        world.assert_every_attestation_included(14..=58);
        world.run_until(76);
        assert_safe(&world);
        world.assert_all_operators_sign();
        world.assert_every_attestation_included(68..=74);
    }
}

#[test]
fn seeded_reorg_seen_at_different_times_causes_no_conflict() {
    for seed in seeds(3) {
        let mut world = maybe_across_izar(seed, 32)
            .validators(4)
            .with_history_queries()
            .with_blocks_every(2)
            .start();
        world.leave_empty([9, 12, 13]);
        for (slot, depth) in [(10, 2), (14, 6), (19, 1)] {
            world.reorg((slot, seed * 1_733 % 12_000), depth, (seed + slot) % 2 == 0);
            let late = BTreeSet::from([u8::try_from((seed + slot) % 4).expect("below four") + 1]);
            world.disturb(slot..slot + 2, Disturbance::OldHistory(late));
        }
        world.run_until(32);
        assert_safe(&world);
        world.assert_all_operators_sign();
        world.assert_every_attestation_included(28..=30);
    }
}

#[test]
fn after_a_slashing_nothing_is_signed_until_three_resume() {
    let mut world = World::seeded(1).validators(4).with_history_queries().start();
    world.slash(0, 7);
    world.restart(2, 13, 9_000, 300);
    for number in 1..=3 {
        world.resume(number, 20);
    }
    world.run_until(19);
    assert_eq!([1, 2, 3, 4].map(|number| world.voted(number).last().copied()), [Some(7); 4]);
    world.run_until(31);
    assert_safe(&world);
    for number in 1..=4 {
        let voted = world.voted(number);
        // The slashed validator has no duties.
        assert_eq!(voted.range(24..).count() > 0, number < 4, "operator {number}: {voted:?}");
    }
}

#[test]
fn seeded_all_attest_with_one_syncing_and_one_slow_beacon_node() {
    for seed in seeds(4) {
        let mut world = maybe_across_izar(seed, 18).validators(4).with_history_queries().start();
        world.disturb(6..14, Disturbance::NoBeaconNode(BTreeSet::from([2])));
        world.disturb(6..14, Disturbance::SlowBeaconNode(BTreeSet::from([3]), 700));
        world.run_until(18);
        assert_safe(&world);
        world.assert_every_attestation_included(1..=16);
        world.assert_all_operators_sign();
    }
}

#[test]
fn seeded_wrong_clocks_and_sleeping_computers_cause_no_conflict() {
    for seed in seeds(3) {
        let mut world =
            World::seeded(seed).validators(4).with_history_queries().with_blocks_every(2).start();
        let ahead = i64::try_from(seed * 4_999 % 25_000).expect("below a minute") + 300;
        world.set_clock(1, (3, 0), ahead);
        world.set_clock(2, (5, 2_000), -ahead);
        world.sleep(3, (9, seed * 911 % 12_000), 70_000);
        world.set_clock(1, (17, 4_100), 0);
        world.set_clock(2, (17, 4_200), 0);
        // More than a minute, as if the node had been offline.
        world.set_clock(4, (20, 0), 200_000);
        world.set_clock(4, (21, 0), 0);
        world.run_until(44);
        assert_safe(&world);
        world.assert_all_operators_sign();
        world.assert_every_attestation_included(40..=42);
    }
}

/// Mainnet's epochs with a validator in each slot. The signatures that operators store for each
/// other must include the newest vote of every validator.
#[test]
fn peers_report_the_lost_history_of_64_validators() {
    let mut world =
        World::seeded(2).slots_per_epoch(32).validators(64).with_history_queries().start();
    world.forget(2, (40, 7_000), hearth_world::world::Loss::Machine(34));
    world.restart(3, 50, 8_000, 300);
    world.run_until(100);
    assert_safe(&world);
    world.assert_all_operators_sign();
    // In slot 51 one operator waits, and another one has just started.
    world.assert_every_attestation_included(1..=50);
    world.assert_every_attestation_included(52..=98);
    let voted = world.voted(2);
    assert!(
        voted.range(41..96).next().is_none(),
        "it signs within two epochs after the loss: {voted:?}"
    );
    assert!(voted.contains(&97), "{voted:?}");
}
