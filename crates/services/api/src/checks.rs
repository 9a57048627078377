//! Checks of the node's environment: the clock, Ethereum clients, reachability, disk, memory,
//! sleep, power, and whether the node starts after a reboot.
//!
//! The results are shown during setup, before the node has a cluster, and in the app at any time.
//! `hearth-status` grades the measurements and writes the text.

use serde::{Deserialize, Serialize};

use crate::beacons::{AddressProblem, BeaconState, UnexpectedResponse};

/// One check, with its measurement, grade and text.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Check {
    pub measured: Measured,
    pub grade: Grade,
    /// Name of the check, in a word or two.
    pub title: String,
    /// Result as a sentence.
    pub found: String,
    /// Why it matters.
    pub why: String,
    /// Suggested action; `None` if there is none.
    pub remedy: Option<String>,
}

/// Grade of a measurement, from best to worst.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Grade {
    /// As it should be.
    Good,
    /// Not measured, or not measurable.
    Unknown,
    /// It works, but could be better.
    Amber,
    /// A node can't work in this condition.
    Red,
}

/// Measurement with the data that a translation of its text needs.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "check", rename_all = "snake_case")]
pub enum Measured {
    /// Accuracy of the computer's clock.
    Clock {
        /// The true time minus the computer's time, so a positive value means that the clock is
        /// behind. `None` if no source is available.
        offset_ms: Option<i64>,
        /// Source of the true time.
        source: ClockSource,
    },
    /// A beacon node, or the fact that none is set.
    BeaconNode {
        /// The beacon node's address; `None` if none is set.
        url: Option<String>,
        /// Whether it can be used.
        state: BeaconState,
        /// What kind of response came back, if the state is `unexpected_response`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        unexpected: Option<UnexpectedResponse>,
        /// Why the address may not work from where the node runs, if the state is `silent`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        address_problem: Option<AddressProblem>,
        /// Latest response time.
        latency_ms: Option<u64>,
        /// The 95th percentile of the delay from the start of a slot until the beacon node has that
        /// slot's block.
        head_delay_ms: Option<u64>,
        /// Whether another beacon node is standing in while this one can't be used.
        #[serde(default)]
        replaced: bool,
        /// The error, if the beacon node's blocks can't be read.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        blocks_error: Option<String>,
    },
    /// The execution client in the settings.
    ExecutionClient {
        /// Its address, and how it responded.
        client: ExecutionClientView,
        /// The beacon nodes' network, once it's known.
        network: Option<String>,
    },
    /// Whether other operators can reach this node.
    Reachability {
        /// Operators that have opened a connection to this node, which proves that it's reachable
        /// for them.
        #[serde(rename = "dialled_in")]
        dialed_in: Vec<String>,
        /// Operators with a direct connection.
        direct: u8,
        /// Operators that are connected only through a relay.
        relayed: u8,
        /// Other operators, in all clusters.
        others: u8,
        /// State of the port mapping on the router.
        router: RouterState,
    },
    /// This node's peer connections as an SSV operator.
    SsvPeers {
        /// Connected nodes.
        peers: u32,
        /// How many of those connections are inbound.
        inbound: u32,
        /// Whether the operator has validators. Without any, it doesn't look for peers.
        needed: bool,
        /// The node's TCP port.
        port: u16,
        /// The node's UDP port. 0: discovery is off.
        discovery_port: u16,
    },
    /// Whether this node, as an SSV operator, can read the SSV registry.
    SsvRegistry {
        /// Whether the node has found its operator in the registry.
        registered: bool,
        /// Why the registry can't be read, if it can't.
        problem: Option<String>,
    },
    /// Space on the disk of the data folder.
    Disk {
        /// Free space.
        free_mib: Option<u64>,
        /// Days until the disk is full, at the rate of the last few hours.
        full_in_days: Option<u32>,
    },
    /// Memory.
    Memory {
        /// Memory that is still available to programs.
        available_mib: Option<u64>,
    },
    /// Whether the computer goes to sleep automatically.
    Sleep {
        /// The sleep setting.
        setting: SleepSetting,
        /// Number of times that it slept since the node's start.
        slept: u32,
        /// Whether the node keeps it awake.
        #[serde(default)]
        awake: KeepAwake,
    },
    /// Power supply of the computer.
    Power {
        /// Mains or battery.
        source: PowerSource,
        /// Minutes until the battery is empty.
        minutes_left: Option<u32>,
    },
    /// Whether a node with validators returns after a restart of the computer.
    Reboot {
        /// When the node would start.
        starts: AfterReboot,
        /// The directory of the Ethereum clients that Hearth runs, if it's in a location where
        /// macOS can deny access to a background service.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        guarded_folder: Option<String>,
    },
}

/// The result of the latest request for the execution client's chain ID.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ExecutionClientView {
    /// The client's address, without credentials.
    pub url: String,
    pub state: ExecutionClientState,
}

/// How an execution client responded.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ExecutionClientState {
    /// It reported its chain ID.
    Responds { chain_id: u64 },
    /// Its address is on the node's computer, and nothing is listening on that port.
    PortClosed { port: u16 },
    /// The request failed in another way.
    Unusable {
        /// The cause, as a sentence without its full stop.
        reason: String,
    },
}

/// When a node starts after its computer reboots.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum AfterReboot {
    /// Not known, as in a container.
    Unknown,
    /// At boot.
    AtBoot,
    /// At boot, but the key for the node's encrypted files is only in the keychain, which is still
    /// locked then.
    WithoutKey,
    /// Once someone enters a password to unlock the disk, which macOS has encrypted.
    AfterUnlock,
    /// When its user signs in.
    AtSignIn,
    /// Only by hand.
    Never,
}

/// Source of the true time.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ClockSource {
    /// No source responded.
    #[default]
    #[serde(rename = "nobody")]
    Unavailable,
    /// Time servers on the internet.
    TimeServers,
    /// The other operators' nodes.
    Operators,
}

/// Sleep setting of a computer.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum SleepSetting {
    /// Not known.
    #[default]
    Unknown,
    /// Never.
    Never,
    /// The computer sleeps after being idle.
    WhenIdle {
        /// The idle time, or zero if it's unknown.
        minutes: u32,
    },
}

/// Whether a node keeps its computer awake.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum KeepAwake {
    /// No validator is active, so the computer may sleep.
    #[default]
    NotNeeded,
    /// The owner turned it off.
    TurnedOff,
    /// The node keeps it awake until no validator is active.
    Held,
    /// The system does not allow it.
    Refused { reason: String },
}

/// Power supply of a computer.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum PowerSource {
    /// Not known.
    #[default]
    Unknown,
    /// Mains without a battery.
    MainsOnly,
    /// Mains with a battery.
    Mains,
    /// A battery.
    Battery,
}

/// State of the port mapping on the router.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum RouterState {
    /// Not requested, or no response yet.
    #[default]
    Unknown,
    /// No router responded. There is none, or it does not support port mappings.
    Silent,
    /// The router rejects the port mapping.
    Refuses {
        /// The router's reason.
        reason: String,
    },
    /// The router is behind another router.
    Nested {
        /// The router's own address, which is not reachable from the internet.
        address: String,
    },
    /// The port is open.
    Open {
        /// Addresses on the internet, as `ip:port`.
        outside: Vec<String>,
    },
}

/// Requests new measurements.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ChecksRequest {}

/// Results of the checks.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ChecksReply {
    /// The list, in display order.
    pub checks: Vec<Check>,
}
