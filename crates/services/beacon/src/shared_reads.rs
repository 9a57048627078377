//! Responses of one beacon node that the runners and the statistics share.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hearth_types::{ChainSpec, Root, Slot, ValidatorPubkey};

use crate::empty_slots::EmptySlots;
use crate::failed_reads::FailedReads;
use crate::wire::{Block, Committee};

/// Latest large responses of one node, oldest first, its empty slots and its failed reads.
#[derive(Debug, Default)]
pub(crate) struct SharedReads {
    /// Each lock is held during a request, because several readers may ask at once.
    pub(crate) blocks: tokio::sync::Mutex<VecDeque<(Root, Block)>>,
    pub(crate) committees: tokio::sync::Mutex<VecDeque<RecentCommittees>>,
    pub(crate) requests: tokio::sync::Mutex<VecDeque<(Root, BlockRequests)>>,
    empty_slots: Mutex<EmptySlots>,
    failed: Mutex<FailedReads>,
}

#[derive(Debug)]
pub(crate) struct RecentCommittees {
    pub(crate) slot: Slot,
    /// Head of the node before the request.
    pub(crate) head: Root,
    pub(crate) committees: Arc<[Committee]>,
}

/// Block, reduced to its place and the validators of its requests.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct BlockRequests {
    pub(crate) slot: Slot,
    pub(crate) parent_root: Root,
    pub(crate) validators: Vec<ValidatorPubkey>,
}

impl SharedReads {
    /// Error with which the node has failed each read for an epoch. `head`: slot of its head.
    pub(crate) fn lasting_failure(&self, spec: &ChainSpec, head: Slot) -> Option<String> {
        self.failed().lasting(spec, head)
    }

    /// Removes the committees of a slot, if a runner has just read them.
    pub(crate) async fn take_committees(&self, slot: Slot) -> Option<Arc<[Committee]>> {
        let mut recent = self.committees.lock().await;
        let position = recent.iter().rposition(|known| known.slot == slot)?;
        recent.remove(position).map(|known| known.committees)
    }

    pub(crate) fn empty_slots(&self) -> MutexGuard<'_, EmptySlots> {
        self.empty_slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn failed(&self) -> MutexGuard<'_, FailedReads> {
        self.failed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
