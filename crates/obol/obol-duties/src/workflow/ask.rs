//! Fetches each duty's data from the beacon node, and proposes it to the other operators.
//!
//! A *duty* is one task in one slot, and its *members* are the cluster's validators that have it.
//! Most kinds have a pair of functions here: one requests the data, and one proposes the response
//! for consensus. Kinds that need no data go straight to the signer.
//!
//! This module also keeps the beacon nodes informed of our fee recipients, builder registrations
//! and sync committee members.

use std::collections::BTreeMap;

use hearth_duties::{
    Announcement, BeaconFailure, BeaconRequest, DutyEvent, DutyMessage, FailureCode,
    RequestWithDeadline, validate_attestation,
};
use hearth_types::{
    AggregatedAttestation, AttestationData, AttesterDuty, CommitteeIndex, Duty, DutyKind, Epoch,
    SignedObject, Slot, SyncContribution, SyncDuty, UnixMillis, ValidatorRegistration,
};

use super::proposal_check::ChainView;
use super::{Output, Workflow};
use crate::message::DutyMember;
use crate::{AgreedAttestation, AgreedValue, DutyProtocol};

impl<D: DutyProtocol> Workflow<D> {
    /// Takes the first step of a duty: requests its data, or signs at once if it needs none.
    pub(super) fn take_first_step(&mut self, duty: Duty, until: UnixMillis, out: &mut Vec<Output>) {
        let slot = duty.slot;
        let query = match duty.kind {
            DutyKind::Attester => {
                let query = BeaconRequest::AttestationData { slot };
                let until = self.fetch_deadline(duty);
                return out.push(Output::SendBeaconRequest(RequestWithDeadline { query, until }));
            }
            DutyKind::SyncMessage => BeaconRequest::HeadRoot { slot },
            DutyKind::PayloadAttestation => BeaconRequest::PayloadStatus { slot },
            DutyKind::ProposerPreferences => {
                return self.request_within_slot(
                    self.current_slot,
                    BeaconRequest::ProposalBasis { slot },
                    out,
                );
            }
            DutyKind::BuilderAuth => return self.sign_builder_requests(duty, out),
            // Whether we need a block depends on the consensus, whose first steps follow.
            DutyKind::Proposer => return,
            DutyKind::Payload => return self.sign_payload(slot, out),
            DutyKind::Aggregator => return self.ask_for_aggregates(duty, out),
            DutyKind::SyncContribution => return self.ask_for_contributions(duty, until, out),
            // The RANDAO reveal is signed just before a proposal, so this is the time to resend the
            // fee recipient. A beacon node that was restarted in this epoch has lost it.
            DutyKind::Randao => {
                self.announce_fee_recipients(out);
                self.resend_preferences(slot, out);
                if self.spec.is_izar(slot) {
                    return self.request_reveal(duty, out);
                }
                return self.sign_at_once(duty, out);
            }
            DutyKind::BuilderRegistration => return self.sign_registrations(duty, out),
            // These need no data.
            _ => return self.sign_at_once(duty, out),
        };
        out.push(Output::SendBeaconRequest(RequestWithDeadline { query, until }));
    }

    /// The deadline for the data of a duty that lasts a whole epoch. The request ends when the
    /// duty's result is reported, so that a miss can name the beacon node's refusal.
    fn fetch_deadline(&self, duty: Duty) -> UnixMillis {
        let reported_at = self.report_time(duty, self.spec.due(duty)).unwrap_or_default();
        reported_at.max(self.spec.slot_start(self.current_slot.next()))
    }

    /// Asks the signer for a duty that needs neither data from the beacon node nor consensus.
    fn sign_at_once(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        active.progress.knows_what_to_sign = true;
        let slot = duty.slot;

        let mut messages = Vec::new();
        for (member, &validator_index) in &active.members {
            let message = match duty.kind {
                DutyKind::Randao => DutyMessage::Randao { epoch: self.spec.epoch_of(slot) },
                DutyKind::PrepareAggregator => DutyMessage::Selection { slot, validator_index },
                // The only other kind that gets here is `PrepareSyncContribution`.
                _ => DutyMessage::SyncSelection {
                    slot,
                    subcommittee_index: member.subcommittee,
                    validator_index,
                },
            };
            messages.push((member.validator, message));
        }
        self.ask_signer(duty, messages, None, out);
    }

    /// Handles our beacon nodes' attestation data, which we propose and check other leaders
    /// against.
    pub(super) fn handle_attestation_data(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        data: Result<AttestationData, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty::attester(slot);
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let data = data.and_then(|data| match validate_attestation(&self.spec, slot, &data) {
            Ok(_) => Ok(data),
            Err(error) => Err(BeaconFailure::Unusable(error.to_string())),
        });

        match data {
            Ok(data) => {
                // Only the first data is proposed. Later responses just update our view.
                let is_first = !matches!(active.own_chain_view, ChainView::Seen(_));
                active.own_chain_view = ChainView::Seen(data);
                if is_first {
                    active.progress.fetch_error = None;
                    let attestations = active
                        .attester_duties
                        .iter()
                        .map(|(key, duty)| (*key, AgreedAttestation { data, duty: *duty }));
                    let value = AgreedValue::Attestations(attestations.collect());
                    self.propose(now, duty, &value, out);
                }
            }
            // A later request failed, so we keep the data that we already have.
            Err(failure) if matches!(active.own_chain_view, ChainView::Seen(_)) => {
                out.push(Output::Report(DutyEvent::ChainTrouble {
                    about: "attestation data",
                    failure,
                }));
            }
            // Our beacon nodes have disagreed. We support no proposal until they agree again, even
            // if some of them stop responding in the meantime.
            Err(_) if matches!(active.own_chain_view, ChainView::Split) => {
                out.push(active.recheck_alarm(now, duty))
            }
            Err(failure @ BeaconFailure::Split(_)) => {
                active.own_chain_view = ChainView::Split;
                out.push(active.recheck_alarm(now, duty));
                self.record_fetch_error(duty, "attestation data", failure, out);
            }
            // Only the first failure is reported.
            Err(_) if matches!(active.own_chain_view, ChainView::Failed) => {}
            Err(failure) => {
                active.own_chain_view = ChainView::Failed;
                let is_undecided = active.agreed_attestation_data.is_none();
                self.record_fetch_error(duty, "attestation data", failure, out);

                // A late attestation still earns most of its reward.
                if is_undecided && let Some(until) = self.protocol.duty_deadline(&self.spec, duty) {
                    let query = BeaconRequest::AttestationData { slot };
                    out.push(Output::SendBeaconRequest(RequestWithDeadline { query, until }));
                }
            }
        }

        // Our PREPARE for a leader's proposal may have been waiting for this response.
        self.send_prepare_if_confirmed(now, duty, out);
    }

    /// The builder registrations to sign in this epoch. There are none unless the Hearth operators
    /// have agreed on a new fee recipient, or the proposer config has one.
    ///
    /// An operator that uses builders signs them again in every epoch. Any other operator only
    /// signs the first ones after a change, from which clients such as Charon learn the new
    /// address. A registration also outlasts the lock, so operators who join later learn a proposer
    /// config's address from it.
    pub(super) fn new_registrations(&self, duty: Duty) -> Vec<ValidatorRegistration> {
        let timestamp_s = self.spec.due(duty).get() / 1_000;
        let can_sign = self.can_sign_registrations();
        let mut registrations = Vec::new();
        for keys in self.cluster.validators.values() {
            let renews_agreement = keys.has_agreement()
                && (self.registers_with_builders(duty.slot)
                    || keys.needs_registration(timestamp_s));
            let must_sign = renews_agreement || (can_sign && keys.has_unregistered_config());
            if must_sign && let Some(registration) = keys.registration_template() {
                registrations.push(ValidatorRegistration { timestamp_s, ..registration });
            }
        }
        registrations
    }

    /// Whether this operator sends registrations to builders. From Gloas on, builders follow
    /// proposer preferences instead.
    fn registers_with_builders(&self, slot: Slot) -> bool {
        self.accepts_builder_blocks && self.spec.is_before_gloas(slot)
    }

    fn sign_registrations(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let Some(active) = self.active_duties.get(&duty) else { return };
        let messages = self
            .new_registrations(duty)
            .into_iter()
            .filter(|message| {
                active.members.contains_key(&DutyMember::from_validator(message.pubkey))
            })
            .map(|message| (message.pubkey, DutyMessage::Registration(message)))
            .collect();
        self.ask_signer(duty, messages, None, out);
    }

    /// Requests aggregates for the attestation data that the operators agreed on in this slot. If
    /// they haven't agreed yet, it records an error, and is called again once they have.
    fn ask_for_aggregates(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let until = self.fetch_deadline(duty);
        let attester_duty = self.active_duties.get(&Duty::attester(duty.slot));
        let agreed_data = attester_duty.and_then(|active| active.agreed_attestation_data);
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some(data) = agreed_data else {
            let reason = "the operators did not agree on the attestations of this slot".to_owned();
            active.progress.fetch_error = Some((FailureCode::MissingAggregatorAttestation, reason));
            return;
        };
        active.progress.has_contacted_beacon_node = true;

        let committee = |member: &DutyMember| {
            active.attester_duties.get(&member.validator).map(|duty| duty.committee_index)
        };
        let committees = active.members.keys().filter_map(committee).collect();
        out.push(Output::SendBeaconRequest(RequestWithDeadline {
            query: BeaconRequest::Aggregates { data, committees },
            until,
        }));
    }

    /// Requests the aggregates or contributions for a duty that began before we knew what to
    /// aggregate. Does nothing if they have already been requested.
    pub(super) fn resume_aggregation(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let Some(active) = self.active_duties.get(&duty) else { return };
        if active.progress.has_contacted_beacon_node {
            return;
        }
        let until =
            self.protocol.duty_deadline(&self.spec, duty).unwrap_or_else(|| self.spec.due(duty));
        match duty.kind {
            DutyKind::Aggregator => self.ask_for_aggregates(duty, out),
            _ => self.ask_for_contributions(duty, until, out),
        }
    }

    /// Proposes, for each of our aggregators, the aggregate of its committee.
    pub(super) fn propose_aggregates(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        aggregates: Result<BTreeMap<CommitteeIndex, AggregatedAttestation>, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty { slot, kind: DutyKind::Aggregator };
        let Some(active) = self.active_duties.get(&duty) else { return };
        match aggregates {
            Ok(aggregates) => {
                let mut value = BTreeMap::new();
                for member in active.members.keys() {
                    if let Some(attester_duty) = active.attester_duties.get(&member.validator)
                        && let Some(aggregate) = aggregates.get(&attester_duty.committee_index)
                    {
                        value.insert(member.validator, aggregate.clone());
                    }
                }
                self.propose(now, duty, &AgreedValue::Aggregates(value), out);
            }
            Err(failure) => self.record_fetch_error(duty, "aggregates", failure, out),
        }
    }

    /// Requests sync committee contributions for the head that the operators signed in this slot.
    /// If there is none yet, it records an error, and is called again once there is.
    fn ask_for_contributions(&mut self, duty: Duty, until: UnixMillis, out: &mut Vec<Output>) {
        let slot = duty.slot;
        let head = self.prerequisites.sync_message_heads.get(&slot).copied();
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some(beacon_block_root) = head else {
            let reason = "too few operators signed the same head in this slot".to_owned();
            active.progress.fetch_error = Some((FailureCode::SyncContributionNoSyncMsg, reason));
            return;
        };
        active.progress.has_contacted_beacon_node = true;

        let subcommittees = active.members.keys().map(|member| member.subcommittee).collect();
        let query = BeaconRequest::Contributions { slot, beacon_block_root, subcommittees };
        // Only the next slot's block can include the contributions, so they are useless after that.
        let until = until.min(self.spec.slot_start(slot.next()));
        out.push(Output::SendBeaconRequest(RequestWithDeadline { query, until }));
    }

    /// Proposes, for each of our sync committee aggregators, the contributions of its
    /// subcommittees.
    pub(super) fn propose_contributions(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        contributions: Result<BTreeMap<u64, SyncContribution>, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty { slot, kind: DutyKind::SyncContribution };
        let Some(active) = self.active_duties.get(&duty) else { return };
        match contributions {
            Ok(contributions) => {
                let mut value = BTreeMap::<_, Vec<SyncContribution>>::new();
                for member in active.members.keys() {
                    if let Some(contribution) = contributions.get(&member.subcommittee) {
                        value.entry(member.validator).or_default().push(contribution.clone());
                    }
                }
                self.propose(now, duty, &AgreedValue::Contributions(value), out);
            }
            Err(failure) => self.record_fetch_error(duty, "sync contributions", failure, out),
        }
    }

    /// Records and reports a failed request for a duty's data. `about` names the data.
    pub(super) fn record_fetch_error(
        &mut self,
        duty: Duty,
        about: &'static str,
        failure: BeaconFailure,
        out: &mut Vec<Output>,
    ) {
        if let Some(active) = self.active_duties.get_mut(&duty) {
            active.progress.fetch_error = Some((FailureCode::FetchBnError, failure.to_string()));
        }
        out.push(Output::Report(DutyEvent::ChainTrouble { about, failure }));
    }

    /// Adopts builder registrations that the cluster signed outside this node, which may change fee
    /// recipients.
    pub(super) fn follow_registrations(
        &mut self,
        registrations: &[SignedObject<ValidatorRegistration>],
        out: &mut Vec<Output>,
    ) {
        let now = self.epoch();
        let mut has_changed = false;
        for registration in registrations {
            if let Some(keys) = self.cluster.validators.get_mut(&registration.message.pubkey) {
                has_changed |= keys.follow_registration(registration, Some(now));
            }
        }
        if has_changed {
            self.change_fee_recipients(out);
        }
    }

    /// Passes changed fee recipients on to this node's operator and to the beacon nodes.
    pub(super) fn change_fee_recipients(&self, out: &mut Vec<Output>) {
        out.push(Output::ShowFeeRecipients(self.cluster.fee_recipients()));
        self.announce_fee_recipients(out);
    }

    /// Sends the fee recipients and builder registrations to the beacon nodes. They need to know,
    /// because we don't sign a block that pays another address.
    pub(super) fn announce_fee_recipients(&self, out: &mut Vec<Output>) {
        if !self.schedule.can_sign_in(&self.spec, self.epoch()) {
            return;
        }

        let recipients = self.cluster.validators.iter().filter_map(|(key, validator)| {
            Some((self.schedule.index_of(key)?, validator.fee_recipient?))
        });
        let recipients: Vec<_> = recipients.collect();
        if !recipients.is_empty() {
            let announcement = Announcement::FeeRecipients(recipients);
            self.request_within_slot(self.current_slot, BeaconRequest::Announce(announcement), out);
        }

        // From Gloas on, each proposal has its own preferences, which replace registrations.
        if self.spec.is_gloas(self.current_slot) {
            return;
        }
        let registrations: Vec<_> = self
            .cluster
            .validators
            .iter()
            .filter(|(key, _)| self.schedule.index_of(key).is_some())
            .filter_map(|(_, validator)| validator.registration_for_builders().cloned())
            .collect();
        if !registrations.is_empty() {
            let announcement = Announcement::Registrations(registrations);
            self.request_within_slot(self.current_slot, BeaconRequest::Announce(announcement), out);
        }
    }

    /// At the end of a registration duty, sends the new registrations to the beacon nodes, and
    /// reports the validators whose registration too few operators signed.
    pub(super) fn notify_builders(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let Some(active) = self.active_duties.get(&duty) else { return };
        let is_not_notified = |member: &&DutyMember| {
            self.cluster
                .validators
                .get(&member.validator)
                .is_some_and(|keys| !keys.has_signed_since_change())
        };
        let not_notified = active.members.keys().filter(is_not_notified).count();
        if self.registers_with_builders(duty.slot) && not_notified > 0 {
            out.push(Output::Report(DutyEvent::BuildersNotNotified { validators: not_notified }));
        }
        self.announce_fee_recipients(out);
    }

    /// Asks the beacon nodes to subscribe for our attesters after Izar, when none of them aggregates.
    pub(super) fn announce_attesters(&self, duties: &[AttesterDuty], out: &mut Vec<Output>) {
        if !duties.is_empty() {
            let attesters = duties.iter().map(|duty| (*duty, false)).collect();
            let query = BeaconRequest::Announce(Announcement::Attesters(attesters));
            self.request_within_slot(self.current_slot, query, out);
        }
    }

    /// Asks the beacon nodes to subscribe to the subnets of our sync committee members for an
    /// epoch.
    pub(super) fn announce_sync_members(
        &self,
        epoch: Epoch,
        members: &[SyncDuty],
        out: &mut Vec<Output>,
    ) {
        if !members.is_empty() {
            let announcement =
                Announcement::SyncMembers { until: epoch.next(), members: members.to_vec() };
            self.request_within_slot(self.current_slot, BeaconRequest::Announce(announcement), out);
        }
    }
}
