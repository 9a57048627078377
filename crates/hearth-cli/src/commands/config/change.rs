//! `hearth config set` and `hearth config unset`.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use hearth_api::secret::Secret;
use hearth_api::settings::{ChangeConfigReply, ConfigEdit, ConfigEntry};
use hearth_settings::config::has_secret;
use hearth_settings::keys::{KeyPath, Kind};
use serde_json::json;

use super::probe::client_warnings;
use super::show::entry_at;
use super::store::Store;
use super::{FileArguments, text};
use crate::failure::CodedError;
use crate::given::path;
use crate::node::mention_running_nodes;
use crate::output::{self, print_json};
use crate::{prompt, secret};

/// Options of `hearth config set`.
#[derive(Args)]
pub(super) struct SetArguments {
    /// The setting's name, as hearth config list shows it.
    key: String,
    /// The new value, which replaces the old one. Separate the items of a list with spaces or
    /// commas. Use off to turn off a list or an optional address.
    value: Vec<String>,
    /// Read the value from a file. Use this for secrets.
    #[arg(long, value_name = "FILE", value_parser = path(), conflicts_with = "value")]
    from_file: Option<PathBuf>,
    /// Don't ask before changing who signs or a safety check.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    pub(super) file: FileArguments,
}

/// Options of `hearth config unset`.
#[derive(Args)]
pub(super) struct UnsetArguments {
    /// The setting's name, as hearth config list shows it.
    key: String,
    /// Don't ask before changing who signs or a safety check.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    pub(super) file: FileArguments,
}

impl SetArguments {
    /// Refuses an unknown key, or a value that looks like a secret. Call this first, because other
    /// errors may repeat the command line.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        if !has_secret(KeyPath::parse(&self.key)?.kind, &self.value.join(" ")) {
            return Ok(());
        }

        let message = format!(
            "That value seems to contain a secret, so it wasn't saved. A command line is visible to other users, and \
             stays in your shell history.\n  Use --from-file FILE, or enter it at a hidden prompt: `hearth config set {}`",
            self.key
        );
        Err(CodedError::new("secret_on_command_line", message).into())
    }
}

pub(super) async fn set(
    store: Store,
    arguments: &SetArguments,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let path = KeyPath::parse(&arguments.key)?;
    store.require_cluster(path.key)?;
    let edit = ConfigEdit { key: arguments.key.clone(), value: Some(read_value(arguments, path)?) };
    apply(store, edit, arguments.yes, json).await
}

pub(super) async fn unset(
    store: Store,
    arguments: &UnsetArguments,
    json: bool,
) -> anyhow::Result<ExitCode> {
    apply(store, ConfigEdit { key: arguments.key.clone(), value: None }, arguments.yes, json).await
}

/// Takes the new value from the command line or `--from-file`. A URL or a token can also be entered
/// at a hidden prompt.
fn read_value(arguments: &SetArguments, path: KeyPath<'_>) -> anyhow::Result<Secret> {
    let SetArguments { key, value, from_file, .. } = arguments;
    if !value.is_empty() {
        return Ok(value.join(" ").as_str().into());
    }

    let can_be_secret = matches!(path.kind, Kind::Url | Kind::Urls | Kind::Token);
    if from_file.is_none() && !can_be_secret {
        let message = format!(
            "{key} needs a value. {}\n  Usage: `hearth config set {key} VALUE`",
            path.key.about
        );
        return Err(CodedError::new("value_required", message).into());
    }

    let value = secret::passphrase(
        from_file.as_deref(),
        &format!("New value of {key} (hidden)"),
        "--from-file",
    )?;
    if value.reveal().trim().is_empty() {
        let message = format!(
            "The value is empty, so nothing changed. To remove the setting: `hearth config unset {key}`"
        );
        return Err(CodedError::new("value_required", message).into());
    }
    Ok(value)
}

/// Makes the change, and prints the result.
async fn apply(
    mut store: Store,
    edit: ConfigEdit,
    yes: bool,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let edits = std::slice::from_ref(&edit);
    let mut reply = store.change(edits, yes).await?;
    // If the node lists risks that need confirmation, it hasn't changed anything yet.
    if !reply.unconfirmed.is_empty() {
        output::stderr_line(reply.unconfirmed.join("\n\n"));
        if !prompt::ask_to_confirm("Type yes to make this change:", "yes") {
            return Err(CodedError::new(
                "not_confirmed",
                "The change wasn't confirmed, so nothing changed.",
            )
            .into());
        }
        reply = store.change(edits, true).await?;
    }

    let warnings = Box::pin(client_warnings(&store, &edit)).await;
    let entry = KeyPath::parse(&edit.key).ok().and_then(|path| entry_at(&reply.config, path));
    if json {
        print_json(&json!({
            "setting": entry,
            "changed_files": reply.changed_files,
            "running": reply.config.running,
            "restart_needed": entry.as_ref().is_some_and(|entry| entry.restart_needed),
            "problems": reply.config.problems,
            "warnings": warnings,
        }));
    } else {
        output::verbatim(summary(&edit, entry.as_ref(), &reply));
        if !warnings.is_empty() {
            output::warnings(&warnings);
            output::stderr_line("\nThe setting is saved anyway. Check it before you rely on it.");
        }
        for note in entry.iter().flat_map(|entry| consequences(&store, entry, &reply)) {
            output::line(note);
        }
        text::warn_of_problems(&reply.config);
    }

    if store.client.is_none() {
        mention_running_nodes(store.home());
    }
    Ok(ExitCode::SUCCESS)
}

fn summary(edit: &ConfigEdit, entry: Option<&ConfigEntry>, reply: &ChangeConfigReply) -> String {
    let key = &edit.key;
    let files = reply.changed_files.join(" and ");
    let summary = match (entry.map(|entry| text::inline(&entry.saved)), files.is_empty()) {
        (Some(value), true) => format!("Nothing to change. {key}: {value}"),
        (Some(value), false) => format!("Saved in {files}. {key}: {value}"),
        (None, _) => format!("Removed {key} from {files}."),
    };
    output::plain(&summary)
}

/// Says when a change takes effect, and what else the user has to do.
fn consequences(store: &Store, entry: &ConfigEntry, reply: &ChangeConfigReply) -> Vec<String> {
    let key = entry.key.as_str();
    let has_changed = !reply.changed_files.is_empty();
    let mut notes = Vec::new();

    if entry.overridden {
        notes.push(format!(
            "Your node was started with an option or environment variable for {key}, which takes precedence \
             every time it starts. To use the saved value, remove that and start the node again."
        ));
    } else if entry.restart_needed {
        notes.push("Restart your node to apply this: hearth restart".to_owned());
    } else if has_changed && !reply.config.running {
        notes.push("Your node isn't running. The change applies when it starts.".to_owned());
    } else if has_changed && key == "ssv-owners" {
        notes.push("Your node will pick this up within half an hour.".to_owned());
    } else if has_changed {
        notes.push("No restart is needed.".to_owned());
    }

    if has_changed && matches!(key, "gas-limit" | "builders") && !store.clusters.is_empty() {
        notes.push(
            "This only changes your own node. Agree on the same value with the other operators."
                .to_owned(),
        );
    }

    // The value that applies may come from a different file than the one that has changed.
    let is_decided_elsewhere =
        entry.file.as_ref().is_some_and(|file| !reply.changed_files.contains(file));
    if has_changed && is_decided_elsewhere {
        notes.push(format!(
            "The node's own {key} applies to this cluster. To change that, leave out --cluster."
        ));
    }

    let others = reply
        .config
        .settings
        .iter()
        .filter(|other| other.key == key && other.cluster != entry.cluster);
    for cluster in others.filter_map(|other| other.cluster.as_deref()) {
        notes.push(format!(
            "Cluster {} has its own {key}. To change that, add --cluster.",
            output::plain(cluster)
        ));
    }
    notes
}
