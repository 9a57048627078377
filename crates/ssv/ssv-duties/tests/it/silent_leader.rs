//! Rounds of leaders that send nothing. The operator at position `slot % operators` leads the first
//! round.

use std::collections::BTreeSet;

use hearth_duties::DutyEvent;
use hearth_sim::chain::Chain;
use hearth_ssv_duties::Input;
use hearth_testkit::{chain_spec, seeds};
use hearth_types::{Duty, DutyKind, ForkName, Slot};
use hearth_world::clients::{Clients, Route, RouteFault};
use rand::RngExt;

use crate::operator::News;
use crate::world::{FIRST, World};

/// Resolution of all times here. The hops of a duty take less.
const STEP_MS: u64 = 100;
/// Usual arrival of a block, after the start of its slot.
const BLOCK_MS: u64 = 1_000;
/// Ends of a vote's rounds on an SSV node: two and four seconds after it is due.
const FIRST_END_MS: u64 = 5_000;
const SECOND_END_MS: u64 = 7_000;

/// With four validators, each slot has a vote.
fn world_with_hiccups(seed: u64, operators: usize, validators: usize) -> World {
    let mut world =
        World::new(seed, chain_spec(ForkName::Gloas, 4), operators, validators, |chain| chain);
    world.delay_ms = 10;
    world
}

/// The scripted tests here assert exact times.
fn world(seed: u64, operators: usize, validators: usize) -> World {
    let mut world = world_with_hiccups(seed, operators, validators);
    world.hiccups.disable();
    world
}

fn run_into(world: &mut World, slot: u64, after_ms: u64) {
    world.run_until(world.spec.slot_start(Slot::new(slot)).saturating_add(after_ms));
}

fn decided_round(reports: &[DutyEvent], slot: u64, kind: DutyKind) -> Option<u64> {
    let wanted = Duty { slot: Slot::new(slot), kind };
    reports.iter().find_map(|report| match report {
        DutyEvent::Decided { duty, round, .. } if *duty == wanted => Some(round.get()),
        _ => None,
    })
}

/// Round and time in which a quorum has decided the vote of a slot. Each program gets the block at
/// its time in `blocks_ms`. `act` runs before each step.
fn vote_with(
    world: &mut World,
    slot: u64,
    blocks_ms: &[u64],
    act: impl Fn(&mut World, u64),
) -> (u64, u64) {
    run_into(world, slot, 0);
    for after_ms in (0..=SECOND_END_MS / STEP_MS).map(|step| step * STEP_MS) {
        act(world, after_ms);
        for program in (0..blocks_ms.len()).filter(|program| blocks_ms[*program] == after_ms) {
            world.tell(program, News::Input(Input::BlockArrived(Slot::new(slot))));
        }
        run_into(world, slot, after_ms + STEP_MS);
        let rounds: Vec<_> = world
            .programs
            .iter()
            .filter_map(|it| decided_round(&it.reports, slot, DutyKind::Attester))
            .collect();
        if rounds.len() >= world.seats.quorum() {
            return (rounds[0], after_ms);
        }
    }
    panic!("no decision in slot {slot}");
}

fn vote(world: &mut World, slot: u64) -> (u64, u64) {
    let blocks_ms = vec![BLOCK_MS; world.programs.len()];
    vote_with(world, slot, &blocks_ms, |_, _| {})
}

#[test]
fn leader_that_has_missed_a_duty_costs_no_wait() {
    let mut world = world(1, 4, 4);
    world.run_to(10);
    world.stop(2);
    assert_eq!(
        [10, 11, 14].map(|slot| vote(&mut world, slot)),
        [(2, FIRST_END_MS), (1, BLOCK_MS), (2, BLOCK_MS)]
    );
}

#[test]
fn committee_with_one_validator_remembers_the_vote_of_the_last_epoch() {
    // The validator attests in the slots 10 and 15.
    let mut world = world(1, 4, 1);
    world.stop(3);
    assert_eq!(vote(&mut world, 15), (2, BLOCK_MS));
}

#[test]
fn aggregates_leave_the_round_at_once_but_blocks_do_not() {
    let mut world = World::new(1, chain_spec(ForkName::Gloas, 4), 4, 4, Chain::with_all_duties);
    world.stop(1);
    run_into(&mut world, 9, 1_500);
    assert_eq!(decided_round(&world.reports, 9, DutyKind::Proposer), None);
    run_into(&mut world, 9, 7_000);
    for kind in [DutyKind::Proposer, DutyKind::Aggregator, DutyKind::SyncContribution] {
        assert_eq!(decided_round(&world.reports, 9, kind), Some(2), "{kind:?}");
    }
}

/// A committee whose beacon nodes need these times to build the block of slot 9.
fn world_with_slow_blocks(fork: ForkName, building_ms: [u64; 4]) -> World {
    let spec = chain_spec(fork, 4);
    let mut world = World::new(1, spec, 4, 4, |chain| chain.with_blocks_every(9));
    world.delay_ms = 10;
    world.hiccups.disable();
    for (program, delay_ms) in world.programs.iter_mut().zip(building_ms) {
        program.clients = Clients::default().with(Route::DutyData, RouteFault::Slow(delay_ms));
    }
    world
}

#[test]
fn second_round_of_a_block_begins_in_time_however_long_the_own_block_took() {
    // Peers give the second round 1.5 seconds, which must last until attestations are due.
    for (fork, second_round_ms) in [(ForkName::Fulu, 2_500), (ForkName::Gloas, 1_500)] {
        let mut world = world_with_slow_blocks(fork, [1_200; 4]);
        world.stop(1);

        run_into(&mut world, 9, second_round_ms);
        assert_eq!(decided_round(&world.reports, 9, DutyKind::Proposer), None, "{fork:?}");
        run_into(&mut world, 9, second_round_ms + STEP_MS);
        assert_eq!(decided_round(&world.reports, 9, DutyKind::Proposer), Some(2), "{fork:?}");
        assert!(world.chain.has_proposal(Slot::new(9)), "{fork:?}");
    }
}

#[test]
fn second_leader_may_get_its_block_after_its_round_has_begun() {
    let mut world = world_with_slow_blocks(ForkName::Gloas, [800, 800, 2_500, 800]);
    world.stop(1);

    run_into(&mut world, 9, 2_500 + STEP_MS);
    assert_eq!(decided_round(&world.reports, 9, DutyKind::Proposer), Some(2));
    assert!(world.chain.has_proposal(Slot::new(9)));
}

#[test]
fn leader_that_is_online_keeps_the_whole_round_for_its_block() {
    // The round lasts 1.5 seconds. It begins with an operator's own block, or from Gloas on, half a
    // second after the RANDAO reveal.
    for (fork, building_ms) in [(ForkName::Fulu, 2_200), (ForkName::Gloas, 1_900)] {
        let mut world = world_with_slow_blocks(fork, [800, building_ms, 800, 800]);
        run_into(&mut world, 9, building_ms + STEP_MS);
        assert_eq!(decided_round(&world.reports, 9, DutyKind::Proposer), Some(1), "{fork:?}");
    }
}

#[test]
fn two_operators_take_those_with_a_timer_along_and_one_causes_no_delay() {
    for (with_timer, expected_ms) in [
        (vec![2], BLOCK_MS),
        (vec![3], BLOCK_MS),
        (vec![2, 3], FIRST_END_MS),
        (vec![0, 3], FIRST_END_MS),
    ] {
        let mut world = world(1, 4, 4);
        world.stop(1);
        with_timer.iter().for_each(|program| world.programs[*program].keeps_timer = true);
        assert_eq!(vote(&mut world, 9), (2, expected_ms), "{with_timer:?}");
    }
}

#[test]
fn leader_that_returns_keeps_its_round() {
    // Its block is the last. The others may have theirs before its selection proof.
    for others_ms in [0, BLOCK_MS] {
        let mut world = world(1, 4, 4);
        world.programs[1].unheard_by = (0..4).collect();
        world.run_to(9);
        world.programs[1].unheard_by.clear();
        let blocks_ms = [others_ms, 3_000, others_ms, others_ms];
        assert_eq!(vote_with(&mut world, 9, &blocks_ms, |_, _| {}), (1, 3_000));
    }
}

#[test]
fn operator_that_has_left_a_round_alone_learns_its_decision() {
    let mut world = world(1, 4, 4);
    (1..4).for_each(|program| world.programs[program].keeps_timer = true);
    world.programs[1].unheard_by = [0].into();
    assert_eq!(vote_with(&mut world, 9, &[BLOCK_MS, 2_000, 2_000, 2_000], |_, _| {}), (1, 2_000));
    assert_eq!(decided_round(&world.programs[0].reports, 9, DutyKind::Attester), Some(1));
}

#[test]
fn round_is_kept_without_a_quorum_or_a_leader_for_the_next_one() {
    // Slot 9 has the leaders 1 and 2 among four operators, and 2 and 3 among seven.
    for (operators, leader, stopped) in [(4, 1, 3), (7, 2, 3)] {
        let mut world = world(1, operators, 4);
        world.programs[leader].unheard_by = (0..operators).collect();
        world.run_to(9);
        world.stop(stopped);
        let mut blocks_ms = vec![BLOCK_MS; operators];
        blocks_ms[leader] = 3_000;
        let reconnect = |world: &mut World, after_ms: u64| {
            if after_ms == 2_000 {
                world.programs[leader].unheard_by.clear();
            }
        };
        assert_eq!(
            vote_with(&mut world, 9, &blocks_ms, reconnect),
            (1, 3_000),
            "{operators} operators"
        );
    }
}

#[test]
fn early_round_ends_at_the_same_time_as_on_an_ssv_node() {
    let mut world = world(1, 7, 4);
    world.stop(2);
    let stop_second_leader = |world: &mut World, after_ms: u64| {
        if after_ms == BLOCK_MS {
            world.stop(3);
        }
    };
    assert_eq!(vote_with(&mut world, 9, &[BLOCK_MS; 7], stop_second_leader), (3, SECOND_END_MS));
}

#[test]
fn early_round_supports_no_other_target() {
    let mut world = world(1, 4, 4);
    world.stop(2);
    world.run_to(10);
    world.chain.reorg(3, true);
    // The leader of the second round.
    world.programs[3].view.old_history = true;
    run_into(&mut world, 10, BLOCK_MS);
    for program in [0, 1, 3] {
        world.tell(program, News::Input(Input::BlockArrived(Slot::new(10))));
    }
    run_into(&mut world, 10, SECOND_END_MS - STEP_MS);
    assert_eq!(decided_round(&world.programs[0].reports, 10, DutyKind::Attester), None);

    // It's needed for a quorum, and supports the third leader once its beacon node agrees.
    world.programs[3].view.old_history = false;
    run_into(&mut world, 10, SECOND_END_MS + 5 * STEP_MS);
    assert_eq!(decided_round(&world.programs[0].reports, 10, DutyKind::Attester), Some(3));
}

// Shows: checkpoint-check
#[test]
fn no_round_supports_another_target() {
    let mut world = world(1, 4, 4);
    world.run_to(10);
    world.chain.reorg(3, true);
    // The leaders of the first two rounds.
    (2..4).for_each(|program| world.programs[program].view.old_history = true);
    run_into(&mut world, 10, SECOND_END_MS + 3_000);
    let decided = |it: &crate::world::Program| decided_round(&it.reports, 10, DutyKind::Attester);
    assert_eq!(world.programs.iter().find_map(decided), None);
}

#[test]
fn operators_whose_beacon_nodes_were_late_ask_again_and_support_the_first_round() {
    let mut world = world(1, 4, 4);
    world.run_to(10);
    world.chain.reorg(3, true);
    let lag = |world: &mut World, after_ms: u64| {
        (0..2).for_each(|late| world.programs[late].view.old_history = after_ms <= BLOCK_MS);
    };
    let (round, after_ms) = vote_with(&mut world, 10, &[BLOCK_MS; 4], lag);
    assert!(round == 1 && (BLOCK_MS + 1..2_000).contains(&after_ms), "{round} at {after_ms} ms");
}

#[test]
fn seeded_operator_that_chooses_its_listeners_costs_no_round_but_its_own() {
    for seed in seeds(6) {
        let mut world = world_with_hiccups(seed, 4, 4);
        let faulty: usize = world.rng.random_range(0..4);
        for program in &mut world.programs {
            program.keeps_timer = world.rng.random_bool(0.4);
        }
        let choose_listeners = |world: &mut World, _: u64| {
            if world.rng.random_bool(0.03) {
                let unheard_by: BTreeSet<usize> =
                    (0..4).filter(|_| world.rng.random_bool(0.7)).collect();
                world.programs[faulty].unheard_by = unheard_by;
            }
        };
        for slot in FIRST..FIRST + 12 {
            let blocks_ms = [(); 4].map(|()| STEP_MS * world.rng.random_range(0..30_u64));
            let (round, after_ms) = vote_with(&mut world, slot, &blocks_ms, choose_listeners);
            let (last_round, latest_ms) = if slot % 4 == faulty as u64 {
                (2, FIRST_END_MS)
            } else {
                // After a hiccup, an operator gets its attestation data later than its block.
                let start = world.spec.slot_start(Slot::new(slot));
                let data_ms = world.programs.iter().map(|program| {
                    program.attestation_data_at.millis_since(start).next_multiple_of(STEP_MS)
                });
                (1, data_ms.chain(blocks_ms).max().unwrap())
            };
            assert!(
                round <= last_round && after_ms <= latest_ms,
                "round {round} after {after_ms} ms in slot {slot} of seed {seed}"
            );
        }
    }
}
