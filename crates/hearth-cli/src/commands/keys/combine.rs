//! `hearth keys combine`.

use std::borrow::Borrow;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use hearth_cluster::{Combination, HistoryFile, ValidatorHistory, combine};

use crate::given::path;
use crate::output;
use crate::progress::work;
use crate::sudo::warn_after_sudo;
use crate::verify_options::VerifyArguments;

/// Options of `hearth keys combine`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Folder with one folder per operator, each with cluster-lock.json and validator_keys.
    #[arg(long, default_value = "./", value_name = "DIR", value_parser = path())]
    cluster_dir: PathBuf,
    /// Folder for the keystores of the full keys.
    #[arg(long, default_value = "./validator_keys", value_name = "DIR", value_parser = path())]
    output_dir: PathBuf,
    /// Slashing protection file (EIP-3076) for the full keys. Default: combined-slashing-protection.json next to the output folder
    ///
    /// An existing file is extended, so it never protects less than before.
    #[arg(long, value_name = "FILE", value_parser = path())]
    output_history: Option<PathBuf>,
    /// Further signing histories (EIP-3076), such as the export of a validator client behind Charon.
    ///
    /// The histories in the operators' folders are always read.
    #[arg(long, num_args = 1.., value_name = "FILE", value_parser = path())]
    slashing_protection: Vec<PathBuf>,
    /// Replace existing keystores in the output folder.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    verify: VerifyArguments,
}

pub(crate) fn run(arguments: impl Borrow<Arguments>) -> anyhow::Result<ExitCode> {
    let arguments: &Arguments = arguments.borrow();
    warn_after_sudo(&arguments.output_dir);
    // The settings of a node describe its network if it is not a public one.
    let nodes = std::fs::read_dir(&arguments.cluster_dir).into_iter().flatten().flatten();
    let described = nodes.map(|node| node.path()).find(|path| path.join("settings.toml").is_file());
    let verify = arguments.verify.for_foreign(described.as_deref().unwrap_or(&arguments.cluster_dir));
    if verify.execution_client.is_none() {
        hearth_signer_process::give_up_network();
    }
    let combination = Combination {
        cluster: arguments.cluster_dir.clone(),
        output: arguments.output_dir.clone(),
        output_history: arguments.output_history.clone(),
        histories: arguments.slashing_protection.clone(),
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
    for (number, (validator, history)) in
        combined.validators.iter().zip(&combined.history.validators).enumerate()
    {
        let digits: String = validator.to_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
        output::line(format!("  keystore-{number}: 0x{digits}"));
        output::line(format!("    {}", history_text(history, combined.history.needed)));
    }
    output::verbatim(import_step(&combined.history.file));
    output::warnings(&combined.warnings);
    output::line(
        "\nA person with these keystores can sign alone. Two signers with one key get it slashed. Before you use them, stop \
         every\nnode of the cluster and wait for two finalized epochs, about 13 minutes.",
    );
    Ok(ExitCode::SUCCESS)
}

fn history_text(history: &ValidatorHistory, needed: usize) -> String {
    let ValidatorHistory { reach, current } = history;
    let attestation = match reach.source.zip(reach.target) {
        Some((source, target)) => format!("source epoch {source}, target epoch {target}"),
        None => "none".to_owned(),
    };
    let block = reach.block.map_or_else(|| "none".to_owned(), |slot| format!("slot {slot}"));
    format!(
        "last attestation: {attestation}, last block: {block}, current histories: {current} ({needed} needed)"
    )
}

fn import_step(file: &HistoryFile) -> String {
    let file = match file {
        HistoryFile::At(file) => file,
        HistoryFile::NoHistory => {
            return "\nNo operator's folder has a usable signing history, so the command wrote no slashing protection file."
                .to_owned();
        }
        HistoryFile::Unwritten => {
            return "\nThe command could not write the slashing protection file. Do not use the keys without it."
                .to_owned();
        }
    };
    format!(
        "\nImport {file} into the validator client before you start it.\n\
         It has the signing history under the full keys. The operators' files name key shares, and protect no full key.\n\
         With Lighthouse:\n\n  \
         lighthouse --network NETWORK account validator slashing-protection import {file}",
        file = output::argument(file)
    )
}
