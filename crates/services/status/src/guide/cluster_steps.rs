//! The setup steps from planning a cluster to its first duty, and which operators each step is
//! waiting for.
//!
//! Until the key ceremony (DKG) is over, the cluster is *forming*, and its operators meet in a
//! *lobby*. A *seat* is one operator's place in the cluster, and the *organizer* is the operator
//! who invites the others. A node is `guided` while it's new, and the app is walking its user
//! through the setup.

use hearth_api::deposit::{BackupCheck, DepositStep};
use hearth_api::duty::Mark;
use hearth_api::forming::{Forming, FormingSeat, FormingStage};
use hearth_api::setup::SetupStepState::{Done, Later, Open, Running, Waiting};
use hearth_api::setup::{SetupStep, SetupStepKind as Kind};
use hearth_api::shared_stake::{SharedStakeView, SharedStep};
use hearth_api::text::plain;
use hearth_api::view::{ClusterStage, ClusterView, NAME_BYTES, NodeView, OperatorStatus};
use hearth_text::{listed, text};
use hearth_types::ClusterId;

use super::GuideInputs;
use super::activation::{Activation, activation};
use super::shared_stake::{MemberTurn, awaited_signers};
use super::steps::{step, with_command};

/// Steps of a new cluster, in order.
pub const CLUSTER_STEPS: [Kind; 7] = [
    Kind::Plan,
    Kind::Invite,
    Kind::Words,
    Kind::Keys,
    Kind::Backup,
    Kind::Deposit,
    Kind::FirstDuty,
];
/// Seat of the organizer.
const ORGANIZER: u8 = 1;

/// Returns the steps of the cluster that is furthest from its first duty, along with the cluster's
/// ID if the node has opened it.
pub(super) fn cluster_steps(
    view: &NodeView,
    inputs: &GuideInputs,
    guided: bool,
) -> (Option<ClusterId>, Vec<SetupStep>) {
    let not_exited = view.own_clusters().filter(|cluster| cluster.stage != ClusterStage::Exited);
    // `false` sorts first, so this prefers a cluster that hasn't had duties yet.
    let cluster = not_exited.min_by_key(|cluster| has_had_duties(cluster));

    // A change to an existing cluster only counts as a setup for an operator that is joining it.
    let forming = inputs.owner.forming.as_ref().filter(|forming| {
        let is_new = forming.change.as_ref().is_none_or(|change| change.is_newcomer);
        is_new && (forming.stage != FormingStage::Formed || (guided && cluster.is_none()))
    });

    match (forming, cluster) {
        (Some(forming), _) => {
            let command = match forming.stage {
                FormingStage::Defining => "hearth cluster join --definition FILE",
                FormingStage::Refused => "hearth cluster cancel",
                _ => "hearth cluster continue",
            };

            // The validators of a changed cluster or of split keys have already been deposited.
            let has_stake = forming.change.is_some() || !forming.plan.split.is_empty();
            let mut steps = steps_around(&with_command(lobby_step(forming), command));
            steps.retain(|step| !(has_stake && step.kind == Kind::Deposit));
            (None, steps)
        }
        (None, Some(cluster)) => {
            let backup = backup_step(cluster, inputs);
            let is_backed_up = backup.as_ref().is_none_or(|backup| backup.state == Done);
            let mut current = on_chain_step(view, cluster, inputs, is_backed_up);
            if cluster.shared.is_some() && current.kind == Kind::Deposit {
                current = with_command(current, "hearth safe");
            }

            let mut steps = steps_around(&current);
            // The backup isn't implied by the later steps, so it's replaced with its real state.
            steps.retain(|step| step.kind != Kind::Backup);
            steps.extend(backup);
            steps.sort_by_key(|step| step.kind);
            (Some(cluster.id), steps)
        }
        (None, None) if guided => {
            (None, steps_around(&step(Kind::Plan, Open, text!("step.plan.open"))))
        }
        (None, None) => (None, Vec::new()),
    }
}

/// Whether a cluster's validators have, or once had, duties. Without a beacon node, only the duty
/// history can show that.
pub(super) fn has_had_duties(cluster: &ClusterView) -> bool {
    match cluster.stage {
        ClusterStage::Active | ClusterStage::Exited => true,
        ClusterStage::Queued => cluster.deposit.step == DepositStep::Vanished,
        ClusterStage::Unknown => !cluster.strip.is_empty() || cluster.effectiveness.month.is_some(),
    }
}

/// Returns all of a cluster's steps. Those before `current` are marked as done, and those after it
/// as later.
fn steps_around(current: &SetupStep) -> Vec<SetupStep> {
    let other = |kind| step(kind, if kind < current.kind { Done } else { Later }, String::new());
    CLUSTER_STEPS
        .map(|kind| if kind == current.kind { current.clone() } else { other(kind) })
        .into()
}

fn waiting_step(kind: Kind, text: String, waiting_for: Vec<String>) -> SetupStep {
    SetupStep { waiting_for, ..step(kind, Waiting, text) }
}

/// The current step of a cluster that is being formed.
fn lobby_step(forming: &Forming) -> SetupStep {
    // Lists the names of the other operators that match. A `named` seat, which the organizer
    // assigned by its ENR, only takes part in the ceremony, so nobody waits for it in the lobby.
    let others = |is_awaited: fn(&FormingSeat) -> bool| {
        let seats = forming.seats.iter().filter(|seat| seat.number != forming.me && !seat.named);
        Vec::from_iter(seats.filter(|seat| is_awaited(seat)).map(display_name))
    };
    let own = forming.seats.iter().find(|seat| seat.number == forming.me);

    match forming.stage {
        FormingStage::Defining => step(Kind::Plan, Open, text!("step.plan.definition")),
        FormingStage::Refused => step(Kind::Invite, Open, text!("step.invite.refused")),
        FormingStage::Inviting => {
            let names = others(|seat| !seat.taken);
            if names.is_empty() {
                return step(Kind::Invite, Running, text!("step.connecting"));
            }
            let has_no_guests = forming.me == ORGANIZER && others(|seat| seat.taken).is_empty();
            if has_no_guests {
                return step(Kind::Invite, Open, text!("step.invite.open"));
            }
            waiting_step(Kind::Invite, text!("step.invite.waiting", names = listed(&names)), names)
        }
        FormingStage::Agreeing => {
            let names = others(|seat| !seat.agreed);
            if names.is_empty() || !own.is_some_and(|seat| seat.agreed) {
                return step(Kind::Words, Open, text!("step.words.open"));
            }
            waiting_step(Kind::Words, text!("step.words.waiting", names = listed(&names)), names)
        }
        FormingStage::Lobby => {
            let names = others(|seat| !seat.ready || !seat.here);
            let organizer = others(|seat| seat.number == ORGANIZER);
            if !own.is_some_and(|seat| seat.ready) {
                step(Kind::Keys, Open, text!("step.keys.open"))
            } else if !names.is_empty() {
                waiting_step(Kind::Keys, text!("step.keys.waiting", names = listed(&names)), names)
            } else if organizer.is_empty() {
                step(Kind::Keys, Open, text!("step.keys.start"))
            } else {
                waiting_step(
                    Kind::Keys,
                    text!("step.keys.organizer", names = listed(&organizer)),
                    organizer,
                )
            }
        }
        FormingStage::Ceremony => step(Kind::Keys, Running, text!("step.keys.running")),
        FormingStage::Formed => step(Kind::Backup, Running, text!("step.backup.opening")),
    }
}

fn display_name(seat: &FormingSeat) -> String {
    let name = plain(&seat.nickname, NAME_BYTES);
    if name.is_empty() { text!("operator.number", number = seat.number) } else { name }
}

/// The backup step, or `None` if the node has no key shares to back up.
fn backup_step(cluster: &ClusterView, inputs: &GuideInputs) -> Option<SetupStep> {
    let Some(keys) = inputs.owner.keys.get(&cluster.id) else {
        if has_had_duties(cluster) {
            return None;
        }
        return Some(step(Kind::Backup, Running, text!("step.backup.opening")));
    };

    Some(match (keys.backed_up_ms, keys.tested_ms) {
        _ if keys.shares.is_empty() => return None,
        (_, Some(_)) => step(Kind::Backup, Done, String::new()),
        (Some(_), None) => with_command(
            step(Kind::Backup, Open, text!("task.testBackup")),
            "hearth backup test FILE",
        ),
        (None, None) => step(Kind::Backup, Open, text!("task.backUp")),
    })
}

/// The current step of a cluster that has its keys: the deposit, and after that the first duty.
fn on_chain_step(
    view: &NodeView,
    cluster: &ClusterView,
    inputs: &GuideInputs,
    is_backed_up: bool,
) -> SetupStep {
    if has_had_duties(cluster) {
        let has_signed =
            cluster.strip.iter().any(|duty| matches!(duty.mark, Mark::Done | Mark::Late));
        let has_vanished = cluster.deposit.step == DepositStep::Vanished;
        return if has_signed
            || has_vanished
            || cluster.effectiveness.month.is_some_and(|share| share > 0)
        {
            step(Kind::FirstDuty, Done, String::new())
        } else {
            step(Kind::FirstDuty, Running, text!("step.firstDuty.running"))
        };
    }

    match activation(view, cluster, inputs) {
        (Activation::Paid, text) => step(Kind::FirstDuty, Running, text),
        (Activation::Elsewhere, text) => step(Kind::Deposit, Open, text),
        (Activation::Sent | Activation::NotFound, text) => step(Kind::Deposit, Running, text),
        (Activation::Announced(names), text) => waiting_step(Kind::Deposit, text, names),
        (Activation::Unknown | Activation::Due | Activation::Shared(_), _) if !is_backed_up => {
            step(Kind::Deposit, Later, String::new())
        }
        _ if cluster.seats.iter().any(|seat| seat.me && seat.chain.prevents_deposit()) => {
            step(Kind::Deposit, Running, text!("step.deposit.ownClients"))
        }
        (Activation::Unknown, text) => step(Kind::Deposit, Running, text),
        (Activation::Due, text) => {
            deposit_waiting_step(cluster).unwrap_or_else(|| step(Kind::Deposit, Open, text))
        }
        (Activation::Shared(shared), text) => safe_deposit_step(cluster, shared, text),
    }
}

/// The deposit step for a stake that the operators pool in a Safe. It covers everything from the
/// trial transactions onward.
fn safe_deposit_step(cluster: &ClusterView, shared: &SharedStakeView, text: String) -> SetupStep {
    let signers = awaited_signers(shared);
    match deposit_waiting_step(cluster) {
        Some(step) if shared.step == SharedStep::Deposit => step,
        _ if MemberTurn::from_shared_stake(shared).is_some() => step(Kind::Deposit, Open, text),
        _ if signers.is_empty() => step(Kind::Deposit, Running, text),
        _ => waiting_step(Kind::Deposit, text, signers),
    }
}

/// Returns a waiting deposit step if another operator has no tested backup or no working clients.
fn deposit_waiting_step(cluster: &ClusterView) -> Option<SetupStep> {
    let others = |is_awaited: &dyn Fn(&OperatorStatus) -> bool| {
        let seats = cluster.seats.iter().filter(|seat| !seat.me && is_awaited(seat));
        Vec::from_iter(seats.map(OperatorStatus::called))
    };
    let lacks_backup = |seat: &OperatorStatus| seat.backup == BackupCheck::Missing;
    let lacks_chain = |seat: &OperatorStatus| seat.chain.prevents_deposit();

    let all = others(&|seat| lacks_backup(seat) || lacks_chain(seat));
    if all.is_empty() {
        return None;
    }

    let mut sentences = Vec::new();
    let without_backup = others(&lacks_backup);
    if !without_backup.is_empty() {
        sentences.push(text!("step.deposit.backups", names = listed(&without_backup)));
    }
    let without_chain = others(&lacks_chain);
    if !without_chain.is_empty() {
        sentences.push(text!("step.deposit.clients", names = listed(&without_chain)));
    }
    Some(waiting_step(Kind::Deposit, sentences.join(" "), all))
}
