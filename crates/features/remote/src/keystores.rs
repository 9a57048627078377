//! Packs the keystores that the owner has chosen on the laptop, and unpacks them on the server.
//!
//! Invariant: only files that each hold one encrypted key leave the laptop. A password file never
//! does, and neither does a wallet, which also holds keys that weren't chosen.

use std::collections::BTreeMap;
use std::io::{self, Cursor, Read as _};
use std::path::{Path, PathBuf};

use hearth_api::paths::FileKind;
use hearth_files::write::{create, create_folder};
use hearth_text::text;
use serde::Deserialize;
use serde::de::IgnoredAny;
use zip::ZipArchive;

use crate::content::{pack, read};

/// As many as one split can take. The node decrypts that many at once, so it never has to read
/// their folder again.
const MAX_KEYSTORES: usize = 16;
/// A keystore has about 700 bytes.
const MAX_KEYSTORE_BYTES: u64 = 64 << 10;
const PUBKEY_DIGITS: usize = 96;

/// The content of keystores, by [`file_name`].
type Keystores = BTreeMap<String, Vec<u8>>;

/// What tells an EIP-2335 keystore from other files.
#[derive(Deserialize)]
struct Keystore {
    pubkey: String,
    #[serde(rename = "crypto")]
    _crypto: IgnoredAny,
}

/// Builds an archive of these keystores. A file can also be the archive with an encrypted copy,
/// which stands for the keystores in it.
pub(crate) fn pack_keystores(files: &[PathBuf]) -> io::Result<Vec<u8>> {
    let mut keystores = Keystores::new();
    for file in files {
        let content = read(file, FileKind::Keystores.max_bytes())?;
        let found = match file_name(&content) {
            Some(name) => Keystores::from([(name, content)]),
            None => keystores_in(&content).unwrap_or_default(),
        };
        if found.is_empty() {
            return Err(io::Error::other(text!("remote.notKeystore", path = file.display())));
        }
        keystores.extend(found);
    }

    if keystores.len() > MAX_KEYSTORES {
        return Err(io::Error::other(text!("remote.tooManyKeystores", most = MAX_KEYSTORES)));
    }
    pack(keystores.into_iter().collect())
}

/// Writes the keystores of an archive to a new folder.
pub(crate) fn unpack_keystores(archive: &[u8], folder: &Path) -> io::Result<()> {
    create_folder(folder)?;
    for (name, keystore) in keystores_in(archive)? {
        create(&folder.join(name), &keystore, 0o600)?;
    }
    Ok(())
}

/// Reads the keystores in an archive, and stops at one more than [`MAX_KEYSTORES`]. The names in
/// the archive aren't used.
fn keystores_in(archive: &[u8]) -> io::Result<Keystores> {
    let mut archive = ZipArchive::new(Cursor::new(archive))?;
    let mut keystores = Keystores::new();
    for index in 0..archive.len() {
        let mut content = Vec::new();
        archive.by_index(index)?.take(MAX_KEYSTORE_BYTES).read_to_end(&mut content)?;
        if let Some(name) = file_name(&content) {
            keystores.insert(name, content);
        }
        if keystores.len() > MAX_KEYSTORES {
            break;
        }
    }
    Ok(keystores)
}

/// Names a keystore after its public key, which is how the node finds it in an encrypted copy.
/// Returns `None` for any other file.
fn file_name(content: &[u8]) -> Option<String> {
    let Keystore { pubkey, .. } = serde_json::from_slice(content).ok()?;
    let digits = pubkey.trim_start_matches("0x").to_ascii_lowercase();
    if digits.len() != PUBKEY_DIGITS || !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return None;
    }
    Some(format!("keystore-0x{digits}.json"))
}
