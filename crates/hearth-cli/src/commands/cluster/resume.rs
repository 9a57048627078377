//! `hearth cluster continue`: follows whatever the node is setting up.

use std::process::ExitCode;

use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::committee::CommitteeRequest;
use hearth_api::forming::FormingStage;

use super::removal_dialog::OldClientArguments;
use super::setup::{self, Setup, SetupChoice};
use super::{committee, key_change};
use crate::failure::CodedError;
use crate::node::{NodeArguments, run_node_command};

const NOTHING_UNDER_WAY: &str = "There's nothing to continue.\n\
    To create a cluster: hearth cluster create NAME --network hoodi --withdrawal-address ADDRESS\n\
    To join one: hearth cluster join 'LINK'";

/// Options of `hearth cluster continue`.
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    choice: SetupChoice,
    #[command(flatten)]
    old_client: OldClientArguments,
    #[command(flatten)]
    node: NodeArguments,
}

pub(super) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    run_node_command(async {
        let mut node = arguments.node.connect().await?;
        let (forming, committee) = setup::unfinished(&mut node).await?;

        match arguments.choice.choose(forming, committee)? {
            Some(Setup::Cluster(_)) => {
                key_change::follow_current(&mut node, &arguments.old_client, arguments.node.json)
                    .await
            }
            Some(Setup::Committee(_)) => {
                committee::show(&node.committee(CommitteeRequest::Refresh).await?, &arguments.node);
                Ok(ExitCode::SUCCESS)
            }
            None => without_setup(&mut node, arguments.node.json).await,
        }
    })
}

/// Handles a node without an unfinished setup: points to a proposed change, or shows the result of
/// a finished key ceremony.
async fn without_setup(node: &mut Client, json: bool) -> anyhow::Result<ExitCode> {
    let view = node.status(StatusRequest {}).await?;
    let mut seats = view.clusters.iter().flat_map(|cluster| &cluster.seats);
    if let Some(organizer) = seats.find(|seat| seat.asks_change) {
        let message = format!(
            "{} has proposed a change to your cluster, which you haven't accepted yet. \
             To review it, run: hearth cluster join",
            organizer.called_first()
        );
        return Err(CodedError::new("nothing_to_continue", message).into());
    }

    // If the key ceremony finished while the user was away, they haven't seen the next steps yet.
    if setup::lobby(node).await?.is_some_and(|forming| forming.stage == FormingStage::Formed) {
        return key_change::follow_current(node, &OldClientArguments::default(), json).await;
    }
    Err(CodedError::new("nothing_to_continue", NOTHING_UNDER_WAY).into())
}
