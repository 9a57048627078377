//! Handing validators' leanXMSS keys to a cluster, for Izar (a draft). A *split* is a range of one
//! key's leaves: a public description and table, and an encrypted share for each operator.
//!
//! ```text
//! owner           Start ─► compare the keys' words ─► plan ─► the dealer ─► Offer ─► upload
//! other operator           compare the keys' words          compare the offer's words ─► Accept
//! ```
//!
//! The node may run on another computer than the dealer, so no request has a path. Operators are
//! named by their numbers, and binary data is hex without `0x`.

use hearth_types::{ClusterId, Epoch, Root, ValidatorIndex, ValidatorPubkey};
use hearth_xmss::split::{Lifetime, SplitContext};
use hearth_xmss::{KeyRecord, UsedLeaves};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// The most validators in one offer.
pub const MAX_OFFERED_SPLITS: usize = 64;
/// The largest piece in an [`UploadSplitRequest`], before it's written as hex.
pub const MAX_UPLOAD_BYTES: usize = 1 << 20;

/// The hash of all operators' encryption keys, in their order.
pub fn keys_hash(cluster: ClusterId, recipients: &[Vec<u8>]) -> Root {
    let start = Sha256::new_with_prefix(b"hearth share keys\n").chain_update(cluster.as_bytes());
    let hasher = recipients.iter().map(Sha256::digest).fold(start, Sha256::chain_update);
    Root::new(hasher.finalize().into())
}

/// The hash of an offer, from the SHA-256 of each of its descriptions, in their order.
pub fn offer_hash(splits: impl IntoIterator<Item = Root>) -> Root {
    let mut hasher = Sha256::new_with_prefix(b"hearth split offer\n");
    splits.into_iter().for_each(|split| hasher.update(split.as_bytes()));
    Root::new(hasher.finalize().into())
}

/// Asks what the dealer needs to know, and what the splits will cost.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct PlanSplitsRequest {
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// Default: all that have a registered key.
    #[cfg_attr(test, ts(type = "string[]"))]
    pub validators: Vec<ValidatorPubkey>,
    pub lifetime: LifetimeChoice,
    /// The hash of the encryption keys, once the owner has compared its words. All operators must
    /// then be online. Without it, the plan has no [`SplitPlan::recipients`].
    #[cfg_attr(test, ts(type = "string | null"))]
    pub confirmed_keys: Option<Root>,
}

/// Replaces parts of the usual lifetime. Only a private network allows that.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields, default)]
pub struct LifetimeChoice {
    pub first_epoch: Option<u64>,
    pub epochs: Option<u32>,
    /// In slots.
    pub period: Option<u32>,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SplitPlan {
    #[cfg_attr(test, ts(type = "string"))]
    pub cluster: ClusterId,
    pub is_private_network: bool,
    pub splits: Vec<PlannedSplit>,
    /// The validators that were left out, because they have no finalized registration.
    #[cfg_attr(test, ts(type = "string[]"))]
    pub unregistered: Vec<ValidatorPubkey>,
    /// The space that each operator needs for all tables.
    pub disk_bytes: u64,
    /// The free space on this node's disk, if it's known.
    pub free_bytes: Option<u64>,
    /// What this node sends if every other operator fetches the tables from it.
    pub upload_bytes: u64,
    /// Each operator's encryption key. Their [`keys_hash`] is the confirmed one.
    pub recipients: Vec<String>,
}

/// The dealer's order for one validator.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PlannedSplit {
    pub summary: SplitSummary,
    #[cfg_attr(test, ts(type = "unknown"))]
    pub context: SplitContext,
    #[cfg_attr(test, ts(type = "unknown"))]
    pub record: KeyRecord,
    #[cfg_attr(test, ts(type = "unknown"))]
    pub lifetime: Lifetime,
    /// The leaves that any operator remembers. The other operators are only asked for a plan with
    /// recipients.
    #[cfg_attr(test, ts(type = "unknown"))]
    pub remembered: UsedLeaves,
}

/// Whom a split is for, and how long it lasts.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SplitSummary {
    #[cfg_attr(test, ts(type = "string"))]
    pub validator: ValidatorPubkey,
    #[cfg_attr(test, ts(type = "string"))]
    pub index: ValidatorIndex,
    #[cfg_attr(test, ts(type = "string"))]
    pub first_epoch: Epoch,
    pub epochs: u32,
    pub from_ms: u64,
    pub until_ms: u64,
    pub table_bytes: u64,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct ChangeSplitsRequest {
    #[serde(default)]
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    pub action: SplitAction,
}

/// Repeating an action is safe.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum SplitAction {
    /// Has every operator's node create an encryption key, unless it has one.
    Start,
    /// Withdraws this node's offer, and destroys its encryption key. It also destroys its shares of
    /// the offered splits that no other operator is known to have accepted.
    Cancel,
    /// Accepts the dealer's splits on this node, and offers them to the other operators. This
    /// replaces an earlier offer of this node. Their tables must then be uploaded.
    Offer { splits: Vec<DealtSplit> },
    /// Accepts another operator's offer, whose words the user has compared.
    Accept {
        #[cfg_attr(test, ts(type = "string"))]
        offer: Root,
    },
    /// Hides another operator's offer, and tells that operator. It can still be accepted.
    Decline {
        #[cfg_attr(test, ts(type = "string"))]
        offer: Root,
    },
}

/// The dealer's small files for one validator.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct DealtSplit {
    /// The exact text of the file.
    pub description: String,
    /// Each operator's encrypted share, in their order.
    pub shares: Vec<String>,
}

/// The large files of a split.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum SplitFile {
    VrfCache,
    Table,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FilePosition {
    pub file: SplitFile,
    pub offset: u64,
}

/// Gives the node a piece of an accepted split's files. Start without a piece, and then send what
/// each reply asks for. A piece for another position is ignored.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub struct UploadSplitRequest {
    #[serde(default)]
    #[cfg_attr(test, ts(type = "string | null"))]
    pub cluster: Option<ClusterId>,
    /// The SHA-256 of the description.
    #[cfg_attr(test, ts(type = "string"))]
    pub split: Root,
    pub piece: Option<UploadedPiece>,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct UploadedPiece {
    pub at: FilePosition,
    pub bytes: String,
    /// Whether the file ends here.
    pub is_last: bool,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct UploadSplitReply {
    /// `None` once everything has arrived. Keep the files until the view shows the table as
    /// checked, because the node asks for them again if the check fails.
    pub wanted: Option<FilePosition>,
}

/// A cluster's splits, and a handover that is in progress.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SplitsView {
    /// Only while this node has an encryption key.
    pub keys: Option<ShareKeysView>,
    /// This node's offer until all operators have accepted it, and those that wait for its user.
    pub offers: Vec<OfferView>,
    /// The splits that this node has accepted, by validator and first epoch.
    pub splits: Vec<SplitView>,
    /// Whether Izar has begun, and one of the splits signs in this epoch. The status task sets this.
    pub is_signing: bool,
    pub last_trial: Option<TrialView>,
    /// Why the signer can't use any splits, or can't open one of them.
    pub problems: Vec<String>,
}

/// A hash that people compare as words.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SplitCode {
    #[cfg_attr(test, ts(type = "string"))]
    pub hash: Root,
    pub words: Vec<String>,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ShareKeysView {
    /// The operators who have started a handover, and haven't made their offer yet.
    pub started_by: Vec<u8>,
    /// The operators whose keys this node doesn't have.
    pub missing: Vec<u8>,
    /// The [`keys_hash`], once none is missing.
    pub code: Option<SplitCode>,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OfferView {
    pub from: u8,
    pub is_own: bool,
    /// The [`offer_hash`].
    pub code: SplitCode,
    /// Accepting fails unless the descriptions say the same.
    pub splits: Vec<SplitSummary>,
    pub accepted_by: Vec<u8>,
    pub declined_by: Vec<u8>,
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SplitView {
    /// The SHA-256 of the description.
    #[cfg_attr(test, ts(type = "string"))]
    pub hash: Root,
    pub summary: SplitSummary,
    /// Whether the chain has this split's key for the validator. `None` if that's unknown.
    pub has_registered_key: Option<bool>,
    /// This node, and each operator that says that it has accepted the split.
    pub operators: Vec<SplitHolder>,
    pub table: TableState,
    pub signing: SplitSigning,
}

impl SplitView {
    /// The epochs in which the split signs, unless the chain has another key for its validator.
    pub fn signs_in(&self) -> Option<SigningEpochs> {
        if self.has_registered_key == Some(false) { None } else { self.signing.epochs }
    }
}

#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SplitHolder {
    pub operator: u8,
    /// It's only 100 once the table has been checked.
    pub table_percent: u8,
    /// Whether its node can't store the table, for example because its disk is full.
    pub cannot_store: bool,
}

/// This node's copy of a split's table and VRF cache.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum TableState {
    Fetching {
        /// When the last piece arrived, or this node began to wait for one.
        progress_ms: u64,
        /// Why the last piece couldn't be stored, or the last copy was discarded.
        problem: Option<String>,
    },
    Checking,
    Checked,
}

/// What becomes of a split after it has been accepted.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SplitSigning {
    /// Whether this node has verified every quorum's trial signature.
    pub is_ready: bool,
    /// The part of its lifetime in which it signs. `None` until a renewal's takeover is agreed.
    pub epochs: Option<SigningEpochs>,
}

/// The end is excluded.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SigningEpochs {
    #[cfg_attr(test, ts(type = "string"))]
    pub from: Epoch,
    #[cfg_attr(test, ts(type = "string"))]
    pub until: Epoch,
    pub from_ms: u64,
    pub until_ms: u64,
}

/// The result of a trial signature, which stands in for duties as evidence.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TrialView {
    pub at_ms: u64,
    /// Whether a threshold of operators is proven, and doesn't sit out.
    pub can_sign: bool,
    /// This node, and the operators that answered.
    pub operators: Vec<TrialOperator>,
}

#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TrialOperator {
    pub number: u8,
    /// Whether its parts were in a quorum with a valid signature.
    pub proven: bool,
    /// Whether its signer says that it signs no attestations for now.
    pub sits_out: bool,
    /// When its floor is reached. `None` while it has none, because its clock isn't confirmed.
    pub until_ms: Option<u64>,
    /// Whether it skips the other duties of the current period.
    pub only_attests: bool,
}

impl TrialOperator {
    /// Whether it still signs no attestations at `now_ms`, by its own word.
    pub fn sits_out_at(&self, now_ms: u64) -> bool {
        self.sits_out && self.until_ms.is_none_or(|until_ms| now_ms < until_ms)
    }
}
