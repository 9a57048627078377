//! Operators that lose their signing history, and others that take advantage of it.

use std::collections::BTreeSet;

use hearth_world::world::{Behaviour, Disturbance, Lie, Loss, World};
use rand::seq::SliceRandom as _;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha20Rng;

use crate::{IZAR_SLOT, assert_safe, crosses_izar, maybe_across_izar, seeds};

/// Duty for which the attack aims at conflicting signatures.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Target {
    Attestations,
    Blocks,
}

/// Runs the worst attack by faulty operators on a lost signing history.
///
/// A quorum decides a vote, and one of its operators loses its history. The others then ask it to
/// sign another vote. Faulty operators run two programs, one on each side of a network split.
fn attack(seed: u64, target: Target, with_queries: bool) -> World {
    let mut rng = ChaCha20Rng::seed_from_u64(seed);
    let (operators, faulty, quorum) = if rng.random_ratio(2, 3) { (4, 1, 3) } else { (7, 2, 5) };
    let mut all: Vec<u8> = (1..=operators).collect();
    all.shuffle(&mut rng);
    let (bad, good) = all.split_at_mut(faulty);
    let start = if crosses_izar(seed) { IZAR_SLOT } else { 0 };
    let mut world = maybe_across_izar(seed, start + 9).operators(operators);
    for number in bad.iter() {
        world = world.duplicate(*number);
    }
    let world = if target == Target::Blocks { world.with_blocks_every(1) } else { world };
    let mut world = if with_queries { world.with_history_queries() } else { world }.start();
    let second_copies = operators + 1..=operators + u8::try_from(faulty).expect("one or two");
    // An operator that does not notice the loss is safe while enough others have stored its
    // signatures.
    let loss = if rng.random_bool(0.5) { Loss::Record } else { Loss::Computer };
    for slot in (start + 1..start + 8).step_by(2) {
        good.shuffle(&mut rng);
        let (signers, left_out) = good.split_at(quorum - faulty);
        let forgetful = *signers.first().expect("more are needed than may be bad");
        let turn = match target {
            Target::Attestations => rng.random_range(4_300..7_500),
            Target::Blocks => rng.random_range(300..2_500),
        };
        let first = bad.iter().chain(signers).copied().collect();
        world.disturb_within(slot, 0..turn, Disturbance::Split(first));
        if slot == start + 1 || loss == Loss::Record {
            world.forget(forgetful, (slot, turn), loss);
        }
        let second: BTreeSet<u8> =
            second_copies.clone().chain([forgetful]).chain(left_out.iter().copied()).collect();
        world.disturb_within(slot, turn..24_000, Disturbance::Split(second.clone()));
        world.disturb_within(slot, turn..24_000, Disturbance::OtherHead(second));
    }
    world.run_until(start + 9);
    world
}

// Shows: damaged-history
#[test]
fn seeded_lost_history_leads_to_no_slashable_signature() {
    for target in [Target::Attestations, Target::Blocks] {
        seeds(16).for_each(|seed| attack(seed, target, true).assert_no_slashable_pair());
    }
}

#[test]
fn lost_history_without_queries_leads_to_slashing() {
    for (target, rule) in
        [(Target::Attestations, "double vote"), (Target::Blocks, "double proposal")]
    {
        let is_slashed = |seed: u64| {
            let world = attack(seed, target, false);
            world.chain().slashable_pairs().iter().any(|pair| pair.rule == rule)
        };
        let has_effect = seeds(16).any(is_slashed);
        assert!(has_effect, "{rule}: the attack has no effect, so the test above shows nothing");
    }
}

#[test]
fn after_a_lost_history_signing_resumes_after_two_epochs() {
    let mut world = World::seeded(3).validators(4).with_history_queries().start();
    world.forget(2, (5, 500), Loss::Record);
    world.run_until(18);
    assert_safe(&world);
    world.assert_every_attestation_included(1..=16);
    let slots: Vec<u64> =
        world.voted(2).into_iter().filter(|slot| (1..=15).contains(slot)).collect();
    assert_eq!(slots, [1, 2, 3, 4, 12, 13, 14, 15], "epochs have four slots");
}

/// Each of the two needs answers from two operators that sign, and there is one.
#[test]
fn two_operators_that_restart_together_wait_for_the_next_epoch_while_a_third_is_offline() {
    let mut world = World::seeded(5).validators(4).with_history_queries().start();
    world.crash(3, 5..40);
    for operator in [1, 2] {
        world.restart(operator, 5, 500, 1_000);
    }
    world.run_until(18);
    assert_safe(&world);
    world.assert_every_attestation_included(9..=16);
    // In slot 8 they may learn too late that they can sign.
    let slots: Vec<u64> =
        world.voted(1).into_iter().filter(|slot| (1..=11).contains(slot)).collect();
    assert!(matches!(slots[..], [1, 2, 3, 4, 9, 10, 11] | [1, 2, 3, 4, 8, 9, 10, 11]), "{slots:?}");
}

/// A node joins the others before its beacon node responds. Then all have answered.
// Shows: late-beacon-node
#[test]
fn operators_that_restart_together_need_not_wait_if_one_without_a_beacon_node_replies() {
    let mut world = World::seeded(5).validators(4).with_history_queries().start();
    world.disturb(5..40, Disturbance::NoBeaconNode(BTreeSet::from([3])));
    for operator in [1, 2, 3] {
        world.restart(operator, 5, 500, 1_000);
    }
    world.run_until(18);
    assert_safe(&world);
    world.assert_every_attestation_included(7..=16);
}

// Shows: deleted-history
#[test]
fn seeded_history_lost_during_a_proposal_causes_no_second_block() {
    for seed in seeds(2) {
        for loss in [Loss::Record, Loss::Computer, Loss::Folder(3)] {
            let mut world = World::seeded(seed)
                .validators(2)
                .with_history_queries()
                .with_blocks_every(1)
                .start();
            world.forget(2, (5, 100 + 97 * seed % 1_500), loss);
            world.run_until(18);
            assert_safe(&world);
            world.assert_all_operators_sign();
            let proposed = world.proposed(2).split_off(&6);
            // In slot 12 it may learn too late that it can sign.
            assert!(proposed.iter().all(|slot| *slot >= 12), "seed {seed}, {loss:?}: {proposed:?}");
            assert!(
                (13..18).all(|slot| proposed.contains(&slot)),
                "seed {seed}, {loss:?}: {proposed:?}"
            );
            assert!(
                (6..18).all(|slot| world.proposed(1).contains(&slot)),
                "seed {seed}: the others propose"
            );
        }
    }
}

/// No file on the computer shows the loss. The operators that signed with it are online and report
/// its signatures.
// Shows: old-copy
#[test]
fn seeded_restored_disk_image_leads_to_no_slashable_signature() {
    for seed in seeds(6) {
        let faulty = u8::try_from(seed % 4).expect("below four") + 1;
        let forgetful = faulty % 4 + 1;
        let world =
            maybe_across_izar(seed, 36).validators(3).with_history_queries().with_blocks_every(2);
        let mut world = world.byzantine(faulty, Behaviour::LyingLeader(Lie::Any)).start();
        for slot in [9, 21] {
            world.forget(
                forgetful,
                (slot, seed * 1_009 % 12_000),
                Loss::Machine(slot - 1 - seed % 5),
            );
        }
        world.run_until(36);
        world.assert_no_slashable_pair();
        world.assert_all_operators_sign();
        assert!(
            world.voted(forgetful).range(32..).count() > 0,
            "seed {seed}: operator {forgetful} does not vote again"
        );
    }
}
