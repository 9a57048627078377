//! Collects the extra confirmations for an action on a shared stake.
//!
//! Some facts can't be checked by any node, such as who sent an unexplained payment, or who owns a
//! new wallet. The member has to confirm each of them separately, and `--yes` doesn't count.

use anyhow::{Context as _, ensure};
use hearth_api::shared_stake::{SharedConfirmations, SharedQuestion, SharedStakeView};

use super::arguments::WalletCommand;
use super::input::position;

/// Answers the node's `question` from the command-line options, and prompts with `ask` for anything
/// that's missing. `ask` returns `None` if it can't prompt.
pub(super) fn confirmations(
    command: &WalletCommand,
    shared: &SharedStakeView,
    question: Option<&SharedQuestion>,
    mut ask: impl FnMut(&str) -> Option<String>,
) -> anyhow::Result<SharedConfirmations> {
    let mut ask = |question, option| {
        let typed = ask(question).map(|typed| typed.trim().to_owned());
        typed.with_context(|| {
            format!("this needs a separate confirmation. Without a terminal, add {option}")
        })
    };

    let mut given = from_options(command, shared)?;
    match question {
        Some(SharedQuestion::Assignment { .. }) if !given.assignment => {
            let typed = ask("Type correct if these funds belong to them:", "--confirm-assignment")?;
            given.assignment = typed.eq_ignore_ascii_case("correct");
            ensure!(given.assignment, "nothing was prepared");
        }
        Some(SharedQuestion::Wallet { .. }) => {
            const OPTIONS: &str = "--asked-by MEMBER and --new-wallet ADDRESS";
            if given.replaced.is_none() {
                let member = ask("Enter the name of the member who asked you for this:", OPTIONS)?;
                given.replaced = Some(position(shared, &member)?);
            }
            if given.wallet.is_none() {
                given.wallet =
                    Some(ask("Enter the new wallet address that this member gave you:", OPTIONS)?);
            }
        }
        _ => {}
    }

    // A wallet replacement, or something that the node can't explain, also needs the member to say
    // that they've checked it.
    let check = match question {
        // A name can be forged, so it must not be the only thing that decides whose share moves.
        _ if given.replaced.is_some() => {
            "Type checked if you've verified the old address with all members:"
        }
        Some(SharedQuestion::Doubt { .. }) => "Type checked if you've verified this:",
        _ => return Ok(given),
    };
    given.doubt = given.doubt || ask(check, "--confirm-checked")?.eq_ignore_ascii_case("checked");
    ensure!(given.doubt, "nothing was prepared");
    Ok(given)
}

/// The confirmations that were given on the command line.
fn from_options(
    command: &WalletCommand,
    shared: &SharedStakeView,
) -> anyhow::Result<SharedConfirmations> {
    let none = SharedConfirmations::default();
    Ok(match command {
        WalletCommand::Sign { confirm_assignment, new_wallet, asked_by, checked, .. } => {
            SharedConfirmations {
                assignment: *confirm_assignment,
                wallet: new_wallet.clone(),
                replaced: asked_by.as_ref().map(|member| position(shared, member)).transpose()?,
                doubt: checked.confirm_checked,
            }
        }
        WalletCommand::Pay { checked, .. }
        | WalletCommand::Deposit { checked, .. }
        | WalletCommand::Payout { checked, .. }
        | WalletCommand::Settle { checked, .. } => {
            SharedConfirmations { doubt: checked.confirm_checked, ..none }
        }
        WalletCommand::Refund { confirm_assignment, checked, .. } => SharedConfirmations {
            assignment: *confirm_assignment,
            doubt: checked.confirm_checked,
            ..none
        },
        WalletCommand::ReplaceWallet { member, new_wallet, checked, .. } => SharedConfirmations {
            doubt: checked.confirm_checked,
            wallet: Some(new_wallet.clone()),
            replaced: Some(position(shared, member)?),
            ..none
        },
        _ => none,
    })
}
