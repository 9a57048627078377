//! API types that describe a node's beacon nodes, and the requests that search for beacon nodes on
//! this computer or on the home network.

mod address;
mod unexpected;

use std::collections::BTreeMap;

use hearth_types::{IZAR, Slot};
use serde::{Deserialize, Serialize};

pub use address::AddressProblem;
pub use unexpected::{ClientApi, UnexpectedResponse};

/// The status of one of the beacon nodes that this node is configured to use.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct BeaconView {
    /// The beacon node's address without secrets.
    pub url: String,
    /// The client name and version that the beacon node reports.
    pub version: Option<String>,
    /// The execution client behind this beacon node. Not every beacon node reports this.
    pub execution_client: Option<String>,
    /// The beacon node's ID in Ethereum's peer-to-peer network. It never leaves the node, because
    /// anyone could look up its IP address.
    #[serde(skip)]
    pub peer_id: Option<String>,
    /// Whether the beacon node is usable, and if not, why.
    pub state: BeaconState,
    /// Whether the beacon node is on another chain than most of the others, or they have no
    /// majority.
    #[serde(skip)]
    pub dissents: bool,
    /// What answered, if the state is `unexpected_response`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub unexpected: Option<UnexpectedResponse>,
    /// Why the address may not work from where the node runs, if the state is `silent`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub address_problem: Option<AddressProblem>,
    /// The slot of the beacon node's head block.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub head_slot: Option<Slot>,
    /// How long the beacon node took to respond to a sync status request.
    pub latency_ms: Option<u64>,
    /// How long after the start of a slot the beacon node has that slot's block (the 95th
    /// percentile of the last 20 blocks).
    pub head_delay_ms: Option<u64>,
    pub last_error: Option<String>,
    /// The error, if every request for a block has failed for an epoch. The beacon node is still
    /// used for duties.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub blocks_error: Option<String>,
    /// The start times of the forks in the beacon node's schedule. Empty if the schedule is
    /// unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<Vec<u64>>", optional))]
    pub forks_ms: Vec<u64>,
    /// The name of the fork that starts at each of those times, if the beacon node gives one.
    #[serde(skip)]
    pub fork_names: BTreeMap<u64, String>,
    /// The start of the first of those forks that this version doesn't know.
    #[serde(skip)]
    pub unknown_fork_ms: Option<u64>,
}

impl BeaconView {
    /// The start times of the forks that are known to change execution clients too. Izar only
    /// changes the consensus layer, and so may an unknown fork.
    pub fn execution_forks_ms(&self) -> impl Iterator<Item = u64> {
        let is_known = |ms: &u64| self.unknown_fork_ms.is_none_or(|unknown_ms| *ms < unknown_ms);
        let is_izar = |ms: &u64| self.fork_names.get(ms).is_some_and(|name| name == IZAR);
        self.forks_ms.iter().copied().filter(move |ms| is_known(ms) && !is_izar(ms))
    }
}

/// Whether a beacon node can be used.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum BeaconState {
    /// Not checked yet.
    #[default]
    Unknown,
    /// The beacon node follows the head of the chain.
    Ready,
    /// The beacon node has no execution client.
    NoExecution,
    /// The beacon node's head has stopped moving. It is used only if no other one is ready.
    Stalled,
    /// The beacon node follows the head, but keeps failing a request that duties need.
    Refusing,
    /// The beacon node does not follow the head of the chain.
    Syncing,
    /// The beacon node is on another chain.
    OtherNetwork,
    /// The beacon node does not support the current network upgrade.
    Outdated,
    /// The beacon node does not respond.
    Silent,
    /// Something answers at the address, but not as a beacon node should.
    UnexpectedResponse,
}

impl BeaconState {
    /// Whether a beacon node in this state is usable, or `None` if it hasn't been checked yet.
    pub const fn usable(self) -> Option<bool> {
        match self {
            Self::Unknown => None,
            Self::Ready => Some(true),
            _ => Some(false),
        }
    }
}

/// A reason why having no working beacon node isn't a critical problem.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum BeaconExcuse {
    /// The Ethereum clients that Hearth runs are syncing for the first time.
    FirstSync,
    /// The node has no duties.
    NoCluster,
}

/// Requests a search for beacon nodes.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct FindBeaconsRequest {
    /// The addresses to check, at most [`Self::MAX_ADDRESSES`]. If this is empty, the node checks
    /// the usual ports on this computer, and the clients of Eth Docker and Dappnode.
    pub urls: Vec<String>,
}

impl FindBeaconsRequest {
    /// Maximum addresses in a request.
    pub const MAX_ADDRESSES: usize = 16;
}

/// Result of the search.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct FindBeaconsReply {
    /// The beacon nodes that responded. Addresses that the request named are listed even if they
    /// didn't respond.
    pub found: Vec<FoundBeacon>,
    /// Addresses that were checked.
    pub looked_at: Vec<String>,
}

/// A beacon node that the search found, or a requested address where none responded.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct FoundBeacon {
    /// The beacon node's address without secrets.
    pub url: String,
    /// Whether the beacon node is usable, and if not, why.
    pub state: BeaconState,
    /// The client name and version that the beacon node reports.
    pub version: Option<String>,
    /// The name of the beacon node's network, if the network has one.
    pub network: Option<String>,
    /// Response time.
    pub latency_ms: Option<u64>,
    /// The beacon node's error message.
    pub error: Option<String>,
    /// An execution client on the same chain that the search found next to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub execution_client: Option<String>,
}

/// Requests the next batch of a search for beacon nodes on the home network.
///
/// The search only continues while the caller keeps requesting batches, so a node never scans the
/// network on its own initiative.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SearchHomeRequest {
    /// How many addresses the earlier batches have checked. Copy this from the previous reply.
    pub checked: u32,
}

/// The result of one batch of the search.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct SearchHomeReply {
    /// The beacon nodes that responded in this batch.
    pub found: Vec<FoundBeacon>,
    /// How many addresses have been checked so far. The search is complete when this equals
    /// `total`.
    pub checked: u32,
    /// The number of addresses on the home network, or 0 if this computer isn't on a private
    /// network.
    pub total: u32,
    /// The searched networks, such as `192.168.1.0/24`.
    pub networks: Vec<String>,
}
