//! Consensus messages of this operator, and the slots in which it may send them.

use hearth_crypto::Verified;
use hearth_crypto::k1::NodeKey;
use hearth_duties::{ConsensusDraft, ConsensusGuard, ConsensusMessage};
use hearth_obol::wire::ConsensusCodec;
use hearth_types::Slot;

/// Signs consensus messages, unless an earlier run may have voted in their slot.
pub(crate) struct Consensus {
    codec: ConsensusCodec,
    guard: ConsensusGuard,
    /// Whether to attest as soon as the slot's block arrives.
    pub(super) early_votes: bool,
}

impl Consensus {
    pub(crate) const fn new(codec: ConsensusCodec, guard: ConsensusGuard, early_votes: bool) -> Self {
        Self { codec, guard, early_votes }
    }

    pub(super) const fn codec(&self) -> &ConsensusCodec {
        &self.codec
    }

    pub(super) const fn guard(&self) -> &ConsensusGuard {
        &self.guard
    }

    /// Treats a jump of the clock to this slot as a start.
    pub(super) fn forget_votes(&mut self, now: Option<Slot>) {
        self.guard.start_in(now);
    }

    /// Signs a message. Returns the bytes for the peers and the message for this node, unless sending is not
    /// allowed for its duty.
    pub(super) fn sign(
        &mut self,
        draft: ConsensusDraft,
        key: &NodeKey,
    ) -> Option<(Vec<u8>, Verified<ConsensusMessage>)> {
        let checked = match self.guard.check(draft) {
            Ok(checked) => checked,
            Err(silent) => {
                tracing::debug!(%silent, "consensus message not sent");
                return None;
            }
        };
        match self.codec.encode(&checked, key) {
            Ok(signed) => Some(signed),
            Err(error) => {
                tracing::error!(%error, duty = %checked.draft().duty, "own consensus message is invalid");
                None
            }
        }
    }
}
