//! The messages that a validator signs, independent of any protocol's wire format.

use std::sync::Arc;

use hearth_types::{
    AggregateAndProof, AttestationData, BuilderAuth, CommitteeIndex, ContributionAndProof, Epoch,
    PayloadStatus, Proposal, ProposerPreferences, Root, Slot, ValidatorIndex,
    ValidatorRegistration, VoluntaryExit,
};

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
