//! Measures the CPU time of a job with all of its processes. On systems other than Linux, it's zero.
//!
//! The system only adds a process's time to that of a parent that waits for it. Nobody waits for
//! the signer of a killed node, or for a node that the app has detached, so we sample them too.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// `USER_HZ` is 100 on every Linux.
const MS_PER_TICK: u64 = 10;

/// Follows one process and its descendants.
pub(crate) struct CpuMeter {
    root: u32,
    /// The ticks of the root and of the descendants that were waited for.
    reaped_ticks: u64,
    /// Each process that has been seen, with its own ticks if it belongs to the job.
    processes: BTreeMap<u32, Option<u64>>,
    sampled_at: Instant,
}

impl CpuMeter {
    pub(crate) fn new(root: u32) -> Self {
        let processes = BTreeMap::from([(root, Some(0))]);
        Self { root, reaped_ticks: 0, processes, sampled_at: Instant::now() }
    }

    /// Call this often, and once more between the end of the process and waiting for it.
    pub(crate) fn sample(&mut self) {
        if let Some(stat) = Stat::read(self.root) {
            self.reaped_ticks = stat.own_ticks + stat.reaped_ticks;
        }
        if self.sampled_at.elapsed() < SAMPLE_INTERVAL {
            return;
        }
        self.sampled_at = Instant::now();

        // The IDs ascend, so a parent comes before its children.
        let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        for id in entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()) {
            if self.processes.get(&id) == Some(&None) {
                continue;
            }
            let Some(stat) = Stat::read(id) else { continue };
            let is_ours = |id| self.processes.get(&id).is_some_and(Option::is_some);
            let ticks =
                if is_ours(id) || is_ours(stat.parent) { Some(stat.own_ticks) } else { None };
            self.processes.insert(id, ticks);
        }
    }

    /// Both ways of counting miss some processes, so this is the larger result.
    pub(crate) fn total(&self) -> Duration {
        let sampled_ticks = self.processes.values().flatten().sum();
        Duration::from_millis(self.reaped_ticks.max(sampled_ticks) * MS_PER_TICK)
    }
}

/// The fields of `/proc/ID/stat` that we need.
#[derive(Debug, Eq, PartialEq)]
struct Stat {
    parent: u32,
    own_ticks: u64,
    reaped_ticks: u64,
}

impl Stat {
    fn read(id: u32) -> Option<Self> {
        Self::parse(&std::fs::read_to_string(format!("/proc/{id}/stat")).ok()?)
    }

    /// Source: proc_pid_stat(5).
    fn parse(line: &str) -> Option<Self> {
        // The second field is the program's name in parentheses, which can contain any text.
        let fields = Vec::from_iter(line.rsplit_once(") ")?.1.split(' '));
        let field = |number: usize| fields.get(number - 3)?.parse::<u64>().ok();
        Some(Self {
            parent: field(4)?.try_into().ok()?,
            own_ticks: field(14)? + field(15)?,
            reaped_ticks: field(16)? + field(17)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stat_has_the_parent_and_the_times() {
        let line = "812 (a) b) S 7 812 7 0 -1 4194304 90 0 0 0 100 20 3 4 20 0 1 0 5000";
        assert_eq!(Stat::parse(line), Some(Stat { parent: 7, own_ticks: 120, reaped_ticks: 7 }));
    }
}
