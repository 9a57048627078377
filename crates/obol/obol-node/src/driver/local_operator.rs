//! The identity of the operator that this node runs as, and the cluster that it belongs to.

use std::sync::Arc;

use hearth_crypto::k1::NodeKey;
use hearth_obol_duties::Cluster;
use hearth_types::{ExecutionAddress, LockHash, OperatorIndex, ValidatorPubkey};

/// This operator, with its node key, its cluster and its peers.
///
/// The operators of a running cluster never change. Fee recipients do.
pub(crate) struct LocalOperator {
    cluster_id: LockHash,
    node_key: Arc<NodeKey>,
    cluster: Cluster,
    peers: Vec<OperatorIndex>,
}

impl LocalOperator {
    /// `cluster_id` is the hash of the cluster lock.
    pub(crate) fn new(cluster_id: LockHash, node_key: Arc<NodeKey>, cluster: Cluster) -> Self {
        Self { cluster_id, node_key, peers: cluster.peers().collect(), cluster }
    }

    pub(crate) const fn me(&self) -> OperatorIndex {
        self.cluster.me
    }

    pub(crate) const fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Hash of the cluster lock.
    pub(super) const fn cluster_id(&self) -> LockHash {
        self.cluster_id
    }

    pub(super) fn node_key(&self) -> &NodeKey {
        &self.node_key
    }

    /// All other operators.
    pub(super) fn peers(&self) -> &[OperatorIndex] {
        &self.peers
    }

    /// Uses new fee recipients for later proposals.
    pub(super) fn set_fee_recipients(
        &mut self,
        recipients: &[(ValidatorPubkey, ExecutionAddress)],
    ) {
        for (validator, fee_recipient) in recipients {
            if let Some(keys) = self.cluster.validators.get_mut(validator) {
                keys.fee_recipient = Some(*fee_recipient);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use hearth_crypto::SecretKey;
    use hearth_obol_duties::ClusterValidator;
    use hearth_types::Threshold;

    use super::*;

    #[test]
    fn fee_recipients_change_only_for_validators_of_the_cluster() {
        let operator = |index| OperatorIndex::new(index).unwrap();
        let known = ValidatorPubkey::new([1; 48]);
        let unknown = ValidatorPubkey::new([2; 48]);
        let group = SecretKey::from_bytes(&[9; 32]).unwrap().public_key();
        let cluster = Cluster {
            me: operator(1),
            operators: 4,
            threshold: Threshold::default_for(4),
            validators: BTreeMap::from([(known, ClusterValidator::new(group, Vec::new()))]),
        };
        let node_key = Arc::new(NodeKey::from_bytes(&[1; 32]).unwrap());
        let mut local = LocalOperator::new(LockHash::new([3; 32]), node_key, cluster);
        assert_eq!(
            (local.me(), local.peers()),
            (operator(1), &[operator(0), operator(2), operator(3)][..])
        );

        let address = ExecutionAddress::new([7; 20]);
        local.set_fee_recipients(&[(known, address), (unknown, address)]);
        assert_eq!(local.cluster().fee_recipients(), [(known, address)]);
    }
}
