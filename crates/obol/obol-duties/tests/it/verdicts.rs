//! Result of a duty: its stage and failure code.

use hearth_duties::{BeaconFailure, BeaconResponse, DutyEvent, Failure, NoSignature, Stage};
use hearth_obol_duties::{Alarm, Input, Output};
use hearth_types::{ShareIndex, ValidatorIndex};

use crate::support::{
    Operator, cluster, data, duty, partials, raw_value, requests, share, sign, slot, submissions,
    value, value_of,
};

const SLOT: u64 = 9;

/// A scenario and its expected result: stage, code and a part of the details.
type Scenario = (&'static str, fn(&mut Operator), Option<(Stage, &'static str, &'static str)>);

fn unreachable(operator: &mut Operator) {
    let down = BeaconFailure::Unreachable("connection refused".into());
    let _ = operator.receive(BeaconResponse::AttestationData { slot: slot(SLOT), data: Err(down) });
}

fn decided(operator: &mut Operator) {
    let _ = operator.decide(SLOT, &value(SLOT, 1, 2));
}

fn signed(operator: &mut Operator) {
    let _ = operator.decide_and_sign(SLOT, &value(SLOT, 1, 2));
}

fn refused(operator: &mut Operator) {
    let outputs = operator.decide(SLOT, &value(SLOT, 1, 2));
    let mut reply = sign(&requests(&outputs)[0]);
    reply
        .signatures
        .iter_mut()
        .for_each(|(_, signature)| *signature = Err(NoSignature::refused("slashable")));
    let _ = operator.step(Input::Signed(reply));
}

fn completed(operator: &mut Operator) {
    let mut outputs = operator.decide_and_sign(SLOT, &value(SLOT, 1, 2));
    for from in [2, 3] {
        outputs.extend(operator.step(partials(from, &[0, 1], data(SLOT, 1))));
    }
    let _ = operator.combine_all(outputs);
}

fn submission_refused(operator: &mut Operator) {
    completed(operator);
    let outcome = Err(BeaconFailure::Refused("503: busy".into()));
    let _ =
        operator.receive(BeaconResponse::Submitted { duty: duty(SLOT), validators: 2, outcome });
}

#[test]
fn last_stage_and_its_error_determine_the_code() {
    let scenarios: Vec<Scenario> = vec![
        ("no messages", |_| {}, Some((Stage::Agree, "no_consensus", "round 1"))),
        (
            "no beacon node and no agreement",
            unreachable,
            Some((Stage::Fetch, "fetch_bn_error", "connection refused")),
        ),
        (
            "a value that does not decode",
            |operator| {
                unreachable(operator);
                let _ = operator.decide(SLOT, &raw_value(b"no attestations"));
            },
            Some((Stage::Agree, "bug_duty_db_error", "malformed")),
        ),
        (
            "no response of the signer",
            decided,
            Some((Stage::Sign, "no_local_vc_signature", "hasn't responded")),
        ),
        ("the signer refuses", refused, Some((Stage::Sign, "no_local_vc_signature", "slashable"))),
        (
            "the leader omits one",
            |operator| {
                let _ = operator.decide_and_sign(SLOT, &value_of(&[(0, data(SLOT, 1))]));
            },
            Some((Stage::Sign, "no_local_vc_signature", "omits this validator")),
        ),
        ("no peer signs", signed, Some((Stage::Collect, "no_peer_signatures", "1 of 3"))),
        (
            "too few peers sign",
            |operator| {
                signed(operator);
                let _ = operator.step(partials(3, &[0, 1], data(SLOT, 1)));
            },
            Some((Stage::Collect, "insufficient_peer_signatures", "2 of 3")),
        ),
        (
            "enough peers sign for one validator and too few for the other",
            |operator| {
                let mut outputs = operator.decide_and_sign(SLOT, &value(SLOT, 1, 2));
                outputs.extend(operator.step(partials(2, &[0, 1], data(SLOT, 1))));
                outputs.extend(operator.step(partials(3, &[0], data(SLOT, 1))));
                let _ = operator.combine_all(outputs);
                let _ = operator.taken(SLOT, 1);
            },
            Some((Stage::Collect, "insufficient_peer_signatures", "2 of 3")),
        ),
        (
            "enough peers sign at the last moment",
            |operator| {
                signed(operator);
                let _ = operator.step(partials(2, &[0, 1], data(SLOT, 1)));
                let _ = operator.step(partials(3, &[0, 1], data(SLOT, 1)));
            },
            Some((Stage::Collect, "insufficient_peer_signatures", "arrived, but too late")),
        ),
        (
            "peers sign other data",
            |operator| {
                signed(operator);
                let _ = operator.step(partials(2, &[0, 1], data(SLOT, 2)));
                let _ = operator.step(partials(3, &[0, 1], data(SLOT, 2)));
            },
            Some((Stage::Collect, "bug_par_sig_db_inconsistent", "2 of 3")),
        ),
        (
            "the beacon node refuses",
            submission_refused,
            Some((Stage::Submit, "broadcast_bn_error", "503: busy")),
        ),
        (
            "the beacon node accepts it",
            |operator| {
                completed(operator);
                let _ = operator.taken(SLOT, 2);
            },
            None,
        ),
        (
            "we refuse and the others suffice",
            |operator| {
                refused(operator);
                let mut outputs = Vec::new();
                for from in 2..=4 {
                    outputs.extend(operator.step(partials(from, &[0, 1], data(SLOT, 1))));
                }
                let _ = operator.combine_all(outputs);
                let _ = operator.taken(SLOT, 2);
            },
            None,
        ),
    ];
    for (name, scenario, expected) in scenarios {
        let mut operator = Operator::on_duty(SLOT, 2);
        scenario(&mut operator);
        match (operator.verdict(SLOT).0, expected) {
            (None, None) => {}
            (Some(Failure { stage, code, detail }), Some((at, named, about))) => {
                assert_eq!((stage, code.name()), (at, named), "{name}: {detail}");
                assert!(detail.contains(about), "{name}: {detail}");
            }
            (other, _) => panic!("{name}: {other:?}"),
        }
    }
}

#[test]
fn signers_are_the_shares_with_a_partial_signature() {
    let mut operator = Operator::on_duty(SLOT, 2);
    signed(&mut operator);
    let _ = operator.step(partials(4, &[1], data(SLOT, 1)));
    assert_eq!(operator.verdict(SLOT).1, [share(1), share(4)]);
}

#[test]
fn begun_duty_is_reported_exactly_once() {
    let reports = |outputs: &[Output]| {
        outputs
            .iter()
            .filter(|output| matches!(output, Output::Report(DutyEvent::Finished { .. })))
            .count()
    };
    let mut operator = Operator::new(cluster(1));
    operator.load_duties(SLOT, 1);
    assert_eq!(reports(&operator.fire(Alarm::ReportResult(duty(SLOT)))), 0);
    for (name, alarms, expected) in [
        ("as usual", vec![Alarm::ReportResult(duty(SLOT)), Alarm::Expired(duty(SLOT))], 1),
        ("twice", vec![Alarm::ReportResult(duty(SLOT)), Alarm::ReportResult(duty(SLOT))], 1),
        ("it expires first", vec![Alarm::Expired(duty(SLOT)), Alarm::ReportResult(duty(SLOT))], 1),
    ] {
        let mut operator = Operator::on_duty(SLOT, 1);
        let outputs: Vec<Output> =
            alarms.into_iter().flat_map(|alarm| operator.fire(alarm)).collect();
        assert_eq!(reports(&outputs), expected, "{name}");
    }
}

#[test]
fn late_success_is_submitted_and_reported() {
    let mut operator = Operator::on_duty(SLOT, 1);
    assert_eq!(operator.verdict(SLOT).0.unwrap().code.name(), "no_consensus");
    let mut outputs = operator.decide_and_sign(SLOT, &value(SLOT, 1, 1));
    for from in [2, 3] {
        outputs.extend(operator.step(partials(from, &[0], data(SLOT, 1))));
    }
    assert_eq!(submissions(&operator.combine_all(outputs)).len(), 1);
    let taken = operator.taken(SLOT, 1);
    assert!(
        matches!(&taken[..], [Output::Report(DutyEvent::Submitted { after_ms: 12_000, .. })]),
        "{taken:?}"
    );
}

#[test]
fn result_has_the_time_at_which_the_beacon_node_answered() {
    let mut operator = Operator::on_duty(SLOT, 1);
    for later in [3_100, 200] {
        operator.now = operator.now.saturating_add(later);
        let _ = operator
            .receive(BeaconResponse::AttestationData { slot: slot(SLOT), data: Ok(data(SLOT, 1)) });
    }
    let outputs = operator.fire(Alarm::ReportResult(duty(SLOT)));
    let [Output::Report(DutyEvent::Finished { fetched_ms, .. })] = &outputs[..] else {
        panic!("{outputs:?}")
    };
    assert_eq!(*fetched_ms, Some(3_100), "the first answer counts");
}

#[test]
fn events_are_serialized_with_readable_names() {
    let failure = Failure {
        stage: Stage::Collect,
        code: hearth_duties::FailureCode::NoPeerSignatures,
        detail: "1 of 3".into(),
    };
    let signers: Vec<ShareIndex> = vec![share(1)];
    let both = vec![ValidatorIndex::new(7), ValidatorIndex::new(8)];
    let report = DutyEvent::Finished {
        duty: duty(SLOT),
        validators: both,
        failure: Some(failure),
        signers,
        unheard: Vec::new(),
        fetched_ms: Some(3_100),
        after_ms: None,
        other_chain: false,
    };
    let expected = serde_json::json!({
        "event": "finished",
        "duty": { "slot": "9", "kind": "attester" },
        "validators": ["7", "8"],
        "failure": { "stage": "collect", "code": "no_peer_signatures", "detail": "1 of 3" },
        "signers": [1],
        "fetched_ms": 3_100,
        "after_ms": null,
        "other_chain": false,
    });
    assert_eq!(serde_json::to_value(report).unwrap(), expected);
}

#[test]
fn submitted_duty_has_its_result_at_a_stop_and_an_open_one_has_none() {
    let mut operator = Operator::on_duty(SLOT, 2);
    completed(&mut operator);
    assert!(operator.workflow.report_submitted().is_empty());

    let _ = operator.taken(SLOT, 2);
    let outputs = operator.workflow.report_submitted();
    let [Output::Report(DutyEvent::Finished { failure: None, validators, .. })] = &outputs[..]
    else {
        panic!("{outputs:?}")
    };
    assert_eq!(validators.len(), 2);
}

#[test]
fn submission_without_a_response_is_only_missed_when_the_duty_expires() {
    let mut operator = Operator::on_duty(SLOT, 2);
    completed(&mut operator);
    assert!(operator.fire(Alarm::ReportResult(duty(SLOT))).is_empty());

    let outputs = operator.fire(Alarm::Expired(duty(SLOT)));
    let failure = outputs.iter().find_map(|output| match output {
        Output::Report(DutyEvent::Finished { failure, .. }) => failure.as_ref(),
        _ => None,
    });
    let failure = failure.unwrap();
    assert_eq!((failure.stage, failure.code.name()), (Stage::Submit, "broadcast_bn_error"));
    assert!(failure.detail.contains("hasn't responded"), "{failure:?}");
}
