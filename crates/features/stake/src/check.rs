//! Turns an order of the owner and the state of the chain into a transaction, or into a refusal.
//!
//! Besides the rules of the chain, it refuses what the chain would do to the owner's harm.

use std::num::NonZeroU64;

use hearth_api::stake::StakeKind;
use hearth_beacon::{ChainValidator, ValidatorName};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, Gwei, ValidatorIndex, ValidatorPubkey};

use crate::rules::{Rule, accepts};
use crate::state::ChainState;
use crate::transaction::{Action, Checked};

/// Epochs for which a cluster must have run a validator before it gets more stake: with real money, and without.
const PROBATION: (u64, u64) = (225, 2);

/// Transaction that the owner asks for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Order {
    pub(crate) kind: StakeKind,
    pub(crate) validator: ValidatorName,
    pub(crate) amount: Option<Gwei>,
    pub(crate) target: Option<ValidatorName>,
}

/// Validator of one of the node's clusters. No beacon node can change these facts, except for the index.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OwnValidator {
    pub(crate) pubkey: ValidatorPubkey,
    pub(crate) index: Option<ValidatorIndex>,
    /// Withdrawal address of the plan.
    pub(crate) address: Option<ExecutionAddress>,
    /// Whether its cluster has done its duties in the last day.
    pub(crate) is_served: bool,
}

/// Reason against a transaction, in whole sentences.
pub(crate) type Refusal = String;

pub(crate) fn require(holds: bool, otherwise: impl FnOnce() -> Refusal) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(otherwise()) }
}

/// Checks an order with the answers of all beacon nodes. One that is behind or lies can prevent a transaction, but
/// cannot cause or change one. Nor can it prevent a forced exit.
///
/// Returns also the state that explains it.
pub(crate) fn by_all(
    states: &[Result<ChainState, Refusal>],
    kind: StakeKind,
    check: impl Fn(&ChainState) -> Result<Checked, Refusal>,
) -> Result<(Checked, &ChainState), Refusal> {
    let disagree = || text!("stake.refusal.disagree");
    let mut passed = Vec::new();
    let mut refusals = Vec::new();
    for state in states.iter().flatten() {
        match check(state) {
            Ok(checked) => passed.push((checked, state)),
            Err(refusal) => refusals.push(refusal),
        }
    }
    refusals.extend(states.iter().filter_map(|state| state.as_ref().err()).cloned());
    let refusal = refusals.into_iter().next().filter(|_| kind != StakeKind::ForceExit || passed.is_empty());
    refusal.map_or(Ok(()), Err)?;
    let first = passed.first().cloned().ok_or_else(|| text!("stake.refusal.noBeaconNode"))?;
    require(passed.iter().all(|(checked, _)| *checked == first.0), disagree).map(|()| first)
}

/// Whether every beacon node has answered and refuses. Only that prevents a forced exit.
pub(crate) fn all_refuse(
    states: &[Result<ChainState, Refusal>],
    check: impl Fn(&ChainState) -> Result<Checked, Refusal>,
) -> bool {
    !states.is_empty() && states.iter().all(|state| state.as_ref().is_ok_and(|state| check(state).is_err()))
}

/// Checks a request of the withdrawal address with the answers of one beacon node.
pub(crate) fn check(order: &Order, state: &ChainState, own: &[OwnValidator]) -> Result<Checked, Refusal> {
    let validator = state.named(order.validator).ok_or_else(|| Rule::UnknownKey.words(state))?;
    let own_of = |validator: &ChainValidator| own.iter().find(|own| own.pubkey == validator.pubkey);
    let amount = || {
        require(state.limits.is_ether, || text!("stake.refusal.notEther"))?;
        order.amount.ok_or_else(|| text!("stake.refusal.noAmount"))
    };
    let action = match order.kind {
        StakeKind::Deposit | StakeKind::Add => return Err(text!("payment.noRequest")),
        StakeKind::Compound => Action::Compound,
        StakeKind::Withdraw => {
            Action::Withdraw(NonZeroU64::new(amount()?.get()).ok_or_else(|| text!("stake.refusal.zero"))?)
        }
        StakeKind::ForceExit => Action::ForceExit,
        StakeKind::Move => {
            let target = order.target.ok_or_else(|| text!("stake.refusal.noTarget"))?;
            let target = state.named(target).ok_or_else(|| Rule::TargetUnknown.words(state))?;
            let action = Action::Move(target.pubkey);
            require(validator.pubkey != target.pubkey, || text!("stake.refusal.sameValidator"))?;
            accepts(state, validator.pubkey, action).map_err(|rule| rule.words(state))?;
            may_take(validator, target, state, own_of(target))?;
            action
        }
    };
    accepts(state, validator.pubkey, action).map_err(|rule| rule.words(state))?;
    require(state.is_settled(validator), || text!("stake.refusal.notFinal"))?;
    let call = action.request(validator.pubkey).ok_or_else(|| text!("stake.refusal.noAmount"))?;
    let chain_id = state.limits.chain_id;
    let index = Some(validator.index);
    let sender = validator.address();
    Ok(Checked { chain_id, validator: validator.pubkey, index, action, sender, call })
}

/// Exit of a validator about which no beacon node answers. Its stake can only go to its withdrawal address.
pub(crate) fn blind_exit(chain_id: u64, key: ValidatorPubkey, own: Option<&OwnValidator>) -> Option<Checked> {
    let (index, sender) = own.map_or((None, None), |own| (own.index, own.address));
    let action = Action::ForceExit;
    Some(Checked { chain_id, validator: key, index, action, sender, call: action.request(key)? })
}

/// The chain does not compare the two withdrawal addresses. It would give the stake to the owner of the target.
fn may_take(
    source: &ChainValidator,
    target: &ChainValidator,
    state: &ChainState,
    own: Option<&OwnValidator>,
) -> Result<(), Refusal> {
    let shown = |address: Option<ExecutionAddress>| address.as_ref().map(checksum_address).unwrap_or_default();
    let foreign =
        |other| text!("stake.refusal.foreignTarget", own = shown(source.address()), other = shown(other));
    require(target.address() == source.address(), || foreign(target.address()))?;
    let own = own.ok_or_else(|| text!("stake.refusal.targetNotInCluster"))?;
    require(own.address == source.address(), || foreign(own.address))?;
    require(state.is_settled(target), || text!("stake.refusal.notFinal"))?;
    let probation = if state.limits.is_real { PROBATION.0 } else { PROBATION.1 };
    let wait = target.activation_epoch.saturating_add(probation).get().saturating_sub(state.epoch().get());
    require(wait == 0, || text!("stake.refusal.probation", wait = state.about(wait)))?;
    require(own.is_served, || text!("stake.refusal.notServed"))
}

#[cfg(test)]
mod tests;
