//! Runs CPU-heavy work, such as decrypting keystores or signing a batch, on several threads.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};
use std::thread;

/// Cores available to this process.
pub(crate) fn available_cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// Runs `work` on every item, and returns the results in the order of the items. It uses as many
/// cores as can each get `items_per_thread` items, because starting a thread takes time too.
pub fn map_parallel<T: Send, R: Send>(
    items: Vec<T>,
    items_per_thread: usize,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let wanted = items.len() / items_per_thread.max(1);
    // Counting the cores reads several files, so a small batch doesn't.
    let threads = if wanted > 1 { wanted.min(available_cores()) } else { 1 };
    let Ok(results) =
        try_map_parallel(items, threads, |item| Ok::<_, Infallible>(work(item)), drop);
    results
}

/// Runs `work` on every item, using up to `max_threads` threads. Calls `on_progress` with the
/// number of finished items after each one.
///
/// Returns the results in the order of the items. After a failure no further item starts. If
/// several fail, the error of the earliest item is returned. That error is the same on every run,
/// because items start in order and started ones are finished.
pub(crate) fn try_map_parallel<T: Send, R: Send, E: Send>(
    items: Vec<T>,
    max_threads: usize,
    work: impl Fn(T) -> Result<R, E> + Sync,
    mut on_progress: impl FnMut(usize),
) -> Result<Vec<R>, E> {
    let max_threads = max_threads.min(items.len());
    let queue = Mutex::new(items.into_iter().enumerate());
    let failed = AtomicBool::new(false);
    let (results, finished) = mpsc::channel();

    // Each worker takes items from the shared queue until it is empty or an item has failed.
    let worker = |results: mpsc::Sender<(usize, Result<R, E>)>| {
        while !failed.load(Ordering::Relaxed) {
            let next = queue.lock().unwrap_or_else(PoisonError::into_inner).next();
            let Some((position, item)) = next else { break };
            let result = work(item);
            if result.is_err() {
                failed.store(true, Ordering::Relaxed);
            }
            if results.send((position, result)).is_err() {
                break;
            }
        }
    };

    let mut in_order = BTreeMap::new();
    thread::scope(|scope| {
        let worker = &worker;
        let mut started = 0;
        if max_threads > 1 {
            for _ in 0..max_threads {
                let results = results.clone();
                if thread::Builder::new().spawn_scoped(scope, move || worker(results)).is_ok() {
                    started += 1;
                }
            }
        }

        // If only one thread is allowed, or if the system refuses new threads, this thread does the
        // work.
        if started == 0 {
            worker(results.clone());
        }

        // The loop below ends when the last sender is gone, so ours must go first.
        drop(results);
        for (position, result) in finished {
            in_order.insert(position, result);
            on_progress(in_order.len());
        }
    });

    in_order.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_are_in_item_order_for_any_number_of_lanes() {
        for max_threads in [0, 1, 2, 7, 1000] {
            let mut reported = Vec::new();
            let doubled = try_map_parallel(
                (0..100).collect(),
                max_threads,
                |n: u32| Ok::<_, ()>(2 * n),
                |done| reported.push(done),
            );
            assert_eq!(doubled, Ok((0..100).map(|n| 2 * n).collect()), "{max_threads} lanes");
            assert_eq!(reported, (1..=100).collect::<Vec<_>>(), "{max_threads} lanes");
        }
        assert_eq!(try_map_parallel(vec![], 4, |n: u32| Ok::<_, ()>(n), |_| {}), Ok(vec![]));
    }

    #[test]
    fn the_earliest_failure_is_reported_on_every_run() {
        for _ in 0..200 {
            let odd_fails = |n: u32| if n > 10 && n % 2 == 1 { Err(n) } else { Ok(n) };
            assert_eq!(try_map_parallel((0..100).collect(), 4, odd_fails, |_| {}), Err(11));
        }
    }
}
