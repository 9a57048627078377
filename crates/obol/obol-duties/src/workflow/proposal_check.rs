//! Decides whether this operator supports a leader's proposal by sending its PREPARE vote.
//!
//! We must be able to sign the value, our own beacon node must follow the same chain, and the value
//! must be fresh. The signer and the beacon node answer later, so until then the vote waits as a
//! [`PendingPrepare`].
//!
//! It's better to hold back: without our PREPARE the cluster loses one round at most, and a later
//! leader may do better, but a decision can't be undone.

use std::collections::BTreeSet;

use hearth_duties::{BeaconRequest, DutyEvent, Signable};
use hearth_qbft::Round;
use hearth_types::{
    AttestationData, Duty, DutyKind, Proposal, ProposerPreferences, Slot, UnixMillis,
    ValidatorPubkey, faulty_tolerated,
};

use super::active_duty::ActiveDuty;
use super::agreed_preferences::preferences_objection;
use super::{Alarm, CheckReply, CheckRequest, LeaderMismatchPolicy, Objection, Output, Workflow};
use crate::value_checks::{
    describe_difference, payment_violation, signable_attestations, validity_objection,
};
use crate::{AgreedValue, Arming, ConsensusDraft, DutyProtocol, Timer};

/// Delay before a beacon node that disagrees with the leader is asked again. It may be late by one
/// block.
const RECHECK_MS: u64 = 250;

/// What our own beacon nodes have answered when asked for the duty's attestation data.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum ChainView {
    /// They have not responded yet.
    #[default]
    NoResponseYet,
    /// Their attestation data.
    Seen(AttestationData),
    /// They disagree with each other, so some of them are on a branch that the chain will abandon.
    Split,
    /// The request has failed.
    Failed,
}

/// Our PREPARE vote, held back until we know that we can support the proposed value.
#[derive(Debug)]
pub(super) struct PendingPrepare {
    draft: ConsensusDraft,
    /// The proposed attestations whose source and target must match our own beacon nodes'.
    attestations_to_match: BTreeSet<AttestationData>,
    /// The proposed payload statuses, which must match the one that our own beacon node reports.
    statuses_to_match: BTreeSet<crate::PayloadVote>,
    /// The proposed preferences, which must match our own.
    preferences_to_match: Option<ProposerPreferences>,
    /// Whether the signer would sign the value.
    is_signable: bool,
    /// Whether our beacon nodes have contradicted the value. This is only reported the first time.
    is_contradicted: bool,
}

/// Whether two attestations have the same source and target. Only a difference in those can lead to
/// slashing.
fn have_same_checkpoints(one: &AttestationData, other: &AttestationData) -> bool {
    (one.source, one.target) == (other.source, other.target)
}

impl ActiveDuty {
    /// Whether the operators are attesting to a chain that our own beacon nodes don't follow or
    /// don't agree on. Before a decision, this looks at the leader's proposal instead.
    pub(super) fn attests_to_other_chain(&self) -> bool {
        match (self.own_chain_view, &self.agreed_attestation_data) {
            (ChainView::NoResponseYet | ChainView::Failed, _) => false,
            (ChainView::Seen(own), Some(agreed)) => !have_same_checkpoints(&own, agreed),
            (ChainView::Split, Some(_)) => true,
            (ChainView::Seen(_) | ChainView::Split, None) => self.is_proposal_contradicted(),
        }
    }

    /// Whether our PREPARE is withheld because our own beacon nodes contradict the proposal.
    pub(super) fn is_proposal_contradicted(&self) -> bool {
        self.pending_prepare.as_ref().is_some_and(|pending| pending.is_contradicted)
    }

    /// An alarm to ask the beacon nodes again. The delay grows to a quarter of the time since the
    /// duty was due, because a chain split that has lasted a slot is likely to last longer.
    pub(super) fn recheck_alarm(&self, now: UnixMillis, duty: Duty) -> Output {
        let wait = RECHECK_MS.max(now.millis_since(self.due) / 4);
        Output::SetAlarm { at: now.saturating_add(wait), alarm: Alarm::Recheck(duty) }
    }
}

impl<D: DutyProtocol> Workflow<D> {
    /// Checks a leader's proposed value before we send `draft`, our PREPARE vote for it. First we
    /// check that the value is valid at all, and then whether this operator can support it.
    pub(super) fn check_proposal(
        &mut self,
        now: UnixMillis,
        draft: ConsensusDraft,
        out: &mut Vec<Output>,
    ) {
        let duty = draft.duty;
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some(agreement) = active.agreement.as_ref() else { return };
        let Some(value) =
            draft.values.iter().find(|value| Some(value.digest) == draft.draft.vote.value)
        else {
            return;
        };
        let round = draft.draft.vote.round;
        let leader = agreement.leader(round);
        let is_gloas_block = duty.kind == DutyKind::Proposer && self.spec.is_gloas(duty.slot);

        // The proposal has extended the round, so that is the timer to fire if we end it early.
        let alarm = Alarm::RoundEnd(duty, Timer { round, arming: Arming::Again });
        let end_round = Output::SetAlarm { at: now, alarm };

        let proposed = match self.protocol.decode_value(&self.spec, duty, value) {
            // Other versions encode these values differently, so we don't blame the leader.
            Err(malformed) if is_gloas_block || duty.kind == DutyKind::PayloadAttestation => {
                let reason = malformed.to_string();
                out.push(Output::Report(DutyEvent::PrepareWithheld { duty, leader, reason }));
                return out.push(end_round);
            }
            decoded => decoded.map_err(|malformed| malformed.to_string()),
        };

        // A value that is malformed or invalid counts as misbehavior.
        let proposed = proposed.and_then(|proposed| {
            match validity_objection(&self.spec, duty.slot, &self.cluster, &proposed) {
                Some(objection) => Err(objection),
                None => Ok(proposed),
            }
        });
        let proposed = match proposed {
            Ok(proposed) => proposed,
            Err(objection) => {
                // Only the first leader is to blame. A later one may have to repeat a prepared
                // value.
                if round == Round::FIRST {
                    let reason = format!("sent an invalid proposal for {duty}: {objection}");
                    out.push(Output::Report(DutyEvent::Misbehaved { operator: leader, reason }));
                }
                return;
            }
        };

        let staleness = self.staleness_objection(duty, round, &proposed);
        if let Some(reason) = staleness.or_else(|| self.omission_objection(duty, round, &proposed))
        {
            out.push(Output::Report(DutyEvent::PrepareWithheld { duty, leader, reason }));
            // The value won't get any better, so end the round now and leave the time to the next
            // leader.
            return out.push(end_round);
        }

        if let Some(reason) = self.reason_to_withhold(duty.slot, round, &proposed) {
            out.push(Output::Report(DutyEvent::PrepareWithheld { duty, leader, reason }));
            // A Gloas block's extended round can last until attestations are due, which would leave
            // the next leader no time.
            if is_gloas_block {
                out.push(end_round);
            }
            return;
        }

        self.hold_prepare(now, draft, &proposed, out);
    }

    /// Explains why we don't support a value that is valid and fresh, if we don't.
    fn reason_to_withhold(
        &self,
        slot: Slot,
        round: Round,
        proposed: &AgreedValue,
    ) -> Option<String> {
        let rules = self.payment_rules(slot);
        if let Some(reason) = payment_violation(&self.spec, &self.cluster, rules, proposed) {
            return Some(reason);
        }
        if let Some(reason) = self.wrong_slot_objection(slot, proposed) {
            return Some(reason);
        }

        let (AgreedValue::Block(validator, _) | AgreedValue::Preferences(validator, _)) = proposed
        else {
            return None;
        };

        // The payment was checked against the fee recipient of the validator that the value names.
        let proposer = self.schedule.proposer(slot);
        if self.spec.is_gloas(slot) && proposer.is_some_and(|it| it.pubkey != *validator) {
            return Some("another validator proposes in this slot".into());
        }

        let AgreedValue::Block(_, block) = proposed else { return None };
        if self.spec.is_izar(slot)
            && let Some(reason) = self.short_block_objection(block)
        {
            return Some(reason);
        }

        // Among Hearth nodes, the fee recipient is checked before the vote.
        if block.content_digests().is_some() && !self.uses_charon_form() {
            return Some(
                "the block hides its fee recipient, although no operator runs Charon".into(),
            );
        }

        // We only reject a block without its payload in the first round, in the hope that a later
        // leader has the payload. If none does, the block alone still earns its reward.
        if round == Round::FIRST && block.lacks_payload {
            return Some("the payload of the block is missing".to_owned());
        }
        None
    }

    /// Objects to an Izar block that the chain would refuse, because it would waste the leaf. A leader
    /// can do that with the state root too, so we don't wait for a reveal that we lack.
    fn short_block_objection(&self, block: &Proposal) -> Option<String> {
        let slot = block.header.slot;
        let preset = &self.spec.preset;
        if self.schedule.proposer(slot).map(|it| it.validator_index)
            != Some(block.header.proposer_index)
        {
            return Some("the block names another proposer".to_owned());
        }

        let own_reveal = self.prerequisites.randao_reveals.get(&slot);
        if own_reveal.is_some_and(|own| block.randao_root(preset) != Some(own.root())) {
            return Some("the block has another RANDAO reveal".to_owned());
        }

        block.check_body(preset).err().map(|error| error.to_string())
    }

    /// Holds our PREPARE until the signer and our beacon nodes have confirmed the value.
    fn hold_prepare(
        &mut self,
        now: UnixMillis,
        draft: ConsensusDraft,
        proposed: &AgreedValue,
        out: &mut Vec<Output>,
    ) {
        let duty = draft.duty;
        let round = draft.draft.vote.round;
        let attestations_to_match = self.attestations_to_match(duty.slot, proposed);
        let Some(active) = self.active_duties.get_mut(&duty) else { return };

        let mut statuses_to_match = BTreeSet::new();
        let mut preferences_to_match = None;
        let mut messages = Vec::new();
        match proposed {
            AgreedValue::Attestations(_) => {
                messages =
                    signable_attestations(&self.spec, duty.slot, &active.attester_duties, proposed);
            }
            AgreedValue::Block(validator, proposal) => {
                messages.push((*validator, Signable::Block(proposal.header)));
            }
            AgreedValue::PayloadAttestations(statuses) => {
                statuses_to_match = statuses.values().copied().collect()
            }
            AgreedValue::Preferences(_, preferences) => preferences_to_match = Some(*preferences),
            AgreedValue::Aggregates(_) | AgreedValue::Contributions(_) => {}
        }

        // Slashing protection doesn't apply to messages that can't be slashed, so we only ask it
        // about the others.
        let is_signable = !duty.kind.can_be_slashed();
        active.pending_prepare = Some(PendingPrepare {
            draft,
            attestations_to_match,
            statuses_to_match,
            preferences_to_match,
            is_signable,
            is_contradicted: false,
        });
        if is_signable {
            self.send_prepare_if_confirmed(now, duty, out);
        } else {
            out.push(Output::Check(CheckRequest { duty, round, messages }));
        }
    }

    /// The attestations in a proposal whose source and target must match our own beacon nodes'.
    /// That is all of them, unless the policy is to follow the leader.
    ///
    /// [`LeaderMismatchPolicy::Follow`] relies on the signing history to refuse an old source. The
    /// history lacks attestations that other clients signed, so the policy only applies to a
    /// validator that attested on this node in the previous epoch. An attestation in a later epoch
    /// doesn't count, because it sets no lower limit on the source for a duty that is still open.
    fn attestations_to_match(
        &self,
        slot: Slot,
        proposed: &AgreedValue,
    ) -> BTreeSet<AttestationData> {
        let AgreedValue::Attestations(attestations) = proposed else { return BTreeSet::new() };
        let epoch = self.spec.epoch_of(slot);
        let follows_leader = |validator: &ValidatorPubkey| {
            let has_attested =
                self.last_attested.get(validator).is_some_and(|last| last.next() == epoch);
            self.mismatch_policy == LeaderMismatchPolicy::Follow && has_attested
        };
        let to_match = attestations.iter().filter(|(validator, _)| !follows_leader(validator));
        to_match.map(|(_, attestation)| attestation.data).collect()
    }

    /// Objects to a decided attestation if our own beacon nodes have reported another source or
    /// target.
    pub(super) fn checkpoint_objection(&self, duty: Duty, agreed: &AgreedValue) -> Option<String> {
        let ChainView::Seen(own) = self.active_duties.get(&duty)?.own_chain_view else {
            return None;
        };
        let to_match = self.attestations_to_match(duty.slot, agreed);
        let conflicting = to_match.iter().find(|data| !have_same_checkpoints(&own, data))?;
        Some(describe_difference(&own, conflicting))
    }

    /// Objects to a proposal that includes a validator whose attestation is due in another slot.
    /// Deciding it would block that validator's real attestation on any operator that restarts,
    /// because the operator can't know whether it signed the decided one.
    fn wrong_slot_objection(&self, slot: Slot, proposed: &AgreedValue) -> Option<String> {
        let AgreedValue::Attestations(attestations) = proposed else { return None };
        let other_validator =
            attestations.keys().find(|validator| self.attests_elsewhere(validator, slot))?;
        Some(format!(
            "validator {} attests in another slot of this epoch",
            other_validator.abbreviated()
        ))
    }

    /// Handles the signer's answer to whether it would sign the proposed value.
    pub(super) fn handle_check_reply(
        &mut self,
        now: UnixMillis,
        reply: &CheckReply,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&reply.duty) else { return };
        let Some(pending) = active.pending_prepare.as_mut() else { return };
        let Some(agreement) = active.agreement.as_ref() else { return };
        // The result for an earlier round does not count for this one.
        if pending.draft.draft.vote.round != reply.round {
            return;
        }

        // An objection only blocks our PREPARE if it's slashable, or if nothing could be signed.
        let refuses_all = reply.objections.len() >= reply.checked_count;
        let refused = reply.objections.iter().find(|objection| refuses_all || objection.slashable);
        match refused {
            None => {
                pending.is_signable = true;
                self.send_prepare_if_confirmed(now, reply.duty, out);
            }
            Some(Objection { validator, reason, .. }) => {
                let leader = agreement.leader(pending.draft.draft.vote.round);
                let reason = format!("validator {}: {reason}", validator.abbreviated());
                // If the signer refuses even the checkpoints that our own beacon node reports, no
                // other leader can do better. So record this as the reason why the duty fails.
                if let ChainView::Seen(own) = active.own_chain_view
                    && !pending.attestations_to_match.is_empty()
                    && pending
                        .attestations_to_match
                        .iter()
                        .all(|data| have_same_checkpoints(&own, data))
                {
                    active.progress.signer_objection = Some(reason.clone());
                }
                active.pending_prepare = None;
                out.push(Output::Report(DutyEvent::PrepareWithheld {
                    duty: reply.duty,
                    leader,
                    reason,
                }));
            }
        }
    }

    /// Sends the PREPARE that was held back, once our own beacon nodes confirm the proposal. If
    /// they report something else or fail, we ask them again soon. For attestations, no timeout
    /// ever takes the place of their answer.
    pub(super) fn send_prepare_if_confirmed(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some(agreement) = active.agreement.as_ref() else { return };
        let Some(pending) = active.pending_prepare.as_mut() else { return };
        if !pending.is_signable {
            return;
        }
        let round = pending.draft.draft.vote.round;

        // The vote is no longer needed if its round is over or the duty is decided.
        if round != agreement.round() || agreement.is_decided() {
            active.pending_prepare = None;
            return;
        }

        // After Izar, an invented head would waste the epoch's only leaf. Honest beacon nodes may
        // differ too, so another head will do once an honest leader has proposed it, or all have led.
        let mut needs_own_head = false;
        if self.spec.is_izar(duty.slot) && round.get() <= u64::from(self.cluster.operators) {
            for data in &pending.attestations_to_match {
                let leaders = active.leaders_by_data.entry(*data).or_default();
                leaders.insert(agreement.leader(round));
                needs_own_head |= leaders.len() <= faulty_tolerated(self.cluster.operators);
            }
        }

        // `contradiction` is how our beacon nodes contradict the proposal. If we have to wait for
        // them, we return instead.
        let payload_differs = pending
            .statuses_to_match
            .iter()
            .any(|status| Some(*status) != active.own_payload_status);
        let contradiction = if payload_differs && !active.progress.has_contacted_beacon_node {
            // Our beacon nodes haven't responded. Once the duty is due, we trust the leader.
            let due = self.spec.due(duty);
            if now < due {
                return out.push(Output::SetAlarm { at: due, alarm: Alarm::Recheck(duty) });
            }
            None
        } else if payload_differs {
            // They have responded, but we are still waiting for their final status.
            if active.own_payload_status.is_none() {
                return;
            }
            Some("our beacon node sees another block or payload".to_owned())
        } else if let Some(proposed) = pending.preferences_to_match {
            let Some(own) = active.own_preferences else { return };
            preferences_objection(own, proposed, round, self.cluster.operators)
        } else if pending.attestations_to_match.is_empty() {
            None
        } else {
            match active.own_chain_view {
                ChainView::NoResponseYet => return,
                ChainView::Failed => return out.push(active.recheck_alarm(now, duty)),
                ChainView::Seen(own) => {
                    let proposed = &pending.attestations_to_match;
                    match proposed.iter().find(|data| !have_same_checkpoints(&own, data)) {
                        Some(conflicting) => Some(describe_difference(&own, conflicting)),
                        None if needs_own_head && proposed.iter().any(|data| *data != own) => {
                            Some("our beacon node sees another head or payload".to_owned())
                        }
                        None => None,
                    }
                }
                ChainView::Split => Some("our beacon nodes disagree".to_owned()),
            }
        };

        // If nothing contradicts the proposal, we vote for it.
        let Some(reason) = contradiction else {
            if let Some(pending) = active.pending_prepare.take() {
                out.push(Output::SendConsensus(pending.draft));
            }
            return;
        };

        if !pending.is_contradicted {
            pending.is_contradicted = true;
            let leader = agreement.leader(round);
            out.push(Output::Report(DutyEvent::PrepareWithheld { duty, leader, reason }));
        }

        // Our beacon node may just be late, so ask it again. If the beacon nodes are split, an
        // alarm for that is already set.
        if matches!(active.own_chain_view, ChainView::Seen(_)) || payload_differs {
            out.push(active.recheck_alarm(now, duty));
        }
    }

    /// Asks our beacon nodes again, if the duty is undecided and still depends on their answer.
    pub(super) fn recheck(&mut self, now: UnixMillis, duty: Duty, out: &mut Vec<Output>) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        if active.agreement.as_ref().is_none_or(crate::Agreement::is_decided) {
            return;
        }
        if duty.kind == DutyKind::PayloadAttestation {
            return self.recheck_payload(now, duty, out);
        }

        match active.own_chain_view {
            ChainView::NoResponseYet => {}
            ChainView::Seen(_) | ChainView::Failed if active.pending_prepare.is_none() => {}
            ChainView::Seen(_) | ChainView::Failed | ChainView::Split => {
                self.request_within_slot(
                    self.current_slot,
                    BeaconRequest::AttestationData { slot: duty.slot },
                    out,
                );
            }
        }
    }
}
