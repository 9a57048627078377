//! The lobby, where people agree on a cluster before they generate its validator keys together. The
//! app calls it the waiting room.
//!
//! One operator, the organizer, plans the cluster and fills each other seat (an operator's place in
//! the cluster) with an invitation link or a node record. Once all seats are taken, the organizer's
//! node creates the cluster definition. Everyone compares six words derived from its hash, to
//! confirm that they have the same one, and then they start the key ceremony (DKG) together.
//!
//! ```text
//! terms          the cluster's parameters, which no operator can change unnoticed
//! invite         the signed link that invites someone to one seat
//! committee      the same for a seat in an SSV committee
//! message        the participants' reports and the organizer's replies
//! version        the version of Hearth that a node announces, and the check of it
//! contribution   random bytes from every node, so that no one can choose the six words
//! organizer      the organizer's state: the seats, the definition and the start
//! seat           one seat, as the organizer stores it
//! participant    an invited operator's state
//! change         a lobby that changes an existing cluster instead of creating one
//! kept           how a definition is encoded for storage
//! ```
//!
//! All messages go through the organizer, which can delay the others but can't deceive them. Each
//! participant checks the definition against its invitation, all operators compare the six words,
//! and the ceremony checks the rest.
//!
//! This crate does no I/O: time, randomness and messages are passed in as arguments, and
//! `hearth-setup` transports the messages. ADR 10 explains the design.

mod change;
pub mod committee;
mod contribution;
mod invite;
mod kept;
mod message;
mod organizer;
mod participant;
mod seat;
mod terms;
mod version;

pub use change::{ClusterChange, ConnectionKey, ExpectedOperator, Numbering};
pub use contribution::Contributions;
pub use invite::{
    CHANGE_LINK, INVITATION_BYTES, Invite, InviteError, NEW_CLUSTER_LINK, SeatSecret,
};
pub use message::{
    Check, CheckKind, FRAME_BYTES, Kind, LOBBY_PROTOCOL_ID, MAX_ADDRESSES, OrganizerReply, Outcome,
    ParticipantStatus, Refusal, Report, SeatState,
};
pub use organizer::{CannotStart, Organizer};
pub use participant::{JoinError, Participant, ReplyEffect};
pub use seat::{Seat, SeatAccess};
pub use terms::{ClusterTerms, Difference, Field, SharedTerms, SplitTerms};
pub use version::{announced_version, decode_version};

/// Maximum length of a cluster's or an operator's name, in bytes.
pub const NAME_BYTES: usize = 40;
/// Maximum number of operators in a cluster that is formed in a lobby.
pub const MAX_OPERATORS: u8 = 16;
/// Maximum number of existing validators whose keys such a cluster can split. Each invitation
/// lists their public keys.
pub const MAX_SPLIT: usize = 16;
