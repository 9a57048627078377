//! Every route against recorded responses of a real consensus client (Lodestar 1.44) in Electra and
//! Fulu.
//!
//! Recordings of routes that Hearth does not use are skipped: `config/deposit_contract`, and the
//! fork, finality checkpoints and sync committees of states.

use std::collections::BTreeMap;
use std::path::Path;

use crate::support::{Act, FakeNode, ask, connected, first_events, recorded, respond, submission};
use hearth_beacon::{
    BeaconError, BeaconNode, BeaconNodes, BlockId, ChainEvent, CommitteePositions, EntryFailure,
    Problem, Timeouts,
};
use hearth_duties::{BeaconFailure, BeaconRequest, BeaconResponse};
use hearth_types::{
    CommitteeIndex, Duty, Epoch, ForkName, Proposal, SingleAttestation, Slot, ValidatorIndex,
};
use serde_json::{Value, json};

const PLENTY_MS: u64 = 60_000;

pub(crate) const FORKS: [(&str, ForkName); 2] =
    [("electra", ForkName::Electra), ("fulu", ForkName::Fulu)];

pub(crate) fn json_file(path: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

/// Creates a node that repeats the successful responses of a folder.
pub(crate) async fn replay(folder: &Path) -> FakeNode {
    let mut routes = BTreeMap::new();
    for folder in [folder.to_owned(), folder.join("by-fork")] {
        for entry in std::fs::read_dir(folder).unwrap() {
            let file = entry.unwrap().path();
            let name = file.file_name().unwrap().to_str().unwrap().to_owned();
            let Some(body) = name.strip_suffix(".http.json") else { continue };
            if name.starts_with("error_") || !body.ends_with(".json") {
                continue;
            }
            let exchange = json_file(&file);
            let path = exchange["path"].as_str().unwrap().split('?').next().unwrap().to_owned();
            let status = u16::try_from(exchange["status"].as_u64().unwrap()).unwrap();
            let body = std::fs::read_to_string(file.with_file_name(body)).unwrap();
            routes.insert(path, Act::Say(status, body));
        }
    }
    FakeNode::with_routes(routes).await
}

#[tokio::test]
async fn chain_of_a_real_node_is_read() {
    for (name, fork) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        let chain = json_file(&folder.join("chain.json"));
        assert_eq!(spec.slot_ms(), chain["slotMs"].as_u64().unwrap());
        assert_eq!(spec.genesis_time.get(), chain["genesisTime"].as_u64().unwrap() * 1_000);
        assert_eq!(
            spec.genesis_validators_root.to_string(),
            chain["genesisValidatorsRoot"].as_str().unwrap()
        );
        assert_eq!(spec.slots_per_epoch(), 8);
        assert_eq!(spec.forks.at(Epoch::new(0)).unwrap().name, fork);
        assert_eq!(
            spec.forks.horizon(),
            Epoch::FAR_FUTURE,
            "gloas and heze are known by name only, and far away"
        );
        let status = nodes.status().borrow()[0].clone();
        assert!(status.usable());
        assert_eq!(status.version.as_deref(), Some("Lodestar/hearth-devnet"));
    }
}

#[tokio::test]
async fn duties_of_a_real_node_are_read() {
    for (name, fork) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;

        let keys = json_file(&folder.join("state_validators_post.json.http.json"));
        let pubkeys = serde_json::from_value(keys["request_body"]["ids"].clone()).unwrap();
        let reply = ask(&nodes, PLENTY_MS, BeaconRequest::Validators { pubkeys }).await;
        let BeaconResponse::Validators(Ok(records)) = reply else { panic!("{reply:?}") };
        assert!(records.iter().all(|record| record.active && !record.slashed));
        assert_eq!(records.iter().map(|r| r.index.get()).collect::<Vec<_>>(), [0, 1, 2, 3]);

        let validators: Vec<_> = (0..4).map(ValidatorIndex::new).collect();
        let query = BeaconRequest::AttesterDuties { epoch: Epoch::new(0), validators };
        let reply = ask(&nodes, PLENTY_MS, query).await;
        let BeaconResponse::AttesterDuties { duties: Ok(duties), .. } = reply else {
            panic!("{reply:?}")
        };
        assert!(duties.iter().zip(&records).all(|(duty, record)| duty.pubkey == record.pubkey));
        let recorded = json_file(&folder.join("duties_attester.json.http.json"));
        assert_eq!(
            node.seen("/eth/v1/validator/duties/attester/0")[0].body,
            recorded["request_body"]
        );

        let slot = Slot::new(2);
        let reply = ask(&nodes, PLENTY_MS, BeaconRequest::AttestationData { slot }).await;
        let BeaconResponse::AttestationData { data: Ok(data), .. } = reply else {
            panic!("{reply:?}")
        };
        assert_eq!(data.slot, slot);

        let accepted = json_file(&folder.join("by-fork/pool_attestations.json.http.json"));
        let attestations: Vec<SingleAttestation> =
            serde_json::from_value(accepted["request_body"].clone()).unwrap();
        assert_eq!(attestations[0].data, data);
        let query = submission(slot, attestations);
        let reply = ask(&nodes, PLENTY_MS, query).await;
        assert_eq!(
            reply,
            BeaconResponse::Submitted {
                duty: Duty::attester(slot),
                validators: 1,
                outcome: Ok(())
            }
        );
        let sent = node.seen("/eth/v2/beacon/pool/attestations").remove(0);
        assert_eq!(
            sent.body, accepted["request_body"],
            "byte for byte what the real node accepted"
        );
        assert_eq!(sent.headers["eth-consensus-version"], fork.as_str());
    }
}

#[tokio::test]
async fn blocks_of_a_real_node_are_read() {
    for (name, _) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let asked = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
        let header = asked.header(BlockId::Slot(Slot::new(5))).await.unwrap().unwrap();
        assert!(header.canonical);

        let block = std::fs::read_to_string(folder.join("by-fork/block_v2.json")).unwrap();
        node.script("/eth/v2/beacon/blocks/finalized", [Act::Say(200, block)]);
        let block = asked.block(BlockId::Finalized).await.unwrap().unwrap();
        assert_eq!((block.slot.get(), block.attestations.len()), (2, 0));

        let made = json_file(&folder.join("by-fork/produce_block_v3_json.json"));
        let body = json!({ "data": { "message": made["data"]["block"] } });
        node.script("/eth/v2/beacon/blocks/5", [respond(200, &body)]);
        let block = asked.block(BlockId::Slot(Slot::new(5))).await.unwrap().unwrap();
        assert_eq!(block.parent_root, header.parent_root);
        assert_eq!(block.attestations[0].data.slot, Slot::new(4));

        // The recorded committees cover a whole epoch. A node returns those of one slot if only one
        // was requested.
        let mut body = json_file(&folder.join("state_committees.json"));
        let path = "/eth/v1/beacon/states/33/committees";
        node.script(path, [respond(200, &body)]);
        assert!(asked.committees(Slot::new(33)).await.is_err());
        body["data"].as_array_mut().unwrap().retain(|committee| committee["slot"] == "33");
        node.script(path, [respond(200, &body)]);
        let mut committees = asked.committees(Slot::new(33)).await.unwrap();
        assert_eq!((committees.len(), committees[0].index), (1, CommitteeIndex::new(0)));

        // Both bits of the recorded aggregate are set, so the order in that committee of two does
        // not matter.
        committees[0].slot = Slot::new(4);
        assert_eq!(
            block.attestations[0]
                .attesters(&CommitteePositions::find_in_committees(&committees, |_| true))
                .unwrap(),
            committees[0].validators
        );
    }
}

#[tokio::test]
async fn head_and_finalized_block_of_a_real_node_are_read() {
    for (name, fork) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        for (id, file) in
            [(BlockId::Head, "header_head.json"), (BlockId::Finalized, "header_finalized.json")]
        {
            let header = nodes.header(id).await.unwrap().unwrap();
            assert_eq!(
                json!(header.root),
                json_file(&folder.join(file))["data"]["root"],
                "{name} {id}"
            );
        }

        // The same block in SSZ, in the form of a submission: with proofs and blobs, which are
        // empty here.
        let block = std::fs::read(folder.join("by-fork/block_v2_ssz.ssz")).unwrap();
        let end = 12 + u32::try_from(block.len()).unwrap();
        let offsets = [12, end, end].map(u32::to_le_bytes).concat();
        let whole = [offsets, block].concat();
        let (block, signature) = Proposal::read_signed(&spec, fork, false, &whole).unwrap();
        let told = json_file(&folder.join("header_finalized.json"));
        assert_eq!(json!(block.header.root()), told["data"]["root"], "{name}");
        assert_eq!(json!(signature), told["data"]["header"]["signature"], "{name}");
        assert!(block.signed(&signature) == whole, "{name}: other bytes");
    }
}

#[tokio::test]
async fn events_of_a_real_node_are_read() {
    for (name, _) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        expect_every_block_event(&node, &nodes, &folder).await;
    }
}

/// Repeats the recorded events to `nodes`, which know only `node`.
pub(crate) async fn expect_every_block_event(node: &FakeNode, nodes: &BeaconNodes, folder: &Path) {
    let stream = std::fs::read_to_string(folder.join("events_stream.txt")).unwrap();
    let topic = |topic: &str| {
        let event = format!("event: {topic}\n");
        stream.split_inclusive("\n\n").filter(|all| all.starts_with(&event)).collect::<Vec<_>>()
    };
    // Every topic was recorded, but a node sends only the requested ones.
    node.script("/eth/v1/events", [Act::Say(200, topic("head").concat())]);
    let came = |event: &&str| {
        let data: Value = serde_json::from_str(event.split_once("data: ").unwrap().1).unwrap();
        let (slot, root) =
            serde_json::from_value(serde_json::json!([data["slot"], data["block"]])).unwrap();
        [ChainEvent::Head(slot, root), ChainEvent::BlockCame(slot)]
    };
    let blocks: Vec<_> = topic("block").iter().flat_map(came).collect();
    assert_eq!(blocks.len(), 10);
    assert_eq!(first_events(nodes, 10).await, blocks, "{}", folder.display());
    assert_eq!(node.seen("/eth/v1/events")[0].query, "topics=head_v2,head,chain_reorg");
}

#[tokio::test]
async fn rejections_of_a_real_node_are_read() {
    for (name, fork) in FORKS {
        let Some(folder) = recorded(name) else { continue };
        let node = replay(&folder).await;
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        let asked = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
        let repeat = |path: &str, file: &str| {
            let status =
                json_file(&folder.join(format!("{file}.http.json")))["status"].as_u64().unwrap();
            let body = json_file(&folder.join(file));
            node.script(path, [respond(u16::try_from(status).unwrap(), &body)]);
        };
        let problem = |error: BeaconError| error.problem;

        repeat("/eth/v1/validator/attestation_data", "error_attestation_data_future.json");
        let refused = problem(asked.attestation_data(&spec, Slot::new(999_999)).await.unwrap_err());
        assert!(
            matches!(&refused, Problem::Status { status: 500, message, .. } if message.contains("in the future"))
        );

        repeat("/eth/v1/validator/duties/attester/99999", "error_duties_far_future.json");
        let far = problem(asked.attester_duties(&spec, Epoch::new(99_999), &[]).await.unwrap_err());
        assert!(matches!(far, Problem::Status { status: 400, .. }) && !far.is_outage());

        repeat("/eth/v1/beacon/states/head/validators", "error_bad_validator_id.json");
        let bad = problem(
            asked.validators(&[hearth_types::ValidatorPubkey::new([0; 48])]).await.unwrap_err(),
        );
        assert!(matches!(bad, Problem::Status { status: 500, .. }) && !bad.is_outage());

        repeat("/eth/v2/beacon/blocks/123456789", "error_block_not_found.json");
        assert_eq!(asked.block(BlockId::Slot(Slot::new(123_456_789))).await.unwrap(), None);

        repeat("/eth/v2/beacon/pool/attestations", "by-fork/error_attestation_bad_signature.json");
        let exchange =
            json_file(&folder.join("by-fork/error_attestation_bad_signature.json.http.json"));
        let attestations: Vec<SingleAttestation> =
            serde_json::from_value(exchange["request_body"].clone()).unwrap();
        let signed = Vec::from_iter(attestations.iter().copied().map(Into::into));
        let rejected = asked.submit_attestations(fork, &signed).await.unwrap();
        assert_eq!((rejected[0].index, rejected.len()), (0, 1));
        assert_eq!(rejected[0].message, "ATTESTATION_ERROR_INVALID_SIGNATURE");
        let query = submission(Slot::new(2), attestations);
        let request = ask(&nodes, PLENTY_MS, query);
        let response = node.outcome_of("/eth/v2/beacon/pool/attestations", request).await;
        let BeaconResponse::Submitted { outcome, .. } = response else { panic!() };
        assert!(
            matches!(outcome, Err(BeaconFailure::Refused(words)) if words.contains("INVALID_SIGNATURE"))
        );

        repeat(
            "/eth/v2/beacon/pool/attestations",
            "by-fork/error_attestation_missing_version_header.json",
        );
        let refused = problem(asked.submit_attestations(fork, &[]).await.unwrap_err());
        let none: Vec<EntryFailure> = vec![];
        assert!(
            matches!(refused, Problem::Status { status: 400, failures, .. } if failures == none)
        );
    }
}
