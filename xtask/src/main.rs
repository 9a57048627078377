//! `cargo xtask …`: sets up, runs, tests, measures and fuzzes Hearth, the same way on every system.

mod bench;
#[cfg(unix)]
mod bundle;
mod catalogue;
mod check;
mod compatibility;
mod fuzz;
mod homes;
mod job;
#[path = "../../tests/support/kit/marks.rs"]
#[allow(unreachable_pub, reason = "the crate of this file exports them")]
mod marks;
mod prepare;
mod realchain;
mod release;
mod report;
mod reproduce;
mod speed;
mod steps;
mod suite;
mod summary;
#[cfg(target_os = "linux")]
mod update_demo;
mod window;
mod windows;
mod words;

use std::ffi::OsString;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result};
use clap::{Parser, Subcommand};

use job::Job;
use speed::has_time_for_browsers;
use steps::{Runner, cargo, linting_cargo, sibling};
use suite::Suite;

/// Tasks for the development of Hearth.
#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask", version)]
struct Cli {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Check the required tools. On Debian and Ubuntu, install missing ones.
    Setup,
    /// Run the demo: four operators run one validator on a simulated chain.
    ///
    /// If there is a screen, the app opens. Otherwise, or with arguments for the demo, it runs in the terminal.
    /// Without a terminal, it runs a few slots and prints the verdict.
    Run {
        /// Arguments for `hearth demo`, after `--`.
        #[arg(last = true)]
        demo: Vec<String>,
    },
    /// Open the app for a data folder, and reload its screens when ui/ changes.
    App {
        /// Data folder of the node. Default: the one of this user
        #[arg(long, value_name = "DIR")]
        data_dir: Option<std::path::PathBuf>,
        /// Build the screens into the app, as it is shipped.
        #[arg(long)]
        built: bool,
    },
    /// Run all checks, as CI does: format, lints, tests and the examples of the documentation.
    ///
    /// Tests that lack something on this machine are skipped, and listed at the end. With HEARTH_COMPLETE=1,
    /// they fail. Tests that were only late run a second time, and are listed as well.
    Test {
        /// Skip the test with a real consensus client.
        #[arg(long)]
        no_devnet: bool,
    },
    /// Check what a change touches: format, words, lints and tests.
    ///
    /// Lints cover the crate and those that are built with it.
    Check {
        /// Crate, such as `duties`. Default: those of the changed files
        #[arg(value_name = "CRATE")]
        name: Option<String>,
    },
    /// Find words that the glossary replaces.
    Words,
    /// Run the benchmarks of single parts, and compare each figure with its limit.
    Bench {
        /// Run only benchmarks whose name contains this text.
        #[arg(default_value = "")]
        filter: String,
        /// Measure how unknown peers delay the duties of a cluster, and run no other benchmarks. Needs Linux.
        #[arg(long, conflicts_with = "filter")]
        unknown_peers: bool,
        #[command(flatten)]
        homes: homes::Arguments,
    },
    /// Fuzz the parsers of untrusted data. Inputs that reach new code go into the corpus.
    Fuzz {
        /// Parser to fuzz. Default: all
        target: Option<fuzz::Target>,
        /// Minutes for each parser.
        #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=10_080))]
        minutes: u64,
    },
    /// Run four nodes for a month of simulated time, in less than an hour. For its options, add --help.
    #[command(disable_help_flag = true)]
    Soak {
        /// Arguments for the simulation, after `soak`.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Build packages in target/packages: .deb and .rpm for Linux, an installer for Windows.
    Bundle {
        /// Pack development builds of the programs, which is faster.
        #[arg(long)]
        debug: bool,
        /// Build the installer for Windows. Needs NSIS, and on Linux also what `cargo xtask windows` needs.
        #[arg(long)]
        windows: bool,
        #[command(flatten)]
        tools: windows::Tools,
    },
    /// Write the checksums and the list of libraries of a release, and sign it.
    Release(release::Arguments),
    /// Build the programs for Windows, run their tests, and use the node as an operator does.
    ///
    /// On Linux, this needs a cross compiler and Wine. On Windows, it uses the compiler there.
    Windows {
        /// Also build the installer, then install, update and remove Hearth. Never on a computer that uses it.
        #[arg(long)]
        installer: bool,
        /// Run only this part, for example after a failure. Default: all but the installer
        #[arg(long, value_enum, value_name = "PART", conflicts_with = "installer")]
        only: Option<windows::Part>,
        #[command(flatten)]
        tools: windows::Tools,
    },
    /// Build hearth as a release does, and compare it with a program that another person has built. Needs Linux.
    Reproduce {
        /// The other program. Default: only print the hash
        #[arg(value_name = "FILE")]
        other: Option<std::path::PathBuf>,
    },
    /// Build the tool for the publisher's keys, or run it with arguments. See docs/internals/release-manifest.md.
    #[command(disable_help_flag = true)]
    ReleaseManifest {
        /// Arguments of the tool. --help lists them.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Download and check all Ethereum clients, and write an unsigned catalogue. See docs/internals/catalogue.md.
    #[command(disable_help_flag = true)]
    Catalogue {
        /// Arguments of the tool. --help lists them.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
    /// Save pictures of all screens in both themes to ui/screens.
    Screens,
    /// Run a cluster with two nodes of the oldest compatible version and two of this one.
    ///
    /// One node of each version stops and restarts. Every duty must be done, without a complaint in a log.
    Compatibility {
        /// Built program of the old version. Default: build it in target/compatibility
        #[arg(long, value_name = "FILE")]
        program: Option<std::path::PathBuf>,
    },
    /// Update the nodes of a running cluster to another version, one after the other. Needs Linux.
    ///
    /// They fetch it from a release server of this task. Every duty must be done.
    UpdateDemo,
    /// Run a cluster of four on a private chain of Geth and Prysm, and compare what it shows with the chain.
    ///
    /// Needs Linux and root, for a network namespace. Without the programs, it is skipped.
    Realchain(realchain::Arguments),
    /// Run a cluster of four on a chain of a real consensus client (Lodestar).
    ///
    /// An operator loses power half-way. The blocks must have every duty of the validators.
    Devnet {
        /// Run six epochs of each fork in four situations, six to twelve minutes each.
        ///
        /// The situations: no problem, an offline operator, a killed beacon node, and a beacon node that
        /// freezes for two slots.
        #[arg(long)]
        all_duties: bool,
        /// Forks to run, with one chain each. Fulu and Gloas begin half-way, after the fork before.
        #[arg(long, value_delimiter = ',', default_value = "electra,fulu,gloas")]
        forks: Vec<String>,
        /// Use this beacon node instead of starting one. Needs --keys.
        #[arg(long, requires = "keys")]
        beacon_node: Option<String>,
        /// Keystores (`*.json` with `*.txt` passwords) of an active validator on that chain.
        #[arg(long, requires = "beacon_node")]
        keys: Option<String>,
    },
}

fn main() -> ExitCode {
    match perform(Cli::parse().task) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            steps::print_line(&format!("\n{error:#}"));
            ExitCode::FAILURE
        }
    }
}

fn perform(task: Task) -> Result<()> {
    match task {
        Task::Setup => {
            prepare::check(prepare::Need::Everything)?;
            steps::print_line("This machine has everything that Hearth needs. Next: cargo xtask run");
        }
        Task::Run { demo } => {
            if demo.is_empty() && window::has_screen() {
                return window::demo();
            }
            prepare::check(prepare::Need::Rust)?;
            Runner::new(1).step("Building hearth", cargo(["build", "--workspace", "--bin", "hearth"]))?;
            let mut command = Command::new(steps::sibling("hearth")?);
            command.arg("demo").args(demo);
            steps::run_in_terminal(command)?;
        }
        Task::App { data_dir, built } => window::app(data_dir, built)?,
        Task::Test { no_devnet } => test(no_devnet)?,
        Task::Check { name } => check::run(name.as_deref())?,
        Task::Words => words::check()?,
        Task::Bench { homes, .. } if homes.homes => homes::run(&homes)?,
        Task::Bench { unknown_peers: true, .. } => bench::unknown_peers()?,
        Task::Bench { filter, .. } => bench::run(&filter)?,
        Task::Bundle { debug, windows: true, tools } => windows::bundle(debug, &tools)?,
        #[cfg(unix)]
        Task::Bundle { debug, .. } => bundle::run(debug)?,
        #[cfg(not(unix))]
        Task::Bundle { .. } => {
            anyhow::bail!("packages for Linux are built on Linux. For Windows: cargo xtask bundle --windows")
        }
        Task::Release(arguments) => release::run(&arguments)?,
        Task::Reproduce { other } => reproduce::run(other.as_deref())?,
        Task::ReleaseManifest { arguments } => release::run_tool(arguments)?,
        Task::Catalogue { arguments } => catalogue::run(&arguments)?,
        Task::Windows { installer, only, tools } => windows::run(installer, only, &tools)?,
        Task::Screens => window::screens()?,
        Task::Fuzz { target, minutes } => fuzz::run(target, minutes)?,
        Task::Soak { arguments } => {
            prepare::check(prepare::Need::Rust)?;
            let build = ["build", "--package", "hearth-soak", "--example", "soak", "--profile", "soak"];
            Runner::new(1).step("Building four nodes", cargo(build))?;
            let mut command = Command::new(steps::built("soak", "examples/soak")?);
            command.args(arguments);
            steps::run_in_terminal(command)?;
        }
        Task::Compatibility { program } => {
            prepare::check(prepare::Need::Rust)?;
            compatibility::run(program)?;
        }
        #[cfg(target_os = "linux")]
        Task::UpdateDemo => {
            prepare::check(prepare::Need::Rust)?;
            update_demo::run()?;
        }
        #[cfg(not(target_os = "linux"))]
        Task::UpdateDemo => anyhow::bail!("only Linux runs the changed program of this task"),
        Task::Realchain(arguments) => realchain::run(&arguments)?,
        Task::Devnet { all_duties, forks, beacon_node, keys } => {
            prepare::check(prepare::Need::Everything)?;
            let mut runner = Runner::new(if all_duties { 3 } else { 2 });
            // Both builds cover the whole workspace, so nothing is built twice with different features.
            let build = ["build", "--workspace", "--bin", "hearth", "--test", "devnet"];
            runner.step("Building hearth", cargo(build))?;
            let mut command = cargo(["test", "--workspace", "--test", "devnet", "--", "--nocapture"]);
            command.env("HEARTH_DEVNET_FORKS", forks.join(",")).env("HEARTH_COMPLETE", "1");
            command.env("HEARTH_PROGRAM", steps::sibling("hearth")?);
            if all_duties {
                // With four nodes on one machine, a development build is too slow at the end of an epoch.
                let build = ["build", "--release", "--package", "hearth-cli"];
                runner.step("Building hearth as it is released", cargo(build))?;
                command.env("HEARTH_PROGRAM", steps::released("hearth")?);
                command.env("HEARTH_DEVNET_EPOCHS", "6");
                command.env("HEARTH_DEVNET_TROUBLES", "nothing,operator,beacon-node,frozen-beacon-node");
            }
            if let (Some(url), Some(keys)) = (beacon_node, keys) {
                let keys = std::fs::canonicalize(&keys).with_context(|| format!("--keys {keys}"))?;
                command.env("HEARTH_DEVNET_BEACON_NODE", url).env("HEARTH_DEVNET_KEYS", keys);
            }
            runner.step("A cluster on a real consensus client", command)?;
            steps::print_line("The blocks of the chain have every duty of the cluster's validators.");
        }
    }
    Ok(())
}

/// Targets with tests. Benchmarks are left out, because they need a second build of all crates.
const TESTED: &[&str] = &["--lib", "--bins", "--tests", "--examples"];

fn test(no_devnet: bool) -> Result<()> {
    prepare::check(prepare::Need::Rust)?;
    // Downloads leave the processors idle, and the largest libraries need neither the other tools nor the screens.
    // The build of everything waits for this one, and shows its errors again.
    let largest = linting_cargo(["build", "--workspace", "--test", "routers"]).spawn();
    let _largest = steps::Background(largest.context("cannot start cargo")?);
    prepare::check(prepare::Need::Everything)?;
    let mut runner = Runner::new(4 + usize::from(!has_time_for_browsers()));
    runner.step("Format", cargo(["fmt", "--all", "--check"]))?;
    window::prepare_screens(&mut runner)?;
    let build = [&["build", "--workspace"], TESTED].concat();
    runner.step("Building and linting everything", linting_cargo(build))?;
    // Both programs were just built. On its own, a test would build them with other library features.
    let mut variables: Vec<(&str, OsString)> =
        vec![("HEARTH_PROGRAM", sibling("hearth")?.into()), ("HEARTH_APP", sibling("hearth-app")?.into())];
    if no_devnet {
        variables.push(("HEARTH_DEVNET_FORKS", OsString::new()));
    }
    // The build has replaced this program.
    let mut words = Command::new(sibling("xtask")?);
    words.arg("words").current_dir(steps::root());
    let mut others = vec![
        Job::new("words that the glossary replaces", words),
        Job::new("examples in the documentation", linting_cargo(["test", "--workspace", "--doc"])),
        Job::new("types, lints and unit tests of the screens", window::check()),
    ];
    let mut browser = Some(window::browser_tests()?);
    if has_time_for_browsers() {
        others.extend(browser.take().map(|browser| Job::new("the screens in a browser", browser)));
    }
    runner.own("Tests", || Suite::new(variables, others)?.run())?;
    if let Some(browser) = browser {
        runner.step("The screens in a browser", browser)?;
    }
    runner.finish("All checks passed.");
    Ok(())
}
