//! Balances of the validators: rewards, penalties, withdrawals, deposits and the effects of
//! requests.
//!
//! Each block's withdrawal sweep visits one validator, so that withdrawals happen in all parts of
//! an epoch. The balances lag one slot behind the chain, so that a slot is only added once its
//! block is complete. A reorg doesn't change them.
//!
//! Source: consensus-specs, altair/beacon-chain.md, "Rewards and penalties";
//! capella/beacon-chain.md, `get_expected_withdrawals`.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_types::{
    ACTIVATION_BALANCE_GWEI, Epoch, ExecutionAddress, ForkName, Gwei, Slot, ValidatorIndex,
    ValidatorPubkey,
};
use serde_json::{Value, json};

use super::contracts::Contracts;
use super::deposits::{Deposits, Refund, Stake, final_slot};
use super::payloads;
use crate::chain::{Chain, Rates};
use crate::requests::izar::Registration;
use crate::requests::{Constants, Effect, PendingWithdrawal, State, Validator};

/// How many epochs' balances are kept, and how many blocks' withdrawals.
pub(super) const MAX_KEPT: usize = 256;
/// How many epochs' full validator records and withdrawal queues are kept.
const MAX_RECORDS: usize = 16;
/// Epochs between the exit of a slashed validator and its payout.
const SLASHED_DELAY: u64 = 8_187;

/// A validator's running totals since genesis, in Gwei.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Account {
    /// Rewards minus penalties.
    pub earned: i64,
    /// Withdrawals.
    pub withdrawn: u64,
    /// Deposits, including the first stake.
    pub deposited: u64,
    /// Stake moved in minus stake moved out, by consolidations and the switch to compounding.
    pub moved: i64,
}

impl Account {
    /// The balance that these totals add up to.
    pub fn balance(&self) -> u64 {
        self.deposited
            .saturating_add_signed(self.earned.saturating_add(self.moved))
            .saturating_sub(self.withdrawn)
    }
}

/// The data behind [`Balances`].
#[derive(Debug, Default)]
struct Ledger {
    /// Last slot that is in the balances.
    slot: Slot,
    /// Whether new slots are skipped. See [`Balances::freeze`].
    is_frozen: bool,
    /// Each validator's current totals.
    accounts: BTreeMap<ValidatorIndex, Account>,
    /// A cache of each validator's stake from [`Deposits`].
    stakes: BTreeMap<ValidatorIndex, Stake>,
    /// The number of blocks that followed a withheld payload. The withdrawal sweep pauses in those
    /// blocks, and then continues without skipping a validator.
    paused_sweeps: u64,
    /// The epoch and the [`Deposits::changes`] count for which `stakes` was computed.
    staked: Option<(Epoch, u64)>,
    /// The accounts at the first slot of each recent epoch.
    states: BTreeMap<Slot, BTreeMap<ValidatorIndex, Account>>,
    /// The validator records at the first slot of each recent epoch.
    records: BTreeMap<Slot, BTreeMap<ValidatorIndex, Validator>>,
    /// The pending partial withdrawals at the first slot of each recent epoch.
    withdrawal_queues: BTreeMap<Slot, VecDeque<PendingWithdrawal>>,
    /// The validator and amount in Gwei of each withdrawal in a recent block.
    withdrawals: BTreeMap<Slot, Vec<(ValidatorIndex, u64)>>,
    /// The part of the beacon state that requests work on. Its balances are copies of those in
    /// `accounts`, and [`Self::update_records`] refreshes them when they're needed.
    state: State,
    contracts: Contracts,
    /// A copy of [`Deposits::refunds`].
    refunds: Vec<Refund>,
}

/// Balances of a chain. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Balances(Arc<Mutex<Ledger>>);

impl Balances {
    /// Every validator's totals in the state of `slot`, if that's the first slot of a recent epoch.
    pub fn at(&self, slot: Slot) -> Option<BTreeMap<ValidatorIndex, Account>> {
        self.lock().states.get(&slot).cloned()
    }

    /// Changes the constants for all later requests.
    pub fn set_constants(&self, constants: Constants) {
        self.lock().state.constants = constants;
    }

    /// Stops updating the balances. On a long chain with many validators, that would take hours.
    pub fn freeze(&self) {
        self.lock().is_frozen = true;
    }

    /// Requested withdrawals in the state of a slot, if it is the first of a recent epoch.
    pub(super) fn withdrawal_queue(&self, slot: Slot) -> Option<VecDeque<PendingWithdrawal>> {
        self.lock().withdrawal_queues.get(&slot).cloned()
    }

    /// Sum of all withdrawals to an address up to a recent slot, in Gwei.
    pub(super) fn paid_until(&self, address: ExecutionAddress, slot: Slot) -> u64 {
        let ledger = self.lock();
        let own = ledger
            .stakes
            .iter()
            .filter(|(_, stake)| stake.credentials.as_bytes().ends_with(address.as_bytes()));
        // Take the validator's total, and subtract what was withdrawn after `slot`.
        let paid = |index: &ValidatorIndex| {
            let later = ledger.withdrawals.range(slot.next()..).flat_map(|(_, paid)| paid);
            let later =
                later.filter(|(validator, _)| validator == index).map(|(_, gwei)| gwei).sum();
            ledger.accounts.get(index).map_or(0, |account| account.withdrawn.saturating_sub(later))
        };
        let refunds = ledger.refunds.iter().filter(|it| it.address == address && it.slot <= slot);
        own.map(|(index, _)| paid(index)).chain(refunds.map(|it| it.amount.get())).sum()
    }

    pub(super) fn add_registration(&self, registration: Registration) {
        self.lock().state.add_registration(registration);
    }

    pub(super) fn with_state<T>(&self, read: impl FnOnce(&State) -> T) -> T {
        read(&self.lock().state)
    }

    /// Calls `work` with the request contracts, and the slot of the execution layer's newest block.
    pub(super) fn with_contracts<T>(&self, work: impl FnOnce(&mut Contracts, Slot) -> T) -> T {
        let mut ledger = self.lock();
        let slot = ledger.slot;
        work(&mut ledger.contracts, slot)
    }

    /// A validator and its beacon API status, in the state of `slot`, or at the head if that's
    /// `None`. For states older than [`MAX_RECORDS`] epochs, only the balance is historical.
    pub(super) fn validator(
        &self,
        index: ValidatorIndex,
        slot: Option<Slot>,
        chain: &Chain,
        deposits: &Deposits,
    ) -> Option<(Validator, &'static str)> {
        let pubkey = chain.pubkey_of(index)?;
        let stake = deposits.stake(&pubkey, chain.spec(), chain.head())?;

        let ledger = self.lock();
        let mut validator = ledger.record(index, pubkey, &stake, chain);
        if let Some(slot) = slot {
            let past = ledger.records.get(&slot).and_then(|records| records.get(&index));
            let balance = ledger.states.get(&slot)?.get(&index)?.balance();
            validator = Validator { balance, ..past.copied().unwrap_or(validator) };
        }
        // The fork shows from its first moment, although the ledger is a slot behind.
        if chain.is_izar(slot.unwrap_or(chain.head())) {
            ledger.upgrade_to_izar(index, &mut validator, chain);
        } else {
            validator.izar = None;
        }

        let is_withdrawable =
            validator.withdrawable_epoch <= chain.spec().epoch_of(slot.unwrap_or(ledger.slot));
        let epoch = chain.spec().epoch_of(slot.unwrap_or(chain.head()));
        let has_exited = validator.exit_epoch <= epoch && !chain.has_duties(index, epoch);
        let status = match validator.balance {
            0 if is_withdrawable => "withdrawal_done",
            _ if is_withdrawable => "withdrawal_possible",
            _ if validator.slashed => "active_slashed",
            _ if has_exited => "exited_unslashed",
            // A genesis validator keeps its duties, so it stays in this status until its payout.
            _ if validator.exit_epoch != Epoch::FAR_FUTURE => "active_exiting",
            _ => stake.status,
        };
        Some((validator, status))
    }

    /// Withdrawals that the block of a slot deducted, as in the beacon API.
    pub(super) fn withdrawals(&self, slot: Slot, chain: &Chain, deposits: &Deposits) -> Value {
        let paid = self.lock().withdrawals_in(slot, chain, deposits);
        let paid = paid.iter().map(|(validator, amount)| {
            json!({
                "index": slot,
                "validator_index": validator,
                "address": format!("0x{}", "00".repeat(20)),
                "amount": Gwei::new(*amount),
            })
        });
        paid.collect()
    }

    /// Brings the balances up to the slot before the chain's head.
    pub(super) fn advance(&self, chain: &Chain, deposits: &Deposits) {
        let mut ledger = self.lock();
        while ledger.slot.next() < chain.head() {
            let slot = ledger.slot.next();
            if !ledger.is_frozen {
                ledger.add_slot(slot, chain, deposits);
            }
            ledger.slot = slot;
        }
    }

    fn lock(&self) -> MutexGuard<'_, Ledger> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Ledger {
    /// The withdrawals in the block of `slot`.
    ///
    /// The ledger doesn't include the newest slot yet, but that block must already be complete,
    /// because clients cache blocks by their root. So its withdrawals come from a dry run on a copy
    /// of the accounts and the state.
    fn withdrawals_in(
        &self,
        slot: Slot,
        chain: &Chain,
        deposits: &Deposits,
    ) -> Vec<(ValidatorIndex, u64)> {
        if self.is_frozen || slot != self.slot.next() {
            return self.withdrawals.get(&slot).cloned().unwrap_or_default();
        }

        let mut next =
            Self { accounts: self.accounts.clone(), state: self.state.clone(), ..Self::default() };
        next.add_slot(slot, chain, deposits);
        next.withdrawals.remove(&slot).unwrap_or_default()
    }

    /// Applies one slot: first the epoch processing if it starts an epoch, and then its block.
    fn add_slot(&mut self, slot: Slot, chain: &Chain, deposits: &Deposits) {
        let spec = chain.spec();
        let epoch = chain.spec().epoch_of(slot);
        let rates = Rates::for_chain(chain);
        let is_first = spec.first_slot(epoch) == slot;

        // Stakes only change with a new epoch or a change to the deposits.
        let staked = Some((epoch, deposits.changes()));
        let mut stakes = std::mem::take(&mut self.stakes);
        let has_new_stakes = std::mem::replace(&mut self.staked, staked) != staked;
        if has_new_stakes {
            stakes.clear();
            for validator in chain.validators() {
                let stake =
                    chain.pubkey_of(validator).and_then(|key| deposits.stake(&key, spec, slot));
                let Some(stake) = stake else { continue };
                self.accounts.entry(validator).or_default().deposited = stake.balance.get();
                stakes.insert(validator, stake);
            }
            self.refunds = deposits.refunds();
        }

        // At the start of an epoch, pay the attestation rewards for the epoch before the last.
        if is_first && epoch >= Epoch::new(2) {
            let rewarded = epoch.saturating_sub(2);
            let slots =
                spec.first_slot(rewarded)..=spec.first_slot(rewarded.next()).saturating_sub(1);
            for (validator, _) in stakes.iter().filter(|(_, stake)| stake.active_from <= rewarded) {
                let known = self.state.validators.get(validator);
                let has_exited = known.is_some_and(|it| it.exit_epoch <= rewarded);
                if has_exited || !chain.is_drawn(*validator, rewarded) {
                    continue;
                }

                let stake =
                    known.map_or(Gwei::new(ACTIVATION_BALANCE_GWEI), |it| it.effective_balance);
                let votes = chain.inclusions(*validator, slots.clone());
                let attested = votes.iter().any(|vote| vote.included_in.is_some());
                let scale = chain.epochs_per_attestation(*validator, rewarded).cast_signed();
                let reward = rates.attestation(stake, attested).total();
                self.earn(*validator, reward.saturating_mul(scale));
            }
        }

        self.state.epoch = epoch;
        self.state.total_active_balance = ACTIVATION_BALANCE_GWEI.saturating_mul(chain.active());
        if has_new_stakes || !self.state.withdrawals.is_empty() {
            self.update_records(&stakes, chain);
        }
        if is_first {
            for (source, target, gwei) in self.state.process_pending_consolidations() {
                self.add_moved(source, -gwei.cast_signed());
                self.add_moved(target, gwei.cast_signed());
            }
            self.state.process_effective_balance_updates();
        }

        // Pay out withdrawals, unless the previous payload was withheld.
        if chain.has_block(slot) && payloads::deducted_in(chain, slot) == slot {
            for (validator, gwei) in self.state.pay_partial_withdrawals() {
                self.withdraw(slot, validator, gwei);
            }
            self.sweep(slot, &stakes);
        } else if chain.has_block(slot) {
            self.paused_sweeps += 1;
        }

        // Process the block's requests, and pay its proposer and the sync committee.
        if chain.has_block(slot) {
            self.process_requests(slot, &stakes, chain, deposits);
            if chain.has_proposal(slot) {
                self.earn(chain.proposer_of(slot), rates.block);
            }

            // Izar has no sync committee.
            let members: Vec<_> =
                if chain.is_izar(slot) { Vec::new() } else { stakes.keys().copied().collect() };
            let voters = chain.sync_votes(slot.saturating_sub(1));
            for duty in chain.sync_duties(&members) {
                let places = i64::try_from(duty.places.len()).unwrap_or(i64::MAX);
                let voted = voters.contains(&duty.validator_index);
                let reward = rates.sync_message.saturating_mul(places);
                self.earn(duty.validator_index, if voted { reward } else { -reward });
            }
        }

        // Keep a snapshot of each epoch's first slot, for requests about past states.
        if is_first {
            self.states.insert(slot, self.accounts.clone());
            if self.states.len() > MAX_KEPT {
                self.states.pop_first();
            }
            self.records.insert(slot, self.state.validators.clone());
            self.withdrawal_queues.insert(slot, self.state.withdrawals.clone());
            if self.records.len() > MAX_RECORDS {
                self.withdrawal_queues.pop_first();
                self.records.pop_first();
            }
        }
        self.stakes = stakes;
    }

    fn earn(&mut self, validator: ValidatorIndex, gwei: i64) {
        if let Some(account) = self.accounts.get_mut(&validator) {
            account.earned = account.earned.saturating_add(gwei);
        }
    }

    fn add_moved(&mut self, validator: ValidatorIndex, gwei: i64) {
        self.accounts
            .entry(validator)
            .and_modify(|account| account.moved = account.moved.saturating_add(gwei));
    }

    /// Builds a validator's current record from its stake and account. This also applies the exits
    /// that `self.state` doesn't process itself, such as a voluntary exit or a slashing.
    fn record(
        &self,
        index: ValidatorIndex,
        pubkey: ValidatorPubkey,
        stake: &Stake,
        chain: &Chain,
    ) -> Validator {
        let account = self.accounts.get(&index).copied().unwrap_or_default();
        let balance = Account { deposited: stake.balance.get(), ..account }.balance();
        let known = self.state.validators.get(&index).copied();
        let mut validator = Validator {
            withdrawal_credentials: stake.credentials,
            balance,
            activation_epoch: stake.active_from,
            ..known.unwrap_or_else(|| Validator::new(pubkey, stake.credentials, balance))
        };

        if let Some(epoch) = chain.leaves(index).or(chain.slashed_exit(index)) {
            validator.exit(epoch, &self.state.constants);
        }
        if let Some(epoch) = chain.slashed_exit(index) {
            validator.slashed = true;
            validator.withdrawable_epoch = epoch.saturating_add(SLASHED_DELAY);
        }
        if chain.izar().is_some_and(|izar| izar <= self.state.epoch) {
            self.upgrade_to_izar(index, &mut validator, chain);
        }
        validator
    }

    fn upgrade_to_izar(&self, index: ValidatorIndex, validator: &mut Validator, chain: &Chain) {
        let spec = chain.spec();
        let Some(fork) = chain.izar() else { return };
        let finalized = final_slot(spec, spec.first_slot(fork));
        let without_transaction = chain.izar_key(index).map(|record| (record.to_bytes(), 0));
        let registration = self.state.final_registration(index, finalized);
        let registered =
            registration.map(|it| (it.pq_data, it.sweep_threshold)).or(without_transaction);
        validator.upgrade_to_izar(registered, fork, &self.state.constants);
    }

    /// Rebuilds the validator records in `self.state`.
    fn update_records(&mut self, stakes: &BTreeMap<ValidatorIndex, Stake>, chain: &Chain) {
        let records = stakes.iter().filter_map(|(index, stake)| {
            Some((*index, self.record(*index, chain.pubkey_of(*index)?, stake, chain)))
        });
        self.state.validators = records.collect();
    }

    /// Processes the withdrawal and consolidation requests that the block of `slot` dequeues, and
    /// the registrations of the block before.
    fn process_requests(
        &mut self,
        slot: Slot,
        stakes: &BTreeMap<ValidatorIndex, Stake>,
        chain: &Chain,
        deposits: &Deposits,
    ) {
        let requests = self.contracts.pass(slot);
        let parent = slot.saturating_sub(1);
        let is_open = [parent, slot].iter().all(|slot| chain.spec().is_of(ForkName::Heze, *slot));
        let registrations = match &mut self.contracts.registry {
            Some(registry) if is_open => registry.pass(parent),
            _ => Vec::new(),
        };
        if !requests.is_empty() || !registrations.is_empty() {
            self.update_records(stakes, chain);
        }

        for request in registrations {
            self.state.process_registration(request, slot);
        }

        // A switch to compounding sends the balance above 32 ETH through the deposit queue.
        for (sender, request) in requests {
            if let Some(Effect::Switched(index, excess)) = self.state.process(sender, request)
                && let Some(validator) = self.state.validators.get(&index)
            {
                deposits.switch(
                    validator.pubkey,
                    validator.withdrawal_credentials,
                    excess,
                    self.state.epoch,
                );
                self.add_moved(index, -excess.cast_signed());
            }
        }
    }

    /// Runs the withdrawal sweep for the validator whose turn it is. It pays out the whole balance
    /// once the validator is withdrawable, and otherwise anything above its maximum effective
    /// balance.
    fn sweep(&mut self, slot: Slot, stakes: &BTreeMap<ValidatorIndex, Stake>) {
        let count = u64::try_from(stakes.len()).unwrap_or(u64::MAX);
        let turn = slot
            .get()
            .saturating_sub(self.paused_sweeps)
            .checked_rem(count)
            .and_then(|turn| usize::try_from(turn).ok());
        let Some(index) = turn.and_then(|turn| stakes.keys().nth(turn)) else { return };
        let Some((account, validator)) =
            self.accounts.get(index).zip(self.state.validators.get(index))
        else {
            return;
        };

        let remains = match validator.max_effective_balance() {
            _ if !validator.has_execution_address() => return,
            _ if validator.withdrawable_epoch <= self.state.epoch => 0,
            most if most == validator.effective_balance.get() => most,
            _ => return,
        };
        let above = account.balance().saturating_sub(remains);
        if above > 0 {
            self.withdraw(slot, *index, above);
        }
    }

    fn withdraw(&mut self, slot: Slot, validator: ValidatorIndex, gwei: u64) {
        self.accounts
            .entry(validator)
            .and_modify(|it| it.withdrawn = it.withdrawn.saturating_add(gwei));
        self.withdrawals.entry(slot).or_default().push((validator, gwei));
        if self.withdrawals.len() > MAX_KEPT {
            self.withdrawals.pop_first();
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_testkit::chain_spec;
    use hearth_types::{ExecutionAddress, ForkName, GWEI_PER_ETH};

    use super::super::deposits::DEFAULT_CREDENTIALS;
    use super::*;
    use crate::requests::CONSOLIDATION_CONTRACT;

    #[test]
    fn deposit_above_the_stake_is_paid_out() {
        let keys = [1, 2].map(|n| SecretKey::from_bytes(&[n; 32]).unwrap().public_key());
        let first = ValidatorPubkey::new(keys[0].to_bytes());
        let mut chain = Chain::new(chain_spec(ForkName::Fulu, 4), keys.into());
        let balances = Balances::default();
        let deposits = Deposits::default();
        deposits.set_credentials(first, DEFAULT_CREDENTIALS);
        deposits.top_up(first, Gwei::new(GWEI_PER_ETH), Slot::new(9));
        chain.advance(Slot::new(30));
        balances.advance(&chain, &deposits);
        assert_eq!(balances.at(Slot::new(27)), None, "it is not the first slot of an epoch");
        let state = balances.at(Slot::new(28)).unwrap();
        let [first, second] = [0, 1].map(|index| state[&ValidatorIndex::new(index)]);
        assert!(first.earned < 0 && first.earned == second.earned, "neither validator attested");
        assert_eq!([first, second].map(|it| it.deposited), [33 * GWEI_PER_ETH, 32 * GWEI_PER_ETH]);
        assert!(first.withdrawn > 0 && second.withdrawn == 0);
        assert!(
            first.balance() <= ACTIVATION_BALANCE_GWEI
                && second.balance() < ACTIVATION_BALANCE_GWEI
        );
    }

    #[test]
    fn switch_to_compounding_sends_the_excess_through_the_deposit_queue() {
        let keys = [1, 2, 3].map(|n| SecretKey::from_bytes(&[n; 32]).unwrap().public_key());
        let key = ValidatorPubkey::new(keys[0].to_bytes());
        let mut chain = Chain::new(chain_spec(ForkName::Fulu, 4), keys.into());
        let balances = Balances::default();
        let deposits = Deposits::default();
        deposits.set_stake(key, DEFAULT_CREDENTIALS, Gwei::new(34 * GWEI_PER_ETH));
        let owner = ExecutionAddress::new(*DEFAULT_CREDENTIALS.as_bytes().last_chunk().unwrap());
        let data = key.as_bytes().repeat(2);
        balances
            .with_contracts(|it, _| it.add(owner, CONSOLIDATION_CONTRACT, 1, &data, Slot::new(1)))
            .unwrap();
        let seen = [1, 2, 5].map(|head| {
            chain.advance(Slot::new(head));
            balances.advance(&chain, &deposits);
            let (it, _) =
                balances.validator(ValidatorIndex::new(0), None, &chain, &deposits).unwrap();
            (
                it.withdrawal_credentials.as_bytes()[0],
                it.balance / GWEI_PER_ETH,
                it.effective_balance.get() / GWEI_PER_ETH,
            )
        });
        assert_eq!(seen, [(1, 34, 32), (2, 32, 32), (2, 34, 34)]);
    }
}
