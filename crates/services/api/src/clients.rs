//! The execution client and consensus client that Hearth can install and run for the node's owner.
//!
//! To install them, the app asks for a [`ClientsOffer`], shows it, and sends a [`ClientsOrder`].
//! [`ClientsView`] then reports their state. `hearth-clients` runs the clients and writes the text.

use serde::{Deserialize, Serialize};

use crate::severity::Severity;

/// Whether a client is an execution client or a consensus client.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ClientLayer {
    /// The client executes transactions.
    Execution,
    /// The client is the beacon node.
    Consensus,
}

impl ClientLayer {
    /// Both layers, in the order in which their clients start.
    pub const ALL: [Self; 2] = [Self::Execution, Self::Consensus];
}

/// State of the clients.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientsView {
    /// Current step.
    pub stage: ClientsStage,
    /// The state in a sentence or two.
    pub sentence: String,
    /// Whether the clients are making progress toward the head of the chain, and have never reached
    /// it before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(test, ts(as = "Option<bool>", optional))]
    pub first_sync: bool,
    /// Estimated progress of the current stage.
    pub percent: Option<u8>,
    /// Estimated time left in the current stage.
    pub left_ms: Option<u64>,
    /// The execution client and the consensus client.
    pub clients: Vec<ClientView>,
    /// Name of their network.
    pub network: String,
    /// Folder with their databases.
    pub folder: String,
    /// Address of the beacon API.
    pub beacon_node: String,
    /// Address of the execution client's JSON-RPC API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub execution_client: Option<String>,
    /// Free space on that disk.
    pub free_gib: Option<u64>,
    /// Days until Hearth stops the clients for lack of disk space. `None` if that's unknown or more
    /// than a year away.
    pub full_in_days: Option<u32>,
    /// Whether the operating system can block the clients' access to Hearth's directories.
    pub confined: bool,
    /// The state of any updates and of a switch to another client, one sentence each.
    pub updates: Vec<String>,
    /// Problems, the most severe one first.
    pub problems: Vec<ClientsProblem>,
}

/// The stage that the clients are in. An installation goes through the first four in order.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ClientsStage {
    /// The clients are being downloaded, and are started once as a test.
    Download,
    /// Checkpoint sync: the consensus client loads a recent state, and other providers confirm it.
    Checkpoint,
    /// The clients haven't reached the head of the chain.
    CatchingUp,
    /// The clients follow the head of the chain.
    Ready,
    /// The clients were stopped by the owner or because the disk is full, or one of them hasn't
    /// passed its test start.
    #[default]
    Stopped,
    /// The clients' files are being deleted.
    Removing,
}

impl ClientsStage {
    /// Whether this is one of the stages that lead up to [`Self::Ready`].
    pub const fn is_on_the_way(self) -> bool {
        matches!(self, Self::Download | Self::Checkpoint | Self::CatchingUp)
    }
}

/// One client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientView {
    pub name: String,
    pub layer: ClientLayer,
    /// The client's version, or `None` if the owner supplied the binary.
    pub version: Option<String>,
    /// Version that kept exiting on this computer.
    pub failed_version: Option<String>,
    /// Whether its process runs.
    pub running: bool,
    /// The client's peer count, or `None` if it doesn't respond.
    pub peers: Option<u32>,
    /// Clients that can replace it on this system.
    pub alternatives: Vec<String>,
    /// Newer version that waits for the owner's approval.
    pub update: Option<ClientRelease>,
    /// Name and version of a replacement that the owner has asked for, and can cancel.
    pub replacement: Option<String>,
    /// A suggested fix, if the client failed to start or may fail to.
    pub remedy: Option<ClientRemedy>,
    /// Names of the command-line options that the owner has added. The values are left out, because
    /// they may be secret.
    pub added_options: Vec<String>,
    /// The added options that override one of Hearth's own.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(as = "Option<Vec<String>>", optional))]
    pub replaced_options: Vec<String>,
    /// Names of Hearth's options that the owner has removed without a replacement.
    pub dropped_options: Vec<String>,
}

/// A fix that Hearth suggests for a client that has trouble starting.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ClientRemedy {
    /// Switch to the next best client.
    Switch {
        /// The client's name.
        client: String,
    },
    /// Go back to the previous version, and sync again.
    GoBack {
        /// That version.
        version: String,
    },
    /// Start the client even though its help output doesn't list one of the options.
    Proceed,
}

/// Version of a client that Hearth can download.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientRelease {
    pub version: String,
    /// Time of its publication.
    pub published_ms: Option<u64>,
    /// Address of its release notes.
    pub notes: Option<String>,
    /// Says how old the release is and how it's verified, in whole sentences.
    pub description: String,
    /// IDs of the downloads for the client and its runtime, to pass in
    /// [`ChangeClientsRequest::files`].
    pub files: Vec<String>,
}

/// Problem of the clients.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientsProblem {
    pub topic: ClientsTopic,
    pub severity: Severity,
    /// The problem in whole sentences.
    pub reason: String,
    /// How the client exited, if the problem is that it keeps exiting.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub exit: Option<ClientExit>,
}

/// How a client ended when Hearth hadn't asked it to stop.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ClientExit {
    /// The system or the client reported a lack of memory.
    OutOfMemory,
    /// The system or another process killed it.
    Killed,
    /// Any other exit. The client's log may have the reason.
    Other,
}

/// Kind of a problem. Each has its own alert.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum ClientsTopic {
    /// A client cannot be installed or started.
    Program,
    /// The clients are running out of disk space.
    Disk,
    /// The checkpoint is not confirmed.
    Checkpoint,
    /// A client needs another version.
    Version,
    /// Another user can replace their folder.
    Folder,
}

/// What the owner can choose for an installation. Hearth decides everything else.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ClientsOptions {
    /// Name of the network. Defaults to the cluster's network, or else Hoodi.
    pub network: Option<String>,
    /// The directory for binaries and data. If it already has other files, Hearth creates a
    /// subdirectory.
    pub folder: Option<String>,
    /// Names of clients, each with an optional version: `geth`, `geth@1.17.5`.
    pub clients: Vec<String>,
    /// Paths of client binaries that the owner has downloaded. The file name identifies the client.
    pub programs: Vec<String>,
    /// This operator's number. Defaults to its number in the cluster, or in the cluster being
    /// formed, or else 1.
    pub seat: Option<u8>,
    /// Whether the execution client must keep all event logs, as SSV requires. By default, it does
    /// if the node uses SSV Network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub for_ssv: Option<bool>,
}

/// Clients that Hearth would install.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientsOffer {
    /// Name of the network.
    pub network: String,
    /// All networks.
    pub networks: Vec<String>,
    /// The execution client and the consensus client.
    pub clients: Vec<OfferedClient>,
    /// Why Hearth chose this pair of clients.
    pub reason: String,
    /// Folder for their databases.
    pub folder: String,
    /// Space that they need, with room to grow.
    pub needed_gib: u64,
    /// Free space.
    pub free_gib: u64,
    /// Size of the programs that are downloaded.
    pub download_mib: u64,
    /// IDs of the downloads, to pass in [`ChangeClientsRequest::files`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub files: Option<Vec<String>>,
    /// Estimated time until they follow the chain.
    pub hours: u32,
    /// Things that the owner should know before installing.
    pub notes: Vec<String>,
    /// Warning that another user can replace the folder, with the command that prevents it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub warning: Option<String>,
    /// Reasons not to install, which the owner can override.
    pub doubts: Vec<String>,
    /// Reasons why the clients can't be installed.
    pub obstacles: Vec<String>,
}

/// Client of an offer.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OfferedClient {
    pub name: String,
    pub layer: ClientLayer,
    /// The client's version, or `None` if the owner supplied the binary.
    pub version: Option<String>,
    pub license: String,
    /// URL of any terms of use that the owner accepts by installing the client.
    pub terms: Option<String>,
    /// Clients that can replace it on this system.
    pub alternatives: Vec<String>,
    /// Whether the owner has to supply the binary, because Hearth can't download it.
    pub needs_program: bool,
    /// The runtime that the client needs, such as Java.
    pub runtime: Option<String>,
    /// The client's release, or `None` if the owner supplied the binary.
    pub release: Option<ClientRelease>,
}

/// Something that the owner tells Hearth to do with the clients.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case", deny_unknown_fields)]
pub enum ClientsOrder {
    /// Install and start the clients of the offer for these options.
    Install {
        options: ClientsOptions,
        /// Whether to install in spite of [`ClientsOffer::doubts`].
        anyway: bool,
    },
    /// Start the clients again, and retry a failed download or test start.
    Start,
    /// Stop the clients until they are next started.
    Stop,
    /// Look for new versions. Listing their files in [`ChangeClientsRequest::files`] approves them.
    Update {
        /// Whether to install them immediately, instead of taking turns with the other operators.
        now: bool,
    },
    /// Switch to another client, or to another binary of the same client.
    Switch {
        /// Name of the new client, with an optional version after `@`. Defaults to the client in
        /// `programs`.
        client: Option<String>,
        /// Paths of programs that the owner has downloaded.
        programs: Vec<String>,
        /// Whether to sync from scratch, because the new version can't read the existing data.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, ts(optional))]
        resync: Option<bool>,
    },
    /// Change the command line of a client, or of its pending replacement.
    Options {
        layer: ClientLayer,
        /// Options to add, each as `--name` or `--name=value`. Each one replaces any existing
        /// options with the same name.
        add: Vec<String>,
        /// Names of options to leave out.
        drop: Vec<String>,
        /// Whether to undo all earlier changes first.
        reset: bool,
    },
    /// Start a client even though its help output doesn't list all of the options.
    Proceed { layer: ClientLayer },
    /// Keep a client, and forget the replacement that the owner has asked for.
    Cancel { layer: ClientLayer },
    /// Delete a client's data and sync again.
    Resync { layer: ClientLayer },
    /// Stop the clients, and delete everything that Hearth has created for them.
    Remove,
}

/// Carries out or previews a [`ClientsOrder`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct ChangeClientsRequest {
    pub order: ClientsOrder,
    /// Whether to carry out the order. If `false`, it's only checked.
    pub confirmed: bool,
    /// IDs of the downloads that the owner was shown in an offer or an earlier reply. If set, the
    /// order installs no other files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub files: Option<Vec<String>>,
}

/// The result of a [`ChangeClientsRequest`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ChangeClientsReply {
    /// How the change affects the clients' data and the clusters, one sentence each. Empty if it
    /// disturbs nothing.
    pub effects: Vec<String>,
    /// IDs of the downloads that the order installs, or `None` if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub files: Option<Vec<String>>,
    /// The new state; `None` without clients.
    pub clients: Option<ClientsView>,
}

/// Requests the latest lines that a client has printed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct ClientLogRequest {
    pub layer: ClientLayer,
    /// How many lines to return. Only the last 256 KiB of the log are available.
    pub lines: u16,
}

/// Latest lines of a client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ClientLogReply {
    /// The lines, the oldest one first.
    pub lines: Vec<String>,
}
