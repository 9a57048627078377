//! The messages in which operators exchange the parts of a signature, from Izar on.
//!
//! Source: hearth.md 15.

use hearth_obol_duties::{SignatureParts, SigningRound};
use hearth_types::{Duty, DutyKind, Slot, ValidatorPubkey};
use prost::Message as _;
use thiserror::Error;

use super::{DutyGater, OutsideDutyWindow};

/// The protocol of these messages; one-way.
pub const PARTS_PROTOCOL: &str = "/hearth/parts/1.0.0";

/// The length limit of a message. In 5 of 7, an operator sends up to 1,600 bytes for each of 15
/// quorums.
pub const PARTS_FRAME_BYTES: usize = 25_000;

#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
pub enum PartsRejection {
    #[error("not a message with parts of a signature")]
    Undecodable,
    /// An honest peer can be late, or have another clock.
    #[error(transparent)]
    OutsideWindow(#[from] OutsideDutyWindow),
}

#[derive(Clone, prost::Message)]
struct PartsProto {
    #[prost(uint64, tag = "1")]
    slot: u64,
    #[prost(int64, tag = "2")]
    duty_type: i64,
    #[prost(bytes = "vec", tag = "3")]
    validator: Vec<u8>,
    #[prost(uint32, tag = "4")]
    round: u32,
    #[prost(bytes = "vec", tag = "5")]
    parts: Vec<u8>,
}

pub fn encode(SignatureParts { duty, validator, round, bytes }: &SignatureParts) -> Vec<u8> {
    let proto = PartsProto {
        slot: duty.slot.get(),
        duty_type: duty.kind.number().into(),
        validator: validator.as_bytes().to_vec(),
        round: match round {
            SigningRound::First => 1,
            SigningRound::Second => 2,
        },
        parts: bytes.clone(),
    };
    proto.encode_to_vec()
}

/// Decodes a peer's message. The parts themselves can't be checked.
pub fn decode(frame: &[u8], gater: &DutyGater<'_>) -> Result<SignatureParts, PartsRejection> {
    let read = || {
        let proto = PartsProto::decode(frame).ok()?;
        let kind = DutyKind::from_number(proto.duty_type).ok()?;
        Some(SignatureParts {
            duty: Duty { slot: Slot::new(proto.slot), kind },
            validator: ValidatorPubkey::new(proto.validator.try_into().ok()?),
            round: match proto.round {
                1 => SigningRound::First,
                2 => SigningRound::Second,
                _ => return None,
            },
            bytes: proto.parts,
        })
    };

    let parts = read().ok_or(PartsRejection::Undecodable)?;
    gater.admit(parts.duty)?;
    Ok(parts)
}

#[cfg(test)]
mod tests {
    use hearth_testkit::chain_spec;
    use hearth_types::ForkName;

    use super::*;

    #[test]
    fn largest_message_fits_its_frame_and_only_counts_until_its_duty_expires() {
        let spec = chain_spec(ForkName::Izar, 32);
        let duty = Duty { slot: Slot::new(70), kind: DutyKind::Payload };
        let validator = ValidatorPubkey::new([0xa1; 48]);
        let bytes = vec![7; 20 + 15 * 80 * 20];
        let sent = SignatureParts { duty, validator, round: SigningRound::Second, bytes };
        let frame = encode(&sent);
        let in_slot = |slot| DutyGater::new(&spec, spec.slot_start(Slot::new(slot)));

        assert!(frame.len() <= PARTS_FRAME_BYTES);
        assert_eq!(frame[..6], [0x08, 70, 0x10, 16, 0x1a, 48]);
        assert_eq!(decode(&frame, &in_slot(70)), Ok(sent));
        assert!(matches!(decode(&frame, &in_slot(72)), Err(PartsRejection::OutsideWindow(_))));
        assert_eq!(decode(&frame[..30], &in_slot(70)), Err(PartsRejection::Undecodable));
    }
}
