//! Combines the operators' partial signatures for one duty into the validators' signatures (*group
//! signatures*). Group signatures from before consensus, such as a RANDAO reveal, let the duty
//! continue. The final ones are submitted to the beacon nodes.

use std::sync::Arc;

use hearth_duties::{
    Announcement, BeaconFailure, BeaconRequest, DutyEvent, DutyMessage, RequestWithDeadline,
    SignedDuty, SignerSamples, Stage,
};
use hearth_types::{
    ChainSpec, Duty, DutyKind, Epoch, Proposal, ShareIndex, SignatureBytes, SignedObject,
    UnixMillis, is_aggregator, is_sync_aggregator,
};

use super::{Context, DutyRunner};
use crate::address::{BUILDER_REQUEST, POST_CONSENSUS};
use crate::collection::{Combined, is_valid_partial};
use crate::output::Output;
use crate::seats::Committee;
use crate::task::{SigningItem, Task, batch_for_submission};
use crate::value::ConsensusValue;

/// For how many slots a submission to the beacon nodes is retried.
const SUBMISSION_TIMEOUT_SLOTS: u64 = 2;

impl DutyRunner {
    /// Combines the partial signatures with the type number `kind`, and acts on the group
    /// signatures that result. Does nothing while the work on selection proofs is postponed.
    pub(super) fn combine(&mut self, kind: u64, context: &mut Context<'_>) {
        if self.postponed_selection.is_some() {
            return;
        }

        // Attestations go first. Sync committee messages are combined in the next step.
        let goes_first = |item: &SigningItem| {
            !matches!(item.duty.kind, DutyKind::SyncMessage | DutyKind::Payload)
        };
        self.combine_chosen(kind, goes_first, context);
        if matches!(&self.task, Task::BeaconVote(_, members) if !members.is_empty()) {
            self.sync_messages_at = Some(context.now);
        }

        // A payload envelope is useless without its block.
        if self.post_consensus.awaits_only(DutyKind::Payload) {
            self.combine_chosen(POST_CONSENSUS, |_| true, context);
        }
    }

    pub(super) fn combine_sync_messages(&mut self, context: &mut Context<'_>) {
        self.combine_chosen(
            POST_CONSENSUS,
            |item| item.duty.kind == DutyKind::SyncMessage,
            context,
        );
    }

    /// Combines the partial signatures of the messages that pass `is_chosen`, and reports operators
    /// that sent invalid ones. Then stores or submits the group signatures, depending on the phase.
    fn combine_chosen(
        &mut self,
        kind: u64,
        is_chosen: fn(&SigningItem) -> bool,
        context: &mut Context<'_>,
    ) {
        let seats = &context.committee.seats;
        let Combined { complete, invalid } =
            self.partials_mut(kind).combine(context.committee, is_chosen);
        for operator in invalid.into_iter().filter_map(|id| seats.position(id)) {
            let reason = format!("sent an invalid partial signature for slot {}", self.id.slot);
            context.out.push(Output::Report(DutyEvent::Misbehaved { operator, reason }));
        }

        if kind == BUILDER_REQUEST {
            return self.store_builder_requests(&complete, context);
        }
        let is_last_phase = kind == POST_CONSENSUS || self.id.role.last_round().is_none();
        if !is_last_phase {
            return self.store_pre_consensus_signatures(&complete, context);
        }

        let signers: Vec<_> =
            self.partials_mut(kind).signers().filter_map(|id| seats.position(id)).collect();
        self.update_outcomes(context, |outcome| {
            outcome.signers.extend(signers.iter().map(|operator| operator.share()))
        });

        if matches!(self.task, Task::Preferences(_)) {
            self.publish_preferences(&complete, context);
        } else {
            self.submit_complete(complete, context);
        }
    }

    /// Sends fully signed messages to the beacon nodes: blocks, payloads and registrations one by
    /// one, and everything else in batches.
    fn submit_complete(
        &mut self,
        complete: Vec<(SigningItem, SignatureBytes)>,
        context: &mut Context<'_>,
    ) {
        for (SigningItem { duty, message, .. }, signature) in &complete {
            match message {
                DutyMessage::Block(agreed) => {
                    // Prefer our own copy of the block, which includes the payload.
                    let block = Arc::clone(self.own_block().unwrap_or(agreed));
                    self.submit(
                        *duty,
                        SignedDuty::Block(Arc::clone(&block), (*signature).into()),
                        context,
                    );
                    self.check_signed_block(&block, context);
                }
                DutyMessage::Payload { .. } => {
                    if let Some(own) = self.own_block() {
                        let payload = SignedDuty::Payload(Arc::clone(own), (*signature).into());
                        self.publish_payload(payload, context);
                    }
                }
                DutyMessage::Registration(message) => {
                    let signed = vec![SignedObject { message: *message, signature: *signature }];
                    let query = BeaconRequest::Announce(Announcement::Registrations(signed));
                    self.request_from_beacon(query, SUBMISSION_TIMEOUT_SLOTS, context);
                }
                _ => {}
            }
        }

        let quorum_report =
            Output::signed_by_quorum(context.spec.epoch_of(self.id.slot), &complete);
        for (duty, finished) in batch_for_submission(complete) {
            self.submit(duty, finished, context);
        }
        context.out.extend(quorum_report);
    }

    /// The key shares that signed this slot's attestations. Partial signatures aren't verified one
    /// by one, so a peer only counts if a sample of its signatures in this epoch is valid.
    pub(crate) fn confirmed_signers(
        &self,
        committee: &Committee,
        epoch: Epoch,
        samples: &mut SignerSamples,
    ) -> Vec<ShareIndex> {
        let Task::BeaconVote(attesters, _) = &self.task else { return Vec::new() };

        let mut confirmed = Vec::new();
        for operator in self.post_consensus.signers() {
            let Some(seat) = committee.seats.position(operator) else { continue };
            let share = seat.share();
            if operator == committee.me {
                confirmed.push(share);
                continue;
            }

            let sample = attesters.iter().find_map(|duty| {
                let (root, signature) =
                    self.post_consensus.sample(duty.validator_index, operator, committee.me)?;
                Some((committee.validators.get(&duty.pubkey)?, root, signature))
            });
            let Some((validator, root, signature)) = sample else { continue };
            let verify = || is_valid_partial(committee, validator, operator, root, signature);
            if samples.confirm(share, epoch, verify) {
                confirmed.push(share);
            }
        }
        confirmed
    }

    /// Stores a complete RANDAO reveal, or those selection proofs that select the validator. Once
    /// all are complete, the run either goes on to fetch its data, or ends.
    fn store_pre_consensus_signatures(
        &mut self,
        complete: &[(SigningItem, SignatureBytes)],
        context: &mut Context<'_>,
    ) {
        for (item, proof) in complete {
            let (subcommittee, is_needed) = match (&item.message, &self.task) {
                (DutyMessage::Selection { .. }, Task::Aggregate(duty)) => {
                    (0, is_aggregator(duty.committee_length, proof))
                }
                (DutyMessage::SyncSelection { subcommittee_index, .. }, _) => {
                    (*subcommittee_index, is_sync_aggregator(&context.spec.preset, proof))
                }
                // A RANDAO reveal is always needed.
                _ => (0, true),
            };
            if is_needed {
                self.pre_consensus_signatures.insert(subcommittee, *proof);
            }
        }

        let has_just_completed = !complete.is_empty() && self.pre_consensus.is_complete();
        if !has_just_completed || self.accepted_decision.is_some() {
            return;
        }

        // The validator wasn't selected as an aggregator, so there's nothing to agree on.
        if self.pre_consensus_signatures.is_empty() {
            self.consensus = None;
            self.round_ends = None;
            return;
        }

        self.track_outcome(context);
        self.update_outcomes(context, |outcome| outcome.awaits_randao_reveal = false);
        self.fetch_at =
            self.task.duties(self.id.slot).first().map(|(duty, _)| context.spec.due(*duty));
    }

    /// Our own beacon node's block, if it's the one that the committee agreed on. In that case, no
    /// other operator has its payload.
    fn own_block(&self) -> Option<&Arc<Proposal>> {
        match (&self.own_value, &self.accepted_decision) {
            (Some(ConsensusValue::Block(own, _)), Some(ConsensusValue::Block(agreed, _)))
                if own.header == agreed.header =>
            {
                Some(own)
            }
            _ => None,
        }
    }

    /// Reports the duty as fully signed, and sends it to the beacon nodes.
    pub(super) fn submit(&self, duty: Duty, finished: SignedDuty, context: &mut Context<'_>) {
        let until = self.submission_deadline(duty, context);
        if let Some(outcome) = context.outcomes.get_mut(duty) {
            outcome.record_stage(Stage::Submit, None);
            outcome.open_submissions.push(until);
            let validators = finished.count();
            let after_ms = outcome.start_timer_and_elapsed_ms(context.now);
            context.out.push(Output::Report(DutyEvent::Completed { duty, validators, after_ms }));
        }
        let query = BeaconRequest::Submit { duty, finished };
        context
            .out
            .push(Output::BeaconRequest(Some(self.id), RequestWithDeadline { query, until }));
    }

    /// Until when a submission that begins now is retried.
    fn submission_deadline(&self, duty: Duty, context: &Context<'_>) -> UnixMillis {
        let Context { spec, now, .. } = *context;
        if duty.kind == DutyKind::Payload {
            // By then, the next proposer has chosen whether to build on the payload.
            return spec.slot_start(duty.slot.next());
        }

        // A refusal that we expect isn't retried for long, because the result waits for it.
        if self.expects_refusal(spec) {
            return now.saturating_add(spec.slot_ms() / 12);
        }
        now.saturating_add(SUBMISSION_TIMEOUT_SLOTS * spec.slot_ms())
    }

    /// Our beacon node can only unblind another operator's block if a builder made it, so an error
    /// isn't a failure. The chain shows whether the operator with the payload published it.
    fn expects_refusal(&self, spec: &ChainSpec) -> bool {
        let is_blinded = matches!(&self.accepted_decision, Some(ConsensusValue::Block(agreed, _)) if agreed.blinded);
        is_blinded && self.own_block().is_none() && !spec.is_gloas(self.id.slot)
    }

    /// Submits a signed payload envelope, unless it's too late. This doesn't depend on our own
    /// submission of the block, because the other operators publish it too. The beacon adapter waits
    /// for its import.
    fn publish_payload(&self, payload: SignedDuty, context: &mut Context<'_>) {
        let duty = Duty { slot: self.id.slot, kind: DutyKind::Payload };
        if context.now >= self.submission_deadline(duty, context) {
            return;
        }

        let validators = self.task.validator().into_iter().map(|(_, index)| index).collect();
        let outcome = context.outcomes.track(context.spec, duty, validators);
        let signers =
            self.post_consensus.signers().filter_map(|id| context.committee.seats.position(id));
        outcome.signers.extend(signers.map(|operator| operator.share()));

        self.submit(duty, payload, context);
    }

    /// Handles the beacon nodes' response to a submission.
    pub(super) fn on_submitted(
        &mut self,
        duty: Duty,
        validators: usize,
        answer: Result<(), BeaconFailure>,
        context: &mut Context<'_>,
    ) {
        if duty.kind == DutyKind::ProposerPreferences {
            self.record_preferences_submission(answer.is_ok(), context);
        }

        if let Some(outcome) = context.outcomes.get_mut(duty)
            && !outcome.open_submissions.is_empty()
        {
            // Responses can overtake each other, so this keeps the latest deadlines.
            outcome.open_submissions.remove(0);
        }

        if let Err(failure) = answer
            && !self.expects_refusal(context.spec)
        {
            if let Some(outcome) = context.outcomes.get_mut(duty) {
                outcome.record_stage(Stage::Submit, Some(failure.to_string()));
            }
            let about = if duty.kind == DutyKind::Exit { "voluntary exit" } else { "submission" };
            context.out.push(Output::Report(DutyEvent::ChainTrouble { about, failure }));
            return;
        }

        let mut after_ms = 0;
        if let Some(outcome) = context.outcomes.get_mut(duty) {
            after_ms = outcome.start_timer_and_elapsed_ms(context.now);
            outcome.record_accepted(validators, after_ms);
        }
        context.out.push(Output::Report(DutyEvent::Submitted { duty, validators, after_ms }));
    }
}
