//! The ledger: the payments into the members' Safe and the transactions that it has executed
//! (*executions*), in chain order.
//!
//! An execution's log only has the transaction's hash. The node may learn much later what that
//! transaction did, from a peer's proposal or by decoding the block. So the ledger stores only
//! facts, and [`Totals`](crate::totals::Totals) replays all of them to work out whose money is in
//! the Safe.

use hearth_types::{ExecutionAddress, MemberIndex, Root, Wei};
use serde::{Deserialize, Serialize};

use crate::amount::DUST;
use crate::cluster::Validator;
use crate::outflow::{Outflow, decode_new_owner, decode_outflows, find_execution};
use crate::proposal::{Action, Proposal};
use crate::reading::{Event, Finalized, LogCoverage, Reading};
use crate::roster::Roster;
use crate::stake::Phase;

/// Consecutive payments are summed, so the ledger only grows when money leaves the Safe, logs are
/// missing, or the stake becomes complete.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Ledger {
    /// The last block that the ledger covers. `None` if it doesn't cover any yet.
    pub(crate) block: Option<u64>,
    /// The Safe's balance at `block`.
    pub(crate) balance: Wei,
    /// The Safe's nonce at `block`.
    pub(crate) nonce: u64,
    /// Whether the validator was fully funded, as reported when the ledger reached `block`. Ledgers
    /// that were stored in the first format don't have this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    phase: Option<Phase>,
    /// The newest block that has, or may have, a payment of at least [`DUST`].
    #[serde(default)]
    paid_at: u64,
    records: Vec<Record>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Record {
    /// The sum of the payments from each member's wallets, indexed by member.
    Received(Vec<Wei>),
    /// The sum of the payments from all other senders.
    ReceivedFromOthers(Wei),
    Executed(Executed),
    /// The Safe's nonce shows that there were executions up to this block whose logs are missing.
    Gap {
        block: u64,
    },
    /// Payments may be missing between this record and the next `Balance`.
    MissingLogs,
    /// The Safe's balance at this point. Withdrawals and block fees arrive without a log, so the
    /// balance is recorded before and after money leaves the Safe.
    Balance {
        wei: Wei,
        phase: Phase,
    },
}

/// A transaction that the Safe has executed, and what this node knows about it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct Executed {
    /// The Safe's own hash of the transaction, from its log.
    pub(crate) hash: Root,
    pub(crate) block: u64,
    /// The proposal with that hash, if this node knows it.
    pub(crate) proposal: Option<Proposal>,
    /// Whether this node's member signed the transaction. If so, they also confirmed the owner of
    /// any money from unknown senders that it used.
    #[serde(default)]
    pub(crate) is_approved: bool,
    /// Where the transaction sent money, decoded from its block. Only used without a `proposal`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) decoded: Option<Vec<Outflow>>,
    /// The wallet that the transaction swapped in as an owner, also decoded from its block.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) new_owner: Option<ExecutionAddress>,
    /// The ledger's `paid_at` just before this execution.
    #[serde(default)]
    pub(crate) paid_at: u64,
}

impl Executed {
    /// Where the transaction sent money, or `None` if this node doesn't know.
    pub(crate) fn outflows(&self) -> Option<Vec<Outflow>> {
        match &self.proposal {
            Some(proposal) => Some(proposal.action.outflows()),
            None => self.decoded.clone(),
        }
    }
}

/// An execution for which this node knows no valid proposal.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct UnknownExecution {
    /// `None` if the execution's log is missing. In that case, `block` is the latest block that the
    /// execution can be in.
    pub hash: Option<Root>,
    pub block: u64,
}

impl Ledger {
    pub(crate) fn records(&self) -> &[Record] {
        &self.records
    }

    /// Upgrades a ledger that was stored in the first format. That format recorded neither other
    /// senders nor pruned logs, so its list of payments is marked as incomplete. Does nothing to an
    /// empty ledger, or to one that has a `phase` and so is in the current format.
    pub(crate) fn upgrade_old_format(&mut self) {
        if self.block.is_none() || self.phase.is_some() {
            return;
        }

        self.records.insert(0, Record::MissingLogs);
        self.phase = Some(Phase::Unclear);
        self.record_balance();
    }

    /// Appends the reading's logs up to and including the block `until`.
    ///
    /// `identify` builds the record for each execution from its hash, block and likely nonce. The
    /// nonce comes from counting executions, so it is wrong if a client leaves out logs silently.
    pub(crate) fn extend(
        &mut self,
        until: Finalized,
        roster: &Roster,
        reading: &Reading,
        identify: impl Fn(Root, u64, u64) -> Executed,
    ) {
        let first_block = self.block.map_or(0, |last| last.saturating_add(1));
        let events = reading.events(roster.plan().safe(), first_block..=until.block);
        let received: Wei = events.iter().map(Event::received).sum();

        let lacks_logs = first_block <= until.block && !reading.coverage.includes(first_block);
        let has_outflow =
            self.nonce != until.nonce || until.balance < self.balance.saturating_add(received);

        // This records the balance from before the new blocks.
        if has_outflow || lacks_logs {
            self.record_balance();
        }
        if lacks_logs {
            self.records.push(Record::MissingLogs);
        }
        if lacks_logs && let LogCoverage::PrunedBefore(first_kept) = reading.coverage {
            self.skip_pruned_blocks(first_kept.saturating_sub(1), until, &events);
        }

        for event in events {
            match event {
                Event::Received { from, wei, block } => self.add_payment(from, wei, block, roster),
                Event::Executed { hash, block } => {
                    let executed = identify(hash, block, self.nonce);
                    self.records
                        .push(Record::Executed(Executed { paid_at: self.paid_at, ..executed }));
                    self.nonce = self.nonce.saturating_add(1);
                }
            }
        }

        // The logs don't account for every nonce that the Safe has used.
        if self.nonce != until.nonce {
            self.records.push(Record::Gap { block: until.block });
        }

        let phase = reading.stake.phase();
        self.block = Some(until.block);
        self.balance = until.balance;
        self.nonce = until.nonce;
        self.phase = Some(phase);

        // And this records the balance after them.
        if has_outflow || lacks_logs || (phase == Phase::Staking && !self.has_recorded_staking()) {
            self.record_balance();
        }
    }

    /// Records the executions that are missing from `events` as older than those in it, because
    /// pruning removes the oldest logs. A settlement in `events` then covers them.
    fn skip_pruned_blocks(&mut self, last_pruned: u64, until: Finalized, events: &[Event]) {
        self.paid_at = last_pruned;

        let seen = events.iter().filter(|event| matches!(event, Event::Executed { .. })).count();
        let first_seen_nonce = until.nonce.saturating_sub(seen as u64);
        if self.nonce < first_seen_nonce {
            self.records.push(Record::Gap { block: last_pruned.min(until.block) });
            self.nonce = first_seen_nonce;
        }
    }

    fn record_balance(&mut self) {
        let Some(phase) = self.phase else { return };
        let record = Record::Balance { wei: self.balance, phase };
        if self.records.last() != Some(&record) {
            self.records.push(record);
        }
    }

    /// Whether the stake was complete at the last balance record.
    fn has_recorded_staking(&self) -> bool {
        let last = self.records.iter().rfind(|record| matches!(record, Record::Balance { .. }));
        matches!(last, Some(Record::Balance { phase: Phase::Staking, .. }))
    }

    fn add_payment(&mut self, from: ExecutionAddress, wei: Wei, block: u64, roster: &Roster) {
        if wei.is_zero() {
            return;
        }
        if wei >= DUST {
            self.paid_at = block;
        }
        let payer = self.member_for_wallet(from, roster);

        // Payments are summed into a pair of records at the end of the ledger.
        if !matches!(self.records.last(), Some(Record::ReceivedFromOthers(_))) {
            self.records.push(Record::Received(vec![Wei::ZERO; roster.plan().members().len()]));
            self.records.push(Record::ReceivedFromOthers(Wei::ZERO));
        }

        if let [.., Record::Received(members), Record::ReceivedFromOthers(others)] =
            self.records.as_mut_slice()
        {
            let member_sum = payer.and_then(|payer| members.get_mut(payer.as_usize()));
            let sum = member_sum.unwrap_or(others);
            *sum = sum.saturating_add(wei);
        }
    }

    /// The member that a payment from this wallet belongs to. A replacement wallet may pay before
    /// this node's member has confirmed it, so executed replacements count as well as the roster.
    fn member_for_wallet(&self, wallet: ExecutionAddress, roster: &Roster) -> Option<MemberIndex> {
        roster
            .position_including_former(wallet)
            .or_else(|| self.position_via_replacements(wallet, roster))
    }

    /// The member that this wallet belongs to according to the executed replacement proposals. If a
    /// member's wallet was replaced several times, this follows the chain back to one in the
    /// roster.
    pub(crate) fn position_via_replacements(
        &self,
        mut wallet: ExecutionAddress,
        roster: &Roster,
    ) -> Option<MemberIndex> {
        for proposal in self.executed_proposals() {
            let Action::ReplaceWallet { old, new, .. } = proposal.action else { continue };
            if new != wallet {
                continue;
            }
            if let Some(member) = roster.position_including_former(old) {
                return Some(member);
            }
            wallet = old;
        }
        None
    }

    /// Whether this wallet has ever replaced an owner, even if it has been replaced since.
    pub(crate) fn has_swapped_in(&self, wallet: ExecutionAddress) -> bool {
        self.executions().any(|executed| match executed.proposal {
            Some(Proposal { action: Action::ReplaceWallet { new, .. }, .. }) => new == wallet,
            _ => executed.new_owner == Some(wallet),
        })
    }

    pub(crate) fn executions(&self) -> impl DoubleEndedIterator<Item = &Executed> {
        self.records.iter().filter_map(|record| match record {
            Record::Executed(executed) => Some(executed),
            _ => None,
        })
    }

    fn executions_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut Executed> {
        self.records.iter_mut().filter_map(|record| match record {
            Record::Executed(executed) => Some(executed),
            _ => None,
        })
    }

    /// Whether there is an execution whose proposal this node doesn't know.
    pub(crate) fn has_execution_without_proposal(&self) -> bool {
        self.executions().any(|executed| executed.proposal.is_none())
    }

    /// Attaches a proposal to the execution with this hash. Returns whether that execution exists.
    pub(crate) fn attach_proposal(&mut self, hash: Root, proposal: &Proposal) -> bool {
        let Some(executed) = self.executions_mut().find(|executed| executed.hash == hash) else {
            return false;
        };
        executed.proposal = Some(proposal.clone());
        true
    }

    /// The executed proposals that this node knows, newest first.
    pub(crate) fn executed_proposals(&self) -> impl Iterator<Item = &Proposal> {
        self.executions().rev().filter_map(|executed| executed.proposal.as_ref())
    }

    /// Tries to find out what each unexplained execution did, by decoding the transactions that the
    /// reading has from its block.
    pub(crate) fn decode_executions(
        &mut self,
        roster: &Roster,
        validator: &Validator,
        reading: &Reading,
    ) {
        // Pruning removes the oldest logs, so nonces are counted from the newest execution.
        for (nonce, executed) in (0..self.nonce).rev().zip(self.executions_mut().rev()) {
            if executed.outflows().is_some() {
                continue;
            }

            let Some(inputs) = reading.inputs.get(&executed.hash) else { continue };
            let found = inputs
                .iter()
                .find_map(|input| find_execution(input, roster.safe(), nonce, executed.hash));
            if let Some(transaction) = found {
                executed.decoded = decode_outflows(&transaction, roster, validator);
                executed.new_owner = decode_new_owner(&transaction);
            }
        }
    }

    /// The executions that no valid proposal explains, oldest first.
    pub(crate) fn unknown_executions(&self, roster: &Roster) -> Vec<UnknownExecution> {
        let mut unknown = Vec::new();
        for record in &self.records {
            match record {
                Record::Executed(Executed { proposal: Some(proposal), .. })
                    if pays_only_members(&proposal.action, roster) => {}
                Record::Executed(Executed { hash, block, .. }) => {
                    unknown.push(UnknownExecution { hash: Some(*hash), block: *block });
                }
                Record::Gap { block } => {
                    unknown.push(UnknownExecution { hash: None, block: *block })
                }
                _ => {}
            }
        }
        unknown
    }
}

/// Whether an action sends money only to members, their reserves, a deposit or an exit fee.
///
/// A peer can supply the proposal for any execution, including one that no node would have signed.
/// So knowing an execution's proposal doesn't make it legitimate.
pub(crate) fn pays_only_members(action: &Action, roster: &Roster) -> bool {
    action.outflows().into_iter().all(|outflow| match outflow {
        Outflow::Transfer { to, wei } => wei.is_zero() || roster.beneficiary(to).is_some(),
        Outflow::FromReserve { reserve, to, .. } => roster
            .position_of_reserve(reserve)
            .is_some_and(|member| roster.position_including_former(to) == Some(member)),
        Outflow::Deposit(_) | Outflow::ExitFee(_) => true,
    })
}
