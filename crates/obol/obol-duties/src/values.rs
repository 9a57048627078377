//! Stores the values (attestations, blocks, aggregates) proposed in one duty's consensus instance.
//!
//! QBFT votes only name a value by its digest, so the values themselves are kept here.

use std::collections::BTreeMap;

use hearth_types::{ChainSpec, Duty, DutyKind, OperatorIndex};

use crate::{Cluster, Digest, Value};

/// The size limit for one validator's attestation within a value. An attestation takes 338 bytes in
/// Obol's SSZ form and about 1,000 in JSON, so no honest leader proposes more.
const BYTES_PER_ATTESTATION: usize = 2_048;
/// The size limit for one validator's aggregate, which has a bit for each of up to 131,072
/// attesters.
const BYTES_PER_AGGREGATE: usize = 40_960;
/// The size limit for a block with its blobs. A payload takes at most 10 MiB, and 72 blobs take 9
/// MiB.
const BYTES_PER_BLOCK: usize = 24 << 20;

/// The size limit from Izar on, which fits a short block with 300 blobs. A peer can make us repeat
/// a value, so a padded one must not get in.
const BYTES_PER_SHORT_BLOCK: usize = 16 << 10;

/// The values of one consensus instance, by digest. Each peer may only add a limited number of new
/// values, and their size limit depends on the duty and the number of validators.
///
/// Values count against the peer that delivered the message, rather than its author. The author's
/// signature doesn't cover the votes that justify a message, so any peer could attach values to it.
#[derive(Debug)]
pub struct Values {
    known: BTreeMap<Digest, Value>,
    /// The number of values that each peer has added.
    count_by_peer: BTreeMap<OperatorIndex, usize>,
    /// The total size of the values that each peer has added.
    bytes_by_peer: BTreeMap<OperatorIndex, usize>,
    max_count_per_peer: usize,
    /// Size limit of a single value.
    max_bytes: usize,
    max_bytes_per_peer: usize,
}

impl Values {
    /// Creates the store for a duty of this cluster.
    pub(crate) fn for_duty(spec: &ChainSpec, duty: Duty, cluster: &Cluster) -> Self {
        let validators = cluster.validators.len();
        let is_izar = spec.is_izar(duty.slot);

        match duty.kind {
            DutyKind::Proposer if is_izar => Self::new(cluster.operators, BYTES_PER_SHORT_BLOCK),
            // Each operator proposes its own block. A peer's values may add up to the size of two
            // of the largest blocks.
            DutyKind::Proposer => Self {
                max_bytes_per_peer: 2 * BYTES_PER_BLOCK,
                ..Self::new(cluster.operators, BYTES_PER_BLOCK)
            },
            DutyKind::ProposerPreferences => Self::new(cluster.operators, BYTES_PER_ATTESTATION),
            kind if is_izar || kind == DutyKind::Attester => {
                Self::new(cluster.operators, BYTES_PER_ATTESTATION.saturating_mul(validators))
            }
            _ => {
                let max_bytes = BYTES_PER_AGGREGATE.saturating_mul(validators);
                Self {
                    max_bytes_per_peer: 2 * max_bytes,
                    ..Self::new(cluster.operators, max_bytes)
                }
            }
        }
    }

    /// Creates a store for values of at most `max_bytes` bytes.
    pub fn new(operators: u8, max_bytes: usize) -> Self {
        Self {
            known: BTreeMap::new(),
            count_by_peer: BTreeMap::new(),
            bytes_by_peer: BTreeMap::new(),
            // An honest peer sends its own proposal, and passes on those of other leaders. An
            // honest leader sends the same proposal to everyone, so there is one value for each
            // operator. We allow twice that.
            max_count_per_peer: 2 * usize::from(operators),
            max_bytes,
            max_bytes_per_peer: usize::MAX,
        }
    }

    /// Stores our own value.
    pub(crate) fn insert_own(&mut self, value: Value) {
        self.known.insert(value.digest, value);
    }

    /// Stores the values of one message that the peer `via` delivered. Returns `false` if there are
    /// too many or they are too large. In that case none is stored, and the message can't be used.
    pub(crate) fn admit(&mut self, via: OperatorIndex, values: Vec<Value>) -> bool {
        let new: BTreeMap<Digest, Value> = values
            .into_iter()
            .filter(|value| !self.known.contains_key(&value.digest))
            .map(|value| (value.digest, value))
            .collect();
        let new_bytes: usize = new.values().map(|value| value.bytes.len()).sum();

        let peer_count = self.count_by_peer.entry(via).or_default();
        let peer_bytes = self.bytes_by_peer.entry(via).or_default();
        let fits = *peer_count + new.len() <= self.max_count_per_peer
            && peer_bytes.saturating_add(new_bytes) <= self.max_bytes_per_peer
            && new.values().all(|value| value.bytes.len() <= self.max_bytes);
        if !fits {
            return false;
        }

        *peer_count += new.len();
        *peer_bytes += new_bytes;
        self.known.extend(new);
        true
    }

    pub(crate) fn get(&self, digest: &Digest) -> Option<&Value> {
        self.known.get(digest)
    }

    /// Removes every value but the decided one, which is the only one that later messages refer to.
    pub(crate) fn retain_only(&mut self, digest: Digest) {
        self.known.retain(|known, _| *known == digest);
    }
}

#[cfg(test)]
mod tests {
    use hearth_testkit::{chain_spec, operator};
    use hearth_types::{ForkName, Slot, Threshold};

    use super::*;

    #[test]
    fn padded_block_is_only_admitted_before_izar() {
        let threshold = Threshold::new(3, 4).unwrap();
        let cluster =
            Cluster { me: operator(0), operators: 4, threshold, validators: BTreeMap::new() };
        let duty = Duty { slot: Slot::new(5), kind: DutyKind::Proposer };

        for (fork, size, is_admitted) in [
            (ForkName::Heze, 20_000, true),
            (ForkName::Izar, 20_000, false),
            (ForkName::Izar, 5_000, true),
        ] {
            let mut values = Values::for_duty(&chain_spec(fork, 32), duty, &cluster);
            let value = Value { digest: Digest([1; 32]), bytes: vec![0; size].into() };
            assert_eq!(values.admit(operator(1), vec![value]), is_admitted, "{fork:?} {size}");
        }
    }
}
