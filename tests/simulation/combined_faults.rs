//! Random combinations of faults: faulty leaders, lost histories, Charon nodes, sleep, wrong clocks
//! and reorgs. Some runs cross Izar during the faults.
//!
//! More seeds: `HEARTH_SEEDS=0..10000 cargo test --release -p hearth-tests --test simulation
//! combined_faults`.

#![allow(clippy::indexing_slicing, clippy::print_stdout, reason = "it is a test")]

use std::collections::BTreeSet;

use hearth_world::world::{Behaviour, Disturbance, Lie, Loss, World};
use rand::seq::SliceRandom as _;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha20Rng;

use crate::{BYZANTINE, assert_safe, crosses_izar, seeds};

/// Slots with faults.
const FAULTY_SLOTS: u64 = 18;
/// Slots of a run.
const ALL_SLOTS: u64 = 32;

/// Programs and behavior of the operators.
#[derive(Debug)]
struct Roles {
    operators: u8,
    bad: Option<(u8, Behaviour)>,
    charons: Vec<u8>,
    /// Operators that run Hearth and follow the protocol.
    hearths: Vec<u8>,
    /// Whether the run crosses Izar, after which nobody can run Charon.
    has_izar: bool,
}

impl Roles {
    fn draw(has_izar: bool, rng: &mut ChaCha20Rng) -> Self {
        let operators = if rng.random_ratio(7, 8) { 4 } else { 7 };
        let mut all: Vec<u8> = (1..=operators).collect();
        all.shuffle(rng);
        let behaviour = match rng.random_range(0..8) {
            0 | 1 => None,
            2 => Some(BYZANTINE[rng.random_range(0..BYZANTINE.len())]),
            3 => Some(Behaviour::LyingLeader(Lie::EveryValidator)),
            4 => Some(Behaviour::LyingLeader(Lie::OldSource(rng.random_range(1..4)))),
            _ => Some(Behaviour::LyingLeader(Lie::Any)),
        };
        let bad = behaviour.and_then(|behaviour| Some((all.pop()?, behaviour)));
        let charons = [0, 0, 1, 2][rng.random_range(0..4)];
        let hearths = all.split_off(if has_izar { 0 } else { charons });
        Self { operators, bad, charons: all, hearths, has_izar }
    }

    fn one(&self, rng: &mut ChaCha20Rng) -> u8 {
        rng.random_range(1..=self.operators)
    }

    fn some(&self, rng: &mut ChaCha20Rng) -> BTreeSet<u8> {
        (1..=self.operators).filter(|_| rng.random_bool(0.4)).collect()
    }

    /// Whether a faulty leader and the nodes that do not check proposals are a quorum. Its duties
    /// are missed then.
    fn can_decide_invalid_values(&self) -> bool {
        self.bad.is_some() && self.charons.len() + 1 >= usize::from(self.operators) * 2 / 3
    }
}

/// Adds faults of the network, beacon nodes and clocks.
fn disturb(world: &mut World, roles: &Roles, rng: &mut ChaCha20Rng) {
    for _ in 0..rng.random_range(0..5) {
        let from = rng.random_range(0..FAULTY_SLOTS - 1);
        let until = rng.random_range(from + 1..=(from + 6).min(FAULTY_SLOTS));
        let disturbance = match rng.random_range(0..9) {
            0 => Disturbance::LossPercent(rng.random_range(5..60)),
            1 => Disturbance::DelayUpToMs(rng.random_range(50..3_000)),
            2 => Disturbance::DelayMs(rng.random_range(20..800)),
            3 => Disturbance::DuplicatePercent(rng.random_range(10..90)),
            4 => Disturbance::Split(roles.some(rng)),
            5 => Disturbance::OneWay(roles.one(rng), roles.one(rng)),
            6 => Disturbance::NoBeaconNode(roles.some(rng)),
            7 => Disturbance::SlowBeaconNode(roles.some(rng), rng.random_range(300..3_000)),
            _ => Disturbance::OtherHead(roles.some(rng)),
        };
        world.disturb(from..until, disturbance);
    }
    for _ in 0..rng.random_range(0..5) {
        let moment = (rng.random_range(1..FAULTY_SLOTS), rng.random_range(0..12_000));
        world.restart(roles.one(rng), moment.0, moment.1, rng.random_range(20..20_000));
    }
    if rng.random_ratio(1, 4) {
        let number = roles.one(rng);
        let set = rng.random_range(1..FAULTY_SLOTS - 4);
        world.set_clock(
            number,
            (set, rng.random_range(0..12_000)),
            rng.random_range(-20_000..20_000),
        );
        world.set_clock(
            number,
            (rng.random_range(set + 1..FAULTY_SLOTS), rng.random_range(0..12_000)),
            0,
        );
    }
    if rng.random_ratio(1, 6) {
        let moment = (rng.random_range(1..FAULTY_SLOTS - 6), rng.random_range(0..12_000));
        world.sleep(roles.one(rng), moment, rng.random_range(1_000..90_000));
    }
}

/// Adds epochs without justification, empty slots and reorgs.
fn disturb_chain(world: &mut World, roles: &Roles, rng: &mut ChaCha20Rng) {
    if rng.random_ratio(1, 3) {
        let from = rng.random_range(1..4);
        world.leave_unjustified(from..rng.random_range(from + 1..=FAULTY_SLOTS / 4 + 1));
    }
    world.leave_empty((1..FAULTY_SLOTS).filter(|_| rng.random_ratio(1, 10)).collect::<Vec<_>>());
    for _ in 0..[0, 0, 1, 2][rng.random_range(0..4)] {
        let slot = rng.random_range(4..FAULTY_SLOTS - 2);
        world.reorg(
            (slot, rng.random_range(0..12_000)),
            rng.random_range(1..10),
            rng.random_bool(0.5),
        );
        world.disturb(slot..slot + 2, Disturbance::OldHistory(roles.some(rng)));
    }
}

/// Removes signing history within the assumptions of `docs/internals/slashing-protection.md`: at
/// most one operator does not notice its loss, and all that signed with it are online. Returns
/// whether there is such an operator.
fn forget(world: &mut World, roles: &Roles, rng: &mut ChaCha20Rng) -> bool {
    let Some(number) = roles.hearths.first().copied() else { return false };
    let moment = (rng.random_range(3..FAULTY_SLOTS - 4), rng.random_range(0..12_000));
    let unaware = roles.charons.is_empty();
    match rng.random_range(0..8) {
        0 | 1 => world.forget(number, moment, Loss::Record),
        2 => world.forget(number, moment, Loss::Folder(rng.random_range(0..moment.0))),
        3 => {
            // Several operators that notice it.
            for number in &roles.hearths {
                let moment = (rng.random_range(3..FAULTY_SLOTS - 4), rng.random_range(0..12_000));
                world.forget(*number, moment, Loss::Record);
            }
        }
        4 if !roles.has_izar => {
            let left = rng.random_range(1..FAULTY_SLOTS - 6);
            world.leave_for_charon(number, left..rng.random_range(left + 1..FAULTY_SLOTS));
        }
        5 if unaware => {
            world.forget(number, moment, Loss::Machine(rng.random_range(0..moment.0)));
            return true;
        }
        6 if unaware => {
            world.forget(number, moment, Loss::Computer);
            return true;
        }
        _ => {}
    }
    false
}

fn run(seed: u64) {
    let mut rng = ChaCha20Rng::seed_from_u64(seed);
    let roles = Roles::draw(crosses_izar(seed), &mut rng);
    println!("seed {seed}: {roles:?}");
    let mut world = World::seeded(seed)
        .operators(roles.operators)
        .validators([1, 1, 1, 2, 3][rng.random_range(0..5)])
        .with_history_queries();
    // A lost leaf record takes an epoch longer to recover from than a lost signing history.
    let end = if roles.has_izar { ALL_SLOTS + 4 } else { ALL_SLOTS };
    if roles.has_izar {
        world = world.split_until(end / 4);
    }
    if rng.random_ratio(1, 3) {
        world = world.with_blocks_every(rng.random_range(1..4));
    }
    if rng.random_bool(0.3) {
        world = world.with_head_events();
    }
    for number in &roles.charons {
        world = world.charon(*number);
    }
    if let Some((number, behaviour)) = roles.bad {
        world = world.byzantine(number, behaviour);
    }
    let mut world = world.start();
    let unaware = forget(&mut world, &roles, &mut rng);
    if !unaware {
        disturb(&mut world, &roles, &mut rng);
    }
    disturb_chain(&mut world, &roles, &mut rng);
    world.run_until(end);
    assert_safe(&world);
    world.assert_all_operators_sign();
    if !roles.can_decide_invalid_values() {
        world.assert_every_attestation_included(end - 5..=end - 2);
    }
}

#[test]
fn seeded_combined_faults_cause_no_slashing_and_signing_recovers() {
    seeds(24).for_each(run);
}
