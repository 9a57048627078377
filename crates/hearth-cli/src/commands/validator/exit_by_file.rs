//! `hearth validator exit-by-file`: exits validators when the operators' nodes can't connect.
//!
//! Each operator writes their partial signatures to a file. One of them then combines the files,
//! and submits the exits to a beacon node. Neither step needs a running node, but only a node can
//! check the Safe of a shared stake.

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::bail;
use clap::{Args, Subcommand};
use hearth_api::exit::ExitRequest;
use hearth_cluster::{ActiveValidator, ExitOutcome, ExitSigner};
use hearth_settings::Settings;
use hearth_types::Approved;

use super::force_exit::shared_stake_with;
use crate::data_folder::data_folder;
use crate::given::path;
use crate::installation::installation;
use crate::output;
use crate::prompt::ask_to_confirm;
use crate::service::block_on;
use crate::verify_options::VerifyArguments;

/// How long to wait for a node that may be stuck.
const NODE_TIMEOUT: Duration = Duration::from_secs(20);
const SAFE_UNCHECKED: &str = "Hearth can't check this shared stake's Safe unless your node is running its cluster. Exiting \
     sends the whole stake to the Safe, so first look it up in a block explorer, and make sure that the members \
     still control it.";

/// Subcommands of `hearth validator exit-by-file`.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Sign validator exits with all of this node's key shares, and write the signatures to a file.
    ///
    /// Send the file to the operator who will submit the exit. Anyone with enough of these files
    /// can exit the validators at any time.
    Sign {
        /// Validators to exit, by index, or `all`.
        #[arg(value_name = "VALIDATOR", required = true)]
        validators: Vec<String>,
        /// The file to create, such as maya-exit.json.
        #[arg(long = "output-file", value_name = "FILE", value_parser = path())]
        output: PathBuf,
        /// Don't ask for confirmation.
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        node: NodeArguments,
    },
    /// Combine the operators' files, and submit the exits that have enough signatures.
    ///
    /// Exit codes: 0 if all exits in the files were submitted, 1 otherwise.
    Submit {
        /// The files from `hearth validator exit-by-file sign`, including your own.
        #[arg(value_name = "FILE", required = true, value_parser = path())]
        files: Vec<PathBuf>,
        #[command(flatten)]
        node: NodeArguments,
    },
}

/// Key shares and beacon nodes.
#[derive(Args)]
pub(crate) struct NodeArguments {
    /// Your node's data directory. Default: ./hearth if it contains a node, otherwise the directory
    /// that the app and the service use
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    /// Beacon node to use. Default: the ones in your settings
    #[arg(long, value_name = "URL")]
    beacon_node: Vec<String>,
    #[command(flatten)]
    verify: VerifyArguments,
}

impl NodeArguments {
    fn open(self) -> anyhow::Result<ExitSigner> {
        let folder = data_folder(self.data_dir.as_deref());
        let urls = if self.beacon_node.is_empty() {
            Settings::load(&folder)?.beacon_nodes
        } else {
            self.beacon_node
        };
        Ok(ExitSigner::open(&folder, &self.verify.for_own(&folder)?, &urls)?)
    }
}

pub(crate) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Sign { validators, output, yes, node } => {
            let data_dir = node.data_dir.clone();
            sign(node.open()?, data_dir.as_deref(), &validators, &output, yes)
        }
        Command::Submit { files, node } => {
            let data_dir = node.data_dir.clone();
            submit(&node.open()?, data_dir.as_deref(), &files)
        }
    }
}

fn sign(
    mut signer: ExitSigner,
    data_dir: Option<&Path>,
    wanted: &[String],
    file: &Path,
    yes: bool,
) -> anyhow::Result<ExitCode> {
    let chosen = choose(&signer.validators, wanted)?;
    let warnings = safe_warnings(&signer, data_dir, &chosen)?;
    let chosen = Approved::asked(chosen, |shown| {
        shown.iter().for_each(|validator| output::line(name(*validator)));
        output::line(
            "An exit can't be undone, and rules out keeping the validator through the Izar upgrade. Once enough operators have signed, anyone with their files can submit it.",
        );
        output::warnings(&warnings);
        let phrase = format!("exit {}", output::counted(shown.len(), "validator"));
        (yes || ask_to_confirm(&format!("Exit permanently? Type {phrase} to continue:"), &phrase))
            .then_some(())
            .ok_or(())
    });
    let Ok(chosen) = chosen else {
        output::stderr_line("No exit was signed.");
        return Ok(ExitCode::FAILURE);
    };

    output::stderr_line("Opening the key shares. With many validators, this can take minutes.");
    let folders = signer.sign(&chosen, &installation(), file)?;
    output::warnings(&signer.skipped.iter().map(ToString::to_string).collect::<Vec<_>>());

    folders.iter().for_each(|folder| {
        output::line(format!("Signed with the key shares in {}.", folder.display()))
    });
    output::line(format!(
        "Wrote {}. One operator needs to collect these files and run:\n\n  \
         hearth validator exit-by-file submit FILE...",
        file.display()
    ));
    Ok(ExitCode::SUCCESS)
}

/// Selects the validators that are `wanted` by index or with `all`. Fails if any of them can't
/// exit.
fn choose(all: &[ActiveValidator], wanted: &[String]) -> anyhow::Result<Vec<ActiveValidator>> {
    if all.is_empty() {
        bail!(
            "none of this node's validators can exit. They're either inactive or already exiting"
        );
    }

    let is_named = |one: &ActiveValidator, name: &String| {
        name.eq_ignore_ascii_case("all") || *name == one.index.to_string()
    };
    if let Some(unknown) = wanted.iter().find(|name| !all.iter().any(|one| is_named(one, name))) {
        let known: Vec<String> = all.iter().map(|one| one.index.to_string()).collect();
        bail!(
            "this node has no validator {} that can exit. These can: {}",
            output::plain(unknown),
            known.join(", ")
        );
    }

    Ok(all.iter().filter(|one| wanted.iter().any(|name| is_named(one, name))).copied().collect())
}

/// Asks the node about the Safe of each validator whose stake is shared.
fn safe_warnings(
    signer: &ExitSigner,
    data_dir: Option<&Path>,
    validators: &[ActiveValidator],
) -> anyhow::Result<Vec<String>> {
    let node = crate::node::NodeArguments { data_dir: data_dir.map(Path::to_owned), json: false };
    let mut warnings = Vec::new();
    for validator in validators.iter().filter(|one| signer.has_shared_stake(**one)) {
        let from_node = block_on(ask_for_warnings(&node, *validator))?;
        warnings.extend(from_node.unwrap_or_else(|| vec![SAFE_UNCHECKED.to_owned()]));
    }
    Ok(warnings)
}

/// The node's warnings about this exit, or `None` if it can't check the exit.
async fn ask_for_warnings(
    node: &crate::node::NodeArguments,
    validator: ActiveValidator,
) -> Option<Vec<String>> {
    let ask = async {
        let shared_stake = shared_stake_with(&validator.pubkey.to_string(), node).await.ok()??;
        // Without a nonce, the node signs nothing.
        let request = ExitRequest {
            cluster: Some(shared_stake.cluster?),
            validators: vec![validator.pubkey],
            ..ExitRequest::default()
        };
        Some(node.connect().await.ok()?.exit(request).await.ok()?.warnings)
    };
    tokio::time::timeout(NODE_TIMEOUT, ask).await.ok()?
}

fn submit(
    signer: &ExitSigner,
    data_dir: Option<&Path>,
    files: &[PathBuf],
) -> anyhow::Result<ExitCode> {
    // The files may have been signed long ago, and the Safe may have changed since.
    let warnings = safe_warnings(signer, data_dir, &signer.listed_in(files)?)?;
    output::warnings(&warnings);
    if !warnings.is_empty()
        && std::io::stdin().is_terminal()
        && !ask_to_confirm("Submit the exit anyway? Type yes to continue:", "yes")
    {
        output::stderr_line("No exit was submitted.");
        return Ok(ExitCode::FAILURE);
    }

    let outcomes = signer.submit(files)?;
    if outcomes.is_empty() {
        bail!(
            "the files don't list any of this node's validators that can exit. Validators that are already \
             exiting don't need any files"
        );
    }

    for (validator, outcome) in &outcomes {
        let outcome = match outcome {
            ExitOutcome::Submitted => "the beacon node has accepted the exit".to_owned(),
            ExitOutcome::Refused(reason) => format!("not submitted, {}", output::plain(reason)),
            ExitOutcome::Incomplete { signed, needed } => {
                format!(
                    "{signed} of the {needed} required operators have signed. Add the other operators' files"
                )
            }
        };
        output::line(format!("{}: {outcome}.", name(*validator)));
    }

    let is_done = outcomes.iter().all(|(_, outcome)| *outcome == ExitOutcome::Submitted);
    Ok(if is_done { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn name(validator: ActiveValidator) -> String {
    format!("Validator {} ({})", validator.index, validator.pubkey)
}
