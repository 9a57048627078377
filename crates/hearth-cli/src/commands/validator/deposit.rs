//! `hearth validator deposit`: shows whether the next deposit can be made, and dispatches the
//! subcommands.
//!
//! The node's *verdict* says whether it's safe to pay the next deposit. An operator who starts a
//! deposit *announces* it to the others, so that nobody pays twice. A *plan* is an unfinished setup
//! with professional (SSV) operators.

pub(crate) mod overrides;
pub(crate) mod payer;
mod send;
pub(crate) mod start;
mod state;

use std::io::IsTerminal as _;
use std::process::ExitCode;

use anyhow::bail;
use clap::{Args, Subcommand};
use hearth_api::alerts::AlertKind;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::committee::CommitteeRequest;
use hearth_api::deposit::{
    AnnounceDepositRequest, ConfirmOperatorRequest, DepositCheck, DepositFile, DepositProgress,
    DepositReply, DepositRequest, DepositStep, FetchDepositsRequest, PlanDepositsRequest,
    SignDepositsRequest,
};
use hearth_api::keys::KeysRequest;
use hearth_api::payment::{CheckDepositRequest, DepositVerdict};
use hearth_api::view::ClusterView;
use hearth_types::typed::items;
use hearth_types::{Gwei, ValidatorPubkey, Wei};
use overrides::ForkOverride;
use serde_json::{Value, json};
use start::{StartArguments, planned_committee};
use state::{
    describe_fetched_deposits, describe_signed_deposits, obstacles, own_announcement, step, text,
};

use crate::commands::cluster::committee;
use crate::node::which::ClusterArguments;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::words::now_ms;

/// Options of `hearth validator deposit`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    node: NodeArguments,
    #[command(flatten)]
    which: ClusterArguments,
    #[command(flatten)]
    fork: ForkOverride,
}

/// Subcommands of `hearth validator deposit`. Without one, the command shows the state and the next
/// step.
#[derive(Subcommand)]
enum Command {
    /// Check the next deposit, and send it to your wallet.
    ///
    /// Run it once for each validator, and again for the second step. For a shared stake, it
    /// proposes the deposit to the members of the Safe.
    #[command(after_help = "Example:\n  hearth validator deposit send --browser")]
    Send(Box<send::SendArguments>),
    /// Check the next deposit, and get its file for the staking launchpad.
    ///
    /// The other operators see that you're making this deposit.
    File(StartArguments),
    #[command(flatten)]
    Other(ClusterCommand),
}

/// Subcommands that need a cluster.
#[derive(Subcommand)]
enum ClusterCommand {
    /// Tell the other operators that you sent the deposit.
    Done,
    /// Retract your deposit announcement, because you didn't send the deposit or it's already
    /// finalized.
    Undo,
    /// Record that you've compared the lock hash with an operator whose client can't prove it, such
    /// as Charon.
    Confirm {
        /// The operator's number.
        #[arg(value_parser = crate::given::operator_number)]
        operator: u8,
        /// Record instead that this operator has told you they have a tested backup.
        #[arg(long)]
        backup: bool,
        /// Remove the confirmation.
        #[arg(long)]
        undo: bool,
    },
    /// Sign deposits for other amounts, if your cluster exchanges signatures through Obol's API.
    ///
    /// This requires the obol-api setting. Once enough operators have signed the same amounts,
    /// collect the deposits with: hearth validator deposit fetch
    Sign {
        /// Amount per validator in ETH.
        #[arg(
            long = "amount",
            alias = "deposit-amounts",
            num_args = 1..,
            value_name = "ETH",
            default_value = "32"
        )]
        amounts: Vec<String>,
        /// The validators' public keys. Default: all validators in the cluster
        #[arg(
            long = "validator",
            alias = "validator-public-keys",
            num_args = 1..,
            value_delimiter = ',',
            value_name = "KEY"
        )]
        validators: Vec<ValidatorPubkey>,
        /// Don't ask for confirmation. Without a terminal, the command never asks.
        #[arg(long)]
        yes: bool,
    },
    /// Fetch the deposits that enough operators have signed from Obol's API, and add them to the
    /// deposit files.
    Fetch,
}

/// What the node knows about a cluster's next deposit.
struct DepositContext {
    cluster: ClusterView,
    /// The deposit files, and the warnings about them.
    reply: DepositReply,
    /// Whether this operator has tested their backup.
    backup_tested: bool,
    /// Whether the chain has stopped finalizing.
    lacks_finality: bool,
    /// Whether the chain has passed a fork that this version doesn't support.
    has_bls_ended: bool,
}

impl Arguments {
    /// Makes `--override-fork-check` work before the subcommand as well as after it.
    fn pass_on_override(&mut self) {
        let next = match &mut self.command {
            Some(Command::Send(options)) => &mut options.deposit.next,
            Some(Command::File(options)) => &mut options.next,
            Some(Command::Other(_)) | None => return,
        };
        next.fork = next.fork.or(self.fork);
    }
}

pub(crate) fn run(mut arguments: Arguments) -> anyhow::Result<ExitCode> {
    arguments.pass_on_override();
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let plan = planned_committee(&mut node, &arguments.which).await?;

        let command = match &arguments.command {
            Some(Command::Send(options)) => {
                return send::run(options, &mut node, &arguments.node, &arguments.which, plan)
                    .await;
            }
            Some(Command::File(options)) => {
                start::run(options, &mut node, &arguments.node, &arguments.which, plan).await?;
                return Ok(ExitCode::SUCCESS);
            }
            Some(Command::Other(command)) => Some(command),
            None => None,
        };

        if command.is_none() && !arguments.node.json && plan.is_some() {
            output::line(
                "This validator has professional operators, so the deposit is a step in the setup \
                 checklist.\n",
            );
            committee::show(&node.committee(CommitteeRequest::Show).await?, &arguments.node);
            return Ok(ExitCode::SUCCESS);
        }

        warn_of_upgrade(&mut node).await?;
        let (answer, text) = perform(command, &arguments, &mut node).await?;
        if arguments.node.json {
            print_json(&answer);
        } else {
            output::line(text);
        }
        Ok(ExitCode::SUCCESS)
    })
}

/// Warns about a network upgrade that this version or other operators don't support, because a new
/// validator may only be activated after it.
async fn warn_of_upgrade(node: &mut Client) -> anyhow::Result<()> {
    let view = node.status(StatusRequest {}).await?;
    for alert in view.alerts.iter().filter(|alert| {
        matches!(alert.kind, AlertKind::NewRules { .. } | AlertKind::OperatorsNotReady { .. })
    }) {
        output::stderr_line(crate::commands::status::alert_lines(&view, alert, now_ms()));
    }
    Ok(())
}

/// Performs a subcommand. Returns the result as JSON and as text.
async fn perform(
    command: Option<&ClusterCommand>,
    Arguments { which, fork, .. }: &Arguments,
    node: &mut Client,
) -> anyhow::Result<(Value, String)> {
    let id = which.resolve_cluster(node).await?;
    let view = node.status(StatusRequest {}).await?;
    // If no single cluster matches, the node's error for the request below explains why.
    let shown = view.cluster(id).ok().flatten();
    let announce = |progress| AnnounceDepositRequest { cluster: id, progress };

    Ok(match command {
        None => {
            let verdict = verdict(shown, node, fork.checks()).await;
            // Ask for the files after the verdict, so that they leave out every validator that
            // the verdict saw as paid.
            let known = ask(node, which, fork.checks()).await?;
            let verdict =
                if is_due(&known.cluster) && known.reply.lido.is_none() { verdict } else { None };
            (state_json(&known, verdict.as_ref()), text(&known, verdict.as_ref(), now_ms()))
        }
        Some(ClusterCommand::Done) => {
            let reply = node.announce_deposit(announce(DepositProgress::Made)).await?;
            let text = if shown.and_then(own_announcement).is_some() {
                "The other operators will be notified. Run `hearth validator deposit` to see when \
                 the deposit is on chain."
            } else {
                "Noted. This applies to your latest file from `hearth validator deposit file`, \
                 unless you've already reported it.\nRun `hearth validator deposit` to see what's \
                 on chain, and what has been announced to the other operators."
            };
            (json!(reply), text.into())
        }
        Some(ClusterCommand::Undo) => {
            let reply = node.announce_deposit(announce(DepositProgress::NotMade)).await?;
            let text = "Announcement retracted. The other operators will be notified. To see \
                        what's left to do: hearth validator deposit";
            (json!(reply), text.into())
        }
        Some(ClusterCommand::Confirm { operator, backup, undo }) => {
            let request = ConfirmOperatorRequest {
                cluster: id,
                seat: *operator,
                confirmed: !undo,
                backup: backup.then_some(true),
            };
            let reply = node.confirm_operator(request).await?;
            let text = if *undo {
                "Confirmation removed."
            } else {
                "Confirmation saved on this computer."
            };
            (json!(reply), text.into())
        }
        Some(ClusterCommand::Sign { amounts, validators, yes }) => {
            let amounts =
                items(amounts).iter().map(|text| gwei(text)).collect::<anyhow::Result<_>>()?;
            let planned =
                PlanDepositsRequest { cluster: id, validators: validators.clone(), amounts };
            let preview = node.plan_deposits(planned.clone()).await?;
            for sentence in &preview.sentences {
                output::stderr_line(output::plain(sentence));
            }

            if !yes
                && std::io::stdin().is_terminal()
                && !ask_to_confirm("Sign these deposits? Type yes to continue:", "yes")
            {
                bail!("nothing was signed");
            }

            let PlanDepositsRequest { cluster, validators, amounts } = planned;
            let request =
                SignDepositsRequest { cluster, validators, amounts, seen: Some(preview.hash) };
            let reply = node.sign_deposits(request).await?;
            (json!(reply), describe_signed_deposits(&reply))
        }
        Some(ClusterCommand::Fetch) => {
            let reply = node.fetch_deposits(FetchDepositsRequest { cluster: id }).await?;
            (json!(reply), describe_fetched_deposits(&reply))
        }
    })
}

/// Whether the cluster is waiting for its first deposit, or for the rest of the stake.
const fn is_due(cluster: &ClusterView) -> bool {
    matches!(cluster.deposit.step, DepositStep::First { .. } | DepositStep::Rest { .. })
}

/// Asks the node whether the next deposit may be paid. Returns `None` if no deposit is due. A
/// failed request becomes an `Unknown` verdict.
async fn verdict(
    cluster: Option<&ClusterView>,
    node: &mut Client,
    overrides: Vec<DepositCheck>,
) -> Option<DepositVerdict> {
    let cluster = cluster.filter(|cluster| is_due(cluster))?;
    let verdict = node
        .check_deposit(CheckDepositRequest {
            cluster: Some(cluster.id),
            keyshares: None,
            overrides,
        })
        .await;
    Some(verdict.unwrap_or_else(|error| DepositVerdict::Unknown {
        reason: format!("{} {}", error.message, error.remedy),
    }))
}

/// Why the JSON output must not list any deposit files, if that's the case. This covers every
/// reason for which `hearth validator deposit file` refuses.
fn reason_to_withhold_files(
    known: &DepositContext,
    verdict: Option<&DepositVerdict>,
) -> Option<String> {
    match verdict {
        Some(DepositVerdict::Lido { .. }) => None,
        Some(DepositVerdict::Pay { .. }) => {
            let mut reasons =
                Vec::from_iter(obstacles(known).into_iter().map(|obstacle| obstacle + "."));
            reasons.extend(state::announcements(&known.cluster, now_ms()));
            (!reasons.is_empty()).then(|| reasons.join(" "))
        }
        Some(
            DepositVerdict::Manager { reason, .. }
            | DepositVerdict::Refuse { reason, .. }
            | DepositVerdict::Unknown { reason },
        ) => Some(reason.clone()),
        // The node has already applied its verdict to the files for Lido.
        None if known.reply.lido.is_some() => None,
        // Scripts read a fully funded cluster's keys and paths from these files.
        None if matches!(known.cluster.deposit.step, DepositStep::Complete) => None,
        None => Some(format!("{}.", step(known))),
    }
}

/// The amount per deposit in the one file that may be paid now, or `None` if no payment is due. The
/// verdict's amount takes priority, because the cluster's step can be older.
fn due_amount(cluster: &ClusterView, verdict: Option<&DepositVerdict>) -> Option<Gwei> {
    match (verdict?, &cluster.deposit.step) {
        (
            DepositVerdict::Pay { next },
            DepositStep::First { amount, .. } | DepositStep::Rest { amount, .. },
        ) => next.file_amount.or(Some(*amount)),
        _ => None,
    }
}

/// The output for `--json`. While a payment is due, it only lists the files for that amount.
fn state_json(known: &DepositContext, verdict: Option<&DepositVerdict>) -> Value {
    let DepositContext { cluster, reply, backup_tested, .. } = known;
    let withheld = reason_to_withhold_files(known, verdict).or_else(|| reply.withheld.clone());
    let amount = due_amount(cluster, verdict);
    let is_listed = |file: &&DepositFile| {
        withheld.is_none()
            && amount.is_none_or(|amount| file.deposits.iter().all(|it| it.amount == amount))
    };
    let files = Vec::from_iter(reply.files.iter().filter(is_listed));

    // The node's verdict covers neither the checklist nor the operators' announcements.
    let verdict = match (verdict, &withheld) {
        (Some(DepositVerdict::Pay { .. }), Some(reason)) => {
            Some(DepositVerdict::Refuse { reason: reason.clone(), overridable: reply.overridable })
        }
        _ => verdict.cloned(),
    };

    json!({
        "deposit": cluster.deposit,
        "operators": cluster.seats.iter().map(|seat| (seat.number, seat.lock)).collect::<Vec<_>>(),
        "chain": cluster.seats.iter().map(|seat| (seat.number, seat.chain)).collect::<Vec<_>>(),
        "backup_tested": backup_tested,
        "backups": cluster.seats.iter().filter(|seat| !seat.me).map(|seat| (seat.number, seat.backup)).collect::<Vec<_>>(),
        "files": files,
        "withheld": withheld,
        "warnings": reply.warnings,
        "verdict": verdict,
    })
}

/// Fetches the deposit's context from the node.
async fn ask(
    node: &mut Client,
    which: &ClusterArguments,
    overrides: Vec<DepositCheck>,
) -> anyhow::Result<DepositContext> {
    let cluster = which.resolve_cluster(node).await?;
    let reply = node.deposit(DepositRequest { cluster, overrides }).await?;
    let keys = node.keys(KeysRequest { cluster }).await?;
    let view = node.status(StatusRequest {}).await?;

    let found = view.cluster(cluster)?.cloned();
    let Some(cluster) = found else { bail!("this node has no cluster") };
    Ok(DepositContext {
        cluster,
        reply,
        backup_tested: keys.tested_ms.is_some(),
        lacks_finality: view.node.lacks_finality,
        has_bls_ended: hearth_status::has_bls_ended(&view),
    })
}

/// Parses an amount in ETH, which must be a whole number of Gwei.
pub(crate) fn gwei(text: &str) -> anyhow::Result<Gwei> {
    match Wei::parse_eth(text).and_then(Wei::to_gwei_exact) {
        Some(amount) => Ok(amount),
        None => bail!("{text} is not an amount in ETH, such as 32 or 1.5"),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use hearth_api::earnings::Coin;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        deposit: Arguments,
    }

    #[test]
    fn fork_check_is_overridden_before_or_after_the_subcommand() {
        for (line, expected) in [
            ("send", &[][..]),
            ("send --override-fork-check", &[DepositCheck::Fork]),
            ("--override-fork-check send", &[DepositCheck::Fork]),
            ("--override-fork-check file", &[DepositCheck::Fork]),
        ] {
            let words = ["deposit"].into_iter().chain(line.split(' '));
            let mut arguments = Line::try_parse_from(words).unwrap().deposit;
            arguments.pass_on_override();
            let checks = match arguments.command {
                Some(Command::Send(options)) => options.deposit.next.fork.checks(),
                Some(Command::File(options)) => options.next.fork.checks(),
                _ => panic!("{line}"),
            };
            assert_eq!(checks, expected, "{line}");
        }
    }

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
