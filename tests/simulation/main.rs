//! Clusters on virtual time, with seeded faults and the real consensus, signer and codec.
//!
//! Each test checks safety, and liveness once the faults are over. A failure names its seed.

mod absences;
mod bad_days;
mod block_reader;
mod chain_faults;
#[cfg(test)]
mod charon;
mod combined_faults;
mod drills;
mod explained;
mod false_proposals;
mod full_blocks;
mod heze;
mod hiccups;
mod home_day;
#[cfg(test)]
mod izar;
mod lost_history;
#[cfg(test)]
mod mixed;
mod real_clients;
mod retries;
mod status;

use std::collections::BTreeSet;

use hearth_duties::DutyEvent;
use hearth_testkit::seeds;
use hearth_world::world::{Behaviour, Builder, Disturbance, IZAR_EPOCH, Lie, World};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha20Rng;

hearth_testkit::temporary_home!();

const BYZANTINE: [Behaviour; 7] = [
    Behaviour::Mute,
    Behaviour::Equivocator,
    Behaviour::Replayer,
    Behaviour::Forger,
    Behaviour::DoubleSigner,
    Behaviour::Withholder,
    Behaviour::LyingLeader(Lie::Any),
];

/// The first slot of Izar, with four slots per epoch.
const IZAR_SLOT: u64 = 4 * IZAR_EPOCH;

/// Whether a suite's faults happen around Izar with this seed. Few do, because signing is slow.
const fn crosses_izar(seed: u64) -> bool {
    seed % 7 == 6
}

/// Sets up a run of `slots` slots. If it [crosses Izar](crosses_izar), its validators have splits.
fn maybe_across_izar(seed: u64, slots: u64) -> Builder {
    let plan = World::seeded(seed);
    if crosses_izar(seed) { plan.split_until(slots.div_ceil(4)) } else { plan }
}

fn assert_safe(world: &World) {
    world.assert_no_slashable_pair();
    world.assert_agreement();
    world.assert_no_conflicting_votes();
}

#[test]
fn healthy_cluster_attests_in_the_first_round() {
    for (operators, validators) in [(3, 1), (4, 5), (7, 2)] {
        let mut world = World::seeded(1).operators(operators).validators(validators).start();
        world.run_until(9);
        assert_safe(&world);
        world.assert_every_attestation_included(0..=7);
        let late = |report: &DutyEvent| matches!(report, DutyEvent::Decided { round, .. } if round.get() > 1);
        assert!(!world.reports().iter().any(|(_, report)| late(report)), "{operators} operators");
        let blamed = |report: &DutyEvent| {
            matches!(report, DutyEvent::Misbehaved { .. } | DutyEvent::Refused { .. })
        };
        let blamed: Vec<_> = world.reports().iter().filter(|(_, report)| blamed(report)).collect();
        assert!(blamed.is_empty(), "honest operators are accused: {blamed:?}");
    }
}

#[test]
fn seeded_all_duties_are_done_in_every_slot() {
    for seed in seeds(3) {
        let mut world = World::seeded(seed).validators(2).with_all_duties().start();
        world.run_until(12);
        assert_safe(&world);
        world.assert_every_attestation_included(0..=10);
        world.assert_everything_served(2..=10);
        assert_eq!(accused(&world), BTreeSet::new(), "seed {seed}");
    }
}

/// Some operators receive a block only after the attestation deadline.
#[test]
fn seeded_attestations_sent_at_the_head_event_are_all_included() {
    for seed in seeds(3) {
        let mut world =
            World::seeded(seed).validators(2).with_all_duties().with_head_events().start();
        world.run_until(12);
        assert_safe(&world);
        world.assert_every_attestation_included(0..=10);
        world.assert_everything_served(2..=10);
        assert_eq!(accused(&world), BTreeSet::new(), "seed {seed}");
    }
}

// Shows: one-offline
#[test]
fn all_duties_are_done_with_one_operator_offline() {
    let mut world = World::seeded(3).validators(2).with_all_duties().start();
    world.crash(2, 5..40);
    world.run_until(16);
    assert_safe(&world);
    world.assert_every_attestation_included(0..=14);
    world.assert_everything_served(2..=14);
}

/// The peers sent their selection proofs for the epoch before the restart.
#[test]
fn restarted_operator_joins_all_duties_within_its_epoch() {
    for seed in seeds(1) {
        // One validator attests in each of the first seven slots of the epoch.
        let mut world =
            World::seeded(seed).validators(7).slots_per_epoch(8).with_all_duties().start();
        world.restart(4, 2, 0, 2_000);
        // From here on, no duty is possible without the restarted operator.
        world.crash(1, 4..40);
        world.run_until(8);
        assert_safe(&world);
        world.assert_every_attestation_included(5..=6);
        world.assert_everything_served(5..=6);
    }
}

/// The peers send their selection proofs for an epoch while the computer sleeps. Its own are lost,
/// because its old connections are broken.
#[test]
fn woken_operator_joins_all_duties_within_its_epoch() {
    for seed in seeds(1) {
        // One validator attests in each of the first seven slots of an epoch.
        let mut world =
            World::seeded(seed).validators(7).slots_per_epoch(8).with_all_duties().start();
        world.sleep(4, (6, 0), 3 * 12_000);
        world.disturb_within(9, 0..2_000, Disturbance::Split(BTreeSet::from([4])));
        world.reconnect(4, (9, 2_000));
        // From here on, no duty is possible without the woken operator.
        world.crash(1, 11..40);
        world.run_until(15);
        assert_safe(&world);
        world.assert_every_attestation_included(12..=13);
        world.assert_everything_served(12..=13);
    }
}

// Shows: exit-by-threshold
#[test]
fn validator_exits_once_enough_operators_signed_the_exit() {
    for seed in seeds(2) {
        let mut world = World::seeded(seed).validators(2).start();
        let left = |world: &World| {
            world.chain().validators().filter(|v| world.chain().leaves(*v).is_some()).count()
        };
        world.exit_validators(1, 2);
        world.exit_validators(2, 5);
        // Operator 3 is offline when the first two decide. The last ones decide after all have
        // restarted.
        world.crash(3, 1..8);
        for operator in [1, 2, 4] {
            world.crash(operator, 12..13);
        }
        world.run_until(20);
        assert_eq!(left(&world), 0, "seed {seed}: two of four are not enough");
        for (operator, slot) in [(1, 20), (2, 20), (3, 21)] {
            world.exit_validators(operator, slot);
        }
        world.run_until(24);
        assert_eq!(left(&world), 2, "seed {seed}");
        assert_safe(&world);
        assert_eq!(accused(&world), BTreeSet::new(), "seed {seed}");
    }
}

#[test]
fn forger_is_reported_for_every_duty_and_causes_no_miss() {
    let mut world =
        World::seeded(4).validators(2).with_all_duties().byzantine(2, Behaviour::Forger).start();
    world.run_until(12);
    assert_safe(&world);
    world.assert_everything_served(2..=10);
    for duty in
        ["proposer", "attester", "aggregator", "sync_message", "sync_contribution", "randao"]
    {
        let about = |report: &DutyEvent| match report {
            DutyEvent::Misbehaved { operator, reason } if reason.contains(duty) => {
                Some(operator.share().get())
            }
            _ => None,
        };
        let named: BTreeSet<u8> =
            world.reports().iter().filter_map(|(_, report)| about(report)).collect();
        assert_eq!(named, BTreeSet::from([2]), "{duty}");
    }
}

#[test]
fn same_seed_gives_the_same_run() {
    let run = || {
        let mut world = World::seeded(7).validators(2).start();
        world.disturb(0..4, Disturbance::LossPercent(30));
        world.run_until(6);
        format!("{:?}", world.reports())
    };
    assert_eq!(run(), run());
}

// Shows: lossy-network
#[test]
fn seeded_four_operators_survive_one_crash_and_a_lossy_network() {
    for seed in seeds(40) {
        let mut world = World::seeded(seed).validators(2).start();
        world.disturb(0..5, Disturbance::LossPercent(30));
        world.disturb(0..5, Disturbance::DelayUpToMs(400));
        world.disturb(0..5, Disturbance::DuplicatePercent(20));
        world.crash(3, 2..5);
        world.run_until(9);
        assert_safe(&world);
        world.assert_every_attestation_included(6..=7);
    }
}

// Shows: too-many-offline
#[test]
fn seeded_two_of_four_operators_cannot_sign_until_a_third_returns() {
    for seed in seeds(10) {
        let mut world = World::seeded(seed).validators(4).start();
        world.crash(1, 2..10);
        world.crash(2, 5..8);
        world.run_until(12);
        assert_safe(&world);
        world.assert_every_attestation_included(0..=4);
        assert_eq!(world.included(5..=7), 0, "seed {seed}: two of four cannot sign");
        // It votes from the second slot after its start.
        world.assert_every_attestation_included(10..=10);
    }
}

// Shows: network-split
#[test]
fn seeded_network_split_in_half_signs_nothing_until_it_heals() {
    for seed in seeds(10) {
        let mut world = World::seeded(seed).validators(4).start();
        world.disturb(2..5, Disturbance::Split(BTreeSet::from([1, 2])));
        world.run_until(5);
        assert_safe(&world);
        assert_eq!(world.included(2..=4), 0, "seed {seed}");
        world.run_until(8);
        assert_safe(&world);
        world.assert_every_attestation_included(6..=6);
    }
}

// Shows: one-way-link
#[test]
fn seeded_one_way_links_never_lead_to_two_decisions() {
    for seed in seeds(10) {
        let mut world = World::seeded(seed).validators(4).start();
        world.disturb(0..5, Disturbance::OneWay(1, 2));
        world.disturb(0..5, Disturbance::OneWay(2, 3));
        world.run_until(8);
        assert_safe(&world);
        world.assert_every_attestation_included(6..=6);
    }
}

// Shows: high-latency
#[test]
fn high_latency_costs_no_extra_round() {
    let mut world = World::seeded(5).validators(4).start();
    world.disturb(0..6, Disturbance::DelayMs(117));
    world.disturb(0..6, Disturbance::DelayUpToMs(40));
    world.run_until(6);
    assert_safe(&world);
    world.assert_every_attestation_included(0..=4);
    let late =
        |report: &DutyEvent| matches!(report, DutyEvent::Decided { round, .. } if round.get() > 1);
    assert!(!world.reports().iter().any(|(_, report)| late(report)));
}

// Shows: two-proposals
#[test]
fn seeded_one_byzantine_operator_of_four_causes_no_harm() {
    for behaviour in BYZANTINE {
        for seed in seeds(6) {
            let number = u8::try_from(seed % 4).expect("below four") + 1;
            let mut world = World::seeded(seed).validators(4).byzantine(number, behaviour).start();
            world.disturb(0..4, Disturbance::DelayUpToMs(200));
            world.run_until(8);
            assert_safe(&world);
            world.assert_every_attestation_included(4..=6);
        }
    }
}

#[test]
fn forger_is_reported() {
    let mut world = World::seeded(3).validators(2).byzantine(1, Behaviour::Forger).start();
    world.run_until(6);
    assert_safe(&world);
    let named: BTreeSet<u8> = world
        .reports()
        .iter()
        .filter_map(|(_, report)| match report {
            DutyEvent::Misbehaved { operator, .. } => Some(operator.share().get()),
            _ => None,
        })
        .collect();
    assert_eq!(named, BTreeSet::from([1]));
}

/// Operators that others accuse of equivocation.
fn accused(world: &World) -> BTreeSet<u8> {
    let reports = world.reports().iter();
    let accused = reports.filter_map(|(_, report)| match report {
        DutyEvent::Equivocated { operator, .. } => Some(operator.share().get()),
        _ => None,
    });
    accused.collect()
}

// Shows: equivocation
#[test]
fn only_the_operator_that_equivocates_is_accused() {
    let mut world = World::seeded(5).validators(2).byzantine(2, Behaviour::DoubleSigner).start();
    world.disturb(0..4, Disturbance::LossPercent(30));
    world.run_until(8);
    assert_safe(&world);
    assert_eq!(accused(&world), BTreeSet::from([2]));
}

// Shows: withheld-signatures
#[test]
fn withheld_signatures_cost_no_duty_and_are_reported() {
    let mut world = World::seeded(5).validators(2).byzantine(1, Behaviour::Withholder).start();
    world.run_until(6);
    world.assert_every_attestation_included(0..=4);
    let lacks = |at: u8| {
        let finished = world.reports().iter().filter(move |(by, _)| by.share().get() == at);
        finished.filter(|(_, report)| {
            matches!(report, DutyEvent::Finished { signers, .. } if signers.iter().all(|share| share.get() != 1))
        })
    };
    assert!(lacks(2).count() > 0, "operator 2 reports no signature of operator 1");
    assert_eq!(lacks(3).count() + lacks(4).count(), 0, "the others have its signatures");
}

/// The seed chooses the faults, at most as many as a cluster of this size must survive.
// Shows: random-faults
#[test]
fn seeded_random_faults_cause_no_conflict_and_duties_recover() {
    for seed in seeds(40) {
        let mut rng = ChaCha20Rng::seed_from_u64(seed);
        let operators = [4, 4, 4, 7][rng.random_range(0..4)];
        let first = if crosses_izar(seed) { IZAR_SLOT - 2 } else { 0 };
        let world = maybe_across_izar(seed, first + 11);
        let mut world = world.operators(operators).validators(rng.random_range(1..4));
        let bad = rng.random_bool(0.6).then(|| rng.random_range(1..=operators));
        if let Some(number) = bad {
            world = world.byzantine(number, BYZANTINE[rng.random_range(0..BYZANTINE.len())]);
        }
        let world = if seed % 2 == 0 { world } else { world.with_head_events() };
        let mut world = world.start();
        for _ in 0..rng.random_range(1..6) {
            let from = rng.random_range(0..6);
            let slots = first + from..first + rng.random_range(from + 1..=6);
            let other = |one: u8, by: u8| (one - 1 + by) % operators + 1;
            let one = rng.random_range(1..=operators);
            let disturbance = match rng.random_range(0..6) {
                0 => Disturbance::LossPercent(rng.random_range(5..60)),
                1 => Disturbance::DelayUpToMs(rng.random_range(50..3_000)),
                2 => Disturbance::DelayMs(rng.random_range(20..800)),
                3 => Disturbance::DuplicatePercent(rng.random_range(10..90)),
                4 => Disturbance::Split((1..=operators).filter(|_| rng.random_bool(0.5)).collect()),
                _ => Disturbance::OneWay(one, other(one, rng.random_range(1..operators))),
            };
            world.disturb(slots, disturbance);
        }
        for _ in 0..rng.random_range(0..6) {
            let number = rng.random_range(1..=operators);
            let slot = first + rng.random_range(1..6);
            let after_ms = rng.random_range(0..12_000);
            world.restart(number, slot, after_ms, rng.random_range(20..6_000));
        }
        world.run_until(first + 11);
        assert_safe(&world);
        world.assert_every_attestation_included(first + 8..=first + 9);
        let wrongly: Vec<_> =
            accused(&world).into_iter().filter(|number| Some(*number) != bad).collect();
        assert!(wrongly.is_empty(), "seed {seed}: {wrongly:?} are accused, but {bad:?} is faulty");
    }
}

#[test]
fn seeded_operators_that_crash_during_a_duty_never_sign_twice() {
    for seed in seeds(25) {
        let mut world = World::seeded(seed).validators(3).start();
        for slot in 1..7 {
            let number = u8::try_from((seed + slot) % 4).expect("below four") + 1;
            // Close to the time at which the duty is due, decided and signed.
            world.restart(number, slot, 4_000 + (seed * 37 + slot * 11) % 120, 50 + seed % 900);
        }
        world.disturb(0..7, Disturbance::LossPercent(10));
        world.run_until(10);
        assert_safe(&world);
        world.assert_every_attestation_included(8..=8);
    }
}

#[test]
fn seeded_restart_during_consensus_causes_no_conflicting_message() {
    for seed in seeds(25) {
        let mut world = World::seeded(seed).validators(2).start();
        // Half of the messages are lost, so that in some rounds only a part of the operators has
        // prepared a value.
        world.disturb(1..7, Disturbance::LossPercent(50));
        for slot in 1..7 {
            for number in 1..=4 {
                let after_ms =
                    4_000 + (seed * 977 + slot * 311 + u64::from(number) * 1_709) % 5_000;
                world.restart(number, slot, after_ms, 20 + seed % 50);
            }
        }
        world.run_until(11);
        assert_safe(&world);
        world.assert_every_attestation_included(9..=9);
    }
}
