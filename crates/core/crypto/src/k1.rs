//! Node keys, the secp256k1 keys that identify operators' nodes to each other. Also has recoverable
//! signatures and Ethereum addresses.
//!
//! Digests are signed directly, without a prefix or another hash.
//! Source: obol-cluster.md 5.3, 8.3; obol-p2p.md 1.2.

use std::fmt;

use hearth_types::ExecutionAddress;
pub use hearth_types::typed::checksum_address;
use k256::ecdsa::signature::hazmat::PrehashVerifier as _;
use k256::ecdsa::{Signature, SigningKey, VerifyingKey};
use rand::CryptoRng;
use secp256k1::Message;
use secp256k1::ecdsa::{RecoverableSignature, RecoveryId};
use sha3::{Digest as _, Keccak256};
use thiserror::Error;
use zeroize::Zeroizing;

/// Secret key of a node. It is zeroed when dropped, has no `Clone`, and its `Debug` shows nothing.
pub struct NodeKey(SigningKey);

/// Reason why a text or number is not a node key.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum InvalidNodeKey {
    /// The text does not have 64 hex digits.
    #[error("a node key must be 64 hex digits")]
    Hex,
    /// The number is zero or not below the order of the curve.
    #[error("not a secp256k1 secret key: zero, or not below the order of the curve")]
    OutOfRange,
}

impl NodeKey {
    /// Generates a uniformly random key.
    pub fn generate(rng: &mut impl CryptoRng) -> Self {
        loop {
            let mut bytes = Zeroizing::new([0; 32]);
            rng.fill_bytes(bytes.as_mut_slice());
            // Almost every 256-bit number is below the order.
            if let Ok(key) = Self::from_bytes(&bytes) {
                return key;
            }
        }
    }

    /// Decodes 32 bytes, big-endian.
    pub fn from_bytes(bytes: &[u8; 32]) -> Result<Self, InvalidNodeKey> {
        SigningKey::from_bytes(bytes.into()).map(Self).map_err(|_| InvalidNodeKey::OutOfRange)
    }

    /// Decodes a key file: 64 hex digits in upper or lower case, without `0x`. Surrounding white
    /// space is ignored.
    pub fn from_hex(text: &str) -> Result<Self, InvalidNodeKey> {
        let digits = text.trim();
        if !hex::check_raw(digits) {
            return Err(InvalidNodeKey::Hex);
        }

        let mut bytes = Zeroizing::new([0; 32]);
        hex::decode_to_slice(digits, bytes.as_mut_slice()).map_err(|_| InvalidNodeKey::Hex)?;
        Self::from_bytes(&bytes)
    }

    /// Content of a key file: 64 lower-case hex digits.
    pub fn to_hex(&self) -> Zeroizing<String> {
        Zeroizing::new(hex::encode(self.to_bytes().as_slice()))
    }

    /// Encodes the key as 32 bytes, big-endian.
    pub fn to_bytes(&self) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(self.0.to_bytes().into())
    }

    /// Public key of this node key.
    pub fn public(&self) -> NodePublicKey {
        NodePublicKey(*self.0.verifying_key())
    }

    /// Signs a digest as `r ‖ s ‖ v`, with low `s` and a `v` of 0 or 1. Deterministic (RFC 6979,
    /// SHA-256).
    pub fn sign(&self, digest: &[u8; 32]) -> [u8; 65] {
        let (signature, recovery) = self.0.sign_prehash_recoverable(digest);
        let mut bytes = [0; 65];
        let (rs, v) = bytes.split_at_mut(64);
        rs.copy_from_slice(&signature.to_bytes());
        // The recovery id is only above 1 if the nonce's x coordinate exceeds the order, which has
        // a probability of 2^-127.
        v.fill(recovery.to_byte());
        bytes
    }

    /// Signs a digest and returns DER, like libp2p keys. Deterministic, with low `s`.
    pub fn sign_der(&self, digest: &[u8; 32]) -> Vec<u8> {
        let (signature, _) = self.0.sign_prehash_recoverable(digest);
        signature.to_der().as_bytes().to_vec()
    }
}

impl fmt::Debug for NodeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NodeKey(..)")
    }
}

/// Public key of a node. Ordered and hashed by its compressed bytes.
#[derive(Clone, Copy, Eq, PartialEq)]
pub struct NodePublicKey(VerifyingKey);

/// The bytes are not the compressed form of a point of the curve.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("not a compressed secp256k1 public key")]
pub struct InvalidNodePublicKey;

impl NodePublicKey {
    /// Decodes a compressed point.
    pub fn from_bytes(bytes: &[u8; 33]) -> Result<Self, InvalidNodePublicKey> {
        // Only accept the tags 2 and 3. `k256` also accepts a form without the sign of y, which
        // would give a key two encodings.
        match bytes {
            [2 | 3, ..] => {
                VerifyingKey::from_sec1_bytes(bytes).map(Self).map_err(|_| InvalidNodePublicKey)
            }
            _ => Err(InvalidNodePublicKey),
        }
    }

    /// Compressed point: 2 or 3, then x.
    pub fn to_bytes(&self) -> [u8; 33] {
        let mut bytes = [0; 33];
        bytes
            .iter_mut()
            .zip(self.0.to_sec1_point(true).as_bytes())
            .for_each(|(to, from)| *to = *from);
        bytes
    }

    /// Uncompressed point: 4, then x and y.
    pub fn to_uncompressed(&self) -> [u8; 65] {
        let mut bytes = [0; 65];
        bytes
            .iter_mut()
            .zip(self.0.to_sec1_point(false).as_bytes())
            .for_each(|(to, from)| *to = *from);
        bytes
    }
}

impl std::hash::Hash for NodePublicKey {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.to_bytes().hash(state);
    }
}

impl Ord for NodePublicKey {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.to_bytes().cmp(&other.to_bytes())
    }
}

impl PartialOrd for NodePublicKey {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Debug for NodePublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "NodePublicKey(0x{})", hex::encode(self.to_bytes()))
    }
}

/// Reason why a signature does not lead to a key.
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum InvalidNodeSignature {
    /// The signature does not have 65 bytes.
    #[error("a signature must be 65 bytes, not {0}")]
    Length(usize),
    /// The last byte is not 0, 1, 27 or 28.
    #[error("{0} is not a recovery identifier")]
    RecoveryId(u8),
    /// `r` or `s` is zero or not below the order, or there is no key for them.
    #[error("no public key can be recovered from this signature")]
    NoKey,
}

/// Recovers the key that signed `digest`. The caller must compare it with the expected key.
///
/// Accepts both the low and the high value of `s`, like all verifiers with recovery. So signatures
/// are malleable, and must not be used as unique identifiers.
pub fn recover(digest: &[u8; 32], signature: &[u8]) -> Result<NodePublicKey, InvalidNodeSignature> {
    let (rs, v) = match signature.split_last_chunk::<1>() {
        Some((rs, [v])) if rs.len() == 64 => (rs, *v),
        _ => return Err(InvalidNodeSignature::Length(signature.len())),
    };
    let recovery = match v {
        0 | 27 => RecoveryId::Zero,
        1 | 28 => RecoveryId::One,
        _ => return Err(InvalidNodeSignature::RecoveryId(v)),
    };

    // Every consensus message needs a recovery, and libsecp256k1 takes two thirds of the time that
    // `k256` does. It's never given a secret key.
    let key = RecoverableSignature::from_compact(rs, recovery)
        .and_then(|signature| signature.recover_ecdsa(Message::from_digest(*digest)))
        .map_err(|_| InvalidNodeSignature::NoKey)?;
    VerifyingKey::from_sec1_bytes(&key.serialize_uncompressed())
        .map(NodePublicKey)
        .map_err(|_| InvalidNodeSignature::NoKey)
}

/// Whether `key` signed `digest`. The signature is `r ‖ s`. Both values of `s` are accepted.
pub fn verify_compact(key: &NodePublicKey, digest: &[u8; 32], rs: &[u8; 64]) -> bool {
    Signature::from_slice(rs)
        .is_ok_and(|signature| key.0.verify_prehash(digest, &signature.normalize_s()).is_ok())
}

/// Whether `key` signed `digest`. The signature is in DER. Both values of `s` are accepted.
pub fn verify_der(key: &NodePublicKey, digest: &[u8; 32], der: &[u8]) -> bool {
    Signature::from_der(der)
        .is_ok_and(|signature| key.0.verify_prehash(digest, &signature.normalize_s()).is_ok())
}

/// Keccak-256 as used by Ethereum, which differs from SHA-3.
pub fn keccak256(bytes: &[u8]) -> [u8; 32] {
    Keccak256::digest(bytes).into()
}

/// Ethereum address of a key: the last 20 bytes of the hash of its coordinates.
pub fn ethereum_address(key: &NodePublicKey) -> ExecutionAddress {
    let uncompressed = key.to_uncompressed();
    // Skip the tag byte that precedes the coordinates.
    let hash = keccak256(uncompressed.get(1..).unwrap_or_default());

    let mut address = [0; 20];
    address.iter_mut().rev().zip(hash.iter().rev()).for_each(|(to, from)| *to = *from);
    ExecutionAddress::new(address)
}
