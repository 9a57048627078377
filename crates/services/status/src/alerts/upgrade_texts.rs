//! The wording of the alerts about network upgrades.

use hearth_text::{listed, text};
use hearth_types::IZAR;

use super::definition::{CostOfWaiting, Definition, End, Recall, Rule, Steps};
pub(super) use crate::date::utc_date as date;

/// An upgrade's name as it goes before the word "upgrade", or a general word if it's unknown.
pub(super) fn upgrade_name(upgrade: Option<&str>) -> String {
    upgrade.map_or_else(|| text!("alert.networkUpgrade.unnamed"), str::to_owned)
}

/// What it costs not to be ready for an upgrade. Izar exits validators, so they pay no penalties.
pub(super) fn upgrade_cost(upgrade: Option<&str>) -> CostOfWaiting {
    if upgrade == Some(IZAR) { CostOfWaiting::Izar } else { CostOfWaiting::Upgrade }
}

/// The title for an upgrade that this version doesn't support.
pub(super) fn new_rules_title(days: u32, from_ms: u64, upgrade: Option<&str>) -> String {
    let name = upgrade_name(upgrade);
    // The title for the last day also stays once the upgrade has happened.
    match days {
        0 if upgrade == Some(IZAR) => text!("alert.networkUpgrade.izarToday", date = date(from_ms)),
        0 => text!("alert.networkUpgrade.today", name, date = date(from_ms)),
        days => text!("alert.networkUpgrade.days", name, n = days),
    }
}

/// Says what such an upgrade does to the validators.
pub(super) fn new_rules_text(from_ms: u64, upgrade: Option<&str>) -> String {
    let date = date(from_ms);
    if upgrade == Some(IZAR) {
        text!("alert.networkUpgrade.izarText", date)
    } else {
        text!("alert.networkUpgrade.text", name = upgrade_name(upgrade), date)
    }
}

/// The advice for such an upgrade. `release` is a newer version that supports it, and `checked` is
/// whether a recent update check can be relied on.
pub(super) fn new_rules_action(
    release: Option<&str>,
    checked: bool,
    upgrade: Option<&str>,
) -> String {
    if upgrade == Some(IZAR) {
        return text!("alert.networkUpgrade.izarAction");
    }

    let update = match release {
        Some(version) => text!("alert.networkUpgrade.release", version),
        None if checked => text!("alert.networkUpgrade.noRelease"),
        None => text!("alert.networkUpgrade.unchecked"),
    };
    text!("alert.networkUpgrade.exit", update)
}

/// Describes which operators aren't ready for an upgrade. `attests` says whether the cluster can
/// still sign after it.
pub(super) fn not_ready_text(outdated: &[String], attests: bool) -> String {
    let names = listed(outdated);
    if attests {
        text!("alert.notReady.fewerSpare", names)
    } else {
        text!("alert.notReady.stops", names)
    }
}

pub(super) fn not_ready_action(upgrade: Option<&str>) -> String {
    if upgrade == Some(IZAR) {
        text!("alert.notReady.izarAction")
    } else {
        text!("alert.notReady.action")
    }
}

pub(super) fn block_unfit(slot: u64) -> Definition<'static> {
    Definition {
        title: text!("alert.blockUnfit.title"),
        text: text!("alert.blockUnfit.text", slot),
        action: Some(text!("alert.blockUnfit.action")),
        rule: Rule::when(text!("condition.blockUnfit"))
            .ends(End::Stated(text!("rule.endsWithFittingBlock"))),
        steps: Steps::Action,
        waiting: CostOfWaiting::UpgradeBlocks,
        recall: Recall::Settled,
    }
}
