//! Units of time and of ether, as plain numbers.

pub const SECOND_MS: u64 = 1_000;
pub const MINUTE_MS: u64 = 60 * SECOND_MS;
pub const HOUR_MS: u64 = 60 * MINUTE_MS;
pub const DAY_MS: u64 = 24 * HOUR_MS;

/// For amounts in wei, see [`Wei::GWEI`](crate::Wei::GWEI) and [`Wei::ETH`](crate::Wei::ETH).
pub const GWEI_PER_ETH: u64 = 1_000_000_000;

/// The balance at which the chain activates a validator. Unless the validator's rewards compound,
/// the chain also withdraws everything above it.
///
/// Source: consensus-specs, electra/beacon-chain.md, `MIN_ACTIVATION_BALANCE`.
pub const ACTIVATION_BALANCE_GWEI: u64 = 32 * GWEI_PER_ETH;
