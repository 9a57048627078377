//! Ways from a prepared transaction to the owner's wallet: a one-time page, and files.
//!
//! The command and the app use this crate, and the node never does. It has no key, and does not know whether a
//! transaction is wise.
//!
//! Invariants:
//! - A [`WalletPage`] lets a wallet receive its transaction at most once.
//! - `NotSent` means that no wallet has received the transaction, or that the owner has rejected it there.
//! - After an error, no wallet and no file has the transaction.

mod call;
mod error;
mod file;
mod page;
mod safe;

pub use call::Call;
pub use error::WalletError;
pub use file::{FileForm, write_new};
pub use page::WalletPage;
