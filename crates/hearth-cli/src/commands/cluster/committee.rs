//! `hearth cluster committee`: the checklist for setting up a committee, and the commands for its
//! steps.
//!
//! A committee is a cluster on SSV Network that includes professional operators. Its owner plans
//! it, and may invite friends to take some of the seats.
//!
//! The node decides which step is next and keeps all the state, so any command can be interrupted.

mod professionals;
pub(crate) mod text;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use clap::{Args, Subcommand};
use hearth_api::client::Client;
use hearth_api::committee::{Committee, CommitteeAction, CommitteeReply, CommitteeRequest};
use hearth_api::setup::{SetupStepKind, SetupStepState};
use hearth_api::wallet::WalletResult;

use crate::commands::ssv::input::confirmed;
use crate::given::path;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::output::print_json;
use crate::prompt::ask_to_confirm;
use crate::wallet::WalletArguments;

/// How often to ask the node for its progress while it's working.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

const NO_PLAN: &str = "This node has no plan with professional operators. To create one: hearth cluster plan me friend \
     professional professional";

/// Options of `hearth cluster committee`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    node: NodeArguments,
}

/// Subcommands in the order of the checklist.
#[derive(Subcommand)]
enum Command {
    /// Confirm that you and your friend see the same words.
    ///
    /// Compare them on a call. Anyone who gets the link can take the seat, and only the words show
    /// who actually did.
    Words {
        /// The words that the other person reads to you. Default: show your words and ask whether
        /// they match
        words: Vec<String>,
    },
    /// Set the account that will register and own your operator.
    ///
    /// It needs enough ETH to pay gas for two transactions. Use an account that you control,
    /// because it decides whose validators your computer runs.
    Account {
        /// The account's address.
        address: String,
    },
    /// Send the next transaction to your wallet.
    ///
    /// The transactions register your operator, add the owner's account to its allowlist, and
    /// register the validators, in that order. Your node simulates each one first and reads the
    /// result from the chain, so you don't have to enter any IDs.
    Send {
        /// Number of days of fees to prepay when you register validators. Default: 180
        #[arg(long)]
        days: Option<u32>,
        /// Don't ask for confirmation.
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        wallet: WalletArguments,
    },
    /// Choose the professional operators, or let Hearth suggest some.
    ///
    /// Hearth suggests operators so that no single company, client, provider or country can take
    /// the validator offline. It contacts the candidates' servers, which see your IP address. You
    /// can change your choice until you register, but different operators need new keys.
    Choose(professionals::Arguments),
    /// Confirm all operators, and create the keys with them.
    ///
    /// Your friends' nodes must be running, and will respond automatically. A failed key ceremony
    /// costs nothing.
    Begin {
        /// Don't ask for confirmation of the operator IDs and accounts.
        #[arg(long)]
        yes: bool,
    },
    /// Back up the proofs from the key ceremony, and test the copy.
    ///
    /// Without them, you can't replace an operator later.
    Backup {
        /// An existing directory, preferably on another disk.
        #[arg(value_parser = path())]
        folder: PathBuf,
    },
}

pub(crate) fn run(Arguments { command, node }: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut client = node.connect_for_setup().await?;
        let reply = client.committee(CommitteeRequest::Refresh).await?;
        let (Some(command), Some(committee)) = (command, &reply.committee) else {
            show(&reply, node);
            return Ok(if command.is_none() { ExitCode::SUCCESS } else { ExitCode::FAILURE });
        };

        let request = match command {
            Command::Words { words } => compare(committee, words)?,
            Command::Account { address } => {
                CommitteeRequest::SetAccount { account: address.clone() }
            }
            Command::Send { days, yes, wallet } => {
                return send(&mut client, *days, *yes, wallet, node).await;
            }
            Command::Choose(choice) => choice.request(&mut client, committee).await?,
            Command::Begin { yes } => return begin(&mut client, committee, *yes, node).await,
            Command::Backup { folder } => CommitteeRequest::Backup {
                folder: std::path::absolute(folder)?.display().to_string(),
            },
        };
        show(&client.committee(request).await?, node);
        Ok(ExitCode::SUCCESS)
    })
}

/// Returns the node's committee, unless it has already performed its first duty. Also returns
/// `None` if the request fails.
pub(crate) async fn unfinished(client: &mut Client) -> Option<Committee> {
    client
        .committee(CommitteeRequest::Show)
        .await
        .ok()?
        .committee
        .filter(|committee| !committee.finished)
}

/// Prints the checklist with the next command.
pub(crate) fn show(reply: &CommitteeReply, node: &NodeArguments) {
    match &reply.committee {
        _ if node.json => print_json(&reply.committee),
        Some(committee) => output::line(text::checklist(committee)),
        None => output::line(NO_PLAN),
    }
}

/// Builds the request that confirms a seat's words.
///
/// If the user has typed in the words that they `heard`, it's for the seat with those words.
/// Otherwise, this shows each seat's words in turn until the user confirms one.
fn compare(committee: &Committee, heard: &[String]) -> anyhow::Result<CommitteeRequest> {
    let open = Vec::from_iter(committee.seats.iter().filter(|seat| !seat.words.is_empty()));
    ensure!(
        !open.is_empty(),
        "there are no words to compare. For the next step: hearth cluster committee"
    );
    let heard = heard.join(" ").to_lowercase();
    ensure!(
        !heard.is_empty() || std::io::IsTerminal::is_terminal(&std::io::stdin()),
        "without a terminal, pass the words that the other person reads to you as arguments"
    );

    for seat in open {
        let is_same = if heard.is_empty() {
            output::stderr_line(text::words(committee, seat));
            ask_to_confirm("Do you both have the same words? Type yes to continue:", "yes")
        } else {
            heard.split_whitespace().eq(seat.words.iter().map(String::as_str))
        };
        if is_same {
            return Ok(CommitteeRequest::ConfirmWords {
                seat: seat.number,
                words: seat.words.clone(),
            });
        }
    }
    bail!(
        "The words aren't confirmed. If they differ, the owner needs to send a new link: hearth cluster reopen SEAT"
    )
}

/// Builds the request that takes a seat back from a friend, and creates a new link for it.
pub(super) fn reopen(
    committee: &Committee,
    seat: u8,
    yes: bool,
) -> anyhow::Result<CommitteeRequest> {
    confirm_new_keys(committee, yes)?;
    Ok(CommitteeRequest::Reopen { seat })
}

/// If the committee already has keys, asks the user to confirm that changing the operators discards
/// them.
fn confirm_new_keys(committee: &Committee, yes: bool) -> anyhow::Result<()> {
    if committee.can_change && committee.keyshares.is_some() {
        output::stderr_line(
            "Changing operators requires a new key ceremony. Never make a deposit with the earlier files or \
             a backup of them.",
        );
        ensure!(
            yes || ask_to_confirm("Discard the earlier keys? Type yes to continue:", "yes"),
            "the operators weren't changed"
        );
    }
    Ok(())
}

/// Has the node prepare the next transaction, and hands it to the user's wallet.
async fn send(
    client: &mut Client,
    days: Option<u32>,
    yes: bool,
    wallet: &WalletArguments,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    wallet.check()?;
    let CommitteeReply { committee, prepared, .. } =
        client.committee(CommitteeRequest::Prepare { days }).await?;
    let asks = !yes && prepared.as_ref().is_some_and(|prepared| prepared.phrase.is_some());
    let transaction = confirmed(prepared.context("the node didn't prepare a transaction")?, yes)?;
    if asks {
        // The user can take any amount of time to confirm, and an outdated registration would still
        // cost its fees. So check that the same step is still due, with the same keys.
        let current = client.committee(CommitteeRequest::Refresh).await?.committee;
        let step = |committee: Committee| (committee.due, committee.keyshares);
        ensure!(
            current.map(step) == committee.map(step),
            "the checklist has changed in the meantime. To see it: hearth cluster committee"
        );
    }

    if wallet.hand_over(&transaction, node.json).await? == WalletResult::NotSent {
        return Ok(ExitCode::FAILURE);
    }
    output::stderr_line(
        "\nOnly send it once. The next step will appear within three minutes of the transaction being \
         included: hearth cluster committee",
    );
    Ok(ExitCode::SUCCESS)
}

/// Has the user confirm the operators, starts the key ceremony, and waits for it to end.
async fn begin(
    client: &mut Client,
    committee: &Committee,
    yes: bool,
    node: &NodeArguments,
) -> anyhow::Result<ExitCode> {
    let operators: Option<Vec<_>> =
        committee.seats.iter().map(|seat| seat.operator.clone()).collect();
    let (Some(CommitteeAction::Begin), Some(operators)) = (&committee.due, operators) else {
        bail!("The key ceremony isn't the next step. For the next step: hearth cluster committee");
    };

    output::stderr_line(text::summary(committee));
    output::stderr_line(
        "\nNames aren't verified. Check each operator ID and account with your friend, or on the company's \
         website.",
    );
    ensure!(
        yes || ask_to_confirm("Create the keys with these operators? Type yes to continue:", "yes"),
        "no keys were created"
    );

    let mut reply = client.committee(CommitteeRequest::Begin { operators }).await?;
    output::stderr_line("Creating the keys. Your node keeps going if you press Ctrl-C.\n");
    while ceremony_state(&reply) == Some(SetupStepState::Running) {
        tokio::time::sleep(POLL_INTERVAL).await;
        reply = client.committee(CommitteeRequest::Show).await?;
    }

    show(&reply, node);
    Ok(if ceremony_state(&reply) == Some(SetupStepState::Done) {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

fn ceremony_state(reply: &CommitteeReply) -> Option<SetupStepState> {
    Some(
        reply.committee.as_ref()?.steps.iter().find(|step| step.kind == SetupStepKind::Keys)?.state,
    )
}

/// Removes the committee's plan from this node, once the user has confirmed it.
pub(crate) async fn cancel(
    client: &mut Client,
    committee: &Committee,
    yes: bool,
    json: bool,
) -> anyhow::Result<ExitCode> {
    committee.cancel_warning.iter().for_each(|warning| output::stderr_line(output::plain(warning)));
    ensure!(
        yes || ask_to_confirm("Remove the plan from this node? Type yes to continue:", "yes"),
        "the plan wasn't removed"
    );

    // `confirmed` says that the user has accepted the warning about ongoing costs. Without it, the
    // node reads the chain again, and refuses if there's now a warning that the user hasn't seen.
    let confirmed = yes || committee.cancel_warning.is_some();
    let reply = client.committee(CommitteeRequest::Cancel { confirmed }).await?;
    if json {
        print_json(&reply.committee);
    } else {
        output::line("Plan canceled. Any keys and registrations are kept.");
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    /// Plan whose second and third seat have words to compare.
    fn committee(name: &str) -> Committee {
        let seat = |number: u8, words: &[&str]| json!({ "number": number, "kind": "friend", "name": name, "state": name, "ready": false, "words": words });
        let seats = json!([seat(1, &[]), seat(2, &["oak", "river"]), seat(3, &["elm", "lake"])]);
        Committee {
            seats: from_value(seats).unwrap(),
            keyshares: Some("/a.json".into()),
            ..Committee::default()
        }
    }

    #[test]
    fn owner_and_friend_learn_who_sees_their_ip_address() {
        let mut planned = committee("Maya");
        assert!(!text::checklist(&planned).contains("IP address"));
        planned.seats[1].link = Some("hearth://join/4/abc".into());
        assert!(text::checklist(&planned).contains("link can see your node's IP address"));
        assert!(text::invitation("Sam", &planned.terms).contains("any node on SSV Network"));
    }

    #[test]
    fn heard_words_confirm_only_the_seat_that_has_all_of_them() {
        for (heard, expected) in [
            ("oak river", Some(2)),
            (" Elm  lake", Some(3)),
            ("oak", None),
            ("river oak", None),
            (" ", None),
        ] {
            let confirmed = match compare(&committee("Maya"), &[heard.to_owned()]) {
                Ok(CommitteeRequest::ConfirmWords { seat, .. }) => Some(seat),
                _ => None,
            };
            assert_eq!(confirmed, expected, "{heard}");
        }
    }

    #[test]
    fn checklist_ends_with_a_command_that_exists_and_shows_names_as_text() {
        let actions = "set_client create_key test_key_backup invite compare_words set_account register_operator \
                       admit_owner choose begin backup register set_fee_recipient deposit";
        for due in actions.split(' ').map(|action| from_value(json!(action)).unwrap()).chain([None])
        {
            let committee = Committee { due, ..committee("Maya\u{1b}[2J\nNext: rm") };
            let shown = text::checklist(&committee);
            assert!(!shown.contains('\u{1b}') && !shown.contains("\nNext: rm"), "{shown}");

            let command = shown.lines().last().unwrap().split_whitespace();
            assert!(crate::commands::tree().try_get_matches_from(command).is_ok(), "{shown}");
        }
    }
}
