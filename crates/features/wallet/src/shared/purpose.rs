//! Works out what a node's reply asks the member to do, and checks that this fits both the app's
//! copy of the plan and the member's request.
//!
//! An action takes two requests. The second follows the confirmation dialog, and has `seen` set.
//!
//! A member's *position* is their index in the plan. Their *reserve* is a second Safe that holds
//! their money when it shouldn't go to their wallet.

use hearth_api::shared_stake::{
    PrepareSharedReply, PrepareSharedRequest, SharedAction, SharedIntent,
};
use hearth_shared_stake::{Action, Proposal, Recipient, Refusal};
use hearth_types::{ContractCall, MemberIndex, Wei};
use serde::Deserialize;
use serde_json::json;

use super::copy::PlanCopy;
use crate::decode::require;
use crate::error::WalletError;
use crate::order::parse_pasted_address;

/// What a reply asks the member's wallet to do.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Purpose {
    /// Sign the test message that verifies a wallet.
    Trial,
    /// Create the members' Safe or, if `reserve` is set, that member's reserve.
    Create { reserve: Option<MemberIndex> },
    /// Pay a contribution into the Safe.
    Pay { position: MemberIndex, wei: Wei },
    /// Approve a proposed Safe transaction.
    Sign(Proposal),
    /// Send a proposal that has enough approvals.
    Execute(Proposal),
}

impl Purpose {
    pub(super) fn from_reply(
        copy: &PlanCopy,
        request: &PrepareSharedRequest,
        reply: &PrepareSharedReply,
    ) -> Result<Self, WalletError> {
        Ok(match &request.action {
            SharedAction::Trial { .. } => Self::Trial,
            SharedAction::Create { reserve } => Self::Create { reserve: *reserve },
            SharedAction::Pay => {
                let wei = reply.transfers.first().ok_or(WalletError::Field("value"))?.amount_wei;
                let call = ContractCall {
                    from: Some(copy.own_wallet()?),
                    to: copy.safe(),
                    value_wei: wei,
                    data: Vec::new(),
                };
                copy.roster.check_call(copy.chain_id(), &call)?;
                Self::Pay { position: copy.own.ok_or(Refusal::OwnWalletUnknown)?, wei }
            }
            SharedAction::Propose { proposal: intent } => {
                let (proposal, recipients) = parse_proposal(copy, reply)?;
                require(
                    is_intended(copy, intent, &proposal.action, &recipients),
                    WalletError::NotRequested,
                )?;
                Self::Sign(proposal)
            }
            SharedAction::Sign { hash } => {
                let (proposal, _) = parse_proposal(copy, reply)?;
                require(reply.hash == *hash, WalletError::NotRequested)?;

                // To sign someone else's replacement, the member must have named both the new
                // wallet and whose wallet it replaces. This is checked in the second request
                // (`seen` is set), which follows the confirmation dialog.
                if let Action::ReplaceWallet { old, new, .. } = proposal.action
                    && request.seen.is_some()
                {
                    let confirmed = &request.confirmations;
                    let confirmed_new = confirmed
                        .wallet
                        .as_ref()
                        .and_then(|text| parse_pasted_address(text, copy.chain_id()));
                    let confirmed_old =
                        confirmed.replaced.and_then(|member| copy.roster.wallet(member));
                    let is_confirmed = confirmed_old == Some(old) && confirmed_new == Some(new);
                    require(is_confirmed, Refusal::NewWalletUnconfirmed.into())?;
                }
                Self::Sign(proposal)
            }
            SharedAction::Execute { .. } => {
                let (proposal, _) = parse_proposal(copy, reply)?;
                Self::Execute(proposal)
            }
        })
    }
}

/// The reply's proposal and its recipients, checked against the copy of the plan.
fn parse_proposal(
    copy: &PlanCopy,
    reply: &PrepareSharedReply,
) -> Result<(Proposal, Vec<Recipient>), WalletError> {
    let digits = reply.proposal.as_deref().unwrap_or_default().trim_start_matches("0x");
    let proposal = Proposal::deserialize(json!(format!("0x{digits}")))
        .map_err(|_| WalletError::UnknownCall)?;
    let recipients = copy.roster.check_action(&proposal.action)?;
    Ok((proposal, recipients))
}

/// Whether the action that the node has built is what the member asked to propose.
fn is_intended(
    copy: &PlanCopy,
    intent: &SharedIntent,
    action: &Action,
    recipients: &[Recipient],
) -> bool {
    let transfer_to =
        |position: MemberIndex| recipients.iter().find(|recipient| recipient.position == position);
    let amount_for = |position| transfer_to(position).map_or(Wei::ZERO, |transfer| transfer.wei);
    let go_to_reserves = |positions: &[MemberIndex]| {
        positions
            .iter()
            .all(|position| transfer_to(*position).is_none_or(|transfer| transfer.is_reserve))
    };

    match (intent, action) {
        (SharedIntent::Deposit, Action::Deposit { .. })
        | (SharedIntent::ForceExit, Action::ForceExit { .. })
        | (SharedIntent::Cancel, Action::Cancel) => true,
        (SharedIntent::Settlement { amounts, reserved }, _) => {
            let entered_for = |position| -> Wei {
                let entries = amounts.iter().filter(|entered| entered.position == position);
                entries.map(|entered| entered.amount_wei).sum()
            };
            let mut positions = copy.roster.plan().positions();
            action.is_settlement()
                && go_to_reserves(reserved)
                && positions.all(|position| amount_for(position) == entered_for(position))
        }
        _ if action.is_settlement() => false,
        (SharedIntent::Payout { reserved }, Action::Distribute { .. }) => {
            go_to_reserves(reserved) && is_proportional_payout(copy, action)
        }
        // Each member must get at least the money that the request assigns to them. The rest of
        // their amount is their own payments, which the app can't check without the chain.
        (SharedIntent::Refund { assignment, reserved, .. }, Action::Distribute { .. }) => {
            go_to_reserves(reserved)
                && assignment
                    .iter()
                    .all(|assigned| assigned.amount_wei <= amount_for(assigned.position))
        }
        (
            SharedIntent::ReplaceWallet { position, wallet },
            Action::ReplaceWallet { old, new, .. },
        ) => {
            copy.roster.wallet(*position) == Some(*old)
                && parse_pasted_address(wallet, copy.chain_id()) == Some(*new)
        }
        (SharedIntent::Release { position }, Action::Release { .. }) => {
            transfer_to(*position).is_some()
        }
        _ => false,
    }
}

/// Whether an action pays the members in proportion to their contributions, as an ordinary payout
/// does.
pub(super) fn is_proportional_payout(copy: &PlanCopy, action: &Action) -> bool {
    matches!(action, Action::Distribute { transfers } if copy.roster.is_proportional(transfers))
}
