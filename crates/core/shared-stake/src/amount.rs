//! Amounts in wei, and their division by parts.

use hearth_types::Gwei;
use serde::{Deserialize, Serialize};

pub(crate) const GWEI: u128 = 1_000_000_000;
/// One ETH in wei.
pub const ETH: u128 = GWEI * GWEI;
/// Sum of all parts.
pub const STAKE: Gwei = Gwei::new(32_000_000_000);
/// The deposit that sets the withdrawal address. The deposit contract accepts no smaller one.
pub const FIRST_DEPOSIT: Gwei = Gwei::new(1_000_000_000);
/// Anyone can afford to send less than this, so it puts no member's payment in doubt.
pub(crate) const DUST: u128 = ETH / 1_000;

pub const fn to_wei(amount: Gwei) -> u128 {
    amount.get() as u128 * GWEI
}

/// ⌊total × part / 32 ETH⌋, in the unit of `total`.
pub const fn portion(total: u128, part: Gwei) -> u128 {
    let part = part.get() as u128;
    let stake = STAKE.get() as u128;
    (total / stake).saturating_mul(part).saturating_add(total % stake * part / stake)
}

pub(crate) fn sum(amounts: impl IntoIterator<Item = u128>) -> u128 {
    amounts.into_iter().fold(0, u128::saturating_add)
}

/// Exact amount for people, such as `7.75 ETH`.
pub fn format_eth(wei: u128) -> String {
    let number = format!("{}.{:018}", wei / ETH, wei % ETH);
    format!("{} ETH", number.trim_end_matches('0').trim_end_matches('.'))
}

/// Wei of a typed amount, such as `7.75` or `8 ETH`.
pub fn parse_eth(text: &str) -> Option<u128> {
    let text = text.trim().to_ascii_lowercase();
    let number = text.strip_suffix("eth").unwrap_or(&text).trim_end();
    let (whole, decimals) = number.split_once('.').unwrap_or((number, ""));
    let digits = format!("{whole}{decimals:0<18}");
    if whole.is_empty() || decimals.len() > 18 || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    digits.parse().ok()
}

/// Wei in a file: a decimal string, because many readers of JSON round large numbers.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(into = "String", try_from = "String")]
pub(crate) struct StoredWei(pub(crate) u128);

impl From<StoredWei> for String {
    fn from(wei: StoredWei) -> Self {
        wei.0.to_string()
    }
}

impl TryFrom<String> for StoredWei {
    type Error = std::num::ParseIntError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse().map(Self)
    }
}
