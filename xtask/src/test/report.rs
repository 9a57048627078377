//! Reads the output of a test program: its counts, its failures, and whether they are only
//! lateness.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::AddAssign;

use super::marks::{LATE, NEVER_REPEAT};

/// Line before the messages of the failed tests, and again before their names.
const FAILURES: &str = "\nfailures:\n";

/// Numbers of tests by result.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(crate) struct Counts {
    pub(crate) passed: usize,
    pub(crate) failed: usize,
    /// Tests that are ignored, or that were skipped completely or in part.
    pub(crate) skipped: usize,
}

impl Counts {
    /// `skip_list`: the lines that the tests wrote to `HEARTH_SKIPPED`. The program reports these
    /// tests as passed.
    pub(crate) fn from_output(output: &str, skip_list: &str) -> Self {
        let failed = failed_tests(output);
        let names = skip_list.lines().filter_map(|line| Some(line.split_once(": ")?.0));
        let skipped = names.filter(|name| !failed.contains(name)).collect::<BTreeSet<_>>().len();
        Self {
            passed: reported(output, " passed").saturating_sub(skipped),
            failed: failed.len(),
            skipped: reported(output, " ignored") + skipped,
        }
    }
}

impl AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.skipped += other.skipped;
    }
}

impl fmt::Display for Counts {
    /// In this form, other programs find the numbers.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{} passed, {} failed, {} skipped",
            self.passed, self.failed, self.skipped
        )
    }
}

/// Sum of the numbers before this word in the result lines.
fn reported(output: &str, word: &str) -> usize {
    let results =
        output.lines().filter_map(|line| line.strip_prefix("test result: ")?.split_once(". "));
    let counts = results.flat_map(|(_, counts)| counts.split("; "));
    counts.filter_map(|count| count.strip_suffix(word)?.parse::<usize>().ok()).sum()
}

/// Names of the failed tests.
fn failed_tests(output: &str) -> Vec<&str> {
    let names = output.rsplit_once(FAILURES).map_or("", |(_, names)| names);
    names.lines().map_while(|line| line.strip_prefix("    ")).collect()
}

/// Test whose failure this line reports, in the output of a test program or of Vitest.
pub(crate) fn failed_test_in(line: &str) -> Option<&str> {
    let line = line.trim();
    let of_rust = || line.strip_prefix("test ")?.strip_suffix(" ... FAILED");
    of_rust().or_else(|| Some(line.split_once('×')?.1.trim()))
}

/// Names of the failed tests, if lateness is the only failure in the output.
pub(crate) fn late_tests(output: &str) -> Option<Vec<&str>> {
    let tests = failed_tests(output);
    let is_late = |message: &str| message.contains(LATE);
    // A test can also fail without a panic, by returning an error.
    let has_timed_out = |test: &&str| panic_messages(output_of_failure(output, test)).any(is_late);
    // Panics of other threads, of child processes and in quoted logs count as well.
    let is_only_late = panic_messages(output).all(is_late) && !output.contains(NEVER_REPEAT);
    (!tests.is_empty() && tests.iter().all(has_timed_out) && is_only_late).then_some(tests)
}

/// Output of one failed test.
pub(crate) fn output_of_failure<'a>(output: &'a str, test: &str) -> &'a str {
    let rest =
        output.split_once(&format!("\n---- {test} stdout ----")).map_or("", |(_, rest)| rest);
    rest.split_once(" stdout ----\n").map_or(rest, |(own, _)| own)
}

/// First line of the message of each panic.
fn panic_messages(output: &str) -> impl Iterator<Item = &str> {
    output.split(" panicked at ").skip(1).map(|panic| panic.lines().nth(1).unwrap_or_default())
}

/// Output from the first failure on, or everything if no test failed.
///
/// The list of failures has the messages. A child process prints its message before.
pub(crate) fn explanation(output: &str) -> &str {
    let begins = [FAILURES, "\nthread '"].iter().filter_map(|mark| output.find(mark)).min();
    begins.and_then(|at| output.get(at..)).unwrap_or(output).trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lateness_is_repeated() {
        let late = panic(&format!("{LATE} timeout, expected: a vote"));
        let missed =
            panic(&format!("assertion `left == right` failed: {LATE} since 4\n  left: [5]"));
        let pair = panic("assertion `left == right` failed\n  left: [SlashablePair]\n right: []");
        let quoted = panic(&format!("a secret is in the log:\n{LATE}"));
        for (name, tests, is_repeated) in [
            ("a timeout", vec![late.clone()], true),
            ("a timeout and a missed duty", vec![late.clone(), missed], true),
            ("a slashable pair", vec![pair.clone()], false),
            ("a timeout, and a pair in another test", vec![late.clone(), pair.clone()], false),
            ("a failed task, then a timeout", vec![format!("{pair}{late}")], false),
            (
                "a timeout that quotes the panic of a node",
                vec![format!("{late}{}", panic("index"))],
                false,
            ),
            (
                "a timeout with a pair on the chain",
                vec![format!("{late}{NEVER_REPEAT} pair\n")],
                false,
            ),
            ("the mark in a quoted text", vec![quoted], false),
            ("an error before a timeout", vec!["Error: refused\n".to_owned(), late.clone()], false),
            ("an error after a timeout", vec![late.clone(), "Error: refused\n".to_owned()], false),
        ] {
            let output = failed(&tests);
            let expected = is_repeated.then(|| ["a", "b::c"][..tests.len()].to_vec());
            assert_eq!(late_tests(&output), expected, "{name}");
        }
        assert_eq!(late_tests(&format!("running 1 test\n{late}")), None, "the program crashed");
        assert_eq!(
            late_tests(&format!("{pair}{}", failed(&[late]))),
            None,
            "a child process failed"
        );
    }

    #[test]
    fn skipped_test_counts_once_and_not_as_passed() {
        let output = failed(&[panic("no")]);
        for (name, skip_list, expected) in [
            ("only ignored", "", "7 passed, 1 failed, 2 skipped"),
            (
                "two tests",
                "d::e: no Charon\nf: no NSIS: install it\n",
                "5 passed, 1 failed, 4 skipped",
            ),
            (
                "two parts of a test",
                "f: no Landlock\nf: no seccomp\n",
                "6 passed, 1 failed, 3 skipped",
            ),
            ("a part of a failed test", "a: no root\n", "7 passed, 1 failed, 2 skipped"),
        ] {
            assert_eq!(Counts::from_output(&output, skip_list).to_string(), expected, "{name}");
        }
        let examples = "test result: ok. 3 passed; 0 failed\n\ntest result: ok. 4 passed; 0 failed";
        assert_eq!(Counts::from_output(examples, "").passed, 7);
    }

    #[test]
    fn output_of_a_failure_begins_with_the_failed_tests() {
        let output = "test a ... ok\ntest b ... FAILED\n\nfailures:\n\n---- b stdout ----\nno\n";
        assert_eq!(explanation(output), "failures:\n\n---- b stdout ----\nno");
        let inner = format!("thread 'b' panicked at b.rs:1:9:\nno\n{}", output.trim());
        assert_eq!(explanation(&format!("running 1 test\n\n{inner}\n")), inner);
        assert_eq!(explanation("error: no such file\n"), "error: no such file");
    }

    fn panic(message: &str) -> String {
        format!("\nthread 'a' (7) panicked at a.rs:1:9:\n{message}\n")
    }

    /// Output of a program whose tests `a` and `b::c` have failed with these outputs.
    fn failed(tests: &[String]) -> String {
        let mut outputs = String::new();
        let mut names = String::new();
        for (name, output) in ["a", "b::c"].iter().zip(tests) {
            outputs += &format!("\n---- {name} stdout ----\n{output}");
            names += &format!("    {name}\n");
        }
        let result =
            format!("test result: FAILED. 7 passed; {} failed; 2 ignored; 0 measured", tests.len());
        format!("test a ... FAILED\n{FAILURES}{outputs}\n{FAILURES}{names}\n{result}\n")
    }
}
