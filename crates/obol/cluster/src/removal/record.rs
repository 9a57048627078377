//! What Hearth remembers about a removal, in the data directory:
//!
//! ```text
//! old-clients/HASH/old-client.json                  the record, for one set of validators
//! old-clients/HASH/slashing-protection-NUMBER.json  each history that the client has returned
//! old-clients/released/PUBKEY                       empty: key shares may have left this computer
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use hearth_files::state::{OLD_CLIENT, StateFile};
use hearth_files::write::{replace_private, sync_folder};
use hearth_home::folder::{LOCK, cluster_folders};
use hearth_slashing::MAX_JSON_BYTES;
use hearth_types::{ExecutionAddress, UnixMillis, ValidatorPubkey};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::error::RemovalError;
use crate::verify::read_lock;

const OLD_CLIENTS: &str = "old-clients";
const RELEASED: &str = "released";

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct Record {
    /// Validator clients' own folders that were seen with all of the keys.
    pub(super) own_folders: BTreeSet<PathBuf>,
    /// Where the encrypted copy was last reopened.
    pub(super) copy: Option<PathBuf>,
    pub(super) client: Option<KnownClient>,
    /// When the keys were last seen: in `client` if there is one, and otherwise in a folder.
    #[serde(default)]
    pub(super) seen_at: UnixMillis,
    /// When Hearth first looked there afterward, and saw none of them.
    pub(super) gone_at: Option<UnixMillis>,
    /// When `client` last had all of the keys and was asked to delete them.
    #[serde(default)]
    pub(super) deleted_at: UnixMillis,
}

/// A client that has listed all of the keys, which proves that it's the old client.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct KnownClient {
    pub(super) address: String,
    pub(super) token_file: Option<PathBuf>,
    pub(super) settings: BTreeMap<ValidatorPubkey, ProposerSettings>,
    pub(super) stage: Stage,
}

/// The settings that the old client had for one validator.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct ProposerSettings {
    pub(super) fee_recipient: Option<ExecutionAddress>,
    pub(super) graffiti: Option<String>,
}

/// What Hearth has seen the client do, in order.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    /// It has all of the keys.
    Listed,
    /// It may have any of the keys, because a request failed, or a deleted key has returned.
    Unsettled,
    /// It has deleted all keys, and their history is saved.
    Deleted,
    /// The owner has stopped it since then.
    Stopped,
}

/// The files of one removal.
#[derive(Debug)]
pub(super) struct Store {
    data_dir: PathBuf,
    folder: PathBuf,
    released: PathBuf,
    file: StateFile<Record>,
}

impl Store {
    /// `validators` must be sorted.
    pub(super) fn new(data_dir: &Path, validators: &[ValidatorPubkey]) -> Self {
        let hash = Sha256::digest(String::from_iter(validators.iter().map(ToString::to_string)));
        let name = hex::encode(Vec::from_iter(hash.into_iter().take(8)));
        Self::in_folder(data_dir, data_dir.join(OLD_CLIENTS).join(name))
    }

    fn in_folder(data_dir: &Path, folder: PathBuf) -> Self {
        Self {
            data_dir: data_dir.to_owned(),
            file: StateFile::new(&folder, OLD_CLIENT),
            folder,
            released: data_dir.join(OLD_CLIENTS).join(RELEASED),
        }
    }

    /// Whether any removal has begun in this data directory.
    pub(super) fn has_any_removal(&self) -> bool {
        self.data_dir.join(OLD_CLIENTS).is_dir()
    }

    /// Reads the record. If these validators were deleted more recently as part of a larger set, it
    /// takes over that set's record and histories.
    pub(super) fn read_or_inherit(
        &self,
        validators: &[ValidatorPubkey],
    ) -> Result<Record, RemovalError> {
        let own = self.read()?;
        let covers = |client: &KnownClient| {
            client.stage > Stage::Listed
                && validators.iter().all(|validator| client.settings.contains_key(validator))
        };

        // An unreadable record is skipped. Without one, the keys count as still in the client.
        let entries = fs::read_dir(self.data_dir.join(OLD_CLIENTS)).into_iter().flatten().flatten();
        let newest = entries
            .map(|entry| Self::in_folder(&self.data_dir, entry.path()))
            .filter_map(|store| Some((store.read().ok()?, store)))
            .filter(|(it, _)| it.seen_at > own.seen_at && it.client.as_ref().is_some_and(covers))
            .max_by_key(|(record, _)| record.seen_at);
        let Some((mut record, source)) = newest else { return Ok(own) };

        if let Some(client) = &mut record.client {
            client.settings.retain(|validator, _| validators.contains(validator));
        }
        create_durably(&self.folder).map_err(RemovalError::file(&self.folder))?;
        source.histories().try_for_each(|path| self.add_history(&read_history(&path)?))?;
        self.write(&record)?;
        Ok(record)
    }

    fn read(&self) -> Result<Record, RemovalError> {
        // Without the record, Hearth knows nothing about the client, and the keys count as there.
        self.file.read_or_default().map_err(RemovalError::file(self.file.path()))
    }

    pub(super) fn write(&self, record: &Record) -> Result<(), RemovalError> {
        create_durably(&self.folder)
            .and_then(|()| self.file.write(record))
            .map_err(RemovalError::file(self.file.path()))
    }

    /// Saves a history next to the earlier ones.
    pub(super) fn add_history(&self, json: &str) -> Result<(), RemovalError> {
        let path = self.history_path(self.histories().count());
        replace_private(&path, json.as_bytes()).map_err(RemovalError::file(&path))
    }

    /// The folder with the histories, if there are any.
    pub(super) fn history_folder(&self) -> Option<PathBuf> {
        self.histories().next().map(|_| self.folder.clone())
    }

    pub(super) fn latest_history(&self) -> Result<Option<String>, RemovalError> {
        self.histories().last().map(|path| read_history(&path)).transpose()
    }

    fn histories(&self) -> impl Iterator<Item = PathBuf> {
        (0..).map(|number| self.history_path(number)).take_while(|path| path.exists())
    }

    fn history_path(&self, number: usize) -> PathBuf {
        self.folder.join(format!("slashing-protection-{number}.json"))
    }

    /// Marks each validator separately, because a later plan may have another set of them.
    pub(super) fn mark_released(&self, validators: &[ValidatorPubkey]) -> Result<(), RemovalError> {
        create_durably(&self.released).map_err(RemovalError::file(&self.released))?;
        validators.iter().try_for_each(|validator| {
            let path = self.released.join(validator.to_string());
            replace_private(&path, &[]).map_err(RemovalError::file(&path))
        })
    }

    /// Returns those of the validators that are neither marked nor in one of this node's clusters,
    /// whose key shares may have been made on another computer.
    pub(super) fn unreleased(
        &self,
        validators: &[ValidatorPubkey],
    ) -> Result<Vec<ValidatorPubkey>, RemovalError> {
        let mut left = validators.to_vec();
        left.retain(|it| matches!(self.released.join(it.to_string()).try_exists(), Ok(false)));

        for folder in cluster_folders(&self.data_dir).map_err(RemovalError::file(&self.data_dir))? {
            let lock = read_lock(&folder.join(LOCK))
                .map_err(|error| RemovalError::ClusterUnreadable(error.to_string()))?;
            for known in &lock.validators {
                left.retain(|it| known.public_key.as_slice() != it.as_bytes().as_slice());
            }
        }
        Ok(left)
    }
}

fn read_history(path: &Path) -> Result<String, RemovalError> {
    let json = hearth_files::read_text(path, MAX_JSON_BYTES);
    Ok(json.map_err(RemovalError::file(path))?.to_string())
}

/// Creates a folder in [`OLD_CLIENTS`] and those above it, so that they survive a power cut.
fn create_durably(folder: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(folder)?;
    folder.ancestors().take(2).map(hearth_files::write::parent).try_for_each(sync_folder)
}
