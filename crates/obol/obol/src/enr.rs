//! Ethereum Node Records (ENRs, EIP-778). Operators exchange these to tell each other their node
//! keys, which identify their nodes.
//!
//! Source: obol-cluster.md 8; EIP-778.

use std::net::SocketAddrV4;

use data_encoding::{BASE64URL_NOPAD, Encoding, Specification};
use hearth_crypto::k1::{NodeKey, NodePublicKey, keccak256};
use hearth_types::typed::{Message, bare};
use thiserror::Error;

/// Length limit of an ENR in text form.
pub const MAX_ENR_BYTES: usize = 1024;

const ENR_PREFIX: &str = "enr:";
/// The sequence number 0, which RLP encodes as an empty string.
const SEQUENCE_ZERO: &[u8] = &[];

/// A record with the identity scheme `v4`. Decoding checks its form and its signature.
type Record = enr::Enr<enr::k256::ecdsa::SigningKey>;

/// ENR with a valid signature. It is identified by its key, not by its text.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Enr {
    text: String,
    public_key: NodePublicKey,
    tcp: Option<SocketAddrV4>,
}

/// Why a text isn't a valid ENR.
#[derive(Clone, Debug, Error, Eq, PartialEq)]
pub enum EnrError {
    /// The text is longer than [`MAX_ENR_BYTES`].
    #[error("a node record can have at most {MAX_ENR_BYTES} characters, not {0}")]
    TooLong(usize),
    /// The text does not begin with `enr:`.
    #[error("a node record must start with enr:")]
    Prefix,
    /// The rest is not base64 for URLs.
    #[error("the node record is not base64; check that you copied all of it")]
    Base64,
    /// The bytes don't follow EIP-778, or aren't signed by the record's own key.
    #[error("the node record is not valid ({0}); check that you copied all of it")]
    Invalid(alloy_rlp::Error),
    /// The `secp256k1` key isn't in compressed form.
    #[error("the node record has no valid secp256k1 key")]
    PublicKey,
    /// The text has several ENRs, but only one is expected.
    #[error("the text has {0} node records; enter only one")]
    Several(usize),
}

impl Enr {
    /// Decodes an ENR and checks its signature. Padding at the end, as in old files, is ignored.
    pub fn parse(text: &str) -> Result<Self, EnrError> {
        if text.len() > MAX_ENR_BYTES {
            return Err(EnrError::TooLong(text.len()));
        }

        let text = text.trim_end_matches('=');
        let encoded = text.strip_prefix(ENR_PREFIX).ok_or(EnrError::Prefix)?;
        let bytes = lenient_base64().decode(encoded.as_bytes()).map_err(|_| EnrError::Base64)?;
        let record: Record = alloy_rlp::decode_exact(bytes).map_err(EnrError::Invalid)?;

        // The library also accepts other encodings of the key.
        let public_key = record
            .get_decodable::<[u8; 33]>("secp256k1")
            .and_then(|bytes| NodePublicKey::from_bytes(&bytes.ok()?).ok())
            .ok_or(EnrError::PublicKey)?;

        Ok(Self { text: text.to_owned(), public_key, tcp: record.tcp4_socket() })
    }

    /// Finds the ENRs in a pasted text. There may be words, quotes or line breaks around and inside
    /// them. Each result is an ENR or an error. The list is never empty.
    pub fn find(text: &str) -> Vec<Result<Self, EnrError>> {
        let message = Message::new(text);
        // A signed record is longer than 55 bytes, so its RLP header makes the base64 start with a
        // hyphen. That tells it apart from ordinary text after `enr:`.
        let is_record = |at: &usize| message.from(*at).starts_with('-');
        let mut starts: Vec<usize> = message.after(ENR_PREFIX).filter(is_record).collect();
        // The record may have been pasted without its prefix.
        if starts.is_empty() && bare(text).starts_with('-') {
            starts.extend(message.from(0).find('-'));
        }
        // Nothing looks like a record, so let the parser say what's wrong.
        if starts.is_empty() {
            return vec![Self::parse(bare(text))];
        }

        // A line break may be inside a record or at its end, so each possible end is tried.
        let parse_at = |start| {
            let mut first_error = None;
            for data in message.data(start).map(|data| data.get(..=MAX_ENR_BYTES).unwrap_or(data)) {
                match Self::parse(&format!("{ENR_PREFIX}{data}")) {
                    Ok(record) => return Ok(record),
                    Err(error) => first_error = first_error.or(Some(error)),
                }
            }
            Err(first_error.unwrap_or(EnrError::Prefix))
        };
        starts.into_iter().map(parse_at).collect()
    }

    /// Finds the only ENR in a pasted text.
    pub fn find_one(text: &str) -> Result<Self, EnrError> {
        let mut found = Self::find(text);
        match found.pop() {
            Some(record) if found.is_empty() => record,
            _ => Err(EnrError::Several(found.len().saturating_add(1))),
        }
    }

    /// Creates an ENR with the key and no other data. The same key always gives the same text.
    pub fn create(key: &NodeKey) -> Self {
        // The `enr` crate's builder signs with a random nonce, so its text would differ each time.
        let public_key = key.public();
        let key_bytes = public_key.to_bytes();
        let content: [&[u8]; 5] = [SEQUENCE_ZERO, b"id", b"v4", b"secp256k1", &key_bytes];

        let [signature @ .., _v] = key.sign(&keccak256(&rlp_list(&content)));
        let record = rlp_list(&[&[signature.as_slice()], content.as_slice()].concat());
        Self {
            text: format!("{ENR_PREFIX}{}", BASE64URL_NOPAD.encode(&record)),
            public_key,
            tcp: None,
        }
    }

    /// Text of the ENR, without padding.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// TCP address in the record. Relays have one, operators do not.
    pub const fn tcp(&self) -> Option<SocketAddrV4> {
        self.tcp
    }

    /// Public key of the node.
    pub fn public_key(&self) -> &NodePublicKey {
        &self.public_key
    }
}

fn rlp_list(items: &[&[u8]]) -> Vec<u8> {
    let mut list = Vec::new();
    alloy_rlp::encode_list::<_, [u8]>(items, &mut list);
    list
}

/// Base64 for URLs. Like other readers, it ignores the unused bits of the last character.
fn lenient_base64() -> Encoding {
    let mut specification: Specification = BASE64URL_NOPAD.specification();
    specification.check_trailing_bits = false;
    specification.encoding().expect("the standard encoding stays well-formed without that check")
}
