//! A node restarts into a newer version of its program, which another program has installed.

use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use hearth_api::commands::StatusRequest;
use hearth_api::updates::{UpdateChoice, UpdateRequest, UpdateState};
use hearth_testkit::LATE;
use hearth_tests::{Running, TIMEOUT, hearth, open_window, wait_for_view};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_runs_a_newer_program_in_the_same_process() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let program = folder.path().join("hearth");
    let home = folder.path().join("home");
    fs::create_dir(&home).expect("a folder");
    if fs::hard_link(hearth(), &program).is_err() {
        fs::copy(hearth(), &program).expect("the program can be copied");
    }
    let mut command = Command::new(&program);
    command.args(["run", "--wait-for-cluster", "--time-servers", "off", "--data-dir"]).arg(&home);
    command.env("HEARTH_STATE_DIR", folder.path().join("state"));
    let mut node = Running::start(command, &folder.path().join("node.log"));
    let mut window = open_window(&home, &mut node).await;
    let started_ms = wait_for_view(&mut window, "that it runs", |_| true).await.node.started_ms;

    // A newer version that behaves like this one.
    let newer = folder.path().join("newer");
    let script = format!(
        "#!/bin/sh\nif [ \"$1\" = --version ]; then echo hearth 99.0.0; else exec '{}' \"$@\"; fi\n",
        hearth().display()
    );
    hearth_testkit::write_program(&newer, &script);
    fs::rename(&newer, &program).expect("a package manager replaces the program");

    let choose = |choice| UpdateRequest { choice };
    window.update(choose(UpdateChoice::Check)).await.expect("it responds");
    let newer = UpdateState::Installed { version: "99.0.0".into() };
    wait_for_view(&mut window, "the newer version", |view| view.node.updates.state == newer).await;
    window.update(choose(UpdateChoice::Now)).await.expect("it responds");
    let deadline = Instant::now() + TIMEOUT;
    let mut restarted = false;
    while !restarted {
        assert!(Instant::now() < deadline, "{LATE} it does not restart: {}", node.log());
        tokio::time::sleep(Duration::from_millis(20)).await;
        // Fails if the process has ended.
        let view = open_window(&home, &mut node).await.status(StatusRequest {}).await;
        restarted = view.is_ok_and(|view| view.node.started_ms > started_ms);
    }
    node.terminate();
    assert!(node.wait(), "{}", node.log());
}
