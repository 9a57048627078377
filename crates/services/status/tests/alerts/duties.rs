//! Alerts about missed duties.

use hearth_types::MINUTE_MS;

use super::*;

#[test]
fn scattered_misses_raise_no_alert() {
    let cases: [(&str, u64, Misses); 4] = [
        ("one validator, one duty of a hundred", 1, one_of_a_hundred),
        ("a hundred validators, one slot of a hundred", 100, one_of_a_hundred),
        ("one validator, at random", 1, at_random),
        ("a hundred validators, at random", 100, at_random),
    ];
    for (name, validators, missed) in cases {
        let mut owner = Owner::with_validators(validators);
        for slot in 0..DAY {
            owner.pass_slot(slot, missed(slot / if validators == 1 { SLOTS_PER_EPOCH } else { 1 }));
        }
        assert_eq!(owner.told, [], "{name}");
    }
}

#[test]
fn outage_has_one_alert_whatever_its_cause() {
    // The calm before and after the outage is longer than the hour in which alerts count as
    // flapping.
    let first = 80 * MINUTE_MS / SLOT_MS;
    let last = first + 30 * MINUTE_MS / SLOT_MS;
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
            let mut owner = Owner::with_validators(validators);
            for slot in 0..last + 130 * MINUTE_MS / SLOT_MS {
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
    let mut owner = Owner::with_validators(2);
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
        let mut owner = Owner::with_validators(SLOTS_PER_EPOCH);
        let on_chain = hearth_api::duty::OnChain {
            delays: vec![delay],
            best: None,
            settled: true,
            network: None,
            payload: None,
        };
        let block = record(1, vec![ValidatorIndex::new(0)], delay.is_some());
        owner.engine.record_duty(&DutyRecord {
            kind: DutyKind::Proposer,
            on_chain: Some(on_chain),
            ..block
        });
        owner.pass_slot(2, false);
        assert_eq!(
            owner.told.iter().any(|(_, code, _)| code == "duties_missed"),
            has_alert,
            "{delay:?}"
        );
    }
}

#[test]
fn alert_names_a_lost_payload_until_a_whole_block_is_lost() {
    use hearth_api::duty::{OnChain, PayloadOnChain};

    let missed = |kind, slot, payload| DutyRecord {
        kind,
        on_chain: Some(OnChain {
            delays: vec![None],
            settled: true,
            payload,
            ..OnChain::default()
        }),
        ..record(slot, vec![ValidatorIndex::new(0)], false)
    };
    let lost = PayloadOnChain { from_builder: false, included: Some(false), fee_recipient: None };
    let mut owner = Owner::with_validators(SLOTS_PER_EPOCH);
    owner.engine.record_duty(&missed(DutyKind::Proposer, 1, Some(lost)));
    owner.engine.record_duty(&missed(DutyKind::Payload, 1, Some(lost)));
    owner.pass_slot(2, false);
    let alert = &owner.engine.current()[0];
    assert_eq!(alert.kind, AlertKind::DutiesMissed { missed: 1, lost_payload: Some(1) });
    assert!(alert.text.contains("slot 1 is on the chain, but its execution payload isn't"));

    owner.engine.record_duty(&missed(DutyKind::Proposer, 3, None));
    owner.pass_slot(4, false);
    let alert = &owner.engine.current()[0];
    assert_eq!(alert.kind, AlertKind::DutiesMissed { missed: 2, lost_payload: None });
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
        let mut owner = Owner::with_validators(2 * SLOTS_PER_EPOCH);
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
                owner.engine.record_duty(&DutyRecord { outcome, ..record(slot, validators, true) });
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

    let mut owner = Owner::with_validators(3);
    owner.view.clusters[0].signed_elsewhere = 1;
    for slot in 0..4 {
        owner.pass_slot_signed_by(slot, &[2, 3, 4]);
        // Two of the duties can be those of the stopped validator.
        assert_eq!(owner.view.clusters[0].silent, slot == 3, "slot {slot}");
    }
}

#[test]
fn alert_about_misses_before_a_stop_does_not_become_critical() {
    let mut owner = Owner::with_validators(1);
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
fn misses_in_an_outage_without_an_alert_count() {
    let mut owner = Owner::with_validators(100);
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
fn without_any_duty_no_alert_about_duties_ends() {
    let mut owner = Owner::with_validators(32);
    (0..60).for_each(|slot| owner.pass_slot(slot, slot % 4 == 0));
    (60..400).for_each(|slot| owner.pass(slot));
    let told: Vec<_> = owner.told.iter().map(|(what, ..)| *what).collect();
    assert_eq!(told, ["raised", "changed"], "nothing was done, so nothing is better");
    (400..500).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.told.last().map(|(what, ..)| *what), Some("resolved"));
}

// Shows: beacon-node-disagreement
#[test]
fn beacon_node_that_disagrees_for_a_minute_raises_an_alert() {
    let mut owner = Owner::with_validators(1);
    let mut now_ms = 0;
    for (dissents, seconds, told) in
        [(true, 24, false), (false, 120, false), (true, 70, true), (false, 70, false)]
    {
        owner.view.beacons[0].dissents = dissents;
        for _ in 0..seconds {
            now_ms += 1_000;
            let _told = owner.engine.update(now_ms, &owner.view);
        }
        let is_raised = owner.engine.current().iter().any(|it| it.kind.code() == "other_chain");
        assert_eq!(is_raised, told, "after {now_ms} ms");
    }
}

// Shows: other-chain-proposal
#[test]
fn second_duty_for_another_chain_raises_an_alert() {
    let mut owner = Owner::with_validators(1);
    for (duties, told) in [(0, false), (1, false), (2, true), (3, true), (0, false), (1, false)] {
        owner.view.clusters[0].other_chain = duties;
        let _told = owner.engine.update(1_000, &owner.view);
        let alerts: Vec<String> =
            owner.engine.current().iter().map(|alert| alert.kind.code()).collect();
        assert_eq!(alerts.contains(&"other_chain".to_owned()), told, "{duties} duties: {alerts:?}");
    }
}
