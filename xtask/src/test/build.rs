//! Builds test programs, and makes jobs of their tests.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;
use xtask::compile;
use xtask::steps::{in_ui, print_line, shown, with_niceness};

use super::disk::AMPLE_DISK;
use super::job::{Job, Load};
use super::parts::{self, Place};
use super::workspace::Program;
use crate::window;

/// Tests may run during a build, and their nodes need the processor in time.
const NICENESS: u8 = 19;
/// Functions with this name are no tests. A test starts them as another process, and on their own
/// they check nothing.
const SKIP_CHILDREN: [&str; 2] = ["--skip", "child_process_"];

/// Line of cargo's output.
#[derive(Deserialize)]
#[serde(tag = "reason", rename_all = "kebab-case")]
enum Line {
    CompilerArtifact {
        target: Source,
        profile: Profile,
        executable: Option<PathBuf>,
    },
    CompilerMessage {
        message: Diagnostic,
    },
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
struct Source {
    src_path: PathBuf,
}

#[derive(Deserialize)]
struct Profile {
    test: bool,
}

#[derive(Deserialize)]
struct Diagnostic {
    rendered: String,
}

/// Runs the builds of one command, one after the other.
#[derive(Default)]
pub(crate) struct Builder {
    /// Warnings that were shown. Cargo repeats them in each build.
    warnings: BTreeSet<String>,
    has_screens: bool,
    has_normal_priority: bool,
}

impl Builder {
    /// A builder whose builds and jobs don't give way to other processes.
    pub(crate) fn at_normal_priority() -> Self {
        Self { has_normal_priority: true, ..Self::default() }
    }

    const fn niceness(&self) -> u8 {
        if self.has_normal_priority { 0 } else { NICENESS }
    }

    /// Runs a command that builds something.
    pub(crate) fn run(&mut self, what: &str, command: Command) -> Result<()> {
        print_line(&format!("Building {what}"));
        let status = with_niceness(&command, self.niceness()).stdin(Stdio::null()).status();
        if !status.with_context(|| format!("cannot start {}", shown(&command)))?.success() {
            bail!("couldn't build {what}. See the errors above");
        }
        Ok(())
    }

    /// Builds the screens as they are shipped. The app includes them.
    pub(crate) fn screens(&mut self) -> Result<()> {
        if !std::mem::replace(&mut self.has_screens, true) {
            let script =
                window::with_packages("npm run build -- --logLevel error && npm run shipped");
            self.run("the screens", in_ui(&script))?;
        }
        Ok(())
    }

    /// Builds test programs, and returns jobs for their wanted tests. The name of a test is empty
    /// if its program runs as a whole.
    pub(crate) fn jobs(
        &mut self,
        programs: &[&Program],
        is_wanted: impl Fn(&Program, &str) -> bool,
    ) -> Result<Vec<Job>> {
        let mut jobs = Vec::new();
        for (program, path) in self.tests(programs)? {
            if !parts::is_divided(program) {
                jobs.extend(is_wanted(program, "").then(|| job(program, &path, None)));
                continue;
            }
            let tests = list(&path)?;
            // Other systems lack some tests.
            if cfg!(target_os = "linux")
                && let Some(start) = parts::stale_row(program, &tests)
            {
                bail!(
                    "xtask/src/test/parts.rs names {start}, which {} does not have",
                    program.name()
                );
            }
            let wanted = tests.iter().filter(|test| is_wanted(program, test));
            jobs.extend(wanted.map(|test| job(program, &path, Some(test))));
        }

        if self.has_normal_priority {
            for job in &mut jobs {
                job.load.niceness = 0;
            }
        }
        Ok(jobs)
    }

    /// Builds test programs, and returns a job for each test whose name contains this text.
    pub(crate) fn jobs_of_tests(&mut self, programs: &[&Program], text: &str) -> Result<Vec<Job>> {
        let mut jobs = Vec::new();
        for (program, path) in self.tests(programs)? {
            let wanted = list(&path)?.into_iter().filter(|test| test.contains(text));
            jobs.extend(wanted.map(|test| job(program, &path, Some(&test))));
        }
        ensure!(!jobs.is_empty(), "no test has {text} in its name");
        Ok(jobs)
    }

    /// Lints these programs. With `CI`, a warning is an error. Elsewhere it may come from a newer
    /// compiler.
    pub(crate) fn lint(&mut self, programs: &[&Program]) -> Result<()> {
        ensure!(
            compile::has_clippy(),
            "the lints need clippy. Install it: rustup component add clippy"
        );
        self.compile(programs)?;
        if self.warnings.is_empty() {
            return Ok(());
        }
        let finding = format!(
            "The compiler and clippy reported {} warnings (see above)",
            self.warnings.len()
        );
        ensure!(std::env::var_os("CI").is_none_or(|value| value.is_empty()), "{finding}");
        print_line(&format!("{finding}. They fail in CI."));
        Ok(())
    }

    /// Builds test programs, and the programs that their tests start besides `hearth`.
    fn tests<'a>(&mut self, programs: &[&'a Program]) -> Result<Vec<(&'a Program, PathBuf)>> {
        let has = |name: &str| programs.iter().any(|program| program.name() == name);
        if has("hearth-tests desktop") {
            self.screens()?;
            self.run("the app", compile::hearth_and_app())?;
        }
        if has("hearth-soak hours") {
            let mut soak = compile::development("build", ["hearth-soak"]);
            soak.args(["--example", "soak"]);
            self.run("the soak test", soak)?;
        }
        let built = self.compile(programs)?;
        let with_path = |program: &&'a Program| {
            let path = built.get(&program.target.src_path);
            Ok((
                *program,
                path.with_context(|| format!("cargo didn't build {}", program.name()))?.clone(),
            ))
        };
        programs.iter().map(with_path).collect()
    }

    /// Returns the path of each test program by its main file.
    fn compile(&mut self, programs: &[&Program]) -> Result<BTreeMap<PathBuf, PathBuf>> {
        print_line(&format!("Building {} test programs", programs.len()));
        let packages = BTreeSet::from_iter(programs.iter().map(|program| program.package.as_str()));
        let mut command = compile::development("test", packages);
        command.args(BTreeSet::from_iter(programs.iter().map(|program| program.option())));
        command.args(["--no-run", "--message-format", "json"]);
        let mut cargo = with_niceness(&command, self.niceness());
        let mut cargo = cargo
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .context("cannot start cargo")?;
        let mut built = BTreeMap::new();
        for line in
            cargo.stdout.take().into_iter().flat_map(|output| BufReader::new(output).lines())
        {
            match serde_json::from_str(&line?)? {
                Line::CompilerArtifact { target, profile, executable } if profile.test => {
                    built.extend(executable.map(|path| (target.src_path, path)));
                }
                Line::CompilerMessage { message } => {
                    if self.warnings.insert(message.rendered.clone()) {
                        print_line(&message.rendered);
                    }
                }
                Line::CompilerArtifact { .. } | Line::Other => {}
            }
        }
        ensure!(cargo.wait()?.success(), "couldn't build the tests. See the errors above");
        Ok(built)
    }
}

/// Names of the tests of a built program.
pub(crate) fn list(path: &Path) -> Result<Vec<String>> {
    let output = Command::new(path)
        .args(["--list", "--format", "terse"])
        .args(SKIP_CHILDREN)
        .stdin(Stdio::null())
        .output()?;
    ensure!(output.status.success(), "{} didn't list its tests", path.display());
    let text = String::from_utf8(output.stdout)?;
    Ok(text.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect())
}

/// Job that runs one test of a program, or all of them.
fn job(program: &Program, path: &Path, test: Option<&str>) -> Job {
    let place @ Place { load, .. } = parts::place(program, test.unwrap_or_default());
    let mut command = Command::new(path);
    command.current_dir(&program.folder).env("CARGO_MANIFEST_DIR", &program.folder);
    if parts::runs_if_ignored(place, test.unwrap_or_default()) {
        command.arg("--include-ignored");
    }
    if load != Load::COMPUTING {
        // Its load does not grow with the number of processors.
        command.arg("--test-threads=2");
        // Also for the nodes that an app or a demo starts.
        command.envs([AMPLE_DISK]);
    }
    command.args(test.map_or(SKIP_CHILDREN, |test| ["--exact", test]));
    let checked =
        if program.package == "hearth-tests" { program.short_name() } else { &program.package };
    let with_test =
        |start: String| [start.as_str()].into_iter().chain(test).collect::<Vec<_>>().join(" ");
    Job {
        name: with_test(program.name()),
        command,
        load,
        repetition: with_test(format!("cargo xtask check {checked}")),
    }
}
