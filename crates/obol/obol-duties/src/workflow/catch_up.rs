//! Gives an operator that comes back what it has missed.
//!
//! A restart, the end of standby and a network outage all end in a new connection, so there is one
//! rule: a peer that connects gets our messages about every open duty again. They are the messages
//! that we have already signed, so nothing is signed twice.

use std::collections::{BTreeMap, BTreeSet};

use hearth_qbft::MessageKind;
use hearth_types::{Duty, DutyKind, OperatorIndex, Slot, UnixMillis};

use super::active_duty::ActiveDuty;
use super::{Output, Workflow};
use crate::{ConsensusMessage, DutyProtocol, PartialSet, SignatureParts};

/// How often one peer is caught up in a slot. A peer often connects through a relay first, and
/// directly a moment later. If it connects more often than that, it has to wait for the next slot.
const MAX_CATCH_UPS_PER_SLOT: u8 = 2;

/// What this operator has sent to its peers about one duty.
#[derive(Debug, Default)]
pub(super) struct SentMessages {
    /// Our votes in the latest round in which we voted. The last one alone wouldn't be enough,
    /// because a PREPARE is useless to a peer that has missed our proposal.
    votes: Vec<ConsensusMessage>,
    pub(super) partials: Vec<PartialSet>,
    pub(super) parts: Vec<SignatureParts>,
    /// Whether we have sent a COMMIT in any round.
    pub(super) has_committed: bool,
}

impl SentMessages {
    /// Records one of our own consensus messages, once it has been signed and sent.
    pub(super) fn record_vote(&mut self, message: &ConsensusMessage) {
        let vote = message.message.signed.vote;
        // A DECIDED is a reply, which a peer can ask for again.
        if vote.kind == MessageKind::Decided {
            return;
        }

        self.has_committed |= vote.kind == MessageKind::Commit;
        self.votes.retain(|earlier| earlier.message.signed.vote.round >= vote.round);
        self.votes.push(message.clone());
    }
}

/// Limits how often each peer is caught up. A catch-up that isn't allowed yet is postponed, and
/// never dropped.
#[derive(Debug, Default)]
pub(super) struct CatchUps {
    count_in_slot: BTreeMap<OperatorIndex, u8>,
    postponed: BTreeSet<OperatorIndex>,
}

impl CatchUps {
    pub(super) fn start_slot(&mut self) {
        self.count_in_slot.clear();
    }

    /// Returns whether a peer may be caught up now, and otherwise postpones that.
    fn try_begin(&mut self, peer: OperatorIndex) -> bool {
        let count = self.count_in_slot.entry(peer).or_default();
        if *count >= MAX_CATCH_UPS_PER_SLOT {
            self.postponed.insert(peer);
            return false;
        }

        *count += 1;
        true
    }
}

impl ActiveDuty {
    /// Whether a peer may still need our messages in `slot`. We publish the result of a consensus
    /// ourselves. The peer needs any other group signature for its own work, until the duty's slot
    /// is over. After Izar, that includes a block that it holds, and the preferences.
    fn is_open(&self, duty: Duty, slot: Slot) -> bool {
        match self.agreement {
            Some(_) if self.progress.combined_count < self.members.len() => true,
            Some(_) => self.parts.has_task() && duty.slot >= slot,
            None => duty.slot >= slot,
        }
    }
}

impl<D: DutyProtocol> Workflow<D> {
    /// Sends our messages about the open duties to a peer that has connected.
    pub(super) fn catch_up(&mut self, now: UnixMillis, peer: OperatorIndex, out: &mut Vec<Output>) {
        if !self.catch_ups.try_begin(peer) {
            return;
        }

        let later_slots_wait = self.postpone_for_proposal(now);
        if later_slots_wait {
            self.catch_ups.postponed.insert(peer);
        }

        // After a sleep, the alarm of the current slot may not have fired yet.
        let slot = self.spec.slot_at(now).unwrap_or_default();
        for (&duty, active) in &self.active_duties {
            if !active.is_open(duty, slot) || (later_slots_wait && duty.slot > slot) {
                continue;
            }

            let SentMessages { votes, partials, parts, .. } = &active.sent;
            out.extend(votes.iter().map(|vote| Output::RepeatConsensus(peer, vote.clone())));
            // A restarted peer may have sent one of the deciding votes, and can't ask for them. After
            // Izar, it can't complete a signature without the decision.
            if active.parts.has_task()
                && let Some(agreement) = &active.agreement
            {
                out.extend(agreement.quote_decision(self.cluster.me).map(Output::SendConsensus));
            }
            out.extend(partials.iter().map(|set| Output::RepeatPartials(peer, set.clone())));
            out.extend(parts.iter().map(|parts| Output::RepeatParts(peer, parts.clone())));

            if duty.kind == DutyKind::Payload && !active.being_signed.is_empty() {
                out.push(Output::RepeatEnvelopeRequest(peer, duty.slot));
            }
        }
        self.serve_envelope_again(now, peer, out);
        self.restart_exchange_with(now, peer, out);
    }

    /// Catches up the peers that had to wait.
    pub(super) fn catch_up_postponed(&mut self, now: UnixMillis, out: &mut Vec<Output>) {
        for peer in std::mem::take(&mut self.catch_ups.postponed) {
            self.catch_up(now, peer, out);
        }
    }
}
