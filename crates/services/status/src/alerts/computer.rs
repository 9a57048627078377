//! Alerts about the node's computer: its clock, disk and battery. They are derived from the graded
//! measurements in `checks.rs`.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::checks::{Check, Grade, Measured};
use hearth_types::{MINUTE_MS, SECOND_MS};

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};

const CLOCK_OFF: Delays = Delays { raise_ms: MINUTE_MS, clear_ms: MINUTE_MS };
const ON_BATTERY: Delays = Delays { raise_ms: 30 * SECOND_MS, clear_ms: 0 };

/// How far off the computer's clock is, in milliseconds, or 0 if that's unknown.
pub(super) fn clock_error_ms(checks: &[Check]) -> u64 {
    let offset = checks.iter().find_map(|check| match check.measured {
        Measured::Clock { offset_ms, .. } => offset_ms,
        _ => None,
    });
    offset.map_or(0, i64::unsigned_abs)
}

/// Turns a check into a finding, or returns `None` for a check that never raises an alert. The
/// check's grade decides whether there is a problem, so that alerts and checks always agree.
pub(super) fn finding(check: &Check) -> Option<Finding> {
    let (cause, kind, alert_grade, delays) = match check.measured {
        Measured::Clock { offset_ms, .. } => {
            let kind = AlertKind::ClockOff { offset_ms: offset_ms.unwrap_or_default() };
            (Cause::ClockOff, kind, Grade::Red, CLOCK_OFF)
        }
        Measured::Disk { free_mib, full_in_days } => {
            let kind = AlertKind::DiskLow { free_mib: free_mib.unwrap_or_default(), full_in_days };
            (Cause::DiskLow, kind, Grade::Amber, AT_ONCE)
        }
        Measured::Power { minutes_left, .. } => {
            (Cause::OnBattery, AlertKind::OnBattery { minutes_left }, Grade::Amber, ON_BATTERY)
        }
        // Beacon nodes and operators get their findings from the view itself. The computer's
        // settings don't raise alerts.
        Measured::BeaconNode { .. }
        | Measured::ExecutionClient { .. }
        | Measured::Reachability { .. }
        | Measured::Reboot { .. }
        | Measured::SsvPeers { .. }
        | Measured::SsvRegistry { .. }
        | Measured::Memory { .. }
        | Measured::Sleep { .. } => return None,
    };

    let is_known = check.grade != Grade::Unknown;
    Some(Finding {
        cause,
        cluster: None,
        kind,
        severity: if check.grade == Grade::Red { Severity::Critical } else { Severity::Warning },
        verdict: AlertVerdict::bad_if(is_known.then_some(check.grade >= alert_grade)),
        delays,
        explained: false,
    })
}
