//! Divides the slow tests of the everyday binaries between the parts `everyday` and `searches`, by
//! their names.
//!
//! Both parts together run each test with each of its seeds exactly once.

use std::path::Path;

use anyhow::{Result, ensure};

use super::build::list;
use super::job::Job;
use super::seed_split::{FIRST_SEEDS, REMAINING_SEEDS, SEED_SPLIT, SEEDED};

/// Tests with this text in their names can't be divided by seed, and run only in the part
/// `searches`.
pub(crate) const THOROUGH: &str = "thorough_";

/// Limits the job of a whole test binary to what the everyday tests run.
pub(crate) fn limit_to_everyday(mut job: Job) -> Job {
    job.command.args(["--skip", THOROUGH]).env(SEED_SPLIT, FIRST_SEEDS);
    job
}

/// Limits the job of a whole test binary to what the everyday tests leave out, if there is
/// anything.
pub(crate) fn limit_to_remainder(mut job: Job) -> Result<Option<Job>> {
    if !has_remainder(&list(Path::new(job.command.get_program()))?)? {
        return Ok(None);
    }

    job.command.args([SEEDED, THOROUGH]).env(SEED_SPLIT, REMAINING_SEEDS);
    job.name.push_str(" searches");
    Ok(Some(job))
}

fn has_remainder(tests: &[String]) -> Result<bool> {
    for test in tests {
        let has_both = test.contains(SEEDED) && test.contains(THOROUGH);
        ensure!(
            !has_both,
            "{test} would lose its first seeds. Remove {SEEDED} or {THOROUGH} from its name"
        );
    }
    Ok(tests.iter().any(|test| test.contains(SEEDED) || test.contains(THOROUGH)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_decides_whether_a_test_has_a_remainder() {
        for (test, expected) in [
            ("faults::crash", Some(false)),
            ("faults::seeded_crash", Some(true)),
            ("faults::thorough_crash", Some(true)),
            ("seeded_faults::thorough_crash", None),
        ] {
            assert_eq!(has_remainder(&[test.to_owned()]).ok(), expected, "{test}");
        }
    }
}
