//! Plain data types that the node and the desktop app share, and the errors that users see.
//!
//! They have a crate of their own for two reasons. The crates that manage a node's files need them,
//! but must not reach the status view, the commands or the socket. And the app needs them, but must
//! not depend on those crates, which can hold keys.
//!
//! ```text
//! error.rs          errors that users see
//! check.rs          the three results of a safety check
//! text.rs           untrusted text, sanitized for display
//! settings.rs       settings that the app can change
//! display.rs        names of validators, and links to an explorer
//! web_pages.rs      web pages that Hearth links to
//! slashing.rs       signing history, and its exchange with other programs
//! slashings.rs      known slashings of distributed validators
//! lido.rs           addresses of Lido's staking module
//! cluster.rs        details of a cluster
//! exit.rs           exits of validators
//! deposit.rs        deposits for a cluster's validators
//! beacons.rs        beacon nodes, and the search for others
//! disclosure.rs     facts about a node that the other operators see
//! split.rs          keystores of existing validators whose keys will be split
//! old_client.rs     taking those keys out of the validator client that has run them
//! charter.rs        targets that the operators set themselves, and the monthly report
//! keys.rs           key shares and their backup
//! secret.rs         passwords that the owner types
//! mode.rs           what keeps a node running
//! money.rs          the contracts for a stake, and the warning about real money
//! ```
//!
//! Invariant: the names of fields and variants are part of the API, and must not change.

pub mod beacons;
pub mod charter;
pub mod check;
pub mod cluster;
pub mod deposit;
pub mod disclosure;
pub mod display;
pub mod error;
pub mod exit;
pub mod keys;
pub mod lido;
pub mod mode;
pub mod money;
pub mod old_client;
pub mod secret;
pub mod settings;
pub mod slashing;
pub mod slashings;
pub mod split;
pub mod text;
pub mod web_pages;
