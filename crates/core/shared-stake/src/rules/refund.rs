//! The amounts of a refund.
//!
//! A proposal has only amounts. Nodes differ in the events that they have, so each works out by itself how much of an
//! amount is money of unknown origin. Its limits only rise with later payments, so those invalidate no refund.

use std::collections::BTreeMap;

use hearth_types::{MemberIndex, Wei};

use super::Rules;
use crate::amount::{DUST, FIRST_DEPOSIT};
use crate::refusal::{Refusal, require};
use crate::stake::Stake;
use crate::warning::Warning;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Scope {
    /// All payments, less each member's portion of the Safe's deposits.
    All,
    /// Payments above a member's part.
    Excess,
}

impl Rules<'_> {
    pub(super) fn check_incomplete(&self) -> Result<(), Refusal> {
        require(self.reading.stake != Stake::Unknown, Refusal::StakeUnknown)?;
        require(!self.reading.stake.is_complete(), Refusal::StakeComplete)
    }

    /// Amount that final events prove for each position.
    pub(super) fn refundable(&self, scope: Scope) -> Vec<Wei> {
        let members = self.settled.members.iter().zip(self.parts());
        Vec::from_iter(members.map(|(member, part)| match scope {
            Scope::All => member.held,
            Scope::Excess => member.held.min(member.paid.saturating_sub(part)),
        }))
    }

    /// Scope of a refund with these amounts, and the money of unknown origin that it gives to each position.
    pub(super) fn judge_refund(&self, amounts: &[Wei]) -> Result<(Scope, Vec<Wei>), Refusal> {
        self.check_incomplete()?;
        let [above_all, above_excess] =
            [Scope::All, Scope::Excess].map(|it| differences(amounts, &self.refundable(it)));
        let is_covered = |assigned: &[Wei]| assigned.iter().sum::<Wei>() <= self.settled.unknown_origin;
        require(is_covered(&above_all), Refusal::AboveDue)?;

        // Each signer insists only on its own money, which no other member can raise to block the refund.
        let left = differences(&self.refundable(Scope::All), amounts);
        let own = self.state.own_position(self.cluster).and_then(|position| left.get(position.as_usize()));
        if own.is_none_or(|left| *left < DUST) && above_excess.iter().any(|wei| !wei.is_zero()) {
            return Ok((Scope::All, above_all));
        }
        require(is_covered(&above_excess), Refusal::OwnRefundShort)?;
        Ok((Scope::Excess, above_excess))
    }

    /// Whether these amounts return only a proven excess, although the stake is complete. A member can complete it with
    /// a direct deposit or with old signatures, and must not gain a portion of a double payment that way.
    pub(super) fn is_late_refund(&self, amounts: &[Wei]) -> bool {
        let is_excess = differences(amounts, &self.refundable(Scope::Excess)).iter().all(|wei| wei.is_zero());
        is_excess && self.is_before_payouts() && !self.state.plan().is_payout(amounts)
    }

    /// A payout shares all money in the Safe, so it ends each claim to an excess.
    fn is_before_payouts(&self) -> bool {
        self.settled.members.iter().all(|member| member.paid_out.is_zero())
    }

    pub(super) fn payout_warnings(&self) -> Vec<Warning> {
        if !self.is_before_payouts() {
            return Vec::new();
        }
        let held = self.overpaid().zip(&self.head.members).map(|(wei, member)| wei.min(member.held));
        let excess = self.state.roster.wallets().into_iter().zip(held);
        excess
            .filter(|(_, wei)| *wei >= DUST)
            .map(|(wallet, wei)| Warning::SharesExcess { wallet, wei })
            .collect()
    }

    pub(super) fn refund_warnings(&self, scope: Scope, amounts: &[Wei]) -> Vec<Warning> {
        let mut warnings = Vec::new();
        if scope == Scope::All {
            let held = Vec::from_iter(self.head.members.iter().map(|member| member.held));
            let left = self.state.roster.wallets().into_iter().zip(differences(&held, amounts));
            let left = left.filter(|(_, wei)| *wei >= DUST);
            warnings.extend(left.map(|(wallet, wei)| Warning::LeftInSafe { wallet, wei }));
        }
        // An unknown execution may have been the first deposit.
        let is_empty =
            matches!(self.reading.stake, Stake::Incomplete { deposited, .. } if deposited.get() == 0);
        let unseen =
            if is_empty || self.has_not_deposited() { Wei::ZERO } else { Wei::from_gwei(FIRST_DEPOSIT) };
        let wei = self.settled.deposited.max(unseen);
        warnings.extend((!wei.is_zero()).then_some(Warning::DepositStays { wei }));
        warnings
    }

    /// That a member has paid stays true after a refund, so the signer must also see the earlier ones.
    pub(super) fn assignment_warnings(
        &self,
        amounts: &[Wei],
        assignment: &BTreeMap<MemberIndex, Wei>,
    ) -> Vec<Warning> {
        let mut warnings = Vec::new();
        if assignment.is_empty() {
            return warnings;
        }
        for (&position, &wei) in assignment {
            let Some((wallet, member)) =
                self.state.roster.wallet(position).zip(self.settled.members.get(position.as_usize()))
            else {
                continue;
            };
            warnings.push(Warning::Assigned { wallet, wei });
            if !member.refunded.is_zero() {
                warnings.push(Warning::RefundedBefore { wallet, wei: member.refunded });
            }
        }
        if !self.settled.unknown_executions.is_empty() {
            warnings.push(Warning::UnknownRefunds);
        }
        let wei = self.settled.unknown_origin.saturating_sub(assignment.values().sum::<Wei>());
        if wei >= DUST {
            warnings.push(Warning::UnknownStays { wei });
        }
        let own = self.state.own_position(self.cluster).and_then(|position| amounts.get(position.as_usize()));
        if own.is_some_and(|wei| *wei < DUST) {
            warnings.push(Warning::NothingForSigner);
        }
        warnings
    }
}

/// By how much each amount is above its limit.
fn differences(amounts: &[Wei], limits: &[Wei]) -> Vec<Wei> {
    amounts.iter().zip(limits).map(|(amount, limit)| amount.saturating_sub(*limit)).collect()
}
