//! One dishonest operator of four.

use std::collections::BTreeSet;

use hearth_obol::wire::timing::first_leader;
use hearth_types::{Duty, DutyKind, Slot};
use hearth_world::world::{BadParts, Behaviour, Disturbance, Lie};

use super::{BLOCK_SLOT, assert_nothing_lost, blamed, decided_rounds, with_one_block};
use crate::{IZAR_SLOT, seeds};

// Shows: bad-parts
#[test]
fn seeded_bad_parts_cost_no_duty_and_nobody_is_blamed() {
    let faults = [BadParts::Wrong, BadParts::Missing, BadParts::Late, BadParts::TwoFaced];
    for seed in seeds(1) {
        for (turn, fault) in (seed..).zip(faults) {
            println!("seed {seed}: {fault:?}");
            let number = (turn % 4) as u8 + 1;
            let plan = with_one_block(seed).byzantine(number, Behaviour::BadParts(fault));
            let mut world = plan.start();
            world.disturb(IZAR_SLOT..BLOCK_SLOT + 1, Disturbance::DelayUpToMs(50));
            world.run_until(BLOCK_SLOT + 2);

            assert_nothing_lost(&world);
            assert_eq!(blamed(&world), BTreeSet::new(), "seed {seed}");
        }
    }
}

#[test]
fn seeded_head_of_two_honest_leaders_is_decided_before_a_silent_operator_leads() {
    for seed in seeds(1) {
        let mut world = with_one_block(seed).start();
        let mut slots = (IZAR_SLOT..=BLOCK_SLOT).map(Slot::new);
        let slot = slots.find(|slot| !world.chain().committee(*slot).is_empty()).unwrap();
        let duty = Duty::attester(slot);
        let leader = |round: u8| (first_leader(duty, 4).share().get() + round - 2) % 4 + 1;

        world.run_until(IZAR_SLOT);
        world.set_behaviour(leader(4), Behaviour::Mute);
        world.disturb(slot.get()..slot.get() + 1, Disturbance::OtherHead([leader(2)].into()));
        world.run_until(BLOCK_SLOT + 2);

        assert_eq!(decided_rounds(&world, duty), BTreeSet::from([3]), "seed {seed}");
    }
}

// Shows: izar-false-proposal
#[test]
fn seeded_false_proposal_is_not_decided_and_costs_no_duty() {
    for seed in seeds(1) {
        for (lie, kind) in [
            (Lie::OmittedValidator, DutyKind::Attester),
            (Lie::Head, DutyKind::Attester),
            (Lie::WholeBlock, DutyKind::Proposer),
            (Lie::FeeRecipient, DutyKind::Proposer),
            (Lie::Reveal, DutyKind::Proposer),
            (Lie::Preferences, DutyKind::ProposerPreferences),
        ] {
            println!("seed {seed}: {lie:?}");
            // Two of five validators attest in the same slot.
            let validators = if kind == DutyKind::Attester { 5 } else { 1 };
            let mut world = with_one_block(seed).validators(validators).start();
            let mut slots = (IZAR_SLOT..=BLOCK_SLOT).map(Slot::new);
            let shared = slots.find(|slot| world.chain().committee(*slot).len() > 1);
            let duty = Duty { kind, slot: shared.unwrap_or(Slot::new(BLOCK_SLOT)) };

            let liar = first_leader(duty, 4).share().get();
            world.run_until(IZAR_SLOT);
            world.set_behaviour(liar, Behaviour::LyingLeader(lie));
            world.run_until(BLOCK_SLOT + 2);

            assert_nothing_lost(&world);
            let rounds = decided_rounds(&world, duty);
            assert!(rounds.first() > Some(&1), "seed {seed}: {rounds:?}");
            assert!(blamed(&world).is_subset(&BTreeSet::from([liar])), "seed {seed}");
        }
    }
}
