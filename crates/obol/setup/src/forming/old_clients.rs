//! Holds the node's proof that existing keys have left their old validator client.
//!
//! The progress of a [`Removal`] is on disk, and outlives a lobby. What the owner has typed or
//! stated is only in memory, so the node keeps the latest one open between requests.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_api::error::{ErrorCode, UiError};
use hearth_cluster::removal::{KeysRemoved, Removal, RemovalError};
use hearth_runtime::run_blocking;
use hearth_types::ValidatorPubkey;

use crate::refusal::Refusal;

/// The removals of one node. Clones share them.
#[derive(Clone)]
pub struct OldClients {
    data_dir: PathBuf,
    /// Held during requests to the old client, so it's only locked on a blocking thread.
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    /// The folder of the keystores that were opened last. Empty if there's none on this computer.
    folder: PathBuf,
    open: Option<OpenRemoval>,
}

struct OpenRemoval {
    validators: BTreeSet<ValidatorPubkey>,
    removal: Removal,
}

impl OldClients {
    pub fn new(data_dir: &Path) -> Self {
        Self { data_dir: data_dir.to_owned(), state: Arc::default() }
    }

    /// Looks for the keys once more, and records that their shares may leave this computer. They
    /// can never be put back after that. Blocks.
    pub fn release(
        &self,
        validators: &[ValidatorPubkey],
        beacon_nodes: &[String],
    ) -> Result<KeysRemoved, UiError> {
        self.with_removal(validators, |removal| removal.release(beacon_nodes))
    }

    /// Begins a new attempt with keystores that have just been opened, so an earlier statement that
    /// the old client is gone no longer counts. `folder` is `None` if the app has sent them.
    /// `validators` is empty if they haven't been chosen yet. Blocks.
    pub fn open(
        &self,
        validators: &[ValidatorPubkey],
        folder: Option<&Path>,
    ) -> Result<(), UiError> {
        *self.state() =
            State { folder: folder.map(Path::to_owned).unwrap_or_default(), open: None };
        self.choose(validators)
    }

    /// Lets the removal of these validators see their folder while the keys are still in it. Only
    /// then can it tell that this is the old client's own folder. Blocks.
    pub(super) fn choose(&self, validators: &[ValidatorPubkey]) -> Result<(), UiError> {
        if validators.is_empty() {
            return Ok(());
        }
        self.with_removal(validators, |_| Ok(()))
    }

    /// Calls `read` on a blocking thread, with the folder of the keystores that were opened last.
    pub(super) async fn read_folder<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Path) -> T + Send + 'static,
    ) -> Result<T, UiError> {
        let this = self.clone();
        run_blocking(move || Ok::<_, UiError>(read(&this.state().folder))).await
    }

    /// Calls `step` on a blocking thread, with the removal of these validators.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        validators: &[ValidatorPubkey],
        step: impl FnOnce(&mut Removal) -> Result<T, RemovalError> + Send + 'static,
    ) -> Result<T, UiError> {
        let this = self.clone();
        let validators = validators.to_vec();
        run_blocking(move || this.with_removal(&validators, step)).await
    }

    /// Calls `step` with the removal of these validators. Blocks.
    pub fn with_removal<T>(
        &self,
        validators: &[ValidatorPubkey],
        step: impl FnOnce(&mut Removal) -> Result<T, RemovalError>,
    ) -> Result<T, UiError> {
        if validators.is_empty() {
            return Err(UiError::because(ErrorCode::BadRequest, "no validators"));
        }

        let wanted = BTreeSet::from_iter(validators.iter().copied());
        let mut state = self.state();
        let open = match state.open.take() {
            Some(open) if open.validators == wanted => open,
            _ => {
                let home = std::env::home_dir();
                let removal =
                    Removal::open(&self.data_dir, validators, &state.folder, home.as_deref());
                OpenRemoval { validators: wanted, removal: removal.map_err(Refusal::from)? }
            }
        };

        Ok(step(&mut state.open.insert(open).removal).map_err(Refusal::from)?)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
