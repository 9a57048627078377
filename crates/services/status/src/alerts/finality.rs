//! The alert for a chain that isn't finalizing, and the higher cost of missed duties on such a
//! chain.
//!
//! The inactivity leak takes about `epochs² / 2²⁵` of the stake of a validator that doesn't attest.
//! Source: consensus-specs, bellatrix/beacon-chain.md, `get_inactivity_penalty_deltas`.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::view::NodeView;
use hearth_text::text;
use hearth_types::MINUTE_MS;

use super::engine::{AlertVerdict, Cause, Delays, Finding};

const NO_FINALITY: Delays = Delays { raise_ms: 2 * MINUTE_MS, clear_ms: 0 };

/// Returns one finding that covers all clusters. It's suppressed if no beacon node works, because
/// the last report on finality is then out of date.
pub(super) fn finding(view: &NodeView, beacons_are_down: bool) -> Finding {
    Finding {
        cause: Cause::NoFinality,
        cluster: None,
        kind: AlertKind::NoFinality,
        severity: Severity::Warning,
        verdict: AlertVerdict::bad_if(Some(view.node.lacks_finality && !view.clusters.is_empty())),
        delays: NO_FINALITY,
        explained: beacons_are_down,
    }
}

/// Cost of missed duties, which some alerts state.
#[derive(Clone, Copy, Debug)]
pub(super) enum MissCost {
    Usual,
    /// The chain isn't finalizing, so the inactivity leak applies.
    Leak,
}

impl MissCost {
    /// The sentence that states this cost. It's the same text that follows an alert as the cost of
    /// waiting, so that the two can be shown only once.
    pub(super) fn sentence(self) -> String {
        match self {
            Self::Usual => text!("runbook.wait.misses"),
            Self::Leak => text!("runbook.wait.leak"),
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::view::NodeState;
    use hearth_testkit::cluster_view;

    use super::*;
    use crate::alerts::AlertEngine;

    #[test]
    fn outage_is_cheap_only_while_the_chain_finalizes() {
        // This cluster has too few operators.
        let mut view = NodeView { clusters: vec![cluster_view()], ..NodeView::default() };
        view.node.state = NodeState::Running;
        let mut engine = AlertEngine::default();
        for (from, lacks_finality) in [(0, false), (5, true), (10, false)] {
            view.node.lacks_finality = lacks_finality;
            for minute in from..from + 5 {
                engine.update(minute * MINUTE_MS, &view);
            }
            let alerts = engine.current();
            assert_eq!(
                alerts.iter().any(|alert| alert.kind == AlertKind::NoFinality),
                lacks_finality
            );
            assert_eq!(
                alerts.iter().any(|alert| alert.text.contains("very little")),
                !lacks_finality
            );
        }
    }
}
