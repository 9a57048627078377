//! Workflow, standing and signer of an operator. It has no clock and no socket, so simulations run it too.

mod standing;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use hearth_duties::Signable;
use hearth_runtime::DriverError;
use hearth_signer_process::{DutyMessages, HexBytes, Message, Request, Sign, SignAsOperator, SignerHandle};
use hearth_slashing::{Gap, HistoryGap};
use hearth_ssv_duties::wire::Envelope;
use hearth_ssv_duties::{Committee, CommitteeId, Input, Output, Terms, Workflow};
use hearth_types::{ChainSpec, Epoch, Slot, UnixMillis, ValidatorPubkey};

pub(crate) use standing::Standing;
pub use standing::{Reading, Roster};

/// All that an operator needs besides its signer.
pub trait Surroundings {
    /// Current time.
    fn now(&self) -> UnixMillis;
    /// Newest slot of the beacon nodes.
    fn head(&self) -> Slot;
    /// Whether it has a peer in a topic of its committees.
    fn hears(&self) -> bool;
    /// Reserves these validators for the operator. Returns those that another runner has.
    fn claim(&mut self, validators: BTreeSet<ValidatorPubkey>) -> BTreeSet<ValidatorPubkey>;
    /// Learns of all committees that have duties.
    fn set_committees(&mut self, committees: &[Committee]);
    /// Learns of the latest target epoch in the signing history.
    fn has_signed(&mut self, target: Epoch);
    /// Sends a message to the peers.
    fn publish(&mut self, committee: CommitteeId, message: &Envelope);
    /// Sees each output first, and performs requests and reports. Returns an answer that is there at once.
    fn perform(&mut self, committee: CommitteeId, output: &Output) -> Option<Input>;
}

/// Operator with an open signing history.
pub struct Operator {
    spec: Arc<ChainSpec>,
    workflow: Workflow,
    signer: SignerHandle,
    standing: Standing,
}

impl Operator {
    /// Operator that starts at `now`. `past`: the open gap of its history, and the last epoch in which that was in use.
    pub fn new(
        (spec, terms): (Arc<ChainSpec>, Terms),
        signer: SignerHandle,
        past: (Option<Gap>, Epoch),
        now: UnixMillis,
    ) -> Self {
        Self {
            workflow: Workflow::new(Arc::clone(&spec), terms, now),
            spec,
            signer,
            standing: Standing::new(past),
        }
    }

    /// Time at which it needs [`Input::Tick`].
    pub fn next_tick(&self) -> UnixMillis {
        self.workflow.next_tick()
    }

    /// Applies an input, and all that follow from it at once.
    pub fn step(&mut self, input: Input, around: &mut impl Surroundings) -> Result<(), DriverError> {
        self.review(around)?;
        self.run(input, around)
    }

    /// Closes the signing history.
    pub(crate) fn close(self) {
        self.signer.close();
    }

    fn run(&mut self, input: Input, around: &mut impl Surroundings) -> Result<(), DriverError> {
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            for (committee, output) in self.workflow.step(around.now(), input) {
                inputs.extend(around.perform(committee, &output));
                inputs.extend(self.perform(committee, output, around)?);
            }
        }
        Ok(())
    }

    fn perform(
        &mut self,
        committee: CommitteeId,
        output: Output,
        around: &mut impl Surroundings,
    ) -> Result<Option<Input>, DriverError> {
        match output {
            Output::Sign(job) => {
                let messages =
                    job.messages().map(|(validator, signable)| (validator, message(signable))).collect();
                let signed = self.call(Sign(DutyMessages { messages, decision: None }))?;
                let signed = signed.into_iter().map(|one| one.map_err(|refusal| refusal.to_string()));
                return Ok(Some(Input::Signed(committee, job, signed.collect())));
            }
            Output::Send(draft) => {
                let signature =
                    self.call(SignAsOperator(HexBytes(draft.to_sign())))?.ok_or(DriverError::Signer)?;
                let message = draft.signed(signature.0);
                around.publish(committee, message.envelope());
                return Ok(Some(Input::Sent(message)));
            }
            Output::Publish(decision) => around.publish(committee, &decision),
            Output::Copy => {
                tracing::error!(
                    remedy = "stop the other program permanently",
                    "another program signs with this operator key"
                );
                self.wait(Gap::new(HistoryGap::Shared, self.spec.epoch_of(self.slot(around))))?;
            }
            _ => {}
        }
        Ok(None)
    }

    fn slot(&self, around: &impl Surroundings) -> Slot {
        self.spec.slot_at(around.now()).unwrap_or_default()
    }

    fn call<R: Request>(&mut self, request: R) -> Result<R::Reply, DriverError> {
        self.signer.call(request).map_err(|error| {
            tracing::error!(%error, "signer ended, signing history is intact");
            DriverError::Signer
        })
    }
}

const fn message(signable: Signable) -> Message {
    match signable {
        Signable::Vote(_, data) => Message::Vote(data),
        Signable::Block(header) => Message::Block(header),
        Signable::Free(message) => Message::Free(message),
    }
}
