//! The ways to run a node.

use serde::{Deserialize, Serialize};

/// Program or session that keeps a node running.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Mode {
    /// Not known.
    #[default]
    Unknown,
    /// A terminal, or another program of the user.
    Foreground,
    /// The user's session.
    WhileSignedIn,
    /// The system, from boot on.
    AlwaysOn,
}
