//! State of SSV Network, read from an execution client and kept for the next time.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use hearth_beacon::{
    BeaconError, CallOutcome, ExecutionClient, InvalidNodeUrl, LogFilter, NoTrustRoots, NodeUrl, Problem,
    RedactedUrl, block_on,
};
use hearth_files::read;
use hearth_files::write::{parent, replace_private};
use hearth_home::{Installation, clock};
use hearth_ssv::contract::{
    ContractRefusal, Contracts, EventFilter, FollowError, Follower, Gap, MAX_STATE_BYTES, NetworkState,
    RegistrationProblem, Request, Response, View,
};
use hearth_ssv::{InvalidOperatorKey, OperatorId};
use hearth_types::{ContractCall, ContractLog, ForkVersion, Networks, SsvNetwork, ValidatorPubkey};
use rand::seq::SliceRandom;
use thiserror::Error;

use super::registered::RegisteredValidators;
use super::stake::UnknownStake;

/// Most blocks that are read again after a command or check. They take one request.
const UNSAVED_BLOCKS: u64 = 1_000;

/// Operators whose validators are compared with the contract at each read. All are once a day, and while there is a gap.
const COMPARED_OPERATORS: usize = 32;
/// Error code of JSON-RPC for history that a client has deleted (EIP-4444).
const PRUNED: i64 = 4444;
/// Error codes of JSON-RPC for too many requests: that of EIP-1474, and that of HTTP.
const RATE_LIMITED: [i64; 2] = [-32_005, 429];

/// Pace of a reader.
#[derive(Clone, Copy)]
pub(crate) struct Pace {
    /// Maximum number of blocks in a request. `None`: the usual one.
    request_blocks: Option<u64>,
    /// Most blocks that are read again after a sudden end.
    lost_blocks: u64,
}

/// Pace of a command. The state of the whole network is large, so it is saved about every five months.
pub(super) const BY_COMMAND: Pace = Pace { request_blocks: None, lost_blocks: 1_000_000 };
/// Blocks in a request of a node, about a day. Its beacon node uses the same execution client, so no request
/// may keep it busy for long.
pub const WATCHED_BLOCKS: u64 = 10_000;
/// Pace of a node. Its state is small, so it is saved after ten requests.
pub(super) const BY_NODE: Pace =
    Pace { request_blocks: Some(WATCHED_BLOCKS), lost_blocks: 10 * WATCHED_BLOCKS };
/// Pace of a node that reads the whole network.
pub(crate) const WHOLE_BY_NODE: Pace = Pace { request_blocks: Some(WATCHED_BLOCKS), ..BY_COMMAND };

/// File in a cluster's folder with the events about its validators.
pub const WATCHED_EVENTS: &str = "ssv-registrations.json";

/// Reason why the chain gave no answer about SSV Network.
#[derive(Debug, Error)]
pub enum ChainError {
    /// The URL of the execution client is not valid.
    #[error("the execution client: {0}")]
    Url(#[from] InvalidNodeUrl),
    /// The execution client cannot be reached safely.
    #[error(transparent)]
    NoTrustRoots(#[from] NoTrustRoots),
    /// The execution client did not answer.
    #[error("the execution client did not answer: {0}. Check that it is running, and its address")]
    Client(#[from] BeaconError),
    /// The client follows a chain without a known contract.
    #[error(
        "the execution client follows chain {0}. Hearth knows SSV Network on mainnet (1) and Hoodi (560048)"
    )]
    OtherChain(u64),
    /// The client follows another chain than the cluster.
    #[error("the execution client follows chain {found}, but the validators are on chain {expected}")]
    ClusterChain {
        /// Chain of the cluster's network.
        expected: u64,
        /// Chain of the client.
        found: u64,
    },
    /// The contract has another version.
    #[error("the contract of SSV Network has version {0:?}, which this Hearth does not know. Update Hearth")]
    OtherVersion(String),
    /// The events are not usable.
    #[error("the execution client {client} cannot be used: {source}")]
    Events {
        /// The client.
        client: RedactedUrl,
        /// The cause.
        source: FollowError,
    },
    /// The client has none of the events with which the network began.
    #[error("the execution client has no old events of SSV Network. Use one with the receipts of all blocks")]
    NoHistory,
    /// The client left out events without an error.
    #[error(
        "events of SSV Network are missing in the execution client: {0}. Use one with the receipts of all blocks"
    )]
    Gap(Gap),
    /// The events were read, but may not be all.
    #[error("{cause}")]
    Incomplete {
        /// A gap, or the reason why none could be ruled out.
        cause: Box<Self>,
        /// Validators that are registered by these events.
        found: RegisteredValidators,
    },
    /// The contract returned something else than requested.
    #[error("the contract of SSV Network gave no usable answer. Check that the execution client is in sync")]
    NoAnswer,
    /// The contract refuses the registration.
    #[error("the contract would refuse the registration: {0}")]
    Refused(#[from] ContractRefusal),
    /// The public key of an operator is not usable.
    #[error("the public key of operator {operator} in the network is not usable: {source}. Choose another one")]
    OperatorKey {
        /// The operator.
        operator: OperatorId,
        /// The cause.
        source: InvalidOperatorKey,
    },
    /// The registration would have no effect.
    #[error(transparent)]
    Problem(#[from] RegistrationProblem),
    /// The deposit file is not for this chain of the execution client.
    #[error("{}", hearth_text::text!("payment.ssv.otherNetwork", chain = .0))]
    DepositNetwork(u64),
    /// The fees of a validator are unknown.
    #[error(transparent)]
    Stake(#[from] UnknownStake),
    /// The caller stopped the work.
    #[error("stopped. The next command continues from here")]
    Interrupted,
    /// The async runtime did not start.
    #[error("cannot ask the execution client: {0}")]
    System(io::Error),
}

impl ChainError {
    /// Whether waiting does not help: the client lacks or refuses the events, or this version cannot use them.
    pub fn is_permanent(&self) -> bool {
        match self {
            Self::Client(BeaconError { problem, .. }) => match problem {
                Problem::Call { code, .. } => !RATE_LIMITED.contains(code),
                Problem::Status { status, .. } => matches!(status, 400..=499) && !matches!(status, 408 | 429),
                _ => false,
            },
            Self::OtherVersion(_)
            | Self::Events { source: FollowError::WrongLogs | FollowError::TooMany(_), .. } => true,
            _ => self.is_of_history(),
        }
    }

    /// Whether events are missing.
    pub fn is_of_history(&self) -> bool {
        match self {
            Self::Incomplete { cause, .. } => cause.is_of_history(),
            _ => matches!(self, Self::NoHistory | Self::Gap(_)),
        }
    }
}

/// Where the events come from, and where their result is kept.
#[derive(Clone, Copy, Debug)]
pub struct ChainSource<'a> {
    /// URL of an execution client.
    pub execution_client: &'a str,
    /// Installation with the saved state.
    pub installation: &'a Installation,
    /// Network of the settings, on a chain without a public one.
    pub private: Option<SsvNetwork>,
}

/// Callback with the number of blocks that were read and of all blocks. Returns whether to continue.
pub type Progress<'a> = &'a mut (dyn FnMut(u64, u64) -> bool + Send);

/// SSV Network at the newest block of an execution client.
pub(super) struct Chain {
    pub(super) network: SsvNetwork,
    pub(super) state: NetworkState,
    pub(super) client: ExecutionClient,
}

/// Opens the chain, answers a question about it, and returns the answer. Blocks, and must not be called from a
/// task of an async runtime.
pub(super) fn ask<T>(question: impl Future<Output = Result<T, ChainError>>) -> Result<T, ChainError> {
    block_on(question).map_err(ChainError::System)?
}

impl Chain {
    /// Reads all events up to the newest block. The first time takes minutes.
    pub(super) async fn open(source: ChainSource<'_>, progress: Progress<'_>) -> Result<Self, ChainError> {
        Self::open_at(source, BY_COMMAND, progress).await
    }

    async fn open_at(source: ChainSource<'_>, pace: Pace, progress: Progress<'_>) -> Result<Self, ChainError> {
        let (client, network) = connect(source.execution_client, source.private).await?;
        let path = source.installation.ssv_state(network.name);
        // If the folder cannot be made, the state is not saved.
        let _made = Installation::make(Some(parent(&path)));
        Self::read_whole(client, network, &path, NetworkState::new(), pace, progress).await
    }

    /// The same with a state that shows copied key shares. That of an earlier version does not. It stays until all
    /// events are read again, because the execution client may have pruned them.
    pub(super) async fn open_with_copies(
        source: ChainSource<'_>,
        pace: Pace,
        progress: Progress<'_>,
    ) -> Result<Self, ChainError> {
        let chain = Self::open_at(source, pace, progress).await?;
        if chain.state.knows_copies() {
            return Ok(chain);
        }
        let Self { client, network, .. } = chain;
        let path = source.installation.ssv_state(network.name);
        let second = path.with_extension("new.json");
        let chain = Self::read_whole(client, network, &second, NetworkState::new(), pace, progress).await?;
        let _tried_again_next_time = std::fs::rename(second, path);
        Ok(chain)
    }

    /// Reads the events, and fails if some are missing. A gap is not kept. It may come from an earlier client, so
    /// a saved state with a gap is read again.
    pub(super) async fn read_whole(
        mut client: ExecutionClient,
        network: SsvNetwork,
        path: &Path,
        empty: NetworkState,
        pace: Pace,
        progress: Progress<'_>,
    ) -> Result<Self, ChainError> {
        let mut may_be_old = path.exists();
        loop {
            let mut chain = Self::read(client, network, path, empty.clone(), pace, progress).await?;
            chain.check_version().await?;
            match chain.compare(path).await {
                Err(gap @ ChainError::Gap(_)) => {
                    let _absent = std::fs::remove_file(path);
                    if !std::mem::take(&mut may_be_old) {
                        return Err(gap);
                    }
                }
                compared => return compared.map(|()| chain),
            }
            client = chain.client;
        }
    }

    async fn read(
        client: ExecutionClient,
        network: SsvNetwork,
        path: &Path,
        empty: NetworkState,
        pace: Pace,
        progress: Progress<'_>,
    ) -> Result<Self, ChainError> {
        let state = read_state(&client, network, path, empty, pace, progress).await?;
        Ok(Self { network, state, client })
    }

    /// Compares the events with the counts of the contract. The state in `path` remembers whether all agreed.
    async fn compare(&mut self, path: &Path) -> Result<(), ChainError> {
        let before = self.state.compared;
        let block = settled_block(&self.state);
        let recent = before.filter(|compared| compared.abs_diff(block) <= WATCHED_BLOCKS);
        let gap = self.gap(if recent.is_some() { COMPARED_OPERATORS } else { usize::MAX }).await?;
        self.state.compared = gap.is_none().then(|| recent.unwrap_or(block));
        if self.state.compared != before {
            save(&self.state, &self.network, path);
        }
        gap.map_or(Ok(()), |gap| Err(ChainError::Gap(gap)))
    }

    /// Looks for missing events. Asks the contract about this many operators, chosen at random.
    async fn gap(&self, compared: usize) -> Result<Option<Gap>, ChainError> {
        if let Some(gap) = self.state.gap(&self.network) {
            return Ok(Some(gap));
        }
        if let Some((next, gap)) = self.state.next_operator()
            && self.try_answer(&Contracts::of(&self.network).validators_of(next)).await?.flatten().is_some()
        {
            return Ok(Some(gap));
        }
        let mut operators: Vec<_> = self.state.validators_by_operator().into_iter().collect();
        operators.shuffle(&mut rand::rng());
        for (operator, seen) in operators.into_iter().take(compared) {
            let counted =
                self.try_answer(&Contracts::of(&self.network).validators_of(operator)).await?.flatten();
            if let Some(counted) = counted.filter(|counted| *counted > seen) {
                return Ok(Some(Gap::Validators { counted, seen }));
            }
        }
        Ok(None)
    }

    /// Fails if the contract has a version whose answers may have another meaning.
    async fn check_version(&self) -> Result<(), ChainError> {
        let version = self.answer(&Contracts::of(&self.network).version()).await?;
        if version.starts_with("v2.") { Ok(()) } else { Err(ChainError::OtherVersion(version)) }
    }

    /// Answer of the contract at the block of the state.
    pub(super) async fn answer<T>(&self, view: &View<T>) -> Result<T, ChainError> {
        self.try_answer(view).await?.ok_or(ChainError::NoAnswer)
    }

    /// As [`Self::answer`]. `None`: the contract refuses the question.
    pub(super) async fn try_answer<T>(&self, view: &View<T>) -> Result<Option<T>, ChainError> {
        match self.call(&view.call).await? {
            CallOutcome::Returned(result) => view.read(&result).map(Some).ok_or(ChainError::NoAnswer),
            CallOutcome::Reverted(_) => Ok(None),
        }
    }

    /// Tries a call at the block of the state, so that both agree.
    pub(super) async fn call(&self, call: &ContractCall) -> Result<CallOutcome, BeaconError> {
        self.client.try_call(call, self.state.position().map(|block| block.number)).await
    }
}

/// SSV Network on the chain with this fork version at genesis. `None`: there is none.
pub fn ssv_network(genesis: ForkVersion) -> Option<SsvNetwork> {
    Networks::known().by_fork_version(genesis).and_then(|chain| SsvNetwork::by_chain_id(chain.chain_id))
}

/// Validators that have a valid registration in the network, so that its operators sign for them. The events so
/// far are kept in `file` for the next time. Blocks, and must not be called from a task of an async runtime.
pub fn registered_validators(
    validators: &BTreeSet<ValidatorPubkey>,
    file: &Path,
    network: SsvNetwork,
    execution_client: &str,
    progress: Progress<'_>,
) -> Result<RegisteredValidators, ChainError> {
    ask(async {
        let client = ExecutionClient::new(execution_client.parse::<NodeUrl>()?)?;
        let expected = network.chain_id;
        let found = client.chain_id().await?;
        if found != expected {
            return Err(ChainError::ClusterChain { expected, found });
        }
        let empty = NetworkState::watching(validators.iter().copied());
        // A state with a gap is kept, because it still shows new registrations.
        let mut chain = Chain::read(client, network, file, empty, BY_NODE, progress).await?;
        let mut registered = Vec::new();
        for (validator, registration) in chain.state.registrations() {
            // Some clients leave out old events, such as the removal of a validator.
            if chain
                .answer(&Contracts::of(&network).is_registered(&registration.cluster.owner, validator))
                .await?
            {
                registered.push((*validator, registration.clone()));
            }
        }
        let found = registered.into_iter().collect();
        match chain.compare(file).await {
            Ok(()) => Ok(found),
            Err(cause) => Err(ChainError::Incomplete { cause: Box::new(cause), found }),
        }
    })
}

/// Validators of the cluster in this folder, if its saved events have a registration of one. It may be removed.
pub(crate) fn possibly_registered(folder: &Path) -> BTreeSet<ValidatorPubkey> {
    let saved = read(&folder.join(WATCHED_EVENTS), MAX_STATE_BYTES);
    saved.map(|json| NetworkState::possibly_registered(&json)).unwrap_or_default()
}

/// Fails if the execution client does not follow the chain of this network. Blocks, and must not be called
/// from a task of an async runtime.
pub fn check_client(execution_client: &str, network: SsvNetwork) -> Result<(), ChainError> {
    let (_, SsvNetwork { chain_id: found, .. }) = ask(connect(execution_client, None))?;
    let expected = network.chain_id;
    if found == expected { Ok(()) } else { Err(ChainError::ClusterChain { expected, found }) }
}

pub(super) async fn connect(
    url: &str,
    private: Option<SsvNetwork>,
) -> Result<(ExecutionClient, SsvNetwork), ChainError> {
    let client = ExecutionClient::new(url.parse::<NodeUrl>()?)?;
    let id = client.chain_id().await?;
    let network = private
        .filter(|network| network.chain_id == id)
        .or_else(|| SsvNetwork::by_chain_id(id))
        .ok_or(ChainError::OtherChain(id))?;
    Ok((client, network))
}

/// Continues from the saved state, or from `empty` if there is none for the same part of the network.
async fn read_state(
    client: &ExecutionClient,
    network: SsvNetwork,
    path: &Path,
    empty: NetworkState,
    pace: Pace,
    progress: Progress<'_>,
) -> Result<NetworkState, ChainError> {
    let saved = read(path, MAX_STATE_BYTES).ok();
    let saved = saved.and_then(|json| NetworkState::from_json(&json, &network));
    let saved = saved.filter(|saved| saved.stores_like(&empty)).unwrap_or(empty);
    let mut file = EventFile { path, block: settled_block(&saved), lost_blocks: pace.lost_blocks };
    let follower = Follower::from_saved(network, saved);
    let mut follower = match pace.request_blocks {
        Some(blocks) => follower.in_ranges_of(blocks),
        None => follower,
    };
    let followed = follow(client, &mut follower, &mut file, progress).await;
    file.update(&follower, UNSAVED_BLOCKS);
    followed?;
    let state = follower.into_state();
    if state.operators().is_empty() { Err(ChainError::NoHistory) } else { Ok(state) }
}

async fn follow(
    client: &ExecutionClient,
    follower: &mut Follower,
    file: &mut EventFile<'_>,
    progress: Progress<'_>,
) -> Result<(), ChainError> {
    while let Some(request) = follower.request() {
        let (done, all) = follower.progress();
        if !progress(done, all) {
            return Err(ChainError::Interrupted);
        }
        advance(client, follower, request).await?;
        file.update(follower, file.lost_blocks);
    }
    Ok(())
}

/// Sends a request of a follower. Returns the logs that it has received. They count once the follower's state has
/// reached their blocks.
pub async fn advance(
    client: &ExecutionClient,
    follower: &mut Follower,
    request: Request,
) -> Result<Vec<ContractLog>, ChainError> {
    match respond(client, follower, request).await {
        Ok(response) => {
            let logs = if let Response::Logs(logs) = &response { logs.clone() } else { Vec::new() };
            let received = follower.receive(response, clock::now());
            received
                .map(|()| logs)
                .map_err(|source| ChainError::Events { client: client.name().clone(), source })
        }
        Err(BeaconError { problem: Problem::Call { code: PRUNED, .. }, .. }) => Err(ChainError::NoHistory),
        Err(error) => {
            let can_continue = may_be_limit(&error.problem) && follower.halve_range();
            if can_continue { Ok(Vec::new()) } else { Err(error.into()) }
        }
    }
}

async fn respond(
    client: &ExecutionClient,
    follower: &Follower,
    request: Request,
) -> Result<Response, BeaconError> {
    Ok(match request {
        Request::Head => Response::Block(client.block(None).await?),
        Request::Block(number) => Response::Block(client.block(Some(number)).await?),
        Request::Logs { from, to } => {
            let contract = follower.network().contract;
            let mut logs = Vec::new();
            for EventFilter { topics, owners } in follower.filters() {
                let topics = topics.clone();
                let first_values = owners.clone();
                logs.extend(client.logs(&LogFilter { contract, topics, first_values, from, to }).await?);
            }
            if follower.filters().len() > 1 {
                logs.sort_by_key(|log| (log.block.number, log.index));
            }
            Response::Logs(logs)
        }
    })
}

/// Whether a smaller range may help. Each client has its own limits and words for them.
fn may_be_limit(problem: &Problem) -> bool {
    match problem {
        Problem::Timeout { .. } | Problem::TooLong { .. } | Problem::Call { .. } => true,
        Problem::Status { status, .. } => !matches!(status, 401 | 403 | 404 | 429),
        _ => false,
    }
}

/// Saved state. Without it, the next command reads all events again.
struct EventFile<'a> {
    path: &'a Path,
    /// Block of the state.
    block: u64,
    /// Most blocks that are read again after a sudden end.
    lost_blocks: u64,
}

impl EventFile<'_> {
    /// Saves the state of the follower if it is more than this number of blocks ahead.
    fn update(&mut self, follower: &Follower, blocks: u64) {
        let block = settled_block(follower.state());
        // Without operators, old events are missing. Another client may have them.
        if block.abs_diff(self.block) <= blocks || follower.state().operators().is_empty() {
            return;
        }
        self.block = block;
        save(follower.state(), follower.network(), self.path);
    }
}

fn save(state: &NetworkState, network: &SsvNetwork, path: &Path) {
    let Some(json) = state.to_json(network) else { return };
    if let Err(error) = replace_private(path, json.as_bytes()) {
        tracing::warn!(path = %path.display(), %error, "cannot save the state of SSV Network");
    }
}

fn settled_block(state: &NetworkState) -> u64 {
    state.settled_position().map_or(0, |block| block.number)
}
