//! Charon's names for commands, so that scripts written for it work. The help doesn't list them.

use std::process::ExitCode;

use clap::Subcommand;

use super::{charon, cluster, keys, validator};

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Charon's name for: hearth keys combine
    #[command(hide = true)]
    Combine(keys::combine::Arguments),
    /// Charon's name for: hearth charon create
    #[command(subcommand, hide = true)]
    Create(charon::create::Command),
    /// Charon's name for: hearth validator deposit
    #[command(hide = true)]
    Deposit(validator::deposit::Arguments),
    /// Charon's name for: hearth charon dkg
    #[command(hide = true)]
    Dkg(charon::dkg::Arguments),
    /// Charon's name for: hearth charon edit
    #[command(subcommand, hide = true)]
    Edit(charon::edit::Command),
    /// Charon's name for: hearth cluster enr
    #[command(hide = true)]
    Enr(charon::create::ShowArguments),
    /// Charon's name for: hearth validator exit
    #[command(hide = true)]
    Exit(validator::exit::Arguments),
    /// Charon's name for: hearth cluster relay
    #[command(hide = true)]
    Relay(cluster::relay::Arguments),
}

pub(super) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Combine(arguments) => keys::combine::run(&arguments),
        Command::Create(command) => charon::create::run(command),
        Command::Deposit(arguments) => validator::deposit::run(arguments),
        Command::Dkg(arguments) => charon::dkg::run(&arguments),
        Command::Edit(command) => charon::edit::run(command),
        Command::Enr(arguments) => charon::create::show_enr(&arguments),
        Command::Exit(arguments) => validator::exit::run(&arguments),
        Command::Relay(arguments) => cluster::relay::run(arguments),
    }
}
