//! `hearth validator force-exit`: a transaction for the withdrawal wallet, or a proposal to a
//! shared stake's Safe.

use std::process::ExitCode;

use hearth_api::commands::StatusRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_api::shared_stake::SharedStakeRequest;
use hearth_api::stake::StakeRequest;
use hearth_types::{Network, ValidatorPubkey};

use super::{lookup, stake};
use crate::commands::safe;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::service::block_on;

pub(super) fn run(arguments: stake::ForceExit, node: &NodeArguments) -> anyhow::Result<ExitCode> {
    if let Some(chain_id) = arguments.network {
        block_on(check_network(chain_id, node))??;
    }

    // A file for Safe's own app works even if the members' nodes don't.
    let wants_safe_file = arguments.signing.wallet.safe.is_some();
    let shared_stake = if wants_safe_file {
        None
    } else {
        block_on(shared_stake_with(&arguments.subject.validator, node))??
    };
    let Some(target) = shared_stake else {
        return stake::perform(&stake::Command::ForceExit(arguments), node);
    };

    output::stderr_line(
        "This stake is shared, so the exit is a proposal to the members of its Safe. If your node can't make one, add \
         --safe FILE to get a file for Safe's own app.\n",
    );
    let signing = safe::Signing::new(&arguments.signing.wallet, arguments.signing.yes);
    run_node_command(safe::propose_exit(target, signing))
}

/// Fails if the running node isn't on the network from `--network`. The node would prepare the exit
/// for its own network, where the same index belongs to a different validator.
async fn check_network(chain_id: u64, node: &NodeArguments) -> Result<(), UiError> {
    let mut client = match node.connect().await {
        Err(error) if error.code == ErrorCode::NotRunning => return Ok(()),
        connected => connected?,
    };
    let Some(followed) = client.status(StatusRequest {}).await?.network else { return Ok(()) };

    if Network::public()
        .any(|network| network.chain_id == chain_id && network.name == followed.name)
    {
        return Ok(());
    }
    Err(UiError::value_refused(format!(
        "Your node is on {}, but --network specifies a different network. Remove that option, or stop the \
         node first.",
        followed.name
    )))
}

/// The shared stake with this validator, if the node has one.
pub(super) async fn shared_stake_with<'a>(
    validator: &str,
    node: &'a NodeArguments,
) -> Result<Option<safe::Target<'a>>, UiError> {
    // This command works for any validator on the chain, so the start of a key would be ambiguous.
    if validator.parse::<u64>().is_err() && validator.parse::<ValidatorPubkey>().is_err() {
        return Ok(None);
    }

    let mut client = match node.connect().await {
        Err(error) if error.code == ErrorCode::NotRunning => return Ok(None),
        connected => connected?,
    };

    let view = client.status(StatusRequest {}).await?;
    let shared = view.clusters.iter().filter(|cluster| cluster.shared.is_some());
    let found = lookup::clusters_with(&mut client, shared, validator).await?;
    if let Some(cluster) = found.first() {
        return Ok(Some(safe::Target { node, cluster: Some(cluster.id) }));
    }

    // The status doesn't list a cluster that this operator has left.
    let Ok(left) = client.shared_stake(SharedStakeRequest { cluster: None }).await else {
        return Ok(None);
    };
    // A beacon node must not turn one of the operator's other validators into that stake's.
    if !lookup::clusters_with(&mut client, view.own_clusters(), validator).await?.is_empty() {
        return Ok(None);
    }

    // A failed lookup isn't an error, because an exit can be forced without a beacon node.
    let key = match validator.parse::<ValidatorPubkey>() {
        Ok(key) => Some(key),
        Err(_) => {
            let request = StakeRequest { validator: validator.to_owned() };
            client.stake(request).await.ok().map(|stake| stake.pubkey)
        }
    };
    let is_left_stake = key.is_some_and(|key| key.to_string() == left.validator);
    Ok(is_left_stake.then_some(safe::Target { node, cluster: None }))
}
