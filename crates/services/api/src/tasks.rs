//! The user's to-do list. The node decides the order and the wording for the app, the tray and the
//! command line.

use hearth_types::ClusterId;
use serde::{Deserialize, Serialize};

use crate::setup::SetupStepKind;
use crate::stake::StakeNoticeKind;

/// Something that the owner should know or do.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OwnerTask {
    /// The task's urgency.
    pub rank: TaskRank,
    /// The task's cluster; `None` for the whole node.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// The task in whole sentences.
    pub text: String,
    /// What the task is about, which determines its buttons and its command.
    pub subject: TaskSubject,
}

/// Urgency of a task, the highest first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum TaskRank {
    /// Duties or stake are at risk.
    Critical,
    /// A planned wait.
    Wait,
    /// A problem, or a decision that other operators are waiting for.
    Warning,
    /// A progress report.
    Note,
    /// The task can wait, and is never the first task.
    Question,
}

/// Subject of a task.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum TaskSubject {
    /// A planned wait of a cluster.
    Pause,
    /// This node or the whole cluster does not sign.
    Stopped,
    /// This node's SSV operator isn't signing in any committee.
    OwnPart,
    /// A cluster is being formed.
    Lobby,
    /// A planned committee has not reached its first duty.
    Committee,
    /// The node needs another beacon node.
    BeaconNode,
    /// The clients that Hearth runs are not ready.
    Clients,
    /// Signatures of an operator are missing.
    Absent {
        /// The operator's number.
        seat: u8,
    },
    /// Validator clients send no selection proofs.
    Selections,
    /// An operator asks for a change of the cluster.
    Change {
        /// The operator's number.
        seat: u8,
    },
    /// Other operators have signed an exit.
    Exit,
    /// Other operators propose a fee recipient.
    FeeRecipient,
    /// An alert that no other task covers.
    Alert {
        /// Code of its kind.
        code: String,
    },
    /// The key shares have no backup. If the task has no cluster, it's about the SSV operator key.
    Backup,
    /// A backup exists, but has never been tested.
    BackupTest,
    /// Replaced key shares still exist.
    OldShares,
    /// A deposit is missing.
    Deposit,
    /// The next step of a shared stake. It takes the place of [`Self::Deposit`].
    SharedStake,
    /// Any other state before the first duty.
    Activation,
    /// A planned consolidation is possible.
    Consolidation {
        /// Index of the validator whose stake moves.
        validator: String,
    },
    /// Validators need a decision about Izar, or a new key.
    Izar,
    /// A key for Izar has to be split among the operators, or its split needs this operator.
    Split,
    /// Izar leaves something to do or to know about a validator's stake.
    Stake {
        /// The validator's public key.
        validator: String,
        notice: StakeNoticeKind,
    },
    /// A step of the setup is open or skipped.
    Step { step: SetupStepKind },
    /// The owner has not decided whether the computer may sleep.
    Awake,
    /// The owner has not decided which facts the other operators see.
    Disclosure,
    /// A setting does not fit this computer.
    Setting,
}
