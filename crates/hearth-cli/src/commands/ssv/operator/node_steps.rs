//! The subcommands of `hearth ssv operator`, for an SSV operator that a Hearth node runs. They show
//! its status, manage its key, and prepare the transactions for its owner's wallet.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Context;
use clap::{Args, Subcommand};
use hearth_api::secret::Secret;
use hearth_api::ssv_operator::{
    FeeAnnouncement, OperatorChange, SsvOperatorRequest, SsvOperatorView,
};
use hearth_api::wallet::WalletResult;
use hearth_api::web_pages::SSV_PAGES;
use hearth_ssv_node::OperatorKeyFile;
use hearth_status::utc_date;
use hearth_types::Gwei;

use crate::commands::cluster::committee;
use crate::commands::status::own_part;
use crate::commands::validator::deposit::gwei;
use crate::given::path;
use crate::node::{NodeArguments, run_node_command};
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::secret::secret;
use crate::wallet::WalletArguments;
use crate::words::now_ms;
use crate::{new_passphrase, output};

/// Commands for the operator of a running node.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Show your operator's ID, validators, peers, fee and earnings.
    ///
    /// This lists all of its committees, with failing ones first. For a monthly report, use: hearth
    /// cluster report --ssv
    Status(NodeArguments),
    /// Create a key for a new operator, and back it up.
    ///
    /// The key can never be changed. Store the backup and its password somewhere other than this
    /// computer. Start your node first: hearth run --wait-for-cluster
    Create(BackupArguments),
    /// Import an operator key from a backup, the SSV node or Anchor.
    ///
    /// Permanently stop the other client first. Once Hearth has peers, it listens for that client
    /// for the rest of the epoch and all of the next one. It won't send anything until then, or for
    /// as long as it still hears the other client.
    Import {
        /// The key, as encrypted_private_key.json or a plain text file. If you pass the SSV node's
        /// config.yaml or ssv.env, Hearth also imports its ports, peers and other settings, unless
        /// you've already set them.
        #[arg(value_parser = path())]
        file: PathBuf,
        /// Read the key's password from a text file instead of prompting for it.
        #[arg(long, value_name = "FILE", value_parser = path())]
        password_file: Option<PathBuf>,
        /// Don't ask whether the other client has stopped.
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        node: NodeArguments,
    },
    /// Create another backup of the key, in the format that all SSV clients can read.
    Backup(BackupArguments),
    /// Prepare the transaction that registers your operator.
    ///
    /// A private operator only accepts accounts on its allowlist, so you need to add your own
    /// account too.
    Register {
        /// Account that owns the operator and receives its earnings. It can never be changed.
        #[arg(long, value_name = "ADDRESS")]
        owner: String,
        /// Yearly fee in ETH per 32 ETH of stake. A fee of 0 can never be raised.
        #[arg(long, value_name = "ETH", value_parser = gwei)]
        fee: Gwei,
        /// Accept validators from any account. You can't remove a validator once it's registered.
        #[arg(long)]
        public: bool,
        #[command(flatten)]
        sending: Sending,
    },
    /// Let an account register validators with your private operator.
    Admit(AccountArguments),
    /// Stop an account from registering more validators. Its existing validators aren't affected.
    Dismiss(AccountArguments),
    /// Change your fee.
    ///
    /// A lower fee takes effect immediately, but a higher fee has to be announced first. To confirm
    /// the increase, run the same command again between the two dates that hearth ssv operator
    /// status shows.
    Fee {
        /// Yearly fee in ETH per 32 ETH of stake.
        #[arg(value_name = "ETH", value_parser = gwei)]
        fee: Gwei,
        #[command(flatten)]
        sending: Sending,
    },
    /// Withdraw your operator's earnings to its owner.
    Withdraw(Sending),
}

/// Options for a backup of the key.
#[derive(Args)]
pub(crate) struct BackupArguments {
    /// The backup file to create.
    #[arg(default_value = "encrypted_private_key.json", value_parser = path())]
    file: PathBuf,
    /// Read the backup's password from a text file instead of prompting for it.
    #[arg(long, value_name = "FILE", value_parser = path())]
    password_file: Option<PathBuf>,
    #[command(flatten)]
    node: NodeArguments,
}

/// Options for a transaction about an account.
#[derive(Args)]
pub(crate) struct AccountArguments {
    /// The account.
    #[arg(value_name = "ADDRESS")]
    account: String,
    #[command(flatten)]
    sending: Sending,
}

/// Options of each transaction.
#[derive(Args)]
pub(crate) struct Sending {
    #[command(flatten)]
    wallet: WalletArguments,
    #[command(flatten)]
    node: NodeArguments,
}

pub(crate) fn run(command: &Command) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        // The status and key commands return early. The others each become a transaction.
        let (sending, change) = match command {
            Command::Status(node) => return status(node).await,
            Command::Create(backup) => {
                let (file, password) = backup.read()?;
                let next = match committee::unfinished(&mut backup.node.connect().await?).await {
                    Some(_) => {
                        format!("To continue: {}", backup.node.command("hearth cluster committee"))
                    }
                    None => "To register it: hearth ssv operator register".to_owned(),
                };
                let done = format!("Created your operator key, and backed it up to {file}. {next}");
                return change_key(
                    &backup.node,
                    SsvOperatorRequest::Create { file, password },
                    &done,
                )
                .await;
            }
            Command::Backup(backup) => {
                let (file, password) = backup.read()?;
                let done = format!("Wrote {file}.");
                return change_key(
                    &backup.node,
                    SsvOperatorRequest::Backup { file, password },
                    &done,
                )
                .await;
            }
            Command::Import { file, password_file, yes, node } => {
                return import(file, password_file.as_deref(), *yes, node).await;
            }
            Command::Register { owner, fee, public, sending } => (
                sending,
                OperatorChange::Register {
                    owner: owner.clone(),
                    yearly_fee: *fee,
                    is_public: *public,
                },
            ),
            Command::Admit(AccountArguments { account, sending }) => {
                (sending, OperatorChange::Admit { account: account.clone() })
            }
            Command::Dismiss(AccountArguments { account, sending }) => {
                (sending, OperatorChange::Dismiss { account: account.clone() })
            }
            Command::Fee { fee, sending } => (sending, OperatorChange::SetFee { yearly_fee: *fee }),
            Command::Withdraw(sending) => (sending, OperatorChange::Withdraw),
        };

        sending.wallet.check()?;
        let reply = sending
            .node
            .connect()
            .await?
            .ssv_operator(SsvOperatorRequest::Prepare { change })
            .await?;
        let transaction = reply.transaction.context("the node didn't prepare a transaction")?;

        if !sending.node.json {
            output::line(format!("{}\n", transaction.title));
        }
        let result = sending.wallet.hand_over(&transaction, sending.node.json).await?;
        Ok(if result == WalletResult::NotSent { ExitCode::FAILURE } else { ExitCode::SUCCESS })
    })
}

fn absolute(file: &Path) -> anyhow::Result<String> {
    Ok(std::path::absolute(file)?.display().to_string())
}

impl BackupArguments {
    /// Returns the backup's absolute path and its password. A typed password has to be repeated.
    fn read(&self) -> anyhow::Result<(String, Secret)> {
        let ask =
            |question: &str| secret(self.password_file.as_deref(), question, "--password-file");
        let password = new_passphrase::choose("password", self.password_file.is_some(), ask)?;
        Ok((absolute(&self.file)?, password))
    }
}

async fn import(
    file: &Path,
    password_file: Option<&Path>,
    yes: bool,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    // A directory is passed on unread, and the node replies with the files in it to choose from.
    let is_sealed = !file.is_dir() && OperatorKeyFile::read(file)?.is_sealed();

    if !yes
        && !ask_to_confirm(
            "Have you permanently stopped every other client that uses this key? Type yes to continue:",
            "yes",
        )
    {
        output::stderr_line("The key was not imported.");
        return Ok(ExitCode::FAILURE);
    }

    let password = if is_sealed || password_file.is_some() {
        secret(password_file, "Operator key password", "--password-file")?
    } else {
        Secret::from("")
    };

    let done = "Imported the key. To check on your operator: hearth ssv operator status";
    change_key(node, SsvOperatorRequest::Import { file: absolute(file)?, password }, done).await
}

/// Sends a request that creates, backs up or imports the operator key. Prints `done` if it
/// succeeds.
async fn change_key(
    node: &NodeArguments,
    request: SsvOperatorRequest,
    done: &str,
) -> anyhow::Result<ExitCode> {
    let spinner = crate::progress::spinner("Processing the operator key");
    let reply = node.connect().await?.ssv_operator(request).await?;
    drop(spinner);

    if node.json {
        print_json(&reply);
    } else {
        output::line(done);
        if !reply.settings.is_empty() {
            let names = reply.settings.join(", ");
            output::line(format!(
                "Added to your settings: {names}. If your node has clusters, apply them with hearth restart."
            ));
        }
        for step in reply.remaining.iter().chain(&reply.left_behind) {
            output::line(format!("\n{step}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn status(node: &NodeArguments) -> anyhow::Result<ExitCode> {
    let view = node.connect().await?.status(Default::default()).await?;
    let operator = view.node.ssv_operator.as_ref().context(
        "this node isn't running an SSV operator. If it has an operator key, hearth status shows why. \
         Otherwise, create one: hearth ssv operator create",
    )?;

    if node.json {
        print_json(operator);
    } else {
        output::line(describe(operator));
        own_part::committee_rows(view.committees()).into_iter().for_each(output::line);
        if operator.number.is_some() {
            let pages = view.network.as_ref().and_then(|network| {
                SSV_PAGES.into_iter().find(|pages| pages.network == network.name)
            });
            let address = pages.map_or_else(|| ".".to_owned(), |pages| format!(": {}", pages.app));
            output::line(format!(
                "\nTo remove your operator, or to make it private or public, use the SSV web app{address}"
            ));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn describe(operator: &SsvOperatorView) -> String {
    let SsvOperatorView {
        sentence,
        public_key,
        owner,
        unusable,
        peers,
        inbound_peers,
        address,
        terms,
        problem,
        ..
    } = operator;
    let mut lines = vec![format!("{sentence}\n")];
    let mut row = |name: &str, value: String| lines.push(format!("{name:<10} {value}"));
    problem.iter().for_each(|problem| row("registry", output::plain(problem)));
    if *unusable > 0 {
        row(
            "left out",
            format!(
                "{}. See the log for which ones",
                output::counted(*unusable as usize, "validator")
            ),
        );
    }
    owner.iter().for_each(|owner| row("owner", owner.clone()));

    if let Some(terms) = terms {
        row(
            "accepts",
            if terms.is_private { "accounts on your allowlist" } else { "everyone" }.to_owned(),
        );
        row("fee", format!("{} ETH per year per 32 ETH", terms.yearly_fee));
        terms
            .announced
            .iter()
            .for_each(|announced| row("announced", announcement(announced, now_ms())));
        row("earnings", own_part::earnings(terms));
        row("name", "to publish one, edit the operator's details in the SSV web app".to_owned());
    }

    row("signed", own_part::signed(operator.record.day));
    if operator.liquidated > 0 {
        row("liquidated", output::counted(operator.liquidated as usize, "validator"));
    }
    row("peers", format!("{peers} ({inbound_peers} inbound)"));
    row("address", address.clone());
    row("key", public_key.clone());
    lines.join("\n")
}

/// Describes a fee increase that has been announced, and what to do about it next.
fn announcement(announced: &FeeAnnouncement, now_ms: u64) -> String {
    let fee = &announced.yearly_fee;
    let until = utc_date(announced.until_ms);
    let step = if now_ms > announced.until_ms {
        format!("It expired on {until}. To announce it again")
    } else {
        format!("Confirm it between {} and {until}", utc_date(announced.from_ms))
    };
    format!("{fee} ETH per year. {step}: hearth ssv operator fee {fee}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn announced_fee_has_its_dates_until_it_expires() {
        let announced =
            FeeAnnouncement { yearly_fee: "0.0105".into(), from_ms: 60_000, until_ms: 120_000 };
        for (now_ms, step) in [
            (120_000, "Confirm it between 1970-01-01 00:01 UTC and 1970-01-01 00:02 UTC"),
            (120_001, "It expired on 1970-01-01 00:02 UTC. To announce it again"),
        ] {
            let expected = format!("0.0105 ETH per year. {step}: hearth ssv operator fee 0.0105");
            assert_eq!(announcement(&announced, now_ms), expected);
        }
    }
}
