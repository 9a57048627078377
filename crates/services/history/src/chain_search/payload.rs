//! Follows the execution payload of one of our validators' blocks. Does no I/O.
//!
//! From Gloas on, a block only has a *bid*, and its payload is published separately. The bid in the
//! next block shows whether the chain built on that payload. Whether a beacon node has the payload
//! shows nothing, because it may have received it too late or pruned it since.
//!
//! A builder's bid names the address that it pays. For a self-built block, only the payload does.

use hearth_api::duty::PayloadOnChain;
use hearth_beacon::{Block, BlockPayload, PayloadBid};
use hearth_types::{ExecutionAddress, Root};

/// How often to request a payload for its fee recipient.
const MAX_LOOKUPS: u8 = 32;
/// The same for a payload that the chain has skipped, which the beacon nodes probably never saw.
const MAX_LOOKUPS_IF_LOST: u8 = 3;

/// What is known about the payload of a block that was found on chain.
#[derive(Clone, Copy, Debug)]
pub(super) struct PayloadInquiry {
    /// The root of the block's parent.
    parent_root: Root,
    bid: PayloadBid,
    pub(super) found: PayloadOnChain,
    failed_lookups: u8,
}

impl PayloadInquiry {
    /// Starts to follow the payload of `block`. Returns `None` if the block has no bid. If the
    /// block was read before, the fee recipient is taken from the `earlier` inquiry.
    pub(super) fn new(block: &Block, earlier: Option<Self>) -> Option<Self> {
        let bid = bid_of(block)?;
        if let Some(earlier) = earlier
            && earlier.bid == bid
        {
            let found = PayloadOnChain { included: None, ..earlier.found };
            return Some(Self { found, ..earlier });
        }

        let from_builder = bid.is_from_builder();
        let fee_recipient = from_builder.then_some(bid.fee_recipient);
        let found = PayloadOnChain { from_builder, included: None, fee_recipient };
        Some(Self { parent_root: block.parent_root, bid, found, failed_lookups: 0 })
    }

    /// Whether `next`, the first block in a later slot, builds on the payload. Returns `None` if it
    /// can't be our block's child, because of a reorg or a wrong response.
    pub(super) fn is_included_by(&self, next: &Block) -> Option<bool> {
        // A block that replaces ours also skips our payload, but then the whole block is lost.
        if next.parent_root == self.parent_root {
            return None;
        }
        self.bid.is_built_on_by(&bid_of(next)?)
    }

    /// The payload's hash, if the payload should be requested for its fee recipient.
    pub(super) fn missing_payload(&self) -> Option<Root> {
        let limit = if self.is_lost() { MAX_LOOKUPS_IF_LOST } else { MAX_LOOKUPS };
        let is_missing = self.found.fee_recipient.is_none() && self.failed_lookups < limit;
        is_missing.then_some(self.bid.block_hash)
    }

    pub(super) const fn failed_lookups(&self) -> u8 {
        self.failed_lookups
    }

    /// Handles the response to the request for the payload. `None` means that it failed.
    pub(super) const fn record_lookup(&mut self, fee_recipient: Option<ExecutionAddress>) {
        self.found.fee_recipient = fee_recipient;
        if fee_recipient.is_none() {
            self.failed_lookups = self.failed_lookups.saturating_add(1);
        }
    }

    /// Whether the payload may have paid someone, but no more attempts are made to find out whom.
    pub(super) fn is_recipient_given_up(&self) -> bool {
        !self.is_lost() && self.found.fee_recipient.is_none() && self.missing_payload().is_none()
    }

    fn is_lost(&self) -> bool {
        self.found.included == Some(false)
    }
}

const fn bid_of(block: &Block) -> Option<PayloadBid> {
    match &block.payload {
        Some(BlockPayload::Bid(bid)) => Some(*bid),
        _ => None,
    }
}
