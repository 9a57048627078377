use hearth_api::view::OperatorStatus;
use hearth_testkit::cluster_view;

use super::*;

fn beacon(state: BeaconState, latency_ms: u64, head_delay_ms: u64) -> Measured {
    let url = Some("http://127.0.0.1:5052".into());
    let latency_ms = Some(latency_ms);
    let head_delay_ms = Some(head_delay_ms);
    Measured::BeaconNode {
        url,
        state,
        latency_ms,
        head_delay_ms,
        replaced: false,
        unexpected: None,
        address_problem: None,
        blocks_error: None,
    }
}

fn reach(dialed_in: &[&str], direct: u8, relayed: u8, others: u8) -> Measured {
    let dialed_in = dialed_in.iter().map(|name| (*name).to_owned()).collect();
    Measured::Reachability { dialed_in, direct, relayed, others, router: RouterState::Unknown }
}

#[test]
fn node_with_validators_fails_a_check_if_it_would_not_return_after_a_reboot() {
    for (validators, starts, expected) in [
        (0, AfterReboot::Never, None),
        (1, AfterReboot::Never, Some(Grade::Red)),
        (1, AfterReboot::WithoutKey, Some(Grade::Red)),
        (1, AfterReboot::AtSignIn, Some(Grade::Amber)),
        (1, AfterReboot::Unknown, Some(Grade::Unknown)),
        (1, AfterReboot::AtBoot, Some(Grade::Good)),
    ] {
        let view = NodeView {
            clusters: vec![ClusterView { validators, ..cluster_view() }],
            ..NodeView::default()
        };
        let list = checks(&view, &Machine { after_reboot: Some(starts), ..Machine::default() });
        let row = list
            .iter()
            .find(|check| check.measured == Measured::Reboot { starts, guarded_folder: None });
        assert_eq!(row.map(|check| check.grade), expected, "{validators} validators, {starts:?}");
    }
}

#[test]
fn reachability_includes_the_state_of_the_router() {
    let with = |router| {
        check(Measured::Reachability {
            dialed_in: Vec::new(),
            direct: 0,
            relayed: 2,
            others: 3,
            router,
        })
    };
    let open = RouterState::Open { outside: vec!["203.0.113.7:3610".into()] };
    let long = "x".repeat(200);
    for (router, found, remedy) in [
        (RouterState::Unknown, "through a relay.", "Open your node's port"),
        (RouterState::Silent, "through a relay. Hearth didn't find a router", "Turn on UPnP"),
        (
            RouterState::Refuses { reason: "not\nauthorized.".into() },
            "open a port: notauthorized.",
            "Turn on UPnP",
        ),
        (RouterState::Refuses { reason: long }, "open a port: xxx", "Turn on UPnP"),
        (
            RouterState::Nested { address: "100.64.3.2".into() },
            "(100.64.3.2)",
            "a public IP address",
        ),
        (
            RouterState::Nested { address: "0.0.0.0".into() },
            "has no public address",
            "a public IP address",
        ),
        (open, "is accepting connections at 203.0.113.7:3610.", "Open your node's port"),
    ] {
        let check = with(router);
        assert!(check.found.contains(found) && check.found.len() < 250, "{}", check.found);
        assert!(
            check.remedy.as_deref().is_some_and(|text| text.contains(remedy)),
            "{:?}",
            check.remedy
        );
    }
}

#[test]
fn each_measurement_has_its_grade_and_its_sentence() {
    let clock = |offset_ms, source| Measured::Clock { offset_ms, source };
    let disk = |free_mib, full_in_days| Measured::Disk { free_mib, full_in_days };
    let sleep = |setting, slept| Measured::Sleep { setting, slept, awake: KeepAwake::NotNeeded };
    let awake = |setting, awake| Measured::Sleep { setting, slept: 0, awake };
    let power = |source, minutes_left| Measured::Power { source, minutes_left };
    let servers = ClockSource::TimeServers;
    let ready = BeaconState::Ready;
    let idle = |minutes| SleepSetting::WhenIdle { minutes };
    for (measured, grade, found) in [
        (
            clock(Some(50), servers),
            Grade::Good,
            "50 ms behind, according to internet time servers.",
        ),
        (
            clock(Some(-51), servers),
            Grade::Amber,
            "51 ms ahead, according to internet time servers.",
        ),
        (
            clock(Some(200), ClockSource::Operators),
            Grade::Amber,
            "200 ms behind, according to the other operators' clocks.",
        ),
        (
            clock(Some(-201), servers),
            Grade::Red,
            "201 ms ahead, according to internet time servers.",
        ),
        (
            clock(Some(i64::MIN), servers),
            Grade::Red,
            "9223372036854775808 ms ahead, according to internet time servers.",
        ),
        (
            clock(Some(0), servers),
            Grade::Good,
            "Accurate to the millisecond, according to internet time servers.",
        ),
        (
            clock(None, ClockSource::Unavailable),
            Grade::Unknown,
            "No time server is responding, and too few operators are online to compare clocks.",
        ),
        (
            Measured::BeaconNode {
                url: None,
                state: BeaconState::Unknown,
                latency_ms: None,
                head_delay_ms: None,
                replaced: false,
                unexpected: None,
                address_problem: None,
                blocks_error: None,
            },
            Grade::Red,
            "No beacon node is configured.",
        ),
        (
            Measured::BeaconNode {
                url: Some("http://own".into()),
                state: ready,
                latency_ms: Some(5),
                head_delay_ms: None,
                replaced: false,
                unexpected: None,
                address_problem: None,
                blocks_error: Some("status 500".into()),
            },
            Grade::Amber,
            "http://own is synced, but your node can't fetch blocks from it (status 500).",
        ),
        (
            beacon(ready, 1_000, 4_000),
            Grade::Good,
            "http://127.0.0.1:5052 is synced, responds in 1000 ms, receives blocks 4.0 s into the slot.",
        ),
        (
            beacon(ready, 1_001, 0),
            Grade::Amber,
            "http://127.0.0.1:5052 is synced, responds in 1001 ms, receives blocks 0.0 s into the slot.",
        ),
        (
            beacon(ready, 1, 4_150),
            Grade::Amber,
            "http://127.0.0.1:5052 is synced, responds in 1 ms, receives blocks 4.1 s into the slot.",
        ),
        (
            beacon(BeaconState::OtherNetwork, 1, 1),
            Grade::Red,
            "http://127.0.0.1:5052 is on a different network, responds in 1 ms, receives blocks 0.0 s into the slot.",
        ),
        (reach(&[], 0, 0, 0), Grade::Unknown, "This check runs once your node is in a cluster."),
        (reach(&[], 0, 0, 3), Grade::Unknown, "No operators are connected yet."),
        (
            reach(&[], 0, 2, 3),
            Grade::Amber,
            "Other operators can only reach your node through a relay.",
        ),
        (
            reach(&["Maya"], 1, 2, 3),
            Grade::Good,
            "Your node is directly reachable: Maya connected to it.",
        ),
        (disk(None, None), Grade::Unknown, "Couldn't determine the free disk space."),
        (disk(Some(200), None), Grade::Red, "200 MiB free."),
        (disk(Some(4_999), None), Grade::Amber, "4.8 GiB free."),
        (disk(Some(5_000), Some(4)), Grade::Good, "4.8 GiB free, full in about 4 days."),
        (disk(Some(90_000), Some(3)), Grade::Amber, "87.8 GiB free, full in about 3 days."),
        (Measured::Memory { available_mib: Some(255) }, Grade::Amber, "255 MiB available."),
        (Measured::Memory { available_mib: Some(256) }, Grade::Good, "256 MiB available."),
        (
            sleep(SleepSetting::Never, 0),
            Grade::Good,
            "The computer doesn't go to sleep automatically.",
        ),
        (
            sleep(SleepSetting::Never, 1),
            Grade::Amber,
            "The computer has slept once since your node started. The computer doesn't go to sleep automatically.",
        ),
        (
            sleep(idle(15), 0),
            Grade::Amber,
            "The computer goes to sleep after 15 minutes of inactivity.",
        ),
        (
            sleep(SleepSetting::Unknown, 0),
            Grade::Unknown,
            "Hearth can't read the sleep settings on this system.",
        ),
        (
            awake(idle(15), KeepAwake::Held),
            Grade::Good,
            "The computer goes to sleep after 15 minutes of inactivity. Hearth keeps the computer awake while your validators are active.",
        ),
        (
            awake(idle(15), KeepAwake::Refused { reason: "access denied".into() }),
            Grade::Amber,
            "The computer goes to sleep after 15 minutes of inactivity. Hearth can't keep the computer awake: access denied.",
        ),
        (
            awake(SleepSetting::Never, KeepAwake::TurnedOff),
            Grade::Good,
            "The computer doesn't go to sleep automatically.",
        ),
        (power(PowerSource::MainsOnly, None), Grade::Good, "Plugged in, with no battery."),
        (power(PowerSource::Battery, Some(10)), Grade::Amber, "On battery, about 10 minutes left."),
        (power(PowerSource::Battery, Some(9)), Grade::Red, "On battery, about 9 minutes left."),
    ] {
        let check = super::check(measured.clone());
        assert_eq!((check.grade, check.found.as_str()), (grade, found), "{measured:?}");
        assert_eq!(check.remedy.is_some(), grade > Grade::Unknown, "{measured:?}: what to do");
        assert!(!check.title.is_empty() && check.why.ends_with('.'), "{measured:?}");
    }
}

#[test]
fn beacon_node_stops_the_work_only_without_another_one() {
    use BeaconState::{NoExecution, Outdated, Ready, Silent, Syncing, Unknown};
    for (states, expected) in [
        (vec![Silent], vec![Grade::Red]),
        (vec![Syncing], vec![Grade::Red]),
        (vec![Ready, Silent], vec![Grade::Good, Grade::Amber]),
        (vec![Syncing, NoExecution], vec![Grade::Red, Grade::Red]),
        (vec![BeaconState::Stalled, Ready], vec![Grade::Amber, Grade::Good]),
        (vec![Outdated, Silent], vec![Grade::Red, Grade::Red]),
        (vec![Silent, Unknown], vec![Grade::Amber, Grade::Unknown]),
    ] {
        let beacons = states
            .iter()
            .map(|state| BeaconView { state: *state, ..BeaconView::default() })
            .collect();
        let list = checks(&NodeView { beacons, ..NodeView::default() }, &Machine::default());
        let grades =
            list.iter().filter(|check| check.title == "Beacon node").map(|check| check.grade);
        assert_eq!(grades.collect::<Vec<_>>(), expected, "{states:?}");
    }
}

fn seats(offsets: &[Option<i64>]) -> NodeView {
    let me = OperatorStatus { me: true, clock_offset_ms: Some(9_999), ..OperatorStatus::default() };
    let others = offsets
        .iter()
        .map(|offset| OperatorStatus { clock_offset_ms: *offset, ..OperatorStatus::default() });
    let seats = std::iter::once(me).chain(others).collect();
    let cluster = ClusterView { seats, ..cluster_view() };
    NodeView { clusters: vec![cluster], ..NodeView::default() }
}

#[test]
fn clock_is_compared_with_those_of_at_least_two_operators() {
    for (name, offsets, expected) in [
        ("no operator", vec![None, None, None], None),
        ("one", vec![Some(300), None, None], None),
        ("two", vec![Some(300), Some(-20), None], Some(-20)),
        ("one of three is wrong", vec![Some(90_000), Some(7), Some(3)], Some(7)),
    ] {
        let found = measure_clock(&seats(&offsets).clusters, &Machine::default());
        let source =
            if expected.is_some() { ClockSource::Operators } else { ClockSource::Unavailable };
        assert_eq!(found, Measured::Clock { offset_ms: expected, source }, "{name}");
    }
    let servers = Machine { clock_offset_ms: Some(4), ..Machine::default() };
    let found = measure_clock(&seats(&[Some(300), Some(300)]).clusters, &servers);
    assert_eq!(found, Measured::Clock { offset_ms: Some(4), source: ClockSource::TimeServers });
}

#[test]
fn list_has_all_checks_and_a_row_for_each_beacon_node() {
    let titles = |view: &NodeView| -> Vec<String> {
        checks(view, &Machine::default()).into_iter().map(|check| check.title).collect()
    };
    let rest = ["Reachability", "Disk", "Memory", "Sleep", "Power"];
    assert_eq!(titles(&NodeView::default()), [&["Clock", "Beacon node"], &rest[..]].concat());
    let two = NodeView {
        beacons: vec![BeaconView::default(), BeaconView::default()],
        ..NodeView::default()
    };
    assert_eq!(titles(&two), [&["Clock", "Beacon node", "Beacon node"], &rest[..]].concat());
}

#[test]
fn check_about_reboots_knows_file_vault_and_the_disks_that_a_mac_guards() {
    for (starts, folder, guards_folders, grade, words) in [
        (
            AfterReboot::AtBoot,
            "/Users/maya/Library/hearth-clients",
            true,
            Grade::Good,
            "starts at boot",
        ),
        (AfterReboot::AtBoot, "/Volumes/SSD/clients", false, Grade::Good, "starts at boot"),
        (AfterReboot::AtBoot, "/Volumes/SSD/clients", true, Grade::Amber, "/Volumes/SSD/clients"),
        (AfterReboot::AtBoot, "/Users/maya/Documents/eth", true, Grade::Amber, "Documents/eth"),
        (AfterReboot::AfterUnlock, "/Users/maya/eth", true, Grade::Amber, "FileVault"),
    ] {
        let mut view =
            NodeView { clusters: vec![hearth_testkit::cluster_view()], ..NodeView::default() };
        view.node.clients.get_or_insert_default().folder = folder.into();
        let machine = Machine { after_reboot: Some(starts), guards_folders, ..Machine::default() };
        let check = checks(&view, &machine).pop().unwrap();
        assert!(check.grade == grade && check.found.contains(words), "{folder}: {check:?}");
    }
}

#[test]
fn firewall_without_a_rule_is_named_until_an_operator_gets_through() {
    for (lacks_firewall_rule, dialed_in, is_named) in
        [(true, false, true), (true, true, false), (false, false, false)]
    {
        let mut view =
            NodeView { clusters: vec![hearth_testkit::cluster_view()], ..NodeView::default() };
        view.clusters[0].seats = vec![OperatorStatus { dialed_in, ..OperatorStatus::default() }];
        let list = checks(&view, &Machine { lacks_firewall_rule, ..Machine::default() });
        let mut remedies = list.into_iter().filter_map(|check| check.remedy);
        assert_eq!(remedies.any(|remedy| remedy.contains("Windows Firewall")), is_named);
    }
}

#[test]
fn checks_of_an_ssv_operator_only_warn_during_its_wait() {
    for (part, expected) in [
        (OwnPart::Waits { reason: "r".into() }, Grade::Amber),
        (OwnPart::Fails { reason: "r".into() }, Grade::Red),
    ] {
        let mut view = NodeView::default();
        let operator = view.node.ssv_operator.get_or_insert_default();
        operator.part = part;
        operator.validators = 1;
        operator.problem = Some("it's still syncing the registry".into());

        let list = checks(&view, &Machine::default());
        let grades = list.iter().filter(|it| it.title.starts_with("SSV")).map(|it| it.grade);
        assert_eq!(Vec::from_iter(grades), [expected; 2]);
    }
}
