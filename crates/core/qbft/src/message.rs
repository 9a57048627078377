//! The messages that operators exchange during one QBFT instance.
//!
//! `V` is the value to agree on (a digest), and `P` is a proof of authorship, such as a signature.
//! A *vote* is the signed part of any message, and has nothing to do with attestations.

use std::num::NonZeroU64;

use hearth_types::OperatorIndex;

/// Number of an attempt to decide, counted from 1. One operator leads each round.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Round(NonZeroU64);

impl Round {
    /// The first round.
    pub const FIRST: Self = Self(NonZeroU64::MIN);

    /// The round with this number; `None` for zero.
    pub const fn new(round: u64) -> Option<Self> {
        match NonZeroU64::new(round) {
            Some(round) => Some(Self(round)),
            None => None,
        }
    }

    /// The number of the round.
    pub const fn get(self) -> u64 {
        self.0.get()
    }

    /// The next round.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }
}

impl std::fmt::Display for Round {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

/// Kinds of message.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum MessageKind {
    /// Proposal of the leader.
    PrePrepare,
    /// The sender accepted the proposal.
    Prepare,
    /// The sender received a quorum of PREPAREs.
    Commit,
    /// The sender left the previous round.
    RoundChange,
    /// The sender has a quorum of COMMITs.
    Decided,
}

/// Signed content of a message, without its justification.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Vote<V> {
    /// Kind of the message.
    pub kind: MessageKind,
    /// Author of the vote.
    pub from: OperatorIndex,
    /// Round of the vote.
    pub round: Round,
    /// The value that is voted for. `None` is encoded as the zero hash on the wire.
    pub value: Option<V>,
    /// ROUND_CHANGE only: the latest round in which the sender received a quorum of PREPAREs.
    pub prepared_round: Option<Round>,
    /// ROUND_CHANGE only: the value of that quorum.
    pub prepared_value: Option<V>,
}

/// Vote with the proof of its author. The proof is opaque here and is copied into justifications.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct VoteWithProof<V, P> {
    /// The vote.
    pub vote: Vote<V>,
    /// Proof of the author, such as a signature.
    pub proof: P,
}

/// Vote with the votes of others that justify it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Message<V, P> {
    /// Vote of the sender.
    pub signed: VoteWithProof<V, P>,
    /// Justifying votes, without their own justifications.
    pub justification: Vec<VoteWithProof<V, P>>,
}

/// Message of this operator before it is signed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct UnsignedMessage<V, P> {
    /// Vote of this operator.
    pub vote: Vote<V>,
    /// Justifying votes, without their own justifications.
    pub justification: Vec<VoteWithProof<V, P>>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_are_displayed_as_numbers_from_one() {
        assert_eq!([Round::FIRST, Round::FIRST.next()].map(|round| round.to_string()), ["1", "2"]);
    }
}
