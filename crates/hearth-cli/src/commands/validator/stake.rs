//! `hearth validator transactions`.

pub(crate) mod address;
pub(crate) mod text;

use std::process::ExitCode;

use anyhow::{Context, bail};
use clap::{Args, Subcommand};
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::controller::StakeAddressRequest;
use hearth_api::error::ErrorCode;
use hearth_api::stake::{PrepareStakeReply, PrepareStakeRequest, ReportStakeRequest, StakeKind, StakeRequest};
use hearth_api::wallet::WalletResult;
use hearth_types::{Gwei, Network};

use super::deposit::gwei;
use super::deposit::payer::PayerArguments;
use super::deposit::start::NextArguments;
use crate::node::which::ClusterArguments;
use crate::words::now_ms;
use crate::node::{NodeArguments, asking};
use crate::prompt::agreed;
use crate::output::print_json;
use crate::output;
use crate::wallet::{WalletArguments, exit_code};

/// Options of `hearth validator transactions`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    /// Index or public key of any validator. Default: list the transactions that the node follows
    validator: Option<String>,
    #[command(flatten)]
    node: NodeArguments,
}

#[derive(Args)]
struct Signing {
    #[command(flatten)]
    wallet: WalletArguments,
    /// Do not ask for a confirmation.
    #[arg(long)]
    yes: bool,
}

#[derive(Args)]
struct Subject {
    /// Index or public key of the validator.
    validator: String,
}

#[derive(Subcommand)]
enum Command {
    /// Make the next deposit of the cluster's plan, for one validator.
    ///
    /// It has the conditions that hearth validator deposit shows. Run it again for each validator, and for the second step.
    Deposit {
        #[command(flatten)]
        next: NextArguments,
        #[command(flatten)]
        which: ClusterArguments,
        #[command(flatten)]
        signing: Signing,
    },
    /// Add stake to a validator.
    Add {
        #[command(flatten)]
        subject: Subject,
        /// Amount in ETH, at least 1.
        #[arg(value_parser = gwei)]
        amount: Gwei,
        #[command(flatten)]
        payer: PayerArguments,
        #[command(flatten)]
        signing: Signing,
    },
    /// Let the rewards of a validator compound. This is permanent.
    Compound {
        #[command(flatten)]
        subject: Subject,
        #[command(flatten)]
        signing: Signing,
    },
    /// Withdraw stake above 32 ETH from a validator whose rewards compound.
    Withdraw {
        #[command(flatten)]
        subject: Subject,
        /// Amount in ETH, such as 1.5.
        #[arg(value_parser = gwei)]
        amount: Gwei,
        #[command(flatten)]
        signing: Signing,
    },
    /// Exit a validator with the wallet of its withdrawal address. This is permanent.
    ///
    /// It needs neither key shares nor the other operators. With the public key and --network, it also works without
    /// a node.
    ForceExit {
        #[command(flatten)]
        subject: Subject,
        /// Network of the validator, such as mainnet or hoodi. Only used if no node runs.
        #[arg(long, value_name = "NAME", value_parser = chain_id)]
        network: Option<u64>,
        #[command(flatten)]
        signing: Signing,
    },
    /// Move the stake of a validator into one of your cluster. This ends the first one.
    ///
    /// Both need the same withdrawal address. The rewards of the target must compound.
    Move {
        /// Index or public key of the validator that ends.
        source: String,
        /// Index or public key of the validator that gets the stake.
        target: String,
        #[command(flatten)]
        signing: Signing,
    },
    /// Show who can take the stake of a withdrawal address.
    ///
    /// The node asks the execution client of its settings.
    Address {
        /// Any address, such as that of a wallet or a Safe.
        address: String,
        /// Its network, such as mainnet or hoodi. Default: that of the node
        #[arg(long, value_name = "NAME")]
        network: Option<String>,
    },
    /// Print all that a forced exit needs, to keep it for emergencies.
    Sheet(Subject),
    /// Tell the node that a transaction was not sent and never will be, so that it allows another one.
    Cancel {
        /// Its number, from: hearth validator transactions
        number: u32,
        /// Do not ask for a confirmation.
        #[arg(long)]
        yes: bool,
    },
}

fn chain_id(name: &str) -> anyhow::Result<u64> {
    let network = Network::public().find(|network| network.name.eq_ignore_ascii_case(name));
    network.map(|network| network.chain_id).context("it is no public network, such as mainnet or hoodi")
}

pub(crate) fn run(Arguments { command, validator, node }: &Arguments) -> anyhow::Result<ExitCode> {
    let order = PrepareStakeRequest::new;
    asking(async {
        let mut client = match (node.connect().await, command) {
            (Err(error), Some(Command::ForceExit { subject, network, signing }))
                if error.code == ErrorCode::NotRunning =>
            {
                return exit_alone(&subject.validator, *network, signing).await;
            }
            (connected, _) => connected?,
        };
        let (request, signing) = match command {
            None => return show(&mut client, validator.as_deref(), node).await,
            Some(Command::Sheet(Subject { validator })) => {
                output::line(
                    client
                        .stake(StakeRequest { validator: validator.clone() })
                        .await?
                        .emergency_sheet
                        .trim_end(),
                );
                return Ok(ExitCode::SUCCESS);
            }
            Some(Command::Address { address, network }) => {
                let request = StakeAddressRequest { address: address.clone(), network: network.clone() };
                return address::show(&mut client, request, node.json).await;
            }
            Some(Command::Cancel { number, yes }) => return cancel(&mut client, *number, *yes).await,
            Some(Command::Deposit { next, which, signing }) => {
                let request = next.request(&mut client, which, None).await?;
                let proof = Some(next.payer.proof(signing.wallet.browser, signing.yes)?);
                (PrepareStakeRequest { proof, ..request }, signing)
            }
            Some(Command::Add { subject, amount, payer, signing }) => {
                let proof = Some(payer.proof(signing.wallet.browser, signing.yes)?);
                (
                    PrepareStakeRequest { proof, ..order(StakeKind::Add, &subject.validator, Some(*amount)) },
                    signing,
                )
            }
            Some(Command::Compound { subject, signing }) => {
                (order(StakeKind::Compound, &subject.validator, None), signing)
            }
            Some(Command::Withdraw { subject, amount, signing }) => {
                (order(StakeKind::Withdraw, &subject.validator, Some(*amount)), signing)
            }
            Some(Command::ForceExit { subject, signing, .. }) => {
                (order(StakeKind::ForceExit, &subject.validator, None), signing)
            }
            Some(Command::Move { source, target, signing }) => (
                PrepareStakeRequest { target: Some(target.clone()), ..order(StakeKind::Move, source, None) },
                signing,
            ),
        };
        send(&mut client, request, signing, node).await
    })
}

async fn show(client: &mut Client, validator: Option<&str>, node: &NodeArguments) -> anyhow::Result<ExitCode> {
    let stake = match validator {
        Some(validator) => Some(client.stake(StakeRequest { validator: validator.to_owned() }).await?),
        None => None,
    };
    let mut view = client.status(StatusRequest {}).await?.node.stake;
    view.requests.retain(|request| stake.as_ref().is_none_or(|stake| stake.pubkey == request.validator));
    match (&stake, node.json) {
        (Some(stake), true) => print_json(&serde_json::json!({ "stake": stake, "requests": view.requests })),
        (None, true) => print_json(&view),
        (Some(stake), false) => output::line(text::stake(stake, &view.requests, now_ms())),
        (None, false) => output::line(text::overview(&view, now_ms())),
    }
    Ok(ExitCode::SUCCESS)
}

/// Explains a transaction, and asks whether to continue.
fn confirm(reply: &PrepareStakeReply, signing: &Signing) -> anyhow::Result<()> {
    signing.wallet.check()?;
    output::stderr_line(text::explanation(reply));
    if !signing.yes && !agreed("Type yes to get the transaction:", "yes") {
        bail!("nothing was prepared");
    }
    Ok(())
}

async fn send(
    client: &mut Client,
    request: PrepareStakeRequest,
    signing: &Signing,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    let explained = client.prepare_stake(request.clone()).await?;
    confirm(&explained, signing)?;
    let prepared = client.prepare_stake(PrepareStakeRequest { seen: Some(explained.hash), ..request }).await?;
    let transaction = prepared.transaction.context("the node has returned no transaction")?;
    let handed = signing.wallet.hand_over(&transaction, node.json).await;
    let result = handed.as_ref().map_or(WalletResult::NotSent, |result| *result);
    if let Some(request) = prepared.request {
        // The node may have restarted while the wallet was open.
        let reported =
            async { node.connect().await?.report_stake(ReportStakeRequest { request, result }).await }.await;
        let follow = node.command("hearth validator transactions");
        let cancel = node.command(&format!("hearth validator cancel-transaction {request}"));
        match result {
            WalletResult::NotSent if reported.is_ok() => {}
            WalletResult::Sent { .. } => {
                output::stderr_line(format!("The node follows it on the chain. To see the state: {follow}"))
            }
            _ => output::stderr_line(format!(
                "Send it only once. The node follows it on the chain. To see the state: {follow}\nIf you do not send it, run: {cancel}"
            )),
        }
    }
    handed.map(exit_code)
}

async fn exit_alone(validator: &str, chain_id: Option<u64>, signing: &Signing) -> anyhow::Result<ExitCode> {
    let chain_id = chain_id.context(
        "no node runs. Start it, or name the public key and add --network, such as: --network mainnet",
    )?;
    let prepared = hearth_stake::exit_without_node(chain_id, validator)?;
    confirm(&prepared, signing)?;
    let result = signing.wallet.hand_over(&prepared.transaction.unwrap_or_default(), false).await?;
    output::stderr_line("No node follows this transaction. Look for the exit in a block explorer.");
    Ok(exit_code(result))
}

async fn cancel(client: &mut Client, request: u32, yes: bool) -> anyhow::Result<ExitCode> {
    output::stderr_line(
        "This cannot stop a transaction that a wallet or a Safe still has. Remove it there first.",
    );
    if !yes && !agreed("Type yes if it will never be sent:", "yes") {
        bail!("nothing was changed");
    }
    client.report_stake(ReportStakeRequest { request, result: WalletResult::NotSent }).await?;
    output::line("The node no longer follows it.");
    Ok(ExitCode::SUCCESS)
}
