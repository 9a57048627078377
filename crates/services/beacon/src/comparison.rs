//! What the duties and the background requests of `attestation_data` share.

use std::collections::BTreeSet;
use std::sync::Mutex;

use tokio::sync::Notify;

use crate::checkpoint_vote::CheckpointVote;

#[derive(Debug, Default)]
pub(crate) struct Comparison {
    pub(crate) vote: Mutex<CheckpointVote>,
    /// The nodes that missed the last wait. No duty waits for them until they've been in time for
    /// one.
    pub(crate) late_nodes: Mutex<BTreeSet<usize>>,
    pub(crate) duty_began: Notify,
}
