//! Exits that the operators sign as files, without running nodes.

use std::process::Command;

use hearth_cluster::{Replacement, stated_lock_hash};
use hearth_home::Installation;
use hearth_tests::{TestCluster, hearth, output_text};
use hearth_types::{Epoch, LockHash, ShareIndex, ValidatorIndex};

/// Runs `hearth validator exit-by-file` for an operator. Returns whether it succeeded, and its output.
fn exit_by_file(cluster: &TestCluster, number: u8, words: &str) -> (bool, String) {
    let mut command = Command::new(hearth());
    command.current_dir(cluster.folder()).env("HEARTH_STATE_DIR", cluster.folder().join("state"));
    command.args(["validator", "exit-by-file"]).args(words.split(' '));
    command.args(["--beacon-node", &cluster.url]);
    let output =
        command.arg("--data-dir").arg(cluster.home(number)).output().expect("hearth starts");
    (output.status.success(), output_text(&output))
}

// Shows: stopped-exit
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn stopped_key_shares_sign_an_exit_together_with_those_in_use() {
    let cluster = TestCluster::with_operators(4).create().await;
    let replacement = Replacement {
        cluster: stated_lock_hash(&cluster.home(1)).expect("a lock"),
        share: ShareIndex::new(1).expect("a share index"),
        by: LockHash::new([9; 32]),
        from: Epoch::new(0),
        destroyed: false,
    };
    replacement
        .store(&cluster.home(1), &Installation::at(cluster.folder().join("state")))
        .expect("a record");
    for number in 1..=4 {
        let (is_signed, text) =
            exit_by_file(&cluster, number, &format!("sign 2 --yes --output-file {number}.json"));
        assert!(is_signed, "{text}");
    }
    // Operator 4 sends its signature in the name of operator 3.
    let own = std::fs::read_to_string(cluster.folder().join("4.json")).expect("it was written");
    let mut forged: serde_json::Value = serde_json::from_str(&own).expect("JSON");
    *forged.pointer_mut("/partial_exits/0/share").expect("a signature") = 3.into();
    std::fs::write(cluster.folder().join("forged.json"), forged.to_string())
        .expect("the folder is ours");
    let leaving = || {
        [0, 1, 2, 3].map(|index| cluster.chain.lock().leaves(ValidatorIndex::new(index)).is_some())
    };

    let (is_submitted, text) = exit_by_file(&cluster, 1, "submit 1.json 1.json 2.json forged.json");
    assert!(!is_submitted && text.contains("2 of the 3 required operators have signed"), "{text}");
    assert_eq!(leaving(), [false; 4]);
    let (is_submitted, text) = exit_by_file(&cluster, 1, "submit forged.json 1.json 2.json 3.json");
    assert!(is_submitted && text.contains("has accepted the exit"), "{text}");
    assert_eq!(leaving(), [false, false, true, false]);
}
