//! Balances of the validators: rewards, penalties, withdrawals and deposits.
//!
//! Amounts follow the rules of a real chain. A block pays out one validator at most, so that withdrawals
//! happen in all parts of an epoch. The balances follow the chain one slot later, when its block is complete.
//! A reorg does not change them.
//!
//! Source: consensus-specs, altair/beacon-chain.md, "Rewards and penalties"; capella/beacon-chain.md,
//! `get_expected_withdrawals`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_types::{Epoch, Gwei, Slot, ValidatorIndex};
use serde_json::{Value, json};

use super::deposits::{Deposits, Stake};
use crate::chain::Chain;

const ETHER: u64 = 1_000_000_000;
const STAKE: u64 = 32 * ETHER;
const COMPOUNDING_STAKE: u64 = 2_048 * ETHER;
/// Number of stored states and withdrawals.
const MOST_KEPT: usize = 256;

/// Sums of a validator since genesis, in Gwei.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Account {
    /// Rewards minus penalties.
    pub earned: i64,
    /// Withdrawals.
    pub withdrawn: u64,
    /// Deposits, including the first stake.
    pub deposited: u64,
}

impl Account {
    /// Balance that results from the sums.
    pub fn balance(&self) -> u64 {
        self.deposited.saturating_add_signed(self.earned).saturating_sub(self.withdrawn)
    }
}

#[derive(Debug, Default)]
struct Ledger {
    /// Last slot that is in the balances.
    slot: Slot,
    accounts: BTreeMap<ValidatorIndex, Account>,
    stakes: BTreeMap<ValidatorIndex, Stake>,
    /// Epoch of the stakes, and the number of changes that they include.
    staked: Option<(Epoch, u64)>,
    /// State of the first slot of each epoch.
    states: BTreeMap<Slot, BTreeMap<ValidatorIndex, Account>>,
    withdrawals: BTreeMap<Slot, (ValidatorIndex, u64)>,
}

/// Balances of a chain. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Balances(Arc<Mutex<Ledger>>);

impl Balances {
    /// Sums of all validators in the state of a slot, if it is the first of a recent epoch.
    pub fn at(&self, slot: Slot) -> Option<BTreeMap<ValidatorIndex, Account>> {
        self.lock().states.get(&slot).cloned()
    }

    /// Newest sums of a validator.
    pub(super) fn newest(&self, validator: ValidatorIndex) -> Option<Account> {
        self.lock().accounts.get(&validator).copied()
    }

    /// Withdrawals in the block of a slot, as in the beacon API.
    pub(super) fn withdrawals(&self, slot: Slot) -> Value {
        let ledger = self.lock();
        let paid = ledger.withdrawals.get(&slot).map(|(validator, amount)| {
            json!({
                "index": slot,
                "validator_index": validator,
                "address": format!("0x{}", "00".repeat(20)),
                "amount": Gwei::new(*amount),
            })
        });
        json!(paid.into_iter().collect::<Vec<_>>())
    }

    /// Adds all slots before the newest one.
    pub(super) fn advance(&self, chain: &Chain, deposits: &Deposits) {
        let mut ledger = self.lock();
        while ledger.slot.next() < chain.head() {
            let slot = ledger.slot.next();
            ledger.add_slot(slot, chain, deposits);
            ledger.slot = slot;
        }
    }

    fn lock(&self) -> MutexGuard<'_, Ledger> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Ledger {
    fn add_slot(&mut self, slot: Slot, chain: &Chain, deposits: &Deposits) {
        let (spec, epoch) = (chain.spec(), chain.spec().epoch_of(slot));
        let rates = Rates::of(chain);
        let is_first = spec.first_slot(epoch) == slot;
        let staked = Some((epoch, deposits.changes()));
        let mut stakes = std::mem::take(&mut self.stakes);
        if std::mem::replace(&mut self.staked, staked) != staked {
            stakes.clear();
            for validator in chain.validators() {
                let stake = chain.pubkey_of(validator).and_then(|key| deposits.stake(&key, spec, slot));
                let Some(stake) = stake else { continue };
                self.accounts.entry(validator).or_default().deposited = stake.balance.get();
                stakes.insert(validator, stake);
            }
        }
        if is_first && epoch >= Epoch::new(2) {
            let rewarded = epoch.saturating_sub(2);
            let slots = spec.first_slot(rewarded)..=spec.first_slot(rewarded.next()).saturating_sub(1);
            for (validator, _) in stakes.iter().filter(|(_, stake)| stake.active_from <= rewarded) {
                let votes = chain.inclusions(*validator, slots.clone());
                let attested = votes.iter().any(|vote| vote.included_in.is_some());
                self.earn(*validator, if attested { rates.attestation } else { -rates.penalty });
            }
        }
        if chain.has_block(slot) {
            self.withdraw(slot, &stakes);
            if chain.paid_in(slot).is_some() {
                self.earn(chain.proposer_of(slot), rates.block);
            }
            let (members, voters): (Vec<_>, _) =
                (stakes.keys().copied().collect(), chain.sync_votes(slot.saturating_sub(1)));
            for duty in chain.sync_duties(&members) {
                let places = i64::try_from(duty.places.len()).unwrap_or(i64::MAX);
                let voted = voters.contains(&duty.validator_index);
                let reward = rates.sync_message.saturating_mul(places);
                self.earn(duty.validator_index, if voted { reward } else { -reward });
            }
        }
        if is_first {
            self.states.insert(slot, self.accounts.clone());
            if self.states.len() > MOST_KEPT {
                self.states.pop_first();
            }
        }
        self.stakes = stakes;
    }

    fn earn(&mut self, validator: ValidatorIndex, gwei: i64) {
        if let Some(account) = self.accounts.get_mut(&validator) {
            account.earned = account.earned.saturating_add(gwei);
        }
    }

    /// Pays out everything above the stake of the validator whose turn it is.
    fn withdraw(&mut self, slot: Slot, stakes: &BTreeMap<ValidatorIndex, Stake>) {
        let count = u64::try_from(stakes.len()).unwrap_or(u64::MAX);
        let turn = slot.get().checked_rem(count).and_then(|turn| usize::try_from(turn).ok());
        let Some((validator, stake)) = turn.and_then(|turn| stakes.iter().nth(turn)) else { return };
        let Some(account) = self.accounts.get_mut(validator) else { return };
        let remains = if stake.credentials.as_bytes().starts_with(&[2]) { COMPOUNDING_STAKE } else { STAKE };
        let above = account.balance().saturating_sub(remains);
        if above > 0 {
            account.withdrawn = account.withdrawn.saturating_add(above);
            self.withdrawals.insert(slot, (*validator, above));
            if self.withdrawals.len() > MOST_KEPT {
                self.withdrawals.pop_first();
            }
        }
    }
}

/// Rewards of a validator with 32 ether, in Gwei.
pub(super) struct Rates {
    attestation: i64,
    /// Parts of the attestation's reward.
    pub(super) source: i64,
    pub(super) target: i64,
    pub(super) head: i64,
    penalty: i64,
    sync_message: i64,
    block: i64,
}

impl Rates {
    pub(super) fn of(chain: &Chain) -> Self {
        let spec = chain.spec();
        let total = STAKE.saturating_mul(chain.active().max(1));
        let base = 64 * ETHER / total.isqrt();
        let in_slot = base.saturating_mul(total / ETHER) / spec.slots_per_epoch();
        let of = |gwei: u64| i64::try_from(gwei).unwrap_or(i64::MAX);
        Self {
            attestation: of(32 * base * (14 + 26 + 14) / 64),
            source: of(32 * base * 14 / 64),
            target: of(32 * base * 26 / 64),
            head: of(32 * base * 14 / 64),
            penalty: of(32 * base * (14 + 26) / 64),
            sync_message: of(in_slot * 2 / 64 / spec.preset.sync_committee_size.max(1)),
            block: of(in_slot * 8 / 64),
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_testkit::chain_spec;
    use hearth_types::{ForkName, ValidatorPubkey};

    use super::super::deposits::DEFAULT_CREDENTIALS;
    use super::*;

    #[test]
    fn deposit_above_the_stake_is_paid_out() {
        let keys = [1, 2].map(|n| SecretKey::from_bytes(&[n; 32]).unwrap().public_key());
        let first = ValidatorPubkey::new(keys[0].to_bytes());
        let mut chain = Chain::new(chain_spec(ForkName::Fulu, 4), keys.into());
        let (balances, deposits) = (Balances::default(), Deposits::default());
        deposits.set_credentials(first, DEFAULT_CREDENTIALS);
        deposits.top_up(first, Gwei::new(ETHER), Slot::new(9));
        chain.advance(Slot::new(30));
        balances.advance(&chain, &deposits);
        assert_eq!(balances.at(Slot::new(27)), None, "it is not the first slot of an epoch");
        let state = balances.at(Slot::new(28)).unwrap();
        let [first, second] = [0, 1].map(|index| state[&ValidatorIndex::new(index)]);
        assert!(first.earned < 0 && first.earned == second.earned, "neither validator attested");
        assert_eq!([first, second].map(|it| it.deposited), [33 * ETHER, 32 * ETHER]);
        assert!(first.withdrawn > 0 && second.withdrawn == 0);
        assert!(first.balance() <= STAKE && second.balance() < STAKE);
    }
}
