//! `hearth config` and `hearth config skip`: the choices of the setup, without a window.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use hearth_api::settings::{ChangeSettingsRequest, NodeSettings, SettingsReply, SettingsRequest};
use hearth_api::setup::{SetupStepKind, SkipStepRequest};

use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, asking};
use crate::output::print_json;
use crate::given::FreeText;
use crate::output;

/// Options of `hearth config`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Name that the other operators see.
    #[arg(long, value_name = "NAME", allow_hyphen_values = true, value_parser = FreeText)]
    nickname: Option<String>,
    /// Beacon nodes in order of preference. They replace the present ones.
    #[arg(long, num_args = 1.., value_name = "URL")]
    beacon_node: Option<Vec<String>>,
    /// Execution client, for contract wallets and SSV Network. An empty text removes it.
    #[arg(long, value_name = "URL")]
    execution_client: Option<String>,
    /// Addresses to listen on for other operators, such as 0.0.0.0:3610. A cluster in its own folder needs --cluster.
    #[arg(long, num_args = 1.., value_name = "IP:PORT")]
    listen: Option<Vec<String>>,
    #[command(flatten)]
    which: ClusterArguments,
    #[command(flatten)]
    node: NodeArguments,
}

/// Options of `hearth config skip`.
#[derive(Args)]
pub(crate) struct SkipArguments {
    /// The step.
    step: Step,
    /// Open the step again.
    #[arg(long)]
    undo: bool,
    #[command(flatten)]
    node: NodeArguments,
}

/// Steps that can wait.
#[derive(Clone, Copy, ValueEnum)]
enum Step {
    /// Your name.
    Name,
    /// The Ethereum clients.
    Clients,
    /// The start at boot.
    Boot,
    /// Alerts on your phone.
    Phone,
}

impl Step {
    const fn kind(self) -> SetupStepKind {
        match self {
            Self::Name => SetupStepKind::Name,
            Self::Clients => SetupStepKind::Clients,
            Self::Boot => SetupStepKind::Boot,
            Self::Phone => SetupStepKind::Phone,
        }
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    asking(async {
        let mut node = arguments.node.connect_for_setup().await?;
        let cluster = arguments.which.of(&mut node).await?;
        let change = ChangeSettingsRequest {
            nickname: arguments.nickname.clone(),
            beacon_nodes: arguments.beacon_node.clone(),
            execution_client: arguments.execution_client.clone(),
            listen: arguments.listen.clone(),
            ..ChangeSettingsRequest::default()
        };
        let reply = if change == ChangeSettingsRequest::default() {
            node.settings(SettingsRequest { cluster }).await?
        } else {
            node.change_settings(ChangeSettingsRequest { cluster, ..change }).await?
        };
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(text(&reply, &arguments.node));
        }
        Ok(ExitCode::SUCCESS)
    })
}

fn text(reply: &SettingsReply, node: &NodeArguments) -> String {
    let NodeSettings { nickname, beacon_nodes, execution_client, listen, .. } = &reply.settings;
    let row = |name: &str, value: &str| {
        format!("  {name:<18}{}", output::plain(if value.is_empty() { "not set" } else { value }))
    };
    let mut lines = vec![
        row("nickname", nickname),
        row("beacon-nodes", &beacon_nodes.join(", ")),
        row("execution-client", execution_client.as_deref().unwrap_or_default()),
        row("listen", &listen.join(", ")),
        format!("\nAll settings are in {}.", reply.file),
    ];
    if !reply.command_line.is_empty() {
        let names = reply.command_line.join(", ").replace('_', "-");
        lines.push(format!("The command that has started the node overrides: {names}."));
    }
    if reply.restart_needed {
        lines.push(format!("The node uses the changes after a restart: {}", node.command("hearth restart")));
    }
    lines.join("\n")
}

pub(crate) fn skip(SkipArguments { step, undo, node }: &SkipArguments) -> anyhow::Result<ExitCode> {
    asking(async {
        let request = SkipStepRequest { step: step.kind(), skipped: !undo };
        let reply = node.connect_for_setup().await?.skip_step(request).await?;
        if node.json {
            print_json(&reply);
        } else {
            let effect = if *undo { "The step is open again." } else { "The step returns as a task." };
            output::line(format!("{effect} For the next one: {}", node.command("hearth status")));
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Command that skips a step, if it can wait.
pub(crate) fn skip_command(kind: SetupStepKind) -> Option<String> {
    let step = Step::value_variants().iter().find(|step| step.kind() == kind)?;
    Some(format!("hearth config skip {}", step.to_possible_value()?.get_name()))
}
