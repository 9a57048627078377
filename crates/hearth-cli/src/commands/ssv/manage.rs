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
    /// Add to the balance that pays the operators.
    AddBalance(Payment),
    /// Restart the operators after a liquidation, with a new balance.
    Reactivate(Payment),
    /// Set the fee recipient of all validators of an account.
    FeeRecipient {
        #[command(flatten)]
        target: Target,
        /// Address for the fees of their blocks.
        #[arg(long, value_name = "ADDRESS")]
        to: String,
    },
    /// Ask the operators to exit validators permanently.
    #[command(hide = true)]
    Exit(Target),
    /// Take validators from their operators, after the exit or for other operators.
    Remove(Target),
    /// Withdraw the balance that remains after the last removal.
    Withdraw(Target),
}

#[derive(Args)]
pub(crate) struct Payment {
    #[command(flatten)]
    target: Target,
    /// Days that the balance must last.
    #[arg(long, default_value_t = USUAL_DAYS, value_name = "DAYS")]
    days: u32,
}

#[derive(Args)]
pub(crate) struct Target {
    /// Public key of a validator, or an account for all its validators with the same operators.
    #[arg(value_name = "VALIDATOR|OWNER")]
    subject: Subject,
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    options: OwnerOptions,
    /// Data directory of a node on this computer, for its settings and clusters.
    #[arg(long, value_name = "DIR", value_parser = path())]
    data_dir: Option<PathBuf>,
}

// Options for a transaction from the account that has registered validators.
#[derive(Args)]
pub(crate) struct OwnerOptions {
    #[command(flatten)]
    wallet: WalletArguments,
    /// Numbers of the operators, with commas, if the account has several groups of them.
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',')]
    operators: Vec<u64>,
    /// Beacon node that shows the stake and the duties of the validators. Default: those in the settings
    #[arg(long, value_name = "URL")]
    beacon_node: Vec<String>,
    #[command(flatten)]
    chain: ChainArguments,
}

impl OwnerOptions {
    pub(crate) const fn is_given(&self) -> bool {
        let has_wallet = self.wallet.browser || self.wallet.safe.is_some() || self.wallet.output_file.is_some();
        has_wallet || !self.operators.is_empty() || !self.beacon_node.is_empty() || self.chain.is_given()
    }
}

/// Prepares the transaction that asks SSV operators to exit a validator, or all of an account.
pub(crate) fn exit(
    subject: Subject,
    options: OwnerOptions,
    data_dir: Option<PathBuf>,
    yes: bool,
) -> anyhow::Result<ExitCode> {
    run(Command::Exit(Target { subject, yes, options, data_dir }))
}

pub(super) fn run(command: Command) -> anyhow::Result<ExitCode> {
    let (target, change) = match command {
        Command::AddBalance(Payment { target, days }) => (target, SsvChange::AddBalance { days }),
        Command::Reactivate(Payment { target, days }) => (target, SsvChange::Reactivate { days }),
        Command::FeeRecipient { target, to } => (target, SsvChange::FeeRecipient { address: to }),
        Command::Exit(target) => (target, SsvChange::Exit),
        Command::Remove(target) => (target, SsvChange::Remove),
        Command::Withdraw(target) => (target, SsvChange::Withdraw),
    };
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
            change: &change,
            beacon_nodes: &beacon_nodes,
            home: &home,
            on_wait,
        };
        prepare_change(order, source, progress)
    })?;
    let transaction = confirmed(prepared, yes)?;

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if runtime.block_on(wallet.hand_over(&transaction, invocation::wants_json()))? == WalletResult::NotSent {
        return Ok(ExitCode::FAILURE);
    }
    output::stderr_line(if change == SsvChange::Exit {
        "Some minutes after its block, check that the exit has begun: this command then says so."
    } else {
        "Once it is in a block, hearth ssv status shows the result."
    });
    Ok(ExitCode::SUCCESS)
}
