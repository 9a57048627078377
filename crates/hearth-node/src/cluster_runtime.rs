//! Opens a cluster's folder and starts its duties.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hearth_api::secret::Secret;
use hearth_api::view::StartStep;
use hearth_beacon::BeaconNodes;
use hearth_cluster::disclosure::DisclosureSettings;
use hearth_cluster::settings::Settings;
use hearth_cluster::ssv::ssv_network;
use hearth_cluster::{ClusterMember, KeyGuard, PreviousCluster, RegistrationFile, Replacement};
use hearth_crypto::PublicKey;
use hearth_duties::{Cluster, ConsensusGuard, Input, Workflow};
use hearth_files::state::check_needed;
use hearth_home::folder::{CHANGES, DataFolder, folders_in};
use hearth_home::{Installation, clock};
use hearth_obol::wire::priority::{PRIORITY_FRAME_BYTES, PRIORITY_PROTOCOL};
use hearth_obol::wire::signing_history::{LEDGER_PROTOCOL, signing_history_frame_bytes};
use hearth_obol::wire::{
    CONSENSUS_FRAME_BYTES, CONSENSUS_PROTOCOL, ConsensusCodec, DutyGater, NEW_PARTIALS_PROTOCOL, ObolProtocol,
    PARTIALS_PROTOCOL, partials_frame_bytes,
};
use hearth_p2p::{Events, Host, HostConfig, Pattern, PeerConfig, Protocol};
use hearth_setup::{KeysHandle, RelayQuery, SettingsHandle, check_settings, find_relays};
use hearth_signer_process::{Chain, OpenHistory, OpenShares, PublicShares, Registrations};
use hearth_text::text;
use hearth_types::{ChainSpec, LockHash, OperatorIndex, ValidatorPubkey, operators_needed};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::absences::{AbsenceTask, CoordinatedCluster};
use crate::api_handler::RunningHandles;
use crate::charter::CharterHandle;
use crate::contacts::ContactTask;
use crate::deposit::{DepositHandle, StakeWatch};
use crate::descriptions::DescriptionsHandle;
use crate::disclosure::DisclosureHandle;
use crate::driver::{Consensus, Driver, LocalOperator, MessageStore, Network, SigningGate, TaskChannel};
use crate::event::{NodeEvent, Observer};
use crate::evidence::EvidenceFolder;
use crate::exits::{ExitHandle, ReceivedExits};
use crate::infosync::InfosyncHandle;
use crate::metrics::Metrics;
use crate::obol_api::ObolApi;
use crate::peer_protocols::{AccountSource, PeerProtocols, PeerProtocolsHandle};
use crate::registration_watch::RegistrationWatch;
use crate::rollback_marker::RollbackMarkerFile;
use crate::run_error::RunError;
use crate::signing::{SignerPlace, SigningCluster, SigningThread};
use crate::signing_history::RecordHandle;
use crate::ssv_watch::{REMOVAL, SsvWatch, recall_registered};
use crate::startup_check::{StartupCheckTask, epoch_at};
use crate::status::{ClusterEvent, Membership, OwnChain, StatusEvent, StatusSender};
use crate::status_service::StatusService;
use crate::task_result::TaskResult;
use crate::validator_api::ClientHandle;

/// Network protocols of a cluster with this number of validators, without those of [`PeerProtocols`].
fn protocols(validators: usize) -> [Protocol; 5] {
    use Pattern::{OneWayCompressed, RequestResponse};
    [
        (CONSENSUS_PROTOCOL, CONSENSUS_FRAME_BYTES, OneWayCompressed),
        (PARTIALS_PROTOCOL, partials_frame_bytes(validators), OneWayCompressed),
        (NEW_PARTIALS_PROTOCOL, partials_frame_bytes(validators), OneWayCompressed),
        (PRIORITY_PROTOCOL, PRIORITY_FRAME_BYTES, RequestResponse),
        (LEDGER_PROTOCOL, signing_history_frame_bytes(validators), RequestResponse),
    ]
    .map(|(id, max_frame_bytes, pattern)| Protocol { id, max_frame_bytes, pattern })
}

/// Locked and checked folder of a cluster.
pub(crate) struct OpenCluster {
    folder: Arc<DataFolder>,
    settings: Settings,
    /// Settings of the node. `None`: the data directory is this cluster's folder.
    of_node: Option<Settings>,
    member: ClusterMember,
    peers: Vec<PeerConfig>,
    guard: Option<KeyGuard>,
    installation: Arc<Installation>,
    /// Signer with the key shares.
    signing: SigningThread,
}

impl OpenCluster {
    /// Opens the cluster folder at `path`, which may be the data directory itself, and its key shares.
    pub(crate) async fn open(
        home: &Arc<DataFolder>,
        path: &Path,
        of_node: &Settings,
        signer: &SignerPlace,
        events: &StatusSender,
    ) -> Result<Self, RunError> {
        let (home, path, events) = (Arc::clone(home), path.to_owned(), events.clone());
        let (of_node, place) = (of_node.clone(), signer.clone());
        let opened = run_blocking(move || {
            let installation = Arc::clone(&place.installation);
            // A change shows from which epoch these key shares must not sign.
            let changes = folders_in(&home.path().join(CHANGES)).into_iter().filter(|change| change.is_dir());
            changes.chain([path.clone()]).try_for_each(|it| check_needed(&it)).map_err(RunError::Unreadable)?;
            refuse_replaced(&path, Replacement::in_folder(&path))?;
            let (folder, settings, of_node) = if path == home.path() {
                (home, of_node, None)
            } else {
                (Arc::new(DataFolder::open(&path)?), of_node.of_cluster(&path)?, Some(of_node))
            };
            check_settings(&settings, &path)?;
            Settings::keep_copy(&path);
            tracing::info!(folder = %path.display(), "checking the cluster lock and opening key shares");
            let warn = |warning: String| tracing::warn!(%warning, "problem in cluster lock");
            settings.validator_api()?;
            warn_of_unused_token(&path, &settings, of_node.as_ref());
            let member = ClusterMember::without_shares(&folder, &settings.verify_options(), warn)?;
            let share = member.cluster.me.share();
            refuse_replaced(&path, Replacement::on_computer(&installation, member.lock_hash, share))?;
            PreviousCluster::of_running(&path).map_err(|source| RunError::System {
                what: text!("start.readingPrevious", folder = path.display()),
                source,
            })?;
            let peers = peers(&member, &settings)?;
            let unreachable = unreachable_operators(&peers, &settings);
            if !unreachable.is_empty() {
                tracing::warn!(
                    operators = ?unreachable,
                    remedy = "add --obol-relays if they run Charon, else --relay ADDRESS or --peer NUMBER=ADDRESS",
                    "no address and no relay for connections with some operators"
                );
            }
            let waiting = || events.send(StatusEvent::Starting(StartStep::NodeKey));
            let acquire = || {
                let (cluster, machine) = (Some(member.lock_hash), installation.computer_mark());
                KeyGuard::acquire(&path, "hearth run", cluster, machine, waiting)
            };
            let guard = settings.private_key_file_lock.then(acquire).transpose()?;
            let signing = start_signer(&place, &path)?;
            Ok::<_, RunError>(Self { folder, settings, of_node, member, peers, guard, installation, signing })
        });
        let mut opened = opened.await??;
        // A validator client has them otherwise.
        if opened.settings.validator_api.is_none() {
            opened.open_key_shares(signer).await?;
        }
        Ok(opened)
    }

    /// Opens the key shares. If the signer's process cannot do that, this process signs: it can read all files,
    /// and may have read the keychain before that was locked again.
    async fn open_key_shares(&mut self, signer: &SignerPlace) -> Result<(), RunError> {
        let shares = shares_of(&self.member);
        let opened = request_shares(&self.signing, shares.clone()).await;
        let copies = match opened {
            Err(error) if signer.program.is_some() && self.signing.in_node.get().is_none() => {
                let here = start_signer(&SignerPlace { program: None, ..signer.clone() }, self.folder.path())?;
                let copies = request_shares(&here, shares).await?;
                tracing::warn!(%error, "no signer process, signing in this one");
                here.in_node.get_or_init(|| error.to_string());
                self.signing = here;
                copies
            }
            opened => opened?,
        };
        if let Some(copies) = copies {
            let folder = self.folder.validator_keys();
            tracing::warn!(folder = %folder.display(), details = %copies, "found copies of keystores");
        }
        Ok(())
    }

    /// Waits until the signer ends unexpectedly.
    pub(crate) fn signer_ended(&self) -> impl Future<Output = ()> + Send {
        self.signing.ended()
    }

    pub(crate) fn path(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) const fn id(&self) -> LockHash {
        self.member.lock_hash
    }

    pub(crate) fn name(&self) -> &str {
        &self.member.facts.name
    }

    pub(crate) fn validators(&self) -> impl Iterator<Item = &ValidatorPubkey> {
        self.member.cluster.validators.keys()
    }

    pub(crate) fn membership(&self) -> Membership {
        let Cluster { me, operators, .. } = self.member.cluster;
        let (nickname, signer_in_node) = (self.settings.nickname.clone(), self.signing.in_node.get().cloned());
        Membership { me, operators, nickname, facts: self.member.facts.clone(), signer_in_node }
    }

    /// Handle for requests about key shares.
    pub(crate) fn keys(&self) -> KeysHandle {
        let cluster = Some((self.member.lock_hash, Arc::clone(&self.member.keys)));
        KeysHandle::new(self.path(), cluster, self.settings.verify_options(), Arc::clone(&self.installation))
    }

    /// Handle of the cluster's settings. Without own settings, that of the node.
    pub(crate) fn settings(&self, of_node: &SettingsHandle) -> SettingsHandle {
        match self.of_node.clone() {
            None => of_node.clone(),
            Some(node) => SettingsHandle::of_cluster(self.path(), node, self.settings.clone()),
        }
    }

    /// Checks that the beacon nodes follow the cluster's network.
    pub(crate) fn check_network(&self, spec: &ChainSpec) -> Result<(), RunError> {
        let cluster = self.member.fork_version;
        match spec.forks.forks().first().map(|genesis| genesis.version) {
            Some(chain) if chain != cluster => Err(RunError::OtherNetwork { cluster, chain }),
            _ => Ok(()),
        }
    }

    /// Opens the signing history and the network. The result is ready to perform duties.
    pub(crate) async fn start(
        self,
        (beacon, spec): (Arc<BeaconNodes>, Arc<ChainSpec>),
        (observer, metrics): (Arc<dyn Observer>, Metrics),
        status: &StatusService,
    ) -> Result<RunningCluster, RunError> {
        let Self { folder, settings, member, mut peers, guard, installation, signing, .. } = self;
        let ClusterMember {
            identity,
            mut cluster,
            keyring: _,
            operators,
            lock_hash,
            facts,
            uuid,
            keys,
            stake,
            fork_version,
        } = member;
        let options = settings.verify_options();
        let marker = RollbackMarkerFile::of(&installation, lock_hash, cluster.me.share())?;
        let epoch = epoch_at(&spec, clock::now());
        let ssv = ssv_network(fork_version).zip(settings.execution_client.clone());
        let changed = PreviousCluster::read(folder.path());
        let request = OpenHistory {
            knows_previous: changed.is_some(),
            chain: Chain::from(&*spec),
            marker: marker.mark().cloned(),
            epoch,
            now: clock::now(),
            registered: match &ssv {
                Some(_) => recall_registered(folder.path()),
                None => Registrations::Unwatched,
            },
        };
        let (results, protocol_events) = (TaskChannel::new(), TaskChannel::new());
        let signed = SigningCluster { results: results.sender.clone(), marker, spec: Arc::clone(&spec) };
        let opened = signing.open_history(request, signed).await?;
        let record = match opened {
            Ok(record) => record,
            Err(reason) => {
                // The next attempt needs the lock of the marker.
                signing.close().await?;
                return Err(RunError::Signer(reason));
            }
        };
        let history = (&record.history, record.last_agreed);
        let gate = SigningGate::new(
            |now| StartupCheckTask::new((&cluster, &spec), history, now),
            record.stopped.clone(),
        );
        let consensus_guard = ConsensusGuard::new(spec.slot_at(clock::now()));
        let events = status.events.of(lock_hash);
        events.send(ClusterEvent::SignedElsewhere(record.stopped));
        events.send(ClusterEvent::SsvRead(record.knows_registered));
        let epoch_ms = spec.slot_ms().saturating_mul(spec.slots_per_epoch());
        if let Some(start) = changed.and_then(|previous| previous.planned_start(epoch_ms)) {
            events.send(ClusterEvent::PlannedStart(start));
        }

        let identities = (lock_hash, &cluster, operators.as_slice());
        let place = (folder.path(), &installation);
        let mut peer_protocols = PeerProtocols::open(place, identities, &settings, &spec, &events);
        peer_protocols.switch.follow(Arc::clone(&beacon), status.watch());
        let own_chain = OwnChain { statuses: beacon.status(), spec: Arc::clone(&spec) };
        peer_protocols.peer_info.report_chain(own_chain);
        peer_protocols.duty_accounts.open(AccountSource {
            duties: status.duty_finder(),
            settings: status.settings.clone(),
            agreed: DisclosureSettings::load(folder.path()).announced,
        });
        let protocols = [protocols(cluster.validators.len()).as_slice(), &peer_protocols.protocols()].concat();
        let longest = protocols.iter().map(|protocol| protocol.max_frame_bytes).max().unwrap_or_default();
        let guests = OperatorIndex::all(u8::MAX).skip(operators.len()).zip(peer_protocols.switch.guests(&spec));
        peers.extend(guests.map(|(operator, key)| PeerConfig {
            operator,
            public_key: key.to_bytes(),
            addresses: Vec::new(),
        }));
        let terms = settings.proposal_terms(folder.path());
        let config = HostConfig {
            secret_key: identity.to_bytes(),
            listen: settings.listen,
            quic: settings.quic,
            map_ports: settings.map_ports,
            peers,
            relays: settings.relays.clone(),
            protocols,
            agent: concat!("hearth/", env!("CARGO_PKG_VERSION")).into(),
            timing: hearth_p2p::Timing::default(),
            // A peer can fill the memory with at most two messages of the longest kind.
            limits: hearth_p2p::Limits { inbound_bytes_per_peer: 2 * longest, ..hearth_p2p::Limits::default() },
        };
        let client = settings.validator_api.map(|_| {
            events.send(ClusterEvent::HasValidatorClient);
            ClientHandle::new(&cluster, (Arc::clone(&beacon), Arc::clone(&spec)), results.sender.clone())
        });
        let api = settings.validator_api.map(|address| (address, settings.validator_api_token));
        let started = start_services(config, api.zip(client.as_ref())).await;
        let ((host, network), serving) = match started {
            Ok(started) => started,
            Err(error) => {
                // The next attempt opens the signing history again.
                signing.close().await?;
                return Err(error);
            }
        };

        let query = RelayQuery::new(lock_hash.as_bytes(), &uuid);
        let finding = find_relays(&host, &settings.relays, &query);

        let record = RecordHandle::new(
            signing.others(),
            results.sender.clone(),
            folder.slashing(),
            keys,
            Arc::clone(&spec),
        );
        let exits = ExitHandle::new(folder.path(), cluster.validators.keys().copied(), results.sender.clone());
        exits.resume();
        let received_exits = ReceivedExits::in_folder(folder.path());
        let kept = received_exits.read(&cluster, &DutyGater::new(&spec, clock::now()));
        // The channel is still almost empty.
        let _room = results.sender.try_send(TaskResult::Input(Input::KeptExits(kept)));
        let link = Arc::new(crate::deposit::StakeLink::default());
        let watch = StakeWatch {
            plan: stake.clone(),
            beacon: Arc::clone(&beacon),
            spec: Arc::clone(&spec),
            status: events.clone(),
            link: Arc::clone(&link),
        };
        let commands = PeerProtocolsHandle::new(protocol_events.sender.clone());
        let hands = (commands.clone(), events.clone());
        let deposits = DepositHandle::new(folder.path(), cluster.operators, hands, link);
        let descriptions = DescriptionsHandle::new(folder.path(), cluster.operators, events.clone());
        let mut watching = JoinSet::new();
        watching.spawn(watch.run());
        let own = (lock_hash, cluster.me.share().get());
        let destroyed = peer_protocols.switch.destroyed();
        let disclosure = DisclosureHandle::new(folder.path(), own, destroyed, events.clone());
        watching.spawn(disclosure.clone().run(status.watch(), commands.clone()));
        let identities = (lock_hash, &cluster, &*spec);
        let charter = CharterHandle::new(folder.path(), identities, commands.clone(), status.history());
        let charter = Arc::new(charter);
        watching.spawn(Arc::clone(&charter).run(status.watch(), events.clone(), metrics.clone()));
        let (coordination, absence) = AbsenceTask::new(CoordinatedCluster {
            id: lock_hash,
            me: cluster.me,
            operators: cluster.operators,
            needed: operators_needed(cluster.operators, facts.needed),
            spec: Arc::clone(&spec),
            beacon: Arc::clone(&beacon),
            driver: results.sender.clone(),
            peers: commands.clone(),
            notes: peer_protocols.operator_notes(),
            view: status.watch(),
            history: status.history(),
            events: events.clone(),
            metrics: metrics.clone(),
        });
        status.absences.add(lock_hash, absence.clone());
        watching.spawn(coordination.run());
        let informing = ContactTask {
            cluster: lock_hash,
            me: cluster.me,
            contacts: status.contacts.clone(),
            view: status.watch(),
            notes: peer_protocols.operator_notes(),
            events: events.clone(),
        };
        watching.spawn(informing.run());
        let registrations = RegistrationFile::in_folder(folder.path(), fork_version);
        let registration_watch = RegistrationWatch {
            file: registrations.clone(),
            pause: Duration::from_millis(spec.slot_ms()),
            driver: results.sender.clone(),
        };
        watching.spawn(registration_watch.run());
        if let Some(source) = ssv {
            let watch = SsvWatch {
                source,
                folder: folder.path().to_owned(),
                validators: cluster.validators.keys().copied().collect(),
                spec: Arc::clone(&spec),
                signing: signing.others(),
                driver: results.sender.clone(),
                events: events.clone(),
                metrics: metrics.clone(),
                removal: REMOVAL,
                found: Mutex::default(),
            };
            watching.spawn(watch.run());
        }
        let identity = Arc::new(identity);
        let obol_api = Arc::new(ObolApi {
            settings: status.settings.clone(),
            options,
            folder: folder.path().to_owned(),
            id: lock_hash,
            identity: Arc::clone(&identity),
            cluster: cluster.clone(),
            plan: stake,
            registrations: registrations.clone(),
            spec: Arc::clone(&spec),
            signing: signing.others().into(),
        });
        // Each message has all exits of an epoch.
        let (signed_exits, exits_to_exchange) = mpsc::channel(1);
        watching.spawn(Arc::clone(&obol_api).exchange_exits(exits_to_exchange, results.sender.clone()));
        watching.spawn(Arc::clone(&obol_api).follow_fee_recipients());
        let handles = RunningHandles {
            record,
            exits,
            disclosure,
            absence,
            deposits,
            descriptions,
            obol_api,
            charter,
            peer_protocols: commands,
        };
        status.set_running(lock_hash, handles);
        if let Some((agreed, agreed_s)) = peer_protocols.fee_recipient.agreed() {
            cluster.pay(agreed, agreed_s);
            events.send(ClusterEvent::FeeRecipients(cluster.fee_recipients()));
        }

        if settings.builders && settings.builder_urls.is_empty() {
            events.send(ClusterEvent::LacksBuilders);
        }

        let infosync = InfosyncHandle::new(&cluster, &operators, &spec, settings.builders);
        let evidence = EvidenceFolder::in_folder(folder.path(), lock_hash, Arc::new(cluster.clone()));
        let (me, size, validators) = (cluster.me, cluster.operators, cluster.validators.len());
        let listening = host.listen_addresses();
        tracing::info!(operator = me.share().get(), validators, cluster = facts.name, ?listening, "ready");
        let driver = Driver {
            workflow: Workflow::new(cluster.clone(), ChainSpec::clone(&spec), ObolProtocol::default())
                .on_leader_mismatch(settings.if_leader_differs)
                .on_builders(settings.builders)
                .with_terms(terms),
            consensus: Consensus::new(ConsensusCodec::new(operators), consensus_guard, settings.early_votes),
            infosync,
            local: LocalOperator::new(lock_hash, identity, cluster),
            spec,
            beacon,
            network: Network::new(host, network, size),
            signing,
            task_monitor: status.task_monitor.clone(),
            client,
            results,
            message_store: MessageStore::new(evidence, received_exits, registrations, signed_exits),
            replaced: None,
            peer_protocols,
            protocol_events,
            gate,
            drill: None,
            metrics,
            observer,
            events,
        };
        driver.observe(&NodeEvent::Started { operator: me, validators, listening });
        Ok(RunningCluster {
            driver,
            name: facts.name,
            guards: ClusterGuards {
                _guard: guard,
                _folder: folder,
                _finding: finding,
                _watching: watching,
                _serving: serving,
            },
        })
    }
}

/// Cluster that is ready to perform duties.
pub(crate) struct RunningCluster {
    pub(crate) driver: Driver,
    pub(crate) name: String,
    pub(crate) guards: ClusterGuards,
}

/// Locks and tasks of a running cluster. Drop them only after all its work has ended.
pub(crate) struct ClusterGuards {
    _guard: Option<KeyGuard>,
    _folder: Arc<DataFolder>,
    /// Looks up relay addresses.
    _finding: JoinSet<()>,
    /// Follow the deposit and registrations in SSV Network on the chain, and later fee recipients.
    _watching: JoinSet<()>,
    /// Serves the validator API.
    _serving: Option<DropGuard>,
}

/// Refuses key shares that were replaced.
fn refuse_replaced(folder: &Path, replacement: Option<Replacement>) -> Result<(), RunError> {
    match replacement {
        Some(_) => Err(RunError::Replaced(folder.to_owned())),
        None => Ok(()),
    }
}

fn start_signer(place: &SignerPlace, folder: &Path) -> Result<SigningThread, RunError> {
    SigningThread::start(place, folder)
        .map_err(|source| RunError::System { what: "starting the signing thread".into(), source })
}

/// Lets a signer open the key shares. Returns a warning about copies of their files, if there are any.
async fn request_shares(signing: &SigningThread, shares: OpenShares) -> Result<Option<String>, RunError> {
    signing.request(shares).await?.map_err(RunError::Signer)
}

/// Request to open the key shares of this operator.
fn shares_of(member: &ClusterMember) -> OpenShares {
    let Cluster { me, validators, .. } = &member.cluster;
    let key = |share: &PublicKey| ValidatorPubkey::new(share.to_bytes());
    let validators = validators.iter().map(|(validator, keys)| PublicShares {
        validator: *validator,
        shares: keys.shares.iter().map(key).collect(),
        credentials: member.stake.withdrawal_credentials(validator),
    });
    OpenShares { own: me.share(), validators: validators.collect() }
}

/// Starts the connections with the other operators, and the validator API if there is one.
async fn start_services(
    config: HostConfig,
    api: Option<((SocketAddr, Option<Secret>), &ClientHandle)>,
) -> Result<((Host, Events), Option<DropGuard>), RunError> {
    // Has its own stop signal, because the last duty still needs the peers.
    let network = hearth_p2p::start(config, CancellationToken::new()).await?;
    let Some(((address, token), client)) = api else { return Ok((network, None)) };
    let failed = |source| RunError::System { what: format!("serving the validator API on {address}"), source };
    Ok((network, Some(client.serve(address, token).await.map_err(failed)?)))
}

/// Runs blocking work without delaying signals.
async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, RunError> {
    let failed = |error: tokio::task::JoinError| RunError::System {
        what: "starting".into(),
        source: std::io::Error::other(error),
    };
    tokio::task::spawn_blocking(work).await.map_err(failed)
}

fn peers(member: &ClusterMember, settings: &Settings) -> Result<Vec<PeerConfig>, RunError> {
    let (me, operators) = (member.cluster.me, member.operators.len());
    let unknown = |number: &u8| usize::from(*number) > operators || *number == me.share().get();
    if let Some(number) = settings.peers.keys().copied().find(unknown) {
        return Err(RunError::NoSuchPeer { number, operators, me: me.share().get() });
    }
    let all = OperatorIndex::all(member.cluster.operators).zip(&member.operators);
    let others = all.filter(|(operator, _)| *operator != me);
    Ok(others
        .map(|(operator, key)| PeerConfig {
            operator,
            public_key: key.to_bytes(),
            addresses: settings.peers.get(&operator.share().get()).cloned().unwrap_or_default(),
        })
        .collect())
}

/// Numbers of the operators that this node cannot reach, because neither side has an address or a relay.
fn unreachable_operators(peers: &[PeerConfig], settings: &Settings) -> Vec<u8> {
    if !(settings.listen.is_empty() && settings.relays.is_empty()) {
        return Vec::new();
    }
    let without_address = peers.iter().filter(|peer| peer.addresses.is_empty());
    without_address.map(|peer| peer.operator.share().get()).collect()
}

/// Warns if the validator API of a cluster has no token, but its node has one. The node's token does not apply,
/// because a validator client without it would stop working.
fn warn_of_unused_token(path: &Path, settings: &Settings, of_node: Option<&Settings>) {
    let is_open = settings.validator_api.is_some() && settings.validator_api_token.is_none();
    if is_open && of_node.is_some_and(|node| node.validator_api_token.is_some()) {
        tracing::warn!(
            folder = %path.display(),
            remedy = "set validator-api-token in settings.toml of this folder and in the validator client",
            "validator API of this cluster has no token"
        );
    }
}

#[cfg(all(test, unix))]
mod tests;
