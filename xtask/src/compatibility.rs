//! A cluster and a committee in which two operators run an earlier version and two run this one.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use xtask::compile;
use xtask::steps::{self, Runner, output_of, root};

/// Commit whose formats and interfaces every later version keeps.
pub(crate) const OLDEST: &str = "da9f37d";
/// Operators that run it. The others run this version.
const OLD: [&str; 2] = ["3", "4"];
const SLOTS: &str = "20";
/// As on mainnet: shorter ones leave no time for a block whose first leader is stopped.
const SLOT_MS: &str = "12000";

/// Operator that stops at one slot and starts at another. Three others stay, so that no duty may be
/// missed.
struct Stop {
    operator: usize,
    from: u64,
    until: u64,
}

/// Demo of one protocol.
struct Group {
    name: &'static str,
    /// Options of `hearth demo`, with an attestation in each slot.
    options: &'static [&'static str],
    /// Slot in which the operators begin to sign. Each later one needs both versions.
    first_slot: u64,
    /// Slots after a restart in which an operator may still sit out an attestation.
    sit_out_slots: u64,
    /// One operator of each version.
    stops: [Stop; 2],
}

/// An operator that has started takes no part in aggregation until the end of the next epoch, so
/// the second one stops later.
const CLUSTER: Group = Group {
    name: "cluster",
    options: &["--validators", "4", "--slots-per-epoch", "4"],
    first_slot: 0,
    sit_out_slots: 1,
    stops: [Stop { operator: 2, from: 3, until: 5 }, Stop { operator: 3, from: 12, until: 14 }],
};

/// Its operators wait two epochs after their first start.
const COMMITTEE: Group = Group {
    name: "committee",
    options: &["--ssv", "--validators", "2", "--slots-per-epoch", "2"],
    first_slot: 4,
    // An operator that missed a validator's attestation also sits out its next one (ADR 45).
    sit_out_slots: 2,
    stops: [Stop { operator: 2, from: 7, until: 9 }, Stop { operator: 3, from: 13, until: 15 }],
};

/// Runs each protocol that the old version has. `program` is a built program of that version.
pub(crate) fn run(program: Option<PathBuf>) -> Result<()> {
    let groups: &[Group] = match &program {
        Some(program) if has_committees(program)? => &[CLUSTER, COMMITTEE],
        _ => &[CLUSTER],
    };
    let mut runner = Runner::new(groups.len() + if program.is_some() { 1 } else { 3 });
    let version =
        program.as_ref().map_or_else(|| OLDEST.to_owned(), |path| path.display().to_string());
    let old = match program {
        Some(program) => std::fs::canonicalize(&program)
            .with_context(|| format!("--program {}", program.display()))?,
        None => built(&mut runner, OLDEST)?,
    };
    runner.step("Building hearth", compile::hearth())?;

    steps::print_line(&format!(
        "\nOperators {} run {version}. One operator of each version stops for two slots.",
        OLD.join(" and ")
    ));
    groups.iter().try_for_each(|group| run_group(&mut runner, group, &old))?;
    let names = Vec::from_iter(groups.iter().map(|group| group.name)).join(" and a ");
    runner.finish(&format!(
        "Nodes of {version} and of this version did every duty together, in a {names}."
    ));
    Ok(())
}

fn has_committees(program: &Path) -> Result<bool> {
    let help = output_of(Command::new(std::path::absolute(program)?).args(["demo", "--help"]))?;
    Ok(help.contains("--ssv"))
}

fn run_group(runner: &mut Runner, group: &Group, old: &Path) -> Result<()> {
    let folder = tempfile::Builder::new().prefix("hearth-compatibility-").tempdir()?.keep();
    let mut demo = Command::new(steps::sibling("hearth")?);
    demo.args(["demo", "--all-duties", "--slots", SLOTS, "--slot-ms", SLOT_MS]).args(group.options);
    for operator in OLD {
        demo.arg("--program").arg(format!("{operator}={}", old.display()));
    }
    for Stop { operator, from, until } in &group.stops {
        demo.arg("--kill").arg(format!("{operator}@{from}-{until}"));
    }
    demo.arg("--keep").arg(&folder).env("HEARTH_STATE_DIR", folder.join("state"));
    let ran = runner.watched(&format!("A {} of both versions", group.name), demo);
    let output = ran.with_context(|| format!("The logs are in {}", folder.display()))?;

    let complaints = [
        signed_by_one_version(group, &output),
        not_returned(group, &output),
        complaints(group, &folder)?,
    ]
    .concat();
    if !complaints.is_empty() {
        bail!("{}\nThe logs are in {}", complaints.join("\n"), folder.display());
    }
    std::fs::remove_dir_all(&folder).with_context(|| format!("cannot remove {}", folder.display()))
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

/// Lines of the demo for the slots after this one.
fn slots_after(slot: u64, output: &str) -> impl Iterator<Item = &str> {
    let lines = output.lines().filter(|line| line.starts_with("slot "));
    (0..).zip(lines).filter(move |(number, _)| *number > slot).map(|(_, line)| line)
}

fn signers(line: &str) -> Option<&str> {
    Some(line.split_once("signed by ")?.1.split_once(',')?.0)
}

/// Operators that have signed nothing since their restart.
fn not_returned(group: &Group, output: &str) -> Vec<String> {
    let has_signed = |stop: &Stop| {
        let mut all =
            slots_after(stop.until, output).filter_map(signers).flat_map(str::split_whitespace);
        all.any(|signer| signer.parse() == Ok(stop.operator))
    };
    let silent = group.stops.iter().filter(|stop| !has_signed(stop));
    silent
        .map(|stop| format!("operator {} has signed nothing since its restart", stop.operator))
        .collect()
}

/// Slots whose duties have signatures of one version only.
fn signed_by_one_version(group: &Group, output: &str) -> Vec<String> {
    let of_both = |signers: &str| {
        let old = signers.split(' ').filter(|operator| OLD.contains(operator)).count();
        old > 0 && old < signers.split(' ').count()
    };
    let slots = slots_after(group.first_slot, output);
    let slots = slots.filter(|line| signers(line).is_some_and(|signers| !of_both(signers)));
    slots.map(|line| format!("not signed by both versions: {line}")).collect()
}

/// Warnings and errors in the operators' logs, except those that the starts and stops cause.
fn complaints(group: &Group, folder: &Path) -> Result<Vec<String>> {
    let mut all = Vec::new();
    for operator in 1..=4 {
        let log = folder.join(format!("node{}/hearth.log", operator - 1));
        let log = std::fs::read_to_string(&log).with_context(|| log.display().to_string())?;
        let complaints =
            log.lines().filter(|line| line.contains(" WARN ") || line.contains(" ERROR "));
        all.extend(
            complaints
                .filter(|line| !is_expected(group, operator, line))
                .map(|line| format!("operator {operator}: {line}")),
        );
    }
    Ok(all)
}

/// Whether a start or a stop causes this line: peers lose the connection, and an operator that has
/// just started does not sign until it knows its signing history.
fn is_expected(group: &Group, operator: usize, line: &str) -> bool {
    let just_started = |stop: &Stop| {
        let slots = stop.until..=stop.until + 1;
        stop.operator == operator
            && slots.into_iter().any(|slot| line.contains(&format!(" duty={slot}/")))
    };
    let sits_out = |stop: &Stop| {
        let last = stop.until + group.sit_out_slots;
        // The wait holds back everything slashable, so it includes a block before that attestation.
        let is_held_back = |kind: &&str| line.contains(&format!("not signed duty={last}/{kind}"));
        stop.operator == operator && ["attester", "proposer"].iter().any(is_held_back)
    };
    // A waiting operator reads a block as its slot begins. The simulated chain then serves a block
    // of its own, with the same root as the proposed one.
    let read_early = format!("duty not on the chain duty={}/proposer", group.first_slot);
    // The demo's beacon nodes only respond once the slowest node has started. Older versions log
    // the second wording.
    let waits_for_chain = ["waiting for beacon node", "waiting for the beacon node"];
    line.contains("connection lost")
        || waits_for_chain.iter().any(|text| line.contains(text))
        || line.contains(&read_early)
        || group.stops.iter().any(|stop| just_started(stop) || sits_out(stop))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slot_needs_signatures_of_both_versions() {
        let line = |signers: &str| {
            format!(
                "slot    7  led by operator 1, signed by {signers}, included in the next block\n"
            )
        };
        for (signers, good) in [
            ("1 2 3", true),
            ("1 3 4", true),
            ("1 2", false),
            ("3 4", false),
            ("no operator", false),
        ] {
            for (group, unsigned) in [(CLUSTER, 1), (COMMITTEE, 5)] {
                let output = line("no operator").repeat(unsigned) + &line(signers);
                assert_eq!(signed_by_one_version(&group, &output).is_empty(), good, "{signers}");
            }
        }
    }

    #[test]
    fn each_version_must_sign_after_its_restart() {
        let output =
            |with_all| "slot signed by 1 2 3 4,\n".repeat(with_all) + "slot signed by 1 2 4,\n";
        assert_eq!(
            not_returned(&CLUSTER, &output(15)),
            ["operator 3 has signed nothing since its restart"]
        );
        assert!(not_returned(&CLUSTER, &output(16)).is_empty());
        assert_eq!(not_returned(&CLUSTER, "").len(), 2);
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
            assert_eq!(is_expected(&CLUSTER, operator, line), expected, "{line}");
        }
        for (line, expected) in [
            ("WARN duty not on the chain duty=4/proposer", true),
            ("WARN duty not on the chain duty=5/proposer", false),
            ("WARN duty missed duty=4/proposer", false),
        ] {
            assert_eq!(is_expected(&COMMITTEE, 1, line), expected, "{line}");
        }
    }

    #[test]
    fn restarted_ssv_operator_may_sit_out_one_attestation_of_each_validator() {
        for (operator, line, expected) in [
            (2, "WARN not signed duty=11/attester", true),
            (2, "WARN not signed duty=11/proposer", true),
            (2, "WARN not signed duty=11/sync_message", false),
            (2, "WARN not signed duty=12/attester", false),
            (2, "WARN not signed duty=12/proposer", false),
            (2, "WARN duty missed duty=11/attester", false),
            (1, "WARN not signed duty=11/attester", false),
        ] {
            assert_eq!(is_expected(&COMMITTEE, operator, line), expected, "{line}");
        }
    }
}
