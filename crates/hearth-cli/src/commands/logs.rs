//! `hearth logs`: shows, filters and follows the node's log. While the node is stopped, it reads
//! the log file instead.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context;
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use hearth_api::client::Client;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::logs::{LogLevel, LogLine, LogsReply, LogsRequest, MAX_LINES};
use hearth_monitor::lifetime::Service;
use hearth_types::Slot;

use crate::node::log_file;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::words::{moment, now_ms};

const DEFAULT_LINES: u32 = 200;
/// How often `--follow` asks the node for new lines.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Options of `hearth logs`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show only lines that contain all of these words.
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Show only lines at this level or above.
    #[arg(long, default_value = LogLevel::default().name(), value_parser = level())]
    level: LogLevel,
    /// Show only lines from this component, such as node, p2p or beacon.
    #[arg(long, value_name = "NAME")]
    component: Option<String>,
    /// Show only lines about this slot or its duties.
    #[arg(long, value_name = "SLOT")]
    slot: Option<u64>,
    /// Number of lines to show, at most 1000.
    #[arg(long = "limit", short = 'n', default_value_t = DEFAULT_LINES, value_name = "NUMBER")]
    lines: u32,
    /// Keep printing new lines as they arrive. With --json, each line is a JSON object.
    #[arg(long, short = 'f')]
    follow: bool,
    /// Explain what each type of event means and what to do about it, the first time it appears.
    /// Debug lines aren't explained.
    #[arg(long)]
    explain: bool,
    #[command(flatten)]
    node: NodeArguments,
}

/// Prints log lines as text, with explanations if the user has asked for them.
struct Printer {
    explains: bool,
    /// The explanations that have already been printed. Each one appears only once.
    printed: BTreeSet<&'static str>,
}

impl Printer {
    fn from_arguments(arguments: &Arguments) -> Self {
        Self { explains: arguments.explain, printed: BTreeSet::new() }
    }

    /// Prints a line. Returns `false` if standard output has been closed or has failed.
    fn print(&mut self, line: &LogLine) -> bool {
        let is_open = output::next_line(text(line));
        if self.explains
            && let Some(meaning) = meaning(line)
            && self.printed.insert(meaning)
        {
            return output::next_line(format!("    {meaning}"));
        }
        is_open
    }
}

/// Returns the explanation for a line. A line without one gets a general hint, unless it's more
/// detailed than `info`.
fn meaning(line: &LogLine) -> Option<&'static str> {
    let unknown = "This line has no explanation. It may come from a library. For help, run: hearth doctor report";
    line.explanation().or_else(|| (line.level <= LogLevel::Info).then_some(unknown))
}

fn level() -> impl TypedValueParser<Value = LogLevel> {
    PossibleValuesParser::new(LogLevel::ALL.map(LogLevel::name))
        .map(|name| LogLevel::named(&name).unwrap_or_default())
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let request = LogsRequest {
        level: arguments.level,
        component: arguments.component.clone(),
        slot: arguments.slot.map(Slot::new),
        text: arguments.words.join(" "),
        limit: Some(arguments.lines),
        ..LogsRequest::default()
    };
    run_node_command(async {
        match arguments.node.connect().await {
            Ok(node) => show(node, request, arguments).await,
            Err(error) if error.code == ErrorCode::NotRunning => {
                stopped(&request, arguments, error).await
            }
            Err(error) => Err(error.into()),
        }
    })
}

async fn show(
    mut node: Client,
    mut request: LogsRequest,
    arguments: &Arguments,
) -> anyhow::Result<ExitCode> {
    let reply = node.logs(request.clone()).await?;
    if !arguments.follow {
        print(&reply, arguments);
        return Ok(ExitCode::SUCCESS);
    }

    let mut printer = Printer::from_arguments(arguments);
    let mut print_one = |line: &LogLine| {
        let object = if arguments.node.json { serde_json::to_string(line).ok() } else { None };
        match object {
            Some(object) => output::next_line(object),
            None => printer.print(line),
        }
    };

    // Follow the log until standard output is closed, for example by `head`.
    let mut is_open = reply.lines.iter().all(&mut print_one);
    request.limit = u32::try_from(MAX_LINES).ok();
    let mut last = reply.last;
    while is_open {
        tokio::time::sleep(POLL_INTERVAL).await;
        let reply = node.logs(LogsRequest { after: Some(last), ..request.clone() }).await?;
        if reply.more {
            output::stderr_line("(too many lines at once, so some were skipped)");
        }
        is_open = reply.lines.iter().all(&mut print_one);
        last = reply.last;
    }
    Ok(ExitCode::SUCCESS)
}

/// Shows the log file that the app's node writes, which also says why the node stopped. Returns
/// `error` if there's no such file.
async fn stopped(
    request: &LogsRequest,
    arguments: &Arguments,
    error: UiError,
) -> anyhow::Result<ExitCode> {
    let path = log_file::path(&arguments.node.folder());
    if !path.exists() {
        return Err(error.into());
    }

    let lines =
        log_file::last_lines(&path).with_context(|| format!("cannot read {}", path.display()))?;
    output::stderr_line(format!(
        "The node isn't running. These lines are from {}.\n",
        path.display()
    ));
    crate::node::mention_running_nodes(&arguments.node.folder());
    print(&request.answer(&lines), arguments);

    if let Some(command) =
        Service::for_data_folder(&arguments.node.folder()).await.journal_command()
    {
        output::stderr_line(format!("\nThe service has its own log: {command}"));
    }
    Ok(ExitCode::SUCCESS)
}

fn print(reply: &LogsReply, arguments: &Arguments) {
    if arguments.node.json {
        print_json(reply);
    } else if reply.lines.is_empty() {
        output::stderr_line("No matching lines.");
    } else {
        let mut printer = Printer::from_arguments(arguments);
        let _is_open = reply.lines.iter().all(|line| printer.print(line));
    }
}

/// Formats a log line.
pub(crate) fn text(line: &LogLine) -> String {
    let LogLine { at_ms, level, component, message, fields, .. } = line;
    let level = level.name().to_uppercase();
    format!("{}  {level:<5}  {component:<8}  {message}  {fields}", moment(*at_ms, now_ms()))
        .trim_end()
        .to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_line_but_a_detail_has_an_explanation_or_says_that_it_has_none() {
        let found = |level, message: &str| {
            meaning(&LogLine { level, message: message.into(), ..LogLine::default() })
                .unwrap_or_default()
        };
        assert!(found(LogLevel::Warn, "duty missed").contains("failed on your node"));
        assert!(
            found(LogLevel::Error, "duty missed slot=7").contains("failed on your node"),
            "from the log file"
        );
        assert!(found(LogLevel::Error, "thread 'main' panicked").contains("no explanation"));
        assert_eq!(found(LogLevel::Debug, "signed"), "");
    }
}
