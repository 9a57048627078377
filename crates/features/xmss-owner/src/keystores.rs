//! Finds leanXMSS keystores by their public fields. Nothing is decrypted.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use hearth_files::ReadError;
use hearth_files::names::ending;
use hearth_files::write::parent;
use hearth_text::text;
use hearth_xmss::{KeyRecord, KeystoreInfo, MAX_KEYSTORE_BYTES};

/// How many levels of subfolders are searched.
const MAX_DEPTH: usize = 2;
/// The most entries of one search. The deposit tool writes four for each key.
const MAX_ENTRIES: usize = 20_000;

/// The keystores in some files and folders.
#[derive(Default)]
pub(crate) struct Keystores {
    pub(crate) found: Vec<(PathBuf, KeystoreInfo)>,
    /// Why the search may have missed one.
    pub(crate) problems: Vec<String>,
}

impl Keystores {
    pub(crate) fn search(places: &[PathBuf]) -> Self {
        let mut keystores = Self::default();
        for place in places {
            let (files, problems) = files_in(place);
            keystores.problems.extend(problems);

            for path in files {
                let name = path.file_name().unwrap_or_default().to_string_lossy();
                let was_named = path == *place;
                if was_named || ending(&name).is_some_and(|ending| ending == "json") {
                    keystores.add(path, was_named);
                }
            }
        }
        keystores
    }

    /// A folder has other files too, so only a file that `was_named` has to be a keystore.
    fn add(&mut self, path: PathBuf, was_named: bool) {
        let cause = match hearth_files::read(&path, MAX_KEYSTORE_BYTES as u64) {
            Ok(json) => match KeystoreInfo::parse(&json) {
                Ok(info) => return self.found.push((path, info)),
                Err(error) if was_named => error.to_string(),
                Err(_) => return,
            },
            Err(ReadError::TooLarge { .. }) if !was_named => return,
            Err(error) => error.to_string(),
        };
        self.problems.push(format!("{}: {cause}", path.display()));
    }

    /// Returns the keystore of a registered key, if it's here. Fails if it can't be split from
    /// there, so that the owner learns that before they gather the operators.
    pub(crate) fn for_record(&self, record: KeyRecord) -> Result<Option<PathBuf>, String> {
        let copies = Vec::from_iter(self.found.iter().filter(|(_, info)| info.record == record));
        let has_caches = |path: &Path| {
            ["xmsscache", "vrfcache"].iter().all(|end| path.with_extension(end).exists())
        };
        let Some((path, info)) = copies.iter().max_by_key(|(path, _)| has_caches(path)) else {
            return Ok(None);
        };

        // Only one folder's file of used leaves would get the new range.
        let real_paths = copies.iter().map(|(path, _)| path.canonicalize().unwrap_or(path.clone()));
        let real_paths = BTreeSet::from_iter(real_paths);
        let folders = BTreeSet::from_iter(real_paths.iter().map(|path| parent(path)));
        let folder = match Vec::from_iter(folders).as_slice() {
            [first, second, ..] => {
                let (first, second) = (first.display(), second.display());
                return Err(text!("xmss.owner.twoCopies", first, second));
            }
            [only] => *only,
            [] => return Ok(None),
        };

        if info.is_full_size() && !has_caches(&path.canonicalize().unwrap_or(path.clone())) {
            return Err(format!("{}: {}", path.display(), text!("xmss.cache.missing")));
        }
        if !has_used_leaves(folder) {
            return Err(text!("xmss.deal.noUsedLeaves", folder = folder.display()));
        }
        Ok(Some(path.clone()))
    }
}

/// Only looks at names. The dealer checks the content.
fn has_used_leaves(folder: &Path) -> bool {
    let mut entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .any(|it| it.file_name().to_string_lossy().to_lowercase().starts_with("signing_protection"))
}

/// Lists the files in a folder and its subfolders, or the file itself. Also returns what it
/// couldn't list.
pub(crate) fn files_in(place: &Path) -> (BTreeSet<PathBuf>, Vec<String>) {
    let (mut files, mut problems) = (BTreeSet::new(), Vec::new());
    let mut pending = vec![(place.to_owned(), 0)];
    let mut entries_left = MAX_ENTRIES;

    while let Some((path, depth)) = pending.pop() {
        let mut visit = || {
            let metadata = path.metadata()?;
            if metadata.is_file() {
                files.insert(path.clone());
            } else if metadata.is_dir() && depth <= MAX_DEPTH {
                for entry in fs::read_dir(&path)? {
                    entries_left = entries_left.checked_sub(1).ok_or(ErrorKind::FileTooLarge)?;
                    pending.push((entry?.path(), depth + 1));
                }
            }
            io::Result::Ok(())
        };
        match visit() {
            Ok(()) => {}
            Err(error) if error.kind() == ErrorKind::FileTooLarge => {
                problems.push(text!("xmss.owner.tooManyFiles", folder = place.display()));
                break;
            }
            Err(error) => problems.push(format!("{}: {error}", path.display())),
        }
    }
    (files, problems)
}

#[cfg(test)]
mod tests {
    use hearth_xmss::testing::TestKey;

    use super::*;

    #[test]
    fn keystore_needs_its_used_leaves_and_one_folder() {
        let home = tempfile::tempdir().unwrap();
        let [key, other] = [1, 2].map(|seed| TestKey::with_size([seed; 32], 12345, 2, 2));
        let write = |name: &str, content: &str| {
            let path = home.path().join(name);
            fs::create_dir_all(parent(&path)).unwrap();
            fs::write(path, content).unwrap();
        };
        let find = || Keystores::search(&[home.path().to_owned()]).for_record(key.record());

        write("keys/keystore-2.json", &other.keystore_json());
        assert_eq!(find(), Ok(None));
        write("keys/Keystore-1.JSON", &key.keystore_json());
        assert!(find().unwrap_err().contains("signing protection file"));
        write("keys/signing_protection-1.json", "{}");
        assert_eq!(find(), Ok(Some(home.path().join("keys").join("Keystore-1.JSON"))));
        write("copy/keystore-1.json", &key.keystore_json());
        assert!(find().unwrap_err().contains("two folders"));
    }
}
