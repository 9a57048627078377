//! The messages with which a node fetches the whole execution payload envelope of a decided block,
//! because its validator client can't sign the short form.
//!
//! Source: hearth.md 15.

use hearth_types::Slot;
use prost::Message as _;
use thiserror::Error;

/// The protocol of both messages; one-way.
pub const PAYLOAD_PROTOCOL: &str = "/hearth/payload/1.0.0";
/// The length limit of a message. The chain limits an envelope to 10 MiB.
pub const PAYLOAD_FRAME_BYTES: usize = 11 << 20;

/// A message about the envelope of one slot's decided block.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PayloadMessage {
    /// Asks the operator that holds the envelope to send it.
    Request(Slot),
    /// An `ExecutionPayloadEnvelope` in SSZ. **Not checked.**
    Envelope(Slot, Vec<u8>),
}

/// The bytes aren't a [`PayloadMessage`].
#[derive(Clone, Copy, Debug, Error, Eq, PartialEq)]
#[error("not a message about a payload")]
pub struct UndecodablePayloadMessage;

#[derive(Clone, prost::Message)]
struct PayloadProto {
    #[prost(uint64, tag = "1")]
    slot: u64,
    /// Empty in a request.
    #[prost(bytes = "vec", tag = "2")]
    envelope: Vec<u8>,
}

impl PayloadMessage {
    /// Encodes the message.
    pub fn encode(self) -> Vec<u8> {
        let (slot, envelope) = match self {
            Self::Request(slot) => (slot, Vec::new()),
            Self::Envelope(slot, envelope) => (slot, envelope),
        };
        PayloadProto { slot: slot.get(), envelope }.encode_to_vec()
    }

    /// Decodes a peer's message.
    pub fn decode(frame: &[u8]) -> Result<Self, UndecodablePayloadMessage> {
        let PayloadProto { slot, envelope } =
            PayloadProto::decode(frame).map_err(|_| UndecodablePayloadMessage)?;
        let slot = Slot::new(slot);
        Ok(if envelope.is_empty() { Self::Request(slot) } else { Self::Envelope(slot, envelope) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_have_the_documented_bytes() {
        for (message, bytes) in [
            (PayloadMessage::Request(Slot::new(300)), &[0x08, 0xac, 0x02][..]),
            (PayloadMessage::Envelope(Slot::new(5), vec![7, 8]), &[0x08, 5, 0x12, 2, 7, 8]),
        ] {
            assert_eq!(PayloadMessage::decode(bytes).as_ref(), Ok(&message));
            assert_eq!(message.encode(), bytes);
        }
        assert_eq!(PayloadMessage::decode(&[0x12, 9, 7]), Err(UndecodablePayloadMessage));
    }
}
