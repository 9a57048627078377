//! Reads keystores of existing validators, to split their keys.

mod encrypted;
mod found;
mod passwords;
mod places;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use hearth_api::secret::Secret;
use hearth_crypto::{PublicKey, SecretKey};
use hearth_signer::keystore::KeystoreError;
use hearth_types::ValidatorPubkey;
use rayon::prelude::*;
use thiserror::Error;

use encrypted::Encrypted;
use found::{File, Found};
use passwords::Passwords;
pub(crate) use places::export_needed_for;
pub use places::{history_near, keystore_places};

/// Size limit of a file. Keystores are much smaller.
const LARGEST_FILE: u64 = 1 << 20;
/// Most files that are read.
const MAX_FILES: usize = 20_000;

/// Reason why keys were not read. Nothing was changed.
#[derive(Debug, Error)]
pub enum KeysError {
    /// A file or folder is not readable.
    #[error("cannot read {}: {source}", path.display())]
    Unreadable {
        /// The file or folder.
        path: PathBuf,
        /// The cause.
        source: std::io::Error,
    },
    /// There is no keystore.
    #[error("{} contains no keystore (a .json file, with its password in a .txt file next to it)", .0.display())]
    None(PathBuf),
    /// There are too many files.
    #[error("{} contains more than {MAX_FILES} files. Choose the folder with the keystores", .0.display())]
    TooMany(PathBuf),
    /// A keystore is damaged.
    #[error("{}: {source}", path.display())]
    Keystore {
        /// The keystore.
        path: PathBuf,
        /// The cause.
        source: KeystoreError,
    },
    /// Keystores are not numbered, so they cannot be matched with addresses.
    #[error(
        "{} is missing. With an address for each validator, the {keystores} keystores must be named keystore-0.json to \
         keystore-{}.json, in the order of the addresses", path.display(), keystores.saturating_sub(1)
    )]
    NotNumbered {
        /// The missing keystore.
        path: PathBuf,
        /// Number of keystores found.
        keystores: usize,
    },
    /// The caller stopped the command.
    #[error("stopped")]
    Interrupted,
    /// No password in the folder opens a keystore.
    #[error("no password in {} opens {}{unread}. If the passwords are in another folder, choose a folder that contains both", folder.display(), path.display())]
    NoPassword {
        /// Folder that was searched for passwords.
        folder: PathBuf,
        /// The keystore.
        path: PathBuf,
        /// Text files that contain no valid password.
        unread: String,
    },
}

/// Selection and order of keystores.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyOrder {
    /// All keystores in the folder and its subfolders, ordered by path.
    Any,
    /// `keystore-0.json`, `keystore-1.json`, … in the folder itself, without gaps. Used if each key has its own
    /// address.
    Numbered,
}

/// Keys of existing validators.
#[derive(Debug)]
pub struct ExistingKeys {
    /// The keys without duplicates, in the requested order.
    pub keys: Vec<SecretKey>,
    /// Sentences about files that were not used.
    pub left_out: Vec<String>,
}

impl ExistingKeys {
    /// Public keys of the validators, in the same order.
    pub fn validators(&self) -> Vec<ValidatorPubkey> {
        self.keys.iter().map(|key| ValidatorPubkey::new(key.public_key().to_bytes())).collect()
    }
}

/// Opens keystores. Tries the password that a validator client would take first, then all others in the
/// folder. Uses all cores.
///
/// Accepts names in any letter case, links, and an added extension (`.json.txt`). Copies by other programs are
/// skipped if their key is already known.
///
/// `progress` receives the opened keystores and their total, and returns `false` to stop.
/// Source: obol-cluster.md 7, "Split existing keys".
pub fn read_keys(
    folder: &Path,
    order: KeyOrder,
    progress: &mut (dyn FnMut(u64, u64) -> bool + Send),
) -> Result<ExistingKeys, KeysError> {
    read_keys_with(None, folder, order, progress)
}

/// As [`read_keys`]. Also tries a password that the owner typed, so that no file needs to contain it.
pub fn read_keys_with(
    typed: Option<&Secret>,
    folder: &Path,
    order: KeyOrder,
    progress: &mut (dyn FnMut(u64, u64) -> bool + Send),
) -> Result<ExistingKeys, KeysError> {
    let mut found = Found::in_folder(folder, order)?;
    let passwords = Passwords::read(&found.files, typed, &mut found.left_out);
    let keystores = match order {
        KeyOrder::Any => found.any()?,
        KeyOrder::Numbered => found.numbered(folder)?,
    };
    if keystores.is_empty() {
        return Err(KeysError::None(folder.to_owned()));
    }
    let total = keystores.len() as u64;
    let heard = Mutex::new((0, progress));
    let open_one = |(file, keystore): &(File, Encrypted)| {
        let key = match passwords.open(folder, &file.path, keystore) {
            Err(_) if file.is_copy => None,
            opened => Some(opened?),
        };
        let mut heard = heard.lock().unwrap_or_else(PoisonError::into_inner);
        heard.0 += 1;
        let done = heard.0;
        if (heard.1)(done, total) { Ok(key) } else { Err(KeysError::Interrupted) }
    };
    let opened: Vec<Option<Vec<SecretKey>>> = keystores.par_iter().map(open_one).collect::<Result<_, _>>()?;
    // A wallet is made from keystores, which may lie next to it.
    let repeats =
        |(file, keystore): &(File, Encrypted)| file.is_copy || matches!(keystore, Encrypted::Wallet(_));
    let own = keystores.iter().zip(&opened).filter(|(one, _)| !repeats(one)).flat_map(|(_, keys)| keys);
    let mut known: BTreeSet<PublicKey> = own.flatten().map(SecretKey::public_key).collect();
    let mut keys = Vec::with_capacity(opened.len());
    for (one @ (file, _), opened) in keystores.iter().zip(opened) {
        match opened {
            Some(mut new) => {
                new.retain(|key| !repeats(one) || known.insert(key.public_key()));
                if file.is_copy && new.is_empty() {
                    found
                        .left_out
                        .push(format!("{} is a copy of a key that is there already", file.path.display()));
                }
                keys.extend(new);
            }
            None => found.left_out.push(format!(
                "{} looks like a copy of another keystore, and no password in the folder opens it",
                file.path.display()
            )),
        }
    }
    if keys.is_empty() {
        return Err(KeysError::None(folder.to_owned()));
    }
    Ok(ExistingKeys { keys, left_out: found.left_out })
}

#[cfg(test)]
mod tests;
