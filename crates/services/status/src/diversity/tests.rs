use std::collections::BTreeSet;

use hearth_api::view::OperatorStatus;
use hearth_testkit::cluster_view;
use hearth_types::operators_needed;
use proptest::prelude::*;

use super::*;

/// Cluster with these values of a dependency, by operator. Each has one for every beacon node. The
/// first operator is this node.
fn cluster_of(on: Dependency, operators: &[&[&str]]) -> ClusterView {
    let mut cluster = cluster_view();
    let count = u8::try_from(operators.len()).unwrap();
    cluster.needed = operators_needed(count, 2);
    cluster.seats = (1..=count).map(seat).collect();
    for (seat, values) in cluster.seats.iter_mut().zip(operators) {
        let values =
            values.iter().map(|value| (!value.is_empty()).then(|| (*value).to_owned())).collect();
        seat.dependencies.push(KnownDependency { on, values, source: DependencySource::Reported });
    }
    // All other dependencies differ.
    for other in Dependency::JUDGED.into_iter().filter(|other| *other != on) {
        for seat in &mut cluster.seats {
            let values = vec![Some(format!("{} {}", other.name(), seat.number))];
            seat.dependencies.push(KnownDependency {
                on: other,
                values,
                source: DependencySource::Reported,
            });
        }
    }
    cluster
}

fn seat(number: u8) -> OperatorStatus {
    let nickname = ["Sam", "Maya", "Priya", "Tomás"]
        .get(usize::from(number) - 1)
        .map(|name| (*name).to_owned());
    OperatorStatus { number, nickname, me: number == 1, ..OperatorStatus::default() }
}

const LIGHTHOUSE: &[&str] = &["Lighthouse"];
const NIMBUS: &[&str] = &["Nimbus"];
const TEKU: &[&str] = &["Teku"];
const LODESTAR: &[&str] = &["Lodestar"];
const GETH: &[&str] = &["Geth"];

#[test]
fn worst_failure_and_the_easiest_change_follow_from_the_clients() {
    use Dependency::{ConsensusClient, ExecutionClient};
    use FailureEffect::{Continues, Stops, WrongChain};
    for (name, on, operators, worst, risks, change) in [
        (
            "three of four",
            ConsensusClient,
            &[LIGHTHOUSE, LIGHTHOUSE, LIGHTHOUSE, TEKU][..],
            WrongChain,
            vec!["Lighthouse"],
            Some((vec![1], 1, "but one could still stop your validators")),
        ),
        (
            "two of four",
            ConsensusClient,
            &[LIGHTHOUSE, LIGHTHOUSE, NIMBUS, TEKU],
            Stops,
            vec!["Lighthouse"],
            Some((vec![1], 1, "knows of no single failure that could stop your validators")),
        ),
        (
            "an operator with two beacon nodes",
            ConsensusClient,
            &[&["Lighthouse", "Teku"], LIGHTHOUSE, NIMBUS, TEKU],
            Stops,
            vec!["Lighthouse", "Teku"],
            Some((vec![1], 1, "but one could still stop your validators")),
        ),
        (
            "all differ",
            ConsensusClient,
            &[LIGHTHOUSE, NIMBUS, TEKU, LODESTAR],
            Continues,
            vec![],
            None,
        ),
        (
            "all have the same execution client",
            ExecutionClient,
            &[GETH, GETH, GETH, GETH],
            WrongChain,
            vec!["Geth"],
            Some((vec![1, 2], 16, "but one could still stop your validators")),
        ),
        (
            "three of seven",
            ConsensusClient,
            &[LIGHTHOUSE, LIGHTHOUSE, LIGHTHOUSE, NIMBUS, TEKU, LODESTAR, &["Prysm"]],
            Stops,
            vec!["Lighthouse"],
            Some((vec![1], 1, "knows of no single failure that could stop your validators")),
        ),
    ] {
        let verdict = diversity(&cluster_of(on, operators));
        assert_eq!((verdict.worst(on), verdict.uncertain), (worst, false), "{name}");
        let found: Vec<&str> = verdict.risks.iter().map(|risk| risk.value.as_str()).collect();
        assert_eq!(found, risks, "{name}");
        assert_eq!(verdict.safe.len(), if worst == Continues { 5 } else { 4 }, "{name}");
        let found = verdict.change.as_ref().map(|change| (change.operators.clone(), change.hours));
        assert_eq!(
            found,
            change.as_ref().map(|(operators, hours, _)| (operators.clone(), *hours)),
            "{name}"
        );
        if let (Some(found), Some((_, _, result))) = (verdict.change, change) {
            assert!(found.sentence.contains(result), "{name}: {}", found.sentence);
        }
    }
}

#[test]
fn verdict_is_one_sentence() {
    use Dependency::{Connection, ConsensusClient, ExecutionClient, Provider};
    for (on, operators, sentence) in [
        (
            ConsensusClient,
            &[LIGHTHOUSE, LIGHTHOUSE, LIGHTHOUSE, TEKU][..],
            "If Lighthouse follows the wrong chain, 3 of you will attest to that chain, and it only takes 3 to sign.",
        ),
        (
            ExecutionClient,
            &[GETH, GETH, &["Besu"], &["Reth"]],
            "If Geth fails, 2 operators are left, and you need 3.",
        ),
        (
            ConsensusClient,
            &[&["Lighthouse", "Teku"], LIGHTHOUSE, NIMBUS, LODESTAR],
            "If Lighthouse follows the wrong chain, 2 operators are left, and you need 3.",
        ),
        (
            Provider,
            &[&["Telekom"], &["telekom"], &["Telekom"], &["Vodafone"]],
            "If Telekom fails, only one operator is left, and you need 3.",
        ),
        (
            Connection,
            &[&["line 1"], &["line 1"], &["line 3"], &["line 4"]],
            "If the internet connection shared by Maya and you fails, 2 operators are left, and you need 3.",
        ),
        (
            ConsensusClient,
            &[LIGHTHOUSE, NIMBUS, TEKU, LODESTAR],
            "The cluster can keep signing if any one client, provider or connection fails.",
        ),
    ] {
        assert_eq!(diversity(&cluster_of(on, operators)).sentence, sentence);
    }
}

#[test]
fn shared_connection_comes_before_its_provider_unless_that_affects_more_operators() {
    for (providers, cause) in [
        ([1, 1, 3, 3], "If the internet connection shared by Maya and you fails,"),
        ([1, 1, 1, 4], "If operator 1's internet provider fails, only one operator is left"),
    ] {
        let mut cluster = cluster_of(Dependency::Connection, &[&["a"], &["a"], &["b"], &["c"]]);
        for (seat, number) in cluster.seats.iter_mut().zip(providers) {
            let provider = seat.dependencies.iter_mut().find(|it| it.on == Dependency::Provider);
            provider.unwrap().values = vec![Some(hearth_text::text!("dependency.network", number))];
        }
        let sentence = diversity(&cluster).sentence;
        assert!(sentence.starts_with(cause), "{sentence}");
    }
}

#[test]
fn shared_beacon_node_comes_before_its_clients() {
    const HOME: &[&str] = &["node 1"];
    for (beacon_nodes, sentence, change) in [
        (
            [HOME, HOME, HOME, HOME],
            "If the beacon node used by Maya, Priya, Tomás and you fails, your validators stop. If it follows the wrong chain, they will attest to that chain.",
            "The easiest improvement is for Maya and you to use a beacon node that no other operator uses.",
        ),
        (
            [HOME, HOME, &["node 2"], &["node 3"]],
            "If the beacon node used by Maya and you fails, 2 operators are left, and you need 3.",
            "The easiest improvement is for you to use a beacon node that no other operator uses.",
        ),
    ] {
        let mut cluster = cluster_of(Dependency::BeaconNode, &beacon_nodes);
        for (seat, names) in cluster.seats.iter_mut().zip(beacon_nodes) {
            let client =
                seat.dependencies.iter_mut().find(|it| it.on == Dependency::ConsensusClient);
            if names == HOME {
                client.unwrap().values = vec![Some("Lighthouse".into())];
            }
        }
        let verdict = diversity(&cluster);
        assert_eq!(verdict.sentence, sentence);
        assert!(verdict.change.unwrap().sentence.starts_with(change), "{change}");
    }
}

#[test]
fn unknown_beacon_nodes_are_only_safe_if_their_clients_differ() {
    for (clients, is_safe) in [
        ([LIGHTHOUSE, NIMBUS, TEKU, LODESTAR], true),
        ([LIGHTHOUSE, LIGHTHOUSE, TEKU, LODESTAR], false),
        ([LIGHTHOUSE, NIMBUS, TEKU, &[""]], false),
    ] {
        let mut cluster = cluster_of(Dependency::ConsensusClient, &clients);
        for seat in &mut cluster.seats {
            seat.dependencies.retain(|known| known.on != Dependency::BeaconNode);
        }
        assert_eq!(diversity(&cluster).safe.contains(&Dependency::BeaconNode), is_safe);
    }
}

#[test]
fn verdict_names_an_operator_that_does_not_sign() {
    let mut cluster =
        cluster_of(Dependency::ConsensusClient, &[LIGHTHOUSE, NIMBUS, TEKU, LODESTAR]);
    cluster.seats[1].state = hearth_api::view::OperatorState::NotSigning;
    assert!(diversity(&cluster).sentence.ends_with("it's missing Maya."));
}

#[test]
fn unknown_client_makes_the_verdict_uncertain() {
    let on = Dependency::ConsensusClient;
    for (name, fourth, uncertain) in
        [("it did not report one", &[""][..], true), ("another one", LODESTAR, false)]
    {
        let verdict = diversity(&cluster_of(on, &[LIGHTHOUSE, NIMBUS, TEKU, fourth]));
        assert_eq!(
            (verdict.worst(on), verdict.uncertain),
            (FailureEffect::Continues, uncertain),
            "{name}"
        );
        assert_eq!(
            verdict.sentence.starts_with("Some clients, providers or connections are unknown"),
            uncertain,
            "{name}"
        );
        assert_eq!(verdict.safe.contains(&on), !uncertain, "{name}");
        let safe = if uncertain { "Safe in 4 of 5 areas" } else { "Safe in 5 of 5 areas" };
        let summary = format!(
            "{safe} (beacon node, execution client, consensus client, provider, connection)"
        );
        assert_eq!(verdict.summary, summary, "{name}");
    }
    // Nothing can be worse than a wrong chain.
    let verdict = diversity(&cluster_of(on, &[LIGHTHOUSE, LIGHTHOUSE, LIGHTHOUSE, &[""]]));
    assert!(!verdict.uncertain);
}

#[test]
fn operators_without_any_report_are_unknown() {
    let mut cluster = cluster_of(Dependency::Provider, &[&["a"], &["b"], &["c"], &["d"]]);
    cluster.seats.iter_mut().skip(1).for_each(|seat| seat.dependencies.clear());
    let verdict = diversity(&cluster);
    assert_eq!((verdict.risks.len(), verdict.safe.len(), verdict.uncertain), (0, 0, true));
    assert_eq!(diversity(&cluster_view()), DiversityView::default(), "a cluster without operators");
}

#[test]
fn everyone_may_share_a_system_and_the_program_of_the_node() {
    let mut cluster = cluster_of(Dependency::Provider, &[&["a"], &["b"], &["c"], &["d"]]);
    for (on, value) in [
        (Dependency::System, "Linux"),
        (Dependency::NodeProgram, "hearth 0.1.0"),
        (Dependency::Signer, "Hearth"),
        (Dependency::Country, "DE"),
    ] {
        for seat in &mut cluster.seats {
            let values = vec![Some(value.to_owned())];
            seat.dependencies.push(KnownDependency {
                on,
                values,
                source: DependencySource::Reported,
            });
        }
    }
    assert_eq!(diversity(&cluster).safe, Dependency::JUDGED);
}

#[test]
fn another_part_is_tried_out_without_changing_the_cluster() {
    let on = Dependency::ConsensusClient;
    let cluster = cluster_of(on, &[LIGHTHOUSE, NIMBUS, TEKU, LODESTAR]);
    for (name, operator, value, worst, offline) in [
        ("this node", None, "nimbus", FailureEffect::Stops, vec![1, 2]),
        ("another operator", Some(4), "teku/v25", FailureEffect::Stops, vec![3, 4]),
        ("a new client", Some(4), "My own client", FailureEffect::Continues, vec![4]),
        ("two beacon nodes", Some(4), "teku, nimbus", FailureEffect::Stops, vec![3]),
        ("an unknown operator", Some(9), "teku", FailureEffect::Continues, vec![3]),
    ] {
        let part = OtherPart { operator, on, value: value.to_owned() };
        let changed = with_other_part(&cluster, &part);
        assert_eq!(diversity(&changed).worst(on), worst, "{name}");
        let shared = if value.contains(',') { "Teku" } else { value };
        assert_eq!(offline_without(&changed, Some(on), shared), offline, "{name}");
    }
    let unknown = OtherPart { operator: None, on, value: String::new() };
    assert!(diversity(&with_other_part(&cluster, &unknown)).uncertain);
}

#[test]
fn client_takes_all_operators_that_have_no_other() {
    let mut cluster =
        cluster_of(Dependency::ConsensusClient, &[&["Nimbus", "Teku"], NIMBUS, TEKU, LODESTAR]);
    let values = vec![Some("Nimbus".to_owned())];
    let on = Dependency::ExecutionClient;
    cluster.seats[3].dependencies.retain(|known| known.on != on);
    cluster.seats[3].dependencies.push(KnownDependency {
        on,
        values,
        source: DependencySource::Owner,
    });
    assert_eq!(offline_without(&cluster, None, "nimbus"), [2, 4]);
    assert_eq!(offline_without(&cluster, Some(on), "Nimbus/v25"), [4]);
    assert_eq!(offline_without(&cluster, None, "provider 1"), Vec::<u8>::new());
}

/// Part by operator and beacon node, for one dependency. Everything is known.
type Parts = Vec<Vec<u32>>;

/// Number of wrong chains and of stops, counted from the definition.
fn risks_of(all: &[(Dependency, Parts)], needed: usize) -> (usize, usize) {
    let mut risks = (0, 0);
    for (on, parts) in all {
        let values: BTreeSet<u32> = parts.iter().flatten().copied().collect();
        for value in values {
            let mut crash = 0;
            let mut lost = 0;
            let mut wrong = 0;
            for operator in parts {
                let with = operator.iter().filter(|part| **part == value).count();
                crash += usize::from(with == operator.len());
                lost += usize::from(on.is_client() && 2 * with >= operator.len());
                wrong += usize::from(on.is_client() && 2 * with > operator.len());
            }
            if wrong >= needed {
                risks.0 += 1;
            } else if parts.len() - crash < needed || parts.len() - lost < needed {
                risks.1 += 1;
            }
        }
    }
    risks
}

/// Least work of one or two changes that lowers the risks, found by trying all.
fn least_work(all: &[(Dependency, Parts)], needed: usize) -> Option<u32> {
    let mut places = Vec::new();
    for (of, (_, parts)) in all.iter().enumerate() {
        for (operator, nodes) in parts.iter().enumerate() {
            places.extend((0..nodes.len()).map(|node| (of, operator, node)));
        }
    }
    let before = risks_of(all, needed);
    let mut least = None::<u32>;
    for (first, one) in places.iter().enumerate() {
        for other in [None].into_iter().chain(places[first + 1..].iter().map(Some)) {
            let mut changed = all.to_vec();
            let mut work = 0;
            for (new, (of, operator, node)) in
                (1_000..).zip([Some(one), other].into_iter().flatten())
            {
                let (on, parts) = &mut changed[*of];
                parts[*operator][*node] = new;
                work += match on {
                    Dependency::ConsensusClient => 1,
                    Dependency::ExecutionClient => 8,
                    _ => 40,
                };
            }
            if risks_of(&changed, needed) < before {
                least = Some(least.map_or(work, |least| least.min(work)));
            }
        }
    }
    least
}

fn parts(operators: usize, most: usize) -> impl Strategy<Value = Parts> {
    prop::collection::vec(prop::collection::vec(0_u32..3, 1..=most), operators)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn suggested_change_has_the_least_work_of_all(
        (consensus, execution, provider) in
            (3_usize..6).prop_flat_map(|count| (parts(count, 2), parts(count, 2), parts(count, 1))),
        all_needed in any::<bool>(),
    ) {
        const LINES: [&[&str]; 5] = [&["a"], &["b"], &["c"], &["d"], &["e"]];
        let mut cluster = cluster_of(Dependency::Connection, &LINES[..consensus.len()]);
        if all_needed {
            cluster.needed = u8::try_from(consensus.len()).unwrap();
        }
        let needed = usize::from(cluster.needed);
        let all = [
            (Dependency::ConsensusClient, consensus),
            (Dependency::ExecutionClient, execution),
            (Dependency::Provider, provider),
            (Dependency::Connection, (0..).zip(&cluster.seats).map(|(line, _)| vec![line]).collect()),
            (Dependency::BeaconNode, (0..).zip(&cluster.seats).map(|(node, _)| vec![node]).collect()),
        ];
        for (on, parts) in &all {
            for (seat, values) in cluster.seats.iter_mut().zip(parts) {
                seat.dependencies.retain(|known| known.on != *on);
                let values = values.iter().map(|value| Some(format!("part {value}"))).collect();
                seat.dependencies.push(KnownDependency { on: *on, values, source: DependencySource::Reported });
            }
        }
        let verdict = diversity(&cluster);
        let count = |effect| verdict.risks.iter().filter(|risk| risk.effect == effect).count();
        let found = (count(FailureEffect::WrongChain), count(FailureEffect::Stops));
        prop_assert_eq!(found, risks_of(&all, needed));
        prop_assert_eq!(verdict.change.map(|change| change.hours), least_work(&all, needed));
        prop_assert!(!verdict.uncertain);
    }
}
