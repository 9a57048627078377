//! Messages between operators for their duties: consensus, partial signatures, peerinfo and
//! infosync.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use hearth_crypto::SecretKey;
use hearth_crypto::k1::{NodeKey, NodePublicKey};
use hearth_obol::wire::partial::{self, PartialRejection};
use hearth_obol::wire::priority::{PriorityCodec, calculate, decode_result};
use hearth_obol::wire::{ConsensusCodec, DutyGater, PeerInfo, proto_hash};
use hearth_obol_duties::{Cluster, ClusterValidator};
use hearth_types::{ChainSpec, OperatorIndex, Threshold, UnixMillis, ValidatorPubkey};

use crate::duty::field;
use crate::{assert_is_a_line, fulu_chain};

/// Protobuf field of the signature in a consensus vote, and in an infosync message.
const VOTE_SIGNATURE: u8 = 8;
const PREFERENCES_SIGNATURE: u8 = 4;
/// Number of a PRE-PREPARE on the wire.
const PRE_PREPARE: u8 = 1;

/// Cluster of four operators with one validator, on a chain at slot 123.
pub(crate) struct TestCluster {
    pub(crate) spec: ChainSpec,
    now: UnixMillis,
    keys: Vec<NodeKey>,
    pub(crate) config: Cluster,
    pub(crate) consensus: ConsensusCodec,
    priority: PriorityCodec,
}

pub(crate) static CLUSTER: LazyLock<Option<TestCluster>> = LazyLock::new(TestCluster::build);

impl TestCluster {
    fn build() -> Option<Self> {
        let spec = fulu_chain()?;
        let keys: Vec<NodeKey> =
            (1..=4).filter_map(|at| NodeKey::from_bytes(&[at; 32]).ok()).collect();
        let share = |at| SecretKey::from_bytes(&[at; 32]).ok().map(|secret| secret.public_key());
        let group = share(9)?;
        let shares = (1..=4).map(share).collect::<Option<Vec<_>>>()?;
        let validator = ClusterValidator::new(group, shares);
        let cluster = Cluster {
            me: OperatorIndex::new(0)?,
            operators: 4,
            threshold: Threshold::new(3, 4).ok()?,
            validators: BTreeMap::from([(ValidatorPubkey::new(group.to_bytes()), validator)]),
        };
        let ids =
            keys.iter().enumerate().map(|(at, key)| (key.public(), format!("peer-{at}"))).collect();
        Some(Self {
            now: UnixMillis::new(123 * 12_000 + 5_000),
            spec,
            config: cluster,
            consensus: ConsensusCodec::new(keys.iter().map(NodeKey::public).collect()),
            priority: PriorityCodec::new(ids),
            keys,
        })
    }

    /// Node keys of the operators.
    pub(crate) fn operators(&self) -> Vec<NodePublicKey> {
        self.keys.iter().map(NodeKey::public).collect()
    }

    /// Adds an operator's signature to the bytes.
    fn signed(&self, bytes: &[u8], by: u8, field: u8) -> Vec<u8> {
        let Some(key) = self.keys.get(usize::from(by) % self.keys.len().max(1)) else {
            return Vec::new();
        };
        [bytes, &[field << 3 | 2, 65], &key.sign(&proto_hash(bytes))].concat()
    }

    /// Vote of an operator for a value of the attestations in slot 123. `kind`: its number on the
    /// wire.
    pub(crate) fn vote(&self, kind: u8, author: u8, value: &[u8]) -> Vec<u8> {
        let hash = proto_hash(value);
        // The duty 123/attester, the author unless it is the first one, round 1, and the hash of
        // the value.
        let by = if author == 0 { Vec::new() } else { vec![0x18, author] };
        let vote =
            [&[8, kind, 0x12, 4, 8, 123, 0x10, 2], by.as_slice(), &[0x20, 1, 0x5a, 32], &hash]
                .concat();
        self.signed(&vote, author, VOTE_SIGNATURE)
    }
}

/// Reads the bytes as each kind of message, unchanged and signed by an operator, and as a proposed
/// value.
pub fn wire(input: &[u8]) {
    let (Some(cluster), Some((by, bytes))) = (CLUSTER.as_ref(), input.split_first()) else {
        return;
    };
    consensus(cluster, bytes);
    consensus(cluster, &field(1, &cluster.signed(bytes, *by, VOTE_SIGNATURE)));
    consensus(cluster, &proposal(cluster, by % 4, bytes));
    partials(cluster, bytes);
    if let Ok(info) = PeerInfo::decode(bytes) {
        assert!(PeerInfo::decode(&info.encode()).is_ok_and(|again| again == info), "{info:?}");
    }
    let from = OperatorIndex::new(by % 4).unwrap_or(cluster.config.me);
    for bytes in [bytes.to_vec(), cluster.signed(bytes, *by, PREFERENCES_SIGNATURE)] {
        match cluster.priority.decode(from, &bytes) {
            Ok(list) => {
                if let Err(unusable) = calculate(&[&list.preferences], cluster.config.threshold) {
                    assert_is_a_line(&unusable);
                }
            }
            Err(rejection) => assert_is_a_line(&rejection),
        }
    }
    if let Err(rejection) = decode_result(bytes) {
        assert_is_a_line(&rejection);
    }
}

/// Encodes the proposal of a value. Values are read only after the signatures.
fn proposal(cluster: &TestCluster, author: u8, value: &[u8]) -> Vec<u8> {
    let name = field(1, b"type.googleapis.com/core.corepb.v1.UnsignedDataSet");
    let value_with_name = [name, field(2, value)].concat();
    [field(1, &cluster.vote(PRE_PREPARE, author, value)), field(3, &value_with_name)].concat()
}

fn consensus(cluster: &TestCluster, frame: &[u8]) {
    match cluster.consensus.decode(frame, &DutyGater::new(&cluster.spec, cluster.now)) {
        Ok(message) => {
            let message = message.into_inner();
            assert!(message.message.justification.len() <= 8);
            for value in &message.values {
                assert_eq!(proto_hash(&value.bytes), value.digest.0, "a value has a wrong hash");
            }
        }
        Err(rejection) => assert_is_a_line(&rejection),
    }
}

fn partials(cluster: &TestCluster, frame: &[u8]) {
    let gate = DutyGater::new(&cluster.spec, cluster.now);
    match partial::decode(frame, &cluster.config, &gate) {
        Ok(set) => {
            let again = partial::encode(&cluster.spec, &set);
            let Ok(again) = again else { return };
            let again = partial::decode(&again, &cluster.config, &gate);
            assert!(
                again.is_ok_and(|again| again == set),
                "encoded partial signatures have changed"
            );
        }
        Err(PartialRejection::Untimely(_)) => {}
        Err(rejection) => assert_is_a_line(&rejection),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corpus_has_a_value_that_is_read() {
        let cluster = CLUSTER.as_ref().unwrap();
        let (_, value) = include_bytes!("../corpus/wire/proposed-value").split_first().unwrap();
        let gate = DutyGater::new(&cluster.spec, cluster.now);
        let message =
            cluster.consensus.decode(&proposal(cluster, 1, value), &gate).unwrap().into_inner();
        assert_eq!(message.values.len(), 1);
    }
}
