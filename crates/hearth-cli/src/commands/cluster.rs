//! `hearth cluster`: forms a cluster, and manages its operators.
//!
//! A regular cluster uses Obol's protocol. A committee is a cluster that includes professional
//! operators, and runs on SSV Network.

pub(super) mod away;
mod cancel;
mod charon_seat;
mod charter;
pub(super) mod committee;
mod diversity;
mod drill;
mod files;
pub(super) mod key_change;
mod live_drill;
mod lobby;
pub(super) mod moved_keys;
mod old_client;
mod operators;
mod plan;
pub(super) mod relay;
pub(super) mod removal_dialog;
mod reopen;
mod report;
mod resume;
mod setup;
mod split;

use std::process::ExitCode;

use clap::Subcommand;

use super::charon::create;

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Create a cluster, and invite the other operators.
    ///
    /// This prints an invitation link for each of them, and guides you through comparing the words
    /// and running the key ceremony (DKG). Your node must be running. It does the actual work, so
    /// you can press Ctrl-C at any time, and come back with: hearth cluster continue
    #[command(after_help = "Examples:\n  \
        hearth cluster create family --network hoodi --withdrawal-address ADDRESS --nickname Sam\n  \
        hearth cluster create club --network hoodi --withdrawal-address ADDRESS --operators 7 --validators 2")]
    Create(Box<lobby::InviteArguments>),
    /// Join a cluster by invitation, or accept a change to yours.
    ///
    /// This shows the plan first, and then guides you through comparing the words and running the
    /// key ceremony (DKG). Your node must be running. It does the actual work, so you can press
    /// Ctrl-C at any time, and come back with: hearth cluster continue
    #[command(
        after_help = "Examples:\n  hearth cluster join 'LINK' --nickname Maya\n  hearth cluster join"
    )]
    Join(lobby::JoinArguments),
    /// Pick up an unfinished setup or change where you left off.
    ///
    /// For a new cluster or a change to yours, this shows the open invitations or the words to
    /// compare, and reports progress until the key ceremony is done. For a cluster with SSV
    /// operators, it shows the checklist.
    Continue(resume::Arguments),
    /// Free a seat, and print a new invitation for it.
    ///
    /// Use this if the wrong person has joined, the words differ, or a link has expired or leaked.
    /// The other seats aren't affected. Only the organizer can do this, and only before the keys
    /// are created.
    #[command(after_help = "Example:\n  hearth cluster reopen 2")]
    Reopen(reopen::Arguments),
    /// Cancel an unfinished setup or change, or give up your seat.
    ///
    /// If you're the organizer, your invitations stop working. During a key ceremony, this only
    /// stops the ceremony, for everyone. It never removes a cluster that already has its keys, and
    /// never exits a validator.
    Cancel(cancel::Arguments),
    #[command(flatten)]
    Files(files::Command),
    /// Add an operator to your cluster.
    ///
    /// This prints an invitation for the new operator, and asks the others to accept the change.
    /// Everyone gets new key shares in a key ceremony, while the cluster keeps signing.
    AddOperator(operators::ChangeArguments),
    /// Remove one or more operators from your cluster.
    ///
    /// They don't need to be online. The others accept the change, and get new key shares in a key
    /// ceremony, while the cluster keeps signing.
    #[command(after_help = "Example:\n  hearth cluster remove-operator 4")]
    RemoveOperator(operators::RemoveArguments),
    /// Give an operator's seat to someone new.
    ///
    /// The departing operator doesn't need to be online. This prints an invitation for the new one,
    /// and asks the others to accept the change. Everyone gets new key shares in a key ceremony,
    /// while the cluster keeps signing.
    #[command(after_help = "Example:\n  hearth cluster replace-operator 4")]
    ReplaceOperator(operators::ReplaceArguments),
    /// Announce or end planned downtime.
    ///
    /// The other operators' nodes approve it if they can sign without you and nobody else is away
    /// at the same time. They won't raise alerts about your node during the downtime.
    Away(away::Arguments),
    /// Compare combinations of friends and professional operators.
    ///
    /// This shows which kinds of fees you would pay, and whom you would have to trust. It doesn't
    /// show prices. If you only list the seats, it needs no node and changes nothing. If any seat
    /// is a professional, the whole cluster runs on SSV Network. To set one up, add --network and
    /// --withdrawal-address, and then continue with: hearth cluster committee
    #[command(after_help = "Example:\n  hearth cluster plan me friend professional professional")]
    Plan(plan::Arguments),
    /// Follow the setup checklist for a cluster with SSV operators.
    ///
    /// This kind of cluster, also called an SSV committee, includes professional operators. The
    /// owner starts with `hearth cluster plan`, and friends start with `hearth cluster join`. Your
    /// node saves your progress and watches the chain, so you can stop at any step and come back
    /// days later.
    Committee(committee::Arguments),
    /// Find single points of failure among the operators.
    ///
    /// This shows which clients, providers and connections the operators share, and what happens if
    /// one fails.
    Diversity(diversity::Arguments),
    /// Test what happens if an operator or a client fails.
    #[command(subcommand)]
    Drill(drill::Command),
    /// Agree on targets, such as uptime, with the other operators.
    ///
    /// The targets are recorded in a charter. You can show, propose, sign or leave it.
    Charter(charter::Arguments),
    /// Show whether the operators met their monthly targets.
    ///
    /// The operators monitor each other, so a single faulty or dishonest operator can't change the
    /// result.
    Report(report::Arguments),
    /// Show your node's record (ENR).
    ///
    /// Once your node has a cluster, this is the record that identifies it to the other operators.
    Enr(create::ShowArguments),
    /// Run a relay for operators who have no public address.
    ///
    /// A relay forwards encrypted traffic. It can't read that traffic, but it sees which nodes talk
    /// to each other. It needs no key share and no Ethereum client.
    ///
    /// Run it on a computer with a public address, and give the address that it prints to all
    /// operators.
    Relay(relay::Arguments),
}

pub(super) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Create(arguments) => lobby::invite(&arguments),
        Command::Join(arguments) => lobby::join(&arguments),
        Command::Continue(arguments) => resume::run(&arguments),
        Command::Reopen(arguments) => reopen::run(&arguments),
        Command::Cancel(arguments) => cancel::run(&arguments),
        Command::AddOperator(arguments) => operators::add(&arguments),
        Command::RemoveOperator(arguments) => operators::remove(&arguments),
        Command::ReplaceOperator(arguments) => operators::replace(&arguments),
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
