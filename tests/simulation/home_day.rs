//! A cluster's bad day at home. See [`hearth_world::home_day`].

use hearth_types::DutyKind;
use hearth_world::home_day::play;
use hearth_world::world::World;

use crate::{assert_safe, seeds};

#[test]
#[ignore = "takes minutes: tests/README.md has the command"]
fn cluster_survives_a_bad_day_at_home() {
    for seed in seeds(1) {
        let mut world = World::at_home(seed);
        let report = play(&mut world);
        println!("{report}");

        report.assert_safe_and_recovered();
        assert_safe(&world);
        assert_eq!(report.lost(DutyKind::Proposer), 0);
        assert_eq!(report.lost(DutyKind::Payload), 0);
        assert!(report.lost(DutyKind::Attester) * 1_000 <= report.due(DutyKind::Attester));
    }
}

// Shows: izar-bad-day
#[test]
#[ignore = "takes minutes: tests/README.md has the command"]
fn cluster_after_izar_only_loses_what_the_signers_rules_require() {
    for seed in seeds(1) {
        let mut world = World::at_home_after_izar(seed);
        let report = play(&mut world);
        println!("{report}");

        report.assert_safe_and_recovered();
        assert_safe(&world);
        for kind in [DutyKind::Proposer, DutyKind::Payload, DutyKind::PayloadAttestation] {
            assert_eq!(report.lost_beyond_rules(kind), 0, "{kind:?}");
        }
        assert!(report.lost(DutyKind::Attester) * 1_000 <= report.due(DutyKind::Attester));
    }
}
