//! Sums up a shared stake (a validator that the members fund through a Safe) in a headline and a
//! detail, which tell the member what happens next.
//!
//! The most urgent thing wins: missing money, then an obstacle such as an unreadable Safe, then a
//! proposal that is waiting for signatures or execution, and finally the step that the stake has
//! reached. The steps are testing the wallets (`Trial`), creating the Safe, paying into it,
//! depositing, staking, and the exit.

use hearth_api::alerts::Severity;
use hearth_api::shared_stake::{
    SharedKind, SharedMember, SharedObstacleKind, SharedStakeView, SharedStep,
};
use hearth_shared_stake::{DUST, MAX_MEMBERS, Stake, ValidatorLifecycle};
use hearth_text::{listed, text};
use hearth_types::{MemberIndex, Wei};

use super::api_forms::display_name;

pub(super) struct Summary {
    headline: String,
    detail: Option<String>,
    /// Whether the validator has exited, and every member is known to have their money back.
    stake_returned: bool,
}

impl Summary {
    const fn new(headline: String, detail: String) -> Self {
        Self { headline, detail: Some(detail), stake_returned: false }
    }

    const fn headline(headline: String) -> Self {
        Self { headline, detail: None, stake_returned: false }
    }

    pub(super) fn add_to(self, view: SharedStakeView) -> SharedStakeView {
        let Self { headline, detail, stake_returned } = self;
        SharedStakeView { headline, detail, stake_returned, ..view }
    }
}

/// `stake` is `None` until the chain has been read. `due` is what this member can pay now.
/// `awaited` are the other members whose own nodes say that they still have to pay.
pub(super) fn summarize(
    view: &SharedStakeView,
    stake: Option<Stake>,
    due: Option<Wei>,
    awaited: &[MemberIndex],
) -> Summary {
    if view.shortfall.as_ref().is_some_and(|shortfall| shortfall.alert == Some(Severity::Critical))
    {
        return Summary::headline(text!("shared.summary.missing"));
    }
    if let Some(obstacle) = &view.obstacle {
        return describe_obstacle(obstacle.kind);
    }
    let Some(stake) = stake else { return Summary::headline(text!("shared.summary.reading")) };

    // The valid proposal that needs the fewest further signatures.
    let nearest = view
        .proposals
        .iter()
        .filter(|proposal| proposal.refusal.is_none())
        .min_by_key(|proposal| proposal.needed);
    match nearest {
        Some(proposal) if proposal.can_execute => Summary::new(
            text!("shared.summary.execute"),
            text!("shared.detail.execute", title = proposal.title),
        ),
        Some(proposal) if proposal.can_sign => Summary::new(
            text!("shared.summary.sign"),
            text!("shared.detail.sign", title = proposal.title),
        ),
        Some(proposal) => {
            let names = names(view, |member| proposal.missing.contains(&member.position));
            Summary::new(
                text!("shared.summary.signatures", n = proposal.needed),
                text!("shared.detail.signatures", names),
            )
        }
        // The Safe's last transaction isn't finalized yet.
        None if view.settling => {
            Summary::new(text!("shared.summary.settling"), text!("shared.detail.settling"))
        }
        // The chain has another withdrawal address than the Safe.
        None if stake == Stake::Elsewhere => {
            Summary::new(text!("shared.summary.elsewhere"), text!("shared.detail.elsewhere"))
        }
        // The Safe has money of unknown origin, which this member may have sent.
        None if view.asks_for_claim => Summary::new(
            text!(
                "shared.summary.claim",
                amount = view.unknown_origin_wei.unwrap_or_default().format_eth()
            ),
            text!("shared.detail.claim"),
        ),
        None => {
            summarize_overpayment(view).unwrap_or_else(|| summarize_step(view, stake, due, awaited))
        }
    }
}

/// Suggests refunding what members have overpaid. A refund can wait, so this returns `None` while
/// there is a step that moves the stake forward.
fn summarize_overpayment(view: &SharedStakeView) -> Option<Summary> {
    let has_other_step = match view.step {
        SharedStep::Trial | SharedStep::Create => true,
        SharedStep::Pay | SharedStep::Deposit => {
            view.payment.is_some()
                || view.allows(SharedKind::Pay)
                || view.allows(SharedKind::Deposit)
        }
        SharedStep::Staking => false,
        SharedStep::Exited => {
            view.allows(SharedKind::Payout) || view.allows(SharedKind::Settlement)
        }
    };
    if has_other_step || !view.allows(SharedKind::RefundExcess) {
        return None;
    }

    let has_overpaid = |member: &SharedMember| member.overpaid_wei >= Some(DUST);
    let amounts = view
        .members
        .iter()
        .filter(|member| has_overpaid(member))
        .filter_map(|member| member.overpaid_wei);
    let amount = amounts.reduce(Wei::saturating_add)?.format_eth();
    Some(Summary::new(
        text!("shared.summary.overpaid", amount),
        text!("shared.detail.overpaid", names = names(view, has_overpaid)),
    ))
}

pub(super) fn describe_obstacle(kind: SharedObstacleKind) -> Summary {
    match kind {
        SharedObstacleKind::Changed => Summary::headline(text!("shared.summary.changed")),
        SharedObstacleKind::NewWallet => Summary::headline(text!("shared.summary.newWallet")),
        SharedObstacleKind::Unreadable => Summary::headline(text!("shared.summary.unreadable")),
        SharedObstacleKind::Unsupported => Summary::headline(text!("shared.summary.unsupported")),
        SharedObstacleKind::NoPlan => Summary::headline(text!("shared.summary.noPlan")),
    }
}

fn summarize_step(
    view: &SharedStakeView,
    stake: Stake,
    due: Option<Wei>,
    awaited: &[MemberIndex],
) -> Summary {
    let refusal = |kind| {
        view.offers.iter().find(|offer| offer.kind == kind).and_then(|offer| offer.refusal.clone())
    };
    let owes = |member: &SharedMember| {
        member.paid_wei.is_some_and(|paid| paid < Wei::from_gwei(member.part))
    };
    // Ignore the remainder of a payout's division, which is less than one wei for each member.
    let has_money = |member: &SharedMember| {
        member.waiting_wei > Some(Wei::new(MAX_MEMBERS as u128)) || member.reserve_wei.is_some()
    };

    // The members' shares of the balance are unknown if the node can't explain the history.
    let has_unknown_shares = view.balance_wei >= Some(DUST)
        && view.members.iter().any(|member| member.waiting_wei.is_none());

    match view.step {
        SharedStep::Trial if view.allows(SharedKind::Trial) => {
            Summary::new(text!("shared.summary.trial"), text!("shared.detail.trial"))
        }
        SharedStep::Trial => Summary::new(
            text!(
                "shared.summary.trials",
                n = view.members.iter().filter(|member| !member.has_trial).count()
            ),
            text!("shared.detail.trials"),
        ),
        SharedStep::Create => {
            Summary::new(text!("shared.summary.create"), text!("shared.detail.create"))
        }
        SharedStep::Pay if view.payment.is_some() => {
            Summary::new(text!("shared.summary.paying"), text!("shared.detail.paying"))
        }
        SharedStep::Pay if view.refunded => {
            Summary::new(text!("shared.summary.refunded"), text!("shared.detail.refunded"))
        }
        SharedStep::Pay if view.claimed_wei.is_some() && due.is_some() => {
            let amount = due.unwrap_or_default().format_eth();
            Summary::new(text!("shared.summary.payRest", amount), text!("shared.detail.pay"))
        }
        // The accounts don't show who owes, because the Safe has money of unknown origin.
        SharedStep::Pay if !view.members.iter().any(owes) && !awaited.is_empty() => {
            let names = names(view, |member| awaited.contains(&member.position));
            Summary::new(text!("shared.summary.payments", names), text!("shared.detail.unclaimed"))
        }
        // Money is lacking, but the node can't tell whose.
        SharedStep::Pay if !view.members.iter().any(owes) => {
            Summary::new(text!("shared.summary.short"), text!("shared.detail.short"))
        }
        SharedStep::Pay => match refusal(SharedKind::Pay) {
            None => Summary::new(text!("shared.summary.pay"), text!("shared.detail.pay")),
            Some(reason) if view.own().is_some_and(owes) => {
                Summary::new(text!("shared.summary.paymentWaits"), reason)
            }
            Some(_) => {
                Summary::headline(text!("shared.summary.payments", names = names(view, owes)))
            }
        },
        SharedStep::Deposit => match (refusal(SharedKind::Deposit), stake) {
            (Some(reason), _) => Summary::new(text!("shared.summary.depositWaits"), reason),
            (None, Stake::Incomplete { deposited, .. }) if deposited.get() > 0 => {
                Summary::new(text!("shared.summary.rest"), text!("shared.detail.rest"))
            }
            (None, _) => Summary::new(text!("shared.summary.first"), text!("shared.detail.first")),
        },
        SharedStep::Staking => match stake {
            Stake::Complete { life: ValidatorLifecycle::Exiting, .. } => {
                Summary::new(text!("shared.summary.exiting"), text!("shared.detail.exiting"))
            }
            Stake::Unknown | Stake::Incomplete { is_settling: false, .. } => {
                Summary::new(text!("shared.summary.staking"), text!("shared.detail.unseen"))
            }
            _ => Summary::new(text!("shared.summary.staking"), text!("shared.detail.staking")),
        },
        SharedStep::Exited
            if view.members.iter().any(|member| member.staked_wei > Some(Wei::ZERO)) =>
        {
            Summary::new(text!("shared.summary.returning"), text!("shared.detail.returning"))
        }
        SharedStep::Exited if has_unknown_shares || view.members.iter().any(has_money) => {
            Summary::new(text!("shared.summary.lastPayout"), text!("shared.detail.lastPayout"))
        }
        SharedStep::Exited => summarize_end(view),
    }
}

/// Sums up a stake whose validator has exited and whose Safe is empty. That alone doesn't prove
/// that the members have their money.
fn summarize_end(view: &SharedStakeView) -> Summary {
    if view.shortfall.as_ref().is_some_and(|shortfall| !shortfall.missing_wei.is_zero()) {
        return Summary::headline(text!("shared.summary.missing"));
    }
    if view.unknown_origin_wei.is_some() {
        return Summary::new(text!("shared.summary.unassigned"), text!("shared.detail.unassigned"));
    }

    let is_traced = view
        .members
        .iter()
        .all(|member| member.staked_wei.is_some() && member.paid_out_wei.is_some());
    if view.shortfall.is_some() || !is_traced {
        return Summary::new(text!("shared.summary.unverified"), text!("shared.detail.unverified"));
    }
    Summary {
        stake_returned: true,
        ..Summary::new(text!("shared.summary.done"), text!("shared.detail.done"))
    }
}

/// Lists the names of the members that `is_selected` accepts.
fn names(view: &SharedStakeView, is_selected: impl Fn(&SharedMember) -> bool) -> String {
    listed(&Vec::from_iter(
        view.members.iter().filter(|member| is_selected(member)).map(display_name),
    ))
}
