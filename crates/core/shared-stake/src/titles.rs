//! Dialog titles for the two steps of a Safe proposal: approving it with a signature, and sending
//! it once it has enough approvals. The titles differ so that sending never looks like paying a
//! second time.

use hearth_text::text;

use crate::rules::{ProposalKind, RefundScope};

impl ProposalKind {
    /// Title for signing a proposal. Kinds that move no fixed amount ignore `amount`.
    pub fn approval_title(self, amount: &str) -> String {
        match self {
            Self::Deposit => text!("shared.approve.deposit", amount),
            Self::Refund(RefundScope::All) => text!("shared.approve.refund", amount),
            Self::Refund(RefundScope::Excess) => text!("shared.approve.excess", amount),
            Self::Payout => text!("shared.approve.payout", amount),
            Self::Settlement => text!("shared.approve.settlement", amount),
            Self::ForceExit => text!("shared.approve.exit"),
            Self::ReplaceWallet => text!("shared.approve.replace"),
            Self::Release => text!("shared.approve.release", amount),
            Self::Cancel => text!("shared.approve.cancel"),
        }
    }

    /// Title for executing a proposal. It shows no amount, because the money comes from the Safe
    /// and not from the member who sends the transaction.
    pub fn sending_title(self) -> String {
        match self {
            Self::Deposit => text!("shared.send.deposit"),
            Self::Refund(_) => text!("shared.send.refund"),
            Self::Payout => text!("shared.send.payout"),
            Self::Settlement => text!("shared.send.settlement"),
            Self::ForceExit => text!("shared.send.exit"),
            Self::ReplaceWallet => text!("shared.send.replace"),
            Self::Release => text!("shared.send.release"),
            Self::Cancel => text!("shared.send.cancel"),
        }
    }
}
