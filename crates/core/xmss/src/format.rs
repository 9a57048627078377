//! The constants of leanXMSS, and the exact input of each of its hashes. If an audit changes the
//! format, this is the file to change, together with [`FORMAT_NAME`] and
//! `hearth_types::IZAR_DRAFTS_DATE`.
//!
//! Source: ethereum/lean-xmss-specs; EIP-8483; ERC-8519. A split's hashes have the encodings of
//! ObolNetwork/tlxmss.

use std::ops::RangeInclusive;

use hearth_types::{RandaoReveal, SigningRoot, ValidatorPubkey, ValidatorSignature, XmssPubkey};

use crate::hash::{join, keccak256};

/// The format's own name, which every signature covers.
pub const FORMAT_NAME: &str = "leanXMSS:160-v1";

/// Levels between a leaf and the root, in both trees.
pub(crate) const HEIGHT: usize = 32;
pub(crate) const CHAINS: usize = 80;
/// The position of a chain's public end. Its secret start has position 0.
pub(crate) const CHAIN_END: u8 = 3;
/// What the digits of every valid signature add up to.
pub(crate) const DIGIT_SUM: u32 = 160;
pub(crate) const NODE_BYTES: usize = 20;
pub(crate) const VRF_NODE_BYTES: usize = RandaoReveal::VRF_ITEM_BYTES;
pub(crate) const SIGNATURE_BYTES: usize = ValidatorSignature::XMSS_BYTES;
const _: () = assert!(SIGNATURE_BYTES == 4 + (1 + CHAINS + HEIGHT) * NODE_BYTES);
const _: () = assert!(RandaoReveal::VRF_BYTES == (1 + HEIGHT) * VRF_NODE_BYTES);
/// How many slots take their secrets from one SHAKE256 stream.
pub(crate) const SLOTS_PER_STREAM: usize = 1024;

/// A registration's key with this start makes the beacon chain read it as a consolidation.
pub(crate) const CONSOLIDATION_PREFIX: [u8; 32] = [0; 32];
/// The sweep thresholds that the beacon chain applies.
pub(crate) const SWEEP_THRESHOLDS_ETH: RangeInclusive<u16> = 32..=8192;
const REGISTRATION_DOMAIN: &[u8] = b"leanXMSS validator registration proof of possession v1";

/// The HMAC messages that turn a keystore's account seed into the seeds of the two trees.
pub(crate) const XMSS_SEED_LABEL: &[u8] = b"leanXMSS key\x01";
pub(crate) const VRF_SEED_LABEL: &[u8] = b"VRF key\x01";
pub(crate) const KEYSTORE_VERSION: u64 = 5;
pub(crate) const KEYSTORE_SCHEME: &str = "leanxmss";
pub(crate) const KEYSTORE_PATH_PREFIX: &str = "m/5326/3600/";
pub(crate) const CACHE_VERSION: u8 = 1;
/// The `interchange_format_version` of a file with used leaves (EIP-8559).
pub const USED_LEAVES_VERSION: &str = "6";

/// What a key signs. For a duty, that's the signing root followed by eight zeros.
pub type Message = [u8; 40];
/// A chain value, a node of the key's tree, or a randomizer.
pub(crate) type Node = [u8; NODE_BYTES];
pub(crate) type VrfNode = [u8; VRF_NODE_BYTES];
pub(crate) type Seed = [u8; 32];
/// Says where in a key a hash is used, so that no two uses share an input.
pub(crate) type Address = [u8; 22];

/// The first field of an [`Address`].
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    ChainStep = 0,
    Leaf = 1,
    Parent = 2,
    ChainStarts = 5,
    Filler = 8,
    Parameter = 9,
    Commitment = 17,
    SearchStart = 18,
    ColumnMask = 19,
    LeafRandomness = 20,
}

#[inline]
pub(crate) fn address(purpose: Purpose, a: u32, b: u32, c: u32) -> Address {
    join([&[0; 9], &[purpose as u8], &a.to_be_bytes(), &b.to_be_bytes(), &c.to_be_bytes()])
}

#[inline]
pub(crate) fn frame() -> [u8; 20] {
    join([&[0x00, 0x12], FORMAT_NAME.as_bytes(), &[0; 3]])
}

/// The first half of a public key, which every hash of that key includes.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) struct Parameter(pub(crate) Node);

/// Splits a public key into its parameter and the root of its tree.
pub(crate) fn parameter_and_root(key: &XmssPubkey) -> (Parameter, Node) {
    let (parameter, root) = key.as_bytes().split_at(NODE_BYTES);
    (Parameter(join([parameter])), join([root]))
}

/// Inputs of Keccak-256, whose first 20 bytes are the result.
impl Parameter {
    /// Advances a chain from `position` to the next one.
    #[inline]
    pub(crate) fn step_input(&self, leaf: u32, chain: u32, position: u8, value: &Node) -> [u8; 62] {
        join([&self.0, &address(Purpose::ChainStep, leaf, chain, position.into()), value])
    }

    #[inline]
    pub(crate) fn leaf_input(&self, leaf: u32, ends: &[Node; CHAINS]) -> [u8; 1642] {
        join([&self.0, &address(Purpose::Leaf, leaf, 0, 0), ends.as_flattened()])
    }

    #[inline]
    pub(crate) fn parent_input(&self, level: u8, index: u32, children: &[Node; 2]) -> [u8; 82] {
        join([&self.0, &address(Purpose::Parent, 0, level.into(), index), children.as_flattened()])
    }

    /// Commits to the randomness of a leaf in a split.
    #[inline]
    pub(crate) fn commitment_input(&self, leaf: u32, randomness: &Node) -> [u8; 62] {
        join([&self.0, &address(Purpose::Commitment, leaf, 0, 0), randomness])
    }

    /// Gives the randomizer that a split's operators try first.
    pub(crate) fn start_input(&self, leaf: u32, randomness: &Node, message: &Message) -> [u8; 102] {
        join([&self.0, &address(Purpose::SearchStart, leaf, 0, 0), randomness, message])
    }
}

const TERM_TAG: &[u8; 32] = b"tlxmss-prf______________________";
const PAIR_TAG: &[u8; 32] = b"tlxmss-mask_____________________";
/// Its SHA-256 starts the message of every split's trial signature.
pub(crate) const TRIAL_LABEL: &[u8] = b"hearth-split-trial";

/// The input of Keccak-256 that gives one term of a split's shared function.
#[inline]
pub(crate) fn term_input(seed: &Seed, address: &Address) -> [u8; 86] {
    join([TERM_TAG, seed, address])
}

/// The input of Keccak-256 that ties two operators' parts to one message and one quorum.
#[inline]
pub(crate) fn pair_input(
    key: &Seed,
    address: &Address,
    message: &Message,
    quorum: u8,
) -> [u8; 130] {
    join([PAIR_TAG, key, address, message, &u32::from(quorum).to_le_bytes()])
}

/// The input of Keccak-256 whose first 20 bytes are a signature's digits.
#[inline]
pub(crate) fn digits_input(
    randomizer: &Node,
    key: &XmssPubkey,
    message: &Message,
    leaf: u32,
) -> [u8; 124] {
    join([randomizer, key.as_bytes(), &frame(), message, &leaf.to_be_bytes()])
}

/// The last leaf of a key with `2^log_lifetime` of them.
pub(crate) fn last_leaf(log_lifetime: u8) -> u32 {
    !u32::MAX.unbounded_shl(log_lifetime.into())
}

// The remaining inputs are for SHAKE256.

/// Gives a key's parameter, followed by the 32 bytes from which a solo signer derives randomizers.
pub(crate) fn parameter_input(seed: &Seed, log_lifetime: u8) -> [u8; 74] {
    let last = last_leaf(log_lifetime).to_be_bytes();
    join([b"leanXMSS", &[0; 8], &last, &address(Purpose::Parameter, 0, 0, 0), seed])
}

#[inline]
pub(crate) fn chain_starts_input(parameter: &Parameter, seed: &Seed, leaf: u32) -> [u8; 74] {
    join([&parameter.0, &address(Purpose::ChainStarts, leaf, 0, 0), seed])
}

/// Gives a node of a small key that covers none of its leaves.
pub(crate) fn filler_input(parameter: &Parameter, seed: &Seed, level: u8, index: u32) -> [u8; 74] {
    join([&parameter.0, &address(Purpose::Filler, 0, level.into(), index), seed])
}

/// Gives the secrets of [`SLOTS_PER_STREAM`] slots in a row.
pub(crate) fn vrf_stream_input(seed: &Seed, stream: u32) -> [u8; 50] {
    join([b"VRF_SECRET", seed, &u64::from(stream).to_le_bytes()])
}

#[inline]
pub(crate) fn vrf_leaf_input(secret: &VrfNode, slot: u32) -> [u8; 56] {
    join([b"VRF_LEAF", secret, &u64::from(slot).to_le_bytes()])
}

#[inline]
pub(crate) fn vrf_parent_input(children: &[VrfNode; 2]) -> [u8; 80] {
    join([children.as_flattened()])
}

/// Gives a node of a small VRF tree that covers none of its slots.
pub(crate) fn vrf_filler_input(seed: &Seed, level: u8, index: u32) -> [u8; 54] {
    join([b"VRF_SURROGATE", seed, &u64::from(index).to_le_bytes(), &[level]])
}

/// The message that a key signs for a duty.
pub(crate) fn duty_message(root: SigningRoot) -> Message {
    join([root.as_bytes(), &[0; 8]])
}

/// The message that a key signs to register. It covers neither the VRF root nor the sweep
/// threshold.
pub(crate) fn registration_message(
    chain_id: u64,
    validator: &ValidatorPubkey,
    key: &XmssPubkey,
) -> Message {
    let domain = keccak256(REGISTRATION_DOMAIN);
    let input: [u8; 152] =
        join([&domain, &[0; 24], &chain_id.to_be_bytes(), validator.as_bytes(), key.as_bytes()]);
    join([&keccak256(&input), &[0; 8]])
}
