//! Moves an installation's files (its sealing key, computer ID and rollback markers) out of the
//! folder that earlier versions used. That folder also holds other files: on macOS it is the data
//! directory, and on Windows it holds the binaries.
//!
//! The new folder only gets its name once all files are in it. Then the originals are deleted.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use hearth_files::write::{create, create_folder, parent, sync_folder};
use hearth_slashing::RollbackMarker;
use zeroize::Zeroizing;

use super::splits::SEAT_KEY;
use super::{
    COMPUTER_ID_FILE, Installation, MARKERS_FOLDER, SEALING_SECRET_FILE, create_private_all,
};
use crate::draft::{Draft, copy_private};

/// File in the new folder that holds the earlier folder's path, until the originals are deleted.
pub(super) const MOVED_FROM_FILE: &str = "moved-from";
const PRIVATE_MODE: u32 = 0o600;

impl Installation {
    /// Moves the files from an earlier version's folder to the current location. The node calls
    /// this when it starts. If a step fails, a later start repeats it.
    #[must_use]
    pub fn migrate_folder(mut self) -> Self {
        if let Some(target) = self.migration_target.clone() {
            // The copy may also fail because another process has finished the same move first.
            if let Err(error) = copy(&self.folder, &target)
                && !target.is_dir()
            {
                tracing::warn!(%error, "cannot move the state folder, using the earlier one");
                return self;
            }
            self.folder = target;
            self.migration_target = None;
        }

        if let Err(error) = delete_originals(&self.folder) {
            tracing::warn!(%error, "cannot delete the earlier state folder");
        }
        self
    }
}

/// The installation's files that exist in this folder. Saved SSV event logs aren't included,
/// because they can be downloaded again.
fn state_files(folder: &Path) -> impl Iterator<Item = PathBuf> {
    [SEALING_SECRET_FILE, COMPUTER_ID_FILE, MARKERS_FOLDER]
        .map(|name| folder.join(name))
        .into_iter()
        .filter(|path| path.exists())
}

/// Whether the folder has any of an installation's files.
pub(super) fn has_state(folder: &Path) -> bool {
    state_files(folder).next().is_some()
}

/// Copies the files to the new folder `to`, all or none.
pub(super) fn copy(from: &Path, to: &Path) -> io::Result<()> {
    let draft = Draft::within(parent(to)).map_err(io::Error::other)?;
    let folder = draft.create_subfolder("state").map_err(io::Error::other)?;

    for original in state_files(from) {
        let copy = folder.join(original.file_name().unwrap_or_default());
        if !original.is_dir() {
            copy_private(&original, &copy)?;
            continue;
        }

        // The only subfolder is the one with the rollback markers.
        create_folder(&copy)?;
        for file in fs::read_dir(&original)? {
            let file = file?.path();
            // A leaf counter stays behind, which only makes its signer sit out.
            if is_marker(&file) || file.extension().is_some_and(|kind| kind == SEAT_KEY) {
                copy_private(&file, &copy.join(file.file_name().unwrap_or_default()))?;
            }
        }
        sync_folder(&copy)?;
    }

    create(&folder.join(MOVED_FROM_FILE), from.to_string_lossy().as_bytes(), PRIVATE_MODE)?;
    sync_folder(&folder)?;

    // Unlike Unix, Windows would replace the file with the folder.
    if to.is_file() {
        return Err(ErrorKind::NotADirectory.into());
    }
    fs::rename(&folder, to)
}

/// Whether a file in the markers' folder is a rollback marker.
fn is_marker(file: &Path) -> bool {
    file.extension().is_some_and(|kind| kind == "json")
}

/// Deletes the originals of the files in `folder`, if there are any.
///
/// Versions up to 0.3.0 kept them for a day, in which an earlier one may have run again. So newer
/// rollback markers are copied first.
fn delete_originals(folder: &Path) -> io::Result<()> {
    let origin_file = folder.join(MOVED_FROM_FILE);
    let earlier = match fs::read_to_string(&origin_file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        found => PathBuf::from(found?),
    };

    // The new folder's name must be on disk before it has the only copy of the sealing key.
    sync_folder(parent(folder))?;
    keep_newer_markers(&earlier.join(MARKERS_FOLDER), &folder.join(MARKERS_FOLDER))?;
    if has_other_key(&earlier, folder)? {
        return Err(io::Error::other(format!("{} has another sealing key", earlier.display())));
    }

    for original in state_files(&earlier) {
        if original.is_dir() { fs::remove_dir_all(original)? } else { fs::remove_file(original)? }
    }
    fs::remove_file(origin_file)
}

/// Copies the rollback markers that an earlier version has written after the move. Without them, an
/// old copy of a signing history could go undetected.
fn keep_newer_markers(originals: &Path, copies: &Path) -> io::Result<()> {
    let files = match fs::read_dir(originals) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        found => found?,
    };

    for file in files {
        let original = file?.path();
        let copy = copies.join(original.file_name().unwrap_or_default());
        if is_marker(&original) && is_newer(&original, &copy)? {
            create_private_all(copies)?;
            copy_private(&original, &copy)?;
        }
    }
    Ok(())
}

/// Whether the original rollback marker is more recent than its copy.
fn is_newer(original: &Path, copy: &Path) -> io::Result<bool> {
    let original_marker = read_marker(original)?;
    let copied_marker = read_marker(copy)?;
    let Some(original_marker) = original_marker else { return Ok(false) };
    let Some(copied_marker) = copied_marker else { return Ok(true) };

    // `line` is a signing history's random ID. Markers of different histories can only be compared
    // by their files' times.
    if original_marker.line != copied_marker.line {
        return Ok(fs::metadata(original)?.modified()? > fs::metadata(copy)?.modified()?);
    }

    let progress = |marker: &RollbackMarker| (marker.starts, marker.signed);
    Ok(progress(&original_marker) > progress(&copied_marker))
}

/// Reads a rollback marker. Returns `None` if it's missing or damaged.
fn read_marker(path: &Path) -> io::Result<Option<RollbackMarker>> {
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        found => Ok(serde_json::from_slice(&found?).ok()),
    }
}

/// Whether the earlier folder has a different sealing key than the new one. An earlier version may
/// have created it after the move.
fn has_other_key(earlier: &Path, folder: &Path) -> io::Result<bool> {
    let original = earlier.join(SEALING_SECRET_FILE);
    if !original.try_exists()? {
        return Ok(false);
    }

    let original = fs::read(original).map(Zeroizing::new);
    let copy = fs::read(folder.join(SEALING_SECRET_FILE)).map(Zeroizing::new);
    Ok(*original? != *copy?)
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use hearth_types::Epoch;

    use super::*;

    const DAY: Duration = Duration::from_hours(24);

    #[test]
    fn newer_rollback_marker_outlasts_the_move() {
        let marker = |line: &str, starts, signed| {
            Some(RollbackMarker::new(line.into(), starts, Epoch::new(signed)))
        };
        let here = SystemTime::now() - 2 * DAY;
        let there = SystemTime::now() - 3 * DAY;
        // The copy was written at `here`.
        for (name, original, written, copy, expected) in [
            (
                "an earlier version ran last",
                marker("a", 3, 9),
                there,
                marker("a", 2, 5),
                marker("a", 3, 9),
            ),
            (
                "this version ran last",
                marker("a", 3, 9),
                here,
                marker("a", 4, 9),
                marker("a", 4, 9),
            ),
            (
                "signed in the same run",
                marker("a", 3, 9),
                there,
                marker("a", 3, 8),
                marker("a", 3, 9),
            ),
            ("only an earlier version ran it", marker("a", 1, 9), there, None, marker("a", 1, 9)),
            ("only this version ran it", None, there, marker("a", 1, 9), marker("a", 1, 9)),
            ("an earlier history", marker("b", 7, 9), there, marker("a", 1, 5), marker("a", 1, 5)),
            (
                "a later history",
                marker("b", 1, 5),
                here + DAY,
                marker("a", 7, 9),
                marker("b", 1, 5),
            ),
        ] {
            let place = tempfile::tempdir().unwrap();
            let [earlier, folder] = ["earlier", "state"].map(|name| place.path().join(name));
            for (folder, marker, time) in [(&earlier, original, written), (&folder, copy, here)] {
                fs::create_dir_all(folder.join(MARKERS_FOLDER)).unwrap();
                let path = folder.join(MARKERS_FOLDER).join("0x11-1.json");
                let Some(marker) = marker else { continue };
                fs::write(&path, serde_json::to_vec(&marker).unwrap()).unwrap();
                fs::File::options().write(true).open(&path).unwrap().set_modified(time).unwrap();
            }
            fs::write(folder.join(MOVED_FROM_FILE), earlier.to_str().unwrap()).unwrap();
            delete_originals(&folder).unwrap();
            assert!(!earlier.join(MARKERS_FOLDER).exists(), "{name}");
            assert_eq!(
                super::read_marker(&folder.join(MARKERS_FOLDER).join("0x11-1.json")).unwrap(),
                expected,
                "{name}"
            );
        }
    }
}
