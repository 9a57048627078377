//! Essential tasks of the node. If one of them ends, the node must end too, or the failure stays unnoticed.

use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use futures::FutureExt;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// Starts and watches essential tasks. Cheap to clone.
#[derive(Clone, Debug)]
pub struct TaskMonitor {
    ended: watch::Sender<Option<&'static str>>,
    loops: Arc<Mutex<Vec<Weak<AtomicU64>>>>,
    began: Instant,
}

impl Default for TaskMonitor {
    fn default() -> Self {
        Self { ended: watch::Sender::new(None), loops: Arc::default(), began: Instant::now() }
    }
}

impl TaskMonitor {
    /// Starts a task. Aborting it counts as intended. `name` completes "a part of the node ended unexpectedly:
    /// …".
    pub fn spawn(&self, name: &'static str, work: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
        let ended = self.ended.clone();
        tokio::spawn(async move {
            // An aborted task never gets beyond this line.
            let outcome = AssertUnwindSafe(work).catch_unwind().await;
            ended.send_if_modified(|first| first.replace(name).is_none());
            if let Err(panic) = outcome {
                std::panic::resume_unwind(panic);
            }
        })
    }

    /// Waits until a task ends and returns its name.
    pub async fn ended(&self) -> &'static str {
        let mut ended = self.ended.subscribe();
        loop {
            if let Some(name) = *ended.borrow_and_update() {
                return name;
            }
            if ended.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }

    /// Creates the heartbeat of a loop that runs at least every few seconds.
    pub fn monitor_loop(&self) -> LoopMonitor {
        let monitor = LoopMonitor { beat: Arc::default(), began: self.began };
        monitor.beat();
        self.loops.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::downgrade(&monitor.beat));
        monitor
    }

    /// Whether all existing loops made progress within this time.
    pub fn all_progressed_within(&self, limit: Duration) -> bool {
        let now = self.began.elapsed();
        let mut loops = self.loops.lock().unwrap_or_else(PoisonError::into_inner);
        loops.retain(|monitor| monitor.strong_count() > 0);
        let fresh = |beat: Arc<AtomicU64>| {
            now.saturating_sub(Duration::from_millis(beat.load(Ordering::Relaxed))) <= limit
        };
        loops.iter().filter_map(Weak::upgrade).all(fresh)
    }
}

/// Heartbeat of one loop, checked until it is dropped.
#[derive(Debug)]
pub struct LoopMonitor {
    beat: Arc<AtomicU64>,
    began: Instant,
}

impl LoopMonitor {
    /// Records progress of the loop.
    pub fn beat(&self) {
        let ms = u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.beat.store(ms, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn task_that_returns_or_panics_is_named() {
        let task_monitor = TaskMonitor::default();
        let aborted = task_monitor.spawn("one that is aborted", std::future::pending());
        aborted.abort();
        assert!(aborted.await.unwrap_err().is_cancelled());
        let _panics = task_monitor.spawn("one that panics", async { panic!("a fault") });
        assert_eq!(task_monitor.ended().await, "one that panics");
        let task_monitor = TaskMonitor::default();
        let _returns = task_monitor.spawn("one that returns", async {});
        assert_eq!(task_monitor.ended().await, "one that returns");
    }

    #[tokio::test(start_paused = true)]
    async fn hanging_loop_is_noticed_until_it_is_dropped() {
        let task_monitor = TaskMonitor::default();
        let limit = Duration::from_secs(30);
        let turns = task_monitor.monitor_loop();
        let hangs = task_monitor.monitor_loop();
        tokio::time::advance(limit).await;
        assert!(task_monitor.all_progressed_within(limit));
        tokio::time::advance(Duration::from_millis(1)).await;
        turns.beat();
        assert!(!task_monitor.all_progressed_within(limit));
        drop(hangs);
        assert!(task_monitor.all_progressed_within(limit));
    }
}
