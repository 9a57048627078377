//! The fixed amounts of a shared stake, and how money is divided in proportion to each member's
//! part of the 32 ETH.

use hearth_types::{ACTIVATION_BALANCE_GWEI, GWEI_PER_ETH, Gwei, Wei};

/// The whole stake, which the members' parts add up to.
pub const STAKE: Gwei = Gwei::new(ACTIVATION_BALANCE_GWEI);
/// The Safe's first deposit, which sets the withdrawal address. This is the smallest amount that
/// the deposit contract accepts.
pub const FIRST_DEPOSIT: Gwei = Gwei::new(GWEI_PER_ETH);
/// The rest of the stake.
pub(crate) const SECOND_DEPOSIT: Gwei = STAKE.saturating_sub(FIRST_DEPOSIT.get());
/// Amounts below this are treated as negligible. Anyone can afford to send that little to the Safe,
/// so it must not raise questions about whether a member has paid.
pub const DUST: Wei = Wei::from_milli_eth(1);

/// A member's share of `total`: ⌊total × part / 32 ETH⌋.
pub const fn portion(total: Wei, part: Gwei) -> Wei {
    let total = total.get();
    let part = part.get() as u128;
    let stake = STAKE.get() as u128;

    // `total * part` could overflow, so the quotient and the remainder are scaled separately.
    Wei::new((total / stake).saturating_mul(part).saturating_add(total % stake * part / stake))
}

/// Like [`portion`], but rounded up, so that the members' portions add up to at least `total`.
pub(crate) const fn portion_rounded_up(total: Wei, part: Gwei) -> Wei {
    total.saturating_sub(portion(total, STAKE.saturating_sub(part.get())))
}

/// Treats an amount below [`DUST`] as zero.
pub(crate) fn without_dust(wei: Wei) -> Wei {
    if wei < DUST { Wei::ZERO } else { wei }
}
