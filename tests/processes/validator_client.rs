//! Validator client that signs for a node through its validator API.

#![allow(clippy::indexing_slicing, clippy::panic, reason = "helpers of a test fail as tests do")]

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;

use hearth_sim::http::{Server, now};
use hearth_testkit::LATE;
use hearth_tests::signing_client::{ValidatorClient, get, post, take_shares};
use hearth_tests::{
    BURN_ADDRESS, GENESIS_FORK_VERSION, TIMEOUT, TestCluster, create_cluster, duties_signed_by,
    events, free_ports, hearth,
};
use hearth_types::{
    AttestationData, ForkName, ProposerPreferences, Slot, ValidatorIndex, ValidatorPubkey,
    unsigned_attestation,
};
use serde_json::{Value, json};

const GAS_LIMIT: u64 = 200_000_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn validator_client_signs_every_kind_of_duty() {
    // Each fork has its own endpoints for blocks.
    tokio::join!(sign_every_kind_of_duty(ForkName::Fulu), sign_every_kind_of_duty(ForkName::Gloas));
}

async fn sign_every_kind_of_duty(fork: ForkName) {
    let plan =
        TestCluster::with_operators(3).fork(fork).validators(1).slot_ms(2_000).slots_per_epoch(1);
    let mut cluster =
        plan.chain(|chain| chain.with_all_duties().with_gas_limit(GAS_LIMIT)).create().await;
    let share = take_shares(&cluster.home(1)).remove(0);
    let port = free_ports(1)[0];
    // With its own beacon node, operator 1 doesn't hold the payloads of the others.
    let own_node = Server::start(cluster.chain.clone()).await.expect("a port is free");
    let urls = [cluster.url.clone(), own_node.url()];
    cluster.start_at(
        |number| &urls[usize::from(number == 1)],
        |number, command| {
            if number == 1 {
                command.args(["--validator-api-address", &format!("127.0.0.1:{port}")]);
            }
        },
    );
    cluster.node(1).wait_for("waiting for a validator client");

    // The validator client uses the public key of its share, and so does the response.
    let own = ValidatorPubkey::new(share.public_key().to_bytes());
    let known: Value = get(port, &format!("/eth/v1/beacon/states/head/validators?id={own}"))
        .await
        .expect("the chain has it");
    assert_eq!(known[0]["validator"]["pubkey"], own.to_string());
    let spec = cluster.chain.lock().spec().clone();
    let index = ValidatorIndex::new(0);
    // The futures borrow it.
    let ours = [index];
    let client = Arc::new(ValidatorClient::new(port, spec, vec![share]));

    let mut all =
        BTreeSet::from(["aggregator", "attester", "proposer", "sync_contribution", "sync_message"]);
    if fork == ForkName::Gloas {
        all.extend(["payload", "payload_vote", "proposer_preferences"]);
    }
    let deadline = Instant::now() + TIMEOUT;
    let mut refusals = Vec::new();

    // On Gloas, the client must also sign an envelope that only operator 3 holds. Its node only
    // gets that if the cluster needs its signature.
    let mut has_signed_envelope_of_peer = fork != ForkName::Gloas;
    if fork == ForkName::Gloas {
        cluster.node(2).wait_for("connected");
        cluster.stop(&[2]);
    }
    loop {
        let signed = duties_signed_by(1, &cluster.log(3));
        has_signed_envelope_of_peer |= events(&cluster.log(3), "submitted")
            .iter()
            .any(|event| event["duty"]["kind"] == "payload");
        if signed.iter().eq(&all) && has_signed_envelope_of_peer {
            break;
        }
        assert!(
            Instant::now() < deadline,
            "{LATE} only {signed:?}: {refusals:#?}\n{}",
            cluster.log(1)
        );
        let slot = client.spec.slot_at(now()).expect("the chain has started").next();
        let preferences = |slot: Slot| ProposerPreferences {
            dependent_root: cluster.chain.lock().dependent_root(client.spec.epoch_of(slot)),
            proposal_slot: slot,
            validator_index: index,
            fee_recipient: BURN_ADDRESS.parse().expect("an address"),
            target_gas_limit: GAS_LIMIT,
        };
        // A turn of this loop can take more than a slot, and a block needs its preferences.
        if fork == ForkName::Gloas {
            refusals.extend(client.submit_preferences(preferences(slot)).await.err());
        }

        let until = client.spec.slot_start(slot).millis_since(now());
        tokio::time::sleep(std::time::Duration::from_millis(until)).await;
        let members = cluster.chain.lock().sync_duties(&ours);
        let of_fork = async {
            if fork == ForkName::Fulu {
                return client.propose(slot, index).await;
            }
            let (preferred, proposed, attested) = tokio::join!(
                client.submit_preferences(preferences(slot.next())),
                client.propose_with_envelope(slot, index),
                client.attest_to_payload(slot, index),
            );
            preferred.and(proposed).and(attested)
        };
        let results: [_; 3] =
            tokio::join!(of_fork, client.attest(slot, &ours), client.serve(slot, &members)).into();
        refusals.extend(results.into_iter().filter_map(Result::err));
    }
    assert_eq!(cluster.chain.lock().slashable_pairs(), []);

    // The node rejects an attestation that the operators did not decide.
    let slot = client.spec.slot_at(now()).expect("the chain has started").next();
    let vote = AttestationData {
        slot,
        ..cluster.chain.lock().attestation_data(slot.saturating_sub(2)).expect("a vote")
    };
    let root = unsigned_attestation(&client.spec, &vote).expect("the chain has the fork").root;
    let signature = client.shares[&index].sign(&root).to_bytes();
    let signed = json!([{ "committee_index": "0", "attester_index": "0", "data": vote, "signature": signature }]);
    let refused = post(port, "/eth/v2/beacon/pool/attestations", signed)
        .await
        .expect_err("it was not decided");
    assert!(refused.contains("did not agree"), "{refused}");
}

#[test]
fn validator_api_on_a_public_address_is_refused() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "family", 3, GENESIS_FORK_VERSION, &[]);
    let output = Command::new(hearth())
        .args([
            "run",
            "--time-servers",
            "off",
            "--beacon-node",
            "http://127.0.0.1:1",
            "--validator-api-address",
            "0.0.0.0:3600",
            "--data-dir",
        ])
        .arg(folder.path().join("node0"))
        .output()
        .expect("hearth starts");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains("127.0.0.1:3600"), "{error}");
}
