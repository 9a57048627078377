//! Doppelganger protection of a running committee: outages that an old client bridges, and
//! restarts.

use std::ops::Range;

use hearth_duties::DutyEvent;
use hearth_signer_process::Export;
use hearth_slashing::DoppelgangerWait::{self, AttestedWhileOff, Confirmed, Suspected};
use hearth_slashing::SigningReadiness;
use hearth_testkit::{chain_spec, seeds};
use hearth_types::{AttestationData, DutyKind, Epoch, ForkName, Root, Slot, ValidatorIndex};
use hearth_world::clients::{Clients, Route, RouteFault};
use rand::RngExt as _;

use crate::world::{IN_SYNC, World};

/// It attests in the slots 16, 21, 26, 31, 32 and so on.
const BRIDGED: ValidatorIndex = ValidatorIndex::new(0);
/// It attests in the same slots.
const OTHER: ValidatorIndex = ValidatorIndex::new(4);

// Shows: committee-outage
#[test]
fn committee_does_not_sign_next_to_an_old_client_that_has_bridged_its_outage() {
    let mut world = running_committee(1, &[0, 4]);
    world.stop(2);
    world.stop(3);
    run_with_old_client(&mut world, 4..6);
    assert_eq!([0, 1].map(|program| waits(&world, program)), [[Confirmed]; 2]);
    run_with_old_client(&mut world, 6..10);

    world.start(2);
    world.start(3);
    run_with_old_client(&mut world, 10..13);
    assert_eq!([0, 3].map(|program| waits(&world, program)), [[Confirmed]; 2]);
    let operator = &world.programs[0].operator.as_ref().unwrap().real;
    assert_eq!(operator.readiness(world.seats.id(), world.epoch()), SigningReadiness::Ready);

    // The owner stops the old client, and nobody runs `hearth validator resume`.
    assert_eq!(missed(&mut world, BRIDGED, 13..16), [13, 14]);
    assert_eq!(missed(&mut world, OTHER, 11..16), [0; 0]);
    assert_eq!(world.chain.slashable_pairs(), []);
    assert_eq!(waits(&world, 0), []);
}

#[test]
fn operator_that_is_cut_off_only_suspects_a_doppelganger_and_rejoins_after_one_quorum() {
    let mut world = running_committee(1, &[0]);
    world.programs[0].unheard_by = [1, 2, 3].into();
    world.programs[0].operator.as_mut().unwrap().is_alone = true;
    world.run_to(4 * 7);
    assert_eq!(waits(&world, 0), [Suspected]);

    world.programs[0].unheard_by.clear();
    world.programs[0].operator.as_mut().unwrap().is_alone = false;
    world.run_to(4 * 9);
    world.stop(1);
    assert_eq!(missed(&mut world, BRIDGED, 4..10), [0; 0]);
}

#[test]
fn operator_that_restarts_during_a_duty_quietly_sits_out_one_attestation() {
    let mut world = running_committee(1, &[1]);
    restart(&mut world, 0, 17..18);
    world.run_to(22);
    assert_eq!(waits(&world, 0), [AttestedWhileOff]);
    world.run_to(23);
    assert_eq!(waits(&world, 0), []);

    world.stop(1);
    assert_eq!(missed(&mut world, ValidatorIndex::new(1), 4..7), [0; 0]);
}

#[test]
fn quorum_that_an_operator_misses_while_it_looks_for_its_first_peers_raises_no_suspicion() {
    let mut world = running_committee(1, &[0]);
    world.programs[0].reading = None;
    restart(&mut world, 0, 16..16);
    world.programs[0].reading = Some(IN_SYNC);
    world.programs[0].operator.as_mut().unwrap().is_alone = true;
    world.run_to(17);
    world.programs[0].operator.as_mut().unwrap().is_alone = false;
    world.run_to(21);
    assert_eq!(waits(&world, 0), [AttestedWhileOff]);
}

/// There is an attestation in every slot. With one operator offline, each restart costs those of
/// its own slots.
// Shows: committee-rolling-restart
#[test]
fn seeded_rolling_restart_with_one_operator_offline_loses_only_the_duties_without_a_quorum() {
    for seed in seeds(2) {
        let mut world = running_committee(seed, &[0, 1, 2, 3]);
        world.stop(3);
        let mut without_quorum = Vec::new();
        let mut slot = 16;
        for program in 0..3 {
            let from = slot + world.rng.random_range(1..4);
            slot = from + world.rng.random_range(0..3);
            restart(&mut world, program, from..slot);
            without_quorum.extend(from..slot);
        }
        assert_eq!(missed_slots(&mut world, 16..slot + 5), without_quorum, "seed {seed}");
    }
}

// Shows: committee-rolling-restart
#[test]
fn rolling_restart_during_duties_of_different_validators_loses_none() {
    let mut world = running_committee(1, &[0, 1, 2, 3]);
    for (program, slot) in [17, 19, 21, 23].into_iter().enumerate() {
        restart(&mut world, program, slot..slot + 1);
    }
    assert_eq!(missed_slots(&mut world, 16..28), [0; 0]);
}

/// The limit in ADR 45. To the first operator, this looks just like an outage that an old client
/// has bridged.
#[test]
fn restarts_during_two_successive_duties_of_a_validator_lose_the_second() {
    let mut world = running_committee(1, &[1]);
    restart(&mut world, 0, 17..18);
    restart(&mut world, 1, 22..23);
    assert_eq!(missed(&mut world, ValidatorIndex::new(1), 4..8), [5]);
}

#[test]
fn block_after_a_lost_epoch_waits_for_the_chain_to_show_the_silence() {
    let slow = RouteFault::Slow(1_000);
    for (blocks, has_old_client, is_signed) in
        [(slow, false, true), (slow, true, false), (RouteFault::Fails, false, false)]
    {
        let spec = chain_spec(ForkName::Fulu, 4);
        let mut world = World::new(1, spec, 4, 1, |chain| chain.with_blocks_every(20));
        world.run_to(16);
        for program in &mut world.programs {
            let clients = Clients::default().with(Route::Blocks, blocks);
            program.clients = clients.with(Route::DutyData, RouteFault::Fails);
        }
        if has_old_client {
            // Its attestation reaches the chain so late that only the read in slot 20 finds it.
            world.run_until(world.spec.slot_start(Slot::new(20)).saturating_sub(100));
            let slot = world.chain.duty(BRIDGED, Epoch::new(4)).unwrap().slot;
            let data = world.chain.attestation_data(slot).unwrap();
            world.chain.add_foreign_vote(BRIDGED, data);
        }
        world.run_to(20);
        for program in &mut world.programs {
            program.clients.faults.remove(&Route::DutyData);
        }
        world.run_to(22);

        let case = format!("{blocks:?}, old client: {has_old_client}");
        assert_eq!(world.chain.has_proposal(Slot::new(20)), is_signed, "{case}");
        let refusals = world.reports.iter().filter(|report| {
            matches!(report, DutyEvent::Refused { duty, .. } if duty.kind == DutyKind::Proposer)
        });
        assert_eq!(refusals.count(), if is_signed { 0 } else { 4 }, "{case}");

        // The decision enters the history whether or not the block was signed.
        let operator = &mut world.programs[0].operator.as_mut().unwrap().real;
        let history = operator.call_signer(Export { complete: true }).unwrap().unwrap().data;
        let recorded = history[0].signed_blocks.iter().map(|block| block.slot);
        assert_eq!(recorded.max(), Some(Slot::new(20)), "{case}");
    }
}

/// Four operators that have signed for these validators until the end of epoch 3.
fn running_committee(seed: u64, validators: &[usize]) -> World {
    let mut world = World::empty(seed, chain_spec(ForkName::Gloas, 4), 4, 5, |chain| chain);
    validators.iter().for_each(|validator| world.register(*validator));
    (0..4).for_each(|position| world.add_program(position));
    world.run_to(16);
    world
}

/// Restarts a node so that it misses exactly these slots.
fn restart(world: &mut World, program: usize, slots: Range<u64>) {
    world.run_to(slots.start);
    world.stop(program);
    world.run_to(slots.end);
    world.start(program);
}

/// The old client attests to another head than the committee would.
fn run_with_old_client(world: &mut World, epochs: Range<u64>) {
    for epoch in epochs {
        let slot = world.chain.duty(BRIDGED, Epoch::new(epoch)).unwrap().slot;
        world.run_until(world.spec.slot_start(slot));
        let data = world.chain.attestation_data(slot).unwrap();
        world.chain.add_foreign_vote(
            BRIDGED,
            AttestationData { beacon_block_root: Root::new([7; 32]), ..data },
        );
        world.run_to(4 * (epoch + 1));
    }
}

fn waits(world: &World, program: usize) -> Vec<DoppelgangerWait> {
    let operator = &world.programs[program].operator.as_ref().unwrap().real;
    operator.doppelganger_waits(world.seats.id(), world.epoch()).into_values().collect()
}

/// Runs until the end of these epochs, and returns those without an attestation of the validator.
fn missed(world: &mut World, validator: ValidatorIndex, epochs: Range<u64>) -> Vec<u64> {
    world.run_to(4 * epochs.end + 1);
    epochs.filter(|epoch| !world.chain.has_attested(validator, Epoch::new(*epoch))).collect()
}

/// The same for slots, in a committee with the validators 0 to 3.
fn missed_slots(world: &mut World, slots: Range<u64>) -> Vec<u64> {
    world.run_to(slots.end + 1);
    let has_attestation = |slot: Slot| world.chain.has_vote(slot, world.chain.committee(slot)[0]);
    slots.filter(|slot| !has_attestation(Slot::new(*slot))).collect()
}
