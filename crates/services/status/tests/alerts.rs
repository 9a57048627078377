//! Alerts as the owner sees them: none while everything works, and one for each cause.

#![allow(
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "helpers of a test fail as tests do"
)]

#[path = "alerts/restarts.rs"]
mod restarts;
#[path = "alerts/runbooks.rs"]
mod runbooks;
#[path = "alerts/upgrades.rs"]
mod upgrades;

use hearth_api::absence::{AbsenceReason, OperatorAbsence};
use hearth_api::alerts::{AlertKind, Severity};
use hearth_api::beacons::{BeaconState, BeaconView};
use hearth_api::channels::{ChannelKind, ChannelView, Delivery};
use hearth_api::checks::{Check, ClockSource, Grade, Measured, PowerSource};
use hearth_api::deposit::DepositStep;
use hearth_api::drill::{DrillKind, DrillView};
use hearth_api::duty::{DutyMark, DutyOutcome, DutyRecord, DutyStage, Mark, Trace};
use hearth_api::feature::Feature;
use hearth_api::health::{Health, HealthState};
use hearth_api::self_report::IdleReason;
use hearth_api::stake::UnannouncedRequest;
use hearth_api::view::{
    ClusterStage, ClusterView, ConnectionPath, ExitingValidators, FailedCluster, NetworkView, NodeState,
    NodeView, OperatorState, OperatorStatus,
};
use hearth_status::{Absence, AlertEngine, Machine, Miss, Transition, check, checks, judge};
use hearth_testkit::cluster_view;
use hearth_types::{ClusterId, DutyKind, ShareIndex, Slot, ValidatorIndex};

const CLUSTER: ClusterId = ClusterId::new([7; 32]);
const SLOT_MS: u64 = 12_000;
const SLOTS_PER_EPOCH: u64 = 32;
const MINUTE: u64 = 60_000;
/// Slots of a day.
const DAY: u64 = 24 * 60 * MINUTE / SLOT_MS;

#[test]
fn scattered_misses_raise_no_alert() {
    let cases: [(&str, u64, Misses); 4] = [
        ("one validator, one duty of a hundred", 1, one_of_a_hundred),
        ("a hundred validators, one slot of a hundred", 100, one_of_a_hundred),
        ("one validator, at random", 1, at_random),
        ("a hundred validators, at random", 100, at_random),
    ];
    for (name, validators, missed) in cases {
        let mut owner = Owner::of(validators);
        for slot in 0..DAY {
            owner.pass_slot(slot, missed(slot / if validators == 1 { SLOTS_PER_EPOCH } else { 1 }));
        }
        assert_eq!(owner.told, [], "{name}");
    }
}

#[test]
fn outage_has_one_alert_whatever_its_cause() {
    let first = DAY / 2;
    let last = DAY / 2 + 30 * MINUTE / SLOT_MS;
    let cases: [(&str, &str, Disturbance); 5] = [
        ("two operators go offline", "not_signing", |view, out| set_offline(view, &[1, 2], out)),
        ("our connection breaks", "not_signing", |view, out| set_offline(view, &[1, 2, 3], out)),
        ("the beacon node stops", "no_beacon_node", |view, out| {
            view.beacons[0].state = if out { BeaconState::Silent } else { BeaconState::Ready };
        }),
        ("our clock is two minutes ahead", "clock_off", |view, out| {
            view.checks = vec![clock(if out { -120_000 } else { 0 })];
        }),
        ("unknown cause", "duties_missed", |_, _| {}),
    ];
    for validators in [1, 100] {
        for (name, code, disturb) in cases {
            let mut owner = Owner::of(validators);
            for slot in 0..DAY {
                let out = (first..last).contains(&slot);
                disturb(&mut owner.view, out);
                owner.pass_slot(slot, out || one_of_a_hundred(slot));
            }
            let told: Vec<_> = owner.told.iter().filter(|(what, ..)| *what != "changed").collect();
            let [("raised", raised, at), ("resolved", resolved, end)] = told[..] else {
                panic!("{name}, {validators} validators: {:?}", owner.told);
            };
            assert_eq!((raised.as_str(), resolved.as_str()), (code, code), "{name}");
            assert!((first..last).contains(at) && *end >= last, "{name}: {at} to {end}");
            assert!(owner.engine.current().is_empty());
            assert_eq!(owner.engine.past().count(), 1, "{name}");
        }
    }
}

#[test]
fn alert_about_misses_ends_after_the_exit_of_their_validator() {
    let mut owner = Owner::of(2);
    for slot in 0..8 * SLOTS_PER_EPOCH {
        let is_first = slot % SLOTS_PER_EPOCH == 0;
        if is_first && slot >= 3 * SLOTS_PER_EPOCH {
            // The first validator has exited after three misses.
            owner.pass(slot);
        } else {
            owner.pass_slot(slot, is_first);
        }
    }
    let told = owner.told.iter().filter(|(what, ..)| *what != "changed");
    let told: Vec<_> = told.map(|(what, code, _)| (*what, code.as_str())).collect();
    assert_eq!(told, [("raised", "duties_missed"), ("resolved", "duties_missed")]);
}

#[test]
fn one_lost_block_is_a_warning_unless_the_chain_has_it() {
    for (delay, has_alert) in [(None, true), (Some(0), false)] {
        let mut owner = Owner::of(SLOTS_PER_EPOCH);
        let on_chain =
            hearth_api::duty::OnChain { delays: vec![delay], best: None, settled: true, network: None };
        let block = record(1, vec![ValidatorIndex::new(0)], delay.is_some());
        owner.engine.duty(&DutyRecord { kind: DutyKind::Proposer, on_chain: Some(on_chain), ..block });
        owner.pass_slot(2, false);
        assert_eq!(owner.told.iter().any(|(_, code, _)| code == "duties_missed"), has_alert, "{delay:?}");
    }
}

#[test]
fn stopped_validator_hides_no_problem_of_the_others() {
    // Epoch and position of a slot in which others miss their duty.
    type OthersMiss = fn(u64, u64) -> bool;
    let cases: [(&str, OthersMiss, bool); 5] = [
        ("no slot", |_, _| false, false),
        ("an epoch", |epoch, _| epoch == 4, true),
        ("a slot in two epochs", |epoch, position| epoch < 2 && position == 7, false),
        ("a slot in three epochs", |epoch, position| epoch < 3 && position == 7, true),
        ("the same slot as the stopped one", |epoch, position| epoch < 3 && position == 0, true),
    ];
    let stopped = ValidatorIndex::new(0);
    let unsigned = Miss {
        stage: DutyStage::Sign,
        code: "no_local_vc_signature",
        detail: "",
        needed: 3,
        arrived: 0,
        missing: &[],
    };
    for (name, others_miss, has_alert) in cases {
        // Two validators attest in each slot, so the stopped one always has the same neighbor.
        let mut owner = Owner::of(2 * SLOTS_PER_EPOCH);
        for slot in 0..9 * SLOTS_PER_EPOCH {
            let epoch = slot / SLOTS_PER_EPOCH;
            let position = slot % SLOTS_PER_EPOCH;
            // The first validator is stopped for six epochs.
            let is_stopped = epoch < 6;
            owner.view.clusters[0].signed_elsewhere = u32::from(is_stopped);
            owner.engine.set_stopped(CLUSTER, is_stopped.then_some(stopped).into_iter().collect());
            if is_stopped && position == 0 && !others_miss(epoch, position) {
                let validators = vec![stopped, ValidatorIndex::new(SLOTS_PER_EPOCH)];
                let outcome = unsigned.outcome();
                owner.engine.duty(&DutyRecord { outcome, ..record(slot, validators, true) });
                owner.pass(slot);
            } else {
                owner.pass_slot(slot, others_miss(epoch, position));
            }
        }
        let raised = owner.told.iter().filter(|(what, ..)| *what == "raised");
        let raised: Vec<_> = raised.map(|(_, code, _)| code.as_str()).collect();
        let expected: Vec<_> =
            ["signed_elsewhere"].into_iter().chain(has_alert.then_some("duties_missed")).collect();
        assert_eq!(raised, expected, "the others miss {name}");
        assert!(owner.engine.current().is_empty(), "the others miss {name}");
    }

    let mut owner = Owner::of(3);
    owner.view.clusters[0].signed_elsewhere = 1;
    for slot in 0..4 {
        owner.pass_slot_signed_by(slot, &[2, 3, 4]);
        // Two of the duties can be those of the stopped validator.
        assert_eq!(owner.view.clusters[0].silent, slot == 3, "slot {slot}");
    }
}

#[test]
fn alert_about_misses_before_a_stop_does_not_become_critical() {
    let mut owner = Owner::of(1);
    let stop = 3 * SLOTS_PER_EPOCH;
    let resume = 12 * SLOTS_PER_EPOCH;
    for slot in 0..14 * SLOTS_PER_EPOCH {
        // The owner resumes the validator before its next duty.
        let is_stopped = (stop..resume - 5).contains(&slot);
        owner.view.clusters[0].signed_elsewhere = u32::from(is_stopped);
        let stopped = is_stopped.then_some(ValidatorIndex::new(0));
        owner.engine.set_stopped(CLUSTER, stopped.into_iter().collect());
        owner.pass_slot(slot, slot < resume);
    }
    let told = owner.told.iter().filter(|(_, code, _)| code == "duties_missed");
    let told: Vec<_> = told.map(|(what, _, slot)| (*what, *slot)).collect();
    assert_eq!(told, [("raised", 2 * SLOTS_PER_EPOCH), ("resolved", resume)]);
}

#[test]
fn alert_about_an_offline_operator_depends_on_the_spares() {
    for (operators, needed, severity) in
        [(4, 3, Severity::Critical), (5, 3, Severity::Warning), (7, 4, Severity::Info)]
    {
        let mut owner = Owner::of_cluster(operators, needed, 1);
        owner.view.clusters[0].seats[1].state = OperatorState::Offline;
        for slot in 0..20 {
            owner.pass_slot(slot, false);
        }
        let [("raised", code, at)] = &owner.told[..] else { panic!("{:?}", owner.told) };
        assert_eq!((code.as_str(), *at), ("operator_dark", 3 * MINUTE / SLOT_MS));
        assert_eq!(owner.engine.current()[0].severity, severity, "{needed} of {operators}");

        owner.view.clusters[0].seats[1].state = OperatorState::Here;
        for slot in 20..30 {
            owner.pass_slot(slot, false);
        }
        assert_eq!(owner.told[1], ("resolved", "operator_dark".into(), 20 + MINUTE / SLOT_MS));
    }
}

#[test]
fn short_outages_of_another_operator_do_not_repeat_an_alert() {
    let mut owner = Owner::of_cluster(7, 5, 1);
    set_offline(&mut owner.view, &[1], true);
    for slot in 0..200 {
        // A minute in every five. Later it stays offline.
        let is_offline = if slot < 140 { slot % 25 >= 20 } else { slot >= 150 };
        set_offline(&mut owner.view, &[2], is_offline);
        owner.pass_slot(slot, false);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, _, slot)| (*what, *slot)).collect();
    let wait = 3 * MINUTE / SLOT_MS;
    assert_eq!(told, [("raised", wait), ("changed", 150 + wait), ("raised", 150 + wait)]);
}

#[test]
fn agreed_absence_raises_no_alert_until_it_takes_longer() {
    let until = 2 * SLOTS_PER_EPOCH;
    let reason = AbsenceReason::Restart;
    for (is_agreed, raised) in [(true, until), (false, 3 * MINUTE / SLOT_MS)] {
        let mut owner = Owner::of(1);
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
    let mut owner = Owner::of(1);
    (0..7).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    assert_eq!(owner.published().health.spare, 0, "it has never signed");
    (7..100).for_each(|slot| owner.pass_slot_signed_by(slot, &[1, 2, 3]));
    let health = owner.published().health;
    assert_eq!((health.state, health.here, health.spare), (HealthState::NeedsYou, 3, 0), "{}", health.sentence);
    assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::NotSigning);
    let told =
        |owner: &Owner| -> Vec<_> { owner.told.iter().map(|(what, code, _)| (*what, code.clone())).collect() };
    let told_of_it = |what| (what, "operator_not_signing".to_owned());
    assert_eq!(told(&owner), [told_of_it("raised")]);
    let alert = &owner.engine.current()[0];
    assert!(alert.title.contains("Operator 4") && alert.severity == Severity::Critical, "{alert:?}");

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
    let mut owner = Owner::of(1);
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
    assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::Unknown, "a restart between two duties");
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
        let mut owner = Owner::of(1);
        owner.view.clusters[0].seats[connected..].iter_mut().for_each(|seat| seat.connected = Some(false));
        owner.pass_slot_signed_by(1, &[1, 2, 3, 4]);
        let unheard: Vec<_> = unheard.iter().copied().filter_map(ShareIndex::new).collect();
        for slot in [2, 3] {
            owner.engine.unheard(CLUSTER, &unheard);
            owner.pass_slot_signed_by(slot, &[]);
        }
        let states: Vec<_> = owner.view.clusters[0].seats[1..].iter().map(|seat| seat.state).collect();
        assert_eq!(states, expected, "{name}");
    }
}

#[test]
fn operator_that_never_signs_is_named_two_epochs_after_it_connects() {
    let mut owner = Owner::of(1);
    owner.engine.set_operator_states(SLOT_MS, &mut owner.view);
    owner.pass_slot_signed_by(SLOTS_PER_EPOCH, &[1, 2, 3]);
    assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::Unknown);
    owner.engine.set_operator_states((2 * SLOTS_PER_EPOCH + 3) * SLOT_MS, &mut owner.view);
    assert_eq!(owner.view.clusters[0].seats[3].state, OperatorState::NotSigning);
}

#[test]
fn brief_report_erases_no_missing_signatures() {
    let mut owner = Owner::of(1);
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
        let mut owner = Owner::of(1);
        let cluster = &mut owner.view.clusters[0];
        cluster.strip = vec![DutyMark { slot: Slot::new(0), kind: DutyKind::Attester, mark, delay: None }; 2];
        for seat in &mut cluster.seats[2..] {
            seat.state = OperatorState::NotSigning;
            seat.self_report = Some(IdleReason::SlashingProtection.into());
        }
        (0..20).for_each(|slot| owner.pass(slot));
        assert_eq!(owner.told.iter().any(|(_, code, _)| code == "not_signing"), has_alert, "{mark:?}");
    }
}

#[test]
fn missing_own_signature_has_one_alert_with_the_reason() {
    let refuse = |owner: &mut Owner| owner.engine.refused(CLUSTER, "read-only file system");
    let cases: [(&str, Disturbance, HealthState, &[&str]); 4] = [
        ("nothing explains it", |_, _| {}, HealthState::NeedsYou, &["not_signing"]),
        ("another chain", |view, _| view.clusters[0].other_chain = 2, HealthState::NeedsYou, &["other_chain"]),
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
        let mut owner = Owner::of(1);
        refuse(&mut owner);
        for slot in 0..20 {
            disturb(&mut owner.view, true);
            // The node sets this value before each update.
            owner.view.clusters[0].refuses = None;
            owner.pass_slot_signed_by(slot, &[2, 3, 4]);
        }
        let Health { state: shown, sentence, here, .. } = owner.published().health;
        assert_eq!((shown, here), (state, 3), "{name}: {sentence}");
        assert_eq!(sentence.contains("read-only file system"), codes == ["not_signing"], "{name}: {sentence}");
        let told: Vec<String> = owner.engine.current().iter().map(|alert| alert.kind.code()).collect();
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
        let mut owner = Owner::of(1);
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
fn misses_in_an_outage_without_an_alert_count() {
    let mut owner = Owner::of(100);
    for slot in 0..200 {
        // Nine slots of twelve seconds are less than the two minutes after which there is an alert.
        let out = (100..109).contains(&slot);
        owner.view.beacons[0].state = if out { BeaconState::Silent } else { BeaconState::Ready };
        owner.pass_slot(slot, out);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
    assert_eq!(told, [("raised", "duties_missed"), ("resolved", "duties_missed")]);
}

#[test]
fn recurring_beacon_outage_has_one_alert() {
    let mut owner = Owner::of(1);
    // A minute in every five, for four hours; then it stays.
    for slot in 0..1_600 {
        let out = slot < 1_200 && slot % 25 < 5;
        owner.view.beacons[0].state = if out { BeaconState::Silent } else { BeaconState::Ready };
        owner.pass_slot(slot, false);
    }
    let [("raised", raised, at), ("resolved", _, over)] = &owner.told[..] else { panic!("{:?}", owner.told) };
    assert_eq!(raised, "no_beacon_node");
    assert!(*at < 100 && *over > 1_200, "{at} to {over}");
    let alert = owner.engine.past().next().unwrap();
    assert!(alert.text.ends_with("It comes and goes."), "{}", alert.text);
}

#[test]
fn third_alert_in_an_hour_ends_only_after_a_long_pause() {
    let mut owner = Owner::of(1);
    let network = |slot: u64| slot < 1_200 && slot % 50 < 30;
    for slot in 0..1_600 {
        set_offline(&mut owner.view, &[1], network(slot));
        owner.pass_slot(slot, false);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, ..)| *what).collect();
    assert_eq!(told, ["raised", "resolved", "raised", "resolved", "raised", "resolved"], "{:?}", owner.told);
    assert!(owner.told[5].2 > 1_200 + 100, "{:?}", owner.told);
}

#[test]
fn without_any_duty_no_alert_about_duties_ends() {
    let mut owner = Owner::of(32);
    (0..60).for_each(|slot| owner.pass_slot(slot, slot % 4 == 0));
    (60..400).for_each(|slot| owner.pass(slot));
    let told: Vec<_> = owner.told.iter().map(|(what, ..)| *what).collect();
    assert_eq!(told, ["raised", "changed"], "nothing was done, so nothing is better");
    (400..500).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.told.last().map(|(what, ..)| *what), Some("resolved"));
}

#[test]
fn computer_that_sleeps_every_night_has_one_alert() {
    let hour = 60 * MINUTE / SLOT_MS;
    let mut owner = Owner::of(1);
    for day in 0..5 {
        let from = day * DAY;
        let until = day * DAY + 8 * hour;
        if day < 3 {
            let from_ms = from * SLOT_MS;
            let until_ms = until * SLOT_MS;
            let absence = Absence { from_ms, until_ms, asleep: true, open: 75, ..Absence::default() };
            owner.engine.was_away(absence);
            (until..until + 10).for_each(|slot| owner.pass_slot(slot, false));
            owner.engine.was_away(Absence { missed: 4, unknown: 1, open: 0, ..absence });
        }
        (until + 10..from + DAY).for_each(|slot| owner.pass_slot(slot, false));
    }
    let told: Vec<_> = owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
    assert_eq!(told, [("raised", "node_away"), ("resolved", "node_away")]);
    let alert = owner.engine.past().next().unwrap();
    assert_eq!(
        (alert.title.as_str(), alert.severity),
        ("Your computer slept for 8 h 0 min", Severity::Warning)
    );
}

#[test]
fn clock_that_jumped_ahead_is_not_reported_as_sleep() {
    for (offset_ms, code) in [(0, "node_away"), (-120_000, "clock_off")] {
        let mut owner = Owner::of(1);
        owner.engine.was_away(Absence { until_ms: 130_000, asleep: true, missed: 5, ..Absence::default() });
        owner.view.checks = vec![clock(offset_ms)];
        (11..30).for_each(|slot| owner.pass_slot(slot, false));
        let told: Vec<_> = owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
        assert_eq!(told, [("raised", code)], "{offset_ms} ms");
        // The clock is set back.
        owner.view.checks = vec![clock(0)];
        owner.engine.drop_absence();
        (30..40).for_each(|slot| owner.pass_slot(slot, false));
        assert_eq!(owner.told[1..], [("resolved", code.to_owned(), owner.told[1].2)], "{offset_ms} ms");
    }
}

#[test]
fn alert_after_a_start_names_the_hours_without_a_node() {
    let start = 6 * 60 * MINUTE / SLOT_MS;
    let mut owner = Owner::of(1);
    owner.engine.was_away(Absence { until_ms: start * SLOT_MS, ..Absence::default() });
    (start..start + 10).for_each(|slot| owner.pass_slot(slot, false));
    let titles: Vec<String> = owner.engine.current().into_iter().map(|alert| alert.title).collect();
    assert_eq!(titles, ["Your node was off for 6 h 0 min"]);
}

#[test]
fn outdated_beacon_nodes_must_be_updated() {
    let mut owner = Owner::of(1);
    let outdated = BeaconView { url: "http://old".into(), ..owner.view.beacons[0].clone() };
    owner.view.beacons.push(BeaconView { state: BeaconState::Outdated, ..outdated });
    (0..20).for_each(|slot| owner.pass_slot(slot, false));
    let alerts = owner.engine.current();
    assert_eq!((alerts.len(), alerts[0].title.as_str()), (1, "A beacon node must be updated"));
    owner.view.beacons[0].state = BeaconState::Silent;
    (20..40).for_each(|slot| owner.pass_slot(slot, false));
    let worst = &owner.engine.current()[0];
    assert_eq!(worst.kind.code(), "no_beacon_node");
    assert_eq!(
        worst.action.as_deref(),
        Some("Update your beacon node. If it is up to date, restart your node.")
    );
}

#[test]
fn consequences_of_a_problem_have_no_alert_until_it_ends() {
    let mut owner = Owner::of(1);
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
    assert_eq!(told, [("raised", "not_signing"), ("resolved", "not_signing"), ("raised", "operator_dark")]);
}

// Shows: unreadable-blocks
#[test]
fn unreadable_blocks_raise_a_warning_unless_a_usable_spare_serves_them() {
    for (spare, has_alert) in [(BeaconState::Ready, false), (BeaconState::Syncing, true)] {
        let mut owner = Owner::of(1);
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
        let expected = (Severity::Warning, AlertKind::BlocksUnreadable { error: "status 500".into() });
        assert_eq!(shown, has_alert.then_some(expected), "{spare:?}");
    }
}

#[test]
fn beacon_outage_is_critical_only_without_a_spare() {
    let mut owner = Owner::of(1);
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
        [("no_beacon_node".into(), Severity::Critical), ("beacon_node_down".into(), Severity::Warning)]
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
        let mut owner = Owner::of(1);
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

#[test]
fn value_between_the_limits_changes_no_alert() {
    let mut owner = Owner::of(1);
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
fn failing_channel_has_an_alert_until_it_delivers() {
    let mut engine = AlertEngine::default();
    let mut view = Owner::of(1).view;
    let channel = |error: Option<&str>| ChannelView {
        id: 1,
        kind: ChannelKind::Email,
        goes_to: "maya@example.org".into(),
        least: Severity::Warning,
        last: Some(Delivery { at_ms: 0, error: error.map(Into::into) }),
    };
    let mut told = |at_ms, channels: Vec<ChannelView>| {
        view.channels = channels;
        let transitions = engine.update(at_ms, &view);
        transitions.into_iter().next().map(|transition| match transition {
            Transition::Raised(alert) => ("raised", alert.title),
            Transition::Changed(alert) => ("changed", alert.title),
            Transition::Resolved(alert) => ("resolved", alert.title),
        })
    };
    let title = || "Alerts by email do not arrive".to_owned();
    assert_eq!(told(0, vec![ChannelView { last: None, ..channel(None) }]), None, "nothing was sent yet");
    assert_eq!(told(1_000, vec![channel(Some("no"))]), None);
    assert_eq!(told(60_999, vec![channel(Some("no"))]), None);
    assert_eq!(told(61_000, vec![channel(Some("no"))]), Some(("raised", title())));
    assert_eq!(told(62_000, vec![channel(None)]), Some(("resolved", title())));
    assert_eq!(told(63_000, vec![channel(Some("no"))]), None);
    assert_eq!(told(123_000, vec![channel(Some("no"))]), Some(("raised", title())));
    assert_eq!(told(124_000, vec![]), Some(("resolved", title())), "a channel that was removed");
}

#[test]
fn lasting_problems_of_the_computer_have_alerts() {
    let clock = |offset| Measured::Clock { offset_ms: Some(offset), source: ClockSource::TimeServers };
    let power = |source, minutes_left| Measured::Power { source, minutes_left };
    let disk = |free_mib, full_in_days| Measured::Disk { free_mib: Some(free_mib), full_in_days };
    let raised = "raised";
    let changed = "changed";
    let resolved = "resolved";
    for (name, steps) in [
        (
            "clock_off",
            vec![
                (clock(-200), None),
                (clock(-201), Some((raised, Severity::Critical))),
                (clock(-501), None),
                (clock(200), Some((resolved, Severity::Critical))),
            ],
        ),
        (
            "on_battery",
            vec![
                (power(PowerSource::Mains, None), None),
                (power(PowerSource::Battery, Some(90)), Some((raised, Severity::Warning))),
                (power(PowerSource::Battery, Some(9)), Some((changed, Severity::Critical))),
                (power(PowerSource::Mains, None), Some((resolved, Severity::Critical))),
            ],
        ),
        (
            "disk_low",
            vec![
                (disk(5_000, Some(4)), None),
                (disk(90_000, Some(3)), Some((raised, Severity::Warning))),
                (disk(4_999, None), None),
                (disk(200, None), Some((changed, Severity::Critical))),
                (disk(201, None), Some((changed, Severity::Warning))),
                (disk(5_000, None), Some((resolved, Severity::Warning))),
            ],
        ),
    ] {
        let mut engine = AlertEngine::default();
        let mut view = Owner::of(1).view;
        let mut now_ms = 0;
        for (measured, expected) in steps {
            view.checks = vec![check(measured.clone())];
            let mut told = Vec::new();
            // Five minutes with this measurement.
            for _ in 0..300 {
                now_ms += 1_000;
                told.extend(engine.update(now_ms, &view));
            }
            let told: Vec<_> = told
                .into_iter()
                .map(|transition| match transition {
                    Transition::Raised(alert) => (raised, alert),
                    Transition::Changed(alert) => (changed, alert),
                    Transition::Resolved(alert) => (resolved, alert),
                })
                .map(|(what, alert)| (alert.kind.code(), what, alert.severity))
                .collect();
            let expected: Vec<_> =
                expected.into_iter().map(|(what, severity)| (name.to_owned(), what, severity)).collect();
            assert_eq!(told, expected, "{measured:?}");
        }
    }
}

#[test]
fn severity_that_keeps_changing_is_reported_three_times() {
    let mut engine = AlertEngine::default();
    let mut view = Owner::of(1).view;
    let mut rises = 0;
    // The free space varies around the limit for six hours, and then stays above it.
    for minute in 0..400 {
        let free_mib = if minute < 360 && minute % 2 == 1 { 199 } else { 201 };
        view.checks = vec![check(Measured::Disk { free_mib: Some(free_mib), full_in_days: None })];
        for transition in engine.update(minute * MINUTE, &view) {
            if let Transition::Changed(alert) = transition {
                rises += u32::from(alert.severity == Severity::Critical);
            }
        }
    }
    assert_eq!((rises, engine.current()[0].severity), (3, Severity::Warning));
}

#[test]
fn operators_have_time_to_return_after_sleep() {
    let mut owner = Owner::of(1);
    owner.pass_slot(0, false);
    owner.view.clusters[0].seats[1].state = OperatorState::Offline;
    owner.pass_slot(1, false);
    owner.pass_slot(2_000, false);
    owner.view.clusters[0].seats[1].state = OperatorState::Here;
    owner.pass_slot(2_001, false);
    assert_eq!(owner.told, []);
}

#[test]
fn alert_is_not_delayed_by_a_clock_that_is_set_back() {
    let mut owner = Owner::of(1);
    owner.view.beacons[0].state = BeaconState::Silent;
    (DAY..DAY + 3).chain(0..20).for_each(|slot| owner.pass(slot));
    assert_eq!(owner.told, [("raised", "no_beacon_node".into(), 2 * MINUTE / SLOT_MS)]);
}

#[test]
fn refusal_to_sign_has_an_alert_at_once() {
    let mut owner = Owner::of(1);
    owner.view.clusters[0].refuses = Some("the signing history is damaged".into());
    owner.pass_slot(0, true);
    let alerts = owner.engine.current();
    assert!(
        alerts[0].text.contains("the signing history is damaged") && alerts[0].action.is_some(),
        "{alerts:?}"
    );
}

#[test]
fn planned_pause_has_an_alert_only_if_it_takes_longer() {
    let pause = 2 * SLOTS_PER_EPOCH;
    for (planned, expected) in [(pause, None), (pause - 5, Some(("not_signing", pause - 5)))] {
        let mut owner = Owner::of(SLOTS_PER_EPOCH);
        for slot in 0..2 * pause {
            owner.view.clusters[0].refuses = (slot < pause).then(|| "it has new key shares".into());
            owner.engine.plan_pause(CLUSTER, slot < planned);
            if slot == pause {
                // Results of the last duties arrive after the pause.
                let late = pause - 4..pause;
                late.for_each(|due| owner.engine.duty(&record(due, vec![ValidatorIndex::new(due)], true)));
            }
            owner.pass_slot(slot, slot < pause);
        }
        let raised = owner.told.iter().filter(|(what, ..)| *what == "raised");
        let raised: Vec<_> = raised.map(|(_, code, slot)| (code.as_str(), *slot)).collect();
        assert_eq!(raised, Vec::from_iter(expected), "planned for {planned} slots");
    }
}

#[test]
fn planned_pause_with_a_clock_that_was_ahead_excuses_no_later_misses() {
    let mut owner = Owner::of(SLOTS_PER_EPOCH);
    for slot in (DAY..DAY + 10).chain(0..20) {
        let is_pausing = slot >= DAY;
        owner.view.clusters[0].refuses = is_pausing.then(|| "it has new key shares".into());
        owner.engine.plan_pause(CLUSTER, is_pausing);
        owner.pass_slot(slot, true);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
    assert_eq!(told, [("raised", "duties_missed")]);
}

// Shows: equivocation
#[test]
fn equivocation_and_incompatible_versions_have_alerts() {
    let mut owner = Owner::of(1);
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
    let told: Vec<_> = owner.told.iter().map(|(what, code, slot)| (*what, code.as_str(), *slot)).collect();
    let expected = [
        ("raised", "misfit", 50 + 2 * MINUTE / SLOT_MS),
        ("resolved", "misfit", 80),
        ("raised", "contradicted", 100),
        ("resolved", "contradicted", DAY + 100),
    ];
    assert_eq!(told, expected);
}

#[test]
fn wrong_withdrawal_address_has_an_alert_at_once() {
    let mut owner = Owner::of(1);
    owner.view.clusters[0].stage = ClusterStage::Queued;
    owner.pass_slot(1, false);
    assert!(owner.engine.current().is_empty());
    let found = "0x5aAe".to_owned();
    let planned = "0xdEaD".to_owned();
    owner.view.clusters[0].deposit.step = DepositStep::Elsewhere { validators: 1, found, planned };
    owner.pass_slot(2, false);
    owner.view.clusters[0].deposit.step = DepositStep::Unknown;
    owner.pass_slot(3, false);
    let [alert] = &owner.engine.current()[..] else { panic!("{:?}", owner.engine.current()) };
    assert_eq!((alert.kind.code(), alert.severity), ("other_withdrawal_address".into(), Severity::Critical));
    assert!(alert.text.contains("0x5aAe") && alert.text.contains("0xdEaD"), "{}", alert.text);
    owner.view.clusters[0].deposit.step = DepositStep::Complete;
    owner.pass_slot(4, false);
    assert!(owner.engine.current().is_empty(), "the other beacon node was wrong");
}

// Shows: slashed-or-exited-validator
#[test]
fn slashings_and_unsupported_upgrades_have_alerts() {
    let mut owner = Owner::of(1);
    let day_ms = DAY * SLOT_MS;
    let now_ms = 100 * DAY * SLOT_MS;
    for (days, told) in [
        (None, None),
        (Some(28), Some(Severity::Info)),
        (Some(27), Some(Severity::Warning)),
        (Some(6), Some(Severity::Critical)),
        (Some(0), Some(Severity::Critical)),
    ] {
        let network = owner.view.network.as_mut().unwrap();
        network.unknown_from_ms = days.map(|days| now_ms + days * day_ms + 1);
        let _told = owner.engine.update(now_ms, &owner.view);
        let found = owner.engine.current().into_iter().find(|alert| alert.kind.code() == "new_rules");
        assert_eq!(found.map(|alert| alert.severity), told, "{days:?} days before");
    }
    owner.view.clusters[0].slashed = 1;
    let _told = owner.engine.update(now_ms, &owner.view);
    let alert = owner.engine.current().into_iter().find(|alert| alert.kind.code() == "slashed").unwrap();
    assert_eq!((alert.severity, alert.title.as_str()), (Severity::Critical, "A validator was slashed"));
    owner.view.clusters[0].signed_elsewhere = 1;
    let _told = owner.engine.update(now_ms, &owner.view);
    let codes: Vec<String> = owner.engine.current().iter().map(|alert| alert.kind.code()).collect();
    assert!(codes.iter().any(|code| code == "signed_elsewhere"), "{codes:?}");
}

// Shows: other-chain-proposal
#[test]
fn second_duty_for_another_chain_raises_an_alert() {
    let mut owner = Owner::of(1);
    for (duties, told) in [(0, false), (1, false), (2, true), (3, true), (0, false), (1, false)] {
        owner.view.clusters[0].other_chain = duties;
        let _told = owner.engine.update(1_000, &owner.view);
        let alerts: Vec<String> = owner.engine.current().iter().map(|alert| alert.kind.code()).collect();
        assert_eq!(alerts.contains(&"other_chain".to_owned()), told, "{duties} duties: {alerts:?}");
    }
}

// Shows: slashed-or-exited-validator
#[test]
fn exiting_validator_has_an_alert_until_all_have_exited() {
    let mut owner = Owner::of(1);
    owner.view.clusters[0].leaving =
        Some(ExitingValidators { validators: 1, until_ms: 3 * 24 * 3_600_000, ..ExitingValidators::default() });
    owner.pass_slot(0, false);
    let alerts = owner.engine.current();
    assert_eq!((alerts.len(), alerts[0].severity), (1, Severity::Info));
    assert_eq!(alerts[0].title, "A validator exits in 3 days");

    let cluster = &mut owner.view.clusters[0];
    cluster.stage = ClusterStage::Exited;
    cluster.leaving = None;
    cluster.seats.iter_mut().filter(|seat| !seat.me).for_each(|seat| seat.state = OperatorState::Offline);
    (1..5).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.engine.current(), []);
}

#[test]
fn announced_exit_is_no_theft_but_the_owner_is_warned() {
    let mut owner = Owner::of(1);
    for seat in owner.view.clusters[0].seats.clone() {
        owner.view.clusters[0].leaving = Some(ExitingValidators {
            validators: 1,
            announced_by: vec![seat.number],
            ..ExitingValidators::default()
        });
        owner.pass_slot(seat.number.into(), false);

        let alert = owner.engine.current().remove(0);
        assert_eq!(alert.severity, Severity::Warning);
        assert!(alert.text.contains(&seat.called()), "{}", alert.text);
        assert!(alert.action.is_some_and(|it| it.contains("Ask the owner") && !it.contains("another person")));
    }
}

#[test]
fn waiting_request_does_not_hide_the_next_one() {
    let mut owner = Owner::of(2);
    let mut keys = Vec::new();
    for (slot, validators, new_alerts) in
        [(0, 1, 2), (1, 1, 0), (2, 2, 2), (3, 2, 0), (4, 1, 0), (5, 3, 2), (6, 4, 2), (7, 4, 0), (8, 5, 2)]
    {
        let request = |index| UnannouncedRequest {
            severity: Severity::Warning,
            reason: format!("1 ETH leave validator {index}."),
            id: Some(format!("withdrawal {index}")),
        };
        owner.view.node.stake.unannounced = (0..validators).map(request).collect();
        owner.view.clusters[0].leaving =
            Some(ExitingValidators { validators, announced_by: vec![2], ..ExitingValidators::default() });
        owner.pass_slot(slot, false);

        let current = Vec::from_iter(owner.engine.current().into_iter().map(|alert| alert.key()));
        assert_eq!(current.iter().filter(|key| !keys.contains(*key)).count(), new_alerts, "slot {slot}");
        keys = current;
    }
}

#[test]
fn new_request_starts_the_alert_again_and_new_wording_does_not() {
    let mut owner = Owner::of(2);
    let mut keys = Vec::new();
    let steps = [
        ("abcd", "It leaves.", true),
        ("abcd", "It leaves. Sam has announced it.", false),
        ("bcd", "It leaves.", false),
        ("bce", "It leaves.", true),
        ("bee", "It leaves.", true),
    ];
    for (slot, (ids, reason, is_new)) in (0..).zip(steps) {
        let request = |id: char| UnannouncedRequest {
            severity: Severity::Warning,
            reason: reason.into(),
            id: Some(id.into()),
        };
        owner.view.node.stake.unannounced = ids.chars().map(request).collect();
        owner.pass_slot(slot, false);

        let current = Vec::from_iter(owner.engine.current().into_iter().map(|alert| alert.key()));
        assert_eq!(current != keys, is_new, "slot {slot}");
        keys = current;
    }
}

#[test]
fn exit_of_a_customer_is_no_theft() {
    for (features, severity) in [(vec![Feature::OwnValidators], Severity::Warning), (vec![], Severity::Info)] {
        let mut owner = Owner::of(1);
        let cluster = &mut owner.view.clusters[0];
        cluster.features = Some(features);
        cluster.leaving =
            Some(ExitingValidators { validators: 1, unsigned: 1, ..ExitingValidators::default() });
        owner.pass_slot(0, false);
        assert_eq!(owner.engine.current()[0].severity, severity);
    }
}

#[test]
fn alert_about_a_replaced_operator_ends_with_the_old_cluster() {
    let mut owner = Owner::of(1);
    owner.view.clusters[0].seats[1].state = OperatorState::Offline;
    (0..20).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.engine.current().len(), 1);

    // The node starts again without the old cluster.
    owner.engine.close(20 * SLOT_MS, CLUSTER);
    owner.engine.end_replaced(CLUSTER);
    owner.view.clusters.clear();
    owner.pass(21);
    assert_eq!(owner.engine.current(), []);
}

#[test]
fn request_for_a_change_has_an_alert_while_it_is_open() {
    let mut owner = Owner::of(1);
    owner.view.clusters[0].seats[1].asks_change = true;
    owner.pass_slot(0, false);
    let alerts = owner.engine.current();
    assert_eq!((alerts.len(), alerts[0].severity), (1, Severity::Warning));
    assert!(alerts[0].title.ends_with("asks to change the cluster"), "{alerts:?}");

    owner.view.clusters[0].seats[1].asks_change = false;
    (1..10).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.engine.current(), []);
}

#[test]
fn cluster_that_does_not_run_has_an_alert() {
    let mut owner = Owner::of(1);
    owner.view.left_out =
        vec![FailedCluster { folder: "family".into(), reason: "its lock is damaged".into(), cluster: None }];
    owner.pass_slot(0, false);
    let alerts = owner.engine.current();
    assert_eq!((alerts.len(), alerts[0].severity, alerts[0].cluster), (1, Severity::Critical, None));
    assert!(alerts[0].title.contains("family") && alerts[0].text.starts_with("Its lock is damaged."));
}

#[test]
fn health_and_alerts_never_contradict_each_other() {
    let mut owner = Owner::of(1);
    let mut seen = Vec::new();
    for slot in 0..600 {
        let here = |out| if out { OperatorState::Offline } else { OperatorState::Here };
        owner.view.clusters[0].seats[1].state = here((100..200).contains(&slot));
        owner.view.clusters[0].seats[2].state = here((150..180).contains(&slot));
        owner.view.beacons[0].state =
            if (300..350).contains(&slot) { BeaconState::Silent } else { BeaconState::Ready };
        owner.pass_slot(slot, (150..180).contains(&slot));
        let Health { state, sentence, here, spare } = owner.published().health;
        let open: Vec<_> = owner.engine.current();
        let pressing =
            open.iter().any(|alert| alert.severity > Severity::Info && alert.recovering_since_ms.is_none());
        match state {
            HealthState::Healthy => assert!(!pressing && here == 4 && spare == 1, "{slot}: {open:?}"),
            HealthState::Degraded => assert!(pressing || spare == 0, "{slot}: {sentence}"),
            HealthState::NeedsYou => assert!(pressing, "{slot}"),
            HealthState::NotSigning => assert!(here < 3, "{slot}"),
            HealthState::Working | HealthState::Unknown => panic!("{slot}: {sentence}"),
        }
        if seen.last() != Some(&state) {
            seen.push(state);
        }
    }
    let expected = [
        HealthState::Healthy,
        HealthState::Degraded,
        HealthState::NotSigning,
        HealthState::Degraded,
        HealthState::Healthy,
        HealthState::NeedsYou,
        HealthState::Healthy,
    ];
    assert_eq!(seen, expected);
}

#[test]
fn headline_names_the_worst_problem_first() {
    let mut owner = Owner::of(1);
    let spare = BeaconView { url: "http://spare".into(), ..owner.view.beacons[0].clone() };
    owner.view.beacons.push(BeaconView { state: BeaconState::Silent, ..spare });
    owner.view.clusters[0].seats[1].nickname = Some("Maya".into());
    let mut headlines = Vec::new();
    for slot in 0..60 {
        set_offline(&mut owner.view, &[1], (20..40).contains(&slot));
        owner.pass_slot(slot, false);
        headlines.push(owner.published().health.sentence);
    }
    assert_eq!(headlines[19], "Action needed: A beacon node is not working.");
    assert_eq!(headlines[39], "Maya is offline. Action needed: A beacon node is not working.");
    assert_eq!(headlines[59], headlines[19]);
}

fn set_offline(view: &mut NodeView, seats: &[usize], out: bool) {
    for seat in seats {
        view.clusters[0].seats[*seat].state = if out { OperatorState::Offline } else { OperatorState::Here };
    }
}

/// Check of a clock with this error.
fn clock(offset_ms: i64) -> Check {
    check(Measured::Clock { offset_ms: Some(offset_ms), source: ClockSource::Operators })
}

/// Whether the duty with this number is missed.
type Misses = fn(u64) -> bool;
/// Starts or ends an outage of the node.
type Disturbance = fn(&mut NodeView, bool);

/// Owner of a node, with the alerts that they see.
struct Owner {
    engine: AlertEngine,
    view: NodeView,
    validators: u64,
    told: Vec<(&'static str, String, u64)>,
}

impl Owner {
    fn of(validators: u64) -> Self {
        Self::of_cluster(4, 3, validators)
    }

    fn of_cluster(operators: u8, needed: u8, validators: u64) -> Self {
        let seat = |number| OperatorStatus {
            number,
            me: number == 1,
            state: OperatorState::Here,
            connected: Some(true),
            path: ConnectionPath::Direct,
            rtt_ms: Some(20),
            ..OperatorStatus::default()
        };
        let cluster = ClusterView {
            id: CLUSTER,
            name: "Four friends".into(),
            needed,
            threshold: needed,
            seats: (1..=operators).map(seat).collect(),
            validators: validators as u32,
            ..cluster_view()
        };
        let beacon = BeaconView {
            url: "http://127.0.0.1:5052".into(),
            version: None,
            execution_client: None,
            state: BeaconState::Ready,
            head_slot: None,
            latency_ms: Some(5),
            head_delay_ms: None,
            last_error: None,
            blocks_error: None,
            forks_ms: Vec::new(),
        };
        let network = NetworkView {
            name: "hoodi".into(),
            test: true,
            genesis_ms: 0,
            slot_ms: SLOT_MS,
            slots_per_epoch: SLOTS_PER_EPOCH,
            coin: Default::default(),
            unknown_from_ms: None,
        };
        let mut view = NodeView {
            network: Some(network),
            beacons: vec![beacon],
            clusters: vec![cluster],
            ..NodeView::default()
        };
        view.node.state = NodeState::Running;
        Self { engine: AlertEngine::default(), view, validators, told: Vec::new() }
    }

    /// Passes a slot in which these operators sign.
    fn pass_slot_signed_by(&mut self, slot: u64, signers: &[u8]) {
        let signers = signers.to_vec();
        let duty = DutyRecord { signers, ..record(slot, vec![ValidatorIndex::new(0)], false) };
        self.engine.signers(&duty);
        self.engine.duty(&duty);
        self.engine.set_operator_states(slot * SLOT_MS, &mut self.view);
        self.pass(slot);
    }

    /// Passes a slot. The result of its duty, if there is one, is known at its end, one slot after it was due.
    fn pass_slot(&mut self, slot: u64, missed: bool) {
        let mine =
            (0..self.validators).filter(|validator| validator % SLOTS_PER_EPOCH == slot % SLOTS_PER_EPOCH);
        let validators: Vec<_> = mine.map(ValidatorIndex::new).collect();
        if !validators.is_empty() {
            self.engine.duty(&record(slot, validators, missed));
        }
        self.pass(slot);
    }

    fn pass(&mut self, slot: u64) {
        let now_ms = slot * SLOT_MS;
        self.view.at_ms = now_ms;
        for transition in self.engine.update(now_ms, &self.view) {
            let (what, alert) = match transition {
                Transition::Raised(alert) => ("raised", alert),
                Transition::Changed(alert) => ("changed", alert),
                Transition::Resolved(alert) => ("resolved", alert),
            };
            self.told.push((what, alert.kind.code(), slot));
        }
    }

    fn published(&self) -> NodeView {
        let view = NodeView { alerts: self.engine.current(), ..self.view.clone() };
        judge(view).into_view()
    }
}

fn record(slot: u64, validators: Vec<ValidatorIndex>, missed: bool) -> DutyRecord {
    let miss =
        Miss { stage: DutyStage::Agree, code: "no_consensus", detail: "", needed: 3, arrived: 0, missing: &[] };
    DutyRecord {
        cluster: CLUSTER,
        slot: Slot::new(slot),
        kind: DutyKind::Attester,
        due_ms: slot * SLOT_MS,
        validator_count: validators.len() as u32,
        validators,
        trace: Trace::default(),
        leader: None,
        round: None,
        signers: Vec::new(),
        outcome: if missed { miss.outcome() } else { DutyOutcome::Sent },
        on_chain: None,
    }
}

fn one_of_a_hundred(nth: u64) -> bool {
    nth % 100 == 50
}

/// One percent on average, at irregular intervals.
fn at_random(nth: u64) -> bool {
    let mut x = nth.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (x ^ (x >> 31)).is_multiple_of(100)
}
