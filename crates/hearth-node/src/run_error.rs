//! Errors that stop a node or one of its clusters.

use std::path::PathBuf;

use hearth_beacon::{ConnectError, InvalidNodeUrl};
use hearth_cluster::settings::SettingsError;
use hearth_cluster::{ClusterMemberError, KeyGuardError};
use hearth_home::folder::FolderError;
use hearth_text::text;
use hearth_types::ForkVersion;
use thiserror::Error;

use crate::driver_error::DriverError;
use crate::rollback_marker::CopyRuns;

/// Error that stops a node or a cluster.
#[derive(Debug, Error)]
pub enum RunError {
    /// The data directory cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// A file that shows whether it is safe to start cannot be read.
    #[error("{}", text!("start.unreadable", error = .0))]
    Unreadable(std::io::Error),
    /// The settings of one of several clusters cannot be used.
    #[error(transparent)]
    Settings(#[from] SettingsError),
    /// Two folders have key shares of one validator.
    #[error("{}", text!("start.sameValidators", one = one.display(), other = other.display()))]
    Twice {
        /// Folder of the cluster that does not start.
        one: PathBuf,
        /// Folder of the cluster that runs.
        other: PathBuf,
    },
    /// New key shares replaced those in a folder.
    #[error("{}", text!("start.replaced", path = .0.display()))]
    Replaced(PathBuf),
    /// The files in the data directory do not make this node a member of a cluster.
    #[error(transparent)]
    Seat(#[from] ClusterMemberError),
    /// Another program uses the node's key.
    #[error(transparent)]
    KeyInUse(#[from] KeyGuardError),
    /// This computer runs another copy of the folder.
    #[error(transparent)]
    CopyRuns(#[from] CopyRuns),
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
        /// Genesis fork version in the cluster lock.
        cluster: ForkVersion,
        /// Genesis fork version of the beacon node.
        chain: ForkVersion,
    },
    /// The signer cannot open the key shares or the signing history.
    #[error("{0}")]
    Signer(String),
    /// The cluster has no such peer.
    #[error("{}", text!("start.noSuchPeer", number, operators, me))]
    NoSuchPeer {
        /// Requested number.
        number: u8,
        /// Size of the cluster.
        operators: usize,
        /// This node's number.
        me: u8,
    },
    /// The graffiti is too long.
    #[error("{}", text!("start.graffiti"))]
    Graffiti,
    /// The network cannot be used.
    #[error(transparent)]
    Network(#[from] hearth_p2p::StartError),
    /// A part of the running node failed.
    #[error(transparent)]
    Broken(#[from] DriverError),
    /// The system provides no thread or socket.
    #[error("{what}: {source}")]
    System {
        /// Attempted operation.
        what: String,
        /// Cause.
        source: std::io::Error,
    },
}

impl RunError {
    /// Whether a cluster cannot start before the node is started again.
    pub(crate) const fn lasts_until_restart(&self) -> bool {
        matches!(self, Self::Twice { .. } | Self::Replaced(_) | Self::OtherNetwork { .. })
    }
}
