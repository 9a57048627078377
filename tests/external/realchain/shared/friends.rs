//! Four members, each with a node, a command line and a wallet.

use std::process::Command;

use hearth_api::shared_stake::SharedStakeView;
use hearth_crypto::k1::{NodeKey, ethereum_address};
use hearth_tests::{GENESIS_FORK_VERSION, Running, TIMEOUT, hearth, output_text};
use hearth_types::typed::checksum_address;
use serde_json::{Value, json};

use crate::realchain::chain::{BEACON_PORT, CHAIN_ID, Chain, EXECUTION_PORT, Forks, Plan};
use crate::realchain::genesis::Fillers;
use crate::realchain::http::{bytes, call, quantity};
use crate::realchain::life::{Life, OPERATORS};
use crate::realchain::wallet::{account_key, transact_as};

pub(super) const NAMES: [&str; OPERATORS] = ["Sam", "Maya", "Priya", "Tomás"];
/// A node takes the first free port from this one on.
const FIRST_PORT: usize = 3_610;
/// The test account, with the key 1, gets the withdrawals of the fillers.
const KEYS: [u8; OPERATORS] = [11, 12, 13, 14];

fn key(member: usize) -> NodeKey {
    account_key(KEYS[member])
}

pub(super) fn wallet(member: usize) -> String {
    checksum_address(&ethereum_address(&key(member).public()))
}

pub(super) fn node_address(member: usize) -> String {
    format!("127.0.0.1:{}", FIRST_PORT + member)
}

pub(super) fn balance(address: &str) -> u128 {
    quantity(&call(EXECUTION_PORT, "eth_getBalance", &json!([address, "latest"]))["result"])
}

pub(super) struct Friends {
    pub(super) life: Life,
    /// Wei that each wallet has spent on gas.
    pub(super) gas: [u128; OPERATORS],
    is_online: [bool; OPERATORS],
}

impl Friends {
    /// Starts a chain, and nodes without a cluster.
    pub(super) fn start() -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let plan = Plan {
            forks: Forks::ShortElectra,
            fillers: Fillers::NoSyncCommittee,
            ..Plan::default()
        };
        let chain = Chain::start(folder.path(), &[], plan);
        let node = |member: usize| {
            let home = folder.path().join(format!("node{member}"));
            let settings = format!(
                "map-ports = false\n[testnet]\nname = \"devnet\"\nfork-version = \"{GENESIS_FORK_VERSION}\"\n\
                 chain-id = {CHAIN_ID}\ngenesis-timestamp = 1\n"
            );
            std::fs::create_dir(&home).expect("the folder is ours");
            std::fs::write(home.join("settings.toml"), settings).expect("the folder is ours");
            let line = format!(
                "run --wait-for-cluster --time-servers off --no-updates --beacon-node http://127.0.0.1:{BEACON_PORT} \
                 --execution-client-rpc-endpoint http://127.0.0.1:{EXECUTION_PORT} --data-dir"
            );
            let mut command = Command::new(hearth());
            command.args(line.split(' ')).arg(home);
            command
        };
        let commands = (0..OPERATORS).map(node).collect();
        let life = Life::with_keys(folder, chain, commands, Vec::new());
        Self { life, gas: [0; OPERATORS], is_online: [true; OPERATORS] }
    }

    /// Stops all other nodes, and then starts these.
    pub(super) fn run_only(&mut self, members: &[usize]) {
        let was_online = self.is_online;
        self.is_online = std::array::from_fn(|member| members.contains(&member));
        for member in (0..OPERATORS).filter(|it| was_online[*it] && !members.contains(it)) {
            self.life.nodes[member].terminate();
            self.life.nodes[member].wait();
        }
        members.iter().filter(|it| !was_online[**it]).for_each(|member| self.life.restart(*member));
    }

    /// Tries a step in each slot, and prints each new reason for the wait. A node that has ended is
    /// a failed row, and starts again, so that the run can continue with a repaired program.
    pub(super) fn until<T>(
        &mut self,
        what: &str,
        attempt: impl Fn(&Self) -> Result<T, String>,
    ) -> T {
        let mut last = String::new();
        for _ in 0..TIMEOUT.as_millis() / u128::from(self.life.chain.slot_ms) {
            match attempt(self) {
                Ok(result) => return result,
                Err(reason) if reason == last => {}
                Err(reason) => {
                    println!("| {} | {what} | waits | {reason:?} |", self.life.chain.slot());
                    last = reason;
                }
            }
            for (member, name) in NAMES.iter().enumerate() {
                if self.is_online[member] && !self.life.nodes[member].is_running() {
                    let log = self.life.nodes[member].log();
                    self.life.row(&format!("the node of {name} runs"), false, &log.lines().last());
                    self.life.restart(member);
                }
            }
            std::thread::sleep(self.life.chain.until_next_slot());
        }
        panic!("{what}: {last}");
    }

    /// Starts a command in a terminal, and answers one question with yes. It needs `script` of
    /// util-linux.
    pub(super) fn in_terminal(&self, member: usize, line: &str) -> Running {
        let folder = self.life.folder.path();
        let mut command = Command::new("sh");
        command.args([
            "-c",
            r#"echo yes | script -qec '"$PROGRAM" $LINE --data-dir "$FOLDER"' /dev/null"#,
        ]);
        command.env("SHELL", "/bin/sh").env("PROGRAM", hearth()).env("LINE", line);
        command
            .env("FOLDER", self.life.home(member))
            .env("HEARTH_STATE_DIR", folder.join(format!("state{member}")));
        Running::start(command, &folder.join(format!("terminal{member}.log")))
    }

    /// Answer of a command, or its whole output if it fails.
    pub(super) fn ask(&self, member: usize, line: &str) -> Result<Value, String> {
        let output =
            self.life.command(member, &format!("{line} --json")).output().expect("hearth starts");
        match serde_json::from_slice(&output.stdout) {
            Ok(answer) if output.status.success() => Ok(answer),
            _ => Err(output_text(&output)),
        }
    }

    /// Runs a command of `hearth safe` as soon as the node allows it.
    pub(super) fn safe(&mut self, member: usize, line: &str) -> Value {
        self.until(&title(member, line), |friends| friends.ask(member, &whole_command(line)))
    }

    pub(super) fn sees(
        &mut self,
        member: usize,
        what: &str,
        is_so: impl Fn(&SharedStakeView) -> bool,
    ) -> SharedStakeView {
        let what = format!("{} sees {what}", NAMES[member]);
        let view = self.until(&what, |friends| {
            let view: SharedStakeView =
                serde_json::from_value(friends.ask(member, "safe")?).expect("a view");
            if is_so(&view) { Ok(view) } else { Err(view.summary()) }
        });
        self.life.row(&what, view.obstacle.is_none(), &(&view.summary(), &view.obstacle));
        view
    }

    pub(super) fn is_refused(&mut self, member: usize, line: &str, words: &str) {
        let answer = self.ask(member, &format!("safe {line} --yes"));
        let is_refused = answer.as_ref().is_err_and(|told| told.contains(words));
        self.life.row(&format!("{} is refused", title(member, line)), is_refused, &answer);
    }

    /// Signs the message of a command. Returns its hash.
    pub(super) fn signs(&mut self, member: usize, line: &str) -> String {
        let prepared = self.safe(member, &format!("{line} --yes"));
        let signature = key(member).sign(&bytes(&prepared["hash"]).try_into().expect("32 bytes"));
        let hash = prepared["hash"].as_str().expect("a text");
        self.safe(member, &format!("signed {hash} --signature 0x{}", hex::encode(signature)));
        let message = &prepared["message"];
        self.life.row(
            &title(member, line),
            message["signer"] == wallet(member),
            &message["title"].as_str(),
        );
        hash.to_owned()
    }

    /// Sends the transaction of a command. Returns its value.
    pub(super) fn sends(&mut self, member: usize, line: &str) -> u128 {
        let call = self.safe(member, &format!("{line} --yes"))["call"].take();
        let (to, wei) = (call["to"].as_str().expect("an address"), quantity(&call["value"]));
        let receipt =
            transact_as(&key(member), to, wei, &call.get("data").map(bytes).unwrap_or_default());
        let gas = quantity(&receipt["gasUsed"]);
        self.gas[member] += gas * quantity(&receipt["effectiveGasPrice"]);
        self.life.row(
            &title(member, line),
            receipt["status"] == "0x1",
            &format_args!("{wei} wei, {gas} gas"),
        );
        wei
    }
}

/// Puts `safe` in front of a subcommand. Deposits and exits are under `hearth validator` instead.
fn whole_command(line: &str) -> String {
    if line.starts_with("validator ") { line.to_owned() } else { format!("safe {line}") }
}

fn title(member: usize, line: &str) -> String {
    let command = whole_command(line);
    let name = Vec::from_iter(command.split(' ').take(2)).join(" ");
    format!("{}: hearth {name}", NAMES[member])
}
