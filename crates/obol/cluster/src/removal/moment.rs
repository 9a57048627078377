//! Picks a moment at which taking the keys out of the old client doesn't cost a block that's
//! already scheduled.

use std::time::{Duration, Instant};

use hearth_beacon::BeaconNodes;
use hearth_types::{ProposerDuty, Slot, UnixMillis, ValidatorPubkey};

use super::error::RemovalError;

/// How long a [`NoBlockAhead`] is valid.
const LIFETIME: Duration = Duration::from_secs(60);

/// Proof that none of these validators proposes as far ahead as proposers are known.
#[derive(Debug)]
pub struct NoBlockAhead {
    validators: Vec<ValidatorPubkey>,
    seen_at: Instant,
}

/// Checks the proposers of the rest of this epoch, and of the next one.
pub async fn no_block_ahead(
    beacon: &BeaconNodes,
    validators: &[ValidatorPubkey],
    now: UnixMillis,
) -> Result<NoBlockAhead, RemovalError> {
    let slot = beacon.spec().slot_at(now).unwrap_or(Slot::new(0));
    let epoch = beacon.spec().epoch_of(slot);

    let mut duties = Vec::new();
    for epoch in [epoch, epoch.next()] {
        if !beacon.spec().has_bls_duties_in(epoch) {
            break;
        }
        let of_epoch = beacon.proposer_duties(epoch).await;
        duties.extend(of_epoch.map_err(|error| RemovalError::BlocksUnknown(error.to_string()))?);
    }
    NoBlockAhead::among(&duties, validators, slot)
}

impl NoBlockAhead {
    pub(super) fn among(
        duties: &[ProposerDuty],
        validators: &[ValidatorPubkey],
        now: Slot,
    ) -> Result<Self, RemovalError> {
        let ahead = duties.iter().filter(|it| it.slot >= now && validators.contains(&it.pubkey));
        match ahead.max_by_key(|duty| duty.slot) {
            Some(last) => Err(RemovalError::BlockAhead { validator: last.pubkey, slot: last.slot }),
            None => Ok(Self { validators: validators.to_vec(), seen_at: Instant::now() }),
        }
    }

    /// Fails unless this is a recent proof for all of these validators.
    pub(super) fn check(self, validators: &[ValidatorPubkey]) -> Result<(), RemovalError> {
        let is_complete = validators.iter().all(|it| self.validators.contains(it));
        if is_complete && self.seen_at.elapsed() <= LIFETIME {
            return Ok(());
        }
        Err(RemovalError::BlocksUnknown("the list of proposers is out of date".to_owned()))
    }
}
