//! Hidden aliases for the top-level commands of version 0.1.0 that have since moved.
//!
//! Each alias runs the same code as the command that replaced it. `renamed.rs` lists the old and
//! new names.

use std::process::ExitCode;

use clap::Subcommand;

use super::{alerts, charon, cluster, config, doctor, keys, validator};

#[derive(Subcommand)]
pub(crate) enum Command {
    #[command(hide = true)]
    Away(cluster::away::Arguments),
    #[command(hide = true)]
    Beacons(doctor::beacons::Arguments),
    #[command(hide = true)]
    Channels(alerts::channels::Arguments),
    #[command(hide = true)]
    Charter(cluster::charter::Arguments),
    #[command(hide = true)]
    Checks(doctor::checks::Arguments),
    #[command(hide = true)]
    Combine(keys::combine::Arguments),
    #[command(hide = true)]
    Committee(cluster::committee::Arguments),
    #[command(subcommand, hide = true)]
    Create(charon::create::Command),
    #[command(hide = true)]
    Deposit(validator::deposit::Arguments),
    #[command(hide = true)]
    Diagnostics(doctor::diagnostics::Arguments),
    #[command(hide = true)]
    Diversity(cluster::diversity::Arguments),
    #[command(hide = true)]
    Dkg(charon::dkg::Arguments),
    #[command(subcommand, hide = true)]
    Drill(cluster::drill::Command),
    #[command(hide = true)]
    Duties(validator::duties::Arguments),
    #[command(subcommand, hide = true)]
    Edit(charon::edit::Command),
    #[command(hide = true)]
    Enr(charon::create::ShowArguments),
    #[command(hide = true)]
    Exit(validator::exit::Arguments),
    #[command(subcommand, hide = true)]
    ExitByFile(validator::exit_by_file::Command),
    #[command(subcommand, hide = true)]
    Export(ExportCommand),
    #[command(hide = true)]
    FeeRecipient(validator::fee_recipient::Arguments),
    #[command(subcommand, hide = true)]
    Import(ImportCommand),
    #[command(hide = true)]
    Invite(cluster::lobby::InviteArguments),
    #[command(hide = true)]
    Join(cluster::lobby::JoinArguments),
    #[command(subcommand, hide = true)]
    Metrics(alerts::metrics::Command),
    #[command(hide = true)]
    Performance(validator::performance::Arguments),
    #[command(hide = true)]
    Plan(cluster::plan::Arguments),
    #[command(hide = true)]
    Reach(doctor::reach::Arguments),
    #[command(hide = true)]
    Relay(cluster::relay::Arguments),
    #[command(hide = true)]
    Report(cluster::report::Arguments),
    #[command(hide = true)]
    Resume(validator::resume::Arguments),
    #[command(hide = true)]
    Settings(config::settings::Arguments),
    #[command(hide = true)]
    Skip(config::settings::SkipArguments),
    #[command(hide = true)]
    Stake(validator::stake::Arguments),
    #[command(hide = true)]
    Tell(config::privacy::Arguments),
    #[command(hide = true)]
    Validators(validator::list::Arguments),
    #[command(hide = true)]
    Watch(validator::watch::Arguments),
}

/// Import a node from another client.
#[derive(Subcommand)]
pub(crate) enum ImportCommand {
    Charon(Box<charon::transfer::ImportArguments>),
}

/// Export a node for another client.
#[derive(Subcommand)]
pub(crate) enum ExportCommand {
    Charon(Box<charon::transfer::ExportArguments>),
}

pub(super) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Away(arguments) => cluster::away::run(&arguments),
        Command::Beacons(arguments) => doctor::beacons::run(&arguments),
        Command::Channels(arguments) => alerts::channels::run(&arguments),
        Command::Charter(arguments) => cluster::charter::run(&arguments),
        Command::Checks(arguments) => doctor::checks::run(&arguments),
        Command::Combine(arguments) => keys::combine::run(arguments),
        Command::Committee(arguments) => cluster::committee::run(&arguments),
        Command::Create(command) => charon::create::run(command),
        Command::Deposit(arguments) => {
            validator::deposit::run(arguments, validator::deposit::Scope::Cluster)
        }
        Command::Diagnostics(arguments) => doctor::diagnostics::run(&arguments),
        Command::Diversity(arguments) => cluster::diversity::run(&arguments),
        Command::Dkg(arguments) => charon::dkg::run(&arguments),
        Command::Drill(command) => cluster::drill::run(&command),
        Command::Duties(arguments) => validator::duties::run(&arguments),
        Command::Edit(command) => charon::edit::run(command),
        Command::Enr(arguments) => charon::create::show_enr(&arguments),
        Command::Exit(arguments) => validator::exit::run(&arguments),
        Command::ExitByFile(command) => validator::exit_by_file::run(command),
        Command::Export(ExportCommand::Charon(arguments)) => charon::transfer::export(*arguments),
        Command::FeeRecipient(arguments) => validator::fee_recipient::run(&arguments),
        Command::Import(ImportCommand::Charon(arguments)) => charon::transfer::import(*arguments),
        Command::Invite(arguments) => cluster::lobby::invite(&arguments),
        Command::Join(arguments) => cluster::lobby::join(&arguments),
        Command::Metrics(command) => Ok(alerts::metrics::run(command)),
        Command::Performance(arguments) => validator::performance::run(&arguments),
        Command::Plan(arguments) => cluster::plan::run(&arguments),
        Command::Reach(arguments) => doctor::reach::run(&arguments),
        Command::Relay(arguments) => cluster::relay::run(arguments),
        Command::Report(arguments) => cluster::report::run(&arguments),
        Command::Resume(arguments) => validator::resume::run(&arguments),
        Command::Settings(arguments) => config::settings::run(&arguments),
        Command::Skip(arguments) => config::settings::skip(&arguments),
        Command::Stake(arguments) => validator::stake::run(&arguments),
        Command::Tell(arguments) => config::privacy::run(&arguments),
        Command::Validators(arguments) => validator::list::run(&arguments),
        Command::Watch(arguments) => validator::watch::run(&arguments),
    }
}
