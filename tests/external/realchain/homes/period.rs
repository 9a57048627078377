//! Slots in which the same operators run, and their figures.

use std::collections::BTreeSet;
use std::ops::Range;

use super::Condition;
use super::duties::Duties;
use super::line_up::{LineUp, Program, Protocol};
use super::network::{Homes, RELAY, Traffic};
use super::nodes::Nodes;
use super::recorder::Exchange;
use super::requests::{Kind, arrivals_ms, clock_start_ms, fetch_ms};
use super::stages::{Events, STAGES};
use super::table::{Column, MISSED_DUTY_TIME, percentile};
use super::usage::{Cores, Usage};
use crate::realchain::chain::{Chain, SLOTS};

/// Load of the cores in a slot from which they count as full. Duties come in bursts, so they wait
/// well below 100 %.
const FULL_PERCENT: f64 = 75.0;

// Names of the figures that the chart shows too.
pub(super) const CPU_TIME: &str = "CPU time per node and slot, ms";
pub(super) const RESIDENT_MEMORY: &str = "resident memory of the largest node, MiB";

/// Observations in a range of slots.
pub(super) struct Period {
    line_up: LineUp,
    slots: Range<u64>,
    duties: Duties,
    /// Usage of each running node, by home.
    usage: Vec<Usage>,
    traffic: Traffic,
    /// Load of the cores in each slot.
    busy_percent: Vec<f64>,
}

impl Period {
    /// Watches the nodes until these slots have ended.
    pub(super) fn watch(
        slots: Range<u64>,
        chain: &Chain,
        nodes: &mut Nodes,
        homes: &Homes,
    ) -> Self {
        let processes = nodes.processes();
        let mut duties = Duties::new(slots.clone());
        let mut busy_percent = Vec::new();
        chain.sleep_until(slots.start);
        homes.take_traffic();
        let before: Vec<_> = processes.iter().copied().map(Usage::measure).collect();
        for slot in slots.clone() {
            let cores = Cores::now();
            if slot == slots.start || slot % SLOTS == 0 {
                // Between the attestation and the aggregate, these requests delay no measured duty.
                std::thread::sleep(std::time::Duration::from_millis(chain.slot_ms * 6 / 10));
                duties.fetch(slot / SLOTS, nodes.validators);
            }
            chain.sleep_until(slot + 1);
            busy_percent.push(Cores::now().busy_percent_since(cores));
            nodes.assert_running();
        }
        Self {
            line_up: nodes.line_up,
            traffic: homes.take_traffic(),
            usage: processes
                .into_iter()
                .zip(before)
                .map(|(node, before)| Usage::measure(node).since(before))
                .collect(),
            slots,
            duties,
            busy_percent,
        }
    }

    /// Slot of the last attestation or block.
    pub(super) fn last_duty(&self) -> u64 {
        let duties = [Kind::Attestation, Kind::Block].map(|kind| self.duties.of_kind(kind));
        duties.into_iter().flatten().map(|(slot, _)| slot).max().unwrap_or(self.slots.start)
    }

    pub(super) fn has_attested(&self, exchanges: &[Exchange]) -> bool {
        let due = self.duties.of_kind(Kind::Attestation);
        arrivals_ms(exchanges, Kind::Attestation).keys().any(|duty| due.contains(duty))
    }

    pub(super) fn column(
        &self,
        chain: &Chain,
        exchanges: &[Exchange],
        events: &Events,
        condition: &Condition,
    ) -> Column {
        let mut column = Column::new(self.line_up.name());
        let blocks = self.duties.await_blocks(chain);
        self.duties.add_losses(&mut column, &blocks, condition);
        for kind in [Kind::Attestation, Kind::Block] {
            self.add_latencies(
                &mut column,
                kind,
                chain,
                exchanges,
                events,
                4.0 * condition.delay_ms as f64,
            );
        }
        for program in BTreeSet::from(self.line_up.programs()) {
            self.add_usage(&mut column, program);
        }

        self.duties.add_block_sizes(&mut column, &blocks, condition.block_kb);
        let slots = self.slots.clone().count();
        let Traffic { bytes, packets, lost, late_ms } = &self.traffic;
        let sent: usize = bytes[..RELAY].iter().sum();
        column.add_condition("packets lost, %", Some(100.0 * *lost as f64 / *packets as f64));
        column.add_condition("packets later than the delay, p99, ms", percentile(late_ms, 99));
        column.add_condition(
            "load of all cores, %",
            Some(self.busy_percent.iter().sum::<f64>() / slots as f64),
        );
        column.add_condition("load in the busiest slot, %", percentile(&self.busy_percent, 100));
        let full = self.busy_percent.iter().filter(|percent| **percent >= FULL_PERCENT).count();
        if full > 0 {
            column.warnings.push(format!(
                "the cores were full in {full} of {slots} slots, so times may be too high."
            ));
        }
        if !condition.proposals && !self.duties.of_kind(Kind::Block).is_empty() {
            column.warnings.push(
                "NOT WITHOUT PROPOSALS. The chain gave our validators a block. Measure again."
                    .into(),
            );
        }
        if bytes[RELAY] > sent / 10 {
            column
                .warnings
                .push("nodes sent messages through the relay, which doubles the delay.".into());
        }
        column
    }

    /// Adds the usage of the nodes with this program: the mean, and for memory the largest.
    fn add_usage(&self, column: &mut Column, program: Program) {
        let homes = Vec::from_iter(
            (0..self.usage.len()).filter(|home| self.line_up.programs()[*home] == program),
        );
        let usage = || homes.iter().map(|home| self.usage[*home]);
        let in_slot = |sum: f64| Some(sum / (homes.len() * self.slots.clone().count()) as f64);
        let mib = |kib: Option<u64>| kib.map(|kib| kib as f64 / 1_024.0);
        let sent_kb = homes.iter().map(|home| self.traffic.bytes[*home] as f64 / 1e3).sum();

        let prefix = if self.line_up == LineUp::Mixed {
            format!("{}: ", program.name())
        } else {
            String::new()
        };
        for (name, value) in [
            (CPU_TIME, in_slot(usage().map(|it| it.processor_ms as f64).sum())),
            (RESIDENT_MEMORY, mib(usage().map(|it| it.resident_kib).max())),
            (
                "private memory of the largest node, MiB",
                mib(usage().map(|it| it.private_kib).max()),
            ),
            ("sent by a node to the others in a slot, kB", in_slot(sent_kb)),
        ] {
            column.add(&format!("{prefix}{name}"), value);
        }
    }

    fn add_latencies(
        &self,
        column: &mut Column,
        kind: Kind,
        chain: &Chain,
        exchanges: &[Exchange],
        events: &Events,
        limit_ms: f64,
    ) {
        let attestations_due_ms = chain.slot_ms / 3;
        let (name, offset_ms) = match kind {
            Kind::Attestation => ("attestation", attestations_due_ms),
            Kind::Block => ("block", 0),
        };
        let duties = self.duties.of_kind(kind);
        let arrivals = arrivals_ms(exchanges, kind);
        let mut times = Vec::new();
        let mut own_times = Vec::new();
        let mut times_in_slot = Vec::new();
        let mut stages = Vec::new();
        for slot in self.slots.clone() {
            let slot_start_ms = (chain.genesis_ms + slot * chain.slot_ms) as f64;
            let start_ms = clock_start_ms(
                exchanges,
                self.line_up,
                kind,
                slot,
                slot_start_ms + offset_ms as f64,
            );
            let time =
                |duty| arrivals.get(duty).map_or(MISSED_DUTY_TIME, |arrival| arrival - start_ms);
            // A slot is one sample, with the time of its last validator.
            let Some(time) = duties.range((slot, 0)..(slot + 1, 0)).map(time).reduce(f64::max)
            else {
                continue;
            };
            // Only Hearth has events. The first home leads after the last one.
            let first_running = Some(self.line_up.protocol().first_leader(kind, slot))
                .filter(|home| *home < self.usage.len());
            let leader = events.leader(kind, slot).or(first_running).unwrap_or_default();
            times.push(time);
            own_times
                .push(time - fetch_ms(exchanges, leader, kind, slot, start_ms).unwrap_or_default());
            times_in_slot.push(start_ms + time - slot_start_ms);
            // Stages need the events of all nodes.
            if self.line_up != LineUp::Mixed {
                stages.extend(events.stages_ms(kind, slot, start_ms));
            }
        }
        if kind == Kind::Block {
            // A public network would probably replace such a block, even if this chain keeps it.
            let late = times_in_slot.iter().filter(|ms| **ms > attestations_due_ms as f64).count();
            column.add_condition(
                "block: not published when attestations were due",
                Some(late as f64),
            );
        }
        column.add_condition(&format!("{name}: slots measured"), Some(times.len() as f64));
        column.add_times(name, &times, limit_ms);
        column.add_times(&format!("{name} without the beacon node's time"), &own_times, limit_ms);
        if kind == Kind::Attestation && self.line_up.protocol() == Protocol::Ssv {
            for percent in [50, 90] {
                let name = format!("{name} from the start of its slot, p{percent}, ms");
                column.add(&name, percentile(&times_in_slot, percent));
            }
        }
        for (at, stage) in STAGES.iter().enumerate() {
            let times: Vec<f64> = stages.iter().map(|times| times[at]).collect();
            column.add(&format!("{name}: stage {stage}, ms"), percentile(&times, 50));
        }
    }
}
