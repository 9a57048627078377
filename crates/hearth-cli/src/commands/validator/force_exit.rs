//! `hearth validator force-exit`: a transaction for the withdrawal wallet, or a proposal to a shared stake's Safe.

use std::process::ExitCode;

use hearth_api::commands::StatusRequest;
use hearth_api::error::{ErrorCode, UiError};
use hearth_types::ClusterId;

use super::{lookup, stake};
use crate::commands::safe;
use crate::node::{NodeArguments, asking};
use crate::service::block_on;

pub(super) fn run(arguments: stake::ForceExit, node: &NodeArguments) -> anyhow::Result<ExitCode> {
    // A file for Safe's own app works even if the members' nodes don't.
    let wants_safe_file = arguments.signing.wallet.safe.is_some();
    if !wants_safe_file && let Some(cluster) = block_on(shared_stake_with(&arguments.subject.validator, node))??
    {
        let signing = safe::Signing::new(&arguments.signing.wallet, arguments.signing.yes);
        return asking(safe::propose_exit(node, cluster, signing));
    }
    stake::perform(&stake::Command::ForceExit(arguments), node)
}

/// The cluster with this validator, if its stake is shared.
async fn shared_stake_with(validator: &str, node: &NodeArguments) -> Result<Option<ClusterId>, UiError> {
    let mut client = match node.connect().await {
        Err(error) if error.code == ErrorCode::NotRunning => return Ok(None),
        connected => connected?,
    };

    let view = client.status(StatusRequest {}).await?;
    let shared = view.clusters.iter().filter(|cluster| cluster.shared.is_some());
    match lookup::clusters_with(&mut client, shared, validator).await?.as_slice() {
        [] => Ok(None),
        [only] => Ok(Some(only.id)),
        _ => Err(UiError::value_refused(
            "Several validators start with these digits. Enter the whole public key.",
        )),
    }
}
