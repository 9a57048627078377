//! Events that a test schedules in a simulation.

use std::ops::Range;

use hearth_obol_duties::{ConfiguredProposals, Input};
use hearth_types::{ExecutionAddress, OperatorIndex, ValidatorIndex};

use super::{Behaviour, ChainEvent, Disturbance, Loss, Member, ProgramEvent, World, program_index};

impl World {
    /// Disturbs the network in these slots.
    pub fn disturb(&mut self, slots: Range<u64>, disturbance: Disturbance) {
        let from = self.slot_start(slots.start);
        let until = self.slot_start(slots.end);
        self.faults.add(from..until, disturbance);
    }

    /// Disturbs the network in these milliseconds after the start of a slot.
    pub fn disturb_within(&mut self, slot: u64, after_ms: Range<u64>, disturbance: Disturbance) {
        let start = self.slot_start(slot);
        let when = start.saturating_add(after_ms.start)..start.saturating_add(after_ms.end);
        self.faults.add(when, disturbance);
    }

    /// Powers off an operator (from 1) in these slots.
    pub fn crash(&mut self, number: u8, slots: Range<u64>) {
        let Some(program) = program_index(number) else { return };
        self.schedule(self.slot_start(slots.start), program, ProgramEvent::Crash);
        self.schedule(self.slot_start(slots.end), program, ProgramEvent::Start);
    }

    /// Changes what a running operator (from 1) sends.
    pub fn set_behaviour(&mut self, number: u8, behaviour: Behaviour) {
        if let Some(member) =
            program_index(number).and_then(|program| self.members.get_mut(program))
        {
            member.set_behaviour(behaviour);
        }
    }

    /// An operator (from 1) tells the others that it runs Charon. Call it before the simulation runs.
    pub fn claim_other_client(&mut self, number: u8) {
        let operator = self.member(number).me();
        for member in self.members.iter_mut().filter(|member| member.me() != operator) {
            member.learn_of_other_client(operator);
        }
    }

    /// Kills an operator within a slot, and starts it shortly after.
    pub fn restart(&mut self, number: u8, slot: u64, after_ms: u64, away_ms: u64) {
        let Some(program) = program_index(number) else { return };
        let at = self.slot_start(slot).saturating_add(after_ms);
        self.schedule(at, program, ProgramEvent::Crash);
        self.schedule(at.saturating_add(away_ms), program, ProgramEvent::Start);
    }

    /// Kills an operator with a loss of data, and starts it at once.
    pub fn forget(&mut self, number: u8, (slot, after_ms): (u64, u64), loss: Loss) {
        let Some(program) = program_index(number) else { return };
        let at = self.slot_start(slot).saturating_add(after_ms);
        self.schedule(at, program, ProgramEvent::Forget(loss));
        self.schedule(at, program, ProgramEvent::Start);
    }

    /// An operator (from 1) is silent for a drill from the slot after this one on.
    pub fn begin_drill(&mut self, number: u8, slot: u64) {
        let Some(program) = program_index(number) else { return };
        self.schedule(self.slot_start(slot), program, ProgramEvent::Drill);
    }

    /// The owner of an operator exits all validators in this slot.
    pub fn exit_validators(&mut self, number: u8, slot: u64) {
        let Some(program) = program_index(number) else { return };
        self.schedule(self.slot_start(slot), program, ProgramEvent::Exit);
    }

    /// The owner of an operator resumes stopped validators in this slot.
    pub fn resume(&mut self, number: u8, slot: u64) {
        let Some(program) = program_index(number) else { return };
        self.schedule(self.slot_start(slot), program, ProgramEvent::Resume);
    }

    /// Lets the owner of an operator run Charon in these slots, and then start the old Hearth
    /// folder again.
    pub fn leave_for_charon(&mut self, number: u8, slots: Range<u64>) {
        let Some(program) = program_index(number) else { return };
        for (slot, change) in
            [(slots.start, ProgramEvent::LeaveForCharon), (slots.end, ProgramEvent::ReturnToHearth)]
        {
            self.schedule(self.slot_start(slot), program, change);
            self.schedule(self.slot_start(slot), program, ProgramEvent::Start);
        }
    }

    /// Sets the clock of an operator's computer to this many milliseconds ahead of the true time.
    pub fn set_clock(&mut self, number: u8, (slot, after_ms): (u64, u64), ahead_ms: i64) {
        let Some(program) = program_index(number) else { return };
        let at = self.slot_start(slot).saturating_add(after_ms);
        self.schedule(at, program, ProgramEvent::SetClock(ahead_ms));
    }

    /// Lets an operator's computer sleep.
    pub fn sleep(&mut self, number: u8, (slot, after_ms): (u64, u64), for_ms: u64) {
        let Some(program) = program_index(number) else { return };
        let at = self.slot_start(slot).saturating_add(after_ms);
        self.schedule(at, program, ProgramEvent::Sleep(for_ms));
    }

    /// Opens new connections between an operator (from 1) and all others, as after a long sleep.
    pub fn reconnect(&mut self, number: u8, (slot, after_ms): (u64, u64)) {
        let operators: Vec<OperatorIndex> = self.members.iter().map(Member::me).collect();
        let Some(program) = program_index(number) else { return };
        let Some(me) = operators.get(program).copied() else { return };
        let at = self.slot_start(slot).saturating_add(after_ms);
        for (other, peer) in
            operators.into_iter().enumerate().filter(|(other, _)| *other != program)
        {
            self.schedule(at, program, ProgramEvent::Connect(peer));
            self.schedule(at, other, ProgramEvent::Connect(me));
        }
    }

    /// Gives every running Hearth node a proposer config with these values for all validators.
    pub fn set_proposer_config(&mut self, fee_recipient: ExecutionAddress, gas_limit: u64) {
        let validators = self.chain.validators().filter_map(|index| self.chain.pubkey_of(index));
        let configured = ConfiguredProposals {
            fee_recipients: validators.map(|validator| (validator, fee_recipient)).collect(),
            gas_limit: Some(gas_limit),
        };

        let instances = Vec::from_iter(self.members.iter().map(Member::instance));
        for (program, instance) in instances.into_iter().enumerate() {
            let input = Input::ProposerConfig(configured.clone());
            self.schedule(self.now, program, ProgramEvent::Input { instance, input });
        }
    }

    /// Leaves these epochs unjustified. The source of all attestations stays the same.
    pub fn leave_unjustified(&mut self, epochs: Range<u64>) {
        self.chain.leave_unjustified(epochs);
    }

    /// Leaves these slots without a block.
    pub fn leave_empty(&mut self, slots: impl IntoIterator<Item = u64>) {
        self.chain.leave_empty(slots);
    }

    /// Replaces the newest `depth` slots by another branch. With `justifies`, it has justified the
    /// same epochs.
    pub fn reorg(&mut self, (slot, after_ms): (u64, u64), depth: u64, justifies: bool) {
        self.schedule_on_chain((slot, after_ms), ChainEvent::Reorg { depth, justifies });
    }

    /// Slashes a validator.
    pub fn slash(&mut self, validator: u64, slot: u64) {
        self.schedule_on_chain((slot, 0), ChainEvent::Slash(ValidatorIndex::new(validator)));
    }

    fn schedule_on_chain(&mut self, (slot, after_ms): (u64, u64), event: ChainEvent) {
        let at = self.slot_start(slot).saturating_add(after_ms);
        self.chain_events.insert((at, self.queued), event);
        self.queued += 1;
    }
}
