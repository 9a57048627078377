//! Finds out on chain how a node's duties turned out, and stores the results.
//!
//! Submitting an attestation or a block doesn't guarantee that it's included. This crate works out
//! what was included and what the validators earned, and keeps the record for the app and reports.
//! It's unrelated to the signing history, which is the slashing protection database.
//!
//! ```text
//! chain_search  decides which blocks, rewards and balances to request, and reads the responses
//! history       SQLite store of a month's duties and alerts, earnings, and network comparisons
//! ```
//!
//! This crate opens no network connections and holds no keys. `hearth-monitor` sends the requests
//! to the beacon nodes.
//!
//! Invariant: a duty never waits for this crate.

pub mod chain_search;
mod history;

pub use history::{
    AbsenceHour, BalanceUpdate, Balances, CheckedEpochs, ClusterReplacement, DutyHistory,
    DutyOwner, HourCounts, Milestones, Nicknames,
};
