//! The time that beacon nodes need to import a block, and what happens to an envelope that arrives
//! too early or too late. This only matters from Gloas on.
//!
//! Gossip takes a block to every beacon node at once, and each of them then starts to import it.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::{BeaconRequest, SignedDuty};
use hearth_types::{Proposal, Root, Slot, UnixMillis, ValidatorSignature};

use super::{BeaconNodeId, Chain, ChainView, Rejection};

/// An import takes this fraction of a slot, which is 300 ms on mainnet.
const IMPORTS_PER_SLOT: u64 = 40;

#[derive(Debug, Default)]
pub(super) struct Imports {
    blocks: BTreeMap<Slot, Import>,
    /// For each beacon node that queues early envelopes, the slots in which it has done so.
    queued: BTreeMap<BeaconNodeId, BTreeSet<Slot>>,
}

/// The import of a published block.
#[derive(Clone, Copy, Debug)]
pub struct Import {
    /// The root that the proposer signed. The chain's own roots are made up.
    pub root: Root,
    /// When the beacon nodes have finished importing the block.
    pub ends: UnixMillis,
}

impl Chain {
    /// The rejection of an envelope whose block the beacon node hasn't imported.
    pub const UNKNOWN_BLOCK: Rejection = Rejection::Elsewhere("envelope's block");

    /// Makes a beacon node queue an envelope that arrives before its block is imported, as Nimbus
    /// and Teku do. It drops the blobs and refuses later copies as duplicates, so the payload is
    /// lost unless another beacon node publishes it.
    pub fn queue_early_envelopes(&mut self, node: BeaconNodeId) {
        self.imports.queued.entry(node).or_default();
    }

    /// How long the import of a block takes.
    pub(crate) fn import_ms(&self) -> u64 {
        self.spec.slot_ms() / IMPORTS_PER_SLOT
    }

    /// The import of the block that was published in `slot`.
    pub fn import(&self, slot: Slot) -> Option<Import> {
        self.imports.blocks.get(&slot).copied()
    }

    /// The slot and import of the published block with this root.
    pub(crate) fn find_import(&self, root: Root) -> Option<(Slot, Import)> {
        let (slot, import) = self.imports.blocks.iter().rfind(|(_, import)| import.root == root)?;
        Some((*slot, *import))
    }

    pub(super) fn forget_import(&mut self, slot: Slot) {
        self.imports.blocks.remove(&slot);
    }

    fn is_imported(&self, slot: Slot, now: UnixMillis) -> bool {
        self.import(slot).is_some_and(|import| import.ends <= now)
    }

    /// Same as [`Self::submit_block`], and starts the block's import at `now`.
    pub fn publish_block(
        &mut self,
        proposal: &Proposal,
        signature: &ValidatorSignature,
        now: UnixMillis,
    ) -> Result<(), Rejection> {
        self.submit_block(proposal, signature)?;

        let slot = proposal.header.slot;
        if self.spec.is_gloas(slot) {
            let ends = now.saturating_add(self.import_ms());
            self.imports
                .blocks
                .entry(slot)
                .or_insert(Import { root: proposal.header.root(), ends });
        }
        Ok(())
    }

    /// Checks that a beacon node can accept the envelope of `slot` at `now`.
    pub(super) fn check_import(
        &mut self,
        node: BeaconNodeId,
        slot: Slot,
        now: UnixMillis,
    ) -> Result<(), Rejection> {
        let is_imported = self.is_imported(slot, now);
        if let Some(queued) = self.imports.queued.get_mut(&node) {
            if queued.contains(&slot) {
                return Err(Rejection::DuplicateEnvelope(slot));
            }
            if !is_imported {
                queued.insert(slot);
            }
        }

        if is_imported { Ok(()) } else { Err(Self::UNKNOWN_BLOCK) }
    }

    /// Models how Hearth's beacon adapter waits for a block's import before it publishes the
    /// payload, and how long a displaced payload takes. Returns when to ask again, or `None` if the
    /// request goes to [`Self::answer`] now.
    pub fn held_until(
        &self,
        request: &BeaconRequest,
        view: ChainView,
        now: UnixMillis,
    ) -> Option<UnixMillis> {
        let BeaconRequest::Submit { duty, finished: SignedDuty::Payload(block, _) } = request
        else {
            return None;
        };

        let too_late = self.spec.payload_due(duty.slot).saturating_add(1);
        if self.is_displaced(view.node(), block) && now < too_late {
            return Some(too_late);
        }

        // The adapter retries until the payload is due. That's as good as waiting, unless the
        // beacon node queues the first attempt.
        let last_attempt = if self.imports.queued.contains_key(&view.node()) {
            self.spec.publish_payload_by(duty.slot)
        } else {
            self.spec.payload_due(duty.slot)
        };
        if self.is_imported(duty.slot, now) || now >= last_attempt {
            return None;
        }

        // A block that is published right after this moment can't be imported any sooner.
        let earliest = now.saturating_add(self.import_ms().max(1));
        Some(self.import(duty.slot).map_or(earliest, |import| import.ends).min(last_attempt))
    }
}
