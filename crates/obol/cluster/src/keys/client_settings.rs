//! Finds the keystores and passwords that the old validator client's settings refer to. It reads
//! Lighthouse's `validator_definitions.yml`, and the key configuration files of `Web3Signer`.
//!
//! Invariant: a path in these files only selects among the files of the chosen folder. No other
//! file is read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_files::yaml::{self, Entry};
use hearth_types::ValidatorPubkey;
use zeroize::Zeroizing;

use super::found::{File, name_of};

/// Size limit of a file with settings. A validator takes about 500 bytes.
const MAX_SETTINGS_BYTES: u64 = 16 << 20;
/// Prefixes of the `type` values that mean that a remote service holds the key.
const REMOTE_TYPES: [&str; 6] =
    ["web3signer", "hashicorp", "azure-", "aws-", "yubihsm", "interlock"];

/// What all the settings files in a folder say, combined.
#[derive(Default)]
pub(super) struct ClientSettings {
    /// The keystores that the settings list, and that are in the folder.
    pub(super) keystores: BTreeSet<PathBuf>,
    /// The validators that the settings list by public key, each with the file that lists it.
    pub(super) validators: Vec<(ValidatorPubkey, PathBuf)>,
    /// Those of `keystores` that have `enabled: false`.
    pub(super) disabled: BTreeSet<PathBuf>,
    /// Password files, each with the keystores that it opens.
    pub(super) password_files: BTreeMap<PathBuf, Vec<PathBuf>>,
    /// Passwords written directly in the settings, each with its keystore if that is in the folder.
    pub(super) passwords: Vec<(Zeroizing<String>, Option<PathBuf>)>,
    /// Messages about password files that the settings name, but that aren't in the folder.
    pub(super) absent_passwords: Vec<String>,
}

impl ClientSettings {
    /// Reads the YAML files among `files`. Adds a message to `left_out` for keys that the settings
    /// name but the folder doesn't have.
    pub(super) fn read(files: &[File], left_out: &mut Vec<String>) -> Self {
        let mut settings = Self::default();
        let index = FileIndex::from_files(files);
        for File { path, .. } in files.iter().filter(|file| file.is_yaml()) {
            match read_entries(path) {
                Ok(entries) => settings.add(path, entries, &index, left_out),
                Err(error) => left_out.push(format!("cannot read {}: {error}", path.display())),
            }
        }
        settings
    }

    /// Adds the entries of one settings file. Where two YAML keys are looked up together, the first
    /// is Lighthouse's and the second is `Web3Signer`'s.
    fn add(
        &mut self,
        file: &Path,
        entries: Vec<Entry>,
        index: &FileIndex<'_>,
        left_out: &mut Vec<String>,
    ) {
        let names = |what: &str| format!("{} names {what}", file.display());
        let mut remote = 0;

        for mut entry in entries {
            let mut value = |keys: &[&str]| take_value(&mut entry, keys);

            if value(&["keyType"]).is_some_and(|curve| !curve.eq_ignore_ascii_case("BLS")) {
                continue;
            }

            let listed = value(&["voting_public_key"]).and_then(|key| key.parse().ok());
            self.validators.extend(listed.map(|validator| (validator, file.to_owned())));

            let kind = value(&["type"]).unwrap_or_default();
            remote += usize::from(REMOTE_TYPES.iter().any(|start| kind.starts_with(start)));
            if *kind == "file-raw" {
                left_out.push(names("a key without a keystore"));
            }

            let Some(named) = value(&["voting_keystore_path", "keystoreFile"]) else {
                continue;
            };
            let keystore = index.find(file, &named);
            if keystore.is_none() {
                left_out.push(names(&format!("a keystore in another folder: {}", *named)));
            }
            self.keystores.extend(keystore.clone());
            if value(&["enabled"]).is_some_and(|enabled| enabled.eq_ignore_ascii_case("false")) {
                self.disabled.extend(keystore.clone());
            }

            if let Some(password) = value(&["voting_keystore_password"]) {
                self.passwords.push((password, keystore.clone()));
            }
            if let Some(named) = value(&["voting_keystore_password_path", "keystorePasswordFile"]) {
                match index.find(file, &named) {
                    Some(path) => self.password_files.entry(path).or_default().extend(keystore),
                    None => self
                        .absent_passwords
                        .push(names(&format!("a password in another folder: {}", *named))),
                }
            }
        }

        if remote > 0 {
            left_out.push(names(&format!("keys that a remote signer holds: {remote}")));
        }
    }
}

/// Looks up files in the chosen folder. Settings that come from a backup or a container have paths
/// of which only the end is still right, so files are also indexed by their last two components.
struct FileIndex<'a> {
    paths: BTreeSet<&'a Path>,
    by_end: BTreeMap<[String; 2], &'a Path>,
}

impl<'a> FileIndex<'a> {
    fn from_files(files: &'a [File]) -> Self {
        let paths = || files.iter().map(|file| file.path.as_path());
        Self {
            paths: paths().collect(),
            by_end: paths().map(|path| (end_of(path), path)).collect(),
        }
    }

    /// Resolves the path `named`, found in the file `settings`. Tries the exact path first, then a
    /// file with the same name and parent folder name, then a file of that name next to the
    /// settings.
    fn find(&self, settings: &Path, named: &str) -> Option<PathBuf> {
        let folder = settings.parent()?;
        let exact = folder.join(named.replace('\\', "/"));
        let adjacent = folder.join(exact.file_name()?);

        let found = self.paths.get(exact.as_path());
        let found = found.or_else(|| self.by_end.get(&end_of(&exact)));
        found.or_else(|| self.paths.get(adjacent.as_path())).map(PathBuf::from)
    }
}

/// The normalized names of a file's parent folder and of the file itself.
fn end_of(path: &Path) -> [String; 2] {
    [path.parent().map(name_of).unwrap_or_default(), name_of(path)]
}

fn read_entries(path: &Path) -> Result<Vec<Entry>, Box<dyn std::error::Error>> {
    Ok(yaml::entries(&hearth_files::read_text(path, MAX_SETTINGS_BYTES)?)?)
}

/// Takes the first value out of `entry` that belongs to any of these YAML keys and isn't empty.
fn take_value(entry: &mut Entry, keys: &[&str]) -> Option<Zeroizing<String>> {
    let mut values = keys.iter().filter_map(|key| entry.remove(*key)).flatten();
    values.find(|value| !value.is_empty()).map(Zeroizing::new)
}
