//! `hearth charon create …`.

mod cluster;
mod cluster_options;
mod copies;
mod dkg;
mod enr;

use std::process::ExitCode;

use clap::Subcommand;

pub(crate) use enr::{ShowArguments, show as show_enr};

/// Subcommands of `hearth charon create`.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Create a node key, and print its node record (ENR).
    ///
    /// Every operator does this once, and sends the record to the operator who plans the cluster. It is not a
    /// secret.
    Enr(enr::Arguments),
    /// Plan a cluster: write the cluster definition for a key ceremony.
    ///
    /// Send the file to every operator, and compare the twelve matching words. Operators with the same words
    /// have the same plan.
    Dkg(Box<dkg::Arguments>),
    /// Create a cluster on this computer, with a folder for each operator.
    ///
    /// Each folder has key shares, the cluster lock and deposit files. This computer sees the full keys. Use
    /// this for tests, or if all operators trust one person. Otherwise, create the keys in a key ceremony
    /// (hearth charon create dkg).
    Cluster(Box<cluster::Arguments>),
}

pub(crate) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Enr(arguments) => enr::run(&arguments),
        Command::Dkg(arguments) => dkg::run(*arguments),
        Command::Cluster(arguments) => cluster::run(*arguments),
    }
}
