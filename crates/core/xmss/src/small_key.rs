//! Small keys for simulated chains, and the files that the official tool would write for them.
//!
//! Invariant: without the feature `testing`, no key is made for a public network, and a key only
//! signs its registration.

// Only the feature `testing` exports the functions that take any seed.
#![cfg_attr(not(feature = "testing"), allow(unreachable_pub))]

use aes::Aes256;
use ctr::Ctr128BE;
use ctr::cipher::{KeyIvInit as _, StreamCipher as _};
use hearth_types::{Root, ValidatorPubkey, VrfRoot, XmssPubkey};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::cache::upper_levels;
use crate::files::is_public;
use crate::format::{
    HEIGHT, KEYSTORE_SCHEME, KEYSTORE_VERSION, NODE_BYTES, VRF_SEED_LABEL, XMSS_SEED_LABEL, frame,
    last_leaf, parameter_input, registration_message,
};
use crate::hash::{Function, join};
use crate::secrets::{TreeSeed as _, expand};
use crate::{
    KeyRecord, KeyTree, KeystoreInfo, Message, Registration, SweepThreshold, USED_LEAVES_VERSION,
    UsedLeaves, VrfSeed, VrfTree, XmssSeed, XmssSignature, randomizer,
};

/// A tree of this height takes a few seconds, and needs no cache.
const MAX_LOG_LIFETIME: u8 = 16;

/// A whole key, with both of its trees.
pub struct SmallKey {
    pub(crate) account_seed: [u8; 32],
    pub(crate) chain_id: u64,
    pub tree: KeyTree,
    pub vrf: VrfTree,
}

impl SmallKey {
    /// A key with `2^xmss_log_lifetime` leaves and `2^vrf_log_lifetime` slots. `None` on a public
    /// network, or if either exponent is above 16.
    pub fn for_private_chain(
        account_seed: [u8; 32],
        chain_id: u64,
        xmss_log_lifetime: u8,
        vrf_log_lifetime: u8,
    ) -> Option<Self> {
        if is_public(chain_id) || xmss_log_lifetime.max(vrf_log_lifetime) > MAX_LOG_LIFETIME {
            return None;
        }
        Some(Self::build(account_seed, chain_id, xmss_log_lifetime, vrf_log_lifetime))
    }

    pub(crate) fn build(
        account_seed: [u8; 32],
        chain_id: u64,
        xmss_log_lifetime: u8,
        vrf_log_lifetime: u8,
    ) -> Self {
        let tree = key_tree(&expand(&account_seed, XMSS_SEED_LABEL), xmss_log_lifetime);
        let vrf = vrf_tree(&expand(&account_seed, VRF_SEED_LABEL), vrf_log_lifetime);
        Self { account_seed, chain_id, tree, vrf }
    }

    pub const fn record(&self) -> KeyRecord {
        KeyRecord { key: self.tree.key, vrf_root: self.vrf.root }
    }

    /// The keystore's public fields. On a public network, they claim that the key has its full
    /// size, so that tests can register it there. Such a keystore doesn't open.
    pub fn info(&self) -> KeystoreInfo {
        let claimed = |real| if is_public(self.chain_id) { HEIGHT as u8 } else { real };
        KeystoreInfo {
            record: self.record(),
            chain_id: self.chain_id,
            xmss_log_lifetime: claimed(self.tree.seed.log_lifetime()),
            vrf_log_lifetime: claimed(self.vrf.seed.log_lifetime()),
        }
    }

    /// The text of a keystore with this password, and a key derivation that protects nothing.
    pub fn keystore_with(&self, password: &str) -> String {
        let info = self.info();
        let salt = [1; 32];
        let iv = [2; 16];
        let rounds = 16;
        let mut derived = [0; 64];
        pbkdf2::pbkdf2_hmac::<Sha256>(password.as_bytes(), &salt, rounds, &mut derived);
        let (cipher_key, checksum_key) = derived.split_at(32);

        let mut secret = self.account_seed;
        Ctr128BE::<Aes256>::new_from_slices(cipher_key, &iv)
            .expect("the key and the initialization vector have the right lengths")
            .apply_keystream(&mut secret);
        let checksum =
            Sha256::digest([checksum_key, &iv, &secret, &info.checksum_input()].concat());

        let module = |function: &str, params: Value, message: &[u8]| {
            let message = hex::encode(message);
            json!({ "function": function, "params": params, "message": message })
        };
        let kdf =
            json!({ "dklen": 64, "c": rounds, "prf": "hmac-sha256", "salt": hex::encode(salt) });
        let keystore = json!({
            "crypto": {
                "kdf": module("pbkdf2", kdf, &[]),
                "checksum": module("sha256", json!({}), &checksum),
                "cipher": module("aes-256-ctr", json!({ "iv": hex::encode(iv) }), &secret),
            },
            "scheme": KEYSTORE_SCHEME,
            "chain_id": info.chain_id,
            "role": 0,
            "xmss_log_lifetime": info.xmss_log_lifetime,
            "vrf_log_lifetime": info.vrf_log_lifetime,
            "pubkey": hex::encode(info.record.key.as_bytes()),
            "vrf_root": hex::encode(info.record.vrf_root.as_bytes()),
            "path": "",
            "uuid": "00000000-0000-4000-8000-000000000000",
            "version": KEYSTORE_VERSION,
        });
        keystore.to_string()
    }

    /// The text of the `signing_protection-*.json` that goes with the keystore.
    pub fn used_leaves_json(&self, genesis_validators_root: Root, used: &UsedLeaves) -> String {
        let metadata = json!({
            "interchange_format_version": USED_LEAVES_VERSION,
            "genesis_validators_root": genesis_validators_root,
        });
        let entry = json!({
            "pubkey": self.tree.key,
            "used_leaf_ranges": used,
            "signed_blocks": [],
            "signed_attestations": [],
        });
        json!({ "metadata": metadata, "data": [entry] }).to_string()
    }

    /// A registration that keeps the validator's maximum balance. It's signed with leaf 0.
    pub fn registration(&self, validator: ValidatorPubkey) -> Registration {
        let message = registration_message(self.chain_id, &validator, &self.tree.key);
        Registration {
            validator,
            record: self.record(),
            sweep_threshold: SweepThreshold(0),
            signature: sign(&self.tree, 0, &message),
        }
    }

    /// The text of a registration file for this key alone.
    pub fn registration_json(&self, validator: ValidatorPubkey) -> String {
        let mut entry = entry(self.chain_id, &self.registration(validator));
        if let Some(entry) = entry.as_object_mut()
            && !is_public(self.chain_id)
        {
            let last = last_leaf(self.tree.seed.log_lifetime());
            entry.insert("pruned_range".to_owned(), json!({ "first": 0, "last": last }));
        }
        json!([entry]).to_string()
    }
}

/// Builds the tree of a small key from its own seed, rather than an account seed.
pub fn key_tree(seed: &[u8; 32], log_lifetime: u8) -> KeyTree {
    let seed = XmssSeed::new(seed, log_lifetime).expect("the key is small");
    let upper = upper_levels(&seed, None).expect("the key is small");
    let root = upper.root().expect("the levels reach the root");
    KeyTree { key: XmssPubkey::new(join([&seed.parameter.0, &root])), seed, upper }
}

/// Builds a small VRF tree from its own seed, rather than an account seed.
pub fn vrf_tree(seed: &[u8; 32], log_lifetime: u8) -> VrfTree {
    let seed = VrfSeed::new(seed, log_lifetime).expect("the tree is small");
    let upper = upper_levels(&seed, None).expect("the tree is small");
    VrfTree { root: VrfRoot::new(upper.root().expect("the levels reach the root")), seed, upper }
}

/// Signs as a solo validator client does, and gives the official library's signature.
pub fn sign(tree: &KeyTree, leaf: u32, message: &Message) -> XmssSignature {
    let seed = &tree.seed;
    let derived: [u8; 52] = Function::Shake.hash(&parameter_input(&seed.seed, seed.log_lifetime()));
    let (parameter, prf_key) = derived.split_at(NODE_BYTES);
    let input: [u8; 116] = join([prf_key, parameter, &frame(), message, &leaf.to_be_bytes()]);
    let (randomizer, digits) =
        randomizer::search(&Function::Keccak.hash(&input), &tree.key, message, leaf)
            .expect("one try in 84,000 succeeds");

    let mut positions = Vec::new();
    let ends = seed.walk_chains(leaf, 1, |_, values| positions.extend_from_slice(values));
    positions.extend(ends);
    let values = std::array::from_fn(|chain| {
        let opened = digits.get(chain).and_then(|digit| positions.get(usize::from(*digit)));
        *opened.and_then(|values| values.get(chain)).expect("each chain has each position")
    });

    let path = tree.path(leaf).expect("the key has this leaf");
    XmssSignature::assemble(leaf, &randomizer, &values, &path)
}

pub(crate) fn entry(chain_id: u64, call: &Registration) -> Value {
    json!({
        "role": "validator",
        "bls_pubkey": call.validator,
        "xmss_pubkey": call.record.key,
        "vrf_root": call.record.vrf_root,
        "sweep_threshold": call.sweep_threshold,
        "pq_data": hex::encode_prefixed(call.record.to_bytes()),
        "signature": hex::encode_prefixed(call.signature.as_bytes()),
        "calldata": hex::encode_prefixed(call.encode()),
        "chain_id": chain_id,
        "network_name": "test",
        "deposit_cli_version": "2.0.0",
    })
}

#[cfg(test)]
mod tests {
    use hearth_types::Network;

    use super::*;

    #[test]
    fn key_is_small_and_never_for_a_public_network() {
        let create = |chain_id, log| SmallKey::for_private_chain([1; 32], chain_id, log, 2);
        assert_eq!(create(12345, 2).unwrap().info().xmss_log_lifetime, 2);
        assert!(create(12345, 17).is_none());
        assert!(Network::public().all(|network| create(network.chain_id, 2).is_none()));
    }
}
