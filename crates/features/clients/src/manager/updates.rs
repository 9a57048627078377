//! Replaces a client with its planned successor: either when the owner asks, or when it's this
//! operator's turn in the cluster's rolling update.
//!
//! In a rolling update, one operator tries a new version first (its *trial*), and the others wait
//! for their *turn*. Each restart happens during an *absence*: planned downtime that the cluster
//! has agreed to.

use std::collections::BTreeMap;

use hearth_api::clients::ClientLayer;
use hearth_api::view::ClusterStage;
use hearth_status::{ClusterPresence, NodePresence, OperatorPresence, OwnSigning};
use hearth_types::{DAY_MS, HOUR_MS, MINUTE_MS};
use hearth_update::Version;

use super::{Host, Manager};
use crate::catalogue::{Catalogue, Fork};
use crate::orders::Orders;
use crate::package::Package;
use crate::setup::{Installed, Setup, TestStart};
use crate::turn::{PeerClient, Turn, Update, Urgency};

/// How long this node must have had nothing to sign before an update can skip its turn. A brief gap
/// is no reason to skip the trial.
const IDLE_MS: u64 = MINUTE_MS;
/// A new binary has failed once it has exited this many times.
pub(super) const TRIAL_EXITS: u32 = 3;
/// From this long before a fork, all operators update without waiting for a trial.
pub(super) const FORK_DUE_MS: u64 = 3 * DAY_MS;
/// From this long before a fork, an update no longer needs the cluster's agreement. A short outage
/// costs less than falling off the chain.
const FORK_FORCED_MS: u64 = DAY_MS;
/// How long it takes for the other operators to receive this node's changed client report. A node
/// sends one every minute.
const REPORTING_MS: u64 = 80_000;
/// The longest absence. After it, the other operators' alerts apply again.
const ABSENCE_MS: u64 = 30 * MINUTE_MS;

/// The progress of the rolling update.
#[derive(Default)]
pub(super) struct UpdateState {
    /// Whose turn it is, for each new version that's ready to install.
    pub(super) turns: BTreeMap<ClientLayer, Turn>,
    /// Whether an absence may have been requested, and so has to be ended.
    is_asking: bool,
    /// Since when a restart of the clients would have cost no duty.
    idle_ms: Option<u64>,
    /// When a client was last changed during the current absence. `None` outside an absence.
    changed_ms: Option<u64>,
}

impl UpdateState {
    pub(super) const fn is_idle(&self) -> bool {
        self.changed_ms.is_none()
    }
}

/// The earliest recent or upcoming fork that the installed version doesn't support. Only a
/// catalogue says which forks a version supports, so this is `None` for any other package.
pub(super) fn unknown_fork<'a>(
    setup: &'a Setup,
    package: &Package,
    now_ms: u64,
) -> Option<&'a Fork> {
    if !package.is_listed() {
        return None;
    }

    let unknown =
        setup.network.forks.iter().filter(|fork| !package.client.recipe.forks.contains(&fork.name));
    // Ignore forks that are long past, because recipes only name the latest ones.
    unknown
        .filter(|fork| fork.from_ms.saturating_add(30 * DAY_MS) > now_ms)
        .min_by_key(|fork| fork.from_ms)
}

/// Whether the publisher has withdrawn the installed version.
pub(super) fn is_withdrawn(catalogue: &Catalogue, package: &Package) -> bool {
    let (Some(recipe), Some(version)) = (catalogue.named(package.name()), package.version()) else {
        return false;
    };
    recipe.withdrawn.contains(version)
}

/// Whether this node may be signing for a cluster that performs duties. Anything unknown counts as
/// working.
fn needs_turn(node: &NodePresence) -> bool {
    let has_beacon_node = node.beacons.iter().any(|beacon| beacon.is_usable != Some(false));
    let works = |cluster: &ClusterPresence| {
        matches!(cluster.stage, ClusterStage::Active | ClusterStage::Unknown)
            && cluster.own_signing == OwnSigning::Signs
            && !cluster.has_stopped
    };
    has_beacon_node && node.clusters.iter().any(works)
}

/// Whether another operator is signing. Its own report shows failed clients long before its missing
/// signatures do, so that's checked too.
fn signs(operator: &OperatorPresence) -> bool {
    operator.signs() && operator.managed_clients.iter().all(|client| client.ready)
}

/// The non-signing operators that the cluster would need to reach its threshold without this node.
/// Empty if the others reach it already, or never could.
pub(super) fn missing_operators(node: &NodePresence) -> Vec<String> {
    let mut names = Vec::new();
    for cluster in node.own_active_clusters() {
        let (signing, missing): (Vec<_>, Vec<_>) =
            cluster.others().partition(|operator| signs(operator));
        if signing.len() < cluster.needed {
            names.extend(missing.into_iter().map(|operator| operator.name.clone()));
        }
    }
    names
}

/// Whether a client's next version supports a fork that the installed one doesn't, and that fork is
/// due within `within_ms`.
fn is_for_fork(setup: &Setup, layer: ClientLayer, within_ms: u64, now_ms: u64) -> bool {
    let Installed { package, next, .. } = setup.client(layer);
    let (Some(fork), Some(next)) = (unknown_fork(setup, package, now_ms), next) else {
        return false;
    };

    let is_due = fork.from_ms <= now_ms.saturating_add(within_ms);
    is_due && next.package.client.recipe.forks.contains(&fork.name)
}

/// What the other operators report about their copies of the client `name`.
fn peers(node: &NodePresence, name: &str) -> Vec<PeerClient> {
    let mut peers = Vec::new();
    for cluster in node.active_clusters() {
        for operator in cluster.others() {
            peers.extend(operator.managed_clients.iter().filter(|client| client.name == name).map(
                |client| PeerClient {
                    operator: operator.leading_name.clone(),
                    version: Version::parse(&client.version).ok(),
                    failed: client.failed.as_deref().and_then(|failed| Version::parse(failed).ok()),
                    signs: signs(operator),
                },
            ));
        }
    }
    peers
}

impl<H: Host> Manager<H> {
    /// Gives up on new versions that keep exiting, and installs the replacements that are ready.
    pub(super) async fn update(&mut self, setup: &mut Setup, orders: &Orders, now_ms: u64) {
        let catalogue = self.catalogue_cache.signed(now_ms);
        let node = self.host.presence();
        if let Some(network) =
            catalogue.as_ref().and_then(|catalogue| catalogue.network(&setup.network.name))
        {
            setup.network.forks.clone_from(&network.forks);
            // The checkpoint's source is stored as an index into this list, so the list must not
            // change until the checkpoint is confirmed.
            if self.run.following.is_ready {
                setup.network.providers.clone_from(&network.providers);
            }
        }

        let updating = &mut self.run.updating;
        updating.turns.clear();
        if needs_turn(&node) {
            updating.idle_ms = None;
        } else {
            updating.idle_ms.get_or_insert(now_ms);
        }
        let is_idle = updating.idle_ms.is_some_and(|since_ms| now_ms.abs_diff(since_ms) >= IDLE_MS);

        // The clients whose turn it is to be updated.
        let mut due = Vec::new();
        for layer in ClientLayer::ALL {
            if self.watch_first_start(setup, layer, orders, now_ms).await {
                continue;
            }

            let process =
                self.run.report.as_ref().and_then(|report| report.process_for(layer, orders));
            let before = setup.client(layer).failed.clone();
            if process.is_some_and(|process| process.exits >= TRIAL_EXITS) {
                setup.give_up(layer);
            }
            if setup.client(layer).failed != before {
                tracing::info!(
                    client = setup.client(layer).package.name(),
                    "new version keeps exiting"
                );
                // Extend a current absence, so that the other operators hear of the failure.
                if let Some(changed_ms) = &mut self.run.updating.changed_ms {
                    *changed_ms = now_ms;
                }
            }

            let client = setup.client_mut(layer);
            // Clear the failure if the version has recovered and follows the chain again.
            if self.run.following.is_ready
                && process.is_some_and(|it| it.exits == 0)
                && client.way_back().is_some()
            {
                client.failed = None;
            }

            let Some(next) = &client.next else { continue };
            // An automatic update needs a catalogue that's still valid.
            let is_backed = next.is_of_owner() || catalogue.is_some();
            if !is_backed
                || next.test != TestStart::Passed
                || !self.run.files.has_package(&next.package)
            {
                continue;
            }

            if next.in_turn {
                let turn = turn(setup, layer, catalogue.as_deref(), &node, now_ms);
                // An idle node needn't wait for its turn, but still skips a version that has failed
                // for another operator.
                if !is_idle || matches!(turn, Turn::Failed(_)) {
                    if turn == Turn::Own {
                        due.push(layer);
                    }
                    self.run.updating.turns.insert(layer, turn);
                    continue;
                }
                tracing::info!(
                    client = setup.client(layer).package.name(),
                    "updating client out of turn, because this node has nothing to sign"
                );
            }

            setup.replace(layer, now_ms);
            self.run.following.is_ready = false;
            self.run.following.failed_loads = 0;
        }

        // Moving the binaries to Hearth's own folder restarts the clients too, so it also needs an
        // idle node or an absence.
        let can_move = self.run.files.can_end_move(setup);
        if can_move && is_idle {
            setup.end_move();
            self.run.following.is_ready = false;
        }
        self.take_turn(setup, &due, can_move && !is_idle, now_ms).await;
    }

    /// Updates the `due` clients during planned downtime, which lasts until they're ready and the
    /// other operators know it. If `moves` is set, both restart with the files in Hearth's own
    /// folder.
    async fn take_turn(
        &mut self,
        setup: &mut Setup,
        due: &[ClientLayer],
        moves: bool,
        now_ms: u64,
    ) {
        // During an absence, the only question is whether it's over.
        if let Some(changed_ms) = self.run.updating.changed_ms {
            let needed_ms = if self.run.following.is_ready { REPORTING_MS } else { ABSENCE_MS };
            if now_ms.abs_diff(changed_ms) >= needed_ms {
                self.end_absence().await;
            }
            return;
        }

        // Clients that keep exiting have no duty to miss.
        let is_broken = self
            .run
            .report
            .iter()
            .flat_map(|it| it.clients.values())
            .any(|it| it.keeps_exiting(now_ms));
        let must_update =
            is_broken || due.iter().any(|layer| is_for_fork(setup, *layer, FORK_FORCED_MS, now_ms));

        // One absence serves both clients, so wait for the second download and its test start.
        let is_testing = ClientLayer::ALL
            .into_iter()
            .any(|layer| setup.due_test(layer, &[], |it| self.run.files.has_package(it)).is_some());
        let may_update = self.run.files.is_idle()
            && !is_testing
            && missing_operators(&self.host.presence()).is_empty();
        if (due.is_empty() && !moves) || !(must_update || may_update) {
            return self.end_absence().await;
        }

        self.run.updating.is_asking = true;
        if must_update || self.host.may_restart().await {
            if moves {
                setup.end_move();
            }
            for layer in due {
                setup.replace(*layer, now_ms);
                tracing::info!(client = setup.client(*layer).package.name(), "updating client");
            }
            self.run.updating.changed_ms = Some(now_ms);
            self.run.following.is_ready = false;
            self.run.updating.turns.retain(|layer, _| !due.contains(layer));
        }
    }

    /// Ends the planned downtime, or withdraws the request for it.
    pub(super) async fn end_absence(&mut self) {
        self.run.updating.changed_ms = None;
        if std::mem::take(&mut self.run.updating.is_asking) {
            self.host.is_back().await;
        }
    }
}

/// Decides whether it's this operator's turn to install a client's next version. Also records in
/// `setup` when another operator was first seen trying it.
fn turn(
    setup: &mut Setup,
    layer: ClientLayer,
    catalogue: Option<&Catalogue>,
    node: &NodePresence,
    now_ms: u64,
) -> Turn {
    let Installed { package, next: Some(next), .. } = setup.client(layer) else { return Turn::Own };
    let recipe = next.package.client.recipe.clone();
    let Some(version) = next.package.version().cloned() else { return Turn::Own };

    let urgency = if is_for_fork(setup, layer, FORK_DUE_MS, now_ms) {
        Urgency::Fork
    } else if recipe.urgent || catalogue.is_some_and(|catalogue| is_withdrawn(catalogue, package)) {
        Urgency::Urgent
    } else {
        Urgency::Usual
    };

    let epoch_ms = node.chain.map_or(HOUR_MS, |chain| chain.epoch_ms);
    let update = Update { version: &version, urgency, peers: &peers(node, &recipe.name), epoch_ms };
    update.turn(&mut setup.client_mut(layer).tried, now_ms)
}

#[cfg(test)]
mod tests {
    use hearth_api::beacons::{BeaconState, BeaconView};
    use hearth_api::view::{ClusterView, NodeView, OperatorState, OperatorStatus};

    use super::*;
    use crate::setup::tests::{package, setup};

    #[test]
    fn operator_whose_clients_do_not_follow_the_chain_is_no_reserve_and_is_named() {
        let seat = |number, ready| OperatorStatus {
            number,
            me: number == 1,
            state: OperatorState::Here,
            managed_clients: vec![hearth_types::ManagedClient { ready, ..Default::default() }],
            ..OperatorStatus::default()
        };
        for (operators, not_ready, suffice) in
            [(4, 0, true), (4, 1, true), (4, 2, false), (5, 2, true), (3, 0, true), (3, 2, false)]
        {
            let seats = (1..=operators).map(|number| seat(number, number != not_ready)).collect();
            let cluster = ClusterView { seats, ..hearth_testkit::cluster_view() };
            let view = NodeView { clusters: vec![cluster], ..NodeView::default() };
            let named = Vec::from_iter((!suffice).then(|| format!("operator {not_ready}")));
            assert_eq!(
                missing_operators(&NodePresence::from_view(&view)),
                named,
                "{operators} operators, {not_ready} is not ready"
            );
        }
    }

    #[test]
    fn only_a_node_that_may_be_signing_for_a_working_cluster_needs_a_turn() {
        fn set(view: &mut NodeView, operators: usize, state: OperatorState) {
            view.clusters[0].seats[1..=operators].iter_mut().for_each(|seat| seat.state = state);
        }
        let needs = |change: fn(&mut NodeView)| {
            let seat = |number| OperatorStatus {
                number,
                me: number == 1,
                state: OperatorState::Here,
                // All claim that their clients are not ready.
                managed_clients: vec![hearth_types::ManagedClient::default()],
                ..OperatorStatus::default()
            };
            let cluster = ClusterView {
                seats: (1..=4).map(seat).collect(),
                ..hearth_testkit::cluster_view()
            };
            let beacons = vec![BeaconView { state: BeaconState::Ready, ..BeaconView::default() }];
            let mut view = NodeView { clusters: vec![cluster], beacons, ..NodeView::default() };
            change(&mut view);
            needs_turn(&NodePresence::from_view(&view))
        };
        assert!(needs(|view| set(view, 1, OperatorState::Offline)));
        assert!(needs(|view| set(view, 3, OperatorState::Unknown)));
        assert!(needs(|view| view.clusters[0].stage = ClusterStage::Unknown));
        assert!(!needs(|view| set(view, 2, OperatorState::NotSigning)));
        assert!(!needs(|view| view.clusters[0].stage = ClusterStage::Queued));
        assert!(!needs(|view| view.clusters[0].refuses = Some("it is paused".into())));
        assert!(!needs(|view| view.beacons[0].state = BeaconState::Syncing));
        assert!(!needs(|view| view.clusters.clear()));
    }

    #[test]
    fn update_is_for_a_fork_only_if_the_next_version_knows_it_and_it_is_near() {
        let mut setup = setup(package("Geth", 1), package("Prysm", 1));
        setup.network.forks = vec![Fork { name: "heze".into(), from_ms: 9 * DAY_MS }];
        for (knows, now_ms, is_forced) in
            [(true, 8 * DAY_MS, true), (true, 8 * DAY_MS - 1, false), (false, 9 * DAY_MS, false)]
        {
            let mut package = package("Geth", 2);
            package.client.recipe.forks.extend(knows.then(|| "heze".into()));
            setup.client_mut(ClientLayer::Execution).approve(package, true);
            assert_eq!(
                is_for_fork(&setup, ClientLayer::Execution, FORK_FORCED_MS, now_ms),
                is_forced
            );
        }
    }

    #[test]
    fn only_a_fork_that_the_installed_version_lacks_is_reported() {
        let mut setup = setup(package("Geth", 1), package("Prysm", 1));
        let now_ms = 400 * DAY_MS;
        let forks =
            [("electra", 0), ("fulu", now_ms + 1), ("heze", now_ms + 9), ("gloas", now_ms + 5)];
        setup.network.forks =
            forks.map(|(name, from_ms)| Fork { name: name.into(), from_ms }).into();
        let found = unknown_fork(&setup, &setup.client(ClientLayer::Execution).package, now_ms);
        assert_eq!(found.map(|fork| fork.name.as_str()), Some("gloas"));
    }
}
