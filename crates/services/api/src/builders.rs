//! Which builders a cluster's operators use from Gloas on, as far as this node knows.
//!
//! A builder is only asked for bids if a threshold of operators sign its host. So URLs with the
//! same host count as one builder, whatever their scheme, port and path. An *origin* is a URL with
//! only its scheme, host and port.

use hearth_text::text;
use serde::{Deserialize, Serialize};

/// The builders of a cluster's operators.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct BuildersView {
    /// Whether this node is running with `builders` on.
    pub enabled: bool,
    /// Each builder that an operator is known to use, starting with the most widely used.
    pub support: Vec<BuilderSupport>,
    /// This node's list, and those that the other operators share.
    pub lists: Vec<BuilderList>,
}

/// Which operators use one builder.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct BuilderSupport {
    pub host: String,
    /// Numbers of the operators that list it and have `builders` on.
    pub listed_by: Vec<u8>,
    /// Numbers of the operators that may or may not use it.
    pub unknown: Vec<u8>,
}

/// The builders that one operator uses. There are none while it has `builders` off.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct BuilderList {
    /// Number of the operator.
    pub operator: u8,
    /// One origin for each host. Another operator's are all public.
    pub origins: Vec<String>,
    /// Whether the operator uses no builders other than these.
    pub is_complete: bool,
}

/// How close a builder is to being asked for bids, in numbers of operators.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct BuilderCount {
    pub listed: u8,
    pub unknown: u8,
    pub operators: u8,
    pub needed: u8,
}

impl BuilderSupport {
    /// Compares the builder's operators with the size and threshold of their cluster.
    pub fn count(&self, operators: usize, threshold: u8) -> BuilderCount {
        let count = |length: usize| u8::try_from(length).unwrap_or(u8::MAX);
        BuilderCount {
            listed: count(self.listed_by.len()),
            unknown: count(self.unknown.len()),
            operators: count(operators),
            needed: threshold,
        }
    }
}

impl BuilderCount {
    /// Whether enough operators are known to use the builder.
    pub const fn has_threshold(self) -> bool {
        self.listed >= self.needed
    }

    /// Whether there would be enough if all the unknown operators used it too.
    pub const fn may_have_threshold(self) -> bool {
        self.listed.saturating_add(self.unknown) >= self.needed
    }

    /// Formats the count, as in "1 of 4 operators, 3 needed".
    pub fn describe(self) -> String {
        let Self { listed, unknown, operators, needed } = self;
        if unknown == 0 {
            text!("builderCount.known", listed, operators, needed)
        } else {
            text!("builderCount.partlyKnown", listed, operators, needed, unknown)
        }
    }
}
