//! Finds out from blocks whether duties made it on chain. Does no I/O: it returns the requests to
//! send, and is given the responses.
//!
//! A result is *settled*, and reported, as soon as the blocks show it. A reorg can still change it,
//! so the same blocks are read again once they are finalized. An *unseen* duty is one that this
//! node has no record of, for example because it was offline.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_api::duty::OnChain;
use hearth_beacon::{Block, CommitteePositions};
use hearth_types::{
    ChainSpec, Duty, DutyKind, Epoch, ExecutionAddress, ForkName, Root, Slot, SyncDuty,
    ValidatorIndex,
};

use super::inquiry::Inquiry;
use super::payload::PayloadInquiry;
use crate::chain_search::DutyQuery;
use crate::history::DutyOwner;

/// A settled result stops waiting for finality once its duty is this many epochs old.
const LONGEST_WAIT: u64 = 64;
/// After this many failed requests, a duty's search is dropped and its result stays as it is. The
/// beacon nodes presumably lack the block or the state.
const MAX_FAILURES: u8 = 32;

/// Request to a beacon node.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum ChainRequest {
    /// The committees of this slot.
    Committees(Slot),
    /// The places of our validators in the sync committee of this epoch.
    SyncCommittee(Epoch),
    /// The block of this slot.
    Block(Slot),
}

/// Result of a duty.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct FoundDuty {
    /// Cluster or watched validator with this duty.
    pub owner: DutyOwner,
    /// Slot and kind of the duty.
    pub duty: Duty,
    /// Result on the chain so far.
    pub on_chain: OnChain,
    /// The settled result that was reported earlier, if a reorg has changed it or a payload's fee
    /// recipient has become known since.
    pub replaces: Option<OnChain>,
    /// For an unseen duty, its validators.
    pub unseen: Option<Vec<ValidatorIndex>>,
}

/// All active searches.
pub struct Search {
    spec: Arc<ChainSpec>,
    duties: BTreeMap<(Duty, DutyOwner), Entry>,
    /// Our validators' places in the sync committee, cached for the latest epochs.
    members: BTreeMap<Epoch, Vec<SyncDuty>>,
    /// The finalized slot as of the last two calls to [`Search::finalize`], older first.
    finalized: [Option<Slot>; 2],
    /// Requests that failed since the last [`Search::begin_round`].
    unanswered: BTreeSet<ChainRequest>,
}

/// Search for one duty.
struct Entry {
    inquiry: Inquiry,
    /// The last settled result that was reported. It's kept to compare with the result after
    /// finality.
    settled: Option<OnChain>,
    is_unseen: bool,
    failures: u8,
}

impl Search {
    /// Search without duties.
    pub fn new(spec: Arc<ChainSpec>) -> Self {
        let duties = BTreeMap::new();
        let members = BTreeMap::new();
        Self { spec, duties, members, finalized: [None; 2], unanswered: BTreeSet::new() }
    }

    /// Starts the search for a duty, unless there already is one.
    pub fn add(&mut self, query: DutyQuery) {
        self.insert(query, false);
    }

    /// Starts the search for an unseen duty. Only its settled result is reported, and no progress
    /// before that.
    pub fn add_unseen(&mut self, query: DutyQuery) {
        self.insert(query, true);
    }

    fn insert(&mut self, DutyQuery { owner, duty, validators, .. }: DutyQuery, is_unseen: bool) {
        // Skip duties from before Electra, when blocks encoded committees differently.
        let is_searchable =
            self.spec.fork_at(duty.slot).is_ok_and(|fork| fork >= ForkName::Electra);
        if !validators.is_empty() && is_searchable {
            let entry = Entry {
                inquiry: Inquiry::new(duty, validators),
                settled: None,
                is_unseen,
                failures: 0,
            };
            self.duties.entry((duty, owner)).or_insert(entry);
        }
    }

    /// Whether any unseen duty is still waiting for its first settled result.
    pub fn has_unseen(&self) -> bool {
        self.duties.values().any(|entry| entry.is_unseen && entry.settled.is_none())
    }

    /// Whether a result waits for finality.
    pub fn awaits_finality(&self) -> bool {
        self.duties.values().any(|entry| entry.inquiry.found.settled)
    }

    /// Begins a round of requests. A request that fails isn't repeated until the next round.
    ///
    /// This also drops the searches that have failed too often, or waited too long for finality.
    pub fn begin_round(&mut self, now: Slot) {
        self.unanswered.clear();
        let oldest = self.spec.first_slot(self.spec.epoch_of(now).saturating_sub(LONGEST_WAIT));
        self.duties.retain(|(duty, _), entry| {
            entry.failures < MAX_FAILURES && (duty.slot >= oldest || !entry.inquiry.found.settled)
        });
        self.members = self.members.split_off(&self.spec.epoch_of(now).saturating_sub(1));
    }

    /// Records the latest finalized slot, and restarts the searches whose blocks are now safe to
    /// read again.
    ///
    /// It goes by the slot from the *previous* call, because Prysm reports slots as empty while
    /// it's finalizing their blocks.
    pub fn finalize(&mut self, newest: Slot) {
        self.finalized = [self.finalized[1], Some(newest)];
        let [Some(slot), _] = self.finalized else { return };
        let inquiries = self.duties.values_mut().map(|entry| &mut entry.inquiry);
        inquiries
            .filter(|inquiry| inquiry.found.settled && inquiry.next <= slot.next())
            .for_each(Inquiry::restart);
    }

    /// Returns the next request. Duties whose next block is after `newest` have to wait.
    pub fn next_request(&self, newest: Slot) -> Option<ChainRequest> {
        let due = self.duties.values().filter(|entry| entry.inquiry.next <= newest);
        let asked =
            due.filter_map(|entry| Some((entry.failures, entry.inquiry.next_request(&self.spec)?)));

        // Requests that keep failing come last. After that, `ChainRequest`'s order puts committees
        // before blocks, so that each block is only requested once.
        asked
            .filter(|(_, request)| !self.unanswered.contains(request))
            .min()
            .map(|(_, request)| request)
    }

    /// Marks a request as failed in this round.
    pub fn unanswered(&mut self, request: ChainRequest) {
        self.unanswered.insert(request);
        for entry in self.duties.values_mut() {
            let is_its = entry.inquiry.next_request(&self.spec) == Some(request);
            entry.failures = entry.failures.saturating_add(is_its.into());
        }
    }

    /// Validators whose attestations of a slot are searched for.
    pub fn attesters(&self, slot: Slot) -> BTreeSet<ValidatorIndex> {
        let entries = self.duties.iter().filter(|((duty, _), _)| *duty == Duty::attester(slot));
        entries.flat_map(|(_, entry)| &entry.inquiry.validators).copied().collect()
    }

    /// Handles the positions of [`Self::attesters`] in a slot's beacon committees.
    pub fn committees(&mut self, slot: Slot, places: &CommitteePositions) {
        self.asking(ChainRequest::Committees(slot)).for_each(|inquiry| inquiry.set_places(places));
    }

    /// Validators whose places in the sync committee of an epoch are needed.
    pub fn needed_members(&self, epoch: Epoch) -> BTreeSet<ValidatorIndex> {
        let request = Some(ChainRequest::SyncCommittee(epoch));
        let entries =
            self.duties.values().filter(|entry| entry.inquiry.next_request(&self.spec) == request);
        entries.flat_map(|entry| &entry.inquiry.validators).copied().collect()
    }

    /// Returns the cached sync committee places for an epoch, if they cover all of
    /// [`Self::needed_members`].
    pub fn known_members(&self, epoch: Epoch) -> Option<Vec<SyncDuty>> {
        let members = self.members.get(&epoch)?;
        let known = members.iter().map(|member| member.validator_index).collect();
        self.needed_members(epoch).is_subset(&known).then(|| members.clone())
    }

    /// Handles the places of our validators in the sync committee of an epoch.
    pub fn sync_committee(&mut self, epoch: Epoch, members: Vec<SyncDuty>) {
        self.asking(ChainRequest::SyncCommittee(epoch))
            .for_each(|inquiry| inquiry.set_members(&members));
        self.members.insert(epoch, members);
    }

    /// The inquiries that are waiting for the response to `request`.
    fn asking(&mut self, request: ChainRequest) -> impl Iterator<Item = &mut Inquiry> {
        let spec = &self.spec;
        let inquiries = self.duties.values_mut().map(|entry| &mut entry.inquiry);
        inquiries.filter(move |inquiry| inquiry.next_request(spec) == Some(request))
    }

    /// Handles the block at `slot`, which is `None` if the slot is empty. Returns the results that
    /// have changed.
    pub fn block(&mut self, slot: Slot, block: Option<&Block>) -> Vec<FoundDuty> {
        let mut results = Vec::new();
        let spec = &self.spec;

        // `None` sorts first, so no slot counts as final until a finalized slot is known.
        let is_final = Some(slot) <= self.finalized[0];

        self.duties.retain(|(duty, owner), entry| {
            // Skip the duties that aren't waiting for this block. One that still needs its
            // committees requests the block again later.
            if entry.inquiry.next_request(spec) != Some(ChainRequest::Block(slot)) {
                return true;
            }

            let before = entry.inquiry.found.clone();
            if entry.inquiry.read(spec, block).is_err() {
                // Start over in the next round, when the beacon nodes may have settled on a chain.
                entry.failures = entry.failures.saturating_add(1);
                self.unanswered.insert(ChainRequest::Block(duty.slot));
                return true;
            }

            // A sync committee message can only be in the next slot's block. If there's no such
            // block, the message costs nothing, and the search ends without settling.
            let is_settled = entry.inquiry.found.settled;
            let is_open = duty.kind == DutyKind::SyncMessage && !is_settled;
            let has_progress = entry.inquiry.found != before || is_open;
            results.extend(entry.take_news(*duty, *owner, has_progress));

            // Keep the duty until it has been settled from a finalized block.
            let is_complete = is_settled && is_final && entry.missing_payload().is_none();
            !(is_open || is_complete)
        });
        results
    }

    /// The slot and hash of a self-built payload to request for its fee recipient. Payloads whose
    /// requests keep failing come last.
    pub fn missing_payload(&self) -> Option<(Slot, Root)> {
        let missing = self.duties.iter().filter_map(|((duty, _), entry)| {
            let payload = entry.inquiry.payload()?;
            Some((payload.failed_lookups(), duty.slot, payload.missing_payload()?))
        });
        missing.min().map(|(_, slot, hash)| (slot, hash))
    }

    /// Handles the fee recipient of the payload in `slot`. Returns the results that have changed.
    pub fn payload(&mut self, slot: Slot, fee_recipient: ExecutionAddress) -> Vec<FoundDuty> {
        let mut results = Vec::new();
        for ((duty, owner), entry) in self.missing_payload_in(slot) {
            entry.inquiry.record_payload_lookup(Some(fee_recipient));
            results.extend(entry.take_news(*duty, *owner, true));
        }
        results
    }

    /// Handles a failed request for the payload in `slot`. Returns `true` if that was the last
    /// attempt, so that it stays unknown whom the block paid.
    pub fn payload_unanswered(&mut self, slot: Slot) -> bool {
        let mut is_given_up = false;
        for (_, Entry { inquiry, .. }) in self.missing_payload_in(slot) {
            inquiry.record_payload_lookup(None);
            is_given_up |= inquiry.payload().is_some_and(PayloadInquiry::is_recipient_given_up);
        }
        is_given_up
    }

    /// The searches that are waiting for the payload in `slot`.
    fn missing_payload_in(
        &mut self,
        slot: Slot,
    ) -> impl Iterator<Item = (&(Duty, DutyOwner), &mut Entry)> {
        let entries = self.duties.iter_mut();
        entries.filter(move |((duty, _), entry)| {
            duty.slot == slot && entry.missing_payload().is_some()
        })
    }
}

impl Entry {
    fn missing_payload(&self) -> Option<Root> {
        self.inquiry.payload()?.missing_payload()
    }

    /// Returns the result if it should be reported. A settled result is reported if it's new or
    /// different. Progress is only reported until the first settled result, and not for unseen
    /// duties.
    fn take_news(&mut self, duty: Duty, owner: DutyOwner, has_progress: bool) -> Option<FoundDuty> {
        let found = &self.inquiry.found;
        let is_news = if found.settled {
            self.settled.as_ref() != Some(found)
        } else {
            has_progress && self.settled.is_none() && !self.is_unseen
        };
        if !is_news {
            return None;
        }

        let replaces = if found.settled { self.settled.replace(found.clone()) } else { None };
        let unseen = self.is_unseen.then(|| self.inquiry.validators.clone());
        Some(FoundDuty { owner, duty, on_chain: found.clone(), replaces, unseen })
    }
}

#[cfg(test)]
mod payload_tests;
#[cfg(test)]
mod tests;
