//! Responses of the simulated beacon nodes, which all follow the same chain.

use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse};
use hearth_sim::chain::ChainView;

use super::World;
use super::faults::BeaconNode;

impl World {
    pub(super) fn answer(&mut self, query: BeaconRequest, node: BeaconNode) -> BeaconResponse {
        if node.refuses {
            return syncing_response(query);
        }
        let BeaconNode { number, other_head, old_history, .. } = node;
        self.chain.answer(query, ChainView { number, other_head, old_history })
    }
}

/// Response of a beacon node that is syncing.
fn syncing_response(query: BeaconRequest) -> BeaconResponse {
    let syncing = BeaconFailure::Unreachable("503: the beacon node is syncing".into());
    match query {
        BeaconRequest::Validators { .. } => BeaconResponse::Validators(Err(syncing)),
        BeaconRequest::AttesterDuties { epoch, .. } => {
            BeaconResponse::AttesterDuties { epoch, duties: Err(syncing) }
        }
        BeaconRequest::ProposerDuties { epoch } => {
            BeaconResponse::ProposerDuties { epoch, duties: Err(syncing) }
        }
        BeaconRequest::ProposalBasis { slot } => BeaconResponse::ProposalBasis { slot, basis: Err(syncing) },
        BeaconRequest::SyncDuties { epoch, .. } => BeaconResponse::SyncDuties { epoch, duties: Err(syncing) },
        BeaconRequest::PayloadDuties { epoch, .. } => {
            BeaconResponse::PayloadDuties { epoch, duties: Err(syncing) }
        }
        BeaconRequest::PayloadStatus { slot } => BeaconResponse::PayloadStatus { slot, status: Err(syncing) },
        BeaconRequest::AttestationData { slot } => BeaconResponse::AttestationData { slot, data: Err(syncing) },
        BeaconRequest::HeadRoot { slot } => BeaconResponse::HeadRoot { slot, root: Err(syncing) },
        BeaconRequest::Block { slot, .. } => BeaconResponse::Block { slot, proposal: Err(syncing) },
        BeaconRequest::Aggregates { data, .. } => {
            BeaconResponse::Aggregates { slot: data.slot, aggregates: Err(syncing) }
        }
        BeaconRequest::Contributions { slot, .. } => {
            BeaconResponse::Contributions { slot, contributions: Err(syncing) }
        }
        BeaconRequest::Submit { duty, finished } => {
            BeaconResponse::Submitted { duty, validators: finished.count(), outcome: Err(syncing) }
        }
        BeaconRequest::Announce(_) => BeaconResponse::Announced(Err(syncing)),
    }
}
