//! The state of a duty in progress, and how a duty begins and expires. A *duty* is one task in one
//! slot, such as attesting, for all of the cluster's validators that have it.
//!
//! A duty's *members* are the validators that have it, with one entry for each sync subcommittee or
//! builder where it has several. A *selection* is the duty of signing selection proofs, which
//! decide ahead of time which validators aggregate.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_duties::{DutyMessage, SlotAttesters};
use hearth_qbft::Config;
use hearth_types::{
    AttestationData, Duty, DutyKind, Epoch, OperatorIndex, Proposal, ProposerPreferences, Root,
    ShareIndex, Slot, UnixMillis, ValidatorIndex, ValidatorPubkey, ValidatorSignature,
};

use super::block_form::OwnBlock;
use super::catch_up::SentMessages;
use super::contents::ContentsExchange;
use super::proposal_check::{ChainView, PendingPrepare};
use super::{Alarm, MAX_BEGUN_DUTIES, Output, Workflow};
use crate::agree::{Agreement, needs_consensus};
use crate::collect::Collection;
use crate::duty_progress::DutyProgress;
use crate::message::DutyMember;
use crate::parts::PartCollection;
use crate::{Cluster, DutyProtocol, PartialSet};

/// How long an aggregation duty waits for more selection proofs after the latest ones were
/// completed. Some validator clients sign them just before the duty is due, and send those of each
/// sync subcommittee separately.
const PROOF_WAIT_MS: u64 = 500;

/// An attestation's result is reported a twelfth of a slot before the next attestation is due,
/// because storing and showing it takes time.
/// With 12-second slots, that's 11 seconds after it was due.
const RESULT_LEAD_DIVISOR: u64 = 12;

/// A duty that has no deadline in the protocol expires after this many slots.
const FALLBACK_DEADLINE_SLOTS: u64 = 3;

/// A duty in progress.
#[derive(Debug)]
pub(super) struct ActiveDuty {
    /// Members with their validator index.
    pub(super) members: BTreeMap<DutyMember, ValidatorIndex>,
    /// Each validator's attester duty, which names its committee. Empty unless the duty is about
    /// attestations.
    pub(super) attester_duties: SlotAttesters,
    /// When the duty was due, or when it began if that was earlier.
    pub(super) due: UnixMillis,
    /// The consensus instance. `None` for duties that need none, because their messages follow from
    /// the chain and can't be slashed.
    pub(super) agreement: Option<Agreement>,
    /// The attestation data from our own beacon nodes, which proposals are compared with.
    pub(super) own_chain_view: ChainView,
    /// From Izar on, the leaders that have proposed each attestation.
    pub(super) leaders_by_data: BTreeMap<AttestationData, BTreeSet<OperatorIndex>>,
    /// Head that our own value builds on or attests to.
    pub(super) own_head: Option<Root>,
    /// For a payload attestation, the payload status that we propose, as our beacon node reported
    /// it.
    pub(super) own_payload_status: Option<crate::PayloadVote>,
    /// From Izar on, the preferences that this operator wants.
    pub(super) own_preferences: Option<ProposerPreferences>,
    /// Attestation data that the operators agreed on.
    pub(super) agreed_attestation_data: Option<AttestationData>,
    /// The block from our own beacon node, from Gloas on.
    pub(super) own_block: Option<OwnBlock>,
    /// The block that the operators agreed on. We prefer it to the copy that comes with a peer's
    /// partial signature, because a block's signature doesn't cover its blobs and some other parts,
    /// which the peer could have changed.
    pub(super) block: Option<Arc<Proposal>>,
    /// For the envelope of a block in Charon's form, the exchange of its contents. They only get
    /// into `block` once they have passed our checks.
    pub(super) exchange: Option<ContentsExchange>,
    /// The block that we submitted, with its signature. It may have been submitted before we knew
    /// the decision.
    pub(super) submitted_block: Option<(Arc<Proposal>, ValidatorSignature)>,
    /// When the latest proposal of a leader arrived.
    pub(super) proposal_received_at: Option<UnixMillis>,
    /// Our PREPARE vote for the leader's proposal, while the proposal is being checked.
    pub(super) pending_prepare: Option<PendingPrepare>,
    /// Messages that our signer was asked to sign.
    pub(super) being_signed: Vec<(ValidatorPubkey, DutyMessage)>,
    /// The partial signatures from all operators.
    pub(super) collection: Collection,
    /// What takes their place from Izar on.
    pub(super) parts: PartCollection,
    /// When partial signatures were last combined into group signatures.
    pub(super) last_combined_at: Option<UnixMillis>,
    /// What we have sent, for peers that connect while the duty is open.
    pub(super) sent: SentMessages,
    pub(super) progress: DutyProgress,
}

/// Whether the group signature is submitted to a beacon node. Other signatures only prepare later
/// duties.
pub(super) const fn needs_submission(kind: DutyKind) -> bool {
    use DutyKind as Kind;
    matches!(
        kind,
        Kind::Proposer
            | Kind::Payload
            | Kind::ProposerPreferences
            | Kind::Attester
            | Kind::Aggregator
            | Kind::PayloadAttestation
            | Kind::SyncMessage
            | Kind::SyncContribution
    )
}

impl ActiveDuty {
    /// The shares that have sent a partial signature or parts.
    pub(super) fn signers(&self) -> BTreeSet<ShareIndex> {
        &self.collection.signers() | &self.parts.senders()
    }

    /// The first member and its validator index, for duties that only have one validator.
    pub(super) fn first_member(&self) -> Option<(DutyMember, ValidatorIndex)> {
        self.members.first_key_value().map(|(member, index)| (*member, *index))
    }
}

/// For a selection duty, returns the aggregation duty that it prepares. Its selection proofs decide
/// which validators perform that duty.
pub(super) const fn aggregation_prepared_by(kind: DutyKind) -> Option<DutyKind> {
    match kind {
        DutyKind::PrepareAggregator => Some(DutyKind::Aggregator),
        DutyKind::PrepareSyncContribution => Some(DutyKind::SyncContribution),
        _ => None,
    }
}

impl<D: DutyProtocol> Workflow<D> {
    /// The members that have a duty, with their validator indexes. Empty if there are none, or if
    /// we don't know them yet.
    pub(super) fn duty_members(&self, duty: Duty) -> BTreeMap<DutyMember, ValidatorIndex> {
        let slot = duty.slot;
        match duty.kind {
            DutyKind::Attester | DutyKind::PrepareAggregator => {
                let Some(attesters) = self.schedule.attesters(slot) else { return BTreeMap::new() };
                attesters
                    .iter()
                    .map(|(key, duty)| (DutyMember::from_validator(*key), duty.validator_index))
                    .collect()
            }
            DutyKind::Proposer | DutyKind::Randao => self.proposer_as_member(slot),
            DutyKind::Payload => {
                let has_payload = self
                    .agreed_block(slot)
                    .is_some_and(|it| it.payload.is_some() || it.content_digests().is_some());
                if has_payload { self.proposer_as_member(slot) } else { BTreeMap::new() }
            }
            DutyKind::PayloadAttestation => {
                let Some(attesters) = self.schedule.payload_attesters(slot) else {
                    return BTreeMap::new();
                };
                attesters
                    .iter()
                    .map(|(key, index)| (DutyMember::from_validator(*key), *index))
                    .collect()
            }
            DutyKind::ProposerPreferences => {
                let Some(proposer) = self.schedule.proposer(slot) else { return BTreeMap::new() };
                let keys = self.cluster.validators.get(&proposer.pubkey);
                let has_fee_recipient = keys.is_some_and(|keys| keys.fee_recipient.is_some());
                if has_fee_recipient { self.proposer_as_member(slot) } else { BTreeMap::new() }
            }
            DutyKind::BuilderAuth => {
                let Some(proposer) = self.schedule.proposer(slot) else { return BTreeMap::new() };
                self.builder_auth_messages(slot)
                    .into_iter()
                    .map(|request| {
                        (
                            DutyMember::from_message(proposer.pubkey, &request),
                            proposer.validator_index,
                        )
                    })
                    .collect()
            }
            // Registrations are signed again in every epoch, because an operator that has restarted
            // no longer has the earlier ones, and its peers can't know that.
            DutyKind::BuilderRegistration => {
                let registrations = self.new_registrations(duty);
                self.with_indexes(
                    registrations.iter().map(|message| DutyMember::from_validator(message.pubkey)),
                )
            }
            DutyKind::SyncMessage => {
                let Some(members) = self.schedule.sync_members(&self.spec, slot) else {
                    return BTreeMap::new();
                };
                members
                    .iter()
                    .map(|(key, duty)| (DutyMember::from_validator(*key), duty.validator_index))
                    .collect()
            }
            DutyKind::PrepareSyncContribution => self.sync_subcommittee_members(slot),
            DutyKind::Aggregator => {
                let Some(selected) = self.prerequisites.aggregators.get(&slot) else {
                    return BTreeMap::new();
                };
                self.with_indexes(selected.keys().copied())
            }
            DutyKind::SyncContribution => {
                let Some(selected) = self.prerequisites.sync_aggregators.get(&slot) else {
                    return BTreeMap::new();
                };
                self.with_indexes(selected.keys().copied())
            }
            DutyKind::Signature | DutyKind::Exit | DutyKind::InfoSync => BTreeMap::new(),
        }
    }

    /// The slot's proposer, or nobody if it isn't in this cluster.
    fn proposer_as_member(&self, slot: Slot) -> BTreeMap<DutyMember, ValidatorIndex> {
        let Some(proposer) = self.schedule.proposer(slot) else { return BTreeMap::new() };
        BTreeMap::from([(DutyMember::from_validator(proposer.pubkey), proposer.validator_index)])
    }

    /// One member for each of our validators in each sync subcommittee that it belongs to.
    fn sync_subcommittee_members(&self, slot: Slot) -> BTreeMap<DutyMember, ValidatorIndex> {
        let mut members = BTreeMap::new();
        let Some(sync_duties) = self.schedule.sync_members(&self.spec, slot) else {
            return members;
        };

        let subcommittee_size = self.spec.preset.sync_subcommittee_size().max(1);
        for (key, duty) in sync_duties {
            for place in &duty.places {
                let member =
                    DutyMember { validator: *key, subcommittee: place / subcommittee_size };
                members.insert(member, duty.validator_index);
            }
        }
        members
    }

    /// Looks up the validator index of each member, and leaves out those that have none.
    fn with_indexes(
        &self,
        members: impl Iterator<Item = DutyMember>,
    ) -> BTreeMap<DutyMember, ValidatorIndex> {
        members
            .filter_map(|member| Some((member, self.schedule.index_of(&member.validator)?)))
            .collect()
    }

    /// The block that the operators agreed on for a slot, with its payload if we hold it.
    pub fn agreed_block(&self, slot: Slot) -> Option<Arc<Proposal>> {
        let block_of = |kind| self.active_duties.get(&Duty { slot, kind })?.block.clone();
        block_of(DutyKind::Payload).or_else(|| block_of(DutyKind::Proposer))
    }

    /// Begins a duty, if a validator has it and it has not begun before.
    pub(super) fn begin_duty(&mut self, now: UnixMillis, duty: Duty, out: &mut Vec<Output>) {
        let due = self.spec.due(duty);
        // The protocol gives builder registrations no deadline, so we set our own. They take some
        // seconds, because there is one message for each validator.
        let deadline = self.protocol.duty_deadline(&self.spec, duty).unwrap_or_else(|| {
            self.spec.slot_start(duty.slot.saturating_add(FALLBACK_DEADLINE_SLOTS))
        });

        // The deadline may have passed, because old alarms fire when a computer wakes from sleep.
        if deadline < now || self.begun_duties.contains(&duty) {
            return;
        }

        let members = self.duty_members(duty);
        if members.is_empty() || self.postpone_for_selections(now, duty, out) {
            return;
        }
        self.mark_begun(duty);

        let early = self.inbox.take(&self.spec, &self.cluster, duty);
        let mut agreement = None;
        let mut steps = Vec::new();
        if needs_consensus(&self.spec, duty) {
            let Cluster { me, operators, .. } = self.cluster;
            let config =
                Config { me, operators, first_leader: self.protocol.first_leader(duty, operators) };
            let (instance, first_steps) = Agreement::begin(duty, config, early.consensus);
            agreement = Some(instance);
            steps = first_steps;
        }

        let attester_duties = match duty.kind {
            DutyKind::Attester | DutyKind::Aggregator | DutyKind::PrepareAggregator => {
                self.schedule.attesters(duty.slot).cloned().unwrap_or_default()
            }
            _ => SlotAttesters::new(),
        };
        let block =
            if duty.kind == DutyKind::Payload { self.agreed_block(duty.slot) } else { None };
        let mut parts = PartCollection::default();
        if self.spec.is_izar(duty.slot) {
            parts = PartCollection::new(members.keys().map(|member| member.validator));
        }

        let active = ActiveDuty {
            members,
            attester_duties,
            due: due.min(now),
            agreement,
            own_chain_view: ChainView::default(),
            leaders_by_data: BTreeMap::new(),
            own_head: None,
            own_payload_status: None,
            own_preferences: None,
            agreed_attestation_data: None,
            own_block: None,
            block,
            exchange: None,
            submitted_block: None,
            proposal_received_at: None,
            pending_prepare: None,
            being_signed: Vec::new(),
            collection: Collection::new(duty),
            parts,
            last_combined_at: None,
            sent: SentMessages::default(),
            progress: DutyProgress::default(),
        };
        self.active_duties.insert(duty, active);

        self.take_first_step(duty, deadline, out);
        if let Some(at) = self.report_time(duty, due) {
            out.push(Output::SetAlarm { at, alarm: Alarm::ReportResult(duty) });
        }
        out.push(Output::SetAlarm { at: deadline, alarm: Alarm::Expired(duty) });

        // Catch up on the messages that arrived before the duty began.
        self.apply_consensus_steps(now, duty, steps, out);
        for (from, partials) in early.partials {
            let set = PartialSet { duty, partials: partials.into_values().collect() };
            self.receive_partials(now, from, set, out);
        }
        for (from, parts) in early.parts {
            self.receive_parts(now, from, parts, out);
        }
    }

    /// When to report the result of a duty. Returns `None` if it can wait until the duty expires,
    /// which is soon for those kinds.
    pub(super) fn report_time(&self, duty: Duty, due: UnixMillis) -> Option<UnixMillis> {
        let slot_ms = self.spec.slot_ms();
        match duty.kind {
            // Preferences are of no use once the slot has begun, because later bids don't count.
            DutyKind::ProposerPreferences => Some(due),
            DutyKind::Attester => {
                Some(due.saturating_sub(slot_ms / RESULT_LEAD_DIVISOR).saturating_add(slot_ms))
            }
            DutyKind::Aggregator => Some(due.saturating_add(slot_ms)),
            // A selection is reported at the same time as the aggregation that it prepares.
            kind => {
                let aggregation = Duty { kind: aggregation_prepared_by(kind)?, ..duty };
                Some(self.spec.due(aggregation).saturating_add(slot_ms))
            }
        }
    }

    /// Marks a duty as begun, so that it does not begin again.
    pub(super) fn mark_begun(&mut self, duty: Duty) {
        self.begun_duties.insert(duty);
        if self.begun_duties.len() > MAX_BEGUN_DUTIES {
            self.begun_duties.pop_first();
        }
    }

    /// Postpones an aggregation duty if selection proofs are still coming in, since they may select
    /// more of our validators. Returns `true` if it has set an alarm to begin the duty later.
    fn postpone_for_selections(&self, now: UnixMillis, duty: Duty, out: &mut Vec<Output>) -> bool {
        let selects_for_duty = |kind: &DutyKind| aggregation_prepared_by(*kind) == Some(duty.kind);
        let Some(kind) = DutyKind::ALL.into_iter().find(selects_for_duty) else { return false };
        let Some(selection) = self.active_duties.get(&Duty { kind, ..duty }) else { return false };
        let Some(latest_proofs) = selection.last_combined_at else { return false };

        let is_complete = selection.progress.combined_count >= selection.members.len();
        let wait_until = latest_proofs.saturating_add(PROOF_WAIT_MS);
        if is_complete || now >= wait_until {
            return false;
        }

        out.push(Output::SetAlarm { at: wait_until, alarm: Alarm::Due(duty) });
        true
    }

    /// Queues an epoch's selection duties of this `kind`, one for each slot that is still to come.
    /// If the queue was empty, the first one begins now.
    pub(super) fn queue_selections(
        &mut self,
        now: UnixMillis,
        epoch: Epoch,
        kind: DutyKind,
        out: &mut Vec<Output>,
    ) {
        let was_idle = self.selection_queue.is_empty();

        // Sync committee members sign from the last slot before their epoch to the second last slot
        // in it.
        let shift = u64::from(kind == DutyKind::PrepareSyncContribution);
        let epoch_start = self.spec.first_slot(epoch).get();
        let first = epoch_start.saturating_sub(shift);
        let end = epoch_start.saturating_add(self.spec.slots_per_epoch()) - shift;
        for slot in (first..end).map(Slot::new) {
            let duty = Duty { slot, kind };
            if slot >= self.current_slot
                && !self.begun_duties.contains(&duty)
                && !self.selection_queue.contains(&duty)
            {
                self.selection_queue.push_back(duty);
            }
        }

        if was_idle {
            self.begin_next_selection(now, out);
        }
    }

    /// Begins the next selection for which a validator has a duty.
    pub(super) fn begin_next_selection(&mut self, now: UnixMillis, out: &mut Vec<Output>) {
        if self.postpone_for_proposal(now) {
            return;
        }

        while let Some(duty) = self.selection_queue.pop_front() {
            let count_before = self.active_duties.len();
            self.begin_duty(now, duty, out);
            let has_begun = self.active_duties.len() > count_before;
            if has_begun {
                return;
            }
        }
    }

    /// Wraps up a duty that has expired, and drops its state.
    pub(super) fn expire_duty(&mut self, duty: Duty, out: &mut Vec<Output>) {
        if duty.kind == DutyKind::BuilderRegistration {
            self.notify_builders(duty, out);
        }
        if duty.kind == DutyKind::Randao {
            // The RANDAO duty expires at the same time as the proposal. Report the proposal first,
            // because explaining its failure may need this duty's state.
            self.report_result(Duty { kind: DutyKind::Proposer, ..duty }, out);
        }

        self.report_result(duty, out);
        self.store_peer_signatures(duty, out);
        self.active_duties.remove(&duty);
    }
}
