//! Signs a decided duty with the validators' splits, which replaces `gather` from Izar on (ADR 68).
//!
//! Invariant: the first round is only requested for a message that consensus has decided, because
//! it uses up the duty's leaf.

use hearth_duties::{BeaconRequest, DutyEvent, DutyMessage};
use hearth_types::{Duty, DutyKind, IzarDuty, OperatorIndex, UnixMillis, ValidatorPubkey};

use super::{Output, Workflow};
use crate::collect::GroupSignature;
use crate::message::DutyMember;
use crate::parts::{SignerActivity, SigningTask};
use crate::{
    DecisionProof, DutyProtocol, SignatureParts, SigningRound, SplitOutcome, SplitReply,
    SplitRequest, SplitStep,
};

impl<D: DutyProtocol> Workflow<D> {
    /// Passes the keys for Izar to the schedule, once it has begun. Until then, they change nothing.
    pub(super) fn use_izar_keys(&mut self) -> Vec<BeaconRequest> {
        if !self.spec.is_izar(self.current_slot) {
            return Vec::new();
        }

        self.schedule.set_izar_keys(&self.spec, self.izar_keys.clone())
    }

    /// Asks for a proposal's RANDAO reveal, which each operator computes alone.
    pub(super) fn request_reveal(&self, duty: Duty, out: &mut Vec<Output>) {
        let Some(proposer) = self.schedule.proposer(duty.slot) else { return };
        let validator = proposer.pubkey;
        out.push(Output::Split(SplitRequest { duty, validator, step: SplitStep::Reveal }));
    }

    /// Begins the signatures of these decided messages. The signer stores `proof` with the first.
    pub(super) fn sign_with_splits(
        &mut self,
        duty: Duty,
        messages: Vec<(ValidatorPubkey, DutyMessage)>,
        mut proof: Option<DecisionProof>,
        out: &mut Vec<Output>,
    ) {
        for (validator, message) in messages {
            let Some(object) = self.object_to_sign(&message).map(Box::new) else { continue };
            let Some(active) = self.active_duties.get_mut(&duty) else { return };
            let Some(signature) = active.parts.0.get_mut(&validator) else { continue };

            signature.task.get_or_insert(SigningTask { message, object, proof: proof.take() });
            self.continue_signature(duty, validator, out);
        }
    }

    /// The whole object, from which the signer takes both the leaf and the message.
    fn object_to_sign(&self, message: &DutyMessage) -> Option<IzarDuty> {
        Some(match message {
            DutyMessage::Attestation { data, .. } => IzarDuty::Attestation(*data),
            DutyMessage::Block(block) => IzarDuty::Block(block.header),
            DutyMessage::Payload { slot, .. } => {
                IzarDuty::Envelope(self.agreed_block(*slot)?.short_envelope(&self.spec.preset)?)
            }
            DutyMessage::PayloadAttestation { status, .. } => IzarDuty::PayloadAttestation(*status),
            DutyMessage::Preferences(preferences) => IzarDuty::Preferences(*preferences),
            _ => return None,
        })
    }

    fn continue_signature(
        &mut self,
        duty: Duty,
        validator: ValidatorPubkey,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some(signature) = active.parts.0.get_mut(&validator) else { return };

        for step in signature.next_steps(&self.cluster) {
            out.push(Output::Split(SplitRequest { duty, validator, step }));
        }
    }

    /// Stores a peer's parts. If their duty hasn't begun here, they wait in the inbox.
    pub(super) fn receive_parts(
        &mut self,
        now: UnixMillis,
        from: OperatorIndex,
        parts: SignatureParts,
        out: &mut Vec<Output>,
    ) {
        if from == self.cluster.me || !self.spec.is_izar(parts.duty.slot) {
            return;
        }

        let Some(active) = self.active_duties.get_mut(&parts.duty) else {
            let slot = self.spec.slot_at(now).unwrap_or_default();
            return self.inbox.store_parts(&self.spec, slot, from, parts);
        };

        let SignatureParts { duty, validator, round, bytes } = parts;
        if let Some(signature) = active.parts.0.get_mut(&validator) {
            signature.add(from, round, bytes);
            self.continue_signature(duty, validator, out);
        }
    }

    pub(super) fn handle_split_reply(
        &mut self,
        now: UnixMillis,
        SplitReply { duty, validator, outcome }: SplitReply,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some(signature) = active.parts.0.get_mut(&validator) else { return };

        match outcome {
            SplitOutcome::Revealed(reveal) => {
                self.prerequisites.randao_reveals.insert(duty.slot, reveal);
                self.ask_for_block(now, duty.slot, out);
            }
            SplitOutcome::Parts(round, bytes) => {
                signature.signer = SignerActivity::Idle;
                signature.add(self.cluster.me, round, bytes.clone());
                self.send_own_parts(now, SignatureParts { duty, validator, round, bytes }, out);
            }
            SplitOutcome::NoQuorum => {
                signature.signer = SignerActivity::Idle;
                let reason = "enough operators sent parts, but they don't fit together".to_owned();
                active.progress.parts_error = Some(reason);
            }
            SplitOutcome::Refused(reason) => {
                signature.signer = SignerActivity::Refusing;
                if !std::mem::replace(&mut signature.was_refused, true) {
                    self.record_refusal(duty, validator, reason.to_string(), out);
                }
            }
            SplitOutcome::Combined(_) if signature.is_complete => {}
            SplitOutcome::Combined(Err(reason)) => active.progress.parts_error = Some(reason),
            SplitOutcome::Combined(Ok(combined)) => {
                let Some(task) = &signature.task else { return };
                signature.is_complete = true;
                active.progress.combined_count += 1;

                let complete = GroupSignature {
                    member: DutyMember::from_validator(validator),
                    message: task.message.clone(),
                    signature: combined,
                };
                self.submit(now, duty, vec![complete], out);
            }
        }

        self.continue_signature(duty, validator, out);
    }

    fn send_own_parts(&mut self, now: UnixMillis, parts: SignatureParts, out: &mut Vec<Output>) {
        let SignatureParts { duty, validator, round, .. } = parts;
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        active.sent.parts.push(parts.clone());
        out.push(Output::SendParts(parts));

        if round == SigningRound::Second {
            let after_ms = now.millis_since(active.due);
            out.push(Output::Report(DutyEvent::Signed { duty, validators: 1, after_ms }));
            self.record_own_signature(duty, validator);
        }
    }

    /// Repeats the steps that have failed. The signer or the table may not have been ready yet, and the
    /// same message is always safe to repeat.
    pub(super) fn retry_signatures(&mut self, out: &mut Vec<Output>) {
        for (&duty, active) in &mut self.active_duties {
            for (&validator, signature) in &mut active.parts.0 {
                signature.allow_retry();
                for step in signature.next_steps(&self.cluster) {
                    out.push(Output::Split(SplitRequest { duty, validator, step }));
                }
            }
        }

        // A reveal is asked for a slot ahead, so this is its second chance.
        let reveal = Duty { slot: self.current_slot, kind: DutyKind::Randao };
        if self.reveal_refusal(reveal).is_some() {
            self.request_reveal(reveal, out);
        }
    }

    /// Why this operator has no RANDAO reveal, if its signer has refused one.
    pub(super) fn reveal_refusal(&self, duty: Duty) -> Option<&str> {
        if !self.spec.is_izar(duty.slot)
            || self.prerequisites.randao_reveals.contains_key(&duty.slot)
        {
            return None;
        }

        self.active_duties.get(&duty)?.progress.sign_error.as_deref()
    }
}
