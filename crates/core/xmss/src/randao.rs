//! RANDAO proofs, which replace the BLS signature in a block's `randao_reveal`.

use std::sync::Arc;

use hearth_types::{RandaoReveal, Slot, VrfRoot};

use crate::format::{VRF_NODE_BYTES, VrfNode, vrf_leaf_input};
use crate::hash::{Function, join};
use crate::tree::{Path, TreeHasher as _, VrfHasher};

/// A slot's secret, and its path in the validator's VRF tree. It may not be valid.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RandaoProof {
    pub(crate) secret: VrfNode,
    pub(crate) path: Box<Path<VRF_NODE_BYTES>>,
}

impl RandaoProof {
    /// Reads the 33 items of 40 bytes. `None` if the length is wrong.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let ([secret, path @ ..], []) = bytes.as_chunks() else { return None };
        Some(Self { secret: *secret, path: Box::new(path.try_into().ok()?) })
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        [&self.secret, self.path.as_flattened()].concat()
    }

    /// Whether this is the reveal that `root` commits to for `slot`.
    pub fn verify(&self, root: &VrfRoot, slot: Slot) -> bool {
        let Ok(slot) = u32::try_from(slot.get()) else { return false };
        let node = Function::Shake.hash(&vrf_leaf_input(&self.secret, slot));
        VrfHasher.climb(slot, node, &self.path) == *root.as_bytes()
    }
}

impl From<RandaoProof> for RandaoReveal {
    fn from(proof: RandaoProof) -> Self {
        Self::Vrf(Arc::new(join([&proof.secret, proof.path.as_flattened()])))
    }
}
