//! Cluster of real nodes on a simulated chain, which the test can read and change.

#![allow(clippy::indexing_slicing, reason = "helpers of a test fail as tests do")]

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use hearth_crypto::PublicKey;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::LATE;
use hearth_types::{Slot, ValidatorIndex};
use serde_json::Value;
use tempfile::TempDir;

use crate::{
    GENESIS_FORK_VERSION, Running, SlashingWatch, TIMEOUT, copy, create_cluster, new_chain, node_commands,
    output_text, pubkeys, run,
};

/// Time between two checks. Many start a command, which would keep a slow processor from the nodes.
const PAUSE: Duration = Duration::from_millis(250);

/// Cluster of real nodes. Operators are numbered from 1.
pub struct TestCluster {
    folder: TempDir,
    pub chain: SharedChain,
    /// Address of the beacon node.
    pub url: String,
    _beacon: Server,
    _watch: SlashingWatch,
    /// Last command of each node, and its process.
    nodes: Vec<(Command, Running)>,
    /// Number of starts. Each start has its own log.
    starts: usize,
    /// Operators whose nodes were stopped.
    ended: BTreeSet<u8>,
    /// Longest wait.
    pub timeout: Duration,
}

impl TestCluster {
    /// Creates a cluster with one validator per operator, and its chain. No node runs yet.
    pub async fn new(operators: usize, slots: (u64, u64), change: impl FnOnce(Chain) -> Chain) -> Self {
        Self::new_in(&std::env::temp_dir(), operators, slots, change).await
    }

    /// Like [`Self::new`], with all files in a new folder of `parent`.
    pub async fn new_in(
        parent: &Path,
        operators: usize,
        (slot_ms, slots_per_epoch): (u64, u64),
        change: impl FnOnce(Chain) -> Chain,
    ) -> Self {
        let folder = tempfile::tempdir_in(parent).expect("a temporary folder");
        let count = operators.to_string();
        create_cluster(
            folder.path(),
            "friends",
            operators,
            GENESIS_FORK_VERSION,
            &["--num-validators", &count],
        );
        let keys = pubkeys(folder.path());
        let keys = keys.iter().map(|key| PublicKey::from_bytes(key.as_bytes()).expect("a key")).collect();
        let chain = SharedChain::new(change(Chain::new(new_chain(slot_ms, slots_per_epoch), keys)));
        let beacon = Server::start(chain.clone()).await.expect("a port is free");
        Self {
            folder,
            _watch: SlashingWatch::of(&chain),
            chain,
            url: beacon.url(),
            _beacon: beacon,
            nodes: Vec::new(),
            starts: 0,
            ended: BTreeSet::new(),
            timeout: TIMEOUT,
        }
    }

    /// Starts every node. `configure` can change its command.
    pub fn start(&mut self, configure: impl Fn(u8, &mut Command)) {
        let url = self.url.clone();
        self.start_at(|_| &url, configure);
    }

    /// Like [`Self::start`], with a beacon node address for each operator.
    pub fn start_at<'a>(&mut self, url: impl Fn(u8) -> &'a str, configure: impl Fn(u8, &mut Command)) {
        let count = pubkeys(self.folder.path()).len();
        let commands =
            node_commands(self.folder.path(), count, |me| url(u8::try_from(me + 1).expect("a few operators")));
        for (number, mut command) in (1..).zip(commands) {
            configure(number, &mut command);
            let running = self.running(&command, number);
            self.nodes.push((command, running));
        }
    }

    /// Starts one node after the other, with this many epochs between them.
    pub async fn start_apart(&mut self, epochs: u64) {
        let count = pubkeys(self.folder.path()).len();
        for (number, command) in (1..).zip(node_commands(self.folder.path(), count, |_| &self.url)) {
            let running = self.running(&command, number);
            self.nodes.push((command, running));
            self.epochs_pass(epochs).await;
        }
    }

    fn running(&mut self, command: &Command, number: u8) -> Running {
        self.starts += 1;
        let log = self.folder.path().join(format!("{number}-{}.log", self.starts));
        Running::start(copy(command), &log)
    }

    /// Stops these nodes together, as a service manager does, and starts them again.
    pub fn restart(&mut self, numbers: &[u8]) {
        self.while_stopped(numbers, |_| {});
    }

    /// Like [`Self::restart`], with a change of each node's folder while it is stopped.
    pub fn while_stopped(&mut self, numbers: &[u8], change: impl Fn(&Path)) {
        numbers.iter().for_each(|number| self.node(*number).terminate());
        for number in numbers {
            self.has_stopped(*number);
            change(&self.home(*number));
        }
        self.start_again(numbers);
    }

    /// Kills these nodes together, changes their folders and starts them again.
    pub fn cut_power(&mut self, numbers: &[u8], change: impl Fn(&Path, u8)) {
        numbers.iter().for_each(|number| self.node(*number).kill());
        for number in numbers {
            // The signer ends a moment after its node.
            let lock = File::options().write(true).open(self.home(*number).join("slashing.sqlite.lock"));
            lock.expect("a running node has it").lock().expect("it is free again");
        }
        numbers.iter().for_each(|number| change(&self.home(*number), *number));
        self.start_again(numbers);
    }

    fn start_again(&mut self, numbers: &[u8]) {
        for number in numbers {
            let command = copy(&self.nodes[usize::from(*number) - 1].0);
            let running = self.running(&command, *number);
            self.nodes[usize::from(*number) - 1].1 = running;
        }
    }

    fn node(&mut self, number: u8) -> &mut Running {
        &mut self.nodes[usize::from(number) - 1].1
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
        self.nodes[usize::from(number) - 1].1.process()
    }

    /// Command that started a node.
    pub fn command(&self, number: u8) -> Command {
        copy(&self.nodes[usize::from(number) - 1].0)
    }

    pub fn log(&self, number: u8) -> String {
        self.nodes[usize::from(number) - 1].1.log()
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
            for (_, (_, node)) in (1..).zip(&mut self.nodes).filter(|(number, _)| !self.ended.contains(number))
            {
                assert!(node.is_running(), "{what}: {}", node.log());
            }
            assert!(Instant::now() < deadline, "{LATE} {what}: {}", self.log(1));
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Waits for a number of epochs. Returns their first slot, which has no duty that started before the call.
    pub async fn epochs_pass(&mut self, epochs: u64) -> Slot {
        let from = self.head().saturating_add(2);
        let last = from.saturating_add(epochs * self.chain.lock().spec().slots_per_epoch());
        self.until("time passes", |cluster| cluster.head() > last).await;
        from
    }
}

/// Events of one kind in a node's log.
pub fn events(log: &str, kind: &str) -> Vec<Value> {
    // A log can have a hundred thousand lines, and few of them are parsed.
    let lines = log.lines().filter(|line| line.contains(kind));
    let all = lines.filter_map(|line| serde_json::from_str::<Value>(line).ok());
    all.filter(|event| event.get("event").and_then(Value::as_str) == Some(kind)).collect()
}
