//! `hearth safe`: manages a shared stake, a validator that several members fund through a Safe
//! multisig.
//!
//! The *plan* lists the members' wallets and contributions. Subcommands that need a wallet are in
//! `signing.rs`. Those that only need the node are handled here.

mod arguments;
mod confirmations;
mod input;
mod own_wallet;
mod signing;
mod text;

use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
pub(crate) use arguments::{Arguments, Signing};
use arguments::{Checked, Command, NodeCommand, WalletCommand};
use hearth_api::error::UiError;
use hearth_api::shared_stake::{
    ChangeSharedRequest, SharedChange, SharedStakeRequest, SharedStakeView,
};
use hearth_api::wallet::WalletResult;
use hearth_types::ClusterId;
use serde_json::json;
pub(crate) use text::status_line;

use crate::commands::validator::deposit::overrides::SharedOverrides;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;

/// The node and the cluster that the options select.
pub(super) struct Target<'a> {
    pub(super) node: &'a NodeArguments,
    /// With `None`, the node picks its only shared stake. That includes one whose cluster this
    /// operator has left, because a member who leaves keeps their share.
    pub(super) cluster: Option<ClusterId>,
}

impl Target<'_> {
    /// Builds a command for the user to copy, which selects the same node and cluster. `rest` is
    /// the part after `hearth safe`.
    fn command(&self, rest: &str) -> String {
        let cluster =
            self.cluster.map(|id| format!(" --cluster {:.10}", id.to_string())).unwrap_or_default();
        let command = match rest.split_once(' ') {
            // The deposit is the only step whose command isn't under `hearth safe`.
            Some(("deposit", options)) => format!("hearth validator deposit send {options}"),
            _ => format!("hearth safe {rest}"),
        };
        self.node.command(&format!("{}{cluster}", command.trim_end()))
    }

    /// Fetches the current state of the shared stake.
    async fn read(&self) -> Result<SharedStakeView, UiError> {
        self.node.connect().await?.shared_stake(SharedStakeRequest { cluster: self.cluster }).await
    }

    /// Sends a change to the node. This opens a new connection, because the node may have restarted
    /// while the wallet was open.
    async fn change(&self, change: SharedChange) -> Result<SharedStakeView, UiError> {
        self.node
            .connect()
            .await?
            .change_shared(ChangeSharedRequest { cluster: self.cluster, change })
            .await
    }

    /// Makes a change, and shows the next step.
    async fn apply(&self, change: SharedChange) -> anyhow::Result<()> {
        let done = text::result(&change);
        let shared = self.change(change).await?;
        self.print(
            &shared,
            &format!("{done}\n{}", text::progress(&shared, &|rest| self.command(rest))),
        );
        Ok(())
    }

    /// Prints `answer` with `--json`, and otherwise `text`.
    fn print(&self, answer: &impl serde::Serialize, text: &str) {
        if self.node.json { print_json(answer) } else { output::line(text) }
    }
}

pub(crate) fn run(Arguments { command, node, which }: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut client = node.connect().await?;
        let target = Target { node, cluster: which.resolve_cluster(&mut client).await? };

        match command {
            None => {
                let shared = target.read().await?;
                target.print(&shared, &text::overview(&shared, &|rest| target.command(rest)));
            }
            Some(Command::Wallet(command)) => {
                return signing::run(command, &mut client, &target).await;
            }
            Some(Command::Node(command)) => perform(command, &target).await?,
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Proposes the next deposit to the members of a shared stake.
pub(super) async fn propose_deposit(
    target: Target<'_>,
    signing: Signing,
    confirm_checked: bool,
    overrides: SharedOverrides,
) -> anyhow::Result<ExitCode> {
    let command =
        WalletCommand::Deposit { checked: Checked { confirm_checked }, signing, overrides };
    signing::run(&command, &mut target.node.connect().await?, &target).await
}

/// Proposes a forced exit to the members of a shared stake.
pub(super) async fn propose_exit(target: Target<'_>, signing: Signing) -> anyhow::Result<ExitCode> {
    let command = WalletCommand::ForceExit(signing);
    signing::run(&command, &mut target.node.connect().await?, &target).await
}

/// Runs a subcommand that doesn't need a wallet.
///
/// The shared stake is only read by the subcommands that use it, because a node that has lost the
/// plan has nothing to show.
async fn perform(command: &NodeCommand, target: &Target<'_>) -> anyhow::Result<()> {
    let change = match command {
        NodeCommand::Export { hash, plan, trial } => {
            let shared = &target.read().await?;
            let text = if *plan {
                &shared.plan
            } else if *trial {
                shared.new_wallet_trial.as_ref().context(
                    "the new wallet hasn't signed a test message yet. To sign one: hearth safe trial \
                         --new-wallet ADDRESS",
                )?
            } else {
                &input::proposal(shared, hash.as_deref())?.text
            };
            ensure!(!text.is_empty(), "this node has lost the plan. Ask another member for it");

            if target.node.json {
                print_json(&json!({ "text": text }));
            } else {
                output::verbatim(text);
            }
            return Ok(());
        }
        NodeCommand::Signed { hash, signature } => {
            SharedChange::Signed { hash: *hash, signature: signature.clone() }
        }
        NodeCommand::Import { source, plan: false, .. } => {
            SharedChange::Import { text: input::text(source)? }
        }
        NodeCommand::Import { source, plan: true, wallet, yes } => {
            let pasted = input::text(source)?;
            // The Safe's address authenticates the plan, but anyone can create a Safe for a plan of
            // their own. So a match doesn't prove that the member agreed to it.
            output::stderr_line(text::parts(&pasted.parse().map_err(anyhow::Error::msg)?));
            if !yes
                && !ask_to_confirm(
                    "Type yes if these are the contributions that you agreed on:",
                    "yes",
                )
            {
                bail!("nothing was changed");
            }
            SharedChange::SetPlan { text: pasted, wallet: wallet.clone() }
        }
        NodeCommand::ConfirmWallet { member, address } => {
            let replaced = Some(input::position(&target.read().await?, member)?);
            SharedChange::ConfirmWallet { address: address.clone(), replaced }
        }
        NodeCommand::Claim { amount } => SharedChange::Claim { amount_wei: *amount },
        NodeCommand::Acknowledge => {
            target
                .read()
                .await?
                .shortfall
                .context("this node hasn't reported any missing or unverified funds")?;
            SharedChange::Acknowledge
        }
        NodeCommand::Reread { yes } => {
            output::stderr_line(
                "Any payments that your execution client has pruned will show up as funds of unknown origin.",
            );
            if !yes && !ask_to_confirm("Type yes to rescan the Safe's history:", "yes") {
                bail!("nothing was changed");
            }
            SharedChange::Reread
        }
        NodeCommand::NotSent { yes } => {
            target
                .read()
                .await?
                .payment
                .context("your node isn't waiting for a payment from you")?;
            output::stderr_line(
                "This can't stop a payment that's still pending in your wallet. Cancel it there first.",
            );
            if !yes && !ask_to_confirm("Type yes if it will never be sent:", "yes") {
                bail!("nothing was changed");
            }
            SharedChange::Sent { result: WalletResult::NotSent }
        }
    };

    target.apply(change).await
}

#[cfg(test)]
mod tests;
