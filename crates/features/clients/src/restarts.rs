//! Backoff for a client that keeps exiting, and the point at which its exits raise an alert. Does
//! no I/O.

use std::time::Duration;

use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS};

use crate::orders::Process;

/// How long an exit counts toward the backoff and the alert.
const COUNTED_MS: u64 = 10 * MINUTE_MS;
/// This many exits within [`COUNTED_MS`] raise an alert.
const TOO_MANY: usize = 5;
/// The pause after the first exit. It doubles with each further exit, up to [`MAX_DOUBLINGS`]
/// times. With a longer pause, exits would become too rare to keep the alert raised.
const FIRST_PAUSE_MS: u64 = 1_000;
const MAX_DOUBLINGS: usize = 6;

/// Uptime from which an exit is a crash rather than a failed start. The alert about failed starts
/// clears much sooner.
pub(crate) const STARTUP_TIME: Duration = Duration::from_secs(60);
/// This many crashes within a day raise an alert.
const TOO_MANY_CRASHES: usize = 3;
/// That alert clears after this long without a crash.
const STABLE_MS: u64 = 12 * HOUR_MS;

impl Process {
    /// Records a crash: an unexpected exit after the client had run for [`STARTUP_TIME`].
    pub(crate) fn crashed(&mut self, now_ms: u64) {
        self.crashes_ms.retain(|at_ms| now_ms.abs_diff(*at_ms) <= DAY_MS);
        self.crashes_ms.push(now_ms);
        if self.crashes_ms.len() > TOO_MANY_CRASHES {
            self.crashes_ms.remove(0);
        }
    }

    pub(crate) fn keeps_crashing(&self, now_ms: u64) -> bool {
        self.crashes_ms.len() >= TOO_MANY_CRASHES
            && self.crashes_ms.last().is_some_and(|last_ms| now_ms.abs_diff(*last_ms) < STABLE_MS)
    }

    /// Records any unexpected exit.
    pub(crate) fn exited(&mut self, now_ms: u64) {
        self.exits_ms = self.recent(now_ms).chain([now_ms]).collect();
        self.exits = self.exits.saturating_add(1);
    }

    /// Whether the pause after the last exit is over.
    pub(crate) fn may_start(&self, now_ms: u64) -> bool {
        let pause_ms = FIRST_PAUSE_MS << self.exits_ms.len().saturating_sub(1).min(MAX_DOUBLINGS);
        // The clock may have been set back.
        self.exits_ms.last().is_none_or(|last| now_ms.abs_diff(*last) >= pause_ms)
    }

    pub(crate) fn keeps_exiting(&self, now_ms: u64) -> bool {
        self.recent(now_ms).count() >= TOO_MANY
    }

    /// The times of the exits within [`COUNTED_MS`].
    fn recent(&self, now_ms: u64) -> impl Iterator<Item = u64> {
        self.exits_ms.iter().copied().filter(move |at_ms| now_ms.abs_diff(*at_ms) < COUNTED_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crash_every_few_hours_raises_one_alert_until_the_client_is_stable() {
        for (period, expected) in [(1, 2..72), (4, 8..72), (10, 20..72), (20, 0..0)] {
            let mut process = Process::default();
            for hour in 0..100 {
                if hour <= 60 && hour % period == 0 {
                    process.crashed(hour * HOUR_MS);
                }
                let has_alert = process.keeps_crashing(hour * HOUR_MS);
                assert_eq!(
                    has_alert,
                    expected.contains(&hour),
                    "every {period} hours, hour {hour}"
                );
            }
        }
    }

    #[test]
    fn pauses_grow_and_the_alert_lasts_as_long_as_the_exits() {
        let mut process = Process::default();
        let mut starts = Vec::new();
        for second in 0..7_200 {
            if process.may_start(second * 1_000) {
                starts.push(second);
                process.exited(second * 1_000);
            }
            assert_eq!(process.keeps_exiting(second * 1_000), second >= 15, "second {second}");
        }
        assert_eq!(starts[..9], [0, 1, 3, 7, 15, 31, 63, 127, 191]);
        assert!(!process.keeps_exiting(7_200_000 + COUNTED_MS));
    }
}
