//! `cargo xtask …`: sets up, runs, tests, measures and fuzzes Hearth, the same way on every system.

mod arm64;
mod bench;
mod catalogue;
mod check;
mod compatibility;
mod cross;
mod cross_check;
mod demo;
mod devnet;
mod homes;
mod mutants;
mod real;
mod realchain;
mod system;
mod test;
#[cfg(target_os = "linux")]
mod update_demo;
mod window;
mod windows;

use std::ffi::OsString;
use std::process::{Command, ExitCode};

use anyhow::{Result, ensure};
use clap::{Args, Parser, Subcommand};
use xtask::compile::in_tools;
use xtask::prepare::{self, Need};
use xtask::steps::{self, Runner, cargo};

/// Development tasks for Hearth.
#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask", version)]
struct Cli {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Check for the tools that the app and the long tests need. As root on Debian or Ubuntu,
    /// install missing ones.
    ///
    /// You don't need them for a practice run in the terminal or for the everyday tests.
    Setup {
        /// Check only the tools needed to build the app.
        #[arg(long)]
        app: bool,
    },
    /// Start a practice run: four operators run one validator on a simulated chain.
    ///
    /// The app opens if there is a screen and its tools are installed. Otherwise, or if you pass
    /// arguments, the practice run uses the terminal. Without a terminal, it runs for a few slots
    /// and prints the result.
    Run {
        /// Arguments for `hearth demo`, after `--`.
        #[arg(last = true)]
        demo: Vec<String>,
    },
    /// Open the app with a data directory, and reload its screens when ui/ changes.
    App {
        /// The node's data directory. Default: the current user's
        #[arg(long, value_name = "DIR")]
        data_dir: Option<std::path::PathBuf>,
        /// Build the screens into the app, as it is shipped.
        #[arg(long)]
        built: bool,
    },
    /// Run the everyday tests: the rules that protect the stake, and one cluster of real processes.
    ///
    /// They need only Rust and a C compiler. --long runs all other tests and checks. Tests whose
    /// requirements are missing are skipped and listed at the end. With HEARTH_COMPLETE=1, they
    /// fail.
    Test(test::Arguments),
    /// Run the tests with real programs, as before a release, and print the commit of each result.
    /// Needs Linux.
    ///
    /// It skips the parts whose programs are missing, and those that have passed with this commit
    /// and these programs. It succeeds if all chosen parts have passed. See tests/README.md.
    Real(real::Arguments),
    /// Check formatting, then lint and test the crates that a change touches.
    Check(check::Arguments),
    /// Run the component benchmarks and compare each result with its limit.
    Bench {
        /// Run only benchmarks whose name contains this text.
        #[arg(default_value = "")]
        filter: String,
        /// Measure how unknown peers delay the duties of a cluster, and run no other benchmarks.
        /// Needs Linux.
        #[arg(long, conflicts_with = "filter")]
        unknown_peers: bool,
        /// Measure full blocks on slow uploads, and run no other benchmarks. Needs Linux and root.
        #[arg(long, conflicts_with_all = ["filter", "unknown_peers", "homes"])]
        upload: bool,
        #[command(flatten)]
        homes: homes::Arguments,
    },
    /// Fuzz the parsers of untrusted data. Inputs that reach new code go into the corpus.
    #[command(disable_help_flag = true)]
    Fuzz(Passed),
    /// Run mutation tests on the code that prevents slashing. Needs cargo-mutants.
    ///
    /// It stops after a time limit, and the next call continues from there. It fails if a mutant
    /// survives without an explanation. See tests/README.md.
    Mutants(mutants::Arguments),
    /// Run four nodes for a month of simulated time. For its options, add --help.
    #[command(disable_help_flag = true)]
    Soak(Passed),
    /// Write the documents that packages ship: the manual, licenses, third-party notices,
    /// changelog and man pages.
    #[command(disable_help_flag = true)]
    Documents(Passed),
    /// Build packages in target/packages: .deb, .rpm and a headless archive for Linux, an installer
    /// for Windows.
    Bundle {
        /// Package development builds, which is faster.
        #[arg(long)]
        debug: bool,
        /// Build the installer for Windows. Needs NSIS, and on Linux also what
        /// `cargo xtask windows` needs.
        #[arg(long)]
        windows: bool,
        /// Package the prebuilt binaries in this directory.
        #[arg(long, value_name = "DIR")]
        programs: Option<std::path::PathBuf>,
        /// Accept binaries that need a newer glibc than Ubuntu 22.04 has.
        #[arg(long, conflicts_with = "windows")]
        allow_newer_glibc: bool,
        #[command(flatten)]
        tools: windows::Tools,
    },
    /// Check a release's tag, and write its checksums, SBOM and notes. See installers/README.md.
    #[command(disable_help_flag = true)]
    Release(Passed),
    /// Build the programs for Windows, run their tests, and use the node as an operator does.
    ///
    /// On Linux, this needs a cross compiler and Wine. On Windows, it uses the compiler there.
    Windows {
        /// Also build the installer, then install, update and remove Hearth. Never on a computer
        /// that uses it.
        #[arg(long)]
        installer: bool,
        /// Run only this part, for example after a failure. Default: all but the installer
        #[arg(long, value_enum, value_name = "PART", conflicts_with = "installer")]
        only: Option<windows::Part>,
        #[command(flatten)]
        tools: windows::Tools,
    },
    /// Type-check the node, the app and their tests for Windows and macOS.
    ///
    /// Needs Rust's standard library and a C compiler for each system. See tests/README.md.
    CrossCheck(cross_check::Arguments),
    /// Build hearth for Linux on arm64, and start a practice run in QEMU.
    ///
    /// Needs Debian's cross compiler on x86-64. The practice run also needs qemu-user, and Linux
    /// 6.7 or newer.
    Arm64(arm64::Arguments),
    /// Install the package in a booted Debian: sign-out, reboot, a closed keychain, stop, upgrade
    /// and removal.
    ///
    /// Needs Linux, root and a mirror of Debian's packages.
    System(system::Arguments),
    /// Build hearth as a release does, and compare it with a binary that someone else built. Needs
    /// Linux.
    #[command(disable_help_flag = true)]
    Reproduce(Passed),
    /// Build the tool for the publisher's keys, or run it with arguments. See
    /// docs/internals/release-manifest.md.
    #[command(disable_help_flag = true)]
    ReleaseManifest(Passed),
    /// Download and check all Ethereum clients, and write an unsigned catalogue. See
    /// docs/internals/catalogue.md.
    #[command(disable_help_flag = true)]
    Catalogue(Passed),
    /// Save screenshots of all screens in both themes to ui/screens.
    Screens,
    /// Update a cluster and a committee from the previous release, one operator at a time.
    ///
    /// One operator then rolls back, and must sign again. Every duty must succeed, with no problems
    /// in the logs. This takes 15 minutes, and needs Linux or macOS.
    Compatibility(compatibility::Arguments),
    /// Update the nodes of a running cluster to another version, one after the other. Needs Linux.
    ///
    /// They download it from a release server that this task starts. Every duty must succeed.
    UpdateDemo,
    /// Run a cluster of four on a private chain of Geth and Prysm, and compare what it shows with
    /// the chain.
    ///
    /// Needs Linux and root, for a network namespace. Without the programs, it is skipped.
    Realchain(realchain::Arguments),
    /// Run a cluster of four on a chain of a real consensus client (Lodestar).
    ///
    /// An operator loses power halfway through. The blocks must include all of the validators'
    /// duties.
    Devnet(devnet::Arguments),
}

/// Arguments of a task that another program performs.
#[derive(Args)]
struct Passed {
    /// Arguments of the task. --help lists them.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

fn main() -> ExitCode {
    steps::exit_code(perform(Cli::parse().task))
}

fn perform(task: Task) -> Result<()> {
    match task {
        Task::Setup { app } => setup(app),
        Task::Run { demo } => demo::run(&demo),
        Task::App { data_dir, built } => window::app(data_dir, built),
        Task::Test(arguments) => test::run(&arguments),
        Task::Real(arguments) => real::run(&arguments),
        Task::Check(arguments) => check::run(&arguments),
        Task::Bench { homes, .. } if homes.homes => homes::run(&homes),
        Task::Bench { upload: true, .. } => homes::upload(),
        Task::Bench { unknown_peers: true, .. } => bench::unknown_peers(),
        Task::Bench { filter, .. } => bench::run(&filter),
        Task::Documents(Passed { arguments }) => in_tools("documents", &arguments),
        Task::Bundle { debug, windows: true, programs: Some(programs), .. } => {
            windows::pack(&programs, debug)
        }
        Task::Bundle { debug, windows: true, tools, .. } => windows::bundle(debug, &tools),
        Task::Bundle { programs, .. } => {
            ensure!(
                cfg!(unix),
                "packages for Linux are built on Linux. For Windows: cargo xtask bundle --windows"
            );
            if programs.is_none() {
                // Before the first build, so that no one waits for a refusal.
                prepare::check(Need::APP)?;
            }
            in_tools("bundle", &Vec::from_iter(std::env::args_os().skip(2)))
        }
        Task::Fuzz(Passed { arguments }) => in_tools("fuzz", &arguments),
        Task::Mutants(arguments) => mutants::run(&arguments),
        // The parser would drop a `--` at the start of the arguments.
        Task::Release(_) => in_tools("release", &Vec::from_iter(std::env::args_os().skip(2))),
        Task::Reproduce(Passed { arguments }) => in_tools("reproduce", &arguments),
        Task::ReleaseManifest(Passed { arguments }) => in_tools("release-manifest", &arguments),
        Task::Catalogue(Passed { arguments }) => catalogue::run(&arguments),
        Task::Soak(Passed { arguments }) => soak(&arguments),
        Task::Windows { installer, only, tools } => windows::run(installer, only, &tools),
        Task::CrossCheck(arguments) => cross_check::run(&arguments),
        Task::Arm64(arguments) => arm64::run(arguments),
        Task::System(arguments) => system::run(arguments),
        Task::Screens => window::screens(),
        Task::Compatibility(arguments) => compatibility::run(arguments),
        #[cfg(target_os = "linux")]
        Task::UpdateDemo => update_demo::run(),
        #[cfg(not(target_os = "linux"))]
        Task::UpdateDemo => anyhow::bail!("this task only runs on Linux"),
        Task::Realchain(arguments) => realchain::run(&arguments),
        Task::Devnet(arguments) => devnet::run(arguments),
    }
}

fn setup(is_for_app: bool) -> Result<()> {
    prepare::check(if is_for_app { Need::APP } else { Need::ALL })?;
    steps::print_line("This machine has all these tools. Next: cargo xtask run");
    Ok(())
}

fn soak(arguments: &[OsString]) -> Result<()> {
    let build = ["build", "--package", "hearth-soak", "--example", "soak", "--profile", "soak"];
    Runner::new(1).step("Building four nodes", cargo(build))?;
    let mut command = Command::new(steps::built("soak", "examples/soak")?);
    command.args(arguments);
    steps::run_in_terminal(command)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use clap::CommandFactory;

    use super::*;

    #[test]
    fn documents_name_only_tasks_that_exist() {
        let program = Cli::command();
        let folders = ["docs", "docs/internals"]
            .map(|folder| std::fs::read_dir(steps::root().join(folder)).unwrap());
        let mut pages: Vec<PathBuf> =
            folders.into_iter().flatten().map(|entry| entry.unwrap().path()).collect();
        pages.retain(|page| page.extension().is_some_and(|extension| extension == "md"));
        pages.extend(
            ["README.md", "CONTRIBUTING.md", "tests/README.md"]
                .map(|page| steps::root().join(page)),
        );
        for page in pages {
            let text = std::fs::read_to_string(&page).unwrap();
            for rest in text.split("cargo xtask ").skip(1) {
                let is_other = |letter: char| !matches!(letter, 'a'..='z' | '0'..='9' | '-');
                let task = rest.split(is_other).next().unwrap_or_default();
                // Some texts have a placeholder instead.
                let exists = task.is_empty() || program.find_subcommand(task).is_some();
                assert!(exists, "{}: there is no `cargo xtask {task}`", page.display());
            }
        }
    }
}
