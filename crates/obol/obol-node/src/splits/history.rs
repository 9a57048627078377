//! What this node itself has seen of each split that it has ever held.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use hearth_files::write::replace_private;
use hearth_signer::splits::SPLITS_FOLDER;
use hearth_types::{Epoch, Root, ValidatorPubkey};
use hearth_xmss::LeafRange;
use hearth_xmss::split::Description;
use serde::{Deserialize, Serialize};

/// How long a share is kept after this node has first seen that it will never sign again. That
/// doesn't count from the takeover, because a late vote can put that far into the past.
const KEPT_EPOCHS: u64 = 8;

const MAX_FILE_BYTES: u64 = 4 << 20;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct SplitRecord {
    validator: ValidatorPubkey,
    leaves: LeafRange,
    /// At least one quorum has made the trial signature.
    has_signed: bool,
    obsolete_since: Option<Epoch>,
}

/// By the hash of each split's description.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(super) struct SplitHistory(BTreeMap<Root, SplitRecord>);

impl SplitHistory {
    /// A file that can't be read counts as empty. The trials are repeated, and shares last longer.
    pub(super) fn load(folder: &Path) -> Self {
        let bytes = hearth_files::read(&path_in(folder), MAX_FILE_BYTES).ok();
        bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
    }

    pub(super) fn store(&self, folder: &Path) -> io::Result<()> {
        replace_private(&path_in(folder), &serde_json::to_vec(self)?)
    }

    pub(super) fn add(&mut self, split: &Description) {
        self.record(split);
    }

    pub(super) fn record_signature(&mut self, split: &Description) {
        self.record(split).has_signed = true;
    }

    pub(super) fn has_signed(&self, split: Root) -> bool {
        self.0.get(&split).is_some_and(|record| record.has_signed)
    }

    /// Records that a split won't sign from `now` on, and returns whether it may be destroyed.
    pub(super) fn record_obsolete(&mut self, split: &Description, now: Epoch) -> bool {
        let since = self.record(split).obsolete_since.get_or_insert(now);
        since.saturating_add(KEPT_EPOCHS) <= now
    }

    /// The leaves of all of a validator's splits, including the destroyed ones.
    pub(super) fn leaves_of(&self, validator: ValidatorPubkey) -> Vec<LeafRange> {
        let records = self.0.values().filter(|record| record.validator == validator);
        records.map(|record| record.leaves).collect()
    }

    fn record(&mut self, split: &Description) -> &mut SplitRecord {
        self.0.entry(split.sha256()).or_insert_with(|| SplitRecord {
            validator: split.context().validator,
            leaves: split.leaves(),
            has_signed: false,
            obsolete_since: None,
        })
    }
}

fn path_in(folder: &Path) -> PathBuf {
    folder.join(SPLITS_FOLDER).join("history")
}
