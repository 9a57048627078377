//! Choices for a [`TestCluster`] and its chain.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hearth_crypto::{PublicKey, SecretKey};
use hearth_sim::chain::Chain;
use hearth_sim::http::SharedChain;
use hearth_types::{ForkName, ValidatorPubkey};
use tempfile::TempDir;

use super::TestCluster;
use crate::{GENESIS_FORK_VERSION, TIMEOUT, create_cluster, free_ports, new_chain_on, pubkeys};

/// Cluster that does not exist yet. [`TestCluster::with_operators`] has the defaults.
#[must_use]
pub struct ClusterPlan {
    operators: usize,
    validators: usize,
    other_validators: u8,
    is_compounding: bool,
    fork: ForkName,
    slot_ms: u64,
    slots_per_epoch: u64,
    change_chain: Box<dyn FnOnce(Chain) -> Chain>,
    files: Files,
    /// Validators in place of those of the cluster lock.
    keys: Option<Vec<ValidatorPubkey>>,
}

/// Origin of the operators' folders.
enum Files {
    NewIn(PathBuf),
    Existing(TempDir),
}

impl ClusterPlan {
    pub(super) fn new(operators: usize) -> Self {
        Self {
            operators,
            validators: operators,
            other_validators: 0,
            is_compounding: false,
            fork: ForkName::Gloas,
            slot_ms: 1_000,
            slots_per_epoch: 4,
            change_chain: Box::new(|chain| chain),
            files: Files::NewIn(std::env::temp_dir()),
            keys: None,
        }
    }

    pub fn validators(self, validators: usize) -> Self {
        Self { validators, ..self }
    }

    /// Adds validators of no cluster to the chain. Their secret keys are `[1; 32]`, `[2; 32]`, …
    /// A plan without operators has only these.
    pub fn other_validators(self, other_validators: u8) -> Self {
        Self { other_validators, ..self }
    }

    pub fn compounding(self) -> Self {
        Self { is_compounding: true, ..self }
    }

    /// Starts the chain on this fork, with no later one scheduled.
    pub fn fork(self, fork: ForkName) -> Self {
        Self { fork, ..self }
    }

    pub fn slot_ms(self, slot_ms: u64) -> Self {
        Self { slot_ms, ..self }
    }

    pub fn slots_per_epoch(self, slots_per_epoch: u64) -> Self {
        Self { slots_per_epoch, ..self }
    }

    /// Changes the chain before its first block.
    pub fn chain(self, change: impl FnOnce(Chain) -> Chain + 'static) -> Self {
        Self { change_chain: Box::new(change), ..self }
    }

    /// Puts all files into a new folder of `parent`.
    pub fn below(self, parent: &Path) -> Self {
        Self { files: Files::NewIn(parent.to_owned()), ..self }
    }

    /// Uses the files that a ceremony or the test has written to `folder/node0`, …
    pub fn formed_in(self, folder: TempDir) -> Self {
        Self { files: Files::Existing(folder), ..self }
    }

    /// Names the validators of the chain, for nodes with committees or several clusters.
    pub fn keys(self, keys: Vec<ValidatorPubkey>) -> Self {
        Self { keys: Some(keys), ..self }
    }

    /// Creates the cluster, and starts its beacon node and all nodes.
    pub async fn start(self) -> TestCluster {
        let mut cluster = self.create().await;
        cluster.start();
        cluster
    }

    /// Creates the cluster, and starts only its beacon node.
    pub async fn create(self) -> TestCluster {
        let mut cluster = self.without_beacon_node();
        cluster.start_beacon_node().await;
        cluster
    }

    /// Creates the cluster and starts nothing, so the test can prepare deposits before the first
    /// block.
    pub fn without_beacon_node(self) -> TestCluster {
        let folder = match self.files {
            Files::NewIn(ref parent) => self.write_files(parent),
            Files::Existing(folder) => folder,
        };
        let mut validators = match self.keys {
            Some(keys) => keys,
            None if self.operators > 0 => pubkeys(folder.path()),
            None => Vec::new(),
        };
        validators.extend((1..=self.other_validators).map(other_validator));

        let keys = validators
            .iter()
            .map(|key| PublicKey::from_bytes(key.as_bytes()).expect("a key"))
            .collect();
        let chain = Chain::new(new_chain_on(self.fork, self.slot_ms, self.slots_per_epoch), keys);
        let chain = SharedChain::new((self.change_chain)(chain));

        let mut ports = free_ports(self.operators + 1);
        let beacon_port = ports.remove(0);
        TestCluster {
            chain,
            validators,
            url: format!("http://127.0.0.1:{beacon_port}"),
            timeout: TIMEOUT,
            beacon_port,
            beacon_node: None,
            ports,
            nodes: BTreeMap::new(),
            starts: 0,
            ended: BTreeSet::new(),
            folder,
        }
    }

    fn write_files(&self, parent: &Path) -> TempDir {
        let folder = tempfile::tempdir_in(parent).expect("a temporary folder");
        if self.operators > 0 {
            let count = self.validators.to_string();
            let mut options = vec!["--num-validators", &count];
            if self.is_compounding {
                options.push("--compounding");
            }
            create_cluster(
                folder.path(),
                "friends",
                self.operators,
                GENESIS_FORK_VERSION,
                &options,
            );
        }
        folder
    }
}

fn other_validator(number: u8) -> ValidatorPubkey {
    ValidatorPubkey::new(
        SecretKey::from_bytes(&[number; 32]).expect("a key").public_key().to_bytes(),
    )
}
