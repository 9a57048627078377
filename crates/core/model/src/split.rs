//! API types for a *split*, which turns existing validators into distributed ones by splitting
//! their keys into key shares for a new cluster. The *organizer* is the operator who sets up that
//! cluster and has the original keystores.

use hearth_types::{ValidatorIndex, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::old_client::{FoundClient, OldClientAccess, OldClientView};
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
    /// The folder from which the node opened the keystores. `None` if the app sent them.
    pub folder: Option<String>,
    /// The validators whose index a beacon node reported when the keystores were opened. The
    /// cluster definition has the public keys of all validators.
    pub validators: Vec<SplitValidator>,
}

/// One step of taking keys out of the old validator client, before they're split for a cluster or
/// for SSV operators.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct OldClientRequest {
    #[cfg_attr(feature = "typescript", ts(type = "Array<string>"))]
    pub validators: Vec<ValidatorPubkey>,
    #[serde(flatten)]
    pub action: OldClientAction,
}

/// The steps, in their usual order. `folder` and `files` are as in [`OpenKeystoresRequest`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum OldClientAction {
    /// Looks for a Keymanager API on the usual ports of the node's computer. Sends no token.
    Find,
    /// Connects to the Keymanager API that the owner has confirmed, and reads the validators' fee
    /// recipient and graffiti.
    Connect { access: OldClientAccess },
    /// Writes an encrypted copy of the open keystores to a new or empty folder.
    WriteCopy { folder: String, password: Secret },
    /// Checks that the copy opens. The node deletes no key before that.
    ReopenCopy { folder: String, files: Vec<String>, password: Secret },
    /// Looks for a block that the validators would miss if their keys were deleted now.
    CheckBlocks,
    /// Deletes the keys through the Keymanager API, unless there's such a block.
    Delete,
    /// Says that the owner has stopped the old client. Refused if that client still responds.
    ClientStopped,
    /// States that the old client no longer exists.
    StateGone,
    /// Looks for the keys in the old client and its folders.
    Check,
    /// Imports the copy and the signing history into the old client.
    PutBack { folder: String, files: Vec<String>, password: Secret },
}

/// The result of an [`OldClientAction`].
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct OldClientReply {
    pub client: OldClientView,
    /// The clients that `find` has found.
    pub found: Vec<FoundClient>,
    /// Set by `find`: how to turn the Keymanager API on.
    pub how_to_enable: Option<String>,
    /// Set by `check_blocks` and `delete`: why the keys can't be deleted yet. Try again later.
    pub block_ahead: Option<String>,
    /// Set by `write_copy`: where the copy is.
    pub path: Option<String>,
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
    /// Keystores on the app's computer, if the node runs on a server. The app sends these, and sets
    /// `folder` to their place on the server, which only exists during the request.
    pub files: Vec<String>,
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
    /// Sentences about a risk of the split.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub warning: Option<String>,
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
