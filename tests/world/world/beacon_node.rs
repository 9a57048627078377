//! Responses of the simulated beacon nodes, which all follow the same chain.

use std::sync::Arc;

use hearth_duties::{Announcement, BeaconFailure, BeaconRequest, BeaconResponse, ValidatorRecord};
use hearth_types::{Root, ValidatorIndex, ValidatorPubkey};

use super::World;
use super::faults::BeaconNode;

impl World {
    pub(super) fn answer(&mut self, query: BeaconRequest, node: BeaconNode) -> BeaconResponse {
        if node.refuses {
            return syncing_response(query);
        }
        match query {
            BeaconRequest::Validators { pubkeys } => {
                let record = |pubkey: &ValidatorPubkey| {
                    let index = self.chain.index_of(pubkey)?;
                    Some(ValidatorRecord {
                        pubkey: *pubkey,
                        index,
                        active: true,
                        slashed: self.chain.is_slashed(index),
                        waiting: None,
                        leaves: self.chain.leaves(index),
                        paid_out: false,
                    })
                };
                BeaconResponse::Validators(Ok(pubkeys.iter().filter_map(record).collect()))
            }
            BeaconRequest::AttesterDuties { epoch, validators } => {
                let duty = |validator: &ValidatorIndex| self.chain.duty(*validator, epoch);
                BeaconResponse::AttesterDuties {
                    epoch,
                    duties: Ok(validators.iter().filter_map(duty).collect()),
                }
            }
            BeaconRequest::AttestationData { slot } => {
                let mut data = self.chain.vote_as_seen(slot, node.old_history);
                if node.other_head {
                    data.beacon_block_root = Root::new([0xee; 32]);
                }
                BeaconResponse::AttestationData { slot, data: Ok(data) }
            }
            BeaconRequest::Submit { duty, finished } => {
                let validators = finished.count();
                let outcome = self.chain.take(finished);
                let outcome = outcome.map_err(|error| BeaconFailure::Refused(error.to_string()));
                BeaconResponse::Submitted { duty, validators, outcome }
            }
            BeaconRequest::SyncDuties { epoch, validators } => {
                BeaconResponse::SyncDuties { epoch, duties: Ok(self.chain.sync_duties(&validators)) }
            }
            // The simulated chain ends with Fulu.
            BeaconRequest::PayloadDuties { epoch, .. } => {
                BeaconResponse::PayloadDuties { epoch, duties: Ok(Vec::new()) }
            }
            BeaconRequest::PayloadStatus { slot } => BeaconResponse::PayloadStatus { slot, status: Ok(None) },
            BeaconRequest::ProposalBasis { slot } => {
                let basis = hearth_duties::ProposalBasis {
                    dependent_root: Root::new([0; 32]),
                    scheduled_gas_limit: None,
                };
                BeaconResponse::ProposalBasis { slot, basis: Ok(basis) }
            }
            BeaconRequest::HeadRoot { slot } => {
                BeaconResponse::HeadRoot { slot, root: Ok(self.chain.root_at(self.chain.head())) }
            }
            BeaconRequest::ProposerDuties { epoch } => {
                BeaconResponse::ProposerDuties { epoch, duties: Ok(self.chain.proposers(epoch)) }
            }
            BeaconRequest::Block { slot, randao_reveal, builders_until, .. } => {
                let state_root = Root::new([node.number; 32]);
                let builders = builders_until.is_some();
                let proposal = self
                    .chain
                    .produce_with(slot, slot.saturating_sub(1), &randao_reveal, builders, state_root)
                    .map(Arc::new);
                let proposal = proposal.map_err(|error| BeaconFailure::Refused(error.to_string()));
                BeaconResponse::Block { slot, proposal }
            }
            BeaconRequest::Aggregates { data, committees } => {
                let of = |committee| Some((committee, self.chain.aggregate(data.root(), data.slot)?));
                let aggregates = committees.into_iter().filter_map(of).collect();
                BeaconResponse::Aggregates { slot: data.slot, aggregates: Ok(aggregates) }
            }
            BeaconRequest::Contributions { slot, beacon_block_root, subcommittees } => {
                let of = |number| Some((number, self.chain.contribution(slot, number, beacon_block_root)?));
                let contributions = subcommittees.into_iter().filter_map(of).collect();
                BeaconResponse::Contributions { slot, contributions: Ok(contributions) }
            }
            BeaconRequest::Announce(announcement) => {
                if let Announcement::FeeRecipients(paid) = announcement {
                    paid.into_iter().for_each(|(validator, paid)| self.chain.prepare(validator, paid));
                }
                BeaconResponse::Announced(Ok(()))
            }
        }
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
