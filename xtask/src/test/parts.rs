//! The part of each test, and its load on the machine.
//!
//! Each test has exactly one part, so `cargo xtask test --all` runs all of them once, except those
//! in [`BEFORE_A_RELEASE`]. A test without a row only computes, and belongs to the part `crates`.
//! The part `searches` has no rows: it runs what the everyday tests leave out.

use anyhow::{Result, ensure};
use clap::ValueEnum;
use xtask::prepare::Need;

use super::job::Load;
use super::workspace::{Program, Workspace};

/// Tests that run without the others. Parts are built in this order, so that those which wait
/// longest begin first.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum Part {
    /// The tests of `cargo xtask test` without --long.
    #[value(hide = true)]
    Everyday,
    /// Real nodes and connections: commands, faults, home routers, and the files of earlier
    /// versions.
    Processes,
    /// Clusters on the chain of a real consensus client, and the rules of a shared stake on a real
    /// EVM.
    Lodestar,
    /// The screens in a browser, and the desktop app.
    Window,
    /// The seeds and the slow searches that the everyday tests leave out.
    Searches,
    /// The tests of the other crates, and the examples in the documentation.
    Crates,
    /// Format, lints, and the rules for sources and documents. Warnings fail it if CI is set.
    Lints,
}

impl Part {
    pub(crate) fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }

    /// Its tools, besides Rust and a C compiler.
    pub(crate) const fn needs(self) -> &'static [Need] {
        match self {
            Self::Everyday | Self::Searches => &[],
            Self::Processes | Self::Crates => &[Need::System],
            Self::Lodestar => &[Need::NodeJs],
            Self::Window => Need::ALL,
            Self::Lints => &[Need::WebEngine, Need::System],
        }
    }

    pub(crate) fn has_tests_of(self, program: &Program) -> bool {
        let part = self.in_table();
        place(program, "").part == part || rows_of(program).any(|row| row.place.part == part)
    }

    /// The part under which the table lists this one's tests.
    fn in_table(self) -> Self {
        if self == Self::Searches { Self::Everyday } else { self }
    }
}

/// How a test is run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    pub(crate) part: Part,
    pub(crate) load: Load,
}

struct Row {
    /// Package, or package and program.
    program: &'static str,
    /// Start of the names of its tests. Empty: all.
    tests: &'static str,
    place: Place,
}

const fn row(program: &'static str, tests: &'static str, part: Part, load: Load) -> Row {
    Row { program, tests, place: Place { part, load } }
}

const fn everyday(program: &'static str) -> Row {
    row(program, "", Part::Everyday, Load::COMPUTING)
}

const fn processes(program: &'static str, tests: &'static str, load: Load) -> Row {
    row(program, tests, Part::Processes, load)
}

const PROCESSES: &str = "hearth-tests processes";
const WAITING: &str = "hearth-tests waiting";
const EXTERNAL: &str = "hearth-tests external";
const DESKTOP: &str = "hearth-tests desktop";

/// The first row that fits a test applies.
const TABLE: &[Row] = &[
    // The rules that protect the stake. None of these tests depends on the speed of the machine.
    row("hearth-tests smoke", "", Part::Everyday, Load::PATIENT),
    everyday("hearth-tests simulation"),
    everyday("hearth-ssv-duties"),
    everyday("hearth-slashing"),
    everyday("hearth-obol"),
    everyday("hearth-ssv"),
    everyday("hearth-shared-stake"),
    everyday("hearth-dkg"),
    everyday("hearth-crypto"),
    everyday("hearth-xmss it"),
    everyday("hearth-qbft"),
    everyday("hearth-obol-duties"),
    everyday("hearth-duties"),
    everyday("hearth-signer"),
    everyday("hearth-signer-process"),
    everyday("hearth-lobby"),
    everyday("hearth-keystore"),
    everyday("hearth-types"),
    everyday("hearth-files"),
    //
    row(EXTERNAL, "evm::", Part::Lodestar, Load::PATIENT),
    row(EXTERNAL, "devnet::", Part::Lodestar, Load::PUNCTUAL),
    row(
        WAITING,
        "deposit::deposit_is_followed_on_the_chain_of_a_real_client",
        Part::Lodestar,
        Load::PUNCTUAL,
    ),
    //
    row(DESKTOP, "", Part::Window, Load::PATIENT),
    row("hearth-app", "", Part::Window, Load::COMPUTING),
    //
    row("hearth-tests tidy", "", Part::Lints, Load::COMPUTING),
    //
    processes(WAITING, "bounds::", Load::PUNCTUAL),
    processes(WAITING, "faulty_beacon_node::only_real", Load::BUSY),
    processes(WAITING, "fee_recipient::", Load::BUSY),
    processes(WAITING, "judged_by_chain::", Load::BUSY),
    processes(WAITING, "missed_duties::", Load::BUSY),
    processes(WAITING, "secrets::", Load::BUSY),
    processes(WAITING, "several::", Load::BUSY),
    processes(WAITING, "stopped::", Load::BUSY),
    processes(WAITING, "", Load::PATIENT),
    processes(PROCESSES, "end_to_end::cluster_crosses_izar", Load::BUSY),
    processes(PROCESSES, "end_to_end::cluster_of_a_key_ceremony", Load::BUSY),
    processes(PROCESSES, "end_to_end::cluster_stops_without_two", Load::BUSY),
    processes(PROCESSES, "end_to_end::committee_of_ssv_network", Load::BUSY),
    processes(PROCESSES, "end_to_end::demo_includes_every", Load::BUSY),
    processes(PROCESSES, "end_to_end::invalid_messages_cost_no_duty", Load::BUSY),
    processes(PROCESSES, "", Load::PATIENT),
    processes(EXTERNAL, "", Load::BUSY),
    processes("hearth-tests remote", "", Load::PATIENT),
    processes("hearth-tests compatibility", "", Load::PATIENT),
    processes("hearth-p2p routers", "", Load::PATIENT),
    processes("hearth-p2p it", "", Load::PATIENT),
    processes("hearth-beacon it", "", Load::PATIENT),
    processes("hearth-setup", "", Load::PATIENT),
];

const WITHOUT_ROW: Place = Place { part: Part::Crates, load: Load::COMPUTING };

/// Ignored tests with real nodes that no part runs: they write into the repository, or need Geth
/// and Prysm.
const ONLY_ON_REQUEST: [&str; 2] = ["interop::record::", "realchain::"];

/// Slow tests in `tests/waiting` whose rules faster tests cover: the part of `cargo xtask real` that
/// runs each one, and the start of its name. `cargo xtask check` runs them too.
pub(crate) const BEFORE_A_RELEASE: [(&str, &str); 3] = [
    ("beacon-faults", "faulty_beacon_node::only_real"),
    ("beacon-unknown-duties", "missed_duties::duties_that_no_beacon_node_reports"),
    ("beacon-shared-stake", "rehearsal::shared_stake::four_members"),
];

fn rows_of(program: &Program) -> impl Iterator<Item = &'static Row> {
    TABLE.iter().filter(|row| row.program == program.package || row.program == program.name())
}

pub(crate) fn place(program: &Program, test: &str) -> Place {
    rows_of(program).find(|row| test.starts_with(row.tests)).map_or(WITHOUT_ROW, |row| row.place)
}

/// Whether `cargo xtask test` runs a test in this part.
pub(crate) fn runs_in(part: Part, program: &Program, test: &str) -> bool {
    let waits_for_release = program.name() == WAITING
        && BEFORE_A_RELEASE.iter().any(|(_, start)| test.starts_with(start));
    !waits_for_release && place(program, test).part == part.in_table()
}

/// Whether each test of a program gets a process of its own, because they have different places.
pub(crate) fn is_divided(program: &Program) -> bool {
    rows_of(program).any(|row| !row.tests.is_empty())
}

/// Whether a test runs even if it is ignored. Tests with real nodes are ignored to keep
/// `cargo test` short.
pub(crate) fn runs_if_ignored(place: Place, test: &str) -> bool {
    place.load != Load::COMPUTING && !ONLY_ON_REQUEST.iter().any(|start| test.starts_with(start))
}

/// Fails if a row names a program that does not exist.
pub(crate) fn check_table(workspace: &Workspace) -> Result<()> {
    for row in TABLE {
        let exists = workspace
            .programs()
            .any(|program| rows_of(program).any(|it| it.program == row.program));
        ensure!(exists, "xtask/src/test/parts.rs names {}, which is no test program", row.program);
    }
    Ok(())
}

/// Start of a name in the table that none of these tests of a program has.
pub(crate) fn stale_row(program: &Program, tests: &[String]) -> Option<&'static str> {
    let mut starts = rows_of(program).map(|row| row.tests).filter(|start| !start.is_empty());
    starts.find(|start| !tests.iter().any(|test| test.starts_with(start)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_test_has_one_part_and_that_part_builds_its_program() {
        let workspace = Workspace::read().unwrap();
        check_table(&workspace).unwrap();
        for program in workspace.programs() {
            for test in rows_of(program).map(|row| row.tests).chain(["another::test"]) {
                let part = place(program, test).part;
                assert!(part.has_tests_of(program), "{} {test}", program.name());
                assert!(
                    is_divided(program) || part == place(program, "").part,
                    "{} {test}",
                    program.name()
                );
            }
        }
    }

    #[test]
    fn no_row_is_hidden_by_an_earlier_one() {
        let workspace = Workspace::read().unwrap();
        for program in workspace.programs() {
            let starts = Vec::from_iter(rows_of(program).map(|row| row.tests));
            for (number, start) in starts.iter().enumerate() {
                let is_hidden = starts[..number].iter().any(|earlier| start.starts_with(earlier));
                assert!(!is_hidden, "{} {start}", program.name());
            }
        }
    }

    #[test]
    fn test_before_a_release_is_in_no_part_but_runs_by_its_name() {
        let workspace = Workspace::read().unwrap();
        let waiting = workspace.programs().find(|program| program.name() == WAITING).unwrap();
        assert!(runs_in(Part::Processes, waiting, "missed_duties::another"));

        for (_, test) in BEFORE_A_RELEASE {
            let (module, start) = test.rsplit_once("::").unwrap();
            let file = format!("{}.rs", module.replace("::", "/"));
            let source = waiting.target.src_path.with_file_name(file);
            assert!(std::fs::read_to_string(source).unwrap().contains(&format!("fn {start}")));
            assert!(!runs_in(Part::Processes, waiting, test), "{test}");
            assert!(runs_if_ignored(place(waiting, test), test), "{test}");
        }
    }

    #[test]
    fn workflow_runs_each_part() {
        let workflow = include_str!("../../../.github/workflows/checks.yml");
        for name in Part::value_variants().iter().map(|part| part.name()) {
            assert!(workflow.contains(&format!("part: {name}")), "{name}");
        }
    }
}
