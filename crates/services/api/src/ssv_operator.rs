//! The node's state as an SSV operator. Each of its committees appears in the view as a cluster.
//!
//! A *committee* is a group of SSV operators that run validators together. The *registry* is the
//! list of operators and validators, as read from the SSV contract's events.

use hearth_types::Gwei;
use serde::{Deserialize, Serialize};

use crate::secret::Secret;
use crate::sheet::TransactionSheet;
use crate::wallet::Transaction;

/// The SSV operator that this node runs.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvOperatorView {
    /// The operator's state in a sentence.
    pub sentence: String,
    /// The operator's public key, as the contract has it.
    pub public_key: String,
    /// The operator's number. `None`: it is not registered, or the registry is not read yet.
    pub number: Option<u64>,
    /// Account that has registered it.
    pub owner: Option<String>,
    /// Number of its validators.
    pub validators: u32,
    /// The number of additional validators whose key shares the operator can't use.
    pub unusable: u32,
    /// Number of nodes that it is connected to.
    pub peers: u32,
    /// How many of those connections are inbound.
    pub inbound_peers: u32,
    /// The address that other nodes can use to add this one as a peer.
    pub address: String,
    /// The operator's terms and earnings. `None`: the contract has not answered.
    pub terms: Option<OperatorTerms>,
    /// Reason why the registry cannot be read, or is incomplete.
    pub problem: Option<String>,
    /// State of its registry, peers and signer.
    pub part: OwnPart,
    /// Whether the operator was working without validators, and now only has to connect to the
    /// peers for its first ones. This isn't sent to clients.
    #[serde(skip)]
    pub is_joining: bool,
    /// TCP port for its peers.
    pub port: u16,
    /// UDP port for peer discovery. 0: discovery is off.
    pub discovery_port: u16,
    /// The number of additional validators that were liquidated, because their balance ran out.
    pub liquidated: u32,
    /// The liquidated validators that the operator's own account registered.
    pub own_liquidated: Vec<LiquidatedValidators>,
    /// The operator's signatures in all committees.
    pub record: OperatorRecord,
}

/// The state of what all committees need from this node: its registry, peers and signer. No single
/// committee affects it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum OwnPart {
    /// The node knows no registration of the operator, and has never signed for it.
    #[default]
    Unregistered,
    /// The operator performs the duties that it has.
    Works,
    /// The operator isn't signing, and will resume automatically.
    Waits {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
    /// The operator isn't signing because something has failed.
    Fails {
        /// The cause as a sentence without its full stop.
        reason: String,
    },
}

impl OwnPart {
    /// Why a registered operator signs nothing.
    pub fn obstacle(&self) -> Option<&str> {
        match self {
            Self::Unregistered | Self::Works => None,
            Self::Waits { reason } | Self::Fails { reason } => Some(reason),
        }
    }
}

/// Liquidated validators with the same operators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct LiquidatedValidators {
    /// Numbers of the operators.
    pub operators: Vec<u64>,
    /// Number of validators.
    pub validators: u32,
}

/// Signatures of an operator over time.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OperatorRecord {
    /// The last 24 hours.
    pub day: OwnVotes,
    /// Months with duties, newest first. At most 13.
    pub months: Vec<OwnMonth>,
}

/// Signatures of an operator in a calendar month, by UTC.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OwnMonth {
    /// The month, such as `2026-11`.
    pub month: String,
    pub votes: OwnVotes,
}

/// Counts of the attestations of an operator's validators, by whether the operator took part.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OwnVotes {
    /// The operator signed them.
    pub signed: u32,
    /// The operator did not sign them while other operators did, or while it was off or could not
    /// sign.
    pub missed: u32,
    /// The operator was ready, but no operator of the committee signed.
    pub undecided: u32,
}

impl OwnVotes {
    /// Formats the percentage of attestations that were signed, rounded down to one decimal.
    /// Undecided ones are left out. `None` if there are no others.
    pub fn signed_percent(self) -> Option<String> {
        let signed = u64::from(self.signed);
        let permille = (signed * 1_000).checked_div(signed + u64::from(self.missed))?;
        Some(format!("{}.{}", permille / 10, permille % 10))
    }
}

/// Terms and earnings of an operator.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct OperatorTerms {
    /// Fee in ETH for a year and 32 ETH of stake.
    pub yearly_fee: String,
    /// Higher fee that its owner has announced and not confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub announced: Option<FeeAnnouncement>,
    /// ETH that its owner can withdraw.
    pub earnings: String,
    /// SSV tokens that its owner can withdraw. `None`: the contract has not answered.
    pub token_earnings: Option<String>,
    /// Whether the operator only accepts accounts on its allowlist.
    pub is_private: bool,
}

/// An announced fee. It only takes effect if the owner confirms it between `from_ms` and
/// `until_ms`.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FeeAnnouncement {
    /// Fee in ETH for a year and 32 ETH of stake.
    pub yearly_fee: String,
    /// Earliest time of the confirmation.
    pub from_ms: u64,
    /// Latest time of the confirmation.
    pub until_ms: u64,
}

/// Change of the operator in the contract. Fees are for a year and 32 ETH of stake.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum OperatorChange {
    /// Register the operator.
    Register {
        /// Account that owns it, and gets its earnings.
        owner: String,
        #[cfg_attr(test, ts(type = "string"))]
        yearly_fee: Gwei,
        /// Whether any account may register validators with it.
        is_public: bool,
    },
    /// Add an account to the allowlist, so that it can register validators with the operator.
    Admit { account: String },
    /// Remove an account from the allowlist. Its existing validators stay.
    Dismiss { account: String },
    /// Change the fee. An increase takes two transactions: the first announces it, and the same
    /// change confirms it after the contract's waiting period.
    SetFee {
        #[cfg_attr(test, ts(type = "string"))]
        yearly_fee: Gwei,
    },
    /// Pay the operator's earnings to its owner.
    Withdraw,
}

/// Request about the operator. Paths are absolute.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "action", rename_all = "snake_case", deny_unknown_fields)]
pub enum SsvOperatorRequest {
    /// Create an operator key. Its backup is written first, because a lost key can't be replaced.
    Create {
        /// New file for the backup.
        file: String,
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Import an existing operator key.
    Import {
        /// A backup, `encrypted_private_key.json` of another program, the key as text, or the
        /// settings of the SSV node.
        file: String,
        /// Password of the file, if it has one.
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Write another backup of the key.
    Backup {
        /// New file.
        file: String,
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Write a backup of the key and of the settings of the node.
    BackupWithSettings {
        /// New file.
        file: String,
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Check that a backup opens, and has the key of this operator.
    TestBackup {
        /// Path of the backup.
        file: String,
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Prepare a transaction.
    Prepare { change: OperatorChange },
}

/// Reply to [`SsvOperatorRequest`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvOperatorReply {
    /// Public key of the operator.
    pub public_key: String,
    /// The prepared transaction.
    pub transaction: Option<Transaction>,
    /// Names of the settings that an import has added to `settings.toml`.
    pub settings: Vec<String>,
    /// The steps that remain before an operator with a new key can start working, as sentences.
    pub remaining: Vec<String>,
    /// Sentences about the parts of the node that the backup doesn't include.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(optional, as = "Option<Vec<String>>"))]
    pub left_behind: Vec<String>,
    /// Summary of the transaction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub sheet: Option<Box<TransactionSheet>>,
}
