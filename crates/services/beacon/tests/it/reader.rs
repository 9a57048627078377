//! The reader of blocks over HTTP. `tests/simulation/block_reader.rs` has its search on a chain
//! with reorgs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use hearth_beacon::{
    AttestationQuery, AttestationReport, BeaconNodes, BlockReadRequest, SearchDepth, Timeouts,
};
use hearth_types::{
    Activity, Epoch, ForkName, Preset, Root, Shape, Slot, ValidatorIndex, ValidatorPubkey,
};
use serde_json::{Value, json};

use crate::support::{Act, FakeNode, connected, respond};

const SYNCING: &str = "/eth/v1/node/syncing";
const DUTIES: &str = "/eth/v1/validator/duties/attester";
const COMMITTEES: &str = "/eth/v1/beacon/states/head/committees";
const VALIDATORS: &str = "/eth/v1/beacon/states/head/validators";
const REWARDS: &str = "/eth/v1/beacon/rewards/attestations";
/// It has the index 7, and attests in the slots 34 and 47. Epoch 5 begins with slot 40.
const VALIDATOR: ValidatorPubkey = ValidatorPubkey::new([0xa1; 48]);
/// Slots with a block, up to the head.
const BLOCKS: [u64; 5] = [33, 34, 36, 39, 40];

/// Longer than the time limit of a query, and much shorter than a slot.
const SLOW: Duration = Duration::from_secs(3);

fn root(slot: u64) -> Root {
    Root::new([u8::try_from(slot).unwrap(); 32])
}

fn header_path(id: impl std::fmt::Display) -> String {
    format!("/eth/v1/beacon/headers/{id}")
}

fn block_path(slot: u64) -> String {
    format!("/eth/v2/beacon/blocks/{}", root(slot))
}

fn data(value: Value) -> Act {
    respond(200, &json!({ "data": value, "execution_optimistic": false }))
}

fn error(status: u16) -> Act {
    respond(status, &json!({ "code": status, "message": "no" }))
}

fn syncing(head: u64, is_syncing: bool) -> Act {
    let distance = if is_syncing { "100" } else { "0" };
    data(
        json!({ "head_slot": head.to_string(), "sync_distance": distance, "is_syncing": is_syncing, "is_optimistic": false }),
    )
}

fn committees(members: &[&str]) -> Act {
    data(json!([{ "index": "0", "slot": "34", "validators": members }]))
}

fn rewards(source: &str) -> Act {
    data(
        json!({ "total_rewards": [{ "validator_index": "7", "source": source, "target": "-1", "head": "0" }] }),
    )
}

/// Node with the head in slot 40. The block of slot 39 has an attestation of the first of two
/// members in slot 34.
async fn node(members: &[&str]) -> FakeNode {
    let node = FakeNode::healthy().await;
    node.change("/eth/v1/config/spec", |body| {
        body["data"]["SECONDS_PER_SLOT"] = json!("12");
        body["data"]["SLOT_DURATION_MS"] = json!("12000");
    });
    node.script(SYNCING, [syncing(40, false)]);
    node.script(COMMITTEES, [committees(members)]);
    for (epoch, slot) in [(4, "34"), (5, "47")] {
        let duty = json!({
            "pubkey": VALIDATOR, "validator_index": "7", "committee_index": "0", "committee_length": "2",
            "committees_at_slot": "1", "validator_committee_index": "0", "slot": slot,
        });
        node.script(&format!("{DUTIES}/{epoch}"), [data(json!([duty]))]);
    }
    node.script(&header_path(35), [error(404)]);
    for (parent, slot) in [32].into_iter().chain(BLOCKS).zip(BLOCKS) {
        let message = json!({ "slot": slot.to_string(), "parent_root": root(parent) });
        let header = data(
            json!({ "root": root(slot), "canonical": true, "header": { "message": message } }),
        );
        for id in [slot.to_string(), root(slot).to_string(), "head".to_owned()] {
            node.script(&header_path(id), [header.clone()]);
        }
        let checkpoint = |epoch: &str| json!({ "epoch": epoch, "root": root(0) });
        let vote = json!({
            "aggregation_bits": "0x05", "committee_bits": "0x01",
            "data": { "slot": "34", "index": "0", "beacon_block_root": root(34), "source": checkpoint("3"), "target": checkpoint("4") },
        });
        let body = json!({ "attestations": if slot == 39 { vec![vote] } else { Vec::new() } });
        let message = json!({ "slot": slot.to_string(), "proposer_index": "1", "parent_root": root(parent), "body": body });
        node.script(&block_path(slot), [data(json!({ "message": message }))]);
    }
    node
}

async fn connect(nodes: &[&FakeNode]) -> BeaconNodes {
    connected(&Vec::from_iter(nodes.iter().map(|node| node.url())), Timeouts::default()).await.0
}

/// First read of a validator that lacks the report about an epoch.
async fn read(nodes: &BeaconNodes, now: u64, wanted: u64) -> AttestationReport {
    let query = AttestationQuery {
        now: Slot::new(now),
        validators: Arc::new(BTreeSet::from([VALIDATOR])),
        search_depth: SearchDepth::FirstInclusion,
        doppelganger_checks: [(VALIDATOR, Some(Epoch::new(wanted)))].into(),
    };
    nodes.read_recent_attestations(BlockReadRequest::new(query)).await.report().clone()
}

// Shows: linked-silence
#[tokio::test]
async fn only_linked_blocks_of_a_node_at_the_head_show_silence() {
    let optimistic = respond(200, &json!({ "data": [], "execution_optimistic": true }));
    let heze_block = Shape::signed_block(ForkName::Heze).minimal_bytes(&Preset::MAINNET);
    let renamed = data(json!({ "message": {
        "slot": "40", "proposer_index": "1", "parent_root": root(39), "body": { "votes": [] },
    } }));
    for (name, path, act, expected) in [
        ("silent", COMMITTEES.into(), committees(&["1", "7"]), Some(Activity::Silent)),
        (
            "a late block has its attestation",
            COMMITTEES.into(),
            committees(&["7", "1"]),
            Some(Activity::Attested),
        ),
        ("the committees are of another branch", COMMITTEES.into(), committees(&["1", "2"]), None),
        ("the bits do not fit", COMMITTEES.into(), committees(&["1", "7", "2"]), None),
        ("the committees are optimistic", COMMITTEES.into(), optimistic, None),
        ("past duties are refused", format!("{DUTIES}/4"), error(400), None),
        ("its duty is left out", format!("{DUTIES}/4"), data(json!([])), None),
        ("a header is missing", header_path(root(36)), error(404), None),
        ("a block is missing", block_path(36), error(404), None),
        ("a block fails", block_path(40), error(500), None),
        ("a block only comes in unknown SSZ", block_path(40), Act::Ssz("next", heze_block), None),
        ("a fork has renamed the attestations", block_path(40), renamed, None),
        ("the node syncs", SYNCING.to_owned(), syncing(40, true), None),
    ] {
        let node = node(&["1", "7"]).await;
        let nodes = connect(&[&node]).await;
        node.script(&path, [act]);
        let report = read(&nodes, 41, 4).await;
        assert_eq!(report.activity(&VALIDATOR, Epoch::new(4)), expected, "{name}: {report:?}");
        assert_eq!(report.blocks_failure.is_none(), expected.is_some(), "{name}: {report:?}");
        assert!(node.seen("/eth/v1/validator/liveness/4").is_empty());
    }
}

// Shows: slow-endpoint
#[tokio::test]
async fn slow_answer_of_any_endpoint_still_shows_silence() {
    let paths = [
        SYNCING,
        VALIDATORS,
        &format!("{DUTIES}/4"),
        COMMITTEES,
        &header_path(root(36)),
        &block_path(39),
    ];
    let reads = paths.map(async |path| {
        let node = node(&["1", "7"]).await;
        let nodes = connect(&[&node]).await;
        node.delay(path, SLOW);
        let report = read(&nodes, 41, 4).await;
        assert_eq!(
            report.activity(&VALIDATOR, Epoch::new(4)),
            Some(Activity::Silent),
            "{path}: {report:?}"
        );
    });
    join_all(reads).await;
}

#[tokio::test]
async fn slow_node_gets_more_time_only_if_its_fallback_fails() {
    let reads = [(committees(&["1", "7"]), 1), (committees(&["1", "2"]), 2)].map(
        async |(of_fallback, attempts)| {
            let slow = node(&["1", "7"]).await;
            let fallback = node(&[]).await;
            fallback.script(COMMITTEES, [of_fallback]);
            let nodes = connect(&[&slow, &fallback]).await;
            slow.delay(COMMITTEES, SLOW);

            let report = read(&nodes, 41, 4).await;
            assert_eq!(
                report.activity(&VALIDATOR, Epoch::new(4)),
                Some(Activity::Silent),
                "{report:?}"
            );
            assert_eq!(slow.seen(COMMITTEES).len(), attempts);
            assert!(!fallback.seen(COMMITTEES).is_empty());
        },
    );
    join_all(reads).await;
}

#[tokio::test]
async fn only_node_stays_usable_while_its_sync_status_is_slow() {
    let node = node(&["1", "7"]).await;
    let nodes = connect(&[&node]).await;
    node.script(SYNCING, [Act::Delayed(SLOW, Box::new(syncing(41, false)))]);

    let mut status = nodes.status();
    tokio::select! {
        () = nodes.keep_checking(Duration::from_millis(1)) => unreachable!("it never ends"),
        checked = status.wait_for(|all| all[0].head_slot != Some(Slot::new(40))) => {
            assert!(checked.unwrap()[0].usable());
        }
    }
}

#[tokio::test]
async fn failed_request_for_validators_is_not_blamed_on_the_rewards() {
    let node = node(&["1", "7"]).await;
    let nodes = connect(&[&node]).await;
    node.script(&format!("POST {VALIDATORS}"), [error(500)]);
    let report = read(&nodes, 40, 3).await;
    assert!(report.blocks_failure.is_some());
    assert_eq!(report.rewards_failure, None);
}

#[tokio::test]
async fn head_that_is_ahead_of_the_clock_shows_silence() {
    let node = node(&["1", "7"]).await;
    node.change(&header_path("head"), |body| {
        body["data"]["header"]["message"]["slot"] = json!("41")
    });
    node.change(&block_path(40), |body| body["data"]["message"]["slot"] = json!("41"));
    let report = read(&connect(&[&node]).await, 40, 4).await;
    assert_eq!(report.activity(&VALIDATOR, Epoch::new(4)), Some(Activity::Silent));
}

#[tokio::test]
async fn next_node_supplies_the_blocks_that_the_first_lacks_and_keeps_its_rank() {
    let (first, second) = (node(&["7", "1"]).await, node(&["7", "1"]).await);
    first.script(&block_path(39), [error(500)]);
    let nodes = connect(&[&first, &second]).await;
    let report = read(&nodes, 41, 4).await;
    assert_eq!(
        (report.attestations.len(), report.read_until_slot, report.failure_message()),
        (1, Some(Slot::new(40)), None)
    );
    assert!(second.seen(&block_path(36)).is_empty(), "the first one has served it");
    assert!(nodes.status().borrow().iter().all(|status| status.usable() && !status.refusing));
}

#[tokio::test]
async fn committees_that_the_head_refuses_come_from_the_state_of_their_slot() {
    let node = node(&[]).await;
    node.script(COMMITTEES, [error(400)]);
    node.script("/eth/v1/beacon/states/34/committees", [committees(&["1", "7"])]);
    let report = read(&connect(&[&node]).await, 41, 4).await;
    assert_eq!(report.activity(&VALIDATOR, Epoch::new(4)), Some(Activity::Silent));
}

/// The 64 committees of slot 34 among 70,001 validators. Committee 40 has the validator.
fn large_committees() -> Vec<Vec<u64>> {
    let start = |index: u64| 70_001 * (2 * 64 + index) / (8 * 64);
    let mut committees =
        Vec::from_iter((0..64).map(|index| Vec::from_iter(start(index)..start(index + 1))));
    committees[40][100] = 7;
    committees
}

fn entries(committees: &[Vec<u64>]) -> Vec<Value> {
    let entry = |(index, members): (usize, &Vec<u64>)| {
        let members = Vec::from_iter(members.iter().map(u64::to_string));
        json!({ "index": index.to_string(), "slot": "34", "validators": members })
    };
    committees.iter().enumerate().map(entry).collect()
}

/// Node with an aggregate of all committees but the first, in which the validator's bit differs
/// from all others.
async fn large_node(committees: &[Vec<u64>], has_voted: bool) -> FakeNode {
    let node = node(&[]).await;
    node.script(COMMITTEES, [data(json!(entries(committees)))]);
    node.change(&format!("{DUTIES}/4"), |body| {
        body["data"][0]["committees_at_slot"] = json!("64");
        body["data"][0]["committee_index"] = json!("40");
    });
    let bits = committees[1..].iter().flatten().map(|member| (*member == 7) == has_voted);
    let bits = Vec::from_iter(bits.chain([true]));
    let bytes =
        bits.chunks(8).map(|bits| bits.iter().rfold(0, |byte, bit| byte * 2 + u8::from(*bit)));
    node.change(&block_path(39), |body| {
        let vote = &mut body["data"]["message"]["body"]["attestations"][0];
        vote["aggregation_bits"] = json!(format!("0x{}", hex::encode(Vec::from_iter(bytes))));
        vote["committee_bits"] = json!("0xfeffffffffffffff");
    });
    node
}

fn without_wait() -> AttestationQuery {
    AttestationQuery {
        now: Slot::new(41),
        validators: Arc::new(BTreeSet::from([VALIDATOR])),
        search_depth: SearchDepth::FirstInclusion,
        doppelganger_checks: [].into(),
    }
}

/// Nimbus shuffles all validators again for each request, even if it asks for a single committee.
#[tokio::test]
async fn one_request_for_all_committees_of_a_slot_finds_the_attestation() {
    let committees = large_committees();
    for has_voted in [true, false] {
        let node = large_node(&committees, has_voted).await;
        let nodes = connect(&[&node]).await;
        let response = nodes.read_recent_attestations(BlockReadRequest::new(without_wait())).await;
        let report = response.report();
        assert_eq!(
            (report.attestations.len(), report.failure_message()),
            (usize::from(has_voted), None)
        );

        let places = nodes
            .committee_positions(Slot::new(34), &[ValidatorIndex::new(7)].into())
            .await
            .unwrap();
        assert_eq!(places.members(), committees.concat().len());
        let queries =
            Vec::from_iter(node.seen(COMMITTEES).into_iter().map(|request| request.query));
        assert_eq!(queries, ["epoch=4&slot=34"]);
    }
}

#[tokio::test]
async fn rewards_show_an_epoch_that_no_block_shows_and_each_failure_is_reported() {
    for (head, answer, expected, reason) in [
        (40, rewards("1"), Some(Activity::Attested), None),
        (40, rewards("-1"), Some(Activity::Silent), None),
        (39, rewards("-1"), None, None),
        (40, error(404), None, Some("status 404")),
        (40, error(500), None, Some("status 500: no")),
        (40, error(503), None, Some("status 503")),
        (40, data(json!(1)), None, Some("can't be read")),
        (40, data(json!({ "total_rewards": [] })), None, Some("omitted an active validator")),
    ] {
        let node = node(&["1", "7"]).await;
        node.script(SYNCING, [syncing(head, false)]);
        node.script(&format!("{REWARDS}/3"), [answer]);
        let report = read(&connect(&[&node]).await, 40, 3).await;
        assert_eq!(report.activity(&VALIDATOR, Epoch::new(3)), expected, "{reason:?}");
        let failure = report.rewards_failure.map(|failure| failure.to_string());
        assert_eq!(failure.is_some(), reason.is_some(), "{failure:?}");
        assert!(failure.unwrap_or_default().contains(reason.unwrap_or_default()), "{reason:?}");
    }
}

#[tokio::test]
async fn wait_asks_again_for_rewards_that_a_proxy_has_refused() {
    let node = node(&["1", "7"]).await;
    node.script(&format!("{REWARDS}/3"), [Act::Say(404, String::new()), rewards("-1")]);
    let nodes = connect(&[&node]).await;
    for expected in [None, Some(Activity::Silent)] {
        assert_eq!(read(&nodes, 40, 3).await.activity(&VALIDATOR, Epoch::new(3)), expected);
    }
}

// Shows: unreadable-blocks
#[tokio::test]
async fn status_names_a_node_whose_blocks_have_failed_for_an_epoch() {
    let node = node(&["1", "7"]).await;
    let nodes = connect(&[&node]).await;
    let failure = async |now| {
        read(&nodes, now, 4).await;
        nodes.check().await;
        nodes.status().borrow()[0].blocks_failure.clone()
    };
    node.script(&header_path("head"), [error(500)]);
    assert_eq!([failure(39).await, failure(46).await], [None, None]);
    assert!(failure(47).await.is_some_and(|error| error.contains("status 500")));
}

#[tokio::test]
async fn statistics_share_the_block_and_the_committees_of_a_read() {
    let node = node(&["7", "1"]).await;
    let nodes = connect(&[&node]).await;
    read(&nodes, 41, 4).await;
    assert_eq!(nodes.committees(Slot::new(34)).await.unwrap()[0].validators.len(), 2);
    assert_eq!(nodes.block(Slot::new(39)).await.unwrap().unwrap().attestations.len(), 1);
    assert_eq!([COMMITTEES, &block_path(39)].map(|path| node.seen(path).len()), [1, 1]);
    assert!(node.seen(&block_path(40)).is_empty(), "no block after the first attestation is read");
}

// Shows: linked-silence
#[tokio::test]
async fn slot_is_empty_only_if_a_parent_root_shows_it() {
    for (name, missing, slot, expected) in [
        ("a block", vec![], 36, Some(Some(36))),
        ("an empty slot", vec![], 35, Some(None)),
        ("the first of two empty slots", vec![], 37, Some(None)),
        ("a slot after the head", vec![], 41, None),
        ("a block that is found only by its root", vec![header_path(36)], 36, Some(Some(36))),
        ("a block before a checkpoint", vec![header_path(34), header_path(root(34))], 34, None),
    ] {
        let node = node(&[]).await;
        missing.iter().for_each(|path| node.script(path, [error(404)]));
        let block = connect(&[&node]).await.block(Slot::new(slot)).await;
        assert_eq!(block.ok().map(|block| block.map(|block| block.slot.get())), expected, "{name}");
    }
}

#[tokio::test]
async fn empty_slot_is_requested_once_until_a_reorg_removes_the_block_after_it() {
    let node = node(&[]).await;
    let nodes = connect(&[&node]).await;
    let slot_of =
        async |slot| nodes.block(Slot::new(slot)).await.unwrap().map(|block| block.slot.get());
    for slot in [37, 38, 37, 38] {
        assert_eq!(slot_of(slot).await, None);
    }
    assert_eq!([37, 38].map(|slot| node.seen(&header_path(slot)).len()), [1, 1]);

    let header = |slot: u64, own: u64, parent: u64| {
        let message = json!({ "slot": slot.to_string(), "parent_root": root(parent) });
        data(json!({ "root": root(own), "canonical": true, "header": { "message": message } }))
    };
    node.script(&header_path(39), [header(39, 139, 37)]);
    node.script(&header_path(37), [header(37, 37, 36)]);
    let block = json!({ "slot": "37", "proposer_index": "1", "parent_root": root(36), "body": { "attestations": [] } });
    node.script(&block_path(37), [data(json!({ "message": block }))]);
    assert_eq!(slot_of(37).await, Some(37));
}

#[tokio::test]
async fn node_that_was_slow_with_old_states_is_spared_and_the_next_one_is_asked() {
    let (slow, other) = (node(&[]).await, node(&[]).await);
    for node in [&slow, &other] {
        node.script(SYNCING, [syncing(800, false)]);
    }
    slow.script(&format!("{DUTIES}/50"), [Act::Hang]);
    for epoch in [49, 84] {
        other.script(&format!("{REWARDS}/{epoch}"), [rewards("1")]);
    }
    let nodes = connect(&[&slow, &other]).await;
    let validator = ValidatorIndex::new(7);
    assert!(nodes.past_duty(Epoch::new(50), validator).await.is_err());
    for (epoch, requests) in [(49, 0), (84, 1)] {
        assert!(nodes.attestation_rewards(Epoch::new(epoch), &[validator]).await.is_ok());
        assert_eq!(slow.seen(&format!("{REWARDS}/{epoch}")).len(), requests, "epoch {epoch}");
    }
}
