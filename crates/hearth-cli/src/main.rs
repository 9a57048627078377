//! The `hearth` command.

mod askpass;
mod backup;
mod ceremony_options;
mod ceremony_progress;
mod charon;
mod charon_options;
mod cluster;
mod combine;
mod create;
mod data_folder;
mod demo;
mod dkg;
mod edit;
mod exit_by_file;
mod given;
mod has_keys;
mod help;
mod installation;
mod keychain;
mod line_queue;
mod logging;
mod monitoring;
mod node_commands;
mod output;
mod peer_ports;
mod plan_text;
mod process;
mod progress;
mod relay;
mod relay_options;
#[cfg(unix)]
mod remote;
mod report_exit;
mod run;
mod run_again;
#[cfg(unix)]
mod run_script;
mod secret;
mod service;
mod signals;
mod signer;
mod ssv;
mod stop_reason;
mod testnet;
mod verify_options;
mod wallet;

use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

#[cfg(test)]
hearth_testkit::temporary_home!();

/// Run Ethereum validators together with other operators. No operator has a full key.
///
/// To try it without keys, money or an Ethereum node: hearth demo
#[derive(Parser)]
#[command(name = "hearth", version = env!("HEARTH_VERSION_TEXT"), max_term_width = 110)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Run the node of one operator until Ctrl-C or SIGTERM stops it.
    Run(run::Arguments),
    /// Show whether the node signs, which operators are online, and the next duty.
    ///
    /// Exit codes: 0 if the node signs, 3 if it does not sign, 1 if it does not answer.
    Status(node_commands::StatusArguments),
    /// Show or change your name, the beacon nodes and other settings of the running node.
    ///
    /// For example: hearth config set nickname Maya --beacon-node http://127.0.0.1:5052
    Settings(node_commands::SettingsArguments),
    /// Leave a step of the setup for later, so that hearth status shows the next one.
    Skip(node_commands::SkipArguments),
    /// Choose who runs your validator, and see the cost and the trust that this needs.
    ///
    /// For example: hearth cluster plan me friend professional professional
    ///
    /// With only the seats, the command needs no node and changes nothing. Friends and operators with Charon form a
    /// cluster, which hearth cluster create begins. With a professional, all seats form a committee in SSV Network. To begin
    /// that, add --network and --withdrawal-address, and then follow hearth cluster committee.
    Plan(node_commands::PlanArguments),
    /// Show the checklist of a validator with professionals, and the next command.
    ///
    /// The owner begins with hearth cluster plan, and a friend with hearth cluster join. The node keeps the progress and reads the chain,
    /// so you can stop at any step and return days later.
    Committee(node_commands::CommitteeArguments),
    /// Plan a cluster, and print an invitation for each other operator.
    ///
    /// The command follows the operators until all have compared the words and made the keys. The node does the
    /// work, so you can interrupt the command and run it again. Start the node first: hearth run --wait-for-cluster
    Invite(node_commands::InviteArguments),
    /// Join a cluster by its invitation, or take part in a change of yours.
    ///
    /// The command shows the plan first. It then follows the operators until all have compared the words and made
    /// the keys. Start the node first: hearth run --wait-for-cluster
    ///
    /// If the plan has professionals of SSV Network, hearth cluster committee continues after you have joined.
    Join(node_commands::JoinArguments),
    /// List the validators with their balance, earnings and success rate.
    ///
    /// With --json, the command also prints the earnings of each day.
    Validators(node_commands::ValidatorsArguments),
    /// Print completions for a shell. The packages for Linux install them.
    ///
    /// For the current shell: source <(hearth completions bash)
    Completions {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// List the latest duties, with the reasons for missed ones.
    Duties(node_commands::DutiesArguments),
    /// Show which clients, providers and connections the operators share, and the effect if one fails.
    Diversity(node_commands::DiversityArguments),
    /// Test what happens if an operator or a client fails.
    #[command(subcommand)]
    Drill(node_commands::DrillCommand),
    /// Compare the votes of your validators with those of the network, and with an earlier time.
    ///
    /// The command also shows the share of the possible rewards, and how much the other operators saved while
    /// this node was offline.
    Performance(node_commands::PerformanceArguments),
    /// Watch validators that are not in a cluster yet, and compare their votes with those of the network.
    ///
    /// Start this a month before you move a validator to a cluster. `hearth validator performance` then shows what has
    /// changed. The node needs neither keys nor a cluster: hearth run --wait-for-cluster --beacon-node URL
    Watch(node_commands::WatchArguments),
    /// List current and recent alerts, show what to do about one, or snooze it.
    Alerts(node_commands::AlertsArguments),
    /// Print alerting rules for Prometheus, or a dashboard for Grafana.
    #[command(subcommand)]
    Metrics(monitoring::Command),
    /// Show the latest lines of the node's log.
    ///
    /// If the node is not running, the command shows the log file that the app keeps in the data folder.
    Logs(node_commands::LogsArguments),
    /// Write a report for people who help you, without secrets and addresses.
    ///
    /// It is a zip file with versions, settings, status, checks, alerts and log. It is never sent. The command
    /// also works if the node is not running.
    Diagnostics(node_commands::DiagnosticsArguments),
    /// Manage notification channels: webhook, ntfy, Telegram and email.
    Channels(node_commands::ChannelsArguments),
    /// Check the clock, beacon nodes, reachability, disk, sleep and power.
    ///
    /// Exit codes: 0 if the node can do its work, 3 if it cannot, 1 if it does not answer.
    Checks(node_commands::ChecksArguments),
    /// Show how the other operators reach this node while a cluster is being formed, or choose another way.
    ///
    /// Exit codes: 0 if a way works or is still being checked, 1 if none works.
    Reach(node_commands::ReachArguments),
    /// Find beacon nodes on this computer, or test the given addresses.
    ///
    /// This changes no settings. To use a beacon node: hearth config set beacon-nodes URL
    Beacons(node_commands::BeaconsArguments),
    /// Let Hearth choose, install and update an execution client and a beacon node, or show their state.
    ///
    /// Start the node before you install: hearth run --wait-for-cluster. If you have clients already, you need none
    /// of this.
    Clients(node_commands::ClientsArguments),
    /// Show, export or import the signing history, which protects the validators from slashing.
    #[command(subcommand)]
    Slashing(node_commands::SlashingCommand),
    /// Show the state of the deposit, or make it in two steps.
    ///
    /// The first deposit is small, because it fixes the withdrawal address forever. The rest follows once the
    /// chain has the right address.
    Deposit(node_commands::DepositArguments),
    /// Show the stake of a validator, add to it, withdraw from it, or get it back.
    ///
    /// Hearth checks and explains each transaction, your wallet signs it, and the node follows it until the beacon chain
    /// shows its effect. Hearth never has the key of a wallet.
    Stake(node_commands::StakeArguments),
    /// Show your money in a stake that friends share through a Safe, and take its next step.
    ///
    /// A threshold of the members' wallets can take all the money, including yours. Share a stake only with
    /// people to whom you would lend it. Its plan is a part of the invitation: hearth cluster create --member
    ///
    /// After the key ceremony, each member signs a trial, one creates the Safe, and each pays. From then on, one member
    /// proposes, enough others sign, and one executes: two deposits, and payouts whenever you like. To end it, run
    /// hearth validator exit, and pay out again.
    ///
    /// Add --browser to use the wallet of your browser. Hearth never has the key of a wallet.
    Safe(node_commands::SafeArguments),
    /// Exit validators permanently, or show the state of their exits.
    ///
    /// The balance goes to the withdrawal address. Every operator decides alone. Once enough operators have
    /// signed, the exit cannot be stopped.
    ///
    /// Keep the node running until the validator has left, because it still has duties. That takes at least
    /// half an hour, and weeks if many validators exit.
    Exit(node_commands::ExitArguments),
    /// Exit validators with files that the operators exchange, if their nodes cannot do it.
    ///
    /// Use this if a change of the cluster is stuck. Old key shares that have stopped can sign too, until they are
    /// destroyed. The nodes need not run or reach each other.
    #[command(subcommand)]
    ExitByFile(exit_by_file::Command),
    /// Show the fee recipient, or propose a new one.
    ///
    /// It changes once enough operators propose the same address.
    FeeRecipient(node_commands::FeeRecipientArguments),
    /// Show where your key shares are, or change who holds the key: replace, remove or add an operator.
    ///
    /// The cluster continues until all operators have their new key shares.
    Keys(node_commands::KeysArguments),
    /// Show or change which facts about this node the other operators see.
    ///
    /// Nothing is told until you allow it, except for the condition of the node in clusters whose invitation
    /// announced it.
    Tell(node_commands::TellArguments),
    /// Show, propose, sign or leave the charter: targets that the operators of a cluster set themselves.
    Charter(node_commands::CharterArguments),
    /// Show whether the cluster and its operators met their targets in a month, or verify such a report.
    ///
    /// The operators observe each other, so a faulty or dishonest one cannot change the result.
    Report(node_commands::ReportArguments),
    /// Resume signing after a slashing, or after another program signed for a validator.
    ///
    /// First find the program that signed, and stop it permanently.
    ///
    /// While the chain does not finalize, a node may also wait for the other operators to confirm its earlier
    /// attestations. Charon cannot do that. This command ends that wait. Use it only if this node has always run with
    /// the same signing history, and no other program has used its key shares.
    ///
    /// Never end that wait for a split key before the cluster has attested for it. The validator could be slashed for
    /// a vote of its old client, even with an imported history. The wait ends when the chain justifies again.
    ///
    /// An operator of SSV Network decides for one owner at a time. End the wait only if that owner confirms that the
    /// validators have never attested with a later source than the chain has, in any program or on another branch.
    Resume(node_commands::ResumeArguments),
    /// Look for a release of Hearth, and install it at a good time.
    ///
    /// The command shows the changes, and whether the versions of the other operators work together with the
    /// release. The node restarts between duties. If duties then fail in two epochs, the old version returns.
    Update(node_commands::UpdateArguments),
    /// Announce an absence of this operator, or end it.
    ///
    /// The nodes of the other operators agree if they can sign alone, and no other operator is absent then. They
    /// raise no alert while it lasts.
    Away(node_commands::AwayArguments),
    /// Restart the node after the duty in progress, or at a good time.
    ///
    /// With --when-safe, operators restart one after the other, and the command ends after the restart. If the node
    /// then waits for a beacon node, so does the command, for up to ten minutes.
    ///
    /// Exit codes: 0 if the node is running again, 3 if it still waits for a beacon node, 1 if it has not restarted.
    Restart(node_commands::RestartArguments),
    /// Stop the running node after the duty in progress.
    ///
    /// The command shows the effect on the cluster first, and asks for confirmation.
    Stop(node_commands::StopArguments),
    /// Send an alert that the node ended unexpectedly. For service managers.
    ///
    /// Run it after the process has ended. It sends one message for an exit, one more if the node keeps ending,
    /// and none for a requested exit.
    ///
    /// Exit codes with --result unknown: 0 after an unexpected exit, 1 after a requested exit, 2 if the node is
    /// running.
    ReportExit(report_exit::Arguments),
    /// Write a man page for each command. For packaging.
    #[command(hide = true)]
    ManPages {
        /// Folder to write to.
        #[arg(value_name = "DIR", value_parser = given::path())]
        folder: std::path::PathBuf,
    },
    /// Show why only the owner may start the node. For the app.
    #[command(hide = true)]
    StopReason(stop_reason::Arguments),
    /// Show whether a data folder has a cluster or an operator key. For the app.
    #[command(hide = true)]
    HasKeys(has_keys::Arguments),
    /// Connect the app of another computer to the node of the service. For the app, through ssh.
    #[cfg(unix)]
    #[command(hide = true)]
    Remote,
    /// Prepare a start of the node before its user signs in.
    ///
    /// While the user is signed in, the keychain of the system can keep the key of the sealed files. This moves
    /// the key back to its file.
    #[command(hide = true)]
    PrepareService,
    /// Show whether the service starts the node with the computer. For the app.
    #[command(hide = true)]
    ServiceState,
    /// Show the TCP ports and the UDP ports that other nodes connect to. For the firewall of Windows.
    #[command(hide = true)]
    PeerPorts(peer_ports::Arguments),
    /// Run a script as a child of this program. For the always-on daemon of macOS.
    #[cfg(unix)]
    #[command(hide = true)]
    RunScript(run_script::Arguments),
    /// Hold the key shares of a cluster. For hearth run.
    #[command(hide = true)]
    Signer(signer::Arguments),
    /// Hold whole keys while they are split. For hearth run and hearth ssv split.
    #[command(hide = true)]
    KeySplitter(signer::SplitterArguments),
    /// Print an entry of the keychain. For hearth signer.
    #[cfg(target_os = "linux")]
    #[command(hide = true)]
    KeychainEntry {
        /// Name of the entry.
        entry: String,
    },
    /// Create a node key, a cluster definition or a cluster.
    #[command(subcommand)]
    Create(create::Command),
    /// Create the validator keys of a cluster together with the other operators (key ceremony).
    ///
    /// All operators start it at about the same time, with the same definition. If a computer restarts and all
    /// operators run Hearth, run the same command again while the others wait.
    Dkg(dkg::Arguments),
    /// Change a cluster together with the other operators: new key shares, other operators, or more validators.
    ///
    /// All operators stop their nodes and start the same change at about the same time. The result is a new
    /// folder next to the old one.
    #[command(subcommand)]
    Edit(edit::Command),
    /// Run a relay, which connects operators who have no public address.
    ///
    /// It forwards encrypted traffic. It cannot read it, but it sees which nodes communicate. It needs no key
    /// share and no Ethereum node.
    ///
    /// Run it on a computer with a public address, and give the printed address to all operators.
    Relay(relay::Arguments),
    /// Show the node record (ENR) of this node.
    Enr(create::ShowArguments),
    /// Show or verify a cluster definition or a cluster lock.
    #[command(subcommand)]
    Cluster(cluster::Command),
    /// Create, test or restore an encrypted backup of a node.
    #[command(subcommand)]
    Backup(backup::Command),
    /// Restore the full validator keys and their signing history from the folders of enough operators.
    Combine(combine::Arguments),
    /// Use operators of SSV Network for your validators, or be one.
    #[command(subcommand)]
    Ssv(ssv::Command),
    /// Import a node from another program.
    #[command(subcommand)]
    Import(charon::ImportCommand),
    /// Export a node for another program.
    #[command(subcommand)]
    Export(charon::ExportCommand),
    /// Run a demo: real nodes on a simulated chain, which you can stop and start.
    Demo(demo::Arguments),
}

fn main() -> ExitCode {
    hearth_text::embed!("../../../ui/messages");
    let variable = |name: &str| std::env::var_os(name);
    if let Some(folder) = variable(hearth_remote::askpass::FOLDER_VARIABLE) {
        return askpass::run(folder.as_ref());
    }
    let program = help::in_groups(Cli::command());
    let arguments = match charon_options::translate(&program, std::env::args_os(), variable) {
        Ok(translated) => {
            translated.notices.iter().for_each(output::stderr_line);
            translated.arguments
        }
        Err(error) => {
            output::error(&error);
            return ExitCode::from(2);
        }
    };
    let cli = Cli::from_arg_matches(&program.get_matches_from(arguments)).unwrap_or_else(|error| error.exit());
    // Each signer would keep the memory that described the commands. Once it is locked, it cannot be returned.
    hearth_node::trim_heap();
    process::harden();
    let outcome = match cli.command {
        Command::Run(arguments) => run::run(&arguments),
        Command::Status(arguments) => node_commands::status(&arguments),
        Command::Settings(arguments) => node_commands::settings(&arguments),
        Command::Skip(arguments) => node_commands::skip(&arguments),
        Command::Plan(arguments) => node_commands::plan(&arguments),
        Command::Committee(arguments) => node_commands::committee(&arguments),
        Command::Invite(arguments) => node_commands::invite(&arguments),
        Command::Join(arguments) => node_commands::join(&arguments),
        Command::Validators(arguments) => node_commands::validators(&arguments),
        Command::Completions { shell } => Ok(help::completions(shell, Cli::command())),
        Command::ManPages { folder } => help::write_man_pages(Cli::command(), &folder),
        Command::Duties(arguments) => node_commands::duties(&arguments),
        Command::Diversity(arguments) => node_commands::diversity(&arguments),
        Command::Drill(command) => node_commands::drill(&command),
        Command::Performance(arguments) => node_commands::performance(&arguments),
        Command::Watch(arguments) => node_commands::watch(&arguments),
        Command::Alerts(arguments) => node_commands::alerts(&arguments),
        Command::Metrics(command) => Ok(monitoring::run(command)),
        Command::Logs(arguments) => node_commands::logs(&arguments),
        Command::Diagnostics(arguments) => node_commands::diagnostics(&arguments),
        Command::Channels(arguments) => node_commands::channels(&arguments),
        Command::Checks(arguments) => node_commands::checks(&arguments),
        Command::Reach(arguments) => node_commands::reach(&arguments),
        Command::Beacons(arguments) => node_commands::beacons(&arguments),
        Command::Clients(arguments) => node_commands::clients(&arguments),
        Command::Slashing(command) => node_commands::slashing(&command),
        Command::Deposit(arguments) => node_commands::deposit(&arguments),
        Command::Stake(arguments) => node_commands::stake(&arguments),
        Command::Safe(arguments) => node_commands::safe(&arguments),
        Command::Exit(arguments) => node_commands::exit(&arguments),
        Command::FeeRecipient(arguments) => node_commands::fee_recipient(&arguments),
        Command::Keys(arguments) => node_commands::keys(&arguments),
        Command::Tell(arguments) => node_commands::tell(&arguments),
        Command::Charter(arguments) => node_commands::charter(&arguments),
        Command::Report(arguments) => node_commands::report(&arguments),
        Command::Resume(arguments) => node_commands::resume(&arguments),
        Command::Update(arguments) => node_commands::update(&arguments),
        Command::Away(arguments) => node_commands::away(&arguments),
        Command::Restart(arguments) => node_commands::restart(&arguments),
        Command::Stop(arguments) => node_commands::stop(&arguments),
        Command::ReportExit(arguments) => report_exit::run(&arguments),
        Command::StopReason(arguments) => Ok(stop_reason::run(&arguments)),
        Command::HasKeys(arguments) => has_keys::run(&arguments),
        #[cfg(unix)]
        Command::Remote => remote::run(),
        Command::ServiceState => service::print_state(),
        Command::PeerPorts(arguments) => peer_ports::run(&arguments),
        #[cfg(unix)]
        Command::RunScript(arguments) => run_script::run(&arguments),
        Command::PrepareService => installation::prepare_service(),
        Command::Signer(arguments) => signer::run(&arguments),
        Command::KeySplitter(arguments) => signer::split(&arguments),
        #[cfg(target_os = "linux")]
        Command::KeychainEntry { entry } => keychain::print_entry(&entry),
        Command::Create(command) => create::run(command),
        Command::Dkg(arguments) => dkg::run(&arguments),
        Command::Edit(command) => edit::run(command),
        Command::Relay(arguments) => relay::run(arguments),
        Command::Enr(arguments) => create::show_enr(&arguments),
        Command::Cluster(command) => cluster::run(command),
        Command::ExitByFile(command) => exit_by_file::run(command),
        Command::Backup(command) => backup::run(command),
        Command::Combine(arguments) => combine::run(arguments),
        Command::Ssv(command) => ssv::run(command),
        Command::Import(command) => charon::import(command),
        Command::Export(command) => charon::export(command),
        Command::Demo(arguments) => demo::run(arguments),
    };
    output::finish();
    logging::finish();
    output::exit_code(outcome.unwrap_or_else(|error| {
        output::error(&error);
        ExitCode::FAILURE
    }))
}
