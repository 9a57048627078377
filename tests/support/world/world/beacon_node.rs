//! Responses of the simulated beacon nodes.

use hearth_duties::RequestWithDeadline;
use hearth_obol_duties::Input;
use hearth_sim::chain::ChainView;
use hearth_types::Slot;
use rand::RngExt as _;

use super::faults::BeaconNode;
use super::izar_requests::name_after_izar;
use super::{FEE_RECIPIENT, ProgramEvent, ProgramIndex, World, number_of};
use crate::clients::{Clients, Route};
use crate::exchange::{Condition, Exchange, beacon_nodes, block_slot, payload_slot};

/// How often a request to stalled beacon nodes checks whether they have recovered.
const STALL_POLL_MS: u64 = 1_000;

/// A program's request to its beacon nodes.
#[derive(Debug)]
pub(super) struct OpenRequest {
    /// The instance that made it. The request ends when that one stops.
    pub(super) instance: u32,
    exchange: Exchange,
    /// How long the response takes to reach the workflow.
    latency_ms: u64,
}

impl World {
    /// Restarts both beacon nodes of a program (from 1) without any downtime.
    pub fn restart_beacon_nodes(&mut self, number: u8) {
        for node in beacon_nodes(ChainView { number, ..ChainView::default() }) {
            self.chain.restart_beacon_node(node);
        }
    }

    /// Makes the beacon nodes of a program (from 1) only keep the last payload that they built.
    pub fn keep_only_last_payload(&mut self, number: u8) {
        for node in beacon_nodes(ChainView { number, ..ChainView::default() }) {
            self.chain.keep_only_last_payload(node);
        }
    }

    /// Makes the blocks of all beacon nodes pay the cluster, even without preferences.
    pub fn set_default_fee_recipients(&mut self) {
        for number in (0..self.members.len()).map(number_of) {
            for node in beacon_nodes(ChainView { number, ..ChainView::default() }) {
                self.chain.set_default_fee_recipient(node, FEE_RECIPIENT);
            }
        }
    }

    /// Begins a request to a program's beacon nodes. Its deadline is in true time.
    pub(super) fn send_beacon_request(
        &mut self,
        program: ProgramIndex,
        instance: u32,
        request: RequestWithDeadline,
    ) {
        let spec = self.chain.spec();
        self.izar_requests.extend(name_after_izar(spec, &request.query));
        let (exchange, latency_ms) = match &mut self.homes {
            Some(homes) => (homes.begin_request(spec, request, self.now), 0),
            None => {
                let exchange = self.hiccups.begin(spec, request, self.now);
                (exchange, self.rng.random_range(self.timing.beacon_node.clone()))
            }
        };
        self.step_request(program, Box::new(OpenRequest { instance, exchange, latency_ms }));
    }

    /// Makes a request's attempts that are due, and schedules its response or its next step.
    pub(super) fn step_request(&mut self, program: ProgramIndex, mut request: Box<OpenRequest>) {
        let node = self.faults.beacon_node(self.now, number_of(program));
        let BeaconNode { number, other_head, old_history, slower_ms, .. } = node;
        let block = block_slot(request.exchange.query());
        let payload = payload_slot(request.exchange.query());
        if node.stalls_blocks && block.is_some() {
            let later = self.now.saturating_add(STALL_POLL_MS);
            return self.schedule(later, program, ProgramEvent::Request(request));
        }

        let clients = self.clients_of(program);
        let view = ChainView { number, other_head, old_history, branch: clients.beacon_branch };
        let route = Route::for_request(request.exchange.query());
        let refuses = node.refuses
            || (node.refuses_payloads && payload.is_some())
            || (node.refuses_blocks && block.is_some());
        let delay_ms = if refuses { None } else { clients.delay_ms(route) };
        let condition = Condition { view, delay_ms: delay_ms.map(|ms| ms + slower_ms) };

        let now = self.now;
        let response =
            request.exchange.step(now, &mut self.chain, condition, |chain, query, view| {
                chain.answer(query, view, now)
            });
        if let Some(response) = response {
            self.tally.judge.see_response(program, &response);
            let input = Input::BeaconResponse(response);
            let event = ProgramEvent::Input { instance: request.instance, input };
            self.schedule(now.saturating_add(request.latency_ms), program, event);
        }
        if request.exchange.is_refused()
            && let Some(input) =
                payload.map(Input::PayloadRefused).or(block.map(Input::BlockRefused))
        {
            self.schedule(now, program, ProgramEvent::Input { instance: request.instance, input });
        }
        if let Some(at) = request.exchange.next_step() {
            self.schedule(at, program, ProgramEvent::Request(request));
        }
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
