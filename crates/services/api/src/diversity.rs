//! Client and infrastructure diversity: what several operators' nodes have in common, and what
//! happens if it fails.
//!
//! A *dependency*, or *part*, is something that a node relies on, such as an execution client or an
//! internet provider. The *verdict* says whether the failure of any one shared part would stop the
//! validators. A *replay* works out how past duties would have gone without some operators.
//!
//! `hearth-status` computes the results and writes the text.

use hearth_types::{ClusterId, Gwei};
use serde::{Deserialize, Serialize};

/// A kind of thing that an operator's node depends on.
///
/// The order matters: if two risks are equally severe, the verdict names the one that comes first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Dependency {
    /// The beacon nodes themselves, which several operators may use together.
    BeaconNode,
    /// The execution client behind the operator's beacon nodes.
    ExecutionClient,
    /// The consensus client that the operator's beacon nodes run.
    ConsensusClient,
    /// Internet provider or hosting company.
    Provider,
    /// Internet connection.
    Connection,
    /// The node software itself, such as Hearth or Charon.
    NodeProgram,
    /// Program that signs with the key share.
    Signer,
    /// Operating system.
    System,
    /// Country.
    Country,
}

impl Dependency {
    /// All of them.
    pub const ALL: [Self; 9] = [
        Self::BeaconNode,
        Self::ExecutionClient,
        Self::ConsensusClient,
        Self::Provider,
        Self::Connection,
        Self::NodeProgram,
        Self::Signer,
        Self::System,
        Self::Country,
    ];

    /// The dependencies that the verdict covers. The others, such as the operating system, are left
    /// out because many operators can't avoid sharing them.
    pub const JUDGED: [Self; 5] = [
        Self::BeaconNode,
        Self::ExecutionClient,
        Self::ConsensusClient,
        Self::Provider,
        Self::Connection,
    ];

    /// Name in commands, metrics and JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::BeaconNode => "beacon_node",
            Self::ExecutionClient => "execution_client",
            Self::ConsensusClient => "consensus_client",
            Self::Provider => "provider",
            Self::Connection => "connection",
            Self::NodeProgram => "node_program",
            Self::Signer => "signer",
            Self::System => "system",
            Self::Country => "country",
        }
    }

    /// Whether this can follow the wrong chain. An operator has one for each beacon node.
    pub const fn follows_chain(self) -> bool {
        self.is_client() || matches!(self, Self::BeaconNode)
    }

    /// Whether this is an Ethereum client.
    pub const fn is_client(self) -> bool {
        matches!(self, Self::ExecutionClient | Self::ConsensusClient)
    }

    /// Whether the node's owner can enter this by hand. The node detects the others automatically.
    pub const fn is_typed(self) -> bool {
        !matches!(self, Self::BeaconNode | Self::Connection | Self::NodeProgram)
    }
}

/// Known dependency of an operator's node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KnownDependency {
    pub on: Dependency,
    /// The part's name. An operator with several beacon nodes has one entry for each, which is
    /// `None` if it's unknown.
    pub values: Vec<Option<String>>,
    /// Source of the names.
    pub source: DependencySource,
}

/// How this node learned about a dependency.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DependencySource {
    /// This node detected it.
    Measured,
    /// The operator has reported it.
    Reported,
    /// The owner of this node has typed it in.
    Owner,
}

/// Effect of the failure of a shared part.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum FailureEffect {
    /// Enough operators are left.
    #[default]
    Continues,
    /// Too few operators are left to sign.
    Stops,
    /// Enough operators follow the wrong chain to attest to it.
    WrongChain,
}

/// Part whose failure stops the validators, or leads them to a wrong chain.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SharedRisk {
    pub on: Dependency,
    /// The part's name.
    pub value: String,
    /// Effect of its failure.
    pub effect: FailureEffect,
    /// Numbers of the operators that depend on it.
    pub operators: Vec<u8>,
    /// The effect in a sentence.
    pub sentence: String,
}

/// The easiest change that removes a risk or makes it less severe.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SuggestedChange {
    /// Numbers of the operators that make the change.
    pub operators: Vec<u8>,
    /// Part to replace.
    pub on: Dependency,
    /// Name of the part to replace. The replacement should be one that no operator uses yet.
    pub from: String,
    /// Estimated work.
    pub hours: u32,
    /// A few sentences on the change, the effort and the result.
    pub sentence: String,
}

/// Verdict on the failure of any single part that operators of a cluster share.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DiversityView {
    /// All risks, the most severe one first.
    pub risks: Vec<SharedRisk>,
    /// The dependencies in [`Dependency::JUDGED`] that are no risk, whatever the unknown parts turn
    /// out to be.
    pub safe: Vec<Dependency>,
    /// Whether the verdict could be worse, because some parts are unknown.
    pub uncertain: bool,
    /// The verdict in a sentence. Empty until it is known.
    pub sentence: String,
    /// Number of safe dependencies in a few words.
    pub summary: String,
    /// Easiest improvement; `None` if there is no risk, or if no single change helps.
    pub change: Option<SuggestedChange>,
}

impl DiversityView {
    /// The worst effect that the failure of any part of this kind would have.
    pub fn worst(&self, on: Dependency) -> FailureEffect {
        let effects = self.risks.iter().filter(|risk| risk.on == on).map(|risk| risk.effect);
        effects.max().unwrap_or_default()
    }
}

/// Requests the verdict on a cluster, optionally with a hypothetical change.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct DiversityRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Change to try out. Nothing is stored.
    pub what_if: Option<OtherPart>,
}

/// A hypothetical change: one operator uses a different part.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct OtherPart {
    /// Number of the operator. Default: this node's.
    pub operator: Option<u8>,
    /// Part to replace.
    pub on: Dependency,
    /// Name of the new one.
    pub value: String,
}

/// Verdict on a cluster, and what its duties show.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DiversityReply {
    /// The verdict, after the change if there is one.
    pub verdict: DiversityView,
    /// Operators that were offline at the same times.
    pub together: Vec<OfflineTogether>,
    /// How past duties would have gone without all the operators that would depend on the new part.
    /// `None` if the request had no change.
    pub replay: Option<WhatIfReply>,
}

/// Two operators whose outages often began together. They may share a dependency that isn't known.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OfflineTogether {
    /// The operators' numbers.
    pub operators: Vec<u8>,
    /// Outages that began together in the last 30 days.
    pub outages: u32,
    /// The finding as a sentence.
    pub sentence: String,
}

/// Requests a replay of the duties of the last 30 days without some operators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct WhatIfRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Numbers of the operators to leave out.
    pub operators: Vec<u8>,
    /// A client that is assumed to have failed. All operators that depend on it are left out too.
    pub client: Option<String>,
}

/// Result of a replay. A duty of several validators counts once for each of them.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct WhatIfReply {
    /// Numbers of the operators that were left out.
    pub operators: Vec<u8>,
    /// Duties that were done, and whose signers are known.
    pub duties: u32,
    /// How many of `duties` would have had too few signers.
    pub lost: u32,
    /// Duties whose signers aren't fully known. They aren't included in `duties`.
    pub unknown: u32,
    /// Estimated cost of the lost duties in Gwei; `None` if the cost of a duty is not known.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cost: Option<Gwei>,
    /// The result in a few sentences.
    pub sentence: String,
}

/// Stores what the owner knows about a part of an operator's node. It stays on this computer.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct DescribeOperatorRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[serde(default)]
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Number of the operator.
    pub operator: u8,
    pub on: Dependency,
    /// The part's name, or several with a comma between them. Empty: not known.
    pub value: String,
}

/// Confirms that the description is stored.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DescribeOperatorReply {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dependencies_have_the_same_names_everywhere() {
        for dependency in Dependency::ALL {
            assert_eq!(serde_json::to_value(dependency).unwrap(), dependency.name());
        }
    }
}
