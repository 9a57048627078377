//! Forecasts when the disk will be full, by extrapolating from the oldest stored sample of the free
//! space to the current value. The caller supplies the measurements and the time.

use std::collections::VecDeque;

use hearth_types::{DAY_MS, MINUTE_MS};

/// Time between two stored samples.
const SAMPLE_INTERVAL_MS: u64 = 10 * MINUTE_MS;
/// The most samples that are kept, which cover two days.
const MAX_SAMPLES: usize = 288;
/// A forecast needs samples over at least this long. A shorter span only shows daily fluctuations.
const MIN_SPAN_MS: u64 = 6 * 60 * MINUTE_MS;
/// No forecast is given if the disk would last longer than this.
const MAX_FORECAST_DAYS: u64 = 365;

/// Samples of the free space as `(time in ms, free MiB)`, oldest first.
#[derive(Debug, Default)]
pub struct FillTrend(VecDeque<(u64, u64)>);

impl FillTrend {
    /// Adds a measurement, and returns the days until the disk is full. Returns `None` if the free
    /// space isn't shrinking, the samples span too little time, or the day is too far off.
    pub fn add_sample(&mut self, now_ms: u64, free_mib: u64) -> Option<u32> {
        if self.0.back().is_none_or(|(at, _)| now_ms.saturating_sub(*at) >= SAMPLE_INTERVAL_MS) {
            self.0.push_back((now_ms, free_mib));
            if self.0.len() > MAX_SAMPLES {
                self.0.pop_front();
            }
        }

        let (since_ms, before) = *self.0.front()?;
        let span = now_ms.checked_sub(since_ms)?;
        let used = before.checked_sub(free_mib)?;
        if span < MIN_SPAN_MS {
            return None;
        }

        // The free space divided by the daily usage, which is `used / span`.
        let free_mib_days = u128::from(free_mib) * u128::from(span) / u128::from(DAY_MS);
        let days = free_mib_days.checked_div(u128::from(used))?;
        u32::try_from(days).ok().filter(|days| u64::from(*days) <= MAX_FORECAST_DAYS)
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::HOUR_MS;

    use super::*;

    #[test]
    fn shrinking_free_space_gives_the_days_until_the_disk_is_full() {
        for (name, samples, expected) in [
            ("one sample", vec![(0, 100)], None),
            ("too short", vec![(0, 100_000), (5 * HOUR_MS, 10)], None),
            ("a gigabyte a day", vec![(0, 20_024), (24 * HOUR_MS, 19_000)], Some(18)),
            ("a gigabyte in six hours", vec![(0, 5_024), (6 * HOUR_MS, 4_000)], Some(0)),
            ("it grows", vec![(0, 100), (24 * HOUR_MS, 200)], None),
            ("it stays", vec![(0, 100), (24 * HOUR_MS, 100)], None),
            ("years", vec![(0, 1_000_000), (24 * HOUR_MS, 999_999)], None),
            ("a clock set back", vec![(24 * HOUR_MS, 100), (0, 90)], None),
            ("huge", vec![(0, u64::MAX), (24 * HOUR_MS, u64::MAX / 2)], Some(0)),
        ] {
            let mut trend = FillTrend::default();
            let forecast = samples.into_iter().map(|(at, free)| trend.add_sample(at, free));
            assert_eq!(forecast.last().flatten(), expected, "{name}");
        }
    }

    #[test]
    fn samples_older_than_two_days_are_dropped() {
        let mut trend = FillTrend::default();
        let mut forecast = None;
        for step in 0..1_000 {
            // Fast at first, then not at all.
            forecast = trend.add_sample(step * SAMPLE_INTERVAL_MS, 1_000_000 - step.min(100));
        }
        assert_eq!((forecast, trend.0.len()), (None, MAX_SAMPLES));
    }
}
