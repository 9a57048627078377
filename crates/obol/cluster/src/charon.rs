//! Lists and copies the files in a cluster's folder that aren't keys. Their names and permissions
//! are those that Charon, Obol's own client, uses.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use hearth_files::{ReadError, names, read_json};
use hearth_home::draft::{CopyError, create_synced};
use hearth_home::folder::{LOCK, UNCHECKED_SPLIT};
use hearth_obol::cluster::{KEY_LOCK_FILE, MAX_FILE_BYTES, OVERRIDES_FILE};

use crate::shared_stake::copy_shared_stake;

/// The signing history (EIP-3076) for the validator client that runs next to Charon. It's written
/// by `export charon`, and when existing validator keys are split into shares.
pub(super) const EXPORTED_HISTORY_FILE: &str = "slashing-protection.json";

/// Whether a file of this name holds deposits.
pub(super) fn is_deposit_file(name: &str) -> bool {
    let name = names::normalize_name(name);
    name.starts_with("deposit-data") && name.ends_with(".json")
}

/// Whether this is the name of a cluster file without secrets.
pub(super) fn is_public_file(name: &str) -> bool {
    matches!(name, LOCK | OVERRIDES_FILE | "cluster-definition.json") || is_deposit_file(name)
}

/// Copies the files without secrets: the lock, the definition, fee recipient overrides, deposit
/// data and the files of a shared stake. The node key's lock file and the marker of an unchecked
/// split are copied too, so that any wait that they impose also applies to the copy.
pub(super) fn copy_public_files(from: &Path, to: &Path) -> Result<(), CopyError> {
    copy_files(from, to, |_| true)?;
    copy_shared_stake(from, to)
}

/// Like [`copy_public_files`], but copies only those of Charon's files whose names are `wanted`.
pub(super) fn copy_files(
    from: &Path,
    to: &Path,
    wanted: impl Fn(&str) -> bool,
) -> Result<(), CopyError> {
    let unreadable = |path: &Path, source| CopyError::Unreadable { path: path.to_owned(), source };
    let names = file_names(from).map_err(|source| unreadable(from, source))?;

    for name in names.into_iter().filter(|name| wanted(name)) {
        let path = from.join(&name);
        // Source: obol-cluster.md 9.1.
        let mode = match name.as_str() {
            LOCK => 0o400,
            KEY_LOCK_FILE | UNCHECKED_SPLIT => 0o600,
            OVERRIDES_FILE => 0o644,
            name if is_public_file(name) => 0o444,
            _ => continue,
        };

        let content = read(&path).map_err(|source| unreadable(&path, source))?;
        create_synced(&to.join(name), &content, mode).map_err(CopyError::Unwritable)?;
    }
    Ok(())
}

/// Lists the files in a cluster's folder, leaving out duplicates and files created by other
/// software.
pub(super) fn file_names(folder: &Path) -> io::Result<BTreeSet<String>> {
    Ok(names::sort_folder(folder, usize::MAX)?.files)
}

/// Reads a file. Text is converted to UTF-8, which every client accepts, and any other content is
/// returned unchanged.
pub(super) fn read(path: &Path) -> io::Result<Vec<u8>> {
    let most = u64::try_from(MAX_FILE_BYTES).unwrap_or(u64::MAX);
    let mut content = match read_json(path, most) {
        Err(ReadError::NotText(_)) => hearth_files::read(path, most),
        read => read,
    }?;
    Ok(std::mem::take(&mut *content))
}
