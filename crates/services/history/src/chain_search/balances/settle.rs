//! Splits the change in each of a cluster's balances into earnings and movements of stake
//! (deposits, withdrawals and consolidations). Does no I/O.
//!
//! Most changes are small enough to be ordinary rewards and penalties. Blocks and the deposit queue
//! are only used when that explanation isn't enough.

use std::collections::BTreeMap;

use hearth_beacon::ValidatorBalance;
use hearth_status::{Account, Interval, RewardRates, Settlement};
use hearth_types::ValidatorIndex;

use super::blocks::{BalanceInterval, Gap, OwnEvents};
use super::queues::takes_requests;
use super::{ChainFacts, MAX_BLOCKS, Reading};
use crate::history::Balances;

/// The breakdown of each validator's balance change.
pub(super) type Parts = BTreeMap<ValidatorIndex, Settlement>;

/// How far the attempt to explain the change between two readings got.
pub(super) enum Progress {
    Known(Parts),
    /// The change can't be explained, and waiting won't help.
    Unknown,
    /// More data is needed, such as blocks or payloads from the interval.
    Waits,
    /// Stake was added, and the deposit queue may show how much.
    NeedsDeposits,
}

impl ChainFacts {
    /// Tries to break down each validator's balance change from `last` to `new`.
    pub(super) fn settle(&self, last: &Balances, new: &Reading) -> Progress {
        let between = BalanceInterval { from: self.slot_of(last), to: new.slot };
        let epoch = self.spec.epoch_of(new.slot);

        // The result if data is missing. There's no point in waiting if the interval is too long.
        let incomplete = if is_too_long(between) { Progress::Unknown } else { Progress::Waits };
        if self.spec.is_izar(new.slot) {
            return self.settle_after_izar(last, new, incomplete);
        }

        let Some(rates) = self.rates().or_else(|| {
            // Rates don't matter until a validator is active, and no committees are read before
            // then to estimate them from. So any rates will do.
            new.found.values().all(|it| !it.earns).then(|| RewardRates::new(&self.spec, 1))
        }) else {
            return incomplete;
        };

        // Try without blocks first, unless there's a reason to expect a proposal or a withdrawal.
        let is_in_blocks =
            self.blocks.validators(between).any(|validator| new.found.contains_key(&validator));
        let expects_withdrawal = new.found.values().any(takes_requests)
            && last.earliest_withdrawal.is_some_and(|earliest| earliest <= epoch);
        let needs_blocks = is_in_blocks || (expects_withdrawal && !is_too_long(between));
        if !needs_blocks && let Some(parts) = self.divide(rates, last, new, None) {
            return Progress::Known(parts);
        }

        // Otherwise, use all blocks in the interval. An unexplained change may just mean that the
        // sync committee isn't known yet: after a start, it's read an epoch after the balances.
        let lacks_committee = !self.committees.contains_key(&self.sync_period(epoch));
        match self.blocks.events(between).map(|events| self.divide(rates, last, new, Some(&events)))
        {
            Ok(Some(parts)) if new.deposits.is_none() && has_estimated_deposit(&parts) => {
                Progress::NeedsDeposits
            }
            Ok(Some(parts)) => Progress::Known(parts),
            Ok(None) if lacks_committee => incomplete,
            Err(Gap::Block(_) | Gap::Payload(..)) => incomplete,
            Ok(None) | Err(Gap::Unavailable) => Progress::Unknown,
        }
    }

    /// Breaks down each validator's balance change. `blocks` has the events from all blocks in the
    /// interval, if they were read. Returns `None` if any validator's change can't be explained.
    fn divide(
        &self,
        rates: RewardRates,
        last: &Balances,
        new: &Reading,
        blocks: Option<&OwnEvents>,
    ) -> Option<Parts> {
        let between = BalanceInterval { from: self.slot_of(last), to: new.slot };
        let [from, to] = [between.from, between.to].map(|slot| self.spec.epoch_of(slot));
        let epochs = to.get().saturating_sub(from.get());
        let may_miss_withdrawal = last.earliest_withdrawal.is_none_or(|earliest| earliest <= to);

        let part = |validator: ValidatorIndex, now: &ValidatorBalance| {
            let Some(&before) = last.validators.get(&validator) else {
                return Some(Settlement::for_new_validator(now.balance, now.earns));
            };

            let after = account(now);
            let interval = Interval { epochs, sync_places: self.sync_places(validator, between) };
            let Some(blocks) = blocks else {
                // Without blocks, a small requested withdrawal could go unnoticed.
                let is_estimate = may_miss_withdrawal && takes_requests(now);
                return Some(Settlement {
                    is_estimate,
                    ..rates.settle(before, &after, interval, None)?
                });
            };

            // Use the credited deposit if it's known and fits, and otherwise settle without it.
            let blocks = blocks.get(&validator).copied().unwrap_or_default();
            let deposited = new.deposits.as_ref().and_then(|all| all.get(&validator));
            deposited
                .and_then(|deposited| {
                    rates.settle_with_deposit(before, *deposited, &after, interval, &blocks)
                })
                .or_else(|| rates.settle(before, &after, interval, Some(&blocks)))
        };

        new.found
            .iter()
            .map(|(validator, now)| Some((*validator, part(*validator, now)?)))
            .collect()
    }

    /// The most places that `validator` had in any sync committee during the interval. Returns
    /// `None` if one of those committees isn't known.
    fn sync_places(
        &self,
        validator: ValidatorIndex,
        BalanceInterval { from, to }: BalanceInterval,
    ) -> Option<u64> {
        let [first, last] = [from, to].map(|slot| self.sync_period(self.spec.epoch_of(slot)));
        let mut most = 0;
        for period in first..=last {
            most = most.max(self.committees.get(&period)?.get(&validator).copied().unwrap_or(0));
        }
        Some(most)
    }
}

fn has_estimated_deposit(parts: &Parts) -> bool {
    parts.values().any(|part| part.is_estimate && part.deposited.get() > 0)
}

pub(super) const fn is_too_long(BalanceInterval { from, to }: BalanceInterval) -> bool {
    to.get().saturating_sub(from.get()) > MAX_BLOCKS
}

const fn account(found: &ValidatorBalance) -> Account {
    let ValidatorBalance {
        balance, effective_balance: effective, credentials, earns, slashed, ..
    } = *found;
    Account { balance, effective, credentials, earns, slashed }
}
