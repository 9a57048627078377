//! Tells how many tests this machine can run at once.

use std::time::Instant;

/// Work that a current computer does in less than [`FAST_MS`], in a development build.
const ROUNDS: u64 = 20_000_000;
const FAST_MS: u128 = 500;

/// How much of one processor the tests with nodes may use, in percent. Their times were measured on a
/// fast one.
const WEIGHT_OF_FAST_PROCESSOR: usize = 75;
const WEIGHT_OF_SLOW_PROCESSOR: usize = 50;
/// With more processors, the nodes would wait for the disk.
const MAX_PROCESSORS_FOR_NODES: usize = 6;

/// Limits for the jobs that run at once.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Capacity {
    /// Number of jobs without nodes.
    pub(crate) computing: usize,
    /// CPU use of all jobs with nodes, in percent of one core.
    pub(crate) core_percent: usize,
    /// Number of jobs with short slots.
    pub(crate) busy: usize,
}

impl Capacity {
    /// Measures this machine, in about a second.
    pub(crate) fn measure() -> Self {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        let count = || {
            (0..ROUNDS).fold(0_u64, |sum, round| std::hint::black_box(sum ^ round.rotate_left(7)))
        };
        let began = Instant::now();
        // All at once, because processors can be shared with other machines.
        std::thread::scope(|scope| {
            for _ in 0..processors {
                scope.spawn(count);
            }
        });
        let is_fast = began.elapsed().as_millis() <= FAST_MS;
        let of_one = if is_fast { WEIGHT_OF_FAST_PROCESSOR } else { WEIGHT_OF_SLOW_PROCESSOR };
        let for_nodes = processors.min(MAX_PROCESSORS_FOR_NODES);
        Self { computing: processors, core_percent: for_nodes * of_one, busy: for_nodes / 2 }
    }
}
