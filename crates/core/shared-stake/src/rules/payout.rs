//! Payouts, which divide the members' common money (withdrawals and block fees) in proportion to
//! their contributions.
//!
//! A node only proposes a payout if it can prove it fair. It must be able to explain the Safe's
//! history, no member may be behind on earlier payouts, and none of the money may be *doubtful*,
//! that is, possibly one member's own. Otherwise the members enter the amounts themselves, as a
//! *settlement*, and only the history after that matters.
//!
//! Nodes can have different histories. So a node that can't prove a peer's payout fair doesn't
//! refuse it, but has its member confirm each amount.

use hearth_types::Wei;

use super::review::Findings;
use super::{ProposalKind, Rules};
use crate::amount::{DUST, FIRST_DEPOSIT, without_dust};
use crate::refusal::{Refusal, require};
use crate::stake::Stake;
use crate::warning::{RequiredCheck, Warning};

impl Rules<'_> {
    /// Checks that the stake is complete, or may be, so that payouts are allowed. Returns anything
    /// that the signer has to verify themselves, or `Ok(None)` if the Safe's own deposits prove the
    /// stake complete.
    fn check_payouts_open(&self) -> Result<Option<RequiredCheck>, Refusal> {
        if self.finalized_totals.is_fully_deposited() || self.stake.is_complete() {
            return Ok(self.unexplained_stake_check());
        }

        // A node that has lost its history must still pay out when no beacon node shows the
        // validator.
        let refusal = match self.stake {
            Stake::Unknown => Refusal::StakeUnknown,
            Stake::Incomplete { deposited, .. } if deposited.get() == 0 => Refusal::StakeIncomplete,
            _ => return Err(Refusal::StakeIncomplete),
        };
        require(self.may_have_deposited(), refusal)?;
        Ok(Some(RequiredCheck::Amounts))
    }

    /// Whether the Safe may have made both deposits. That includes the case where it has executed
    /// at least two transactions, and this node doesn't know what all of them did.
    pub(super) fn may_have_deposited(&self) -> bool {
        self.finalized_totals.deposited > Wei::from_gwei(FIRST_DEPOSIT)
            || (self.finalized_totals.has_unknown_outflow && self.reading.nonce() >= 2)
    }

    /// Whether this node can explain the history since the last settlement. A module can move
    /// money without leaving any trace in it.
    pub(super) fn knows_history(&self) -> bool {
        self.head_totals.is_explained() && !self.reading.has_modules()
    }

    pub(super) fn is_even(&self) -> bool {
        self.head_totals.is_even(self.state.plan())
    }

    /// The amounts of a new payout, by member.
    pub(super) fn next_payout(&self) -> Result<Vec<Wei>, Refusal> {
        self.check_payouts_open()?;
        let totals = &self.head_totals;
        let total = totals.balance_minus_held().saturating_sub(without_dust(totals.unassigned));
        let shares = self.state.plan().divide(total);
        require(shares.iter().any(|wei| !wei.is_zero()), Refusal::NothingToPayOut)?;

        let is_proven = self.knows_history() && self.is_even() && totals.doubtful < DUST;
        require(is_proven, Refusal::SettlementNeeded)?;
        Ok(shares)
    }

    /// Reviews amounts that are in proportion to the contributions.
    ///
    /// The total only has an upper limit, which an incoming payment never lowers. So nobody can
    /// invalidate a signed payout by sending money to the Safe.
    pub(super) fn review_payout(&self, amounts: &[Wei]) -> Result<Findings, Refusal> {
        let stake_check = self.check_payouts_open()?;
        let total: Wei = amounts.iter().sum();
        require(total <= self.head_totals.balance_minus_held(), Refusal::AboveDue)?;

        require(self.is_even() || !self.knows_history(), Refusal::SettlementNeeded)?;

        // Anything above the common money may be one member's own.
        let is_common = total.saturating_sub(self.head_totals.common()) < DUST;
        if !self.knows_history() || !is_common {
            return self.confirm_amounts(ProposalKind::Payout);
        }

        let mut findings = Findings::new(ProposalKind::Payout);
        findings.required_checks.extend(stake_check);
        Ok(findings)
    }

    /// Reviews a settlement. It's only refused if this node can prove it unfair.
    pub(super) fn review_settlement(&self, amounts: &[Wei]) -> Result<Findings, Refusal> {
        let mut findings = self.confirm_amounts(ProposalKind::Settlement)?;
        if !self.knows_history() {
            return Ok(findings);
        }

        let plan = self.state.plan();
        let losses = self.head_totals.settlement_losses(plan, amounts).into_iter();
        let losses = losses.zip(plan.divide(self.head_totals.assignable()));
        for (wallet, (wei, in_doubt)) in self.state.roster.wallets().into_iter().zip(losses) {
            // A member's share of the assignable money may belong to the others. And only the
            // members know whether earlier uneven transfers were meant to be.
            if wei.saturating_sub(in_doubt) >= DUST {
                require(!self.is_even(), Refusal::AboveDue)?;
                findings.warnings.push(Warning::Underpaid { wallet, wei });
            }
        }
        Ok(findings)
    }

    /// Leaves it to the signer to confirm each member's amount.
    pub(super) fn confirm_amounts(&self, kind: ProposalKind) -> Result<Findings, Refusal> {
        self.check_payouts_open()?;
        let mut findings = Findings::new(kind);
        findings.required_checks.push(RequiredCheck::Amounts);
        Ok(findings)
    }
}
