//! `hearth keys combine`: rebuilds full validator keys from the operators' key shares.
//!
//! It also writes a slashing protection file for the full keys.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use clap::Args;
use hearth_api::slashing::RecordReach;
use hearth_cluster::{Combination, OperatorBackup, combine};
use hearth_home::clock;

use crate::commands::charon::transfer::confirm;
use crate::given::path;
use crate::progress::work;
use crate::sudo::warn_after_sudo;
use crate::verify_options::VerifyArguments;
use crate::{new_passphrase, output, secret};

/// Options of `hearth keys combine`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// The operators' encrypted backups.
    #[arg(long = "backup", num_args = 1.., value_name = "FILE", value_parser = path())]
    backups: Vec<PathBuf>,
    /// Read the backups' passphrases from text files instead of prompting for them. Give one for
    /// each backup, in the same order.
    #[arg(long = "passphrase-file", num_args = 1.., value_name = "FILE", value_parser = path())]
    passphrase_files: Vec<PathBuf>,
    /// Directory with one subdirectory per operator in Charon's layout, each containing
    /// cluster-lock.json and validator_keys. Default without --backup: the current directory
    #[arg(long, value_name = "DIR", value_parser = path())]
    cluster_dir: Option<PathBuf>,
    /// Directory to write the combined keystores to, which must be empty or not exist yet.
    #[arg(long, default_value = "./validator_keys", value_name = "DIR", value_parser = path())]
    output_dir: PathBuf,
    /// Read the new password for the keystores from a text file instead of prompting for it.
    #[arg(long, value_name = "FILE", value_parser = path())]
    password_file: Option<PathBuf>,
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
    /// Don't ask whether every operator has stopped permanently.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    verify: VerifyArguments,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    warn_after_sudo(&arguments.output_dir);

    let cluster = match &arguments.cluster_dir {
        None if arguments.backups.is_empty() => Some(PathBuf::from("./")),
        given => given.clone(),
    };

    // If the cluster is on a custom network, an operator's settings file describes that network.
    let nodes = cluster.iter().flat_map(std::fs::read_dir).flatten().flatten();
    let described = nodes.map(|node| node.path()).find(|path| path.join("settings.toml").is_file());
    let verify = arguments.verify.for_foreign(&described.or(cluster.clone()).unwrap_or_default());

    // This process is about to hold full keys, so it gives up its network access unless it needs an
    // execution client to verify the files.
    if verify.execution_client.is_none() {
        hearth_signer_process::give_up_network();
    }

    let combination = Combination {
        cluster,
        output: arguments.output_dir.clone(),
        output_history: arguments.output_history.clone(),
        histories: arguments.slashing_protection.clone(),
        verify,
    };
    combination.check()?;
    if !arguments.yes {
        confirm(&format!(
            "Only continue if every operator has stopped their node permanently, and this computer's clock is \
             right: it shows {}. The slashing protection file covers what the cluster has signed until now. \
             If it signs again, the validators can be slashed.",
            clock::zoned(clock::now()).strftime("%-d %B %Y, %H:%M %Z")
        ))?;
    }

    let backups = read_passphrases(arguments)?;
    let password_file = arguments.password_file.as_deref();
    let password = new_passphrase::choose(
        "password for the full keys",
        password_file.is_some(),
        |question| secret::passphrase(password_file, question, "--password-file"),
    )?;
    let combined = work("Combining shares and encrypting keys", |progress| {
        combine(&combination, &backups, &password, progress)
    })??;

    output::line(format!(
        "Combined the key shares of {} into {} in {}.\n",
        output::counted(combined.operators, "operator"),
        output::counted(combined.validators.len(), "full key"),
        combination.output.display()
    ));
    for (number, (validator, reach)) in combined.validators.iter().enumerate() {
        output::line(format!("  keystore-{number}: 0x{}", hex::encode(validator.to_bytes())));
        output::line(format!("    {}", describe_reach(*reach)));
    }

    output::verbatim(format!(
        "\nImport {file} into the validator client before you start it.\nWith Lighthouse:\n\n  \
         lighthouse --network NETWORK account validator slashing-protection import {file}",
        file = output::argument(&combined.history)
    ));
    output::warnings(&combined.warnings);
    output::line(
        "\nThe keystores only open with your password, which wasn't saved. Signing with the same key in two \
         places gets a validator slashed. Before you use them, check in a block explorer that the validators \
         have been silent for two finalized epochs.",
    );
    Ok(ExitCode::SUCCESS)
}

/// Gets the passphrase of each backup, from its file or from the user.
fn read_passphrases(arguments: &Arguments) -> anyhow::Result<Vec<OperatorBackup>> {
    let Arguments { backups, passphrase_files, .. } = arguments;
    ensure!(
        passphrase_files.is_empty() || passphrase_files.len() == backups.len(),
        "--passphrase-file needs one file for each --backup, in the same order"
    );

    let mut read = Vec::new();
    for (position, file) in backups.iter().enumerate() {
        file.metadata().with_context(|| format!("cannot read {}", file.display()))?;
        let passphrase_file = passphrase_files.get(position).map(PathBuf::as_path);
        let question = format!("Passphrase of {}", file.display());
        let passphrase = secret::passphrase(passphrase_file, &question, "--passphrase-file")?;
        read.push(OperatorBackup { file: file.clone(), passphrase });
    }
    Ok(read)
}

/// Says how far the slashing protection file forbids a validator to sign.
fn describe_reach(reach: RecordReach) -> String {
    let attestations = match reach.source.zip(reach.target) {
        Some((source, target)) => format!("up to epoch {target} (source epoch {source})"),
        None => "none".to_owned(),
    };
    let blocks = reach.block.map_or_else(|| "none".to_owned(), |slot| format!("up to slot {slot}"));
    format!("forbidden attestations: {attestations}, forbidden blocks: {blocks}")
}
