//! The two files between node and supervisor. Each has one writer. The two programs can have different versions, so
//! fields are only ever added.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use hearth_api::clients::ClientLayer;
use hearth_files::state::{CLIENTS_STATE, StateFile};
use serde::{Deserialize, Serialize};

/// File in the data folder that the supervisor keeps locked.
const LOCK: &str = "clients.lock";

/// Programs that should run. This is the part of `clients.json` that the supervisor reads.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct Orders {
    /// Changes with each file.
    pub(crate) revision: u64,
    /// Folder of the clients.
    pub(crate) folder: PathBuf,
    pub(crate) launches: BTreeMap<ClientLayer, Launch>,
}

/// Everything that starts a client.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct Launch {
    /// A client restarts if this changes. Other changes wait for its next start.
    pub(crate) id: String,
    pub(crate) program: PathBuf,
    /// Arguments of a command that must succeed once. Empty: there is none.
    pub(crate) prepare: Vec<String>,
    /// Empty: the keeper ends after the first command, as in a test start.
    pub(crate) arguments: Vec<String>,
    pub(crate) environment: BTreeMap<String, String>,
    /// The only folder in which it may write.
    pub(crate) home: PathBuf,
    /// Files that it may read, next to those of the system.
    pub(crate) readable: Vec<PathBuf>,
    /// Folders that it must not read, wherever they are.
    pub(crate) hidden: Vec<PathBuf>,
}

/// Content of `clients-state.json`.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct Report {
    /// [`Orders::revision`] that the supervisor follows.
    pub(crate) revision: u64,
    pub(crate) clients: BTreeMap<ClientLayer, Process>,
    /// Whether the clients are stopped for lack of space.
    pub(crate) disk_is_full: bool,
}

/// Process of a client.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub(crate) struct Process {
    /// [`Launch::id`] of its latest start.
    pub(crate) id: String,
    pub(crate) is_running: bool,
    /// Unexpected exits with that id.
    pub(crate) exits: u32,
    /// Times of the latest unexpected exits with any id.
    pub(crate) exits_ms: Vec<u64>,
}

impl Report {
    /// State of the supervisor. `None`: there is none. Blocks.
    pub(crate) fn read(data_folder: &Path) -> Option<Self> {
        let is_free = lock_file(data_folder).is_ok_and(|file| file.try_lock_shared().is_ok());
        (!is_free).then(|| StateFile::new(data_folder, CLIENTS_STATE).read_or_default().unwrap_or_default())
    }

    /// Whether no other program than those of these orders runs, or can start.
    pub(crate) fn has_only(&self, orders: &Orders) -> bool {
        let is_ordered = |(layer, process): (&ClientLayer, &Process)| {
            !process.is_running || orders.launches.get(layer).is_some_and(|launch| launch.id == process.id)
        };
        self.revision == orders.revision && self.clients.iter().all(is_ordered)
    }

    /// Process of a client, if it was started by these orders.
    pub(crate) fn of(&self, layer: ClientLayer, orders: &Orders) -> Option<&Process> {
        self.clients
            .get(&layer)
            .filter(|process| orders.launches.get(&layer).is_some_and(|it| it.id == process.id))
    }
}

pub(crate) fn lock_file(data_folder: &Path) -> io::Result<File> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.create(true).truncate(false).read(true).write(true).open(data_folder.join(LOCK))
}
