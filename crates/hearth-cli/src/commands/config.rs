//! `hearth config`.

pub(super) mod privacy;
pub(super) mod settings;

use std::process::ExitCode;

use clap::{Args, Subcommand};

/// Options of `hearth config`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Show or change what the other operators can see about your node.
    ///
    /// Nothing is shared until you allow it, except for your node's condition in clusters whose invitation said so.
    Privacy(privacy::Arguments),
    /// Put off a setup step, so that hearth status shows the next one.
    Skip(settings::SkipArguments),
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    match &arguments.command {
        Command::Privacy(arguments) => privacy::run(arguments),
        Command::Skip(arguments) => settings::skip(arguments),
    }
}
