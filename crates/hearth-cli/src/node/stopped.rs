//! Explains why no node responds, and what to do next. It takes care not to suggest creating a
//! second node to a user who already has one.

use std::path::{Path, PathBuf};

use hearth_api::error::UiError;
use hearth_files::state::LIFETIME;
use hearth_home::folder::{OPERATOR, cluster_folders, parent_data_directory};
use hearth_monitor::lifetime::{Service, StopReason, stop_reason};
use hearth_text::text;

use crate::data_folder::{
    KnownNode, MisplacedNode, absolute, display_path, first_restore_command, first_start_command,
    has_node, other_nodes, retry_with, start_command, status_command,
};
use crate::node::{NodeArguments, log_file};
use crate::{container, output};

/// Fills in a `NotRunning` error. The directory may be a subdirectory of a node, or it may hold a
/// node that's stopped, one that has never run, or none at all.
pub(super) async fn explain(error: UiError, node: &NodeArguments) -> UiError {
    let folder = node.socket_folder();
    if let Some(whole) = enclosing_node(&folder) {
        return UiError {
            message: format!(
                "{} is a subdirectory of the node in {}.",
                display_path(&folder),
                display_path(&whole)
            ),
            stake: String::new(),
            remedy: format!("Use the node's data directory:\n    {}", retry_with(&whole)),
            details: None,
            ..error
        };
    }

    let service = Service::for_data_folder(&folder).await;
    let others = other_nodes(&folder);
    // If the user named a directory, don't suggest the same command for a different node, because
    // it could be an exit. Suggest `hearth status` instead.
    let command_for: fn(&Path) -> String =
        if node.data_dir.is_none() { retry_with } else { status_command };

    // The lifetime record shows that a node has run here before.
    let error = if folder.join(LIFETIME).exists() || service == Service::On {
        stopped(error, node, service)
    } else if has_node(&folder) {
        never_started(error, node)
    } else {
        return missing(error, node, &others, command_for);
    };
    let mut error = with_running_nodes(error, &others, command_for);
    if let Some(misplaced) = MisplacedNode::find(&folder) {
        error.remedy = format!("{}\n  {}", error.remedy, misplaced.explain().await);
    }
    error
}

/// Tells the user about their other nodes that are still running. Call it after saying that a node
/// is stopped.
pub(crate) fn mention_running_nodes(stopped: &Path) {
    for node in other_nodes(stopped).iter().filter(|node| node.is_running) {
        output::stderr_line(format!(
            "{} To see it:\n  {}",
            still_running(node),
            status_command(&node.directory)
        ));
    }
}

/// If `folder` belongs to one of a node's clusters or to its SSV operator, returns that node's data
/// directory.
fn enclosing_node(folder: &Path) -> Option<PathBuf> {
    let folder = absolute(folder);
    let above = if folder.ends_with(OPERATOR) {
        folder.parent()?.to_owned()
    } else {
        parent_data_directory(&folder)?
    };
    Some(above).filter(|above| has_node(above))
}

/// The error for a node that has run before, or that the service should be running.
fn stopped(error: UiError, node: &NodeArguments, service: Service) -> UiError {
    let folder = node.socket_folder();
    let start = service.start_command().unwrap_or_else(|| start_command(&folder));
    let remedy = match stop_reason(&folder) {
        Some(StopReason::Export) => text!("error.stopped.exported"),
        None if service == Service::On => text!("error.stopped.service", start),
        _ if container::has_keeper(&folder) => text!("error.stopped.inContainer", start),
        _ if container::is_detected() => text!("error.stopped.container", start),
        Some(StopReason::Owner) | None => text!("error.stopped.start", start),
    };
    let log = match service.journal_command() {
        Some(command) => command,
        None if log_file::path(&folder).exists() => node.command("hearth logs"),
        None => text!("error.stopped.output"),
    };

    UiError {
        message: text!("error.stopped.message", folder = display_path(&folder)),
        stake: text!("error.stopped.stake"),
        remedy: format!("{remedy}\n  Its log: {log}"),
        details: None,
        ..error
    }
}

/// The error for a directory that was just restored, imported or prepared.
fn never_started(error: UiError, node: &NodeArguments) -> UiError {
    let folder = node.socket_folder();
    let mut remedy = format!("Start the node: {}", start_command(&folder));
    if cluster_folders(&folder).is_ok_and(|clusters| !clusters.is_empty()) {
        remedy += "\n  First make sure that nothing else is running with its key shares, or you could be slashed.";
    }

    UiError {
        message: format!("The node in {} hasn't been started yet.", display_path(&folder)),
        stake: text!("error.stopped.stake"),
        remedy,
        details: None,
        ..error
    }
}

/// The error for a directory without a node. It only suggests a new node to a user who has none.
fn missing(
    error: UiError,
    node: &NodeArguments,
    others: &[KnownNode],
    command_for: fn(&Path) -> String,
) -> UiError {
    if !others.is_empty() {
        return UiError {
            stake: String::new(),
            remedy: point_to(others, command_for),
            details: None,
            ..error
        };
    }

    let start = first_start_command(node.data_dir.as_deref());
    let restore = first_restore_command(node.data_dir.as_deref());
    let remedy = format!(
        "If you already have a node, add --data-dir with its directory.\n  \
         Start the node: {start}\n  \
         Or, to move a node here from another computer: {restore}"
    );
    UiError { remedy, details: None, ..error }
}

fn point_to(nodes: &[KnownNode], command_for: fn(&Path) -> String) -> String {
    let subject = if nodes.len() == 1 { "Your node" } else { "A node" };
    let describe = |node: &KnownNode| {
        let state = if node.is_running { "is running in" } else { "is in" };
        format!(
            "{subject} {state} {}. Use:\n    {}",
            display_path(&node.directory),
            command_for(&node.directory)
        )
    };
    Vec::from_iter(nodes.iter().map(describe)).join("\n  ")
}

/// Adds the user's running nodes to an error. They come first in the remedy, because the user
/// probably meant one of them.
fn with_running_nodes(
    mut error: UiError,
    others: &[KnownNode],
    command_for: fn(&Path) -> String,
) -> UiError {
    let running = Vec::from_iter(others.iter().filter(|node| node.is_running));
    if running.is_empty() {
        return error;
    }

    let mut steps = String::new();
    for node in running {
        error.message = format!("{} {}", error.message, still_running(node));
        steps += &format!(
            "If you meant the running node, use:\n    {}\n  ",
            command_for(&node.directory)
        );
    }

    // The original remedy now continues a sentence, so lowercase its first letter.
    let mut letters = error.remedy.chars();
    let first = letters.next().unwrap_or_default().to_ascii_lowercase();
    let remedy = format!("{steps}Otherwise, {first}{}", letters.as_str());
    // "Your node isn't signing" would be wrong for the node that they meant.
    UiError { stake: String::new(), remedy, ..error }
}

fn still_running(node: &KnownNode) -> String {
    format!("Another node is still running, in {}.", display_path(&node.directory))
}

#[cfg(test)]
mod tests {
    use hearth_api::error::ErrorCode;

    use super::*;

    fn known(directory: &str, is_running: bool) -> KnownNode {
        KnownNode { directory: directory.into(), is_running }
    }

    fn not_running() -> UiError {
        UiError::new(ErrorCode::NotRunning, None)
    }

    #[test]
    fn new_node_is_suggested_only_to_a_user_without_one() {
        let node = NodeArguments { data_dir: Some("typo".into()), json: false };
        let remedy =
            |others: &[KnownNode]| missing(not_running(), &node, others, status_command).remedy;
        assert!(remedy(&[]).contains(&start_command(Path::new("typo"))));
        assert!(remedy(&[]).contains("hearth backup restore FILE --data-dir "));

        for is_running in [true, false] {
            let remedy = remedy(&[known("/srv/node", is_running)]);
            assert!(
                remedy.contains("hearth status --data-dir /srv/node") && !remedy.contains(" run "),
                "{remedy}"
            );
        }
    }

    #[test]
    fn stopped_node_is_reported_with_the_running_ones() {
        let others = [known("/srv/running", true), known("/srv/old", false)];
        let error = with_running_nodes(not_running(), &others, status_command);
        assert!(error.message.contains("still running") && error.stake.is_empty(), "{error:?}");
        assert!(error.remedy.contains("hearth status --data-dir /srv/running"), "{error:?}");
        assert!(!error.remedy.contains("/srv/old"), "{error:?}");
    }
}
