//! Records the validators whose keys were generated in a key ceremony that this node contributed
//! randomness to. Those keys can't have signed anything before.
//!
//! Only the node's own ceremony writes this record. No lock, invitation or backup can claim it.

use std::collections::BTreeSet;
use std::path::Path;

use hearth_files::state::{GENERATED_KEYS, StateFile};
use hearth_types::{DAY_MS, UnixMillis, ValidatorPubkey};
use serde::{Deserialize, Serialize};

/// Time for both deposits with a long queue between them. An older key may have been elsewhere
/// since its ceremony.
const NEW_FOR_MS: u64 = 60 * DAY_MS;

/// Record in the folder of a cluster.
#[derive(Deserialize, Serialize)]
pub struct GeneratedKeys {
    /// End of the ceremony.
    pub at_ms: u64,
    pub validators: BTreeSet<ValidatorPubkey>,
}

impl GeneratedKeys {
    /// `None`: the record is missing, damaged or too old. Blocks.
    pub fn recent(folder: &Path, now: UnixMillis) -> Option<Self> {
        let record: Self = StateFile::new(folder, GENERATED_KEYS).load()?;
        (now.get().abs_diff(record.at_ms) < NEW_FOR_MS).then_some(record)
    }

    /// Replaces the record. Blocks.
    pub fn keep(&self, folder: &Path) {
        if let Err(error) = StateFile::new(folder, GENERATED_KEYS).write(self) {
            tracing::warn!(%error, "cannot store the origin of the keys");
        }
    }
}
