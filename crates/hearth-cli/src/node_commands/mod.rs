//! Commands for the running node.

mod alerts;
mod away;
mod beacons;
mod channels;
mod charon_seat;
mod charter;
mod checks;
mod clients;
mod committee;
mod deposit;
mod diagnostics;
mod diversity;
mod drill;
mod duties;
mod earnings;
mod exit;
mod fee_recipient;
mod fix;
mod key_change;
mod keys;
mod live_drill;
mod lobby;
mod log_file;
mod logs;
pub(crate) mod moved_keys;
mod old_client;
mod own_part;
mod performance;
mod plan;
mod reach;
mod report;
mod restart;
mod resume;
mod safe;
mod settings;
mod slashing;
mod split;
pub(crate) mod ssv_input;
pub(crate) mod ssv_operator;
mod stake;
mod status;
mod stop;
mod stopped;
mod tell;
mod to_do;
mod update;
mod validators;
mod watch;
mod which;
mod words;

use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

pub(crate) use alerts::{Arguments as AlertsArguments, run as alerts};
pub(crate) use away::{Arguments as AwayArguments, run as away};
pub(crate) use beacons::{Arguments as BeaconsArguments, run as beacons};
pub(crate) use channels::{Arguments as ChannelsArguments, run as channels};
pub(crate) use charter::{Arguments as CharterArguments, run as charter};
pub(crate) use checks::{Arguments as ChecksArguments, run as checks};
use clap::Args;
pub(crate) use clients::{Arguments as ClientsArguments, run as clients};
pub(crate) use committee::{Arguments as CommitteeArguments, run as committee};
pub(crate) use deposit::{Arguments as DepositArguments, run as deposit};
pub(crate) use diagnostics::{Arguments as DiagnosticsArguments, run as diagnostics};
pub(crate) use diversity::{Arguments as DiversityArguments, run as diversity};
pub(crate) use drill::{Command as DrillCommand, run as drill};
pub(crate) use duties::{Arguments as DutiesArguments, run as duties};
pub(crate) use exit::{Arguments as ExitArguments, run as exit};
pub(crate) use fee_recipient::{Arguments as FeeRecipientArguments, run as fee_recipient};
use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::message::Role;
use hearth_monitor::lifetime::{StopReason, stop_reason};
use hearth_settings::Settings;
use hearth_types::ValidatorPubkey;
pub(crate) use keys::{Arguments as KeysArguments, run as keys};
pub(crate) use lobby::{InviteArguments, JoinArguments, invite, join};
pub(crate) use logs::{Arguments as LogsArguments, run as logs};
pub(crate) use performance::{Arguments as PerformanceArguments, run as performance};
pub(crate) use plan::{Arguments as PlanArguments, run as plan};
pub(crate) use reach::{Arguments as ReachArguments, run as reach};
pub(crate) use report::{Arguments as ReportArguments, run as report};
pub(crate) use restart::{Arguments as RestartArguments, run as restart};
pub(crate) use resume::{Arguments as ResumeArguments, run as resume};
pub(crate) use safe::{Arguments as SafeArguments, run as safe};
pub(crate) use settings::{Arguments as SettingsArguments, SkipArguments, run as settings, skip};
pub(crate) use slashing::{Command as SlashingCommand, run as slashing};
pub(crate) use stake::{Arguments as StakeArguments, run as stake};
pub(crate) use status::{Arguments as StatusArguments, run as status};
pub(crate) use stop::{Arguments as StopArguments, run as stop};
pub(crate) use tell::{Arguments as TellArguments, run as tell};
pub(crate) use update::{Arguments as UpdateArguments, run as update};
pub(crate) use validators::{Arguments as ValidatorsArguments, run as validators};
pub(crate) use watch::{Arguments as WatchArguments, run as watch};
pub(crate) use words::now_ms;

use crate::data_folder::data_folder;
use crate::given::path;
use crate::output;

/// Options that select the node and the form of the answer.
#[derive(Args)]
pub(crate) struct NodeArguments {
    /// Data folder of the node. Default: hearth, or that of the app if there is none here
    #[arg(long, global = true, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
    /// Print the answer as JSON.
    #[arg(long, global = true)]
    json: bool,
}

impl NodeArguments {
    async fn connect(&self) -> Result<Client, UiError> {
        match Client::connect(&self.folder(), Role::Cli).await {
            Err(error) if error.code == ErrorCode::NotRunning => Err(stopped::explain(error, self).await),
            connected => connected,
        }
    }

    /// Connects to the node for a command that needs no cluster.
    async fn connect_for_setup(&self) -> Result<Client, UiError> {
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

    fn folder(&self) -> PathBuf {
        data_folder(self.data_dir.as_deref())
    }

    /// Returns a command of `hearth` with the option that selects the same node as the current command.
    fn command(&self, given: &str) -> String {
        let folder = self.folder();
        if folder == Path::new("hearth") {
            return given.to_owned();
        }
        format!("{given} --data-dir {}", output::argument(&folder))
    }

    /// Names that the owner gave to validators.
    fn labels(&self) -> Labels {
        Labels(Settings::load(&self.folder()).map(|settings| settings.labels).unwrap_or_default())
    }
}

/// Names of validators.
struct Labels(BTreeMap<ValidatorPubkey, String>);

impl Labels {
    /// Name of a validator in quotes after two blanks, for the end of a line. Empty if there is none.
    fn after(&self, validator: &ValidatorPubkey) -> String {
        self.0.get(validator).map(|label| format!("  {label:?}")).unwrap_or_default()
    }
}

/// Runs a command that asks the node. Prints an error of the node with its stake and remedy.
fn asking(work: impl Future<Output = anyhow::Result<ExitCode>>) -> anyhow::Result<ExitCode> {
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

/// Asks for confirmation. Returns whether the owner types `phrase`, and `false` without a terminal.
pub(crate) fn agreed(question: &str, phrase: &str) -> bool {
    if !std::io::stdin().is_terminal() {
        output::stderr_line("This command needs a confirmation. Without a terminal, add --yes.");
        return false;
    }
    answer(question).is_some_and(|answer| answer.trim().eq_ignore_ascii_case(phrase))
}

/// Asks for a line. `None`: the input has ended.
fn answer(question: &str) -> Option<String> {
    let _shown = write!(std::io::stderr(), "{question} ").and_then(|()| std::io::stderr().flush());
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer).is_ok_and(|bytes| bytes > 0).then_some(answer)
}

/// Prints an answer as JSON.
fn print_json(answer: &impl serde::Serialize) {
    // The answer came as JSON, so it can be written as JSON.
    if let Ok(text) = serde_json::to_string_pretty(answer) {
        output::line(text);
    }
}
