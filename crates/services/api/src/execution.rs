//! The result of asking the execution clients about their forks.

use serde::{Deserialize, Serialize};

/// Whether this node's execution clients have the forks that its beacon nodes have scheduled. Each
/// client is in one of the three lists, as a URL without secrets.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ExecutionReadiness {
    /// The start of the beacon nodes' newest fork at the time of the check.
    pub newest_fork_ms: u64,
    /// The start of the first fork that one of the `outdated` clients lacks.
    pub missing_fork_ms: Option<u64>,
    /// Clients that have the newest fork, and any upcoming fork before it.
    pub ready: Vec<String>,
    /// Clients that lack one of those forks.
    pub outdated: Vec<String>,
    /// Clients that gave no conclusive response, or that are on another network.
    pub unknown: Vec<String>,
}

impl ExecutionReadiness {
    /// Whether the node knows of an execution client, and all of them are ready.
    pub const fn is_ready(&self) -> bool {
        !self.ready.is_empty() && self.outdated.is_empty() && self.unknown.is_empty()
    }
}
