//! Finds a cluster's files that are empty, zeroed or truncated.
//!
//! Hearth writes the node key, the cluster lock and the keystores only once, and can't recreate
//! them. So the error names the file and tells the operator how to restore it.

use std::path::{Path, PathBuf};

use hearth_files::{decode, names};
use hearth_signer::folder::FOLDER_NAME;
use hearth_signer::identity;
use hearth_text::text;

use crate::folder::LOCK;

/// A file whose content is missing or incomplete.
#[derive(Debug, thiserror::Error)]
#[error("{}", text!("damageError.damagedFile", path = path.display(), remedy))]
pub struct DamagedFile {
    path: PathBuf,
    /// Tells the operator how to restore the file.
    remedy: String,
}

/// Finds the first damaged file in a cluster's folder, among those that Hearth writes only once.
pub fn find(folder: &Path) -> Option<DamagedFile> {
    let node_key = folder.join(identity::FILE_NAME);
    if is_damaged(&node_key) {
        return Some(DamagedFile { path: node_key, remedy: text!("damageError.ownFile") });
    }

    let lock = folder.join(LOCK);
    if is_damaged(&lock) {
        return Some(DamagedFile { path: lock, remedy: text!("damageError.lock") });
    }

    // Check the keystores and their passwords. `sort_folder` leaves out other programs' files,
    // which may be empty or incomplete at any time.
    let keys = folder.join(FOLDER_NAME);
    let names = names::sort_folder(&keys, usize::MAX).ok()?.files;
    let path = names.iter().map(|name| keys.join(name)).find(|path| is_damaged(path))?;
    Some(DamagedFile { path, remedy: text!("damageError.ownFile") })
}

/// Whether an existing file is empty, contains only zeros or ends too early.
fn is_damaged(path: &Path) -> bool {
    let Ok(content) = std::fs::read(path) else { return false };

    // A whole file in another encoding isn't damaged, even if Hearth can't decode it.
    let mut bytes =
        decode(&content).map_or_else(|_| content.clone(), |text| text.as_bytes().to_vec());
    bytes.retain(|byte| *byte != 0);
    let text = bytes.trim_ascii();

    let name = path.file_name().unwrap_or_default();
    let is_json = name == LOCK
        || path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("json"));
    let is_truncated = if name == identity::FILE_NAME {
        // A node key has 64 hex digits.
        text.len() < 64
    } else {
        is_json && !text.ends_with(b"}")
    };

    text.is_empty() || is_truncated
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::folder::DataFolder;

    #[test]
    fn damaged_file_is_named_with_a_remedy() {
        let home = tempfile::tempdir().unwrap();
        let folder = DataFolder::open(home.path()).unwrap();
        let key = "ab".repeat(32);
        let whole = [
            (identity::FILE_NAME, key.as_str(), "backup restore"),
            (
                "cluster-lock.json",
                "{\"name\": \"friends\"}\n",
                "copy cluster-lock.json from any of them",
            ),
            ("validator_keys/keystore-0.json", "{\"version\": 4}", "backup restore"),
            ("validator_keys/passwords.sealed", "hearth-sealed", "backup restore"),
        ];
        std::fs::create_dir(folder.validator_keys()).unwrap();
        for (name, content, _) in whole {
            std::fs::write(home.path().join(name), content).unwrap();
        }
        assert!(find(folder.path()).is_none());
        for (name, content, remedy) in whole {
            let half = &content.as_bytes()[..content.len() / 2];
            for damaged in [&[][..], &[0; 300], half] {
                std::fs::write(home.path().join(name), damaged).unwrap();
                let found = find(folder.path()).map(|found| found.to_string());
                // An incomplete binary file is not detected here. It fails to open.
                if damaged != half || !name.ends_with("sealed") {
                    let found = found.unwrap();
                    let path = name.replace('/', std::path::MAIN_SEPARATOR_STR);
                    assert!(found.contains(&path) && found.contains(remedy), "{found}");
                }
            }
            std::fs::write(home.path().join(name), content).unwrap();
        }
    }

    #[test]
    fn foreign_files_and_other_encodings_are_no_damage() {
        let home = tempfile::tempdir().unwrap();
        let folder = DataFolder::open(home.path()).unwrap();
        std::fs::create_dir(folder.validator_keys()).unwrap();
        let utf16 =
            |text: &str| -> Vec<u8> { text.encode_utf16().flat_map(u16::to_le_bytes).collect() };
        std::fs::write(folder.node_key_path(), utf16(&format!("\u{feff}{}\r\n", "ab".repeat(32))))
            .unwrap();
        std::fs::write(folder.cluster_lock_path(), utf16("\u{feff}{\"name\": \"friends\"}\r\n"))
            .unwrap();
        let key = "{\"version\": 4}";
        // Without a byte order mark, the file fails to open, and that error names the cause.
        std::fs::write(folder.validator_keys().join("keystore-1.json"), utf16(key)).unwrap();
        for (name, content) in [
            ("keystore-0.json", key),
            ("keystore-0.sync-conflict-20261001-101500-ABCDEFG.json", ""),
            ("._keystore-0.json", "Mac OS X"),
            ("keystore-0.json~", "{"),
            (".syncthing.keystore-0.json.tmp", ""),
        ] {
            std::fs::write(folder.validator_keys().join(name), content).unwrap();
        }
        assert!(find(folder.path()).is_none());
    }
}
