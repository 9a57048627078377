//! Forks that are scheduled while nodes run, and Gloas on networks with and without real money.

#![allow(clippy::indexing_slicing, reason = "helpers of a test fail as tests do")]

use std::process::Command;
use std::time::Duration;

use hearth_api::alerts::Severity;
use hearth_api::duty::{DutyMark, Mark};
use hearth_api::view::NodeView;
use hearth_crypto::bls::PublicKey;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::LATE;
use hearth_tests::{
    BURN_ADDRESS, GENESIS_FORK_VERSION, Running, SlashingWatch, create_cluster, hearth, new_chain,
    node_commands, open_window, output_text, pubkeys, wait_for_view,
};
use hearth_types::{Epoch, ForkName, ForkSchedule, ForkVersion, ScheduledFork, Slot};

const OPERATORS: usize = 3;
/// First epoch of a fork that the nodes know from their start.
const FORK: Epoch = Epoch::new(30);
/// Epochs between the announcement of a fork and its start, so that every operator knows its date before.
const NOTICE: u64 = 20;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn nodes_sign_after_a_fork_that_was_scheduled_while_they_ran() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "family", OPERATORS, GENESIS_FORK_VERSION, &[]);
    let keys = pubkeys(folder.path());
    let keys = keys.iter().map(|key| PublicKey::from_bytes(key.as_bytes()).expect("a key")).collect();

    let mut before = new_chain(1_000, 1);
    let mut forks = before.forks.forks().to_vec();
    let fulu = forks.pop().filter(|fork| fork.name == ForkName::Fulu).expect("the last fork");
    let schedule = |forks| ForkSchedule::new(forks, Epoch::FAR_FUTURE).expect("in order");
    before.forks = schedule(forks.clone());
    let chain = SharedChain::new(Chain::new(before, keys));
    let _watch = SlashingWatch::of(&chain);
    let beacon = Server::start(chain.clone()).await.expect("a port is free");

    let url = beacon.url();
    let commands = node_commands(folder.path(), OPERATORS, |_| &url);
    let mut nodes: Vec<Running> = commands
        .into_iter()
        .enumerate()
        .map(|(operator, mut command)| {
            // Operators attest as soon as a block arrives, which is not the default.
            command.args(["--early-votes"]);
            Running::start(command, &folder.path().join(format!("node{operator}.log")))
        })
        .collect();
    let mut window = open_window(&folder.path().join("node0"), nodes.first_mut().expect("three")).await;
    let done = |after: Epoch| {
        move |view: &NodeView| {
            let is_done =
                |duty: &DutyMark| duty.slot.get() > after.get() && matches!(duty.mark, Mark::Done | Mark::Late);
            view.clusters.iter().any(|cluster| cluster.strip.iter().any(is_done))
        }
    };
    wait_for_view(&mut window, "a duty that is done", done(Epoch::new(0))).await;

    // An epoch has one slot.
    let epoch = Epoch::new(chain.lock().head().get() + NOTICE);
    forks.push(ScheduledFork { epoch, ..fulu });
    chain.lock().plan(schedule(forks));
    let view = wait_for_view(&mut window, "a duty that is done after the fork", done(epoch)).await;
    assert_eq!(view.network.and_then(|network| network.unknown_from_ms), None, "no update is needed");
    for node in &nodes {
        assert!(node.log().contains("restarting clusters for new fork"), "{}", node.log());
        node.terminate();
    }
    for node in &mut nodes {
        assert!(node.wait(), "{}", node.log());
    }
    assert_eq!(chain.lock().slashable_pairs(), []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn operator_with_an_old_beacon_node_is_warned_and_the_others_see_it() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    create_cluster(folder.path(), "family", OPERATORS, GENESIS_FORK_VERSION, &[]);
    let old = new_chain(1_000, 1);
    let mut forks = old.forks.forks().to_vec();
    forks.push(ScheduledFork {
        name: ForkName::Gloas,
        epoch: Epoch::new(100_000),
        version: ForkVersion::new([7, 0, 0, 0x42]),
    });
    let mut new = old.clone();
    new.forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).expect("in order");
    let serve = |spec| Server::start(SharedChain::new(Chain::new(spec, Vec::new())));
    let beacons = [serve(old).await.expect("a port is free"), serve(new).await.expect("a port is free")];
    let urls = beacons.each_ref().map(Server::url);

    let home = |operator: usize| folder.path().join(format!("node{operator}"));
    let start = |(operator, command): (usize, Command)| {
        std::fs::write(home(operator).join("disclosure.json"), r#"{"announced":true}"#).expect("written");
        Running::start(command, &home(operator).with_extension("log"))
    };
    let commands = node_commands(folder.path(), OPERATORS, |operator| &urls[operator.min(1)]);
    let mut nodes: Vec<Running> = commands.into_iter().enumerate().map(start).collect();

    for (operator, code, severity, name) in [
        (0, "fork_missing", Severity::Critical, "operator 3"),
        (1, "operators_lack_fork", Severity::Info, "operator 1"),
    ] {
        let mut window = open_window(&home(operator), &mut nodes[operator]).await;
        let has_alert = |view: &NodeView| {
            view.alerts
                .iter()
                .any(|it| it.kind.code() == code && it.severity == severity && it.text.contains(name))
        };
        wait_for_view(&mut window, code, has_alert).await;
    }
}

/// Runs a cluster of this network. Returns the number of its attestations in blocks before Gloas and since.
async fn votes_around_gloas(network: &[&str], genesis: ForkVersion) -> [usize; 2] {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let made = Command::new(hearth())
        .args(["create", "cluster", "--name", "family", "--nodes", "3", "--cluster-dir"])
        .arg(folder.path())
        .args(["--withdrawal-addresses", BURN_ADDRESS, "--fee-recipient-addresses", BURN_ADDRESS])
        .args(network)
        .output()
        .expect("hearth starts");
    assert!(made.status.success(), "{}", output_text(&made));
    let keys = pubkeys(folder.path());
    let keys = keys.iter().map(|key| PublicKey::from_bytes(key.as_bytes()).expect("a key")).collect();
    let mut spec = new_chain(1_000, 1);
    let mut forks = spec.forks.forks().to_vec();
    forks[0].version = genesis;
    forks.push(ScheduledFork {
        name: ForkName::Gloas,
        epoch: FORK,
        version: ForkVersion::new([7, 0, 0, 0x42]),
    });
    spec.forks = ForkSchedule::new(forks, Epoch::FAR_FUTURE).expect("in order");
    let chain = SharedChain::new(Chain::new(spec, keys));
    let _watch = SlashingWatch::of(&chain);
    let beacon = Server::start(chain.clone()).await.expect("a port is free");
    let url = beacon.url();
    let start = |(operator, command): (usize, Command)| {
        Running::start(command, &folder.path().join(format!("node{operator}.log")))
    };
    let nodes: Vec<Running> =
        node_commands(folder.path(), OPERATORS, |_| &url).into_iter().enumerate().map(start).collect();
    // Enough slots for several attestations.
    let end = FORK.get() + 10;
    while chain.lock().head().get() < end {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    drop(nodes);
    let chain = chain.lock();
    assert_eq!(chain.slashable_pairs(), []);
    let votes = (0..=end).flat_map(|block| chain.included_in(Slot::new(block)));
    let (before, since): (Vec<_>, Vec<_>) = votes.partition(|(slot, _)| slot.get() < FORK.get());
    [before.len(), since.len()]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "waits for a chain: `cargo xtask test --long` runs it"]
async fn gloas_duties_are_signed_on_every_network() {
    let version = GENESIS_FORK_VERSION.parse().expect("a version");
    let devnet = ["--testnet-name", "devnet", "--testnet-fork-version", GENESIS_FORK_VERSION];
    let devnet = [&devnet[..], &["--testnet-chain-id", "3735928", "--testnet-genesis-timestamp", "1"]].concat();
    let ([mainnet, real], [devnet, gloas]) = tokio::join!(
        votes_around_gloas(&["--network", "mainnet"], ForkVersion::new([0; 4])),
        votes_around_gloas(&devnet, version)
    );
    assert!(real > 0, "{LATE} no attestation of Gloas on Mainnet");
    assert!(mainnet > 0 && devnet > 0, "{LATE} attestations before Gloas: {mainnet}, {devnet}");
    assert!(gloas > 0, "{LATE} no attestation of Gloas on the test network");
}
