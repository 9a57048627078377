//! Requests from Gloas on. Wrong data of a hostile node is rejected, and recorded responses of a
//! real node are read.
//!
//! The recording (Lodestar 1.44) is of a draft. Blocks to propose and their envelopes were recorded
//! in JSON, but Hearth requests SSZ. A block that was recorded in SSZ replaces them.

use std::collections::BTreeSet;
use std::sync::Arc;

use hearth_beacon::{BeaconNode, BeaconNodes, BlockId, BlockPayload, Problem, Timeouts};
use hearth_crypto::{PublicKey, Signature};
use hearth_duties::{
    Announcement, BeaconFailure, BeaconRequest, BeaconResponse, RequestWithDeadline, SignedDuty,
};
use hearth_types::{
    ChainSpec, CommitteeIndex, Duty, DutyKind, Epoch, ExecutionAddress, ForkName,
    NonSlashableMessage, PayloadAttestationMessage, Proposal, ProposerPreferences, Root, Shape,
    SignatureBytes, SignedObject, SigningRoot, Slot, ValidatorIndex, ValidatorPubkey,
};
use serde_json::{Value, json};

use crate::recorded::{expect_every_block_event, json_file, replay};
use crate::service::{answered, read};
use crate::support::{Act, FakeNode, ask, connected, recorded, respond};

const SOON_MS: u64 = 500;
const PLENTY_MS: u64 = 60_000;
const SPEC: &str = "/eth/v1/config/spec";
const SCHEDULE: &str = "/eth/v1/config/fork_schedule";

fn missing() -> Act {
    respond(404, &json!({ "code": 404, "message": "not found" }))
}

/// Returns an object of Gloas, or a root, as another implementation encodes it.
fn gloas_vector(name: &str) -> Vec<u8> {
    let all: Value =
        serde_json::from_str(include_str!("../../../../core/types/tests/vectors/gloas.json"))
            .unwrap();
    hex::decode(&all[name].as_str().unwrap()[2..]).unwrap()
}

/// Creates a healthy node whose chain is in Gloas from epoch 9 on.
async fn node_of_gloas() -> FakeNode {
    let node = FakeNode::healthy().await;
    node.script(SCHEDULE, [missing()]);
    node.change(SPEC, |body| {
        for (key, value) in [
            ("GLOAS_FORK_EPOCH", "9"),
            ("MAX_COMMITTEES_PER_SLOT", "4"),
            ("SYNC_COMMITTEE_SIZE", "32"),
            ("PTC_SIZE", "16"),
            ("MAX_WITHDRAWALS_PER_PAYLOAD", "4"),
        ] {
            body["data"][key] = json!(value);
        }
    });
    node
}

/// Returns a block of slot 77, as another implementation encodes it.
fn block_of_gloas() -> Vec<u8> {
    let contents = gloas_vector("contents");
    let part = |at: usize| u32::from_le_bytes(contents[at..at + 4].try_into().unwrap()) as usize;
    contents[part(0)..part(4)].to_vec()
}

/// The same with a bid of builder 0.
fn block_of_builder() -> Vec<u8> {
    let mut block = block_of_gloas();
    let own = block
        .windows(16)
        .position(|bytes| bytes == [[0xff; 8], 77_u64.to_le_bytes()].concat())
        .unwrap();
    block[own..own + 8].fill(0);
    block
}

/// Requests the block of slot 77.
async fn block(nodes: &BeaconNodes, budget_ms: u64) -> Result<Arc<Proposal>, BeaconFailure> {
    let slot = Slot::new(77);
    let randao_reveal = SignatureBytes::new([5; 96]).into();
    let query =
        BeaconRequest::Block { slot, randao_reveal, builders_until: None, builders: Vec::new() };
    match ask(nodes, budget_ms, query).await {
        BeaconResponse::Block { proposal, .. } => proposal,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn block_request_supports_earlier_drafts() {
    let asked = |method: &str| format!("{method} /eth/v4/validator/blocks/77");
    for (name, of_today, methods) in [
        ("today", Some(Act::WithPayload(gloas_vector("contents"))), &["POST"][..]),
        ("another method", None, &["POST", "GET"]),
        ("no such route for it", Some(missing()), &["POST", "GET"]),
    ] {
        let node = node_of_gloas().await;
        node.script(&asked("GET"), [Act::WithPayload(gloas_vector("contents"))]);
        of_today.into_iter().for_each(|act| node.script(&asked("POST"), [act]));
        let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
        assert!(block(&nodes, PLENTY_MS).await.unwrap().payload.is_some(), "{name}");
        let seen = node.seen("/eth/v4/validator/blocks/77");
        assert_eq!(
            seen.iter().map(|seen| seen.method.as_str()).collect::<Vec<_>>(),
            methods,
            "{name}"
        );
        // Source: beacon API, `BuilderConfig`.
        let wanted = json!({ "min_bid": "0", "builder_boost_factor": "0", "builders": [] });
        assert_eq!(
            (&seen[0].body, &seen[0].headers["eth-consensus-version"]),
            (&wanted, &"gloas".parse().unwrap())
        );
        assert!(seen.iter().all(|seen| seen.query.contains("include_payload=true")), "{name}");
        assert!(seen.iter().all(|seen| !seen.query.contains("graffiti")), "{name}");
        let factor = seen.get(1).map(|seen| seen.query.contains("builder_boost_factor=0"));
        assert!(factor.unwrap_or(true), "{name}");
    }
}

#[tokio::test]
async fn builders_are_named_only_in_the_request_that_the_own_block_does_not_wait_for() {
    let Some(all) = hearth_testkit::vector("gloas/objects.json") else { return };
    let requests = serde_json::from_slice::<Value>(&all).unwrap()["requests"].take();
    let builders: Vec<hearth_types::BuilderPreferences> =
        read(&requests["builder_preferences"]["json"]);
    let node = node_of_gloas().await;
    let blocks = "/eth/v4/validator/blocks/77";
    node.script(blocks, [Act::Hang, Act::WithPayload(gloas_vector("contents"))]);
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let nodes = nodes.with_proposals(hearth_beacon::Proposals { graffiti: None, builder: true });
    let slot = Slot::new(77);
    let randao_reveal = SignatureBytes::new([5; 96]).into();
    let now = spec.slot_start(slot);
    let answer = |query| {
        nodes.answer(RequestWithDeadline { query, until: now.saturating_add(PLENTY_MS) }, now)
    };

    let announced = answer(BeaconRequest::Announce(Announcement::Builders(builders.clone()))).await;
    assert_eq!(announced, BeaconResponse::Announced(Ok(())), "the node may lack the route");
    assert_eq!(
        node.seen("/eth/v1/validator/builder_preferences")[0].body,
        requests["builder_preferences"]["json"]
    );

    let builders_until = Some(now.saturating_add(2 * SOON_MS));
    let made = answer(BeaconRequest::Block { slot, randao_reveal, builders_until, builders }).await;
    assert!(
        matches!(&made, BeaconResponse::Block { proposal: Ok(own), .. } if own.payload.is_some()),
        "{made:?}"
    );
    let mut expected = requests["builder_config"]["json"].clone();
    expected["builders"][0]["min_bid"] = json!("0");
    let bodies: Vec<Value> = node.seen(blocks).into_iter().map(|seen| seen.body).collect();
    assert_eq!(
        bodies,
        [expected, json!({ "min_bid": "0", "builder_boost_factor": "0", "builders": [] })]
    );
}

const PREFERENCES: &str = "/eth/v1/validator/proposer_preferences";

fn preferences() -> SignedObject<ProposerPreferences> {
    let message = ProposerPreferences {
        dependent_root: Root::new([1; 32]),
        proposal_slot: Slot::new(77),
        validator_index: ValidatorIndex::new(0),
        fee_recipient: ExecutionAddress::new([9; 20]),
        target_gas_limit: 60_000_000,
    };
    SignedObject { message, signature: SignatureBytes::new([5; 96]) }
}

#[tokio::test]
async fn preferences_are_repeated_even_after_a_node_has_accepted_them() {
    let node = node_of_gloas().await;
    node.script(PREFERENCES, [Act::Say(200, String::new())]);
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;

    ask(&nodes, 100, BeaconRequest::Announce(Announcement::Preferences(preferences().into())))
        .await;
    nodes.finish().await;
    assert_eq!(node.seen(PREFERENCES).len(), 3);
}

#[tokio::test]
async fn preferences_that_a_node_has_from_gossip_count_as_accepted() {
    let node = node_of_gloas().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;
    for (message, is_accepted) in
        [("PREFERENCES_ALREADY_KNOWN", true), ("invalid signature", false)]
    {
        for failures in [json!([]), json!([{ "index": 0, "message": message }])] {
            let body = json!({ "code": 400, "message": message, "failures": failures });
            node.script(PREFERENCES, [respond(400, &body)]);

            let duty = Duty { slot: Slot::new(77), kind: DutyKind::ProposerPreferences };
            let query = BeaconRequest::Submit {
                duty,
                finished: SignedDuty::Preferences(preferences().into()),
            };
            let response = node.outcome_of(PREFERENCES, ask(&nodes, PLENTY_MS, query)).await;
            assert_eq!(answered(response).is_ok(), is_accepted, "{body}");
        }
    }
}

#[tokio::test]
async fn fee_recipient_of_a_published_payload_is_read_from_ssz() {
    let node = node_of_gloas().await;
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    let signed = gloas_vector("signed_envelope");
    let envelope =
        Shape::signed_envelope(ForkName::Gloas).part(&spec.preset, &signed, "message").unwrap();
    let hash = envelope.part(&spec.preset, "payload").unwrap().part(&spec.preset, "block_hash");
    let hash = Root::new(hash.unwrap().array().unwrap());

    for (act, asked, expected) in [
        (Act::Ssz("gloas", signed.clone()), hash, Some(ExecutionAddress::new([9; 20]))),
        (Act::Ssz("gloas", signed.clone()), Root::new([0xee; 32]), None),
        (missing(), hash, None),
    ] {
        node.script("/eth/v1/beacon/execution_payload_envelopes/77", [act]);
        let payload = nodes.published_payload(Slot::new(77), asked).await;
        assert_eq!(payload.ok().map(|payload| payload.fee_recipient), expected);
    }
}

#[tokio::test]
async fn recorded_bid_and_envelope_show_who_built_the_payload_and_whom_it_pays() {
    let Some((folder, node, nodes, _)) = replay_gloas().await else { return };
    let published = |name: &str| {
        let data = &json_file(&folder.join(name))["request_body"];
        respond(200, &json!({ "version": "gloas", "data": data }))
    };
    node.script("/eth/v2/beacon/blocks/head", [published("POST_eth_v2_beacon_blocks.json")]);
    let asked = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
    let block = asked.block(BlockId::Head).await.unwrap().unwrap();
    let Some(BlockPayload::Bid(bid)) = block.payload else { panic!("no bid in {block:?}") };
    assert!(!bid.is_from_builder());

    let path = format!("/eth/v1/beacon/execution_payload_envelopes/{}", block.slot);
    node.script(&path, [published("POST_eth_v1_beacon_execution_payload_envelopes.json")]);
    let payload = nodes.published_payload(block.slot, bid.block_hash).await.unwrap();
    assert_eq!(payload.fee_recipient, ExecutionAddress::new([0x11; 20]));
}

#[tokio::test]
async fn slot_without_a_block_is_told_from_a_missing_route() {
    let node = node_of_gloas().await;
    let asked = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
    assert!(asked.payload_status(Slot::new(77)).await.is_err());
    let no_block =
        respond(404, &json!({ "code": 404, "message": "No canonical block found at slot=77" }));
    node.script("/eth/v1/validator/payload_attestation_data", [no_block]);
    assert_eq!(asked.payload_status(Slot::new(77)).await, Ok(None));
}

#[tokio::test]
async fn builder_url_returns_only_to_its_node_with_its_block() {
    const BUILDER: &str = "https://builder.example";
    let node = node_of_gloas().await;
    let other = node_of_gloas().await;
    node.script("/eth/v4/validator/blocks/77", [Act::WithBid(BUILDER, block_of_builder())]);
    let (nodes, _) = connected(&[node.url(), other.url()], Timeouts::default()).await;
    let bid = block(&nodes, PLENTY_MS).await.unwrap();
    let mut another = Proposal::clone(&bid);
    another.header.state_root = Root::new([1; 32]);

    let slot = Slot::new(77);
    for (name, proposal, expected) in
        [("the block", bid, Some(BUILDER)), ("another", Arc::new(another), None)]
    {
        for node in [&node, &other] {
            node.script("/eth/v2/beacon/blocks", [Act::Say(200, String::new())]);
        }
        let finished = SignedDuty::Block(proposal, SignatureBytes::new([5; 96]).into());
        let query =
            BeaconRequest::Submit { duty: Duty { slot, kind: DutyKind::Proposer }, finished };
        assert_eq!(answered(ask(&nodes, PLENTY_MS, query).await), Ok(()), "{name}");
        nodes.finish().await;
        let builder = |node: &FakeNode| {
            let sent = node.seen("/eth/v2/beacon/blocks").pop().unwrap();
            sent.headers.get("eth-builder-url").map(|url| url.to_str().unwrap().to_owned())
        };
        assert_eq!((builder(&node).as_deref(), builder(&other)), (expected, None), "{name}");
    }
}

#[tokio::test]
async fn block_is_proposed_only_with_its_own_payload() {
    let node = node_of_gloas().await;
    let (nodes, _) = connected(&[node.url()], Timeouts::default()).await;

    let contents = gloas_vector("contents");
    let part = |at: usize| u32::from_le_bytes(contents[at..at + 4].try_into().unwrap()) as usize;
    let block_alone = &contents[part(0)..part(4)];
    let envelope = &contents[part(4)..part(8)];
    let root = Root::new(gloas_vector("block_root").try_into().unwrap());
    let mut other_slot = block_alone.to_vec();
    other_slot[0] += 1;
    let mut other_envelope = envelope.to_vec();
    let named = envelope.windows(32).position(|bytes| bytes == root.as_bytes()).unwrap();
    other_envelope[named] ^= 1;
    let ssz = |bytes: &[u8]| Act::Ssz("gloas", bytes.to_vec());
    let cut = |bytes: &[u8]| ssz(&bytes[..bytes.len() - 1]);

    let busy = || respond(503, &json!({ "code": 503, "message": "busy" }));
    node.script(
        &format!("/eth/v1/validator/execution_payload_envelopes/77/{root}"),
        [busy(), ssz(envelope)],
    );
    node.script("/eth/v4/validator/blocks/77", [ssz(block_alone)]);
    let proposal = block(&nodes, PLENTY_MS).await.unwrap();
    assert!(proposal.payload.is_some(), "a busy node still returns the payload");

    // Responses to the requests for the block and the envelope, and whether the proposal has a
    // payload. `None`: no proposal.
    for (name, made, kept, expected) in [
        ("both at once", Act::WithPayload(contents.clone()), missing(), Some(true)),
        ("one after the other", ssz(block_alone), ssz(envelope), Some(true)),
        ("the node has lost the payload", ssz(block_alone), missing(), Some(false)),
        ("a builder has the payload", ssz(&block_of_builder()), Act::Hang, Some(false)),
        ("of another slot", ssz(&other_slot), missing(), None),
        ("the payload of another block", ssz(block_alone), ssz(&other_envelope), None),
        ("half an envelope", ssz(block_alone), cut(envelope), None),
        ("an endless envelope", ssz(block_alone), Act::Endless, None),
        ("an envelope that never comes", ssz(block_alone), Act::Hang, None),
        ("a payload is promised", Act::WithPayload(block_alone.to_vec()), ssz(envelope), None),
        ("a payload is concealed", ssz(&contents), missing(), None),
        ("half a block", cut(&block_alone[..400]), missing(), None),
        ("nothing", ssz(&[]), missing(), None),
        ("an endless block", Act::Endless, missing(), None),
    ] {
        node.script("/eth/v4/validator/blocks/77", [made]);
        node.script(&format!("/eth/v1/validator/execution_payload_envelopes/77/{root}"), [kept]);
        let budget_ms = if expected.is_some() { PLENTY_MS } else { SOON_MS };
        let proposal = block(&nodes, budget_ms).await;
        assert_eq!(proposal.map(|proposal| proposal.payload.is_some()).ok(), expected, "{name}");
    }
}

#[tokio::test]
async fn refused_payload_is_sent_again() {
    const ENVELOPES: &str = "/eth/v1/beacon/execution_payload_envelopes";
    let refused = |status, message: &str| respond(status, &json!({ "message": message }));
    let accepted = || Act::Say(200, String::new());
    let duplicate = || refused(400, "Already received execution payload envelope");

    let check = async |name: &str, acts: Vec<Act>, is_accepted: bool| {
        let node = node_of_gloas().await;
        let hangs = matches!(acts[0], Act::Hang);
        node.script(ENVELOPES, acts);
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        let block = Proposal::read(&spec, ForkName::Gloas, false, gloas_vector("contents").into());
        let block = Arc::new(block.unwrap());
        let slot = block.header.slot;
        let root = block.header.root();
        let message = json!({ "slot": slot, "parent_root": block.header.parent_root });
        let header = json!({ "root": root, "canonical": true, "header": { "message": message } });
        node.script(
            &format!("/eth/v1/beacon/headers/{root}"),
            [respond(200, &json!({ "data": header }))],
        );

        let finished = SignedDuty::Payload(block, SignatureBytes::new([5; 96]).into());
        let query =
            BeaconRequest::Submit { duty: Duty { slot, kind: DutyKind::Payload }, finished };
        let now = spec.slot_start(slot);
        let until = now.saturating_add(PLENTY_MS);
        let mut request = Box::pin(nodes.answer(RequestWithDeadline { query, until }, now));
        if hangs {
            // Skips to the attempt's timeout.
            assert_eq!(node.until_attempt(ENVELOPES, 1, &mut request).await, None);
            tokio::time::pause();
            tokio::time::advance(std::time::Duration::from_millis(spec.slot_ms())).await;
            tokio::time::resume();
        }
        let response = node.outcome_of(ENVELOPES, request).await;
        assert_eq!(answered(response).is_ok(), is_accepted, "{name}");
        node.seen(ENVELOPES).len()
    };

    let attempts = [
        check("known from another operator", vec![duplicate()], true).await,
        check("status 202", vec![Act::Say(202, String::new()), accepted()], true).await,
        check("status 400", vec![refused(400, "no"), accepted()], true).await,
        check("status 500", vec![refused(500, "no"), accepted()], true).await,
        check("response lost", vec![Act::BreakOff, duplicate()], true).await,
        check("only ever 202", vec![Act::Say(202, String::new())], false).await,
        check("queued without its blobs", vec![refused(400, "no"), duplicate()], false).await,
        check("timed out, so maybe queued", vec![Act::Hang, duplicate()], false).await,
    ];
    assert!(matches!(attempts, [1, 2, 2, 2, 2, 3..=8, 3..=8, 3..=8]), "{attempts:?}");
}

#[tokio::test]
async fn payload_requests_support_earlier_drafts() {
    let node = node_of_gloas().await;
    let asked = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
    let (_, spec) = connected(&[node.url()], Timeouts::default()).await;
    let slot = Slot::new(77);
    let root = Root::new([3; 32]);
    let status = json!({ "data": {
        "beacon_block_root": root, "slot": "77", "payload_present": true, "blob_data_available": true,
    } });
    node.script("/eth/v1/validator/payload_attestation_data/77", [respond(200, &status)]);
    assert!(
        asked.payload_status(slot).await.unwrap().unwrap().payload_present,
        "with the slot in the path"
    );

    // With a committee, which Lighthouse still requires.
    let data = "/eth/v1/validator/attestation_data";
    node.change(data, |body| {
        body["data"]["slot"] = json!("77");
        body["data"]["target"]["epoch"] = json!("9");
    });
    asked.attestation_data(&spec, slot).await.unwrap();
    assert_eq!(node.seen(data)[0].query, "slot=77&committee_index=0");
}

#[tokio::test]
async fn gloas_node_may_lack_the_route_for_fee_recipients() {
    let paid = vec![(ValidatorIndex::new(7), ExecutionAddress::new([7; 20]))];
    for (name, is_gloas, status, taken) in [
        ("the route is gone", true, 404, true),
        ("server error", true, 500, false),
        ("before", false, 404, false),
    ] {
        let node = if is_gloas { node_of_gloas().await } else { FakeNode::healthy().await };
        let path = "/eth/v1/validator/prepare_beacon_proposer";
        node.script(path, [respond(status, &json!({ "message": "no" }))]);
        let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
        let now = spec.slot_start(Slot::new(77));
        let query = BeaconRequest::Announce(Announcement::FeeRecipients(paid.clone()));
        let until = now.saturating_add(PLENTY_MS);
        let request = nodes.answer(RequestWithDeadline { query, until }, now);
        let BeaconResponse::Announced(told) = node.outcome_of(path, request).await else {
            panic!()
        };
        assert_eq!(told.is_ok(), taken, "{name}");
    }
}

#[tokio::test]
async fn retired_endpoint_is_no_error_before_the_genesis_of_a_gloas_chain() {
    let node = node_of_gloas().await;
    node.change(SPEC, |body| {
        for fork in ["ALTAIR", "BELLATRIX", "CAPELLA", "DENEB", "ELECTRA", "FULU", "GLOAS"] {
            body["data"][format!("{fork}_FORK_EPOCH")] = json!("0");
        }
    });
    node.script(
        "/eth/v1/validator/prepare_beacon_proposer",
        [respond(410, &json!({ "message": "gone" }))],
    );
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;

    let paid = vec![(ValidatorIndex::new(1), ExecutionAddress::new([1; 20]))];
    let query = BeaconRequest::Announce(Announcement::FeeRecipients(paid));
    let now = spec.genesis_time.saturating_sub(1);
    let response = nodes
        .answer(RequestWithDeadline { query, until: now.saturating_add(PLENTY_MS) }, now)
        .await;
    assert_eq!(response, BeaconResponse::Announced(Ok(())));
}

#[tokio::test]
async fn optimistic_payload_status_and_duties_are_rejected() {
    let node = FakeNode::healthy().await;
    let asked = BeaconNode::new(node.url(), Timeouts::default()).unwrap();
    let slot = Slot::new(34);
    let epoch = Epoch::new(4);
    let root = Root::new([3; 32]);
    let status = "/eth/v1/validator/payload_attestation_data";
    node.script(status, [Act::Say(204, String::new())]);
    assert_eq!(asked.payload_status(slot).await, Ok(None), "no block arrived");
    node.change("/eth/v1/node/syncing", |body| body["data"]["is_optimistic"] = json!(true));
    assert_eq!(asked.payload_status(slot).await.unwrap_err().problem, Problem::Optimistic);

    let duties = "/eth/v2/validator/duties/proposer/4";
    let told =
        |optimistic: bool| json!({ "dependent_root": root, "execution_optimistic": optimistic });
    node.script(
        duties,
        [
            respond(200, &told(false)),
            respond(200, &told(true)),
            respond(200, &json!({ "data": [] })),
        ],
    );
    assert_eq!(asked.dependent_root(epoch).await, Ok(root));
    assert_eq!(asked.dependent_root(epoch).await.unwrap_err().problem, Problem::Optimistic);
    assert!(matches!(
        asked.dependent_root(epoch).await.unwrap_err().problem,
        Problem::Malformed(_)
    ));
}

/// Creates a node that repeats responses recorded in Gloas. Its chain data was recorded on the same
/// chain in Fulu.
async fn replay_gloas() -> Option<(std::path::PathBuf, FakeNode, BeaconNodes, ChainSpec)> {
    let folder = recorded("gloas")?;
    let fulu = recorded("fulu")?;
    let node = replay(&fulu).await;
    let chain = json_file(&folder.join("chain.json"));
    node.script(SCHEDULE, [missing()]);
    node.change(SPEC, |body| {
        body["data"]["GLOAS_FORK_EPOCH"] = json!(chain["forkEpochs"]["gloas"].to_string());
        body["data"]["SLOT_DURATION_MS"] = json!(chain["slotMs"].to_string());
    });
    node.change("/eth/v1/beacon/genesis", |body| {
        body["data"]["genesis_time"] = json!(chain["genesisTime"].to_string());
        body["data"]["genesis_validators_root"] = chain["genesisValidatorsRoot"].clone();
    });
    for entry in std::fs::read_dir(&folder).unwrap() {
        let file = entry.unwrap().path();
        let name = file.file_name().unwrap().to_str().unwrap();
        if name.starts_with("GET_") || name.starts_with("POST_") {
            let exchange = json_file(&file);
            let path = exchange["path"].as_str().unwrap().split('?').next().unwrap();
            node.script(path, [respond(200, &exchange["response"])]);
        }
    }
    let (nodes, spec) = connected(&[node.url()], Timeouts::default()).await;
    Some((folder, node, nodes, spec))
}

#[tokio::test]
async fn responses_of_a_real_node_in_gloas_are_read() {
    let Some((folder, node, nodes, spec)) = replay_gloas().await else { return };
    let epoch = Epoch::new(1);
    let slot = Slot::new(8);
    assert!(spec.is_gloas(slot));
    let all: Vec<_> = (0..16).map(ValidatorIndex::new).collect();
    let reply = ask(&nodes, PLENTY_MS, BeaconRequest::AttestationData { slot }).await;
    let BeaconResponse::AttestationData { data: Ok(data), .. } = reply else { panic!("{reply:?}") };
    let beacon_block_root = data.beacon_block_root;
    for query in [
        BeaconRequest::AttesterDuties { epoch, validators: all.clone() },
        BeaconRequest::PayloadDuties { epoch, validators: all.clone() },
        BeaconRequest::SyncDuties { epoch, validators: all },
        BeaconRequest::ProposerDuties { epoch },
        BeaconRequest::HeadRoot { slot },
        BeaconRequest::PayloadStatus { slot },
        BeaconRequest::Aggregates { data, committees: BTreeSet::from([CommitteeIndex::new(0)]) },
        BeaconRequest::Contributions { slot, beacon_block_root, subcommittees: [0].into() },
    ] {
        assert_eq!(answered(ask(&nodes, PLENTY_MS, query.clone()).await), Ok(()), "{query:?}");
    }
    expect_every_block_event(&node, &nodes, &folder).await;
}

#[tokio::test]
async fn gloas_signatures_match_those_that_a_real_node_accepted() {
    let Some((folder, node, nodes, spec)) = replay_gloas().await else { return };
    let chain = json_file(&folder.join("chain.json"));
    let holds = |by: ValidatorIndex, root: SigningRoot, signature: &SignatureBytes| {
        let key: ValidatorPubkey =
            read(&chain["validators"][usize::try_from(by.get()).unwrap()]["pubkey"]);
        let key = PublicKey::from_bytes(key.as_bytes()).unwrap();
        Signature::from_bytes(signature.as_bytes()).unwrap().verify(&key, &root)
    };

    let exchange = json_file(&folder.join("POST_eth_v1_beacon_pool_payload_attestations.json"));
    let votes: Vec<PayloadAttestationMessage> = read(&exchange["request_body"]);
    for PayloadAttestationMessage { validator_index, data, signature } in &votes {
        let root = NonSlashableMessage::PayloadAttestation(*data).signing_root(&spec).unwrap();
        assert!(
            holds(*validator_index, root, signature),
            "payload attestation of {validator_index}"
        );
    }
    let duty = Duty { slot: votes[0].data.slot, kind: DutyKind::PayloadAttestation };
    let query = BeaconRequest::Submit {
        duty,
        finished: SignedDuty::PayloadAttestations(votes.into_iter().map(Into::into).collect()),
    };
    assert_eq!(answered(ask(&nodes, PLENTY_MS, query).await), Ok(()));
    assert_eq!(node.seen(exchange["path"].as_str().unwrap())[0].body, exchange["request_body"]);

    let signed = std::fs::read(folder.join("block_v2.ssz")).unwrap();
    let (block, signature) = Proposal::read_signed(&spec, ForkName::Gloas, true, &signed).unwrap();
    assert!(holds(
        block.header.proposer_index,
        block.header.signing_root(&spec).unwrap(),
        &signature
    ));
    node.script(
        &format!("/eth/v4/validator/blocks/{}", block.header.slot),
        [Act::Ssz("gloas", block.bytes.to_vec())],
    );
    let query = BeaconRequest::Block {
        slot: block.header.slot,
        randao_reveal: signature.into(),
        builders_until: None,
        builders: Vec::new(),
    };
    let BeaconResponse::Block { proposal, .. } = ask(&nodes, PLENTY_MS, query).await else {
        panic!()
    };
    assert!(proposal.unwrap().published(&signature.into()) == signed, "other bytes");
}
