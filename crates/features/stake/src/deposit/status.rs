//! Compares a check with the node's status. A check can take minutes, so the status may have newer facts.

use hearth_api::deposit::{DepositStep, DepositView};
use hearth_api::payment::Objection;
use hearth_cluster::{StakePlan, StakeState};
use hearth_text::text;

use super::Finding;
use super::due::chain_stake;
use crate::check::Refusal;
use crate::limits::ETH;
use crate::state::ChainState;

/// Objects if the status shows another withdrawal address, or has gained a deposit that an answer lacks.
pub(crate) fn compare_status(
    plan: &StakePlan,
    states: &[Result<ChainState, Refusal>],
    [before, after]: [&DepositView; 2],
) -> Finding {
    if let DepositStep::Elsewhere { found, .. } = &after.step {
        return Err(Objection::Refuse(text!("stake.refusal.elsewhere", found = found.as_str())));
    }

    // An unchanged status is older than the answers, which have the last word after a reorg.
    let has_changed = before.step != after.step || before.stake != after.stake;
    let mut answers = states.iter().flatten().filter_map(|state| chain_stake(plan, state).ok());
    if has_changed && answers.any(|chain| is_ahead(after, &plan.judge(&chain))) {
        return Err(Objection::Unknown(text!("payment.overtaken")));
    }
    Ok(None)
}

fn is_ahead(status: &DepositView, answer: &StakeState) -> bool {
    use DepositStep::{Complete, First, Rest};
    let fewer_need_it = match (&status.step, &answer.step) {
        (First { validators: left, .. }, First { validators, .. })
        | (Rest { validators: left, .. }, Rest { validators, .. }) => left < validators,
        (Complete, step) => *step != Complete,
        _ => false,
    };
    // Rewards are far below half of the smallest deposit.
    fewer_need_it || status.stake >= answer.least.saturating_add(ETH / 2)
}
