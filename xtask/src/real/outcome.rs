//! Result of a part, from its exit code and its log.

use serde::{Deserialize, Serialize};
use xtask::steps::SKIPPED;

/// Rows in the tables of `cargo xtask bench --homes` that must be zero.
const FAULTS: [&str; 4] = [
    "attestation: duties missed",
    "block: duties missed",
    "sync committee message: duties missed",
    "messages that SSV nodes rejected",
];

/// Sign that a task has checked its subject.
#[derive(Clone, Copy, Debug)]
pub(super) enum Evidence {
    ExitCode,
    /// A test has passed. A filter that matches no test succeeds too.
    Tests,
    /// The tables have no faults. A measurement succeeds with any figures.
    Figures,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    Passed,
    /// Nothing failed, but a test skipped these checks.
    Incomplete(String),
    Failed(String),
    /// It still runs, or it was interrupted.
    Unfinished,
}

impl Outcome {
    pub(super) fn from_run(has_succeeded: bool, log: &str, evidence: Evidence) -> Self {
        if !has_succeeded {
            return Self::Failed("its task failed".into());
        }
        let skipped = skipped(log);
        if !skipped.is_empty() {
            return Self::Incomplete(skipped.join("; "));
        }
        let fault = match evidence {
            Evidence::ExitCode => None,
            Evidence::Tests => (!log.lines().any(counts_a_pass)).then(|| "no test ran".to_owned()),
            Evidence::Figures => fault_in_figures(log),
        };
        fault.map_or(Self::Passed, Self::Failed)
    }

    pub(super) const fn word(&self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Incomplete(_) => "incomplete",
            Self::Failed(_) => "FAILED",
            Self::Unfinished => "unfinished",
        }
    }
}

/// Skipped checks: in the list at the end of a task, in a line of a test or a task, and in the
/// table of a test.
fn skipped(log: &str) -> Vec<&str> {
    let list = log.lines().skip_while(|line| !line.starts_with(SKIPPED)).skip(1);
    let single = log.lines().filter_map(|line| {
        ["skipped: ", "Skipped: ", "| skipped | "].iter().find_map(|mark| line.split_once(mark))
    });
    let mut all = Vec::from_iter(list.map_while(|line| line.strip_prefix("  ")));
    all.extend(single.map(|(_, reason)| reason.trim_end_matches(" |")));
    all.sort_unstable();
    all.dedup();
    all
}

/// Whether this is the summary of a test program or of `cargo xtask check`, with a passed test.
fn counts_a_pass(line: &str) -> bool {
    let count = line.trim_start_matches("test result: ok. ").split_once(" passed");
    count.is_some_and(|(count, _)| count.parse().is_ok_and(|count: u32| count > 0))
}

fn fault_in_figures(log: &str) -> Option<String> {
    for name in FAULTS {
        let start = format!("| {name} | ");
        let values = Vec::from_iter(
            log.lines().filter_map(|line| line.strip_prefix(&start)?.split(' ').next()),
        );
        // With all operators, and with one stopped.
        if values != ["0", "0"] {
            return Some(format!("{name}: [{}]", values.join(", ")));
        }
    }
    log.lines()
        .find(|line| line.contains("SSV nodes ignored messages of Hearth"))
        .map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_pass_only_if_one_ran_and_none_skipped_a_check() {
        let passed = "test result: ok. 1 passed; 0 failed";
        let incomplete = || Outcome::Incomplete("a: no root".into());
        let none = || Outcome::Failed("no test ran".into());
        for (log, expected) in [
            (passed.to_owned(), Outcome::Passed),
            ("10 passed, 0 failed, 0 skipped".into(), Outcome::Passed),
            ("test result: ok. 0 passed; 0 failed".into(), none()),
            (String::new(), none()),
            (format!("test a ... skipped: a: no root\n{passed}"), incomplete()),
            (format!("| | the Safe | skipped | a: no root |\n{passed}"), incomplete()),
            (format!("{}{passed}", xtask::steps::list(SKIPPED, ["a: no root"])), incomplete()),
        ] {
            assert_eq!(Outcome::from_run(true, &log, Evidence::Tests), expected, "{log}");
            assert_eq!(Outcome::from_run(false, &log, Evidence::Tests).word(), "FAILED", "{log}");
        }
    }

    #[test]
    fn measurement_passes_only_if_both_tables_show_no_fault() {
        let table = |value: &str| FAULTS.map(|name| format!("| {name} | {value} |\n")).concat();
        let ignored = "Warning for both: SSV nodes ignored messages of Hearth: too late (2).";
        for (second, passes) in [
            (table("0"), true),
            (table("1"), false),
            (table("–"), false),
            (String::new(), false),
            (table("0") + ignored, false),
        ] {
            let outcome = Outcome::from_run(true, &(table("0") + &second), Evidence::Figures);
            assert_eq!(outcome == Outcome::Passed, passes, "{second}");
        }
    }
}
