//! Health of a cluster in which too few operators are known to sign.

use hearth_api::feature::Feature;
use hearth_api::health::{Health, HealthState};
use hearth_api::view::ClusterView;
use hearth_text::text;

use super::HealthInputs;
use crate::operator_state::absence_sentence;

/// Health for these facts, with the reason why connected operators do not count.
pub(super) fn health_of(cluster: &ClusterView, facts: &HealthInputs) -> Health {
    let mut health = facts.health();
    let online = cluster.seats.iter().filter(|seat| seat.may_sign()).count();
    match health.flame {
        // Each start passes through this. It is not OK, and no failure for a health check either.
        HealthState::Ash | HealthState::Low if online >= facts.needed.into() && online > facts.here.into() => {
            health.flame = HealthState::Low;
            health.sentence = text!("health.unconfirmed", online, operators = facts.operators);
            if let Some(action) = &facts.to_do {
                health.flame = HealthState::NeedsYou;
                health.sentence = text!("health.actionNeeded", action);
            }
        }
        HealthState::Ash if cluster.has(Feature::OperatorKey) => health.sentence = text!("health.unheard"),
        HealthState::Dark if cluster.refuses.is_none() => {
            for seat in cluster.seats.iter().filter(|seat| seat.is_online() && seat.is_absent()) {
                health.sentence.push(' ');
                health.sentence.push_str(&absence_sentence(seat));
            }
        }
        _ => {}
    }
    health
}
