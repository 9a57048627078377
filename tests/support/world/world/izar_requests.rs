//! Names the requests to a beacon node that concern Izar's duties.

use hearth_duties::{Announcement, BeaconRequest};
use hearth_types::{ChainSpec, Epoch};

/// What a request asks for, if its duty is after the fork.
pub(super) fn name_after_izar(spec: &ChainSpec, request: &BeaconRequest) -> Option<&'static str> {
    let first_slot = |epoch: &Epoch| spec.first_slot(*epoch);
    let (name, slot) = match request {
        BeaconRequest::AttesterDuties { epoch, .. } => ("attester duties", first_slot(epoch)),
        BeaconRequest::ProposerDuties { epoch } => ("proposer duties", first_slot(epoch)),
        BeaconRequest::SyncDuties { epoch, .. } => ("sync duties", first_slot(epoch)),
        BeaconRequest::PayloadDuties { epoch, .. } => ("payload duties", first_slot(epoch)),
        BeaconRequest::ProposalBasis { slot } => ("proposal basis", *slot),
        BeaconRequest::PayloadStatus { slot } => ("payload status", *slot),
        BeaconRequest::AttestationData { slot } => ("attestation data", *slot),
        BeaconRequest::HeadRoot { slot } => ("head root", *slot),
        BeaconRequest::Block { slot, .. } => ("block", *slot),
        BeaconRequest::Aggregates { data, .. } => ("aggregates", data.slot),
        BeaconRequest::Contributions { slot, .. } => ("contributions", *slot),
        BeaconRequest::Submit { duty, .. } => ("submission", duty.slot),
        BeaconRequest::Announce(Announcement::Attesters(duties)) => {
            let aggregators = duties.iter().filter(|(_, aggregates)| *aggregates);
            ("aggregator subscription", aggregators.map(|(duty, _)| duty.slot).max()?)
        }
        BeaconRequest::Validators { .. } | BeaconRequest::Announce(_) => return None,
    };
    if spec.is_izar(slot) { Some(name) } else { None }
}
