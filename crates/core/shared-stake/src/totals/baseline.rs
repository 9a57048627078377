//! Whether the history since the last settlement justifies a proportional payout, and how a
//! settlement starts that history afresh.
//!
//! A *settlement* is a payout whose amounts the members have entered themselves. The parent module
//! defines held, assignable and common money.

use hearth_types::Wei;

use super::{Totals, add};
use crate::amount::{DUST, without_dust};
use crate::plan::Plan;

impl Totals {
    /// Whether the node knows which member got each amount that has left the Safe since the last
    /// settlement, and why. An address outside the plan may be a member's, so it explains nothing.
    pub(crate) fn is_explained(&self) -> bool {
        !self.has_unexplained && self.sent_to_outsiders < DUST && self.newly_misassigned() < DUST
    }

    const fn newly_misassigned(&self) -> Wei {
        self.possibly_misassigned.saturating_sub(self.settled_misassigned)
    }

    /// Whether every member has had their share of the payouts since the last settlement.
    pub(crate) fn is_even(&self, plan: &Plan) -> bool {
        let mut shares = self.members.iter().zip(plan.divide(self.paid_out()));
        shares.all(|(member, share)| share.saturating_sub(member.paid_out) < DUST)
    }

    /// What each member would give up in a settlement with these amounts. It ends their claim to
    /// their own money and to the payouts that they have missed, and in return they get a share of
    /// whatever stays in the Safe.
    pub(crate) fn settlement_losses(&self, plan: &Plan, amounts: &[Wei]) -> Vec<Wei> {
        let spent = amounts.iter().copied().chain([self.paid_out(), self.sent_to_outsiders]).sum();
        let shares = plan.divide(spent).into_iter().zip(plan.divide(self.held()));

        let mut losses = Vec::new();
        for ((member, amount), (of_spent, of_held)) in self.members.iter().zip(amounts).zip(shares)
        {
            let gets: Wei = [member.paid_out, *amount, of_held].iter().sum();
            losses.push(without_dust(member.held.saturating_add(of_spent).saturating_sub(gets)));
        }
        losses
    }

    /// Makes all the money in the Safe common, and all members even, after a settlement's transfers
    /// have been applied. Every node gets the same result, however much of the history it has.
    pub(super) fn start_baseline(&mut self, plan: &Plan, is_signed_by_own_member: bool) {
        if !is_signed_by_own_member {
            self.keep_losses(plan);
        }

        for member in &mut self.members {
            add(&mut member.settled, std::mem::take(&mut member.paid_out));
            member.held = Wei::ZERO;
            member.possible_payout = Wei::ZERO;
        }
        self.unassigned = Wei::ZERO;
        self.doubtful = Wei::ZERO;
        self.sent_to_outsiders = Wei::ZERO;
        self.settled_misassigned = self.possibly_misassigned;

        // After an unknown transaction, the replay's balance is no longer a lower bound.
        if self.has_unexplained {
            self.balance = Wei::ZERO;
        }
        self.has_unexplained = false;
    }

    /// Keeps what a settlement has cost each member for the shortfall alert. Otherwise a threshold
    /// of members could hide a theft by calling it a settlement.
    fn keep_losses(&mut self, plan: &Plan) {
        let losses = self.settlement_losses(plan, &vec![Wei::ZERO; self.members.len()]);
        let misassigned = self.newly_misassigned();
        for (member, loss) in self.members.iter_mut().zip(losses) {
            if self.has_unexplained {
                add(&mut self.possibly_misassigned, loss);
            } else {
                add(&mut member.taken, loss.saturating_sub(misassigned));
            }
        }
    }
}
