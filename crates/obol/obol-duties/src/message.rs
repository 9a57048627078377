//! The messages that a cluster's operators exchange about a duty, independent of the wire format.
//!
//! There are two kinds. *Consensus messages* are QBFT votes, with which the operators agree on what
//! to sign. *Partial signatures* are made with one operator's key share, and a threshold of them
//! combine into the validator's *group signature*.

use std::sync::Arc;

use hearth_duties::{DutyMessage, Proof, UnsignableMessage, are_gas_variants, signable};
use hearth_qbft::{Message, UnsignedMessage};
use hearth_types::{ChainSpec, Duty, ShareIndex, SignatureBytes, SigningRoot, ValidatorPubkey};

/// Hash that identifies a value in consensus.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Digest(pub [u8; 32]);

/// A value to agree on, in the form in which it is hashed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Value {
    /// Its digest.
    pub digest: Digest,
    /// Its content as the protocol encodes it.
    pub bytes: Arc<[u8]>,
}

/// Proof that the cluster agreed on a value. Each operator stores it when it signs, so that an
/// operator that has lost its signing history can recover it from the others.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DecisionProof {
    /// The duty that was decided.
    pub duty: Duty,
    /// A quorum of COMMITs.
    pub commits: Vec<Proof>,
    /// The decided value.
    pub value: Value,
}

/// Partial signatures of one operator for a slashable duty, as received.
///
/// **Not checked**: an invalid signature proves nothing.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PeerSignature {
    /// The duty.
    pub duty: Duty,
    /// The signing share.
    pub share: ShareIndex,
    /// The signed message.
    pub message: DutyMessage,
    /// The partial signatures, by group public key.
    pub signatures: Vec<(ValidatorPubkey, SignatureBytes)>,
}

/// A consensus message with verified signatures, and the values that came with it.
#[derive(Clone, Debug)]
pub struct ConsensusMessage {
    /// The instance it belongs to.
    pub duty: Duty,
    /// The message.
    pub message: Message<Digest, Proof>,
    /// The values it refers to.
    pub values: Vec<Value>,
}

/// Our own consensus message, to sign and broadcast.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ConsensusDraft {
    /// The instance it belongs to.
    pub duty: Duty,
    /// The unsigned message.
    pub draft: UnsignedMessage<Digest, Proof>,
    /// The values that it refers to. A vote on a block may leave the block out.
    pub values: Vec<Value>,
}

/// One operator's partial signature of one validator's message.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Partial {
    /// Group public key.
    pub validator: ValidatorPubkey,
    /// The signing share.
    pub share: ShareIndex,
    /// The signed message.
    pub message: DutyMessage,
    /// The partial signature. Unchecked when it comes from a peer.
    pub signature: SignatureBytes,
}

/// Partial signatures of one operator for one duty.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PartialSet {
    /// The duty they belong to.
    pub duty: Duty,
    /// One entry for each validator, or several if it signs for several subcommittees or builders.
    pub partials: Vec<Partial>,
}

/// The unit that needs one group signature in a duty. That's a validator, together with its sync
/// subcommittee or builder if it signs once for each of those.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct DutyMember {
    pub(crate) validator: ValidatorPubkey,
    /// The sync subcommittee index, or the number that identifies a builder. Zero for other duties.
    pub(crate) subcommittee: u64,
}

impl DutyMember {
    /// The member of a duty without subcommittees.
    pub(crate) const fn from_validator(validator: ValidatorPubkey) -> Self {
        Self { validator, subcommittee: 0 }
    }

    /// The member for which `validator` signs `message`.
    pub(crate) fn from_message(validator: ValidatorPubkey, message: &DutyMessage) -> Self {
        let subcommittee = match message {
            DutyMessage::SyncSelection { subcommittee_index, .. } => *subcommittee_index,
            DutyMessage::Contribution(with_proof) => with_proof.contribution.subcommittee_index,
            DutyMessage::BuilderAuth(auth) => auth.builder(),
            _ => 0,
        };
        Self { validator, subcommittee }
    }
}

/// Whether both are proposer preferences, and the same apart from their gas limits.
pub(crate) fn are_gas_variant_messages(one: &DutyMessage, other: &DutyMessage) -> bool {
    match (one, other) {
        (DutyMessage::Preferences(one), DutyMessage::Preferences(other)) => {
            are_gas_variants(*one, *other)
        }
        _ => false,
    }
}

/// Signing root of `message`. Errors: the message does not fit the duty.
pub(crate) fn signing_root(
    spec: &ChainSpec,
    duty: Duty,
    message: &DutyMessage,
) -> Result<SigningRoot, UnsignableMessage> {
    signable(spec, duty, message)?.root(spec)
}
