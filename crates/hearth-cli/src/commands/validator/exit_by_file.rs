//! `hearth validator exit-by-file`.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::bail;
use clap::{Args, Subcommand};
use hearth_cluster::{ActiveValidator, ExitOutcome, ExitSigner};
use hearth_settings::Settings;
use hearth_types::Approved;

use crate::data_folder::data_folder;
use crate::given::path;
use crate::installation::installation;
use crate::output;
use crate::prompt::agreed;
use crate::verify_options::VerifyArguments;

/// Subcommands of `hearth validator exit-by-file`.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Sign the exit of validators with all key shares of this node, and write the signatures to a file.
    ///
    /// Send the file to the operator who submits. Anyone with enough of these files can exit the validators, at any
    /// time.
    Sign {
        /// Validators to exit: index on the chain, or all.
        #[arg(value_name = "VALIDATOR", required = true)]
        validators: Vec<String>,
        /// New file, such as maya-exit.json.
        #[arg(long = "output-file", alias = "output", value_name = "FILE", value_parser = path())]
        output: PathBuf,
        /// Do not ask for confirmation.
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        node: NodeArguments,
    },
    /// Combine the files of the operators, and submit the exits that have enough signatures.
    ///
    /// Exit codes: 0 if all exits in the files were submitted, 1 otherwise.
    Submit {
        /// Files of `hearth validator exit-by-file sign`, with your own.
        #[arg(value_name = "FILE", required = true, value_parser = path())]
        files: Vec<PathBuf>,
        #[command(flatten)]
        node: NodeArguments,
    },
}

/// Key shares and beacon nodes.
#[derive(Args)]
pub(crate) struct NodeArguments {
    /// Data directory of the node. Default: hearth, if it has a node, or else that of the service and the app
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    /// Beacon node. Default: those in the settings
    #[arg(long, value_name = "URL")]
    beacon_node: Vec<String>,
    #[command(flatten)]
    verify: VerifyArguments,
}

impl NodeArguments {
    fn open(self) -> anyhow::Result<ExitSigner> {
        let folder = data_folder(self.data_dir.as_deref());
        let urls =
            if self.beacon_node.is_empty() { Settings::load(&folder)?.beacon_nodes } else { self.beacon_node };
        Ok(ExitSigner::open(&folder, &self.verify.for_own(&folder)?, &urls)?)
    }
}

pub(crate) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Sign { validators, output, yes, node } => sign(node.open()?, &validators, &output, yes),
        Command::Submit { files, node } => submit(&node.open()?, &files),
    }
}

fn sign(
    mut signer: ExitSigner,
    wanted: &[String],
    file: &std::path::Path,
    yes: bool,
) -> anyhow::Result<ExitCode> {
    let chosen = choose(&signer.validators, wanted)?;
    let chosen = Approved::asked(chosen, |shown| {
        shown.iter().for_each(|validator| output::line(name(*validator)));
        output::line(
            "An exit cannot be undone. Once enough operators have signed, anyone with their files can submit it.",
        );
        let phrase = format!("exit {}", output::counted(shown.len(), "validator"));
        (yes || agreed(&format!("Exit permanently? Type {phrase} to continue:"), &phrase))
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
    folders
        .iter()
        .for_each(|folder| output::line(format!("Signed with the key shares in {}.", folder.display())));
    output::line(format!(
        "Wrote {}. One operator collects these files and runs:\n\n  hearth validator exit-by-file submit FILE...",
        file.display()
    ));
    Ok(ExitCode::SUCCESS)
}

fn choose(all: &[ActiveValidator], wanted: &[String]) -> anyhow::Result<Vec<ActiveValidator>> {
    if all.is_empty() {
        bail!("no validator of this node can exit. None is active, or all have begun to exit");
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

fn submit(signer: &ExitSigner, files: &[PathBuf]) -> anyhow::Result<ExitCode> {
    let outcomes = signer.submit(files)?;
    if outcomes.is_empty() {
        bail!(
            "the files name no validator of this node that can exit. Those that have begun to exit need no files"
        );
    }
    for (validator, outcome) in &outcomes {
        let outcome = match outcome {
            ExitOutcome::Submitted => "the beacon node has accepted the exit".to_owned(),
            ExitOutcome::Refused(reason) => format!("not submitted, {}", output::plain(reason)),
            ExitOutcome::Incomplete { signed, needed } => {
                format!("{signed} of {needed} needed operators have signed. Add the files of the others")
            }
        };
        output::line(format!("{}: {outcome}.", name(*validator)));
    }
    let is_done = outcomes.iter().all(|(_, outcome)| *outcome == ExitOutcome::Submitted);
    Ok(if is_done { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn name(validator: ActiveValidator) -> String {
    format!("Validator {} ({})", validator.index, validator.pubkey.abbreviated())
}
