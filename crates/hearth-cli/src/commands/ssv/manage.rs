//! Commands of `hearth ssv` that prepare a transaction for registered validators.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use hearth_api::ssv_changes::SsvChange;
use hearth_api::wallet::WalletResult;
use hearth_ssv_owner::commands::{ChangeOrder, Subject, USUAL_DAYS, prepare_change};

use super::chain::{BeaconArguments, ChainArguments};
use super::input::confirmed;
use crate::output;
use crate::wallet::WalletArguments;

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
    /// Numbers of the operators, with commas, if the account has several groups of them.
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',')]
    operators: Vec<u64>,
    /// Do not ask for a confirmation.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    wallet: WalletArguments,
    #[command(flatten)]
    beacon: BeaconArguments,
    #[command(flatten)]
    chain: ChainArguments,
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
    let Target { subject, operators, yes, wallet, beacon, chain } = target;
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
    if runtime.block_on(wallet.hand_over(&transaction, false))? == WalletResult::NotSent {
        return Ok(ExitCode::FAILURE);
    }
    output::stderr_line(if change == SsvChange::Exit {
        "Some minutes after its block, check that the exit has begun: this command then says so."
    } else {
        "Once it is in a block, hearth ssv status shows the result."
    });
    Ok(ExitCode::SUCCESS)
}
