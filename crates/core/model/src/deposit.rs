//! API types for depositing a cluster's validators: the deposit files, the next step, the checks
//! that each operator is ready, and the *announcements* with which an operator tells the others
//! that they are making a deposit.
//!
//! A validator's first deposit sets its withdrawal address, no matter who makes it, and later
//! deposits only add to the balance. So a small deposit comes first, the node checks the withdrawal
//! address on the chain, and only then does the rest follow.

use hearth_types::{ClusterId, Gwei, Root, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::beacons::BeaconState;

/// Requests the deposit files of a cluster.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct DepositRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// The checks that should only warn, instead of refusing a first deposit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<Vec<DepositCheck>>", optional))]
    pub overrides: Vec<DepositCheck>,
}

/// A safety check that blocks a first deposit, unless the payer explicitly overrides it.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DepositCheck {
    /// Enough operators support each fork that comes before the validator's activation.
    Fork,
    /// When the operators pool the stake, each of them has a tested backup, has proven that they
    /// hold their key share, and follows the chain.
    Checklist,
}

/// A cluster's deposit files. The node has read each file again and verified its roots, signatures,
/// validators and withdrawal addresses.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DepositReply {
    /// Name of the network.
    pub network: String,
    /// Whether the stake is real money.
    pub real_money: bool,
    /// Web page for deposits, if known.
    pub launchpad: Option<String>,
    /// Web page that adds stake to an existing validator, if known.
    pub top_up: Option<String>,
    /// Lido's web page, if Lido provides the stake. In that case no operator may deposit, and the
    /// files are meant to be uploaded to that page.
    pub lido: Option<String>,
    /// Why the node is withholding the files, in full sentences.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub withheld: Option<String>,
    /// The check that caused the files to be withheld, if the user can override it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub overridable: Option<DepositCheck>,
    /// Warnings to read before the upload to Lido, which has no confirmation dialog.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<Vec<String>>", optional))]
    pub warnings: Vec<String>,
    /// The files. There are none if they were not kept, for example on a restored node.
    pub files: Vec<DepositFile>,
}

/// Deposit file for the launchpad.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DepositFile {
    /// Path of the file.
    pub path: String,
    /// SHA-256 of the file in hex, the same on every operator's computer.
    pub hash: String,
    /// Deposits in the file.
    pub deposits: Vec<DepositDetail>,
}

/// One deposit.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DepositDetail {
    /// Key of the validator.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub pubkey: ValidatorPubkey,
    /// Amount in Gwei.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub amount: Gwei,
    /// Address that receives stake and rewards, if this is the first deposit for the validator.
    pub withdrawal_address: String,
}

/// State of a cluster's deposit.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DepositView {
    /// Next step, according to the chain.
    pub step: DepositStep,
    /// Smallest stake of a validator, in Gwei.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub stake: Gwei,
    /// The operators' announcements that are still open. An announcement ends when its author
    /// withdraws it, or when a finalized block settles it.
    pub said: Vec<DepositWord>,
    /// The progress of a deposit that the chain has received. `None` if there is no such deposit,
    /// or if a validator has already had duties.
    pub queue: Option<DepositQueue>,
    /// The first ten validators that need the next deposit.
    #[cfg_attr(feature = "typescript", ts(type = "string[]"))]
    pub validators: Vec<ValidatorPubkey>,
}

/// Progress of a deposit between the chain's queue and the first duty.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(default)]
pub struct DepositQueue {
    /// Place in the queue, counted from 1. `None`: the chain has added the deposit to its
    /// validator.
    pub place: Option<u32>,
    /// Estimated time of the first duty. `None`: more stake is needed first, or the node cannot
    /// estimate it.
    pub active_ms: Option<u64>,
}

/// Next step of a deposit.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum DepositStep {
    /// Unknown: the chain was not queried yet, or the query failed.
    #[default]
    Unknown,
    /// The first deposit. It sets the withdrawal address.
    First {
        /// The number of validators without a deposit.
        validators: u32,
        /// Amount for each, in Gwei.
        #[cfg_attr(feature = "typescript", ts(type = "string"))]
        amount: Gwei,
        /// Whether `amount` is the full planned stake, so that no smaller deposit can be tried
        /// first.
        whole: bool,
        /// Set if the beacon node doesn't report pending deposits. A deposit may then only show up
        /// weeks after it was made.
        blind: bool,
    },
    /// A deposit has been made, but its block isn't finalized yet.
    Settling {
        /// The number of validators whose deposit isn't finalized.
        validators: u32,
    },
    /// The planned withdrawal address is finalized on the chain, so the rest of the stake can
    /// follow.
    Rest {
        /// The number of validators that need more stake.
        validators: u32,
        /// The amount of the signed deposit for each validator, in Gwei.
        #[cfg_attr(feature = "typescript", ts(type = "string"))]
        amount: Gwei,
        /// The most that any one validator still lacks, in Gwei.
        #[cfg_attr(feature = "typescript", ts(type = "string"))]
        missing: Gwei,
    },
    /// The validators have the planned stake.
    Complete,
    /// The beacon node can no longer find a validator that used to be on the chain. No deposit is
    /// due.
    Vanished,
    /// The withdrawal address on the chain isn't the planned one. All deposits would go to that
    /// address.
    Elsewhere {
        /// Number of affected validators.
        validators: u32,
        /// The withdrawal address on the chain, or the withdrawal credentials if they contain no
        /// address.
        found: String,
        /// Address in the plan.
        planned: String,
    },
}

impl DepositStep {
    /// Whether this step settles an announcement that was made when the stake was `stake_before`.
    /// That's the case if the announcement was about the first deposit, and a first deposit is now
    /// finalized.
    pub const fn ends_announcement(&self, stake_before: Gwei) -> bool {
        stake_before.get() == 0 && matches!(self, Self::Rest { .. } | Self::Complete)
    }
}

/// An operator's announcement that they are making the next deposit, or have made it.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DepositWord {
    /// Number of the operator.
    pub seat: u8,
    /// Whether the deposit was made. Otherwise the operator is making it.
    pub made: bool,
    /// Time of the announcement, by the operator's clock.
    pub at_ms: u64,
}

/// Announcement of this operator about the next deposit.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum DepositProgress {
    /// No deposit, or a correction of an earlier announcement.
    #[default]
    NotMade,
    /// The operator is making the deposit.
    Making,
    /// The operator has made the deposit.
    Made,
}

/// Announces the state of this operator's deposit to the others.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct AnnounceDepositRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// State of the deposit.
    pub progress: DepositProgress,
}

/// Confirms the announcement. The others receive it when they are online.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct AnnounceDepositReply {}

/// Records that the user has checked something with another operator directly, because that
/// operator's node can't report it: that they have the same cluster lock, or a tested backup.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ConfirmOperatorRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Number of the operator.
    pub seat: u8,
    /// `false` withdraws the confirmation.
    pub confirmed: bool,
    /// `true` if the confirmation is about the backup. By default, it's about the lock.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub backup: Option<bool>,
}

/// Confirms that the result is stored on this computer.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ConfirmOperatorReply {}

/// Shows the deposits that `sign_deposits` would sign for the same values.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct PlanDepositsRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Public keys of the validators. Default: all of the cluster.
    #[cfg_attr(feature = "typescript", ts(type = "string[]"))]
    pub validators: Vec<ValidatorPubkey>,
    /// The amounts in Gwei. Each validator gets one deposit per amount.
    #[cfg_attr(feature = "typescript", ts(type = "string[]"))]
    pub amounts: Vec<Gwei>,
}

/// Deposits that the owner can sign.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct PlanDepositsReply {
    /// Sentences that state the amounts and withdrawal addresses of the deposits.
    pub sentences: Vec<String>,
    /// Identifies these deposits. Pass it as `seen` in the request that signs them.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub hash: Root,
}

/// Signs deposits with this operator's key shares, and uploads the partial signatures to Obol's
/// API. The deposits use the planned withdrawal address.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SignDepositsRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Public keys of the validators. Default: all of the cluster.
    #[cfg_attr(feature = "typescript", ts(type = "string[]"))]
    pub validators: Vec<ValidatorPubkey>,
    /// The amounts in Gwei. Each validator gets one deposit per amount.
    #[cfg_attr(feature = "typescript", ts(type = "string[]"))]
    pub amounts: Vec<Gwei>,
    /// The hash that `plan_deposits` returned. If the deposits now have a different hash, the node
    /// signs nothing. By default, this isn't checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional, type = "string"))]
    pub seen: Option<Root>,
}

/// Confirms that Obol's API has received the partial signatures.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct SignDepositsReply {
    /// Number of signed deposits.
    pub deposits: u32,
}

/// Combines the partial signatures that the operators left at Obol's API, and adds the deposits to
/// the files in the cluster's folder.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct FetchDepositsRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// Result of combining partial signatures.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct FetchDepositsReply {
    /// Deposit files with new deposits.
    pub files: Vec<String>,
    /// The number of deposits that too few operators have signed.
    pub incomplete: u32,
    /// The number of deposits that were ignored because operators signed them for a withdrawal
    /// address other than the planned one.
    pub elsewhere: u32,
}

/// Whether another operator has a tested backup.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum BackupCheck {
    /// The operator runs a client that doesn't report backups, such as Charon.
    #[default]
    NotReported,
    /// The operator's node doesn't report backups, but the user has confirmed that there is one.
    Confirmed,
    /// The operator's node reports that it has no tested backup.
    Missing,
    /// The operator's node reports a tested backup.
    Tested,
}

impl BackupCheck {
    /// Whether the check has passed, so that a deposit doesn't have to wait for this backup.
    pub const fn is_done(self) -> bool {
        matches!(self, Self::Confirmed | Self::Tested)
    }
}

/// Whether an operator has this cluster's lock and its key share.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum LockCheck {
    /// The operator's node has not reported yet, or is offline.
    #[default]
    Unknown,
    /// The operator's node has sent this lock's hash and signed with its key share.
    Proven,
    /// The operator's node can't provide a proof, but the user has compared the lock hash with the
    /// operator.
    Confirmed,
    /// The operator doesn't run Hearth, so their node can't provide a proof.
    NotReported,
    /// The operator's key share is in a validator client, which can't provide a proof.
    InValidatorClient,
    /// The operator's node has another lock.
    OtherLock,
    /// The operator's node has this lock, but not the matching key share.
    NoKeyShare,
}

impl LockCheck {
    /// Whether the operator is known to have this lock, by proof or by confirmation.
    pub const fn is_same(self) -> bool {
        matches!(self, Self::Proven | Self::Confirmed)
    }

    /// Whether the node can't provide a proof, so that the user has to ask the operator.
    pub const fn needs_manual_check(self) -> bool {
        matches!(self, Self::NotReported | Self::InValidatorClient)
    }
}

/// Whether an operator's node follows the chain, so that it can perform duties.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ChainCheck {
    /// The operator's node has not reported yet.
    #[default]
    Unknown,
    /// The operator's node follows the chain.
    Following,
    /// The operator's beacon node has no execution client.
    NoExecution,
    /// The operator's beacon node is syncing.
    Syncing,
    /// None of the operator's beacon nodes is usable.
    NoBeaconNode,
    /// The operator is not connected.
    Offline,
    /// The operator's version is incompatible with this node.
    Incompatible,
    /// The operator doesn't run Hearth, so their node doesn't report this.
    NotReported,
}

impl ChainCheck {
    /// The result for a node whose beacon nodes are in these states. The best state decides.
    pub fn from_beacon_states(beacons: impl IntoIterator<Item = BeaconState>) -> Self {
        let states: Vec<BeaconState> = beacons.into_iter().collect();
        let best_first = [
            (BeaconState::Ready, Self::Following),
            (BeaconState::NoExecution, Self::NoExecution),
            (BeaconState::Syncing, Self::Syncing),
            (BeaconState::Unknown, Self::Unknown),
        ];
        let found = best_first.into_iter().find(|(state, _)| states.contains(state));
        found.map_or(Self::NoBeaconNode, |(_, check)| check)
    }

    /// Whether the operator's node can't report this, so that the user has to ask the operator.
    pub const fn needs_manual_check(self) -> bool {
        matches!(self, Self::NotReported)
    }

    /// Whether a deposit must wait for this operator.
    pub const fn prevents_deposit(self) -> bool {
        !matches!(self, Self::Following | Self::NotReported)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn best_beacon_node_decides_whether_a_node_follows_the_chain() {
        use BeaconState::{NoExecution, OtherNetwork, Outdated, Ready, Silent, Syncing, Unknown};
        for (beacons, expected) in [
            (vec![], ChainCheck::NoBeaconNode),
            (vec![Silent, OtherNetwork, Outdated], ChainCheck::NoBeaconNode),
            (vec![Silent, Unknown], ChainCheck::Unknown),
            (vec![Syncing, Silent], ChainCheck::Syncing),
            (vec![Syncing, NoExecution], ChainCheck::NoExecution),
            (vec![Silent, NoExecution, Ready], ChainCheck::Following),
        ] {
            assert_eq!(ChainCheck::from_beacon_states(beacons.clone()), expected, "{beacons:?}");
        }
    }
}
