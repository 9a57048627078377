//! History of the execution client that Hearth runs, for a node that starts.

use std::path::Path;

use hearth_api::clients::ClientLayer;
use hearth_files::state::{CLIENTS, StateFile};
use serde::{Deserialize, Serialize};

use crate::setup::Setup;

#[derive(Deserialize, Serialize)]
struct Stored {
    setup: Setup,
}

/// Whether this is the address of an execution client that Hearth runs without its old logs. Blocks.
pub fn prunes_logs(data_folder: &Path, url: &str) -> bool {
    let Ok(Some(Stored { setup })) = StateFile::new(data_folder, CLIENTS).read() else { return false };
    let is_own = setup.ports.url(ClientLayer::Execution) == url.trim_end_matches('/');
    let recipe = &setup.client(ClientLayer::Execution).package.client.recipe;
    is_own && recipe.log_days(setup.short_history).is_some()
}
