//! Removal of the clients while their node does not run, as when Hearth is uninstalled. Blocks.
//!
//! The record stays, so that the next start of the node removes their addresses from its settings.

use std::path::{Path, PathBuf};
use std::{fs, io};

use hearth_files::state::{CLIENTS, StateFile};
use hearth_text::text;
use serde::{Deserialize, Serialize};

use crate::orders::{Orders, Report};
use crate::package::PROGRAMS;
use crate::setup::{DATA, DOWNLOADS, LOGS, NETWORK, Setup, Wanted};
use crate::volume::remove;

/// Folders that Hearth makes at the start.
pub(crate) const FOLDERS: [&str; 5] = [PROGRAMS, DOWNLOADS, DATA, NETWORK, LOGS];

/// The part of `clients.json` that a removal changes, and the rest.
#[derive(Deserialize, Serialize)]
struct Stored {
    setup: Setup,
    #[serde(flatten)]
    rest: serde_json::Map<String, serde_json::Value>,
}

/// Folder of the clients of a node. `None`: it has no clients.
///
/// Errors: the record cannot be read.
pub fn clients_folder(data_folder: &Path) -> io::Result<Option<PathBuf>> {
    Ok(read::<Orders>(data_folder)?.map(|orders| orders.folder))
}

/// Deletes the paths that Hearth has created for stopped clients. The caller has locked the data folder.
///
/// Errors: a client may run, their folder is missing, or a file cannot be changed. A second call continues.
pub fn remove_without_node(data_folder: &Path) -> io::Result<()> {
    let Some((orders, mut stored)) = read::<Orders>(data_folder)?.zip(read::<Stored>(data_folder)?) else {
        return Ok(());
    };
    if !orders.launches.is_empty() || Report::read(data_folder).is_some_and(|report| !report.has_only(&orders))
    {
        return Err(io::Error::other(text!("clients.startedAgain")));
    }
    let file = StateFile::new(data_folder, CLIENTS);
    let folder = stored.setup.folder.clone();
    if !stored.setup.created.is_empty() && !folder.join(DATA).is_dir() {
        return Err(io::Error::other(text!("clients.nothingToDelete", path = folder.display())));
    }
    // First, so that no client starts with a part of its data.
    stored.setup.wanted = Wanted::Removed;
    file.write(&stored)?;
    for path in stored.setup.unused().into_iter().map(|path| folder.join(path)) {
        remove(&path).map_err(|error| io::Error::other(format!("{}: {error}", path.display())))?;
    }
    // Later files with these names are not Hearth's.
    stored.setup.created.clear();
    file.write(&stored)?;
    remove_empty(&folder);
    Ok(())
}

/// Removes the folder, unless it has files that Hearth did not create.
pub(crate) fn remove_empty(folder: &Path) {
    for path in FOLDERS.map(|name| folder.join(name)).iter().map(PathBuf::as_path).chain([folder]) {
        let _has_files = fs::remove_dir(path);
    }
}

fn read<T: Serialize + serde::de::DeserializeOwned>(data_folder: &Path) -> io::Result<Option<T>> {
    let file = StateFile::new(data_folder, CLIENTS);
    file.read()
        .map_err(|error| io::Error::other(text!("clients.unreadable", path = file.path().display(), error)))
}

#[cfg(test)]
mod tests {
    use hearth_api::clients::ClientLayer;
    use hearth_files::state::CLIENTS_STATE;

    use super::*;
    use crate::orders::{Launch, Process, lock_file};
    use crate::setup::tests::{package, setup};

    /// Stores a record, and returns the path of the execution client's data.
    fn store(node: &Path, orders: &Orders) -> PathBuf {
        let mut setup = setup(package("Geth", 1), package("Prysm", 1));
        setup.folder = node.join("clients");
        let data = setup.folder.join(&setup.client(ClientLayer::Execution).data);
        let rest = serde_json::to_value(orders).unwrap().as_object().unwrap().clone();
        StateFile::new(node, CLIENTS).write(&Stored { setup, rest }).unwrap();
        data
    }

    #[test]
    fn nothing_is_deleted_while_a_client_may_run() {
        let node = tempfile::tempdir().unwrap();
        let layer = ClientLayer::Execution;
        let ordered = Orders { launches: [(layer, Launch::default())].into(), ..Orders::default() };
        let data = store(node.path(), &ordered);
        fs::create_dir_all(&data).unwrap();
        assert!(remove_without_node(node.path()).is_err() && data.exists(), "it is ordered");

        store(node.path(), &Orders::default());
        let supervisor = lock_file(node.path()).unwrap();
        supervisor.lock().unwrap();
        let clients = [(layer, Process { is_running: true, ..Process::default() })].into();
        StateFile::new(node.path(), CLIENTS_STATE).write(&Report { clients, ..Report::default() }).unwrap();
        assert!(remove_without_node(node.path()).is_err() && data.exists(), "it is stopping");

        supervisor.unlock().unwrap();
        remove_without_node(node.path()).unwrap();
        assert!(!node.path().join("clients").exists());
    }

    #[test]
    fn data_on_a_missing_disk_is_deleted_when_it_returns_and_only_once() {
        let node = tempfile::tempdir().unwrap();
        let data = store(node.path(), &Orders::default());
        assert!(remove_without_node(node.path()).unwrap_err().to_string().contains("is missing"));
        for is_of_hearth in [true, false] {
            fs::create_dir_all(&data).unwrap();
            remove_without_node(node.path()).unwrap();
            assert_eq!(data.exists(), !is_of_hearth);
        }
    }
}
