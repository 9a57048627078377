//! Signs sync committee messages, which vote for the head of the chain.
//!
//! A cluster with many sync committee members first lets the slot's attestation finish, because
//! that is more urgent.

use hearth_duties::{BeaconFailure, DutyMessage};
use hearth_types::{Duty, Root, Slot, UnixMillis};

use super::{Alarm, Output, Workflow};
use crate::DutyProtocol;

/// Up to this many sync committee members can sign straight away without delaying an attestation.
/// Each signature takes about a millisecond.
const MAX_MEMBERS_WITHOUT_WAIT: usize = 4;
/// Larger groups wait for the attestation, but for at most a twelfth of a slot, because aggregators
/// need the messages after a quarter of a slot.
const MAX_WAIT_DIVISOR: u64 = 12;

impl<D: DutyProtocol> Workflow<D> {
    /// Handles the beacon node's response with the head root. Only the first root is used.
    pub(super) fn handle_head_root(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        root: Result<Root, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty::sync_message(slot);
        match root {
            Ok(root) => {
                if let Some(active) = self.active_duties.get_mut(&duty) {
                    active.own_head.get_or_insert(root);
                }
                self.sign_sync_messages(now, slot, out);
            }
            Err(failure) => self.record_fetch_error(duty, "head of the chain", failure, out),
        }
    }

    /// Asks the signer for the slot's sync committee messages. Does nothing if that has already
    /// happened or the head isn't known yet, and sets an alarm instead if the messages must wait
    /// for the attestation.
    pub(super) fn sign_sync_messages(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        out: &mut Vec<Output>,
    ) {
        let attestation = self.active_duties.get(&Duty::attester(slot));
        let is_attesting = attestation.is_some_and(|active| active.progress.accepted_count == 0);

        let duty = Duty::sync_message(slot);
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        if active.progress.knows_what_to_sign {
            return;
        }
        let Some(beacon_block_root) = active.own_head else { return };

        let wait_until = active.due.saturating_add(self.spec.slot_ms() / MAX_WAIT_DIVISOR);
        let would_delay_attestation =
            is_attesting && active.members.len() > MAX_MEMBERS_WITHOUT_WAIT;
        if would_delay_attestation && now < wait_until {
            out.push(Output::SetAlarm { at: wait_until, alarm: Alarm::Recheck(duty) });
            return;
        }

        active.progress.knows_what_to_sign = true;
        let message_for =
            |validator_index| DutyMessage::SyncMessage { slot, beacon_block_root, validator_index };
        let messages = active
            .members
            .iter()
            .map(|(member, index)| (member.validator, message_for(*index)))
            .collect();
        self.ask_signer(duty, messages, None, out);
    }
}
