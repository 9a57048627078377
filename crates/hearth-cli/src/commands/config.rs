//! `hearth config`: lists, reads and changes the settings of a running or stopped node.

mod change;
mod clusters;
mod privacy;
mod probe;
mod show;
pub(super) mod skip;
mod store;
mod text;

use std::process::ExitCode;

use clap::{Args, Subcommand};

use self::store::Store;
use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};

/// Options of `hearth config`.
#[derive(Args)]
#[command(after_help = "Without a command, this lists all settings.

Examples:
  hearth config
  hearth config get beacon-nodes
  hearth config set beacon-nodes http://127.0.0.1:5052
  hearth config unset graffiti")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    which: ClusterArguments,
    #[command(flatten)]
    node: NodeArguments,
}

#[derive(Subcommand)]
enum Command {
    /// List every setting, with its value and where that comes from.
    #[command(
        after_help = "Examples:\n  hearth config list\n  hearth config list --cluster family --json"
    )]
    List(FileArguments),
    /// Print a setting's value, and explain what it does.
    ///
    /// Only the value goes to standard output, with one line for each item of a list.
    #[command(
        after_help = "Examples:\n  hearth config get listen\n  hearth config get peers.2 --json"
    )]
    Get(show::GetArguments),
    /// Change a setting.
    ///
    /// This works whether or not your node is running, and tells you if it needs a restart. It asks
    /// first if the change affects who signs or a safety check. It tries a new beacon node or
    /// execution client, and warns you if that can't be used, but saves it either way.
    ///
    /// For a token, or a URL with a login or an API key, leave out the value to get a hidden
    /// prompt, or use --from-file.
    #[command(after_help = "Examples:
  hearth config set nickname Maya
  hearth config set beacon-nodes http://127.0.0.1:5052 http://192.168.1.20:5052
  hearth config set execution-client --from-file url.txt
  hearth config set peers.2 192.0.2.20:3610
  hearth config set time-servers off")]
    Set(change::SetArguments),
    /// Reset a setting to its default, or remove an invalid one.
    #[command(
        after_help = "Examples:\n  hearth config unset graffiti\n  hearth config unset peers.2"
    )]
    Unset(change::UnsetArguments),
    /// Show or change what the other operators can see about your node.
    ///
    /// Nothing is shared until you allow it, except for your node's condition in clusters whose
    /// invitation said so.
    Privacy(privacy::Arguments),
    /// Put off a setup step, so that hearth status shows the next one.
    #[command(
        after_help = "Examples:\n  hearth config skip phone\n  hearth config skip phone --undo"
    )]
    Skip(skip::Arguments),
}

/// Selects the node's file.
#[derive(Args, Default)]
struct FileArguments {
    /// Use only the node's own settings.toml, and ignore those in clusters/.
    #[arg(long)]
    node_file: bool,
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let Arguments { command, which, node } = arguments;
    let json = node.json;
    let open = |file: &FileArguments| Store::open(node, which, file.node_file);

    match command {
        None => run_node_command(async {
            show::list(open(&FileArguments::default()).await?, json).await
        }),
        Some(Command::List(file)) => {
            run_node_command(async { show::list(open(file).await?, json).await })
        }
        Some(Command::Get(get)) => {
            run_node_command(async { show::get(open(&get.file).await?, get, json).await })
        }
        Some(Command::Set(set)) => {
            set.check()?;
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let outcome =
                runtime.block_on(async { change::set(open(&set.file).await?, set, json).await });
            // Don't wait for a DNS lookup that a probe has given up on.
            runtime.shutdown_background();
            outcome
        }
        Some(Command::Unset(unset)) => {
            run_node_command(async { change::unset(open(&unset.file).await?, unset, json).await })
        }
        Some(Command::Privacy(arguments)) => privacy::run(arguments),
        Some(Command::Skip(arguments)) => skip::run(arguments),
    }
}
