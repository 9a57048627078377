//! Nodes that hang, flood, lie or redirect. Their responses are not used, and the error names the
//! node and the problem.

use crate::support::{Act, FakeNode, SHORT_TIMEOUTS, ask, connected, respond};
use hearth_beacon::{BeaconNode, BeaconNodes, Problem, Timeouts};
use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse};
use hearth_testkit::late_if;
use hearth_types::{AttestationData, Epoch, Slot, ValidatorIndex, ValidatorPubkey};
use serde_json::{Value, json};

const DATA: &str = "/eth/v1/validator/attestation_data";
const DUTIES: &str = "/eth/v1/validator/duties/attester/4";
const VALIDATORS: &str = "/eth/v1/beacon/states/head/validators";
const SYNCING: &str = "/eth/v1/node/syncing";
/// Long enough for one round over the nodes, short enough to see the end of the retries.
const SOON_MS: u64 = 500;
const PLENTY_MS: u64 = 60_000;

async fn data(nodes: &BeaconNodes, budget_ms: u64) -> Result<AttestationData, BeaconFailure> {
    match ask(nodes, budget_ms, BeaconRequest::AttestationData { slot: Slot::new(34) }).await {
        BeaconResponse::AttestationData { data, .. } => data,
        other => panic!("{other:?}"),
    }
}

// Shows: faulty-beacon-node
#[tokio::test]
async fn every_broken_response_leads_to_a_precise_error() {
    let node = FakeNode::healthy().await;
    let asked = BeaconNode::new(node.url(), SHORT_TIMEOUTS).unwrap();
    let elsewhere = FakeNode::healthy().await;
    let away = format!("{}{SYNCING}", elsewhere.url());
    let is = |check: fn(&Problem) -> bool| check;
    for (name, act, expected) in [
        ("hangs", Act::Hang, is(|p| matches!(p, Problem::Timeout { budget_ms: 1_000 }))),
        ("stalls after one byte", Act::Stall, is(|p| matches!(p, Problem::Timeout { .. }))),
        ("endless", Act::Endless, is(|p| matches!(p, Problem::TooLong { limit_bytes: 16_384 }))),
        (
            "announces too much",
            Act::Say(200, " ".repeat(1 << 20)),
            is(|p| matches!(p, Problem::TooLong { .. })),
        ),
        ("breaks off", Act::BreakOff, is(|p| matches!(p, Problem::Connection(_)))),
        (
            "redirects",
            Act::Redirect(away),
            is(|p| matches!(p, Problem::Status { status: 302, .. })),
        ),
        (
            "503",
            Act::Say(503, "busy".into()),
            is(|p| matches!(p, Problem::Status { status: 503, .. })),
        ),
        (
            "endless refusal",
            Act::Say(500, "x".repeat(2 << 20)),
            is(|p| matches!(p, Problem::Status { status: 500, message, .. } if message.is_empty())),
        ),
        ("nothing", Act::Say(200, String::new()), is(|p| matches!(p, Problem::Malformed(_)))),
        ("html", Act::Say(200, "<html>".into()), is(|p| matches!(p, Problem::Malformed(_)))),
        ("no data", Act::Say(200, "{}".into()), is(|p| matches!(p, Problem::Malformed(_)))),
        (
            "null",
            Act::Say(200, "{\"data\":null}".into()),
            is(|p| matches!(p, Problem::Malformed(_))),
        ),
        ("nested", Act::Say(200, "[".repeat(10_000)), is(|p| matches!(p, Problem::Malformed(_)))),
        (
            "bytes",
            Act::Say(200, "\u{0}\u{ffff}".into()),
            is(|p| matches!(p, Problem::Malformed(_))),
        ),
    ] {
        node.script(SYNCING, [act]);
        let error = asked.syncing().await.unwrap_err();
        let mark = late_if(matches!(error.problem, Problem::Timeout { .. }));
        assert!(expected(&error.problem), "{mark} {name}: {error:?}");
        let shown = error.to_string();
        assert!(
            shown.contains(SYNCING) && shown.contains(node.url().redacted().as_str()),
            "{name}: {shown}"
        );
        assert!(shown.chars().count() < 400, "{name}: {shown}");
    }
    assert!(elsewhere.seen(SYNCING).is_empty(), "a redirect was followed");
}

// Shows: faulty-beacon-node
#[tokio::test]
async fn mismatching_attestation_data_is_rejected() {
    for (name, pointer, value) in [
        ("earlier slot", "/data/slot", json!("33")),
        ("later slot", "/data/slot", json!("35")),
        ("other committee", "/data/index", json!("1")),
        ("other target", "/data/target/epoch", json!("5")),
        ("source after target", "/data/source/epoch", json!("5")),
        ("huge source", "/data/source/epoch", json!("18446744073709551615")),
        ("number beyond 64 bits", "/data/slot", json!("18446744073709551616")),
        ("negative", "/data/slot", json!("-34")),
        ("number without quotes", "/data/slot", json!(34)),
        ("float", "/data/slot", json!("34.0")),
        ("short root", "/data/beacon_block_root", json!("0x00")),
        ("missing source", "/data/source", Value::Null),
    ] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        node.change(DATA, |body| *body.pointer_mut(pointer).unwrap() = value);
        let failure = node.outcome_of(DATA, data(&nodes, PLENTY_MS)).await.unwrap_err();
        assert!(
            matches!(&failure, BeaconFailure::Unusable(words) if words.contains(DATA)),
            "{name}: {failure:?}"
        );
    }
}

#[tokio::test]
async fn unrequested_duties_and_validators_are_rejected() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let query = || BeaconRequest::AttesterDuties {
        epoch: Epoch::new(4),
        validators: vec![ValidatorIndex::new(7)],
    };
    let BeaconResponse::AttesterDuties { duties, .. } =
        node.outcome_of(DUTIES, ask(&nodes, PLENTY_MS, query())).await
    else {
        panic!()
    };
    assert!(
        matches!(duties, Err(BeaconFailure::Unusable(words)) if words.contains("validator 12"))
    );

    node.change(DUTIES, |body| body["data"].as_array_mut().unwrap().truncate(1));
    let BeaconResponse::AttesterDuties { duties, .. } =
        node.outcome_of(DUTIES, ask(&nodes, PLENTY_MS, query())).await
    else {
        panic!()
    };
    assert_eq!(duties.unwrap().len(), 1);

    node.change(DUTIES, |body| body["data"][0]["slot"] = json!("40"));
    let BeaconResponse::AttesterDuties { duties, .. } =
        node.outcome_of(DUTIES, ask(&nodes, PLENTY_MS, query())).await
    else {
        panic!()
    };
    assert!(
        matches!(duties, Err(BeaconFailure::Unusable(words)) if words.contains("outside epoch 4"))
    );

    let query = BeaconRequest::Validators { pubkeys: vec![ValidatorPubkey::new([0xa1; 48])] };
    let response = node.outcome_of(VALIDATORS, ask(&nodes, PLENTY_MS, query)).await;
    let BeaconResponse::Validators(records) = response else { panic!() };
    assert!(matches!(records, Err(BeaconFailure::Unusable(words)) if words.contains(VALIDATORS)));
}

// Shows: faulty-beacon-node
#[tokio::test]
async fn node_that_does_not_follow_the_head_is_not_used() {
    for flag in ["is_syncing", "is_optimistic"] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        assert!(data(&nodes, PLENTY_MS).await.is_ok());

        // The node stops following the head between two checks. Its next answer is not used either.
        node.change(SYNCING, |body| body["data"][flag] = json!(true));
        assert!(
            matches!(data(&nodes, SOON_MS).await, Err(BeaconFailure::Unreachable(_))),
            "{flag}"
        );
        let status = nodes.status().borrow()[0].clone();
        assert!(
            !status.synced && !status.usable() && status.network_ok && status.reachable,
            "{flag}"
        );
        let asked_so_far = node.seen(DATA).len();
        assert!(data(&nodes, SOON_MS).await.is_err(), "{flag}");
        assert_eq!(node.seen(DATA).len(), asked_so_far, "{flag}: asked although known to lag");

        // Once it follows the head, it is used without waiting for the next check.
        node.change(SYNCING, |body| body["data"][flag] = json!(false));
        assert!(data(&nodes, PLENTY_MS).await.is_ok(), "{flag}");
    }
}

/// Grandine reports this after a start from a checkpoint, with the option `--back-sync`.
#[tokio::test]
async fn node_at_the_head_is_used_while_it_loads_old_blocks() {
    let node = FakeNode::healthy().await;
    node.change(SYNCING, |body| {
        body["data"]["is_syncing"] = json!(true);
        body["data"]["sync_distance"] = json!("0");
    });
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    assert!(nodes.status().borrow()[0].usable());
    assert!(data(&nodes, PLENTY_MS).await.is_ok());
}

// Shows: faulty-beacon-node
#[tokio::test]
async fn duties_from_unverified_blocks_are_not_used() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.change(DUTIES, |body| body["execution_optimistic"] = json!(true));
    let query = BeaconRequest::AttesterDuties {
        epoch: Epoch::new(4),
        validators: vec![ValidatorIndex::new(7), ValidatorIndex::new(12)],
    };
    let BeaconResponse::AttesterDuties { duties, .. } = ask(&nodes, SOON_MS, query).await else {
        panic!()
    };
    assert!(
        matches!(duties, Err(BeaconFailure::Unreachable(words)) if words.contains("optimistically"))
    );
}

// Shows: faulty-beacon-node
#[tokio::test]
async fn node_that_moves_to_another_network_is_not_used() {
    for (name, path, pointer, value) in [
        (
            "root",
            "/eth/v1/beacon/genesis",
            "/data/genesis_validators_root",
            json!(format!("0x{}", "99".repeat(32))),
        ),
        ("time", "/eth/v1/beacon/genesis", "/data/genesis_time", json!("1700000001")),
        ("fork version", "/eth/v1/config/spec", "/data/FULU_FORK_VERSION", json!("0x06000043")),
        ("fork epoch", "/eth/v1/config/spec", "/data/FULU_FORK_EPOCH", json!("5")),
        ("slot length", "/eth/v1/config/spec", "/data/SLOT_DURATION_MS", json!("12000")),
        ("epoch length", "/eth/v1/config/spec", "/data/SLOTS_PER_EPOCH", json!("32")),
    ] {
        let node = FakeNode::healthy().await;
        let missing = respond(404, &json!({ "code": 404, "message": "" }));
        node.script("/eth/v1/config/fork_schedule", [missing]);
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        node.change(path, |body| *body.pointer_mut(pointer).unwrap() = value);
        nodes.check().await;
        let status = nodes.status().borrow()[0].clone();
        assert!(!status.network_ok && !status.usable(), "{name}");
        assert!(status.last_error.is_some_and(|words| words.contains("another network")), "{name}");
        assert!(
            matches!(data(&nodes, SOON_MS).await, Err(BeaconFailure::Unreachable(_))),
            "{name}"
        );
        assert!(node.seen(DATA).is_empty(), "{name}");
    }
}

#[tokio::test]
async fn node_with_an_unknown_fork_is_used_until_that_fork() {
    for (announced, usable) in [("4", false), ("5", true)] {
        let node = FakeNode::healthy().await;
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        node.change("/eth/v1/config/spec", |body| {
            body["data"]["NEXT_FORK_EPOCH"] = json!(announced)
        });
        nodes.check().await;
        assert_eq!(spec.forks.horizon(), Epoch::FAR_FUTURE);
        let status = nodes.status().borrow()[0].clone();
        assert_eq!(
            (status.agrees_until.to_string(), status.unknown_from),
            (announced.into(), status.agrees_until)
        );
        let budget_ms = if usable { PLENTY_MS } else { SOON_MS };
        assert_eq!(
            data(&nodes, budget_ms).await.is_ok(),
            usable,
            "fork at epoch {announced}, slot in epoch 4"
        );
    }
}

#[tokio::test]
async fn newly_scheduled_known_fork_differs_from_an_unknown_one() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let change =
        || hearth_beacon::fork_change(&spec.forks, &nodes.status().borrow(), Epoch::new(4));
    assert_eq!(change(), None);
    node.change("/eth/v1/config/spec", |body| body["data"]["GLOAS_FORK_EPOCH"] = json!("9"));
    nodes.check().await;
    let status = nodes.status().borrow()[0].clone();
    assert!(change().is_some() && status.usable());
    assert_eq!((status.agrees_until, status.unknown_from), (Epoch::new(9), Epoch::FAR_FUTURE));
}

#[tokio::test]
async fn node_that_moves_or_withdraws_a_future_fork_stays_in_use_and_changes_the_schedule() {
    for (announced, expected) in [("12", Some(12)), ("18446744073709551615", None)] {
        let node = FakeNode::healthy().await;
        node.change("/eth/v1/config/spec", |body| body["data"]["GLOAS_FORK_EPOCH"] = json!("9"));
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        node.change("/eth/v1/config/spec", |body| {
            body["data"]["GLOAS_FORK_EPOCH"] = json!(announced)
        });
        nodes.check().await;
        assert!(data(&nodes, PLENTY_MS).await.is_ok(), "{announced}");
        let change =
            hearth_beacon::fork_change(&spec.forks, &nodes.status().borrow(), Epoch::new(4))
                .unwrap();
        let gloas =
            change.forks.forks().iter().find(|fork| fork.name == hearth_types::ForkName::Gloas);
        assert_eq!((gloas.map(|fork| fork.epoch.get()), change.from), (expected, Epoch::new(9)));
    }
}

#[tokio::test]
async fn deadline_holds_whatever_the_node_does() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    for (name, act) in [("hangs", Act::Hang), ("stalls", Act::Stall), ("breaks off", Act::BreakOff)]
    {
        node.script(DATA, [act]);
        let failure = data(&nodes, SOON_MS).await.unwrap_err();
        assert!(matches!(failure, BeaconFailure::Unreachable(_)), "{name}: {failure:?}");
    }
    node.script_all(&Act::Hang);
    assert!(
        matches!(data(&nodes, 0).await, Err(BeaconFailure::Unreachable(_))),
        "a deadline that has passed"
    );
}

#[tokio::test]
async fn any_error_is_retried() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], SHORT_TIMEOUTS).await;
    let right = Act::Say(200, include_str!("../vectors/attestation_data.json").to_owned());
    let future =
        respond(500, &json!({ "code": 500, "message": "Requested slot 34 is in the future" }));
    for (name, wrong) in [
        ("503", Act::Say(503, String::new())),
        ("500", Act::Say(500, String::new())),
        ("400", Act::Say(400, String::new())),
        ("404", Act::Say(404, String::new())),
        ("malformed", Act::Say(200, "{".into())),
        ("future", future),
        ("breaks off", Act::BreakOff),
        ("hangs", Act::Hang),
    ] {
        node.script(DATA, [wrong, right.clone()]);
        assert!(data(&nodes, PLENTY_MS).await.is_ok(), "{name}");
    }
}

#[tokio::test]
async fn lasting_refusal_is_reported_at_the_deadline() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.script(DATA, [respond(400, &json!({ "code": 400, "message": "no\nsuch\u{1b}[2J slot" }))]);
    let failure = node.outcome_of(DATA, data(&nodes, PLENTY_MS)).await.unwrap_err();
    assert!(
        matches!(&failure, BeaconFailure::Refused(words) if words.contains("no such [2J slot")),
        "{failure:?}"
    );
    let status = nodes.status().borrow()[0].clone();
    assert!(status.usable() && status.last_error.is_some());
}
