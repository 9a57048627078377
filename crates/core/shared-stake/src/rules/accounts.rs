//! Each member's money, and the step of the whole. For display, so blocks that are not final count as well.

use hearth_types::{ExecutionAddress, Gwei, MemberIndex, Wei};

use super::Rules;
use crate::amount::{DUST, STAKE, portion};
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
    pub balance: Wei,
    /// Zero once the stake is complete, because all money is shared by parts then.
    pub unknown_origin: Wei,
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
    pub paid: Option<Wei>,
    /// The same, as far as events show it.
    pub proven: Wei,
    /// The amount of it that is not final.
    pub unsettled: Wei,
    /// Portion of the validator's balance. `None`: that is unknown.
    pub in_validator: Option<Wei>,
    /// Amount in a refund of everything, or in a payout once the stake is complete.
    pub in_safe: Wei,
    /// Sum of the payouts, also those to the reserve. `None`: an execution is unknown.
    pub paid_out: Option<Wei>,
    /// Rewards less penalties. `None`: the stake is not complete, or `paid_out` is unknown.
    pub earned: Option<i128>,
    pub reserve: ExecutionAddress,
    pub in_reserve: Wei,
}

impl Rules<'_> {
    pub fn step(&self) -> Step {
        let (deposited, missing) = match self.reading.stake {
            Stake::Complete { life: Life::Exited, .. } => return Step::Exited,
            _ if self.seems_complete => return Step::Staking,
            Stake::Incomplete { deposited, missing, .. } if !self.has_not_deposited() => {
                (Wei::from_gwei(deposited), Wei::from_gwei(missing))
            }
            _ => (Wei::ZERO, Wei::from_gwei(STAKE)),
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
        let operators = MemberIndex::enumerate(self.state.operators(self.cluster));
        Accounts {
            members: operators.filter_map(|(position, operator)| self.account(position, operator)).collect(),
            balance: self.reading.safe.balance,
            unknown_origin: if self.seems_complete { Wei::ZERO } else { self.head.unknown_origin },
            unknown_executions: self.head.unknown_executions.clone(),
        }
    }

    fn account(&self, position: MemberIndex, operator: Option<usize>) -> Option<Account> {
        let plan = self.state.plan();
        let part = plan.members().get(position.as_usize())?.part;
        let head = self.head.members.get(position.as_usize())?;
        let settled = self.settled.members.get(position.as_usize())?;
        let knows_executions = self.head.unknown_executions.is_empty();
        let spent = self.head.members.iter().map(|member| member.paid.saturating_sub(member.held)).sum::<Wei>();
        let unexplained = self.head.unknown_origin.saturating_add(self.head.deposited.saturating_sub(spent));
        let knows_payments =
            knows_executions && unexplained < DUST.min(Wei::from_gwei(part)) && !self.seems_complete;

        let in_validator = match self.reading.stake {
            Stake::Unknown => None,
            Stake::Elsewhere => Some(Wei::ZERO),
            Stake::Incomplete { deposited, .. } => {
                Some(portion(Wei::from_gwei(deposited).max(self.head.deposited), part))
            }
            Stake::Complete { balance, .. } => Some(portion(Wei::from_gwei(balance), part)),
        };
        let in_safe = if self.seems_complete { portion(self.reading.safe.balance, part) } else { head.held };
        let paid_out = (knows_executions || !self.seems_complete).then_some(head.paid_out);
        let earned = match (in_validator, paid_out) {
            (Some(staked), Some(paid_out)) if self.seems_complete => [staked, in_safe, paid_out]
                .iter()
                .sum::<Wei>()
                .get()
                .checked_signed_diff(Wei::from_gwei(part).get()),
            _ => None,
        };
        Some(Account {
            wallet: self.state.roster.wallet(position)?,
            part,
            is_own: self.state.own_position(self.cluster) == Some(position),
            operator,
            paid: (knows_payments || head.paid >= Wei::from_gwei(part)).then_some(head.paid),
            proven: head.paid,
            unsettled: head.paid.saturating_sub(settled.paid),
            in_validator,
            in_safe,
            paid_out,
            earned,
            reserve: *plan.reserves().get(position.as_usize())?,
            in_reserve: self
                .reading
                .reserves
                .get(position.as_usize())
                .map_or(Wei::ZERO, |reserve| reserve.balance),
        })
    }
}
