//! API types for voluntary exits, which stop a validator permanently.

use hearth_types::{ClusterId, ValidatorPubkey};
use serde::{Deserialize, Serialize};

/// Signs the exits of validators for this operator. Once enough operators have signed, the
/// validators exit, and nothing can reverse this.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ExitRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Public keys of the validators.
    #[cfg_attr(feature = "typescript", ts(type = "string[]"))]
    pub validators: Vec<ValidatorPubkey>,
    /// To confirm the exit, send the request once without a nonce, and then again with the nonce
    /// from the reply. Nothing is signed without a valid nonce, so replaying a recorded request has
    /// no effect.
    pub nonce: Option<String>,
    /// Sign even for a validator that lacks its stake. That exit takes effect if the stake is ever
    /// completed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<bool>", optional))]
    pub override_stake_check: bool,
}

/// Reply to an exit request.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ExitReply {
    /// Whether this operator has signed the exits now. `false`: the request was not confirmed.
    pub agreed: bool,
    /// Nonce that confirms the request. It is valid for ten minutes.
    pub nonce: Option<String>,
    /// What the operator must read before they confirm the exit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<Vec<String>>", optional))]
    pub warnings: Vec<String>,
}

/// State of a validator's exit.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ExitDetail {
    /// Numbers of the operators that have signed the exit.
    pub operators: Vec<u8>,
    /// Stage of the exit.
    pub stage: ExitStage,
    /// Reason why no beacon node accepted the signed exit at the last attempt.
    pub refusal: Option<String>,
}

/// Stage of an exit.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ExitStage {
    /// Too few operators have signed the exit so far.
    Agreeing,
    /// Enough operators have signed the exit. The node keeps submitting it until it's on the chain.
    Released,
    /// The exit is on the chain. The validator still has duties until its exit epoch.
    OnChain,
}
