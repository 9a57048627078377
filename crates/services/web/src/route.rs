//! Queries the operating system's routing table.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

/// Address that this computer would connect from. Sends nothing.
pub fn source_address(target: IpAddr) -> Option<IpAddr> {
    let any: IpAddr =
        if target.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect((target, 443)).ok()?;
    Some(socket.local_addr().ok()?.ip())
}
