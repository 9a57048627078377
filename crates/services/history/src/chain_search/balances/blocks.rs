//! Keeps summaries of recent blocks, to find our validators' proposals and withdrawals between two
//! balance readings. Does no I/O.
//!
//! From Gloas on, a block only has a *bid* for its execution payload, which is published
//! separately. The block deducts withdrawals from the balances, but only the payload lists them. If
//! that payload is withheld or late, the following blocks deduct nothing, and their payloads repeat
//! the list until the chain accepts one. So withdrawals count for the block that deducted them, and
//! are read from the payload that was accepted.
//!
//! Source: consensus-specs, gloas/beacon-chain.md, `process_withdrawals`.

use std::collections::BTreeMap;

use hearth_beacon::{Block, BlockPayload, PayloadBid, Withdrawal};
use hearth_status::InBlocks;
use hearth_types::{Root, Slot, ValidatorIndex};

/// The proposals and withdrawals in an interval, by validator. It has every proposer, but only our
/// validators' withdrawals.
pub(super) type OwnEvents = BTreeMap<ValidatorIndex, InBlocks>;

/// The slots of two balance readings. The blocks after `from`, up to and including `to`, explain
/// the difference between them.
#[derive(Clone, Copy, Debug)]
pub(super) struct BalanceInterval {
    pub(super) from: Slot,
    pub(super) to: Slot,
}

/// Reason why the events between two balances are not known.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Gap {
    /// The block of this slot must be read.
    Block(Slot),
    /// The payload of this slot, which has this hash, must be read.
    Payload(Slot, Root),
    /// A block has neither a payload nor a bid, or the blocks do not form a chain.
    Unavailable,
}

/// The slots that have been read so far. An empty slot is stored as `None`.
#[derive(Default)]
pub(super) struct Blocks(BTreeMap<Slot, Option<BlockSummary>>);

struct BlockSummary {
    slot: Slot,
    proposer: ValidatorIndex,
    /// `None` before Gloas.
    bid: Option<PayloadBid>,
    withdrawals: Withdrawals,
}

/// Withdrawals of our validators that a payload lists.
enum Withdrawals {
    Read(Vec<Withdrawal>),
    Unread,
}

impl Blocks {
    /// Stores the block of a slot. `None`: the slot is empty.
    pub(super) fn add(
        &mut self,
        slot: Slot,
        block: Option<&Block>,
        is_ours: impl Fn(ValidatorIndex) -> bool,
    ) {
        let summary = block.map(|block| {
            let (bid, withdrawals) = match &block.payload {
                Some(BlockPayload::Included(all)) => (None, Withdrawals::among(all, is_ours)),
                Some(BlockPayload::Bid(bid)) => (Some(*bid), Withdrawals::Unread),
                None => (None, Withdrawals::Unread),
            };
            BlockSummary { slot, proposer: block.proposer_index, bid, withdrawals }
        });
        self.0.insert(slot, summary);
    }

    /// Stores the withdrawals in the payload of a slot.
    pub(super) fn add_payload(
        &mut self,
        slot: Slot,
        withdrawals: &[Withdrawal],
        is_ours: impl Fn(ValidatorIndex) -> bool,
    ) {
        let Some(Some(block)) = self.0.get_mut(&slot) else { return };
        block.withdrawals = Withdrawals::among(withdrawals, is_ours);
    }

    pub(super) fn drop_before(&mut self, oldest: Slot) {
        self.0 = self.0.split_off(&oldest);
    }

    /// The validators with a proposal or a withdrawal in the interval, going by the blocks read so
    /// far.
    pub(super) fn validators(
        &self,
        between: BalanceInterval,
    ) -> impl Iterator<Item = ValidatorIndex> + '_ {
        self.read(between).flat_map(|block| {
            let paid =
                block.listed().into_iter().flatten().map(|withdrawal| withdrawal.validator_index);
            paid.chain([block.proposer])
        })
    }

    /// The slot and proposer of each block in the interval that has been read.
    pub(super) fn proposers(
        &self,
        between: BalanceInterval,
    ) -> impl Iterator<Item = (Slot, ValidatorIndex)> + '_ {
        self.read(between).map(|block| (block.slot, block.proposer))
    }

    /// The slot of the last block read in the interval that lists a withdrawal for `validator`.
    pub(super) fn last_payout(
        &self,
        between: BalanceInterval,
        validator: ValidatorIndex,
    ) -> Option<Slot> {
        let pays = |block: &&BlockSummary| {
            block.listed().into_iter().flatten().any(|it| it.validator_index == validator)
        };
        self.read(between).filter(pays).map(|block| block.slot).last()
    }

    /// The blocks in the interval that have been read, oldest first.
    fn read(&self, between: BalanceInterval) -> impl Iterator<Item = &BlockSummary> {
        let later = self.0.range(between.from.next()..).filter_map(|(_, block)| block.as_ref());
        later.take_while(move |block| block.slot <= between.to)
    }

    /// Collects the proposals and withdrawals from all blocks in the interval.
    ///
    /// Errors: the first thing that's missing. Missing blocks are reported before missing payloads.
    pub(super) fn events(&self, between: BalanceInterval) -> Result<OwnEvents, Gap> {
        let mut events = OwnEvents::new();

        // Note the proposers, and find the blocks whose payloads list the withdrawals.
        let mut paying = Vec::new();
        for slot in (between.from.next().get()..=between.to.get()).map(Slot::new) {
            let Some(block) = self.at(slot)? else { continue };
            events.entry(block.proposer).or_default().proposed = true;
            if self.deducts_withdrawals(block)? {
                paying.push(self.first_with_accepted_payload(block)?);
            }
        }

        for block in paying {
            for withdrawal in block.listed()? {
                let sum = events.entry(withdrawal.validator_index).or_default();
                sum.withdrawn = sum.withdrawn.saturating_add(withdrawal.amount.get());
            }
        }
        Ok(events)
    }

    /// Whether `block` deducted withdrawals from the balances. Before Gloas, every block does. A
    /// Gloas block doesn't if its parent's payload wasn't accepted.
    fn deducts_withdrawals(&self, block: &BlockSummary) -> Result<bool, Gap> {
        let Some(bid) = block.bid else { return Ok(true) };
        let parent = self.first_among((0..block.slot.get()).rev())?;
        parent.bid.map_or(Ok(true), |parent| is_accepted(parent, bid))
    }

    /// Returns the first block, starting with `block` itself, whose payload became part of the
    /// chain.
    fn first_with_accepted_payload<'a>(
        &'a self,
        mut block: &'a BlockSummary,
    ) -> Result<&'a BlockSummary, Gap> {
        while let Some(bid) = block.bid {
            let child = self.first_among(block.slot.next().get()..u64::MAX)?;
            if is_accepted(bid, child.bid.ok_or(Gap::Unavailable)?)? {
                break;
            }
            block = child;
        }
        Ok(block)
    }

    /// Returns the first block in `slots`, skipping empty slots. Fails at a slot that hasn't been
    /// read.
    fn first_among(&self, mut slots: impl Iterator<Item = u64>) -> Result<&BlockSummary, Gap> {
        slots.find_map(|slot| self.at(Slot::new(slot)).transpose()).unwrap_or(Err(Gap::Unavailable))
    }

    /// Returns the block at `slot`, or `None` if the slot is empty. Fails if it hasn't been read.
    fn at(&self, slot: Slot) -> Result<Option<&BlockSummary>, Gap> {
        self.0.get(&slot).map(Option::as_ref).ok_or(Gap::Block(slot))
    }

    #[cfg(test)]
    pub(super) fn count(&self) -> usize {
        self.0.len()
    }
}

impl BlockSummary {
    /// Our validators' withdrawals in the block's payload. Fails if they haven't been read.
    fn listed(&self) -> Result<&[Withdrawal], Gap> {
        match (&self.withdrawals, self.bid) {
            (Withdrawals::Read(withdrawals), _) => Ok(withdrawals),
            (Withdrawals::Unread, Some(bid)) => Err(Gap::Payload(self.slot, bid.block_hash)),
            (Withdrawals::Unread, None) => Err(Gap::Unavailable),
        }
    }
}

impl Withdrawals {
    fn among(all: &[Withdrawal], is_ours: impl Fn(ValidatorIndex) -> bool) -> Self {
        Self::Read(
            all.iter().filter(|withdrawal| is_ours(withdrawal.validator_index)).copied().collect(),
        )
    }
}

/// Whether the `next` block's bid builds on the payload of `bid`.
fn is_accepted(bid: PayloadBid, next: PayloadBid) -> Result<bool, Gap> {
    bid.is_built_on_by(&next).ok_or(Gap::Unavailable)
}
