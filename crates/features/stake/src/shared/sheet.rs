//! Builds the confirmation (the `sheet`) that a member of a shared stake reads before their wallet
//! opens, and then the transaction or message for that wallet.
//!
//! The first reply to an action has the confirmation and a hash that identifies it. The second
//! reply adds the transaction or the message.
//!
//! A *proposal* is a Safe transaction that needs the members' signatures, and a [`Review`] is a
//! proposal that the rules have accepted. A member's *reserve* is a second Safe that holds their
//! money when it can't go to their wallet, and a *release* pays it out.

use hearth_api::shared_stake::{
    PrepareSharedReply, SharedMember, SharedQuestion, rounded_transfer,
};
use hearth_api::sheet::{SheetParty, TransactionSheet};
use hearth_api::wallet::{DataPart, SafeMessage, Transaction};
use hearth_shared_stake::{
    Action, FIRST_DEPOSIT, Payment, ProposalKind, Recipient, RefundScope, RequiredCheck, Review,
    Signable,
};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ContractCall, ExecutionAddress, MemberIndex, Root, Wei};

use super::api_forms::{api_transfer, display_name};
use super::exit_check::ExitCheck;
use super::session::Session;
use crate::confirmation_hash::{ConfirmationHasher, Domain};
use crate::deposit::abbreviate_address;

/// How much money a proposal moves. `None` for the kinds that have no fixed amount.
fn amount_of(action: &Action) -> Option<Wei> {
    match action {
        Action::Deposit { amount } => Some(Wei::from_gwei(*amount)),
        Action::Distribute { transfers } => {
            transfers.iter().map(|transfer| transfer.wei).reduce(Wei::saturating_add)
        }
        Action::Release { transfer, .. } => Some(transfer.wei),
        Action::ForceExit { .. } | Action::ReplaceWallet { .. } | Action::Cancel => None,
    }
}

/// Deposits are shown exactly, and other amounts are rounded.
fn amount_in_title(action: &Action) -> String {
    let wei = amount_of(action).unwrap_or_default();
    if matches!(action, Action::Deposit { .. }) { wei.format_eth() } else { rounded_transfer(wei) }
}

/// The title of a proposal in a list.
pub(super) fn title(kind: ProposalKind, action: &Action) -> String {
    let amount = amount_in_title(action);
    match kind {
        ProposalKind::Deposit => text!("shared.title.deposit", amount),
        ProposalKind::Refund(RefundScope::All) => text!("shared.title.refund", amount),
        ProposalKind::Refund(RefundScope::Excess) => text!("shared.title.excess", amount),
        ProposalKind::Payout => text!("shared.title.payout", amount),
        ProposalKind::Settlement => text!("shared.title.settlement", amount),
        ProposalKind::ForceExit => text!("shared.title.exit"),
        ProposalKind::ReplaceWallet => text!("shared.title.replace"),
        ProposalKind::Release => text!("shared.title.release", amount),
        ProposalKind::Cancel => text!("shared.title.cancel"),
    }
}

fn party(name: String, address: ExecutionAddress) -> SheetParty {
    SheetParty { name, address: Some(checksum_address(&address)) }
}

/// A first reply with only the confirmation and its hash.
fn reply(sheet: TransactionSheet, hash: Root) -> PrepareSharedReply {
    PrepareSharedReply {
        sheet,
        transfers: Vec::new(),
        asks: None,
        proposal: None,
        domain_hash: None,
        message_hash: None,
        hash,
        transaction: None,
        message: None,
        fee_wei: None,
    }
}

/// Whether the signer's one question is about the assignment in a refund. Otherwise it's a general
/// check. Either way, it covers everything that they have to confirm.
pub(crate) fn asks_for_assignment(review: &Review) -> bool {
    matches!(review.kind, ProposalKind::Refund(_)) && !review.assignment.is_empty()
}

/// Builds the confirmation for each action of a member.
pub(crate) struct ConfirmationBuilder<'a> {
    pub(crate) session: &'a Session,
    pub(crate) members: Vec<SharedMember>,
}

impl ConfirmationBuilder<'_> {
    fn safe(&self) -> SheetParty {
        party(text!("shared.party.safe"), self.session.state().plan().safe())
    }

    pub(crate) fn name(&self, position: MemberIndex) -> String {
        self.members.get(position.as_usize()).map(display_name).unwrap_or_default()
    }

    /// The confirmation of a trial: the test signature that proves that a wallet works.
    pub(crate) fn trial(&self, trial: &Signable) -> PrepareSharedReply {
        let wallet = SheetParty::wallet(Some(checksum_address(&trial.signer())));
        let sheet = TransactionSheet {
            duration: text!("shared.duration.atOnce"),
            background: vec![text!("shared.background.hardware")],
            ..TransactionSheet::new(
                text!("shared.title.trial"),
                text!("shared.effect.trial"),
                wallet,
                self.safe(),
            )
        };

        let message = trial.transaction();
        PrepareSharedReply {
            domain_hash: Some(message.domain_hash()),
            message_hash: Some(message.message_hash()),
            ..reply(sheet, message.hash())
        }
    }

    /// The confirmation for creating the Safe or, if `reserve` names a member, that member's
    /// reserve.
    pub(crate) fn creation(
        &self,
        call: &ContractCall,
        reserve: Option<MemberIndex>,
    ) -> PrepareSharedReply {
        let safe = checksum_address(&self.session.state().plan().safe());
        let (title, effect) = match reserve {
            None => (text!("shared.title.create"), text!("shared.effect.create", safe)),
            Some(position) => (
                text!("shared.title.reserve"),
                text!("shared.effect.reserve", name = self.name(position)),
            ),
        };

        let factory = party(text!("shared.party.factory"), call.to);
        let mut sheet = TransactionSheet::new(title, effect, SheetParty::wallet(None), factory);
        sheet.background.push(text!("shared.background.anyAccount"));
        reply(sheet, ConfirmationHasher::new(Domain::SafeCreation).field(call).finish())
    }

    /// The confirmation of this member's payment into the Safe.
    pub(crate) fn payment(&self, payment: &Payment) -> PrepareSharedReply {
        let state = self.session.state();
        let wei = payment.wei();
        let wallet = SheetParty::wallet(Some(checksum_address(&payment.wallet())));
        let title = text!("shared.title.pay", amount = wei.format_eth());
        let sheet = TransactionSheet {
            amount: Some(wei.format_eth()),
            permanent: true,
            warnings: vec![state.plan().risk_warning()],
            background: vec![text!("shared.background.ownWallet"), text!("stake.warning.izar")],
            ..TransactionSheet::new(title, text!("shared.effect.pay"), wallet, self.safe())
        };

        let to = state.plan().safe();
        let row = |position| {
            api_transfer(Recipient { position, to, wei, is_reserve: false }, &self.members)
        };
        let transfers = Vec::from_iter(state.roster().position(payment.wallet()).map(row));

        let hash = ConfirmationHasher::new(Domain::SafePayment)
            .field(payment)
            .field(&state.roster().safe())
            .finish();
        PrepareSharedReply {
            transfers,
            asks: payment
                .required_check()
                .map(|check| SharedQuestion::Doubt { text: check.to_string() }),
            ..reply(sheet, hash)
        }
    }

    /// The confirmation for signing a proposal.
    pub(crate) fn signature(&self, review: &Review) -> PrepareSharedReply {
        let title = review.kind.approval_title(&amount_in_title(&review.proposal.action));
        let mut reply = self.describe_proposal(review, title);
        let threshold = self.session.state().plan().threshold();
        reply.sheet.duration = text!("shared.duration.signed", threshold);
        reply.sheet.background.push(text!("shared.background.signature"));
        reply.sheet.background.push(text!("shared.background.hardware"));
        if matches!(review.proposal.action, Action::Distribute { .. }) {
            reply.sheet.background.push(text!("shared.background.delegatecall"));
        }

        reply.domain_hash = Some(review.domain_hash);
        reply.message_hash = Some(review.message_hash);

        reply.asks = self.question(review);
        if let Action::ReplaceWallet { old, .. } = &review.proposal.action {
            reply
                .sheet
                .warnings
                .push(text!("shared.caution.oldWallet", old = checksum_address(old)));
            reply.asks = Some(SharedQuestion::Wallet { text: text!("shared.question.wallet") });
        }
        reply
    }

    /// Everything that the signer has to check personally, as one question.
    fn question(&self, review: &Review) -> Option<SharedQuestion> {
        let mut sentences = Vec::new();
        for (position, wei) in &review.assignment {
            let name = self.name_and_wallet(*position);
            sentences.push(text!("shared.question.credited", name, amount = wei.format_eth()));
        }
        if asks_for_assignment(review) {
            sentences.push(text!("shared.question.assignment"));
        } else if !review.assignment.is_empty() {
            sentences.push(text!("shared.doubt.contributions"));
        }
        if review.required_checks.contains(&RequiredCheck::Amounts) {
            sentences.extend(self.amounts_by_name(review));
        }
        sentences.extend(review.required_checks.iter().map(ToString::to_string));
        if review.kind == ProposalKind::Settlement {
            sentences.push(text!("shared.question.settlement"));
        }

        let text = sentences.join(" ");
        if text.is_empty() {
            None
        } else if asks_for_assignment(review) {
            Some(SharedQuestion::Assignment { text })
        } else {
            Some(SharedQuestion::Doubt { text })
        }
    }

    /// A sentence for each member, including those who get nothing.
    fn amounts_by_name(&self, review: &Review) -> Vec<String> {
        let mut sentences = Vec::new();
        for position in self.session.state().plan().positions() {
            let recipient = review.recipients.iter().find(|it| it.position == position);
            let amount = recipient.map_or(Wei::ZERO, |it| it.wei).format_eth();
            let name = self.name_and_wallet(position);
            sentences.push(text!("shared.question.gets", name, amount));
        }
        sentences
    }

    /// Members choose their own names, so a question about their money shows their wallet too.
    fn name_and_wallet(&self, position: MemberIndex) -> String {
        match self.members.get(position.as_usize()) {
            Some(SharedMember { name: Some(name), wallet, .. }) => format!("{name} ({wallet})"),
            Some(member) => member.wallet.clone(),
            None => String::new(),
        }
    }

    /// The confirmation for sending a fully signed proposal to the chain.
    pub(crate) fn execution(&self, review: &Review) -> PrepareSharedReply {
        let mut reply = self.describe_proposal(review, review.kind.sending_title());
        reply.sheet.background.push(text!("shared.background.anyAccount"));
        reply.sheet.warnings.extend(review.required_checks.iter().map(ToString::to_string));
        if review.kind == ProposalKind::ForceExit {
            reply.sheet.duration = text!("sheet.unknownQueue");
        }
        reply
    }

    /// The parts of a proposal's confirmation that are the same for signing and for executing it.
    fn describe_proposal(&self, review: &Review, title: String) -> PrepareSharedReply {
        let action = &review.proposal.action;
        let mut warnings = Vec::from_iter(review.warnings.iter().map(ToString::to_string));
        if review.kind == ProposalKind::ForceExit
            && let ExitCheck::Unconfirmed(reason) = &self.session.exit
        {
            warnings.push(text!("shared.caution.exitUnconfirmed"));
            warnings.extend(reason.as_ref().map(ToString::to_string));
        }

        // As drafted, the Izar fork would end distributed validators. Each member has read that
        // before contributing.
        let mut background = Vec::new();
        if matches!(action, Action::Deposit { amount } if *amount == FIRST_DEPOSIT) {
            background.push(text!("stake.warning.izar"));
        }

        let (from, to) = self.parties(review);
        let sheet = TransactionSheet {
            // This is the exact amount, which the command line shows for comparing with a wallet.
            // The app replaces it with a rounded one.
            amount: match action {
                Action::ForceExit { .. } => Some(text!("sheet.wholeBalance")),
                _ => amount_of(action).map(Wei::format_eth),
            },
            permanent: review.kind != ProposalKind::Cancel,
            warnings,
            background,
            ..TransactionSheet::new(title, self.effect(review), from, to)
        };
        PrepareSharedReply {
            transfers: review
                .recipients
                .iter()
                .map(|recipient| api_transfer(*recipient, &self.members))
                .collect(),
            // A proposal serializes to a single string.
            proposal: serde_json::json!(review.proposal).as_str().map(str::to_owned),
            ..reply(sheet, review.hash)
        }
    }

    /// Where a proposal's money or authority comes from, and where it goes.
    fn parties(&self, review: &Review) -> (SheetParty, SheetParty) {
        let named = |name| SheetParty { name, address: None };
        match review.proposal.action {
            Action::Deposit { .. } => {
                let contract = self.session.cluster.validator.deposit_contract;
                (self.safe(), party(text!("sheet.depositContract"), contract))
            }
            Action::Distribute { .. } => (self.safe(), named(text!("shared.party.members"))),
            Action::ForceExit { .. } => (named(text!("shared.party.validator")), self.safe()),
            // The new address is abbreviated, because each signer must get it from the member who
            // owns it instead of copying it from here.
            Action::ReplaceWallet { old, new, .. } => {
                let address = Some(abbreviate_address(&checksum_address(&new)));
                (
                    party(text!("shared.party.old"), old),
                    SheetParty { name: text!("shared.party.new"), address },
                )
            }
            Action::Release { reserve, transfer } => (
                party(text!("shared.party.reserve"), reserve),
                party(self.name_of_wallet(transfer.to), transfer.to),
            ),
            Action::Cancel => (self.safe(), self.safe()),
        }
    }

    fn name_of_wallet(&self, wallet: ExecutionAddress) -> String {
        self.session
            .state()
            .roster()
            .position(wallet)
            .map(|position| self.name(position))
            .unwrap_or_default()
    }

    fn effect(&self, review: &Review) -> String {
        let roster = self.session.state().roster();
        match (&review.proposal.action, review.kind) {
            (Action::Deposit { amount }, _) if *amount == FIRST_DEPOSIT => {
                text!("shared.effect.first")
            }
            (Action::Deposit { .. }, _) => text!("shared.effect.rest"),
            (Action::Distribute { .. }, ProposalKind::Refund(RefundScope::All)) => {
                text!("shared.effect.refund")
            }
            (Action::Distribute { .. }, ProposalKind::Refund(RefundScope::Excess)) => {
                text!("shared.effect.excess")
            }
            (Action::Distribute { .. }, ProposalKind::Settlement) => {
                text!("shared.effect.settlement")
            }
            (Action::Distribute { transfers }, _) if roster.is_proportional(transfers) => {
                text!("shared.effect.payout")
            }
            (Action::Distribute { .. }, _) => text!("shared.effect.uneven"),
            (Action::ForceExit { fee_wei }, _) => {
                text!("shared.effect.exit", fee = fee_wei.format_eth())
            }
            (Action::ReplaceWallet { old, .. }, _) => {
                text!("shared.effect.replace", name = self.name_of_wallet(*old))
            }
            (Action::Release { .. }, _) => text!("shared.effect.release"),
            (Action::Cancel, _) => text!("shared.effect.cancel"),
        }
    }

    /// Turns the first reply into the second, by adding the transaction.
    pub(crate) fn with_call(
        &self,
        first: PrepareSharedReply,
        call: &ContractCall,
    ) -> PrepareSharedReply {
        // The first 4 bytes select the function. A plain payment has no data.
        let mut parts = Vec::new();
        if let Some((function, arguments)) = call.data.split_at_checked(4) {
            parts.push(DataPart {
                digits: hex::encode(function),
                meaning: text!("shared.data.function"),
            });
            parts.push(DataPart {
                digits: hex::encode(arguments),
                meaning: text!("shared.data.arguments"),
            });
        }

        let transaction = Transaction {
            title: first.sheet.title.clone(),
            chain_id: self.session.state().roster().safe().chain_id,
            from: call.from.as_ref().map(checksum_address),
            to: checksum_address(&call.to),
            value_wei: call.value_wei,
            parts,
            ..Transaction::default()
        };
        PrepareSharedReply { transaction: Some(transaction), ..first }
    }
}

/// Turns the first reply into the second, by adding the message to sign.
pub(crate) fn with_message(first: PrepareSharedReply, signable: &Signable) -> PrepareSharedReply {
    let transaction = signable.transaction();
    let message = SafeMessage {
        title: first.sheet.title.clone(),
        chain_id: transaction.safe.chain_id,
        safe: checksum_address(&transaction.safe.address),
        signer: checksum_address(&signable.signer()),
        to: checksum_address(&transaction.to),
        value_wei: transaction.value_wei,
        data: format!("0x{}", hex::encode(&transaction.data)),
        operation: transaction.operation.number(),
        nonce: transaction.nonce.to_string(),
    };
    PrepareSharedReply { message: Some(message), ..first }
}
