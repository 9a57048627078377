//! Decides which operators ask their beacon nodes for a block, and when.
//!
//! Before Gloas, every operator asks, because a blinded block can only be published through a
//! beacon node that has asked for it. From Gloas on, operators that share a beacon node would
//! displace each other's payload there. So only the first round's leader asks at once. The others
//! *stand by*, and the second round's leader asks once it looks likely to need a block.
//!
//! Source: ADR 43; ssv-network.md 11.1.

use hearth_duties::{BeaconFailure, BeaconRequest, Stage};
use hearth_qbft::{MessageKind, Round};
use hearth_types::{BuilderPreferences, Proposal, SignatureBytes, UnixMillis};

use super::{Context, DutyRunner};
use crate::address::RunnerRole;
use crate::outcome::Outcome;
use crate::timing::{builders_deadline, leader_late_from, standby_round_start};

impl DutyRunner {
    /// Returns the request for our block, or `None` if this operator stands by for now.
    pub(super) fn block_request(
        &mut self,
        randao_reveal: SignatureBytes,
        builders: Vec<BuilderPreferences>,
        context: &mut Context<'_>,
    ) -> Option<BeaconRequest> {
        let Context { spec, config, now, .. } = *context;
        let revealed_at = self.standby_since.take().unwrap_or(now);
        if !self.needs_own_block(revealed_at, context) {
            self.stand_by(revealed_at, context);
            return None;
        }

        self.update_outcomes(context, Outcome::return_to_fetch);
        let deadline = builders_deadline(spec, revealed_at);
        let would_refuse_bids =
            spec.is_gloas(self.id.slot) && self.cutoff_recipient(context).is_none();
        let asks_builders = config.builders && now < deadline && !would_refuse_bids;
        let builders_until = if asks_builders { Some(deadline) } else { None };
        let randao_reveal = randao_reveal.into();
        Some(BeaconRequest::Block { slot: self.id.slot, randao_reveal, builders_until, builders })
    }

    /// Asks for a self-built block if `block` has a builder's bid that we refuse. This happens only
    /// once. Returns whether it has asked.
    pub(super) fn replace_refused_bid(
        &mut self,
        block: &Proposal,
        context: &mut Context<'_>,
    ) -> bool {
        if self.has_replaced_bid || !block.is_from_builder() || self.accepted_decision.is_some() {
            return false;
        }
        let Err(objection) = self.value_facts(context).check_block(context.spec, block) else {
            return false;
        };
        let Some(&randao_reveal) = self.pre_consensus_signatures.values().next() else {
            return false;
        };

        self.has_replaced_bid = true;
        self.report_fetch_failure(BeaconFailure::Unusable(objection.to_string()), context);

        let slot = self.id.slot;
        let query = BeaconRequest::Block {
            slot,
            randao_reveal: randao_reveal.into(),
            builders_until: None,
            builders: Vec::new(),
        };
        let timeout_slots = 1;
        self.request_from_beacon(query, timeout_slots, context);
        true
    }

    /// Ends the standby if the consensus has come to need our block.
    pub(super) fn review_standby(&mut self, context: &Context<'_>) {
        if let Some(revealed_at) = self.standby_since
            && self.needs_own_block(revealed_at, context)
        {
            self.fetch_at = Some(context.now);
        }
    }

    /// Whether only the leaders ask for this duty's data.
    pub(super) fn is_fetched_by_leaders(&self, context: &Context<'_>) -> bool {
        self.id.role == RunnerRole::Proposer && context.spec.is_gloas(self.id.slot)
    }

    /// Whether this operator leads `round`.
    pub(super) fn leads(&self, round: Round, context: &Context<'_>) -> bool {
        let leader = self.consensus.as_ref().map(|consensus| consensus.leader(round));
        leader == context.committee.seats.position(context.committee.me)
    }

    /// Whether the first round's leader has shown that it won't propose, by leaving its round.
    pub(super) fn has_first_leader_left(&self) -> bool {
        self.consensus.as_ref().is_some_and(|consensus| {
            consensus.round_changers().any(|operator| operator == consensus.leader(Round::FIRST))
        })
    }

    /// Takes part in the consensus without a block of our own.
    fn stand_by(&mut self, revealed_at: UnixMillis, context: &mut Context<'_>) {
        let Context { spec, config, now, .. } = *context;
        self.standby_since = Some(revealed_at);
        self.start_without_block_at = Some(standby_round_start(spec, revealed_at));
        self.update_outcomes(context, |outcome| outcome.record_stage(Stage::Agree, None));

        let late_from = leader_late_from(spec, revealed_at, config.builders);
        if now < late_from {
            self.fetch_at = Some(late_from);
        }
    }

    fn needs_own_block(&self, revealed_at: UnixMillis, context: &Context<'_>) -> bool {
        let Context { spec, config, committee, presence, now, .. } = *context;
        if !self.is_fetched_by_leaders(context) {
            return true;
        }
        let Some(consensus) = &self.consensus else { return false };

        // Once a quorum has prepared a block, the next leader proposes that one again. The exception
        // is a quorum of round changes that doesn't name it.
        let is_prepared = consensus.has_sent(MessageKind::Commit);
        let has_quorum_left = consensus.round_changers().count() >= committee.seats.quorum();
        if consensus.has_sent(MessageKind::PrePrepare) || (is_prepared && !has_quorum_left) {
            return false;
        }

        let round = consensus.round();
        if self.leads(round, context) {
            return true;
        }
        if round != Round::FIRST || !self.leads(round.next(), context) {
            return false;
        }

        if self.has_first_leader_left() || self.objection.is_some() {
            return true;
        }
        if consensus.has_sent(MessageKind::Prepare) {
            return false;
        }
        presence.is_silent(&committee.seats, consensus.leader(round), self.id.slot)
            || now >= leader_late_from(spec, revealed_at, config.builders)
    }
}
