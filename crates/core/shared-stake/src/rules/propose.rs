//! Turns a member's request, such as "pay out", into a proposal with exact recipients and amounts.
//!
//! A member's *reserve* is a second Safe that holds their money when it shouldn't go to their
//! wallet. Money from unknown senders is *assignable*: a refund can credit it to a member.

use std::collections::BTreeMap;

use hearth_types::{ExecutionAddress, MemberIndex, Wei};

use super::{RefundScope, Review, Rules};
use crate::proposal::settlement::settlement_marker;
use crate::proposal::{Action, Proposal, Transfer};
use crate::refusal::{Refusal, require};

/// What a member wants to propose.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Request {
    Deposit,
    /// Returns the members' own payments.
    Refund {
        scope: RefundScope,
        /// How much of the assignable money each member gets on top of their own payments. The rest
        /// of that money stays in the Safe. In a refund of everything, this node's member gets what
        /// they have claimed, unless they are listed.
        assignment: BTreeMap<MemberIndex, Wei>,
        /// The members whose amounts go to their reserves instead of their wallets.
        reserved: Vec<MemberIndex>,
    },
    /// Divides all the money that belongs to the members jointly.
    Payout {
        /// The members whose amounts go to their reserves instead of their wallets.
        reserved: Vec<MemberIndex>,
    },
    /// Pays the amounts that the members have worked out themselves.
    Settlement {
        amounts: BTreeMap<MemberIndex, Wei>,
        reserved: Vec<MemberIndex>,
    },
    ForceExit {
        fee_wei: Wei,
    },
    ReplaceWallet {
        position: MemberIndex,
        new: ExecutionAddress,
    },
    /// Sends the whole balance of this member's reserve to their wallet.
    Release {
        position: MemberIndex,
    },
    Cancel,
}

impl Rules<'_> {
    /// Builds a proposal, and puts it through the same review as a peer's. Nothing is stored or
    /// sent to the other nodes until a member has signed it.
    pub fn propose(&self, request: &Request) -> Result<Review, Refusal> {
        // A forced exit is exempt from these checks, because it has to work even on a chain that
        // isn't finalizing. `review` has the details.
        if !matches!(request, Request::ForceExit { .. }) {
            self.require_known_code()?;
            self.check_last_execution_finalized()?;
        }

        let roster = &self.state.roster;
        let action = match request {
            Request::Deposit => {
                self.verify()?;
                Action::Deposit { amount: self.due_deposit()? }
            }
            Request::Refund { scope, assignment, reserved } => {
                Action::Distribute { transfers: self.build_refund(*scope, assignment, reserved)? }
            }
            Request::Payout { reserved } => Action::Distribute {
                transfers: self.build_transfers(self.next_payout()?, reserved)?,
            },
            Request::Settlement { amounts, reserved } => {
                let mut by_member = vec![Wei::ZERO; roster.plan().members().len()];
                add_amounts(&mut by_member, amounts)?;
                let mut transfers = self.build_transfers(by_member, reserved)?;
                require(!transfers.is_empty(), Refusal::NothingToPayOut)?;
                transfers.push(settlement_marker(self.reading.head));
                Action::Distribute { transfers }
            }
            Request::ForceExit { fee_wei } => Action::ForceExit { fee_wei: *fee_wei },
            Request::ReplaceWallet { position, new } => self.replacement(*position, *new)?,
            Request::Release { position } => {
                let to = roster.wallet(*position).ok_or(Refusal::NotMember)?;
                let reserves = roster.plan().reserves();
                let reserve = reserves.get(position.as_usize()).ok_or(Refusal::NotMember)?;
                Action::Release {
                    reserve: *reserve,
                    transfer: Transfer { to, wei: self.releasable_balance(*position)? },
                }
            }
            Request::Cancel => Action::Cancel,
        };

        self.review(&Proposal { nonce: self.reading.nonce(), action })
    }

    fn build_refund(
        &self,
        scope: RefundScope,
        assignment: &BTreeMap<MemberIndex, Wei>,
        reserved: &[MemberIndex],
    ) -> Result<Vec<Transfer>, Refusal> {
        require(scope == RefundScope::Excess || !self.seems_complete, Refusal::StakeComplete)?;

        // Cap the amounts at the Safe's balance. Paying an exit fee can leave the Safe a little
        // short until the stake comes back.
        let mut amounts = self.refundable(scope);
        let mut available = self.reading.safe.balance;
        for amount in &mut amounts {
            *amount = available.min(*amount);
            available = available.saturating_sub(*amount);
        }

        let own_money = amounts.clone();
        let assignable = self.finalized_totals.assignable();
        let assigned: Wei = assignment.values().sum();
        require(assigned <= assignable, Refusal::AboveDue)?;

        let mut assignment = assignment.clone();
        if scope == RefundScope::All
            && let Some(own) = self.state.own_position(self.cluster)
            && let Some(claimed) = self.claimed()
        {
            assignment.entry(own).or_insert(claimed.min(assignable.saturating_sub(assigned)));
        }
        add_amounts(&mut amounts, &assignment)?;

        // If the amounts happen to have the proportions of a payout, every node would record them
        // as one. In that case, return only the members' own money now, and leave the assigned
        // money for a second refund.
        let looks_like_payout = self.seems_complete && self.state.plan().is_payout(&amounts);
        if looks_like_payout && own_money.iter().any(|wei| !wei.is_zero()) {
            amounts = own_money;
        }

        let if_empty = match assignable.nonzero() {
            Some(wei) => Refusal::AssignmentNeeded { wei },
            None => Refusal::NothingToRefund,
        };
        require(amounts.iter().any(|wei| !wei.is_zero()), if_empty)?;
        self.build_transfers(amounts, reserved)
    }

    /// Sends each member their amount. It goes to their reserve if they are in `reserved`, or if
    /// their wallet is no longer an owner.
    fn build_transfers(
        &self,
        amounts: Vec<Wei>,
        reserved: &[MemberIndex],
    ) -> Result<Vec<Transfer>, Refusal> {
        let mut addresses = self.state.roster.wallets();
        let removed = self.removed_members().into_iter().map(|(position, _)| position);
        for position in reserved.iter().copied().chain(removed) {
            let index = position.as_usize();
            let address = addresses.get_mut(index).ok_or(Refusal::NotMember)?;
            let reserve = self.state.plan().reserves().get(index).ok_or(Refusal::NotMember)?;
            *address = *reserve;
        }

        let transfers = addresses.into_iter().zip(amounts).map(|(to, wei)| Transfer { to, wei });
        Ok(transfers.filter(|transfer| !transfer.wei.is_zero()).collect())
    }
}

fn add_amounts(by_member: &mut [Wei], added: &BTreeMap<MemberIndex, Wei>) -> Result<(), Refusal> {
    for (position, wei) in added {
        let amount = by_member.get_mut(position.as_usize()).ok_or(Refusal::NotMember)?;
        *amount = amount.saturating_add(*wei);
    }
    Ok(())
}
