//! The signer of a node is a process of its own, which ends with its node and signs only valid
//! requests.

#![cfg(target_os = "linux")]
#![allow(clippy::indexing_slicing, reason = "helpers of a test fail as tests do")]

use std::io::{Read, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use hearth_api::alerts::AlertKind;
use hearth_api::view::NodeView;
use hearth_signer::keystore::Password;
use hearth_signer::splits::SplitFolder;
use hearth_signer_process::{
    AcceptSplit, AnyRequest, Chain, CloseGap, DutyMessages, FinishTable, HexBytes, Message,
    NewShareKey, OpenHistory, OpenShares, PublicShares, ReadSplits, ReadTable, Refusal,
    Registrations, Request, Round1, Sign, SignFree, dealer,
};
use hearth_slashing::leaves::SplitTask;
use hearth_ssv_owner::KeySplitter;
use hearth_testkit::{skip, write_program};
use hearth_tests::{
    GENESIS_FORK_VERSION, Running, TIMEOUT, create_cluster, hearth, new_chain, node_commands,
    open_window, wait_for_view, workspace,
};
use hearth_types::{
    AttestationData, Checkpoint, CommitteeIndex, DepositMessage, Epoch, Gwei, NonSlashableMessage,
    OperatorIndex, Root, ShareIndex, SignatureBytes, Slot, UnixMillis, ValidatorPubkey,
};
use hearth_xmss::UsedLeaves;
use hearth_xmss::split::Lifetime;
use hearth_xmss::testing::{PASSWORD, TestKey, context};
use rand::Rng;
use serde_json::Value;
use tempfile::TempDir;

/// Node that waits for a beacon node, with the number of its signer's process.
fn start_node(folder: &TempDir) -> (Running, String) {
    start_node_by(folder, |node| node)
}

/// The same for a node that another program starts. `by` returns the command of that program.
fn start_node_by(folder: &TempDir, by: impl FnOnce(Command) -> Command) -> (Running, String) {
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    let mut command = node_commands(folder.path(), 4, |_| "http://127.0.0.1:1").remove(0);
    command.env("HEARTH_STATE_DIR", folder.path().join("state"));
    let mut node = Running::start(by(command), &folder.path().join("node.log"));
    node.wait_for("waiting for beacon node");
    let log = node.log();
    let (_, signer) =
        log.split_once("signer runs in its own process process=").expect("it has a signer");
    let signer = signer.split_whitespace().next().expect("a number").to_owned();
    assert!(is_running(&signer), "{log}");
    let limits = std::fs::read_to_string(format!("/proc/{signer}/limits")).expect("it runs");
    let dumps =
        limits.lines().find(|line| line.starts_with("Max core file size")).expect("a limit");
    assert_eq!(
        dumps.split_whitespace().skip(4).take(2).collect::<Vec<_>>(),
        ["0", "0"],
        "no key is dumped"
    );
    (node, signer)
}

/// Whether a process runs. One that has ended may stay in the list until its parent has noticed.
fn is_running(process: &str) -> bool {
    let state = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    state.lines().any(|line| line.starts_with("State:") && !line.contains("zombie"))
}

// Shows: signer-ends-with-node
#[test]
fn signer_ends_when_its_node_is_killed() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (mut node, signer) = start_node(&folder);
    // A service manager may ask all processes to stop. The signer still waits for its node.
    let asked = Command::new("kill").args(["-TERM", &signer]).status();
    assert!(asked.expect("kill starts").success());
    node.kill();
    let killed = Instant::now();
    assert!(!node.log().contains("signer ended"), "{}", node.log());
    let deadline = killed + TIMEOUT;
    while is_running(&signer) {
        assert!(Instant::now() < deadline, "the signer outlives its node: {}", node.log());
        std::thread::sleep(Duration::from_millis(20));
    }
    println!("the signer ended {} ms after its node", killed.elapsed().as_millis());
}

#[test]
fn node_stops_when_its_signer_is_killed() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (mut node, signer) = start_node(&folder);
    let killed = Command::new("kill").args(["-KILL", &signer]).status();
    assert!(killed.expect("kill starts").success());
    assert!(!node.wait(), "a service manager would not start it again");
    assert!(node.log().contains("the signer stopped unexpectedly"), "{}", node.log());
}

#[test]
fn signer_of_the_service_locks_its_memory() {
    let service = workspace().join("installers/linux/hearth@.service");
    let service = std::fs::read_to_string(service).expect("a file of the package");
    assert!(service.contains("\nLimitMEMLOCK=infinity\n"), "{service}");
    let as_service = || {
        let mut command = Command::new("prlimit");
        command.arg("--memlock=unlimited:unlimited");
        command
    };
    if !as_service().arg("true").output().is_ok_and(|output| output.status.success()) {
        return skip("this system lets no process lock its memory");
    }
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (_node, signer) = start_node_by(&folder, |node| {
        let mut command = as_service();
        command.arg(node.get_program()).args(node.get_args());
        command.envs(node.get_envs().filter_map(|(name, value)| Some((name, value?))));
        command
    });
    let status = std::fs::read_to_string(format!("/proc/{signer}/status")).expect("it runs");
    let locked =
        status.lines().find_map(|line| line.strip_prefix("VmLck:")).expect("Linux reports it");
    assert_ne!(locked.trim(), "0 kB");
}

/// Signer without a node.
struct Signer(Child);

impl Signer {
    /// Starts the signer of a cluster. Also returns its greeting.
    fn greeted(cluster: &Path) -> (Self, Value) {
        let folder = cluster.join("node0");
        let mut command = Command::new(hearth());
        command
            .args(["signer", "--data-dir"])
            .arg(&folder)
            .args([format!("--cluster={}", Root::new([1; 32])), "--position=0".to_owned()])
            .env("HEARTH_STATE_DIR", cluster.join("state"));
        let child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
        let mut signer = Self(child.expect("hearth starts"));
        let greeting = serde_json::from_str(&signer.receive()).expect("a greeting");
        (signer, greeting)
    }

    /// Requests that the signer opens its key shares. Returns the reply.
    fn open_shares(&mut self, cluster: &Path, credentials: Root) -> String {
        let lock =
            std::fs::read_to_string(cluster.join("node0/cluster-lock.json")).expect("a lock");
        let lock: Value = serde_json::from_str(&lock).expect("a lock is JSON");
        let keys = &lock["distributed_validators"][0];
        let shares = serde_json::from_value(keys["public_shares"].clone()).expect("public keys");
        let validators = vec![PublicShares {
            validator: validator(cluster),
            shares,
            credentials: Some(credentials),
        }];
        self.ask(OpenShares { own: ShareIndex::new(1).expect("a share index"), validators })
    }

    /// Starts the signer of a cluster with an open signing history, as a node does.
    fn start(cluster: &Path) -> Self {
        let (mut signer, _) = Self::greeted(cluster);
        assert_eq!(signer.open_shares(cluster, PLANNED), r#"{"Ok":null}"#);
        let history = OpenHistory {
            chain: Chain::from(&new_chain(12_000, 32)),
            marker: None,
            epoch: Epoch::new(1),
            now: UnixMillis::new(0),
            registered: Registrations::Unwatched,
            knows_previous: false,
        };
        let opened = signer.ask(history);
        assert!(opened.starts_with(r#"{"Ok":"#), "{opened}");
        let close_gap = CloseGap::default();
        assert_eq!(signer.ask(close_gap), r#"{"Ok":null}"#);
        signer
    }

    fn send(&mut self, bytes: &[u8]) {
        let pipe = self.0.stdin.as_mut().expect("a pipe");
        pipe.write_all(bytes).expect("the signer reads");
    }

    fn receive(&mut self) -> String {
        let pipe = self.0.stdout.as_mut().expect("a pipe");
        let mut length = [0; 8];
        pipe.read_exact(&mut length).expect("a message");
        let mut text =
            vec![0; usize::try_from(u64::from_be_bytes(length)).expect("a short message")];
        pipe.read_exact(&mut text).expect("a message");
        String::from_utf8(text).expect("JSON")
    }

    fn call<R: Request>(&mut self, request: R) -> R::Reply {
        serde_json::from_str(&self.ask(request)).expect("a reply")
    }

    fn ask(&mut self, request: impl Into<AnyRequest>) -> String {
        let request: AnyRequest = request.into();
        self.send(&message(&serde_json::to_vec(&request).expect("a request is JSON")));
        self.receive()
    }
}

impl Drop for Signer {
    fn drop(&mut self) {
        let _ended = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Withdrawal credentials that a signer learns first.
const PLANNED: Root = Root::new([1; 32]);

fn validator(cluster: &Path) -> ValidatorPubkey {
    *hearth_tests::pubkeys(cluster).first().expect("a validator")
}

/// Bytes with their length in front.
fn message(bytes: &[u8]) -> Vec<u8> {
    let length = u64::try_from(bytes.len()).expect("a short message");
    [&length.to_be_bytes()[..], bytes].concat()
}

/// Number of seccomp filters of a process. `None`: the kernel has no seccomp.
fn filters(process: u32) -> Option<u32> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).expect("it runs");
    status.lines().find_map(|line| line.strip_prefix("Seccomp_filters:")?.trim().parse().ok())
}

// Shows: signer-rights
#[test]
fn process_of_the_signer_is_confined_before_its_first_request() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    let (mut signer, greeting) = Signer::greeted(folder.path());
    // A container can have filters of its own.
    match filters(std::process::id()) {
        Some(inherited) => assert_eq!(filters(signer.0.id()), Some(inherited + 1), "{greeting}"),
        None => skip("this kernel has no seccomp: system calls of the signer are not tested"),
    }
    // A unit test of the signer compares this report with the features of the kernel.
    if greeting["confinement"]["files"] == false {
        return skip("this kernel has no Landlock: files of the signer are not tested");
    }
    // A signer follows only the links that exist at its start.
    let inside = folder.path().join("node0/validator_keys");
    let outside = folder.path().join("outside");
    // A copy, because a moved folder keeps its rights.
    assert!(
        Command::new("cp")
            .arg("-r")
            .args([&inside, &outside])
            .status()
            .expect("cp starts")
            .success()
    );
    std::fs::remove_dir_all(&inside).expect("the folder is ours");
    std::os::unix::fs::symlink(&outside, &inside).expect("the folder is ours");
    let refused = signer.open_shares(folder.path(), PLANNED);
    assert!(refused.starts_with(r#"{"Err":"#), "it reads files outside its cluster: {refused}");
    let (mut later, _) = Signer::greeted(folder.path());
    assert_eq!(later.open_shares(folder.path(), PLANNED), r#"{"Ok":null}"#);
}

// Shows: signer-rights
#[test]
fn confined_signer_takes_a_split_from_the_dealers_process_and_keeps_it() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = |name: &str| folder.path().join(name);
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    let mut signer = Signer::start(folder.path());
    let keys = [(); 4].map(|()| signer.call(NewShareKey).expect("a key"));

    let (key, remembered) = (TestKey::new(1, 12345), UsedLeaves::default());
    let mut context = context(4, 3);
    context.genesis_validators_root = new_chain(12_000, 32).genesis_validators_root;
    let used = key.used_leaves_json(context.genesis_validators_root, &remembered);
    std::fs::write(path("keystore-1.json"), key.keystore_json()).expect("the folder is ours");
    std::fs::write(path("signing_protection-1.json"), used).expect("the folder is ours");
    let order = dealer::DealOrder {
        record: key.record(),
        context,
        lifetime: Lifetime {
            first_epoch: Epoch::new(9),
            epochs: 1,
            period: 32,
            slots_per_epoch: 32,
        },
        recipients: keys.iter().map(|key| key.recipient.clone()).collect(),
        remembered,
        output: path("split"),
    };
    let (program, password) = (hearth(), Password::new(PASSWORD));
    let dealt = dealer::deal(
        Some(program.as_ref()),
        &path("keystore-1.json"),
        &password,
        &order,
        &mut |_, _| true,
    );
    let split = dealt.expect("a split");

    let read = |name: &str| std::fs::read(order.output.join(name)).expect("the dealer wrote it");
    let stored = signer.call(AcceptSplit {
        key: keys[0].clone(),
        description: String::from_utf8(read(dealer::DESCRIPTION_FILE)).expect("JSON"),
        encrypted_share: HexBytes(read(&dealer::share_file(
            OperatorIndex::new(0).expect("a seat"),
        ))),
    });
    SplitFolder(&path("node0")).store(&stored.expect("its share")).expect("the folder is ours");
    assert_eq!(
        signer.call(ReadTable { split, offset: 0, piece: HexBytes(read(dealer::TABLE_FILE)) }),
        Ok(())
    );
    assert_eq!(signer.call(FinishTable { split, vrf_cache: None }), Ok(()));

    let counter = || {
        std::fs::read(path(&format!("state/records/{}-1.leaves", "01".repeat(32))))
            .expect("a counter")
    };
    let (before, trial) = (
        counter(),
        Round1 { split, task: SplitTask::Trial, now: UnixMillis::new(0), decision: None },
    );
    let parts = signer.call(trial.clone()).expect("its parts");
    assert!(parts.0.len() == 60 && counter() > before);

    drop(signer);
    let mut signer = Signer::start(folder.path());
    assert_eq!(signer.call(ReadSplits).expect("a report").splits, [(split, true)].into());
    assert_eq!(signer.call(trial), Ok(parts));
}

fn vote(head: u8) -> AttestationData {
    let checkpoint = |epoch| Checkpoint { epoch: Epoch::new(epoch), root: Root::new([2; 32]) };
    AttestationData {
        slot: Slot::new(64),
        index: CommitteeIndex::new(0),
        beacon_block_root: Root::new([head; 32]),
        source: checkpoint(1),
        target: checkpoint(2),
    }
}

#[test]
fn refusal_tells_a_conflict_from_a_missing_key_share() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    let mut signer = Signer::start(folder.path());
    let ours = validator(folder.path());
    let mut refusal = |validator, head| {
        let reply = signer.ask(Sign(DutyMessages {
            messages: vec![(validator, Message::Vote(vote(head)))],
            decision: None,
        }));
        let [signed]: [Result<SignatureBytes, Refusal>; 1] =
            serde_json::from_str(&reply).expect("one result");
        signed.err()
    };
    assert_eq!(refusal(ours, 3), None);
    let conflict = refusal(ours, 4);
    assert!(conflict.as_ref().is_some_and(Refusal::is_slashable), "{conflict:?}");
    let unknown = refusal(ValidatorPubkey::new([9; 48]), 3);
    assert!(matches!(unknown, Some(Refusal::UnknownValidator(_))), "{unknown:?}");
}

#[test]
fn signer_signs_deposits_only_for_the_first_withdrawal_credentials() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    let mut signer = Signer::start(folder.path());
    let pubkey = validator(folder.path());
    let later = Root::new([2; 32]);
    signer.open_shares(folder.path(), later);
    for (credentials, expected) in [(PLANNED, None), (later, Some(Refusal::Deposit))] {
        let deposit = DepositMessage {
            pubkey,
            withdrawal_credentials: *credentials.as_bytes(),
            amount: Gwei::new(1),
        };
        let reply = signer.ask(SignFree(vec![(pubkey, NonSlashableMessage::Deposit(deposit))]));
        let signed: Result<Vec<SignatureBytes>, Refusal> =
            serde_json::from_str(&reply).expect("a result");
        assert_eq!(signed.err(), expected, "{credentials}");
    }
}

// Shows: signer-pipe
#[test]
fn signer_signs_nothing_for_random_bytes() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    let messages = vec![(validator(folder.path()), Message::Vote(vote(3)))];
    let mut random = [0; 4_096];
    rand::rng().fill_bytes(&mut random);
    for bytes in [random.to_vec(), message(&random)] {
        let mut signer = Signer::start(folder.path());
        let signed = signer.ask(Sign(DutyMessages { messages: messages.clone(), decision: None }));
        assert!(signed.starts_with(r#"[{"Ok":"0x"#), "{signed}");
        signer.send(&bytes);
        let mut replies = Vec::new();
        signer
            .0
            .stdout
            .as_mut()
            .expect("a pipe")
            .read_to_end(&mut replies)
            .expect("the signer ends");
        assert!(replies.is_empty(), "{random:?}: {}", String::from_utf8_lossy(&replies));
        assert!(!signer.0.wait().expect("it has ended").success());
    }
}

// Shows: signer-alert
#[tokio::test]
async fn signer_inside_the_node_raises_an_alert() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    let mut command = node_commands(folder.path(), 4, |_| "http://127.0.0.1:1").remove(0);
    command
        .env("HEARTH_STATE_DIR", folder.path().join("state"))
        .env("HEARTH_SIGNER_IN_NODE", "true");
    let mut node = Running::start(command, &folder.path().join("node.log"));
    let mut window = open_window(&folder.path().join("node0"), &mut node).await;
    let is_raised = |view: &NodeView| {
        view.alerts.iter().any(|alert| matches!(alert.kind, AlertKind::SignerInNode { .. }))
    };
    wait_for_view(&mut window, "an alert about the signer", is_raised).await;
}

// Shows: whole-keys
#[test]
fn whole_keys_are_opened_by_a_child_without_a_network() {
    let Some(inherited) = filters(std::process::id()) else {
        return skip("this kernel has no seccomp: the process that splits keys is not tested");
    };
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "friends", 4, GENESIS_FORK_VERSION, &[]);
    // Any keystore is a key. The program leaves the number of its process.
    let keys = folder.path().join("node0/validator_keys");
    let program = folder.path().join("program");
    write_program(
        &program,
        &format!("#!/bin/sh\necho $$ > \"$0.pid\"\nexec '{}' \"$@\"\n", hearth().display()),
    );
    let (splitter, opened) =
        KeySplitter::open(Some(&program), &keys, &[], None, &mut |_, _| true).expect("it opens");
    let child = std::fs::read_to_string(folder.path().join("program.pid")).expect("it has started");
    assert_eq!(
        (opened.validators.len(), filters(child.trim().parse().expect("a number"))),
        (1, Some(inherited + 1))
    );
    drop(splitter);
    assert!(!is_running(child.trim()));
}
