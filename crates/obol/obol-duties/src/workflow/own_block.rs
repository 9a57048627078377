//! Decides when to ask our beacon node for a block, and checks the block before we propose it.
//!
//! From Gloas on, an operator only asks if it may have to propose. Operators can share a beacon
//! node, and Prysm only keeps the last payload that it built, so a needless request would displace
//! the leader's payload.

use std::sync::Arc;

use hearth_duties::{BeaconFailure, BeaconRequest, RequestWithDeadline, Round};
use hearth_types::{Duty, DutyKind, Proposal, ProposerDuty, Slot, UnixMillis};

use super::preferences::ProposalPreferences;
use super::{Alarm, Output, Workflow};
use crate::value_checks::{PaymentRules, payment_violation};
use crate::{AgreedValue, Arming, DutyProtocol, Timer};

/// A block waits for requests to builders during this fraction of its slot, half a second on
/// mainnet.
const BUILDER_WAIT_DIVISOR: u64 = 24;

impl<D: DutyProtocol> Workflow<D> {
    fn round_end(&self, duty: Duty, round: Round) -> UnixMillis {
        self.round_deadline(duty, Timer { round, arming: Arming::First })
    }

    /// The time by which a round's leader must have its block to finish that round.
    fn block_needed_by(&self, duty: Duty, round: Round) -> UnixMillis {
        self.round_end(duty, round).saturating_sub(self.pace.time_needed_ms())
    }

    /// How long we may wait for a builder's bid. A later leader that has only asked because the
    /// first one is late can use the rest of the first round.
    fn builder_deadline(&self, duty: Duty) -> UnixMillis {
        let first_leader = self.protocol.first_leader(duty, self.cluster.operators);
        if self.spec.is_gloas(duty.slot) && first_leader != self.cluster.me {
            self.round_end(duty, Round::FIRST)
        } else {
            self.block_needed_by(duty, Round::FIRST)
        }
    }

    /// When a round of a proposal begins, sets an alarm for the time at which its leader is late.
    pub(super) fn watch_leader(&self, duty: Duty, round: Round, out: &mut Vec<Output>) {
        if duty.kind == DutyKind::Proposer && self.spec.is_gloas(duty.slot) {
            let at = self.block_needed_by(duty, round);
            out.push(Output::SetAlarm { at, alarm: Alarm::Recheck(duty) });
        }
    }

    /// Whether this operator needs a block of its own: it leads this round, or it leads the next
    /// one and the current leader is late.
    fn needs_own_block(&self, now: UnixMillis, duty: Duty) -> bool {
        // Before Gloas, a builder's block can only be published by a beacon node that asked for it.
        if !self.spec.is_gloas(duty.slot) {
            return true;
        }

        let Some(active) = self.active_duties.get(&duty) else { return false };
        let Some(agreement) = &active.agreement else { return false };
        if agreement.is_decided() {
            return false;
        }

        // Once a quorum has prepared a block, a later leader probably has to repeat it.
        if active.sent.has_committed {
            return agreement.is_waiting_for_own_value();
        }

        let round = agreement.round();
        if agreement.leader(round) == self.cluster.me {
            return true;
        }

        // The rounds of disconnected leaders are skipped.
        let later_rounds = std::iter::successors(Some(round.next()), |round| Some(round.next()));
        let next_leader = later_rounds
            .take(usize::from(self.cluster.operators))
            .map(|round| agreement.leader(round))
            .find(|leader| !self.disconnected_since.contains_key(leader));
        next_leader == Some(self.cluster.me) && now >= self.block_needed_by(duty, round)
    }

    /// The time until which a block waits for requests to builders that lack their group signature.
    /// Some of Charon's validator clients only sign them when they ask for the block.
    ///
    /// Source: obol-gloas.md 2.7.
    fn builder_requests_awaited_until(&self, slot: Slot) -> Option<UnixMillis> {
        let requests = self.active_duties.get(&Duty { slot, kind: DutyKind::BuilderAuth })?;
        let is_complete = requests.progress.combined_count >= requests.members.len();
        if is_complete || !self.clients.has_others() {
            return None;
        }
        Some(self.spec.slot_start(slot).saturating_add(self.spec.slot_ms() / BUILDER_WAIT_DIVISOR))
    }

    /// Requests a block, once its slot has begun, its RANDAO reveal exists and we need one.
    pub(super) fn ask_for_block(&mut self, now: UnixMillis, slot: Slot, out: &mut Vec<Output>) {
        let duty = Duty { slot, kind: DutyKind::Proposer };
        if !self.needs_own_block(now, duty) {
            return;
        }

        if let Some(at) = self.builder_requests_awaited_until(slot)
            && now < at
        {
            return out.push(Output::SetAlarm { at, alarm: Alarm::Recheck(duty) });
        }

        let builder_deadline = self.builder_deadline(duty);
        let Some(active) = self.active_duties.get_mut(&duty) else { return };
        let Some(randao_reveal) = self.prerequisites.randao_reveals.get(&slot).cloned() else {
            return;
        };
        if active.progress.has_contacted_beacon_node {
            return;
        }
        active.progress.has_contacted_beacon_node = true;
        let until = self.protocol.duty_deadline(&self.spec, duty).unwrap_or(active.due);

        // Builders are only asked if they would pay the current fee recipient.
        let proposer =
            self.schedule.proposer(slot).and_then(|duty| self.cluster.validators.get(&duty.pubkey));
        let builders_know_recipient = if self.spec.is_gloas(slot) {
            // The fee recipient may have changed since the proposer preferences were signed.
            let recipient_in_preferences = self
                .prerequisites
                .preferences
                .get(&slot)
                .and_then(ProposalPreferences::fee_recipient);
            recipient_in_preferences.is_none()
                || proposer.is_some_and(|keys| keys.fee_recipient == recipient_in_preferences)
        } else {
            proposer.is_some_and(|keys| keys.builders_notified(self.spec.epoch_of(slot)))
        };

        // After an error, or without time to wait for a bid, we only ask for a locally built block.
        let asks_builders = active.progress.fetch_error.is_none()
            && now < builder_deadline
            && self.accepts_builder_blocks
            && self.builders_have_support
            && builders_know_recipient;
        let mut builders_until = None;
        let mut builders = Vec::new();
        if asks_builders {
            builders_until = Some(builder_deadline);
            builders = self.authenticated_builders(slot);
        }
        let query = BeaconRequest::Block { slot, randao_reveal, builders_until, builders };
        out.push(Output::SendBeaconRequest(RequestWithDeadline { query, until }));
    }

    /// Checks the block that our beacon node has produced, and proposes it.
    pub(super) fn propose_block(
        &mut self,
        now: UnixMillis,
        slot: Slot,
        proposal: Result<Arc<Proposal>, BeaconFailure>,
        out: &mut Vec<Output>,
    ) {
        let duty = Duty { slot, kind: DutyKind::Proposer };
        let Some(proposer) = self.schedule.proposer(slot).copied() else { return };
        if !self.active_duties.contains_key(&duty) {
            return;
        }

        let is_from_builder = proposal.as_ref().is_ok_and(|proposal| proposal.is_from_builder());
        match proposal.and_then(|proposal| self.check_own_block(slot, &proposer, proposal)) {
            Ok(block) => {
                let value = AgreedValue::Block(proposer.pubkey, self.hold_own_block(duty, block));
                self.propose(now, duty, &value, out);
            }
            Err(failure) => {
                // If we rejected a builder's block, we can still get a local one. Clearing
                // this flag lets the call below ask once more, without builders.
                if let Some(active) = self.active_duties.get_mut(&duty)
                    && is_from_builder
                    && active.progress.fetch_error.is_none()
                {
                    active.progress.has_contacted_beacon_node = false;
                }
                self.record_fetch_error(duty, "block", failure, out);
                self.ask_for_block(now, slot, out);
            }
        }
    }

    /// Checks a block from our own beacon node, and returns it if we may propose it.
    fn check_own_block(
        &self,
        slot: Slot,
        proposer: &ProposerDuty,
        proposal: Arc<Proposal>,
    ) -> Result<Arc<Proposal>, BeaconFailure> {
        let header = proposal.header;
        if header.slot != slot || header.proposer_index != proposer.validator_index {
            return Err(BeaconFailure::Unusable("the block has another slot or proposer".into()));
        }

        let value = AgreedValue::Block(proposer.pubkey, Arc::clone(&proposal));

        // Other operators' blocks may still pay the previous fee recipient, but ours may not.
        let rules = PaymentRules { allows_previous_recipient: false, ..self.payment_rules(slot) };
        match payment_violation(&self.spec, &self.cluster, rules, &value) {
            Some(violation) => Err(BeaconFailure::Unusable(violation)),
            None => Ok(proposal),
        }
    }
}
