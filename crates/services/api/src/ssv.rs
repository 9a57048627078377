//! Validators that SSV operators run: choosing the operators, making key shares, registering them,
//! and checking their state.
//!
//! Some of this takes minutes, so it runs as a background *task*, one at a time. The node keeps the
//! latest result of each kind until it stops, so the app can be closed in the meantime.
//!
//! The *owner* is the account that registers the validators, and keeps a balance in the SSV
//! contract to pay the operators. The *directory* is an unverified list of operators' names and
//! details.

use hearth_types::{ClusterId, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::error::UiError;
use crate::secret::Secret;
use crate::sheet::TransactionSheet;
use crate::ssv_changes::{SsvChange, SsvPrepared};
use crate::ssv_directory::SsvKnownPart;
use crate::wallet::Transaction;

/// Requests the current task and the latest results.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SsvRequest {}

/// Stops the current task. Nothing that it has written is lost.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SsvStopRequest {}

/// Starts monitoring an account as one of the user's own, with alerts about its validators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SsvFollowRequest {
    pub account: String,
}

/// Starts a task that opens the keystores of existing validators, for a split among SSV operators.
/// The keys stay in a child process of the node.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SsvKeystoresRequest {
    /// Folder with the keystores, and possibly their passwords.
    pub folder: String,
    /// Instead of a folder: keystores on the app's computer, which the app sends to a server.
    pub files: Vec<String>,
    /// Password to try besides those in the folder.
    pub password: Option<Secret>,
    /// Validators to split. Empty: all of the folder.
    #[cfg_attr(test, ts(type = "Array<string>"))]
    pub validators: Vec<ValidatorPubkey>,
}

/// Starts a task. Its result replaces the earlier one.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SsvStartRequest {
    /// Ethereum network, `mainnet` or `hoodi`.
    pub network: String,
    pub task: SsvTask,
}

/// Task for SSV Network.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum SsvTask {
    /// Reads operators from the chain.
    Operators {
        /// The operators' numbers. Empty: those with the most validators.
        numbers: Vec<u64>,
        /// What the owner knows about the operators' clients and infrastructure.
        #[serde(default)]
        known: Vec<SsvKnownPart>,
    },
    /// Downloads and saves the directory of operators. This is the only task that contacts the
    /// directory's server, so it needs the owner's consent.
    LoadDirectory,
    /// Fills the free seats of a committee with operators of the saved directory.
    Suggest {
        /// Number of all seats.
        seats: u8,
        /// Operators that have a seat already.
        numbers: Vec<u64>,
        /// What the owner knows about the operators' clients and infrastructure.
        known: Vec<SsvKnownPart>,
    },
    /// Lets operators create new validators in a key ceremony.
    Create {
        /// Operators and owner.
        registration: SsvTerms,
        /// The new validators.
        ceremony: SsvCeremony,
    },
    /// Runs the checks of a split that are possible while the old validator client still has the
    /// opened keys.
    PlanSplit {
        /// Operators and owner.
        registration: SsvTerms,
        /// The address that the owner has confirmed for the validators' fees.
        fee_recipient: String,
    },
    /// Splits the opened keys as planned, once they've been removed from the old validator client
    /// and the chain shows that the validators have stopped.
    Split {
        /// The old client's signing history (EIP-3076), on the node's computer. It's only needed if
        /// that client still exists, and hasn't returned one.
        history: Option<String>,
        /// Path of the new file with the key shares.
        file: String,
    },
    /// Checks a file of key shares immediately before its registration, and returns the values to
    /// compare.
    Check {
        /// Path of the file, on the node's computer.
        file: String,
        /// Time and stake that the balance must cover.
        coverage: SsvCoverage,
        /// The address that the owner has confirmed for the validators' fees. Validators without a
        /// deposit need none.
        fee_recipient: Option<String>,
    },
    /// Reads the state of registered validators.
    Watch {
        /// Public key of a validator, or the account that registered it.
        subject: String,
    },
    /// Checks a change for registered validators, and returns its transaction.
    Prepare {
        /// Public key of a validator, or an account for all its validators with these operators.
        subject: String,
        /// Numbers of the operators. May be empty if the subject has only one group of operators.
        operators: Vec<u64>,
        change: SsvChange,
        /// Whether this is only a preview. If so, the node doesn't start monitoring the account
        /// until `ssv_follow` is called.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
        preview: bool,
    },
}

/// Time and stake that the balance of new validators must cover.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SsvCoverage {
    /// How many days the balance must last before the operators could stop.
    pub days: u32,
    /// The stake of each validator, in ETH, to which the fees are proportional. If the beacon chain
    /// or the deposit file shows more, that amount is used. If `None`, one of those two must show
    /// the stake.
    pub stake_eth: Option<u32>,
}

/// Operators and owner of new key shares.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SsvTerms {
    /// Each operator as `NUMBER`, or as `NUMBER=KEY` if there's no execution client to look up the
    /// key.
    pub operators: Vec<String>,
    /// Account that will register the validators.
    pub owner: String,
    /// How many validators this account has registered so far. If `None`, it's read from the chain.
    pub nonce: Option<u64>,
}

/// Validators for a key ceremony.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SsvCeremony {
    /// Address of each operator's server for ceremonies.
    pub servers: Vec<SsvServer>,
    /// Number of validators.
    pub validators: u32,
    /// Address for stake and rewards. A deposit fixes it forever.
    pub withdrawal_address: String,
    /// Whether rewards are added to the stake.
    pub compounding: bool,
    /// Deposit of each validator, in ETH.
    pub amount_eth: u64,
    /// An existing directory on the node's computer. The files go into a new directory inside it.
    pub folder: String,
}

/// Server of an operator for key ceremonies.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SsvServer {
    /// Number of the operator.
    pub operator: u64,
    /// The server's URL, such as `https://dkg.example.org:3030`. If it's empty, the URL is taken
    /// from the directory, and `account` is required.
    pub address: String,
    /// Account of the operator, as the owner has confirmed it. The chain must have the same one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub account: Option<String>,
}

/// Keystores that are open for a split.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvOpened {
    #[cfg_attr(test, ts(type = "Array<string>"))]
    pub validators: Vec<ValidatorPubkey>,
    /// Warnings for the owner, such as keystores that were not used.
    pub warnings: Vec<String>,
    /// The fee recipient that the owner has confirmed. `None` until the split is planned.
    pub fee_recipient: Option<String>,
}

/// Current task, and the latest results.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvReply {
    /// Current task.
    pub running: Option<SsvProgress>,
    /// Latest task, if it failed.
    pub failed: Option<SsvFailure>,
    /// Operators from the latest search.
    pub operators: Option<SsvOperators>,
    /// Keystores that are waiting for their split.
    pub opened: Option<SsvOpened>,
    /// Latest key shares.
    pub made: Option<SsvMade>,
    /// Latest check before a registration.
    pub checked: Option<SsvChecked>,
    /// Latest state of registered validators.
    pub watched: Option<SsvWatched>,
    /// Transaction of the latest task. The next task removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub prepared: Option<Box<SsvPrepared>>,
}

/// Kind of a task. Creating and splitting keys have the same result.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SsvTaskKind {
    /// Reads operators.
    Operators,
    /// Makes key shares.
    Make,
    /// Checks a file.
    Check,
    /// Reads the state of registered validators. Preparing a transaction also has this kind.
    Watch,
}

/// Progress of a task.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvProgress {
    pub task: SsvTaskKind,
    /// The task's current step.
    pub step: SsvStep,
    /// Finished parts of the step.
    pub done: u64,
    /// All parts of the step. Zero: unknown.
    pub total: u64,
}

/// Step of a task.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SsvStep {
    /// Reads the SSV contract's event logs. The first time, this takes minutes.
    Chain,
    /// Downloads the directory of operators.
    Directory,
    /// Asks the servers of operators whether they take part in key ceremonies.
    Candidates,
    /// Waits for the operators in a key ceremony.
    Ceremony,
    /// Opens keystores.
    Keystores,
    /// Reads the latest duties of the validators.
    Duties,
    /// Encrypts key shares.
    Encryption,
}

/// Task that failed.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvFailure {
    pub task: SsvTaskKind,
    pub error: UiError,
    /// Time from which another attempt can succeed, if only waiting helps.
    pub retry_ms: Option<u64>,
    /// Set if the task failed because of the account's fee recipient.
    pub fee_recipient: Option<Box<SsvFeeRecipient>>,
}

/// An account whose fee recipient the owner hasn't confirmed for the next validators. All
/// validators of an account share one fee recipient.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvFeeRecipient {
    pub account: String,
    /// The address that the account pays now.
    pub current: String,
    /// How many validators the account has registered already.
    pub validators: u32,
    /// The other address that the owner has named, if any.
    pub confirmed: Option<String>,
}

/// Operators from a search.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvOperators {
    /// Requested numbers. Empty: the operators with the most validators.
    pub requested: Vec<u64>,
    /// Operators of the network, by number or by validators.
    pub found: Vec<SsvOperator>,
    /// Reason why these operators cannot run a validator together.
    pub unusable: Option<String>,
    /// Operators needed to sign. `None`: the choice is not complete.
    pub needed: Option<u8>,
    /// Warnings about this choice.
    pub warnings: Vec<String>,
    /// A sentence on the clients and infrastructure that the operators have in common. `None` if
    /// the choice isn't complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub verdict: Option<String>,
    /// The yearly price and expected rewards, in sentences. `None` if the choice isn't complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub price: Option<String>,
    /// The figures of `price`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub yearly: Option<YearlyPrice>,
}

/// Yearly amounts per 32 ETH of stake. They are in ETH, and don't include the unit.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct YearlyPrice {
    /// Fees of the operators and of the network.
    pub fees: String,
    /// Expected rewards, before these fees.
    pub rewards: String,
}

/// An SSV operator.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvOperator {
    pub number: u64,
    /// Name that it claims in the directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub name: Option<String>,
    /// Account that it belongs to.
    pub account: String,
    /// Fee for a year and 32 ETH of stake, in ETH.
    pub fee: String,
    /// Number of its validators.
    pub validators: u32,
    /// Whether the operator only accepts accounts on its allowlist.
    pub private: bool,
}

/// New key shares.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvMade {
    /// File that registers the validators.
    pub file: String,
    /// Files of a key ceremony.
    pub ceremony: Option<SsvCeremonyFiles>,
    /// Owner, operators and validators.
    pub shares: SsvShares,
    /// After a split: the fee recipient that the owner has confirmed.
    pub fee_recipient: Option<String>,
    /// Warnings for the owner.
    pub warnings: Vec<String>,
}

/// Files of a key ceremony, in addition to the key shares.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvCeremonyFiles {
    /// Folder with all files. It needs a backup.
    pub folder: String,
    /// Deposit file for the launchpad.
    pub deposit: String,
}

/// Content of a file of key shares.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvShares {
    /// Account that must register the validators.
    pub owner: String,
    /// Numbers of the operators.
    pub operators: Vec<u64>,
    /// Operators needed to sign.
    pub needed: u8,
    /// The validators, in the order of their registration.
    pub validators: Vec<SsvValidator>,
}

/// Validator in a file of key shares.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvValidator {
    #[cfg_attr(test, ts(type = "string"))]
    pub pubkey: ValidatorPubkey,
    /// The owner's registration nonce. The key shares are only valid for this one registration.
    pub nonce: u16,
}

/// File of key shares, checked before its registration.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvChecked {
    pub file: String,
    /// The owner, the operators, and the validators to register next. There are no validators if
    /// all of them are already registered.
    pub shares: SsvShares,
    /// Number of validators that need another registration afterwards.
    pub remaining: u32,
    /// Values from the chain. `None` if all validators are registered.
    pub chain: Option<SsvTransaction>,
}

/// Values of the transaction that registers validators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvTransaction {
    /// Contract that receives it.
    pub contract: String,
    /// The transaction's value in ETH, for fees and collateral.
    pub value: String,
    /// Days that this value lasts.
    pub days: u32,
    /// Whether the owner's account has less than `value`.
    pub lacks_ether: bool,
    /// Stake that the value covers, with its source.
    pub stake: Option<String>,
    /// Reasons why there may be more stake.
    pub warnings: Vec<String>,
    /// The transaction for the owner's wallet.
    pub transaction: Option<Transaction>,
    /// Summary of the transaction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub sheet: Option<Box<TransactionSheet>>,
}

/// State of registered validators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvWatched {
    /// The requested validator or account.
    pub subject: String,
    /// Time of this state.
    pub at_ms: u64,
    /// Groups of validators with the same owner and operators.
    pub clusters: Vec<SsvCluster>,
    /// Number of further groups.
    pub more_clusters: u32,
    /// Registrations that the operators ignore or cannot use, with the reason and the action.
    pub ignored: Vec<String>,
    /// Warnings about the stake.
    pub warnings: Vec<String>,
    /// Latest duties of the validators, up to a hundred.
    pub validators: Vec<SsvDuties>,
    /// Why the duties are unknown.
    pub no_duties: Option<String>,
}

/// Validators with the same owner and operators, which have a common balance.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvCluster {
    /// Account that registered the validators.
    pub owner: String,
    /// Numbers of the operators.
    pub operators: Vec<u64>,
    /// Operators that have left the network.
    pub left: Vec<u64>,
    /// Operators needed to sign.
    pub needed: u8,
    /// Number of validators.
    pub validators: u32,
    /// Balance with its currency, such as `0.12 ETH`.
    pub balance: String,
    /// Whether the operators run the validators.
    pub state: SsvClusterState,
    /// The stake that `runway_days` assumes, in ETH. `None` if there's no runway, or the fees are
    /// paid in SSV tokens.
    pub stake_eth: Option<u64>,
    /// Days until the validators can be liquidated, which stops the operators. `None` if there are
    /// no fees, or the operators aren't running the validators.
    pub runway_days: Option<u64>,
    /// Recommended deposit in ETH, and the days that it lasts. `None`: the owner must first migrate
    /// from SSV tokens to ETH.
    pub deposit: Option<(String, u32)>,
}

/// How long a monitored account's balance will pay for one group of operators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PaidFees {
    pub account: String,
    /// Numbers of the operators.
    pub operators: Vec<u64>,
    /// Number of validators.
    pub validators: u32,
    /// The ID of these operators' committee in the view, if this node is one of them.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// The name from the committee's plan, or else the operators' numbers.
    pub name: String,
    /// Whole days until the operators can stop. `None`: there are no fees, or they have stopped.
    pub days: Option<u64>,
    pub liquidated: bool,
    /// The state in a few words, such as `Fees paid for 179 days`.
    pub sentence: String,
    /// Stake that the fees are for, in ETH.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub stake_eth: Option<u64>,
    /// Why the latest read has failed. The other values are then from an earlier one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub unknown: Option<String>,
}

/// State of validators with the same owner and operators.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SsvClusterState {
    /// The operators run them.
    Funded,
    /// The operators run them, but the balance needs a deposit within weeks.
    Low,
    /// The operators run them, but can stop within days.
    Critical,
    /// The balance was too low, and the operators have stopped.
    Liquidated,
    /// There are no validators, only a balance.
    Empty,
}

/// Latest duties of a validator on the chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SsvDuties {
    #[cfg_attr(test, ts(type = "string"))]
    pub pubkey: ValidatorPubkey,
    /// The validator's progress on the chain.
    pub state: SsvValidatorState,
    /// Number of attestations on the chain, in the latest epochs.
    pub attested: u32,
    /// Number of attestations that were due.
    pub due: u32,
}

/// Progress of a validator on the chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SsvValidatorState {
    /// The chain has no deposit for it, or has not processed it yet.
    Unknown,
    /// The validator waits for its activation.
    Waiting,
    /// The validator has duties.
    Active,
    /// The validator has exited, and has no more duties.
    Exited,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn password_is_sent_to_the_node_and_never_printed() {
        let request =
            SsvKeystoresRequest { password: Some("hunter2".into()), ..Default::default() };
        assert!(!format!("{request:?}").contains("hunter2"));
        let sent = serde_json::to_value(&request).unwrap();
        assert_eq!(sent["password"], "hunter2");
        assert_eq!(serde_json::from_value::<SsvKeystoresRequest>(sent).unwrap(), request);
    }

    #[test]
    fn misspelt_field_of_a_task_is_rejected() {
        let task =
            |terms| json!({"kind": "plan_split", "registration": terms, "fee_recipient": ""});
        let read = |terms| {
            serde_json::from_value::<SsvStartRequest>(
                json!({"network": "hoodi", "task": task(terms)}),
            )
        };
        assert!(read(json!({"owner": "0x"})).is_ok());
        assert!(read(json!({"owners": "0x"})).is_err());
    }
}
