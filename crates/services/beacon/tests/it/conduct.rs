//! Nodes that report that all is well, and do not do their work.

use std::collections::BTreeSet;
use std::time::Duration;

use hearth_beacon::{BeaconNode, BeaconNodes, NodeStatus, Timeouts};
use hearth_duties::{BeaconRequest, BeaconResponse};
use hearth_types::{Epoch, Slot, SyncDuty, ValidatorIndex, ValidatorPubkey};
use serde_json::json;

use crate::support::{Act, FakeNode, SHORT_TIMEOUTS, ask, connected, respond};

const DATA: &str = "/eth/v1/validator/attestation_data";
const DUTIES: &str = "/eth/v1/validator/duties/attester/4";
const MEMBERS: &str = "/eth/v1/validator/sync_committee_subscriptions";
const SYNCING: &str = "/eth/v1/node/syncing";

async fn checked(nodes: &BeaconNodes) -> NodeStatus {
    nodes.check().await;
    nodes.status().borrow()[0].clone()
}

async fn is_answered(nodes: &BeaconNodes, route: &str, budget_ms: u64) -> bool {
    let validators = [7, 9, 12].map(ValidatorIndex::new).to_vec();
    let query = match route {
        DATA => BeaconRequest::AttestationData { slot: Slot::new(34) },
        _ => BeaconRequest::AttesterDuties { epoch: Epoch::new(4), validators },
    };
    matches!(
        ask(nodes, budget_ms, query).await,
        BeaconResponse::AttestationData { data: Ok(_), .. }
            | BeaconResponse::AttesterDuties { duties: Ok(_), .. }
    )
}

#[tokio::test]
async fn node_far_from_the_current_slot_is_stalled_although_it_reports_that_it_is_synced() {
    for (distance, is_stalled) in [("0", false), ("4", false), ("5", true), ("30", true)] {
        let node = FakeNode::healthy().await;
        node.change(SYNCING, |body| body["data"]["sync_distance"] = json!(distance));
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        let status = checked(&nodes).await;
        assert_eq!((status.stalled, status.usable()), (is_stalled, true), "{distance}");
    }
}

#[tokio::test]
async fn node_whose_head_does_not_move_is_stalled_until_it_moves() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    assert!(!checked(&nodes).await.stalled);
    tokio::time::pause();
    tokio::time::advance(Duration::from_millis(5 * spec.slot_ms())).await;
    tokio::time::resume();
    let status = checked(&nodes).await;
    assert!(
        status.stalled && status.last_error.as_ref().unwrap().contains("no new block"),
        "{status:?}"
    );
    node.change(SYNCING, |body| body["data"]["head_slot"] = json!("34"));
    assert!(!checked(&nodes).await.stalled);
}

#[tokio::test]
async fn node_that_keeps_failing_a_route_for_duties_is_refusing_until_it_serves_it() {
    for (route, status) in [(DATA, 404), (DATA, 403), (DUTIES, 404), (DUTIES, 403)] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        let refusal = respond(status, &json!({ "message": "not for you" }));
        (0..6).for_each(|_| node.script_first(route, refusal.clone()));
        for failures in 1..=3 {
            let request = is_answered(&nodes, route, 60_000);
            assert_eq!(node.until_attempt(route, 2, request).await, None, "{route} {status}");
            assert_eq!(
                checked(&nodes).await.refusing,
                failures == 3,
                "{route} {status} {failures}"
            );
        }
        assert!(checked(&nodes).await.last_error.unwrap().contains("not for you"));
        assert!(is_answered(&nodes, route, 60_000).await, "it is still asked");
        assert!(!checked(&nodes).await.refusing, "{route} {status}");
    }
}

#[tokio::test]
async fn slow_response_counts_while_its_duty_has_time() {
    for (route, body) in [
        (DATA, include_str!("../vectors/attestation_data.json")),
        (DUTIES, include_str!("../vectors/duties.json")),
    ] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], SHORT_TIMEOUTS).await;
        node.script(route, [Act::Late(SHORT_TIMEOUTS.query * 5 / 4, "fulu", body.into())]);
        assert!(is_answered(&nodes, route, 60_000).await, "{route}");
    }
}

#[tokio::test]
async fn refused_entries_do_not_fail_their_list() {
    let member = |index| SyncDuty {
        pubkey: ValidatorPubkey::new([1; 48]),
        validator_index: ValidatorIndex::new(index),
        places: vec![index],
    };
    let members: Vec<SyncDuty> = (0..7).map(member).collect();
    for refused in [&[][..], &["0"], &["6"], &["2", "3"], &["0", "1", "2", "3", "4", "5", "6"]] {
        let node = FakeNode::healthy().await;
        node.script(MEMBERS, [Act::RefuseListsWith(refused)]);
        let client = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
        let outcome = client.subscribe_members(Epoch::new(5), &members).await;
        assert_eq!(outcome.is_ok(), refused.len() < members.len(), "{refused:?}");
        let lists = node.seen(MEMBERS).into_iter().map(|seen| {
            let entries = seen.body.as_array().unwrap().iter();
            entries
                .map(|entry| entry["validator_index"].as_str().unwrap().to_owned())
                .collect::<Vec<_>>()
        });
        let accepted =
            lists.filter(|list| list.iter().all(|index| !refused.contains(&index.as_str())));
        let accepted: BTreeSet<String> = accepted.flatten().collect();
        assert_eq!(accepted.len(), members.len() - refused.len(), "{refused:?}");
    }
}
