//! The one check of any proposal, before each signature and each execution.

use std::collections::BTreeMap;

use hearth_types::{MemberIndex, Root, Wei};

use super::{Rules, Scope};
use crate::proposal::{Action, Proposal};
use crate::refusal::{Refusal, require};
use crate::roster::Recipient;
use crate::stake::{Life, Stake};
use crate::warning::{Doubt, Warning};

/// Meaning of a proposal at this node.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Kind {
    Deposit,
    Refund(Scope),
    Payout,
    ForceExit,
    ReplaceWallet,
    Release,
    Cancel,
}

/// A proposal that the rules allow, with all that its signer must see.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Review {
    pub proposal: Proposal,
    pub kind: Kind,
    pub hash: Root,
    pub domain_hash: Root,
    pub message_hash: Root,
    pub recipients: Vec<Recipient>,
    /// Positions, each with the money of unknown origin in its amount. The signer confirms this separately.
    pub assignment: BTreeMap<MemberIndex, Wei>,
    pub doubt: Option<Doubt>,
    pub warnings: Vec<Warning>,
}

impl Rules<'_> {
    pub fn review(&self, proposal: &Proposal) -> Result<Review, Refusal> {
        let roster = &self.state.roster;
        let action = &proposal.action;
        if matches!(action, Action::ForceExit { .. }) {
            // An exit is harmless after any other transaction, and most needed on a chain without finality.
            self.created()?;
        } else {
            self.verify()?;
            self.check_settled()?;
        }
        require(proposal.nonce == self.reading.nonce(), Refusal::OtherNonce)?;
        let recipients = roster.check_action(action)?;

        let mut assignment = BTreeMap::new();
        let mut warnings = Vec::new();
        let mut doubt = None;
        match action {
            Action::Deposit { amount } => {
                require(*amount == self.due_deposit()?, Refusal::OtherDeposit)?;
                warnings.extend(self.funding_warning().into_iter().chain(self.unproven_parts()));
                doubt = self.stake_doubt();
            }
            Action::Distribute { transfers } => {
                let amounts = roster.amounts(transfers).ok_or(Refusal::NotOfPlan)?;
                if !self.reading.stake.is_complete() {
                    let (scope, assigned) = self.judge_refund(&amounts)?;
                    assignment.extend(MemberIndex::enumerate(assigned).filter(|(_, wei)| !wei.is_zero()));
                    warnings = self.assignment_warnings(&amounts, &assignment);
                    warnings.extend(self.refund_warnings(scope, &amounts));
                } else if !self.is_late_refund(&amounts) {
                    require(roster.plan().is_payout(&amounts), Refusal::NotByParts)?;
                    warnings = self.payout_warnings();
                    doubt = self.stake_doubt();
                    if doubt.is_some() && self.head.unknown_executions.is_empty() {
                        warnings.extend(self.unproven_parts());
                    }
                }
                require(amounts.iter().sum::<Wei>() <= self.reading.safe.balance, Refusal::AboveBalance)?;
            }
            Action::ForceExit { .. } => self.check_exit()?,
            Action::ReplaceWallet { old, new, .. } => {
                require(self.state.pool.trial_of(*new).is_some(), Refusal::NewWalletUntried)?;
                if self.state.own_wallet(self.cluster) == Some(*old) {
                    warnings.push(Warning::OwnWalletReplaced);
                }
            }
            Action::Release { reserve, transfer } => {
                let position = roster.position_of_reserve(*reserve).ok_or(Refusal::NotOfPlan)?;
                require(transfer.wei <= self.releasable(position)?, Refusal::AboveBalance)?;
            }
            Action::Cancel => {}
        }

        for &Recipient { position, wei, .. } in recipients.iter().filter(|it| it.is_reserve) {
            warnings.extend(roster.wallet(position).map(|wallet| Warning::Reserved { wallet, wei }));
        }
        let transaction = proposal.transaction(roster.safe(), &self.cluster.validator);
        Ok(Review {
            proposal: proposal.clone(),
            kind: self.kind(action),
            hash: transaction.hash(),
            domain_hash: transaction.domain_hash(),
            message_hash: transaction.message_hash(),
            recipients,
            assignment,
            doubt,
            warnings,
        })
    }

    /// One failing beacon node must not prevent an exit.
    fn check_exit(&self) -> Result<(), Refusal> {
        match self.reading.stake {
            Stake::Unknown => require(self.seems_complete, Refusal::StakeUnknown),
            stake => require(matches!(stake, Stake::Complete { life: Life::Active, .. }), Refusal::NotActive),
        }
    }

    pub(super) fn kind(&self, action: &Action) -> Kind {
        match action {
            Action::Deposit { .. } => Kind::Deposit,
            Action::Distribute { transfers } if self.seems_complete => {
                let is_refund = self.state.roster.amounts(transfers).is_some_and(|it| self.is_late_refund(&it));
                if is_refund { Kind::Refund(Scope::Excess) } else { Kind::Payout }
            }
            Action::Distribute { transfers } => {
                let judged = self.state.roster.amounts(transfers).and_then(|it| self.judge_refund(&it).ok());
                Kind::Refund(judged.map_or(Scope::All, |(scope, _)| scope))
            }
            Action::ForceExit { .. } => Kind::ForceExit,
            Action::ReplaceWallet { .. } => Kind::ReplaceWallet,
            Action::Release { .. } => Kind::Release,
            Action::Cancel => Kind::Cancel,
        }
    }
}
