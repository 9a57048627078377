//! Subcommands of `hearth ssv operator`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, ensure};
use clap::{Args, Subcommand};
use hearth_api::secret::Secret;
use hearth_api::ssv_operator::{FeeAnnouncement, OperatorChange, SsvOperatorRequest, SsvOperatorView};
use hearth_api::wallet::WalletResult;
use hearth_api::web_pages::SSV_PAGES;
use hearth_ssv_node::OperatorKeyFile;
use hearth_status::utc_date;
use hearth_types::Gwei;

use crate::commands::cluster::committee;
use crate::commands::status::own_part;
use crate::commands::validator::deposit::gwei;
use crate::given::path;
use crate::node::{NodeArguments, asking};
use crate::output;
use crate::output::print_json;
use crate::prompt::agreed;
use crate::secret::{MIN_PASSPHRASE_CHARS, secret};
use crate::wallet::WalletArguments;
use crate::words::now_ms;

/// Commands for the operator of a running node.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Show the number, validators, peers, fee and earnings of your operator.
    ///
    /// It lists all committees, the failing ones first. hearth cluster report --ssv shows a month.
    Status(NodeArguments),
    /// Make the key of a new operator, and write its backup.
    ///
    /// The key can never be changed. Keep the backup and its password away from this computer. Start the node first:
    /// hearth run --wait-for-cluster
    Create(BackupArguments),
    /// Take the key of an operator from a backup, or from the SSV node or Anchor.
    ///
    /// Stop the other program first, permanently. Once Hearth has peers, it listens for the rest of the epoch and the
    /// next one. It sends nothing until then, and for as long as it hears that program.
    Import {
        /// The key: encrypted_private_key.json, or a file with its text. With config.yaml or ssv.env of the SSV node,
        /// Hearth also takes its ports, peers and other settings, unless you have set them.
        #[arg(value_parser = path())]
        file: PathBuf,
        /// Read its password from a text file instead of the terminal.
        #[arg(long, value_name = "FILE", value_parser = path())]
        password_file: Option<PathBuf>,
        /// Do not ask whether the other program has stopped.
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        node: NodeArguments,
    },
    /// Write another backup of the key, in the format that all programs of SSV Network read.
    Backup(BackupArguments),
    /// Prepare the transaction that registers your operator.
    ///
    /// A private operator accepts only accounts that you admit, which includes your own.
    Register {
        /// Account that owns the operator and gets its earnings. It can never be changed.
        #[arg(long, value_name = "ADDRESS")]
        owner: String,
        /// Fee in ETH for a year and 32 ETH of stake. A fee of 0 can never be raised.
        #[arg(long, value_name = "ETH", value_parser = gwei)]
        fee: Gwei,
        /// Accept the validators of every account. You cannot send one away.
        #[arg(long)]
        public: bool,
        #[command(flatten)]
        sending: Sending,
    },
    /// Let an account register validators with your private operator.
    Admit(AccountArguments),
    /// Let an account register no more validators. Those that it has stay.
    Dismiss(AccountArguments),
    /// Change your fee.
    ///
    /// A lower fee applies at once. A higher one is announced. To confirm it, run the same command again between the two
    /// dates that hearth ssv operator status shows.
    Fee {
        /// Fee in ETH for a year and 32 ETH of stake.
        #[arg(value_name = "ETH", value_parser = gwei)]
        fee: Gwei,
        #[command(flatten)]
        sending: Sending,
    },
    /// Pay the earnings of your operator to its owner.
    Withdraw(Sending),
}

/// Options for a backup of the key.
#[derive(Args)]
pub(crate) struct BackupArguments {
    /// New file for the backup.
    #[arg(default_value = "encrypted_private_key.json", value_parser = path())]
    file: PathBuf,
    /// Read its password from a text file instead of the terminal.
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
    asking(async {
        let (sending, change) = match command {
            Command::Status(node) => return status(node).await,
            Command::Create(backup) => {
                let (file, password) = backup.read()?;
                let next = match committee::unfinished(&mut backup.node.connect().await?).await {
                    Some(_) => format!("To continue: {}", backup.node.command("hearth cluster committee")),
                    None => "Register it: hearth ssv operator register".to_owned(),
                };
                let done = format!("Your operator has a key, and {file} is its backup. {next}");
                return change_key(&backup.node, SsvOperatorRequest::Create { file, password }, &done).await;
            }
            Command::Backup(backup) => {
                let (file, password) = backup.read()?;
                let done = format!("Wrote {file}.");
                return change_key(&backup.node, SsvOperatorRequest::Backup { file, password }, &done).await;
            }
            Command::Import { file, password_file, yes, node } => {
                return import(file, password_file.as_deref(), *yes, node).await;
            }
            Command::Register { owner, fee, public, sending } => (
                sending,
                OperatorChange::Register { owner: owner.clone(), yearly_fee: *fee, is_public: *public },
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
        let reply = sending.node.connect().await?.ssv_operator(SsvOperatorRequest::Prepare { change }).await?;
        let transaction = reply.transaction.context("the node has prepared no transaction")?;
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
    fn read(&self) -> anyhow::Result<(String, Secret)> {
        let ask = |question: &str| secret(self.password_file.as_deref(), question, "--password-file");
        let password =
            ask(&format!("Choose a password for the backup (at least {MIN_PASSPHRASE_CHARS} characters)"))?;
        ensure!(
            self.password_file.is_some() || ask("The same again")?.reveal() == password.reveal(),
            "the two passwords differ"
        );
        Ok((absolute(&self.file)?, password))
    }
}

async fn import(
    file: &Path,
    password_file: Option<&Path>,
    yes: bool,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    // For a folder, the node names the files to choose from.
    let is_sealed = !file.is_dir() && OperatorKeyFile::read(file)?.is_sealed();
    if !yes
        && !agreed("Has every other program with this key stopped, permanently? Type yes to continue:", "yes")
    {
        output::stderr_line("The key was not imported.");
        return Ok(ExitCode::FAILURE);
    }
    let password = if is_sealed || password_file.is_some() {
        secret(password_file, "Password of the operator key", "--password-file")?
    } else {
        Secret::from("")
    };
    let done = "Your node has the key. Follow it: hearth ssv operator status";
    change_key(node, SsvOperatorRequest::Import { file: absolute(file)?, password }, done).await
}

async fn change_key(node: &NodeArguments, request: SsvOperatorRequest, done: &str) -> anyhow::Result<ExitCode> {
    let spinner = crate::progress::spinner("The node works on the operator key");
    let reply = node.connect().await?.ssv_operator(request).await?;
    drop(spinner);
    if node.json {
        print_json(&reply);
    } else {
        output::line(done);
        if !reply.settings.is_empty() {
            let names = reply.settings.join(", ");
            output::line(format!(
                "Added to the settings: {names}. A node with clusters uses them after hearth restart."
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
        "this node runs no operator of SSV Network. If it has a key, hearth status shows the reason. Otherwise make one: \
         hearth ssv operator create",
    )?;
    if node.json {
        print_json(operator);
    } else {
        output::line(describe(operator));
        own_part::committee_rows(view.committees()).into_iter().for_each(output::line);
        if operator.number.is_some() {
            let pages = view
                .network
                .as_ref()
                .and_then(|network| SSV_PAGES.into_iter().find(|pages| pages.network == network.name));
            let address = pages.map_or_else(|| ".".to_owned(), |pages| format!(": {}", pages.app));
            output::line(format!(
                "\nTo leave, or to turn private or public, use the web app of SSV Network{address}"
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
        row("left out", format!("{}. The log names them", output::counted(*unusable as usize, "validator")));
    }
    owner.iter().for_each(|owner| row("owner", owner.clone()));
    if let Some(terms) = terms {
        row(
            "accepts",
            if terms.is_private { "accounts that you have admitted" } else { "everyone" }.to_owned(),
        );
        row("fee", format!("{} ETH a year for each 32 ETH", terms.yearly_fee));
        terms.announced.iter().for_each(|announced| row("announced", announcement(announced, now_ms())));
        row("earnings", own_part::earnings(terms));
        row("name", "to publish one, edit the operator's details in the web app of SSV Network".to_owned());
    }
    row("signed", own_part::signed(operator.record.day));
    if operator.liquidated > 0 {
        row("liquidated", output::counted(operator.liquidated as usize, "validator"));
    }
    row("peers", format!("{peers}, of which {inbound_peers} have reached your port"));
    row("address", address.clone());
    row("key", public_key.clone());
    lines.join("\n")
}

/// Announced fee with the next step.
fn announcement(announced: &FeeAnnouncement, now_ms: u64) -> String {
    let fee = &announced.yearly_fee;
    let until = utc_date(announced.until_ms);
    let step = if now_ms > announced.until_ms {
        format!("It expired on {until}. To announce it again")
    } else {
        format!("Confirm it between {} and {until}", utc_date(announced.from_ms))
    };
    format!("{fee} ETH a year. {step}: hearth ssv operator fee {fee}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn announced_fee_has_its_dates_until_it_expires() {
        let announced = FeeAnnouncement { yearly_fee: "0.0105".into(), from_ms: 60_000, until_ms: 120_000 };
        for (now_ms, step) in [
            (120_000, "Confirm it between 1970-01-01 00:01 UTC and 1970-01-01 00:02 UTC"),
            (120_001, "It expired on 1970-01-01 00:02 UTC. To announce it again"),
        ] {
            let expected = format!("0.0105 ETH a year. {step}: hearth ssv operator fee 0.0105");
            assert_eq!(announcement(&announced, now_ms), expected);
        }
    }
}
