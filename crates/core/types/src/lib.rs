//! Types that all Hearth crates share: slots, duties, chain parameters, the consensus containers
//! that a validator signs, and the numbering of operators and their key shares.
//!
//! This crate depends on no other Hearth crate, and uses no clock, disk or key. Constructors check
//! a number's range once, so that later code can rely on it.
//!
//! Invariant: every value of these types is in range, and every computed root is the one that the
//! consensus specifications define.

mod activity;
mod address;
mod aggregate;
mod approval;
mod backoff;
mod block;
mod builder;
mod bytes;
mod clients;
mod clock;
mod cluster;
mod containers;
mod duty;
mod execution;
pub mod explanation;
mod host;
mod izar;
mod izar_duty;
mod member;
mod network;
mod networks;
mod non_slashable;
mod number;
mod reward;
mod shape;
pub mod shell;
mod signed_messages;
mod signing;
mod spec;
mod ssv_network;
mod ssv_networks;
mod ssv_owner;
mod ssv_retired;
pub mod system;
#[cfg(test)]
mod testing;
pub mod typed;
mod units;
mod validator_signature;
mod wei;
mod xmss;

pub use activity::Activity;
pub use address::is_public_address;
pub use aggregate::{
    AggregateAndProof, AggregatedAttestation, ContributionAndProof, SyncContribution, Voters,
    is_aggregator, is_sync_aggregator,
};
pub use approval::{Approvable, Approved};
pub use backoff::{Backoff, Jitter};
pub use block::{
    BlockForm, BlockHeader, BlockSizes, ContentDigests, ContentsMismatch, DetachedContents,
    EnvelopeForm, ExecutionPayloadEnvelope, Proposal, ShortEnvelope,
    SignedExecutionPayloadEnvelope,
};
pub use builder::{
    Builder, BuilderAuth, BuilderData, BuilderPreferences, BuilderRequestAuth, MAX_BUILDERS,
    SignedBuilderRequestAuth,
};
pub use bytes::{
    BlockHash, ClusterId, Domain, ExecutionAddress, ForkVersion, HexError, LockHash, LogTopic,
    Root, SignatureBytes, SigningRoot, ValidatorPubkey, decode_prefixed_hex,
};
pub use clients::{
    BeaconClients, CONSENSUS_CLIENTS, EXECUTION_CLIENTS, MAX_MANAGED_CLIENTS,
    MAX_REPORTED_BEACON_NODES, ManagedClient, OperatorClients, client_name,
};
pub use clock::ClockAccuracy;
pub use cluster::{
    OperatorIndex, Quorum, ShareIndex, Threshold, ThresholdOutOfRange, faulty_tolerated,
    operators_needed,
};
pub use containers::{
    AttestationData, AttesterDuty, Checkpoint, PayloadAttestationMessage, PayloadStatus,
    ProposerDuty, PtcDuty, SignedObject, SingleAttestation, SyncCommitteeMessage, SyncDuty,
    VoluntaryExit,
};
pub use duty::{Duty, DutyKind, UnknownDutyKind};
pub use execution::{
    BlockRef, ContractCall, ContractLog, ExecutionBlock, SSV_LOW_DAYS, SSV_URGENT_DAYS,
};
pub use host::{is_private_host, is_private_name};
pub use izar::{IZAR_DRAFTS_DATE, IzarFork, IzarSchedule};
pub use izar_duty::IzarDuty;
pub use member::MemberIndex;
pub use network::{IncompleteNetwork, Network};
pub use networks::{ContractSignature, Networks};
pub use non_slashable::{
    DepositMessage, DomainError, KeyShareProof, NonSlashableMessage, ProposerPreferences,
    SignedProposerPreferences, ValidatorRegistration,
};
pub use number::{CommitteeIndex, Epoch, Gwei, Slot, UnixMillis, ValidatorIndex};
pub use reward::AttestationReward;
pub use shape::{Part, Shape, ShapeError, Size};
pub use signing::{
    DomainType, UnsignedAttestation, compute_domain, compute_signing_root, unsigned_attestation,
};
pub use spec::{
    ChainSpec, Deadlines, ForkName, ForkSchedule, GloasDeadlines, IZAR, InvalidSpec, Preset,
    SYNC_SUBCOMMITTEES, ScheduledFork, UnknownFork, fork_title,
};
pub use ssv_network::{SsvDeployment, SsvFork, SsvNetwork};
pub use ssv_networks::{InvalidForkEpoch, SsvNetworks};
pub use ssv_owner::{OwnerAddress, OwnerNonce};
pub use units::{ACTIVATION_BALANCE_GWEI, DAY_MS, GWEI_PER_ETH, HOUR_MS, MINUTE_MS, SECOND_MS};
pub use validator_signature::{RandaoReveal, ValidatorSignature};
pub use wei::Wei;
pub use xmss::{VrfRoot, XmssPubkey};
