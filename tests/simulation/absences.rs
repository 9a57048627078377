//! Operators who want to restart at the same time.

use hearth_types::{HOUR_MS, MINUTE_MS, faulty_tolerated};
use hearth_world::restarts::{Outcome, Setup, run};
use hearth_world::world::World;

use super::{assert_safe, seeds};

/// All 10,000 seeds: `HEARTH_SEEDS=10000 cargo test --release -p hearth-tests --test simulation
/// never_share`
// Shows: simultaneous-restarts
#[test]
fn two_agreed_absences_never_share_an_epoch() {
    let mut agreed = 0;
    for seed in seeds(40) {
        for operators in [4, 7] {
            let loss_percent = [0, 10, 30, 60][usize::try_from(seed % 4).expect("below four")];
            let asks_within_ms = if seed % 2 == 0 { 0 } else { 20 * MINUTE_MS };
            let permissive = faulty_tolerated(operators);
            let setup = Setup { seed, operators, permissive, loss_percent, asks_within_ms };
            let outcome = run(setup, HOUR_MS);
            assert_eq!(outcome.shared_epochs(), [], "{setup:?}: {:?}", outcome.agreed);
            agreed += outcome.agreed.len();
        }
    }
    assert!(agreed > 0, "no operator was ever absent");
}

/// Lets four operators ask in the same second.
fn restart_at_once(seed: u64) -> Outcome {
    let setup = Setup { seed, operators: 4, permissive: 0, loss_percent: 0, asks_within_ms: 0 };
    run(setup, HOUR_MS)
}

#[test]
fn four_operators_restart_one_after_the_other_within_an_hour() {
    let mut minutes = Vec::new();
    for seed in seeds(41) {
        let restarts = restart_at_once(seed).restarts;
        assert_eq!(restarts.len(), 4, "seed {seed}: {restarts:?}");
        minutes.push(restarts[3].after_ms / MINUTE_MS);
    }
    minutes.sort_unstable();
    let median = minutes[minutes.len() / 2];
    assert!((26..=36).contains(&median), "half of the runs take {median} minutes");
}

// Shows: simultaneous-restarts
#[test]
fn restarts_by_agreement_cost_no_duty() {
    const SLOT_MS: u64 = 12_000;
    /// An epoch in which all operators start.
    const FIRST_SLOT: u64 = 32;
    for seed in seeds(3) {
        let mut world = World::seeded(seed).slots_per_epoch(32).start();
        for restart in restart_at_once(seed).restarts {
            let slot = FIRST_SLOT + restart.after_ms / SLOT_MS;
            let after_ms = restart.after_ms % SLOT_MS;
            world.restart(restart.by.share().get(), slot, after_ms, restart.away_ms);
        }
        let end = FIRST_SLOT + HOUR_MS / SLOT_MS + 16;
        world.run_until(end);
        assert_safe(&world);
        world.assert_every_attestation_included(1..=end - 4);
    }
}
