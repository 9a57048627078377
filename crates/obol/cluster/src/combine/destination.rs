//! Chooses where `combine` writes the merged signing history.
//!
//! Invariant: the file is never inside the keystore folder, because validator clients treat every
//! JSON file there as a keystore.

use std::fs;
use std::path::{Path, PathBuf};

use hearth_files::write::parent;
use hearth_home::draft::{Unwritable, create_synced};
use rand::RngExt;

use super::history::MergeError;
use crate::keys::COMBINED_HISTORY;

/// Where to write the history file.
#[derive(Debug)]
pub(super) enum Destination {
    /// The user specified the path.
    Chosen(PathBuf),
    /// The file goes next to the keystore folder, or failing that in the current directory. The
    /// fallback is needed because the keystore folder may be a mount point whose parent isn't
    /// writable.
    Default { next_to_keystores: PathBuf, in_working_folder: Option<PathBuf> },
}

impl Destination {
    /// Errors: the file would be inside the `keystores` folder, or the `chosen` path isn't
    /// writable.
    pub(super) fn new(
        keystores: &Path,
        chosen: Option<&Path>,
        working_folder: Option<&Path>,
    ) -> Result<Self, MergeError> {
        let folder = resolved(keystores);
        let outside = |path: PathBuf| {
            if resolved(&path).starts_with(&folder) {
                Err(MergeError::AmongKeystores(path))
            } else {
                Ok(path)
            }
        };

        if let Some(path) = chosen {
            let path = outside(path.to_owned())?;
            // A missing ancestor of the keystore folder can't be tested yet. It's created along
            // with the keystores.
            let is_created_later =
                !parent(&path).exists() && folder.starts_with(resolved(parent(&path)));
            if !is_created_later {
                check_writable(&path).map_err(MergeError::Unwritable)?;
            }
            return Ok(Self::Chosen(path));
        }

        // A path such as `.` has no last component to replace, so use its resolved form.
        let named = if keystores.file_name().is_some() { keystores } else { &folder };
        Ok(Self::Default {
            next_to_keystores: outside(named.with_file_name(COMBINED_HISTORY))?,
            in_working_folder: working_folder
                .and_then(|working| outside(working.join(COMBINED_HISTORY)).ok()),
        })
    }

    /// Calls `write` for each candidate path until it succeeds, and returns that path with the
    /// result.
    pub(super) fn write<T>(
        self,
        write: impl Fn(&Path) -> Result<T, MergeError>,
        warnings: &mut Vec<String>,
    ) -> Result<(PathBuf, T), MergeError> {
        let write = |path: PathBuf| write(&path).map(|written| (path, written));
        let (first, second) = match self {
            Self::Chosen(path) => return write(path),
            Self::Default { next_to_keystores, in_working_folder } => {
                (next_to_keystores, in_working_folder)
            }
        };

        // Only fall back if the first file doesn't exist yet. Otherwise the user would import that
        // old file, although it lacks the new entries.
        let is_new = !first.exists();
        match (write(first), second) {
            (Err(MergeError::Unwritable(reason)), Some(second)) if is_new => {
                let written = write(second)?;
                warnings.push(format!(
                    "{reason}. The signing history was saved in the current directory instead"
                ));
                Ok(written)
            }
            (result, _) => result,
        }
    }
}

/// Returns a warning if `history` and `keystores` are on different file systems, where removing a
/// drive or a container would separate them.
pub(super) fn warn_if_apart(history: &Path, keystores: &Path) -> Option<String> {
    (file_system(history)? != file_system(keystores)?).then(|| {
        format!(
            "{} is on a different file system from the keystores. Copy it along with them before you remove a \
             drive or a container",
            history.display()
        )
    })
}

#[cfg(unix)]
fn file_system(path: &Path) -> Option<u64> {
    fs::metadata(path).ok().map(|found| std::os::unix::fs::MetadataExt::dev(&found))
}

#[cfg(not(unix))]
const fn file_system(_path: &Path) -> Option<u64> {
    None
}

/// Creates and removes an empty file next to `path`.
fn check_writable(path: &Path) -> Result<(), Unwritable> {
    let probe = parent(path).join(format!(".hearth-probe-{:08x}", rand::rng().random::<u32>()));
    create_synced(&probe, b"", 0o600).map_err(|error| Unwritable::at(path)(error.source))?;
    fs::remove_file(&probe).map_err(Unwritable::at(&probe))
}

/// Makes a path absolute and resolves its symlinks. Trailing components that don't exist yet are
/// kept as they are.
fn resolved(path: &Path) -> PathBuf {
    match (path.canonicalize(), path.file_name()) {
        (Ok(real), _) => real,
        (Err(_), Some(name)) => resolved(parent(path)).join(name),
        (Err(_), None) => path.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind;

    use super::*;

    #[test]
    fn file_is_never_among_the_keystores() {
        let home = tempfile::tempdir().unwrap();
        let home = home.path().canonicalize().unwrap();
        fs::create_dir_all(home.join("keys/below")).unwrap();
        for keystores in ["keys", "keys/", "keys/.", "keys/below/..", "absent"] {
            let destination = Destination::new(&home.join(keystores), None, None).unwrap();
            assert_eq!(
                written(destination, &[]).unwrap().0,
                home.join(COMBINED_HISTORY),
                "{keystores}"
            );
        }
        for (keystores, chosen) in
            [("keys", "keys/below/a.json"), ("absent", "keys/../absent/a.json")]
        {
            let refused = Destination::new(&home.join(keystores), Some(&home.join(chosen)), None);
            assert!(matches!(refused, Err(MergeError::AmongKeystores(_))), "{chosen}");
        }
    }

    #[test]
    fn unwritable_default_leads_to_the_working_folder_and_then_to_an_error() {
        let home = tempfile::tempdir().unwrap();
        let home = home.path();
        let [keystores, working] = ["stick", "working"].map(|name| home.join(name));
        let from = |working: &Path| Destination::new(&keystores, None, Some(working)).unwrap();

        let (path, warnings) = written(from(&working), &[home]).unwrap();
        assert_eq!(path, working.join(COMBINED_HISTORY));
        assert!(warnings.contains("in the current directory"), "{warnings}");

        for destination in [from(&working), from(&keystores)] {
            let refused = written(destination, &[home, &working]).unwrap_err();
            assert!(refused.to_string().contains("--output-history"), "{refused}");
        }

        fs::write(home.join(COMBINED_HISTORY), "").unwrap();
        assert!(
            written(from(&working), &[home]).is_err(),
            "the existing file would be out of date"
        );
    }

    #[test]
    fn chosen_file_must_be_writable_from_the_start() {
        let home = tempfile::tempdir().unwrap();
        let home = home.path();
        let chosen = |path| Destination::new(&home.join("solo/keys"), Some(&home.join(path)), None);
        assert!(matches!(chosen("absent/a.json"), Err(MergeError::Unwritable(_))));
        assert!(chosen("solo/a.json").is_ok());
        assert!(written(chosen("a.json").unwrap(), &[home]).is_err());
        assert_eq!(fs::read_dir(home).unwrap().count(), 0);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn other_file_system_gives_a_warning() {
        let home = tempfile::tempdir().unwrap();
        assert!(warn_if_apart(home.path(), home.path()).is_none());
        assert!(warn_if_apart(home.path(), Path::new("/proc")).is_some());
    }

    /// Path of the file and the warnings, if the `locked` folders are unwritable. Permissions would
    /// not stop root.
    fn written(
        destination: Destination,
        locked: &[&Path],
    ) -> Result<(PathBuf, String), MergeError> {
        let write = |path: &Path| {
            if locked.contains(&parent(path)) {
                return Err(MergeError::Unwritable(Unwritable::at(path)(
                    ErrorKind::PermissionDenied.into(),
                )));
            }
            Ok(())
        };
        let mut warnings = Vec::new();
        let (path, ()) = destination.write(write, &mut warnings)?;
        Ok((path, warnings.join("\n")))
    }
}
