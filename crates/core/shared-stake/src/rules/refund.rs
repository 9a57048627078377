//! Checks refunds, which return money from the Safe to the members who paid it in.
//!
//! A member can get their own payments back at any time. Money from unknown senders, such as an
//! exchange, is *assignable*: a refund can return it to a member if the signers confirm that it's
//! theirs.
//!
//! A proposal contains only the amounts. Nodes may have different logs, so each node works out for
//! itself how much of an amount comes from assignable money. Later payments into the Safe only
//! raise the limits, so they never invalidate a refund.

use hearth_types::{MemberIndex, Wei};

use super::review::Findings;
use super::{ProposalKind, Rules, excess_over};
use crate::amount::{DUST, FIRST_DEPOSIT};
use crate::refusal::{Refusal, require};
use crate::stake::Stake;
use crate::warning::{RequiredCheck, Warning};

/// Which of the members' payments a refund returns.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RefundScope {
    /// All payments that haven't been deposited.
    All,
    /// Only the overpayments.
    Excess,
}

impl Rules<'_> {
    /// How much each member can get back, counting only their own payments in finalized blocks.
    pub(super) fn refundable(&self, scope: RefundScope) -> Vec<Wei> {
        let held = Vec::from_iter(self.finalized_totals.members.iter().map(|member| member.held));
        match scope {
            RefundScope::All => held,
            RefundScope::Excess => {
                excess_over(&held, &self.remaining_contributions(&self.finalized_totals))
            }
        }
    }

    pub(super) fn review_refund(&self, amounts: &[Wei]) -> Result<Findings, Refusal> {
        require(self.finalized_totals.can_refund(amounts), Refusal::AboveDue)?;

        let scope = self.refund_scope(amounts);
        let mut findings = Findings::new(ProposalKind::Refund(scope));
        self.add_assignment(&mut findings, excess_over(amounts, &self.refundable(scope)));
        if !findings.assignment.is_empty() && self.own_item(amounts).is_some_and(|own| own < DUST) {
            findings.warnings.push(Warning::NothingForSigner);
        }

        if scope == RefundScope::All {
            // Whoever is left out would need approvals from members who already have their money.
            let assigned = findings.assignment.values().sum();
            let unassigned = self.head_totals.assignable().saturating_sub(assigned);
            if unassigned >= DUST {
                findings.required_checks.push(RequiredCheck::LeftOut);
                if findings.assignment.is_empty() {
                    findings.warnings.push(Warning::UnknownStays { wei: unassigned });
                }
            }

            let held = Vec::from_iter(self.head_totals.members.iter().map(|member| member.held));
            let left_in_safe = excess_over(&held, amounts);
            for (wallet, wei) in self.state.roster.wallets().into_iter().zip(left_in_safe) {
                if wei >= DUST {
                    findings.warnings.push(Warning::LeftInSafe { wallet, wei });
                }
            }
        }

        // The Safe has only made its first deposit, so the stake is complete only according to the
        // beacon nodes. If they have made up the rest, what looks like an overpayment is really a
        // contribution that is still needed.
        let rests_on_beacon_nodes =
            self.seems_complete && self.finalized_totals.deposited == Wei::from_gwei(FIRST_DEPOSIT);
        if scope == RefundScope::All || rests_on_beacon_nodes {
            findings
                .warnings
                .extend(self.unrefundable_deposit().map(|wei| Warning::DepositStays { wei }));
        }
        Ok(findings)
    }

    /// Decides how to describe a refund with these amounts. If it leaves the signer's own
    /// contribution in the Safe, it is treated as a refund of overpayments whenever the amounts
    /// allow that.
    fn refund_scope(&self, amounts: &[Wei]) -> RefundScope {
        let above_excess: Wei =
            excess_over(amounts, &self.refundable(RefundScope::Excess)).iter().sum();
        if self.seems_complete || above_excess.is_zero() {
            return RefundScope::Excess;
        }

        let own_left_in_safe = self
            .own_item(&excess_over(&self.refundable(RefundScope::All), amounts))
            .unwrap_or_default();
        if own_left_in_safe >= DUST && above_excess <= self.finalized_totals.assignable() {
            RefundScope::Excess
        } else {
            RefundScope::All
        }
    }

    /// What the Safe has already deposited, which a refund can't return.
    fn unrefundable_deposit(&self) -> Option<Wei> {
        let validator_has_no_stake =
            matches!(self.stake, Stake::Incomplete { deposited, .. } if deposited.get() == 0);
        if validator_has_no_stake || self.head_totals.has_not_deposited() {
            return self.finalized_totals.deposited.nonzero();
        }

        // An execution that this node couldn't read may have been the first deposit.
        Some(self.finalized_totals.deposited.max(Wei::from_gwei(FIRST_DEPOSIT)))
    }

    /// Adds to `findings` that each member is credited with their entry in `amounts` out of the
    /// assignable money, along with the warnings that the signer needs in order to confirm that.
    pub(super) fn add_assignment(&self, findings: &mut Findings, amounts: Vec<Wei>) {
        let left_unassigned = self.head_totals.assignable().saturating_sub(amounts.iter().sum());

        let members = self.state.roster.wallets().into_iter().zip(&self.finalized_totals.members);
        for ((position, wei), (wallet, member)) in MemberIndex::enumerate(amounts).zip(members) {
            if wei.is_zero() {
                continue;
            }
            findings.assignment.insert(position, wei);
            findings.warnings.push(Warning::Assigned { wallet, wei });

            // The member could show the same exchange receipt again after that payment was
            // refunded.
            if !member.refunded.is_zero() {
                findings.warnings.push(Warning::RefundedBefore { wallet, wei: member.refunded });
            }
        }

        if findings.assignment.is_empty() {
            return;
        }

        if self.finalized_totals.has_unexplained {
            findings.warnings.push(Warning::UnknownRefunds);
        }
        if left_unassigned >= DUST {
            findings.warnings.push(Warning::UnknownStays { wei: left_unassigned });
        }
    }
}
