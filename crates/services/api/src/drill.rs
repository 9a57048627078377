//! Live drills, which test how a cluster copes with a failure while its validators are running.
//!
//! In a drill, one operator stops signing, or stops using their first beacon node. That operator
//! proposes the drill, and it starts once the others agree.

use hearth_types::ClusterId;
use serde::{Deserialize, Serialize};

/// Failure that a drill tests.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DrillKind {
    /// An operator goes offline.
    #[default]
    Leave,
    /// The first beacon node of an operator has failed.
    Unplug,
}

/// Live drill that is proposed or in progress.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DrillView {
    /// Operator whose node is tested.
    pub operator: u8,
    /// The tested failure.
    pub kind: DrillKind,
    /// Whether it is in progress. Otherwise it waits for the other operators, or for a good time.
    pub running: bool,
    /// The operators that have agreed, not counting the one being tested.
    pub agreed: Vec<u8>,
    /// The operators that still have to agree.
    pub open: Vec<u8>,
    /// Attestation duties so far.
    pub duties: u32,
    /// The deadline for agreeing or, if the drill is running, the time when it ends.
    pub until_ms: u64,
    /// The state in a sentence.
    pub sentence: String,
}

/// Shows, proposes, confirms or ends live drills.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct DrillRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    pub choice: DrillChoice,
}

/// Decision about live drills.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum DrillChoice {
    /// Only show them.
    #[default]
    Show,
    /// Propose a drill of this node. It begins once the other operators agree.
    Propose {
        /// Failure to test.
        failure: DrillKind,
        /// Whether the owner has told the operators whose nodes can't respond to a proposal, such
        /// as those who run Charon.
        others_told: bool,
    },
    /// Agree to the drill of another operator.
    Agree {
        /// Number of that operator.
        operator: u8,
    },
    /// End any operator's drill, and withdraw this operator's proposal.
    End,
}

/// Live drills of a cluster.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DrillReply {
    /// Drills that are proposed or in progress.
    pub current: Vec<DrillView>,
    /// Reasons why this node cannot begin a drill at the moment, each as a sentence.
    pub obstacles: Vec<String>,
    /// Results of past drills, newest first.
    pub results: Vec<DrillResult>,
    /// Numbers of the other operators that are online, but whose nodes can't respond to a proposal.
    pub unasked: Vec<u8>,
}

/// Result of a live drill.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DrillResult {
    /// Operator whose node was tested.
    pub operator: u8,
    /// The tested failure.
    pub kind: DrillKind,
    /// Time of the result.
    pub at_ms: u64,
    /// The reports of all operators that sent one, ordered by operator.
    pub reports: Vec<DrillReport>,
    /// The result in a few sentences. It's based on this node's report, or else on the first report
    /// from another node.
    pub sentence: String,
}

/// Result of a drill on the node of one operator.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DrillReport {
    /// Number of the operator that made the report.
    pub by: u8,
    /// Reason for the end, if that node knows it.
    pub end: Option<DrillEnd>,
    /// Duties of the drill.
    pub during: DrillFigures,
    /// Duties of the 24 hours before.
    pub before: DrillFigures,
}

/// Reason for the end of a drill.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DrillEnd {
    /// The drill ran through all its duties.
    Complete,
    /// The cluster had too few duties within an hour.
    TimeOver,
    /// A validator had to propose a block.
    BlockAhead,
    /// Two duties in a row were missed.
    DutiesMissed,
    /// Another operator was offline, or did not sign.
    OperatorOffline,
    /// An operator ended it.
    Requested,
}

/// Statistics of the attestation duties in a period.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DrillFigures {
    /// Number of duties.
    pub duties: u32,
    /// Duties that were done.
    pub done: u32,
    /// Duties that were included in the first possible block.
    pub on_time: u32,
    /// Duties that needed more than one consensus round.
    pub more_rounds: u32,
    /// Median time until enough partial signatures had arrived, or `None` if it's unknown.
    pub complete_ms: Option<u32>,
}
