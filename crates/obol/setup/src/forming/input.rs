//! Validates what an operator enters when forming a cluster: the plan, which becomes the
//! [`ClusterTerms`] in the invitations, and their node's name, addresses and relays
//! ([`LocalNode`]). Anything left blank gets a default, such as a free port.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, UdpSocket};
use std::path::Path;

use hearth_api::error::UiError;
use hearth_api::forming::{OwnSeat, PlanClusterRequest};
use hearth_crypto::k1::NodePublicKey;
use hearth_home::clock;
use hearth_home::folder::cluster_folders;
use hearth_lobby::{ClusterTerms, MAX_OPERATORS, MAX_SPLIT, NAME_BYTES, SplitTerms};
use hearth_obol::cluster::payee_on;
use hearth_p2p::{
    check_listen_address, check_peer_address, check_relay_address, free_ports, is_relay_url,
};
use hearth_settings::{Settings, redacted};
use hearth_types::typed::{AddressError, PayeeAddress, bare, without_prefix};
use hearth_types::{Network, Networks, is_public_address};
use minicbor::{Decode, Encode};

use super::plan_refusal::PlanRefusal;
use super::reach::ReservedPort;
use super::{shared, usual_relays};
use crate::refusal::Refusal;
use crate::relay_finder::{RelayQuery, find};

/// The ports to try when the operator hasn't entered one. The first is Charon's default.
const PORTS: std::ops::Range<u16> = 3610..3650;
/// The port of the discard service, for a UDP socket that never sends anything.
const DISCARD_PORT: u16 = 9;

/// Suffix of a relay address that makes it the address of a relayed peer.
const CIRCUIT_SUFFIX: &str = "/p2p-circuit";
/// Maximum number of relays for one node. An invitation has no room for more addresses.
pub(super) const MAX_RELAYS: usize = 4;

/// Validates the plan for a new cluster, and converts it to the terms that invitations carry.
pub(super) fn terms(
    request: &PlanClusterRequest,
    networks: &Networks,
) -> Result<ClusterTerms, PlanRefusal> {
    let name = request.name.trim();
    if name.is_empty() || name.len() > NAME_BYTES {
        return Err(PlanRefusal::NameLength);
    }
    let network = networks.by_name(&request.network).ok_or_else(|| {
        let known = networks.iter().map(|network| network.name.clone()).collect();
        PlanRefusal::UnknownNetwork { known }
    })?;
    if !(3..=MAX_OPERATORS).contains(&request.operators) {
        return Err(PlanRefusal::OperatorCount);
    }

    // By default, two thirds of the operators have to sign, rounded up.
    let default_threshold = (u16::from(request.operators) * 2).div_ceil(3);
    let threshold = request.threshold.unwrap_or(u8::try_from(default_threshold).unwrap_or(u8::MAX));
    let plan = match &request.shared {
        Some(stake) => Some(shared::plan(request, stake, threshold, network.chain_id)?),
        None => None,
    };

    // If the members fund the validator together (a shared stake), both withdrawals and fees go to
    // their Safe multisig wallet.
    let [withdrawal, fee_recipient] = match &plan {
        Some(plan) => [*plan.safe().as_bytes(); 2],
        None => payees(request, network)?,
    };

    if request.split.as_ref().is_some_and(|keys| keys.len() > MAX_SPLIT) {
        return Err(PlanRefusal::TooManyKeysToSplit);
    }
    let split = request.split.as_ref().map(|keys| keys.iter().map(|key| *key.as_bytes()));
    let terms = ClusterTerms {
        name: name.to_owned(),
        fork_version: *network.fork_version.as_bytes(),
        operators: request.operators,
        threshold,
        validators: request.validators,
        withdrawal,
        fee_recipient,
        compounding: request.compounding,
        split: split.map(|keys| SplitTerms::new(keys, clock::now().get() / 1_000)),
        shared: plan.map(Into::into),
    };
    if !terms.is_valid() {
        return Err(PlanRefusal::ValidatorsOrThreshold);
    }
    Ok(terms)
}

/// Parses the withdrawal address and the fee recipient, and returns them in that order. The
/// withdrawal address must include its checksum.
fn payees(request: &PlanClusterRequest, network: &Network) -> Result<[[u8; 20]; 2], PlanRefusal> {
    let payee =
        |text: &str| payee_on(without_prefix(text, network.chain_id)?, network.holds_real_money());
    let bytes =
        |payee: Result<PayeeAddress, AddressError>| payee.map(|payee| *payee.account().as_bytes());
    let withdrawal = payee(&request.withdrawal_address).and_then(PayeeAddress::checked);
    let withdrawal = bytes(withdrawal).map_err(PlanRefusal::WithdrawalAddress)?;

    if request.split.is_some() && bare(&request.fee_recipient).is_empty() {
        return Err(PlanRefusal::NoFeeRecipient);
    }
    let fee_recipient = bytes(payee(&request.fee_recipient)).map_err(PlanRefusal::FeeRecipient)?;
    Ok([withdrawal, fee_recipient])
}

/// Name and addresses of this node.
#[derive(Clone, Debug, Encode, Decode)]
#[cbor(map)]
pub(super) struct LocalNode {
    #[n(0)]
    pub(super) nickname: String,
    /// The addresses that this node listens on.
    #[n(1)]
    pub(super) listen: Vec<String>,
    /// Whether this node may still switch to another port: the operator didn't enter one, and no
    /// other operator has learned it yet.
    #[n(2)]
    pub(super) chooses_port: bool,
    /// The addresses at which the other operators can reach this node, directly or through a relay.
    #[n(3)]
    pub(super) addresses: Vec<String>,
    #[n(4)]
    pub(super) relays: Vec<String>,
    /// Whether the node finds out which of its addresses work. Otherwise they're fixed, usually
    /// because the operator entered one.
    #[n(5)]
    pub(super) automatic: bool,
    /// Whether all operators are on the same home network, according to this node's operator.
    #[n(6)]
    pub(super) one_home: bool,
}

/// Returns the name that the other operators will see: the entered one, or else the one in the
/// node's settings. It must be 1 to 32 bytes long.
pub fn own_name<'a>(entered: &'a str, node: &'a Settings) -> Result<&'a str, UiError> {
    let nickname = match entered.trim() {
        "" => node.nickname.trim(),
        given => given,
    };
    if nickname.is_empty() || nickname.len() > 32 {
        return Err(Refusal::InvalidName.into());
    }
    Ok(nickname)
}

/// Determines this node's name, addresses and relays from the operator's input, with defaults for
/// what's missing.
///
/// `organizer_addresses` come from the invitation, if there is one. This node also uses any relays
/// among them. `finds_routes` says whether the node will be able to test which of its addresses
/// work.
pub(super) fn local_node(
    home: &Path,
    node: &Settings,
    input: &OwnSeat,
    organizer_addresses: &[String],
    finds_routes: bool,
) -> Result<LocalNode, UiError> {
    let nickname = own_name(&input.nickname, node)?;
    if node.is_practice() {
        return on_loopback(nickname);
    }

    let entered_listen = entered_value(input.listen.as_deref());
    let chooses_port = entered_listen.is_none();
    let listen = match entered_listen {
        Some(listen) => {
            check_listen_address(&listen)
                .map_err(|error| Refusal::InvalidListenAddress.because(error))?;
            listen
        }
        None => {
            let port = free_port(home, node).ok_or(Refusal::NoFreePort)?;
            wildcard_address(port)
        }
    };

    let mut relays = node.relays.clone();
    if let Some(relay) = entered_value(input.relay.as_deref()) {
        check_relay_address(&relay).map_err(|error| Refusal::InvalidRelay.because(error))?;
        relays.push(relay);
    }

    let entered_address = entered_value(input.address.as_deref());
    let listens_everywhere =
        listen.parse::<SocketAddr>().is_ok_and(|listen| listen.ip().is_unspecified());
    let automatic = finds_routes && entered_address.is_none() && listens_everywhere;
    if automatic && relays.is_empty() {
        relays = usual_relays::publisher_relays();
    }

    // Only accept literal relay addresses from an invitation, so that a stranger can't make this
    // node fetch a URL.
    let organizer_addresses =
        organizer_addresses.iter().filter_map(|address| address.strip_suffix(CIRCUIT_SUFFIX));
    let is_literal_relay =
        |address: &&str| !is_relay_url(address) && check_relay_address(address).is_ok();
    relays.extend(organizer_addresses.filter(is_literal_relay).map(str::to_owned));

    // Remove duplicates, keeping the order.
    let mut seen = BTreeSet::new();
    relays.retain(|relay| seen.insert(relay.clone()));
    relays.truncate(MAX_RELAYS);

    let mut addresses = match entered_address {
        Some(address) => {
            check_peer_address(&address)
                .map_err(|error| Refusal::InvalidPeerAddress.because(error))?;
            vec![address]
        }
        None => own_addresses(&listen).iter().map(SocketAddr::to_string).collect(),
    };
    let literal_relays = relays.iter().filter(|relay| !is_relay_url(relay));
    addresses.extend(literal_relays.map(|relay| format!("{relay}{CIRCUIT_SUFFIX}")));

    let nickname = nickname.to_owned();
    let listen = vec![listen];
    Ok(LocalNode { nickname, listen, chooses_port, addresses, relays, automatic, one_home: false })
}

/// Returns the cleaned value of an optional form field, or `None` if it is blank.
fn entered_value(field: Option<&str>) -> Option<String> {
    let value = bare(field?);
    if value.is_empty() { None } else { Some(value.to_owned()) }
}

/// Like [`local_node`], for a member of an existing cluster who takes part in changing it.
/// `cluster` has that cluster's settings. By default, the operators meet in the way that already
/// works for the cluster.
pub(super) fn local_member(
    home: &Path,
    mut node: Settings,
    cluster: &Settings,
    input: &OwnSeat,
    organizer_addresses: &[String],
) -> Result<LocalNode, UiError> {
    // If the operator entered a relay or an address, that replaces the cluster's way of connecting.
    let keeps_routes = input.relay.is_none() && input.address.is_none() && input.listen.is_none();
    let is_organizer = organizer_addresses.is_empty();
    if keeps_routes && is_organizer {
        node.relays.extend(cluster.relays.iter().cloned());
    }
    let finds_routes = true;
    let local = local_node(home, &node, input, organizer_addresses, finds_routes)?;

    // Infer from the cluster's settings whether everyone is on the same home network. IPv6
    // addresses don't rule that out, because computers at home often have public ones.
    let may_be_at_home = |address: &String| {
        address
            .parse::<SocketAddr>()
            .is_ok_and(|peer| peer.is_ipv6() || !is_public_address(peer.ip()))
    };
    let are_peers_at_home =
        !cluster.peers.is_empty() && cluster.peers.values().flatten().all(may_be_at_home);
    let one_home = keeps_routes && cluster.relays.is_empty() && are_peers_at_home;
    Ok(LocalNode { one_home, ..local })
}

/// Sets up a practice node on a free loopback port. That leaves the usual ports to a real node on
/// the same computer.
fn on_loopback(nickname: &str) -> Result<LocalNode, UiError> {
    let ports = free_ports(1).map_err(|error| Refusal::NoFreePort.because(error))?;
    let listen: Vec<String> =
        ports.iter().map(|port| format!("{}:{port}", Ipv4Addr::LOCALHOST)).collect();
    Ok(LocalNode {
        nickname: nickname.to_owned(),
        addresses: listen.clone(),
        listen,
        chooses_port: false,
        relays: Vec::new(),
        automatic: false,
        one_home: false,
    })
}

impl LocalNode {
    /// Looks up the relays that are configured by URL, and adds an address through each, because
    /// invitations need literal addresses.
    ///
    /// Does nothing if the node finds its addresses automatically. The lobby's connection then does
    /// the lookup.
    pub(super) async fn resolve_relay_urls(mut self) -> Result<Self, UiError> {
        if self.automatic {
            return Ok(self);
        }
        for relay in self.relays.iter().filter(|relay| is_relay_url(relay)) {
            let found = find(relay, &RelayQuery::default()).await.map_err(|error| {
                Refusal::UnusableRelay.because(format!("{}: {error}", redacted(relay)))
            })?;
            // This version only supports relays over TCP.
            let usable = found.iter().find(|address| check_relay_address(address).is_ok());
            self.addresses.extend(usable.map(|address| format!("{address}{CIRCUIT_SUFFIX}")));
        }
        Ok(self)
    }

    /// Reserves this node's port for the ceremony. If another program on this computer has taken it
    /// in the meantime, this picks another port, provided that's still allowed.
    pub(super) fn reserve_port(
        &mut self,
        key: &NodePublicKey,
        home: &Path,
        node: &Settings,
    ) -> Option<ReservedPort> {
        let try_reserve = |local: &Self| ReservedPort::reserve(local.listen.first()?, key).ok();
        let mut reserved = try_reserve(self);
        if reserved.is_none() {
            self.choose_port(home, node)?;
            reserved = try_reserve(self);
        }

        // The other operators now learn this port, so it can't change again.
        if reserved.is_some() {
            self.chooses_port = false;
        }
        reserved
    }

    /// Switches to a free port, and updates this computer's addresses to match. Returns `None` if
    /// the port must stay, or no other one is free.
    fn choose_port(&mut self, home: &Path, node: &Settings) -> Option<()> {
        if !self.chooses_port {
            return None;
        }
        let port = free_port(home, node)?;
        let own = self.listen.iter().flat_map(|listen| own_addresses(listen)).collect::<Vec<_>>();
        self.listen = vec![wildcard_address(port)];
        for address in &mut self.addresses {
            if let Some(own) = own.iter().find(|own| own.to_string() == *address) {
                *address = SocketAddr::new(own.ip(), port).to_string();
            }
        }
        Some(())
    }
}

fn wildcard_address(port: u16) -> String {
    format!("0.0.0.0:{port}")
}

/// Finds a port that no cluster of this node and no other program uses.
fn free_port(home: &Path, node: &Settings) -> Option<u16> {
    let others =
        cluster_folders(home).unwrap_or_default().into_iter().filter(|folder| folder != home);
    let used: Vec<u16> = others
        .filter_map(|folder| Settings::load(&folder).ok())
        .chain([node.clone()])
        .flat_map(|settings| settings.listen)
        .filter_map(|address| address.parse::<SocketAddr>().ok())
        .map(|address| address.port())
        .collect();

    PORTS
        .filter(|port| !used.contains(port))
        .find(|port| TcpListener::bind((Ipv4Addr::UNSPECIFIED, *port)).is_ok())
}

/// Returns the addresses at which a listener on `listen` can be reached. For a wildcard address,
/// those are this computer's IPv4 address and its public IPv6 address, or the loopback address if
/// it has no network. Sends no packets.
pub(super) fn own_addresses(listen: &str) -> Vec<SocketAddr> {
    let Ok(listen) = listen.parse::<SocketAddr>() else { return Vec::new() };
    if !listen.ip().is_unspecified() {
        return vec![listen];
    }

    // Connecting a UDP socket sends nothing, but makes the OS choose the local address for that
    // target. The targets are reserved for documentation, so they use the default route.
    let ipv4_target: IpAddr = Ipv4Addr::new(192, 0, 2, 1).into();
    let ipv6_target: IpAddr = Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1).into();
    let local_ip = |any: IpAddr, target: IpAddr| -> std::io::Result<IpAddr> {
        let socket = UdpSocket::bind((any, 0))?;
        socket.connect((target, DISCARD_PORT))?;
        Ok(socket.local_addr()?.ip())
    };
    let ipv4 =
        local_ip(Ipv4Addr::UNSPECIFIED.into(), ipv4_target).ok().filter(|ip| !ip.is_unspecified());
    let ipv6 = local_ip(Ipv6Addr::UNSPECIFIED.into(), ipv6_target)
        .ok()
        .filter(|ip| is_public_address(*ip));

    let mut own: Vec<IpAddr> = ipv4.into_iter().chain(ipv6).collect();
    if own.is_empty() {
        own.push(Ipv4Addr::LOCALHOST.into());
    }
    own.into_iter().map(|ip| SocketAddr::new(ip, listen.port())).collect()
}

#[cfg(test)]
mod tests {
    use hearth_api::error::InputField;
    use hearth_crypto::k1::NodeKey;

    use super::*;

    #[test]
    fn change_uses_the_way_of_its_cluster() {
        let home = tempfile::tempdir().unwrap();
        let input = OwnSeat { nickname: "Sam".into(), ..OwnSeat::default() };
        for (peer, relay, one_home) in [
            ("192.168.1.7:3610", None, true),
            ("maya.example:3610", None, false),
            ("192.168.1.7:3610", Some("https://relay.example".to_owned()), false),
        ] {
            let peers = [(2, vec![peer.to_owned()])].into();
            let cluster = Settings { peers, relays: Vec::from_iter(relay), ..Settings::default() };
            let local =
                local_member(home.path(), Settings::default(), &cluster, &input, &[]).unwrap();
            assert_eq!(local.one_home, one_home, "{peer}");
            assert!(local.relays.starts_with(&cluster.relays), "{peer}");
        }
    }

    #[test]
    fn plan_with_unsafe_addresses_is_rejected() {
        let good = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
        let typo = good.replace("BeAed", "BeAeb");
        let zero = format!("0x{}", "0".repeat(40));
        let ask = |network: &str, withdrawal: &str, fee_recipient: &str| {
            let request = PlanClusterRequest {
                name: "Family".into(),
                network: network.into(),
                operators: 4,
                validators: 1,
                withdrawal_address: withdrawal.into(),
                fee_recipient: fee_recipient.into(),
                ..PlanClusterRequest::default()
            };
            terms(&request, &Networks::known()).map_err(UiError::from)
        };
        // Withdrawal address and fee recipient on a test network, then both with real money.
        for (text, on_hoodi, on_mainnet) in [
            (good, [true, true], [true, true]),
            (&format!(" \"{good}\"\n"), [true, true], [true, true]),
            (&good.to_lowercase(), [false, true], [false, true]),
            (&good.to_uppercase(), [false, true], [false, true]),
            (&typo, [false, false], [false, false]),
            (&zero, [true, true], [false, false]),
            ("maya.eth", [false, false], [false, false]),
            ("", [false, false], [false, false]),
        ] {
            for (network, allowed) in [("hoodi", on_hoodi), ("mainnet", on_mainnet)] {
                let taken = [ask(network, text, good).is_ok(), ask(network, good, text).is_ok()];
                assert_eq!(taken, allowed, "{text:?} on {network}");
            }
        }
        let fields =
            [ask("hoodi", &typo, good), ask("hoodi", good, &typo), ask("nowhere", good, good)];
        let expected =
            [InputField::WithdrawalAddress, InputField::FeeRecipient, InputField::Network];
        assert_eq!(fields.map(|asked| asked.unwrap_err().field), expected.map(Some));
        let refused = ask("hoodi", good, &typo).unwrap_err().remedy;
        assert!(refused.contains("fee recipient") && refused.contains("checksum"), "{refused}");
    }

    // Shows: no-page-fetch
    #[test]
    fn only_literal_relay_addresses_are_used_from_invitations() {
        let home = tempfile::tempdir().unwrap();
        let relay =
            "/ip4/192.0.2.1/tcp/3640/p2p/16Uiu2HAmGdUfvm1RSZCuhoY2oQ8b8VHxxAvkNP5XEqTYpzV4eqmT";
        let organizer_addresses =
            [relay, "http://127.0.0.1:5052/eth/v1/node/health", "https://page.example", "/dns4/x"];
        let organizer_addresses =
            organizer_addresses.map(|address| format!("{address}{CIRCUIT_SUFFIX}"));
        let input = OwnSeat { nickname: "Sam".into(), ..OwnSeat::default() };
        let local =
            local_node(home.path(), &Settings::default(), &input, &organizer_addresses, true)
                .unwrap();
        assert_eq!(local.relays, [relay]);
    }

    #[test]
    fn node_finds_its_addresses_unless_the_owner_enters_one() {
        let home = tempfile::tempdir().unwrap();
        for (listen, address, automatic) in [
            (None, None, true),
            (Some("0.0.0.0:3633"), None, true),
            (Some("0.0.0.0:3633"), Some("example.org:3610"), false),
            (Some("127.0.0.1:3633"), None, false),
            (None, Some("example.org:3610"), false),
        ] {
            let given = |text: Option<&str>| text.map(str::to_owned);
            let listen = given(listen);
            let address = given(address);
            let input = OwnSeat { nickname: "Sam".into(), listen, address, relay: None };
            let local = local_node(home.path(), &Settings::default(), &input, &[], true).unwrap();
            assert_eq!(local.automatic, automatic, "{input:?}");
        }
    }

    #[tokio::test]
    async fn nodes_that_chose_the_same_port_reserve_different_ones() {
        let home = tempfile::tempdir().unwrap();
        let node = Settings::default();
        let key = NodeKey::from_bytes(&[1; 32]).unwrap().public();
        let input = OwnSeat { nickname: "Sam".into(), ..OwnSeat::default() };
        let mut first = local_node(home.path(), &node, &input, &[], false).unwrap();
        let mut second = first.clone();
        let kept = [&mut first, &mut second].map(|one| one.reserve_port(&key, home.path(), &node));
        assert!(kept.iter().all(Option::is_some));
        assert_ne!(first.listen, second.listen);
        let (_, port) = second.listen[0].rsplit_once(':').unwrap();
        let addresses = &second.addresses;
        assert!(
            addresses.iter().all(|address| address.ends_with(port)),
            "{addresses:?}, port {port}"
        );

        let input = OwnSeat { listen: first.listen.first().cloned(), ..input };
        let mut entered = local_node(home.path(), &node, &input, &[], false).unwrap();
        assert!(entered.reserve_port(&key, home.path(), &node).is_none());
        assert_eq!(entered.listen, first.listen, "the router may forward this port");
    }
}
