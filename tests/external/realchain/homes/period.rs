//! Slots in which the same operators run, and their figures.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_json::Value;

use super::network::{Homes, RELAY, Traffic};
use super::nodes::{Nodes, Program};
use super::recorder::Exchange;
use super::requests::{Kind, arrivals_ms, fetch_ms, first_fetch_ms};
use super::stages::{Events, STAGES};
use super::table::{Column, MISSED, percentile};
use super::usage::{Cores, largest_mib, nodes_ms};
use crate::realchain::chain::{BEACON, Chain, FILLERS, SLOTS, get};
use crate::realchain::http::{items, number, request};

/// Load of the cores in a slot from which they count as full. Duties come in bursts, so they wait well below 100 %.
const FULL_PERCENT: f64 = 75.0;

/// Observations in a range of slots.
pub(super) struct Period<'a> {
    program: &'a Program,
    slots: Range<u64>,
    /// Number of running nodes.
    nodes: usize,
    /// Our duties by slot and validator, as the beacon node lists them.
    attesters: BTreeSet<(u64, u64)>,
    proposers: BTreeSet<(u64, u64)>,
    processor_ms: u64,
    memory_mib: [Option<f64>; 3],
    traffic: Traffic,
    /// Load of the cores in each slot.
    busy_percent: Vec<f64>,
}

/// Name of each figure of memory, and what it counts of a node and of its signer.
const MEMORY: [(&str, &str, &str); 3] = [
    ("memory of the largest node and its signer, MiB", "VmRSS:", "VmRSS:"),
    ("memory, the pages of the program counted once, MiB", "VmRSS:", "RssAnon:"),
    ("memory without the pages of the program, MiB", "RssAnon:", "RssAnon:"),
];

impl<'a> Period<'a> {
    /// Watches the nodes until these slots have ended.
    pub(super) fn watch(slots: Range<u64>, chain: &Chain, nodes: &mut Nodes<'a>, homes: &Homes) -> Self {
        let processes = nodes.processes();
        let mut attesters = BTreeSet::new();
        let mut proposers = BTreeSet::new();
        let mut busy_percent = Vec::new();
        chain.sleep_until(slots.start);
        homes.take_traffic();
        let before_ms = nodes_ms(&processes);
        for slot in slots.clone() {
            let cores = Cores::now();
            if slot == slots.start || slot % SLOTS == 0 {
                // Between the attestation and the aggregate, these requests delay no measured duty.
                std::thread::sleep(std::time::Duration::from_millis(chain.slot_ms * 6 / 10));
                let [attest, propose] = duties(slot / SLOTS, nodes.validators);
                attesters.extend(attest.into_iter().filter(|(slot, _)| slots.contains(slot)));
                proposers.extend(propose.into_iter().filter(|(slot, _)| slots.contains(slot)));
            }
            chain.sleep_until(slot + 1);
            busy_percent.push(Cores::now().busy_percent_since(cores));
            nodes.assert_running();
        }
        Self {
            program: nodes.program,
            traffic: homes.take_traffic(),
            processor_ms: nodes_ms(&processes).saturating_sub(before_ms),
            memory_mib: MEMORY.map(|(_, node, signer)| largest_mib(&processes, node, signer)),
            nodes: processes.len(),
            slots,
            attesters,
            proposers,
            busy_percent,
        }
    }

    pub(super) fn column(
        &self,
        chain: &Chain,
        exchanges: &[Exchange],
        events: &Events,
        delay_ms: u64,
    ) -> Column {
        let mut column = Column::new(self.program.name(), self.nodes);
        for kind in [Kind::Attestation, Kind::Block] {
            self.add_duties(&mut column, kind, chain, exchanges, events, 4.0 * delay_ms as f64);
        }
        let slots = self.slots.clone().count();
        let of_node_in_slot = |sum: f64| Some(sum / (self.nodes * slots) as f64);
        column.add(
            "processor time of a node and its signer in a slot, ms",
            of_node_in_slot(self.processor_ms as f64),
        );
        MEMORY.iter().zip(self.memory_mib).for_each(|((name, ..), mib)| column.add(name, mib));
        let Traffic { bytes, packets, lost, late_ms } = &self.traffic;
        let sent: usize = bytes[..self.nodes].iter().sum();
        column.add("sent by a node to the others in a slot, kB", of_node_in_slot(sent as f64 / 1e3));
        column.add_condition("packets lost, %", Some(100.0 * *lost as f64 / *packets as f64));
        column.add_condition("packets later than the delay, p99, ms", percentile(late_ms, 99));
        column
            .add_condition("load of all cores, %", Some(self.busy_percent.iter().sum::<f64>() / slots as f64));
        let full = self.busy_percent.iter().filter(|percent| **percent >= FULL_PERCENT).count();
        if full > 0 {
            column
                .warnings
                .push(format!("the cores were full in {full} of {slots} slots, so times may be too high."));
        }
        if bytes[RELAY] > sent / 10 {
            column.warnings.push("nodes sent messages through the relay, which doubles the delay.".into());
        }
        column
    }

    fn add_duties(
        &self,
        column: &mut Column,
        kind: Kind,
        chain: &Chain,
        exchanges: &[Exchange],
        events: &Events,
        limit_ms: f64,
    ) {
        let (name, duties, offset_ms) = match kind {
            Kind::Attestation => ("attestation", &self.attesters, chain.slot_ms / 3),
            Kind::Block => ("block", &self.proposers, 0),
        };
        let arrivals = arrivals_ms(exchanges, kind);
        let mut times = Vec::new();
        let mut own_times = Vec::new();
        let mut stages = Vec::new();
        for slot in self.slots.clone() {
            let due_ms = (chain.genesis_ms + slot * chain.slot_ms + offset_ms) as f64;
            // The SSV node attests soon after the block of the slot has arrived.
            let began_ms =
                first_fetch_ms(exchanges, kind, slot).filter(|_| matches!(self.program, Program::SsvNode(_)));
            let due_ms = began_ms.map_or(due_ms, |began_ms| began_ms.min(due_ms));
            let time = |duty| arrivals.get(duty).map_or(MISSED, |arrival| arrival - due_ms);
            // A slot is one sample, with the time of its last validator.
            let Some(time) = duties.range((slot, 0)..(slot + 1, 0)).map(time).reduce(f64::max) else {
                continue;
            };
            // Only Hearth has events. The first home leads after the last one.
            let first_running = Some(self.program.first_leader(kind, slot)).filter(|home| *home < self.nodes);
            let leader = events.leader(kind, slot).or(first_running).unwrap_or_default();
            times.push(time);
            own_times.push(time - fetch_ms(exchanges, leader, kind, slot, due_ms).unwrap_or_default());
            stages.extend(events.stages_ms(kind, slot, due_ms));
        }
        let missed = duties.iter().filter(|duty| !arrivals.contains_key(duty)).count();
        column.add_condition(&format!("{name}: slots measured"), Some(times.len() as f64));
        column.add_condition(&format!("{name}: duties missed"), Some(missed as f64));
        column.add_times(name, &times, limit_ms);
        column.add_times(&format!("{name} without the beacon node's time"), &own_times, limit_ms);
        for (at, stage) in STAGES.iter().enumerate() {
            let times: Vec<f64> = stages.iter().map(|times| times[at]).collect();
            column.add(&format!("{name}: stage {stage}, ms"), percentile(&times, 50));
        }
    }
}

/// Slots and validators of our attestations and of our blocks in an epoch.
fn duties(epoch: u64, validators: usize) -> [Vec<(u64, u64)>; 2] {
    let ours = FILLERS as u64..(FILLERS + validators) as u64;
    let indexes: Value = ours.clone().map(|index| index.to_string()).collect();
    let attesters = request(BEACON, &format!("/eth/v1/validator/duties/attester/{epoch}"), Some(&indexes));
    let proposers = get(&format!("/eth/v1/validator/duties/proposer/{epoch}"));
    let read = |duties: &Value| {
        let all = items(duties).iter().map(|duty| (number(&duty["slot"]), number(&duty["validator_index"])));
        all.filter(|(_, validator)| ours.contains(validator)).collect()
    };
    [read(&attesters.expect("Prysm responds")["data"]), read(&proposers.expect("Prysm responds"))]
}
