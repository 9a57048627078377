//! Errors of this crate.

use std::fmt;

use hearth_text::text;

/// Reason why a transaction has not reached a wallet.
#[derive(Debug)]
pub enum WalletError {
    /// This field of the transaction is malformed.
    Field(&'static str),
    /// The sender is a Safe, which is no account of a browser's wallet.
    NeedsSafe,
    /// The system gave no port, no random numbers or no file.
    Listen(std::io::Error),
}

impl fmt::Display for WalletError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Field(field) => text!("wallet.error.field", field),
            Self::NeedsSafe => text!("wallet.error.safe"),
            Self::Listen(reason) => text!("wallet.error.listen", reason),
        })
    }
}

impl std::error::Error for WalletError {}
