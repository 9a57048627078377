//! Each member's money, and the step of the whole. For display, so blocks that are not final count as well.

use hearth_types::{ExecutionAddress, Gwei};

use super::Rules;
use crate::amount::{DUST, STAKE, portion, sum, to_wei};
use crate::ledger::UnknownExecution;
use crate::stake::{Life, Stake};

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Step {
    Trial,
    Create,
    Pay,
    Deposit,
    Staking,
    Exited,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Accounts {
    /// By position.
    pub members: Vec<Account>,
    pub balance: u128,
    /// Zero once the stake is complete, because all money is shared by parts then.
    pub unknown_origin: u128,
    /// Oldest first.
    pub unknown_executions: Vec<UnknownExecution>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Account {
    pub wallet: ExecutionAddress,
    pub part: Gwei,
    pub is_own: bool,
    /// Index of the node that has sent its trial. `None`: no present node has.
    pub operator: Option<usize>,
    /// Payments less refunds. `None`: the member may have paid more than is `proven`.
    pub paid: Option<u128>,
    /// The same, as far as events show it.
    pub proven: u128,
    /// The amount of it that is not final.
    pub unsettled: u128,
    /// Portion of the validator's balance. `None`: that is unknown.
    pub in_validator: Option<u128>,
    /// Amount in a refund of everything, or in a payout once the stake is complete.
    pub in_safe: u128,
    /// Sum of the payouts, also those to the reserve. `None`: an execution is unknown.
    pub paid_out: Option<u128>,
    /// Rewards less penalties. `None`: the stake is not complete, or `paid_out` is unknown.
    pub earned: Option<i128>,
    pub reserve: ExecutionAddress,
    pub in_reserve: u128,
}

impl Rules<'_> {
    pub fn step(&self) -> Step {
        let (deposited, missing) = match self.reading.stake {
            Stake::Complete { life: Life::Exited, .. } => return Step::Exited,
            _ if self.seems_complete => return Step::Staking,
            Stake::Incomplete { deposited, missing, .. } if !self.has_not_deposited() => {
                (to_wei(deposited), to_wei(missing))
            }
            _ => (0, to_wei(STAKE)),
        };
        // A deposit of the Safe leaves its balance before the beacon chain counts it.
        let missing = missing.saturating_sub(self.head.deposited.saturating_sub(deposited));
        match (self.reading.safe.contract.is_some(), self.missing_trials()) {
            (true, _) if self.has_collected(missing) => Step::Deposit,
            (_, 1..) => Step::Trial,
            (false, 0) => Step::Create,
            (true, 0) => Step::Pay,
        }
    }

    pub fn accounts(&self) -> Accounts {
        let operators = self.state.operators(self.cluster).into_iter().enumerate();
        Accounts {
            members: operators.filter_map(|(position, operator)| self.account(position, operator)).collect(),
            balance: self.reading.safe.balance,
            unknown_origin: if self.seems_complete { 0 } else { self.head.unknown_origin },
            unknown_executions: self.head.unknown_executions.clone(),
        }
    }

    fn account(&self, position: usize, operator: Option<usize>) -> Option<Account> {
        let plan = self.state.plan();
        let part = plan.members().get(position)?.part;
        let head = self.head.members.get(position)?;
        let settled = self.settled.members.get(position)?;
        let knows_executions = self.head.unknown_executions.is_empty();
        let spent = sum(self.head.members.iter().map(|member| member.paid.saturating_sub(member.held)));
        let unexplained = self.head.unknown_origin.saturating_add(self.head.deposited.saturating_sub(spent));
        let knows_payments = knows_executions && unexplained < DUST.min(to_wei(part)) && !self.seems_complete;

        let in_validator = match self.reading.stake {
            Stake::Unknown => None,
            Stake::Elsewhere => Some(0),
            Stake::Incomplete { deposited, .. } => {
                Some(portion(to_wei(deposited).max(self.head.deposited), part))
            }
            Stake::Complete { balance, .. } => Some(portion(to_wei(balance), part)),
        };
        let in_safe = if self.seems_complete { portion(self.reading.safe.balance, part) } else { head.held };
        let paid_out = (knows_executions || !self.seems_complete).then_some(head.paid_out);
        let earned = match (in_validator, paid_out) {
            (Some(staked), Some(paid_out)) if self.seems_complete => {
                sum([staked, in_safe, paid_out]).checked_signed_diff(to_wei(part))
            }
            _ => None,
        };
        Some(Account {
            wallet: self.state.roster.wallet(position)?,
            part,
            is_own: self.state.own_position(self.cluster) == Some(position),
            operator,
            paid: (knows_payments || head.paid >= to_wei(part)).then_some(head.paid),
            proven: head.paid,
            unsettled: head.paid.saturating_sub(settled.paid),
            in_validator,
            in_safe,
            paid_out,
            earned,
            reserve: *plan.reserves().get(position)?,
            in_reserve: self.reading.reserves.get(position).map_or(0, |reserve| reserve.balance),
        })
    }
}
