//! Reasons for refusing a request. The rules return them as values, and `words` turns them into
//! messages.

mod words;

use std::path::PathBuf;

use hearth_lobby::InviteError;
use hearth_ssv::OperatorId;
use hearth_ssv_dkg_client::InvalidServerUrl;
use hearth_types::typed::AddressError;

use crate::commands::SsvError;
use crate::directory::NoListedServer;

/// Why a request about a task, a committee or an invitation is refused.
#[derive(Debug)]
pub(crate) enum Refusal {
    // The terms of new validators.
    /// The named network is unknown, or has no SSV contract.
    NetworkWithoutSsv,
    /// The number of validators isn't between 1 and `most`.
    ValidatorCount { most: u32 },
    /// An account or a withdrawal address that the user has entered isn't valid.
    InvalidAddress { error: AddressError },
    /// A key ceremony wouldn't accept the deposit terms.
    InvalidDeposit { error: Box<SsvError> },
    /// The owner's nonce (how many validators their account has ever registered) wasn't given, and
    /// there is no execution client to look it up.
    NeedsNonce,
    /// No keystores are open for a split.
    KeystoresClosed,
    /// The split of the open keystores hasn't passed its checks for this network.
    SplitUnplanned,
    /// The number of days to pay fees for isn't between 1 and `MAX_PAYMENT_DAYS`.
    DaysOutOfRange,

    // The choice of operators.
    /// The address of this operator's key ceremony server isn't a valid URL.
    InvalidServer { operator: u64, error: InvalidServerUrl },
    /// No server address was given for an operator, and the directory has none to use instead.
    NoListedServer(NoListedServer),
    /// The account that owns this operator on the chain isn't the one that the user confirmed.
    OtherOperatorAccount { operator: OperatorId },
    /// The plan has `seats` professional seats, and needs exactly that many different operators.
    ProfessionalCount { seats: usize },
    /// The seats' operators are no longer those that the user reviewed.
    OperatorsChanged,

    // The plan of a committee.
    /// The command needs a plan, and this node has none.
    NoPlan,
    /// This node already has a different plan, which must be finished or canceled first.
    HasOtherPlan,
    /// These seats form a regular cluster, which doesn't use SSV Network.
    SeatsOfCluster,
    /// This isn't a friend's seat, or this node isn't the owner who invites friends.
    NoFriendSeat { seat: u8 },
    /// The check of the key shares found no registration transaction left to send.
    AlreadyRegistered,
    /// Canceling the plan has a risk, described in `warning`, that the user hasn't confirmed.
    CancelUnconfirmed { warning: String },
    /// The backup destination isn't an existing folder outside the data directory.
    UnusableBackupFolder,
    /// The copy in `folder` doesn't match the key ceremony's files.
    BackupDiffers { folder: PathBuf },

    // Invitations.
    /// The invitation link can't be read.
    InvalidInvitation { error: InviteError },
    /// The link isn't an invitation to an SSV committee.
    NoCommitteeInvitation,
    /// The plan came from an invitation, but that invitation is no longer stored.
    InvitationLost,
    /// The terms for new invitation links aren't valid, for example the number of seats.
    InvalidLinkTerms,
    /// The seat with this number has no invitation.
    NoInvitedSeat,
    /// The words that the owner and a friend compare don't match the seat's current ones.
    OtherWords,

    /// A reason that is already in sentences, such as one from another feature. A new rule should
    /// get a variant of its own instead.
    Quoted(String),
}

/// Reason why the chosen seats cannot run a validator together.
#[derive(Debug)]
pub(crate) enum SeatsRefusal {
    /// A regular cluster needs 3 to `MAX_OPERATORS` seats.
    ClusterSize,
    /// An SSV committee needs 4, 7, 10 or 13 seats.
    CommitteeSize,
    /// This node needs exactly one seat in a regular cluster, and at most one in a committee.
    OwnSeatCount,
    /// A Charon operator can't take a seat in an SSV committee.
    CharonInCommittee,
}

impl From<AddressError> for Refusal {
    fn from(error: AddressError) -> Self {
        Self::InvalidAddress { error }
    }
}

impl From<InviteError> for Refusal {
    fn from(error: InviteError) -> Self {
        Self::InvalidInvitation { error }
    }
}
