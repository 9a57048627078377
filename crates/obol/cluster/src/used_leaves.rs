//! Passes the used leaves of leanXMSS keys from one cluster folder to the next. Opening a leaf twice
//! gives away the key, so they must outlive the splits and the folders that they came from.
//!
//! Invariant: a folder that's restored, imported or changed starts with the used leaves of all of
//! its node's folders, whichever cluster those belong to.

#[cfg(test)]
mod tests;

use std::io;
use std::path::{Path, PathBuf};

use hearth_home::Installation;
use hearth_home::draft::Unwritable;
use hearth_home::folder::{CHANGES, CLUSTERS, sorted_entries};
use hearth_signer::splits::{Seat, SplitFolder, UsedRanges};
use hearth_text::text;

/// Every folder of a node that can have used leaves, including those with a hidden lock.
pub(crate) fn node_folders(home: &Path) -> Vec<PathBuf> {
    let nested = [CLUSTERS, CHANGES].into_iter().flat_map(|name| sorted_entries(&home.join(name)));
    std::iter::once(home.to_owned()).chain(nested.filter(|path| path.is_dir())).collect()
}

/// Adds the used leaves in the folders `from` to those in `to`. A damaged list must not stop the BLS
/// key shares, so it's left as it is, and named in the returned warnings.
pub(crate) fn inherit_used_leaves(from: &[PathBuf], to: &Path) -> Result<Vec<String>, Unwritable> {
    let mut warnings = Vec::new();
    let mut warn = |reason: io::Error| warnings.push(text!("usedLeaves.notInherited", reason));

    let mut used = UsedRanges::default();
    for folder in from.iter().filter(|folder| *folder != to).map(|folder| SplitFolder(folder)) {
        match folder.used() {
            Ok(more) => used.merge(&more),
            Err(error) => {
                warn(error);
                // Each split's description also lists the leaves that were used before it.
                for split in folder.splits().into_iter().flatten().flatten() {
                    split.description().iter().for_each(|description| used.add_split(description));
                }
            }
        }
    }

    if used.keys().is_empty() {
        return Ok(warnings);
    }
    match SplitFolder(to).used() {
        Ok(_) => SplitFolder(to).add_used(&used).map_err(Unwritable::at(to))?,
        // The signer accepts no split in this folder, and its leaves can't be exported.
        Err(error) => warn(error),
    }
    Ok(warnings)
}

/// Like [`inherit_used_leaves`], for a caller that has nobody to show warnings to.
pub(crate) fn inherit_and_log(from: &[PathBuf], to: &Path) -> Result<(), Unwritable> {
    for warning in inherit_used_leaves(from, to)? {
        tracing::error!(warning, "cannot carry over all used leaves");
    }
    Ok(())
}

/// Whether a folder has, or may have, a share of a leanXMSS key.
pub fn has_splits(folder: &Path) -> bool {
    !SplitFolder(folder).splits().is_ok_and(|splits| splits.is_empty())
}

/// Whether a folder has a share of a leanXMSS key that this installation's seal doesn't open.
pub(crate) fn has_locked_splits(folder: &Path, seat: Seat, installation: &Installation) -> bool {
    SplitFolder(folder).splits().into_iter().flatten().flatten().any(|split| {
        installation.split_seal(folder, seat).is_ok_and(|seal| split.unseal(&seal).is_err())
    })
}
