//! Formats settings for the terminal.
//!
//! Each entry has two values: `value` is in effect, and `saved` is what the files and defaults say.
//! They differ while a restart is pending, or if something overrides the file.

use hearth_api::settings::{ConfigEntry, ConfigReply, ConfigSource};
use hearth_settings::FILE_NAME;
use serde_json::Value;

use super::store::Store;
use crate::output;

/// The length of the longest setting name. Only the items of a table, such as `peers.2`, can be
/// longer.
const KEY_WIDTH: usize = 25;

/// Formats one row for each setting, or for each of its items if it's a table. The value comes
/// last, because it can be long.
pub(super) fn table(entries: &[ConfigEntry]) -> String {
    let row =
        |key: &str, source: &str, value: &str| format!("{key:<KEY_WIDTH$} {source:<13} {value}");
    let mut rows = vec![row("SETTING", "FROM", "VALUE")];
    for entry in entries {
        let source = source_name(entry.source);
        match &entry.value {
            Value::Object(parts) if !parts.is_empty() => {
                rows.extend(parts.iter().map(|(part, value)| {
                    row(&format!("{}.{part}", entry.key), source, &inline(value))
                }));
            }
            value => rows.push(row(&entry.key, source, &inline(value))),
        }

        if entry.restart_needed {
            rows.push(row("", "after restart", &inline(&entry.saved)));
        } else if entry.file.is_some() && entry.saved != entry.value {
            rows.push(row("", "overridden", &inline(&entry.saved)));
        }
    }
    rows.join("\n")
}

const fn source_name(source: ConfigSource) -> &'static str {
    match source {
        ConfigSource::Default => "default",
        ConfigSource::NodeFile => "node file",
        ConfigSource::ClusterFile => "cluster file",
        ConfigSource::CommandLine => "command line",
        ConfigSource::LastStart => "last start",
        ConfigSource::Practice => "practice run",
    }
}

/// Formats a value on one line.
pub(super) fn inline(value: &Value) -> String {
    let lines = lines(value);
    match value {
        _ if !lines.is_empty() => lines.join(", "),
        Value::Array(_) | Value::Object(_) => "none".to_owned(),
        _ => "not set".to_owned(),
    }
}

/// Formats a value with one line for each item. An empty value has no lines.
pub(super) fn lines(value: &Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::String(text) if text.is_empty() => Vec::new(),
        Value::String(text) => vec![output::plain(text)],
        Value::Array(items) => items.iter().flat_map(lines).collect(),
        Value::Object(parts) => {
            parts.iter().map(|(part, value)| format!("{part}={}", lines(value).join(","))).collect()
        }
        Value::Bool(_) | Value::Number(_) => vec![value.to_string()],
    }
}

/// Says where a value comes from, in one sentence.
pub(super) fn origin(entry: &ConfigEntry) -> String {
    match entry.source {
        ConfigSource::Default if lines(&entry.value).is_empty() => "It isn't set.".to_owned(),
        ConfigSource::Default => "This is the default.".to_owned(),
        ConfigSource::NodeFile | ConfigSource::ClusterFile => {
            format!("It's set in {}.", output::plain(entry.file.as_deref().unwrap_or(FILE_NAME)))
        }
        ConfigSource::CommandLine => {
            "It's set by the running node's command line or environment.".to_owned()
        }
        ConfigSource::LastStart => format!("After a restart, it will be: {}", inline(&entry.saved)),
        ConfigSource::Practice => {
            "The practice run sets it, so that everything stays on this computer.".to_owned()
        }
    }
}

/// The paths of the files that the table refers to.
pub(super) fn files(store: &Store, config: &ConfigReply) -> String {
    let mut lines = vec![format!("Node file:    {}", store.home().join(FILE_NAME).display())];
    for cluster in &store.clusters {
        let name = cluster.directory_name();
        if name.is_some() && config.settings.iter().any(|entry| entry.cluster.as_deref() == name) {
            lines.push(output::plain(&format!(
                "Cluster file: {}",
                cluster.directory.join(FILE_NAME).display()
            )));
        }
    }
    lines.join("\n")
}

/// Hints to print below the table.
pub(super) fn notes(config: &ConfigReply, is_stopped: bool) -> Vec<&'static str> {
    let mut notes = Vec::new();
    if is_stopped {
        notes.push(
            "Your node isn't running, so these are the saved values. Command-line options can override them.",
        );
    }
    if config.settings.iter().any(|entry| entry.source == ConfigSource::CommandLine) {
        notes.push("\"command line\" means an option or environment variable that your node was started with.");
    }
    if config.settings.iter().any(|entry| entry.restart_needed) {
        notes.push("Restart your node to apply your changes: hearth restart");
    }
    notes.push("To change a setting: hearth config set KEY VALUE");
    notes
}

pub(super) fn warn_of_problems(config: &ConfigReply) {
    for problem in &config.problems {
        let file_option = match &problem.cluster {
            Some(directory) => format!("--cluster {}", output::argument(directory)),
            None => "--node-file".to_owned(),
        };
        let name = output::argument(problem.entry.as_ref().unwrap_or(&problem.key));
        let place = match problem.line {
            Some(line) => format!("on line {line} of {}", problem.file),
            None => format!("in {}", problem.file),
        };
        let reason = output::plain(&format!("{name} {place} is invalid: {}", problem.reason));

        let remedy = if problem.removable {
            format!("Correct it, or remove it:\n  `hearth config unset {name} {file_option}`")
        } else {
            "Correct it in a text editor.".to_owned()
        };
        output::stderr_line(format!(
            "\nWarning: {reason}.\n  This can keep your node from starting. {remedy}"
        ));
    }
}
