//! The messages with which a proposer asks block builders for bids, from Gloas on.
//!
//! The proposer authenticates itself to each builder by signing that builder's host and the slot.
//!
//! Source: obol-gloas.md 1.2; builder-specs, gloas/validator.md.

use serde::{Deserialize, Serialize};
use ssz_derive::{Decode, Encode};
use tree_hash::{merkle_root, mix_in_length};
use tree_hash_derive::TreeHash;

use crate::{Gwei, Root, SignatureBytes, Slot, ValidatorPubkey};

/// The most builders that one request for a block may list.
pub const MAX_BUILDERS: usize = 64;
/// The maximum length of [`BuilderRequestAuth::data`], in 32-byte chunks.
const DATA_CHUNKS: usize = 128;

/// Address of a builder.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Builder {
    /// The URL at which the beacon node asks this builder for bids.
    pub url: String,
    /// The host of that URL, in lowercase ASCII. The proposer signs it, so that no other builder
    /// accepts the request.
    pub host: String,
}

impl Builder {
    /// Builds the unsigned message that authenticates a proposer to this builder in `slot`.
    pub fn request(&self, slot: Slot) -> BuilderRequestAuth {
        BuilderRequestAuth { data: self.host.as_bytes().to_vec(), slot }
    }
}

/// The message that a proposer signs to authenticate itself to one builder for one slot.
#[derive(Clone, Debug, Decode, Encode, Eq, PartialEq, Serialize, Deserialize)]
pub struct BuilderRequestAuth {
    /// Host of the builder.
    #[serde(with = "hex_bytes")]
    pub data: Vec<u8>,
    /// Slot of the proposal.
    pub slot: Slot,
}

impl BuilderRequestAuth {
    /// Replaces `data` with its hash-tree-root. Returns `None` if `data` exceeds its maximum
    /// length.
    pub fn reduced(&self) -> Option<BuilderAuth> {
        let root = || mix_in_length(&merkle_root(&self.data, DATA_CHUNKS), self.data.len());
        (self.data.len() <= 32 * DATA_CHUNKS)
            .then(|| BuilderAuth { data_root: Root::new(root().0), slot: self.slot })
    }
}

/// A [`BuilderRequestAuth`] whose `data` is replaced by its root. Both have the same
/// hash-tree-root, and so the same signature.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, TreeHash, Serialize, Deserialize)]
pub struct BuilderAuth {
    /// Hash-tree-root of the builder's host.
    pub data_root: Root,
    /// Slot of the proposal.
    pub slot: Slot,
}

impl BuilderAuth {
    /// An ID for the builder: the first 8 bytes of `data_root`. Unlike a position in a list, it
    /// doesn't depend on the order in which each operator has listed its builders.
    pub fn builder(&self) -> u64 {
        self.data_root.as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes)
    }
}

/// Request with its signature.
#[derive(Clone, Debug, Decode, Encode, Eq, PartialEq, Serialize, Deserialize)]
pub struct SignedBuilderRequestAuth {
    /// The request.
    pub message: BuilderRequestAuth,
    /// Signature of the proposer.
    pub signature: SignatureBytes,
}

/// The terms on which a proposer accepts bids from one builder for one slot.
#[derive(Clone, Debug, Decode, Encode, Eq, PartialEq, Serialize, Deserialize)]
pub struct BuilderPreferences {
    /// The proposer.
    pub proposer_pubkey: ValidatorPubkey,
    /// URL of the builder, in UTF-8.
    #[serde(with = "text_bytes")]
    pub url: Vec<u8>,
    /// The signed request.
    pub auth: SignedBuilderRequestAuth,
    /// The largest part of a bid that may be a mere promise to pay, which the chain doesn't
    /// enforce.
    pub max_execution_payment: Gwei,
}

/// Serializes bytes as a hex string with a `0x` prefix.
mod hex_bytes {
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("0x{}", hex::encode(bytes)))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<u8>, D::Error> {
        let text = String::deserialize(deserializer)?;
        hex::decode(text).map_err(D::Error::custom)
    }
}

/// Serializes UTF-8 bytes as a string.
mod text_bytes {
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&String::from_utf8_lossy(bytes))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<u8>, D::Error> {
        String::deserialize(deserializer).map(String::into_bytes)
    }
}
