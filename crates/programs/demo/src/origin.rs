//! Creates the demo's cluster, either in one process that sees all the keys, or in a key ceremony
//! (DKG) in which no full key ever exists.

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use hearth_cluster::{
    Blueprint, ClusterOptions, Creation, Keys, Planned, VerifyOptions, create_cluster,
    create_definition, create_identity, show,
};
use hearth_crypto::bls::PublicKey;
use hearth_p2p::free_ports;
use hearth_settings::Testnet;
use hearth_types::{ExecutionAddress, ForkVersion};
use tokio::process::{Child, Command};
use tokio::task::spawn_blocking;

use crate::operator::{isolate, last_line, node_folder};
use crate::{DemoError, FORK_VERSION, Options, system_error};

/// Creates the folder of every operator. Returns the public keys of the validators.
pub(crate) async fn create_operator_folders(
    options: &Options,
    progress: &impl Fn(&str),
) -> Result<Vec<PublicKey>, DemoError> {
    let creation = creation(options);
    match creation.blueprint {
        Blueprint::Options { options: cluster_options, .. } if options.ceremony => {
            run_key_ceremony(options, *cluster_options, progress).await
        }
        _ => {
            progress("Creating a cluster: keys, key shares and cluster lock");
            let keys = Keys::Fresh(options.validators.into());
            // This takes seconds, so it runs on another thread. A signal can then end the demo
            // straight away.
            let create = move || create_cluster(&creation, keys, &mut |_done, _total| true);
            Ok(run_blocking("creating a cluster", create).await??.group_keys)
        }
    }
}

fn creation(options: &Options) -> Creation {
    Creation::for_tests(&options.folder, options.operators, ForkVersion::new(FORK_VERSION))
}

/// The fee recipient that the cluster is created with.
pub(crate) fn fee_recipient(options: &Options) -> Option<ExecutionAddress> {
    match creation(options).blueprint {
        Blueprint::Options { options, .. } => options.fee_recipients.first()?.parse().ok(),
        Blueprint::Definition { .. } => None,
    }
}

/// Runs a key ceremony the way real operators do: each creates a node key, all use the same cluster
/// definition, and `hearth charon dkg` does the rest.
async fn run_key_ceremony(
    options: &Options,
    cluster_options: ClusterOptions,
    progress: &impl Fn(&str),
) -> Result<Vec<PublicKey>, DemoError> {
    progress(
        "Running a key ceremony: the operators create the key shares together, and no operator has the full key",
    );

    let root = options.folder.clone();
    let validators = usize::from(options.validators);
    let folders: Vec<PathBuf> =
        (1..=options.operators).map(|number| node_folder(&root, number)).collect();
    let homes = folders.clone();
    let testnet = Testnet::from_network(&cluster_options.network);
    let planned = run_blocking("planning a cluster", move || {
        plan(&root, &homes, &cluster_options, validators)
    })
    .await??;

    let ports =
        free_ports(usize::from(options.operators)).map_err(system_error("finding free ports"))?;
    let ceremony: Result<Vec<CeremonyProcess>, DemoError> = (1..)
        .zip(&folders)
        .map(|(number, folder)| {
            CeremonyProcess::start(options, &planned.path, &ports, number, folder)
        })
        .collect();
    for operator in ceremony? {
        operator.finish().await?;
    }

    // Read the validators' public keys from the first operator's cluster lock.
    let lock = folders.first().map(|folder| folder.join("cluster-lock.json")).unwrap_or_default();
    let verify_options = VerifyOptions { testnet, ..VerifyOptions::default() };
    let facts = run_blocking("reading the lock", move || show(&lock, &verify_options)).await?;
    let facts = facts.map_err(|error| DemoError::Ceremony(error.to_string()))?;
    let keys = facts.validators.iter().map(|validator| public_key(validator.public_key.as_deref()));
    keys.collect::<Option<_>>()
        .ok_or_else(|| DemoError::Ceremony("the lock has an invalid key".into()))
}

/// Creates each operator's node key, and the cluster definition that lists them.
fn plan(
    root: &Path,
    folders: &[PathBuf],
    cluster_options: &ClusterOptions,
    validators: usize,
) -> Result<Planned, DemoError> {
    let failed = |error: &dyn std::error::Error| DemoError::Ceremony(error.to_string());
    let mut records = Vec::new();
    for folder in folders {
        records.push(create_identity(folder).map_err(|error| failed(&error))?.enr);
        if let Some(testnet) = Testnet::from_network(&cluster_options.network) {
            let settings = folder.join("settings.toml");
            std::fs::write(settings, testnet.to_toml())
                .map_err(system_error("writing an operator's settings"))?;
        }
    }

    create_definition(root, cluster_options, validators, &records).map_err(|error| failed(&error))
}

/// The process that runs the key ceremony for one operator.
struct CeremonyProcess {
    number: u8,
    process: Child,
    log: PathBuf,
}

impl CeremonyProcess {
    fn start(
        options: &Options,
        definition: &Path,
        ports: &[u16],
        number: u8,
        folder: &PathBuf,
    ) -> Result<Self, DemoError> {
        let mut command = Command::new(&options.program);
        command.arg("dkg").arg("--definition").arg(definition).arg("--data-dir").arg(folder);
        command.arg("--insecure-keys");
        if options.is_temporary {
            isolate(&mut command, &options.folder);
        }

        for (peer, port) in (1..).zip(ports) {
            let address = format!("{}:{port}", Ipv4Addr::LOCALHOST);
            if peer == number {
                command.args(["--p2p-tcp-address", &address]);
            } else {
                command.args(["--peer", &format!("{peer}={address}")]);
            }
        }

        let log = folder.join("ceremony.log");
        let output = File::create(&log).map_err(system_error("opening an operator's log"))?;
        let errors = output.try_clone().map_err(system_error("opening an operator's log"))?;
        let process =
            command.stdin(Stdio::null()).stdout(output).stderr(errors).kill_on_drop(true).spawn();
        Ok(Self { number, process: process.map_err(system_error("starting an operator"))?, log })
    }

    /// Waits for the process to exit. If it failed, the error quotes the last line of its log.
    async fn finish(mut self) -> Result<(), DemoError> {
        let status = self.process.wait().await.map_err(system_error("waiting for an operator"))?;
        if status.success() {
            return Ok(());
        }

        let last = last_line(&self.log);
        Err(DemoError::Ceremony(format!("operator {} reported: {last}", self.number)))
    }
}

fn public_key(hex: Option<&str>) -> Option<PublicKey> {
    let bytes = hex::decode(hex?.strip_prefix("0x")?).ok()?;
    PublicKey::from_bytes(&bytes.try_into().ok()?).ok()
}

/// Runs blocking work on a separate thread, so that it doesn't delay the handling of signals.
pub(crate) async fn run_blocking<T: Send + 'static>(
    what: &'static str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, DemoError> {
    spawn_blocking(work).await.map_err(std::io::Error::other).map_err(system_error(what))
}
