//! The list of registered leanXMSS keys in the beacon state, and what Izar does to a validator.
//!
//! Source: EIP-8483; consensus-specs, heze/beacon-chain.md and izar/fork.md. All are drafts.

use hearth_types::{
    Epoch, ExecutionAddress, GWEI_PER_ETH, Gwei, Slot, ValidatorIndex, ValidatorPubkey,
};
use serde_json::{Value, json};

use super::{Constants, State, Validator, require};

/// The `version` of a validator that has a leanXMSS key.
const REGISTERED: u8 = 3;
/// The sweep thresholds in ETH that take effect.
const SWEEP_THRESHOLDS: std::ops::RangeInclusive<u16> = 32..=8_192;

/// A request that the registration contract passes to the beacon chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct RegistrationRequest {
    pub(crate) sender: ExecutionAddress,
    pub(crate) validator: ValidatorPubkey,
    pub(crate) pq_data: [u8; 80],
    pub(crate) sweep_threshold: u16,
}

/// An entry of the state's `validator_pq_registrations`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Registration {
    pub validator_index: ValidatorIndex,
    /// The public key and the VRF root, or 32 zeros and the BLS key of the target.
    pub pq_data: [u8; 80],
    /// Another validator if the request asks to move the stake. The simulation doesn't move it, but
    /// exits the validator like an unregistered one.
    pub target_index: ValidatorIndex,
    pub sweep_threshold: u16,
    /// The slot of the last write.
    pub slot: Slot,
}

impl Registration {
    /// The entry as in the beacon API.
    pub(crate) fn to_json(self) -> Value {
        json!({
            "validator_index": self.validator_index,
            "pq_data": format!("0x{}", hex::encode(self.pq_data)),
            "target_index": self.target_index,
            "sweep_threshold": self.sweep_threshold.to_string(),
            "slot": self.slot,
        })
    }
}

/// The fields that replace a validator's BLS key and credentials at Izar.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct IzarKey {
    /// 3 if the validator has registered, or else the first byte of its old credentials.
    pub version: u8,
    pub pubkey: [u8; 40],
    pub vrf_root: [u8; 40],
    pub max_effective_balance: u64,
}

impl Validator {
    /// The 48 bytes by which a request must name this validator.
    pub(crate) fn name_in_requests(&self) -> ValidatorPubkey {
        let Some(IzarKey { pubkey, .. }) = self.izar else { return self.pubkey };
        let mut padded = [0; 48];
        padded[8..].copy_from_slice(&pubkey);
        ValidatorPubkey::new(padded)
    }

    /// The record as in the beacon API.
    pub(crate) fn to_json(self) -> Value {
        let mut record = json!(self);
        let Some(fields) = record.as_object_mut() else { return record };
        fields.insert("activation_eligibility_epoch".to_owned(), json!("0"));
        let Some(key) = self.izar else { return record };

        fields.remove("withdrawal_credentials");
        let in_hex = |bytes: &[u8]| json!(format!("0x{}", hex::encode(bytes)));
        let new_fields = [
            ("version", json!(key.version.to_string())),
            ("pubkey", in_hex(&key.pubkey)),
            ("vrf_root", in_hex(&key.vrf_root)),
            ("execution_address", in_hex(&self.withdrawal_credentials.as_bytes()[12..])),
            ("max_effective_balance", json!(Gwei::new(key.max_effective_balance))),
        ];
        fields.extend(new_fields.map(|(name, value)| (name.to_owned(), value)));
        record
    }

    /// Gives the validator its registered `pq_data` and sweep threshold, or exits it at `fork`. Only
    /// the first call has an effect.
    pub(crate) fn upgrade_to_izar(
        &mut self,
        registered: Option<([u8; 80], u16)>,
        fork: Epoch,
        constants: &Constants,
    ) {
        if self.izar.is_some() {
            return;
        }

        let mut key = IzarKey {
            version: self.withdrawal_credentials.as_bytes()[0],
            pubkey: [0; 40],
            vrf_root: [0; 40],
            max_effective_balance: self.max_effective_balance(),
        };
        if let Some((pq_data, sweep_threshold)) = registered {
            key.version = REGISTERED;
            key.pubkey.copy_from_slice(&pq_data[..40]);
            key.vrf_root.copy_from_slice(&pq_data[40..]);
            if SWEEP_THRESHOLDS.contains(&sweep_threshold) {
                key.max_effective_balance = u64::from(sweep_threshold) * GWEI_PER_ETH;
            }
        } else {
            key.pubkey.copy_from_slice(&self.pubkey.as_bytes()[..40]);
            self.exit_epoch = self.exit_epoch.min(fork);
            if !self.slashed && self.withdrawable_epoch > fork {
                self.withdrawable_epoch =
                    fork.saturating_add(constants.unregistered_withdrawability_delay);
            }
        }
        self.izar = Some(key);
    }
}

impl State {
    /// Processes a request in the block of `slot`. `None` if the chain ignores it.
    pub(crate) fn process_registration(
        &mut self,
        request: RegistrationRequest,
        slot: Slot,
    ) -> Option<()> {
        let RegistrationRequest { sender, validator, pq_data, sweep_threshold } = request;
        let (validator_index, validator) = self.named(validator)?;
        require(validator.belongs_to(sender) && validator.exit_epoch == Epoch::FAR_FUTURE)?;

        let target_index = match pq_data.strip_prefix(&[0; 32]) {
            Some(target) => self.named(ValidatorPubkey::new(target.try_into().ok()?))?.0,
            None if self.is_key_of_another(&pq_data, validator_index, slot) => return None,
            None => validator_index,
        };
        self.add_registration(Registration {
            validator_index,
            pq_data,
            target_index,
            sweep_threshold,
            slot,
        });
        Some(())
    }

    pub(crate) fn add_registration(&mut self, registration: Registration) {
        self.registration_writes.push(registration);
    }

    fn is_key_of_another(&self, pq_data: &[u8; 80], own: ValidatorIndex, slot: Slot) -> bool {
        let mut entries = self.registrations_at(slot).into_iter();
        entries.any(|entry| entry.validator_index != own && entry.pq_data[..40] == pq_data[..40])
    }

    /// The list in the state of `slot`. A later write replaces the validator's entry in its place.
    pub(crate) fn registrations_at(&self, slot: Slot) -> Vec<Registration> {
        let mut list: Vec<Registration> = Vec::new();
        for write in self.registration_writes.iter().filter(|write| write.slot <= slot) {
            match list.iter_mut().find(|entry| entry.validator_index == write.validator_index) {
                Some(entry) => *entry = *write,
                None => list.push(*write),
            }
        }
        list
    }

    /// The key that a validator keeps if `finalized` is the checkpoint at the fork. Only its last
    /// write counts, even if that's too late and an earlier one wasn't.
    pub(crate) fn final_registration(
        &self,
        index: ValidatorIndex,
        finalized: Slot,
    ) -> Option<Registration> {
        let last = self.registration_writes.iter().rfind(|write| write.validator_index == index)?;
        (last.slot <= finalized && last.target_index == index).then_some(*last)
    }
}
