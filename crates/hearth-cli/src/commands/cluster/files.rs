//! `hearth cluster show` and `hearth cluster verify`: read a cluster's files, without a running
//! node.
//!
//! The cluster definition, also called the plan, describes a cluster before its keys exist. The
//! cluster lock adds the public keys and the operators' signatures.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::earnings::Coin;
use hearth_api::message::Role;
use hearth_api::view::NodeView;
use hearth_cluster::{
    ClusterFacts, DEFINITION, FileCheck, FileKind, Replacement, show, verify_file, verify_folder,
};
use hearth_home::folder::{LOCK, parent_data_directory};
use hearth_types::ClusterId;

use crate::data_folder::{absolute, data_folder, only_cluster};
use crate::given::path;
use crate::output::{self, CheckMark, plain};
use crate::verify_options::VerifyArguments;

/// How long `hearth cluster show` waits for the node to send the operators' names.
const NAMES_TIMEOUT: Duration = Duration::from_secs(2);

/// Subcommands of `hearth cluster`.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Show a cluster's operators, threshold and validators.
    ///
    /// This also shows its addresses, hashes and matching words. It reads the cluster's files
    /// without verifying them, and needs no running node. The operators' names are only shown
    /// while your node is running.
    Show(ShowArguments),
    /// Verify a cluster lock or a cluster definition.
    ///
    /// This checks every hash, signature, key share and deposit. For a data directory, it also
    /// shows which operator it belongs to, and verifies the deposit files.
    Verify(FileArguments),
}

/// Options of `hearth cluster verify`.
#[derive(Args)]
pub(crate) struct FileArguments {
    /// A cluster-definition.json or cluster-lock.json file, or a directory that contains one.
    /// Default: your node's cluster
    #[arg(value_parser = path())]
    file: Option<PathBuf>,
    /// Your node's data directory, which is used if you don't specify a file.
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    #[command(flatten)]
    verify_options: VerifyArguments,
}

/// Options of `hearth cluster show`.
#[derive(Args)]
pub(crate) struct ShowArguments {
    #[command(flatten)]
    file: FileArguments,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,
}

impl FileArguments {
    /// Resolves the arguments to a file or to a cluster's directory. For a directory that has a
    /// definition but no cluster yet, returns the definition.
    ///
    /// `action` is the subcommand's name, for the hint that's shown if there are several clusters.
    fn chosen(&self, action: &str) -> anyhow::Result<PathBuf> {
        let given = self.file.clone().unwrap_or_else(|| data_folder(self.data_dir.as_deref()));
        if !given.is_dir() {
            return Ok(given);
        }

        let folder = only_cluster(given, |folder| {
            format!("hearth cluster {action} {}", output::argument(folder))
        })?;
        let plan = folder.join(DEFINITION);
        // A directory whose key shares have been replaced has no lock either, but it isn't a plan.
        let has_cluster = folder.join(LOCK).exists() || Replacement::in_folder(&folder).is_some();
        Ok(if plan.exists() && !has_cluster { plan } else { folder })
    }
}

pub(crate) fn run(command: Command) -> anyhow::Result<ExitCode> {
    match command {
        Command::Verify(arguments) => verify(&arguments),
        Command::Show(ShowArguments { file, json }) => show_file(&file, json),
    }
}

fn verify(arguments: &FileArguments) -> anyhow::Result<ExitCode> {
    let file = arguments.chosen("verify")?;
    let verify_options = &arguments.verify_options;
    let (kind, checks) = if file.is_dir() {
        (FileKind::Lock, verify_folder(&file, &verify_options.for_foreign(&file))?)
    } else {
        verify_file(&file, &verify_options.for_foreign(folder_of(&file)))?
    };

    for check in &checks {
        let mark = match check {
            FileCheck { failed: true, .. } => CheckMark::Fail,
            FileCheck { warned: true, .. } => CheckMark::Note,
            _ => CheckMark::Pass,
        };
        output::line(format!("{mark} {}", check.sentence));
    }

    let failed = checks.iter().filter(|check| check.failed).count();
    if failed > 0 {
        output::line(format!(
            "\n{failed} of {} checks failed: do not use this {}.",
            checks.len(),
            kind.name()
        ));
        return Ok(ExitCode::FAILURE);
    }

    output::line(match kind {
        FileKind::Lock => {
            "\nThe lock is valid: its contents were signed by its operators and validators."
        }
        FileKind::Definition => {
            "\nThe definition is valid: all of its signatures match its contents."
        }
    });
    Ok(ExitCode::SUCCESS)
}

fn show_file(arguments: &FileArguments, json: bool) -> anyhow::Result<ExitCode> {
    let file = arguments.chosen("show")?;
    let path = if file.is_dir() { file.join(LOCK) } else { file };
    let mut facts = show(&path, &arguments.verify_options.for_foreign(folder_of(&path)))?;
    if let Some(view) = view_of_owner(&path) {
        add_names(&mut facts, &view);
    }

    if json {
        output::verbatim(serde_json::to_string_pretty(&facts)?);
    } else {
        output::line(text(&facts));
    }
    Ok(ExitCode::SUCCESS)
}

/// The status of the running node whose data directory contains this file. No other node is asked,
/// because a forged file could claim the lock hash of a real cluster, and borrow its names.
fn view_of_owner(file: &Path) -> Option<NodeView> {
    let cluster = absolute(folder_of(file));
    let folder = parent_data_directory(&cluster).unwrap_or(cluster);
    let ask = async {
        let mut node = Client::connect(&folder, Role::Cli).await.ok()?;
        node.status(StatusRequest {}).await.ok()
    };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
    runtime.block_on(async { tokio::time::timeout(NAMES_TIMEOUT, ask).await.ok()? })
}

/// Adds the operators' nicknames, which only the node knows.
fn add_names(facts: &mut ClusterFacts, view: &NodeView) {
    let lock_hash: Option<ClusterId> =
        facts.lock_hash.as_deref().and_then(|hash| hash.parse().ok());
    let Some(cluster) = view.own_clusters().find(|cluster| Some(cluster.id) == lock_hash) else {
        return;
    };
    for (operator, seat) in facts.operators.iter_mut().zip(&cluster.seats) {
        operator.name = seat.nickname.clone().filter(|name| !name.is_empty());
    }
}

/// Returns the directory that contains a file.
fn folder_of(file: &Path) -> &Path {
    file.parent().unwrap_or(Path::new(""))
}

/// Describes a cluster lock or definition for the terminal.
fn text(facts: &ClusterFacts) -> String {
    let mut lines = overview_lines(facts);
    lines.extend(operator_lines(facts));
    lines.extend(validator_lines(facts));
    lines.extend(plan_lines(facts));
    lines.extend(comparison_word_lines(facts));
    lines.join("\n")
}

/// Lists amounts of gwei in the currency of the cluster's network.
fn format_amounts(facts: &ClusterFacts, amounts_gwei: &[String]) -> String {
    let coin = Coin::for_network(facts.network.as_deref().unwrap_or_default());
    let amounts = amounts_gwei.iter().map(|gwei| coin.exact(gwei.parse().unwrap_or_default()));
    amounts.collect::<Vec<_>>().join(", ")
}

fn overview_lines(facts: &ClusterFacts) -> Vec<String> {
    let named = if facts.name.is_empty() {
        "without a name".to_owned()
    } else {
        format!("\"{}\"", plain(&facts.name))
    };
    let network = facts
        .network
        .clone()
        .unwrap_or_else(|| format!("an unknown network ({})", facts.fork_version));
    let mut lines = vec![match facts.kind {
        "lock" => format!("Cluster {named} on {network}. Its keys have been created."),
        _ => format!("Planned cluster {named} on {network}. It has no keys yet."),
    }];

    let operators = facts.operators.len() as u64;
    lines.push(format!(
        "{} of {operators} operators are needed to sign; {} may be offline.",
        operators.saturating_sub(facts.may_be_offline),
        facts.may_be_offline
    ));
    if let Some(warning) = &facts.threshold_warning {
        lines.push(format!("Note: {warning}"));
    }
    lines
}

fn operator_lines(facts: &ClusterFacts) -> Vec<String> {
    let mut lines = vec!["\nOperators".to_owned()];
    for operator in &facts.operators {
        let signed = if operator.signed { ", signed" } else { "" };
        let account = match (&operator.name, operator.address.as_str()) {
            (None, "") => "no account".to_owned(),
            (None, address) => address.to_owned(),
            (Some(name), "") => name.clone(),
            (Some(name), address) => format!("{name}, {address}"),
        };
        lines.push(format!("  {:>3}  {}{signed}", operator.number, plain(&account)));

        let enr =
            if operator.enr.is_empty() { "no node yet".to_owned() } else { plain(&operator.enr) };
        lines.push(format!("       {enr}"));
    }
    lines
}

fn validator_lines(facts: &ClusterFacts) -> Vec<String> {
    let count = usize::try_from(facts.planned_validators).unwrap_or(usize::MAX);
    let mut lines = vec![format!("\n{}", capitalize(&output::counted(count, "validator")))];

    for validator in facts.validators.iter().take(SHOWN_VALIDATORS) {
        let key = validator.public_key.as_deref().unwrap_or("no key yet");
        lines.push(format!("  {:>3}  {key}", validator.number));
        lines.push(format!("       withdrawals to    {}", plain(&validator.withdrawal_address)));
        lines.push(format!("       fees to           {}", plain(&validator.fee_recipient_address)));
        if !validator.deposits_gwei.is_empty() {
            let deposits = format_amounts(facts, &validator.deposits_gwei);
            lines.push(format!("       signed deposits   {deposits}"));
        }
    }

    let more = facts.validators.len().saturating_sub(SHOWN_VALIDATORS);
    if more > 0 {
        lines.push(format!("       … and {more} more (--json shows all)"));
    }
    lines
}

fn plan_lines(facts: &ClusterFacts) -> Vec<String> {
    let planned = format_amounts(facts, &facts.deposit_amounts_gwei);
    let deposits = if planned.is_empty() { "default amounts".to_owned() } else { planned };
    let rewards = if facts.compounding { "compound (0x02)" } else { "are paid out (0x01)" };
    let gas_limit = if facts.gas_limit == 0 { String::new() } else { facts.gas_limit.to_string() };

    let mut lines = vec!["\nPlan".to_owned()];
    for (name, value) in [
        ("version", facts.version.to_owned()),
        ("threshold", facts.threshold.to_string()),
        ("created", plain(&facts.created)),
        ("creator", plain(&facts.creator)),
        ("deposits", deposits),
        ("rewards", rewards.to_owned()),
        ("gas limit", gas_limit),
        ("key ceremony", plain(&facts.dkg_algorithm)),
        ("consensus", plain(&facts.consensus_protocol)),
        ("config hash", facts.config_hash.clone()),
        ("definition hash", facts.definition_hash.clone()),
        ("lock hash", facts.lock_hash.clone().unwrap_or_default()),
    ] {
        if !value.is_empty() {
            lines.push(format!("  {name:<16} {value}"));
        }
    }
    lines
}

/// The words that operators compare to check that they have the same cluster or plan.
fn comparison_word_lines(facts: &ClusterFacts) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(words) = facts.cluster_words {
        lines.push(format!(
            "\nCluster words (not secret; compare them with every operator before the first \
             deposit)\n{}",
            output::words(&words)
        ));
    }

    lines.push(match facts.definition_words {
        Some(words) => format!(
            "\nMatching words (not secret; if all twelve match, you have the same plan)\n\
             {}\nFor a cluster created by invitation, the app only shows the first six.",
            output::words(&words)
        ),
        None => "\nThis plan has no hash or matching words, because one of its fields is too long."
            .to_owned(),
    });
    lines
}

/// The maximum number of validators that the text output lists.
const SHOWN_VALIDATORS: usize = 20;

fn capitalize(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}
