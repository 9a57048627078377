//! Starts the nodes of a program, one in each home.

use std::path::{Path, PathBuf};

use hearth_tests::{GENESIS_FORK_VERSION, Running, pubkeys};
use hearth_types::ValidatorPubkey;
use tempfile::TempDir;

use super::network::{Homes, PEERS, RELAY, address, beacon_address};
use super::requests::Kind;
use super::ssv_node;
use crate::realchain::chain::{BEACON, CHAIN_ID, Chain, SLOTS, now_ms};
use crate::realchain::life::{OPERATORS, create};

const RELAY_HTTP: u16 = 3_640;

/// Program that the operators run.
pub(super) enum Program {
    Hearth(PathBuf),
    /// It signs with its built-in validator client, so that its figures include the signing as well.
    Charon(PathBuf),
    SsvNode(PathBuf),
}

impl Program {
    pub(super) const fn name(&self) -> &'static str {
        match self {
            Self::Hearth(_) => "Hearth",
            Self::Charon(_) => "Charon",
            Self::SsvNode(_) => "SSV",
        }
    }

    /// Creates the files of all operators. Returns their folder, and the keys of the validators.
    pub(super) fn create(&self, validators: usize) -> (TempDir, Vec<ValidatorPubkey>) {
        if let Self::SsvNode(_) = self {
            let folder = tempfile::tempdir().expect("a temporary folder");
            let keys = ssv_node::create(folder.path(), validators);
            return (folder, keys);
        }
        let folder = create(validators);
        let keys = pubkeys(folder.path());
        (folder, keys)
    }

    /// Home that leads the first round of a duty.
    pub(super) fn first_leader(&self, kind: Kind, slot: u64) -> usize {
        let offset = match (self, kind) {
            (Self::SsvNode(_), _) => 0,
            (_, Kind::Block) => 2,
            (_, Kind::Attestation) => 3,
        };
        (slot as usize + offset) % OPERATORS
    }

    /// First slot that can be measured. The other programs do not attest in the epoch of their start.
    pub(super) const fn first_slot(&self) -> u64 {
        match self {
            Self::Hearth(_) => 0,
            Self::Charon(_) | Self::SsvNode(_) => SLOTS,
        }
    }

    /// Starts the relay at which nodes of Charon learn each other's addresses.
    pub(super) fn start_relay(&self, homes: &Homes, folder: &Path) -> Option<Running> {
        let Self::Charon(_) = self else { return None };
        let own = address(RELAY);
        let line = format!(
            "relay --data-dir relay --http-address {own}:{RELAY_HTTP} --p2p-tcp-address {own}:{PEERS} \
             --p2p-advertise-private-addresses --p2p-relays="
        );
        Some(self.start(homes, RELAY, folder, &line, "relay.log"))
    }

    fn start(&self, homes: &Homes, home: usize, folder: &Path, line: &str, log: &str) -> Running {
        let (Self::Hearth(path) | Self::Charon(path) | Self::SsvNode(path)) = self;
        let mut command = homes.command(home, path);
        command.args(line.split(' ')).current_dir(folder).env("HOME", folder);
        command.env("HEARTH_STATE_DIR", folder.join(format!("state{home}")));
        Running::start(command, &folder.join(log))
    }

    fn node_line(&self, home: usize, chain: &Chain) -> String {
        let own = address(home);
        let beacon = format!("http://{}:{BEACON}", beacon_address(home));
        match self {
            Self::Hearth(_) => {
                let peer = |peer: usize| format!(" --peer {}={}:{PEERS}", peer + 1, address(peer));
                format!(
                    "run --events --time-servers off --no-updates --data-dir node{home} --beacon-node {beacon} \
                     --p2p-tcp-address {own}:{PEERS}{}",
                    (0..OPERATORS).filter(|peer| *peer != home).map(peer).collect::<String>()
                )
            }
            Self::Charon(_) => format!(
                "run --testnet-name devnet --testnet-fork-version {GENESIS_FORK_VERSION} --testnet-chain-id {CHAIN_ID} \
                 --testnet-genesis-timestamp {} --lock-file node{home}/cluster-lock.json \
                 --private-key-file node{home}/charon-enr-private-key --simnet-validator-mock \
                 --simnet-validator-keys-dir node{home}/validator_keys --beacon-node-endpoints {beacon} \
                 --p2p-tcp-address {own}:{PEERS} --p2p-external-ip {own} --p2p-relays http://{}:{RELAY_HTTP} \
                 --log-color disable",
                chain.genesis_ms / 1_000,
                address(RELAY)
            ),
            Self::SsvNode(_) => format!("start-node --config {}", ssv_node::settings(home)),
        }
    }
}

/// Nodes of the cluster, by home.
pub(super) struct Nodes<'a> {
    pub(super) program: &'a Program,
    running: Vec<Running>,
    killed: Option<Running>,
    pub(super) validators: usize,
    pub(super) started_ms: u64,
}

impl<'a> Nodes<'a> {
    /// Starts the cluster that was created in `folder`.
    pub(super) fn start(
        program: &'a Program,
        homes: &Homes,
        folder: &Path,
        chain: &Chain,
        validators: usize,
    ) -> Self {
        let started_ms = now_ms();
        let start = |home| {
            program.start(homes, home, folder, &program.node_line(home, chain), &format!("node{home}.log"))
        };
        Self { program, running: (0..OPERATORS).map(start).collect(), killed: None, validators, started_ms }
    }

    /// Kills the last node. Its computer stays online, so the other nodes see their connections close.
    pub(super) fn kill_last(&mut self) {
        self.killed = self.running.pop();
        self.killed.iter_mut().for_each(Running::kill);
    }

    pub(super) fn assert_running(&mut self) {
        for (home, node) in self.running.iter_mut().enumerate() {
            assert!(
                node.is_running(),
                "node {home} has ended: {}",
                node.log().lines().last().unwrap_or_default()
            );
        }
    }

    /// Process ids of the running nodes.
    pub(super) fn processes(&self) -> Vec<u32> {
        self.running.iter().map(Running::process).collect()
    }

    pub(super) fn logs(&self) -> Vec<String> {
        self.running.iter().chain(&self.killed).map(Running::log).collect()
    }
}
