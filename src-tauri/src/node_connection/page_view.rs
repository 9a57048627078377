//! Tracks which status snapshot of the node (*view*) the web UI (the *page*) last received. No I/O.
//!
//! Every update makes the page redraw. So *routine* changes, which happen with every slot or duty,
//! are held back and merged.

use std::sync::Arc;
use std::time::Duration;

use hearth_api::follow::{ViewEvent, difference};
use hearth_api::view::NodeView;
use tokio::time::Instant;

/// The longest that a routine change is held back.
const MAX_ROUTINE_DELAY: Duration = Duration::from_secs(3);

/// The last view that was sent to the page, and when it was sent.
#[derive(Debug, Default)]
pub(super) struct PageView(Option<(Arc<NodeView>, Instant)>);

impl PageView {
    /// Returns the time until which `view` can be held back, or `None` if the page needs it now.
    pub(super) fn hold_back_until(&self, view: &NodeView, now: Instant) -> Option<Instant> {
        let (sent, at) = self.0.as_ref()?;
        let due = *at + MAX_ROUTINE_DELAY;
        if now < due && is_routine(sent, view) { Some(due) } else { None }
    }

    /// Records `view` as sent, and returns the event for the page: a snapshot the first time, and a
    /// difference after that.
    pub(super) fn advance(&mut self, view: &Arc<NodeView>, now: Instant) -> ViewEvent {
        match self.0.replace((Arc::clone(view), now)) {
            Some((sent, _)) => ViewEvent::Update(difference(&sent, view)),
            None => ViewEvent::Snapshot(Box::new(NodeView::clone(view))),
        }
    }
}

/// Whether the views differ only in what changes with each slot or duty.
fn is_routine(old: &NodeView, new: &NodeView) -> bool {
    // Copy the old value of each routine field over the new one, and see if any difference is left.
    let mut rest = NodeView { seq: old.seq, at_ms: old.at_ms, slot: old.slot, ..new.clone() };
    rest.node.restart.clone_from(&old.node.restart);
    rest.checks.clone_from(&old.checks);

    for (beacon, old) in rest.beacons.iter_mut().zip(&old.beacons) {
        beacon.head_slot = old.head_slot;
        beacon.latency_ms = old.latency_ms;
        beacon.head_delay_ms = old.head_delay_ms;
    }

    for (cluster, old) in rest.clusters.iter_mut().zip(&old.clusters) {
        cluster.next_duty.clone_from(&old.next_duty);
        cluster.upcoming.clone_from(&old.upcoming);
        cluster.strip.clone_from(&old.strip);
        cluster.effectiveness.clone_from(&old.effectiveness);
        cluster.earnings.clone_from(&old.earnings);
        cluster.absences.signed.clone_from(&old.absences.signed);
        cluster.budget.clone_from(&old.budget);
        for (seat, old) in cluster.seats.iter_mut().zip(&old.seats) {
            seat.rtt_ms = old.rtt_ms;
            seat.last_seen_ms = old.last_seen_ms;
            seat.clock_offset_ms = old.clock_offset_ms;
        }
    }

    rest == *old
}

#[cfg(test)]
mod tests {
    use hearth_api::follow::apply;
    use hearth_api::view::{OperatorState, OperatorStatus};
    use serde_json::json;

    use super::*;

    fn view(seq: u64, state: OperatorState) -> Arc<NodeView> {
        let seat = OperatorStatus { state, last_seen_ms: Some(seq), ..OperatorStatus::default() };
        let cluster = json!({"id": format!("0x{:064x}", 1), "name": "Family", "stage": "active", "needed": 1,
                             "seats": [seat], "validators": 1, "strip": [], "effectiveness": {},
                             "health": NodeView::default().health});
        let cluster = hearth_testkit::cluster_with(&cluster);
        Arc::new(NodeView { seq, at_ms: seq, clusters: vec![cluster], ..NodeView::default() })
    }

    #[test]
    fn measurement_waits_and_an_outage_does_not() {
        let now = Instant::now();
        let mut page = PageView::default();
        let first = view(1, OperatorState::Here);
        assert_eq!(page.hold_back_until(&first, now), None);
        let ViewEvent::Snapshot(mut shown) = page.advance(&first, now) else {
            panic!("the page has no view")
        };

        let measured = view(2, OperatorState::Here);
        assert_eq!(page.hold_back_until(&measured, now), Some(now + MAX_ROUTINE_DELAY));
        assert_eq!(page.hold_back_until(&measured, now + MAX_ROUTINE_DELAY), None);

        let outage = view(3, OperatorState::Offline);
        assert_eq!(page.hold_back_until(&outage, now), None);
        let ViewEvent::Update(update) = page.advance(&outage, now) else {
            panic!("the page has a view")
        };
        apply(&mut shown, update).unwrap();
        assert_eq!(*shown, *outage);
    }
}
