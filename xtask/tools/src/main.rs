//! Tasks that need larger libraries. `cargo xtask` passes their arguments on to this program.

#[cfg(unix)]
mod bundle;
mod documents;
mod fuzz;
mod libraries;
mod manual;
mod notices;
mod release;
mod reproduce;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;

#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask")]
enum Task {
    /// Fuzz the parsers of untrusted data. Inputs that reach new code go into the corpus.
    Fuzz {
        /// Parser to fuzz. Default: all
        target: Option<fuzz::Target>,
        /// Minutes for each parser.
        #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=10_080))]
        minutes: u64,
    },
    /// Build the packages for Linux.
    #[cfg(unix)]
    Bundle {
        /// Package the prebuilt binaries in this directory.
        #[arg(long, value_name = "DIR")]
        programs: Option<PathBuf>,
        #[command(flatten)]
        options: bundle::Options,
    },
    /// Write the documents that packages ship: licenses, third-party notices, changelog and man
    /// pages.
    Documents(documents::Arguments),
    /// Check a release's tag, and write its checksums, SBOM and notes. See installers/README.md.
    Release(release::Arguments),
    /// Build hearth as a release does, and compare it with a binary that someone else built. Needs
    /// Linux.
    Reproduce {
        /// The other program. Default: only print the hash
        #[arg(value_name = "FILE")]
        other: Option<PathBuf>,
    },
    /// Build the tool for the publisher's keys, or run it with arguments.
    #[command(disable_help_flag = true)]
    ReleaseManifest {
        /// Arguments of the tool. --help lists them.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
}

fn main() -> ExitCode {
    xtask::steps::exit_code(perform(Task::parse()))
}

fn perform(task: Task) -> Result<()> {
    match task {
        Task::Fuzz { target, minutes } => fuzz::run(target, minutes),
        #[cfg(unix)]
        Task::Bundle { programs, options } => bundle::run(programs, options),
        Task::Documents(arguments) => documents::run(&arguments),
        Task::Release(arguments) => release::run(&arguments),
        Task::Reproduce { other } => reproduce::run(other.as_deref()),
        Task::ReleaseManifest { arguments } => release::run_tool(arguments),
    }
}
