//! What a validator's key produces in any fork: a signature, and a block's RANDAO reveal. The forms
//! of Izar follow drafts.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tree_hash::{TreeHash as _, merkle_root};

use crate::bytes::{Root, SignatureBytes, abbreviate, decode_prefixed_hex};

/// A validator's signature of a duty. It may not be valid.
#[derive(Clone, Eq, PartialEq)]
pub enum ValidatorSignature {
    Bls(SignatureBytes),
    /// From Izar on.
    Xmss(Arc<[u8; ValidatorSignature::XMSS_BYTES]>),
}

impl ValidatorSignature {
    pub const XMSS_BYTES: usize = 2_264;

    /// The one-time key that a leanXMSS signature opens.
    pub fn leaf(&self) -> Option<u32> {
        let Self::Xmss(bytes) = self else { return None };
        bytes.first_chunk().copied().map(u32::from_be_bytes)
    }
}

/// A proposer's contribution to the chain's randomness. It may not be valid.
#[derive(Clone, Eq, PartialEq)]
pub enum RandaoReveal {
    /// A signature of the epoch.
    Bls(SignatureBytes),
    /// From Izar on: the slot's secret, and its path in the validator's VRF tree.
    Vrf(Arc<[u8; RandaoReveal::VRF_BYTES]>),
}

impl RandaoReveal {
    /// The length of the secret, and of each node in its path.
    pub const VRF_ITEM_BYTES: usize = 40;
    pub(crate) const VRF_ITEMS: usize = 33;
    pub const VRF_BYTES: usize = Self::VRF_ITEMS * Self::VRF_ITEM_BYTES;

    /// The root of a block's `randao_reveal` field with this value.
    pub fn root(&self) -> Root {
        let root = match self {
            Self::Bls(signature) => signature.tree_hash_root(),
            Self::Vrf(proof) => {
                let items = proof.as_chunks::<{ Self::VRF_ITEM_BYTES }>().0.iter();
                merkle_root(&Vec::from_iter(items.flat_map(|item| merkle_root(item, 0).0)), 0)
            }
        };
        Root::new(root.0)
    }
}

/// Gives an enum of `Bls` and one longer variant its conversions, and its text as one hex string.
macro_rules! bls_or {
    ($name:ident, $longer:ident) => {
        impl $name {
            /// Chooses the variant by the length. `None` if neither has it.
            pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
                if let Ok(bls) = bytes.try_into() {
                    return Some(Self::Bls(SignatureBytes::new(bls)));
                }
                Some(Self::$longer(Arc::new(bytes.try_into().ok()?)))
            }

            pub fn as_bytes(&self) -> &[u8] {
                match self {
                    Self::Bls(signature) => signature.as_bytes(),
                    Self::$longer(bytes) => bytes.as_slice(),
                }
            }

            pub const fn bls(&self) -> Option<SignatureBytes> {
                match self {
                    Self::Bls(signature) => Some(*signature),
                    Self::$longer(_) => None,
                }
            }
        }

        impl From<SignatureBytes> for $name {
            fn from(signature: SignatureBytes) -> Self {
                Self::Bls(signature)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&hex::encode_prefixed(self.as_bytes()))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                let variant = if self.bls().is_some() { "Bls" } else { stringify!($longer) };
                write!(f, "{variant}({})", abbreviate(&self.to_string()))
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let bytes = decode_prefixed_hex(&Cow::<'de, str>::deserialize(deserializer)?);
                let value = bytes.and_then(|bytes| Self::from_bytes(&bytes));
                value.ok_or_else(|| D::Error::custom("expected 0x and hex of a known length"))
            }
        }
    };
}

bls_or!(ValidatorSignature, Xmss);
bls_or!(RandaoReveal, Vrf);
