//! A split's public facts. Each share has the SHA-256 of the description's exact bytes, so a
//! description never changes: any correction is a new split.

use std::collections::BTreeSet;

use hearth_types::{IzarDuty, IzarFork, Root, SigningRoot, ValidatorIndex, ValidatorPubkey};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::SplitError;
use super::committee::Committee;
use super::schedule::{LeafDuty, Lifetime};
use super::table_tree::Frame;
use crate::files::{LeafRange, UsedLeaves};
use crate::format::{FORMAT_NAME, HEIGHT, Message, Node, TRIAL_LABEL, duty_message};
use crate::hash::join;
use crate::registration::KeyRecord;
use crate::tree::ancestor;

/// Maximum size of a description, which usually has about 3 kB.
pub const MAX_DESCRIPTION_BYTES: usize = 64 << 10;

/// Whom a split is for. Its seeds don't depend on the key, so it only ever serves one validator.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct SplitContext {
    pub chain_id: u64,
    pub genesis_validators_root: Root,
    pub validator_index: ValidatorIndex,
    /// The validator's BLS key, under which its signing history continues.
    pub validator: ValidatorPubkey,
    /// The identity of each operator's node, in the order of their indices.
    pub operators: Vec<String>,
    pub threshold: u8,
}

impl SplitContext {
    /// Checks the operators and the threshold, so that no leaves are reserved in vain.
    pub fn check(&self) -> Result<(), SplitError> {
        self.committee().map(drop)
    }

    pub(super) fn committee(&self) -> Result<Committee, SplitError> {
        if BTreeSet::from_iter(&self.operators).len() != self.operators.len() {
            return Err(SplitError::Committee);
        }
        Committee::new(self.operators.len(), self.threshold)
    }
}

/// What a split can sign. Nothing here names a leaf, so no caller can choose one.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Signable {
    Duty(LeafDuty, SigningRoot),
    /// Shows that a quorum can sign. Its message is the same for every split, so repeating it can't
    /// open its leaf twice.
    Trial,
}

impl Signable {
    pub fn of(duty: &IzarDuty, izar: IzarFork, genesis_validators_root: Root) -> Self {
        Self::Duty(duty.into(), duty.signing_root(izar, genesis_validators_root))
    }
}

/// The description's JSON.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Fields {
    pub(super) format: String,
    pub(super) context: SplitContext,
    pub(super) record: KeyRecord,
    pub(super) vrf_log_lifetime: u8,
    pub(super) first_leaf: u32,
    pub(super) lifetime: Lifetime,
    /// Everything that the dealer knew to be used. That's how it reaches new operators.
    pub(super) used_before: UsedLeaves,
    /// Hex, in the order of [`outside_positions`].
    pub(super) outside_nodes: Vec<String>,
    pub(super) table_sha256: Root,
    /// Lets a signer check its stored copy of the commitments without the table.
    pub(super) commitments_sha256: Root,
    /// The hash of each operator's seeds. Anyone can encrypt a share, so this is what shows that
    /// it's the dealer's.
    pub(super) seeds_sha256: Vec<Root>,
    /// A small test key has no cache.
    pub(super) vrf_cache_sha256: Option<Root>,
}

/// A valid description. It may still be for another validator or cluster, so compare
/// [`Self::context`] and [`Self::record`] with the chain.
#[derive(Clone, Debug)]
pub struct Description {
    pub(super) fields: Fields,
    pub(super) committee: Committee,
    pub(super) frame: Frame,
    pub(super) sha256: Root,
}

impl Description {
    pub fn parse(bytes: &[u8]) -> Result<Self, SplitError> {
        if bytes.len() > MAX_DESCRIPTION_BYTES {
            return Err(SplitError::Description);
        }
        let fields: Fields = serde_json::from_slice(bytes).map_err(|_| SplitError::Description)?;
        if fields.format != FORMAT_NAME {
            return Err(SplitError::Description);
        }

        let committee = fields.context.committee()?;
        let last = fields.first_leaf.checked_add(fields.lifetime.leaves()? - 1);
        let leaves = last.and_then(|last| LeafRange::new(fields.first_leaf, last));
        let leaves = leaves.filter(|leaves| !fields.used_before.overlaps(*leaves));
        let leaves = leaves.ok_or(SplitError::Description)?;

        let positions = outside_positions(leaves);
        let nodes: Result<Vec<Node>, _> =
            fields.outside_nodes.iter().map(hex::decode_to_array).collect();
        let outside = match nodes {
            Ok(nodes) if nodes.len() == positions.len() => {
                positions.into_iter().zip(nodes).collect()
            }
            _ => return Err(SplitError::Description),
        };
        let frame = Frame { key: fields.record.key, leaves, outside };
        Ok(Self { fields, committee, frame, sha256: sha256(bytes) })
    }

    /// Names the split. All operators must confirm that they have the same one.
    pub const fn sha256(&self) -> Root {
        self.sha256
    }

    pub const fn context(&self) -> &SplitContext {
        &self.fields.context
    }

    pub const fn record(&self) -> KeyRecord {
        self.fields.record
    }

    /// A small test key has no cache.
    pub const fn vrf_cache_sha256(&self) -> Option<Root> {
        self.fields.vrf_cache_sha256
    }

    pub const fn lifetime(&self) -> Lifetime {
        self.fields.lifetime
    }

    pub const fn leaves(&self) -> LeafRange {
        self.frame.leaves
    }

    /// This split's leaves, and all that were used before it.
    pub fn used_leaves(&self) -> UsedLeaves {
        let mut used = self.fields.used_before.clone();
        used.add([self.leaves()]);
        used
    }

    /// Returns the leaf and the message that signing this would use.
    pub fn assign(&self, signable: Signable) -> Result<(u32, Message), SplitError> {
        match signable {
            Signable::Duty(duty, root) => {
                let position = self.fields.lifetime.position(duty).ok_or(SplitError::NoLeaf)?;
                Ok((self.leaves().first() + position, duty_message(root)))
            }
            Signable::Trial => {
                Ok((self.leaves().last(), join([sha256(TRIAL_LABEL).as_bytes(), &[0xff; 8]])))
            }
        }
    }
}

/// The level and index of each node that completes the tree around a range of leaves.
pub(super) fn outside_positions(leaves: LeafRange) -> Vec<(u8, u32)> {
    let mut positions = Vec::new();
    for level in 0..HEIGHT as u8 {
        let (first, last) = (ancestor(leaves.first(), level), ancestor(leaves.last(), level));
        if !first.is_multiple_of(2) {
            positions.push((level, first - 1));
        }
        if last.is_multiple_of(2) {
            positions.push((level, last + 1));
        }
    }
    positions
}

pub(super) fn sha256(bytes: &[u8]) -> Root {
    Root::new(Sha256::digest(bytes).into())
}
