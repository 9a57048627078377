use super::super::membership::tests::cluster;
use super::*;

/// Own beacon node with these reports.
fn beacon(version: Option<&str>, execution_client: Option<&str>) -> BeaconView {
    BeaconView {
        version: version.map(str::to_owned),
        execution_client: execution_client.map(str::to_owned),
        ..BeaconView::default()
    }
}

/// Names and source of a dependency of an operator. Maya, the first one, is this node.
fn shown(
    facts: &DependencyFacts,
    beacons: &[BeaconView],
    operator: u8,
    on: Dependency,
) -> Option<(String, DependencySource)> {
    let mut cluster = cluster();
    cluster.router = RouterState::Open {
        outside: vec!["203.0.113.7:3610".into(), "[2001:db8:1::5]:3610".into()],
    };
    facts.show(&mut cluster, beacons, false);
    let seat = cluster.seats.iter().find(|seat| seat.number == operator)?;
    let known = seat.dependencies.iter().find(|known| known.on == on)?;
    let names = known.values.iter().map(|name| name.as_deref().unwrap_or("?"));
    Some((names.collect::<Vec<_>>().join(", "), known.source))
}

#[test]
fn own_clients_are_measured_and_gaps_are_described() {
    use Dependency::{
        ConsensusClient, Country, ExecutionClient, NodeProgram, Provider, Signer, System,
    };
    use DependencySource::{Measured, Owner};
    let beacons =
        [beacon(Some("teku/v25.1.0/linux"), Some("go-ethereum")), beacon(Some("Nimbus/v25"), None)];
    let mut facts = DependencyFacts::default();
    let own = |facts: &DependencyFacts, on| shown(facts, &beacons, 1, on);
    let known = |names: &str, source| Some((names.to_owned(), source));
    assert_eq!(own(&facts, ConsensusClient), known("Teku, Nimbus", Measured));
    assert_eq!(own(&facts, ExecutionClient), known("Geth, ?", Measured));
    assert_eq!(own(&facts, Signer), known("Hearth", Measured));
    assert!(own(&facts, System).is_some() && own(&facts, NodeProgram).is_some());
    assert_eq!((own(&facts, Provider), own(&facts, Country)), (None, None));

    facts.described.set(1, ExecutionClient, vec!["Besu".into()]);
    facts.described.set(1, ConsensusClient, vec!["Prysm".into()]);
    facts.described.set(1, Country, vec!["DE".into()]);
    facts.has_validator_client = true;
    assert_eq!(own(&facts, ExecutionClient), known("Geth, Besu", Owner));
    assert_eq!(
        own(&facts, ConsensusClient),
        known("Teku, Nimbus", Measured),
        "a measured client counts"
    );
    assert_eq!(own(&facts, Country), known("DE", Owner));
    assert_eq!(own(&facts, Signer), known("validator client", Measured));
    assert_eq!(
        shown(&facts, &[], 1, ExecutionClient),
        known("Besu", Owner),
        "without a beacon node"
    );
}

#[test]
fn report_of_an_operator_counts_more_than_the_owners_description() {
    use DependencySource::{Owner, Reported};
    let on = Dependency::ConsensusClient;
    let mut facts = DependencyFacts::default();
    let found = |facts: &DependencyFacts, on| shown(facts, &[], 2, on);
    assert_eq!(found(&facts, on), None);
    facts.described.set(2, on, vec!["Lighthouse".into()]);
    assert_eq!(found(&facts, on), Some(("Lighthouse".into(), Owner)));
    let node =
        |consensus: &str| BeaconClients { consensus: Some(consensus.into()), execution: None };
    let beacon_nodes = vec![node("teku/v25"), node("My own client")];
    let provider = Some("Telekom".to_owned());
    let clients = OperatorClients { beacon_nodes, provider, ..OperatorClients::default() };
    facts.reported.insert(2, ReportedSetup { clients, ..ReportedSetup::default() });
    assert_eq!(found(&facts, on), Some(("Teku, My own client".into(), Reported)));
    assert_eq!(found(&facts, Dependency::Provider), Some(("Telekom".into(), Reported)));
    assert_eq!(found(&facts, Dependency::ExecutionClient), None);
}

#[test]
fn addresses_show_who_shares_a_connection_or_a_provider() {
    use Dependency::{Connection, Provider};
    for (name, addresses, connections, providers) in [
        (
            "one home",
            ["203.0.113.9", "203.0.113.9", "198.51.100.1"],
            ["1", "2", "2", "4"],
            ["1", "1", "1", ""],
        ),
        (
            "this home",
            ["203.0.113.7", "192.0.2.1", "198.51.100.1"],
            ["1", "1", "3", "4"],
            ["1", "1", "", ""],
        ),
        (
            "one IPv6 home",
            ["2001:db8:2:1ff::1", "2001:db8:2:100::1", "2001:db8:2:200::1"],
            ["1", "2", "2", "4"],
            ["", "2", "2", "2"],
        ),
        (
            "this home network",
            ["192.168.1.20", "127.0.0.1", "fd00::1:20"],
            ["1", "1", "1", "1"],
            ["1", "1", "1", "1"],
        ),
        (
            "this home, from the inside and the outside",
            ["10.0.0.2", "203.0.113.7", "198.51.100.1"],
            ["1", "1", "1", "4"],
            ["1", "1", "1", ""],
        ),
        (
            "Docker's gateway and Tailscale",
            ["172.17.0.1", "fd7a:115c:a1e0::5", "100.64.0.2"],
            ["1", "", "", ""],
            ["", "", "", ""],
        ),
    ] {
        let mut facts = DependencyFacts::default();
        for (operator, address) in (2..).zip(addresses) {
            let kind = if address.contains(':') { "ip6" } else { "ip4" };
            facts.connected(operator, "/ip4/8.8.8.8/tcp/1/p2p/16Uiu2/p2p-circuit");
            facts.connected(operator, &format!("/{kind}/{address}/udp/3610/quic-v1"));
        }
        for (operator, (connection, provider)) in (1..).zip(connections.into_iter().zip(providers))
        {
            let found =
                |on| shown(&facts, &[], operator, on).map(|(name, _)| name).unwrap_or_default();
            let expected = |kind: &str, number: &str| {
                if number.is_empty() {
                    String::new()
                } else {
                    format!("operator {number}'s internet {kind}")
                }
            };
            assert_eq!(
                found(Connection),
                expected("connection", connection),
                "{name}: operator {operator}"
            );
            assert_eq!(
                found(Provider),
                expected("provider", provider),
                "{name}: operator {operator}"
            );
        }
    }
}

#[test]
fn home_network_is_a_risk_without_a_public_address_except_in_a_practice_run() {
    let mut facts = DependencyFacts::default();
    facts.connected(2, "/ip4/192.168.1.20/tcp/3610");
    for (is_practice, expected) in [(false, vec![vec![1, 2]]), (true, vec![])] {
        let mut cluster = cluster();
        facts.show(&mut cluster, &[], is_practice);
        let risks = hearth_status::diversity(&cluster).risks.into_iter();
        let shared = risks.filter(|risk| risk.on == Dependency::Connection);
        assert_eq!(Vec::from_iter(shared.map(|risk| risk.operators)), expected);
    }
}

#[test]
fn same_name_shows_a_shared_connection_unless_the_addresses_differ() {
    const SECOND: &str = "operator 2's internet connection";
    const THIRD: &str = "operator 3's internet connection";

    let mut facts = DependencyFacts::default();
    for (operator, name) in [(2, "Home"), (3, "home"), (4, "Office")] {
        let connection = Some(name.to_owned());
        facts.reported.insert(operator, ReportedSetup { connection, ..ReportedSetup::default() });
    }
    let lines = |facts: &DependencyFacts| {
        [2, 3, 4]
            .map(|it| shown(facts, &[], it, Dependency::Connection).map_or("?".into(), |it| it.0))
    };
    assert_eq!(lines(&facts), [SECOND, SECOND, "?"]);
    facts.connected(2, "/ip4/198.51.100.1/tcp/3610");
    facts.connected(3, "/ip4/192.0.2.1/tcp/3610");
    assert_eq!(lines(&facts), [SECOND, THIRD, "?"]);

    // An operator without an address doesn't join two that are known to be apart.
    facts.reported.get_mut(&4).unwrap().connection = Some("home".to_owned());
    assert_eq!(lines(&facts), [SECOND, THIRD, "?"]);
}

#[test]
fn one_beacon_node_has_one_name_under_any_address() {
    let beacon = |url: &str, peer_id: Option<&str>| BeaconView {
        url: url.into(),
        peer_id: peer_id.map(str::to_owned),
        ..BeaconView::default()
    };
    let own = [beacon("http://localhost:5052", Some("home"))];
    let lan = beacon("http://192.168.1.10:5052", Some("home"));
    let hidden = beacon("https://provider.example", None);
    let mut facts = DependencyFacts::default();
    for (operator, beacons) in [
        (2, vec![lan, hidden.clone()]),
        (3, vec![beacon("http://localhost:5052", Some("other"))]),
        (4, vec![hidden]),
    ] {
        let beacon_fingerprints = beacon_fingerprints(cluster().id, &beacons);
        let setup = ReportedSetup { beacon_fingerprints, ..ReportedSetup::default() };
        facts.reported.insert(operator, setup);
    }
    let names =
        [1, 2, 3, 4].map(|it| shown(&facts, &own, it, Dependency::BeaconNode).map(|it| it.0));
    assert_eq!(names.map(Option::unwrap_or_default), ["node 1", "node 1, ?", "node 2", ""]);

    let fingerprint = beacon_fingerprints(hearth_types::ClusterId::new([7; 32]), &own);
    assert_eq!(fingerprint, [NonZeroU32::new(0xebd3_d030)]);
    assert!(!serde_json::to_string(&own).unwrap().contains("home"), "the peer ID stays private");
}

#[test]
fn provider_of_a_neighbor_counts_until_the_operator_names_another() {
    let on = Dependency::Provider;
    let mut facts = DependencyFacts::default();
    facts.connected(2, "/ip4/198.51.100.1/tcp/3610");
    facts.connected(3, "/ip4/198.51.100.2/tcp/3610");
    facts.described.set(3, on, vec!["Telekom".into()]);
    let names =
        |facts: &DependencyFacts| [2, 3].map(|operator| shown(facts, &[], operator, on).unwrap().0);
    assert_eq!(names(&facts), ["Telekom", "Telekom"]);
    facts.described.set(2, on, vec!["Vodafone".into()]);
    assert_eq!(names(&facts), ["Vodafone", "Telekom"]);
}

#[test]
fn dns_name_of_a_peer_is_no_address() {
    for multiaddr in [
        "/dns4/maya.example/tcp/3610",
        "",
        "/ip4",
        "/ip4/x",
        "/ip4/1.2.3.4/tcp/1/p2p/a/p2p-circuit/p2p/b",
    ] {
        assert_eq!(direct_address(multiaddr), None, "{multiaddr}");
    }
    assert_eq!(direct_address("/ip6/::ffff:192.0.2.1/tcp/3610"), Some([192, 0, 2, 1].into()));
}

#[test]
fn demo_shows_the_verdict_on_each_mix_of_clients() {
    for (clients, expected) in [
        (
            ["Lighthouse/Geth", "Lighthouse/Nethermind", "Lighthouse/Besu", "Teku/Erigon"],
            "If Lighthouse follows the wrong chain, 3 of you will attest to that chain, and it only takes 3 to sign.",
        ),
        (
            ["Lighthouse/Geth", "Lighthouse/Nethermind", "Nimbus/Besu", "Teku/Erigon"],
            "If Lighthouse fails, 2 operators are left, and you need 3.",
        ),
        (
            ["Lighthouse/Geth", "Nimbus/Geth", "Teku/Geth", "Lodestar/Geth"],
            "If Geth follows the wrong chain, 4 of you will attest to that chain, and it only takes 3 to sign.",
        ),
        (
            ["Lighthouse/Geth", "Nimbus/Nethermind", "Teku/Besu", "Lodestar/Erigon"],
            "Some clients, providers or connections are unknown, so Hearth can't tell whether a single failure could stop your validators.",
        ),
    ] {
        let clients = clients.map(|pair| {
            let (consensus, execution) = pair.split_once('/').unwrap();
            BeaconClients { consensus: Some(consensus.into()), execution: Some(execution.into()) }
        });
        let described = Descriptions::from_clients(&clients);
        let mut cluster = cluster();
        DependencyFacts { described, ..DependencyFacts::default() }.show(&mut cluster, &[], false);
        assert_eq!(hearth_status::diversity(&cluster).sentence, expected);
    }
}
