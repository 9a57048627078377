//! Private networks of this computer, such as the home network.

use std::net::Ipv4Addr;

/// Private IPv4 network of one interface.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct PrivateNetwork {
    /// Address of this computer in the network.
    pub own: Ipv4Addr,
    /// Leading bits that all addresses of the network share.
    pub prefix: u8,
}

/// Returns the private IPv4 networks of this computer's interfaces. The one that leads to the
/// internet comes first. Tunnels are left out, because other people own the networks behind them.
///
/// Sends nothing. Blocks while it asks the operating system.
pub fn private_networks() -> Vec<PrivateNetwork> {
    let mut interfaces = Vec::from_iter(netdev::interfaces());
    interfaces.retain(|one| one.is_up() && !one.is_loopback() && !one.is_point_to_point());
    interfaces.sort_by_key(|interface| !interface.default);
    let networks = interfaces.iter().flat_map(|interface| &interface.ipv4);
    let private = networks.filter(|network| network.addr().is_private());
    private
        .map(|network| PrivateNetwork { own: network.addr(), prefix: network.prefix_len() })
        .collect()
}
