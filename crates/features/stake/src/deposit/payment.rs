//! Turns the result of the deposit checks (the verdict) into a payment: a transaction for a wallet,
//! or a deposit file.
//!
//! No check of the chain can show that the withdrawal address belongs to the payer. So the payer
//! has to prove it, either by sending the deposit from that address or by pasting the address. For
//! a planned deposit they can also waive the proof, and without a plan only sending from the
//! address counts. A *manager* is an Obol Validator Manager, a contract that must receive the
//! deposits of its validators itself.

use hearth_api::deposit::{DepositFile, DepositReply};
use hearth_api::payment::{AddressProof, FileReceiver, PreparedFile};
use hearth_api::sheet::SheetParty;
use hearth_text::text;
use hearth_types::typed::{PayeeAddress, checksum_address};
use hearth_types::{ExecutionAddress, Root};

use super::due::DepositBatch;
use super::{DueDeposit, PaymentVerdict};
use crate::book::Book;
use crate::confirmation_hash::{ConfirmationHasher, Domain, HashFields};
use crate::controller::{Controller, SenderForm};
use crate::explain::{Explanation, explain_effects, explain_sender, stays_below_activation};
use crate::follow::{DepositFileEntry, TrackedTransaction};
use crate::refusal::{Refusal, require};
use crate::state::ChainState;
use crate::transaction::{Call, CheckedTransaction, Subject};

/// A deposit that has passed every check, and may be handed to the payer. Only [`Payment::new`]
/// creates one.
#[derive(Debug)]
pub(crate) struct Payment {
    due: DueDeposit,
    /// Who controls the withdrawal address.
    controller: Controller,
    warnings: Vec<String>,
    way: PaymentMethod,
    /// Whether the app's dialog abbreviates the withdrawal address. It does while the payer has yet
    /// to prove the address, so that they can't simply copy it from there. The command line shows
    /// all of it, because it has already asked for any pasted address by then.
    hides_address: bool,
}

/// How the payer makes the deposit.
#[derive(Debug)]
pub(crate) enum PaymentMethod {
    Transaction(CheckedTransaction, SenderForm),
    File(DepositBatch, FileReceiver),
}

impl HashFields for PaymentMethod {
    fn hash_fields(&self, hasher: ConfirmationHasher) -> ConfirmationHasher {
        match self {
            Self::Transaction(checked, form) => {
                hasher.variant("transaction").field(checked).field(form)
            }
            Self::File(batch, FileReceiver::Launchpad) => {
                hasher.variant("launchpad-file").field(batch)
            }
            Self::File(batch, FileReceiver::Manager) => hasher.variant("manager-file").field(batch),
        }
    }
}

impl Payment {
    /// `receiver` says where a deposit file will go, and is `None` for a transaction. `proof` is
    /// `None` if the request has none.
    ///
    /// Errors: the verdict doesn't allow a payment to this receiver, or the proof fails.
    pub(crate) fn new(
        verdict: PaymentVerdict,
        receiver: Option<FileReceiver>,
        proof: Option<&AddressProof>,
    ) -> Result<Self, Refusal> {
        let (due, controller, mut warnings) = match (verdict, receiver) {
            (PaymentVerdict::Pay(cleared), None | Some(FileReceiver::Launchpad))
            | (PaymentVerdict::ToManager(cleared), Some(FileReceiver::Manager)) => {
                cleared.into_parts()
            }
            (PaymentVerdict::Pay(_), Some(FileReceiver::Manager)) => {
                return Err(Refusal::HasNoManager);
            }
            (PaymentVerdict::ToManager(_), _) => return Err(Refusal::NeedsManager),
            (PaymentVerdict::ToLido(..), _) => return Err(Refusal::LidoPays),
            (PaymentVerdict::Objection(objection), _) => return Err(objection.reason()),
        };

        let sender = required_sender(&due, &controller, proof)?;
        if proof == Some(&AddressProof::Waived) && sender.is_none() {
            warnings.push(text!(
                "payment.unproven",
                address = checksum_address(&due.withdrawal_address)
            ));
        }

        let way = if let Some(receiver) = receiver {
            // A deposit file can't enforce who sends it.
            require(sender.is_none(), Refusal::FileNeedsPastedAddress)?;
            PaymentMethod::File(due.batch.clone().ok_or(Refusal::NoDepositFile)?, receiver)
        } else {
            let (contract, deposit) = due.call.clone()?;
            let call = Call::deposit(contract, &deposit).ok_or(Refusal::DepositUnsigned)?;
            let is_from_safe = sender.is_some() && matches!(controller, Controller::Safe { .. });
            let form = if is_from_safe { SenderForm::Safe } else { SenderForm::Direct };
            PaymentMethod::Transaction(due.subject.checked(due.chain_id, sender, call), form)
        };

        let hides_address = proof == Some(&AddressProof::Sender);
        Ok(Self { due, controller, warnings, way, hides_address })
    }

    pub(crate) const fn due(&self) -> &DueDeposit {
        &self.due
    }

    pub(crate) const fn method(&self) -> &PaymentMethod {
        &self.way
    }

    /// The confirmation hash, which identifies the payment that was explained to the owner.
    pub(crate) fn hash(&self) -> Root {
        // `way` holds the transaction, or selects the file's deposits. The warnings and the
        // controller's details can change while the owner reads, so the controller only counts
        // through the transaction's form.
        ConfirmationHasher::new(Domain::Deposit)
            .field(&self.way)
            .field(&self.due.withdrawal_address)
            .finish()
    }

    /// Stores the payment in the book of prepared transactions, as one entry for each validator.
    /// Returns the id of the first entry, or `None` if `states` is empty.
    pub(crate) fn record(
        &self,
        book: &mut Book,
        states: &[ChainState],
        now_ms: u64,
    ) -> Option<u32> {
        let state = states.first()?;
        let first_id = book.next_id();
        let (validators, file) = match &self.way {
            PaymentMethod::Transaction(checked, _) => (vec![checked.validator], None),
            PaymentMethod::File(batch, _) => (
                batch.validators.clone(),
                Some(DepositFileEntry {
                    first: first_id,
                    amount: batch.signed_amount,
                    is_reported: false,
                }),
            ),
        };

        for validator in validators {
            let subject = Subject::new(validator, self.due.subject.action, state);
            let title = explain_effects(subject, state).sheet.title;
            book.add(|id| {
                let mut tracked = TrackedTransaction::new(id, title, subject, Some(state), now_ms);
                tracked.file = file;
                tracked.with_earlier_deposits(states.iter())
            });
        }
        Some(first_id)
    }

    /// Describes the payment's effects, its withdrawal address, and who controls that address.
    pub(crate) fn explain(&self, state: &ChainState) -> Explanation {
        let subject = self.due.subject;
        let address = checksum_address(&self.due.withdrawal_address);
        let mut explanation = explain_effects(subject, state);
        explanation.sheet.effect = if stays_below_activation(subject, state) {
            text!(
                "sheet.effect.firstPart",
                address,
                least = state.format_amount(state.limits.min_balance)
            )
        } else {
            text!("sheet.effect.deposit", address)
        };
        self.explain_method(&mut explanation, state);

        explanation.effects.push(text!("stake.effect.belongs", address));
        self.explain_controller(&mut explanation);
        if !self.due.is_planned
            && let Some(validator) = subject.index
        {
            explanation.warnings.push(text!("stake.warning.notOwn", validator, address));
        }
        explanation.warnings.extend(self.warnings.iter().cloned());

        // As drafted, the Izar fork would end distributed validators.
        if self.due.is_first_deposit() {
            explanation.add_plan_risk(text!("stake.warning.izar"));
        }

        if self.hides_address {
            explanation.replace_in_dialog(&address, &abbreviate_address(&address));
        }
        explanation
    }

    /// Adds what depends on the payment method: the parties, and the totals of a deposit file.
    fn explain_method(&self, explanation: &mut Explanation, state: &ChainState) {
        let Explanation { effects, warnings, sheet, .. } = explanation;
        sheet.to.address =
            self.due.call.as_ref().ok().map(|(contract, _)| checksum_address(contract));

        match &self.way {
            PaymentMethod::Transaction(checked, form) => {
                // The node can't know whether the withdrawal address is the reader's wallet.
                if let Some(sender) = &checked.sender {
                    let address = Some(checksum_address(sender));
                    sheet.from = SheetParty { name: text!("sheet.withdrawalAddress"), address };
                }
                effects.push(explain_sender(checked));
                if *form == SenderForm::Safe {
                    explanation.add_caution(text!("controller.request.safe"));
                }
            }
            PaymentMethod::File(
                DepositBatch { validators, signed_amount: signed, remaining_amount: rest },
                receiver,
            ) => {
                let total = |per_validator: u64| {
                    state.format_amount(per_validator.saturating_mul(validators.len() as u64))
                };
                let per_validator = rest.unwrap_or(*signed).get();
                sheet.amount = Some(total(per_validator));

                if validators.len() > 1 {
                    sheet.title = text!(
                        "payment.title",
                        amount = state.format_amount(per_validator),
                        validators = validators.len()
                    );
                    // Right after the first effect, which gives the amount for one validator.
                    effects.insert(1, text!("payment.total", total = total(per_validator)));
                }
                if per_validator != signed.get() {
                    let amount = state.format_amount(signed.get());
                    warnings.push(text!("payment.inFile", amount, total = total(signed.get())));
                }
                if *receiver == FileReceiver::Manager {
                    let address = Some(checksum_address(&self.due.withdrawal_address));
                    sheet.to = SheetParty { name: text!("sheet.manager"), address };
                }

                for key in validators.iter().filter(|key| **key != self.due.subject.validator) {
                    explanation.add_key(*key);
                }
            }
        }
    }

    fn explain_controller(&self, explanation: &mut Explanation) {
        let description = self.controller.to_reply();
        let address_sends_deposit =
            matches!(&self.way, PaymentMethod::Transaction(checked, _) if checked.sender.is_some());
        match self.controller {
            _ if description.warning => explanation.warnings.push(description.summary),
            // Sending the deposit proves that someone has the address's key. Otherwise, an address
            // without code could also be a Safe that only exists on another network.
            Controller::Account if address_sends_deposit => {
                explanation.add_background(description.summary)
            }
            Controller::Account => {
                explanation.add_background(description.summary);
                explanation.add_caution(text!("payment.maybeSafe"));
            }
            _ => explanation.add_caution(description.summary),
        }
    }
}

/// Shortens an address to `0x1234…abcd`, which is enough to find its account in a wallet.
pub(crate) fn abbreviate_address(address: &str) -> String {
    format!("{}…{}", address.get(..6).unwrap_or_default(), address.get(38..).unwrap_or_default())
}

/// Checks the payer's proof, and returns the account that must send the deposit. `None` means that
/// any account may, because the address was pasted or the proof was waived.
///
/// The errors never name the withdrawal address, because the payer could then copy it.
fn required_sender(
    due: &DueDeposit,
    controller: &Controller,
    proof: Option<&AddressProof>,
) -> Result<Option<ExecutionAddress>, Refusal> {
    match proof {
        Some(AddressProof::Pasted { address }) => {
            let pasted = PayeeAddress::on_chain(address, due.chain_id)
                .and_then(|payee| payee.owned_on(due.chain_id));
            let pasted = pasted.map_err(|error| Refusal::InvalidAddressPasted { error })?;
            require(pasted == due.withdrawal_address, Refusal::OtherAddressPasted)?;

            // Without a plan, pasting proves nothing: an explorer's page for a mistyped index shows
            // that validator's address, ready to be copied.
            if due.is_planned { Ok(None) } else { Ok(Some(due.withdrawal_address)) }
        }
        Some(AddressProof::Waived) if due.is_first_deposit() => Err(Refusal::AddressUnproven),
        Some(AddressProof::Waived) if due.is_planned => Ok(None),
        Some(AddressProof::Sender)
            if matches!(controller, Controller::Safe { .. } | Controller::Split(_)) =>
        {
            Err(Refusal::AddressCannotSend)
        }
        Some(AddressProof::Sender | AddressProof::Waived) | None => {
            Ok(Some(due.withdrawal_address))
        }
    }
}

impl DepositBatch {
    /// Adds instructions for the payer to a deposit file. `pages` has the links to this network's
    /// launchpad and top-up page.
    pub(crate) fn add_instructions(
        &self,
        file: DepositFile,
        receiver: FileReceiver,
        pages: &DepositReply,
        state: &ChainState,
    ) -> PreparedFile {
        let amount = state.format_amount(self.signed_amount.get());
        let (mut instructions, page) = match (receiver, self.remaining_amount) {
            (FileReceiver::Manager, _) => (vec![text!("payment.file.manager", amount)], None),
            (FileReceiver::Launchpad, None) => {
                (vec![text!("payment.file.upload")], pages.launchpad.clone())
            }
            (FileReceiver::Launchpad, Some(rest)) if pages.top_up.is_some() => {
                let top_up = text!("payment.file.topUp", amount = state.format_amount(rest.get()));
                (vec![top_up, text!("payment.file.tool", amount)], pages.top_up.clone())
            }
            (FileReceiver::Launchpad, Some(_)) => (vec![text!("payment.file.tool", amount)], None),
        };

        if let Some(rest) = self.remaining_amount
            && rest < self.signed_amount
        {
            instructions.push(text!(
                "payment.file.surplus",
                surplus = state.format_amount(self.signed_amount.get() - rest.get())
            ));
        }
        PreparedFile { file, instructions, page }
    }
}

#[cfg(test)]
mod tests {
    use hearth_cluster::Deposit;
    use hearth_types::Gwei;

    use super::*;
    use crate::confirmation_hash::tests::{OTHER, assert_each_change_counts, checked};
    use crate::controller::UnknownReason;
    use crate::testing::{OWNER, key};

    fn batch() -> DepositBatch {
        DepositBatch {
            validators: vec![key(1)],
            signed_amount: Gwei::new(1),
            remaining_amount: None,
        }
    }

    fn payment() -> Payment {
        let due = DueDeposit {
            chain_id: 1,
            subject: checked().subject(),
            withdrawal_address: OWNER,
            is_planned: true,
            call: Ok((OWNER, Deposit::default())),
            batch: Some(batch()),
        };
        Payment {
            due,
            controller: Controller::Account,
            warnings: Vec::new(),
            way: launchpad(batch()),
            hides_address: false,
        }
    }

    fn launchpad(batch: DepositBatch) -> PaymentMethod {
        PaymentMethod::File(batch, FileReceiver::Launchpad)
    }

    #[test]
    fn each_field_that_reaches_the_wallet_changes_the_hash() {
        assert_each_change_counts(
            payment,
            Payment::hash,
            &[
                |it| it.due.withdrawal_address = OTHER,
                |it| it.way = launchpad(DepositBatch { validators: vec![key(2)], ..batch() }),
                |it| it.way = launchpad(DepositBatch { signed_amount: Gwei::new(2), ..batch() }),
                |it| {
                    it.way =
                        launchpad(DepositBatch { remaining_amount: Some(Gwei::new(1)), ..batch() })
                },
                |it| it.way = PaymentMethod::File(batch(), FileReceiver::Manager),
                |it| it.way = PaymentMethod::Transaction(checked(), SenderForm::Direct),
                |it| it.way = PaymentMethod::Transaction(checked(), SenderForm::Safe),
                |it| {
                    it.way = PaymentMethod::Transaction(
                        CheckedTransaction { chain_id: 2, ..checked() },
                        SenderForm::Safe,
                    )
                },
            ],
        );
    }

    #[test]
    fn explanations_that_change_while_the_owner_reads_leave_the_hash_unchanged() {
        let warned = Payment { warnings: vec!["in about 3 hours".into()], ..payment() };
        assert_eq!(warned.hash(), payment().hash());

        let unread = Payment {
            controller: Controller::Unknown(UnknownReason::NoUsableResponse),
            ..payment()
        };
        assert_eq!(unread.hash(), payment().hash());
    }
}
