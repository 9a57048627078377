//! Health of a node that runs as an SSV operator. Any account can put the operator into a
//! committee, so a failing committee doesn't count against it. Only the node's "own part" does: its
//! registry, peers and signer.

use std::cmp::Reverse;

use hearth_api::alerts::{Alert, AlertKind, Severity};
use hearth_api::health::{Health, HealthState};
use hearth_api::ssv_operator::{OwnPart, SsvOperatorView};
use hearth_api::view::{NodeState, NodeView};
use hearth_text::text;

use crate::checks::no_beacon_node;

/// Returns the SSV operator's health if that should be shown as the health of the whole node. The
/// clusters' health must already be set.
pub(crate) fn operator_health(view: &NodeView) -> Option<Health> {
    if view.node.state != NodeState::Running {
        return None;
    }
    let operator = view.node.ssv_operator.as_ref()?;
    let (state, sentence) = assess_operator(operator, view);
    // If the user has their own validators, the operator only takes priority if it can't sign and
    // is in a worse state than all their clusters. Otherwise it does unless a cluster failed to
    // start.
    let takes_priority = match view.without_customers().map(|cluster| cluster.health.state).max() {
        Some(worst) => operator.part.obstacle().is_some() && state > worst,
        None => view.left_out.is_empty(),
    };
    if !takes_priority {
        return None;
    }
    Some(Health { state, sentence, ..Health::default() })
}

pub(crate) fn assess_operator(
    operator: &SsvOperatorView,
    view: &NodeView,
) -> (HealthState, String) {
    let is_open = |alert: &&Alert| {
        alert.cluster.is_none()
            && alert.severity > Severity::Info
            && alert.recovering_since_ms.is_none()
            && !alert.is_resting()
    };
    let open = || view.alerts.iter().filter(is_open);
    // A wait that has raised an alert has gone on for too long.
    let is_overdue = open().any(|alert| {
        matches!(alert.kind, AlertKind::NotSigning { .. } | AlertKind::SsvRegistry { .. })
    });
    let stopped = |reason: &str| (HealthState::NotSigning, text!("health.operatorStopped", reason));
    let sentence = operator.sentence.clone();

    match &operator.part {
        OwnPart::Unregistered if operator.problem.is_some() => (HealthState::NotSigning, sentence),
        OwnPart::Unregistered => (HealthState::Unknown, sentence),
        _ if no_beacon_node(&view.beacons) == Some(true) => stopped(&text!("ownPart.noBeaconNode")),
        OwnPart::Fails { reason } => stopped(reason),
        OwnPart::Waits { reason } if is_overdue => stopped(reason),
        OwnPart::Waits { reason } => (HealthState::Working, text!("health.operatorWaits", reason)),
        OwnPart::Works => {
            // Of several equally severe alerts, prefer one that the user can act on.
            let worst =
                open().min_by_key(|alert| (Reverse(alert.severity), alert.action.is_none()));
            match worst {
                Some(Alert { title, action: Some(_), .. }) => {
                    (HealthState::NeedsYou, text!("health.actionNeeded", action = title))
                }
                Some(Alert { title, .. }) => {
                    (HealthState::Degraded, text!("health.operatorWarning", sentence, title))
                }
                None => (HealthState::Healthy, sentence),
            }
        }
    }
}
