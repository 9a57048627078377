//! `hearth cluster`: forms a cluster or a committee, and manages its operators.

pub(super) mod away;
mod charon_seat;
pub(super) mod charter;
pub(super) mod committee;
pub(super) mod diversity;
pub(super) mod drill;
mod files;
pub(super) mod key_change;
mod live_drill;
pub(super) mod lobby;
pub(super) mod moved_keys;
mod old_client;
pub(super) mod plan;
pub(super) mod relay;
pub(super) mod report;
mod split;

use std::process::ExitCode;

use clap::Subcommand;

use super::charon::create;

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Create a cluster, and print an invitation for each of the other operators.
    ///
    /// This follows along until everyone has compared the words and the keys exist. Your node does the work, so you can
    /// interrupt the command at any time.
    Create(Box<lobby::InviteArguments>),
    /// Join a cluster with an invitation, or take part in a change to yours.
    ///
    /// This shows the plan first, and then follows along until everyone has compared the words and the keys exist.
    ///
    /// If the plan includes professional SSV operators, continue with: hearth cluster committee
    Join(lobby::JoinArguments),
    /// Compare the cost and the trust that a mix of friends and professionals needs.
    ///
    /// With only the seats, this needs no node and changes nothing. With a professional, all seats form an SSV
    /// committee. To start one, add --network and --withdrawal-address, and then follow: hearth cluster committee
    #[command(after_help = "Example:\n  hearth cluster plan me friend professional professional")]
    Plan(plan::Arguments),
    /// Show the checklist for a validator with professional operators, and take its next step.
    ///
    /// The owner starts with hearth cluster plan, and a friend with hearth cluster join. Your node saves the progress
    /// and reads the chain, so you can stop at any step and come back days later.
    Committee(committee::Arguments),
    #[command(flatten)]
    Files(files::Command),
    /// Announce or end planned downtime.
    ///
    /// The other operators' nodes agree if they can sign without you, and nobody else is away at that time. They don't
    /// raise alerts about your node while it lasts.
    Away(away::Arguments),
    /// Show which clients, providers and connections the operators share, and what happens if one fails.
    Diversity(diversity::Arguments),
    /// Test what happens if an operator or a client fails.
    #[command(subcommand)]
    Drill(drill::Command),
    /// Show, propose, sign or leave the charter, in which the operators set their own targets.
    Charter(charter::Arguments),
    /// Show whether the operators met their targets in a month, or verify such a report.
    ///
    /// The operators observe each other, so one faulty or dishonest operator can't change the result.
    Report(report::Arguments),
    /// Show your node's record (ENR).
    Enr(create::ShowArguments),
    /// Run a relay, which connects operators who have no public address.
    ///
    /// A relay forwards encrypted traffic. It can't read that traffic, but it sees which nodes talk to each other. It
    /// needs no key share and no Ethereum client.
    ///
    /// Run it on a computer with a public address, and give the address that it prints to all operators.
    Relay(relay::Arguments),
}

pub(super) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Create(arguments) => lobby::invite(&arguments),
        Command::Join(arguments) => lobby::join(&arguments),
        Command::Plan(arguments) => plan::run(&arguments),
        Command::Committee(arguments) => committee::run(&arguments),
        Command::Files(command) => files::run(command),
        Command::Away(arguments) => away::run(&arguments),
        Command::Diversity(arguments) => diversity::run(&arguments),
        Command::Drill(command) => drill::run(&command),
        Command::Charter(arguments) => charter::run(&arguments),
        Command::Report(arguments) => report::run(&arguments),
        Command::Enr(arguments) => create::show_enr(&arguments),
        Command::Relay(arguments) => relay::run(arguments),
    }
}
