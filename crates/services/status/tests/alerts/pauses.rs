//! Alerts about a node that does not sign.

use super::*;

#[test]
fn refusal_to_sign_has_an_alert_at_once() {
    let mut owner = Owner::with_validators(1);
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
        let mut owner = Owner::with_validators(SLOTS_PER_EPOCH);
        for slot in 0..2 * pause {
            owner.view.clusters[0].refuses = (slot < pause).then(|| "it has new key shares".into());
            owner.engine.set_planned_pause(CLUSTER, slot < planned);
            if slot == pause {
                // Results of the last duties arrive after the pause.
                let late = pause - 4..pause;
                late.for_each(|due| {
                    owner.engine.record_duty(&record(due, vec![ValidatorIndex::new(due)], true))
                });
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
    let mut owner = Owner::with_validators(SLOTS_PER_EPOCH);
    for slot in (DAY..DAY + 10).chain(0..20) {
        let is_pausing = slot >= DAY;
        owner.view.clusters[0].refuses = is_pausing.then(|| "it has new key shares".into());
        owner.engine.set_planned_pause(CLUSTER, is_pausing);
        owner.pass_slot(slot, true);
    }
    let told: Vec<_> = owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
    assert_eq!(told, [("raised", "duties_missed")]);
}

#[test]
fn cluster_that_does_not_run_has_an_alert() {
    let mut owner = Owner::with_validators(1);
    owner.view.left_out = vec![FailedCluster {
        folder: "family".into(),
        reason: "its lock is damaged".into(),
        cluster: None,
    }];
    owner.pass_slot(0, false);
    let alerts = owner.engine.current();
    assert_eq!(
        (alerts.len(), alerts[0].severity, alerts[0].cluster),
        (1, Severity::Critical, None)
    );
    assert!(
        alerts[0].title.contains("family") && alerts[0].text.starts_with("Its lock is damaged.")
    );
}
