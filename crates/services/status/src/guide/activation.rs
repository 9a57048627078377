//! Works out how far a cluster is between its key ceremony and its first duty, which mostly means
//! the state of its deposit. Both the setup checklist and the to-do list use this.

use hearth_api::deposit::DepositStep;
use hearth_api::shared_stake::SharedStakeView;
use hearth_api::stake::{RequestStage, StakeKind};
use hearth_api::view::{ClusterView, NodeView};
use hearth_text::text;

use super::{GuideInputs, format_duration};

/// Progress of the deposit.
pub(super) enum Activation<'a> {
    /// The operators pool the stake, and the next deposit comes from their Safe (multisig wallet).
    Shared(&'a SharedStakeView),
    /// The withdrawal address on the chain isn't the planned one.
    Elsewhere,
    /// The beacon node doesn't find a validator that is funded, or may be.
    NotFound,
    /// The node hasn't been able to read the chain.
    Unknown,
    /// No operator has begun the next deposit.
    Due,
    /// The operators with these names have announced that they are making the deposit, or have made
    /// it.
    Announced(Vec<String>),
    /// The deposit has been sent, but isn't finalized.
    Sent,
    /// The validators have their stake.
    Paid,
}

/// Returns the progress of a cluster's deposit, and a sentence that describes it.
pub(super) fn activation<'a>(
    view: &NodeView,
    cluster: &'a ClusterView,
    inputs: &GuideInputs,
) -> (Activation<'a>, String) {
    let (unpaid_validators, due_text) = match cluster.deposit.step {
        DepositStep::Elsewhere { .. } => return (Activation::Elsewhere, text!("task.elsewhere")),
        DepositStep::Vanished => return (Activation::NotFound, text!("task.vanished")),
        DepositStep::First { .. } if has_bls_ended(view) => {
            let is_unknown = view.network.as_ref().is_some_and(|it| it.unknown_from_ms.is_some());
            let text = if is_unknown {
                text!("task.notFoundAfterFork")
            } else {
                text!("task.notFoundAfterIzar")
            };
            return (Activation::NotFound, text);
        }
        DepositStep::Unknown => return (Activation::Unknown, text!("task.depositUnknown")),
        DepositStep::Settling { .. } if view.node.lacks_finality => {
            return (Activation::Sent, text!("task.noFinality"));
        }
        DepositStep::Settling { .. } => {
            return (Activation::Sent, text!("task.settling", left = time_to_finality(view)));
        }
        DepositStep::Complete => {
            return (Activation::Paid, describe_first_duty(view, cluster, inputs));
        }
        DepositStep::First { validators, .. } => (validators, text!("task.deposit")),
        DepositStep::Rest { validators, .. } => (validators, text!("task.depositRest")),
    };
    if let Some(shared) = &cluster.shared {
        return (Activation::Shared(shared), shared.summary());
    }

    // A deposit is due. Check whether any operator has announced that they are making it.
    let mut payers = Vec::new();
    let mut sentences = Vec::new();
    let mut is_announced_as_sent = false;
    for announcement in &cluster.deposit.said {
        let Some(seat) = cluster.seats.iter().find(|seat| seat.number == announcement.seat) else {
            continue;
        };
        if seat.me {
            is_announced_as_sent = announcement.made;
            continue;
        }
        let name = seat.called_first();
        sentences.push(if announcement.made {
            text!("task.otherMade", name)
        } else {
            text!("task.otherMakes", name)
        });
        payers.push(seat.called());
    }

    // If this node has sent no deposits itself, it relies on its owner's announcement.
    let sent = count_sent_deposits(view, cluster, inputs);
    let is_sent = if sent == 0 { is_announced_as_sent } else { sent >= unpaid_validators };
    if is_sent {
        sentences.push(text!("task.depositSent"));
        (Activation::Sent, sentences.join(" "))
    } else if payers.is_empty() {
        (Activation::Due, due_text)
    } else {
        (Activation::Announced(payers), sentences.join(" "))
    }
}

/// Whether the chain has passed Izar, or a fork that this version doesn't support. After either, a
/// validator that can't be found may still have been deposited, and a node that was restored from a
/// backup has no record of its own to check.
pub fn has_bls_ended(view: &NodeView) -> bool {
    let Some(network) = &view.network else { return false };
    [network.izar_from_ms, network.unknown_from_ms].into_iter().flatten().any(|ms| ms <= view.at_ms)
}

/// Counts the deposits for this cluster that this node has sent and that are still pending.
fn count_sent_deposits(view: &NodeView, cluster: &ClusterView, inputs: &GuideInputs) -> u32 {
    let validators = inputs.validators_of(cluster);
    let sent = view.node.stake.requests.iter().filter(|request| {
        let is_pending = request.stage != RequestStage::Prepared && request.stage.blocks_another();
        request.kind == StakeKind::Deposit
            && is_pending
            && validators.iter().any(|validator| validator.pubkey == request.validator)
    });
    u32::try_from(sent.count()).unwrap_or(u32::MAX)
}

/// The usual time until a block is finalized, as text: 7/3 of an epoch, or a little more than two.
fn time_to_finality(view: &NodeView) -> String {
    let network = view.network.as_ref();
    let epoch_ms =
        network.map_or(0, |network| network.slot_ms.saturating_mul(network.slots_per_epoch));
    format_duration(epoch_ms.saturating_mul(7) / 3)
}

fn describe_first_duty(view: &NodeView, cluster: &ClusterView, inputs: &GuideInputs) -> String {
    let scheduled =
        inputs.validators_of(cluster).iter().filter_map(|validator| validator.activation_ms).min();
    match scheduled.or_else(|| cluster.deposit.queue.as_ref()?.active_ms) {
        Some(at_ms) => {
            text!("task.firstDuty", left = format_duration(at_ms.saturating_sub(view.at_ms)))
        }
        None => text!("task.queued"),
    }
}
