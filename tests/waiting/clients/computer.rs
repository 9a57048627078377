//! Nodes with a publisher, a simulated chain and a disk of their own.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use hearth_api::client::Client;
use hearth_api::clients::{ClientsStage, ClientsView};
use hearth_api::view::NodeView;
use hearth_clients::Catalogue;
use hearth_crypto::PublicKey;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_testkit::LATE;
use hearth_testkit::network::works;
pub(crate) use hearth_tests::isolation::isolated;
use hearth_tests::publisher::{Publisher, archive};
use hearth_tests::{
    GENESIS_FORK_VERSION, PAUSE, Running, TIMEOUT, copy, create_cluster, hearth, new_chain, node_commands,
    open_window, output_text, pubkeys, wait_for_view,
};
use hearth_types::{Root, Slot};

pub(crate) struct Computer {
    pub(crate) publisher: Publisher,
    /// Stand-ins as Geth and Prysm, and three honest providers. A test changes it before it is published.
    pub(crate) catalogue: Catalogue,
    pub(crate) chain: SharedChain,
    /// Its root at the checkpoint.
    pub(crate) real: Root,
    pub(crate) beacon: Server,
    commands: Vec<Command>,
    pub(crate) nodes: Vec<Running>,
    folder: tempfile::TempDir,
}

pub(crate) fn stand_in() -> Vec<u8> {
    std::fs::read(env!("CARGO_BIN_EXE_stand_in")).unwrap()
}

pub(crate) async fn until(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition() {
        assert!(Instant::now() < deadline, "{LATE} timeout, expected: {what}");
        tokio::time::sleep(PAUSE).await;
    }
}

impl Computer {
    /// Creates a cluster whose nodes have no beacon node. None of them runs.
    pub(crate) async fn new(operators: usize) -> Self {
        let folder = tempfile::tempdir().unwrap();
        create_cluster(folder.path(), "family", operators, GENESIS_FORK_VERSION, &[]);
        let keys = pubkeys(folder.path()).into_iter().map(|key| PublicKey::from_bytes(key.as_bytes()).unwrap());
        let chain = SharedChain::new(Chain::new(new_chain(2_000, 2), keys.collect()));
        let beacon = Server::start(chain.clone()).await.unwrap();
        let publisher = Publisher::start();
        let geth = publisher.file("geth.tar.gz", archive("geth-linux/geth", &stand_in()));
        let geth = Publisher::recipe("Geth", geth, &["--networkid=42"]);
        let mut prysm =
            Publisher::recipe("Prysm", publisher.file("beacon-chain-v1", stand_in()), &["--no-discovery"]);
        prysm.environment.insert("STAND_IN_CHAIN".into(), beacon.url().trim_start_matches("http://").into());
        let real = chain.lock().root_at(Slot::new(0));
        let providers = ["a", "b", "c"].map(|name| publisher.provider(name, real, true)).into();
        let catalogue = Publisher::catalogue(vec![geth, prysm], providers, Vec::new());
        let without_beacon_node = |(number, given): (usize, Command)| {
            let mut command = Command::new(hearth());
            command
                .args(given.get_args().filter(|argument| !argument.is_empty() && *argument != "--beacon-node"));
            command
                .arg("--wait-for-cluster")
                .env("HEARTH_STATE_DIR", folder.path().join(format!("state{number}")));
            publisher.lend_to(&mut command);
            command
        };
        let commands = node_commands(folder.path(), operators, |_| "")
            .into_iter()
            .enumerate()
            .map(without_beacon_node)
            .collect();
        let computer = Self { publisher, catalogue, chain, real, beacon, commands, nodes: Vec::new(), folder };
        std::fs::create_dir(computer.disk()).unwrap();
        works(&format!("mount -t tmpfs -o size=20G disk {}", computer.disk().display())).unwrap();
        computer
    }

    pub(crate) fn disk(&self) -> PathBuf {
        self.folder.path().join("disk")
    }

    pub(crate) fn resize_disk(&self, gib: u32) {
        works(&format!("mount -o remount,size={gib}G {}", self.disk().display())).unwrap();
    }

    pub(crate) fn home(&self, operator: usize) -> PathBuf {
        self.folder.path().join(format!("node{operator}"))
    }

    /// Hearth's own folder for an operator's clients.
    pub(crate) fn own_folder(&self, operator: usize) -> PathBuf {
        self.folder.path().join(format!("node{operator}-clients"))
    }

    /// Folder for the databases of an operator's clients. Its name would not survive a shell.
    pub(crate) fn clients(&self, operator: usize) -> PathBuf {
        self.disk().join(format!("clients {operator}; $(x) {{data}}"))
    }

    /// Publishes the catalogue, and starts the next node with these further arguments.
    pub(crate) async fn start(&mut self, more: &[&str]) -> Client {
        self.publisher.publish(&self.catalogue);
        let operator = self.nodes.len();
        let mut command = copy(&self.commands[operator]);
        command.args(more);
        self.nodes.push(Running::start(command, &self.folder.path().join(format!("{operator}.log"))));
        let mut window = self.window(operator).await;
        wait_for_view(&mut window, "the cluster", |view| !view.clusters.is_empty()).await;
        window
    }

    /// Kills a node, and starts it without further arguments.
    pub(crate) async fn kill_and_start(&mut self, operator: usize) -> Client {
        self.nodes.remove(operator).kill();
        let log = self.folder.path().join(format!("{operator}-again.log"));
        self.nodes.insert(operator, Running::start(copy(&self.commands[operator]), &log));
        self.window(operator).await
    }

    pub(crate) async fn window(&mut self, operator: usize) -> Client {
        open_window(&self.home(operator), &mut self.nodes[operator]).await
    }

    /// Exit code and output of a command for the node of an operator.
    pub(crate) fn ask(&self, operator: usize, line: &str, path: Option<&Path>) -> String {
        let mut command = Command::new(hearth());
        command.args(line.split(' ')).args(path).arg("--data-dir").arg(self.home(operator));
        output_text(&tokio::task::block_in_place(|| command.output()).unwrap())
    }

    pub(crate) fn succeeds(&self, operator: usize, line: &str) -> String {
        let told = self.ask(operator, line, None);
        assert!(told.starts_with("exit status: 0"), "hearth {line}: {told}");
        told
    }

    pub(crate) fn install(&self, operator: usize) {
        let told = self.ask(
            operator,
            "clients install --yes --anyway --no-wait --folder",
            Some(&self.clients(operator)),
        );
        assert!(told.starts_with("exit status: 0"), "{told}");
    }

    pub(crate) fn log(&self, layer: &str) -> String {
        self.succeeds(0, &format!("clients logs {layer}"))
    }

    /// Processes of all starts of a client of the first operator.
    pub(crate) fn starts(&self, layer: &str) -> Vec<String> {
        self.log(layer)
            .lines()
            .filter_map(|line| line.strip_prefix("started as process "))
            .map(str::to_owned)
            .collect()
    }
}

impl Drop for Computer {
    fn drop(&mut self) {
        let _busy = works(&format!("umount --lazy {}", self.disk().display()));
    }
}

pub(crate) async fn clients_are(
    window: &mut Client,
    what: &str,
    wanted: impl Fn(&ClientsView) -> bool,
) -> NodeView {
    wait_for_view(window, what, |view| view.node.clients.as_ref().is_some_and(&wanted)).await
}

pub(crate) async fn ready(window: &mut Client) -> NodeView {
    clients_are(window, "ready clients", |clients| clients.stage == ClientsStage::Ready).await
}

/// Text of the alert with this code, once it is raised.
pub(crate) async fn alert(window: &mut Client, code: &str) -> String {
    // After a restart, a stored alert counts as recovering until the node has looked at its clients.
    let find = |view: &NodeView| {
        let mut raised = view.alerts.iter().filter(|alert| alert.recovering_since_ms.is_none());
        raised.find(|alert| alert.kind.code() == code).cloned()
    };
    let alert = find(&wait_for_view(window, code, |view| find(view).is_some()).await).unwrap();
    assert!(alert.steps.len() > 1, "{alert:?}");
    alert.text
}
