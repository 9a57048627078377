//! Rewrites the confirmation dialog (the *sheet*) of a shared stake's action in the app's own
//! words, so that a compromised node can't misdescribe what the member is about to sign or send.
//!
//! `copy` is the app's own copy of the members' plan, and `requested` is the action that the member
//! asked for. A member's *reserve* is a second Safe that holds money in place of their wallet.

use hearth_api::shared_stake::{
    PrepareSharedReply, SharedAction, SharedIntent, SharedTransfer, rounded_transfer,
};
use hearth_api::sheet::{SheetParty, TransactionSheet};
use hearth_shared_stake::{
    Action, FACTORY, FIRST_DEPOSIT, ProposalKind, Recipient, RefundScope, Refusal, Warning,
};
use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, MemberIndex, Wei};

use super::copy::{PlanCopy, abbreviated};
use super::payload::signer;
use super::purpose::{Purpose, is_proportional_payout};
use crate::error::WalletError;

/// Replaces the reply's sheet and list of transfers with the app's own. The node's durations,
/// background text and additional warnings are kept, because they depend on the chain, which the
/// app doesn't read.
pub(super) fn rewrite(
    reply: &mut PrepareSharedReply,
    copy: &PlanCopy,
    requested: &SharedAction,
    purpose: &Purpose,
) -> Result<(), WalletError> {
    let recipients = match *purpose {
        Purpose::Trial | Purpose::Create { .. } => Vec::new(),
        Purpose::Pay { position, wei } => {
            vec![Recipient { position, to: copy.safe(), wei, is_reserve: false }]
        }
        Purpose::Sign(ref proposal) | Purpose::Execute(ref proposal) => {
            copy.roster.check_action(&proposal.action)?
        }
    };

    let mut sheet = match purpose {
        Purpose::Trial => {
            let title = text!("shared.title.trial");
            let effect = text!("shared.effect.trial");
            TransactionSheet::new(
                title,
                effect,
                wallet_party(signer(copy, requested)?),
                safe_party(copy),
            )
        }
        Purpose::Create { reserve } => creation_sheet(copy, *reserve)?,
        Purpose::Pay { wei, .. } => payment_sheet(copy, *wei)?,
        Purpose::Sign(proposal) | Purpose::Execute(proposal) => {
            proposal_sheet(copy, requested, &proposal.action, &recipients)
        }
    };

    for &Recipient { position, wei, is_reserve, .. } in &recipients {
        if is_reserve && let Some(wallet) = copy.roster.wallet(position) {
            sheet.warnings.push(Warning::Reserved { wallet, wei }.to_string());
        }
    }
    if let Purpose::Sign(proposal) = purpose
        && let Action::ReplaceWallet { old, .. } = &proposal.action
    {
        sheet.warnings.push(text!("shared.caution.oldWallet", old = checksum_address(old)));
    }

    // Merge in what is kept from the node's sheet. The app's own warnings come first.
    let TransactionSheet { duration, block_ms, permanent, mut warnings, background, .. } =
        reply.sheet.clone();
    warnings.retain(|warning| !sheet.warnings.contains(warning));
    sheet.warnings.append(&mut warnings);
    reply.sheet = TransactionSheet {
        duration,
        block_ms,
        background,
        permanent: sheet.permanent || permanent,
        ..sheet
    };

    reply.transfers = Vec::from_iter(recipients.iter().map(|recipient| SharedTransfer {
        position: recipient.position,
        name: copy.name(recipient.position),
        to: checksum_address(&recipient.to),
        amount_wei: recipient.wei,
        reserved: recipient.is_reserve,
    }));
    Ok(())
}

fn creation_sheet(
    copy: &PlanCopy,
    reserve: Option<MemberIndex>,
) -> Result<TransactionSheet, WalletError> {
    let (title, effect) = match reserve {
        None => (
            text!("shared.title.create"),
            text!("shared.effect.create", safe = checksum_address(&copy.safe())),
        ),
        Some(position) => {
            copy.roster.wallet(position).ok_or(Refusal::NotMember)?;
            (
                text!("shared.title.reserve"),
                text!("shared.effect.reserve", name = copy.name(position)),
            )
        }
    };
    Ok(TransactionSheet::new(
        title,
        effect,
        SheetParty::wallet(None),
        party(text!("shared.party.factory"), FACTORY),
    ))
}

fn payment_sheet(copy: &PlanCopy, wei: Wei) -> Result<TransactionSheet, WalletError> {
    let amount = wei.format_eth();
    let title = text!("shared.title.pay", amount);
    let effect = text!("shared.effect.pay");
    Ok(TransactionSheet {
        amount: Some(amount),
        permanent: true,
        warnings: vec![copy.roster.plan().risk_warning()],
        ..TransactionSheet::new(title, effect, wallet_party(copy.own_wallet()?), safe_party(copy))
    })
}

fn proposal_sheet(
    copy: &PlanCopy,
    requested: &SharedAction,
    action: &Action,
    recipients: &[Recipient],
) -> TransactionSheet {
    let validator = SheetParty {
        name: text!("shared.party.validator"),
        address: Some(copy.validator.to_string()),
    };

    match *action {
        Action::Deposit { amount } => {
            let effect = if amount == FIRST_DEPOSIT {
                text!("shared.effect.first")
            } else {
                text!("shared.effect.rest")
            };
            let amount = Wei::from_gwei(amount).format_eth();
            let title = proposal_title(requested, ProposalKind::Deposit, &amount);
            TransactionSheet {
                amount: Some(amount),
                ..permanent_sheet(title, effect, safe_party(copy), validator)
            }
        }
        Action::Distribute { .. } => distribution_sheet(copy, requested, action, recipients),
        Action::ForceExit { fee_wei } => {
            let title = proposal_title(requested, ProposalKind::ForceExit, "");
            let effect = text!("shared.effect.exit", fee = fee_wei.format_eth());
            TransactionSheet {
                amount: Some(text!("sheet.wholeBalance")),
                ..permanent_sheet(title, effect, validator, safe_party(copy))
            }
        }
        Action::ReplaceWallet { old, new, .. } => {
            let name =
                copy.roster.position(old).map(|position| copy.name(position)).unwrap_or_default();
            let title = proposal_title(requested, ProposalKind::ReplaceWallet, "");
            let effect = text!("shared.effect.replace", name);
            let from = party(text!("shared.party.old"), old);
            let to =
                SheetParty { name: text!("shared.party.new"), address: Some(abbreviated(new)) };

            let mut warnings = Vec::new();
            if copy.own_wallet().is_ok_and(|own| own == old) {
                warnings.push(Warning::OwnWalletReplaced.to_string());
            }
            TransactionSheet { amount: None, warnings, ..permanent_sheet(title, effect, from, to) }
        }
        Action::Release { reserve, transfer } => {
            let amount = rounded_transfer(transfer.wei);
            let title = proposal_title(requested, ProposalKind::Release, &amount);
            let effect = text!("shared.effect.release");
            let from = party(text!("shared.party.reserve"), reserve);
            let name = recipients.iter().map(|recipient| copy.name(recipient.position)).collect();
            let to = party(name, transfer.to);
            TransactionSheet { amount: Some(amount), ..permanent_sheet(title, effect, from, to) }
        }
        Action::Cancel => {
            let title = proposal_title(requested, ProposalKind::Cancel, "");
            TransactionSheet::new(
                title,
                text!("shared.effect.cancel"),
                safe_party(copy),
                safe_party(copy),
            )
        }
    }
}

/// The sheet of a payout, a settlement or a refund.
fn distribution_sheet(
    copy: &PlanCopy,
    requested: &SharedAction,
    action: &Action,
    recipients: &[Recipient],
) -> TransactionSheet {
    let amount = rounded_transfer(recipients.iter().map(|recipient| recipient.wei).sum());
    let own_transfer = recipients.iter().find(|recipient| Some(recipient.position) == copy.own);
    let own = rounded_transfer(own_transfer.map_or(Wei::ZERO, |recipient| recipient.wei));
    let is_proportional = is_proportional_payout(copy, action);

    // Only the chain tells a refund from a payout, so the title is neutral unless this member is
    // the one proposing it.
    let by_parts = text!("shared.app.effect.byParts", own);
    let refund = text!("shared.app.effect.refund", own);
    let (title, effect) = match requested {
        _ if action.is_settlement() => (
            proposal_title(requested, ProposalKind::Settlement, &amount),
            text!("shared.app.effect.settlement", own),
        ),
        SharedAction::Propose { proposal: SharedIntent::Payout { .. } } => {
            (proposal_title(requested, ProposalKind::Payout, &amount), by_parts)
        }
        SharedAction::Sign { .. } => (
            text!("shared.app.title.approve", amount),
            if is_proportional { by_parts } else { refund },
        ),
        SharedAction::Execute { .. } => {
            (text!("shared.app.title.send"), if is_proportional { by_parts } else { refund })
        }
        _ => (proposal_title(requested, ProposalKind::Refund(RefundScope::All), &amount), refund),
    };

    let members = SheetParty { name: text!("shared.party.members"), address: None };
    TransactionSheet {
        amount: Some(amount),
        warnings: if is_proportional || action.is_settlement() {
            Vec::new()
        } else {
            oversized_refund_warnings(copy, recipients)
        },
        ..permanent_sheet(title, effect, safe_party(copy), members)
    }
}

fn proposal_title(requested: &SharedAction, kind: ProposalKind, amount: &str) -> String {
    match requested {
        SharedAction::Execute { .. } => kind.sending_title(),
        _ => kind.approval_title(amount),
    }
}

/// A sheet for an action that can't be undone.
fn permanent_sheet(
    title: String,
    effect: String,
    from: SheetParty,
    to: SheetParty,
) -> TransactionSheet {
    TransactionSheet { permanent: true, ..TransactionSheet::new(title, effect, from, to) }
}

/// Warns about each member who would be refunded more than their planned contribution. Only an
/// overpayment can justify that.
fn oversized_refund_warnings(copy: &PlanCopy, recipients: &[Recipient]) -> Vec<String> {
    let mut warnings = Vec::new();
    for &Recipient { position, wei, .. } in recipients {
        let Some(member) = copy.roster.plan().members().get(position.as_usize()) else { continue };
        if wei > Wei::from_gwei(member.part) {
            let name = copy.name(position);
            warnings.push(text!("shared.app.abovePart", name, amount = wei.format_eth()));
        }
    }
    warnings
}

fn party(name: String, address: ExecutionAddress) -> SheetParty {
    SheetParty { name, address: Some(checksum_address(&address)) }
}

fn safe_party(copy: &PlanCopy) -> SheetParty {
    party(text!("shared.party.safe"), copy.safe())
}

fn wallet_party(address: ExecutionAddress) -> SheetParty {
    SheetParty::wallet(Some(checksum_address(&address)))
}
