//! Starts an SSV operator, in two steps. [`OpenOperator::open`] starts the signer, which holds the
//! operator's key. [`OpenOperator::start`] then opens the signing history and the ports, and wires
//! up gossip, the event loop, the key ceremony server and the *registry* (our copy of SSV's
//! contract state).
//!
//! The operator is one of the node's *runners*, like each of its Obol clusters. If it fails, it
//! restarts without affecting the others.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use hearth_beacon::{ChainEvent, NodeUrl, block_on};
use hearth_home::{RollbackMarkerFile, clock};
use hearth_monitor::inclusion::ChainListener;
use hearth_monitor::optional_port::OptionalPort;
use hearth_monitor::{Observer, Services};
use hearth_p2p::PortMapping;
use hearth_runtime::{DriverError, TaskMonitor, Tasks};
use hearth_settings::Settings;
use hearth_signer_process::{
    OpenHistory, OpenOperatorKey, Registrations, SignerHandle, SignerPlace,
};
use hearth_slashing_data::RunningHistory;
use hearth_ssv::ceremony::OperatorNetwork;
use hearth_ssv::{OperatorId, OperatorPublicKey};
use hearth_ssv_duties::{
    Input, MAX_BUILDER_REQUESTS, MessageValidator, OperatorConfig, ValidationResult, wire,
};
use hearth_ssv_gossip::{self as gossip, Gossip};
use hearth_ssv_registry::{Pace, Part, Reader, Registry, Source};
use hearth_types::{ChainSpec, ClusterId, ForkVersion, OperatorIndex, SsvNetwork};
use sha2::{Digest, Sha256};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::ceremony_server::{SeatSigner, serve_ceremonies};
use crate::error::{OperatorError, refused};
use crate::event::{Event, Events, Queue, queue};
use crate::event_loop::EventLoop;
use crate::folder::open_signer;
use crate::home_seat::{Listing, SeatSource};
use crate::operator::Operator;
use crate::registry::RegistrySubscriber;
use crate::signing_history::running_operator_history;
use crate::status_reporter::StatusReporter;
use crate::{chain_facts, folder, fork_check};

/// An operator whose signer has opened its key, but that doesn't sign anything yet.
pub struct OpenOperator {
    folder: PathBuf,
    settings: Settings,
    place: SignerPlace,
    registry: Registry,
    key: OperatorPublicKey,
    /// The mutex is never locked. It's only there so that this struct can be shared between
    /// threads.
    parts: Mutex<Parts>,
}

struct Parts {
    signer: SignerHandle,
    /// Why the signer runs inside the node, if it couldn't be started as a separate process.
    in_process_signer_reason: Option<String>,
    marker: RollbackMarkerFile,
    events: Events,
    queue: Queue,
}

/// An operator that has opened its ports, with the handles that the rest of the node needs.
pub struct RunningOperator {
    /// To be called with the beacon nodes' chain events.
    pub listener: ChainListener,
    /// Handles the user's commands for the signing history.
    pub history: RunningHistory,
    /// Lets [`crate::HomeSeat`] see the operator's entry in the registry.
    pub seat: SeatSource,
    /// Performs the duties until the operator is stopped or fails.
    pub work: BoxFuture<'static, Result<(), DriverError>>,
}

impl OpenOperator {
    /// Opens the operator in this folder.
    pub async fn open(
        folder: PathBuf,
        settings: Settings,
        place: SignerPlace,
        registry: Registry,
    ) -> Result<Self, OperatorError> {
        if settings.execution_client.is_none() {
            return Err(OperatorError::NoExecutionClient);
        }

        let open = move || {
            let (events, queue) = queue();
            let exit_events = events.clone();
            let on_signer_exit = move || exit_events.send(Event::End(Err(DriverError::Signer)));
            let (signer, signer_in_node, key) =
                open_signer(&place, &folder, OpenOperatorKey::ForDuties, on_signer_exit)?;

            // A marker file is named after a cluster and a share index. The operator has neither,
            // so it uses its own id and the highest index.
            let marker = RollbackMarkerFile::open(
                &place.installation,
                runner_id(&key),
                OperatorIndex::MAX.share(),
            )?;
            Ok(Self {
                folder,
                settings,
                place,
                registry,
                key,
                parts: Mutex::new(Parts {
                    signer,
                    in_process_signer_reason: signer_in_node,
                    marker,
                    events,
                    queue,
                }),
            })
        };
        spawn_blocking(open).await.map_err(|_| DriverError::Fault)?
    }

    /// The id that identifies the operator among the node's runners. It's a hash of the public key.
    pub fn id(&self) -> ClusterId {
        runner_id(&self.key)
    }

    /// Opens the signing history and the ports. The duties end once `stop` is canceled.
    pub async fn start(
        self,
        services: Services,
        observer: Arc<dyn Observer>,
        stop: CancellationToken,
    ) -> Result<RunningOperator, OperatorError> {
        let Self { folder, settings, place, registry, key, parts } = self;
        let Parts {
            mut signer,
            in_process_signer_reason: signer_in_node,
            mut marker,
            events,
            queue,
        } = parts.into_inner().unwrap_or_else(PoisonError::into_inner);
        let Services { spec, beacon, host, events: status, task_monitor, .. } = services;
        // SSV's protocol has no duties after Izar, so the operator treats it as an unknown fork.
        let spec = Arc::new(spec.until_izar());

        let genesis = spec.forks.forks().first().ok_or(OperatorError::NoNetwork)?.version;
        let network = find_ssv_network(genesis, &settings).ok_or(OperatorError::NoNetwork)?;
        fork_check::log_mismatch(&spec, &settings.ssv.networks(), &network);
        let ceremony_network = OperatorNetwork::new(genesis, &network);

        let url: NodeUrl =
            settings.execution_client.as_deref().unwrap_or_default().parse().map_err(refused)?;
        let part = Part::Operator { folder: folder.clone(), key: key.clone() };
        let reader =
            Reader::new(&registry, part, Source { url, network }, Pace::Node).map_err(refused)?;

        let message_validator =
            MessageValidator::new(Arc::clone(&spec), network.domain, network.fork);
        let message_validator = Arc::new(Mutex::new(message_validator));
        let config = gossip_config(&folder, &settings, network, &spec)?;
        let judge = gossip_validation_callback(Arc::clone(&message_validator), events.clone());

        let now = clock::now();
        let epoch = spec.epoch_of(spec.slot_at(now).unwrap_or_default());
        let open_history = OpenHistory {
            chain: (&*spec).into(),
            marker: marker.mark().cloned(),
            epoch,
            now,
            registered: Registrations::Unwatched,
            knows_previous: false,
        };

        let terms = settings.ssv_proposal_terms();
        if terms.builders.len() > MAX_BUILDER_REQUESTS {
            tracing::warn!(asked = MAX_BUILDER_REQUESTS, "too many builders for a committee");
        }
        let operator_config = OperatorConfig {
            domain: network.domain,
            terms,
            registration_gas_limit: settings.gas_limit,
            builders: settings.builders,
        };

        // Calls to the signer block, so this part runs on another thread.
        let chain_spec = Arc::clone(&spec);
        let open = move || {
            let gossip = Gossip::start(config, judge)?;
            let opened = signer.call(open_history)?.map_err(refused)?;

            // The history also grows while the operator is waiting, but the marker must only show
            // when it was last used for signing.
            let mark = opened.history.mark.clone().until_last_use(marker.mark());
            let last_used = mark.signed;
            marker.replace_marker(mark);
            let operator =
                Operator::new(chain_spec, operator_config, signer, opened, last_used, now)?;
            Ok::<_, OperatorError>((gossip, operator, marker))
        };
        let (gossip, operator, marker) =
            spawn_blocking(open).await.map_err(|_| DriverError::Fault)??;
        tracing::info!(
            network = network.name,
            address = gossip.status().borrow().address,
            "running an operator of SSV Network"
        );

        let (directory, directory_receiver) = watch::channel(Arc::default());
        let (number, number_receiver) = watch::channel(None);
        let listing = watch::Sender::new(Listing::syncing(0));
        let seat = SeatSource { listing: listing.subscribe(), network: ceremony_network };

        let mut tasks = Tasks::new(&task_monitor);
        let state = (
            Arc::clone(&spec),
            Arc::clone(&beacon),
            directory_receiver,
            Arc::clone(&message_validator),
        );
        tasks.start("the reading of duties in SSV Network", state, |state| {
            let (spec, beacon, directory_receiver, message_validator) = state.clone();
            Box::pin(chain_facts::keep_up_to_date(
                spec,
                beacon,
                directory_receiver,
                message_validator,
            ))
        });
        map_gossip_ports(&settings, &mut tasks);

        // The tasks under this monitor can't be restarted one by one. If one panics, the whole
        // runner ends, and is restarted with an alert.
        let runner_monitor = TaskMonitor::default();
        let mut ceremonies = None;
        if let Some(address) = settings.ssv.ceremonies {
            let is_needed = settings.needs_address(address, true);
            let port =
                OptionalPort::bind("key ceremonies", address, is_needed, status.node().clone())
                    .await;
            let is_open = CancellationToken::new();
            map_ceremony_port(&settings, address.port(), is_open.clone(), &mut tasks);

            let folder = folder.clone();
            let stop = stop.clone();
            let server = runner_monitor.spawn_finite("the key ceremonies", async move {
                let listener = port.opened().await;
                is_open.cancel();
                run_ceremony_server(
                    place,
                    folder,
                    ceremony_network,
                    number_receiver,
                    listener,
                    stop,
                )
                .await;
            });
            ceremonies = Some(AbortOnDropHandle::new(server));
        }

        let subscriber = RegistrySubscriber::new(
            &folder,
            Arc::clone(&spec),
            message_validator,
            directory,
            events.clone(),
        );
        let history = running_operator_history(events.clone(), Arc::clone(&spec), &folder);
        let event_loop = EventLoop {
            spec,
            marker,
            gossip,
            beacon,
            runtime: tokio::runtime::Handle::current(),
            task_monitor: runner_monitor.clone(),
            events: events.clone(),
            status: StatusReporter::new(
                host,
                status.node().clone(),
                observer,
                key.to_string(),
                signer_in_node,
                &settings,
                network,
            ),
            operator_id: number,
            listing,
        };

        let listener = chain_listener(events.clone());
        let work = async move {
            // Dropping these would end their tasks.
            let _kept = (tasks, ceremonies);
            run_threads(
                move || event_loop.run(operator, &queue, &task_monitor.monitor_loop()),
                subscriber,
                reader,
                &runner_monitor,
                &events,
                &stop,
            )
            .await
        };
        Ok(RunningOperator { listener, history, seat, work: work.boxed() })
    }
}

/// Runs the event loop (`duties`) and the registry on a thread each, until `stop` is canceled, one
/// of the threads ends, or a task of `runner_monitor` fails.
async fn run_threads(
    duties: impl FnOnce() -> Result<(), DriverError> + Send + 'static,
    subscriber: RegistrySubscriber,
    reader: Reader,
    runner_monitor: &TaskMonitor,
    events: &Events,
    stop: &CancellationToken,
) -> Result<(), DriverError> {
    let stop_registry = stop.child_token();
    let registry_guard = stop_registry.clone().drop_guard();
    let mut registry = spawn_blocking(move || {
        block_on(stop_registry.run_until_cancelled(Box::pin(subscriber.run(reader))))
    });
    let mut duties = spawn_blocking(duties);

    let outcome = tokio::select! {
        biased;
        () = stop.cancelled() => Ok(()),
        _ = &mut registry => Err(DriverError::Part("the registry of SSV Network")),
        part = runner_monitor.ended() => {
            // Stop the registry and wait for it, because a restart opens the same database.
            drop(registry_guard);
            let _ended = registry.await;
            Err(DriverError::Part(part))
        }
        outcome = &mut duties => {
            // Stop the registry and wait for it, because a restart opens the same database.
            drop(registry_guard);
            let _ended = registry.await;
            return outcome.unwrap_or(Err(DriverError::Fault));
        }
    };

    // The event loop is still running, so tell it to end.
    events.send(Event::End(outcome));
    duties.await.unwrap_or(Err(DriverError::Fault))
}

/// Whether to ask the router to forward the operator's ports.
const fn maps_ports(settings: &Settings) -> bool {
    settings.map_ports && !settings.ssv.listen.ip().is_loopback()
}

fn map_gossip_ports(settings: &Settings, tasks: &mut Tasks) {
    let mut ports = vec![settings.ssv.listen.port(), settings.ssv.discovery_port];
    ports.retain(|port| *port != 0);

    if maps_ports(settings) {
        tasks.start("the port mapping of the SSV operator", ports, |ports| {
            Box::pin(PortMapping::for_other_program(ports).keep())
        });
    }
}

/// Has the router forward the port for key ceremonies once `is_open` is canceled. Until then, the
/// port may belong to another program, which mustn't be exposed to the internet.
fn map_ceremony_port(
    settings: &Settings,
    port: u16,
    is_open: CancellationToken,
    tasks: &mut Tasks,
) {
    if maps_ports(settings) && port != 0 {
        tasks.start("the port mapping for key ceremonies", (port, is_open), |(port, is_open)| {
            Box::pin(async move {
                is_open.cancelled().await;
                PortMapping::for_other_program(&[*port]).keep().await;
            })
        });
    }
}

fn runner_id(key: &OperatorPublicKey) -> ClusterId {
    ClusterId::new(Sha256::digest(key.as_str()).into())
}

/// The SSV network on the beacon nodes' chain. If Hearth doesn't know that chain, a private SSV
/// network from the settings supplies the chain id.
fn find_ssv_network(genesis: ForkVersion, settings: &Settings) -> Option<SsvNetwork> {
    let networks = settings.networks();
    let known_chain_id = networks.by_fork_version(genesis).map(|network| network.chain_id);
    let configured_chain_id = settings.ssv.network.map(|network| network.chain_id);
    settings.ssv.network_on(known_chain_id.or(configured_chain_id)?)
}

/// Source: the public settings of each network in Anchor, and ssv-network.md 1.
fn public_boot_nodes(network: &SsvNetwork) -> &'static str {
    match network.name {
        "mainnet" => include_str!("boot_nodes/mainnet.txt"),
        "hoodi" => include_str!("boot_nodes/hoodi.txt"),
        _ => "",
    }
}

fn gossip_config(
    folder: &Path,
    settings: &Settings,
    network: SsvNetwork,
    spec: &ChainSpec,
) -> Result<gossip::Config, OperatorError> {
    let ssv = &settings.ssv;
    let boot_nodes = public_boot_nodes(&network)
        .lines()
        .map(str::to_owned)
        .chain(ssv.boot_nodes.clone())
        .collect();
    Ok(gossip::Config {
        secret_key: folder::network_key(folder)?,
        domain: network.domain,
        listen: ssv.listen,
        discovery: (ssv.discovery_port != 0).then_some(gossip::Discovery {
            port: ssv.discovery_port,
            address: ssv.public_ip,
            boot_nodes,
        }),
        peers: ssv.peers.clone(),
        epoch: Duration::from_millis(spec.slot_ms().saturating_mul(spec.slots_per_epoch())),
        max_bytes: wire::MAX_MESSAGE_BYTES,
        has_forked: Arc::new(move || network.has_forked(clock::now())),
    })
}

/// Builds the callback that validates each gossip message. It also queues the messages for our own
/// committees for the event loop.
fn gossip_validation_callback(
    message_validator: Arc<Mutex<MessageValidator>>,
    events: Events,
) -> gossip::Judge {
    Box::new(move |peer, subnet, bytes| {
        let (verdict, message) = message_validator
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .validate(clock::now(), peer, subnet, bytes);
        if let Some(message) = message {
            events.try_send_gossip(message);
        }

        if verdict != ValidationResult::Accept {
            tracing::debug!(?verdict, subnet, "message not relayed");
        }
        match verdict {
            ValidationResult::Accept => gossip::MessageVerdict::Accept,
            ValidationResult::Ignore(_) => gossip::MessageVerdict::Ignore,
            ValidationResult::Reject(_) => gossip::MessageVerdict::Reject,
        }
    })
}

fn chain_listener(events: Events) -> ChainListener {
    Arc::new(move |event| match event {
        ChainEvent::BlockCame(slot) => events.send(Event::Input(Input::BlockArrived(slot))),
        ChainEvent::ProposersChanged => events.send(Event::Input(Input::ProposersChanged)),
        ChainEvent::Head(slot, root) => events.send(Event::Input(Input::Head(slot, root))),
    })
}

/// Serves key ceremonies once the registry has the operator's id. The ceremonies get their own
/// signer, so that they never delay a duty.
async fn run_ceremony_server(
    place: SignerPlace,
    folder: PathBuf,
    network: OperatorNetwork,
    mut number_receiver: watch::Receiver<Option<OperatorId>>,
    listener: tokio::net::TcpListener,
    stop: CancellationToken,
) {
    let Ok(Some(number)) = number_receiver.wait_for(Option::is_some).await.map(|number| *number)
    else {
        return;
    };
    let serve = async {
        let signer = SeatSigner::open(place, folder, number, network).await?;
        serve_ceremonies(signer, listener, stop).await.map_err(refused)
    };
    if let Err(error) = serve.await {
        tracing::error!(%error, "cannot take part in key ceremonies");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_in_boot_nodes_are_valid_records() {
        for name in ["mainnet", "hoodi"] {
            for record in public_boot_nodes(&SsvNetwork::by_name(name).unwrap()).lines() {
                gossip::read_boot_node(record).unwrap();
            }
        }
    }
}
