//! Builders from Gloas on: the requests that proposers sign for them, and their bids.
//!
//! A builder bids for the fee recipient in the proposer's preferences, and always reveals its
//! payload.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{NonSlashableMessage, Proposal, SignedBuilderRequestAuth, Slot};

use super::{Chain, Rejection};

/// How a bid reaches the proposer's beacon node.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum BidSource {
    /// Every beacon node gets it.
    Gossip,
    /// The builder at this host only gives it to a beacon node that has the proposer's request.
    Builder(&'static str),
}

#[derive(Debug, Default)]
pub(super) struct Bids {
    /// The bid that beats every local payload, if there is one.
    source: Option<BidSource>,
    /// The data of the valid requests that builders have received ahead of each slot.
    requests: BTreeMap<Slot, BTreeSet<Vec<u8>>>,
    /// Slots whose accepted block has that bid.
    won: BTreeSet<Slot>,
}

impl Chain {
    /// Lets a builder outbid every local payload from Gloas on.
    #[must_use]
    pub const fn with_bids(mut self, source: BidSource) -> Self {
        self.bids.source = Some(source);
        self
    }

    /// Passes a proposer's request to its builder, or returns why it was rejected.
    pub fn submit_builder_request(
        &mut self,
        signed: &SignedBuilderRequestAuth,
    ) -> Result<(), Rejection> {
        self.check_builder_request(signed)?;
        let requests = self.bids.requests.entry(signed.message.slot).or_default();
        requests.insert(signed.message.data.clone());
        Ok(())
    }

    /// Whether the builder at `host` has received a valid request for `slot`.
    pub fn has_builder_request(&self, slot: Slot, host: &str) -> bool {
        self.bids.requests.get(&slot).is_some_and(|requests| requests.contains(host.as_bytes()))
    }

    /// Replaces the payload of a beacon node's own block with the builder's bid, if that node gets
    /// one. `requests` are those that came with the request for the block.
    pub fn prefer_bid<'a>(
        &self,
        own: Proposal,
        requests: impl IntoIterator<Item = &'a SignedBuilderRequestAuth>,
    ) -> Result<Proposal, Rejection> {
        let slot = own.header.slot;
        let (Some(source), Some(preferences)) = (self.bids.source, self.preferences(slot)) else {
            return Ok(own);
        };

        if let BidSource::Builder(host) = source {
            // No builder API takes Izar's signatures.
            if self.is_izar(slot) {
                return Ok(own);
            }

            let is_for_builder = |it: &&SignedBuilderRequestAuth| {
                it.message.slot == slot && it.message.data == host.as_bytes()
            };
            let Some(request) = requests.into_iter().find(is_for_builder) else { return Ok(own) };
            self.check_builder_request(request)?;
        }
        Ok(own.with_builder_bid(&self.spec, preferences.fee_recipient)?)
    }

    /// Whether the accepted block of `slot` has the bid of [`Self::with_bids`].
    pub fn has_winning_bid(&self, slot: Slot) -> bool {
        self.bids.won.contains(&slot)
    }

    /// Lets the builder pay for an accepted block that has its bid.
    pub(super) fn settle_bid(&mut self, block: &Proposal) {
        if self.bids.source.is_some() && block.is_from_builder() {
            self.bids.won.insert(block.header.slot);
            self.payloads.paid.entry(block.header.slot).or_insert(block.fee_recipient);
        }
    }

    fn check_builder_request(&self, signed: &SignedBuilderRequestAuth) -> Result<(), Rejection> {
        let slot = signed.message.slot;
        let proposer = self.proposer(slot).ok_or(Rejection::OutOfTime(slot))?;
        let auth = signed.message.reduced().ok_or(Rejection::Elsewhere("builder"))?;
        let message = NonSlashableMessage::BuilderAuth(auth);
        self.check_bls_message(proposer.validator_index, message, &signed.signature)
    }
}
