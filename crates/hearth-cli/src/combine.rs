//! `hearth combine`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use hearth_cluster::{Combination, combine};

use crate::given::path;
use crate::installation::warn_after_sudo;
use crate::output;
use crate::progress::work;
use crate::verify_options::VerifyArguments;

/// Options of `hearth combine`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Folder with one folder per operator, each with cluster-lock.json and validator_keys.
    #[arg(long, default_value = "./", value_name = "DIR", value_parser = path())]
    cluster_dir: PathBuf,
    /// Folder for the keystores of the full keys.
    #[arg(long, default_value = "./validator_keys", value_name = "DIR", value_parser = path())]
    output_dir: PathBuf,
    /// Replace existing keystores in the output folder.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    verify: VerifyArguments,
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    warn_after_sudo(&arguments.output_dir);
    // The settings of a node describe its network if it is not a public one.
    let nodes = std::fs::read_dir(&arguments.cluster_dir).into_iter().flatten().flatten();
    let described = nodes.map(|node| node.path()).find(|path| path.join("settings.toml").is_file());
    let verify = arguments.verify.for_foreign(described.as_deref().unwrap_or(&arguments.cluster_dir));
    if verify.execution_client.is_none() {
        hearth_signer_process::give_up_network();
    }
    let combination = Combination {
        cluster: arguments.cluster_dir,
        output: arguments.output_dir,
        force: arguments.force,
        verify,
    };
    let combined = work("Opening shares, encrypting keys", |progress| combine(&combination, progress))??;
    output::line(format!(
        "Combined the key shares of {}: {} in {}.\n",
        output::counted(combined.folders.len(), "operator"),
        output::counted(combined.validators.len(), "full key"),
        combination.output.display()
    ));
    for (number, validator) in combined.validators.iter().enumerate() {
        let digits: String = validator.to_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
        output::line(format!("  keystore-{number}: 0x{digits}"));
    }
    output::warnings(&combined.warnings);
    output::line(
        "\nA person with these keystores can sign alone. Two signers with one key get it slashed. Before you use them, stop \
         every\nnode of the cluster and wait for two finalized epochs, about 13 minutes.",
    );
    Ok(ExitCode::SUCCESS)
}
