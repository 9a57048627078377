//! Results of all test programs: counts, skipped tests, repetitions and failures.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use xtask::steps::{SKIPPED, list};

use super::excerpt::excerpt;
use super::job::{Finished, Job};
use super::report::{Counts, late_tests, output_of_failure};

/// More tests than these with one reason to skip them are only counted.
const MAX_NAMED_SKIPS: usize = 3;

/// Results so far.
#[derive(Default)]
pub(crate) struct Summary {
    counts: Counts,
    /// Skipped tests by their reason.
    skipped: BTreeMap<String, BTreeSet<String>>,
    /// Each retried test with its first failure.
    retried: Vec<String>,
    failed: Vec<Finished>,
}

impl Summary {
    /// Adds the first run of a program. Returns the repetition of its failed tests, if they were
    /// only late.
    pub(crate) fn add_first(&mut self, finished: Finished) -> Option<Job> {
        let late = if finished.has_failed_tests() { late_tests(&finished.output) } else { None };
        let Some(late) = late else {
            self.add_last(finished);
            return None;
        };
        self.count(&finished, Counts { failed: 0, ..finished.counts() });
        for test in &late {
            let title = finished.job.name_of_test(test);
            let failure = excerpt(output_of_failure(&finished.output, test));
            self.retried.push([vec![title], failure].concat().join("\n      "));
        }
        Some(finished.job.only(&late))
    }

    /// Adds a run whose failures count.
    pub(crate) fn add_last(&mut self, finished: Finished) {
        let counts = finished.counts();
        if finished.has_passed() {
            return self.count(&finished, counts);
        }
        // A program can fail without naming a test.
        self.count(&finished, Counts { failed: counts.failed.max(1), ..counts });
        self.failed.push(finished);
    }

    fn count(&mut self, finished: &Finished, counts: Counts) {
        self.counts += counts;
        for (test, reason) in finished.skip_list.lines().filter_map(|line| line.split_once(": ")) {
            self.skipped.entry(reason.to_owned()).or_default().insert(test.to_owned());
        }
    }

    /// Skipped and retried tests, and the counts in the last line.
    pub(crate) fn text(&self) -> String {
        let lines = |(reason, tests): (&String, &BTreeSet<String>)| match tests.len() {
            0..=MAX_NAMED_SKIPS => tests.iter().map(|test| format!("{test}: {reason}")).collect(),
            count => vec![format!("{count} tests: {reason}")],
        };
        let skipped = list(SKIPPED, self.skipped.iter().flat_map(lines));
        let retried = list("Late at first, and retried on an idle machine", &self.retried);
        format!("{skipped}{retried}\n{}", self.counts)
    }

    /// Commands that repeat the failed programs, and then their failures. `None`: all have passed.
    pub(crate) fn failures(&self, logs: &Path) -> Option<String> {
        let commands =
            Vec::from_iter(self.failed.iter().map(|it| it.job.repetition.as_str())).join("\n    ");
        let failures = Vec::from_iter(self.failed.iter().map(Finished::failure)).join("\n");
        let text = format!(
            "Tests failed. Logs: {}. To repeat them:\n    {commands}\n\n{failures}",
            logs.display()
        );
        (!self.failed.is_empty()).then_some(text)
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::test::marks::{LATE, NEVER_REPEAT};

    #[test]
    fn summary_names_each_skipped_test_and_each_retry_with_its_first_failure() {
        let mut summary = Summary::default();
        let skips = "echo 'c: no Charon' >>\"$HEARTH_SKIPPED\"";
        let again =
            summary.add_first(run(&format!("{skips}; {}; exit 101", failure(LATE)))).unwrap();
        assert!(again.command.get_args().eq([
            "--include-ignored",
            "--test-threads=1",
            "--exact",
            "a::b"
        ]));
        summary.add_last(run("echo 'test result: ok. 1 passed; 0 failed'"));
        let expected = "\nSkipped, completely or in part:\n  c: no Charon\n\
            \nLate at first, and retried on an idle machine:\n  nodes: a::b\n      \
            thread a panicked at a.rs:1:9:\n      [late]\n\
            \n3 passed, 0 failed, 1 skipped";
        assert_eq!((summary.text().as_str(), summary.failed.len()), (expected, 0));
    }

    #[test]
    fn many_skipped_tests_with_one_reason_take_one_line() {
        let mut summary = Summary::default();
        summary.add_last(run(
            "for test in a b c d; do echo \"$test: no vectors\" >>\"$HEARTH_SKIPPED\"; done",
        ));
        assert!(summary.text().contains("\n  4 tests: no vectors\n\n"), "{}", summary.text());
    }

    #[test]
    fn other_failures_count() {
        for (name, script, expected) in [
            (
                "no mark",
                format!("{}; exit 101", failure("a pair")),
                "\n3 passed, 1 failed, 0 skipped",
            ),
            (
                "a crash",
                format!("{}; kill -KILL $$", failure(LATE)),
                "\n3 passed, 1 failed, 0 skipped",
            ),
            (
                "a node's panic in a late test",
                format!("{}; echo '{NEVER_REPEAT} a node misbehaved'; exit 101", failure(LATE)),
                "\n3 passed, 1 failed, 0 skipped",
            ),
            ("no test", "exit 1".to_owned(), "\n0 passed, 1 failed, 0 skipped"),
        ] {
            let mut summary = Summary::default();
            assert!(summary.add_first(run(&script)).is_none(), "{name}");
            assert_eq!((summary.text().as_str(), summary.failed.len()), (expected, 1), "{name}");
        }
    }

    #[test]
    fn second_lateness_counts() {
        let mut summary = Summary::default();
        summary.add_last(run(&format!("{}; exit 101", failure(LATE))));
        assert_eq!(summary.failed.len(), 1);
    }

    #[test]
    fn output_ends_with_each_failure() {
        let mut summary = Summary::default();
        summary.add_last(run("true"));
        assert_eq!(summary.failures(Path::new("logs")), None);
        summary.add_last(run("exit 1"));
        summary.add_last(run(&format!("{}; exit 101", failure("a pair"))));
        let text = summary.failures(Path::new("logs")).unwrap();
        let end = "\nFAILED  nodes, exit status: 1\n\
            FAILED  nodes, exit status: 101\n    thread a panicked at a.rs:1:9:\n    a pair";
        assert!(text.ends_with(end), "{text}");
    }

    /// Script that prints the failure of the test `a::b`, next to three passed tests.
    fn failure(message: &str) -> String {
        let own = format!("---- a::b stdout ----\n\nthread a panicked at a.rs:1:9:\n{message}");
        format!(
            "echo '\nfailures:\n\n{own}\n\nfailures:\n    a::b\n\ntest result: FAILED. 3 passed; 1 failed'"
        )
    }

    fn run(script: &str) -> Finished {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        Job::new("nodes", command).run(folder.path())
    }
}
