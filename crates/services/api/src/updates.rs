//! Updates of Hearth: the newest release, the progress of its installation, and the versions of the
//! other operators.

use serde::{Deserialize, Serialize};

/// Updates of a node's programs.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct UpdatesView {
    /// Progress of an update.
    pub state: UpdateState,
    /// Newest release, if it is newer than the node.
    pub release: Option<ReleaseView>,
    /// Whether the node is checking for a release right now.
    pub checking: bool,
    /// Time of the last successful check.
    pub checked_ms: Option<u64>,
    /// The public keys that signed the publisher's response to that check, in minisign format and
    /// separated by commas.
    pub signed_by: Option<String>,
    /// Whether the node also uses preview releases. `None` if the publisher has none.
    pub previews: Option<bool>,
    /// Why the last check or update changed nothing, or was undone, as a sentence.
    pub problem: Option<String>,
    /// Version that failed on this computer, until the owner decides about it.
    pub undone: Option<String>,
    /// Versions of the other operators.
    pub operators: Vec<OperatorVersion>,
    /// A sentence on which operator is trying the release first, and when this node will follow.
    /// `None` if this node isn't waiting for its turn.
    pub turn: Option<String>,
}

/// Progress of an update.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum UpdateState {
    /// This build has no update URL, because its publisher didn't set one.
    #[default]
    Unavailable,
    /// No newer release is known.
    Current,
    /// There is a newer release, and the owner has not decided.
    Available,
    /// There is a newer release that the owner has skipped, or that failed on this computer.
    Skipped,
    /// The release is being fetched.
    Fetching {
        /// Part that has arrived.
        percent: u8,
    },
    /// The node is waiting for a good time to restart into the new version.
    Waiting {
        /// When it will restart. `None` means as soon as enough other operators are online.
        until_ms: Option<u64>,
    },
    /// The node restarts.
    Restarting,
    /// The new version is running on trial. If its duties fail in two epochs, it's rolled back.
    Trial {
        /// The version to roll back to.
        from: String,
    },
    /// A package manager has installed a newer version, which takes effect at the next restart.
    Installed {
        /// That version.
        version: String,
    },
}

/// Release of Hearth.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ReleaseView {
    pub version: String,
    /// Changes that matter to owners, in plain words.
    pub notes: Vec<String>,
    /// Whether it closes a security hole.
    pub security: bool,
    /// Whether it supports a network upgrade that this version does not.
    #[serde(default)]
    pub has_next_fork: bool,
    /// Whether it also supports the upgrade after that one.
    #[serde(default)]
    pub has_fork_after_next: bool,
    /// How it is installed.
    pub installation: Installation,
    /// Web page of an unsigned release. The node knows only its version, and doesn't install it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub page: Option<String>,
}

/// Way in which a release is installed.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Installation {
    /// The node installs it.
    #[default]
    ByItself,
    /// The owner has to run a command, because the binaries belong to a package manager or to
    /// another user.
    Command { command: String },
    /// The owner installs it the way Hearth was installed.
    ByHand,
}

/// Version of another operator's program.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OperatorVersion {
    /// Name of the cluster.
    pub cluster: String,
    /// Number of the operator.
    pub number: u8,
    /// Name of the operator.
    pub name: String,
    /// Program and version; `None` if they are not known.
    pub program: Option<String>,
    /// Whether the operator's client works with the newest signed release, or with this version if
    /// there is none.
    pub fits: Fit,
}

/// Whether two versions work together.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Fit {
    Works,
    /// The other operator must update first.
    TooOld,
    /// Not known.
    #[default]
    Unknown,
}

/// Tells the node what to do about a release.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct UpdateRequest {
    pub choice: UpdateChoice,
}

/// Decision about a release.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum UpdateChoice {
    /// Look for a release.
    #[default]
    Check,
    /// Install it, and restart when that disturbs no duty.
    AtGoodTime,
    /// Install it, and restart after the duty in progress.
    Now,
    /// Do not install it for the time being.
    Cancel,
    /// Never install this version.
    Skip,
}
