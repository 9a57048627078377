//! Decides whether this operator may vote in consensus, and notices a second node with our key.
//!
//! A restarted node doesn't remember its earlier votes. It could send conflicting ones, which peers
//! can't tell from malice. So it sends no votes in the slot in which it starts, nor in the next
//! one, because clocks differ. It still signs what the others decide. ADR 12 explains why votes
//! aren't stored.

use std::collections::{BTreeMap, BTreeSet};

use hearth_qbft::{MessageKind, Round, Vote};
use hearth_types::{ChainSpec, Duty, OperatorIndex, Slot};
use thiserror::Error;

use crate::{ConsensusDraft, ConsensusMessage, Digest};

/// The number of duties whose votes are remembered. Messages about older duties aren't accepted.
const DUTIES_REMEMBERED: usize = 64;

/// Tracks which slots this operator may vote in, and which votes it has sent.
#[derive(Clone, Debug, Default)]
pub struct ConsensusGuard {
    /// The last slot in which an earlier run of this node may have voted.
    last_unsafe_slot: Option<Slot>,
    sent: BTreeMap<Duty, SentVotes>,
}

/// Votes of this operator about one duty.
///
/// While too few operators are online, a duty goes through hundreds of rounds with one ROUND-CHANGE
/// each. So those votes are stored as ranges of rounds.
#[derive(Clone, Debug, Default)]
struct SentVotes {
    /// All votes other than the ones in `round_changes`.
    votes: BTreeSet<Vote<Digest>>,
    /// The rounds in which we sent a ROUND-CHANGE without a prepared value, as inclusive ranges.
    round_changes: Vec<(Round, Round)>,
}

impl SentVotes {
    fn insert(&mut self, vote: Vote<Digest>) {
        if !is_bare_round_change(&vote) {
            self.votes.insert(vote);
            return;
        }
        if self.contains(&vote) {
            return;
        }

        // Extend the last range if this round follows it, or else start a new one.
        match self.round_changes.last_mut() {
            Some((_, last)) if last.next() == vote.round => *last = vote.round,
            _ => self.round_changes.push((vote.round, vote.round)),
        }
    }

    fn contains(&self, vote: &Vote<Digest>) -> bool {
        if !is_bare_round_change(vote) {
            return self.votes.contains(vote);
        }
        self.round_changes.iter().any(|(first, last)| (*first..=*last).contains(&vote.round))
    }
}

/// Whether a vote is a ROUND-CHANGE with nothing prepared.
const fn is_bare_round_change(vote: &Vote<Digest>) -> bool {
    matches!(
        vote,
        Vote {
            kind: MessageKind::RoundChange,
            value: None,
            prepared_round: None,
            prepared_value: None,
            ..
        }
    )
}

/// One of our own consensus messages that [`ConsensusGuard::check`] has allowed to be signed and
/// sent.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CheckedDraft(ConsensusDraft);

/// An earlier run may have sent other votes on this duty.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("not voting on {0} after a restart, because earlier votes are unknown")]
pub struct SendDenied(Duty);

impl ConsensusGuard {
    /// Creates the guard for a node that starts in slot `now`, which is `None` before genesis.
    pub fn new(now: Option<Slot>) -> Self {
        let mut guard = Self::default();
        guard.reset_start_slot(now);
        guard
    }

    /// Treats `now` as the slot in which the node started. Call this when the clock has jumped.
    pub fn reset_start_slot(&mut self, now: Option<Slot>) {
        self.last_unsafe_slot = now.map(Slot::next);
    }

    /// Checks whether a message may be sent, and records its vote if so. A DECIDED message only
    /// quotes a decision, so it's always allowed.
    ///
    /// Errors: [`SendDenied`].
    pub fn check(
        &mut self,
        spec: &ChainSpec,
        draft: ConsensusDraft,
    ) -> Result<CheckedDraft, SendDenied> {
        let duty = draft.duty;
        let vote = draft.draft.vote;
        if vote.kind == MessageKind::Decided {
            return Ok(CheckedDraft(draft));
        }
        if self.may_have_voted_before_start(spec, duty) {
            return Err(SendDenied(duty));
        }

        self.sent.entry(duty).or_default().insert(vote);
        if self.sent.len() > DUTIES_REMEMBERED {
            self.sent.pop_first();
        }
        Ok(CheckedDraft(draft))
    }

    /// Whether a verified message contains a vote that was signed with our key but that this node
    /// didn't send, which means that a duplicate node is using the key. Ignores slots in which an
    /// earlier run may have voted, and slots whose votes we no longer remember.
    pub fn shows_duplicate_key(
        &self,
        spec: &ChainSpec,
        me: OperatorIndex,
        message: &ConsensusMessage,
    ) -> bool {
        let duty = message.duty;
        if self.may_have_voted_before_start(spec, duty) || !self.remembers_votes_in(duty.slot) {
            return false;
        }

        let sent = self.sent.get(&message.duty);
        let received = &message.message;
        for signed in std::iter::once(&received.signed).chain(&received.justification) {
            let vote = &signed.vote;
            // `check` doesn't record DECIDED messages, so there is nothing to compare them with.
            if vote.from != me || vote.kind == MessageKind::Decided {
                continue;
            }
            let was_sent_here = sent.is_some_and(|sent| sent.contains(vote));
            if !was_sent_here {
                return true;
            }
        }
        false
    }

    /// The consensus on preferences begins long before their slot.
    fn may_have_voted_before_start(&self, spec: &ChainSpec, duty: Duty) -> bool {
        self.last_unsafe_slot.is_some_and(|last| spec.start(duty) < spec.slot_start(last.next()))
    }

    /// Whether we still have all of our votes for this slot. The oldest duties are dropped once
    /// there are more than `DUTIES_REMEMBERED`.
    fn remembers_votes_in(&self, slot: Slot) -> bool {
        self.sent.len() < DUTIES_REMEMBERED
            || self.sent.first_key_value().is_some_and(|(oldest, _)| oldest.slot < slot)
    }
}

impl CheckedDraft {
    /// The unsigned message.
    pub const fn draft(&self) -> &ConsensusDraft {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use hearth_duties::Proof;
    use hearth_qbft::{Message, Round, UnsignedMessage, VoteWithProof};
    use hearth_types::{DutyKind, ForkName};

    use super::*;

    fn spec() -> ChainSpec {
        hearth_testkit::chain_spec(ForkName::Izar, 32)
    }

    fn draft(slot: u64, kind: MessageKind) -> ConsensusDraft {
        let vote = Vote {
            kind,
            from: OperatorIndex::new(0).unwrap(),
            round: Round::FIRST,
            value: None,
            prepared_round: None,
            prepared_value: None,
        };
        let draft = UnsignedMessage { vote, justification: Vec::new() };
        ConsensusDraft { duty: Duty::attester(Slot::new(slot)), draft, values: Vec::new() }
    }

    #[test]
    fn no_vote_is_sent_in_the_slot_of_a_start_or_a_clock_jump_nor_in_the_next_one() {
        for (start, jump, slot, allowed) in [
            (None, None, 0, true),
            (Some(7), None, 6, false),
            (Some(7), None, 7, false),
            (Some(7), None, 8, false),
            (Some(7), None, 9, true),
            (Some(7), Some(70), 71, false),
            (Some(7), Some(70), 72, true),
            // The clock was ahead at the start.
            (Some(70), Some(7), 8, false),
            (Some(70), Some(7), 9, true),
        ] {
            let mut guard = ConsensusGuard::new(start.map(Slot::new));
            if let Some(slot) = jump {
                guard.reset_start_slot(Some(Slot::new(slot)));
            }
            for kind in [
                MessageKind::PrePrepare,
                MessageKind::Prepare,
                MessageKind::Commit,
                MessageKind::RoundChange,
            ] {
                let sent = guard.check(&spec(), draft(slot, kind)).is_ok();
                assert_eq!(sent, allowed, "{start:?} {jump:?} {slot} {kind:?}");
            }
            assert!(
                guard.check(&spec(), draft(slot, MessageKind::Decided)).is_ok(),
                "a decision may be quoted"
            );
        }
    }

    #[test]
    fn node_that_restarts_after_preferences_began_neither_votes_nor_suspects_a_duplicate() {
        // The consensus on the preferences for epoch 2 begins in slot 48.
        let duty = Duty { slot: Slot::new(70), kind: DutyKind::ProposerPreferences };
        let own = ConsensusDraft { duty, ..draft(70, MessageKind::Prepare) };
        let echo =
            ConsensusMessage { duty, ..received_message(70, &[(0, MessageKind::Commit, 1)]) };

        for (start, is_safe) in [(46, true), (47, false), (60, false)] {
            let mut guard = ConsensusGuard::new(Some(Slot::new(start)));
            assert_eq!(guard.check(&spec(), own.clone()).is_ok(), is_safe, "{start}");
            assert_eq!(
                guard.shows_duplicate_key(&spec(), own.draft.vote.from, &echo),
                is_safe,
                "{start}"
            );
        }
    }

    fn received_message(slot: u64, votes: &[(u8, MessageKind, u64)]) -> ConsensusMessage {
        let signed = |(from, kind, round): &(u8, MessageKind, u64)| {
            let from = OperatorIndex::new(*from).unwrap();
            let vote =
                Vote { from, round: Round::new(*round).unwrap(), ..draft(slot, *kind).draft.vote };
            VoteWithProof { vote, proof: Proof(Arc::from([])) }
        };
        let message = Message {
            signed: signed(&votes[0]),
            justification: votes[1..].iter().map(signed).collect(),
        };
        ConsensusMessage { duty: Duty::attester(Slot::new(slot)), message, values: Vec::new() }
    }

    // Shows: duplicate-instance, running-charon
    #[test]
    fn unknown_vote_with_our_signature_reveals_another_program() {
        let me = OperatorIndex::new(0).unwrap();
        let mut guard = ConsensusGuard::new(Some(Slot::new(6)));
        guard.check(&spec(), draft(8, MessageKind::Prepare)).unwrap();
        for (slot, votes, foreign) in [
            (8, vec![(0, MessageKind::Prepare, 1)], false),
            (
                8,
                vec![
                    (1, MessageKind::RoundChange, 2),
                    (0, MessageKind::Prepare, 1),
                    (2, MessageKind::Prepare, 1),
                ],
                false,
            ),
            (8, vec![(1, MessageKind::RoundChange, 2), (0, MessageKind::Prepare, 2)], true),
            (8, vec![(0, MessageKind::Commit, 1)], true),
            (8, vec![(0, MessageKind::Decided, 1)], false),
            (8, vec![(1, MessageKind::Commit, 1), (2, MessageKind::Commit, 1)], false),
            (9, vec![(0, MessageKind::Prepare, 1)], true),
            (7, vec![(0, MessageKind::Commit, 1)], false),
        ] {
            assert_eq!(
                guard.shows_duplicate_key(&spec(), me, &received_message(slot, &votes)),
                foreign,
                "{slot} {votes:?}"
            );
        }
        for slot in 9..120 {
            guard.check(&spec(), draft(slot, MessageKind::Prepare)).unwrap();
        }
        assert!(
            !guard.shows_duplicate_key(
                &spec(),
                me,
                &received_message(8, &[(0, MessageKind::Prepare, 1)])
            ),
            "forgotten"
        );
        assert!(guard.shows_duplicate_key(
            &spec(),
            me,
            &received_message(119, &[(0, MessageKind::Prepare, 2)])
        ));
    }

    #[test]
    fn round_changes_are_stored_as_ranges() {
        let me = OperatorIndex::new(0).unwrap();
        let mut guard = ConsensusGuard::new(None);
        for round in (2..400).chain(500..510) {
            let mut draft = draft(8, MessageKind::RoundChange);
            draft.draft.vote.round = Round::new(round).unwrap();
            guard.check(&spec(), draft).unwrap();
        }
        let sent = &guard.sent[&Duty::attester(Slot::new(8))];
        assert_eq!((sent.round_changes.len(), sent.votes.len()), (2, 0));
        for (round, foreign) in
            [(1, true), (2, false), (399, false), (400, true), (505, false), (510, true)]
        {
            let message = received_message(8, &[(0, MessageKind::RoundChange, round)]);
            assert_eq!(guard.shows_duplicate_key(&spec(), me, &message), foreign, "round {round}");
        }
    }
}
