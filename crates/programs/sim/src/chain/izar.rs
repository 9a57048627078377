//! Izar's place in the chain. The simulation has none of its duties.

use hearth_types::{Epoch, Slot};

use super::{Chain, Rejection};

/// Refuses what has no BLS form, because it has one of Izar's signatures.
pub(super) fn bls_only<T>(signed: Option<T>) -> Result<T, Rejection> {
    signed.ok_or(Rejection::Elsewhere("kind of signature"))
}

impl Chain {
    /// The epoch from which Izar's rules apply, if it's scheduled.
    pub(crate) fn izar(&self) -> Option<Epoch> {
        self.spec.izar().map(|izar| izar.epoch)
    }

    pub(crate) fn is_izar(&self, slot: Slot) -> bool {
        self.izar().is_some_and(|izar| izar <= self.spec.epoch_of(slot))
    }
}
