//! `hearth stop`: shows how stopping the node affects its clusters, asks for confirmation, and
//! waits until it has stopped.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::{StatusRequest, StopReply, StopRequest};
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::view::Mode;
use hearth_monitor::lifetime::Service;

use crate::data_folder::start_command;
use crate::node::{NodeArguments, mention_running_nodes, run_node_command};
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::words::{duty, now_ms};
use crate::{container, output};

/// How long to wait for the node to exit, on top of the time that it says it needs.
const MAX_WAIT: Duration = Duration::from_secs(15);

const UNKNOWN_STARTER: &str = "Warning: Hearth can't tell what started this node. If a container \
    or your own service restarts it automatically, this command won't keep it off. Stop it there \
    too, for example with `docker stop` or `systemctl disable --now`, before you use its key \
    shares anywhere else.";

/// Options of `hearth stop`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
    /// Allow the app or the service to start the node again, for example after an update.
    #[arg(long)]
    temporary: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;

        // Without `confirmed`, the node only describes what would happen.
        let preview = node.stop(StopRequest { confirmed: false }).await?;
        // A node of another version can be stopped, but doesn't share its status.
        let view = match node.check_version() {
            Ok(()) => Some(node.status(StatusRequest {}).await?),
            Err(_) => None,
        };
        if !arguments.node.json {
            let restart = view.as_ref().and_then(|view| view.restart_advice(now_ms()));
            let lines = [Some(preview.consequence.as_str()), restart].into_iter().flatten();
            lines.filter(|line| !line.is_empty()).for_each(output::line);
        }

        // Warn before the stop, because this command ends with the node if they share a container.
        let folder = arguments.node.folder();
        let has_keeper = container::has_keeper(&folder);
        let service = Service::for_data_folder(&folder).await;
        let is_starter_unknown =
            view.map_or(service != Service::On, |view| view.node.mode == Mode::Unknown);
        let may_be_undone = is_starter_unknown && !has_keeper;
        if may_be_undone && !arguments.temporary {
            output::stderr_line(UNKNOWN_STARTER);
        }

        if !arguments.yes && !ask_to_confirm("Stop this node? Type yes to stop it:", "yes") {
            output::stderr_line("Nothing was stopped.");
            return Ok(ExitCode::FAILURE);
        }

        let reply = node.stop(StopRequest { confirmed: true }).await?;
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(describe_finishing(&reply));
        }

        wait_for_the_end(node, &reply).await?;
        if arguments.temporary {
            hearth_monitor::lifetime::allow_start(&folder);
        }

        if !arguments.node.json {
            let start = service.start_command().unwrap_or_else(|| start_command(&folder));
            output::line(if has_keeper {
                let until = if arguments.temporary { "until" } else { "even if" };
                format!(
                    "Stopped. The container keeps running, and the node stays off {until} the \
                     container restarts. To start it again, run `{start}` in the container."
                )
            } else if may_be_undone {
                format!("Stopped, unless something restarts it. To start it again, run `{start}`.")
            } else if service == Service::On && !arguments.temporary {
                format!("Stopped. It stays off after a reboot. To start it again, run `{start}`.")
            } else {
                format!("Stopped. To start it again, run `{start}`.")
            });
        }
        mention_running_nodes(&folder);
        Ok(ExitCode::SUCCESS)
    })
}

fn describe_finishing(reply: &StopReply) -> String {
    match &reply.finishing {
        Some(pending) => {
            format!("Stopping after the {} in slot {} ...", duty(pending.kind), pending.slot)
        }
        None => "Stopping ...".into(),
    }
}

/// Waits until the node has exited.
async fn wait_for_the_end(node: Client, reply: &StopReply) -> Result<(), UiError> {
    let max_wait = Duration::from_millis(reply.within_ms).saturating_add(MAX_WAIT);
    tokio::time::timeout(max_wait, node.closed()).await.map_err(|_| {
        UiError::because(ErrorCode::TimedOut, "it's still running after being asked to stop")
    })
}
