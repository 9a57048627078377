//! Starts the tool that makes a catalogue of Ethereum clients.

use std::ffi::OsString;
use std::process::Command;

use anyhow::Result;
use xtask::compile;
use xtask::steps::{Runner, built, run_in_terminal};

/// Builds and runs the tool. It reads no secret key, so it may follow a build.
pub(crate) fn run(arguments: &[OsString]) -> Result<()> {
    let mut build = compile::development("build", ["hearth-clients"]);
    build.args(["--locked", "--example", "catalogue", "--bin", "hearth"]);
    Runner::new(1).step("Building the tool", build)?;
    let mut command = Command::new(built("debug", "examples/catalogue")?);
    command.arg("--hearth").arg(built("debug", "hearth")?).args(arguments);
    run_in_terminal(command)
}
