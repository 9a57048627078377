//! Works out a validator's earnings from its balances at two points in time.
//!
//! Rewards and penalties are earnings, whereas withdrawals and deposits only move stake. The two
//! balances are usually enough, because a small change can be explained by rewards and penalties.
//! If a change is too large for that, or could hide a withdrawal, the caller has to read the blocks
//! in the interval.
//!
//! Source: consensus-specs, altair/beacon-chain.md, "Rewards and penalties";
//! electra/beacon-chain.md, `get_expected_withdrawals`, `process_pending_deposits`,
//! `queue_excess_active_balance`.

mod text;

use hearth_api::earnings::MissCost;
use hearth_types::{ACTIVATION_BALANCE_GWEI, ChainSpec, GWEI_PER_ETH, Gwei};

pub(crate) use text::describe_earnings;

/// `MAX_EFFECTIVE_BALANCE_ELECTRA`: the chain withdraws everything above it if rewards compound.
pub(crate) const COMPOUNDING_STAKE: u64 = 2_048 * GWEI_PER_ETH;

/// The weights below are fractions of a base reward, with this denominator.
const WEIGHT_DENOMINATOR: u64 = 64;
/// The reward for a correct and timely attestation: source, target and head.
const ATTESTATION_WEIGHT: u64 = 14 + 26 + 14;
/// The penalty for a missed attestation: source and target.
const PENALTY_WEIGHT: u64 = 14 + 26;
/// The sync committee's share of all rewards.
const SYNC_REWARD_WEIGHT: u64 = 2;
/// The proposers' share of all rewards.
const PROPOSER_WEIGHT: u64 = 8;

/// In an inactivity leak, a validator is assumed to lose at most `1 / MAX_LEAK_DIVISOR` of its
/// stake per epoch. The penalty grows over time, and reaches that level after two months.
pub(crate) const MAX_LEAK_DIVISOR: u64 = 1_024;
/// The factor by which real rewards may exceed the computed rates, which rest on an estimate of the
/// active validators.
const TOLERANCE: u64 = 2;
/// The largest requested withdrawal that may be mistaken for a penalty, if the node has read
/// neither its block nor the request.
const MAX_UNNOTICED_WITHDRAWAL: u64 = GWEI_PER_ETH / 100;

/// A chain's reward rates, in Gwei.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct RewardRates {
    /// Base reward of an epoch for each ether of effective balance.
    base: u64,
    /// Reward of a sync committee message. Its penalty is the same.
    sync_message: u64,
    /// The reward for proposing a block.
    block: u64,
    slots_per_epoch: u64,
    /// Estimated effective balance of all active validators.
    total: u64,
}

/// A validator's state at the end of an interval.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Account {
    /// Balance.
    pub balance: Gwei,
    /// Effective balance.
    pub effective: Gwei,
    /// First byte of the withdrawal credentials: 2 if rewards compound, 0 without a withdrawal
    /// address.
    pub credentials: u8,
    /// Whether the validator can get rewards and penalties.
    pub earns: bool,
    /// Whether it was slashed.
    pub slashed: bool,
}

/// Time between two balances of a validator.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Interval {
    /// The number of epoch boundaries in the interval.
    pub epochs: u64,
    /// How many seats the validator has in the sync committee, or `None` if that's unknown.
    pub sync_places: Option<u64>,
}

/// What the blocks of an interval say about a validator.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct InBlocks {
    /// The sum of the validator's withdrawals.
    pub withdrawn: Gwei,
    /// Whether the validator proposed any of the blocks.
    pub proposed: bool,
}

/// The breakdown of a balance change: `after = before + earned - withdrawn - moved + deposited`.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Settlement {
    /// Rewards minus penalties, in Gwei.
    pub earned: i64,
    /// Stake that blocks paid to the withdrawal address.
    pub withdrawn: Gwei,
    /// Stake that left the balance in another way, as by a consolidation.
    pub moved: Gwei,
    /// Stake that was added to the balance.
    pub deposited: Gwei,
    /// Whether the breakdown is an estimate. Its sum is always exact.
    pub is_estimate: bool,
}

impl Settlement {
    /// A validator's first balance counts as its deposit. If it already `earns`, that includes some
    /// rewards.
    pub fn for_new_validator(balance: Gwei, earns: bool) -> Self {
        Self { deposited: balance, is_estimate: earns, ..Self::default() }
    }
}

impl RewardRates {
    /// Computes the rates for a chain with this many active validators. The number of genesis
    /// validators is used as a minimum.
    ///
    /// Each validator is assumed to have 32 ETH, because no endpoint returns the total effective
    /// balance. If they have more, real rewards are lower than these rates: by a third at an
    /// average of 72 ETH.
    pub fn new(spec: &ChainSpec, validators: u64) -> Self {
        let total = validators
            .max(spec.preset.genesis_validators)
            .max(1)
            .saturating_mul(ACTIVATION_BALANCE_GWEI);
        let base = GWEI_PER_ETH.saturating_mul(spec.preset.base_reward_factor) / total.isqrt();
        let base_per_slot = base.saturating_mul(total / GWEI_PER_ETH) / spec.slots_per_epoch();
        Self {
            base,
            sync_message: weighted(base_per_slot, SYNC_REWARD_WEIGHT)
                / spec.preset.sync_committee_size.max(1),
            block: weighted(base_per_slot, PROPOSER_WEIGHT),
            slots_per_epoch: spec.slots_per_epoch(),
            total,
        }
    }

    /// The average number of slots between two proposals, for validators with this total effective
    /// balance. Returns `None` if that balance is zero.
    pub fn slots_between_blocks(&self, effective: Gwei) -> Option<u64> {
        self.total.checked_div(effective.get()).map(|slots| slots.max(1))
    }

    /// Cost of missed duties for a validator with this effective balance: the lost reward and the
    /// penalty.
    pub fn miss_cost(&self, effective: Gwei) -> MissCost {
        let lost = ATTESTATION_WEIGHT + PENALTY_WEIGHT;
        MissCost {
            attestation: Gwei::new(weighted(self.base_reward(effective), lost)),
            block: Gwei::new(self.block),
            sync_message: Gwei::new(self.sync_message.saturating_mul(2)),
        }
    }

    /// Breaks down the change from the balance `before` to the one in `after`.
    ///
    /// `blocks` summarizes all blocks of the interval, if the caller has read them. It must be
    /// given if the validator proposed one of them.
    ///
    /// Returns `None` if the change can't be explained. If `blocks` was `None`, the caller should
    /// read the blocks and try again.
    ///
    /// If stake was deposited, or left in some other way than by a withdrawal, the earnings are an
    /// estimate, and the rest of the change is counted as stake.
    pub fn settle(
        &self,
        before: Gwei,
        after: &Account,
        interval: Interval,
        blocks: Option<&InBlocks>,
    ) -> Option<Settlement> {
        let (gain, loss) = self.max_gain_and_loss(after, interval);
        let change = signed(after.balance.get()).saturating_sub(signed(before.get()));
        let Some(InBlocks { withdrawn, proposed }) = blocks.copied() else {
            let is_ordinary =
                (-loss..=gain).contains(&change) && !may_hide_withdrawal(before, after, gain, loss);
            return is_ordinary.then_some(Settlement { earned: change, ..Settlement::default() });
        };

        let earned = change.saturating_add(signed(withdrawn.get()));
        // Allow half an ether for proposals. Blocks earn far less than that, and a deposit is at
        // least twice as much.
        let max_earned =
            if proposed { gain.saturating_add(signed(GWEI_PER_ETH / 2)) } else { gain };
        // An exited validator still gets the rewards of its last duties.
        let is_final_reward = !after.earns && earned.unsigned_abs() < GWEI_PER_ETH / 2;
        if is_final_reward
            || (lowest_plausible_earnings(before, after, interval, gain, loss)..=max_earned)
                .contains(&earned)
        {
            return Some(Settlement { earned, withdrawn, ..Settlement::default() });
        }

        // Rewards and penalties don't explain the change, unless the validator is in a sync
        // committee that the caller doesn't know about.
        if after.earns && interval.sync_places.is_none() {
            return None;
        }

        // Stake has moved. Assume that the validator earned its normal rewards, and count the rest
        // as stake that came in or went out.
        let estimated_earnings =
            gain / signed(TOLERANCE) + if proposed { signed(self.block) } else { 0 };
        let moved = earned.saturating_sub(estimated_earnings);
        let moved_out = if moved < 0 { moved.unsigned_abs() } else { 0 };
        let deposited = Gwei::new(u64::try_from(moved).unwrap_or(0));
        // Before the activation, the whole gain is a deposit.
        let is_estimate = after.earns || moved_out > 0;
        Some(Settlement {
            earned: estimated_earnings,
            withdrawn,
            moved: Gwei::new(moved_out),
            deposited,
            is_estimate,
        })
    }

    /// Like [`Self::settle`], for an interval whose deposits are known. Returns `None` if rewards
    /// and penalties don't explain the rest of the change.
    pub fn settle_with_deposit(
        &self,
        before: Gwei,
        deposited: Gwei,
        after: &Account,
        interval: Interval,
        blocks: &InBlocks,
    ) -> Option<Settlement> {
        let funded = Gwei::new(before.get().checked_add(deposited.get())?);
        let rest = self.settle(funded, after, interval, Some(blocks))?;
        (rest.deposited.get() == 0 && !rest.is_estimate).then_some(Settlement { deposited, ..rest })
    }

    /// The most that a validator can gain and lose in an interval, both as positive numbers. This
    /// leaves out proposals, slashings and inactivity leaks.
    fn max_gain_and_loss(
        &self,
        account: &Account,
        Interval { epochs, sync_places }: Interval,
    ) -> (i64, i64) {
        if !account.earns {
            return (0, 0);
        }
        let messages = self.sync_message.saturating_mul(self.slots_per_epoch);
        let sync = messages.saturating_mul(sync_places.unwrap_or(0));
        let base = self.base_reward(account.effective);
        let max_for_weight = |weight| {
            weighted(base, weight)
                .saturating_add(sync)
                .saturating_mul(epochs)
                .saturating_mul(TOLERANCE)
        };
        (signed(max_for_weight(ATTESTATION_WEIGHT)), signed(max_for_weight(PENALTY_WEIGHT)))
    }

    const fn base_reward(&self, effective: Gwei) -> u64 {
        self.base.saturating_mul(effective.get() / GWEI_PER_ETH)
    }
}

const fn weighted(whole: u64, weight: u64) -> u64 {
    whole.saturating_mul(weight) / WEIGHT_DENOMINATOR
}

fn signed(gwei: u64) -> i64 {
    i64::try_from(gwei).unwrap_or(i64::MAX)
}

/// Whether a withdrawal may have happened even though the balance barely changed.
///
/// The withdrawal sweep leaves the balance at a fixed limit. So it can only be hidden if the
/// earlier balance was near or above that limit, and the later one isn't far above it. A requested
/// withdrawal, which a compounding validator can make, can have any amount.
fn may_hide_withdrawal(before: Gwei, after: &Account, gain: i64, loss: i64) -> bool {
    if !after.earns {
        // Without rewards, any withdrawal shows up as a change in the balance.
        return false;
    }
    // Validators with `0x00` credentials have no withdrawals, and those with `0x02` compound.
    let sweep_limit = match after.credentials {
        0 => return false,
        2 if gain.saturating_add(loss) > signed(MAX_UNNOTICED_WITHDRAWAL) => return true,
        2 => signed(COMPOUNDING_STAKE),
        _ => signed(ACTIVATION_BALANCE_GWEI),
    };
    let was_above = signed(before.get()).saturating_add(gain).saturating_add(loss) >= sweep_limit;
    was_above && signed(after.balance.get()) <= sweep_limit.saturating_add(gain)
}

/// The lowest (most negative) earnings that penalties can explain.
fn lowest_plausible_earnings(
    before: Gwei,
    after: &Account,
    interval: Interval,
    gain: i64,
    loss: i64,
) -> i64 {
    if after.slashed {
        return i64::MIN;
    }
    // If the balance dropped from well above 32 ETH to about 32 ETH, stake was moved, so don't
    // allow for an inactivity leak. The chain also does this on a switch to compounding, when it
    // turns the excess balance into a pending deposit.
    let before = signed(before.get());
    let now = signed(after.balance.get());
    let stake = signed(ACTIVATION_BALANCE_GWEI);
    let at_stake = (stake.saturating_sub(loss)..=stake.saturating_add(gain)).contains(&now);
    if at_stake && before > stake.saturating_add(gain) {
        return -loss;
    }
    let leak = signed((after.effective.get() / MAX_LEAK_DIVISOR).saturating_mul(interval.epochs));
    loss.saturating_add(leak).saturating_neg()
}

#[cfg(test)]
mod tests;
