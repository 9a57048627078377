//! `hearth validator deposit send`: hands the next deposit to a wallet. For a shared stake, which
//! several members fund through a Safe, it proposes the deposit to them instead.

use std::process::ExitCode;

use anyhow::ensure;
use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::committee::Committee;
use hearth_api::shared_stake::SharedStakeRequest;

use super::overrides::SharedOverrides;
use crate::commands::safe;
use crate::commands::validator::stake;
use crate::node::NodeArguments;
use crate::node::which::ClusterArguments;

/// Options of `hearth validator deposit send`.
#[derive(Args)]
pub(super) struct SendArguments {
    #[command(flatten)]
    pub(super) deposit: stake::Deposit,
    /// Confirm that you've checked a payment that your node can't verify. Read its question first.
    #[arg(long, help_heading = "For a shared stake")]
    confirm_checked: bool,
    /// Allow a first deposit even if an operator is offline, has no tested backup, or hasn't proven
    /// their key share.
    #[arg(long, help_heading = "For a shared stake")]
    override_checklist: bool,
}

pub(super) async fn run(
    arguments: &SendArguments,
    client: &mut Client,
    node: &NodeArguments,
    which: &ClusterArguments,
    plan: Option<Committee>,
) -> anyhow::Result<ExitCode> {
    let stake::Deposit { next, signing } = &arguments.deposit;
    let is_for_ssv = next.has_keyshares() || plan.is_some();
    let shared_stake = if is_for_ssv { None } else { shared_stake(client, node, which).await? };
    let Some(target) = shared_stake else {
        ensure!(
            !arguments.confirm_checked && !arguments.override_checklist,
            "--confirm-checked and --override-checklist only apply to a shared stake. Run the command again without them."
        );
        return stake::deposit(client, &arguments.deposit, node, which, plan).await;
    };

    // Silently ignoring these options would make the user expect a check or a file that they don't
    // get.
    ensure!(
        signing.wallet.safe.is_none() && !next.has_payer_options(),
        "This stake is shared, so its members propose and sign the deposit with their own wallets. Run the command \
         again without --safe, --withdrawal-address and --anyway."
    );

    let overrides = SharedOverrides::new(next.fork, arguments.override_checklist);
    let signing = safe::Signing::new(&signing.wallet, signing.yes);
    safe::propose_deposit(target, signing, arguments.confirm_checked, overrides).await
}

/// The selected cluster, if its stake is shared.
async fn shared_stake<'a>(
    client: &mut Client,
    node: &'a NodeArguments,
    which: &ClusterArguments,
) -> anyhow::Result<Option<safe::Target<'a>>> {
    let named = which.resolve_cluster(client).await?;
    let view = client.status(StatusRequest {}).await?;

    // The status doesn't list a cluster that this operator has left.
    if named.is_none()
        && view.own_clusters().next().is_none()
        && view.left_out.is_empty()
        && client.shared_stake(SharedStakeRequest { cluster: None }).await.is_ok()
    {
        return Ok(Some(safe::Target { node, cluster: None }));
    }

    // If no single cluster matches, the deposit itself will fail and explain why.
    let cluster = view.cluster(named).ok().flatten();
    let shared = cluster.filter(|cluster| cluster.shared.is_some());
    Ok(shared.map(|cluster| safe::Target { node, cluster: Some(cluster.id) }))
}
