//! Payments of members and executions of the Safe, in the order of the chain.
//!
//! Totals are computed from the whole list, because a peer can name an execution long after its event.

use hearth_types::{MemberIndex, Root, Wei};
use serde::{Deserialize, Serialize};

use crate::plan::Plan;
use crate::proposal::{Action, Proposal};
use crate::reading::{Event, Finalized, Reading};
use crate::roster::Roster;

/// Grows only with executions, which need a threshold of wallets.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Ledger {
    /// Last block in it, with the Safe's balance and nonce there.
    pub(crate) block: Option<u64>,
    pub(crate) balance: Wei,
    pub(crate) nonce: u64,
    records: Vec<Record>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Record {
    /// Payments of each position between two executions.
    Received(Vec<Wei>),
    Executed {
        hash: Root,
        block: u64,
        proposal: Option<Proposal>,
    },
    /// The nonce shows executions up to this block whose events are missing.
    Gap {
        block: u64,
    },
}

/// Execution for which this node knows no proposal.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct UnknownExecution {
    /// `None`: its event is missing, and `block` is the latest possible one.
    pub hash: Option<Root>,
    pub block: u64,
}

/// Amounts that the events prove for one member. The true ones may be larger.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Proven {
    /// Payments less refunds.
    pub(crate) paid: Wei,
    /// The amount of them that is still in the Safe.
    pub(crate) held: Wei,
    pub(crate) paid_out: Wei,
    /// Includes money of unknown origin.
    pub(crate) refunded: Wei,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Totals {
    pub(crate) members: Vec<Proven>,
    /// Sum of the Safe's known deposits.
    pub(crate) deposited: Wei,
    /// Balance that no member's `held` explains.
    pub(crate) unknown_origin: Wei,
    pub(crate) unknown_executions: Vec<UnknownExecution>,
}

impl Ledger {
    fn events_until(&self, block: u64, roster: &Roster, reading: &Reading) -> Vec<Event> {
        reading.events(roster.plan().safe(), self.block.map_or(0, |last| last.saturating_add(1))..=block)
    }

    /// Adds the events up to a block. `name` finds the proposal with a hash, given its likely nonce.
    pub(crate) fn extend(
        &mut self,
        until: Finalized,
        roster: &Roster,
        reading: &Reading,
        name: impl Fn(Root, u64) -> Option<Proposal>,
    ) {
        // A new owner may pay before this member confirms it. With the same nonce, the owners are those of `until`.
        let owners = if reading.nonce() == until.nonce { reading.owners() } else { &[] };
        for event in self.events_until(until.block, roster, reading) {
            match event {
                Event::Received { from, wei } => {
                    if let Some(position) =
                        roster.position_ever(from).or(MemberIndex::find(owners, |it| *it == from))
                    {
                        self.add_payment(position, wei, roster.plan().members().len());
                    }
                }
                Event::Executed { hash, block } => {
                    self.records.push(Record::Executed { hash, block, proposal: name(hash, self.nonce) });
                    self.nonce = self.nonce.saturating_add(1);
                }
            }
        }
        if self.nonce != until.nonce {
            self.records.push(Record::Gap { block: until.block });
        }
        self.block = Some(until.block);
        self.balance = until.balance;
        self.nonce = until.nonce;
    }

    fn add_payment(&mut self, position: MemberIndex, wei: Wei, members: usize) {
        if !matches!(self.records.last(), Some(Record::Received(_))) {
            self.records.push(Record::Received(vec![Wei::ZERO; members]));
        }
        if let Some(Record::Received(amounts)) = self.records.last_mut()
            && let Some(amount) = amounts.get_mut(position.as_usize())
        {
            *amount = amount.saturating_add(wei);
        }
    }

    pub(crate) fn has_unnamed(&self) -> bool {
        self.records.iter().any(|record| matches!(record, Record::Executed { proposal: None, .. }))
    }

    /// Names the execution with the hash of this proposal. Returns whether there is one.
    pub(crate) fn name(&mut self, wanted: Root, named: &Proposal) -> bool {
        let found = self.records.iter_mut().find_map(|record| match record {
            Record::Executed { hash, proposal, .. } if *hash == wanted => Some(proposal),
            _ => None,
        });
        let Some(proposal) = found else { return false };
        *proposal = Some(named.clone());
        true
    }

    /// The named executions, newest first.
    pub(crate) fn executed(&self) -> impl Iterator<Item = &Proposal> {
        self.records.iter().rev().filter_map(|record| match record {
            Record::Executed { proposal, .. } => proposal.as_ref(),
            _ => None,
        })
    }

    pub(crate) fn totals(&self, roster: &Roster, is_complete: bool) -> Totals {
        let members = vec![Proven::default(); roster.plan().members().len()];
        let mut totals = Totals { members, ..Totals::default() };
        for record in &self.records {
            match record {
                Record::Received(amounts) => {
                    for (member, wei) in totals.members.iter_mut().zip(amounts) {
                        member.paid = member.paid.saturating_add(*wei);
                        member.held = member.held.saturating_add(*wei);
                    }
                }
                Record::Executed { hash, block, proposal } => {
                    if proposal.as_ref().and_then(|it| totals.apply(&it.action, roster, is_complete)).is_none()
                    {
                        totals.forget(UnknownExecution { hash: Some(*hash), block: *block });
                    }
                }
                Record::Gap { block } => totals.forget(UnknownExecution { hash: None, block: *block }),
            }
        }

        let unexplained =
            self.balance.checked_sub(totals.members.iter().map(|member| member.held).sum::<Wei>());
        if unexplained.is_none() && !is_complete {
            // The Safe cannot cover all claims, so the first refund would be at the cost of the others.
            totals.members.iter_mut().for_each(|member| member.held = Wei::ZERO);
        }
        totals.unknown_origin = unexplained.unwrap_or(self.balance);
        totals
    }
}

impl Totals {
    /// An amount above a member's `held` comes from money of unknown origin. `None`: a recipient is no member.
    fn apply(&mut self, action: &Action, roster: &Roster, is_complete: bool) -> Option<()> {
        match action {
            Action::Deposit { amount } => self.deposit(Wei::from_gwei(*amount), roster.plan()),
            Action::Distribute { transfers } => {
                let amounts = roster.amounts(transfers)?;
                let is_payout = is_complete && roster.plan().is_payout(&amounts);
                for (member, wei) in self.members.iter_mut().zip(amounts) {
                    let returned = wei.min(member.held);
                    member.held = member.held.saturating_sub(returned);
                    if is_payout {
                        member.paid_out = member.paid_out.saturating_add(wei);
                    } else {
                        member.paid = member.paid.saturating_sub(returned);
                        member.refunded = member.refunded.saturating_add(wei);
                    }
                }
            }
            Action::Release { reserve, transfer }
                if roster.position_of_reserve(*reserve)? != roster.position_ever(transfer.to)? =>
            {
                return None;
            }
            Action::ForceExit { .. } => _ = roster.check_action(action).ok()?,
            Action::Release { .. } | Action::ReplaceWallet { .. } | Action::Cancel => {}
        }
        Some(())
    }

    fn deposit(&mut self, wei: Wei, plan: &Plan) {
        self.deposited = self.deposited.saturating_add(wei);
        let portions = plan.divide(wei);
        let uncovered = self
            .members
            .iter()
            .zip(&portions)
            .map(|(it, portion)| portion.saturating_sub(it.held))
            .sum::<Wei>();
        for ((member, portion), planned) in self.members.iter_mut().zip(portions).zip(plan.members()) {
            // Transfers before a deposit were refunds, even in the proportion of a payout.
            member.paid = member.paid.saturating_sub(std::mem::take(&mut member.paid_out));
            // Any excess may have stood in for the portions of members without a proven payment.
            let excess = member.paid.saturating_sub(Wei::from_gwei(planned.part));
            member.held = member.held.saturating_sub(portion).saturating_sub(excess.min(uncovered));
        }
    }

    /// An unknown execution may have returned any earlier payment.
    fn forget(&mut self, execution: UnknownExecution) {
        for member in &mut self.members {
            *member = Proven { refunded: member.refunded, ..Proven::default() };
        }
        self.unknown_executions.push(execution);
    }
}
