//! The protocol for a practice run: one JSON object per line, between the app and
//! `hearth demo --practice --held`.
//!
//! In a practice run (or *rehearsal*), the user sets up a cluster on a simulated chain, and Hearth
//! plays the other operators and the wallets. The app writes [`RehearsalRequest`]s and reads
//! [`RehearsalMessage`]s. The practice run ends when its input is closed.

use hearth_types::{Root, Wei};
use serde::{Deserialize, Serialize};

use crate::error::UiError;
use crate::wallet::{SafeMessage, Transaction};

/// Maximum number of operators in a practice cluster, including the user. Each one takes two
/// processes on this computer.
pub const MAX_PRACTICE_OPERATORS: u8 = 7;
/// The operator ID of the user's own node in a [`RehearsalCommand`].
pub const OWN_NODE: u8 = 1;

/// A line that the app sends to the practice run.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RehearsalRequest {
    /// Number that the reply repeats.
    pub id: u64,
    pub command: RehearsalCommand,
}

/// Something for the practice run to simulate, outside the user's own node.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum RehearsalCommand {
    /// Sends each of the user's open invitations to a practice operator.
    Invite,
    /// Cuts the power of a node.
    Stop {
        /// Id of its operator.
        operator: u8,
    },
    /// Starts a stopped node.
    Start {
        /// Id of its operator.
        operator: u8,
    },
    /// Ends the node of a practice operator permanently.
    Lose {
        /// Id of its operator.
        operator: u8,
    },
    /// Replaces the owner's node by an empty one at the same path.
    LoseComputer,
    /// Schedules Heze and Izar, and creates a small new key for each of the owner's validators.
    ScheduleIzar,
    /// Sends a transaction with the practice wallet.
    Pay { transaction: Transaction },
    /// Signs a message of a Safe with the practice wallet that it names.
    Sign { message: SafeMessage },
}

/// A line that the practice run sends to the app.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum RehearsalMessage {
    /// The first line, once the owner's node responds. It is repeated after each change.
    State { state: RehearsalState },
    /// A command has succeeded.
    Done {
        /// Number of the request.
        id: u64,
        /// Hash of a transaction.
        #[cfg_attr(test, ts(type = "string | null"))]
        hash: Option<Root>,
        /// Signature of a message: `0x` and 65 bytes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        signature: Option<String>,
    },
    /// A command has failed.
    Failed {
        /// The request's ID, or 0 if the line wasn't a valid request.
        id: u64,
        error: UiError,
    },
}

/// State of a rehearsal.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RehearsalState {
    /// The data directory of the user's own node.
    pub folder: String,
    /// A directory for the user's backups. It only lasts as long as the practice run.
    pub files: String,
    /// Address of the practice wallet, with checksum.
    pub wallet: String,
    /// All practice wallets: that of the owner, then those of the friends in the order of their
    /// invitations.
    #[serde(default)]
    #[cfg_attr(test, ts(optional, as = "Option<Vec<PracticeWallet>>"))]
    pub wallets: Vec<PracticeWallet>,
    /// Invitations that no practice operator has received.
    pub open_invitations: u8,
    /// The practice operators.
    pub operators: Vec<PracticeOperator>,
    /// Only after [`RehearsalCommand::ScheduleIzar`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub izar: Option<PracticeIzar>,
}

/// The way of the owner's validators through Izar.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PracticeIzar {
    pub stage: PracticeIzarStage,
    /// The directory with the new keystores.
    pub keystores: String,
    /// Their password, which protects nothing of value.
    pub password: String,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum PracticeIzarStage {
    /// Registration opens in a moment, with Heze.
    Opening,
    /// The owner registers this validator's new key, from this file.
    Register { validator: String, file: String },
    /// The registrations aren't finalized yet.
    Finalizing,
    /// The owner splits the keys.
    Split,
    /// The splits are ready, so Izar begins in a moment.
    Forking,
    /// A block has included an attestation with a new key.
    Signing,
    /// Izar has begun before the splits were ready.
    TooLate,
}

/// A simulated wallet.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PracticeWallet {
    /// Nickname of the friend who has it. `None`: the owner.
    pub name: Option<String>,
    /// Address with checksum.
    pub address: String,
    /// Balance in wei, as a decimal number.
    #[cfg_attr(test, ts(type = "string"))]
    pub balance_wei: Wei,
}

/// A simulated operator.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PracticeOperator {
    /// Id for commands, from 2. It can differ from the number in the cluster.
    pub id: u8,
    /// Nickname.
    pub name: String,
    /// State of its node.
    pub state: PracticeOperatorState,
    /// The words that its node shows for comparison: first those for the plan, and later those for
    /// the cluster.
    pub words: Vec<String>,
    /// Reason why it cannot take its next step.
    pub problem: Option<String>,
    /// Whether the owner's plan, cluster or committee has no seat for it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(optional, as = "Option<bool>"))]
    pub outside: bool,
}

/// State of a practice operator's node.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum PracticeOperatorState {
    /// The operator runs.
    Running,
    /// The operator can start again.
    Stopped,
    /// The operator never starts again.
    Lost,
}
