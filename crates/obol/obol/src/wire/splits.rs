//! How splits of leanXMSS keys get from their owner's node to the other operators.
//!
//! All messages are JSON, except for the pieces of files. An empty response means that the node has
//! no answer for now.

use hearth_types::{LockHash, Root, ValidatorIndex, ValidatorPubkey, XmssPubkey};
use hearth_xmss::split::{Description, Lifetime};
use serde::{Deserialize, Serialize};

pub const SPLITS_PROTOCOL: &str = "/hearth/splits/1.0.0";
pub const SPLITS_FRAME_BYTES: usize = 256 << 10;
/// The size of every piece of a file but the last, which is shorter and may be empty.
pub const PIECE_BYTES: usize = 64 << 10;
/// The most splits in an offer, and the most keys in a request for used leaves.
pub const MAX_OFFERED: usize = 64;
/// The most splits that a status lists.
pub const MAX_HELD: usize = 1024;

/// Tells an empty last piece from no answer.
const PIECE_MARK: u8 = 1;

/// A split is named by the SHA-256 of its description.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SplitRequest {
    /// The response is the other node's status.
    Status(SplitStatus),
    /// The response lists the used leaves of each key, in this order.
    UsedLeaves(Vec<XmssPubkey>),
    /// The response is the requester's [`Parcel`] of an offered split.
    Parcel(Root),
    VrfCache {
        split: Root,
        offset: u64,
    },
    Table {
        split: Root,
        offset: u64,
    },
}

#[derive(Deserialize, Serialize)]
struct Envelope<R> {
    lock_hash: LockHash,
    request: R,
}

impl SplitRequest {
    pub fn encode(&self, lock_hash: LockHash) -> Vec<u8> {
        encode(&Envelope { lock_hash, request: self })
    }

    /// `None` if the request is malformed, past a limit, or for another cluster.
    pub fn decode(bytes: &[u8], cluster: LockHash) -> Option<Self> {
        let Envelope { lock_hash, request } = serde_json::from_slice(bytes).ok()?;
        let is_within_limits = match &request {
            Self::Status(status) => status.is_within_limits(),
            Self::UsedLeaves(keys) => keys.len() <= MAX_OFFERED,
            Self::Parcel(_) | Self::VrfCache { .. } | Self::Table { .. } => true,
        };
        if lock_hash == cluster && is_within_limits { Some(request) } else { None }
    }
}

/// Everything that a node says about itself. It replaces its earlier status.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default)]
pub struct SplitStatus {
    /// Whether its operator has started a handover, and asks for everyone's encryption key.
    pub asks_for_keys: bool,
    /// Its encryption key, as hex.
    pub recipient: Option<String>,
    pub offer: Vec<OfferedSplit>,
    /// The hashes of the offers that its operator has declined.
    pub declined: Vec<Root>,
    pub held: Vec<HeldStatus>,
}

impl SplitStatus {
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok().filter(Self::is_within_limits)
    }

    fn is_within_limits(&self) -> bool {
        self.offer.len() <= MAX_OFFERED
            && self.declined.len() <= MAX_OFFERED
            && self.held.len() <= MAX_HELD
    }

    pub fn holding(&self, split: Root) -> Option<HeldStatus> {
        self.held.iter().find(|held| held.split == split).copied()
    }
}

/// What an operator is shown before it accepts a split.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct OfferedSplit {
    pub split: Root,
    pub validator: ValidatorPubkey,
    pub index: ValidatorIndex,
    pub lifetime: Lifetime,
}

impl From<&Description> for OfferedSplit {
    fn from(description: &Description) -> Self {
        Self {
            split: description.sha256(),
            validator: description.context().validator,
            index: description.context().validator_index,
            lifetime: description.lifetime(),
        }
    }
}

/// A split that a node has accepted.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct HeldStatus {
    pub split: Root,
    /// At 100, the node has checked the table, and serves it.
    pub table_percent: u8,
    pub cannot_store: bool,
}

/// What one operator needs to accept a split.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Parcel {
    pub description: String,
    /// Encrypted for that operator, as hex.
    pub share: String,
}

/// Encodes any message but a piece.
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(message).unwrap_or_default()
}

pub fn encode_piece(piece: &[u8]) -> Vec<u8> {
    [&[PIECE_MARK], piece].concat()
}

pub fn decode_piece(response: &[u8]) -> Option<&[u8]> {
    response.strip_prefix(&[PIECE_MARK]).filter(|piece| piece.len() <= PIECE_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: LockHash = LockHash::new([1; 32]);

    #[test]
    fn request_only_counts_in_its_own_cluster() {
        let request = SplitRequest::Table { split: Root::new([2; 32]), offset: 65_536 };
        let bytes = request.encode(CLUSTER);

        let expected = format!(
            r#"{{"lock_hash":"0x{}","request":{{"table":{{"split":"0x{}","offset":65536}}}}}}"#,
            "01".repeat(32),
            "02".repeat(32)
        );
        assert_eq!(String::from_utf8_lossy(&bytes), expected);
        assert_eq!(SplitRequest::decode(&bytes, CLUSTER), Some(request));
        assert_eq!(SplitRequest::decode(&bytes, LockHash::new([3; 32])), None);
    }

    #[test]
    fn largest_status_fits_a_message_and_a_larger_one_is_dropped() {
        let split = Root::new([2; 32]);
        let lifetime = Lifetime {
            first_epoch: hearth_types::Epoch::FAR_FUTURE,
            epochs: u32::MAX,
            period: u32::MAX,
            slots_per_epoch: u32::MAX,
        };
        let (validator, index) = (ValidatorPubkey::new([3; 48]), ValidatorIndex::new(u64::MAX));
        let mut status = SplitStatus {
            asks_for_keys: true,
            recipient: Some("00".repeat(1216)),
            offer: vec![OfferedSplit { split, validator, index, lifetime }; MAX_OFFERED],
            declined: vec![split; MAX_OFFERED],
            held: vec![HeldStatus { split, table_percent: 100, cannot_store: false }; MAX_HELD],
        };
        assert!(SplitRequest::Status(status.clone()).encode(CLUSTER).len() < SPLITS_FRAME_BYTES);
        assert_eq!(SplitStatus::decode(&encode(&status)), Some(status.clone()));

        status.offer.push(status.offer[0]);
        assert_eq!(SplitStatus::decode(&encode(&status)), None);
    }

    #[test]
    fn empty_piece_differs_from_no_answer() {
        assert_eq!(decode_piece(&encode_piece(&[])), Some(&[][..]));
        assert_eq!(decode_piece(&[]), None);
        assert_eq!(decode_piece(&encode_piece(&vec![0; PIECE_BYTES + 1])), None);
    }
}
