//! The next step of a shared stake. The first sentence serves as a headline.

use hearth_api::shared_stake::{SharedKind, SharedMember, SharedObstacleKind, SharedStakeView, SharedStep};
use hearth_shared_stake::{Life, MAX_MEMBERS, Stake, to_wei};
use hearth_text::{listed, text};

use super::view::called;

/// `stake`: `None` before the first reading.
pub(super) fn summary(view: &SharedStakeView, stake: Option<Stake>) -> String {
    if let Some(obstacle) = &view.obstacle {
        return of_obstacle(obstacle.kind);
    }
    let Some(stake) = stake else { return text!("shared.summary.reading") };
    let nearest = view.proposals.iter().filter(|it| it.refusal.is_none()).min_by_key(|it| it.needed);
    match nearest {
        Some(it) if it.can_execute => text!("shared.summary.execute", title = it.title),
        Some(it) if it.can_sign => text!("shared.summary.sign", title = it.title),
        Some(it) => {
            let names = names(view, |member| it.missing.contains(&member.position));
            text!("shared.summary.signatures", n = it.needed, names)
        }
        None if view.settling => text!("shared.summary.settling"),
        None if stake == Stake::Elsewhere => text!("shared.summary.elsewhere"),
        None => of_step(view, stake),
    }
}

pub(super) fn of_obstacle(kind: SharedObstacleKind) -> String {
    match kind {
        SharedObstacleKind::Changed => text!("shared.summary.changed"),
        SharedObstacleKind::NewWallet => text!("shared.summary.newWallet"),
        SharedObstacleKind::Unreadable => text!("shared.summary.unreadable"),
        SharedObstacleKind::Unsupported => text!("shared.summary.unsupported"),
        SharedObstacleKind::NoPlan => text!("shared.summary.noPlan"),
    }
}

fn of_step(view: &SharedStakeView, stake: Stake) -> String {
    let refusal = |kind| view.offers.iter().find(|offer| offer.kind == kind).and_then(|it| it.refusal.clone());
    let wei = |amount: &Option<String>| amount.as_ref().and_then(|wei| wei.parse::<u128>().ok());
    let owes = |member: &SharedMember| wei(&member.paid_wei).is_some_and(|paid| paid < to_wei(member.part));
    // A payout leaves less than one wei for each member.
    let has_money =
        |it: &SharedMember| wei(&it.waiting_wei) > Some(MAX_MEMBERS as u128) || it.reserve_wei.is_some();
    match view.step {
        SharedStep::Trial if view.allows(SharedKind::Trial) => text!("shared.summary.trial"),
        SharedStep::Trial => {
            text!("shared.summary.trials", n = view.members.iter().filter(|it| !it.has_trial).count())
        }
        SharedStep::Create => text!("shared.summary.create"),
        SharedStep::Pay if view.payment.is_some() => text!("shared.summary.paying"),
        SharedStep::Pay if !view.members.iter().any(owes) => text!("shared.summary.short"),
        SharedStep::Pay => match refusal(SharedKind::Pay) {
            None => text!("shared.summary.pay"),
            Some(reason) if view.own().is_some_and(owes) => reason,
            Some(_) => text!("shared.summary.payments", names = names(view, owes)),
        },
        SharedStep::Deposit => match (refusal(SharedKind::Deposit), stake) {
            (Some(reason), _) => text!("shared.summary.depositWaits", reason),
            (None, Stake::Incomplete { deposited, .. }) if deposited.get() > 0 => text!("shared.summary.rest"),
            (None, _) => text!("shared.summary.first"),
        },
        SharedStep::Staking => match stake {
            Stake::Complete { life: Life::Exiting, .. } => text!("shared.summary.exiting"),
            _ => text!("shared.summary.staking"),
        },
        SharedStep::Exited if view.members.iter().any(|it| wei(&it.staked_wei) != Some(0)) => {
            text!("shared.summary.returning")
        }
        SharedStep::Exited if view.members.iter().any(has_money) => text!("shared.summary.lastPayout"),
        SharedStep::Exited => text!("shared.summary.done"),
    }
}

fn names(view: &SharedStakeView, is_meant: impl Fn(&SharedMember) -> bool) -> String {
    listed(&Vec::from_iter(view.members.iter().filter(|member| is_meant(member)).map(called)))
}
