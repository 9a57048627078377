//! Errors that stop a node or one of its clusters.

use std::path::PathBuf;

use hearth_beacon::{ConnectError, InvalidNodeUrl};
use hearth_home::folder::FolderError;
use hearth_obol_node::ObolError;
use hearth_runtime::DriverError;
use hearth_settings::SettingsError;
use hearth_ssv_node::OperatorError;
use hearth_text::text;
use hearth_types::ClusterId;
use thiserror::Error;

/// Error that stops a node or a cluster.
#[derive(Debug, Error)]
pub enum RunError {
    /// The data directory cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// A file that the node needs, to know whether it's safe to start, can't be read.
    #[error("{}", text!("start.unreadable", error = .0))]
    Unreadable(std::io::Error),
    /// The settings of one of several clusters cannot be used.
    #[error(transparent)]
    Settings(#[from] SettingsError),
    /// Two folders have key shares of one validator.
    #[error("{}", text!("start.sameValidators", one = one.display(), other = other.display()))]
    DuplicateValidator {
        /// The folder of the cluster that is refused.
        one: PathBuf,
        /// The folder of the cluster that already has the validator.
        other: PathBuf,
    },
    /// An Obol cluster failed to start.
    #[error(transparent)]
    Obol(ObolError),
    /// The cluster's keys were split offline, and the search for copied key shares hasn't passed.
    #[error("{}", text!("start.uncheckedSplit", reason = .0))]
    UncheckedSplit(String),
    /// The SSV operator failed to start.
    #[error(transparent)]
    Ssv(OperatorError),
    /// No beacon node is configured.
    #[error("{}", text!("start.noBeaconNode"))]
    NoBeaconNode,
    /// The URL of a beacon node is invalid.
    #[error(transparent)]
    BeaconUrl(#[from] InvalidNodeUrl),
    /// No usable beacon node.
    #[error(transparent)]
    Beacon(#[from] ConnectError),
    /// Cluster and beacon node use different networks.
    #[error("{}", text!("start.otherNetwork", cluster, chain))]
    OtherNetwork {
        /// The cluster's ID, which is the hash of its lock file.
        id: ClusterId,
        /// The name of the cluster's network, or its genesis fork version if the name is unknown.
        cluster: String,
        /// The beacon node's network, in the same form.
        chain: String,
    },
    /// The graffiti is too long.
    #[error("{}", text!("start.graffiti"))]
    Graffiti,
    /// A part of the running node failed.
    #[error(transparent)]
    Broken(#[from] DriverError),
}

impl From<ObolError> for RunError {
    fn from(error: ObolError) -> Self {
        match error {
            ObolError::Folder(error) => error.into(),
            ObolError::Broken(error) => error.into(),
            other => Self::Obol(other),
        }
    }
}

impl From<OperatorError> for RunError {
    fn from(error: OperatorError) -> Self {
        match error {
            OperatorError::Broken(error) => error.into(),
            other => Self::Ssv(other),
        }
    }
}

impl RunError {
    /// Whether retrying is pointless until the node restarts.
    pub(crate) const fn lasts_until_restart(&self) -> bool {
        matches!(
            self,
            Self::DuplicateValidator { .. }
                | Self::Obol(ObolError::Replaced(_))
                | Self::OtherNetwork { .. }
        )
    }

    /// Whether the node stays up and tries again if no cluster runs because of this error. The
    /// search for copied key shares needs a running node, and can take hours.
    pub(crate) const fn lets_node_wait(&self, stays_without_cluster: bool) -> bool {
        match self {
            Self::Broken(_) => false,
            Self::UncheckedSplit(_) => true,
            _ => stays_without_cluster,
        }
    }

    /// Returns the cluster if it failed even though its files are fine, so it can still be backed
    /// up.
    pub(crate) const fn intact_cluster(&self) -> Option<ClusterId> {
        if let Self::OtherNetwork { id, .. } = self { Some(*id) } else { None }
    }
}
