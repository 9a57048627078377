//! `hearth config skip`: puts off a setup step.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use hearth_api::setup::{SetupStepKind, SkipStepRequest};

use crate::node::{NodeArguments, run_node_command};
use crate::output::{self, print_json};

/// Options of `hearth config skip`.
#[derive(Args)]
pub(super) struct Arguments {
    /// The step to skip.
    step: Step,
    /// Bring back a skipped step.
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
    /// Starting your node at boot.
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

pub(super) fn run(Arguments { step, undo, node }: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let request = SkipStepRequest { step: step.kind(), skipped: !undo };
        let reply = node.connect_for_setup().await?.skip_step(request).await?;
        if node.json {
            print_json(&reply);
        } else {
            let effect = if *undo {
                "The step is no longer skipped."
            } else {
                "Skipped. The step will come back as a task."
            };
            output::line(format!("{effect} For the next step: hearth status"));
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Returns the command that skips a setup step, or `None` if the step can't be skipped.
pub(crate) fn skip_command(kind: SetupStepKind) -> Option<String> {
    let step = Step::value_variants().iter().find(|step| step.kind() == kind)?;
    Some(format!("hearth config skip {}", step.to_possible_value()?.get_name()))
}
