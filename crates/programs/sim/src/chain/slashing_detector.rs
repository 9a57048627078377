//! Detects slashable pairs among all messages of a validator.
//!
//! This shares no code with the node. It computes signing roots from the containers and domains in
//! consensus-specs, and has its own copy of the rules, so that it can expose a wrong domain or rule
//! in the node.

use std::collections::{BTreeMap, BTreeSet};

use hearth_types::{
    AttestationData, BlockHeader, ChainSpec, Checkpoint, Epoch, Slot, ValidatorIndex,
    ValidatorSignature,
};
use sha2::{Digest as _, Sha256};

use super::SlashablePair;

/// Node of a hash tree, 32 bytes.
type Node = [u8; 32];

/// Source: consensus-specs, phase0/beacon-chain.md, "Domain types".
const DOMAIN_BEACON_PROPOSER: [u8; 4] = [0, 0, 0, 0];
const DOMAIN_BEACON_ATTESTER: [u8; 4] = [1, 0, 0, 0];

/// Signed message that is slashable together with some others.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct SlashableMessage {
    kind: Kind,
    /// Signing root.
    pub root: Node,
}

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Kind {
    Vote { source: Epoch, target: Epoch },
    Block { slot: Slot },
}

impl SlashableMessage {
    /// Describes an attestation. `None` if its target epoch is outside the chain's known forks.
    ///
    /// Source: consensus-specs, phase0/validator.md, `get_attestation_signature`.
    pub fn vote(spec: &ChainSpec, data: &AttestationData) -> Option<Self> {
        let object = tree(&[
            number(data.slot.get()),
            number(data.index.get()),
            *data.beacon_block_root.as_bytes(),
            checkpoint(&data.source),
            checkpoint(&data.target),
        ]);
        let source = data.source.epoch;
        let target = data.target.epoch;
        let root = signing_root(object, domain(spec, DOMAIN_BEACON_ATTESTER, target)?);
        Some(Self { kind: Kind::Vote { source, target }, root })
    }

    /// Describes a block. `None` if its epoch is outside the chain's known forks.
    ///
    /// Source: consensus-specs, phase0/validator.md, `get_block_signature`.
    pub fn block(spec: &ChainSpec, header: &BlockHeader) -> Option<Self> {
        let object = tree(&[
            number(header.slot.get()),
            number(header.proposer_index.get()),
            *header.parent_root.as_bytes(),
            *header.state_root.as_bytes(),
            *header.body_root.as_bytes(),
        ]);
        let epoch = Epoch::new(header.slot.get() / spec.slots_per_epoch());
        let root = signing_root(object, domain(spec, DOMAIN_BEACON_PROPOSER, epoch)?);
        Some(Self { kind: Kind::Block { slot: header.slot }, root })
    }

    /// Rule that two messages break together. `None` if a validator may sign both.
    ///
    /// Source: consensus-specs, phase0/beacon-chain.md, `is_slashable_attestation_data`,
    /// `process_proposer_slashing`.
    pub fn conflict(&self, other: &Self) -> Option<&'static str> {
        if self.root == other.root {
            return None;
        }
        match (self.kind, other.kind) {
            (Kind::Vote { source: s1, target: t1 }, Kind::Vote { source: s2, target: t2 }) => {
                if t1 == t2 {
                    Some("double vote")
                } else if (s1 < s2 && t2 < t1) || (s2 < s1 && t1 < t2) {
                    Some("surround vote")
                } else {
                    None
                }
            }
            (Kind::Block { slot: one }, Kind::Block { slot: other }) if one == other => {
                Some("double proposal")
            }
            _ => None,
        }
    }

    /// Target epoch of an attestation, or epoch of a block.
    const fn epoch(&self, spec: &ChainSpec) -> Epoch {
        match self.kind {
            Kind::Vote { target, .. } => target,
            Kind::Block { slot } => Epoch::new(slot.get() / spec.slots_per_epoch()),
        }
    }
}

/// Known messages, and slashable pairs among them.
#[derive(Debug, Default)]
pub(super) struct SlashingDetector {
    known: BTreeMap<ValidatorIndex, BTreeSet<SlashableMessage>>,
    /// The first signature from each leaf, and the epoch of its duty.
    leaves: BTreeMap<(ValidatorIndex, u32), (Epoch, ValidatorSignature)>,
    pub(super) pairs: Vec<SlashablePair>,
}

impl SlashingDetector {
    /// Records a valid signature from Izar on. A leaf has only one for each message and randomizer,
    /// so any other from the same leaf opens it twice.
    pub(super) fn record_leaf(
        &mut self,
        validator: ValidatorIndex,
        epoch: Epoch,
        signature: &ValidatorSignature,
    ) {
        let Some(leaf) = signature.leaf() else { return };
        let (first_epoch, first) =
            self.leaves.entry((validator, leaf)).or_insert_with(|| (epoch, signature.clone()));

        let targets = (*first_epoch, epoch);
        let pair = SlashablePair { validator, targets, rule: "leaf opened twice" };
        if first != signature && !self.pairs.contains(&pair) {
            self.pairs.push(pair);
        }
    }

    /// Records a message that a validator has signed, or whose signature others could assemble, and
    /// checks it against the validator's earlier messages.
    pub(super) fn record(
        &mut self,
        spec: &ChainSpec,
        validator: ValidatorIndex,
        signed: SlashableMessage,
    ) {
        let known = self.known.entry(validator).or_default();
        if !known.insert(signed) {
            return;
        }

        let pairs =
            known.iter().filter_map(|other| Some((other.epoch(spec), signed.conflict(other)?)));
        self.pairs.extend(pairs.map(|(other, rule)| SlashablePair {
            validator,
            targets: (other, signed.epoch(spec)),
            rule,
        }));
    }
}

/// Source: consensus-specs, phase0/beacon-chain.md, `compute_signing_root`.
fn signing_root(object: Node, domain: Node) -> Node {
    tree(&[object, domain])
}

/// Source: consensus-specs, phase0/beacon-chain.md, `get_domain`, `compute_domain`,
/// `compute_fork_data_root`.
fn domain(spec: &ChainSpec, kind: [u8; 4], epoch: Epoch) -> Option<Node> {
    if epoch >= spec.forks.horizon() {
        return None;
    }
    let mut begun = spec.forks.forks().iter().filter(|fork| fork.epoch <= epoch);
    let fork = begun.next_back()?;

    let mut version = Node::default();
    version.iter_mut().zip(fork.version.as_bytes()).for_each(|(to, from)| *to = *from);
    let data = tree(&[version, *spec.genesis_validators_root.as_bytes()]);

    // The domain type, followed by the first 28 bytes of the fork data root.
    let mut domain = Node::default();
    domain.iter_mut().zip(kind.iter().chain(&data)).for_each(|(to, from)| *to = *from);
    Some(domain)
}

fn checkpoint(Checkpoint { epoch, root }: &Checkpoint) -> Node {
    tree(&[number(epoch.get()), *root.as_bytes()])
}

/// `uint64` as a leaf.
fn number(value: u64) -> Node {
    let mut leaf = Node::default();
    leaf.iter_mut().zip(value.to_le_bytes()).for_each(|(to, from)| *to = from);
    leaf
}

/// The Merkle root of these leaves, padded with zero leaves to a power of two.
///
/// Source: consensus-specs, ssz/simple-serialize.md, "Merkleization".
fn tree(leaves: &[Node]) -> Node {
    let mut layer = leaves.to_vec();
    layer.resize(leaves.len().next_power_of_two(), Node::default());
    while layer.len() > 1 {
        layer = layer.chunks(2).map(|pair| Sha256::digest(pair.concat()).into()).collect();
    }
    layer.into_iter().next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use hearth_types::{
        CommitteeIndex, ForkName, ForkSchedule, ForkVersion, Root, ScheduledFork, UnixMillis,
        unsigned_attestation,
    };

    use super::*;

    fn spec() -> ChainSpec {
        let fork = |name, epoch, version| ScheduledFork {
            name,
            epoch: Epoch::new(epoch),
            version: ForkVersion::new([version, 0, 0, 1]),
        };
        let forks = vec![fork(ForkName::Electra, 0, 5), fork(ForkName::Fulu, 9, 6)];
        let forks = ForkSchedule::new(forks, Epoch::new(20)).unwrap();
        ChainSpec::new(UnixMillis::new(0), Root::new([7; 32]), 12_000, 4, forks).unwrap()
    }

    fn data(source: u64, target: u64, head: u8) -> AttestationData {
        let checkpoint =
            |epoch, root| Checkpoint { epoch: Epoch::new(epoch), root: Root::new([root; 32]) };
        AttestationData {
            slot: Slot::new(target * 4 + 1),
            index: CommitteeIndex::new(0),
            beacon_block_root: Root::new([head; 32]),
            source: checkpoint(source, 2),
            target: checkpoint(target, 3),
        }
    }

    /// Two independent implementations must agree, also across a fork.
    #[test]
    fn signing_roots_match_those_of_the_product() {
        let spec = spec();
        for target in [3, 8, 9, 19] {
            let data = data(target - 1, target, 5);
            let root = SlashableMessage::vote(&spec, &data).unwrap().root;
            assert_eq!(
                &root,
                unsigned_attestation(&spec, &data).unwrap().root.as_bytes(),
                "vote for {target}"
            );
            let header = BlockHeader {
                slot: data.slot,
                proposer_index: ValidatorIndex::new(77),
                parent_root: Root::new([1; 32]),
                state_root: Root::new([2; 32]),
                body_root: Root::new([3; 32]),
            };
            let root = SlashableMessage::block(&spec, &header).unwrap().root;
            assert_eq!(&root, header.signing_root(&spec).unwrap().as_bytes(), "block of {target}");
        }
        assert_eq!(SlashableMessage::vote(&spec, &data(19, 20, 5)), None, "beyond the known forks");
    }

    #[test]
    fn slashable_pairs_match_consensus_specs() {
        for (name, one, other, rule) in [
            ("the same", (5, 6, 1), (5, 6, 1), None),
            ("one after the other", (4, 5, 1), (5, 6, 1), None),
            ("the same source", (4, 5, 1), (4, 6, 1), None),
            ("another head", (5, 6, 1), (5, 6, 2), Some("double vote")),
            ("another source", (5, 6, 1), (4, 6, 1), Some("double vote")),
            ("surrounding", (5, 6, 1), (4, 7, 1), Some("surround vote")),
            ("surrounded", (4, 7, 1), (5, 6, 1), Some("surround vote")),
        ] {
            let mut detector = SlashingDetector::default();
            for (source, target, head) in [one, other] {
                let signed = SlashableMessage::vote(&spec(), &data(source, target, head)).unwrap();
                detector.record(&spec(), ValidatorIndex::new(1), signed);
            }
            assert_eq!(detector.pairs.first().map(|pair| pair.rule), rule, "{name}");
        }
    }
}
