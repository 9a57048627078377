//! Commands of `hearth ssv` that prepare a transaction for registered validators.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use hearth_api::ssv_changes::SsvChange;
use hearth_api::wallet::WalletResult;
use hearth_ssv_owner::commands::{ChangeOrder, Subject, USUAL_DAYS, prepare_change};

use super::chain::{BeaconArguments, ChainArguments};
use super::input::confirmed;
use crate::given::path;
use crate::wallet::WalletArguments;
use crate::{invocation, output};

#[derive(Subcommand)]
pub(crate) enum Command {
    /// Top up the balance that pays the operators.
    AddBalance(Payment),
    /// Reactivate liquidated validators with a new balance.
    Reactivate(Payment),
    /// Set the fee recipient for all of an account's validators.
    FeeRecipient {
        #[command(flatten)]
        target: Target,
        /// Address that receives transaction fees from their blocks.
        #[arg(long, value_name = "ADDRESS")]
        to: String,
    },
    /// Remove validators from their operators, after an exit or to switch operators.
    Remove(Target),
    /// Withdraw the remaining balance after you've removed the last validator.
    Withdraw(Target),
}

#[derive(Args)]
pub(crate) struct Payment {
    #[command(flatten)]
    target: Target,
    /// Number of days that the balance should cover.
    #[arg(long, default_value_t = USUAL_DAYS, value_name = "DAYS")]
    days: u32,
}

#[derive(Args)]
pub(crate) struct Target {
    /// A validator's public key, or an account to select all of its validators that share the same
    /// operators.
    #[arg(value_name = "VALIDATOR|OWNER")]
    subject: Subject,
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    options: OwnerOptions,
    /// Data directory of a node on this computer, used for its settings and clusters.
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
}

// Options for a transaction from the account that has registered validators.
#[derive(Args)]
pub(crate) struct OwnerOptions {
    #[command(flatten)]
    wallet: WalletArguments,
    /// Comma-separated operator IDs, if the account uses more than one set of operators.
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',')]
    operators: Vec<u64>,
    /// Beacon node for looking up the validators' stake and duties. Default: the ones in your
    /// settings
    #[arg(long, value_name = "URL")]
    beacon_node: Vec<String>,
    #[command(flatten)]
    chain: ChainArguments,
}

impl OwnerOptions {
    pub(crate) const fn is_given(&self) -> bool {
        let has_wallet =
            self.wallet.browser || self.wallet.safe.is_some() || self.wallet.output_file.is_some();
        has_wallet
            || !self.operators.is_empty()
            || !self.beacon_node.is_empty()
            || self.chain.is_given()
    }
}

/// Prepares the transaction that asks SSV operators to exit one validator, or an account's
/// validators.
pub(crate) fn exit(
    subject: Subject,
    options: OwnerOptions,
    data_dir: Option<PathBuf>,
    yes: bool,
) -> anyhow::Result<ExitCode> {
    send(Target { subject, yes, options, data_dir }, &SsvChange::Exit)
}

pub(super) fn run(command: Command) -> anyhow::Result<ExitCode> {
    let (target, change) = match command {
        Command::AddBalance(Payment { target, days }) => (target, SsvChange::AddBalance { days }),
        Command::Reactivate(Payment { target, days }) => (target, SsvChange::Reactivate { days }),
        Command::FeeRecipient { target, to } => (target, SsvChange::FeeRecipient { address: to }),
        Command::Remove(target) => (target, SsvChange::Remove),
        Command::Withdraw(target) => (target, SsvChange::Withdraw),
    };
    send(target, &change)
}

/// Prepares the transaction for a change, explains it, and hands it to the owner's wallet.
fn send(target: Target, change: &SsvChange) -> anyhow::Result<ExitCode> {
    let Target { subject, yes, options, data_dir } = target;
    let OwnerOptions { wallet, operators, beacon_node, chain } = options;
    let beacon = BeaconArguments { beacon_node, data_dir };
    wallet.check()?;

    let beacon_nodes = beacon.urls();
    let home = beacon.data_folder();
    let prepared = chain.ask_and_wait(|source, progress, on_wait| {
        let order = ChangeOrder {
            subject,
            operators: &operators,
            change,
            beacon_nodes: &beacon_nodes,
            home: &home,
            on_wait,
        };
        prepare_change(order, source, progress)
    })?;
    let transaction = confirmed(prepared, yes)?;

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if runtime.block_on(wallet.hand_over(&transaction, invocation::wants_json()))?
        == WalletResult::NotSent
    {
        return Ok(ExitCode::FAILURE);
    }

    output::stderr_line(if *change == SsvChange::Exit {
        "A few minutes after the transaction is included, run this command again to check that the exit has \
         started."
    } else {
        "Once the transaction is included, hearth ssv status will show the result."
    });
    Ok(ExitCode::SUCCESS)
}
