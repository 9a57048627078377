//! Starts everything that a cluster does apart from its duties: the background tasks, and the
//! handles through which commands from the node's owner reach the cluster.
//!
//! Many of these features use *notes*, which are signed statements that the operators exchange.
//! Each task is started with a name, its state, and a closure that runs it. If it panics, [`Tasks`]
//! restarts it from that state.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_api::feature::Feature;
use hearth_cluster::{ClusterMember, RegistrationFile, StakePlan, VerifyOptions};
use hearth_home::folder::DataFolder;
use hearth_monitor::Services;
use hearth_monitor::registrations::GuardedCluster;
use hearth_obol::wire::splits::SPLITS_PROTOCOL;
use hearth_obol_duties::PartialSet;
use hearth_p2p::Host;
use hearth_runtime::Tasks;
use hearth_settings::Settings;
use hearth_slashing_data::RunningHistory;
use hearth_types::{Network, OperatorIndex, operators_needed};
use tokio::sync::mpsc;

use super::start::ObolServices;
use crate::absences::{AbsenceHandle, AbsenceTask, CoordinatedCluster};
use crate::charter::CharterHandle;
use crate::contacts::ContactTask;
use crate::deposit::DepositHandle;
use crate::descriptions::DescriptionsHandle;
use crate::disclosure::DisclosureHandle;
use crate::exits::ExitHandle;
use crate::obol_api::ObolApi;
use crate::peer_protocols::{PeerProtocols, PeerProtocolsHandle};
use crate::registration_watch::RegistrationWatch;
use crate::shared_notes::SharedNotes;
use crate::signing::SignerJob;
use crate::signing_history::SigningHistoryHandle;
use crate::splits::{AskPeer, Delivery, DeliveryContext, Members, SplitsHandle};
use crate::ssv_watch::SsvWatch;
use crate::stake_notes::StakeNotes;
use crate::task_result::TaskResult;

/// The features that a cluster with Obol's protocol supports.
pub(super) const FEATURES: &[Feature] = &[
    Feature::OwnValidators,
    Feature::SigningHistory,
    Feature::PeerChecks,
    Feature::PeerAddresses,
    Feature::KeyShares,
    Feature::KeyChanges,
    Feature::Deposits,
    Feature::Exits,
    Feature::FeeRecipient,
    Feature::BuilderUrls,
    Feature::Absences,
    Feature::LiveDrills,
    Feature::DutyExplanations,
    Feature::Charter,
    Feature::Descriptions,
    Feature::Disclosure,
];

/// The handles through which commands reach a running cluster.
pub struct RunningHandles {
    pub me: OperatorIndex,
    /// Signing history.
    pub signing_history: RunningHistory,
    /// Voluntary exits.
    pub exits: ExitHandle,
    /// Which facts about this node the other operators may see.
    pub disclosure: DisclosureHandle,
    /// Planned downtime, and drills that test the cluster.
    pub absence: AbsenceHandle,
    /// Coordination with the other operators before a deposit.
    pub deposits: DepositHandle,
    /// The deposits and withdrawal addresses that the cluster lock plans for.
    pub stake_plan: StakePlan,
    /// Notes about requests that the withdrawal address is to send, such as a withdrawal.
    pub stake_notes: StakeNotes,
    /// Notes about a shared stake, which several people fund together.
    pub shared: SharedNotes,
    /// The owner's descriptions of the operators.
    pub descriptions: DescriptionsHandle,
    /// Obol's public API, for working with operators who run Charon.
    pub obol_api: Arc<ObolApi>,
    /// The charter (the operators' service targets), and monthly reports on it.
    pub charter: Arc<CharterHandle>,
    /// The delivery of the validators' keys for Izar.
    pub splits: SplitsHandle,
    /// The other request and response protocols between the nodes.
    pub peer_protocols: PeerProtocolsHandle,
}

/// The parts of a starting cluster that its features need.
pub(super) struct Features<'a> {
    pub(super) folder: &'a DataFolder,
    pub(super) member: &'a ClusterMember,
    pub(super) settings: &'a Settings,
    pub(super) services: &'a Services,
    pub(super) node: &'a ObolServices,
    pub(super) host: &'a Host,
    pub(super) protocols: &'a PeerProtocols,
    /// Sends commands to `protocols`, once the event loop owns them.
    pub(super) peers: PeerProtocolsHandle,
    /// Sends results and commands to the cluster's event loop.
    pub(super) driver: mpsc::Sender<TaskResult>,
    /// Queues jobs for the signer.
    pub(super) signing: mpsc::WeakSender<SignerJob>,
    /// The tasks end when this is dropped.
    pub(super) tasks: &'a mut Tasks,
}

impl Features<'_> {
    /// Starts all features. `signed_exits` receives this operator's partial signatures of exits.
    pub(super) fn start(mut self, signed_exits: mpsc::Receiver<PartialSet>) -> RunningHandles {
        let Self { folder, member, services, .. } = self;
        let path = folder.path();
        let cluster = &member.cluster;
        let events = &services.events;

        let exits = ExitHandle::new(path, cluster.validators.keys().copied(), self.driver.clone());
        exits.resume();

        let disclosure = DisclosureHandle::new(
            path,
            member.lock_hash,
            cluster.me.share().get(),
            self.protocols.switch.destroyed(),
            events.clone(),
        );
        let state = (disclosure.clone(), services.view.clone(), self.peers.clone());
        self.tasks.start("the notes for other operators", state, |(disclosure, view, peers)| {
            Box::pin(disclosure.clone().run(view.clone(), peers.clone()))
        });

        let charter = Arc::new(CharterHandle::new(
            path,
            member.lock_hash,
            cluster,
            &services.spec,
            self.peers.clone(),
            services.history.clone(),
        ));
        let state =
            (Arc::clone(&charter), services.view.clone(), events.clone(), services.metrics.clone());
        self.tasks.start("the watch of the charter", state, |(charter, view, events, metrics)| {
            Box::pin(Arc::clone(charter).run(view.clone().into(), events.clone(), metrics.clone()))
        });

        self.watch_ssv();

        let keys = Arc::clone(&member.keys);
        let spec = Arc::clone(&services.spec);
        RunningHandles {
            me: cluster.me,
            deposits: DepositHandle::new(
                path,
                cluster.operators,
                self.peers.clone(),
                events.clone(),
                self.protocols.deposit_notes(),
            ),
            stake_plan: member.stake.clone(),
            stake_notes: StakeNotes {
                peer_protocols: self.peers.clone(),
                notes: self.protocols.operator_notes(),
            },
            shared: self.shared_notes(),
            absence: self.start_absences(),
            splits: self.start_splits(),
            obol_api: self.obol_api(signed_exits),
            descriptions: DescriptionsHandle::new(path, cluster.operators, events.clone()),
            signing_history: RunningHistory::new(
                SigningHistoryHandle::new(self.signing, self.driver, keys),
                spec,
                folder.signing_history_path(),
            ),
            peer_protocols: self.peers,
            exits,
            disclosure,
            charter,
        }
    }

    /// Creates the handle for notes about a shared stake. Only a cluster with a single validator
    /// can have such a stake, and that cluster also exchanges the stake's plan with its peers.
    fn shared_notes(&mut self) -> SharedNotes {
        let notes = SharedNotes {
            folder: self.folder.path().to_owned(),
            options: VerifyOptions::from_settings(self.settings),
            peer_protocols: self.peers.clone(),
            notes: self.protocols.operator_notes(),
        };
        if let [validator] = self.member.facts.validators.as_slice()
            && let Ok(address) = validator.withdrawal_address.parse()
        {
            self.tasks.start(
                "the exchange of a shared stake's plan",
                (notes.clone(), address),
                |(notes, address)| Box::pin(notes.clone().exchange_plan(*address)),
            );
        }
        notes
    }

    /// Starts the task that coordinates planned downtime, and the one that notifies operators whose
    /// nodes are offline.
    fn start_absences(&mut self) -> AbsenceHandle {
        let ClusterMember { cluster, lock_hash, facts, .. } = self.member;
        let Services { spec, beacon, events, metrics, view, history, .. } = self.services;
        let (absence_task, handle) = AbsenceTask::new(CoordinatedCluster {
            id: *lock_hash,
            me: cluster.me,
            operators: cluster.operators,
            needed: operators_needed(cluster.operators, facts.needed),
            spec: Arc::clone(spec),
            beacon: Arc::clone(beacon),
            driver: self.driver.clone(),
            peers: self.peers.clone(),
            notes: self.protocols.operator_notes(),
            view: view.clone(),
            history: history.clone(),
            events: events.clone(),
            metrics: metrics.clone(),
        });
        self.tasks.start("the agreement on absences", absence_task, |task| Box::pin(task.run()));

        let contact_task = ContactTask {
            cluster: *lock_hash,
            me: cluster.me,
            contacts: self.node.contacts.clone(),
            view: view.clone(),
            notes: self.protocols.operator_notes(),
            events: events.clone(),
        };
        self.tasks
            .start("the messages to offline operators", contact_task, |task| Box::pin(task.run()));
        handle
    }

    fn start_splits(&mut self) -> SplitsHandle {
        let ClusterMember { cluster, operators, lock_hash, fork_version, facts, .. } = self.member;
        let splits = Delivery::open(DeliveryContext {
            folder: self.folder.path().to_owned(),
            members: Members {
                id: *lock_hash,
                me: cluster.me,
                operators: operators.iter().map(|key| hex::encode(key.to_bytes())).collect(),
                threshold: facts.needed,
                validators: cluster.validators.keys().copied().collect(),
            },
            public_network: Network::public().find(|it| it.fork_version == *fork_version),
            is_practice: *fork_version == Network::practice().fork_version,
            spec: Arc::clone(&self.services.spec),
            beacon: Arc::clone(&self.services.beacon),
            facts: self.services.view.clone().into(),
            events: self.services.events.clone(),
            signer: self.signing.clone().into(),
            ask_peer: request_with(self.host, SPLITS_PROTOCOL),
            free_space: |path| fs4::available_space(path),
        });

        let state = Arc::clone(&splits);
        self.tasks.start("the delivery of splits", state, |splits| Box::pin(splits.run()));
        splits
    }

    /// Starts the task that checks whether any of our validators is also registered with SSV
    /// operators. The task waits until the settings name an execution client.
    fn watch_ssv(&mut self) {
        let source = Arc::clone(&self.services.registrations);
        let genesis = self.member.fork_version;
        // SSV doesn't exist on every network.
        if !source.covers(genesis) {
            return;
        }

        let folder = self.folder.path().to_owned();
        let validators = BTreeSet::from_iter(self.member.cluster.validators.keys().copied());
        let client_at_start = ssv_source(self.member, self.settings, self.services);
        let settings = self.node.settings.clone();
        let watch = SsvWatch {
            spec: Arc::clone(&self.services.spec),
            signing: self.signing.clone(),
            driver: self.driver.clone(),
            events: self.services.events.clone(),
            metrics: self.services.metrics.clone(),
        };

        let state = (watch, source, settings, client_at_start, (folder, validators, genesis));
        self.tasks.start("the watch for registrations in SSV Network", state, |state| {
            let (watch, source, settings, client_at_start, cluster) = state;
            let (folder, validators, genesis) = cluster.clone();
            Box::pin(async move {
                let execution_client = match client_at_start {
                    Some(url) => url.clone(),
                    None => watch.wait_for_client(|| settings.log_client()).await,
                };
                let networks = settings.in_effect().ssv.networks();
                let cluster =
                    GuardedCluster { folder, validators, genesis, networks, execution_client };
                watch.run(Arc::clone(source), cluster, || settings.log_client()).await;
            })
        });
    }

    /// Starts the tasks that exchange exits and fee recipients with operators who run Charon.
    fn obol_api(&mut self, signed_exits: mpsc::Receiver<PartialSet>) -> Arc<ObolApi> {
        let member = self.member;
        let spec = &self.services.spec;
        let registrations = RegistrationFile::in_folder(self.folder.path(), member.fork_version);
        let pause = Duration::from_millis(spec.slot_ms());
        let watch =
            RegistrationWatch { file: registrations.clone(), pause, driver: self.driver.clone() };
        self.tasks
            .start("the watch of the fee recipient file", watch, |watch| Box::pin(watch.run()));

        let api = Arc::new(ObolApi {
            settings: self.node.settings.clone(),
            options: VerifyOptions::from_settings(self.settings),
            folder: self.folder.path().to_owned(),
            id: member.lock_hash,
            identity: Arc::clone(&member.identity),
            cluster: member.cluster.clone(),
            plan: member.stake.clone(),
            registrations,
            spec: Arc::clone(spec),
            signing: self.signing.clone().into(),
        });

        let state = (Arc::clone(&api), signed_exits, self.driver.clone());
        self.tasks.start(
            "the exchange of exits with Obol's API",
            state,
            |(api, signed, driver)| Box::pin(api.exchange_exits(signed, driver)),
        );
        self.tasks.start("the fee recipients from Obol's API", Arc::clone(&api), |api| {
            Box::pin(Arc::clone(api).follow_fee_recipients())
        });
        api
    }
}

/// Returns a function that sends requests of one protocol.
pub(super) fn request_with(host: &Host, protocol: &'static str) -> AskPeer {
    let host = host.clone();
    Box::new(move |peer, request| {
        let host = host.clone();
        Box::pin(async move { host.request(peer, protocol, request).await.ok() })
    })
}

/// Returns the URL of the execution client from which the cluster can read SSV's registrations.
/// Returns `None` if there is no execution client, or if SSV doesn't exist on this network.
pub(super) fn ssv_source(
    member: &ClusterMember,
    settings: &Settings,
    services: &Services,
) -> Option<String> {
    if services.registrations.covers(member.fork_version) {
        settings.client_for_logs().map(str::to_owned)
    } else {
        None
    }
}
