//! The last checks before a wallet signs a proposal or sends its execution: the proposal must pass
//! its review, the member must have confirmed what the node can't prove, and an execution needs
//! enough signatures from the Safe's owners.

use std::collections::BTreeMap;

use hearth_types::{ContractCall, ExecutionAddress, MemberIndex, Root, Wei};

use super::{ProposalKind, Review, Rules};
use crate::cluster::Cluster;
use crate::entry::Entry;
use crate::plan::check_wallet;
use crate::pool::SignedProposal;
use crate::proposal::{Action, Proposal};
use crate::refusal::{Refusal, require};
use crate::state::SharedStake;
use crate::transaction::SafeTransaction;

/// What the member has confirmed because their node can't check it.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Confirmations {
    /// The [`Review::assignment`] that the member saw: who is credited with how much of the money
    /// from unknown senders.
    pub assignment: BTreeMap<MemberIndex, Wei>,
    /// For a wallet replacement, the new address as the member got it from that wallet's holder.
    pub new_wallet: Option<ExecutionAddress>,
    /// For a wallet replacement, the member who asked for it. The new wallet gets their share.
    pub replaced: Option<MemberIndex>,
    /// Whether the member has confirmed [`Review::required_checks`].
    pub has_done_required_check: bool,
}

/// A message that the rules allow `signer` to sign.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Signable {
    signer: ExecutionAddress,
    transaction: SafeTransaction,
}

impl Signable {
    pub const fn signer(&self) -> ExecutionAddress {
        self.signer
    }

    pub const fn transaction(&self) -> &SafeTransaction {
        &self.transaction
    }
}

/// A call that executes a fully signed proposal. Any account can send it, and the caller simulates
/// it first.
#[derive(Clone, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub struct Execution {
    pub review: Review,
    pub call: ContractCall,
}

/// A proposal that at least one member has signed, and whose nonce hasn't been used in a finalized
/// block.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OpenProposal {
    pub hash: Root,
    pub kind: ProposalKind,
    /// The proposal with all its signatures. `to_string` gives the text to paste in a chat.
    pub entry: Entry,
    /// The members who have signed, in the plan's order.
    pub signed_by: Vec<MemberIndex>,
    /// How many more signatures the proposal needs.
    pub missing_signatures: usize,
    /// Whether the proposal has been executed in a block that isn't finalized yet.
    pub is_executed: bool,
    pub review: Result<Review, Refusal>,
}

/// The owners' signatures of one proposal.
struct OwnerSignatures {
    /// Concatenated by ascending owner address, as `execTransaction` expects.
    bytes: Vec<u8>,
    /// How many more the Safe's threshold needs.
    missing: usize,
}

impl SharedStake {
    /// The test message that verifies a wallet at this node, either the member's own or a new one.
    /// This doesn't need a reading of the chain.
    pub fn trial(&self, cluster: &Cluster, wallet: ExecutionAddress) -> Result<Signable, Refusal> {
        let safe = self.roster.safe();
        check_wallet(wallet, safe.chain_id).map_err(Refusal::Plan)?;
        self.check_trial(cluster, wallet)?;
        Ok(Signable { signer: wallet, transaction: SafeTransaction::trial(safe, cluster.own_node) })
    }
}

impl Rules<'_> {
    /// The proposals for the Safe's next nonce, and any executed proposal that isn't finalized yet.
    /// Proposals that competed with an executed one are hidden, but reappear if a reorg undoes it.
    pub fn proposals(&self) -> Vec<OpenProposal> {
        let mut open = Vec::new();
        for (hash, signed) in &self.state.pool.proposals {
            let proposal = &signed.proposal;
            let is_executed =
                self.head_ledger.executed_proposals().any(|executed| executed == proposal);
            if !is_executed && proposal.nonce != self.reading.nonce() {
                continue;
            }

            let signers = signed.signatures.keys();
            let mut signed_by =
                Vec::from_iter(signers.filter_map(|signer| self.state.roster.position(*signer)));
            signed_by.sort_unstable();

            open.push(OpenProposal {
                hash: *hash,
                kind: self.kind(&proposal.action),
                entry: signed.entry(),
                signed_by,
                missing_signatures: if is_executed {
                    0
                } else {
                    self.owner_signatures(signed).missing
                },
                is_executed,
                review: self.review(proposal),
            });
        }
        open
    }

    /// This member's wallet, if it can add a signature to a reviewed proposal.
    pub fn signer(&self, review: &Review) -> Result<ExecutionAddress, Refusal> {
        let pool = &self.state.pool;
        let signer = self.state.own_wallet(self.cluster).ok_or(Refusal::OwnWalletUnknown)?;
        require(self.reading.owners().contains(&signer), Refusal::NotMember)?;

        let has_signed = pool
            .proposals
            .get(&review.hash)
            .is_some_and(|signed| signed.signatures.contains_key(&signer));
        require(!has_signed, Refusal::AlreadySigned)?;
        require(pool.is_below_signing_limit(signer, &review.proposal), Refusal::TooManyProposals)?;
        Ok(signer)
    }

    /// Returns the message for this member's wallet to sign, if the proposal passes its review and
    /// the member has confirmed everything necessary. Pass the wallet's signature to
    /// [`SharedStake::add_signature`].
    pub fn sign(
        &self,
        proposal: &Proposal,
        confirmed: &Confirmations,
    ) -> Result<Signable, Refusal> {
        let review = self.review(proposal)?;
        let signer = self.signer(&review)?;

        // The member must have confirmed at least each credited amount. A missing entry is `None`,
        // which compares as less than any amount.
        let is_assignment_confirmed = review
            .assignment
            .iter()
            .all(|(position, wei)| confirmed.assignment.get(position) >= Some(wei));
        require(is_assignment_confirmed, Refusal::AssignmentUnconfirmed)?;
        require(
            review.required_checks.is_empty() || confirmed.has_done_required_check,
            Refusal::RequiredCheckUnconfirmed,
        )?;

        if let Action::ReplaceWallet { old, new, .. } = proposal.action {
            require(confirmed.new_wallet == Some(new), Refusal::NewWalletUnconfirmed)?;
            let named = confirmed.replaced.and_then(|position| self.state.roster.wallet(position));
            require(named == Some(old), Refusal::OtherMemberReplaced)?;
        }

        let transaction = proposal.transaction(self.state.roster.safe(), &self.cluster.validator);
        Ok(Signable { signer, transaction })
    }

    /// Builds the call that executes the proposal with this hash, if it still passes its review and
    /// has enough signatures.
    pub fn execute(&self, hash: Root) -> Result<Execution, Refusal> {
        let signed = self.state.pool.proposals.get(&hash).ok_or(Refusal::UnknownProposal)?;
        let review = self.review(&signed.proposal)?;
        require(review.hash == hash, Refusal::PlanMismatch)?;

        let OwnerSignatures { bytes: signatures, missing } = self.owner_signatures(signed);
        require(missing == 0, Refusal::SignaturesMissing { count: missing })?;

        let safe = self.state.roster.safe();
        let data =
            signed.proposal.transaction(safe, &self.cluster.validator).execution_data(&signatures);
        let value_wei = signed.proposal.action.executor_wei();
        Ok(Execution {
            review,
            call: ContractCall { from: None, to: safe.address, value_wei, data },
        })
    }

    /// Selects the signatures for an execution. This uses the owners and threshold on the chain
    /// rather than the plan's, because a Safe that has been changed can still pay out.
    fn owner_signatures(&self, signed: &SignedProposal) -> OwnerSignatures {
        let safe = self.reading.safe.contract.as_ref();
        let on_chain = safe.and_then(|safe| usize::try_from(safe.threshold).ok());
        let threshold = on_chain.unwrap_or(self.state.plan().threshold().into());

        let signatures: Vec<_> = signed
            .signatures
            .iter()
            .filter(|(signer, _)| self.reading.owners().contains(signer))
            .take(threshold)
            .map(|(_, signature)| *signature.as_bytes())
            .collect();
        OwnerSignatures { bytes: signatures.concat(), missing: threshold - signatures.len() }
    }
}
