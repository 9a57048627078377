//! The rows of the table of alerts for the splits of keys for Izar. `splits.rs` raises them.

use hearth_text::text;

use super::definition::{CostOfWaiting, Definition, Recall, Rule, Steps};
use super::splits::{RENEWAL_DAYS, STUCK_MINUTES};
use super::upgrades::NEW_RULES_CRITICAL_DAYS;
use crate::date::utc_date;

pub(super) fn ending(n: u32, until_ms: u64) -> Definition<'static> {
    Definition {
        title: text!("alert.splitEnding.title", n, date = utc_date(until_ms)),
        text: text!("alert.splitEnding.text"),
        action: Some(text!("alert.splitEnding.action")),
        rule: Rule::when(text!("condition.splitEnding", days = RENEWAL_DAYS))
            .critical(text!("rule.criticalDays", days = NEW_RULES_CRITICAL_DAYS)),
        steps: Steps::Split,
        waiting: CostOfWaiting::Split,
        recall: Recall::Settled,
    }
}

pub(super) fn offered(name: &str) -> Definition<'static> {
    Definition {
        title: text!("alert.splitOffered.title", name),
        text: text!("alert.splitOffered.text"),
        action: Some(text!("alert.splitOffered.action")),
        rule: Rule::when(text!("condition.splitOffered")),
        steps: Steps::Split,
        waiting: CostOfWaiting::Split,
        recall: Recall::Settled,
    }
}

pub(super) fn table_missing(reason: Option<&str>) -> Definition<'static> {
    let (text, action) = match reason {
        Some(reason) => (
            text!("alert.splitTable.problem", reason = reason.trim_end_matches('.')),
            text!("alert.splitTable.problemAction"),
        ),
        None => (text!("alert.splitTable.text"), text!("alert.splitTable.action")),
    };
    Definition {
        title: text!("alert.splitTable.title"),
        text,
        action: Some(action),
        rule: Rule::when(text!("condition.splitTable", minutes = STUCK_MINUTES)),
        steps: Steps::Split,
        waiting: CostOfWaiting::Split,
        recall: Recall::Duties,
    }
}

pub(super) fn unavailable(reason: &str) -> Definition<'static> {
    Definition {
        title: text!("alert.splitsUnavailable.title"),
        text: text!("alert.splitsUnavailable.text", reason = reason.trim_end_matches('.')),
        action: Some(text!("alert.splitsUnavailable.action")),
        rule: Rule::when(text!("condition.splitsUnavailable")).critical(critical_near_izar()),
        steps: Steps::Action,
        waiting: CostOfWaiting::Split,
        recall: Recall::Settled,
    }
}

pub(super) fn key_differs(n: u32) -> Definition<'static> {
    Definition {
        title: text!("alert.splitKeyDiffers.title", n),
        text: text!("alert.splitKeyDiffers.text"),
        action: Some(text!("alert.splitKeyDiffers.action")),
        rule: Rule::when(text!("condition.splitKeyDiffers")),
        steps: Steps::Split,
        waiting: CostOfWaiting::ForeignKey,
        recall: Recall::Duties,
    }
}

pub(super) fn trial_fails() -> Definition<'static> {
    Definition {
        title: text!("alert.splitTrialFails.title"),
        text: text!("alert.splitTrialFails.text"),
        action: Some(text!("alert.splitTrialFails.action")),
        rule: Rule::when(text!("condition.splitTrialFails")).critical(critical_near_izar()),
        steps: Steps::Action,
        waiting: CostOfWaiting::Split,
        recall: Recall::Duties,
    }
}

fn critical_near_izar() -> String {
    text!("rule.criticalNearIzar", days = NEW_RULES_CRITICAL_DAYS)
}
