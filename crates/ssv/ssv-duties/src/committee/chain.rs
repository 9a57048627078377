//! Fetches a committee's validators and duties from the beacon nodes, and tells the beacon nodes
//! what they need in advance: fee recipients, builder registrations and subnet subscriptions.

use hearth_duties::{
    Announcement, BeaconRequest, BeaconResponse, DutyEvent, RequestWithDeadline, ValidatorRecord,
};
use hearth_types::{Duty, DutyKind};

use super::{CommitteeWork, StepContext};
use crate::output::Output;
use crate::task::ValidatorId;

/// Queues requests to the beacon nodes that belong to no particular run, with a timeout of one
/// slot.
pub(super) fn send_requests(
    step: StepContext<'_>,
    queries: impl IntoIterator<Item = BeaconRequest>,
    out: &mut Vec<Output>,
) {
    let until = step.now.saturating_add(step.spec.slot_ms());
    out.extend(
        queries
            .into_iter()
            .map(|query| Output::BeaconRequest(None, RequestWithDeadline { query, until })),
    );
}

impl CommitteeWork {
    /// Requests the duties that we don't know yet, and reports the committee's next attestation or
    /// sync committee message, and its next block.
    pub(crate) fn follow_chain(&mut self, step: StepContext<'_>, out: &mut Vec<Output>) {
        let StepContext { spec, slot, .. } = step;
        send_requests(step, self.schedule.start_slot(spec, &self.committee.validators, slot), out);
        self.look_ahead(step, out);

        let next_sync_message =
            self.schedule.sync_members(spec, slot).map(|_| Duty::sync_message(slot));
        let next_attestation = self.schedule.attester_slots_from(slot).next().map(Duty::attester);
        let next_vote = next_attestation.into_iter().chain(next_sync_message).min();

        let next_block = self
            .schedule
            .proposals_from(slot.next())
            .find(|slot| self.started_proposer(spec, *slot).is_some())
            .map(|slot| Duty { slot, kind: DutyKind::Proposer });

        let with_due_time = |duty: Duty| (duty, spec.due(duty));
        out.push(Output::NextDuties([next_vote.map(with_due_time), next_block.map(with_due_time)]));
    }

    /// Marks the proposer duties as out of date, so that they're requested again in the next slot.
    pub(crate) fn refetch_proposers(&mut self) {
        self.schedule.refetch_proposers();
    }

    /// Stores a response about the validators or their duties, and sends the beacon nodes the
    /// announcements that follow from it.
    pub(super) fn on_schedule_response(
        &mut self,
        response: BeaconResponse,
        step: StepContext<'_>,
        out: &mut Vec<Output>,
    ) {
        self.schedule.store_duties(step.spec, &response);

        let mut announcements = Vec::new();
        match response {
            BeaconResponse::Validators(Ok(records)) => self.update_validators(records, step, out),
            BeaconResponse::AttesterDuties { duties: Ok(duties), .. } => {
                // We only learn which attesters are aggregators when it's too late to subscribe to
                // their subnets. So every attester subscribes as an aggregator.
                let is_aggregator = true;
                let upcoming: Vec<_> = duties
                    .into_iter()
                    .filter(|duty| duty.slot >= step.slot)
                    .map(|duty| (duty, is_aggregator))
                    .collect();
                if !upcoming.is_empty() {
                    announcements.push(Announcement::Attesters(upcoming));
                }
            }
            BeaconResponse::SyncDuties { epoch, duties: Ok(members) } if !members.is_empty() => {
                announcements.push(Announcement::SyncMembers { until: epoch.next(), members });
            }
            BeaconResponse::Validators(Err(failure))
            | BeaconResponse::AttesterDuties { duties: Err(failure), .. }
            | BeaconResponse::SyncDuties { duties: Err(failure), .. }
            | BeaconResponse::ProposerDuties { duties: Err(failure), .. }
            | BeaconResponse::PayloadDuties { duties: Err(failure), .. }
            | BeaconResponse::Announced(Err(failure)) => {
                out.push(Output::Report(DutyEvent::ChainTrouble { about: "duties", failure }));
            }
            _ => {}
        }

        send_requests(step, announcements.into_iter().map(BeaconRequest::Announce), out);
    }

    /// Stores the validators' state on the chain, and sends their fee recipients.
    fn update_validators(
        &mut self,
        mut records: Vec<ValidatorRecord>,
        step: StepContext<'_>,
        out: &mut Vec<Output>,
    ) {
        let StepContext { spec, slot, .. } = step;
        let validators = &self.committee.validators;
        records.retain(|record| validators.contains_key(&record.pubkey));

        let queries =
            self.schedule.update_validators(spec, validators, spec.epoch_of(slot), &records);
        send_requests(step, queries, out);
        self.active = records
            .iter()
            .filter(|record| record.active && !record.slashed)
            .map(|record| (record.pubkey, record.index))
            .collect();

        let known: Vec<_> = records.iter().map(|record| (record.pubkey, record.index)).collect();
        self.announce_fee_recipients(&known, step, out);
        out.push(Output::Validators(records));
    }

    /// Sends the fee recipients for this slot's and the next slot's block again, because a beacon
    /// node forgets them when it restarts. It prepares a payload during the slot before the block.
    pub(super) fn repeat_fee_recipients(&self, step: StepContext<'_>, out: &mut Vec<Output>) {
        let slots = [step.slot, step.slot.next()].into_iter();
        let mut proposers: Vec<_> =
            slots.filter_map(|slot| self.started_proposer(step.spec, slot)).collect();
        proposers.dedup();
        self.announce_fee_recipients(&proposers, step, out);
    }

    /// Sends these validators' fee recipients to the beacon nodes. Before Gloas, it also sends
    /// their builder registrations.
    fn announce_fee_recipients(
        &self,
        validators: &[ValidatorId],
        step: StepContext<'_>,
        out: &mut Vec<Output>,
    ) {
        if !step.spec.has_bls_duties_in(step.spec.epoch_of(step.slot)) {
            return;
        }

        let mut recipients = Vec::new();
        let mut registrations = Vec::new();
        for (validator, index) in validators {
            let Some(member) = self.committee.validators.get(validator) else { continue };
            recipients.push((*index, member.fee_recipients.latest()));
            registrations.extend(self.registrations.get(validator).cloned());
        }

        let mut announcements = Vec::new();
        if !recipients.is_empty() {
            announcements.push(Announcement::FeeRecipients(recipients));
        }
        if !registrations.is_empty() && !step.spec.is_gloas(step.slot) {
            announcements.push(Announcement::Registrations(registrations));
        }
        send_requests(step, announcements.into_iter().map(BeaconRequest::Announce), out);
    }

    /// Stores any signed builder registrations that `outputs` send to the beacon nodes, so that
    /// they can be sent again in each epoch.
    pub(super) fn store_registrations(&mut self, outputs: &[Output]) {
        for output in outputs {
            if let Output::BeaconRequest(_, request) = output
                && let BeaconRequest::Announce(Announcement::Registrations(all)) = &request.query
            {
                for signed in all {
                    self.registrations.insert(signed.message.pubkey, signed.clone());
                }
            }
        }
    }
}
