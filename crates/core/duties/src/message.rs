//! The messages that a cluster's operators exchange about a duty, independent of the wire format.
//!
//! There are two kinds. *Consensus messages* are QBFT votes, with which the operators agree on what
//! to sign. *Partial signatures* are made with one operator's key share, and a threshold of them
//! combine into the validator's *group signature*.

use std::sync::Arc;

use hearth_qbft::{Message, UnsignedMessage};
use hearth_types::{
    AggregateAndProof, AttestationData, BuilderAuth, CommitteeIndex, ContributionAndProof, Duty,
    Epoch, PayloadStatus, Proposal, ProposerPreferences, Root, ShareIndex, SignatureBytes, Slot,
    ValidatorIndex, ValidatorPubkey, ValidatorRegistration, VoluntaryExit,
};

/// Hash that identifies a value in consensus.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Digest(pub [u8; 32]);

/// A signed consensus vote, in the exact bytes that its author encoded. When a vote is quoted to
/// justify another message, these bytes are passed on unchanged.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Proof(pub Arc<[u8]>);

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

/// The message that a validator signs for a duty, with the extra data needed to submit it.
///
/// The `validator_index` and `committee_index` fields are such extra data. The signature doesn't
/// cover them, unless the signed message itself contains the index.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum DutyMessage {
    /// An attestation.
    Attestation {
        /// The attestation data.
        data: AttestationData,
        /// The validator's committee.
        committee_index: CommitteeIndex,
        /// The validator.
        validator_index: ValidatorIndex,
    },
    /// A block.
    Block(Arc<Proposal>),
    /// The execution payload envelope of an agreed block.
    Payload {
        /// The slot.
        slot: Slot,
        /// Root of the envelope.
        root: Root,
    },
    /// A payload attestation.
    PayloadAttestation {
        /// The status of the payload.
        status: PayloadStatus,
        /// The validator.
        validator_index: ValidatorIndex,
    },
    /// Preferences of a slot's proposer for builders.
    Preferences(ProposerPreferences),
    /// The authentication that a slot's proposer signs for its requests to one builder.
    BuilderAuth(BuilderAuth),
    /// A validator registration for builders.
    Registration(ValidatorRegistration),
    /// A RANDAO reveal.
    Randao {
        /// The epoch of the proposal.
        epoch: Epoch,
    },
    /// A selection proof, which decides whether an attester also aggregates.
    Selection {
        /// The slot in which the validator attests.
        slot: Slot,
        /// The validator.
        validator_index: ValidatorIndex,
    },
    /// An aggregate with its selection proof.
    Aggregate(Arc<AggregateAndProof>),
    /// A sync committee message.
    SyncMessage {
        /// The slot.
        slot: Slot,
        /// The head.
        beacon_block_root: Root,
        /// The validator.
        validator_index: ValidatorIndex,
    },
    /// A selection proof for sync committee aggregators.
    SyncSelection {
        /// The slot.
        slot: Slot,
        /// The subcommittee, `0..4`.
        subcommittee_index: u64,
        /// The validator.
        validator_index: ValidatorIndex,
    },
    /// A sync committee contribution with its selection proof.
    Contribution(Arc<ContributionAndProof>),
    /// A voluntary exit.
    Exit(VoluntaryExit),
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
}

impl DutyMessage {
    /// Whether both are proposer preferences, and the same apart from their gas limits.
    pub(crate) fn is_gas_variant_of(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Preferences(one), Self::Preferences(other)) => {
                crate::are_gas_variants(*one, *other)
            }
            _ => false,
        }
    }

    /// The member for which `validator` signs this message.
    pub(crate) fn member(&self, validator: ValidatorPubkey) -> DutyMember {
        let subcommittee = match self {
            Self::SyncSelection { subcommittee_index, .. } => *subcommittee_index,
            Self::Contribution(with_proof) => with_proof.contribution.subcommittee_index,
            Self::BuilderAuth(auth) => auth.builder(),
            _ => 0,
        };
        DutyMember { validator, subcommittee }
    }
}
