//! Blocks, aggregates and the sync committee. Recorded responses of a real node (Lodestar 1.44) are
//! read, and wrong data of a hostile node is rejected.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hearth_beacon::{BeaconNode, BeaconNodes, Proposals, Timeouts};
use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse, SignedDuty};
use hearth_types::{
    AggregatedAttestation, AttesterDuty, BlockHeader, ChainSpec, CommitteeIndex, Duty, DutyKind,
    Epoch, ExecutionAddress, ForkName, Proposal, Root, SignatureBytes, Slot, SyncDuty, UnixMillis,
    ValidatorIndex,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::recorded::{FORKS, json_file, replay};
use crate::support::{Act, FakeNode, Seen, ask, connected, recorded, respond};

const SOON_MS: u64 = 500;
const PLENTY_MS: u64 = 60_000;
const BLOCK_5: &str = "/eth/v3/validator/blocks/5";

/// Reduces a response to its outcome.
pub(crate) fn answered(reply: BeaconResponse) -> Result<(), BeaconFailure> {
    match reply {
        BeaconResponse::ProposerDuties { duties, .. }
        | BeaconResponse::PayloadDuties { duties, .. } => duties.map(drop),
        BeaconResponse::SyncDuties { duties, .. } => duties.map(drop),
        BeaconResponse::HeadRoot { root, .. } => root.map(drop),
        BeaconResponse::ProposalBasis { basis, .. } => basis.map(drop),
        BeaconResponse::AttesterDuties { duties, .. } => duties.map(drop),
        BeaconResponse::AttestationData { data, .. } => data.map(drop),
        BeaconResponse::PayloadStatus { status, .. } => status.map(drop),
        BeaconResponse::Aggregates { aggregates, .. } => aggregates.map(drop),
        BeaconResponse::Contributions { contributions, .. } => contributions.map(drop),
        BeaconResponse::Block { proposal, .. } => proposal.map(drop),
        BeaconResponse::Submitted { outcome, .. } => outcome,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn unrequested_or_unreadable_data_is_never_used() {
    let root = |byte: &str| format!("0x{}", byte.repeat(32));
    let key = format!("0x{}", "a1".repeat(48));
    let signature = format!("0x{}", "05".repeat(96));
    let epoch = Epoch::new(4);
    let data: Value =
        serde_json::from_str(include_str!("../vectors/attestation_data.json")).unwrap();
    let vote = serde_json::from_value(data["data"].clone()).unwrap();
    let proposer = json!({ "data": [{ "pubkey": key, "validator_index": "7", "slot": "34" }] });
    let member = json!({
        "data": [{ "pubkey": key, "validator_index": "7", "validator_sync_committee_indices": ["3"] }],
    });
    let aggregate = json!({ "data": {
        "aggregation_bits": "0x07", "data": data["data"], "signature": signature, "committee_bits": "0x01",
    } });
    let contribution = json!({ "data": {
        "slot": "34", "beacon_block_root": root("33"), "subcommittee_index": "1", "aggregation_bits": "0x01",
        "signature": signature,
    } });
    let head = json!({ "data": { "root": root("33") }, "execution_optimistic": false });
    let payload = json!({ "data": {
        "beacon_block_root": root("33"), "slot": "34", "payload_present": true, "blob_data_available": true,
    } });
    let one = vec![ValidatorIndex::new(7)];
    let slot = Slot::new(34);
    let head_root = Root::new([0x33; 32]);

    // Route, request, correct response, and changes that make it wrong.
    let unreadable = [("", Value::Null), ("/data", json!("nonsense"))];
    for (path, query, right, wrong) in [
        (
            "/eth/v1/validator/duties/proposer/4",
            BeaconRequest::ProposerDuties { epoch },
            &proposer,
            &[("/data/0/slot", json!("40")), ("/data/0/slot", json!("-1"))][..],
        ),
        (
            "/eth/v1/validator/duties/ptc/4",
            BeaconRequest::PayloadDuties { epoch, validators: one.clone() },
            &proposer,
            &[("/data/0/slot", json!("31")), ("/data/0/validator_index", json!("12"))],
        ),
        (
            "/eth/v1/validator/duties/sync/4",
            BeaconRequest::SyncDuties { epoch, validators: one },
            &member,
            &[
                ("/data/0/validator_index", json!("12")),
                ("/data/0/validator_sync_committee_indices", json!(["x"])),
            ],
        ),
        (
            "/eth/v2/validator/aggregate_attestation",
            BeaconRequest::Aggregates {
                data: vote,
                committees: BTreeSet::from([CommitteeIndex::new(0)]),
            },
            &aggregate,
            &[
                ("/data/data/slot", json!("33")),
                ("/data/data/beacon_block_root", json!(root("99"))),
                ("/data/data/target/epoch", json!("5")),
                ("/data/committee_bits", json!("0x02")),
                ("/data/committee_bits", json!("0x03")),
                ("/data/signature", json!("0x05")),
            ],
        ),
        (
            "/eth/v1/validator/sync_committee_contribution",
            BeaconRequest::Contributions {
                slot,
                beacon_block_root: head_root,
                subcommittees: [1].into(),
            },
            &contribution,
            &[
                ("/data/slot", json!("35")),
                ("/data/beacon_block_root", json!(root("99"))),
                ("/data/subcommittee_index", json!("2")),
            ],
        ),
        (
            "/eth/v1/beacon/blocks/head/root",
            BeaconRequest::HeadRoot { slot },
            &head,
            &[("/data/root", json!("0x33")), ("/execution_optimistic", json!(true))],
        ),
        (
            "/eth/v1/validator/payload_attestation_data",
            BeaconRequest::PayloadStatus { slot },
            &payload,
            &[
                ("/data/slot", json!("33")),
                ("/data/slot", json!("35")),
                ("/data/beacon_block_root", json!("0x33")),
                ("/data/payload_present", json!("yes")),
            ],
        ),
    ] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        node.script(path, [respond(200, right)]);
        assert_eq!(answered(ask(&nodes, PLENTY_MS, query.clone()).await), Ok(()), "{path}");
        for (pointer, value) in wrong.iter().chain(&unreadable) {
            let mut body = right.clone();
            *body.pointer_mut(pointer).unwrap() = value.clone();
            node.script(path, [respond(200, &body)]);
            // A second attempt shows that the response wasn't used.
            let answer = node.until_attempt(path, 2, ask(&nodes, PLENTY_MS, query.clone())).await;
            assert_eq!(answer, None, "{path}, {pointer}: {value}");
        }
    }
}

/// A late node has no contribution before the first sync committee message of the slot.
#[tokio::test]
async fn missing_or_empty_contribution_is_requested_again() {
    let path = "/eth/v1/validator/sync_committee_contribution";
    let head = Root::new([0x33; 32]);
    let contribution = json!({ "data": {
        "slot": "34", "beacon_block_root": head, "subcommittee_index": "1", "aggregation_bits": "0x01",
        "signature": format!("0x{}", "05".repeat(96)),
    } });
    let missing =
        json!({ "code": 404, "message": "No sync committee contribution for slot=34, subnet=1" });
    let node = FakeNode::healthy().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    let mut empty = contribution.clone();
    empty["data"]["aggregation_bits"] = json!("0x00");
    node.script(path, [respond(404, &missing), respond(200, &empty), respond(200, &contribution)]);
    let query = BeaconRequest::Contributions {
        slot: Slot::new(34),
        beacon_block_root: head,
        subcommittees: [1].into(),
    };
    assert_eq!(answered(ask(&nodes, PLENTY_MS, query).await), Ok(()));
    assert_eq!(node.seen(path).len(), 3);
}

#[tokio::test]
async fn block_of_another_slot_or_fork_is_not_proposed() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let block = |slot: u64| {
        let header = BlockHeader {
            slot: Slot::new(slot),
            proposer_index: ValidatorIndex::new(7),
            parent_root: Root::new([1; 32]),
            state_root: Root::new([2; 32]),
            body_root: Root::new([0; 32]),
        };
        Proposal::minimal_bytes(&spec, &header, ExecutionAddress::new([7; 20]), false).to_vec()
    };
    let cut = |at: usize| Act::Ssz("fulu", block(34)[..at].to_vec());
    for (name, act, usable) in [
        ("as it should be", Act::Ssz("fulu", block(34)), true),
        ("the slot before", Act::Ssz("fulu", block(33)), false),
        ("the fork before", Act::Ssz("electra", block(34)), false),
        ("the fork after", Act::Ssz("gloas", block(34)), false),
        ("a later fork", Act::Ssz("heze", block(34)), false),
        ("an unknown fork", Act::Ssz("next", block(34)), false),
        ("no fork", Act::Say(200, "{}".into()), false),
        ("nothing", cut(0), false),
        ("cut in its offsets", cut(7), false),
        ("cut at its end", cut(block(34).len() - 1), false),
        ("all ones", Act::Ssz("fulu", vec![0xff; 5_000]), false),
        ("endless", Act::Endless, false),
        ("hangs", Act::Hang, false),
    ] {
        node.script("/eth/v3/validator/blocks/34", [act]);
        let randao_reveal = SignatureBytes::new([5; 96]).into();
        let query = BeaconRequest::Block {
            slot: Slot::new(34),
            randao_reveal,
            builders_until: None,
            builders: Vec::new(),
        };
        let budget_ms = if usable { PLENTY_MS } else { SOON_MS };
        assert_eq!(answered(ask(&nodes, budget_ms, query).await).is_ok(), usable, "{name}");
    }
}

/// 100 uses the payload that pays more, 0 excludes builders. Source: beacon-API, `produceBlockV3`.
// Shows: builder-failure
#[tokio::test]
async fn builders_are_asked_only_in_addition_to_an_own_block() {
    let until = UnixMillis::new(1_700_000_204_002);
    for (builder, builders_until, asked) in [
        (false, None, vec!["0"]),
        (false, Some(until), vec!["0"]),
        (true, None, vec!["0"]),
        (true, Some(until), vec!["0", "100"]),
    ] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        let nodes = nodes.with_proposals(Proposals { graffiti: None, builder });
        node.script(BLOCK_5, [Act::Hang]);
        let query = BeaconRequest::Block {
            slot: Slot::new(5),
            randao_reveal: SignatureBytes::new([5; 96]).into(),
            builders_until,
            builders: Vec::new(),
        };
        let _no_block = ask(&nodes, SOON_MS, query).await;
        let factor =
            |seen: &Seen| seen.query.split("builder_boost_factor=").nth(1).unwrap().to_owned();
        let factors: BTreeSet<String> = node.seen(BLOCK_5).iter().map(factor).collect();
        assert_eq!(
            factors,
            asked.iter().map(ToString::to_string).collect(),
            "{builder} {builders_until:?}"
        );
    }
}

#[tokio::test]
async fn graffiti_is_only_sent_if_the_owner_has_set_one() {
    for (text, expected) in [("", None), ("hi", Some(format!("0x6869{}", "00".repeat(30))))] {
        let node = FakeNode::healthy().await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        let nodes = nodes.with_proposals(Proposals::with_graffiti(text, false).unwrap());
        node.script(BLOCK_5, [Act::Hang]);
        let query = BeaconRequest::Block {
            slot: Slot::new(5),
            randao_reveal: SignatureBytes::new([5; 96]).into(),
            builders_until: None,
            builders: Vec::new(),
        };
        node.until_attempt(BLOCK_5, 1, ask(&nodes, PLENTY_MS, query)).await;
        let sent = node.seen(BLOCK_5).remove(0).query;
        let graffiti = sent.split('&').find_map(|parameter| parameter.strip_prefix("graffiti="));
        assert_eq!(graffiti, expected.as_deref());
    }
}

/// Returns the smallest possible block of slot 34.
fn min_block(spec: &ChainSpec) -> Proposal {
    let header = BlockHeader {
        slot: Slot::new(34),
        proposer_index: ValidatorIndex::new(7),
        parent_root: Root::new([1; 32]),
        state_root: Root::new([2; 32]),
        body_root: Root::new([0; 32]),
    };
    let bytes = Proposal::minimal_bytes(spec, &header, ExecutionAddress::new([7; 20]), false);
    Proposal::read(spec, ForkName::Fulu, false, bytes).unwrap()
}

#[tokio::test]
async fn block_is_accepted_if_a_node_imports_or_has_it() {
    for (name, status, words, taken) in [
        ("imported", 200, "", true),
        // Lighthouse, if another operator was faster.
        ("a duplicate", 202, r#"{"code":202,"message":"duplicate block","stacktraces":[]}"#, true),
        // Lodestar.
        ("known", 500, r#"{"code":500,"message":"BLOCK_ERROR_ALREADY_KNOWN"}"#, true),
        (
            "forwarded, but not imported",
            202,
            r#"{"code":202,"message":"invalid state root"}"#,
            false,
        ),
        ("without a reason", 202, "", false),
    ] {
        let node = FakeNode::healthy().await;
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        node.script("/eth/v2/beacon/blocks", [Act::Say(status, words.into())]);
        let finished =
            SignedDuty::Block(Arc::new(min_block(&spec)), SignatureBytes::new([5; 96]).into());
        let query = BeaconRequest::Submit {
            duty: Duty { slot: Slot::new(34), kind: DutyKind::Proposer },
            finished,
        };
        // A block that doesn't count as accepted is sent again.
        let request = ask(&nodes, PLENTY_MS, query);
        let outcome = node.until_attempt("/eth/v2/beacon/blocks", 2, request).await.map(answered);
        assert_eq!(outcome, if taken { Some(Ok(())) } else { None }, "{name}");
    }
}

/// Grandine responds with 202 and no reason, if another operator was faster. Its import may not
/// have ended.
#[tokio::test]
async fn node_is_asked_whether_it_has_a_block_that_it_did_not_import() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let block = min_block(&spec);
    let root = block.header.root();
    let header = json!({ "data": {
        "root": root, "canonical": true, "header": { "message": { "slot": "34", "parent_root": root } },
    } });
    node.script("/eth/v2/beacon/blocks", [Act::Say(202, String::new())]);
    node.script(
        &format!("/eth/v1/beacon/headers/{root}"),
        [respond(404, &json!({})), respond(200, &header)],
    );
    let finished = SignedDuty::Block(Arc::new(block), SignatureBytes::new([5; 96]).into());
    assert_eq!(submit(&nodes, DutyKind::Proposer, Slot::new(34), finished).await, Ok(()));
}

/// Teku responds with 202, because only the builder has the payload.
#[tokio::test]
async fn block_of_a_builder_is_accepted_before_its_import() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    node.script("/eth/v2/beacon/blinded_blocks", [Act::Say(202, String::new())]);
    let Proposal { header, fee_recipient, .. } = min_block(&spec);
    let bytes = Proposal::minimal_bytes(&spec, &header, fee_recipient, true);
    let block = Proposal::read(&spec, ForkName::Fulu, true, bytes).unwrap();
    let finished = SignedDuty::Block(Arc::new(block), SignatureBytes::new([5; 96]).into());
    assert_eq!(submit(&nodes, DutyKind::Proposer, Slot::new(34), finished).await, Ok(()));
}

/// Some nodes send the blobs of a block only while their client waits.
#[tokio::test]
async fn request_to_a_slow_node_stays_open_while_it_is_repeated() {
    let timeouts = Timeouts { submit: Duration::from_millis(50), ..Timeouts::default() };
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], timeouts).await;
    node.script("/eth/v2/beacon/blocks", [Act::OnceAskedAgain(200), Act::Hang]);
    let finished =
        SignedDuty::Block(Arc::new(min_block(&spec)), SignatureBytes::new([5; 96]).into());
    let query = BeaconRequest::Submit {
        duty: Duty { slot: Slot::new(34), kind: DutyKind::Proposer },
        finished,
    };
    assert_eq!(answered(ask(&nodes, 5_000, query).await), Ok(()));
}

/// Most nodes wait for their MEV relays, whatever the request says.
#[tokio::test]
async fn all_nodes_are_asked_for_an_own_block_while_builders_are() {
    let all = [FakeNode::healthy().await, FakeNode::healthy().await, FakeNode::healthy().await];
    all.iter().for_each(|node| node.script(BLOCK_5, [Act::Hang]));
    let urls: Vec<_> = all.iter().map(FakeNode::url).collect();
    let (nodes, _) = connected(&urls, Timeouts::default()).await;
    let nodes = nodes.with_proposals(Proposals { graffiti: None, builder: true });
    let query = BeaconRequest::Block {
        slot: Slot::new(5),
        randao_reveal: SignatureBytes::new([5; 96]).into(),
        builders_until: Some(UnixMillis::new(1_700_000_204_002)),
        builders: Vec::new(),
    };
    let _no_block = ask(&nodes, SOON_MS, query).await;
    for node in &all {
        let own =
            node.seen(BLOCK_5).iter().any(|seen| seen.query.ends_with("builder_boost_factor=0"));
        assert!(own, "{:?} has not been asked", node.url());
    }
}

/// A request that ends with the usual time limit would start over each time.
#[tokio::test]
async fn block_is_used_if_its_node_needs_longer_than_usual() {
    let timeouts = Timeouts { submit: Duration::from_millis(50), ..Timeouts::default() };
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], timeouts).await;
    let block = min_block(&spec).bytes.to_vec();
    node.script(
        "/eth/v3/validator/blocks/34",
        [Act::Late(Duration::from_millis(400), "fulu", block)],
    );
    let randao_reveal = SignatureBytes::new([5; 96]).into();
    let query = BeaconRequest::Block {
        slot: Slot::new(34),
        randao_reveal,
        builders_until: None,
        builders: Vec::new(),
    };
    assert_eq!(answered(ask(&nodes, 5_000, query).await), Ok(()));
}

#[tokio::test]
async fn hanging_node_does_not_keep_another_one_from_a_second_attempt() {
    let timeouts = Timeouts { submit: Duration::from_millis(50), ..Timeouts::default() };
    let first = FakeNode::healthy().await;
    let second = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[first.url(), second.url()], timeouts).await;
    let block = Act::Ssz("fulu", min_block(&spec).bytes.to_vec());
    first.script("/eth/v3/validator/blocks/34", [Act::Hang]);
    second.script("/eth/v3/validator/blocks/34", [Act::Say(503, String::new()), block]);
    let randao_reveal = SignatureBytes::new([5; 96]).into();
    let query = BeaconRequest::Block {
        slot: Slot::new(34),
        randao_reveal,
        builders_until: None,
        builders: Vec::new(),
    };
    assert_eq!(answered(ask(&nodes, 5_000, query).await), Ok(()));
}

pub(crate) fn read<T: DeserializeOwned>(value: &Value) -> T {
    serde_json::from_value(value.clone()).unwrap()
}

/// Returns the path of a recorded exchange and its query.
fn asked(exchange: &Value) -> (String, String) {
    let whole = exchange["path"].as_str().unwrap();
    let (path, query) = whole.split_once('?').unwrap_or((whole, ""));
    (path.to_owned(), query.to_owned())
}

async fn submit(
    nodes: &BeaconNodes,
    kind: DutyKind,
    slot: Slot,
    finished: SignedDuty,
) -> Result<(), BeaconFailure> {
    answered(
        ask(nodes, SOON_MS, BeaconRequest::Submit { duty: Duty { slot, kind }, finished }).await,
    )
}

/// The texts follow the beacon API: numbers are decimal text, and bytes are `0x` and hex.
#[tokio::test]
async fn submissions_have_the_form_of_the_beacon_api() {
    let node = FakeNode::healthy().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let slot = Slot::new(34);
    let bytes = |byte: &str, count: usize| format!("0x{}", byte.repeat(count));
    let root = bytes("33", 32);
    let proof = bytes("06", 96);
    let signature = bytes("05", 96);
    let answer: Value =
        serde_json::from_str(include_str!("../vectors/attestation_data.json")).unwrap();
    let votes = json!([
        { "slot": "34", "beacon_block_root": root, "validator_index": "7", "signature": signature },
    ]);
    let aggregates = json!([{ "signature": signature, "message": {
        "aggregator_index": "7", "selection_proof": proof, "aggregate": {
            "aggregation_bits": "0x07", "data": answer["data"], "signature": signature, "committee_bits": "0x01",
        },
    } }]);
    let contributions = json!([{ "signature": signature, "message": {
        "aggregator_index": "7", "selection_proof": proof, "contribution": {
            "slot": "34", "beacon_block_root": root, "subcommittee_index": "1", "aggregation_bits": "0x01",
            "signature": signature,
        },
    } }]);
    let statuses = json!([{ "validator_index": "7", "signature": signature, "data": {
        "beacon_block_root": root, "slot": "34", "payload_present": true, "blob_data_available": false,
    } }]);
    let sync_pool = "/eth/v1/beacon/pool/sync_committees";
    let with_proofs = "/eth/v2/validator/aggregate_and_proofs";
    for (kind, path, body, finished) in [
        (DutyKind::SyncMessage, sync_pool, &votes, SignedDuty::SyncMessages(read(&votes))),
        (DutyKind::Aggregator, with_proofs, &aggregates, SignedDuty::Aggregates(read(&aggregates))),
        (
            DutyKind::SyncContribution,
            "/eth/v1/validator/contribution_and_proofs",
            &contributions,
            SignedDuty::Contributions(read(&contributions)),
        ),
        (
            DutyKind::PayloadAttestation,
            "/eth/v1/beacon/pool/payload_attestations",
            &statuses,
            SignedDuty::PayloadAttestations(read(&statuses)),
        ),
    ] {
        node.script(path, [Act::Say(200, String::new())]);
        let query = BeaconRequest::Submit { duty: Duty { slot, kind }, finished };
        assert_eq!(answered(ask(&nodes, PLENTY_MS, query).await), Ok(()), "{path}");
        assert_eq!(node.seen(path)[0].body, *body, "{path}");
    }
    assert_eq!(node.seen(with_proofs)[0].headers["eth-consensus-version"], "fulu");

    let block = min_block(&spec);
    let signature = SignatureBytes::new([5; 96]);
    let signed = block.signed(&signature);
    node.script("/eth/v2/beacon/blocks", [Act::Say(200, String::new())]);
    let finished = SignedDuty::Block(Arc::new(block), signature.into());
    let query = BeaconRequest::Submit { duty: Duty { slot, kind: DutyKind::Proposer }, finished };
    assert_eq!(answered(ask(&nodes, PLENTY_MS, query).await), Ok(()));
    let sent = node.seen("/eth/v2/beacon/blocks").remove(0);
    assert!(sent.bytes == signed, "another block");
    assert_eq!(sent.headers["eth-consensus-version"], "fulu");
    assert_eq!(sent.headers["content-type"], "application/octet-stream");
}

#[tokio::test]
async fn subscriptions_and_queries_have_the_form_of_the_beacon_api() {
    let node = FakeNode::healthy().await;
    let client = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
    let duties: Value = serde_json::from_str(include_str!("../vectors/duties.json")).unwrap();
    let attester: AttesterDuty = read(&duties["data"][0]);
    let pubkey = attester.pubkey;
    let validator_index = attester.validator_index;
    let bodies = [
        (
            "/eth/v1/validator/beacon_committee_subscriptions",
            json!([{
                "validator_index": "7", "committee_index": "1", "committees_at_slot": "2", "slot": "34",
                "is_aggregator": true,
            }]),
        ),
        (
            "/eth/v1/validator/sync_committee_subscriptions",
            json!([{ "validator_index": "7", "sync_committee_indices": ["3", "130"], "until_epoch": "5" }]),
        ),
        (
            "/eth/v1/validator/prepare_beacon_proposer",
            json!([{ "validator_index": "7", "fee_recipient": format!("0x{}", "22".repeat(20)) }]),
        ),
    ];
    bodies.iter().for_each(|(path, _)| node.script(path, [Act::Say(200, String::new())]));
    client.subscribe_committees(&[(attester, true)]).await.unwrap();
    let member = SyncDuty { pubkey, validator_index, places: vec![3, 130] };
    client.subscribe_members(Epoch::new(5), &[member]).await.unwrap();
    client
        .prepare_proposers(&[(validator_index, ExecutionAddress::new([0x22; 20]))])
        .await
        .unwrap();
    for (path, body) in bodies {
        assert_eq!(node.seen(path)[0].body, body, "{path}");
    }

    // The node has neither, but it records the queries. The root of the data is computed in Python.
    let answer: Value =
        serde_json::from_str(include_str!("../vectors/attestation_data.json")).unwrap();
    let data = read(&answer["data"]);
    assert!(client.aggregate(&data, CommitteeIndex::new(1)).await.is_err());
    assert!(client.contribution(Slot::new(34), 1, Root::new([0x33; 32])).await.is_err());
    let data_root = "0xe3f358f2107cb10f6106d8a0b013ab013db57d3f23254094443b91b44da647d0";
    assert_eq!(
        node.seen("/eth/v2/validator/aggregate_attestation")[0].query,
        format!("attestation_data_root={data_root}&slot=34&committee_index=1")
    );
    assert_eq!(
        node.seen("/eth/v1/validator/sync_committee_contribution")[0].query,
        format!("slot=34&subcommittee_index=1&beacon_block_root=0x{}", "33".repeat(32))
    );
}

#[tokio::test]
async fn requests_fit_a_real_node_and_its_responses_are_read() {
    for (name, _) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        let epoch = Epoch::new(0);
        let slot = Slot::new(2);
        let exchange = |name: &str| json_file(&folder.join(format!("{name}.json.http.json")));

        let reply = ask(&nodes, PLENTY_MS, BeaconRequest::ProposerDuties { epoch }).await;
        let BeaconResponse::ProposerDuties { duties: Ok(duties), .. } = reply else {
            panic!("{reply:?}")
        };
        assert_eq!(duties.len(), 8, "one each slot");

        let validators = (0..4).map(ValidatorIndex::new).collect();
        let reply = ask(&nodes, PLENTY_MS, BeaconRequest::SyncDuties { epoch, validators }).await;
        let BeaconResponse::SyncDuties { duties: Ok(duties), .. } = reply else {
            panic!("{reply:?}")
        };
        assert_eq!(duties.len(), 4);
        let recorded = exchange("duties_sync");
        assert_eq!(node.seen(&asked(&recorded).0)[0].body, recorded["request_body"]);

        let reply = ask(&nodes, PLENTY_MS, BeaconRequest::ProposalBasis { slot }).await;
        let BeaconResponse::ProposalBasis { basis: Ok(basis), .. } = reply else {
            panic!("{reply:?}")
        };
        assert_eq!(
            json!(basis.dependent_root),
            json_file(&folder.join("duties_proposer_v2.json"))["dependent_root"]
        );

        let reply = ask(&nodes, PLENTY_MS, BeaconRequest::HeadRoot { slot }).await;
        let BeaconResponse::HeadRoot { root: Ok(head), .. } = reply else { panic!("{reply:?}") };
        assert_eq!(json!(head), json_file(&folder.join("block_root_head.json"))["data"]["root"]);

        let sent = json_file(&folder.join("by-fork/aggregate_attestation.json"));
        let aggregate: AggregatedAttestation = read(&sent["data"]);
        let committees = BTreeSet::from([CommitteeIndex::new(0)]);
        let query = BeaconRequest::Aggregates { data: aggregate.data, committees };
        let reply = ask(&nodes, PLENTY_MS, query).await;
        let BeaconResponse::Aggregates { aggregates: Ok(aggregates), .. } = reply else {
            panic!("{reply:?}")
        };
        assert_eq!(aggregates[&CommitteeIndex::new(0)], aggregate);
        let (path, query) = asked(&exchange("by-fork/aggregate_attestation"));
        assert_eq!(node.seen(&path)[0].query, query, "with the root of the attestation data");

        let query = BeaconRequest::Contributions {
            slot,
            beacon_block_root: head,
            subcommittees: [0].into(),
        };
        assert_eq!(answered(ask(&nodes, PLENTY_MS, query).await), Ok(()));
        let (path, query) = asked(&exchange("sync_committee_contribution"));
        assert_eq!(node.seen(&path)[0].query, query);
    }
}

#[tokio::test]
async fn submissions_are_equal_to_those_a_real_node_accepted() {
    for (name, fork) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        let slot = Slot::new(2);
        // Checks the last request to the route of a recorded one, and returns it.
        let sent = |name: &str| {
            let exchange = json_file(&folder.join(format!("{name}.json.http.json")));
            let seen = node.seen(&asked(&exchange).0).pop().unwrap();
            assert_eq!(seen.body, exchange["request_body"], "{name}");
            seen
        };
        let body = |name: &str| {
            json_file(&folder.join(format!("{name}.json.http.json")))["request_body"].clone()
        };

        let votes = SignedDuty::SyncMessages(read(&body("pool_sync_committees")));
        assert_eq!(submit(&nodes, DutyKind::SyncMessage, slot, votes).await, Ok(()));
        sent("pool_sync_committees");

        let aggregates = SignedDuty::Aggregates(read(&body("by-fork/aggregate_and_proofs")));
        assert_eq!(submit(&nodes, DutyKind::Aggregator, slot, aggregates).await, Ok(()));
        assert_eq!(
            sent("by-fork/aggregate_and_proofs").headers["eth-consensus-version"],
            fork.as_str()
        );

        // They were recorded a slot too late.
        let contributions = SignedDuty::Contributions(read(&body("contribution_and_proofs")));
        let refused =
            submit(&nodes, DutyKind::SyncContribution, slot, contributions).await.unwrap_err();
        assert!(refused.to_string().contains("NOT_CURRENT_SLOT"), "{refused}");
        sent("contribution_and_proofs");

        let client = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
        let attesters: Vec<AttesterDuty> =
            read(&json_file(&folder.join("duties_attester.json"))["data"]);
        client.subscribe_committees(&[(attesters[0], true)]).await.unwrap();
        sent("beacon_committee_subscriptions");
        let members: Vec<SyncDuty> = read(&json_file(&folder.join("duties_sync.json"))["data"]);
        client.subscribe_members(Epoch::new(1), &members).await.unwrap();
        sent("sync_committee_subscriptions");
        let paid = ExecutionAddress::new([0x22; 20]);
        let paid: Vec<_> = (0..4).map(|validator| (ValidatorIndex::new(validator), paid)).collect();
        client.prepare_proposers(&paid).await.unwrap();
        sent("prepare_beacon_proposer");
    }
}

#[tokio::test]
async fn block_of_a_real_node_returns_unchanged_with_its_signature() {
    for (name, fork) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        let folder = folder.join("by-fork");
        let made = std::fs::read(folder.join("produce_block_v3_ssz.ssz")).unwrap();
        node.script(BLOCK_5, [Act::Ssz(fork.as_str(), made.clone())]);
        let (path, recorded) =
            asked(&json_file(&folder.join("produce_block_v3_ssz.ssz.http.json")));
        assert_eq!(path, BLOCK_5);
        let reveal = recorded.strip_prefix("randao_reveal=").unwrap().split('&').next().unwrap();
        let slot = Slot::new(5);
        let randao_reveal = read(&json!(reveal));
        let query = BeaconRequest::Block {
            slot,
            randao_reveal,
            builders_until: None,
            builders: Vec::new(),
        };
        let BeaconResponse::Block { proposal: Ok(proposal), .. } =
            ask(&nodes, PLENTY_MS, query).await
        else {
            panic!("{name}")
        };
        assert_eq!(
            (proposal.fork, proposal.blinded, &proposal.bytes[..]),
            (fork, false, &made[..])
        );
        assert!(node.seen(BLOCK_5)[0].query.contains(reveal));

        let taken = std::fs::read(folder.join("publish_block_v2_request.ssz")).unwrap();
        let (proposal, signature) = Proposal::read_signed(&spec, fork, false, &taken).unwrap();
        let slot = proposal.header.slot;
        let finished = SignedDuty::Block(Arc::new(proposal), signature.into());
        assert_eq!(submit(&nodes, DutyKind::Proposer, slot, finished).await, Ok(()));
        let sent = node.seen("/eth/v2/beacon/blocks").remove(0);
        assert!(sent.bytes == taken, "{name}: another block");
        assert_eq!(sent.headers["eth-consensus-version"], fork.as_str());
        assert_eq!(sent.headers["content-type"], "application/octet-stream");
    }
}
