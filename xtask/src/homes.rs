//! `cargo xtask bench --homes`: four operators on home connections, with a private chain of Geth
//! and Prysm.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use clap::{Args, ValueEnum, value_parser};
use serde::Serialize;
use serde_json::json;
use xtask::steps::{self, Runner, cargo};

use crate::realchain;

/// Namespaces without a way out. All processes and the names of the homes' namespaces end with
/// them.
const UNSHARE: [&str; 5] = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
const INSIDE: &str = "ip link set lo up && mkdir -p /run/netns && mount -t tmpfs homes /run/netns && \"$@\"; exit $?";

/// Options of the measurement.
#[derive(Args)]
#[group(skip)]
#[command(next_help_heading = "Four homes")]
pub(crate) struct Arguments {
    /// Measure four operators on home connections, and run no other benchmarks. Needs Linux
    /// and root.
    ///
    /// Each operator has its own network namespace, on a private chain of Geth and Prysm. The
    /// tables have the missed duties, the time from due until a beacon node has each attestation
    /// and block, its stages, and the CPU time, memory and traffic of a node: first with all
    /// operators, then with one stopped. The limit is four times the delay: three hops for
    /// consensus and one for the partial signatures.
    ///
    /// One call measures one condition. Hearth runs as a cluster and as a committee of SSV Network.
    /// Each such line-up takes several minutes. Use an idle computer.
    ///
    /// Example: cargo xtask bench --homes --chain FOLDER --delay-ms 75 --loss 1 --charon PROGRAM
    #[arg(long, conflicts_with_all = ["filter", "unknown_peers"])]
    pub(crate) homes: bool,
    /// Folder with the programs geth, beacon-chain, validator and prysmctl. Default:
    /// HEARTH_CHAIN_PROGRAMS
    #[arg(long, value_name = "FOLDER", requires = "homes")]
    chain: Option<PathBuf>,
    /// Delay between two homes, one way. 25 is typical within a continent, and 75 between two.
    #[arg(long, value_name = "MS", default_value_t = 25, requires = "homes", value_parser = value_parser!(u16).range(1..=500))]
    delay_ms: u16,
    /// Percentage of the packets between homes that are lost, such as 1.
    #[arg(long, value_name = "PERCENT", default_value_t = 0.0, requires = "homes", value_parser = percentage)]
    loss: f64,
    /// Upload of each home to the other homes, or 0 for no limit.
    #[arg(long, value_name = "MBIT", default_value_t = 10, requires = "homes", value_parser = value_parser!(u16).range(..=10_000))]
    upload_mbit: u16,
    /// Size of the transactions in each block. Their data is random, so it doesn't compress.
    #[arg(long, value_name = "KB", default_value_t = 150, requires = "homes", value_parser = value_parser!(u16).range(..=500))]
    block_kb: u16,
    /// Number of validators.
    #[arg(long, value_name = "NUMBER", default_value_t = 100, requires = "homes", value_parser = value_parser!(u16).range(1..=3_000))]
    validators: u16,
    /// Number of the validators that are in the sync committee. Each signs in every slot.
    #[arg(long, value_name = "NUMBER", default_value_t = 4, requires = "homes", value_parser = value_parser!(u16).range(..=512))]
    sync_committee: u16,
    /// Give the validators no blocks. A typical home is --validators 1 --sync-committee 0
    /// --no-proposals
    ///
    /// The slots are rounded up to whole epochs, so that each line-up attests equally often. After
    /// the first measured epoch, the chain draws the proposers: a validator gets one block in
    /// 2,800. The output warns of such a block.
    #[arg(long, requires = "homes")]
    no_proposals: bool,
    /// Leave out the slots with one operator stopped.
    ///
    /// The chain draws the proposers of those slots, so each line-up gets different blocks in them.
    #[arg(long, requires = "homes")]
    no_offline: bool,
    /// Measure all line-ups in turn this many times, and end with the median and the range of each
    /// figure.
    #[arg(long, value_name = "NUMBER", default_value_t = 1, requires = "homes", value_parser = value_parser!(u8).range(1..))]
    runs: u8,
    /// Slots to measure with all operators, and again with one stopped.
    ///
    /// Every line-up starts with the same epoch, in which each validator attests once, and the
    /// cluster proposes half of the blocks. A p99 needs 100 samples to differ from the slowest one.
    #[arg(long, value_name = "NUMBER", default_value_t = 32, requires = "homes", value_parser = value_parser!(u16).range(1..=1_000))]
    slots: u16,
    /// Length of a slot. With less than 12, a full block or one that needs a second round may miss
    /// its deadline.
    ///
    /// Only with 12 are the rounds of Hearth as long as those of the SSV node.
    #[arg(long, value_name = "SECONDS", default_value_t = 12, requires = "homes", value_parser = value_parser!(u8).range(3..=12))]
    slot_seconds: u8,
    /// Repeat the measurement with this Charon program.
    #[arg(long, value_name = "PROGRAM", requires = "homes")]
    charon: Option<PathBuf>,
    /// Repeat the measurement with this program of the SSV node, as a committee of four and with
    /// two of each.
    #[arg(long, value_name = "PROGRAM", requires = "homes")]
    ssv_node: Option<PathBuf>,
    /// Measure this hearth program. Default: a new release build
    #[arg(long, value_name = "PROGRAM", requires = "homes")]
    hearth: Option<PathBuf>,
    /// Repeat the measurement with this earlier hearth program, as a cluster and as a committee.
    #[arg(long, value_name = "PROGRAM", requires = "homes")]
    earlier: Option<PathBuf>,
    /// Measure only these line-ups, such as committee,ssv-node. Default: all whose programs are
    /// given
    ///
    /// The ratios compare the first line-up of each protocol with the others. Name a line-up twice
    /// to see the noise.
    #[arg(long, value_name = "NAMES", requires = "homes", value_delimiter = ',')]
    line_ups: Vec<LineUp>,
    /// Draw the main figures of the last run as an SVG chart, and save it in this file.
    #[arg(long, value_name = "FILE", requires = "homes")]
    chart: Option<PathBuf>,
}

/// Programs of the four operators, and their protocol.
#[derive(Clone, Copy, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
enum LineUp {
    /// Four Hearth nodes as a cluster
    Cluster,
    /// The same with the program of --earlier
    EarlierCluster,
    /// Four nodes of --charon
    Charon,
    /// Four Hearth nodes as a committee of SSV Network
    Committee,
    /// The same with the program of --earlier
    EarlierCommittee,
    /// Four nodes of --ssv-node
    SsvNode,
    /// Two Hearth nodes and two of --ssv-node. The stopped one is an SSV node
    Mixed,
}

impl Arguments {
    fn chosen_line_ups(&self) -> Result<Vec<LineUp>> {
        if self.line_ups.is_empty() {
            let all = LineUp::value_variants().iter().copied();
            return Ok(all.filter(|line_up| self.missing_option(*line_up).is_none()).collect());
        }
        if let Some(option) = self.line_ups.iter().find_map(|line_up| self.missing_option(*line_up))
        {
            bail!("one of the line-ups needs another program. Add {option} PROGRAM");
        }
        Ok(self.line_ups.clone())
    }

    fn missing_option(&self, line_up: LineUp) -> Option<&'static str> {
        let (option, program) = match line_up {
            LineUp::Cluster | LineUp::Committee => return None,
            LineUp::EarlierCluster | LineUp::EarlierCommittee => ("--earlier", &self.earlier),
            LineUp::Charon => ("--charon", &self.charon),
            LineUp::SsvNode | LineUp::Mixed => ("--ssv-node", &self.ssv_node),
        };
        program.is_none().then_some(option)
    }
}

fn percentage(text: &str) -> Result<f64, &'static str> {
    text.parse()
        .ok()
        .filter(|percent| (0.0..=50.0).contains(percent))
        .ok_or("expected a number from 0 to 50")
}

/// Makes the chart's path absolute. A missing folder is refused now, not after the measurement.
fn chart_path(path: &Path) -> Result<PathBuf> {
    let absolute = std::path::absolute(path)?;
    ensure!(
        absolute.parent().is_some_and(Path::is_dir) && !absolute.is_dir(),
        "--chart {}: name a file in an existing folder",
        path.display()
    );
    Ok(absolute)
}

/// Builds and runs the measurement, which is a part of `tests/external/realchain`.
pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    ensure!(cfg!(target_os = "linux"), "--homes needs the network namespaces of Linux");
    let line_ups = arguments.chosen_line_ups()?;
    let chain = arguments
        .chain
        .clone()
        .or_else(|| std::env::var_os("HEARTH_CHAIN_PROGRAMS").map(PathBuf::from));
    let chain = realchain::programs_in(
        &chain.context("add --chain with a folder that has Geth and Prysm")?,
    )?;
    let find = |option, path: &Option<PathBuf>| {
        path.as_ref()
            .map(|path| path.canonicalize().with_context(|| format!("{option} {}", path.display())))
            .transpose()
    };
    let others = [
        ("HEARTH_EARLIER", find("--earlier", &arguments.earlier)?),
        ("HEARTH_CHARON", find("--charon", &arguments.charon)?),
        ("HEARTH_SSV_NODE", find("--ssv-node", &arguments.ssv_node)?),
    ];
    let given = find("--hearth", &arguments.hearth)?;
    let chart = arguments.chart.as_deref().map(chart_path).transpose()?;
    let is_allowed = Command::new("unshare")
        .args(UNSHARE)
        .arg("true")
        .output()
        .is_ok_and(|it| it.status.success());
    ensure!(is_allowed, "cannot create namespaces. --homes needs root and the program unshare");

    let mut runner = Runner::new(1 + usize::from(given.is_none()));
    if given.is_none() {
        runner.step(
            "Building hearth as it is released",
            cargo(["build", "--release", "--workspace", "--bin", "hearth"]),
        )?;
    }
    runner.step("Building the measurement", realchain::external_tests("build"))?;

    let condition = json!({
        "delay_ms": arguments.delay_ms,
        "loss_percent": arguments.loss,
        "upload_mbit": (arguments.upload_mbit > 0).then_some(arguments.upload_mbit),
        "block_kb": arguments.block_kb,
        "validators": arguments.validators,
        "sync_committee": arguments.sync_committee,
        "proposals": !arguments.no_proposals,
        "offline": !arguments.no_offline,
        "runs": arguments.runs,
        "slots": arguments.slots,
        "slot_seconds": arguments.slot_seconds,
        "line_ups": line_ups,
        "chart": chart,
    });
    let mut command = in_closed_network("realchain::homes::measurement");
    command.env("HEARTH_HOMES", condition.to_string()).env("HEARTH_CHAIN_PROGRAMS", chain);
    command.env("HEARTH_PROGRAM", given.map_or_else(|| steps::released("hearth"), Ok)?);
    for (name, program) in others {
        command.env_remove(name).envs(program.map(|path| (name, path)));
    }
    measure(command)
}

/// Measures full blocks on slow uploads, first with a cluster and then with a committee.
pub(crate) fn upload() -> Result<()> {
    ensure!(cfg!(target_os = "linux"), "the homes are network namespaces, which need Linux");
    let mut runner = Runner::new(2);
    runner.step(
        "Building hearth as it is released",
        cargo(["build", "--release", "--workspace", "--bin", "hearth"]),
    )?;
    runner.step("Building the measurement", realchain::external_tests("build"))?;

    for protocol in ["cluster", "committee"] {
        steps::print_line(&format!("Measuring a {protocol}, for about seven minutes ..."));
        let mut command = in_closed_network(&format!("realchain::homes::upload::{protocol}"));
        command.env("HEARTH_PROGRAM", steps::released("hearth")?);
        measure(command)?;
    }
    Ok(())
}

/// A command that runs one of the external tests in its own namespaces.
fn in_closed_network(test_name: &str) -> Command {
    let mut test = realchain::external_tests("test");
    test.args(["--quiet", "--offline", "--", "--ignored", "--nocapture", "--exact", test_name]);
    let mut unshare = Command::new("unshare");
    unshare.args(UNSHARE).args(["sh", "-c", INSIDE, "sh"]);
    steps::around(unshare, &test)
}

fn measure(mut command: Command) -> Result<()> {
    ensure!(
        command.status().context("cannot start unshare")?.success(),
        "the measurement failed. The reason is above"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use clap::{Arg, FromArgMatches};

    use super::*;

    #[test]
    fn line_ups_are_the_named_ones_or_all_whose_programs_are_given() {
        let chosen = |options: &str| {
            let bench = clap::Command::new("bench").args(["filter", "unknown_peers"].map(Arg::new));
            let words = ["bench", "--homes"].into_iter().chain(options.split_whitespace());
            let matches = Arguments::augment_args(bench).try_get_matches_from(words).unwrap();
            Arguments::from_arg_matches(&matches)
                .unwrap()
                .chosen_line_ups()
                .map(|chosen| json!(chosen))
        };
        for (options, expected) in [
            ("", json!(["cluster", "committee"])),
            ("--ssv-node a", json!(["cluster", "committee", "ssv-node", "mixed"])),
            (
                "--earlier a",
                json!(["cluster", "earlier-cluster", "committee", "earlier-committee"]),
            ),
            ("--charon a --line-ups charon,cluster", json!(["charon", "cluster"])),
        ] {
            assert_eq!(chosen(options).unwrap(), expected, "{options}");
        }
        assert!(chosen("--line-ups cluster,mixed").unwrap_err().to_string().contains("--ssv-node"));
    }
}
