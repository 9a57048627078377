//! The parts of a validator's duties that Obol clusters, SSV committees and the services share.
//!
//! Each protocol has its own workflow, in `hearth-obol-duties` or `hearth-ssv-duties`. Both keep a
//! [`Schedule`], send each [`BeaconRequest`] to the beacon nodes, turn a [`DutyMessage`] into a
//! [`Signable`] for the signer, and report each [`DutyEvent`] to the monitor. The *signer* is the
//! separate component that holds our key shares and the slashing protection database.
//!
//! This crate has no network, HTTP, keys or database, and doesn't know either protocol's wire
//! format.
//!
//! Invariant: [`signable`] only accepts a message that belongs to its duty.
//!
//! ```text
//! schedule              which validators have a duty in which slot
//! beacon_port           requests to the beacon nodes, and their responses
//! duty_message, sign    what a validator signs, and the checks on it before it's signed
//! fee_rules             fee recipients and gas limits
//! leader_mismatch, proposal_terms
//!                       the operator's settings for duties
//! duty_event, failure_code
//!                       what happened to a duty, and why it was missed
//! equivocation_proof    proof that an operator sent two conflicting messages
//! preference_conflicts, signer_samples
//!                       checks on what the other operators sign
//! ```

mod beacon_port;
mod duty_event;
mod duty_message;
mod equivocation_proof;
mod failure_code;
mod fee_rules;
mod izar_key;
mod leader_mismatch;
mod preference_conflicts;
mod proposal_terms;
mod schedule;
mod sign;
mod signer_samples;

pub use beacon_port::{
    ActivationStatus, Announcement, BeaconFailure, BeaconRequest, BeaconResponse, ProposalBasis,
    RequestWithDeadline, STALLED_SLOTS, SignedDuty, ValidatorRecord,
};
pub use duty_event::{DutyEvent, ExitStage, Failure, Stage};
pub use duty_message::DutyMessage;
pub use equivocation_proof::{Equivocation, Proof, SignedData};
pub use failure_code::FailureCode;
pub use fee_rules::{
    GasLimitFollower, GasLimits, RECIPIENT_TRANSITION_S, are_gas_variants, are_preferences_overdue,
    default_target_gas_limit, recipient_cutoff, recipient_transition_end, visible_fee_recipient,
    with_gas_limit,
};
pub use hearth_qbft::Round;
pub use izar_key::{IzarKey, IzarKeys};
pub use leader_mismatch::LeaderMismatchPolicy;
pub use preference_conflicts::PreferenceConflicts;
pub use proposal_terms::ProposalTerms;
pub use schedule::{Schedule, SlotAttesters, was_online_for_proofs};
pub use sign::{NoSignature, Signable, UnsignableMessage, signable, validate_attestation};
pub use signer_samples::SignerSamples;
