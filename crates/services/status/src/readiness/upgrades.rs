//! Lists the upcoming network upgrades, and whether each operator is ready for them.

use std::collections::BTreeMap;

use hearth_api::forks::built_in_gloas_ms;
use hearth_api::readiness::{OperatorReadiness, Readiness, UpgradeReadiness};
use hearth_api::view::{ClusterView, NodeView, OperatorStatus};
use hearth_text::{listed, text};
use hearth_types::{ForkName, IZAR};

use crate::date::utc_date;
use crate::fork_support::{clients_have_fork, supports_fork, unique_name};
use crate::izar_plans::{Group, IzarPlans, has_target_dates};

/// A state with its reason.
type Verdict = (Readiness, String);

struct Upgrade {
    /// `None` if the beacon nodes give no name.
    name: Option<String>,
    from_ms: Option<u64>,
    date: String,
}

/// `validators` is the state of the owner's validators, which counts for Izar.
pub(super) fn upcoming(
    view: &NodeView,
    plans: &IzarPlans,
    validators: Readiness,
) -> Vec<UpgradeReadiness> {
    let describe = |upgrade: Upgrade| {
        let mut operators = upgrade.operators(view, plans);
        if upgrade.is_izar() && !plans.groups.is_empty() {
            let name = text!("ready.validators.name");
            let text = text!("ready.validators.text");
            operators.push(OperatorReadiness { name, state: validators, text });
        }
        UpgradeReadiness {
            state: operators.iter().map(|operator| operator.state).fold(Readiness::Ready, Ord::max),
            name: match upgrade.name {
                _ if upgrade.fork() == Some(ForkName::Gloas) => text!("ready.name.gloas"),
                Some(name) => name,
                None => text!("ready.name.unknown"),
            },
            from_ms: upgrade.from_ms,
            date: upgrade.date,
            operators,
        }
    };
    scheduled(view).into_iter().chain(unscheduled(view, plans)).map(describe).collect()
}

/// The upgrades that have a date in the future. If the dates of one differ, the earliest counts.
fn scheduled(view: &NodeView) -> Vec<Upgrade> {
    let mut starts = Vec::from_iter(view.beacons.iter().flat_map(|it| &it.forks_ms).copied());
    if view.fork_start_ms(ForkName::Gloas).is_none() {
        starts.extend(view.network.as_ref().and_then(built_in_gloas_ms));
    }
    // A fork that a new chain has from genesis is no upgrade.
    let genesis_ms = view.network.as_ref().map_or(0, |network| network.genesis_ms);
    starts.retain(|ms| *ms > view.at_ms.max(genesis_ms));
    starts.sort_unstable();

    let mut by_name = BTreeMap::new();
    for from_ms in starts {
        by_name.entry(view.fork_name(from_ms)).or_insert(from_ms);
    }
    let mut upgrades = Vec::from_iter(by_name.into_iter().map(|(name, from_ms)| Upgrade {
        name,
        from_ms: Some(from_ms),
        date: utc_date(from_ms),
    }));
    upgrades.sort_by_key(|upgrade| upgrade.from_ms);
    upgrades
}

/// The planned upgrades that no beacon node has a date for.
fn unscheduled(view: &NodeView, plans: &IzarPlans) -> Vec<Upgrade> {
    let is_public = has_target_dates(view);
    let is_mainnet = is_public && view.network.as_ref().is_some_and(|network| !network.test);
    let upgrade = |name: &str, date| Upgrade { name: Some(name.to_owned()), from_ms: None, date };

    let mut upgrades = Vec::new();
    if is_public && view.fork_start_ms(ForkName::Heze).is_none() && plans.izar_ms.is_none() {
        let target = if is_mainnet {
            text!("ready.target.heze")
        } else {
            text!("ready.target.hezeOnTestnets")
        };
        upgrades.push(upgrade("Heze", text!("ready.date.target", target)));
    }
    if plans.izar_ms.is_none() {
        let date = if is_mainnet {
            text!("ready.date.target", target = text!("ready.target.izar"))
        } else {
            text!("ready.date.none")
        };
        upgrades.push(upgrade(IZAR, date));
    }
    upgrades
}

impl Upgrade {
    fn is_izar(&self) -> bool {
        self.fork() == Some(ForkName::Izar)
    }

    /// `None` if this version doesn't support the upgrade.
    fn fork(&self) -> Option<ForkName> {
        ForkName::from_name(self.name.as_deref()?)
    }

    fn operators(&self, view: &NodeView, plans: &IzarPlans) -> Vec<OperatorReadiness> {
        let row = |name, (state, text)| OperatorReadiness { name, state, text };
        let keeps = plans.groups.iter().any(Group::keeps_validator);
        let own = self.judge(keeps, self.own_software(), |from_ms| own_clients(view, from_ms));
        let mut rows = vec![row(text!("ready.operator.me"), own)];

        let has_several = view.without_customers().count() > 1;
        for cluster in view.without_customers() {
            for seat in cluster.seats.iter().filter(|seat| !seat.me) {
                let mut name = unique_name(seat);
                if has_several {
                    name = text!("ready.operator.inCluster", name, cluster = cluster.name);
                }
                let keeps = plans.is_kept_in(cluster.id);
                let software = self.peer_software(keeps, cluster, seat);
                rows.push(row(
                    name,
                    self.judge(keeps, software, |from_ms| peer_clients(seat, from_ms)),
                ));
            }
        }
        rows
    }

    /// Combines the problem with an operator's distributed validator client, if there is one, with
    /// that of its Ethereum clients. The worse one is reported. `keeps` is whether the operator is
    /// to sign for a validator after Izar.
    fn judge(
        &self,
        keeps: bool,
        software: Option<Verdict>,
        clients: impl Fn(u64) -> Option<Verdict>,
    ) -> Verdict {
        let clients = match self.from_ms {
            Some(from_ms) => clients(from_ms),
            // The automatic exit needs no update.
            None if self.is_izar() && !keeps => None,
            None => Some((Readiness::Unknown, text!("ready.clients.noDate"))),
        };
        let worst = clients.into_iter().chain(software).max_by_key(|(state, _)| *state);
        worst.unwrap_or_else(|| {
            let text = if self.is_izar() && !keeps {
                text!("ready.untilIzar")
            } else {
                text!("ready.upToDate")
            };
            (Readiness::Ready, text)
        })
    }

    fn own_software(&self) -> Option<Verdict> {
        self.fork().is_none().then(|| (Readiness::NotReady, text!("ready.software.own")))
    }

    fn peer_software(
        &self,
        keeps: bool,
        cluster: &ClusterView,
        seat: &OperatorStatus,
    ) -> Option<Verdict> {
        // At Izar, an operator's software only matters if the cluster is to keep a validator.
        if self.is_izar() && !keeps {
            return None;
        }

        match supports_fork(cluster, seat, self.fork()) {
            Some(false) => Some((Readiness::NotReady, text!("ready.software.lacks"))),
            None => Some((Readiness::Unknown, text!("ready.software.unknown"))),
            Some(true) if seat.has_older_forms && self.fork().is_some() => {
                Some((Readiness::NotReady, text!("ready.software.outdated")))
            }
            Some(true) => None,
        }
    }
}

/// The problem with this node's Ethereum clients at the fork that starts at `from_ms`, if any.
fn own_clients(view: &NodeView, from_ms: u64) -> Option<Verdict> {
    let without_fork = view.beacons.iter().filter(|beacon| !beacon.forks_ms.contains(&from_ms));
    let (unread, lacking): (Vec<_>, Vec<_>) = without_fork.partition(|it| it.forks_ms.is_empty());
    if !lacking.is_empty() {
        let urls = listed(&Vec::from_iter(lacking.iter().map(|beacon| beacon.url.clone())));
        return Some((Readiness::NotReady, text!("ready.clients.ownLack", urls)));
    }

    let changes_execution =
        view.beacons.iter().any(|beacon| beacon.execution_forks_ms().any(|ms| ms == from_ms));
    let execution = view.execution_readiness();
    if let Some(execution) = execution
        && changes_execution
        && execution.missing_fork_ms.is_some_and(|missing_ms| missing_ms <= from_ms)
    {
        let urls = listed(&execution.outdated);
        return Some((Readiness::NotReady, text!("ready.clients.ownLack", urls)));
    }

    if view.beacons.is_empty() || !unread.is_empty() {
        return Some((Readiness::Unknown, text!("ready.clients.beaconUnknown")));
    }
    // A client that only lacks a later fork has this one.
    let is_checked = execution
        .is_some_and(|it| it.is_ready() || (it.unknown.is_empty() && !it.outdated.is_empty()));
    if changes_execution && !is_checked {
        return Some((Readiness::Unknown, text!("ready.clients.executionUnknown")));
    }
    None
}

fn peer_clients(seat: &OperatorStatus, from_ms: u64) -> Option<Verdict> {
    match clients_have_fork(seat, from_ms) {
        Some(true) => None,
        Some(false) => Some((Readiness::NotReady, text!("ready.clients.lack"))),
        None => Some((Readiness::Unknown, text!("ready.clients.unknown"))),
    }
}
