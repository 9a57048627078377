use hearth_api::alerts::Severity::{Critical, Info, Warning};
use hearth_api::disclosure::NodeCondition;
use hearth_api::execution::ExecutionReadiness;
use hearth_api::view::NetworkView;
use hearth_testkit::cluster_view;
use hearth_types::DAY_MS;

use super::*;
use crate::AlertEngine;

const NOW: u64 = 1_790_000_000_000;
const OLD: u64 = NOW - 300 * DAY_MS;
const SOON: u64 = NOW + DAY_MS;
const LATER: u64 = NOW + 20 * DAY_MS;

/// Node of operator 1, with the newest fork of each of its beacon nodes and of each other operator.
fn view(own: &[u64], others: &[Option<u64>]) -> NodeView {
    let beacon = |&ms| BeaconView {
        url: format!("http://{ms}"),
        forks_ms: vec![OLD, ms],
        ..BeaconView::default()
    };
    let seat = |(number, &newest_fork_ms)| OperatorStatus {
        number,
        me: number == 1,
        nickname: Some("Sam".into()),
        condition: Some(NodeCondition { newest_fork_ms, ..NodeCondition::default() }),
        execution_ready: Some(true),
        ..OperatorStatus::default()
    };
    let seats = (1_u8..).zip([&None].into_iter().chain(others)).map(seat).collect();
    let clusters = vec![ClusterView { seats, ..cluster_view() }];
    NodeView { beacons: own.iter().map(beacon).collect(), clusters, ..NodeView::default() }
}

/// Severity and text of the alerts about the own beacon nodes, and about the other operators.
fn alerts(now_ms: u64, view: &NodeView) -> [Option<(Severity, String)>; 2] {
    let mut engine = AlertEngine::default();
    engine.update(now_ms, view);
    ["fork_missing", "operators_lack_fork"].map(|code| {
        engine
            .current()
            .into_iter()
            .find(|alert| alert.kind.code() == code)
            .map(|it| (it.severity, it.text))
    })
}

fn severities(now_ms: u64, view: &NodeView) -> [Option<Severity>; 2] {
    alerts(now_ms, view).map(|alert| alert.map(|(severity, _)| severity))
}

#[test]
fn severity_follows_the_witnesses_and_the_date() {
    for (name, own, others, expected) in [
        ("no fork is scheduled", &[OLD][..], [OLD, OLD, OLD], [None, None]),
        ("all are ready", &[SOON], [SOON, SOON, SOON], [None, None]),
        ("one has updated", &[OLD], [SOON, OLD, OLD], [Some(Info), None]),
        ("two have updated", &[OLD], [LATER, LATER, OLD], [Some(Warning), None]),
        ("and it is near", &[OLD], [SOON, SOON, OLD], [Some(Critical), None]),
        ("and it has begun", &[OLD], [NOW, NOW, OLD], [Some(Critical), None]),
        ("a spare beacon node is old", &[SOON, OLD], [SOON, SOON, SOON], [Some(Warning), None]),
        ("one is behind", &[SOON], [SOON, SOON, OLD], [None, Some(Info)]),
        ("two are behind", &[LATER], [LATER, OLD, OLD], [None, Some(Warning)]),
        ("two are behind, and it is near", &[SOON], [SOON, OLD, OLD], [None, Some(Critical)]),
        ("the others have postponed it", &[SOON], [LATER, LATER, LATER], [Some(Warning), None]),
        (
            "the others have an earlier date",
            &[LATER],
            [SOON, SOON, SOON],
            [Some(Critical), Some(Warning)],
        ),
    ] {
        assert_eq!(severities(NOW, &view(own, &others.map(Some))), expected, "{name}");
    }
}

#[test]
fn dishonest_operators_cause_only_a_notice_with_their_number_and_hide_no_warning() {
    let lies = [0, OLD - 1, OLD, OLD + 1, NOW, SOON - 1, SOON, LATER, u64::MAX];
    for (liars, honest) in [(1, 0), (1, 1), (1, 2), (2, 4), (3, 6)] {
        for lie in lies.map(Some).into_iter().chain([None]) {
            let reports = |truth| [vec![lie; liars], vec![Some(truth); honest]].concat();
            for truth in [OLD, SOON] {
                let mut twice = view(&[truth], &reports(truth));
                twice.clusters.extend(twice.clusters.clone());
                for (severity, text) in alerts(NOW, &twice).into_iter().flatten() {
                    assert_eq!(severity, Info, "{liars} with {lie:?}");
                    assert!(text.contains("Sam (operator 2)"), "{text}");
                }
            }
            if honest > liars {
                assert_eq!(
                    severities(NOW, &view(&[OLD], &reports(SOON)))[0],
                    Some(Critical),
                    "{lie:?}"
                );
                assert_eq!(
                    severities(NOW, &view(&[SOON], &reports(OLD)))[1],
                    Some(Critical),
                    "{lie:?}"
                );
            }
        }
    }
}

#[test]
fn node_without_reports_is_warned_of_the_fork_that_hearth_knows() {
    const GLOAS: u64 = 1_797_361_944_000;
    const GENESIS: u64 = 1_742_213_400_000;
    for (name, genesis_ms, own, now_ms, expected) in [
        ("a month before", GENESIS, OLD, GLOAS - 30 * DAY_MS, Some(Warning)),
        ("a day before", GENESIS, OLD, GLOAS - DAY_MS, Some(Critical)),
        ("afterward", GENESIS, OLD, GLOAS, Some(Warning)),
        ("ready", GENESIS, GLOAS, GLOAS - DAY_MS, None),
        ("postponed", GENESIS, GLOAS + DAY_MS, GLOAS - DAY_MS, None),
        ("a private chain of that name", GENESIS + 1_000, OLD, GLOAS - DAY_MS, None),
    ] {
        let network = Some(NetworkView {
            name: "hoodi".into(),
            test: true,
            genesis_ms,
            slot_ms: 12_000,
            slots_per_epoch: 32,
            coin: Default::default(),
            unknown_from_ms: None,
            gloas_from_ms: None,
            izar_from_ms: None,
        });
        assert_eq!(
            severities(now_ms, &NodeView { network, ..view(&[own], &[None; 3]) }),
            [expected, None],
            "{name}"
        );
    }
}

#[test]
fn mainnet_has_a_date_for_gloas_but_a_simulated_mainnet_has_none() {
    let mainnet = NetworkView {
        name: "mainnet".into(),
        test: false,
        genesis_ms: 1_606_824_023_000,
        slot_ms: 12_000,
        slots_per_epoch: 32,
        coin: Default::default(),
        unknown_from_ms: None,
        gloas_from_ms: None,
        izar_from_ms: None,
    };

    // `amsterdamTime` in Geth 1.17.12.
    assert_eq!(built_in_gloas_ms(&mainnet), Some(1_800_974_423_000));
    assert_eq!(built_in_gloas_ms(&NetworkView { genesis_ms: NOW, ..mainnet }), None);
}

#[test]
fn unknown_schedule_does_not_count_as_ready() {
    let mut view = view(&[SOON], &[Some(OLD), Some(SOON), None]);
    let [_, Some((_, text))] = alerts(NOW, &view) else { panic!("no alert") };
    assert!(text.ends_with("It's unknown whether Sam (operator 4) will be ready."), "{text}");

    let mut unchecked = view.clone();
    unchecked.clusters[0].seats[3].condition =
        Some(NodeCondition { newest_fork_ms: view.newest_fork_ms(), ..NodeCondition::default() });
    unchecked.clusters[0].seats[3].execution_ready = Some(false);
    assert_eq!(alerts(NOW, &unchecked)[1].as_ref().map(|(_, text)| text), Some(&text));

    view.beacons[0].forks_ms.clear();
    assert!(findings(NOW, &view).all(|finding| finding.verdict == AlertVerdict::Unknown));
}

#[test]
fn outdated_execution_client_is_urgent_and_an_unchecked_one_is_only_a_notice() {
    let urls = || vec!["http://geth".to_owned()];
    let unset = |newest_fork_ms| ExecutionReadiness { newest_fork_ms, ..Default::default() };
    let ready = |ms| ExecutionReadiness { ready: urls(), ..unset(ms) };
    let silent = |ms| ExecutionReadiness { unknown: urls(), ..unset(ms) };
    let outdated =
        |ms| ExecutionReadiness { missing_fork_ms: Some(ms), outdated: urls(), ..unset(ms) };
    let missing = "but not on your execution client at http://geth.";

    for (name, fork_ms, readiness, expected) in [
        ("ready", SOON, ready(SOON), None),
        ("outdated", LATER, outdated(LATER), Some((Warning, missing))),
        ("and it is near", SOON, outdated(SOON), Some((Critical, missing))),
        ("and it has begun", NOW, outdated(NOW), Some((Critical, missing))),
        ("no response", SOON, silent(SOON), Some((Info, "at http://geth is ready"))),
        ("no client", SOON, unset(SOON), Some((Info, "settings don't name one"))),
        ("no client, and no upcoming fork", NOW, unset(NOW), None),
        ("checked before the fork was moved", LATER, outdated(SOON), None),
    ] {
        let mut view = view(&[fork_ms], &[]);
        view.node.execution_readiness = Some(readiness);
        let [alert, _] = alerts(NOW, &view);
        assert_eq!(alert.as_ref().map(|it| it.0), expected.map(|it| it.0), "{name}");
        if let (Some((_, text)), Some((_, words))) = (alert, expected) {
            assert!(text.contains(words), "{name}: {text}");
        }
    }
}

#[test]
fn izar_needs_no_check_of_the_execution_client() {
    let mut view = view(&[SOON], &[]);
    view.beacons[0].unknown_fork_ms = Some(SOON);
    view.node.execution_readiness =
        Some(ExecutionReadiness { newest_fork_ms: SOON, ..ExecutionReadiness::default() });
    assert_eq!(severities(NOW, &view), [None, None]);
}

#[test]
fn alerts_name_the_upgrade_that_a_beacon_node_has() {
    let mut view = view(&[SOON, OLD], &[Some(OLD); 3]);
    view.beacons[0].fork_names.insert(SOON, "Izar".into());
    let mut engine = AlertEngine::default();
    engine.update(NOW, &view);

    for code in ["fork_missing", "operators_lack_fork"] {
        let alert = engine.current().into_iter().find(|alert| alert.kind.code() == code).unwrap();
        assert!(alert.title.contains("the Izar upgrade on 2026-09-22"), "{}", alert.title);
    }
}

#[test]
fn chain_that_is_about_to_start_has_no_upgrade_to_check() {
    let mut view = view(&[SOON], &[]);
    view.node.execution_readiness =
        Some(ExecutionReadiness { newest_fork_ms: SOON, ..ExecutionReadiness::default() });
    for (genesis_ms, expected) in [(SOON, None), (OLD, Some(Info))] {
        let network = serde_json::json!({
            "name": "devnet", "test": true, "genesis_ms": genesis_ms, "slot_ms": 1, "slots_per_epoch": 1,
            "coin": hearth_api::earnings::Coin::default(),
        });
        view.network = Some(serde_json::from_value(network).unwrap());
        assert_eq!(severities(NOW, &view)[0], expected);
    }
}

#[test]
fn fork_that_only_a_fallback_has_is_no_critical_problem_of_the_execution_client() {
    for (own, expected) in [([OLD, SOON], Warning), ([SOON, OLD], Critical)] {
        let mut view = view(&own, &[]);
        view.node.execution_readiness = Some(ExecutionReadiness {
            newest_fork_ms: SOON,
            missing_fork_ms: Some(SOON),
            outdated: vec!["http://geth".to_owned()],
            ..ExecutionReadiness::default()
        });
        assert_eq!(severities(NOW, &view)[0], Some(expected));
    }
}

#[test]
fn operators_with_outdated_execution_clients_are_behind_but_still_confirm_the_date() {
    for (own_ms, expected) in [(SOON, [None, Some(Critical)]), (OLD, [Some(Critical), None])] {
        let mut view = view(&[own_ms], &[Some(OLD); 3]);
        for seat in &mut view.clusters[0].seats[2..] {
            seat.beacon_only_fork_ms = Some(SOON);
        }
        assert_eq!(severities(NOW, &view), expected);
    }
}
