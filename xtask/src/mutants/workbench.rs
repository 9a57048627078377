//! Runs cargo-mutants in a copy of the checkout, so that no mutation can end up in the original.
//! The copy is kept between calls, which makes its builds incremental.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};
use xtask::steps::{cargo, output_of, print_line, root, with_niceness};

use super::list::{Mutant, list_mutants};
use super::results::Outcome;
use super::scope::{Crate, Stage};
use crate::test::searches::THOROUGH;
use crate::test::seed_split::{FIRST_SEEDS, REMAINING_SEEDS, SEED_SPLIT, SEEDED};

/// A test binary hangs if it needs more CPU time than this. Unlike a timeout, the limit doesn't
/// depend on how busy the machine is.
const EVERYDAY_CPU_SECONDS: u32 = 60;
const SEARCH_CPU_SECONDS: u32 = 600;
/// Stops a mutant that allocates in an endless loop.
const MEMORY_KIB: u32 = 4 << 20;
/// What the log says when a test binary reaches one of those limits. Signal 24 is SIGXCPU.
const LIMIT_FAILURES: [&str; 2] = ["(signal: 24", "memory allocation of"];
/// What it says when a build or test has failed through no fault of the mutant.
const MACHINE_FAILURES: [&str; 2] = ["(signal: 9", "No space left on device"];

pub(super) struct Workbench {
    folder: PathBuf,
    tree: PathBuf,
    /// The names of all listed mutants.
    names: Vec<String>,
    /// The crates and stages whose tests have passed without a mutation in this call.
    baselines: BTreeSet<(&'static str, usize)>,
}

impl Workbench {
    /// Updates the copy, which also undoes any mutation that an interrupted call has left there.
    pub(super) fn prepare(folder: &Path) -> Result<Self> {
        let folder = std::path::absolute(folder)?;
        let tree = folder.join("tree");
        let mut git = Command::new("git");
        git.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
        let files = output_of(git.current_dir(root()))?;

        let index = folder.join("files");
        let earlier_files = fs::read_to_string(&index).unwrap_or_default();
        for file in files.split_terminator('\0').chain(earlier_files.split_terminator('\0')) {
            mirror(&root().join(file), &tree.join(file))
                .with_context(|| format!("cannot copy {file}"))?;
        }
        fs::write(index, files)?;

        Ok(Self { folder, tree, names: Vec::new(), baselines: BTreeSet::new() })
    }

    /// Returns the mutants of a crate in the random order that `seed` selects.
    pub(super) fn list(&mut self, package: &Crate, seed: u64) -> Result<Vec<Mutant>> {
        let mutants = list_mutants(&self.tree, package, seed)?;
        self.names.extend(mutants.iter().map(|mutant| mutant.name.clone()));
        Ok(mutants)
    }

    /// Runs the tests of the stage at `position` for each mutant.
    pub(super) fn test<'a>(
        &mut self,
        package: &Crate,
        position: usize,
        stage: &Stage,
        mutants: &[&'a Mutant],
    ) -> Result<Vec<(&'a Mutant, Outcome)>> {
        print_line(&format!("\n{}, stage {}", package.name, position + 1));
        let output = self.folder.join("mutants.out");
        self.select(mutants, &output)?;

        let needs_baseline = self.baselines.insert((package.name, position));
        let command = self.command(package, stage, needs_baseline);
        let status = with_niceness(&command, 10).status()?;
        // 2 means that there are survivors.
        ensure!(matches!(status.code(), Some(0 | 2)), "cargo-mutants failed. The reason is above");

        let report: Value = serde_json::from_slice(&fs::read(output.join("outcomes.json"))?)?;
        let entries = report.get("outcomes").and_then(Value::as_array).context("no outcomes")?;

        let mut outcomes = Vec::new();
        for &mutant in mutants {
            let entry = entries
                .iter()
                .find(|entry| text_at(entry, "/scenario/Mutant/name") == mutant.name)
                .with_context(|| format!("cargo-mutants didn't try {}", mutant.name))?;
            let log = fs::read(output.join(text_at(entry, "/log_path")))?;
            let log = String::from_utf8_lossy(&log);

            ensure!(
                !MACHINE_FAILURES.iter().any(|failure| log.contains(failure)),
                "the machine ran out of memory or disk space while it tried {}",
                mutant.name
            );

            let hit_limit = LIMIT_FAILURES.iter().any(|failure| log.contains(failure));
            let outcome = match text_at(entry, "/summary") {
                "MissedMutant" => Outcome::Survived { stages: position + 1 },
                "CaughtMutant" if hit_limit => Outcome::Hung,
                "CaughtMutant" => Outcome::Caught,
                "Unviable" => Outcome::Unviable,
                other => bail!("unexpected outcome {other:?} for {}", mutant.name),
            };
            outcomes.push((mutant, outcome));
        }
        Ok(outcomes)
    }

    /// Makes `--iterate` skip all other mutants, by listing them as caught. `--re` can't select
    /// mutants, because cargo-mutants 27.1 doesn't apply it to those that delete a field.
    fn select(&self, mutants: &[&Mutant], output: &Path) -> Result<()> {
        let mut others = self.names.clone();
        others.retain(|name| mutants.iter().all(|mutant| mutant.name != *name));

        if output.exists() {
            fs::remove_dir_all(output)?;
        }
        fs::create_dir(output)?;
        Ok(fs::write(output.join("previously_caught.txt"), others.join("\n"))?)
    }

    fn command(&self, package: &Crate, stage: &Stage, needs_baseline: bool) -> Command {
        let (filter, seeds, cpu_seconds) = if stage.is_search {
            ([SEEDED, THOROUGH], REMAINING_SEEDS, SEARCH_CPU_SECONDS)
        } else {
            (["--skip", THOROUGH], FIRST_SEEDS, EVERYDAY_CPU_SECONDS)
        };

        // The option to stop at the first failed test is unstable. RUSTC_BOOTSTRAP enables it for
        // the test binary only, and not for the compiler.
        let script = format!(
            "ulimit -c 0; ulimit -S -t {cpu_seconds}; ulimit -v {MEMORY_KIB}; \
             RUSTC_BOOTSTRAP=1 exec \"$0\" \"$@\" -Zunstable-options --fail-fast {} {}",
            stage.filter,
            filter.join(" ")
        );
        let settings = [
            format!("target.'cfg(unix)'.runner={}", json!(["sh", "-c", script])),
            format!("profile.dev.package.{}.opt-level={}", package.name, stage.opt_level),
        ];

        let mut command =
            cargo(["mutants", "--in-place", "--level=warn", "--package", package.name]);
        command
            .args(["--iterate", "--caught", "--unviable", "--output"])
            .arg(&self.folder)
            .args(["--baseline", if needs_baseline { "run" } else { "skip" }])
            // A test that waits forever uses no CPU time. It ends the task, and gets no outcome.
            .arg(format!("--timeout={}", 20 * cpu_seconds))
            .args(package.file_options())
            .arg(format!("--cargo-arg={}", stage.targets))
            .args(settings.map(|setting| format!("--cargo-arg=--config={setting}")))
            .current_dir(&self.tree)
            .env("CARGO_TARGET_DIR", self.tree.join("target"))
            .env(SEED_SPLIT, seeds)
            .env("RUST_BACKTRACE", "0")
            // A saved failure would change the tests for the next mutant.
            .env("PROPTEST_DISABLE_FAILURE_PERSISTENCE", "1")
            .env("PROPTEST_MAX_SHRINK_ITERS", "0");

        // The tests would look for the vectors next to the copy.
        let vectors = root().join("../shared/vectors");
        if std::env::var_os("HEARTH_VECTORS").is_none() && vectors.exists() {
            command.env("HEARTH_VECTORS", vectors);
        }
        command
    }
}

/// Leaves an unchanged file alone, so that Cargo doesn't compile it again.
fn mirror(original: &Path, copy: &Path) -> Result<()> {
    if !original.is_file() {
        if copy.is_file() {
            fs::remove_file(copy)?;
        }

        // Cargo would take the empty directory of a moved crate for a workspace member.
        for folder in copy.ancestors().skip(1) {
            if fs::remove_dir(folder).is_err() {
                break;
            }
        }
        return Ok(());
    }

    let content = fs::read(original)?;
    if fs::read(copy).is_ok_and(|old| old == content) {
        return Ok(());
    }

    fs::create_dir_all(copy.parent().context("the copy has no directory")?)?;
    Ok(fs::write(copy, content)?)
}

fn text_at<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}
