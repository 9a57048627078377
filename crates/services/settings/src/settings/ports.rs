//! Finds the local addresses that duties depend on, so that an optional server never takes one.

use std::net::{Ipv4Addr, SocketAddr};

use super::Settings;

impl Settings {
    /// Whether listening on `address` could keep this node, or an Ethereum client on this computer,
    /// from opening a port that duties need. `is_ssv_operator` adds the port for SSV Network.
    pub fn needs_address(&self, address: SocketAddr, is_ssv_operator: bool) -> bool {
        let peers = self.listen.iter().filter_map(|listen| listen.parse().ok());
        let clients = self.beacon_nodes.iter().chain(&self.execution_client);
        let mut needed = peers
            .chain(self.validator_api)
            .chain(is_ssv_operator.then_some(self.ssv.listen))
            .chain(clients.filter_map(|url| local_address(url)));
        address.port() != 0 && needed.any(|other| overlap(address, other))
    }
}

/// The address in a URL such as `http://localhost:5052`, if it's on this computer.
fn local_address(url: &str) -> Option<SocketAddr> {
    let authority = url.split_once("://")?.1.split(['/', '?']).next()?.rsplit('@').next()?;
    let address: SocketAddr = match authority.strip_prefix("localhost:") {
        Some(port) => (Ipv4Addr::LOCALHOST, port.parse().ok()?).into(),
        None => authority.parse().ok()?,
    };
    address.ip().is_loopback().then_some(address)
}

fn overlap(one: SocketAddr, other: SocketAddr) -> bool {
    let is_everywhere = one.ip().is_unspecified() || other.ip().is_unspecified();
    one.port() == other.port() && (is_everywhere || one.ip() == other.ip())
}

#[cfg(test)]
mod tests {
    use super::*;

    // Shows: optional-port
    #[test]
    fn ports_of_peers_and_local_clients_are_needed() {
        let settings = Settings {
            listen: vec!["192.168.1.2:3610".into()],
            validator_api: "127.0.0.1:3600".parse().ok(),
            beacon_nodes: vec!["http://me:secret@localhost:5052/".into(), "http://nas:3500".into()],
            execution_client: Some("http://127.0.0.1:8545".into()),
            ..Settings::default()
        };
        for (address, is_ssv_operator, expected) in [
            ("0.0.0.0:3610", false, true),
            ("127.0.0.1:3610", false, false),
            ("127.0.0.1:3600", false, true),
            ("127.0.0.1:5052", false, true),
            ("0.0.0.0:8545", false, true),
            ("0.0.0.0:3500", false, false),
            ("127.0.0.1:13001", true, true),
            ("127.0.0.1:13001", false, false),
            ("127.0.0.1:3620", true, false),
        ] {
            let is_needed = settings.needs_address(address.parse().unwrap(), is_ssv_operator);
            assert_eq!(is_needed, expected, "{address}");
        }
    }
}
