//! Finds operators that sign attestations but no selection proofs, which decide who aggregates.
//!
//! The cause is their validator client, which only sends these proofs in its distributed mode.
//! A *gap* is a run of epochs in which an operator has attested without them.

use std::collections::{BTreeMap, BTreeSet};

use hearth_duties::was_online_for_proofs;
use hearth_types::{Epoch, ShareIndex};

/// Tracks the operators that attest without sending selection proofs. Each map has at most one
/// entry for each operator.
#[derive(Debug, Default)]
pub(crate) struct SelectionGaps {
    gaps: BTreeMap<ShareIndex, Gap>,
    /// Epoch in which each peer last connected.
    connected_in_epoch: BTreeMap<ShareIndex, Epoch>,
}

/// The first and latest epochs in which an operator attested without a selection proof, since it
/// last sent one.
#[derive(Clone, Copy, Debug)]
struct Gap {
    first: Epoch,
    latest: Epoch,
}

impl SelectionGaps {
    /// Records one slot of `epoch`. `attested` has the key shares that signed its attestations, and
    /// `selected` has those that signed its selection proofs.
    pub(crate) fn add(
        &mut self,
        epoch: Epoch,
        attested: &BTreeSet<ShareIndex>,
        selected: &BTreeSet<ShareIndex>,
    ) {
        self.gaps.retain(|share, _| !selected.contains(share));

        for share in attested.difference(selected) {
            // A peer that connected recently may have sent its proofs before we could hear them.
            let expects_proofs = self
                .connected_in_epoch
                .get(share)
                .is_none_or(|since| was_online_for_proofs(*since, epoch));
            if expects_proofs {
                let gap = self.gaps.entry(*share).or_insert(Gap { first: epoch, latest: epoch });
                gap.latest = epoch;
            }
        }
    }

    /// Drops the gap of a peer that connects in `epoch`, because this node may have missed its
    /// proofs.
    pub(crate) fn note_connection(&mut self, share: ShareIndex, epoch: Epoch) {
        self.gaps.remove(&share);
        self.connected_in_epoch.insert(share, epoch);
    }

    /// The shares whose gap spans more than one epoch. A single epoch doesn't count, because
    /// restarting a validator client can lose that epoch's proofs.
    pub(crate) fn shares_with_lasting_gap(&self) -> BTreeSet<ShareIndex> {
        self.gaps
            .iter()
            .filter(|(_, gap)| gap.latest > gap.first)
            .map(|(share, _)| *share)
            .collect()
    }
}
