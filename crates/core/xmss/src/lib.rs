//! leanXMSS, the hash-based signature scheme that replaces BLS at Izar. Everything here follows
//! drafts that are under audit, as they stood on `hearth_types::IZAR_DRAFTS_DATE`.
//!
//! A key is a Merkle tree of one-time keys, its *leaves*. Each leaf has 80 hash *chains*, and a
//! signature opens one value of each. A second tree, the VRF tree, holds a RANDAO reveal for each
//! slot.
//!
//! ```text
//! format             every constant and hash input that an audit may change
//! hash               Keccak-256 and SHAKE256 of many short messages at once
//! tree               Merkle paths and levels, for both trees
//! signature, randao  verification
//! registration       the call that registers a key, and the contract's log (EIP-8483)
//! files              the official deposit tool's JSON files (ERC-8519, EIP-8559)
//! secrets, cache     the seeds of an opened keystore, and their trees
//! randomizer         the search that takes almost all of a signature's time
//! split              threshold signatures: dealing a key's leaves to operators, and both rounds
//! small_key          keys for the demo and practice runs, behind the feature `small-keys`
//! testing            keys that sign anything, behind the feature of that name
//! ```
//!
//! `hearth-keystore` opens a keystore with its password. This crate only reads the public fields,
//! so that the app can use it.
//!
//! Invariant: without the feature `testing`, nothing here creates a key for a public network, or
//! signs a duty with a seed.

mod cache;
mod files;
mod format;
mod hash;
mod randao;
mod randomizer;
mod registration;
mod secrets;
mod signature;
#[cfg(feature = "small-keys")]
mod small_key;
pub mod split;
#[cfg(feature = "testing")]
pub mod testing;
mod tree;

pub use cache::{CacheError, KeyTree, MAX_CACHE_BYTES, VrfTree};
pub use files::{
    FileError, KeystoreInfo, LeafRange, MAX_KEYSTORE_BYTES, MAX_REGISTRATION_FILE_BYTES,
    MAX_USED_LEAVES_BYTES, RegistrationError, RegistrationFile, UsedLeaves,
};
pub use format::{FORMAT_NAME, Message, USED_LEAVES_VERSION};
pub use randao::RandaoProof;
pub use registration::{
    CallError, KeyRecord, Registration, RegistrationLog, Request, SweepThreshold,
};
pub use secrets::{KeySecrets, VrfSeed, XmssSeed};
pub use signature::{XmssSignature, verify_duty};
#[cfg(feature = "small-keys")]
pub use small_key::SmallKey;
