//! `hearth restart`: asks the node to restart, now or at a safe time, and waits until it's back.
//!
//! A run is one lifetime of the node. The old run may be of another version, so it's only sent
//! `restart` requests.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use hearth_api::absence::{RestartChoice, RestartReply, RestartRequest};
use hearth_api::beacons::BeaconView;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::settings::{SettingsReply, SettingsRequest};
use hearth_api::view::{NodeState, NodeView};
use hearth_status::RESTART_MS;
use tokio::time::{Instant, sleep, timeout};

use crate::commands::status::{NOT_SIGNING, beacon_line, left_out_line};
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;

/// How long to wait for the node to come back after it has shut down.
const MAX_WAIT: Duration = Duration::from_secs(600);
/// How long the node may be gone before it counts as stopped. A node that was started without
/// `--wait-for-cluster` exits if none of its clusters loads.
const MAX_ABSENCE: Duration = Duration::from_millis(RESTART_MS);
/// How often to check whether a pending restart has been canceled.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How often to try reaching the restarted node.
const RECONNECT_INTERVAL: Duration = Duration::from_secs(1);
/// How many consecutive replies must show that the node is waiting for a beacon node before that's
/// reported. A single request to a beacon node can fail.
const WAITING_ANSWERS: u32 = 3;

const OTHER_VERSION: &str = "Warning: the node has restarted, but it runs a different version of \
    Hearth, so this command can't tell whether it's signing. Run `hearth status` with the copy of \
    Hearth that the node runs.";

/// Options of `hearth restart`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Wait until the other operators agree and no duty is at risk. The command returns after the
    /// restart.
    #[arg(long, conflicts_with_all = ["cancel", "yes"])]
    when_safe: bool,
    /// Cancel an earlier --when-safe request.
    #[arg(long, conflicts_with = "yes")]
    cancel: bool,
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    node: NodeArguments,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;

        let is_question = !(arguments.when_safe || arguments.cancel || arguments.yes);
        if is_question {
            // `Show` is a dry run, which only says what a restart would mean right now.
            let preview = node.restart(RestartRequest { choice: RestartChoice::Show }).await?;
            let lines = [&preview.consequence, &preview.sentence].into_iter();
            lines.filter(|line| !line.is_empty()).for_each(output::stderr_line);
            if !ask_to_confirm("Restart this node now? Type yes to restart it:", "yes") {
                output::stderr_line(
                    "Nothing was restarted. To wait for a safe time: hearth restart --when-safe",
                );
                return Ok(ExitCode::FAILURE);
            }
        }

        let choice = match arguments {
            Arguments { when_safe: true, .. } => RestartChoice::WhenSafe,
            Arguments { cancel: true, .. } => RestartChoice::Cancel,
            _ => RestartChoice::Now,
        };
        let reply = node.restart(RestartRequest { choice }).await?;
        if !arguments.node.json {
            output::line(&reply.sentence);
        }
        if choice == RestartChoice::WhenSafe {
            output::stderr_line(
                "Waiting for a safe time to restart. To cancel: hearth restart --cancel",
            );
        }

        let mut code = ExitCode::SUCCESS;
        if choice != RestartChoice::Cancel {
            match next_run(node, &arguments.node).await {
                Ok(NextRun::Started(view)) => code = report_start(&view, &arguments.node),
                Ok(NextRun::OtherVersion) => output::stderr_line(OTHER_VERSION),
                Ok(NextRun::Canceled) => {
                    output::stderr_line("The request was canceled, so the node won't restart.");
                    return Ok(ExitCode::FAILURE);
                }
                // A node exits if none of its clusters loads, unless it was told to wait for one.
                Err(stopped) if stopped.code == ErrorCode::NotRunning => {
                    let _only_printed = crate::failure::exit_code(Err(stopped.into()));
                    return Ok(ExitCode::from(NOT_SIGNING));
                }
                Err(error) => return Err(error.into()),
            }
        }

        if arguments.node.json {
            print_json(&reply);
        }
        Ok(code)
    })
}

/// Says whether the restarted node is running all of its clusters, and returns the exit code.
fn report_start(view: &NodeView, arguments: &NodeArguments) -> ExitCode {
    for failed in &view.left_out {
        output::stderr_line(left_out_line(failed));
    }
    if view.node.state != NodeState::Running || !view.left_out.is_empty() {
        return ExitCode::from(NOT_SIGNING);
    }

    if !arguments.json {
        output::line("The node is running again.");
    }
    ExitCode::SUCCESS
}

/// What came of a request to restart.
enum NextRun {
    Canceled,
    /// The node is back, but in a version whose state this program can't read.
    OtherVersion,
    Started(Box<NodeView>),
}

/// Waits for the node to restart, and returns the state of its new run.
///
/// If the new run is waiting for a beacon node, this prints the reason right away and keeps
/// waiting, because the beacon node may be restarting too. If no beacon node responds in time, or
/// none is configured, the returned state is that of a node that isn't performing duties yet.
async fn next_run(node: Client, arguments: &NodeArguments) -> Result<NextRun, UiError> {
    let state = async || {
        sleep(POLL_INTERVAL).await;
        arguments.connect().await?.restart(RestartRequest { choice: RestartChoice::Show }).await
    };

    tokio::select! {
        // Check for the shutdown first. The new run has no pending restart either, which would look
        // like a cancellation.
        biased;
        () = node.closed() => {}
        () = wait_until_withdrawn(state) => return Ok(NextRun::Canceled),
    }

    // The latest state, if the node was waiting for a beacon node. It's the result after a timeout.
    let mut last = None;
    let is_back = async {
        let mut waiting = 0;
        let mut last_seen = Instant::now();
        loop {
            let connected = match arguments.connect().await {
                Err(error) if error.code != ErrorCode::NotRunning => None,
                Err(stopped) if last_seen.elapsed() >= MAX_ABSENCE => return Err(stopped),
                connected => connected.ok(),
            };
            if connected.as_ref().is_some_and(|node| node.check_version().is_err()) {
                return Ok(NextRun::OtherVersion);
            }

            if let Some(mut node) = connected
                && let Ok(view) = node.status(StatusRequest {}).await
            {
                last_seen = Instant::now();
                let is_waiting = awaits_beacon_node(&mut node, &view).await;
                waiting = if is_waiting { waiting + 1 } else { 0 };
                if let NodeState::Starting { waiting_for } = &view.node.state
                    && waiting == WAITING_ANSWERS
                {
                    output::stderr_line(waiting_text(waiting_for, &view.beacons));
                }
                if is_over(&view, waiting) {
                    return Ok(NextRun::Started(Box::new(view)));
                }
                last = if is_waiting { Some(NextRun::Started(Box::new(view))) } else { None };
            }
            sleep(RECONNECT_INTERVAL).await;
        }
    };

    let ready = timeout(MAX_WAIT, is_back).await.ok().transpose()?;
    let failed = || UiError::because(ErrorCode::TimedOut, "it hasn't responded since the restart");
    ready.or(last).ok_or_else(failed)
}

/// Whether the command can stop waiting: the node has started, a cluster didn't load, or the node
/// has no beacon node until the user configures one. It never waits for a signature.
///
/// `waiting` is the number of consecutive replies in which the node was waiting for a beacon node.
fn is_over(view: &NodeView, waiting: u32) -> bool {
    view.node.state == NodeState::Running
        || !view.left_out.is_empty()
        || (waiting >= WAITING_ANSWERS && view.beacons.is_empty())
}

/// Whether the node can't start its duties until a beacon node responds, or until the user
/// configures one.
async fn awaits_beacon_node(node: &mut Client, view: &NodeView) -> bool {
    match (&view.node.state, view.beacons.as_slice()) {
        (NodeState::Starting { .. }, []) => {
            // The list may only be empty so far, so check that no beacon node is configured.
            let settings = node.settings(SettingsRequest::default()).await;
            settings.is_ok_and(
                |SettingsReply { settings, command_line, restart_needed, .. }| {
                    settings.beacon_nodes.is_empty()
                        && !restart_needed
                        && !command_line.contains(&"beacon_nodes".into())
                },
            )
        }
        (NodeState::Starting { .. }, beacons) => {
            beacons.iter().all(|beacon| beacon.state.usable() == Some(false))
        }
        _ => false,
    }
}

/// Explains why the restarted node isn't signing.
fn waiting_text(waiting_for: &str, beacons: &[BeaconView]) -> String {
    let mut lines =
        vec![format!("The node is running again, but it isn't signing yet: {waiting_for}.")];
    lines.extend(beacons.iter().map(beacon_line));
    if !beacons.is_empty() {
        lines.push(
            "Waiting for a beacon node to respond. Ctrl-C stops this command, but not the node."
                .into(),
        );
    }
    lines.join("\n")
}

/// Polls until the node says that it has no pending restart. Errors are ignored, because a node
/// that doesn't respond may be restarting.
async fn wait_until_withdrawn(state: impl AsyncFn() -> Result<RestartReply, UiError>) {
    while !matches!(state().await, Ok(RestartReply { waiting: false, .. })) {}
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use hearth_api::view::{FailedCluster, NodeInfo};

    use super::*;

    #[test]
    fn command_waits_for_a_silent_beacon_node_but_not_for_a_missing_one() {
        let starting = || NodeState::Starting { waiting_for: "a beacon node".into() };
        for (name, state, beacons, waiting, expected) in [
            ("performs duties", NodeState::Running, 1, 0, true),
            ("silent beacon node", starting(), 1, WAITING_ANSWERS + 1, false),
            ("none is set", starting(), 0, WAITING_ANSWERS, true),
            ("not known yet", starting(), 0, WAITING_ANSWERS - 1, false),
        ] {
            let node = NodeInfo { state, ..NodeInfo::default() };
            let beacons = vec![BeaconView::default(); beacons];
            let view = NodeView { node, beacons, ..NodeView::default() };
            assert_eq!(is_over(&view, waiting), expected, "{name}");
        }
    }

    #[test]
    fn command_does_not_wait_once_a_cluster_has_failed_to_load() {
        let failed = FailedCluster { folder: "f".into(), reason: "r".into(), cluster: None };
        assert!(is_over(&NodeView { left_out: vec![failed], ..NodeView::default() }, 0));
    }

    #[tokio::test]
    async fn only_an_answer_of_the_node_shows_that_a_request_was_withdrawn() {
        let reply = |waiting| Ok(RestartReply { waiting, ..RestartReply::default() });
        let busy = Err(UiError::new(ErrorCode::Busy, None));
        let answers = RefCell::new(vec![reply(false), reply(false), busy, reply(true)]);
        wait_until_withdrawn(async || {
            answers.borrow_mut().pop().expect("the request was withdrawn")
        })
        .await;
        assert_eq!(answers.into_inner(), [reply(false)]);
    }
}
