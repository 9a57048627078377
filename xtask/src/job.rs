//! One program of the test command: how it runs, and how it ended.

use std::ffi::OsString;
use std::fs::File;
use std::io::{Error, ErrorKind};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use crate::report::{Counts, explanation};
use crate::steps::{print_line, shown, with_arguments, with_niceness};

/// Time after which a program hangs. On two slow cores, all of them together take less.
const LONGEST: Duration = Duration::from_secs(40 * 60);

/// Exit code of a test program that has run to its end with failed tests.
const TESTS_FAILED: i32 = 101;

/// Priority of a program.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Priority {
    /// Its tests count missed duties.
    Punctual,
    /// Its tests repeat what was late, up to a time limit.
    Patient,
    /// It computes.
    SpareTime,
}

impl Priority {
    const fn niceness(self) -> u8 {
        match self {
            Self::Punctual => 0,
            Self::Patient => 10,
            Self::SpareTime => 19,
        }
    }
}

/// Program with its priority.
pub(crate) struct Job {
    pub(crate) name: String,
    pub(crate) command: Command,
    pub(crate) priority: Priority,
    /// Command that repeats only this.
    pub(crate) alone: String,
}

impl Job {
    /// Work without real nodes.
    pub(crate) fn new(name: &str, command: Command) -> Self {
        let alone = shown(&command);
        Self { name: name.to_owned(), command, priority: Priority::SpareTime, alone }
    }

    /// Only these tests, one after the other.
    pub(crate) fn only(self, tests: &[&str]) -> Self {
        let options = ["--include-ignored", "--test-threads=1", "--exact"];
        let command = with_arguments(&self.command, [&options[..], tests].concat());
        Self { name: format!("{} alone", self.name), command, ..self }
    }

    /// Runs the program with these variables, and writes its output to `log`.
    pub(crate) fn run(mut self, variables: &[(&str, OsString)], log: &Path) -> Finished {
        let began = Instant::now();
        let skip_list = log.with_extension("skipped");
        self.command.env("HEARTH_SKIPPED", &skip_list);
        for (name, value) in variables {
            self.command.env(name, value);
        }
        let mut command = with_niceness(&self.command, self.priority.niceness());
        let status = File::create(log).and_then(|file| {
            // It can be left from an earlier run.
            File::create(&skip_list)?;
            command.stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file);
            end_of(command.spawn()?, LONGEST)
        });
        let read = |path: &Path| String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned();
        Finished { job: self, status, output: read(log), skip_list: read(&skip_list), took: began.elapsed() }
    }
}

/// Waits for the end of a program, and kills it after the time limit.
fn end_of(mut program: Child, limit: Duration) -> std::io::Result<ExitStatus> {
    let deadline = Instant::now() + limit;
    loop {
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
    took: Duration,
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
        Counts::of(&self.output, &self.skip_list)
    }

    /// Prints a line if it succeeded, and its output if not.
    pub(crate) fn show(&self, place: &str) {
        let (seconds, name) = (self.took.as_secs_f64(), &self.job.name);
        let reason = match &self.status {
            Ok(status) if status.success() => {
                let Counts { passed, skipped, .. } = self.counts();
                let part = |count, word| if count > 0 { format!(", {count} {word}") } else { String::new() };
                let (tests, skipped) = (part(passed, "tests"), part(skipped, "skipped"));
                return print_line(&format!("{place} {seconds:>6.1} s  {name}{tests}{skipped}"));
            }
            Ok(status) => status.to_string(),
            Err(error) => error.to_string(),
        };
        print_line(&format!("\n{place} {seconds:>6.1} s  {name} FAILED, {reason}\n"));
        print_line(explanation(&self.output));
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn hanging_program_is_killed() {
        let hanging = Command::new("sleep").arg("600").spawn().unwrap();
        assert_eq!(end_of(hanging, Duration::ZERO).unwrap_err().kind(), ErrorKind::TimedOut);
        assert!(end_of(Command::new("true").spawn().unwrap(), LONGEST).unwrap().success());
    }
}
