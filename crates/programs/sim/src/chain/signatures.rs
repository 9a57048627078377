//! Verifies what validators sign: with BLS until Izar, and with their registered keys from then on.

use hearth_crypto::Signature;
use hearth_types::{
    AttestationData, NonSlashableMessage, Proposal, RandaoReveal, Shape, SignatureBytes,
    SigningRoot, Slot, ValidatorIndex, ValidatorSignature,
};
use hearth_xmss::{RandaoProof, verify_duty};

use super::{Chain, Rejection};

impl Chain {
    /// Remembers a valid BLS signature, so that it is not checked again.
    pub fn remember_signature(
        &mut self,
        validator: ValidatorIndex,
        root: SigningRoot,
        signature: SignatureBytes,
    ) {
        self.proven.insert((validator, root, signature));
    }

    /// Verifies the signature of a duty in `slot`, and shows its leaf to the slashing detector.
    pub(super) fn check_duty(
        &mut self,
        validator: ValidatorIndex,
        slot: Slot,
        root: SigningRoot,
        signature: &ValidatorSignature,
    ) -> Result<(), Rejection> {
        let invalid = Rejection::BadSignature(validator);
        if !self.is_izar(slot) {
            return self.check_bls(validator, root, &signature.bls().ok_or(invalid)?);
        }

        let record = self.izar_key(validator).ok_or(Rejection::NoSuchValidator(validator))?;
        if !verify_duty(&record.key, root, signature) {
            return Err(invalid);
        }
        self.detector.record_leaf(validator, self.spec.epoch_of(slot), signature);
        Ok(())
    }

    /// The same for a message that can't be slashed.
    pub(super) fn check_message(
        &mut self,
        validator: ValidatorIndex,
        slot: Slot,
        message: NonSlashableMessage,
        signature: &ValidatorSignature,
    ) -> Result<(), Rejection> {
        let root = message.signing_root(&self.spec).map_err(|_| Rejection::Elsewhere("fork"))?;
        self.check_duty(validator, slot, root, signature)
    }

    /// Verifies the signature of a kind of message that Izar removes.
    pub(super) fn check_bls_message(
        &self,
        validator: ValidatorIndex,
        message: NonSlashableMessage,
        signature: &SignatureBytes,
    ) -> Result<(), Rejection> {
        if self.is_izar(self.head) {
            return Err(Rejection::BadSignature(validator));
        }
        let root = message.signing_root(&self.spec).map_err(|_| Rejection::Elsewhere("fork"))?;
        self.check_bls(validator, root, signature)
    }

    /// Checks the reveal in a request for a block. From Izar on, any proof gets a block, as with
    /// Prysm. [`Self::check_revealed`] then rejects it.
    pub(super) fn check_reveal_in_request(
        &self,
        proposer: ValidatorIndex,
        slot: Slot,
        reveal: &RandaoReveal,
    ) -> Result<(), Rejection> {
        match (self.is_izar(slot), reveal.bls()) {
            (true, None) => Ok(()),
            (false, Some(signature)) => {
                let message = NonSlashableMessage::Randao { epoch: self.spec.epoch_of(slot) };
                self.check_bls_message(proposer, message, &signature)
            }
            _ => Err(Rejection::BadSignature(proposer)),
        }
    }

    /// Checks that a block of Izar is whole, and has its proposer's RANDAO proof for its slot.
    pub(super) fn check_revealed(
        &self,
        block: &Proposal,
        signature: &ValidatorSignature,
    ) -> Result<(), Rejection> {
        if !block.has_whole_block() {
            return Err(Rejection::Elsewhere("short form"));
        }

        let preset = &self.spec.preset;
        let signed = block.published(signature);
        let message = Shape::signed_block(block.fork).part(preset, &signed, "message")?;
        let reveal = message.part(preset, "body")?.part(preset, "randao_reveal")?;

        let record = self.izar_key(block.header.proposer_index);
        match (RandaoProof::from_bytes(reveal.bytes()), record) {
            (Some(proof), Some(record)) if proof.verify(&record.vrf_root, block.header.slot) => {
                Ok(())
            }
            _ => Err(Rejection::Elsewhere("RANDAO proof")),
        }
    }

    /// Makes up the signature of an attester that the simulation doesn't run. From Izar on, its
    /// leaf is the target epoch, because a solo client counts up from the start of its key.
    pub(crate) fn foreign_signature(&self, data: &AttestationData) -> ValidatorSignature {
        if !self.is_izar(data.slot) {
            return SignatureBytes::new([0; 96]).into();
        }

        let mut bytes = [0; ValidatorSignature::XMSS_BYTES];
        let [a, b, c, d, ..] = &mut bytes;
        [*a, *b, *c, *d] = (data.target.epoch.get() as u32).to_be_bytes();
        ValidatorSignature::Xmss(bytes.into())
    }

    fn check_bls(
        &self,
        validator: ValidatorIndex,
        root: SigningRoot,
        signature: &SignatureBytes,
    ) -> Result<(), Rejection> {
        let key = usize::try_from(validator.get()).ok().and_then(|at| self.validators.get(at));
        let key = key.ok_or(Rejection::NoSuchValidator(validator))?;
        let is_valid = self.proven.contains(&(validator, root, *signature))
            || Signature::from_bytes(signature.as_bytes()).is_ok_and(|it| it.verify(key, &root));
        if is_valid { Ok(()) } else { Err(Rejection::BadSignature(validator)) }
    }
}
