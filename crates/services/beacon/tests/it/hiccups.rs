//! An error only changes the order of the nodes, and only an answer excludes one. Announcements and
//! exits follow their own variants of the rule for retries.

use hearth_beacon::{AttestationQuery, BlockId, BlockReadSchedule, SearchDepth, Timeouts, connect};
use hearth_duties::{Announcement, BeaconFailure, BeaconRequest, BeaconResponse, SignedDuty};
use hearth_types::{
    Duty, DutyKind, Epoch, ExecutionAddress, SignatureBytes, SignedObject, Slot, ValidatorIndex,
    ValidatorPubkey, VoluntaryExit,
};
use serde_json::json;

use crate::several_nodes::{data, duties, submit};
use crate::support::{Act, FakeNode, SHORT_TIMEOUTS, ask, connected, respond, unused_url};

const DATA: &str = "/eth/v1/validator/attestation_data";
const DUTIES: &str = "/eth/v1/validator/duties/attester/4";
const GENESIS: &str = "/eth/v1/beacon/genesis";
const POOL: &str = "/eth/v2/beacon/pool/attestations";
const SPEC: &str = "/eth/v1/config/spec";
const SYNCING: &str = "/eth/v1/node/syncing";
const PLENTY_MS: u64 = 60_000;

fn server_error() -> Act {
    Act::Say(500, String::new())
}

fn move_to_another_network(node: &FakeNode) {
    node.change(GENESIS, |body| body["data"]["genesis_time"] = json!("1"));
}

// Shows: only-answers-exclude
#[tokio::test]
async fn failed_health_check_does_not_stop_duties() {
    let check = async |path, act: Act| {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url(), unused_url()], SHORT_TIMEOUTS).await;
        node.script_first(path, act);
        nodes.check().await;

        assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7]).await, Ok(()), "{path}");
        assert!(nodes.header(BlockId::Slot(Slot::new(35))).await.is_ok(), "{path}");
        assert!(data(&nodes).await.is_ok(), "{path}");
        assert!(nodes.status().borrow()[0].usable(), "{path}");
    };
    let mut cases = Vec::new();
    for path in [GENESIS, SPEC, SYNCING] {
        cases.extend([server_error(), Act::BreakOff, Act::Hang].map(|act| check(path, act)));
    }
    futures::future::join_all(cases).await;
}

// Shows: only-answers-exclude
#[tokio::test]
async fn node_that_never_answers_for_its_genesis_again_keeps_its_duties() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], SHORT_TIMEOUTS).await;
    node.script(GENESIS, [Act::Hang]);
    nodes.check().await;
    assert!(nodes.status().borrow()[0].usable());
    assert!(data(&nodes).await.is_ok());
}

#[tokio::test]
async fn node_that_is_slower_than_the_usual_timeout_can_be_connected() {
    let node = FakeNode::healthy().await;
    node.delay(GENESIS, SHORT_TIMEOUTS.query * 5 / 4);
    let (nodes, _) = connect(&[node.url()], SHORT_TIMEOUTS, |_| {}).await.unwrap();
    assert!(data(&nodes).await.is_ok());
}

#[tokio::test]
async fn node_that_hangs_does_not_hold_up_the_checks_of_another() {
    let never = std::time::Duration::from_secs(3_600);
    let all = [FakeNode::healthy().await, FakeNode::healthy().await];
    let timeouts = Timeouts { query: never, submit: never };
    let (nodes, _) = connected(&all.each_ref().map(FakeNode::url), timeouts).await;
    all[1].script_all(&Act::Hang);
    let checks = nodes.keep_checking(std::time::Duration::from_millis(1));
    assert_eq!(all[0].until_attempt(SYNCING, 3, checks).await, None);
}

// Shows: only-answers-exclude
#[tokio::test]
async fn node_that_has_never_proved_its_chain_gets_nothing() {
    let proven = FakeNode::healthy().await;
    let unproven = FakeNode::healthy().await;
    unproven.script(GENESIS, [server_error()]);
    let (nodes, _) = connected(&[unproven.url(), proven.url()], Timeouts::default()).await;
    proven.script_first(DUTIES, server_error());
    proven.script_first(POOL, server_error());

    assert!(duties(&nodes).await.is_ok());
    assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7]).await, Ok(()));
    assert_eq!((unproven.seen(DUTIES).len(), unproven.seen(POOL).len()), (0, 0));
}

// Shows: only-answers-exclude
#[tokio::test]
async fn after_a_lost_connection_responses_count_once_the_genesis_has_matched() {
    for loss in [Act::BreakOff, Act::Say(502, String::new())] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        node.script_first(DUTIES, loss);
        node.script(GENESIS, [server_error()]);
        assert_eq!(node.until_attempt(GENESIS, 2, duties(&nodes)).await, None);
        assert!(nodes.header(BlockId::Slot(Slot::new(35))).await.is_err());
        nodes.check().await;
        assert!(!nodes.status().borrow()[0].usable());
        assert!(!nodes.nodes_with_status()[0].1.network_ok, "money isn't read from it");
        assert_eq!(submit(&nodes, PLENTY_MS, 34, &[7]).await, Ok(()), "submissions don't wait");

        node.script(GENESIS, [Act::Say(200, include_str!("../vectors/genesis.json").to_owned())]);
        assert!(duties(&nodes).await.is_ok());
        assert!(nodes.status().borrow()[0].usable());
        let requests = node.seen(GENESIS).len();
        assert!(duties(&nodes).await.is_ok());
        assert_eq!(node.seen(GENESIS).len(), requests, "one match is enough");
    }
}

// Shows: only-answers-exclude
#[tokio::test]
async fn client_of_another_network_that_takes_the_port_is_not_used() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.script_first(DATA, Act::BreakOff);
    move_to_another_network(&node);

    let mut status = nodes.status();
    tokio::select! {
        data = data(&nodes) => panic!("{data:?}"),
        _ = status.wait_for(|all| !all[0].network_ok) => {}
    }
    node.script(GENESIS, [server_error()]);
    nodes.check().await;
    assert!(!nodes.status().borrow()[0].network_ok, "an error doesn't bring back the old chain");
}

#[tokio::test]
async fn another_genesis_or_version_has_to_be_proved_with_its_configuration() {
    let downgrade: fn(&FakeNode) = |node| {
        node.change("/eth/v1/node/version", |body| body["data"]["version"] = json!("Old/v0"));
    };
    for change in [move_to_another_network, downgrade] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        change(&node);
        node.script(SPEC, [server_error()]);
        nodes.check().await;
        assert!(!nodes.status().borrow()[0].network_ok);
    }
}

#[tokio::test]
async fn another_genesis_stops_duties_before_the_health_check_has_ended() {
    let never = std::time::Duration::from_secs(3_600);
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts { query: never, submit: never }).await;
    move_to_another_network(&node);
    node.script(SPEC, [Act::Hang]);
    assert_eq!(node.until_attempt(SPEC, 1, nodes.check()).await, None);

    let mut status = nodes.status();
    tokio::select! {
        duties = duties(&nodes) => panic!("{duties:?}"),
        _ = status.wait_for(|all| !all[0].network_ok) => {}
    }
}

#[tokio::test]
async fn error_does_not_readmit_a_node_that_disagrees_about_a_past_fork() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.change(SPEC, |body| body["data"]["FULU_FORK_EPOCH"] = json!("3"));
    node.script("/eth/v1/config/fork_schedule", [Act::Say(404, String::new())]);
    node.script_first(SYNCING, server_error());
    nodes.check().await;
    let status = nodes.status().borrow()[0].clone();
    assert!(!status.network_ok && status.version.is_some(), "{status:?}");
}

#[tokio::test]
async fn sync_status_is_watched_while_the_genesis_hangs() {
    let never = std::time::Duration::from_secs(3_600);
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts { query: never, submit: never }).await;
    node.script(GENESIS, [Act::Hang]);
    node.change(SYNCING, |body| body["data"]["is_optimistic"] = json!(true));
    let mut status = nodes.status();
    tokio::select! {
        () = nodes.check() => panic!("the genesis never arrives"),
        found = status.wait_for(|all| !all[0].synced) => assert!(found.is_ok()),
    }
}

/// Attester duties have no sync check of their own, and neither do blocks.
// Shows: only-answers-exclude
#[tokio::test]
async fn unknown_sync_status_does_not_count_as_synced() {
    for is_restart in [false, true] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        node.change(SYNCING, |body| body["data"]["is_optimistic"] = json!(true));
        if is_restart {
            node.script_first(DUTIES, Act::BreakOff);
        } else {
            node.script_first(SYNCING, server_error());
            nodes.check().await;
        }
        assert_eq!(node.until_attempt(SYNCING, 2, duties(&nodes)).await, None, "{is_restart}");
    }
}

// Shows: beacon-node-disagreement
#[tokio::test]
async fn nodes_that_have_both_failed_still_have_to_agree() {
    let all = [FakeNode::healthy().await, FakeNode::healthy().await];
    let (nodes, _) = connected(&all.each_ref().map(FakeNode::url), Timeouts::default()).await;
    all.iter().for_each(|node| node.script_first(SYNCING, Act::BreakOff));
    nodes.check().await;

    let other_target = json!(format!("0x{}", "aa".repeat(32)));
    all[1].change(DATA, |body| body["data"]["target"]["root"] = other_target);
    let outcome = data(&nodes).await;
    assert!(
        matches!(outcome, Err(BeaconFailure::Split(_))),
        "{} {outcome:?}",
        hearth_testkit::LATE
    );
}

// Shows: retry-until-deadline
#[tokio::test]
async fn announcement_is_retried_at_each_node_until_it_accepts() {
    let path = "/eth/v1/validator/prepare_beacon_proposer";
    let accepted = || Act::Say(200, String::new());
    let all = [FakeNode::healthy().await, FakeNode::healthy().await];
    all[0].script(path, [accepted()]);
    all[1].script(path, [server_error(), Act::BreakOff, accepted()]);
    let (nodes, _) = connected(&all.each_ref().map(FakeNode::url), Timeouts::default()).await;

    let recipients = vec![(ValidatorIndex::new(7), ExecutionAddress::new([7; 20]))];
    let query = BeaconRequest::Announce(Announcement::FeeRecipients(recipients));
    assert_eq!(ask(&nodes, PLENTY_MS, query).await, BeaconResponse::Announced(Ok(())));
    assert_eq!(all.map(|node| node.seen(path).len()), [1, 3]);
}

#[tokio::test]
async fn batch_that_is_refused_as_a_whole_is_only_split_once() {
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    node.script(POOL, [respond(400, &json!({ "message": "no" }))]);
    assert_eq!(node.until_attempt(POOL, 6, submit(&nodes, PLENTY_MS, 34, &[7, 9])).await, None);
    let sizes = node.seen(POOL).into_iter().map(|seen| seen.body.as_array().unwrap().len());
    assert_eq!(Vec::from_iter(sizes.take(6)), [2, 2, 1, 1, 2, 2]);
}

#[tokio::test]
async fn invalid_exit_is_final_but_a_server_error_is_not() {
    let path = "/eth/v1/beacon/pool/voluntary_exits";
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[unused_url(), node.url()], Timeouts::default()).await;
    node.script(path, [server_error(), respond(400, &json!({ "message": "too young" }))]);

    let message = VoluntaryExit { epoch: Epoch::new(0), validator_index: ValidatorIndex::new(7) };
    let exit = SignedObject { message, signature: SignatureBytes::new([5; 96]) };
    let duty = Duty { slot: Slot::new(0), kind: DutyKind::Exit };
    let query = BeaconRequest::Submit { duty, finished: SignedDuty::Exits(vec![exit]) };
    let response = node.until_attempt(path, 3, ask(&nodes, PLENTY_MS, query)).await;
    let Some(BeaconResponse::Submitted { outcome: Err(refusal), .. }) = response else {
        panic!("{response:?}")
    };
    assert!(refusal.to_string().ends_with("too young"), "{refusal}");
}

#[tokio::test]
async fn failed_read_of_blocks_is_retried_quickly_twice() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    node.script_all(&server_error());
    let query = || AttestationQuery {
        now: Slot::new(34),
        validators: std::sync::Arc::new([ValidatorPubkey::new([0xa1; 48])].into()),
        search_depth: SearchDepth::FirstInclusion,
        doppelganger_checks: [(ValidatorPubkey::new([0xa1; 48]), None)].into(),
    };

    let mut schedule = BlockReadSchedule::default();
    let mut now = spec.slot_start(Slot::new(34));
    for fraction in [48, 24, 2] {
        let request = schedule.begin(&spec, now, true, query).unwrap();
        schedule.end(nodes.read_recent_attestations(request).await, now);
        now = now.saturating_add(spec.slot_ms() / fraction);
        assert_eq!(schedule.next_read(&spec, true), Some(now));
    }
}
