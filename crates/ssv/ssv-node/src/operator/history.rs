//! Keeps the signing history (the slashing protection database) up to date with what our validators
//! have signed without this operator, including while it's waiting.
//!
//! A quorum of the other operators can sign on its own. So the history also records each decision
//! of a committee, and each attestation of our validators that appears in a block.
//!
//! Source: ADR 45.

use std::collections::BTreeMap;

use hearth_duties::Signable;
use hearth_runtime::DriverError;
use hearth_signer_process::{RecordAgreements, SeeOnChain};
use hearth_slashing::Agreements;
use hearth_types::{AttestationData, UnsignedAttestation, ValidatorPubkey, unsigned_attestation};

use super::Operator;

/// The messages that committees decided on during one step of the operator.
#[derive(Default)]
pub(super) struct Decisions {
    decided: Vec<(ValidatorPubkey, Signable)>,
    /// The messages that this operator signed. Signing has already recorded them in the history.
    signed: BTreeMap<ValidatorPubkey, Vec<Signable>>,
}

impl Decisions {
    pub(super) fn mark_signed(&mut self, validator: ValidatorPubkey, message: Signable) {
        self.signed.entry(validator).or_default().push(message);
    }

    /// The decided attestations and blocks that this operator didn't sign.
    fn into_unsigned(self) -> Agreements {
        let mut unsigned = Agreements::default();
        for (validator, message) in self.decided {
            if self.signed.get(&validator).is_some_and(|signed| signed.contains(&message)) {
                continue;
            }
            match message {
                Signable::Attestation(attestation, _) => {
                    unsigned.votes.push((validator, attestation))
                }
                Signable::Block(header) => unsigned.blocks.push((validator, header.slot)),
                Signable::NonSlashable(_) => {}
            }
        }
        unsigned
    }
}

impl Operator {
    /// Handles the slashable messages that a quorum has decided on. They're stored at the end of
    /// the step, by [`Self::record_decisions`].
    pub(super) fn see_decision(&mut self, messages: Vec<(ValidatorPubkey, Signable)>) {
        for (validator, message) in &messages {
            if let Signable::Attestation(attestation, _) = message {
                self.gate.see_decision_of(validator, attestation.target);
            }
        }
        self.decisions.decided.extend(messages);
    }

    /// Records the decisions of a step that this operator has not signed.
    pub(super) fn record_decisions(&mut self) -> Result<(), DriverError> {
        let mut decisions = std::mem::take(&mut self.decisions);

        // The history refuses a block that it has recorded as a decision. So a waiting block stays
        // on the list until the step that signs or refuses it.
        if let Some((_, job)) = &self.waiting_block {
            let is_waiting = |decided: &mut _| job.messages().any(|message| message == *decided);
            self.decisions.decided = decisions.decided.extract_if(.., is_waiting).collect();
        }

        let unsigned = decisions.into_unsigned();
        let has_unsigned = unsigned.last_slot().is_some();
        if has_unsigned {
            let stored = self.call_signer(RecordAgreements(unsigned))?;
            self.conditions.track_write(stored);
        }
        Ok(())
    }

    /// Records attestations that were found in blocks. Returns `Ok(false)` if a write failed and
    /// can be retried. `Err` means that the signer has ended.
    pub(super) fn try_store_attestations(
        &mut self,
        found: &[(ValidatorPubkey, AttestationData)],
    ) -> Result<bool, DriverError> {
        let mut attestations = Vec::new();
        for (validator, data) in found {
            // This fails in a fork that this version doesn't know, where nothing is signed anyway.
            if let Ok(attestation) = unsigned_attestation(&self.spec, data) {
                attestations.push((*validator, attestation));
            }
        }
        if attestations.is_empty() {
            return Ok(true);
        }

        // The doppelganger check must come first. Once a conflicting attestation is recorded, the
        // history no longer has our own signing root to compare it with.
        let is_checked = self.stop_doppelgangers(&attestations)?;
        if !is_checked {
            return Ok(false);
        }

        let agreements = Agreements { votes: attestations.clone(), blocks: Vec::new() };
        let stored = self.call_signer(RecordAgreements(agreements))?;
        if self.conditions.track_write(stored).is_none() {
            return Ok(false);
        }

        for (validator, attestation) in &attestations {
            self.gate.see_attestation_in_block(validator, attestation.target);
        }
        Ok(true)
    }

    /// Stops each validator whose attestation on the chain differs from the one that this node
    /// signed. Returns `Ok(false)` if the write failed.
    fn stop_doppelgangers(
        &mut self,
        attestations: &[(ValidatorPubkey, UnsignedAttestation)],
    ) -> Result<bool, DriverError> {
        let mut compared = Vec::new();
        for (validator, attestation) in attestations {
            // A reorg can move a duty. The other operators then attest in a different slot than
            // this one, although there's no doppelganger.
            let duty_slot = self.workflow.attests_in(validator, attestation.target);
            let has_moved = duty_slot.is_some_and(|slot| slot != attestation.slot);
            if !has_moved {
                compared.push((*validator, *attestation));
            }
        }

        // The signer compares the attestations with its history, and stops the validators that
        // differ.
        let stopped = self.call_signer(SeeOnChain(compared))?;
        let Some(stopped) = self.conditions.track_write(stopped) else { return Ok(false) };

        for validator in &stopped.validators {
            tracing::error!(
                validator = %validator.abbreviated(),
                remedy = "ask its owner to stop the other program, then run: \
                          hearth validator resume",
                "another program signs for validator, signing stopped"
            );
            self.conditions.request_refresh();
        }
        self.stopped_validators = stopped.all;
        Ok(true)
    }
}
