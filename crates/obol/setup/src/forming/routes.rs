//! Decides how the other operators can reach this node: directly or through a relay. The result is
//! the list of addresses that they get, and an explanation for this node's operator.
//!
//! This module does no IO. `route_search.rs` collects the facts.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use hearth_api::reach::{ReachWay, Reachability};
use hearth_lobby::MAX_ADDRESSES;
use hearth_p2p::PortMappingState;
use hearth_settings::obol_relays::relay_learns;
use hearth_text::{joined, text};
use hearth_types::is_public_address;

/// Maximum number of public addresses to give out. This leaves room for relays and the home
/// network.
const MAX_DIRECT: usize = 2;
/// Maximum number of addresses through relays. They're long, and an invitation has to fit in a QR
/// code.
const MAX_RELAYED: usize = 4;

/// Everything that this node knows about the routes to it.
#[derive(Clone, Debug, Default)]
pub(super) struct Routes {
    pub(super) part: LobbyRole,
    /// Whether the operator entered this node's address, which overrides all other routes.
    pub(super) entered: bool,
    /// Whether the node is in a practice run.
    pub(super) is_rehearsal: bool,
    /// Addresses of this computer, with the port of this node.
    pub(super) own: Vec<SocketAddr>,
    /// The state of the request for a port mapping on the home router.
    pub(super) router: PortMappingState,
    /// Public addresses at which a connection from outside has arrived.
    pub(super) tested: BTreeSet<SocketAddr>,
    /// Whether this node has a relay configured, even one that doesn't respond.
    pub(super) has_relay: bool,
    /// Addresses through relays that accept connections for this node.
    pub(super) relayed: BTreeSet<String>,
    /// Whether this node needs Obol's relays, because an operator without a known address may run
    /// Charon and wouldn't use any of this node's relays.
    pub(super) needs_obol_relays: bool,
    /// Whether Windows Firewall has no rule that allows the node.
    pub(super) lacks_firewall_rule: bool,
    /// Whether all operators are on the same home network, according to this node's operator.
    pub(super) one_home: bool,
    /// Whether the router, the relays and the test connections have had enough time to respond.
    pub(super) waited: bool,
}

/// This node's role in the lobby: the organizer who invites, or an invited participant.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) enum LobbyRole {
    #[default]
    Organizer,
    Participant {
        /// Whether it is connected to the organizer's node.
        connected: bool,
        /// Whether the organizer's node has found it at one of its addresses.
        found: bool,
    },
}

impl Routes {
    /// Returns the addresses to give to the other operators, best first: public ones, then those
    /// through relays, and then this computer's local ones.
    pub(super) fn addresses(&self) -> Vec<String> {
        let outside: BTreeSet<SocketAddr> =
            self.tested.iter().copied().chain(self.mapped()).collect();
        let relayed = self.relayed.iter().take(MAX_RELAYED).cloned();
        let local = self.own.iter().map(SocketAddr::to_string);

        let mut seen = BTreeSet::new();
        let all =
            outside.iter().take(MAX_DIRECT).map(SocketAddr::to_string).chain(relayed).chain(local);
        all.filter(|address| seen.insert(address.clone())).take(MAX_ADDRESSES).collect()
    }

    /// Returns the result for this node's operator: the best route, an explanation, and what to do
    /// about any problem.
    pub(super) fn evaluate(&self) -> Reachability {
        let way = self.best_way();
        let mut charon_hint =
            if self.needs_obol_relays { Some(text!("reach.charon")) } else { None };
        let (found, remedy) = match way {
            ReachWay::Checking => (text!("reach.checking"), None),
            ReachWay::Direct => (text!("reach.direct"), None),
            ReachWay::Relay => (text!("reach.relay"), None),
            ReachWay::Untested if !self.has_public_ipv4() => {
                (text!("reach.onlyIpv6"), Some(text!("reach.onlyIpv6Remedy")))
            }
            ReachWay::Untested => (text!("reach.untested"), Some(text!("reach.untestedRemedy"))),
            ReachWay::Entered if self.is_rehearsal => (text!("reach.rehearsal"), None),
            ReachWay::Entered => {
                // The hint replaces the usual text here. Taking it keeps it out of the remedy
                // below.
                (charon_hint.take().unwrap_or_else(|| text!("reach.entered")), None)
            }
            ReachWay::OneHome => (text!("reach.oneHome"), None),
            ReachWay::None => {
                let (reason, remedy) = self.obstacle();
                (text!("reach.none", reason), Some(self.add_reassurance(remedy)))
            }
        };

        let is_unproven = matches!(
            way,
            ReachWay::Untested | ReachWay::Entered | ReachWay::OneHome | ReachWay::None
        );
        let firewall_may_block = self.lacks_firewall_rule && is_unproven && !self.is_rehearsal;
        let firewall_hint = if firewall_may_block { Some(text!("reach.firewall")) } else { None };
        let remedy = joined([firewall_hint, remedy, charon_hint]);

        let has_no_route = self.has_network()
            && !self.has_relay
            && matches!(way, ReachWay::Untested | ReachWay::None);
        let needs_relay = has_no_route || self.needs_obol_relays;
        let relay_learns = if self.has_relay || needs_relay { Some(relay_learns()) } else { None };
        Reachability { way, found, remedy, relay_learns, needs_relay }
    }

    /// Returns the best way in which this node can currently be reached.
    fn best_way(&self) -> ReachWay {
        let is_mapped = self.mapped().next().is_some();
        let is_tested = !self.tested.is_empty()
            || matches!(self.part, LobbyRole::Participant { found: true, .. });
        let is_relayed = !self.relayed.is_empty();

        let awaits_router = self.router == PortMappingState::Searching;
        let awaits_relay = self.has_relay && !is_relayed;
        let awaits_test = is_mapped && is_relayed && !is_tested;
        let is_pending = awaits_router || awaits_relay || awaits_test;

        if self.entered {
            ReachWay::Entered
        } else if is_pending && !self.waited && !self.one_home {
            ReachWay::Checking
        } else if is_tested {
            ReachWay::Direct
        } else if is_relayed {
            ReachWay::Relay
        } else if self.one_home && self.has_network() {
            ReachWay::OneHome
        } else if is_mapped || self.has_public_ipv4() {
            ReachWay::Untested
        } else {
            ReachWay::None
        }
    }

    fn has_network(&self) -> bool {
        !self.own.iter().all(|own| own.ip().is_loopback())
    }

    /// Whether this node has a public IPv4 address, either its own or through a port mapping. IPv6
    /// doesn't count: most homes have public IPv6 addresses, but many peers can't connect to them,
    /// and routers block inbound connections.
    fn has_public_ipv4(&self) -> bool {
        let own = self.own.iter().copied().filter(|own| is_public_address(own.ip()));
        self.mapped().chain(own).any(|at| at.is_ipv4())
    }

    /// Returns the public addresses that the router forwards to this node over TCP. These include
    /// pinholes, its firewall rules for IPv6.
    fn mapped(&self) -> impl Iterator<Item = SocketAddr> + '_ {
        let opened =
            if let PortMappingState::Open(opened) = &self.router { opened.as_slice() } else { &[] };
        opened.iter().filter(|port| !port.udp).map(|port| port.outside)
    }

    /// Returns the reason why no route works, and what helps.
    fn obstacle(&self) -> (String, String) {
        if !self.has_network() {
            return (text!("reach.noNetwork"), text!("reach.noNetworkRemedy"));
        }
        if self.has_relay {
            return (text!("reach.silentRelay"), text!("reach.silentRelayRemedy"));
        }
        match self.router {
            PortMappingState::Nested(_) => (text!("reach.nested"), text!("reach.nestedRemedy")),
            PortMappingState::Refuses(_) => (text!("reach.refused"), text!("reach.refusedRemedy")),
            PortMappingState::NotAsked => (text!("reach.noRelay"), text!("reach.noRelayRemedy")),
            PortMappingState::Searching | PortMappingState::Silent | PortMappingState::Open(_) => {
                (text!("reach.noPort"), text!("reach.noPortRemedy"))
            }
        }
    }

    /// For a participant that's connected to the organizer, adds that a cluster still works if only
    /// one node is unreachable.
    fn add_reassurance(&self, remedy: String) -> String {
        match self.part {
            LobbyRole::Participant { connected: true, .. } => text!("reach.oneIsFine", remedy),
            LobbyRole::Participant { connected: false, .. } | LobbyRole::Organizer => remedy,
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_p2p::MappedPort;

    use super::*;

    const RELAYED: &str = "/ip4/203.0.113.1/tcp/3640/p2p/16Uiu2/p2p-circuit";
    const OUTSIDE: &str = "203.0.113.7:3610";
    const PINHOLE: &str = "[2001:db8::2]:3610";
    const HOME: &str = "192.168.1.2:3610";

    fn at(address: &str) -> SocketAddr {
        address.parse().unwrap()
    }

    fn open() -> PortMappingState {
        let outside = at(OUTSIDE);
        PortMappingState::Open(vec![
            MappedPort { outside, udp: false },
            MappedPort { outside, udp: true },
        ])
    }

    fn pinhole() -> PortMappingState {
        PortMappingState::Open(vec![MappedPort { outside: at(PINHOLE), udp: false }])
    }

    /// Node in a home whose router does not answer, without a relay.
    fn plain() -> Routes {
        Routes {
            own: vec![at(HOME)],
            router: PortMappingState::Silent,
            waited: true,
            ..Routes::default()
        }
    }

    fn relayed() -> Routes {
        Routes { has_relay: true, relayed: BTreeSet::from([RELAYED.to_owned()]), ..plain() }
    }

    #[test]
    fn each_way_has_its_addresses_and_words() {
        let searching = PortMappingState::Searching;
        let nested = PortMappingState::Nested([100, 64, 0, 2].into());
        let guest = |connected, found| LobbyRole::Participant { connected, found };
        for (name, routes, way, addresses, words) in [
            (
                "just started",
                Routes { router: searching, waited: false, ..plain() },
                ReachWay::Checking,
                vec![HOME],
                "",
            ),
            (
                "mapped and tested",
                Routes { router: open(), tested: BTreeSet::from([at(OUTSIDE)]), ..relayed() },
                ReachWay::Direct,
                vec![OUTSIDE, RELAYED, HOME],
                "directly",
            ),
            (
                "mapped, the test can still arrive",
                Routes { router: open(), waited: false, ..relayed() },
                ReachWay::Checking,
                vec![OUTSIDE, RELAYED, HOME],
                "",
            ),
            (
                "mapped, but no test arrived",
                Routes { router: open(), ..relayed() },
                ReachWay::Relay,
                vec![OUTSIDE, RELAYED, HOME],
                "through a relay",
            ),
            (
                "mapped, without a relay",
                Routes { router: open(), ..plain() },
                ReachWay::Untested,
                vec![OUTSIDE, HOME],
                "probably",
            ),
            (
                "pinhole for IPv6, without a relay",
                Routes { router: pinhole(), ..plain() },
                ReachWay::Untested,
                vec![PINHOLE, HOME],
                "for nodes without IPv6",
            ),
            (
                "pinhole for IPv6, tested",
                Routes { router: pinhole(), tested: BTreeSet::from([at(PINHOLE)]), ..relayed() },
                ReachWay::Direct,
                vec![PINHOLE, RELAYED, HOME],
                "directly",
            ),
            (
                "behind two routers, with a relay",
                Routes { router: nested.clone(), ..relayed() },
                ReachWay::Relay,
                vec![RELAYED, HOME],
                "through a relay",
            ),
            (
                "behind two routers",
                Routes { router: nested, ..plain() },
                ReachWay::None,
                vec![HOME],
                "behind another",
            ),
            ("no open port", plain(), ReachWay::None, vec![HOME], "turn on UPnP"),
            (
                "silent relay",
                Routes { has_relay: true, ..plain() },
                ReachWay::None,
                vec![HOME],
                "Check that the node's computer is online",
            ),
            (
                "no network",
                Routes { own: vec![at("127.0.0.1:3610")], has_relay: true, ..plain() },
                ReachWay::None,
                vec!["127.0.0.1:3610"],
                "by cable or Wi-Fi",
            ),
            (
                "one home without a network",
                Routes { own: vec![at("127.0.0.1:3610")], one_home: true, ..plain() },
                ReachWay::None,
                vec!["127.0.0.1:3610"],
                "by cable or Wi-Fi",
            ),
            (
                "one home, without waiting",
                Routes { one_home: true, waited: false, has_relay: true, ..plain() },
                ReachWay::OneHome,
                vec![HOME],
                "on your home network",
            ),
            (
                "public IPv6 address behind a firewall",
                Routes { own: vec![at("[2001:db8::2]:3610")], ..plain() },
                ReachWay::None,
                vec!["[2001:db8::2]:3610"],
                "Use a relay",
            ),
            (
                "server on the internet",
                Routes { own: vec![at("198.51.100.2:3610")], ..plain() },
                ReachWay::Untested,
                vec!["198.51.100.2:3610"],
                "probably",
            ),
            (
                "participant that the organizer found",
                Routes { part: guest(true, true), ..relayed() },
                ReachWay::Direct,
                vec![RELAYED, HOME],
                "directly",
            ),
            (
                "address of the owner",
                Routes { entered: true, waited: false, ..Routes::default() },
                ReachWay::Entered,
                vec![],
                "the address you entered",
            ),
            (
                "hidden participant",
                Routes { part: guest(true, false), ..plain() },
                ReachWay::None,
                vec![HOME],
                "still works if only one computer has this problem",
            ),
        ] {
            let told = routes.evaluate();
            assert_eq!(
                (told.way, routes.addresses()),
                (way, addresses.into_iter().map(str::to_owned).collect()),
                "{name}"
            );
            let text = format!("{} {}", told.found, told.remedy.unwrap_or_default());
            assert!(text.contains(words), "{name}: {text}");
        }
    }

    #[test]
    fn owner_is_asked_about_relays_only_without_one() {
        for (name, routes, asked) in [
            ("no way", plain(), true),
            ("untested", Routes { router: open(), ..plain() }, true),
            ("silent relay", Routes { has_relay: true, ..plain() }, false),
            ("relay", relayed(), false),
            ("no network", Routes { own: vec![at("127.0.0.1:3610")], ..plain() }, false),
            ("one home", Routes { one_home: true, ..plain() }, false),
            (
                "another relay than the operators with Charon",
                Routes { needs_obol_relays: true, ..relayed() },
                true,
            ),
            (
                "own address",
                Routes { entered: true, needs_obol_relays: true, ..Routes::default() },
                true,
            ),
        ] {
            let told = routes.evaluate();
            assert_eq!(told.needs_relay, asked, "{name}");
            assert_eq!(told.relay_learns.is_some(), asked || routes.has_relay, "{name}");
            let text = format!("{} {}", told.found, told.remedy.unwrap_or_default());
            assert_eq!(text.contains("Charon"), routes.needs_obol_relays, "{name}: {text}");
        }
    }

    #[test]
    fn invitation_has_room_for_relays_next_to_many_addresses() {
        let relayed = (1..20)
            .map(|port| format!("/ip4/203.0.113.1/tcp/{port}/p2p/16Uiu2/p2p-circuit"))
            .collect();
        let tested = (1..20).map(|port| at(&format!("203.0.113.7:{port}"))).collect();
        let routes = Routes { relayed, tested, ..plain() };
        let addresses = routes.addresses();
        let through_relays =
            addresses.iter().filter(|address| address.ends_with("/p2p-circuit")).count();
        assert_eq!((through_relays, addresses.len()), (MAX_RELAYED, MAX_DIRECT + MAX_RELAYED + 1));
    }

    #[test]
    fn firewall_without_a_rule_is_named_until_a_connection_arrives() {
        let own = vec![SocketAddr::from(([203, 0, 113, 7], 3610))];
        let mut routes =
            Routes { own, lacks_firewall_rule: true, waited: true, ..Routes::default() };
        assert!(routes.evaluate().remedy.unwrap().starts_with("Windows Firewall"));
        routes.tested.extend(routes.own.clone());
        assert_eq!(routes.evaluate().remedy, None);
    }
}
