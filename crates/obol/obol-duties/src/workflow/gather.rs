//! Sends our partial signatures, collects those of peers, and passes on the group signatures.
//!
//! Each operator makes a *partial signature* with its key share, and a threshold of them combine
//! into the validator's *group signature*. A group signature is submitted to the beacon node, or
//! stored as a prerequisite for a later duty, or both. For example, a block needs its RANDAO
//! reveal, and an aggregate needs the selection proof that a *selection* duty signs ahead of time.

use std::collections::BTreeMap;

use hearth_crypto::SlotOutcome;
use hearth_duties::{Announcement, BeaconRequest, DutyEvent, DutyMessage};
use hearth_types::{
    Duty, DutyKind, OperatorIndex, SignedObject, Slot, UnixMillis, ValidatorPubkey, is_aggregator,
    is_sync_aggregator,
};

use super::active_duty::{ActiveDuty, aggregation_prepared_by, needs_submission};
use super::{Alarm, Combination, Output, SignReply, Workflow};
use crate::collect::{Combined, GroupSignature};
use crate::message::{DutyMember, are_gas_variant_messages};
use crate::{ClientSigned, DutyProtocol, Partial, PartialSet};

impl<D: DutyProtocol> Workflow<D> {
    /// Pairs the signer's reply with the messages that we asked for, which are in the same order.
    pub(super) fn handle_sign_reply(
        &mut self,
        now: UnixMillis,
        reply: SignReply,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&reply.duty) else { return };
        let pairs = std::mem::take(&mut active.being_signed).into_iter().zip(reply.signatures);
        let signed = pairs.map(|((validator, message), (_, signature))| ClientSigned {
            validator,
            message,
            signature,
        });
        self.store_own_partials(now, reply.duty, signed.collect(), out);
    }

    /// Stores our own partial signatures for some or all of a duty's validators, and sends them to
    /// the peers.
    pub(super) fn store_own_partials(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        signed: Vec<ClientSigned>,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        active.being_signed.clear();

        let share = self.cluster.me.share();
        let mut by_subcommittee = BTreeMap::<u64, Vec<Partial>>::new();
        let mut refused = Vec::new();
        let mut signed_for = Vec::new();
        for ClientSigned { validator, message, signature } in signed {
            let signature = match signature {
                Ok(signature) => signature,
                Err(reason) => {
                    refused.push((validator, reason));
                    continue;
                }
            };

            signed_for.push(validator);

            let subcommittee = DutyMember::from_message(validator, &message).subcommittee;
            let partial = Partial { validator, share, message, signature };
            if active.collection.add_own(&self.spec, &self.cluster, partial.clone()).is_ok() {
                by_subcommittee.entry(subcommittee).or_default().push(partial);
            }
        }

        let validators = by_subcommittee.values().map(Vec::len).sum();
        let after_ms = now.millis_since(active.due);
        // On the wire a set has one entry for each validator, so each subcommittee needs its own
        // set.
        let sets: Vec<_> =
            by_subcommittee.into_values().map(|partials| PartialSet { duty, partials }).collect();

        // Keep what we may have to send again.
        if duty.kind == DutyKind::ProposerPreferences
            && let Some(new) = sets.first().and_then(|set| set.partials.first())
        {
            // New preferences replace the earlier ones, except those that only differ in the gas
            // limit.
            active.sent.partials.retain(|set| {
                set.partials.iter().all(|old| are_gas_variant_messages(&old.message, &new.message))
            });
        }
        active.sent.partials.extend(sets.iter().cloned());

        for validator in signed_for {
            self.record_own_signature(duty, validator);
        }
        for (validator, reason) in refused {
            self.record_refusal(duty, validator, reason.to_string(), out);
        }
        out.extend(sets.into_iter().map(Output::SendPartials));
        if validators > 0 {
            if needs_submission(duty.kind) {
                out.push(Output::Report(DutyEvent::Signed { duty, validators, after_ms }));
            }
            self.combine(duty, out);
        }

        // The signer is free for the next selection in the queue.
        if aggregation_prepared_by(duty.kind).is_some() {
            self.begin_next_selection(now, out);
        }
    }

    pub(super) fn record_own_signature(&mut self, duty: Duty, validator: ValidatorPubkey) {
        if duty.kind == DutyKind::Attester {
            let last = self.last_attested.entry(validator).or_default();
            *last = self.spec.epoch_of(duty.slot).max(*last);
        }
    }

    /// Stores a peer's partial signatures, and combines them if there are now enough. If the duty
    /// hasn't begun here, they wait in the inbox.
    pub(super) fn receive_partials(
        &mut self,
        now: UnixMillis,
        from: OperatorIndex,
        set: PartialSet,
        out: &mut Vec<Output>,
    ) {
        let duty = set.duty;
        if from == self.cluster.me {
            return; // Our own come from our signer.
        }

        // If the peer expects another proposer, our list may turn out to be the wrong one. The duty
        // then begins again, and needs these signatures.
        let names_other_proposer = |active: &ActiveDuty| {
            let proposer = active.first_member().map(|(member, _)| member.validator);
            matches!(duty.kind, DutyKind::ProposerPreferences | DutyKind::BuilderAuth)
                && set.partials.iter().all(|partial| Some(partial.validator) != proposer)
        };
        let active = self.active_duties.get_mut(&duty);
        let Some(active) = active.filter(|active| !names_other_proposer(active)) else {
            // After a sleep, the alarm of the current slot may not have fired yet.
            let slot = self.spec.slot_at(now).unwrap_or_default();
            return self.inbox.store_partials(&self.spec, slot, &self.cluster, from, set);
        };

        let has_duty = |member: &DutyMember| active.members.contains_key(member);
        let violations = active.collection.add_from_peer(
            &self.spec,
            &self.cluster,
            has_duty,
            from,
            set.partials,
        );
        out.extend(
            violations
                .into_iter()
                .map(|violation| Output::Report(violation.into_event(from, duty))),
        );
        self.combine(duty, out);
    }

    /// Asks the caller to store the peers' partial signatures for a slashable duty, in case one of
    /// those peers loses its signing history.
    pub(super) fn store_peer_signatures(&self, duty: Duty, out: &mut Vec<Output>) {
        if !duty.kind.can_be_slashed() {
            return;
        }
        let Some(active) = self.active_duties.get(&duty) else { return };
        let seen = active.collection.peer_signatures(self.cluster.me.share());
        if !seen.is_empty() {
            out.push(Output::StorePeerSignatures(seen));
        }
    }

    /// Asks the caller to combine partial signatures, if any validator has enough of them.
    fn combine(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        if let Some(job) = active.collection.next_job(&self.cluster) {
            out.push(Output::Combine(Combination { duty, job }));
        }
    }

    /// Handles the result of a combination: stores or submits the new group signatures, and starts
    /// the next combination.
    pub(super) fn handle_combination(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        outcome: &SlotOutcome,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Combined { group_signatures, invalid_shares, uncombinable } =
            active.collection.finish_job(&self.cluster, outcome);
        let events = active.progress.record_combination(duty, &invalid_shares, uncombinable);
        out.extend(events.into_iter().map(Output::Report));

        active.progress.combined_count += group_signatures.len();
        if !group_signatures.is_empty() {
            active.last_combined_at = Some(now);
            self.store_prerequisites(now, duty, &group_signatures, out);
            if needs_submission(duty.kind) {
                let widen = |GroupSignature { member, message, signature }: GroupSignature| {
                    GroupSignature { member, message, signature: signature.into() }
                };
                let group_signatures = group_signatures.into_iter().map(widen).collect();
                self.submit(now, duty, group_signatures, out);
            }
        }
        self.combine(duty, out);
    }

    /// Stores what later duties need from these group signatures, and continues the duties that
    /// were waiting for it.
    fn store_prerequisites(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        group_signatures: &[GroupSignature],
        out: &mut Vec<Output>,
    ) {
        let slot = duty.slot;
        if let Some(kind) = aggregation_prepared_by(duty.kind) {
            self.has_seen_selection = true;
            let aggregation = Duty { kind, ..duty };
            // The aggregation duty's alarm may have fired before any validator was selected, in
            // which case the duty didn't begin. So set the alarm again.
            if slot <= self.current_slot && !self.begun_duties.contains(&aggregation) {
                out.push(Output::SetAlarm {
                    at: self.spec.due(aggregation),
                    alarm: Alarm::Due(aggregation),
                });
            }
        }

        match duty.kind {
            DutyKind::Randao => {
                if let Some(reveal) = group_signatures.first() {
                    self.prerequisites.randao_reveals.insert(slot, reveal.signature.into());
                }
                self.ask_for_block(now, slot, out);
            }
            DutyKind::PrepareAggregator => {
                self.store_and_announce_aggregators(duty, group_signatures, out)
            }
            DutyKind::PrepareSyncContribution => {
                for GroupSignature { member, signature, .. } in group_signatures {
                    if is_sync_aggregator(&self.spec.preset, signature) {
                        self.prerequisites
                            .sync_aggregators
                            .entry(slot)
                            .or_default()
                            .insert(*member, *signature);
                    }
                }
            }

            DutyKind::BuilderAuth => {
                self.store_builder_requests(slot, group_signatures, out);
                self.ask_for_block(now, slot, out);
            }
            DutyKind::BuilderRegistration => self.store_registrations(slot, group_signatures, out),
            DutyKind::SyncMessage => {
                let head = group_signatures.iter().find_map(|group| match group.message {
                    DutyMessage::SyncMessage { beacon_block_root, .. } => Some(beacon_block_root),
                    _ => None,
                });
                if let Some(head) = head {
                    self.prerequisites.sync_message_heads.insert(slot, head);
                }
                self.resume_aggregation(Duty { kind: DutyKind::SyncContribution, ..duty }, out);
            }
            _ => {}
        }
    }

    /// Stores newly signed builder registrations. The first one after a fee recipient change is
    /// also saved to a file, for operators who run other clients.
    fn store_registrations(
        &mut self,
        slot: Slot,
        group_signatures: &[GroupSignature],
        out: &mut Vec<Output>,
    ) {
        let epoch = self.spec.epoch_of(slot);
        let mut first_after_change = Vec::new();
        for GroupSignature { member, message, signature } in group_signatures {
            if let DutyMessage::Registration(message) = message
                && let Some(validator) = self.cluster.validators.get_mut(&member.validator)
            {
                let signed = SignedObject { message: *message, signature: *signature };
                let was_registered = validator.has_up_to_date_registration();
                validator.store_renewed_registration(signed.clone(), epoch);
                if !was_registered && validator.has_up_to_date_registration() {
                    first_after_change.push(signed);
                }
            }
        }

        if !first_after_change.is_empty() {
            out.push(Output::StoreRegistrations(first_after_change));
        }
    }

    /// Works out from their selection proofs which attesters are aggregators, and stores those.
    /// Then announces all of the attesters to the beacon nodes, which must subscribe to their
    /// committees.
    fn store_and_announce_aggregators(
        &mut self,
        duty: Duty,
        group_signatures: &[GroupSignature],
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get(&duty) else { return };
        let mut attesters = Vec::new();
        for GroupSignature { member, signature, .. } in group_signatures {
            let Some(attester_duty) = active.attester_duties.get(&member.validator) else {
                continue;
            };
            let is_selected = is_aggregator(attester_duty.committee_length, signature);
            attesters.push((*attester_duty, is_selected));
            if is_selected {
                self.prerequisites
                    .aggregators
                    .entry(duty.slot)
                    .or_default()
                    .insert(*member, *signature);
            }
        }
        self.request_within_slot(
            self.current_slot.max(duty.slot),
            BeaconRequest::Announce(Announcement::Attesters(attesters)),
            out,
        );
    }
}
