//! Entry point for `hearth-fuzz`. No released program calls it.

use crate::checks::clock_offset;

/// Offset of the clock in milliseconds, by the time server at this address.
pub async fn time_server(address: String) -> Option<i64> {
    clock_offset(&[address]).await
}
