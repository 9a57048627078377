//! The messages of the lobby, where operators agree on a cluster before its key ceremony. About
//! once a second, each participant sends a [`Report`] to the organizer who invited it, and gets an
//! [`OrganizerReply`].
//!
//! A *seat* is an operator's place in the cluster, and a *split* is a cluster that takes over the
//! keys of existing validators. [`crate::contribution`] explains drafts and commitments. Messages
//! are CBOR with numbered fields, so that earlier versions skip the fields of later ones.

use hearth_crypto::k1::{NodeKey, NodePublicKey, verify_compact};
use hearth_obol::enr::Enr;
use hearth_text::text;
use hearth_types::Root;
use minicbor::{Decode, Encode};
use sha2::{Digest, Sha256};

use crate::change::{ClusterChange, ConnectionKey};
use crate::contribution::{Bytes32, Contributions};
use crate::{MAX_OPERATORS, NAME_BYTES};

/// Protocol id.
pub const LOBBY_PROTOCOL_ID: &str = "/hearth/gathering/1.0.0";
/// Version of the messages. Hearth 0.3.0 requires it, but this version only checks the one in
/// [`ParticipantStatus::version`].
pub(crate) const MESSAGE_VERSION: u8 = 4;
/// Longest message, in bytes. A definition of 1,000 validators has about 200 KiB.
pub const FRAME_BYTES: usize = 1 << 20;
/// Longest address, in bytes. A multiaddr through a relay has about 150.
pub(crate) const ADDRESS_BYTES: usize = 300;
/// Maximum number of addresses of one operator.
pub const MAX_ADDRESSES: usize = 8;
/// Longest node record, version or reason, in bytes.
const TEXT_BYTES: usize = 512;
/// Maximum number of check results in a status.
const MAX_CHECKS: usize = 16;
/// Longest signing history of a split, in bytes. One of 16 validators has less than 5 KiB.
const MAX_HISTORY_BYTES: usize = 16 << 10;

const SEAT_PROOF_DOMAIN: &[u8] = b"hearth gathering 1";

/// A check before the key ceremony.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Encode, Decode)]
#[cbor(index_only)]
pub enum CheckKind {
    /// The computer's clock.
    #[n(0)]
    Clock,
    /// Free disk space.
    #[n(1)]
    Disk,
    /// A writable folder for the keys.
    #[n(2)]
    Folder,
    /// The version of Hearth.
    #[n(3)]
    Version,
    /// Whether peers can connect.
    #[n(4)]
    Reach,
}

/// Result of a check.
#[derive(Clone, Debug, Eq, PartialEq, Encode, Decode)]
#[cbor(map)]
pub struct Check {
    #[n(0)]
    pub kind: CheckKind,
    /// Whether the ceremony may start.
    #[n(1)]
    pub good: bool,
    /// Details for the operator.
    #[n(2)]
    pub detail: String,
}

/// Status of an operator in the lobby.
#[derive(Clone, Debug, Default, Eq, PartialEq, Encode, Decode)]
#[cbor(map)]
pub struct ParticipantStatus {
    /// Name of the operator.
    #[n(0)]
    pub nickname: String,
    /// Program and version.
    #[n(1)]
    pub version: String,
    /// Addresses of the node for the ceremony.
    #[n(2)]
    pub addresses: Vec<String>,
    /// Hash of the definition whose words the operator confirmed.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub agreed: Option<[u8; 32]>,
    /// Whether the operator is ready to start.
    #[n(4)]
    pub ready: bool,
    /// Results of the checks on the operator's computer.
    #[n(5)]
    pub checks: Vec<Check>,
    /// Number of the latest ceremony that the operator joined.
    #[n(6)]
    pub last_ceremony: u32,
    /// Result of that ceremony, if it ended.
    #[n(7)]
    pub outcome: Option<Outcome>,
    /// The node's temporary key for its connections during a change.
    #[n(8)]
    pub connection: Option<ConnectionKey>,
}

/// Result of a ceremony for one operator.
#[derive(Clone, Debug, Eq, PartialEq, Encode, Decode)]
pub enum Outcome {
    /// The operator has the files of a cluster with this lock hash.
    #[n(0)]
    Formed(#[cbor(n(0), with = "minicbor::bytes")] [u8; 32]),
    /// The ceremony failed, with the reason.
    #[n(1)]
    Failed(#[n(0)] String),
}

/// Report of a participant.
#[derive(Clone, Debug, Eq, PartialEq, Encode, Decode)]
#[cbor(map)]
pub struct Report {
    /// The participant's node record (ENR).
    #[n(0)]
    pub record: String,
    /// Proof that the participant owns the node: its key's signature over the organizer's node key
    /// and the seat's key.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub proof: [u8; 64],
    /// Status of the operator.
    #[n(2)]
    pub status: ParticipantStatus,
    /// Hash of the definition, or of the planned change, that the participant already has.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub has: Option<[u8; 32]>,
    /// The node's clock, in Unix milliseconds.
    #[n(4)]
    pub sent_ms: u64,
    /// Whether the participant is giving up its seat.
    #[n(5)]
    pub leaving: bool,
    /// The participant's message version.
    #[n(6)]
    pub(crate) version: Option<u8>,
    /// Hash of the random bytes that the node will contribute to the definition. Only sent while it
    /// has no definition.
    #[n(7)]
    pub(crate) commitment: Option<Bytes32>,
    /// The random bytes themselves, once the node has everyone's commitment.
    #[n(8)]
    pub(crate) revealed: Option<Revealed>,
}

/// Revealed random bytes of a node.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Encode, Decode)]
#[cbor(map)]
pub(crate) struct Revealed {
    /// Hash of the draft and of all commitments that these bytes were revealed for.
    #[n(0)]
    pub(crate) basis: Bytes32,
    #[n(1)]
    pub(crate) bytes: Bytes32,
}

/// How a seat is assigned.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Encode, Decode)]
#[cbor(index_only)]
pub enum Kind {
    /// The organizer's seat.
    #[n(0)]
    Organizer,
    /// A seat with an invitation.
    #[n(1)]
    Invited,
    /// A seat for a node that the organizer added by its record. It only joins the ceremony.
    #[n(2)]
    Named,
}

/// Public state of a seat.
#[derive(Clone, Debug, Eq, PartialEq, Encode, Decode)]
#[cbor(map)]
pub struct SeatState {
    /// How the seat is assigned.
    #[n(0)]
    pub kind: Kind,
    /// Whether a node has taken the seat.
    #[n(1)]
    pub taken: bool,
    /// Whether the operator is online.
    #[n(2)]
    pub here: bool,
    /// Status of the operator.
    #[n(3)]
    pub status: ParticipantStatus,
}

/// Reason why a participant is refused.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Encode, Decode)]
#[cbor(index_only)]
pub enum Refusal {
    /// Another node has used the invitation.
    #[n(0)]
    Used,
    /// The invitation has expired.
    #[n(1)]
    Expired,
    /// The node has another seat.
    #[n(2)]
    SeatedTwice,
    /// The proof of its node key is invalid.
    #[n(3)]
    Unproven,
    /// The organizer canceled the cluster.
    #[n(4)]
    Over,
    /// The seat does not exist, or no longer has this invitation.
    #[n(5)]
    NoSeat,
    /// The seat belongs to another operator of the cluster.
    #[n(6)]
    OtherOperator,
}

impl Refusal {
    /// Explanation for the operator.
    pub fn words(self) -> String {
        match self {
            Self::Used => text!("refusal.used"),
            Self::Expired => text!("refusal.expired"),
            Self::SeatedTwice => text!("refusal.seatedTwice"),
            Self::Unproven => text!("refusal.unproven"),
            Self::Over => text!("refusal.canceled"),
            Self::NoSeat => text!("refusal.withdrawn"),
            Self::OtherOperator => text!("refusal.otherOperator"),
        }
    }
}

/// Reply of the organizer.
#[derive(Clone, Debug, Eq, PartialEq, Encode, Decode)]
pub enum OrganizerReply {
    /// The report is refused.
    #[n(0)]
    Refused(#[n(0)] Refusal),
    /// Current state of the lobby.
    #[n(1)]
    #[cbor(map)]
    Seated {
        /// All seats, the organizer's first.
        #[n(0)]
        seats: Vec<SeatState>,
        /// Hash of the definition, once all seats are taken.
        #[cbor(n(1), with = "minicbor::bytes")]
        hash: Option<[u8; 32]>,
        /// The draft (the definition without its identifier) in JSON. Only sent to a participant
        /// that has neither the draft nor the definition.
        #[n(2)]
        definition: Option<String>,
        /// Number of the ceremony that all operators must join; zero before the first.
        #[n(3)]
        ceremony: u32,
        /// The organizer's clock, in Unix milliseconds.
        #[n(4)]
        now_ms: u64,
        /// Message version of the organizer's node.
        #[n(5)]
        version: Option<u8>,
        /// The nodes' contributions. Only sent to a participant that doesn't have the definition.
        #[n(6)]
        contributions: Option<Contributions>,
        /// The change to an existing cluster. Only sent to a participant that doesn't have it yet.
        #[n(7)]
        change: Option<Box<ClusterChange>>,
        /// Signing history of the split keys (EIP-3076), for the ceremony with that number.
        #[n(8)]
        history: Option<String>,
    },
}

/// Proves that the holder of a seat's secret also has the node key.
pub(crate) fn prove(
    node: &NodeKey,
    organizer: &NodePublicKey,
    seat_key: &NodePublicKey,
) -> [u8; 64] {
    let signature = node.sign(&proof_digest(organizer, seat_key));
    // Keep the first 64 bytes of the signature, which leaves out the recovery ID.
    let mut proof = [0; 64];
    proof.iter_mut().zip(signature).for_each(|(to, from)| *to = from);
    proof
}

/// Checks the proof from [`prove`], and returns the participant's node key if it's valid.
pub(crate) fn verify_seat_proof(
    report: &Report,
    organizer: &NodePublicKey,
    seat_key: &NodePublicKey,
) -> Option<NodePublicKey> {
    let key = *Enr::parse(&report.record).ok()?.public_key();
    verify_compact(&key, &proof_digest(organizer, seat_key), &report.proof).then_some(key)
}

fn proof_digest(organizer: &NodePublicKey, seat_key: &NodePublicKey) -> [u8; 32] {
    let hash = Sha256::new().chain_update(SEAT_PROOF_DOMAIN).chain_update(organizer.to_bytes());
    hash.chain_update(seat_key.to_bytes()).finalize().into()
}

impl Report {
    /// Encodes the message.
    pub fn encode(&self) -> Vec<u8> {
        // Encoding into a vector cannot fail.
        minicbor::to_vec(self).unwrap_or_default()
    }

    /// Decodes a message; `None` if it is invalid or exceeds a limit.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let report: Self = minicbor::decode(bytes).ok()?;
        (report.record.len() <= TEXT_BYTES && report.status.is_bounded()).then_some(report)
    }
}

impl OrganizerReply {
    /// Encodes the message.
    pub fn encode(&self) -> Vec<u8> {
        minicbor::to_vec(self).unwrap_or_default()
    }

    /// Decodes a message; `None` if it is invalid or exceeds a limit.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let reply: Self = minicbor::decode(bytes).ok()?;
        let bounded = match &reply {
            Self::Refused(_) => true,
            Self::Seated { seats, contributions, history, .. } => {
                contributions.as_ref().is_none_or(Contributions::is_bounded)
                    && history.as_ref().is_none_or(|json| json.len() <= MAX_HISTORY_BYTES)
                    && seats.len() <= usize::from(MAX_OPERATORS)
                    && seats.iter().all(|seat| seat.status.is_bounded())
            }
        };
        bounded.then_some(reply)
    }
}

impl ParticipantStatus {
    /// Whether all texts and lists are within their length limits.
    fn is_bounded(&self) -> bool {
        let Self { nickname, version, addresses, checks, outcome, .. } = self;
        let reason_bytes = match outcome {
            Some(Outcome::Failed(why)) => why.len(),
            _ => 0,
        };
        nickname.len() <= NAME_BYTES
            && version.len() <= TEXT_BYTES
            && reason_bytes <= TEXT_BYTES
            && addresses.len() <= MAX_ADDRESSES
            && addresses.iter().all(|address| address.len() <= ADDRESS_BYTES)
            && checks.len() <= MAX_CHECKS
            && checks.iter().all(|check| check.detail.len() <= TEXT_BYTES)
    }

    /// Whether the operator confirmed the definition with this hash.
    pub fn agrees(&self, hash: Option<Root>) -> bool {
        hash.is_some_and(|hash| self.agreed == Some(*hash.as_bytes()))
    }

    /// Shortens everything that the receiver would refuse.
    pub(crate) fn trim(&mut self) {
        truncate_text(&mut self.nickname, NAME_BYTES);
        truncate_text(&mut self.version, TEXT_BYTES);
        self.addresses.retain(|address| address.len() <= ADDRESS_BYTES);
        self.addresses.truncate(MAX_ADDRESSES);
        self.checks.truncate(MAX_CHECKS);
        self.checks.iter_mut().for_each(|check| truncate_text(&mut check.detail, TEXT_BYTES));
        if let Some(Outcome::Failed(why)) = &mut self.outcome {
            truncate_text(why, TEXT_BYTES);
        }
    }
}

fn truncate_text(text: &mut String, max_bytes: usize) {
    let end =
        (0..=max_bytes.min(text.len())).rev().find(|end| text.is_char_boundary(*end)).unwrap_or(0);
    text.truncate(end);
}
