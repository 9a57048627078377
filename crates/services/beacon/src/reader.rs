//! The block reader: finds out from recent blocks which validators have attested, and which
//! haven't.
//!
//! Doppelganger protection rests on it. A validator under a doppelganger check may only start
//! signing once the chain shows that it was *silent*, which means that it has no attestation in an
//! epoch. Both runners (the Obol and SSV duty loops), the handover check and the statistics all get
//! their blocks here.
//!
//! A *read* answers one [`AttestationQuery`] with an [`AttestationReport`], and continues where the
//! runner's previous read stopped.
//!
//! ```text
//! query      what a runner asks, and the report that it gets
//! watch      when a runner reads
//! request    one read: blocks from each beacon node in turn, then rewards as a fallback
//! votes      the search through duties, committees and blocks, and the rule for silence
//! proposals  the validators' own blocks from Izar on, for the leaves that they've used
//! links      parent roots from the head back, which reveal empty slots and reorgs
//! source     the requests that a read makes, as a trait, so that simulations run the same code
//! http       that trait for a real beacon node, with caches that all its readers share
//! by_slot    the block of a past slot, for the statistics
//! ```
//!
//! Invariant: a slot counts as empty only if parent roots prove it. A 404 isn't enough, because a
//! beacon node also returns that for blocks that it doesn't have.
//!
//! Source: ADR 51.

mod by_slot;
mod http;
mod links;
mod proposals;
mod query;
mod request;
mod source;
mod votes;
mod watch;

pub use query::{
    AttestationQuery, AttestationReport, DoppelgangerEvidence, ReadFailure, SearchDepth, UsedLeaf,
};
pub use request::{BlockReadRequest, BlockReadResponse};
pub use source::{ChainSource, reader_timeout};
pub use watch::BlockReadSchedule;
