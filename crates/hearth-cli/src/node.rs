//! The connection from a command to the running node.

pub(crate) mod log_file;
mod stopped;
pub(crate) mod which;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_settings::Settings;
use hearth_types::ValidatorPubkey;

pub(crate) use self::stopped::mention_running_nodes;
use crate::data_folder::{data_folder, node_folder};
use crate::given::path;
use crate::output;

/// Options that select the node and the form of the answer.
#[derive(Args)]
pub(crate) struct NodeArguments {
    /// The node's data directory. Default: ./hearth if it contains a node, otherwise the directory
    /// that the app and the service use (~/.local/share/hearth on Linux)
    #[arg(long, global = true, value_name = "DIR", value_parser = path())]
    pub(crate) data_dir: Option<PathBuf>,
    /// Print the result as JSON.
    #[arg(long, global = true)]
    pub(crate) json: bool,
}

impl NodeArguments {
    /// Connects to the node's local socket. If it isn't running, the error says what to do about
    /// it.
    pub(crate) async fn connect(&self) -> Result<Client, UiError> {
        match Client::connect(&self.socket_folder(), Role::Cli).await {
            Err(error) if error.code == ErrorCode::NotRunning => {
                Err(stopped::explain(error, self).await)
            }
            connected => connected,
        }
    }

    /// Like [`Self::connect`], for a command that doesn't need a cluster. If the node isn't
    /// running, the error leaves out the effect on the stake.
    pub(crate) async fn connect_for_setup(&self) -> Result<Client, UiError> {
        self.connect().await.map_err(|error| match error.code {
            ErrorCode::NotRunning => UiError { stake: String::new(), ..error },
            _ => error,
        })
    }

    pub(crate) fn folder(&self) -> PathBuf {
        data_folder(self.data_dir.as_deref())
    }

    /// Like [`Self::folder`], but without the notice about a node that `--yes` has skipped. The
    /// error for a failed connection already points to that node.
    pub(crate) fn socket_folder(&self) -> PathBuf {
        node_folder(self.data_dir.as_deref())
    }

    /// Adds `--data-dir` to a suggested command, so that it selects the same node as the current
    /// one.
    pub(crate) fn command(&self, given: &str) -> String {
        let folder = self.socket_folder();
        if folder == Path::new("hearth") {
            return given.to_owned();
        }
        format!("{given} --data-dir {}", output::argument(&folder))
    }

    /// The names that the user has given to validators. Empty if the settings can't be read.
    pub(crate) fn labels(&self) -> Labels {
        Labels(Settings::load(&self.folder()).map(|settings| settings.labels).unwrap_or_default())
    }
}

/// Names of validators.
pub(crate) struct Labels(pub(crate) BTreeMap<ValidatorPubkey, String>);

impl Labels {
    /// A validator's name in quotes, after two spaces, for appending to a line. Empty if it has
    /// none.
    pub(crate) fn after(&self, validator: &ValidatorPubkey) -> String {
        self.0.get(validator).map(|label| format!("  {label:?}")).unwrap_or_default()
    }
}

/// Runs a command that talks to the node.
pub(crate) fn run_node_command(
    work: impl Future<Output = anyhow::Result<ExitCode>>,
) -> anyhow::Result<ExitCode> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}
