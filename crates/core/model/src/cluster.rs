//! API types for the details of a cluster: what its lock says, and the state of its validators on
//! the chain. The *cluster definition* describes a cluster before its keys exist. The *cluster
//! lock* adds the public keys and all operators' signatures.

use hearth_types::{ClusterId, ValidatorIndex, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::exit::ExitDetail;

/// Requests the details of a cluster. Default: the node's only one.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ClusterRequest {
    /// The hash of the cluster lock.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// Details of a cluster.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ClusterReply {
    /// The hash of the cluster lock.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub cluster: ClusterId,
    /// Name from the cluster definition.
    pub name: String,
    /// The name of the cluster's network, if it's a public network.
    pub network: Option<String>,
    /// Creation time from the cluster definition.
    pub created: String,
    /// The format version of the lock file.
    pub lock_version: String,
    /// The threshold: how many partial signatures make up a validator's signature.
    pub needed: u8,
    /// Six words that identify the cluster definition.
    pub words: String,
    /// Six words that identify the cluster lock. All operators compare them before the first
    /// deposit. They aren't secret.
    pub cluster_words: Vec<String>,
    /// The cluster's operators, in order.
    pub operators: Vec<OperatorDetail>,
    /// The cluster's validators, in the order of the lock.
    pub validators: Vec<ValidatorDetail>,
}

/// Operator as listed in the lock.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct OperatorDetail {
    /// Number of the operator: its share index.
    pub number: u8,
    /// The operator's wallet address. Empty if the definition was created without wallets.
    pub account: String,
    /// The ENR of the operator's node.
    pub enr: String,
}

/// Details of a validator.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ValidatorDetail {
    /// The validator's group public key.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub pubkey: ValidatorPubkey,
    /// The validator's index; `None` while the chain does not have the validator.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub index: Option<ValidatorIndex>,
    /// State of the validator.
    pub stage: ValidatorStage,
    /// When the validator's duties start, in Unix milliseconds, once the chain has scheduled that.
    pub activation_ms: Option<u64>,
    /// When the validator's duties end, in Unix milliseconds. Set once the chain has an exit,
    /// whether it came from the operators or from the withdrawal address.
    pub exit_ms: Option<u64>,
    /// Whether the validator has exited and its balance has been withdrawn.
    pub paid_out: bool,
    /// The address that receives the fees from the validator's blocks.
    pub fee_recipient: String,
    /// The address that receives the stake after an exit.
    pub withdrawal_address: String,
    /// The progress of the validator's exit, once any operator has signed it.
    pub exit: Option<ExitDetail>,
}

/// State of a validator.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ValidatorStage {
    /// The chain was not queried yet.
    #[default]
    Unknown,
    /// The validator isn't on the chain. Either there is no deposit, or it hasn't been processed
    /// yet.
    NotDeposited,
    /// The validator is on the chain, but has too little stake to be activated. The rest may be in
    /// the deposit queue.
    Unfunded,
    /// The validator has its stake, but has no duties yet.
    Pending,
    /// The validator no longer has duties.
    Inactive,
    /// The validator has duties.
    Active,
    Slashed,
}
