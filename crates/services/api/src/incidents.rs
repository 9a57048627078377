//! Incidents of a node's process: unexpected exits, time offline, and parts that have failed.

use serde::{Deserialize, Serialize};

/// Incidents that are reported to the owner. The node stores them across restarts.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct NodeIncidents {
    /// The latest unexpected exit; `None` if there was none in the last hour.
    pub exit: Option<UnexpectedExit>,
    /// The latest long downtime, or `None` if the node has been back for more than an hour.
    pub absence: Option<Downtime>,
    /// Why the notification channels cannot be read, as a sentence without its full stop. No alert
    /// is sent meanwhile.
    pub channels_unreadable: Option<String>,
    /// Why the node can't open its local socket, as a sentence without its full stop. The app can't
    /// connect in the meantime.
    pub socket_failed: Option<String>,
    /// Why the key shares are in the node's own process instead of a separate signer, as a sentence
    /// without its full stop.
    pub signer_in_node: Option<String>,
    /// Names of the background tasks that failed within the last hour, and are being restarted.
    pub restarted_tasks: Vec<String>,
    /// Features that duties don't need, and that haven't been able to start.
    pub unavailable: Vec<UnavailableFeature>,
}

/// An optional feature whose port or file can't be opened. The node keeps trying.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct UnavailableFeature {
    /// The feature's name as a noun phrase, such as `metrics`.
    pub feature: String,
    /// The address or path that can't be opened.
    pub target: String,
    /// The cause as a sentence without its full stop.
    pub reason: String,
}

/// An exit of the node that neither its owner nor the system had requested.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct UnexpectedExit {
    /// Time of the exit, accurate to a minute.
    pub at_ms: u64,
    /// The same time as local time, such as `14:03`.
    pub at: String,
    /// The number of unexpected exits in the hour up to and including this one.
    pub times: u32,
    /// The cause as a sentence without its full stop, if it is known.
    pub reason: Option<String>,
    /// Whether a notification channel has delivered a message about it.
    pub told: bool,
}

/// A time in which the node did not run, or the computer was asleep.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Downtime {
    /// When the node was last known to run.
    pub from_ms: u64,
    /// The same time as local time, such as `22:14`.
    pub from: String,
    /// When the downtime ended.
    pub to_ms: u64,
    /// Whether a notification channel has delivered a message about it.
    pub told: bool,
}
