//! `hearth slashing`: the signing history of the running node. If no node runs, the command opens the data
//! folder.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::bail;
use clap::{Args, Subcommand};
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::feature::Feature;
use hearth_api::slashing::{
    ImportedValidator, RecordKeys, RecordReach, SlashingExportReply, SlashingExportRequest,
    SlashingImportReply, SlashingImportRequest, SlashingReply, SlashingRequest,
};
use hearth_api::slashings::{KnownSlashing, known_slashings};
use hearth_home::folder::home_of;
use hearth_node::{operator_folder, stopped_operator};
use hearth_settings::Settings;
use hearth_slashing_data::{StoppedNode, StoppedNodeError, read_file};
use hearth_types::ClusterId;

use crate::data_folder::cluster_folder;
use crate::given::path;
use crate::node::which::ClusterArguments;
use crate::node::{Labels, NodeArguments, asking};
use crate::output;
use crate::output::print_json;
use crate::prompt::agreed;
use crate::verify_options::VerifyArguments;

/// Subcommands of `hearth slashing`.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Show the latest signed messages of each validator.
    Show(ShowArguments),
    /// Export the signing history for another program, as a slashing protection file (EIP-3076).
    Export(ExportArguments),
    /// Import the signing history of another program, from its slashing protection file (EIP-3076).
    ///
    /// Do this when you move a validator to Hearth. Stop the old program permanently and export its file.
    /// Import it before Hearth signs. The command shows the changes and asks for confirmation. A file can never
    /// lower the protection.
    Import(ImportArguments),
    /// Show known slashings of distributed validators: their causes, and what Hearth does against them.
    Known(KnownArguments),
}

/// Options of all subcommands.
#[derive(Args)]
struct HistoryArguments {
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
    #[command(flatten)]
    verify: VerifyArguments,
}

#[derive(Args)]
pub(crate) struct ShowArguments {
    #[command(flatten)]
    history: HistoryArguments,
}

#[derive(Args)]
pub(crate) struct ExportArguments {
    /// New slashing protection file. An existing file is not replaced.
    #[arg(value_parser = path())]
    file: PathBuf,
    /// Identify validators by this operator's key shares, for a validator client behind Charon.
    #[arg(long)]
    share_keys: bool,
    /// Export all stored messages instead of the latest ones. Both protect equally.
    #[arg(long)]
    complete: bool,
    #[command(flatten)]
    history: HistoryArguments,
}

#[derive(Args)]
pub(crate) struct ImportArguments {
    /// Slashing protection files of the other program, their folder, or the database of Lighthouse, Nimbus or Teku.
    #[arg(required = true, value_name = "PATH", value_parser = path())]
    files: Vec<PathBuf>,
    /// Do not ask for confirmation.
    #[arg(long, conflicts_with = "dry_run")]
    yes: bool,
    /// Only show the changes.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    history: HistoryArguments,
}

#[derive(Args)]
pub(crate) struct KnownArguments {
    /// Print the list as JSON.
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(command: &Command) -> anyhow::Result<ExitCode> {
    asking(async {
        match command {
            Command::Show(arguments) => show(arguments).await,
            Command::Export(arguments) => export(arguments).await,
            Command::Import(arguments) => import(arguments).await,
            Command::Known(arguments) => Ok(known(arguments)),
        }
    })
}

async fn show(arguments: &ShowArguments) -> anyhow::Result<ExitCode> {
    let (mut source, cluster) = Source::open(&arguments.history).await?;
    let reply = source.show(SlashingRequest { cluster }).await?;
    if arguments.history.node.json {
        print_json(&reply);
    } else {
        output::line(history_text(&reply, &arguments.history.node.labels()));
    }
    Ok(ExitCode::SUCCESS)
}

async fn export(arguments: &ExportArguments) -> anyhow::Result<ExitCode> {
    let ExportArguments { file, share_keys, complete, history } = arguments;
    let keys = if *share_keys { RecordKeys::Shares } else { RecordKeys::Validators };
    let (mut source, cluster) = Source::open(history).await?;
    let request = SlashingExportRequest { cluster, path: absolute(file)?, keys, complete: *complete };
    let reply = source.export(request).await?;
    if *share_keys {
        warn_of_unknown_shares(file, &source.show(SlashingRequest { cluster }).await?)?;
    }
    if history.node.json {
        print_json(&reply);
    } else {
        output::line(format!(
            "Wrote {} with the signing history of {}.\n{}\nStop this node before another program signs with the same keys. After its next signature, the file is out of date.",
            reply.path,
            output::counted(reply.validators as usize, "validator"),
            purpose(keys),
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Keys that an export names, and the programs that it is for. A client also imports a file for other keys with success.
const fn purpose(keys: RecordKeys) -> &'static str {
    match keys {
        RecordKeys::Validators => {
            "It names the validators' full keys, and is for another Hearth node. A program that keeps its history by key share needs --share-keys.\n\
             It may lack what the other operators signed without this node. For the restored keys of a cluster, use the file of `hearth keys combine`."
        }
        RecordKeys::Shares => {
            "It names this operator's key shares, and is for a program that signs with them, such as a validator client behind Charon.\n\
             It protects no full key. For the restored keys of a cluster, use the file of `hearth keys combine`."
        }
    }
}

/// Names the validators that an export by key share has under their own keys.
fn warn_of_unknown_shares(file: &Path, history: &SlashingReply) -> anyhow::Result<()> {
    let written: BTreeSet<_> = read_file(file)?.data.into_iter().map(|entry| entry.pubkey).collect();
    let unknown = history.validators.iter().filter(|validator| written.contains(&validator.pubkey));
    let unknown: Vec<String> = unknown.map(|validator| validator.pubkey.to_string()).collect();
    if !unknown.is_empty() {
        output::warnings(&[format!(
            "The node knows no key share of these validators, so the file has them under their own keys. A program that keeps its history by key share does not protect them:\n{}",
            unknown.join("\n")
        )]);
    }
    Ok(())
}

async fn import(arguments: &ImportArguments) -> anyhow::Result<ExitCode> {
    let ImportArguments { files, yes, dry_run, history } = arguments;
    let (mut source, cluster) = Source::open(history).await?;
    let mut paths = files.iter().map(|file| absolute(file));
    let path = paths.next().transpose()?.unwrap_or_default();
    let request =
        SlashingImportRequest { cluster, path, more_paths: paths.collect::<Result<_, _>>()?, confirmed: false };
    let beacon_nodes = Settings::load(home_of(&history.node.folder())).unwrap_or_default().beacon_nodes;
    let preview = source.import(request.clone(), &beacon_nodes).await?;
    let changes = preview.raised() > 0;
    if !history.node.json {
        output::line(import_text(&preview, files));
    }
    let imports = !dry_run && changes;
    if imports
        && !yes
        && !agreed("Import this signing history? It cannot be undone. Type import to continue:", "import")
    {
        output::stderr_line("Nothing was imported.");
        return Ok(ExitCode::FAILURE);
    }
    let request = SlashingImportRequest { confirmed: true, ..request };
    let reply = if imports { source.import(request, &beacon_nodes).await? } else { preview };
    if history.node.json {
        print_json(&reply);
    } else if reply.imported {
        output::line("Imported.");
    }
    Ok(ExitCode::SUCCESS)
}

/// Shows the list that comes with this version. It needs no node.
fn known(arguments: &KnownArguments) -> ExitCode {
    if arguments.json {
        print_json(&known_slashings());
    } else {
        let texts: Vec<String> = known_slashings().iter().map(known_text).collect();
        output::line(texts.join("\n\n"));
    }
    ExitCode::SUCCESS
}

fn known_text(slashing: &KnownSlashing) -> String {
    let KnownSlashing { date, network, validators, cause, prevention, source } = slashing;
    let slashed = output::counted(usize::try_from(*validators).unwrap_or(usize::MAX), "validator");
    format!("{date}  {slashed} on {network}\n  Cause: {cause}\n  With Hearth: {prevention}\n  Report: {source}")
}

/// Access to the signing history.
enum Source {
    Running(Client),
    Stopped(StoppedNode),
}

impl Source {
    /// Connects to the node, or opens its data folder. Returns the selected cluster as well.
    async fn open(arguments: &HistoryArguments) -> anyhow::Result<(Self, Option<ClusterId>)> {
        match arguments.node.connect().await {
            Ok(mut client) => {
                let cluster = arguments.which.of(&mut client).await?;
                let view = client.status(StatusRequest {}).await?;
                let committee = view.clusters.iter().find(|cluster| cluster.has(Feature::OperatorKey));
                if let Some(committee) = committee
                    && cluster.is_none()
                    && view.own_clusters().count() > 0
                {
                    name_operator_history(&format!("--cluster \"{}\"", committee.name));
                }
                Ok((Self::Running(client), cluster))
            }
            Err(UiError { code: ErrorCode::NotRunning, .. }) => {
                let folder = &arguments.node.folder();
                if arguments.which.cluster.is_none()
                    && let Some(operator) = stopped_operator(folder)
                {
                    return Ok((Self::Stopped(operator), None));
                }
                if let Some(operator) = operator_folder(folder) {
                    name_operator_history(&format!("--data-dir {}", output::argument(&operator)));
                }
                if arguments.which.cluster.is_some() {
                    bail!(
                        "no node runs on {}. Use the folder of the cluster, --data-dir {}, instead of its name",
                        folder.display(),
                        output::argument(&folder.join("clusters").join("FOLDER"))
                    );
                }
                let cluster = cluster_folder(folder.clone())?;
                let verify = arguments.verify.for_own(&cluster)?;
                Ok((Self::Stopped(hearth_cluster::stopped_cluster(&cluster, &verify)?), None))
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn show(&mut self, request: SlashingRequest) -> anyhow::Result<SlashingReply> {
        Ok(match self {
            Self::Running(node) => node.slashing(request).await?,
            Self::Stopped(node) => node.slashing().map_err(api_error)?,
        })
    }

    async fn export(&mut self, request: SlashingExportRequest) -> anyhow::Result<SlashingExportReply> {
        Ok(match self {
            Self::Running(node) => node.slashing_export(request).await?,
            Self::Stopped(node) => node.slashing_export(&request).map_err(api_error)?,
        })
    }

    /// `beacon_nodes`: those of a stopped node.
    async fn import(
        &mut self,
        request: SlashingImportRequest,
        beacon_nodes: &[String],
    ) -> anyhow::Result<SlashingImportReply> {
        Ok(match self {
            Self::Running(node) => node.slashing_import(request).await?,
            Self::Stopped(node) => node.slashing_import(&request, beacon_nodes).await.map_err(api_error)?,
        })
    }
}

fn name_operator_history(option: &str) {
    output::stderr_line(format!(
        "Your operator of SSV Network has its own signing history. For that one, use {option}"
    ));
}

/// Returns the same error as a running node, if it has one.
fn api_error(error: StoppedNodeError) -> anyhow::Error {
    match error {
        StoppedNodeError::Record(error) => UiError::from(error).into(),
        other => other.into(),
    }
}

/// Returns an absolute path, because the node may run in another folder.
fn absolute(file: &Path) -> anyhow::Result<String> {
    let path = std::path::absolute(file)?;
    path.into_os_string().into_string().map_err(|path| {
        anyhow::anyhow!("{} is not valid Unicode; choose another name", Path::new(&path).display())
    })
}

fn history_text(reply: &SlashingReply, labels: &Labels) -> String {
    let mut lines = vec![
        format!(
            "Signing history ({}). The node signs nothing that conflicts with it. Latest messages:",
            size(reply.bytes)
        ),
        String::new(),
        format!("  {:<14}{:<30}{:<16}{}", "validator", "attestations, source → target", "blocks", "stored"),
    ];
    for validator in &reply.validators {
        let RecordReach { block, .. } = validator.reach;
        let block = block.map_or_else(|| "none".into(), |slot| format!("to slot {slot}"));
        lines.push(format!(
            "  {:<14}{:<30}{:<16}{}{}",
            validator.pubkey.abbreviated(),
            votes(validator.reach),
            block,
            validator.entries,
            labels.after(&validator.pubkey)
        ));
    }
    if reply.validators.is_empty() {
        lines.push("  Nothing was signed yet.".into());
    }
    lines.join("\n")
}

fn import_text(reply: &SlashingImportReply, files: &[PathBuf]) -> String {
    let mut lines = vec![format!(
        "{} has the signing history of {} of this cluster:",
        output::paths(files),
        output::counted(reply.validators.len(), "validator")
    )];
    lines.extend(reply.validators.iter().map(change));
    lines.extend(reply.summary.clone());
    lines.extend(reply.warning.iter().map(|warning| format!("Warning: {warning}")));
    if reply.silent > 0 {
        let silent = output::counted(reply.silent as usize, "validator");
        lines.push(format!(
            "It has no history of {silent} of this cluster. Their signatures in other programs stay unknown."
        ));
    }
    if reply.unknown_validators > 0 {
        lines.push(format!(
            "Skipped {} of other clusters.",
            output::counted(reply.unknown_validators as usize, "validator")
        ));
    }
    let slashable = reply.validators.iter().filter(|validator| validator.slashable > 0).count();
    if slashable > 0 {
        let count = output::counted(slashable, "validator");
        lines.push(format!(
            "Warning: for {count}, the file and this node have conflicting signatures. They can get the validator slashed. \
             Find out which program signed them before you continue."
        ));
    }
    if reply.raised() == 0 {
        lines.push(
            "The signing history of this node already reaches as far. There is nothing to import.".into(),
        );
    }
    lines.join("\n")
}

fn change(validator: &ImportedValidator) -> String {
    let ImportedValidator { pubkey, before, after, .. } = validator;
    if before == after {
        return format!("  {}  {}: no change", pubkey.abbreviated(), reach_text(*after));
    }
    format!("  {}  {}  ->  {}", pubkey.abbreviated(), reach_text(*before), reach_text(*after))
}

fn reach_text(reach: RecordReach) -> String {
    match (reach.target, reach.block) {
        (None, None) => "nothing".into(),
        (Some(_), None) => format!("attestations {}", votes(reach)),
        (None, Some(slot)) => format!("blocks to slot {slot}"),
        (Some(_), Some(slot)) => format!("attestations {}, blocks to slot {slot}", votes(reach)),
    }
}

fn votes(reach: RecordReach) -> String {
    match (reach.source, reach.target) {
        (Some(source), Some(target)) => format!("{source} → {target}"),
        _ => "none".into(),
    }
}

fn size(bytes: u64) -> String {
    match bytes {
        small if small < 10_000 => format!("{small} bytes"),
        middle if middle < 10_000_000 => format!("{} kB", middle / 1_000),
        large => format!("{} MB", large / 1_000_000),
    }
}
