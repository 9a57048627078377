//! API types for a node's key shares: listing, backing up, restoring, importing and destroying
//! them.
//!
//! Changing a cluster's operators creates a new *generation* of key shares for the same validators.
//! The *switch* is the point at which all operators stop using the old generation, before the new
//! one starts signing. Enough old shares can still reconstruct the validator keys, so the operators
//! destroy them afterward.

use hearth_types::{ClusterId, ValidatorPubkey};
use serde::{Deserialize, Serialize};

use crate::secret::Secret;

/// Requests the key shares.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct KeysRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// Public data of the key shares.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct KeysReply {
    /// One key share for each validator. Empty while the node has no cluster.
    pub shares: Vec<KeyShare>,
    /// Whether the keystore passwords are encrypted so that they only open on this computer.
    /// Otherwise they are stored next to the keystores, as Charon does.
    pub sealed: bool,
    /// Folder of the keystores.
    pub folder: String,
    /// Time of the latest backup, as far as this folder has a record of it.
    pub backed_up_ms: Option<u64>,
    /// Time of the latest backup test.
    #[serde(rename = "practised_ms")]
    pub tested_ms: Option<u64>,
    /// Whether the key that decrypts the passwords is in the system keychain.
    pub in_keychain: bool,
    /// The paths of the backups that are still where this node wrote them.
    pub backups: Vec<String>,
    /// Whether a split of a key for Izar has become ready or been destroyed since the latest backup.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<bool>", optional))]
    pub lacks_split: bool,
    /// Those of `backups` that still have the share of a destroyed split.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(as = "Option<Vec<String>>", optional))]
    pub old_split_backups: Vec<String>,
    /// Earlier key shares of the same validators, newest first.
    pub earlier: Vec<KeyGeneration>,
    /// The pending switch to new key shares, if there is one.
    pub switch: Option<KeySwitch>,
    /// The node's SSV operator key, which doesn't belong to any cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub operator_key: Option<OperatorKeyFacts>,
}

/// Where an SSV operator key is stored, and whether it has been backed up.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct OperatorKeyFacts {
    pub folder: String,
    /// Time of the latest backup, as far as this folder has a record of it.
    pub backed_up_ms: Option<u64>,
    /// Time of the latest backup test.
    pub tested_ms: Option<u64>,
}

/// A generation of key shares that has been replaced. Any `needed` of its shares can still
/// reconstruct the validator keys, and that never expires.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct KeyGeneration {
    /// The lock hash of the cluster that these key shares belonged to.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub cluster: ClusterId,
    /// When the node switched to newer key shares.
    pub replaced_ms: u64,
    /// The number of operators that held a key share.
    pub operators: u8,
    /// The threshold: how many key shares it takes to reconstruct the validator keys.
    pub needed: u8,
    /// How many key shares may still exist, because their operators haven't reported destroying
    /// them. Such a report isn't proof.
    pub alive: u8,
    /// The numbers of the current operators that haven't destroyed their old key share.
    pub awaited: Vec<u8>,
    /// This operator's key share.
    pub own: OldKeyShare,
    /// The paths of the backups of this operator's old key share that are still where this node
    /// wrote them.
    pub backups: Vec<String>,
    /// How many duties the newer key shares have performed. This must reach
    /// [`DUTIES_BEFORE_DESTROYING`] before the old shares are destroyed.
    pub duties: u32,
    /// The numbers of the current operators that haven't stopped using their old key share, if
    /// that's all that keeps the new shares from signing. The user can confirm that such a share is
    /// lost.
    pub unstopped: Vec<u8>,
}

/// How many duties new key shares must perform before the old ones are destroyed.
pub const DUTIES_BEFORE_DESTROYING: u32 = 8;

impl KeyGeneration {
    /// How many more key shares must be destroyed before too few remain to reconstruct the keys.
    pub fn shares_to_destroy(&self) -> u8 {
        self.alive.saturating_add(1).saturating_sub(self.needed)
    }
}

/// This operator's key share of an earlier generation.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum OldKeyShare {
    /// This operator had no key share in that generation, or its folder was moved.
    None,
    /// The old key share no longer signs, but still exists.
    Stopped,
    Destroyed,
}

/// A pending switch to new key shares. The old shares keep signing until all operators have their
/// new ones.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct KeySwitch {
    /// Lock hash of the changed cluster.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub cluster: ClusterId,
    /// Whether all operators have agreed on the epoch of the switch, which then begins within 15
    /// minutes.
    pub agreed: bool,
    /// Numbers of the operators that are not ready, or have not agreed on an epoch.
    pub awaited: Vec<u8>,
    /// Whether the owner must remove the old key shares from the validator client, and confirm it.
    pub client_has_old: bool,
}

/// Confirms that the old key shares have been removed from the validator client. The new shares
/// don't sign until this is confirmed.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ConfirmClientRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
}

/// Confirms that an operator's old key share is lost, and will never sign again on any computer or
/// from any backup. The new key shares then stop waiting for that operator.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ConfirmLostShareRequest {
    /// The lock hash of the cluster whose new key shares are waiting. Defaults to the node's only
    /// cluster.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Number of the operator.
    pub operator: u8,
    /// Whether the owner has read the effect and confirms it.
    pub confirmed: bool,
}

/// Destroys this operator's replaced key shares, with their passwords and the backups at known
/// places.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct DestroyOldSharesRequest {
    /// The lock hash of the cluster that has the new key shares. Defaults to the node's only
    /// cluster.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Whether the owner has read the effect and confirms it.
    pub confirmed: bool,
}

/// Result of destroying replaced key shares.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct DestroyOldSharesReply {
    /// Deleted backups.
    pub backups: Vec<String>,
    /// The backups that remain, which the user has to delete by hand.
    pub left: Vec<String>,
}

/// A key share.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct KeyShare {
    /// Validator of the share.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub validator: ValidatorPubkey,
    /// Public key of the share.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub share: ValidatorPubkey,
}

/// Creates a backup.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct BackUpRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Path of the new file, on the node's computer.
    pub path: String,
    /// Passphrase for the new file.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub passphrase: Secret,
}

/// Tests a backup: opens it in memory and checks it.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct TestBackupRequest {
    /// Cluster, by the hash of its lock. Default: the node's only one.
    #[cfg_attr(feature = "typescript", ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Path of the file, on the node's computer.
    pub path: String,
    /// Passphrase of the file.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub passphrase: Secret,
}

/// Restores the cluster of a backup on a computer that replaces a lost one. Its node waits three
/// epochs before it signs.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct RestoreBackupRequest {
    /// Path of the file, on the node's computer.
    pub path: String,
    /// Passphrase of the file.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub passphrase: Secret,
    /// Whether the user has confirmed that the node that made the backup will never sign again.
    pub confirmed: bool,
}

/// Imports the cluster of a Charon folder.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct ImportCharonRequest {
    /// Path of the folder, on the node's computer.
    pub path: String,
    /// The path of the slashing protection file (EIP-3076) from Charon's validator client, if there
    /// is one.
    pub history: Option<String>,
    /// The path of Charon's proposer config, if it isn't in the usual place.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub proposer_config: Option<String>,
    /// Whether the owner has stopped Charon and its validator client permanently.
    pub confirmed: bool,
}

/// Cluster that was restored or imported.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct NewClusterReply {
    pub folder: String,
    /// The cluster's name; may be empty.
    pub name: String,
    /// The hash of the cluster lock.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub cluster: ClusterId,
    /// Number of this node's operator in the cluster.
    pub operator: u8,
    /// The number of validators. The node has a key share for each of them.
    pub validators: u32,
    /// Warnings for the owner.
    pub warnings: Vec<String>,
    /// Whether the node must restart before it performs the cluster's duties.
    pub restart_needed: bool,
    /// The names of the settings that were restored from the backup.
    pub settings: Vec<String>,
    /// Sentences about the validators that an imported signing history protects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub history: Option<String>,
    /// Sentences about an imported proposer config.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "typescript", ts(optional))]
    pub proposer_config: Option<String>,
    /// The origins of that config's builders. The node doesn't use them unless the user adds them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(optional, as = "Option<Vec<String>>"))]
    pub builders: Vec<String>,
    /// Sentences about the parts of the old node that weren't carried over.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(optional, as = "Option<Vec<String>>"))]
    pub left_behind: Vec<String>,
}

/// Content of a backup.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "typescript", derive(ts_rs::TS))]
pub struct BackupReply {
    /// Path of the file.
    pub path: String,
    pub bytes: u64,
    /// The cluster's name.
    pub cluster: String,
    /// The hash of the cluster lock.
    #[cfg_attr(feature = "typescript", ts(type = "string"))]
    pub lock_hash: ClusterId,
    /// The number of the operator that made the backup.
    pub operator: u8,
    /// The number of validators. The key share of each was decrypted and found in the lock.
    pub validators: u32,
    /// Creation time.
    pub made_ms: u64,
    /// The path of the emergency sheet, a document that is written next to a new backup. `None` if
    /// it wasn't written.
    pub sheet: Option<String>,
    /// Sentences about the parts of the node that aren't in the backup.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "typescript", ts(optional, as = "Option<Vec<String>>"))]
    pub left_behind: Vec<String>,
}
