//! The failure in a beacon node's response, for every kind of request.

use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse};

/// Why a request has failed, or `None` if it has succeeded.
pub fn failure_of(response: &BeaconResponse) -> Option<&BeaconFailure> {
    match response {
        BeaconResponse::Validators(records) => records.as_ref().err(),
        BeaconResponse::AttesterDuties { duties, .. } => duties.as_ref().err(),
        BeaconResponse::ProposerDuties { duties, .. } => duties.as_ref().err(),
        BeaconResponse::ProposalBasis { basis, .. } => basis.as_ref().err(),
        BeaconResponse::SyncDuties { duties, .. } => duties.as_ref().err(),
        BeaconResponse::PayloadDuties { duties, .. } => duties.as_ref().err(),
        BeaconResponse::PayloadStatus { status, .. } => status.as_ref().err(),
        BeaconResponse::AttestationData { data, .. } => data.as_ref().err(),
        BeaconResponse::HeadRoot { root, .. } => root.as_ref().err(),
        BeaconResponse::Block { proposal, .. } => proposal.as_ref().err(),
        BeaconResponse::Aggregates { aggregates, .. } => aggregates.as_ref().err(),
        BeaconResponse::Contributions { contributions, .. } => contributions.as_ref().err(),
        BeaconResponse::Submitted { outcome, .. } | BeaconResponse::Announced(outcome) => {
            outcome.as_ref().err()
        }
    }
}

/// The response to a request that has failed.
pub(crate) fn failed_response(query: BeaconRequest, failure: BeaconFailure) -> BeaconResponse {
    match query {
        BeaconRequest::Validators { .. } => BeaconResponse::Validators(Err(failure)),
        BeaconRequest::AttesterDuties { epoch, .. } => {
            BeaconResponse::AttesterDuties { epoch, duties: Err(failure) }
        }
        BeaconRequest::ProposerDuties { epoch } => {
            BeaconResponse::ProposerDuties { epoch, duties: Err(failure) }
        }
        BeaconRequest::ProposalBasis { slot } => {
            BeaconResponse::ProposalBasis { slot, basis: Err(failure) }
        }
        BeaconRequest::SyncDuties { epoch, .. } => {
            BeaconResponse::SyncDuties { epoch, duties: Err(failure) }
        }
        BeaconRequest::PayloadDuties { epoch, .. } => {
            BeaconResponse::PayloadDuties { epoch, duties: Err(failure) }
        }
        BeaconRequest::PayloadStatus { slot } => {
            BeaconResponse::PayloadStatus { slot, status: Err(failure) }
        }
        BeaconRequest::AttestationData { slot } => {
            BeaconResponse::AttestationData { slot, data: Err(failure) }
        }
        BeaconRequest::HeadRoot { slot } => BeaconResponse::HeadRoot { slot, root: Err(failure) },
        BeaconRequest::Block { slot, .. } => BeaconResponse::Block { slot, proposal: Err(failure) },
        BeaconRequest::Aggregates { data, .. } => {
            BeaconResponse::Aggregates { slot: data.slot, aggregates: Err(failure) }
        }
        BeaconRequest::Contributions { slot, .. } => {
            BeaconResponse::Contributions { slot, contributions: Err(failure) }
        }
        BeaconRequest::Submit { duty, finished } => {
            BeaconResponse::Submitted { duty, validators: finished.count(), outcome: Err(failure) }
        }
        BeaconRequest::Announce(_) => BeaconResponse::Announced(Err(failure)),
    }
}
