//! Key ceremonies of four real processes, with and without faults.

#![allow(clippy::indexing_slicing, clippy::panic, reason = "helpers of a test fail as tests do")]

use std::path::{Path, PathBuf};
use std::process::Command;

use hearth_api::duty::Mark;
use hearth_tests::{
    BURN_ADDRESS, GENESIS_FORK_VERSION, Running, TestCluster, free_ports, hearth, output_text, run,
    wait_for_view,
};

const OPERATORS: usize = 4;
const TESTNET: [&str; 8] = [
    "--testnet-name",
    "devnet",
    "--testnet-fork-version",
    GENESIS_FORK_VERSION,
    "--testnet-chain-id",
    "3735928",
    "--testnet-genesis-timestamp",
    "1",
];

/// Four operators with node keys and ENRs.
struct Participants {
    folder: tempfile::TempDir,
    records: String,
}

impl Participants {
    fn new() -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let record = |operator: usize| {
            let home = folder.path().join(format!("node{operator}")).display().to_string();
            let text = output_text(&run(&["create", "enr", "--data-dir", &home]));
            let record = text.split_whitespace().find(|word| word.starts_with("enr:-"));
            record.unwrap_or_else(|| panic!("no ENR: {text}")).to_owned()
        };
        let records = (0..OPERATORS).map(record).collect::<Vec<_>>().join(",");
        Self { folder, records }
    }

    fn home(&self, operator: usize) -> PathBuf {
        self.folder.path().join(format!("node{operator}"))
    }

    /// Creates a definition in a folder of this name.
    fn plan(&self, name: &str, withdrawal: &str) -> PathBuf {
        self.plan_with(&[], name, withdrawal)
    }

    fn plan_with(&self, more: &[&str], name: &str, withdrawal: &str) -> PathBuf {
        let folder = self.folder.path().join(name);
        let at = folder.display().to_string();
        let mut arguments = vec!["create", "dkg", "--name", "friends", "--output-dir", &at];
        arguments.extend(more);
        arguments.extend(["--operator-enrs", &self.records, "--withdrawal-addresses", withdrawal]);
        arguments.extend(["--fee-recipient-addresses", BURN_ADDRESS]);
        let output = run(&[&arguments[..], &TESTNET].concat());
        assert!(output.status.success(), "{}", output_text(&output));
        folder.join("cluster-definition.json")
    }

    fn dkg(&self, operator: usize, ports: &[u16], definition: &Path) -> Running {
        self.dkg_with(&["--insecure-keys"], operator, ports, definition)
    }

    fn dkg_with(
        &self,
        more: &[&str],
        operator: usize,
        ports: &[u16],
        definition: &Path,
    ) -> Running {
        let mut command = Command::new(hearth());
        command
            .arg("dkg")
            .arg("--definition")
            .arg(definition)
            .arg("--data-dir")
            .arg(self.home(operator));
        command.args(more).args(["--p2p-tcp-address", &format!("127.0.0.1:{}", ports[operator])]);
        for (peer, port) in ports.iter().enumerate().filter(|(peer, _)| *peer != operator) {
            command.args(["--peer", &format!("{}=127.0.0.1:{port}", peer + 1)]);
        }
        command.args(TESTNET);
        Running::start(command, &self.folder.path().join(format!("dkg{operator}.log")))
    }

    fn has_files(&self, operator: usize) -> bool {
        ["cluster-lock.json", "validator_keys", "deposit-data.json"]
            .iter()
            .any(|name| self.home(operator).join(name).exists())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn four_operators_create_a_cluster_that_attests() {
    let participants = Participants::new();
    let definition = participants.plan("plan", BURN_ADDRESS);
    let ports = free_ports(OPERATORS);
    let mut ceremony: Vec<Running> =
        (0..OPERATORS).map(|operator| participants.dkg(operator, &ports, &definition)).collect();
    for operator in &mut ceremony {
        assert!(operator.wait(), "{}", operator.log());
        assert!(operator.log().contains("The cluster has been created."), "{}", operator.log());
    }
    for operator in 0..OPERATORS {
        assert!(participants.home(operator).join("validator_keys/passwords.sealed").exists());
        let home = participants.home(operator).display().to_string();
        let verified = run(&[&["cluster", "verify", &home][..], &TESTNET].concat());
        assert!(
            verified.status.success() && output_text(&verified).contains("deposits: passed"),
            "{}",
            output_text(&verified)
        );
    }
    let mut again = participants.dkg(0, &ports, &definition);
    assert!(!again.wait() && again.log().contains("already exists"), "{}", again.log());

    let mut cluster = TestCluster::with_operators(OPERATORS)
        .formed_in(participants.folder)
        .slot_ms(2_000)
        .slots_per_epoch(1)
        .start()
        .await;
    let mut window = cluster.window(1).await;
    wait_for_view(&mut window, "an attestation of the new cluster on the chain", |view| {
        let strips = view.clusters.iter().flat_map(|cluster| &cluster.strip);
        strips.clone().any(|duty| duty.mark == Mark::Done && duty.delay.is_some())
    })
    .await;
    assert_eq!(cluster.chain.lock().slashable_pairs(), []);
    cluster.stop(&[1, 2, 3, 4]);
}

#[test]
fn cluster_of_a_pedersen_ceremony_passes_the_same_checks() {
    let participants = Participants::new();
    let definition = participants.plan_with(&["--dkg-algorithm", "pedersen"], "plan", BURN_ADDRESS);
    let ports = free_ports(OPERATORS);
    let mut ceremony: Vec<Running> =
        (0..OPERATORS).map(|operator| participants.dkg(operator, &ports, &definition)).collect();
    for operator in &mut ceremony {
        assert!(operator.wait(), "{}", operator.log());
    }
    for operator in 0..OPERATORS {
        let home = participants.home(operator).display().to_string();
        let verified = run(&[&["cluster", "verify", &home][..], &TESTNET].concat());
        assert!(verified.status.success(), "{}", output_text(&verified));
        assert!(output_text(&verified).contains("deposits: passed"), "{}", output_text(&verified));
    }
}

#[test]
fn operator_killed_during_a_ceremony_resumes_it() {
    let participants = Participants::new();
    // Many keystores with strong passwords, so that the ceremony still runs when the operator is
    // killed.
    let definition = participants.plan_with(&["--num-validators", "40"], "plan", BURN_ADDRESS);
    let ports = free_ports(OPERATORS);
    let mut ceremony: Vec<Running> =
        (0..3).map(|operator| participants.dkg(operator, &ports, &definition)).collect();
    let mut killed = participants.dkg_with(&[], 3, &ports, &definition);
    killed.wait_for("1 of 7");
    killed.kill();
    ceremony.push(participants.dkg(3, &ports, &definition));
    for operator in &mut ceremony {
        assert!(operator.wait(), "{}", operator.log());
    }
    assert!(ceremony[3].log().contains("was interrupted at step"), "{}", ceremony[3].log());
    for operator in 0..OPERATORS {
        let home = participants.home(operator).display().to_string();
        let verified = run(&[&["cluster", "verify", &home][..], &TESTNET].concat());
        assert!(verified.status.success(), "{}", output_text(&verified));
        assert!(
            !participants.home(operator).join("ceremony.sealed").exists(),
            "operator {operator}"
        );
    }
}

// Shows: other-withdrawal-address
#[test]
fn different_withdrawal_address_stops_the_ceremony() {
    let participants = Participants::new();
    let ours = participants.plan("plan", BURN_ADDRESS);
    let theirs = participants.plan("other", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed");
    let ports = free_ports(OPERATORS);
    let mut ceremony: Vec<Running> =
        (0..3).map(|operator| participants.dkg(operator, &ports, &ours)).collect();
    for operator in &mut ceremony {
        operator.wait_for("3 of 4 are");
    }
    ceremony.push(participants.dkg(3, &ports, &theirs));
    for operator in &mut ceremony {
        assert!(!operator.wait(), "{}", operator.log());
        assert!(operator.log().contains("Everyone needs to start over"), "{}", operator.log());
    }
    let reports = ceremony.iter().filter(|operator| operator.log().contains("definition")).count();
    assert_eq!(reports, OPERATORS);
    assert!((0..OPERATORS).all(|operator| !participants.has_files(operator)));
}

// Shows: unsaved-key-shares
#[test]
fn operators_report_that_one_cannot_store_its_key_shares() {
    let participants = Participants::new();
    let definition = participants.plan("plan", BURN_ADDRESS);
    let ports = free_ports(OPERATORS);
    let mut ceremony: Vec<Running> =
        (0..3).map(|operator| participants.dkg(operator, &ports, &definition)).collect();
    for operator in &mut ceremony {
        operator.wait_for("3 of 4 are");
    }
    // The folder did not exist when the ceremony started.
    std::fs::create_dir(participants.home(1).join("validator_keys")).expect("the folder is ours");
    ceremony.push(participants.dkg(3, &ports, &definition));
    for operator in &mut ceremony {
        assert!(!operator.wait(), "{}", operator.log());
    }
    let has_journal =
        |operator: usize| participants.home(operator).join("ceremony.sealed").exists();
    assert!(
        ceremony[1].log().contains("key shares are saved") && has_journal(1),
        "{}",
        ceremony[1].log()
    );
    for other in [0, 2, 3] {
        let log = ceremony[other].log();
        assert!(
            log.contains("operator 2 aborted the ceremony") && log.contains("couldn't be saved"),
            "{other}: {log}"
        );
        let claims_none = log.contains("No keys were saved");
        let has_share = participants.has_files(other) || has_journal(other);
        assert_eq!(claims_none, !has_share, "{other}: the log is wrong about its files: {log}");
    }
    // Without the folder in its way, the operator writes its files alone.
    std::fs::remove_dir(participants.home(1).join("validator_keys")).expect("the folder is ours");
    participants.dkg(1, &ports, &definition).wait_for("7 of 7");
    assert!(participants.has_files(1));
}
