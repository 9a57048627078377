//! Clusters of real processes over real sockets, and the command line.

#![allow(clippy::indexing_slicing, clippy::panic, reason = "helpers of a test fail as tests do")]

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use hearth_testkit::LATE;
use hearth_tests::{Running, TIMEOUT, free_ports, hearth, node_commands, output_text, run};
use serde_json::Value;

/// Short slots, because tests wait for them.
const SLOT_MS: &str = "1500";

/// Slots with time for a round without leader on a busy machine.
const LONG_SLOT_MS: &str = "3000";

/// Runs a demo, and returns its verdict. Fails after a slashable pair or a crash.
fn verdict_of(demo: &mut Command) -> Value {
    let output = demo.stdin(Stdio::null()).output().expect("hearth starts");
    let verdict: Value = serde_json::from_slice(&output.stdout)
        .map_err(|_| output_text(&output))
        .expect("a verdict");
    assert_eq!(verdict["slashable_pairs"], 0, "{verdict:#}");
    assert_eq!(verdict["crashes"], serde_json::json!([]), "{verdict:#}");
    assert_eq!(verdict["passed"], output.status.success(), "{}", output_text(&output));
    verdict
}

/// The same, and fails as lateness if the demo has missed a duty.
fn passed(demo: &mut Command) -> Value {
    let verdict = verdict_of(demo);
    assert_eq!(verdict["passed"], true, "{LATE} {verdict:#}");
    verdict
}

fn demo(slot_ms: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(hearth());
    command.args(["demo", "--json", "--slot-ms", slot_ms]).args(arguments);
    command
}

#[test]
fn demo_includes_every_attestation() {
    let verdict = passed(&mut demo(
        SLOT_MS,
        &["--slots", "6", "--validators", "3", "--slots-per-epoch", "2"],
    ));
    assert_eq!(verdict["included"], verdict["duties"], "{LATE} {verdict:#}");
    assert!(
        verdict["first_inclusion_ms"].as_u64().is_some_and(|ms| ms < 30_000),
        "{LATE} {verdict:#}"
    );
}

#[test]
fn committee_of_ssv_network_performs_all_duties_also_without_one_operator() {
    let arguments = [
        "--ssv",
        "--all-duties",
        "--slots",
        "10",
        "--validators",
        "2",
        "--slots-per-epoch",
        "2",
        "--kill",
        "3@7",
    ];
    // A payload is due halfway through its slot. Half a short slot isn't enough on a busy machine.
    let verdict = passed(&mut demo(LONG_SLOT_MS, &arguments));
    for (duty, least) in [
        ("block", 3),
        ("proposer preference", 3),
        ("payload envelope", 3),
        ("payload attestation", 1),
    ] {
        assert!(
            verdict["served"][duty]["done"].as_u64() >= Some(least),
            "{LATE} {duty}: {verdict:#}"
        );
    }
}

#[test]
fn cluster_of_a_key_ceremony_attests_and_infosync_includes_every_operator() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let keep = folder.path().join("kept");
    let mut demo =
        demo(SLOT_MS, &["--dkg", "--validators", "2", "--slots", "9", "--slots-per-epoch", "4"]);
    let verdict = passed(demo.arg("--keep").arg(&keep).env("HEARTH_LOG", "debug"));
    assert!(verdict["duties"].as_u64() > Some(0), "{verdict}");
    for node in 0..4 {
        let log = keep.join(format!("node{node}/hearth.log"));
        let log = std::fs::read_to_string(&log).expect("every operator has a log");
        let compared: Vec<&str> =
            log.lines().filter(|line| line.contains("infosync finished")).collect();
        let full =
            |line: &&str| line.contains("heard=4") && line.contains("/charon/consensus/qbft/2.0.0");
        assert!(compared.iter().any(full), "{LATE} operator {}: {compared:?}", node + 1);
    }
}

/// An operator is killed after the fork, and comes back. Only the start and the two slots around
/// the fork have an excuse, because a threshold stays online.
#[test]
fn cluster_crosses_izar_with_all_duties_and_one_killed_operator_causes_no_miss() {
    let arguments = ["--fork", "izar", "--all-duties", "--slots", "7", "--kill", "3@2-4"];
    let verdict = passed(&mut demo(LONG_SLOT_MS, &arguments));
    for duty in
        ["attestation", "block", "payload envelope", "payload attestation", "proposer preference"]
    {
        let done = verdict["izar"]["served"][duty]["done"].as_u64();
        assert!(done >= Some(5), "{LATE} {duty}: {verdict:#}");
    }
}

#[test]
fn cluster_stops_without_two_operators_and_resumes() {
    let verdict =
        passed(&mut demo(LONG_SLOT_MS, &["--slots", "14", "--kill", "2@3-8", "--kill", "4@3-8"]));
    let missed = verdict["missed"].as_array().expect("a list");
    let why = |missed: &Value| missed["why"].as_str().unwrap_or_default().to_owned();
    assert!(
        missed.iter().any(|m| why(m).contains("2 operators were online, but 3 are needed")),
        "{verdict:#}"
    );
    let slots = missed.iter().filter_map(|m| m["slot"].as_str()?.parse::<u64>().ok());
    assert!(slots.max().is_some_and(|last| last < 12), "{LATE} it does not resume: {verdict:#}");
}

/// An SSV operator survives the death of its signer, and is then killed. The other three miss
/// nothing, so only the crashes can fail the demo.
#[cfg(target_os = "linux")]
#[test]
fn node_that_crashes_fails_the_demo() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let keep = folder.path().join("kept");
    let mut command = Command::new(hearth());
    command.args(["demo", "--ssv", "--slots", "4", "--slot-ms", SLOT_MS, "--keep"]).arg(&keep);
    let mut demo = Running::start(command, &folder.path().join("demo.log"));
    demo.wait_for("slot    0");

    let is_first_operator = |process: &u32| {
        let line = std::fs::read_to_string(format!("/proc/{process}/cmdline"));
        line.is_ok_and(|line| line.contains("kept/node0"))
    };
    let node = hearth_demo::process::children(demo.process()).into_iter().find(is_first_operator);
    let node = node.unwrap_or_else(|| panic!("{LATE} the demo has ended")).to_string();

    Command::new("pkill").args(["-KILL", "-P", &node]).status().expect("pkill starts");
    let deadline = Instant::now() + TIMEOUT;
    let node_log = || std::fs::read_to_string(keep.join("node0/hearth.log")).unwrap_or_default();
    while !node_log().contains("runner failed") {
        assert!(demo.is_running(), "{LATE} the demo has ended: {}", node_log());
        demo.assert_in_time(deadline, "the failure of the runner");
        std::thread::sleep(Duration::from_millis(20));
    }
    Command::new("kill").args(["-KILL", &node]).status().expect("kill starts");

    assert!(!demo.wait(), "{}", demo.log());
    let output = demo.log();
    let crashes: Vec<_> = output.lines().filter(|line| line.contains(" crashed: ")).collect();
    assert_eq!(crashes.len(), 2, "{LATE} {output}");
    assert!(crashes[0].starts_with("Operator 1 crashed: signal: 9"), "{output}");
    assert!(crashes[1].starts_with("Operator 1 crashed: "), "{output}");
}

/// One operator sends hundreds of invalid messages per second.
// Shows: message-flood
#[test]
fn invalid_messages_cost_no_duty_and_few_log_lines() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let keep = folder.path().join("kept");
    passed(demo(LONG_SLOT_MS, &["--slots", "6", "--flood", "4", "--keep"]).arg(&keep));
    for node in 0..3 {
        let log =
            std::fs::read_to_string(keep.join(format!("node{node}/hearth.log"))).expect("a log");
        let refused = log.lines().filter(|line| line.contains("rejected message")).count();
        assert!((1..100).contains(&refused), "operator {}: {refused} lines", node + 1);
        assert!(log.contains("too many invalid messages, ignoring peer"), "operator {}", node + 1);
    }
}

#[test]
fn random_crashes_never_cause_a_slashable_pair() {
    let verdict = verdict_of(&mut demo(SLOT_MS, &["--slots", "20", "--chaos", "11"]));
    assert!(
        verdict["included"].as_u64().is_some_and(|included| included > 0),
        "{LATE} {verdict:#}"
    );
}

/// Starts one node of a cluster with a beacon node that is not running. Returns the node's folder,
/// the address of the beacon node and the node.
fn waiting_node(folder: &Path) -> (String, String, Running) {
    let cluster = folder.join("cluster");
    let made = Command::new(hearth())
        .args([
            "create",
            "cluster",
            "--nodes",
            "4",
            "--network",
            "hoodi",
            "--insecure-keys",
            "--cluster-dir",
        ])
        .arg(&cluster)
        .args(["--withdrawal-addresses", "0x000000000000000000000000000000000000dEaD"])
        .args(["--fee-recipient-addresses", "0x000000000000000000000000000000000000dEaD"])
        .output()
        .expect("hearth starts");
    assert!(made.status.success(), "{}", output_text(&made));

    let nowhere = format!("http://127.0.0.1:{}", free_ports(1)[0]);
    let mut commands = node_commands(&cluster, 4, |_| &nowhere);
    let mut node = Running::start(commands.remove(0), &folder.join("node.log"));
    let lock = cluster.join("node0/hearth.lock");
    let deadline = Instant::now() + TIMEOUT;
    while !(lock.exists() && node.log().contains("waiting for beacon node")) {
        node.assert_in_time(deadline, "a node that waits for its beacon node");
        std::thread::sleep(Duration::from_millis(20));
    }
    (cluster.join("node0").display().to_string(), nowhere, node)
}

#[test]
fn folder_in_use_is_refused() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (data_dir, nowhere, mut node) = waiting_node(folder.path());
    let second =
        run(&["run", "--time-servers", "off", "--data-dir", &data_dir, "--beacon-node", &nowhere]);
    assert!(!second.status.success());
    assert!(
        output_text(&second).contains("another Hearth process is already using"),
        "{}",
        output_text(&second)
    );

    node.terminate();
    assert!(node.wait(), "{}", node.log());
}

#[test]
fn commands_show_and_stop_a_running_node() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (data_dir, nowhere, mut node) = waiting_node(folder.path());
    let ask = |arguments: &[&str]| run(&[arguments, &["--data-dir", &data_dir]].concat());
    let json = |arguments: &[&str]| -> Value {
        let output = ask(&[arguments, &["--json"]].concat());
        serde_json::from_slice(&output.stdout).map_err(|_| output_text(&output)).expect("an answer")
    };

    // Exit code 3: it responds, but does not sign.
    let status = ask(&["status"]);
    assert_eq!(status.status.code(), Some(3), "{}", output_text(&status));
    assert!(output_text(&status).contains(&nowhere), "{}", output_text(&status));
    assert_eq!(ask(&["doctor"]).status.code(), Some(3));
    assert_eq!(json(&["doctor"])["verdict"], "failing");
    let view = json(&["status"]);
    assert_eq!(view["clusters"][0]["seats"].as_array().map(Vec::len), Some(4), "{view:#}");
    assert_eq!(view["clusters"][0]["seats"][0]["me"], true, "{view:#}");
    assert_eq!(json(&["validator", "duties"])["duties"].as_array().map(Vec::len), Some(0));
    assert!(ask(&["alerts"]).status.success());
    assert_eq!(json(&["cluster", "diversity"])["verdict"]["uncertain"], true, "no client is known");
    assert_eq!(json(&["cluster", "drill", "what-if", "--operator", "2"])["duties"], 0);

    let closed = ask(&["slashing", "show"]);
    assert!(output_text(&closed).contains("still starting"), "{}", output_text(&closed));

    // Without a terminal, the command cannot ask for confirmation.
    assert!(!ask(&["stop"]).status.success());
    assert!(node.is_running(), "{}", node.log());
    let stopped = ask(&["stop", "--yes"]);
    assert!(stopped.status.success(), "{}", output_text(&stopped));
    assert!(node.wait(), "{}", node.log());
    assert_eq!(ask(&["stop-reason"]).stdout, b"owner\n", "the app would start it again");

    let gone = ask(&["status"]);
    assert_eq!(gone.status.code(), Some(1), "{}", output_text(&gone));
    assert!(output_text(&gone).contains("What to do"), "{}", output_text(&gone));
}

/// The app keeps its node in the home of the user. The command runs in another folder.
#[cfg(target_os = "linux")]
#[test]
fn commands_find_the_node_of_the_app_before_it_has_a_cluster() {
    let home = tempfile::tempdir().expect("a temporary folder");
    let data_dir = home.path().join(".local/share/hearth");
    let here = home.path().join("here");
    for folder in [&data_dir, &here] {
        std::fs::create_dir_all(folder).expect("the folder is ours");
    }
    let command = |arguments: &[&str]| {
        let mut command = Command::new(hearth());
        command.args(arguments).current_dir(&here).env("HOME", home.path());
        command.env("HEARTH_STATE_DIR", home.path().join("state"));
        command.env_remove("XDG_DATA_HOME").env_remove("HEARTH_DATA_DIR");
        command
    };
    let mut start = command(&["run", "--wait-for-cluster", "--time-servers", "off", "--data-dir"]);
    start.arg(&data_dir);
    let mut node = Running::start(start, &home.path().join("node.log"));
    let ask =
        |arguments: &[&str]| output_text(&command(arguments).output().expect("hearth starts"));
    let deadline = Instant::now() + TIMEOUT;
    while !ask(&["status"]).contains("running for") {
        node.assert_in_time(deadline, format_args!("a running node, not {}", ask(&["status"])));
        std::thread::sleep(Duration::from_millis(20));
    }
    assert!(!ask(&["status"]).contains("Using the data"), "there's only one node");

    // A script may run in the wrong folder.
    let refused = command(&["stop", "--yes"]).output().expect("hearth starts");
    let folder = data_dir.display().to_string();
    let text = output_text(&refused);
    assert!(
        !refused.status.success()
            && text.contains(&format!("hearth stop --yes --data-dir {folder}")),
        "{text}"
    );
    assert!(!text.contains("hearth run"), "that would create a second node: {text}");

    let checkout = here.join("hearth");
    std::fs::create_dir_all(checkout.join(".git")).expect("the folder is ours");
    let reaches_node = format!("hearth status --data-dir {folder}");
    let text = ask(&["charon", "create", "enr"]);
    assert!(text.contains("won't create a node") && text.contains(&reaches_node), "{text}");
    assert!(!checkout.join("charon-enr-private-key").exists());

    std::fs::remove_dir_all(&checkout).expect("the folder is ours");
    let text = ask(&["charon", "create", "enr"]);
    assert!(text.contains("this is a second node") && text.contains(&reaches_node), "{text}");
    let text = ask(&["status"]);
    assert!(
        text.contains("Another node is still running") && text.contains(&reaches_node),
        "{text}"
    );

    let stopped = ask(&["stop", "--yes", "--data-dir", &folder]);
    assert!(
        stopped.contains(&format!("hearth run --wait-for-cluster --data-dir {folder}")),
        "{stopped}"
    );
    assert!(node.wait(), "{}", node.log());
}

#[test]
fn restart_names_the_reason_if_the_node_cannot_sign() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (data_dir, nowhere, mut node) = waiting_node(folder.path());
    let mut command = Command::new(hearth());
    command.args(["restart", "--yes", "--data-dir", &data_dir]);
    let mut restart = Running::start(command, &folder.path().join("restart.log"));
    restart.wait_for("Ctrl-C stops this command, but not the node");
    let text = restart.log();
    assert!(text.contains("waiting for the beacon node") && text.contains(&nowhere), "{text}");
    restart.kill();
    node.terminate();
    assert!(node.wait(), "{}", node.log());

    let mut command = Command::new(hearth());
    command.args(["run", "--wait-for-cluster", "--time-servers", "off", "--data-dir", &data_dir]);
    let mut node = Running::start(command, &folder.path().join("unset.log"));
    let deadline = Instant::now() + TIMEOUT;
    while !run(&["logs", "--data-dir", &data_dir]).status.success() {
        node.assert_in_time(deadline, "a node that responds");
        std::thread::sleep(Duration::from_millis(20));
    }
    let restarted = run(&["restart", "--yes", "--data-dir", &data_dir]);
    let text = output_text(&restarted);
    // Exit code 3: it responds, but does not sign.
    assert_eq!(restarted.status.code(), Some(3), "{text}");
    assert!(text.contains("no beacon node is set"), "{text}");

    std::fs::write(Path::new(&data_dir).join("cluster-lock.json"), "{}").expect("it is ours");
    let restarted = run(&["restart", "--yes", "--data-dir", &data_dir]);
    let text = output_text(&restarted);
    assert_eq!(restarted.status.code(), Some(3), "{text}");
    assert!(text.contains("The cluster in node0 isn't running"), "{text}");
    node.terminate();
    assert!(node.wait(), "{}", node.log());
}

/// Root of the genesis validators of Hoodi.
const HOODI: &str = "0x212f13fc4df078b6cb7db228f1c8307566dcecf900867401a92023d7ba99cb5f";

#[test]
fn signing_history_of_a_stopped_node_is_imported_and_exported() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let (data_dir, _, mut node) = waiting_node(folder.path());
    node.terminate();
    assert!(node.wait(), "{}", node.log());
    let ask = |arguments: &[&str]| run(&[arguments, &["--data-dir", &data_dir]].concat());
    let lock =
        std::fs::read(Path::new(&data_dir).join("cluster-lock.json")).expect("the node has a lock");
    let lock: Value = serde_json::from_slice(&lock).expect("a lock is JSON");
    let share = &lock["distributed_validators"][0]["public_shares"][0];
    let history = serde_json::json!({
        "metadata": {"interchange_format_version": "5", "genesis_validators_root": HOODI},
        "data": [{
            "pubkey": share,
            "signed_blocks": [],
            "signed_attestations": [{"source_epoch": "41", "target_epoch": "42"}],
        }],
    });
    let source = folder.path().join("source.json");
    let again = folder.path().join("again.json");
    std::fs::write(&source, history.to_string()).expect("the folder is ours");
    let source = source.display().to_string();
    let again = again.display().to_string();

    let empty = ask(&["slashing", "show"]);
    assert!(output_text(&empty).contains("there is no signing history"), "{}", output_text(&empty));
    let previewed = ask(&["slashing", "import", &source, "--dry-run"]);
    assert!(
        output_text(&previewed).contains("nothing  ->  attestations 41"),
        "{}",
        output_text(&previewed)
    );
    assert!(!ask(&["slashing", "import", &source]).status.success(), "it needs a confirmation");
    assert!(output_text(&ask(&["slashing", "show"])).contains("there is no signing history"));
    let imported = ask(&["slashing", "import", &source, "--yes"]);
    assert!(output_text(&imported).contains("Imported"), "{}", output_text(&imported));
    let exported = ask(&["slashing", "export", &again, "--share-keys", "--json"]);
    assert!(exported.status.success(), "{}", output_text(&exported));
    let written: Value =
        serde_json::from_slice(&std::fs::read(&again).expect("it was written")).expect("JSON");
    assert_eq!(written["data"], history["data"]);
}

#[test]
fn wrong_input_is_reported() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let empty = folder.path().display().to_string();
    let absent = folder.path().join("absent").display().to_string();
    let garbage = folder.path().join("garbage.json");
    std::fs::write(&garbage, "{}").expect("the folder is ours");
    let garbage = garbage.display().to_string();
    for (name, arguments, expected) in [
        (
            "no such folder",
            vec![
                "run",
                "--time-servers",
                "off",
                "--data-dir",
                &absent,
                "--beacon-node",
                "http://127.0.0.1:1",
            ],
            "doesn't exist",
        ),
        (
            "no beacon node",
            vec!["run", "--time-servers", "off", "--data-dir", &empty],
            "--beacon-node",
        ),
        (
            "an empty folder",
            vec![
                "run",
                "--time-servers",
                "off",
                "--data-dir",
                &empty,
                "--beacon-node",
                "http://127.0.0.1:1",
            ],
            "charon-enr-private-key",
        ),
        (
            "a peer without number",
            vec!["run", "--time-servers", "off", "--data-dir", &empty, "--peer", "127.0.0.1:1"],
            "NUMBER=ADDRESS",
        ),
        ("an invalid lock", vec!["cluster", "verify", &garbage], "garbage.json"),
        ("a missing lock", vec!["cluster", "verify", &absent], "absent"),
        ("too few operators", vec!["create", "cluster", "--nodes", "2"], "nodes"),
        ("an invalid absence", vec!["demo", "--kill", "x"], "OPERATOR@SLOT"),
        ("an unknown operator", vec!["demo", "--kill", "9@1"], "4 operators"),
        ("an unknown word", vec!["fly"], "fly"),
    ] {
        let output = run(&arguments);
        assert!(!output.status.success(), "{name}: {}", output_text(&output));
        assert!(
            output_text(&output).contains(expected),
            "{name} should mention `{expected}`: {}",
            output_text(&output)
        );
        assert!(!output_text(&output).contains("panicked"), "{name}: {}", output_text(&output));
    }
}

#[test]
fn node_restored_from_a_backup_waits_before_it_signs() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    let mut demo = Command::new(hearth());
    demo.args(["demo", "--slots", "1000", "--json", "--keep", &path("cluster")]);
    let demo = Running::start(demo, &folder.path().join("demo.log"));
    let node = path("cluster/node0");
    let wait_for = |what: &str, condition: &dyn Fn() -> bool| {
        let deadline = Instant::now() + TIMEOUT;
        while !condition() {
            assert!(Instant::now() < deadline, "{LATE} {what}: {}", demo.log());
            std::thread::sleep(Duration::from_millis(250));
        }
    };
    wait_for("a node that signs", &|| run(&["status", "--data-dir", &node]).status.success());

    std::fs::write(path("words"), "amber bridge candle meadow\n").expect("the folder is ours");
    std::fs::write(path("wrong"), "amber bridge candle meadows\n").expect("the folder is ours");
    let file = path("sam.hearthbackup");
    let words = path("words");
    let wrong = path("wrong");
    let made = run(&["backup", "create", &file, "--data-dir", &node, "--passphrase-file", &words]);
    assert!(made.status.success(), "{}", output_text(&made));
    let refused = run(&["backup", "test", &file, "--passphrase-file", &wrong]);
    assert!(
        !refused.status.success() && output_text(&refused).contains("passphrase is incorrect"),
        "{}",
        output_text(&refused)
    );
    let tested = run(&["backup", "test", &file, "--passphrase-file", &words]);
    assert!(
        output_text(&tested).contains("can be restored. No keys were written"),
        "{}",
        output_text(&tested)
    );

    let new = path("new");
    let on_another_computer = |arguments: &[&str]| {
        let mut command = Command::new(hearth());
        command
            .args(arguments)
            .args(["--data-dir", &new])
            .env("HEARTH_STATE_DIR", path("other-computer"));
        command
    };
    let restore = |answer: &[&str]| {
        let mut all = vec!["backup", "restore", &file, "--passphrase-file", &words];
        all.extend(answer);
        on_another_computer(&all).output().expect("hearth starts")
    };
    let refused = restore(&[]);
    assert!(!refused.status.success() && !Path::new(&new).exists(), "{}", output_text(&refused));
    let restored = restore(&["--yes"]);
    assert!(restored.status.success(), "{}", output_text(&restored));

    // The restored node has a beacon node but no peers. Only its own status matters.
    let view = run(&["status", "--json", "--data-dir", &node]);
    let view: Value = serde_json::from_slice(&view.stdout).expect("an answer");
    let beacon = view["beacons"][0]["url"].as_str().expect("the demo has a beacon node").to_owned();
    let again = on_another_computer(&["run", "--time-servers", "off", "--beacon-node", &beacon]);
    let _again = Running::start(again, &folder.path().join("new.log"));
    let status = || output_text(&run(&["status", "--data-dir", &new]));
    wait_for("a node that waits", &|| {
        let status = status();
        // The wait is calm until the node finds that its peers are offline.
        let has_end = status.contains("This node is waiting until")
            || status.contains("Signing will resume in");
        status.contains("it was restored from a backup") && has_end
    });
    // The demo's epochs have one slot of three seconds. Without peers, nothing shows who attests on
    // its chain.
    wait_for("a node that has stopped waiting", &|| {
        let status = status();
        status.contains("Not signing: there are recent attestations on chain")
            && !status.contains("restored")
    });
}
