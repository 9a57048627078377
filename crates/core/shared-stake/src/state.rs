//! Everything that a node stores about a shared stake, and the inputs that change it: readings of
//! the chain, messages from peers, pasted text, and its own member's signatures and payments.
//!
//! - A *trial* is a signed test message that proves control of a wallet.
//! - An *entry* is a proposed Safe transaction together with signatures.
//! - A *note* is the message in which a node sends its trials and entries to its peers.
//! - A member's *position* is their index in the plan.
//! - The *ledger* is the Safe's finalized history: payments into it, and the transactions that it
//!   has run (*executions*).

use std::collections::BTreeMap;

use hearth_types::{ContractCall, ExecutionAddress, MemberIndex, Root, Wei};
use serde::{Deserialize, Serialize};

use crate::amount::{FIRST_DEPOSIT, SECOND_DEPOSIT, STAKE};
use crate::answers::{Claim, ShortfallAlert};
use crate::cluster::{Cluster, NodeId};
use crate::codec::find_all;
use crate::entry::{ENTRY_MARK, Entry, MAX_NOTE_BYTES, Note, TRIAL_MARK, Trial};
use crate::ledger::{Executed, Ledger};
use crate::outflow::Outflow;
use crate::plan::{Plan, PlanError};
use crate::pool::{Pool, SignedProposal};
use crate::proposal::{Action, Decoded, Proposal};
use crate::reading::{Event, Finalized, Reading};
use crate::refusal::{Refusal, require};
use crate::roster::Roster;
use crate::stake::Stake;
use crate::transaction::{SafeTransaction, Signature};
use crate::warning::RequiredCheck;

/// How many executed proposals are sent in a note, or read from one.
const MAX_EXECUTED_PER_NOTE: usize = 16;

/// One node's state. Applying the same input twice has no further effect. A node that was restored
/// from a backup starts with only the plan.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SharedStake {
    /// The plan, and each member's current wallet.
    pub(crate) roster: Roster,
    /// The Safe's payments and executions in finalized blocks.
    pub(crate) ledger: Ledger,
    /// The collected trials and open proposals.
    pub(crate) pool: Pool,
    /// The wallet that was given a payment to send, until that payment is in a finalized block.
    pub(crate) paying: Option<ExecutionAddress>,
    /// The first block that the payment from `paying` can be in.
    #[serde(default)]
    paying_since: u64,
    /// Whether the validator was fully funded when the beacon nodes last agreed about it. This
    /// alone isn't enough to allow a payout.
    pub(crate) was_complete: bool,
    /// The Safe's nonce at the head of the last reading.
    head_nonce: u64,
    /// The executed proposals from ledgers that [`Self::reread_chain`] has discarded. They are kept
    /// so that those executions can be recognized again.
    #[serde(default)]
    executed_earlier: Vec<Proposal>,
    /// How much of the money from unknown senders this node's member says is theirs.
    #[serde(default)]
    pub(crate) claim: Option<Claim>,
    /// What each node last said that its member still owes.
    #[serde(default)]
    pub(crate) still_owed: BTreeMap<NodeId, Wei>,
    /// The alert about money that is missing from the Safe or can't be traced: the amounts
    /// reported, and those that the member has acknowledged.
    #[serde(default)]
    pub(crate) shortfall: ShortfallAlert,
}

/// A payment into the Safe that the rules allow. Only [`SharedStake::begin_payment`] turns it into
/// a call.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Payment {
    pub(crate) from: ExecutionAddress,
    pub(crate) wei: Wei,
    pub(crate) required_check: Option<RequiredCheck>,
}

impl Payment {
    pub const fn wallet(&self) -> ExecutionAddress {
        self.from
    }

    pub const fn wei(&self) -> Wei {
        self.wei
    }

    /// What the member must check and confirm before paying, if anything.
    pub const fn required_check(&self) -> Option<RequiredCheck> {
        self.required_check
    }
}

impl SharedStake {
    pub fn new(plan: Plan, chain_id: u64) -> Result<Self, PlanError> {
        let roster = Roster::new(plan, chain_id)?;
        Ok(Self {
            roster,
            ledger: Ledger::default(),
            pool: Pool::default(),
            paying: None,
            paying_since: 0,
            was_complete: false,
            head_nonce: 0,
            executed_earlier: Vec::new(),
            claim: None,
            still_owed: BTreeMap::new(),
            shortfall: ShortfallAlert::default(),
        })
    }

    pub const fn roster(&self) -> &Roster {
        &self.roster
    }

    pub const fn plan(&self) -> &Plan {
        self.roster.plan()
    }

    /// The first block whose logs the next reading needs. `None` if it needs all logs since the
    /// Safe was created.
    pub fn next_unread_block(&self) -> Option<u64> {
        self.ledger.block.map(|block| block.saturating_add(1))
    }

    /// The position of this node's member. They are identified by the wallet that they entered or,
    /// failing that, by the wallet that signed this node's trial.
    pub fn own_position(&self, cluster: &Cluster) -> Option<MemberIndex> {
        let by_entered_wallet =
            cluster.entered_wallet.and_then(|wallet| self.roster.position_including_former(wallet));
        by_entered_wallet.or_else(|| self.pool.member_for_node(cluster.own_node, &self.roster))
    }

    /// The current wallet of this node's member.
    pub fn own_wallet(&self, cluster: &Cluster) -> Option<ExecutionAddress> {
        self.roster.wallet(self.own_position(cluster)?)
    }

    /// For each position, the index in `cluster.nodes` of the node that sent that member's trial.
    pub fn node_index_by_member(&self, cluster: &Cluster) -> Vec<Option<usize>> {
        let member_by_node = Vec::from_iter(
            cluster.nodes.iter().map(|node| self.pool.member_for_node(*node, &self.roster)),
        );
        self.plan()
            .positions()
            .map(|position| member_by_node.iter().position(|member| *member == Some(position)))
            .collect()
    }

    /// Whether this member has verified their wallet. A trial counts even if the node that sent it
    /// has left the cluster since.
    pub fn has_trial(&self, position: MemberIndex) -> bool {
        let mut authors = self.pool.trials().iter().filter_map(|verified| verified.author);
        authors.any(|node| self.pool.member_for_node(node, &self.roster) == Some(position))
    }

    /// The wallets that have signed a trial but have never belonged to a member. These can be
    /// proposed as replacements.
    pub fn replacement_candidates(&self) -> Vec<(ExecutionAddress, Trial)> {
        self.pool
            .trials()
            .iter()
            .filter(|verified| self.roster.position_including_former(verified.wallet).is_none())
            .map(|verified| (verified.wallet, verified.trial))
            .collect()
    }

    /// The open proposal with this transaction hash, and all its signatures.
    pub fn entry(&self, hash: Root) -> Option<Entry> {
        self.pool.proposals.get(&hash).map(SignedProposal::entry)
    }

    /// Stores the finalized part of a reading, and drops the proposals whose nonce has been used in
    /// a finalized block. Fails if the reading is from another chain, or is older than the ledger
    /// or inconsistent with it.
    pub fn observe(&mut self, cluster: &Cluster, reading: &Reading) -> Result<(), Refusal> {
        self.store_reading(cluster, reading)?;
        self.update_still_owed(cluster, reading);
        Ok(())
    }

    fn store_reading(&mut self, cluster: &Cluster, reading: &Reading) -> Result<(), Refusal> {
        self.check_reading(reading)?;

        self.head_nonce = reading.nonce();
        if reading.stake != Stake::Unknown {
            self.was_complete = reading.stake.is_complete();
        }

        // This only has an effect once, on a ledger that an earlier version of Hearth has stored.
        self.ledger.upgrade_old_format();
        self.ledger.decode_executions(&self.roster, &cluster.validator, reading);

        let Some(finalized) = reading.finalized_with_logs() else { return Ok(()) };
        if Some(finalized.block) <= self.ledger.block {
            return Ok(());
        }

        // The finalized state must lie between the ledger and the head.
        let is_nonce_in_range = (self.ledger.nonce..=reading.nonce()).contains(&finalized.nonce);
        require(is_nonce_in_range && finalized.block <= reading.head, Refusal::ClientBehind)?;

        let events = reading.events(self.plan().safe(), self.paying_since..=finalized.block);
        if events.iter().any(|event| self.is_pending_payment(event)) {
            self.paying = None;
        }

        self.ledger = self.ledger_until(finalized, cluster, reading);
        self.pool.proposals.retain(|_, signed| signed.proposal.nonce >= finalized.nonce);
        Ok(())
    }

    fn is_pending_payment(&self, event: &Event) -> bool {
        let Event::Received { from, wei, .. } = *event else { return false };
        !wei.is_zero() && self.paying == Some(from)
    }

    /// Discards the ledger, so that the next reading rebuilds it. Otherwise an execution client's
    /// wrong response about a finalized block would stay in it forever.
    ///
    /// Payments whose logs the current client has pruned then count as money from unknown senders.
    pub fn reread_chain(&mut self) {
        for proposal in std::mem::take(&mut self.ledger).executed_proposals() {
            if !self.executed_earlier.contains(proposal) {
                self.executed_earlier.push(proposal.clone());
            }
        }
    }

    /// Refuses a reading that is from another chain, or whose head is older than the ledger.
    pub(crate) fn check_reading(&self, reading: &Reading) -> Result<(), Refusal> {
        require(reading.chain_id == self.roster.safe().chain_id, Refusal::WrongChain)?;
        require(Some(reading.head) >= self.ledger.block, Refusal::ClientBehind)
    }

    /// A copy of the stored ledger, extended with the reading's logs up to a block.
    pub(crate) fn ledger_until(
        &self,
        until: Finalized,
        cluster: &Cluster,
        reading: &Reading,
    ) -> Ledger {
        let mut ledger = self.ledger.clone();
        ledger.extend(until, &self.roster, reading, |hash, block, nonce| {
            self.identify_execution(cluster, hash, block, nonce)
        });
        ledger.decode_executions(&self.roster, &cluster.validator, reading);
        ledger
    }

    /// Builds the ledger's record of an execution, whose log has only its hash. `nonce` is the
    /// nonce that it probably used.
    fn identify_execution(
        &self,
        cluster: &Cluster,
        hash: Root,
        block: u64,
        nonce: u64,
    ) -> Executed {
        let signed = self.pool.proposals.get(&hash);
        let proposal = match signed {
            Some(signed) => Some(signed.proposal.clone()),
            None => self.guess_proposal(cluster, hash, nonce),
        };
        let is_approved = match (signed, self.own_wallet(cluster)) {
            (Some(signed), Some(own_wallet)) => signed.signatures.contains_key(&own_wallet),
            _ => false,
        };
        Executed { hash, block, proposal, is_approved, decoded: None, new_owner: None, paid_at: 0 }
    }

    /// Looks for the proposal with this hash among the predictable ones and those executed earlier.
    /// This lets a restored node recognize an execution without a peer's help.
    fn guess_proposal(&self, cluster: &Cluster, hash: Root, nonce: u64) -> Option<Proposal> {
        let predictable = [
            Action::Deposit { amount: FIRST_DEPOSIT },
            Action::Deposit { amount: SECOND_DEPOSIT },
            Action::Cancel,
        ];
        predictable
            .into_iter()
            .map(|action| Proposal { nonce, action })
            .chain(self.executed_earlier.iter().cloned())
            .find(|proposal| self.hash_of(proposal, cluster) == hash)
    }

    /// The hash and block of each execution whose effect this node doesn't know, newest first. The
    /// caller fetches the transactions in those blocks for [`Reading::inputs`].
    pub fn unexplained_executions(&self, reading: &Reading) -> Vec<(Root, u64)> {
        let stored = self.ledger.executions().filter(|executed| executed.outflows().is_none());
        let mut unexplained =
            Vec::from_iter(stored.map(|executed| (executed.hash, executed.block)));

        let new_blocks = self.next_unread_block().unwrap_or(0)..=reading.head;
        for event in reading.events(self.plan().safe(), new_blocks) {
            if let Event::Executed { hash, block } = event
                && !self.pool.proposals.contains_key(&hash)
            {
                unexplained.push((hash, block));
            }
        }

        unexplained.reverse();
        unexplained
    }

    /// Whether the Safe's own finalized deposits reach 32 ETH. Payouts then need no beacon node.
    pub fn is_fully_deposited(&self) -> bool {
        let outflows = self.ledger.executions().filter_map(Executed::outflows).flatten();
        let mut deposited = Wei::ZERO;
        for outflow in outflows {
            if let Outflow::Deposit(wei) = outflow {
                deposited = deposited.saturating_add(wei);
            }
        }
        deposited >= Wei::from_gwei(STAKE)
    }

    fn hash_of(&self, proposal: &Proposal, cluster: &Cluster) -> Root {
        proposal.transaction(self.roster.safe(), &cluster.validator).hash()
    }

    /// Stores the valid parts of a peer's note, and ignores the rest. The transport must have
    /// authenticated `author`.
    ///
    /// An ignored part can become valid after a new reading or after a wallet is confirmed, so the
    /// caller passes the same note again at those points.
    pub fn receive(&mut self, cluster: &Cluster, author: NodeId, note: &Note) {
        if !cluster.nodes.contains(&author) {
            return;
        }

        // A node has at most two trials: one by its member's wallet, and one by a new wallet.
        for trial in note.trials.iter().take(2) {
            let _refused = self.pool.add_trial(Some(author), *trial, &self.roster, cluster);
        }
        for entry in &note.entries {
            let _refused = self.add_entry(cluster, entry);
        }
        if author != cluster.own_node {
            self.still_owed.remove(&author);
            self.still_owed.extend(note.still_owed.map(|wei| (author, wei)));
        }

        if self.ledger.has_execution_without_proposal() {
            for proposal in note.executed.iter().take(MAX_EXECUTED_PER_NOTE) {
                self.ledger.attach_proposal(self.hash_of(proposal, cluster), proposal);
            }
        }
    }

    /// Stores the entries in a pasted message, and the trial of a new wallet. Fails only if nothing
    /// in the message can be used.
    pub fn import(&mut self, cluster: &Cluster, message: &str) -> Result<(), Refusal> {
        // `Result::or` evaluates its argument eagerly, so every item is imported. The result is
        // `Ok` if any of them succeeded, and otherwise the last error.
        let mut result = Err(Refusal::Unreadable);
        for trial in find_all(TRIAL_MARK, message) {
            result = result.or(self.pool.add_trial(None, trial, &self.roster, cluster));
        }
        for entry in find_all::<Entry>(ENTRY_MARK, message) {
            result = result.or(self.add_entry(cluster, &entry).map(drop));
        }
        result
    }

    /// Adds an entry to the pool, or attaches it to the ledger if it has been executed already.
    /// Returns its Safe transaction hash.
    fn add_entry(&mut self, cluster: &Cluster, entry: &Entry) -> Result<Root, Refusal> {
        match entry.proposal.nonce.checked_sub(self.ledger.nonce) {
            // Besides the ledger's next nonce, accept the one after it, because a peer may see a
            // block as finalized a little earlier. Also accept the nonce at the head, because a
            // forced exit doesn't wait for finality.
            Some(ahead) if ahead <= 1 || entry.proposal.nonce == self.head_nonce => {
                self.pool.add(entry, &self.roster, cluster)
            }
            Some(_) => Err(Refusal::WrongNonce),
            // The nonce is used already, but the proposal may explain that execution.
            None => {
                let hash = self.hash_of(&entry.proposal, cluster);
                let was_executed = self.ledger.attach_proposal(hash, &entry.proposal);
                require(was_executed, Refusal::WrongNonce)?;
                Ok(hash)
            }
        }
    }

    /// Verifies and stores a signature that `signer` has made at this node, for either a trial or a
    /// proposal.
    pub fn add_signature(
        &mut self,
        cluster: &Cluster,
        transaction: &SafeTransaction,
        signer: ExecutionAddress,
        signature: Signature,
    ) -> Result<(), Refusal> {
        let hash = transaction.hash();
        let recovered = (cluster.recover)(hash.as_bytes(), signature.as_bytes());
        require(recovered == Some(signer), Refusal::WrongSigner { expected: signer })?;

        match self.roster.check_message(transaction)? {
            Decoded::Trial(node) => {
                self.check_trial(cluster, signer)?;
                self.pool.add_trial(
                    Some(cluster.own_node),
                    Trial { node, signature },
                    &self.roster,
                    cluster,
                )
            }
            Decoded::Proposal { action, .. } => {
                let proposal = Proposal { nonce: transaction.nonce, action };
                let entry = Entry { proposal, signatures: vec![signature], trial: None };
                self.add_entry(cluster, &entry).map(drop)
            }
        }
    }

    /// A node may verify its own member's wallet or a new wallet, but not another member's.
    pub(crate) fn check_trial(
        &self,
        cluster: &Cluster,
        wallet: ExecutionAddress,
    ) -> Result<(), Refusal> {
        let own_position = cluster
            .entered_wallet
            .and_then(|entered| self.roster.position_including_former(entered));
        match (own_position, self.roster.position_including_former(wallet)) {
            (Some(own), Some(other)) if own != other => Err(Refusal::WalletTaken),
            _ => Ok(()),
        }
    }

    /// Builds the note that this node sends to its peers. It is trimmed to [`MAX_NOTE_BYTES`], by
    /// dropping the oldest executed proposals first and then entries.
    pub fn note(&self, cluster: &Cluster) -> Note {
        let wallet = self.own_wallet(cluster);
        let with_own_signature = |signed: &SignedProposal| {
            let signature = *signed.signatures.get(&wallet?)?;
            Some(Entry { signatures: vec![signature], ..signed.entry() })
        };

        let trials = self.pool.latest_trials_from_node(cluster.own_node, &self.roster);
        let mut note = Note {
            trials: trials.into_iter().flatten().map(|verified| verified.trial).collect(),
            entries: self.pool.proposals.values().filter_map(with_own_signature).collect(),
            executed: self
                .ledger
                .executed_proposals()
                .take(MAX_EXECUTED_PER_NOTE)
                .cloned()
                .collect(),
            still_owed: None,
        };

        // A restored node gets its trial back from its last note. Until then it must have nothing
        // to say, or it would replace that note.
        if !note.trials.is_empty() {
            note.still_owed = self.still_owed.get(&cluster.own_node).copied();
        }

        while note.to_bytes().len() > MAX_NOTE_BYTES {
            if note.executed.pop().is_none() {
                note.entries.pop();
            }
        }
        note
    }

    /// Returns the call for a payment, and blocks further payments until this one is finalized. The
    /// caller must persist the state before handing the call to the member.
    ///
    /// If the payment has a [`RequiredCheck`], this fails unless the member has confirmed it.
    pub fn begin_payment(
        &mut self,
        payment: Payment,
        has_done_required_check: bool,
    ) -> Result<ContractCall, Refusal> {
        let Payment { from, wei, required_check } = payment;
        require(
            required_check.is_none() || has_done_required_check,
            Refusal::RequiredCheckUnconfirmed,
        )?;

        self.paying = Some(from);
        self.paying_since = self.next_unread_block().unwrap_or(0);
        Ok(ContractCall {
            from: Some(from),
            to: self.plan().safe(),
            value_wei: wei,
            data: Vec::new(),
        })
    }

    /// Whether a payment has been started but hasn't appeared in a finalized block yet.
    pub const fn has_pending_payment(&self) -> bool {
        self.paying.is_some()
    }

    /// Allows payments again, after the member has said that their wallet didn't send the last one.
    pub const fn abandon_payment(&mut self) {
        self.paying = None;
    }
}
