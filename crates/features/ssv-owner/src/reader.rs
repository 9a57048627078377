//! Reads SSV Network in a thread of its own, without delaying the beacon node.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use tokio::sync::oneshot;

use crate::commands::{ChainError, Progress};

/// A read from the start that finds events missing is repeated after this multiple of its duration.
pub const BACKOFF_FACTOR: u32 = 10;
/// Missing blocks from which on the log shows the progress. Fewer take about a minute.
const LONG_READ: u64 = 100_000;

/// Ends the work of a thread when dropped.
struct StopFlag(Arc<AtomicBool>);

impl Drop for StopFlag {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Runs `read` in its thread. A stop of the node does not wait for it. Dropping the future ends it after its
/// current request.
pub async fn read_chain<T: Send + 'static>(
    read: impl FnOnce(Progress<'_>) -> Result<T, ChainError> + Send + 'static,
) -> Result<T, ChainError> {
    let (reply, result) = oneshot::channel();
    let stop = StopFlag(Arc::default());
    let is_stopped = Arc::clone(&stop.0);
    let work = move || {
        let mut resumed = Instant::now();
        let mut shown = ShownProgress::default();
        let mut progress = |done: u64, all: u64| {
            if let Some(percent) = shown.next(done, all) {
                tracing::info!(percent, "reading events of SSV Network");
            }
            // The beacon node needs the execution client as well, so half of the time belongs to it.
            std::thread::sleep(resumed.elapsed());
            resumed = Instant::now();
            !is_stopped.load(Ordering::Relaxed)
        };
        let _unheard = reply.send(read(&mut progress));
    };
    std::thread::Builder::new().name("ssv".into()).spawn(work).map_err(ChainError::System)?;
    let result = result.await;
    drop(stop);
    result.unwrap_or_else(|_| Err(ChainError::System(io::Error::other("the check panicked"))))
}

/// Progress of a long read in the log: one line for each tenth.
#[derive(Default)]
struct ShownProgress(Option<u64>);

impl ShownProgress {
    /// Percentage to show. `None`: it is shown already, or little is missing.
    fn next(&mut self, done: u64, all: u64) -> Option<u64> {
        let tenth = done.saturating_mul(10).checked_div(all)?;
        let is_new = all.saturating_sub(done) > LONG_READ && self.0 != Some(tenth);
        is_new.then(|| {
            self.0 = Some(tenth);
            tenth.saturating_mul(10)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_shows_each_tenth_of_a_long_read_once() {
        let mut shown = ShownProgress::default();
        let steps = (0..=800).map(|step| step * 10_000);
        let percentages: Vec<_> = steps.filter_map(|done| shown.next(done, 8_000_000)).collect();
        assert_eq!(percentages, [0, 10, 20, 30, 40, 50, 60, 70, 80, 90]);
        let mut shown = ShownProgress::default();
        assert_eq!((shown.next(0, 0), shown.next(7_999_000, 8_000_000)), (None, None), "a short one");
    }

    #[tokio::test]
    async fn reader_that_panics_is_an_error() {
        let failed = read_chain(|_| -> Result<(), ChainError> { panic!("a fault") }).await;
        assert!(matches!(failed, Err(ChainError::System(_))), "{failed:?}");
    }
}
