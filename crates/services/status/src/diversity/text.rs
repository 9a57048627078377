//! The text of a cluster's diversity assessment. A *part* is a client, provider or connection that
//! several operators may rely on.

use hearth_api::diversity::{Dependency, FailureEffect, SharedRisk, SuggestedChange};
use hearth_api::view::OperatorStatus;
use hearth_text::{listed, text};

use super::change::Change;
use super::{ClusterSize, Dependent, SharedPart, count};

/// Names of operators in a sentence, such as `Maya, Priya and you`.
pub(crate) fn names(seats: &[OperatorStatus], operators: &[u8]) -> String {
    let name = |seat: &OperatorStatus| if seat.me { text!("operator.you") } else { seat.called() };
    // This operator comes last.
    let (mine, others): (Vec<_>, Vec<_>) =
        seats.iter().filter(|seat| operators.contains(&seat.number)).partition(|seat| seat.me);
    let names: Vec<String> = others.into_iter().chain(mine).map(name).collect();
    listed(&names)
}

/// Describes what happens to the cluster if a part fails.
pub(super) fn risk(seats: &[OperatorStatus], size: ClusterSize, part: &SharedPart) -> String {
    let SharedPart { on, value, dependents } = part;
    let needed = size.needed;
    let numbers: Vec<u8> = dependents.iter().map(|dependent| dependent.number).collect();
    let names = names(seats, &numbers);
    let is_beacon_node = *on == Dependency::BeaconNode;
    let value = if is_beacon_node { text!("diversity.beaconNode", names) } else { value.clone() };
    // If only some of an operator's beacon nodes run a client, that client can't take the operator
    // offline by stopping, but only by following the wrong chain.
    let stops = size.operators.saturating_sub(count(dependents, Dependent::is_offline)) < needed;
    if size.effect(*on, dependents) == FailureEffect::WrongChain {
        if is_beacon_node && stops {
            return text!("diversity.beaconNodeDecides", value);
        }
        let misled = count(dependents, Dependent::is_misled);
        return text!("diversity.wrongChain", value, misled, needed);
    }

    let left = size.remaining_signers(*on, dependents);
    let cause = match on {
        Dependency::Connection => text!("diversity.connectionFails", names),
        _ if stops => text!("diversity.fails", value),
        _ => text!("diversity.misleads", value),
    };
    text!("diversity.left", cause, n = left, needed)
}

/// The headline of the assessment, which describes the worst risk. `uncertain` is set if the
/// operators' unknown parts could make it worse.
pub(super) fn verdict(
    seats: &[OperatorStatus],
    worst: Option<&SharedRisk>,
    uncertain: bool,
) -> String {
    let absent: Vec<u8> =
        seats.iter().filter(|seat| seat.is_absent()).map(|seat| seat.number).collect();
    match worst {
        Some(risk) if uncertain => text!("diversity.uncertain", sentence = risk.sentence),
        Some(risk) => risk.sentence.clone(),
        None if uncertain => text!("diversity.unknown"),
        None if absent.is_empty() => text!("diversity.continues"),
        None => text!("diversity.absent", names = names(seats, &absent)),
    }
}

/// Says in how many of the assessed categories the cluster survives any single failure.
pub(super) fn summary(safe: usize) -> String {
    text!("diversity.safe", safe, all = Dependency::JUDGED.len())
}

/// Turns a change into a suggestion for the user.
pub(super) fn change(seats: &[OperatorStatus], change: Change) -> SuggestedChange {
    let Change { operators, on, from, hours, remaining } = change;
    let names = names(seats, &operators);
    let what = match on {
        Dependency::BeaconNode => text!("diversity.change.beaconNode", names),
        Dependency::ExecutionClient => text!("diversity.change.execution", from, names),
        Dependency::ConsensusClient => text!("diversity.change.consensus", from, names),
        Dependency::Provider => text!("diversity.change.provider", from, names),
        _ => text!("diversity.change.connection", names),
    };
    // `remaining` counts the wrong-chain risks, and the risks that would stop the cluster.
    let result = match remaining {
        (0, 0) => text!("diversity.then.safe"),
        (0, _) => text!("diversity.then.stops"),
        _ => text!("diversity.then.fewer"),
    };
    let sentence = text!("diversity.change", what, n = hours, result);
    SuggestedChange { operators, on, from, hours, sentence }
}
