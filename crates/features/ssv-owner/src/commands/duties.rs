//! Asks the beacon chain about the state and recent attestations of validators that run elsewhere,
//! such as with SSV operators.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use hearth_api::split::SplitValidator;
use hearth_beacon::{
    BeaconNodes, BlockId, ChainValidator, ConnectError, InvalidNodeUrl, NodeUrl,
    REWARDS_FINAL_AFTER, ValidatorName, block_on, connect_within, is_finalizing,
};
use hearth_duties::{BeaconFailure, ValidatorRecord};
use hearth_home::clock;
use hearth_ssv_registry::ssv_network;
use hearth_text::text;
use hearth_types::explanation::{Explain, Explanation};
use hearth_types::{ChainSpec, Epoch, SsvNetwork, ValidatorIndex, ValidatorPubkey};
use thiserror::Error;

/// How many epochs a report covers, about 50 minutes.
const REPORTED_EPOCHS: u64 = 8;
/// The fewest epochs that make a useful report. Beacon nodes may lack the states of older ones.
const MIN_REPORTED_EPOCHS: usize = 2;
/// How long to wait for the first response from a beacon node.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);

/// Why the validators' duties couldn't be read.
#[derive(Debug, Error)]
#[error("{}", self.explain())]
pub enum DutiesError {
    /// The URL of a beacon node is not valid.
    Url(#[from] InvalidNodeUrl),
    /// The beacon nodes cannot be used together.
    Connect(#[from] ConnectError),
    /// No beacon node answers.
    Silent,
    /// The beacon nodes don't follow the network with this name.
    OtherChain(&'static str),
    /// No beacon node serves the deposit queue.
    NoQueue,
    /// A request to the beacon nodes failed.
    Failed(#[from] BeaconFailure),
    /// The async runtime did not start.
    System(io::Error),
}

impl Explain for DutiesError {
    fn explain(&self) -> Explanation {
        match self {
            Self::Url(reason) => Explanation::new(
                text!("ssv.duties.url.cause", reason),
                text!("ssv.duties.url.remedy"),
            ),
            Self::Connect(ConnectError::Unexpected(error)) => {
                let diagnosis =
                    error.diagnosis().unwrap_or_else(|| Explanation::without_remedy(error));
                diagnosis.context(text!("ssv.duties.unexpected"))
            }
            Self::Connect(reason) => Explanation::new(
                text!("ssv.duties.connect.cause", reason),
                text!("ssv.duties.connect.remedy"),
            ),
            Self::Silent => Explanation::new(
                text!("ssv.duties.silent.cause"),
                text!("ssv.duties.silent.remedy"),
            ),
            Self::OtherChain(network) => Explanation::new(
                text!("ssv.duties.otherChain.cause", network),
                text!("ssv.duties.otherChain.remedy"),
            ),
            Self::NoQueue => {
                Explanation::new(text!("ssv.assumed.noQueue"), text!("ssv.duties.failed.remedy"))
            }
            Self::Failed(reason) => Explanation::new(
                text!("ssv.duties.failed.cause", reason),
                text!("ssv.duties.failed.remedy"),
            ),
            Self::System(reason) => Explanation::new(
                text!("ssv.duties.failed.cause", reason),
                text!("ssv.duties.failed.remedy"),
            ),
        }
    }
}

impl DutiesError {
    /// A short description of the error, for use in a warning.
    pub(super) fn cause(&self) -> String {
        match self {
            Self::Silent => text!("ssv.assumed.silent"),
            Self::NoQueue => text!("ssv.assumed.noQueue"),
            Self::Failed(failure) => failure.to_string(),
            other => other.to_string(),
        }
    }
}

/// A validator's state on the beacon chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ChainState {
    /// The chain has no deposit for it, or has not processed it yet.
    Unknown,
    /// It waits for its activation.
    Waiting,
    /// It has duties.
    Active,
    /// It has exited, and has no more duties.
    Exited,
}

impl ChainState {
    pub(super) const fn from_record(record: Option<&ValidatorRecord>) -> Self {
        match record {
            None => Self::Unknown,
            Some(record) if record.active => Self::Active,
            Some(record) if record.pending_activation.is_some() => Self::Waiting,
            Some(_) => Self::Exited,
        }
    }
}

/// Latest duties of a validator.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ValidatorDuties {
    pub validator: ValidatorPubkey,
    pub state: ChainState,
    /// For each reported epoch in which an attestation was due, whether the chain has it. Newest
    /// first.
    pub attested: Vec<(Epoch, bool)>,
}

/// Latest duties of several validators.
#[derive(Clone, Debug)]
pub struct DutyReport {
    pub spec: ChainSpec,
    /// The current epoch. The most recent epochs are left out of the report, because their rewards
    /// aren't final.
    pub now: Epoch,
    /// The lowest finalized epoch among the synced beacon nodes. `None` if none has reported one.
    pub finalized: Option<Epoch>,
    /// The validators, in the requested order.
    pub validators: Vec<ValidatorDuties>,
}

impl DutyReport {
    /// Whether the beacon nodes show that the chain is finalizing.
    pub(super) fn is_finalizing(&self) -> bool {
        self.finalized.is_some_and(|finalized| is_finalizing(finalized, self.now))
    }
}

/// Reads the validators' recent attestations from these beacon nodes. Blocks, and must not be
/// called from an async task.
pub fn latest_duties(
    validators: &[ValidatorPubkey],
    beacon_nodes: &[String],
    network: SsvNetwork,
) -> Result<DutyReport, DutiesError> {
    block_on(read_duties(validators, beacon_nodes, network)).map_err(DutiesError::System)?
}

pub(super) async fn read_duties(
    validators: &[ValidatorPubkey],
    beacon_nodes: &[String],
    network: SsvNetwork,
) -> Result<DutyReport, DutiesError> {
    let (nodes, spec) = connect(beacon_nodes, network).await?;
    let records = nodes.states(validators).await?;
    let now = spec.epoch_of(spec.slot_at(clock::now()).unwrap_or_default());
    let validators = read(&nodes, validators, &records, now).await?;
    let finalized = lowest_finalized(&nodes).await;
    Ok(DutyReport { spec, now, finalized, validators })
}

/// Looks up validators by index, leaving out those that the beacon node doesn't know. Blocks, and
/// must not be called from an async task.
pub fn indexed_validators(
    indexes: &[ValidatorIndex],
    beacon_nodes: &[String],
    network: SsvNetwork,
) -> Result<Vec<SplitValidator>, DutiesError> {
    let names = Vec::from_iter(indexes.iter().copied().map(ValidatorName::Index));
    let lookup = async {
        let (nodes, _) = connect(beacon_nodes, network).await?;
        let found = find_validators(&nodes, &names).await.ok_or(DutiesError::Silent)?;
        Ok(Vec::from_iter(
            found.iter().map(|it| SplitValidator { pubkey: it.pubkey, index: it.index }),
        ))
    };
    block_on(lookup).map_err(DutiesError::System)?
}

/// Looks up validators at the head of the first usable beacon node that responds. Returns `None` if
/// none does.
async fn find_validators(
    nodes: &BeaconNodes,
    names: &[ValidatorName],
) -> Option<Vec<ChainValidator>> {
    for (node, _) in nodes.nodes_with_status().iter().filter(|(_, status)| status.usable()) {
        if let Ok(found) = node.chain_validators(names, false).await {
            return Some(found);
        }
    }
    None
}

/// Connects to beacon nodes that follow the chain of this network.
pub(super) async fn connect(
    beacon_nodes: &[String],
    network: SsvNetwork,
) -> Result<(BeaconNodes, ChainSpec), DutiesError> {
    let urls = beacon_nodes.iter().map(|url| url.parse()).collect::<Result<Vec<NodeUrl>, _>>()?;
    if urls.is_empty() {
        return Err(DutiesError::Silent);
    }
    let (nodes, spec) = connect_within(&urls, CONNECT_TIMEOUT).await?.ok_or(DutiesError::Silent)?;

    let genesis = spec.forks.forks().first().map(|genesis| genesis.version);
    // Both sides are `None` for a private network, so it matches any chain that has no public SSV
    // network.
    if genesis.and_then(ssv_network) != SsvNetwork::by_name(network.name) {
        return Err(DutiesError::OtherChain(network.name));
    }
    Ok((nodes, spec))
}

/// The lowest finalized epoch among the usable beacon nodes. `None` if none reports one.
pub(super) async fn lowest_finalized(nodes: &BeaconNodes) -> Option<Epoch> {
    let mut slots = Vec::new();
    for (node, _) in nodes.nodes_with_status().iter().filter(|(_, status)| status.usable()) {
        slots
            .extend(node.header(BlockId::Finalized).await.ok().flatten().map(|header| header.slot));
    }
    slots.into_iter().min().map(|slot| nodes.spec().epoch_of(slot))
}

/// Reads whether each validator attested in the latest epochs whose rewards are final. After
/// [`MIN_REPORTED_EPOCHS`] epochs, a failed request just shortens the report.
async fn read(
    nodes: &BeaconNodes,
    validators: &[ValidatorPubkey],
    records: &[ValidatorRecord],
    now: Epoch,
) -> Result<Vec<ValidatorDuties>, BeaconFailure> {
    let active =
        Vec::from_iter(records.iter().filter(|record| record.active).map(|record| record.index));
    let newest = now.saturating_sub(REWARDS_FINAL_AFTER);

    let mut epochs: Vec<(Epoch, BTreeMap<ValidatorIndex, bool>)> = Vec::new();
    for back in 0..REPORTED_EPOCHS.min(newest.get()) {
        let epoch = newest.saturating_sub(back);
        if active.is_empty() {
            break;
        }
        match nodes.attested(epoch, &active).await {
            Ok(attested) => epochs.push((epoch, attested)),
            Err(failure) if epochs.len() < MIN_REPORTED_EPOCHS => return Err(failure),
            Err(_) => break,
        }
    }

    let duties = |validator: &ValidatorPubkey| {
        let record = records.iter().find(|record| record.pubkey == *validator);
        let state = ChainState::from_record(record);
        let attested = epochs.iter().filter_map(|(epoch, attested)| {
            let attested = attested.get(&record?.index)?;
            Some((*epoch, *attested))
        });
        ValidatorDuties { validator: *validator, state, attested: attested.collect() }
    };
    Ok(validators.iter().map(duties).collect())
}
