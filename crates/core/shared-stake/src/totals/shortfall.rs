//! Checks whether the Safe still covers what each member is due.
//!
//! A member is due their own payments that are still in the Safe (`held`), plus their share of all
//! the rewards and withdrawals that the Safe has ever received (`income`), minus what has been paid
//! out to them. The parent module defines the other kinds of money.
//!
//! ```text
//! due     = held + share of income - paid out     for each member
//! deficit = sum of all dues - available
//! loss    = deficit × due / sum of all dues       plus anything taken from them earlier
//! ```
//!
//! No subtraction goes below zero. For example, two equal members have an income of 4 ETH, and one
//! is paid 3. The other is due 2 and the Safe has 1 left, so their loss is 1.
//!
//! The check is cumulative since the last settlement. So a fair payout passes even if it's split
//! over several transactions, and a theft is detected even if it's split into many small ones.

use alloy_primitives::U256;
use hearth_types::{MemberIndex, Wei};

use super::{MemberTotals, Totals, add, take};
use crate::amount::without_dust;
use crate::plan::Plan;

/// The members' claims on the Safe, and the money that is there for them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Coverage {
    members: Vec<MemberTotals>,
    /// See [`Totals::income`].
    income: Wei,
    /// The money that can cover the members' claims. Exit fees are added back, so that paying one
    /// doesn't count as a loss.
    available: Wei,
}

impl Coverage {
    /// What a member has lost: their proportional share of the Safe's deficit, plus anything that
    /// was taken from their reserve (the second Safe that holds money for them) or by a settlement.
    pub(crate) fn loss(&self, plan: &Plan, member: MemberIndex) -> Wei {
        let dues = self.dues(plan);
        let Some((totals, due)) = self.members.iter().zip(&dues).nth(member.as_usize()) else {
            return Wei::ZERO;
        };

        let total_due: Wei = dues.iter().sum();
        let deficit = total_due.saturating_sub(self.available);
        pro_rata(deficit, *due, total_due).saturating_add(totals.taken)
    }

    /// The loss that remains even if everything that this node couldn't verify went in the member's
    /// favor. `untraced` is the money that left the Safe for an unknown recipient.
    pub(crate) fn certain_loss(&self, plan: &Plan, member: MemberIndex, untraced: Wei) -> Wei {
        // First, assume that all the untraced money was paid out to this member.
        let mut best_case = self.clone();
        best_case.count_as_payout(member, untraced);
        let loss_if_untraced_was_paid = best_case.loss(plan, member);

        // Then also assume that the ambiguous refunds were payouts. If the members divide a gift
        // from an outsider in separate transfers, the first of those look like refunds.
        for (recipient, totals) in MemberIndex::enumerate(&self.members) {
            best_case.count_as_payout(recipient, totals.possible_payout);
        }
        self.loss(plan, member).min(loss_if_untraced_was_paid).min(best_case.loss(plan, member))
    }

    fn count_as_payout(&mut self, member: MemberIndex, wei: Wei) {
        if let Some(member) = self.members.get_mut(member.as_usize()) {
            add(&mut member.paid_out, wei);
            add(&mut self.income, wei);
        }
    }

    /// What the Safe owes each member.
    fn dues(&self, plan: &Plan) -> Vec<Wei> {
        let shares = self.members.iter().zip(plan.divide(self.income));
        shares
            .map(|(member, share)| {
                member.held.saturating_add(share).saturating_sub(member.paid_out)
            })
            .collect()
    }
}

impl Totals {
    /// All common money that the Safe is known to have had since the last settlement.
    pub(crate) fn income(&self) -> Wei {
        let total: Wei = [self.balance, self.paid_out(), self.sent_to_outsiders].into_iter().sum();
        total.saturating_sub(self.held()).saturating_sub(self.unassigned)
    }

    /// Finishes a replay. It saves the figures for [`Coverage`], and reclassifies money as doubtful
    /// wherever a loss makes its owner uncertain.
    pub(super) fn finish_replay(&mut self, plan: &Plan) {
        self.coverage = Coverage {
            members: self.members.clone(),
            income: self.income(),
            available: self.balance.saturating_add(self.exit_fees).saturating_sub(self.unassigned),
        };

        // If a member has received too much, a payment from them may be a repayment to the group.
        // So whatever is held for them beyond what they are due becomes doubtful.
        for (member, due) in self.members.iter_mut().zip(self.coverage.dues(plan)) {
            let above_due = without_dust(member.held.saturating_sub(due));
            add(&mut self.doubtful, take(&mut member.held, above_due));
        }

        // If the Safe can't cover all the held money, every refund needs the signers' confirmation.
        // Otherwise the first member to get a refund would leave the whole loss to the others.
        if self.held() > self.balance.saturating_add(self.exit_fees) {
            self.reclassify_held_as_doubtful();
        }
        self.limit_assignable_to_balance();
    }

    /// Whether the Safe has enough held and assignable money for a refund of these amounts. The
    /// signers still have to confirm whose the assignable money is.
    pub(crate) fn can_refund(&self, amounts: &[Wei]) -> bool {
        let mut needed = Wei::ZERO;
        for (member, wei) in self.members.iter().zip(amounts) {
            add(&mut needed, wei.saturating_sub(member.held));
        }
        needed <= self.assignable()
    }
}

/// Computes `amount * claim / all_claims`, or zero if there are no claims.
fn pro_rata(amount: Wei, claim: Wei, all_claims: Wei) -> Wei {
    let product = U256::from(amount.get()).saturating_mul(U256::from(claim.get()));
    let share = product.checked_div(U256::from(all_claims.get())).unwrap_or_default();
    Wei::new(share.saturating_to())
}
