//! How the binary that runs a node controls it: [`Control`] stops the node and says where it signs,
//! and [`Updates`] lets it replace the binary with a new version.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hearth_api::incidents::UnavailableFeature;
use hearth_home::folder::DataFolder;
use hearth_monitor::lifetime::stop_reason;
use hearth_update::{
    Disk, Manager, NextStep, ProgramFiles, Publisher, Repository, repository_to_check, this_version,
};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::runner::RunnerKind;

/// Options and signals that the calling binary passes to [`crate::run`].
#[derive(Clone, Default)]
pub struct Control {
    /// Cancelling this stops the node after the duty in progress.
    pub stop: CancellationToken,
    /// `None` if the binary doesn't update itself.
    pub updates: Option<Updates>,
    /// The binary to launch as the signer process, which holds the secret keys. If it's `None`,
    /// this process holds them, as in a simulation.
    pub signer: Option<PathBuf>,
    /// Whether the owner has chosen to keep the key shares in this process, instead of in a
    /// separate signer process.
    pub signer_in_node: bool,
    /// Whether the node was started automatically, at boot or by a retry. If so, and its owner had
    /// stopped it, it exits immediately.
    pub is_automatic: bool,
    /// Why the binary can't open its log file, for as long as it can't.
    pub log_failure: Option<watch::Receiver<Option<UnavailableFeature>>>,
    /// Additional protocols to run, besides Obol's and SSV's.
    pub runners: Vec<Arc<dyn RunnerKind>>,
}

impl From<CancellationToken> for Control {
    /// Controls a node that doesn't update itself, and that signs in its own process.
    fn from(stop: CancellationToken) -> Self {
        Self { stop, ..Self::default() }
    }
}

/// Updates the binary that runs a node. Cheap to clone.
///
/// The binary calls [`Self::start`] before the node starts and [`Self::end`] after it has stopped.
/// Either can return [`NextStep::RunAgain`], which means that the binary on disk has to be executed
/// again.
#[derive(Clone)]
pub struct Updates {
    /// The binaries on disk, and the record of an update in progress.
    pub(crate) files: Arc<ProgramFiles>,
    /// The publisher whose signed releases this build accepts, if it has one.
    pub(crate) publisher: Option<Publisher>,
    /// The repository that a build without publisher keys checks for new releases.
    pub(crate) repository: Option<Repository>,
    /// Who manages the binaries, such as a package manager, if the node mustn't replace them
    /// itself.
    pub(crate) manager: Option<Manager>,
    /// Whether the owner has turned updates off.
    pub(crate) is_off: bool,
    /// The node's data directory.
    pub(crate) folder: PathBuf,
    /// Cancelled to make the node stop and execute its binary again.
    pub(crate) restart: CancellationToken,
}

impl Updates {
    /// Enables updates from this build's publisher. `program` is the path of the running binary.
    pub fn new(program: PathBuf, data_folder: &Path) -> Self {
        Self {
            publisher: Publisher::for_this_build(),
            repository: repository_to_check(),
            manager: Manager::detect(&program),
            is_off: false,
            files: Arc::new(ProgramFiles::new(program, data_folder, Disk::default())),
            // The path is absolute because it appears in commands that the owner is told to run.
            folder: std::path::absolute(data_folder).unwrap_or_else(|_| data_folder.to_owned()),
            restart: CancellationToken::new(),
        }
    }

    /// Turns updates off, so that the node leaves its binary as it is.
    #[must_use]
    pub fn turned_off(self) -> Self {
        Self {
            publisher: None,
            repository: None,
            // The node never replaces a binary that has a manager.
            manager: Some(Manager::OtherUser),
            is_off: true,
            ..self
        }
    }

    /// The path of the binary that runs the node.
    pub fn program(&self) -> &Path {
        self.files.node()
    }

    /// Call this before the node starts. It continues an update that is in progress, and blocks
    /// while doing so.
    pub fn start(&self) -> NextStep {
        self.with_exclusive_access(|files| files.start(&this_version()))
    }

    /// Call this after the node has stopped, with its error if it failed. It records how the run
    /// ended for an update in progress, and blocks while doing so.
    pub fn end(&self, failure: Option<&str>) -> NextStep {
        // Record the end even before a planned restart. Otherwise, the restart would count as a
        // crash of a newly installed version.
        let next = self.with_exclusive_access(|files| files.end(&this_version(), failure));
        // The owner may have stopped the node meanwhile.
        let should_restart =
            self.restart.is_cancelled() && failure.is_none() && stop_reason(&self.folder).is_none();
        if should_restart { NextStep::RunAgain } else { next }
    }

    /// Rolls back to the old version, because the new one failed to start with `error`. This
    /// blocks.
    pub fn undo(&self, error: &io::Error) -> NextStep {
        let reason = hearth_text::text!("update.because.noStart", error);
        self.with_exclusive_access(|files| {
            files.go_back(&files.load(), &reason).map(|_| NextStep::RunAgain)
        })
    }

    /// Runs `work` while holding the lock on the data directory. Does nothing if no update is in
    /// progress, or if another process is running the node.
    fn with_exclusive_access(
        &self,
        work: impl FnOnce(&ProgramFiles) -> io::Result<NextStep>,
    ) -> NextStep {
        if self.files.load().replacement.is_none() {
            return NextStep::Continue;
        }

        let Ok(_held) = DataFolder::open(&self.folder) else { return NextStep::Continue };
        work(&self.files).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot continue the update");
            NextStep::Continue
        })
    }
}

#[cfg(test)]
mod tests {
    use hearth_update::{Before, Memory, Replacement, Stage, Version};

    use super::*;

    #[test]
    fn new_version_stays_after_requested_restarts() {
        let folder = tempfile::tempdir().unwrap();
        let program = folder.path().join("hearth");
        let versions = (Version::new(0, 0, 0), this_version());
        let mut replacement = Replacement::new(
            program.clone(),
            versions,
            vec!["hearth".into()],
            Before::default(),
            0,
        );
        replacement.stage = Stage::Trial;
        let memory = Memory { replacement: Some(replacement), ..Memory::default() };
        Updates::new(program.clone(), folder.path()).files.save(&memory).unwrap();
        for restart in 1..=5 {
            let updates = Updates::new(program.clone(), folder.path());
            assert_eq!(updates.start(), NextStep::Continue, "restart {restart}");
            updates.restart.cancel();
            assert_eq!(updates.end(None), NextStep::RunAgain, "restart {restart}");
        }
    }
}
