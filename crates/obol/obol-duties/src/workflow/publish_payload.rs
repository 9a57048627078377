//! Gets the signed payload of a self-built block published, from Gloas on (ADR 60).
//!
//! Every node that has the payload publishes it, once the block is signed too. After a decision in
//! the short form, that's only the *holder*, whose beacon node built it. If its beacon nodes don't
//! accept the payload, it hands it over to one peer, which publishes it through its own.

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_crypto::Signature;
use hearth_duties::{DutyEvent, DutyMessage, Failure, SignedDuty};
use hearth_types::{
    Duty, DutyKind, OperatorIndex, Proposal, Root, Slot, UnixMillis, ValidatorSignature,
};

use hearth_xmss::verify_duty;

use super::active_duty::ActiveDuty;
use super::contents::ContentsExchange;
use super::{Alarm, Output, Workflow};
use crate::DutyProtocol;
use crate::collect::GroupSignature;
use crate::message::signing_root;

/// A beacon node that hasn't answered gets at least this long to import the block and accept the
/// payload. An upload to a peer would slow down a node that is still working on it.
const MIN_PUBLISHING_MS: u64 = 2_000;

/// A signed payload that one operator passes to another, or from Izar on, a signed block.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PayloadHandover {
    /// The slot of the block.
    pub slot: Slot,
    /// The block with its envelope, proofs and blobs, as in [`Proposal::bytes`]. If the block is
    /// what's passed on, it comes alone.
    pub contents: Arc<[u8]>,
    /// The group signature of the envelope or the block.
    pub signature: ValidatorSignature,
}

/// How far one slot's payload is from being published.
#[derive(Debug, Default)]
pub(super) struct Publication {
    stage: PublicationStage,
    /// The root of the envelope that has a group signature, and that signature.
    signed_envelope: Option<(Root, ValidatorSignature)>,
    /// Whether consensus left the payload out, so that only its holder has it.
    pub(super) is_decided_in_short_form: bool,
    is_block_signed: bool,
    /// Why the block failed on this node, if it did.
    block_failure: Option<Failure>,
    /// The peers that have handed a payload over to us. Each gets one try, because checking it
    /// means hashing megabytes.
    received_from: BTreeSet<OperatorIndex>,
    /// The same for the block, including ourselves.
    pub(super) block_handovers: BTreeSet<OperatorIndex>,
}

#[derive(Clone, Debug, Default)]
enum PublicationStage {
    /// The envelope or its block lacks its group signature.
    #[default]
    Waiting,
    /// We hold the payload, and have sent it to our beacon nodes.
    Submitted(ValidatorSignature),
    /// Another operator holds the payload, or we have handed it over.
    LeftToPeer,
}

pub(super) const fn payload_duty(slot: Slot) -> Duty {
    Duty { slot, kind: DutyKind::Payload }
}

impl<D: DutyProtocol> Workflow<D> {
    pub(super) fn publication(&mut self, slot: Slot) -> &mut Publication {
        self.prerequisites.publications.entry(slot).or_default()
    }

    /// Asks the signer to sign a slot's envelope. A block in Charon's form has none until its
    /// contents have passed our checks.
    pub(super) fn sign_payload(&mut self, slot: Slot, out: &mut Vec<Output>) {
        let duty = payload_duty(slot);
        let Some(message) = self.decided_payload_message(slot) else { return };
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some((proposer, _)) = active.first_member() else { return };

        active.progress.knows_what_to_sign = true;
        self.ask_signer(duty, vec![(proposer.validator, message)], None, out);
    }

    /// Handles the group signature of a slot's envelope.
    pub(super) fn handle_signed_payload(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        group_signatures: &[GroupSignature<ValidatorSignature>],
        out: &mut Vec<Output>,
    ) {
        let Some(signed) = group_signatures.first() else { return };
        let DutyMessage::Payload { root, .. } = signed.message else { return };

        self.publication(slot).signed_envelope = Some((root, signed.signature.clone()));
        self.publish_payload(now, slot, out);
    }

    /// Records that a slot's block has its group signature.
    pub(super) fn handle_signed_block(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        out: &mut Vec<Output>,
    ) {
        self.publication(slot).is_block_signed = true;
        self.publish_payload(now, slot, out);
    }

    /// Whether a slot's block is signed. It may have reached the chain through the other operators,
    /// without its signatures reaching us.
    pub(super) fn is_block_signed(&self, slot: Slot) -> bool {
        let Some(publication) = self.prerequisites.publications.get(&slot) else { return false };
        publication.is_block_signed || self.heads.has_block_in(slot)
    }

    /// Takes back a publication that we had left to the peers, because the payload has arrived.
    pub(super) fn resume_publication(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&payload_duty(slot)) else { return };
        active.progress.accepted_count = 0;
        self.publication(slot).stage = PublicationStage::Waiting;
        self.publish_payload(now, slot, out);
    }

    /// Publishes a signed payload, unless its block is missing.
    pub(super) fn publish_payload(&mut self, now: UnixMillis, slot: Slot, out: &mut Vec<Output>) {
        if !self.is_block_signed(slot) {
            return;
        }
        let Some(publication) = self.prerequisites.publications.get_mut(&slot) else { return };
        let PublicationStage::Waiting = publication.stage else { return };
        let Some((root, signature)) = publication.signed_envelope.clone() else { return };

        let Some(active) = self.active_duties.get_mut(&payload_duty(slot)) else { return };
        let Some(block) = active.block.clone() else { return };
        if block.payload.is_some_and(|payload| payload.root != root) {
            return;
        }

        // A payload without its blobs can only be published through the beacon node that has them.
        let is_from_peer = active.exchange.as_ref().is_some_and(ContentsExchange::is_from_peer);
        let lacks_blobs = is_from_peer && !block.payload.is_some_and(|it| it.has_blobs());
        if !block.has_whole_envelope() || lacks_blobs {
            // We have done our part, and the chain will show whether the payload arrived.
            active.progress.accepted_count += 1;
            publication.stage = PublicationStage::LeftToPeer;
            return;
        }

        publication.stage = PublicationStage::Submitted(signature.clone());
        self.send_to_beacon_nodes(
            now,
            payload_duty(slot),
            SignedDuty::Payload(block, signature),
            out,
        );

        let at = self.spec.publish_payload_by(slot).max(now.saturating_add(MIN_PUBLISHING_MS));
        out.push(Output::SetAlarm { at, alarm: Alarm::HandOverPayload(slot) });
    }

    /// Passes the payload to one peer, unless a beacon node has accepted it or it's too late.
    pub(super) fn hand_over_payload(&mut self, now: UnixMillis, slot: Slot, out: &mut Vec<Output>) {
        let Publication { ref stage, is_decided_in_short_form, .. } = *self.publication(slot);
        let PublicationStage::Submitted(signature) = stage.clone() else { return };
        let Some(active) = self.active_duties.get(&payload_duty(slot)) else { return };
        if active.progress.accepted_count > 0 || now >= self.spec.payload_due(slot) {
            return;
        }

        // In Charon's form, every operator gets the payload anyway. And no other beacon node can
        // publish a payload whose blobs have stayed in ours.
        let Some(block) = &active.block else { return };
        if !is_decided_in_short_form || !block.payload.is_some_and(|it| it.has_blobs()) {
            return;
        }

        let Some(peer) = self.peer_for_handover(active) else { return };
        let handover = PayloadHandover { slot, contents: Arc::clone(&block.bytes), signature };
        out.push(Output::HandOverPayload(peer, handover));
        self.publication(slot).stage = PublicationStage::LeftToPeer;
    }

    /// A connected peer that has signed the duty. It knows the decision, so it can check what it gets.
    pub(super) fn peer_for_handover(&self, active: &ActiveDuty) -> Option<OperatorIndex> {
        let signers = active.signers();
        self.cluster.peers().find(|peer| {
            signers.contains(&peer.share()) && !self.disconnected_since.contains_key(peer)
        })
    }

    /// Whether `signature` is the proposer's, with the key that it has in the duty's slot.
    pub(super) fn is_signed_by_proposer(
        &self,
        duty: Duty,
        message: &DutyMessage,
        signature: &ValidatorSignature,
    ) -> bool {
        let verify = || {
            let validator = self.active_duties.get(&duty)?.first_member()?.0.validator;
            let root = signing_root(&self.spec, duty, message).ok()?;
            if self.spec.is_izar(duty.slot) {
                let key = self.schedule.izar_key(&validator, self.spec.epoch_of(duty.slot))?;
                return Some(verify_duty(&key.key, root, signature));
            }

            let key = &self.cluster.validators.get(&validator)?.group;
            Some(Signature::from_bytes(signature.bls()?.as_bytes()).ok()?.verify(key, &root))
        };
        verify() == Some(true)
    }

    /// Publishes a payload that a peer has handed over, if it's the decided one.
    pub(super) fn receive_handover(
        &mut self,
        now: UnixMillis,
        from: OperatorIndex,
        handover: PayloadHandover,
        out: &mut Vec<Output>,
    ) {
        let slot = handover.slot;
        let duty = payload_duty(slot);
        if !self.active_duties.contains_key(&duty) {
            return;
        }

        // In Charon's form, we only take blobs that have the decided digest.
        let publication = self.publication(slot);
        if !publication.is_decided_in_short_form || !publication.received_from.insert(from) {
            return;
        }

        let signature = handover.signature.clone();
        match self.verify_handover(handover) {
            Some(block) => self.send_to_beacon_nodes(
                now,
                duty,
                SignedDuty::Payload(Arc::new(block), signature),
                out,
            ),
            None => {
                let reason = format!("handed over an invalid payload for {duty}");
                out.push(Output::Report(DutyEvent::Misbehaved { operator: from, reason }));
            }
        }
    }

    /// Returns the block in a handover, if it has the decided envelope with a valid signature. The
    /// beacon node checks the blobs.
    fn verify_handover(&self, handover: PayloadHandover) -> Option<Proposal> {
        let PayloadHandover { slot, contents, signature } = handover;
        let duty = payload_duty(slot);
        let active = self.active_duties.get(&duty)?;
        let decided = active.block.as_ref()?;

        if !self.is_signed_by_proposer(duty, &self.decided_payload_message(slot)?, &signature) {
            return None;
        }

        let block = Proposal::read(&self.spec, decided.fork, false, contents).ok()?;
        let payload = block.payload?;
        if payload.root != decided.payload?.root || !payload.has_blobs() {
            return None;
        }
        Some(block)
    }

    fn decided_payload_message(&self, slot: Slot) -> Option<DutyMessage> {
        let block = self.active_duties.get(&payload_duty(slot))?.block.as_ref()?;
        Some(DutyMessage::Payload { slot, root: block.payload?.root })
    }

    /// Returns the failure to report for a duty. A payload that was still waiting for its block has
    /// failed for the same reason as the block. In Charon's form, even its exchange waits for that.
    pub(super) fn trace_failure_to_block(&mut self, duty: Duty, failure: Failure) -> Failure {
        if duty.kind == DutyKind::Proposer {
            self.publication(duty.slot).block_failure = Some(failure.clone());
        }
        if duty.kind != DutyKind::Payload || self.is_block_signed(duty.slot) {
            return failure;
        }

        let has_exchange = self.active_duties.get(&duty).is_some_and(|it| it.exchange.is_some());
        let publication = self.publication(duty.slot);
        if has_exchange || publication.signed_envelope.is_some() {
            return publication.block_failure.take().unwrap_or(failure);
        }
        failure
    }
}
