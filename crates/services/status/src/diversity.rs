//! Client and infrastructure diversity: works out what happens to a cluster when something fails
//! that several of its operators rely on.
//!
//! A *part* is one such thing: a specific beacon node, client (such as Geth), provider or internet
//! connection. Its category is a [`Dependency`], in fields called `on`. If a part stops, the
//! operators that depend on it go offline. A beacon node or client can also follow the wrong chain.
//! An operator then attests to that chain if most of its beacon nodes follow it, and to nothing if
//! they are evenly split.

mod change;
mod meaning;
mod text;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use hearth_api::diversity::{
    Dependency, DependencySource, DiversityView, FailureEffect, KnownDependency, OtherPart,
    SharedRisk,
};
use hearth_api::view::{ClusterView, NodeView, OperatorStatus};
use hearth_types::typed::bare;
use hearth_types::{MAX_REPORTED_BEACON_NODES, client_name};

pub use meaning::{Meaning, company_in, meanings};
pub(crate) use text::names;

/// How many operators a cluster has, and how many of them it needs in order to sign.
#[derive(Clone, Copy, Debug)]
struct ClusterSize {
    operators: usize,
    needed: usize,
}

/// Operator that depends on a part.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
struct Dependent {
    number: u8,
    /// How many of the operator's beacon nodes depend on the part. Always 1 for a part that isn't a
    /// client.
    affected: usize,
    /// How many beacon nodes the operator has. Always 1 for a part that isn't a client.
    total: usize,
}

/// Part with the operators that depend on it.
#[derive(Clone, Debug)]
struct SharedPart {
    on: Dependency,
    value: String,
    dependents: Vec<Dependent>,
}

/// Fills in the diversity assessment of every cluster in the view.
pub(crate) fn assess_diversity(view: &mut NodeView) {
    for cluster in &mut view.clusters {
        cluster.diversity = diversity(cluster);
    }
}

/// Assesses how a cluster would cope with the failure of any single part.
pub fn diversity(cluster: &ClusterView) -> DiversityView {
    diversity_of_seats(&cluster.seats, cluster.needed.into())
}

/// Like [`diversity`], for any operators, of which `needed` must sign.
pub fn diversity_of_seats(seats: &[OperatorStatus], needed: usize) -> DiversityView {
    if seats.is_empty() {
        return DiversityView::default();
    }

    let size = ClusterSize { operators: seats.len(), needed };
    let parts = shared_parts(seats);
    let mut risks: Vec<SharedRisk> =
        parts.iter().filter_map(|part| assess_part(seats, size, part)).collect();
    // The worst risk comes first. The sort is stable, so ties stay in the order of their names.
    risks.sort_by_key(|risk| {
        // Operators who share a connection also share its provider. The connection explains both, so
        // it comes first unless the provider affects more operators.
        let is_provider = risk.on == Dependency::Provider;
        let on = if is_provider { Dependency::Connection } else { risk.on };
        (Reverse(risk.effect), on, Reverse(risk.operators.len()), is_provider)
    });
    let worst = risks.first().map(|risk| risk.effect).unwrap_or_default();

    // Repeat the assessment for the worst case, in which all unknown parts are the same one.
    let mut safe = Vec::new();
    let mut uncertain = false;
    for on in Dependency::JUDGED {
        let mut effect = worst_case_effect(seats, size, on, &parts);
        // Operators who share a beacon node also share its consensus client, so unknown beacon
        // nodes can't do more harm than the consensus clients.
        if on == Dependency::BeaconNode && risks.iter().all(|risk| risk.on != on) {
            effect =
                effect.min(worst_case_effect(seats, size, Dependency::ConsensusClient, &parts));
        }
        if effect == FailureEffect::Continues {
            safe.push(on);
        }
        if effect > worst {
            uncertain = true;
        }
    }

    let me = seats.iter().find(|seat| seat.me).map(|seat| seat.number);
    DiversityView {
        sentence: text::verdict(seats, risks.first(), uncertain),
        summary: text::summary(safe.len()),
        change: change::cheapest_change(&parts, size, me).map(|change| text::change(seats, change)),
        risks,
        safe,
        uncertain,
    }
}

/// Returns a copy of the cluster in which one operator (by default, this one) uses a different
/// part, for a what-if comparison. If there is no such operator, the copy is unchanged.
pub fn with_other_part(cluster: &ClusterView, part: &OtherPart) -> ClusterView {
    let mut cluster = cluster.clone();
    let is_target = |number: u8, me: bool| part.operator.map_or(me, |operator| operator == number);
    if let Some(seat) = cluster.seats.iter_mut().find(|seat| is_target(seat.number, seat.me)) {
        seat.dependencies.retain(|known| known.on != part.on);
        let values: Vec<_> = typed_parts(part.on, &part.value).into_iter().map(Some).collect();
        if !values.is_empty() {
            let source = DependencySource::Owner;
            seat.dependencies.push(KnownDependency { on: part.on, values, source });
        }
    }
    cluster
}

/// Parses the names of parts from text that the user typed. Several clients are separated by
/// commas.
pub fn typed_parts(on: Dependency, text: &str) -> Vec<String> {
    if on.is_client() {
        let names_in_piece = |piece| match meaning::clients_in(on, piece).as_slice() {
            [] if meanings(on, piece).is_empty() => Vec::new(),
            [] => Vec::from_iter(client_name(piece)),
            known => known.iter().map(|name| (*name).to_owned()).collect(),
        };
        return text.split(',').flat_map(names_in_piece).take(MAX_REPORTED_BEACON_NODES).collect();
    }
    let name = bare(text);
    if name.is_empty() { Vec::new() } else { vec![name.to_owned()] }
}

/// Returns the numbers of the operators that go offline if the part called `value` stops. If `on`
/// is `None`, the part can be a consensus or an execution client.
pub fn offline_without(cluster: &ClusterView, on: Option<Dependency>, value: &str) -> Vec<u8> {
    let typed = on.unwrap_or(Dependency::ConsensusClient);
    let keys = Vec::from_iter(
        typed_parts(typed, value)
            .iter()
            .flat_map(|name| meanings(typed, name))
            .map(|meaning| meaning.key),
    );
    let is_named = |part: &&SharedPart| {
        on.map_or(part.on.is_client(), |on| part.on == on)
            && meanings(part.on, &part.value).iter().any(|meaning| keys.contains(&meaning.key))
    };
    let parts = shared_parts(&cluster.seats);
    let named_parts = parts.iter().filter(is_named);
    let offline = named_parts
        .flat_map(|part| &part.dependents)
        .filter(|dependent| dependent.affected == dependent.total);
    let mut numbers: Vec<u8> = offline.map(|dependent| dependent.number).collect();
    numbers.sort_unstable();
    numbers.dedup();
    numbers
}

impl ClusterSize {
    /// Effect of the failure of a part with these dependents.
    fn effect(self, on: Dependency, dependents: &[Dependent]) -> FailureEffect {
        if on.follows_chain() && count(dependents, Dependent::is_misled) >= self.needed {
            FailureEffect::WrongChain
        } else if self.remaining_signers(on, dependents) < self.needed {
            FailureEffect::Stops
        } else {
            FailureEffect::Continues
        }
    }

    /// How many operators can still sign in the worst case.
    fn remaining_signers(self, on: Dependency, dependents: &[Dependent]) -> usize {
        let lost: fn(&Dependent) -> bool =
            if on.follows_chain() { Dependent::is_lost } else { Dependent::is_offline };
        self.operators.saturating_sub(count(dependents, lost))
    }
}

impl Dependent {
    /// Whether the operator goes offline if the part stops.
    const fn is_offline(&self) -> bool {
        self.affected == self.total
    }

    /// Whether the operator stops attesting to the right chain if the part follows a wrong one.
    /// This includes every operator for which [`Self::is_offline`] is true.
    const fn is_lost(&self) -> bool {
        2 * self.affected >= self.total
    }

    /// Whether the operator attests to the wrong chain if the part follows one.
    const fn is_misled(&self) -> bool {
        2 * self.affected > self.total
    }
}

fn count(dependents: &[Dependent], counts: fn(&Dependent) -> bool) -> usize {
    dependents.iter().filter(|dependent| counts(dependent)).count()
}

/// Collects the known parts in the assessed categories ([`Dependency::JUDGED`]), sorted by category
/// and name. If an operator's text names several parts, the operator depends on each of them.
fn shared_parts(seats: &[OperatorStatus]) -> Vec<SharedPart> {
    let mut parts = BTreeMap::<(Dependency, String), SharedPart>::new();
    for seat in seats {
        let judged =
            seat.dependencies.iter().filter(|known| Dependency::JUDGED.contains(&known.on));
        for KnownDependency { on, values, .. } in judged {
            for Meaning { key, name } in
                values.iter().flatten().flat_map(|value| meanings(*on, value))
            {
                let new = || SharedPart { on: *on, value: name, dependents: Vec::new() };
                let part = parts.entry((*on, key)).or_insert_with(new);
                // Operators are visited one at a time, so an existing entry can only be the last
                // one.
                match part.dependents.last_mut().filter(|last| last.number == seat.number) {
                    Some(same) => same.affected += 1,
                    None => {
                        part.dependents.push(Dependent {
                            number: seat.number,
                            affected: 1,
                            total: values.len(),
                        });
                    }
                }
            }
        }
    }
    parts.into_values().collect()
}

/// Returns the risk that a part poses, or `None` if the cluster keeps signing without it.
fn assess_part(
    seats: &[OperatorStatus],
    size: ClusterSize,
    part: &SharedPart,
) -> Option<SharedRisk> {
    let effect = size.effect(part.on, &part.dependents);
    if effect == FailureEffect::Continues {
        return None;
    }
    Some(SharedRisk {
        on: part.on,
        value: part.value.clone(),
        effect,
        operators: part.dependents.iter().map(|dependent| dependent.number).collect(),
        sentence: text::risk(seats, size, part),
    })
}

/// The worst possible effect of a failure in one category, assuming that all unknown parts are the
/// same one.
fn worst_case_effect(
    seats: &[OperatorStatus],
    size: ClusterSize,
    on: Dependency,
    parts: &[SharedPart],
) -> FailureEffect {
    let is_unknown =
        |value: &&Option<String>| value.as_ref().is_none_or(|name| meanings(on, name).is_empty());

    let mut unknown = Vec::new();
    for seat in seats {
        let known =
            seat.dependencies.iter().find(|known| known.on == on && !known.values.is_empty());
        let dependent = match known {
            Some(KnownDependency { values, .. }) => Dependent {
                number: seat.number,
                affected: values.iter().filter(is_unknown).count(),
                total: values.len(),
            },
            None => Dependent { number: seat.number, affected: 1, total: 1 },
        };
        if dependent.affected > 0 {
            unknown.push(dependent);
        }
    }

    // The unknown part may be any of the known ones, or a different one.
    let known = parts.iter().filter(|part| part.on == on);
    let effects = known.map(|part| size.effect(on, &merge_dependents(&part.dependents, &unknown)));
    effects.max().unwrap_or_default().max(size.effect(on, &unknown))
}

/// Merges the dependents of two parts, as if the two were the same part.
fn merge_dependents(one: &[Dependent], other: &[Dependent]) -> Vec<Dependent> {
    let mut all = one.to_vec();
    for dependent in other {
        match all.iter_mut().find(|known| known.number == dependent.number) {
            Some(known) => known.affected += dependent.affected,
            None => all.push(*dependent),
        }
    }
    all
}

#[cfg(test)]
mod tests;
