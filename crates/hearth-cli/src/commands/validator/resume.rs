//! `hearth validator resume`.

use std::process::ExitCode;

use clap::Args;
use hearth_api::commands::ResumeRequest;
use hearth_types::ExecutionAddress;
use hearth_types::typed::{AddressError, PayeeAddress, Prefixed};

use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, asking};
use crate::output;
use crate::output::print_json;
use crate::prompt::agreed;

/// Options of `hearth validator resume`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
    /// For an operator of SSV Network: resume the validators of this account. Needed if those of several wait.
    #[arg(long, value_name = "ADDRESS", value_parser = account)]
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
                 As an operator of SSV Network, ask the owner of the validators first: see `hearth validator resume --help`.",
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

/// The account only selects validators, so it needs no checksum.
fn account(text: &str) -> Result<ExecutionAddress, AddressError> {
    let typed = || text.parse::<Prefixed<PayeeAddress>>().map(|address| address.for_lookup().account());
    text.parse::<ExecutionAddress>().or_else(|_| typed())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn owner_needs_no_checksum_and_may_have_a_prefix() {
        let address = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
        for text in [address.to_lowercase(), address.replace('E', "e"), format!("eth:{address}")] {
            assert_eq!(account(&text), Ok(address.parse().unwrap()), "{text}");
        }
        assert!(account("0x5aAe").is_err());
    }
}
