//! Compares a cluster's stake on the chain with the plan in its cluster lock, and decides which
//! deposit is due next. Does no IO.
//!
//! The first deposit with a valid signature from the validator's key sets the withdrawal
//! credentials, and later deposits only add to the balance. So an existing validator keeps its
//! credentials. For a new one, the first valid deposit in the queue decides, and the address is
//! *settled* once that deposit's block is finalized.
//!
//! Source: consensus-specs, electra/beacon-chain.md, `process_pending_deposits`,
//! `apply_pending_deposit`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hearth_beacon::{PendingDeposit, ValidatorStake};
use hearth_crypto::k1::checksum_address;
use hearth_model::deposit::DepositStep;
use hearth_obol::cluster::{
    AmountError, Deposit, Lock, UsableLock, amounts_to_sign, check_amounts, withdrawal_credentials,
};
use hearth_types::{
    ACTIVATION_BALANCE_GWEI, DepositMessage, ExecutionAddress, ForkVersion, GWEI_PER_ETH, Gwei,
    Root, Slot, ValidatorPubkey,
};

use crate::activation::{Deposited, ExpectedStart, QueueState, expected_start};

const MAX_COMPOUNDING_GWEI: u64 = 2_048 * GWEI_PER_ETH;
/// How much an active validator may have lost to missed duties and still count as fully funded.
const TOLERATED_LOSS_GWEI: u64 = GWEI_PER_ETH;

/// Planned stake of a cluster's validators.
#[derive(Clone, Debug)]
pub struct StakePlan {
    /// Withdrawal credentials of each validator. `None` if the plan has no address.
    credentials: BTreeMap<ValidatorPubkey, Option<Root>>,
    /// Amounts of the signed deposits, ascending.
    amounts: Vec<Gwei>,
    /// Deposits in the lock. Their signatures are not verified yet.
    signed: Arc<[Deposit]>,
    /// Planned stake of each validator.
    planned: Gwei,
    compounding: bool,
    genesis: ForkVersion,
}

/// What the beacon nodes report about the validators' stake.
#[derive(Clone, Debug, Default)]
pub struct ChainStake {
    /// Validators that exist on the chain.
    pub stakes: Vec<ValidatorStake>,
    /// Pending deposits in queue order. `None` if no beacon node returns them.
    pub pending: Option<Vec<PendingDeposit>>,
    /// Newest finalized slot, if known.
    pub finalized: Option<Slot>,
    /// Deposit queue of the whole chain, if known.
    pub queue: Option<QueueState>,
}

/// Stake of a cluster, compared with its plan.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct StakeState {
    /// Next step.
    pub step: DepositStep,
    /// The lowest stake among the validators that need more, or the planned stake if none does.
    pub least: Gwei,
    /// Whether finalized blocks have the planned stake of all validators.
    pub is_final: bool,
    /// Validators that need the next deposit.
    pub validators: Vec<ValidatorPubkey>,
    /// When the first validator is expected to start. `None` if there's no deposit, or if a
    /// validator has already been activated.
    pub start: Option<ExpectedStart>,
}

/// State of one validator's deposit.
enum Stake {
    Nothing,
    /// Deposited with the planned withdrawal address.
    There {
        /// The balance plus all pending deposits.
        amount: Gwei,
        /// Whether the withdrawal address can no longer change.
        settled: bool,
        /// Whether the validator needs no further deposit.
        complete: bool,
        /// Whether it is complete even without the deposits that aren't finalized yet.
        is_final: bool,
    },
    /// Deposited with withdrawal credentials that don't have the planned address.
    Elsewhere {
        found: Root,
        planned: Root,
    },
}

impl StakePlan {
    /// Planned withdrawal credentials of a validator.
    pub fn withdrawal_credentials(&self, validator: &ValidatorPubkey) -> Option<Root> {
        *self.credentials.get(validator)?
    }

    /// Planned withdrawal address of a validator.
    pub fn withdrawal_address(&self, validator: &ValidatorPubkey) -> Option<ExecutionAddress> {
        address(&self.withdrawal_credentials(validator)?)
    }

    /// Builds a plan that makes each of these deposits once. They must all have the same amount.
    pub(crate) fn from_deposits(deposits: &[Deposit], genesis: ForkVersion) -> Self {
        let credentials = deposits.iter().filter_map(|deposit| {
            let key = ValidatorPubkey::new(deposit.public_key.as_slice().try_into().ok()?);
            Some((key, deposit.withdrawal_credentials.as_slice().try_into().ok().map(Root::new)))
        });
        let amount = deposits.first().map(|deposit| deposit.amount).unwrap_or_default();
        Self {
            credentials: credentials.collect(),
            amounts: vec![amount],
            signed: deposits.into(),
            planned: amount.max(Gwei::new(ACTIVATION_BALANCE_GWEI)),
            // Credentials of type 0x02 are compounding.
            compounding: deposits
                .iter()
                .all(|deposit| deposit.withdrawal_credentials.starts_with(&[2])),
            genesis,
        }
    }

    /// Reads the plan from the cluster lock.
    pub(crate) fn from_lock(lock: &UsableLock) -> Self {
        let plan = &lock.lock().definition;
        let credentials = credentials_of(lock.lock()).into_iter();

        // Use the amounts of the lock's signed deposits. If it has none, use those that the plan
        // asks for.
        let signed = lock.lock().validators.iter().flat_map(|validator| &validator.deposits);
        let mut amounts: Vec<Gwei> = signed.clone().map(|deposit| deposit.amount).collect();
        amounts.sort_unstable();
        amounts.dedup();
        let wanted = plan.deposit_amounts.as_deref().unwrap_or_default();
        if amounts.is_empty() {
            amounts = amounts_to_sign(wanted, plan.compounding);
        }

        // The planned stake is the sum of the plan's deposits, within what one validator can stake.
        let most = if plan.compounding { MAX_COMPOUNDING_GWEI } else { ACTIVATION_BALANCE_GWEI };
        let sum = wanted.iter().fold(0_u64, |sum, amount| sum.saturating_add(amount.get()));
        Self {
            credentials: credentials
                .map(|(key, planned)| (ValidatorPubkey::new(key), planned.map(Root::new)))
                .collect(),
            amounts,
            signed: signed.cloned().collect(),
            planned: Gwei::new(sum.clamp(ACTIVATION_BALANCE_GWEI, most)),
            compounding: plan.compounding,
            genesis: lock.fork_version(),
        }
    }

    /// Public keys of the validators.
    pub fn validators(&self) -> Vec<ValidatorPubkey> {
        self.credentials.keys().copied().collect()
    }

    /// Whether the rewards compound.
    pub const fn compounds(&self) -> bool {
        self.compounding
    }

    /// Fork version at the genesis of the cluster's chain.
    pub const fn genesis(&self) -> ForkVersion {
        self.genesis
    }

    /// Withdrawal credentials of each validator.
    pub(crate) fn credentials(&self) -> Credentials {
        let planned = self.credentials.iter();
        planned
            .map(|(key, planned)| (*key.as_bytes(), planned.map(|root| *root.as_bytes())))
            .collect()
    }

    /// Builds an unsigned deposit of each amount for each of these validators, or for all
    /// validators if the list is empty.
    pub fn new_deposits(
        &self,
        validators: &[ValidatorPubkey],
        amounts: &[Gwei],
    ) -> Result<Vec<DepositMessage>, AmountError> {
        // `check_amounts` requires a full stake in total. The rest of the stake may already have
        // its deposits, so add 32 ETH to check only the individual amounts.
        check_amounts(
            &[amounts, &[Gwei::new(ACTIVATION_BALANCE_GWEI)]].concat(),
            self.compounding,
        )?;
        let amounts: BTreeSet<Gwei> = amounts.iter().copied().collect();

        let mut deposits = Vec::new();
        for (&pubkey, planned) in &self.credentials {
            if !validators.is_empty() && !validators.contains(&pubkey) {
                continue;
            }
            let Some(planned) = planned else { continue };

            let withdrawal_credentials = *planned.as_bytes();
            for &amount in &amounts {
                deposits.push(DepositMessage { pubkey, withdrawal_credentials, amount });
            }
        }
        Ok(deposits)
    }

    /// Whether the stake of a deposit goes to the planned address.
    pub fn allows(&self, deposit: &DepositMessage) -> bool {
        let planned = self.credentials.get(&deposit.pubkey).copied().flatten();
        planned.is_some_and(|planned| *planned.as_bytes() == deposit.withdrawal_credentials)
    }

    /// A shortcut for [`Self::judge`] that doesn't need the long list of pending deposits. It works
    /// if all validators have been activated. Returns `None` if pending deposits could change the
    /// result.
    pub fn judge_without_pending(&self, stakes: &[ValidatorStake]) -> Option<StakeState> {
        if stakes.len() < self.credentials.len() || stakes.iter().any(|stake| stake.waiting) {
            return None;
        }

        let stakes = stakes.to_vec();
        let pending = Some(Vec::new());
        let state = self.judge(&ChainStake { stakes, pending, ..ChainStake::default() });

        // The rest of a compounding validator's stake may be in the queue.
        if matches!(state.step, DepositStep::Rest { .. }) {
            return None;
        }
        Some(state)
    }

    /// Compares the chain with the plan, and decides on the next step.
    pub fn judge(&self, chain: &ChainStake) -> StakeState {
        let deposited: Vec<Deposited<'_>> =
            self.credentials.keys().map(|key| self.deposited(*key, chain)).collect();
        let stakes: Vec<Stake> = self
            .credentials
            .values()
            .zip(&deposited)
            .map(|(planned, deposited)| self.stake_of(*planned, deposited, chain.finalized))
            .collect();

        let lacking = stakes.iter().filter_map(|stake| match stake {
            Stake::Nothing => Some(Gwei::new(0)),
            Stake::There { amount, complete: false, .. } => Some(*amount),
            _ => None,
        });
        let least = lacking.min().unwrap_or(self.planned);
        let step = self.next_step(&stakes, least, chain);

        let is_next = |stake: &Stake| match step {
            DepositStep::First { .. } => matches!(stake, Stake::Nothing),
            DepositStep::Rest { .. } => matches!(stake, Stake::There { complete: false, .. }),
            _ => false,
        };
        let next = self.credentials.keys().zip(&stakes).filter(|(_, stake)| is_next(stake));
        let validators = next.map(|(key, _)| *key).collect();

        let start = expected_start(&deposited, chain.queue.as_ref(), chain.finalized);
        let is_final =
            stakes.iter().all(|stake| matches!(stake, Stake::There { is_final: true, .. }));
        StakeState { step, least, is_final, validators, start }
    }

    /// Chooses the cluster's next step. A wrong withdrawal address outranks everything else, and
    /// the rest of the stake is only due once every validator's address is settled.
    fn next_step(&self, stakes: &[Stake], least: Gwei, chain: &ChainStake) -> DepositStep {
        let count = |wanted: fn(&Stake) -> bool| {
            u32::try_from(stakes.iter().filter(|stake| wanted(stake)).count()).unwrap_or(u32::MAX)
        };

        for stake in stakes {
            if let Stake::Elsewhere { found, planned } = stake {
                return DepositStep::Elsewhere {
                    validators: count(|stake| matches!(stake, Stake::Elsewhere { .. })),
                    found: describe_destination(found),
                    planned: describe_destination(planned),
                };
            }
        }

        let undeposited = count(|stake| matches!(stake, Stake::Nothing));
        if undeposited > 0 {
            let amount = self.amounts.first().copied().unwrap_or_default();
            let whole = amount >= self.planned;
            let blind = chain.pending.is_none();
            return DepositStep::First { validators: undeposited, amount, whole, blind };
        }

        let unsettled = count(|stake| matches!(stake, Stake::There { settled: false, .. }));
        if unsettled > 0 {
            return DepositStep::Settling { validators: unsettled };
        }

        let incomplete = count(|stake| matches!(stake, Stake::There { complete: false, .. }));
        if incomplete > 0 {
            let missing = self.planned.saturating_sub(least.get());
            let amount = self.amount_for(missing);
            return DepositStep::Rest { validators: incomplete, amount, missing };
        }

        DepositStep::Complete
    }

    /// Decides on the next step for one validator, regardless of the others.
    pub fn step_of(&self, key: ValidatorPubkey, chain: &ChainStake) -> DepositStep {
        let Some(planned) = self.withdrawal_credentials(&key) else { return DepositStep::Unknown };
        Self { credentials: [(key, Some(planned))].into(), ..self.clone() }.judge(chain).step
    }

    /// Returns the deposit that this validator needs next.
    ///
    /// Errors: the validator's current step, if no deposit is due, or if the first deposit is due
    /// and the lock has no validly signed one.
    pub fn next_deposit(
        &self,
        key: ValidatorPubkey,
        chain: &ChainStake,
    ) -> Result<Deposit, DepositStep> {
        let planned = self.withdrawal_credentials(&key).ok_or(DepositStep::Unknown)?;
        let step = self.step_of(key, chain);
        let unsigned = |amount| Deposit {
            public_key: key.as_bytes().to_vec(),
            withdrawal_credentials: planned.as_bytes().to_vec(),
            amount,
            signature: vec![0; 96],
        };

        match step {
            DepositStep::First { amount, .. } => self.find_signed(&unsigned(amount)).ok_or(step),
            // The first signed deposit is finalized, so the chain checks no further signatures and
            // an unsigned top-up will do. The minimum deposit is 1 ETH.
            DepositStep::Rest { missing, .. } => {
                let amount = missing.max(Gwei::new(GWEI_PER_ETH));
                let top_up = unsigned(amount);
                Ok(self.find_signed(&top_up).unwrap_or(top_up))
            }
            _ => Err(step),
        }
    }

    /// Finds a deposit in the lock that has a valid signature, and otherwise equals `unsigned`.
    fn find_signed(&self, unsigned: &Deposit) -> Option<Deposit> {
        for deposit in self.signed.iter() {
            let without_signature = Deposit { signature: vec![0; 96], ..deposit.clone() };
            if without_signature == *unsigned && deposit.is_signed(self.genesis) {
                return Some(deposit.clone());
            }
        }
        None
    }

    /// The smallest signed amount that covers `missing`, or the largest one if none does.
    fn amount_for(&self, missing: Gwei) -> Gwei {
        let enough = self.amounts.iter().find(|amount| **amount >= missing);
        enough.or(self.amounts.last()).copied().unwrap_or_default()
    }

    /// Collects a validator's stake, and those of its pending deposits that the chain will credit.
    fn deposited<'a>(&self, key: ValidatorPubkey, chain: &'a ChainStake) -> Deposited<'a> {
        let known = chain.stakes.iter().find(|stake| stake.pubkey == key);
        let pending = chain.pending.iter().flatten().filter(|deposit| deposit.pubkey == key);
        // The chain ignores a first deposit that lacks a valid signature from the validator's key,
        // and its sender loses the money.
        let pending =
            pending.skip_while(|deposit| known.is_none() && !self.is_signed(deposit)).collect();
        Deposited { known, pending }
    }

    /// Compares one validator's balance and pending deposits with the plan.
    fn stake_of(
        &self,
        planned: Option<Root>,
        deposited: &Deposited<'_>,
        finalized: Option<Slot>,
    ) -> Stake {
        let Deposited { known, pending } = deposited;
        let is_finalized =
            |deposit: &PendingDeposit| finalized.is_some_and(|finalized| deposit.slot <= finalized);

        let (found, settled) = match (known, pending.first()) {
            (Some(known), _) => (known.withdrawal_credentials, true),
            (None, Some(deciding)) => (deciding.withdrawal_credentials, is_finalized(deciding)),
            (None, None) => return Stake::Nothing,
        };
        if let Some(planned) = planned
            && !is_same_address(&planned, &found)
        {
            return Stake::Elsewhere { found, planned };
        }

        let balance = known.map(|known| known.balance).unwrap_or_default();
        let add = |sum: Gwei, deposit: &&PendingDeposit| sum.saturating_add(deposit.amount.get());
        let amount = pending.iter().fold(balance, add);
        let finalized_amount =
            pending.iter().filter(|deposit| is_finalized(deposit)).fold(balance, add);

        // An exiting validator needs no more deposits. An active one had enough stake to activate,
        // so it can only be short if it's compounding, where the plan may call for more.
        let is_complete = |amount: Gwei| match known {
            Some(known) if known.leaving => true,
            Some(known) if !known.waiting => {
                !self.compounding || amount.saturating_add(TOLERATED_LOSS_GWEI) >= self.planned
            }
            _ => amount >= self.planned,
        };
        Stake::There {
            amount,
            settled,
            complete: is_complete(amount),
            is_final: is_complete(finalized_amount),
        }
    }

    fn is_signed(&self, deposit: &PendingDeposit) -> bool {
        let deposit = Deposit {
            public_key: deposit.pubkey.as_bytes().to_vec(),
            withdrawal_credentials: deposit.withdrawal_credentials.as_bytes().to_vec(),
            amount: deposit.amount,
            signature: deposit.signature.as_bytes().to_vec(),
        };
        deposit.is_signed(self.genesis)
    }
}

/// Withdrawal credentials by validator key. `None` if the plan has no address.
pub(crate) type Credentials = BTreeMap<[u8; 48], Option<[u8; 32]>>;

/// Withdrawal credentials from the cluster's plan.
pub(crate) fn credentials_of(lock: &Lock) -> Credentials {
    let plan = &lock.definition;
    let credentials_at = |position| {
        let address: ExecutionAddress = plan.addresses_of(position)?.withdrawal.parse().ok()?;
        Some(withdrawal_credentials(&address, plan.compounding))
    };
    let all = lock.validators.iter().enumerate();
    all.filter_map(|(at, validator)| {
        Some((validator.public_key.as_slice().try_into().ok()?, credentials_at(at)))
    })
    .collect()
}

/// Withdrawal address in the credentials, if they have one.
fn address(credentials: &Root) -> Option<ExecutionAddress> {
    match credentials.as_bytes() {
        // A type byte of 0x01 or 0x02, 11 bytes of padding, and then the address.
        [1 | 2, _, _, _, _, _, _, _, _, _, _, _, address @ ..] => {
            Some(ExecutionAddress::new(*address))
        }
        _ => None,
    }
}

/// Whether both credentials have the same address. The first byte may differ, because a validator
/// can switch to compounding.
fn is_same_address(one: &Root, other: &Root) -> bool {
    address(one).is_some() && address(one) == address(other)
}

fn describe_destination(credentials: &Root) -> String {
    address(credentials)
        .map_or_else(|| format!("the credentials {credentials}"), |it| checksum_address(&it))
}

#[cfg(test)]
mod tests {
    use hearth_crypto::SecretKey;
    use hearth_obol::cluster::read_deposit_file;
    use hearth_types::{Networks, SignatureBytes};

    use super::*;
    use crate::deposits::add_deposits;
    use crate::verify::VerifyOptions;

    const GENESIS: ForkVersion = ForkVersion::new([0, 0, 9, 0x10]);

    fn secret(number: u8) -> SecretKey {
        SecretKey::from_bytes(&[number; 32]).unwrap()
    }

    fn key(number: u8) -> ValidatorPubkey {
        ValidatorPubkey::new(secret(number).public_key().to_bytes())
    }

    /// Credentials with a type and an address of repeated bytes.
    fn to(kind: u8, address: u8) -> Root {
        let mut credentials = [0; 32];
        credentials[0] = kind;
        credentials[12..].fill(address);
        Root::new(credentials)
    }

    fn eth(amount: u64) -> Gwei {
        Gwei::new(amount * GWEI_PER_ETH)
    }

    /// A plan with the withdrawal address 0xaa….
    fn plan(validators: u8, amounts: &[u64], planned: u64, compounding: bool) -> StakePlan {
        let kind = if compounding { 2 } else { 1 };
        StakePlan {
            signed: Arc::new([]),
            credentials: (1..=validators)
                .map(|number| (key(number), Some(to(kind, 0xaa))))
                .collect(),
            amounts: amounts.iter().copied().map(eth).collect(),
            planned: eth(planned),
            compounding,
            genesis: GENESIS,
        }
    }

    fn validator(number: u8, credentials: Root, balance: u64, waiting: bool) -> ValidatorStake {
        ValidatorStake {
            pubkey: key(number),
            withdrawal_credentials: credentials,
            balance: eth(balance),
            waiting,
            leaving: false,
            eligible_from: None,
            active_from: None,
        }
    }

    /// A deposit for `of`, signed with the key of `by`.
    fn deposit(of: u8, by: u8, credentials: Root, amount: u64, slot: u64) -> PendingDeposit {
        let unsigned = Deposit {
            public_key: key(of).as_bytes().to_vec(),
            withdrawal_credentials: credentials.as_bytes().to_vec(),
            amount: eth(amount),
            signature: Vec::new(),
        };
        let signature: SignatureBytes =
            secret(by).sign(&unsigned.signing_root(GENESIS).unwrap()).to_bytes();
        PendingDeposit {
            pubkey: key(of),
            withdrawal_credentials: credentials,
            amount: eth(amount),
            signature,
            slot: Slot::new(slot),
            place: 1,
        }
    }

    #[test]
    fn deposits_go_to_the_planned_address_in_valid_amounts() {
        let plan = plan(2, &[32], 32, false);
        let amounts = |amounts: &[u64]| amounts.iter().copied().map(eth).collect::<Vec<_>>();
        let all = plan.new_deposits(&[], &amounts(&[8, 1, 8])).unwrap();
        assert_eq!(all.len(), 4);
        assert!(all.iter().all(|deposit| plan.allows(deposit)));
        let other = DepositMessage { withdrawal_credentials: *to(1, 0xbb).as_bytes(), ..all[0] };
        assert!(!plan.allows(&other));
        assert_eq!(plan.new_deposits(&[key(2)], &amounts(&[1])).unwrap().len(), 1);
        for wrong in [0, 33] {
            assert!(plan.new_deposits(&[], &amounts(&[wrong])).is_err(), "{wrong} ETH");
        }
    }

    #[test]
    fn signed_deposits_join_the_file_of_their_amount() {
        let hoodi = ForkVersion::new([0x10, 0, 9, 0x10]);
        let plan = StakePlan { genesis: hoodi, ..plan(2, &[32], 32, false) };
        let signed = |number: u8, amount: u64| {
            let message = plan.new_deposits(&[key(number)], &[eth(amount)]).unwrap()[0];
            Deposit {
                public_key: message.pubkey.as_bytes().to_vec(),
                withdrawal_credentials: message.withdrawal_credentials.to_vec(),
                amount: message.amount,
                signature: secret(number)
                    .sign(&message.signing_root(hoodi))
                    .to_bytes()
                    .as_bytes()
                    .to_vec(),
            }
        };
        let folder = tempfile::tempdir().unwrap();
        let add = |new| {
            let changed =
                add_deposits(folder.path(), &VerifyOptions::default(), &plan, new).unwrap();
            changed.iter().map(|path| path.file_name().unwrap().to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(
            add(vec![signed(1, 32), signed(1, 8)]),
            ["deposit-data-8eth.json", "deposit-data.json"]
        );
        assert!(add(vec![signed(1, 32)]).is_empty(), "already in a file");
        assert_eq!(add(vec![signed(1, 32), signed(2, 32)]), ["deposit-data.json"]);
        let file = std::fs::read(folder.path().join("deposit-data.json")).unwrap();
        let networks = Networks::known();
        let deposits = read_deposit_file(&file, networks.by_fork_version(hoodi).unwrap()).unwrap();
        assert_eq!(deposits.len(), 2);
    }

    fn first(validators: u32, amount: u64, whole: bool) -> DepositStep {
        DepositStep::First { validators, amount: eth(amount), whole, blind: false }
    }

    fn rest(validators: u32, amount: u64, missing: u64) -> DepositStep {
        DepositStep::Rest { validators, amount: eth(amount), missing: eth(missing) }
    }

    fn elsewhere(found: &Root) -> DepositStep {
        DepositStep::Elsewhere {
            validators: 1,
            found: describe_destination(found),
            planned: describe_destination(&to(1, 0xaa)),
        }
    }

    // Shows: two-step-deposit
    #[test]
    fn rest_of_the_stake_is_due_once_first_deposit_is_final() {
        let ours = to(1, 0xaa);
        let friends = plan(1, &[1, 32], 32, false);
        let chain = |stakes, pending| ChainStake {
            stakes,
            pending: Some(pending),
            finalized: Some(Slot::new(64)),
            queue: None,
        };
        let one = |slot| deposit(1, 1, ours, 1, slot);
        for (name, chain, expected, least) in [
            ("nothing", chain(vec![], vec![]), first(1, 1, false), 0),
            (
                "in a new block",
                chain(vec![], vec![one(65)]),
                DepositStep::Settling { validators: 1 },
                1,
            ),
            ("final", chain(vec![], vec![one(64)]), rest(1, 32, 31), 1),
            ("a validator", chain(vec![validator(1, ours, 1, true)], vec![]), rest(1, 32, 31), 1),
            (
                "and the rest waits",
                chain(vec![validator(1, ours, 1, true)], vec![deposit(1, 1, ours, 32, 90)]),
                DepositStep::Complete,
                32,
            ),
            (
                "in the queue",
                chain(vec![validator(1, ours, 33, true)], vec![]),
                DepositStep::Complete,
                32,
            ),
            (
                "active, and has missed",
                chain(vec![validator(1, ours, 31, false)], vec![]),
                DepositStep::Complete,
                32,
            ),
            ("gone", chain(vec![validator(1, ours, 0, false)], vec![]), DepositStep::Complete, 32),
        ] {
            let state = friends.judge(&chain);
            assert_eq!((state.step, state.least), (expected, eth(least)), "{name}");
        }
    }

    // Shows: two-step-deposit
    #[test]
    fn wrong_credentials_count_only_with_a_valid_signature() {
        let ours = to(1, 0xaa);
        let theirs = to(1, 0xbb);
        let friends = plan(1, &[1, 32], 32, false);
        let waiting = |pending| ChainStake {
            pending: Some(pending),
            finalized: Some(Slot::new(9)),
            ..Default::default()
        };
        let known = |credentials| ChainStake {
            stakes: vec![validator(1, credentials, 32, true)],
            ..Default::default()
        };
        let own = deposit(1, 1, ours, 1, 5);
        let stolen = deposit(1, 1, theirs, 1, 5);
        for (name, chain, expected) in [
            ("a validator", known(theirs), elsewhere(&theirs)),
            ("no address at all", known(to(0, 0xaa)), elsewhere(&to(0, 0xaa))),
            ("its owner lets it compound", known(to(2, 0xaa)), DepositStep::Complete),
            ("waits", waiting(vec![stolen]), elsewhere(&theirs)),
            ("waits before ours", waiting(vec![stolen, own]), elsewhere(&theirs)),
            ("waits behind ours and only adds to it", waiting(vec![own, stolen]), rest(1, 32, 30)),
            (
                "invalid signature, which the chain ignores",
                waiting(vec![deposit(1, 2, theirs, 1, 5)]),
                first(1, 1, false),
            ),
            (
                "invalid signature before ours",
                waiting(vec![deposit(1, 2, theirs, 1, 5), own]),
                rest(1, 32, 31),
            ),
            ("of another cluster", waiting(vec![deposit(7, 7, theirs, 1, 5)]), first(1, 1, false)),
        ] {
            assert_eq!(friends.judge(&chain).step, expected, "{name}");
        }
    }

    #[test]
    fn other_deposit_amounts_follow_the_same_steps() {
        let known = |compounding, balance, waiting| {
            let credentials = to(if compounding { 2 } else { 1 }, 0xaa);
            ChainStake {
                stakes: vec![validator(1, credentials, balance, waiting)],
                pending: Some(vec![]),
                ..Default::default()
            }
        };
        let nothing = || ChainStake { pending: Some(vec![]), ..Default::default() };
        let only = plan(1, &[32], 32, false);
        let halves = plan(1, &[16], 32, false);
        let large = plan(1, &[1, 8, 32, 256], 32, true);
        let planned = plan(1, &[8, 32], 40, true);
        for (name, plan, chain, expected) in [
            ("only 32", &only, nothing(), first(1, 32, true)),
            ("only 32, and there", &only, known(false, 32, true), DepositStep::Complete),
            ("twice 16", &halves, nothing(), first(1, 16, false)),
            ("twice 16, and one is there", &halves, known(false, 16, true), rest(1, 16, 16)),
            ("compounding", &large, nothing(), first(1, 1, false)),
            ("compounding, and one is there", &large, known(true, 1, true), rest(1, 32, 31)),
            ("8 and 32", &planned, nothing(), first(1, 8, false)),
            ("8 of 40", &planned, known(true, 8, true), rest(1, 32, 32)),
            ("32 of 40, active", &planned, known(true, 32, false), rest(1, 8, 8)),
            ("39 of 40, active", &planned, known(true, 39, false), DepositStep::Complete),
        ] {
            assert_eq!(plan.judge(&chain).step, expected, "{name}");
        }
    }

    #[test]
    fn rest_of_an_active_validator_can_be_in_the_queue() {
        let credentials = to(2, 0xaa);
        let friends = plan(1, &[32, 224], 256, true);
        for (balance, waiting, expected) in
            [(32, true, None), (32, false, None), (256, false, Some(DepositStep::Complete))]
        {
            let stakes = [validator(1, credentials, balance, waiting)];
            let state = friends.judge_without_pending(&stakes);
            assert_eq!(
                state.map(|state| state.step),
                expected,
                "{balance} ETH, waiting: {waiting}"
            );
        }
        assert_eq!(friends.judge_without_pending(&[]), None);
        let chain = |pending| ChainStake {
            stakes: vec![validator(1, credentials, 32, false)],
            pending: Some(pending),
            ..Default::default()
        };
        assert_eq!(friends.judge(&chain(vec![])).step, rest(1, 224, 224));
        let added = deposit(1, 1, credentials, 224, 90);
        assert_eq!(friends.judge(&chain(vec![added])).step, DepositStep::Complete);
    }

    #[test]
    fn validator_that_has_exited_needs_no_stake() {
        for compounding in [false, true] {
            let credentials = to(if compounding { 2 } else { 1 }, 0xaa);
            let exited = ValidatorStake { leaving: true, ..validator(1, credentials, 0, false) };
            let chain =
                ChainStake { stakes: vec![exited], pending: Some(vec![]), ..Default::default() };
            let step = plan(1, &[1, 32], 32, compounding).judge(&chain).step;
            assert_eq!(step, DepositStep::Complete, "compounding: {compounding}");
        }
    }

    #[test]
    fn validator_with_the_lowest_stake_decides_the_step() {
        let ours = to(1, 0xaa);
        let two = plan(2, &[1, 32], 32, false);
        let chain = |one: u64, other: u64| {
            let stakes = [(1, one), (2, other)].into_iter().filter(|(_, balance)| *balance > 0);
            let stakes =
                stakes.map(|(number, balance)| validator(number, ours, balance, true)).collect();
            ChainStake { stakes, pending: Some(vec![]), ..Default::default() }
        };
        for (one, other, expected, next) in [
            (0, 0, first(2, 1, false), &[1, 2][..]),
            (1, 0, first(1, 1, false), &[2]),
            (1, 1, rest(2, 32, 31), &[1, 2]),
            (33, 1, rest(1, 32, 31), &[2]),
            (33, 33, DepositStep::Complete, &[]),
        ] {
            let StakeState { step, validators, .. } = two.judge(&chain(one, other));
            let next: BTreeSet<_> = next.iter().copied().map(key).collect();
            assert_eq!(
                (step, BTreeSet::from_iter(validators)),
                (expected, next),
                "{one} and {other}"
            );
        }
    }

    #[test]
    fn unknown_deposit_queue_does_not_count_as_empty() {
        let blind = ChainStake::default();
        let step = DepositStep::First { validators: 1, amount: eth(1), whole: false, blind: true };
        let state = plan(1, &[1, 32], 32, false).judge(&blind);
        assert_eq!(
            state,
            StakeState {
                step,
                least: eth(0),
                is_final: false,
                validators: vec![key(1)],
                start: None
            }
        );
    }
}
