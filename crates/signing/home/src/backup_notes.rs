//! Remembers when a cluster or an SSV operator key was last backed up and when that backup was
//! tested, so that the node can remind its operator.

use std::path::Path;

use hearth_files::state::{BACKUP_NOTES, StateFile};
use serde::{Deserialize, Serialize};

/// When the keys in a folder were last backed up, and when that backup was last tested.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct BackupNotes {
    /// Time of the last backup, in milliseconds since 1970.
    pub made_ms: Option<u64>,
    /// Time of the last test, in milliseconds since 1970.
    #[serde(rename = "practised_ms")]
    pub tested_ms: Option<u64>,
}

impl BackupNotes {
    /// Reads the backup times that are stored in a folder. Both are `None` if the file is missing
    /// or damaged.
    pub fn load(folder: &Path) -> Self {
        let notes: Self = StateFile::new(folder, BACKUP_NOTES).load().unwrap_or_default();
        // Versions up to 0.3.0 also recorded the test of another operator's backup. Without a
        // backup of this folder, that's what the test may have been.
        if notes.made_ms.is_none() { Self::default() } else { notes }
    }

    /// Stores the backup times in a folder. A failure is only logged, because all it causes is a
    /// needless reminder.
    pub fn save(self, folder: &Path) {
        if let Err(error) = StateFile::new(folder, BACKUP_NOTES).write(&self) {
            tracing::warn!(%error, "cannot store the backup time");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_test_only_counts_if_the_folder_has_a_backup() {
        let folder = tempfile::tempdir().unwrap();
        for (stored, tested_ms) in [
            (r#"{"made_ms":null,"practised_ms":2}"#, None),
            (r#"{"made_ms":1,"practised_ms":2}"#, Some(2)),
        ] {
            std::fs::write(folder.path().join(BACKUP_NOTES), stored).unwrap();
            assert_eq!(BackupNotes::load(folder.path()).tested_ms, tested_ms, "{stored}");
        }
    }
}
