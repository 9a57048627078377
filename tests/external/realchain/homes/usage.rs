//! Processor time and memory of the nodes, and the load of the whole computer.

use hearth_demo::process::{children, memory_kib, processor_ms};

/// Processor time of these nodes and their signers since their start.
pub(super) fn nodes_ms(nodes: &[u32]) -> u64 {
    nodes.iter().flat_map(|node| children(*node).into_iter().chain([*node])).filter_map(processor_ms).sum()
}

/// Memory of the largest node with its signer, in MiB. The names of the figures in `/proc/PID/status` choose what
/// counts of each.
pub(super) fn largest_mib(nodes: &[u32], of_node: &str, of_signer: &str) -> Option<f64> {
    let kib = |node: &u32| {
        let signers = children(*node).into_iter().filter_map(|child| memory_kib(child, of_signer));
        Some(memory_kib(*node, of_node)? + signers.sum::<u64>())
    };
    nodes.iter().filter_map(kib).max().map(|kib| kib as f64 / 1_024.0)
}

/// Ticks of all cores since the start of the computer.
#[derive(Clone, Copy)]
pub(super) struct Cores {
    idle: u64,
    all: u64,
}

impl Cores {
    pub(super) fn now() -> Self {
        let stat = std::fs::read_to_string("/proc/stat").expect("Linux has it");
        let ticks: Vec<u64> = stat.split_whitespace().skip(1).take(8).flat_map(str::parse).collect();
        // The fourth and fifth figure are idle time and waits for a disk.
        Self { idle: ticks[3] + ticks[4], all: ticks.iter().sum() }
    }

    pub(super) fn busy_percent_since(self, before: Self) -> f64 {
        100.0 - 100.0 * self.idle.saturating_sub(before.idle) as f64 / (self.all - before.all).max(1) as f64
    }
}
