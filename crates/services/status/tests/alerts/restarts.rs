//! Alerts across a restart of the node: one for each cause, with one end.

use hearth_types::MINUTE_MS;

use super::*;

/// Slot in which the node stops, and the first one in which it runs again.
const STOP: u64 = 200;
const START: u64 = 210;
/// Slots of an hour.
const HOUR: u64 = 60 * MINUTE_MS / SLOT_MS;

impl Owner {
    /// Restarts the node. Until [`START`], its view is empty.
    fn restart(&mut self) {
        let alerts = self.engine.current();
        self.engine = AlertEngine::default();
        self.engine.recall(STOP * SLOT_MS, alerts);
        let view = std::mem::take(&mut self.view);
        (STOP..START).for_each(|slot| self.pass(slot));
        self.view = view;
    }

    /// Start and end of each alert.
    fn alerts(&self) -> Vec<(&'static str, &str, u64)> {
        let told = self.told.iter().filter(|(what, ..)| *what != "changed");
        told.map(|(what, code, slot)| (*what, code.as_str(), *slot)).collect()
    }
}

#[test]
fn alert_outlives_a_restart_and_ends_once() {
    let cases: [(&str, u64, Disturbance); 7] = [
        ("not_signing", HOUR, |view, out| set_offline(view, &[1, 2], out)),
        ("operator_dark", MINUTE_MS / SLOT_MS, |view, out| set_offline(view, &[1], out)),
        ("no_beacon_node", 2 * MINUTE_MS / SLOT_MS, |view, out| {
            view.beacons[0].state = if out { BeaconState::Silent } else { BeaconState::Ready };
        }),
        ("duties_missed", HOUR, |_, _| {}),
        ("clock_off", MINUTE_MS / SLOT_MS, |view, out| {
            view.checks = vec![clock(if out { -120_000 } else { 0 })];
        }),
        ("other_chain", HOUR, |view, out| view.clusters[0].other_chain = if out { 2 } else { 0 }),
        ("signed_elsewhere", 2 * MINUTE_MS / SLOT_MS, |view, out| {
            view.clusters[0].signed_elsewhere = u32::from(out);
        }),
    ];
    for (code, learning, disturb) in cases {
        for repaired in [STOP, START + 2 * HOUR] {
            let mut owner = Owner::with_validators(1);
            let is_missed = matches!(code, "not_signing" | "no_beacon_node" | "duties_missed");
            for slot in (0..STOP).chain(START..START + 4 * HOUR) {
                if slot == START {
                    owner.restart();
                }
                let out = slot < repaired;
                disturb(&mut owner.view, out);
                owner.pass_slot(slot, is_missed && out);
            }
            let alerts = owner.alerts();
            let [("raised", raised, at), ("resolved", resolved, end)] = alerts[..] else {
                panic!("{code}, repaired in slot {repaired}: {alerts:?}");
            };
            assert_eq!((raised, resolved), (code, code));
            assert!(at < STOP && end >= repaired.max(START), "{code}: {at} to {end}");
            // The node has had no time to see the problem before.
            assert!(repaired > STOP || end >= START + learning, "{code}: {end}");
        }
    }
}

#[test]
fn alert_outlives_a_restart_of_its_cluster_within_the_node() {
    let mut owner = Owner::with_validators(1);
    set_offline(&mut owner.view, &[1], true);
    (0..STOP).for_each(|slot| owner.pass(slot));
    owner.engine.suspend_cluster(STOP * SLOT_MS, CLUSTER);
    let clusters = std::mem::take(&mut owner.view.clusters);
    (STOP..START).for_each(|slot| owner.pass(slot));
    owner.view.clusters = clusters;
    (START..START + 10).for_each(|slot| owner.pass(slot));
    assert_eq!(owner.alerts().len(), 1, "{:?}", owner.told);
    set_offline(&mut owner.view, &[1], false);
    (START + 10..START + 20).for_each(|slot| owner.pass(slot));
    assert_eq!(
        owner.alerts()[1..],
        [("resolved", "operator_dark", START + 10 + MINUTE_MS / SLOT_MS)]
    );
}

#[test]
fn alert_ends_after_a_restart_without_its_subject() {
    type Change = fn(&mut NodeView);
    let cases: [(&str, Change, bool); 3] = [
        ("its cluster was removed", |view| view.clusters.clear(), true),
        (
            "its cluster fails to start",
            |view| {
                view.clusters.clear();
                view.left_out = vec![FailedCluster {
                    folder: "family".into(),
                    reason: "its lock is damaged".into(),
                    cluster: None,
                }];
            },
            false,
        ),
        ("its validators have exited", |view| view.clusters[0].stage = ClusterStage::Exited, true),
    ];
    for (name, change, ends) in cases {
        let mut owner = Owner::with_validators(1);
        set_offline(&mut owner.view, &[1], true);
        (0..STOP).for_each(|slot| owner.pass(slot));
        owner.restart();
        change(&mut owner.view);
        (START..START + HOUR).for_each(|slot| owner.pass(slot));
        let ended: Vec<_> =
            owner.alerts().into_iter().filter(|(what, ..)| *what == "resolved").collect();
        let expected =
            ends.then_some(("resolved", "operator_dark", START + 2 * MINUTE_MS / SLOT_MS));
        assert_eq!(ended, Vec::from_iter(expected), "{name}");
    }
}

#[test]
fn operator_must_sign_to_end_its_alert_after_a_restart() {
    let mut owner = Owner::with_validators(1);
    (0..STOP).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    owner.restart();
    (START..START + HOUR).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    assert_eq!(owner.alerts().len(), 1, "{:?}", owner.told);
    let signs = START + HOUR;
    (signs..signs + 20).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3, 4]));
    assert_eq!(
        owner.alerts()[1..],
        [("resolved", "operator_not_signing", signs + MINUTE_MS / SLOT_MS)]
    );
}

#[test]
fn own_signature_ends_the_alert_about_a_cluster_that_signs_again() {
    // Without one, this node may have to report soon why it does not sign.
    for (signers, end) in [(&[1, 2, 3], Some(START + 1)), (&[2, 3, 4], None)] {
        let mut owner = Owner::with_validators(1);
        set_offline(&mut owner.view, &[1, 2], true);
        (0..STOP).for_each(|slot| owner.pass(slot));
        owner.restart();
        set_offline(&mut owner.view, &[1, 2], false);
        for slot in START..START + 10 {
            // The node sets this value before each update.
            owner.view.clusters[0].refuses = None;
            owner.pass_slot_signed_by(slot, signers);
        }
        let expected = end.map(|end| ("resolved", "not_signing", end));
        assert_eq!(owner.alerts()[1..], Vec::from_iter(expected), "signed by {signers:?}");
    }
}

#[test]
fn equivocation_before_a_restart_has_an_alert_for_a_day() {
    let mut owner = Owner::with_validators(1);
    owner.view.clusters[0].seats[2].contradicted_ms = Some(0);
    (0..STOP).for_each(|slot| owner.pass(slot));
    owner.restart();
    owner.view.clusters[0].seats[2].contradicted_ms = None;
    (START..DAY + 10).for_each(|slot| owner.pass(slot));
    assert_eq!(owner.alerts(), [("raised", "contradicted", 0), ("resolved", "contradicted", DAY)]);
}
