//! Finds out which operators use the same beacon node.
//!
//! URLs can't show that, because one beacon node is `localhost` to one operator and has a network
//! address for the others. They may also contain API keys. So operators compare *fingerprints* of
//! their beacon nodes' peer IDs.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use hearth_api::beacons::BeaconView;
use hearth_api::diversity::{Dependency, DependencySource, KnownDependency};
use hearth_api::view::OperatorStatus;
use hearth_text::text;
use hearth_types::ClusterId;
use sha2::{Digest as _, Sha256};

use super::ReportedSetup;

/// Returns a fingerprint of each beacon node, or `None` if it hasn't revealed its peer ID. A beacon
/// node has a different fingerprint in each cluster.
pub fn beacon_fingerprints(cluster: ClusterId, beacons: &[BeaconView]) -> Vec<Option<NonZeroU32>> {
    let fingerprint = |beacon: &BeaconView| {
        let hash = Sha256::new()
            .chain_update("hearth beacon node")
            .chain_update(cluster.as_bytes())
            .chain_update(beacon.peer_id.as_ref()?)
            .finalize();
        NonZeroU32::new(u32::from_be_bytes(*hash.first_chunk()?))
    };
    beacons.iter().map(fingerprint).collect()
}

/// Numbers the beacon nodes of a cluster, in the order of the operators that use them.
pub(super) struct BeaconNames {
    by_operator: BTreeMap<u8, Vec<Option<NonZeroU32>>>,
    /// Each fingerprint once.
    distinct: Vec<NonZeroU32>,
}

impl BeaconNames {
    /// `own` are the fingerprints of this node, whose operator has the number `me`.
    pub(super) fn new(
        me: Option<u8>,
        own: Vec<Option<NonZeroU32>>,
        reported: &BTreeMap<u8, ReportedSetup>,
    ) -> Self {
        let reported =
            reported.iter().map(|(number, it)| (*number, it.beacon_fingerprints.clone()));
        let mut by_operator: BTreeMap<_, _> = reported.collect();
        if let Some(me) = me {
            by_operator.insert(me, own);
        }

        let mut distinct = Vec::new();
        for fingerprint in by_operator.values().flatten().flatten() {
            if !distinct.contains(fingerprint) {
                distinct.push(*fingerprint);
            }
        }
        Self { by_operator, distinct }
    }

    /// Returns an operator's beacon nodes, or `None` if none of them is known.
    pub(super) fn dependency(&self, seat: &OperatorStatus) -> Option<KnownDependency> {
        let name = |fingerprint: &Option<NonZeroU32>| {
            let index = self.distinct.iter().position(|known| Some(*known) == *fingerprint)?;
            Some(text!("dependency.beaconNode", number = index + 1))
        };
        let values: Vec<_> = self.by_operator.get(&seat.number)?.iter().map(name).collect();
        if values.iter().all(Option::is_none) {
            return None;
        }

        let source = if seat.me { DependencySource::Measured } else { DependencySource::Reported };
        Some(KnownDependency { on: Dependency::BeaconNode, values, source })
    }
}
