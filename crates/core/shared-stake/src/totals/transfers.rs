//! Classifies the transfers that the Safe has executed, and updates the totals with them.
//!
//! A *refund* returns a member's own payments, and a *payout* divides the common money in
//! proportion to the members' contributions. The transaction doesn't say which it is, so that is
//! inferred from the amounts. The parent module defines held, assignable and common money.

use hearth_types::{ExecutionAddress, MemberIndex, Wei};

use super::{MemberTotals, Replay, Totals, add, take};
use crate::proposal::Transfer;
use crate::stake::Phase;

impl Totals {
    /// How much of these amounts isn't covered by each member's own money.
    fn above_held(&self, amounts: &[Wei]) -> Wei {
        self.members.iter().zip(amounts).map(|(member, wei)| wei.saturating_sub(member.held)).sum()
    }
}

impl Replay<'_> {
    /// Applies the transfers of one execution. If this node's member signed it, they also confirmed
    /// the owner of any assignable money that it used.
    pub(super) fn apply_transfers(
        &mut self,
        transfers: &[Transfer],
        is_signed_by_own_member: bool,
    ) {
        let income = if self.knows_income { self.totals.certain_income() } else { Wei::MAX };
        let behind = self.totals.payouts_behind(self.roster.plan(), income);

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
        self.apply_remainders(amounts, behind, is_signed_by_own_member);

        // No signature confirms that money belonged to an outsider, so this counts as unsigned.
        let common = self.spend_assignable_then_common(to_outsiders, false);
        add(&mut self.totals.sent_to_outsiders, common);
    }

    /// Records the part of each member's amount that is a payout, and subtracts it from `amounts`.
    fn extract_payout(&mut self, amounts: &mut [Wei]) {
        let payout = self.payout_within(amounts);
        let may_be_refund = self.may_be_refund(&payout);
        self.totals.has_ambiguous_payout |= may_be_refund;

        for ((member, amount), share) in self.totals.members.iter_mut().zip(amounts).zip(payout) {
            add(&mut member.paid_out, take(amount, share));

            // If the transfer was really a refund, the member no longer has this much in the Safe.
            // So it stops being held for them, and becomes assignable.
            if may_be_refund {
                let maybe_refunded = take(&mut member.held, share);
                if self.phase == Phase::Staking {
                    add(&mut self.totals.unassigned, maybe_refunded);
                } else {
                    add(&mut self.totals.doubtful, maybe_refunded);
                }
            }
        }
    }

    /// Accounts for the rest of each member's amount. It is taken from these sources, in order: the
    /// member's own money, what they are `behind` on payouts, assignable money, and common money.
    fn apply_remainders(
        &mut self,
        amounts: Vec<Wei>,
        behind: Vec<Wei>,
        is_signed_by_own_member: bool,
    ) {
        // The members are moved out for the loop, because `spend_assignable_then_common` needs
        // `&mut self`.
        let mut members = std::mem::take(&mut self.totals.members);
        for ((member, mut amount), behind) in members.iter_mut().zip(amounts).zip(behind) {
            // The member's own money goes first. Otherwise the transfer could use up assignable
            // money that is really another member's payment from an exchange.
            let own = take(&mut member.held, amount);
            add(&mut member.refunded, take(&mut amount, own));

            let arrears = take(&mut amount, behind);
            add(&mut member.paid_out, arrears);
            self.totals.has_ambiguous_payout |=
                !arrears.is_zero() && !self.totals.assignable().is_zero();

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

    /// How much of each member's amount counts as a payout. Empty if none of it does.
    ///
    /// The amounts needn't be exactly proportional, because another tool may round them differently
    /// or add a refund to the same batch.
    fn payout_within(&self, amounts: &[Wei]) -> Vec<Wei> {
        let plan = self.roster.plan();
        let above_held = self.totals.above_held(amounts);
        if self.phase == Phase::Funding || above_held.is_zero() {
            return Vec::new();
        }
        if plan.is_payout(amounts) {
            return amounts.to_vec();
        }
        if above_held <= self.totals.assignable() {
            return Vec::new();
        }
        plan.largest_payout_within(amounts)
    }

    /// Whether what looks like a payout could also be a refund. Contributions that the Safe hasn't
    /// deposited have the same proportions as a payout, so returning them looks like one.
    fn may_be_refund(&self, payout: &[Wei]) -> bool {
        if self.totals.is_fully_deposited() || payout.iter().all(|wei| wei.is_zero()) {
            return false;
        }

        // A node that has missed the deposits classifies all rewards as doubtful. If doubtful money
        // counted here, that node would mistake every payout for a possible refund.
        let from_others = if self.totals.has_unknown_outflow {
            self.totals.unassigned
        } else {
            self.totals.assignable()
        };
        self.phase == Phase::Unclear || self.totals.above_held(payout) <= from_others
    }

    /// Accounts for a transfer of money that wasn't held for its recipient, using up assignable
    /// money first. Returns how much of the transfer was certainly common money.
    fn spend_assignable_then_common(&mut self, wei: Wei, is_signed_by_own_member: bool) -> Wei {
        let assigned = self.totals.take_assignable(wei);
        let rest = wei.saturating_sub(assigned);
        if !is_signed_by_own_member {
            add(&mut self.totals.possibly_misassigned, assigned);
        }

        match self.phase {
            Phase::Staking => return rest,
            Phase::Unclear if !is_signed_by_own_member => {
                add(&mut self.totals.possibly_misassigned, rest)
            }
            // Either a payment has no log, or the balance no longer covers what is held for the
            // others.
            Phase::Unclear | Phase::Funding => {}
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
            add(&mut member.taken_from_reserve, wei);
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
