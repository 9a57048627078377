//! Suggests the easiest change that improves a cluster's diversity. A *part* is a client, provider
//! or connection that operators rely on, and a *risk* is a part whose failure would stop the
//! cluster or lead it onto the wrong chain.

use std::cmp::Reverse;

use hearth_api::diversity::{Dependency, FailureEffect};

use super::{ClusterSize, Dependent, SharedPart};

/// The largest cluster for which pairs of changes are also tried.
const MAX_FOR_PAIRS: usize = 13;

/// How many parts would lead to the wrong chain if they failed, and how many would stop the
/// validators. Tuples compare in that order, so any wrong-chain risk outweighs all the others.
pub(super) type Risks = (usize, usize);

/// A change in which one or two operators replace a part with new ones that no other operator uses.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Change {
    /// An operator that replaces the part for two beacon nodes is listed twice.
    pub(super) operators: Vec<u8>,
    pub(super) on: Dependency,
    pub(super) from: String,
    pub(super) hours: u32,
    /// Risks that remain in the whole cluster.
    pub(super) remaining: Risks,
}

/// Estimates how many hours it takes one operator to replace a part. A new execution client takes
/// longer, because it has to sync from scratch.
const fn estimated_hours(on: Dependency) -> u32 {
    match on {
        Dependency::ConsensusClient => 1,
        Dependency::ExecutionClient => 8,
        // A new beacon node needs both clients.
        Dependency::BeaconNode => 9,
        _ => 40,
    }
}

const fn count_risk(effect: FailureEffect) -> Risks {
    match effect {
        FailureEffect::Continues => (0, 0),
        FailureEffect::Stops => (0, 1),
        FailureEffect::WrongChain => (1, 0),
    }
}

fn sum(all: impl Iterator<Item = Risks>) -> Risks {
    all.fold((0, 0), |(wrong, stops), one| (wrong + one.0, stops + one.1))
}

/// Finds the change that reduces the risks with the least work. In a tie, it prefers a change by
/// this operator (`me`), and then the lowest operator number.
///
/// A change moves operators from one part to brand-new parts, so it doesn't affect any other part.
/// That's why each part can be examined separately: changes to two different parts never help
/// together if neither helps alone.
pub(super) fn cheapest_change(
    parts: &[SharedPart],
    size: ClusterSize,
    me: Option<u8>,
) -> Option<Change> {
    let effect = |part: &SharedPart| size.effect(part.on, &part.dependents);
    let all = sum(parts.iter().map(|part| count_risk(effect(part))));

    let mut candidates = Vec::new();
    for part in parts {
        let before = count_risk(effect(part));
        if before == (0, 0) {
            continue;
        }

        for positions in candidate_positions(part.dependents.len(), size.operators <= MAX_FOR_PAIRS)
        {
            let Some((staying, moved)) = move_to_new_parts(&part.dependents, &positions) else {
                continue;
            };
            let new_parts =
                moved.iter().map(|dependent| count_risk(size.effect(part.on, &[*dependent])));
            let after = sum(new_parts.chain([count_risk(size.effect(part.on, &staying))]));
            if after < before {
                candidates.push(Change {
                    operators: moved.iter().map(|dependent| dependent.number).collect(),
                    on: part.on,
                    from: part.value.clone(),
                    hours: estimated_hours(part.on) * if moved.len() > 1 { 2 } else { 1 },
                    remaining: (all.0 - before.0 + after.0, all.1 - before.1 + after.1),
                });
            }
        }
    }

    let is_mine = |change: &Change| me.is_some_and(|me| change.operators.contains(&me));
    candidates.into_iter().min_by_key(|change| {
        (
            // Nobody can switch the clients of a shared beacon node alone, so that comes first.
            change.on != Dependency::BeaconNode,
            change.hours,
            Reverse(is_mine(change)),
            change.operators.clone(),
            change.on,
            change.from.clone(),
        )
    })
}

/// Lists the candidates for a change, as indices into a part's dependents: each single index,
/// followed by each pair if `include_pairs` is set. A pair can name the same operator twice.
fn candidate_positions(dependents: usize, include_pairs: bool) -> impl Iterator<Item = Vec<usize>> {
    let second = move |first| {
        (first..dependents).filter(move |_| include_pairs).map(move |second| vec![first, second])
    };
    (0..dependents).map(|first| vec![first]).chain((0..dependents).flat_map(second))
}

/// Moves one beacon node to a new part for each of `positions`. Returns the dependents that the old
/// part keeps, and the single dependent of each new part. Returns `None` if an operator has too few
/// beacon nodes on the old part.
fn move_to_new_parts(
    dependents: &[Dependent],
    positions: &[usize],
) -> Option<(Vec<Dependent>, Vec<Dependent>)> {
    let mut staying = dependents.to_vec();
    let mut moved = Vec::new();
    for position in positions {
        let dependent = staying.get_mut(*position)?;
        dependent.affected = dependent.affected.checked_sub(1)?;
        moved.push(Dependent { affected: 1, ..*dependent });
    }
    staying.retain(|dependent| dependent.affected > 0);
    Some((staying, moved))
}
