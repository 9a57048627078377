//! Blocks with mainnet's sizes. Only the beacon node that built one has its blobs.

use hearth_types::{BlockSizes, Preset, Proposal, Root, ShapeError, ValidatorSignature};

use super::{BeaconNodeId, Chain};

#[derive(Debug, Default)]
pub(super) struct FullBlocks {
    sizes: BlockSizes,
    /// How many attestation signatures a block has from Izar on, whatever `sizes` says.
    izar_signatures: Option<usize>,
    /// The blocks that were built for the current slot and later ones.
    built: Vec<BuiltBlock>,
}

#[derive(Debug)]
pub(super) struct BuiltBlock {
    pub(super) node: BeaconNodeId,
    /// The root that the block had before it was padded.
    minimal_root: Root,
    pub(super) proposal: Proposal,
}

impl Chain {
    /// Fills each locally built block, its payload and its blobs up to these sizes. Before Izar, a
    /// block doesn't grow beyond [`BlockSizes::FULL`].
    #[must_use]
    pub const fn with_block_sizes(mut self, sizes: BlockSizes) -> Self {
        self.full_blocks.sizes = sizes;
        self.with_room_for_attestations()
    }

    /// Fills each locally built block from Izar on with this many attestation signatures, which may
    /// be up to 576.
    #[must_use]
    pub const fn with_izar_signatures(mut self, count: usize) -> Self {
        self.full_blocks.izar_signatures = Some(count);
        self
    }

    /// A block is padded with attestations, and the minimal preset only has room for 8 kB of them.
    pub(super) const fn with_room_for_attestations(mut self) -> Self {
        if self.full_blocks.sizes.block_bytes > 0 {
            self.spec.preset.committees_per_slot = Preset::MAINNET.committees_per_slot;
        }
        self
    }

    /// Pads a minimal block that `node` has built. A repeated request gets the same block, so that
    /// its megabytes aren't generated and hashed again.
    pub(super) fn pad(
        &mut self,
        node: BeaconNodeId,
        minimal: Proposal,
    ) -> Result<Proposal, ShapeError> {
        let mut sizes = self.full_blocks.sizes;
        if !self.is_izar(minimal.header.slot) {
            sizes.block_bytes = sizes.block_bytes.min(BlockSizes::FULL.block_bytes);
        } else if let Some(count) = self.full_blocks.izar_signatures {
            sizes.block_bytes = count.saturating_mul(ValidatorSignature::XMSS_BYTES);
        }
        if sizes == BlockSizes::default() {
            return Ok(minimal);
        }

        let built = &mut self.full_blocks.built;
        built.retain(|block| block.proposal.header.slot >= self.head);

        let minimal_root = minimal.header.root();
        if let Some(block) = built.iter().find(|block| block.minimal_root == minimal_root) {
            return Ok(block.proposal.clone());
        }

        let proposal = minimal.padded(&self.spec, sizes)?;
        built.push(BuiltBlock { node, minimal_root, proposal: proposal.clone() });
        Ok(proposal)
    }

    /// Finds the full block that consists of this block and envelope, both in SSZ.
    pub(super) fn find_built(&self, block: &[u8], envelope: &[u8]) -> Option<&BuiltBlock> {
        let mut built = self.full_blocks.built.iter();
        built.find(|built| built.proposal.block_and_envelope() == (block, Some(envelope)))
    }
}
