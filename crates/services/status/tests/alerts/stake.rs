//! Alerts about withdrawal addresses, slashings, exits and requests.

use super::*;

#[test]
fn wrong_withdrawal_address_has_an_alert_at_once() {
    let mut owner = Owner::with_validators(1);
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
    assert_eq!(
        (alert.kind.code(), alert.severity),
        ("other_withdrawal_address".into(), Severity::Critical)
    );
    assert!(alert.text.contains("0x5aAe") && alert.text.contains("0xdEaD"), "{}", alert.text);
    owner.view.clusters[0].deposit.step = DepositStep::Complete;
    owner.pass_slot(4, false);
    assert!(owner.engine.current().is_empty(), "the other beacon node was wrong");
}

// Shows: slashed-or-exited-validator
#[test]
fn slashings_and_unsupported_upgrades_have_alerts() {
    let mut owner = Owner::with_validators(1);
    let day_ms = DAY * SLOT_MS;
    let now_ms = 100 * DAY * SLOT_MS;
    for (days, told) in [
        (None, None),
        (Some(365), Some(Severity::Warning)),
        (Some(7), Some(Severity::Warning)),
        (Some(6), Some(Severity::Critical)),
        (Some(0), Some(Severity::Critical)),
    ] {
        let network = owner.view.network.as_mut().unwrap();
        network.unknown_from_ms = days.map(|days| now_ms + days * day_ms + 1);
        let _told = owner.engine.update(now_ms, &owner.view);
        let found =
            owner.engine.current().into_iter().find(|alert| alert.kind.code() == "new_rules");
        assert_eq!(found.map(|alert| alert.severity), told, "{days:?} days before");
    }
    owner.view.clusters[0].slashed = 1;
    let _told = owner.engine.update(now_ms, &owner.view);
    let alert =
        owner.engine.current().into_iter().find(|alert| alert.kind.code() == "slashed").unwrap();
    assert_eq!(
        (alert.severity, alert.title.as_str()),
        (Severity::Critical, "A validator was slashed")
    );
    owner.view.clusters[0].signed_elsewhere = 1;
    let _told = owner.engine.update(now_ms, &owner.view);
    let codes: Vec<String> = owner.engine.current().iter().map(|alert| alert.kind.code()).collect();
    assert!(codes.iter().any(|code| code == "signed_elsewhere"), "{codes:?}");
}

// Shows: slashed-or-exited-validator
#[test]
fn exiting_validator_has_an_alert_until_all_have_exited() {
    let mut owner = Owner::with_validators(1);
    owner.view.clusters[0].leaving = Some(ExitingValidators {
        validators: 1,
        until_ms: 3 * 24 * 3_600_000,
        ..ExitingValidators::default()
    });
    owner.pass_slot(0, false);
    let alerts = owner.engine.current();
    assert_eq!((alerts.len(), alerts[0].severity), (1, Severity::Info));
    assert_eq!(alerts[0].title, "A validator will exit in 3 days");

    let cluster = &mut owner.view.clusters[0];
    cluster.stage = ClusterStage::Exited;
    cluster.leaving = None;
    cluster
        .seats
        .iter_mut()
        .filter(|seat| !seat.me)
        .for_each(|seat| seat.state = OperatorState::Offline);
    (1..5).for_each(|slot| owner.pass_slot(slot, false));
    assert_eq!(owner.engine.current(), []);
}

#[test]
fn announced_exit_is_no_theft_but_the_owner_is_warned() {
    let mut owner = Owner::with_validators(1);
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
        assert!(
            alert
                .action
                .is_some_and(|it| it.contains("Ask the owner") && !it.contains("someone else"))
        );
    }
}

#[test]
fn waiting_request_does_not_hide_the_next_one() {
    let mut owner = Owner::with_validators(2);
    let mut keys = Vec::new();
    for (slot, validators, new_alerts) in [
        (0, 1, 2),
        (1, 1, 0),
        (2, 2, 2),
        (3, 2, 0),
        (4, 1, 0),
        (5, 3, 2),
        (6, 4, 2),
        (7, 4, 0),
        (8, 5, 2),
    ] {
        let request = |index| UnannouncedRequest {
            severity: Severity::Warning,
            reason: format!("1 ETH leave validator {index}."),
            id: Some(format!("withdrawal {index}")),
        };
        owner.view.node.stake.unannounced = (0..validators).map(request).collect();
        owner.view.clusters[0].leaving = Some(ExitingValidators {
            validators,
            announced_by: vec![2],
            ..ExitingValidators::default()
        });
        owner.pass_slot(slot, false);

        let current = Vec::from_iter(owner.engine.current().into_iter().map(|alert| alert.key()));
        assert_eq!(
            current.iter().filter(|key| !keys.contains(*key)).count(),
            new_alerts,
            "slot {slot}"
        );
        keys = current;
    }
}

#[test]
fn new_request_starts_the_alert_again_and_new_wording_does_not() {
    let mut owner = Owner::with_validators(2);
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
    for (features, severity) in
        [(vec![Feature::OwnValidators], Severity::Warning), (vec![], Severity::Info)]
    {
        let mut owner = Owner::with_validators(1);
        let cluster = &mut owner.view.clusters[0];
        cluster.features = features;
        cluster.leaving =
            Some(ExitingValidators { validators: 1, unsigned: 1, ..ExitingValidators::default() });
        owner.pass_slot(0, false);
        assert_eq!(owner.engine.current()[0].severity, severity);
    }
}
