//! Checks whether the Safe still covers what each member is due.
//!
//! The check is cumulative, so a fair payout in several transactions passes, and a theft in many small ones doesn't.

use alloy_primitives::U256;
use hearth_types::Wei;

use super::{Totals, add, take};
use crate::amount::{DUST, without_dust};
use crate::plan::Plan;

impl Totals {
    /// All common money that the Safe is known to have had.
    pub(crate) fn income(&self) -> Wei {
        let paid_out: Wei = self.members.iter().map(|member| member.paid_out).sum();
        let total: Wei = [self.balance, paid_out, self.sent_to_outsiders].into_iter().sum();
        total.saturating_sub(self.held()).saturating_sub(self.unassigned)
    }

    pub(super) fn check_coverage(&mut self, plan: &Plan) {
        let shares = self.members.iter().zip(plan.divide(self.income()));
        let dues = Vec::from_iter(
            shares.map(|(member, share)| member.held.saturating_add(share).saturating_sub(member.paid_out)),
        );
        let total_due: Wei = dues.iter().sum();
        let available = self.balance.saturating_add(self.exit_fees).saturating_sub(self.unassigned);
        let deficit = total_due.saturating_sub(available);

        for (member, due) in self.members.iter_mut().zip(dues) {
            // What was booked as their refund may have been the first transfer of a payout.
            add(&mut member.missing, pro_rata(deficit, due, total_due).saturating_sub(member.unconfirmed));

            // A payment from a member who has received too much may be a repayment.
            let above_due = member.held.saturating_sub(due);
            if above_due >= DUST {
                add(&mut self.doubtful, take(&mut member.held, above_due));
            }
        }

        // After uneven transfers, the money that would even them out isn't simply everyone's.
        let paid_out = Vec::from_iter(self.members.iter().map(|member| member.paid_out));
        let behind = plan.smallest_total_covering(&paid_out).saturating_sub(paid_out.iter().sum());
        add(&mut self.doubtful, without_dust(behind));

        // Otherwise the first member to get a refund would leave the whole loss to the others.
        if self.held() > self.balance.saturating_add(self.exit_fees) {
            self.doubt_held_money();
        }
        self.limit_assignable_to_balance();
    }
}

fn pro_rata(amount: Wei, claim: Wei, all_claims: Wei) -> Wei {
    let product = U256::from(amount.get()).saturating_mul(U256::from(claim.get()));
    let share = product.checked_div(U256::from(all_claims.get())).unwrap_or_default();
    Wei::new(share.saturating_to())
}
