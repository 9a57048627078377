//! Compares the check before a deposit with the cluster's deposit *status*, which a background task
//! keeps up to date. Either may be newer: a check can take minutes, and the background task rarely
//! reads a long deposit queue.
//!
//! This file also works out the stake for an *announcement*, which tells the other operators that a
//! deposit is under way. An announcement carries the stake before that deposit, which decides when
//! the chain *ends* it, so that it's no longer shown. Zero marks a first deposit, and ends as soon
//! as any first deposit is finalized. Any other value ends once the whole planned stake is
//! finalized.
//!
//! [`StakePlan::judge`] compares one beacon node's response with the plan. It returns the next
//! `step`, and `least`: the lowest stake among the validators that need more, or the planned stake
//! if none does.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use hearth_api::deposit::{DepositStep, DepositView};
use hearth_cluster::{StakePlan, StakeState};
use hearth_types::{ClusterId, GWEI_PER_ETH, Gwei};

use super::Finding;
use super::due::chain_stake;
use crate::refusal::{Objection, Refusal};
use crate::state::ChainState;

/// For each cluster, the lowest stake of its validators at the last check that allowed a payment.
///
/// An outdated status may still show a stake of zero after the first deposit is finalized. An
/// announcement with that stake would end at once.
#[derive(Default)]
pub(crate) struct CheckedStakes(Mutex<BTreeMap<ClusterId, Gwei>>);

impl CheckedStakes {
    pub(crate) fn record(
        &self,
        cluster: ClusterId,
        plan: &StakePlan,
        states: &[Result<ChainState, Refusal>],
    ) {
        let responses = states.iter().flatten().filter_map(|state| chain_stake(plan, state).ok());
        let least = responses.map(|chain| plan.judge(&chain).least).min().unwrap_or_default();
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(cluster, least);
    }

    /// The stake to announce for the next deposit: the higher of the last check's and the status's.
    pub(crate) fn before_deposit(&self, cluster: ClusterId, status_stake: Gwei) -> Gwei {
        let checked = self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&cluster).copied();
        status_stake.max(checked.unwrap_or_default())
    }
}

/// The stake to announce for an *outside* deposit, which the owner has sent without this node.
/// `announced` is the stake that was announced so far, based on the status. The highest value wins,
/// so that a beacon node that is behind can't make the announcement end early.
///
/// If no beacon node has responded, the deposit may not be the first. The result is then at least 1
/// Gwei, because with zero, someone else's first deposit would end the announcement.
pub(crate) fn stake_before_outside(
    plan: &StakePlan,
    states: &[ChainState],
    announced: Gwei,
) -> Gwei {
    let responses = states
        .iter()
        .filter_map(|state| chain_stake(plan, state).ok())
        .map(|chain| plan.judge(&chain));
    // Only `Rest` shows that a later deposit is due. Zero leaves `announced` as it is.
    let stakes = responses.map(|response| match response.step {
        DepositStep::Rest { .. } => response.least,
        _ => Gwei::new(0),
    });
    announced.max(stakes.max().unwrap_or(Gwei::new(1)))
}

/// Objects if the status shows a wrong withdrawal address, or has gained a deposit that one of the
/// `states` lacks. `before` and `after` are the status at the start and the end of the check.
pub(crate) fn compare_status(
    plan: &StakePlan,
    states: &[Result<ChainState, Refusal>],
    [before, after]: [&DepositView; 2],
) -> Finding {
    if let DepositStep::Elsewhere { found, .. } = &after.step {
        return Err(Objection::Refuse(Refusal::OtherAddressOnChain { found: found.clone() }));
    }

    // A status that hasn't changed is older than `states`. It is ignored then, because it may show
    // a deposit that a reorg has since removed.
    let has_changed = before.step != after.step || before.stake != after.stake;
    let mut responses = states.iter().flatten().filter_map(|state| chain_stake(plan, state).ok());
    if has_changed && responses.any(|chain| is_ahead(after, &plan.judge(&chain))) {
        return Err(Objection::Unknown(Refusal::PaidDuringCheck));
    }
    Ok(None)
}

/// Whether the status includes a deposit that a beacon node's response doesn't.
fn is_ahead(status: &DepositView, response: &StakeState) -> bool {
    use DepositStep::{Complete, First, Rest};
    let fewer_need_it = match (&status.step, &response.step) {
        (First { validators: left, .. }, First { validators, .. })
        | (Rest { validators: left, .. }, Rest { validators, .. }) => left < validators,
        (Complete, step) => *step != Complete,
        _ => false,
    };
    // A deposit is at least 1 ETH, and rewards are far less than half of that.
    fewer_need_it || status.stake >= response.least.saturating_add(GWEI_PER_ETH / 2)
}
