//! A private folder on the server, for files on their way from or to the laptop.
//!
//! Each transfer gets a subfolder. An *upload* comes from the laptop, and a *download* is a file
//! that the node writes for the laptop.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use hearth_api::paths::{FileKind, MAX_FILE_BYTES};
use hearth_files::write::{create, create_folder};
use hearth_text::text;
use tempfile::TempDir;

use crate::content::{pack, read, sheet_of};
use crate::keystores::unpack_keystores;
use crate::wire::{Download, Source};

/// The prefix of an upload's subfolder.
const UPLOAD: &str = "upload-";
/// An upload or an empty download that's older than this was left behind by a killed process.
const ABANDONED_AGE: Duration = Duration::from_secs(24 * 3_600);

/// The folder is next to the data folder, because the node refuses to write a backup inside that.
#[derive(Clone, Debug)]
pub(crate) struct TransferFolder {
    path: PathBuf,
    data_folder: PathBuf,
}

impl TransferFolder {
    pub(crate) fn next_to(data_folder: &Path) -> Self {
        Self {
            path: data_folder.with_file_name("hearth-transfer"),
            data_folder: data_folder.to_owned(),
        }
    }

    /// Stores an uploaded file, which exists until the returned folder is dropped. Keystores arrive
    /// as an archive, and become a folder.
    pub(crate) fn upload(&self, kind: FileKind, content: &[u8]) -> io::Result<(TempDir, PathBuf)> {
        self.create()?;
        let place = TempDir::with_prefix_in(UPLOAD, &self.path)?;
        let path = place.path().join(kind.name());
        if kind == FileKind::Keystores {
            unpack_keystores(content, &path)?;
        } else {
            create(&path, content, 0o600)?;
        }
        Ok((place, path))
    }

    /// Creates a download's subfolder, and returns the path that the node should write to.
    pub(crate) fn reserve(&self, download: Download) -> io::Result<PathBuf> {
        self.create()?;
        create_folder(&self.place(download))?;
        Ok(self.target(download))
    }

    /// Reads a file for the laptop. A folder is returned as a zip archive.
    pub(crate) fn fetch(&self, source: Source) -> io::Result<Vec<u8>> {
        let path = match source {
            Source::Download(download) => self.target(download),
            Source::Sheet(download) => sheet_of(&self.target(download)),
            Source::Named(path) => path.into(),
        };
        if path.is_dir() {
            self.archive(&path.canonicalize()?)
        } else {
            read(&path, MAX_FILE_BYTES)
        }
    }

    /// Downloads that the node has written.
    pub(crate) fn list(&self) -> Vec<Download> {
        let named = self.entries().filter_map(|entry| {
            let name = entry.file_name();
            let (id, name) = name.to_str()?.split_once('-')?;
            let kind = FileKind::ALL.into_iter().find(|kind| kind.name() == name)?;
            Some(Download { kind, id: id.parse().ok()? })
        });

        let is_written = |path: PathBuf| {
            path.is_file() || path.read_dir().is_ok_and(|mut all| all.next().is_some())
        };
        named.filter(|download| is_written(self.target(*download))).collect()
    }

    pub(crate) fn delete(&self, download: Download) -> io::Result<()> {
        fs::remove_dir_all(self.place(download))
    }

    /// Deletes old uploads, and old downloads that are empty. A download with content is kept.
    pub(crate) fn delete_abandoned(&self) {
        for entry in self.entries() {
            let age = entry
                .metadata()
                .and_then(|it| it.modified())
                .ok()
                .and_then(|time| time.elapsed().ok());
            if age.is_some_and(|age| age > ABANDONED_AGE) {
                let is_upload = entry.file_name().to_string_lossy().starts_with(UPLOAD);
                let _stays = if is_upload {
                    fs::remove_dir_all(entry.path())
                } else {
                    fs::remove_dir(entry.path())
                };
            }
        }
    }

    /// Packs a folder into a zip archive. It follows no symlinks, and refuses a folder that
    /// overlaps the data folder, which holds keys.
    fn archive(&self, top: &Path) -> io::Result<Vec<u8>> {
        let data_folder = self.data_folder.canonicalize()?;
        if top.starts_with(&data_folder) || data_folder.starts_with(top) {
            return Err(io::Error::other(text!("remote.dataFolder")));
        }

        let mut files = Vec::new();
        let mut room = FileKind::CeremonyFiles.max_bytes();
        let mut folders = vec![PathBuf::new()];
        while let Some(folder) = folders.pop() {
            for entry in top.join(&folder).read_dir()? {
                let entry = entry?;
                let name = folder.join(entry.file_name());
                if entry.file_type()?.is_dir() {
                    folders.push(name);
                } else if entry.file_type()?.is_file() {
                    let content = read(&entry.path(), room)?;
                    room -= content.len() as u64;
                    files.push((name.display().to_string(), content));
                }
            }
        }
        pack(files)
    }

    fn create(&self) -> io::Result<()> {
        match create_folder(&self.path) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
            created => created,
        }
    }

    fn entries(&self) -> impl Iterator<Item = fs::DirEntry> {
        self.path.read_dir().into_iter().flatten().flatten()
    }

    /// A download's subfolder.
    fn place(&self, Download { kind, id }: Download) -> PathBuf {
        self.path.join(format!("{id}-{}", kind.name()))
    }

    /// The path that the node writes a download to. The files of an archive fill the subfolder
    /// itself.
    fn target(&self, download: Download) -> PathBuf {
        let place = self.place(download);
        if download.kind.is_saved_as_archive() { place } else { place.join(download.kind.name()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folder_becomes_an_archive_unless_it_has_keys() {
        let home = tempfile::tempdir().unwrap();
        let data = home.path().join("hearth");
        fs::create_dir_all(data.join("clusters")).unwrap();
        let transfers = TransferFolder::next_to(&data);
        let download = Download { kind: FileKind::CeremonyFiles, id: 7 };
        let target = transfers.reserve(download).unwrap();
        assert_eq!(transfers.list(), []);

        fs::create_dir(target.join("ssv")).unwrap();
        fs::write(target.join("ssv/proofs.json"), "[]").unwrap();
        assert_eq!(transfers.list(), [download]);
        let packed = transfers.fetch(Source::Download(download)).unwrap();
        let mut archive = zip::ZipArchive::new(io::Cursor::new(packed)).unwrap();
        assert_eq!(io::read_to_string(archive.by_index(0).unwrap()).unwrap(), "[]");

        for folder in [home.path(), &data, &data.join("clusters")] {
            assert!(
                transfers.fetch(Source::Named(folder.display().to_string())).is_err(),
                "{folder:?}"
            );
        }
    }
}
