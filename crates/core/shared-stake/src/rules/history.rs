//! The Safe's past transactions. They are only for display, and no rule depends on them.

use hearth_types::{Root, Wei};

use super::{ProposalKind, RefundScope, Rules};
use crate::ledger::{Executed, pays_only_members};
use crate::outflow::Outflow;
use crate::proposal::Action;
use crate::reading::Event;
use crate::roster::Recipient;

/// A transaction that the Safe has executed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Receipt {
    /// The Safe's own hash of the transaction.
    pub hash: Root,
    pub block: u64,
    pub is_final: bool,
    /// `None` if no valid proposal explains the transaction.
    pub kind: Option<ProposalKind>,
    /// The total that the transaction transferred or deposited, including to addresses outside the
    /// plan. `None` if that is zero or unknown.
    pub amount: Option<Wei>,
    /// The transfers to members' wallets and to their reserves (the Safes that hold money for
    /// them).
    pub recipients: Vec<Recipient>,
}

impl Rules<'_> {
    /// The executions whose logs this node has seen, newest first.
    pub fn history(&self) -> impl Iterator<Item = Receipt> {
        self.head_ledger.executions().rev().map(|executed| self.receipt(executed))
    }

    /// The newest block with an execution or a member's payment that is still waiting to be
    /// finalized.
    pub fn newest_unfinalized_block(&self) -> Option<u64> {
        let roster = &self.state.roster;
        let is_execution_or_member_payment = |event: Event| match event {
            Event::Executed { .. } => true,
            Event::Received { from, wei, .. } => {
                !wei.is_zero() && roster.position_including_former(from).is_some()
            }
        };

        let logs = self
            .reading
            .logs
            .iter()
            .filter(|log| Event::decode(log).is_some_and(is_execution_or_member_payment));
        logs.map(|log| log.block.number).filter(|block| !self.is_final(*block)).max()
    }

    fn is_final(&self, block: u64) -> bool {
        let finalized = self.reading.finalized.map(|finalized| finalized.block);
        Some(block) <= finalized.max(self.state.ledger.block)
    }

    fn receipt(&self, executed: &Executed) -> Receipt {
        let roster = &self.state.roster;
        let mut amount = Wei::ZERO;
        let mut recipients = Vec::new();
        for outflow in executed.outflows().unwrap_or_default() {
            match outflow {
                Outflow::Transfer { to, wei } | Outflow::FromReserve { to, wei, .. } => {
                    amount = amount.saturating_add(wei);
                    if let Some(position) = roster.beneficiary(to) {
                        let is_reserve = roster.position_of_reserve(to).is_some();
                        recipients.push(Recipient { position, to, wei, is_reserve });
                    }
                }
                Outflow::Deposit(wei) => amount = amount.saturating_add(wei),
                Outflow::ExitFee(_) => {}
            }
        }

        Receipt {
            hash: executed.hash,
            block: executed.block,
            is_final: self.is_final(executed.block),
            kind: self.executed_kind(executed),
            amount: amount.nonzero(),
            recipients,
        }
    }

    fn executed_kind(&self, executed: &Executed) -> Option<ProposalKind> {
        let action = &executed.proposal.as_ref()?.action;
        if !pays_only_members(action, &self.state.roster) {
            return None;
        }

        // `Self::kind` tells a payout from a refund by today's balances, which say nothing about a
        // past transfer. Use the classification from the ledger's replay instead.
        Some(match action {
            Action::Distribute { .. } if action.is_settlement() => ProposalKind::Settlement,
            Action::Distribute { .. }
                if self.head_totals.payout_hashes.contains(&executed.hash) =>
            {
                ProposalKind::Payout
            }
            Action::Distribute { .. } => ProposalKind::Refund(RefundScope::All),
            other => self.kind(other),
        })
    }
}
