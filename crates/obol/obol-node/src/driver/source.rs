//! Asks the beacon nodes for the current source checkpoint, on behalf of the signing gate.
//!
//! The signing gate decides whether this node may sign after a start. If it made the node wait, it
//! also refuses old source checkpoints afterwards, and needs the current one to tell whether
//! attestations are held up. The next attestation would show the source too, but may be an epoch
//! away.

use std::sync::Arc;

use hearth_duties::{BeaconRequest, BeaconResponse, RequestWithDeadline};
use hearth_home::clock;
use hearth_runtime::quiet_time::is_quiet;
use tokio_util::task::TaskTracker;

use super::Driver;
use crate::task_result::{GateEvent, TaskResult};

impl Driver {
    /// Requests attestation data if the signing gate needs its source, at most once in a slot.
    pub(super) fn request_source_checkpoint(&mut self, tasks: &TaskTracker) {
        let now = clock::now();
        let Some(slot) = self.spec.slot_at(now) else { return };

        // Only ask in the quiet part of the slot, after the attestation. A beacon node may cache
        // its first response for the slot, so asking early could make an attestation vote for an
        // outdated head.
        let is_due = is_quiet(&self.spec, now) && self.gate.source_requested_in_slot != Some(slot);
        if !is_due || !self.gate.scheduler.rules.wants_source(self.spec.epoch_of(slot)) {
            return;
        }
        self.gate.source_requested_in_slot = Some(slot);

        let query = BeaconRequest::AttestationData { slot };
        let request = RequestWithDeadline { query, until: self.spec.slot_start(slot.next()) };
        let beacon = Arc::clone(&self.beacon);
        let results = self.task_results.sender.clone();
        tasks.spawn(async move {
            if let BeaconResponse::AttestationData { data: Ok(data), .. } =
                beacon.answer(request, now).await
            {
                let checkpoints =
                    GateEvent::Proposed { source: data.source.epoch, target: data.target.epoch };
                let _ = results.send(TaskResult::Gate(checkpoints)).await;
            }
        });
    }
}
