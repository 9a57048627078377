//! Payload attestations (from Gloas on): members of the payload timeliness committee attest
//! to whether the execution payload of a slot's block and its blobs arrived.
//!
//! The duty begins before it's due (see `ChainSpec::start`), and we poll our beacon nodes in
//! between. We use their status in two ways: as the value that we propose in QBFT consensus, and to
//! check the round leader's proposal. Our PREPARE vote for that proposal is held back until the
//! two statuses match, or until the duty is due and no beacon node has responded.
//!
//! Source: obol-gloas.md 1.1, 2.1.

use hearth_duties::{BeaconFailure, BeaconRequest};
use hearth_types::{Duty, DutyKind, PayloadStatus, Slot, UnixMillis};

use super::{Alarm, Output, Workflow};
use crate::{AgreedValue, DutyProtocol};

/// How long to wait before asking a beacon node again whether the payload has arrived.
const PAYLOAD_POLL_INTERVAL_MS: u64 = 500;

impl<D: DutyProtocol> Workflow<D> {
    /// Handles [`Alarm::Recheck`] by polling the beacon nodes again. If the duty is due and they
    /// have never responded, we instead vote for the leader's proposal unconfirmed.
    pub(super) fn recheck_payload(&mut self, now: UnixMillis, duty: Duty, out: &mut Vec<Output>) {
        let has_responded = self
            .active_duties
            .get(&duty)
            .is_some_and(|active| active.progress.has_contacted_beacon_node);
        if has_responded || now < self.spec.due(duty) {
            let query = BeaconRequest::PayloadStatus { slot: duty.slot };
            self.request_within_slot(self.current_slot, query, out);
        } else {
            self.send_prepare_if_confirmed(now, duty, out);
        }
    }

    /// Handles a beacon node's response about the payload. We propose the status as soon as the
    /// payload and its blobs have arrived, and otherwise keep asking until the duty is due. If the
    /// slot has no block, there is nothing to sign.
    pub(super) fn handle_payload_status(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        status: Result<Option<PayloadStatus>, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty { slot, kind: DutyKind::PayloadAttestation };
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let due = self.spec.due(duty);
        active.progress.has_contacted_beacon_node |= status.is_ok();

        match status {
            Ok(Some(status))
                if (status.payload_present && status.blob_data_available) || now >= due =>
            {
                active.own_payload_status = Some(status);
                let statuses =
                    active.members.keys().map(|member| (member.validator, status)).collect();
                self.propose(now, duty, &AgreedValue::PayloadAttestations(statuses), out);

                // Now there is a status to compare the leader's proposal with.
                self.send_prepare_if_confirmed(now, duty, out);
            }
            _ if now < due => {
                let at = now.saturating_add(PAYLOAD_POLL_INTERVAL_MS).min(due);
                out.push(Output::SetAlarm { at, alarm: Alarm::Recheck(duty) });
            }
            // The duty is due, and our beacon node has no block. Unless the cluster decided anyway,
            // no duty was missed, so there is no result to report.
            Ok(_) => {
                if !active.progress.knows_what_to_sign {
                    active.progress.is_reporting_done = true;
                }
            }
            Err(failure) => self.record_fetch_error(duty, "payload", failure, out),
        }
    }
}
