//! A cluster and a committee on the previous release, whose operators update one at a time. At the
//! end, one of them rolls back.
//!
//! Each operator replaces their binary as a package manager would, and runs `hearth restart`.

use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use xtask::compile;
use xtask::steps::{self, Runner, root};

/// The commit of the previous release, 0.3.0.
pub(crate) const PREVIOUS_RELEASE: &str = "3f70ccf8a";

const OPERATORS: usize = 4;
/// Who restarts with which version, in this order.
const RESTARTS: [(usize, Version); 5] = [
    (1, Version::This),
    (2, Version::This),
    (3, Version::This),
    (4, Version::This),
    (1, Version::Previous),
];
/// A restarted operator takes no part in aggregation until the end of the next epoch, so the next
/// one waits this long.
const SLOTS_PER_RESTART: u64 = 6;
/// The demo prints a slot's line this many slots after it began.
const OUTPUT_DELAY_SLOTS: u64 = 2;
/// As on mainnet: shorter ones leave no time for a block whose first leader is restarting.
const SLOT_MS: &str = "12000";
/// When in its slot a restart happens. This is after the slot's duties, because the operator may
/// be the only one with the payload of its block.
const RESTART_OFFSET: Duration = Duration::from_secs(10);

/// Options of the task.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Prebuilt binary of the previous release. Default: build it in target/compatibility
    #[arg(long, value_name = "FILE")]
    program: Option<PathBuf>,
    /// The fork that the simulated chain runs.
    #[arg(long, default_value = "gloas")]
    fork: String,
}

#[derive(Clone, Copy, Debug)]
enum Version {
    Previous,
    This,
}

impl Version {
    const fn name(self) -> &'static str {
        match self {
            Self::Previous => "previous",
            Self::This => "new",
        }
    }
}

/// Demo of one protocol.
struct Group {
    name: &'static str,
    /// Options of `hearth demo` that select the protocol.
    options: &'static [&'static str],
    /// Slot in which the operators begin to sign.
    first_slot: u64,
}

const CLUSTER: Group = Group { name: "cluster", options: &[], first_slot: 0 };
/// Its operators wait two epochs after their first start.
const COMMITTEE: Group = Group { name: "committee", options: &["--ssv"], first_slot: 4 };

/// One operator's switch to another version.
struct Restart {
    operator: usize,
    version: Version,
    /// From the restart up to the next operator's.
    slots: Range<u64>,
}

impl Group {
    fn restarts(&self) -> impl Iterator<Item = Restart> {
        let first = self.first_slot + 1 + OUTPUT_DELAY_SLOTS;
        (0..).zip(RESTARTS).map(move |(turn, (operator, version))| {
            let start = first + turn * SLOTS_PER_RESTART;
            Restart { operator, version, slots: start..start + SLOTS_PER_RESTART }
        })
    }
}

pub(crate) fn run(Arguments { program, fork }: Arguments) -> Result<()> {
    ensure!(cfg!(unix), "this task replaces running binaries, which Windows doesn't allow");
    let mut runner = Runner::new(if program.is_some() { 3 } else { 5 });
    let previous = match program {
        Some(program) => program,
        None => build_previous_release(&mut runner)?,
    };
    runner.step("Building hearth", compile::hearth())?;

    let binaries = Binaries::copy(&previous, &steps::sibling("hearth")?)?;
    for group in [CLUSTER, COMMITTEE] {
        run_group(&mut runner, &group, &fork, &binaries)?;
    }
    runner.finish(
        "A cluster and a committee did every duty while their operators updated one at a time. \
         The previous release still signs after a rollback.",
    );
    Ok(())
}

/// Builds the previous release from its own sources in `target/compatibility`.
pub(crate) fn build_previous_release(runner: &mut Runner) -> Result<PathBuf> {
    let sources = root().join("target/compatibility");
    if !sources.join(".git").exists() {
        let mut clone = Command::new("git");
        clone.args(["clone", "--quiet", "--shared", "--no-checkout"]).arg(root()).arg(&sources);
        ensure!(clone.status()?.success(), "cannot copy the repository to {}", sources.display());
    }
    let mut checkout = Command::new("git");
    checkout.current_dir(&sources).args(["checkout", "--quiet", "--detach", PREVIOUS_RELEASE]);
    runner.step(&format!("Checking out {PREVIOUS_RELEASE}"), checkout)?;

    // Its own toolchain, not that of this task.
    let mut build = Command::new("cargo");
    build.current_dir(&sources).env_remove("RUSTUP_TOOLCHAIN");
    build.args(["build", "--workspace", "--bin", "hearth", "--target-dir", "target"]);
    runner.step("Building the previous release (takes minutes the first time)", build)?;
    Ok(sources.join("target/debug").join(format!("hearth{}", std::env::consts::EXE_SUFFIX)))
}

/// A copy of each version, and each operator's own link to one of them.
struct Binaries(tempfile::TempDir);

impl Binaries {
    fn copy(previous: &Path, this: &Path) -> Result<Self> {
        let binaries = Self(tempfile::Builder::new().prefix("hearth-binaries-").tempdir()?);
        for (version, from) in [(Version::Previous, previous), (Version::This, this)] {
            fs::copy(from, binaries.original(version))
                .with_context(|| format!("cannot copy {}", from.display()))?;
        }
        Ok(binaries)
    }

    fn original(&self, version: Version) -> PathBuf {
        self.0.path().join(version.name())
    }

    /// Replaces an operator's binary, and returns its path.
    fn install(&self, operator: usize, version: Version) -> Result<PathBuf> {
        let folder = self.0.path().join(format!("operator{operator}"));
        let binary = folder.join("hearth");
        fs::create_dir_all(&folder)?;
        if binary.exists() {
            fs::remove_file(&binary)?;
        }
        fs::hard_link(self.original(version), &binary)?;
        Ok(binary)
    }
}

fn run_group(runner: &mut Runner, group: &Group, fork: &str, binaries: &Binaries) -> Result<()> {
    let folder = tempfile::Builder::new().prefix("hearth-compatibility-").tempdir()?.keep();
    let slots = group.restarts().map(|restart| restart.slots.end).max().unwrap_or_default();

    let mut demo = Command::new(binaries.original(Version::This));
    demo.args(["demo", "--all-duties", "--fork", fork]).args(group.options);
    // There is an attestation in each slot.
    demo.args(["--validators", "2", "--slots-per-epoch", "2"]);
    demo.args(["--slots", &slots.to_string(), "--slot-ms", SLOT_MS]);
    for operator in 1..=OPERATORS {
        let binary = binaries.install(operator, Version::Previous)?;
        demo.arg("--program").arg(format!("{operator}={}", binary.display()));
    }
    demo.arg("--keep").arg(&folder).env("HEARTH_STATE_DIR", folder.join("state"));

    // What the previous release logs before any update isn't judged.
    let mut logs_before = None;
    let restart_if_due = |line: &str| {
        let now = slot_of(line).map(|slot| slot + OUTPUT_DELAY_SLOTS);
        let Some(due) = group.restarts().find(|restart| Some(restart.slots.start) == now) else {
            return Ok(());
        };
        std::thread::sleep(RESTART_OFFSET);
        if logs_before.is_none() {
            logs_before = Some(read_logs(&folder)?);
        }
        restart(&due, binaries, &folder)
    };
    let ran = runner.followed(&format!("Updating a {}", group.name), demo, restart_if_due);
    let output = ran.with_context(|| format!("The logs are in {}", folder.display()))?;

    let logs_before = logs_before.context("no operator was restarted")?;
    let logged = complaints(group, &logs_before, &read_logs(&folder)?);
    let complaints = [not_returned(group, &output), logged].concat();
    if !complaints.is_empty() {
        bail!("{}\nThe logs are in {}", complaints.join("\n"), folder.display());
    }
    fs::remove_dir_all(&folder).with_context(|| format!("cannot remove {}", folder.display()))
}

/// Installs a version for an operator, and restarts their node with this version's command line.
fn restart(restart: &Restart, binaries: &Binaries, folder: &Path) -> Result<()> {
    let Restart { operator, version, .. } = *restart;
    steps::print_line(&format!("Operator {operator} switches to the {} version.", version.name()));
    let installed = binaries.install(operator, version)?;
    let command = |binary: PathBuf, arguments: [&str; 2]| {
        let mut command = Command::new(binary);
        command.args(arguments).arg("--data-dir").arg(node_folder(folder, operator));
        command.env("HEARTH_STATE_DIR", folder.join("state")).stdin(Stdio::null());
        command
    };

    let restarted = command(binaries.original(Version::This), ["restart", "--yes"]).status()?;
    ensure!(restarted.success(), "operator {operator} didn't restart");

    // A command line only gets the status from a node with the same API.
    let status = command(installed, ["status", "--json"]).output()?;
    ensure!(
        !status.stdout.is_empty(),
        "operator {operator} doesn't run the {} version: {}",
        version.name(),
        String::from_utf8_lossy(&status.stderr)
    );
    Ok(())
}

fn node_folder(folder: &Path, operator: usize) -> PathBuf {
    folder.join(format!("node{}", operator - 1))
}

/// The slot that a line of the demo is about.
fn slot_of(line: &str) -> Option<u64> {
    line.strip_prefix("slot ")?.split_whitespace().next()?.parse().ok()
}

/// Whether a line of the demo lists this operator among the signers of its attestation.
fn has_signed(line: &str, operator: usize) -> bool {
    let Some((_, rest)) = line.split_once("signed by ") else { return false };
    let signers = rest.split(',').next().unwrap_or_default();
    signers.split(' ').any(|signer| signer.parse() == Ok(operator))
}

/// Operators that signed nothing between their restart and the next one.
fn not_returned(group: &Group, output: &str) -> Vec<String> {
    let mut all = Vec::new();
    for Restart { operator, version, slots } in group.restarts() {
        // The old process may still sign in the slot of the restart, and in the next one.
        let later = slots.start + 2..slots.end;
        let mut lines =
            output.lines().filter(|line| slot_of(line).is_some_and(|slot| later.contains(&slot)));
        if !lines.any(|line| has_signed(line, operator)) {
            all.push(format!(
                "operator {operator} signed nothing after it switched to the {} version",
                version.name()
            ));
        }
    }
    all
}

/// Each operator's log.
fn read_logs(folder: &Path) -> Result<Vec<String>> {
    let read = |operator| {
        let log = node_folder(folder, operator).join("hearth.log");
        fs::read_to_string(&log).with_context(|| log.display().to_string())
    };
    (1..=OPERATORS).map(read).collect()
}

/// Warnings and errors that the logs have gained, except those that the restarts cause.
fn complaints(group: &Group, logs_before: &[String], logs: &[String]) -> Vec<String> {
    let mut all = Vec::new();
    for (operator, (before, log)) in (1..).zip(logs_before.iter().zip(logs)) {
        let log = log.strip_prefix(before).unwrap_or(log);
        let complaints =
            log.lines().filter(|line| line.contains(" WARN ") || line.contains(" ERROR "));
        all.extend(
            complaints
                .filter(|line| !is_expected(group, operator, line))
                .map(|line| format!("operator {operator}: {line}")),
        );
    }
    all
}

/// Whether a restart causes this line: peers lose the connection, and an operator that has just
/// started sits out some duties.
fn is_expected(group: &Group, operator: usize, line: &str) -> bool {
    let own_restarts = group.restarts().filter(|restart| restart.operator == operator);
    // By the last slot before the next restart, the operator must take part in everything again.
    let mut away = own_restarts.flat_map(|restart| restart.slots.start..restart.slots.end - 1);
    line.contains("connection lost") || away.any(|slot| line.contains(&format!(" duty={slot}/")))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The demo's output, in which `absent` signs nothing from this slot on.
    fn output_without(absent: &str, from: u64) -> String {
        let line = |slot: u64| {
            let signers =
                if slot < from { "1 2 3 4".into() } else { "1 2 3 4".replace(absent, "") };
            format!("slot {slot:>4}  led by operator 1, round 1, signed by {signers}, included\n")
        };
        (0..40).map(line).collect()
    }

    #[test]
    fn each_operator_must_sign_after_its_update_and_after_the_rollback() {
        assert!(not_returned(&CLUSTER, &output_without("1", 30)).is_empty());
        assert_eq!(
            not_returned(&CLUSTER, &output_without("1", 29)),
            ["operator 1 signed nothing after it switched to the previous version"]
        );
        assert_eq!(
            not_returned(&COMMITTEE, &output_without("3", 21)),
            ["operator 3 signed nothing after it switched to the new version"]
        );
        assert_eq!(not_returned(&CLUSTER, "").len(), RESTARTS.len());
    }

    #[test]
    fn only_an_operator_that_has_just_restarted_may_miss_a_duty() {
        for (operator, line, expected) in [
            (1, "WARN connection lost peer=operator 3", true),
            (2, "WARN duty missed duty=10/proposer", true),
            (1, "WARN duty missed duty=10/proposer", false),
            (2, "WARN duty missed duty=14/proposer", false),
            (3, "WARN refused a message peer=operator 1", false),
        ] {
            assert_eq!(is_expected(&CLUSTER, operator, line), expected, "{line}");
        }
    }

    #[test]
    fn only_warnings_since_the_first_update_count() {
        let before = "1 WARN duty missed duty=0/proposer\n".to_owned();
        let log = format!("{before}2 INFO ready\n3 WARN refused a message\n");
        let found = complaints(&CLUSTER, &[before], &[log]);
        assert_eq!(found, ["operator 1: 3 WARN refused a message"]);
    }
}
