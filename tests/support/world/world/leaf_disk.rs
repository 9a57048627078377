//! An operator's real leaf record and its counter. They only exist once the signer uses them.

use std::path::PathBuf;

use hearth_slashing::leaves::{LeafCounter, LeafRecord};
use tempfile::TempDir;

const WRITABLE: &str = "the temporary folder is writable";

#[derive(Debug, Default)]
pub(super) struct LeafDisk {
    record: Option<LeafRecord>,
    folder: Option<TempDir>,
}

impl LeafDisk {
    /// Opens the record, unless it's open.
    pub(super) fn record(&mut self) -> &mut LeafRecord {
        let (record, counter) = (self.path("record"), self.path("counter"));
        self.record.get_or_insert_with(|| {
            let counter = LeafCounter::open(&counter).expect(WRITABLE);
            LeafRecord::open(&record, &counter).expect(WRITABLE)
        })
    }

    pub(super) fn close(&mut self) {
        self.record = None;
    }

    /// Does what a signer does when a peer proves a signature that its history lacks.
    pub(super) fn mark_stale(&mut self) {
        if self.folder.is_some() {
            self.record().mark_stale().expect(WRITABLE);
        }
    }

    /// Replaces the counter by that of another disk, as if only the data directory was restored.
    pub(super) fn take_counter_of(&mut self, other: &mut Self) {
        self.close();
        other.close();
        if other.folder.is_some() {
            std::fs::copy(other.path("counter"), self.path("counter")).expect(WRITABLE);
        }
    }

    fn path(&mut self, name: &str) -> PathBuf {
        // Each slot has two flushes, which cost nothing in Linux's folder for shared memory.
        let create = || TempDir::new_in("/dev/shm").or_else(|_| TempDir::new()).expect(WRITABLE);
        self.folder.get_or_insert_with(create).path().join(name)
    }
}
