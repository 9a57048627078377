//! Asks the operating system for this computer's routers.

use std::net::{IpAddr, Ipv6Addr, SocketAddrV6};

use crab_nat::GATEWAY_PORT;
use hearth_types::is_public_address;
use netdev::Interface;
use netdev::interface::ipv6_addr_flags::Ipv6AddrFlags;

use super::Search;

/// The ways of finding a router. Tests replace them.
pub(crate) struct GatewaySearch {
    /// Addresses for the search with UPnP.
    pub(crate) search: Search,
    /// Returns the default gateway, which may support PCP.
    pub(crate) gateway: Box<dyn Fn() -> Option<IpAddr> + Send + Sync>,
    /// Returns the route to the IPv6 internet.
    pub(crate) ipv6: Box<dyn Fn() -> Option<Ipv6Route> + Send + Sync>,
}

impl Default for GatewaySearch {
    fn default() -> Self {
        let ipv6 = || ipv6_route(netdev::interfaces().collect());
        Self { search: Search::default(), gateway: Box::new(default_gateway), ipv6: Box::new(ipv6) }
    }
}

/// Route of this computer to the IPv6 internet.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Ipv6Route {
    /// Public address of this computer.
    pub(crate) own: Ipv6Addr,
    /// Router, with its port for PCP.
    pub(crate) router: SocketAddrV6,
}

/// Returns the default gateway of the operating system.
fn default_gateway() -> Option<IpAddr> {
    let gateway = netdev::default_gateway().ok()?;
    gateway.ipv4.first().map(|ip| IpAddr::V4(*ip))
}

/// Selects the interface with an IPv6 router and a public address. The one that leads to the
/// internet has priority.
fn ipv6_route(mut interfaces: Vec<Interface>) -> Option<Ipv6Route> {
    interfaces.sort_by_key(|interface| !interface.default);
    interfaces.iter().find_map(|interface| {
        let router = *interface.gateway.as_ref()?.ipv6.first()?;
        // Each interface has its own link-local addresses.
        let scope = if router.is_unicast_link_local() { interface.index } else { 0 };
        let router = SocketAddrV6::new(router, GATEWAY_PORT, 0, scope);
        Some(Ipv6Route { own: lasting_address(interface)?, router })
    })
}

/// Returns the interface's public IPv6 address, preferring a stable one. Most systems also have
/// temporary addresses, which change every day.
fn lasting_address(interface: &Interface) -> Option<Ipv6Addr> {
    let flags = interface
        .ipv6_addr_flags
        .iter()
        .copied()
        .chain(std::iter::repeat(Ipv6AddrFlags::default()));
    let addresses = interface.ipv6.iter().map(|network| network.addr()).zip(flags);
    let usable = addresses.filter(|(address, flags)| {
        is_public_address(IpAddr::V6(*address))
            && !(flags.deprecated || flags.tentative || flags.duplicated)
    });

    // `false` sorts first, so an address that isn't temporary wins.
    usable.map(|(address, flags)| (flags.temporary, address)).min().map(|(_, address)| address)
}

#[cfg(test)]
mod tests {
    use netdev::NetworkDevice;
    use netdev::ipnet::Ipv6Net;

    use super::*;

    const LASTING: Ipv6AddrFlags = Ipv6AddrFlags {
        deprecated: false,
        temporary: false,
        tentative: false,
        duplicated: false,
        permanent: false,
    };

    fn interface(index: u32, router: &str, addresses: &[(&str, Ipv6AddrFlags)]) -> Interface {
        let mut gateway = NetworkDevice::new();
        gateway.ipv6.extend(router.parse::<Ipv6Addr>());
        Interface {
            index,
            gateway: Some(gateway),
            ipv6: addresses
                .iter()
                .map(|(ip, _)| Ipv6Net::new(ip.parse().unwrap(), 64).unwrap())
                .collect(),
            ipv6_addr_flags: addresses.iter().map(|(_, flags)| *flags).collect(),
            ..Interface::dummy()
        }
    }

    #[test]
    fn lasting_public_address_is_used() {
        let temporary = Ipv6AddrFlags { temporary: true, ..LASTING };
        let deprecated = Ipv6AddrFlags { deprecated: true, ..LASTING };
        for (name, router, addresses, own) in [
            (
                "next to a temporary one",
                "fe80::1",
                vec![("2001:db8::1", temporary), ("2001:db8::2", LASTING), ("fe80::2", LASTING)],
                Some("2001:db8::2"),
            ),
            (
                "only a temporary one",
                "fe80::1",
                vec![("2001:db8::1", temporary)],
                Some("2001:db8::1"),
            ),
            ("of an earlier network", "fe80::1", vec![("2001:db8::1", deprecated)], None),
            (
                "only inside the home",
                "fe80::1",
                vec![("fd00::2", LASTING), ("fe80::2", LASTING)],
                None,
            ),
            ("without a router", "", vec![("2001:db8::1", LASTING)], None),
        ] {
            let route = ipv6_route(vec![interface(3, router, &addresses)]);
            let own: Option<Ipv6Addr> = own.map(|own: &str| own.parse().unwrap());
            assert_eq!(route.map(|route| route.own), own, "{name}");
        }
    }

    #[test]
    fn router_is_found_on_the_interface_that_leads_to_the_internet() {
        let other = interface(2, "fe80::1", &[("2001:db8:2::2", LASTING)]);
        let main =
            Interface { default: true, ..interface(3, "fe80::1", &[("2001:db8:3::2", LASTING)]) };
        let route = ipv6_route(vec![other, main]).unwrap();
        assert_eq!(route.own, "2001:db8:3::2".parse::<Ipv6Addr>().unwrap());
        assert_eq!(route.router.to_string(), "[fe80::1%3]:5351");
    }
}
