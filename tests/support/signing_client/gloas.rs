//! Duties of a validator client that Gloas adds or changes.

use hearth_types::{
    EnvelopeForm, ForkName, NonSlashableMessage, PayloadAttestationMessage, Proposal,
    ProposerPreferences, Slot, ValidatorIndex,
};
use serde_json::json;

use super::{SSZ, ValidatorClient, exchange_on, get, post};

impl ValidatorClient {
    /// Signs and submits proposer preferences.
    pub async fn submit_preferences(&self, message: ProposerPreferences) -> Result<(), String> {
        let signature =
            self.sign(message.validator_index, NonSlashableMessage::ProposerPreferences(message));
        let signed = json!([{ "message": message, "signature": signature }]);
        post(self.port, "/eth/v1/validator/proposer_preferences", signed).await.map(drop)
    }

    /// Proposes a block, and then publishes its envelope.
    pub async fn propose_with_envelope(
        &self,
        slot: Slot,
        proposer: ValidatorIndex,
    ) -> Result<(), String> {
        let send = async |line: &str, body: &[u8]| {
            exchange_on(ForkName::Gloas, self.port, line, (SSZ, body)).await
        };

        let randao =
            self.sign(proposer, NonSlashableMessage::Randao { epoch: self.spec.epoch_of(slot) });
        let request = format!(
            "POST /eth/v4/validator/blocks/{slot}?randao_reveal={randao}&include_payload=true"
        );
        let bytes = send(&request, &[]).await?;
        let read = |blinded, bytes: &[u8]| {
            Proposal::read(&self.spec, ForkName::Gloas, blinded, bytes.into())
                .map_err(|error| error.to_string())
        };
        let mut block = read(false, &bytes).or_else(|_| read(true, &bytes))?;
        send("POST /eth/v2/beacon/blocks", &block.published(&self.sign_block(&block).into()))
            .await?;

        if block.lacks_payload {
            let root = block.header.root();
            let request =
                format!("GET /eth/v1/validator/execution_payload_envelopes/{slot}/{root}");
            let envelope = send(&request, &[]).await?;
            block = read(false, &Proposal::with_payload(&block.bytes, &envelope))?;
        }

        // The node has the blobs, so the envelope goes without them.
        let payload = block.payload.as_mut().ok_or("the block has no envelope")?;
        payload.form = EnvelopeForm::WithoutBlobs;
        let signature =
            self.sign(proposer, NonSlashableMessage::Payload { slot, root: payload.root });
        let envelope =
            block.signed_payload(&signature.into()).ok_or("the block has no envelope")?;
        send("POST /eth/v1/beacon/execution_payload_envelopes", &envelope.bytes).await.map(drop)
    }

    /// Attests to a slot's payload as soon as the operators have agreed on its status.
    pub async fn attest_to_payload(
        &self,
        slot: Slot,
        validator_index: ValidatorIndex,
    ) -> Result<(), String> {
        let data =
            get(self.port, &format!("/eth/v1/validator/payload_attestation_data?slot={slot}"))
                .await?;
        let signature = self.sign(validator_index, NonSlashableMessage::PayloadAttestation(data));
        let message = PayloadAttestationMessage { validator_index, data, signature };
        post(self.port, "/eth/v1/beacon/pool/payload_attestations", json!([message]))
            .await
            .map(drop)
    }
}
