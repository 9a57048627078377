//! Reasons why a signing history is not read or written.

use std::io;
use std::path::{Path, PathBuf};

use hearth_home::draft::Unwritable;
use hearth_model::error::{ErrorCode, UiError};
use hearth_slashing::{InterchangeError, StorageError};
use hearth_text::text;
use hearth_types::{Epoch, Network, Networks, Root};
use thiserror::Error;

/// Error of a summary, export or import. The signing history is unchanged.
#[derive(Debug, Error)]
pub enum SlashingDataError {
    /// The file cannot be read.
    #[error("{}", text!("file.unreadable", path = path.display(), source))]
    Unreadable {
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// The file is no interchange file.
    #[error("{}", text!("file.fault", path = path.display(), source))]
    Malformed {
        path: PathBuf,
        /// Cause.
        source: InterchangeError,
    },
    /// Only the client itself reads this database.
    #[error("{}", text!("oldHistory.needsExport", path = path.display(), program, command))]
    NeedsExport {
        /// Path of the database.
        path: PathBuf,
        /// Name of the client.
        program: &'static str,
        /// Command that exports it.
        command: String,
    },
    /// The client of this database still runs.
    #[error("{}", text!("oldHistory.inUse", path = .0.display()))]
    InUse(PathBuf),
    /// The database is damaged, or has an unknown form.
    #[error("{}", text!("oldHistory.unreadable", path = path.display(), reason))]
    Database {
        /// Path of the database.
        path: PathBuf,
        reason: String,
    },
    /// The file is compressed.
    #[error("{}", text!("oldHistory.archive", path = .0.display()))]
    Archive(PathBuf),
    /// The file has a key.
    #[error("{}", text!("oldHistory.keystore", path = .0.display()))]
    Keystore(PathBuf),
    /// The file contains no validator of this cluster.
    #[error("{}", text!("slashingDataError.strange", path = .0.display(), wait = text!("oldHistory.wait")))]
    Strange(PathBuf),
    /// A folder or a database has no history of the validators.
    #[error("{}", text!("oldHistory.nothingFound", path = .0.display(), wait = text!("oldHistory.wait")))]
    NothingFound(PathBuf),
    /// An export by key share would have no key share.
    #[error("{}", text!("slashingDataError.noShares"))]
    NoShares,
    /// The file names no chain.
    #[error("{}", text!("slashingDataError.noChain", path = path.display(), root = root_of(*expected)))]
    NoChain {
        path: PathBuf,
        /// Genesis validators root of the cluster's chain, if known.
        expected: Option<Root>,
    },
    /// The file is from another chain.
    #[error("{}", text!(
        "slashingDataError.otherChain", path = path.display(), found = chain(*found), expected = chain(*expected)
    ))]
    OtherChain {
        path: PathBuf,
        /// Genesis validators root in the file.
        found: Root,
        /// Genesis validators root of the cluster's chain.
        expected: Root,
    },
    /// The file contains signatures from the future. The validators could not sign until then.
    #[error("{}", text!("slashingDataError.beyond", until, from, count, again))]
    Beyond {
        /// Date of the first possible signature, such as `4 January 2027`.
        again: String,
        /// Last epoch with a signature in the file.
        until: Epoch,
        /// First epoch in the future.
        from: Epoch,
        /// Number of affected validators.
        count: usize,
    },
    /// The file was not imported.
    #[error(transparent)]
    Refused(#[from] hearth_slashing::ImportError),
    /// The new file cannot be written.
    #[error(transparent)]
    Unwritable(#[from] Unwritable),
    /// The signing history cannot be used.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

impl SlashingDataError {
    /// None of these files has a validator of the cluster.
    pub(crate) fn strange(paths: &[PathBuf]) -> Self {
        Self::Strange(paths.first().cloned().unwrap_or_default())
    }
}

impl From<SlashingDataError> for UiError {
    fn from(error: SlashingDataError) -> Self {
        let code = match error {
            SlashingDataError::Unreadable { .. } => ErrorCode::Unreadable,
            SlashingDataError::Unwritable(_) => ErrorCode::Unwritable,
            SlashingDataError::NoShares => ErrorCode::ValueRefused,
            SlashingDataError::Storage(_)
            | SlashingDataError::Refused(hearth_slashing::ImportError::Storage(_)) => ErrorCode::Internal,
            SlashingDataError::Malformed { .. }
            | SlashingDataError::NeedsExport { .. }
            | SlashingDataError::InUse(_)
            | SlashingDataError::Database { .. }
            | SlashingDataError::Archive(_)
            | SlashingDataError::Keystore(_)
            | SlashingDataError::Strange(_)
            | SlashingDataError::NothingFound(_)
            | SlashingDataError::NoChain { .. }
            | SlashingDataError::OtherChain { .. }
            | SlashingDataError::Beyond { .. }
            | SlashingDataError::Refused(_) => ErrorCode::FileRefused,
        };
        Self::because(code, error)
    }
}

fn root_of(expected: Option<Root>) -> String {
    expected.map(|root| text!("slashingDataError.root", network = network_of(root), root)).unwrap_or_default()
}

fn chain(root: Root) -> String {
    text!("slashingDataError.chain", network = network_of(root), root)
}

fn network_of(root: Root) -> String {
    public_network(root).map_or_else(|| text!("slashingDataError.unknownChain"), |network| network.name)
}

/// Public network with this genesis validators root.
pub(crate) fn public_network(root: Root) -> Option<Network> {
    Networks::known().all().find(|network| network.genesis_validators_root() == Some(root)).cloned()
}

/// Rejects a history of another chain. `expected`: root of the cluster's chain, if it is known without a beacon
/// node.
pub fn check_chain(path: &Path, found: Root, expected: Option<Root>) -> Result<(), SlashingDataError> {
    let path = || path.to_owned();
    match expected {
        Some(expected) if expected == found => Ok(()),
        _ if found == Root::new([0; 32]) => Err(SlashingDataError::NoChain { path: path(), expected }),
        Some(expected) => Err(SlashingDataError::OtherChain { path: path(), found, expected }),
        None => Ok(()),
    }
}
