//! Execution payloads from Gloas on, as Lodestar shows them.
//!
//! A block has only a bid. After a withheld payload, the next bid has the same parent. Its block deducts no
//! withdrawals, and its payload lists those of the withheld one.

use hearth_types::{ChainSpec, Slot};
use serde_json::{Value, json};

/// One payload in so many is withheld. The number is odd, so that this happens in all parts of an epoch.
const WITHHELD_EVERY: u64 = 5;

pub(super) fn is_withheld(spec: &ChainSpec, slot: Slot) -> bool {
    spec.is_gloas(slot) && slot.get() % WITHHELD_EVERY == WITHHELD_EVERY - 1
}

/// Slot of the block that deducted the withdrawals in the payload of `slot`.
pub(super) fn deducted_in(spec: &ChainSpec, slot: Slot) -> Slot {
    let before = slot.saturating_sub(1);
    if is_withheld(spec, before) { before } else { slot }
}

pub(super) fn bid(spec: &ChainSpec, slot: Slot) -> Value {
    let parent = deducted_in(spec, slot).saturating_sub(1);
    json!({ "message": { "parent_block_hash": block_hash(parent), "block_hash": block_hash(slot) } })
}

pub(super) fn envelope(slot: Slot, withdrawals: &Value) -> Value {
    json!({ "message": { "payload": { "block_hash": block_hash(slot), "withdrawals": withdrawals } } })
}

fn block_hash(slot: Slot) -> String {
    format!("0x{:064x}", slot.get())
}
