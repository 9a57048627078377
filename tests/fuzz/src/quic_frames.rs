//! Frames of QUIC after the handshake, which any computer on the internet can complete.
//!
//! No client of the library sends broken frames. So this one takes the key of a connection, and
//! encrypts them itself.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};
use std::time::{Duration, Instant};

use hearth_p2p::connection_fuzz::{node_key, tls};
use quinn_proto::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use quinn_proto::{
    ClientConfig, Connection, DatagramEvent, Dir, Endpoint, ServerConfig, StreamId, TransportConfig,
};
use rustls::KeyLog;
use rustls::crypto::aws_lc_rs::cipher_suite::TLS13_CHACHA20_POLY1305_SHA256;
use rustls::crypto::tls13::OkmBlock;

use crate::quic::{FRAMES_BYTES, PacketKeys, encrypted};

/// Address of both sides. Their packets stay in memory.
const ADDRESS: SocketAddr = SocketAddr::V4(SocketAddrV4::new(Ipv4Addr::LOCALHOST, 3_610));
/// Number of the first packet with the input. The handshake uses lower ones.
const FIRST_NUMBER: u32 = 16;
/// Time between two packets, so that acknowledgements and losses are due.
const PACKET_INTERVAL: Duration = Duration::from_millis(30);

/// Secret from which the client's keys follow.
#[derive(Debug, Default)]
struct Secret(Mutex<Vec<u8>>);

impl KeyLog for Secret {
    fn log(&self, label: &str, _: &[u8], secret: &[u8]) {
        if label == "CLIENT_TRAFFIC_SECRET_0" {
            secret.clone_into(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner));
        }
    }
}

impl Secret {
    /// Keys for the cipher suite that nodes prefer. Source: RFC 9001, 5.1.
    fn keys(&self) -> Option<PacketKeys> {
        let suite = TLS13_CHACHA20_POLY1305_SHA256.tls13()?;
        let secret = OkmBlock::new(&self.0.lock().unwrap_or_else(PoisonError::into_inner));
        let expander = suite.hkdf_provider.expander_for_okm(&secret);
        let mut key = [0; 32];
        let mut header = [0; 32];
        let mut iv = [0; 12];
        for (name, out) in [("key", key.as_mut_slice()), ("hp", &mut header), ("iv", &mut iv)] {
            let label = format!("tls13 quic {name}");
            let lengths = [0, u8::try_from(out.len()).ok()?, u8::try_from(label.len()).ok()?];
            expander.expand_slice(&[&lengths, label.as_bytes(), &[0]], out).ok()?;
        }
        let quic = suite.quic?;
        Some((quic.header_protection_key(header.into()), quic.packet_key(key.into(), iv.into())))
    }
}

/// Settings of both sides.
struct Settings {
    client: ClientConfig,
    server: Arc<ServerConfig>,
    secret: Arc<Secret>,
}

static SETTINGS: LazyLock<Mutex<Option<Settings>>> = LazyLock::new(|| Mutex::new(Settings::new()));

impl Settings {
    fn new() -> Option<Self> {
        let key = node_key()?;
        let secret = Arc::new(Secret::default());
        let mut client = tls::make_client_config(&key, None).ok()?;
        client.key_log = secret.clone();
        let client = ClientConfig::new(Arc::new(QuicClientConfig::try_from(client).ok()?));
        let server = QuicServerConfig::try_from(tls::make_server_config(&key).ok()?).ok()?;
        let mut server = ServerConfig::with_crypto(Arc::new(server));
        // As libp2p sets them.
        let mut transport = TransportConfig::default();
        transport.max_concurrent_uni_streams(0_u32.into()).datagram_receive_buffer_size(None);
        server.transport_config(Arc::new(transport)).migration(false);
        Some(Self { client, server: Arc::new(server), secret })
    }
}

/// One side of a connection.
struct Side {
    endpoint: Endpoint,
    connection: Option<Connection>,
}

impl Side {
    fn new(server: Option<Arc<ServerConfig>>) -> Self {
        Self {
            endpoint: Endpoint::new(Arc::default(), server, false, Some([7; 32])),
            connection: None,
        }
    }

    fn receive(&mut self, packet: &[u8], now: Instant) {
        let mut answer = Vec::new();
        match (
            self.endpoint.handle(now, ADDRESS, None, None, packet.into(), &mut answer),
            &mut self.connection,
        ) {
            (Some(DatagramEvent::ConnectionEvent(_, event)), Some(connection)) => {
                connection.handle_event(event)
            }
            (Some(DatagramEvent::NewConnection(incoming)), connection) => {
                *connection =
                    self.endpoint.accept(incoming, now, &mut answer, None).ok().map(|(_, new)| new);
            }
            _ => {}
        }
    }

    /// Packets that are due.
    fn send(&mut self, now: Instant) -> Vec<Vec<u8>> {
        let Some(connection) = &mut self.connection else { return Vec::new() };
        connection.handle_timeout(now);
        while connection.poll().is_some() {}
        let next = || {
            let mut packet = Vec::new();
            connection.poll_transmit(now, 1, &mut packet).map(|_| packet)
        };
        std::iter::from_fn(next).collect()
    }

    /// Reads all streams and answers with the same bytes. Returns them.
    fn echo(&mut self, streams: &mut Vec<StreamId>) -> Vec<u8> {
        let Some(connection) = &mut self.connection else { return Vec::new() };
        streams.extend(std::iter::from_fn(|| connection.streams().accept(Dir::Bi)));
        let mut all = Vec::new();
        for stream in streams.iter().copied() {
            let mut read = Vec::new();
            if let Ok(mut chunks) = connection.recv_stream(stream).read(true) {
                while let Ok(Some(chunk)) = chunks.next(usize::MAX) {
                    read.extend_from_slice(&chunk.bytes);
                }
                let _sent_later = chunks.finalize();
            }
            let _stopped = connection.send_stream(stream).write(&read);
            all.append(&mut read);
        }
        all
    }
}

/// Sends the bytes as the frames of a new connection, in as many packets as they need. Returns what
/// the host has read from its streams. `None`: the handshake has failed.
pub(crate) fn after_handshake(frames: &[u8]) -> Option<Vec<u8>> {
    let settings = SETTINGS.lock().unwrap_or_else(PoisonError::into_inner);
    let Settings { client: config, server, secret } = settings.as_ref()?;
    let mut client = Side::new(None);
    let mut host = Side::new(Some(server.clone()));
    let mut now = Instant::now();
    client.connection = Some(client.endpoint.connect(now, config.clone(), ADDRESS, "l").ok()?.1);
    let mut last = Vec::new();
    // In the last round, the client acknowledges the end of the handshake.
    for _round in 0..4 {
        for packet in client.send(now) {
            host.receive(&packet, now);
            last = packet;
        }
        host.send(now).iter().for_each(|packet| client.receive(packet, now));
        now += PACKET_INTERVAL;
    }
    let keys = secret.keys()?;
    let name = last.get(1..9)?;
    let mut streams = Vec::new();
    let mut read = Vec::new();
    for (number, frames) in (FIRST_NUMBER..).zip(frames.chunks(FRAMES_BYTES)) {
        // Short head with a number of four bytes. Source: RFC 9000, 17.3.
        host.receive(&encrypted(&keys, &[&[0x43], name].concat(), number, frames)?, now);
        read.extend(host.echo(&mut streams));
        now += PACKET_INTERVAL;
        host.send(now);
    }
    Some(read)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corpus_has_a_stream_that_the_host_reads() {
        let frames = include_bytes!("../corpus/quic/stream-out-of-order");
        for _connection in 0..2 {
            assert_eq!(after_handshake(frames).as_deref(), Some(b"abcd".as_slice()));
        }
    }
}
