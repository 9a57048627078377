//! Serves the envelope of a block that was decided in its *short form* (ADR 60).
//!
//! That form's envelope has roots in place of the large fields, which is enough for every operator
//! to check the fee recipient and to sign. Only the *holder*, whose beacon node built the decided
//! block, has the payload and can publish it.
//!
//! An external validator client only signs whole envelopes, so its node asks the holder for one.
//! That's a large upload, so the holder only serves it if the signature is needed.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use hearth_types::{Duty, DutyKind, OperatorIndex, Slot, UnixMillis};

use super::{Alarm, Output, Workflow};
use crate::DutyProtocol;

/// A request for the envelope waits for this fraction of a slot, half a second on mainnet, so that
/// the operators who don't need it can complete the signature first.
const REQUEST_DELAY_DIVISOR: u64 = 24;

/// The peers that have asked for one slot's envelope.
pub(super) type EnvelopeRequests = BTreeMap<OperatorIndex, EnvelopeRequest>;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum EnvelopeRequest {
    Waiting,
    Served,
}

impl<D: DutyProtocol> Workflow<D> {
    /// Records a peer's first request for the envelope of a proposal that's in progress.
    pub(super) fn receive_envelope_request(
        &mut self,
        now: UnixMillis,
        from: OperatorIndex,
        slot: Slot,
        out: &mut Vec<Output>,
    ) {
        let is_active = |kind| self.active_duties.contains_key(&Duty { slot, kind });
        // After Izar, no validator client signs.
        if self.spec.is_izar(slot)
            || (!is_active(DutyKind::Proposer) && !is_active(DutyKind::Payload))
        {
            return;
        }

        let requests = self.prerequisites.envelope_requests.entry(slot).or_default();
        if let Entry::Vacant(entry) = requests.entry(from) {
            entry.insert(EnvelopeRequest::Waiting);
            out.push(self.serving_alarm(now, slot));
        }
    }

    /// Sends the envelope to the peers that are waiting for it, if we hold it and it still lacks
    /// its group signature.
    pub(super) fn serve_envelope(&mut self, now: UnixMillis, slot: Slot, out: &mut Vec<Output>) {
        // The upload must not get in the way of the block, without which the payload is useless.
        let proposal = self.active_duties.get(&Duty { slot, kind: DutyKind::Proposer });
        if proposal.is_some_and(|it| it.block.is_none() || it.progress.combined_count == 0) {
            return out.push(self.serving_alarm(now, slot));
        }

        let duty = Duty { slot, kind: DutyKind::Payload };
        let Some(payload) = self.active_duties.get(&duty) else { return };
        let Some(block) = payload.block.as_ref() else { return };
        if payload.progress.combined_count > 0 || !block.has_whole_envelope() {
            return;
        }

        let Some(requests) = self.prerequisites.envelope_requests.get_mut(&slot) else { return };
        for (peer, request) in requests {
            if *request == EnvelopeRequest::Waiting {
                *request = EnvelopeRequest::Served;
                out.push(Output::SendEnvelope(*peer, Arc::clone(block)));
            }
        }
    }

    /// Serves a peer's request once more, because the upload may have ended with its previous
    /// connection.
    pub(super) fn serve_envelope_again(
        &mut self,
        now: UnixMillis,
        peer: OperatorIndex,
        out: &mut Vec<Output>,
    ) {
        let slot = self.current_slot;
        if let Some(requests) = self.prerequisites.envelope_requests.get_mut(&slot)
            && let Some(request @ EnvelopeRequest::Served) = requests.get_mut(&peer)
        {
            *request = EnvelopeRequest::Waiting;
            out.push(self.serving_alarm(now, slot));
        }
    }

    fn serving_alarm(&self, now: UnixMillis, slot: Slot) -> Output {
        let delay_ms = (self.spec.slot_ms() / REQUEST_DELAY_DIVISOR).max(1);
        Output::SetAlarm {
            at: now.saturating_add(delay_ms),
            alarm: Alarm::Recheck(Duty { slot, kind: DutyKind::Payload }),
        }
    }
}
