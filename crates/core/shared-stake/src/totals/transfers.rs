//! Classifies the transfers that the Safe has executed, and updates the totals with them.
//!
//! A *refund* returns a member's own payments, and a *payout* divides the common money in
//! proportion to the members' contributions. The transaction doesn't say which it is, so that is
//! inferred from the amounts. The parent module defines held, assignable and common money.

use hearth_types::{ExecutionAddress, MemberIndex, Wei};

use super::{MemberTotals, Replay, add, take};
use crate::amount::DUST;
use crate::proposal::Transfer;
use crate::stake::Phase;

impl Replay<'_> {
    /// Applies the transfers of one execution. If this node's member signed it, they also confirmed
    /// the owner of any assignable money that it used.
    pub(super) fn apply_transfers(
        &mut self,
        transfers: &[Transfer],
        is_signed_by_own_member: bool,
    ) {
        let mut amounts = vec![Wei::ZERO; self.totals.members.len()];
        let mut to_outsiders = Wei::ZERO;
        for &Transfer { to, wei } in transfers {
            if to == self.roster.plan().safe() {
                continue;
            }

            match self.recipient(to).and_then(|member| amounts.get_mut(member.as_usize())) {
                Some(amount) => add(amount, wei),
                None => add(&mut to_outsiders, wei),
            }
            take(&mut self.totals.balance, wei);
            if let Some(member) = self.totals_for_reserve(to) {
                add(&mut member.in_reserve, wei);
            }
        }

        self.extract_payout(&mut amounts);
        self.apply_remainders(amounts, is_signed_by_own_member);

        // No signature confirms that money belonged to an outsider, so this counts as unsigned.
        let common = self.spend_assignable_then_common(to_outsiders, false);
        add(&mut self.totals.sent_to_outsiders, common);
    }

    /// Records the part of each member's amount that is a payout, and subtracts it from `amounts`.
    ///
    /// The amounts needn't be exactly proportional, because another tool may round them differently
    /// or add a refund to the same batch.
    fn extract_payout(&mut self, amounts: &mut [Wei]) {
        let plan = self.roster.plan();
        let totals = &mut self.totals;
        let is_own_money = totals.members.iter().zip(&*amounts).all(|(it, wei)| *wei <= it.held);
        let may_be_refund = totals.can_refund(amounts);
        if self.phase == Phase::Funding || is_own_money {
            return;
        }

        let payout = if plan.is_payout(amounts) {
            amounts.to_vec()
        } else if may_be_refund {
            return;
        } else {
            plan.largest_payout_within(amounts)
        };

        // Contributions that the Safe hasn't deposited have the same proportions as a payout, so
        // this may have returned them instead.
        if may_be_refund && !totals.is_fully_deposited() {
            totals.has_unexplained = true;
            totals.reclassify_held_as_doubtful();
        }

        for ((member, amount), share) in totals.members.iter_mut().zip(amounts).zip(payout) {
            add(&mut member.paid_out, take(amount, share));
        }
    }

    /// Accounts for the rest of each member's amount. It is taken from these sources, in order: the
    /// member's own money, assignable money, and common money.
    fn apply_remainders(&mut self, amounts: Vec<Wei>, is_signed_by_own_member: bool) {
        // The members are moved out for the loop, because `spend_assignable_then_common` needs
        // `&mut self`.
        let mut members = std::mem::take(&mut self.totals.members);
        for (member, mut amount) in members.iter_mut().zip(amounts) {
            // The member's own money goes first. Otherwise the transfer could use up assignable
            // money that is really another member's payment from an exchange.
            let own = take(&mut member.held, amount);
            add(&mut member.refunded, take(&mut amount, own));

            let common = self.spend_assignable_then_common(amount, is_signed_by_own_member);
            let assigned = amount.saturating_sub(common);
            add(&mut member.paid_out, common);
            add(&mut member.refunded, assigned);
            if !is_signed_by_own_member && self.phase != Phase::Funding {
                add(&mut member.possible_payout, assigned);
            }
        }
        self.totals.members = members;
    }

    /// Accounts for a transfer of money that wasn't held for its recipient, using up assignable
    /// money first. Returns how much of the transfer was certainly common money.
    fn spend_assignable_then_common(&mut self, wei: Wei, is_signed_by_own_member: bool) -> Wei {
        let assigned = self.totals.take_assignable(wei);
        let rest = wei.saturating_sub(assigned);
        if !is_signed_by_own_member {
            add(&mut self.totals.possibly_misassigned, assigned);
        }

        if self.phase == Phase::Staking {
            return rest;
        }

        // The rest is a reward, a payment without a log, or another member's money.
        self.totals.has_unexplained |= rest >= DUST;
        if !is_signed_by_own_member && self.may_be_complete() {
            add(&mut self.totals.possibly_misassigned, rest);
        }
        Wei::ZERO
    }

    /// Applies a transfer out of a member's reserve, the second Safe that holds money for them.
    pub(super) fn apply_release(
        &mut self,
        reserve: ExecutionAddress,
        Transfer { to, wei }: Transfer,
    ) {
        let reaches_owner = self.recipient(to) == self.roster.position_of_reserve(reserve);
        let Some(member) = self.totals_for_reserve(reserve) else { return };
        take(&mut member.in_reserve, wei);
        if !reaches_owner {
            add(&mut member.taken, wei);
        }
    }

    /// The member who gets money that is sent to this address. A wallet that has been replaced
    /// doesn't count, because it may have been lost or stolen.
    fn recipient(&self, address: ExecutionAddress) -> Option<MemberIndex> {
        if self.replaced.contains(&address) && self.roster.position(address).is_none() {
            return None;
        }
        self.roster.beneficiary(address)
    }

    /// The totals of the member whose reserve is at this address, if there is one.
    fn totals_for_reserve(&mut self, address: ExecutionAddress) -> Option<&mut MemberTotals> {
        self.totals.members.get_mut(self.roster.position_of_reserve(address)?.as_usize())
    }
}
