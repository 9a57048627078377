//! Alerts about operators who are offline or do not sign.

use hearth_types::MINUTE_MS;

use super::*;

#[test]
fn alert_about_an_offline_operator_depends_on_the_spares() {
    for (operators, needed, severity) in
        [(4, 3, Severity::Critical), (5, 3, Severity::Warning), (7, 4, Severity::Info)]
    {
        let mut owner = Owner::with_cluster(operators, needed, 1);
        owner.view.clusters[0].seats[1].state = OperatorState::Offline;
        for slot in 0..20 {
            owner.pass_slot(slot, false);
        }
        let [("raised", code, at)] = &owner.told[..] else { panic!("{:?}", owner.told) };
        assert_eq!((code.as_str(), *at), ("operator_dark", 3 * MINUTE_MS / SLOT_MS));
        assert_eq!(owner.engine.current()[0].severity, severity, "{needed} of {operators}");

        owner.view.clusters[0].seats[1].state = OperatorState::Here;
        for slot in 20..30 {
            owner.pass_slot(slot, false);
        }
        assert_eq!(owner.told[1], ("resolved", "operator_dark".into(), 20 + MINUTE_MS / SLOT_MS));
    }
}

#[test]
fn short_outages_of_another_operator_do_not_repeat_an_alert() {
    let mut owner = Owner::with_cluster(7, 5, 1);
    set_offline(&mut owner.view, &[1], true);
    for slot in 0..200 {
        // A minute in every five. Later it stays offline.
        let is_offline = if slot < 140 { slot % 25 >= 20 } else { slot >= 150 };
        set_offline(&mut owner.view, &[2], is_offline);
        owner.pass_slot(slot, false);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, _, slot)| (*what, *slot)).collect();
    let wait = 3 * MINUTE_MS / SLOT_MS;
    assert_eq!(told, [("raised", wait), ("changed", 150 + wait), ("raised", 150 + wait)]);
}

#[test]
fn agreed_absence_raises_no_alert_until_it_takes_longer() {
    let until = 2 * SLOTS_PER_EPOCH;
    let reason = AbsenceReason::Restart;
    for (is_agreed, raised) in [(true, until), (false, 3 * MINUTE_MS / SLOT_MS)] {
        let mut owner = Owner::with_validators(1);
        owner.view.clusters[0].seats[1].state = OperatorState::Offline;
        owner.view.clusters[0].absences.current.push(OperatorAbsence {
            operator: 2,
            reason,
            from_ms: 0,
            until_ms: until * SLOT_MS,
            agreed: is_agreed,
        });
        (0..100).for_each(|slot| owner.pass_slot(slot, false));
        assert_eq!(owner.told, [("raised", "operator_dark".into(), raised)], "agreed: {is_agreed}");
    }
}

#[test]
fn connected_operator_without_signatures_counts_as_absent() {
    let mut owner = Owner::with_validators(1);
    (0..7).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    assert_eq!(owner.published().health.spare, 0, "it has never signed");
    (7..100).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    let health = owner.published().health;
    assert_eq!(
        (health.state, health.here, health.spare),
        (HealthState::NeedsYou, 3, 0),
        "{}",
        health.sentence
    );
    assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::NotSigning);
    let told = |owner: &Owner| -> Vec<_> {
        owner.told.iter().map(|(what, code, _)| (*what, code.clone())).collect()
    };
    let told_of_it = |what| (what, "operator_not_signing".to_owned());
    assert_eq!(told(&owner), [told_of_it("raised")]);
    let alert = &owner.engine.current()[0];
    assert!(
        alert.title.contains("Operator 4") && alert.severity == Severity::Critical,
        "{alert:?}"
    );

    // One cause has one alert. The node's shutdown adds no other.
    owner.view.clusters[0].seats[3].connected = Some(false);
    (100..200).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    owner.view.clusters[0].seats[3].connected = Some(true);
    (200..204).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    assert_eq!(owner.published().health.here, 3, "connected again, and still without a signature");
    (204..220).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3, 4]));
    assert_eq!(told(&owner), [told_of_it("raised"), told_of_it("resolved")]);
    assert_eq!(owner.published().health.spare, 1);
}

#[test]
fn returning_operator_counts_only_with_a_new_signature() {
    let mut owner = Owner::with_validators(1);
    (0..10).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3, 4]));
    owner.view.clusters[0].seats[3].connected = Some(false);
    (10..20).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    owner.view.clusters[0].seats[3].connected = Some(true);
    for (slot, signers, state) in [
        (20, &[1, 2, 3][..], OperatorState::Unknown),
        (21, &[1, 2, 3], OperatorState::NotSigning),
        (22, &[1, 2, 3, 4], OperatorState::Here),
        (23, &[], OperatorState::Unknown),
        (24, &[1, 2, 3, 4], OperatorState::Here),
    ] {
        owner.pass_slot_signed_by(slot, signers);
        assert_eq!(owner.view.clusters[0].seats[3].state, state, "slot {slot}");
    }

    for connected in [false, true] {
        owner.view.clusters[0].seats[3].connected = Some(connected);
        owner.engine.set_operator_states(25 * SLOT_MS, &mut owner.view);
    }
    assert_eq!(
        owner.view.clusters[0].seats[3].state,
        OperatorState::Unknown,
        "a restart between two duties"
    );
}

#[test]
fn failed_consensus_names_the_operators_that_take_no_part() {
    use OperatorState::{Here, NotSigning, Offline, Unknown};
    for (name, connected, unheard, expected) in [
        ("two are silent", 4, &[3, 4][..], [Here, NotSigning, NotSigning]),
        ("this node may be cut off", 4, &[2, 3, 4], [Unknown; 3]),
        ("the last peer takes part", 2, &[3, 4], [Here, Offline, Offline]),
        ("the last peer is silent", 2, &[2, 3, 4], [NotSigning, Offline, Offline]),
    ] {
        let mut owner = Owner::with_validators(1);
        owner.view.clusters[0].seats[connected..]
            .iter_mut()
            .for_each(|seat| seat.connected = Some(false));
        owner.pass_slot_signed_by(1, &[1, 2, 3, 4]);
        let unheard: Vec<_> = unheard.iter().copied().filter_map(ShareIndex::new).collect();
        for slot in [2, 3] {
            owner.engine.record_unheard(CLUSTER, &unheard);
            owner.pass_slot_signed_by(slot, &[]);
        }
        let states: Vec<_> =
            owner.view.clusters[0].seats[1..].iter().map(|seat| seat.state).collect();
        assert_eq!(states, expected, "{name}");
    }
}

#[test]
fn operator_that_never_signs_is_named_two_epochs_after_it_connects() {
    let mut owner = Owner::with_validators(1);
    owner.engine.set_operator_states(SLOT_MS, &mut owner.view);
    owner.pass_slot_signed_by(SLOTS_PER_EPOCH, &[1, 2, 3]);
    assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::Unknown);
    owner.engine.set_operator_states((2 * SLOTS_PER_EPOCH + 3) * SLOT_MS, &mut owner.view);
    assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::NotSigning);
}

#[test]
fn brief_report_erases_no_missing_signatures() {
    let mut owner = Owner::with_validators(1);
    (0..4).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    for reason in [None, Some(IdleReason::Syncing), None] {
        owner.view.clusters[0].seats[3].self_report = reason.map(Into::into);
        owner.engine.set_operator_states(4 * SLOT_MS, &mut owner.view);
        assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::NotSigning);
    }
}

#[test]
fn reported_waits_are_calm_only_until_they_cost_attestations() {
    for (mark, has_alert) in [(Mark::Done, false), (Mark::Missed, true)] {
        let mut owner = Owner::with_validators(1);
        let cluster = &mut owner.view.clusters[0];
        cluster.strip =
            vec![DutyMark { slot: Slot::new(0), kind: DutyKind::Attester, mark, delay: None }; 2];
        for seat in &mut cluster.seats[2..] {
            seat.state = OperatorState::NotSigning;
            seat.self_report = Some(IdleReason::SlashingProtection.into());
        }
        (0..20).for_each(|slot| owner.pass(slot));
        assert_eq!(
            owner.told.iter().any(|(_, code, _)| code == "not_signing"),
            has_alert,
            "{mark:?}"
        );
    }
}

#[test]
fn missing_own_signature_has_one_alert_with_the_reason() {
    let refuse = |owner: &mut Owner| owner.engine.record_refusal(CLUSTER, "read-only file system");
    let cases: [(&str, Disturbance, HealthState, &[&str]); 4] = [
        ("nothing explains it", |_, _| {}, HealthState::NeedsYou, &["not_signing"]),
        (
            "another chain",
            |view, _| view.clusters[0].other_chain = 2,
            HealthState::NeedsYou,
            &["other_chain"],
        ),
        (
            "another program signs for its validator",
            |view, _| view.clusters[0].signed_elsewhere = 1,
            HealthState::NeedsYou,
            &["signed_elsewhere"],
        ),
        (
            "no beacon node",
            |view, _| view.beacons[0].state = BeaconState::Silent,
            HealthState::NeedsYou,
            &["no_beacon_node"],
        ),
    ];
    for (name, disturb, state, codes) in cases {
        let mut owner = Owner::with_validators(1);
        refuse(&mut owner);
        for slot in 0..20 {
            disturb(&mut owner.view, true);
            // The node sets this value before each update.
            owner.view.clusters[0].refuses = None;
            owner.pass_slot_signed_by(slot, &[2, 3, 4]);
        }
        let Health { state: shown, sentence, here, .. } = owner.published().health;
        assert_eq!((shown, here), (state, 3), "{name}: {sentence}");
        assert_eq!(
            sentence.contains("read-only file system"),
            codes == ["not_signing"],
            "{name}: {sentence}"
        );
        let told: Vec<String> =
            owner.engine.current().iter().map(|alert| alert.kind.code()).collect();
        assert_eq!(told, codes, "{name}");
        assert_eq!(owner.view.clusters[0].silent, codes == ["not_signing"], "{name}");
    }
}

// Shows: live-drill
#[test]
fn missing_signatures_of_a_live_drill_raise_no_alert() {
    use DrillKind::{Leave, Unplug};
    let all = [1, 2, 3, 4];
    for (name, operator, kind, beacons, raised) in [
        ("this node", 1, Leave, 1, false),
        ("another operator", 4, Leave, 1, false),
        ("this node without its only beacon node", 1, Unplug, 1, false),
        ("this node, which has another beacon node", 1, Unplug, 2, true),
    ] {
        let mut owner = Owner::with_validators(1);
        owner.view.beacons = vec![owner.view.beacons[0].clone(); beacons];
        (0..10).for_each(|slot| owner.pass_slot_signed_by(slot, &all));
        let drill = DrillView {
            operator,
            kind,
            running: true,
            agreed: Vec::new(),
            open: Vec::new(),
            duties: 0,
            until_ms: 0,
            sentence: String::new(),
        };
        owner.view.clusters[0].absences.drills.push(drill);
        let others: Vec<u8> = all.into_iter().filter(|number| *number != operator).collect();
        (10..100).for_each(|slot| owner.pass_slot_signed_by(slot, &others));
        owner.view.clusters[0].absences.drills.clear();
        // The last duty of the drill, and one that had begun before its end.
        (100..102).for_each(|slot| owner.pass_slot_signed_by(slot, &others));
        (102..110).for_each(|slot| owner.pass_slot_signed_by(slot, &all));
        assert_eq!(!owner.told.is_empty(), raised, "{name}: {:?}", owner.told);
    }
}

#[test]
fn operators_have_time_to_return_after_sleep() {
    let mut owner = Owner::with_validators(1);
    owner.pass_slot(0, false);
    owner.view.clusters[0].seats[1].state = OperatorState::Offline;
    owner.pass_slot(1, false);
    owner.pass_slot(2_000, false);
    owner.view.clusters[0].seats[1].state = OperatorState::Here;
    owner.pass_slot(2_001, false);
    assert_eq!(owner.told, []);
}

// Shows: equivocation
#[test]
fn equivocation_and_incompatible_versions_have_alerts() {
    let mut owner = Owner::with_validators(1);
    for slot in 0..DAY + 200 {
        let seat = &mut owner.view.clusters[0].seats[2];
        if slot == 100 {
            seat.contradicted_ms = Some(slot * SLOT_MS);
        }
        // The first time, the operators switch to new key shares.
        let is_misfit = (20..25).contains(&slot) || (50..80).contains(&slot);
        seat.misfit = is_misfit.then(|| "It runs version v0.19 of Charon".into());
        owner.pass_slot(slot, false);
    }
    let told: Vec<_> =
        owner.told.iter().map(|(what, code, slot)| (*what, code.as_str(), *slot)).collect();
    let expected = [
        ("raised", "misfit", 50 + 2 * MINUTE_MS / SLOT_MS),
        ("resolved", "misfit", 80),
        ("raised", "contradicted", 100),
        ("resolved", "contradicted", DAY + 100),
    ];
    assert_eq!(told, expected);
}

#[test]
fn alert_about_a_replaced_operator_ends_with_the_old_cluster() {
    let mut owner = Owner::with_validators(1);
    owner.view.clusters[0].seats[1].state = OperatorState::Offline;
    (0..20).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.engine.current().len(), 1);

    // The node starts again without the old cluster.
    owner.engine.suspend_cluster(20 * SLOT_MS, CLUSTER);
    owner.engine.end_replaced(CLUSTER);
    owner.view.clusters.clear();
    owner.pass(21);
    assert_eq!(owner.engine.current(), []);
}

#[test]
fn request_for_a_change_has_an_alert_while_it_is_open() {
    let mut owner = Owner::with_validators(1);
    owner.view.clusters[0].seats[1].asks_change = true;
    owner.pass_slot(0, false);
    let alerts = owner.engine.current();
    assert_eq!((alerts.len(), alerts[0].severity), (1, Severity::Warning));
    assert!(alerts[0].title.ends_with("wants to change the cluster"), "{alerts:?}");

    owner.view.clusters[0].seats[1].asks_change = false;
    (1..10).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.engine.current(), []);
}
