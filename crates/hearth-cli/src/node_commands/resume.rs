//! `hearth resume`.

use std::process::ExitCode;

use clap::Args;
use hearth_api::commands::ResumeRequest;
use hearth_types::ExecutionAddress;

use super::which::ClusterArguments;
use super::{NodeArguments, agreed, asking, print_json};
use crate::output;

/// Options of `hearth resume`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
    /// For an operator of SSV Network: resume the validators of this account. Needed if those of several wait.
    #[arg(long, value_name = "ADDRESS")]
    owner: Option<ExecutionAddress>,
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    asking(async {
        let mut node = arguments.node.connect().await?;
        let cluster = arguments.which.of(&mut node).await?;
        if !arguments.node.json {
            output::line(
                "First find out why validators were slashed, or which other program signed for them, and stop that program. Most often it had \
                 the full key before the cluster. While it runs, the validators are at risk.\n\
                 If this node waits because the chain does not finalize: continue only if its signing history was never lost or \
                 restored, and no other program has used its key shares. Never continue for a split key for which the cluster has not \
                 attested yet: the validator could be slashed. That wait ends when the chain justifies again.\n\
                 As an operator of SSV Network, ask the owner of the validators first: see `hearth resume --help`.",
            );
        }
        if !arguments.yes && !agreed("Resume signing? Type yes to continue:", "yes") {
            output::stderr_line("Signing was not resumed.");
            return Ok(ExitCode::FAILURE);
        }
        let reply = node.resume(ResumeRequest { cluster, owner: arguments.owner }).await?;
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(
                "This node signs again, unless `hearth status` shows another reason. Each other operator must run this command for their own node.",
            );
        }
        Ok(ExitCode::SUCCESS)
    })
}
