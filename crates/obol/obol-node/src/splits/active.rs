//! The splits that a running cluster signs with, and the epochs of each.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hearth_duties::{IzarKey, IzarKeys};
use hearth_types::{Epoch, ValidatorPubkey};
use hearth_xmss::LeafRange;
use hearth_xmss::split::{Combiner, Description, Signable, TableLeaf};

/// A table that matches its split's description.
pub(crate) struct OpenTable {
    pub(crate) combiner: Combiner,
    pub(crate) path: PathBuf,
    /// A small test key has none.
    pub(crate) vrf_cache: Option<PathBuf>,
    /// Set when a read has failed, so that the table is checked again.
    pub(crate) is_suspect: AtomicBool,
}

impl OpenTable {
    /// Reads what one signature needs. This waits for the disk.
    pub(crate) fn read_leaf(&self, signable: Signable) -> io::Result<TableLeaf> {
        let range = self.combiner.rows_for(signable).map_err(io::Error::other)?;
        self.read_rows(signable, range)
            .inspect_err(|_| self.is_suspect.store(true, Ordering::Relaxed))
    }

    fn read_rows(&self, signable: Signable, range: Range<u64>) -> io::Result<TableLeaf> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(range.start))?;

        let mut rows = Vec::new();
        file.take(range.end - range.start).read_to_end(&mut rows)?;
        self.combiner.read_leaf(signable, &rows).map_err(io::Error::other)
    }
}

/// A split that the signer has accepted.
#[derive(Clone)]
pub(crate) struct ActiveSplit {
    pub(crate) description: Arc<Description>,
    /// The part of its lifetime in which it signs. No other split of the validator has these epochs.
    /// They're empty for a split that doesn't sign.
    pub(crate) epochs: Range<Epoch>,
    /// `None` while the table is being fetched or checked.
    pub(crate) table: Option<Arc<OpenTable>>,
    /// The leaves of every split of the validator that this node has ever held.
    pub(crate) cluster_leaves: Vec<LeafRange>,
}

#[derive(Clone, Default)]
pub(crate) struct ActiveSplits(pub(crate) Vec<ActiveSplit>);

impl ActiveSplits {
    pub(crate) fn signing_in(
        &self,
        validator: ValidatorPubkey,
        epoch: Epoch,
    ) -> Option<&ActiveSplit> {
        self.0.iter().find(|split| {
            split.description.context().validator == validator && split.epochs.contains(&epoch)
        })
    }

    /// What the duty workflow needs to know.
    pub(crate) fn keys(&self) -> IzarKeys {
        let key = |split: &ActiveSplit| IzarKey {
            validator: split.description.context().validator,
            index: split.description.context().validator_index,
            key: split.description.record().key,
            epochs: split.epochs.clone(),
        };
        self.0.iter().map(key).collect()
    }
}
