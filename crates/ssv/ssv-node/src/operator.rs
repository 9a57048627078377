//! The core of a running SSV operator. It feeds inputs to the duty [`Workflow`], and carries out
//! the outputs that involve signing.
//!
//! Slashable messages pass two checks. The [`SigningGate`] holds them back during waits such as
//! doppelganger protection, and the signer, which has the keys, checks them against the signing
//! history (the slashing protection database).
//!
//! The clock and the network are behind [`Environment`], so simulations run this code too.

mod blocks;
mod history;
mod refusals;
mod resume;
mod signing_gate;
mod standing;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use blocks::BlockReads;
use hearth_beacon::BlockReadRequest;
use hearth_duties::BeaconResponse;
use hearth_runtime::DriverError;
use hearth_signer_process::{
    HexBytes, HistoryAtStart, ReadValidatorPasts, Request, SignAsOperator, SignerHandle,
};
use hearth_slashing::SigningGate;
use hearth_ssv_duties::wire::SignedSsvMessage;
use hearth_ssv_duties::{
    Committee, CommitteeId, Input, OperatorConfig, Output, SigningJob, Workflow,
};
use hearth_types::{ChainSpec, Epoch, Slot, UnixMillis, ValidatorPubkey};
use history::Decisions;
pub use resume::ResumeError;
pub(crate) use standing::DutyConditions;
pub use standing::{RegistryStatus, Roster};

/// Everything that an operator needs from outside, apart from its signer.
pub trait Environment {
    /// Current time.
    fn now(&self) -> UnixMillis;
    /// The slot of the beacon nodes' newest head block.
    fn head(&self) -> Slot;
    /// Whether the node has a peer on a gossip topic of one of its committees.
    fn hears(&self) -> bool;
    /// Claims these validators, so that nothing else on this node signs for them. Returns those
    /// that another runner, such as an Obol cluster, has already claimed.
    fn claim(&mut self, validators: BTreeSet<ValidatorPubkey>) -> BTreeSet<ValidatorPubkey>;
    /// Called with the full list of committees that the operator performs duties for.
    fn set_committees(&mut self, committees: &[Committee]);
    /// Records an epoch that the signing history has reached while the operator had peers and
    /// wasn't waiting. The next start passes it to [`Operator::new`].
    fn has_signed(&mut self, target: Epoch);
    /// Asks the beacon nodes for the recent blocks. The response must be passed to
    /// [`Operator::on_blocks_response`].
    fn read_blocks(&mut self, request: BlockReadRequest);
    /// Sends a message to the peers.
    fn publish(&mut self, committee: CommitteeId, message: &SignedSsvMessage);
    /// Called with every output of the workflow, before the operator handles it. Carries out beacon
    /// node requests and reports. Returns the response if it's available immediately.
    fn perform(&mut self, committee: CommitteeId, output: &Output) -> Option<Input>;
}

/// An SSV operator whose signing history is open.
pub struct Operator {
    spec: Arc<ChainSpec>,
    workflow: Workflow,
    signer: SignerHandle,
    /// Which validators the operator has, and whether it may start duties.
    conditions: DutyConditions,
    gate: SigningGate,
    /// The lowest source epoch that each validator may attest with, as last sent to the signer.
    source_bounds: BTreeMap<ValidatorPubkey, Epoch>,
    /// Validators that were stopped because a doppelganger signed for them.
    stopped_validators: BTreeSet<ValidatorPubkey>,
    /// The consensus decisions of the current step, which still have to go into the signing
    /// history.
    decisions: Decisions,
    /// The search for our validators' attestations in the chain's blocks.
    block_reads: BlockReads,
    /// A decided block that can't be signed until that search has reported on its proposer.
    waiting_block: Option<(CommitteeId, SigningJob)>,
}

impl Operator {
    /// Creates an operator that starts at `now`. `last_used` is the latest epoch that was passed to
    /// [`Environment::has_signed`] before this start.
    pub fn new(
        spec: Arc<ChainSpec>,
        config: OperatorConfig,
        mut signer: SignerHandle,
        opened: HistoryAtStart,
        last_used: Epoch,
        now: UnixMillis,
    ) -> Result<Self, DriverError> {
        let pasts = signer.call(ReadValidatorPasts {}).map_err(|_| DriverError::Signer)?;
        let pasts = pasts.map_err(|_| DriverError::Part("the signing history"))?;

        let epoch = spec.epoch_of(spec.slot_at(now).unwrap_or_default());
        Ok(Self {
            workflow: Workflow::new(Arc::clone(&spec), config, now),
            spec,
            signer,
            conditions: DutyConditions::new(opened.history.mark.signed),
            gate: SigningGate::for_committees(&opened.history, pasts, last_used, epoch),
            source_bounds: BTreeMap::new(),
            stopped_validators: opened.stopped,
            decisions: Decisions::default(),
            block_reads: BlockReads::default(),
            waiting_block: None,
        })
    }

    /// When the caller has to send the next [`Input::Tick`].
    pub fn next_tick(&self) -> UnixMillis {
        let workflow_tick = self.workflow.next_tick();
        match self.block_reads.next_read(&self.spec) {
            Some(next_read) => next_read.min(workflow_tick),
            None => workflow_tick,
        }
    }

    /// Applies an input, and then every input that follows from it without waiting.
    pub fn step(&mut self, input: Input, env: &mut impl Environment) -> Result<(), DriverError> {
        self.refresh_conditions(env)?;
        self.sign_waiting_block(env)?;
        match input {
            // Don't start attesting early if a key share's doppelganger protection may be about to
            // end.
            Input::BlockArrived(slot) if self.should_wait_for_report(slot) => {
                self.block_reads.postpone_attestation(slot)
            }
            input => self.step_workflow(input, env)?,
        }
        self.start_block_read_if_due(env);
        Ok(())
    }

    /// Closes the signing history.
    pub(crate) fn close(self) {
        self.signer.close();
    }

    /// Steps the workflow, and feeds the immediate answers to its outputs back in until none is
    /// left.
    fn step_workflow(
        &mut self,
        input: Input,
        env: &mut impl Environment,
    ) -> Result<(), DriverError> {
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            // The signing gate needs to know which source our own beacon node would attest with.
            if let Input::BeaconResponse(
                _,
                _,
                BeaconResponse::AttestationData { data: Ok(data), .. },
            ) = &input
            {
                self.on_own_attestation_data(data);
            }

            for (committee, output) in self.workflow.step(env.now(), input) {
                inputs.extend(env.perform(committee, &output));
                inputs.extend(self.perform(committee, output, env)?);
            }
        }

        self.record_decisions()
    }

    /// Carries out an output that concerns signing or sending. Returns the answer for the workflow,
    /// if there is one.
    fn perform(
        &mut self,
        committee: CommitteeId,
        output: Output,
        env: &mut impl Environment,
    ) -> Result<Option<Input>, DriverError> {
        match output {
            Output::Sign(job)
                if self.waiting_block.is_none() && self.should_block_wait(&job, env) =>
            {
                self.waiting_block = Some((committee, job));
            }
            Output::Sign(job) => {
                let signatures = self.sign(&job)?;
                return Ok(Some(Input::Signed(committee, job, signatures)));
            }
            Output::Decided(messages) => self.see_decision(messages),
            Output::SignedByQuorum(epoch, validators) => {
                self.see_quorum(epoch, &validators, self.epoch_at(env.now()))
            }
            Output::Stalled(epoch, validators) => {
                for validator in &validators {
                    self.gate.see_stalled_consensus_of(validator, epoch);
                }
            }
            Output::Send(draft) => {
                let signature = self
                    .call_signer(SignAsOperator(HexBytes(draft.signing_bytes())))?
                    .ok_or(DriverError::Signer)?;
                let message = draft.with_signature(signature.0);
                env.publish(committee, message.envelope());
                return Ok(Some(Input::Sent(message)));
            }
            Output::Publish(decision) => env.publish(committee, &decision),
            Output::DuplicateNode => {
                tracing::error!(
                    remedy = "stop the other program permanently",
                    "another program signs with this operator key"
                );
                self.see_duplicate_node(self.epoch_at(env.now()))?;
            }
            _ => {}
        }
        Ok(None)
    }

    /// Epoch at this time.
    pub(crate) fn epoch_at(&self, now: UnixMillis) -> Epoch {
        self.spec.epoch_of(self.spec.slot_at(now).unwrap_or_default())
    }

    fn slot(&self, env: &impl Environment) -> Slot {
        self.spec.slot_at(env.now()).unwrap_or_default()
    }

    /// Sends a request to the signer.
    pub fn call_signer<R: Request>(&mut self, request: R) -> Result<R::Reply, DriverError> {
        self.signer.call(request).map_err(|error| {
            tracing::error!(%error, "signer ended, signing history is intact");
            DriverError::Signer
        })
    }
}
