//! Drives a duty's QBFT consensus instance, and asks the signer to sign the value that it decides.
//!
//! In each round, one operator is the *leader* and proposes a value, such as attestation data or a
//! block. The others support it with a PREPARE vote. If a round's timer fires first, the next
//! leader takes over. A duty's *members* are the validators that have it, with one entry for each
//! sync subcommittee where there are several.

use std::sync::Arc;

use hearth_duties::{DutyEvent, DutyMessage, signable};
use hearth_qbft::{MessageKind, Round};
use hearth_types::{
    AggregateAndProof, ContributionAndProof, Duty, DutyKind, OperatorIndex, Quorum, UnixMillis,
    ValidatorPubkey,
};

use super::active_duty::ActiveDuty;
use super::freshness::{end_first_round, heads_of};
use super::{Alarm, Output, SignRequest, Workflow};
use crate::agree::Step;
use crate::message::DutyMember;
use crate::value_checks::payment_violation;
use crate::{
    AgreedValue, Arming, ConsensusMessage, DecisionProof, Digest, DutyProtocol, Timer, Value,
};

impl<D: DutyProtocol> Workflow<D> {
    /// Looks up a value that the duty's consensus instance has stored.
    pub fn known_value(&self, duty: Duty, digest: Digest) -> Option<&Value> {
        self.active_duties.get(&duty)?.agreement.as_ref()?.value(digest)
    }

    /// Passes a message to its duty's consensus instance, or stores it if the duty hasn't begun.
    pub(super) fn receive_consensus(
        &mut self,
        now: UnixMillis,
        via: OperatorIndex,
        message: ConsensusMessage,
        out: &mut Vec<Output>,
    ) {
        let duty = message.duty;
        if self.shows_leader_gave_up(&message) {
            out.push(end_first_round(now, duty));
        }

        if via == self.cluster.me
            && let Some(active) = self.active_duties.get_mut(&duty)
        {
            active.sent.record_vote(&message);
        }

        match self.active_duties.get_mut(&duty).and_then(|active| active.agreement.as_mut()) {
            Some(agreement) => {
                let steps = agreement.receive(via, message);
                self.apply_consensus_steps(now, duty, steps, out);
            }
            None => self.inbox.store_consensus(
                &self.spec,
                self.current_slot,
                &self.cluster,
                via,
                message,
            ),
        }
    }

    /// Proposes this operator's value.
    pub(super) fn propose(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        value: &AgreedValue,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        active.progress.fetched_after_ms.get_or_insert(now.millis_since(active.due));
        active.own_head = active.own_head.or_else(|| heads_of(value).pop());

        let Some(agreement) = &mut active.agreement else { return };
        let steps = agreement.propose(self.protocol.encode_value(&self.spec, value));
        self.apply_consensus_steps(now, duty, steps, out);
    }

    /// The time at which a round's timer fires.
    pub(super) fn round_deadline(&self, duty: Duty, timer: Timer) -> UnixMillis {
        self.protocol.round_deadline(&self.spec, duty, timer, self.uses_charon_form())
    }

    /// Handles a round's timer firing.
    pub(super) fn end_round(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        timer: Timer,
        out: &mut Vec<Output>,
    ) {
        let agreement =
            self.active_duties.get_mut(&duty).and_then(|active| active.agreement.as_mut());
        let Some(agreement) = agreement else { return };
        let steps = agreement.handle_timeout(timer);
        self.apply_consensus_steps(now, duty, steps, out);
    }

    /// Whether the current round should end at once, because we have no connection to its leader
    /// and the connected operators are enough for the next round. Ending a round early is always
    /// safe (ADR 36).
    fn should_skip_offline_leader(&self, duty: Duty) -> bool {
        let Some(active) = self.active_duties.get(&duty) else { return false };
        let Some(agreement) = &active.agreement else { return false };
        let leader = agreement.leader(agreement.round());
        let Some(disconnected_at) = self.disconnected_since.get(&leader) else { return false };

        let connected =
            usize::from(self.cluster.operators).saturating_sub(self.disconnected_since.len());
        let has_quorum = connected >= Quorum::for_operators(self.cluster.operators).count();

        // Before Gloas, a round lasts twice as long once its proposal arrives. If the leader came
        // back at once, its proposal would keep the others in the round that we had left. So it
        // must have been disconnected for a whole slot before the duty was due.
        let is_leader_gone = !self.clients.has_others()
            && self.spec.due(duty).millis_since(*disconnected_at) >= self.spec.slot_ms();
        has_quorum && (is_leader_gone || self.spec.is_gloas(duty.slot))
    }

    /// Records that a peer has disconnected, and ends the rounds that are waiting for a
    /// disconnected leader.
    pub(super) fn handle_disconnect(
        &mut self,
        now: UnixMillis,
        peer: OperatorIndex,
        out: &mut Vec<Output>,
    ) {
        self.disconnected_since.entry(peer).or_insert(now);

        for (&duty, active) in &self.active_duties {
            if let Some(agreement) = &active.agreement
                && self.should_skip_offline_leader(duty)
            {
                let timer = Timer { round: agreement.round(), arming: Arming::First };
                out.push(Output::SetAlarm { at: now, alarm: Alarm::RoundEnd(duty, timer) });
            }
        }
    }

    /// Turns the steps of a consensus instance into outputs. Our PREPARE isn't sent directly: the
    /// proposal has to pass our checks first.
    pub(super) fn apply_consensus_steps(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        steps: Vec<Step>,
        out: &mut Vec<Output>,
    ) {
        for step in steps {
            match step {
                Step::Send(draft) if draft.draft.vote.kind == MessageKind::Prepare => {
                    if let Some(active) = self.active_duties.get_mut(&duty) {
                        active.proposal_received_at = Some(now);
                    }
                    self.check_proposal(now, draft, out);
                }
                // Rather than propose an outdated head, we pass the lead to the next operator.
                Step::Send(draft) if self.proposes_stale_head(&draft) => {
                    out.push(end_first_round(now, duty))
                }
                Step::Send(draft) => out.push(Output::SendConsensus(draft)),
                Step::StartTimer(timer) => {
                    let is_leader_missing =
                        timer.arming == Arming::First && self.should_skip_offline_leader(duty);
                    let at = if is_leader_missing { now } else { self.round_deadline(duty, timer) };
                    out.push(Output::SetAlarm { at, alarm: Alarm::RoundEnd(duty, timer) });
                    if timer.arming == Arming::First {
                        self.watch_leader(duty, timer.round, out);
                    }
                }
                Step::ReportEquivocation(operator, proof) => {
                    out.push(Output::Report(DutyEvent::Equivocated { operator, duty, proof }));
                }
                Step::Decided { value, .. } if self.is_without_block(duty, &value) => {
                    self.finish_without_block(duty);
                }
                Step::Decided { round, value, commits } => {
                    self.record_decision(now, duty, round, out);
                    self.sign_decided(now, DecisionProof { duty, commits, value }, out);
                }
            }
        }

        if duty.kind == DutyKind::Proposer {
            self.ask_for_block(now, duty.slot, out);
        }
    }

    /// Reports a decision, and records how long it took.
    fn record_decision(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        round: Round,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get(&duty) else { return };
        let Some(agreement) = &active.agreement else { return };

        // Payload attestations also wait for the payload, so they would distort the pace.
        if let Some(proposed_at) = active.proposal_received_at
            && duty.kind != DutyKind::PayloadAttestation
        {
            self.pace.record_decision(now.millis_since(proposed_at));
        }

        let leader = agreement.leader(round);
        let after_ms = now.millis_since(active.due);
        out.push(Output::Report(DutyEvent::Decided { duty, round, leader, after_ms }));
    }

    /// Stores what later duties need from the decided value, and asks the signer to sign it.
    fn sign_decided(&mut self, now: UnixMillis, proof: DecisionProof, out: &mut Vec<Output>) {
        let duty = proof.duty;
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let agreed = match self.protocol.decode_value(&self.spec, duty, &proof.value) {
            Ok(agreed) => agreed,
            Err(malformed) => {
                active.progress.decode_error = Some(malformed.to_string());
                return;
            }
        };
        active.progress.knows_what_to_sign = true;

        if let AgreedValue::Attestations(attestations) = &agreed {
            active.agreed_attestation_data =
                attestations.values().next().map(|attestation| attestation.data);

            // The slot's aggregation duty may have been waiting for this attestation data.
            self.resume_aggregation(Duty { kind: DutyKind::Aggregator, ..duty }, out);
        }
        self.compare_heads(duty, &agreed);
        if let AgreedValue::Block(_, proposal) = &agreed {
            self.store_agreed_block(now, duty, proposal, out);
        }

        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        if let AgreedValue::Contributions(contributions) = &agreed {
            // Some clients only allow one contribution for each validator, so the decision may
            // leave out some of a validator's subcommittees. Other aggregators cover those, so we
            // drop them from the duty instead of counting them as missed.
            active.members.retain(|member, _| {
                let Some(decided) = contributions.get(&member.validator) else { return true };
                decided
                    .iter()
                    .any(|contribution| contribution.subcommittee_index == member.subcommittee)
            });
        }
        let members: Vec<DutyMember> = active.members.keys().copied().collect();

        // We refuse a block that breaks our payment rules, or an attestation to another chain, even
        // though it's decided. The operators that decided it can sign it without us.
        let violation =
            payment_violation(&self.spec, &self.cluster, self.payment_rules(duty.slot), &agreed)
                .or_else(|| self.checkpoint_objection(duty, &agreed))
                .or_else(|| self.accept_preferences(&agreed).err());
        let mut messages = Vec::new();
        for member in members {
            let omission_reason = || "the decided value omits this validator".to_owned();
            let message = match &violation {
                Some(violation) => Err(violation.clone()),
                None => self.decided_message(duty, member, &agreed).ok_or_else(omission_reason),
            };
            match message {
                Ok(message) => messages.push((member.validator, message)),
                Err(reason) => self.record_refusal(duty, member.validator, reason, out),
            }
        }

        let proof_to_store = if duty.kind.can_be_slashed() { Some(proof) } else { None };
        self.ask_signer(duty, messages, proof_to_store, out);

        // The checks above say nothing about a block for another validator or slot.
        let is_signing =
            |active: &ActiveDuty| !active.being_signed.is_empty() || active.parts.has_task();
        if duty.kind == DutyKind::Proposer && self.active_duties.get(&duty).is_some_and(is_signing)
        {
            // From Gloas on, the payload is signed separately. It was decided together with the
            // block, so it needs no consensus of its own.
            self.begin_duty(now, Duty { kind: DutyKind::Payload, ..duty }, out);
            self.begin_exchange(now, duty.slot, out);
        }
    }

    /// Builds the message that a member signs from the decided value. Returns `None` if the value
    /// has nothing for this member.
    fn decided_message(
        &self,
        duty: Duty,
        member: DutyMember,
        agreed: &AgreedValue,
    ) -> Option<DutyMessage> {
        let index = *self.active_duties.get(&duty)?.members.get(&member)?;
        match agreed {
            AgreedValue::Attestations(attestations) => {
                let agreed = attestations.get(&member.validator)?;
                Some(DutyMessage::Attestation {
                    data: agreed.data,
                    committee_index: agreed.duty.committee_index,
                    validator_index: agreed.duty.validator_index,
                })
            }
            AgreedValue::Block(validator, proposal) => {
                if *validator != member.validator {
                    return None;
                }
                Some(DutyMessage::Block(Arc::clone(proposal)))
            }
            AgreedValue::Preferences(validator, preferences) => {
                if (*validator, preferences.validator_index) != (member.validator, index) {
                    return None;
                }

                Some(DutyMessage::Preferences(*preferences))
            }
            AgreedValue::PayloadAttestations(statuses) => Some(DutyMessage::PayloadAttestation {
                status: statuses.get(&member.validator)?.status()?,
                validator_index: index,
            }),
            AgreedValue::Aggregates(aggregates) => {
                let aggregate = aggregates.get(&member.validator)?.clone();
                let selection_proof =
                    *self.prerequisites.aggregators.get(&duty.slot)?.get(&member)?;
                let with_proof =
                    AggregateAndProof { aggregator_index: index, aggregate, selection_proof };
                Some(DutyMessage::Aggregate(Arc::new(with_proof)))
            }
            AgreedValue::Contributions(contributions) => {
                let contribution = contributions
                    .get(&member.validator)?
                    .iter()
                    .find(|contribution| contribution.subcommittee_index == member.subcommittee)?
                    .clone();
                let selection_proof =
                    *self.prerequisites.sync_aggregators.get(&duty.slot)?.get(&member)?;
                let with_proof =
                    ContributionAndProof { aggregator_index: index, contribution, selection_proof };
                Some(DutyMessage::Contribution(Arc::new(with_proof)))
            }
        }
    }

    /// Requests partial signatures for these messages, and refuses those that don't fit the duty.
    /// `agreed` is the proof of the decision, which the signer stores for slashable duties.
    pub(super) fn ask_signer(
        &mut self,
        duty: Duty,
        messages: Vec<(ValidatorPubkey, DutyMessage)>,
        agreed: Option<DecisionProof>,
        out: &mut Vec<Output>,
    ) {
        let mut being_signed = Vec::new();
        let mut to_sign = Vec::new();
        for (validator, message) in messages {
            match signable(&self.spec, duty, &message) {
                Ok(signable) => {
                    to_sign.push((validator, signable));
                    being_signed.push((validator, message));
                }
                Err(error) => self.record_refusal(duty, validator, error.to_string(), out),
            }
        }
        if self.spec.is_izar(duty.slot) {
            self.sign_with_splits(duty, being_signed, agreed, out);
        } else if let Some(active) = self.active_duties.get_mut(&duty)
            && !to_sign.is_empty()
        {
            active.being_signed = being_signed;
            out.push(Output::Sign(SignRequest { duty, messages: to_sign, decision_proof: agreed }));
        }
    }

    /// Records and reports that this operator won't sign for a validator.
    pub(super) fn record_refusal(
        &mut self,
        duty: Duty,
        validator: ValidatorPubkey,
        reason: String,
        out: &mut Vec<Output>,
    ) {
        if let Some(active) = self.active_duties.get_mut(&duty) {
            active.progress.sign_error = Some(reason.clone());
        }
        out.push(Output::Report(DutyEvent::Refused { duty, validator, reason }));
    }
}
