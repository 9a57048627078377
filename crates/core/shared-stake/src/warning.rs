//! Facts that a member must see or check before a payment or a signature.

use std::fmt;

use hearth_text::text;
use hearth_types::ExecutionAddress;
use hearth_types::typed::checksum_address;

use crate::amount::format_eth;

/// It displays as sentences for people.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Warning {
    UnknownOrigin { wei: u128 },
    Assigned { wallet: ExecutionAddress, wei: u128 },
    Reserved { wallet: ExecutionAddress, wei: u128 },
    LeftInSafe { wallet: ExecutionAddress, wei: u128 },
    DepositStays { wei: u128 },
    Unproven { wallet: ExecutionAddress, wei: u128 },
    RefundedBefore { wallet: ExecutionAddress, wei: u128 },
    UnknownRefunds,
    UnknownStays { wei: u128 },
    NothingForSigner,
    OwnWalletReplaced,
    SharesExcess { wallet: ExecutionAddress, wei: u128 },
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::UnknownOrigin { wei } => text!("shared.caution.unknownOrigin", amount = format_eth(*wei)),
            Self::Assigned { wallet, wei } => {
                text!("shared.caution.assigned", wallet = checksum_address(wallet), amount = format_eth(*wei))
            }
            Self::Reserved { wallet, wei } => {
                text!("shared.caution.reserved", wallet = checksum_address(wallet), amount = format_eth(*wei))
            }
            Self::LeftInSafe { wallet, wei } => {
                text!("shared.caution.leftInSafe", wallet = checksum_address(wallet), amount = format_eth(*wei))
            }
            Self::SharesExcess { wallet, wei } => text!(
                "shared.caution.sharesExcess",
                wallet = checksum_address(wallet),
                amount = format_eth(*wei)
            ),
            Self::Unproven { wallet, wei } => {
                text!("shared.caution.unproven", wallet = checksum_address(wallet), amount = format_eth(*wei))
            }
            Self::RefundedBefore { wallet, wei } => text!(
                "shared.caution.refundedBefore",
                wallet = checksum_address(wallet),
                amount = format_eth(*wei)
            ),
            Self::UnknownRefunds => text!("shared.caution.unknownRefunds"),
            Self::UnknownStays { wei } => text!("shared.caution.unknownStays", amount = format_eth(*wei)),
            Self::NothingForSigner => text!("shared.caution.nothingForSigner"),
            Self::OwnWalletReplaced => text!("shared.caution.ownWalletReplaced"),
            Self::DepositStays { wei } => text!("shared.caution.depositStays", amount = format_eth(*wei)),
        })
    }
}

/// Fact that the node cannot prove, so its member confirms it separately. It displays as that request.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Doubt {
    /// The member may have paid already.
    OwnPayment,
    /// Only the beacon nodes show this much of the stake, and no known deposit of the Safe.
    Stake { wei: u128 },
}

impl fmt::Display for Doubt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::OwnPayment => text!("shared.doubt.ownPayment"),
            Self::Stake { wei } => text!("shared.doubt.stake", amount = format_eth(*wei)),
        })
    }
}
