//! Ways from a prepared transaction to the owner's wallet: a one-time page, and files.
//!
//! The command and the app use this crate, and the node never does. It has no key, and does not know whether a
//! transaction is wise.
//!
//! Invariants:
//! - After [`review`], a reply has only known calls of known contracts, described in the words of this crate.
//! - A [`WalletPage`] lets a wallet receive its transaction at most once.
//! - The address of a page is never the argument of a program.
//! - `NotSent` means that no wallet has received the transaction, or that its owner or their device has refused it.
//! - After an error, no wallet and no file has the transaction.

mod call;
mod decode;
mod error;
mod file;
mod order;
mod page;
mod review;
mod safe;

pub use call::Call;
pub use error::WalletError;
pub use file::{FileForm, write_new};
pub use order::Order;
pub use page::WalletPage;
pub use review::{Reviewed, review};
