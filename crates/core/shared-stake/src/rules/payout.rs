//! Payouts, which divide the members' common money (withdrawals and block fees) in proportion to
//! their contributions.
//!
//! The Safe's balance has four parts. This example is in ETH:
//!
//! ```text
//! held        1.0  paid in by a member's wallet, and still theirs
//! unassigned  0.5  from unknown senders, before the stake was complete
//! doubtful    1.2  may be common money or one member's, e.g. from unknown senders since then
//! common      0.8  certainly belongs to all members together
//!
//! next_payout_total  = common + doubtful              = 2.0  what this node proposes
//! balance_minus_held = common + doubtful + unassigned = 2.5  the most that it accepts
//! ```
//!
//! So a payout can exceed the common money. The signer is then warned that the excess may be one
//! member's overpayment, and must confirm that it isn't. Paying out 2.0 here has an excess of 1.2.
//!
//! If another tool has paid the members unevenly, payouts leave enough common money for those who
//! are behind. Once only that is left, the next payout is a *catch-up*, which pays just them.

use hearth_types::Wei;

use super::review::Findings;
use super::{ProposalKind, Rules};
use crate::amount::{DUST, FIRST_DEPOSIT, without_dust};
use crate::refusal::{Refusal, require};
use crate::stake::Stake;
use crate::warning::{RequiredCheck, Warning};

impl Rules<'_> {
    /// Checks that the stake is complete, or may be, so that payouts are allowed. Returns anything
    /// that the signer has to verify about the stake themselves, or `Ok(None)` if the Safe's own
    /// deposits prove it complete.
    pub(super) fn check_payouts_open(&self) -> Result<Option<RequiredCheck>, Refusal> {
        if self.finalized_totals.is_fully_deposited() || self.stake.is_complete() {
            return Ok(self.unexplained_stake_check());
        }

        // A node that has lost its history must still pay out when no beacon node shows the
        // validator.
        let may_have_deposited = self.may_have_deposited();
        match self.stake {
            Stake::Unknown if may_have_deposited => Ok(Some(RequiredCheck::History)),
            Stake::Unknown => Err(Refusal::StakeUnknown),
            Stake::Incomplete { deposited, .. } if deposited.get() == 0 && may_have_deposited => {
                Ok(Some(RequiredCheck::History))
            }
            _ => Err(Refusal::StakeIncomplete),
        }
    }

    /// Whether the Safe may have made both deposits. That includes the case where it has executed
    /// at least two transactions, and this node doesn't know what all of them did.
    pub(super) fn may_have_deposited(&self) -> bool {
        self.finalized_totals.deposited > Wei::from_gwei(FIRST_DEPOSIT)
            || (self.finalized_totals.has_unknown_outflow && self.reading.nonce() >= 2)
    }

    /// The amounts of a new payout, by member.
    ///
    /// A catch-up comes last, because it may never succeed. The signers may disagree with it, and a
    /// member can stay behind by paying into the Safe just before it executes.
    pub(super) fn next_payout(&self) -> Vec<Wei> {
        let catch_up = self.catch_up();
        if catch_up.iter().all(|wei| wei.is_zero()) {
            return self.state.plan().divide(self.next_payout_total());
        }

        let spare = self.common_beyond_arrears();
        if spare >= DUST { self.state.plan().divide(spare) } else { catch_up }
    }

    /// The common money that isn't needed for a catch-up.
    fn common_beyond_arrears(&self) -> Wei {
        self.head_totals.common().saturating_sub(self.arrears().iter().sum())
    }

    /// What each member gets if everything is paid out, including any catch-up.
    pub(super) fn payable(&self) -> Vec<Wei> {
        let catch_up = self.catch_up();
        let rest = self.next_payout_total().saturating_sub(catch_up.iter().sum());
        let shares = self.state.plan().divide(rest);
        shares.into_iter().zip(catch_up).map(|(share, wei)| share.saturating_add(wei)).collect()
    }

    /// The catch-up that this node proposes. It proposes none without the whole history, because a
    /// transaction that it doesn't know may have evened things out.
    fn catch_up(&self) -> Vec<Wei> {
        if self.head_totals.has_unknown_outflow {
            return vec![Wei::ZERO; self.head_totals.members.len()];
        }
        self.arrears()
    }

    /// The most that a catch-up may pay each member.
    pub(super) fn arrears(&self) -> Vec<Wei> {
        self.head_totals.members.iter().map(|member| member.arrears).collect()
    }

    /// The amount that payouts divide: the common and doubtful money, plus the unassigned money if
    /// that is below [`DUST`].
    fn next_payout_total(&self) -> Wei {
        self.head_totals
            .balance_minus_held()
            .saturating_sub(without_dust(self.head_totals.unassigned))
    }

    /// Checks that `amounts` are in proportion to the contributions, and leave the members' own
    /// payments in the Safe.
    ///
    /// The total only has an upper limit, which an incoming payment never lowers. So nobody can
    /// invalidate a signed payout by sending money to the Safe.
    pub(super) fn review_payout(&self, amounts: &[Wei]) -> Result<Findings, Refusal> {
        let total: Wei = amounts.iter().sum();
        let mut findings = Findings::new(ProposalKind::Payout);
        findings.required_checks.extend(self.check_payouts_open()?);
        require(
            self.state.plan().is_payout(amounts) && total <= self.head_totals.balance_minus_held(),
            Refusal::AboveDue,
        )?;

        // Anything above the common money may be one member's overpayment.
        let above_common = total.saturating_sub(self.head_totals.common());
        if above_common >= DUST {
            findings.warnings.push(Warning::MayShareOverpayment { wei: above_common });
            findings.required_checks.push(RequiredCheck::Overpayment);
        }
        if self.head_totals.has_unknown_outflow {
            findings.warnings.push(Warning::ByShares);
        }

        // A payout that takes the money for a catch-up isn't refused, because nodes with different
        // histories could block each other.
        let takes_arrears = total > self.common_beyond_arrears();
        let members = self.state.roster.wallets().into_iter().zip(&self.head_totals.members);
        for (wallet, member) in members {
            if takes_arrears && !member.behind.is_zero() {
                findings.required_checks.push(RequiredCheck::Behind { wallet, wei: member.behind });
            }
        }
        Ok(findings)
    }

    /// Reviews transfers that stay within [`Self::arrears`].
    ///
    /// The signer always confirms them. The ledger only infers that the earlier transfers were
    /// payouts, and if one was really a refund, a catch-up would take it back from that member.
    pub(super) fn review_catch_up(&self) -> Result<Findings, Refusal> {
        let mut findings = Findings::new(ProposalKind::Payout);
        findings.required_checks.extend(self.check_payouts_open()?);
        findings.required_checks.push(RequiredCheck::CatchUp);
        Ok(findings)
    }
}
