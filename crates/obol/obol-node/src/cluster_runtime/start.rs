//! Starts the duties of an opened cluster.
//!
//! [`OpenCluster::start`] opens the signing history (slashing protection database), connects to the
//! peers, starts the other features, and assembles the event loop. [`RunningCluster::run`] then
//! runs that loop.

use std::sync::Arc;
use std::time::Duration;

use hearth_beacon::ChainEvent;
use hearth_cluster::disclosure::DisclosureSettings;
use hearth_cluster::{ClusterMember, KeyGuard, MAX_SWITCH_MS, PreviousCluster, RegistrationFile};
use hearth_home::folder::DataFolder;
use hearth_home::{RollbackMarkerFile, clock};
use hearth_monitor::Services;
use hearth_monitor::inclusion::ChainListener;
use hearth_monitor::status::{ClusterEvent, OwnChain, PlannedStart, ViewPart};
use hearth_monitor::{NodeEvent, Observer};
use hearth_obol::wire::contents::{
    CONTENTS_FRAME_BYTES, CONTENTS_PROTOCOL, CONTENTS_REQUEST_PROTOCOL, REQUEST_FRAME_BYTES,
};
use hearth_obol::wire::parts::{PARTS_FRAME_BYTES, PARTS_PROTOCOL};
use hearth_obol::wire::payload_exchange::{PAYLOAD_FRAME_BYTES, PAYLOAD_PROTOCOL};
use hearth_obol::wire::priority::{PRIORITY_FRAME_BYTES, PRIORITY_PROTOCOL};
use hearth_obol::wire::signing_history::{LEDGER_PROTOCOL, signing_history_frame_bytes};
use hearth_obol::wire::trial::TRIAL_PROTOCOL;
use hearth_obol::wire::{
    CONSENSUS_FRAME_BYTES, CONSENSUS_PROTOCOL, ConsensusCodec, DutyGater, NEW_PARTIALS_PROTOCOL,
    ObolProtocol, PARTIALS_PROTOCOL, partials_frame_bytes,
};
use hearth_obol_duties::{ConsensusGuard, Input, Workflow};
use hearth_p2p::{HostConfig, Pattern, PeerConfig, Protocol};
use hearth_runtime::{DriverError, TaskMonitor, Tasks};
use hearth_settings::SettingsHandle;
use hearth_setup::{RelayQuery, find_relays};
use hearth_signer_process::{Chain, OpenHistory, Registrations};
use hearth_types::{ChainSpec, OperatorIndex};
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::OpenCluster;
use super::features::{Features, RunningHandles, request_with, ssv_source};
use crate::contacts::Contacts;
use crate::driver::{
    Consensus, ContentsRequests, Driver, GateDriver, LocalOperator, MessageStore, Network,
    TaskChannel,
};
use crate::evidence::EvidenceFolder;
use crate::exits::ReceivedExits;
use crate::infosync::InfosyncHandle;
use crate::obol_error::ObolError;
use crate::peer_protocols::{AccountSource, Members, PeerProtocols, PeerProtocolsHandle};
use crate::signing::SigningThreadContext;
use crate::signing_gate::{SigningGateScheduler, epoch_at};
use crate::splits::SplitUpkeep;
use crate::ssv_watch::recall_registered;
use crate::task_result::TaskResult;
use crate::validator_api::ClientHandle;

/// How long a request for a block's contents may stay open.
///
/// Source: obol-gloas.md 2.5.
const CONTENTS_REQUEST_TIMEOUT: Duration = Duration::from_secs(12);

/// Parts of the node that only clusters with Obol's protocol use.
#[derive(Clone)]
pub struct ObolServices {
    /// Settings of the node.
    pub settings: SettingsHandle,
    /// Notifies operators whose nodes are offline.
    pub contacts: Contacts,
    /// The invitations to send while this node is organizing a cluster change.
    pub requests: tokio::sync::watch::Receiver<hearth_setup::forming::ChangeRequests>,
    /// Whether a recent update of Hearth may still be rolled back.
    pub update_trial: hearth_runtime::UpdateTrial,
    /// Receives all events.
    pub observer: Arc<dyn Observer>,
}

/// The network protocols for duties, infosync and the signing history. Some size limits depend on
/// the number of validators. [`PeerProtocols`] has the remaining protocols.
pub(super) fn protocols(validators: usize) -> [Protocol; 9] {
    use Pattern::{Download, OneWay, OneWayCompressed, RequestResponse};
    let download =
        Download { max_request_bytes: REQUEST_FRAME_BYTES, timeout: CONTENTS_REQUEST_TIMEOUT };
    [
        (CONSENSUS_PROTOCOL, CONSENSUS_FRAME_BYTES, OneWayCompressed),
        (PARTIALS_PROTOCOL, partials_frame_bytes(validators), OneWayCompressed),
        (NEW_PARTIALS_PROTOCOL, partials_frame_bytes(validators), OneWayCompressed),
        (PARTS_PROTOCOL, PARTS_FRAME_BYTES, OneWay),
        (PAYLOAD_PROTOCOL, PAYLOAD_FRAME_BYTES, OneWayCompressed),
        (CONTENTS_PROTOCOL, CONTENTS_FRAME_BYTES, OneWay),
        (CONTENTS_REQUEST_PROTOCOL, CONTENTS_FRAME_BYTES, download),
        (PRIORITY_PROTOCOL, PRIORITY_FRAME_BYTES, RequestResponse),
        (LEDGER_PROTOCOL, signing_history_frame_bytes(validators), RequestResponse),
    ]
    .map(|(id, max_frame_bytes, pattern)| Protocol { id, max_frame_bytes, pattern })
}

impl OpenCluster {
    /// Opens the signing history and the network. The result is ready to perform duties.
    pub async fn start(
        self,
        services: Services,
        node: ObolServices,
    ) -> Result<(RunningCluster, RunningHandles), ObolError> {
        let results = TaskChannel::new();
        let protocol_events = TaskChannel::new();

        // All steps that can fail are in this block, so that they share one cleanup.
        let prepared = async {
            let gate = self.open_history(&services, &results.sender).await?;
            let mut protocols = self.open_protocols(&services, &node);
            let config = self.host_config(&mut protocols, &services.spec);
            let client = self.settings.validator_api.map(|_| {
                services.events.show(ViewPart::HasValidatorClient);
                ClientHandle::new(
                    &self.member.cluster,
                    Arc::clone(&services.beacon),
                    Arc::clone(&services.spec),
                    results.sender.clone(),
                )
            });
            // The network gets its own stop signal, because the last duty before a shutdown still
            // needs the peers.
            let network = hearth_p2p::start(config, CancellationToken::new()).await?;
            let serving = self.serve_validator_api(client.as_ref(), &services.task_monitor).await?;
            Ok((gate, protocols, client, network, serving))
        };

        let (gate, mut peer_protocols, client, (host, network), serving) = match prepared.await {
            Ok(prepared) => prepared,
            Err(error) => {
                // Release the signing history and the rollback marker's lock, because the next
                // attempt opens them again.
                self.signing.close().await?;
                return Err(error);
            }
        };

        let Self { folder, settings, member, guard, signing, .. } = self;
        let mut tasks = Tasks::new(&services.task_monitor);
        let query = RelayQuery::new(member.lock_hash.as_bytes(), &member.uuid);
        tasks.start(
            "the search for relays",
            (host.clone(), settings.relays.clone(), query),
            |(host, relays, query)| {
                Box::pin(async move {
                    find_relays(host, relays, query).join_all().await;
                })
            },
        );

        // One message has all the exits of an epoch, so a capacity of one is enough.
        let (signed_exits, exits_to_exchange) = mpsc::channel(1);
        let features = Features {
            folder: &folder,
            member: &member,
            settings: &settings,
            services: &services,
            node: &node,
            host: &host,
            protocols: &peer_protocols,
            peers: PeerProtocolsHandle::new(protocol_events.sender.clone()),
            driver: results.sender.clone(),
            signing: signing.weak_sender(),
            tasks: &mut tasks,
        };
        let handles = features.start(exits_to_exchange);
        peer_protocols.splits.set_delivery(Arc::clone(&handles.splits));

        let ask_peer = request_with(&host, TRIAL_PROTOCOL);
        let (upkeep, trial_link) = SplitUpkeep::new(Arc::clone(&handles.splits), ask_peer);
        let splits = upkeep.active();
        peer_protocols.trials.0 = Some(trial_link);
        tasks.start("the upkeep of splits", upkeep, |upkeep| Box::pin(upkeep.run()));

        let ClusterMember {
            identity,
            mut cluster,
            operators,
            lock_hash,
            facts,
            fork_version,
            proposer_config,
            ..
        } = member;
        let Services { spec, beacon, events, metrics, task_monitor, .. } = services;

        // Give the workflow the peers' exit signatures from before the restart.
        let received_exits = ReceivedExits::in_folder(folder.path());
        let stored_exits = received_exits.read(&cluster, &DutyGater::new(&spec, clock::now()));
        // The event loop hasn't started, so the channel is almost empty and has room.
        let _room = results.sender.try_send(TaskResult::Input(Input::StoredExits(stored_exits)));

        let registrations = RegistrationFile::in_folder(folder.path(), fork_version);
        if let Some((agreed, agreed_s)) = peer_protocols.fee_recipient.agreed() {
            cluster.apply_fee_recipient_agreement(agreed, agreed_s);
        }
        peer_protocols.open_proposer_config(proposer_config, &mut cluster, &spec);
        events.send(ClusterEvent::FeeRecipients(cluster.fee_recipients()));
        let now_s = clock::now().get() / 1_000;
        events.send(ClusterEvent::FormerFeeRecipients(cluster.former_fee_recipients(now_s)));

        if settings.builders {
            if settings.validator_api.is_some() {
                events.show(ViewPart::BuildersOfClient);
            }
            events.show(ViewPart::OwnBuilders(settings.builder_urls.clone()));
        }

        let infosync = InfosyncHandle::new(&cluster, &operators, &spec, settings.builders);
        let evidence =
            EvidenceFolder::in_folder(folder.path(), lock_hash, Arc::new(cluster.clone()));

        let me = cluster.me;
        let operator_count = cluster.operators;
        let validators = cluster.validators.len();
        let listening = host.listen_addresses();
        tracing::info!(
            operator = me.share().get(),
            validators,
            cluster = facts.name,
            ?listening,
            "ready"
        );

        let codec = ConsensusCodec::new(operators);
        let early_votes = settings.early_votes;
        let consensus = Consensus {
            codec,
            guard: ConsensusGuard::new(spec.slot_at(clock::now())),
            attests_early: early_votes,
        };

        let driver = Driver {
            workflow: Workflow::new(
                cluster.clone(),
                ChainSpec::clone(&spec),
                ObolProtocol::default(),
            )
            .with_mismatch_policy(settings.if_leader_differs)
            .with_builder_blocks(settings.builders)
            .with_terms(settings.proposal_terms()),
            consensus,
            infosync,
            local: LocalOperator::new(lock_hash, identity, cluster),
            spec,
            beacon,
            network: Network::new(host, network, operator_count),
            contents_requests: ContentsRequests::default(),
            signing_thread: signing,
            splits,
            task_monitor,
            validator_client: client,
            task_results: results,
            message_store: MessageStore::new(evidence, received_exits, registrations, signed_exits),
            replaced_shares: None,
            peer_protocols,
            protocol_events,
            gate,
            drill: None,
            metrics,
            observer: node.observer,
            status_sender: events,
        };

        driver.observe(&NodeEvent::Started { operator: me, validators, listening });
        let guards = Guards { _guard: guard, _folder: folder, _tasks: tasks, _serving: serving };
        Ok((RunningCluster { driver, guards }, handles))
    }

    /// Opens the signing history. Returns the signing gate, which keeps the node from signing until
    /// it knows that the history is complete, or has waited long enough.
    async fn open_history(
        &self,
        services: &Services,
        results: &mpsc::Sender<TaskResult>,
    ) -> Result<GateDriver, ObolError> {
        let Services { spec, events, .. } = services;
        let cluster = &self.member.cluster;
        let marker = RollbackMarkerFile::open(&self.installation, self.id(), cluster.me.share())?;
        let previous_cluster = PreviousCluster::read(self.path());
        let request = OpenHistory {
            chain: Chain::from(&**spec),
            marker: marker.mark().cloned(),
            epoch: epoch_at(spec, clock::now()),
            now: clock::now(),
            registered: match ssv_source(&self.member, &self.settings, services) {
                Some(_) => recall_registered(&*services.registrations, self.path()),
                None => Registrations::Unwatched,
            },
            knows_previous: previous_cluster.is_some(),
        };

        let signing_cluster =
            SigningThreadContext { results: results.clone(), marker, spec: Arc::clone(spec) };
        let opened = self
            .signing
            .open_history(request, signing_cluster)
            .await?
            .map_err(|failure| ObolError::Signer(failure.to_string()))?;
        // This node hasn't signed for the cluster yet, so the history of the validators' previous
        // client may still need to be imported.
        if opened.last_agreed.is_none() {
            self.import_old_history(spec).await?;
        }

        events.send(ClusterEvent::SignedElsewhere(opened.stopped.clone()));
        events.send(ClusterEvent::SsvRead(opened.knows_registered));

        let epoch_ms = spec.slot_ms().saturating_mul(spec.slots_per_epoch());
        if let Some(at) = previous_cluster.and_then(|previous| previous.planned_start(epoch_ms)) {
            events.send(ClusterEvent::PlannedStart(PlannedStart { at, longest_ms: MAX_SWITCH_MS }));
        }

        Ok(GateDriver::new(
            |now| {
                SigningGateScheduler::new(cluster, spec, &opened.history, opened.last_agreed, now)
            },
            opened.stopped.clone(),
        ))
    }

    /// Loads the peer protocols, and connects them to the node's services.
    fn open_protocols(&self, services: &Services, node: &ObolServices) -> PeerProtocols {
        let Services { spec, beacon, events, view, duties, .. } = services;
        let members = Members {
            id: self.id(),
            cluster: &self.member.cluster,
            node_keys: &self.member.operators,
        };
        let mut protocols = PeerProtocols::open(
            self.path(),
            &self.installation,
            members,
            &self.settings,
            spec,
            events,
        );

        protocols.requests.set_own_invitations(node.requests.clone());
        protocols.switch.set_services(Arc::clone(beacon), node.update_trial.clone());
        protocols.roots.set_beacon_nodes(Arc::clone(beacon));
        protocols
            .peer_info
            .set_chain(OwnChain { statuses: beacon.status(), spec: Arc::clone(spec) });
        protocols.peer_info.set_status_view(view.clone());
        protocols.duty_accounts.set_source(AccountSource {
            duties: duties.clone(),
            settings: node.settings.clone(),
            agreed: DisclosureSettings::load(self.path()).announced,
        });
        protocols
    }

    /// Builds the network configuration. It admits the other operators, and also former operators
    /// while a switch to new key shares is still waiting for old ones to stop.
    fn host_config(&self, peer_protocols: &mut PeerProtocols, spec: &ChainSpec) -> HostConfig {
        let member = &self.member;
        let protocols =
            [protocols(member.cluster.validators.len()).as_slice(), &peer_protocols.protocols()]
                .concat();

        // Former operators get the indexes after those of the current ones.
        let former_operators = OperatorIndex::all(u8::MAX)
            .skip(member.operators.len())
            .zip(peer_protocols.switch.departed_operator_keys(spec));
        let former_operators = former_operators.map(|(operator, key)| PeerConfig {
            operator,
            public_key: key.to_bytes(),
            addresses: Vec::new(),
        });
        self.host_config_with(protocols, former_operators.collect())
    }

    /// Builds a network configuration that admits the other operators and `former_operators`.
    pub(super) fn host_config_with(
        &self,
        protocols: Vec<Protocol>,
        former_operators: Vec<PeerConfig>,
    ) -> HostConfig {
        let Self { member, settings, .. } = self;
        let longest =
            protocols.iter().map(|protocol| protocol.max_frame_bytes).max().unwrap_or_default();
        HostConfig {
            secret_key: member.identity.to_bytes(),
            listen: settings.listen.clone(),
            quic: settings.quic,
            map_ports: settings.map_ports,
            peers: self.peers.iter().cloned().chain(former_operators).collect(),
            relays: settings.relays.clone(),
            protocols,
            agent: concat!("hearth/", env!("CARGO_PKG_VERSION")).into(),
            timing: hearth_p2p::Timing::default(),
            // A peer can fill the memory with at most two messages of the longest kind.
            limits: hearth_p2p::Limits {
                inbound_bytes_per_peer: 2 * longest,
                ..hearth_p2p::Limits::default()
            },
        }
    }

    /// If an external validator client signs, serves the validator API for it until the returned
    /// guard is dropped.
    async fn serve_validator_api(
        &self,
        client: Option<&ClientHandle>,
        task_monitor: &TaskMonitor,
    ) -> Result<Option<DropGuard>, ObolError> {
        let Some((address, client)) = self.settings.validator_api.zip(client) else {
            return Ok(None);
        };
        let failed = |source| ObolError::System {
            what: format!("serving the validator API on {address}"),
            source,
        };
        client
            .serve(address, self.settings.validator_api_token.clone(), task_monitor)
            .await
            .map(Some)
            .map_err(failed)
    }
}

/// Cluster that is ready to perform duties.
pub struct RunningCluster {
    driver: Driver,
    guards: Guards,
}

/// Locks and tasks of a running cluster. Drop them only after all its work has ended.
struct Guards {
    _guard: Option<KeyGuard>,
    _folder: Arc<DataFolder>,
    _tasks: Tasks,
    /// Serves the validator API.
    _serving: Option<DropGuard>,
}

impl RunningCluster {
    /// Returns a callback that passes chain events to the event loop. It drops an event if the
    /// loop's queue is full. The node then attests at the deadline instead of early, or gets its
    /// new duties in the next epoch.
    pub fn listener(&self) -> ChainListener {
        let driver = self.driver.task_results.sender.clone();
        Arc::new(move |event| {
            drop(driver.try_send(match event {
                ChainEvent::BlockCame(slot) => TaskResult::Input(Input::HeadReceived(slot)),
                ChainEvent::Head(slot, root) => TaskResult::Input(Input::Head(slot, root)),
                ChainEvent::ProposersChanged => TaskResult::Input(Input::Reorganised),
            }));
        })
    }

    /// Performs the duties until `stop`.
    pub async fn run(self, stop: CancellationToken) -> Result<(), DriverError> {
        let outcome = self.driver.run(stop).await;
        if outcome == Err(DriverError::Disk) {
            // The signer still has the database open, so the folder stays locked until the process
            // ends.
            std::mem::forget(self.guards);
        }
        outcome
    }
}
