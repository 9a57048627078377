//! Duties and blocks after Izar, with the requests that Prysm accepted and the responses it gave.

use std::sync::{Arc, Mutex};

use hearth_beacon::{
    AttestationQuery, AttestationReport, BeaconNodes, BlockReadRequest, Proposals, SearchDepth,
    UsedLeaf,
};
use hearth_duties::{Announcement, BeaconRequest, BeaconResponse, RequestWithDeadline, SignedDuty};
use hearth_types::{
    Activity, Duty, DutyKind, Epoch, ForkName, PayloadAttestationMessage, Proposal, RandaoReveal,
    SignedExecutionPayloadEnvelope, SignedObject, SingleAttestation, Slot, ValidatorIndex,
    ValidatorPubkey, XmssPubkey,
};
use serde_json::{Value, json};

use crate::izar::{OWNER, Recording, VALIDATORS, listing, stored};
use crate::support::{Act, FakeNode, respond};

const FORK: Slot = Slot::new(192);
const PRODUCE: &str = "/eth/v4/validator/blocks/192";
const BLOCKS: &str = "/eth/v2/beacon/blocks";

/// Sends a request at the start of `slot`. Returns its response, and the duties that were reported
/// as refused.
async fn ask_in(
    nodes: &BeaconNodes,
    slot: Slot,
    query: BeaconRequest,
) -> (BeaconResponse, Vec<Duty>) {
    let now = nodes.spec().slot_start(slot);
    let request = RequestWithDeadline { query, until: now.saturating_add(30_000) };
    let refused = Mutex::new(Vec::new());
    let on_refused = |duty| refused.lock().unwrap().push(duty);
    let response = Box::pin(nodes.answer_and_report(request, now, &on_refused)).await;
    (response, refused.into_inner().unwrap())
}

fn bytes(hex: &Value) -> Vec<u8> {
    hex::decode(hex.as_str().unwrap()).unwrap()
}

fn path<'a>(recording: &'a Recording, label: &str) -> &'a str {
    recording.exchange(label)["path"].as_str().unwrap()
}

fn assert_healthy(nodes: &BeaconNodes) {
    assert!(nodes.status().borrow().iter().all(|status| status.usable() && !status.refusing));
}

/// The recorded request for the fork's first block.
fn block_request(recording: &Recording) -> BeaconRequest {
    let reveal = path(recording, "produce-ssz").split(['=', '&']).nth(1).unwrap();
    let randao_reveal = RandaoReveal::from_bytes(&hex::decode(reveal).unwrap()).unwrap();
    BeaconRequest::Block { slot: FORK, randao_reveal, builders_until: None, builders: Vec::new() }
}

/// Checks that a submission succeeds, and is the same request as the recorded one.
async fn assert_sent_as_recorded(
    recording: &Recording,
    (node, nodes): &(FakeNode, BeaconNodes),
    label: &str,
    duty: Duty,
    finished: SignedDuty,
) {
    let (path, exchange) = (path(recording, label), recording.exchange(label));
    node.script(path, [Act::Say(200, String::new())]);
    let outcome = ask_in(nodes, duty.slot, BeaconRequest::Submit { duty, finished }).await;
    let accepted = BeaconResponse::Submitted { duty, validators: 1, outcome: Ok(()) };
    assert_eq!(outcome, (accepted, vec![]), "{label}");

    let sent = node.seen(path).pop().unwrap();
    assert!(sent.bytes == bytes(&exchange["request"]), "{label}");
    for (name, value) in exchange["request_headers"].as_object().unwrap() {
        assert_eq!(sent.headers[name.to_lowercase()], value.as_str().unwrap(), "{label}: {name}");
    }
}

#[tokio::test]
async fn duties_at_the_fork_are_retried_and_have_request_keys_in_either_form() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(191).await;
    let (epoch, validators) = (Epoch::new(6), [32, 33, 34, 35].map(ValidatorIndex::new).to_vec());
    let key = |index| {
        let key = recording.after(index)["validator"]["pubkey"].take();
        serde_json::from_value::<XmssPubkey>(key).unwrap().request_key()
    };

    for (kind, query, expected) in [
        ("proposer", BeaconRequest::ProposerDuties { epoch }, (key(33), 192)),
        (
            "attester",
            BeaconRequest::AttesterDuties { epoch, validators: validators.clone() },
            (key(32), 202),
        ),
        (
            "ptc",
            BeaconRequest::PayloadDuties { epoch, validators: validators.clone() },
            (key(34), 197),
        ),
    ] {
        let label = format!("duties-{kind}-fork");
        let path = path(&recording, &label);
        let mut padded = recording.exchange(&label)["reply"].clone();
        padded["data"][0]["pubkey"] = json!(expected.0);

        for reply in [recording.act(&label), respond(200, &padded)] {
            node.script(path, [recording.act(&format!("duties-{kind}-before-fork")), reply]);
            let first = match ask_in(&nodes, FORK, query.clone()).await.0 {
                BeaconResponse::AttesterDuties { duties: Ok(all), .. } => {
                    (all[0].pubkey, all[0].slot.get())
                }
                BeaconResponse::ProposerDuties { duties: Ok(all), .. }
                | BeaconResponse::PayloadDuties { duties: Ok(all), .. } => {
                    (all[0].pubkey, all[0].slot.get())
                }
                other => panic!("{other:?}"),
            };
            assert_eq!(first, expected, "{kind}");
        }
    }

    let path = path(&recording, "duties-attester-fork");
    node.script(path, [recording.act("duties-attester-before-fork")]);
    for _ in 0..3 {
        let query = BeaconRequest::AttesterDuties { epoch, validators: validators.clone() };
        node.until_attempt(path, 2, ask_in(&nodes, FORK, query)).await;
    }
    nodes.check().await;
    assert_healthy(&nodes);

    // The node would answer with a 404.
    let duties = ask_in(&nodes, FORK, BeaconRequest::SyncDuties { epoch, validators }).await.0;
    assert_eq!(duties, BeaconResponse::SyncDuties { epoch, duties: Ok(vec![]) });
    let members = Announcement::SyncMembers { until: epoch, members: Vec::new() };
    let announced = ask_in(&nodes, FORK, BeaconRequest::Announce(members)).await.0;
    assert_eq!(announced, BeaconResponse::Announced(Ok(())));
}

#[tokio::test]
async fn messages_are_sent_in_ssz() {
    let Some(recording) = Recording::find() else { return };
    let both = recording.node_at(204).await;
    let ssz = |label| bytes(&recording.exchange(label)["request"]);
    let vote = SingleAttestation::from_ssz(&ssz("attestation-ssz")).unwrap();
    let status = PayloadAttestationMessage::from_ssz(&ssz("payload-attestation-ssz")).unwrap();
    let preferences = SignedObject::from_ssz(&ssz("preferences-ssz")).unwrap();

    for (label, kind, slot, finished) in [
        ("attestation-ssz", DutyKind::Attester, 204, SignedDuty::Attestations(vec![vote])),
        (
            "payload-attestation-ssz",
            DutyKind::PayloadAttestation,
            204,
            SignedDuty::PayloadAttestations(vec![status]),
        ),
        (
            "preferences-ssz",
            DutyKind::ProposerPreferences,
            320,
            SignedDuty::Preferences(preferences),
        ),
    ] {
        let duty = Duty { slot: Slot::new(slot), kind };
        assert_sent_as_recorded(&recording, &both, label, duty, finished).await;
    }
}

#[tokio::test]
async fn block_and_envelope_are_published_without_headers_and_a_refusal_is_reported_at_once() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(191).await;
    let both =
        (node, nodes.with_proposals(Proposals::with_graffiti("hearth test", false).unwrap()));
    let (node, nodes) = &both;

    node.script(PRODUCE, [Act::WithPayload(bytes(&recording.exchange("produce-ssz")["reply"]))]);
    let response = ask_in(nodes, FORK, block_request(&recording)).await.0;
    let BeaconResponse::Block { proposal: Ok(block), .. } = response else {
        panic!("{response:?}")
    };
    let asked = node.seen(PRODUCE).remove(0);
    assert_eq!(format!("{PRODUCE}?{}", asked.query), path(&recording, "produce-ssz"));
    assert_eq!(asked.headers["eth-consensus-version"], "izar");

    let spec = nodes.spec();
    let signed = recording.bytes("block-first.ssz");
    let (_, signature) = Proposal::read_published(spec, ForkName::Izar, &signed).unwrap();
    let duty = Duty { slot: FORK, kind: DutyKind::Proposer };
    let finished = SignedDuty::Block(Arc::clone(&block), signature.clone());
    assert_sent_as_recorded(&recording, &both, "block-ssz", duty, finished.clone()).await;

    let known = respond(400, &json!({ "message": "block already known" }));
    node.script(BLOCKS, [Act::Say(500, String::new()), known]);
    let accepted = BeaconResponse::Submitted { duty, validators: 1, outcome: Ok(()) };
    let outcome = ask_in(nodes, FORK, BeaconRequest::Submit { duty, finished }).await;
    assert_eq!(outcome, (accepted, vec![duty]));

    let finished = SignedDuty::Block(Arc::new(block.shortened(&spec.preset).unwrap()), signature);
    let outcome = ask_in(nodes, FORK, BeaconRequest::Submit { duty, finished }).await.0;
    assert!(matches!(outcome, BeaconResponse::Submitted { outcome: Err(_), .. }));
    assert_eq!(node.seen(BLOCKS).len(), 3, "the short form isn't sent");

    let root = block.header.root();
    let root_path = format!("/eth/v1/beacon/blocks/{root}/root");
    let shown = respond(200, &json!({ "data": { "root": root } }));
    node.script(&root_path, [respond(404, &json!({})), shown]);
    let signed = recording.bytes("envelope-first.ssz");
    let (.., signature) = SignedExecutionPayloadEnvelope::read(spec, &signed, false).unwrap();
    let duty = Duty { slot: FORK, kind: DutyKind::Payload };
    let finished = SignedDuty::Payload(block, signature);
    assert_sent_as_recorded(&recording, &both, "envelope-ssz", duty, finished).await;
    assert_eq!(node.seen(&root_path).len(), 2, "the envelope waits for the import");
}

#[tokio::test]
async fn block_that_does_not_fit_the_draft_fails_alone() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(191).await;
    node.script(PRODUCE, [Act::Ssz("izar", recording.bytes("heze-block.ssz")[100..].to_vec())]);

    let (response, _) =
        node.outcome_of(PRODUCE, ask_in(&nodes, FORK, block_request(&recording))).await;
    assert!(format!("{response:?}").contains("draft of the izar upgrade"), "{response:?}");
    assert_healthy(&nodes);
}

/// Lets the node know validator 32 and a made-up validator 15, both active from the fork on.
/// Returns their BLS keys.
fn two_validators(
    recording: &Recording,
    node: &FakeNode,
    nodes: &BeaconNodes,
) -> [ValidatorPubkey; 2] {
    let entries = [(32, "32"), (33, "15")].map(|(recorded, index)| {
        let mut entry = recording.after(recorded);
        entry["index"] = json!(index);
        entry["validator"]["activation_epoch"] = json!("6");
        entry
    });
    node.script(VALIDATORS, [listing(&entries)]);

    let keys = [32, 33].map(|index| recording.bls_key(index));
    nodes.remember_indices([(keys[0], stored(32, OWNER)), (keys[1], stored(15, OWNER))]);
    keys
}

async fn read(
    nodes: &BeaconNodes,
    now: u64,
    keys: &[ValidatorPubkey],
    needed: Option<Epoch>,
) -> AttestationReport {
    let query = AttestationQuery {
        now: Slot::new(now),
        validators: Arc::new(keys.iter().copied().collect()),
        search_depth: SearchDepth::FirstInclusion,
        doppelganger_checks: keys.iter().map(|key| (*key, needed)).collect(),
    };
    nodes.read_recent_attestations(BlockReadRequest::new(query)).await.report().clone()
}

#[tokio::test]
async fn reader_finds_the_leaves_of_an_attestation_and_a_block_with_one_download() {
    let Some(recording) = Recording::find() else { return };
    let block = recording.object("block-two-attesters.ssz");
    let root = block["signed_root"].as_str().unwrap();
    let block_path = format!("{BLOCKS}/{root}");

    for reply in [
        Act::Ssz("izar", recording.bytes("block-two-attesters.ssz")),
        respond(200, &json!({ "version": "izar", "data": block["json"] })),
    ] {
        let (node, nodes) = recording.node_at(203).await;
        let keys = two_validators(&recording, &node, &nodes);
        let duty = recording.exchange("duties-attester-fork")["reply"]["data"][0].clone();
        node.script(path(&recording, "duties-attester-fork"), [listing(&[duty])]);
        node.script(
            path(&recording, "duties-proposer-fork"),
            [recording.act("duties-proposer-fork")],
        );

        // The other attester has a lower index, so its signature comes first wherever it sits.
        let committee = json!({ "index": "0", "slot": "202", "validators": ["32", "7"] });
        node.script("/eth/v1/beacon/states/head/committees", [listing(&[committee])]);
        node.script("/eth/v1/beacon/headers/head", [recording.act("get-head-header")]);
        for id in ["head", "203"] {
            let reply = respond(200, &json!({ "data": { "root": root } }));
            node.script(&format!("/eth/v1/beacon/blocks/{id}/root"), [reply]);
        }
        node.script(&block_path, [reply]);

        let report = read(&nodes, 204, &keys, None).await;
        assert_eq!(report.failure_message(), None);
        let attested =
            Vec::from_iter(report.attestations.iter().map(|(key, data)| (*key, data.slot)));
        assert_eq!(attested, [(keys[0], Slot::new(202))]);
        let used = |validator, slot, kind, leaf| UsedLeaf {
            validator,
            duty: Duty { slot: Slot::new(slot), kind },
            leaf,
        };
        assert_eq!(
            report.leaves,
            [
                used(keys[0], 202, DutyKind::Attester, 0x106),
                used(keys[1], 203, DutyKind::Proposer, 2)
            ]
        );
        assert_eq!(node.seen(&block_path).len(), 1);
        assert_eq!(node.seen("/eth/v1/beacon/headers/head").len(), 1);
    }
}

#[tokio::test]
async fn no_duty_no_rewards_and_a_lost_key_are_not_silence() {
    let Some(recording) = Recording::find() else { return };
    let (node, nodes) = recording.node_at(260).await;
    let [first, second] = two_validators(&recording, &node, &nodes);
    let lost = recording.bls_key(34);
    for duties in [
        "v1/validator/duties/attester/7",
        "v1/validator/duties/attester/8",
        "v2/validator/duties/proposer/8",
    ] {
        node.script(&format!("/eth/{duties}"), [listing(&[])]);
    }

    let rewards = "/eth/v1/beacon/rewards/attestations/6";
    let reward = |index, amount| json!({ "validator_index": index, "source": amount, "target": amount, "head": "0" });
    let some = json!({ "data": { "total_rewards": [reward("32", "447210"), reward("15", "0")] } });
    for (reply, of_first) in [
        (Act::Say(500, "Could not get attestation rewards".into()), Activity::Unknown),
        (respond(200, &some), Activity::Attested),
    ] {
        node.script(rewards, [reply]);
        let report = read(&nodes, 260, &[first, second, lost], Some(Epoch::new(6))).await;
        assert_eq!(report.failure_message(), None);

        let activity = |key| [6, 7].map(|epoch| report.activity(key, Epoch::new(epoch)).unwrap());
        assert_eq!(activity(&first), [of_first, Activity::Unknown]);
        assert_eq!([activity(&second), activity(&lost)], [[Activity::Unknown; 2]; 2]);
        assert_eq!(report.doppelganger_evidence[&lost].duties_from, None);
    }
    nodes.check().await;
    assert_healthy(&nodes);
}
