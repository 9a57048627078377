//! Fetches the execution payload that was published in a slot. From Gloas on, the payload isn't
//! part of the block, so this reads its envelope.

use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{ForkName, Preset, Root, Slot};
use serde::Deserialize;

use crate::error::{BeaconError, Problem, WrongAnswer};
use crate::http::Route;
use crate::large::{LargeRequest, TimeLimit};
use crate::node::{BLOCK, BeaconNode};
use crate::nodes::BeaconNodes;
use crate::ssz;
use crate::wire::{self, PublishedPayload};

const ENVELOPE: Route =
    Route { name: "/eth/v1/beacon/execution_payload_envelopes/{block_id}", ..BLOCK };
/// A node may have to request the payload from its execution client.
const TIMEOUT: Duration = Duration::from_secs(10);

/// `execution_payload_envelopes/{id}`.
#[derive(Deserialize)]
pub(crate) struct EnvelopeData {
    message: EnvelopeFields,
}

#[derive(Deserialize)]
struct EnvelopeFields {
    payload: PublishedPayload,
}

impl BeaconNodes {
    /// Returns the payload of a slot, from the first healthy node that has it.
    ///
    /// Errors: also if no node has a payload with this hash in that slot. That doesn't mean that
    /// the payload was lost, because a node may be behind or may have pruned it.
    pub async fn published_payload(
        &self,
        slot: Slot,
        block_hash: Root,
    ) -> Result<PublishedPayload, BeaconFailure> {
        let preset = self.spec.preset;
        self.query(None, |node: Arc<BeaconNode>| async move {
            node.published_payload(preset, slot, block_hash).await
        })
        .await
    }
}

impl BeaconNode {
    /// `GET beacon/execution_payload_envelopes/{slot}`. Fails unless the payload's block hash is
    /// `asked`.
    async fn published_payload(
        &self,
        preset: Preset,
        slot: Slot,
        asked: Root,
    ) -> Result<PublishedPayload, BeaconError> {
        let path = format!("/eth/v1/beacon/execution_payload_envelopes/{slot}");
        let time = TimeLimit::fixed(TIMEOUT);
        let request = LargeRequest { route: ENVELOPE, path: &path, time, is_list: false };
        let from_ssz = move |fork: ForkName, body: &[u8]| ssz::envelope(&preset, fork, body).ok();

        let payload = self.get_large(request, from_ssz, from_json).await?;
        if payload.block_hash != asked {
            let wrong = WrongAnswer::Root { asked, answered: payload.block_hash };
            return Err(self.wrong_answer_error(ENVELOPE.name, wrong));
        }
        Ok(payload)
    }
}

pub(crate) fn from_json(body: &[u8]) -> Result<PublishedPayload, Problem> {
    Ok(wire::verified_data::<EnvelopeData>(body)?.message.payload)
}
