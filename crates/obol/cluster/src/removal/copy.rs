//! The encrypted copy of the keys, which the owner keeps because the old client may delete its
//! keystores and their password files.
//!
//! Invariant: a copy is never overwritten or deleted.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use hearth_crypto::SecretKey;
use hearth_files::passphrase::check_strength;
use hearth_files::write::{create, create_folder, parent, sync_folder};
use hearth_model::secret::Secret;
use hearth_signer::keystore::{Cost, Keystore, MAX_KEYSTORE_BYTES, Password, encrypt};
use hearth_types::ValidatorPubkey;
use serde::{Deserialize, Serialize};

use super::error::RemovalError;
use crate::keys::validator_of;

/// Proof that a folder has a keystore for each of these validators, and that the owner's password
/// opens them.
///
/// It can be serialized, so that a child process that holds the keys can send it to its parent. It
/// must never be read from anywhere else.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct KeyCopy {
    pub(super) folder: PathBuf,
    pub(super) validators: Vec<ValidatorPubkey>,
}

impl KeyCopy {
    /// Writes the keys to a new or empty folder, as EIP-2335 keystores.
    pub fn write(keys: &[SecretKey], password: &Secret, folder: &Path) -> Result<(), RemovalError> {
        check_strength(password.reveal()).map_err(|it| RemovalError::Password(it.to_string()))?;
        match fs::read_dir(folder).map(|mut entries| entries.next().is_none()) {
            Ok(true) => {}
            Ok(false) => return Err(RemovalError::CopyFolderInUse(folder.to_owned())),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                create_folder(folder).map_err(RemovalError::file(folder))?;
            }
            Err(error) => return Err(RemovalError::file(folder)(error)),
        }

        let password = Password::new(password.reveal());
        for key in keys {
            let json = encrypt(key, &password, Cost::Standard, &mut rand::rng())
                .map_err(|error| RemovalError::Password(error.to_string()))?;
            let path = keystore_path(folder, validator_of(key));
            create(&path, json.as_bytes(), 0o600).map_err(RemovalError::file(&path))?;
        }
        sync_folder(folder)
            .and_then(|()| sync_folder(parent(folder)))
            .map_err(RemovalError::file(folder))
    }

    /// Reads a copy from the disk, and checks that it decrypts to the keys of these validators.
    pub fn reopen(
        folder: &Path,
        password: &Secret,
        validators: &[ValidatorPubkey],
    ) -> Result<Self, RemovalError> {
        let password = Password::new(password.reveal());
        for &validator in validators {
            let json = read_keystore(folder, validator)?;
            let reason = match Keystore::parse(json.as_bytes()).and_then(|it| it.decrypt(&password))
            {
                Ok(key) if validator_of(&key) == validator => continue,
                Ok(_) => "it has another validator's key".to_owned(),
                Err(error) => error.to_string(),
            };
            let path = keystore_path(folder, validator);
            return Err(RemovalError::CopyUnusable { path, reason });
        }

        let folder = std::path::absolute(folder).map_err(RemovalError::file(folder))?;
        Ok(Self { folder, validators: validators.to_vec() })
    }
}

/// Reads one keystore of a copy, without decrypting it.
pub(super) fn read_keystore(
    folder: &Path,
    validator: ValidatorPubkey,
) -> Result<String, RemovalError> {
    let path = keystore_path(folder, validator);
    match hearth_files::read_text(&path, MAX_KEYSTORE_BYTES as u64) {
        Ok(json) => Ok(json.to_string()),
        Err(error) => Err(RemovalError::CopyUnusable { path, reason: error.to_string() }),
    }
}

/// Clients and deposit tools name their keystores differently, so the files that the old client
/// may delete can't be mistaken for the copy.
fn keystore_path(folder: &Path, validator: ValidatorPubkey) -> PathBuf {
    folder.join(format!("keystore-{validator}.json"))
}
