//! The cluster as the runner of a bad day at home.

use hearth_crypto::SecretKey;
use hearth_duties::DutyEvent;
use hearth_sim::chain::Chain;
use hearth_slashing::SigningReadiness;
use hearth_types::{OperatorIndex, UnixMillis};

use super::{Builder, Member, ProgramEvent, ProgramIndex, World, number_of};
use crate::bad_day::OPERATORS;
use crate::home_day::{
    Change, END_EPOCH, HomeRunner, Homes, SLOTS_PER_EPOCH, VALIDATORS, assign_duties,
    failing_clients,
};

impl World {
    /// A cluster of four in the homes of a seed.
    pub fn at_home(seed: u64) -> Self {
        Self::in_homes(Self::seeded(seed))
    }

    /// The same after Izar, with as many signatures in each block as the chain allows.
    pub fn at_home_after_izar(seed: u64) -> Self {
        Self::in_homes(Self::seeded(seed).split_until(END_EPOCH).izar_signatures(576))
    }

    fn in_homes(plan: Builder) -> Self {
        let mut plan =
            plan.validators(VALIDATORS).slots_per_epoch(SLOTS_PER_EPOCH).with_history_queries();
        plan.assign_duties = assign_duties;

        let mut world = plan.start();
        world.homes = Some(Homes::seeded(world.seed, world.chain.spec().genesis_time));
        world
    }

    /// Lets both ends of a connection notice a change, if both are running.
    fn tell_pair(&mut self, pair: [ProgramIndex; 2], event: fn(OperatorIndex) -> ProgramEvent) {
        let [one, other] = pair;
        if !pair.iter().all(|program| self.members.get(*program).is_some_and(Member::is_running)) {
            return;
        }
        self.tell(one, other, self.now, event);
        self.tell(other, one, self.now, event);
    }

    fn tell(
        &mut self,
        program: ProgramIndex,
        about: ProgramIndex,
        at: UnixMillis,
        event: fn(OperatorIndex) -> ProgramEvent,
    ) {
        if let Some(peer) = self.members.get(about).map(Member::me) {
            self.schedule(at, program, event(peer));
        }
    }
}

impl HomeRunner for World {
    fn chain(&self) -> &Chain {
        &self.chain
    }

    fn homes(&self) -> &Homes {
        self.homes.as_ref().expect("`at_home` has created the world")
    }

    fn secrets(&self) -> &[SecretKey] {
        &self.secrets
    }

    fn events(&self) -> impl Iterator<Item = &DutyEvent> {
        self.reports.iter().map(|(_, event)| event)
    }

    fn is_signing(&self, operator: usize) -> bool {
        self.members.get(operator).is_some_and(|member| {
            member.is_running() && member.readiness() == Some(SigningReadiness::Ready)
        })
    }

    fn run(&mut self, until: UnixMillis) {
        self.run_to(until);
    }

    fn apply(&mut self, change: Change) {
        match change {
            Change::Stop { operator, noticed_after_ms } => {
                self.members.get_mut(operator).expect("the cluster has four operators").crash();
                self.restart_beacon_nodes(number_of(operator));

                let noticed = self.now.saturating_add(noticed_after_ms);
                for peer in (0..OPERATORS).filter(|peer| *peer != operator) {
                    self.tell(peer, operator, noticed, ProgramEvent::Disconnect);
                }
            }
            Change::Start(operator) => self.start(operator),
            Change::ClientsFail(operator) => _ = self.clients.insert(operator, failing_clients()),
            Change::ClientsRecover(operator) => _ = self.clients.remove(&operator),
            Change::Disconnect(pair) => self.tell_pair(pair, ProgramEvent::Disconnect),
            Change::Reconnect(pair) => self.tell_pair(pair, ProgramEvent::Connect),
        }
    }
}
