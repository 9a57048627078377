//! Who has duties from Izar on: the registered validators, of which only some attest in an epoch.
//!
//! Source: consensus-specs, izar/beacon-chain.md, which is a draft.

use std::collections::BTreeMap;

use hearth_crypto::k1::keccak256;
use hearth_types::{Epoch, Slot, ValidatorIndex, ValidatorPubkey};
use hearth_xmss::KeyRecord;

use super::{Chain, Rejection};

/// Mainnet's `CORE_SIZE` and `ORBIT_SIZE`. All validators of a simulation fit into that core.
const MAINNET_SIZES: (u64, u64) = (5_120, 1_024);

/// Divides the validators into a *core* that attests in every epoch, and the rest, from which an
/// *orbit* is drawn for each epoch.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Orbit {
    /// The validators with a lower index are the core.
    pub core: u64,
    /// Any other validator attests in one of this many epochs, on average.
    pub one_in: u64,
    pub seed: u64,
}

#[derive(Debug, Default)]
pub(super) struct Izar {
    keys: BTreeMap<ValidatorIndex, KeyRecord>,
    /// `None` if every validator is in the core.
    orbit: Option<Orbit>,
}

impl Chain {
    /// Gives a validator its key for Izar, without a transaction. Any other validator has no duties
    /// from the fork on.
    pub fn register_izar_key(&mut self, validator: ValidatorIndex, record: KeyRecord) {
        self.izar.keys.insert(validator, record);
    }

    /// A validator's key for Izar. One that was registered by a transaction shows from the fork on.
    pub fn izar_key(&self, validator: ValidatorIndex) -> Option<KeyRecord> {
        self.izar.keys.get(&validator).copied()
    }

    /// Leaves the validators outside the core without an attestation in most epochs from Izar on.
    #[must_use]
    pub const fn with_orbit(mut self, orbit: Orbit) -> Self {
        self.izar.orbit = Some(orbit);
        self
    }

    pub(crate) const fn has_orbit(&self) -> bool {
        self.izar.orbit.is_some()
    }

    /// The chain's `CORE_SIZE` and `ORBIT_SIZE`.
    pub(crate) fn core_and_orbit_size(&self) -> (u64, u64) {
        let Some(Orbit { core, one_in, .. }) = self.izar.orbit else { return MAINNET_SIZES };
        let others = (self.validators.len() as u64).saturating_sub(core);
        (core, others.div_ceil(one_in.max(1)))
    }

    /// The epoch from which Izar's rules apply, if it's scheduled.
    pub(crate) fn izar(&self) -> Option<Epoch> {
        self.spec.izar().map(|izar| izar.epoch)
    }

    pub(crate) fn is_izar(&self, slot: Slot) -> bool {
        self.is_izar_epoch(self.spec.epoch_of(slot))
    }

    pub(crate) fn is_izar_epoch(&self, epoch: Epoch) -> bool {
        self.izar().is_some_and(|izar| izar <= epoch)
    }

    /// The key by which duties of `epoch` name a validator. Izar's has eight leading zeros. `None`
    /// if the validator is unknown, or has been exited by the fork.
    pub(super) fn key_in(
        &self,
        validator: ValidatorIndex,
        epoch: Epoch,
    ) -> Option<ValidatorPubkey> {
        if self.is_izar_epoch(epoch) {
            Some(self.izar_key(validator)?.key.request_key())
        } else {
            self.pubkey_of(validator)
        }
    }

    /// In how many epochs a validator attests once, on average. Its rewards and penalties are that
    /// many times as high.
    pub(crate) fn epochs_per_attestation(&self, validator: ValidatorIndex, epoch: Epoch) -> u64 {
        match self.izar.orbit {
            Some(orbit) if self.is_izar_epoch(epoch) && validator.get() >= orbit.core => {
                orbit.one_in.max(1)
            }
            _ => 1,
        }
    }

    /// Whether an active validator attests in `epoch`. Before Izar, all of them do.
    pub(crate) fn is_drawn(&self, validator: ValidatorIndex, epoch: Epoch) -> bool {
        let one_in = self.epochs_per_attestation(validator, epoch);
        let Some(Orbit { seed, .. }) = self.izar.orbit else { return true };
        if one_in == 1 {
            return true;
        }

        let input = [seed, validator.get(), epoch.get()].map(u64::to_le_bytes);
        let [a, b, c, d, ..] = keccak256(input.as_flattened());
        u64::from(u32::from_le_bytes([a, b, c, d])).is_multiple_of(one_in)
    }

    /// Refuses a request for Izar's duties before the fork, which draws them again.
    pub(super) fn check_duties_are_drawn(&self, epoch: Epoch) -> Result<(), Rejection> {
        if self.is_izar_epoch(epoch) && !self.is_izar(self.head) {
            return Err(Rejection::BeforeIzar(epoch));
        }
        Ok(())
    }
}
