//! `hearth keys combine`: rebuilds full validator keys from the operators' key shares.
//!
//! It also merges the operators' signing histories into a slashing protection file for the full
//! keys.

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
    /// Directory with one subdirectory per operator, each containing cluster-lock.json and
    /// validator_keys.
    #[arg(long, default_value = "./", value_name = "DIR", value_parser = path())]
    cluster_dir: PathBuf,
    /// Directory to write the combined keystores to.
    #[arg(long, default_value = "./validator_keys", value_name = "DIR", value_parser = path())]
    output_dir: PathBuf,
    /// Slashing protection file (EIP-3076) for the full keys. Default:
    /// combined-slashing-protection.json next to the output directory
    ///
    /// An existing file is merged with the new data, so it never loses protection.
    #[arg(long, value_name = "FILE", value_parser = path())]
    output_history: Option<PathBuf>,
    /// Additional signing histories (EIP-3076), such as an export from a validator client that ran
    /// with Charon.
    ///
    /// The histories in the operators' directories are always included.
    #[arg(long, num_args = 1.., value_name = "FILE", value_parser = path())]
    slashing_protection: Vec<PathBuf>,
    /// Overwrite existing keystores in the output directory.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    verify: VerifyArguments,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    warn_after_sudo(&arguments.output_dir);

    // If the cluster is on a custom network, an operator's settings file describes that network.
    let nodes = std::fs::read_dir(&arguments.cluster_dir).into_iter().flatten().flatten();
    let described = nodes.map(|node| node.path()).find(|path| path.join("settings.toml").is_file());
    let verify =
        arguments.verify.for_foreign(described.as_deref().unwrap_or(&arguments.cluster_dir));

    // This process is about to hold full keys, so it gives up its network access unless it needs an
    // execution client to verify the files.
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
    let combined =
        work("Combining shares and encrypting keys", |progress| combine(&combination, progress))??;

    output::line(format!(
        "Combined the key shares of {} into {} in {}.\n",
        output::counted(combined.folders.len(), "operator"),
        output::counted(combined.validators.len(), "full key"),
        combination.output.display()
    ));
    for (number, (validator, history)) in
        combined.validators.iter().zip(&combined.history.validators).enumerate()
    {
        let digits = hex::encode(validator.to_bytes());
        output::line(format!("  keystore-{number}: 0x{digits}"));
        output::line(format!("    {}", history_text(history, combined.history.needed)));
    }

    output::verbatim(import_step(&combined.history.file));
    output::warnings(&combined.warnings);
    output::line(
        "\nAnyone with these keystores can sign alone, and signing with the same key in two places gets a \
         validator slashed. Before you use them, stop every node in the cluster and wait for two finalized \
         epochs (about 13 minutes).",
    );
    Ok(ExitCode::SUCCESS)
}

/// Says how far a validator's merged signing history goes, and how many operators have a current
/// one.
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

/// Tells the user to import the slashing protection file, or says why there isn't one.
fn import_step(file: &HistoryFile) -> String {
    let file = match file {
        HistoryFile::At(file) => file,
        HistoryFile::NoHistory => {
            return "\nNone of the operators' directories has a usable signing history, so no slashing protection file was written."
                .to_owned();
        }
        HistoryFile::Unwritten => {
            return "\nCouldn't write the slashing protection file. Do not use the keys without it.".to_owned();
        }
    };
    format!(
        "\nImport {file} into the validator client before you start it.\n\
         It lists the signing history by full key. The operators' own files list key shares, so they don't \
         protect the full keys.\nWith Lighthouse:\n\n  \
         lighthouse --network NETWORK account validator slashing-protection import {file}",
        file = output::argument(file)
    )
}
