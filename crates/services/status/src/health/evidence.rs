//! Refines a cluster's health for the case where operators are connected, but aren't known to be
//! signing. `health.rs` only counts confirmed signers, which on its own would make a cluster look
//! worse than it is, or leave the reason unexplained.

use hearth_api::feature::Feature;
use hearth_api::health::{Health, HealthState};
use hearth_api::self_report::IdleReason;
use hearth_api::view::{ClusterView, OperatorStatus};
use hearth_text::{listed, text};

use super::{HealthInputs, attendance};
use crate::operator_state::{absence_sentence, misses_attestations};

/// Computes a cluster's health from `facts`, and explains why connected operators aren't counted.
pub(super) fn health_of(cluster: &ClusterView, facts: &HealthInputs) -> Health {
    let mut health =
        Health { operators: Some(attendance::describe(cluster, facts.here)), ..facts.health() };
    let online = cluster.seats.iter().filter(|seat| seat.may_sign()).count();
    match health.state {
        // Enough operators are connected, but some haven't been seen signing yet. Every start
        // passes through this state. It isn't healthy, but it shouldn't fail a health check either.
        HealthState::Unknown | HealthState::Degraded
            if online >= facts.needed.into() && online > facts.here.into() =>
        {
            health.state = HealthState::Degraded;
            health.operators = Some(attendance::connected(online, cluster));
            health.sentence = if cluster.signs_with_splits() {
                text!("health.noTrial", online, operators = facts.operators)
            } else {
                text!("health.unconfirmed", online, operators = facts.operators)
            };
            if let Some(action) = &facts.to_do {
                health.state = HealthState::NeedsYou;
                health.sentence = text!("health.actionNeeded", action);
            }
        }
        // An SSV committee has no direct connections, so only a duty can show who is online.
        HealthState::Unknown if cluster.has(Feature::OperatorKey) => {
            health.sentence = text!("health.unheard")
        }
        // This node may sign, but too few operators are.
        HealthState::NotSigning if cluster.refuses.is_none() => {
            if signs_without_execution(cluster) {
                let is_own = cluster.seats.iter().any(|seat| seat.me && lacks_execution(seat));
                health.state = if is_own || facts.to_do.is_some() {
                    HealthState::NeedsYou
                } else {
                    HealthState::Degraded
                };
                health.sentence = text!(
                    "health.atRisk",
                    here = facts.here,
                    operators = facts.operators,
                    needed = facts.needed
                );
            } else if let Some(reason) = attendance::waiting_for_clients(cluster) {
                health.sentence = text!("health.refuses", reason);
            }
            for seat in cluster.seats.iter().filter(|seat| seat.is_online() && seat.is_absent()) {
                health.sentence.push(' ');
                health.sentence.push_str(&absence_sentence(seat));
            }
        }
        _ => {}
    }

    if matches!(health.state, HealthState::Healthy | HealthState::Degraded) {
        add_sitting_out(&mut health, cluster);
    }

    // The owner should know this before they restart the next operator.
    let looks_fine = matches!(health.state, HealthState::Healthy | HealthState::Degraded);
    if looks_fine && cluster.waiting_validators > 0 {
        health.sentence.push(' ');
        health.sentence.push_str(&text!("health.sitsOut", n = cluster.waiting_validators));
    }
    health
}

/// Names the operators whose signers skip some duties after Izar, to protect their leaves.
fn add_sitting_out(health: &mut Health, cluster: &ClusterView) {
    let Some(trial) = cluster.trial_after_izar() else { return };
    let only_attests = |seat: &&OperatorStatus| {
        seat.signs() && trial.operators.iter().any(|it| it.number == seat.number && it.only_attests)
    };
    let names =
        Vec::from_iter(cluster.seats.iter().filter(only_attests).map(OperatorStatus::called));
    if names.is_empty() {
        return;
    }

    health.sentence.push(' ');
    health.sentence.push_str(&text!("health.onlyAttests", names = listed(&names)));
    if usize::from(health.here).saturating_sub(names.len()) < usize::from(cluster.needed) {
        health.state = HealthState::Degraded;
        health.sentence.push(' ');
        health.sentence.push_str(&text!("health.noBlocks"));
    }
}

/// Whether a cluster may still be signing with the help of operators whose execution client is
/// down. Such operators can't propose a value in consensus, but they can sign what another operator
/// proposes. The latest attestations show whether they do.
fn signs_without_execution(cluster: &ClusterView) -> bool {
    let able_to_sign =
        cluster.seats.iter().filter(|seat| seat.may_sign() || lacks_execution(seat)).count();
    let has_leader = cluster.seats.iter().any(OperatorStatus::may_sign);
    has_leader && able_to_sign >= usize::from(cluster.needed) && !misses_attestations(cluster)
}

fn lacks_execution(seat: &OperatorStatus) -> bool {
    seat.is_online()
        && seat
            .self_report
            .as_ref()
            .is_some_and(|report| report.reason == IdleReason::ExecutionClient)
}

#[cfg(test)]
mod tests {
    use hearth_api::duty::{DutyMark, Mark};
    use hearth_api::view::{NodeState, OperatorState};
    use hearth_testkit::cluster_view;
    use hearth_types::{DutyKind, Slot};

    use super::*;
    use crate::describe_self_report;

    #[test]
    fn cluster_without_enough_execution_clients_is_at_risk_until_it_misses_attestations() {
        let at_risk = "Duties at risk: 2 of 4 operators ready, 3 needed.";
        for (name, down, mark, state, start) in [
            ("ours and another", &[1, 2][..], Mark::Done, HealthState::NeedsYou, at_risk),
            ("two others", &[2, 3], Mark::Done, HealthState::Degraded, at_risk),
            (
                "attestations are missed",
                &[1, 2],
                Mark::Missed,
                HealthState::NotSigning,
                "Not signing",
            ),
            ("all", &[1, 2, 3, 4], Mark::Done, HealthState::NotSigning, "Not signing"),
        ] {
            let report =
                describe_self_report(&IdleReason::ExecutionClient.into(), 0, |_| String::new());
            let seat = |number| OperatorStatus {
                number,
                me: number == 1,
                state: if down.contains(&number) {
                    OperatorState::NotSigning
                } else {
                    OperatorState::Here
                },
                self_report: down.contains(&number).then(|| report.clone()),
                ..OperatorStatus::default()
            };
            let strip =
                vec![
                    DutyMark { slot: Slot::new(1), kind: DutyKind::Attester, mark, delay: None };
                    2
                ];
            let cluster =
                ClusterView { seats: (1..=4).map(seat).collect(), strip, ..cluster_view() };

            let health =
                health_of(&cluster, &HealthInputs::for_cluster(&NodeState::Running, &cluster, &[]));
            assert_eq!(health.state, state, "{name}");
            assert!(health.sentence.starts_with(start), "{name}: {}", health.sentence);
            assert!(
                health.sentence.contains("Operator 2 is waiting for a working execution client"),
                "{}",
                health.sentence
            );
        }
    }
}
