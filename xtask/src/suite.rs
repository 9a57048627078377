//! Runs the test programs of the workspace, several at once.
//!
//! Tests with real nodes mostly wait, so other programs use the processor in the meantime. A node without
//! processor time misses duties, so each program has a priority, and few clusters run at once. If tests still fail,
//! and only with the mark of lateness, they run again without other programs.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError, mpsc};

use anyhow::{Context, Result, bail};
use serde::Deserialize;

use crate::TESTED;
use crate::check::Workspace;
use crate::job::{Finished, Job, Priority};
use crate::speed::{has_time_for_three_clusters, processors};
use crate::steps::{linting_cargo, print_line, shown, target_folder};
use crate::summary::Summary;

/// Run of a program with real nodes.
#[derive(Clone, Copy, Debug)]
struct Run {
    /// Package, or package and program.
    program: &'static str,
    priority: Priority,
    /// Number of tests at once. It does not follow from the number of processors, because they wait.
    at_once: usize,
    /// Runs only tests with one of these texts in their names. Empty: all.
    only: &'static [&'static str],
    /// Lists of tests that another run has.
    without: &'static [&'static [&'static str]],
}

/// Tests of `tests/waiting.rs` that count missed duties, or whose nodes keep more than one processor busy.
const PUNCTUAL: &[&str] = &[
    "bounds::",
    "faulty_beacon_node::only_real",
    "fee_recipient::",
    "judged_by_chain::",
    "missed_duties::",
    "secrets::",
    "several::",
    "stopped::",
];
/// Tests that wait for two or three minutes.
const LONG: &[&str] = &["signing_history::node_and_its_clone", "signing_history::new_cluster"];

const fn patient(program: &'static str) -> Run {
    Run { program, priority: Priority::Patient, at_once: 2, only: &[], without: &[] }
}

const fn punctual(program: &'static str, at_once: usize) -> Run {
    Run { priority: Priority::Punctual, at_once, ..patient(program) }
}

/// Tests of `tests/end_to_end.rs` that fail after a single late duty.
const JUDGING: &[&str] = &[
    "cluster_of_a_key_ceremony",
    "cluster_stops_without_two",
    "committee_of_ssv_network",
    "demo_includes_every",
    "invalid_messages_cost_no_duty",
    "killing_one_operator",
];

/// Programs that fail after a single late duty. They run next to each other, without any other program.
const LONE_RUNS: [Run; 2] =
    [Run { only: JUDGING, ..punctual("hearth-tests end_to_end", 1) }, punctual("hearth-tests devnet", 1)];

/// Tests of `tests/interop` that write files into `tests/recorded`.
const RECORDING: &[&str] = &["record::"];

/// Programs with real nodes that need the processor in time. They run one after the other.
const PUNCTUAL_RUNS: [Run; 2] = [
    Run { only: PUNCTUAL, ..punctual("hearth-tests waiting", 1) },
    Run { without: &[RECORDING], ..punctual("hearth-tests interop", 1) },
];

/// Other programs with real nodes.
const PATIENT_RUNS: [Run; 7] = [
    Run { without: &[PUNCTUAL, LONG], at_once: 1, ..patient("hearth-tests waiting") },
    patient("hearth-tests processes"),
    Run { without: &[JUDGING], ..patient("hearth-tests end_to_end") },
    patient("hearth-tests deposit"),
    patient("hearth-tests shell"),
    // Five apps at once.
    Run { at_once: 1, ..patient("hearth-tests homes") },
    patient("hearth-tests compatibility"),
];

/// Programs with real nodes or connections that need little of the processor. A slow computer also runs them next to
/// the others.
const LIGHT_RUNS: [Run; 5] = [
    Run { only: LONG, ..patient("hearth-tests waiting") },
    Run { at_once: 4, ..patient("hearth-p2p routers") },
    patient("hearth-p2p it"),
    patient("hearth-beacon it"),
    patient("hearth-setup"),
];

/// Programs with real nodes that get the processor time of the computing ones, when those are done.
const LAST_RUNS: [Run; 1] = [patient("hearth-tests clients")];

fn runs() -> impl Iterator<Item = &'static Run> {
    LONE_RUNS.iter().chain(&PUNCTUAL_RUNS).chain(&PATIENT_RUNS).chain(&LIGHT_RUNS).chain(&LAST_RUNS)
}

/// Programs that compute longest. They start first, so that none runs alone at the end.
const FIRST: [&str; 5] = [
    "hearth-tests simulation",
    "hearth-slashing forgetful",
    "hearth-soak hours",
    "hearth-slashing lib",
    "hearth-qbft it",
];

impl Run {
    fn is_of(&self, program: &TestProgram) -> bool {
        self.program == program.package || self.program == program.name
    }

    fn jobs(&self, programs: &[TestProgram]) -> Vec<Job> {
        let programs = programs.iter().filter(|program| self.is_of(program));
        programs.map(|program| program.job(self.priority, &self.options())).collect()
    }

    /// Options of the test program.
    fn options(&self) -> Vec<String> {
        let mut options = vec!["--include-ignored".to_owned()];
        options.push(format!("--test-threads={}", self.at_once));
        options.extend(self.only.iter().map(|&name| name.to_owned()));
        options.extend(self.without.iter().copied().flatten().map(|name| format!("--skip={name}")));
        options
    }
}

/// Message of cargo about something that it has built.
#[derive(Deserialize)]
struct Artifact {
    manifest_path: String,
    target: Target,
    profile: Profile,
    executable: Option<PathBuf>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
}

#[derive(Deserialize)]
struct Profile {
    test: bool,
}

/// Variable with the seed of tests with random input, and its value in `.cargo/config.toml`.
const SEED: (&str, Option<&str>) = ("PROPTEST_RNG_SEED", option_env!("PROPTEST_RNG_SEED"));

/// Built test program.
struct TestProgram {
    package: String,
    /// Package and program.
    name: String,
    /// Option with which `cargo test` selects it.
    selector: String,
    path: PathBuf,
    /// Folder of the package, in which cargo runs it.
    folder: PathBuf,
}

impl TestProgram {
    /// Lists the test programs of the workspace. Builds what is missing.
    fn all() -> Result<Vec<Self>> {
        let list = ["--no-run", "--message-format", "json-render-diagnostics"];
        let mut command = linting_cargo([&["test", "--workspace"], TESTED, &list].concat());
        let output = command.stdin(Stdio::null()).stderr(Stdio::inherit()).output()?;
        if !output.status.success() {
            bail!("cannot list the test programs. To see why:\n    {}", shown(&command));
        }
        let workspace = Workspace::read()?;
        // Other messages lack some of the fields.
        let text = String::from_utf8(output.stdout)?;
        let built = text.lines().filter_map(|line| serde_json::from_str::<Artifact>(line).ok());
        Ok(built.filter_map(|artifact| Self::of(artifact, &workspace)).collect())
    }

    fn of(artifact: Artifact, workspace: &Workspace) -> Option<Self> {
        let Artifact { manifest_path, target, profile, executable } = artifact;
        let path = executable.filter(|_| profile.test)?;
        let package = workspace.package_at(&manifest_path)?.to_owned();
        let folder = Path::new(&manifest_path).parent()?.to_owned();
        let kind = target.kind.first().filter(|kind| ["bin", "example", "test"].contains(&kind.as_str()));
        let (name, selector) = match kind {
            Some(kind) => (format!("{package} {}", target.name), format!("--{kind} {}", target.name)),
            None => (format!("{package} lib"), "--lib".to_owned()),
        };
        Some(Self { package, name, selector, path, folder })
    }

    fn job(&self, priority: Priority, options: &[String]) -> Job {
        let mut command = Command::new(&self.path);
        command.args(options).current_dir(&self.folder).env("CARGO_MANIFEST_DIR", &self.folder);
        // Cargo sets it for everything that it starts. `.ci/run` starts this program without cargo.
        let seed = std::env::var_os(SEED.0).or_else(|| SEED.1.map(OsString::from));
        command.envs(seed.map(|seed| (SEED.0, seed)));
        let mut alone = format!("cargo test --package {} {}", self.package, self.selector);
        if !options.is_empty() {
            alone.push_str(&format!(" -- {}", options.join(" ")));
        }
        Job { name: self.name.clone(), command, priority, alone }
    }
}

/// Programs that wait for a worker.
struct Queue(Mutex<VecDeque<Job>>);

impl Queue {
    fn new(jobs: impl IntoIterator<Item = Job>) -> Self {
        Self(Mutex::new(jobs.into_iter().collect()))
    }

    fn take(&self) -> Option<Job> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).pop_front()
    }
}

/// All tests of the workspace, and other checks.
pub(crate) struct Suite {
    punctual: Queue,
    patient: Queue,
    light: Queue,
    computing: Queue,
    lone: Queue,
    total: usize,
    variables: Vec<(&'static str, OsString)>,
}

impl Suite {
    /// Prepares the test programs of the workspace with these environment variables. `others` come first.
    ///
    /// Errors: one of the [`runs`] names a program that does not exist.
    pub(crate) fn new(variables: Vec<(&'static str, OsString)>, others: Vec<Job>) -> Result<Self> {
        let programs = TestProgram::all()?;
        if let Some(run) = runs().find(|run| !programs.iter().any(|program| run.is_of(program))) {
            bail!("xtask/src/suite.rs runs {}, which is not a test program", run.program);
        }
        let jobs_of = |runs: &[Run]| runs.iter().flat_map(|run| run.jobs(&programs)).collect::<Vec<Job>>();
        let (punctual, patient) = (jobs_of(&PUNCTUAL_RUNS), jobs_of(&PATIENT_RUNS));
        let (light, lone) = (jobs_of(&LIGHT_RUNS), jobs_of(&LONE_RUNS));
        let computing = programs.iter().filter(|program| !runs().any(|run| run.is_of(program)));
        let mut computing: Vec<&TestProgram> = computing.collect();
        computing.sort_by_key(|program| !FIRST.contains(&program.name.as_str()));
        let computing = computing.into_iter().map(|program| program.job(Priority::SpareTime, &[]));
        let computing: Vec<Job> = others.into_iter().chain(computing).chain(jobs_of(&LAST_RUNS)).collect();
        Ok(Self {
            total: punctual.len() + patient.len() + light.len() + computing.len() + lone.len(),
            punctual: Queue::new(punctual),
            patient: Queue::new(patient),
            light: Queue::new(light),
            computing: Queue::new(computing),
            lone: Queue::new(lone),
            variables,
        })
    }

    /// Queues of each worker, in the order in which it empties them.
    fn workers(&self) -> Vec<Vec<&Queue>> {
        let mut workers = if has_time_for_three_clusters() {
            vec![vec![&self.punctual], vec![&self.light, &self.patient], vec![&self.patient]]
        } else {
            // The light programs take longer than the punctual ones, so no patient one runs next to those.
            vec![vec![&self.punctual, &self.patient], vec![&self.light, &self.patient]]
        };
        workers.extend((0..processors()).map(|_| vec![&self.computing]));
        workers
    }

    /// Runs everything, also after a failure.
    ///
    /// Errors: the commands that repeat what failed.
    pub(crate) fn run(&self) -> Result<()> {
        let folder = target_folder().join("tests");
        std::fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
        let (mut number, mut summary, mut again) = (0, Summary::default(), Vec::new());
        for workers in [self.workers(), vec![vec![&self.lone]; LONE_RUNS.len()]] {
            self.work(workers, &folder, |finished| {
                number += 1;
                finished.show(&format!("[{number}/{}]", self.total));
                if let Some(job) = summary.add_first(finished) {
                    print_line("The late tests run again at the end, without other programs.");
                    again.push(job);
                }
            });
        }
        let repeated = Queue::new(again);
        self.work(vec![vec![&repeated]], &folder, |finished| {
            finished.show("[again]");
            summary.add_last(finished);
        });
        print_line(&summary.text());
        let failed = summary.failed;
        if failed.is_empty() {
            return Ok(());
        }
        let (count, total, logs) = (failed.len(), self.total, folder.display());
        bail!("{count} of {total} failed. Logs: {logs}. To repeat them:\n    {}", failed.join("\n    "))
    }

    /// Empties these queues, and hands over each result.
    fn work(&self, workers: Vec<Vec<&Queue>>, folder: &Path, mut done: impl FnMut(Finished)) {
        let (tell, results) = mpsc::channel();
        std::thread::scope(|scope| {
            for (worker, queues) in workers.into_iter().enumerate() {
                let tell = tell.clone();
                scope.spawn(move || {
                    let next = || queues.iter().find_map(|queue| queue.take());
                    for (count, job) in (0..).zip(std::iter::from_fn(next)) {
                        let name = job.name.replace([' ', ','], "-");
                        let log = folder.join(format!("{name}-{worker}-{count}.log"));
                        let _ended = tell.send(job.run(&self.variables, &log));
                    }
                });
            }
            drop(tell);
            results.iter().for_each(&mut done);
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_test_of_a_divided_program_has_one_run() {
        for program in ["hearth-tests waiting", "hearth-tests end_to_end"] {
            let runs = runs().filter(|run| run.program == program);
            let (some, others): (Vec<&Run>, Vec<&Run>) = runs.partition(|run| run.without.is_empty());
            let some: Vec<&[&str]> = some.into_iter().map(|run| run.only).collect();
            assert_eq!(others.len(), 1, "{others:?}");
            assert_eq!(others[0].without, some, "{program}");
        }
    }

    #[test]
    fn tests_with_random_input_have_the_same_seed_without_cargo() {
        assert!(SEED.1.is_some_and(|seed| seed.parse::<u64>().is_ok()), "{SEED:?}");
    }
}
