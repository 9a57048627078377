//! The reasons for refusing a request. Checks throughout this crate return them as values, and
//! `words.rs` turns each into a message for the operator.

mod words;

use hearth_cluster::KeysError;
use hearth_cluster::removal::RemovalError;
use hearth_lobby::{CannotStart, InviteError};
use hearth_types::ValidatorPubkey;

/// A reason for refusing a request. Errors in the form fields of a new cluster's plan are a
/// `PlanRefusal` instead.
#[derive(Debug)]
pub(crate) enum Refusal {
    // Invitations and the lobby.
    InvalidInvitation {
        error: InviteError,
    },
    UnusableInvitation,
    UnknownNetwork,
    CannotStart {
        error: CannotStart,
    },
    /// The operator hasn't confirmed the plan's matching words yet.
    WordsNotCompared,
    StopUnconfirmed,
    LeaveUnconfirmed,

    // This node's name and addresses.
    InvalidName,
    InvalidListenAddress,
    NoFreePort,
    InvalidRelay,
    InvalidPeerAddress,
    UnusableRelay,

    // Cluster definitions.
    DefinitionChanged,
    /// The definition's file or URL couldn't be read.
    DefinitionUnread,
    /// Signatures from contract wallets couldn't be verified with the execution client.
    DefinitionNeedsClient,
    InvalidDefinition,
    WeakDefinition,
    /// The definition has more distinct withdrawal addresses than the app can show.
    TooManyAddresses {
        different: usize,
        most: usize,
    },
    NotInDefinition,

    // Splitting the keys of existing validators into key shares.
    UnusableKeystores {
        error: Box<KeysError>,
    },
    KeystoresNotOpen,
    /// The opened keystores don't include all of the planned validators.
    OtherKeystores,
    /// A step of taking the keys out of the old validator client has failed.
    RemovalFailed {
        error: Box<RemovalError>,
    },
    /// The node hasn't seen the old validator client without the keys.
    KeysNotRemoved {
        obstacle: String,
    },
    NoBeaconNode,
    SplitNeedsHearth,
    SplitPlanChanged,
    /// There's no signing history, and the operator hasn't chosen to go on without one.
    NoHistory,
    UnusableHistory {
        error: String,
    },
    NotInHistory {
        validator: ValidatorPubkey,
    },

    // A shared stake: one validator that the members fund together.
    SharedNeedsHearth,
    SharedNeedsClient,

    // Changing an existing cluster.
    ChangeNeedsHearth,
    /// The operator hasn't confirmed that they've spoken with the new operator.
    NewcomerUnconfirmed,
    OrganizerLeaves,
    UnknownOperator {
        last: u8,
    },
    /// The request combines changes that must be made one at a time.
    SeveralChanges,
    TooFewStay {
        needed: usize,
    },
    /// The operators who leave could still sign together with their old key shares.
    TooManyLeave,
    /// The threshold is so low that the old and new key shares could both sign.
    ThresholdTooLow {
        needed: usize,
    },
    ClusterTooLarge,
    OtherCluster,
    ChangeNotAsInvited,
    SharedPlanDiffers,
    /// The change doesn't remove the same operators that the invitation named.
    OtherOperatorLeaves,
    NotInChange,

    // Replaced key shares.
    LossUnconfirmed,
    /// The new key shares aren't waiting for the operator whose old share was reported lost.
    ShareNotAwaited,
    TooFewDuties {
        done: u32,
        needed: u32,
    },
    NoBackup,
    DestructionUnconfirmed,

    // Imports.
    RestoreUnconfirmed,
    CharonImportUnconfirmed,

    /// A reason that is already text, without its final period. New rules should get their own
    /// variant instead.
    Quoted(String),
}

impl From<InviteError> for Refusal {
    fn from(error: InviteError) -> Self {
        Self::InvalidInvitation { error }
    }
}

impl From<CannotStart> for Refusal {
    fn from(error: CannotStart) -> Self {
        Self::CannotStart { error }
    }
}

impl From<KeysError> for Refusal {
    fn from(error: KeysError) -> Self {
        Self::UnusableKeystores { error: Box::new(error) }
    }
}

impl From<RemovalError> for Refusal {
    fn from(error: RemovalError) -> Self {
        Self::RemovalFailed { error: Box::new(error) }
    }
}

/// Fails with `otherwise` unless the condition holds.
pub(crate) fn require(holds: bool, otherwise: Refusal) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(otherwise) }
}
