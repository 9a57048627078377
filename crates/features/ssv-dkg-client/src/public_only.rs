//! Stops addresses from the untrusted operator directory from reaching into the local network.

use std::net::{IpAddr, SocketAddr};

use hearth_types::is_public_address;
use hearth_web::source_address;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};

use crate::error::ConnectionError;

/// The length of the prefix that the IPv6 addresses of one home network usually share.
const HOME_PREFIX_BITS: u32 = 56;

/// A DNS resolver that refuses a name unless all of its addresses are public.
///
/// The connection uses exactly the addresses that were checked, so a name server can't get around
/// the check by responding differently a second time (DNS rebinding).
pub(crate) struct PublicResolver;

impl Resolve for PublicResolver {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(resolve(name.as_str().to_owned()))
    }
}

async fn resolve(host: String) -> Result<Addrs, Box<dyn std::error::Error + Send + Sync>> {
    let addresses: Vec<SocketAddr> = tokio::net::lookup_host((host, 0_u16)).await?.collect();
    addresses.iter().try_for_each(|address| check(address.ip()))?;
    Ok(Box::new(addresses.into_iter()))
}

/// Refuses private addresses. Also refuses this computer's own public address, and the others in
/// its IPv6 home network.
pub(crate) fn check(target: IpAddr) -> Result<(), ConnectionError> {
    let target = target.to_canonical();
    if !is_public_address(target)
        || source_address(target).is_some_and(|own| is_same_home(own, target))
    {
        return Err(ConnectionError::HomeNetwork);
    }
    Ok(())
}

/// Whether `target` is this computer's address `own`, or shares its IPv6 home prefix.
fn is_same_home(own: IpAddr, target: IpAddr) -> bool {
    match (own, target) {
        (IpAddr::V6(own), IpAddr::V6(target)) => {
            (own.to_bits() ^ target.to_bits()).leading_zeros() >= HOME_PREFIX_BITS
        }
        _ => own == target,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_addresses_of_the_own_network_are_at_home() {
        for (own, target, expected) in [
            ("2001:db8:0:100::7", "2001:db8:0:1ff::1", true),
            ("2001:db8:0:100::7", "2001:db8:0:200::1", false),
            ("203.0.113.7", "203.0.113.7", true),
            ("203.0.113.7", "203.0.113.8", false),
        ] {
            assert_eq!(
                is_same_home(own.parse().unwrap(), target.parse().unwrap()),
                expected,
                "{target}"
            );
        }
    }
}
