//! Guides the user through forming a cluster, or through changing its operators or key shares.
//!
//! Both happen in a lobby (`Forming`). The organizer invites the other operators, and each takes a
//! seat. Everyone then compares a few words that are derived from the plan, and the organizer
//! starts the key ceremony (DKG).
//!
//! The running node does the work. This code only polls its state and answers for the user, so the
//! command can be interrupted and continued.

#[cfg(test)]
pub(super) mod tests;
pub(super) mod text;

use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use hearth_api::client::Client;
use hearth_api::error::{InputField, UiError};
use hearth_api::forming::{
    BeginCeremonyRequest, ConfirmWordsRequest, Forming, FormingSeat, FormingStage,
    LeaveFormingRequest, OwnSeat, PlanChangeRequest, PlanClusterRequest, SetReadyRequest,
    TakeSeatRequest,
};
use hearth_api::settings::SettingsRequest;
use hearth_types::ClusterId;

use self::text::Screen;
use super::old_client;
use super::removal_dialog::OldClientArguments;
use super::setup::{self, is_organizer};
use crate::failure::CodedError;
use crate::output;
use crate::prompt::{answer, ask_to_confirm};
use crate::words::now_ms;

/// How often to ask the node for the lobby's state.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The extra question for when a new operator joins a cluster with real funds.
const CONTACT_QUESTION: &str =
    "Have you spoken with the new operator yourself? Type yes to continue:";

/// Options of each change.
#[derive(Args, Clone)]
pub(crate) struct Options {
    /// Your name, as the other operators see it. If it's empty, your node uses its nickname
    /// setting.
    #[arg(long, value_name = "NAME", default_value = "")]
    nickname: String,
    /// Address at which the other operators can reach your node during setup. Default: detected
    /// automatically
    ///
    /// Forward this port to your node, which listens on the first free TCP port starting at 3610.
    #[arg(long, value_name = "HOST:PORT")]
    address: Option<String>,
}

impl Options {
    pub(crate) fn seat(&self) -> OwnSeat {
        OwnSeat {
            nickname: self.nickname.clone(),
            address: self.address.clone(),
            ..OwnSeat::default()
        }
    }

    /// Returns these options, after asking for a nickname if neither they nor the node have one.
    pub(crate) async fn with_name(&self, node: &mut Client) -> anyhow::Result<Self> {
        if !self.nickname.trim().is_empty() {
            return Ok(self.clone());
        }

        let stored = node.settings(SettingsRequest { cluster: None }).await?;
        let is_on_command_line = stored.command_line.iter().any(|field| field == "nickname");
        if is_on_command_line || !stored.settings.nickname.trim().is_empty() {
            return Ok(self.clone());
        }

        let typed = if std::io::stdin().is_terminal() {
            answer("Your name, as the other operators see it:")
        } else {
            None
        };
        let nickname = typed.unwrap_or_default().trim().to_owned();
        ensure!(!nickname.is_empty(), "The other operators need your name. Add --nickname NAME.");
        Ok(Self { nickname, ..self.clone() })
    }
}

/// How this operator enters the lobby.
pub(crate) enum Change {
    /// Organizes a change to an existing cluster. `leaving` has the numbers of the operators to
    /// remove, and `joins` adds a seat for a new one. With neither, only the key shares are
    /// renewed.
    Plan { cluster: Option<ClusterId>, leaving: Vec<u8>, joins: bool },
    /// Organizes a new cluster.
    NewCluster(Box<PlanClusterRequest>),
    /// Accepts the invitation with this link.
    Accept(String),
    /// Accepts an invitation to a shared stake (a validator that several people fund), as the
    /// member with this wallet.
    Share { link: String, wallet: String },
}

/// Opens or joins a lobby, and follows it until its key ceremony ends. With `json`, each new state
/// is printed as a line of JSON.
pub(crate) async fn run(
    node: &mut Client,
    change: Change,
    options: &Options,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let forming = enter(node, change, options).await?;
    follow(node, forming, &OldClientArguments::default(), json).await
}

/// Opens or joins a lobby.
pub(crate) async fn enter(
    node: &mut Client,
    change: Change,
    options: &Options,
) -> anyhow::Result<Forming> {
    setup::require_no_lobby(node).await?;
    let seat = options.with_name(node).await?.seat();

    let reply = match change {
        Change::Plan { cluster, leaving, joins } => {
            node.plan_change(PlanChangeRequest { cluster, leaving, joins, seat }).await
        }
        Change::NewCluster(plan) => node.plan_cluster(PlanClusterRequest { seat, ..*plan }).await,
        Change::Accept(link) => node.take_seat(TakeSeatRequest { link, wallet: None, seat }).await,
        Change::Share { link, wallet } => {
            node.take_seat(TakeSeatRequest { link, wallet: Some(wallet), seat }).await
        }
    };
    Ok(reply.map_err(setup::explain_conflict)?.forming.ok_or_else(nothing_to_follow)?)
}

/// Follows the lobby that an earlier command, or the app, has opened.
pub(crate) async fn follow_current(
    node: &mut Client,
    old_client: &OldClientArguments,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let forming = setup::lobby(node).await?.ok_or_else(nothing_to_follow)?;
    follow(node, forming, old_client, json).await
}

fn nothing_to_follow() -> CodedError {
    CodedError::new(
        "nothing_to_continue",
        "There's nothing to continue. To see what your node is doing, run: hearth status",
    )
}

/// Polls the lobby, prints what has changed, and takes this operator's next step at each stage.
/// `old_client` is for the organizer of a split.
pub(crate) async fn follow(
    node: &mut Client,
    mut forming: Forming,
    old_client: &OldClientArguments,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let mut screen = Screen::default();
    let mut was_in_ceremony = false;
    // Whether this command has asked to start the ceremony, and that request is still pending.
    let mut is_starting = false;

    loop {
        let news = screen.update(&forming, now_ms());
        if !json {
            news.iter().flatten().for_each(text::Block::print);
        } else if news.is_some() {
            output::verbatim(json_line(&forming)?);
        }

        is_starting &= keeps_start(&forming);

        match forming.stage {
            FormingStage::Formed => return Ok(ExitCode::SUCCESS),
            FormingStage::Refused => return Err(clear_refused(node).await),
            _ if forming.needs_keystores => anyhow::bail!(
                "Your node has restarted, so it needs the keystores again: \
                 hearth cluster create --split-keys-dir FOLDER\n\
                 If the keys have already been removed, use the directory of your encrypted copy."
            ),
            // Falling back to an earlier stage means that the key ceremony has failed.
            FormingStage::Lobby | FormingStage::Agreeing if was_in_ceremony => {
                return Err(
                    CodedError::new("ceremony_failed", text::failed_ceremony(&forming)).into()
                );
            }
            FormingStage::Agreeing if !own_seat(&forming).is_some_and(|seat| seat.agreed) => {
                confirm_words(node, &forming).await?;
            }
            // `record` is set if the definition comes from elsewhere. There's no organizer then,
            // and each operator starts the ceremony on their own node.
            FormingStage::Lobby if forming.record.is_some() => {
                node.begin_ceremony(BeginCeremonyRequest::default()).await?;
                was_in_ceremony = true;
            }
            FormingStage::Lobby if !own_seat(&forming).is_some_and(|seat| seat.ready) => {
                node.set_ready(SetReadyRequest { ready: true }).await?;
            }
            FormingStage::Lobby if may_begin(&forming) && !is_starting => {
                begin(node, &forming, old_client).await?;
                is_starting = true;
            }
            stage => was_in_ceremony = stage == FormingStage::Ceremony,
        }

        tokio::time::sleep(POLL_INTERVAL).await;
        forming = setup::lobby(node).await?.ok_or_else(|| {
            let message = "This setup was closed in the app or in another terminal. For your next step, run: hearth \
                 status";
            CodedError::new("setup_ended", message)
        })?;
    }
}

/// Removes a refused attempt to join, and returns the error for it.
async fn clear_refused(node: &mut Client) -> anyhow::Error {
    // Without a confirmation, the node only gives up a seat that has never been in a key ceremony.
    let is_cleared = node.leave_forming(LeaveFormingRequest { confirmed: false }).await.is_ok();
    let message = if is_cleared {
        "You can't join with this invitation. Ask the organizer for a new link, and run: hearth cluster join 'LINK'"
    } else {
        "You can't continue with this invitation. Check with the other operators that no cluster was \
         created, and then give up your seat: hearth cluster cancel"
    };
    CodedError::new("invitation_refused", message).into()
}

/// Asks the user to confirm the plan and its words, and passes the confirmation to the node.
async fn confirm_words(node: &mut Client, forming: &Forming) -> anyhow::Result<()> {
    if !std::io::stdin().is_terminal() {
        let message = "You have to compare the words yourself. Run this in a terminal: hearth cluster continue";
        return Err(CodedError::new("words_not_confirmed", message).into());
    }

    // Whether the user also has to confirm that they've spoken with the new operator.
    let knows_newcomer = forming.change.as_ref().is_some_and(|change| change.needs_contact);
    let is_confirmed = ask_to_confirm(
        "Do you agree to this plan, and does everyone see the same words? Type yes to continue:",
        "yes",
    ) && (!knows_newcomer || ask_to_confirm(CONTACT_QUESTION, "yes"));
    if !is_confirmed {
        return Err(CodedError::new("words_not_confirmed", text::unconfirmed_words(forming)).into());
    }

    let definition_hash = forming.definition_hash.clone().unwrap_or_default();
    node.agree(ConfirmWordsRequest { definition_hash, knows_newcomer }).await.map_err(|error| {
        // The request can fail because a seat has changed while the question was open.
        let remedy = format!("{}\nTo see the current state: hearth cluster continue", error.remedy);
        UiError { remedy, ..error }
    })?;
    if forming.record.is_none() {
        node.set_ready(SetReadyRequest { ready: true }).await?;
    }
    Ok(())
}

/// Starts the key ceremony. If existing validator keys are being split, it first has the node take
/// them out of the old validator client.
async fn begin(
    node: &mut Client,
    forming: &Forming,
    options: &OldClientArguments,
) -> anyhow::Result<()> {
    if forming.plan.split.is_empty() {
        node.begin_ceremony(BeginCeremonyRequest::default()).await?;
        return Ok(());
    }

    let options = options.clone();
    let remove = move |steps: &mut old_client::NodeSteps| options.remove(steps);
    let client = old_client::run_dialog(node, &forming.plan.split, remove).await?;
    loop {
        let request = old_client::choose_history(forming, &client)?;
        let Err(error) = node.begin_ceremony(request).await else { return Ok(()) };

        // Only a history that the owner has chosen can be chosen again.
        if error.field != Some(InputField::OldHistory) || client.history.is_some() {
            let remedy = format!(
                "{}\nThe validators are offline now. To try again: hearth cluster continue\n\
                 To back out: hearth cluster cancel",
                error.remedy
            );
            return Err(UiError { remedy, ..error }.into());
        }
        output::stderr_line(format!("\nProblem: {}", output::plain(&error.remedy)));
    }
}

/// Whether a request to start the ceremony can still be pending.
///
/// The stage remains `Lobby` until the other operators have joined the ceremony. If they miss the
/// start, the organizer's seat is no longer marked as ready.
fn keeps_start(forming: &Forming) -> bool {
    forming.stage == FormingStage::Lobby && own_seat(forming).is_some_and(|seat| seat.ready)
}

fn own_seat(forming: &Forming) -> Option<&FormingSeat> {
    forming.seats.iter().find(|seat| seat.number == forming.me)
}

/// Whether this node is the organizer, and everyone is ready for the ceremony. Seats that were
/// assigned by ENR (`named`) aren't checked, because those nodes only take part in the ceremony.
fn may_begin(forming: &Forming) -> bool {
    let is_ready =
        |seat: &FormingSeat| seat.ready && seat.here && seat.checks.iter().all(|check| check.good);
    is_organizer(forming) && forming.seats.iter().filter(|seat| !seat.named).all(is_ready)
}

/// The complete state in one line, which a script can read while the command runs.
fn json_line(forming: &Forming) -> serde_json::Result<String> {
    serde_json::to_string(forming)
}
