//! API types for a node's settings. There are two interfaces: the app uses the `…Settings…` types,
//! which have a field for each common setting, and `hearth config` uses the `…Config…` types, which
//! address every setting by its key.

use hearth_types::ClusterId;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::secret::Secret;

/// Requests the settings.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct SettingsRequest {
    /// The cluster whose own settings to return, or `None` for the node's settings.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// In which clusters this node tells the other operators when it passed each stage of a missed
/// duty.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ExplainDuties {
    /// In no cluster.
    Never,
    /// In the clusters whose invitation said that operators would share this.
    #[default]
    Agreed,
    /// In all clusters.
    Always,
}

/// Addresses of another operator.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct PeerAddresses {
    /// The operator's number in the cluster.
    pub number: u8,
    /// `host:port`, `ip:port` or multiaddrs, which are tried in turn.
    pub addresses: Vec<String>,
}

/// Changes settings. Fields without a value stay as they are.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ChangeSettingsRequest {
    /// The cluster to change. Only the per-cluster settings can be changed this way: the listen
    /// addresses, and the addresses of the other operators.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// The beacon nodes, in order of preference. A redacted address, as shown in [`NodeSettings`],
    /// stands for the stored address with its secrets.
    pub beacon_nodes: Option<Vec<String>>,
    /// Name that other operators see.
    pub nickname: Option<String>,
    /// Time servers to compare the clock with; empty turns the comparison off.
    pub time_servers: Option<Vec<String>>,
    /// Addresses on which the node listens for other operators, `ip:port`.
    pub listen: Option<Vec<String>>,
    /// The addresses of the other operators. This replaces the whole list, so an operator that
    /// isn't listed loses its addresses.
    pub peers: Option<Vec<PeerAddresses>>,
    /// Relays for connections with other operators, `/ip4/…/tcp/…/p2p/<id>`.
    pub relays: Option<Vec<String>>,
    /// Address of the Prometheus metrics, `ip:port`; empty turns them off.
    pub metrics: Option<String>,
    /// Whether to keep the computer awake while validators are active. Takes effect at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub keep_awake: Option<bool>,
    /// The battery percentage at which the clusters stop, or 0 to never stop. Takes effect at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub battery_limit: Option<u8>,
    /// URL of Obol's API; empty turns it off. Takes effect at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub obol_api: Option<String>,
    /// The URL of an execution client, which is used for contract wallets and SSV Network. An empty
    /// string removes it. A redacted address, as shown in [`NodeSettings`], stands for the stored
    /// address with its secrets.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub execution_client: Option<String>,
    /// The URL of another execution client, which scans SSV Network's event logs instead. It has
    /// the same form as `execution_client`, and takes effect at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub log_client: Option<String>,
    /// Whether the node checks for Hearth updates automatically. Takes effect at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub check_updates: Option<bool>,
    /// Whether updates include preview releases. Takes effect at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub preview_releases: Option<bool>,
    /// Clusters in which the operators explain missed duties to each other. Takes effect at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub explain_duties: Option<ExplainDuties>,
    /// Whether to use blocks from builders.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub builders: Option<bool>,
    /// The URLs of the builders to request bids from, starting with the Gloas fork.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub builder_urls: Option<Vec<String>>,
    /// The gas limit that the cluster votes for, starting with the Gloas fork. An empty string
    /// removes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub gas_limit: Option<String>,
    /// The address at which this node's SSV operator takes part in key ceremonies (DKG). An empty
    /// string turns that off.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub ssv_ceremonies: Option<String>,
}

/// The settings of a node.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct NodeSettings {
    /// Beacon nodes in order of preference, without secrets in their addresses.
    pub beacon_nodes: Vec<String>,
    /// Name that other operators see.
    pub nickname: String,
    /// Time servers to compare the clock with.
    pub time_servers: Vec<String>,
    /// Addresses on which the node listens for other operators.
    pub listen: Vec<String>,
    /// Addresses of other operators, by their number.
    pub peers: Vec<PeerAddresses>,
    /// Relays for connections with other operators.
    pub relays: Vec<String>,
    /// Address of the Prometheus metrics, if they are on.
    pub metrics: Option<String>,
    /// Whether to keep the computer awake while validators are active. `None` means that the user
    /// hasn't decided yet, and the node keeps it awake in the meantime.
    pub keep_awake: Option<bool>,
    /// The battery percentage at which the clusters stop, or 0 to never stop.
    pub battery_limit: u8,
    /// The URL of Obol's API, without secrets. Operators that run Charon upload partial signatures
    /// there. `None` if it's turned off.
    pub obol_api: Option<String>,
    /// URL of an execution client without its secrets, if there is one.
    pub execution_client: Option<String>,
    /// URL of the execution client that scans SSV Network instead, without its secrets.
    pub log_client: Option<String>,
    /// The address at which this node's SSV operator takes part in key ceremonies (DKG), if it
    /// does.
    pub ssv_ceremonies: Option<String>,
    /// Whether the node checks for Hearth updates automatically.
    pub check_updates: bool,
    /// Whether updates include preview releases.
    pub preview_releases: bool,
    /// Clusters in which the operators explain missed duties to each other.
    pub explain_duties: ExplainDuties,
    /// Whether to use blocks from builders.
    pub builders: bool,
    /// The URLs of the builders to request bids from, starting with the Gloas fork.
    pub builder_urls: Vec<String>,
    /// The gas limit that the cluster votes for, starting with the Gloas fork, if one is set.
    pub gas_limit: Option<u64>,
}

/// Settings, and whether they are in effect.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct SettingsReply {
    /// Settings in the file.
    pub settings: NodeSettings,
    /// Path of the file.
    pub file: String,
    /// Whether the node must restart before the saved settings take effect.
    pub restart_needed: bool,
    /// The fields of `settings` that are overridden by the command line or an environment variable.
    pub command_line: Vec<String>,
    /// Networks for which a cluster can be planned.
    pub networks: Vec<String>,
    /// Public relays of Obol. The node uses them only if the owner adds them.
    pub obol_relays: Vec<String>,
    /// A sentence that tells the user what a relay learns about them.
    pub relay_learns: String,
    /// Text that tells the user what the operators of a new cluster can see of each other's nodes.
    pub operators_see: String,
}

/// Which settings files a `hearth config` request applies to.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ConfigTarget {
    /// The node's file, together with the cluster's file if there is only one cluster.
    #[default]
    Automatic,
    /// The node's file alone.
    Node,
    /// The file of the cluster whose directory in `clusters/` has this name. The cluster doesn't
    /// have to be running.
    Cluster(String),
}

/// Requests every setting.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ConfigRequest {
    pub target: ConfigTarget,
}

/// Every setting, without secrets.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ConfigReply {
    pub settings: Vec<ConfigEntry>,
    /// Whether the values are those of a running node. Otherwise they come from the files alone.
    pub running: bool,
    /// Invalid settings in the files.
    pub problems: Vec<ConfigProblem>,
}

/// One setting.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ConfigEntry {
    /// Name in `settings.toml`, such as `beacon-nodes` or `ssv.listen`.
    pub key: String,
    /// Directory in `clusters/` of the cluster that this value applies to. `None`: it's the node's
    /// value.
    pub cluster: Option<String>,
    /// Value in effect.
    #[cfg_attr(feature = "typescript", ts(type = "unknown"))]
    pub value: Value,
    pub source: ConfigSource,
    /// Value according to the files and the defaults.
    #[cfg_attr(feature = "typescript", ts(type = "unknown"))]
    pub saved: Value,
    /// Path of the file that has the saved value. `None`: it's the default.
    pub file: Option<String>,
    /// Whether the node needs a restart to use the saved value.
    pub restart_needed: bool,
    /// Whether the node was started with an option or an environment variable for this setting.
    pub overridden: bool,
}

/// Where the value that is in effect comes from.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ConfigSource {
    Default,
    NodeFile,
    ClusterFile,
    /// The running node's command line or environment.
    CommandLine,
    /// The value was read when the node started, and the files have changed since.
    LastStart,
    /// A practice run overrides the value, so that everything stays on this computer.
    Practice,
}

/// Invalid setting in a file.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ConfigProblem {
    pub key: String,
    pub reason: String,
    /// Path of the file.
    pub file: String,
    /// Directory in `clusters/` that has the file. `None`: it's the node's file.
    pub cluster: Option<String>,
    /// The dotted name of the invalid entry, such as `peers.2`, if `key` is a table.
    pub entry: Option<String>,
    /// The line in the file, from 1.
    pub line: Option<u32>,
    /// Whether unsetting `entry`, or else `key`, solves the problem without deleting other values.
    pub removable: bool,
}

/// Changes any settings. If one value is invalid, nothing changes.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ChangeConfigRequest {
    pub target: ConfigTarget,
    pub edits: Vec<ConfigEdit>,
    /// Whether the user has confirmed a risky edit: one that changes who signs, or affects a safety
    /// check.
    pub confirmed: bool,
}

/// Change of one setting.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct ConfigEdit {
    /// Name in `settings.toml`, with dots for the parts of a table, such as `peers.2`.
    pub key: String,
    /// New value as the owner typed it. `None` removes the setting from the file.
    pub value: Option<Secret>,
}

/// Result of a [`ChangeConfigRequest`].
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct ChangeConfigReply {
    /// Risks that the owner has to confirm first. If there are any, nothing has changed.
    pub unconfirmed: Vec<String>,
    /// Paths of the files that have changed.
    pub changed_files: Vec<String>,
    pub config: ConfigReply,
}
