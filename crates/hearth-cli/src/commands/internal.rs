//! Commands for the app, service managers, packaging and Hearth's own child processes. The help doesn't list them.

mod has_keys;
mod peer_ports;
#[cfg(unix)]
mod remote;
mod report_exit;
#[cfg(unix)]
mod run_script;
pub(super) mod signer;
mod stop_reason;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Subcommand;

use crate::{given, help, installation, service};

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Send an alert that the node ended unexpectedly. For service managers.
    ///
    /// Run it after the process has ended. It sends one message for an exit, one more if the node keeps ending,
    /// and none for a requested exit.
    ///
    /// Exit codes with --result unknown: 0 after an unexpected exit, 1 after a requested exit, 2 if the node is
    /// running.
    #[command(hide = true)]
    ReportExit(report_exit::Arguments),
    /// Write a man page for each command. For packaging.
    #[command(hide = true)]
    ManPages {
        /// Folder to write to.
        #[arg(value_name = "DIR", value_parser = given::path())]
        folder: PathBuf,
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
}

pub(super) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::ReportExit(arguments) => report_exit::run(&arguments),
        Command::ManPages { folder } => help::write_man_pages(&super::tree(), &folder),
        Command::StopReason(arguments) => Ok(stop_reason::run(&arguments)),
        Command::HasKeys(arguments) => has_keys::run(&arguments),
        #[cfg(unix)]
        Command::Remote => remote::run(),
        Command::PrepareService => installation::prepare_service(),
        Command::ServiceState => service::print_state(),
        Command::PeerPorts(arguments) => peer_ports::run(&arguments),
        #[cfg(unix)]
        Command::RunScript(arguments) => run_script::run(&arguments),
        Command::Signer(arguments) => signer::run(&arguments),
        Command::KeySplitter(arguments) => signer::split(&arguments),
        #[cfg(target_os = "linux")]
        Command::KeychainEntry { entry } => crate::keychain::print_entry(&entry),
    }
}
