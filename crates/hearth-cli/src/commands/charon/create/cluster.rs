//! `hearth charon create cluster`: creates a whole cluster on this computer, without a key
//! ceremony.
//!
//! The command generates new validator keys or reads existing ones, splits them into key shares,
//! and writes a directory for each operator. It handles full keys, so it gives up its network
//! access first where it can.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{bail, ensure};
use clap::Args;
use hearth_api::forks::GLOAS_EPOCHS;
use hearth_cluster::removal::release_offline;
use hearth_cluster::{
    Blueprint, Created, Creation, DkgAlgorithm, KeyOrder, Keys, OldHistory, VerifyOptions,
    create_cluster, history_near, read_chosen_keys, read_definition, read_keys,
};
use hearth_home::clock;
use hearth_signer_process::give_up_network;
use hearth_slashing_data::SlashingDataError;
use hearth_text::text;
use hearth_types::{Network, UnixMillis, ValidatorPubkey};

use super::cluster_options::ClusterOptionArguments;
use super::copies::CopyCheck;
use crate::commands::cluster::moved_keys::Choice;
use crate::data_folder::default_for_existing_node;
use crate::given::path;
use crate::output;
use crate::progress::work;
use crate::sudo::warn_after_sudo;
use crate::verify_options::ExecutionClientArgument;

/// Default number of operators.
const DEFAULT_OPERATORS: u8 = 4;

/// Options of `hearth charon create cluster`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Where to create the operators' directories (node0, node1, …).
    #[arg(long, default_value = "./", value_name = "DIR", value_parser = path())]
    cluster_dir: PathBuf,
    /// Number of operators, at least 3. Default: 4
    #[arg(long, value_parser = clap::value_parser!(u8).range(3..=254))]
    nodes: Option<u8>,
    /// Number of validators. Default: 1, or the number of keys being split
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=65_536))]
    num_validators: Option<u32>,
    #[command(flatten)]
    options: ClusterOptionArguments,
    /// Create the cluster from this cluster definition, given as a file or an HTTP(S) URL.
    ///
    /// The new nodes replace the operators listed in it.
    #[arg(long, value_name = "FILE|URL", conflicts_with_all = ["nodes", "num_validators"])]
    definition_file: Option<String>,
    #[command(flatten)]
    execution: ExecutionClientArgument,
    /// Split the keys of existing validators instead of creating new ones.
    ///
    /// Remove the keys from their old validator client first, and split a copy of them.
    /// Signing with the same key in two places gets a validator slashed. With an execution client,
    /// the command searches SSV Network for copied key shares. Otherwise each node has to do that
    /// before it starts the cluster.
    #[arg(long, requires = "split_keys_dir", conflicts_with = "num_validators")]
    split_existing_keys: bool,
    /// Directory with the existing validators' keystores (keystore-*.json) and passwords
    /// (keystore-*.txt).
    #[arg(long, value_name = "DIR", requires = "split_existing_keys", value_parser = path())]
    split_keys_dir: Option<PathBuf>,
    /// Comma-separated public keys of the validators to split. Default: all validators in the
    /// directory
    ///
    /// List them in the same order as the addresses.
    #[arg(long, value_name = "KEYS", requires = "split_existing_keys")]
    split_validators: Vec<String>,
    /// The stopped validator client's signing history, which is passed on to each operator.
    /// Default: the one next to the keystores
    ///
    /// This can be a slashing protection file (EIP-3076), a directory of such files, or a
    /// Lighthouse, Nimbus or Teku database. You can specify more than one.
    #[arg(long, num_args = 1.., value_name = "PATH", requires = "split_existing_keys", value_parser = path())]
    slashing_protection: Vec<PathBuf>,
    /// Write weakly protected keystores, which is much faster. For testnets only.
    #[arg(long)]
    insecure_keys: bool,
}

pub(crate) fn run(arguments: Arguments) -> anyhow::Result<ExitCode> {
    warn_after_sudo(&arguments.cluster_dir);
    let splits = arguments.split_existing_keys;
    let keys_dir = arguments.split_keys_dir.clone();
    let execution_client = arguments.execution.url();
    let history = arguments.slashing_protection.clone();

    let choice = Choice::read(&arguments.split_validators, |_| {
        bail!(
            "this command can't look up an index, because it doesn't use a beacon node. Specify the \
             validators by public key"
        )
    })?;
    let (mut creation, validators, order) = creation(arguments)?;
    if splits {
        refuse_before_gloas(&creation.network()?, clock::now())?;
    }
    // Once keys have been released for the split, they can't be put back into their old client.
    creation.check()?;

    // Before existing keys are split, check that SSV Network has no copied key shares of them. That
    // needs the network, so the chain is read now and the keys are compared later.
    let copies = splits
        .then(|| CopyCheck::read(&creation.blueprint, execution_client.as_deref()))
        .transpose()?;

    // Keep the network only if an execution client has to check the definition's signatures.
    if !matches!(&creation.blueprint, Blueprint::Definition { verify, .. } if verify.execution_client.is_some())
    {
        give_up_network();
    }

    let keys = match keys_dir.zip(copies) {
        Some((folder, copies)) => {
            let opened = work("Opening the existing keys", |progress| {
                match choice.validators.as_slice() {
                    [] => read_keys(&folder, order, progress),
                    chosen => read_chosen_keys(None, &folder, chosen, progress),
                }
            })??;
            output::warnings(
                &opened
                    .left_out
                    .iter()
                    .map(|file| format!("not split: {file}"))
                    .collect::<Vec<_>>(),
            );
            output::warnings(&opened.warnings);

            creation.is_unchecked_split = copies.check(&opened.validators())?;
            let reason = "These validators may belong to a staking pool such as Rocket Pool.";
            output::warnings(&[text!("split.pool.risks", reason)]);
            output::stderr_line(hearth_cluster::removal_warning(&folder, &opened.validators()));
            creation.history =
                old_history(&history, &folder, &opened.validators(), &creation.network()?)?;

            let data_dir = default_for_existing_node();
            let home = std::env::home_dir();
            release_offline(&data_dir, &opened.validators(), &folder, home.as_deref())?;
            Keys::Split(opened.keys)
        }
        None => Keys::Fresh(validators),
    };

    let created =
        work("Encrypting the key shares", |progress| create_cluster(&creation, keys, progress))??;
    print_result(&created, splits);
    Ok(ExitCode::SUCCESS)
}

/// Refuses a split on mainnet before Gloas, by the date that this version knows.
fn refuse_before_gloas(network: &Network, now: UnixMillis) -> anyhow::Result<()> {
    if network.name != "mainnet" {
        return Ok(());
    }

    let (slot_ms, slots_per_epoch) = network.pace();
    let since_genesis_ms = now.get().saturating_sub(network.genesis_time_s.saturating_mul(1_000));
    let epoch = since_genesis_ms / (slot_ms * slots_per_epoch);
    let is_active =
        GLOAS_EPOCHS.iter().any(|(name, gloas)| *name == network.name && *gloas <= epoch);
    ensure!(is_active, text!("split.beforeGloas"));
    Ok(())
}

/// Turns the options or the `--definition-file` into a plan for the cluster.
///
/// Also returns the number of validators to generate, and the order in which to read existing
/// keystores. If the validators have different addresses, the keystores must be numbered, so that
/// each key gets the right ones.
fn creation(arguments: Arguments) -> anyhow::Result<(Creation, u32, KeyOrder)> {
    let Arguments {
        cluster_dir: folder,
        nodes,
        num_validators,
        options,
        definition_file,
        execution,
        ..
    } = arguments;
    let insecure_keys = arguments.insecure_keys;
    let Some(source) = definition_file else {
        let order = if options.has_addresses_each() { KeyOrder::Numbered } else { KeyOrder::Any };
        let options = Box::new(options.cluster_options(DkgAlgorithm::Default)?);
        let blueprint =
            Blueprint::Options { options, operators: nodes.unwrap_or(DEFAULT_OPERATORS) };
        let creation = Creation::new(folder, blueprint, insecure_keys);
        return Ok((creation, num_validators.unwrap_or(1), order));
    };

    if let Some(option) = options.first_given() {
        bail!(
            "{option} can't be used with --definition-file, because the definition already describes the \
             cluster"
        );
    }

    let verify_options = VerifyOptions { testnet: options.testnet(), ..execution.verify_options() };
    let definition = read_definition(&source)?;
    let validators = u32::try_from(definition.num_validators).unwrap_or(u32::MAX);
    let distinct = definition.validators.windows(2).any(|pair| matches!(pair, [a, b] if a != b));
    let order = if distinct { KeyOrder::Numbered } else { KeyOrder::Any };
    let blueprint =
        Blueprint::Definition { definition: Box::new(definition), verify: verify_options };
    Ok((Creation::new(folder, blueprint, insecure_keys), validators, order))
}

/// Reads the old validator client's signing history (slashing protection data) from the `named`
/// paths, or from next to the keystores if there are none.
///
/// If no path was given, a missing or unusable history is only a warning, so that scripts without
/// the option keep working. The exception is a history with entries in the future, which is always
/// an error because these keys have signed those entries.
fn old_history(
    named: &[PathBuf],
    keystores: &Path,
    validators: &[ValidatorPubkey],
    network: &Network,
) -> anyhow::Result<Option<OldHistory>> {
    let found = || history_near(keystores, &network.name).map(|found| PathBuf::from(found.path));
    let paths = if named.is_empty() { Vec::from_iter(found()) } else { named.to_vec() };
    if paths.is_empty() {
        warn_of_no_history(
            "none was found next to the keystores. Export it from the stopped validator client",
        );
        return Ok(None);
    }

    let history = match OldHistory::read(&paths, validators, network, None) {
        Err(error) if named.is_empty() && !matches!(error, SlashingDataError::Beyond { .. }) => {
            warn_of_no_history(&error.to_string());
            return Ok(None);
        }
        history => history?,
    };

    let coverage = history.coverage(validators);
    output::line(format!("Each operator gets the signing history from {}.", output::paths(&paths)));
    output::line(coverage.summary(clock::now()));
    output::warnings(coverage.warning(clock::now()).as_slice());
    Ok(Some(history))
}

fn warn_of_no_history(reason: &str) {
    output::warnings(&[format!(
        "the operators won't get the old signing history: {reason}\n\
         Specify it with --slashing-protection PATH, or send an exported file to each operator, who then \
         adds --slashing-protection FILE to `hearth charon import`"
    )]);
}

fn print_result(created: &Created, splits: bool) {
    output::line(format!(
        "Created a cluster of {} operators with {}. Any {} operators can sign.",
        created.folders.len(),
        output::counted(created.group_keys.len(), "validator"),
        created.threshold
    ));
    output::line(format!("The lock hash is {}.\n", created.lock_hash));
    for (number, folder) in (1..).zip(&created.folders) {
        output::line(format!("  operator {number}: {}", folder.display()));
    }

    output::warnings(&created.warnings);
    if splits {
        output::line(
            "\nThese validators already exist, so ignore the deposit files and don't deposit for them again. \
             To prevent slashing, remove their keys from the old validator client before you start any of \
             the new nodes.",
        );
    }

    output::line(
        "\nSend each operator their directory over a channel you trust, because it contains their node key, \
         key shares and passwords. Then delete your copies. Each operator imports their directory and starts \
         their node:\n\n  hearth charon import FOLDER --data-dir hearth\n  \
         hearth run --data-dir hearth --beacon-node URL --p2p-tcp-address IP:PORT --peer NUMBER=IP:PORT …",
    );
}

#[cfg(test)]
mod tests {
    use hearth_types::Root;

    use super::*;

    #[test]
    fn key_is_split_on_mainnet_only_from_gloas_on() {
        // Epoch 505,600.
        const GLOAS_MS: u64 = 1_800_974_423_000;
        for (name, now_ms, is_allowed) in
            [("mainnet", GLOAS_MS - 1, false), ("mainnet", GLOAS_MS, true), ("hoodi", 0, true)]
        {
            let network = Network::public().find(|network| network.name == name).unwrap();
            let checked = refuse_before_gloas(&network, UnixMillis::new(now_ms));
            assert_eq!(checked.is_ok(), is_allowed, "{name} {now_ms}");
        }
    }

    #[test]
    fn history_of_another_chain_fails_only_if_it_is_named() {
        let keystores = tempfile::tempdir().unwrap();
        let validator = ValidatorPubkey::new([1; 48]);
        let folder = keystores.path().join("slashprotection");
        let yaml = format!(
            "---\ngenesisValidatorsRoot: \"{}\"\nlastSignedBlockSlot: 0\n\
             lastSignedAttestationSourceEpoch: 0\nlastSignedAttestationTargetEpoch: 1\n",
            Root::new([8; 32])
        );
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(folder.join(format!("{}.yml", "01".repeat(48))), yaml).unwrap();

        let network = Network::public().next().unwrap();
        let read = |named: &[PathBuf]| old_history(named, keystores.path(), &[validator], &network);
        assert_eq!(read(&[]).unwrap(), None);
        assert!(read(&[folder]).unwrap_err().to_string().contains("a different chain"));
    }
}
