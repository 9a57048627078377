//! Makes macOS ask the user whether Hearth may use the local network.
//!
//! Only the app's child processes use that network: `ssh` and the node. macOS blocks them until the
//! app has the permission, but doesn't reliably ask on their behalf. So the app connects a UDP
//! socket to a local address, which brings up the question without sending a packet. Once the user
//! has answered, macOS doesn't ask again.
//!
//! Source: Apple, TN3179 "Understanding local network privacy", "Trigger the local network alert".

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV6, UdpSocket};

use netdev::Interface;

/// The UI's commands that can make `ssh` or the node connect to another computer at home.
const LOCAL_NETWORK_COMMANDS: [&str; 4] =
    ["app_server", "app_new_server", "find_beacons", "search_home"];
const DISCARD_PORT: u16 = 9;

/// Brings up the question on macOS, without waiting for the answer. Does nothing on other systems.
pub(crate) fn request_access() {
    if !cfg!(target_os = "macos") {
        return;
    }

    for address in netdev::interfaces().flat_map(|interface| neighbor_addresses(&interface)) {
        if let Err(error) = connect_udp(address) {
            tracing::debug!(%error, "cannot connect to the local network");
        }
    }
}

/// Requests access again if `command` needs it. The Mac may have been offline when the app started.
pub(crate) fn request_access_for(command: &str) {
    if LOCAL_NETWORK_COMMANDS.contains(&command) {
        request_access();
    }
}

/// Picks an address other than our own in each of the interface's local networks. It doesn't matter
/// whether a computer has that address.
fn neighbor_addresses(interface: &Interface) -> Vec<SocketAddr> {
    // For macOS, only networks with broadcast are local. That rules out loopback and VPNs.
    if !interface.is_up() || !interface.is_broadcast() {
        return Vec::new();
    }

    let mut addresses = Vec::new();
    for network in &interface.ipv4 {
        if let Some(host) = network.hosts().rfind(|host| *host != network.addr()) {
            addresses.push(SocketAddr::from((host, DISCARD_PORT)));
        }
    }
    for network in interface.ipv6.iter().filter(|network| network.addr().is_unicast_link_local()) {
        if let Some(host) = network.hosts().rfind(|host| *host != network.addr()) {
            addresses.push(SocketAddrV6::new(host, DISCARD_PORT, 0, interface.index).into());
        }
    }
    addresses
}

fn connect_udp(address: SocketAddr) -> io::Result<UdpSocket> {
    let socket = match address {
        SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?,
        SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0))?,
    };
    socket.connect(address)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use hearth_api::commands::Request;

    use super::*;

    #[test]
    fn each_local_network_gets_an_address_that_is_not_our_own() {
        // These interface flags have the same values on every system.
        const UP: u32 = 1;
        const BROADCAST: u32 = 2;
        let link_local = "[fe80::ffff:ffff:ffff:ffff%4]:9";

        for (name, flags, own, expected) in [
            ("Wi-Fi", UP | BROADCAST, "192.168.1.20/24", vec!["192.168.1.254:9", link_local]),
            ("last host", UP | BROADCAST, "192.168.1.254/24", vec!["192.168.1.253:9", link_local]),
            ("only host", UP | BROADCAST, "192.168.1.20/32", vec![link_local]),
            ("turned off", BROADCAST, "192.168.1.20/24", vec![]),
            ("VPN", UP, "10.8.0.2/24", vec![]),
        ] {
            let interface = Interface {
                index: 4,
                flags,
                ipv4: vec![own.parse().unwrap()],
                ipv6: vec!["2001:db8::20/64".parse().unwrap(), "fe80::20/64".parse().unwrap()],
                ..Interface::dummy()
            };
            let addresses: Vec<String> =
                neighbor_addresses(&interface).iter().map(ToString::to_string).collect();
            assert_eq!(addresses, expected, "{name}");
        }
    }

    #[test]
    fn connecting_sends_no_packet() {
        let neighbor = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let socket = connect_udp(neighbor.local_addr().unwrap()).unwrap();

        socket.send(b"first").unwrap();
        let mut packet = [0; 16];
        let length = neighbor.recv(&mut packet).unwrap();
        assert_eq!(&packet[..length], b"first");
    }

    /// Only a Mac would show the question, so this checks the source code instead.
    #[test]
    fn app_asks_before_ssh_or_the_node_can_use_the_network() {
        let main = include_str!("main.rs");
        let rpc = include_str!("rpc.rs");
        for (code, request, later) in [
            (main, "local_network::request_access();", ".resume(app"),
            (main, "local_network::request_access();", "spawn(start_node("),
            (rpc, "local_network::request_access_for(command);", "server::handle_request("),
            (rpc, "local_network::request_access_for(command);", "None => handle_for_local_node("),
        ] {
            assert!(code.find(request).expect(request) < code.find(later).expect(later), "{later}");
        }

        for command in LOCAL_NETWORK_COMMANDS {
            let exists =
                Request::NAMES.contains(&command) || rpc.contains(&format!("\"{command}\" =>"));
            assert!(exists, "{command}");
        }
    }
}
