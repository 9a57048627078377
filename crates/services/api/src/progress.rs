//! Progress of a call that takes long.

use serde::{Deserialize, Serialize};

/// Requests the progress. The node replies at once, so a caller also learns that it still runs.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ProgressRequest {}

/// Progress of a backup, its test, a restore or an import.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ProgressReply {
    /// Finished part. `None`: no work with countable steps is in progress.
    pub percent: Option<u8>,
}
