//! Runs the subcommands of `hearth safe` that need a member's wallet.
//!
//! Each action takes two requests to the node. The first returns an explanation for the member to
//! confirm. The second returns either a message for the wallet to sign, or a transaction for it to
//! send.

use std::io::IsTerminal as _;
use std::process::ExitCode;

use anyhow::{Context as _, bail, ensure};
use hearth_api::client::Client;
use hearth_api::shared_stake::{
    PrepareSharedReply, PrepareSharedRequest, SharedAction, SharedAssignment, SharedChange,
    SharedIntent, SharedStakeView,
};
use hearth_api::wallet::{SafeMessage, WalletResult};
use hearth_types::MemberIndex;
use hearth_wallet::{Message, write_new};
use serde::Serialize;

use super::arguments::{Reserved, Signing, WalletCommand};
use super::confirmations::confirmations;
use super::input::{Assignment, position, proposal};
use super::own_wallet::choose_own_wallet;
use super::{Target, text};
use crate::commands::validator::deposit::overrides::add_override_hint;
use crate::output;
use crate::prompt::{answer, ask_to_confirm};
use crate::wallet::{WalletArguments, exit_code, in_browser, practice};

pub(super) async fn run(
    command: &WalletCommand,
    client: &mut Client,
    target: &Target<'_>,
) -> anyhow::Result<ExitCode> {
    let shared = &target.read().await?;
    let (action, signing) = action(command, shared)?;
    let wallet = signing.wallet();
    wallet.check()?;
    ensure!(
        wallet.browser || !practice::is_practice_chain(shared.chain_id),
        practice::NEEDS_BROWSER
    );

    let is_payment = action == SharedAction::Pay;
    let request = PrepareSharedRequest {
        overrides: command.overrides(),
        ..PrepareSharedRequest::new(target.cluster, action)
    };

    // The first request only explains the action.
    let explained = client.prepare_shared(request.clone()).await.map_err(add_override_hint)?;
    output::stderr_line(text::explanation(
        &explained,
        &shared.validator,
        is_payment.then_some(&shared.risk),
    ));
    let confirmations = confirmations(command, shared, explained.asks.as_ref(), ask)?;
    if !signing.yes && !ask_to_confirm("Type yes to continue with your wallet:", "yes") {
        bail!("nothing was prepared");
    }

    // `seen` ties the second request to the explanation that the member has just read.
    let prepared = client
        .prepare_shared(PrepareSharedRequest {
            seen: Some(explained.hash),
            confirmations,
            ..request
        })
        .await?;

    if let Some(message) = &prepared.message {
        sign(message, &prepared, &wallet, target).await?;
        return Ok(ExitCode::SUCCESS);
    }

    let transaction = prepared.transaction.context("the node didn't return a transaction")?;
    let handed = wallet.hand_over(&transaction, target.node.json).await;
    let result = handed.as_ref().map_or(WalletResult::NotSent, |result| *result);

    if is_payment {
        report_payment(result, target).await;
    }
    if result != WalletResult::NotSent {
        output::stderr_line(format!("To see the result: {}", target.command("")));
    }
    handed.map(exit_code)
}

/// Prompts for a line. Returns `None` without a terminal.
fn ask(question: &str) -> Option<String> {
    if std::io::stdin().is_terminal() { answer(question) } else { None }
}

/// Tells the node whether the wallet sent a payment. If the node may still be waiting for one that
/// was never sent, this tells the user how to clear it.
async fn report_payment(result: WalletResult, target: &Target<'_>) {
    let reported = target.change(SharedChange::Sent { result }).await;
    if result == WalletResult::Unknown || (result == WalletResult::NotSent && reported.is_err()) {
        output::stderr_line(format!(
            "Only send it once. If you decide not to send it, run: {}",
            target.command("not-sent")
        ));
    }
}

/// The JSON output when the message is left for another tool to sign.
#[derive(Serialize)]
struct Unsigned<'a> {
    #[serde(flatten)]
    prepared: &'a PrepareSharedReply,
    typed_data: serde_json::Value,
}

/// With `--browser`, has the wallet sign `message` and submits the signature. Otherwise, this
/// outputs the typed data, and the command that submits a signature later.
async fn sign(
    message: &SafeMessage,
    prepared: &PrepareSharedReply,
    wallet: &WalletArguments,
    target: &Target<'_>,
) -> anyhow::Result<()> {
    let hash = prepared.hash;
    let submit =
        |signature: &str| target.command(&format!("signed {hash} --signature {signature}"));

    if wallet.browser {
        let signature = if practice::is_practice_chain(message.chain_id) {
            practice::sign(message)?
        } else {
            in_browser(message).await?.context("your wallet didn't return a signature")?
        };

        let again = format!(
            "Your wallet has signed. To submit that signature again: {}",
            submit(&signature)
        );
        return target
            .apply(SharedChange::Signed { hash, signature })
            .await
            .inspect_err(|_| output::stderr_line(again));
    }

    let typed_data = Message::new(message)?.typed_data();
    let mut shown = format!("{typed_data:#}");
    if let Some(file) = &wallet.output_file {
        write_new(file, &shown).with_context(|| format!("cannot write {}", file.display()))?;
        shown = format!("Wrote {}.", file.display());
    }

    if target.node.json {
        output::print_json(&Unsigned { prepared, typed_data });
    } else {
        output::verbatim(shown);
    }

    output::stderr_line(format!(
        "\nNothing has been signed yet. Sign this typed data (EIP-712) with {}, and run:\n  \
         {}\nFor a browser wallet, use --browser instead.",
        message.signer,
        submit("SIGNATURE")
    ));
    Ok(())
}

/// Converts a subcommand into the action to request from the node, and its signing options.
pub(super) fn action<'a>(
    command: &'a WalletCommand,
    shared: &SharedStakeView,
) -> anyhow::Result<(SharedAction, &'a Signing)> {
    let propose = |proposal| SharedAction::Propose { proposal };
    let full_hash = |hash: &str| proposal(shared, Some(hash)).map(|it| it.hash);
    let positions = |reserved: &Reserved| -> anyhow::Result<Vec<MemberIndex>> {
        reserved.members.iter().map(|member| position(shared, member)).collect()
    };
    let assigned = |Assignment { member, wei }: &Assignment| {
        anyhow::Ok(SharedAssignment { position: position(shared, member)?, amount_wei: *wei })
    };

    Ok(match command {
        WalletCommand::Trial { wallet, new_wallet: None, signing } => {
            let wallet = choose_own_wallet(shared, wallet.as_deref(), ask)?;
            (SharedAction::Trial { wallet }, signing)
        }
        WalletCommand::Trial { new_wallet, signing, .. } => {
            (SharedAction::Trial { wallet: new_wallet.clone() }, signing)
        }
        WalletCommand::Create { reserve, signing } => {
            let reserve = reserve.as_ref().map(|member| position(shared, member)).transpose()?;
            (SharedAction::Create { reserve }, signing)
        }
        WalletCommand::Pay { signing, .. } => (SharedAction::Pay, signing),
        WalletCommand::Deposit { signing, .. } => (propose(SharedIntent::Deposit), signing),
        WalletCommand::Sign { hash, signing, .. } => {
            (SharedAction::Sign { hash: full_hash(hash)? }, signing)
        }
        WalletCommand::Execute { hash, signing, .. } => {
            (SharedAction::Execute { hash: full_hash(hash)? }, signing)
        }
        WalletCommand::Payout { reserved, signing, .. } => {
            (propose(SharedIntent::Payout { reserved: positions(reserved)? }), signing)
        }
        WalletCommand::Settle { amounts, reserved, signing, .. } => {
            let amounts = amounts.iter().map(assigned).collect::<Result<_, _>>()?;
            (propose(SharedIntent::Settlement { amounts, reserved: positions(reserved)? }), signing)
        }
        WalletCommand::Refund { excess, assign, reserved, signing, .. } => {
            let assignment = assign.iter().map(assigned).collect::<Result<_, _>>()?;
            let reserved = positions(reserved)?;
            (propose(SharedIntent::Refund { only_excess: *excess, assignment, reserved }), signing)
        }
        WalletCommand::ForceExit(signing) => (propose(SharedIntent::ForceExit), signing),
        WalletCommand::ReplaceWallet { member, new_wallet, signing, .. } => {
            let position = position(shared, member)?;
            (propose(SharedIntent::ReplaceWallet { position, wallet: new_wallet.clone() }), signing)
        }
        WalletCommand::Release { member, signing } => {
            (propose(SharedIntent::Release { position: position(shared, member)? }), signing)
        }
        WalletCommand::Cancel(signing) => (propose(SharedIntent::Cancel), signing),
    })
}
