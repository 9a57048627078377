//! Runs the duties of distributed validators for one operator of a cluster.
//!
//! No operator holds a validator's key, only a share of it. So a duty takes these steps:
//!
//! 1. **Schedule:** learn from the beacon node which validators have a duty in a slot.
//! 2. **Agree:** fetch the data, and run QBFT consensus so that all operators sign the same thing.
//!    Duties whose message follows from the chain, such as a RANDAO reveal, skip consensus.
//! 3. **Sign:** ask the signer for a *partial signature*, which is made with our key share.
//! 4. **Collect:** combine a threshold of partial signatures into the *group signature*, which is
//!    the validator's ordinary BLS signature.
//! 5. **Submit** the result to the beacon node, and **report** what became of the duty.
//!
//! [`Workflow`] decides what to do next: `step(now, input)` returns outputs for the caller to carry
//! out. It has no network, HTTP, keys or database. [`DutyProtocol`] hides the wire format, and
//! [`BeaconRequest`] and [`BeaconResponse`] hide the beacon API. The *signer* is the separate
//! component that holds our key shares and the slashing protection database.
//!
//! Invariant: the signer only gets attestations and blocks that the cluster decided, and only
//! messages of a duty that this operator has.
//!
//! ```text
//! workflow              the state machine that ties everything together
//! cluster               the cluster's validators, their keys and their fee recipients
//! schedule              which validators have a duty in which slot
//! agree, values         one consensus instance per duty, and the values proposed in it
//! consensus_guard       keeps a restarted node from sending conflicting votes
//! equivocation          proof that an operator sent two conflicting messages
//! sign                  signing roots, and the checks on a message before it's signed
//! collect               partial signatures, until there are enough to combine
//! inbox                 messages that arrive before their duty begins
//! client                signing through an external validator client
//! heads, pace           recent chain heads, and how long recent decisions took
//! fee_rules             fee recipients and gas limits
//! drill                 a test in which this operator stays silent
//! message, protocol     what operators send each other, and the wire format's interface
//! beacon_port           requests to the beacon nodes, and their responses
//! duty_event, duty_progress, failure_code
//!                       what happened to a duty, and why it was missed
//! preference_conflicts, selection_gaps, signer_samples
//!                       checks on what the other operators sign
//! ```

mod agree;
mod beacon_port;
mod client;
mod cluster;
mod collect;
mod consensus_guard;
mod drill;
mod duty_event;
mod duty_message;
mod duty_progress;
mod equivocation;
mod equivocation_proof;
mod failure_code;
mod fee_rules;
mod heads;
mod inbox;
mod leader_mismatch;
mod message;
mod pace;
mod preference_conflicts;
mod proposal_terms;
mod protocol;
mod schedule;
mod selection_gaps;
mod sign;
mod signer_samples;
mod value_checks;
mod values;
mod workflow;

pub use agree::{Agreement, EarlyConsensus, Step};
pub use beacon_port::{
    ActivationStatus, Announcement, BeaconFailure, BeaconRequest, BeaconResponse, ProposalBasis,
    RequestWithDeadline, STALLED_SLOTS, SignedDuty, ValidatorRecord,
};
pub use client::{
    ClientSignature, ClientSigned, ClientWork, DutyPart, OfferOutcome, OwnShares, SignatureRequest,
    is_partial_proof, is_valid_early_signature,
};
pub use cluster::{Cluster, ClusterValidator};
pub use consensus_guard::{CheckedDraft, ConsensusGuard, SendDenied};
pub use drill::{DRILL_MS, Drill, DrillEnd};
pub use duty_event::{DutyEvent, ExitStage, Failure, Stage};
pub use duty_message::DutyMessage;
pub use equivocation_proof::{Equivocation, Proof, SignedData};
pub use failure_code::FailureCode;
pub use fee_rules::{
    GasLimitFollower, GasLimits, RECIPIENT_TRANSITION_S, are_gas_variants, are_preferences_overdue,
    visible_fee_recipient, with_gas_limit,
};
pub use hearth_qbft::{Arming, Round, Timer};
pub use leader_mismatch::LeaderMismatchPolicy;
pub use message::{
    ConsensusDraft, ConsensusMessage, DecisionProof, Digest, Partial, PartialSet, PeerSignature,
    Value,
};
pub use preference_conflicts::PreferenceConflicts;
pub use proposal_terms::ProposalTerms;
pub use protocol::{AgreedAttestation, AgreedValue, DutyProtocol, MalformedValue};
pub use schedule::{Schedule, SlotAttesters, was_online_for_proofs};
pub use sign::{NoSignature, Signable, UnsignableMessage, signable, validate_attestation};
pub use signer_samples::SignerSamples;
pub use values::Values;
pub use workflow::{
    Alarm, CheckReply, CheckRequest, Combination, Input, Objection, Output, SignReply, SignRequest,
    Workflow,
};
