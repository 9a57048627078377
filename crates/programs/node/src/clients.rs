//! Connects `hearth-clients`, which installs and runs Ethereum clients, to the rest of the node.
//!
//! Through the [`Host`] trait, it learns about the clusters, updates the node's settings, and asks
//! when a client can restart without disturbing a duty.

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use hearth_api::absence::{AbsenceReason, RestartChoice};
use hearth_api::clients::{ClientLayer, ClientsView};
use hearth_api::feature::Feature;
use hearth_api::settings::ChangeSettingsRequest;
use hearth_beacon::{NodeUrl, connect_within};
use hearth_clients::{ClusterPlace, Host};
use hearth_monitor::status::{StatusEvent, StatusQuery};
use hearth_p2p::PortMapping;
use hearth_runtime::{TaskMonitor, Tasks};
use hearth_setup::forming::LobbyOrder;
use hearth_ssv_node::folder::operator_folder;
use hearth_status::{NodePresence, Publisher, describe_stop_effect};
use hearth_types::{Root, Slot};

use crate::cluster_handles::ClusterHandles;
use crate::known_chain::KnownChain;
use crate::restart::{RestartHandle, can_restart_harmlessly};
use crate::updates::{NodeHandles, ensure_settings_may_change};

/// Before a client restarts, the node asks the other operators to agree to planned downtime (an
/// *absence*), with this reason. It can't be `Update`, because the task that updates Hearth
/// withdraws every request with that reason.
const ABSENCE_REASON: AbsenceReason = AbsenceReason::Restart;

/// How long a beacon node on this computer gets to describe its chain.
const CHAIN_SPEC_TIMEOUT: Duration = Duration::from_secs(5);

/// The parts of the node that the client manager uses.
pub(crate) struct ClientsHost {
    pub(crate) node: NodeHandles,
    pub(crate) clusters: ClusterHandles,
    pub(crate) publisher: Publisher,
    /// Data folder.
    pub(crate) folder: PathBuf,
    pub(crate) restart: Option<RestartHandle>,
    /// Whether the node was started with updates enabled.
    pub(crate) has_updates: bool,
    pub(crate) task_monitor: TaskMonitor,
    pub(crate) mapped_ports: Mutex<MappedPorts>,
}

/// The clients' ports, and the task that keeps them open in the router.
#[derive(Default)]
pub(crate) struct MappedPorts {
    ports: Vec<u16>,
    /// Dropping this stops the task.
    _task: Option<Tasks>,
}

impl Host for ClientsHost {
    fn presence(&self) -> NodePresence {
        self.publisher.presence()
    }

    fn effect_of_stop(&self) -> Option<String> {
        let sentence = describe_stop_effect(&self.publisher.current());
        if sentence.is_empty() { None } else { Some(sentence) }
    }

    fn show(&self, clients: Option<ClientsView>) {
        self.node.events.send(StatusEvent::Clients(clients.map(Box::new)));
    }

    fn allows_updates(&self) -> bool {
        self.has_updates && self.node.settings.in_effect().check_updates
    }

    fn uses_ssv(&self) -> bool {
        let view = self.publisher.current();
        let has_plan = view.node.setup.as_ref().is_some_and(|setup| setup.committee == Some(true));
        has_plan
            || operator_folder(&self.folder).is_some()
            || !self.node.settings.in_effect().ssv_owners.is_empty()
    }

    /// Caches the chain spec from the beacon node at `url`, unless it's already cached. That lets
    /// the node reach the other operators while it has no beacon node. Returns whether the node has
    /// both a cluster and a cached spec.
    async fn learn_chain(&self, url: &str) -> bool {
        let Ok(url) = url.parse::<NodeUrl>() else { return false };
        if self.publisher.current().clusters.is_empty() {
            return false;
        }

        // Accept the cached spec whichever network it's for.
        let known = KnownChain::read(&self.folder, |_| true);
        let urls = [url];
        if known.spec().is_none() {
            let Ok(Some((_, spec))) = connect_within(&urls, CHAIN_SPEC_TIMEOUT).await else {
                return false;
            };
            known.store(&spec).await;
        }
        true
    }

    fn open_ports(&self, ports: &[u16]) {
        let mut mapped = self.mapped_ports.lock().unwrap_or_else(PoisonError::into_inner);
        if mapped.ports == ports {
            return;
        }

        let mut task = None;
        if !ports.is_empty() && self.node.settings.in_effect().map_ports {
            let mut tasks = Tasks::new(&self.task_monitor);
            tasks.start("the port mapping of the clients", ports.to_vec(), |ports| {
                Box::pin(PortMapping::for_other_program(ports).keep())
            });
            task = Some(tasks);
        }
        *mapped = MappedPorts { ports: ports.to_vec(), _task: task };
    }

    /// Returns the network, this operator's number and the fee recipient of the node's first
    /// cluster.
    async fn place(&self) -> ClusterPlace {
        let view = self.publisher.current();
        let Some(cluster) = view.clusters.first() else {
            // There's no cluster yet, but one may be forming in the lobby.
            let reply = self.node.forming.order(LobbyOrder::Show).await;
            let Some(lobby) = reply.ok().and_then(|reply| reply.forming) else {
                return ClusterPlace::default();
            };
            return ClusterPlace {
                network: Some(lobby.plan.network),
                seat: Some(lobby.me),
                fee_recipient: None,
            };
        };

        let reply =
            self.node.status_queries.request(|reply| StatusQuery::Cluster(cluster.id, reply)).await;
        let facts = reply.ok().flatten();
        let fee_recipient = match &facts {
            Some(facts) if cluster.has(Feature::OwnValidators) => {
                facts.validators.first().map(|validator| validator.fee_recipient.clone())
            }
            _ => None,
        };
        let network = match &view.network {
            Some(network) => Some(network.name.clone()),
            None => facts.and_then(|facts| facts.network),
        };
        ClusterPlace {
            seat: cluster.seats.iter().find(|seat| seat.me).map(|seat| seat.number),
            fee_recipient,
            network,
        }
    }

    /// Asks the other operators of the first cluster which block root they have for `slot`.
    async fn roots_of_operators(&self, slot: Slot) -> Vec<Option<Root>> {
        let first = self.publisher.current().clusters.first().map(|cluster| cluster.id);
        let Ok(cluster) = self.clusters.running(first, Feature::PeerChecks) else {
            return Vec::new();
        };
        cluster.peer_protocols.block_roots(slot).await.unwrap_or_default()
    }

    /// Adds a client's URL to the node's settings if `is_used`, and removes it otherwise. Returns
    /// `false` if the settings couldn't be read or changed.
    async fn set_address(&self, layer: ClientLayer, url: &str, is_used: bool) -> bool {
        let Ok(stored) = self.node.settings.show().await.map(|reply| reply.settings) else {
            return false;
        };
        let is_this_url = |other: &String| other.trim_end_matches('/') == url;
        let has_execution_client =
            stored.execution_client.is_some() || self.node.settings.execution_client().is_some();

        let is_listed_beacon_node = stored.beacon_nodes.iter().any(is_this_url);
        let is_stored_execution_client = stored.execution_client.as_ref().is_some_and(is_this_url);

        let mut request = ChangeSettingsRequest::default();
        match layer {
            ClientLayer::Consensus if is_listed_beacon_node != is_used => {
                let mut urls = stored.beacon_nodes;
                urls.retain(|other| !is_this_url(other));
                if is_used {
                    urls.push(url.to_owned());
                }
                request.beacon_nodes = Some(urls);
            }
            // Never replace an execution client that the owner has set, in the file or on the
            // command line.
            ClientLayer::Execution if is_used && !has_execution_client => {
                request.execution_client = Some(url.into())
            }
            ClientLayer::Execution if !is_used && is_stored_execution_client => {
                // An empty string clears the setting.
                request.execution_client = Some(String::new());
            }
            // There's nothing to change.
            _ => return true,
        }

        if ensure_settings_may_change(&self.node.update_trial).is_err() {
            return false;
        }
        let Ok(reply) = self.node.settings.change(request).await else { return false };

        let is_new_beacon_node = reply.restart_needed && is_used && layer == ClientLayer::Consensus;
        if is_new_beacon_node && let Some(restart) = &self.restart {
            let _stopping = restart.choose(RestartChoice::WhenSafe).await;
        }
        true
    }

    /// Asks for planned downtime if a restart wouldn't disturb anything, and withdraws the request
    /// if it would. Returns whether the clients may restart now.
    async fn may_restart(&self) -> bool {
        let view = self.publisher.current();
        if can_restart_harmlessly(&view, &self.node.forming).await {
            return self.node.absences.may_restart(ABSENCE_REASON).await;
        }
        self.is_back().await;
        false
    }

    /// Ends the planned downtime, or withdraws the request for it.
    async fn is_back(&self) {
        self.node.absences.cancel(ABSENCE_REASON).await;
    }
}
