//! The transactions that an account can send for the validators that it has registered on SSV
//! Network.

use serde::{Deserialize, Serialize};

use crate::sheet::TransactionSheet;
use crate::wallet::Transaction;

/// The most days that one payment may cover. A larger number is probably a typo.
pub const MAX_PAYMENT_DAYS: u32 = 3_650;

/// Change that an owner requests.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum SsvChange {
    /// Adds to the balance that pays the operators.
    AddBalance {
        /// Days that the balance must last.
        days: u32,
    },
    /// Restarts the operators after a liquidation.
    Reactivate {
        /// Days that the balance must last.
        days: u32,
    },
    /// Sets the fee recipient of all validators of the account.
    FeeRecipient {
        /// The address, as the owner entered it.
        address: String,
    },
    /// Asks the operators to exit the validators.
    Exit,
    /// Removes the validators from their operators.
    Remove,
    /// Pays out the balance that remains after the last removal.
    Withdraw,
}

/// Transaction for a change, with its explanation.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvPrepared {
    /// The change's effects, as sentences.
    pub effects: Vec<String>,
    /// The change's risks, as sentences.
    pub warnings: Vec<String>,
    /// A phrase that the owner must type to get the transaction. `None` if the change puts no duty
    /// at risk.
    pub phrase: Option<String>,
    /// The transaction for the owner's wallet.
    pub transaction: Transaction,
    /// Summary of the transaction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub sheet: Option<Box<TransactionSheet>>,
}
