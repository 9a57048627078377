//! Runs the workflow with the signer, the beacon nodes and gossip. It blocks, in a thread of its own.

mod standing;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use hearth_beacon::BeaconNodes;
use hearth_duties::Signable;
use hearth_home::{RollbackMarkerFile, clock};
use hearth_monitor::status::ClusterEvent;
use hearth_runtime::DriverError;
use hearth_signer_process::{DutyMessages, HexBytes, Message, Request, Sign, SignAsOperator, SignerHandle};
use hearth_ssv_duties::wire::{Encode, Envelope};
use hearth_ssv_duties::{CommitteeId, Input, Output, Workflow};
use hearth_ssv_gossip::Gossip;
use hearth_types::ChainSpec;
use tokio::runtime::Handle;

use crate::event::{Event, Events, Queue};
use crate::shown::Shown;
pub(crate) use standing::Standing;

/// Longest wait, so that a change of the clock or of the peers is noticed.
const LONGEST_WAIT: Duration = Duration::from_secs(1);

/// Parts of a running operator.
pub(crate) struct EventLoop {
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) workflow: Workflow,
    pub(crate) signer: SignerHandle,
    pub(crate) marker: RollbackMarkerFile,
    pub(crate) gossip: Gossip,
    pub(crate) beacon: Arc<BeaconNodes>,
    /// Runtime of the node, for requests to the beacon nodes.
    pub(crate) runtime: Handle,
    pub(crate) events: Events,
    pub(crate) shown: Shown,
    pub(crate) standing: Standing,
}

impl EventLoop {
    /// Runs until the node stops or a part fails. Closes the signing history.
    pub(crate) fn run(mut self, queue: &Queue) -> Result<(), DriverError> {
        let outcome = loop {
            let until = self.workflow.next_tick().millis_since(clock::now());
            // Deadlines come first, however long the queue is.
            let event =
                (until > 0).then(|| queue.next(Duration::from_millis(until).min(LONGEST_WAIT))).flatten();
            let handled = match event.unwrap_or(Event::Input(Input::Tick)) {
                Event::Input(input) => self.step(input),
                Event::Roster(roster) => self.set_roster(roster),
                Event::Reading(reading) => self.set_reading(reading),
                Event::Terms(terms) => self.set_terms(terms),
                Event::End(outcome) => break outcome,
            };
            if let Err(error) = handled.and_then(|()| self.review()) {
                break Err(error);
            }
        };
        self.signer.close();
        outcome
    }

    fn call<R: Request>(&mut self, request: R) -> Result<R::Reply, DriverError> {
        self.signer.call(request).map_err(|error| {
            tracing::error!(%error, "signer ended, signing history is intact");
            DriverError::Signer
        })
    }

    /// Applies an input, and all that follow from it at once.
    fn step(&mut self, input: Input) -> Result<(), DriverError> {
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            for (committee, output) in self.workflow.step(clock::now(), input) {
                inputs.extend(self.perform(committee, output)?);
            }
        }
        Ok(())
    }

    fn perform(&mut self, committee: CommitteeId, output: Output) -> Result<Option<Input>, DriverError> {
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
                self.publish(committee, message.envelope());
                return Ok(Some(Input::Sent(message)));
            }
            Output::Publish(decision) => self.publish(committee, &decision),
            Output::Ask(run, request) => {
                let (beacon, events) = (Arc::clone(&self.beacon), self.events.clone());
                self.runtime.spawn(async move {
                    let response = beacon.answer(request, clock::now()).await;
                    events.send(Event::Input(Input::Answer(committee, run, response)));
                });
            }
            Output::Report(report) => self.shown.send(committee, ClusterEvent::Duty(report)),
            Output::Validators(records) => self.shown.send(committee, ClusterEvent::Validators(records)),
            Output::Next([duty, block]) => self.shown.send(committee, ClusterEvent::Next { duty, block }),
            Output::Absent(operators) => self.shown.set_absent(committee, operators),
            Output::OtherRecipient(slot, pays) => {
                tracing::warn!(%slot, %pays, "agreed block pays another fee recipient")
            }
            Output::Copy => self.see_copy()?,
        }
        Ok(None)
    }

    fn publish(&self, committee: CommitteeId, envelope: &Envelope) {
        self.gossip.publish(committee.subnet(), envelope.as_ssz_bytes());
    }
}

const fn message(signable: Signable) -> Message {
    match signable {
        Signable::Vote(_, data) => Message::Vote(data),
        Signable::Block(header) => Message::Block(header),
        Signable::Free(message) => Message::Free(message),
    }
}
