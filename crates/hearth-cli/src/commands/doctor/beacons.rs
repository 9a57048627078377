//! `hearth doctor beacons`: has the node look for beacon nodes, or test the given URLs.

use std::io::IsTerminal;
use std::process::ExitCode;

use clap::Args;
use hearth_api::beacons::{
    AddressProblem, FindBeaconsReply, FindBeaconsRequest, FoundBeacon, SearchHomeRequest,
};
use hearth_api::client::Client;
use hearth_api::error::UiError;
use hearth_text::text;

use crate::commands::status::beacon_state;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;

/// Options of `hearth doctor beacons`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    /// URLs to test. Default: the usual ports on this computer, including those of Eth Docker and
    /// Dappnode
    #[arg(value_name = "URL")]
    urls: Vec<String>,
    /// Also search your home network. Press Ctrl-C to stop the search.
    #[arg(long, conflicts_with = "urls")]
    home: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let request = FindBeaconsRequest { urls: arguments.urls.clone() };
        let mut node = arguments.node.connect().await?;
        let mut reply = node.find_beacons(request).await?;
        if arguments.home {
            search_home(&mut node, &mut reply).await?;
        }
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(describe(&reply, arguments));
        }
        Ok(if reply.found.is_empty() { ExitCode::FAILURE } else { ExitCode::SUCCESS })
    })
}

/// Has the node search the home network one batch of addresses at a time, and adds what it finds to
/// `reply`.
async fn search_home(node: &mut Client, reply: &mut FindBeaconsReply) -> Result<(), UiError> {
    let mut checked = 0;
    loop {
        let part = node.search_home(SearchHomeRequest { checked }).await?;
        reply.found.extend(part.found);
        if std::io::stderr().is_terminal() {
            output::stderr_line(format!("{} of {} addresses checked", part.checked, part.total));
        }

        // Stop when every address has been checked, or if the search makes no progress.
        if part.checked >= part.total || part.checked <= checked {
            reply.looked_at.extend(part.networks);
            return Ok(());
        }
        checked = part.checked;
    }
}

fn describe(reply: &FindBeaconsReply, Arguments { urls, home, .. }: &Arguments) -> String {
    if reply.found.is_empty() {
        let next = if *home {
            "\nA beacon node on another computer must be set up to accept remote connections \
             (docs/install.md)."
        } else if urls.is_empty() {
            "\nTo search the home network as well, run: hearth doctor beacons --home"
        } else {
            ""
        };
        return format!(
            "No beacon node responded at {}.{next}\n\n{}",
            reply.looked_at.join(", "),
            stack_advice()
        );
    }

    let rows = reply.found.iter().map(row).collect::<Vec<_>>().join("\n");
    if !urls.is_empty() {
        return rows;
    }

    let mut advice =
        "To use clients that you run yourself, run: hearth config set beacon-nodes URL".to_owned();
    if reply.found.iter().any(|found| found.execution_client.is_some()) {
        advice += "\nThen run: hearth config set execution-client URL";
    } else {
        advice += "\n";
        advice += &text!("stacks.noExecution");
    }
    format!("{rows}\n\n{advice}")
}

/// Explains what to enable in Eth Docker or Dappnode so that the search can find their clients.
fn stack_advice() -> String {
    let docker = if hearth_beacon::has_container_network() {
        vec![AddressProblem::LocalhostInContainer.remedy() + "."]
    } else {
        vec![text!("stacks.ethDocker"), text!("stacks.ethDockerElsewhere")]
    };
    [docker, vec![text!("stacks.dappnode"), text!("stacks.keepPrivate")]].concat().join("\n\n")
}

fn row(found: &FoundBeacon) -> String {
    let mut facts = vec![beacon_state(found.state)];
    facts.extend(found.network.clone());
    facts.extend(found.latency_ms.map(|ms| format!("{ms} ms")));
    facts.extend(found.version.clone());
    let error = found.error.as_ref().map(|error| format!("\n  {error}")).unwrap_or_default();
    let execution = found
        .execution_client
        .as_ref()
        .map(|url| format!("\n  Execution client: {url}"))
        .unwrap_or_default();
    format!("{}  {}{execution}{error}", found.url, facts.join(" · "))
}
