//! A committee's bad day at home. See [`hearth_world::home_day`].

use hearth_crypto::SecretKey;
use hearth_duties::DutyEvent;
use hearth_sim::chain::Chain;
use hearth_slashing::SigningReadiness;
use hearth_ssv_node::operator::RegistryStatus;
use hearth_testkit::{chain_spec, seeds};
use hearth_types::{DutyKind, ForkName, UnixMillis};
use hearth_world::bad_day::OPERATORS;
use hearth_world::clients::Clients;
use hearth_world::home_day::{
    Change, HomeRunner, Homes, SLOTS_PER_EPOCH, VALIDATORS, assign_duties, failing_clients, play,
};

use crate::world::{IN_SYNC, World};

#[test]
#[ignore = "takes minutes: tests/README.md has the command"]
fn committee_survives_a_bad_day_at_home() {
    for seed in seeds(1) {
        let report = play(&mut committee_at_home(seed));
        println!("{report}");

        report.assert_safe_and_recovered();
        // If a leader is online but has no block, the others wait for its whole round. The next
        // leader's block can then be late, although its payload is still on time.
        assert!(report.lost(DutyKind::Proposer) <= 1);
        assert_eq!(report.lost(DutyKind::Payload), 0);
        assert!(report.lost(DutyKind::Attester) * 1_000 <= report.due(DutyKind::Attester));
    }
}

fn committee_at_home(seed: u64) -> World {
    let spec = chain_spec(ForkName::Gloas, SLOTS_PER_EPOCH);
    let mut world = World::new(seed, spec, OPERATORS, VALIDATORS.into(), assign_duties);
    world.homes = Some(Homes::seeded(seed, world.spec.genesis_time));
    world
}

/// Tells a running operator whether its beacon node still follows the chain.
fn update_head(world: &mut World, program: usize) {
    let slot = world.slot();
    let program = &mut world.programs[program];
    let is_following = program.clients == Clients::default();
    if let Some(operator) = &mut program.operator {
        operator.frozen_head = if is_following { None } else { Some(slot.saturating_sub(1)) };
    }
}

impl HomeRunner for World {
    fn chain(&self) -> &Chain {
        &self.chain
    }

    fn homes(&self) -> &Homes {
        self.homes.as_ref().unwrap()
    }

    fn secrets(&self) -> &[SecretKey] {
        &self.contract.secrets
    }

    fn events(&self) -> impl Iterator<Item = &DutyEvent> {
        self.reports.iter()
    }

    fn is_signing(&self, operator: usize) -> bool {
        let Some(operator) = &self.programs[operator].operator else { return false };
        self.chain.validators().all(|validator| {
            let pubkey = self.chain.pubkey_of(validator).unwrap();
            operator.real.gate().readiness_of(&pubkey, self.epoch()) == SigningReadiness::Ready
        })
    }

    fn run(&mut self, until: UnixMillis) {
        self.run_until(until);
    }

    fn apply(&mut self, change: Change) {
        match change {
            Change::Stop { operator, .. } => {
                self.stop(operator);
                self.restart_beacon_nodes(operator);
            }
            Change::Start(operator) => {
                self.start(operator);
                update_head(self, operator);
            }
            Change::ClientsFail(operator) => {
                self.programs[operator].clients = failing_clients();
                self.programs[operator].reading = Some(RegistryStatus::Failed("syncing".into()));
                update_head(self, operator);
            }
            Change::ClientsRecover(operator) => {
                self.programs[operator].clients = Clients::default();
                self.programs[operator].reading = Some(IN_SYNC);
                update_head(self, operator);
                self.read_registry(operator);
            }
            // With gossip, the workflow doesn't know which connections there are.
            Change::Disconnect(_) | Change::Reconnect(_) => {}
        }
    }
}
