//! The owner's commands about a signing history, for runners of any protocol.
//!
//! ```text
//! interchange    summary, export and import (EIP-3076)
//! cluster_keys   keys by which a file may name a validator
//! running        these commands in a running node, between its duties
//! stopped        the same commands while no node runs
//! ```
//!
//! `hearth-slashing` has the rules and the database. This crate keeps the types of the local socket out of the signer.
//!
//! Invariant: a command that fails leaves the signing history unchanged.

mod cluster_keys;
mod interchange;
mod running;
mod stopped;

pub use cluster_keys::ClusterKeys;
pub use interchange::{
    Foreign, Horizon, SlashingDataError, check_chain, check_reach, first_in_the_future, first_in_the_future_of,
    read, read_file, read_for_chain, rename, summarize, write,
};
pub use running::{HistoryAccess, RunnerReply, RunningHistory};
pub use stopped::{StoppedNode, StoppedNodeError};
