//! Routes that a node lacks are requested once.

use hearth_beacon::{BeaconNodes, Timeouts};
use hearth_duties::{BeaconRequest, BeaconResponse};
use hearth_types::{Epoch, ValidatorIndex, ValidatorPubkey};
use serde_json::json;

use crate::support::{Act, FakeNode, ask, connected, first_events, respond};

const NEWER: &str = "/eth/v2/validator/duties/proposer/4";
const OLDER: &str = "/eth/v1/validator/duties/proposer/4";
const SCHEDULE: &str = "/eth/v1/config/fork_schedule";
const VERSION: &str = "/eth/v1/node/version";
const UNSUPPORTED: &str = "BAD_REQUEST: Unsupported endpoint version: v2";

fn refusal(status: u16, message: &str) -> Act {
    respond(status, &json!({ "code": status, "message": message }))
}

fn no_proposers() -> Act {
    respond(200, &json!({ "data": [], "execution_optimistic": false }))
}

async fn node_with(newer: Act, older: Act) -> (FakeNode, BeaconNodes) {
    let node = FakeNode::healthy().await;
    node.script(NEWER, [newer]);
    node.script(OLDER, [older]);
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    (node, nodes)
}

/// Requests to the newer route after a check and two more questions for the proposers.
async fn newer_requests(node: &FakeNode, nodes: &BeaconNodes) -> usize {
    nodes.check().await;
    for _ in 0..2 {
        let _either = nodes.proposer_duties(Epoch::new(4)).await;
    }
    node.seen(NEWER).len()
}

#[tokio::test]
async fn route_is_absent_only_if_the_refusal_says_so_and_its_replacement_answers() {
    for (name, newer, older, requests) in [
        ("an unknown version", refusal(400, UNSUPPORTED), no_proposers(), 1),
        ("an unknown route", refusal(404, "not found"), no_proposers(), 1),
        (
            "another 400",
            refusal(400, "BAD_REQUEST: request epoch is ahead of the next epoch"),
            no_proposers(),
            2,
        ),
        ("a 400 without words", Act::Say(400, String::new()), no_proposers(), 2),
        ("a busy node", refusal(503, UNSUPPORTED), no_proposers(), 2),
        ("a missing state", refusal(404, "no state"), no_proposers(), 2),
        ("a proxy that refuses both", refusal(404, "not found"), refusal(404, "not found"), 2),
    ] {
        let (node, nodes) = node_with(newer, older).await;
        assert_eq!(newer_requests(&node, &nodes).await, requests, "{name}");
        assert_eq!(node.seen(OLDER).len(), 2, "{name}");
    }
}

#[tokio::test]
async fn absent_route_is_requested_again_after_a_new_version_a_fork_or_an_outage() {
    let (node, nodes) = node_with(refusal(400, UNSUPPORTED), no_proposers()).await;
    assert_eq!(newer_requests(&node, &nodes).await, 1);
    node.script_first(VERSION, refusal(503, "busy"));
    assert_eq!(newer_requests(&node, &nodes).await, 1, "a check without a version changes nothing");
    node.change(VERSION, |body| body["data"]["version"] = json!("Hearthside/v1.2.4"));
    assert_eq!(newer_requests(&node, &nodes).await, 2, "a new version");
    node.change("/eth/v1/node/syncing", |body| body["data"]["head_slot"] = json!("31"));
    assert_eq!(newer_requests(&node, &nodes).await, 3, "another fork");
    assert_eq!(newer_requests(&node, &nodes).await, 3);
    nodes.unplug_first(true);
    nodes.check().await;
    nodes.unplug_first(false);
    assert_eq!(newer_requests(&node, &nodes).await, 4, "an outage");
}

#[tokio::test]
async fn absent_route_is_remembered_while_its_node_is_late() {
    let (node, nodes) = node_with(refusal(400, UNSUPPORTED), no_proposers()).await;
    assert_eq!(newer_requests(&node, &nodes).await, 1);
    node.script_first("/eth/v1/node/syncing", Act::Hang);
    nodes.check().await;
    assert!(!nodes.status().borrow()[0].reachable);
    assert_eq!(newer_requests(&node, &nodes).await, 1);
}

#[tokio::test]
async fn absent_route_is_used_when_its_replacement_disappears() {
    let (node, nodes) = node_with(refusal(400, UNSUPPORTED), no_proposers()).await;
    assert_eq!(newer_requests(&node, &nodes).await, 1);
    node.script(NEWER, [no_proposers()]);
    node.script(OLDER, [refusal(404, "not found")]);
    for _ in 0..2 {
        assert_eq!(nodes.proposer_duties(Epoch::new(4)).await, Ok(Vec::new()));
    }
    assert_eq!(node.seen(OLDER).len(), 3);
}

#[tokio::test]
async fn route_without_a_replacement_is_absent_unless_all_routes_are_refused() {
    let node = FakeNode::healthy().await;
    node.script(SCHEDULE, [refusal(404, "not found")]);
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    nodes.check().await;
    assert_eq!(node.seen(SCHEDULE).len(), 1);

    let node = FakeNode::healthy().await;
    let client = hearth_beacon::BeaconNode::new(node.url(), Timeouts::default()).unwrap();
    [SCHEDULE, "/eth/v1/beacon/genesis"]
        .into_iter()
        .for_each(|path| node.script_first(path, refusal(404, "proxy")));
    assert!(client.fork_schedule().await.is_err());
    assert!(client.fork_schedule().await.unwrap().is_some());
}

#[tokio::test]
async fn node_without_post_for_validators_gets_it_once() {
    const VALIDATORS: &str = "/eth/v1/beacon/states/head/validators";
    let node = FakeNode::healthy().await;
    node.change(VALIDATORS, |body| body["data"] = json!([]));
    node.script(&format!("POST {VALIDATORS}"), [refusal(405, "method not allowed")]);
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    for _ in 0..3 {
        let query = BeaconRequest::Validators { pubkeys: vec![ValidatorPubkey::new([0xa1; 48])] };
        assert_eq!(ask(&nodes, 60_000, query).await, BeaconResponse::Validators(Ok(Vec::new())));
    }
    let methods =
        Vec::from_iter(node.seen(VALIDATORS).into_iter().map(|seen| seen.method.to_string()));
    assert_eq!(methods, ["POST", "GET", "GET", "GET"]);
}

#[tokio::test]
async fn refused_topic_is_left_out_of_the_next_stream() {
    const EVENTS: &str = "/eth/v1/events";
    for (status, second_stream) in
        [(400, "topics=head,chain_reorg"), (503, "topics=head_v2,head,chain_reorg")]
    {
        let node = FakeNode::healthy().await;
        node.script(
            EVENTS,
            [refusal(status, "no"), Act::Say(200, "data: {\"slot\":\"33\"}\n\n".into())],
        );
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        for _ in 0..2 {
            first_events(&nodes, 1).await;
        }
        assert_eq!(node.seen(EVENTS)[2].query, second_stream);
    }
}

#[tokio::test]
async fn rewards_are_requested_again_if_only_a_state_was_missing() {
    const REWARDS: &str = "/eth/v1/beacon/rewards/attestations/2";
    for (answer, requests) in
        [(Act::Say(404, String::new()), 1), (refusal(404, "NOT_FOUND: missing state"), 2)]
    {
        let node = FakeNode::healthy().await;
        node.script(REWARDS, [answer]);
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        for _ in 0..2 {
            assert!(
                nodes.attestation_rewards(Epoch::new(2), &[ValidatorIndex::new(7)]).await.is_err()
            );
        }
        assert_eq!(node.seen(REWARDS).len(), requests);
    }
}
