//! Aggregated attestations, sync committee contributions, and the selection of aggregators.
//!
//! Source: consensus-specs, electra and altair, `beacon-chain.md` and `validator.md`; JSON as in
//! the beacon API.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sha2::{Digest, Sha256};
use ssz::{Decode, Encode};

use crate::Shape::{Bits, Bytes, Container, Number};
use crate::Size::Of;
use crate::block::{ATTESTATION, GLOAS_ATTESTATION};
use crate::{
    AttestationData, ChainSpec, CommitteeIndex, Preset, Root, Shape, ShapeError, SignatureBytes,
    Slot, ValidatorIndex, decode_prefixed_hex,
};

/// An SSZ-encoded bitlist or bitvector that says who took part in an aggregate. In JSON, it's hex
/// with a `0x` prefix.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Voters(Vec<u8>);

impl Voters {
    /// Wraps raw bytes.
    pub const fn new(bytes: Vec<u8>) -> Self {
        Self(bytes)
    }

    /// The raw bytes.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl Serialize for Voters {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("0x{}", hex::encode(&self.0)))
    }
}

impl<'de> Deserialize<'de> for Voters {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = std::borrow::Cow::<'de, str>::deserialize(deserializer)?;
        let bytes = decode_prefixed_hex(&text);
        bytes.map(Self).ok_or_else(|| serde::de::Error::custom("bits are not 0x and hex digits"))
    }
}

/// Size of [`AttestationData`] in SSZ.
const DATA_BYTES: usize = 128;
const SIGNATURE_BYTES: usize = 96;
/// Bytes before the committee bits of an aggregate: an offset, the data and the signature.
const BEFORE_COMMITTEES: usize = 4 + DATA_BYTES + SIGNATURE_BYTES;
/// Maximum bytes of committee bits. A slot has at most 64 committees on mainnet and 4 on minimal
/// chains.
const MAX_COMMITTEE_BYTES: usize = 8;

/// Attestations with the same data, combined into one signature. Electra format.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct AggregatedAttestation {
    /// Members of the committees that attested, as a bitlist.
    pub aggregation_bits: Voters,
    /// Data that they attested to.
    pub data: AttestationData,
    /// Their aggregated signature.
    pub signature: SignatureBytes,
    /// Committees that took part, as bits.
    pub committee_bits: Voters,
}

impl AggregatedAttestation {
    /// Returns the aggregate's committee, or `None` unless exactly one committee bit is set. Only
    /// the aggregates inside blocks may span several committees.
    pub fn committee(&self) -> Option<CommitteeIndex> {
        let bits = self.committee_bits.as_bytes();
        let one = bits.iter().map(|byte| byte.count_ones()).sum::<u32>() == 1;
        let (at, byte) = bits.iter().enumerate().find(|(_, byte)| **byte != 0).filter(|_| one)?;
        Some(CommitteeIndex::new(at as u64 * 8 + u64::from(byte.trailing_zeros())))
    }

    /// Writes SSZ.
    pub fn to_ssz(&self) -> Vec<u8> {
        let committees = self.committee_bits.as_bytes();
        let mut out = ((BEFORE_COMMITTEES + committees.len()) as u32).to_le_bytes().to_vec();
        self.data.ssz_append(&mut out);
        self.signature.ssz_append(&mut out);
        out.extend_from_slice(committees);
        out.extend_from_slice(self.aggregation_bits.as_bytes());
        out
    }

    /// Reads SSZ.
    ///
    /// Errors: [`ShapeError`].
    pub fn from_ssz(bytes: &[u8]) -> Result<Self, ShapeError> {
        let refused = ShapeError { what: "aggregated attestation" };
        let (offset, rest) = bytes.split_first_chunk().ok_or(refused)?;
        let (data, rest) = rest.split_first_chunk::<DATA_BYTES>().ok_or(refused)?;
        let (signature, rest) = rest.split_first_chunk().ok_or(refused)?;

        let offset = usize::try_from(u32::from_le_bytes(*offset)).map_err(|_| refused)?;
        let committees = offset.checked_sub(BEFORE_COMMITTEES).ok_or(refused)?;
        let (committee_bits, aggregation_bits) =
            rest.split_at_checked(committees).ok_or(refused)?;

        // An SSZ bitlist ends with a set bit that marks its length, so its last byte is never zero.
        let has_end_mark = aggregation_bits.last().is_some_and(|last| *last != 0);
        if committees == 0 || committees > MAX_COMMITTEE_BYTES || !has_end_mark {
            return Err(refused);
        }

        Ok(Self {
            aggregation_bits: Voters::new(aggregation_bits.to_vec()),
            data: AttestationData::from_ssz_bytes(data).map_err(|_| refused)?,
            signature: SignatureBytes::new(*signature),
            committee_bits: Voters::new(committee_bits.to_vec()),
        })
    }
}

/// Aggregate with the proof that this validator is an aggregator.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct AggregateAndProof {
    /// The aggregator.
    pub aggregator_index: ValidatorIndex,
    /// Its aggregate.
    pub aggregate: AggregatedAttestation,
    /// The aggregator's signature of the slot. Its hash decides whether the validator was selected
    /// to aggregate.
    pub selection_proof: SignatureBytes,
}

/// Bytes before the aggregate: the index, an offset and the proof.
const AGGREGATE_OFFSET: usize = 8 + 4 + SIGNATURE_BYTES;
/// Builds the [`Shape`] of `AggregateAndProof` around the attestation shape of a fork.
macro_rules! aggregate_and_proof {
    ($attestation:expr) => {
        Container(&[
            ("aggregator_index", &Number(8)),
            ("aggregate", $attestation),
            ("selection_proof", &Bytes(SIGNATURE_BYTES)),
        ])
    };
}
static AGGREGATE_AND_PROOF: Shape = aggregate_and_proof!(&ATTESTATION);
static GLOAS_AGGREGATE_AND_PROOF: Shape = aggregate_and_proof!(&GLOAS_ATTESTATION);

impl AggregateAndProof {
    /// Writes SSZ.
    pub fn to_ssz(&self) -> Vec<u8> {
        let mut out = self.aggregator_index.as_ssz_bytes();
        out.extend_from_slice(&(AGGREGATE_OFFSET as u32).to_le_bytes());
        self.selection_proof.ssz_append(&mut out);
        out.extend(self.aggregate.to_ssz());
        out
    }

    /// Reads SSZ.
    ///
    /// Errors: [`ShapeError`].
    pub fn from_ssz(bytes: &[u8]) -> Result<Self, ShapeError> {
        let refused = ShapeError { what: "aggregate and proof" };
        let (index, rest) = bytes.split_first_chunk().ok_or(refused)?;
        let (offset, rest) = rest.split_first_chunk().ok_or(refused)?;
        let (selection_proof, rest) = rest.split_first_chunk().ok_or(refused)?;
        if u32::from_le_bytes(*offset) != AGGREGATE_OFFSET as u32 {
            return Err(refused);
        }
        Ok(Self {
            aggregator_index: ValidatorIndex::new(u64::from_le_bytes(*index)),
            aggregate: AggregatedAttestation::from_ssz(rest)?,
            selection_proof: SignatureBytes::new(*selection_proof),
        })
    }

    /// Computes the hash-tree-root, using the layout of the fork that is active in the slot.
    ///
    /// Errors: [`ShapeError`] if its bit fields do not have the chain's sizes.
    pub fn root(&self, spec: &ChainSpec) -> Result<Root, ShapeError> {
        let gloas = spec.is_gloas(self.aggregate.data.slot);
        let shape = if gloas { &GLOAS_AGGREGATE_AND_PROOF } else { &AGGREGATE_AND_PROOF };
        shape.root(&spec.preset, &self.to_ssz())
    }
}

/// Sync committee messages of one subcommittee for one block, combined. 160 bytes in SSZ on
/// mainnet.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct SyncContribution {
    /// Slot of the messages.
    pub slot: Slot,
    /// Root of the signed block.
    pub beacon_block_root: Root,
    /// The subcommittee, `0..4`.
    #[serde(with = "crate::containers::quoted")]
    pub subcommittee_index: u64,
    /// Members that signed, as bits.
    pub aggregation_bits: Voters,
    /// Their aggregated signature.
    pub signature: SignatureBytes,
}

/// Bytes before the bits of a contribution: slot, root and subcommittee.
const BEFORE_MEMBERS: usize = 8 + 32 + 8;

impl SyncContribution {
    /// Writes SSZ.
    pub fn to_ssz(&self) -> Vec<u8> {
        let mut out = self.slot.as_ssz_bytes();
        self.beacon_block_root.ssz_append(&mut out);
        out.extend_from_slice(&self.subcommittee_index.to_le_bytes());
        out.extend_from_slice(self.aggregation_bits.as_bytes());
        self.signature.ssz_append(&mut out);
        out
    }

    /// Reads SSZ.
    ///
    /// Errors: [`ShapeError`].
    pub fn from_ssz(bytes: &[u8]) -> Result<Self, ShapeError> {
        let refused = ShapeError { what: "sync contribution" };
        let members = bytes.len().checked_sub(BEFORE_MEMBERS + SIGNATURE_BYTES).ok_or(refused)?;
        let (slot, rest) = bytes.split_first_chunk().ok_or(refused)?;
        let (root, rest) = rest.split_first_chunk().ok_or(refused)?;
        let (subcommittee, rest) = rest.split_first_chunk().ok_or(refused)?;

        let (bits, signature) = rest.split_at_checked(members).ok_or(refused)?;
        // `members` is the length of the bitvector in bytes. The limit of 64 allows for a sync
        // committee of 2,048 validators.
        if members == 0 || members > 64 {
            return Err(refused);
        }

        Ok(Self {
            slot: Slot::new(u64::from_le_bytes(*slot)),
            beacon_block_root: Root::new(*root),
            subcommittee_index: u64::from_le_bytes(*subcommittee),
            aggregation_bits: Voters::new(bits.to_vec()),
            signature: SignatureBytes::from_ssz_bytes(signature).map_err(|_| refused)?,
        })
    }
}

/// Contribution with the proof that this validator is an aggregator.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ContributionAndProof {
    /// The aggregator.
    pub aggregator_index: ValidatorIndex,
    /// Its contribution.
    pub contribution: SyncContribution,
    /// The aggregator's signature of the slot and the subcommittee.
    pub selection_proof: SignatureBytes,
}

static CONTRIBUTION_AND_PROOF: Shape = Container(&[
    ("aggregator_index", &Number(8)),
    (
        "contribution",
        &Container(&[
            ("slot", &Number(8)),
            ("beacon_block_root", &Bytes(32)),
            ("subcommittee_index", &Number(8)),
            ("aggregation_bits", &Bits(Of(Preset::sync_subcommittee_size))),
            ("signature", &Bytes(SIGNATURE_BYTES)),
        ]),
    ),
    ("selection_proof", &Bytes(SIGNATURE_BYTES)),
]);

impl ContributionAndProof {
    /// Writes SSZ.
    pub fn to_ssz(&self) -> Vec<u8> {
        let mut out = self.aggregator_index.as_ssz_bytes();
        out.extend(self.contribution.to_ssz());
        self.selection_proof.ssz_append(&mut out);
        out
    }

    /// Reads SSZ.
    ///
    /// Errors: [`ShapeError`].
    pub fn from_ssz(bytes: &[u8]) -> Result<Self, ShapeError> {
        let refused = ShapeError { what: "contribution and proof" };
        let (index, rest) = bytes.split_first_chunk().ok_or(refused)?;
        let (contribution, proof) = rest.split_last_chunk().ok_or(refused)?;
        Ok(Self {
            aggregator_index: ValidatorIndex::new(u64::from_le_bytes(*index)),
            contribution: SyncContribution::from_ssz(contribution)?,
            selection_proof: SignatureBytes::new(*proof),
        })
    }

    /// Computes the hash-tree-root.
    ///
    /// Errors: [`ShapeError`] if its bit fields do not have the chain's sizes.
    pub fn root(&self, preset: &Preset) -> Result<Root, ShapeError> {
        CONTRIBUTION_AND_PROOF.root(preset, &self.to_ssz())
    }
}

/// `TARGET_AGGREGATORS_PER_COMMITTEE` and `TARGET_AGGREGATORS_PER_SYNC_SUBCOMMITTEE`.
const TARGET_AGGREGATORS: u64 = 16;

/// Whether a validator is an aggregator of its committee. `selection_proof` is the validator's
/// full signature of the slot, and not a partial signature.
///
/// Source: consensus-specs, phase0/validator.md, `is_aggregator`.
pub fn is_aggregator(committee_length: u64, selection_proof: &SignatureBytes) -> bool {
    wins(committee_length / TARGET_AGGREGATORS, selection_proof)
}

/// Whether a sync committee member is an aggregator of its subcommittee. `selection_proof` is the
/// validator's full signature of the slot and the subcommittee.
///
/// Source: consensus-specs, altair/validator.md, `is_sync_committee_aggregator`.
pub fn is_sync_aggregator(preset: &Preset, selection_proof: &SignatureBytes) -> bool {
    wins(preset.sync_subcommittee_size() / TARGET_AGGREGATORS, selection_proof)
}

/// Draws the aggregator lottery, which selects about one in `one_in` selection proofs.
fn wins(one_in: u64, selection_proof: &SignatureBytes) -> bool {
    let hash: [u8; 32] = Sha256::digest(selection_proof.as_bytes()).into();
    let lot = hash.first_chunk().map_or(0, |lot| u64::from_le_bytes(*lot));
    lot % one_in.max(1) == 0
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::ForkName;
    use crate::testing::{gloas_vector, spec};

    fn aggregate(committees: &[u8]) -> AggregatedAttestation {
        let data = AttestationData::from_ssz_bytes(&[3; DATA_BYTES]).unwrap();
        AggregatedAttestation {
            aggregation_bits: Voters::new(vec![0b101, 0b1000]),
            data,
            signature: SignatureBytes::new([4; 96]),
            committee_bits: Voters::new(committees.to_vec()),
        }
    }

    #[test]
    fn aggregate_has_a_committee_only_if_there_is_exactly_one() {
        for (bits, committee) in [
            (&[1_u8, 0, 0, 0, 0, 0, 0, 0][..], Some(0)),
            (&[0, 0b100, 0, 0, 0, 0, 0, 0], Some(10)),
            (&[0b1000], Some(3)),
            (&[0b11, 0, 0, 0, 0, 0, 0, 0], None),
            (&[0, 1, 1, 0, 0, 0, 0, 0], None),
            (&[0; 8], None),
        ] {
            assert_eq!(aggregate(bits).committee(), committee.map(CommitteeIndex::new), "{bits:?}");
        }
    }

    #[test]
    fn aggregates_round_trip_and_truncated_ones_fail() {
        let whole = AggregateAndProof {
            aggregator_index: ValidatorIndex::new(9),
            aggregate: aggregate(&[1, 0, 0, 0, 0, 0, 0, 0]),
            selection_proof: SignatureBytes::new([5; 96]),
        };
        let bytes = whole.to_ssz();
        assert_eq!(AggregateAndProof::from_ssz(&bytes).as_ref(), Ok(&whole));
        assert!(whole.root(&spec(ForkName::Fulu, Preset::MAINNET)).is_ok());
        let small = spec(ForkName::Fulu, Preset::MINIMAL);
        assert!(whole.root(&small).is_err(), "committees of a minimal chain fit into one byte");
        for length in 0..bytes.len() - 2 {
            assert!(AggregateAndProof::from_ssz(&bytes[..length]).is_err(), "{length}");
        }
    }

    #[test]
    fn gloas_aggregate_root_matches_lodestar() {
        let whole = AggregateAndProof::from_ssz(&gloas_vector("aggregate_and_proof")).unwrap();
        let root = |fork| whole.root(&spec(fork, Preset::MINIMAL)).unwrap();
        assert_eq!(root(ForkName::Gloas).as_bytes()[..], gloas_vector("aggregate_and_proof_root"));
        assert_ne!(root(ForkName::Fulu), root(ForkName::Gloas), "the same bytes");
    }

    #[test]
    fn small_committees_have_only_aggregators_and_large_ones_few() {
        let proofs: Vec<_> = (0..=255).map(|n| SignatureBytes::new([n; 96])).collect();
        let count = |length| proofs.iter().filter(|proof| is_aggregator(length, proof)).count();
        assert_eq!((count(0), count(31)), (256, 256));
        assert!((20..=44).contains(&count(128)), "one in eight");
        let members =
            |preset| proofs.iter().filter(|proof| is_sync_aggregator(preset, proof)).count();
        assert_eq!(members(&Preset::MINIMAL), 256);
        assert!((20..=44).contains(&members(&Preset::MAINNET)), "one in eight");
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_never_panic(bytes in proptest::collection::vec(any::<u8>(), 0..500)) {
            if let Ok(read) = AggregateAndProof::from_ssz(&bytes) {
                let _ = (read.aggregate.committee(), read.root(&spec(ForkName::Gloas, Preset::MAINNET)));
            }
            if let Ok(read) = ContributionAndProof::from_ssz(&bytes) {
                prop_assert_eq!(read.to_ssz(), bytes);
                let _ = read.root(&Preset::MAINNET);
            }
        }
    }
}
