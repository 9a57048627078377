//! State of the node as an operator of SSV Network. Each of its committees is a cluster of the view.

use hearth_types::Gwei;
use serde::{Deserialize, Serialize};

use crate::secret::Secret;
use crate::wallet::Transaction;

/// Operator of SSV Network that this node runs.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct SsvOperatorView {
    /// Its state in a sentence.
    pub sentence: String,
    /// Its public key, as the contract has it.
    pub public_key: String,
    /// Its number. `None`: it is not registered, or the registry is not read yet.
    pub number: Option<u64>,
    /// Account that has registered it.
    pub owner: Option<String>,
    /// Number of its validators.
    pub validators: u32,
    /// Number of further validators whose key shares it cannot use.
    pub unusable: u32,
    /// Number of nodes that it is connected to.
    pub peers: u32,
    /// Number of those that have opened the connection.
    pub inbound_peers: u32,
    /// Address at which other nodes can name it as a peer.
    pub address: String,
    /// Its terms and earnings. `None`: the contract has not answered.
    pub terms: Option<OperatorTerms>,
    /// Reason why the registry cannot be read, or is incomplete.
    pub problem: Option<String>,
}

/// Terms and earnings of an operator.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct OperatorTerms {
    /// Fee in ETH for a year and 32 ETH of stake.
    pub yearly_fee: String,
    /// ETH that its owner can withdraw.
    pub earnings: String,
    /// Whether it accepts only accounts that it has admitted.
    pub is_private: bool,
}

/// Change of the operator in the contract. Fees are for a year and 32 ETH of stake.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum OperatorChange {
    /// Register it.
    Register {
        /// Account that owns it, and gets its earnings.
        owner: String,
        /// Its fee.
        #[cfg_attr(test, ts(type = "string"))]
        yearly_fee: Gwei,
        /// Whether any account may register validators with it.
        is_public: bool,
    },
    /// Let an account register validators with it.
    Admit {
        /// The account.
        account: String,
    },
    /// Revert that. The validators of the account stay.
    Dismiss {
        /// The account.
        account: String,
    },
    /// Change its fee. A higher one is announced first, and confirmed by the same change after the contract's wait.
    SetFee {
        /// The fee.
        #[cfg_attr(test, ts(type = "string"))]
        yearly_fee: Gwei,
    },
    /// Pay its earnings to its owner.
    Withdraw,
}

/// Request about the operator. Paths are absolute.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "action", rename_all = "snake_case", deny_unknown_fields)]
pub enum SsvOperatorRequest {
    /// Make a key. Its backup is written first, because a lost key cannot be replaced.
    Create {
        /// New file for the backup.
        file: String,
        /// Its password.
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Take the key of an operator.
    Import {
        /// A backup, `encrypted_private_key.json` of another program, the key as text, or `config.yaml` of the SSV node.
        file: String,
        /// Its password, if it has one.
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Write another backup of the key.
    Backup {
        /// New file.
        file: String,
        /// Its password.
        #[cfg_attr(test, ts(type = "string"))]
        password: Secret,
    },
    /// Prepare a transaction.
    Prepare {
        /// Its effect.
        change: OperatorChange,
    },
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
    #[serde(default)]
    pub settings: Vec<String>,
}
