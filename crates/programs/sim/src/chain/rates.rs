//! Amounts of rewards and penalties.
//!
//! Source: consensus-specs, altair/beacon-chain.md, "Rewards and penalties".

use hearth_types::{ACTIVATION_BALANCE_GWEI, AttestationReward, GWEI_PER_ETH, Gwei};

use super::Chain;

/// Mainnet's stake of 36 million ETH, counted in validators of 32 ETH.
const MAINNET_VALIDATORS: u64 = 1_125_000;
/// The base reward per ETH and epoch at that stake, in Gwei.
const MAINNET_BASE_REWARD: u64 = 337;
const MAINNET_SLOT_MS: u64 = 12_000;
const MAINNET_EPOCH_MS: u64 = 32 * MAINNET_SLOT_MS;

impl Chain {
    /// Makes a block, and an hour of attestations, worth about as much as on mainnet. Call this
    /// after [`Self::with_all_duties`] or [`Self::with_blocks_every`], because they replace the
    /// preset.
    ///
    /// Shorter epochs get a lower reward factor, and shorter slots get more validators. Both values
    /// are in the spec, so a node computes the same amounts. The base reward is a whole number of
    /// Gwei, so epochs shorter than a second pay too much.
    #[must_use]
    pub fn with_mainnet_amounts(mut self) -> Self {
        let rounded = |amount: u64, unit: u64| (amount.saturating_add(unit / 2) / unit).max(1);
        let epoch_ms = self.spec.slot_ms() * self.spec.slots_per_epoch();
        let base = rounded(MAINNET_BASE_REWARD * epoch_ms, MAINNET_EPOCH_MS);
        let stake = ACTIVATION_BALANCE_GWEI
            .saturating_mul(MAINNET_VALIDATORS * MAINNET_SLOT_MS / self.spec.slot_ms());
        let factor = rounded(base.saturating_mul(stake.isqrt()), GWEI_PER_ETH);

        self.spec.preset.base_reward_factor = factor;
        // The stake at which the rounded factor gives exactly that base reward.
        self.spec.preset.genesis_validators =
            (factor * GWEI_PER_ETH / base).saturating_pow(2) / ACTIVATION_BALANCE_GWEI;
        self
    }
}

/// Rewards of a chain, in Gwei.
pub(crate) struct Rates {
    /// The base reward per ETH and epoch.
    base: u64,
    /// Whether rewards grow with the effective balance. A small chain counts each validator as 32
    /// ETH in its total stake, so it does the same for rewards.
    follow_stake: bool,
    /// The reward per slot for one place in the sync committee.
    pub(crate) sync_message: i64,
    /// The reward for proposing a block.
    pub(crate) block: i64,
}

impl Rates {
    pub(crate) fn for_chain(chain: &Chain) -> Self {
        let preset = chain.spec.preset;
        let total = ACTIVATION_BALANCE_GWEI.saturating_mul(chain.active().max(1));
        let base = preset.base_reward_factor * GWEI_PER_ETH / total.isqrt();
        let in_slot = base.saturating_mul(total / GWEI_PER_ETH) / chain.spec.slots_per_epoch();

        // The spec's weights are out of 64: 2 for the sync committee, and 8 for the proposer.
        Self {
            base,
            follow_stake: preset.genesis_validators > 0,
            sync_message: signed(in_slot * 2 / 64 / preset.sync_committee_size.max(1)),
            block: signed(in_slot * 8 / 64),
        }
    }

    /// Reward or penalty of an epoch for a validator with this effective balance.
    pub(crate) fn attestation(&self, stake: Gwei, has_attested: bool) -> AttestationReward {
        let stake = if self.follow_stake { stake.get() } else { ACTIVATION_BALANCE_GWEI };
        // The spec's weights for source, target and head, out of 64. A missed head has no penalty.
        let weights = if has_attested { [14, 26, 14] } else { [-14, -26, 0] };
        let [source, target, head] =
            weights.map(|weight| signed(stake / GWEI_PER_ETH * self.base) * weight / 64);
        AttestationReward { source, target, head, inactivity: 0 }
    }
}

fn signed(gwei: u64) -> i64 {
    i64::try_from(gwei).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::{ChainSpec, ForkName, Root, UnixMillis};

    use super::*;

    #[test]
    fn year_outage_and_block_are_worth_as_much_as_on_mainnet_at_any_pace() {
        for (slot_ms, slots) in
            [(3_000, 1), (1_000, 1), (500, 4), (2_000, 2), (12_000, 32), (60_000, 64)]
        {
            let forks = chain_spec(ForkName::Fulu, slots).forks;
            let spec =
                ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), slot_ms, slots, forks)
                    .unwrap();
            let rates = Rates::for_chain(&Chain::new(spec, Vec::new()).with_mainnet_amounts());
            let daily = |ether: u64, has_attested| {
                let gwei = rates.attestation(Gwei::new(ether * GWEI_PER_ETH), has_attested).total();
                gwei as f64 / 1e9 * 86_400_000.0 / (slot_ms * slots) as f64
            };
            for (name, found, expected) in [
                ("yearly rate", daily(32, true) * 365.0 / 32.0, 0.022..0.028),
                ("yearly rate of a large stake", daily(640, true) * 365.0 / 640.0, 0.022..0.028),
                ("day offline", daily(32, true) - daily(32, false), 0.003..0.0045),
                ("block", rates.block as f64 / 1e9, 0.015..0.13),
            ] {
                assert!(
                    expected.contains(&found),
                    "{name} with {slots} slots of {slot_ms} ms: {found}"
                );
            }
        }
    }
}
