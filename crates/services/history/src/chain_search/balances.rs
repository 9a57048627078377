//! Tracks the validators' balances, and works out how much of each change is earnings. Does no I/O:
//! it returns the requests to send, and is given the responses.
//!
//! A balance also changes through deposits, withdrawals and consolidations. To *settle* a new
//! reading is to split the change since the last one into earnings and these movements of stake.
//!
//! There is one regular request per epoch. It usually reads the balances in the state at the
//! epoch's first slot, but twice per sync committee period it reads a committee's members instead.
//! Most blocks are fetched by the search for attestations anyway, and the rest are only fetched if
//! they are needed to explain a change. Gloas payloads and the deposit and withdrawal queues are
//! also only read when needed.

mod blocks;
mod izar;
mod milestones;
mod queues;
mod settle;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_api::earnings::{SyncCommitteeTerm, UpcomingDuties};
use hearth_beacon::{Block, ValidatorBalance, Withdrawal};
use hearth_status::{RewardRates, Settlement};
use hearth_types::{
    ChainSpec, ClusterId, Epoch, Gwei, Root, Slot, SyncDuty, UnixMillis, ValidatorIndex,
};

use crate::chain_search::BalancesQuery;
use crate::history::{BalanceUpdate, Balances};
use blocks::{BalanceInterval, Blocks, Gap};
use settle::Progress;

/// The longest interval between two readings, in slots, for which blocks are fetched. If the node
/// was off for longer and a balance changed a lot, the earnings for that time are unknown.
const MAX_BLOCKS: u64 = 512;

/// Request to a beacon node.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum BalanceRequest {
    /// Balances in the state of this slot.
    Balances(Slot),
    /// Our validators' places in the sync committee of this epoch.
    SyncCommittee(Epoch),
}

/// Tracks the balances and earnings of all clusters.
pub struct BalanceSearch {
    chain: ChainFacts,
    clusters: BTreeMap<ClusterId, Accounts>,
    /// Validators that are tracked for comparison. Only their effective balances are needed.
    watched: Vec<ValidatorIndex>,
    /// Last known effective balances.
    stakes: BTreeMap<ValidatorIndex, Gwei>,
    /// Epoch of the last request.
    asked: Option<Epoch>,
    /// Epoch of the last request that returned balances.
    read: Option<Epoch>,
}

/// Data of the chain that explains changes of balances.
struct ChainFacts {
    spec: Arc<ChainSpec>,
    /// Active validators, estimated from the committees of a slot.
    active: Option<u64>,
    /// The latest epoch from Izar on in which one of the validators is known to have had to attest.
    attested_in: Option<Epoch>,
    /// For each sync committee period, how many places each of our validators has in the committee.
    committees: BTreeMap<u64, BTreeMap<ValidatorIndex, u64>>,
    blocks: Blocks,
    /// The finalized slot as of the last two calls to [`BalanceSearch::finalize`], older first. The
    /// older one is used, for the reason given at [`super::Search::finalize`].
    finalized: [Option<Slot>; 2],
}

/// Balances of a cluster.
#[derive(Default)]
struct Accounts {
    validators: BTreeSet<ValidatorIndex>,
    /// The last balances that were settled, even if their earnings turned out to be unknown.
    last: Option<Balances>,
    /// Newer balances that are waiting to be settled.
    new: Option<Reading>,
    /// The number of validators that can earn rewards.
    earning: u64,
    /// Sum of their effective balances.
    stake: Gwei,
    /// The slot of the cluster's first block, once it has been confirmed on the finalized chain.
    confirmed_block: Option<Slot>,
}

/// Balances of a cluster whose earnings are not settled.
struct Reading {
    slot: Slot,
    found: BTreeMap<ValidatorIndex, ValidatorBalance>,
    /// The deposits credited since the last balances, or `None` if they haven't been requested.
    deposits: Option<BTreeMap<ValidatorIndex, Gwei>>,
    /// See [`Balances::earliest_withdrawal`].
    earliest_withdrawal: Option<Epoch>,
}

impl BalanceSearch {
    /// Search without clusters and watched validators.
    pub fn new(spec: Arc<ChainSpec>) -> Self {
        let chain = ChainFacts {
            spec,
            active: None,
            attested_in: None,
            committees: BTreeMap::new(),
            blocks: Blocks::default(),
            finalized: [None; 2],
        };
        Self {
            chain,
            clusters: BTreeMap::new(),
            watched: Vec::new(),
            stakes: BTreeMap::new(),
            asked: None,
            read: None,
        }
    }

    /// Reads the balances of these validators from now on.
    pub fn add(&mut self, query: BalancesQuery) {
        let BalancesQuery { cluster, validators, last } = query;
        for (validator, stake) in last.iter().flat_map(|last| &last.stakes) {
            self.stakes.entry(*validator).or_insert(*stake);
        }

        let ours = self.ours();
        if validators.iter().any(|validator| !ours.contains(validator)) {
            // The stored committees and blocks only cover the validators that were known before.
            self.chain.committees.clear();
            self.chain.blocks = Blocks::default();
        }

        let accounts = self
            .clusters
            .entry(cluster)
            .or_insert_with(|| Accounts { last, ..Accounts::default() });
        accounts.validators = validators.into_iter().collect();
    }

    /// Reads the effective balances of these validators as well.
    pub fn set_watched(&mut self, watched: &[ValidatorIndex]) {
        self.watched = watched.to_vec();
    }

    /// Validators of all clusters.
    pub fn ours(&self) -> BTreeSet<ValidatorIndex> {
        self.clusters.values().flat_map(|accounts| &accounts.validators).copied().collect()
    }

    /// Validators of a cluster.
    pub fn validators_of(&self, cluster: ClusterId) -> Vec<ValidatorIndex> {
        self.clusters
            .get(&cluster)
            .into_iter()
            .flat_map(|accounts| &accounts.validators)
            .copied()
            .collect()
    }

    /// Cluster of a validator.
    pub fn cluster_of(&self, validator: ValidatorIndex) -> Option<ClusterId> {
        let mut clusters = self.clusters.iter();
        clusters
            .find(|(_, accounts)| accounts.validators.contains(&validator))
            .map(|(cluster, _)| *cluster)
    }

    /// Returns the next request, and the validators to ask about. There's at most one per epoch, in
    /// its second half, when a reorg is unlikely to change the epoch's first block.
    pub fn next_request(&mut self, now: Slot) -> Option<(BalanceRequest, Vec<ValidatorIndex>)> {
        let spec = &self.chain.spec;
        let epoch = spec.epoch_of(now);
        let is_late = spec.epoch_of(now.saturating_add(spec.slots_per_epoch() / 2)) > epoch
            || spec.slots_per_epoch() == 1;
        let ours = self.ours();
        if (ours.is_empty() && self.watched.is_empty()) || self.asked == Some(epoch) || !is_late {
            return None;
        }

        self.asked = Some(epoch);
        // Prune here rather than when balances arrive, because a beacon node may never return any.
        self.chain.drop_blocks_before(epoch);

        // If the current or next sync committee is unknown, use this epoch's request for that, but
        // only if the previous epoch's request returned balances.
        let current = self.chain.sync_period(epoch);
        let unknown = [current, current.saturating_add(1)]
            .into_iter()
            .find(|period| !self.chain.committees.contains_key(period));
        let has_balances = self.read >= Some(epoch.saturating_sub(1));
        if let Some(period) = unknown
            && has_balances
            && self.chain.spec.has_bls_duties_in(epoch)
            && !ours.is_empty()
        {
            let epoch = self.chain.first_epoch(period).max(epoch);
            return Some((BalanceRequest::SyncCommittee(epoch), ours.into_iter().collect()));
        }

        // Stay at least one slot behind, because the newest block may still change. This only
        // matters on a chain with one slot per epoch.
        let slot = self.chain.spec.first_slot(epoch).min(now.saturating_sub(1));
        let all: BTreeSet<_> = ours.into_iter().chain(self.watched.iter().copied()).collect();
        Some((BalanceRequest::Balances(slot), all.into_iter().collect()))
    }

    /// Handles the balances in the state at `slot`. A cluster ignores them if they aren't newer
    /// than its last balances, or if they lack a validator that those had.
    pub fn balances(&mut self, slot: Slot, found: &BTreeMap<ValidatorIndex, ValidatorBalance>) {
        self.read = self.asked;
        self.stakes.extend(found.iter().map(|(validator, it)| (*validator, it.effective_balance)));

        for accounts in self.clusters.values_mut() {
            let ours =
                found.iter().filter(|(validator, _)| accounts.validators.contains(*validator));
            let ours: BTreeMap<_, _> =
                ours.map(|(validator, balance)| (*validator, *balance)).collect();

            let follows = accounts.last.as_ref().is_none_or(|last| {
                self.chain.slot_of(last) < slot
                    && last.validators.keys().all(|known| ours.contains_key(known))
            });
            if follows && !ours.is_empty() {
                let earning =
                    ours.values().filter(|it| it.earns).map(|it| it.effective_balance.get());
                accounts.earning = u64::try_from(earning.clone().count()).unwrap_or(u64::MAX);
                accounts.stake = Gwei::new(earning.fold(0, u64::saturating_add));

                // The last look at the withdrawal queue doesn't cover validators that were added
                // since.
                let of_same_validators =
                    accounts.last.as_ref().filter(|last| last.validators.len() == ours.len());
                let earliest_withdrawal =
                    of_same_validators.and_then(|last| last.earliest_withdrawal);
                accounts.new =
                    Some(Reading { slot, found: ours, deposits: None, earliest_withdrawal });
            }
        }
    }

    /// Parameters of the chain.
    pub fn spec(&self) -> &ChainSpec {
        &self.chain.spec
    }

    /// Effective balance of a validator, if it is known.
    pub fn stake_of(&self, validator: ValidatorIndex) -> Option<Gwei> {
        self.stakes.get(&validator).copied()
    }

    /// Handles the places of our validators in the sync committee of an epoch.
    pub fn sync_committee(&mut self, epoch: Epoch, duties: &[SyncDuty]) {
        let places = |duty: &SyncDuty| u64::try_from(duty.places.len()).unwrap_or(u64::MAX);
        let members = duties.iter().map(|duty| (duty.validator_index, places(duty))).collect();
        let period = self.chain.sync_period(epoch);
        self.chain.committees.insert(period, members);

        // Keep the two periods before this one, and forget any older ones.
        self.chain.committees = self.chain.committees.split_off(&period.saturating_sub(2));
    }

    /// Estimates the number of active validators from the number of attesters in one slot.
    pub fn attesters(&mut self, members: usize) {
        let members = u64::try_from(members).unwrap_or(u64::MAX);
        if members > 0 {
            self.chain.active = Some(members.saturating_mul(self.chain.spec.slots_per_epoch()));
        }
    }

    /// Notes that one of the validators had to attest in `slot`, which is after Izar.
    pub fn assigned(&mut self, slot: Slot) {
        self.chain.attested_in = self.chain.attested_in.max(Some(self.chain.spec.epoch_of(slot)));
    }

    /// Returns the slot of the next block to fetch. Blocks that are needed to settle balances come
    /// first, up to `newest`. After those, a cluster's first block may need to be confirmed.
    pub fn missing_block(&self, newest: Slot) -> Option<Slot> {
        let blocks = self
            .gaps()
            .filter_map(|gap| if let Gap::Block(slot) = gap { Some(slot) } else { None });
        let to_confirm =
            || self.clusters.values().find_map(|accounts| accounts.block_to_confirm(&self.chain));
        blocks.filter(|slot| *slot <= newest).min().or_else(to_confirm)
    }

    /// Records the latest finalized slot. Call this once per epoch.
    pub const fn finalize(&mut self, newest: Slot) {
        self.chain.finalized = [self.chain.finalized[1], Some(newest)];
    }

    /// Slot and hash of the next payload to read.
    pub fn missing_payload(&self) -> Option<(Slot, Root)> {
        self.gaps().find_map(|gap| {
            if let Gap::Payload(slot, hash) = gap { Some((slot, hash)) } else { None }
        })
    }

    /// For each cluster with unsettled balances, returns the first block or payload that's missing.
    fn gaps(&self) -> impl Iterator<Item = Gap> + '_ {
        self.clusters.values().filter_map(|accounts| {
            let to = accounts.new.as_ref()?.slot;
            let from = self.chain.slot_of(accounts.last.as_ref()?);
            self.chain.blocks.events(BalanceInterval { from, to }).err()
        })
    }

    /// Handles the block at `slot`, which is `None` if the slot is empty. Blocks are ignored until
    /// a cluster has been added.
    pub fn block(&mut self, slot: Slot, block: Option<&Block>) {
        if self.clusters.is_empty() {
            return;
        }
        let ours = self.ours();
        self.chain.blocks.add(slot, block, |validator| ours.contains(&validator));
        for accounts in self.clusters.values_mut() {
            accounts.confirm_block(&self.chain, slot, block);
        }
    }

    /// Handles the withdrawals in the payload of a slot.
    pub fn payload(&mut self, slot: Slot, withdrawals: &[Withdrawal]) {
        let ours = self.ours();
        self.chain.blocks.add_payload(slot, withdrawals, |validator| ours.contains(&validator));
    }

    /// Settles each cluster's new balances if nothing more is needed for that, and returns them
    /// with the earnings since the last ones.
    pub fn take_updates(&mut self) -> Vec<(ClusterId, BalanceUpdate)> {
        let chain = &self.chain;
        let updated = self
            .clusters
            .iter_mut()
            .map(|(cluster, accounts)| (cluster, accounts.take_update(chain)));
        updated.filter_map(|(cluster, update)| Some((*cluster, update?))).collect()
    }

    /// Returns each cluster's next sync committee, and its average time between blocks. The time of
    /// its next block isn't filled in.
    pub fn outlook(&self, now: Slot) -> Vec<(ClusterId, UpcomingDuties)> {
        let of = |(cluster, accounts): (&ClusterId, &Accounts)| {
            (*cluster, self.chain.outlook(accounts, now))
        };
        self.clusters.iter().map(of).collect()
    }
}

impl Accounts {
    /// Tries to settle the new balances. If that succeeds, or their earnings turn out to be
    /// unknowable, they become the last balances and are returned. Returns `None` while more data
    /// is needed.
    fn take_update(&mut self, chain: &ChainFacts) -> Option<BalanceUpdate> {
        let new = self.new.as_ref()?;
        let found = &new.found;
        let at_ms = chain.spec.slot_start(new.slot).get();

        let (from_ms, parts) = match &self.last {
            None => (at_ms, None),
            Some(last) => match chain.settle(last, new) {
                Progress::Waits | Progress::NeedsDeposits => return None,
                Progress::Unknown => (last.at_ms, None),
                Progress::Known(parts) => (last.at_ms, Some(parts)),
            },
        };

        let mean = self.stake.get().checked_div(self.earning).map(Gwei::new);
        let rates = if chain.spec.is_izar(new.slot) { None } else { chain.rates() };
        let balances = Balances {
            at_ms,
            validators: found.iter().map(|(validator, it)| (*validator, it.balance)).collect(),
            stakes: found
                .iter()
                .map(|(validator, it)| (*validator, it.effective_balance))
                .collect(),
            miss: rates.zip(mean).map(|(rates, mean)| rates.miss_cost(mean)),
            earliest_withdrawal: new.earliest_withdrawal,
            milestones: chain.milestones(self.last.as_ref(), new, parts.as_ref()),
        };

        self.new = None;
        self.last = Some(balances.clone());

        let each =
            parts.iter().flatten().map(|(validator, part)| (*validator, part.earned)).collect();
        let result = parts.map(|parts| parts.into_values().fold(Settlement::default(), add));
        Some(BalanceUpdate { balances, from_ms, result, each })
    }
}

impl ChainFacts {
    /// The estimated reward rates, once the number of active validators is known.
    fn rates(&self) -> Option<RewardRates> {
        self.active.map(|active| RewardRates::new(&self.spec, active))
    }

    fn slot_of(&self, balances: &Balances) -> Slot {
        self.spec.slot_at(UnixMillis::new(balances.at_ms)).unwrap_or_default()
    }

    /// Number of the sync committee period of an epoch.
    fn sync_period(&self, epoch: Epoch) -> u64 {
        epoch.get() / self.spec.preset.sync_committee_epochs.max(1)
    }

    /// The first epoch of a sync committee period.
    fn first_epoch(&self, period: u64) -> Epoch {
        Epoch::new(period.saturating_mul(self.spec.preset.sync_committee_epochs))
    }

    /// Forgets the blocks that are too old to explain any balances from `epoch` or later.
    fn drop_blocks_before(&mut self, epoch: Epoch) {
        let oldest = self.spec.first_slot(epoch).saturating_sub(MAX_BLOCKS);
        self.blocks.drop_before(oldest);
    }

    fn outlook(&self, accounts: &Accounts, now: Slot) -> UpcomingDuties {
        // These duties end at Izar or an unknown fork, even in mid-term.
        if !self.spec.has_bls_duties_in(self.spec.epoch_of(now)) {
            return UpcomingDuties::default();
        }
        let start = |period: u64| {
            let epoch = self.first_epoch(period).min(self.spec.bls_horizon());
            self.spec.slot_start(self.spec.first_slot(epoch)).get()
        };

        // Find the first known sync committee that includes one of the cluster's validators.
        let mut sync_committee = None;
        let mut last_known_period = None;
        for period in self.sync_period(self.spec.epoch_of(now)).. {
            let Some(committee) = self.committees.get(&period) else { break };
            last_known_period = Some(period);
            if sync_committee.is_some() {
                continue;
            }

            let members =
                committee.keys().filter(|member| accounts.validators.contains(*member)).count();
            if members > 0 {
                sync_committee = Some(SyncCommitteeTerm {
                    from_ms: start(period),
                    until_ms: start(period.saturating_add(1)),
                    validators: u32::try_from(members).unwrap_or(u32::MAX),
                });
            }
        }

        let slots_between_blocks =
            self.rates().and_then(|rates| rates.slots_between_blocks(accounts.stake));
        UpcomingDuties {
            block_ms: None,
            block_every_ms: slots_between_blocks
                .map(|slots| slots.saturating_mul(self.spec.slot_ms())),
            sync_committee,
            sync_known_until_ms: last_known_period.map(|period| start(period.saturating_add(1))),
        }
    }
}

fn add(one: Settlement, other: Settlement) -> Settlement {
    Settlement {
        earned: one.earned.saturating_add(other.earned),
        withdrawn: one.withdrawn.saturating_add(other.withdrawn.get()),
        moved: one.moved.saturating_add(other.moved.get()),
        deposited: one.deposited.saturating_add(other.deposited.get()),
        is_estimate: one.is_estimate || other.is_estimate,
    }
}

#[cfg(test)]
mod tests;
