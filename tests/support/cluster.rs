//! Cluster of real nodes on a simulated chain, which the test can read and change.

#![allow(clippy::indexing_slicing, reason = "helpers of a test fail as tests do")]

mod plan;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use hearth_api::client::Client;
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::LATE;
use hearth_types::{Slot, ValidatorIndex, ValidatorPubkey};
use serde_json::Value;
use tempfile::TempDir;

use crate::{Running, copy, node_command, open_window, output_text, run};
pub use plan::ClusterPlan;

/// Time between two checks. Many start a command, which would keep a slow processor from the nodes.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// Cluster of real nodes, as in `TestCluster::with_operators(4).start().await`. Operators are
/// numbered from 1.
pub struct TestCluster {
    pub chain: SharedChain,
    /// Keys of the chain's validators, by index.
    pub validators: Vec<ValidatorPubkey>,
    /// Address of the beacon node.
    pub url: String,
    /// Longest wait.
    pub timeout: Duration,
    beacon_port: u16,
    beacon_node: Option<Server>,
    /// Port of each operator for its peers.
    ports: Vec<u16>,
    nodes: BTreeMap<u8, Node>,
    /// Number of starts. Each start has its own log.
    starts: usize,
    /// Operators whose nodes were stopped.
    ended: BTreeSet<u8>,
    folder: TempDir,
}

/// Latest start of an operator's node.
struct Node {
    command: Command,
    running: Running,
}

impl TestCluster {
    /// Plans a cluster with one validator per operator, on a Gloas chain with epochs of four slots
    /// of a second.
    pub fn with_operators(operators: usize) -> ClusterPlan {
        ClusterPlan::new(operators)
    }

    /// Starts the beacon node after [`ClusterPlan::without_beacon_node`].
    pub async fn start_beacon_node(&mut self) {
        let server = Server::start_at(self.chain.clone(), self.beacon_port).await;
        self.beacon_node = Some(server.expect("the port is free"));
    }

    /// Address of the execution client next to the beacon node.
    pub fn execution_url(&self) -> String {
        self.beacon_node.as_ref().expect("the beacon node runs").execution_url()
    }

    /// Starts every node.
    pub fn start(&mut self) {
        self.start_with(|_, _| {});
    }

    /// Starts every node. `configure` can change its command.
    pub fn start_with(&mut self, configure: impl Fn(u8, &mut Command)) {
        let url = self.url.clone();
        self.start_at(|_| &url, configure);
    }

    /// Like [`Self::start_with`], with a beacon node address for each operator.
    pub fn start_at<'a>(
        &mut self,
        url: impl Fn(u8) -> &'a str,
        configure: impl Fn(u8, &mut Command),
    ) {
        for number in (1..).take(self.ports.len()) {
            let mut command = self.new_command(number, Some(url(number)));
            configure(number, &mut command);
            self.start_node(number, command);
        }
    }

    /// Starts one node after the other, with this many epochs between them.
    pub async fn start_apart(&mut self, epochs: u64) {
        for number in (1..).take(self.ports.len()) {
            self.start_node(number, self.new_command(number, Some(&self.url)));
            self.epochs_pass(epochs).await;
        }
    }

    /// Command for a node, with the addresses of its peers.
    pub fn new_command(&self, number: u8, beacon_node: Option<&str>) -> Command {
        node_command(self.folder(), usize::from(number) - 1, &self.ports, beacon_node)
    }

    pub fn start_node(&mut self, number: u8, command: Command) {
        self.starts += 1;
        let log = self.folder().join(format!("{number}-{}.log", self.starts));
        let running = Running::start(copy(&command), &log);
        self.nodes.insert(number, Node { command, running });
        self.ended.remove(&number);
    }

    /// Connects to a node as the app does.
    pub async fn window(&mut self, number: u8) -> Client {
        open_window(&self.home(number), self.node(number)).await
    }

    /// Stops these nodes together, as a service manager does. Fails unless each ends with success.
    pub fn stop(&mut self, numbers: &[u8]) {
        numbers.iter().for_each(|number| self.ask_to_stop(*number));
        numbers.iter().for_each(|number| self.has_stopped(*number));
    }

    /// Stops these nodes together, and starts them again.
    pub fn restart(&mut self, numbers: &[u8]) {
        self.while_stopped(numbers, |_| {});
    }

    /// Like [`Self::restart`], with a change of each node's folder while it is stopped.
    pub fn while_stopped(&mut self, numbers: &[u8], change: impl Fn(&Path)) {
        self.stop(numbers);
        numbers.iter().for_each(|number| change(&self.home(*number)));
        self.start_again(numbers);
    }

    /// Kills these nodes together, changes their folders and starts them again.
    pub fn cut_power(&mut self, numbers: &[u8], change: impl Fn(&Path, u8)) {
        numbers.iter().for_each(|number| self.node(*number).kill());
        for number in numbers {
            // The signer ends a moment after its node.
            let lock =
                File::options().write(true).open(self.home(*number).join("slashing.sqlite.lock"));
            lock.expect("a running node has it").lock().expect("it is free again");
        }
        numbers.iter().for_each(|number| change(&self.home(*number), *number));
        self.start_again(numbers);
    }

    /// Starts stopped nodes with their last commands.
    pub fn start_again(&mut self, numbers: &[u8]) {
        for number in numbers {
            self.start_node(*number, self.command(*number));
        }
    }

    pub fn node(&mut self, number: u8) -> &mut Running {
        &mut self.nodes.get_mut(&number).expect("the node was started").running
    }

    /// Sends SIGTERM to a node, as a service manager does.
    pub fn ask_to_stop(&mut self, number: u8) {
        self.ended.insert(number);
        self.node(number).terminate();
    }

    /// Waits until a node has stopped.
    pub fn has_stopped(&mut self, number: u8) {
        let node = self.node(number);
        assert!(node.wait(), "{}", node.log());
    }

    /// Process id of a node.
    pub fn process(&self, number: u8) -> u32 {
        self.nodes[&number].running.process()
    }

    /// Command that started a node.
    pub fn command(&self, number: u8) -> Command {
        copy(&self.nodes[&number].command)
    }

    pub fn log(&self, number: u8) -> String {
        self.nodes[&number].running.log()
    }

    /// Folder of the test.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub fn home(&self, number: u8) -> PathBuf {
        self.folder.path().join(format!("node{}", number - 1))
    }

    /// Output of a command to a node.
    pub fn ask(&self, number: u8, command: &[&str]) -> String {
        let home = self.home(number).display().to_string();
        output_text(&run(&[command, &["--data-dir", &home]].concat()))
    }

    pub fn head(&self) -> Slot {
        self.chain.lock().head()
    }

    /// Attestations in blocks, for slots since `from`.
    pub fn votes_since(&self, from: Slot) -> Vec<(Slot, ValidatorIndex)> {
        let chain = self.chain.lock();
        let blocks = from.get()..=chain.head().get();
        let votes = blocks.flat_map(|block| chain.included_in(Slot::new(block)));
        votes.filter(|(voted, _)| *voted >= from).collect()
    }

    /// Waits until a condition is met. Fails if a node ends before.
    pub async fn until(&mut self, what: &str, is_so: impl Fn(&Self) -> bool) {
        let deadline = Instant::now() + self.timeout;
        while !is_so(self) {
            for (number, Node { running, .. }) in &mut self.nodes {
                assert!(
                    self.ended.contains(number) || running.is_running(),
                    "{what}: {}",
                    running.log()
                );
            }
            assert!(Instant::now() < deadline, "{LATE} {what}: {}", self.log(1));
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// Waits for a number of epochs. Returns their first slot, which has no duty that started
    /// before the call.
    pub async fn epochs_pass(&mut self, epochs: u64) -> Slot {
        let from = self.head().saturating_add(2);
        let last = from.saturating_add(epochs * self.chain.lock().spec().slots_per_epoch());
        self.until("time passes", |cluster| cluster.head() > last).await;
        from
    }
}

impl Drop for TestCluster {
    /// Kills all nodes. After SIGTERM, each would wait for a duty that it cannot finish without the
    /// others.
    fn drop(&mut self) {
        self.nodes.values_mut().for_each(|node| node.running.kill());
    }
}

/// Events of one kind in a node's log.
pub fn events(log: &str, kind: &str) -> Vec<Value> {
    // A log can have a hundred thousand lines, and few of them are parsed.
    let lines = log.lines().filter(|line| line.contains(kind));
    let all = lines.filter_map(|line| serde_json::from_str::<Value>(line).ok());
    all.filter(|event| event.get("event").and_then(Value::as_str) == Some(kind)).collect()
}
