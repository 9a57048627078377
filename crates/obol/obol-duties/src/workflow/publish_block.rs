//! Gets a signed block published from Izar on, when only its *holder* has its attestations (ADR 68).
//!
//! If the holder's beacon nodes don't accept the block, it hands it over to one peer, which
//! publishes it through its own. No peer can ask for that.

use std::sync::Arc;

use hearth_duties::{DutyEvent, DutyMessage, SignedDuty};
use hearth_types::{Duty, DutyKind, OperatorIndex, Proposal, Slot, UnixMillis};

use super::{Alarm, Output, PayloadHandover, Workflow};
use crate::DutyProtocol;

/// How long a beacon node that hasn't answered gets to import the block. An upload to a peer would
/// slow down one that is already spreading it.
const PUBLISHING_MS: u64 = 1_000;

const fn block_duty(slot: Slot) -> Duty {
    Duty { slot, kind: DutyKind::Proposer }
}

/// The alarm for a block that we have just submitted.
pub(super) const fn handover_alarm(now: UnixMillis, slot: Slot) -> Output {
    Output::SetAlarm { at: now.saturating_add(PUBLISHING_MS), alarm: Alarm::HandOverBlock(slot) }
}

impl<D: DutyProtocol> Workflow<D> {
    /// Passes the block that we hold to one peer, unless a beacon node has it.
    pub(super) fn hand_over_block(&mut self, slot: Slot, out: &mut Vec<Output>) {
        let Some(active) = self.active_duties.get(&block_duty(slot)) else { return };
        let Some((block, signature)) = active.submitted_block.clone() else { return };
        let is_published = active.progress.accepted_count > 0 || self.heads.has_block_in(slot);
        if is_published || !self.spec.is_izar(slot) {
            return;
        }

        let Some(peer) = self.peer_for_handover(active) else { return };
        let me = self.cluster.me;
        if self.publication(slot).block_handovers.insert(me) {
            let contents = block.block_and_envelope().0.into();
            out.push(Output::HandOverBlock(peer, PayloadHandover { slot, contents, signature }));
        }
    }

    /// Publishes a block that a peer has handed over, if it's the decided one.
    pub(super) fn receive_block(
        &mut self,
        now: UnixMillis,
        from: OperatorIndex,
        PayloadHandover { slot, contents, signature }: PayloadHandover,
        out: &mut Vec<Output>,
    ) {
        let duty = block_duty(slot);
        let Some(active) = self.active_duties.get(&duty) else { return };
        let Some(decided) = active.block.clone() else { return };
        if decided.has_whole_block() || !self.publication(slot).block_handovers.insert(from) {
            return;
        }

        // The signature is cheap to check, and the block isn't.
        let message = DutyMessage::Block(Arc::clone(&decided));
        let blinded = true;
        if self.is_signed_by_proposer(duty, &message, &signature)
            && let Ok(block) = Proposal::read(&self.spec, decided.fork, blinded, contents)
            && block.header == decided.header
        {
            self.send_to_beacon_nodes(
                now,
                duty,
                SignedDuty::Block(Arc::new(block), signature),
                out,
            );
            self.handle_signed_block(now, slot, out);
        } else {
            let reason = format!("handed over an invalid block for {duty}");
            out.push(Output::Report(DutyEvent::Misbehaved { operator: from, reason }));
        }
    }
}
