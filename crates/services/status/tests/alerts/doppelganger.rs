//! Alerts while doppelganger protection holds back validators of a committee.

use hearth_api::view::DoppelgangerView;

use super::*;

#[test]
fn doppelganger_is_critical_only_with_evidence_and_ends_without_a_resume() {
    for (is_confirmed, for_customers, severity) in [
        (false, false, Severity::Warning),
        (true, false, Severity::Critical),
        (true, true, Severity::Warning),
    ] {
        let mut owner = Owner::with_validators(2);
        owner.view.clusters[0].for_customers = for_customers;
        owner.view.clusters[0].doppelganger =
            Some(DoppelgangerView { validators: 1, validator: "7".into(), is_confirmed });
        (0..2).for_each(|slot| owner.pass(slot));

        let alert = owner.engine.current().pop().unwrap();
        assert_eq!((alert.kind.code().as_str(), alert.severity), ("doppelganger", severity));
        assert!(alert.title.ends_with("attesting for validator 7"), "{}", alert.title);
        assert!(alert.text.contains("another validator client"));
        assert_eq!(alert.text.contains("cut off"), !is_confirmed);

        owner.view.clusters[0].doppelganger = None;
        owner.view.clusters[0].waiting_validators = 1;
        owner.pass(2);
        assert_eq!(owner.engine.current().len(), 1, "the silence is unknown");

        owner.view.clusters[0].waiting_validators = 0;
        owner.pass(3);
        assert_eq!(owner.engine.current(), []);
    }
}

#[test]
fn outage_alert_warns_against_starting_the_old_client() {
    let mut owner = Owner::with_validators(1);
    set_offline(&mut owner.view, &[1, 2], true);
    (0..4).for_each(|slot| owner.pass(slot));
    let alert = owner
        .engine
        .current()
        .into_iter()
        .find(|alert| alert.kind.code() == "not_signing")
        .unwrap();
    assert!(alert.text.contains("Don't start the validator in another client"), "{}", alert.text);
}

/// The result of a duty comes a slot after its quorum, which has ended the wait by then.
#[test]
fn attestations_that_this_node_sits_out_are_no_fault_but_later_ones_are() {
    let mut owner = Owner::with_validators(32);
    owner.view.clusters[0].waiting_validators = 1;
    (0..4).for_each(|slot| owner.pass_slot_signed_by(slot, &[2, 3, 4]));
    owner.engine.set_operator_states(5 * SLOT_MS, &mut owner.view);
    let sentence = owner.published().health.sentence;
    assert!(sentence.ends_with("has paused 1 validator on this node for now."), "{sentence}");

    owner.view.clusters[0].waiting_validators = 0;
    (4..6).for_each(|slot| owner.pass_slot_signed_by(slot, &[2, 3, 4]));
    assert!(!owner.view.clusters[0].silent);
    (6..8).for_each(|slot| owner.pass_slot_signed_by(slot, &[2, 3, 4]));
    assert!(owner.view.clusters[0].silent);
}

#[test]
fn unreadable_blocks_are_critical_while_a_validator_waits_for_them() {
    let mut owner = Owner::with_validators(2);
    owner.view.beacons[0].blocks_error = Some("status 500".into());
    owner.view.clusters[0].waiting_validators = 1;
    owner.pass(0);
    let alert = owner.engine.current().pop().unwrap();
    assert_eq!(
        (alert.kind.code().as_str(), alert.severity),
        ("blocks_unreadable", Severity::Critical)
    );
}
