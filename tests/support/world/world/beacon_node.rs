//! Responses of the simulated beacon nodes.

use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse};
use hearth_sim::chain::ChainView;
use hearth_types::{Checkpoint, Root};

use super::World;
use super::faults::BeaconNode;

/// Root of the checkpoints of a wrong chain.
const WRONG_ROOT: Root = Root::new([0xdd; 32]);

impl World {
    pub(super) fn answer(&mut self, query: BeaconRequest, node: BeaconNode) -> BeaconResponse {
        if node.refuses {
            return syncing_response(query);
        }
        let BeaconNode { number, other_head, old_history, .. } = node;
        let mut response = self.chain.answer(query, ChainView { number, other_head, old_history });
        if node.wrong_chain
            && let BeaconResponse::AttestationData { data: Ok(data), .. } = &mut response
        {
            data.source = Checkpoint { epoch: data.target.epoch.saturating_sub(1), root: WRONG_ROOT };
            data.target.root = WRONG_ROOT;
        }
        response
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
