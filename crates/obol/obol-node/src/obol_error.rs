//! Errors that keep a cluster with Obol's protocol from starting.

use std::path::PathBuf;

use hearth_cluster::{ClusterMemberError, KeyGuardError};
use hearth_home::CopyRuns;
use hearth_home::folder::FolderError;
use hearth_runtime::DriverError;
use hearth_settings::SettingsError;
use hearth_text::text;
use thiserror::Error;

/// Reason why a cluster does not start.
#[derive(Debug, Error)]
pub enum ObolError {
    /// The data directory cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// A file that shows whether it is safe to start cannot be read.
    #[error("{}", text!("start.unreadable", error = .0))]
    Unreadable(std::io::Error),
    /// The settings of one of several clusters cannot be used.
    #[error(transparent)]
    Settings(#[from] SettingsError),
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
