//! Computer of one operator in a rehearsal: its folders, and its `hearth run` process.

use std::fs::{self, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use hearth_api::client::Client;
use hearth_api::error::UiError;
use hearth_api::message::Role;
use hearth_home::Installation;
use hearth_settings::{FILE_NAME, Testnet};
use hearth_sim::http::Server;
use hearth_types::Network;
use tokio::process::{Child, Command};
use tokio::time::{Instant, sleep};

use crate::operator::isolate;

/// Time limit for a node to open its socket.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// Time limit for the signer of a killed node to close its files.
const END_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY: Duration = Duration::from_millis(100);

/// Dropping it kills the node.
pub(super) struct Computer {
    program: PathBuf,
    /// Folder with all files of this computer.
    disk: PathBuf,
    /// Its simulated clients.
    clients: Server,
    process: Option<Child>,
}

impl Computer {
    pub(super) const fn new(program: PathBuf, disk: PathBuf, clients: Server) -> Self {
        Self { program, disk, clients, process: None }
    }

    pub(super) fn disk(&self) -> &Path {
        &self.disk
    }

    pub(super) fn data_folder(&self) -> PathBuf {
        self.disk.join("node")
    }

    /// Creates the folder of a node without a cluster, and starts it.
    pub(super) fn install(&mut self, nickname: Option<&str>) -> io::Result<()> {
        let settings = [
            nickname.map(|name| format!("nickname = \"{name}\"")).unwrap_or_default(),
            format!("beacon-nodes = [\"{}\"]", self.clients.url()),
            format!("execution-client = \"{}\"", self.clients.execution_url()),
            // The node enforces these. The window shows the file.
            "map-ports = false\ntime-servers = []\ncheck-updates = false".to_owned(),
            Testnet::of(&Network::practice()).map(|testnet| testnet.to_toml()).unwrap_or_default(),
        ];
        Installation::make(Some(&self.data_folder()))?;
        fs::write(self.data_folder().join(FILE_NAME), settings.join("\n"))?;
        self.start()
    }

    /// Starts the node, unless it runs.
    pub(super) fn start(&mut self) -> io::Result<()> {
        if self.is_running() {
            return Ok(());
        }
        let log = OpenOptions::new().create(true).append(true).open(self.disk.join("hearth.log"))?;
        let mut command = Command::new(&self.program);
        command.args(["run", "--wait-for-cluster", "--data-dir"]).arg(self.data_folder());
        isolate(&mut command, &self.disk);
        self.process = Some(command.stdout(Stdio::null()).stderr(log).kill_on_drop(true).spawn()?);
        Ok(())
    }

    pub(super) fn is_running(&mut self) -> bool {
        self.process.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// Connects to the node. Waits while it starts.
    pub(super) async fn connect(&mut self) -> Result<Client, UiError> {
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            match Client::connect(&self.data_folder(), Role::Window).await {
                Err(_) if self.is_running() && Instant::now() < deadline => sleep(RETRY).await,
                connected => return connected,
            }
        }
    }

    /// Kills the node like a power cut.
    pub(super) async fn stop(&mut self) {
        if let Some(mut child) = self.process.take() {
            // The process may have ended already.
            let _gone = child.kill().await;
        }
    }

    /// Kills the node, and deletes all files.
    pub(super) async fn destroy(&mut self) -> io::Result<()> {
        self.stop().await;
        let deadline = Instant::now() + END_TIMEOUT;
        loop {
            match fs::remove_dir_all(&self.disk) {
                Err(_) if !self.disk.exists() => return Ok(()),
                Err(_) if Instant::now() < deadline => sleep(RETRY).await,
                removed => return removed,
            }
        }
    }
}
