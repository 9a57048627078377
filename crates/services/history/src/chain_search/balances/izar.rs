//! Works out earnings from Izar on. Does no I/O.
//!
//! Most validators then attest rarely, for a reward that is scaled up to match, and no endpoint
//! gives the rates. So nothing is estimated: earnings are the change in balance plus the
//! withdrawals, and unknown if that's too much for rewards and penalties. This follows drafts.

use hearth_beacon::ValidatorBalance;
use hearth_status::Settlement;
use hearth_types::{Epoch, GWEI_PER_ETH, Gwei, ValidatorIndex};

use super::blocks::{BalanceInterval, Gap, OwnEvents};
use super::queues::takes_requests;
use super::settle::{Parts, Progress, is_too_long};
use super::{ChainFacts, Reading};
use crate::history::Balances;

/// Rewards and penalties between two readings stay below this. A deposit is at least twice as much.
const MAX_CHANGE_GWEI: u64 = GWEI_PER_ETH / 2;
/// Over a longer time than this, the node may have been off and may not know of every duty.
const MAX_OBSERVED_EPOCHS: u64 = 2;

impl ChainFacts {
    /// Like `settle`, for a `new` reading from Izar on. `incomplete` is the result while blocks are
    /// missing.
    pub(super) fn settle_after_izar(
        &self,
        last: &Balances,
        new: &Reading,
        incomplete: Progress,
    ) -> Progress {
        let between = BalanceInterval { from: self.slot_of(last), to: new.slot };
        let to = self.spec.epoch_of(new.slot);
        let may_have_request = last.earliest_withdrawal.is_none_or(|earliest| earliest <= to);

        // Izar's blocks are large, so they're only read if a withdrawal could be hidden.
        let is_in_blocks =
            self.blocks.validators(between).any(|validator| new.found.contains_key(&validator));
        let expects_withdrawal = may_have_request
            && last.earliest_withdrawal.is_some()
            && new.found.values().any(takes_requests)
            && !is_too_long(between);
        if !is_in_blocks && !expects_withdrawal {
            let was_idle = self.was_idle(self.spec.epoch_of(between.from), to);
            let parts = divide(last, new, |_, before, now| {
                let earned = gain_without_sweep(before, now, was_idle)?;
                let is_estimate = may_have_request && takes_requests(now);
                Some(Settlement { earned, is_estimate, ..Settlement::default() })
            });
            if let Some(parts) = parts {
                return Progress::Known(parts);
            }
        }

        match self.blocks.events(between) {
            Ok(events) => {
                let part =
                    |validator, before, now: &_| with_blocks(validator, before, now, &events);
                divide(last, new, part).map_or(Progress::Unknown, Progress::Known)
            }
            Err(Gap::Block(_) | Gap::Payload(..)) => incomplete,
            Err(Gap::Unavailable) => Progress::Unknown,
        }
    }

    /// Whether no attestation was rewarded between the starts of these epochs.
    fn was_idle(&self, from: Epoch, to: Epoch) -> bool {
        // An attestation is rewarded at the end of the following epoch.
        let first_rewarded = from.saturating_sub(1);

        to <= from.saturating_add(MAX_OBSERVED_EPOCHS)
            && !self.spec.has_bls_duties_in(first_rewarded)
            && self.attested_in < Some(first_rewarded)
    }
}

/// Applies `part` to each validator and its earlier balance. Returns `None` if it fails for any.
fn divide(
    last: &Balances,
    new: &Reading,
    part: impl Fn(ValidatorIndex, Gwei, &ValidatorBalance) -> Option<Settlement>,
) -> Option<Parts> {
    let mut parts = Parts::new();
    for (validator, now) in &new.found {
        let settlement = match last.validators.get(validator) {
            Some(before) => part(*validator, *before, now)?,
            None => Settlement::for_new_validator(now.balance, now.earns),
        };
        parts.insert(*validator, settlement);
    }
    Some(parts)
}

/// The rise in a balance, unless the withdrawal sweep may have hidden a part of it. The sweep
/// leaves exactly the effective balance, to which later rewards add.
fn gain_without_sweep(before: Gwei, now: &ValidatorBalance, was_idle: bool) -> Option<i64> {
    let gain = now.balance.get().checked_sub(before.get())?;
    let excess = now.balance.get().checked_sub(now.effective_balance.get());
    let may_be_swept = match gain {
        0 => excess == Some(0) && now.earns && !was_idle,
        _ => excess.is_some_and(|excess| excess < MAX_CHANGE_GWEI),
    };
    if may_be_swept || gain >= MAX_CHANGE_GWEI {
        return None;
    }

    i64::try_from(gain).ok()
}

fn with_blocks(
    validator: ValidatorIndex,
    before: Gwei,
    now: &ValidatorBalance,
    events: &OwnEvents,
) -> Option<Settlement> {
    let withdrawn = events.get(&validator).copied().unwrap_or_default().withdrawn;
    let earned =
        now.balance.get().checked_add(withdrawn.get())?.checked_signed_diff(before.get())?;

    let is_slashing = now.slashed && earned < 0;
    if earned.unsigned_abs() >= MAX_CHANGE_GWEI && !is_slashing {
        return None;
    }
    Some(Settlement { earned, withdrawn, ..Settlement::default() })
}
