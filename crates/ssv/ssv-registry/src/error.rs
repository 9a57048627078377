//! Reasons why the contract cannot be read.

use std::io;

use hearth_beacon::{BeaconError, InvalidNodeUrl, NoTrustRoots, Problem, RedactedUrl};
use hearth_ssv::contract::{FollowError, Gap};
use thiserror::Error;

/// Error codes of JSON-RPC for too many requests: that of EIP-1474, and that of HTTP.
const RATE_LIMITED: [i64; 2] = [-32_005, 429];

/// Reason why the chain gave no answer about SSV Network.
#[derive(Debug, Error)]
pub enum RegistryError {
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
    /// The contract returned something else than requested.
    #[error("the contract of SSV Network gave no usable answer. Check that the execution client is in sync")]
    NoAnswer,
    /// The user of a part cannot store what follows from its events.
    #[error("{0}")]
    Unstored(String),
    /// The caller stopped the work.
    #[error("stopped. The next command continues from here")]
    Interrupted,
    /// The async runtime did not start.
    #[error("cannot ask the execution client: {0}")]
    System(io::Error),
}

impl RegistryError {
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
    pub const fn is_of_history(&self) -> bool {
        matches!(self, Self::NoHistory | Self::Gap(_))
    }
}
