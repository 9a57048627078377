//! The tables and VRF caches on the disk. They're public, and no backup has them. Everything here
//! waits for the disk.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

use hearth_api::xmss_splits::{FilePosition, SplitFile};
use hearth_files::write::{create_folder, parent};
use hearth_text::text;
use hearth_types::Root;
use hearth_xmss::MAX_CACHE_BYTES;
use hearth_xmss::split::{Description, ROW_BYTES};
use sha2::{Digest as _, Sha256};

use super::transfer::{Piece, Survey};

/// The space that a table never takes, because the signing history needs it.
pub(super) const SPARE_BYTES: u64 = 512 << 20;
/// A flush of a whole table at once could hold up the signing history's own.
const FLUSH_BYTES: u64 = 4 << 20;

pub(crate) type FreeSpace = fn(&Path) -> io::Result<u64>;

pub(super) fn table_bytes(description: &Description) -> u64 {
    description.leaves().count() * ROW_BYTES as u64
}

#[derive(Clone)]
pub(super) struct Tables {
    pub(super) folder: PathBuf,
    pub(super) free_space: FreeSpace,
}

impl Tables {
    pub(super) fn path(&self, split: Root, file: SplitFile) -> PathBuf {
        let extension = match file {
            SplitFile::VrfCache => "vrf-cache",
            SplitFile::Table => "table",
        };
        self.folder.join(hex::encode(split.as_bytes())).with_extension(extension)
    }

    pub(super) fn free_bytes(&self) -> Option<u64> {
        (self.free_space)(&self.folder).or_else(|_| (self.free_space)(parent(&self.folder))).ok()
    }

    /// Fails if the disk has no room for `bytes` more. If it can't tell, the writes will.
    pub(super) fn check_room(&self, bytes: u64) -> io::Result<()> {
        let needed = bytes.saturating_add(SPARE_BYTES);
        match self.free_bytes() {
            Some(free) if free < needed => {
                let [needed, free] = [needed.div_ceil(1_000_000), free / 1_000_000];
                let message = text!("splits.diskFull", needed, free);
                Err(io::Error::new(ErrorKind::StorageFull, message))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn survey(&self, description: &Description) -> Survey {
        let split = description.sha256();
        let has_vrf_cache = description.vrf_cache_sha256().is_none_or(|expected| {
            let cache = self.read_vrf_cache(split);
            cache.is_ok_and(|cache| Root::new(Sha256::digest(cache).into()) == expected)
        });
        Survey { has_vrf_cache, table_bytes: self.length(split, SplitFile::Table) }
    }

    /// Whether the files are still there, without reading them.
    pub(super) fn look_complete(&self, description: &Description) -> bool {
        let length = |file| self.length(description.sha256(), file);
        length(SplitFile::Table) == table_bytes(description)
            && (description.vrf_cache_sha256().is_none() || length(SplitFile::VrfCache) > 0)
    }

    fn length(&self, split: Root, file: SplitFile) -> u64 {
        fs::metadata(self.path(split, file)).map_or(0, |found| found.len())
    }

    pub(super) fn read_vrf_cache(&self, split: Root) -> io::Result<Vec<u8>> {
        self.read(split, FilePosition { file: SplitFile::VrfCache, offset: 0 }, MAX_CACHE_BYTES)
    }

    /// Returns fewer bytes than `limit` only at the end of the file.
    pub(super) fn read(&self, split: Root, at: FilePosition, limit: usize) -> io::Result<Vec<u8>> {
        let mut file = File::open(self.path(split, at.file))?;
        file.seek(SeekFrom::Start(at.offset))?;

        let mut bytes = Vec::new();
        file.take(limit as u64).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    /// Makes this piece the end of its file.
    pub(super) fn write(&self, split: Root, piece: Piece, bytes: &[u8]) -> io::Result<()> {
        if !self.folder.is_dir() {
            create_folder(&self.folder)?;
        }
        let path = self.path(split, piece.at.file);
        let mut file = File::options().create(true).truncate(false).write(true).open(path)?;
        file.set_len(piece.at.offset)?;
        self.check_room(bytes.len() as u64)?;

        file.seek(SeekFrom::Start(piece.at.offset))?;
        file.write_all(bytes)?;
        if piece.is_last || piece.at.offset / FLUSH_BYTES != piece.end() / FLUSH_BYTES {
            file.sync_data()?;
        }
        Ok(())
    }

    /// Deletes the files of all other splits.
    pub(super) fn keep_only(&self, splits: &BTreeSet<Root>) -> io::Result<()> {
        let entries = match fs::read_dir(&self.folder) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            entries => entries?,
        };
        for entry in entries {
            let path = entry?.path();
            let name = path.file_stem().and_then(|name| hex::decode_to_array(name.to_str()?).ok());
            if name.is_some_and(|name| !splits.contains(&Root::new(name))) {
                fs::remove_file(path)?;
            }
        }
        Ok(())
    }
}
