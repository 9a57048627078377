//! The data directory that the system service runs, and a node that's somewhere else.

use std::fs;
use std::process::Command;

use hearth_tests::{Running, hearth, output_text, workspace};

#[test]
fn hints_lead_to_the_services_directory_and_explain_the_move() {
    let home = tempfile::tempdir().unwrap();
    let command = |line: &str| {
        let mut command = Command::new(hearth());
        command.args(line.split(' ')).current_dir(home.path()).env("HOME", home.path());
        command.env("HEARTH_STATE_DIR", home.path().join("state"));
        command
    };
    let ask = |line: &str| output_text(&command(line).output().unwrap());
    let service = home.path().join(".local/share/hearth").display().to_string();
    let elsewhere = home.path().join("hearth");

    let start = format!("run --wait-for-cluster --data-dir {service}");
    for line in ["status", "run"] {
        let hint = ask(line);
        assert!(hint.contains(&format!("hearth {start}")), "{hint}");
    }

    fs::create_dir(&elsewhere).unwrap();
    let lock = workspace().join("tests/recorded/cluster/node0/cluster-lock.json");
    fs::copy(lock, elsewhere.join("cluster-lock.json")).unwrap();
    let run = command(&format!("{start} --time-servers off"));
    let mut node = Running::start(run, &home.path().join("node.log"));
    node.wait_for("no cluster yet");
    assert!(node.log().contains("not in the service's data directory"), "{}", node.log());

    let move_it = format!("mv -T {} {service}\n", elsewhere.display());
    for side in ["status".to_owned(), format!("status --data-dir {service}")] {
        let status = ask(&side);
        assert!(status.contains("has no cluster") && status.contains(&move_it), "{status}");
    }

    // Without a terminal, the node could have been started by anything.
    let stopped = ask(&format!("stop --yes --data-dir {service}"));
    assert!(stopped.contains("unless something restarts it"), "{stopped}");
    assert!(node.wait(), "{}", node.log());
}
