//! Describes in words when an alert starts and ends.

use hearth_api::alerts::AlertKind;
use hearth_text::text;
use hearth_types::SECOND_MS;

use super::definition::{End, Rule};
use super::engine::Delays;
use super::table::definition;

/// Builds the text that tells the user when an alert of this kind starts, ends and becomes
/// critical.
pub(super) fn describe_rule(kind: &AlertKind, delays: Delays) -> String {
    let Rule { condition, end, critical } = definition(kind).rule;
    let start = match delays.raise_ms {
        0 => text!("rule.startsAtOnce", condition),
        ms => text!("rule.startsAfter", condition, time = format_duration(ms)),
    };
    let end = match (end, delays.clear_ms) {
        (End::Stated(sentence), _) => sentence,
        (End::AfterDuties, 0) => text!("rule.endsAfterDuties"),
        _ if kind.is_event() => text!("rule.shownForHour"),
        (_, 0) => text!("rule.endsAtOnce"),
        (_, ms) => text!("rule.endsAfter", time = format_duration(ms)),
    };
    [Some(start), Some(end), critical].into_iter().flatten().collect::<Vec<_>>().join(" ")
}

fn format_duration(ms: u64) -> String {
    match ms / SECOND_MS {
        seconds if seconds % 60 == 0 => text!("time.wholeMinutes", n = seconds / 60),
        seconds => text!("time.seconds", n = seconds),
    }
}

#[cfg(test)]
mod tests {
    use hearth_types::MINUTE_MS;

    use super::super::engine::AT_ONCE;
    use super::*;

    #[test]
    fn rules_have_the_delays_of_the_alert() {
        let offline =
            AlertKind::OperatorOffline { seat: 2, name: "Maya".into(), here: 3, needed: 3 };
        let delays = Delays { raise_ms: 3 * MINUTE_MS, clear_ms: MINUTE_MS };
        assert!(describe_rule(&offline, delays).starts_with(
            "Starts when an operator is offline for 3 minutes. Ends once the condition has been clear for 1 minute. Critical"
        ));
        let disk = AlertKind::DiskLow { free_mib: 1, full_in_days: None };
        assert!(
            describe_rule(&disk, AT_ONCE).starts_with("Starts as soon as the disk has less than ")
        );
        let battery = AlertKind::OnBattery { minutes_left: None };
        let delays = Delays { raise_ms: 30 * SECOND_MS, clear_ms: 0 };
        assert!(describe_rule(&battery, delays).starts_with(
            "Starts when the computer is on battery power for 30 seconds. Ends as soon as the condition clears."
        ));
    }
}

#[cfg(test)]
mod manual {
    use std::collections::BTreeSet;

    use hearth_api::alerts::AlertKind;
    use hearth_api::view::NodeView;
    use hearth_text::capitalized;
    use hearth_types::system::System;

    use crate::alerts::{Definition, definition};
    use crate::runbook::{Situation, runbook};

    #[test]
    fn manual_lists_every_alert() {
        let mut page = String::from(
            "# Alerts\n\n\
             The names and numbers in this list are examples. While an alert is active, \
             `hearth alerts fix CODE` walks you through fixing it. To read the steps for every alert, \
             run `hearth alerts handbook`.\n\n\
             | Alert | Code | Condition | What to do |\n| --- | --- | --- | --- |\n",
        );
        let mut listed = BTreeSet::new();
        for kind in crate::runbook::examples() {
            let Definition { title, action, rule, .. } = definition(&kind);
            let condition = capitalized(&rule.condition);
            let action = action.unwrap_or_else(|| first_step(&kind));
            if listed.insert(title.clone()) {
                page += &format!("| {title} | `{}` | {condition}. | {action} |\n", kind.code());
            }
        }
        hearth_testkit::assert_generated("docs/alert-list.md", &page);
    }

    /// First step of the runbook, for an alert without an action of its own.
    fn first_step(kind: &AlertKind) -> String {
        let view = NodeView::default();
        let now = Situation {
            view: &view,
            cluster: None,
            over: false,
            stopped_at: None,
            system: System::Linux,
        };
        runbook(kind, &now).into_iter().next().expect("each runbook has a step").say
    }
}
