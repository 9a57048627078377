//! Message framing on the pipe between a node and its signer: an 8-byte big-endian length, then
//! JSON.
//!
//! Random bytes aren't mistaken for a message, because they start with a length far above the
//! limit.

use std::borrow::Cow;
use std::io::{self, Read, Write};

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use thiserror::Error;

/// The size limit of a message, which fits two weeks of complete signing history for 15,000
/// validators. Memory is only allocated as bytes arrive, so a false length prefix can't exhaust it.
const MAX_MESSAGE_BYTES: u64 = 8 << 30;

/// A failure in talking to the signer. The signer must not be used afterwards.
#[derive(Debug, Error)]
pub enum SignerError {
    /// The process at the other end of the pipe has exited.
    #[error("the other process has exited")]
    Ended,
    /// The other end of the pipe does not answer.
    #[error("the other process isn't responding")]
    Silent,
    /// The system rejected an operation.
    #[error(transparent)]
    Io(io::Error),
    /// A message is too long.
    #[error("a message of {bytes} bytes is too long")]
    TooLong {
        /// Its length.
        bytes: u64,
    },
    /// A message can't be parsed.
    #[error("unknown message: {0}")]
    InvalidMessage(#[from] serde_json::Error),
    /// The signer has this other version, because the binary was replaced while the node was
    /// running.
    #[error("the binary is now version {0}")]
    OtherVersion(String),
    /// The request needs the signing history or an operator key, which isn't open.
    #[error("the signing history is not open")]
    NotOpen,
}

impl From<io::Error> for SignerError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::UnexpectedEof | io::ErrorKind::BrokenPipe => Self::Ended,
            _ => Self::Io(error),
        }
    }
}

/// Sends a message.
pub fn send(pipe: &mut impl Write, message: &impl Serialize) -> Result<(), SignerError> {
    send_json(pipe, &serde_json::to_vec(message)?)
}

/// Sends a message that is JSON already.
pub fn send_json(pipe: &mut impl Write, json: &[u8]) -> Result<(), SignerError> {
    let bytes = u64::try_from(json.len()).unwrap_or(u64::MAX);
    if bytes > MAX_MESSAGE_BYTES {
        return Err(SignerError::TooLong { bytes });
    }

    pipe.write_all(&bytes.to_be_bytes())?;
    pipe.write_all(json)?;
    Ok(pipe.flush()?)
}

/// Receives the JSON of a message.
pub fn receive(pipe: &mut impl Read) -> Result<Vec<u8>, SignerError> {
    let mut length = [0; 8];
    pipe.read_exact(&mut length)?;
    let bytes = u64::from_be_bytes(length);
    if bytes > MAX_MESSAGE_BYTES {
        return Err(SignerError::TooLong { bytes });
    }

    let mut json = Vec::new();
    let received = pipe.take(bytes).read_to_end(&mut json)?;
    if u64::try_from(received).is_ok_and(|received| received == bytes) {
        Ok(json)
    } else {
        Err(SignerError::Ended)
    }
}

/// Bytes that are serialized as a hex string.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct HexBytes(pub Vec<u8>);

impl Serialize for HexBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&hex::encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for HexBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Cow::<'de, str>::deserialize(deserializer)?;
        hex::decode(text.as_bytes()).map(Self).map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_arrives_whole_or_not_at_all() {
        let mut pipe = Vec::new();
        send(&mut pipe, &[HexBytes(vec![0, 255]), HexBytes::default()]).unwrap();
        let json = receive(&mut pipe.as_slice()).unwrap();
        assert_eq!(json, br#"["00ff",""]"#);
        let again: [HexBytes; 2] = serde_json::from_slice(&json).unwrap();
        assert_eq!(again, [HexBytes(vec![0, 255]), HexBytes::default()]);
        for length in 0..pipe.len() {
            let cut = receive(&mut &pipe[..length]);
            assert!(matches!(cut, Err(SignerError::Ended)), "{length} bytes: {cut:?}");
        }
        let long = receive(&mut [0xff_u8; 100].as_slice());
        assert!(matches!(long, Err(SignerError::TooLong { bytes: u64::MAX })), "{long:?}");
    }
}
