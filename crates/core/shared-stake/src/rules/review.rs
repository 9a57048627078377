//! Decides whether a proposal is allowed, and collects what its signer must see or confirm.
//!
//! Every proposal passes through [`Rules::review`] before each signature and each execution,
//! whether it came from this node's member or from a peer. The review checks, in order:
//!
//! 1. that the Safe can be used, and the proposal is for its next nonce;
//! 2. that the addresses and limits fit the plan;
//! 3. the rules for this kind of action (see also `funding`, `payout` and `refund`);
//! 4. that no money goes to a wallet that is no longer an owner of the Safe.
//!
//! A member's *reserve* is a second Safe that holds their money when it shouldn't go to their
//! wallet.

use std::collections::BTreeMap;

use hearth_types::{MemberIndex, Root, Wei};

use super::{RefundScope, Rules, excess_over};
use crate::proposal::settlement::split_settlement;
use crate::proposal::{Action, Proposal, Transfer};
use crate::refusal::{Refusal, require};
use crate::roster::Recipient;
use crate::stake::{Stake, ValidatorLifecycle};
use crate::warning::{RequiredCheck, Warning};

/// What a proposal does. Unlike [`Action`], it tells a refund from a payout, which depends on this
/// node's view of the chain.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ProposalKind {
    Deposit,
    Refund(RefundScope),
    Payout,
    /// A payout whose amounts the members have entered, and which ends all earlier claims.
    Settlement,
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
    pub kind: ProposalKind,
    /// The Safe transaction hash, which the wallets sign.
    pub hash: Root,
    /// The EIP-712 domain hash, for comparing with a hardware wallet's screen.
    pub domain_hash: Root,
    /// The EIP-712 message hash, for the same purpose.
    pub message_hash: Root,
    pub recipients: Vec<Recipient>,
    /// Money of unknown origin that this refund or deposit counts as each member's. The signer
    /// confirms this separately.
    pub assignment: BTreeMap<MemberIndex, Wei>,
    /// What the node can't prove, so the signer must check and confirm it.
    pub required_checks: Vec<RequiredCheck>,
    pub warnings: Vec<Warning>,
}

/// The part of a review that depends on the kind of action.
pub(super) struct Findings {
    kind: ProposalKind,
    pub(super) assignment: BTreeMap<MemberIndex, Wei>,
    pub(super) required_checks: Vec<RequiredCheck>,
    pub(super) warnings: Vec<Warning>,
}

impl Findings {
    pub(super) const fn new(kind: ProposalKind) -> Self {
        Self {
            kind,
            assignment: BTreeMap::new(),
            required_checks: Vec::new(),
            warnings: Vec::new(),
        }
    }
}

impl Rules<'_> {
    /// Checks a proposal against the plan and the chain. The error is the first rule that fails.
    pub fn review(&self, proposal: &Proposal) -> Result<Review, Refusal> {
        let roster = &self.state.roster;
        let action = &proposal.action;

        self.check_safe_is_ready(action)?;
        require(proposal.nonce == self.reading.nonce(), Refusal::WrongNonce)?;
        let recipients = roster.check_action(action)?;

        let mut findings = self.review_action(action)?;
        for recipient in &recipients {
            if let Some(warning) = self.review_recipient(recipient)? {
                findings.warnings.push(warning);
            }
        }

        let transaction = proposal.transaction(roster.safe(), &self.cluster.validator);
        Ok(Review {
            proposal: proposal.clone(),
            kind: findings.kind,
            hash: transaction.hash(),
            domain_hash: transaction.domain_hash(),
            message_hash: transaction.message_hash(),
            recipients,
            assignment: findings.assignment,
            required_checks: findings.required_checks,
            warnings: findings.warnings,
        })
    }

    /// The Safe must run the published code, and its last transaction must be finalized.
    fn check_safe_is_ready(&self, action: &Action) -> Result<(), Refusal> {
        // A forced exit only needs the Safe to exist. It is harmless after any other transaction,
        // and most needed on a chain that isn't finalizing.
        if matches!(action, Action::ForceExit { .. }) {
            self.require_created()?;
            return Ok(());
        }

        self.require_known_code()?;
        self.check_last_execution_finalized()
    }

    /// A wallet that is no longer an owner may be stolen, so that member can only be paid into
    /// their reserve. The signer is warned about every transfer to a reserve, and a transfer to an
    /// owner's wallet gives `Ok(None)`.
    fn review_recipient(&self, recipient: &Recipient) -> Result<Option<Warning>, Refusal> {
        let wallet = self.state.roster.wallet(recipient.position).ok_or(Refusal::NotMember)?;
        let is_owner = self.is_owner(wallet);

        if !recipient.is_reserve {
            require(is_owner, Refusal::WrongRecipient { to: recipient.to })?;
            return Ok(None);
        }

        if is_owner {
            Ok(Some(Warning::Reserved { wallet, wei: recipient.wei }))
        } else {
            Ok(Some(Warning::Removed { wallet }))
        }
    }

    fn review_action(&self, action: &Action) -> Result<Findings, Refusal> {
        let roster = &self.state.roster;
        match action {
            Action::Deposit { amount } => {
                self.verify()?;
                self.review_deposit(*amount)
            }
            Action::Distribute { transfers } => self.review_transfers(transfers),
            Action::ForceExit { .. } => {
                self.check_exit()?;

                let mut findings = Findings::new(ProposalKind::ForceExit);
                if let Some(change) = self.safe_change() {
                    findings.warnings.push(Warning::ExitIntoChangedSafe(change));
                }
                Ok(findings)
            }
            Action::ReplaceWallet { old, new, .. } => {
                let position = roster.position(*old).ok_or(Refusal::NotMember)?;
                let expected = self.replacement(position, *new)?;
                require(*action == expected, Refusal::PlanMismatch)?;

                let has_proven_wallet = self.state.pool.trial_signed_by(*new).is_some();
                require(has_proven_wallet, Refusal::NewWalletUnverified)?;

                let mut findings = Findings::new(ProposalKind::ReplaceWallet);
                if self.state.own_wallet(self.cluster) == Some(*old) {
                    findings.warnings.push(Warning::OwnWalletReplaced);
                }
                Ok(findings)
            }
            Action::Release { reserve, transfer } => {
                let position = roster.position_of_reserve(*reserve).ok_or(Refusal::PlanMismatch)?;
                require(transfer.wei <= self.releasable_balance(position)?, Refusal::AboveDue)?;
                Ok(Findings::new(ProposalKind::Release))
            }
            Action::Cancel => Ok(Findings::new(ProposalKind::Cancel)),
        }
    }

    /// Unless it's a settlement, a batch doesn't say whether it is a refund (of the members' own
    /// payments) or a payout (of their common money). It is allowed if it passes as either.
    fn review_transfers(&self, batch: &[Transfer]) -> Result<Findings, Refusal> {
        let (transfers, agreed_until) = split_settlement(batch);
        let amounts = self.state.roster.amounts(transfers).ok_or(Refusal::PlanMismatch)?;
        let total: Wei = amounts.iter().sum();
        require(total <= self.reading.safe.balance, Refusal::AboveDue)?;

        if let Some(block) = agreed_until {
            // A later block would give away payments that haven't arrived yet.
            require(block <= self.reading.head, Refusal::ClientBehind)?;
            return self.review_settlement(&amounts);
        }

        let above_own_money = excess_over(&amounts, &self.refundable(RefundScope::All));
        if above_own_money.iter().all(|wei| wei.is_zero()) {
            return self.review_refund(&amounts);
        }

        // Once the stake is complete, proportional amounts must not pass as a refund. They would be
        // recorded as a payout, and the refunded money would still count as the members' own.
        if self.state.plan().is_payout(&amounts) {
            let payout = self.review_payout(&amounts);
            if payout.is_ok() || self.seems_complete {
                return payout;
            }
        }

        match self.review_refund(&amounts) {
            Err(refusal) if !self.knows_history() || !self.is_even() => {
                self.confirm_amounts(ProposalKind::Payout).or(Err(refusal))
            }
            review => review,
        }
    }

    /// Checks that the validator is active, as a forced exit requires. One failing beacon node must
    /// not prevent an exit, so if the beacon nodes show nothing, the Safe's own deposits count
    /// instead.
    fn check_exit(&self) -> Result<(), Refusal> {
        match self.stake {
            Stake::Complete { life: ValidatorLifecycle::Active, .. } => Ok(()),
            Stake::Unknown => {
                require(self.seems_complete || self.may_have_deposited(), Refusal::StakeUnknown)
            }
            // No beacon node shows any trace of a deposit. If the Safe has made one, a fork may
            // have removed the validator's key.
            Stake::Incomplete { deposited, is_settling: false, .. } if deposited.get() == 0 => {
                let has_deposited = !self.finalized_totals.deposited.is_zero();
                require(has_deposited || self.may_have_deposited(), Refusal::NotActive)
            }
            _ => Err(Refusal::NotActive),
        }
    }

    /// Classifies an action for display, even if the rules refuse it.
    pub(super) fn kind(&self, action: &Action) -> ProposalKind {
        match action {
            Action::Deposit { .. } => ProposalKind::Deposit,
            Action::Distribute { .. } if action.is_settlement() => ProposalKind::Settlement,
            Action::Distribute { transfers } => match self.review_transfers(transfers) {
                Ok(findings) => findings.kind,
                Err(_) if self.seems_complete => ProposalKind::Payout,
                Err(_) => ProposalKind::Refund(RefundScope::All),
            },
            Action::ForceExit { .. } => ProposalKind::ForceExit,
            Action::ReplaceWallet { .. } => ProposalKind::ReplaceWallet,
            Action::Release { .. } => ProposalKind::Release,
            Action::Cancel => ProposalKind::Cancel,
        }
    }
}
