//! The files of a cluster's splits. A running signer can't open files, so its node stores what it
//! has sealed.
//!
//! ```text
//! splits/HASH.json     a description and its sealed share
//! splits/share-key     the key for shares that are on their way
//! split-tables/        the splits' large public files, which need no wiping
//! used-leaves.json     outside that folder, because it outlives the shares
//! ```
//!
//! Invariant: a split's leaves are among the used ones before its file is destroyed.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use hearth_files::state::{StateFile, USED_LEAVES};
use hearth_files::write::{create_folder, parent, replace_private, sync_folder, wipe};
use hearth_types::Root;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{ShareKey, StoredSplit, UsedRanges};

pub const SPLITS_FOLDER: &str = "splits";
const TABLES_FOLDER: &str = "split-tables";
const BEING_DESTROYED: &str = "splits.destroyed";
const SHARE_KEY: &str = "share-key";
/// Fits the largest description, with every character escaped.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// The splits in a cluster's folder. Every error names its file.
#[derive(Clone, Copy, Debug)]
pub struct SplitFolder<'a>(pub &'a Path);

impl SplitFolder<'_> {
    fn folder(self) -> PathBuf {
        self.0.join(SPLITS_FOLDER)
    }

    fn path_of(self, split: Root) -> PathBuf {
        self.folder().join(hex::encode(split.as_bytes()) + ".json")
    }

    /// Reads each split's file. Copies that other programs have made of them are left out.
    pub fn splits(self) -> io::Result<Vec<io::Result<StoredSplit>>> {
        let entries = match fs::read_dir(self.folder()) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect()),
        };
        let mut paths: Vec<PathBuf> = entries.map_err(at(&self.folder()))?;
        paths.retain(|path| {
            let name = path.file_stem().and_then(|name| hex::decode_to_array(name.to_str()?).ok());
            name.is_some_and(|name| self.path_of(Root::new(name)) == *path)
        });
        paths.sort();
        Ok(paths.iter().map(|path| read(path)).collect())
    }

    /// Stores a split that the signer has accepted, or that comes from a backup.
    pub fn store(self, split: &StoredSplit) -> io::Result<()> {
        // The share goes first. After a crash, its own range would otherwise look like an overlap.
        let name = split.description().map_err(io::Error::other)?.sha256();
        self.write(&self.path_of(name), split)?;
        self.add_used(&UsedRanges::default())
    }

    /// The used leaves, including those of every stored split. A damaged list is an error, because
    /// unknown leaves must not count as unused.
    pub fn used(self) -> io::Result<UsedRanges> {
        let file = StateFile::<UsedRanges>::new(self.0, USED_LEAVES);
        let mut used =
            file.read().map_err(io::Error::other).map_err(at(file.path()))?.unwrap_or_default();
        for split in self.splits()?.iter().flatten() {
            split.description().iter().for_each(|description| used.add_split(description));
        }
        Ok(used)
    }

    /// Stores these leaves together with all of [`Self::used`].
    pub fn add_used(self, more: &UsedRanges) -> io::Result<()> {
        let mut used = self.used()?;
        used.merge(more);
        let file = StateFile::new(self.0, USED_LEAVES);
        if used.keys().is_empty() { Ok(()) } else { file.write(&used).map_err(at(file.path())) }
    }

    pub fn share_key(self) -> io::Result<Option<ShareKey>> {
        match read(&self.folder().join(SHARE_KEY)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            key => key.map(Some),
        }
    }

    pub fn store_share_key(self, key: &ShareKey) -> io::Result<()> {
        self.write(&self.folder().join(SHARE_KEY), key)
    }

    pub fn destroy_share_key(self) -> io::Result<()> {
        self.destroy_path(&self.folder().join(SHARE_KEY))
    }

    pub fn destroy(self, split: Root) -> io::Result<()> {
        self.destroy_path(&self.path_of(split))
    }

    pub fn tables(self) -> PathBuf {
        self.0.join(TABLES_FOLDER)
    }

    /// Destroys every share, and any copies beside them. Also deletes the tables.
    pub fn destroy_all(self) -> io::Result<()> {
        self.destroy_path(&self.folder())?;

        let tables = self.tables();
        if is_there(&tables) { fs::remove_dir_all(&tables).map_err(at(&tables)) } else { Ok(()) }
    }

    fn destroy_path(self, path: &Path) -> io::Result<()> {
        // Wiping a file where it is would leave a damaged split if that were interrupted.
        let doomed = self.0.join(BEING_DESTROYED);
        if is_there(&doomed) {
            wipe(&doomed).map_err(at(&doomed))?;
        }
        if !is_there(path) {
            return Ok(());
        }

        self.add_used(&UsedRanges::default())?;
        let destroy = || {
            fs::rename(path, &doomed)?;
            sync_folder(parent(path))?;
            wipe(&doomed)?;
            sync_folder(self.0)
        };
        destroy().map_err(at(path))
    }

    fn write(self, path: &Path, content: &impl Serialize) -> io::Result<()> {
        let write = || {
            if !self.folder().is_dir() {
                create_folder(&self.folder())?;
            }
            sync_folder(self.0)?;
            replace_private(path, &serde_json::to_vec(content)?)
        };
        write().map_err(at(path))
    }
}

fn is_there(path: &Path) -> bool {
    !fs::symlink_metadata(path).is_err_and(|error| error.kind() == ErrorKind::NotFound)
}

fn read<T: DeserializeOwned>(path: &Path) -> io::Result<T> {
    let read = || Ok(serde_json::from_slice(&hearth_files::read(path, MAX_FILE_BYTES)?)?);
    read().map_err(at(path))
}

fn at(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |error| io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}
