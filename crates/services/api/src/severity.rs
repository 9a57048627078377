//! Severity of alerts, for the alerts themselves and for the channels that send them.

use serde::{Deserialize, Serialize};

/// Severity of an alert.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// For information only.
    Info,
    /// Something is wrong, but the validator continues.
    Warning,
    /// The validator has stopped, or is about to.
    Critical,
}
