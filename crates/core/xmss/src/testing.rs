//! Small keys for any chain, which sign any message with their seed.
//!
//! These keys are for tests only. They come from a number that anyone can guess, and nothing stops
//! them from opening a leaf twice.

mod split;

use hearth_types::{Slot, VrfRoot, XmssPubkey};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

pub use self::split::{TestSplit, context, read_leaf};
use crate::cache::{header, subtree, upper_levels};
use crate::format::{HEIGHT, VRF_SEED_LABEL, XMSS_SEED_LABEL};
use crate::hash::join;
use crate::secrets::{TreeSeed, expand};
use crate::small_key::entry;
pub use crate::small_key::{key_tree, sign, vrf_tree};
use crate::tree::ancestor;
use crate::{
    KeyTree, LeafRange, Message, RandaoProof, Registration, SmallKey, VrfSeed, VrfTree, XmssSeed,
    XmssSignature,
};

/// The password of every [`TestKey::keystore_json`].
pub const PASSWORD: &str = "test password";

/// Tests may also make one for a public network.
pub type TestKey = SmallKey;

impl TestKey {
    /// A key with 16 leaves and 1,024 slots, which takes about a millisecond.
    pub fn new(seed: u64, chain_id: u64) -> Self {
        Self::with_size(Sha256::digest(seed.to_be_bytes()).into(), chain_id, 4, 10)
    }

    /// A key with `2^xmss_log_lifetime` leaves and `2^vrf_log_lifetime` slots.
    pub fn with_size(
        account_seed: [u8; 32],
        chain_id: u64,
        xmss_log_lifetime: u8,
        vrf_log_lifetime: u8,
    ) -> Self {
        Self::build(account_seed, chain_id, xmss_log_lifetime, vrf_log_lifetime)
    }

    /// A key of the full size, whose caches are real only under `leaves` and the first slots. Also
    /// returns its cache and its VRF cache.
    pub fn full_size(
        account_seed: [u8; 32],
        chain_id: u64,
        leaves: LeafRange,
    ) -> (Self, [Vec<u8>; 2]) {
        let full = HEIGHT as u8;
        let seed = XmssSeed::new(&expand(&account_seed, XMSS_SEED_LABEL), full).expect("it fits");
        let (cache, root) = partial_cache(&seed, 13, leaves.first(), leaves.last());
        let key = XmssPubkey::new(join([&seed.parameter.0, &root]));
        let tree = KeyTree::load(seed, key, Some(&cache)).expect("the cache gave the root");

        let seed = VrfSeed::new(&expand(&account_seed, VRF_SEED_LABEL), full).expect("it fits");
        let (vrf_cache, root) = partial_cache(&seed, 16, 0, 0);
        let vrf = VrfTree::load(seed, VrfRoot::new(root), Some(&vrf_cache));
        let vrf = vrf.expect("the cache gave the root");
        (Self { account_seed, chain_id, tree, vrf }, [cache, vrf_cache])
    }

    /// The text of a keystore with [`PASSWORD`].
    pub fn keystore_json(&self) -> String {
        self.keystore_with(PASSWORD)
    }

    pub fn sign(&self, leaf: u32, message: &Message) -> XmssSignature {
        sign(&self.tree, leaf, message)
    }

    pub fn randao_proof(&self, slot: Slot) -> RandaoProof {
        self.vrf.prove(slot).expect("the tree has this slot")
    }
}

/// The `.xmsscache` file of a small key, with the nodes of `level`.
pub fn cache(tree: &KeyTree, level: u8) -> Vec<u8> {
    let log_lifetime = tree.seed.log_lifetime();
    let indices = 0..1 << log_lifetime.saturating_sub(level);
    let nodes = indices.flat_map(|index| tree.upper.node(level, index).expect("the key is small"));
    header(level, log_lifetime).into_iter().chain(nodes).collect()
}

/// Returns a full tree's cache with made-up nodes except above these leaves, and its root.
fn partial_cache<const N: usize>(
    seed: &impl TreeSeed<N>,
    level: u8,
    first: u32,
    last: u32,
) -> (Vec<u8>, [u8; N]) {
    let mut cache = header(level, HEIGHT as u8).to_vec();
    for index in 0..=ancestor(u32::MAX, level) {
        if (ancestor(first, level)..=ancestor(last, level)).contains(&index) {
            let top = subtree(seed, level, index << level).node(level, index);
            cache.extend(top.expect("a subtree has its top"));
        } else {
            cache.extend(index.to_le_bytes().into_iter().cycle().take(N));
        }
    }
    let root = upper_levels(seed, Some(&cache)).ok().and_then(|levels| levels.root());
    (cache, root.expect("the cache is well-formed"))
}

/// The text of a registration file with these entries. It marks none of them as a test key.
pub fn registration_file(chain_id: u64, registrations: &[Registration]) -> String {
    Value::from_iter(registrations.iter().map(|call| entry(chain_id, call))).to_string()
}
