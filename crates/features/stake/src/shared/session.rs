//! The session of a shared stake (a validator that the members fund through a Safe): its stored
//! state, together with the last *reading*, which is what the chain showed at one block.
//!
//! The rules of `hearth-shared-stake` need both. The session adds what only the node knows: whether
//! the last read has failed, whether the beacon chain would accept an exit, and which messages have
//! gone to the member's wallet.
//!
//! A *trial* is the test signature that proves that a wallet works. A *note* is the message in
//! which a node sends its trials and signatures to its peers. An *execution* is a transaction that
//! the Safe has run.

use hearth_api::shared_stake::{SharedAction, SharedPayment, SharedStep};
use hearth_api::wallet::WalletResult;
use hearth_cluster::StakePlan;
use hearth_shared_stake::{
    Cluster, Note, Proposal, ProposalKind, Reading, Refusal as Rule, Review, Rules,
    SafeTransaction, SharedStake, Signature, Stake, Step,
};
use hearth_text::text;
use hearth_types::{ExecutionAddress, MemberIndex, Root, Wei};
use serde::{Deserialize, Serialize};

use super::exit_check::ExitCheck;
use super::history_facts::{HeadFacts, Inclusion};
use super::safe::SafeRead;
use crate::refusal::{Refusal, require};

/// The most proposals that wait for the member's confirmation, and the most messages that wait for
/// their signature. The oldest is dropped first.
const MAX_WAITING: usize = 8;

/// Content of the state file.
#[derive(Clone, Deserialize, PartialEq, Serialize)]
pub(crate) struct Stored {
    pub(crate) state: SharedStake,
    /// The last payment into the Safe that was handed to the member's wallet.
    pub(crate) payment: Option<SharedPayment>,
    /// The messages that were handed to a wallet for signing, newest first.
    drafts: Vec<Draft>,
    /// The step at the last reading, so that the view has one right after a restart.
    pub(super) step: SharedStep,
    /// The head block of the first reading. Unknown executions up to it cause no warning, because a
    /// node that was restored from a backup can't know about them.
    pub(super) first_block: Option<u64>,
    /// How many executions match no known proposal, and the Safe's last used nonce when that count
    /// last rose.
    pub(super) unknown: (usize, u64),
    /// On a private network, only a beacon node knows the deposit contract. It is stored because a
    /// payout must work without a beacon node.
    #[serde(default)]
    pub(crate) deposit_contract: Option<ExecutionAddress>,
    /// The time and the Ethereum transaction of each execution, for display.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) inclusions: Vec<Inclusion>,
}

/// A message that was handed to a wallet for signing.
#[derive(Clone, Deserialize, PartialEq, Serialize)]
struct Draft {
    signer: ExecutionAddress,
    /// `None` for a trial.
    proposal: Option<Proposal>,
}

impl Stored {
    pub(super) fn new(state: SharedStake) -> Self {
        let step = SharedStep::default();
        Self {
            state,
            payment: None,
            drafts: Vec::new(),
            step,
            first_block: None,
            unknown: (0, 0),
            deposit_contract: None,
            inclusions: Vec::new(),
        }
    }
}

#[derive(Clone)]
pub(crate) struct Session {
    pub(crate) cluster: Cluster,
    /// The validator's signed deposits.
    pub(crate) deposits: StakePlan,
    pub(crate) stored: Stored,
    /// The last successful reading.
    pub(crate) reading: Option<Reading>,
    /// Why the last read has failed, or why it lacks the Safe's logs.
    pub(crate) failure: Option<Refusal>,
    /// Whether the beacon chain would accept a forced exit.
    pub(crate) exit: ExitCheck,
    pub(super) head_facts: HeadFacts,
    /// The proposals as they were shown to the member. The confirmation signs one of these, so
    /// rewards that arrive in between don't change what is signed.
    shown: Vec<(SharedAction, Review)>,
}

impl Session {
    pub(super) fn new(cluster: Cluster, deposits: StakePlan, stored: Stored) -> Self {
        Self {
            cluster,
            deposits,
            stored,
            reading: None,
            failure: None,
            exit: ExitCheck::Unconfirmed(None),
            head_facts: HeadFacts::default(),
            shown: Vec::new(),
        }
    }

    pub(crate) const fn state(&self) -> &SharedStake {
        &self.stored.state
    }

    /// The rules at the last reading, even if a later read has failed. Use this for display.
    pub(crate) fn last_rules(&self) -> Option<Rules<'_>> {
        Some(self.state().rules(&self.cluster, self.reading.as_ref()?))
    }

    /// The rules at the last reading, for actions.
    ///
    /// Errors: the last read has failed. A read that only lacks the logs isn't an error here.
    pub(crate) fn rules(&self) -> Result<Rules<'_>, Refusal> {
        match &self.failure {
            None | Some(Refusal::EventsUnread(_)) => {
                self.last_rules().ok_or(Refusal::SafeNotReadYet)
            }
            Some(failure) => Err(failure.clone()),
        }
    }

    /// Combines the rules' review of a proposal with what only the node knows: a failed read,
    /// missing logs, or an exit that the beacon chain would ignore.
    pub(crate) fn check_review(&self, review: Result<Review, Rule>) -> Result<Review, Refusal> {
        match (&self.failure, review) {
            (
                None | Some(Refusal::EventsUnread(_)),
                Ok(exit @ Review { kind: ProposalKind::ForceExit, .. }),
            ) => match &self.exit {
                ExitCheck::Refused(refusal) => Err(refusal.clone()),
                ExitCheck::Accepted | ExitCheck::Unconfirmed(_) => Ok(exit),
            },
            // Money can leave the Safe without its logs. But a deposit, or assigning unknown money
            // to a member, depends on who has paid, and only the logs show that.
            (Some(Refusal::EventsUnread(_)), Ok(review))
                if review.kind != ProposalKind::Deposit && review.assignment.is_empty() =>
            {
                Ok(review)
            }
            // These refusals say more than the missing logs do.
            (
                Some(Refusal::EventsUnread(_)),
                Err(
                    rule @ (Rule::ExecutionNotFinal
                    | Rule::NothingToPayOut
                    | Rule::SettlementNeeded),
                ),
            ) => Err(rule.into()),
            (Some(failure), _) => Err(failure.clone()),
            (None, review) => Ok(review?),
        }
    }

    /// Applies the result of a read. A failure is recorded in `failure`, and the last reading
    /// stays.
    ///
    /// Errors: the read has failed, or the rules reject its reading.
    pub(crate) fn observe(&mut self, read: Result<SafeRead, Refusal>) -> Result<(), Refusal> {
        let outcome = read.and_then(|read| self.apply_reading(read));
        if let Err(refusal) = &outcome {
            self.failure = Some(refusal.clone());
        }
        outcome
    }

    fn apply_reading(&mut self, read: SafeRead) -> Result<(), Refusal> {
        self.stored.state.observe(&self.cluster, &read.reading)?;
        self.stored.first_block.get_or_insert(read.reading.head);
        self.reading = Some(read.reading);
        self.failure = read.logs_error;
        Ok(())
    }

    /// Discards all that execution clients have reported.
    pub(crate) fn without_chain_data(mut self) -> Self {
        self.stored.state.reread_chain();
        self.stored.first_block = None;
        self.stored.inclusions.clear();
        self.head_facts = HeadFacts::default();
        self.reading = None;
        self.failure = None;
        self
    }

    /// Applies the operators' notes, each given with its author's operator number.
    ///
    /// This node's own note is only applied while the state has no trial of its own. That gives a
    /// node that was restored from a backup its trial back.
    pub(crate) fn receive(&mut self, notes: &[(u8, Vec<u8>)]) {
        let has_trial = !self.state().note(&self.cluster).trials.is_empty();
        for (number, body) in notes {
            let author =
                usize::from(*number).checked_sub(1).and_then(|index| self.cluster.nodes.get(index));
            let Some(author) = author else { continue };
            let Some(note) = Note::from_bytes(body) else { continue };
            if has_trial && *author == self.cluster.own_node {
                continue;
            }

            self.stored.state.receive(&self.cluster, *author, &note);
        }
    }

    /// Updates the parts of the stored state that the view needs across readings: the step, the
    /// count of unknown executions, and whether money is missing.
    pub(crate) fn record_progress(&mut self) {
        let (Some(rules), Some(reading)) = (self.last_rules(), &self.reading) else { return };
        let step = match rules.step() {
            Step::Trial => SharedStep::Trial,
            Step::Create => SharedStep::Create,
            Step::Pay => SharedStep::Pay,
            Step::Deposit => SharedStep::Deposit,
            Step::Staking => SharedStep::Staking,
            Step::Exited => SharedStep::Exited,
        };

        let count = rules.accounts().unknown_executions.len();
        let (previous_count, previous_nonce) = self.stored.unknown;
        let nonce =
            if count > previous_count { reading.nonce().saturating_sub(1) } else { previous_nonce };
        self.stored.unknown = (count, nonce);

        // If the beacon nodes don't show the validator, the rules can't tell that it has exited.
        // Don't let the step go backward then.
        let is_unclear = reading.stake == Stake::Unknown
            || (step == SharedStep::Staking && !reading.stake.is_complete());
        self.stored.step = if is_unclear { step.max(self.stored.step) } else { step };
        self.stored.state.update_shortfall(&self.cluster, reading);
    }

    /// Remembers a proposal that the member is about to read, for the call that confirms it.
    pub(crate) fn remember_shown(&mut self, action: &SharedAction, review: Review) {
        self.shown
            .retain(|(shown_action, shown)| (shown_action, shown.hash) != (action, review.hash));
        self.shown.insert(0, (action.clone(), review));
        self.shown.truncate(MAX_WAITING);
    }

    /// The proposal with this hash, as it was shown to the member for this action.
    pub(crate) fn shown(&self, action: &SharedAction, hash: Root) -> Option<&Review> {
        self.shown
            .iter()
            .find(|(shown_action, shown)| (shown_action, shown.hash) == (action, hash))
            .map(|(_, review)| review)
    }

    /// Remembers a message that is handed to `signer`'s wallet. `proposal` is `None` for a trial.
    pub(crate) fn expect_signature(
        &mut self,
        signer: ExecutionAddress,
        proposal: Option<Proposal>,
    ) {
        let draft = Draft { signer, proposal };
        self.stored.drafts.retain(|known| *known != draft);
        self.stored.drafts.insert(0, draft);
        self.stored.drafts.truncate(MAX_WAITING);
    }

    /// Adds a wallet's signature of the message with this hash. The trials of all wallets have the
    /// same hash, so the newest such message decides who the signer is.
    pub(crate) fn add_signature(
        &mut self,
        hash: Root,
        signature: Signature,
    ) -> Result<(), Refusal> {
        let safe = self.state().roster().safe();
        for Draft { signer, proposal } in &self.stored.drafts {
            let message = match proposal {
                Some(proposal) => proposal.transaction(safe, &self.cluster.validator),
                None => SafeTransaction::trial(safe, self.cluster.own_node),
            };
            if message.hash() == hash {
                self.stored.state.add_signature(&self.cluster, &message, *signer, signature)?;
                return Ok(());
            }
        }
        Err(Refusal::UnknownMessage)
    }

    /// Records that the member accepts `wallet` as the replacement for a member's wallet, which may
    /// be their own.
    pub(crate) fn confirm_wallet(
        &mut self,
        wallet: ExecutionAddress,
        replaced: Option<MemberIndex>,
    ) -> Result<(), Refusal> {
        let reading = self.reading.as_ref().ok_or(Refusal::SafeNotReadYet)?;
        self.stored.state.confirm_wallet(&self.cluster, reading, wallet, replaced)?;
        Ok(())
    }

    /// Records how much of the money of unknown origin this member says that they sent.
    pub(crate) fn claim(&mut self, own: Wei) -> Result<(), Refusal> {
        if let Some(failure) = &self.failure {
            return Err(failure.clone());
        }
        let reading = self.reading.as_ref().ok_or(Refusal::SafeNotReadYet)?;
        self.stored.state.record_claim(&self.cluster, reading, own).map_err(|rule| match rule {
            Rule::AssignmentNeeded { wei } => {
                Refusal::Quoted(text!("shared.node.claimTooHigh", amount = wei.format_eth()))
            }
            rule => rule.into(),
        })
    }

    /// This member's payment, if it has been handed out but isn't in a block yet.
    pub(super) fn unseen_payment(&self) -> Option<SharedPayment> {
        let accounts = self.last_rules().map(|rules| rules.accounts().members).unwrap_or_default();
        let is_in_block =
            accounts.iter().any(|account| account.is_own && !account.unfinalized.is_zero());
        if self.state().has_pending_payment() && !is_in_block {
            self.stored.payment.clone()
        } else {
            None
        }
    }

    /// Records what the member or their wallet reports about the payment.
    pub(crate) fn report_payment(&mut self, result: WalletResult) -> Result<(), Refusal> {
        if result == WalletResult::NotSent && self.state().has_pending_payment() {
            require(self.unseen_payment().is_some(), Refusal::AlreadyOnChain)?;
            self.stored.state.abandon_payment();
        }

        if let Some(payment) = &mut self.stored.payment
            && result != WalletResult::Unknown
        {
            payment.result = result;
        }
        Ok(())
    }
}
