//! Runs a libp2p circuit relay that any *host* (libp2p node) may use, within limits.
//!
//! A host that can't be dialed directly makes a *reservation* at the relay. Other hosts can then
//! open a *circuit*, a connection that the relay forwards, to it. The relay has no secret except
//! its node key, and can't read the data that it forwards.

mod dial_back;
mod places;

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use futures::StreamExt;
use libp2p::multiaddr::Protocol as Part;
use libp2p::swarm::dial_opts::DialOpts;
use libp2p::swarm::{NetworkBehaviour, SwarmEvent};
use libp2p::{Multiaddr, PeerId, Swarm, connection_limits, identify, ping, relay, swarm};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;
use zeroize::Zeroizing;

use crate::address::{self, InvalidAddress};
use crate::config::{Limits, Timing};
use crate::handshakes::Handshakes;
use crate::host::PROTOCOL_VERSION;
use crate::identity::{keypair, peer_id};
use crate::net::innermost;
use crate::start_error::StartError;
use crate::transport;
use dial_back::DialBacks;
use places::{CIRCUITS_PER_HOST, Places, usual_config};

/// Configuration of a relay.
pub struct RelayServer {
    /// Node key: secp256k1 scalar, big-endian.
    pub secret_key: Zeroizing<[u8; 32]>,
    /// Listen addresses, `ip:port`.
    pub listen: Vec<String>,
    /// Whether to listen for QUIC as well, at the same port numbers by UDP.
    pub quic: bool,
    /// Public addresses, `host:port`. Default: the listen addresses.
    pub announce: Vec<String>,
    /// Name of this software.
    pub agent: String,
    /// Hosts with a guaranteed reservation, by their compressed secp256k1 keys.
    pub named: Vec<[u8; 33]>,
    /// Limits for all other hosts.
    pub bounds: RelayBounds,
}

/// Limits of a relay.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct RelayBounds {
    /// Reservations at once.
    pub reservations: usize,
    /// Circuits at once.
    pub circuits: usize,
    /// Longest duration of a circuit. After that it must be opened again.
    pub circuit_time: Duration,
    /// Maximum bytes that a circuit carries in each direction. After that it must be opened again.
    pub circuit_bytes: u64,
}

impl Default for RelayBounds {
    fn default() -> Self {
        Self {
            reservations: 128,
            circuits: 256,
            // A cluster exchanges messages all day, and a new circuit costs it a second.
            circuit_time: Duration::from_secs(24 * 3_600),
            circuit_bytes: 4 << 30,
        }
    }
}

/// Something that happened at a relay. Hosts are identified by their base58 peer IDs.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum RelayEvent {
    /// The relay is available at these addresses, which include its ID. The first one uses TCP,
    /// which all nodes support, and is the one that most nodes can reach.
    Listening(Vec<String>),
    /// A host, by its peer id, has a reservation.
    Reserved(String),
    /// The reservation of a host has ended.
    Released(String),
    /// Two hosts have a circuit.
    Joined(String, String),
    /// The circuit of two hosts has ended.
    Parted(String, String),
    /// The relay refused a request of a host, for this reason.
    Refused(String, String),
}

#[derive(NetworkBehaviour)]
struct Behaviour {
    limits: connection_limits::Behaviour,
    handshakes: Handshakes,
    relay: relay::Behaviour,
    identify: identify::Behaviour,
    ping: ping::Behaviour,
}

/// Connections at once. A host that uses the relay needs one.
const MAX_CONNECTIONS: u32 = 1_024;
/// Maximum connections from one home network: an IPv4 address, or an IPv6 /64.
const CONNECTIONS_PER_HOME: usize = 128;
/// Interval of pings, and time limit for their answers.
const PING_INTERVAL: Duration = Duration::from_secs(5);
/// How often the relay asks a host for its addresses. Hosts push each change anyway, and every
/// report makes the relay test again the addresses that failed.
const IDENTIFY_INTERVAL: Duration = Duration::from_secs(24 * 3_600);
/// Time limit for idle connections without a reservation or circuit.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait after a new listen address, so that the system can report those of the other
/// interfaces before the list is published.
const ADDRESS_SETTLE_TIME: Duration = Duration::from_millis(200);

/// Runs a relay until `stop` is cancelled.
pub async fn serve_relay(
    config: RelayServer,
    sender: mpsc::UnboundedSender<RelayEvent>,
    stop: CancellationToken,
) -> Result<(), StartError> {
    let RelayServer { secret_key, listen, quic, announce, agent, named, bounds } = config;
    let keys = keypair(&secret_key).ok_or(StartError::InvalidSecretKey)?;
    let own_id = keys.public().to_peer_id();
    let listen: Vec<(String, Multiaddr)> = listen
        .iter()
        .map(|text| Ok((text.clone(), address::listen(text)?)))
        .collect::<Result<_, InvalidAddress>>()?;
    let announce: Vec<Multiaddr> =
        announce.iter().map(|text| address::parse_peer(text, own_id)).collect::<Result<_, _>>()?;

    // Set the limits on reservations, circuits and connections. Named hosts are exempt from most.
    let timing = Timing::default();
    let named = named.iter().map(|key| peer_id(key).ok_or(StartError::InvalidHostKey));
    let places = Places::new(named.collect::<Result<HashSet<_>, _>>()?, bounds);
    let usual = usual_config();
    let [reservation_rate_limiters, circuit_src_rate_limiters] =
        places.limiters([usual.reservation_rate_limiters, usual.circuit_src_rate_limiters]);
    let relay_config = relay::Config {
        // `Places` enforces this limit. Once the relay is full, libp2p would refuse named hosts and
        // renewals too.
        max_reservations: usize::MAX,
        max_circuits: bounds
            .circuits
            .saturating_add(places.named().len().saturating_mul(CIRCUITS_PER_HOST)),
        max_circuits_per_peer: CIRCUITS_PER_HOST,
        max_circuit_duration: bounds.circuit_time,
        max_circuit_bytes: bounds.circuit_bytes,
        reservation_rate_limiters,
        circuit_src_rate_limiters,
        ..usual
    };

    let default_limits = Limits::default();
    let limits = connection_limits::ConnectionLimits::default()
        .with_max_established(Some(MAX_CONNECTIONS))
        .with_max_established_per_peer(Some(8))
        .with_max_pending_incoming(Some(default_limits.handshakes));
    let mut limits = connection_limits::Behaviour::new(limits);
    for host in places.named() {
        limits.bypass_peer_id(host);
    }

    let behaviour = Behaviour {
        limits,
        handshakes: Handshakes::for_all(
            default_limits.handshakes_per_address,
            CONNECTIONS_PER_HOME,
        ),
        relay: relay::Behaviour::new(own_id, relay_config),
        identify: identify::Behaviour::new(
            identify::Config::new(PROTOCOL_VERSION.to_owned(), keys.public())
                .with_agent_version(agent)
                .with_interval(IDENTIFY_INTERVAL),
        ),
        ping: ping::Behaviour::new(
            ping::Config::new().with_interval(PING_INTERVAL).with_timeout(PING_INTERVAL),
        ),
    };
    let transport = transport::build_for_relay(&keys, &timing)?;
    let config = swarm::Config::with_tokio_executor().with_idle_connection_timeout(IDLE_TIMEOUT);
    let mut swarm: Swarm<Behaviour> = Swarm::new(transport, behaviour, own_id, config);

    crate::net::refuse_taken(&listen)?;
    for (text, address) in &listen {
        swarm.listen_on(address.clone()).map_err(|error| StartError::Listen {
            address: text.clone(),
            reason: innermost(&error),
        })?;
    }
    if quic {
        for address in listen.iter().filter_map(|(_, address)| address::quic_of_tcp(address)) {
            // If UDP is in use or forbidden, TCP is enough.
            if let Err(error) = swarm.listen_on(address.clone()) {
                tracing::warn!(%address, reason = innermost(&error), "not listening for QUIC");
            }
        }
    }

    for address in &announce {
        swarm.add_external_address(address.clone());
        if quic && let Some(quic_address) = address::quic_of_tcp(address) {
            swarm.add_external_address(quic_address);
        }
    }

    let mut dial_backs = DialBacks::default();

    // When the next `RelayEvent::Listening` is due, if the addresses have changed.
    let mut listed_at = None::<Instant>;
    loop {
        let event = tokio::select! {
            () = stop.cancelled() => return Ok(()),
            () = sleep_until(listed_at.unwrap_or_else(Instant::now)), if listed_at.is_some() => {
                listed_at = None;
                list_addresses(&swarm, &sender);
                continue;
            }
            event = swarm.select_next_some() => event,
        };
        match event {
            SwarmEvent::NewListenAddr { .. } | SwarmEvent::ExpiredListenAddr { .. } => {
                if announce.is_empty() {
                    announce_listener(&mut swarm, &event);
                }
                listed_at.get_or_insert_with(|| Instant::now() + ADDRESS_SETTLE_TIME);
            }
            SwarmEvent::ListenerClosed { reason: Err(error), .. } => {
                let address = listen.first().map(|(text, _)| text.clone()).unwrap_or_default();
                return Err(StartError::Listen { address, reason: error.to_string() });
            }
            // Close a connection whose pings fail. If its host has come back from another address,
            // the reservation is still on the dead connection, and other hosts would be sent there.
            SwarmEvent::Behaviour(BehaviourEvent::Ping(ping::Event {
                connection,
                result: Err(_),
                ..
            })) => {
                swarm.close_connection(connection);
            }
            SwarmEvent::ConnectionEstablished { connection_id, endpoint, .. } => {
                dial_backs.connected(connection_id, &endpoint);
            }
            SwarmEvent::ConnectionClosed { peer_id, connection_id, num_established, .. } => {
                dial_backs.closed(connection_id, &peer_id, num_established);
                if num_established == 0 {
                    places.left(&peer_id);
                }
            }
            SwarmEvent::Behaviour(BehaviourEvent::Identify(identify::Event::Received {
                peer_id,
                connection_id,
                info,
            })) => test_addresses(
                &mut swarm,
                dial_backs.reported(peer_id, connection_id, info.listen_addrs),
            ),
            SwarmEvent::OutgoingConnectionError {
                peer_id: Some(peer_id), connection_id, ..
            } => {
                test_addresses(&mut swarm, dial_backs.failed(peer_id, connection_id));
            }
            SwarmEvent::Behaviour(BehaviourEvent::Relay(event)) => {
                places.count_circuits(&event);
                if let Some(event) = relay_event(event) {
                    // A host that already knows the relay can arrive before the address list is
                    // published. Publish the list first.
                    if listed_at.take().is_some() {
                        list_addresses(&swarm, &sender);
                    }
                    let _ = sender.send(event);
                }
            }
            _ => {}
        }
    }
}

/// Announces a listen address until the system removes it. Nodes use only the first addresses of a
/// relay, so old ones could displace those that work.
fn announce_listener<B: NetworkBehaviour, E>(swarm: &mut Swarm<B>, event: &SwarmEvent<E>) {
    match event {
        SwarmEvent::NewListenAddr { address, .. } => swarm.add_external_address(address.clone()),
        SwarmEvent::ExpiredListenAddr { address, .. } => swarm.remove_external_address(address),
        _ => {}
    }
}

/// Dials hosts at the addresses that they've reported, which shows them whether they're reachable.
fn test_addresses(swarm: &mut Swarm<Behaviour>, dials: impl IntoIterator<Item = DialOpts>) {
    for dial in dials {
        if let Err(error) = swarm.dial(dial) {
            tracing::debug!(%error, "cannot test an address");
        }
    }
}

fn relay_event(event: relay::Event) -> Option<RelayEvent> {
    let name = |peer: PeerId| peer.to_base58();
    Some(match event {
        relay::Event::ReservationReqAccepted { src_peer_id, renewed: false } => {
            RelayEvent::Reserved(name(src_peer_id))
        }
        relay::Event::ReservationClosed { src_peer_id }
        | relay::Event::ReservationTimedOut { src_peer_id } => {
            RelayEvent::Released(name(src_peer_id))
        }
        relay::Event::ReservationReqDenied { src_peer_id, status } => {
            RelayEvent::Refused(name(src_peer_id), format!("{status:?}"))
        }
        relay::Event::CircuitReqAccepted { src_peer_id, dst_peer_id } => {
            RelayEvent::Joined(name(src_peer_id), name(dst_peer_id))
        }
        relay::Event::CircuitReqDenied { src_peer_id, status, .. } => {
            RelayEvent::Refused(name(src_peer_id), format!("{status:?}"))
        }
        relay::Event::CircuitClosed { src_peer_id, dst_peer_id, .. } => {
            RelayEvent::Parted(name(src_peer_id), name(dst_peer_id))
        }
        _ => return None,
    })
}

fn list_addresses(swarm: &Swarm<Behaviour>, sender: &mpsc::UnboundedSender<RelayEvent>) {
    let addresses = shown(swarm.external_addresses(), *swarm.local_peer_id());
    if !addresses.is_empty() {
        let _ = sender.send(RelayEvent::Listening(addresses));
    }
}

/// Returns the relay's addresses with its ID. TCP comes before QUIC, and within each, public
/// addresses come first, then private ones, then loopback. Returns nothing while there's no TCP
/// address, because Charon only uses TCP.
fn shown<'a>(addresses: impl Iterator<Item = &'a Multiaddr>, id: PeerId) -> Vec<String> {
    let is_quic = |address: &Multiaddr| address.iter().any(|part| part == Part::QuicV1);
    let order =
        |address| (is_quic(address), address::is_loopback(address), !address::is_public(address));
    let sorted: BTreeSet<_> = addresses
        .map(|address| (order(address), address.clone().with(Part::P2p(id)).to_string()))
        .collect();
    let has_tcp = sorted.first().is_some_and(|((is_quic, ..), _)| !is_quic);
    if !has_tcp {
        return Vec::new();
    }
    sorted.into_iter().map(|(_, address)| address).collect()
}

#[cfg(test)]
mod tests {
    use libp2p::core::transport::ListenerId;

    use super::*;

    #[tokio::test]
    async fn listen_address_is_announced_until_the_system_removes_it() {
        let keys = keypair(&[7; 32]).unwrap();
        let transport = transport::build_for_relay(&keys, &Timing::default()).unwrap();
        let id = keys.public().to_peer_id();
        let config = swarm::Config::with_tokio_executor();
        let mut swarm = Swarm::new(transport, swarm::dummy::Behaviour, id, config);
        let [server, container]: [Multiaddr; 2] =
            ["/ip4/192.0.2.9/tcp/3640", "/ip4/172.18.0.1/tcp/3640"]
                .map(|address| address.parse().unwrap());
        let listener_id = ListenerId::next();
        for event in [
            SwarmEvent::<()>::NewListenAddr { listener_id, address: server.clone() },
            SwarmEvent::NewListenAddr { listener_id, address: container.clone() },
            SwarmEvent::ExpiredListenAddr { listener_id, address: container },
        ] {
            announce_listener(&mut swarm, &event);
        }
        assert_eq!(swarm.external_addresses().collect::<Vec<_>>(), [&server]);
    }

    #[test]
    fn first_address_is_one_that_charon_can_use() {
        let id = PeerId::random();
        let listed = |addresses: &[&str]| {
            let addresses: Vec<Multiaddr> =
                addresses.iter().map(|address| address.parse().unwrap()).collect();
            let shown = shown(addresses.iter(), id);
            shown
                .iter()
                .map(|address| address.replace(&format!("/p2p/{id}"), ""))
                .collect::<Vec<_>>()
        };
        let [tcp, quic] = ["/ip4/192.0.2.9/tcp/3640", "/ip4/10.0.0.9/udp/3640/quic-v1"];
        assert_eq!(listed(&[quic, tcp]), [tcp, quic]);
        let [own, container] = ["/ip4/127.0.0.1/tcp/3640", "/ip4/172.18.0.1/tcp/3640"];
        assert_eq!(listed(&[own, container, quic, tcp]), [tcp, container, own, quic]);
        assert_eq!(listed(&[quic]), Vec::<String>::new(), "the address for TCP follows");
    }
}
