//! QUIC connections with a node: the first packet, the certificate, and the frames after the
//! handshake.

use std::sync::{LazyLock, Mutex, PoisonError};

use hearth_p2p::connection_fuzz::{QuicHost, tls};
use rustls::Side;
use rustls::crypto::aws_lc_rs::cipher_suite::TLS13_AES_128_GCM_SHA256;
use rustls::quic::{HeaderProtectionKey, PacketKey, Version};

use crate::quic_frames::after_handshake;

/// Length of the frames in the shortest packet that begins a connection.
pub(crate) const FRAMES_BYTES: usize = 1_162;
/// Length of that packet from its number on, as QUIC writes it.
const LENGTH: [u8; 2] = (0x4000 + 4 + 1_162 + 16_u16).to_be_bytes();

/// Keys for the head and for the content of a packet.
pub(crate) type PacketKeys = (Box<dyn HeaderProtectionKey>, Box<dyn PacketKey>);

/// Host, and the number of connections.
struct Client {
    host: QuicHost,
    connections: u64,
}

static CLIENT: LazyLock<Mutex<Option<Client>>> =
    LazyLock::new(|| Mutex::new(QuicHost::start().map(|host| Client { host, connections: 0 })));

/// Sends the bytes to a host as they are, as the frames of the first packet of a connection, and as
/// the frames after its handshake. Reads them as a certificate.
pub fn quic(input: &[u8]) {
    let _invalid = tls::certificate::parse(&input.into());
    assert!(after_handshake(input).is_some(), "the handshake has failed");
    let mut client = CLIENT.lock().unwrap_or_else(PoisonError::into_inner);
    let Some(Client { host, connections }) = client.as_mut() else { return };
    *connections += 1;
    let first =
        first_packet(connections.to_be_bytes(), input).expect("the cipher suite supports QUIC");
    host.receive(&[input, &first]);
}

/// Encrypts the frames, with the public key of the first packet. Source: RFC 9001, 5.
fn first_packet(connection: [u8; 8], frames: &[u8]) -> Option<Vec<u8>> {
    let suite = TLS13_AES_128_GCM_SHA256.tls13()?.quic_suite()?;
    let keys = suite.keys(&connection, Side::Client, Version::V1).local;
    let mut frames: Vec<u8> = frames.iter().copied().take(FRAMES_BYTES).collect();
    frames.resize(FRAMES_BYTES, 0);
    let start = [0xc3, 0, 0, 0, 1, 8];
    // The own connection has no name, and there is no token. The number of the packet is 0.
    let head = [start.as_slice(), &connection, &[0, 0], &LENGTH].concat();
    encrypted(&(keys.header, keys.packet), &head, 0, &frames)
}

/// Makes a packet. Its head ends before the number.
pub(crate) fn encrypted(
    (header, packet): &PacketKeys,
    head: &[u8],
    number: u32,
    frames: &[u8],
) -> Option<Vec<u8>> {
    let mut head = [head, &number.to_be_bytes()].concat();
    let mut frames = frames.to_vec();
    let tag = packet.encrypt_in_place(number.into(), &head, &mut frames).ok()?;
    frames.extend_from_slice(tag.as_ref());
    let (first, rest) = head.split_first_mut()?;
    header.encrypt_in_place(frames.get(..16)?, first, rest.last_chunk_mut::<4>()?).ok()?;
    Some([head, frames].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corpus_has_a_certificate_of_a_node() {
        let certificate = include_bytes!("../corpus/quic/certificate").as_slice();
        assert!(tls::certificate::parse(&certificate.into()).is_ok());
    }
}
