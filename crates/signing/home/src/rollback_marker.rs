//! The *rollback marker*, which records the latest state of a cluster's signing history (slashing
//! protection database).
//!
//! It is stored in the installation's state directory, outside the cluster's folder. So it reveals
//! when that folder has been deleted or replaced by an old copy.

use std::fs::{File, OpenOptions, TryLockError};
use std::path::{Path, PathBuf};

use hearth_files::write::replace_private;
use hearth_slashing::RollbackMarker;
use hearth_text::text;
use hearth_types::{ClusterId, Epoch, ShareIndex};
use thiserror::Error;

use crate::Installation;

/// The marker's file, which is locked for as long as this value exists. The lock stops other Hearth
/// processes with the same state directory from signing for the same operator, whatever data
/// directory they use. If the file is lost, the node waits two epochs before it signs.
#[derive(Debug)]
pub struct RollbackMarkerFile {
    path: PathBuf,
    mark: Option<RollbackMarker>,
    _lock: Option<File>,
}

/// Another Hearth process with the same state directory is signing for this operator.
#[derive(Debug, Error)]
#[error("{}", text!("start.copyRuns", path = .0.display()))]
pub struct DuplicateSignerError(PathBuf);

impl RollbackMarkerFile {
    /// Locks and reads the marker of the operator with this `share`. Each operator has its own,
    /// because a computer may run several operators of one cluster.
    ///
    /// Errors: [`DuplicateSignerError`].
    pub fn open(
        installation: &Installation,
        cluster: ClusterId,
        share: ShareIndex,
    ) -> Result<Self, DuplicateSignerError> {
        let cluster = cluster.to_string();
        let name = format!("{}-{share}.json", cluster.trim_start_matches("0x"));
        let path = installation.markers_folder().join(name);
        let lock = lock(&path.with_extension("lock"))?;

        // An unreadable or damaged marker counts as missing.
        let mark = match std::fs::read(&path) {
            Ok(json) => serde_json::from_slice(&json).ok(),
            Err(_) => None,
        };
        Ok(Self { path, mark, _lock: lock })
    }

    /// The marker, or `None` if there isn't one yet.
    pub const fn mark(&self) -> Option<&RollbackMarker> {
        self.mark.as_ref()
    }

    /// Replaces the marker and writes it to disk. A failed write is only logged.
    pub fn replace_marker(&mut self, mark: RollbackMarker) {
        let text = serde_json::to_vec(&mark).unwrap_or_default();
        let written = Installation::create_private_folder(self.path.parent())
            .and_then(|()| replace_private(&self.path, &text));
        if let Err(error) = written {
            tracing::warn!(
                path = %self.path.display(),
                %error,
                "rollback marker not written, next start delays signing"
            );
        }
        self.mark = Some(mark);
    }

    /// Records that the signing history has attestations up to this target epoch.
    pub fn record_signed(&mut self, target: Epoch) {
        if let Some(mark) = &self.mark
            && mark.signed < target
        {
            self.replace_marker(RollbackMarker { signed: target, ..mark.clone() });
        }
    }

    /// Sets [`RollbackMarker::used_until`].
    pub fn record_use(&mut self, epoch: Epoch) {
        if let Some(mark) = &self.mark {
            self.replace_marker(RollbackMarker { used_until: epoch, ..mark.clone() });
        }
    }
}

/// Locks the file. Returns `None` if it can't be created or locked. The node still starts, but then
/// only the other operators would notice a duplicate node.
fn lock(path: &Path) -> Result<Option<File>, DuplicateSignerError> {
    let made = Installation::create_private_folder(path.parent());
    let opened =
        made.and_then(|()| OpenOptions::new().create(true).truncate(false).write(true).open(path));

    let error = match opened {
        Ok(file) => match file.try_lock() {
            Ok(()) => return Ok(Some(file)),
            Err(TryLockError::WouldBlock) => return Err(DuplicateSignerError(path.to_owned())),
            Err(TryLockError::Error(error)) => error,
        },
        Err(error) => error,
    };
    tracing::warn!(
        path = %path.display(),
        %error,
        "cannot lock marker, second copy would go undetected"
    );
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    // Shows: second-process
    #[test]
    fn second_copy_of_a_folder_is_refused_while_the_first_runs() {
        let folder = tempfile::tempdir().unwrap();
        let installation = Installation::at(folder.path().join("state"));
        let take = |cluster, share| {
            RollbackMarkerFile::open(
                &installation,
                ClusterId::new([cluster; 32]),
                ShareIndex::new(share).unwrap(),
            )
        };
        let first = take(1, 1).unwrap();
        assert!(take(1, 1).unwrap_err().to_string().contains("another copy"));
        assert!(
            take(1, 2).is_ok() && take(2, 1).is_ok(),
            "other operators and clusters have their own lock"
        );
        drop(first);
        assert!(take(1, 1).is_ok());
    }
}
