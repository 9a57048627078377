//! Checks and explains a member's action on a shared stake (a validator that the operators fund
//! through a Safe), and hands it to their wallet.
//!
//! The client calls twice. The first reply has the confirmation and its hash. The second call sends
//! that hash back as `seen`, and gets the transaction or the message to sign. Both calls make all
//! checks.
//!
//! A *proposal* is a Safe transaction that needs the members' signatures, and a [`Review`] is a
//! proposal that the rules have accepted. A member's *reserve* is a second Safe that holds their
//! money when it can't go to their wallet. An *assignment* says which member sent money whose
//! origin the node doesn't know. `confirmations.doubt` says that the member has made the
//! `RequiredCheck`: a manual check of something that the node can't prove.

use std::collections::BTreeMap;

use hearth_api::error::UiError;
use hearth_api::shared_stake::{
    PrepareSharedReply, PrepareSharedRequest, SharedAction, SharedAssignment, SharedIntent,
    SharedPayment,
};
use hearth_api::wallet::{MIN_REQUEST_WEI, WalletResult};
use hearth_home::clock;
use hearth_shared_stake::{
    Action, Confirmations, Execution, FIRST_DEPOSIT, MAX_EXIT_FEE, RefundScope, Refusal as Rule,
    Request, Review,
};
use hearth_text::listed;
use hearth_types::{ContractCall, MemberIndex, Root, Wei};

use super::change::parse_wallet;
use super::{Host, SharedStakeHandle, StakeService};
use crate::refusal::Refusal;
use crate::service::verdict::DepositSource;
use crate::shared::safe::SafeReader;
use crate::shared::session::Session;
use crate::shared::sheet::{ConfirmationBuilder, asks_for_assignment, with_message};
use crate::shared::validator::Freshness;
use crate::transaction::request_value;

type Prepared = Result<PrepareSharedReply, Refusal>;

/// One call of the command.
struct ActionCall<'a, H> {
    service: &'a StakeService<H>,
    shared: &'a SharedStakeHandle,
    command: &'a PrepareSharedRequest,
}

impl<H: Host> StakeService<H> {
    /// Explains an action. If `seen` has the hash of that explanation, also returns the transaction
    /// or message for the wallet.
    pub async fn prepare_action(
        &self,
        request: PrepareSharedRequest,
    ) -> Result<PrepareSharedReply, UiError> {
        let shared =
            self.select_shared_stake(request.cluster, SharedStakeHandle::is_shared).await?;
        let call = ActionCall { service: self, shared: &shared, command: &request };
        Ok(match &request.action {
            SharedAction::Trial { wallet } => call.trial(wallet.as_deref()).await,
            SharedAction::Create { reserve } => call.create(*reserve).await,
            SharedAction::Pay => call.pay().await,
            SharedAction::Propose { proposal } => Box::pin(call.propose(proposal)).await,
            SharedAction::Sign { hash } => Box::pin(call.sign(*hash)).await,
            SharedAction::Execute { hash } => Box::pin(call.execute(*hash)).await,
        }?)
    }
}

impl<H: Host> ActionCall<'_, H> {
    /// Reads the validator and the Safe as freshly as a movement of money requires.
    async fn read_chain(&self) -> Result<(Session, SafeReader), Refusal> {
        self.service.refresh(self.shared, Freshness::Check).await
    }

    fn confirmation_builder<'a>(&self, session: &'a Session) -> ConfirmationBuilder<'a> {
        ConfirmationBuilder {
            session,
            members: session.members(&self.service.operator_names(self.shared)),
        }
    }

    /// Whether this is the second call, which confirms `reply`.
    ///
    /// Errors: the explanation has changed since the first call.
    fn is_confirmed(&self, reply: &PrepareSharedReply) -> Result<bool, Refusal> {
        match self.command.seen {
            None => Ok(false),
            Some(seen) if seen == reply.hash => Ok(true),
            Some(_) => Err(Refusal::ChangedSinceShown),
        }
    }

    async fn update_session(&self, change: impl FnOnce(&mut Session)) -> Result<(), Refusal> {
        let change = |session: &mut Session| {
            change(session);
            Ok(())
        };
        self.service.update(self.shared, change).await.map(drop)
    }

    /// Prepares a trial: a test signature that proves that a wallet can sign for the Safe, before
    /// any money moves.
    async fn trial(&self, wallet: Option<&str>) -> Prepared {
        let session = self.service.session(self.shared).await?;
        let wallet = match wallet {
            Some(address) => parse_wallet(address, &session)?,
            None => session.state().own_wallet(&session.cluster).ok_or(Rule::OwnWalletUnknown)?,
        };
        let trial = session.state().trial(&session.cluster, wallet)?;
        let reply = self.confirmation_builder(&session).trial(&trial);
        if !self.is_confirmed(&reply)? {
            return Ok(reply);
        }

        self.update_session(|session| session.expect_signature(wallet, None)).await?;
        Ok(with_message(reply, &trial))
    }

    /// Prepares the creation of the Safe or, if `reserve` names a member, of that member's reserve.
    async fn create(&self, reserve: Option<MemberIndex>) -> Prepared {
        let (session, reader) = self.service.refresh(self.shared, Freshness::Watch).await?;
        let call = session.rules()?.create(reserve)?;
        let sheets = self.confirmation_builder(&session);
        let mut reply = sheets.creation(&call, reserve);
        reply.fee_wei = self.network_fee(&session, &reader, &call).await;
        Ok(if self.is_confirmed(&reply)? { sheets.with_call(reply, &call) } else { reply })
    }

    /// Prepares this member's payment into the Safe. The rules decide while the state is locked, so
    /// only one of two simultaneous calls gets the payment.
    async fn pay(&self) -> Prepared {
        let deposit_warnings = Box::pin(self.deposit_warnings()).await?;
        let (session, reader) = self.read_chain().await?;
        let fee_wei = self.payment_fee(&session, &reader).await;
        let begin = |session: &mut Session| {
            let rules = session.rules()?;
            let payment = rules.verify()?.payment()?;
            let mut reply = self.confirmation_builder(session).payment(&payment);
            reply.fee_wei = fee_wei;
            reply.sheet.warnings.extend(deposit_warnings);
            reply.sheet.warnings.extend(rules.funding_warning().map(|warning| warning.to_string()));
            if !self.is_confirmed(&reply)? {
                return Ok(reply);
            }

            let amount_wei = payment.wei();
            let call =
                session.stored.state.begin_payment(payment, self.command.confirmations.doubt)?;
            session.stored.payment = Some(SharedPayment {
                amount_wei,
                at_ms: clock::now().get(),
                result: WalletResult::Unknown,
            });
            Ok(self.confirmation_builder(session).with_call(reply, &call))
        };

        let updated = self.service.update(self.shared, begin).await?;
        // A payment that isn't on disk is never handed out, so it must not count as begun.
        if updated.write_result.is_err() && updated.value.transaction.is_some() {
            self.update_session(|session| session.stored.state.abandon_payment()).await?;
        }
        updated.write_result.map(|()| updated.value)
    }

    /// Builds a new proposal, and prepares this member's signature of it.
    async fn propose(&self, intent: &SharedIntent) -> Prepared {
        let (session, reader) = self.read_chain().await?;
        // The second call uses the proposal that the member has read, even if rewards have arrived
        // since.
        if let Some(shown) = self.shown_review(&session) {
            let review = session.check_review(session.rules()?.review(&shown.proposal))?;
            return self.prepare_signature(&session, &reader, review).await;
        }

        let mut terms = to_proposal_request(intent, &session, &reader).await?;
        let review = session.check_review(session.rules()?.propose(&terms))?;

        // The first review only serves to find wallets that reject ETH. Those members are paid
        // through their reserves, so the proposal is built once more.
        if let Request::Refund { reserved, .. }
        | Request::Payout { reserved }
        | Request::Settlement { reserved, .. } = &mut terms
        {
            let safe = session.state().plan().safe();
            reserved.extend(reader.find_rejecting_members(safe, &review.recipients).await?);
        }
        let review = session.rules()?.propose(&terms)?;
        self.prepare_signature(&session, &reader, review).await
    }

    /// Prepares this member's signature of an existing proposal.
    async fn sign(&self, hash: Root) -> Prepared {
        let (session, reader) = self.read_chain().await?;
        let entry = session.state().entry(hash).ok_or(Rule::UnknownProposal)?;
        let review = session.check_review(session.rules()?.review(&entry.proposal))?;
        self.prepare_signature(&session, &reader, review).await
    }

    /// On the second call, the proposal as the first call showed it to the member.
    fn shown_review<'a>(&self, session: &'a Session) -> Option<&'a Review> {
        session.shown(&self.command.action, self.command.seen?)
    }

    /// Explains a proposal and, on the second call, returns the message that signs it.
    async fn prepare_signature(
        &self,
        session: &Session,
        reader: &SafeReader,
        review: Review,
    ) -> Prepared {
        let PrepareSharedRequest { action, confirmations, .. } = self.command;
        // Refuses unless this member can add a signature.
        session.rules()?.signer(&review)?;
        let mut reply = self.confirmation_builder(session).signature(&review);
        reply.sheet.warnings.extend(self.check_deposit(session, &review).await?);

        // A wallet that rejects ETH only causes a warning. Its code can change at any time, so it
        // must not be able to prevent a signature.
        match self.find_rejecting_wallets(session, reader, &review).await {
            Ok(None) => {}
            Ok(Some(refusal)) | Err(refusal) => reply.sheet.warnings.push(refusal.to_string()),
        }

        // A member who signs a wallet replacement must enter the new wallet and whose it is. The
        // proposer has already done so in their command, and isn't asked again.
        let mut new_wallet = confirmations.wallet.as_ref();
        let mut replaced = confirmations.replaced;
        if let SharedAction::Propose {
            proposal: SharedIntent::ReplaceWallet { wallet, position },
        } = action
        {
            replaced = Some(*position);
            new_wallet = Some(wallet);
            reply.asks = None;
        }

        if !self.is_confirmed(&reply)? {
            self.update_session(|session| session.remember_shown(action, review)).await?;
            return Ok(reply);
        }

        let is_answered = if asks_for_assignment(&review) {
            confirmations.assignment
        } else {
            confirmations.doubt
        };
        // The member can only confirm the assignment that they were shown.
        let assignment = match self.shown_review(session) {
            Some(shown)
                if (shown.kind, &shown.required_checks)
                    != (review.kind, &review.required_checks) =>
            {
                return Err(Refusal::ChangedSinceShown);
            }
            Some(shown) if is_answered => shown.assignment.clone(),
            _ => BTreeMap::new(),
        };
        let new_wallet = new_wallet.map(|address| parse_wallet(address, session)).transpose()?;
        let confirmed = Confirmations {
            assignment,
            new_wallet,
            replaced,
            has_done_required_check: is_answered,
        };

        let message = session.rules()?.sign(&review.proposal, &confirmed)?;
        self.update_session(|session| {
            session.expect_signature(message.signer(), Some(review.proposal))
        })
        .await?;
        Ok(with_message(reply, &message))
    }

    /// Prepares the transaction that executes a fully signed proposal, if it succeeds in a
    /// simulation.
    async fn execute(&self, hash: Root) -> Prepared {
        let (session, reader) = self.read_chain().await?;
        let Execution { review, call, .. } = session.rules()?.execute(hash)?;
        let review = session.check_review(Ok(review))?;

        // The simulation needs a sender that can afford the call's value. The deposit contract is
        // the fallback if no member's wallet can.
        let mut senders = session.state().roster().wallets();
        senders.push(session.cluster.validator.deposit_contract);
        if !reader.simulate_execution(&call, &senders).await? {
            let rejection = self.find_rejecting_wallets(&session, &reader, &review).await?;
            return Err(rejection.unwrap_or(Refusal::ExecutionFails));
        }

        let sheets = self.confirmation_builder(&session);
        let mut reply = sheets.execution(&review);
        reply.sheet.warnings.extend(self.check_deposit(&session, &review).await?);
        reply.fee_wei = self.network_fee(&session, &reader, &call).await;
        Ok(if self.is_confirmed(&reply)? { sheets.with_call(reply, &call) } else { reply })
    }

    /// Estimates the fee for sending a call from this member's wallet. Returns `None` on the second
    /// call, because only the first reply is shown.
    async fn network_fee(
        &self,
        session: &Session,
        reader: &SafeReader,
        call: &ContractCall,
    ) -> Option<Wei> {
        if self.command.seen.is_some() {
            return None;
        }

        let from = session.state().own_wallet(&session.cluster);
        Box::pin(reader.network_fee(&ContractCall { from, ..call.clone() })).await
    }

    async fn payment_fee(&self, session: &Session, reader: &SafeReader) -> Option<Wei> {
        let value_wei = session.due_payment().ok()?;
        let call = ContractCall {
            from: None,
            to: session.state().plan().safe(),
            value_wei,
            data: Vec::new(),
        };
        self.network_fee(session, reader, &call).await
    }

    /// Simulates a proposal's transfers. If any wallets reject them, returns a refusal that names
    /// those members as `Ok(Some(_))`. `Err` means that the simulation itself has failed.
    async fn find_rejecting_wallets(
        &self,
        session: &Session,
        reader: &SafeReader,
        review: &Review,
    ) -> Result<Option<Refusal>, Refusal> {
        let from = match review.proposal.action {
            Action::Release { reserve, .. } => reserve,
            _ => session.state().plan().safe(),
        };
        let sheets = self.confirmation_builder(session);

        let positions = reader.find_rejecting_members(from, &review.recipients).await?;
        let names = Vec::from_iter(positions.into_iter().map(|position| sheets.name(position)));
        if names.is_empty() {
            return Ok(None);
        }
        Ok(Some(Refusal::WalletRejects { names: listed(&names) }))
    }

    /// What a member should know about the later deposit before they pay toward it. Returns nothing
    /// on the second call, because only the first reply is shown.
    async fn deposit_warnings(&self) -> Result<Vec<String>, Refusal> {
        if self.command.seen.is_some() {
            return Ok(Vec::new());
        }

        let Session { cluster, deposits, .. } = self.service.session(self.shared).await?;
        let mut warnings = self.service.fork_warnings(self.shared.id, &deposits).await;
        let clusters = self.service.clusters().await;
        warnings.extend(clusters.signed_exit_warnings(&[cluster.validator.pubkey]));
        Ok(warnings)
    }

    /// If the proposal is a deposit, runs the same checks as for any other deposit, and returns
    /// their warnings.
    async fn check_deposit(
        &self,
        session: &Session,
        review: &Review,
    ) -> Result<Vec<String>, Refusal> {
        let Action::Deposit { amount } = review.proposal.action else { return Ok(Vec::new()) };
        let service = self.service;
        let book = service.load_book(&mut *service.memory.lock().await).await;
        let book = book.map_err(|error| Refusal::Quoted(error.remedy))?;

        let source = DepositSource::Cluster(self.shared.id, session.deposits.clone());
        let clusters = service.clusters().await;
        let overrides = &self.command.overrides;
        let verdict =
            Box::pin(service.run_deposit_checks(&source, None, &clusters, &book, overrides))
                .await
                .verdict;

        let contract = session.cluster.validator.deposit_contract;
        verdict.check_safe_deposit(
            session.state().roster().safe(),
            contract,
            amount > FIRST_DEPOSIT,
        )
    }
}

/// Converts what the member asked for into the rules' `Request`, from which they build a proposal.
async fn to_proposal_request(
    intent: &SharedIntent,
    session: &Session,
    reader: &SafeReader,
) -> Result<Request, Refusal> {
    Ok(match intent {
        SharedIntent::Deposit => Request::Deposit,
        SharedIntent::Refund { only_excess, assignment, reserved } => Request::Refund {
            scope: if *only_excess { RefundScope::Excess } else { RefundScope::All },
            assignment: sum_by_member(assignment),
            reserved: reserved.clone(),
        },
        SharedIntent::Payout { reserved } => Request::Payout { reserved: reserved.clone() },
        SharedIntent::Settlement { amounts, reserved } => {
            Request::Settlement { amounts: sum_by_member(amounts), reserved: reserved.clone() }
        }
        SharedIntent::ForceExit => {
            let fee_wei = match reader.exit_fee().await {
                // Add a margin for a rising fee, up to the limit, but never offer less than the
                // fee.
                Some(fee) => request_value(fee).unwrap_or(fee).min(MAX_EXIT_FEE).max(fee),
                None => MIN_REQUEST_WEI,
            };
            Request::ForceExit { fee_wei }
        }
        SharedIntent::ReplaceWallet { position, wallet } => {
            Request::ReplaceWallet { position: *position, new: parse_wallet(wallet, session)? }
        }
        SharedIntent::Release { position } => Request::Release { position: *position },
        SharedIntent::Cancel => Request::Cancel,
    })
}

fn sum_by_member(assignments: &[SharedAssignment]) -> BTreeMap<MemberIndex, Wei> {
    let mut sums = BTreeMap::new();
    for assignment in assignments {
        let sum = sums.entry(assignment.position).or_insert(Wei::ZERO);
        *sum = sum.saturating_add(assignment.amount_wei);
    }
    sums
}
