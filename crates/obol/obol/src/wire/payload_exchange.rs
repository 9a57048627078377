//! The messages that move a decided block's payload between nodes: to a validator client that can't
//! sign the short form, or to a peer that publishes it in its holder's place. From Izar on, the same
//! goes for the block.
//!
//! Source: hearth.md 15.

use hearth_obol_duties::PayloadHandover;
use hearth_types::{Slot, ValidatorSignature};
use prost::Message as _;
use thiserror::Error;

/// The protocol of these messages; one-way.
pub const PAYLOAD_PROTOCOL: &str = "/hearth/payload/1.0.0";
/// The length limit of a message. The chain limits an envelope to 10 MiB, and 72 blobs with their
/// proofs take less than that.
pub const PAYLOAD_FRAME_BYTES: usize = 21 << 20;

/// A message about the envelope of one slot's decided block.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PayloadMessage {
    /// Asks the operator that holds the envelope to send it.
    Request(Slot),
    /// An `ExecutionPayloadEnvelope` in SSZ. **Not checked.**
    Envelope(Slot, Vec<u8>),
    /// A signed payload to publish. **Not checked.**
    Handover(PayloadHandover),
    /// A signed block to publish. **Not checked.**
    Block(PayloadHandover),
}

/// The bytes aren't a [`PayloadMessage`].
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("not a message about a payload")]
pub struct UndecodablePayloadMessage;

#[derive(Clone, prost::Message)]
struct PayloadProto {
    #[prost(uint64, tag = "1")]
    slot: u64,
    #[prost(bytes = "vec", tag = "2")]
    envelope: Vec<u8>,
    #[prost(bytes = "vec", tag = "3")]
    contents: Vec<u8>,
    #[prost(bytes = "vec", tag = "4")]
    signature: Vec<u8>,
    #[prost(bool, tag = "5")]
    is_block: bool,
}

impl PayloadMessage {
    /// Encodes the message.
    pub fn encode(self) -> Vec<u8> {
        let about = |slot: Slot| PayloadProto { slot: slot.get(), ..PayloadProto::default() };
        let passed = |PayloadHandover { slot, contents, signature }, is_block| PayloadProto {
            contents: contents.to_vec(),
            signature: signature.as_bytes().to_vec(),
            is_block,
            ..about(slot)
        };
        let proto = match self {
            Self::Request(slot) => about(slot),
            Self::Envelope(slot, envelope) => PayloadProto { envelope, ..about(slot) },
            Self::Handover(handover) => passed(handover, false),
            Self::Block(handover) => passed(handover, true),
        };

        proto.encode_to_vec()
    }

    /// Decodes a peer's message.
    pub fn decode(frame: &[u8]) -> Result<Self, UndecodablePayloadMessage> {
        let PayloadProto { slot, envelope, contents, signature, is_block } =
            PayloadProto::decode(frame).map_err(|_| UndecodablePayloadMessage)?;
        let slot = Slot::new(slot);

        if !contents.is_empty() {
            let signature =
                ValidatorSignature::from_bytes(&signature).ok_or(UndecodablePayloadMessage)?;
            let handover = PayloadHandover { slot, contents: contents.into(), signature };
            return Ok(if is_block { Self::Block(handover) } else { Self::Handover(handover) });
        }

        Ok(if envelope.is_empty() { Self::Request(slot) } else { Self::Envelope(slot, envelope) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_the_documented_bytes() {
        let handover = PayloadHandover {
            slot: Slot::new(5),
            contents: [7, 8].into(),
            signature: hearth_types::SignatureBytes::new([9; 96]).into(),
        };
        let handed_over = [&[0x08, 5, 0x1a, 2, 7, 8, 0x22, 96][..], &[9; 96]].concat();
        for (message, bytes) in [
            (PayloadMessage::Block(handover.clone()), &[&handed_over[..], &[0x28, 1]].concat()[..]),
            (PayloadMessage::Handover(handover), &handed_over[..]),
            (PayloadMessage::Request(Slot::new(300)), &[0x08, 0xac, 0x02][..]),
            (PayloadMessage::Envelope(Slot::new(5), vec![7, 8]), &[0x08, 5, 0x12, 2, 7, 8]),
        ] {
            assert_eq!(PayloadMessage::decode(bytes).as_ref(), Ok(&message));
            assert_eq!(message.encode(), bytes);
        }
        for invalid in [&[0x12, 9, 7][..], &[0x1a, 1, 7, 0x22, 1, 9]] {
            assert_eq!(PayloadMessage::decode(invalid), Err(UndecodablePayloadMessage));
        }
    }
}
