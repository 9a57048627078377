//! `hearth validator exit`: a cluster's operators sign the exit, and SSV operators get it as the owner's transaction.

use std::process::ExitCode;

use anyhow::{bail, ensure};
use clap::Args;
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::error::ErrorCode;
use hearth_api::feature::Feature;
use hearth_api::stake::StakeRequest;
use hearth_api::view::NodeView;
use hearth_ssv_owner::commands::Subject;
use hearth_types::ClusterId;

use super::{exit, lookup};
use crate::commands::ssv::{self, OwnerOptions};
use crate::node::asking;
use crate::service::block_on;

/// Options of `hearth validator exit`.
#[derive(Args)]
#[group(skip)]
pub(crate) struct Arguments {
    #[command(flatten)]
    exit: exit::Arguments,
    #[command(flatten, next_help_heading = "If SSV operators run the validator")]
    owner: OwnerOptions,
}

#[derive(Debug, Eq, PartialEq)]
enum Route {
    /// This node signs with its key share. `None`: in the cluster of `--cluster`, or the only one.
    Cluster(Option<ClusterId>),
    /// The owner's wallet asks the SSV operators.
    Ssv,
}

/// What decides the route.
struct Facts {
    /// This node's own clusters that have the validator.
    clusters: Vec<ClusterId>,
    /// Whether the node belongs to a committee, or follows the fees of one.
    uses_ssv: bool,
    has_owner_options: bool,
}

pub(super) fn run(Arguments { exit, owner }: Arguments) -> anyhow::Result<ExitCode> {
    let subject = block_on(find_operators(&exit, owner.is_given()))??;
    match subject {
        Operators::Ssv(subject) => ssv::exit(subject, owner, exit.node.data_dir, exit.yes),
        Operators::Cluster(cluster) => asking(exit::sign_in_cluster(&exit, cluster)),
    }
}

enum Operators {
    Cluster(Option<ClusterId>),
    Ssv(Subject),
}

async fn find_operators(arguments: &exit::Arguments, has_owner_options: bool) -> anyhow::Result<Operators> {
    let Some(first) = arguments.validators.first() else {
        ensure!(!has_owner_options, "Name the validator to exit, or the account that registered it.");
        return Ok(Operators::Cluster(None));
    };
    let only_subject = match arguments.validators.as_slice() {
        [only] => only.parse::<Subject>().ok(),
        _ => None,
    };

    let mut client = match (arguments.node.connect().await, only_subject) {
        // An owner doesn't need a node. An operator whose node is stopped has to start it.
        (Err(error), Some(subject)) if error.code == ErrorCode::NotRunning => {
            if has_owner_options || matches!(subject, Subject::Owner(_)) {
                return Ok(Operators::Ssv(subject));
            }
            return Err(error.into());
        }
        (connected, _) => connected?,
    };

    let view = client.status(StatusRequest {}).await?;
    let facts = Facts {
        clusters: own_clusters_with(first, arguments, &view, &mut client).await?,
        uses_ssv: uses_ssv(&view) || matches!(only_subject, Some(Subject::Owner(_))),
        has_owner_options,
    };
    if let Route::Cluster(cluster) = choose_route(&facts)? {
        return Ok(Operators::Cluster(cluster));
    }

    ensure!(
        arguments.validators.len() == 1 && first != "all",
        "SSV operators exit one validator at a time, or all validators of an account. Name one validator, or the \
         account that registered them."
    );
    if let Some(subject) = only_subject {
        return Ok(Operators::Ssv(subject));
    }
    let stake = client.stake(StakeRequest { validator: first.clone() }).await?;
    Ok(Operators::Ssv(Subject::Validator(stake.pubkey)))
}

/// The clusters in which this node could sign the validator's exit. With `--cluster`, only that one counts.
async fn own_clusters_with(
    validator: &str,
    arguments: &exit::Arguments,
    view: &NodeView,
    client: &mut Client,
) -> anyhow::Result<Vec<ClusterId>> {
    let named = arguments.which.of(client).await?;
    let candidates = view.clusters.iter().filter(|cluster| cluster.has(Feature::Exits));
    let candidates = candidates.filter(|cluster| named.is_none_or(|named| named == cluster.id));

    let found = if validator == "all" {
        Vec::from_iter(candidates)
    } else {
        lookup::clusters_with(client, candidates, validator).await?
    };
    Ok(Vec::from_iter(found.iter().map(|cluster| cluster.id)))
}

fn uses_ssv(view: &NodeView) -> bool {
    view.committees().next().is_some() || !view.node.paid_fees.is_empty()
}

fn choose_route(facts: &Facts) -> anyhow::Result<Route> {
    // Someone who asks for a file or a wallet page doesn't expect the exit to be signed at once.
    if !facts.clusters.is_empty() && facts.has_owner_options {
        bail!(
            "This validator is in your cluster, so its operators sign the exit without a wallet. Run the command again \
             without the options for SSV operators."
        );
    }

    Ok(match facts.clusters.as_slice() {
        [only] => Route::Cluster(Some(*only)),
        [] if facts.uses_ssv || facts.has_owner_options => Route::Ssv,
        // The cluster's exit explains what's missing or ambiguous.
        _ => Route::Cluster(None),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exit_goes_to_whoever_operates_the_validator() {
        let [family, office] = [1, 2].map(|byte| ClusterId::new([byte; 32]));
        for (name, clusters, uses_ssv, has_owner_options, expected) in [
            ("in a cluster", vec![family], false, false, Some(Route::Cluster(Some(family)))),
            (
                "in a cluster, next to a committee",
                vec![office],
                true,
                false,
                Some(Route::Cluster(Some(office))),
            ),
            ("in a cluster, with a wallet option", vec![family], true, true, None),
            ("all, with several clusters", vec![family, office], true, false, Some(Route::Cluster(None))),
            ("unknown", vec![], false, false, Some(Route::Cluster(None))),
            ("in a committee", vec![], true, false, Some(Route::Ssv)),
            ("with professionals that the node doesn't follow", vec![], false, true, Some(Route::Ssv)),
        ] {
            assert_eq!(choose_route(&Facts { clusters, uses_ssv, has_owner_options }).ok(), expected, "{name}");
        }
    }
}
