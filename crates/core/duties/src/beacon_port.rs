//! The requests that the duty workflow sends to the beacon nodes, and their responses.
//!
//! These types are independent of the beacon API's HTTP format. An adapter outside this crate
//! carries out each [`BeaconRequest`] and returns the matching [`BeaconResponse`]. *Gloas* is the
//! fork that separates a block from its execution payload, and adds duties for that.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_types::{
    AggregateAndProof, AggregatedAttestation, AttestationData, AttesterDuty, BuilderPreferences,
    CommitteeIndex, ContributionAndProof, Duty, Epoch, ExecutionAddress, PayloadAttestationMessage,
    PayloadStatus, Proposal, ProposerDuty, ProposerPreferences, PtcDuty, RandaoReveal, Root,
    SignedObject, SingleAttestation, Slot, SyncCommitteeMessage, SyncContribution, SyncDuty,
    UnixMillis, ValidatorIndex, ValidatorPubkey, ValidatorRegistration, ValidatorSignature,
    VoluntaryExit,
};
use thiserror::Error;

/// A beacon node counts as stalled after this many slots without a new head. That many empty slots
/// in a row are rare.
pub const STALLED_SLOTS: u64 = 5;

/// A request to the beacon nodes. The adapter retries after any error until the request's
/// deadline, and then returns the last failure.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum BeaconRequest {
    /// Indexes and states of these validators.
    Validators {
        /// Group public keys.
        pubkeys: Vec<ValidatorPubkey>,
    },
    /// Attester duties of these validators in an epoch.
    AttesterDuties {
        /// The epoch, at most one ahead of now.
        epoch: Epoch,
        /// The validators.
        validators: Vec<ValidatorIndex>,
    },
    /// Proposers of an epoch.
    ProposerDuties {
        /// The epoch, at most one ahead of now.
        epoch: Epoch,
    },
    /// The chain data needed to sign the proposer preferences (fee recipient and gas limit) for a
    /// slot. From Gloas on.
    ProposalBasis {
        /// The slot, at most an epoch ahead of now.
        slot: Slot,
    },
    /// Members of an epoch's sync committee among these validators.
    SyncDuties {
        /// The epoch, at most one ahead of now.
        epoch: Epoch,
        /// The validators.
        validators: Vec<ValidatorIndex>,
    },
    /// Payload attestation duties of these validators in an epoch. From Gloas on.
    PayloadDuties {
        /// The epoch, at most one ahead of now.
        epoch: Epoch,
        /// The validators.
        validators: Vec<ValidatorIndex>,
    },
    /// Whether the payload of a slot's block has arrived.
    PayloadStatus {
        /// The slot.
        slot: Slot,
    },
    /// Attestation data for a slot. It is requested for committee 0, because from Electra on the
    /// data is the same for all committees.
    AttestationData {
        /// The slot.
        slot: Slot,
    },
    /// Head of the chain, for sync committee messages of a slot.
    HeadRoot {
        /// The slot.
        slot: Slot,
    },
    /// A block to propose.
    Block {
        /// The slot.
        slot: Slot,
        /// The validator's RANDAO reveal for this block.
        randao_reveal: RandaoReveal,
        /// How long to wait for a builder's block. If `None`, builders aren't asked.
        builders_until: Option<UnixMillis>,
        /// Builders that the beacon node asks directly, from Gloas on.
        builders: Vec<BuilderPreferences>,
    },
    /// Aggregates of these committees for the same attestation data.
    Aggregates {
        /// The attestation data.
        data: AttestationData,
        /// The committees.
        committees: BTreeSet<CommitteeIndex>,
    },
    /// Sync committee contributions of these subcommittees for a block.
    Contributions {
        /// The slot.
        slot: Slot,
        /// The block.
        beacon_block_root: Root,
        /// The subcommittees.
        subcommittees: BTreeSet<u64>,
    },
    /// Publishes signed objects.
    Submit {
        /// The duty that they belong to.
        duty: Duty,
        /// All objects that were not submitted before.
        finished: SignedDuty,
    },
    /// Tells the beacon nodes what they need to know ahead of later duties.
    Announce(Announcement),
}

/// Objects that are ready to submit, because they have their *group signature*: the validator's own
/// signature, combined from the operators' partial signatures.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum SignedDuty {
    /// Attestations, one for each validator.
    Attestations(Vec<SingleAttestation<ValidatorSignature>>),
    /// The block of a slot.
    Block(Arc<Proposal>, ValidatorSignature),
    /// The execution payload envelope of that block, from Gloas on.
    Payload(Arc<Proposal>, ValidatorSignature),
    /// Payload attestations, one for each member of the payload timeliness committee.
    PayloadAttestations(Vec<PayloadAttestationMessage<ValidatorSignature>>),
    /// Preferences of a slot's proposer for builders.
    Preferences(SignedObject<ProposerPreferences, ValidatorSignature>),
    /// Aggregates, one for each aggregator.
    Aggregates(Vec<SignedObject<AggregateAndProof>>),
    /// Sync committee messages, one for each member.
    SyncMessages(Vec<SyncCommitteeMessage>),
    /// Sync committee contributions, one for each aggregator and subcommittee.
    Contributions(Vec<SignedObject<ContributionAndProof>>),
    /// Voluntary exits, one for each exiting validator.
    Exits(Vec<SignedObject<VoluntaryExit>>),
}

impl SignedDuty {
    /// Number of signatures.
    pub const fn count(&self) -> usize {
        match self {
            Self::Attestations(attestations) => attestations.len(),
            Self::Block(..) | Self::Payload(..) | Self::Preferences(_) => 1,
            Self::PayloadAttestations(votes) => votes.len(),
            Self::Aggregates(aggregates) => aggregates.len(),
            Self::SyncMessages(votes) => votes.len(),
            Self::Contributions(contributions) => contributions.len(),
            Self::Exits(exits) => exits.len(),
        }
    }
}

/// Information that a beacon node needs before a duty is due.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Announcement {
    /// Attester duties, for subnet subscriptions. The flag is `true` if the validator also
    /// aggregates for its committee.
    Attesters(Vec<(AttesterDuty, bool)>),
    /// Members of the sync committee.
    SyncMembers {
        /// The first epoch that no longer needs the subscription.
        until: Epoch,
        /// The members and their positions.
        members: Vec<SyncDuty>,
    },
    /// Fee recipients by validator.
    FeeRecipients(Vec<(ValidatorIndex, ExecutionAddress)>),
    /// The latest validator registrations that the cluster has signed for builders.
    Registrations(Vec<SignedObject<ValidatorRegistration>>),
    /// Proposer preferences that were already published, for a beacon node that has lost them. The
    /// adapter keeps resending them until the deadline.
    Preferences(SignedObject<ProposerPreferences, ValidatorSignature>),
    /// The signed requests and payment limits for the builders of an upcoming proposal. From Gloas
    /// on.
    Builders(Vec<BuilderPreferences>),
}

/// The chain data that proposer preferences for an upcoming proposal depend on.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ProposalBasis {
    /// The last block that influenced the choice of the proposer.
    pub dependent_root: Root,
    /// The gas limit that the network has scheduled for the epoch, if any.
    pub scheduled_gas_limit: Option<u64>,
}

/// A request with its deadline.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RequestWithDeadline {
    /// The request.
    pub query: BeaconRequest,
    /// The deadline.
    pub until: UnixMillis,
}

/// Status of one validator on the chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ValidatorRecord {
    /// Group public key.
    pub pubkey: ValidatorPubkey,
    /// Its index.
    pub index: ValidatorIndex,
    /// Whether it has duties (`active_*` states).
    pub active: bool,
    /// Whether it was slashed.
    pub slashed: bool,
    /// Progress in the activation queue, if it has no duties yet.
    pub pending_activation: Option<ActivationStatus>,
    /// The validator's exit epoch, once its exit is on chain.
    pub exit_epoch: Option<Epoch>,
    /// Whether the validator has exited and its balance has been withdrawn.
    pub paid_out: bool,
}

/// Activation status of a deposited validator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ActivationStatus {
    /// It lacks the stake that it needs to join the activation queue.
    Unfunded,
    /// It waits in the activation queue.
    Queued,
    /// Its activation epoch has been set.
    ScheduledFor(Epoch),
}

/// Error of a beacon request.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum BeaconFailure {
    /// No beacon node answered in time.
    #[error("no beacon node responded in time: {0}")]
    Unreachable(String),
    /// A beacon node rejected the request.
    #[error("the beacon node rejected the request: {0}")]
    Refused(String),
    /// A beacon node sent an invalid response.
    #[error("the beacon node's response is unusable: {0}")]
    Unusable(String),
    /// Our beacon nodes follow different chains, and no chain has a majority among them.
    #[error("the beacon nodes contradict each other: {0}")]
    Split(String),
}

impl BeaconFailure {
    /// The cause, without the words that name the kind of failure.
    pub fn into_detail(self) -> String {
        match self {
            Self::Unreachable(detail)
            | Self::Refused(detail)
            | Self::Unusable(detail)
            | Self::Split(detail) => detail,
        }
    }
}

/// The response to a [`BeaconRequest`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum BeaconResponse {
    /// To [`BeaconRequest::Validators`]: the validators that exist on the chain.
    Validators(Result<Vec<ValidatorRecord>, BeaconFailure>),
    /// To [`BeaconRequest::AttesterDuties`].
    AttesterDuties {
        /// The requested epoch.
        epoch: Epoch,
        /// At most one duty for each validator.
        duties: Result<Vec<AttesterDuty>, BeaconFailure>,
    },
    /// To [`BeaconRequest::ProposerDuties`].
    ProposerDuties {
        /// The requested epoch.
        epoch: Epoch,
        /// At most one duty for each slot. The list isn't limited to our validators.
        duties: Result<Vec<ProposerDuty>, BeaconFailure>,
    },
    /// To [`BeaconRequest::ProposalBasis`].
    ProposalBasis {
        /// The requested slot.
        slot: Slot,
        /// The dependent root and the scheduled gas limit.
        basis: Result<ProposalBasis, BeaconFailure>,
    },
    /// To [`BeaconRequest::SyncDuties`].
    SyncDuties {
        /// The requested epoch.
        epoch: Epoch,
        /// The requested validators that are members.
        duties: Result<Vec<SyncDuty>, BeaconFailure>,
    },
    /// To [`BeaconRequest::PayloadDuties`].
    PayloadDuties {
        /// The requested epoch.
        epoch: Epoch,
        /// Duties of the requested validators.
        duties: Result<Vec<PtcDuty>, BeaconFailure>,
    },
    /// To [`BeaconRequest::PayloadStatus`].
    PayloadStatus {
        /// The requested slot.
        slot: Slot,
        /// Status of the payload. `None`: the beacon node has no block of that slot.
        status: Result<Option<PayloadStatus>, BeaconFailure>,
    },
    /// To [`BeaconRequest::AttestationData`].
    AttestationData {
        /// The requested slot.
        slot: Slot,
        /// Data that the beacon node would attest to.
        data: Result<AttestationData, BeaconFailure>,
    },
    /// To [`BeaconRequest::HeadRoot`].
    HeadRoot {
        /// The requested slot.
        slot: Slot,
        /// Root of the head block.
        root: Result<Root, BeaconFailure>,
    },
    /// To [`BeaconRequest::Block`].
    Block {
        /// The requested slot.
        slot: Slot,
        /// The block.
        proposal: Result<Arc<Proposal>, BeaconFailure>,
    },
    /// To [`BeaconRequest::Aggregates`].
    Aggregates {
        /// The slot.
        slot: Slot,
        /// The aggregate of each committee.
        aggregates: Result<BTreeMap<CommitteeIndex, AggregatedAttestation>, BeaconFailure>,
    },
    /// To [`BeaconRequest::Contributions`].
    Contributions {
        /// The slot.
        slot: Slot,
        /// The contribution of each subcommittee.
        contributions: Result<BTreeMap<u64, SyncContribution>, BeaconFailure>,
    },
    /// To [`BeaconRequest::Submit`].
    Submitted {
        /// The duty.
        duty: Duty,
        /// Number of submitted signatures.
        validators: usize,
        /// Whether the beacon node accepted them.
        outcome: Result<(), BeaconFailure>,
    },
    /// To [`BeaconRequest::Announce`].
    Announced(Result<(), BeaconFailure>),
}
