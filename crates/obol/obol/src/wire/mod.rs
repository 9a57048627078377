//! Messages between operators: protobuf encoding, hashes, signatures and the rules of duties.
//!
//! A frame is one message as received from the network. A single call decodes it into a checked
//! message ([`ConsensusCodec::decode`], [`partial::decode`], [`PeerInfo::decode`]) or returns an
//! error that names the broken rule. No call panics, and each documents its limits. The length
//! prefix of a frame belongs to the network layer and is not included in the bytes.
//!
//! The `*_note` modules encode the different kinds of [`notes`], which are signed statements that
//! Hearth operators exchange.
//!
//! Source: obol-duties.md 2, 3, 5, 6; obol-p2p.md 3, 6 to 8.

pub mod about_note;
pub mod absence_note;
mod attester;
pub mod builders_note;
pub mod charter_note;
mod consensus;
pub mod contents;
pub mod deposit_note;
pub mod drill_note;
pub mod duplicate_instance;
pub mod duty_account;
mod envelope;
pub mod fee_recipient;
mod field;
mod gloas_envelope;
mod hash;
pub mod key_shares;
pub mod notes;
pub mod partial;
pub mod parts;
mod payload;
pub mod payload_exchange;
mod peerinfo;
pub mod priority;
mod proposer_timer;
pub(crate) mod proto;
pub mod seen_note;
pub mod shared_note;
mod signed;
pub mod signing_history;
pub mod splits;
pub mod stake_note;
pub mod state_note;
pub mod switch;
#[cfg(test)]
#[path = "../../tests/it/wire/support.rs"]
mod testing;
pub mod timing;
pub mod trial;
pub mod value;

use hearth_obol_duties::{AgreedValue, DutyProtocol, MalformedValue, Timer, Value};
use hearth_types::{ChainSpec, Duty, DutyKind, OperatorIndex, UnixMillis};

pub use consensus::{ConsensusCodec, ConsensusRejection, DraftRejection, VoteRejection};
pub use hash::proto_hash;
pub use payload::Malformed;
pub use peerinfo::{
    CLIENT_NAME, ChainAccess, GloasSupport, IdleReport, Incompatible, PeerInfo, PeerInfoRejection,
    announced_version, is_compatible_hearth,
};
pub use timing::{DutyGater, OutsideDutyWindow};

/// Protocol of consensus messages; one-way.
pub const CONSENSUS_PROTOCOL: &str = "/charon/consensus/qbft/2.0.0";
/// Protocol of partial signatures; one-way.
pub const PARTIALS_PROTOCOL: &str = "/charon/parsigex/2.0.0";
/// Protocol of partial signatures that only Hearth uses; one-way. Nothing is sent to peers that
/// don't support it.
pub const NEW_PARTIALS_PROTOCOL: &str = "/hearth/parsigex/1.0.0";
/// Protocol of peer information; request and response.
pub const PEERINFO_PROTOCOL: &str = "/charon/peerinfo/2.0.0";

/// Length limit of a consensus message.
///
/// Source: obol-p2p.md 3.1, 3.7, for all three.
pub const CONSENSUS_FRAME_BYTES: usize = 32 << 20;
/// Length limit of a message with partial signatures.
pub const PARTIALS_FRAME_BYTES: usize = 128 << 20;
/// Length limit of a message with partial signatures in a cluster with this number of validators.
/// It allows one entry for each validator and the largest possible entry, which is a block with its
/// blobs. Never more than [`PARTIALS_FRAME_BYTES`].
pub const fn partials_frame_bytes(validators: usize) -> usize {
    let entries = partial::MAX_ENTRY_BYTES.saturating_mul(validators).saturating_add(BLOCK_BYTES);
    if entries < PARTIALS_FRAME_BYTES { entries } else { PARTIALS_FRAME_BYTES }
}

/// Length limit of a signed block with its blobs. The unsigned block had to fit in a consensus
/// message, so the same limit applies.
const BLOCK_BYTES: usize = CONSENSUS_FRAME_BYTES;
/// Length limit of a peerinfo message.
pub const PEERINFO_FRAME_BYTES: usize = 1 << 20;

/// Whether this version uses consensus for such duties in every fork that has them.
pub const fn agrees_on(kind: DutyKind) -> bool {
    matches!(
        kind,
        DutyKind::Proposer
            | DutyKind::Attester
            | DutyKind::Aggregator
            | DutyKind::SyncContribution
            | DutyKind::PayloadAttestation
            | DutyKind::InfoSync
    )
}

/// Whether a duty type may belong to another version of the protocol. Versions only append types.
///
/// Source: obol-duties.md 2.1.
fn may_be_later(kind: i32) -> bool {
    kind > i32::from(DutyKind::InfoSync.number())
}

/// Rules of Obol's protocol for duties.
#[derive(Clone, Copy, Debug, Default)]
pub struct ObolProtocol {
    /// The lengths of a block's rounds from Gloas on.
    pub proposer_timers: timing::ProposerTimers,
}

impl DutyProtocol for ObolProtocol {
    fn first_leader(&self, duty: Duty, operators: u8) -> OperatorIndex {
        timing::first_leader(duty, operators)
    }

    fn round_deadline(
        &self,
        spec: &ChainSpec,
        duty: Duty,
        timer: Timer,
        is_mixed: bool,
    ) -> UnixMillis {
        if duty.kind == DutyKind::Proposer && spec.is_gloas(duty.slot) {
            timing::block_round_deadline(spec, duty.slot, timer, &self.proposer_timers, is_mixed)
        } else {
            timing::round_deadline(spec, duty, timer)
        }
    }

    fn duty_deadline(&self, spec: &ChainSpec, duty: Duty) -> Option<UnixMillis> {
        timing::duty_deadline(spec, duty)
    }

    fn encode_value(&self, spec: &ChainSpec, value: &AgreedValue) -> Value {
        value::encode(spec, value)
    }

    fn decode_value(
        &self,
        spec: &ChainSpec,
        duty: Duty,
        value: &Value,
    ) -> Result<AgreedValue, MalformedValue> {
        value::decode(spec, duty, value)
    }
}
