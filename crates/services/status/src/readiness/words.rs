//! The wording of the answer, of the choices for Izar, and of each validator's outlook.

use hearth_api::izar::{IzarChoice, who_signs};
use hearth_api::readiness::{IzarOption, Readiness, UpgradeReadiness};
use hearth_text::{listed, text};

use crate::date::utc_date;
use crate::izar_plans::{Group, GroupKind, IzarPlans, Outlook, Plan};

/// The answer in one sentence. It names the upgrades that are in the worst `state`.
pub(super) fn answer(state: Readiness, upgrades: &[UpgradeReadiness]) -> String {
    let worst = upgrades.iter().filter(|upgrade| upgrade.state == state);
    let names = Vec::from_iter(worst.map(|upgrade| upgrade.name.clone()));
    match (state, names.is_empty()) {
        (Readiness::Ready, true) => text!("ready.answer.nothing"),
        (Readiness::Ready, false) => text!("ready.answer.yes", names = listed(&names)),
        (Readiness::Unknown, true) => text!("ready.answer.unread"),
        (Readiness::Unknown, false) => text!("ready.answer.unknown", names = listed(&names)),
        (Readiness::NotReady, true) => text!("ready.answer.validators"),
        (Readiness::NotReady, false) => text!("ready.answer.no", names = listed(&names)),
    }
}

pub(super) fn option(plans: &IzarPlans, group: &Group, choice: IzarChoice) -> IzarOption {
    let register = || {
        if plans.has_begun {
            text!("ready.option.closed")
        } else {
            text!("ready.option.register", when = by_deadline(plans))
        }
    };
    match choice {
        IzarChoice::Keep => IzarOption {
            choice,
            title: text!("ready.keep.title"),
            cost: text!("ready.keep.cost", signer = who_signs(group.obstacle.as_ref())),
            key: text!("ready.keep.key"),
            steps: register(),
        },
        IzarChoice::KeepSolo => IzarOption {
            choice,
            title: text!("ready.solo.title"),
            cost: text!("ready.solo.cost"),
            key: text!("ready.solo.key"),
            steps: text!("ready.solo.steps", register = register()),
        },
        IzarChoice::Exit => IzarOption {
            choice,
            title: text!("ready.exit.title"),
            cost: text!("ready.exit.cost"),
            key: match group.kind {
                GroupKind::SharedStake => text!("ready.exit.sharedKey"),
                GroupKind::Cluster | GroupKind::Ssv => text!("ready.exit.key"),
            },
            steps: match group.kind {
                GroupKind::Ssv => text!("ready.exit.ssvSteps"),
                GroupKind::Cluster | GroupKind::SharedStake => text!("ready.exit.steps"),
            },
        },
        IzarChoice::NotOwner => IzarOption {
            choice,
            title: text!("ready.notOwner.title"),
            cost: text!("ready.notOwner.cost"),
            key: text!("ready.notOwner.key"),
            steps: text!("ready.notOwner.steps"),
        },
    }
}

/// Says which validators allow a choice.
pub(super) fn rule(choice: IzarChoice) -> String {
    match choice {
        IzarChoice::Exit => text!("ready.rule.exit"),
        IzarChoice::Keep => text!("ready.rule.keep"),
        IzarChoice::KeepSolo | IzarChoice::NotOwner => text!("ready.rule.other"),
    }
}

/// Says where a validator stands, and what to do next.
pub(super) fn outlook(plans: &IzarPlans, group: &Group, plan: &Plan) -> String {
    let when = || by_deadline(plans);
    let outlook = match &plan.outlook {
        Outlook::Unread => text!("ready.outlook.unread"),
        Outlook::NotOnChain => text!("ready.outlook.notOnChain"),
        Outlook::NotOwned => text!("ready.outlook.notOwned"),
        Outlook::NoAddress if plans.has_begun => text!("ready.outlook.locked"),
        Outlook::NoAddress => text!("ready.outlook.noAddress"),
        Outlook::Leaving => text!("ready.outlook.leaving"),
        Outlook::ForeignKey(names) if names.is_empty() => text!("ready.outlook.foreignKey"),
        Outlook::ForeignKey(names) => text!("ready.outlook.announcedKey", names = listed(names)),
        Outlook::Undecided => text!("ready.outlook.undecided", when = when()),
        Outlook::Unconfirmed => text!("ready.outlook.unconfirmed"),
        Outlook::ToRegister => text!("ready.outlook.toRegister", when = when()),
        Outlook::Registering => text!("ready.outlook.registering"),
        Outlook::NoSigner => {
            text!("ready.outlook.noSigner", signer = group.describe_missing_signer(plan))
        }
        Outlook::Split(until_ms) if plans.has_begun => {
            text!("ready.outlook.signs", date = utc_date(*until_ms))
        }
        Outlook::Split(until_ms) => text!("ready.outlook.split", date = utc_date(*until_ms)),
        Outlook::Solo => text!("ready.outlook.solo"),
        Outlook::Exits if plans.has_begun => text!("ready.outlook.exited"),
        Outlook::Exits => text!("ready.outlook.exits"),
    };
    match (plan.is_outstanding, plan.is_too_late_to_replace) {
        (true, true) => text!("ready.outlook.late", outlook),
        (true, false) => text!("ready.outlook.outstanding", outlook),
        (false, _) => outlook,
    }
}

/// The deadline for registering, worded to end a sentence.
fn by_deadline(plans: &IzarPlans) -> String {
    match plans.deadline_ms {
        None => text!("ready.deadline.none"),
        Some(deadline_ms) if plans.is_past_deadline => {
            text!("ready.deadline.passed", date = utc_date(deadline_ms))
        }
        Some(deadline_ms) => text!("ready.deadline.date", date = utc_date(deadline_ms)),
    }
}
