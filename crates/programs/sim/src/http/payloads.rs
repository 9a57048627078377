//! Execution payloads from Gloas on, as Lodestar shows them.
//!
//! A block only contains a bid, and its payload is published separately. If a payload is withheld
//! or lost, the next bid builds on the same parent. That next block deducts no withdrawals, and its
//! payload lists the withdrawals of the missing one.

use hearth_types::{ExecutionAddress, Slot};
use serde_json::{Value, json};

use crate::chain::Chain;

const NO_ADDRESS: ExecutionAddress = ExecutionAddress::new([0; 20]);

/// Slot of the block that deducted the withdrawals in the payload of `slot`. That is the first
/// block after the last payload that the chain built on.
pub(super) fn deducted_in(chain: &Chain, slot: Slot) -> Slot {
    let mut earlier = (0..slot.get()).rev().map(Slot::new);
    earlier.find(|before| chain.has_payload(*before)).map_or(slot, Slot::next)
}

/// The reduced bid in the block of `slot`. Every payload is self-built, so the bid's fee recipient
/// has no effect. It's left at zero, so that a reader can't mistake it for the payload's.
pub(super) fn bid(chain: &Chain, slot: Slot) -> Value {
    let parent = deducted_in(chain, slot).saturating_sub(1);
    json!({ "message": {
        "parent_block_hash": block_hash(parent),
        "block_hash": block_hash(slot),
        "builder_index": u64::MAX.to_string(),
        "fee_recipient": NO_ADDRESS,
    }})
}

/// The envelope of `slot`, reduced to its block hash, fee recipient and withdrawals.
pub(super) fn envelope(chain: &Chain, slot: Slot, withdrawals: &Value) -> Value {
    let preferred = chain.preferences(slot).map(|preferences| preferences.fee_recipient);
    let fee_recipient = chain.paid_in(slot).or(preferred).unwrap_or(NO_ADDRESS);
    let payload = json!({ "block_hash": block_hash(slot), "fee_recipient": fee_recipient, "withdrawals": withdrawals });
    json!({ "message": { "payload": payload } })
}

fn block_hash(slot: Slot) -> String {
    format!("0x{:064x}", slot.get())
}
