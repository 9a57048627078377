//! Errors of this crate.

use std::fmt;

use hearth_text::text;

/// Reason why a transaction has not reached a wallet.
#[derive(Debug)]
pub enum WalletError {
    /// This field of the transaction is malformed.
    Field(&'static str),
    /// Hearth prepares no call with this data.
    UnknownCall,
    /// The chain has another contract for this call, or none.
    OtherContract,
    /// The call needs less ether, or none.
    ExcessValue,
    /// The money would belong to an account that the payer has not proven.
    OtherOwner,
    /// The owner has asked for another transaction.
    NotOrdered,
    /// The sender is a Safe, which is no account of a browser's wallet.
    NeedsSafe,
    /// The system gave no port, no random numbers or no file.
    Listen(std::io::Error),
}

impl fmt::Display for WalletError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Field(field) => text!("wallet.error.field", field),
            Self::UnknownCall => text!("wallet.error.unknownCall"),
            Self::OtherContract => text!("wallet.error.otherContract"),
            Self::ExcessValue => text!("wallet.error.excessValue"),
            Self::OtherOwner => text!("wallet.error.otherOwner"),
            Self::NotOrdered => text!("wallet.error.notOrdered"),
            Self::NeedsSafe => text!("wallet.error.safe"),
            Self::Listen(reason) => text!("wallet.error.listen", reason),
        })
    }
}

impl std::error::Error for WalletError {}
