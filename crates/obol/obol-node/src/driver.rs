//! A cluster's event loop: it receives an event, steps the [`Workflow`] and performs its outputs.
//!
//! The workflow is a pure state machine that makes the decisions about duties, and this module does
//! the I/O. Anything that has to wait runs in a task, which reports back with a [`TaskResult`]. One
//! iteration of the loop is called a *turn*. The loop also drives:
//!
//! - The *signing gate*, which keeps the node from signing attestations and blocks until it's safe
//!   to do so after a start. It can close again, for example after a clock jump or a slashing.
//! - *Infosync*, in which the nodes agree on the features that they all support.
//! - The *peer protocols*, which are the other requests between the nodes. One of them coordinates
//!   the *switch* from old key shares to new ones, in which each operator signs *steps* such as "my
//!   old key shares have stopped".
//!
//! The *owner* is the person who runs this node.

mod compare;
mod consensus;
mod contents;
mod drill;
mod foreign_leaves;
mod local_operator;
mod message_store;
mod network;
mod payload;
mod sign;
mod signing_gate;
mod signing_history;
mod source;
mod split_signing;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

pub(crate) use consensus::Consensus;
pub(crate) use contents::ContentsRequests;
use drill::CurrentDrill;
use hearth_beacon::BeaconNodes;
use hearth_crypto::{Verified, complete_slot};
use hearth_duties::{BeaconRequest, BeaconResponse, DutyEvent, RequestWithDeadline};
use hearth_home::clock;
use hearth_monitor::metrics::Metrics;
use hearth_monitor::status::{
    ClusterEvent, ClusterStatusSender, SigningObstacle, StatusEvent, ViewPart,
};
use hearth_monitor::{NodeEvent, Observer, log_duty_event};
use hearth_obol::wire::contents::{CONTENTS_PROTOCOL, CONTENTS_REQUEST_PROTOCOL};
use hearth_obol::wire::notes::NoteContradiction;
use hearth_obol::wire::parts::PARTS_PROTOCOL;
use hearth_obol::wire::payload_exchange::PAYLOAD_PROTOCOL;
use hearth_obol::wire::priority::PRIORITY_PROTOCOL;
use hearth_obol::wire::signing_history::LEDGER_PROTOCOL;
use hearth_obol::wire::{
    CONSENSUS_PROTOCOL, ConsensusCodec, DutyGater, NEW_PARTIALS_PROTOCOL, ObolProtocol,
    PARTIALS_PROTOCOL, partial,
};
use hearth_obol_duties::{
    Alarm, Combination, ConsensusDraft, ConsensusMessage, Input, Output, PartialSet, PeerClients,
    Workflow,
};
use hearth_p2p::Event;
use hearth_runtime::{DriverError, LoopMonitor, TaskMonitor};
use hearth_text::text;
use hearth_types::{ChainSpec, Duty, DutyKind, Epoch, OperatorIndex};
pub(crate) use local_operator::LocalOperator;
pub(crate) use message_store::MessageStore;
pub(crate) use network::Network;
pub(crate) use signing_gate::GateDriver;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::alarms::Alarms;
use crate::evidence::EquivocationProof;
use crate::facts;
use crate::infosync::InfosyncHandle;
use crate::peer_protocols::{Effect, NodeContext, PeerProtocol, PeerProtocols, ProtocolEvent};
use crate::signing::SigningThread;
use crate::splits::DutyLoad;
use crate::splits::active::ActiveSplits;
use crate::task_result::TaskResult;
use crate::validator_api::ClientHandle;

/// Capacity of a channel for task results. Tasks wait while it is full.
const TASK_CHANNEL_CAPACITY: usize = 256;
/// How long a shutdown waits for the current duty to finish.
pub const LAST_DUTY_TIMEOUT: Duration = Duration::from_secs(12);

/// How long to wait for the other operators to learn that these key shares have stopped. Operators
/// who are leaving can only be reached through this cluster.
const STOP_ANNOUNCEMENT_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a shutdown waits for the remaining tasks to end.
const TASK_SHUTDOWN_GRACE: Duration = Duration::from_secs(2);

/// Both ends of a channel through which tasks report to the event loop.
pub(crate) struct TaskChannel<T> {
    pub(crate) sender: mpsc::Sender<T>,
    receiver: mpsc::Receiver<T>,
}

impl<T> TaskChannel<T> {
    pub(crate) fn new() -> Self {
        let (sender, receiver) = mpsc::channel(TASK_CHANNEL_CAPACITY);
        Self { sender, receiver }
    }
}

/// Records that new key shares have replaced the ones of this cluster.
#[derive(Clone, Copy)]
pub(crate) struct ReplacedShares {
    /// When the event loop learned of the replacement.
    learned_at: Instant,
    /// First epoch for which the old key shares must not sign.
    first_forbidden_epoch: Epoch,
}

/// State of the event loop.
pub(crate) struct Driver {
    pub(crate) workflow: Workflow<ObolProtocol>,
    /// Signs this operator's consensus messages.
    pub(crate) consensus: Consensus,
    pub(crate) infosync: InfosyncHandle,
    /// This operator's node key, cluster and peers.
    pub(crate) local: LocalOperator,
    pub(crate) spec: Arc<ChainSpec>,
    pub(crate) beacon: Arc<BeaconNodes>,
    pub(crate) network: Network,
    pub(crate) contents_requests: ContentsRequests,
    /// Sends requests to the signer, which holds the key shares and the signing history.
    pub(crate) signing_thread: SigningThread,
    /// What the cluster signs with after Izar.
    pub(crate) splits: watch::Receiver<ActiveSplits>,
    pub(crate) task_monitor: TaskMonitor,
    /// The external validator client that signs in place of the signer, if there is one.
    pub(crate) validator_client: Option<ClientHandle>,
    pub(crate) task_results: TaskChannel<TaskResult>,
    pub(crate) message_store: MessageStore,
    /// Set once this cluster's key shares have been replaced. All clusters then restart.
    pub(crate) replaced_shares: Option<ReplacedShares>,
    pub(crate) peer_protocols: PeerProtocols,
    pub(crate) protocol_events: TaskChannel<ProtocolEvent>,
    pub(crate) gate: GateDriver,
    /// The live drill (a deliberate failure of this node, as a test) that is running, if any.
    pub(crate) drill: Option<CurrentDrill>,
    pub(crate) metrics: Metrics,
    pub(crate) observer: Arc<dyn Observer>,
    /// Updates the status that the app and the command line show.
    pub(crate) status_sender: ClusterStatusSender,
}

impl Driver {
    /// Runs until `stop`, then finishes the current duty and closes everything.
    ///
    /// Errors: [`DriverError`] when a part that signing depends on has failed.
    pub(crate) async fn run(mut self, stop: CancellationToken) -> Result<(), DriverError> {
        let tasks = TaskTracker::new();
        // Monitoring only starts here because, on a slow disk, this cluster may have waited for
        // minutes while the other clusters opened.
        let monitor = self.task_monitor.monitor_loop();
        let outcome = self.run_loop(&stop, &tasks, &monitor).await;
        self.for_each_protocol(&tasks, |protocol, node| protocol.on_stop(node));

        // Close the channels first, so that tasks with a result to send don't wait forever.
        drop((self.task_results, self.protocol_events));
        let outcome = outcome.and(self.signing_thread.close().await);
        self.network.host().shutdown().await;

        tasks.close();
        let _in_time = tokio::time::timeout(TASK_SHUTDOWN_GRACE, tasks.wait()).await;
        self.observer.observe(clock::now(), self.local.cluster_id(), &NodeEvent::Stopped);
        outcome
    }

    async fn run_loop(
        &mut self,
        stop: &CancellationToken,
        tasks: &TaskTracker,
        monitor: &LoopMonitor,
    ) -> Result<(), DriverError> {
        let mut alarms = Alarms::default();
        // Every peer counts as disconnected until the network reports a connection.
        let mut inputs: VecDeque<_> =
            self.local.peers().iter().copied().map(Input::Disconnected).collect();
        inputs.push_back(Input::IzarKeys(self.splits.borrow_and_update().keys()));
        // Set once a shutdown has been requested.
        let mut shutdown_deadline = None;
        // The upcoming duty and block, as the status last showed them.
        let mut shown_upcoming = (None, None);

        let mut previous_turn = clock::now();
        let outputs = self.workflow.start(previous_turn);
        self.perform_outputs(outputs, &mut alarms, &mut inputs, tasks)?;

        loop {
            monitor.beat();
            while let Some(input) = inputs.pop_front() {
                let outputs = self.workflow.step(clock::now(), input);
                self.perform_outputs(outputs, &mut alarms, &mut inputs, tasks)?;
            }

            let now = clock::now();
            let clock_was_set_back = now.saturating_add(self.spec.slot_ms()) < previous_turn;
            if clock_was_set_back {
                tracing::warn!("clock was set back, continuing from current slot");
                alarms.forget_slot_starts();
                // Treat this as a new start: we may already have voted in the slots that repeat.
                self.consensus.guard.reset_start_slot(self.spec.slot_at(now));
                let outputs = self.workflow.start(now);
                self.perform_outputs(outputs, &mut alarms, &mut inputs, tasks)?;
            }
            previous_turn = now;

            if let Some(resume_duties) = self.end_drill_if_due(now) {
                inputs.push_back(resume_duties);
                continue;
            }

            self.run_infosync(tasks);
            self.poll_signing_gate(tasks);
            self.release_held_checks()?;
            self.workflow.set_peer_clients(PeerClients {
                hearth: self.peer_protocols.peer_info.hearth_peers(),
                other: self.peer_protocols.peer_info.other_clients(),
            });
            self.for_each_protocol(tasks, |protocol, node| protocol.on_turn(node));

            let (protocols, node) = self.protocols_with_context(tasks);
            if let Some(configured) = protocols.review_proposer_config(&node) {
                inputs.push_back(configured);
                continue;
            }

            if let Some(alarm) = alarms.take_due(now) {
                // After a stop request, active duties finish and no new ones start.
                let starts_duty = matches!(alarm, Alarm::Due(_));
                if shutdown_deadline.is_none() || !starts_duty {
                    inputs.push_back(Input::Alarm(alarm));
                }
                continue;
            }

            let duty = self.workflow.next_duty(now);
            self.peer_protocols.trials.set_load(DutyLoad {
                is_busy: self.workflow.is_busy(now),
                next_due: duty.map(|(_, due)| due),
                is_silent: self.is_silent_for_drill() || self.may_have_duplicate(),
            });

            let block = self.workflow.next_block(now);
            if (duty, block) != shown_upcoming {
                shown_upcoming = (duty, block);
                self.status_sender.send(ClusterEvent::Next { duty, block });
            }

            // If our key shares were replaced, give the peers a moment to learn that before we
            // stop.
            let awaits_switch_replies = self.peer_protocols.switch.awaits_replies();
            let peers_know_steps = self.peers_know_switch_steps();
            let may_disconnect = self.replaced_shares.is_none_or(|replaced| {
                peers_know_steps || replaced.learned_at.elapsed() >= STOP_ANNOUNCEMENT_TIMEOUT
            });
            if let Some(deadline) = shutdown_deadline {
                let is_idle = may_disconnect && !self.workflow.is_busy(now);
                if is_idle || Instant::now() >= deadline {
                    let outputs = self.workflow.report_submitted();
                    return self.perform_outputs(outputs, &mut alarms, &mut inputs, tasks);
                }
            }

            // Replaced key shares end this run of the cluster, unless the other operators may still
            // be waiting to hear that ours have stopped.
            if self.replaced_shares.is_some() && !self.peer_protocols.switch.awaits_confirmation() {
                stop.cancel();
            }

            let until_next_alarm = alarms.time_to_next(now).min(self.infosync.time_to_next(now));
            tokio::select! {
                () = stop.cancelled(), if shutdown_deadline.is_none() => {
                    shutdown_deadline = Some(Instant::now() + LAST_DUTY_TIMEOUT);
                    self.status_sender.node().send(StatusEvent::Stopping);
                }
                () = self.signing_thread.wait_until_ended() => return Err(DriverError::Signer),
                event = self.network.recv() => {
                    let event = event.ok_or(DriverError::Network)?;
                    inputs.extend(self.handle_network_event(event, tasks));
                }
                Some(result) = self.task_results.receiver.recv() => {
                    inputs.extend(self.handle_result(result));
                }
                Some(event) = self.protocol_events.receiver.recv() => {
                    let (protocols, node) = self.protocols_with_context(tasks);
                    if let Some(effect) = protocols.handle(event, &node) {
                        inputs.extend(self.perform_effect(effect, tasks));
                    }
                }
                Ok(()) = self.splits.changed() => {
                    inputs.push_back(Input::IzarKeys(self.splits.borrow_and_update().keys()));
                }
                () = self.peer_protocols.peer_info.next_minute() => self.on_minute(tasks),
                // The remaining branches only wake the loop for another turn.
                () = self.peer_protocols.switch.wait_for_replies(), if awaits_switch_replies => {}
                () = self.gate.next_poll(), if self.gate.is_waiting() => {}
                () = tokio::time::sleep(until_next_alarm) => {}
            }
        }
    }

    /// Whether the reachable peers know every step of a switch to new key shares that we know.
    fn peers_know_switch_steps(&self) -> bool {
        // A reply that is still in the channel can contain steps that the other operators don't
        // know yet. The next round sends them.
        self.peer_protocols.switch.has_reported_all() && self.protocol_events.receiver.is_empty()
    }

    /// Runs the periodic work of the peer protocols, and refreshes the status and the metrics.
    fn on_minute(&mut self, tasks: &TaskTracker) {
        self.for_each_protocol(tasks, |protocol, node| protocol.on_minute(node));
        self.report_silent_client();
        // Show the operators that sign attestations, but no selection proofs for aggregation.
        self.status_sender
            .show(ViewPart::WithoutSelections(self.workflow.shares_without_selection_proofs()));

        let rejected = self.network.host().take_rejections();
        let source = rejected.main_source().map(|source| source.to_string());
        self.status_sender.send(ClusterEvent::ConnectionsRejected(rejected.count, source));

        self.metrics.set_key_generations(self.peer_protocols.switch.surviving_share_counts());
    }

    /// Carries out the workflow's outputs in order. Immediate results are added to `inputs`.
    fn perform_outputs(
        &mut self,
        outputs: Vec<Output>,
        alarms: &mut Alarms<Alarm>,
        inputs: &mut VecDeque<Input>,
        tasks: &TaskTracker,
    ) -> Result<(), DriverError> {
        for output in outputs {
            match output {
                Output::SetAlarm { at, alarm } => alarms.set(at, alarm),
                Output::SendBeaconRequest(request) => self.request_from_beacon_node(request, tasks),
                Output::StartInfosync(slot) => self.infosync.schedule(slot),
                Output::SendConsensus(draft) => {
                    // Our own message counts in the consensus like any other.
                    if let Some(message) = self.send_consensus(draft) {
                        inputs.push_back(Input::Consensus { via: self.local.me(), message });
                    }
                }
                Output::SendPartials(set) => {
                    self.send_partials(&set, self.local.peers());
                    if set.duty.kind == DutyKind::Exit {
                        self.message_store.export_exits(set);
                    }
                }
                Output::RepeatPartials(..)
                | Output::RepeatConsensus(..)
                | Output::RepeatParts(..)
                | Output::SendWholePartial { .. }
                    if self.may_have_duplicate() => {}
                Output::RepeatPartials(to, set) => self.send_partials(&set, &[to]),
                Output::RepeatConsensus(to, message) => {
                    let bytes = ConsensusCodec::encode_signed(&message);
                    self.network.send(&[to], CONSENSUS_PROTOCOL, bytes);
                }
                Output::Split(request) => inputs.extend(self.perform_split_step(request, tasks)?),
                Output::SendParts(parts) => self.send_parts(&parts, self.local.peers()),
                Output::RepeatParts(to, parts) => self.send_parts(&parts, &[to]),
                Output::HandOverBlock(to, handover) => self.hand_over_block(to, handover),
                Output::RepeatEnvelopeRequest(to, slot) => self.request_envelope(&[to], slot),
                Output::HandOverPayload(to, handover) => self.hand_over_payload(to, handover),
                Output::SendEnvelope(to, block) => self.send_envelope(to, &block),
                Output::PushContents { to, block } => self.push_contents(&to, &block),
                Output::RequestContents { to, slot, block_root } => {
                    self.request_contents(to, slot, block_root, tasks)
                }
                Output::CancelContentsRequests => self.contents_requests.cancel_own(),
                Output::RespondWithContents { to, block } => {
                    self.contents_requests.respond(to, &block)
                }
                Output::SendWholePartial { to, set, block } => {
                    self.send_whole_partial(&to, &set, &block)
                }
                Output::Sign(request) => {
                    if request.duty.kind == DutyKind::Payload {
                        self.provide_envelope(request.duty.slot);
                    }
                    inputs.extend(self.request_signing(request)?);
                }
                Output::Check(request) => self.check_when_open(request)?,
                Output::Combine(combination) => self.spawn_combination(combination, tasks),
                Output::StorePeerSignatures(seen) => self.store_peer_signatures(seen, tasks),
                Output::StoreExits(from, set) => {
                    self.message_store.store_exits(from, &set, &self.spec, tasks);
                }
                Output::StoreRegistrations(new) => {
                    self.message_store.store_registrations(new, tasks)
                }
                Output::ShowFeeRecipients(recipients) => {
                    self.local.set_fee_recipients(&recipients);
                    self.status_sender.send(ClusterEvent::FeeRecipients(recipients));
                }
                Output::Report(DutyEvent::Equivocated { operator, duty, proof }) => {
                    // A peer that restarted may have voted twice by accident. Only report the
                    // equivocation once that's ruled out.
                    let (protocols, node) = self.protocols_with_context(tasks);
                    let accusation = EquivocationProof { operator, duty, proof };
                    if let Some(proven) =
                        protocols.peer_info.confirm_equivocation(accusation, &node)
                    {
                        self.report_equivocation(proven, tasks);
                    }
                }
                Output::Report(report) => self.report_duty_event(report),
            }
        }
        Ok(())
    }

    /// Handles the result of a task. Returns an input for the workflow, if there is one.
    fn handle_result(&mut self, result: TaskResult) -> Option<Input> {
        match result {
            TaskResult::Input(Input::HeadReceived(slot)) => {
                // A new block may be what the signing gate is waiting for.
                self.gate.wake();
                if self.consensus.attests_early { Some(Input::HeadReceived(slot)) } else { None }
            }
            TaskResult::Input(input) => {
                // Some beacon node responses matter outside the workflow too.
                if let Input::BeaconResponse(BeaconResponse::Validators(Ok(records))) = &input {
                    let slashed = records.iter().filter(|record| record.slashed).count();
                    self.gate
                        .scheduler
                        .rules
                        .see_slashed(u64::try_from(slashed).unwrap_or(u64::MAX));
                    if let Some(client) = &self.validator_client {
                        client.set_validators(records);
                    }
                    self.status_sender.send(ClusterEvent::Validators(records.clone()));
                }
                if let Input::BeaconResponse(BeaconResponse::AttestationData {
                    data: Ok(data),
                    ..
                }) = &input
                {
                    self.gate.scheduler.rules.see_source(data.source.epoch, data.target.epoch);
                }
                Some(input)
            }
            TaskResult::Gate(event) => {
                self.handle_gate_event(event);
                None
            }
            TaskResult::HistoryEvent(event) => {
                self.handle_history_event(event);
                None
            }
            TaskResult::Preferences(from, bytes) => {
                let orders = self.infosync.handle_reply(from, &bytes, clock::now());
                self.handle_infosync_preferences(from, orders);
                None
            }
            TaskResult::Contents(from, bytes) => {
                self.receive_contents(from, CONTENTS_REQUEST_PROTOCOL, &bytes)
            }
            TaskResult::Drill(order) => self.handle_drill(order),
        }
    }

    /// Borrows the peer protocols together with the parts of this node that they use.
    fn protocols_with_context<'a>(
        &'a mut self,
        tasks: &'a TaskTracker,
    ) -> (&'a mut PeerProtocols, NodeContext<'a>) {
        let node = NodeContext {
            id: self.local.cluster_id(),
            me: self.local.me(),
            identity: self.local.node_key(),
            peers: self.local.peers(),
            cluster: self.local.cluster(),
            spec: &self.spec,
            host: self.network.host(),
            tasks,
            results: &self.protocol_events.sender,
            status: &self.status_sender,
            metrics: &self.metrics,
            observer: self.observer.as_ref(),
        };
        (&mut self.peer_protocols, node)
    }

    /// Calls a hook of every peer protocol.
    fn for_each_protocol(
        &mut self,
        tasks: &TaskTracker,
        call: impl Fn(&mut dyn PeerProtocol, &NodeContext<'_>),
    ) {
        let (protocols, node) = self.protocols_with_context(tasks);
        for protocol in protocols.all() {
            call(protocol, &node);
        }
    }

    /// Does what a peer protocol asked for. Returns an input for the workflow, if there is one.
    fn perform_effect(&mut self, effect: Effect, tasks: &TaskTracker) -> Option<Input> {
        match effect {
            Effect::Input(input) => return Some(input),
            Effect::Prove(proof) => {
                self.signing_thread.try_queue(proof);
            }
            Effect::Misbehaved(operator, reason) => {
                self.report_duty_event(DutyEvent::Misbehaved { operator, reason })
            }
            Effect::Accuse(proven) => self.report_equivocation(proven, tasks),
            Effect::Contradicted(notes) => self.report_contradiction(notes, tasks),
            Effect::Restart(first_forbidden_epoch) => {
                self.replaced_shares.get_or_insert_with(|| ReplacedShares {
                    learned_at: Instant::now(),
                    first_forbidden_epoch,
                });
            }
        }
        None
    }

    /// Shows a warning while the validator client isn't sending requests, and clears it otherwise.
    fn report_silent_client(&self) {
        if let Some(client) = &self.validator_client {
            let silent = client.silent_minutes(clock::now());
            let error = silent.map(|minutes| text!("refuses.silentClient", minutes));
            self.status_sender.send(ClusterEvent::Obstacle(SigningObstacle::Client, error));
        }
    }

    /// Signs a consensus message and sends it to all peers. Returns the message so that this node
    /// can process it too, or `None` if it wasn't sent.
    fn send_consensus(&mut self, draft: ConsensusDraft) -> Option<Verified<ConsensusMessage>> {
        if self.may_have_duplicate() {
            return None;
        }

        let (bytes, message) = self.consensus.sign(&self.spec, draft, self.local.node_key())?;
        self.network.send(self.local.peers(), CONSENSUS_PROTOCOL, bytes);
        Some(message)
    }

    /// Whether a duplicate of this node may be running, in which case this one stays silent.
    fn may_have_duplicate(&self) -> bool {
        self.peer_protocols.peer_info.duplicate_wait_until(clock::now()).is_some()
    }

    /// Sends a request to the beacon nodes in a task. The response becomes an input for the
    /// workflow.
    fn request_from_beacon_node(&self, request: RequestWithDeadline, tasks: &TaskTracker) {
        let beacon = Arc::clone(&self.beacon);
        let results = self.task_results.sender.clone();
        tasks.spawn(async move {
            // An announcement can take a whole slot, which must not delay a shutdown.
            let is_announcement = matches!(request.query, BeaconRequest::Announce(_));
            // If the channel is full, the workflow's alarm hands the payload over a little later.
            let on_refused = |duty: Duty| {
                let refused = if duty.kind == DutyKind::Payload {
                    Input::PayloadRefused
                } else {
                    Input::BlockRefused
                };
                _ = results.try_send(TaskResult::Input(refused(duty.slot)));
            };
            let reply = tokio::select! {
                reply = beacon.answer_and_report(request, clock::now(), &on_refused) => reply,
                () = results.closed(), if is_announcement => return,
            };
            // Fails only if the event loop has ended.
            let _ = results.send(TaskResult::Input(Input::BeaconResponse(reply))).await;
        });
    }

    /// Combines partial signatures in a task, because this takes milliseconds.
    fn spawn_combination(&self, Combination { duty, job }: Combination, tasks: &TaskTracker) {
        let results = self.task_results.sender.clone();
        // A validator client needs the combined selection proofs for its next step.
        let is_selection =
            matches!(duty.kind, DutyKind::PrepareAggregator | DutyKind::PrepareSyncContribution);
        let client = if is_selection { self.validator_client.clone() } else { None };

        tasks.spawn_blocking(move || {
            let outcome = complete_slot(&job, &mut rand::rng());
            if let Some(client) = client {
                let signatures = job.validators.iter().zip(&outcome.signatures);
                let signatures = signatures
                    .filter_map(|(validator, signature)| Some((validator.group, (*signature)?)));
                client.store_group_signatures(duty, &job.root, signatures);
            }
            let _ = results.blocking_send(TaskResult::Input(Input::Combined { duty, outcome }));
        });
    }

    /// Reports an equivocation and stores its proof.
    fn report_equivocation(&mut self, proven: EquivocationProof, tasks: &TaskTracker) {
        let EquivocationProof { operator, duty, proof } = proven.clone();
        self.message_store
            .store_proof(operator, tasks, move |folder| folder.store_equivocation(&proven));
        self.report_duty_event(DutyEvent::Equivocated { operator, duty, proof });
    }

    /// Reports an operator that signed two contradictory notes (statements to the cluster, such as
    /// a request for downtime), and stores them as proof.
    fn report_contradiction(&mut self, notes: NoteContradiction, tasks: &TaskTracker) {
        let operator = notes.author;
        self.message_store
            .store_proof(operator, tasks, move |folder| folder.store_contradiction(&notes));
        self.status_sender.send(ClusterEvent::Contradicted(operator));
        self.report_duty_event(DutyEvent::Misbehaved {
            operator,
            reason: "two notes contradict each other".into(),
        });
    }

    fn send_partials(&self, set: &PartialSet, to: &[OperatorIndex]) {
        match partial::address(&self.spec, set, self.workflow.builders()) {
            Ok((protocol, bytes)) => self.network.send(to, protocol, bytes),
            Err(error) => {
                tracing::error!(%error, duty = %set.duty, "cannot encode partial signatures")
            }
        }
    }

    /// Handles a network event. Returns an input for the workflow, if there is one.
    fn handle_network_event(&mut self, event: Event, tasks: &TaskTracker) -> Option<Input> {
        match event {
            // Discard everything from a peer that has sent too many invalid messages. Dropping a
            // request closes its stream, which tells the peer.
            Event::Message { from, .. } | Event::Request { from, .. }
                if self.network.is_ignored(from) => {}
            Event::Message { from, protocol: CONSENSUS_PROTOCOL, bytes } => {
                return self.receive_consensus(from, &bytes, tasks);
            }
            Event::Message {
                from,
                protocol: protocol @ (PARTIALS_PROTOCOL | NEW_PARTIALS_PROTOCOL),
                bytes,
            } => {
                return self.receive_partials(from, protocol, &bytes);
            }
            Event::Message { from, protocol: PARTS_PROTOCOL, bytes } => {
                return self.receive_parts(from, &bytes);
            }
            Event::Message { from, protocol: PAYLOAD_PROTOCOL, bytes } => {
                return self.receive_payload_message(from, &bytes);
            }
            Event::Message { from, protocol: CONTENTS_PROTOCOL, bytes } => {
                return self.receive_contents(from, CONTENTS_PROTOCOL, &bytes);
            }
            Event::Request { from, protocol: CONTENTS_REQUEST_PROTOCOL, bytes, reply } => {
                return self.receive_contents_request(from, &bytes, reply);
            }
            Event::Request { from, protocol: LEDGER_PROTOCOL, bytes, reply } => {
                self.reply_with_history(from, &bytes, reply, tasks);
            }
            Event::Request { from, protocol: PRIORITY_PROTOCOL, bytes, reply } => {
                let spec = Arc::clone(&self.spec);
                let now = clock::now();
                let orders = self.infosync.handle_request(from, &bytes, reply, &spec, now);
                self.handle_infosync_preferences(from, orders);
            }
            Event::Request { from, protocol, bytes, reply } => {
                let (protocols, node) = self.protocols_with_context(tasks);
                let effect = protocols.find(protocol)?.on_request(from, &bytes, reply, &node)?;
                // A former operator's request only has an effect if it was invalid. That counts
                // toward a penalty, but isn't reported.
                if self.network.is_former_operator(from) {
                    self.network.penalize(from);
                    return None;
                }
                return self.perform_effect(effect, tasks);
            }
            Event::Connected { operator, address } => {
                tracing::info!(peer = %operator, %address, "connected");
                self.observe(&NodeEvent::PeerConnected { operator });
                self.status_sender.send(ClusterEvent::Connected(operator, address));
                if let Some(query) = self.gate.scheduler.begin_query(operator) {
                    self.query_history(operator, query, tasks);
                }
                self.for_each_protocol(tasks, |protocol, node| {
                    protocol.on_connected(operator, node)
                });
                return Some(Input::Connected(operator));
            }
            Event::Disconnected { operator } => {
                tracing::warn!(peer = %operator, "connection lost");
                self.metrics.record_disconnect(operator);
                self.record_offline_in_drill(operator);
                self.for_each_protocol(tasks, |protocol, _| protocol.on_disconnected(operator));
                self.observe(&NodeEvent::PeerDisconnected { operator });
                self.status_sender.send(ClusterEvent::Away(operator));
                return Some(Input::Disconnected(operator));
            }
            Event::Ping { operator, rtt, dialed_in } => {
                self.metrics.record_ping(operator, rtt);
                self.status_sender.send(ClusterEvent::Ping(operator, rtt, dialed_in));
            }
            Event::HolePunchFailed { operator } => {
                tracing::info!(
                    peer = %operator,
                    hint = "open a port on one of the two routers",
                    "hole punching failed, using a relay"
                );
            }
            Event::Router(router) => {
                self.status_sender.show(ViewPart::Router(facts::router_state(router)))
            }
            Event::DialFailed { operator, reason, retry_in } => {
                tracing::debug!(peer = %operator, %reason, ?retry_in, "not reachable");
            }
            Event::Rejected { operator } => {
                // A new operator is rejected until the others switch to the new key shares.
                tracing::info!(
                    peer = %operator,
                    hint = "its cluster may have other operators",
                    "peer rejects this node"
                );
                self.peer_protocols.switch.record_rejection(operator);
                self.status_sender.send(ClusterEvent::Rejected(operator));
            }
            Event::Refused { peer_id, address } => {
                // At `debug`, because any host on the internet can cause this as often as it likes.
                tracing::debug!(%peer_id, %address, "rejected connection of unknown peer")
            }
            other => tracing::debug!(event = ?other, "network"),
        }
        None
    }

    /// Decodes and verifies a peer's consensus message.
    fn receive_consensus(
        &mut self,
        from: OperatorIndex,
        bytes: &[u8],
        tasks: &TaskTracker,
    ) -> Option<Input> {
        let duty_gater = DutyGater::new(&self.spec, clock::now());
        let known_value = |duty, digest| self.workflow.known_value(duty, digest);
        match self.consensus.codec.decode_with_known(bytes, &duty_gater, known_value) {
            Ok(message) => return self.route_consensus(from, message, tasks),
            // An honest peer could have sent this message, so there is no penalty.
            Err(rejection) if rejection.is_innocent() => {
                tracing::debug!(peer = %from, reason = %rejection, "ignored consensus message");
            }
            Err(rejection) => self.report_invalid_message(from, CONSENSUS_PROTOCOL, &rejection),
        }
        None
    }

    /// Decodes a peer's partial signatures.
    fn receive_partials(
        &mut self,
        from: OperatorIndex,
        protocol: &str,
        bytes: &[u8],
    ) -> Option<Input> {
        let duty_gater = DutyGater::new(&self.spec, clock::now());
        match partial::decode(bytes, self.local.cluster(), &duty_gater) {
            Ok(set) => return Some(Input::Partials { from, set }),
            // An unknown encoding gets one warning per peer and slot. `try_claim_log_entry` records
            // that warning, and later messages fall through to the next arm.
            Err(rejection @ partial::PartialRejection::OtherForm(_))
                if self.network.try_claim_log_entry(from, self.spec.slot_at(clock::now())) =>
            {
                tracing::warn!(peer = %from, reason = %rejection, "ignored partial signatures");
            }
            Err(rejection) if rejection.is_innocent() => {
                tracing::debug!(peer = %from, reason = %rejection, "ignored partial signatures");
            }
            Err(rejection) => self.report_invalid_message(from, protocol, &rejection),
        }
        None
    }

    /// Passes a verified consensus message to infosync or to the workflow.
    fn route_consensus(
        &mut self,
        via: OperatorIndex,
        message: Verified<ConsensusMessage>,
        tasks: &TaskTracker,
    ) -> Option<Input> {
        let me = self.local.me();
        // A QBFT vote with our signature that we never sent means that a duplicate node has our
        // key.
        if via != me && self.consensus.guard.shows_duplicate_key(&self.spec, me, &message) {
            let (protocols, node) = self.protocols_with_context(tasks);
            protocols.peer_info.report_unknown_signature(&node);
        }

        if message.duty.kind != DutyKind::InfoSync {
            return Some(Input::Consensus { via, message });
        }
        let orders = self.infosync.receive(clock::now(), via, message.into_inner());
        self.perform_infosync_orders(orders);
        None
    }

    /// Reports a peer for sending an invalid message of `protocol`.
    fn report_invalid_message(
        &mut self,
        from: OperatorIndex,
        protocol: &str,
        rejection: &dyn std::error::Error,
    ) {
        self.report_duty_event(DutyEvent::Misbehaved {
            operator: from,
            reason: format!("{protocol}: {rejection}"),
        });
    }

    /// Passes a duty event to the metrics, the drill, the signing gate, the log and the status.
    /// Misbehavior also counts toward the peer's penalty.
    fn report_duty_event(&mut self, report: DutyEvent) {
        self.metrics.record_duty_event(&report);
        self.record_for_drill(&report);

        if let DutyEvent::Decided { duty, .. } = &report
            && duty.kind.can_be_slashed()
        {
            self.gate.scheduler.rules.see_decision(self.spec.epoch_of(duty.slot));
        }

        // `penalize` counts the fault. It returns `false` if the peer is already being ignored, in
        // which case the fault isn't reported.
        if let DutyEvent::Misbehaved { operator, .. } = &report
            && !self.network.penalize(*operator)
        {
            return;
        }

        log_duty_event(&report);
        self.observe(&NodeEvent::Duty(report.clone()));
        self.status_sender.send(ClusterEvent::Duty(report));
    }

    /// Passes an event to the program that hosts this cluster.
    pub(crate) fn observe(&self, event: &NodeEvent) {
        self.observer.observe(clock::now(), self.local.cluster_id(), event);
    }
}
