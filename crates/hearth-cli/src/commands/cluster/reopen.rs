//! `hearth cluster reopen`: frees a seat, and prints its new invitation.

use std::process::ExitCode;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::committee::CommitteeRequest;
use hearth_api::forming::{Forming, FormingSeat, FormingStage, ReopenSeatRequest};

use super::committee;
use super::key_change::text::{invitation, name};
use super::setup::{self, Setup, SetupChoice, is_organizer};
use crate::failure::CodedError;
use crate::node::{NodeArguments, run_node_command};
use crate::output::{self, print_json};
use crate::plan_text::LINK_REVEALS_IP;
use crate::prompt::ask_to_confirm;

/// Options of `hearth cluster reopen`.
#[derive(Args)]
pub(crate) struct Arguments {
    /// The seat's number.
    #[arg(value_parser = crate::given::operator_number)]
    seat: u8,
    /// Don't ask before removing someone from the seat, or discarding the keys from an earlier SSV
    /// ceremony.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    choice: SetupChoice,
    #[command(flatten)]
    node: NodeArguments,
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let (forming, committee) = setup::unfinished(&mut node).await?;
        // Only whoever sent the invitations can reopen a seat: the organizer of a cluster, or the
        // owner of a committee (a cluster on SSV Network).
        let forming = forming.filter(is_organizer);
        let committee = committee.filter(|committee| committee.invited_by.is_none());

        match arguments.choice.choose(forming, committee)? {
            Some(Setup::Cluster(forming)) => reopen_in_lobby(&mut node, &forming, arguments).await,
            Some(Setup::Committee(shown)) => {
                let current = node.committee(CommitteeRequest::Refresh).await?.committee;
                let request = committee::reopen(
                    current.as_ref().unwrap_or(&shown),
                    arguments.seat,
                    arguments.yes,
                )?;
                committee::show(&node.committee(request).await?, &arguments.node);
                Ok(ExitCode::SUCCESS)
            }
            None => {
                let message = "Your node has no open invitations. Only the organizer can reopen a seat, before the key \
                    ceremony.\n\
                    To give away a seat in an existing cluster: hearth cluster replace-operator OPERATOR";
                Err(CodedError::new("nothing_to_reopen", message).into())
            }
        }
    })
}

async fn reopen_in_lobby(
    node: &mut Client,
    forming: &Forming,
    arguments: &Arguments,
) -> anyhow::Result<ExitCode> {
    let number = arguments.seat;
    let seat = reopenable_seat(forming, number)?;
    if seat.taken && !arguments.yes {
        let question = format!("Remove {} from seat {number}? Type yes to continue:", name(seat));
        if !ask_to_confirm(&question, "yes") {
            output::stderr_line("Nothing has changed.");
            return Ok(ExitCode::FAILURE);
        }
    }

    let reply = node.reopen_seat(ReopenSeatRequest { seat: number }).await?;
    if arguments.node.json {
        print_json(&reply);
        return Ok(ExitCode::SUCCESS);
    }

    output::line(format!("Seat {number} is open again. Its old invitation no longer works."));
    let mut seats = reply.forming.iter().flat_map(|forming| &forming.seats);
    match seats.find(|seat| seat.number == number && seat.link.is_some()) {
        Some(seat) => {
            output::line(LINK_REVEALS_IP);
            output::verbatim(invitation(seat));
            output::line("\nTo see who joins, and compare the words: hearth cluster continue");
        }
        None => {
            output::line("The new one isn't ready yet. To wait for it: hearth cluster continue")
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Finds the seat with this number. Fails during the key ceremony, and for the organizer's own
/// seat.
fn reopenable_seat(forming: &Forming, number: u8) -> Result<&FormingSeat, CodedError> {
    if forming.stage == FormingStage::Ceremony {
        let message = "Seats can't change during the key ceremony. To stop it first, run: hearth cluster cancel";
        return Err(CodedError::new("seat_not_reopenable", message));
    }

    let mut others = forming.seats.iter().filter(|seat| seat.number != forming.me);
    others.find(|seat| seat.number == number).ok_or_else(|| {
        let reason = if number == forming.me { "is your own" } else { "doesn't exist" };
        let message =
            format!("Seat {number} {reason}. Choose a seat from 2 to {}.", forming.seats.len());
        CodedError::new("seat_not_reopenable", message)
    })
}

#[cfg(test)]
mod tests {
    use hearth_api::reach::ReachWay;

    use super::*;
    use crate::commands::cluster::key_change::tests::inviting;

    #[test]
    fn only_the_seats_of_others_reopen_and_only_outside_a_ceremony() {
        let forming = inviting(1, ReachWay::Entered);
        assert_eq!(
            [0, 1, 2, 3, 4].map(|seat| reopenable_seat(&forming, seat).is_ok()),
            [false, false, true, true, false]
        );

        let in_ceremony = Forming { stage: FormingStage::Ceremony, ..forming };
        assert!(reopenable_seat(&in_ceremony, 2).is_err());
    }
}
