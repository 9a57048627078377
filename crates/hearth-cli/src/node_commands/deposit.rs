//! `hearth deposit`.

mod state;

use std::io::IsTerminal as _;
use std::process::ExitCode;

use anyhow::bail;
use clap::{Args, Subcommand};
use hearth_api::alerts::AlertKind;
use hearth_api::client::Client;
use hearth_api::cluster::ClusterRequest;
use hearth_api::commands::StatusRequest;
use hearth_api::deposit::{
    AnnounceDepositRequest, ConfirmOperatorRequest, DepositFile, DepositProgress, DepositReply, DepositRequest,
    FetchDepositsRequest, PlanDepositsRequest, SignDepositsRequest,
};
use hearth_api::keys::KeysRequest;
use hearth_api::stake::StakeKind;
use hearth_api::view::ClusterView;
use hearth_types::typed::items;
use hearth_types::{Gwei, ValidatorPubkey};
use serde_json::{Value, json};

use super::stake::address::mention;
use super::which::ClusterArguments;
use super::words::now_ms;
use super::{NodeArguments, agreed, asking, print_json};
use crate::output;
use state::{fetched, instructions, obstacles, others, signed, text};

/// Options of `hearth deposit`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
}

/// Subcommands of `hearth deposit`. Without one, the command shows the state and the next step.
#[derive(Subcommand)]
enum Command {
    /// Tell the other operators that you deposit, and show the file for the launchpad.
    Start {
        /// Do not ask to confirm the withdrawal address.
        #[arg(long)]
        yes: bool,
        /// Continue even if another operator has announced this deposit.
        #[arg(long)]
        anyway: bool,
    },
    /// Tell the other operators that you sent the deposit.
    Done,
    /// Tell the other operators that you did not send the deposit.
    Undo,
    /// Note that you compared the lock hash with an operator whose program cannot prove it, such as Charon.
    Confirm {
        /// Number of the operator.
        operator: u8,
        /// Note instead that this operator has told you of a tested backup.
        #[arg(long)]
        backup: bool,
        /// Remove the note.
        #[arg(long)]
        undo: bool,
    },
    /// Sign deposits of other amounts, for operators who exchange signatures through Obol's API.
    ///
    /// The settings must name it (obol-api). Once enough operators have signed the same amounts, collect the
    /// deposits with: hearth deposit fetch
    Sign {
        /// Amount for each validator in ETH.
        #[arg(
            long = "amount",
            visible_alias = "deposit-amounts",
            num_args = 1..,
            value_name = "ETH",
            default_value = "32"
        )]
        amounts: Vec<String>,
        /// Public keys of validators. Default: all of the cluster
        #[arg(
            long = "validator",
            visible_alias = "validator-public-keys",
            num_args = 1..,
            value_delimiter = ',',
            value_name = "KEY"
        )]
        validators: Vec<ValidatorPubkey>,
        /// Sign without the question. Without a terminal there is none.
        #[arg(long)]
        yes: bool,
    },
    /// Collect the deposits that enough operators signed there, and add them to the deposit files.
    Fetch,
}

/// Facts before a deposit.
struct Known {
    cluster: ClusterView,
    reply: DepositReply,
    backup_tested: bool,
    /// Validators whose deposit the owner has received for a wallet.
    prepared: Vec<ValidatorPubkey>,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    asking(async {
        let mut node = arguments.node.connect().await?;
        let known = ask(&mut node, &arguments.which).await?;
        warn_of_upgrade(&mut node).await?;
        if matches!(arguments.command, None | Some(Command::Start { .. })) {
            let deposits = known.reply.files.iter().flat_map(|file| &file.deposits);
            let addresses = Vec::from_iter(deposits.map(|deposit| deposit.withdrawal_address.as_str()));
            mention(&arguments.node, &addresses, None).await;
        }
        let Some((answer, text)) = perform(arguments.command.as_ref(), &known, &mut node).await? else {
            output::stderr_line("Nothing was announced. If the address is wrong, call the other operators.");
            return Ok(ExitCode::FAILURE);
        };
        if arguments.node.json {
            print_json(&answer);
        } else {
            output::line(text);
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Tells of a network upgrade that this version does not support. A new validator may be activated after it.
async fn warn_of_upgrade(node: &mut Client) -> anyhow::Result<()> {
    let view = node.status(StatusRequest {}).await?;
    for alert in view.alerts.iter().filter(|alert| matches!(alert.kind, AlertKind::NewRules { .. })) {
        output::stderr_line(super::status::alert_lines(&view, alert, now_ms()));
    }
    Ok(())
}

/// Performs a subcommand. Returns the result as JSON and as text, or `None` if the owner does not confirm the
/// address.
async fn perform(
    command: Option<&Command>,
    known: &Known,
    node: &mut Client,
) -> anyhow::Result<Option<(Value, String)>> {
    let id = Some(known.cluster.id);
    let announce = |progress| AnnounceDepositRequest { cluster: id, progress };
    Ok(Some(match command {
        None => (state_json(known), text(known, now_ms())),
        Some(Command::Start { yes, anyway }) => {
            let (file, instructions) = next_file(known, *anyway)?;
            if !yes && !is_right_address(destination(file)?) {
                return Ok(None);
            }
            node.announce_deposit(announce(DepositProgress::Making)).await?;
            (json!(file), instructions)
        }
        Some(Command::Done) => {
            let reply = node.announce_deposit(announce(DepositProgress::Made)).await?;
            let text =
                "The other operators are notified. `hearth deposit` shows when the deposit is on the chain.";
            (json!(reply), text.into())
        }
        Some(Command::Undo) => {
            let reply = node.announce_deposit(announce(DepositProgress::NotMade)).await?;
            (json!(reply), "The other operators are notified that you have not made a deposit.".into())
        }
        Some(Command::Confirm { operator, backup, undo }) => {
            let request = ConfirmOperatorRequest {
                cluster: id,
                seat: *operator,
                confirmed: !undo,
                backup: backup.then_some(true),
            };
            let reply = node.confirm_operator(request).await?;
            let text = if *undo { "Removed the note." } else { "Noted on this computer." };
            (json!(reply), text.into())
        }
        Some(Command::Sign { amounts, validators, yes }) => {
            let amounts = items(amounts).iter().map(|text| gwei(text)).collect::<anyhow::Result<_>>()?;
            let planned = PlanDepositsRequest { cluster: id, validators: validators.clone(), amounts };
            let shown = node.plan_deposits(planned.clone()).await?;
            shown.sentences.iter().for_each(|sentence| output::stderr_line(output::plain(sentence)));
            if !yes
                && std::io::stdin().is_terminal()
                && !agreed("Sign these deposits? Type yes to continue:", "yes")
            {
                bail!("nothing was signed");
            }
            let PlanDepositsRequest { cluster, validators, amounts } = planned;
            let request = SignDepositsRequest { cluster, validators, amounts, seen: Some(shown.hash) };
            let reply = node.sign_deposits(request).await?;
            (json!(reply), signed(&reply))
        }
        Some(Command::Fetch) => {
            let reply = node.fetch_deposits(FetchDepositsRequest { cluster: id }).await?;
            (json!(reply), fetched(&reply))
        }
    }))
}

/// Returns the file for the next deposit, with instructions, if the deposit can start. `anyway`: even if
/// another operator has announced it.
fn next_file(known: &Known, anyway: bool) -> anyhow::Result<(&DepositFile, String)> {
    ready(known)?;
    if known
        .prepared
        .iter()
        .any(|key| known.reply.files.iter().flat_map(|file| &file.deposits).any(|it| it.pubkey == *key))
    {
        bail!(
            "a deposit for your wallet is on its way, and the file would pay it again. To see it: hearth stake"
        );
    }
    let announced = others(&known.cluster, now_ms());
    if !announced.is_empty() && !anyway {
        bail!(
            "{} Call them first. A second deposit goes to the same withdrawal address and cannot be taken back. Then add --anyway.",
            announced.join(" ")
        );
    }
    instructions(known)
}

fn ready(known: &Known) -> anyhow::Result<()> {
    let open = obstacles(known);
    if !open.is_empty() {
        bail!("not ready for a deposit:\n  {}", open.join("\n  "));
    }
    Ok(())
}

/// Returns the validator whose deposit is next, if the deposit can start. Without `yes`, the owner confirms its address.
pub(super) async fn next_validator(
    node: &mut Client,
    arguments: &NodeArguments,
    which: &ClusterArguments,
    yes: bool,
) -> anyhow::Result<ValidatorPubkey> {
    let known = ask(node, which).await?;
    warn_of_upgrade(node).await?;
    ready(&known)?;
    let details = node.cluster(ClusterRequest { cluster: Some(known.cluster.id) }).await?.validators;
    let is_next = |key| known.cluster.deposit.validators.contains(key) && !known.prepared.contains(key);
    let Some(next) = details.iter().find(|validator| is_next(&validator.pubkey)) else {
        bail!("the next deposits are on their way. To see them: hearth stake");
    };
    mention(arguments, &[&next.withdrawal_address], None).await;
    if !yes && !is_right_address(&next.withdrawal_address) {
        bail!("nothing was prepared. If the address is wrong, call the other operators");
    }
    Ok(next.pubkey)
}

fn state_json(Known { cluster, reply, backup_tested, .. }: &Known) -> Value {
    json!({
        "deposit": cluster.deposit,
        "operators": cluster.seats.iter().map(|seat| (seat.number, seat.lock)).collect::<Vec<_>>(),
        "chain": cluster.seats.iter().map(|seat| (seat.number, seat.chain)).collect::<Vec<_>>(),
        "backup_tested": backup_tested,
        "backups": cluster.seats.iter().filter(|seat| !seat.me).map(|seat| (seat.number, seat.backup)).collect::<Vec<_>>(),
        "files": reply.files,
        "withheld": reply.withheld,
    })
}

/// Asks for the end of the address, so that the owner compares it with another source.
fn is_right_address(address: &str) -> bool {
    let last_six = address.get(address.len().saturating_sub(6)..).unwrap_or(address);
    let hidden = address.strip_suffix(last_six).unwrap_or_default();
    agreed(
        &format!("The withdrawal address is {hidden}… Type its last six characters from your plan:"),
        last_six,
    )
}

async fn ask(node: &mut Client, which: &ClusterArguments) -> anyhow::Result<Known> {
    let cluster = which.of(node).await?;
    let reply = node.deposit(DepositRequest { cluster }).await?;
    let keys = node.keys(KeysRequest { cluster }).await?;
    let view = node.status(StatusRequest {}).await?;
    let found = view.cluster(cluster)?.cloned();
    let Some(cluster) = found else { bail!("this node has no cluster") };
    let open =
        view.node.stake.requests.iter().filter(|it| it.kind == StakeKind::Deposit && it.stage.blocks_another());
    Ok(Known {
        cluster,
        reply,
        backup_tested: keys.tested_ms.is_some(),
        prepared: open.map(|it| it.validator).collect(),
    })
}

/// Returns the withdrawal address, if all deposits of a file have the same.
fn destination(file: &DepositFile) -> anyhow::Result<&str> {
    let mut addresses = file.deposits.iter().map(|deposit| deposit.withdrawal_address.as_str());
    let Some(address) = addresses.next() else { bail!("the deposit file is empty") };
    if addresses.any(|other| other != address) {
        bail!(
            "the validators have different withdrawal addresses: compare each with your plan, then add --yes"
        );
    }
    Ok(address)
}

/// Amount from ETH.
pub(super) fn gwei(text: &str) -> anyhow::Result<Gwei> {
    let (whole, rest) = text.split_once('.').unwrap_or((text, ""));
    let digits = format!("{whole}{rest:0<9}");
    let is_amount = !whole.is_empty() && rest.len() <= 9 && digits.bytes().all(|digit| digit.is_ascii_digit());
    match digits.parse() {
        Ok(amount) if is_amount => Ok(Gwei::new(amount)),
        _ => bail!("{text} is not an amount in ETH, such as 32 or 1.5"),
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::earnings::Coin;

    use super::*;

    #[test]
    fn amounts_are_read_in_eth() {
        for (text, amount) in [
            ("32", Some(32_000_000_000)),
            ("1.5", Some(1_500_000_000)),
            ("0.000000001", Some(1)),
            ("1.0000000001", None),
            ("", None),
            (".5", None),
            ("-1", None),
            ("1,5", None),
            ("99999999999999999999", None),
        ] {
            assert_eq!(gwei(text).ok(), amount.map(Gwei::new), "{text}");
            assert!(
                amount.is_none_or(|amount| Coin::default().exact(amount) == format!("{text} ETH")),
                "{text}"
            );
        }
    }
}
