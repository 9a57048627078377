//! Keeps the backups and other files of a practice run (a cluster on a simulated chain) in one
//! folder, away from the owner's real files. The folder is deleted when the practice run ends.

use std::path::{Component, Path, PathBuf};

use hearth_api::error::{ErrorCode, UiError};
use serde_json::Value;

use crate::file_dialog::Wanted;

/// The JSON fields of the UI's requests that contain a path.
const PATH_FIELDS: [&str; 6] = ["path", "file", "folder", "history", "keyshares", "keystores"];
const BACKUP_EXTENSION: &str = "hearthbackup";

/// The folder that holds a practice run's files.
#[derive(Debug)]
pub(super) struct PracticeFiles(PathBuf);

impl PracticeFiles {
    pub(super) fn create(folder: &Path) -> Result<Self, UiError> {
        std::fs::create_dir_all(folder)
            .map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
        Ok(Self(folder.to_owned()))
    }

    /// Redirects the paths in a request, including those in nested objects, into this folder. A
    /// file keeps its name, and a `folder` field becomes this folder itself.
    ///
    /// Key shares that are inside the practice node's data folder (`node`) keep their path, because
    /// the node's checklist pays the deposit from there.
    pub(super) fn confine(&self, request: Value, node: &Path) -> Value {
        let Value::Object(fields) = request else { return request };

        let mut confined = serde_json::Map::new();
        for (name, value) in fields {
            let value = match value {
                Value::String(path) if PATH_FIELDS.contains(&name.as_str()) && !path.is_empty() => {
                    Value::String(self.confine_path(&name, &path, node).display().to_string())
                }
                other => self.confine(other, node),
            };
            confined.insert(name, value);
        }
        Value::Object(confined)
    }

    fn confine_path(&self, field: &str, path: &str, node: &Path) -> PathBuf {
        match field {
            "folder" => self.0.clone(),
            "keyshares" if is_below(Path::new(path), node) => PathBuf::from(path),
            _ => self.0.join(safe_file_name(path)),
        }
    }

    /// Picks a path in place of the system's file dialog. An existing file is always the latest
    /// backup.
    pub(super) fn choose(&self, wanted: &Wanted) -> Option<String> {
        let path = match wanted {
            Wanted::File => self.latest_backup()?,
            // Only keystores are chosen in this way, and a practice run takes none.
            Wanted::Files => return None,
            Wanted::Folder => self.0.clone(),
            Wanted::NewFile { name } => self.unused_path(name),
        };
        Some(path.display().to_string())
    }

    /// Saves a text as a new file, and returns its path.
    pub(super) fn save(&self, name: &str, text: &str) -> Result<String, UiError> {
        let path = self.unused_path(name);
        hearth_wallet::write_new(&path, text)
            .map_err(|error| UiError::because(ErrorCode::Unwritable, error))?;
        Ok(path.display().to_string())
    }

    fn unused_path(&self, wanted: &str) -> PathBuf {
        let name = safe_file_name(wanted);
        let mut path = self.0.join(format!("practice-{name}"));
        let mut number = 1;
        while path.exists() {
            number += 1;
            path = self.0.join(format!("practice-{number}-{name}"));
        }
        path
    }

    fn latest_backup(&self) -> Option<PathBuf> {
        let files = std::fs::read_dir(&self.0).ok()?.flatten().map(|entry| entry.path());
        let backups =
            files.filter(|path| path.extension().is_some_and(|found| found == BACKUP_EXTENSION));
        backups.max_by_key(|path| path.metadata().and_then(|file| file.modified()).ok())
    }
}

/// Whether `path` is inside `folder`, without any `..` that could lead back out.
fn is_below(path: &Path, folder: &Path) -> bool {
    path.strip_prefix(folder)
        .is_ok_and(|rest| rest.components().all(|part| matches!(part, Component::Normal(_))))
}

/// Returns the last component of a path. Colons are replaced, because on Windows they could name a
/// drive.
fn safe_file_name(path: &str) -> String {
    Path::new(path).file_name().unwrap_or_default().to_string_lossy().replace(':', "-")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    // Shows: practice-window
    #[test]
    fn no_typed_path_leaves_the_folder() {
        let files = PracticeFiles("/practice".into());
        for (typed, name) in [
            ("/home/sam/real", "real"),
            ("../../real", "real"),
            ("~/a", "a"),
            ("/practice/a", "a"),
            ("/a/..", ""),
        ] {
            let inside = files.0.join(name);
            assert_eq!(
                files.confine(
                    json!({"path": typed, "split": {"folder": typed}, "passphrase": typed}),
                    Path::new("/node")
                ),
                json!({"path": inside, "split": {"folder": files.0}, "passphrase": typed}),
            );
        }
    }

    #[test]
    fn only_key_shares_are_read_from_the_folder_of_the_practice_node() {
        let files = PracticeFiles("/practice".into());
        for (field, typed, expected) in [
            ("keyshares", "/node/ceremony/a", PathBuf::from("/node/ceremony/a")),
            ("keyshares", "/node/../real/a", files.0.join("a")),
            ("keyshares", "/real/a", files.0.join("a")),
            ("file", "/node/ceremony/a", files.0.join("a")),
        ] {
            assert_eq!(
                files.confine(json!({field: typed}), Path::new("/node")),
                json!({field: expected})
            );
        }
    }

    #[test]
    fn dialog_proposes_an_unused_name_and_finds_the_backup() {
        let place = tempfile::tempdir().unwrap();
        let files = PracticeFiles::create(place.path()).unwrap();
        assert_eq!(files.choose(&Wanted::File), None);

        let backup = files.save("../a.hearthbackup", "").unwrap();
        files.save("sheet.txt", "").unwrap();
        assert_eq!(files.choose(&Wanted::File), Some(backup));
        let next = files.choose(&Wanted::NewFile { name: "a.hearthbackup".into() }).unwrap();
        assert_eq!(Path::new(&next), place.path().join("practice-2-a.hearthbackup"));
    }
}
