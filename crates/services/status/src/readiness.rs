//! Answers "Am I ready?": lists the upcoming network upgrades with each operator's readiness, and
//! says what will become of each validator at Izar.

mod upgrades;
mod words;

use std::collections::BTreeMap;

use hearth_api::error::UiError;
use hearth_api::izar::{ChooseIzarRequest, IzarChoice, key_command};
use hearth_api::readiness::{IzarGroup, IzarValidator, Readiness, ReadinessReply};
use hearth_api::view::NodeView;
use hearth_text::text;
use hearth_types::IZAR_DRAFTS_DATE;

use crate::izar_plans::{CHOICES, Group, IzarPlans, Outlook, Plan};

/// Builds the answer that the app and the command line show.
pub fn readiness(view: &NodeView, plans: &IzarPlans) -> ReadinessReply {
    let validators = plans.validators().map(validator_state).max().unwrap_or(Readiness::Ready);
    let upgrades = upgrades::upcoming(view, plans, validators);

    let has_schedule = view.beacons.iter().any(|beacon| !beacon.forks_ms.is_empty());
    let sees_everything = has_schedule && view.left_out.is_empty();
    let at_best = if sees_everything { validators } else { validators.max(Readiness::Unknown) };
    let state = upgrades.iter().map(|upgrade| upgrade.state).fold(at_best, Ord::max);

    ReadinessReply {
        state,
        sentence: words::answer(state, &upgrades),
        upgrades,
        izar: if plans.has_begun {
            text!("ready.izar.after", date = IZAR_DRAFTS_DATE)
        } else {
            text!("ready.izar.before", date = IZAR_DRAFTS_DATE)
        },
        groups: plans.groups.iter().map(|group| describe_group(view, plans, group)).collect(),
    }
}

/// Checks that every validator in `request` is one of the owner's, and allows the choice.
pub fn check_izar_choice(
    reply: &ReadinessReply,
    request: &ChooseIzarRequest,
) -> Result<(), UiError> {
    let validators = reply.groups.iter().flat_map(|group| &group.validators);
    let known = BTreeMap::from_iter(validators.map(|it| (it.pubkey, it)));
    for pubkey in &request.validators {
        let name = pubkey.abbreviated();
        let refusal = match known.get(pubkey) {
            None => text!("ready.refusal.unknown", name),
            Some(validator) if validator.allowed.contains(&request.choice) => continue,
            Some(validator) => text!(
                "ready.refusal.choice",
                name = validator.index.map_or(name, |index| index.to_string()),
                rule = words::rule(request.choice)
            ),
        };
        return Err(UiError::value_refused(refusal));
    }
    Ok(())
}

fn describe_group(view: &NodeView, plans: &IzarPlans, group: &Group) -> IzarGroup {
    let cluster = view.clusters.iter().find(|cluster| group.cluster == Some(cluster.id));
    let network = view.network_name();
    let describe = |plan: &Plan| IzarValidator {
        pubkey: plan.pubkey,
        index: plan.index,
        state: validator_state(plan),
        text: words::outlook(plans, group, plan),
        choice: plan.choice,
        allowed: plan.allowed.clone(),
        needs_key: needs_key(plans, plan),
        key_command: match (&network, plan.index) {
            (Some(network), Some(index))
                if needs_key(plans, plan) && !plan.is_too_late_to_replace =>
            {
                Some(key_command(network, plan.pubkey, index))
            }
            _ => None,
        },
        can_cancel: plan.is_outstanding,
    };

    let is_offered = |choice: &_| group.validators.iter().any(|plan| plan.allowed.contains(choice));
    let offered = CHOICES.into_iter().filter(is_offered);
    IzarGroup {
        cluster: group.cluster,
        name: cluster.map_or_else(|| text!("ready.ssvGroup"), |cluster| cluster.name.clone()),
        options: offered.map(|choice| words::option(plans, group, choice)).collect(),
        validators: group.validators.iter().map(describe).collect(),
    }
}

/// Whether creating and registering a key is the owner's next step.
fn needs_key(plans: &IzarPlans, plan: &Plan) -> bool {
    let may_lack_key = match plan.outlook {
        Outlook::ToRegister | Outlook::Unconfirmed => plan.is_open(),
        // The owner either shows that key's file, or replaces the key.
        Outlook::ForeignKey(_) => plan.allowed.contains(&IzarChoice::KeepSolo),
        _ => false,
    };
    may_lack_key && !plans.has_begun && !(plan.is_outstanding && plans.is_past_deadline)
}

fn validator_state(plan: &Plan) -> Readiness {
    match plan.outlook {
        _ if plan.is_outstanding => Readiness::NotReady,
        Outlook::NotOnChain
        | Outlook::NotOwned
        | Outlook::Leaving
        | Outlook::Solo
        | Outlook::Split(_)
        | Outlook::Exits => Readiness::Ready,
        Outlook::Unread | Outlook::Unconfirmed => Readiness::Unknown,
        Outlook::NoAddress
        | Outlook::ForeignKey(_)
        | Outlook::Undecided
        | Outlook::ToRegister
        | Outlook::Registering
        | Outlook::NoSigner => Readiness::NotReady,
    }
}
