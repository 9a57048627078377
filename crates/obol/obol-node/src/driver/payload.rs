//! Moves the payload of a block that was decided in its short form: to a validator client that has
//! to sign it, or to a peer that should publish it. From Izar on, the block may go to a peer too.

use hearth_obol::wire::payload_exchange::{PAYLOAD_PROTOCOL, PayloadMessage};
use hearth_obol_duties::{Input, PayloadHandover};
use hearth_types::{OperatorIndex, Proposal, Slot};

use super::Driver;

impl Driver {
    /// Gives the validator client the envelope that it's about to sign, or else asks the peers for
    /// it. Only the one that holds it responds.
    pub(super) fn provide_envelope(&self, slot: Slot) {
        let Some(client) = &self.validator_client else { return };
        let Some(block) = self.workflow.agreed_block(slot) else { return };

        client.expect_envelope(&block);
        self.request_envelope(self.local.peers(), slot);
    }

    /// Asks peers for a slot's envelope, if a validator client signs for us and we don't hold it.
    pub(super) fn request_envelope(&self, from: &[OperatorIndex], slot: Slot) {
        let is_holder = self.workflow.agreed_block(slot).is_some_and(|it| it.has_whole_envelope());
        if self.validator_client.is_some() && !is_holder {
            self.network.send(from, PAYLOAD_PROTOCOL, PayloadMessage::Request(slot).encode());
        }
    }

    pub(super) fn hand_over_payload(&self, to: OperatorIndex, handover: PayloadHandover) {
        tracing::info!(slot = %handover.slot, peer = %to, "payload not accepted, passing it to peer");
        self.network.send(&[to], PAYLOAD_PROTOCOL, PayloadMessage::Handover(handover).encode());
    }

    pub(super) fn hand_over_block(&self, to: OperatorIndex, handover: PayloadHandover) {
        tracing::info!(slot = %handover.slot, peer = %to, "block not accepted, passing it to peer");
        self.network.send(&[to], PAYLOAD_PROTOCOL, PayloadMessage::Block(handover).encode());
    }

    pub(super) fn send_envelope(&self, to: OperatorIndex, block: &Proposal) {
        let (_, Some(envelope)) = block.block_and_envelope() else { return };
        let message = PayloadMessage::Envelope(block.header.slot, envelope.to_vec());
        self.network.send(&[to], PAYLOAD_PROTOCOL, message.encode());
    }

    /// Handles a peer's message. Returns an input for the workflow, if there is one.
    pub(super) fn receive_payload_message(
        &mut self,
        from: OperatorIndex,
        bytes: &[u8],
    ) -> Option<Input> {
        match PayloadMessage::decode(bytes) {
            Ok(PayloadMessage::Request(slot)) => {
                return Some(Input::EnvelopeRequested { from, slot });
            }
            Ok(PayloadMessage::Envelope(slot, envelope)) => {
                self.validator_client.as_ref()?.offer_envelope(from, slot, envelope);
            }
            Ok(PayloadMessage::Handover(handover)) => {
                return Some(Input::PayloadHandedOver { from, handover });
            }
            Ok(PayloadMessage::Block(handover)) => {
                return Some(Input::BlockHandedOver { from, handover });
            }
            Err(error) => self.report_invalid_message(from, PAYLOAD_PROTOCOL, &error),
        }
        None
    }
}
