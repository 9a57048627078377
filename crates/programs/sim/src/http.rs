//! Serves the simulated chain through the beacon API on loopback. It only has the endpoints that a
//! validator's node uses, with realistic responses.
//!
//! Each [`Server`] is one beacon node, and also acts as an execution client. Several servers can
//! serve the same [`SharedChain`].

pub mod balances;
mod behavior;
mod constants;
mod contracts;
pub mod deposits;
pub mod execution;
pub mod execution_limits;
mod gloas;
pub mod izar;
mod nonces;
pub mod other_contract;
mod payloads;
mod port;
pub mod practice;
mod rewards;
mod service;
mod submissions;
mod version;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Json, Path, Query, Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::sse::{Event, Sse};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use futures::stream::{self, Stream};
use hearth_types::{
    AttestationData, BeaconClients, Epoch, ForkName, Gwei, Proposal, RandaoReveal, Root, Slot,
    SyncCommitteeMessage, UnixMillis, ValidatorIndex, ValidatorPubkey, ValidatorSignature,
};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use crate::chain::{BeaconNodeId, Chain, Rejection, bytes_of};
use crate::requests::Validator;
use crate::test_faults;
use balances::Balances;
use behavior::ActiveBehaviors;
pub use behavior::Behavior;
use deposits::Deposits;
pub use port::Port;

/// Largest request body. A full payload with its blobs takes 5 MB.
const LARGEST_BODY: usize = 8 << 20;

/// Shared access to a chain, the deposits and balances of its validators, and its clock.
#[derive(Clone, Debug)]
pub struct SharedChain {
    chain: Arc<Mutex<Chain>>,
    deposits: Deposits,
    balances: Balances,
    clock: fn() -> UnixMillis,
    /// The practice wallets and their transactions. Only a practice chain has them.
    wallet: Option<practice::Wallet>,
    /// An extra contract, such as SSV's.
    contract: Option<other_contract::OtherContract>,
    /// The beacon node that serves this handle.
    node: BeaconNodeId,
    /// The head at which this beacon node has stalled, if it has. Each beacon node has its own.
    stalled_at: Arc<Mutex<Option<Slot>>>,
    /// The quirks of real clients that this beacon node imitates. See [`Server::start_like`].
    conduct: Arc<ActiveBehaviors>,
    execution_limits: Arc<Mutex<execution_limits::ExecutionLimits>>,
}

impl SharedChain {
    /// Shares `chain`.
    pub fn new(chain: Chain) -> Self {
        Self {
            chain: Arc::new(Mutex::new(chain)),
            deposits: Deposits::default(),
            balances: Balances::default(),
            clock: now,
            wallet: None,
            contract: None,
            node: BeaconNodeId::default(),
            stalled_at: Arc::default(),
            conduct: Arc::default(),
            execution_limits: Arc::default(),
        }
    }

    /// Uses `clock` instead of the system time. The beacon nodes still sleep on the timers of the
    /// runtime that serves them.
    #[must_use]
    pub fn with_clock(self, clock: fn() -> UnixMillis) -> Self {
        Self { clock, ..self }
    }

    fn now(&self) -> UnixMillis {
        (self.clock)()
    }

    fn stalled_at(&self) -> MutexGuard<'_, Option<Slot>> {
        self.stalled_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Slot of the newest block that this beacon node has.
    fn own_head(&self) -> Slot {
        let stalled = *self.stalled_at();
        stalled.unwrap_or_else(|| self.lock().head())
    }

    /// The slot of the published Gloas block with this root, if this beacon node shows its header.
    fn slot_of_imported(&self, root: Root) -> Option<Slot> {
        let (slot, import) = self.lock().find_import(root)?;
        if self.stalled_at().is_some() || self.conduct.has(Behavior::NoHeaderOfNewBlock) {
            return None;
        }
        if self.now() < import.ends && !self.conduct.has(Behavior::HeaderDuringImport) {
            return None;
        }
        Some(slot)
    }

    /// Builds a block on this beacon node's head.
    fn produce(
        &self,
        slot: Slot,
        randao_reveal: &RandaoReveal,
        builders: bool,
    ) -> Result<Proposal, Rejection> {
        let parent = self.own_head().min(slot.saturating_sub(1));
        self.lock().produce(self.node, slot, parent, randao_reveal, builders)
    }

    /// The validators' stakes and the deposit queue.
    pub fn deposits(&self) -> Deposits {
        self.deposits.clone()
    }

    /// Balances of the validators.
    pub fn balances(&self) -> Balances {
        self.balances.clone()
    }

    /// Validator at the head, if the chain knows it.
    pub fn validator(&self, index: ValidatorIndex) -> Option<Validator> {
        self.balances
            .validator(index, None, &self.lock(), &self.deposits)
            .map(|(validator, _)| validator)
    }

    /// Creates the blocks up to this slot, with their effects on balances and duties.
    pub fn advance_to(&self, slot: Slot) {
        let mut chain = self.lock();
        chain.advance(slot);
        self.balances.advance(&chain, &self.deposits);
        self.adopt_registered_keys(&mut chain);

        // Validators that were added after genesis have duties from their activation to their exit.
        for index in chain.newcomers() {
            if let Some((validator, _)) =
                self.balances.validator(index, None, &chain, &self.deposits)
            {
                chain.assign_duties(index, validator.activation_epoch..validator.exit_epoch);
            }
        }
    }

    /// Locks the chain. Never hold the lock across an await.
    pub fn lock(&self) -> MutexGuard<'_, Chain> {
        // After a panic, the chain is still consistent enough for its readers.
        self.chain.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Beacon node that serves a simulated chain until it is dropped. It starts without any
/// subscriptions, fee recipients or proposer preferences.
#[derive(Debug)]
pub struct Server {
    address: SocketAddr,
    chain: SharedChain,
    stop: CancellationToken,
}

impl Server {
    /// Serves `chain` on a free port of the loopback interface, and advances it with its clock.
    pub async fn start(chain: SharedChain) -> std::io::Result<Self> {
        Self::start_at(chain, 0).await
    }

    /// Same as [`Self::start`], on this port.
    pub async fn start_at(chain: SharedChain, port: u16) -> std::io::Result<Self> {
        Ok(Self::start_on(chain, Port::open(port).await?, &BeaconClients::default()))
    }

    /// Same as [`Self::start`], but reports the names of these clients.
    pub async fn start_as(chain: SharedChain, clients: &BeaconClients) -> std::io::Result<Self> {
        Ok(Self::start_on(chain, Port::open(0).await?, clients))
    }

    /// Same as [`Self::start`], but imitates these quirks of real clients.
    pub async fn start_like(chain: SharedChain, behaviors: &[Behavior]) -> std::io::Result<Self> {
        let mut clients = BeaconClients::default();
        if behaviors.contains(&Behavior::IgnoresFeeRecipients) {
            clients.consensus = Some("Prysm".to_owned());
        }
        let conduct = Arc::new(ActiveBehaviors::new(behaviors));
        Self::start_as(SharedChain { conduct, ..chain }, &clients).await
    }

    /// Same as [`Self::start_as`], on a port that's already open.
    pub fn start_on(chain: SharedChain, port: Port, clients: &BeaconClients) -> Self {
        Self::start_behind(chain, port, clients, |router| router)
    }

    /// Same as [`Self::start_on`], behind the layers that `wrap` adds to all endpoints.
    pub fn start_behind(
        chain: SharedChain,
        port: Port,
        clients: &BeaconClients,
        wrap: impl FnOnce(Router) -> Router,
    ) -> Self {
        let address = port.address();
        let chain =
            SharedChain { node: BeaconNodeId(address.port()), stalled_at: Arc::default(), ..chain };
        chain.lock().restart_beacon_node(chain.node);
        if chain.conduct.queues_early_envelopes() {
            chain.lock().queue_early_envelopes(chain.node);
        }
        if chain.conduct.has(Behavior::KeepsOnlyLastPayload) {
            chain.lock().keep_only_last_payload(chain.node);
        }

        let stop = CancellationToken::new();
        let serving = axum::serve(port, wrap(router(chain.clone(), clients)))
            .with_graceful_shutdown(stop.clone().cancelled_owned());

        tokio::spawn(async move {
            if let Err(error) = serving.await {
                tracing::error!(%error, "simulated beacon node stopped serving");
            }
        });
        tokio::spawn(advance(chain.clone(), stop.clone()));
        Self { address, chain, stop }
    }

    /// Stops or resumes importing blocks. Like Prysm without its execution client or its peers, a
    /// stalled beacon node still reports that it's synced, and builds on its old head.
    pub fn stall(&self, is_stalled: bool) {
        let head = self.chain.lock().head();
        *self.chain.stalled_at() = is_stalled.then_some(head);
    }

    /// Identifies this beacon node, as for [`Chain::restart_beacon_node`].
    pub const fn id(&self) -> BeaconNodeId {
        self.chain.node
    }

    /// The path and query of each request that this beacon node has refused because of a
    /// [`Behavior`], and of each envelope that arrived before its block was imported.
    pub fn refused(&self) -> Vec<String> {
        self.chain.conduct.refused()
    }

    /// Address of the beacon node: `http://127.0.0.1:PORT`.
    pub fn url(&self) -> String {
        port::url(self.address)
    }

    /// Address of an execution client on the same chain.
    pub fn execution_url(&self) -> String {
        self.url() + execution::PATH
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// Current time, for a chain in real time.
pub fn now() -> UnixMillis {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    UnixMillis::new(u64::try_from(since.as_millis()).unwrap_or(u64::MAX))
}

/// Advances the chain at the start of each slot, until `stop` is cancelled.
async fn advance(chain: SharedChain, stop: CancellationToken) {
    loop {
        let now = chain.now();
        let slot = chain.lock().spec().slot_at(now);
        if let Some(slot) = slot {
            chain.advance_to(slot);
        }

        let next =
            chain.lock().spec().slot_start(slot.map_or(Slot::new(0), Slot::next)).millis_since(now);
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(Duration::from_millis(next)) => {}
        }
    }
}

fn router(chain: SharedChain, clients: &BeaconClients) -> Router {
    Router::new()
        .route("/eth/v1/beacon/genesis", get(genesis))
        .route("/eth/v1/config/spec", get(spec))
        .route("/eth/v1/config/fork_schedule", get(fork_schedule))
        .route("/eth/v1/node/health", get(|| async { StatusCode::OK }))
        .route("/eth/v1/node/syncing", get(syncing))
        .route(
            "/eth/v1/beacon/states/head/validators",
            get(validators_by_query).post(validators_by_body),
        )
        .route("/eth/v1/beacon/states/finalized/validators", post(finalized_validators))
        .route("/eth/v1/beacon/states/{slot}/validators", post(validators_at))
        .route("/eth/v1/beacon/states/head/pending_partial_withdrawals", get(pending_withdrawals))
        .route("/eth/v1/beacon/states/head/pending_consolidations", get(pending_consolidations))
        .route("/eth/v1/validator/duties/attester/{epoch}", post(attester_duties))
        .route("/eth/v1/beacon/rewards/attestations/{epoch}", post(rewards::attestation_rewards))
        .route("/eth/v1/validator/liveness/{epoch}", post(liveness))
        .route("/eth/v1/validator/attestation_data", get(attestation_data))
        .route("/eth/v2/beacon/pool/attestations", post(submit))
        .route("/eth/v1/validator/duties/sync/{epoch}", post(sync_duties))
        .route("/eth/v1/beacon/blocks/{id}/root", get(block_root))
        .route("/eth/v1/beacon/pool/sync_committees", post(submit_sync_votes))
        .merge(version::router(clients))
        .merge(service::router())
        .merge(gloas::router())
        .merge(izar::router())
        .merge(deposits::router())
        .merge(execution::router())
        .merge(practice::router(&chain))
        .route("/eth/v1/beacon/headers/{id}", get(header))
        .route("/eth/v2/beacon/blocks/{id}", get(block))
        .route("/eth/v1/beacon/execution_payload_envelopes/{slot}", get(envelope))
        .route("/eth/v1/beacon/states/{slot}/committees", get(committees))
        .route("/eth/v1/events", get(events))
        .fallback(|| async {
            refuse(StatusCode::NOT_FOUND, "the simulated beacon node has no such route")
        })
        .layer(axum::middleware::from_fn_with_state(chain.clone(), report_slashable_pairs))
        .layer(axum::middleware::from_fn_with_state(chain.clone(), izar::apply))
        .layer(axum::middleware::from_fn_with_state(chain.clone(), behavior::apply))
        .layer(DefaultBodyLimit::max(LARGEST_BODY))
        .with_state(chain)
}

/// Tells a running test about the slashable pairs that the chain finds during a request.
async fn report_slashable_pairs(
    State(chain): State<SharedChain>,
    request: Request,
    next: Next,
) -> Response {
    let known = chain.lock().slashable_pairs().len();
    let response = next.run(request).await;
    for pair in chain.lock().slashable_pairs().iter().skip(known) {
        test_faults::report(format_args!("slashable pair: {pair:?}"));
    }
    response
}

/// Sends an event for each new head. It comes a sixth of the way into the slot, because real blocks
/// take time to arrive. Other topics have no events.
async fn events(
    State(chain): State<SharedChain>,
) -> Sse<impl Stream<Item = Result<Event, Infallible>>> {
    let first = chain.lock().head();
    Sse::new(stream::unfold(first, move |last| {
        let chain = chain.clone();
        async move {
            loop {
                let (head, wait, event) = {
                    let now = chain.now();
                    let chain = chain.lock();
                    let head = chain.head();
                    let spec = chain.spec();
                    let next = if head > last { head } else { head.next() };
                    let comes = spec.slot_start(next).saturating_add(spec.slot_ms() / 6);
                    (head, comes.millis_since(now), head_event(&chain))
                };

                if head > last && wait == 0 && chain.stalled_at().is_none() {
                    return Some((
                        Ok(Event::default().event("head").data(event.to_string())),
                        head,
                    ));
                }
                tokio::time::sleep(Duration::from_millis(wait.max(5))).await;
            }
        }
    }))
}

/// The data of a `head` event. It needs the block root, because Charon stops listening after an
/// event without one.
fn head_event(chain: &Chain) -> Value {
    json!({ "slot": chain.head(), "block": chain.root_at(chain.head()) })
}

/// An error response in the beacon API's format.
fn refuse(status: StatusCode, message: &str) -> Response {
    (status, Json(json!({ "code": status.as_u16(), "message": message }))).into_response()
}

/// A successful response, with `value` in the beacon API's `data` wrapper.
fn data(value: Value) -> Response {
    Json(json!({ "data": value, "execution_optimistic": false, "finalized": false }))
        .into_response()
}

async fn genesis(State(chain): State<SharedChain>) -> Response {
    let chain = chain.lock();
    let spec = chain.spec();
    let version = spec.forks.forks().first().map(|fork| fork.version.to_string());
    data(json!({
        "genesis_time": (spec.genesis_time.get() / 1_000).to_string(),
        "genesis_validators_root": spec.genesis_validators_root,
        "genesis_fork_version": version,
    }))
}

async fn spec(State(chain): State<SharedChain>) -> Response {
    let mut of_requests = chain.balances().with_state(|state| state.constants);
    let hides_gas_limit = chain.conduct.has(Behavior::NoGasLimitSchedule);
    let chain = chain.lock();
    let spec = chain.spec();

    let mut entries = serde_json::Map::from_iter([
        ("CONFIG_NAME".to_owned(), json!("hearth-simulation")),
        ("SLOTS_PER_EPOCH".to_owned(), json!(spec.slots_per_epoch().to_string())),
        ("SLOT_DURATION_MS".to_owned(), json!(spec.slot_ms().to_string())),
        ("SECONDS_PER_SLOT".to_owned(), json!(spec.slot_ms().div_ceil(1_000).to_string())),
        ("DEPOSIT_CHAIN_ID".to_owned(), json!(execution::chain_id(spec).to_string())),
        ("DEPOSIT_CONTRACT_ADDRESS".to_owned(), json!(execution::DEPOSIT_CONTRACT)),
    ]);
    entries.extend(
        of_requests.named().map(|(name, value)| (name.to_owned(), json!(value.to_string()))),
    );

    let preset = &spec.preset;
    for (name, size) in [
        ("MAX_COMMITTEES_PER_SLOT", preset.committees_per_slot),
        ("SYNC_COMMITTEE_SIZE", preset.sync_committee_size),
        ("EPOCHS_PER_SYNC_COMMITTEE_PERIOD", preset.sync_committee_epochs),
        ("PTC_SIZE", preset.payload_committee_size),
        ("MAX_WITHDRAWALS_PER_PAYLOAD", preset.withdrawals),
        ("BASE_REWARD_FACTOR", preset.base_reward_factor),
        ("MIN_GENESIS_ACTIVE_VALIDATOR_COUNT", preset.genesis_validators),
    ] {
        entries.insert(name.to_owned(), json!(size.to_string()));
    }
    entries.extend(constants::constants());
    if chain.izar().is_some() {
        let (core, orbit) = chain.core_and_orbit_size();
        entries.insert("CORE_SIZE".to_owned(), json!(core.to_string()));
        entries.insert("ORBIT_SIZE".to_owned(), json!(orbit.to_string()));
    }
    if let Some(limit) = chain.scheduled_gas_limit()
        && !hides_gas_limit
    {
        let schedule = json!([{ "EPOCH": "0", "GAS_LIMIT": limit.to_string() }]);
        entries.insert("GAS_LIMIT_SCHEDULE".to_owned(), schedule);
    }

    for fork in spec.forks.forks() {
        // Phase 0 is called `GENESIS` in the spec, and has no epoch entry because it starts at
        // genesis.
        if fork.name == ForkName::Phase0 {
            entries.insert("GENESIS_FORK_VERSION".to_owned(), json!(fork.version));
            continue;
        }
        let name = fork.name.as_str().to_uppercase();
        entries.insert(format!("{name}_FORK_VERSION"), json!(fork.version));
        entries.insert(format!("{name}_FORK_EPOCH"), json!(fork.epoch));
    }
    // Announce the end of the schedule as a fork that the node doesn't know.
    if spec.forks.horizon() != Epoch::FAR_FUTURE {
        entries.insert("UNKNOWN_FORK_EPOCH".to_owned(), json!(spec.forks.horizon()));
    }
    data(Value::Object(entries))
}

async fn fork_schedule(State(chain): State<SharedChain>) -> Response {
    let chain = chain.lock();
    let mut previous = None;
    let named = chain.spec().forks.forks().iter().map(|fork| (fork.version, fork.epoch));
    let forks: Vec<Value> = named
        .map(|(version, epoch)| {
            let before = previous.replace(version).unwrap_or(version);
            json!({ "previous_version": before, "current_version": version, "epoch": epoch })
        })
        .collect();
    data(json!(forks))
}

async fn syncing(State(chain): State<SharedChain>) -> Response {
    let head = chain.own_head();
    let distance = chain.lock().head().saturating_sub(head.get());
    data(json!({
        "head_slot": head, "sync_distance": distance, "is_syncing": false, "is_optimistic": false, "el_offline": false,
    }))
}

#[derive(Deserialize)]
struct ValidatorIds {
    #[serde(default)]
    ids: Vec<String>,
}

#[derive(Deserialize)]
struct ValidatorIdsInQuery {
    id: Option<String>,
}

async fn validators_by_body(
    State(chain): State<SharedChain>,
    Json(asked): Json<ValidatorIds>,
) -> Response {
    validators(&chain, &asked.ids, None)
}

async fn validators_at(
    State(chain): State<SharedChain>,
    Path(slot): Path<Slot>,
    Json(asked): Json<ValidatorIds>,
) -> Response {
    validators(&chain, &asked.ids, Some(slot))
}

async fn finalized_validators(
    State(chain): State<SharedChain>,
    Json(asked): Json<ValidatorIds>,
) -> Response {
    let head = chain.own_head();
    let slot = deposits::final_slot(chain.lock().spec(), head);
    // The genesis state isn't stored. While it's the finalized state, use the head, which has the
    // same validators.
    validators(&chain, &asked.ids, Some(slot).filter(|slot| slot.get() > 0))
}

async fn pending_withdrawals(State(chain): State<SharedChain>) -> Response {
    data(chain.balances().with_state(|state| json!(state.withdrawals)))
}

async fn pending_consolidations(State(chain): State<SharedChain>) -> Response {
    data(chain.balances().with_state(|state| json!(state.consolidations)))
}

async fn validators_by_query(
    State(chain): State<SharedChain>,
    Query(asked): Query<ValidatorIdsInQuery>,
) -> Response {
    let ids: Vec<String> =
        asked.id.iter().flat_map(|ids| ids.split(',')).map(str::to_owned).collect();
    validators(&chain, &ids, None)
}

/// Responds with the validators in the state of `slot`, or at the head if that's `None`. Each of
/// the `ids` is a public key or an index, and an empty list means all validators.
fn validators(shared: &SharedChain, ids: &[String], slot: Option<Slot>) -> Response {
    let chain = shared.lock();
    let deposits = shared.deposits();
    let balances = shared.balances();
    balances.advance(&chain, &deposits);
    if slot.is_some_and(|slot| balances.at(slot).is_none()) {
        return refuse(
            StatusCode::NOT_FOUND,
            "the simulated beacon node has only the first state of an epoch",
        );
    }

    // From Izar on, a key has 40 bytes, and may be padded to 48.
    let is_izar = chain.is_izar(slot.unwrap_or(chain.head()));
    let short_key = |id: &str| {
        id.strip_prefix("0x").filter(|hex| hex.len() == 80).map(|hex| format!("0x{hex:0>96}"))
    };
    if !is_izar && ids.iter().any(|id| short_key(id).is_some()) {
        return refuse(StatusCode::BAD_REQUEST, "Pubkey length is 40 instead of 48");
    }
    let named = |id: &String| match short_key(id).as_ref().unwrap_or(id).parse::<ValidatorPubkey>()
    {
        Ok(key) if is_izar => chain.validators().find(|index| {
            let found = balances.validator(*index, slot, &chain, &deposits);
            found.is_some_and(|(validator, _)| validator.name_in_requests() == key)
        }),
        Ok(key) => chain.index_of(&key),
        Err(_) => id.parse().ok(),
    };
    let indexes: Vec<ValidatorIndex> = if ids.is_empty() {
        chain.validators().collect()
    } else {
        ids.iter().filter_map(named).collect()
    };

    let records = indexes.into_iter().filter_map(|index| {
        let (validator, status) = balances.validator(index, slot, &chain, &deposits)?;
        let fields = validator.to_json();
        let balance = Gwei::new(validator.balance);
        Some(json!({ "index": index, "balance": balance, "status": status, "validator": fields }))
    });
    data(records.collect())
}

async fn attester_duties(
    State(chain): State<SharedChain>,
    Path(epoch): Path<Epoch>,
    Json(asked): Json<Vec<ValidatorIndex>>,
) -> Response {
    let now = chain.now();
    let chain = chain.lock();
    let current =
        chain.spec().slot_at(now).map_or(Epoch::new(0), |slot| chain.spec().epoch_of(slot));
    if epoch > current.next() {
        return refuse(StatusCode::BAD_REQUEST, "epoch is more than one ahead");
    }

    let duties: Vec<_> =
        asked.into_iter().filter_map(|validator| chain.duty(validator, epoch)).collect();
    let dependent_root = chain.root_at(chain.spec().first_slot(epoch.saturating_sub(1)));
    let duties = izar::duties_json(&duties);
    Json(json!({ "data": duties, "dependent_root": dependent_root, "execution_optimistic": false }))
        .into_response()
}

async fn liveness(
    State(chain): State<SharedChain>,
    Path(epoch): Path<Epoch>,
    Json(asked): Json<Vec<ValidatorIndex>>,
) -> Response {
    let chain = chain.lock();
    if epoch > chain.spec().epoch_of(chain.head()) {
        return refuse(StatusCode::BAD_REQUEST, "epoch is in the future");
    }
    let entry = |index| json!({ "index": index, "is_live": chain.has_attested(index, epoch) });
    Json(json!({ "data": asked.into_iter().map(entry).collect::<Vec<_>>() })).into_response()
}

#[derive(Deserialize)]
struct SlotQuery {
    slot: Slot,
}

async fn attestation_data(
    State(chain): State<SharedChain>,
    Query(asked): Query<SlotQuery>,
) -> Response {
    let head = chain.own_head().min(asked.slot);
    let chain = chain.lock();
    match chain.attestation_data(asked.slot) {
        Some(mut attestation) => {
            // A stalled beacon node attests to its own, older head.
            attestation.beacon_block_root = chain.root_at(head);
            attestation.index = chain.attestation_index(asked.slot, head);
            attestation.target.root =
                chain.root_at(head.min(chain.spec().first_slot(attestation.target.epoch)));
            data(json!(attestation))
        }
        None => refuse(StatusCode::BAD_REQUEST, "slot is in the future"),
    }
}

async fn header(State(chain): State<SharedChain>, Path(id): Path<String>) -> Response {
    let head = chain.own_head();
    // A published Gloas block can be looked up by its real root. With
    // `Behavior::NoReasonForKnownBlock`, so can any block that was submitted twice, from the second
    // request on.
    let published = id.parse().ok().and_then(|root| {
        Some((chain.slot_of_imported(root).or_else(|| chain.conduct.imported(root))?, root))
    });
    let chain = chain.lock();
    let on_chain = || slot_of_block(&chain, head, &id).map(|slot| (slot, chain.root_at(slot)));
    let Some((slot, root)) = published.or_else(on_chain) else {
        return refuse(StatusCode::NOT_FOUND, "the simulated beacon node has no such block");
    };

    if chain.is_izar(slot) {
        return izar::unsupported("Header");
    }

    let message = json!({ "slot": slot, "parent_root": chain.parent_root(slot) });
    data(json!({ "root": root, "canonical": true, "header": { "message": message } }))
}

/// Resolves a beacon API block ID to a slot, for a beacon node with this head.
fn slot_of_block(chain: &Chain, head: Slot, id: &str) -> Option<Slot> {
    let slot = match id {
        "head" => chain.slot_of(chain.root_at(head))?,
        "finalized" => deposits::final_slot(chain.spec(), head),
        _ if id.starts_with("0x") => chain.slot_of(id.parse().ok()?)?,
        _ => id.parse().ok().filter(|slot: &Slot| slot.get() == 0 || chain.has_block(*slot))?,
    };
    (slot <= head).then_some(slot)
}

/// Holds back a request for the head block while a validator is about to publish it, for up to half
/// a slot. A block's root exists from the start of its slot, but its proposer is only certain
/// later, and callers cache a block by its root.
async fn wait_for_proposal(shared: &SharedChain, id: &str) {
    const CHECKS_PER_SLOT: u64 = 100;
    let is_pending = || {
        let head = shared.own_head();
        let chain = shared.lock();
        slot_of_block(&chain, head, id) == Some(chain.head()) && chain.expects_proposal()
    };
    let slot_ms = shared.lock().spec().slot_ms();
    for _ in 0..CHECKS_PER_SLOT / 2 {
        if !is_pending() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(slot_ms / CHECKS_PER_SLOT)).await;
    }
}

/// Responds with a reduced block. Its body only has the attestations, the sync committee bits, and
/// the withdrawals or, from Gloas on, the bid.
async fn block(State(chain): State<SharedChain>, Path(id): Path<String>) -> Response {
    wait_for_proposal(&chain, &id).await;
    let balances = chain.balances();
    let deposits = chain.deposits();
    let head = chain.own_head();
    let chain = chain.lock();
    balances.advance(&chain, &deposits);
    let Some(slot) = slot_of_block(&chain, head, &id) else {
        return refuse(StatusCode::NOT_FOUND, "the simulated beacon node has no such block");
    };

    // One aggregate for each distinct attestation data. The simulation's validators are in
    // committee 0, and the rest of the network is in committee 1.
    let mut voters: BTreeMap<_, (AttestationData, BTreeSet<ValidatorIndex>)> = BTreeMap::new();
    for (voted, validator) in chain.included_in(slot) {
        let Some(data) = chain.vote_in_block(voted, validator) else { continue };
        voters.entry((voted, data.root())).or_insert((data, BTreeSet::new())).1.insert(validator);
    }
    let ours = voters.into_values().map(|(data, voters)| {
        let members = chain.committee(data.slot).into_iter();
        let bits = members.map(|member| voters.contains(&member));
        let signatures = voters.iter().filter_map(|voter| chain.vote_signature(data.slot, *voter));
        aggregate(&chain, data, "0x0100000000000000", bits, signatures)
    });
    let others = chain.votes_of_others(slot).into_iter().map(|(data, bits)| {
        let signatures = bits.iter().filter(|bit| **bit).map(|_| chain.foreign_signature(&data));
        aggregate(&chain, data, "0x0200000000000000", bits.iter().copied(), signatures)
    });
    let attestations: Vec<Value> = ours.chain(others).collect();

    let members = chain.sync_duties(&chain.sync_votes(slot.saturating_sub(1)));
    let has_vote = |place| members.iter().any(|member| member.places.contains(&place));
    let sync_bits: Vec<bool> = (0..chain.spec().preset.sync_committee_size).map(has_vote).collect();

    let (payload_field, payload) = if chain.spec().is_gloas(slot) {
        ("signed_execution_payload_bid", payloads::bid(&chain, slot))
    } else {
        (
            "execution_payload",
            json!({ "withdrawals": balances.withdrawals(slot, &chain, &deposits) }),
        )
    };

    let mut body = serde_json::Map::from_iter([
        ("attestations".to_owned(), json!(attestations)),
        (payload_field.to_owned(), payload),
    ]);
    if !chain.is_izar(slot) {
        let bits = format!("0x{}", hex::encode(bytes_of(&sync_bits)));
        body.insert("sync_aggregate".to_owned(), json!({ "sync_committee_bits": bits }));
    }

    let message = json!({
        "slot": slot,
        "proposer_index": chain.proposer_of(slot),
        "parent_root": chain.parent_root(slot),
        "body": body,
    });
    match chain.block_signature(slot) {
        Some(signature) => data(json!({ "message": message, "signature": signature })),
        None => data(json!({ "message": message })),
    }
}

/// Responds with the payload of a past slot, reduced to its hash, fee recipient and withdrawals.
async fn envelope(State(shared): State<SharedChain>, Path(slot): Path<Slot>) -> Response {
    let head = shared.own_head();
    let chain = shared.lock();
    if !chain.spec().is_gloas(slot) {
        return refuse(StatusCode::BAD_REQUEST, "there are no envelopes before Gloas");
    }
    if slot >= head || !chain.has_payload(slot) {
        return refuse(StatusCode::NOT_FOUND, "there is no such envelope");
    }

    let balances = shared.balances();
    balances.advance(&chain, &shared.deposits());
    let deducted_in = payloads::deducted_in(&chain, slot);
    data(payloads::envelope(
        &chain,
        slot,
        &balances.withdrawals(deducted_in, &chain, &shared.deposits()),
    ))
}

/// Aggregate of one committee in a block. From Izar on, it lists its attesters' signatures.
fn aggregate(
    chain: &Chain,
    data: AttestationData,
    committee_bits: &str,
    attested: impl Iterator<Item = bool>,
    signatures: impl Iterator<Item = ValidatorSignature>,
) -> Value {
    // The bit after the last member marks the end of the list.
    let bits: Vec<bool> = attested.chain([true]).collect();
    let mut fields = serde_json::Map::from_iter([
        ("aggregation_bits".to_owned(), json!(format!("0x{}", hex::encode(bytes_of(&bits))))),
        ("committee_bits".to_owned(), json!(committee_bits)),
        ("data".to_owned(), json!(data)),
    ]);
    if chain.is_izar(data.slot) {
        fields.insert("signature".to_owned(), json!(Vec::from_iter(signatures)));
    }
    Value::Object(fields)
}

async fn committees(
    State(chain): State<SharedChain>,
    Query(SlotQuery { slot }): Query<SlotQuery>,
) -> Response {
    let chain = chain.lock();
    let ours = chain.committee(slot);
    let others = chain.others_in(slot);
    let mut committees = vec![json!({ "index": "0", "slot": slot, "validators": ours })];
    if !others.is_empty() {
        committees.push(json!({ "index": "1", "slot": slot, "validators": others }));
    }
    data(json!(committees))
}

async fn submit(State(shared): State<SharedChain>, headers: HeaderMap, body: Bytes) -> Response {
    if !headers.contains_key("eth-consensus-version") {
        return refuse(StatusCode::BAD_REQUEST, "header Eth-Consensus-Version is missing");
    }
    submissions::submit_each(&mut shared.lock(), &headers, &body, |chain, attestation| {
        chain.submit_at(shared.node, attestation)
    })
}

async fn sync_duties(
    State(chain): State<SharedChain>,
    // The committee of every epoch is the same here.
    Path(_): Path<Epoch>,
    Json(asked): Json<Vec<ValidatorIndex>>,
) -> Response {
    data(json!(chain.lock().sync_duties(&asked)))
}

async fn block_root(State(chain): State<SharedChain>, Path(id): Path<String>) -> Response {
    // As with its header, a published block can be looked up by its real root.
    if let Ok(root) = id.parse()
        && chain.slot_of_imported(root).is_some()
    {
        return data(json!({ "root": root }));
    }

    let head = chain.own_head();
    let chain = chain.lock();
    match slot_of_block(&chain, head, &id) {
        Some(slot) => data(json!({ "root": chain.root_at(slot) })),
        None => refuse(StatusCode::NOT_FOUND, "the simulated beacon node has no such block"),
    }
}

async fn submit_sync_votes(
    State(shared): State<SharedChain>,
    Json(votes): Json<Vec<SyncCommitteeMessage>>,
) -> Response {
    let mut chain = shared.lock();
    outcome(votes.iter().map(|vote| chain.submit_sync_vote_at(shared.node, vote)))
}

/// The response to a batch of submissions. As in the beacon API, it's an error that lists the
/// rejected entries, if there are any.
fn outcome(entries: impl Iterator<Item = Result<(), Rejection>>) -> Response {
    let failures: Vec<Value> = entries
        .enumerate()
        .filter_map(|(index, taken)| {
            let rejection = taken.err()?;
            Some(json!({ "index": index, "message": rejection.to_string() }))
        })
        .collect();
    if failures.is_empty() {
        return StatusCode::OK.into_response();
    }

    let status = StatusCode::BAD_REQUEST;
    let body = json!({ "code": status.as_u16(), "message": "some entries were refused", "failures": failures });
    (status, Json(body)).into_response()
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;

    use super::*;

    #[test]
    fn event_of_a_head_has_its_slot_and_root() {
        let mut chain = Chain::new(chain_spec(ForkName::Fulu, 4), Vec::new());
        chain.advance(Slot::new(3));
        let root = chain.root_at(Slot::new(3));
        assert_eq!(head_event(&chain), json!({ "slot": "3", "block": root }));
    }
}
