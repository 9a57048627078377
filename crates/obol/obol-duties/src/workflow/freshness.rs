//! Keeps a beacon node that has fallen behind the chain from costing us blocks and head votes.
//!
//! We don't support a proposal that builds on an old head, and we give up the lead of the first
//! round if our own head is old. These rules cost at most a round each, and they stop applying in
//! later rounds, so they never keep a duty from being decided.

use hearth_qbft::{MessageKind, Round};
use hearth_types::{Duty, DutyKind, Root, Slot, UnixMillis};

use super::{Alarm, Output, Workflow};
use crate::{AgreedValue, Arming, ConsensusDraft, ConsensusMessage, Timer};

/// The heads that a proposed value attests to or builds on: an attestation's head, or a block's
/// parent.
pub(super) fn heads_of(value: &AgreedValue) -> Vec<Root> {
    match value {
        AgreedValue::Attestations(attestations) => {
            let mut heads: Vec<Root> = attestations
                .values()
                .map(|attestation| attestation.data.beacon_block_root)
                .collect();
            heads.dedup();
            heads
        }
        AgreedValue::Block(_, block) => vec![block.header.parent_root],
        AgreedValue::Preferences(..)
        | AgreedValue::PayloadAttestations(_)
        | AgreedValue::Aggregates(_)
        | AgreedValue::Contributions(_) => Vec::new(),
    }
}

/// The first slot whose block is too new for a duty. A proposal builds on an earlier slot, whereas
/// an attestation can vote for its own slot's block.
fn first_unusable_slot(duty: Duty) -> Slot {
    if duty.kind == DutyKind::Proposer { duty.slot } else { duty.slot.next() }
}

/// An alarm that ends the first round now, for when its leader isn't going to propose.
pub(super) const fn end_first_round(now: UnixMillis, duty: Duty) -> Output {
    Output::SetAlarm {
        at: now,
        alarm: Alarm::RoundEnd(duty, Timer { round: Round::FIRST, arming: Arming::First }),
    }
}

impl<D> Workflow<D> {
    /// Whether this message shows that the first round's leader has moved on without proposing. We
    /// can take its word for that, because the only round that it can cut short is its own.
    pub(super) fn shows_leader_gave_up(&self, received: &ConsensusMessage) -> bool {
        let vote = &received.message.signed.vote;
        if vote.kind != MessageKind::RoundChange {
            return false;
        }

        let Some(active) = self.active_duties.get(&received.duty) else { return false };
        let Some(agreement) = &active.agreement else { return false };
        active.proposal_received_at.is_none()
            && agreement.round() == Round::FIRST
            && agreement.leader(Round::FIRST) == vote.from
    }

    /// Explains why a proposal is too old for us to support, if it is. Once it's the last
    /// operator's turn to lead, no proposal is too old.
    pub(super) fn staleness_objection(
        &self,
        duty: Duty,
        round: Round,
        proposed: &AgreedValue,
    ) -> Option<String> {
        if round.get() >= u64::from(self.cluster.operators) {
            return None;
        }

        let own_head = self.active_duties.get(&duty)?.own_head;
        let mut other_heads = heads_of(proposed).into_iter().filter(|head| Some(*head) != own_head);
        let newest = other_heads
            .find_map(|head| self.heads.superseding_slot(head, first_unusable_slot(duty)))?;
        Some(format!("its beacon node is behind: ours has the block of slot {newest}"))
    }

    /// Objects to attestations that leave out one of our attesters, from Izar on. The leader's beacon
    /// node may just know other duties, so this also ends once it's the last operator's turn.
    pub(super) fn omission_objection(
        &self,
        duty: Duty,
        round: Round,
        proposed: &AgreedValue,
    ) -> Option<String> {
        let AgreedValue::Attestations(attestations) = proposed else { return None };
        if !self.spec.is_izar(duty.slot) || round.get() >= u64::from(self.cluster.operators) {
            return None;
        }

        let mut attesters = self.schedule.attesters(duty.slot)?.keys();
        let omitted = attesters.find(|validator| !attestations.contains_key(validator))?;
        Some(format!("it omits validator {}", omitted.abbreviated()))
    }

    /// Whether this message is our proposal for the first round, and our head is out of date. We
    /// must not send it, because operators with other clients would support it.
    pub(super) fn proposes_stale_head(&self, draft: &ConsensusDraft) -> bool {
        let vote = &draft.draft.vote;
        if vote.kind != MessageKind::PrePrepare || vote.round != Round::FIRST {
            return false;
        }

        let Some(active) = self.active_duties.get(&draft.duty) else { return false };
        active.own_head.is_some_and(|own_head| self.heads.is_behind(own_head, draft.duty.slot))
    }

    /// Compares the decided head with our own, to learn whether our beacon nodes have fallen
    /// behind.
    pub(super) fn compare_heads(&mut self, duty: Duty, decided: &AgreedValue) {
        let Some(active) = self.active_duties.get(&duty) else { return };
        let Some(own_head) = active.own_head else { return };
        let Some(decided_head) = heads_of(decided).pop() else { return };
        self.heads.record_decided_head(own_head, decided_head, first_unusable_slot(duty));
    }
}
