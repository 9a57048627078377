//! `hearth cluster cancel`: cancels whatever the node is setting up.
//!
//! That's either a committee (a cluster on SSV Network) or a lobby. In a lobby (`Forming`), the
//! operators of a new or changed cluster take their seats and run the key ceremony (DKG).

use std::process::ExitCode;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::committee::CommitteeRequest;
use hearth_api::forming::{Forming, FormingStage, LeaveFormingRequest};

use super::committee;
use super::old_client::{NEVER_AGAIN, run_dialog};
use super::removal_dialog::{OldClientArguments, OldClientSteps as _};
use super::setup::{self, Setup, SetupChoice, is_organizer};
use crate::failure::CodedError;
use crate::node::{NodeArguments, run_node_command};
use crate::output::{self, print_json};
use crate::prompt::ask_to_confirm;

const KEEPS_OLD_SHARES: &str = "The cluster will keep using the old key shares.";
/// Shown before a refused seat is deleted. The organizer can refuse a node at any time, even after
/// a key ceremony that the other operators have finished.
const REFUSED_SEAT: &str = "The organizer has rejected your node. If it was part of a key ceremony, first ask the other operators \
     whether a cluster was created, because that cluster would need this seat's node key.";

/// Options of `hearth cluster cancel`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// Don't ask for confirmation.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    choice: SetupChoice,
    #[command(flatten)]
    old_client: OldClientArguments,
    #[command(flatten)]
    node: NodeArguments,
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let yes = arguments.yes;
    let json = arguments.node.json;
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let (forming, committee) = setup::unfinished(&mut node).await?;

        match arguments.choice.choose(forming, committee)? {
            Some(Setup::Cluster(forming)) if forming.stage == FormingStage::Refused => {
                output::stderr_line(REFUSED_SEAT);
                if !yes
                    && !ask_to_confirm("Delete this seat's node key? Type yes to continue:", "yes")
                {
                    output::stderr_line("Nothing has changed.");
                    return Ok(ExitCode::FAILURE);
                }
                leave_lobby(&mut node, yes, json).await
            }
            // Only the organizer of a split has `old_history`.
            Some(Setup::Cluster(forming)) if forming.old_history.is_some() => {
                offer_put_back(&mut node, &forming, &arguments.old_client).await?;
                leave_lobby(&mut node, yes, json).await
            }
            Some(Setup::Cluster(forming)) if forming.change.is_some() => {
                cancel_change(&mut node, yes, json).await
            }
            Some(Setup::Cluster(_)) => leave_lobby(&mut node, yes, json).await,
            Some(Setup::Committee(shown)) => {
                // Read the chain first, because the warning about fees and deposits depends on it.
                let current = node.committee(CommitteeRequest::Refresh).await?.committee;
                committee::cancel(&mut node, current.as_ref().unwrap_or(&shown), yes, json).await
            }
            None => Err(nothing_to_cancel(setup::lobby(&mut node).await?.as_ref())),
        }
    })
}

fn nothing_to_cancel(lobby: Option<&Forming>) -> anyhow::Error {
    let message = if lobby.is_some_and(|forming| forming.stage == FormingStage::Formed) {
        "There's nothing to cancel, because the key ceremony has finished. For your next step, run: hearth status"
    } else {
        "There's nothing to cancel. To see what your node is doing, run: hearth status"
    };
    CodedError::new("nothing_to_cancel", message).into()
}

/// Offers to put the keys of a split back into the old validator client. If Hearth can't do that,
/// it says when the owner mustn't either.
async fn offer_put_back(
    node: &mut Client,
    forming: &Forming,
    options: &OldClientArguments,
) -> anyhow::Result<()> {
    // Stopping a ceremony mustn't wait for the old client.
    if forming.stage == FormingStage::Ceremony {
        output::stderr_line(NEVER_AGAIN);
        return Ok(());
    }

    let options = options.clone();
    let has_invited_all = forming.stage != FormingStage::Inviting;
    run_dialog(node, &forming.plan.split, move |steps| {
        if has_invited_all && !steps.check()?.can_put_back {
            output::stderr_line(NEVER_AGAIN);
        }
        options.offer_put_back(steps)
    })
    .await
}

/// Leaves the lobby, or stops its key ceremony if one is running. Only stopping a ceremony needs
/// the user's confirmation.
async fn leave_lobby(node: &mut Client, yes: bool, json: bool) -> anyhow::Result<ExitCode> {
    let Some(forming) = setup::lobby(node).await? else {
        return Err(nothing_to_cancel(None));
    };

    let needs_confirmation = forming.stage == FormingStage::Ceremony && !yes;
    if needs_confirmation
        && !ask_to_confirm(
            "This stops the key ceremony for all operators. Type yes to continue:",
            "yes",
        )
    {
        output::stderr_line("Nothing has changed.");
        return Ok(ExitCode::FAILURE);
    }

    leave(node, &forming, json).await
}

/// Cancels a change to an existing cluster. That's only possible until its key ceremony ends.
async fn cancel_change(node: &mut Client, yes: bool, json: bool) -> anyhow::Result<ExitCode> {
    if !yes && !ask_to_confirm("Cancel the change? Type yes to continue:", "yes") {
        output::stderr_line("Nothing has changed.");
        return Ok(ExitCode::FAILURE);
    }

    // Read after the question, because the key ceremony may have finished in the meantime.
    let Some(forming) = setup::lobby(node).await?.filter(|forming| forming.change.is_some()) else {
        return Err(CodedError::new(
            "nothing_to_cancel",
            "Your node has no cluster change in progress.",
        )
        .into());
    };
    if forming.stage == FormingStage::Formed {
        let message = "It's too late to cancel: all operators have their new key shares. To see the progress, run: \
             hearth keys";
        return Err(CodedError::new("nothing_to_cancel", message).into());
    }

    leave(node, &forming, json).await
}

async fn leave(node: &mut Client, forming: &Forming, json: bool) -> anyhow::Result<ExitCode> {
    let reply = node.leave_forming(LeaveFormingRequest { confirmed: true }).await?;
    if json {
        print_json(&reply);
        return Ok(ExitCode::SUCCESS);
    }

    output::line(describe_outcome(forming, reply.forming.is_some()));
    if forming.change.is_some() && forming.stage != FormingStage::Formed {
        output::line(KEEPS_OLD_SHARES);
    }
    Ok(ExitCode::SUCCESS)
}

/// Tells the user what canceling has done. `forming` is the state from before, and `keeps_seat`
/// means that the node has only stopped the key ceremony and is back in the lobby.
const fn describe_outcome(forming: &Forming, keeps_seat: bool) -> &'static str {
    if keeps_seat {
        return "Key ceremony stopped for all operators. You still have your seat.\n\
            To try again: hearth cluster continue\n\
            To give up your seat too: hearth cluster cancel";
    }

    match (forming.stage, is_organizer(forming), forming.change.is_some()) {
        (FormingStage::Formed, _, _) => {
            "The key ceremony has finished, so your node keeps its key shares."
        }
        (FormingStage::Refused, _, _) => "Invitation removed. You can join with a new one.",
        (FormingStage::Defining, _, _) => {
            "Setup canceled. The node record that you sent can't be used anymore."
        }
        (_, true, true) => "Change canceled. Its invitations no longer work.",
        (_, true, false) => "Invitation canceled. Its links no longer work.",
        (_, false, true) => "You've left the change. To rejoin it, run: hearth cluster join",
        (_, false, false) => {
            "You've given up your seat. Your node is free to join or create another cluster."
        }
    }
}

#[cfg(test)]
mod tests {
    use hearth_api::reach::ReachWay;

    use super::*;
    use crate::commands::cluster::key_change::tests::inviting;

    #[test]
    fn outcome_says_what_happened() {
        for (me, stage, keeps_seat, start) in [
            (1, FormingStage::Inviting, false, "Invitation canceled."),
            (2, FormingStage::Agreeing, false, "You've given up your seat."),
            (2, FormingStage::Refused, false, "Invitation removed."),
            (1, FormingStage::Ceremony, true, "Key ceremony stopped"),
            (1, FormingStage::Formed, false, "The key ceremony has finished"),
        ] {
            let outcome =
                describe_outcome(&Forming { stage, ..inviting(me, ReachWay::Entered) }, keeps_seat);
            assert!(outcome.starts_with(start), "{stage:?}: {outcome}");
        }
    }
}
