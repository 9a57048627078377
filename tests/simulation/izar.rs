//! A cluster that runs into Izar, whose specification isn't final, and signs with splits from then
//! on. In every run, an oracle fails the test as soon as a leaf is opened twice.
//!
//! Other suites also cross the fork, on [some of their seeds](crate::crosses_izar).

mod accidents;
mod blocks;
mod dishonest;
mod goals;

use std::collections::BTreeSet;

use hearth_duties::DutyEvent;
use hearth_types::{Duty, DutyKind, Slot};
use hearth_world::world::{Builder, FEE_RECIPIENT, IZAR_EPOCH, World};

use crate::{IZAR_SLOT, assert_safe, seeds};

/// The first block of Izar in [`with_one_block`].
const BLOCK_SLOT: u64 = 15;
/// The operator that leads its first round, and so holds it.
const HOLDER: u8 = 2;

/// A cluster whose split covers one epoch, which has one block.
fn with_one_block(seed: u64) -> Builder {
    World::seeded(seed).with_blocks_every(5).split_until(IZAR_EPOCH + 1)
}

/// The names of a slot's duties that the chain lacks, apart from attestations.
fn missed(world: &World, slot: u64) -> Vec<&'static str> {
    let served = world.chain().served(Slot::new(slot), false).into_iter();
    served.filter(|(_, counts)| counts.done < counts.due).map(|(name, _)| name).collect()
}

/// Checks the end of a run [`with_one_block`].
#[track_caller]
fn assert_nothing_lost(world: &World) {
    assert_safe(world);
    world.assert_every_attestation_included(IZAR_SLOT..=BLOCK_SLOT);
    world.assert_everything_served(BLOCK_SLOT..=BLOCK_SLOT);
}

/// The operators (from 1) that anyone has reported.
fn blamed(world: &World) -> BTreeSet<u8> {
    let blamed = world.reports().iter().filter_map(|(_, report)| match report {
        DutyEvent::Misbehaved { operator, .. } | DutyEvent::Equivocated { operator, .. } => {
            Some(operator.share().get())
        }
        _ => None,
    });
    blamed.collect()
}

/// The rounds in which operators have decided a duty.
fn decided_rounds(world: &World, of: Duty) -> BTreeSet<u64> {
    let rounds = world.reports().iter().filter_map(|(_, report)| match report {
        DutyEvent::Decided { duty, round, .. } if *duty == of => Some(round.get()),
        _ => None,
    });
    rounds.collect()
}

// Shows: across-izar, renewed-split
#[test]
fn seeded_cluster_performs_every_duty_across_izar_and_a_renewal_also_with_one_offline() {
    const LAST_SLOT: u64 = IZAR_SLOT + 5;

    for seed in seeds(2) {
        let plan = World::seeded(seed).validators(2).with_all_duties().heze_from(1);
        let mut world = plan.split_until(IZAR_EPOCH + 1).split_until(IZAR_EPOCH + 2).start();
        world.set_default_fee_recipients();
        if seed % 2 == 1 {
            world.crash((seed / 2 % 4) as u8 + 1, 5..40);
        }
        world.run_until(LAST_SLOT + 2);

        assert_safe(&world);
        assert_eq!(blamed(&world), BTreeSet::new(), "seed {seed}");
        world.assert_every_attestation_included(0..=LAST_SLOT);
        world.assert_everything_served(2..=IZAR_SLOT - 2);
        world.assert_everything_served(IZAR_SLOT + 1..=LAST_SLOT);
        assert_eq!(world.chain().paid_in(Slot::new(IZAR_SLOT)), Some(FEE_RECIPIENT), "seed {seed}");

        let asked = [
            "attestation data",
            "attester duties",
            "block",
            "payload duties",
            "payload status",
            "proposal basis",
            "proposer duties",
            "submission",
        ];
        assert_eq!(world.izar_requests(), &BTreeSet::from(asked), "seed {seed}");
    }
}

// Shows: no-split
#[test]
fn cluster_without_a_split_asks_for_nothing_and_misses_nothing_after_izar() {
    let mut world = World::seeded(0).with_blocks_every(5).with_izar().start();
    world.run_until(IZAR_SLOT + 1);
    let traffic = world.traffic();
    world.run_until(IZAR_SLOT + 9);

    world.assert_every_attestation_included(0..=IZAR_SLOT - 1);
    assert_eq!(world.izar_requests(), &BTreeSet::new());
    assert_eq!(world.traffic(), traffic);
    let is_of_izar = |(_, report): &&(_, DutyEvent)| matches!(report, DutyEvent::Finished { duty, .. } if duty.slot.get() >= IZAR_SLOT);
    assert!(world.reports().iter().find(is_of_izar).is_none());
}

// Shows: izar-outdated
#[test]
fn cluster_loses_only_its_blocks_if_the_draft_is_outdated() {
    let mut world = with_one_block(0).with_payload_committee().with_outdated_draft().start();
    world.run_until(BLOCK_SLOT + 3);

    assert_safe(&world);
    assert_eq!(blamed(&world), BTreeSet::new());
    world.assert_every_attestation_included(0..=BLOCK_SLOT);
    assert_eq!(missed(&world, BLOCK_SLOT), ["block", "payload envelope"]);
    assert!((1..=4).all(|number| !world.proposed(number).contains(&BLOCK_SLOT)));

    let explains = |(_, report): &(_, DutyEvent)| {
        matches!(report, DutyEvent::Finished { duty, failure: Some(failure), .. }
            if duty.kind == DutyKind::Proposer && failure.detail.contains("isn't encoded correctly"))
    };
    assert!(world.reports().iter().any(explains));
}
