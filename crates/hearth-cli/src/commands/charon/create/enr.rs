//! `hearth charon create enr` and `hearth cluster enr`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use hearth_cluster::{Identity, create_identity, read_identity};

use crate::data_folder::{cluster_folder, data_folder, new_folder};
use crate::given::path;
use crate::installation::warn_after_sudo;
use crate::output;

/// Options of `hearth charon create enr`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Data folder of the node, created if it does not exist. Default: hearth
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
}

/// Options of `hearth cluster enr`.
#[derive(Args)]
pub(crate) struct ShowArguments {
    /// Data folder of the node. Default: hearth, or that of the app if there is none here
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    /// Also show the public key.
    #[arg(long)]
    verbose: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let folder = new_folder(arguments.data_dir.as_deref());
    warn_after_sudo(&folder);
    let Identity { path, enr, .. } = create_identity(&folder)?;
    output::line(&enr);
    output::stderr_line(format!(
        "\nThis is your node record (ENR). Send it to the operator who plans the cluster. It is not a secret.\n\n\
         The node key is in {}. Keep a copy of that file in a safe place. Without it, your node cannot\n\
         join the cluster. Anyone who has it can send messages in your name.",
        path.display()
    ));
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn show(arguments: &ShowArguments) -> anyhow::Result<ExitCode> {
    let mut folder = data_folder(arguments.data_dir.as_deref());
    // A node key can be there before its cluster.
    if !folder.join("charon-enr-private-key").exists() {
        folder = cluster_folder(folder)?;
    }
    let Identity { path, enr, public_key } = read_identity(&folder)?;
    output::line(enr);
    if arguments.verbose {
        let digits: String = public_key.iter().map(|byte| format!("{byte:02x}")).collect();
        output::line(format!("public key: 0x{digits}\nkey file:   {}", path.display()));
    }
    Ok(ExitCode::SUCCESS)
}
