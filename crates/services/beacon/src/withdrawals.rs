//! Withdrawals in an execution payload envelope, where they are from Gloas on.

use std::sync::Arc;
use std::time::Duration;

use hearth_duties::BeaconFailure;
use hearth_types::{Root, Slot};
use serde::Deserialize;

use crate::error::{BeaconError, WrongAnswer};
use crate::http::Route;
use crate::node::{BLOCK, BeaconNode};
use crate::nodes::BeaconNodes;
use crate::wire::{self, Withdrawal};

const ENVELOPE: Route = Route { name: "/eth/v1/beacon/execution_payload_envelopes/{block_id}", ..BLOCK };
/// A node may have to request the payload from its execution client.
const TIMEOUT: Duration = Duration::from_secs(10);

/// `execution_payload_envelopes/{id}`, reduced to the withdrawals.
#[derive(Deserialize)]
pub(crate) struct EnvelopeData {
    message: EnvelopeFields,
}

#[derive(Deserialize)]
struct EnvelopeFields {
    payload: PayloadFields,
}

#[derive(Deserialize)]
struct PayloadFields {
    block_hash: Root,
    withdrawals: Vec<Withdrawal>,
}

impl BeaconNodes {
    /// Returns the withdrawals in the payload of a slot, from the first healthy node that has it.
    ///
    /// Errors: also if no node has a payload with this hash in that slot.
    pub async fn withdrawals(&self, slot: Slot, block_hash: Root) -> Result<Vec<Withdrawal>, BeaconFailure> {
        self.query(None, |node: Arc<BeaconNode>| async move { node.withdrawals(slot, block_hash).await }).await
    }
}

impl BeaconNode {
    /// `GET beacon/execution_payload_envelopes/{slot}`.
    async fn withdrawals(&self, slot: Slot, asked: Root) -> Result<Vec<Withdrawal>, BeaconError> {
        let path = format!("/eth/v1/beacon/execution_payload_envelopes/{slot}");
        let body = self.http().get(ENVELOPE, &path, None, TIMEOUT).await?;
        let envelope: EnvelopeData =
            wire::verified_data(&body).map_err(|problem| self.http().error(ENVELOPE, problem))?;

        let PayloadFields { block_hash: answered, withdrawals } = envelope.message.payload;
        if answered != asked {
            return Err(self.wrong(ENVELOPE.name, WrongAnswer::Root { asked, answered }));
        }
        Ok(withdrawals)
    }
}
