//! Summarizes each member's money, and the step that the shared stake has reached. This is for
//! display, so it includes blocks that aren't finalized yet.
//!
//! A *payout* divides the common money (withdrawals and block fees) among all members. A *refund*
//! returns members' own payments. A member's *reserve* is a second Safe that holds their money when
//! it shouldn't go to their wallet.

use hearth_types::{Gwei, MemberIndex, Wei};

use super::Rules;
use crate::amount::{DUST, portion, without_dust};
use crate::ledger::UnknownExecution;
use crate::stake::{Stake, ValidatorLifecycle};

/// How far a shared stake has progressed.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Step {
    /// Some members still have to verify their wallets by signing a test message.
    Trial,
    /// The Safe has to be created.
    Create,
    /// The members are paying their contributions into the Safe.
    Pay,
    /// All contributions have arrived, and the Safe has to deposit them.
    Deposit,
    /// The validator is fully funded.
    Staking,
    Exited,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Accounts {
    /// One account per member, in the plan's order.
    pub members: Vec<Account>,
    /// The Safe's balance.
    pub balance: Wei,
    /// Money from unknown senders, which the signers of a proposal can credit to members. Once the
    /// stake is complete, a negligible amount is shown as zero, because payouts simply divide it.
    pub unknown_origin: Wei,
    /// Whether the members have taken all their payments back before the stake was complete.
    pub is_refunded: bool,
    /// The Safe's transactions that match no valid proposal, oldest first.
    pub unknown_executions: Vec<UnknownExecution>,
}

/// One member's money.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Account {
    /// Whether this is the member who runs this node.
    pub is_own: bool,
    /// The member's payments minus their refunds. `None` if they may have paid more than `proven`.
    pub paid: Option<Wei>,
    /// The member's payments minus their refunds, as far as the Safe's logs show them.
    pub proven: Wei,
    /// How much of `proven` isn't finalized yet.
    pub unfinalized: Wei,
    /// The member's own money that no deposit needs.
    pub overpaid: Wei,
    /// The member's share of the validator's balance, or `None` if that balance is unknown.
    pub in_validator: Option<Wei>,
    /// The member's own money, and their share of the common money. `None` if the node can't
    /// explain the Safe's history.
    pub in_safe: Option<Wei>,
    /// The sum of the member's payouts, including those to their reserve. `None` if money may have
    /// left the Safe in a way that this node can't trace.
    pub paid_out: Option<Wei>,
    /// The member's rewards minus penalties, in wei. `None` if the stake isn't complete, if
    /// `in_validator` or `paid_out` is unknown, or if the next payout may include a member's
    /// payment.
    pub earned: Option<i128>,
    pub in_reserve: Wei,
}

impl Rules<'_> {
    pub fn step(&self) -> Step {
        if matches!(self.stake, Stake::Complete { life: ValidatorLifecycle::Exited, .. }) {
            return Step::Exited;
        }
        if self.seems_complete {
            return Step::Staking;
        }

        let is_created = self.reading.safe.contract.is_some();
        if is_created && self.has_all_contributions() {
            Step::Deposit
        } else if self.missing_trials() > 0 {
            Step::Trial
        } else if is_created {
            Step::Pay
        } else {
            Step::Create
        }
    }

    pub fn accounts(&self) -> Accounts {
        let positions = self.state.plan().positions();
        let assignable = self.head_totals.assignable();
        let has_refunded = self.head_totals.members.iter().any(|member| member.refunded >= DUST);

        Accounts {
            members: positions.filter_map(|position| self.account(position)).collect(),
            balance: self.reading.safe.balance,
            unknown_origin: if self.seems_complete { without_dust(assignable) } else { assignable },
            is_refunded: has_refunded
                && self.step() == Step::Pay
                && self.head_totals.balance < DUST,
            unknown_executions: self.head_ledger.unknown_executions(&self.state.roster),
        }
    }

    /// A member's share of the common money, allowing for what each member has been paid already.
    fn unpaid_share(&self, part: Gwei, paid_out: Wei) -> Option<Wei> {
        if !self.seems_complete {
            return Some(Wei::ZERO);
        }
        if !self.knows_history() {
            return None;
        }

        let common = self.head_totals.common();
        let share = portion(common.saturating_add(self.head_totals.paid_out()), part);
        Some(share.saturating_sub(paid_out).min(common))
    }

    fn account(&self, position: MemberIndex) -> Option<Account> {
        let part = self.state.plan().members().get(position.as_usize())?.part;
        let head = self.head_totals.members.get(position.as_usize())?;
        let finalized = self.finalized_totals.members.get(position.as_usize())?;
        let contribution =
            *self.remaining_contributions(&self.head_totals).get(position.as_usize())?;

        // The logs may not show everything that a member has paid. Only report an amount if nothing
        // suggests that, or if the logs already show the full contribution.
        let knows_executions = self.sees_all_outflows();
        let knows_payments = !self.seems_complete
            && self.head_totals.assignable() < DUST
            && (knows_executions || self.unexplained_stake_check().is_none());
        let has_paid_in_full = head.paid() >= Wei::from_gwei(part);
        let paid = if knows_payments || has_paid_in_full { Some(head.paid()) } else { None };

        // While the stake is incomplete, the beacon nodes may not show the Safe's latest deposit
        // yet, so the larger amount counts.
        let in_validator = match self.stake {
            Stake::Unknown => None,
            Stake::Elsewhere => Some(Wei::ZERO),
            Stake::Incomplete { deposited, .. } => {
                Some(portion(Wei::from_gwei(deposited).max(self.head_totals.deposited), part))
            }
            Stake::Complete { balance, .. } => Some(portion(Wei::from_gwei(balance), part)),
        };
        let unpaid_share = self.unpaid_share(part, head.paid_out);

        let knows_payouts = knows_executions || !self.seems_complete;
        let received = head.paid_out.saturating_add(head.settled);
        let paid_out = if knows_payouts { Some(received) } else { None };
        let knows_income = self.seems_complete && self.head_totals.doubtful < DUST;
        let earned = match (in_validator, unpaid_share, paid_out) {
            (Some(staked), Some(unpaid), Some(paid_out)) if knows_income => {
                let total: Wei = [staked, unpaid, paid_out].iter().sum();
                total.get().checked_signed_diff(Wei::from_gwei(part).get())
            }
            _ => None,
        };

        Some(Account {
            is_own: self.state.own_position(self.cluster) == Some(position),
            paid,
            proven: head.paid(),
            unfinalized: head.paid().saturating_sub(finalized.paid()),
            in_validator,
            in_safe: unpaid_share.map(|wei| wei.saturating_add(head.held)),
            overpaid: head.held.saturating_sub(contribution),
            paid_out,
            earned,
            in_reserve: self
                .reading
                .reserves
                .get(position.as_usize())
                .map_or(Wei::ZERO, |reserve| reserve.balance),
        })
    }
}
