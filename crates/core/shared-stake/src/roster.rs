//! The *roster* is the members' plan (their wallets and parts of the 32 ETH) on one chain, together
//! with the wallets that have been replaced since.
//!
//! This file also has the transaction checks that need no chain data, so that the app can repeat
//! them without trusting its node.
//!
//! A member's *position* is their index in the plan. Their *reserve* is a second Safe, owned by the
//! shared one, that holds their money when it shouldn't go to their wallet.

use hearth_types::{ContractCall, ExecutionAddress, MemberIndex, Wei};
use serde::{Deserialize, Serialize};

use crate::amount::{FIRST_DEPOSIT, STAKE};
use crate::contracts::{FACTORY, SENTINEL, SafeSetup};
use crate::plan::{Plan, PlanError, check_wallet};
use crate::proposal::settlement::split_settlement;
use crate::proposal::{Action, Decoded, MAX_EXIT_FEE, Transfer};
use crate::refusal::{Refusal, require};
use crate::transaction::{SafeId, SafeTransaction};

/// A plan on one chain, with the replacement wallets that this node's member has confirmed. A
/// wallet never belongs to two positions, even after it has been replaced.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Roster {
    plan: Plan,
    chain_id: u64,
    /// Positions with their new wallets, oldest first.
    replacements: Vec<(MemberIndex, ExecutionAddress)>,
}

/// A transfer to a member.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Recipient {
    pub position: MemberIndex,
    pub to: ExecutionAddress,
    pub wei: Wei,
    /// Whether `to` is the member's reserve.
    pub is_reserve: bool,
}

/// What a transaction does, once it has passed [`Roster::check_call`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum CheckedCall {
    /// Creates the Safe or, if `reserve` is set, that member's reserve.
    Create { reserve: Option<MemberIndex> },
    /// Pays into the Safe from this member's wallet. The amount is at most their part.
    Pay { position: MemberIndex },
    /// Makes the Safe execute a proposal.
    Execute(Decoded),
}

impl Roster {
    pub fn new(plan: Plan, chain_id: u64) -> Result<Self, PlanError> {
        plan.check_allowed_on_chain(chain_id)?;
        Ok(Self { plan, chain_id, replacements: Vec::new() })
    }

    pub const fn plan(&self) -> &Plan {
        &self.plan
    }

    pub const fn safe(&self) -> SafeId {
        SafeId { chain_id: self.chain_id, address: self.plan.safe() }
    }

    /// A member's current wallet.
    pub fn wallet(&self, position: MemberIndex) -> Option<ExecutionAddress> {
        let first = self.plan.members().get(position.as_usize())?.wallet;
        match self.replacements.iter().rfind(|(replaced, _)| *replaced == position) {
            Some((_, latest)) => Some(*latest),
            None => Some(first),
        }
    }

    /// The current wallets, by position.
    pub fn wallets(&self) -> Vec<ExecutionAddress> {
        self.plan.positions().filter_map(|position| self.wallet(position)).collect()
    }

    /// The member whose current wallet this is.
    pub fn position(&self, wallet: ExecutionAddress) -> Option<MemberIndex> {
        self.position_including_former(wallet)
            .filter(|position| self.wallet(*position) == Some(wallet))
    }

    /// The member whose current or former wallet this is.
    pub fn position_including_former(&self, wallet: ExecutionAddress) -> Option<MemberIndex> {
        let later = self.replacements.iter().find(|(_, new)| *new == wallet);
        self.plan.position(wallet).or(later.map(|(position, _)| *position))
    }

    pub(crate) fn position_of_reserve(&self, reserve: ExecutionAddress) -> Option<MemberIndex> {
        MemberIndex::find(self.plan.reserves(), |address| *address == reserve)
    }

    /// The member whose wallet, former wallet or reserve this is.
    pub(crate) fn beneficiary(&self, address: ExecutionAddress) -> Option<MemberIndex> {
        self.position_including_former(address).or(self.position_of_reserve(address))
    }

    /// Makes `new` the current wallet at this position. The caller must have the user's
    /// confirmation of that address.
    pub fn replace(&mut self, position: MemberIndex, new: ExecutionAddress) -> Result<(), Refusal> {
        self.check_replacement(position, new)?;
        self.replacements.push((position, new));
        Ok(())
    }

    /// Checks that a new wallet may take a position, and returns the old one.
    pub(crate) fn check_replacement(
        &self,
        position: MemberIndex,
        new: ExecutionAddress,
    ) -> Result<ExecutionAddress, Refusal> {
        let old = self.wallet(position).ok_or(Refusal::NotMember)?;
        check_wallet(new, self.chain_id).map_err(Refusal::Plan)?;

        let is_taken = [old, SENTINEL, self.plan.safe()].contains(&new)
            || self.position_of_reserve(new).is_some()
            || self.position_including_former(new).is_some_and(|other| other != position);
        require(!is_taken, Refusal::WalletTaken)?;
        Ok(old)
    }

    /// Checks an action's addresses and limits, and returns its transfers to members.
    ///
    /// Two things are left to the caller: the amounts of a refund, which depend on the chain, and
    /// the new wallet in a replacement, which the member has to confirm.
    pub fn check_action(&self, action: &Action) -> Result<Vec<Recipient>, Refusal> {
        let mut recipients = Vec::new();
        let is_valid = match action {
            Action::Deposit { amount } => (FIRST_DEPOSIT..STAKE).contains(amount),
            Action::Distribute { transfers } => {
                let (transfers, _) = split_settlement(transfers);
                for transfer in transfers {
                    recipients.push(self.check_transfer(transfer)?);
                }

                // Strictly ascending, so each member appears at most once.
                !recipients.is_empty() && recipients.is_sorted_by(|a, b| a.position < b.position)
            }
            Action::ForceExit { fee_wei } => {
                require(*fee_wei <= MAX_EXIT_FEE, Refusal::FeeTooHigh)?;
                !fee_wei.is_zero()
            }
            Action::ReplaceWallet { old, new, .. } => {
                let position = self.position(*old).ok_or(Refusal::NotMember)?;
                self.check_replacement(position, *new)?;
                true
            }
            Action::Release { reserve, transfer } => {
                let recipient = self.check_transfer(transfer)?;
                recipients.push(recipient);
                !recipient.is_reserve
                    && self.position_of_reserve(*reserve) == Some(recipient.position)
            }
            Action::Cancel => true,
        };

        require(is_valid, Refusal::PlanMismatch)?;
        Ok(recipients)
    }

    /// Checks that a transfer sends a nonzero amount to a member's current wallet or reserve.
    fn check_transfer(&self, &Transfer { to, wei }: &Transfer) -> Result<Recipient, Refusal> {
        let reserve = self.position_of_reserve(to);
        let position = reserve.or(self.position(to)).ok_or(Refusal::WrongRecipient { to })?;
        require(!wei.is_zero(), Refusal::PlanMismatch)?;
        Ok(Recipient { position, to, wei, is_reserve: reserve.is_some() })
    }

    /// Adds up the transfers per position, including those to reserves and former wallets. Returns
    /// `None` if a recipient doesn't belong to any member.
    pub fn amounts(&self, transfers: &[Transfer]) -> Option<Vec<Wei>> {
        let mut amounts = vec![Wei::ZERO; self.plan.members().len()];
        for Transfer { to, wei } in transfers {
            let amount = amounts.get_mut(self.beneficiary(*to)?.as_usize())?;
            *amount = amount.saturating_add(*wei);
        }
        Some(amounts)
    }

    /// Whether these transfers pay all members in proportion to their contributions.
    pub fn is_proportional(&self, transfers: &[Transfer]) -> bool {
        self.amounts(transfers).is_some_and(|amounts| self.plan.is_payout(&amounts))
    }

    /// Decodes a message that a wallet is to sign, and applies [`Self::check_action`].
    pub fn check_message(&self, transaction: &SafeTransaction) -> Result<Decoded, Refusal> {
        require(transaction.safe == self.safe(), Refusal::PlanMismatch)?;
        let decoded = Decoded::from_transaction(transaction).ok_or(Refusal::PlanMismatch)?;
        if let Decoded::Proposal { action, .. } = &decoded {
            self.check_action(action)?;
        }
        Ok(decoded)
    }

    /// Decodes a transaction that a wallet is to send. It must create the Safe or a reserve, pay
    /// into the Safe, or execute a proposal that passes [`Self::check_action`].
    pub fn check_call(&self, chain_id: u64, call: &ContractCall) -> Result<CheckedCall, Refusal> {
        require(chain_id == self.chain_id, Refusal::PlanMismatch)?;

        if call.to == FACTORY {
            let created =
                SafeSetup::from_creation(&call.data).ok_or(Refusal::PlanMismatch)?.address();
            let reserve = self.position_of_reserve(created);
            let is_in_plan = reserve.is_some() || created == self.plan.safe();
            require(call.value_wei.is_zero() && is_in_plan, Refusal::PlanMismatch)?;
            return Ok(CheckedCall::Create { reserve });
        }

        require(call.to == self.plan.safe(), Refusal::WrongRecipient { to: call.to })?;
        if call.data.is_empty() {
            let position =
                call.from.and_then(|from| self.position(from)).ok_or(Refusal::NotMember)?;
            let part = self
                .plan
                .members()
                .get(position.as_usize())
                .map_or(Wei::ZERO, |member| Wei::from_gwei(member.part));
            require(!call.value_wei.is_zero() && call.value_wei <= part, Refusal::PlanMismatch)?;
            return Ok(CheckedCall::Pay { position });
        }

        // The nonce isn't part of the calldata and isn't checked here, so 0 is a placeholder.
        let (inner, _) = SafeTransaction::from_execution(self.safe(), 0, &call.data)
            .ok_or(Refusal::PlanMismatch)?;
        let decoded = self.check_message(&inner)?;
        let Decoded::Proposal { action, .. } = &decoded else { return Err(Refusal::PlanMismatch) };
        require(action.executor_wei() == call.value_wei, Refusal::PlanMismatch)?;
        Ok(CheckedCall::Execute(decoded))
    }
}
