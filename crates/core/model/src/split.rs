//! API types for a *split*, which turns existing validators into distributed ones by splitting
//! their keys into key shares for a new cluster. The *organizer* is the operator who sets up that
//! cluster and has the original keystores.

use hearth_types::{ValidatorIndex, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::secret::Secret;

/// Looks for keystores in the folders that validator clients and deposit tools use by default.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct FindKeystoresRequest {}

/// Folders that were found.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct FindKeystoresReply {
    /// The folders on the node's computer that the node's user account can read.
    pub places: Vec<KeystorePlace>,
}

/// Folder with keystores.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct KeystorePlace {
    /// The validator client or deposit tool that uses the folder.
    pub program: String,
    pub folder: String,
    /// The path of that client's signing history (slashing protection database), if it's in the
    /// usual place.
    pub history: Option<String>,
    /// Command that exports that history to a file (EIP-3076).
    pub export: Option<String>,
}

/// The keys that the organizer must remove from the old validator client, and where they came from.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct KeysToRemove {
    /// The folder from which the node opened the keystores.
    pub folder: String,
    /// The validators whose index a beacon node reported when the keystores were opened. The
    /// cluster definition has the public keys of all validators.
    pub validators: Vec<SplitValidator>,
}

/// Looks for keys that the owner says they've removed from the old validator client.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct RemainingKeysRequest {
    /// The folder from which the keystores were opened. The clients' default folders are always
    /// searched as well.
    pub folder: String,
    #[cfg_attr(feature = "typescript", ts(type = "Array<string>"))]
    pub validators: Vec<ValidatorPubkey>,
}

/// The signs that an old validator client may still have keys that are about to be split.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct RemainingKeys {
    /// The keystores and client settings that still have one of the validators.
    pub files: Vec<String>,
    /// A message for each place that couldn't be checked.
    pub unchecked: Vec<String>,
}

/// Signing history of the old validator client, as the organizer of a split sees it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct OldHistoryView {
    /// The signing history that was found next to the opened keystores.
    pub found: Option<FoundHistory>,
    /// The file with the history that the latest key ceremony sent to the other operators, or
    /// `None` if it sent none.
    pub sent: Option<String>,
    /// Sentences about the validators that the sent history protects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub summary: Option<String>,
    /// Warning if the sent history lacks recent attestations.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub warning: Option<String>,
}

/// Database with the signing history of a validator client.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct FoundHistory {
    /// Name of the client.
    pub program: String,
    /// Path of the database.
    pub path: String,
    /// The command that exports the database to an EIP-3076 file. `None` if Hearth can read the
    /// database directly.
    pub export: Option<String>,
}

/// Decrypts keystores for the next cluster to be planned, or again for an already planned cluster
/// after a restart. The keys never leave the node.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct OpenKeystoresRequest {
    /// Folder with the keystores, and possibly their passwords.
    pub folder: String,
    /// Password to try besides those in the folder.
    pub password: Option<Secret>,
    /// Validator whose withdrawal address the cluster gets. Default: the first one that can be
    /// split.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub validator: Option<ValidatorPubkey>,
}

/// Validators of the keystores, as the chain shows them.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct OpenKeystoresReply {
    /// The validators that can be split.
    pub validators: Vec<SplitValidator>,
    /// The validators' withdrawal address, with checksum.
    pub withdrawal_address: Option<String>,
    /// Whether all of these validators are compounding.
    pub compounding: bool,
    /// A sentence for each validator that can't be split, and for each unused file that may contain
    /// a key.
    pub left_out: Vec<String>,
    /// Sentences about a risk of the split, or about a check that the node could not make.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub warning: Option<String>,
    /// Whether the validators may belong to a staking pool. The user must then enter the fee
    /// recipient, instead of getting a default. `warning` explains why.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<bool>", optional))]
    pub needs_fee_recipient: bool,
}

/// Validator that can be split.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct SplitValidator {
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub pubkey: ValidatorPubkey,
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub index: ValidatorIndex,
}
