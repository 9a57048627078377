//! Tracks which of the cluster's validators have a duty in which slot, and decides what to ask the
//! beacon nodes to keep that up to date.
//!
//! Duties are fetched for a whole epoch at a time, in four lists: attesters, sync committee
//! members, proposers and, from the Gloas fork on, payload attesters. Validators are identified by
//! their *group public key*, which is the validator's BLS key.
//!
//! After Izar the chain knows another key, and there are no sync committees. A duty then only counts
//! if it has the index and the key of an [`IzarKey`] for its epoch.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{
    AttesterDuty, ChainSpec, Epoch, ProposerDuty, PtcDuty, Slot, SyncDuty, ValidatorIndex,
    ValidatorPubkey,
};

use crate::{BeaconRequest, BeaconResponse, IzarKey, IzarKeys, ValidatorRecord};

/// Attesters of one slot, by group public key.
pub type SlotAttesters = BTreeMap<ValidatorPubkey, AttesterDuty>;

/// Members of the sync committee, by group public key.
pub(crate) type SyncMembers = BTreeMap<ValidatorPubkey, SyncDuty>;

/// Number of epochs whose duties are stored. Source: obol-duties.md 2.4.
const EPOCHS_KEPT: u64 = 3;

/// A kind of duty that is requested for each epoch.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum DutyList {
    Attesters,
    SyncMembers,
    Proposers,
    /// Members of the payload timeliness committee, from Gloas on.
    PayloadAttesters,
}

impl DutyList {
    const ALL: [Self; 4] =
        [Self::Attesters, Self::SyncMembers, Self::Proposers, Self::PayloadAttesters];
}

/// Our validators and their duties, as beacon nodes reported them.
#[derive(Debug, Default)]
pub struct Schedule {
    /// The indexes of our validators that exist on the chain. Inactive ones are included, because
    /// the chain only assigns duties to active ones anyway, and this way we learn of a new
    /// validator's first duty in time even if its reported status lags.
    validator_indexes: BTreeMap<ValidatorPubkey, ValidatorIndex>,
    izar_keys: IzarKeys,
    /// The epoch of the current slot.
    epoch: Epoch,
    /// Our active validators, each with its exit epoch if it has one.
    active_exit_epochs: BTreeMap<ValidatorPubkey, Option<Epoch>>,
    /// The epoch in which we last received the validators' indexes and states.
    validators_fetched_in: Option<Epoch>,
    /// The lists of duties that a beacon node has sent.
    received_lists: BTreeSet<(Epoch, DutyList)>,
    /// Epochs whose attester duties left out an active validator, and must be requested again.
    incomplete_attester_epochs: BTreeSet<Epoch>,
    /// The lists that have already been requested in the current slot.
    requested_this_slot: BTreeSet<(Epoch, DutyList)>,
    /// Whether requests about the next epoch are waiting for the current slot's proposal.
    is_waiting_for_proposal: bool,
    attesters: BTreeMap<Slot, SlotAttesters>,
    /// Our sync committee members in each epoch.
    members: BTreeMap<Epoch, SyncMembers>,
    proposers: BTreeMap<Slot, ProposerDuty>,
    /// Our validators with a payload attestation duty in each slot.
    payload_attesters_by_slot: BTreeMap<Slot, BTreeMap<ValidatorPubkey, ValidatorIndex>>,
}

impl Schedule {
    /// Moves on to `slot`, and returns the requests to send at its start: everything that we don't
    /// know yet about this epoch, and those of [`Self::look_ahead`]. A failed request is repeated
    /// in the next slot.
    ///
    /// If one of our validators proposes in this slot, its block goes first. The caller then calls
    /// [`Self::look_ahead`] once the proposal is over.
    pub fn start_slot<V>(
        &mut self,
        spec: &ChainSpec,
        validators: &BTreeMap<ValidatorPubkey, V>,
        slot: Slot,
    ) -> Vec<BeaconRequest> {
        let epoch = spec.epoch_of(slot);
        self.forget_before(spec, epoch.saturating_sub(EPOCHS_KEPT - 1));
        self.epoch = epoch;
        self.requested_this_slot.clear();
        self.is_waiting_for_proposal = self.proposer(slot).is_some();

        let mut requests = Vec::new();
        if self.validators_fetched_in != Some(epoch) {
            // Before Fulu, an epoch's proposers can change until it begins, so fetch them again.
            self.received_lists.remove(&(epoch, DutyList::Proposers));
            requests
                .push(BeaconRequest::Validators { pubkeys: validators.keys().copied().collect() });
        }

        // After Izar, a list without our validators may be right, so it's only confirmed once.
        if slot == spec.first_slot(epoch) && spec.is_izar(slot) {
            self.received_lists.remove(&(epoch, DutyList::Attesters));
        }

        // Prysm can list the wrong proposers for the next epoch while it imports this one's first
        // block, so we ask again once the epoch is under way.
        if slot == spec.first_slot(epoch).saturating_add(spec.slots_per_epoch() / 4) {
            self.received_lists.remove(&(epoch.next(), DutyList::Proposers));
        }

        requests.extend(self.request_missing(spec, epoch, &DutyList::ALL));
        if !self.is_waiting_for_proposal {
            requests.extend(self.look_ahead(spec, slot));
        }
        requests
    }

    /// Returns the requests about the next epoch that are due in the current `slot`, and haven't
    /// been sent in it.
    ///
    /// The next epoch's duties are needed in the last slot, because selection proofs are signed
    /// once their duties are known, and validator clients ask for them at the start of their slot.
    /// Two lists are requested another slot earlier: the sync committee, because it already signs
    /// in the last slot before its epoch, and the attesters, because a beacon node needs two slots
    /// to find peers for a subnet subscription.
    pub fn look_ahead(&mut self, spec: &ChainSpec, slot: Slot) -> Vec<BeaconRequest> {
        self.is_waiting_for_proposal = false;

        let mut lists = Vec::new();
        if spec.ends_epoch(slot.next()) || spec.ends_epoch(slot) {
            lists.extend([DutyList::Attesters, DutyList::SyncMembers]);
        }
        if spec.ends_epoch(slot) {
            lists.push(DutyList::Proposers);
            // The first payload committees are only drawn at the Gloas fork itself.
            if spec.is_gloas(slot) {
                lists.push(DutyList::PayloadAttesters);
            }
        }

        let epoch = spec.epoch_of(slot);
        let mut requests = self.request_missing(spec, epoch.next(), &lists);
        requests.extend(self.request_next_proposers(spec, epoch));
        requests
    }

    /// Requests the next epoch's proposers if they are missing. They are only needed from Gloas on,
    /// when proposers publish their preferences one epoch ahead.
    fn request_next_proposers(&mut self, spec: &ChainSpec, epoch: Epoch) -> Vec<BeaconRequest> {
        if self.is_waiting_for_proposal || !spec.is_gloas(spec.first_slot(epoch.next())) {
            return Vec::new();
        }
        self.request_missing(spec, epoch.next(), &[DutyList::Proposers])
    }

    /// Updates our validators from the chain's `records`, and returns the duty requests that their
    /// indexes make possible. A validator that the records omit stays known, and a slashed one is
    /// removed.
    pub fn update_validators<V>(
        &mut self,
        spec: &ChainSpec,
        validators: &BTreeMap<ValidatorPubkey, V>,
        epoch: Epoch,
        records: &[ValidatorRecord],
    ) -> Vec<BeaconRequest> {
        let ours = || records.iter().filter(|record| validators.contains_key(&record.pubkey));
        let mut indexes = self.validator_indexes.clone();
        indexes.retain(|validator, _| validators.contains_key(validator));

        // A validator's index never changes. If we already have duties under an index, it's the
        // correct one, so we ignore a record that gives another.
        let scheduled: BTreeSet<_> = self.attesters.values().flat_map(BTreeMap::keys).collect();
        let unscheduled = ours().filter(|record| !scheduled.contains(&record.pubkey));
        indexes.extend(unscheduled.map(|record| (record.pubkey, record.index)));
        indexes.extend(self.izar_keys.iter().map(|key| (key.validator, key.index)));
        for slashed in ours().filter(|record| record.slashed) {
            indexes.remove(&slashed.pubkey);
        }

        if indexes != self.validator_indexes {
            self.reset_for_validators(indexes);
        }

        let active = ours().filter(|record| record.active && !record.slashed);
        self.active_exit_epochs = active.map(|record| (record.pubkey, record.exit_epoch)).collect();
        self.validators_fetched_in = Some(epoch);

        let mut requests = self.request_missing(spec, epoch, &DutyList::ALL);
        requests.extend(self.request_next_proposers(spec, epoch));
        requests
    }

    /// Sets the keys for Izar, and returns the duty requests that they make possible.
    pub fn set_izar_keys(&mut self, spec: &ChainSpec, keys: IzarKeys) -> Vec<BeaconRequest> {
        if keys == self.izar_keys {
            return Vec::new();
        }

        // The chain can no longer tell a node without stored indexes which validators are ours.
        self.validator_indexes.extend(keys.iter().map(|key| (key.validator, key.index)));
        self.izar_keys = keys;
        self.refetch_validators();

        let is_before_izar = |(epoch, _): &(Epoch, DutyList)| spec.has_bls_duties_in(*epoch);
        self.received_lists.retain(is_before_izar);
        self.requested_this_slot.retain(is_before_izar);
        if spec.has_bls_duties_in(self.epoch) {
            return Vec::new();
        }
        self.request_missing(spec, self.epoch, &DutyList::ALL)
    }

    /// The key that a validator signs with in an epoch from Izar on.
    pub fn izar_key(&self, validator: &ValidatorPubkey, epoch: Epoch) -> Option<&IzarKey> {
        self.izar_keys_in(epoch).find(|key| key.validator == *validator)
    }

    fn izar_keys_in(&self, epoch: Epoch) -> impl Iterator<Item = &IzarKey> {
        self.izar_keys.iter().filter(move |key| key.epochs.contains(&epoch))
    }

    /// Whether any of our validators has a key to sign with in `epoch`.
    pub fn can_sign_in(&self, spec: &ChainSpec, epoch: Epoch) -> bool {
        spec.has_bls_duties_in(epoch)
            || (spec.has_duties_in(epoch) && self.izar_keys_in(epoch).next().is_some())
    }

    /// The group public key of the validator that a duty of `epoch` names, if it's one of ours.
    fn own_validator(
        &self,
        spec: &ChainSpec,
        epoch: Epoch,
        key_on_chain: ValidatorPubkey,
        index: ValidatorIndex,
    ) -> Option<ValidatorPubkey> {
        let mut validator = key_on_chain;
        if !spec.has_bls_duties_in(epoch) {
            let mut keys = self.izar_keys_in(epoch);
            validator = keys.find(|ours| ours.key.request_key() == key_on_chain)?.validator;
        }

        if self.index_of(&validator) == Some(index) { Some(validator) } else { None }
    }

    /// The duties of our validators in `epoch`, under their group public keys.
    fn own_duties(
        &self,
        spec: &ChainSpec,
        epoch: Epoch,
        duties: &[ProposerDuty],
    ) -> Vec<ProposerDuty> {
        let in_epoch = duties.iter().filter(|duty| spec.epoch_of(duty.slot) == epoch);
        in_epoch
            .filter_map(|duty| {
                let pubkey = self.own_validator(spec, epoch, duty.pubkey, duty.validator_index)?;
                Some(ProposerDuty { pubkey, ..*duty })
            })
            .collect()
    }

    /// Switches to a new set of validators. The duties that we have don't cover a new validator, so
    /// everything is requested again.
    fn reset_for_validators(&mut self, indexes: BTreeMap<ValidatorPubkey, ValidatorIndex>) {
        self.received_lists.clear();
        self.requested_this_slot.clear();
        self.members.clear();
        self.payload_attesters_by_slot.clear();

        for slot_duties in self.attesters.values_mut() {
            slot_duties.retain(|key, _| indexes.contains_key(key));
        }
        self.attesters.retain(|_, slot_duties| !slot_duties.is_empty());
        self.proposers.retain(|_, duty| indexes.contains_key(&duty.pubkey));
        self.validator_indexes = indexes;
    }

    /// Stores the duties in a response of the beacon nodes, if it has any.
    pub fn store_duties(&mut self, spec: &ChainSpec, response: &BeaconResponse) {
        match response {
            BeaconResponse::AttesterDuties { epoch, duties: Ok(duties) } => {
                self.update_attesters(spec, *epoch, duties)
            }
            BeaconResponse::SyncDuties { epoch, duties: Ok(duties) } => {
                self.update_sync_members(*epoch, duties.clone())
            }
            BeaconResponse::ProposerDuties { epoch, duties: Ok(duties) } => {
                self.update_proposers(spec, *epoch, duties)
            }
            BeaconResponse::PayloadDuties { epoch, duties: Ok(duties) } => {
                self.update_payload_duties(spec, *epoch, duties)
            }
            _ => {}
        }
    }

    /// Stores the attesters of an epoch. Ignores unknown validators and other epochs. If a
    /// validator already has a duty in the epoch, it keeps that one, because a replacement could
    /// make it attest twice.
    fn update_attesters(&mut self, spec: &ChainSpec, epoch: Epoch, duties: &[AttesterDuty]) {
        let epoch_slots = spec.first_slot(epoch)..spec.first_slot(epoch.next());
        let mut scheduled: BTreeSet<ValidatorPubkey> = self
            .attesters
            .range(epoch_slots.clone())
            .flat_map(|(_, slot_duties)| slot_duties.keys())
            .copied()
            .collect();
        for duty in duties {
            let Some(pubkey) = self.own_validator(spec, epoch, duty.pubkey, duty.validator_index)
            else {
                continue;
            };

            let is_first_duty = epoch_slots.contains(&duty.slot) && scheduled.insert(pubkey);
            if is_first_duty {
                let duty = AttesterDuty { pubkey, ..*duty };
                self.attesters.entry(duty.slot).or_default().insert(pubkey, duty);
            }
        }

        self.received_lists.insert((epoch, DutyList::Attesters));

        // Before Izar, every active validator attests once per epoch, so an incomplete response is
        // requested again.
        let is_incomplete = self.active_exit_epochs.iter().any(|(validator, exit_epoch)| {
            let must_attest = exit_epoch.is_none_or(|exit_epoch| epoch < exit_epoch);
            must_attest && !scheduled.contains(validator)
        });
        if is_incomplete && spec.has_bls_duties_in(epoch) {
            self.incomplete_attester_epochs.insert(epoch);
        } else {
            self.incomplete_attester_epochs.remove(&epoch);
        }
    }

    /// Stores the members of an epoch's sync committee. Ignores unknown validators.
    fn update_sync_members(&mut self, epoch: Epoch, duties: Vec<SyncDuty>) {
        let ours = duties
            .into_iter()
            .filter(|duty| self.validator_indexes.get(&duty.pubkey) == Some(&duty.validator_index));
        let members = ours.map(|duty| (duty.pubkey, duty)).collect();
        self.members.insert(epoch, members);
        self.received_lists.insert((epoch, DutyList::SyncMembers));
    }

    /// Replaces the proposers of an epoch. Ignores unknown validators and other epochs.
    fn update_proposers(&mut self, spec: &ChainSpec, epoch: Epoch, duties: &[ProposerDuty]) {
        self.proposers.retain(|slot, _| spec.epoch_of(*slot) != epoch);
        let ours = self.own_duties(spec, epoch, duties);
        self.proposers.extend(ours.into_iter().map(|duty| (duty.slot, duty)));
        self.received_lists.insert((epoch, DutyList::Proposers));
    }

    /// Makes the next slot request the validators again. Call this when the set of validators has
    /// changed.
    pub const fn refetch_validators(&mut self) {
        self.validators_fetched_in = None;
    }

    /// Makes the next slot request the proposers again. The known ones stay in use until the
    /// response arrives.
    pub fn refetch_proposers(&mut self) {
        self.received_lists.retain(|(_, list)| *list != DutyList::Proposers);
    }

    /// Stores the payload attestation duties of an epoch. Ignores unknown validators and other
    /// epochs.
    fn update_payload_duties(&mut self, spec: &ChainSpec, epoch: Epoch, duties: &[PtcDuty]) {
        self.payload_attesters_by_slot.retain(|slot, _| spec.epoch_of(*slot) != epoch);
        for PtcDuty { pubkey, validator_index, slot } in self.own_duties(spec, epoch, duties) {
            self.payload_attesters_by_slot.entry(slot).or_default().insert(pubkey, validator_index);
        }

        self.received_lists.insert((epoch, DutyList::PayloadAttesters));
    }

    /// Validators with a payload attestation duty in `slot`; `None` if there are none.
    pub fn payload_attesters(
        &self,
        slot: Slot,
    ) -> Option<&BTreeMap<ValidatorPubkey, ValidatorIndex>> {
        self.payload_attesters_by_slot.get(&slot)
    }

    /// Attesters of `slot`; `None` if there are none.
    pub fn attesters(&self, slot: Slot) -> Option<&SlotAttesters> {
        self.attesters.get(&slot)
    }

    /// The slot of `epoch` in which a validator attests, if it is known.
    pub fn attestation_slot(
        &self,
        spec: &ChainSpec,
        validator: &ValidatorPubkey,
        epoch: Epoch,
    ) -> Option<Slot> {
        let epoch_slots = spec.first_slot(epoch)..spec.first_slot(epoch.next());
        let mut slots = self.attesters.range(epoch_slots);
        slots.find(|(_, slot_duties)| slot_duties.contains_key(validator)).map(|(slot, _)| *slot)
    }

    /// Validators with a sync committee message in `slot`; `None` if there are none.
    ///
    /// The messages of a slot go into the next slot's block, so the committee of that block counts.
    /// Source: consensus-specs, altair/validator.md, "Sync committee messages".
    pub fn sync_members(&self, spec: &ChainSpec, slot: Slot) -> Option<&SyncMembers> {
        self.members.get(&spec.epoch_of(slot.next())).filter(|members| !members.is_empty())
    }

    /// Proposer of `slot`; `None` if it is not in this cluster.
    pub fn proposer(&self, slot: Slot) -> Option<&ProposerDuty> {
        self.proposers.get(&slot)
    }

    /// Slots from `slot` on in which validators of the cluster attest.
    pub fn attester_slots_from(&self, slot: Slot) -> impl Iterator<Item = Slot> + '_ {
        self.attesters.range(slot..).map(|(slot, _)| *slot)
    }

    /// Slots from `slot` on in which a validator of the cluster proposes.
    pub fn proposals_from(&self, slot: Slot) -> impl Iterator<Item = Slot> + '_ {
        self.proposers.range(slot..).map(|(slot, _)| *slot)
    }

    /// Whether the attesters of `epoch` are known.
    pub fn has_attester_duties(&self, epoch: Epoch) -> bool {
        self.received_lists.contains(&(epoch, DutyList::Attesters))
    }

    /// The index of a validator, if it exists on the chain.
    pub fn index_of(&self, validator: &ValidatorPubkey) -> Option<ValidatorIndex> {
        self.validator_indexes.get(validator).copied()
    }

    /// Returns a request for each of these lists that we still need and haven't requested in this
    /// slot, and marks it as requested.
    fn request_missing(
        &mut self,
        spec: &ChainSpec,
        epoch: Epoch,
        lists: &[DutyList],
    ) -> Vec<BeaconRequest> {
        // Izar draws its first duties at the fork itself.
        let is_drawn = spec.has_bls_duties_in(epoch) || !spec.has_bls_duties_in(self.epoch);
        if self.validator_indexes.is_empty() || !self.can_sign_in(spec, epoch) || !is_drawn {
            return Vec::new();
        }

        let mut requests = Vec::new();
        for &list in lists {
            let exists = match list {
                DutyList::Attesters | DutyList::Proposers => true,
                DutyList::SyncMembers => spec.has_bls_duties_in(epoch),
                DutyList::PayloadAttesters => spec.is_gloas(spec.first_slot(epoch)),
            };
            if !exists {
                continue;
            }

            let is_incomplete =
                list == DutyList::Attesters && self.incomplete_attester_epochs.contains(&epoch);
            if self.received_lists.contains(&(epoch, list)) && !is_incomplete {
                continue;
            }

            let is_first_request = self.requested_this_slot.insert((epoch, list));
            if is_first_request {
                requests.push(self.request_for(epoch, list));
            }
        }
        requests
    }

    fn request_for(&self, epoch: Epoch, list: DutyList) -> BeaconRequest {
        let validators = || self.validator_indexes.values().copied().collect();
        match list {
            DutyList::Attesters => {
                BeaconRequest::AttesterDuties { epoch, validators: validators() }
            }
            DutyList::SyncMembers => BeaconRequest::SyncDuties { epoch, validators: validators() },
            DutyList::Proposers => BeaconRequest::ProposerDuties { epoch },
            DutyList::PayloadAttesters => {
                BeaconRequest::PayloadDuties { epoch, validators: validators() }
            }
        }
    }

    fn forget_before(&mut self, spec: &ChainSpec, epoch: Epoch) {
        let first = spec.first_slot(epoch);
        self.attesters = self.attesters.split_off(&first);
        self.proposers = self.proposers.split_off(&first);
        self.members = self.members.split_off(&epoch);
        self.payload_attesters_by_slot = self.payload_attesters_by_slot.split_off(&first);
        self.received_lists.retain(|(list_epoch, _)| *list_epoch >= epoch);
        self.incomplete_attester_epochs = self.incomplete_attester_epochs.split_off(&epoch);
    }
}

/// Whether a node that is online from epoch `since` on receives the selection proofs of `epoch`.
/// Peers send them once and ahead of time, so a node that starts in epoch 10 can only count on
/// those of epoch 12 and later.
pub fn was_online_for_proofs(since: Epoch, epoch: Epoch) -> bool {
    epoch > since.saturating_add(1)
}

#[cfg(test)]
mod izar_tests;
