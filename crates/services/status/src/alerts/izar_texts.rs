//! The rows of the table of alerts for the validators' new keys. `registrations.rs` raises them.

use hearth_text::{listed, text};

use super::definition::{CostOfWaiting, Definition, Recall, Rule, Steps};
use super::upgrade_texts::date;
use super::upgrades::NEW_RULES_CRITICAL_DAYS;

pub(super) fn deadline(n: u32, deadline_ms: Option<u64>, has_passed: bool) -> Definition<'static> {
    let text = match deadline_ms.map(date) {
        Some(date) if has_passed => text!("alert.izarDeadline.passed", date),
        Some(date) => text!("alert.izarDeadline.text", date),
        None => text!("alert.izarDeadline.undated"),
    };
    let title = text!("alert.izarDeadline.title", n);
    row(title, text, text!("alert.izarDeadline.action"), text!("condition.izarDeadline"))
}

pub(super) fn no_address(n: u32) -> Definition<'static> {
    Definition {
        waiting: CostOfWaiting::LockedStake,
        ..row(
            text!("alert.izarNoAddress.title", n),
            text!("alert.izarNoAddress.text"),
            text!("alert.izarNoAddress.action"),
            text!("condition.izarNoAddress"),
        )
    }
}

/// `names` are the operators who say that they registered the keys.
pub(super) fn foreign_key(n: u32, names: &[String]) -> Definition<'static> {
    let text = if names.is_empty() {
        text!("alert.izarForeignKey.text")
    } else {
        text!("alert.izarForeignKey.announced", names = listed(names))
    };
    Definition {
        title: text!("alert.izarForeignKey.title", n),
        text,
        action: Some(text!("alert.izarForeignKey.action")),
        rule: Rule::when(text!("condition.izarForeignKey"))
            .critical(text!("rule.criticalUnlessAnnounced")),
        steps: Steps::Action,
        waiting: CostOfWaiting::ForeignKey,
        recall: Recall::Duties,
    }
}

pub(super) fn no_signer(n: u32, reason: &str, can_split: bool) -> Definition<'static> {
    let (action, steps) = if can_split {
        (text!("alert.izarNoSigner.splitAction"), Steps::Split)
    } else {
        (text!("alert.izarNoSigner.action"), Steps::Action)
    };
    let title = text!("alert.izarNoSigner.title", n);
    Definition { steps, ..row(title, reason.to_owned(), action, text!("condition.izarNoSigner")) }
}

pub(super) fn transaction_pending(n: u32, is_late: bool) -> Definition<'static> {
    row(
        text!("alert.izarPending.title", n),
        text!("alert.izarPending.text"),
        if is_late {
            text!("alert.izarPending.lateAction")
        } else {
            text!("alert.izarPending.action")
        },
        text!("condition.izarPending"),
    )
}

fn row(title: String, text: String, action: String, condition: String) -> Definition<'static> {
    let critical = text!("rule.criticalDays", days = NEW_RULES_CRITICAL_DAYS);
    Definition {
        title,
        text,
        action: Some(action),
        rule: Rule::when(condition).critical(critical),
        steps: Steps::Action,
        waiting: CostOfWaiting::Izar,
        recall: Recall::Duties,
    }
}
