//! A node's panic or a slashable pair fails a test binary, even if its test has passed.

use std::process::Command;

use hearth_beacon::BeaconNode;
use hearth_crypto::SecretKey;
use hearth_sim::chain::SlashableMessage;
use hearth_testkit::{NEVER_REPEAT, TEST_FAULTS};
use hearth_tests::lodestar::TIMEOUTS;
use hearth_tests::{TestCluster, output_text};
use hearth_types::{
    AttestationData, CommitteeIndex, ForkName, Root, SigningRoot, SingleAttestation, Slot,
    ValidatorIndex,
};

#[test]
fn fault_fails_a_test_that_never_looked_for_it() {
    for (child, fault) in [
        ("faults::child_process_with_a_panicking_node", "run panicked at "),
        ("faults::child_process_with_a_double_vote", "rule: \"double vote\""),
    ] {
        let mut binary = Command::new(std::env::current_exe().expect("a running test has a path"));
        // Without the variable, the child has its own file, and its fault doesn't count here.
        binary.args(["--ignored", "--exact", child]).env_remove(TEST_FAULTS);
        let output = binary.output().expect("the test binary starts");

        let text = output_text(&output);
        assert!(text.contains("test result: ok. 1 passed"), "{text}");
        assert_eq!(output.status.code(), Some(101), "{text}");
        assert!(text.contains(NEVER_REPEAT) && text.contains(fault), "{text}");
    }
}

/// No input makes a node panic, but tokio does if the system refuses to create its threads.
#[test]
#[ignore = "another test starts it"]
fn child_process_with_a_panicking_node() {
    let mut cluster = TestCluster::with_operators(4).without_beacon_node();
    let mut command = cluster.new_command(3, Some(&cluster.url));
    command.env("RUST_MIN_STACK", (1_u64 << 60).to_string());
    cluster.start_node(3, command);
    assert!(!cluster.node(3).wait(), "{}", cluster.log(3));
}

#[tokio::test]
#[ignore = "another test starts it"]
async fn child_process_with_a_double_vote() {
    let cluster = TestCluster::with_operators(0).other_validators(1).create().await;
    let key = SecretKey::from_bytes(&[1; 32]).expect("a key");
    let spec = cluster.chain.lock().spec().clone();
    let honest = cluster.chain.lock().attestation_data(Slot::new(0)).expect("genesis has passed");

    let attestations = [1, 2].map(|head| {
        let data = AttestationData { beacon_block_root: Root::new([head; 32]), ..honest };
        let root = SlashableMessage::vote(&spec, &data).expect("a known fork").root;
        SingleAttestation {
            committee_index: CommitteeIndex::new(0),
            attester_index: ValidatorIndex::new(0),
            data,
            signature: key.sign(&SigningRoot::new(root)).to_bytes(),
        }
    });

    let node = BeaconNode::new(cluster.url.parse().expect("a URL"), TIMEOUTS).expect("a client");
    let _accepted_or_not =
        node.submit_attestations(ForkName::Gloas, &attestations.map(Into::into)).await;
    assert_eq!(cluster.chain.lock().slashable_pairs().len(), 1);
}
