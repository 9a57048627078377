//! A node signs while unwanted traffic uses its connections and files.

#![cfg(target_os = "linux")]

use std::io::ErrorKind;
use std::process::Command;

use hearth_api::client::Client;
use hearth_api::commands::AlertsRequest;
use hearth_api::message::Role;
use hearth_testkit::{LATE, missing};
use hearth_tests::TestCluster;

use crate::closed_network::{Place, enter};
use crate::unknown_peers::{UnknownPeers, attesting_cluster, slots_without_votes};

/// Limit of open files. Others can hold 128 handshakes, and 80 connections to metrics and the
/// validator API. The node itself needs about 50 files.
const FILES: &str = "--nofile=300:300";
/// Code of the alert about them.
const FLOOD: &str = "connection_flood";

/// Counts the open files of operator 1. `None` without root, because a node doesn't let other
/// processes of its user inspect it.
fn open_files(cluster: &TestCluster) -> Option<usize> {
    match std::fs::read_dir(format!("/proc/{}/fd", cluster.process(1))) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => None,
        files => Some(files.expect("it runs").count()),
    }
}

/// Kinds of the alerts of operator 1 that began after a time, and all alerts about unknown peers.
async fn alerts_since(cluster: &TestCluster, since_ms: u64) -> Vec<String> {
    let mut client =
        Client::connect(&cluster.home(1), Role::Cli).await.expect("the owner can connect");
    let alerts = client.alerts(AlertsRequest { past: 100 }).await.expect("it responds");
    let all =
        alerts.current.iter().chain(&alerts.past).map(|alert| (alert.kind.code(), alert.since_ms));
    // The battery belongs to the computer that runs the test.
    let all = all.filter(|(code, _)| code != "on_battery");
    all.filter(|(code, began_ms)| code == FLOOD || *began_ms > since_ms)
        .map(|(code, _)| code)
        .collect()
}

// Shows: no-core-dump
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn unwanted_traffic_costs_no_duty_and_no_open_file() {
    let own = "bounds::unwanted_traffic_costs_no_duty_and_no_open_file";
    let place = enter(&["--exact", own, "--ignored", "--nocapture"]);
    if place == Place::Done {
        return;
    }
    let router = place == Place::Inside;
    let (mut cluster, ports) = attesting_cluster(&std::env::temp_dir(), (6_000, 2), router).await;
    let process = cluster.process(1);
    let limits = std::fs::read_to_string(format!("/proc/{process}/limits")).expect("it runs");
    let dumps =
        limits.lines().find(|line| line.starts_with("Max core file size")).expect("a limit");
    assert_eq!(
        dumps.split_whitespace().skip(4).take(2).collect::<Vec<_>>(),
        ["0", "0"],
        "no key is dumped"
    );
    let limited = Command::new("prlimit").args(["--pid", &process.to_string(), FILES]).status();
    assert!(limited.expect("util-linux is there").success());

    // From now on operator 1 is needed for every attestation.
    cluster.stop(&[4]);
    cluster.epochs_pass(1).await;
    let files = open_files(&cluster);
    if files.is_none() {
        missing("counting a node's open files needs root");
    }
    let unknown = UnknownPeers::connect(&cluster, &ports, router);
    let before = cluster.head();
    cluster.restart(&[2]);
    let votes_again =
        |cluster: &TestCluster| !cluster.votes_since(before.saturating_add(3)).is_empty();
    cluster.until("operator 2 is online again", votes_again).await;
    let from = cluster.epochs_pass(4).await;
    // The restart of operator 2 can cause alerts until here.
    let since_ms = hearth_sim::http::now().get();
    // The alert begins after two to four minutes of traffic.
    cluster.epochs_pass(12).await;
    assert_eq!(
        slots_without_votes(&cluster, from),
        [0; 0],
        "{LATE} since {from}: {}",
        cluster.log(1)
    );

    unknown.end();
    cluster.until("every file is closed again", |cluster| open_files(cluster) <= files).await;
    // Late duties raise further alerts.
    assert_eq!(alerts_since(&cluster, since_ms).await, [FLOOD], "{LATE} {}", cluster.log(1));
}
