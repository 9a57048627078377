//! Names the last split that the share key has to open. Once that split is stored, the key is to be
//! destroyed, even if the node has crashed in between.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use hearth_files::write::replace_private;
use hearth_signer::splits::SPLITS_FOLDER;
use hearth_types::Root;

pub(super) fn read(cluster_folder: &Path) -> Option<Root> {
    let bytes = hearth_files::read(&path(cluster_folder), 32).ok()?;
    Some(Root::new(bytes.as_slice().try_into().ok()?))
}

pub(super) fn write(cluster_folder: &Path, split: Root) -> io::Result<()> {
    replace_private(&path(cluster_folder), split.as_bytes())
}

pub(super) fn remove(cluster_folder: &Path) -> io::Result<()> {
    match std::fs::remove_file(path(cluster_folder)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

fn path(cluster_folder: &Path) -> PathBuf {
    cluster_folder.join(SPLITS_FOLDER).join("last-share")
}
