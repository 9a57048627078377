//! Maps ports on a router with UPnP.
//!
//! Any device in the home network can answer the search, so every response is read within limits:
//! see `device`.
//!
//! `igd-next` 0.18 has such limits too, but it can't replace this module:
//!
//! - Its search takes the first device that answers, even from a public address. It can't prefer
//!   the default gateway, so any device could keep the router from being asked.
//! - It only uses a router's first WAN service, even if another one has the connection.
//! - It can't choose the source address of a request, and routers only open a pinhole for the
//!   address that asks.

mod device;
mod firewall;
mod fuzz;
mod xml;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use hearth_types::is_public_address;
use tokio::net::UdpSocket;
use tokio::time::{Instant, timeout, timeout_at};

use super::{
    LEASE_S, LocalPort, MappedPort, PortMappingState, ROUTER_TIMEOUT, address_towards, outcome,
};
use device::{ActionError, Device, Location};
pub(super) use firewall::Firewall;
pub(super) use fuzz::{read_any, read_response};

/// Name of the mapping on the router's page.
const DESCRIPTION: &str = "Hearth";
/// Seconds in which devices answer a search, each after a random delay.
const ANSWERS_WITHIN_S: u8 = 2;
const SEARCH_TIMEOUT: Duration = Duration::from_secs(4);
/// Maximum device descriptions read in one search. The default gateway has this limit, and so do
/// all other devices together.
const MAX_DEVICES: usize = 4;
/// How many alternative external ports are tried if the preferred one is taken.
const OTHER_PORTS: u16 = 5;
/// Source: UPnP `WANIPConnection` 2.5 and `WANPPPConnection` 2.5, errors of `AddPortMapping`.
const CONFLICT_ERROR_CODE: u16 = 718;
const ONLY_PERMANENT_LEASES: u16 = 725;

/// Source and destination of the SSDP search, which is how UPnP devices are discovered.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Search {
    pub(crate) from: SocketAddr,
    pub(crate) to: SocketAddr,
}

impl Default for Search {
    fn default() -> Self {
        let multicast = Ipv4Addr::new(239, 255, 255, 250);
        Self { from: (Ipv4Addr::UNSPECIFIED, 0).into(), to: (multicast, 1900).into() }
    }
}

/// Responses to a search.
struct SearchResponses {
    socket: UdpSocket,
    end: Instant,
    gateway: Option<IpAddr>,
    /// Description URLs from the default gateway, or from every device if the gateway is unknown.
    tried: Vec<Location>,
    /// Description URLs from other devices, which are tried last.
    others: Vec<Location>,
    tried_others: usize,
}

impl SearchResponses {
    /// Sends a search.
    async fn to(search: Search, gateway: Option<IpAddr>) -> Option<Self> {
        let socket = UdpSocket::bind(search.from).await.ok()?;
        for version in [1, 2] {
            let request = format!(
                "M-SEARCH * HTTP/1.1\r\nHOST: 239.255.255.250:1900\r\nMAN: \"ssdp:discover\"\r\nMX: {ANSWERS_WITHIN_S}\r\n\
                 ST: urn:schemas-upnp-org:device:InternetGatewayDevice:{version}\r\n\r\n"
            );
            socket.send_to(request.as_bytes(), search.to).await.ok()?;
        }
        let end = Instant::now() + SEARCH_TIMEOUT;
        Some(Self { socket, end, gateway, tried: Vec::new(), others: Vec::new(), tried_others: 0 })
    }

    /// Returns the next description URL to try. The default gateway's are returned as they arrive,
    /// and the others only afterwards, however many of them came first.
    async fn next(&mut self) -> Option<Location> {
        let mut answer = [0; 2048];
        while self.tried.len() < MAX_DEVICES
            && let Ok(Ok((length, from))) =
                timeout_at(self.end, self.socket.recv_from(&mut answer)).await
        {
            let location =
                answer.get(..length).and_then(|answer| Location::from_response(answer, from.ip()));
            let is_gateway = self.gateway.is_none_or(|gateway| gateway == from.ip());
            let known = if is_gateway { &mut self.tried } else { &mut self.others };
            let Some(location) = location.filter(|location| !known.contains(location)) else {
                continue;
            };
            if known.len() < MAX_DEVICES {
                known.push(location.clone());
            }
            if is_gateway {
                return Some(location);
            }
        }

        let other = self.others.get(self.tried_others).cloned();
        self.tried_others = self.tried_others.saturating_add(1);
        other
    }
}

/// Client of a router that answered.
pub(super) struct Upnp {
    device: Device,
    /// Public port of each local port. It stays the same, because peers know it.
    outside: BTreeMap<LocalPort, u16>,
    /// When the ports were last mapped, the router's public address then, and the mapped ports.
    opened: Option<(Instant, IpAddr, Vec<MappedPort>)>,
}

impl Upnp {
    /// Searches for a router.
    pub(super) async fn find(search: Search, gateway: Option<IpAddr>) -> Option<Self> {
        let mut responses = SearchResponses::to(search, gateway).await?;
        while let Some(location) = responses.next().await {
            let is_gateway = gateway.is_none_or(|gateway| gateway == location.ip());
            if let Some(found) = Self::at(&location, is_gateway).await {
                return Some(found);
            }
        }
        None
    }

    async fn at(location: &Location, is_gateway: bool) -> Option<Self> {
        let device = timeout(ROUTER_TIMEOUT, Device::at(location, is_gateway)).await.ok()??;
        Some(Self { device, outside: BTreeMap::new(), opened: None })
    }

    /// Asks for the router's public address. Maps the ports again if it has changed, or if `renew`
    /// has elapsed.
    pub(super) async fn poll(&mut self, ports: &[LocalPort], renew: Duration) -> PortMappingState {
        let Ok(Ok(outside)) = timeout(ROUTER_TIMEOUT, self.device.external_ip()).await else {
            return PortMappingState::Silent;
        };
        if !is_public_address(outside) {
            return PortMappingState::Nested(outside);
        }

        match &self.opened {
            Some((at, ip, opened)) if *ip == outside && at.elapsed() < renew => {
                return PortMappingState::Open(opened.clone());
            }
            _ => {}
        }

        let Ok(here) = address_towards(self.device.address()) else {
            return PortMappingState::Silent;
        };
        let mut opened = Vec::new();
        let mut refused = None;
        for inside in ports {
            match timeout(ROUTER_TIMEOUT, self.open(here, *inside)).await {
                Ok(Ok(port)) => {
                    self.outside.insert(*inside, port);
                    opened.push(MappedPort {
                        outside: SocketAddr::new(outside, port),
                        udp: inside.udp,
                    });
                }
                Ok(Err(ActionError::Refused { reason, .. })) => refused = Some(reason),
                Ok(Err(ActionError::Silent)) | Err(_) => return PortMappingState::Silent,
            }
        }

        let found = outcome(opened, refused);
        if let PortMappingState::Open(opened) = &found {
            self.opened = Some((Instant::now(), outside, opened.clone()));
        }
        found
    }

    pub(super) async fn close(self) {
        let Some((_, _, opened)) = self.opened else { return };
        for MappedPort { outside, udp } in opened {
            let port = outside.port().to_string();
            let arguments =
                [("NewRemoteHost", ""), ("NewExternalPort", &port), ("NewProtocol", protocol(udp))];
            let _ =
                timeout(Duration::from_secs(1), self.device.act("DeletePortMapping", &arguments))
                    .await;
        }
    }

    /// Maps `inside` to this computer's address `here`, and returns the external port. Prefers the
    /// port used last time, or at first the local port's number. Tries alternatives if it's taken.
    async fn open(&self, here: IpAddr, inside: LocalPort) -> Result<u16, ActionError> {
        let mut port = self.outside.get(&inside).copied().unwrap_or(inside.port);
        for number in 0..OTHER_PORTS {
            match self.map(here, inside, port).await {
                Err(ActionError::Refused { code: CONFLICT_ERROR_CODE, .. }) => {
                    port = other_port(here, inside.port, number)
                }
                outcome => return outcome.map(|()| port),
            }
        }
        self.map(here, inside, port).await.map(|()| port)
    }

    /// Maps the external `port` with a lease, or permanently if the router supports nothing else.
    async fn map(&self, here: IpAddr, inside: LocalPort, port: u16) -> Result<(), ActionError> {
        let lease = |seconds| self.map_for(here, inside, port, seconds);
        match lease(LEASE_S).await {
            Err(ActionError::Refused { code: ONLY_PERMANENT_LEASES, .. }) => lease(0).await,
            outcome => outcome,
        }
    }

    /// `seconds`: 0 maps the port permanently.
    async fn map_for(
        &self,
        here: IpAddr,
        inside: LocalPort,
        port: u16,
        seconds: u32,
    ) -> Result<(), ActionError> {
        let [outside, local, here, seconds] =
            [port.to_string(), inside.port.to_string(), here.to_string(), seconds.to_string()];
        let arguments = [
            ("NewRemoteHost", ""),
            ("NewExternalPort", &outside),
            ("NewProtocol", protocol(inside.udp)),
            ("NewInternalPort", &local),
            ("NewInternalClient", &here),
            ("NewEnabled", "1"),
            ("NewPortMappingDescription", DESCRIPTION),
            ("NewLeaseDuration", &seconds),
        ];
        self.device.act("AddPortMapping", &arguments).await.map(drop)
    }
}

/// Returns the `number`th alternative to `port`, from 32768 up. It's derived from this computer's
/// address, so it stays the same after a restart, and normally differs between computers.
fn other_port(here: IpAddr, port: u16, number: u16) -> u16 {
    let host = match here {
        IpAddr::V4(ip) => u16::from_be_bytes([ip.octets()[2], ip.octets()[3]]),
        IpAddr::V6(ip) => ip.segments()[7],
    };
    let mixed =
        host.wrapping_mul(40_503).wrapping_add(port).wrapping_add(number.wrapping_mul(7_919));
    32_768 | mixed
}

const fn protocol(udp: bool) -> &'static str {
    if udp { "UDP" } else { "TCP" }
}

/// Only Linux has a second address on loopback.
#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    // Shows: router-answers
    #[tokio::test]
    async fn gateway_is_found_after_many_answers_of_another_device() {
        let [gateway, other] = [1, 2].map(|last| Ipv4Addr::new(127, 0, 0, last));
        let router = UdpSocket::bind((gateway, 0)).await.unwrap();
        let device = UdpSocket::bind((other, 0)).await.unwrap();
        let search = Search { from: (gateway, 0).into(), to: router.local_addr().unwrap() };
        let mut responses = SearchResponses::to(search, Some(gateway.into())).await.unwrap();
        let client = responses.socket.local_addr().unwrap();
        let answers = (0..20).map(|number| (&device, format!("http://{other}/{number}")));
        for (sender, location) in answers.chain([(&router, format!("http://{gateway}/device"))]) {
            let answer = format!("HTTP/1.1 200 OK\r\nLOCATION: {location}\r\n\r\n");
            sender.send_to(answer.as_bytes(), client).await.unwrap();
        }
        assert_eq!(responses.next().await.map(|found| found.ip()), Some(gateway.into()));
        assert_eq!(responses.others.len(), MAX_DEVICES, "the other device has a limit of its own");
    }
}
