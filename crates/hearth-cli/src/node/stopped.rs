//! Words about a node that does not answer, from its data folder and its service.

use hearth_api::error::UiError;
use hearth_files::state::LIFETIME;
use hearth_monitor::lifetime::{Service, StopReason, stop_reason};
use hearth_text::text;

use crate::node::{NodeArguments, log_file};

/// Completes the error of a connection that has found no node.
pub(crate) async fn explain(error: UiError, node: &NodeArguments) -> UiError {
    let folder = node.folder();
    let service = Service::of_folder(&folder).await;
    if !folder.join(LIFETIME).exists() && service != Service::On {
        return error;
    }

    let start = node.command("hearth run --wait-for-cluster");
    let remedy = match stop_reason(&folder) {
        Some(StopReason::Export) => text!("error.stopped.exported"),
        None if service == Service::On => text!("error.stopped.service", start),
        Some(StopReason::Owner) | None => text!("error.stopped.start", start),
    };
    let log = match service.journal_command() {
        Some(command) => command,
        None if log_file::path(&folder).exists() => node.command("hearth logs"),
        None => text!("error.stopped.output"),
    };
    let shown = std::path::absolute(&folder).unwrap_or(folder);
    UiError {
        message: text!("error.stopped.message", folder = shown.display()),
        stake: text!("error.stopped.stake"),
        remedy: format!("{remedy}\n  Its log: {log}"),
        details: None,
        ..error
    }
}
