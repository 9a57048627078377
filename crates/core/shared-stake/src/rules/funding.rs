//! Funding: what this node's member still has to pay into the Safe, and which deposit is next.
//!
//! The Safe deposits twice: 1 ETH to set the withdrawal address, and then the other 31 ETH. Money
//! from a sender outside the plan, such as an exchange, is *assignable*: the signers of a deposit
//! can credit it to a member. Before that, the member *claims* it, which lowers what their node
//! asks them to pay. Each node tells the others what its member still owes, so that the first
//! deposit never credits a member with money that they haven't claimed.

use hearth_types::{Gwei, MemberIndex, Wei};

use super::review::Findings;
use super::{ProposalKind, Rules, VerifiedSafe, excess_over};
use crate::amount::{DUST, FIRST_DEPOSIT, SECOND_DEPOSIT, STAKE, portion_rounded_up};
use crate::answers::Claim;
use crate::cluster::Cluster;
use crate::reading::Reading;
use crate::refusal::{Refusal, require};
use crate::stake::Stake;
use crate::state::{Payment, SharedStake};
use crate::totals::Totals;
use crate::warning::{RequiredCheck, Warning};

impl SharedStake {
    /// Records the member's word that they sent `own` of the assignable money. Zero means that none
    /// of it is theirs.
    pub fn record_claim(
        &mut self,
        cluster: &Cluster,
        reading: &Reading,
        own: Wei,
    ) -> Result<(), Refusal> {
        let rules = self.rules(cluster, reading);
        require(!rules.seems_complete, Refusal::StakeComplete)?;

        let out_of = rules.head_totals.assignable();
        require(own <= out_of, Refusal::AssignmentNeeded { wei: out_of })?;
        self.claim = Some(Claim { own, out_of, nonce: reading.nonce() });
        self.update_still_owed(cluster, reading);
        Ok(())
    }

    /// Stores what this node's member still owes, for the node's next note.
    pub(crate) fn update_still_owed(&mut self, cluster: &Cluster, reading: &Reading) {
        if self.was_complete {
            return;
        }

        let rules = self.rules(cluster, reading);
        let owed = rules.own_amount_due(&rules.finalized_totals);
        self.still_owed.insert(cluster.own_node, owed);
    }
}

impl Rules<'_> {
    /// The amount of the Safe's next deposit, whether or not the Safe has the money for it yet.
    fn next_deposit_amount(&self) -> Result<Gwei, Refusal> {
        require(!self.finalized_totals.is_fully_deposited(), Refusal::StakeComplete)?;
        match self.stake {
            Stake::Unknown => Err(Refusal::StakeUnknown),
            Stake::Elsewhere => Err(Refusal::WrongWithdrawalAddress),
            Stake::Complete { .. } => Err(Refusal::StakeComplete),
            Stake::Incomplete { deposited, is_settling, .. } => {
                // The beacon nodes may be behind the execution client.
                let is_final =
                    !is_settling && Wei::from_gwei(deposited) >= self.head_totals.deposited;
                require(is_final, Refusal::DepositNotFinal)?;

                // The Safe makes both of its deposits in full, even if someone has also deposited
                // directly. A beacon node could have made up a direct deposit, and payouts only
                // stop depending on the beacon nodes once the Safe itself has deposited 32 ETH. The
                // chain pays any surplus back to the Safe.
                Ok(if self.is_first_deposit_next() { FIRST_DEPOSIT } else { SECOND_DEPOSIT })
            }
        }
    }

    fn is_first_deposit_next(&self) -> bool {
        self.head_totals.has_not_deposited()
            || matches!(self.stake, Stake::Incomplete { deposited, .. } if deposited.get() == 0)
    }

    /// What each member must have in the Safe for the remaining deposits.
    pub(super) fn remaining_contributions(&self, totals: &Totals) -> Vec<Wei> {
        let not_deposited = Wei::from_gwei(STAKE).saturating_sub(totals.deposited);
        let remaining = match self.stake {
            _ if self.seems_complete => Wei::ZERO,
            // The validator has some stake, and a Safe transaction that this node couldn't read may
            // have been the first deposit. So at most the second deposit remains.
            Stake::Incomplete { deposited, .. }
                if totals.has_unknown_outflow && deposited.get() > 0 =>
            {
                Wei::from_gwei(SECOND_DEPOSIT).min(not_deposited)
            }
            _ => not_deposited,
        };
        self.state
            .plan()
            .members()
            .iter()
            .map(|member| portion_rounded_up(remaining, member.part))
            .collect()
    }

    /// For each member, how much of their remaining contribution their own payments don't cover.
    fn unpaid_by_member(&self, totals: &Totals) -> Vec<Wei> {
        let held = Vec::from_iter(totals.members.iter().map(|member| member.held));
        excess_over(&self.remaining_contributions(totals), &held)
    }

    /// The member's claim, unless the Safe has executed a transaction since, or no longer has that
    /// much assignable money.
    fn current_claim(&self) -> Option<Claim> {
        let claim = self.state.claim?;
        let is_current =
            claim.nonce == self.reading.nonce() && claim.own <= self.head_totals.assignable();
        if is_current { Some(claim) } else { None }
    }

    /// How much of the assignable money this member says they sent.
    pub fn claimed(&self) -> Option<Wei> {
        Some(self.current_claim()?.own)
    }

    /// The total assignable money, if this member should be asked about it before they pay. That is
    /// the case if they still owe something and haven't answered for all of that money yet.
    pub fn claimable(&self) -> Option<Wei> {
        let answered = self.current_claim().map_or(Wei::ZERO, |claim| claim.out_of);
        let unanswered = self.head_totals.assignable().saturating_sub(answered);
        if unanswered < DUST || self.own_amount_due(&self.head_totals).is_zero() {
            return None;
        }
        Some(self.head_totals.assignable())
    }

    /// What this node's member still has to pay.
    fn own_amount_due(&self, totals: &Totals) -> Wei {
        let unpaid = self.own_item(&self.unpaid_by_member(totals)).unwrap_or_default();
        unpaid.saturating_sub(self.claimed().unwrap_or_default())
    }

    /// How much the Safe still needs for the remaining deposits, even if all assignable money is
    /// credited to members. One member's overpayment never makes up for another's missing payment.
    ///
    /// Suppose that this member has 8 ETH unpaid, the others have 2, and 10 is assignable. Without
    /// a claim, the gap is 0. If this member claims 5, they still owe 3, so the gap is 3.
    fn funding_gap(&self, totals: &Totals) -> Wei {
        let unpaid = self.unpaid_by_member(totals);
        let total: Wei = unpaid.iter().sum();
        let lacking = total.saturating_sub(totals.assignable());
        let Some(claimed) = self.claimed() else { return lacking };

        // The money that this member has claimed can't cover anyone else's contribution, and the
        // unclaimed money can't cover this member's.
        let unpaid_by_others = total.saturating_sub(self.own_item(&unpaid).unwrap_or_default());
        let unclaimed = totals.assignable().saturating_sub(claimed);
        let lacking_from_others = unpaid_by_others.saturating_sub(unclaimed);
        lacking.max(lacking_from_others.saturating_add(self.own_amount_due(totals)))
    }

    /// The other members whose own payments don't cover their contribution, and whose own nodes say
    /// that the assignable money doesn't either. Each comes with the amount that is lacking.
    ///
    /// This only applies to the first deposit. After that, a member could use it to strand the 1
    /// ETH.
    fn still_owing(&self, totals: &Totals) -> Vec<(MemberIndex, Wei)> {
        if !self.is_first_deposit_next() {
            return Vec::new();
        }

        let unpaid = MemberIndex::enumerate(self.unpaid_by_member(totals));
        let mut owing = Vec::new();
        for ((position, unpaid), index) in unpaid.zip(self.state.node_index_by_member(self.cluster))
        {
            if let Some(node) = index.and_then(|index| self.cluster.nodes.get(index))
                && *node != self.cluster.own_node
                && let Some(owed) = self.state.still_owed.get(node)
                && let Some(wei) = unpaid.min(*owed).nonzero()
            {
                owing.push((position, wei));
            }
        }
        owing
    }

    /// The other members who, by their own account, still have to pay or to claim their payment.
    pub fn awaited_members(&self) -> Vec<MemberIndex> {
        self.still_owing(&self.head_totals).into_iter().map(|(position, _)| position).collect()
    }

    /// How much is lacking for the next deposit.
    fn deposit_gap(&self, totals: &Totals) -> Wei {
        let owed: Wei = self.still_owing(totals).into_iter().map(|(_, wei)| wei).sum();
        self.funding_gap(totals).max(owed)
    }

    /// Whether the Safe has enough to cover every member's contribution, finalized or not.
    pub(super) fn has_all_contributions(&self) -> bool {
        self.deposit_gap(&self.head_totals).is_zero()
    }

    /// The amount of the next deposit, provided that finalized payments cover all contributions.
    pub(super) fn due_deposit(&self) -> Result<Gwei, Refusal> {
        let amount = self.next_deposit_amount()?;
        require(
            self.has_all_contributions(),
            Refusal::NotFunded { wei: self.deposit_gap(&self.head_totals) },
        )?;
        require(self.deposit_gap(&self.finalized_totals).is_zero(), Refusal::PaymentNotFinal)?;

        // The deposit must not be larger than the contributions that were collected for it.
        let collected: Wei = self.remaining_contributions(&self.finalized_totals).iter().sum();
        let uncovered = Wei::from_gwei(amount).saturating_sub(collected);
        require(uncovered.is_zero(), Refusal::NotFunded { wei: uncovered })?;
        Ok(amount)
    }

    pub(super) fn review_deposit(&self, amount: Gwei) -> Result<Findings, Refusal> {
        require(amount == self.due_deposit()?, Refusal::WrongDepositAmount)?;

        let mut findings = Findings::new(ProposalKind::Deposit);
        // Whatever a member's own payments don't cover must come from the assignable money.
        self.add_assignment(&mut findings, self.unpaid_by_member(&self.finalized_totals));
        findings.required_checks.extend(self.unexplained_stake_check());
        Ok(findings)
    }

    /// The warning to show with a payment, if the Safe has money that this member could claim.
    pub fn funding_warning(&self) -> Option<Warning> {
        Some(Warning::UnknownOrigin { wei: self.claimable()? })
    }

    /// Asks the signer to check any stake that the beacon nodes report, but that no known deposit
    /// from the Safe accounts for.
    ///
    /// The beacon nodes' word isn't enough. Several members may rely on the same beacon node, and a
    /// member who hasn't paid may be the one running it.
    pub(super) fn unexplained_stake_check(&self) -> Option<RequiredCheck> {
        let reported =
            if let Stake::Incomplete { deposited, .. } = self.stake { deposited } else { STAKE };
        let wei =
            Wei::from_gwei(reported).saturating_sub(self.finalized_totals.deposited).nonzero()?;
        Some(RequiredCheck::Stake { wei })
    }

    /// The number of members who haven't verified their wallet yet.
    pub(super) fn missing_trials(&self) -> usize {
        self.state.plan().positions().filter(|position| !self.state.has_trial(*position)).count()
    }
}

impl VerifiedSafe<'_> {
    /// The payment that this member should make now. Show it together with the plan's risk warning
    /// and [`Rules::funding_warning`].
    pub fn payment(self) -> Result<Payment, Refusal> {
        let Self(rules) = self;

        // The amount isn't needed. This only checks that the Safe still has a deposit to make.
        rules.next_deposit_amount()?;
        let count = rules.missing_trials();
        require(count == 0, Refusal::TrialsMissing { count })?;

        // With a client that can't show finalized logs, the payment could never be refunded.
        require(rules.reading.finalized_with_logs().is_some(), Refusal::NoFinalState)?;
        rules.check_last_execution_finalized()?;

        let from = rules.state.own_wallet(rules.cluster).ok_or(Refusal::OwnWalletUnknown)?;
        let owed = rules.own_amount_due(&rules.head_totals);
        require(!owed.is_zero(), Refusal::AlreadyPaid)?;
        let paid_but_not_final = rules.own_amount_due(&rules.finalized_totals).saturating_sub(owed);
        require(paid_but_not_final < DUST, Refusal::PaymentNotFinal)?;
        require(!rules.state.has_pending_payment(), Refusal::PaymentPending)?;

        let Some(assignable) = rules.claimable() else {
            return Ok(Payment { from, wei: owed, required_check: None });
        };

        // The member hasn't said whether that money is theirs, so ask for no more than the Safe
        // lacks.
        let wei = owed.min(rules.funding_gap(&rules.head_totals));
        require(!wei.is_zero(), Refusal::AssignmentNeeded { wei: assignable })?;
        Ok(Payment { from, wei, required_check: Some(RequiredCheck::OwnPayment) })
    }
}
