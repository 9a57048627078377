//! Exponential backoff for retrying requests.

use std::time::Duration;

use hearth_types::{Backoff, ChainSpec, Jitter};

/// A failed request ends this long before its deadline, so that its cause is known when the duty's
/// result is reported.
pub(crate) const REPORT_LEAD: Duration = Duration::from_millis(50);

const FIRST_RETRY_DELAY: Duration = Duration::from_millis(250);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(12);
const GROWTH: f64 = 1.6;
const JITTER: Jitter = Jitter::All(0.1);

/// Returns a function that gives the delay before each successive retry: 250 ms, then 1.6 times the
/// previous delay, up to 12 s. Each delay varies randomly by ±10%.
///
/// Source: obol-duties.md 4.1.
pub(crate) fn retry_delays() -> impl FnMut() -> Duration {
    let mut backoff = Backoff::new(FIRST_RETRY_DELAY, GROWTH, MAX_RETRY_DELAY, JITTER);
    move || backoff.failed(rand::random()).min(MAX_RETRY_DELAY)
}

/// The pauses between the attempts of a duty's request at one beacon node. They are those of
/// `retry_delays` on mainnet, and scale with the slot, which therefore has at most eight attempts.
pub const fn duty_backoff(spec: &ChainSpec) -> Backoff {
    let first = Duration::from_millis(spec.slot_ms().div_ceil(48));
    Backoff::new(first, GROWTH, Duration::from_millis(spec.slot_ms()), JITTER)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_grow_within_a_tenth_up_to_twelve_seconds() {
        for _ in 0..200 {
            let mut next_delay = retry_delays();
            let mut base = 250.0;
            for attempt in 0..20 {
                let delay_ms = next_delay().as_secs_f64() * 1_000.0;
                assert!(delay_ms >= base * 0.9 - 1.0, "attempt {attempt}: {delay_ms} of {base}");
                assert!(
                    delay_ms <= (base * 1.1 + 1.0).min(12_000.0),
                    "attempt {attempt}: {delay_ms} of {base}"
                );
                base = (base * 1.6).min(12_000.0);
            }
        }
    }
}
