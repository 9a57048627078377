//! Starts the tool that makes a catalogue of Ethereum clients.

use std::ffi::OsString;
use std::process::Command;

use anyhow::Result;

use crate::steps::{Runner, built, cargo, run_in_terminal};

/// Builds and runs the tool. It reads no secret key, so it may follow a build.
pub(crate) fn run(arguments: &[OsString]) -> Result<()> {
    let build = ["build", "--locked", "--workspace", "--example", "catalogue"];
    Runner::new(1).step("Building the tool", cargo(build))?;
    let mut command = Command::new(built("debug", "examples/catalogue")?);
    command.args(arguments);
    run_in_terminal(command)
}
