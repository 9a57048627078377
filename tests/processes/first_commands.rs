//! First commands of each page of the manual, as a new user types them. They are read from the
//! pages.
//!
//! The tests add only options that replace a terminal, or that keep the program on this computer
//! and off fixed ports.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may fail"
)]

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::{Arc, Mutex};

use hearth_api::beacons::BeaconState;
use hearth_api::client::Client;
use hearth_api::view::{NodeState, NodeView};
use hearth_crypto::PublicKey;
use hearth_sim::chain::Chain;
use hearth_sim::http::{Server, SharedChain};
use hearth_tests::{
    BURN_ADDRESS, GENESIS_FORK_VERSION, Running, hearth, new_chain, open_window, output_text,
    pubkeys, wait_for_view, workspace,
};
use hearth_types::ValidatorPubkey;
use serde_json::json;
use tempfile::TempDir;

use crate::manual::{page, pages_in};
use crate::ssv_world;

/// Pages that begin from nothing. Each has its own test. A name such as `stake#forced-exit` stands
/// for one section.
const FROM_NOTHING: [&str; 12] = [
    "charon#migrate-from-charon",
    "clients",
    "configuration",
    "docker",
    "eth-docker-and-dappnode",
    "professionals",
    "rehearsal",
    "servers",
    "ssv",
    "ssv-operator",
    "stake#forced-exit",
    "terminal",
];
/// Pages whose reader has a running node with a cluster.
const WITH_CLUSTER: [&str; 7] = [
    "alerts",
    "backup",
    "change-cluster",
    "improve",
    "operations",
    "privacy",
    "stake#add-or-withdraw-stake",
];
/// Pages whose reader has friends. `forming.rs` runs `cluster create` and `cluster join`, and reads
/// the options for a split from its page.
const WITH_FRIENDS: [&str; 2] = ["create-cluster", "existing-validator"];
/// Pages whose reader also has a wallet. `tests/waiting/rehearsal/shared_stake.rs` runs their first
/// command.
const WITH_WALLET: [&str; 1] = ["shared-stake"];
/// Pages whose reader has registered a key for Izar. The demo across Izar in `end_to_end.rs` takes
/// their steps, through the code that the command uses.
const WITH_NEW_KEY: [&str; 1] = ["izar-keys"];
/// Generated lists, and pages that name a command only in passing.
const WITHOUT_STEPS: [&str; 5] =
    ["alert-list", "commands", "how-it-works", "own-computers", "what-is-tested"];
/// Folders in `docs` that are not part of the manual.
const FOR_DEVELOPERS: [&str; 3] = ["adr/", "internals/", "protocol/"];

/// Addresses in the pages. Real clients may listen there.
const BEACON_NODE: &str = "http://127.0.0.1:5052";
const EXECUTION_CLIENT: &str = "http://127.0.0.1:8545";

/// Data folder of the app and the service, in the home folder.
const DATA_FOLDER: &str = ".local/share/hearth";
/// File with the secret that a user types, in the working folder.
const SECRET: &str = "secret.txt";
/// Chain ID of the simulated execution client.
const CHAIN_ID: u64 = 3_735_928;
/// Exit code of `hearth status` for a node that responds and does not sign.
const DOES_NOT_SIGN: i32 = 3;

#[test]
fn every_page_with_commands_is_covered() {
    let is_manual = |name: &String| !FOR_DEVELOPERS.iter().any(|folder| name.starts_with(folder));
    let has_commands = |name: &String| !steps(name).is_empty() || !mentions(name).is_empty();
    let found: BTreeSet<String> =
        pages_in("").into_iter().filter(is_manual).filter(has_commands).collect();

    let covered = [
        &FROM_NOTHING[..],
        &WITH_CLUSTER,
        &WITH_FRIENDS,
        &WITH_WALLET,
        &WITH_NEW_KEY,
        &WITHOUT_STEPS,
    ];
    let pages = covered.concat().into_iter().map(|name| name.split('#').next().unwrap().to_owned());
    assert_eq!(found, pages.collect::<BTreeSet<_>>());
    for name in WITHOUT_STEPS {
        assert!(steps(name).is_empty(), "{name} has steps, and no test runs them");
    }
}

#[test]
fn demo_starts() {
    User::new().succeeds(&format!("{} --held", first_command("terminal")));
}

#[test]
fn practice_run_prints_what_to_type() {
    let printed = User::new().succeeds(&first_command("rehearsal"));
    assert!(
        printed.contains("No real ETH") && printed.contains("hearth cluster create"),
        "{printed}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_starts_a_node_without_a_cluster() {
    // The page starts the service first. Its command for a node without the service comes later.
    let [set_beacon_node, run] = first_steps("servers");
    let beacon = beacon_node(&[]).await;
    let user = User::new().with(BEACON_NODE, beacon.url());
    let mut node = user.start(&run);
    let mut window = open_window(&user.data_folder(), &mut node).await;
    wait_for_view(&mut window, "a running node", |view| view.node.state == NodeState::Running)
        .await;

    // It has no --data-dir, so it has to find the node.
    user.succeeds(&set_beacon_node);
    let is_ready =
        |view: &NodeView| view.beacons.iter().any(|beacon| beacon.state == BeaconState::Ready);
    wait_for_view(&mut window, "the saved beacon node", is_ready).await;
}

/// `containers.rs` covers stopping and starting.
#[test]
fn docker_starts_the_command_of_the_compose_file() {
    let compose = fs::read_to_string(workspace().join("installers/container/compose.yml")).unwrap();
    let command = compose.lines().find_map(|line| line.trim().strip_prefix("command: ")).unwrap();
    let user = User::new();
    let mut node = user.start(&format!("hearth {command}"));
    node.wait_for("no cluster yet");

    let status = output_text(&user.run(&first_command("docker")));
    assert!(status.contains("Next step"), "{status}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn eth_docker_and_dappnode_finds_a_beacon_node_and_saves_both_clients() {
    let [search, save_beacon_node, save_execution_client] = first_steps("eth-docker-and-dappnode");
    let beacon = beacon_node(&[]).await;
    let user =
        User::new().with(BEACON_NODE, beacon.url()).with(EXECUTION_CLIENT, beacon.execution_url());
    fs::create_dir_all(user.data_folder()).unwrap();
    let mut node = user.start(&format!("hearth run --wait-for-cluster --data-dir ~/{DATA_FOLDER}"));
    let mut window = open_window(&user.data_folder(), &mut node).await;
    wait_for_view(&mut window, "a running node", |view| view.node.state == NodeState::Running)
        .await;

    // Without a URL, the search could reach the developer's own clients.
    let found = user.succeeds(&format!("{search} {BEACON_NODE}"));
    assert!(found.contains(&beacon.url()), "{found}");

    // The mock's URL has a path, which could be a token, so it can't be an argument.
    fs::write(user.work().join("url.txt"), beacon.execution_url()).unwrap();
    user.succeeds(&save_execution_client.replace("URL", "--from-file url.txt"));
    user.succeeds(&save_beacon_node.replace("URL", BEACON_NODE));
    let settings = fs::read_to_string(user.data_folder().join("settings.toml")).unwrap();
    assert!(settings.contains("execution-client"), "{settings}");

    let is_ready =
        |view: &NodeView| view.beacons.iter().any(|beacon| beacon.state == BeaconState::Ready);
    wait_for_view(&mut window, "the saved beacon node", is_ready).await;
}

#[test]
fn clients_suggests_a_pair_without_a_node_and_writes_no_file() {
    let user = User::new();
    // The questions for the makers end at a proxy that closes each connection.
    let proxy = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", proxy.local_addr().unwrap());
    std::thread::spawn(move || proxy.incoming().for_each(drop));
    let output = user.command(&first_command("clients")).env("HTTPS_PROXY", url).output().unwrap();
    let offer = output_text(&output);
    assert!(output.status.success() && offer.contains("can't fetch the list of"), "{offer}");
    assert!(offer.contains("execution client") && offer.contains("consensus client"), "{offer}");
    assert_eq!(fs::read_dir(user.home()).unwrap().count(), 0);
    assert_eq!(fs::read_dir(user.work()).unwrap().count(), 1, "only {SECRET} is there");
}

/// The next step of the page needs a wallet.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ssv_operator_starts_a_node_in_a_new_folder_and_makes_its_key() {
    let [demo, run, create_key] = first_steps("ssv-operator");
    User::new().succeeds(&format!("{demo} --held"));

    let beacon = beacon_node(&[]).await;
    let user =
        User::new().with(BEACON_NODE, beacon.url()).with(EXECUTION_CLIENT, beacon.execution_url());
    let (mut node, _window) = user.start_node(&run, &user.data_folder()).await;
    assert_eq!(fs::metadata(user.data_folder()).unwrap().permissions().mode() & 0o777, 0o700);
    node.terminate();
    assert!(node.wait(), "{}", node.log());

    // With its key, the node would open fixed ports, and ask the router and public boot nodes.
    let settings = format!(
        "map-ports = false\n[ssv]\nlisten = '127.0.0.1:0'\ndiscovery-port = 0\n[ssv.network]\n\
         chain-id = {CHAIN_ID}\ndomain = '0x00000077'\ncontract = '{BURN_ADDRESS}'\nfirst-block = 0\n"
    );
    fs::write(user.data_folder().join("settings.toml"), settings).unwrap();
    let (_node, mut window) = user.start_node(&run, &user.data_folder()).await;
    user.succeeds(&format!("{create_key} --password-file {SECRET}"));
    wait_for_view(&mut window, "an operator", |view| view.node.ssv_operator.is_some()).await;
    user.succeeds("hearth ssv operator status");
}

/// The next steps of the page need a wallet and a friend.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn professionals_explains_the_seats_and_stores_a_plan() {
    let [run, explain, plan, checklist] = first_steps("professionals");
    let address = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
    let beacon = beacon_node(&[]).await;
    let user =
        User::new().with(BEACON_NODE, beacon.url()).with(EXECUTION_CLIENT, beacon.execution_url());
    let user = user.with("0x…", address).with("hoodi", "devnet");
    assert!(user.succeeds(&explain).contains("threshold of 3 of 4"));

    let settings = format!(
        "map-ports = false\n[ssv.network]\n\
         chain-id = {CHAIN_ID}\ndomain = '0x00000077'\ncontract = '{BURN_ADDRESS}'\nfirst-block = 0\n"
    );
    fs::create_dir_all(user.data_folder()).unwrap();
    fs::write(user.data_folder().join("settings.toml"), settings).unwrap();
    let (_node, _window) =
        user.start_node(&format!("{run} {}", network_options()), &user.data_folder()).await;
    user.succeeds(&format!("{plan} --address 127.0.0.1:3610"));
    assert!(user.succeeds(&checklist).contains(address));

    user.succeeds(&format!("hearth cluster cancel --yes --data-dir ~/{DATA_FOLDER}"));
    assert!(user.succeeds(&checklist).contains("no plan"));
}

/// The next step of the page needs four operators.
#[test]
fn ssv_loads_the_directory_and_searches_it() {
    let [load, search] = first_steps("ssv");
    let operators =
        [(1, "Alder", "Germany"), (2, "Birch", "Canada")].map(|(id, name, location)| {
            json!({
                "id": id, "name": name, "owner_address": BURN_ADDRESS,
                "eth1_node_client": "Nethermind", "location": location,
            })
        });
    let page = json!({ "operators": operators, "pagination": { "pages": 1 } }).to_string();
    let directory =
        ssv_world::listen(axum::Router::new().fallback(move || std::future::ready(page.clone())));
    let user = User::new();
    fs::create_dir_all(user.data_folder()).unwrap();
    fs::write(
        user.data_folder().join("settings.toml"),
        format!("[ssv]\ndirectory = \"{directory}\""),
    )
    .unwrap();

    let listed = user.succeeds(&load);
    assert!(listed.contains("Alder") && listed.contains("Birch"), "{listed}");
    let found = user.succeeds(&search);
    assert!(found.contains("Alder") && !found.contains("Birch"), "{found}");
}

#[test]
fn ssv_lists_operators_without_a_directory() {
    // The execution client of the simulated chain has no calls of the contract.
    let client = ssv_world::serve(&Arc::new(Mutex::new(ssv_world::Contract::new())));
    let line = format!("hearth ssv operators --execution-client {EXECUTION_CLIENT}");
    let listed = User::new().with(EXECUTION_CLIENT, client).succeeds(&line);
    assert!(ssv_world::IDS.iter().all(|id| listed.contains(&id.to_string())), "{listed}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn charon_imports_a_node_and_starts_it() {
    let [import, run] = first_steps("charon#migrate-from-charon");
    let user = User::new();
    let charon = user.work().join(".charon");
    let validators = create_cluster(&charon);
    fs::remove_file(charon.join("settings.toml")).unwrap();
    let beacon = beacon_node(&validators).await;
    let history = json!({
        "metadata": { "interchange_format_version": "5", "genesis_validators_root": format!("0x{}", "07".repeat(32)) },
        "data": [{
            "pubkey": validators[0].to_string(),
            "signed_blocks": [],
            "signed_attestations": [{ "source_epoch": "0", "target_epoch": "0" }],
        }],
    });
    fs::write(user.work().join("history.json"), history.to_string()).unwrap();

    let user =
        user.with("FILE", "history.json").with(BEACON_NODE, beacon.url()).with("--obol-relays", "");
    user.succeeds(&format!("{import} {}", network_options()));
    let (_node, mut window) = user.start_node(&run, &user.work().join("hearth")).await;
    wait_for_view(&mut window, "the cluster", |view| view.clusters.len() == 1).await;
}

#[test]
fn configuration_adds_a_cluster_to_the_data_folder_of_the_app() {
    let user = User::new();
    let mut copy = Command::new("cp");
    copy.arg("-r").arg(workspace().join("tests/recorded/cluster/node0"));
    assert!(copy.arg(user.home().join(".charon-family")).status().unwrap().success());

    let [list, get, set, unset, import] = first_steps("configuration");
    user.succeeds(&import);
    assert!(user.data_folder().join("clusters").is_dir());
    assert!(user.succeeds("hearth cluster show").contains("\"recorded\""));

    // The command probes these addresses, so they must not be those of real clients.
    let user = user
        .with(BEACON_NODE, "http://127.0.0.1:1")
        .with("http://192.168.1.20:5052", "http://127.0.0.1:2");
    user.succeeds(&set);
    assert!(user.succeeds(&get).contains("http://127.0.0.1:2"));
    user.succeeds(&unset);
    assert!(user.succeeds(&list).contains("http://127.0.0.1:1"));
}

#[test]
fn stake_prepares_a_forced_exit_without_a_node() {
    let [force_exit] = first_steps("stake#forced-exit");
    let validator = pubkeys(&workspace().join("tests/recorded/cluster"))[0];
    let user = User::new().with("0xa1b2…", validator.to_string());
    let mut command = user.start(&format!("{force_exit} --yes"));
    command.wait_for("Open this page in the browser that has your wallet");
}

#[test]
fn pages_for_a_cluster_name_the_next_step_in_an_empty_home() {
    for line in commands_for_a_cluster() {
        let output = User::new().run(&line);
        let text = output_text(&output);
        assert_eq!(output.status.code(), Some(1), "{line}: {text}");
        let explains_missing_node =
            text.contains("Start the node: hearth run") && text.contains("add --data-dir");
        let explains_missing_cluster = text.contains("`hearth cluster create`")
            && text.contains("point to it with --data-dir");
        assert!(explains_missing_node || explains_missing_cluster, "{line}: {text}");
    }

    let text = output_text(&User::new().run("hearth run"));
    assert!(
        text.contains("`hearth cluster create` or `hearth cluster join`")
            && text.contains("hearth run --wait-for-cluster"),
        "{text}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_for_a_cluster_find_its_node_without_an_option() {
    let user = User::new();
    let beacon = beacon_node(&create_cluster(&user.data_folder())).await;
    // The simulated chain has only validator 0.
    let user = user.with(BEACON_NODE, beacon.url()).with("1234", "0");
    let run = format!("hearth run --beacon-node {BEACON_NODE}");
    let (_node, _window) = user.start_node(&run, &user.data_folder()).await;

    for mut line in commands_for_a_cluster() {
        assert!(!line.contains("--data-dir"), "{line}");
        if line.starts_with("hearth backup") {
            line = format!("{line} --passphrase-file {SECRET}");
        }
        let output = user.run(&line);
        // The other operators are offline.
        let expected = if line == "hearth status" { DOES_NOT_SIGN } else { 0 };
        assert_eq!(output.status.code(), Some(expected), "{line}: {}", output_text(&output));
    }
}

/// First command of each page for a cluster, and the one that shows the fee recipient.
fn commands_for_a_cluster() -> impl Iterator<Item = String> {
    let fees = steps("stake").into_iter().find(|line| line.contains("fee-recipient")).unwrap();
    WITH_CLUSTER.map(first_command).into_iter().chain([fees])
}

/// Commands of a page that have their own lines, without comments.
fn steps(name: &str) -> Vec<String> {
    let page = page(name).replace("\\\n", " ");
    let lines = page.lines().map(str::trim).filter(|line| line.starts_with("hearth "));
    lines
        .map(|line| line.split_once(" #").map_or(line, |(command, _)| command).trim().to_owned())
        .collect()
}

fn first_steps<const COUNT: usize>(name: &str) -> [String; COUNT] {
    let steps: Vec<_> = steps(name).into_iter().take(COUNT).collect();
    steps.try_into().unwrap_or_else(|steps| panic!("{name} has too few steps: {steps:?}"))
}

/// Commands in the sentences and tables of a page.
fn mentions(name: &str) -> Vec<String> {
    page(name).split('`').filter(|part| part.starts_with("hearth ")).map(str::to_owned).collect()
}

fn first_command(name: &str) -> String {
    let [command] = first_steps(name);
    command
}

/// Options that name the simulated chain.
fn network_options() -> String {
    format!(
        "--testnet-name devnet --testnet-fork-version {GENESIS_FORK_VERSION} --testnet-chain-id {CHAIN_ID} \
         --testnet-genesis-timestamp 1"
    )
}

/// Creates a cluster as another user, and moves the files of its first operator to `folder`.
/// Returns its validators.
fn create_cluster(folder: &Path) -> Vec<ValidatorPubkey> {
    let organizer = User::new();
    organizer.succeeds(&format!(
        "hearth create cluster --name family --nodes 4 --insecure-keys --cluster-dir cluster {} \
         --withdrawal-addresses {BURN_ADDRESS} --fee-recipient-addresses {BURN_ADDRESS}",
        network_options()
    ));
    let cluster = organizer.work().join("cluster");
    let validators = pubkeys(&cluster);
    fs::create_dir_all(folder.parent().unwrap()).unwrap();
    fs::rename(cluster.join("node0"), folder).unwrap();
    validators
}

async fn beacon_node(validators: &[ValidatorPubkey]) -> Server {
    let keys =
        validators.iter().map(|key| PublicKey::from_bytes(key.as_bytes()).unwrap()).collect();
    Server::start(SharedChain::new(Chain::new(new_chain(12_000, 32), keys))).await.unwrap()
}

/// New user with an empty home folder, and a working folder outside of it.
struct User {
    folder: TempDir,
    /// Texts in the pages, each with the value that this user types for it.
    values: Vec<(&'static str, String)>,
}

impl User {
    fn new() -> Self {
        let user = Self { folder: tempfile::tempdir().unwrap(), values: Vec::new() };
        fs::create_dir(user.home()).unwrap();
        fs::create_dir(user.work()).unwrap();
        fs::write(user.work().join(SECRET), "correct horse battery staple").unwrap();
        user
    }

    fn with(mut self, text: &'static str, value: impl Into<String>) -> Self {
        self.values.push((text, value.into()));
        self
    }

    fn home(&self) -> PathBuf {
        self.folder.path().join("home")
    }

    fn work(&self) -> PathBuf {
        self.folder.path().join("work")
    }

    fn data_folder(&self) -> PathBuf {
        self.home().join(DATA_FOLDER)
    }

    /// Line of a page with the values of this user. Fails if it has an address that is not one of
    /// the test.
    fn filled_in(&self, line: &str) -> String {
        let rest =
            self.values.iter().fold(line.to_owned(), |line, (text, _)| line.replace(*text, ""));
        let settings =
            fs::read_to_string(self.data_folder().join("settings.toml")).unwrap_or_default();
        let loads_public_directory =
            rest.contains("--load-directory") && !settings.contains("directory =");
        let is_public = rest.contains("://") || rest.contains("--obol") || loads_public_directory;
        assert!(!is_public, "this could reach a real server: {line}");

        // In one pass, because a port of the test can contain the number of a validator.
        let mut filled = String::new();
        for word in line.split_whitespace() {
            match self.values.iter().find(|(text, _)| word.contains(*text)) {
                Some((text, value)) => filled.push_str(&word.replace(*text, value)),
                None => filled.push_str(word),
            }
            filled.push(' ');
        }
        filled
    }

    /// Command for a line that begins with `hearth`. It has no variable of Hearth or Charon, and no
    /// screen.
    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(hearth());
        for word in self.filled_in(line).split_whitespace().skip(1) {
            command.arg(
                word.strip_prefix("~/")
                    .map_or_else(|| PathBuf::from(word), |path| self.home().join(path)),
            );
        }
        if line.split_whitespace().nth(1) == Some("run") {
            command.args(["--time-servers", "off", "--no-updates"]);
        }

        let kept = ["PATH", "TMPDIR", hearth_testkit::TEST_FAULTS];
        command.env_clear();
        command.envs(kept.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?))));
        command.env("HOME", self.home()).current_dir(self.work());
        // Without this variable, the program would look for the keychain of the user who runs the
        // tests.
        let no_bus = self.folder.path().join("no-bus");
        command.env("DBUS_SESSION_BUS_ADDRESS", format!("unix:path={}", no_bus.display()));
        command
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).stdin(Stdio::null()).output().unwrap()
    }

    /// Runs a command that must succeed. Returns its standard output.
    fn succeeds(&self, line: &str) -> String {
        let output = self.run(line);
        assert!(output.status.success(), "{line}: {}", output_text(&output));
        String::from_utf8(output.stdout).unwrap()
    }

    fn start(&self, line: &str) -> Running {
        Running::start(self.command(line), &self.folder.path().join("command.log"))
    }

    /// Starts a node, and waits until it runs in `folder` and has its beacon node.
    async fn start_node(&self, line: &str, folder: &Path) -> (Running, Client) {
        let mut node = self.start(line);
        let mut window = open_window(folder, &mut node).await;
        let is_ready = |view: &NodeView| {
            view.node.state == NodeState::Running
                && view.beacons.iter().any(|beacon| beacon.state == BeaconState::Ready)
        };
        wait_for_view(&mut window, "a running node with its beacon node", is_ready).await;
        (node, window)
    }
}
