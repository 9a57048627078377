//! When an alert of any kind begins, repeats and ends.

use hearth_types::MINUTE_MS;

use super::*;

#[test]
fn third_alert_in_an_hour_ends_only_after_a_long_pause() {
    let mut owner = Owner::with_validators(1);
    let network = |slot: u64| slot < 1_200 && slot % 50 < 30;
    for slot in 0..1_600 {
        set_offline(&mut owner.view, &[1], network(slot));
        owner.pass_slot(slot, false);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, ..)| *what).collect();
    assert_eq!(
        told,
        ["raised", "resolved", "raised", "resolved", "raised", "resolved"],
        "{:?}",
        owner.told
    );
    assert!(owner.told[5].2 > 1_200 + 100, "{:?}", owner.told);
}

#[test]
fn consequences_of_a_problem_have_no_alert_until_it_ends() {
    let mut owner = Owner::with_validators(1);
    for seat in [1, 2] {
        owner.view.clusters[0].seats[seat].state = OperatorState::Offline;
    }
    for slot in 0..100 {
        owner.pass_slot(slot, true);
    }
    // One of the two returns: the cluster signs again, the other is still missing.
    owner.view.clusters[0].seats[1].state = OperatorState::Here;
    for slot in 100..200 {
        owner.pass_slot(slot, false);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
    assert_eq!(
        told,
        [("raised", "not_signing"), ("resolved", "not_signing"), ("raised", "operator_dark")]
    );
}

#[test]
fn value_between_the_limits_changes_no_alert() {
    let mut owner = Owner::with_validators(1);
    for (from, to, rtt_ms, expected) in
        [(0, 100, 220, 0), (100, 200, 300, 1), (200, 300, 220, 1), (300, 400, 100, 2)]
    {
        owner.view.clusters[0].seats[2].rtt_ms = Some(rtt_ms);
        for slot in from..to {
            owner.pass_slot(slot, false);
        }
        assert_eq!(owner.told.len(), expected, "{rtt_ms} ms: {:?}", owner.told);
    }
}

#[test]
fn severity_that_keeps_changing_is_reported_three_times() {
    let mut engine = AlertEngine::default();
    let mut view = Owner::with_validators(1).view;
    let mut rises = 0;
    // The free space varies around the limit for six hours, and then stays above it.
    for minute in 0..400 {
        let free_mib = if minute < 360 && minute % 2 == 1 { 199 } else { 201 };
        view.checks = vec![check(Measured::Disk { free_mib: Some(free_mib), full_in_days: None })];
        for transition in engine.update(minute * MINUTE_MS, &view) {
            if let Transition::Changed(alert) = transition {
                rises += u32::from(alert.severity == Severity::Critical);
            }
        }
    }
    assert_eq!((rises, engine.current()[0].severity), (3, Severity::Warning));
}

#[test]
fn alert_is_not_delayed_by_a_clock_that_is_set_back() {
    let mut owner = Owner::with_validators(1);
    owner.view.beacons[0].state = BeaconState::Silent;
    (DAY..DAY + 3).chain(0..20).for_each(|slot| owner.pass(slot));
    assert_eq!(owner.told, [("raised", "no_beacon_node".into(), 2 * MINUTE_MS / SLOT_MS)]);
}

#[test]
fn wrong_clock_explains_only_the_refusals_of_beacon_nodes_and_not_for_long() {
    use BeaconState::{Ready, Refusing, Silent};
    // The clock is corrected in minute 45.
    for (offset_ms, states, until_minute, expected) in [
        (-120_000, &[Refusing][..], 65, &["clock_off"][..]),
        (120_000, &[Refusing, Ready], 65, &["clock_off"]),
        (-120_000, &[Refusing], 75, &["clock_off", "no_beacon_node"]),
        (-120_000, &[Silent], 45, &["clock_off", "no_beacon_node"]),
        (-120_000, &[Refusing, Silent], 45, &["clock_off", "beacon_node_down"]),
        (-3_000, &[Refusing], 45, &["clock_off", "no_beacon_node"]),
    ] {
        let mut owner = Owner::with_validators(1);
        owner.view.beacons.resize(states.len(), owner.view.beacons[0].clone());
        for slot in 0..90 * MINUTE_MS / SLOT_MS {
            let minute = slot * SLOT_MS / MINUTE_MS;
            owner.view.checks = vec![clock(if minute < 45 { offset_ms } else { 0 })];
            for (number, beacon) in owner.view.beacons.iter_mut().enumerate() {
                beacon.url = format!("http://beacon-{number}");
                beacon.state = if minute < until_minute { states[number] } else { Ready };
            }
            owner.pass(slot);
        }
        let raised = owner.told.iter().filter(|(what, ..)| *what == "raised");
        let raised = Vec::from_iter(raised.map(|(_, code, _)| code.as_str()));
        assert_eq!(raised, expected, "{offset_ms} ms, {states:?} until minute {until_minute}");
    }
}

#[test]
fn alert_about_refusals_names_the_clock_if_that_is_not_measured() {
    let mut owner = Owner::with_validators(1);
    owner.view.beacons[0].state = BeaconState::Refusing;
    (0..20).for_each(|slot| owner.pass(slot));
    let alert = owner.engine.current().remove(0);
    assert!(alert.action.unwrap().contains("clock"));
}

#[test]
fn refusals_from_a_wrong_clock_explain_what_the_node_cannot_see() {
    let mut owner = Owner::with_validators(1);
    owner.view.checks = vec![clock(-120_000)];
    owner.view.beacons[0].state = BeaconState::Refusing;
    owner.view.node.lacks_finality = true;
    (0..60 * MINUTE_MS / SLOT_MS).for_each(|slot| owner.pass(slot));
    assert_eq!(Vec::from_iter(owner.told.iter().map(|(_, code, _)| code.as_str())), ["clock_off"]);
}
