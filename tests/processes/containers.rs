//! A node in a container. No container engine runs here: the node gets the image's variable, and
//! the test starts it again as a restart policy would.

use std::fs;
use std::process::Command;

use hearth_tests::{Running, hearth, output_text, workspace};

const WAITS: &str = "container keeps running";
const RUNS: &str = "no cluster yet";

#[test]
fn stopped_node_stays_off_until_its_owner_starts_it() {
    let image = fs::read_to_string(workspace().join("installers/container/Containerfile")).unwrap();
    assert!(image.contains("HEARTH_KEPT_RUNNING_BY=container"));

    let volume = tempfile::tempdir().unwrap();
    let command = |line: &str| {
        let mut command = Command::new(hearth());
        command.args(line.split(' ')).current_dir(volume.path());
        command.env("HEARTH_KEPT_RUNNING_BY", "container");
        command.env("HEARTH_STATE_DIR", volume.path().join("state"));
        command
    };
    let exec = |line: &str| output_text(&command(line).output().unwrap());
    let start_container = |log: &str| {
        let run = command("run --wait-for-cluster --time-servers off");
        Running::start(run, &volume.path().join(log))
    };

    // The service's directory isn't on a volume, so no hint may name it.
    let data_dir = volume.path().join("hearth");
    let start = format!("hearth run --wait-for-cluster --data-dir {}", data_dir.display());
    assert!(exec("status").contains(&start));

    let mut container = start_container("first.log");
    container.wait_for(RUNS);
    assert!(exec("run").contains("already running"));
    let stopped = exec("stop --yes");
    assert!(stopped.contains("stays off even if") && stopped.contains(&start), "{stopped}");
    container.wait_for(WAITS);
    container.terminate();
    assert!(container.wait(), "{}", container.log());

    let mut container = start_container("second.log");
    container.wait_for(WAITS);
    assert!(exec("status").contains("run this in the container"));

    // Replacing the data directory, as a restore does, doesn't start the node either.
    fs::rename(&data_dir, volume.path().join("old")).unwrap();
    fs::create_dir(&data_dir).unwrap();
    assert!(exec("run --builders").contains("yours would be lost"));
    assert!(!container.log().contains(RUNS), "{}", container.log());

    assert!(exec("run").contains("running your node again"));
    container.wait_for(RUNS);
    container.terminate();
    assert!(container.wait(), "{}", container.log());

    hearth_monitor::lifetime::record_export(&data_dir);
    let mut container = start_container("third.log");
    container.wait_for("Don't start this node");
    assert!(!container.log().contains("to start it, run"), "{}", container.log());
    container.terminate();
    assert!(container.wait(), "{}", container.log());
}
