//! `hearth cluster create` and `hearth cluster join`: form a cluster by links, as the window does.

mod shared;

use std::process::ExitCode;

use anyhow::{Context as _, bail};
use clap::{ArgGroup, Args};
use hearth_api::beacons::BeaconState;
use hearth_api::checks::{Grade, Measured};
use hearth_api::client::Client;
use hearth_api::commands::StatusRequest;
use hearth_api::committee::CommitteeRequest;
use hearth_api::error::UiError;
use hearth_api::forming::{
    FormingRequest, FormingStage, InviteReply, LeaveFormingRequest, OwnSeat, PlanClusterRequest,
    ReadChangeRequest, ReadInviteRequest, SetDefinitionRequest,
};
use hearth_api::view::NodeView;
use shared::{SharedArguments, own_wallet};

use super::charon_seat::CharonArguments;
use super::key_change;
use super::key_change::{Change, Options};
use super::old_client::NEVER_AGAIN;
use super::split::SplitArguments;
use crate::commands::validator::stake::address::mention;
use crate::node::{NodeArguments, asking};
use crate::prompt::agreed;
use super::committee;
use crate::output::print_json;
use crate::output;
use crate::plan_text::{lido_of, plan_text};

/// Options of `hearth cluster create`.
#[derive(Args)]
#[command(group = ArgGroup::new("withdrawal").multiple(true))]
pub(crate) struct InviteArguments {
    /// Name of the new cluster. Without it, the command continues with the one that you have planned.
    #[arg(requires_all = ["network", "withdrawal"])]
    cluster: Option<String>,
    /// Network, such as hoodi or mainnet.
    #[arg(long, requires = "cluster")]
    network: Option<String>,
    /// Address that gets the stake and all rewards. It can never change. Default for a split: that of the validators
    #[arg(long, value_name = "ADDRESS", requires = "cluster", group = "withdrawal")]
    withdrawal_address: Option<String>,
    /// Address that gets the fees of blocks. Default: the withdrawal address, or the one that Lido requires
    #[arg(long, value_name = "ADDRESS", requires = "cluster")]
    fee_recipient: Option<String>,
    /// Number of operators, including you. Default: 4, or one for each member of a shared stake
    #[arg(long, requires = "cluster")]
    operators: Option<u8>,
    /// Number of validators.
    #[arg(long, default_value_t = 1, requires = "cluster")]
    validators: u32,
    /// Add rewards to the stake, up to 2048 ETH for each validator.
    #[arg(long, requires = "cluster")]
    compounding: bool,
    /// Cancel the planned cluster. Its invitations become invalid.
    #[arg(long, conflicts_with = "cluster")]
    cancel: bool,
    #[command(flatten)]
    shared: SharedArguments,
    #[command(flatten)]
    split: SplitArguments,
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
    /// The invitation in quotes, or the whole message. Without it, the command continues with your seat, or answers
    /// the request of an operator to change your cluster.
    link: Option<String>,
    /// Number of the operator whose request you answer, if there are several.
    #[arg(long, value_name = "NUMBER", conflicts_with = "link")]
    from: Option<u8>,
    /// Take or give up the seat without the question. You still have to compare the words.
    #[arg(long)]
    yes: bool,
    /// Your own wallet, if the invitation shares a stake. Default: the command asks, also with --yes
    ///
    /// Copy the address from your wallet, never from the invitation. The node takes the seat only if the plan has
    /// exactly this wallet, because your part is paid to it.
    #[arg(long, value_name = "ADDRESS", requires = "link")]
    wallet: Option<String>,
    /// File or https address of the cluster definition, if the node has made its record and waits for one.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["link", "leave"])]
    definition: Option<String>,
    /// Give up your seat.
    #[arg(long, conflicts_with = "link")]
    leave: bool,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    node: NodeArguments,
}

pub(crate) fn invite(arguments: &InviteArguments) -> anyhow::Result<ExitCode> {
    let InviteArguments { cluster, network, withdrawal_address, fee_recipient, options, .. } = arguments;
    asking(async {
        let mut node = arguments.node.connect_for_setup().await?;
        if arguments.cancel {
            if node.forming(FormingRequest::default()).await?.forming.is_some_and(|it| it.change.is_some()) {
                bail!("this node takes part in a change of a cluster. To cancel that: hearth cluster cancel");
            }
            return leave(&mut node, arguments.node.json, false).await;
        }
        let (Some(name), Some(network)) = (cluster, network) else {
            if !is_forming(&mut node).await? {
                bail!(
                    "no cluster is planned. To plan one: hearth cluster create NAME --network hoodi --withdrawal-address 0x…"
                );
            }
            if let Some(seat) = arguments.charon.charon {
                return arguments.charon.run(seat, &mut node, &arguments.node).await;
            }
            arguments.split.open(&mut node).await?;
            return key_change::run(&mut node, Change::Continue, options, arguments.node.json).await;
        };
        unmet_requirements(&node.status(StatusRequest {}).await?, network)
            .into_iter()
            .for_each(output::stderr_line);

        if let Some(stake) = arguments.shared.stake()? {
            let plan = PlanClusterRequest {
                name: name.clone(),
                network: network.clone(),
                operators: arguments.operators.unwrap_or(u8::try_from(stake.members.len()).unwrap_or(u8::MAX)),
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

        let opened = arguments.split.open(&mut node).await?;
        let split = opened.as_ref().map(|opened| arguments.split.choose(opened)).transpose()?;
        let on_chain = opened.as_ref().and_then(|opened| opened.withdrawal_address.as_ref());
        let withdrawal = withdrawal_address.as_ref().or(on_chain).context("add --withdrawal-address")?;

        mention(&arguments.node, &[withdrawal], Some(network)).await;
        let plan = PlanClusterRequest {
            name: name.clone(),
            network: network.clone(),
            operators: arguments.operators.unwrap_or(4),
            threshold: None,
            validators: split.as_ref().map_or(Ok(arguments.validators), |keys| keys.len().try_into())?,
            withdrawal_address: withdrawal.clone(),
            fee_recipient: fee_recipient
                .as_deref()
                .unwrap_or_else(|| default_fee_recipient(withdrawal))
                .to_owned(),
            compounding: opened.as_ref().map_or(arguments.compounding, |opened| opened.compounding),
            split,
            shared: None,
            seat: OwnSeat::default(),
        };
        key_change::run(&mut node, Change::NewCluster(Box::new(plan)), options, arguments.node.json).await
    })
}

fn default_fee_recipient(withdrawal_address: &str) -> &str {
    lido_of(withdrawal_address).map_or(withdrawal_address, |lido| lido.fee_recipient)
}

pub(crate) fn join(arguments: &JoinArguments) -> anyhow::Result<ExitCode> {
    let options = &arguments.options;
    let json = arguments.node.json;
    asking(async {
        let mut node = arguments.node.connect_for_setup().await?;
        let is_forming = is_forming(&mut node).await?;
        let joined = committee::unfinished(&mut node).await.filter(|it| it.invited_by.is_some() && !is_forming);
        if arguments.leave {
            return match &joined {
                Some(joined) => committee::cancel(&mut node, joined, arguments.yes, json).await,
                None => leave(&mut node, json, arguments.yes).await,
            };
        }
        if let Some(source) = &arguments.definition {
            let is_url = source.contains("://");
            let source =
                if is_url { source.clone() } else { std::path::absolute(source)?.display().to_string() };
            node.set_definition(SetDefinitionRequest { source, ..SetDefinitionRequest::default() }).await?;
        }
        if arguments.link.is_none() && is_forming {
            return key_change::run(&mut node, Change::Continue, options, json).await;
        }
        let view = node.status(StatusRequest {}).await?;
        let is_asked = view.clusters.iter().flat_map(|cluster| &cluster.seats).any(|seat| seat.asks_change);
        if arguments.link.is_none() && joined.is_some() && !is_asked {
            committee::show(&node.committee(CommitteeRequest::Show).await?, &arguments.node);
            return Ok(ExitCode::SUCCESS);
        }
        let invite = if let Some(link) = &arguments.link {
            node.read_invite(ReadInviteRequest { link: link.clone(), file: None }).await?
        } else {
            // A link can claim any name. The sender of a request is known by the key of their node.
            let (request, organizer) = request(&view, arguments.from)?;
            InviteReply { organizer, ..node.read_change(request).await? }
        };
        output::stderr_line(preview(&invite, &view));
        if let Some(obstacle) = &invite.obstacle {
            bail!("you cannot use this invitation: {}", output::plain(obstacle));
        }
        if invite.committee.is_some() && arguments.wallet.is_some() {
            bail!("this invitation is for a committee, and gives your wallet no part of a stake");
        }
        // The Safe of a shared stake is created later, so the chain knows nothing about it.
        if invite.plan.shared.is_none() {
            let addresses = Vec::from_iter(invite.plan.withdrawals.iter().map(|share| share.address.as_str()));
            mention(&arguments.node, &addresses, Some(&invite.plan.network)).await;
        }
        let options = &options.with_name(&mut node).await?;
        if !arguments.yes
            && !agreed("Do you know the organizer, and want this seat? Type yes to continue:", "yes")
        {
            output::stderr_line("Nothing has changed.");
            return Ok(ExitCode::FAILURE);
        }
        if invite.committee.is_some() {
            let request = CommitteeRequest::Join { link: invite.link, seat: options.seat() };
            committee::show(&node.committee(request).await?, &arguments.node);
            return Ok(ExitCode::SUCCESS);
        }
        let offers_part = invite.plan.shared.is_some() && invite.change.is_none();
        let change = if offers_part || arguments.wallet.is_some() {
            Change::Share { link: invite.link, wallet: own_wallet(arguments.wallet.clone())? }
        } else {
            Change::Accept(invite.link)
        };
        key_change::run(&mut node, change, options, json).await
    })
}

async fn is_forming(node: &mut Client) -> Result<bool, UiError> {
    let forming = node.forming(FormingRequest::default()).await?.forming;
    Ok(forming.is_some_and(|forming| forming.stage != FormingStage::Formed))
}

async fn leave(node: &mut Client, json: bool, yes: bool) -> anyhow::Result<ExitCode> {
    let forming = node.forming(FormingRequest::default()).await?.forming;
    if forming.as_ref().is_some_and(|it| it.old_history.is_some() && it.stage != FormingStage::Inviting) {
        output::stderr_line(NEVER_AGAIN);
    }

    let stops_others = forming.is_some_and(|forming| forming.stage == FormingStage::Ceremony);
    if stops_others
        && !yes
        && !agreed("This stops the key ceremony for all operators. Type yes to continue:", "yes")
    {
        output::stderr_line("Nothing has changed.");
        return Ok(ExitCode::FAILURE);
    }
    let reply = node.leave_forming(LeaveFormingRequest { confirmed: true }).await?;
    match (json, &reply.forming) {
        (true, _) => print_json(&reply),
        (false, Some(_)) => {
            output::line("The key ceremony stops for all operators. To leave as well, repeat this command.")
        }
        (false, None) => output::line("This node forms no cluster."),
    }
    Ok(ExitCode::SUCCESS)
}

/// The only request for a change, or that of an operator, with its sender.
fn request(view: &NodeView, from: Option<u8>) -> anyhow::Result<(ReadChangeRequest, String)> {
    let mut requests = Vec::new();
    for cluster in &view.clusters {
        let asking =
            cluster.seats.iter().filter(|seat| seat.asks_change && from.is_none_or(|it| it == seat.number));
        requests.extend(asking.map(|seat| {
            let request = ReadChangeRequest { cluster: Some(cluster.id), operator: seat.number };
            (request, format!("{} (number {})", seat.called_first(), seat.number))
        }));
    }
    if requests.len() > 1 {
        let senders = requests.into_iter().map(|(_, sender)| sender).collect::<Vec<_>>().join(", ");
        bail!(
            "several operators ask for a change: {senders}. Choose one with --from NUMBER, or ask for a link"
        );
    }
    let Some(request) = requests.pop() else {
        bail!("no operator waits for you. With an invitation: hearth cluster join 'hearth://join/…'")
    };
    Ok(request)
}

/// Warnings about this computer, before its owner takes a seat in a cluster of this network.
fn unmet_requirements(view: &NodeView, network: &str) -> Vec<String> {
    let has_beacon = view.beacons.iter().any(|beacon| beacon.state == BeaconState::Ready);
    let no_beacon =
        (!has_beacon).then(|| "No beacon node is ready. A deposit or a split needs one.".to_owned());

    let failed = view.checks.iter().filter(|check| matches!(check.grade, Grade::Amber | Grade::Red));
    let sleep = failed.filter(|check| matches!(check.measured, Measured::Sleep { .. }));
    other_network(view, network)
        .or(no_beacon)
        .into_iter()
        .chain(sleep.map(|check| check.found.clone()))
        .collect()
}

/// Warning if the beacon node cannot serve a cluster of this network.
fn other_network(view: &NodeView, needed: &str) -> Option<String> {
    let followed = &view.network.as_ref()?.name;
    (!followed.eq_ignore_ascii_case(needed.trim()))
        .then(|| format!("Your beacon node follows {followed}. This cluster needs {}.", output::plain(needed)))
}

fn preview(invite: &InviteReply, view: &NodeView) -> String {
    let seats =
        view.clusters.iter().filter(|cluster| Some(cluster.id) == invite.change).flat_map(|it| &it.seats);
    let leaves = |number: &u8| {
        let seat = seats.clone().find(|seat| seat.number == *number);
        format!("{} leaves.", seat.map_or_else(|| format!("Operator {number}"), |seat| seat.called_first()))
    };
    let what = if invite.change.is_some() { "change a cluster" } else { "a new cluster" };
    let leaving: Vec<String> = invite.leaving.iter().map(leaves).collect();
    let plan = match &invite.committee {
        Some(terms) => committee::text::invitation(&invite.organizer, terms),
        None => format!(
            "{} invites you to {what}.\n\n{}",
            output::plain(&invite.organizer),
            plan_text(&invite.plan, &leaving)
        ),
    };
    let notes = invite.relay_learns.clone().into_iter().chain(unmet_requirements(view, &invite.plan.network));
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
                assert!(lido.takes(lido.network, default_fee_recipient(&vault), false), "{vault}");
            }
        }
    }

    #[test]
    fn invitation_names_who_leaves_and_a_beacon_node_of_another_network() {
        let seat =
            |number, name: &str| OperatorStatus { number, nickname: Some(name.into()), ..Default::default() };
        let seats = vec![seat(1, "Sam"), OperatorStatus { asks_change: true, ..seat(2, "Maya") }];
        let cluster = ClusterView { seats, ..cluster_view() };
        let mut network = network_view(&chain_spec(ForkName::Fulu, 32));
        network.name = "mainnet".into();
        let view = NodeView { network: Some(network), clusters: vec![cluster.clone()], ..NodeView::default() };
        let asked = ReadChangeRequest { cluster: Some(cluster.id), operator: 2 };
        assert_eq!(request(&view, None).unwrap(), (asked.clone(), "Maya (number 2)".into()));
        let mut both = view.clone();
        both.clusters[0].seats[0].asks_change = true;
        assert!(request(&both, None).unwrap_err().to_string().contains("Sam (number 1), Maya (number 2)"));
        assert_eq!(request(&both, Some(2)).unwrap().0, asked);
        for (network, is_warned) in [("hoodi", true), ("mainnet", false)] {
            let plan = ClusterPlan { network: network.into(), ..ClusterPlan::default() };
            let invite =
                InviteReply { plan, change: Some(cluster.id), leaving: vec![1], ..InviteReply::default() };
            let shown = preview(&invite, &view);
            assert!(shown.contains("Sam leaves."), "{shown}");
            assert_eq!(shown.contains("No beacon node is ready"), !is_warned);
            assert_eq!(
                shown.contains("Your beacon node follows mainnet. This cluster needs hoodi."),
                is_warned
            );
        }
    }
}
