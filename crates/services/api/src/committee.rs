//! Setting up an SSV committee of home stakers and professional operators, from the plan to its
//! first duty.
//!
//! A *committee* is a group of SSV operators that run validators together, and a *seat* is one
//! operator's place in it. The *owner* plans the committee, and invites other home stakers as
//! *friends*. The owner and each friend compare a few *words* that their nodes display, and confirm
//! that they match.
//!
//! A node takes part in one plan at a time, either as the owner or as a friend.

use hearth_types::ValidatorPubkey;
use serde::{Deserialize, Serialize};

use crate::forming::OwnSeat;
use crate::reach::Reachability;
pub use crate::seats::CommitteeTerms;
use crate::seats::SeatKind;
use crate::setup::SetupStep;
use crate::sheet::TransactionSheet;
use crate::ssv::{SsvServer, YearlyPrice};
use crate::ssv_changes::SsvPrepared;

/// Request about the committee. Paths are absolute.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "action", rename_all = "snake_case", deny_unknown_fields)]
pub enum CommitteeRequest {
    /// Returns the latest known state, without waiting for the chain.
    Show,
    /// Reads the chain, and then returns the state.
    Refresh,
    /// Stores a plan. This node becomes its owner.
    Plan {
        terms: CommitteeTerms,
        /// Name and addresses of this node, for friends.
        seat: OwnSeat,
        /// A local name for the committee.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        name: Option<String>,
    },
    /// Accepts an invitation.
    Join {
        link: String,
        /// Name and addresses of this node.
        seat: OwnSeat,
    },
    /// Withdraws the invitation of a friend, and makes a new one.
    Reopen {
        /// Number of the seat.
        seat: u8,
    },
    /// Confirms that owner and friend see the same words.
    ConfirmWords {
        /// Number of the friend's seat.
        seat: u8,
        words: Vec<String>,
    },
    /// Sets the account that owns this node's SSV operator. On the owner's node, it defaults to the
    /// account in the terms.
    SetAccount { account: String },
    /// Sets or replaces all the professional operators.
    Choose {
        /// One entry for each professional seat. Their accounts are read from the chain.
        professionals: Vec<SsvServer>,
    },
    /// Confirms all operators, and starts the key ceremony.
    Begin {
        /// Numbers and accounts as the owner saw them, in the order of the seats.
        operators: Vec<SeatOperator>,
    },
    /// Copies the files of the key ceremony, and tests the copy.
    Backup {
        /// Existing folder outside of the data folder.
        folder: String,
    },
    /// Returns the price of the upcoming registration. The operators can still be changed
    /// afterwards.
    Quote {
        /// How many days of fees the validators' balance must cover.
        days: u32,
    },
    /// Prepares the next transaction. After a registration, the operators can't be changed.
    Prepare {
        /// How many days of fees the validators' balance must cover. Defaults to 180.
        days: Option<u32>,
    },
    /// Cancels the plan, or leaves it. Any files from key ceremonies are kept.
    Cancel {
        /// Whether the owner has accepted `cancel_warning`.
        confirmed: bool,
    },
}

/// Reply to [`CommitteeRequest`].
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct CommitteeReply {
    /// `None`: the node has no plan.
    pub committee: Option<Committee>,
    /// The transaction, after `prepare`.
    pub prepared: Option<SsvPrepared>,
    /// The price, after `quote`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub quote: Option<RegistrationQuote>,
}

/// Price of a registration.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RegistrationQuote {
    /// How many days of fees the amount covers.
    pub days: u32,
    pub sheet: Box<TransactionSheet>,
}

/// State of a planned committee.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Committee {
    pub terms: CommitteeTerms,
    /// The name that the committee's owner chose for themselves. `None` if this node is the owner.
    pub invited_by: Option<String>,
    /// All seats, by number.
    pub seats: Vec<CommitteeSeat>,
    /// How friends reach the owner's node, while it accepts their connections. `set_reach` changes
    /// it.
    pub reach: Option<Reachability>,
    /// The checklist. At most one step is open.
    pub steps: Vec<SetupStep>,
    /// The action that the open step needs. `None` if the node is waiting or working, or if the
    /// step's text gives another remedy.
    pub due: Option<CommitteeAction>,
    /// An assessment of the clients and infrastructure that the operators have in common, once all
    /// are known.
    pub verdict: Option<String>,
    /// The operators' yearly price and the expected rewards, in sentences.
    pub price: Option<String>,
    /// Warnings about these operators.
    pub warnings: Vec<String>,
    /// Latest problem, in whole sentences.
    pub trouble: Option<String>,
    /// Whether `choose` and `reopen` are accepted.
    pub can_change: bool,
    /// Validators of the key ceremony.
    #[cfg_attr(test, ts(type = "string[]"))]
    pub validators: Vec<ValidatorPubkey>,
    /// Path of their key shares, for `check_deposit`. Only the owner has it.
    pub keyshares: Option<String>,
    /// The costs and duties that would continue after `cancel`, in whole sentences. `None` if
    /// nothing would cost money.
    pub cancel_warning: Option<String>,
    /// Whether the first duty has been done. A new plan can then replace this one.
    pub finished: bool,
    /// The figures of `price`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub yearly: Option<YearlyPrice>,
    /// Name from the plan. Only the owner has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub name: Option<String>,
}

/// Seat of a planned committee.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct CommitteeSeat {
    /// The seat's number, from one.
    pub number: u8,
    /// The seat's kind, as this node sees it: for a friend, the owner is a friend.
    pub kind: SeatKind,
    /// Name that its operator claims. Empty if unknown.
    pub name: String,
    /// The seat's SSV operator, once it's registered on chain.
    pub operator: Option<SeatOperator>,
    /// The seat's state in a few words. Empty if unknown.
    pub state: String,
    /// Whether it is ready for the key ceremony.
    pub ready: bool,
    /// Invitation to a free seat. Anyone with the link can take the seat.
    pub link: Option<String>,
    /// Words that this node still has to confirm for the seat.
    pub words: Vec<String>,
}

/// An SSV operator, as registered on chain.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct SeatOperator {
    /// The operator's number in SSV Network.
    pub number: u64,
    /// Account that it belongs to.
    pub account: String,
}

/// Action that continues the checklist.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum CommitteeAction {
    /// Set an execution client that has all event logs.
    SetClient,
    /// Make the operator key, with `ssv_operator`.
    CreateKey,
    /// Test the backup of the operator key, with `ssv_operator`.
    TestKeyBackup,
    /// Send the invitation links to the friends.
    Invite,
    /// Compare the words of the seats, and `confirm_words`.
    CompareWords,
    /// Choose the account for this node's operator, with `set_account`.
    SetAccount,
    /// `prepare` the registration of this node's operator.
    RegisterOperator,
    /// `prepare` the transaction that adds the account that pays the fees to the operator's
    /// allowlist.
    AdmitOwner,
    /// `choose` the professionals.
    Choose,
    /// Confirm numbers and accounts, and `begin`.
    Begin,
    /// Back up the files from the key ceremony, with `backup`.
    Backup,
    /// `prepare` the registration of the validators.
    Register,
    /// `prepare` the transaction that sets the account's fee recipient to Lido's.
    SetFeeRecipient,
    /// Pay the deposit, with `check_deposit`.
    Deposit,
}
