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
use hearth_monitor::lifetime::{StopReason, stop_reason};
use hearth_settings::Settings;
use hearth_types::ValidatorPubkey;

use crate::data_folder::data_folder;
use crate::given::path;
use crate::output;

/// Options that select the node and the form of the answer.
#[derive(Args)]
pub(crate) struct NodeArguments {
    /// Data folder of the node. Default: hearth, or that of the app if there is none here
    #[arg(long, global = true, value_name = "DIR", value_parser = path())]
    pub(crate) data_dir: Option<PathBuf>,
    /// Print the answer as JSON.
    #[arg(long, global = true)]
    pub(crate) json: bool,
}

impl NodeArguments {
    pub(crate) async fn connect(&self) -> Result<Client, UiError> {
        match Client::connect(&self.folder(), Role::Cli).await {
            Err(error) if error.code == ErrorCode::NotRunning => Err(stopped::explain(error, self).await),
            connected => connected,
        }
    }

    /// Connects to the node for a command that needs no cluster.
    pub(crate) async fn connect_for_setup(&self) -> Result<Client, UiError> {
        self.connect().await.map_err(|error| match error.code {
            ErrorCode::NotRunning if stop_reason(&self.folder()) != Some(StopReason::Export) => UiError {
                stake: "Nothing has changed.".into(),
                remedy: format!(
                    "Start a node, and keep it running: {}",
                    self.command("hearth run --wait-for-cluster")
                ),
                ..error
            },
            _ => error,
        })
    }

    pub(crate) fn folder(&self) -> PathBuf {
        data_folder(self.data_dir.as_deref())
    }

    /// Returns a command of `hearth` with the option that selects the same node as the current command.
    pub(crate) fn command(&self, given: &str) -> String {
        let folder = self.folder();
        if folder == Path::new("hearth") {
            return given.to_owned();
        }
        format!("{given} --data-dir {}", output::argument(&folder))
    }

    /// Names that the owner gave to validators.
    pub(crate) fn labels(&self) -> Labels {
        Labels(Settings::load(&self.folder()).map(|settings| settings.labels).unwrap_or_default())
    }
}

/// Names of validators.
pub(crate) struct Labels(pub(crate) BTreeMap<ValidatorPubkey, String>);

impl Labels {
    /// Name of a validator in quotes after two blanks, for the end of a line. Empty if there is none.
    pub(crate) fn after(&self, validator: &ValidatorPubkey) -> String {
        self.0.get(validator).map(|label| format!("  {label:?}")).unwrap_or_default()
    }
}

/// Runs a command that asks the node. Prints an error of the node with its stake and remedy.
pub(crate) fn asking(work: impl Future<Output = anyhow::Result<ExitCode>>) -> anyhow::Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(work).or_else(|error| {
        let UiError { message, stake, remedy, details, .. } = error.downcast()?;
        output::stderr_line(format!("hearth: {message}\n  {stake}\n  What to do: {remedy}"));
        if let Some(details) = details {
            output::stderr_line(format!("  Details: {details}"));
        }
        Ok(ExitCode::FAILURE)
    })
}

