//! Runs one QBFT consensus instance for a duty, and keeps the values that its votes refer to.
//!
//! QBFT votes name a value only by its digest. [`Agreement`] wraps the QBFT state machine: it
//! stores the values that arrive with a message, attaches values to the messages that we send, and
//! looks out for equivocation. The instance stays alive after the decision, to help operators that
//! are late.

use std::collections::BTreeSet;

use hearth_duties::{Equivocation, Proof};
use hearth_qbft::{
    Config, Input, Message, MessageKind, Output, Qbft, Round, Timer, UnsignedMessage, Vote,
};
use hearth_types::{ChainSpec, Duty, DutyKind, OperatorIndex};

use crate::equivocation::EquivocationDetector;
use crate::values::Values;
use crate::{ConsensusDraft, ConsensusMessage, Digest, Value};

/// The maximum number of messages from one peer that wait for their duty to begin, or for their
/// value to arrive. An honest peer sends a few each round.
const MAX_EARLY_PER_PEER: usize = 24;

/// By this round, every operator that is taking part has had a whole round in which to send a
/// ROUND-CHANGE.
const ALL_HEARD_BY_ROUND: u64 = 3;

/// Whether the operators must reach consensus on this duty's message before they sign it.
pub(crate) fn needs_consensus(spec: &ChainSpec, duty: Duty) -> bool {
    match duty.kind {
        DutyKind::Proposer
        | DutyKind::Attester
        | DutyKind::Aggregator
        | DutyKind::SyncContribution
        | DutyKind::PayloadAttestation => true,
        DutyKind::ProposerPreferences => spec.is_izar(duty.slot),
        _ => false,
    }
}

/// Whether this kind of duty aggregates messages, so that its data only exists once an earlier duty
/// has succeeded.
const fn is_aggregation(kind: DutyKind) -> bool {
    matches!(kind, DutyKind::Aggregator | DutyKind::SyncContribution)
}

/// What a consensus instance asks its caller to do.
#[derive(Debug)]
pub enum Step {
    /// Broadcast this message, also to ourselves.
    Send(ConsensusDraft),
    /// Start the timer of a round.
    StartTimer(Timer),
    /// An operator equivocated.
    ReportEquivocation(OperatorIndex, Equivocation),
    /// The cluster reached consensus.
    Decided {
        /// The round in which the value was decided.
        round: Round,
        /// The decided value.
        value: Value,
        /// The COMMIT votes that prove the decision.
        commits: Vec<Proof>,
    },
}

/// Consensus messages that arrived before their duty began on this node. Their number is limited
/// for each peer, and [`Values`] limits the size of their values.
#[derive(Debug)]
pub struct EarlyConsensus {
    values: Values,
    /// Each message with the peer that delivered it. Its values have moved to `values`.
    messages: Vec<(OperatorIndex, ConsensusMessage)>,
}

impl EarlyConsensus {
    /// Creates an empty store, which keeps the messages' values in `values`.
    pub const fn new(values: Values) -> Self {
        Self { values, messages: Vec::new() }
    }

    /// Stores a message that `via` delivered. Drops it if the peer's limit is reached.
    pub fn store(&mut self, via: OperatorIndex, mut message: ConsensusMessage) {
        if count_from(&self.messages, via) >= MAX_EARLY_PER_PEER {
            return;
        }

        let values = std::mem::take(&mut message.values);
        if self.values.admit(via, values) {
            self.messages.push((via, message));
        }
    }
}

/// The consensus instance of one duty, with the values that its messages refer to.
#[derive(Debug)]
pub struct Agreement {
    duty: Duty,
    instance: Qbft<Digest, Proof>,
    values: Values,
    /// Votes that name a value that we don't have yet, each with the peer that delivered it. A vote
    /// that doesn't repeat its block can overtake the leader's proposal.
    awaiting_value: Vec<(OperatorIndex, Message<Digest, Proof>)>,
    detector: EquivocationDetector,
    /// The other operators that haven't sent any message in this instance.
    unheard: BTreeSet<OperatorIndex>,
    /// Whether any operator is known to be working on the duty: we have proposed a value, or
    /// another operator has sent a message.
    has_activity: bool,
    /// Our latest ROUND-CHANGE for an aggregation duty, which isn't sent until `has_activity` is
    /// set.
    deferred_round_change: Option<Output<Digest, Proof>>,
}

impl Agreement {
    /// Starts the instance, and feeds it the messages that arrived before the duty began.
    pub fn begin(duty: Duty, config: Config, early: EarlyConsensus) -> (Self, Vec<Step>) {
        let EarlyConsensus { values, messages } = early;
        let unheard = OperatorIndex::all(config.operators)
            .filter(|operator| *operator != config.me)
            .collect();
        let mut agreement = Self {
            duty,
            instance: Qbft::new(config),
            values,
            awaiting_value: Vec::new(),
            detector: EquivocationDetector::default(),
            unheard,
            has_activity: false,
            deferred_round_change: None,
        };

        let mut steps = agreement.step(Input::Start);
        for (via, message) in messages {
            steps.extend(agreement.receive(via, message));
        }
        (agreement, steps)
    }

    /// Proposes this operator's value. Only the first call counts.
    pub fn propose(&mut self, value: Value) -> Vec<Step> {
        let digest = value.digest;
        self.values.insert_own(value);
        self.has_activity = true;
        let mut steps = self.step(Input::Propose(digest));
        steps.extend(self.release_votes());
        steps
    }

    /// Handles a verified message that the peer `via` delivered. Until the instance has decided, a
    /// message waits if one of its values is missing, and is dropped if one can't be stored.
    pub fn receive(&mut self, via: OperatorIndex, received: ConsensusMessage) -> Vec<Step> {
        let ConsensusMessage { message, values, .. } = received;
        if self.unheard.remove(&message.signed.vote.from) {
            self.has_activity = true;
        }

        let mut steps = Vec::new();
        for (operator, proof) in self.detector.check(&message) {
            steps.push(Step::ReportEquivocation(operator, proof));
        }

        if self.is_decided() {
            steps.extend(self.step(Input::Received(message)));
            return steps;
        }
        if !self.values.admit(via, values) {
            return steps;
        }

        if self.has_values_for(&message) {
            steps.extend(self.step(Input::Received(message)));
            steps.extend(self.release_votes());
        } else if count_from(&self.awaiting_value, via) < MAX_EARLY_PER_PEER {
            self.awaiting_value.push((via, message));
        }
        steps
    }

    /// Feeds the votes whose values have arrived to QBFT.
    fn release_votes(&mut self) -> Vec<Step> {
        let mut steps = Vec::new();
        for (via, message) in std::mem::take(&mut self.awaiting_value) {
            if self.has_values_for(&message) {
                steps.extend(self.step(Input::Received(message)));
            } else {
                self.awaiting_value.push((via, message));
            }
        }
        steps
    }

    /// Whether we have every value that a message or its justification refers to.
    fn has_values_for(&self, message: &Message<Digest, Proof>) -> bool {
        let signed_votes = std::iter::once(&message.signed).chain(&message.justification);
        let digests = digests_of(signed_votes.map(|signed| &signed.vote));
        digests.iter().all(|digest| self.values.get(digest).is_some())
    }

    /// Handles the end of a round.
    pub fn handle_timeout(&mut self, timer: Timer) -> Vec<Step> {
        self.step(Input::TimedOut(timer))
    }

    /// Looks up a stored value by its digest.
    pub(crate) fn value(&self, digest: Digest) -> Option<&Value> {
        self.values.get(&digest)
    }

    /// Leader of a round.
    pub fn leader(&self, round: Round) -> OperatorIndex {
        self.instance.leader(round)
    }

    /// Whether this operator should propose now, but has no value.
    pub(crate) fn is_waiting_for_own_value(&self) -> bool {
        self.instance.is_waiting_for_local_value()
    }

    /// Whether the cluster reached consensus.
    pub fn is_decided(&self) -> bool {
        self.instance.decided().is_some()
    }

    /// A DECIDED message from `me` that proves the decision, if there is one.
    pub(crate) fn quote_decision(&self, me: OperatorIndex) -> Option<ConsensusDraft> {
        let (round, digest) = self.instance.decided()?;
        let vote = Vote {
            kind: MessageKind::Decided,
            from: me,
            round,
            value: Some(digest),
            prepared_round: None,
            prepared_value: None,
        };
        let draft = UnsignedMessage { vote, justification: self.instance.commits().to_vec() };
        Some(ConsensusDraft {
            duty: self.duty,
            draft,
            values: vec![self.values.get(&digest)?.clone()],
        })
    }

    /// If the instance is stuck without a decision, returns the operators that haven't sent any
    /// message in it. Otherwise the list is empty.
    pub(crate) fn silent_peers_if_stuck(&self) -> Vec<OperatorIndex> {
        let is_stuck = !self.is_decided() && self.round().get() >= ALL_HEARD_BY_ROUND;
        if !is_stuck {
            return Vec::new();
        }
        self.unheard.iter().copied().collect()
    }

    /// The current round.
    pub fn round(&self) -> Round {
        self.instance.round()
    }

    /// Feeds one input to QBFT, and converts its outputs into steps for the caller.
    fn step(&mut self, input: Input<Digest, Proof>) -> Vec<Step> {
        let mut outputs = Vec::from_iter(self.deferred_round_change.take());
        outputs.extend(self.instance.step(input));

        // Charon (Obol's client) only begins an aggregation's instance once it has the data, and
        // logs an error for each message until then. So we hold our messages back until someone is
        // working on the duty. The latest one must still be sent then, because an offline leader's
        // round ends before any operator has the data.
        if is_aggregation(self.duty.kind) && !self.has_activity {
            self.deferred_round_change =
                outputs.extract_if(.., |output| matches!(output, Output::Broadcast(_))).last();
        }

        let steps = outputs.into_iter().filter_map(|output| self.attach_values(output)).collect();

        // After the decision, only the decided value is still needed.
        if let Some((_, decided)) = self.instance.decided() {
            self.values.retain_only(decided);
        }
        steps
    }

    /// Converts a QBFT output into a step, with the values that it refers to. Returns `None` if a
    /// value is missing, which shouldn't happen: no message enters the instance without its values.
    fn attach_values(&self, output: Output<Digest, Proof>) -> Option<Step> {
        match output {
            Output::Broadcast(draft) => {
                let votes =
                    std::iter::once(&draft.vote).chain(draft.justification.iter().map(|s| &s.vote));
                let digests = digests_of(votes);
                let values = digests
                    .iter()
                    .map(|digest| self.values.get(digest).cloned())
                    .collect::<Option<_>>()?;
                Some(Step::Send(ConsensusDraft { duty: self.duty, draft, values }))
            }
            Output::StartTimer(timer) => Some(Step::StartTimer(timer)),
            Output::Decide { round, value } => {
                let commits =
                    self.instance.commits().iter().map(|signed| signed.proof.clone()).collect();
                Some(Step::Decided { round, value: self.values.get(&value)?.clone(), commits })
            }
        }
    }
}

/// The number of these messages that `via` delivered.
fn count_from<T>(messages: &[(OperatorIndex, T)], via: OperatorIndex) -> usize {
    messages.iter().filter(|(sender, _)| *sender == via).count()
}

/// All digests in these votes.
fn digests_of<'a>(votes: impl Iterator<Item = &'a Vote<Digest>>) -> BTreeSet<Digest> {
    votes.flat_map(|vote| [vote.value, vote.prepared_value]).flatten().collect()
}
