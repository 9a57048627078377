//! Collects what each operator's node depends on, such as its clients and internet provider. A
//! dependency is measured by this node, reported by that operator, or entered by the user.
//!
//! Addresses are only compared with each other. No service is asked about them.

mod beacon_nodes;

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;

use hearth_api::beacons::BeaconView;
use hearth_api::checks::RouterState;
use hearth_api::disclosure::MAX_FACT_BYTES;
use hearth_api::diversity::{Dependency, DependencySource, KnownDependency};
use hearth_api::text::plain;
use hearth_api::view::{ClusterView, OperatorStatus};
use hearth_text::text;
use hearth_types::system::System;
use hearth_types::{BeaconClients, ManagedClient, OperatorClients, client_name, is_public_address};
use serde::{Deserialize, Serialize};

use beacon_nodes::BeaconNames;
pub use beacon_nodes::beacon_fingerprints;

/// What an operator has chosen to share about its setup.
#[derive(Clone, Debug, Default)]
pub struct ReportedSetup {
    pub clients: OperatorClients,
    /// See [`beacon_fingerprints`].
    pub beacon_fingerprints: Vec<Option<NonZeroU32>>,
    /// The name that the operator has given its internet connection.
    pub connection: Option<String>,
}

/// The dependencies that the user has entered manually, by operator number. This is also the stored
/// format.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Descriptions {
    operators: BTreeMap<u8, BTreeMap<Dependency, Vec<String>>>,
}

impl Descriptions {
    /// Creates the descriptions from each operator's clients, given in operator order.
    pub fn from_clients(clients: &[BeaconClients]) -> Self {
        let mut descriptions = Self::default();
        for (operator, BeaconClients { consensus, execution }) in (1..).zip(clients) {
            descriptions.set(
                operator,
                Dependency::ConsensusClient,
                consensus.iter().cloned().collect(),
            );
            descriptions.set(
                operator,
                Dependency::ExecutionClient,
                execution.iter().cloned().collect(),
            );
        }
        descriptions
    }

    /// The names that the user entered for one of an operator's dependencies. May be empty.
    pub fn for_operator(&self, operator: u8, on: Dependency) -> &[String] {
        let names = self.operators.get(&operator).and_then(|parts| parts.get(&on));
        names.map(Vec::as_slice).unwrap_or_default()
    }

    /// Replaces the names for one of an operator's dependencies. An empty list removes them.
    pub fn set(&mut self, operator: u8, on: Dependency, names: Vec<String>) {
        let parts = self.operators.entry(operator).or_default();
        if names.is_empty() {
            parts.remove(&on);
        } else {
            parts.insert(on, names);
        }
        self.operators.retain(|_, parts| !parts.is_empty());
    }
}

/// Where an operator's node is. Operators in the same place share an internet connection or a
/// provider.
#[derive(Clone, Debug, Eq, PartialEq)]
enum Place {
    /// This computer, or its local network.
    Local,
    /// The leading bits of a public address.
    Prefix { is_ipv6: bool, bits: u128 },
    /// A connection that the operator has named.
    Named(String),
}

/// The sources from which the operators' dependencies are worked out.
#[derive(Debug, Default)]
pub(super) struct DependencyFacts {
    /// Latest reports of the operators, by their numbers.
    pub(super) reported: BTreeMap<u8, ReportedSetup>,
    pub(super) described: Descriptions,
    /// Whether a validator client has this operator's key shares.
    pub(super) has_validator_client: bool,
    /// The public or local address of the latest direct connection with each operator. The key is
    /// the operator's number and whether the address is IPv6.
    addresses: BTreeMap<(u8, bool), IpAddr>,
}

impl DependencyFacts {
    /// Notes the address of a new connection with an operator.
    pub(super) fn connected(&mut self, operator: u8, multiaddr: &str) {
        if let Some(address) = direct_address(multiaddr)
            && (is_public_address(address) || is_local_address(address))
        {
            self.addresses.insert((operator, address.is_ipv6()), address);
        }
    }

    /// Adds all known dependencies to the view. `beacons` are this node's beacon nodes.
    pub(super) fn show(
        &self,
        cluster: &mut ClusterView,
        beacons: &[BeaconView],
        is_practice: bool,
    ) {
        let me = cluster.seats.iter().find(|seat| seat.me).map(|seat| seat.number);
        // The operators of a practice run all run on this computer, but stand for friends elsewhere.
        let addresses =
            if is_practice { Vec::new() } else { self.addresses_with_own(me, &cluster.router) };
        let mut connections = places(&addresses, connection_place);
        connections.extend(self.named_connections(&addresses));
        let networks = places(&addresses, provider_place);
        let beacon_names =
            BeaconNames::new(me, beacon_fingerprints(cluster.id, beacons), &self.reported);
        let own = self.own_clients(beacons);

        for seat in &mut cluster.seats {
            let known = |on| match on {
                Dependency::NodeProgram => node_program(seat),
                Dependency::BeaconNode => beacon_names.dependency(seat),
                Dependency::Connection => connection(seat.number, &connections),
                _ => self
                    .named_dependency(seat, on, &own)
                    .or_else(|| self.provider_from_address(seat.number, on, &networks)),
            };
            seat.dependencies = Dependency::ALL.into_iter().filter_map(known).collect();

            // Peers report these texts, so they are sanitized before they are shown.
            let sanitize = |text: &str| plain(text, MAX_FACT_BYTES);
            seat.managed_clients = Vec::new();
            let Some(reported) = self.reported.get(&seat.number) else { continue };
            for ManagedClient { name, version, failed, ready } in &reported.clients.managed {
                seat.managed_clients.push(ManagedClient {
                    ready: *ready,
                    name: sanitize(name),
                    version: sanitize(version),
                    failed: failed.as_deref().map(sanitize),
                });
            }
        }
    }

    /// The clients, signer and operating system of this node, as far as it can detect them.
    fn own_clients(&self, beacons: &[BeaconView]) -> OperatorClients {
        let name = |text: &Option<String>| text.as_deref().and_then(client_name);
        let clients = |beacon: &BeaconView| BeaconClients {
            consensus: name(&beacon.version),
            execution: name(&beacon.execution_client),
        };
        let system = match System::THIS {
            System::Linux => "Linux",
            System::MacOs => "macOS",
            System::Windows => "Windows",
        };
        let signer = if self.has_validator_client {
            text!("dependency.validatorClient")
        } else {
            "Hearth".to_owned()
        };
        OperatorClients {
            beacon_nodes: beacons.iter().map(clients).collect(),
            signer: Some(signer),
            system: Some(system.to_owned()),
            ..OperatorClients::default()
        }
    }

    /// Returns a dependency as the operator's node names it. Any names that it doesn't provide are
    /// filled in from what the user entered.
    fn named_dependency(
        &self,
        seat: &OperatorStatus,
        on: Dependency,
        own: &OperatorClients,
    ) -> Option<KnownDependency> {
        let (clients, source) = if seat.me {
            (Some(own), DependencySource::Measured)
        } else {
            (self.reported.get(&seat.number).map(|it| &it.clients), DependencySource::Reported)
        };
        let known = clients.map(|clients| reported_names(clients, on)).unwrap_or_default();
        let described = self.described.for_operator(seat.number, on);
        let described_name =
            |position: usize| described.get(position).or(described.last()).cloned();
        if known.iter().all(Option::is_none) {
            if described.is_empty() {
                return None;
            }
            let values = described.iter().cloned().map(Some).collect();
            return Some(KnownDependency { on, values, source: DependencySource::Owner });
        }

        let is_complete = known.iter().all(Option::is_some) || described.is_empty();
        let source = if is_complete { source } else { DependencySource::Owner };
        let values = (0..)
            .zip(known)
            .map(|(position, name)| name.or_else(|| described_name(position)))
            .collect();
        Some(KnownDependency { on, values, source })
    }

    /// Infers the internet provider of an operator that hasn't named one, if its address is in the
    /// same block as another operator's.
    fn provider_from_address(
        &self,
        operator: u8,
        on: Dependency,
        networks: &[(u8, Place)],
    ) -> Option<KnownDependency> {
        if on != Dependency::Provider {
            return None;
        }
        let neighbors = neighbors(operator, networks);
        // The list includes the operator itself, so it needs a second entry.
        let [first, _, ..] = neighbors.as_slice() else { return None };
        let named = |operator: &u8| {
            let reported = self.reported.get(operator).and_then(|it| it.clients.provider.clone());
            reported.or_else(|| self.described.for_operator(*operator, on).first().cloned())
        };
        let name = neighbors.iter().find_map(named);
        let name = name.unwrap_or_else(|| text!("dependency.network", number = first));
        Some(KnownDependency { on, values: vec![Some(name)], source: DependencySource::Measured })
    }

    /// Returns the operators' addresses. This node's own public address comes from its router.
    fn addresses_with_own(&self, me: Option<u8>, router: &RouterState) -> Vec<(u8, IpAddr)> {
        let others = self.addresses.iter().map(|((operator, _), address)| (*operator, *address));
        let outside = match router {
            RouterState::Open { outside } => outside.as_slice(),
            _ => &[],
        };
        let own = outside.iter().filter_map(|at| Some((me?, at.parse::<SocketAddr>().ok()?.ip())));
        // An operator with a local address is in the same network as this node.
        let local = self.addresses.values().find(|address| is_local_address(**address));
        others
            .chain(own.filter(|(_, address)| is_public_address(*address)))
            .chain(me.zip(local.copied()))
            .collect()
    }

    /// Returns the operators that have given their connections the same name. A name that differs
    /// proves nothing, and a common one such as "home" doesn't overrule the operators' addresses.
    fn named_connections(&self, addresses: &[(u8, IpAddr)]) -> Vec<(u8, Place)> {
        let mut by_name = BTreeMap::<String, Vec<u8>>::new();
        for (operator, reported) in &self.reported {
            if let Some(name) = &reported.connection {
                by_name.entry(name.to_lowercase()).or_default().push(*operator);
            }
        }

        let has_address = |operator: &u8| addresses.iter().any(|(number, _)| number == operator);
        let mut places = Vec::new();
        for (name, operators) in by_name {
            let is_unproven = operators.len() > 1 && !operators.iter().all(has_address);
            if is_unproven && !are_apart(&operators, addresses) {
                places.extend(operators.iter().map(|number| (*number, Place::Named(name.clone()))));
            }
        }
        places
    }
}

/// Whether the addresses show that two of these operators have different internet connections.
fn are_apart(operators: &[u8], addresses: &[(u8, IpAddr)]) -> bool {
    let public = Vec::from_iter(
        addresses
            .iter()
            .filter(|(number, ip)| operators.contains(number) && !is_local_address(*ip)),
    );
    public.iter().any(|(one, one_ip)| {
        public.iter().any(|(other, other_ip)| {
            one != other
                && one_ip.is_ipv4() == other_ip.is_ipv4()
                && connection_place(*one_ip) != connection_place(*other_ip)
        })
    })
}

/// Whether a peer with this address is on this computer or in its local network.
fn is_local_address(address: IpAddr) -> bool {
    match address {
        _ if address.is_loopback() => true,
        // An address that ends in 1 is usually a router or Docker, which forwards connections from
        // anywhere.
        IpAddr::V4(ip) => {
            (ip.is_private() || ip.is_link_local()) && !matches!(ip.octets(), [.., 1])
        }
        IpAddr::V6(ip) => {
            let is_tailscale = matches!(ip.segments(), [0xfd7a, 0x115c, 0xa1e0, ..]);
            let is_gateway = matches!(ip.segments(), [.., 0, 0, 0, 1]);
            (ip.is_unique_local() || ip.is_unicast_link_local()) && !is_tailscale && !is_gateway
        }
    }
}

/// Returns the IP address of a direct connection, or `None` if the connection uses a relay.
fn direct_address(multiaddr: &str) -> Option<IpAddr> {
    let mut parts = multiaddr.split('/').skip(1);
    let is_direct =
        matches!(parts.next(), Some("ip4" | "ip6")) && !multiaddr.contains("/p2p-circuit");
    if !is_direct {
        return None;
    }

    let address = parts.next()?.parse::<IpAddr>().ok()?;
    Some(address.to_canonical())
}

fn node_program(seat: &OperatorStatus) -> Option<KnownDependency> {
    let name = [seat.client.as_deref()?, seat.version.as_deref().unwrap_or_default()].join(" ");
    let values = vec![Some(name.trim_end().to_owned())];
    Some(KnownDependency {
        on: Dependency::NodeProgram,
        values,
        source: DependencySource::Measured,
    })
}

/// Identifies an operator's internet connection. It's named after the lowest-numbered operator that
/// shares it.
fn connection(operator: u8, connections: &[(u8, Place)]) -> Option<KnownDependency> {
    let number = *neighbors(operator, connections).first()?;
    let values = vec![Some(text!("dependency.line", number))];
    Some(KnownDependency { on: Dependency::Connection, values, source: DependencySource::Measured })
}

/// Returns the sorted numbers of the operators that share a place with `operator`, directly or
/// through another operator. This includes `operator` itself, if it has a known place.
fn neighbors(operator: u8, places: &[(u8, Place)]) -> Vec<u8> {
    let mut found = BTreeSet::new();
    let mut unvisited = vec![operator];
    while let Some(next) = unvisited.pop() {
        for (_, place) in places.iter().filter(|(number, _)| *number == next) {
            for (number, other_place) in places {
                if other_place == place && found.insert(*number) {
                    unvisited.push(*number);
                }
            }
        }
    }
    found.into_iter().collect()
}

fn places(addresses: &[(u8, IpAddr)], place: fn(IpAddr) -> Place) -> Vec<(u8, Place)> {
    addresses.iter().map(|(operator, address)| (*operator, place(*address))).collect()
}

/// The place that identifies one internet connection. A home has one IPv4 address, or at least a
/// /56 of IPv6 addresses.
fn connection_place(address: IpAddr) -> Place {
    address_place(address, 32, 56)
}

/// The place that identifies a provider. Providers get their addresses in blocks of at least this
/// size.
fn provider_place(address: IpAddr) -> Place {
    address_place(address, 24, 48)
}

/// The local network, or the first bits of a public address.
fn address_place(address: IpAddr, ipv4_bits: u32, ipv6_bits: u32) -> Place {
    let bits = match address {
        _ if is_local_address(address) => return Place::Local,
        IpAddr::V4(address) => u128::from(u32::from(address) >> (32 - ipv4_bits)),
        IpAddr::V6(address) => u128::from(address) >> (128 - ipv6_bits),
    };
    Place::Prefix { is_ipv6: address.is_ipv6(), bits }
}

/// Returns the names that a report gives for a dependency. For clients, there is one entry per
/// beacon node.
fn reported_names(clients: &OperatorClients, on: Dependency) -> Vec<Option<String>> {
    let client = |name: &Option<String>| name.as_deref().and_then(client_name);
    let one = |name: &Option<String>| vec![name.clone().filter(|name| !name.is_empty())];
    match on {
        Dependency::ConsensusClient => {
            clients.beacon_nodes.iter().map(|node| client(&node.consensus)).collect()
        }
        Dependency::ExecutionClient => {
            clients.beacon_nodes.iter().map(|node| client(&node.execution)).collect()
        }
        Dependency::Provider => one(&clients.provider),
        Dependency::Signer => one(&clients.signer),
        Dependency::System => one(&clients.system),
        Dependency::Country => one(&clients.country),
        Dependency::BeaconNode | Dependency::Connection | Dependency::NodeProgram => Vec::new(),
    }
}

#[cfg(test)]
mod tests;
