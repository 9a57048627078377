//! The requests that the block reader makes to one beacon node. They form a trait, so that
//! simulations run the same reader as a real node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{
    AttesterDuty, ChainSpec, Epoch, ProposerDuty, Root, Slot, ValidatorIndex, ValidatorPubkey,
};

use super::query::ReadFailure;
use crate::wire::{Block, BlockHeader, Committee, ValidatorDuties};

/// The time limit for each of the reader's requests: one slot, which is also the most that a duty's
/// request gets. With a shorter limit, a beacon node could be fast enough for duties, and yet too
/// slow for doppelganger protection to ever let the validator start.
pub fn reader_timeout(spec: &ChainSpec) -> Duration {
    Duration::from_millis(spec.slot_ms())
}

/// One beacon node, real or simulated. Each response is checked against its request, and none is
/// optimistic.
#[expect(
    async_fn_in_trait,
    reason = "each caller knows its source, and so whether the futures are `Send`"
)]
pub trait ChainSource {
    /// Whether the read should use this source when its turn comes.
    fn is_worth_asking(&self) -> bool {
        true
    }

    /// Returns the slot of the node's head. Fails if the node is syncing or optimistic.
    async fn synced_head(&self) -> Result<Slot, BeaconFailure>;

    /// Looks up validators in the node's head state. Unknown validators are left out.
    async fn validators(
        &self,
        pubkeys: &[ValidatorPubkey],
    ) -> Result<Vec<ValidatorDuties>, BeaconFailure>;

    /// Attester duties in an epoch.
    async fn duties(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<Vec<AttesterDuty>, BeaconFailure>;

    /// Returns the header of the node's head block.
    async fn head(&self) -> Result<BlockHeader, BeaconFailure>;

    /// Header of a block, or `None` if the node doesn't have that block.
    async fn header(&self, root: Root) -> Result<Option<BlockHeader>, BeaconFailure>;

    /// Returns the block that `header` belongs to.
    async fn block(&self, header: BlockHeader) -> Result<Block, BeaconFailure>;

    /// The proposers of the current epoch. This is only asked from Izar on.
    async fn proposers(&self, _epoch: Epoch) -> Result<Vec<ProposerDuty>, BeaconFailure> {
        Ok(Vec::new())
    }

    /// Header of the block in one of their slots, or `None` if the node has none.
    async fn header_in(&self, _slot: Slot) -> Result<Option<BlockHeader>, BeaconFailure> {
        Ok(None)
    }

    /// Committees of a recent slot. `head` is the head root that the node has just reported.
    async fn committees(&self, slot: Slot, head: Root) -> Result<Arc<[Committee]>, BeaconFailure>;

    /// Whether the rewards of a past epoch show an attestation of each validator.
    async fn rewards(
        &self,
        epoch: Epoch,
        validators: &[ValidatorIndex],
    ) -> Result<BTreeMap<ValidatorIndex, bool>, BeaconFailure>;

    /// Records whether a read in this slot failed or got its blocks, for the node's status.
    fn note(&self, _now: Slot, _outcome: Result<(), &ReadFailure>) {}
}
