//! Commands for the app, service managers, packaging and Hearth's own child processes. The help
//! doesn't list them.

mod has_keys;
mod peer_ports;
#[cfg(unix)]
mod remote;
mod report_exit;
#[cfg(unix)]
mod run_script;
pub(super) mod signer;
mod stop_reason;
mod xmss_owner;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Subcommand;

use crate::{given, help, installation, service};

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Send an alert that the node exited unexpectedly. For service managers.
    ///
    /// Run this after the process has exited. It sends one notification for a crash, one more if
    /// the node keeps crashing, and none for a requested shutdown.
    ///
    /// Exit codes with --result unknown: 0 after an unexpected exit, 1 after a requested shutdown,
    /// and 2 if the node is running.
    #[command(hide = true)]
    ReportExit(report_exit::Arguments),
    /// Write a man page for each command. For packaging.
    #[command(hide = true)]
    ManPages {
        /// Directory to write to.
        #[arg(value_name = "DIR", value_parser = given::path())]
        folder: PathBuf,
    },
    /// Show why the node won't start automatically. Used by the app.
    #[command(hide = true)]
    StopReason(stop_reason::Arguments),
    /// Show whether a data directory contains a cluster or an operator key. Used by the app.
    #[command(hide = true)]
    HasKeys(has_keys::Arguments),
    /// Connect the app on another computer to the service's node. Used by the app over SSH.
    #[cfg(unix)]
    #[command(hide = true)]
    Remote,
    /// Prepare the node to start before its user signs in.
    ///
    /// While the user is signed in, the key that seals the node's files may be stored in the system
    /// keychain. This moves it back to its file.
    #[command(hide = true)]
    PrepareService,
    /// Show whether the service starts the node at boot. Used by the app.
    #[command(hide = true)]
    ServiceState,
    /// Show the TCP and UDP ports that other nodes connect to. Used to configure Windows Firewall.
    #[command(hide = true)]
    PeerPorts(peer_ports::Arguments),
    /// Run a script as a child process. Used by the always-on daemon on macOS.
    #[cfg(unix)]
    #[command(hide = true)]
    RunScript(run_script::Arguments),
    /// Hold a cluster's key shares. Used by hearth run.
    #[command(hide = true)]
    Signer(signer::Arguments),
    /// Hold full keys while they're being split. Used by hearth run and hearth ssv split.
    #[command(hide = true)]
    KeySplitter(signer::SplitterArguments),
    /// Take one step of hearth keys split-xmss. Used by the app.
    #[command(hide = true)]
    XmssOwner,
    /// Print a keychain entry. Used by hearth signer.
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
        Command::XmssOwner => xmss_owner::run(),
        #[cfg(target_os = "linux")]
        Command::KeychainEntry { entry } => crate::keychain::print_entry(&entry),
    }
}
