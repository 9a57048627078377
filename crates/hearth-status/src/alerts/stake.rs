//! Requests of the withdrawal address that no operator has announced.

use hearth_api::alerts::AlertKind;
use hearth_api::view::NodeView;

use super::engine::{AT_ONCE, Cause, Finding, Verdict};

/// Requests that the alert names. The most severe ones come first.
const MOST_NAMED: usize = 3;

pub(super) fn finding(view: &NodeView) -> Option<Finding> {
    let requests = &view.node.stake.unannounced;
    let reasons = Vec::from_iter(requests.iter().take(MOST_NAMED).map(|request| request.reason.as_str()));
    Some(Finding {
        cause: Cause::UnannouncedRequest,
        cluster: None,
        kind: AlertKind::UnannouncedRequest { reason: reasons.join(" ") },
        severity: requests.first()?.severity,
        verdict: Verdict::Bad,
        delays: AT_ONCE,
        explained: false,
    })
}
