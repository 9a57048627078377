//! A cluster in which two operators run the oldest compatible version and two run this one.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use xtask::compile;
use xtask::steps::{self, Runner, root};

/// Commit whose formats and interfaces every later version keeps.
pub(crate) const OLDEST: &str = "da9f37d";
/// Operators that run it. The others run this version.
const OLD: [&str; 2] = ["3", "4"];
const SLOTS: &str = "18";
/// As on mainnet: shorter ones leave no time for a block whose first leader is stopped.
const SLOT_MS: &str = "12000";

/// Operator that stops at one slot and starts at another. Three others stay, so that no duty may be missed.
struct Stop {
    operator: usize,
    from: u64,
    until: u64,
}

/// One operator of each version stops. An operator that has started takes no part in aggregation until the end of
/// the next epoch, so the second one stops later.
const STOPS: [Stop; 2] = [Stop { operator: 2, from: 3, until: 5 }, Stop { operator: 3, from: 12, until: 14 }];

/// Runs the cluster. `program` is a built program of the old version.
pub(crate) fn run(program: Option<PathBuf>) -> Result<()> {
    let mut runner = Runner::new(if program.is_some() { 2 } else { 4 });
    let version = program.as_ref().map_or_else(|| OLDEST.to_owned(), |path| path.display().to_string());
    let old = match program {
        Some(program) => {
            std::fs::canonicalize(&program).with_context(|| format!("--program {}", program.display()))?
        }
        None => built(&mut runner, OLDEST)?,
    };
    runner.step("Building hearth", compile::hearth())?;

    let folder = tempfile::Builder::new().prefix("hearth-compatibility-").tempdir()?.keep();
    let mut demo = Command::new(steps::sibling("hearth")?);
    demo.args(["demo", "--all-duties", "--validators", "4", "--slots-per-epoch", "4", "--slots", SLOTS]);
    demo.args(["--slot-ms", SLOT_MS]);
    for operator in OLD {
        demo.arg("--program").arg(format!("{operator}={}", old.display()));
    }
    for Stop { operator, from, until } in STOPS {
        demo.arg("--kill").arg(format!("{operator}@{from}-{until}"));
    }
    demo.arg("--keep").arg(&folder).env("HEARTH_STATE_DIR", folder.join("state"));
    steps::print_line(&format!(
        "\nOperators {} run {version}. One operator of each version stops for two slots.",
        OLD.join(" and ")
    ));
    let ran = runner.watched("A cluster of both versions", demo);
    let output = ran.with_context(|| format!("The logs are in {}", folder.display()))?;

    let complaints = [signed_by_one_version(&output), complaints(&folder)?].concat();
    if !complaints.is_empty() {
        bail!("{}\nThe logs are in {}", complaints.join("\n"), folder.display());
    }
    std::fs::remove_dir_all(&folder).with_context(|| format!("cannot remove {}", folder.display()))?;
    runner.finish(&format!("Nodes of {version} and of this version did every duty together."));
    Ok(())
}

/// The program of a commit, built from its own sources in `target/compatibility`.
pub(crate) fn built(runner: &mut Runner, commit: &str) -> Result<PathBuf> {
    let sources = root().join("target/compatibility");
    if !sources.join(".git").exists() {
        let mut clone = Command::new("git");
        clone.args(["clone", "--quiet", "--shared", "--no-checkout"]).arg(root()).arg(&sources);
        ensure!(clone.status()?.success(), "cannot copy the repository to {}", sources.display());
    }
    let mut checkout = Command::new("git");
    checkout.current_dir(&sources).args(["checkout", "--quiet", "--detach", commit]);
    runner.step(&format!("Checking out {commit}"), checkout)?;
    // Its own toolchain, not that of this task.
    let mut build = Command::new("cargo");
    build.current_dir(&sources).env_remove("RUSTUP_TOOLCHAIN");
    build.args(["build", "--workspace", "--bin", "hearth", "--target-dir", "target"]);
    runner.step(&format!("Building hearth of {commit} (takes minutes the first time)"), build)?;
    Ok(sources.join("target/debug").join(format!("hearth{}", std::env::consts::EXE_SUFFIX)))
}

/// Slots whose duties have signatures of one version only.
fn signed_by_one_version(output: &str) -> Vec<String> {
    let signers = |line: &str| Some(line.split_once("signed by ")?.1.split_once(',')?.0.to_owned());
    let of_both = |signers: &str| {
        let old = signers.split(' ').filter(|operator| OLD.contains(operator)).count();
        old > 0 && old < signers.split(' ').count()
    };
    let slots = output.lines().filter(|line| line.starts_with("slot "));
    // The operators are still connecting in the first one.
    let slots = slots.skip(1).filter(|line| signers(line).is_some_and(|signers| !of_both(&signers)));
    slots.map(|line| format!("not signed by both versions: {line}")).collect()
}

/// Warnings and errors in the operators' logs, except those that the stops cause.
fn complaints(folder: &Path) -> Result<Vec<String>> {
    let mut all = Vec::new();
    for operator in 1..=4 {
        let log = folder.join(format!("node{}/hearth.log", operator - 1));
        let log = std::fs::read_to_string(&log).with_context(|| log.display().to_string())?;
        let complaints = log.lines().filter(|line| line.contains(" WARN ") || line.contains(" ERROR "));
        all.extend(
            complaints
                .filter(|line| !is_expected(operator, line))
                .map(|line| format!("operator {operator}: {line}")),
        );
    }
    Ok(all)
}

/// Whether a stop causes this line: peers lose the connection, and an operator that has just started does not
/// sign until it knows its signing history.
fn is_expected(operator: usize, line: &str) -> bool {
    let just_started = |stop: &Stop| {
        let slots = stop.until..=stop.until + 1;
        stop.operator == operator && slots.into_iter().any(|slot| line.contains(&format!(" duty={slot}/")))
    };
    line.contains("connection lost") || STOPS.iter().any(just_started)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slot_needs_signatures_of_both_versions() {
        let line = |signers: &str| {
            format!("slot    7  led by operator 1, signed by {signers}, included in the next block\n")
        };
        for (signers, good) in
            [("1 2 3", true), ("1 3 4", true), ("1 2", false), ("3 4", false), ("no operator", false)]
        {
            let output = [line("no operator"), line(signers)].concat();
            assert_eq!(signed_by_one_version(&output).is_empty(), good, "{signers}");
        }
    }

    #[test]
    fn only_an_operator_that_has_just_started_may_miss_a_duty() {
        for (operator, line, expected) in [
            (1, "WARN connection lost peer=operator 3", true),
            (2, "WARN duty missed duty=5/proposer", true),
            (1, "WARN duty missed duty=5/proposer", false),
            (2, "WARN duty missed duty=10/proposer", false),
            (3, "WARN refused a message peer=operator 1", false),
        ] {
            assert_eq!(is_expected(operator, line), expected, "{line}");
        }
    }
}
