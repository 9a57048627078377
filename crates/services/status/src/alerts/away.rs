//! The alert about downtime: a period in which this node was off or its computer was asleep. A
//! computer that sleeps every night has one continuous alert, and not a new one each morning.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_text::text;
use hearth_types::MINUTE_MS;

use super::engine::{AT_ONCE, AlertVerdict, Cause, Finding};

/// An absence of at least this many minutes raises an alert.
pub(super) const AWAY_MINUTES: u64 = 30;
/// A shorter absence also raises an alert if it cost at least this many attestations.
pub(super) const AWAY_MISSES: u32 = 3;
/// How long the alert lasts after an absence. This is more than a day, so that the next night's
/// sleep extends the alert.
const ALERT_DURATION_MS: u64 = 25 * 60 * MINUTE_MS;
/// How long to wait for the chain to show which attestations the absence cost.
const RESULT_TIMEOUT_MS: u64 = 60 * MINUTE_MS;

/// A period in which the node took no part in duties, because it was off or its computer was
/// asleep.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Absence {
    /// When the absence began.
    pub from_ms: u64,
    /// When the absence ended.
    pub until_ms: u64,
    /// Whether the computer slept. Otherwise the node did not run.
    pub asleep: bool,
    /// How many attestations from this period aren't on the chain.
    pub missed: u32,
    /// How many attestations from this period have a result that no beacon node can report.
    pub unknown: u32,
    /// How many attestations from this period the node is still looking for on the chain.
    pub open: u32,
    /// For how many of its epochs from Izar on the node doesn't know whether they had duties.
    pub unknown_epochs: u32,
}

/// Says what an absence has cost, as a sentence without its full stop.
pub(super) fn describe_result(missed: u32, unknown: u32, unknown_epochs: u32) -> String {
    let known = match (missed, unknown) {
        (0, 0) if unknown_epochs > 0 => text!("alert.nodeAway.noneFound"),
        (0, 0) => text!("alert.nodeAway.allDone"),
        (missed, 0) => text!("alert.nodeAway.missed", n = missed),
        (0, unknown) => text!("alert.nodeAway.unknown", n = unknown),
        (missed, unknown) => text!("alert.nodeAway.missedAndUnknown", n = missed, unknown),
    };
    match unknown_epochs {
        0 => known,
        n => text!("alert.nodeAway.unknownEpochs", known, n),
    }
}

/// Checks whether the latest absence deserves an alert. `clock_error_ms` is how far off the
/// computer's clock is.
pub(super) fn finding(now_ms: u64, absence: Option<Absence>, clock_error_ms: u64) -> Finding {
    let Absence { from_ms, until_ms, asleep, missed, unknown, open, unknown_epochs } =
        absence.unwrap_or_default();
    let away_ms = until_ms.saturating_sub(from_ms);
    let minutes = away_ms / MINUTE_MS;
    let since_return_ms = now_ms.saturating_sub(until_ms);

    let verdict = match absence {
        None => AlertVerdict::Good,
        Some(_) if since_return_ms > ALERT_DURATION_MS => AlertVerdict::Good,
        Some(_) if (open > 0 || unknown_epochs > 0) && since_return_ms < RESULT_TIMEOUT_MS => {
            AlertVerdict::Unknown
        }
        Some(_) if minutes >= AWAY_MINUTES || missed >= AWAY_MISSES => AlertVerdict::Bad,
        // A short absence neither raises an alert nor ends the alert about an earlier one.
        Some(_) => AlertVerdict::Unknown,
    };

    // A clock that jumps ahead looks like a sleep of the same length.
    let may_be_clock_jump = asleep && away_ms <= clock_error_ms.saturating_add(MINUTE_MS);
    let unknown = unknown.saturating_add(open);
    Finding {
        cause: Cause::NodeAway,
        cluster: None,
        kind: AlertKind::NodeAway { minutes, asleep, missed, unknown, unknown_epochs },
        severity: if missed.max(unknown).max(unknown_epochs) > 0 {
            Severity::Warning
        } else {
            Severity::Info
        },
        verdict,
        delays: AT_ONCE,
        explained: may_be_clock_jump,
    }
}
