//! Searches recent blocks for the attestations of some validators, and decides in which epochs they
//! were silent. Doppelganger protection lets a validator sign only after such a silence.
//!
//! A validator was silent in an epoch if it wasn't active, or if all of this holds:
//!
//! - The committees on the head's branch confirm its duty.
//! - Parent roots link a current head (see [`NodeRead::is_current`]) back to the slot of that duty.
//! - Every block in between has been read, and none contains its attestation.
//!
//! From Izar on, an active validator has no duty in most epochs, and may not be found by its BLS
//! key. Neither counts as silence.
//!
//! A reorg invalidates any silence and any committees that depend on a replaced block. It never
//! invalidates an attestation, which was signed even if its block is orphaned.
//!
//! A validator under a *doppelganger check* is waiting for such a silence. An *open* duty is one
//! whose attestation we're still looking for. A *read* is one round of requests that brings the
//! search up to a beacon node's head.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hearth_types::{
    Activity, AttestationData, ChainSpec, Duty, Epoch, Root, Slot, ValidatorIndex, ValidatorPubkey,
};

use super::links::{Branch, HeaderCache};
use super::proposals::ProposalSearch;
use super::query::{
    AttestationQuery, ReadFailure, SearchDepth, UsedLeaf, oldest_reported, reported_epochs,
};
use super::source::ChainSource;
use crate::inclusion::{CommitteePositions, last_block_for};
use crate::wire::{Block, BlockHeader, ValidatorDuties};

/// How many slots a head may be behind the clock and still count as current. Source: ADR 41.
const MAX_HEAD_LAG_SLOTS: u64 = 8;
/// A validator whose activation isn't scheduled yet can't become active within this many epochs of
/// the head. Source: consensus-specs, `MAX_SEED_LOOKAHEAD`.
const ACTIVATION_DELAY_EPOCHS: u64 = 4;
/// How often one read may request the head. It does so again after fetching new committees.
const MAX_PASSES: usize = 4;
/// A read gives up after this many blocks have failed.
const MAX_FAILED_BLOCKS: usize = 3;

/// Everything that one caller's reads have learned about the recent epochs.
#[derive(Debug, Default)]
pub(super) struct AttestationSearch {
    /// Epoch of the latest read.
    epoch: Epoch,
    /// Each validator's state on the chain. It's fetched again in every epoch.
    validators: BTreeMap<ValidatorPubkey, ChainState>,
    epochs: BTreeMap<Epoch, EpochAttestations>,
    /// The duty slots whose committees have been fetched, and are valid on the branch of `head`.
    duty_slots: BTreeMap<Slot, DutySlot>,
    header_cache: HeaderCache,
    head: Option<BlockHeader>,
    /// Attestations that haven't been reported yet.
    unreported: Vec<(ValidatorPubkey, AttestationData)>,
    unreported_leaves: Vec<UsedLeaf>,
    proposals: ProposalSearch,
    /// Total number of blocks read so far.
    blocks_read: u64,
}

/// What the beacon chain says about one validator.
#[derive(Clone, Debug)]
struct ChainState {
    /// Its index and the epochs in which it's active, or `None` if it isn't on the chain.
    index_and_active_epochs: Option<(ValidatorIndex, Range<Epoch>)>,
    /// The earliest epoch in which the validator could become active, if it isn't already.
    next_activation: Epoch,
    /// Whether it wasn't found after Izar, where it may still be active under its new key.
    is_lost: bool,
}

/// What is known about the validators' attestations in one epoch.
#[derive(Debug, Default)]
struct EpochAttestations {
    /// The slot of each validator's duty, as the beacon node reported it. A duty is only trusted
    /// once that slot's committees confirm it.
    duties: BTreeMap<ValidatorPubkey, Slot>,
    attested: BTreeSet<ValidatorPubkey>,
    /// Validators that a beacon node with a current head has shown to be silent. This is cleared
    /// whenever a new epoch begins, and has to be shown again.
    silent: BTreeSet<ValidatorPubkey>,
    /// From Izar on, the validators that had no duty, or whose rewards show no attestation.
    inconclusive: BTreeSet<ValidatorPubkey>,
}

/// A slot in which some of the validators must attest.
#[derive(Debug)]
struct DutySlot {
    /// Their positions in the slot's committees. From Izar on, it has everyone's, because the order
    /// of an attestation's signatures depends on all its attesters.
    committee_positions: CommitteePositions,
    /// The validators whose duty these committees confirm.
    members: BTreeMap<ValidatorIndex, ValidatorPubkey>,
    /// Blocks that have already been searched for this slot's attestations.
    scanned_blocks: BTreeSet<Root>,
}

/// One read from one beacon node.
pub(super) struct NodeRead<'a, S> {
    pub(super) spec: &'a ChainSpec,
    pub(super) query: &'a AttestationQuery,
    pub(super) source: &'a S,
    /// Slot of the head, by the node's sync status.
    pub(super) synced_head: Slot,
}

impl<S> NodeRead<'_, S> {
    fn epoch(&self) -> Epoch {
        self.spec.epoch_of(self.query.now)
    }

    /// Whether a head is recent enough to prove a silence. A beacon node can report that it's
    /// synced even though its head has stalled.
    pub(super) fn is_current(&self, head: Slot) -> bool {
        let now = self.query.now;
        let is_in_epoch = self.spec.epoch_of(head) >= self.epoch() || head.next() == now;
        is_in_epoch && head.saturating_add(MAX_HEAD_LAG_SLOTS) >= now
    }

    /// Fails for a head that is more than an epoch away from the clock.
    pub(super) fn check_head_near_clock(&self, head: Slot) -> Result<(), ReadFailure> {
        let now = self.query.now;
        let is_too_old = self.spec.epoch_of(head).next() < self.epoch();
        let is_in_future = head > now.saturating_add(self.spec.slots_per_epoch());
        if is_too_old || is_in_future {
            return Err(ReadFailure::HeadFarFromClock { head, now });
        }
        Ok(())
    }
}

impl AttestationSearch {
    /// Prepares for a read. When a new epoch has begun, this forgets the validators' states and
    /// their silences, so that they're established again, and drops epochs that are too old to
    /// report.
    pub(super) fn prepare_read(&mut self, spec: &ChainSpec, query: &AttestationQuery) {
        let now = spec.epoch_of(query.now);
        if self.epoch == now {
            return;
        }
        self.epoch = now;

        let kept = oldest_reported(now)..=now;
        self.validators.clear();
        self.epochs.retain(|epoch, _| kept.contains(epoch));
        for attestations in self.epochs.values_mut() {
            attestations.silent.clear();
        }
        self.duty_slots.retain(|slot, _| kept.contains(&spec.epoch_of(*slot)));
        self.header_cache.forget_before(spec.first_slot(*kept.start()));
    }

    /// Whether a read has nothing to request: no doppelganger check needs a report, all validators
    /// and their duties are known, and no duty is open.
    pub(super) fn is_idle(&self, spec: &ChainSpec, query: &AttestationQuery) -> bool {
        // Each check maps to the newest epoch whose activity it still needs, if there is one.
        query.doppelganger_checks.values().all(Option::is_none)
            && query.validators.iter().all(|validator| self.validators.contains_key(validator))
            && self
                .recent_epochs()
                .all(|epoch| self.validators_with_unknown_duty(query, epoch).is_empty())
            && self.open_duties(spec, query).is_empty()
            && self.proposals.is_idle(spec, query.now)
    }

    /// Brings the search up to one beacon node's head, and returns the slot of that head.
    pub(super) async fn read_blocks(
        &mut self,
        read: &NodeRead<'_, impl ChainSource>,
    ) -> Result<Slot, ReadFailure> {
        let head = self.read_attestations(read).await?;
        if read.spec.is_izar(read.query.now) {
            let with_index =
                |key: &ValidatorPubkey| Some((self.index_if_active(key, self.epoch)?, *key));
            let active = BTreeMap::from_iter(read.query.validators.iter().filter_map(with_index));
            self.proposals.list(read.spec, read.source, self.epoch, &active).await?;
            self.proposals.read(read.source, head, &mut self.unreported_leaves).await?;
        }
        Ok(head)
    }

    /// The part of [`Self::read_blocks`] that looks for attestations.
    ///
    /// Each pass fetches the missing duties, the head's branch and the missing committees. New
    /// committees start another pass. The last pass scans the blocks and records the silences.
    ///
    /// Without the validators or a usable head, the read fails at once. Other failures wait until
    /// the end, in this order of priority: duties or committees, the branch, the blocks.
    async fn read_attestations(
        &mut self,
        read: &NodeRead<'_, impl ChainSource>,
    ) -> Result<Slot, ReadFailure> {
        self.read_validators(read).await?;

        // The first failure to fetch duties or committees. No other error outlives its pass.
        let mut failure = None;
        let mut pass = 0;
        loop {
            pass += 1;
            if failure.is_none() {
                failure = self.read_duties(read).await.err();
            }
            let Some(first_duty) = self.open_duties(read.spec, read.query).pop_first() else {
                return match failure {
                    Some(failure) => Err(failure),
                    None => Ok(read.synced_head),
                };
            };

            let head = read.source.head().await?;
            read.check_head_near_clock(head.slot)?;
            let (branch, branch_result) =
                self.header_cache.fetch_branch(read.source, head, first_duty).await;
            self.switch_to_head(read.spec, head, &branch);

            // A reorg may happen while committees are being fetched. So new committees are only
            // used after another pass has fetched the head again.
            let missing = self.slots_without_committees(read.spec, read.query);
            if pass < MAX_PASSES && !missing.is_empty() {
                let slots_before = self.duty_slots.len();
                let outcome = self.read_committees(read, &missing, head.root).await;
                let has_new_committees = self.duty_slots.len() > slots_before;
                failure = failure.or(outcome.err());
                if has_new_committees {
                    continue;
                }
            }

            let scan_result = self.scan(read, &branch).await;
            if read.is_current(head.slot) {
                self.mark_silent_validators(read, head, &branch);
            }

            // Failures are only returned now, so that whatever could be read has been recorded.
            if let Some(failure) = failure {
                return Err(failure);
            }
            branch_result?;
            scan_result?;

            // No request has failed, yet an open duty still lacks its committees. So the passes ran
            // out before the duties and the committees agreed.
            if !self.slots_without_committees(read.spec, read.query).is_empty() {
                return Err(ReadFailure::CommitteeMismatch);
            }
            return Ok(head.slot);
        }
    }

    /// Learns from the rewards of a past epoch which of these validators attested in it.
    pub(super) async fn read_rewards(
        &mut self,
        spec: &ChainSpec,
        source: &impl ChainSource,
        epoch: Epoch,
        validators: &[ValidatorPubkey],
    ) -> Result<(), ReadFailure> {
        let mut active = BTreeMap::new();
        for validator in validators {
            let index = self
                .index_if_active(validator, epoch)
                .ok_or(ReadFailure::ValidatorOmitted(epoch))?;
            active.insert(index, *validator);
        }

        let indexes: Vec<_> = active.keys().copied().collect();
        let is_izar = spec.is_izar(spec.first_slot(epoch));
        let rewarded = match source.rewards(epoch, &indexes).await {
            // Prysm has no rewards for an epoch in which only some validators attest.
            Err(_) if is_izar => BTreeMap::new(),
            rewarded => rewarded?,
        };

        let attestations = self.epochs.entry(epoch).or_default();
        for (index, validator) in active {
            match rewarded.get(&index) {
                Some(true) => attestations.attested.insert(validator),
                _ if is_izar => attestations.inconclusive.insert(validator),
                Some(false) => attestations.silent.insert(validator),
                None => return Err(ReadFailure::ValidatorOmitted(epoch)),
            };
        }
        Ok(())
    }

    /// Returns whether a validator has attested in an epoch, as far as that is known.
    pub(super) fn activity(&self, validator: &ValidatorPubkey, epoch: Epoch) -> Option<Activity> {
        if self.is_lost(validator) {
            return Some(Activity::Unknown);
        }

        let attestations = self.epochs.get(&epoch)?;
        if attestations.attested.contains(validator) {
            Some(Activity::Attested)
        } else if attestations.silent.contains(validator) {
            Some(Activity::Silent)
        } else if attestations.inconclusive.contains(validator) {
            Some(Activity::Unknown)
        } else {
            None
        }
    }

    /// Whether a validator is known to have had a duty in an epoch.
    pub(super) fn was_active(&self, validator: &ValidatorPubkey, epoch: Epoch) -> bool {
        self.index_if_active(validator, epoch).is_some()
    }

    /// Returns a lower bound for the epochs of the validator's duties that could still be signed.
    /// That is [`Epoch::FAR_FUTURE`] if it has exited, and `None` if its state isn't known.
    pub(super) fn duties_from(&self, validator: &ValidatorPubkey) -> Option<Epoch> {
        let ChainState { index_and_active_epochs: known, next_activation, is_lost: false } =
            self.validators.get(validator)?
        else {
            return None;
        };
        Some(match known {
            Some((_, active)) if active.end < self.epoch => Epoch::FAR_FUTURE,
            // An activation that isn't scheduled yet has a `start` in the far future, but could
            // come as early as `next_activation`.
            Some((_, active)) => active.start.min(*next_activation),
            None => *next_activation,
        })
    }

    /// Returns the attestations that were found since the last call.
    pub(super) fn take_attestations(&mut self) -> Vec<(ValidatorPubkey, AttestationData)> {
        std::mem::take(&mut self.unreported)
    }

    /// Returns the leaves that were found since the last call.
    pub(super) fn take_leaves(&mut self) -> Vec<UsedLeaf> {
        std::mem::take(&mut self.unreported_leaves)
    }

    pub(super) const fn blocks_read(&self) -> u64 {
        self.blocks_read
    }

    /// Fetches the state of each validator that isn't known yet. Then marks those under a
    /// doppelganger check as silent in the epochs in which they weren't active.
    async fn read_validators(
        &mut self,
        read: &NodeRead<'_, impl ChainSource>,
    ) -> Result<(), ReadFailure> {
        let unknown = read.query.validators.iter().filter(|key| !self.validators.contains_key(key));
        let unknown: Vec<_> = unknown.copied().collect();
        if !unknown.is_empty() {
            let mut found = BTreeMap::new();
            for ValidatorDuties { pubkey, index, active } in
                read.source.validators(&unknown).await?
            {
                found.insert(pubkey, (index, active));
            }

            let head_epoch = read.spec.epoch_of(read.synced_head);
            let next_activation = head_epoch.saturating_add(ACTIVATION_DELAY_EPOCHS);
            let is_izar = read.spec.is_izar(read.query.now.max(read.synced_head));
            for pubkey in unknown {
                let known = found.remove(&pubkey);
                let is_lost = is_izar && known.is_none();
                self.validators.insert(
                    pubkey,
                    ChainState { index_and_active_epochs: known, next_activation, is_lost },
                );
            }
        }

        if read.is_current(read.synced_head) {
            for epoch in reported_epochs(self.epoch) {
                let inactive =
                    read.query.doppelganger_checks.keys().filter(|key| {
                        !self.is_lost(key) && self.index_if_active(key, epoch).is_none()
                    });
                let inactive: Vec<_> = inactive.copied().collect();
                self.epochs.entry(epoch).or_default().silent.extend(inactive);
            }
        }
        Ok(())
    }

    /// Fetches the missing duties. The current epoch comes first, so that even a node that refuses
    /// past epochs gives us the duties that we'll need in the next epoch.
    async fn read_duties(
        &mut self,
        read: &NodeRead<'_, impl ChainSource>,
    ) -> Result<(), ReadFailure> {
        for epoch in self.recent_epochs() {
            let missing = self.validators_with_unknown_duty(read.query, epoch);
            if missing.is_empty() {
                continue;
            }

            let indexes: Vec<_> = missing.keys().copied().collect();
            for duty in read.source.duties(epoch, &indexes).await? {
                // After Izar, a duty has the new key, and only its index leads to the BLS key.
                let Some(&validator) = missing.get(&duty.validator_index) else { continue };
                if duty.pubkey != validator && duty.pubkey.as_izar_key().is_none() {
                    continue;
                }

                let attestations = self.epochs.entry(epoch).or_default();
                attestations.duties.insert(validator, duty.slot);

                // The slot's committees were searched without this validator, so fetch them again.
                if let Some(duty_slot) = self.duty_slots.get(&duty.slot)
                    && !duty_slot.members.contains_key(&duty.validator_index)
                {
                    self.duty_slots.remove(&duty.slot);
                }
            }

            let omitted = self.validators_with_unknown_duty(read.query, epoch);
            if read.spec.is_izar(read.spec.first_slot(epoch)) {
                self.epochs.entry(epoch).or_default().inconclusive.extend(omitted.into_values());
            } else if !omitted.is_empty() {
                return Err(ReadFailure::ValidatorOmitted(epoch));
            }
        }
        Ok(())
    }

    /// Requests the committees of these slots, newest first, and checks the duties against them.
    async fn read_committees(
        &mut self,
        read: &NodeRead<'_, impl ChainSource>,
        slots: &[Slot],
        head: Root,
    ) -> Result<(), ReadFailure> {
        for &slot in slots.iter().rev() {
            let epoch = read.spec.epoch_of(slot);
            let expected = self.validators_due_in(slot, epoch);

            let committees = read.source.committees(slot, head).await?;
            let places = CommitteePositions::find_in_committees(&committees, |index| {
                read.spec.is_izar(slot) || expected.contains_key(&index)
            });
            let mut members = BTreeMap::new();
            for index in places.validators() {
                if let Some(validator) = expected.get(&index) {
                    members.insert(index, *validator);
                }
            }

            // A duty that the committees don't confirm came from another branch.
            let confirmed: BTreeSet<_> = members.values().collect();
            let duties = &mut self.epochs.entry(epoch).or_default().duties;
            duties.retain(|validator, duty| *duty != slot || confirmed.contains(validator));

            self.duty_slots.insert(
                slot,
                DutySlot { committee_positions: places, members, scanned_blocks: BTreeSet::new() },
            );
        }
        Ok(())
    }

    /// Active validators whose reported duty is in `slot`, which belongs to `epoch`.
    fn validators_due_in(
        &self,
        slot: Slot,
        epoch: Epoch,
    ) -> BTreeMap<ValidatorIndex, ValidatorPubkey> {
        let mut due = BTreeMap::new();
        let Some(attestations) = self.epochs.get(&epoch) else { return due };
        for (validator, duty_slot) in &attestations.duties {
            if *duty_slot == slot
                && let Some(index) = self.index_if_active(validator, epoch)
            {
                due.insert(index, *validator);
            }
        }
        due
    }

    /// Moves to a new head. After a reorg, forgets everything that depends on blocks which aren't
    /// known to be on the new branch.
    fn switch_to_head(&mut self, spec: &ChainSpec, head: BlockHeader, branch: &Branch) {
        let Some(earlier) = self.head.replace(head) else { return };
        let common = self.header_cache.common_block(branch, earlier);
        let extends_earlier_head = common.is_some_and(|common| common.root == earlier.root);
        if extends_earlier_head {
            return;
        }

        // `None` compares below every slot, so nothing is trusted without a known common block.
        let shared_until = common.map(|common| common.slot);
        self.duty_slots
            .retain(|slot, _| shared_until >= Some(last_block_of_shuffling(spec, *slot)));

        for (epoch, attestations) in &mut self.epochs {
            // A replaced block could now hold an attestation. Inactive validators stay silent.
            if shared_until < Some(last_block_for(spec, spec.first_slot(*epoch))) {
                let had_duty = |key: &ValidatorPubkey| {
                    lookup_active_index(&self.validators, key, *epoch).is_some()
                };
                attestations.silent.retain(|validator| !had_duty(validator));
            }
        }
    }

    /// Reads the blocks that may have an attestation for an open duty, oldest first.
    async fn scan(
        &mut self,
        read: &NodeRead<'_, impl ChainSource>,
        branch: &Branch,
    ) -> Result<(), ReadFailure> {
        let mut failures = Vec::new();
        let mut open = self.open_duties(read.spec, read.query);
        for header in branch.oldest_first() {
            let mut slots = Vec::new();
            for &slot in &open {
                if may_include(read.spec, header.slot, slot)
                    && let Some(duty_slot) = self.duty_slots.get(&slot)
                    && !duty_slot.scanned_blocks.contains(&header.root)
                {
                    slots.push(slot);
                }
            }
            if slots.is_empty() {
                continue;
            }

            let outcome = match read.source.block(header).await {
                Ok(block) => self.record_block(read.spec, &block, header.root, &slots),
                Err(failure) => Err(failure.into()),
            };
            if let Err(failure) = outcome {
                failures.push(failure);
            }
            if failures.len() == MAX_FAILED_BLOCKS {
                break;
            }

            // The attestations in this block may have closed some duties.
            open = self.open_duties(read.spec, read.query);
        }

        match failures.into_iter().next() {
            Some(first) => Err(first),
            None => Ok(()),
        }
    }

    /// Records the attestations of a block for the duties of these slots.
    fn record_block(
        &mut self,
        spec: &ChainSpec,
        block: &Block,
        root: Root,
        slots: &[Slot],
    ) -> Result<(), ReadFailure> {
        for slot in slots {
            let Some(DutySlot { committee_positions: places, members, scanned_blocks }) =
                self.duty_slots.get_mut(slot)
            else {
                continue;
            };

            let epoch = spec.epoch_of(*slot);
            let attestations =
                block.attestations.iter().filter(|attestation| attestation.data.slot == *slot);
            for attestation in attestations {
                let data = attestation.data;
                if data.target.epoch != epoch || data.source.epoch > epoch {
                    return Err(ReadFailure::ImpossibleCheckpoints(block.slot));
                }

                let attesters = attestation
                    .attesters(places)
                    .map_err(|misfit| ReadFailure::InvalidAttestation(block.slot, misfit))?;
                for validator in attesters.iter().filter_map(|index| members.get(index)) {
                    self.epochs.entry(epoch).or_default().attested.insert(*validator);
                    self.unreported.push((*validator, data));
                }

                // The bits have just been checked.
                for (index, leaf) in attestation.leaves_by_attester(places).unwrap_or_default() {
                    if let Some(&validator) = members.get(&index) {
                        let duty = Duty::attester(*slot);
                        self.unreported_leaves.push(UsedLeaf { validator, duty, leaf });
                    }
                }
            }
            scanned_blocks.insert(root);
        }

        self.blocks_read += 1;
        Ok(())
    }

    /// Marks validators under a doppelganger check as silent in past epochs, once every block up to
    /// the current `head` that could hold their attestation has been scanned.
    ///
    /// This also marks validators that did attest. [`Self::activity`] lets the attestation win.
    fn mark_silent_validators<S>(
        &mut self,
        read: &NodeRead<'_, S>,
        head: BlockHeader,
        branch: &Branch,
    ) {
        for (&slot, DutySlot { members, scanned_blocks, .. }) in &self.duty_slots {
            let mut blocks =
                branch.oldest_first().filter(|block| may_include(read.spec, block.slot, slot));
            let is_fully_scanned = slot < head.slot
                && branch.has_all_after(slot)
                && blocks.all(|block| scanned_blocks.contains(&block.root));

            let epoch = read.spec.epoch_of(slot);
            if is_fully_scanned && epoch < self.epoch {
                let under_check = members
                    .values()
                    .filter(|validator| read.query.doppelganger_checks.contains_key(validator));
                self.epochs.entry(epoch).or_default().silent.extend(under_check);
            }
        }
    }

    /// The current epoch and the previous one. The head's state has their duties and committees.
    fn recent_epochs(&self) -> impl Iterator<Item = Epoch> + use<> {
        (self.epoch.saturating_sub(1).get()..=self.epoch.get()).rev().map(Epoch::new)
    }

    fn is_lost(&self, validator: &ValidatorPubkey) -> bool {
        self.validators.get(validator).is_some_and(|state| state.is_lost)
    }

    fn index_if_active(&self, validator: &ValidatorPubkey, epoch: Epoch) -> Option<ValidatorIndex> {
        lookup_active_index(&self.validators, validator, epoch)
    }

    /// Validators that are active in an epoch, and whose duty in it is unknown.
    fn validators_with_unknown_duty(
        &self,
        query: &AttestationQuery,
        epoch: Epoch,
    ) -> BTreeMap<ValidatorIndex, ValidatorPubkey> {
        let attestations = self.epochs.get(&epoch);
        let mut missing = BTreeMap::new();
        for validator in query.validators.iter() {
            let is_known = attestations.is_some_and(|known| {
                known.duties.contains_key(validator) || known.inconclusive.contains(validator)
            });
            if !is_known && let Some(index) = self.index_if_active(validator, epoch) {
                missing.insert(index, *validator);
            }
        }
        missing
    }

    /// Slots with a duty that is due, and whose attestation we're still looking for.
    ///
    /// With [`SearchDepth::EveryBlock`], a recent duty stays open after a find, so that the search
    /// also sees a different attestation by the same validator in a later block.
    fn open_duties(&self, spec: &ChainSpec, query: &AttestationQuery) -> BTreeSet<Slot> {
        // An epoch's last slot is included while it's still running, because some beacon nodes
        // refuse to serve the committees of a past epoch.
        let is_last_slot = spec.epoch_of(query.now.next()) > self.epoch;
        let due_before = if is_last_slot { query.now.next() } else { query.now };

        let mut open = BTreeSet::new();
        for (epoch, EpochAttestations { duties, attested, .. }) in &self.epochs {
            let is_recent = epoch.next() >= self.epoch;
            for (validator, slot) in duties {
                if *slot >= due_before {
                    continue;
                }

                let lacks_attestation = !attested.contains(validator);
                let is_open = if is_recent {
                    query.validators.contains(validator)
                        && (lacks_attestation || query.search_depth == SearchDepth::EveryBlock)
                } else {
                    // The head's state no longer has these committees, so they must be known
                    // already.
                    lacks_attestation
                        && query.doppelganger_checks.contains_key(validator)
                        && self.duty_slots.contains_key(slot)
                };
                if is_open {
                    open.insert(*slot);
                }
            }
        }
        open
    }

    fn slots_without_committees(&self, spec: &ChainSpec, query: &AttestationQuery) -> Vec<Slot> {
        self.open_duties(spec, query)
            .into_iter()
            .filter(|slot| !self.duty_slots.contains_key(slot))
            .collect()
    }
}

/// Index of a validator that is active in an epoch.
fn lookup_active_index(
    validators: &BTreeMap<ValidatorPubkey, ChainState>,
    validator: &ValidatorPubkey,
    epoch: Epoch,
) -> Option<ValidatorIndex> {
    let (index, active) = validators.get(validator)?.index_and_active_epochs.as_ref()?;
    if active.contains(&epoch) { Some(*index) } else { None }
}

/// Whether a block in the slot `block` may include an attestation for the slot `duty_slot`.
fn may_include(spec: &ChainSpec, block: Slot, duty_slot: Slot) -> bool {
    duty_slot < block && block <= last_block_for(spec, duty_slot)
}

/// Last slot whose block affects the committees of `slot`. Source: consensus-specs,
/// `MIN_SEED_LOOKAHEAD`.
fn last_block_of_shuffling(spec: &ChainSpec, slot: Slot) -> Slot {
    spec.first_slot(spec.epoch_of(slot).saturating_sub(1)).saturating_sub(1)
}
