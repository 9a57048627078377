//! The command tree. Each command has a module with the same name, and its subcommands are in that
//! module's folder.

mod alerts;
mod backup;
mod charon;
mod charon_names;
mod clients;
mod cluster;
mod config;
mod demo;
mod doctor;
mod internal;
mod keys;
mod logs;
mod restart;
mod run;
mod safe;
mod slashing;
mod ssv;
mod status;
mod stop;
mod update;
mod validator;
mod version;

use std::process::ExitCode;

use clap::{CommandFactory as _, Parser, Subcommand};

use crate::{conventions, help, option_headings};

/// Run Ethereum validators together with other operators. Nobody holds the full key.
#[derive(Parser)]
#[command(name = "hearth", version = env!("HEARTH_VERSION_TEXT"), max_term_width = 110)]
pub(crate) struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Try Hearth on a simulated chain, without keys or money.
    #[command(after_help = "Examples:\n  hearth demo\n  hearth demo --practice")]
    Demo(demo::Arguments),
    /// Start your node, and keep it running until you stop it.
    ///
    /// Most other commands talk to this node, so leave it running and use a second terminal. A new
    /// node needs --wait-for-cluster, which creates its data directory. Ctrl-C stops the node once
    /// it has finished its current duty.
    #[command(after_help = "Examples:\n  \
        hearth run --wait-for-cluster --data-dir ~/.local/share/hearth\n  \
        hearth run --data-dir DIR --beacon-node http://127.0.0.1:5052")]
    Run(run::Arguments),
    /// Create or join a cluster, and manage its operators.
    #[command(subcommand)]
    Cluster(cluster::Command),
    /// Deposit, list or exit validators, and see their duties.
    #[command(subcommand)]
    Validator(validator::Command),
    /// Create, test or restore an encrypted backup.
    #[command(subcommand)]
    Backup(backup::Command),
    /// Show whether your node is signing, and what to do next.
    ///
    /// Exit codes: 0 if the node is signing, 3 if it isn't, and 1 if it doesn't respond.
    #[command(
        after_help = "Examples:\n  hearth status\n  hearth status --verbose\n  hearth status --follow\n  hearth status --json"
    )]
    Status(status::Arguments),
    /// Show your node's log.
    ///
    /// If the node isn't running, this shows the log file that the app keeps in the data directory.
    #[command(after_help = "Examples:\n  hearth logs --follow\n  hearth logs -n 200")]
    Logs(logs::Arguments),
    /// Stop your node once it has finished its current duty.
    ///
    /// This shows how your cluster will be affected, and asks for confirmation first.
    Stop(stop::Arguments),
    /// Restart your node, now or when no duty is at risk.
    ///
    /// With --when-safe, the operators restart one at a time, and this command returns after the
    /// restart. If the node then has to wait for a beacon node, the command waits too, for up to
    /// ten minutes.
    ///
    /// Exit codes: 0 if the node is running again, 3 if a cluster didn't load or the node is still
    /// waiting for a beacon node, and 1 if it hasn't restarted.
    #[command(after_help = "Examples:\n  hearth restart --when-safe\n  hearth restart --yes")]
    Restart(restart::Arguments),
    /// Check for a new release, and install it.
    ///
    /// This shows what has changed, and whether the release is compatible with the other operators'
    /// versions. The node restarts between duties. If duties then fail for two epochs, Hearth rolls
    /// back to the old version.
    Update(update::Arguments),
    /// Check your node's setup, and explain any problems.
    ///
    /// Without a subcommand, this checks the clock, Ethereum clients, reachability, disk, sleep and
    /// power settings. It also lists alerts, open tasks and the warnings in the log. To find out
    /// why a duty was missed, use: hearth validator duties --misses
    ///
    /// Exit codes: 3 if the node isn't signing although it should or if a check fails, 1 if the
    /// node doesn't respond, and 0 otherwise. Having no cluster, a pending deposit or a planned
    /// wait isn't a failure.
    #[command(
        after_help = "Examples:\n  hearth doctor\n  hearth doctor beacons\n  hearth doctor report"
    )]
    Doctor(doctor::Arguments),
    /// List and fix alerts, or set up notifications.
    #[command(
        after_help = "Examples:\n  hearth alerts\n  hearth alerts fix\n  hearth alerts channels add ntfy"
    )]
    Alerts(alerts::Arguments),
    /// Show or change settings, such as your beacon node.
    Config(config::Arguments),
    /// Install and manage an execution client and a beacon node.
    ///
    /// Your node must be running. You don't need this if you already run Ethereum clients.
    #[command(
        after_help = "Examples:\n  hearth clients suggest\n  hearth clients install\n  hearth clients logs"
    )]
    Clients(clients::Arguments),
    /// Show, renew, destroy or combine key shares.
    Keys(keys::Arguments),
    /// Show, export or import slashing protection data.
    #[command(subcommand)]
    Slashing(slashing::Command),
    /// Manage a stake that you share with friends through a Safe.
    ///
    /// A threshold of the members' wallets can take all the money, including yours, so only share a
    /// stake with people you would lend it to. You set it up when you create the cluster: hearth
    /// cluster create NAME --member MEMBER
    ///
    /// After the key ceremony, each member signs a test message, one member creates the Safe, and
    /// everyone pays in. From then on, one member proposes a transaction, enough others sign it,
    /// and anyone in the group executes it. That's how you make the two deposits (hearth validator
    /// deposit send), and payouts whenever you like. To wind down, exit the validator (hearth
    /// validator exit), and make a final payout.
    ///
    /// Add --browser to use your browser wallet. Hearth never has access to your wallet's key.
    Safe(safe::Arguments),
    /// Hire SSV operators, or become one.
    #[command(subcommand)]
    Ssv(ssv::Command),
    /// Migrate to or from Charon, or use its file-based workflow.
    #[command(subcommand)]
    Charon(charon::Command),
    /// Show Hearth's version.
    Version(version::Arguments),
    /// Print shell completions.
    ///
    /// The Linux packages install them for you.
    #[command(after_help = "Example:\n  source <(hearth completions bash)")]
    Completions {
        /// The shell to generate completions for.
        shell: clap_complete::Shell,
    },
    #[command(flatten)]
    CharonName(charon_names::Command),
    #[command(flatten)]
    Internal(internal::Command),
}

/// The whole tree, as the parser, the help and the completions use it.
pub(crate) fn tree() -> clap::Command {
    help::in_groups(option_headings::apply(conventions::apply(Cli::command())))
}

impl Cli {
    pub(crate) fn run(self) -> anyhow::Result<ExitCode> {
        match self.command {
            Command::Demo(arguments) => demo::run(arguments),
            Command::Run(arguments) => run::run(&arguments),
            Command::Cluster(command) => cluster::run(command),
            Command::Validator(command) => validator::run(command),
            Command::Backup(command) => backup::run(command),
            Command::Status(arguments) => status::run(&arguments),
            Command::Logs(arguments) => logs::run(&arguments),
            Command::Stop(arguments) => stop::run(&arguments),
            Command::Restart(arguments) => restart::run(&arguments),
            Command::Update(arguments) => update::run(&arguments),
            Command::Doctor(arguments) => doctor::run(&arguments),
            Command::Alerts(arguments) => alerts::run(&arguments),
            Command::Config(arguments) => config::run(&arguments),
            Command::Clients(arguments) => clients::run(&arguments),
            Command::Keys(arguments) => keys::run(&arguments),
            Command::Slashing(command) => slashing::run(&command),
            Command::Safe(arguments) => safe::run(&arguments),
            Command::Ssv(command) => ssv::run(command),
            Command::Charon(command) => charon::run(command),
            Command::Version(arguments) => Ok(version::run(&arguments)),
            Command::Completions { shell } => Ok(help::completions(shell, &tree())),
            Command::CharonName(command) => charon_names::run(command),
            Command::Internal(command) => internal::run(command),
        }
    }
}
