//! Finds and decrypts the keystores of existing validators, so that their keys can be split into
//! key shares.
//!
//! The folder may come from any validator client or deposit tool. Keys are either in EIP-2335
//! keystores, or in a Prysm *wallet*, which holds several. A keystore *states* its public key
//! outside the encryption, but that's only a claim until it has been decrypted.

mod chosen;
mod client_settings;
mod distinct;
mod encrypted;
mod found;
mod passwords;
mod places;
mod remaining;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use hearth_crypto::SecretKey;
use hearth_files::read::cause_and_remedy;
use hearth_model::secret::Secret;
use hearth_signer::keystore::KeystoreError;
use hearth_text::text;
use hearth_types::ValidatorPubkey;
use hearth_types::explanation::{Explain, Explanation};
use rayon::prelude::*;
use thiserror::Error;

pub use chosen::{ListedKeys, list_keys, read_chosen_keys};
use distinct::{Opened, by_stated_key, distinct_keys};
use found::{Found, KeyFile};
use passwords::Passwords;
pub(crate) use places::{COMBINED_HISTORY, ClientApi, client_apis, is_client_folder, token_files};
pub use places::{history_near, keystore_places};
pub(crate) use remaining::{ClientFolders, RemainingKeys};

/// Size limit of a file. Keystores are much smaller.
const MAX_KEY_FILE_BYTES: u64 = 1 << 20;
/// The most files that a folder may contain.
const MAX_FILES: usize = 20_000;

/// Reason why keys were not read. Nothing was changed.
#[derive(Debug, Error)]
#[error("{}", self.explain())]
pub enum KeysError {
    /// A file or folder is not readable.
    Unreadable {
        /// The file or folder.
        path: PathBuf,
        source: std::io::Error,
    },
    /// There is no keystore.
    None {
        folder: PathBuf,
        /// Files that were not used, with the reasons.
        reasons: String,
    },
    /// A validator that the user asked for isn't in any usable keystore.
    Absent {
        folder: PathBuf,
        validator: ValidatorPubkey,
        /// Files that were not used, with the reasons.
        reasons: String,
    },
    /// Two numbered keystores hold the same key, which would then be assigned two addresses.
    SameKey {
        /// The keystore with the lower number.
        first: PathBuf,
        /// The other one.
        second: PathBuf,
    },
    /// There are too many files.
    TooMany(PathBuf),
    /// A keystore is damaged.
    Keystore {
        /// Path of the keystore.
        path: PathBuf,
        source: KeystoreError,
    },
    /// The keystores aren't numbered consecutively, so they can't be matched with the addresses.
    NotNumbered {
        /// The missing keystore.
        path: PathBuf,
        /// Number of keystores found.
        keystores: usize,
    },
    /// The caller stopped the command.
    Interrupted,
    /// No password in the folder opens a keystore.
    NoPassword {
        /// Folder that was searched for passwords.
        folder: PathBuf,
        /// Path of the keystore.
        path: PathBuf,
        /// Password files that are missing or invalid, with the reasons.
        unread: String,
    },
}

impl Explain for KeysError {
    fn explain(&self) -> Explanation {
        match self {
            Self::Unreadable { path, source } => Explanation::from_parts(cause_and_remedy(source))
                .context(format!("cannot read {}", path.display())),
            Self::None { folder, reasons } => Explanation::without_remedy(format!(
                "{} contains no keystore (a .json file, with its password in a .txt file next to \
                 it){reasons}",
                folder.display()
            )),
            Self::Absent { folder, validator, reasons } => Explanation::new(
                format!(
                    "{} has no usable keystore for validator {validator}{reasons}",
                    folder.display()
                ),
                "Check the validator and the folder",
            ),
            Self::SameKey { first, second } => Explanation::new(
                format!("{} and {} contain the same key", first.display(), second.display()),
                "Remove one and its address, and renumber the rest",
            ),
            Self::TooMany(folder) => Explanation::new(
                format!("{} contains more than {MAX_FILES} files", folder.display()),
                "Choose the folder with the keystores",
            ),
            Self::Keystore { path, source } => {
                Explanation::without_remedy(format!("{}: {source}", path.display()))
            }
            Self::NotNumbered { path, keystores } => Explanation::new(
                format!("{} is missing", path.display()),
                format!(
                    "With an address for each validator, the {keystores} keystores must be named \
                     keystore-0.json to keystore-{}.json, in the order of the addresses",
                    keystores.saturating_sub(1)
                ),
            ),
            Self::Interrupted => Explanation::without_remedy("stopped"),
            Self::NoPassword { folder, path, unread } => Explanation::new(
                format!("no password in {} opens {}{unread}", folder.display(), path.display()),
                "If the passwords are in another folder, choose a folder that contains both",
            ),
        }
    }
}

/// Which keystores to read, and in what order.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyOrder {
    /// All keystores in the folder and its subfolders, ordered by path.
    Any,
    /// `keystore-0.json`, `keystore-1.json`, … in the folder itself, without gaps. Used if each key
    /// has its own address.
    Numbered,
}

/// Keys of existing validators.
#[derive(Debug)]
pub struct ExistingKeys {
    /// The keys without duplicates, in the requested order.
    pub keys: Vec<SecretKey>,
    /// Messages that explain why some files weren't used.
    pub left_out: Vec<String>,
    /// Warnings about keys that are included in `keys`.
    pub warnings: Vec<String>,
    /// Validators that are in the folder, but weren't chosen.
    pub others: Vec<ValidatorPubkey>,
}

impl ExistingKeys {
    /// Public keys of the validators, in the same order.
    pub fn validators(&self) -> Vec<ValidatorPubkey> {
        self.keys.iter().map(validator_of).collect()
    }
}

/// Decrypts the keystores in `folder`, using all cores. For each one, it first tries the password
/// that a validator client would use, and then every other password in the folder.
///
/// File names may be in any letter case or have an added extension (`.json.txt`), and links to
/// files are followed. A key that appears in several files counts once.
///
/// `progress` receives the number of keys opened and the total, and returns `false` to cancel. A
/// wallet counts as one key.
/// Source: obol-cluster.md 7, "Split existing keys".
pub fn read_keys(
    folder: &Path,
    order: KeyOrder,
    progress: &mut (dyn FnMut(u64, u64) -> bool + Send),
) -> Result<ExistingKeys, KeysError> {
    read_keys_with(None, folder, order, progress)
}

/// Like [`read_keys`], but also tries a password that the user typed, so that it doesn't have to be
/// stored in a file.
pub fn read_keys_with(
    typed: Option<&Secret>,
    folder: &Path,
    order: KeyOrder,
    progress: &mut (dyn FnMut(u64, u64) -> bool + Send),
) -> Result<ExistingKeys, KeysError> {
    read(typed, folder, order, &[], progress)
}

/// Reads the keys of the `chosen` validators, or all keys if `chosen` is empty.
fn read(
    typed: Option<&Secret>,
    folder: &Path,
    order: KeyOrder,
    chosen: &[ValidatorPubkey],
    progress: &mut (dyn FnMut(u64, u64) -> bool + Send),
) -> Result<ExistingKeys, KeysError> {
    let mut found = Found::in_folder(folder, order)?;
    let passwords = Passwords::read(&found, typed);
    let mut keystores = match order {
        KeyOrder::Any => found.any()?,
        KeyOrder::Numbered => found.numbered(folder)?,
    };

    // Don't decrypt keystores that state a validator that wasn't chosen. Files that state none have
    // to be opened to find out.
    let is_chosen = |validator| chosen.is_empty() || chosen.contains(&validator);
    let mut in_folder = BTreeSet::from_iter(keystores.iter().filter_map(|one| one.stated));
    keystores.retain(|one| one.stated.is_none_or(is_chosen));

    // Decrypt each group of files with the same stated key in parallel. `heard` holds the number of
    // finished groups and the progress callback.
    let groups = by_stated_key(&keystores);
    let total = groups.len() as u64;
    let heard = Mutex::new((0, progress));
    let open_key = |files: &Vec<&KeyFile>| {
        let opened = open_first(files, &passwords, folder, order)?;

        let mut heard = heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.0 += 1;
        let done = heard.0;
        if (heard.1)(done, total) { Ok(opened) } else { Err(KeysError::Interrupted) }
    };
    let opened: Vec<Opened> = groups.par_iter().map(open_key).collect::<Result<_, _>>()?;
    let opened: Opened = opened.into_iter().flatten().collect();

    let mut keys = distinct_keys(&keystores, opened, order, &mut found.left_out)?;
    let validators = BTreeSet::from_iter(keys.iter().map(validator_of));
    if let Some(&validator) = chosen.iter().find(|validator| !validators.contains(validator)) {
        return Err(KeysError::Absent {
            folder: folder.to_owned(),
            validator,
            reasons: appended(&found.left_out),
        });
    }
    if keys.is_empty() {
        return Err(KeysError::None {
            folder: folder.to_owned(),
            reasons: appended(&found.left_out),
        });
    }

    // Filter again, because a wallet holds several keys, and a file may hold a different key than
    // it states.
    keys.retain(|key| is_chosen(validator_of(key)));
    let warnings = disabled_warnings(&keystores, &keys.iter().map(validator_of).collect());
    in_folder.extend(validators);
    let others = in_folder.into_iter().filter(|validator| !is_chosen(*validator)).collect();
    Ok(ExistingKeys { keys, left_out: found.left_out, warnings, others })
}

/// Tries the files that state the same key until one of them yields it. The rest stay closed, since
/// their passwords may be long forgotten.
fn open_first(
    files: &[&KeyFile],
    passwords: &Passwords,
    folder: &Path,
    order: KeyOrder,
) -> Result<Opened, KeysError> {
    let mut opened = Opened::new();
    for one in files {
        let keys = match passwords.open(folder, &one.file.path, &one.content) {
            // Fail early if this is the key's only file, and it can't be skipped.
            Err(error) if files.len() == 1 && one.reason_to_skip(order).is_none() => {
                return Err(error);
            }
            keys => keys,
        };

        let has_stated_key = keys.iter().flatten().any(|key| Some(validator_of(key)) == one.stated);
        opened.insert(one.file.path.clone(), keys);
        if has_stated_key {
            break;
        }
    }
    Ok(opened)
}

/// Warns about each key in `taken` that is disabled in the old validator client. Such keys aren't
/// left out, because people also disable a validator in order to move it.
fn disabled_warnings(files: &[KeyFile], taken: &BTreeSet<ValidatorPubkey>) -> Vec<String> {
    let disabled = files.iter().filter(|one| one.is_disabled);
    disabled
        .filter(|one| one.stated.is_none_or(|validator| taken.contains(&validator)))
        .map(|one| text!("split.disabled", path = one.file.path.display()))
        .collect()
}

/// Builds the reminder to remove the split keys from the old validator client. It ends with one
/// line per validator.
pub fn removal_warning(folder: &Path, validators: &[ValidatorPubkey]) -> String {
    let mut lines = vec![text!("split.removeAll", folder = folder.display())];
    lines.extend(validators.iter().map(|validator| format!("  {validator}")));
    lines.join("\n")
}

pub(crate) fn validator_of(key: &SecretKey) -> ValidatorPubkey {
    ValidatorPubkey::new(key.public_key().to_bytes())
}

/// Formats reasons for appending to an error message. Any beyond a screenful are only counted.
fn appended(reasons: &[String]) -> String {
    const SHOWN: usize = 20;

    let shown = reasons.iter().take(SHOWN).map(|reason| format!("; {reason}"));
    let rest = (reasons.len() > SHOWN).then(|| format!("; and {} more", reasons.len() - SHOWN));
    shown.chain(rest).collect()
}

#[cfg(test)]
mod tests;
