//! Blocks and queues in SSZ, and blocks that two readers share.

use hearth_beacon::{BeaconNodes, Block, BlockPayload, Timeouts};
use hearth_duties::BeaconFailure;
use hearth_types::{Root, Slot};
use serde_json::json;

use crate::support::{Act, FakeNode, connected, respond};

const SLOT: Slot = Slot::new(34);
const BLOCK: &str =
    "/eth/v2/beacon/blocks/0x789c46a1916539bfe440af7d8c037e22e61198d9761727e40e2cab47a78423f0";
const HEADER: &str = "/eth/v1/beacon/headers/34";
const SYNCING: &str = "/eth/v1/node/syncing";

fn block_in_ssz() -> Vec<u8> {
    hex::decode(include_str!("../vectors/prysm_block.hex").trim()).unwrap()
}

fn block_in_json() -> Act {
    Act::Say(200, include_str!("../vectors/prysm_block.json").into())
}

async fn node_with_header() -> FakeNode {
    let node = FakeNode::healthy().await;
    node.script(HEADER, [Act::Say(200, include_str!("../vectors/prysm_header.json").into())]);
    node
}

async fn connect(node: &FakeNode) -> BeaconNodes {
    connected(&[node.url()], Timeouts::default()).await.0
}

/// Reads the block with a new connection, which has none stored.
async fn read(node: &FakeNode) -> Result<Option<Block>, BeaconFailure> {
    connect(node).await.block(SLOT).await
}

#[tokio::test]
async fn recorded_block_is_the_same_in_both_formats() {
    let node = node_with_header().await;
    node.script(BLOCK, [block_in_json(), Act::Ssz("fulu", block_in_ssz())]);

    let block = read(&node).await.unwrap().unwrap();
    assert!(!block.attestations.is_empty());
    assert!(
        matches!(&block.payload, Some(BlockPayload::Included(withdrawals)) if !withdrawals.is_empty())
    );
    assert_eq!(read(&node).await, Ok(Some(block)));
    assert_eq!(node.seen(BLOCK).len(), 2);

    let nodes = connect(&node).await;
    node.change(SYNCING, |body| body["data"]["is_optimistic"] = json!(true));
    assert!(nodes.block(SLOT).await.is_err());
}

#[tokio::test]
async fn doubtful_block_in_ssz_is_read_in_json_and_never_counts_as_an_empty_slot() {
    let node = node_with_header().await;
    let whole = block_in_ssz();
    for (name, act) in [
        ("empty", Act::Ssz("fulu", Vec::new())),
        ("cut", Act::Ssz("fulu", whole[..whole.len() / 2].to_vec())),
        ("zeros", Act::Ssz("fulu", vec![0; whole.len()])),
        ("a later fork", Act::Ssz("heze", whole.clone())),
        ("an unknown fork", Act::Ssz("next", whole.clone())),
        ("wrong fork for its slot", Act::Ssz("electra", whole.clone())),
        ("not found", respond(404, &json!({ "message": "no SSZ" }))),
    ] {
        node.script(BLOCK, [act.clone(), block_in_json(), act, Act::BreakOff]);
        assert!(read(&node).await.unwrap().is_some(), "{name}");
        assert_eq!(node.seen(BLOCK).pop().unwrap().headers["accept"], "application/json", "{name}");
        assert!(read(&node).await.is_err(), "{name}");
    }
}

#[tokio::test]
async fn block_is_shared_only_while_the_node_confirms_it() {
    for block in [block_in_json(), Act::Ssz("fulu", block_in_ssz())] {
        for (field, value, is_shared) in [
            ("/data/canonical", json!(true), true),
            ("/data/canonical", json!(false), false),
            ("/data/root", json!(Root::new([9; 32])), false),
            ("/execution_optimistic", json!(true), false),
            ("/data", json!(null), false),
        ] {
            let node = node_with_header().await;
            node.script(BLOCK, [block.clone()]);
            let nodes = connect(&node).await;
            let (first, second) = tokio::join!(nodes.block(SLOT), nodes.block(SLOT));
            assert!(first.unwrap().is_some() && second.unwrap().is_some());

            node.change(HEADER, |body| *body.pointer_mut(field).unwrap() = value);
            assert_eq!(nodes.block(SLOT).await.is_ok(), is_shared, "{field}");
            assert_eq!(node.seen(BLOCK).len(), 1, "{field}");
        }
    }
}

#[tokio::test]
async fn recorded_withdrawals_and_consolidations_are_the_same_in_both_formats() {
    let node = FakeNode::healthy().await;
    for (route, json, ssz) in [
        (
            "pending_partial_withdrawals",
            include_str!("../vectors/prysm_withdrawals.json"),
            include_str!("../vectors/prysm_withdrawals.hex"),
        ),
        (
            "pending_consolidations",
            include_str!("../vectors/prysm_consolidations.json"),
            include_str!("../vectors/prysm_consolidations.hex"),
        ),
    ] {
        let acts = [Act::Say(200, json.into()), Act::Ssz("fulu", hex::decode(ssz.trim()).unwrap())];
        node.script(&format!("/eth/v1/beacon/states/head/{route}"), acts);
    }
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let (asked, _) = nodes.nodes_with_status().remove(0);

    let withdrawals = asked.pending_withdrawals().await.unwrap();
    let consolidations = asked.pending_consolidations().await.unwrap();
    assert_eq!((withdrawals.len(), consolidations.len()), (1, 1));
    assert_eq!(asked.pending_withdrawals().await, Ok(withdrawals));
    assert_eq!(asked.pending_consolidations().await, Ok(consolidations));
}
