//! Submits group signatures to the beacon node, and reports what became of each duty. A *group
//! signature* is a validator's signature, combined from a threshold of operators' partial
//! signatures.
//!
//! A *preparation* is a duty whose group signature another one needs first: the RANDAO reveal for a
//! block, or a selection proof for an aggregate. Its failure is reported as that of the later duty.

use std::sync::Arc;

use hearth_duties::{
    BeaconFailure, BeaconRequest, DutyEvent, DutyMessage, Failure, FailureCode,
    RequestWithDeadline, SignedDuty, Stage, visible_fee_recipient, was_online_for_proofs,
};
use hearth_types::{
    BlockForm, Duty, DutyKind, OperatorIndex, PayloadAttestationMessage, Proposal, ShareIndex,
    SignedObject, SingleAttestation, SyncCommitteeMessage, UnixMillis, ValidatorSignature,
};

use super::active_duty::{ActiveDuty, aggregation_prepared_by, needs_submission};
use super::preferences::ProposalPreferences;
use super::publish_block::handover_alarm;
use super::{LeaderMismatchPolicy, Output, Workflow};
use crate::collect::{GroupSignature, SignatureCount};
use crate::duty_progress::FailureContext;
use crate::value_checks::{PaymentRules, payment_violation};
use crate::{AgreedValue, DutyProtocol};

impl<D: DutyProtocol> Workflow<D> {
    /// Submits a duty's new group signatures to the beacon node.
    pub(super) fn submit(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        group_signatures: Vec<GroupSignature<ValidatorSignature>>,
        out: &mut Vec<Output>,
    ) {
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let after_ms = now.millis_since(active.due);
        out.push(Output::Report(DutyEvent::Completed {
            duty,
            validators: group_signatures.len(),
            after_ms,
        }));

        if duty.kind == DutyKind::Payload {
            return self.handle_signed_payload(now, duty.slot, &group_signatures, out);
        }

        match active.build_submission(group_signatures) {
            // Only its holder can publish it, and the chain will show whether it did.
            Some(SignedDuty::Block(block, _)) if !block.has_whole_block() => {
                active.progress.accepted_count += 1
            }
            Some(finished) => {
                if let SignedDuty::Block(block, signature) = &finished {
                    active.submitted_block = Some((Arc::clone(block), signature.clone()));
                    if self.spec.is_izar(duty.slot) {
                        out.push(handover_alarm(now, duty.slot));
                    }
                }
                if let SignedDuty::Preferences(signed) = &finished {
                    self.store_preferences(signed.clone());
                }

                self.send_to_beacon_nodes(now, duty, finished, out);
            }
            None => {}
        }

        if duty.kind == DutyKind::Proposer {
            self.handle_signed_block(now, duty.slot, out);
        }
    }

    /// Has signed objects submitted until their duty's deadline.
    pub(super) fn send_to_beacon_nodes(
        &self,
        now: UnixMillis,
        duty: Duty,
        finished: SignedDuty,
        out: &mut Vec<Output>,
    ) {
        let until = self.protocol.duty_deadline(&self.spec, duty).unwrap_or(now);
        let query = BeaconRequest::Submit { duty, finished };
        out.push(Output::SendBeaconRequest(RequestWithDeadline { query, until }));
    }

    /// Stores the block that the operators agreed on. We may already have submitted a peer's copy
    /// that has the same header but other contents, and in that case we submit the agreed block
    /// too.
    pub(super) fn store_agreed_block(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        agreed: &Arc<Proposal>,
        out: &mut Vec<Output>,
    ) {
        self.publication(duty.slot).is_decided_in_short_form = agreed.form() == BlockForm::Short;
        let Some(active) = self.active_duties.get_mut(&duty) else { return };

        // If the decided short form is that of our own block, we hold the rest, whoever led.
        let envelope_root = |block: &Proposal| block.payload.map(|payload| payload.root);
        let own = active.own_block.take_if(|own| {
            agreed.form() == BlockForm::Short
                && own.whole.header == agreed.header
                && envelope_root(&own.whole) == envelope_root(agreed)
        });
        active.block = Some(own.map_or_else(|| Arc::clone(agreed), |own| own.whole));

        if let Some((submitted, signature)) = &active.submitted_block
            && submitted.header == agreed.header
            && submitted != agreed
        {
            let finished = SignedDuty::Block(Arc::clone(agreed), signature.clone());
            self.send_to_beacon_nodes(now, duty, finished, out);
        }
    }

    /// Records the beacon node's response to a submission.
    pub(super) fn record_submission(
        &mut self,
        now: UnixMillis,
        duty: Duty,
        validators: usize,
        outcome: Result<(), BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let Some(ActiveDuty { due, progress, .. }) = self.active_duties.get_mut(&duty) else {
            return;
        };
        match outcome {
            Ok(()) => {
                let after_ms = now.millis_since(*due);
                progress.accepted_count += validators;
                progress.accepted_after_ms = Some(after_ms);
                out.push(Output::Report(DutyEvent::Submitted { duty, validators, after_ms }));

                // Sync committee messages may be waiting for the attestation.
                if duty.kind == DutyKind::Attester {
                    self.sign_sync_messages(now, duty.slot, out);
                }
            }
            Err(failure) => {
                progress.submit_error = Some(failure.to_string());
                out.push(Output::Report(DutyEvent::ChainTrouble { about: "submission", failure }));
            }
        }

        if duty.kind == DutyKind::ProposerPreferences {
            self.resend_preferences_if_next_slot(duty.slot, out);
        }
        if self.report_time(duty, self.spec.due(duty)).is_some_and(|at| at < now) {
            self.report_unless_submitting(duty, out);
        }
    }

    /// Reports a duty's result, unless its submission is still being retried and may succeed.
    pub(super) fn report_unless_submitting(&mut self, duty: Duty, out: &mut Vec<Output>) {
        let is_submitting = self.active_duties.get(&duty).is_some_and(|active| {
            let progress = &active.progress;
            progress.combined_count > progress.accepted_count && progress.submit_error.is_none()
        });
        if !is_submitting || !needs_submission(duty.kind) {
            self.report_result(duty, out);
        }
    }

    /// Explains why a preparation didn't produce its group signatures in time, or returns `None` if
    /// it did.
    fn preparation_failure(&self, preparation: Duty) -> Option<Failure> {
        if self.spec.is_izar(preparation.slot) {
            let detail = self.reveal_refusal(preparation)?.to_owned();
            return Some(Failure {
                stage: Stage::Sign,
                code: FailureCode::ProposerZeroRandaos,
                detail,
            });
        }

        let active = self.active_duties.get(&preparation)?;

        let fewest = active
            .collection
            .lowest_signature_count(active.members.keys(), self.cluster.me.share());
        let codes = PreparationCodes::for_kind(preparation.kind);
        let purpose = codes.purpose;

        let Some(SignatureCount { includes_own: own, any_message: of_any, .. }) = fewest else {
            // Every member has its group signature, so the only possible failure is lateness. If
            // the proofs were complete in time, this node was off when the duty was due.
            let aggregation =
                Duty { kind: aggregation_prepared_by(preparation.kind)?, ..preparation };
            let is_late =
                active.last_combined_at.is_some_and(|latest| latest > self.spec.due(aggregation))
                    && !self.duty_members(aggregation).is_empty();
            if !is_late {
                return None;
            }
            let detail = format!("the signatures {purpose} arrived too late");
            return Some(Failure {
                stage: Stage::Collect,
                code: codes.late_or_uncombinable,
                detail,
            });
        };

        let peer_signatures = of_any.saturating_sub(usize::from(own));
        let code = match peer_signatures {
            0 if !own => codes.none,
            0 => codes.only_own,
            _ if of_any < self.cluster.threshold.count() => codes.too_few,
            _ => codes.late_or_uncombinable,
        };
        let needed = self.cluster.threshold;
        let stage = if own { Stage::Collect } else { Stage::Sign };
        let detail = format!("{of_any} of {needed} needed signatures {purpose} arrived");
        Some(Failure { stage, code, detail })
    }

    /// Reports an aggregation duty as missed if its selection proofs failed: either too few
    /// operators signed to tell whether a validator was selected, or they signed too late.
    fn report_missed_aggregation(
        &mut self,
        selection: Duty,
        aggregation_kind: DutyKind,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty { kind: aggregation_kind, ..selection };
        let was_online = self
            .started_in
            .is_some_and(|since| was_online_for_proofs(since, self.spec.epoch_of(duty.slot)));

        // Missing proofs only count if we were online to receive them and the cluster is known to
        // sign them. An aggregation that has begun reports its own result.
        let counts_as_missed =
            was_online && self.has_seen_selection && !self.begun_duties.contains(&duty);
        let failure = if counts_as_missed { self.preparation_failure(selection) } else { None };

        let aggregators = self.duty_members(duty);
        let attestation = self.active_duties.get(&Duty::attester(duty.slot));
        let attested = attestation.map(|active| active.collection.signers()).unwrap_or_default();

        let Some(active) = self.active_duties.get_mut(&selection) else { return };
        if active.progress.is_reporting_done {
            return;
        }
        active.progress.is_reporting_done = true;
        let signers = active.collection.signers();

        if was_online && aggregation_kind == DutyKind::Aggregator {
            self.selection_gaps.add(self.spec.epoch_of(duty.slot), &attested, &signers);
        }
        if failure.is_none() {
            return;
        }

        let signers = Vec::from_iter(signers);

        // If no validator is known to be an aggregator, name all that might have been.
        let missed = if aggregators.is_empty() { &active.members } else { &aggregators };
        let mut validators: Vec<_> = missed.values().copied().collect();
        validators.dedup();
        out.push(Output::Report(DutyEvent::Finished {
            duty,
            validators,
            failure,
            signers,
            unheard: Vec::new(),
            fetched_ms: None,
            after_ms: None,
            other_chain: false,
        }));
        self.mark_begun(duty);
    }

    /// The shares that signed a duty. For an attestation, this also spot-checks a signature from
    /// each share that hasn't been checked in this epoch.
    pub(super) fn confirm_signers(&mut self, duty: Duty) -> Vec<ShareIndex> {
        let Some(active) = self.active_duties.get(&duty) else { return Vec::new() };

        let signers = if duty.kind == DutyKind::Attester && !self.spec.is_izar(duty.slot) {
            active.collection.confirmed_signers(
                &self.cluster,
                self.spec.epoch_of(duty.slot),
                &mut self.signer_samples,
            )
        } else {
            active.signers()
        };
        signers.into_iter().collect()
    }

    /// Reports the results of duties that have been submitted but not yet reported. Call this
    /// before the node stops, because it won't know of them after a restart.
    #[must_use]
    pub fn report_submitted(&mut self) -> Vec<Output> {
        let submitted =
            self.active_duties.iter().filter(|(_, active)| active.progress.accepted_count > 0);
        let submitted: Vec<Duty> = submitted.map(|(duty, _)| *duty).collect();
        let mut out = Vec::new();
        for duty in submitted {
            self.report_result(duty, &mut out);
        }
        out
    }

    /// Returns an event if enough operators signed a block even though it pays the wrong address.
    ///
    /// Only the agreed block counts, because no signature covers the payload that comes with a
    /// partial signature.
    fn wrong_fee_recipient(&self, duty: Duty) -> Option<DutyEvent> {
        let active = self.active_duties.get(&duty)?;
        let agreed = active.block.as_ref()?;
        let (signed, _) = active.submitted_block.as_ref()?;
        if signed.header != agreed.header {
            return None;
        }

        let validator = active.first_member()?.0.validator;
        let paid = visible_fee_recipient(agreed)?;
        let expected = self.cluster.validators.get(&validator)?.fee_recipient?;

        // Proposer preferences only excuse another address if this operator signed them too. Only
        // the address matters here, so the block isn't faulted for coming from a builder.
        let preferred = self
            .prerequisites
            .preferences
            .get(&duty.slot)
            .and_then(ProposalPreferences::own_fee_recipient);
        let rules = PaymentRules {
            allows_builder_blocks: true,
            recipient_in_preferences: preferred,
            ..self.payment_rules(duty.slot)
        };
        let value = AgreedValue::Block(validator, Arc::clone(agreed));
        let violation = payment_violation(&self.spec, &self.cluster, rules, &value);
        if violation.is_some() {
            Some(DutyEvent::WrongFeeRecipient { duty, paid, expected })
        } else {
            None
        }
    }

    /// Reports the result of a duty, unless it has already been reported. Duties that are never
    /// submitted to a beacon node get no report of their own.
    pub(super) fn report_result(&mut self, duty: Duty, out: &mut Vec<Output>) {
        if let Some(aggregation_kind) = aggregation_prepared_by(duty.kind) {
            return self.report_missed_aggregation(duty, aggregation_kind, out);
        }

        let preparation_failure = if duty.kind == DutyKind::Proposer {
            self.preparation_failure(Duty { kind: DutyKind::Randao, ..duty })
        } else {
            None
        };
        let differences = self.finish_preferences_duty(duty, out);

        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        if !needs_submission(duty.kind)
            || active.progress.is_reporting_done
            || active.has_no_block_to_attest()
        {
            return;
        }
        active.progress.is_reporting_done = true;
        active.progress.preparation_failure = preparation_failure;

        if let Some(event) = self.wrong_fee_recipient(duty) {
            out.push(Output::Report(event));
        }

        // Work out who signed, and why the duty failed if it did.
        let signers = self.confirm_signers(duty);
        let Some(active) = self.active_duties.get(&duty) else { return };
        let mut validators: Vec<_> = active.members.values().copied().collect();
        validators.dedup();
        let me = self.cluster.me;
        let fewest = active
            .parts
            .lowest_count(me)
            .or_else(|| active.collection.lowest_signature_count(active.members.keys(), me.share()))
            .unwrap_or_default();
        let context = match &active.agreement {
            Some(agreement) => FailureContext::with_consensus(agreement.round()),
            None => FailureContext::WITHOUT_CONSENSUS,
        };
        let mut failure =
            active.progress.failure(active.members.len(), self.cluster.threshold, fewest, context);
        if let Some(failure) = &mut failure {
            for difference in differences {
                failure.detail.push_str("; ");
                failure.detail.push_str(&difference);
            }
        }

        let unheard = match &active.agreement {
            Some(agreement) if signers.is_empty() => {
                agreement.silent_peers_if_stuck().into_iter().map(OperatorIndex::share).collect()
            }
            _ => Vec::new(),
        };
        let fetched_ms = active.progress.fetched_after_ms;
        let after_ms = active.progress.accepted_after_ms;

        // An operator that follows its leaders only reports another chain if it withheld its vote
        // because of that.
        let reports_other_chain = self.mismatch_policy == LeaderMismatchPolicy::Refuse
            || active.is_proposal_contradicted();
        let other_chain = reports_other_chain && active.attests_to_other_chain();
        let failure = failure.map(|failure| self.trace_failure_to_block(duty, failure));
        out.push(Output::Report(DutyEvent::Finished {
            duty,
            validators,
            failure,
            signers,
            unheard,
            fetched_ms,
            after_ms,
            other_chain,
        }));
    }
}

/// The failure codes of one kind of preparation, by how many operators signed it.
struct PreparationCodes {
    /// No operator signed.
    none: FailureCode,
    /// Only this operator signed.
    only_own: FailureCode,
    /// Some peers signed, but the threshold wasn't reached.
    too_few: FailureCode,
    /// Enough signatures arrived, but too late, or they couldn't be combined.
    late_or_uncombinable: FailureCode,
    /// Names the signed message in the report.
    purpose: &'static str,
}

impl PreparationCodes {
    const fn for_kind(kind: DutyKind) -> Self {
        match kind {
            DutyKind::Randao => Self {
                none: FailureCode::ProposerZeroRandaos,
                only_own: FailureCode::ProposerNoExternalRandaos,
                too_few: FailureCode::ProposerInsufficientRandaos,
                late_or_uncombinable: FailureCode::FailedProposerRandao,
                purpose: "of the RANDAO reveal",
            },
            DutyKind::PrepareAggregator => Self {
                none: FailureCode::ZeroAggregatorPrepares,
                only_own: FailureCode::NoAggregatorSelections,
                too_few: FailureCode::InsufficientAggregatorSelections,
                late_or_uncombinable: FailureCode::FailedAggregatorSelection,
                purpose: "of the selection proof",
            },
            _ => Self {
                none: FailureCode::SyncContributionZeroPrepares,
                only_own: FailureCode::SyncContributionNoExternalPrepares,
                too_few: FailureCode::SyncContributionFewPrepares,
                late_or_uncombinable: FailureCode::SyncContributionFailedPrepare,
                purpose: "of the sync committee selection proof",
            },
        }
    }
}

impl ActiveDuty {
    /// Turns group signatures into the objects that the beacon node accepts. Returns `None` if
    /// there is nothing to submit.
    ///
    /// We take committees and validator indexes from our own beacon node, which has to accept them.
    /// The ones in peers' messages can't be trusted, because no signature covers them.
    fn build_submission(
        &self,
        group_signatures: Vec<GroupSignature<ValidatorSignature>>,
    ) -> Option<SignedDuty> {
        let mut attestations = vec![];
        let mut sync_messages = vec![];
        let mut aggregates = vec![];
        let mut contributions = vec![];
        let mut payload_attestations = vec![];
        for GroupSignature { member, message, signature } in group_signatures {
            match message {
                DutyMessage::Attestation { data, .. } => {
                    let Some(duty) = self.attester_duties.get(&member.validator) else { continue };
                    let committee_index = duty.committee_index;
                    let attester_index = duty.validator_index;
                    attestations.push(SingleAttestation {
                        committee_index,
                        attester_index,
                        data,
                        signature,
                    });
                }
                DutyMessage::SyncMessage { slot, beacon_block_root, .. } => {
                    let Some(index) = self.members.get(&member) else { continue };
                    let validator_index = *index;
                    let signature = signature.bls()?;
                    sync_messages.push(SyncCommitteeMessage {
                        slot,
                        beacon_block_root,
                        validator_index,
                        signature,
                    });
                }
                DutyMessage::PayloadAttestation { status: data, .. } => {
                    let Some(index) = self.members.get(&member) else { continue };
                    payload_attestations.push(PayloadAttestationMessage {
                        validator_index: *index,
                        data,
                        signature,
                    });
                }
                DutyMessage::Block(proposal) => {
                    let agreed = self.block.clone().unwrap_or(proposal);
                    return Some(SignedDuty::Block(agreed, signature));
                }
                DutyMessage::Aggregate(signed) => {
                    let signature = signature.bls()?;
                    aggregates
                        .push(SignedObject { message: Arc::unwrap_or_clone(signed), signature });
                }
                DutyMessage::Contribution(signed) => {
                    let signature = signature.bls()?;
                    contributions
                        .push(SignedObject { message: Arc::unwrap_or_clone(signed), signature });
                }
                DutyMessage::Preferences(message) => {
                    return Some(SignedDuty::Preferences(SignedObject { message, signature }));
                }
                DutyMessage::Payload { .. }
                | DutyMessage::BuilderAuth(_)
                | DutyMessage::Registration(_)
                | DutyMessage::Randao { .. }
                | DutyMessage::Selection { .. }
                | DutyMessage::SyncSelection { .. }
                | DutyMessage::Exit(_) => {}
            }
        }

        // All messages of a duty are of the same kind, so at most one list has entries.
        if !attestations.is_empty() {
            Some(SignedDuty::Attestations(attestations))
        } else if !sync_messages.is_empty() {
            Some(SignedDuty::SyncMessages(sync_messages))
        } else if !payload_attestations.is_empty() {
            Some(SignedDuty::PayloadAttestations(payload_attestations))
        } else if !aggregates.is_empty() {
            Some(SignedDuty::Aggregates(aggregates))
        } else if !contributions.is_empty() {
            Some(SignedDuty::Contributions(contributions))
        } else {
            None
        }
    }
}
