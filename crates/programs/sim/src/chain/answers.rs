//! Responds to beacon node requests from the simulated chain directly, without HTTP.

use std::collections::BTreeMap;
use std::sync::Arc;

use hearth_duties::{Announcement, BeaconFailure, BeaconRequest, BeaconResponse, ValidatorRecord};
use hearth_types::{Proposal, Root, UnixMillis, ValidatorIndex, ValidatorPubkey};

use super::{BeaconNodeId, BranchId, Chain, Rejection};

/// One beacon node's view of the chain.
#[derive(Clone, Copy, Debug, Default)]
pub struct ChainView {
    /// The number in the beacon node's [`BeaconNodeId`].
    pub number: u8,
    /// Whether its attestation data names a made-up head block, which the chain doesn't have.
    pub other_head: bool,
    /// Whether it has missed the last reorg.
    pub old_history: bool,
    /// The branch that it follows, even if that isn't the canonical one. This overrides
    /// `old_history`.
    pub branch: Option<BranchId>,
}

impl ChainView {
    /// The beacon node that has this view.
    pub fn node(self) -> BeaconNodeId {
        BeaconNodeId(self.number.into())
    }
}

impl Chain {
    /// Responds to a request that arrives at `now`, and processes any messages that it submits. To
    /// submit a payload as Hearth does, first wait for [`Self::held_until`].
    pub fn answer(
        &mut self,
        query: BeaconRequest,
        view: ChainView,
        now: UnixMillis,
    ) -> BeaconResponse {
        let branch = match view.branch {
            None if view.old_history => self.before_reorg,
            branch => branch,
        };
        self.on(branch, |chain| chain.respond(query, view, now))
    }

    /// Hearth reads a block with its own tables, which only an outdated draft fails to match.
    fn read_as_hearth(&self, proposal: Proposal) -> Result<Proposal, Rejection> {
        if !self.service.outdates_draft {
            return Ok(proposal);
        }
        Ok(Proposal::read(&self.spec, proposal.fork, proposal.blinded, proposal.bytes)?)
    }

    fn respond(
        &mut self,
        query: BeaconRequest,
        view: ChainView,
        now: UnixMillis,
    ) -> BeaconResponse {
        let node = view.node();
        match query {
            BeaconRequest::Validators { pubkeys } => {
                let record = |pubkey: &ValidatorPubkey| {
                    let index = self.index_of(pubkey)?;
                    // The adapter finds a validator by its index after Izar. The fork exits
                    // it unless it has registered.
                    let has_key = self.key_in(index, self.spec.epoch_of(self.head)).is_some();
                    Some(ValidatorRecord {
                        pubkey: *pubkey,
                        index,
                        active: has_key,
                        slashed: self.is_slashed(index),
                        pending_activation: None,
                        exit_epoch: if has_key { self.leaves(index) } else { self.izar() },
                        paid_out: false,
                    })
                };
                BeaconResponse::Validators(Ok(pubkeys.iter().filter_map(record).collect()))
            }
            BeaconRequest::AttesterDuties { epoch, validators } => {
                let duty = |validator: &ValidatorIndex| self.duty(*validator, epoch);
                let duties = self
                    .check_duties_are_drawn(epoch)
                    .map(|()| validators.iter().filter_map(duty).collect());
                BeaconResponse::AttesterDuties { epoch, duties: duties.map_err(refused) }
            }
            BeaconRequest::AttestationData { slot } => {
                // The slot can be in the future if the clock of the caller is fast.
                let mut data = self.honest_vote(slot);
                if view.other_head {
                    data.beacon_block_root = Root::new([0xee; 32]);
                }
                BeaconResponse::AttestationData { slot, data: Ok(data) }
            }
            BeaconRequest::Submit { duty, finished } => {
                let validators = finished.count();
                let outcome = self.accept_duty(node, finished, now);
                let outcome = outcome.map_err(refused);
                BeaconResponse::Submitted { duty, validators, outcome }
            }
            BeaconRequest::SyncDuties { epoch, .. } if !self.has_sync_duties(epoch) => {
                BeaconResponse::SyncDuties { epoch, duties: Ok(Vec::new()) }
            }
            BeaconRequest::SyncDuties { epoch, validators } => {
                BeaconResponse::SyncDuties { epoch, duties: Ok(self.sync_duties(&validators)) }
            }
            BeaconRequest::PayloadDuties { epoch, validators } => {
                let known =
                    self.check_payload_committees_exist().and(self.check_duties_are_drawn(epoch));
                let duties =
                    known.map(|()| self.payload_duties(epoch, &validators)).map_err(refused);
                BeaconResponse::PayloadDuties { epoch, duties }
            }
            BeaconRequest::PayloadStatus { slot } => {
                BeaconResponse::PayloadStatus { slot, status: Ok(self.payload_status(slot)) }
            }
            BeaconRequest::ProposalBasis { slot } => {
                let basis = hearth_duties::ProposalBasis {
                    dependent_root: self.dependent_root(self.spec.epoch_of(slot)),
                    scheduled_gas_limit: self.scheduled_gas_limit(),
                };
                BeaconResponse::ProposalBasis { slot, basis: Ok(basis) }
            }
            BeaconRequest::HeadRoot { slot } => {
                BeaconResponse::HeadRoot { slot, root: Ok(self.root_at(self.head())) }
            }
            BeaconRequest::ProposerDuties { epoch } => {
                let duties = self.check_duties_are_drawn(epoch).map(|()| self.proposers(epoch));
                BeaconResponse::ProposerDuties { epoch, duties: duties.map_err(refused) }
            }
            BeaconRequest::Block { slot, randao_reveal, builders_until, builders } => {
                let asks_builders = builders_until.is_some();
                let requests = builders.iter().map(|builder| &builder.auth);
                let proposal = self
                    .produce(node, slot, slot.saturating_sub(1), &randao_reveal, asks_builders)
                    .and_then(
                        |own| if asks_builders { self.prefer_bid(own, requests) } else { Ok(own) },
                    )
                    .and_then(|proposal| self.read_as_hearth(proposal))
                    .map(Arc::new);
                let proposal = proposal.map_err(refused);
                BeaconResponse::Block { slot, proposal }
            }
            BeaconRequest::Aggregates { data, committees } => {
                let aggregate_for =
                    |committee| Some((committee, self.aggregate(node, data.root(), data.slot)?));
                let aggregates = committees.into_iter().filter_map(aggregate_for).collect();
                BeaconResponse::Aggregates {
                    slot: data.slot,
                    aggregates: refuse_if_empty(aggregates),
                }
            }
            BeaconRequest::Contributions { slot, beacon_block_root, subcommittees } => {
                let contribution_for = |number| {
                    Some((number, self.contribution(node, slot, number, beacon_block_root)?))
                };
                let contributions =
                    subcommittees.into_iter().filter_map(contribution_for).collect();
                BeaconResponse::Contributions {
                    slot,
                    contributions: refuse_if_empty(contributions),
                }
            }
            BeaconRequest::Announce(announcement) => {
                match announcement {
                    Announcement::Attesters(attesters) => {
                        for (duty, is_aggregator) in attesters {
                            if is_aggregator {
                                self.subscribe_aggregator(node, duty.slot);
                            }
                        }
                    }
                    Announcement::SyncMembers { until, members } => {
                        for member in members {
                            self.subscribe_sync_member(node, &member.places, until);
                        }
                    }
                    Announcement::FeeRecipients(recipients) => {
                        for (validator, recipient) in recipients {
                            self.prepare(node, validator, recipient);
                        }
                    }
                    Announcement::Preferences(signed) => {
                        // The HTTP client doesn't report a rejected repeat either.
                        let _outcome = self.submit_preferences(node, &signed);
                    }
                    Announcement::Builders(builders) => {
                        for builder in builders {
                            let _outcome = self.submit_builder_request(&builder.auth);
                        }
                    }
                    Announcement::Registrations(_) => {}
                }
                BeaconResponse::Announced(Ok(()))
            }
        }
    }
}

fn refused(rejection: Rejection) -> BeaconFailure {
    BeaconFailure::Refused(rejection.to_string())
}

/// A beacon node refuses a request for aggregates or contributions while it has no messages.
fn refuse_if_empty<K, V>(found: BTreeMap<K, V>) -> Result<BTreeMap<K, V>, BeaconFailure> {
    if found.is_empty() {
        Err(BeaconFailure::Refused("no such votes".to_owned()))
    } else {
        Ok(found)
    }
}
