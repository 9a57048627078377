//! One process of the test command: how it runs, and how it ended.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Error, ErrorKind};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use xtask::steps::{print_line, shown, sibling, with_arguments, with_niceness};

use super::cpu_time::CpuMeter;
use super::excerpt::{excerpt, without_colors};
use super::home;
use super::report::{Counts, explanation, failed_test_in};
use super::times::Times;

/// Time after which a program hangs. On two slow cores, all of them together take less.
const JOB_TIMEOUT: Duration = Duration::from_secs(40 * 60);

/// Exit code of a test program that has run to its end with failed tests.
const TESTS_FAILED: i32 = 101;

/// Jobs that share a limit.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Lane {
    /// No nodes.
    Computing,
    /// Nodes that mostly wait.
    Waiting,
    /// Nodes with short slots. Too many of them fall behind, and never catch up.
    Busy,
}

/// The kind of a job's demand on the machine. Its size comes from the job's measured [`Times`].
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Load {
    pub(crate) lane: Lane,
    pub(crate) niceness: u8,
}

impl Load {
    /// It gets the time that nodes leave.
    pub(crate) const COMPUTING: Self = Self { lane: Lane::Computing, niceness: 19 };
    /// Its nodes repeat what was late, up to a time limit.
    pub(crate) const PATIENT: Self = Self { lane: Lane::Waiting, niceness: 10 };
    /// Its test counts missed duties in long slots.
    pub(crate) const PUNCTUAL: Self = Self { lane: Lane::Waiting, niceness: 1 };
    /// Its test counts missed duties in short slots.
    pub(crate) const BUSY: Self = Self { lane: Lane::Busy, niceness: 1 };
}

/// Process that checks something.
pub(crate) struct Job {
    pub(crate) name: String,
    pub(crate) command: Command,
    pub(crate) load: Load,
    /// Command with which a person runs only this.
    pub(crate) repetition: String,
}

impl Job {
    /// Work without real nodes.
    pub(crate) fn new(name: &str, command: Command) -> Self {
        let repetition = shown(&command);
        Self { name: name.to_owned(), command, load: Load::COMPUTING, repetition }
    }

    pub(crate) fn repeated_by(self, command: &str) -> Self {
        Self { repetition: command.to_owned(), ..self }
    }

    /// Only these tests, one after the other.
    pub(crate) fn only(self, tests: &[&str]) -> Self {
        let options = ["--include-ignored", "--test-threads=1", "--exact"];
        let command = with_arguments(&self.command, [&options[..], tests].concat());
        Self { name: format!("{} again", self.name), command, ..self }
    }

    /// The name of one of its tests, with that of the job unless the job is this test.
    pub(crate) fn name_of_test(&self, test: &str) -> String {
        if self.name.ends_with(test) { self.name.clone() } else { format!("{}: {test}", self.name) }
    }

    /// The file in this folder that gets its output.
    pub(crate) fn log_path(&self, logs: &Path) -> PathBuf {
        let file_name =
            self.name.replace(|letter: char| !letter.is_alphanumeric() && letter != '_', "-");
        logs.join(format!("{file_name}.log"))
    }

    /// Runs the program, and writes its output to a file in this folder. Names each failed test at
    /// once.
    pub(crate) fn run(self, logs: &Path) -> Finished {
        let began = Instant::now();
        let log = self.log_path(logs);
        let skip_list = log.with_extension("skipped");
        let announce = |test: &str| {
            // A job of one test ends with it, and is named then.
            if !self.name.ends_with(test) {
                print_line(&format!("FAILED  {}: {test}", self.name));
            }
        };
        let (status, cpu) = match self.run_to(&log, &skip_list, announce) {
            Ok((status, cpu)) => (Ok(status), cpu),
            Err(error) => (Err(error), Duration::ZERO),
        };
        let read = |path: &Path| {
            String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned()
        };
        Finished {
            job: self,
            status,
            output: read(&log),
            skip_list: read(&skip_list),
            times: Times { elapsed: began.elapsed(), cpu },
        }
    }

    /// Returns how the program ended, and its CPU time.
    fn run_to(
        &self,
        log: &Path,
        skip_list: &Path,
        mut failed: impl FnMut(&str),
    ) -> std::io::Result<(ExitStatus, Duration)> {
        let output = File::create(log)?;
        // It can be left from an earlier run.
        File::create(skip_list)?;
        let mut command = with_niceness(&self.command, self.load.niceness);
        let _home = home::give_to(&mut command)?;
        command.env("HEARTH_SKIPPED", skip_list);
        // On its own, a test would build them with other features.
        for (variable, name) in [("HEARTH_PROGRAM", "hearth"), ("HEARTH_APP", "hearth-app")] {
            command.env(variable, sibling(name).map_err(Error::other)?);
        }
        command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        let mut written = BufReader::new(File::open(log)?);
        let mut line = Vec::new();
        let program = command.spawn()?;
        let mut meter = CpuMeter::new(program.id());
        let status = end_of(program, JOB_TIMEOUT, || {
            meter.sample();
            while written.read_until(b'\n', &mut line).is_ok() && line.ends_with(b"\n") {
                let text = without_colors(&String::from_utf8_lossy(&line));
                failed_test_in(&text).into_iter().for_each(&mut failed);
                line.clear();
            }
        })?;
        Ok((status, meter.total()))
    }
}

/// Waits for the end of a program, and kills it after the time limit. Calls `meanwhile` often while
/// it runs.
fn end_of(
    mut program: Child,
    limit: Duration,
    mut meanwhile: impl FnMut(),
) -> std::io::Result<ExitStatus> {
    let deadline = Instant::now() + limit;
    loop {
        meanwhile();
        if let Some(status) = program.try_wait()? {
            return Ok(status);
        }
        if Instant::now() >= deadline {
            program.kill()?;
            program.wait()?;
            let minutes = limit.as_secs() / 60;
            return Err(Error::new(ErrorKind::TimedOut, format!("killed after {minutes} minutes")));
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Result of a program.
pub(crate) struct Finished {
    pub(crate) job: Job,
    status: std::io::Result<ExitStatus>,
    pub(crate) output: String,
    /// Its skipped tests with their reasons, one per line.
    pub(crate) skip_list: String,
    pub(crate) times: Times,
}

impl Finished {
    pub(crate) fn has_passed(&self) -> bool {
        self.status.as_ref().is_ok_and(ExitStatus::success)
    }

    /// Whether tests have failed in a program that neither crashed nor hung.
    pub(crate) fn has_failed_tests(&self) -> bool {
        self.status.as_ref().is_ok_and(|status| status.code() == Some(TESTS_FAILED))
    }

    pub(crate) fn counts(&self) -> Counts {
        Counts::from_output(&self.output, &self.skip_list)
    }

    /// Prints a line if it succeeded, and its output if not.
    pub(crate) fn show(&self) {
        let seconds = self.times.elapsed.as_secs_f64();
        let name = &self.job.name;
        if self.has_passed() {
            let Counts { passed, skipped, .. } = self.counts();
            let part =
                |count, word| if count > 0 { format!(", {count} {word}") } else { String::new() };
            let tests = if passed > 1 { part(passed, "tests") } else { String::new() };
            let skipped = part(skipped, "skipped");
            return print_line(&format!("{seconds:>7.1} s  {name}{tests}{skipped}"));
        }
        print_line(&format!("\n{seconds:>7.1} s  {name} FAILED, {}\n", self.ending()));
        print_line(explanation(&self.output));
    }

    /// Its failure in a few lines.
    pub(crate) fn failure(&self) -> String {
        let title = format!("FAILED  {}, {}", self.job.name, self.ending());
        [vec![title], excerpt(&self.output)].concat().join("\n    ")
    }

    fn ending(&self) -> String {
        self.status.as_ref().map_or_else(Error::to_string, ExitStatus::to_string)
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn hanging_program_is_killed() {
        let hanging = Command::new("sleep").arg("600").spawn().unwrap();
        assert_eq!(end_of(hanging, Duration::ZERO, || {}).unwrap_err().kind(), ErrorKind::TimedOut);
        assert!(
            end_of(Command::new("true").spawn().unwrap(), JOB_TIMEOUT, || {}).unwrap().success()
        );
    }

    #[test]
    fn failed_test_is_named_while_its_program_still_runs() {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new("sh");
        let script = "echo 'test a::b ... FAILED'; until [ -e named ]; do sleep 0.05; done";
        command.args(["-c", script]).current_dir(folder.path());
        let file = |name: &str| folder.path().join(name);
        let name = |test: &str| std::fs::write(file("named"), test).unwrap();
        Job::new("rules", command).run_to(&file("log"), &file("skipped"), name).unwrap();
        assert_eq!(std::fs::read_to_string(file("named")).unwrap(), "a::b");
    }
}
