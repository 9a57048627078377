//! Registering a validator's new key for Izar (EIP-8483, a draft): what the owner hands to the
//! node, and how far each validator's registration has come.

use hearth_types::{Root, ValidatorIndex, ValidatorPubkey, VrfRoot, XmssPubkey};
use hearth_xmss::KeystoreInfo;
use serde::{Deserialize, Serialize};

/// The public content of one entry of a registration file, and of its keystore. The node may run on
/// another computer, so it gets no paths.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct KeyRegistration {
    /// The call's data, rebuilt from the entry's fields. Hex digits with `0x`.
    pub calldata: String,
    /// The public fields of the key's keystore. The entry's signature doesn't cover `vrf_root`.
    #[cfg_attr(test, ts(type = "unknown"))]
    pub keystore: KeystoreInfo,
    /// The SHA-256 of the registration file.
    #[cfg_attr(test, ts(type = "string"))]
    pub file_hash: Root,
}

/// The registrations of all validators in the node's clusters and SSV accounts.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KeyRegistrations {
    /// When registration closes. `None` while Izar has no date, or before the chain has been read.
    pub deadline_ms: Option<u64>,
    /// A validator is missing here until the chain has been read, and while it isn't on the chain.
    pub validators: Vec<KeyStatus>,
}

impl KeyRegistrations {
    pub fn of(&self, validator: ValidatorPubkey) -> Option<&KeyStatus> {
        self.validators.iter().find(|status| status.validator == validator)
    }
}

/// The newest registration of one validator, which replaces all earlier ones.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct KeyStatus {
    #[cfg_attr(test, ts(type = "string"))]
    pub validator: ValidatorPubkey,
    /// Whether it has a withdrawal address, unlike one with `0x00` credentials.
    pub has_address: bool,
    pub stage: KeyStage,
    /// `None` if there is no registration, or its stage is unknown.
    pub origin: Option<KeyOrigin>,
    /// The ID of a transaction that was handed out and can still get into a block, where it would
    /// replace this registration. It can be canceled.
    pub outstanding: Option<u32>,
    /// Only at [`KeyStage::Finalized`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional, type = "unknown"))]
    pub registered: Option<RegisteredKey>,
}

/// The key that a validator has from Izar on.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct RegisteredKey {
    pub index: ValidatorIndex,
    pub key: XmssPubkey,
    /// Some beacon nodes leave it out after Izar.
    pub vrf_root: Option<VrfRoot>,
}

/// How far a registration has come, in order.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum KeyStage {
    /// The Ethereum clients can't show whether there is a registration.
    Unknown,
    /// There is none. After Izar, the validator has been exited.
    None,
    /// The contract has logged it, but the beacon chain may still ignore it.
    Queued,
    /// The head state has it, but it isn't finalized.
    InHead,
    /// It is finalized, and the head state has no other. After Izar, the validator has the key.
    Finalized,
}

/// Whose key a registration has.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum KeyOrigin {
    /// This node was shown the key's files.
    Own,
    /// This node was shown no files for the validator, and these operators say that they have
    /// registered the key. That is only their word, so the user must still be told.
    Announced { names: Vec<String> },
    /// Any other key, and any request that moves the stake into another validator.
    Foreign,
}
