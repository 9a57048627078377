//! Runs the signing gate in the event loop. After a start, the gate keeps this node from signing
//! attestations and blocks until it's safe to do so. It can close again, for example after a clock
//! jump or a slashing.
//!
//! This module does the gate's I/O. It stores the *fence* (the first epoch that the node may sign
//! for) in the signing history, reads blocks to find *doppelgangers* (other clients that sign for
//! our validators), and tells the node's owner why the node is waiting. See [`crate::signing_gate`]
//! for the timing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use hearth_beacon::{AttestationReport, UsedLeaf};
use hearth_home::clock;
use hearth_monitor::status::{ClusterEvent, SigningObstacle};
use hearth_obol_duties::CheckRequest;
use hearth_runtime::DriverError;
use hearth_signer_process::{
    CloseGap, NewlyStopped, Request, Resume, SeeOnChain, StillStopped, StopValidators,
};
use hearth_slashing::{SigningReadiness, StorageError};
use hearth_types::{
    AttestationData, Duty, DutyKind, Epoch, Slot, ValidatorPubkey, unsigned_attestation,
};
use tokio::sync::oneshot;
use tokio::time::{Instant, Sleep, sleep_until};
use tokio_util::task::TaskTracker;

use super::Driver;
use super::foreign_leaves::{RecentLeaves, SplitLeaves};
use super::sign::check_queued;
use crate::signing::SignerJob;
use crate::signing_gate::{ClockReading, GATE_POLL_INTERVAL_MS, SigningGateScheduler};
use crate::task_result::{GateEvent, TaskResult};

/// The signing gate, with its timer and the state that only the event loop needs.
pub(crate) struct GateDriver {
    /// The gate's state machine, which does no I/O.
    pub(super) scheduler: SigningGateScheduler,
    /// The origin of [`Self::elapsed_ms`].
    started: Instant,
    /// When the gate should next be polled.
    next_poll_at: Instant,
    /// Slot in which the beacon nodes were last asked for the source checkpoint.
    pub(super) source_requested_in_slot: Option<Slot>,
    /// The latest slashing check of each kind of duty that the closed gate has held back.
    held_checks: BTreeMap<DutyKind, CheckRequest>,
    /// Whether the status currently warns that our clock may be ahead.
    shows_clock_warning: bool,
    /// Validators that are stopped because they are known to have a doppelganger.
    stopped_validators: BTreeSet<ValidatorPubkey>,
    /// The epoch in which the owner last resumed signing. A doppelganger's attestations up to this
    /// epoch don't stop a validator again.
    acknowledged_until: Option<Epoch>,
    recent_leaves: RecentLeaves,
    /// Why the latest request for past attestations failed, if it did.
    block_scan_failure: Option<String>,
    /// The latest epoch in which a `block_scan_failure` was logged.
    scan_failure_logged_in: Option<Epoch>,
}

impl GateDriver {
    pub(crate) fn new(
        create_task: impl FnOnce(ClockReading) -> SigningGateScheduler,
        stopped: BTreeSet<ValidatorPubkey>,
    ) -> Self {
        let task = create_task(ClockReading { now: clock::now(), monotonic_ms: 0 });
        let started = Instant::now();
        Self {
            scheduler: task,
            started,
            next_poll_at: started,
            source_requested_in_slot: None,
            held_checks: BTreeMap::new(),
            shows_clock_warning: false,
            stopped_validators: stopped,
            acknowledged_until: None,
            recent_leaves: RecentLeaves::default(),
            block_scan_failure: None,
            scan_failure_logged_in: None,
        }
    }

    /// Sleeps until the gate should be polled. Dropping the future is safe, because the poll stays
    /// due.
    pub(super) fn next_poll(&self) -> Sleep {
        sleep_until(self.next_poll_at)
    }

    /// Whether the gate is holding back any signatures. Only then does the event loop wake up just
    /// to poll it. Otherwise it's polled in the loop's next turn, which comes within a second.
    pub(super) fn is_waiting(&self) -> bool {
        self.scheduler.rules.readiness(self.scheduler.epoch()) != SigningReadiness::Ready
    }

    /// Makes the next poll due immediately, because something has changed.
    pub(super) fn wake(&mut self) {
        self.next_poll_at = Instant::now();
    }

    /// Time since the gate was created, on a monotonic clock.
    pub(super) fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

impl Driver {
    /// Whether this node may vote in consensus for an attestation or a block, and sign it.
    pub(super) fn may_sign(&self, duty: Duty) -> bool {
        self.gate.scheduler.rules.may_sign(self.spec.epoch_of(duty.slot))
    }

    /// Asks the signer whether it would sign a proposal, which this node's PREPARE waits for. The
    /// other operators take a decision as proof that the cluster may sign, so the request is held
    /// while the gate is closed.
    pub(super) fn check_when_open(&mut self, request: CheckRequest) -> Result<(), DriverError> {
        if self.may_sign(request.duty) {
            return check_queued(self.signing_thread.request_slashing_check(request));
        }
        self.gate.held_checks.insert(request.duty.kind, request);
        Ok(())
    }

    /// A proposal can arrive just before the block that opens the gate has been read.
    pub(super) fn release_held_checks(&mut self) -> Result<(), DriverError> {
        let held = std::mem::take(&mut self.gate.held_checks);
        held.into_values().try_for_each(|request| self.check_when_open(request))
    }

    /// Polls the signing gate if that's due, and starts the work that it asks for.
    pub(super) fn poll_signing_gate(&mut self, tasks: &TaskTracker) {
        if Instant::now() < self.gate.next_poll_at {
            return;
        }
        self.gate.next_poll_at = Instant::now() + Duration::from_millis(GATE_POLL_INTERVAL_MS);

        // After a cluster change, our key shares may only sign once the old ones have stopped.
        self.gate
            .scheduler
            .rules
            .set_first_epoch(self.peer_protocols.switch.first_epoch(&self.spec));

        // The chain's head and the peers' clocks are the evidence that our own clock isn't ahead.
        let head = self.latest_head();
        let external_time =
            self.spec.slot_start(head).max(self.peer_protocols.peer_info.latest_time());
        let reading = ClockReading { now: clock::now(), monotonic_ms: self.gate.elapsed_ms() };
        let clock_jumped = self.gate.scheduler.poll(reading, external_time);
        if clock_jumped {
            tracing::info!("clock jumped, querying signing history from peers");
            self.consensus.guard.reset_start_slot(self.spec.slot_at(reading.now));
        }

        self.store_fence();
        if self.has_key_in(self.gate.scheduler.epoch()) {
            self.start_block_scan();
            if let Some(epoch) = self.gate.scheduler.take_epoch_in_use() {
                self.signing_thread.record_use(epoch);
            }
        }
        for (peer, query) in self.gate.scheduler.begin_due_queries() {
            self.query_history(peer, query, tasks);
        }
        self.request_source_checkpoint(tasks);
        self.update_clock_warning();
        self.show_readiness();
    }

    /// Whether the cluster has anything to sign with. From Izar on, that takes a split.
    fn has_key_in(&self, epoch: Epoch) -> bool {
        !self.spec.is_izar(self.spec.first_slot(epoch)) || !self.splits.borrow().0.is_empty()
    }

    /// Highest head slot among the beacon nodes that are on the right network.
    fn latest_head(&self) -> Slot {
        self.beacon
            .status()
            .borrow()
            .iter()
            .filter(|status| status.network_ok)
            .filter_map(|status| status.head_slot)
            .max()
            .unwrap_or_default()
    }

    /// Shows or clears the warning that our clock may be ahead.
    fn update_clock_warning(&mut self) {
        let is_blocked = self.gate.scheduler.is_blocked_by_clock();
        if is_blocked == self.gate.shows_clock_warning {
            return;
        }
        self.gate.shows_clock_warning = is_blocked;

        let obstacle = if is_blocked {
            tracing::warn!(
                remedy = "check the date, time and internet connection",
                "not signing, clock may be ahead"
            );
            // `Some` shows the obstacle. It has no details to add.
            Some(String::new())
        } else {
            None
        };
        self.status_sender.send(ClusterEvent::Obstacle(SigningObstacle::Clock, obstacle));
    }

    /// Logs and publishes the gate's state if it has changed.
    fn show_readiness(&mut self) {
        let Some(readiness) = self.gate.scheduler.take_readiness_change() else { return };

        match readiness {
            SigningReadiness::Asking { heard, needed, .. } => {
                tracing::info!(heard, needed, "querying signing history of this node from peers");
            }
            SigningReadiness::Waiting { gap, last } => {
                tracing::warn!(until_epoch = %last, reason = %gap, "not signing yet");
            }
            SigningReadiness::Watching { attested: false } => {
                tracing::info!("checking the chain for another program")
            }
            SigningReadiness::Watching { attested: true } => {
                tracing::warn!(
                    remedy = "stop the other program permanently",
                    "not signing, another program may attest"
                );
            }
            SigningReadiness::Halted { slashed } => {
                let remedy = "find the cause, then run: hearth validator resume";
                tracing::error!(slashed, remedy, "not signing, validators were slashed");
            }
            SigningReadiness::SourceUnconfirmed => {
                let remedy = "wait until the chain justifies a new epoch";
                tracing::warn!(remedy, "not attesting, earlier attestations are unconfirmed");
            }
            SigningReadiness::SourceBehind => {
                let remedy = "wait until the chain justifies a new epoch";
                tracing::warn!(remedy, "not attesting, source is behind the history");
            }
            SigningReadiness::Ready => {
                tracing::info!("signing history is complete, signing starts")
            }
        }

        self.metrics.readiness(&readiness);
        self.status_sender.send(ClusterEvent::SigningReadiness(readiness, clock::now()));
    }

    /// Asks the signer to store the fence, if an update is due. The consensus decisions that peers
    /// have proved to us are stored with it.
    fn store_fence(&mut self) {
        let Some((update, agreed)) = self.gate.scheduler.begin_fence_write() else { return };
        let agreed =
            agreed.into_iter().map(|agreed| self.drop_attestations_without_duty(agreed)).collect();
        let validators = self.local.cluster().validators.keys().copied().collect();

        let results = self.task_results.sender.clone();
        let work = SignerJob::new(CloseGap { agreed, validators, update }, move |stored| {
            let _ = results.blocking_send(TaskResult::Gate(GateEvent::Stored(stored)));
        });
        if !self.signing_thread.try_queue(work) {
            // Report the write as failed, so that it's retried later.
            self.gate.scheduler.end_fence_write(false);
        }
    }

    /// Starts reading our validators' attestations from recent blocks, if that's due.
    fn start_block_scan(&mut self) {
        let Some(request) = self.gate.scheduler.begin_block_scan(&self.gate.stopped_validators)
        else {
            return;
        };
        let beacon = Arc::clone(&self.beacon);
        let results = self.task_results.sender.clone();

        // The node stops if this task panics. Otherwise the gate would wait forever, because the
        // next read only begins once this one has reported back.
        self.task_monitor.spawn_finite("the reading of blocks", async move {
            tokio::select! {
                response = beacon.read_recent_attestations(request) => {
                    let watched = GateEvent::Watched(Box::new(response));
                    let _ = results.send(TaskResult::Gate(watched)).await;
                }
                () = results.closed() => {}
            }
        });
    }

    /// Shows why the beacon nodes couldn't report past attestations. While the gate is waiting for
    /// that report, the error is also logged, once per epoch.
    fn show_block_scan_failure(&mut self, report: &AttestationReport) {
        let error = report.failure_message();
        if let Some(error) = &error
            && self.gate.scheduler.rules.epoch_needing_report(report.requested_in_epoch).is_some()
            && self.gate.scan_failure_logged_in != Some(report.requested_in_epoch)
        {
            self.gate.scan_failure_logged_in = Some(report.requested_in_epoch);
            tracing::warn!(error, "request for past attestations failed");
        }

        if self.gate.block_scan_failure != error {
            self.gate.block_scan_failure.clone_from(&error);
            self.status_sender.send(ClusterEvent::WatchFailure(error));
        }
    }

    /// Handles the result of work that was started for the gate, or a command from the owner.
    pub(super) fn handle_gate_event(&mut self, event: GateEvent) {
        self.gate.wake();
        match event {
            GateEvent::Stored(outcome) => {
                self.gate.scheduler.end_fence_write(outcome.is_ok());
                if let Err(error) = &outcome {
                    tracing::error!(%error, "not signing, cannot write signing history");
                }
                self.status_sender.send(ClusterEvent::Obstacle(
                    SigningObstacle::Record,
                    outcome.err().map(|error| error.to_string()),
                ));
            }
            GateEvent::Watched(response) => {
                let report =
                    self.gate.scheduler.end_block_scan(*response, &self.gate.stopped_validators);
                self.show_block_scan_failure(&report);
                self.check_against_history(&report.attestations);
                self.check_against_splits(&report.leaves);
            }
            GateEvent::Stopped(validators) => {
                // The reports so far covered a different set of running validators.
                self.gate.scheduler.rules.forget_activity();
                self.gate.stopped_validators.clone_from(&validators);
                self.status_sender.send(ClusterEvent::SignedElsewhere(validators));
            }
            GateEvent::Proposed { source, target } => {
                self.gate.scheduler.rules.see_source(source, target)
            }
            GateEvent::SourceRefused(source) => {
                self.gate.scheduler.rules.see_refused_source(source)
            }
            GateEvent::BoundLifted => {
                let now = self.gate.scheduler.epoch();
                self.gate.scheduler.rules.lift_bound(now);
            }
            GateEvent::Resumed(reply) => self.resume_signing(reply),
        }
    }

    /// Handles `hearth validator resume`. `reply` receives the validators that stay stopped.
    fn resume_signing(&mut self, reply: oneshot::Sender<StillStopped>) {
        let now = self.gate.scheduler.epoch();
        let is_source_unconfirmed =
            self.gate.scheduler.rules.readiness(now) == SigningReadiness::SourceUnconfirmed;
        let stopped_before = self.gate.stopped_validators.clone();
        let is_any_running =
            self.local.cluster().validators.keys().any(|key| !stopped_before.contains(key));

        let slashed = self.gate.scheduler.rules.accept_slashed();
        let results = self.task_results.sender.clone();
        self.write_history(Resume { slashed }, move |still_stopped| {
            // The command also lifts the source bound (the lowest source epoch that we sign after a
            // wait). It only does so if it resumed no validator, because the owner may otherwise
            // have run it just for that.
            let resumed_no_validator = still_stopped.validators == stopped_before;
            if is_source_unconfirmed && is_any_running && resumed_no_validator {
                let _ = results.blocking_send(TaskResult::Gate(GateEvent::BoundLifted));
            }

            // Validators that are also registered with SSV operators stay stopped.
            let stopped = GateEvent::Stopped(still_stopped.validators.clone());
            let _ = results.blocking_send(TaskResult::Gate(stopped));
            let _ = reply.send(still_stopped);
        });

        self.gate.acknowledged_until = Some(now);
    }

    /// Checks attestations on the chain against the signing history. One that we didn't sign shows
    /// that a doppelganger has the full validator key. Its next attestation may conflict with ours.
    fn check_against_history(&self, on_chain: &[(ValidatorPubkey, AttestationData)]) {
        let mut attestations = Vec::new();
        for (validator, data) in on_chain {
            // A reorg can move a duty. The other operators then attest in another slot, which
            // isn't a sign of a doppelganger.
            let is_own_duty = self.workflow.attests_in(validator, data.slot);
            let is_acknowledged = Some(data.target.epoch) <= self.gate.acknowledged_until;
            if !is_own_duty || is_acknowledged {
                continue;
            }

            if let Ok(attestation) = unsigned_attestation(&self.spec, data) {
                attestations.push((*validator, attestation));
            }
        }

        if attestations.is_empty() {
            return;
        }

        self.stop_doppelgangers(SeeOnChain(attestations));
    }

    /// Stops the validators whose signatures on the chain have a leaf outside the cluster's splits.
    fn check_against_splits(&mut self, found: &[UsedLeaf]) {
        let gate = &mut self.gate;
        gate.recent_leaves.add(&self.spec, found, gate.scheduler.epoch());

        let splits = Vec::from_iter(self.splits.borrow().0.iter().map(SplitLeaves::from));
        let foreign = gate.recent_leaves.signed_elsewhere(&splits, gate.acknowledged_until);
        if !foreign.is_subset(&gate.stopped_validators) {
            self.stop_doppelgangers(StopValidators(foreign));
        }
    }

    /// Sends a request that may stop validators, and reports those that it stops.
    fn stop_doppelgangers(
        &self,
        request: impl Request<Reply = Result<NewlyStopped, StorageError>> + Send + 'static,
    ) {
        let results = self.task_results.sender.clone();
        self.write_history(request, move |stopped| {
            for validator in &stopped.validators {
                tracing::error!(
                    validator = %validator.abbreviated(),
                    remedy = "stop the other program, then run: hearth validator resume",
                    "another program signs for validator, signing stopped"
                );
            }
            if !stopped.validators.is_empty() {
                let _ = results.blocking_send(TaskResult::Gate(GateEvent::Stopped(stopped.all)));
            }
        });
    }

    /// Queues a request that changes the signing history. `on_success` receives the result on the
    /// signing thread. A failed write is logged, and the request is dropped if the queue is full.
    fn write_history<T>(
        &self,
        request: impl Request<Reply = Result<T, StorageError>> + Send + 'static,
        on_success: impl FnOnce(T) + Send + 'static,
    ) {
        self.signing_thread.try_queue(SignerJob::new(request, |written| match written {
            Ok(result) => on_success(result),
            Err(error) => tracing::error!(%error, "cannot write signing history"),
        }));
    }
}
