//! Reads and writes an operator's key shares as EIP-2335 keystores:
//! `validator_keys/keystore-N.json`.
//!
//! Each password is either in `keystore-N.txt`, as in Charon, or in one *sealed* file with all the
//! others, which only this computer can decrypt.
//!
//! N numbers the cluster's validators from zero, but it only sets the order of the files. A
//! keystore is matched to its validator by public key, using the *cluster lock*: the file that
//! lists every validator with the public keys of its shares.
//!
//! Source: obol-cluster.md 9.1, 9.2.

mod encrypted;
mod load;
mod transfer;
mod write;

use std::path::{Path, PathBuf};

pub use encrypted::{EncryptedKeystore, EncryptedKeystores};
pub use load::{
    LoadError, LoadedShare, LockedValidator, ignored_keystore_copies, is_key_share_file, load,
    load_keyring,
};
pub use transfer::{TransferError, transfer};
pub use write::{WriteError, write};

use crate::keystore::Cost;
use crate::seal::{self, SealingKey};

/// Name of the folder within an operator's folder.
pub const FOLDER_NAME: &str = "validator_keys";

/// Location of the keystore passwords.
#[derive(Clone, Copy, Debug)]
pub enum Passwords<'a> {
    /// In a text file next to each keystore.
    TextFiles,
    /// In one file that this key opens.
    Sealed(&'a SealingKey),
}

/// A folder of keystores, and where their passwords are. Converting from a path assumes
/// [`Passwords::TextFiles`].
#[derive(Clone, Copy, Debug)]
pub struct KeystoreFolder<'a> {
    /// The folder.
    pub folder: &'a Path,
    /// The passwords.
    pub passwords: Passwords<'a>,
}

impl<'a> From<&'a Path> for KeystoreFolder<'a> {
    fn from(folder: &'a Path) -> Self {
        Self { folder, passwords: Passwords::TextFiles }
    }
}

impl<'a> From<&'a PathBuf> for KeystoreFolder<'a> {
    fn from(folder: &'a PathBuf) -> Self {
        Self { folder, passwords: Passwords::TextFiles }
    }
}

/// Whether the folder has sealed passwords.
pub fn is_sealed(folder: &Path) -> bool {
    folder.join(seal::FILE_NAME).is_file()
}

/// Progress of a long operation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Progress {
    /// Finished keystores.
    pub done: usize,
    /// All keystores.
    pub total: usize,
}

/// Name of a keystore's files, without the extension.
///
/// Insecure keystores are marked as such. Source: obol-cluster.md 7, "Insecure keys".
fn keystore_stem(cost: Cost, number: usize) -> String {
    match cost {
        Cost::Standard => format!("keystore-{number}"),
        Cost::Insecure => format!("keystore-insecure-{number}"),
    }
}
