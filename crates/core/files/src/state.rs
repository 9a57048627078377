//! Reads and writes the state files that only Hearth edits. The `table` module lists them all.
//!
//! An unreadable file may still be intact, so it's never treated as missing, and never overwritten.

mod table;

use std::fs::File;
use std::io::{self, ErrorKind};
use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::Serialize;
use serde::de::DeserializeOwned;
use thiserror::Error;

use crate::read::read;
use crate::write::replace_private;
pub use table::*;

/// The size limit of each file. The largest files need about 100 bytes per validator.
const MAX_BYTES: u64 = 64 << 20;

/// Why an existing state file couldn't be loaded.
#[derive(Debug, Error)]
pub enum StateError {
    /// The operating system couldn't read the file. Its content may be intact.
    #[error(transparent)]
    Unreadable(#[from] io::Error),
    /// The file isn't the JSON that Hearth writes.
    #[error(transparent)]
    Damaged(#[from] serde_json::Error),
}

impl StateError {
    /// Whether the file has content that this version doesn't know, as it would if a newer version
    /// had written it. A file that was cut off or overwritten isn't valid JSON at all.
    pub fn may_be_newer(&self) -> bool {
        matches!(self, Self::Damaged(error) if error.is_data())
    }
}

/// A handle to one state file, whose content is a `T` encoded as JSON. It's cheap to clone, and its
/// methods block on IO.
#[derive(Debug)]
pub struct StateFile<T = ()> {
    path: PathBuf,
    /// Whether the last read failed. The caller then doesn't know the file's content, so a write
    /// would lose it, even if the file has become readable since.
    last_read_failed: Arc<AtomicBool>,
    content: PhantomData<fn() -> T>,
}

impl<T> Clone for StateFile<T> {
    fn clone(&self) -> Self {
        Self {
            path: self.path.clone(),
            last_read_failed: Arc::clone(&self.last_read_failed),
            content: PhantomData,
        }
    }
}

impl StateFile {
    /// A handle for a file that the caller encodes itself, and only reads and writes as bytes.
    pub fn raw(folder: &Path, kind: FileKind) -> Self {
        Self::new(folder, kind)
    }
}

impl<T> StateFile<T> {
    /// A handle for the file `kind` in `folder`. This does no IO.
    pub fn new(folder: &Path, kind: FileKind) -> Self {
        Self { path: folder.join(kind), last_read_failed: Arc::default(), content: PhantomData }
    }

    /// Converts the handle for a caller that encodes the content itself.
    pub fn into_raw(self) -> StateFile {
        StateFile { path: self.path, last_read_failed: self.last_read_failed, content: PhantomData }
    }

    /// Path of the file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Reads the file's bytes. `None` if the file doesn't exist.
    pub fn read_bytes(&self) -> io::Result<Option<Vec<u8>>> {
        let bytes = match read(&self.path, MAX_BYTES).map_err(io::Error::from) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            read => read.map(|bytes| Some(bytes.to_vec())),
        };
        self.last_read_failed.store(bytes.is_err(), Ordering::Relaxed);
        bytes
    }

    /// Replaces the file, unless it cannot be read or the last read failed.
    pub fn write_bytes(&self, bytes: &[u8]) -> io::Result<()> {
        // The file is only opened to check that it's readable.
        match File::open(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                self.last_read_failed.store(false, Ordering::Relaxed)
            }
            Err(error) => return Err(error),
            Ok(_) if self.last_read_failed.load(Ordering::Relaxed) => {
                let path = self.path.display();
                return Err(io::Error::other(format!(
                    "{path} could not be read earlier, so it wasn't overwritten. Restart the node"
                )));
            }
            Ok(_) => {}
        }
        replace_private(&self.path, bytes)
    }
}

impl<T: DeserializeOwned + Serialize> StateFile<T> {
    /// Reads and parses the file. `None` if it doesn't exist.
    pub fn read(&self) -> Result<Option<T>, StateError> {
        Ok(self.read_bytes()?.map(|json| serde_json::from_slice(&json)).transpose()?)
    }

    /// Content of the file, or the default if it is missing or damaged.
    pub fn read_or_default(&self) -> io::Result<T>
    where
        T: Default,
    {
        Ok(self
            .read_bytes()?
            .and_then(|json| serde_json::from_slice(&json).ok())
            .unwrap_or_default())
    }

    /// Like [`Self::read`], for a caller that can work without the content. An error is logged, and
    /// returned as `None`.
    pub fn load(&self) -> Option<T> {
        match self.read() {
            Ok(content) => content,
            Err(error) => {
                tracing::warn!(path = %self.path.display(), %error, "cannot read file");
                None
            }
        }
    }

    /// Replaces the content, as [`Self::write_bytes`] does.
    pub fn write(&self, content: &T) -> io::Result<()> {
        self.write_bytes(&serde_json::to_vec(content)?)
    }
}

/// Checks that every file that is required for a safe start ([`Role::Needed`]) is either missing or
/// readable. The error message begins with the file's path.
pub fn check_needed(folder: &Path) -> io::Result<()> {
    for kind in FileKind::with_role(Role::Needed) {
        let file = StateFile::raw(folder, kind);
        if let Err(error) = file.read_bytes() {
            return Err(io::Error::new(error.kind(), format!("{}: {error}", file.path.display())));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn missing_damaged_and_unreadable_files_differ() {
        let folder = tempfile::tempdir().unwrap();
        let file = StateFile::<Vec<u8>>::new(folder.path(), EXITS);
        assert!(matches!(file.read(), Ok(None)));
        fs::write(file.path(), "[1, ").unwrap();
        assert!(matches!(file.read(), Err(StateError::Damaged(_))));
        file.write(&vec![7]).unwrap();
        assert_eq!(file.load(), Some(vec![7]), "a damaged file is replaced");
        fs::remove_file(file.path()).unwrap();
        fs::create_dir(file.path()).unwrap();
        assert!(matches!(file.read(), Err(StateError::Unreadable(_))));
    }

    #[test]
    fn file_that_was_unreadable_is_kept_until_it_is_read_or_deleted() {
        for deletes in [false, true] {
            let folder = tempfile::tempdir().unwrap();
            let file = StateFile::<Vec<u8>>::new(folder.path(), EXITS);
            fs::create_dir(file.path()).unwrap();
            assert_eq!(file.load(), None);
            fs::remove_dir(file.path()).unwrap();
            fs::write(file.path(), "[1]").unwrap();
            assert!(file.clone().write(&Vec::new()).is_err());
            assert_eq!(fs::read(file.path()).unwrap(), b"[1]");
            if deletes {
                fs::remove_file(file.path()).unwrap()
            } else {
                assert_eq!(file.load(), Some(vec![1]))
            }
            file.write(&vec![2]).unwrap();
            file.write(&vec![3]).unwrap();
        }
    }

    #[test]
    fn only_an_unreadable_file_that_is_needed_stops_a_start() {
        for kind in table::ALL {
            let folder = tempfile::tempdir().unwrap();
            fs::create_dir(folder.path().join(kind)).unwrap();
            let names_it = check_needed(folder.path())
                .err()
                .map(|error| error.to_string().contains(kind.name()));
            let is_needed = [PREVIOUS, SWITCH_STEPS, REPLACED, LIFETIME, KEYCHAIN].contains(kind);
            assert_eq!(names_it, is_needed.then_some(true), "{kind}");
        }
    }

    #[test]
    fn manual_describes_each_file() {
        let page = include_str!("../../../../docs/internals/files.md");
        for kind in table::ALL {
            assert!(page.contains(&format!("\n| `{kind}` |")), "{kind}");
        }
    }
}
