//! The host names that Eth Docker and Dappnode give their clients.
//!
//! Eth Docker and Dappnode are called *stacks* here. Their host names only exist inside the stack's
//! own network. Anywhere else, a lookup goes to a resolver that could answer with anyone's server.
//! So the search for beacon nodes only looks these names up from inside that network, and every
//! connection checks the address that a name resolves to.
//!
//! Sources: `default.env` and `ethd` in ethstaker/eth-docker; `packages/params` and
//! `packages/stakers` in dappnode/DNP_DAPPMANAGER; `docker-compose.yml` in dappnode/DNP_WIREGUARD.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use futures::future::join_all;
use hearth_types::is_public_address;
use hearth_web::source_address;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use tokio::time::timeout;

const BEACON_NODES: [(&str, u16); 5] = [
    ("consensus", 5052),
    // Caplin runs in the execution client's container.
    ("execution", 5052),
    ("beacon-chain.mainnet.dncore.dappnode", 3500),
    ("beacon-chain.hoodi.dncore.dappnode", 3500),
    ("beacon-chain.sepolia.dncore.dappnode", 3500),
];

/// The resolver that Docker gives each container in a Compose network.
const DOCKER_RESOLVER: &str = "127.0.0.11";
/// Dappnode's resolver. Its network, 172.33.0.0/16, looks private but is public address space.
const DAPPNODE_RESOLVER: IpAddr = IpAddr::V4(Ipv4Addr::new(172, 33, 1, 2));
/// A documentation address, used to ask the routing table for the default route.
const INTERNET: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1));
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns the local address that this computer would connect to a target from. Tests replace it.
type Routes = fn(IpAddr) -> Option<IpAddr>;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Stack {
    EthDocker,
    Dappnode,
}

/// Returns the beacon node URLs of the stacks whose networks this computer has joined.
pub async fn stack_beacon_urls() -> Vec<String> {
    let candidates = BEACON_NODES.map(|(host, port)| async move {
        if !Stack::from_host(host)?.resolves_inside(lookup(host), source_address).await {
            return None;
        }
        Some(format!("http://{host}:{port}"))
    });
    join_all(candidates).await.into_iter().flatten().collect()
}

impl Stack {
    pub(crate) fn from_host(host: &str) -> Option<Self> {
        match host {
            _ if is_eth_docker_name(host) && uses_docker_resolver() => Some(Self::EthDocker),
            _ if is_dappnode_name(host) => Some(Self::Dappnode),
            _ => None,
        }
    }

    /// The name of the execution client that belongs to a beacon node.
    pub(crate) fn execution_host(self, beacon_host: &str) -> String {
        match self {
            Self::EthDocker => "execution".to_owned(),
            Self::Dappnode => beacon_host.replacen("beacon-chain.", "execution.", 1),
        }
    }

    /// Whether `lookup` resolves only to addresses inside the stack's network. A search only offers
    /// a host name if it does.
    async fn resolves_inside(
        self,
        lookup: impl Future<Output = io::Result<Vec<IpAddr>>>,
        routes: Routes,
    ) -> bool {
        // The lookup alone would tell an internet provider that someone here is staking.
        if matches!(self, Self::Dappnode) && !self.is_inside(DAPPNODE_RESOLVER, routes) {
            return false;
        }

        let Ok(Ok(addresses)) = timeout(LOOKUP_TIMEOUT, lookup).await else {
            return false;
        };
        !addresses.is_empty() && addresses.iter().all(|address| self.is_inside(*address, routes))
    }

    /// Whether the address is in the stack's network, and this computer has joined that network.
    fn is_inside(self, address: IpAddr, routes: Routes) -> bool {
        let Some(local_address) = routes(address) else {
            return false;
        };

        let is_attached = is_same_subnet(local_address, address);
        match self {
            Self::EthDocker => is_attached,
            Self::Dappnode => {
                // If internet traffic leaves from a different local address, the route to `address`
                // goes through a VPN.
                let is_through_vpn = routes(INTERNET) != Some(local_address);
                is_same_subnet(address, DAPPNODE_RESOLVER) && (is_attached || is_through_vpn)
            }
        }
    }

    /// Whether a host name from the settings may be used when it resolves to `address`. This is
    /// more lenient than a search, because an owner may reach the stack through their router or a
    /// private proxy.
    fn may_connect(self, address: IpAddr, routes: Routes) -> bool {
        if !is_public_address(address) {
            return true;
        }

        match self {
            Self::EthDocker => self.is_inside(address, routes),
            Self::Dappnode => is_same_subnet(address, DAPPNODE_RESOLVER),
        }
    }
}

/// A DNS resolver that drops addresses on the internet. It's needed because lookups of a saved host
/// name fall through to public DNS while the container or the VPN is down.
impl Resolve for Stack {
    fn resolve(&self, name: Name) -> Resolving {
        let stack = *self;
        Box::pin(async move {
            let mut addresses = lookup(name.as_str()).await?;
            addresses.retain(|address| stack.may_connect(*address, source_address));
            if addresses.is_empty() {
                return Err(
                    "this name resolves to a server on the internet instead of your own client"
                        .into(),
                );
            }

            let sockets: Addrs =
                Box::new(addresses.into_iter().map(|address| SocketAddr::new(address, 0)));
            Ok(sockets)
        })
    }
}

async fn lookup(host: &str) -> io::Result<Vec<IpAddr>> {
    Ok(tokio::net::lookup_host((host, 0)).await?.map(|socket| socket.ip()).collect())
}

pub(crate) fn is_eth_docker_name(host: &str) -> bool {
    matches!(host, "consensus" | "execution")
}

pub(crate) fn is_dappnode_name(host: &str) -> bool {
    host.ends_with(".dncore.dappnode")
}

/// Whether this computer has joined Dappnode's network. Sends nothing.
pub(crate) fn is_in_dappnode_network() -> bool {
    Stack::Dappnode.is_inside(DAPPNODE_RESOLVER, source_address)
}

pub(crate) fn uses_docker_resolver() -> bool {
    let config = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
    config.lines().any(|line| line.split_whitespace().eq(["nameserver", DOCKER_RESOLVER]))
}

/// Assumes the default size of a Docker network: /16 for IPv4 and /64 for IPv6.
fn is_same_subnet(one: IpAddr, other: IpAddr) -> bool {
    match (one, other) {
        (IpAddr::V4(one), IpAddr::V4(other)) => one.to_bits() >> 16 == other.to_bits() >> 16,
        (IpAddr::V6(one), IpAddr::V6(other)) => one.to_bits() >> 64 == other.to_bits() >> 64,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::Stack::{Dappnode, EthDocker};
    use super::*;

    const HOME: Routes = |_| Some(ip("192.168.1.20"));
    const CONTAINER: Routes = |_| Some(ip("172.18.0.9"));
    const ON_DAPPNODE: Routes = |_| Some(ip("172.33.0.9"));
    const VPN: Routes =
        |target| if target == INTERNET { HOME(target) } else { Some(ip("10.24.0.2")) };

    #[tokio::test(start_paused = true)]
    async fn search_offers_only_names_that_resolve_inside_the_stack() {
        for (stack, routes, answer, expected) in [
            (EthDocker, CONTAINER, "172.18.0.2", true),
            (EthDocker, CONTAINER, "203.0.113.7", false),
            (EthDocker, CONTAINER, "192.168.1.66", false),
            (EthDocker, CONTAINER, "172.18.0.2 2001:db8::7", false),
            (EthDocker, CONTAINER, "", false),
            (Dappnode, VPN, "172.33.0.5", true),
            (Dappnode, ON_DAPPNODE, "172.33.0.5", true),
            (Dappnode, HOME, "172.33.0.5", false),
            (Dappnode, VPN, "203.0.113.7", false),
            (Dappnode, VPN, "10.24.0.66", false),
        ] {
            let lookup = ready(Ok(answer.split_whitespace().map(ip).collect()));
            assert_eq!(
                stack.resolves_inside(lookup, routes).await,
                expected,
                "{stack:?}: {answer}"
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn search_gives_up_on_a_silent_resolver() {
        assert!(!Dappnode.resolves_inside(pending(), VPN).await);
    }

    #[tokio::test]
    async fn dappnode_names_are_not_looked_up_outside_its_network() {
        assert!(!Dappnode.resolves_inside(async { panic!("the name was looked up") }, HOME).await);
    }

    #[test]
    fn saved_name_does_not_follow_public_dns() {
        for (stack, address, expected) in [
            (EthDocker, "172.18.0.2", true),
            (EthDocker, "172.33.0.5", false),
            (EthDocker, "::ffff:203.0.113.7", false),
            (Dappnode, "172.33.0.5", true),
            (Dappnode, "10.20.0.5", true),
            (Dappnode, "203.0.113.7", false),
        ] {
            assert_eq!(stack.may_connect(ip(address), CONTAINER), expected, "{stack:?}: {address}");
        }
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }
}
