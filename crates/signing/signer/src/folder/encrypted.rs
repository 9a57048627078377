//! Holds an operator's keystores in memory, still encrypted and together with their passwords,
//! while they are copied from one place to another.
//!
//! To *open* a keystore is to decrypt it. The *cluster lock* is the file that lists every validator
//! with the public keys of its shares.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use hearth_files::write::{self, create_folder, parent, sync_folder};
use hearth_types::ShareIndex;
use rand::CryptoRng;
use zeroize::Zeroizing;

use super::load::{
    KeystoreNumbers, LoadError, LoadedShare, LockedValidator, ParsedKeystore, decrypt_all,
    parse_name, read_all,
};
use super::write::{WriteError, io_error_at, put_in_place, refuse_if_occupied};
use super::{KeystoreFolder, Passwords, Progress};
use crate::files::{PRIVATE, TempPath};
use crate::keystore::Password;
use crate::seal;

/// Encrypted keystores with their passwords. Wiped on drop.
pub struct EncryptedKeystores(Vec<ParsedKeystore>);

/// One keystore with its password.
pub struct EncryptedKeystore {
    /// Its file name without the extension, such as `keystore-0`.
    pub stem: String,
    /// Its JSON text.
    pub json: Zeroizing<Vec<u8>>,
    /// Password that opens it.
    pub password: Password,
}

impl EncryptedKeystores {
    /// Reads the keystores of a folder, one for each validator, without opening them.
    pub fn read(from: KeystoreFolder<'_>, validators: usize) -> Result<Self, LoadError> {
        Ok(Self(read_all(from, validators)?))
    }

    /// Parses keystores that are already in memory, one for each validator, without opening them.
    /// `source` says where they came from, and only appears in errors.
    pub fn from_keystores(
        source: &Path,
        keystores: Vec<EncryptedKeystore>,
        validators: usize,
    ) -> Result<Self, LoadError> {
        let mut numbers = KeystoreNumbers::new(source, validators);
        let mut parsed = Vec::with_capacity(keystores.len());
        for EncryptedKeystore { stem, json, password } in keystores {
            let name = format!("{stem}.json");
            let number = parse_name(&name, "json").map(|(_, number)| number);
            numbers.record_number(number, &name)?;

            let path = source.join(&name);
            parsed.push(ParsedKeystore::parse(path, stem, json, password, source.to_owned())?);
        }

        numbers.refuse_missing()?;
        Ok(Self(parsed))
    }

    /// The keystores, in the order of the files' numbers.
    pub fn keystores(&self) -> impl ExactSizeIterator<Item = EncryptedKeystore> + '_ {
        self.0.iter().map(|parsed| EncryptedKeystore {
            stem: parsed.stem.clone(),
            json: parsed.json.clone(),
            password: Password::new(parsed.password.reveal()),
        })
    }

    /// Opens every keystore and checks that the cluster lock lists its key as a share with the
    /// index `own_share`. Takes as long as loading them.
    pub fn open(
        &self,
        validators: &[LockedValidator],
        own_share: ShareIndex,
        progress: impl FnMut(Progress),
    ) -> Result<Vec<LoadedShare>, LoadError> {
        decrypt_all(&self.0, validators, Some(own_share), progress)
    }

    /// Writes the keystores to a folder, and the passwords where `to` specifies.
    ///
    /// The folder must be absent or empty, and its parent must exist. It appears complete or not at
    /// all, and only the current user can access it (mode 0700, with files of mode 0600).
    pub fn write_to(
        &self,
        to: KeystoreFolder<'_>,
        rng: &mut impl CryptoRng,
    ) -> Result<(), WriteError> {
        refuse_if_occupied(to.folder)?;

        // Write everything into a hidden folder, and rename it once it's complete.
        let draft = TempPath::next_to(to.folder, rng).map_err(io_error_at(to.folder))?;
        let create = |name: &str, content: &[u8]| {
            let path: PathBuf = draft.path().join(name);
            write::create(&path, content, PRIVATE).map_err(io_error_at(&path))
        };
        create_folder(draft.path()).map_err(io_error_at(draft.path()))?;

        for keystore in &self.0 {
            create(&format!("{}.json", keystore.stem), &keystore.json)?;
        }

        match to.passwords {
            Passwords::TextFiles => {
                for keystore in &self.0 {
                    let name = format!("{}.txt", keystore.stem);
                    create(&name, keystore.password.reveal().as_bytes())?;
                }
            }
            Passwords::Sealed(key) => {
                let passwords: BTreeMap<_, _> =
                    self.keystores().map(|keystore| (keystore.stem, keystore.password)).collect();
                create(seal::FILE_NAME, &seal::seal_passwords(&passwords, key, rng))?;
            }
        }

        sync_folder(draft.path()).map_err(io_error_at(draft.path()))?;
        put_in_place(draft.path(), to.folder)?;
        sync_folder(parent(to.folder)).map_err(io_error_at(to.folder))
    }
}
