//! The passwords in a folder. A try takes about a second, so each keystore gets the likeliest one first.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use hearth_api::secret::Secret;
use hearth_crypto::SecretKey;
use hearth_signer::keystore::{KeystoreError, Password};
use zeroize::Zeroizing;

use super::encrypted::Encrypted;
use super::found::{File, name_of};
use super::{KeysError, LARGEST_FILE};

/// File in which Lighthouse lists its validators, with the passwords of imported keystores.
const DEFINITIONS: &str = "validator_definitions.yml";
/// Size limit of that file. A validator takes about 500 bytes.
const LARGEST_DEFINITIONS: u64 = 16 << 20;

#[derive(Default)]
pub(super) struct Passwords {
    /// The typed password, then those in files.
    known: Vec<Password>,
    /// Positions in `known`, by the labels of their files.
    labelled: BTreeMap<String, Vec<usize>>,
    /// Positions of passwords whose label belongs to no other file.
    shared: Vec<usize>,
    /// Text files without a valid password, with the reason.
    unread: Vec<String>,
}

/// Names by which clients match a keystore and its password, the most exact first: folder and name without the
/// ending, the name alone (Teku), and the folder alone (Lighthouse, Nimbus, Lodestar).
fn labels(path: &Path) -> [String; 3] {
    let folder = path.parent().map(name_of).unwrap_or_default();
    let name = name_of(path);
    let stem = name.rsplit_once('.').map_or(name.as_str(), |(stem, _)| stem);
    [format!("{folder}/{stem}"), stem.to_owned(), folder]
}

/// Text of a YAML value in one line.
fn scalar(value: &str) -> Zeroizing<String> {
    let single = value.strip_prefix('\'').and_then(|value| value.strip_suffix('\''));
    let double = || serde_json::from_str::<String>(value).ok();
    Zeroizing::new(
        single.map(|text| text.replace("''", "'")).or_else(double).unwrap_or_else(|| value.to_owned()),
    )
}

impl Passwords {
    pub(super) fn read(files: &[File], typed: Option<&Secret>, left_out: &mut Vec<String>) -> Self {
        let mut passwords = Self::default();
        if let Some(typed) = typed {
            passwords.add(Password::new(typed.reveal()), [], true);
        }
        let others = files.iter().filter(|file| !file.is_password());
        let of_others: BTreeSet<String> = others.flat_map(|file| labels(&file.path)).collect();
        for file in files {
            let read = if file.is_password() {
                let [exact, stem, _] = labels(&file.path);
                let is_shared = !of_others.contains(&stem);
                let password = hearth_files::read(&file.path, LARGEST_FILE)
                    .and_then(|content| Ok(Password::saved(&content)?));
                password.map(|password| passwords.add(password, [exact, stem], is_shared))
            } else if name_of(&file.path) == DEFINITIONS {
                hearth_files::read_text(&file.path, LARGEST_DEFINITIONS).map(|text| {
                    let notes = passwords.add_definitions(&Zeroizing::new(text.to_string()), &of_others);
                    left_out.extend(notes.iter().map(|note| format!("{} names {note}", file.path.display())));
                })
            } else {
                Ok(())
            };
            passwords.unread.extend(
                read.err().map(|error| format!("; {} contains no password: {error}", file.path.display())),
            );
        }
        passwords
    }

    fn add(&mut self, password: Password, labels: impl IntoIterator<Item = String>, is_shared: bool) {
        for label in labels {
            self.labelled.entry(label).or_default().push(self.known.len());
        }
        self.shared.extend(is_shared.then_some(self.known.len()));
        self.known.push(password);
    }

    /// Adds the passwords in Lighthouse's list. Returns its keys that no file with one of these labels has.
    fn add_definitions(&mut self, text: &str, present: &BTreeSet<String>) -> Vec<String> {
        let mut remote = 0;
        let mut absent = Vec::new();
        for entry in text.split("\n- ") {
            let value = |name: &str| {
                let of_line = |line: &str| {
                    let value = line.trim_start_matches([' ', '-']).strip_prefix(name)?.strip_prefix(": ")?;
                    Some(scalar(value.trim()))
                };
                entry.lines().find_map(of_line)
            };
            remote += usize::from(value("type").is_some_and(|kind| *kind == "web3signer"));
            let Some(path) = value("voting_keystore_path") else { continue };
            let [exact, ..] = labels(Path::new(&path.replace('\\', "/")));
            absent.extend(
                (!present.contains(&exact)).then(|| format!("a keystore in another folder: {}", *path)),
            );
            if let Some(password) = value("voting_keystore_password") {
                self.add(Password::new(&password), [exact], false);
            }
        }
        absent.extend((remote > 0).then(|| format!("keys that a remote signer holds: {remote}")));
        absent
    }

    /// All different passwords, in the order in which they are tried.
    pub(super) fn for_keystore(&self, path: &Path) -> impl Iterator<Item = &Password> + use<'_> {
        let own = labels(path).into_iter().filter_map(|label| self.labelled.get(&label)).flatten();
        let positions = own.chain(&self.shared).copied().chain(0..self.known.len());
        let mut tried = BTreeSet::new();
        positions
            .filter_map(|position| self.known.get(position))
            .filter(move |password| tried.insert(password.reveal()))
    }

    pub(super) fn open(
        &self,
        folder: &Path,
        path: &Path,
        keystore: &Encrypted,
    ) -> Result<Vec<SecretKey>, KeysError> {
        for password in self.for_keystore(path) {
            match keystore.open(password) {
                Ok(keys) => return Ok(keys),
                Err(KeystoreError::WrongPassword) => {}
                Err(source) => return Err(KeysError::Keystore { path: path.to_owned(), source }),
            }
        }
        Err(KeysError::NoPassword {
            folder: folder.to_owned(),
            path: path.to_owned(),
            unread: self.unread.concat(),
        })
    }
}
