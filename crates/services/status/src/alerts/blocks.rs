//! The alert for beacon nodes that fail to serve blocks. The node needs blocks in order to detect a
//! doppelganger.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::view::NodeView;
use hearth_types::MINUTE_MS;

use super::engine::{AlertVerdict, Cause, Delays, Finding};

/// The alert starts at once, because `blocks_error` is only set after requests have been failing
/// for an epoch.
const DELAYS: Delays = Delays { raise_ms: 0, clear_ms: 2 * MINUTE_MS };

/// Checks whether every usable beacon node fails to serve blocks. One that serves them is enough.
pub(super) fn unreadable_blocks(view: &NodeView) -> Finding {
    let usable = view.beacons.iter().filter(|beacon| beacon.state.usable() == Some(true));
    let errors: Vec<_> = usable.map(|beacon| beacon.blocks_error.as_ref()).collect();
    let have_all_failed = (!errors.is_empty()).then(|| errors.iter().all(Option::is_some));
    let error = errors.into_iter().flatten().next().cloned().unwrap_or_default();
    // Doppelganger protection is holding back some of the user's own validators.
    let costs_duties = view.without_customers().any(|committee| committee.waiting_validators > 0);
    Finding {
        cause: Cause::BlocksUnreadable,
        cluster: None,
        kind: AlertKind::BlocksUnreadable { error },
        severity: if costs_duties { Severity::Critical } else { Severity::Warning },
        verdict: AlertVerdict::bad_if(have_all_failed),
        delays: DELAYS,
        explained: false,
    }
}
