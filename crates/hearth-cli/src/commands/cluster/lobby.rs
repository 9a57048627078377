//! `hearth cluster create` and `hearth cluster join`: form a cluster with invitation links, as the
//! app does.
//!
//! The organizer plans the cluster, which opens a lobby with a seat for each operator. The others
//! join with their links. `join` also accepts an invitation to a committee (a cluster on SSV
//! Network), or a proposed change to an existing cluster. Once the node has a lobby, `key_change`
//! guides the user through the rest.

mod shared;

use std::process::ExitCode;

use anyhow::{Context as _, bail};
use clap::{ArgGroup, Args};
use hearth_api::beacons::BeaconState;
use hearth_api::checks::{Grade, Measured};
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::committee::CommitteeRequest;
use hearth_api::forming::{
    FormingStage, InviteReply, OwnSeat, PlanClusterRequest, ReadChangeRequest, ReadInviteRequest,
    SetDefinitionRequest,
};
use hearth_api::view::NodeView;
use hearth_types::ValidatorPubkey;
use shared::{SharedArguments, own_wallet};

use super::charon_seat::CharonArguments;
use super::key_change::{self, Change, Options};
use super::removal_dialog::{self, OldClientArguments};
use super::split::SplitArguments;
use super::{committee, old_client, setup};
use crate::commands::validator::stake::address::mention;
use crate::node::{NodeArguments, run_node_command};
use crate::output;
use crate::plan_text::{SEAT_REVEALS_IP, lido_of, plan_text};
use crate::prompt::ask_to_confirm;

/// Options of `hearth cluster create`.
#[derive(Args)]
#[command(group = ArgGroup::new("withdrawal").multiple(true))]
pub(crate) struct InviteArguments {
    /// Name of the new cluster. Leave it out to continue a setup that you've already started.
    #[arg(requires_all = ["network", "withdrawal"])]
    cluster: Option<String>,
    /// Network, such as hoodi or mainnet.
    #[arg(long, requires = "cluster")]
    network: Option<String>,
    /// Address that receives the stake and all rewards. It can never be changed. Default when
    /// splitting keys: the validators' current address
    #[arg(long, value_name = "ADDRESS", requires = "cluster", group = "withdrawal")]
    withdrawal_address: Option<String>,
    /// Address that receives transaction fees from your blocks. Default: the withdrawal address, or
    /// the one that Lido requires. Default when splitting keys: the old validator client's
    #[arg(long, value_name = "ADDRESS", requires = "cluster")]
    fee_recipient: Option<String>,
    /// Number of operators, including you. Default: 4, or one for each member of a shared stake
    #[arg(long, requires = "cluster")]
    operators: Option<u8>,
    /// Number of validators.
    #[arg(long, default_value_t = 1, requires = "cluster")]
    validators: u32,
    /// Compound rewards into the stake, up to 2048 ETH per validator.
    #[arg(long, requires = "cluster")]
    compounding: bool,
    #[command(flatten)]
    shared: SharedArguments,
    #[command(flatten)]
    split: SplitArguments,
    #[command(flatten)]
    old_client: OldClientArguments,
    #[command(flatten)]
    charon: CharonArguments,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    node: NodeArguments,
}

/// Options of `hearth cluster join`.
#[derive(Args)]
pub(crate) struct JoinArguments {
    /// The invitation link in quotes, or the whole message. Leave it out to review a change that
    /// another operator of your cluster has proposed.
    link: Option<String>,
    /// Number of the operator whose proposal you want to review, if there are several.
    #[arg(long, value_name = "NUMBER", conflicts_with = "link")]
    from: Option<u8>,
    /// Take the seat without asking. You still have to compare the words.
    #[arg(long)]
    yes: bool,
    /// Your own wallet address, if the invitation is for a shared stake. Default: prompt for it,
    /// even with --yes
    ///
    /// Copy the address from your wallet, never from the invitation. Your share is paid out to this
    /// wallet, so your node only takes the seat if the plan lists exactly this address.
    #[arg(long, value_name = "ADDRESS", requires = "link")]
    wallet: Option<String>,
    /// File or HTTPS URL of the cluster definition, if your node is waiting for one.
    #[arg(long, value_name = "FILE", conflicts_with = "link")]
    definition: Option<String>,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    node: NodeArguments,
}

/// `hearth cluster create`.
pub(crate) fn invite(arguments: &InviteArguments) -> anyhow::Result<ExitCode> {
    let InviteArguments { cluster, network, withdrawal_address, fee_recipient, options, .. } =
        arguments;
    run_node_command(async {
        let mut node = arguments.node.connect_for_setup().await?;
        let (Some(name), Some(network)) = (cluster, network) else {
            return continue_planned(&mut node, arguments).await;
        };

        setup::require_no_lobby(&mut node).await?;
        unmet_requirements(&node.status(StatusRequest {}).await?, network)
            .into_iter()
            .for_each(output::stderr_line);

        // In a shared stake, the members' Safe is the withdrawal address, so the plan names none.
        if let Some(stake) = arguments.shared.stake()? {
            let plan = PlanClusterRequest {
                name: name.clone(),
                network: network.clone(),
                operators: arguments
                    .operators
                    .unwrap_or(u8::try_from(stake.members.len()).unwrap_or(u8::MAX)),
                validators: arguments.validators,
                shared: Some(stake),
                ..PlanClusterRequest::default()
            };
            return key_change::run(
                &mut node,
                Change::NewCluster(Box::new(plan)),
                options,
                arguments.node.json,
            )
            .await;
        }

        // When existing keys are split, the chosen validators determine the count, the kind of
        // withdrawal credentials and the default withdrawal address.
        let opened = arguments.split.open(&mut node).await?;
        let split = opened.as_ref().map(|opened| arguments.split.choose(opened)).transpose()?;
        let on_chain = opened.as_ref().and_then(|opened| opened.withdrawal_address.as_ref());
        let withdrawal =
            withdrawal_address.as_ref().or(on_chain).context("add --withdrawal-address")?;

        let fee_recipient = match &split {
            Some(validators) => existing_fee_recipient(&mut node, validators, arguments).await?,
            None => fee_recipient
                .as_deref()
                .unwrap_or_else(|| default_fee_recipient(withdrawal))
                .to_owned(),
        };

        // Tell the user who controls the withdrawal address.
        mention(&arguments.node, &[withdrawal], Some(network)).await;
        let plan = PlanClusterRequest {
            name: name.clone(),
            network: network.clone(),
            operators: arguments.operators.unwrap_or(4),
            threshold: None,
            validators: split
                .as_ref()
                .map_or(Ok(arguments.validators), |keys| keys.len().try_into())?,
            withdrawal_address: withdrawal.clone(),
            fee_recipient,
            compounding: opened.as_ref().map_or(arguments.compounding, |opened| opened.compounding),
            split,
            shared: None,
            seat: OwnSeat::default(),
        };
        let forming =
            key_change::enter(&mut node, Change::NewCluster(Box::new(plan)), options).await?;
        key_change::follow(&mut node, forming, &arguments.old_client, arguments.node.json).await
    })
}

/// Connects to the old validator client, and returns the fee recipient for its validators: the one
/// in `--fee-recipient`, the old client's, or one that the owner enters.
async fn existing_fee_recipient(
    node: &mut Client,
    validators: &[ValidatorPubkey],
    arguments: &InviteArguments,
) -> anyhow::Result<String> {
    let options = arguments.old_client.clone();
    let client =
        old_client::run_dialog(node, validators, move |steps| options.connect(steps)).await?;
    if let Some(graffiti) = &client.graffiti {
        output::stderr_line(format!(
            "Your node will take over the graffiti \"{}\", unless it has its own.",
            output::plain(graffiti)
        ));
    }

    match &arguments.fee_recipient {
        // The node parses it, because it may have a network's prefix.
        Some(given) => Ok(given.clone()),
        None => Ok(removal_dialog::fee_recipient(None, &client)?.to_string()),
    }
}

/// Continues with the cluster that an earlier command has planned.
async fn continue_planned(
    node: &mut Client,
    arguments: &InviteArguments,
) -> anyhow::Result<ExitCode> {
    if setup::unfinished_lobby(node).await?.is_none() {
        bail!(
            "A new cluster needs a name, a network and a withdrawal address:\n  \
             hearth cluster create NAME --network hoodi --withdrawal-address ADDRESS"
        );
    }
    if let Some(seat) = arguments.charon.charon {
        return arguments.charon.run(seat, node, &arguments.node).await;
    }

    // With `--split-keys-dir`, give the keystores again to a node that has restarted.
    arguments.split.open(node).await?;
    key_change::follow_current(node, &arguments.old_client, arguments.node.json).await
}

/// For new validators: the withdrawal address itself, or the fee recipient that Lido requires for its validators.
fn default_fee_recipient(withdrawal_address: &str) -> &str {
    lido_of(withdrawal_address).map_or(withdrawal_address, |lido| lido.fee_recipient)
}

/// `hearth cluster join`.
pub(crate) fn join(arguments: &JoinArguments) -> anyhow::Result<ExitCode> {
    let json = arguments.node.json;
    run_node_command(async {
        let mut node = arguments.node.connect_for_setup().await?;
        let (forming, committee) = setup::unfinished(&mut node).await?;
        let joined_committee = committee.filter(|committee| committee.invited_by.is_some());

        if let Some(source) = &arguments.definition {
            let is_url = source.contains("://");
            let source = if is_url {
                source.clone()
            } else {
                std::path::absolute(source)?.display().to_string()
            };
            node.set_definition(SetDefinitionRequest { source, ..SetDefinitionRequest::default() })
                .await?;
        }

        let view = node.status(StatusRequest {}).await?;
        if let Some(link) = &arguments.link {
            let invite =
                node.read_invite(ReadInviteRequest { link: link.clone(), file: None }).await?;
            return accept(&mut node, invite, &view, arguments).await;
        }

        // Without a link, continue an earlier setup or review a change. `is_asked` means that
        // another operator has proposed one.
        let is_asked =
            view.clusters.iter().flat_map(|cluster| &cluster.seats).any(|seat| seat.asks_change);

        // Follow an existing lobby, unless it has refused this node and a new proposal is waiting.
        if forming.is_some_and(|forming| forming.stage != FormingStage::Refused || !is_asked) {
            return key_change::follow_current(&mut node, &OldClientArguments::default(), json)
                .await;
        }
        if joined_committee.is_some() && !is_asked {
            committee::show(&node.committee(CommitteeRequest::Show).await?, &arguments.node);
            return Ok(ExitCode::SUCCESS);
        }

        // A link can claim any name for its organizer. The sender of a proposal is identified by
        // their node key, so show the name that this node knows them by.
        let (request, organizer) = request(&view, arguments.from)?;
        let invite = InviteReply { organizer, ..node.read_change(request).await? };
        accept(&mut node, invite, &view, arguments).await
    })
}

/// Shows an invitation, and takes its seat once the user has confirmed it.
async fn accept(
    node: &mut Client,
    invite: InviteReply,
    view: &NodeView,
    arguments: &JoinArguments,
) -> anyhow::Result<ExitCode> {
    if invite.committee.is_none() {
        setup::require_no_lobby(node).await?;
    }

    output::stderr_line(preview(&invite, view));
    if let Some(obstacle) = &invite.obstacle {
        bail!("You can't use this invitation: {}", output::plain(obstacle));
    }
    if invite.committee.is_some() && arguments.wallet.is_some() {
        bail!(
            "This invitation is for a cluster with SSV operators, not a shared stake. Leave out --wallet."
        );
    }
    // Tell the user who controls the withdrawal addresses. A shared stake is skipped, because its
    // Safe is created later and the chain knows nothing about it yet.
    if invite.plan.shared.is_none() {
        let addresses =
            Vec::from_iter(invite.plan.withdrawals.iter().map(|share| share.address.as_str()));
        mention(&arguments.node, &addresses, Some(&invite.plan.network)).await;
    }

    let options = &arguments.options.with_name(node).await?;
    if !arguments.yes
        && !ask_to_confirm(
            "Is this invitation from you or someone you know, and do you want this seat? Type yes to continue:",
            "yes",
        )
    {
        output::stderr_line("Nothing has changed.");
        return Ok(ExitCode::FAILURE);
    }

    if invite.committee.is_some() {
        let request = CommitteeRequest::Join { link: invite.link, seat: options.seat() };
        committee::show(
            &node.committee(request).await.map_err(setup::explain_conflict)?,
            &arguments.node,
        );
        return Ok(ExitCode::SUCCESS);
    }

    let offers_share = invite.plan.shared.is_some() && invite.change.is_none();
    let change = if offers_share || arguments.wallet.is_some() {
        Change::Share { link: invite.link, wallet: own_wallet(arguments.wallet.clone())? }
    } else {
        Change::Accept(invite.link)
    };
    key_change::run(node, change, options, arguments.node.json).await
}

/// Finds the change that the operator `from` has proposed, or the only proposed change. Returns the
/// request that reads it, and the sender's name.
fn request(view: &NodeView, from: Option<u8>) -> anyhow::Result<(ReadChangeRequest, String)> {
    let mut requests = Vec::new();
    for cluster in &view.clusters {
        let asking = cluster
            .seats
            .iter()
            .filter(|seat| seat.asks_change && from.is_none_or(|it| it == seat.number));
        requests.extend(asking.map(|seat| {
            let request = ReadChangeRequest { cluster: Some(cluster.id), operator: seat.number };
            (request, format!("{} (number {})", seat.called_first(), seat.number))
        }));
    }
    if requests.len() > 1 {
        let senders = requests.into_iter().map(|(_, sender)| sender).collect::<Vec<_>>().join(", ");
        bail!(
            "Several operators have proposed a change: {senders}. Choose one with --from NUMBER."
        );
    }
    let Some(request) = requests.pop() else {
        bail!(
            "You need an invitation. Ask the organizer for a link, and run: hearth cluster join 'LINK'"
        )
    };
    Ok(request)
}

/// Warns about this computer before the user takes a seat in a cluster on this network: its beacon
/// node isn't ready or is on another network, or the computer may go to sleep.
fn unmet_requirements(view: &NodeView, network: &str) -> Vec<String> {
    let has_beacon = view.beacons.iter().any(|beacon| beacon.state == BeaconState::Ready);
    let no_beacon = (!has_beacon).then(|| {
        "No beacon node is ready. You'll need one to deposit or to split keys.".to_owned()
    });

    let failed =
        view.checks.iter().filter(|check| matches!(check.grade, Grade::Amber | Grade::Red));
    let sleep = failed.filter(|check| matches!(check.measured, Measured::Sleep { .. }));
    other_network(view, network)
        .or(no_beacon)
        .into_iter()
        .chain(sleep.map(|check| check.found.clone()))
        .collect()
}

/// Returns a warning if the beacon node is on a different network than the cluster needs.
fn other_network(view: &NodeView, needed: &str) -> Option<String> {
    let followed = &view.network.as_ref()?.name;
    (!followed.eq_ignore_ascii_case(needed.trim())).then(|| {
        format!(
            "Your beacon node is on {followed}, but this cluster needs {}.",
            output::plain(needed)
        )
    })
}

/// Describes an invitation, along with any warnings, before the user accepts it.
fn preview(invite: &InviteReply, view: &NodeView) -> String {
    let seats = view
        .clusters
        .iter()
        .filter(|cluster| Some(cluster.id) == invite.change)
        .flat_map(|it| &it.seats);
    let leaves = |number: &u8| {
        let seat = seats.clone().find(|seat| seat.number == *number);
        format!(
            "{} is leaving.",
            seat.map_or_else(|| format!("Operator {number}"), |seat| seat.called_first())
        )
    };

    let what = if invite.change.is_some() { "change a cluster" } else { "a new cluster" };
    let leaving: Vec<String> = invite.leaving.iter().map(leaves).collect();
    let plan = match &invite.committee {
        Some(terms) => committee::text::invitation(&invite.organizer, terms),
        None => format!(
            "{} has invited you to {what}.\n\n{}\n\n{SEAT_REVEALS_IP}",
            output::plain(&invite.organizer),
            plan_text(&invite.plan, &leaving)
        ),
    };

    let notes = invite
        .relay_learns
        .clone()
        .into_iter()
        .chain(unmet_requirements(view, &invite.plan.network));
    std::iter::once(plan).chain(notes).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use hearth_api::forming::ClusterPlan;
    use hearth_api::view::{ClusterView, OperatorStatus};
    use hearth_monitor::status::network_view;
    use hearth_testkit::{chain_spec, cluster_view};
    use hearth_types::ForkName;

    use super::*;

    #[test]
    fn default_fee_recipient_is_the_withdrawal_address_or_the_one_that_lido_requires() {
        let own = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
        assert_eq!(default_fee_recipient(own), own);

        for lido in hearth_api::lido::LIDO {
            for vault in [lido.vault.to_lowercase(), format!("{}:{}", lido.network, lido.vault)] {
                assert!(
                    lido.accepts(lido.network, default_fee_recipient(&vault), false),
                    "{vault}"
                );
            }
        }
    }

    #[test]
    fn invitation_names_who_leaves_and_a_beacon_node_of_another_network() {
        let seat = |number, name: &str| OperatorStatus {
            number,
            nickname: Some(name.into()),
            ..Default::default()
        };
        let seats = vec![seat(1, "Sam"), OperatorStatus { asks_change: true, ..seat(2, "Maya") }];
        let cluster = ClusterView { seats, ..cluster_view() };
        let mut network = network_view(&chain_spec(ForkName::Fulu, 32));
        network.name = "mainnet".into();
        let view = NodeView {
            network: Some(network),
            clusters: vec![cluster.clone()],
            ..NodeView::default()
        };
        let asked = ReadChangeRequest { cluster: Some(cluster.id), operator: 2 };
        assert_eq!(request(&view, None).unwrap(), (asked.clone(), "Maya (number 2)".into()));
        let mut both = view.clone();
        both.clusters[0].seats[0].asks_change = true;
        assert!(
            request(&both, None)
                .unwrap_err()
                .to_string()
                .contains("Sam (number 1), Maya (number 2)")
        );
        assert_eq!(request(&both, Some(2)).unwrap().0, asked);
        for (network, is_warned) in [("hoodi", true), ("mainnet", false)] {
            let plan = ClusterPlan { network: network.into(), ..ClusterPlan::default() };
            let invite = InviteReply {
                plan,
                change: Some(cluster.id),
                leaving: vec![1],
                ..InviteReply::default()
            };
            let shown = preview(&invite, &view);
            assert!(shown.contains("Sam is leaving."), "{shown}");
            assert!(shown.contains("operators can see your node's IP address"), "{shown}");
            assert_eq!(shown.contains("No beacon node is ready"), !is_warned);
            assert_eq!(
                shown.contains("Your beacon node is on mainnet, but this cluster needs hoodi."),
                is_warned
            );
        }
    }
}
