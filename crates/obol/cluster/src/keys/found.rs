//! Searches a folder for the keystores of existing validators. Files that may hold a key but aren't
//! used are reported, so that no validator goes missing unnoticed.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use hearth_files::{Sorted, names, read_json};
use hearth_signer::keystore::KeystoreError;
use hearth_types::ValidatorPubkey;
use serde::de::IgnoredAny;

use super::client_settings::ClientSettings;
use super::encrypted::Encrypted;
use super::{KeyOrder, KeysError, MAX_FILES, MAX_KEY_FILE_BYTES};

/// Largest depth of subfolders that are searched.
const MAX_SEARCH_DEPTH: usize = 8;

/// The result of searching a folder.
#[derive(Default)]
pub(super) struct Found {
    pub(super) files: Vec<File>,
    /// What the old validator client's settings in the folder say.
    pub(super) settings: ClientSettings,
    /// Messages about the files and folders that weren't used.
    pub(super) left_out: Vec<String>,
}

#[derive(Clone, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct File {
    pub(super) path: PathBuf,
    /// Whether the name marks it as a copy of another file in the folder.
    pub(super) is_copy: bool,
}

/// A keystore or Prysm wallet that hasn't been decrypted yet.
pub(super) struct KeyFile {
    pub(super) file: File,
    pub(super) content: Encrypted,
    /// Public key that the file states outside its encryption.
    pub(super) stated: Option<ValidatorPubkey>,
    /// Whether the old validator client's settings disable its validator.
    pub(super) is_disabled: bool,
}

impl KeyFile {
    /// Returns why it's safe to go on without this file if it can't be decrypted, or `None` if it
    /// isn't. A disabled keystore can't be skipped in numbered order, because that would shift the
    /// addresses.
    pub(super) fn reason_to_skip(&self, order: KeyOrder) -> Option<&'static str> {
        // A file that states a key of its own is no copy, whatever its name.
        if self.file.is_copy && self.stated.is_none() {
            return Some("looks like a copy of another keystore");
        }
        (self.is_disabled && order == KeyOrder::Any)
            .then_some("is disabled in the old validator client")
    }
}

fn stated_validator(json: &[u8]) -> Option<ValidatorPubkey> {
    let keystore: serde_json::Value = serde_json::from_slice(json).ok()?;
    format!("0x{}", keystore.get("pubkey")?.as_str()?.trim_start_matches("0x")).parse().ok()
}

/// Last part of a path, normalized.
pub(super) fn name_of(path: &Path) -> String {
    names::normalize_name(&path.file_name().unwrap_or_default().to_string_lossy())
}

impl File {
    fn is_json(&self) -> bool {
        name_of(&self.path).ends_with(".json")
    }

    pub(super) fn is_yaml(&self) -> bool {
        self.has_ending(&["yml", "yaml"])
    }

    fn has_ending(&self, endings: &[&str]) -> bool {
        self.path
            .extension()
            .is_some_and(|own| endings.iter().any(|ending| own.eq_ignore_ascii_case(ending)))
    }

    fn is_named_keystore(&self) -> bool {
        name_of(&self.path).contains("keystore")
    }

    fn folder(&self) -> String {
        self.path.parent().map(name_of).unwrap_or_default()
    }

    /// Whether this looks like a password file. It either has a typical extension, or has no
    /// extension and "password" or "secret" in its own name or its folder's.
    fn is_named_password(&self) -> bool {
        let is_named = |name: &String| name.contains("password") || name.contains("secret");
        let name = name_of(&self.path);
        self.has_ending(&["txt", "password", "pass", "pwd"])
            || (!name.contains('.') && (is_named(&name) || is_named(&self.folder())))
    }

    /// Recognizes a file that belongs to a validator but has no key to split, and returns the
    /// reason.
    fn other_purpose(&self) -> Option<&'static str> {
        let name = name_of(&self.path);
        let is_remote = name == "remote_keystore.json"
            || self.folder() == "remotekeys"
            || self.path.parent().is_some_and(|folder| folder.ends_with("key-manager/remote"));
        if is_remote {
            return Some("refers to a key held by a remote signer");
        }
        (name == "withdrawal-keystore.json").then_some("is a withdrawal key, not a validator key")
    }

    /// Whether this is a cache, lock or similar file that a validator client keeps next to its
    /// keystores, and that holds no additional validator key.
    fn is_working_file(&self, settings: &ClientSettings) -> bool {
        // Lodestar's cache looks like a keystore. Teku has lock files, and Java keystores for its
        // API's TLS.
        if self.has_ending(&["cache", "lock", "p12", "pfx", "jks"]) {
            return true;
        }

        // Lighthouse's `validator_key_cache.json` only repeats the keys from its keystores.
        let name = name_of(&self.path);
        name.contains("key") && name.contains("cache") && self.parse(settings).is_err()
    }

    fn parse(&self, settings: &ClientSettings) -> Result<KeyFile, KeysError> {
        let unreadable = |source| KeysError::Unreadable { path: self.path.clone(), source };
        let json =
            read_json(&self.path, MAX_KEY_FILE_BYTES).map_err(|error| unreadable(error.into()))?;
        let damaged =
            |source: KeystoreError| KeysError::Keystore { path: self.path.clone(), source };
        let content = Encrypted::parse(&name_of(&self.path), &json).map_err(damaged)?;
        let is_disabled = settings.disabled.contains(&self.path);
        Ok(KeyFile { file: self.clone(), content, stated: stated_validator(&json), is_disabled })
    }

    pub(super) fn stated_key(&self) -> Option<ValidatorPubkey> {
        stated_validator(&read_json(&self.path, MAX_KEY_FILE_BYTES).ok()?)
    }

    /// Whether this is clearly not a keystore: it's JSON without a `crypto` field, such as deposit
    /// data or a cluster lock, or it's too large.
    fn is_other_json(&self) -> bool {
        match read_json(&self.path, MAX_KEY_FILE_BYTES) {
            Ok(json) => {
                let members = serde_json::from_slice::<BTreeMap<String, IgnoredAny>>(&json)
                    .unwrap_or_default();
                serde_json::from_slice::<IgnoredAny>(&json).is_ok()
                    && !members.contains_key("crypto")
            }
            Err(error) => matches!(error, hearth_files::ReadError::TooLarge { .. }),
        }
    }
}

impl Found {
    /// Lists the files in `folder`, and reads any client settings among them. Subfolders are only
    /// searched for [`KeyOrder::Any`].
    pub(super) fn in_folder(folder: &Path, order: KeyOrder) -> Result<Self, KeysError> {
        let mut found = Self::default();
        found.collect(folder, if order == KeyOrder::Any { MAX_SEARCH_DEPTH } else { 0 }, false)?;
        if found.files.len() > MAX_FILES {
            return Err(KeysError::TooMany(folder.to_owned()));
        }
        found.files.sort();
        found.settings = ClientSettings::read(&found.files, &mut found.left_out);
        Ok(found)
    }

    pub(super) fn is_password(&self, file: &File) -> bool {
        file.is_named_password() || self.settings.password_files.contains_key(&file.path)
    }

    /// Collects the files in `folder`, descending at most `depth` more levels. `in_copy` says that
    /// the folder itself is a copy, which makes everything in it one too.
    fn collect(&mut self, folder: &Path, depth: usize, in_copy: bool) -> Result<(), KeysError> {
        let unreadable = |source| KeysError::Unreadable { path: folder.to_owned(), source };

        // Keep each real path next to its name, because a name that isn't valid UTF-8 is converted
        // lossily.
        let mut paths = BTreeMap::new();
        for entry in fs::read_dir(folder).map_err(unreadable)?.take(MAX_FILES + 1) {
            let entry = entry.map_err(unreadable)?;
            paths.insert(entry.file_name().to_string_lossy().into_owned(), entry.path());
        }

        let Sorted { ignored: left_alone, .. } = names::sort(paths.keys().cloned());
        for (name, path) in paths {
            if names::is_lock(&name) {
                continue;
            }

            let is_of_system = names::is_system_file(&name);
            let is_copy = in_copy || (left_alone.contains(&name) && !is_of_system);
            // Hidden folders are searched, because Charon uses one. Trash folders are not.
            if !is_of_system || (path.is_dir() && !names::is_trash(&name)) {
                self.add(File { path, is_copy }, depth)?;
            } else if name.to_lowercase().contains("keystore") {
                self.left_out.push(format!("{} belongs to another program", path.display()));
            }
        }
        Ok(())
    }

    /// Adds a file, or searches it if it turns out to be a folder.
    fn add(&mut self, file: File, depth: usize) -> Result<(), KeysError> {
        let is_link = file.path.is_symlink();
        match fs::metadata(&file.path) {
            // Links to folders can form a loop.
            Ok(found) if found.is_dir() && is_link => {
                self.left_out.push(format!(
                    "{} is a link to a folder. Use that folder directly",
                    file.path.display()
                ));
            }
            Ok(found) if found.is_dir() && depth > 0 => {
                self.collect(&file.path, depth - 1, file.is_copy)?;
            }
            Ok(found) if found.is_dir() => {
                self.left_out.push(format!("{} was not searched", file.path.display()))
            }
            Ok(found) if found.is_file() && self.files.len() <= MAX_FILES => self.files.push(file),
            // A broken link or similar is only an error if it looks like a keystore.
            Err(source) if file.is_named_keystore() => {
                return Err(KeysError::Unreadable { path: file.path, source });
            }
            Ok(_) | Err(_) => {}
        }
        Ok(())
    }

    /// Parses all keystores and wallets among the files, in the order of their paths.
    pub(super) fn any(&mut self) -> Result<Vec<KeyFile>, KeysError> {
        let mut keystores = Vec::new();
        let mut damaged_copies = Vec::new();
        for file in &self.files {
            if let Some(purpose) = file.other_purpose() {
                self.left_out.push(format!("{} {purpose}", file.path.display()));
                continue;
            }

            let is_listed = self.settings.keystores.contains(&file.path);
            if !is_listed && !file.is_json() && !file.is_named_keystore() {
                continue;
            }
            if !is_listed && file.is_working_file(&self.settings) {
                continue;
            }

            match file.parse(&self.settings) {
                Ok(keystore) => keystores.push(keystore),
                // A keystore that the client's settings list must be valid.
                Err(error) if is_listed && !file.is_copy => return Err(error),
                // A password or settings file that merely has "keystore" in its name.
                Err(_) if !file.is_json() && (self.is_password(file) || file.is_yaml()) => {}
                // A file named like a keystore must be valid too. If it were skipped, its validator
                // would stop attesting.
                Err(error) if file.is_named_keystore() && file.is_json() && !file.is_copy => {
                    return Err(error);
                }
                Err(_) if !file.is_named_keystore() && file.is_other_json() => {}
                Err(error) if file.is_copy => damaged_copies.push((file.stated_key(), error)),
                Err(error) => self.left_out.push(error.to_string()),
            }
        }

        // A file that states a key of its own is no copy, whatever its name.
        for (stated, error) in damaged_copies {
            if stated.is_some() && keystores.iter().all(|keystore| keystore.stated != stated) {
                return Err(error);
            }
            self.left_out.push(error.to_string());
        }
        Ok(keystores)
    }

    /// Returns `keystore-0.json`, `keystore-1.json` and so on, in order. Fails if a number is
    /// missing.
    pub(super) fn numbered(&mut self, folder: &Path) -> Result<Vec<KeyFile>, KeysError> {
        let mut by_name = BTreeMap::new();
        for keystore in self.any()? {
            let file = &keystore.file;
            if !file.is_copy && file.is_json() && name_of(&file.path).starts_with("keystore") {
                by_name.insert(name_of(&file.path), keystore);
            } else {
                self.left_out.push(format!("{} has no number", file.path.display()));
            }
        }

        let keystores = by_name.len();
        let numbered = |number| {
            let name = format!("keystore-{number}.json");
            by_name
                .remove(&name)
                .ok_or_else(|| KeysError::NotNumbered { path: folder.join(&name), keystores })
        };
        (0..keystores).map(numbered).collect()
    }
}
