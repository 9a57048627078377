//! Whether a deposit is safe to make (the *verdict*), and how the payer proves that it has the
//! withdrawal address that they intend.

use hearth_types::{ClusterId, Gwei, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::controller::StakeAddressReply;
use crate::deposit::{DepositCheck, DepositFile, DepositReply};

/// Requests the verdict about the next deposit.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct CheckDepositRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Instead of a cluster: the path of `keyshares.json` from a key ceremony in SSV Network.
    pub keyshares: Option<String>,
    /// Checks for a first deposit that should only warn instead of refusing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(as = "Option<Vec<DepositCheck>>", optional))]
    pub overrides: Vec<DepositCheck>,
}

/// Whether the next deposit may be made, however it's paid. Reasons are whole sentences.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum DepositVerdict {
    /// The owner can pay it.
    Pay { next: NextDeposit },
    /// The deposit data has to go to an Obol Validator Manager. Nobody may pay directly.
    Manager { next: NextDeposit, reason: String },
    /// The deposit data has to go to Lido. Nobody may pay directly.
    Lido {
        reason: String,
        /// The warnings that `reason` includes.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[cfg_attr(test, ts(as = "Option<Vec<String>>", optional))]
        warnings: Vec<String>,
    },
    /// No one may pay.
    Refuse {
        reason: String,
        /// The check that refuses, if the payer can override it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        overridable: Option<DepositCheck>,
    },
    /// A response that the checks need is missing or late. Nobody may pay until it arrives.
    Unknown { reason: String },
}

impl DepositVerdict {
    /// Applies the verdict to a reply with deposit files. If nobody may use the files, they are
    /// removed and the reason is set. For Lido, the files stay and the warnings are added.
    pub fn withhold(self, reply: &mut DepositReply) {
        let (reason, overridable) = match self {
            Self::Pay { .. } | Self::Manager { .. } => return,
            Self::Lido { warnings, .. } => return reply.warnings.extend(warnings),
            Self::Refuse { reason, overridable } => (reason, overridable),
            Self::Unknown { reason } => (reason, None),
        };

        reply.files.clear();
        reply.withheld = Some(reason);
        reply.overridable = overridable;
    }
}

/// The next deposit to make. The withdrawal address is left out on purpose, because the payer must
/// take it from their wallet.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct NextDeposit {
    #[cfg_attr(test, ts(type = "string"))]
    pub validator: ValidatorPubkey,
    /// Whether Hearth can build a transaction for the deposit. If not, only the deposit file is
    /// available.
    pub has_transaction: bool,
    /// Amount of each deposit in its file, in Gwei. `None` if there is no file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional, type = "string"))]
    pub file_amount: Option<Gwei>,
    /// Controller of its withdrawal address.
    pub controller: StakeAddressReply,
}

/// Proof that the payer means this withdrawal address.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum AddressProof {
    /// The withdrawal address itself sends the transaction. Only the wallet page can enforce this.
    Sender,
    /// The payer has pasted the whole address.
    Pasted {
        /// The pasted text.
        address: String,
    },
    /// For scripts: use the plan's address without any proof. This refuses a first deposit, and
    /// causes a warning for later ones.
    Waived,
}

/// Receiver of a deposit file.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum FileReceiver {
    /// The launchpad, or another tool that pays the deposit contract.
    Launchpad,
    /// The Obol Validator Manager that is the withdrawal address.
    Manager,
}

/// Deposit file that has passed the check.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PreparedFile {
    /// The file, with only the validators that need it.
    pub file: DepositFile,
    /// Steps for the payer, in whole sentences.
    pub instructions: Vec<String>,
    /// Web page for these steps, if known.
    pub page: Option<String>,
}
