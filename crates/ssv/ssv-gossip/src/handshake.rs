//! The handshake between SSV nodes.
//!
//! After connecting, each node sends a *record* of its network and its subnets. The record is a
//! libp2p signed envelope with a JSON payload.
//!
//! Source: ssv-network.md 4.3.

use std::io;

use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use libp2p::core::SignedEnvelope;
use libp2p::identity::Keypair;
use libp2p::{PeerId, StreamProtocol};
use serde::{Deserialize, Serialize};

use crate::config::Subnets;

pub(crate) const PROTOCOL: StreamProtocol = StreamProtocol::new("/ssv/info/0.0.1");
/// The envelope's signature domain. It's unrelated to the `domain` that identifies a network.
const DOMAIN: &str = "ssv";
const PAYLOAD_TYPE: &[u8] = b"ssv/nodeinfo";
const MAX_BYTES: u64 = 4_096;
/// The client name and version that this node reports to its peers.
pub(crate) const AGENT_VERSION: &str = concat!("Hearth/v", env!("CARGO_PKG_VERSION"));

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Payload {
    /// An unused entry, the network's domain type in hex, and [`Metadata`] as a JSON string.
    entries: Vec<String>,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase", default)]
struct Metadata {
    node_version: String,
    execution_node: String,
    consensus_node: String,
    subnets: String,
}

/// What a node says about itself in the handshake.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NodeInfo {
    pub peer: PeerId,
    /// The domain type of the node's network.
    pub domain: [u8; 4],
    pub subnets: Subnets,
}

impl NodeInfo {
    /// Decodes a record. Returns `None` if it's malformed or its signature is invalid.
    pub fn read(bytes: &[u8]) -> Option<Self> {
        let envelope = SignedEnvelope::from_protobuf_encoding(bytes).ok()?;
        let (payload, key) =
            envelope.payload_and_signing_key(DOMAIN.to_owned(), PAYLOAD_TYPE).ok()?;

        let Payload { entries } = serde_json::from_slice(payload).ok()?;
        let domain = entries.get(1).filter(|text| text.starts_with("0x"))?;
        let domain = hex::decode_to_array(domain).ok()?;
        let metadata: Metadata = serde_json::from_str(entries.get(2)?).ok()?;
        let subnets = Subnets::from_bytes(hex::decode_to_array(&metadata.subnets).ok()?);
        Some(Self { peer: key.to_peer_id(), domain, subnets })
    }
}

/// Builds and signs this node's record.
pub(crate) fn record(keys: &Keypair, domain: [u8; 4], subnets: Subnets) -> Option<Vec<u8>> {
    let metadata = Metadata {
        node_version: AGENT_VERSION.to_owned(),
        subnets: hex::encode(subnets.to_bytes()),
        ..Metadata::default()
    };
    let entries = vec![
        String::new(),
        format!("0x{}", hex::encode(domain)),
        serde_json::to_string(&metadata).ok()?,
    ];

    let payload = serde_json::to_vec(&Payload { entries }).ok()?;
    Some(
        SignedEnvelope::new(keys, DOMAIN.to_owned(), PAYLOAD_TYPE.to_vec(), payload)
            .ok()?
            .into_protobuf_encoding(),
    )
}

/// The wire format: each side writes its record and closes its half of the stream.
#[derive(Clone, Copy, Default)]
pub(crate) struct Codec;

/// Reads to the end of the stream, but no more than `MAX_BYTES`.
async fn read(stream: impl AsyncRead + Unpin) -> io::Result<Vec<u8>> {
    let mut record = Vec::new();
    stream.take(MAX_BYTES).read_to_end(&mut record).await.map(|_| record)
}

impl libp2p_request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Vec<u8>;
    type Response = Vec<u8>;

    async fn read_request<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        stream: &mut T,
    ) -> io::Result<Vec<u8>> {
        read(stream).await
    }

    async fn read_response<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        stream: &mut T,
    ) -> io::Result<Vec<u8>> {
        read(stream).await
    }

    async fn write_request<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        stream: &mut T,
        record: Vec<u8>,
    ) -> io::Result<()> {
        stream.write_all(&record).await
    }

    async fn write_response<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        stream: &mut T,
        record: Vec<u8>,
    ) -> io::Result<()> {
        stream.write_all(&record).await
    }
}
