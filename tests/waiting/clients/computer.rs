//! Nodes with a publisher, a simulated chain and a disk of their own.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use hearth_api::client::Client;
use hearth_api::clients::{ClientsStage, ClientsView};
use hearth_api::view::NodeView;
use hearth_clients::Catalogue;
use hearth_testkit::LATE;
use hearth_testkit::network::works;
use hearth_tests::isolation::LargeDisk;
pub(crate) use hearth_tests::isolation::isolated;
use hearth_tests::publisher::{Publisher, archive};
use hearth_tests::{STATE_POLL_INTERVAL, TIMEOUT, TestCluster, hearth, output_text, wait_for_view};
use hearth_types::{Root, Slot};

pub(crate) struct Computer {
    pub(crate) publisher: Publisher,
    /// Stand-ins as Geth and Prysm, and three honest providers. A test changes it before it is
    /// published.
    pub(crate) catalogue: Catalogue,
    /// Root of the chain at the checkpoint.
    pub(crate) real: Root,
    pub(crate) cluster: TestCluster,
    /// Disk of the nodes, and of the programs of their clients.
    _system_disk: LargeDisk,
}

pub(crate) fn stand_in() -> Vec<u8> {
    std::fs::read(env!("CARGO_BIN_EXE_stand_in")).unwrap()
}

pub(crate) async fn until(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition() {
        assert!(Instant::now() < deadline, "{LATE} timeout, expected: {what}");
        tokio::time::sleep(STATE_POLL_INTERVAL).await;
    }
}

impl Computer {
    /// Creates a cluster whose nodes have no beacon node. None of them runs.
    pub(crate) async fn new(operators: usize) -> Self {
        Self::with_slot_ms(operators, 2_000).await
    }

    pub(crate) async fn with_slot_ms(operators: usize, slot_ms: u64) -> Self {
        let system_disk = LargeDisk::mount();
        let plan = TestCluster::with_operators(operators).validators(1);
        let plan = plan.slot_ms(slot_ms).slots_per_epoch(2);
        let cluster = plan.below(system_disk.path()).create().await;
        let publisher = Publisher::start();
        let geth = publisher.file("geth.tar.gz", archive("geth-linux/geth", &stand_in()));
        let geth = Publisher::recipe("Geth", geth, &["--networkid=42"]);
        let mut prysm = Publisher::recipe(
            "Prysm",
            publisher.file("beacon-chain-v1", stand_in()),
            &["--no-discovery"],
        );
        prysm
            .environment
            .insert("STAND_IN_CHAIN".into(), cluster.url.trim_start_matches("http://").into());
        let real = cluster.chain.lock().root_at(Slot::new(0));
        let providers = ["a", "b", "c"].map(|name| publisher.provider(name, real, true)).into();
        let catalogue = Publisher::catalogue(vec![geth, prysm], providers, Vec::new());
        let computer = Self { publisher, catalogue, real, cluster, _system_disk: system_disk };
        std::fs::create_dir(computer.disk()).unwrap();
        works(&format!("mount -t tmpfs -o size=20G disk {}", computer.disk().display())).unwrap();
        computer
    }

    pub(crate) fn disk(&self) -> PathBuf {
        self.cluster.folder().join("disk")
    }

    pub(crate) fn resize_disk(&self, gib: u32) {
        works(&format!("mount -o remount,size={gib}G {}", self.disk().display())).unwrap();
    }

    /// Hearth's own folder for an operator's clients.
    pub(crate) fn own_folder(&self, operator: u8) -> PathBuf {
        self.cluster.folder().join(format!("node{}-clients", operator - 1))
    }

    /// Folder for the databases of an operator's clients. Its name would not survive a shell.
    pub(crate) fn clients(&self, operator: u8) -> PathBuf {
        self.disk().join(format!("clients {operator}; $(x) {{data}}"))
    }

    /// Publishes the catalogue, and starts a node with these further arguments.
    pub(crate) async fn start(&mut self, operator: u8, more: &[&str]) -> Client {
        self.publisher.publish(&self.catalogue);
        let mut window = self.start_node(operator, more).await;
        wait_for_view(&mut window, "the cluster", |view| !view.clusters.is_empty()).await;
        window
    }

    /// Kills a node, and starts it without further arguments.
    pub(crate) async fn kill_and_start(&mut self, operator: u8) -> Client {
        self.cluster.node(operator).kill();
        self.start_node(operator, &[]).await
    }

    async fn start_node(&mut self, operator: u8, more: &[&str]) -> Client {
        let mut command = self.cluster.new_command(operator, None);
        command.arg("--wait-for-cluster").args(more);
        command.env("HEARTH_STATE_DIR", self.cluster.folder().join(format!("state{operator}")));
        self.publisher.lend_to(&mut command);
        self.cluster.start_node(operator, command);
        self.cluster.window(operator).await
    }

    /// Exit code and output of a command for the node of an operator.
    pub(crate) fn ask(&self, operator: u8, line: &str, path: Option<&Path>) -> String {
        let mut command = Command::new(hearth());
        command.args(line.split(' ')).args(path).arg("--data-dir").arg(self.cluster.home(operator));
        output_text(&tokio::task::block_in_place(|| command.output()).unwrap())
    }

    pub(crate) fn succeeds(&self, operator: u8, line: &str) -> String {
        let told = self.ask(operator, line, None);
        assert!(told.starts_with("exit status: 0"), "hearth {line}: {told}");
        told
    }

    pub(crate) fn install(&self, operator: u8) {
        let told = self.ask(
            operator,
            "clients install --yes --anyway --no-wait --folder",
            Some(&self.clients(operator)),
        );
        assert!(told.starts_with("exit status: 0"), "{told}");
    }

    pub(crate) fn log(&self, layer: &str) -> String {
        self.succeeds(1, &format!("clients logs {layer}"))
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
    // After a restart, a stored alert counts as recovering until the node has looked at its
    // clients.
    let find = |view: &NodeView| {
        let mut raised = view.alerts.iter().filter(|alert| alert.recovering_since_ms.is_none());
        raised.find(|alert| alert.kind.code() == code).cloned()
    };
    let alert = find(&wait_for_view(window, code, |view| find(view).is_some()).await).unwrap();
    assert!(alert.steps.len() > 1, "{alert:?}");
    alert.text
}
