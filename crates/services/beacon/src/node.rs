//! The client for a single beacon node, with a method for each Beacon API endpoint (route).
//!
//! This file has the endpoints for the node's status, attestations and blocks. Those
//! for other duties are in `service`, and those added by the Gloas fork are in `payload`. Choosing
//! between several nodes is left to [`BeaconNodes`](crate::BeaconNodes).

mod headers;
mod identity;
mod payload;
mod service;
mod validators;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt as _;
use hearth_types::{
    AttestationData, AttesterDuty, ChainSpec, Epoch, ForkName, Root, SingleAttestation, Slot,
    ValidatorIndex, ValidatorSignature,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use crate::absent_routes::{AbsentRoutes, OptionalRoute, Request};
use crate::batch::Rejection;
use crate::block_id::BlockId;
use crate::check;
use crate::error::{BeaconError, Problem, WrongAnswer, short};
use crate::failing::FailingRoutes;
use crate::heads::HeadEvent;
use crate::http::{Http, NoTrustRoots, Route, Timeouts};
use crate::old_states::OldStates;
use crate::queue_reads::QueueReads;
use crate::retry::REPORT_LEAD;
use crate::shared_reads::SharedReads;
use crate::url::{NodeUrl, RedactedUrl};
use crate::validator_lookup::StoredIndices;
use crate::wire::{self, Block, Committee, Config, Genesis, ScheduleEntry, Syncing};
pub(crate) use identity::Identity;
pub use payload::DRAFT_MISMATCH;
pub(crate) use service::{BlockOrder, PROPOSERS, is_already_known};

/// One beacon node. Its methods return data that was decoded and checked against the request.
/// [`BeaconNodes`](crate::BeaconNodes) checks whether the node is on our chain.
///
/// Every method sends one request, or as many as its doc says, within the limits of [`Timeouts`].
/// Dropping its future cancels the request. Errors name the node, the route and the reason.
#[derive(Clone, Debug)]
pub struct BeaconNode {
    http: Arc<Http>,
    timeouts: Timeouts,
    /// Set on a copy that serves one request of a duty.
    duty_request: Option<Arc<DutyRequest>>,
    /// The duty endpoints that keep failing.
    failing_routes: Arc<FailingRoutes>,
    /// The root of the last block that the node built with a builder's bid, and that builder's URL.
    /// The node needs the URL back when the signed block is published.
    builder: Arc<Mutex<Option<(Root, String)>>>,
    /// The node's chain and version, cached between health checks.
    identified: Arc<Mutex<Option<identity::IdentityReading>>>,
    /// How many connections had been lost when the node last proved its chain.
    confirmed_losses: Arc<AtomicU64>,
    /// The optional endpoints that the node doesn't support.
    pub(crate) absent_routes: Arc<AbsentRoutes>,
    /// How well the node serves historical states.
    pub(crate) old_states: Arc<OldStates>,
    /// Coordinates downloads of the deposit queue.
    pub(crate) queue_reads: Arc<QueueReads>,
    /// Caches of blocks and committees.
    pub(crate) shared_reads: Arc<SharedReads>,
    pub(crate) stored_indices: Arc<StoredIndices>,
    /// Held while registrations are read, so that the node never encodes two states at once.
    pub(crate) registration_reads: Arc<tokio::sync::Mutex<()>>,
    /// The chain's slot according to the node's last sync status.
    reported_slot: Arc<AtomicU64>,
}

/// What all attempts of a duty's request at one node have in common.
#[derive(Debug)]
struct DutyRequest {
    deadline: Instant,
    slot_duration: Duration,
    refusals: AtomicU64,
}

pub(crate) const KIB: usize = 1 << 10;
const GENESIS: Route = Route { name: "/eth/v1/beacon/genesis", limit_bytes: 16 * KIB };
// Mainnet's is 10 KiB; the blob schedule grows with time.
pub(crate) const CONFIG: Route = Route { name: "/eth/v1/config/spec", limit_bytes: 256 * KIB };
const SCHEDULE: Route = Route { name: "/eth/v1/config/fork_schedule", limit_bytes: 64 * KIB };
const VERSION: Route = Route { name: "/eth/v1/node/version", limit_bytes: 16 * KIB };
const CLIENTS: Route = Route { name: "/eth/v2/node/version", limit_bytes: 16 * KIB };
const NETWORK_IDENTITY: Route = Route { name: "/eth/v1/node/identity", limit_bytes: 64 * KIB };
const SYNCING: Route = Route { name: "/eth/v1/node/syncing", limit_bytes: 16 * KIB };
const ATTESTATION_DATA: Route =
    Route { name: "/eth/v1/validator/attestation_data", limit_bytes: 16 * KIB };
// For the event stream, the limit applies to each line.
const EVENTS: Route = Route { name: "/eth/v1/events", limit_bytes: 16 * KIB };
const POOL: Route = Route { name: "/eth/v2/beacon/pool/attestations", limit_bytes: 64 * KIB };
// A block can have 10 MiB of transactions, which take twice that in hex.
pub(crate) const BLOCK: Route =
    Route { name: "/eth/v2/beacon/blocks/{block_id}", limit_bytes: 32 * KIB * KIB };
// With two million validators, a slot's committees have 62,500 members of a dozen bytes each.
pub(crate) const COMMITTEES: Route =
    Route { name: "/eth/v1/beacon/states/{slot}/committees", limit_bytes: 4 * KIB * KIB };

pub(crate) const VALIDATORS: &str = "/eth/v1/beacon/states/head/validators";
pub(crate) const DUTIES: &str = "/eth/v1/validator/duties/attester/{epoch}";

/// Returns a route whose size limit grows with `asked`, the number of requested validators. An
/// entry takes about 500 bytes, or twice that with white space.
pub(crate) const fn per_validator(name: &'static str, asked: usize) -> Route {
    Route { name, limit_bytes: 16 * KIB + asked.saturating_mul(2 * KIB) }
}

/// Validators per `POST` request, which makes a body of 100 kB.
pub(crate) const KEYS_PER_POST: usize = 1_000;

impl BeaconNode {
    /// Creates a client for the node at `url`. Sends nothing.
    ///
    /// Errors: an `https` URL on a system without certificates.
    pub fn new(url: NodeUrl, timeouts: Timeouts) -> Result<Self, NoTrustRoots> {
        let http = Arc::new(Http::new(url)?);
        Ok(Self {
            http,
            timeouts,
            duty_request: None,
            failing_routes: Arc::default(),
            builder: Arc::default(),
            identified: Arc::default(),
            confirmed_losses: Arc::default(),
            absent_routes: Arc::default(),
            old_states: Arc::default(),
            queue_reads: Arc::default(),
            shared_reads: Arc::default(),
            stored_indices: Arc::default(),
            registration_reads: Arc::default(),
            reported_slot: Arc::default(),
        })
    }

    /// Returns a copy of this client for all attempts of a duty's request.
    pub(crate) fn for_duty(&self, spec: &ChainSpec, deadline: Instant) -> Arc<Self> {
        let slot_duration = Duration::from_millis(spec.slot_ms());
        let request = DutyRequest { deadline, slot_duration, refusals: 0.into() };
        Arc::new(Self { duty_request: Some(Arc::new(request)), ..self.clone() })
    }

    /// How many earlier attempts of this duty's request the node has refused. `None` outside a duty.
    pub(crate) fn refusals(&self) -> Option<u64> {
        Some(self.duty_request.as_ref()?.refusals.load(Ordering::Relaxed))
    }

    pub(crate) fn was_refused(&self) -> bool {
        self.refusals().is_some_and(|refusals| refusals > 0)
    }

    pub(crate) fn remember_refusal(&self) {
        if let Some(request) = &self.duty_request {
            request.refusals.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Returns a copy of this client that gives each query at least `timeout`.
    pub(crate) fn with_min_timeout(&self, timeout: Duration) -> Self {
        let timeouts = Timeouts { query: self.timeouts.query.max(timeout), ..self.timeouts };
        Self { timeouts, ..self.clone() }
    }

    /// Returns the timeout for a request: `usual`, or the time until the duty's deadline if that is
    /// longer. A duty waits for at most a slot, because the connection may be dead.
    fn request_timeout(&self, usual: Duration) -> Duration {
        let Some(request) = &self.duty_request else { return usual };
        let time_left = request.deadline.saturating_duration_since(Instant::now());
        usual.max(time_left.min(request.slot_duration).saturating_sub(REPORT_LEAD))
    }

    /// Returns the latest error of a duty endpoint that keeps failing, if there is one.
    pub(crate) fn failing_route(&self) -> Option<String> {
        self.failing_routes.lasting_error()
    }

    /// Address without credentials.
    pub fn name(&self) -> &RedactedUrl {
        self.http.name()
    }

    pub(crate) fn http(&self) -> &Http {
        &self.http
    }

    pub(crate) const fn timeouts(&self) -> Timeouts {
        self.timeouts
    }

    fn remember_builder(&self, block: Root, url: String) {
        *self.builder.lock().unwrap_or_else(PoisonError::into_inner) = Some((block, url));
    }

    /// Returns the URL of the builder whose bid this node used for a block.
    fn builder_of(&self, block: Root) -> Option<String> {
        let builder = self.builder.lock().unwrap_or_else(PoisonError::into_inner);
        builder
            .as_ref()
            .filter(|(built_block, _)| *built_block == block)
            .map(|(_, url)| url.clone())
    }

    /// `GET beacon/genesis`.
    pub async fn genesis(&self) -> Result<Genesis, BeaconError> {
        self.get(GENESIS, GENESIS.name, None, wire::data).await
    }

    /// `GET config/spec`.
    pub async fn config(&self) -> Result<Config, BeaconError> {
        self.get(CONFIG, CONFIG.name, None, wire::data).await
    }

    /// `GET config/fork_schedule`. `None` if the node does not have the route.
    pub async fn fork_schedule(&self) -> Result<Option<Vec<ScheduleEntry>>, BeaconError> {
        self.if_present(
            OptionalRoute::ForkSchedule,
            self.get(SCHEDULE, SCHEDULE.name, None, wire::data).boxed(),
        )
        .await
    }

    /// `GET node/version`, on one line of at most 200 characters.
    pub async fn version(&self) -> Result<String, BeaconError> {
        let version: wire::Version = self.get(VERSION, VERSION.name, None, wire::data).await?;
        Ok(short(&version.version))
    }

    /// `GET /eth/v2/node/version`, which also names the execution client. `None` if the node
    /// doesn't support it.
    pub(crate) async fn clients(&self) -> Result<Option<wire::Clients>, BeaconError> {
        self.if_present(
            OptionalRoute::ClientsV2,
            self.get(CLIENTS, CLIENTS.name, None, wire::data).boxed(),
        )
        .await
    }

    /// `GET node/identity`: the node's ID in Ethereum's peer-to-peer network. `None` if the node
    /// doesn't reveal it.
    pub(crate) async fn peer_id(&self) -> Option<String> {
        let identity: wire::NetworkIdentity =
            self.get(NETWORK_IDENTITY, NETWORK_IDENTITY.name, None, wire::data).await.ok()?;
        if identity.peer_id.is_empty() { None } else { Some(short(&identity.peer_id)) }
    }

    /// `GET node/syncing`. A node with a sync distance of zero counts as synced, whatever it
    /// reports. Grandine says that it's syncing while it backfills old blocks, which takes hours.
    pub async fn syncing(&self) -> Result<Syncing, BeaconError> {
        let syncing: Syncing = self.get(SYNCING, SYNCING.name, None, wire::data).await?;
        let slot = syncing.head_slot.saturating_add(syncing.sync_distance);
        self.reported_slot.store(slot.get(), Ordering::Relaxed);
        Ok(Syncing { is_syncing: syncing.is_syncing && syncing.sync_distance > 0, ..syncing })
    }

    /// `POST validator/duties/attester/{epoch}`. Nodes know duties up to one epoch ahead.
    ///
    /// Errors: also [`Problem::Optimistic`] when the node has not verified the block that decides
    /// the duties.
    pub async fn attester_duties(
        &self,
        spec: &ChainSpec,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<AttesterDuty>, BeaconError> {
        let route = per_validator(DUTIES, validators.len());
        let path = format!("/eth/v1/validator/duties/attester/{epoch}");
        let duties = self.post(route, &path, &validators, wire::duties).await?;
        check::attester_duties(spec, epoch, validators, duties)
            .map_err(|wrong| self.wrong_answer_error(DUTIES, wrong))
    }

    /// Records whether a duty request to `route` failed, and returns `outcome` unchanged. Only use
    /// this for duties that are due soon, because a healthy node may refuse requests about past
    /// epochs.
    pub(crate) fn record_duty_outcome<T>(
        &self,
        route: &'static str,
        outcome: Result<T, BeaconError>,
    ) -> Result<T, BeaconError> {
        // A request counts once, however often it's retried.
        if outcome.is_err() {
            if self.was_refused() {
                return outcome;
            }
            self.remember_refusal();
        }
        self.failing_routes.record_outcome(route, outcome)
    }

    /// `GET validator/attestation_data`.
    ///
    /// From Electra on, all committees attest to the same data, so this asks for committee 0. The
    /// parameter is optional from Gloas on, but Lighthouse still requires it. The response doesn't
    /// say whether the node is synced, so `GET node/syncing` is sent as well. That also gives
    /// the slot of the node's head, which is returned with the data.
    ///
    /// Errors: also [`Problem::Syncing`] and [`Problem::Optimistic`].
    pub async fn attestation_data(
        &self,
        spec: &ChainSpec,
        slot: Slot,
    ) -> Result<(AttestationData, Slot), BeaconError> {
        let data = async {
            let query = format!("slot={slot}&committee_index=0");
            self.get(ATTESTATION_DATA, ATTESTATION_DATA.name, Some(&query), wire::data).await
        };

        let data = tokio::try_join!(data, self.check_synced()).and_then(|(data, syncing)| {
            let data = check::attestation_data(spec, slot, data)
                .map_err(|wrong| self.wrong_answer_error(ATTESTATION_DATA.name, wrong))?;
            Ok((data, syncing.head_slot))
        });
        self.record_duty_outcome(ATTESTATION_DATA.name, data)
    }

    /// `POST beacon/pool/attestations` with the rules of `fork`. Returns the rejected entries. An
    /// entry that the node already had counts as accepted.
    ///
    /// Errors: no entry is known to be accepted.
    pub async fn submit_attestations(
        &self,
        fork: ForkName,
        attestations: &[SingleAttestation<ValidatorSignature>],
    ) -> Result<Vec<Rejection>, BeaconError> {
        self.submit_signed(POOL, attestations, fork, SingleAttestation::to_ssz).await
    }

    /// `GET beacon/blocks/{id}` in JSON, for a caller that doesn't have the chain's parameters to
    /// decode SSZ. `None` if there is no such block.
    pub async fn block(&self, id: BlockId) -> Result<Option<Block>, BeaconError> {
        let path = format!("/eth/v2/beacon/blocks/{id}");
        let block = none_if_not_found(
            self.get::<wire::BlockData>(BLOCK, &path, None, wire::verified_data).await,
        )?;
        let block = block.map(Block::from);
        let checked = block.map(|block| check::block(id, block)).transpose();
        checked.map_err(|wrong| self.wrong_answer_error(BLOCK.name, wrong))
    }

    /// `GET beacon/states/{slot}/committees` for this slot.
    pub async fn committees(&self, slot: Slot) -> Result<Vec<Committee>, BeaconError> {
        self.committees_in(&slot.to_string(), slot, &format!("slot={slot}")).await
    }

    /// Returns the committees of a slot in the head's epoch or the previous one. They come from the
    /// head state, so the node doesn't have to load an old state.
    pub(crate) async fn recent_committees(
        &self,
        spec: &ChainSpec,
        slot: Slot,
    ) -> Result<Vec<Committee>, BeaconError> {
        self.committees_in("head", slot, &format!("epoch={}&slot={slot}", spec.epoch_of(slot)))
            .await
    }

    async fn committees_in(
        &self,
        state: &str,
        slot: Slot,
        query: &str,
    ) -> Result<Vec<Committee>, BeaconError> {
        let path = format!("/eth/v1/beacon/states/{state}/committees");
        let committees = self.get(COMMITTEES, &path, Some(query), wire::verified_data).await?;
        check::committees(slot, committees)
            .map_err(|wrong| self.wrong_answer_error(COMMITTEES.name, wrong))
    }

    /// `GET events`: calls `on_event` with each head event, until the node ends the stream or is
    /// silent for minutes.
    pub(crate) async fn stream_head_events(
        &self,
        mut on_event: impl FnMut(HeadEvent),
    ) -> Result<(), BeaconError> {
        use OptionalRoute::{HeadTopic, HeadV2Topic};

        let period = self.absent_routes.period();
        let mut ended = Ok(());
        let mut topics_were_refused = false;

        // Subscribe to both head topics if possible, because some nodes accept `head_v2` and never
        // send it. A node rejects a request with a topic that it doesn't know, so fall back to
        // leaving out one topic, and then the other.
        for (topics, left_out) in
            [("head_v2,head", None), ("head", Some(HeadV2Topic)), ("head_v2", Some(HeadTopic))]
        {
            let needs_absent =
                |topic| left_out != Some(topic) && self.absent_routes.contains(topic);
            if needs_absent(HeadV2Topic) || needs_absent(HeadTopic) {
                continue;
            }

            // If the previous attempt was refused and this one delivers an event, the topic that
            // is now left out was to blame.
            let mut suspect_topic = if topics_were_refused { left_out } else { None };
            let on_line = |line: &str| {
                let Some(event) = HeadEvent::parse_line(line) else { return };
                if let Some(topic) = suspect_topic.take() {
                    self.absent_routes.insert(topic, period);
                }
                on_event(event);
            };
            ended = self
                .http
                .stream_lines(EVENTS, EVENTS.name, &format!("topics={topics},chain_reorg"), on_line)
                .await;

            match &ended {
                Err(error @ BeaconError { problem: Problem::Status { .. }, .. }) => {
                    topics_were_refused = HeadV2Topic.is_absent(error);
                    // Leaving the topic out didn't help, so the next subscription tries it again.
                    if let Some(topic) = left_out {
                        self.absent_routes.remove(topic);
                    }
                }
                _ => break,
            }
        }
        ended
    }

    /// `GET node/syncing`. Fails if the node is syncing or optimistic.
    pub(crate) async fn check_synced(&self) -> Result<Syncing, BeaconError> {
        let syncing = self.syncing().await?;
        let problem = match syncing {
            Syncing { is_syncing: true, sync_distance, .. } => {
                Problem::Syncing { behind_slots: sync_distance }
            }
            Syncing { is_optimistic: true, .. } => Problem::Optimistic,
            _ => return Ok(syncing),
        };
        Err(self.http.error(SYNCING, problem))
    }

    /// Sends a request to an optional route that has no replacement. Returns `None` if the node
    /// doesn't support it. After a refusal, a request for the genesis confirms that the node works
    /// otherwise.
    pub(crate) async fn if_present<T>(
        &self,
        route: OptionalRoute,
        request: Request<'_, T>,
    ) -> Result<Option<T>, BeaconError> {
        self.absent_routes.or_none(route, request, self.genesis().boxed()).await
    }

    pub(crate) fn wrong_answer_error(
        &self,
        route: &'static str,
        wrong: WrongAnswer,
    ) -> BeaconError {
        BeaconError { node: self.name().clone(), route, problem: Problem::Wrong(wrong) }
    }

    async fn get<T: DeserializeOwned>(
        &self,
        route: Route,
        path: &str,
        query: Option<&str>,
        decode: fn(&[u8]) -> Result<T, Problem>,
    ) -> Result<T, BeaconError> {
        let body =
            self.http.get(route, path, query, self.request_timeout(self.timeouts.query)).await?;
        decode(&body).map_err(|problem| self.http.error(route, problem))
    }

    async fn post<T: DeserializeOwned>(
        &self,
        route: Route,
        path: &str,
        body: &impl Serialize,
        decode: fn(&[u8]) -> Result<T, Problem>,
    ) -> Result<T, BeaconError> {
        let body = self
            .http
            .post(route, path, json(body), None, self.request_timeout(self.timeouts.query))
            .await?;
        decode(&body).map_err(|problem| self.http.error(route, problem))
    }
}

pub(crate) fn json(body: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(body).expect("lists of numbers, hex and plain structures have a JSON form")
}

/// Turns "not found" into `None`.
pub(crate) fn none_if_not_found<T>(
    answer: Result<T, BeaconError>,
) -> Result<Option<T>, BeaconError> {
    match answer {
        Err(BeaconError { problem: Problem::Status { status: 404, .. }, .. }) => Ok(None),
        answer => answer.map(Some),
    }
}
