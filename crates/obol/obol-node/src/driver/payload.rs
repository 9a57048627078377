//! Gets the whole envelope of a decided block to this operator's validator client, and to the peers
//! that ask for it. Consensus only carries the envelope's short form.

use hearth_obol::wire::payload_exchange::{PAYLOAD_PROTOCOL, PayloadMessage};
use hearth_obol_duties::Input;
use hearth_types::{OperatorIndex, Proposal, Slot};

use super::Driver;

impl Driver {
    /// Gives the validator client the envelope that it's about to sign, or else asks the peers for
    /// it. Only the one that holds it responds.
    pub(super) fn provide_envelope(&self, slot: Slot) {
        let Some(client) = &self.validator_client else { return };
        let Some(block) = self.workflow.agreed_block(slot) else { return };

        client.expect_envelope(&block);
        if !block.has_whole_envelope() {
            let request = PayloadMessage::Request(slot).encode();
            self.network.send(self.local.peers(), PAYLOAD_PROTOCOL, request);
        }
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
            Err(error) => self.report_invalid_message(from, PAYLOAD_PROTOCOL, &error),
        }
        None
    }
}
