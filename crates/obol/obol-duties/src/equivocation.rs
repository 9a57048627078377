//! Detects equivocation: two conflicting messages from one operator for the same duty.
//!
//! Each vote is compared with the operator's first one of that kind and round. If they differ, the
//! two signed votes are the proof.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::{Equivocation, Proof};
use hearth_qbft::{Message, MessageKind, Round, VoteWithProof};
use hearth_types::OperatorIndex;

use crate::Digest;

/// The maximum number of votes stored for one operator in one consensus instance. An honest
/// operator sends a few each round.
const MAX_VOTES_PER_OPERATOR: usize = 64;

/// Detects conflicting votes in one consensus instance.
#[derive(Debug, Default)]
pub(crate) struct EquivocationDetector {
    /// Each operator's first vote of each kind in each round.
    first_votes: BTreeMap<(OperatorIndex, MessageKind, Round), VoteWithProof<Digest, Proof>>,
    /// How many entries each operator has in `first_votes`.
    stored_count: BTreeMap<OperatorIndex, usize>,
    /// Operators that have already been caught. One proof is enough, so they aren't reported again.
    known_equivocators: BTreeSet<OperatorIndex>,
}

impl EquivocationDetector {
    /// Checks a verified message and all votes in its justification, and remembers them. Returns a
    /// proof for each operator that is newly caught equivocating.
    pub(crate) fn check(
        &mut self,
        message: &Message<Digest, Proof>,
    ) -> Vec<(OperatorIndex, Equivocation)> {
        let votes = std::iter::once(&message.signed).chain(&message.justification);
        votes.filter_map(|signed| self.compare(signed)).collect()
    }

    /// Compares a vote with its author's first one of that kind and round, or stores it as the
    /// first.
    fn compare(
        &mut self,
        signed: &VoteWithProof<Digest, Proof>,
    ) -> Option<(OperatorIndex, Equivocation)> {
        let vote = &signed.vote;
        let operator = vote.from;
        // DECIDED messages may differ without being equivocation. After a decision, an operator
        // sends one in reply to each request, each time with the votes that it has.
        if vote.kind == MessageKind::Decided || self.known_equivocators.contains(&operator) {
            return None;
        }

        match self.first_votes.get(&(operator, vote.kind, vote.round)) {
            Some(first) if first.vote == *vote => None,
            Some(first) => {
                self.known_equivocators.insert(operator);
                let proof = Equivocation::Votes {
                    first: first.proof.clone(),
                    second: signed.proof.clone(),
                };
                Some((operator, proof))
            }
            None => {
                let stored_count = self.stored_count.entry(operator).or_default();
                if *stored_count < MAX_VOTES_PER_OPERATOR {
                    *stored_count += 1;
                    self.first_votes.insert((operator, vote.kind, vote.round), signed.clone());
                }
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use hearth_qbft::Vote;

    use super::*;

    fn signed(from: u8, kind: MessageKind, round: u64, value: u8) -> VoteWithProof<Digest, Proof> {
        let vote = Vote {
            kind,
            from: OperatorIndex::new(from).unwrap(),
            round: Round::new(round).unwrap(),
            value: Some(Digest([value; 32])),
            prepared_round: None,
            prepared_value: None,
        };
        VoteWithProof { vote, proof: Proof(Arc::from([from, value])) }
    }

    fn message(votes: &[(u8, MessageKind, u64, u8)]) -> Message<Digest, Proof> {
        let mut votes =
            votes.iter().map(|(from, kind, round, value)| signed(*from, *kind, *round, *value));
        Message { signed: votes.next().unwrap(), justification: votes.collect() }
    }

    #[test]
    fn equivocation_is_reported_once_with_both_votes() {
        use MessageKind::{Commit, Decided, PrePrepare, Prepare, RoundChange};
        let mut detector = EquivocationDetector::default();
        for votes in [
            &[(0, PrePrepare, 1, 1)][..],
            &[(1, Prepare, 1, 1)],
            &[(1, Prepare, 1, 1)],
            &[(1, Prepare, 2, 2)],
            &[(1, Commit, 1, 2)],
            &[(3, Decided, 1, 1), (1, Commit, 1, 2)],
            &[(3, Decided, 1, 2)],
        ] {
            assert_eq!(detector.check(&message(votes)), [], "{votes:?}");
        }
        let quoted = message(&[(2, RoundChange, 2, 0), (1, Prepare, 1, 3), (0, PrePrepare, 1, 9)]);
        let named = |operator, first, second| {
            let proof = |value| Proof(Arc::from([operator, value]));
            let equivocation = Equivocation::Votes { first: proof(first), second: proof(second) };
            (OperatorIndex::new(operator).unwrap(), equivocation)
        };
        assert_eq!(detector.check(&quoted), [named(1, 1, 3), named(0, 1, 9)]);
        assert_eq!(detector.check(&quoted), [], "once");
        assert_eq!(detector.check(&message(&[(2, RoundChange, 2, 5)])), [named(2, 0, 5)]);
    }

    #[test]
    fn flood_of_one_operator_is_limited_and_harms_no_other() {
        let mut detector = EquivocationDetector::default();
        for round in 1..1_000 {
            detector.check(&message(&[(0, MessageKind::Prepare, round, 1)]));
        }
        assert_eq!(detector.first_votes.len(), MAX_VOTES_PER_OPERATOR);
        detector.check(&message(&[(1, MessageKind::Prepare, 1, 1)]));
        assert_eq!(detector.check(&message(&[(1, MessageKind::Prepare, 1, 2)])).len(), 1);
    }
}
