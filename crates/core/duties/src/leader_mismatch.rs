//! The setting for a consensus leader that sees another chain than our beacon node does.

use serde::Deserialize;

/// Policy for proposals whose source or target differs from our own beacon node's.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "kebab-case")]
pub enum LeaderMismatchPolicy {
    /// Don't support the proposal with a PREPARE vote, and ask the beacon node again. If the chain
    /// is split, one side is wrong.
    #[default]
    Refuse,
    /// Support the proposal, so that the cluster attests to the chain that its leaders see. A
    /// validator's first attestation after a start or a missed epoch is still treated as with
    /// [`Self::Refuse`].
    Follow,
}
