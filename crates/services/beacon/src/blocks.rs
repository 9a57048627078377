//! Blocks, which the signing history and the statistics share.
//!
//! A reorg can replace a block that was read. So it is used again only while the node's header of that slot has its
//! state root, which depends on the whole block.

use hearth_types::{ChainSpec, ForkName, Root};

use crate::block_id::BlockId;
use crate::error::{BeaconError, Problem};
use crate::large::{LargeRequest, TimeLimit};
use crate::node::{BLOCK, BeaconNode, found};
use crate::wire::{self, Block, BlockData};
use crate::{check, ssz};

/// Blocks that are kept for each node. The statistics follow the signing history within a few slots.
const KEPT_BLOCKS: usize = 4;
/// Factor by which a block may exceed the time of a query while it keeps arriving, as on a link with a deposit queue.
const MAX_EXTENSION: u32 = 3;

impl BeaconNode {
    /// As [`Self::block`], in SSZ where it is served, and without a second transfer of a recent block.
    pub(crate) async fn shared_block(
        &self,
        spec: &ChainSpec,
        id: BlockId,
    ) -> Result<Option<Block>, BeaconError> {
        // Held during the read, because both readers may ask at once.
        let mut recent = self.recent_blocks.lock().await;
        if let Some((block, state_root)) = recent.iter().rfind(|(block, _)| BlockId::Slot(block.slot) == id)
            && self.state_root(id).await == Some(*state_root)
        {
            return Ok(Some(block.clone()));
        }

        let Some((block, state_root)) = found(self.load_block(spec, id).await)? else { return Ok(None) };
        let block = check::block(id, block).map_err(|wrong| self.wrong(BLOCK.name, wrong))?;
        recent.extend(state_root.map(|state_root| (block.clone(), state_root)));
        if recent.len() > KEPT_BLOCKS {
            recent.pop_front();
        }
        Ok(Some(block))
    }

    async fn load_block(&self, spec: &ChainSpec, id: BlockId) -> Result<(Block, Option<Root>), BeaconError> {
        let spec = spec.clone();
        let from_ssz = move |fork: ForkName, body: &[u8]| {
            let (block, state_root) = ssz::block(&spec.preset, fork, body).ok()?;
            spec.is_of(fork, block.slot).then_some((block, Some(state_root)))
        };

        let path = format!("/eth/v2/beacon/blocks/{id}");
        let least = self.timeouts().query;
        let time = TimeLimit { least, most: least.saturating_mul(MAX_EXTENSION) };
        self.get_large(LargeRequest { route: BLOCK, path: &path, time, is_list: false }, from_ssz, from_json)
            .await
    }
}

fn from_json(body: &[u8]) -> Result<(Block, Option<Root>), Problem> {
    let data: BlockData = wire::verified_data(body)?;
    let state_root = data.state_root();
    Ok((data.into(), state_root))
}
