//! `hearth alerts`: lists the node's current and past alerts, and snoozes them.
//!
//! An alert is a problem that the operator should know about. The submodules show how to fix one,
//! set up notifications, and print files for external monitoring.

mod channels;
mod fix;
mod metrics;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use hearth_api::alerts::{Alert, SnoozeRequest};
use hearth_api::commands::{AlertsReply, AlertsRequest, StatusRequest};
use hearth_api::view::NodeView;

use self::fix::fix;
use crate::commands::cluster::away::end_ms;
use crate::commands::status::alert_lines;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::words::now_ms;

/// Options of `hearth alerts`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    /// Explain each alert, and show its code.
    #[arg(long)]
    why: bool,
    /// Number of past alerts to show, newest first.
    #[arg(long, default_value_t = 5, value_name = "NUMBER")]
    past: u32,
    #[command(subcommand)]
    command: Option<Command>,
}

/// Subcommands of `hearth alerts`. Without one, the command lists the alerts.
#[derive(Subcommand)]
enum Command {
    /// Show how to fix an active alert, step by step.
    ///
    /// In a terminal, this keeps running until the alert is resolved, and checks off each step that
    /// your node detects. For alerts that aren't active, see: hearth alerts handbook
    Fix {
        /// Code of an active alert, such as not_signing. Default: the most severe active alert
        code: Option<String>,
    },
    /// Pause notifications for an active alert, for up to a week or until the node restarts.
    Snooze {
        /// The alert's code, such as disk_low.
        code: String,
        /// How long to snooze, such as 30m, 2h or 3d. Use `until 9:00` to set an end time, or `end`
        /// to stop snoozing.
        #[arg(value_name = "TIME", num_args = 1..=2, default_value = "1h")]
        time: Vec<String>,
    },
    /// Set up notifications by ntfy, Telegram, email or webhook.
    Channels(channels::Arguments),
    /// Print Prometheus alerting rules or a Grafana dashboard.
    #[command(subcommand)]
    Metrics(metrics::Command),
    /// Print troubleshooting steps for every alert as Markdown, for your incident response plan.
    Handbook,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    match &arguments.command {
        Some(Command::Fix { code }) => {
            return run_node_command(fix(&arguments.node, code.as_deref()));
        }
        Some(Command::Snooze { code, time }) => {
            return run_node_command(snooze(&arguments.node, code, time));
        }
        Some(Command::Channels(arguments)) => return channels::run(arguments),
        Some(Command::Metrics(command)) => return Ok(metrics::run(*command)),
        Some(Command::Handbook) => {
            let page = hearth_monitor::monitoring::handbook();
            if arguments.node.json {
                print_json(&page);
            } else {
                output::verbatim(page.trim_end());
            }
            return Ok(ExitCode::SUCCESS);
        }
        None => {}
    }

    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let reply = node.alerts(AlertsRequest { past: arguments.past }).await?;
        if arguments.node.json {
            print_json(&reply);
        } else {
            let view = node.status(StatusRequest {}).await?;
            output::line(text(&reply, &view, arguments.why, now_ms()));
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Pauses notifications for every active alert with this code, or ends the pause.
async fn snooze(
    arguments: &NodeArguments,
    code: &str,
    time: &[String],
) -> anyhow::Result<ExitCode> {
    let until_ms = end_ms(time)?;
    let mut node = arguments.connect().await?;
    let view = node.status(StatusRequest {}).await?;

    let is_meant = |alert: &&Alert| alert.kind.code() == code;
    let mut reply = None;
    for Alert { kind, cluster, .. } in view.alerts.iter().filter(is_meant) {
        reply = Some(
            node.snooze(SnoozeRequest { kind: kind.clone(), cluster: *cluster, until_ms }).await?,
        );
    }

    let Some(reply) = reply else {
        anyhow::bail!(
            "the alert {code} isn't active. To see the codes of your active alerts: {}",
            arguments.command("hearth alerts --why")
        );
    };

    if arguments.json {
        print_json(&reply);
    } else {
        reply
            .current
            .iter()
            .filter(is_meant)
            .for_each(|alert| output::line(alert_lines(&view, alert, now_ms())));
    }
    Ok(ExitCode::SUCCESS)
}

/// Lists the current alerts, followed by the past ones. `why` adds each alert's explanation and
/// code.
fn text(reply: &AlertsReply, view: &NodeView, why: bool, now_ms: u64) -> String {
    let lines_of = |alert: &Alert| {
        let why = if why {
            format!("\n      {} ({})", alert.why, alert.kind.code())
        } else {
            String::new()
        };
        alert_lines(view, alert, now_ms) + &why
    };

    let mut lines = Vec::new();
    if reply.current.is_empty() {
        lines.push("No alerts.".to_owned());
    }
    lines.extend(reply.current.iter().map(lines_of));
    if !reply.past.is_empty() {
        lines.push("\nPast alerts".into());
        lines.extend(reply.past.iter().map(lines_of));
    }
    lines.join("\n")
}
