//! Balance and earnings of a cluster's validators, and their next special duties.
//!
//! Amounts are in Gwei of the beacon chain. [`Coin`] converts them to the currency of the network.
//! Tips of blocks are not included: they go to the fee recipient, and the beacon chain does not
//! know them.

pub use hearth_model::money::REAL_MONEY_WARNING;
use hearth_types::{Gwei, Slot};
use serde::{Deserialize, Serialize};

/// 10^9: the number of billionths in a coin, and of Gwei in an ether.
const NANO: u64 = 1_000_000_000;
/// Exact amounts have up to 14 decimals, which is what one Gwei needs when it's expressed in GNO.
const EXACT_UNITS_PER_COIN: u128 = 100_000_000_000_000;
/// A thousandth of a coin, in billionths. Amounts of at least this size are rounded to four
/// decimals.
const FOUR_DECIMALS: u128 = 1_000_000;

/// Currency of a network's stake.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Coin {
    pub symbol: String,
    /// Gwei of the beacon chain in one coin.
    pub gwei: u64,
}

impl Default for Coin {
    /// Ether.
    fn default() -> Self {
        Self { symbol: "ETH".into(), gwei: NANO }
    }
}

impl Coin {
    /// Currency of the network with this name. On Gnosis and Chiado, a validator with a balance of
    /// 32 has one GNO.
    ///
    /// Source: docs.gnosischain.com, "There are 32 mGNO to each GNO".
    pub fn for_network(network: &str) -> Self {
        match network {
            "gnosis" | "chiado" => Self { symbol: "GNO".into(), gwei: 32 * NANO },
            _ => Self::default(),
        }
    }

    /// Formats an amount with at most four decimals, such as `32.0214 ETH`. An amount below a
    /// thousandth gets two significant digits instead.
    pub fn amount(&self, gwei: u64) -> String {
        format!("{} {}", self.number(gwei, four_decimals), self.symbol)
    }

    /// Formats an estimate with one significant digit, such as `0.00002 ETH`.
    pub fn estimate(&self, gwei: u64) -> String {
        format!("{} {}", self.number(gwei, |nano| last_digit(nano, 1)), self.symbol)
    }

    /// Formats an amount with all its decimals, such as `1.5 ETH`. Used for deposits.
    pub fn exact(&self, gwei: u64) -> String {
        let gwei = u128::from(gwei);
        let one = u128::from(self.gwei.max(1));
        let decimals = format!(".{:014}", gwei % one * EXACT_UNITS_PER_COIN / one);
        format!(
            "{}{} {}",
            gwei / one,
            decimals.trim_end_matches('0').trim_end_matches('.'),
            self.symbol
        )
    }

    /// Formats a gain or loss with a sign and no symbol, such as `+0.016`.
    pub fn change(&self, gwei: i64) -> String {
        let number = self.number(gwei.unsigned_abs(), four_decimals);
        format!("{}{number}", if gwei < 0 { "-" } else { "+" })
    }

    /// Formats `gwei` as a decimal number of coins. `unit` is given the amount, and returns the
    /// multiple to round it to. Both are in billionths of a coin.
    fn number(&self, gwei: u64, unit: impl Fn(u128) -> u128) -> String {
        let one = u128::from(NANO);
        let nano = u128::from(gwei) * one / u128::from(self.gwei.max(1));

        let unit = unit(nano);
        let rounded = (nano + unit / 2) / unit * unit;

        let whole = rounded / one;
        let rest = format!("{:09}", rounded % one);
        match rest.trim_end_matches('0') {
            "" => whole.to_string(),
            decimals => format!("{whole}.{decimals}"),
        }
    }
}

/// The rounding unit for [`Coin::amount`]: the fourth decimal, or the second significant digit of a
/// small amount.
const fn four_decimals(nano: u128) -> u128 {
    if nano >= FOUR_DECIMALS { FOUR_DECIMALS / 10 } else { last_digit(nano, 2) }
}

/// Returns the place value of the last digit that is kept when `number` is rounded to this many
/// significant digits. For example, it's 100 for 12,345 and 3 digits.
const fn last_digit(number: u128, digits: u32) -> u128 {
    match number.checked_ilog10() {
        Some(log) => 10_u128.pow((log + 1).saturating_sub(digits)),
        None => 1,
    }
}

/// Balance and earnings of a cluster's validators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct EarningsView {
    /// Balance of all validators in Gwei; `None` until a beacon node has reported it.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub balance: Option<Gwei>,
    /// Time of that balance.
    pub at_ms: u64,
    /// Last 24 hours.
    pub day: Earned,
    /// Last 7 days.
    pub week: Earned,
    /// Everything since [`Self::since_ms`].
    pub total: Earned,
    /// Time of the first known balance.
    pub since_ms: u64,
    /// Blocks that were missed in the last 7 days.
    pub missed_blocks: u32,
    /// Cost of missed duties; `None` until it is known.
    pub miss: Option<MissCost>,
    /// Balance and earnings of the week in a few words, such as `32.0214 ETH, +0.016 this week`.
    /// Empty until the balance is known.
    pub headline: String,
    /// The week in a sentence. Empty until the balance is known.
    pub sentence: String,
    /// The final payouts of exited validators, as far as this node has read the blocks with them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub paid_back: Option<PaidBack>,
    /// The cluster's first block. Only set if this node has followed the validators since before
    /// their activation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub first_block: Option<FirstBlock>,
}

/// Stake that the chain has paid out after exits.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PaidBack {
    #[cfg_attr(test, ts(type = "string"))]
    pub gwei: Gwei,
    /// The address that was paid. `None` if the validators have different withdrawal addresses.
    pub address: Option<String>,
    /// Time of the latest payout.
    pub at_ms: u64,
    /// Whether the sum is incomplete: another validator's stake has left, but this node hasn't seen
    /// a payout for it. Defaults to false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub partial: Option<bool>,
    /// Amount and address, in a sentence.
    pub sentence: String,
}

/// First block of a cluster's validators on the chain.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FirstBlock {
    #[cfg_attr(test, ts(type = "string"))]
    pub slot: Slot,
    pub at_ms: u64,
    /// What the proposer earned in that epoch, not counting tips. `None` if it's unknown.
    #[cfg_attr(test, ts(type = "string | null"))]
    pub gwei: Option<Gwei>,
}

/// Earnings of a period.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct Earned {
    /// Rewards minus penalties in Gwei.
    pub gwei: i64,
    /// Stake that left without a withdrawal, such as by a consolidation, in Gwei. It isn't a loss.
    #[cfg_attr(test, ts(type = "string"))]
    pub moved: Gwei,
    /// Stake that was paid to the withdrawal address, in Gwei. It isn't a loss.
    #[cfg_attr(test, ts(type = "string"))]
    pub withdrawn: Gwei,
    /// Stake that was deposited, in Gwei. It isn't a gain.
    #[cfg_attr(test, ts(type = "string"))]
    pub deposited: Gwei,
    /// The number of hours whose earnings are unknown. The sums don't include them.
    pub unknown_hours: u32,
    /// Whether some rewards couldn't be separated exactly from changes in stake.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub estimated: Option<bool>,
}

/// Estimated cost of a missed duty in Gwei: its reward, and the penalty if there is one.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct MissCost {
    /// Attestation of one validator, with the mean effective balance of the cluster's validators.
    #[cfg_attr(test, ts(type = "string"))]
    pub attestation: Gwei,
    /// Block, without its tips.
    #[cfg_attr(test, ts(type = "string"))]
    pub block: Gwei,
    /// Sync committee message.
    #[cfg_attr(test, ts(type = "string"))]
    pub sync_message: Gwei,
}

/// Upcoming duties that are rare, which a restart should avoid.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct UpcomingDuties {
    /// Time of the next block; `None` if none is assigned. The chain assigns blocks one or two
    /// epochs ahead.
    pub block_ms: Option<u64>,
    /// Average time between two blocks of the cluster's validators; `None` if it is not known.
    pub block_every_ms: Option<u64>,
    /// Current or next sync committee with validators of the cluster.
    pub sync_committee: Option<SyncCommitteeTerm>,
    /// The end of the last sync committee period whose members are known, or `None` if none are.
    pub sync_known_until_ms: Option<u64>,
}

/// Term of a sync committee.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SyncCommitteeTerm {
    pub from_ms: u64,
    pub until_ms: u64,
    /// How many of the cluster's validators are members.
    pub validators: u32,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stake_of_a_gnosis_validator_is_one_gno() {
        for (network, amount, change) in [
            ("mainnet", "32 ETH", "+0.032"),
            ("gnosis", "1 GNO", "+0.001"),
            ("chiado", "1 GNO", "+0.001"),
        ] {
            let coin = Coin::for_network(network);
            assert_eq!(
                (coin.amount(32 * NANO).as_str(), coin.change(32_000_000).as_str()),
                (amount, change)
            );
        }
    }

    #[test]
    fn change_has_a_sign() {
        let ether = Coin::default();
        let shown = [16_000_000, 0, -15_839, i64::MIN].map(|gwei| ether.change(gwei));
        assert_eq!(shown, ["+0.016", "+0", "-0.000016", "-9223372036.8548"]);
    }
}
