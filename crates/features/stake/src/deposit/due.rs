//! Works out which deposit is due, according to the state of the chain.
//!
//! A cluster's plan funds each validator in steps: a first deposit, and the rest once the finalized
//! chain shows the right withdrawal address. A top-up is a deposit outside of any plan.

use hearth_api::deposit::DepositStep;
use hearth_api::stake::StakeKind;
use hearth_beacon::ChainValidator;
use hearth_cluster::{ChainStake, Deposit, StakePlan, StakeState};
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, GWEI_PER_ETH, Gwei, ValidatorPubkey};

use crate::book::Book;
use crate::check::OwnValidator;
use crate::confirmation_hash::{ConfirmationHasher, HashFields};
use crate::refusal::{Objection, Refusal, require};
use crate::rules::Rule;
use crate::state::ChainState;
use crate::transaction::{Action, Subject};

/// The most validators in one deposit file. The node tracks a separate deposit for each of them.
const MAX_IN_FILE: usize = 100;

/// The deposit that should be made next, and that the chain would process as intended.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct DueDeposit {
    pub(crate) chain_id: u64,
    /// The validator and the amount.
    pub(crate) subject: Subject,
    /// Withdrawal address that gets the money.
    pub(crate) withdrawal_address: ExecutionAddress,
    /// Whether `withdrawal_address` is known from a plan, as it also is for a top-up of one of this
    /// node's validators. Otherwise it was looked up on the chain, from a validator index that may
    /// have been mistyped.
    pub(super) is_planned: bool,
    /// The deposit contract and the deposit to send to it, or the reason why this deposit can't be
    /// paid with a transaction.
    pub(super) call: Result<(ExecutionAddress, Deposit), Refusal>,
    /// The validators that a deposit file would contain. `None` for a top-up, which has no file.
    pub(super) batch: Option<DepositBatch>,
}

impl DueDeposit {
    /// Every validator that a transaction or a file for this deposit can fund.
    pub(crate) fn validators(&self) -> Vec<ValidatorPubkey> {
        match &self.batch {
            Some(batch) => batch.validators.clone(),
            None => vec![self.subject.validator],
        }
    }

    pub(crate) fn is_first_deposit(&self) -> bool {
        self.batch.as_ref().is_some_and(|batch| batch.remaining_amount.is_none())
    }
}

/// Validators with the same withdrawal address that need the same deposit.
///
/// The two amounts can differ, because a file only has deposits that were signed in advance. If
/// 1 ETH of 32 is paid and the file has a deposit of 32 ETH, `signed_amount` is 32 ETH and
/// `remaining_amount` is 31 ETH.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct DepositBatch {
    pub(crate) validators: Vec<ValidatorPubkey>,
    /// The amount of the signed deposit that the file has for each validator.
    pub(crate) signed_amount: Gwei,
    /// The amount that each validator still needs after its first deposit, but at least 1 ETH.
    /// `None` if this is the first deposit.
    pub(crate) remaining_amount: Option<Gwei>,
}

impl HashFields for DepositBatch {
    fn hash_fields(&self, hasher: ConfirmationHasher) -> ConfirmationHasher {
        let Self { validators, signed_amount: signed, remaining_amount: rest } = self;
        hasher.field(validators).field(signed).field(rest)
    }
}

/// Runs `due` on the state from every beacon node, and returns the result if all of them agree.
///
/// A beacon node that is late or lies can prevent a deposit, but can't cause or change one, as long
/// as another beacon node is honest. A refusal takes priority over a failed read.
pub(crate) fn agreed_deposit<T: Clone + PartialEq>(
    states: &[Result<ChainState, Refusal>],
    due: impl Fn(&ChainState) -> Result<T, Refusal>,
) -> Result<T, Objection> {
    let results: Vec<T> =
        states.iter().flatten().map(due).collect::<Result<_, _>>().map_err(Objection::Refuse)?;
    if let Some(unread) = states.iter().find_map(|state| state.as_ref().err()) {
        return Err(Objection::Unknown(unread.clone()));
    }

    match results.split_first() {
        None => Err(Objection::Unknown(Refusal::NoBeaconNode)),
        Some((first, others)) if others.iter().all(|other| other == first) => Ok(first.clone()),
        Some(_) => Err(Objection::Unknown(Refusal::BeaconNodesDisagree)),
    }
}

/// Returns a plan's next deposit, for the `chosen` validator or else for the first one that needs
/// it. `book` is the record of the payments that this node has already prepared.
pub(crate) fn next_planned_deposit(
    plan: &StakePlan,
    chosen: Option<ValidatorPubkey>,
    book: &Book,
    state: &ChainState,
) -> Result<DueDeposit, Refusal> {
    let chain = chain_stake(plan, state)?;
    book.check_none_vanished(&plan.validators(), state)?;
    let StakeState { step, validators: needing, .. } = plan.judge(&chain);
    // This `step` is that of the plan as a whole. The call refuses if the plan needs no deposit
    // now.
    step_amounts(step, state)?;

    // The validators that need this deposit, and have none on its way.
    let payable = || {
        needing
            .iter()
            .copied()
            .filter(|key| book.conflicting_transaction(*key, StakeKind::Deposit).is_none())
    };
    let key = chosen.or_else(|| payable().next()).ok_or(Refusal::AllOnTheirWay)?;

    // From here on, `step` is this validator's own. `signed` is the amount in its deposit file, and
    // `rest` is the stake that it lacks, or `None` for a first deposit.
    let step = plan.step_of(key, &chain);
    let (signed, rest) = step_amounts(step.clone(), state)?;
    book.check_no_conflict(key, StakeKind::Deposit)?;
    require(needing.contains(&key), Refusal::OtherValidatorsFirst)?;

    // A deposit file also covers the other validators with the same address and step.
    let address = plan.withdrawal_address(&key).ok_or(Refusal::NotInPlan)?;
    let batch = (Some(address), step);
    let is_alike =
        |other: &ValidatorPubkey| *other != key && batch_key(*other, plan, &chain) == batch;
    let validators =
        [key].into_iter().chain(payable().filter(is_alike)).take(MAX_IN_FILE).collect();

    // `amount` is what a transaction would pay. For the rest of the stake, that is `rest` raised to
    // the minimum deposit of 1 ETH, and it needs no signature. The step was checked above, so
    // `next_deposit` can only fail for a first deposit without a valid signature.
    let deposit = plan.next_deposit(key, &chain).map_err(|_| Refusal::DepositUnsigned);
    let amount = deposit.as_ref().map_or(signed, |deposit| deposit.amount);
    let call = match deposit_contract(state) {
        Ok(contract) => deposit.map(|deposit| (contract, deposit)),
        Err(refusal) => Err(refusal),
    };

    Ok(DueDeposit {
        chain_id: state.limits.chain_id,
        subject: Subject::new(key, Action::Deposit(amount), state),
        withdrawal_address: address,
        is_planned: true,
        call,
        batch: Some(DepositBatch {
            validators,
            signed_amount: signed,
            // `amount` rather than `rest`, because it respects the minimum deposit.
            remaining_amount: rest.map(|_| amount),
        }),
    })
}

/// Lists the validators that need a plan's next deposit. The checks are made for the first of them,
/// so the list only has those with the same withdrawal address and step as that one.
pub(crate) fn unpaid_validators(
    plan: &StakePlan,
    book: &Book,
    state: &ChainState,
) -> Result<Vec<ValidatorPubkey>, Refusal> {
    let chain = chain_stake(plan, state)?;
    book.check_none_vanished(&plan.validators(), state)?;
    let StakeState { step, validators, .. } = plan.judge(&chain);
    // Called only for its error: it refuses if the plan as a whole needs no deposit now.
    step_amounts(step, state)?;

    let mut validators = book.exclude_pending_payments(validators);
    let first = validators.first().map(|key| batch_key(*key, plan, &chain));
    validators.retain(|key| Some(batch_key(*key, plan, &chain)) == first);
    Ok(validators)
}

/// A validator's withdrawal address and deposit step. All validators in a deposit file share both.
fn batch_key(
    key: ValidatorPubkey,
    plan: &StakePlan,
    chain: &ChainStake,
) -> (Option<ExecutionAddress>, DepositStep) {
    (plan.withdrawal_address(&key), plan.step_of(key, chain))
}

/// Converts a beacon node's state into the form that [`StakePlan::judge`] takes.
pub(super) fn chain_stake(plan: &StakePlan, state: &ChainState) -> Result<ChainStake, Refusal> {
    let genesis = state.spec.forks.forks().first().map(|fork| fork.version);
    require(genesis == Some(plan.genesis()), Refusal::OtherNetwork)?;

    Ok(ChainStake {
        stakes: state.validators.iter().map(|validator| validator.stake(state.epoch())).collect(),
        pending: Some(state.deposits.requested.clone()),
        finalized: Some(state.finalized),
        queue: None,
    })
}

/// Returns the amount of a step's signed deposit and, unless it is the first deposit, the stake
/// that is still missing.
///
/// Errors: no deposit may be made at this step.
fn step_amounts(step: DepositStep, state: &ChainState) -> Result<(Gwei, Option<Gwei>), Refusal> {
    match step {
        DepositStep::First { amount, .. } => Ok((amount, None)),
        DepositStep::Rest { amount, missing, .. } => Ok((amount, Some(missing))),
        DepositStep::Settling { .. } if state.is_finalizing() => {
            Err(Refusal::DepositNotFinal { epoch_ms: state.epoch_ms() })
        }
        DepositStep::Settling { .. } => Err(Refusal::DepositWithoutFinality),
        DepositStep::Complete => Err(Refusal::StakeComplete),
        DepositStep::Elsewhere { found, .. } => Err(Refusal::OtherAddressOnChain { found }),
        DepositStep::Vanished => Err(Refusal::ValidatorVanished),
        DepositStep::Unknown => Err(Refusal::NotInPlan),
    }
}

fn deposit_contract(state: &ChainState) -> Result<ExecutionAddress, Refusal> {
    state.limits.deposit_contract.ok_or(Refusal::NoDepositContract)
}

/// The largest top-up that the chain wouldn't pay straight back out, in Gwei: the balance limit
/// (on mainnet 2,048 ETH if compounding, otherwise 32) minus the balance and pending deposits.
pub(crate) fn top_up_room(validator: &ChainValidator, state: &ChainState) -> u64 {
    let balance_limit =
        if validator.compounds() { state.limits.max_balance } else { state.limits.min_balance };
    let room = balance_limit.saturating_sub(state.stake_of(validator.pubkey));
    // If penalties have lowered the effective balance, allow the minimum deposit of 1 ETH to
    // restore it, even if there is less room than that.
    let needs_restoring = validator.effective_balance.get() < balance_limit
        && state.deposits_of(validator.pubkey).next().is_none();
    if needs_restoring && room > 0 { room.max(GWEI_PER_ETH) } else { room }
}

/// Checks a top-up, which can be for any validator on the chain. `own` are the validators in this
/// node's clusters.
pub(crate) fn check_top_up(
    validator: &ChainValidator,
    amount: Gwei,
    state: &ChainState,
    own: &[OwnValidator],
) -> Result<DueDeposit, Refusal> {
    let own = own.iter().find(|own| own.pubkey == validator.pubkey);
    require(state.limits.is_ether, Refusal::NotEther)?;
    // For a key that the chain does not know, a deposit without a signature is lost.
    require(state.is_finalized(validator), Refusal::ValidatorNotFinal)?;

    let address = validator.address().ok_or_else(|| Refusal::by_rule(Rule::NoAddress, state))?;
    let elsewhere = Refusal::OtherAddressOnChain { found: checksum_address(&address) };
    require(own.is_none_or(|own| own.withdrawal_address == Some(address)), elsewhere)?;
    require(!validator.is_leaving(), Refusal::by_rule(Rule::Exiting, state))?;

    // A cluster's validator must be funded through its plan first, because operators only warn each
    // other about planned deposits.
    let has_started = validator.activation_epoch <= state.epoch();
    let is_funded = has_started || state.stake_of(validator.pubkey) >= state.limits.min_balance;
    require(own.is_none() || is_funded, Refusal::PlanNotFunded)?;

    let room = top_up_room(validator, state);
    if room < GWEI_PER_ETH {
        return Err(if validator.compounds() {
            Refusal::AtMaxBalance
        } else {
            Refusal::WouldBePaidOut
        });
    }

    let out_of_range = Refusal::AmountOutOfRange { most: Gwei::new(room), coin: state.coin() };
    require((GWEI_PER_ETH..=room).contains(&amount.get()), out_of_range)?;

    let deposit = Deposit {
        public_key: validator.pubkey.as_bytes().to_vec(),
        withdrawal_credentials: validator.withdrawal_credentials.as_bytes().to_vec(),
        amount,
        // The chain checks the signature only for a validator's first deposit.
        signature: vec![0; 96],
    };
    Ok(DueDeposit {
        chain_id: state.limits.chain_id,
        subject: Subject::new(validator.pubkey, Action::Add(amount), state),
        withdrawal_address: address,
        is_planned: own.is_some(),
        call: Ok((deposit_contract(state)?, deposit)),
        batch: None,
    })
}
