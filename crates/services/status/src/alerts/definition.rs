//! The types that define a kind of alert: its text, when it starts and ends, its runbook, and the
//! cost of ignoring it. `table.rs` fills them in for each kind.

use hearth_api::beacons::BeaconState;
use hearth_api::clients::ClientsTopic;

/// Everything that depends only on the kind of an alert. The severity and the delays also depend on
/// the node's state, so they are part of the `Finding` instead.
pub(crate) struct Definition<'a> {
    pub(crate) title: String,
    pub(crate) text: String,
    /// Suggested action, if there is one.
    pub(crate) action: Option<String>,
    pub(super) rule: Rule,
    pub(crate) steps: Steps<'a>,
    pub(crate) waiting: CostOfWaiting,
    pub(super) recall: Recall,
}

/// Describes for the user when an alert starts and ends. This is only text: the findings make the
/// actual decisions.
pub(super) struct Rule {
    /// Completes the sentence "Starts when …".
    pub(super) condition: String,
    pub(super) end: End,
    /// A sentence that says when the alert becomes critical.
    pub(super) critical: Option<String>,
}

impl Rule {
    pub(super) const fn when(condition: String) -> Self {
        Self { condition, end: End::WithCondition, critical: None }
    }

    pub(super) fn ends(self, end: End) -> Self {
        Self { end, ..self }
    }

    pub(super) fn critical(self, sentence: String) -> Self {
        Self { critical: Some(sentence), ..self }
    }
}

/// How to describe when an alert ends.
pub(super) enum End {
    /// The alert ends once its condition has been clear for the finding's `clear_ms`. An alert
    /// about a one-off event is shown for an hour instead.
    WithCondition,
    /// Like `WithCondition`, but if `clear_ms` is 0, the alert ends after successful duties.
    AfterDuties,
    /// The alert ends as this sentence says.
    Stated(String),
}

/// Selects the runbook (the troubleshooting steps) for an alert. `runbook.rs` has the steps.
pub(crate) enum Steps<'a> {
    /// The suggested action is the only step.
    Action,
    /// The same, with a link to the cluster's splits.
    Split,
    Refuses {
        reason: &'a str,
    },
    TooFew {
        needed: u8,
        missing: &'a [String],
    },
    DutiesMissed,
    LostPayload,
    OperatorOffline {
        seat: u8,
        name: &'a str,
    },
    NoBeaconNode {
        is_outdated: bool,
        state: BeaconState,
    },
    /// The beacon node may be running, so start with the action, which is about its address.
    BeaconAddress,
    ClockOff,
    DiskLow,
    Clients(ClientsTopic),
    ClientOutOfMemory,
    ClientKilled,
    OtherChain,
    NoFinality,
    SignedTwice,
    SafeChanged,
    SafeTransaction,
    Equivocated {
        name: &'a str,
    },
}

/// What it can cost if the user puts off the troubleshooting steps.
pub(crate) enum CostOfWaiting {
    /// Another conflicting signature can cost part of the stake.
    Slashing,
    /// Operators without doppelganger protection may sign alongside another client.
    Doppelganger,
    /// The funds in the Safe (the multisig wallet of a pooled stake) can be stolen.
    Theft,
    /// Duties are missed in the meantime.
    Misses,
    /// The next block or its fees can be lost.
    Fees,
    /// Nothing is lost unless something else fails too.
    Spare,
    /// All duties can stop at a network upgrade.
    Upgrade,
    /// All duties stop at Izar, which exits the validators.
    Izar,
    /// From Izar on, a validator pays penalties while too few operators can sign with a split.
    Split,
    /// Izar locks the stake for good.
    LockedStake,
    /// Someone else can hold a validator's key, or its stake, from Izar on.
    ForeignKey,
    /// Blocks can be missed from a network upgrade on.
    UpgradeBlocks,
    /// A client that Hearth runs can stop following the chain at a network upgrade.
    ClientVersion,
    Nothing,
    /// SSV operators keep charging fees.
    SsvFees,
    /// Validators on SSV Network have to do without this operator.
    LeftOut,
    /// The node can't tell yet whether SSV operators also sign for its validators.
    Unread,
}

/// What a restarted node needs before it can tell whether the problem behind an open alert still
/// exists. `recalled.rs` keeps the alert open until then.
pub(super) enum Recall {
    /// The node only has to run for a moment.
    Settled,
    /// The finding stays `Unknown` until the node has connected, measured or started, so no extra
    /// wait is needed.
    Measured,
    /// The validators must have had duties, and requests must have been repeated.
    Duties,
    /// The node needs enough samples to forecast the free disk space.
    Forecast,
    /// The node must have read the state of the SSV accounts that the user follows.
    SsvAccounts,
    /// The node must have searched SSV Network for copied key shares.
    SsvCopies,
}
