//! Runs the duties of distributed validators for one operator of an Obol cluster.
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
//! From Izar on, steps 3 and 4 are two rounds of *parts* of a leanXMSS signature (ADR 68).
//!
//! [`Workflow`] decides what to do next: `step(now, input)` returns outputs for the caller to carry
//! out. It has no network, HTTP, keys or database. [`DutyProtocol`] hides the wire format, which
//! `hearth-obol` implements. [`hearth_duties`] has the parts that SSV committees use too, such as
//! the schedule and the requests to beacon nodes. The *signer* is the separate component that holds
//! our key shares and the slashing protection database.
//!
//! Invariant: the signer only gets attestations and blocks that the cluster decided, and only
//! messages of a duty that this operator has.
//!
//! ```text
//! workflow              the state machine that ties everything together
//! cluster               the cluster's validators, their keys and their fee recipients
//! agree, values         one consensus instance per duty, and the values proposed in it
//! value_checks          the checks on a leader's value before we support it
//! consensus_guard       keeps a restarted node from sending conflicting votes
//! equivocation          detects an operator that sends two conflicting votes
//! collect               partial signatures, until there are enough to combine
//! parts, split_work     the same after Izar, and the work that it needs from the caller
//! inbox                 messages that arrive before their duty begins
//! client                signing through an external validator client
//! heads, pace           recent chain heads, and how long recent decisions took
//! drill                 a test in which this operator stays silent
//! message, protocol     what operators send each other, and the wire format's interface
//! duty_progress         how far a duty got, and why it was missed
//! selection_gaps        finds operators that sign no selection proofs
//! ```

mod agree;
mod client;
mod cluster;
mod collect;
mod consensus_guard;
mod drill;
mod duty_progress;
mod equivocation;
mod heads;
mod inbox;
mod message;
mod pace;
mod parts;
mod protocol;
mod selection_gaps;
mod split_work;
mod value_checks;
mod values;
mod workflow;

pub use agree::{Agreement, EarlyConsensus, Step};
pub use client::{
    ClientSignature, ClientSigned, ClientWork, DutyPart, OfferOutcome, OwnShares, SignatureRequest,
    is_partial_proof, is_valid_early_signature,
};
pub use cluster::{Cluster, ClusterValidator};
pub use consensus_guard::{CheckedDraft, ConsensusGuard, SendDenied};
pub use drill::{DRILL_MS, Drill, DrillEnd};
pub use hearth_qbft::{Arming, Timer};
pub use message::{
    ConsensusDraft, ConsensusMessage, DecisionProof, Digest, Partial, PartialSet, PeerSignature,
    Value,
};
pub use protocol::{AgreedAttestation, AgreedValue, DutyProtocol, MalformedValue, PayloadVote};
pub use split_work::{
    SignatureParts, SigningRound, SplitOutcome, SplitReply, SplitRequest, SplitStep,
};
pub use values::Values;
pub use workflow::{
    Alarm, CheckReply, CheckRequest, Combination, ConfiguredProposals, Input, Objection, Output,
    PayloadHandover, PeerClients, SignReply, SignRequest, Workflow,
};
