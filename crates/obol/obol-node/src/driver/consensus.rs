//! Signs this operator's consensus (QBFT) messages.
//!
//! Votes aren't stored on disk. So after a start, the node doesn't vote in slots in which its
//! previous run may already have voted.

use hearth_crypto::Verified;
use hearth_crypto::k1::NodeKey;
use hearth_obol::wire::ConsensusCodec;
use hearth_obol_duties::{ConsensusDraft, ConsensusGuard, ConsensusMessage};
use hearth_types::ChainSpec;

/// What the event loop needs to take part in consensus.
pub(crate) struct Consensus {
    /// Encodes and signs our messages, and decodes and verifies those of the peers.
    pub(crate) codec: ConsensusCodec,
    /// Decides which messages may be sent, and remembers the votes that were.
    pub(crate) guard: ConsensusGuard,
    /// Whether to attest as soon as the slot's block arrives.
    pub(crate) attests_early: bool,
}

impl Consensus {
    /// Signs a message. Returns the bytes to send to the peers, and the same message for this node
    /// to process. Returns `None` if the guard doesn't allow the message, or if it's invalid.
    pub(super) fn sign(
        &mut self,
        spec: &ChainSpec,
        draft: ConsensusDraft,
        key: &NodeKey,
    ) -> Option<(Vec<u8>, Verified<ConsensusMessage>)> {
        let checked = match self.guard.check(spec, draft) {
            Ok(checked) => checked,
            Err(denied) => {
                tracing::debug!(silent = %denied, "consensus message not sent");
                return None;
            }
        };

        match self.codec.encode(&checked, key) {
            Ok(signed) => Some(signed),
            Err(error) => {
                let duty = checked.draft().duty;
                tracing::error!(%error, %duty, "own consensus message is invalid");
                None
            }
        }
    }
}
