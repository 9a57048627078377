//! Responses of the simulated beacon nodes.

use hearth_duties::{BeaconRequest, Input};
use hearth_sim::chain::ChainView;
use hearth_types::Slot;

use super::faults::BeaconNode;
use super::{BEACON_NODE_MS, ProgramEvent, ProgramIndex, World, number_of};
use crate::clients::{Clients, Route, syncing_response};

impl World {
    /// Sends a request to a program's beacon node, and schedules the response. A payload first waits
    /// for its block's import.
    pub(super) fn send_beacon_request(
        &mut self,
        program: ProgramIndex,
        instance: u32,
        query: BeaconRequest,
    ) {
        let BeaconNode { number, other_head, old_history, refuses, slower_ms } =
            self.faults.beacon_node(self.now, number_of(program));
        let clients = self.clients_of(program);
        let view = ChainView { number, other_head, old_history, branch: clients.beacon_branch };
        if let Some(at) = self.chain.held_until(&query, view, self.now) {
            return self.schedule(at, program, ProgramEvent::HeldRequest { instance, query });
        }

        let delay_ms = if refuses { None } else { clients.delay_ms(Route::for_request(&query)) };
        let response = if delay_ms.is_some() {
            self.chain.answer(query, view, self.now)
        } else {
            syncing_response(query)
        };
        self.tally.judge.see_response(program, &response);

        let at = self.later(BEACON_NODE_MS).saturating_add(slower_ms + delay_ms.unwrap_or(0));
        let input = Input::BeaconResponse(response);
        self.schedule(at, program, ProgramEvent::Input { instance, input });
    }

    /// Shows a program the attestations in a block of its branch.
    pub(super) fn read_block(&mut self, program: ProgramIndex, slot: Slot) {
        let votes =
            self.chain.on(self.clients_of(program).beacon_branch, |chain| chain.votes_in(slot));
        let Some(member) = self.members.get_mut(program) else { return };
        for (data, validators) in votes {
            let validators = validators.into_iter().filter_map(|index| self.chain.pubkey_of(index));
            member.see_on_chain(&data, &Vec::from_iter(validators));
        }
    }

    pub(super) fn clients_of(&self, program: ProgramIndex) -> Clients {
        self.clients.get(&program).cloned().unwrap_or_default()
    }
}
