//! Notices a backup that the command line has made or tested.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hearth_files::state::{BACKUP_NOTES, StateFile};
use hearth_home::BackupNotes;
use hearth_home::folder::cluster_folders;
use hearth_ssv_node::folder::operator_folder;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// Files with the times of the backups, and their content at one moment.
pub(super) struct BackupWatch(Arc<[(PathBuf, Option<Vec<u8>>)]>);

impl BackupWatch {
    pub(super) async fn start(data_folder: &Path) -> Self {
        let home = data_folder.to_owned();
        let read = move || {
            let folders = cluster_folders(&home).into_iter().flatten().chain(operator_folder(&home));
            let files = folders.map(|folder| StateFile::<BackupNotes>::new(&folder, BACKUP_NOTES));
            files.map(|file| (file.path().to_owned(), std::fs::read(file.path()).ok())).collect()
        };
        Self(spawn_blocking(read).await.unwrap_or_default())
    }

    /// Returns when a file differs from that moment.
    pub(super) async fn changed(self, interval: Duration) {
        loop {
            sleep(interval).await;
            let files = Arc::clone(&self.0);
            let differs = move || files.iter().any(|(path, before)| std::fs::read(path).ok() != *before);
            if spawn_blocking(differs).await.unwrap_or(true) {
                return;
            }
        }
    }
}
