//! Shared helpers for tests that start real processes. They find the `hearth` binary, read its
//! output, and run whole clusters of it against the simulated chain.

pub mod charon;
pub mod client_balances;
mod cluster;
pub mod inclusion;
#[cfg(target_os = "linux")]
pub mod isolation;
pub mod lodestar;
#[cfg(target_os = "linux")]
pub mod makers;
pub mod proxy;
pub mod publisher;
pub mod ratio;
pub mod recording;
pub mod signing_client;
mod webhook;

use std::collections::BTreeSet;
use std::fmt::Display;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::exit::{ExitReply, ExitRequest};
use hearth_api::message::Role;
use hearth_api::view::NodeView;
use hearth_testkit::{AMPLE_DISK, LATE};
use hearth_types::{
    ChainSpec, Epoch, ForkName, ForkSchedule, ForkVersion, Root, ScheduledFork, UnixMillis,
    ValidatorPubkey,
};

pub use cluster::{ClusterPlan, TestCluster, events};
pub use webhook::webhook;

#[cfg(test)]
hearth_testkit::temporary_home!();

/// Path of the `hearth` program: `HEARTH_PROGRAM`, or else the one of this workspace, built if
/// necessary.
///
/// Panics if it does not build.
pub fn hearth() -> PathBuf {
    static BUILT: std::sync::OnceLock<PathBuf> = std::sync::OnceLock::new();
    BUILT
        .get_or_init(|| {
            if let Some(program) = std::env::var_os("HEARTH_PROGRAM") {
                return program.into();
            }
            let own = std::env::current_exe().expect("a running test has a path");
            let (folder, profile) = build_of(&own).expect("cargo has built it");
            let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
            let status = Command::new(cargo)
                // With the whole workspace, so that no crate is built again with other features.
                .args(["build", "--quiet", "--workspace", "--bin", "hearth", "--profile", profile])
                .current_dir(workspace())
                .status()
                .expect("cargo starts");
            assert!(status.success(), "hearth does not build");
            folder.join("hearth")
        })
        .clone()
}

/// Folder with the programs of the same build as `program`, and the profile of that build.
fn build_of(program: &Path) -> Option<(&Path, &str)> {
    let folder = program.ancestors().skip(1).find(|folder| folder.join("build").is_dir())?;
    let name = folder.file_name()?.to_str()?;
    Some((folder, if name == "debug" { "dev" } else { name }))
}

/// Root of the workspace.
pub fn workspace() -> PathBuf {
    PathBuf::from(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

/// Copies the logs in a temporary folder to `target/NAME`, and returns that folder.
pub fn keep_logs(folder: &Path, name: &str) -> PathBuf {
    let target = workspace().join("target").join(name);
    let _exists = std::fs::create_dir_all(&target);
    let logs = std::fs::read_dir(folder).into_iter().flatten().flatten();
    for log in logs.filter(|entry| entry.path().extension().is_some_and(|kind| kind == "log")) {
        let _kept = std::fs::copy(log.path(), target.join(log.file_name()));
    }
    target
}

/// Logs of a measurement. If it fails, they are kept as by [`keep_logs`].
pub struct LogsOfFailure {
    /// Temporary folder with the logs.
    pub folder: PathBuf,
    /// Their place in `target`.
    pub name: String,
}

impl Drop for LogsOfFailure {
    #[allow(clippy::print_stderr, reason = "it follows the message of the failure")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("logs: {}", keep_logs(&self.folder, &self.name).display());
        }
    }
}

/// Runs `hearth` until it ends.
pub fn run(arguments: &[&str]) -> Output {
    Command::new(hearth()).args(arguments).stdin(Stdio::null()).output().expect("hearth starts")
}

/// Exit status, standard output and standard error of a command.
pub fn output_text(output: &Output) -> String {
    let out = String::from_utf8_lossy(&output.stdout);
    let err = String::from_utf8_lossy(&output.stderr);
    format!("{}\n{out}{err}", output.status)
}

/// Ports at which a node can listen.
pub fn free_ports(count: usize) -> Vec<u16> {
    hearth_p2p::free_ports(count).expect("ports are free")
}

/// Chain that starts now, with all forks up to Gloas active from genesis, as in the demo. No public
/// network has its [`GENESIS_FORK_VERSION`].
pub fn new_chain(slot_ms: u64, slots_per_epoch: u64) -> ChainSpec {
    new_chain_on(ForkName::Gloas, slot_ms, slots_per_epoch)
}

/// The same with the forks up to `latest`.
pub fn new_chain_on(latest: ForkName, slot_ms: u64, slots_per_epoch: u64) -> ChainSpec {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("a clock after 1970");
    // Beacon nodes report the genesis time in seconds.
    let genesis = UnixMillis::new(now.as_secs() * 1_000);
    let fork = |name: ForkName| ScheduledFork {
        name,
        version: ForkVersion::new([u8::try_from(name.number()).expect("few forks"), 0, 0, 0x42]),
        epoch: Epoch::new(0),
    };
    let forks = ForkName::ALL.into_iter().filter(|name| *name <= latest).map(fork).collect();
    let schedule = ForkSchedule::new(forks, Epoch::FAR_FUTURE).expect("in order");
    ChainSpec::new(genesis, Root::new([7; 32]), slot_ms, slots_per_epoch, schedule)
        .expect("a chain")
}

/// Writes the signing history that Teku has after a vote for the epoch `target`.
pub fn write_teku_history(
    data_folder: &Path,
    chain: impl Into<Option<Root>>,
    validator: hearth_types::ValidatorPubkey,
    target: u64,
) {
    let folder = data_folder.join("slashprotection");
    let name = format!("{validator}.yml").replace("0x", "");
    let chain = chain.into().map_or_else(|| "null".to_owned(), |root| format!("\"{root}\""));
    let yaml = format!(
        "---\ngenesisValidatorsRoot: {chain}\nlastSignedBlockSlot: 0\n\
         lastSignedAttestationSourceEpoch: 0\nlastSignedAttestationTargetEpoch: {target}\n"
    );
    std::fs::create_dir_all(&folder).expect("the folder is ours");
    std::fs::write(folder.join(name), yaml).expect("the folder is ours");
}

/// Writes a fast keystore for each key into a new folder, without its password.
pub fn write_keystores(folder: &Path, keys: &[hearth_crypto::SecretKey], password: &str) {
    use hearth_signer::keystore::{Cost, Password, encrypt};
    std::fs::create_dir_all(folder).expect("the folder is ours");
    for (number, key) in keys.iter().enumerate() {
        let keystore = encrypt(key, &Password::new(password), Cost::Insecure, &mut rand::rng())
            .expect("a password");
        std::fs::write(folder.join(format!("keystore-{number}.json")), keystore)
            .expect("the folder is ours");
    }
}

/// Withdrawal address and fee recipient of test clusters.
pub const BURN_ADDRESS: &str = "0x000000000000000000000000000000000000dEaD";

/// Genesis fork version of [`new_chain`].
pub const GENESIS_FORK_VERSION: &str = "0x00000042";

/// The same command, to start a program again.
pub fn copy(command: &Command) -> Command {
    let mut copy = Command::new(command.get_program());
    copy.args(command.get_args());
    if let Some(folder) = command.get_current_dir() {
        copy.current_dir(folder);
    }
    for (name, value) in command.get_envs() {
        copy.env(name, value.expect("no variable is removed"));
    }
    copy
}

/// Kinds of the successful duties in a node's log that have a signature of this operator.
pub fn duties_signed_by(operator: u8, log: &str) -> BTreeSet<String> {
    let kind_if_signed = |line: &str| {
        let event: serde_json::Value = serde_json::from_str(line).ok()?;
        let has_failed = event.get("failure").is_some_and(|failure| !failure.is_null());
        let has_signed = event.get("signers")?.as_array()?.contains(&operator.into());
        if event.get("event")? != "finished" || has_failed || !has_signed {
            return None;
        }
        Some(event.pointer("/duty/kind")?.as_str()?.to_owned())
    };
    log.lines().filter_map(kind_if_signed).collect()
}

/// Child process that ends with its test.
#[derive(Debug)]
pub struct Running {
    child: Child,
    log: PathBuf,
}

impl Running {
    /// Starts `command` and writes its output to `log`.
    pub fn start(mut command: Command, log: &Path) -> Self {
        let file = File::create(log).expect("the log can be written");
        let child = command
            .envs([AMPLE_DISK])
            .stdin(Stdio::null())
            .stdout(file.try_clone().expect("a file handle can be doubled"))
            .stderr(file)
            .spawn()
            .expect("the program starts");
        Self { child, log: log.to_owned() }
    }

    /// Process id.
    pub fn process(&self) -> u32 {
        self.child.id()
    }

    /// Kills the process, as a power cut does.
    pub fn kill(&mut self) {
        let _already_dead = self.child.kill();
        let _reaped = self.child.wait();
    }

    /// Sends SIGTERM, as a service manager does.
    pub fn terminate(&self) {
        let status = Command::new("kill").args(["-TERM", &self.child.id().to_string()]).status();
        assert!(status.expect("kill starts").success(), "the process has ended already");
    }

    /// Waits until the process ends. Returns whether it succeeded.
    pub fn wait(&mut self) -> bool {
        self.child.wait().expect("it was started here").success()
    }

    /// Waits until the log contains a text.
    pub fn wait_for(&mut self, text: &str) {
        let deadline = Instant::now() + TIMEOUT;
        while !self.log().contains(text) {
            self.assert_in_time(deadline, format_args!("{text} in the log"));
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Fails a wait for this process if it has ended, or as lateness after the deadline.
    #[track_caller]
    pub fn assert_in_time(&mut self, deadline: Instant, expected: impl Display) {
        assert!(self.is_running(), "the process has ended, expected: {expected}: {}", self.log());
        assert!(Instant::now() < deadline, "{LATE} timeout, expected: {expected}: {}", self.log());
    }

    /// Whether the process is running.
    pub fn is_running(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }

    /// Output so far.
    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap_or_default()
    }
}

impl Drop for Running {
    /// Sends SIGTERM first, so that a script can end its own processes. Kills the process after
    /// five seconds.
    fn drop(&mut self) {
        if self.is_running() {
            let _sent = Command::new("kill").args(["-TERM", &self.child.id().to_string()]).status();
            let deadline = Instant::now() + Duration::from_secs(5);
            while self.is_running() && Instant::now() < deadline {
                std::thread::sleep(Duration::from_millis(20));
            }
        }
        self.kill();
    }
}

/// Longest wait for an expected event. Only failing tests wait this long, even on a busy machine.
pub const TIMEOUT: Duration = Duration::from_mins(10);

/// Time between two requests for a state. More requests would keep a slow processor from the nodes.
pub const STATE_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Time until the next request of a wait that ends at `deadline`, after [`TIMEOUT`]. A long wait
/// asks less often, but twice in the shortest slot.
pub fn growing_pause(deadline: Instant) -> Duration {
    let waited = TIMEOUT.saturating_sub(deadline.saturating_duration_since(Instant::now()));
    (waited / 10).clamp(STATE_POLL_INTERVAL, 5 * STATE_POLL_INTERVAL)
}

/// Connects to the node of `folder` as the app does, as soon as the node responds.
pub async fn open_window(folder: &Path, node: &mut Running) -> Client {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match Client::connect(folder, Role::Window).await {
            Ok(window) => return window,
            Err(error) => node.assert_in_time(deadline, format_args!("a connection, not {error}")),
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Waits until the node's status meets a condition. `what` describes it in the message of a
/// failure.
pub async fn wait_for_view(
    window: &mut Client,
    what: &str,
    wanted: impl Fn(&NodeView) -> bool,
) -> NodeView {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let view = window.status(StatusRequest {}).await.expect("the node responds");
        if wanted(&view) {
            return view;
        }
        assert!(Instant::now() < deadline, "{LATE} timeout, expected: {what}: {view:#?}");
        tokio::time::sleep(growing_pause(deadline)).await;
    }
}

/// Signs the exit of a validator for the operator of a node.
pub async fn sign_exit(window: &mut Client, validator: ValidatorPubkey) {
    let request =
        |nonce| ExitRequest { validators: vec![validator], nonce, ..ExitRequest::default() };
    let ExitReply { nonce, .. } = window.exit(request(None)).await.expect("the node responds");
    let reply = window.exit(request(nonce)).await.expect("the node responds");
    assert!(reply.agreed, "the node did not sign the exit of {validator}");
}

/// Validators of the cluster that was created in `cluster`, in the order of its lock.
pub fn pubkeys(cluster: &Path) -> Vec<ValidatorPubkey> {
    let text = std::fs::read_to_string(cluster.join("node0/cluster-lock.json"))
        .expect("the lock was written");
    let lock: serde_json::Value = serde_json::from_str(&text).expect("a lock is JSON");
    let validators = lock
        .get("distributed_validators")
        .and_then(serde_json::Value::as_array)
        .expect("it lists validators");
    let key = |validator: &serde_json::Value| {
        validator
            .get("distributed_public_key")
            .and_then(serde_json::Value::as_str)
            .and_then(|key| key.parse().ok())
            .expect("each has a key")
    };
    validators.iter().map(key).collect()
}

/// Creates a cluster of `nodes` operators in the folder `cluster`. `version` is the genesis fork
/// version of its network.
pub fn create_cluster(cluster: &Path, name: &str, nodes: usize, version: &str, more: &[&str]) {
    let output = Command::new(hearth())
        .args([
            "create",
            "cluster",
            "--name",
            name,
            "--nodes",
            &nodes.to_string(),
            "--insecure-keys",
        ])
        .args([
            "--testnet-name",
            "devnet",
            "--testnet-fork-version",
            version,
            "--testnet-chain-id",
            "3735928",
        ])
        .args(["--testnet-genesis-timestamp", "1", "--cluster-dir"])
        .arg(cluster)
        .args(["--withdrawal-addresses", BURN_ADDRESS])
        .args(["--fee-recipient-addresses", BURN_ADDRESS])
        .args(more)
        .stdin(Stdio::null())
        .output()
        .expect("hearth starts");
    assert!(output.status.success(), "{}", output_text(&output));
}

/// Creates a cluster in `cluster/node0`, … with a key ceremony of real processes, so that no
/// process ever has a complete validator key.
pub fn form_cluster(cluster: &Path, nodes: usize, version: &str, validators: usize) {
    form_cluster_with(cluster, nodes, version, validators, |_, _| {});
}

/// Like [`form_cluster`], but `prepare` can change each node's ceremony command. A node needs the
/// same state directory as its ceremony, which has sealed the passwords with the key there.
pub fn form_cluster_with(
    cluster: &Path,
    nodes: usize,
    version: &str,
    validators: usize,
    prepare: impl Fn(usize, &mut Command),
) {
    let home = |node: usize| cluster.join(format!("node{node}"));
    let record = |node: usize| {
        let text =
            output_text(&run(&["create", "enr", "--data-dir", &home(node).display().to_string()]));
        text.split_whitespace().find(|word| word.starts_with("enr:-")).expect("a record").to_owned()
    };
    let records = (0..nodes).map(record).collect::<Vec<_>>().join(",");
    let network = ["--testnet-name", "devnet", "--testnet-fork-version", version];
    let network =
        [&network[..], &["--testnet-chain-id", "3735928", "--testnet-genesis-timestamp", "1"]]
            .concat();
    let place = cluster.display().to_string();
    let count = validators.to_string();
    let plan =
        ["create", "dkg", "--name", "devnet", "--output-dir", &place, "--operator-enrs", &records];
    let plan = [&plan[..], &["--num-validators", &count]].concat();
    let addresses =
        ["--withdrawal-addresses", BURN_ADDRESS, "--fee-recipient-addresses", BURN_ADDRESS];
    let planned = run(&[&plan[..], &addresses, &network].concat());
    assert!(planned.status.success(), "{}", output_text(&planned));
    let ports = free_ports(nodes);
    let operator = |node: usize| {
        let mut command = Command::new(hearth());
        command
            .args(["dkg", "--insecure-keys", "--definition"])
            .arg(cluster.join("cluster-definition.json"));
        command.arg("--data-dir").arg(home(node)).args(&network);
        for (peer, port) in ports.iter().enumerate() {
            if peer == node {
                command.args(["--p2p-tcp-address", &format!("127.0.0.1:{port}")]);
            } else {
                command.args(["--peer", &format!("{}=127.0.0.1:{port}", peer + 1)]);
            }
        }
        prepare(node, &mut command);
        Running::start(command, &cluster.join(format!("dkg{node}.log")))
    };
    let mut ceremony: Vec<Running> = (0..nodes).map(operator).collect();
    for operator in &mut ceremony {
        assert!(operator.wait(), "{}", operator.log());
    }
}

/// Commands that start the nodes in `folder/node0`, … with the addresses of their peers and beacon
/// nodes.
pub fn node_commands<'a>(
    folder: &Path,
    count: usize,
    beacon_node: impl Fn(usize) -> &'a str,
) -> Vec<Command> {
    let ports = free_ports(count);
    (0..count).map(|me| node_command(folder, me, &ports, Some(beacon_node(me)))).collect()
}

/// Command for the node at position `me`. `ports` has one port for each operator.
fn node_command(folder: &Path, me: usize, ports: &[u16], beacon_node: Option<&str>) -> Command {
    let mut command = Command::new(hearth());
    // Tests send no request to other computers.
    command.args(["run", "--events", "--time-servers", "off"]);
    if let Some(url) = beacon_node {
        command.args(["--beacon-node", url]);
    }
    command.arg("--data-dir").arg(folder.join(format!("node{me}")));
    command.args([
        "--p2p-tcp-address",
        &format!("127.0.0.1:{}", ports.get(me).expect("one port each")),
    ]);
    for (peer, port) in ports.iter().enumerate().filter(|(peer, _)| *peer != me) {
        command.args(["--peer", &format!("{}=127.0.0.1:{port}", peer + 1)]);
    }
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_run_a_program_of_the_same_build_as_the_test() {
        let target = tempfile::tempdir().unwrap();
        for (folder, profile) in [("debug", "dev"), ("release", "release")] {
            let folder = target.path().join(folder);
            std::fs::create_dir_all(folder.join("build")).unwrap();
            for program in ["build/hearth-tests/1a2b/out/waiting-1a2b", "unknown-peers-bench"] {
                assert_eq!(
                    build_of(&folder.join(program)),
                    Some((folder.as_path(), profile)),
                    "{program}"
                );
            }
        }
    }
}
