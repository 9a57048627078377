//! The owner's request to change registered validators.

use std::path::Path;

use hearth_api::ssv_changes::SsvChange;

use crate::commands::clearance::WaitProgress;
use crate::commands::report::Subject;

/// A request to change one validator, or all validators that an account has with the same
/// operators.
#[derive(Clone, Copy)]
pub struct ChangeOrder<'a> {
    /// The validator or the account.
    pub subject: Subject,
    /// The operator IDs that select the SSV cluster. May be empty if the subject has only one
    /// cluster.
    pub operators: &'a [u64],
    pub change: &'a SsvChange,
    /// URLs of beacon nodes.
    pub beacon_nodes: &'a [String],
    /// Data directory of this node.
    pub home: &'a Path,
    /// Receives progress while the doppelganger check waits for blocks, which only happens for a
    /// reactivation.
    pub on_wait: WaitProgress<'a>,
}
