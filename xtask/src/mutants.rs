//! Mutation tests for the code that prevents slashing.
//!
//! cargo-mutants makes one small change to the code at a time (a *mutant*), and runs the tests. If
//! they still pass, the mutant is a *survivor*, and needs either a new test or an explanation.
//! This task picks the mutants and the tests, and keeps the results between calls.

mod list;
mod results;
mod scope;
mod workbench;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Args;
use xtask::steps::{self, cargo, print_line, root, succeeds, target_folder};

use list::{EXPLANATIONS, Mutant};
use results::{Outcome, Results};
use scope::{CRATES, Crate, Stage};
use workbench::Workbench;

/// The crates take turns this many times, so that a short run samples all of them.
const ROUNDS: usize = 24;

#[derive(Args)]
pub(crate) struct Arguments {
    /// Start no more mutants after this time. With 0, only print the results so far.
    #[arg(long, default_value_t = 30)]
    minutes: u32,
    /// Seed for the order of the mutants.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Only try the unexplained survivors again, for example after you've added tests.
    #[arg(long)]
    survivors: bool,
    /// Discard all earlier results first.
    #[arg(long, conflicts_with = "survivors")]
    restart: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    ensure!(cfg!(unix), "this task only runs on Linux and macOS");
    ensure!(
        succeeds(cargo(["mutants", "--version"])),
        "cargo-mutants is missing. Install it with:\n    \
         cargo install --locked cargo-mutants --version 27.1.0"
    );

    let folder = target_folder().join("mutants");
    fs::create_dir_all(&folder)?;
    let lock = File::create(folder.join("lock"))?;
    lock.try_lock().context("another `cargo xtask mutants` is running")?;

    let mut workbench = Workbench::prepare(&folder)?;
    let mut mutants = Vec::new();
    for package in &CRATES {
        mutants.extend(workbench.list(package, arguments.seed)?);
    }

    let explained = list::parse_explanations(&fs::read_to_string(root().join(EXPLANATIONS))?)?;
    let mut results = Results::load(&folder.join("results.json"))?;
    if arguments.restart {
        results.clear()?;
    }

    let mut selected = Vec::from_iter(&mutants);
    if arguments.survivors && arguments.minutes > 0 {
        selected.retain(|mutant| results.is_unexplained(mutant, &explained));
        for mutant in &selected {
            results.record(mutant, Outcome::Survived { stages: 0 })?;
        }
    }

    let deadline = Instant::now() + Duration::from_secs(60) * arguments.minutes;
    let mut shard = Shard { workbench, results, deadline };
    shard.run_everyday_tests(&selected)?;
    selected.retain(|mutant| !explained.contains(&mutant.key));
    shard.run_searches(&selected)?;

    report(&mutants, &shard.results, &explained)
}

/// The work of one call.
struct Shard {
    workbench: Workbench,
    results: Results,
    deadline: Instant,
}

impl Shard {
    fn run_everyday_tests(&mut self, mutants: &[&Mutant]) -> Result<()> {
        for round in 0..ROUNDS {
            for package in &CRATES {
                if Instant::now() >= self.deadline {
                    return Ok(());
                }

                let own = mutants.iter().filter(|mutant| mutant.package == package.name);
                let batch = Vec::from_iter(own.copied().skip(round).step_by(ROUNDS));
                for (position, stage) in package.stages.iter().enumerate() {
                    if !stage.is_search {
                        self.run_stage(package, position, stage, &batch)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// A search takes minutes, so the deadline is checked after every mutant.
    fn run_searches(&mut self, mutants: &[&Mutant]) -> Result<()> {
        for package in &CRATES {
            for mutant in mutants.iter().filter(|mutant| mutant.package == package.name) {
                if Instant::now() >= self.deadline {
                    return Ok(());
                }

                for (position, stage) in package.stages.iter().enumerate() {
                    if stage.is_search {
                        self.run_stage(package, position, stage, &[mutant])?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Tries the mutants in `batch` that have survived exactly the stages before `position`.
    fn run_stage(
        &mut self,
        package: &Crate,
        position: usize,
        stage: &Stage,
        batch: &[&Mutant],
    ) -> Result<()> {
        let mut due = batch.to_vec();
        due.retain(|mutant| self.results.next_stage(mutant) == Some(position));
        if due.is_empty() {
            return Ok(());
        }

        for (mutant, outcome) in self.workbench.test(package, position, stage, &due)? {
            self.results.record(mutant, outcome)?;
        }
        Ok(())
    }
}

fn report(mutants: &[Mutant], results: &Results, explained: &BTreeSet<String>) -> Result<()> {
    print_line(&format!("\n{}", results.table(mutants, explained)));

    let (pending, finished): (Vec<_>, Vec<_>) =
        mutants.iter().partition(|mutant| results.is_pending(mutant, explained));
    if !pending.is_empty() {
        let count = pending.len();
        print_line(&format!(
            "Mutants with tests left: {count}. To continue, run: cargo xtask mutants"
        ));
    }

    let unexplained = finished.iter().filter(|mutant| results.is_unexplained(mutant, explained));
    let unexplained = Vec::from_iter(
        unexplained.map(|mutant| format!("{}\n    {}", mutant.location(), mutant.key)),
    );
    let obsolete = Vec::from_iter(explained.iter().filter(|key| {
        !mutants.iter().any(|mutant| mutant.key == **key && results.next_stage(mutant).is_some())
    }));
    ensure!(
        unexplained.is_empty() && obsolete.is_empty(),
        "{}{}\nAdd tests or update {EXPLANATIONS}, and then run: cargo xtask mutants --survivors",
        steps::list("Unexplained survivors", &unexplained),
        steps::list("Explained, but caught or no longer in the code", &obsolete),
    );

    if pending.is_empty() {
        print_line("All mutants have been tried, and every survivor is explained.");
    }
    Ok(())
}
