//! What a node remembers about each of its splits after accepting it, and what a cluster change
//! means for them. A *split* is a range of a validator's leanXMSS key, shared among the operators.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use hearth_files::write::replace_private;
use hearth_signer::splits::SPLITS_FOLDER;
use hearth_types::{DAY_MS, Epoch, Root, UnixMillis};
use serde::{Deserialize, Serialize};

use crate::used_leaves::has_splits;

const MAX_FILE_BYTES: u64 = 4 << 20;

/// The time that the operators need after a cluster change, to switch and to deliver a new split.
const NEW_SPLIT_MS: u64 = DAY_MS;

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct SplitProgress {
    /// This node has seen every quorum make the trial signature.
    pub is_ready: bool,
    /// The epoch that this operator votes for as the takeover.
    pub vote: Option<Epoch>,
    /// The agreed epoch from which it replaces older splits.
    pub takeover: Option<Epoch>,
    /// It will never sign again, so its share is to be destroyed, also in backups.
    pub is_retired: bool,
}

/// By the hash of each split's description.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct SplitsProgress(pub BTreeMap<Root, SplitProgress>);

impl SplitsProgress {
    /// A file that can't be read counts as empty, because the peers repeat their votes.
    pub fn load(folder: &Path) -> Self {
        let bytes = hearth_files::read(&path_in(folder), MAX_FILE_BYTES).ok();
        bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
    }

    pub fn store(&self, folder: &Path) -> io::Result<()> {
        replace_private(&path_in(folder), &serde_json::to_vec(self)?)
    }

    pub fn of(&self, split: Root) -> SplitProgress {
        self.0.get(&split).copied().unwrap_or_default()
    }
}

fn path_in(folder: &Path) -> PathBuf {
    folder.join(SPLITS_FOLDER).join("takeovers")
}

/// Whether changing the cluster in `folder` now could leave a validator without a split at Izar.
/// A share is sealed for one cluster lock, so a change ends all splits.
pub fn is_too_late_to_change(folder: &Path, izar: Option<UnixMillis>, now: UnixMillis) -> bool {
    izar.is_some_and(|izar| izar < now.saturating_add(NEW_SPLIT_MS)) && has_splits(folder)
}
