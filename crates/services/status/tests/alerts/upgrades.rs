//! Alerts before a network upgrade.

use hearth_api::alerts::{Alert, AlertKind, Severity};
use hearth_api::builders::{BuilderSupport, BuildersView};
use hearth_api::feature::Feature;
use hearth_api::fee_recipient::ProposerConfigView;
use hearth_api::updates::ReleaseView;
use hearth_api::view::GloasView;
use hearth_types::{DAY_MS, ForkName, MINUTE_MS};

use super::Owner;

/// 2027-01-15 08:00 UTC.
const FORK_MS: u64 = 1_800_000_000_000;
const NOW_MS: u64 = FORK_MS - 90 * 24 * 60 * MINUTE_MS;

fn alert(mut owner: Owner, code: &str) -> Option<Alert> {
    let _told = owner.engine.update(NOW_MS, &owner.view);
    owner.engine.current().into_iter().find(|alert| alert.kind.code() == code)
}

// Shows: unsigned-release
#[test]
fn unsigned_check_says_nothing_about_a_fork() {
    for release in [None, Some(ReleaseView { version: "2.0.0".into(), ..ReleaseView::default() })] {
        let mut owner = Owner::with_validators(1);
        owner.view.network.as_mut().unwrap().unknown_from_ms = Some(FORK_MS);
        owner.view.node.updates.release = release;
        owner.view.node.updates.checked_ms = Some(NOW_MS);

        let said = format!("{:?}", alert(owner, "new_rules").unwrap());
        assert!(said.contains("can't tell whether"), "{said}");
    }
}

#[test]
fn unknown_fork_is_announced_with_its_date_and_the_truth_about_a_release() {
    let release = |has_next_fork| {
        Some(ReleaseView { version: "2.0.0".into(), has_next_fork, ..ReleaseView::default() })
    };
    for (release, checked_ms, expected) in [
        (release(true), Some(NOW_MS), "Hearth 2.0.0 supports this upgrade"),
        (release(false), Some(NOW_MS), "No Hearth release supports this upgrade"),
        (None, Some(NOW_MS), "No Hearth release supports this upgrade"),
        (None, Some(NOW_MS - 7 * 24 * 60 * MINUTE_MS), "can't tell whether"),
        (None, None, "can't tell whether"),
    ] {
        let mut owner = Owner::with_validators(1);
        owner.view.network.as_mut().unwrap().unknown_from_ms = Some(FORK_MS);
        owner.view.node.updates.release = release;
        owner.view.node.updates.checked_ms = checked_ms;
        owner.view.node.updates.signed_by = Some("RWTq".into());
        let said = format!("{:?}", alert(owner, "new_rules").unwrap());
        assert!(said.contains("2027-01-15 08:00 UTC") && said.contains(expected), "{said}");
        for advice in ["be penalized", "exit your validators", "can take weeks"] {
            assert!(said.contains(advice), "{advice} in {said}");
        }
    }
}

#[test]
fn izar_is_named_and_nobody_is_told_to_exit_for_it() {
    let mut owner = Owner::with_validators(1);
    owner.view.network.as_mut().unwrap().izar_from_ms = Some(FORK_MS);

    let alert = alert(owner, "new_rules").unwrap();
    assert_eq!(alert.title, "The Izar upgrade is in 90 days");
    let said = format!("{alert:?}");
    assert_eq!(alert.severity, Severity::Info, "each validator has its own alert");
    for advice in ["2027-01-15 08:00 UTC", "has been split", "hearth validator izar"] {
        assert!(said.contains(advice), "{advice} in {said}");
    }
    assert!(!said.contains("exit your validators") && !said.contains("take weeks"), "{said}");
}

#[test]
fn unknown_fork_in_the_past_is_not_announced_as_upcoming() {
    let mut owner = Owner::with_validators(1);
    owner.view.network.as_mut().unwrap().unknown_from_ms = Some(NOW_MS - 3 * 24 * 60 * MINUTE_MS);

    let alert = alert(owner, "new_rules").unwrap();
    assert_eq!(alert.severity, Severity::Critical);
    assert!(
        alert.title.starts_with(
            "The network upgrade will stop your node from signing on 2026-10-14 08:00 UTC"
        ),
        "{}",
        alert.title
    );
}

#[test]
fn owner_of_a_mixed_cluster_learns_what_gloas_will_cost() {
    for (from_ms, outdated, other_blocks, expected) in [
        (None, vec![2, 3], vec![], None),
        (Some(FORK_MS), vec![], vec![], None),
        (Some(FORK_MS), vec![2], vec![], Some((Severity::Warning, "fewer operators to spare"))),
        (
            Some(FORK_MS),
            vec![2, 3],
            vec![],
            Some((Severity::Critical, "won't have enough operators to sign")),
        ),
        // Charon 2 shares every duty with Hearth.
        (Some(FORK_MS), vec![], vec![2], None),
        (Some(FORK_MS), vec![], vec![2, 3], None),
        (Some(FORK_MS), vec![], vec![2, 3, 4], None),
        (Some(FORK_MS), vec![2], vec![3], Some((Severity::Warning, "fewer operators to spare"))),
    ] {
        let mut owner = Owner::with_validators(1);
        owner.view.clusters[0].gloas =
            GloasView { from_ms, outdated, other_blocks, ..GloasView::default() };
        let found = alert(owner, "operators_not_ready");
        assert_eq!(
            found.as_ref().map(|alert| alert.severity),
            expected.map(|(severity, _)| severity),
            "{found:?}"
        );
        assert!(
            expected.is_none_or(|(_, words)| format!("{found:?}").contains(words)),
            "{found:?}"
        );
    }
}

#[test]
fn operators_that_only_have_gloas_are_not_ready_for_heze() {
    let heze_ms = FORK_MS + DAY_MS;
    for (next_fork, without_gloas, only_gloas, expected) in [
        ("Heze", vec![], vec![], None),
        ("Heze", vec![], vec![2], Some(("Heze", Severity::Warning))),
        ("Heze", vec![], vec![2, 3], Some(("Heze", Severity::Critical))),
        ("Heze", vec![2], vec![], Some(("Gloas", Severity::Warning))),
        ("Heze", vec![2], vec![3], Some(("Heze", Severity::Critical))),
        ("Izar", vec![], vec![2, 3], None),
    ] {
        let mut owner = Owner::with_validators(1);
        owner.view.beacons[0].fork_names.insert(heze_ms, next_fork.into());
        let cluster = &mut owner.view.clusters[0];
        cluster.gloas.from_ms = Some(FORK_MS);
        cluster.gloas.outdated = without_gloas;
        for number in only_gloas {
            cluster.seats[number - 1].latest_fork = Some(ForkName::Gloas.number());
        }

        let found = alert(owner, "operators_not_ready");
        assert_eq!(found.is_some(), expected.is_some(), "{found:?}");
        if let Some((found, (fork, severity))) = found.zip(expected) {
            assert!(found.title.contains(fork) && found.severity == severity, "{found:?}");
        }
    }
}

#[test]
fn operators_with_older_forms_are_named_and_cost_blocks_only_next_to_charon() {
    let soon = Some(NOW_MS + DAY_MS);
    for (from_ms, with_charon, expected) in [
        (None, vec![3], None),
        (soon, vec![], Some((Severity::Warning, false))),
        (Some(FORK_MS), vec![3], Some((Severity::Warning, true))),
        (soon, vec![3], Some((Severity::Critical, true))),
    ] {
        let mut owner = Owner::with_validators(1);
        let cluster = &mut owner.view.clusters[0];
        cluster.gloas = GloasView { from_ms, other_blocks: with_charon, ..GloasView::default() };
        cluster.seats[1].has_older_forms = true;
        let names = vec![cluster.seats[1].called()];

        let expected = expected.zip(from_ms).map(|((severity, loses_blocks), from_ms)| {
            (severity, AlertKind::OperatorsOutdated { from_ms, names, loses_blocks })
        });
        let found = alert(owner, "operators_outdated");
        assert_eq!(found.map(|alert| (alert.severity, alert.kind)), expected);
    }
}

#[test]
fn status_says_how_much_upload_a_mixed_cluster_needs() {
    for (from_ms, with_charon, expected) in [
        (None, vec![2], None),
        (Some(FORK_MS), vec![], None),
        (Some(FORK_MS), vec![2], Some("100 Mbit/s")),
        (Some(FORK_MS), vec![2, 3, 4], Some("100 Mbit/s")),
    ] {
        let mut owner = Owner::with_validators(1);
        owner.view.clusters[0].gloas =
            GloasView { from_ms, other_blocks: with_charon, ..GloasView::default() };

        let found = alert(owner, "large_blocks_at_risk");
        assert_eq!(found.is_some(), expected.is_some(), "{found:?}");
        if let Some((found, upload)) = found.zip(expected) {
            assert!(found.text.contains(upload) && found.severity == Severity::Info, "{found:?}");
        }
    }
}

#[test]
fn operator_that_only_claims_charon_for_a_moment_stays_named() {
    for (code, outdated, other_blocks) in
        [("large_blocks_at_risk", vec![], vec![2]), ("operators_not_ready", vec![2], vec![])]
    {
        let mut owner = Owner::with_validators(1);
        let scheduled = GloasView { from_ms: Some(FORK_MS), ..GloasView::default() };
        let name = owner.view.clusters[0].seats[1].called();
        let claimed_ms = NOW_MS - 4 * MINUTE_MS;
        owner.view.clusters[0].gloas = GloasView { outdated, other_blocks, ..scheduled.clone() };
        let _raised = owner.engine.update(claimed_ms, &owner.view);

        owner.view.clusters[0].gloas = scheduled;
        for later_ms in (claimed_ms + 1_000..NOW_MS).step_by(1_000) {
            let _not_yet = owner.engine.update(later_ms, &owner.view);
        }
        assert!(alert(owner, code).unwrap().text.contains(&name), "{code}");
    }
}

#[test]
fn operator_with_another_proposer_config_is_named_after_five_minutes() {
    for (after_ms, is_named) in [(4 * MINUTE_MS, false), (5 * MINUTE_MS, true)] {
        let mut owner = Owner::with_validators(1);
        let cluster = &mut owner.view.clusters[0];
        cluster.gloas.from_ms = Some(FORK_MS);
        cluster.seats[2].has_other_proposer_config = true;
        let kind = AlertKind::ProposerConfigDiffers { names: vec![cluster.seats[2].called()] };

        for earlier_ms in (NOW_MS - after_ms..NOW_MS).step_by(1_000) {
            let _not_yet = owner.engine.update(earlier_ms, &owner.view);
        }
        let found = alert(owner, "proposer_config_differs");
        assert_eq!(found.map(|alert| alert.kind), is_named.then_some(kind));
    }
}

#[test]
fn unusable_proposer_config_is_reported_with_its_reason() {
    for problem in [None, Some("It's damaged.".to_owned())] {
        let mut owner = Owner::with_validators(1);
        let config = ProposerConfigView { problem: problem.clone(), ..Default::default() };
        owner.view.clusters[0].gloas.proposer_config = Some(config);

        let expected = problem.map(|reason| AlertKind::ProposerConfigUnusable { reason });
        assert_eq!(alert(owner, "proposer_config_unusable").map(|alert| alert.kind), expected);
    }
}

#[test]
fn stored_alerts_of_version_0_3_0_are_still_read() {
    for stored in [
        r#"{"code":"large_blocks_at_risk","names":["Sam"]}"#,
        r#"{"code":"operators_not_ready","from_ms":1,"outdated":[],"other_blocks":["Sam"],
            "attests":true,"proposes":false}"#,
    ] {
        serde_json::from_str::<AlertKind>(stored).unwrap();
    }
}

#[test]
fn owner_with_builders_is_told_what_to_set_once_gloas_is_scheduled() {
    for (from_ms, lacks_builders, is_told) in
        [(Some(FORK_MS), true, true), (None, true, false), (Some(FORK_MS), false, false)]
    {
        let mut owner = Owner::with_validators(1);
        owner.view.clusters[0].gloas =
            GloasView { from_ms, lacks_builders, ..GloasView::default() };
        assert_eq!(format!("{:?}", alert(owner, "no_builders")).contains("builder-urls"), is_told);
    }
}

/// A node with builders on, in a cluster of four with a single builder.
fn owner_with_builder(listed_by: &[u8], unknown: &[u8]) -> Owner {
    let mut owner = Owner::with_validators(1);
    let host = "builder.example".to_owned();
    let support =
        vec![BuilderSupport { host, listed_by: listed_by.into(), unknown: unknown.into() }];
    let builders = Some(BuildersView { enabled: true, support, lists: Vec::new() });
    owner.view.clusters[0].gloas =
        GloasView { from_ms: Some(FORK_MS), builders, ..GloasView::default() };
    owner
}

/// The alert about builders, once the operators' lists have had five minutes to arrive.
fn builders_alert(mut owner: Owner) -> Option<Alert> {
    for minutes_left in (1..=5).rev() {
        let _told = owner.engine.update(NOW_MS - minutes_left * MINUTE_MS, &owner.view);
        assert!(owner.engine.current().iter().all(|alert| alert.kind.code() != "no_builders"));
    }
    alert(owner, "no_builders")
}

#[test]
fn owner_is_told_unless_a_builder_is_known_to_have_a_threshold() {
    let too_few = builders_alert(owner_with_builder(&[1], &[4])).unwrap();
    assert_eq!(too_few.title, "No builder has enough operators");
    assert!(too_few.text.contains("1 of 4 operators, 3 needed (1 unknown)"), "{}", too_few.text);

    let unknown = builders_alert(owner_with_builder(&[1], &[3, 4])).unwrap();
    assert_eq!(unknown.title, "Your builders may not have enough operators");
    assert_eq!([too_few.severity, unknown.severity], [Severity::Warning, Severity::Info]);

    assert_eq!(builders_alert(owner_with_builder(&[1, 2, 3], &[4])), None);
}

#[test]
fn threshold_of_builders_does_not_matter_while_they_are_off() {
    let mut owner = owner_with_builder(&[2], &[]);
    owner.view.clusters[0].gloas.builders.as_mut().unwrap().enabled = false;
    assert_eq!(builders_alert(owner), None);
}

#[test]
fn committee_is_only_told_about_an_empty_list_and_only_for_its_own_validators() {
    let committee = |lacks_builders, for_customers| {
        let mut owner = owner_with_builder(&[1], &[2, 3, 4]);
        let cluster = &mut owner.view.clusters[0];
        cluster.features = vec![Feature::OperatorKey, Feature::BuilderUrls];
        cluster.gloas.lacks_builders = lacks_builders;
        cluster.for_customers = for_customers;
        owner
    };
    assert_eq!(builders_alert(committee(false, false)), None);
    assert!(alert(committee(true, false), "no_builders").is_some());
    assert_eq!(alert(committee(true, true), "no_builders"), None);
}
