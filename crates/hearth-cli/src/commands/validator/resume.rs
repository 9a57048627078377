//! `hearth validator resume`: lets the node sign again after it has paused because of a slashing, a
//! doppelganger, or a chain that isn't finalizing.

use std::process::ExitCode;

use clap::Args;
use hearth_api::commands::ResumeRequest;
use hearth_types::ExecutionAddress;
use hearth_types::typed::{AddressError, PayeeAddress, Prefixed};

use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;

/// Options of `hearth validator resume`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
    /// For SSV operators: resume this account's validators. Required if several accounts have
    /// validators that are paused.
    #[arg(long, value_name = "ADDRESS", value_parser = account)]
    owner: Option<ExecutionAddress>,
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let cluster = arguments.which.resolve_cluster(&mut node).await?;

        if !arguments.node.json {
            output::line(
                "First find out why the validators were slashed, or which other client signed for them, and \
                 stop that client. It's usually the one that had the full key before the cluster did. The \
                 validators are at risk for as long as it's running.\n\
                 If this node is waiting because the chain isn't finalizing, only continue if its signing \
                 history has never been lost or restored, it has attested with its current key shares, and no \
                 other client has used the keys since. Never continue for a split key that the cluster \
                 hasn't attested with yet, because the validator could be slashed. \
                 That wait ends once the chain justifies a new checkpoint.\n\
                 If you're an SSV operator, ask the validators' owner first. See `hearth validator resume \
                 --help`.",
            );
        }

        if !arguments.yes && !ask_to_confirm("Resume signing? Type yes to continue:", "yes") {
            output::stderr_line("Signing was not resumed.");
            return Ok(ExitCode::FAILURE);
        }

        let reply = node.resume(ResumeRequest { cluster, owner: arguments.owner }).await?;
        if arguments.node.json {
            print_json(&reply);
        } else {
            output::line(
                "Your node will resume signing, unless `hearth status` shows another reason not to. Each of \
                 the other operators must run this command on their own node.",
            );
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Parses `--owner`. The account only selects validators and receives no funds, so it doesn't need
/// a checksum.
fn account(text: &str) -> Result<ExecutionAddress, AddressError> {
    let typed =
        || text.parse::<Prefixed<PayeeAddress>>().map(|address| address.for_lookup().account());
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
