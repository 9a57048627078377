//! Chain of a real consensus client, Lodestar, with one node and a program that votes for all other
//! validators.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use hearth_beacon::{BeaconNodes, Timeouts, connect};
use hearth_testkit::LATE;
use hearth_types::{ChainSpec, ValidatorPubkey};

use crate::{Running, free_ports, output_text, workspace};

/// Number of validators outside the cluster. They are enough to finalize, and every committee has
/// several of them. They aggregate in committees in which the cluster has no aggregator.
pub const OTHER_VALIDATORS: usize = 43;
/// Usual seconds until genesis, enough to start the nodes.
const GENESIS_DELAY_S: u64 = 20;
/// Fork version of the chain, which no public network has.
pub const FORK_VERSION: &str = "0x00de7e57";
/// Account that the chain's builder pays: `ACCOUNT` in `tests/external/devnet/builder.mjs`.
pub const BUILDER: &str = "0xb1b1b1b1b1b1b1b1b1b1b1b1b1b1b1b1b1b1b1b1";
/// Timeouts of the test's own requests, longer than those of a node.
pub const TIMEOUTS: Timeouts =
    Timeouts { query: Duration::from_secs(20), submit: Duration::from_secs(20) };

/// Configuration of a chain.
#[derive(Clone, Copy, Debug, Default)]
pub struct Plan<'a> {
    /// Fork at genesis.
    pub fork: &'a str,
    /// First epoch of Fulu.
    pub fulu_epoch: Option<u64>,
    /// First epoch of Gloas.
    pub gloas_epoch: Option<u64>,
    /// First epoch in which only the cluster aggregates in its committees.
    pub aggregating_epoch: Option<u64>,
    /// First epoch in which each block has withdrawals of the cluster's validators.
    pub payout_epoch: Option<u64>,
    /// Whether the other validators withhold one payload in each epoch of Gloas.
    pub withholds_payloads: bool,
    /// Whether blocks and committees have the sizes of mainnet. An epoch has eight slots in any
    /// case.
    pub has_mainnet_sizes: bool,
    /// Seconds until genesis. Default: enough to start the nodes.
    pub genesis_delay_s: Option<u64>,
    /// Length of a slot.
    pub slot_ms: u64,
    /// Time after which the chain ends.
    pub max_seconds: u64,
}

/// Installs the client's npm packages.
///
/// Errors: the reason as text.
pub fn packages() -> Result<(), String> {
    if cfg!(not(all(target_os = "linux", target_arch = "x86_64"))) {
        return Err("they exist for Linux on x86-64 only".into());
    }
    let folder = workspace().join("tests/external/devnet");
    // Two test programs may need them at the same time.
    let list = File::open(folder.join("package-lock.json")).map_err(|error| error.to_string())?;
    list.lock().map_err(|error| error.to_string())?;
    if folder.join("node_modules/.package-lock.json").exists() {
        return Ok(());
    }
    let install =
        Command::new("npm").args(["ci", "--no-audit", "--no-fund"]).current_dir(folder).output();
    match install {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(output_text(&output)),
        Err(error) => Err(format!("npm: {error}")),
    }
}

/// Running chain.
#[derive(Debug)]
pub struct Lodestar {
    /// Address of its beacon API.
    pub url: String,
    process: Running,
    /// Log of the client.
    log: PathBuf,
}

impl Drop for Lodestar {
    /// Prints long pauses of the client if the test fails, because they explain missing duties.
    #[allow(clippy::print_stdout, reason = "output of a test")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = std::fs::read_to_string(&self.log).unwrap_or_default();
            log.lines()
                .filter(|line| line.contains("silent="))
                .for_each(|line| println!("  {line}"));
        }
    }
}

impl Lodestar {
    /// Starts a chain in `folder`. The validators in `ours` are active from genesis.
    pub fn start(folder: &Path, ours: &[ValidatorPubkey], plan: Plan<'_>) -> Self {
        Self::start_with(folder, ours, plan, &[])
    }

    /// Like [`Self::start`], with the pending deposits of these files, each as if included in a
    /// block of its slot.
    pub fn start_with(
        folder: &Path,
        ours: &[ValidatorPubkey],
        plan: Plan<'_>,
        deposits: &[(PathBuf, u64)],
    ) -> Self {
        let listed: Vec<String> = ours.iter().map(ToString::to_string).collect();
        std::fs::write(folder.join("pubkeys.txt"), listed.join("\n")).expect("the folder is ours");
        let port = free_ports(1).pop().expect("one port was asked for");
        let mut chain = Command::new(workspace().join("tests/external/devnet/start-lodestar.sh"));
        chain
            .arg("--pubkeys")
            .arg(folder.join("pubkeys.txt"))
            .arg("--dir")
            .arg(folder.join("chain"));
        chain.args(["--fork", plan.fork]);
        if plan.withholds_payloads {
            chain.arg("--withhold");
        }
        if plan.has_mainnet_sizes {
            chain.args(["--preset", "mainnet", "--slots-per-epoch", "8"]);
        }
        for (option, value) in [
            ("--interop", u64::try_from(OTHER_VALIDATORS).expect("few")),
            ("--slot-ms", plan.slot_ms),
            ("--delay", plan.genesis_delay_s.unwrap_or(GENESIS_DELAY_S)),
            ("--port", port.into()),
            ("--max-seconds", plan.max_seconds),
        ] {
            chain.args([option, &value.to_string()]);
        }
        for (option, epoch) in [
            ("--fulu-epoch", plan.fulu_epoch),
            ("--gloas-epoch", plan.gloas_epoch),
            ("--payouts-from", plan.payout_epoch),
            ("--aggregates-until", plan.aggregating_epoch),
        ] {
            if let Some(epoch) = epoch {
                chain.args([option, &epoch.to_string()]);
            }
        }
        if !deposits.is_empty() {
            let list: Vec<String> =
                deposits.iter().map(|(file, slot)| format!("{}@{slot}", file.display())).collect();
            chain.args(["--deposits", &list.join(",")]);
        }
        let process = Running::start(chain, &folder.join("chain.log"));
        let log = folder.join("chain/node.log");
        Self { url: format!("http://127.0.0.1:{port}"), process, log }
    }

    /// Connects to the node as soon as it responds. Also returns the chain's specification.
    pub async fn reach(&self) -> (BeaconNodes, ChainSpec) {
        let nodes = [self.url.parse().expect("a URL of our own making")];
        let connected = connect(&nodes, TIMEOUTS, |_| {});
        let connected = tokio::time::timeout(Duration::from_secs(90), connected).await;
        let connected = connected.map_err(|_| self.process.log()).expect(LATE);
        connected.expect("the node is usable")
    }
}
