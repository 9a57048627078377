//! Alerts about this computer and its channels.

use hearth_types::MINUTE_MS;

use super::*;

#[test]
fn computer_that_sleeps_every_night_has_one_alert() {
    let hour = 60 * MINUTE_MS / SLOT_MS;
    let mut owner = Owner::with_validators(1);
    for day in 0..5 {
        let from = day * DAY;
        let until = day * DAY + 8 * hour;
        if day < 3 {
            let from_ms = from * SLOT_MS;
            let until_ms = until * SLOT_MS;
            let absence =
                Absence { from_ms, until_ms, asleep: true, open: 75, ..Absence::default() };
            owner.engine.record_absence(absence);
            (until..until + 10).for_each(|slot| owner.pass_slot(slot, false));
            owner.engine.record_absence(Absence { missed: 4, unknown: 1, open: 0, ..absence });
        }
        (until + 10..from + DAY).for_each(|slot| owner.pass_slot(slot, false));
    }
    let told: Vec<_> = owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
    assert_eq!(told, [("raised", "node_away"), ("resolved", "node_away")]);
    let alert = owner.engine.past().next().unwrap();
    assert_eq!(
        (alert.title.as_str(), alert.severity),
        ("Your computer was asleep for 8 h 0 min", Severity::Warning)
    );
}

#[test]
fn clock_that_jumped_ahead_is_not_reported_as_sleep() {
    for (offset_ms, code) in [(0, "node_away"), (-120_000, "clock_off")] {
        let mut owner = Owner::with_validators(1);
        owner.engine.record_absence(Absence {
            until_ms: 130_000,
            asleep: true,
            missed: 5,
            ..Absence::default()
        });
        owner.view.checks = vec![clock(offset_ms)];
        (11..30).for_each(|slot| owner.pass_slot(slot, false));
        let told: Vec<_> =
            owner.told.iter().map(|(what, code, _)| (*what, code.as_str())).collect();
        assert_eq!(told, [("raised", code)], "{offset_ms} ms");
        // The clock is set back.
        owner.view.checks = vec![clock(0)];
        owner.engine.drop_absence();
        (30..40).for_each(|slot| owner.pass_slot(slot, false));
        assert_eq!(
            owner.told[1..],
            [("resolved", code.to_owned(), owner.told[1].2)],
            "{offset_ms} ms"
        );
    }
}

#[test]
fn alert_after_a_start_names_the_hours_without_a_node() {
    let start = 6 * 60 * MINUTE_MS / SLOT_MS;
    let mut owner = Owner::with_validators(1);
    owner.engine.record_absence(Absence { until_ms: start * SLOT_MS, ..Absence::default() });
    (start..start + 10).for_each(|slot| owner.pass_slot(slot, false));
    let titles: Vec<String> = owner.engine.current().into_iter().map(|alert| alert.title).collect();
    assert_eq!(titles, ["Your node was down for 6 h 0 min"]);
}

#[test]
fn failing_channel_has_an_alert_until_it_delivers() {
    let mut engine = AlertEngine::default();
    let mut view = Owner::with_validators(1).view;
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
    let title = || "Your email alerts aren't getting through".to_owned();
    assert_eq!(
        told(0, vec![ChannelView { last: None, ..channel(None) }]),
        None,
        "nothing was sent yet"
    );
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
    let clock =
        |offset| Measured::Clock { offset_ms: Some(offset), source: ClockSource::TimeServers };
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
        let mut view = Owner::with_validators(1).view;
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
            let expected: Vec<_> = expected
                .into_iter()
                .map(|(what, severity)| (name.to_owned(), what, severity))
                .collect();
            assert_eq!(told, expected, "{measured:?}");
        }
    }
}
