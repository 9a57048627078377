//! Alerts about beacon nodes.

use hearth_api::beacons::AddressProblem;

use super::*;

#[test]
fn recurring_beacon_outage_has_one_alert() {
    let mut owner = Owner::with_validators(1);
    // A minute in every five, for four hours; then it stays.
    for slot in 0..1_600 {
        let out = slot < 1_200 && slot % 25 < 5;
        owner.view.beacons[0].state = if out { BeaconState::Silent } else { BeaconState::Ready };
        owner.pass_slot(slot, false);
    }
    let [("raised", raised, at), ("resolved", _, over)] = &owner.told[..] else {
        panic!("{:?}", owner.told)
    };
    assert_eq!(raised, "no_beacon_node");
    assert!(*at < 100 && *over > 1_200, "{at} to {over}");
    let alert = owner.engine.past().next().unwrap();
    assert!(alert.text.ends_with("This problem keeps coming back."), "{}", alert.text);
}

#[test]
fn owner_is_not_told_to_start_a_beacon_node_whose_address_cannot_work() {
    let mut owner = Owner::with_validators(1);
    owner.view.beacons[0].state = BeaconState::Silent;
    owner.view.beacons[0].address_problem = Some(AddressProblem::LocalhostInContainer);
    (0..20).for_each(|slot| owner.pass_slot(slot, false));

    let alerts = owner.engine.current();
    let action = alerts[0].action.as_deref().unwrap();
    assert!(action.contains("localhost is the container itself"), "{action}");
}

#[test]
fn outdated_beacon_nodes_must_be_updated() {
    let mut owner = Owner::with_validators(1);
    let outdated = BeaconView { url: "http://old".into(), ..owner.view.beacons[0].clone() };
    owner.view.beacons.push(BeaconView { state: BeaconState::Outdated, ..outdated });
    (0..20).for_each(|slot| owner.pass_slot(slot, false));
    let alerts = owner.engine.current();
    assert_eq!((alerts.len(), alerts[0].title.as_str()), (1, "A beacon node needs an update"));
    owner.view.beacons[0].state = BeaconState::Silent;
    (20..40).for_each(|slot| owner.pass_slot(slot, false));
    let worst = &owner.engine.current()[0];
    assert_eq!(worst.kind.code(), "no_beacon_node");
    assert_eq!(
        worst.action.as_deref(),
        Some("Update your beacon node. If it's already up to date, restart your Hearth node.")
    );
}

// Shows: unreadable-blocks
#[test]
fn unreadable_blocks_raise_a_warning_unless_a_usable_spare_serves_them() {
    for (spare, has_alert) in [(BeaconState::Ready, false), (BeaconState::Syncing, true)] {
        let mut owner = Owner::with_validators(1);
        owner.view.beacons.push(BeaconView {
            url: "http://spare".into(),
            state: spare,
            ..BeaconView::default()
        });
        owner.view.beacons[0].blocks_error = Some("status 500".into());
        owner.pass_slot(0, false);
        let alerts = owner.engine.current();
        let alert = alerts.iter().find(|alert| alert.kind.code() == "blocks_unreadable");
        let shown = alert.map(|alert| (alert.severity, alert.kind.clone()));
        let expected =
            (Severity::Warning, AlertKind::BlocksUnreadable { error: "status 500".into() });
        assert_eq!(shown, has_alert.then_some(expected), "{spare:?}");
    }
}

#[test]
fn beacon_outage_is_critical_only_without_a_spare() {
    let mut owner = Owner::with_validators(1);
    let spare = BeaconView { url: "http://spare".into(), ..owner.view.beacons[0].clone() };
    owner.view.beacons.push(spare);
    owner.view.beacons[0].state = BeaconState::Syncing;
    for slot in 0..20 {
        owner.pass_slot(slot, false);
    }
    owner.view.beacons[1].state = BeaconState::Silent;
    for slot in 20..40 {
        owner.pass_slot(slot, false);
    }
    let current: Vec<_> =
        owner.engine.current().iter().map(|alert| (alert.kind.code(), alert.severity)).collect();
    assert_eq!(
        current,
        [
            ("no_beacon_node".into(), Severity::Critical),
            ("beacon_node_down".into(), Severity::Warning)
        ]
    );
    // The alert of a beacon node ends when it is removed from the settings.
    owner.view.beacons.clear();
    owner.pass_slot(40, false);
    assert!(owner.engine.current().iter().all(|alert| alert.kind.code() != "beacon_node_down"));
}

#[test]
fn alerts_and_checks_agree_on_beacon_nodes() {
    use BeaconState::{NoExecution, Outdated, Ready, Silent, Syncing};
    let all = [Ready, NoExecution, Syncing, Outdated, Silent];
    for states in all.into_iter().flat_map(|first| all.map(|second| [first, second])) {
        let mut owner = Owner::with_validators(1);
        let spare = BeaconView { url: "http://spare".into(), ..owner.view.beacons[0].clone() };
        owner.view.beacons.push(spare);
        for (beacon, state) in owner.view.beacons.iter_mut().zip(states) {
            beacon.state = state;
        }
        for slot in 0..20 {
            owner.pass_slot(slot, false);
        }
        let usable = |beacon: &BeaconView| beacon.state.usable() == Some(true);
        let expected = match owner.view.beacons.iter().filter(|beacon| usable(beacon)).count() {
            0 => (Some(Severity::Critical), Some(Grade::Red)),
            1 => (Some(Severity::Warning), Some(Grade::Amber)),
            _ => (None, None),
        };
        let severity = owner.engine.current().first().map(|alert| alert.severity);
        let down = owner.view.beacons.iter().zip(1..).filter(|(beacon, _)| !usable(beacon));
        // The first check is the clock.
        let list = checks(&owner.view, &Machine::default());
        let grade = down.map(|(_, row): (_, usize)| list[row].grade).max();
        assert_eq!((severity, grade), expected, "{states:?}");
    }
}
