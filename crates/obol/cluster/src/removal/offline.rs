//! The guard of the commands that split keys offline, and so can't remove them from a client.

use std::collections::BTreeSet;
use std::path::Path;

use hearth_types::ValidatorPubkey;

use super::error::RemovalError;
use super::record::Store;
use crate::keys::{ClientFolders, is_client_folder};

/// Refuses keys that are in a validator client's folder, and otherwise ends every offer to put them
/// back. `opened` is the folder that they were just read from. The data directory needn't exist.
/// Call it right before the key shares are written. Blocks.
pub fn release_offline(
    data_dir: &Path,
    validators: &[ValidatorPubkey],
    opened: &Path,
    home: Option<&Path>,
) -> Result<(), RemovalError> {
    // The search can't see into a Prysm wallet, but the keys have come out of this one.
    let places = if is_client_folder(opened) {
        vec![opened.display().to_string()]
    } else {
        ClientFolders::new(&BTreeSet::new(), opened, home).search(validators).files
    };
    if !places.is_empty() {
        return Err(RemovalError::OfflineInClient(places));
    }

    let store = Store::new(data_dir, validators);
    if store.has_any_removal() { store.mark_released(validators) } else { Ok(()) }
}
