//! Validators that are added after genesis. They only attest between their activation and their
//! exit.

use std::ops::Range;

use hearth_crypto::PublicKey;
use hearth_types::{Epoch, ValidatorIndex, ValidatorPubkey};

use super::Chain;

impl Chain {
    /// Adds a validator with the next index and no duties yet. Does nothing if `pubkey` isn't a
    /// valid public key.
    pub(crate) fn admit(&mut self, pubkey: ValidatorPubkey) {
        let Ok(key) = PublicKey::from_bytes(pubkey.as_bytes()) else { return };
        let index = ValidatorIndex::new(self.validators.len() as u64);
        self.validators.push(key);
        self.pubkeys.push(pubkey);
        self.indexes.insert(pubkey, index);
        self.assign_duties(index, Epoch::FAR_FUTURE..Epoch::FAR_FUTURE);
    }

    pub(crate) fn newcomers(&self) -> Vec<ValidatorIndex> {
        self.newcomers.keys().copied().collect()
    }

    /// Gives a validator duties only in these epochs.
    pub fn assign_duties(&mut self, newcomer: ValidatorIndex, epochs: Range<Epoch>) {
        self.newcomers.insert(newcomer, epochs);
    }

    /// Epochs in which a validator attests.
    pub fn active_epochs(&self, validator: ValidatorIndex) -> Range<Epoch> {
        self.newcomers.get(&validator).cloned().unwrap_or(Epoch::new(0)..Epoch::FAR_FUTURE)
    }

    pub(crate) fn has_duties(&self, validator: ValidatorIndex, epoch: Epoch) -> bool {
        self.active_epochs(validator).contains(&epoch)
            && self.key_in(validator, epoch).is_some()
            && self.is_drawn(validator, epoch)
    }
}
