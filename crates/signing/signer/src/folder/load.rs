//! Loads key shares from a folder of keystores, and matches each one to its validator.
//!
//! The *cluster lock* lists every validator with its *public shares*, the public keys of all
//! operators' key shares. Loading has two stages:
//!
//! 1. `read_all` checks that there is exactly one keystore and password per validator, and parses
//!    them. This is fast, so a missing file is reported before any key derivation.
//! 2. `decrypt_all` decrypts the keystores in parallel, and looks up each public key in the lock.
//!
//! The passwords are either in a text file next to each keystore, or *sealed*: in one file that
//! only this computer can decrypt.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use hearth_crypto::{PublicKey, SecretKey};
use hearth_files::{ReadError, names, read, read_json};
use hearth_types::{OperatorIndex, ShareIndex, ValidatorPubkey};
use thiserror::Error;
use zeroize::Zeroizing;

use super::{KeystoreFolder, Passwords, Progress, keystore_stem};
use crate::Keyring;
use crate::cores::{available_cores, try_map_parallel};
use crate::keystore::{self, Cost, Keystore, KeystoreError, Password};
use crate::seal::{self, SealError, SealingKey};

/// Maximum size of a password file. Generated passwords have 32 bytes, but users may choose longer
/// ones.
const MAX_PASSWORD_BYTES: u64 = 4 << 10;

/// Maximum files in a folder: two for each of the 65,536 validators that a lock can have, and as
/// many others.
const MAX_ENTRIES: usize = 4 << 16;

/// How many scrypt keystores may be decrypted at the same time. Together they need at most 1 GiB.
const MAX_SCRYPT_THREADS: usize = 4;

/// Validator as listed in the cluster lock.
#[derive(Clone, Debug)]
pub struct LockedValidator {
    /// Its group public key.
    pub validator: ValidatorPubkey,
    /// Public keys of its shares, in the order of the operators. They are only compared, so they
    /// stay encoded.
    pub public_shares: Vec<ValidatorPubkey>,
}

/// Key share with its validator and its operator.
#[derive(Debug)]
pub struct LoadedShare {
    /// Keystore that contained it.
    pub file: PathBuf,
    /// Group public key of the validator.
    pub validator: ValidatorPubkey,
    /// Its share index.
    pub share: ShareIndex,
    /// The share.
    pub secret: SecretKey,
}

/// Error for a folder whose key shares cannot be used. Every variant but one names the file to
/// check.
#[derive(Debug, Error)]
pub enum LoadError {
    /// The operating system returned an error.
    #[error("cannot read {}: {source}", path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The error.
        source: io::Error,
    },
    /// The folder has more files than any cluster.
    #[error("{} holds more than {limit} files", path.display())]
    TooManyFiles {
        /// The folder.
        path: PathBuf,
        /// Maximum number of files.
        limit: usize,
    },
    /// A validator of the lock has no keystore.
    #[error("{} is missing. The cluster has {validators} validators", path.display())]
    MissingKeystore {
        /// The missing file.
        path: PathBuf,
        /// Validators in the lock.
        validators: usize,
    },
    /// A keystore has no password.
    #[error(
        "{} is missing. It should contain the password for the keystore with the same name",
        path.display()
    )]
    MissingPassword {
        /// The missing file.
        path: PathBuf,
    },
    /// The sealed passwords cannot be opened.
    #[error(
        "cannot use the passwords in {}: {source}. Restore your backup of the cluster",
        path.display()
    )]
    Sealed {
        /// The file.
        path: PathBuf,
        /// The error.
        source: SealError,
    },
    /// A file with the name of a keystore or password belongs to no validator of the lock.
    #[error(
        "{} is an extra keystore. The cluster has only {validators} validators",
        path.display()
    )]
    ExtraFile {
        /// The file.
        path: PathBuf,
        /// Validators in the lock.
        validators: usize,
    },
    /// A password file is too long or not text.
    #[error("{} is not a password: {reason}", path.display())]
    NotAPassword {
        /// The file.
        path: PathBuf,
        /// The reason.
        reason: String,
    },
    /// The stored password does not open its keystore.
    #[error("the password in {} doesn't unlock {}", password.display(), path.display())]
    WrongPassword {
        /// The keystore.
        path: PathBuf,
        /// The file with the password.
        password: PathBuf,
    },
    /// The keystore is invalid for another reason.
    #[error("{}: {source}", path.display())]
    Keystore {
        /// The keystore.
        path: PathBuf,
        /// The error.
        source: KeystoreError,
    },
    /// The keystore opens, but no validator of the lock has a share with its public key.
    #[error(
        "{} contains the key for 0x{}, which isn't one of this cluster's key shares",
        path.display(),
        hex::encode(public_key.to_bytes())
    )]
    UnknownKey {
        /// The keystore.
        path: PathBuf,
        /// Public key of the keystore.
        public_key: PublicKey,
    },
    /// The keystore contains the share of another operator.
    #[error(
        "{} holds a key share for {}, but this node is {}",
        path.display(),
        found.operator(),
        own.operator()
    )]
    OtherOperator {
        /// The keystore.
        path: PathBuf,
        /// Share in the keystore.
        found: ShareIndex,
        /// Share of this operator.
        own: ShareIndex,
    },
    /// Two keystores contain shares of one validator.
    #[error(
        "{} and {} both hold keys for validator {}",
        first.display(),
        path.display(),
        validator.abbreviated()
    )]
    DuplicateValidator {
        /// The keystore with the higher number.
        path: PathBuf,
        /// The keystore with the lower number.
        first: PathBuf,
        /// Group public key of the validator.
        validator: ValidatorPubkey,
    },
    /// The lock lists one public share twice.
    #[error("the cluster lock lists the public share {public_share} twice")]
    AmbiguousLock {
        /// The public share.
        public_share: ValidatorPubkey,
    },
}

/// Loads the shares of this operator for signing, one for every validator of the lock.
///
/// `own` is the operator's share index: the position of its node key among the operators, plus one.
///
/// Errors: as [`load`], and [`LoadError::OtherOperator`].
pub fn load_keyring<'a>(
    from: impl Into<KeystoreFolder<'a>>,
    validators: &[LockedValidator],
    own: ShareIndex,
    progress: impl FnMut(Progress),
) -> Result<Keyring, LoadError> {
    let loaded =
        decrypt_all(&read_all(from.into(), validators.len())?, validators, Some(own), progress)?;
    Ok(Keyring::new(loaded.into_iter().map(|share| (share.validator, share.secret))))
}

/// Loads one share for every validator of the lock, from any operators, in the order of the files'
/// numbers.
///
/// Opens one keystore per core at the same time, with scrypt at most four, and blocks until all are
/// open. 1,000 of them take about half a minute on two cores. Calls `progress` after each.
///
/// Ignores files whose name does not begin with `keystore`, and copies that other programs made
/// ([`ignored_keystore_copies`]).
///
/// Errors: [`LoadError`], the same one on every run for the same folder.
pub fn load<'a>(
    from: impl Into<KeystoreFolder<'a>>,
    validators: &[LockedValidator],
    progress: impl FnMut(Progress),
) -> Result<Vec<LoadedShare>, LoadError> {
    decrypt_all(&read_all(from.into(), validators.len())?, validators, None, progress)
}

/// Reads and parses every keystore of the folder with its password, in the order of their numbers.
/// Opens none.
pub(super) fn read_all(
    from: KeystoreFolder<'_>,
    validators: usize,
) -> Result<Vec<ParsedKeystore>, LoadError> {
    let FolderListing { keystores, mut password_files } = list_folder(from.folder, validators)?;
    let mut parsed = Vec::with_capacity(keystores.len());
    match from.passwords {
        Passwords::TextFiles => {
            for KeystoreName { stem, name } in keystores.into_values() {
                let missing =
                    || LoadError::MissingPassword { path: from.folder.join(format!("{stem}.txt")) };
                let password_name = password_files.remove(&stem).ok_or_else(missing)?;
                let password_path = from.folder.join(password_name);
                let password = read_password(&password_path)?;
                parsed.push(ParsedKeystore::read(
                    from.folder.join(name),
                    stem,
                    password,
                    password_path,
                )?);
            }
        }
        Passwords::Sealed(key) => {
            let sealed = from.folder.join(seal::FILE_NAME);
            let mut passwords = read_sealed(&sealed, key)?;
            for KeystoreName { stem, name } in keystores.into_values() {
                let missing = || LoadError::MissingPassword { path: sealed.clone() };
                let password = passwords.remove(&stem).ok_or_else(missing)?;
                parsed.push(ParsedKeystore::read(
                    from.folder.join(name),
                    stem,
                    password,
                    sealed.clone(),
                )?);
            }
        }
    }

    // Any password file that is left over has no keystore, or the passwords are sealed.
    if let Some(name) = password_files.into_values().next() {
        return Err(LoadError::ExtraFile { path: from.folder.join(name), validators });
    }
    Ok(parsed)
}

/// Decrypts the keystores and finds their shares in the lock. If `own` is given, every share must
/// belong to that operator.
pub(super) fn decrypt_all(
    parsed: &[ParsedKeystore],
    validators: &[LockedValidator],
    own: Option<ShareIndex>,
    mut progress: impl FnMut(Progress),
) -> Result<Vec<LoadedShare>, LoadError> {
    let lookup = build_share_lookup(validators)?;

    let uses_scrypt = parsed.iter().any(|parsed| parsed.keystore.is_memory_hard());
    let threads =
        if uses_scrypt { available_cores().min(MAX_SCRYPT_THREADS) } else { available_cores() };
    let total = parsed.len();
    let open = |parsed: &ParsedKeystore| parsed.decrypt(&lookup, own);
    let loaded = try_map_parallel(parsed.iter().collect(), threads, open, |done| {
        progress(Progress { done, total })
    })?;

    refuse_duplicate_validators(&loaded)?;
    Ok(loaded)
}

/// Validator and share index of each public share in the lock.
type ShareLookup = BTreeMap<ValidatorPubkey, (ValidatorPubkey, ShareIndex)>;

fn build_share_lookup(validators: &[LockedValidator]) -> Result<ShareLookup, LoadError> {
    let mut lookup = ShareLookup::new();
    for LockedValidator { validator, public_shares } in validators {
        for (operator, public_share) in OperatorIndex::all(u8::MAX).zip(public_shares) {
            if lookup.insert(*public_share, (*validator, operator.share())).is_some() {
                return Err(LoadError::AmbiguousLock { public_share: *public_share });
            }
        }
    }
    Ok(lookup)
}

/// Keystore files of a folder.
struct FolderListing {
    /// Keystores `0..validators`.
    keystores: BTreeMap<usize, KeystoreName>,
    /// Text files with passwords, by the stem of their keystore.
    password_files: BTreeMap<String, String>,
}

/// File of a keystore.
struct KeystoreName {
    /// Standard name without the extension, such as `keystore-0`.
    stem: String,
    /// Actual name, perhaps in capitals or with a second extension.
    name: String,
}

/// Finds the keystores and password files. Fails unless there is one keystore for each validator.
fn list_folder(folder: &Path, validators: usize) -> Result<FolderListing, LoadError> {
    let extra = |name: &str| LoadError::ExtraFile { path: folder.join(name), validators };
    let mut keystores = BTreeMap::new();
    let mut password_files = BTreeMap::new();
    let mut numbers = KeystoreNumbers::new(folder, validators);

    for name in classify_files(folder)?.files {
        if !is_keystore_name(&name) {
            continue;
        }

        let normalized = names::normalize_name(&name);
        let parsed = parse_name(&normalized, "json").or_else(|| parse_name(&normalized, "txt"));
        let Some((stem, number)) = parsed else {
            return Err(extra(&name));
        };

        let stem = stem.to_owned();
        if normalized.ends_with("txt") {
            if number >= validators {
                return Err(extra(&name));
            }
            password_files.insert(stem, name);
        } else {
            // Rejects the second of `keystore-0.json` and `keystore-insecure-0.json`.
            numbers.record_number(Some(number), &name)?;
            keystores.insert(number, KeystoreName { stem, name });
        }
    }

    numbers.refuse_missing()?;
    Ok(FolderListing { keystores, password_files })
}

/// Numbers of the keystores found so far, within `0..validators`.
pub(super) struct KeystoreNumbers<'a> {
    folder: &'a Path,
    validators: usize,
    seen: BTreeSet<usize>,
}

impl<'a> KeystoreNumbers<'a> {
    pub(super) const fn new(folder: &'a Path, validators: usize) -> Self {
        Self { folder, validators, seen: BTreeSet::new() }
    }

    /// Records the number of the keystore file `name`. Fails if the name has no number, or if the
    /// number is out of range or already taken.
    pub(super) fn record_number(
        &mut self,
        number: Option<usize>,
        name: &str,
    ) -> Result<(), LoadError> {
        if let Some(number) = number
            && number < self.validators
            && self.seen.insert(number)
        {
            return Ok(());
        }
        Err(LoadError::ExtraFile { path: self.folder.join(name), validators: self.validators })
    }

    /// Fails unless every number has been recorded.
    pub(super) fn refuse_missing(&self) -> Result<(), LoadError> {
        for number in 0..self.validators {
            if !self.seen.contains(&number) {
                let path =
                    self.folder.join(format!("{}.json", keystore_stem(Cost::Standard, number)));
                return Err(LoadError::MissingKeystore { path, validators: self.validators });
            }
        }
        Ok(())
    }
}

/// Lists the folder, with the copies that other programs left there set apart.
fn classify_files(folder: &Path) -> Result<names::Sorted, LoadError> {
    names::sort_folder(folder, MAX_ENTRIES).map_err(|source| match source.kind() {
        io::ErrorKind::FileTooLarge => {
            LoadError::TooManyFiles { path: folder.to_owned(), limit: MAX_ENTRIES }
        }
        _ => LoadError::Io { path: folder.to_owned(), source },
    })
}

/// Whether a name looks like that of a keystore or its password.
fn is_keystore_name(name: &str) -> bool {
    name.to_lowercase().starts_with("keystore")
}

/// Copies of keystores and passwords that sync clients, browsers or editors left in the folder.
/// They are not read, but the operator should know about them, because they can expose a key share.
pub fn ignored_keystore_copies(folder: &Path) -> Vec<String> {
    let ignored = classify_files(folder).map(|sorted| sorted.ignored).unwrap_or_default();
    // A `.json.lock` file isn't a copy. Validator clients use it to mark a keystore as in use.
    ignored
        .into_iter()
        .filter(|name| name.to_lowercase().contains("keystore") && !names::is_lock(name))
        .collect()
}

/// Whether a file with this name belongs to the key shares in a folder: a keystore, or passwords.
/// Anything else there is someone else's file, and may be another key.
pub fn is_key_share_file(name: &str) -> bool {
    let normalized = names::normalize_name(name);
    name == seal::FILE_NAME
        || ["json", "txt"].iter().any(|extension| parse_name(&normalized, extension).is_some())
}

/// Stem and number of a keystore file with this extension; `None` for any other name.
pub(super) fn parse_name<'a>(name: &'a str, extension: &str) -> Option<(&'a str, usize)> {
    let found = name.strip_suffix(extension)?.strip_suffix('.')?;
    let number = found.rsplit('-').next()?.parse().ok()?;

    // Rebuilding the name from its number rejects variants such as `keystore-01`.
    let is_standard_name = keystore_stem(Cost::Standard, number) == found
        || keystore_stem(Cost::Insecure, number) == found;
    if is_standard_name { Some((found, number)) } else { None }
}

/// Parsed keystore with its password, not yet opened.
pub(super) struct ParsedKeystore {
    /// File name without the extension.
    pub(super) stem: String,
    /// Its JSON text.
    pub(super) json: Zeroizing<Vec<u8>>,
    pub(super) password: Password,
    path: PathBuf,
    /// File that contained the password.
    password_path: PathBuf,
    keystore: Keystore,
}

impl ParsedKeystore {
    fn read(
        path: PathBuf,
        stem: String,
        password: Password,
        password_path: PathBuf,
    ) -> Result<Self, LoadError> {
        let refused = |source| LoadError::Keystore { path: path.clone(), source };
        let json =
            read_json(&path, keystore::MAX_KEYSTORE_BYTES as u64).map_err(|error| match error {
                ReadError::TooLarge { .. } => {
                    refused(KeystoreError::TooLarge { limit_bytes: keystore::MAX_KEYSTORE_BYTES })
                }
                other => LoadError::Io { path: path.clone(), source: other.into() },
            })?;
        Self::parse(path, stem, json, password, password_path)
    }

    pub(super) fn parse(
        path: PathBuf,
        stem: String,
        json: Zeroizing<Vec<u8>>,
        password: Password,
        password_path: PathBuf,
    ) -> Result<Self, LoadError> {
        let refused = |source| LoadError::Keystore { path: path.clone(), source };
        let keystore = Keystore::parse(&json).map_err(refused)?;
        Ok(Self { stem, json, password, path, password_path, keystore })
    }

    /// Decrypts the keystore, and looks up its validator and share index in `lookup`. If `own` is
    /// given, the share must have that index.
    fn decrypt(
        &self,
        lookup: &ShareLookup,
        own: Option<ShareIndex>,
    ) -> Result<LoadedShare, LoadError> {
        let path = self.path.clone();
        let secret = match self.keystore.decrypt(&self.password) {
            Ok(secret) => secret,
            Err(KeystoreError::WrongPassword) => {
                return Err(LoadError::WrongPassword {
                    path,
                    password: self.password_path.clone(),
                });
            }
            Err(source) => return Err(LoadError::Keystore { path, source }),
        };

        let public_key = secret.public_key();
        let public_share = ValidatorPubkey::new(public_key.to_bytes());
        let Some(&(validator, share)) = lookup.get(&public_share) else {
            return Err(LoadError::UnknownKey { path, public_key });
        };
        if let Some(own) = own
            && share != own
        {
            return Err(LoadError::OtherOperator { path, found: share, own });
        }

        Ok(LoadedShare { file: path, validator, share, secret })
    }
}

fn read_password(path: &Path) -> Result<Password, LoadError> {
    let not_a_password = |reason: &dyn std::error::Error| LoadError::NotAPassword {
        path: path.to_owned(),
        reason: reason.to_string(),
    };
    let content = read(path, MAX_PASSWORD_BYTES).map_err(|error| match error {
        ReadError::Io(source) => LoadError::Io { path: path.to_owned(), source },
        other => not_a_password(&other),
    })?;
    Password::from_file_content(&content).map_err(|error| not_a_password(&error))
}

fn read_sealed(path: &Path, key: &SealingKey) -> Result<BTreeMap<String, Password>, LoadError> {
    let sealed = |source| LoadError::Sealed { path: path.to_owned(), source };
    let file = read(path, seal::MAX_BYTES).map_err(|error| match error {
        ReadError::Io(source) => LoadError::Io { path: path.to_owned(), source },
        ReadError::TooLarge { .. } | ReadError::NotText(_) => sealed(SealError::UnknownFormat),
    })?;
    seal::unseal_passwords(&file, key).map_err(sealed)
}

fn refuse_duplicate_validators(loaded: &[LoadedShare]) -> Result<(), LoadError> {
    let mut files = BTreeMap::new();
    for LoadedShare { file, validator, .. } in loaded {
        if let Some(first) = files.insert(validator, file) {
            let path = file.clone();
            let first = first.clone();
            let validator = *validator;
            return Err(LoadError::DuplicateValidator { path, first, validator });
        }
    }
    Ok(())
}
