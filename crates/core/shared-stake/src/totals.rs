//! Works out whose money is in the members' Safe, by replaying its recorded history (the ledger).
//!
//! Money goes back to the members in two ways. A *payout* divides it in proportion to their
//! contributions, and a *refund* returns it to whoever paid it in. The Safe has four kinds of
//! money:
//!
//! - *Held* money came from a member's wallets. A payout leaves it, and a refund returns it.
//! - *Unassigned* money came from other senders before the stake was complete. A payout leaves it.
//! - *Doubtful* money came from other senders after that, or in blocks without logs. While there is
//!   any, the members have to enter a payout's amounts themselves, as a *settlement*.
//! - *Common* money is withdrawals and block fees. A payout divides it, and a refund never takes
//!   it.
//!
//! Unassigned and doubtful money together are *assignable*: a refund can return it to a member if
//! the signers confirm that it is theirs. Held money also becomes doubtful if a loss or an unknown
//! transaction makes its owner uncertain.
//!
//! ```text
//! assignable = unassigned + doubtful
//! common     = balance - held - assignable, or zero if that is negative
//! ```
//!
//! A member's *reserve* is a second Safe that holds their money when it shouldn't go to their
//! wallet.

mod baseline;
mod shortfall;
mod transfers;

use std::collections::BTreeSet;

use hearth_types::{ExecutionAddress, Root, Wei};

use self::shortfall::Coverage;
use crate::amount::{DUST, FIRST_DEPOSIT, STAKE, portion_rounded_up};
use crate::ledger::{Executed, Ledger, Record};
use crate::outflow::Outflow;
use crate::proposal::settlement::split_settlement;
use crate::proposal::{Action, Proposal, Transfer};
use crate::reading::Reading;
use crate::roster::Roster;
use crate::stake::Phase;

/// What the ledger proves for one member. They may also own unassigned or doubtful money.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct MemberTotals {
    /// Their own money in the Safe: payments that were neither deposited nor refunded.
    pub(crate) held: Wei,
    /// How much of their own money has gone into the validator's deposits.
    pub(crate) deposited: Wei,
    pub(crate) refunded: Wei,
    /// The common money that they have received since the last settlement.
    pub(crate) paid_out: Wei,
    /// The common money that they received up to and including the last settlement.
    pub(crate) settled: Wei,
    /// Assignable money that they received and that is counted in `refunded`, but may have been a
    /// payout. This applies if this node's member didn't sign the transfer, and payouts were
    /// possible at the time.
    possible_payout: Wei,
    /// The minimum balance that their reserve should have, going by the known transfers.
    pub(crate) in_reserve: Wei,
    /// What their reserve has paid to someone else, or a settlement has taken from them.
    taken: Wei,
}

impl MemberTotals {
    /// Payments less refunds.
    pub(crate) const fn paid(&self) -> Wei {
        self.held.saturating_add(self.deposited)
    }
}

/// The result of replaying a ledger.
#[derive(Clone, Debug, Default)]
pub(crate) struct Totals {
    pub(crate) members: Vec<MemberTotals>,
    /// The Safe's balance. During the replay, this is a lower bound, because withdrawals and block
    /// fees only show up at the next balance record.
    pub(crate) balance: Wei,
    pub(crate) unassigned: Wei,
    pub(crate) doubtful: Wei,
    /// Sum of the Safe's known deposits.
    pub(crate) deposited: Wei,
    /// Common money that went to addresses outside the plan.
    sent_to_outsiders: Wei,
    exit_fees: Wei,
    /// Money that has left the Safe for an unknown recipient.
    pub(crate) untraced_outflow: Wei,
    /// Money that went to a known recipient, but may not have been theirs to get.
    pub(crate) possibly_misassigned: Wei,
    /// Whether the Safe has done anything whose effect this node doesn't know.
    pub(crate) has_unknown_outflow: bool,
    /// Whether that has happened since the last settlement, or a transfer since then may have been
    /// either a payout or a refund.
    pub(crate) has_unexplained: bool,
    /// How much of `possibly_misassigned` is from before the last settlement.
    settled_misassigned: Wei,
    /// The figures for checking whether the Safe still covers what each member is owed.
    pub(crate) coverage: Coverage,
    /// Hashes of the executions that paid common money to members. Only the history uses them.
    pub(crate) payout_hashes: BTreeSet<Root>,
}

impl Totals {
    /// Replays the ledger's records, followed by one for its final balance.
    pub(crate) fn new(ledger: &Ledger, roster: &Roster, reading: &Reading) -> Self {
        let current = Record::Balance { wei: ledger.balance, phase: reading.stake.phase() };
        let members = vec![MemberTotals::default(); roster.plan().members().len()];
        let totals = Self { members, ..Self::default() };
        let mut replay = Replay {
            totals,
            ledger,
            roster,
            owners: reading.owners(),
            replaced: Vec::new(),
            phase: Phase::Funding,
            is_reported_incomplete: reading.stake.phase() == Phase::Funding,
        };
        for record in ledger.records().iter().chain([&current]) {
            replay.update_phase(record);
            replay.apply(record);
        }

        let mut totals = replay.totals;
        totals.finish_replay(roster.plan());
        totals
    }

    /// Whether the Safe itself has deposited the whole stake.
    pub(crate) fn is_fully_deposited(&self) -> bool {
        self.deposited >= Wei::from_gwei(STAKE)
    }

    /// Whether the Safe has certainly made no deposit.
    pub(crate) const fn has_not_deposited(&self) -> bool {
        self.deposited.is_zero() && !self.has_unknown_outflow
    }

    pub(crate) fn held(&self) -> Wei {
        self.members.iter().map(|member| member.held).sum()
    }

    pub(crate) fn paid_out(&self) -> Wei {
        self.members.iter().map(|member| member.paid_out).sum()
    }

    pub(crate) fn balance_minus_held(&self) -> Wei {
        self.balance.saturating_sub(self.held())
    }

    /// The most that the signers can assign to members.
    pub(crate) const fn assignable(&self) -> Wei {
        self.unassigned.saturating_add(self.doubtful)
    }

    /// The balance that certainly belongs to all members together.
    pub(crate) fn common(&self) -> Wei {
        self.balance_minus_held().saturating_sub(self.assignable())
    }

    /// Removes up to `wei` of assignable money, and returns how much there was.
    fn take_assignable(&mut self, wei: Wei) -> Wei {
        let unassigned = take(&mut self.unassigned, wei);
        unassigned.saturating_add(take(&mut self.doubtful, wei.saturating_sub(unassigned)))
    }

    /// Reclassifies all held money as doubtful, so that refunding it needs the signers'
    /// confirmation.
    fn reclassify_held_as_doubtful(&mut self) {
        for member in &mut self.members {
            add(&mut self.doubtful, std::mem::take(&mut member.held));
        }
    }

    fn limit_assignable_to_balance(&mut self) {
        self.unassigned = self.unassigned.min(self.balance_minus_held());
        self.doubtful =
            self.doubtful.min(self.balance_minus_held().saturating_sub(self.unassigned));
    }
}

/// The state of one pass over the ledger's records.
struct Replay<'a> {
    totals: Totals,
    ledger: &'a Ledger,
    roster: &'a Roster,
    /// The Safe's owners today.
    owners: &'a [ExecutionAddress],
    /// Wallets that the members have replaced so far.
    replaced: Vec<ExecutionAddress>,
    phase: Phase,
    /// Whether the beacon nodes report an incomplete stake today.
    is_reported_incomplete: bool,
}

impl Replay<'_> {
    /// Sets the phase in which `record` is interpreted. The Safe's own deposits overrule the beacon
    /// nodes.
    fn update_phase(&mut self, record: &Record) {
        let was_reported_complete = matches!(record, Record::Balance { phase: Phase::Staking, .. });
        if self.totals.is_fully_deposited() || (was_reported_complete && self.may_be_complete()) {
            self.phase = Phase::Staking;
        } else if self.phase == Phase::Funding && self.totals.has_unknown_outflow {
            self.phase = Phase::Unclear;
        }
    }

    /// A stake that is incomplete today has never been complete, whatever was reported earlier.
    fn may_be_complete(&self) -> bool {
        self.phase != Phase::Funding || !self.is_reported_incomplete
    }

    fn apply(&mut self, record: &Record) {
        let totals = &mut self.totals;
        match record {
            Record::Received(amounts) => {
                for (member, wei) in totals.members.iter_mut().zip(amounts) {
                    add(&mut member.held, *wei);
                    add(&mut totals.balance, *wei);
                }
            }
            Record::ReceivedFromOthers(wei) => {
                let is_staking = self.phase == Phase::Staking;
                if is_staking {
                    add(&mut totals.doubtful, *wei);
                } else {
                    add(&mut totals.unassigned, *wei);
                }
                add(&mut totals.balance, *wei);
            }
            Record::Executed(executed) => self.apply_execution(executed),
            Record::Gap { .. } => {
                self.apply_unknown_outflow();
                self.assume_unseen_payments();
            }
            Record::MissingLogs => self.assume_unseen_payments(),
            Record::Balance { wei, phase } => self.apply_balance(*wei, *phase),
        }
    }

    /// Accounts for payments that may have arrived without this node seeing their logs. They could
    /// be of any size, so `doubtful` is unlimited until the next balance record caps it.
    const fn assume_unseen_payments(&mut self) {
        self.totals.doubtful = Wei::MAX;
    }

    /// Accounts for money leaving the Safe to an unknown recipient. That may have refunded any
    /// earlier payment, so no member's held money is certain anymore.
    fn apply_unknown_outflow(&mut self) {
        self.totals.has_unknown_outflow = true;
        self.totals.has_unexplained = true;
        self.totals.reclassify_held_as_doubtful();
        if self.phase != Phase::Staking {
            self.assume_unseen_payments();
        }
    }

    /// Reconciles the totals with the Safe's actual balance. `reported` is the phase that the
    /// beacon nodes reported at the time.
    fn apply_balance(&mut self, balance: Wei, reported: Phase) {
        let vanished = self.totals.balance.saturating_sub(balance);
        if !vanished.is_zero() {
            add(&mut self.totals.untraced_outflow, vanished);
            self.apply_unknown_outflow();
        }

        self.totals.balance = balance;
        if self.phase == Phase::Funding && reported == Phase::Funding {
            // The validator has earned nothing yet, so whatever isn't held for a member came from
            // an unknown sender. That includes payments without a log, such as those made before
            // the Safe was created.
            self.totals.unassigned = self.totals.balance_minus_held();
        }
        self.totals.limit_assignable_to_balance();
    }

    fn apply_execution(&mut self, executed: &Executed) {
        let Some(outflows) = executed.outflows() else { return self.apply_unknown_outflow() };

        if let Some(Proposal { action: Action::ReplaceWallet { old, new, .. }, .. }) =
            executed.proposal
        {
            self.replaced.retain(|wallet| *wallet != new);
            self.replaced.push(old);
        }

        let mut transfers = Vec::new();
        for outflow in outflows {
            match outflow {
                Outflow::Transfer { to, .. } | Outflow::FromReserve { to, .. }
                    if self.is_unconfirmed_wallet(to) =>
                {
                    return self.apply_unknown_outflow();
                }
                Outflow::Transfer { to, wei } => transfers.push(Transfer { to, wei }),
                Outflow::Deposit(wei) => self.apply_deposit(wei),
                Outflow::ExitFee(wei) => {
                    take(&mut self.totals.balance, wei);
                    add(&mut self.totals.exit_fees, wei);
                }
                Outflow::FromReserve { reserve, to, wei } => {
                    self.apply_release(reserve, Transfer { to, wei })
                }
            }
        }

        // The signers can't have agreed about a payment that arrived after the marker's block.
        let (_, agreed_until) = split_settlement(&transfers);
        let is_baseline = agreed_until >= Some(executed.paid_at) && self.may_be_complete();
        if is_baseline {
            self.phase = Phase::Staking;
        }

        let paid_out_before = self.totals.paid_out();
        // The signers of an outdated settlement haven't seen all of the assignable money.
        let confirms_owners = executed.is_approved && (is_baseline || agreed_until.is_none());
        self.apply_transfers(&transfers, confirms_owners);
        if self.totals.paid_out() > paid_out_before {
            self.totals.payout_hashes.insert(executed.hash);
        }
        if is_baseline {
            self.totals.start_baseline(self.roster.plan(), executed.is_approved);
        }
    }

    /// Whether this wallet is or was an owner of the Safe, but isn't known to belong to any member.
    fn is_unconfirmed_wallet(&self, wallet: ExecutionAddress) -> bool {
        let is_new = self.owners.contains(&wallet) || self.ledger.has_swapped_in(wallet);
        is_new && self.roster.beneficiary(wallet).is_none()
    }

    /// Deducts a deposit from the members' held money.
    ///
    /// By signing a deposit, the members confirm that assignable money covers whatever a member's
    /// own payments don't. The first deposit is only allowed once the full contributions are in the
    /// Safe, so it assigns the money for the second deposit as well.
    ///
    /// For example, a member's part is 8 ETH. They paid 5 from their wallet, and 3 from an
    /// exchange, which is assignable. The 1 ETH deposit raises their `held` to 8, and then moves
    /// 0.25 of it to `deposited`.
    fn apply_deposit(&mut self, wei: Wei) {
        let planned = self.roster.plan().members();
        let is_first = wei == Wei::from_gwei(FIRST_DEPOSIT) && self.totals.has_not_deposited();
        let collected = if is_first { Wei::from_gwei(STAKE) } else { wei };
        let needed =
            Vec::from_iter(planned.iter().map(|member| portion_rounded_up(collected, member.part)));

        // Cover what the members' own payments lack out of the assignable money.
        let members = self.totals.members.iter().zip(&needed);
        let lacking: Wei = members.map(|(member, needed)| needed.saturating_sub(member.held)).sum();
        let assigned = self.totals.take_assignable(lacking);
        let unexplained = lacking.saturating_sub(assigned);
        let is_explained = unexplained < DUST;
        if !is_explained {
            self.assume_unseen_payments();
        }

        for ((member, needed), planned) in self.totals.members.iter_mut().zip(needed).zip(planned) {
            if is_explained {
                member.held = member.held.max(needed);
            } else {
                // Either a payment has no log, or the deposit was made with another tool and used
                // one member's overpayment in place of another's missing payment.
                let overpaid = member.held.saturating_sub(needed);
                let maybe_spent = take(&mut member.held, overpaid.min(unexplained));
                add(&mut self.totals.possibly_misassigned, maybe_spent);
            }

            let deposited = take(&mut member.held, portion_rounded_up(wei, planned.part));
            add(&mut member.deposited, deposited);
        }

        // Members only deposit while the stake is incomplete.
        self.phase = Phase::Funding;
        add(&mut self.totals.deposited, wei);
        take(&mut self.totals.balance, wei);
    }
}

const fn add(sum: &mut Wei, wei: Wei) {
    *sum = sum.saturating_add(wei);
}

/// Removes up to `wei`, and returns how much was removed.
fn take(from: &mut Wei, wei: Wei) -> Wei {
    let taken = wei.min(*from);
    *from = from.saturating_sub(taken);
    taken
}
