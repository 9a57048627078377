//! A *settlement* is a payout whose amounts the members have entered themselves. By signing it,
//! they agree that nobody is owed anything from before, and that whatever it leaves in the Safe
//! belongs to all of them by shares.
//!
//! Its batch ends with a *marker*: a transfer of nothing to an address that spells a tag and a
//! block number. The agreement covers the payments into the Safe up to that block. The Safe's hash
//! of the transaction includes the marker, so only a threshold of wallets can make a settlement,
//! and every node can recognize one from the chain.

use hearth_types::{ExecutionAddress, Wei};

use super::Transfer;

const MARKER_TAG: [u8; 12] = *b"hearthsettle";

pub(crate) fn settlement_marker(block: u64) -> Transfer {
    let mut address = [0; 20];
    address[..12].copy_from_slice(&MARKER_TAG);
    address[12..].copy_from_slice(&block.to_be_bytes());
    Transfer { to: ExecutionAddress::new(address), wei: Wei::ZERO }
}

/// Splits a batch into its real transfers and, if it's a settlement, the block in its marker.
pub fn split_settlement(batch: &[Transfer]) -> (&[Transfer], Option<u64>) {
    if let [transfers @ .., last] = batch
        && let Some(block) = last.to.as_bytes().last_chunk().copied().map(u64::from_be_bytes)
        && *last == settlement_marker(block)
    {
        return (transfers, Some(block));
    }
    (batch, None)
}
