//! Watches the chain's blocks for our validators' attestations.
//!
//! Each read of blocks ends in a *report*. The attestations in it go into the signing history. The
//! epochs in which a validator didn't attest go to the *signing gate*, which holds back slashable
//! signatures until doppelganger protection has ended.

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_beacon::{
    AttestationQuery, AttestationReport, BlockReadResponse, BlockReadSchedule, SearchDepth,
};
use hearth_duties::Signable;
use hearth_runtime::DriverError;
use hearth_slashing::SigningReadiness;
use hearth_ssv_duties::{Input, SigningJob};
use hearth_types::{ChainSpec, Epoch, Slot, UnixMillis, ValidatorPubkey};

use super::{Environment, Operator};

/// The state of the repeated reads of blocks.
#[derive(Default)]
pub(super) struct BlockReads {
    /// Schedules the reads, and turns their responses into reports.
    scheduler: BlockReadSchedule,
    validators: Arc<BTreeSet<ValidatorPubkey>>,
    /// Whether a key share can't sign until the next report arrives.
    is_urgent: bool,
    /// A slot whose block has arrived, but whose attestation duty is waiting for a report that one
    /// of its attesters needs.
    postponed_attestation_slot: Option<Slot>,
    /// A report that hasn't been stored in the signing history yet. No new read begins until it has
    /// been.
    pending_report: Option<AttestationReport>,
    /// Reason why the latest read was incomplete.
    failure: Option<String>,
    /// Latest epoch in which a failed read was logged.
    warned_in: Option<Epoch>,
}

impl BlockReads {
    pub(super) fn set_validators(&mut self, validators: BTreeSet<ValidatorPubkey>) {
        self.validators = Arc::new(validators);
    }

    pub(super) const fn set_urgent(&mut self, is_urgent: bool) {
        self.is_urgent = is_urgent;
    }

    /// Delays a slot's attestation duty until the report arrives or the duty is due. An operator
    /// sends its partial signatures only once, so a key share that's still held back when the
    /// committee decides loses its attestation.
    pub(super) const fn postpone_attestation(&mut self, slot: Slot) {
        self.postponed_attestation_slot = Some(slot);
    }

    /// When the next read is due, or `None` if no read can begin.
    pub(super) fn next_read(&self, spec: &ChainSpec) -> Option<UnixMillis> {
        if self.may_read() { self.scheduler.next_read(spec, self.is_urgent) } else { None }
    }

    fn may_read(&self) -> bool {
        !self.validators.is_empty() && self.pending_report.is_none()
    }
}

impl Operator {
    /// Handles the response to [`Environment::read_blocks`].
    pub fn on_blocks_response(
        &mut self,
        response: BlockReadResponse,
        env: &mut impl Environment,
    ) -> Result<(), DriverError> {
        let report = self.block_reads.scheduler.end(response, env.now());
        self.block_reads.failure = report.failure_message();
        // Warn at most once per epoch.
        if let Some(error) = &self.block_reads.failure
            && self.block_reads.warned_in != Some(report.requested_in_epoch)
        {
            self.block_reads.warned_in = Some(report.requested_in_epoch);
            tracing::warn!(error, "request for past attestations failed");
        }

        // News about a validator under doppelganger protection may change whether it can sign.
        if !report.doppelganger_evidence.is_empty() {
            self.conditions.request_refresh();
        }
        self.block_reads.pending_report = Some(report);
        self.store_pending_report()?;
        self.refresh_conditions(env)?;

        // Continue with the duties that were waiting for this report.
        self.sign_waiting_block(env)?;
        if let Some(slot) = self.block_reads.postponed_attestation_slot.take() {
            self.step(Input::BlockArrived(slot), env)?;
        }
        Ok(())
    }

    /// Whether a report may arrive in time to let a key share attest in this slot. That isn't the
    /// case after a failed read, because the next read would come too late.
    pub(super) fn should_wait_for_report(&self, slot: Slot) -> bool {
        self.block_reads.is_urgent
            && self.block_reads.failure.is_none()
            && self.workflow.attesters(slot).any(|validator| self.lacks_report(&validator, slot))
    }

    /// Whether this job is for the current slot's block, and its proposer only lacks a report. The
    /// read for an epoch's first slot can't begin before that slot, so consensus may be faster.
    pub(super) fn should_block_wait(&self, job: &SigningJob, env: &impl Environment) -> bool {
        job.slot() == self.slot(env)
            && job.messages().any(|(validator, message)| {
                matches!(message, Signable::Block(_)) && self.lacks_report(&validator, job.slot())
            })
    }

    /// Signs or refuses the waiting block, with all the usual checks, once its wait is over.
    pub(super) fn sign_waiting_block(
        &mut self,
        env: &mut impl Environment,
    ) -> Result<(), DriverError> {
        if self.waiting_block.as_ref().is_some_and(|(_, job)| self.should_block_wait(job, env)) {
            return Ok(());
        }
        let Some((committee, job)) = self.waiting_block.take() else { return Ok(()) };

        let signatures = self.sign(&job)?;
        self.step_workflow(Input::Signed(committee, job, signatures), env)
    }

    /// Whether the gate holds back a validator in this slot only for lack of a report on past
    /// epochs.
    fn lacks_report(&self, validator: &ValidatorPubkey, slot: Slot) -> bool {
        self.gate.readiness_of(validator, self.spec.epoch_of(slot))
            == SigningReadiness::Watching { attested: false }
    }

    /// Reason why the latest read of blocks or rewards was incomplete.
    pub(crate) fn read_failure(&self) -> Option<String> {
        self.block_reads.failure.clone()
    }

    /// Begins a read if one is due.
    pub(super) fn start_block_read_if_due(&mut self, env: &mut impl Environment) {
        if !self.block_reads.may_read() {
            return;
        }

        let now = self.slot(env);
        let BlockReads { scheduler: watch, validators, is_urgent, .. } = &mut self.block_reads;
        let query = || AttestationQuery {
            now,
            validators: Arc::clone(validators),
            search_depth: SearchDepth::EveryBlock,
            doppelganger_checks: self
                .gate
                .validators_awaiting_reports(self.spec.epoch_of(now))
                .collect(),
        };
        if let Some(request) = watch.begin(&self.spec, env.now(), *is_urgent, query) {
            env.read_blocks(request);
        }
    }

    /// Passes the latest report to the signing gate and the signing history. If the write fails,
    /// this still returns `Ok`: the report is kept, and tried again in the next slot. `Err` means
    /// that the signer has ended.
    pub(super) fn store_pending_report(&mut self) -> Result<(), DriverError> {
        let Some(report) = self.block_reads.pending_report.take() else { return Ok(()) };
        for (validator, history) in &report.doppelganger_evidence {
            if let Some(epoch) = history.duties_from {
                self.gate.see_first_duty_of(validator, epoch);
            }
            for (past_epoch, activity) in &history.activity_by_epoch {
                self.gate.see_activity_of(
                    validator,
                    *past_epoch,
                    report.requested_in_epoch,
                    *activity,
                );
            }
        }

        let is_stored = self.try_store_attestations(&report.attestations)?;
        if !is_stored {
            self.block_reads.pending_report = Some(report);
            return Ok(());
        }
        if let Some(head) = report.read_until_slot {
            self.gate.see_blocks_read(self.spec.epoch_of(head));
        }
        Ok(())
    }
}
