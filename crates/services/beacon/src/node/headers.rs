//! Reads block headers. After Izar, Prysm's endpoint for them fails, so they're then taken from the
//! whole block.

use std::time::Duration;

use futures::{FutureExt as _, TryFutureExt as _};
use hearth_types::Root;

use super::{BLOCK, BeaconNode, KIB, none_if_not_found};
use crate::absent_routes::OptionalRoute;
use crate::block_id::BlockId;
use crate::check;
use crate::error::{BeaconError, Problem};
use crate::http::Route;
use crate::wire::{self, Block, BlockHeader, HeaderFields, Signed};

const HEADER: Route = Route { name: "/eth/v1/beacon/headers/{block_id}", limit_bytes: 16 * KIB };
const ROOT: Route = Route { name: "/eth/v1/beacon/blocks/{block_id}/root", ..HEADER };
/// A block of Izar takes up to 3 MB in JSON.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(10);

impl BeaconNode {
    /// `GET beacon/headers/{id}`. `None` if there is no such block.
    pub async fn header(&self, id: BlockId) -> Result<Option<BlockHeader>, BeaconError> {
        let path = format!("/eth/v1/beacon/headers/{id}");
        let from_endpoint = self.get::<wire::HeaderData>(HEADER, &path, None, wire::verified_data);
        let from_endpoint = from_endpoint.map_ok(BlockHeader::from).boxed();
        let header = if self.is_izar_near() {
            let patient = self.with_min_timeout(BLOCK_TIMEOUT);
            let from_block = patient.header_from_block(id).boxed();
            self.absent_routes
                .or_replacement(OptionalRoute::HeadersFromIzar, from_endpoint, from_block)
                .await
        } else {
            from_endpoint.await
        };

        let checked =
            none_if_not_found(header)?.map(|header| check::header(id, header)).transpose();
        checked.map_err(|wrong| self.wrong_answer_error(HEADER.name, wrong))
    }

    async fn header_from_block(&self, id: BlockId) -> Result<BlockHeader, BeaconError> {
        // The root comes first, because `id` may move on to another block between two requests.
        let root = self.block_root(id).await?;
        let HeaderFields { slot, parent_root } = self.header_fields(root).await?;

        let canonical = !matches!(id, BlockId::Root(_))
            || none_if_not_found(self.block_root(BlockId::Slot(slot)).await)? == Some(root);
        Ok(BlockHeader { root, slot, parent_root, canonical })
    }

    async fn header_fields(&self, root: Root) -> Result<HeaderFields, BeaconError> {
        // Whoever asks for a header often wants the block next, so it goes through the cache.
        if let Some(identity) = self.known_identity() {
            match self.cached_block(&identity.spec, root, Ok).await {
                Ok(Block { slot, parent_root, .. }) => {
                    return Ok(HeaderFields { slot, parent_root });
                }
                // A body that we can't read must not cost the header.
                Err(BeaconError { problem: Problem::Malformed(_), .. }) => {}
                Err(error) => return Err(error),
            }
        }

        let path = format!("/eth/v2/beacon/blocks/{root}");
        let block: Signed<HeaderFields> = self.get(BLOCK, &path, None, wire::verified_data).await?;
        Ok(block.message)
    }

    /// `GET beacon/blocks/{id}/root`.
    pub(crate) async fn block_root(&self, id: BlockId) -> Result<Root, BeaconError> {
        let path = format!("/eth/v1/beacon/blocks/{id}/root");
        Ok(self.get::<wire::RootData>(ROOT, &path, None, wire::verified_data).await?.root)
    }
}
