//! The alert for a cluster that has builders on, but isn't known to ask any of them after Gloas.

use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::builders::BuilderCount;
use hearth_api::feature::Feature;
use hearth_api::view::ClusterView;
use hearth_text::text;
use hearth_types::MINUTE_MS;

use super::engine::{AT_ONCE, AlertVerdict, Cause, Delays, Finding};
use super::upgrade_texts::date;

/// After a start, the operators' lists take a few minutes to arrive.
const THRESHOLD_DELAYS: Delays = Delays { raise_ms: 5 * MINUTE_MS, clear_ms: 0 };

/// Checks that this node lists a builder, and that some builder has a threshold of operators.
pub(super) fn builders_finding(cluster: &ClusterView) -> Finding {
    let gloas = &cluster.gloas;
    let closest = if gloas.lacks_builders { None } else { closest_below_threshold(cluster) };
    // An SSV operator can serve hundreds of committees for customers, all with the same list.
    let is_bad = (gloas.lacks_builders || closest.is_some()) && !cluster.for_customers;
    // Sharing is optional, so builders that work may never be confirmed.
    let may_work = closest.is_some_and(|count| count.may_have_threshold());
    Finding {
        cause: Cause::NoBuilders(cluster.id),
        cluster: Some(cluster.id),
        kind: AlertKind::NoBuilders { from_ms: gloas.from_ms.unwrap_or_default(), closest },
        severity: if may_work { Severity::Info } else { Severity::Warning },
        verdict: AlertVerdict::bad_if(Some(is_bad && gloas.from_ms.is_some())),
        delays: if closest.is_some() { THRESHOLD_DELAYS } else { AT_ONCE },
        explained: false,
    }
}

/// The count of the most promising builder, if builders are on and none is known to have a
/// threshold.
fn closest_below_threshold(cluster: &ClusterView) -> Option<BuilderCount> {
    let builders = cluster.gloas.builders.as_ref()?;
    // If the operators have no way to share their lists, nobody could ever resolve the alert.
    if !builders.enabled || !cluster.has(Feature::Disclosure) {
        return None;
    }

    let counts = builders
        .support
        .iter()
        .map(|builder| builder.count(cluster.seats.len(), cluster.threshold));
    let closest = counts.max_by_key(|count| (count.may_have_threshold(), count.listed))?;
    if closest.has_threshold() { None } else { Some(closest) }
}

pub(super) fn no_builders_title(closest: Option<BuilderCount>) -> String {
    match closest {
        None => text!("alert.noBuilders.title"),
        Some(count) if count.may_have_threshold() => text!("alert.noBuilders.unknownTitle"),
        Some(_) => text!("alert.noBuilders.tooFewTitle"),
    }
}

pub(super) fn no_builders_text(from_ms: u64, closest: Option<BuilderCount>) -> String {
    let date = date(from_ms);
    match closest {
        None => text!("alert.noBuilders.text", date),
        Some(count) => text!("alert.noBuilders.tooFewText", date, count = count.describe()),
    }
}

pub(super) fn no_builders_action(closest: Option<BuilderCount>) -> String {
    match closest {
        None => text!("alert.noBuilders.action"),
        Some(count) if count.may_have_threshold() => text!("alert.noBuilders.unknownAction"),
        Some(_) => text!("alert.noBuilders.tooFewAction"),
    }
}
