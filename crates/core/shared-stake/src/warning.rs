//! What a member of a shared stake must be told, or must check for themselves, before they pay into
//! the Safe or sign one of its transactions.
//!
//! A *payout* divides rewards among all members, and a *refund* returns members' own payments. A
//! member's *reserve* is a second Safe that holds their money in place of their wallet.

use std::fmt;

use hearth_text::text;
use hearth_types::typed::checksum_address;
use hearth_types::{ExecutionAddress, Wei};

use crate::safe_change::SafeChanges;

/// Something that a member must be told first. `Display` gives the message.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Warning {
    /// The Safe holds money from unknown senders, which may be this member's.
    UnknownOrigin { wei: Wei },
    /// The proposal credits this member with money from an unknown sender.
    Assigned { wallet: ExecutionAddress, wei: Wei },
    /// This member's amount goes to their reserve instead of their wallet.
    Reserved { wallet: ExecutionAddress, wei: Wei },
    /// The refund leaves some of this member's own money in the Safe.
    LeftInSafe { wallet: ExecutionAddress, wei: Wei },
    /// This much has already been deposited, so the refund can't return it.
    DepositStays { wei: Wei },
    /// The member who is being credited has had a refund before.
    RefundedBefore { wallet: ExecutionAddress, wei: Wei },
    /// The node can't tell whether some earlier transactions were refunds.
    UnknownRefunds,
    /// This much money from unknown senders stays in the Safe.
    UnknownStays { wei: Wei },
    /// The signer gets little or nothing from the refund.
    NothingForSigner,
    /// The proposal replaces the signer's own wallet.
    OwnWalletReplaced,
    /// Going by this node's history, the settlement gives this member too little.
    Underpaid { wallet: ExecutionAddress, wei: Wei },
    /// This wallet is no longer an owner of the Safe, so its amount goes to the member's reserve.
    Removed { wallet: ExecutionAddress },
    /// The exit would send the stake to a Safe that was changed outside Hearth.
    ExitIntoChangedSafe(SafeChanges),
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::UnknownOrigin { wei } => {
                text!("shared.caution.unknownOrigin", amount = wei.format_eth())
            }
            Self::Assigned { wallet, wei } => {
                text!(
                    "shared.caution.assigned",
                    wallet = checksum_address(wallet),
                    amount = wei.format_eth()
                )
            }
            Self::Reserved { wallet, wei } => {
                text!(
                    "shared.caution.reserved",
                    wallet = checksum_address(wallet),
                    amount = wei.format_eth()
                )
            }
            Self::LeftInSafe { wallet, wei } => {
                text!(
                    "shared.caution.leftInSafe",
                    wallet = checksum_address(wallet),
                    amount = wei.format_eth()
                )
            }
            Self::Underpaid { wallet, wei } => text!(
                "shared.caution.underpaid",
                wallet = checksum_address(wallet),
                amount = wei.format_eth()
            ),
            Self::Removed { wallet } => {
                text!("shared.caution.removed", wallet = checksum_address(wallet))
            }
            Self::ExitIntoChangedSafe(change) => {
                text!("shared.caution.exitIntoChangedSafe", change)
            }
            Self::RefundedBefore { wallet, wei } => text!(
                "shared.caution.refundedBefore",
                wallet = checksum_address(wallet),
                amount = wei.format_eth()
            ),
            Self::UnknownRefunds => text!("shared.caution.unknownRefunds"),
            Self::UnknownStays { wei } => {
                text!("shared.caution.unknownStays", amount = wei.format_eth())
            }
            Self::NothingForSigner => text!("shared.caution.nothingForSigner"),
            Self::OwnWalletReplaced => text!("shared.caution.ownWalletReplaced"),
            Self::DepositStays { wei } => {
                text!("shared.caution.depositStays", amount = wei.format_eth())
            }
        })
    }
}

/// Something that the node can't prove, so its member must check and confirm it. `Display` gives
/// the request to do so.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum RequiredCheck {
    /// The member may have paid already.
    OwnPayment,
    /// The beacon nodes report this much stake that no known deposit from the Safe accounts for.
    Stake { wei: Wei },
    /// The node can't prove that each member is owed their amount in a payout.
    Amounts,
    /// A refund of everything leaves money from unknown senders in the Safe. The amount is in a
    /// warning, because anyone could keep changing it while the signer reads the question.
    LeftOut,
}

impl fmt::Display for RequiredCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::OwnPayment => text!("shared.doubt.ownPayment"),
            Self::Amounts => text!("shared.doubt.amounts"),
            Self::LeftOut => text!("shared.doubt.leftOut"),
            Self::Stake { wei } => text!("shared.doubt.stake", amount = wei.format_eth()),
        })
    }
}
