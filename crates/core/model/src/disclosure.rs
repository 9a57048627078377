//! API types for *disclosure*: the facts about a node that its owner chooses to share with the
//! other operators of a cluster.
//!
//! The facts contain no network addresses, personal names or amounts, unless the owner has typed
//! them in.

use hearth_types::ClusterId;
use serde::{Deserialize, Serialize};

/// Maximum length of a text that the owner types in, in bytes.
pub const MAX_FACT_BYTES: usize = 64;

/// Fact about a node.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum NodeFact {
    /// The consensus clients that the node's beacon nodes run.
    ConsensusClient,
    /// The execution clients behind the node's beacon nodes.
    ExecutionClient,
    /// A fingerprint of each beacon node, which shows whether operators use the same one.
    BeaconFingerprints,
    /// The software that signs with the key shares.
    Signer,
    /// Operating system.
    System,
    /// Internet provider or hosting company.
    Provider,
    /// Country.
    Country,
    /// Name of the internet connection.
    Connection,
    /// How to reach the operator when their node is offline.
    Wake,
    /// How many earlier sets of key shares the node has destroyed.
    OldKeyShares,
    /// The scheme, host and port of each public builder that the node uses.
    Builders,
    /// The node's version and start time.
    Program,
    /// Kinds and severities of the current alerts.
    Alerts,
    /// How many of the node's health checks have each grade.
    Checks,
    /// Number of usable beacon nodes.
    BeaconNodes,
    /// Days until the disk is full.
    Disk,
    /// Times of the last backup and of its last test.
    Backup,
    /// Operators that the node has not seen for some minutes.
    Unseen,
}

impl NodeFact {
    /// All facts, in display order.
    pub const ALL: [Self; 18] = [
        Self::ConsensusClient,
        Self::ExecutionClient,
        Self::BeaconFingerprints,
        Self::Signer,
        Self::System,
        Self::Provider,
        Self::Country,
        Self::Connection,
        Self::Wake,
        Self::OldKeyShares,
        Self::Builders,
        Self::Program,
        Self::Alerts,
        Self::Checks,
        Self::BeaconNodes,
        Self::Disk,
        Self::Backup,
        Self::Unseen,
    ];

    /// Name in commands, metrics and JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ConsensusClient => "consensus_client",
            Self::ExecutionClient => "execution_client",
            Self::BeaconFingerprints => "beacon_fingerprints",
            Self::Signer => "signer",
            Self::System => "system",
            Self::Provider => "provider",
            Self::Country => "country",
            Self::Connection => "connection",
            Self::Wake => "wake",
            Self::OldKeyShares => "old_key_shares",
            Self::Builders => "builders",
            Self::Program => "program",
            Self::Alerts => "alerts",
            Self::Checks => "checks",
            Self::BeaconNodes => "beacon_nodes",
            Self::Disk => "disk",
            Self::Backup => "backup",
            Self::Unseen => "unseen",
        }
    }

    /// Whether this fact is part of the [`NodeCondition`], which changes as the node runs.
    pub const fn is_condition(self) -> bool {
        matches!(
            self,
            Self::Program
                | Self::Alerts
                | Self::Checks
                | Self::BeaconNodes
                | Self::Disk
                | Self::Backup
                | Self::Unseen
        )
    }

    /// Whether the owner has to type this fact in, because the node can't detect it.
    pub const fn is_typed(self) -> bool {
        matches!(self, Self::Provider | Self::Country | Self::Connection | Self::Wake)
    }
}

/// A fact as display text.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ReportedFact {
    pub fact: NodeFact,
    pub title: String,
    /// The fact's complete content. Empty: there is nothing to report.
    pub text: String,
}

/// Condition of an operator's node, as that node reports it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct NodeCondition {
    /// Time of the report, by the clock of that node.
    pub at_ms: u64,
    /// Reported facts, in display order.
    pub facts: Vec<ReportedFact>,
    /// The numbers of the operators that the node hasn't seen for a few minutes. `None` if it
    /// doesn't report this.
    #[serde(default)]
    pub unseen: Option<Vec<u8>>,
    /// Whether the node's owner has tested a backup. `None` if the node doesn't report this.
    #[serde(default)]
    pub backup_tested: Option<bool>,
    /// The start time of the newest fork that any of the node's beacon nodes has scheduled, or of
    /// the fork before the one that its execution client lacks. `None` if the node doesn't report
    /// this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub newest_fork_ms: Option<u64>,
}

/// Fact about this node, and whether the other operators see it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DisclosureLine {
    pub fact: NodeFact,
    pub title: String,
    /// Exact content that the others get. Empty: there is nothing to report.
    pub text: String,
    /// Whether the fact is shared with the other operators.
    pub told: bool,
}

/// Requests the facts about this node that the other operators can see.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct DisclosureRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// Facts about this node that the other operators can see.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DisclosureReply {
    /// One for each fact, in display order.
    pub lines: Vec<DisclosureLine>,
    /// Whether this node opts out of coordinating restarts, planned downtime and live drills
    /// (failure tests on running validators) with the other operators.
    pub abstains: bool,
}

/// The owner's decision on whether to share one fact.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct DisclosureChange {
    pub fact: NodeFact,
    /// Whether to share the fact with the other operators.
    pub told: bool,
    /// The new content, for a fact that the owner types in. `None` leaves it unchanged.
    #[serde(default)]
    pub value: Option<String>,
}

/// Sets which facts about this node the other operators see. After this, the app stops asking the
/// owner about it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct DiscloseRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Decisions. All other facts stay as they are.
    pub changes: Vec<DisclosureChange>,
    /// Whether this node opts out of coordinating restarts, planned downtime and live drills
    /// (failure tests on running validators) with the other operators.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub abstains: Option<bool>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn facts_have_the_same_names_everywhere() {
        for fact in NodeFact::ALL {
            assert_eq!(serde_json::to_value(fact).unwrap(), fact.name());
        }
    }
}
