//! Encoding of attestations: the value for consensus, and the object signed by a key share.
//!
//! A signed attestation travels in an envelope, which is a header with its fork and validator
//! index.
//!
//! The containers always have mainnet's sizes. Committee bits have 8 bytes, as in every build of
//! Charon. On chains with fewer committees, the upper bits are zero.
//!
//! Source: obol-duties.md 3.1 to 3.6.

use hearth_duties::DutyMessage;
use hearth_obol_duties::AgreedAttestation;
use hearth_types::{
    AttestationData, AttesterDuty, CommitteeIndex, ForkName, SignatureBytes, ValidatorIndex,
    decode_prefixed_hex,
};
use serde::Deserialize;
use ssz::{Decode, Encode};

use super::envelope::fork_of;
use super::payload::{Malformed, ssz_or_json};

const DATA_BYTES: usize = 128;
const DUTY_BYTES: usize = 96;
const OFFSET_BYTES: usize = 4;
const AGREED_BYTES: usize = 2 * OFFSET_BYTES + DATA_BYTES + DUTY_BYTES;

/// Encodes the agreed attestation of a validator: 232 bytes.
pub(crate) fn encode_agreed(agreed: &AgreedAttestation) -> Vec<u8> {
    let mut out = Vec::with_capacity(AGREED_BYTES);
    for offset in [2 * OFFSET_BYTES, 2 * OFFSET_BYTES + DATA_BYTES] {
        out.extend_from_slice(&(offset as u32).to_le_bytes());
    }
    agreed.data.ssz_append(&mut out);
    agreed.duty.ssz_append(&mut out);
    out
}

/// Decodes the agreed attestation of a validator. Also accepts JSON, although no known client sends
/// it.
pub(crate) fn decode_agreed(bytes: &[u8]) -> Result<AgreedAttestation, Malformed> {
    #[derive(Deserialize)]
    struct Json {
        attestation_data: AttestationData,
        attestation_duty: AttesterDuty,
    }
    let json = |Json { attestation_data, attestation_duty }| {
        Ok(AgreedAttestation { data: attestation_data, duty: attestation_duty })
    };
    ssz_or_json(bytes, agreed_from_ssz, json)
}

fn agreed_from_ssz(bytes: &[u8]) -> Result<AgreedAttestation, Malformed> {
    let malformed = Malformed::Ssz("attestation data and duty");
    let (offsets, rest) = bytes.split_first_chunk::<{ 2 * OFFSET_BYTES }>().ok_or(malformed)?;
    let (data, duty) = rest.split_first_chunk::<DATA_BYTES>().ok_or(malformed)?;
    // Both parts have a fixed size, so their little-endian offsets are always 8 and 8 + 128.
    if *offsets != [8, 0, 0, 0, 136, 0, 0, 0] {
        return Err(malformed);
    }
    Ok(AgreedAttestation {
        data: AttestationData::from_ssz_bytes(data).map_err(|_| malformed)?,
        duty: AttesterDuty::from_ssz_bytes(duty).map_err(|_| malformed)?,
    })
}

/// Attestation of Electra or later in its envelope, with the fork. The validator is included if the
/// sender knew it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct VersionedAttestation {
    pub(crate) fork: ForkName,
    pub(crate) validator_index: Option<ValidatorIndex>,
    /// An SSZ bitlist. In a partially signed attestation it's empty (`EMPTY_BITLIST`).
    pub(crate) aggregation_bits: Vec<u8>,
    pub(crate) data: AttestationData,
    pub(crate) signature: SignatureBytes,
    /// Bit `i` represents committee `i`.
    pub(crate) committee_bits: u64,
}

/// An empty SSZ bitlist, which contains only the bit that marks its end.
const EMPTY_BITLIST: u8 = 1;
/// Bits for all committees of a slot: `MAX_VALIDATORS_PER_COMMITTEE * MAX_COMMITTEES_PER_SLOT`.
const MAX_AGGREGATION_BITS: usize = 131_072;
/// Offset of the aggregation bits in the attestation: the length of the fields before them.
const BITS_OFFSET: u32 = 4 + 128 + 96 + 8;

/// The committee index doesn't fit in the 64 committee bits.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct NoSuchCommittee;

impl VersionedAttestation {
    /// Builds the standard form of an attestation that a share signed.
    pub(crate) fn from_partial(
        fork: ForkName,
        (data, committee, validator): (&AttestationData, CommitteeIndex, ValidatorIndex),
        signature: SignatureBytes,
    ) -> Result<Self, NoSuchCommittee> {
        let committee = u32::try_from(committee.get()).map_err(|_| NoSuchCommittee)?;
        Ok(Self {
            fork,
            validator_index: Some(validator),
            aggregation_bits: vec![EMPTY_BITLIST],
            data: *data,
            signature,
            committee_bits: 1_u64.checked_shl(committee).ok_or(NoSuchCommittee)?,
        })
    }

    /// Converts to the signed message. Aggregation bits are ignored, because the signature does not
    /// cover them.
    pub(crate) fn into_message(self) -> Result<(DutyMessage, SignatureBytes), Malformed> {
        if self.committee_bits.count_ones() != 1 {
            return Err(Malformed::Rule("committee bits do not name exactly one committee"));
        }
        let committee_index = CommitteeIndex::new(u64::from(self.committee_bits.trailing_zeros()));
        // Only very old peers omit the index. Without it, the attestation can't be submitted.
        let validator_index =
            self.validator_index.ok_or(Malformed::Rule("the validator index is missing"))?;
        Ok((
            DutyMessage::Attestation { data: self.data, committee_index, validator_index },
            self.signature,
        ))
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = self.fork.number().to_le_bytes().to_vec();
        if let Some(index) = self.validator_index {
            index.ssz_append(&mut out);
        }
        let value_offset = out.len() as u32 + 4;
        out.extend_from_slice(&value_offset.to_le_bytes());
        out.extend_from_slice(&BITS_OFFSET.to_le_bytes());
        self.data.ssz_append(&mut out);
        self.signature.ssz_append(&mut out);
        out.extend_from_slice(&self.committee_bits.to_le_bytes());
        out.extend_from_slice(&self.aggregation_bits);
        out
    }

    /// Decodes SSZ. Also accepts JSON, although no known client sends it.
    pub(crate) fn decode(bytes: &[u8]) -> Result<Self, Malformed> {
        ssz_or_json(bytes, Self::from_ssz, Self::from_json)
    }

    fn from_ssz(bytes: &[u8]) -> Result<Self, Malformed> {
        let malformed = Malformed::Ssz("attestation envelope");
        let (version, rest) = bytes.split_first_chunk().ok_or(malformed)?;
        let fork = fork_of(u64::from_le_bytes(*version))?;

        // The header ends with its own length as an SSZ offset: 20 bytes if it has a validator
        // index, and 12 if it doesn't.
        if let Some((index, after_index)) = rest.split_first_chunk()
            && let Some(([20, 0, 0, 0], value)) = after_index.split_first_chunk()
        {
            let index = ValidatorIndex::new(u64::from_le_bytes(*index));
            return Self::from_ssz_value(fork, Some(index), value);
        }
        match rest.split_first_chunk() {
            Some(([12, 0, 0, 0], value)) => Self::from_ssz_value(fork, None, value),
            _ => Err(malformed),
        }
    }

    /// Decodes the attestation that follows the envelope's header.
    fn from_ssz_value(
        fork: ForkName,
        validator_index: Option<ValidatorIndex>,
        value: &[u8],
    ) -> Result<Self, Malformed> {
        let malformed = Malformed::Ssz("attestation");
        let (offset, rest) = value.split_first_chunk().ok_or(malformed)?;
        let (data, rest) = rest.split_first_chunk::<DATA_BYTES>().ok_or(malformed)?;
        let (signature, rest) = rest.split_first_chunk().ok_or(malformed)?;
        let (committee_bits, aggregation_bits) = rest.split_first_chunk().ok_or(malformed)?;
        if u32::from_le_bytes(*offset) != BITS_OFFSET {
            return Err(malformed);
        }
        check_bitlist(aggregation_bits)?;
        Ok(Self {
            fork,
            validator_index,
            aggregation_bits: aggregation_bits.to_vec(),
            data: AttestationData::from_ssz_bytes(data).map_err(|_| malformed)?,
            signature: SignatureBytes::new(*signature),
            committee_bits: u64::from_le_bytes(*committee_bits),
        })
    }

    fn from_json(json: Json) -> Result<Self, Malformed> {
        let malformed = Malformed::Rule("bits are not 0x and hex digits");
        let bits = |text: &str| decode_prefixed_hex(text).ok_or(malformed);
        let aggregation_bits = bits(&json.attestation.aggregation_bits)?;
        check_bitlist(&aggregation_bits)?;
        let committee_bits = bits(&json.attestation.committee_bits)?;
        let committee_bits = committee_bits
            .try_into()
            .map_err(|_| Malformed::Rule("committee bits are not 8 bytes"))?;
        Ok(Self {
            fork: fork_of(json.version)?,
            validator_index: json.validator_index,
            aggregation_bits,
            data: json.attestation.data,
            signature: json.attestation.signature,
            committee_bits: u64::from_le_bytes(committee_bits),
        })
    }
}

#[derive(Deserialize)]
struct Json {
    version: u64,
    #[serde(default)]
    validator_index: Option<ValidatorIndex>,
    attestation: JsonAttestation,
}

#[derive(Deserialize)]
struct JsonAttestation {
    aggregation_bits: String,
    data: AttestationData,
    signature: SignatureBytes,
    committee_bits: String,
}

fn check_bitlist(bits: &[u8]) -> Result<(), Malformed> {
    let fits = bits.len() <= MAX_AGGREGATION_BITS / 8 + 1;
    let has_end_marker = bits.last().is_some_and(|last| *last != 0);
    if fits && has_end_marker {
        Ok(())
    } else {
        Err(Malformed::Rule("aggregation bits are no bitlist"))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::wire::testing::{attestation_data, attester_duty, vector};

    #[test]
    fn agreed_values_match_the_reference() {
        let (Some(ssz), Some(json)) =
            (vector("AttestationData.ssz"), vector("AttestationData.json"))
        else {
            return;
        };
        let agreed = decode_agreed(&ssz).unwrap();
        assert_eq!(decode_agreed(&json).unwrap(), agreed);
        assert_eq!(encode_agreed(&agreed), ssz);
    }

    #[test]
    fn attestations_match_the_reference() {
        let (Some(ssz), Some(json)) =
            (vector("VersionedAttestation.ssz"), vector("VersionedAttestation.json"))
        else {
            return;
        };
        let attestation = VersionedAttestation::decode(&ssz).unwrap();
        assert_eq!(VersionedAttestation::decode(&json).unwrap(), attestation);
        assert_eq!(attestation.encode(), ssz);
    }

    #[test]
    fn attestation_without_a_validator_index_is_read() {
        let good = partial_attestation(ForkName::Fulu, 3, 5).unwrap();
        let with_index = good.encode();
        let short = [&with_index[..8], &[12, 0, 0, 0], &with_index[20..]].concat();
        let without_index = VersionedAttestation { validator_index: None, ..good };
        assert_eq!(without_index.encode(), short);
        assert_eq!(VersionedAttestation::decode(&short), Ok(without_index));
    }

    #[test]
    fn signed_attestations_have_the_standard_form() {
        let written = partial_attestation(ForkName::Fulu, 3, 5).unwrap().encode();
        let mut expected = hex::decode("0600000000000000050000000000000014000000ec000000").unwrap();
        expected.extend(attestation_data(700).as_ssz_bytes());
        expected.extend([0xc1; 96]);
        expected.extend([1 << 3, 0, 0, 0, 0, 0, 0, 0, 0x01]);
        assert_eq!(written, expected);
        let electra = partial_attestation(ForkName::Electra, 3, 5).unwrap().encode();
        assert_eq!((electra[0], &electra[1..]), (5, &expected[1..]));
        let committee_index = CommitteeIndex::new(3);
        let validator_index = ValidatorIndex::new(5);
        let message = DutyMessage::Attestation {
            data: attestation_data(700),
            committee_index,
            validator_index,
        };
        let read = VersionedAttestation::decode(&written).unwrap().into_message();
        assert_eq!(read, Ok((message, SignatureBytes::new([0xc1; 96]))));
    }

    #[test]
    fn committee_beyond_the_last_bit_is_rejected() {
        for (committee, writable) in
            [(0, true), (63, true), (64, false), (1 << 32, false), (u64::MAX, false)]
        {
            let written = partial_attestation(ForkName::Fulu, committee, 5);
            assert_eq!(written.is_ok(), writable, "committee {committee}");
        }
    }

    // Shows: invalid-proposal
    #[test]
    fn malformed_agreed_values_are_rejected() {
        let agreed = AgreedAttestation { data: attestation_data(7), duty: attester_duty(1, 7) };
        let good = encode_agreed(&agreed);
        for length in 0..good.len() {
            assert!(decode_agreed(&good[..length]).is_err(), "cut to {length} bytes");
        }
        for (name, bytes) in [
            ("one byte more", [&good[..], &[0]].concat()),
            ("first offset", replaced(&good, 0, &[9])),
            ("second offset", replaced(&good, 4, &[137])),
            ("an offset beyond the end", replaced(&good, 4, &[0xff; 4])),
            ("an empty object", b"{}".to_vec()),
            ("an unfinished object", b"{\"attestation_data\":".to_vec()),
            ("an array", b"[]".to_vec()),
            ("nesting without end", b"{\"a\":".repeat(100_000)),
        ] {
            assert!(decode_agreed(&bytes).is_err(), "{name}");
        }
    }

    #[test]
    fn malformed_attestations_are_rejected() {
        let good = partial_attestation(ForkName::Fulu, 3, 5).unwrap().encode();
        for length in 0..good.len() {
            assert!(
                VersionedAttestation::decode(&good[..length]).is_err(),
                "cut to {length} bytes"
            );
        }
        let bits = good.len() - 1;
        for (name, bytes) in [
            ("deneb", replaced(&good, 0, &[4])),
            ("a fork after izar", replaced(&good, 0, &[10])),
            ("a huge fork", replaced(&good, 0, &[0xff; 8])),
            ("another value offset", replaced(&good, 16, &[21])),
            ("a value offset beyond the end", replaced(&good, 16, &[0xff; 4])),
            ("another bits offset", replaced(&good, 20, &[0xed])),
            ("bits without an end mark", replaced(&good, bits, &[0])),
            ("too many bits", [&good[..bits], &[0; MAX_AGGREGATION_BITS / 8 + 1], &[1]].concat()),
            ("an empty object", b"{}".to_vec()),
        ] {
            assert!(VersionedAttestation::decode(&bytes).is_err(), "{name}");
        }
    }

    #[test]
    fn attestation_without_a_single_committee_is_rejected() {
        let good = partial_attestation(ForkName::Fulu, 3, 5).unwrap();
        for (name, attestation) in [
            ("no committee", VersionedAttestation { committee_bits: 0, ..good.clone() }),
            ("two committees", VersionedAttestation { committee_bits: 3, ..good.clone() }),
            ("no validator index", VersionedAttestation { validator_index: None, ..good }),
        ] {
            assert!(attestation.into_message().is_err(), "{name}");
        }
    }

    proptest! {
        #[test]
        fn decoding_never_panics_on_random_bytes(bytes in proptest::collection::vec(any::<u8>(), 0..400)) {
            let _ = (decode_agreed(&bytes), VersionedAttestation::decode(&bytes));
        }

        #[test]
        fn attestations_survive_a_round_trip(slot: u64, index: u64, committee in 0_u64..64, fulu: bool) {
            let fork = if fulu { ForkName::Fulu } else { ForkName::Electra };
            let data = attestation_data(slot);
            let attestation = VersionedAttestation { data, ..partial_attestation(fork, committee, index).unwrap() };
            prop_assert_eq!(&VersionedAttestation::decode(&attestation.encode()).unwrap(), &attestation);
            let agreed = AgreedAttestation { data, duty: attester_duty(3, slot) };
            prop_assert_eq!(decode_agreed(&encode_agreed(&agreed)), Ok(agreed));
        }
    }

    fn partial_attestation(
        fork: ForkName,
        committee: u64,
        validator: u64,
    ) -> Result<VersionedAttestation, NoSuchCommittee> {
        let place = (
            &attestation_data(700),
            CommitteeIndex::new(committee),
            ValidatorIndex::new(validator),
        );
        VersionedAttestation::from_partial(fork, place, SignatureBytes::new([0xc1; 96]))
    }

    fn replaced(bytes: &[u8], position: usize, by: &[u8]) -> Vec<u8> {
        let mut bytes = bytes.to_vec();
        bytes[position..position + by.len()].copy_from_slice(by);
        bytes
    }
}
