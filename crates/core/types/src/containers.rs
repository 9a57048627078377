//! Consensus containers that a cluster agrees on and signs.
//!
//! Source: consensus-specs, phase0 to fulu `beacon-chain.md` and `validator.md`; JSON as in the
//! beacon API.

use serde::{Deserialize, Serialize};
use ssz_derive::{Decode, Encode};
use tree_hash_derive::TreeHash;

use crate::{CommitteeIndex, Epoch, Root, SignatureBytes, Slot, ValidatorIndex, ValidatorPubkey};

/// Epoch boundary that an attestation refers to.
#[derive(
    Clone,
    Copy,
    Debug,
    Eq,
    Hash,
    Ord,
    PartialEq,
    PartialOrd,
    Encode,
    Decode,
    TreeHash,
    Serialize,
    Deserialize,
)]
pub struct Checkpoint {
    /// The epoch.
    pub epoch: Epoch,
    /// Root of the block at the boundary.
    pub root: Root,
}

/// Data of an attestation. 128 bytes in SSZ.
///
/// From Electra on it does not contain the committee, so all validators that attest in one slot
/// sign the same root.
#[derive(
    Clone,
    Copy,
    Debug,
    Eq,
    Hash,
    Ord,
    PartialEq,
    PartialOrd,
    Encode,
    Decode,
    TreeHash,
    Serialize,
    Deserialize,
)]
pub struct AttestationData {
    /// Slot of the attestation.
    pub slot: Slot,
    /// The committee index before Electra. For its meaning since then, see
    /// [`crate::ChainSpec::has_index`].
    pub index: CommitteeIndex,
    /// Head of the chain at the slot.
    pub beacon_block_root: Root,
    /// Justified checkpoint that the attestation builds on.
    pub source: Checkpoint,
    /// Checkpoint that it votes to justify.
    pub target: Checkpoint,
}

impl AttestationData {
    /// The hash-tree-root, which a beacon node uses to look up the attestations with this data.
    pub fn root(&self) -> Root {
        Root::new(tree_hash::TreeHash::tree_hash_root(self).0)
    }
}

/// Attestation duty of one validator. 96 bytes in SSZ, in this order.
#[derive(
    Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Encode, Decode, Serialize, Deserialize,
)]
pub struct AttesterDuty {
    /// Group public key of the validator.
    pub pubkey: ValidatorPubkey,
    /// The slot.
    pub slot: Slot,
    /// The validator.
    pub validator_index: ValidatorIndex,
    /// Its committee.
    pub committee_index: CommitteeIndex,
    /// Validators in that committee.
    #[serde(with = "quoted")]
    pub committee_length: u64,
    /// Committees in that slot.
    #[serde(with = "quoted")]
    pub committees_at_slot: u64,
    /// Position of the validator in its committee.
    #[serde(rename = "validator_committee_index", with = "quoted")]
    pub position_in_committee: u64,
}

/// Attestation of one validator, as submitted from Electra on.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Serialize, Deserialize)]
pub struct SingleAttestation<S = SignatureBytes> {
    /// Committee of the validator.
    pub committee_index: CommitteeIndex,
    /// The validator.
    pub attester_index: ValidatorIndex,
    /// Data of the attestation.
    pub data: AttestationData,
    /// Signature of the validator's key over the data.
    pub signature: S,
}

/// Membership of one validator in the sync committee of an epoch.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct SyncDuty {
    /// Group public key of the validator.
    pub pubkey: ValidatorPubkey,
    /// The validator.
    pub validator_index: ValidatorIndex,
    /// The validator's positions in the committee. It may have several.
    #[serde(rename = "validator_sync_committee_indices", with = "quoted_list")]
    pub places: Vec<u64>,
}

/// A sync committee member's signature of the head block. 144 bytes in SSZ.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq, Encode, Decode, Serialize, Deserialize)]
pub struct SyncCommitteeMessage {
    /// Slot of the message.
    pub slot: Slot,
    /// Head of the chain at the slot.
    pub beacon_block_root: Root,
    /// The validator.
    pub validator_index: ValidatorIndex,
    /// Signature of the validator's key over the root.
    pub signature: SignatureBytes,
}

/// Message with its signature.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct SignedObject<T, S = SignatureBytes> {
    /// The signed message.
    pub message: T,
    /// The signature.
    pub signature: S,
}

/// A request to stop a validator permanently.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Encode, Decode, TreeHash, Serialize, Deserialize)]
pub struct VoluntaryExit {
    /// First epoch in which it may be included.
    pub epoch: Epoch,
    /// The validator.
    pub validator_index: ValidatorIndex,
}

/// Proposal duty of one validator.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ProposerDuty {
    /// Group public key of the validator.
    pub pubkey: ValidatorPubkey,
    /// The validator.
    pub validator_index: ValidatorIndex,
    /// The slot.
    pub slot: Slot,
}

/// One validator's duty in the payload timeliness committee (PTC). The beacon API returns it with
/// the same fields as a proposer duty.
pub type PtcDuty = ProposerDuty;

/// Whether a slot's payload arrived, as seen by a member of the payload timeliness committee (PTC).
///
/// Source: consensus-specs, gloas/beacon-chain.md, `PayloadAttestationData`.
#[derive(
    Clone,
    Copy,
    Debug,
    Decode,
    Encode,
    Eq,
    Hash,
    Ord,
    PartialEq,
    PartialOrd,
    TreeHash,
    Serialize,
    Deserialize,
)]
pub struct PayloadStatus {
    /// The block of the slot.
    pub beacon_block_root: Root,
    /// The slot.
    pub slot: Slot,
    /// Whether its payload arrived in time.
    pub payload_present: bool,
    /// Whether its blobs arrived in time.
    pub blob_data_available: bool,
}

/// Payload attestation of one committee member.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct PayloadAttestationMessage<S = SignatureBytes> {
    /// The validator.
    pub validator_index: ValidatorIndex,
    /// The attested status.
    pub data: PayloadStatus,
    /// Signature of the validator's key over the status.
    pub signature: S,
}

/// Serializes a `u64` as a decimal string, as the beacon API does.
pub(crate) mod quoted {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(value: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(value)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
        let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// Like `quoted`, for a list of numbers.
mod quoted_list {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(
        values: &[u64],
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(values.iter().map(ToString::to_string))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<u64>, D::Error> {
        let texts = Vec::<std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        texts.iter().map(|text| text.parse().map_err(serde::de::Error::custom)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{gloas_json, gloas_vector};

    #[test]
    fn gloas_object_roots_match_lodestar() {
        let status: PayloadStatus = serde_json::from_value(gloas_json("payload_status")).unwrap();
        assert_eq!(
            tree_hash::TreeHash::tree_hash_root(&status).as_slice(),
            gloas_vector("payload_status_root")
        );
        let preferences: crate::ProposerPreferences =
            serde_json::from_value(gloas_json("proposer_preferences")).unwrap();
        let root = tree_hash::TreeHash::tree_hash_root(&preferences);
        assert_eq!(root.as_slice(), gloas_vector("proposer_preferences_root"));
    }
}
